//! The content of a row: how an election, a request or a repair has ended, or what it waits for.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;
use std::sync::Arc;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, NodeId, ProposalId, Term, VirtualTime};

use crate::explain::cause::{
    ElectionFailure, ElectionFailureKind, ExplainedViolation, StoryLineId, UnsafeStep,
};
use crate::explain::line_facts::{
    LabelledEntryRange, LabelledLogEntry, LifelineServerState, RequestAnswer, RequestContent,
};
use crate::playground::{AnswerVerdict, Command, DiskFault, DiskSettings, LinkSettings};

/// The state of a row of the Story at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowContent {
    /// An event that is not part of a larger outcome, and how often it has occurred in sequence.
    Event(RowEventKind, usize),
    /// A command that gets no answer. Several commands at one moment share a row if they have the
    /// same verb, or if they all end faults.
    Actions(Vec<Command>),
    /// An election.
    Election(ElectionSummary),
    /// A request, with its progress until the row was closed.
    Request(TrackedRequest),
    /// Requests of closed rows that get the same new status from one event. Never empty.
    Results(Vec<TrackedRequest>),
    /// Requests of the workload.
    Workload(WorkloadSummary),
    /// Entries without a known request.
    Entries(EntriesWithoutRequests),
    /// The repair of a log.
    Repair(LogRepairSummary),
    /// The servers that have taken snapshots.
    Snapshots(BTreeSet<NodeId>),
    /// A violated guarantee. Violations that only lead to it or accompany it are folded beneath it.
    Violation(ExplainedViolation),
    /// A placeholder for this number of old rows, which a long run has dropped to save memory.
    Omitted(usize),
}

/// The kind of an event that has a row to itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowEventKind {
    /// A leader steps down.
    Deposed,
    /// A server stops by itself.
    Failure,
    /// This server appears for the first time.
    NewServer(NodeId),
    /// Any other event.
    Other,
}

/// An election, together with the failed elections directly before it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionSummary {
    /// The lowest term that a candidate has asked for.
    pub first_term: Term,
    /// The term of the first campaign. A server that is behind can ask for a lower one later.
    pub(super) opening_term: Term,
    /// The highest term that a candidate has asked for.
    pub last_term: Term,
    /// Each candidate with its latest term.
    pub candidates: BTreeMap<NodeId, Term>,
    /// False while the candidates have asked only for pre-votes.
    pub is_past_pre_vote: bool,
    /// True while a candidate is still asking for votes or pre-votes.
    pub is_pending: bool,
    /// The new leader.
    pub winner: Option<ElectionWinner>,
    /// The latest failure of each kind with the number of such failures, the latest kind last.
    pub(super) failures: Vec<(ElectionFailure, u32)>,
    /// The removed server whose term has deposed the last leader.
    pub outsider: Option<NodeId>,
    /// The first time that a server has voted twice in a term, because a rule is off.
    pub second_vote: Option<UnsafeStep>,
}

impl ElectionSummary {
    /// Returns the failure that best explains why the finished attempts in this row had no winner.
    pub fn failure(&self) -> Option<ElectionFailure> {
        use ElectionFailureKind::{Lost, OldLog, ShortTimeout, SlowDisk, SlowNetwork, TooFew};

        // An old log explains only its own candidate. A fault explains why the others lose, too.
        let mut kinds = self.failures.iter().map(|(failure, _)| failure.kind);
        let has_fault = kinds.any(|kind| {
            matches!(
                kind,
                Lost | ShortTimeout(_) | SlowDisk | SlowNetwork | TooFew { reached: 2.., .. }
            )
        });
        let failures = self
            .failures
            .iter()
            .filter(|(failure, _)| !has_fault || failure.kind != OldLog);

        // A single tie among many lost votes must not name the row, so the most frequent kind wins.
        let (failure, _) = failures.max_by_key(|(failure, count)| (rate_relevance(*failure), *count))?;
        Some(*failure)
    }

    /// Counts a failed attempt.
    pub(super) fn add_failure(&mut self, failure: ElectionFailure) {
        let is_same_kind = |(earlier, _): &(ElectionFailure, u32)| {
            discriminant(&earlier.kind) == discriminant(&failure.kind)
                && rate_relevance(*earlier) == rate_relevance(failure)
        };
        let earlier_count = match self.failures.iter().position(is_same_kind) {
            Some(position) => self.failures.remove(position).1,
            None => 0,
        };
        self.failures.push((failure, earlier_count.saturating_add(1)));
    }
}

/// Rates how well one candidate's failure explains why an election has no winner. Higher is better.
///
/// A candidate that is cut off could never have won, so the one that reaches most voters counts.
const fn rate_relevance(failure: ElectionFailure) -> usize {
    match failure.kind {
        // If voters ignore higher terms, no election can be won.
        ElectionFailureKind::IgnoredTerm => usize::MAX,
        ElectionFailureKind::TooFew { reached, .. } => reached,
        // Any other obstacle explains more than being cut off.
        _ => usize::MAX - 1,
    }
}

