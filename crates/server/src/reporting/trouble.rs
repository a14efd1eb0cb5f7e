//! Chooses the trouble that a server prints if the application has no subscriber of `tracing`.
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
const LASTING: Duration = Duration::from_secs(30);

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
    /// When each trouble began that has not ended yet.
    beginnings: BTreeMap<StderrWarningTopic, LocalTime>,
}

impl StderrWarningLog {
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            node,
            printed: BTreeSet::new(),
            beginnings: BTreeMap::new(),
        }
    }

    pub(super) fn print_once(&mut self, topic: StderrWarningTopic, message: impl Display) {
        if self.printed.insert(topic) {
            stderr_log::print_unless_traced(format_args!("{}: {message}", self.node));
        }
    }

    /// Records that the trouble is there `now`, and prints it once it has lasted.
    pub(super) fn print_if_lasting(
        &mut self,
        topic: StderrWarningTopic,
        now: LocalTime,
        message: impl Display,
    ) {
        let beginning = *self.beginnings.entry(topic).or_insert(now);
        if now.since(beginning) >= LASTING {
            self.print_once(topic, message);
        }
    }

    /// Forgets when the trouble began for which `has_ended` returns true.
    pub(super) fn forget_ended(&mut self, has_ended: impl Fn(StderrWarningTopic) -> bool) {
        self.beginnings.retain(|topic, _| !has_ended(*topic));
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
            log.print_if_lasting(topic, start.after(LASTING), "a test of this message");
        }
        assert_eq!(log.printed, BTreeSet::from([StderrWarningTopic::NoRoom]));
    }
}
