//! Events: what a server did, and the values that led to the decision.
//!
//! Events are for observers such as the trace and the narrator. The algorithm never reads them.
//! Without an observer they are not created.

use std::collections::BTreeSet;
use std::sync::Arc;

#[cfg(feature = "serde")]
use serde::{Deserialize, Serialize};

use super::quorum::{self, Election, Threshold};
use crate::types::{
    ChangeRefusal, ClientRequest, ClusterTime, Configuration, ElectionOrigin, LogIndex, LogPosition,
    MessageKind, NodeId, ProposalId, ProposalOutcome, ProposalRefusal, Round, Term, TransferRefusal,
    WriteSequence,
};

/// Something that happened inside a server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Event {
    /// No leader was heard from for an election timeout. The server sends PreVote requests (thesis
    /// §9.6).
    PreVoteStarted {
        /// Term that the election would have.
        asked: Term,
        /// Last entry in the server's log.
        last: LogPosition,
        /// Voters that received the request.
        voters: BTreeSet<NodeId>,
    },
    /// A server answered that it would vote for a pre-candidate. This does not bind it.
    PreVoteGranted {
        /// The pre-candidate.
        candidate: NodeId,
        /// Term that the election would have.
        asked: Term,
        /// Last entry in the pre-candidate's log.
        theirs: LogPosition,
        /// Last entry in this server's log.
        own: LogPosition,
    },
    /// A server answered that it would not vote for a pre-candidate.
    PreVoteRefused {
        /// The pre-candidate.
        candidate: NodeId,
        /// Reason for the refusal.
        reason: VoteRefusal,
    },
    /// A pre-candidate counted a response.
    PreVoteCounted {
        /// Server that sent the response.
        from: NodeId,
        /// Content of the response.
        verdict: Verdict,
        /// All responses so far.
        tally: Tally,
    },
    /// The election timer elapsed, but the server does not start an election.
    Stayed {
        /// Reason not to start one.
        reason: Quiet,
    },
    /// A leader has not heard from a majority for an election timeout and steps down (thesis §6.2).
    LostQuorum {
        /// Servers that it has heard from, including itself, as granted votes.
        heard: Tally,
    },
    /// A leader starts to transfer its leadership (thesis §3.10).
    TransferStarted {
        /// The server that will become the leader.
        target: NodeId,
        /// Match index of the target.
        matched: LogIndex,
        /// Last index in the leader's log.
        last: LogIndex,
    },
    /// The target has all entries of the leader. The leader asks it to start an election
    /// immediately.
    TransferAsked {
        /// The server that will become the leader.
        target: NodeId,
    },
    /// A leadership transfer was refused.
    TransferRefused {
        /// Reason for the refusal.
        reason: TransferRefusal,
    },
    /// A leadership transfer failed. The leader accepts proposals again.
    TransferAborted {
        /// The server that should have become the leader.
        target: NodeId,
    },
    /// A server becomes a candidate and sends RequestVote (§5.2).
    ElectionStarted {
        /// The new term.
        term: Term,
        /// Why the server starts an election.
        origin: ElectionOrigin,
        /// Last entry in the candidate's log. Voters compare it with their own.
        last: LogPosition,
        /// Voters that received the request.
        asked: BTreeSet<NodeId>,
    },
    /// The candidate's vote for itself is on disk and now counts.
    OwnVoteCounted {
        /// All votes so far.
        tally: Tally,
    },
    /// A server voted for a candidate (§5.2, §5.4.1).
    VoteGranted {
        /// The candidate.
        candidate: NodeId,
        /// Last entry in the candidate's log.
        theirs: LogPosition,
        /// Last entry in the voter's log.
        own: LogPosition,
    },
    /// A server refused its vote.
    VoteRefused {
        /// The candidate.
        candidate: NodeId,
        /// Reason for the refusal.
        reason: VoteRefusal,
    },
    /// A candidate counted a response.
    VoteCounted {
        /// Server that sent the response.
        from: NodeId,
        /// Content of the response.
        verdict: Verdict,
        /// All votes so far.
        tally: Tally,
    },
    /// A candidate won its election (§5.2).
    BecameLeader {
        /// The votes that won it.
        tally: Tally,
        /// Last entry in its log, before it appends its no-op entry.
        last: LogPosition,
    },
    /// A server received a higher term and adopted it (§5.1).
    AdoptedTerm {
        /// The previous term.
        before: Term,
        /// The previous role.
        role: RoleName,
        /// Server that sent the higher term.
        from: NodeId,
        /// Kind of the message.
        kind: MessageKind,
    },
    /// A follower or candidate received the first message from the leader of its term (§5.2).
    RecognisedLeader {
        /// The leader.
        leader: NodeId,
        /// The server's previous role.
        role: RoleName,
    },
    /// A leader appended a configuration. It is now in force (§6).
    ConfigurationAppended {
        /// Index of the entry.
        index: LogIndex,
        /// The previous configuration.
        before: Arc<Configuration>,
        /// The new configuration.
        after: Arc<Configuration>,
        /// Reason for the change.
        cause: ChangeCause,
    },
    /// A leader appended an entry for a read (§8).
    ReadAppended {
        /// Index of the entry.
        index: LogIndex,
    },
    /// A read waits for a round of heartbeats (thesis §6.4).
    ReadWaits {
        /// Round that a majority must answer first.
        round: Round,
        /// Read index, or `None` if the leader does not know the current commit index yet.
        index: Option<LogIndex>,
    },
    /// A majority answered a round of heartbeats that reads were waiting for.
    RoundConfirmed {
        /// The round.
        round: Round,
        /// Voters that have answered it, including the leader.
        by: BTreeSet<NodeId>,
    },
    /// A read can be served.
    ReadConfirmed {
        /// Read index. The state machine must have applied all entries up to here.
        index: LogIndex,
    },
    /// A read can be served without heartbeats, because the leader has a valid lease (thesis
    /// §6.4.1).
    ReadByLease {
        /// Read index. The state machine must have applied all entries up to here.
        index: LogIndex,
        /// Remaining time of the lease, in nanoseconds.
        left_nanos: u64,
    },
    /// The leader has no valid lease. The read needs a round of heartbeats.
    NoLease,
    /// A read was refused.
    ReadRefused {
        /// Reason for the refusal.
        reason: ProposalRefusal,
    },
    /// A leader that steps down refuses the reads that wait for a round of heartbeats.
    WaitingReadsRefused {
        /// Number of reads.
        count: usize,
    },
    /// A configuration change was refused.
    ChangeRefused {
        /// Reason for the refusal.
        reason: ChangeRefusal,
    },
    /// A follower's configuration changed, because it stored or removed a configuration entry or
    /// installed a snapshot.
    ConfigurationChanged {
        /// The previous configuration.
        before: Arc<Configuration>,
        /// The configuration that is now in force.
        after: Arc<Configuration>,
    },
    /// A leader steps down, because the committed configuration does not contain it as a voter
    /// (§6).
    RemovedItself {
        /// Index of the configuration entry.
        index: LogIndex,
    },
    /// A learner finished a round of catching up (thesis §4.2.1).
    CaughtUp {
        /// The learner.
        learner: NodeId,
        /// Number of the round, from 1.
        round: u32,
        /// Duration of the round in nanoseconds.
        took_nanos: u64,
        /// Whether the learner is fast enough to become a voter.
        verdict: CatchUpVerdict,
    },
    /// A leader appended an entry to its log.
    Proposed {
        /// Index of the entry.
        index: LogIndex,
        /// Request ID, or `None` for the no-op entry at the beginning of a term.
        proposal: Option<ProposalId>,
    },
    /// A server forwarded a client request to the leader (thesis §6.2).
    PassedOn {
        /// Request ID.
        id: ProposalId,
        /// Leader that received the request.
        leader: NodeId,
        /// The request.
        request: ClientRequest,
    },
    /// The leader answered a forwarded request.
    AnswerCame {
        /// Request ID.
        id: ProposalId,
        /// Leader that sent the answer.
        leader: NodeId,
        /// Outcome of the request.
        outcome: ProposalOutcome,
    },
    /// A server stopped waiting for the answer to a forwarded request. The request may have taken
    /// effect.
    AnswerLost {
        /// Request ID.
        id: ProposalId,
        /// Leader that received the request.
        leader: NodeId,
    },
    /// A server answered clients without the entries that they waited for, because it may never
    /// receive these entries.
    WaitsEnded {
        /// Number of requests.
        requests: usize,
        /// The server's commit index. The requests waited for entries after it.
        commit: LogIndex,
        /// True if the server knows that it was removed from the cluster.
        is_removed: bool,
    },
    /// A leader wrote the cluster time into the log. It does so while client sessions are open
    /// (thesis §6.3).
    Stamped {
        /// Index of the entry.
        index: LogIndex,
        /// The cluster time.
        time: ClusterTime,
    },
    /// A proposal was refused.
    ProposalRefused {
        /// Request ID.
        proposal: ProposalId,
        /// Reason for the refusal.
        reason: ProposalRefusal,
    },
    /// A follower appended entries to its log.
    Stored {
        /// Leader that sent the entries.
        leader: NodeId,
        /// First appended index.
        first: LogIndex,
        /// Last appended index.
        last: LogIndex,
    },
    /// A follower removed entries that conflict with the leader's log (§5.3).
    Truncated {
        /// The leader.
        leader: NodeId,
        /// First removed index.
        from: LogIndex,
        /// Last removed index.
        through: LogIndex,
        /// Term of the first removed entry.
        own: Term,
        /// Term of the leader's entry at that index.
        theirs: Term,
    },
    /// The consistency check failed (§5.3).
    CheckFailed {
        /// The leader.
        leader: NodeId,
        /// The entry that precedes the new ones in the leader's log.
        previous: LogPosition,
        /// Term of the follower's entry at that index, or `None` if it has no such entry.
        own: Option<Term>,
        /// The last entry of the follower that can still match.
        hint: LogPosition,
    },
    /// A leader learned that more entries of a follower match its own.
    MatchAdvanced {
        /// The follower.
        follower: NodeId,
        /// The new match index. The follower has these entries on disk.
        matched: LogIndex,
    },
    /// A leader decreased the next index of a follower, because the consistency check failed
    /// (§5.3).
    Backed {
        /// The follower.
        follower: NodeId,
        /// Index at which the check failed.
        rejected: LogIndex,
        /// The new next index.
        next: LogIndex,
    },
    /// A server took a snapshot of its state machine (§7).
    SnapshotTaken {
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Size of the snapshot in bytes.
        bytes: u64,
        /// First and last index of the entries that the log discarded, if any.
        dropped: Option<(LogIndex, LogIndex)>,
    },
    /// A snapshot was finished, but a later one is already in force.
    SnapshotOutdated {
        /// Index of the last entry that the finished snapshot covers.
        index: LogIndex,
    },
    /// A leader must send its snapshot to a follower, because it has discarded the next entry that
    /// the follower needs (§7).
    SnapshotNeeded {
        /// The follower.
        follower: NodeId,
        /// Index of the next entry that the follower needs.
        next: LogIndex,
        /// Index of the last entry that the leader discarded.
        base: LogIndex,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Size of the snapshot in bytes.
        bytes: u64,
    },
    /// A leader learned that a follower has received more of the snapshot.
    SnapshotProgressed {
        /// The follower.
        follower: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Number of bytes that the follower has received.
        bytes: u64,
        /// Size of the snapshot in bytes.
        total: u64,
    },
    /// A leader learned that a chunk was lost, or that the follower lost what it had received. The
    /// transfer continues from the follower's position.
    SnapshotResumed {
        /// The follower.
        follower: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Number of bytes that the follower has.
        bytes: u64,
        /// Size of the snapshot in bytes.
        total: u64,
    },
    /// A follower received the next chunk of a snapshot (§7, Figure 13).
    PieceReceived {
        /// The leader.
        leader: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Number of bytes received so far.
        bytes: u64,
        /// Size of the snapshot in bytes.
        total: u64,
    },
    /// A follower replaced part of its log, or all of it, with a snapshot (§7, Figure 13).
    SnapshotInstalled {
        /// The leader.
        leader: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Size of the snapshot in bytes.
        bytes: u64,
        /// First and last index of the entries that were kept. They follow the snapshot's last
        /// entry, which the log contained.
        kept: Option<(LogIndex, LogIndex)>,
        /// First and last index of the uncommitted entries that were discarded, because the log did
        /// not contain the snapshot's last entry.
        discarded: Option<(LogIndex, LogIndex)>,
    },
    /// A follower received a snapshot that covers only entries that it has already committed.
    SnapshotNotNeeded {
        /// The leader.
        leader: NodeId,
        /// Last entry that the snapshot covers.
        last: LogPosition,
        /// Commit index of the follower.
        commit: LogIndex,
    },
    /// A leader advanced its commit index, because a majority has the entries on disk (§5.3,
    /// §5.4.2).
    CommittedByCounting {
        /// The new commit index.
        through: LogIndex,
        /// Number of voters that have these entries on disk.
        copies: usize,
        /// Number of voters.
        voters: usize,
        /// In a joint configuration: the same two numbers for the old voters.
        outgoing: Option<(usize, usize)>,
    },
    /// A majority has an entry on disk, but the leader must not commit it yet, because it is from
    /// an earlier term (§5.4.2).
    CommitWithheld {
        /// The entry.
        position: LogPosition,
    },
    /// A follower advanced its commit index to that of the leader.
    CommitLearned {
        /// The leader.
        leader: NodeId,
        /// The follower's new commit index.
        through: LogIndex,
        /// The leader's commit index. It can be higher.
        leaders: LogIndex,
    },
    /// A write to disk is durable.
    Flushed {
        /// The write.
        sequence: WriteSequence,
        /// Last log index on disk.
        through: LogIndex,
    },
    /// A server ignored an input.
    Ignored {
        /// Sender, if the input was a message.
        from: Option<NodeId>,
        /// The ignored input.
        what: IgnoredInput,
        /// Reason to ignore it.
        reason: IgnoreReason,
    },
    /// A leader learned that a follower lost entries that it had acknowledged.
    DataLost {
        /// The follower.
        follower: NodeId,
        /// Last index that the follower had acknowledged.
        acknowledged: LogIndex,
        /// Index that the follower rejected.
        rejected: LogIndex,
    },
}

