//! The meaning of a line of the Story, as data. Outcomes are derived from these facts, and never
//! from the text of a line.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::ReadWay;
use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, ProposalId, Term};

use super::decision::ServerDecision;
use crate::explain::cause::StoryLineCause;
use crate::explain::faults::FaultHistory;
use crate::playground::names::ServerNames;
use crate::playground::{AnswerVerdict, Command};

/// The facts that a line of the Story describes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LineFacts {
    /// The event.
    pub event: StoryEvent,
    /// The server's decision, if a rule of Figure 2 gave it a choice.
    pub decision: Option<ServerDecision>,
    /// The earlier lines that led to the event.
    pub cause: StoryLineCause,
    /// The values behind the event that neither its sentence nor the picture shows.
    pub unseen_values: Vec<String>,
    /// The entries of clients that no log and no message has any more.
    pub vanished_entries: Vec<LogPosition>,
    /// The faults after the event.
    pub faults: Arc<FaultHistory>,
    /// The request that the event answers, and the answer that its client got.
    pub answer: Option<(ProposalId, RequestAnswer)>,
    /// Whether that answer is right.
    pub verdict: AnswerVerdict,
    /// The state of all servers after the event, sorted by ID.
    pub lifelines: Arc<[LifelineServerState]>,
    /// The server names that the line uses.
    pub names: Arc<ServerNames>,
    /// True for a command that came from a script, and not from the user.
    pub is_scripted: bool,
}

/// The event of a line. "The server" below is the `node` of that line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum StoryEvent {
    /// An event that is not part of a larger outcome.
    #[default]
    Other,
    /// The server stops by itself, or can't start.
    Failed,
    /// An event that only matters as a part of the latest outcome.
    Detail,
    /// A command that gets no answer.
    Action(Command),
    /// A command that sends a request.
    Request {
        /// The request's ID.
        id: ProposalId,
        /// What the request asks for.
        content: RequestContent,
        /// The words of a write that `content` abbreviates, e.g. `delete x` for `-x`.
        full_command: Option<String>,
    },
    /// A client of the workload sends a request.
    WorkloadRequest(ProposalId),
    /// A step of the request with this ID, or of the latest request if there is no ID.
    RequestStep(Option<ProposalId>),
    /// The server asks for votes.
    Campaign {
        /// The term that the server wants to lead.
        term: Term,
        /// True if the server only asks whether it would win.
        is_pre_vote: bool,
    },
    /// A step of this candidate's election.
    ElectionStep(NodeId),
    /// The server votes.
    Vote {
        /// The server that gets the vote.
        candidate: NodeId,
        /// The term of the vote.
        term: Term,
    },
    /// The server becomes the leader.
    Won {
        /// The term that the server leads.
        term: Term,
        /// The votes that the server has counted. Empty for a log that does not name them.
        votes: BTreeSet<NodeId>,
    },
    /// The leader appends an entry.
    Appended {
        /// The entry.
        entry: LabelledLogEntry,
        /// Why the leader appends the entry.
        purpose: AppendPurpose,
        /// The configuration by which the leader counts from this entry on, if it is known.
        members: Option<Arc<Configuration>>,
    },
    /// A majority has these entries, but they are of an earlier term than the leader's.
    Withheld(LabelledEntryRange),
    /// Another step of the replication of these entries.
    ReplicationStep(LabelledEntryRange),
    /// The entries are on the server's disk.
    Saved {
        /// The entries.
        entries: LabelledEntryRange,
        /// The last index of a snapshot that the server has received, and has saved with them.
        snapshot: Option<LogIndex>,
        /// True if the server has an entry of its leader's term, and all committed entries.
        is_caught_up: bool,
    },
    /// The server starts.
    Started {
        /// The entries that were not synced before it stopped, and are on its disk now.
        unsynced: LabelledEntryRange,
        /// The last entry on its disk.
        last: LogPosition,
    },
    /// The server deletes these entries.
    Deleted(LabelledEntryRange),
    /// The server decides or learns that these entries are committed.
    Committed(LabelledEntryRange),
    /// This follower's log lacks entries of the leader, or has conflicting ones.
    Behind(NodeId),
    /// Another step in the repair of this follower's log.
    RepairStep(NodeId),
    /// The server installs a snapshot.
    Installed {
        /// The last entry that the snapshot covers.
        last: LogIndex,
        /// True if the server keeps the entries after it.
        keeps_rest: bool,
    },
    /// The server has taken a snapshot.
    Snapshot,
}

