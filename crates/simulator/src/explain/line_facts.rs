//! The meaning of a line of the story, as data. Outcomes are found from these, never from texts.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::ReadWay;
use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, ProposalId, Term};

use super::decision::ServerDecision;
use crate::explain::cause::StoryLineCause;
use crate::explain::faults::FaultHistory;
use crate::playground::Command;
use crate::playground::names::ServerNames;

/// The content of a line of the story.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LineFacts {
    /// The event.
    pub event: StoryEvent,
    /// The server's decision, if a rule of Figure 2 gave it a choice.
    pub decision: Option<ServerDecision>,
    /// The earlier lines that led to it.
    pub cause: StoryLineCause,
    /// The faults after it.
    pub faults: Arc<FaultHistory>,
    /// The answer that a client got with it.
    pub answer: Option<(ProposalId, RequestAnswer)>,
    /// All servers after it, by ID.
    pub lifelines: Arc<[LifelineServerState]>,
    /// The names that the line has for the servers.
    pub names: Arc<ServerNames>,
    /// True for a command that is not the user's own.
    pub is_scripted: bool,
}

/// An event. Its server is the `node` of its line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum StoryEvent {
    /// It is no part of anything larger.
    #[default]
    Other,
    /// The server stops by itself, or can't start.
    Failed,
    /// It matters only as a part of whatever happened last.
    Detail,
    /// A command that gets no answer.
    Action(Command),
    /// A command that sends a request.
    Request {
        /// Its identity.
        id: ProposalId,
        /// Its content.
        content: RequestContent,
    },
    /// A client of the workload sends a request.
    OfWorkload(ProposalId),
    /// A step of a request. Without an ID, it is the latest one.
    OfRequest(Option<ProposalId>),
    /// The server asks for votes.
    Campaign {
        /// The term that it wants to lead.
        term: Term,
        /// True if it only asks whether it would win.
        is_pre_vote: bool,
    },
    /// A step of this candidate's election.
    OfElection(NodeId),
    /// The server votes.
    Vote {
        /// The server that gets the vote.
        candidate: NodeId,
        /// The term of the vote.
        term: Term,
    },
    /// The server becomes the leader.
    Won {
        /// Its term.
        term: Term,
        /// The votes that it has counted. Empty for a log that does not name them.
        votes: BTreeSet<NodeId>,
    },
    /// The leader appends an entry.
    Appended {
        /// The entry.
        entry: LabelledLogEntry,
        /// Its reason.
        purpose: AppendPurpose,
        /// The leader's configuration from this entry on, if it is known.
        members: Option<Arc<Configuration>>,
    },
    /// A majority has these entries, but they are of an earlier term than the leader's.
    Withheld(LabelledEntryRange),
    /// Another step of the replication of these entries.
    OfEntries(LabelledEntryRange),
    /// The entries are on the server's disk.
    Saved {
        /// The entries.
        entries: LabelledEntryRange,
        /// The last entry of a snapshot that the server has got, and has saved with them.
        snapshot: Option<LogIndex>,
        /// True if the server now has an entry of its leader's term, and all committed ones.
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
    /// This follower's log lacks entries of the leader, or has others.
    Behind(NodeId),
    /// Another step in the repair of this follower's log.
    OfRepair(NodeId),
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

/// The content of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestContent {
    /// A command for the state machine, in a few characters.
    Write(String),
    /// Such a command with a session and a serial number.
    InSession(String),
    /// The latest command once more.
    Retry(String),
    /// A question for the state machine.
    Read(String, ReadWay),
    /// A change of the members, by its name: `The removal of S3`.
    Members(String),
    /// A transfer of the leadership, by its name. The leader answers when it begins that.
    Transfer(String),
    /// The beginning or the end of a session, by its name.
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
    /// It is the no-op of a new leader.
    Election,
    /// A client has asked for it.
    Request(ProposalId),
    /// It is the entry of a read through the log.
    Read,
    /// It changes the members. Without a request, it ends a joint configuration or promotes a learner.
    Members(Option<ProposalId>),
}

/// An entry, with its command in a few characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabelledLogEntry {
    /// Its identity.
    pub position: LogPosition,
    /// Its command, or else `entry 7 (term 2)`. It is `entry 7` if its content is unknown.
    pub name: String,
    /// True if it is known to have no command.
    pub is_empty: bool,
}

/// Consecutive entries of a log, as far as the narrator knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LabelledEntryRange {
    /// For each term, the index of its first entry and its last entry.
    pub terms: Vec<(LogIndex, LogPosition)>,
    /// All entries if they are few, or else the first and the last one.
    pub named: Vec<LabelledLogEntry>,
}

impl LabelledEntryRange {
    /// Returns the last entry.
    pub fn last(&self) -> Option<LogPosition> {
        self.terms.last().map(|(_, last)| *last)
    }

    /// Returns the term of the entry at this index.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        let mut terms = self.terms.iter();
        let (_, last) = terms.find(|(first, last)| (*first..=last.index).contains(&index))?;
        Some(last.term)
    }

    /// Returns the number of entries.
    pub fn count(&self) -> u64 {
        let length = |(first, last): &(LogIndex, LogPosition)| last.index.number() - first.number() + 1;
        self.terms.iter().map(length).sum()
    }
}

/// A server at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LifelineServerState {
    /// The server.
    pub id: NodeId,
    /// Its term.
    pub term: Term,
    /// Its role.
    pub role: LifelineRole,
    /// True while it does nothing, but keeps its role.
    pub is_frozen: bool,
}

/// The role of a server, if it runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LifelineRole {
    /// It is stopped.
    Down,
    /// It follows.
    Follower,
    /// It asks for votes or for pre-votes.
    Candidate,
    /// It leads.
    Leader,
}