/// The winner of an election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionWinner {
    /// The server.
    pub id: NodeId,
    /// The term that the server leads.
    pub term: Term,
    /// The time of the win.
    pub at: VirtualTime,
    /// The voters, including those that the winner has not counted. Empty if a foreign log names
    /// none.
    pub votes: BTreeSet<NodeId>,
    /// Number of terms without a winner since the previous leader.
    pub failed_terms: u64,
}

/// A request that is not part of the workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackedRequest {
    /// The request's ID.
    pub id: ProposalId,
    /// The time at which the request was sent.
    pub at: VirtualTime,
    /// The server that the request's command names.
    pub node: Option<NodeId>,
    /// What the request asks for.
    pub content: RequestContent,
    /// The words of a write that `content` abbreviates, e.g. `delete x` for `-x`.
    pub(super) full_command: Option<String>,
    /// The answer that the client has received.
    pub answer: Option<RequestAnswer>,
    /// Whether that answer is right.
    pub verdict: AnswerVerdict,
    /// The request's log entry. A read has none.
    pub entry: Option<LabelledLogEntry>,
    /// The servers that have the entry on disk.
    pub holders: BTreeSet<NodeId>,
    /// The configuration whose majority can commit the entry, if it is known.
    pub members: Option<Arc<Configuration>>,
    /// How many of those voters are enough.
    pub threshold: Threshold,
    /// The reason that the server has given for a refusal.
    pub refusal: Option<String>,
    /// The lines of the request's steps.
    pub lines: RequestStoryLineIds,
    /// The leader that has committed the entry.
    pub committer: Option<NodeId>,
    /// The leader of a later term, if the request was sent to a leader that it had replaced.
    pub newer_leader: Option<NodeId>,
    /// The leader that has appended the entry, or else the server that has received the request.
    pub(super) server: Option<NodeId>,
    pub(super) fate: EntryFate,
    /// True after a retry. Then the command can take effect whatever happens to this request.
    pub(super) was_retried: bool,
    /// The leader that has appended the entry, until that leader's copy is on disk or gone.
    pub(super) saving_leader: Option<NodeId>,
    /// When the server took the request from its queue. `None` while the server is frozen.
    pub(super) taken_at: Option<VirtualTime>,
}

/// The lines at which a request has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestStoryLineIds {
    /// The line of the request's command.
    pub sent: StoryLineId,
    /// The line at which a leader appended the entry.
    pub appended: Option<StoryLineId>,
    /// The line at which the entry was committed, or became impossible to commit.
    pub decided: Option<StoryLineId>,
    /// The line at which the client received the answer.
    pub answered: Option<StoryLineId>,
}

/// Whether an entry is committed, or still can be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EntryFate {
    /// Nothing is decided.
    Open,
    /// A majority has the entry, but the leader must not count copies of an earlier term (§5.4.2).
    Withheld,
    Committed,
    /// A conflicting entry is committed, so this one never can be.
    Doomed,
    /// The entry's last copy is gone.
    Lost,
}

/// The result of a request so far. The client may know less.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestStatus {
    /// Nothing is decided.
    Pending,
    /// The request has no entry, and its server has given up.
    Unanswered,
    /// The request has no effect.
    Refused,
    /// The request is answered without a committed entry, as a read is.
    Done,
    /// The request's entry is committed.
    Committed,
    /// Another entry is committed in place of the request's entry, but some server still has it.
    Doomed,
    /// No server has the request's entry any more.
    Lost,
}

impl TrackedRequest {
    /// Returns the leader that appended the entry, or else the server that received the request.
    pub const fn server(&self) -> Option<NodeId> {
        self.server
    }

    /// Returns the configuration whose majority can commit the request. If that is unknown, assumes
    /// that all `servers` are voters.
    pub fn effective_configuration(&self, servers: &[LifelineServerState]) -> Configuration {
        match self.members.as_deref() {
            Some(configuration) => configuration.clone(),
            None => Configuration::of_voters(servers.iter().map(|server| server.id)),
        }
    }

    /// True if the request's entry is committed. A session can still refuse the command.
    pub fn is_committed(&self) -> bool {
        self.fate == EntryFate::Committed
    }

    /// True if a majority has the request's entry, but the leader must not commit it by counting
    /// copies, because it is from an earlier term (§5.4.2).
    pub fn is_withheld(&self) -> bool {
        self.fate == EntryFate::Withheld
    }

    /// Returns the voters that have the request's entry on disk. The copies of learners and of
    /// removed servers don't count toward a majority.
    pub fn voters_with_copy(&self) -> impl Iterator<Item = NodeId> {
        let is_voter = |id: &NodeId| self.members.as_ref().is_none_or(|members| members.is_voter(*id));
        self.holders.iter().copied().filter(is_voter)
    }