impl StoryEvent {
    /// True if the event replicates, saves, deletes or commits the entry at `position`, or withholds
    /// its commit.
    pub fn concerns_entry(&self, position: LogPosition) -> bool {
        match self {
            Self::Withheld(entries)
            | Self::ReplicationStep(entries)
            | Self::Saved { entries, .. }
            | Self::Deleted(entries)
            | Self::Committed(entries) => entries.contains(position),
            _ => false,
        }
    }
}

/// What a request asks for, with a label for the Story.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestContent {
    /// A command for the state machine, e.g. `x=4`.
    Write(String),
    /// A command for the state machine that has a session and a serial number.
    InSession(String),
    /// A repetition of the latest command.
    Retry(String),
    /// A query for the state machine, and the way in which it is served.
    Read(String, ReadWay),
    /// A membership change, e.g. `The removal of S3`.
    Members(String),
    /// A leadership transfer, e.g. `The transfer to S3`. The leader answers when it begins the
    /// transfer.
    Transfer(String),
    /// The opening or closing of a session, e.g. `The new session`.
    Other(String),
}

/// The answer to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestAnswer {
    /// The request took effect. The text is the answer of the state machine, and can be empty.
    Done(String),
    /// The request has no effect.
    Refused,
    /// The server does not know if the request takes effect, or has stopped.
    Unknown,
}

/// Why a leader appends an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AppendPurpose {
    /// The entry is the no-op of a new leader.
    Election,
    /// A client has requested the entry.
    Request(ProposalId),
    /// The entry serves a read through the log.
    Read,
    /// The entry changes the members. If no request asked for it, it ends a joint configuration or
    /// promotes a learner.
    Members(Option<ProposalId>),
}

/// A log entry with a short label.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabelledLogEntry {
    /// The entry's index and term.
    pub position: LogPosition,
    /// The entry's command, e.g. `x=4`. A no-op is called `entry 7 (term 2)`, and an entry with
    /// unknown content `entry 7`.
    pub name: String,
    /// True if the entry is known to be a no-op.
    pub is_noop: bool,
}

/// Consecutive entries of a log, as far as the narrator knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelledEntryRange {
    /// For each term, the index of its first entry and the position of its last entry.
    pub terms: Vec<(LogIndex, LogPosition)>,
    /// All entries of a short range, or the first and the last entry of a long one.
    pub labelled_entries: Vec<LabelledLogEntry>,
}

impl LabelledEntryRange {
    /// Returns the position of the last entry, or `None` if the range is empty.
    pub fn last_position(&self) -> Option<LogPosition> {
        self.terms.last().map(|(_, last)| *last)
    }

    /// Returns the term of the entry at `index`, or `None` if the range doesn't include it.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        for (first_index, last) in &self.terms {
            if (*first_index..=last.index).contains(&index) {
                return Some(last.term);
            }
        }
        None
    }

    /// True if the range has an entry with this index and term.
    pub fn contains(&self, position: LogPosition) -> bool {
        self.term_at(position.index) == Some(position.term)
    }

    /// Returns the number of entries.
    pub fn entry_count(&self) -> u64 {
        self.terms
            .iter()
            .map(|(first_index, last)| last.index.number() - first_index.number() + 1)
            .sum()
    }
}

/// The state of a server at one moment, as its lifeline beside the Story shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LifelineServerState {
    /// The server.
    pub id: NodeId,
    /// The server's current term.
    pub term: Term,
    /// The server's role.
    pub role: LifelineRole,
    /// True while the server does nothing, but keeps its role.
    pub is_frozen: bool,
}

/// The role of a server, or that it is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LifelineRole {
    /// The server is stopped.
    Down,
    /// The server is a follower.
    Follower,
    /// The server asks for votes or for pre-votes.
    Candidate,
    /// The server is a leader.
    Leader,
}
