//! The warnings that a server prints to standard error if the application has no `tracing` subscriber.
//!
//! Each topic is printed once. Trouble that is usual for a moment, such as a peer
//! that restarts, is printed only if it lasts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex, NodeId};

use crate::reporting::report::OperatorAlert;
use crate::stderr_log;

/// Trouble that can end by itself is printed after this time.
const LASTING_THRESHOLD: Duration = Duration::from_secs(30);

/// The subject of a warning. Each topic is printed at most once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StderrWarningTopic {
    Alert(OperatorAlert),
    DataLost(NodeId),
    FollowerBehind(NodeId),
    FullDisk,
    NoLeader,
    /// The memory is full, or no majority stores entries.
    NoRoom,
    RefusedLink,
    /// The index is that of the last successful snapshot. So an earlier, harmless failure hides no later one.
    SnapshotFailure(LogIndex),
    Unreachable(NodeId),
}

pub(super) struct StderrWarningLog {
    node: NodeId,
    printed: BTreeSet<StderrWarningTopic>,
    /// When each ongoing problem began.
    ongoing_since: BTreeMap<StderrWarningTopic, LocalTime>,
}

impl StderrWarningLog {
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            node,
            printed: BTreeSet::new(),
            ongoing_since: BTreeMap::new(),
        }
    }

    pub(super) fn print_once(&mut self, topic: StderrWarningTopic, message: impl Display) {
        if self.printed.insert(topic) {
            stderr_log::print_unless_traced(format_args!("{}: {message}", self.node));
        }
    }

    /// Records that a problem exists `now`. Prints it once it has lasted for [`LASTING_THRESHOLD`].
    pub(super) fn print_if_lasting(
        &mut self,
        topic: StderrWarningTopic,
        now: LocalTime,
        message: impl Display,
    ) {
        let since = *self.ongoing_since.entry(topic).or_insert(now);
        if now.since(since) >= LASTING_THRESHOLD {
            self.print_once(topic, message);
        }
    }

    /// Forgets the start of each problem that has ended. If it returns, its time counts from zero.
    pub(super) fn forget_ended(&mut self, has_ended: impl Fn(StderrWarningTopic) -> bool) {
        self.ongoing_since.retain(|topic, _| !has_ended(*topic));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prints_trouble_only_if_it_lasts_without_a_break() {
        let mut log = StderrWarningLog::new(NodeId::new(1));
        let start = LocalTime::default();
        let topics = [StderrWarningTopic::NoLeader, StderrWarningTopic::NoRoom];
        for topic in topics {
            log.print_if_lasting(topic, start, "a test of this message");
        }
        assert!(log.printed.is_empty());

        log.forget_ended(|topic| topic == StderrWarningTopic::NoLeader);
        for topic in topics {
            log.print_if_lasting(topic, start.after(LASTING_THRESHOLD), "a test of this message");
        }
        assert_eq!(log.printed, BTreeSet::from([StderrWarningTopic::NoRoom]));
    }
}
