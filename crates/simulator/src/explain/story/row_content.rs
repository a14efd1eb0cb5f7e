//! An outcome: how an election, a request or a repair has ended, or what it waits for.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::types::{Configuration, NodeId, ProposalId, Term, VirtualTime};

use crate::explain::cause::{ElectionFailure, ExplainedViolation, StoryLineId, UnsafeStep};
use crate::explain::line_facts::{
    LabelledEntryRange, LabelledLogEntry, LifelineServerState, RequestAnswer, RequestContent,
};
use crate::playground::{Command, DiskFault, DiskSettings, LinkSettings};

/// The state of a row of the Story at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowContent {
    /// An event that is no part of anything larger, and how often it has happened in a row.
    Event(RowEventKind, usize),
    /// A command that gets no answer, or several at one moment that are alike or all end faults.
    Actions(Vec<Command>),
    /// An election.
    Election(ElectionSummary),
    /// A request, with what has become of it until its row was closed.
    Request(TrackedRequest),
    /// Requests of closed rows that get the same new status at one event. There is at least one.
    Results(Vec<TrackedRequest>),
    /// Requests of the workload.
    Workload(WorkloadSummary),
    /// Entries without a known request.
    Entries(EntriesWithoutRequests),
    /// The repair of a log.
    Repair(LogRepairSummary),
    /// The servers that have taken snapshots.
    Snapshots(BTreeSet<NodeId>),
    /// A violated guarantee. Those that only lead to it, or come with it, are its events.
    Violation(ExplainedViolation),
    /// This number of old rows of a long run, for which there is no more room.
    Omitted(usize),
}

/// The kind of a single event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowEventKind {
    /// A leader steps down.
    Deposed,
    /// A server stops by itself.
    Failure,
    /// This server gets its lifeline.
    NewServer(NodeId),
    /// Any other.
    Other,
}

/// An election, with the failed ones directly before it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionSummary {
    /// The lowest term that a candidate has asked for.
    pub first: Term,
    /// The highest one.
    pub last: Term,
    /// Each candidate with its latest term.
    pub candidates: BTreeMap<NodeId, Term>,
    /// False while the candidates have asked only for pre-votes.
    pub is_real: bool,
    /// True while a candidate still asks.
    pub is_pending: bool,
    /// The new leader.
    pub winner: Option<ElectionWinner>,
    /// Why the latest attempt that is over had no winner.
    pub failure: Option<ElectionFailure>,
    /// The removed server whose term has deposed the last leader.
    pub outsider: Option<NodeId>,
    /// The first time that a server has voted twice in a term, because a rule is off.
    pub second_vote: Option<UnsafeStep>,
}

/// The winner of an election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionWinner {
    /// The server.
    pub id: NodeId,
    /// The term that it leads.
    pub term: Term,
    /// The time from which it leads.
    pub at: VirtualTime,
    /// Includes the votes that it has not counted. Empty if a foreign log names none.
    pub votes: BTreeSet<NodeId>,
    /// The number of terms since the last leader, if candidates have failed in this row.
    pub failed_terms: u64,
}

/// A request that is not part of the workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackedRequest {
    /// Its identity.
    pub id: ProposalId,
    /// The time at which it was sent.
    pub at: VirtualTime,
    /// The server that it names.
    pub node: Option<NodeId>,
    /// Its content.
    pub content: RequestContent,
    /// The answer that its client has got.
    pub answer: Option<RequestAnswer>,
    /// Its entry. A read has none.
    pub entry: Option<LabelledLogEntry>,
    /// The servers that have its entry on disk.
    pub holders: BTreeSet<NodeId>,
    /// The configuration that decides about its entry, if it is known.
    pub members: Option<Arc<Configuration>>,
    /// The reason that its server has given for a refusal.
    pub refusal: Option<String>,
    /// The lines of its steps.
    pub lines: RequestStoryLineIds,
    /// The leader that has committed its entry.
    pub committer: Option<NodeId>,
    /// The leader that has appended it, or else the server that has got it.
    pub(super) server: Option<NodeId>,
    pub(super) fate: EntryFate,
    /// True after a retry. Then its fate is no longer that of its command.
    pub(super) is_repeated: bool,
    /// The leader that has appended its entry, until that copy is on disk or gone.
    pub(super) saving: Option<NodeId>,
    /// The time at which its server has taken it. `None` while that is frozen.
    pub(super) taken_at: Option<VirtualTime>,
}

/// The lines at which a request has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestStoryLineIds {
    /// Its command.
    pub sent: StoryLineId,
    /// A leader has appended its entry.
    pub appended: Option<StoryLineId>,
    /// Its entry was committed, or can no longer be.
    pub decided: Option<StoryLineId>,
    /// Its client has got the answer.
    pub answered: Option<StoryLineId>,
}

/// The state of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryFate {
    Open,
    /// A majority has it, but the leader must not count copies of an earlier term (§5.4.2).
    Withheld,
    Committed,
    /// Another entry is committed, with which it can't be in one log.
    Doomed,
    /// It is doomed, and its last copy is deleted.
    Lost,
}

