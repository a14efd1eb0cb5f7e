//! Items for the other crates of raft-play. They are not public API and can change in any release.

pub use crate::fuzz::brink::find_last_good_state_with_rules;
pub use crate::fuzz::coverage::examined_in;
pub use crate::fuzz::plan::unusual_start;
pub use crate::playground::clients::{list_latest_attempts, view_clients_for_display};
pub use crate::playground::data_dir::{has_figure_2, stored_nodes_of};
pub use crate::playground::history::history_in;
pub use crate::playground::label::begins_with_store_verb;
pub use crate::playground::machine_vtable::{InvalidCommandError, MachineVtable, WrongMachineError};
pub use crate::playground::names::released_texts::{
    configuration_with_names, detail_with_names, error_with_names,
};
pub use crate::playground::names::{ServerName, ServerNames, is_name};
pub use crate::playground::panics::{CaughtPanic, catch_panic, record_panic_if_caught};
pub use crate::playground::recording::{RecordedRaftMistake, with_network};
pub use crate::playground::spacetime::new_diagram;
pub use crate::playground::timeline::replay_world_to_record;
pub use crate::playground::world::{
    AppliedStateChange, StateComparisonSide, StateContents, StateMachineCheckCounts, StateMachineFinding,
    begin_world, configure_narrator_for_world, earlier_and_latest_violations, find_state_machine_mistake,
    last_change_in, own_disks, played_in, request_ids, restore_world, view_without_contents,
};

/// The account of a run: what has happened, why, and what is possible now.
pub mod explain {
    pub use crate::explain::cause::{
        ElectionFailure, ElectionFailureKind, ElectionTimeoutReasons, EventReason, ExplainedViolation,
        MissedHeartbeatReason, StoryLineCause, StoryLineId, UnsafeStep, describe_harm,
    };
    pub use crate::explain::decision::{ConsistencyCheck, ConsistencyCheckResult, ServerDecision};
    pub use crate::explain::effects::{ServerEffect, ServerEffectExtractor};
    pub use crate::explain::election::{ElectionAttempt, VoteExchange, VoterDecision};
    pub use crate::explain::faults::reach::{LostContactDirection, ReachableVoters};
    pub use crate::explain::faults::{FaultHistory, FaultKind, InjectedFault, is_slower_than_usual};
    pub use crate::explain::line_facts::{
        AppendPurpose, LabelledEntryRange, LabelledLogEntry, LifelineRole, LifelineServerState, LineFacts,
        RequestAnswer, RequestContent, StoryEvent,
    };
    pub use crate::explain::memory::traffic::DeliveryProblem;
    pub use crate::explain::narrator::{
        attribute_commands_to_script, enable_compact_notation, narrate_command_with_facts,
        narrate_records_with_facts, standalone_line_facts, strip_log_file_name, trace_facts_of,
        with_server_names,
    };
    pub use crate::explain::outlook::commit::{
        NextCommitStatus, ReplicationDelayReason, ReplicationStage, find_acknowledging_servers,
    };
    pub use crate::explain::outlook::forecast::{
        CampaignObstacle, ElectionForecast, Feasibility, UncertaintyFactor, VoteProspect,
    };
    pub use crate::explain::outlook::situation::{LeadershipSituation, NoLeaderReason};
    pub use crate::explain::outlook::wait::{WaitReason, WaitReasonKind};
    pub use crate::explain::outlook::{ClusterOutlook, TraceFacts, UnreachableReason};
    pub use crate::explain::words::content::{format_entry_content, format_membership_change};
    pub use crate::explain::words::format_server_list;
    pub use crate::explain::words::naming::format_range_with_terms;
}

/// Plurals, lists and shortened texts.
pub mod phrases {
    pub use crate::explain::phrases::{
        Percentage, choose_form, format_count, format_entry_range, join_with_and, shorten,
    };
    pub use crate::explain::wordings::Wordings;
}

/// The rows of the Story, and their words.
pub mod story {
    pub use crate::explain::story::history::summary::LINES_MAX;
    pub use crate::explain::story::history::{NarratedLine, StoryHistory};
    pub use crate::explain::story::row::StoryRow;
    pub use crate::explain::story::row_content::{
        ElectionSummary, ElectionWinner, LogRepairSummary, RequestStatus, RequestStoryLineIds, RowContent,
        RowEventKind, TrackedRequest, command_verb_and_server,
    };
    pub use crate::explain::story::rows::StoryRows;
    pub use crate::explain::story::sentence::{
        SentencePart, SentenceTone, StyledSentence, line_sentence_variants, plain_part, styled_part,
        unstyled_sentence_text,
    };
    pub use crate::playground::spacetime::add_to_diagram;
}
