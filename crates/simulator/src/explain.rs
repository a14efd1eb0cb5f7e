//! Explains a run: what has happened, why, and what is possible now.
//!
//! This module computes the explanations as data. Panes, levels and the web page only select and
//! format them.
//!
//! - `memory` is the only state that is rebuilt from the trace. It holds the `faults`, the delivery
//!   problems of messages, and the vote exchanges of each `election`.
//! - The `narrator` turns each event into a line, with its `line_facts`, its `cause` and its
//!   `words`. The `story` sorts the lines into rows. Levels read the `effects` instead, which need
//!   no text.
//! - The `outlook` answers questions about the current state.
//!
//! **A reason comes from the trace**: from what happened to a message that the outcome depended on.
//! An active fault is not a reason by itself, unless it stops every message.
//! `tests/explanations.rs` checks each claim.

pub(crate) mod cause;
mod causes;
pub(crate) mod decision;
pub(crate) mod effects;
pub(crate) mod election;
pub(crate) mod faults;
pub(crate) mod line_facts;
pub(crate) mod memory;
pub(crate) mod narrator;
pub(crate) mod outlook;
pub mod phrases;
pub mod story;
mod story_events;
mod vanishing;
pub(crate) mod wordings;
pub(crate) mod words;

pub use self::cause::{
    ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, EventReason, ExplainedViolation,
    MissedHeartbeatReason, StoryLineCause, StoryLineId, UnsafeStep,
};
pub use self::decision::{ConsistencyCheck, ConsistencyCheckResult, ServerDecision};
pub use self::effects::{ServerEffect, ServerEffectExtractor};
pub use self::election::{ElectionAttempt, VoteExchange, VoterDecision};
pub use self::faults::reach::{LostContactDirection, ReachableVoters};
pub use self::faults::timeouts::SimilarTimeouts;
pub use self::faults::{FaultHistory, FaultKind, InjectedFault, is_slower_than_usual};
pub use self::line_facts::{
    AppendPurpose, LabelledEntryRange, LabelledLogEntry, LifelineRole, LifelineServerState, LineFacts,
    RequestAnswer, RequestContent, StoryEvent,
};
pub use self::memory::traffic::DeliveryProblem;
pub use self::narrator::{attribute_commands_to_script, strip_log_file_name};
pub use self::outlook::commit::{NextCommitStatus, ReplicationDelayReason, ReplicationStage};
pub use self::outlook::forecast::{
    CampaignObstacle, ElectionForecast, Feasibility, UncertaintyFactor, VoteProspect,
};
pub use self::outlook::situation::{LeadershipSituation, NoLeaderReason, UnobservedLeader};
pub use self::outlook::wait::{WaitReason, WaitReasonKind};
pub use self::outlook::{ClusterOutlook, TraceFacts, UnreachableReason};
pub use self::wordings::Wordings;
pub use self::words::content::{format_entry_content, format_membership_change};
pub use self::words::naming::format_range_with_terms;