/// Votes in an election.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub struct Tally {
    /// Term of the election.
    pub term: Term,
    /// Servers that granted their vote. Only the votes of voters count.
    pub granted: BTreeSet<NodeId>,
    /// Servers that refused their vote.
    pub refused: BTreeSet<NodeId>,
    /// Configuration that decides the election. In a joint configuration the candidate needs both
    /// majorities (§6).
    pub configuration: Configuration,
}

impl Tally {
    /// True if the candidate has every majority that it needs.
    pub fn is_won(&self, threshold: Threshold) -> bool {
        self.result(threshold, &self.refused) == Election::Won
    }

    /// True if the refusal of this voter made it impossible for the candidate to win.
    pub fn is_lost_by(&self, voter: NodeId, threshold: Threshold) -> bool {
        let mut refused_before = self.refused.clone();
        refused_before.remove(&voter);
        self.result(threshold, &self.refused) == Election::Lost
            && self.result(threshold, &refused_before) != Election::Lost
    }

    fn result(&self, threshold: Threshold, refused: &BTreeSet<NodeId>) -> Election {
        quorum::election(&self.configuration, threshold, &self.granted, refused)
    }
}

/// Reason for a configuration change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum ChangeCause {
    /// A client requested it.
    Proposal(ProposalId),
    /// The joint configuration is committed, so the leader moves on to the new one.
    LeaveJoint,
    /// A learner has caught up and becomes a voter.
    CaughtUp(NodeId),
}

