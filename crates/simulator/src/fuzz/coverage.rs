//! Statistics of the events in all runs. They show if the generator no longer produces some kind of
//! event.
//!
//! With a thousand seeds or more, each count must reach a minimum.

use std::time::Duration;

use raft_consensus::Event;
use raft_consensus::types::{Payload, VirtualTime};
use raft_server::machine::Execution;
use raft_server::node::ClientAnswer;

use crate::playground::world::StateMachineCheckCounts;
use crate::playground::{Command, Loss, Stop, TraceEvent};

/// Minimum travel time of a message that counts as late. It is longer than several election
/// timeouts.
const LATE_DELAY: Duration = Duration::from_secs(1);

macro_rules! counters {
    ($($name:ident, $word:literal, $floor:literal;)*) => {
        /// A kind of event that must occur regularly.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Counter {
            $(#[doc = concat!("Number of ", $word, ".")] $name,)*
        }

        impl Counter {
            /// All counters.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns the description.
            pub const fn word(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }

            /// Returns the minimum number in a thousand seeds of the default length.
            pub const fn floor(self) -> u64 {
                match self { $(Self::$name => $floor,)* }
            }
        }
    };
}

counters! {
    Elections, "elections won", 2_000;
    PreVotes, "pre-votes requested", 10_000;
    VotesRefused, "votes denied", 20_000;
    QuorumsLost, "leaders that stepped down without a majority", 300;
    Kept, "elections prevented by leader stickiness", 3_000;
    Commits, "commits by counting", 10_000;
    CommitsWithheld, "commits withheld from an earlier term", 2_000;
    Truncations, "conflicting entries truncated", 400;
    ChecksFailed, "entries refused, because the one before was missing", 20_000;
    Snapshots, "snapshots taken", 4_000;
    Pieces, "chunks of snapshots received", 2_000;
    Installs, "snapshots installed", 400;
    Changes, "configurations appended", 300;
    JointChanges, "joint configurations appended", 150;
    Followed, "configurations received or undone", 1_500;
    Transfers, "leadership transfers", 300;
    TransfersAborted, "leadership transfers that failed", 150;
    ReadsByLog, "reads appended to the log", 1_000;
    ReadsByIndex, "reads by ReadIndex", 1_500;
    ReadsByLease, "reads by lease", 150;
    PassedOn, "requests forwarded to the leader", 1_500;
    AnswersLost, "answers to forwarded requests lost", 500;
    Sessions, "sessions opened", 100;
    SessionsClosed, "sessions closed", 20;
    Retried, "session commands sent twice and executed once", 400;
    Crashes, "crashes", 5_000;
    PowerCuts, "power failures", 5_000;
    EntriesLost, "power failures that lost entries", 300;
    Torn, "power failures during a write", 2_000;
    TornEnds, "starts that removed an incomplete write", 300;
    DisksFailed, "servers stopped by a failed or full disk", 1_500;
    Late, "messages delayed for more than a second", 5_000;
    LostByCut, "messages lost to cut links", 80_000;
    LostByChance, "messages lost at random", 30_000;
    Overwritten, "proposals overwritten", 1_000;
    Unknown, "requests with unknown outcome", 4_000;
    Done, "commands executed", 10_000;
    Judged, "answers checked for linearizability", 20_000;
    Undecided, "keys for which this check took too long", 0;
}

/// Number of events of each kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Coverage {
    counts: Vec<u64>,
    pub(super) examined: StateMachineCheckCounts,
}

impl Default for Coverage {
    fn default() -> Self {
        Self {
            counts: vec![0; Counter::ALL.len()],
            examined: StateMachineCheckCounts::default(),
        }
    }
}

impl Coverage {
    /// Returns the number of events of a kind.
    pub fn of(&self, counter: Counter) -> u64 {
        self.counts[counter as usize]
    }

    /// Counts an event that happened at `at`, if it is of a counted kind.
    pub fn note(&mut self, at: VirtualTime, event: &TraceEvent) {
        if let Some(counter) = counter_of_trace_event(at, event) {
            self.count(counter, 1);
        }
    }

    /// Adds a number of events of a kind.
    pub fn count(&mut self, counter: Counter, amount: u64) {
        self.counts[counter as usize] += amount;
    }

    /// Adds all numbers of another run.
    pub fn add(&mut self, other: &Self) {
        for (count, other_count) in self.counts.iter_mut().zip(&other.counts) {
            *count += other_count;
        }
        self.examined += other.examined;
    }

    /// Returns the kinds of events that occurred too rarely in this number of seeds. Returns none
    /// for fewer than a thousand seeds, because that is not conclusive.
    pub fn below_floor(&self, seeds: u64) -> Vec<Counter> {
        if seeds < 1_000 {
            return Vec::new();
        }

        let is_below = |counter: &Counter| self.of(*counter) < counter.floor() * seeds / 1_000;
        Counter::ALL.iter().copied().filter(is_below).collect()
    }

    /// Returns the number of checks of a user's state machine.
    #[doc(hidden)]
    pub fn state_machine_checks(&self) -> StateMachineCheckCounts {
        self.examined
    }
}

