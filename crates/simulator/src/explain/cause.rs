//! The causes of events, as data.
//!
//! A line of the Story names the earlier lines that led to it. Such a chain ends at a command, or
//! at the beginning of the run. The narrator finds the causes, because it also sees the heartbeats
//! that the Story leaves out.

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{LogPosition, NodeId, Term, VirtualTime};

use super::faults::reach::LostContactDirection;
use super::wordings::Wordings;
use crate::check::Property;

/// The identity of a line of the Story: the position of its event in the trace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct StoryLineId(pub u64);

/// The cause of a line of the Story.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoryLineCause {
    /// The earlier lines that led to it. The main cause is first.
    pub after: Vec<StoryLineId>,
    /// The facts that the earlier lines don't contain.
    pub reason: Option<Box<EventReason>>,
}

impl StoryLineCause {
    /// Creates a cause from earlier lines, main cause first. Skips `None` and duplicates.
    pub(crate) fn from_lines(lines: impl IntoIterator<Item = Option<StoryLineId>>) -> Self {
        let mut after = Vec::new();
        for line in lines.into_iter().flatten() {
            if !after.contains(&line) {
                after.push(line);
            }
        }
        Self { after, reason: None }
    }

    pub(crate) fn with_reason(self, reason: EventReason) -> Self {
        let reason = Some(Box::new(reason));
        Self { reason, ..self }
    }

    /// Returns why an election timer has expired, or `None` if the line is about another event.
    pub fn timeout_reasons(&self) -> Option<&ElectionTimeoutReasons> {
        match self.reason.as_deref() {
            Some(EventReason::Timeout(reasons)) => Some(reasons),
            _ => None,
        }
    }
}

/// The facts that decided an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventReason {
    /// An election timer has expired.
    Timeout(ElectionTimeoutReasons),
    /// A server refuses a request. The text says why.
    Refusal(String),
    /// A leader steps down for a term in which this removed server is the only candidate.
    Outsider(NodeId),
    /// A follower forwards a request to its leader.
    Forwarding,
    /// A power cut erases these entries of a server.
    PowerLoss(Vec<LogPosition>),
    /// A session keeps a server from executing a committed command: it has stored the answer, or
    /// refuses the command.
    Session,
    /// A guarantee is violated.
    Violation(ExplainedViolation),
}

/// The reasons for which an election timer has expired. Each is `None` if it is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionTimeoutReasons {
    /// The length of the timer.
    pub waited: Option<Duration>,
    /// Why no leader has restarted the timer. `None` also if the server's term has no leader.
    pub silence: Option<MissedHeartbeatReason>,
    /// Why the previous election had no winner.
    pub failure: Option<ElectionFailure>,
    /// The line of the fault that has decided that failure.
    pub obstacle: Option<StoryLineId>,
}

/// Why a server has not heard from a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissedHeartbeatReason {
    /// The cluster has never had a leader.
    NoLeaderYet,
    /// A command has ended the timer early.
    Fired,
    /// This leader has stopped.
    Down(NodeId),
    /// This leader has stopped, and now runs again as a follower.
    Restarted(NodeId),
    /// This leader has lost its disk, and with it its role.
    LostDisk(NodeId),
    /// This leader is frozen, or was.
    Frozen(NodeId),
    /// The server itself was frozen.
    WasFrozen,
    /// The server itself was the last leader.
    WasLeader,
    /// This leader has stepped down.
    SteppedDown(NodeId),
    /// No message of this leader reaches the server.
    Cut(NodeId),
    /// This number of the leader's messages were lost by chance.
    Lost(NodeId, u32),
    /// A command has dropped or held a message of this leader.
    Intercepted(NodeId),
    /// The heartbeats of this leader are slow.
    Late(NodeId),
    /// The timer is shorter than the time between two heartbeats of this leader.
    Hasty(NodeId),
    /// The clock of this leader is slow, so its heartbeats are rare.
    SlowClock(NodeId),
    /// The server's own clock is fast, so its timer is short.
    FastClock,
    /// The server is no longer a member, and does not know it.
    Removed,
    /// The server has the entry that removes it, but does not know that it is committed.
    RemovedUnconfirmed,
}

/// Why a candidate has not won.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ElectionFailure {
    /// The candidate that has not won.
    pub candidate: NodeId,
    /// What kept it from winning.
    pub kind: ElectionFailureKind,
}

/// What kept a candidate from winning.
///
/// The order matters: a variant is blamed only if a majority remains after the earlier variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ElectionFailureKind {
    /// The candidate is down or frozen.
    Stopped,
    /// The candidate can't exchange messages with a majority.
    TooFew {
        /// The number of voters that it can exchange messages with, including itself.
        reached: usize,
        /// The number of all voters.
        voters: usize,
        /// The direction that fails.
        direction: LostContactDirection,
    },
    /// The candidate was cut off from a majority when it asked for votes, but is connected again.
    WasCutOff,
    /// Voters ignore higher terms, because that rule is off.
    IgnoredTerm,
    /// The candidate's log is too old, and it gets no more entries because it is not a member.
    Removed,
    /// Too many voters have a newer log.
    OldLog,
    /// Too many voters still hear a leader.
    Ignored,
    /// The candidate's term is over, or has another winner.
    Taken,
    /// Other candidates have got the votes.
    Split,
    /// This timeout ends before votes can arrive at the usual speed.
    ShortTimeout(Duration),
    /// Requests or votes have travelled too long.
    SlowNetwork,
    /// A vote must be saved first, and that has taken too long.
    SlowDisk,
    /// A command has dropped or held a request or a vote.
    Intercepted,
    /// Requests or votes were lost by chance.
    Lost,
}

/// A violated guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExplainedViolation {
    /// The time at which the checks have noticed it.
    pub at: VirtualTime,
    /// The property.
    pub property: Property,
    /// The message of the failed check.
    pub detail: String,
    /// The client's loss, e.g. `x=2 was confirmed, and the new leader S3 lacks it`.
    pub loss: Option<Wordings>,
    /// The rule that was off.
    pub rule: Option<Rule>,
    /// The lines at which the servers behind the violation have lost their disks, oldest first.
    pub lost_disks: Vec<StoryLineId>,
    /// A committed entry that a leader lacks, or that a server has another entry in place
    /// of. That other entry follows.
    pub disputed_entries: Vec<LogPosition>,
    /// The step that the rule would have prevented.
    pub unsafe_step: Option<UnsafeStep>,
    /// The line of that step, or else the latest one that quotes the rule.
    pub line: Option<StoryLineId>,
    /// True if a rule is off, and no client can notice this yet.
    pub is_side_effect: bool,
}

/// A step that a rule would have prevented.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnsafeStep {
    /// A server has voted twice in a term.
    TwoVotes {
        /// The server that has voted twice.
        voter: NodeId,
        /// The candidates that have its votes.
        candidates: [NodeId; 2],
        /// The term of both votes.
        term: Term,
    },
    /// A server has voted for a candidate whose log is older than its own.
    OldLog {
        /// The server with the newer log.
        voter: NodeId,
        /// The candidate with the older log.
        candidate: NodeId,
        /// True if that log is longer, and so is older only by its last term.
        is_longer: bool,
    },
    /// A leader has counted the copies of an entry of an earlier term.
    OldTerm {
        /// The leader that has committed the entry.
        leader: NodeId,
        /// The entry of the earlier term.
        entry: LogPosition,
    },
    /// Any other step, described by the check that has noticed it.
    Other(String),
}