/// Whether a learner has caught up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum CatchUpVerdict {
    /// The round took less than an election timeout.
    Quick,
    /// The learner needs another round.
    Slow,
}

/// Content of a response to RequestVote or to a PreVote request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Verdict {
    /// The vote was granted.
    Granted,
    /// The vote was refused.
    Refused,
}

/// Name of a role, without the state of that role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum RoleName {
    /// Follower. Servers start in this role.
    #[default]
    Follower,
    /// Pre-candidate (thesis §9.6).
    PreCandidate,
    /// A candidate.
    Candidate,
    /// A leader.
    Leader,
}

/// Reason to refuse a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum VoteRefusal {
    /// The request is from an earlier term.
    StaleTerm {
        /// Term of the request.
        theirs: Term,
        /// Term of the voter.
        own: Term,
    },
    /// The voter has already voted for another candidate in this term.
    AlreadyVoted {
        /// The other candidate.
        vote: NodeId,
    },
    /// The voter currently ignores all candidates.
    Quiet(Quiet),
    /// The voter's log is more up-to-date (§5.4.1).
    LogBehind {
        /// Last entry in the candidate's log.
        theirs: LogPosition,
        /// Last entry in the voter's log.
        own: LogPosition,
    },
}

/// Why a server neither starts an election nor votes for another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum Quiet {
    /// It heard from a leader less than an election timeout ago (thesis §4.2.3).
    HeardLeader {
        /// Time since it heard from the leader, in nanoseconds.
        ago_nanos: u64,
        /// Minimum election timeout in nanoseconds.
        promise_nanos: u64,
    },
    /// It is the leader, and a majority answered it within an election timeout.
    Leads,
    /// It is not a voter in the latest configuration that it knows.
    NoVoter,
    /// Its term is the last one that an election can have, because terms are 64-bit numbers.
    NoTermLeft,
    /// It is installing a snapshot from the leader.
    Installing,
    /// It restarted less than an election timeout ago, and does not know when it last heard from a
    /// leader.
    Restarted {
        /// Time since the start, in nanoseconds.
        ago_nanos: u64,
        /// Minimum election timeout in nanoseconds.
        promise_nanos: u64,
    },
}