fn counter_of_trace_event(at: VirtualTime, trace_event: &TraceEvent) -> Option<Counter> {
    match trace_event {
        TraceEvent::Node { event, .. } => counter_of_event(event),
        TraceEvent::Stopped { how, .. } => match how {
            Stop::Crash { .. } => Some(Counter::Crashes),
            Stop::PowerCut { lost: Some(_) } => Some(Counter::EntriesLost),
            Stop::PowerCut { lost: None } => Some(Counter::PowerCuts),
            Stop::Failed { .. } => Some(Counter::DisksFailed),
        },
        TraceEvent::Lost { reason, .. } => match reason {
            Loss::Cut => Some(Counter::LostByCut),
            Loss::Chance => Some(Counter::LostByChance),
            Loss::ReceiverDown | Loss::NoRoute | Loss::NobodyThere | Loss::ByHand => None,
        },
        TraceEvent::Applied {
            payload: Payload::SessionCommand(_),
            execution: Execution::Repeated(_),
            ..
        } => Some(Counter::Retried),
        TraceEvent::Answered { answer, .. } => counter_of_answer(answer),
        TraceEvent::Commanded(Command::Tear(_)) => Some(Counter::Torn),
        TraceEvent::Started { torn_bytes: 1.., .. } => Some(Counter::TornEnds),
        TraceEvent::Sent { due: Some(due), .. } if *due > at.after(LATE_DELAY) => Some(Counter::Late),
        TraceEvent::Applied { .. }
        | TraceEvent::Commanded(_)
        | TraceEvent::Started { .. }
        | TraceEvent::Routes { .. }
        | TraceEvent::JoinSentOn { .. }
        | TraceEvent::TimerFired { .. }
        | TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::WriteBegun { .. }
        | TraceEvent::SnapshotBegun { .. }
        | TraceEvent::SnapshotFailed { .. }
        | TraceEvent::Violated(_)
        | TraceEvent::Compared { .. }
        | TraceEvent::Printed { .. }
        | TraceEvent::ClientAsked(_)
        | TraceEvent::Handled { .. } => None,
    }
}

fn counter_of_answer(answer: &ClientAnswer) -> Option<Counter> {
    match answer {
        ClientAnswer::Done { .. } => Some(Counter::Done),
        ClientAnswer::SessionOpened(_) => Some(Counter::Sessions),
        ClientAnswer::SessionClosed(_) => Some(Counter::SessionsClosed),
        ClientAnswer::Overwritten { .. } => Some(Counter::Overwritten),
        ClientAnswer::Unknown | ClientAnswer::AnswerLost => Some(Counter::Unknown),
        ClientAnswer::SessionRefused { .. }
        | ClientAnswer::Refused(_)
        | ClientAnswer::Read { .. }
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::Joined(_)
        | ClientAnswer::TransferStarted
        | ClientAnswer::TransferRefused(_) => None,
    }
}

fn counter_of_event(event: &Event) -> Option<Counter> {
    match event {
        Event::BecameLeader { .. } => Some(Counter::Elections),
        Event::PreVoteStarted { .. } => Some(Counter::PreVotes),
        Event::VoteRefused { .. } => Some(Counter::VotesRefused),
        Event::LostQuorum { .. } => Some(Counter::QuorumsLost),
        Event::Stayed { .. } => Some(Counter::Kept),
        Event::CommittedByCounting { .. } => Some(Counter::Commits),
        Event::CommitWithheld { .. } => Some(Counter::CommitsWithheld),
        Event::Truncated { .. } => Some(Counter::Truncations),
        Event::CheckFailed { .. } => Some(Counter::ChecksFailed),
        Event::SnapshotTaken { .. } => Some(Counter::Snapshots),
        Event::PieceReceived { .. } => Some(Counter::Pieces),
        Event::SnapshotInstalled { .. } => Some(Counter::Installs),
        Event::ConfigurationAppended { after, .. } if after.is_joint() => Some(Counter::JointChanges),
        Event::ConfigurationAppended { .. } => Some(Counter::Changes),
        Event::ConfigurationChanged { .. } => Some(Counter::Followed),
        Event::TransferAsked { .. } => Some(Counter::Transfers),
        Event::TransferAborted { .. } => Some(Counter::TransfersAborted),
        Event::ReadAppended { .. } => Some(Counter::ReadsByLog),
        Event::ReadConfirmed { .. } => Some(Counter::ReadsByIndex),
        Event::ReadByLease { .. } => Some(Counter::ReadsByLease),
        Event::PassedOn { .. } => Some(Counter::PassedOn),
        Event::AnswerLost { .. } => Some(Counter::AnswersLost),
        Event::PreVoteGranted { .. }
        | Event::PreVoteRefused { .. }
        | Event::PreVoteCounted { .. }
        | Event::TransferStarted { .. }
        | Event::TransferRefused { .. }
        | Event::ElectionStarted { .. }
        | Event::OwnVoteCounted { .. }
        | Event::VoteGranted { .. }
        | Event::VoteCounted { .. }
        | Event::AdoptedTerm { .. }
        | Event::RecognisedLeader { .. }
        | Event::ReadWaits { .. }
        | Event::RoundConfirmed { .. }
        | Event::NoLease
        | Event::ReadRefused { .. }
        | Event::ChangeRefused { .. }
        | Event::RemovedItself { .. }
        | Event::WaitingReadsRefused { .. }
        | Event::CaughtUp { .. }
        | Event::Proposed { .. }
        | Event::AnswerCame { .. }
        | Event::Stamped { .. }
        | Event::WaitsEnded { .. }
        | Event::ProposalRefused { .. }
        | Event::Stored { .. }
        | Event::MatchAdvanced { .. }
        | Event::Backed { .. }
        | Event::DataLost { .. }
        | Event::SnapshotOutdated { .. }
        | Event::SnapshotNeeded { .. }
        | Event::SnapshotProgressed { .. }
        | Event::SnapshotResumed { .. }
        | Event::SnapshotNotNeeded { .. }
        | Event::CommitLearned { .. }
        | Event::Flushed { .. }
        | Event::Ignored { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_events_are_reported_after_enough_seeds() {
        let silent = Coverage::default();
        assert_eq!(silent.below_floor(999), []);
        let missing = silent.below_floor(1_000);
        assert!(missing.contains(&Counter::Elections) && missing.contains(&Counter::Retried));
    }
}