/// The result of a request so far. Its client can know less.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestStatus {
    /// Nothing is decided.
    Waits,
    /// It has no entry, and its server has given up.
    Unanswered,
    /// It has no effect.
    Refused,
    /// It is answered without a committed entry, as a read is.
    Done,
    /// Its entry is committed.
    Committed,
    /// Its entry can never be committed, but some server still has it.
    Doomed,
    /// Its entry is gone.
    Lost,
}

impl TrackedRequest {
    /// Returns the leader that has appended it, or else the server that has got it.
    pub const fn server(&self) -> Option<NodeId> {
        self.server
    }

    /// Returns the configuration that decides about it. If that is unknown, all these servers vote.
    pub fn voters(&self, lifelines: &[LifelineServerState]) -> Configuration {
        let known = self.members.as_deref().cloned();
        known.unwrap_or_else(|| Configuration::of_voters(lifelines.iter().map(|own| own.id)))
    }

    /// True if its entry is committed. A session can refuse the command all the same.
    pub fn is_committed(&self) -> bool {
        self.fate == EntryFate::Committed
    }

    /// True if a majority has its entry, but the leader must not count copies of an earlier term (§5.4.2).
    pub fn is_withheld(&self) -> bool {
        self.fate == EntryFate::Withheld
    }

    /// Returns the servers whose copies count. Those of learners and of removed servers don't.
    pub fn counted_holders(&self) -> impl Iterator<Item = NodeId> {
        let is_voter = |id: &NodeId| self.members.as_ref().is_none_or(|members| members.is_voter(*id));
        self.holders.iter().copied().filter(is_voter)
    }

    /// Returns the number of copies that are a majority, if one number says that.
    pub fn needs(&self) -> Option<usize> {
        let members = self.members.as_ref().filter(|members| !members.is_joint());
        members.map(|members| members.majority())
    }

    /// Returns what has become of it.
    pub fn status(&self) -> RequestStatus {
        match (self.fate, &self.answer) {
            // A confirmed write is lost as soon as the cluster goes on without it.
            (EntryFate::Lost, _) | (EntryFate::Doomed, Some(RequestAnswer::Done(_))) => RequestStatus::Lost,
            (EntryFate::Doomed, _) => RequestStatus::Doomed,
            (_, Some(RequestAnswer::Refused)) => RequestStatus::Refused,
            (EntryFate::Committed, _) => RequestStatus::Committed,
            (_, Some(RequestAnswer::Done(_))) => RequestStatus::Done,
            (_, Some(RequestAnswer::Unknown)) if self.entry.is_none() => RequestStatus::Unanswered,
            (EntryFate::Open | EntryFate::Withheld, _) => RequestStatus::Waits,
        }
    }
}

/// The answers that the workload's clients have got during a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WorkloadSummary {
    pub(super) done: usize,
    pub(super) refused: usize,
    pub(super) unknown: usize,
    /// The requests without an answer, also those of earlier rows.
    pub(super) waiting: usize,
}

/// Entries whose requests are unknown, as in the log of another implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntriesWithoutRequests {
    /// The server that has appended them. `None` if that is told by a closed row.
    pub(super) leader: Option<NodeId>,
    pub(super) first: LabelledLogEntry,
    pub(super) last: LabelledLogEntry,
    pub(super) count: usize,
    pub(super) committed: usize,
    pub(super) lost: usize,
}

/// A follower gets the leader's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRepairSummary {
    /// The server.
    pub follower: NodeId,
    /// The entries that it has deleted.
    pub deleted: LabelledEntryRange,
    /// True if it has installed a snapshot.
    pub has_snapshot: bool,
    /// True if it has caught up.
    pub is_done: bool,
}

impl RowContent {
    /// Returns the requests that it tells of.
    pub fn requests(&self) -> &[TrackedRequest] {
        match self {
            Self::Request(request) => std::slice::from_ref(request),
            Self::Results(requests) => requests,
            _ => &[],
        }
    }

    /// Returns the new leader that it tells of.
    pub fn winner(&self) -> Option<&ElectionWinner> {
        match self {
            Self::Election(election) => election.winner.as_ref(),
            _ => None,
        }
    }
}

/// Returns the verb and the server of a command that can share a row with its like.
pub fn verb_and_server(command: &Command) -> Option<(&'static str, NodeId)> {
    match *command {
        Command::Crash(id) => Some(("crash", id)),
        Command::CutPower(id) => Some(("cut the power of", id)),
        Command::Restart(id) => Some(("restart", id)),
        Command::Freeze(id) => Some(("freeze", id)),
        Command::Thaw(id) => Some(("thaw", id)),
        _ => None,
    }
}

/// Names the kind of thing whose fault a command ends. Such commands share a row, as after `:heal all`.
pub(super) fn repaired_by(command: &Command) -> Option<&'static str> {
    match command {
        Command::Heal => Some("links"),
        Command::Link { settings, .. } if *settings == LinkSettings::default() => Some("links"),
        Command::Disk { settings, .. } if *settings == DiskSettings::default() => Some("disks"),
        Command::DiskFault {
            fault: DiskFault::Mended,
            ..
        } => Some("disks"),
        Command::Drift { ppm: 0, .. } => Some("clocks"),
        Command::Restart(_) | Command::Thaw(_) => Some("servers"),
        _ => None,
    }
}
