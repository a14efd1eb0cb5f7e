//! The Story: what happened, in words.
//!
//! The narrator turns each event into a line. The modules here sort the lines into rows of
//! outcomes, which the screen, the comparison, the diagram and `run --story` all show.
//!
//! Each line has its `LineFacts`. A line finds its row by an identity in those facts, such as the
//! index and term of an entry, and not by its text.
//!
//! A row says what was true at its time. Four things close all rows above them: a command that is
//! not a request, a failure, a violation that a client can notice, and a change of the leaders or
//! the members. A closed row never changes, so `run` prints it and drops it. On the screen, a row
//! keeps its earlier states, so a frame in the past only has to look them up.

pub(crate) mod history;
pub(crate) mod row;
pub(crate) mod row_content;
pub(crate) mod rows;
pub(crate) mod sentence;

pub use self::history::summary::LINES_MAX;
pub use self::history::{NarratedLine, StoryHistory};
pub use self::row::StoryRow;
pub use self::row_content::{
    ElectionSummary, ElectionWinner, LogRepairSummary, RequestStatus, RequestStoryLineIds, RowContent,
    RowEventKind, TrackedRequest, command_verb_and_server,
};
pub use self::rows::StoryRows;
pub use self::sentence::{
    SentencePart, SentenceTone, StyledSentence, line_sentence_variants, plain_part, styled_part,
    unstyled_sentence_text,
};

use raft_consensus::types::{LogIndex, NodeId, VirtualTime};

/// One line of the Story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoryLine {
    /// Time of the event.
    pub at: VirtualTime,
    /// Position of the event in the trace.
    pub ordinal: u64,
    /// The node that the event concerns, if it concerns a single one.
    pub node: Option<NodeId>,
    /// Description in about 34 columns: `S3 leads term 4, elected by S3 S4`.
    pub short: String,
    /// Description as a complete sentence. The reason is at the end, because a narrow screen cuts
    /// the end.
    pub long: String,
    /// Mark on the timeline, if the event has one.
    pub mark: Option<Mark>,
    /// Importance of the line.
    pub weight: Weight,
    /// Reason for the event.
    pub why: Why,
    /// The visible state that the event changed, if it changed any.
    pub made: Option<Made>,
}

/// A visible state that an event changed. With it the screen finds the event that explains a state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Made {
    /// The node's role, or whether it is running.
    Standing,
    /// Entries in the node's log.
    Entries {
        /// First index.
        first: LogIndex,
        /// Last index.
        last: LogIndex,
    },
    /// The node's answer to a vote or pre-vote request.
    Vote {
        /// The candidate that sent the request.
        candidate: NodeId,
    },
    /// The log's mismatch with the entries that the leader sent.
    Misfit,
    /// The leader's decision to send a snapshot.
    Sending {
        /// The follower that needs the snapshot.
        follower: NodeId,
    },
}

/// Importance of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Weight {
    /// Heartbeats, their responses and direct consequences. Hidden by default.
    Routine,
    /// A step of the algorithm.
    Step,
    /// A command of a person.
    Act,
    /// An important event, such as an election, a commitment, a crash or a violation.
    Turn,
}

/// A mark on the timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mark {
    /// ◆ An election.
    Election,
    /// ★ A new leader.
    Leader,
    /// ✓ A commitment.
    Commit,
    /// ▒ A partition or a cut link.
    Cut,
    /// ✗ A crash.
    Crash,
    /// A violated guarantee.
    Violation,
}

/// Explanation of an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Why {
    /// The rule, in a sentence.
    pub rule: String,
    /// The values that decided, one fact per line.
    pub values: Vec<String>,
    /// Source of the rule, for example `§5.4.2` or `thesis §10.2.1`. Empty for commands.
    pub section: String,
    /// Circumstance that would have led to another result. Can be empty.
    pub otherwise: String,
    /// Index of the log entry that the event concerns.
    pub index: Option<LogIndex>,
}