/// An input that a server can ignore.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum IgnoredInput {
    /// A message.
    Message(MessageKind),
    /// The election timer elapsed.
    ElectionTimeout,
    /// The heartbeat timer elapsed.
    HeartbeatTimeout,
}

/// Why a server ignored an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(Serialize, Deserialize))]
pub enum IgnoreReason {
    /// It is from an earlier term.
    StaleTerm {
        /// Term of the message.
        theirs: Term,
        /// Term of the server.
        own: Term,
    },
    /// The server's role does not handle this input.
    WrongRole {
        /// The server's role.
        role: RoleName,
    },
    /// It contains nothing new, or belongs to an earlier state.
    OutOfDate,
    /// It is not the next chunk of the snapshot.
    OutOfPlace,
    /// The server currently ignores all candidates.
    Quiet(Quiet),
    /// It is addressed to another server.
    NotForUs,
    /// The sender is not a member of the configuration.
    NotAMember,
    /// It is not a Raft message. The host must handle it.
    NotOfRaft,
    /// Its parts contradict each other, or contain an impossible value.
    Malformed,
    /// It contradicts an entry that is already committed.
    ContradictsCommit,
    /// The rule that handles this input was disabled on purpose.
    RuleBroken,
}

/// Receiver of a server's events. Use [`NoopObserver`] to discard them, or a `Vec<Event>` to collect them.
pub trait Observer {
    /// False if the observer discards all events. The events are then not created at all.
    const ENABLED: bool = true;

    /// False while the observer needs no events. They are then not created.
    fn is_enabled(&self) -> bool {
        Self::ENABLED
    }

    /// Receives an event.
    fn observe(&mut self, event: Event);
}

/// An observer that discards all events.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoopObserver;

impl Observer for NoopObserver {
    const ENABLED: bool = false;

    fn observe(&mut self, _: Event) {}
}

impl Observer for Vec<Event> {
    fn observe(&mut self, event: Event) {
        self.push(event);
    }
}

/// Creates an event and reports it, unless the observer is disabled.
pub(super) fn emit<O: Observer>(observer: &mut O, event: impl FnOnce() -> Event) {
    if observer.is_enabled() {
        observer.observe(event());
    }
}