    /// Returns the number of copies that form a majority. Returns `None` if the configuration is
    /// unknown, or if it is joint and so needs two majorities.
    pub fn copies_needed(&self) -> Option<usize> {
        let configuration = self.members.as_ref()?;
        if configuration.is_joint() {
            return None;
        }
        Some(self.threshold.count_needed(configuration.voters.len()))
    }

    /// Returns the request's status, which follows from the fate of its entry and from its answer.
    pub fn status(&self) -> RequestStatus {
        match (self.fate, &self.answer) {
            (EntryFate::Lost, _) => RequestStatus::Lost,
            (EntryFate::Doomed, _) => RequestStatus::Doomed,
            // A session can refuse a command whose entry is committed, so a refusal comes first.
            (_, Some(RequestAnswer::Refused)) => RequestStatus::Refused,
            (EntryFate::Committed, _) => RequestStatus::Committed,
            (_, Some(RequestAnswer::Done(_))) => RequestStatus::Done,
            (_, Some(RequestAnswer::Unknown)) if self.entry.is_none() => RequestStatus::Unanswered,
            (EntryFate::Open | EntryFate::Withheld, _) => RequestStatus::Pending,
        }
    }
}

/// Counts of the answers that the workload's clients have received during a row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WorkloadSummary {
    pub(super) done: usize,
    pub(super) refused: usize,
    pub(super) unknown: usize,
    /// Number of requests without an answer, including those of earlier rows.
    pub(super) waiting: usize,
}

/// Entries whose requests are unknown, as in the log of another implementation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EntriesWithoutRequests {
    /// The server that appended the entries. `None` if a closed row has already reported that.
    pub(super) leader: Option<NodeId>,
    pub(super) first: LabelledLogEntry,
    pub(super) last: LabelledLogEntry,
    pub(super) count: usize,
    pub(super) committed: usize,
    pub(super) lost: usize,
}

/// The progress of a follower whose log is being brought into line with the leader's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRepairSummary {
    /// The server.
    pub follower: NodeId,
    /// The conflicting entries that the follower has deleted.
    pub deleted: LabelledEntryRange,
    /// True if the follower has installed a snapshot.
    pub has_snapshot: bool,
    /// If the follower has caught up, the time that its row reports. That is when the missing
    /// entries reached it, unless another repair had begun by then.
    pub done_at: Option<VirtualTime>,
}

impl RowContent {
    /// Returns the tracked requests that the row reports on. Empty for other kinds of rows.
    pub fn requests(&self) -> &[TrackedRequest] {
        match self {
            Self::Request(request) => std::slice::from_ref(request),
            Self::Results(requests) => requests,
            _ => &[],
        }
    }

    /// True if the row is a violation that a client can notice.
    pub fn is_harm(&self) -> bool {
        matches!(self, Self::Violation(violation) if violation.property.protects_clients())
    }

    /// Returns the winner if the row is an election that has one.
    pub fn winner(&self) -> Option<&ElectionWinner> {
        match self {
            Self::Election(election) => election.winner.as_ref(),
            _ => None,
        }
    }
}

/// Splits a command on one server into its verb, e.g. `crash`, and that server. Returns `None` for
/// a command that can't share a row with others of its kind.
pub fn command_verb_and_server(command: &Command) -> Option<(&'static str, NodeId)> {
    match *command {
        Command::Crash(id) => Some(("crash", id)),
        Command::CutPower(id) => Some(("cut the power of", id)),
        Command::Restart(id) => Some(("restart", id)),
        Command::Freeze(id) => Some(("freeze", id)),
        Command::Thaw(id) => Some(("thaw", id)),
        _ => None,
    }
}

/// Describes a command that ends a fault of links, disks or clocks, e.g. `heal the network`. Returns
/// `None` for other commands.
pub(super) fn describe_repair(command: &Command) -> Option<&'static str> {
    match command {
        Command::Heal => Some("heal the network"),
        Command::Link { from, to, settings } if *settings == LinkSettings::default() => {
            let is_for_all_links = from.is_none() && to.is_none();
            Some(if is_for_all_links {
                "heal the network"
            } else {
                "repair a link"
            })
        }
        Command::Disk { node: None, settings } if *settings == DiskSettings::default() => {
            Some("speed up the disks")
        }
        Command::Disk { settings, .. } if *settings == DiskSettings::default() => Some("speed up a disk"),
        Command::DiskFault {
            fault: DiskFault::Mended,
            ..
        } => Some("repair a disk"),
        Command::Drift { ppm: 0, .. } => Some("reset a clock"),
        _ => None,
    }
}

/// True if a command ends a fault. Such commands share a row, as after `:heal all`.
pub(super) fn is_repair(command: &Command) -> bool {
    matches!(command, Command::Restart(_) | Command::Thaw(_)) || describe_repair(command).is_some()
}
