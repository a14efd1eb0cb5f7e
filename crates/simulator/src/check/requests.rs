//! Checks of client requests: a refused request has no effect, and no command has more effects than
//! requests.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, NodeId, ProposalId};

use super::Checker;
use super::violation::{Property, Violation};

/// Number of requests, refusals and effects of each command.
///
/// A log entry does not contain the ID of its request. So all requests with the same command are
/// counted together.
#[derive(Clone, Debug, Default)]
pub(super) struct RequestEffectChecker {
    commands: BTreeMap<Bytes, RequestCounts>,
    /// Commands of the requests that were not refused.
    unrefused: BTreeMap<ProposalId, Bytes>,
    /// Last index that was counted. Every server applies each entry, but it counts only once.
    counted_through: LogIndex,
}

/// Number of requests with the same command.
#[derive(Clone, Copy, Debug, Default)]
struct RequestCounts {
    sent: u64,
    refused: u64,
    /// Number of executions.
    applied: u64,
    /// Index of the last execution.
    last_index: LogIndex,
}

impl RequestCounts {
    /// True if each execution can belong to a request of its own that was not refused.
    fn is_possible(self) -> bool {
        self.applied + self.refused <= self.sent
    }
}

impl Checker {
    /// Declares that each entry after `last` comes from a request that the checker will see.
    pub(crate) fn count_requests_after(&mut self, last: LogIndex) {
        self.requests.counted_through = last;
    }

    pub(super) fn on_command_sent(&mut self, request: ProposalId, command: &Bytes) {
        self.requests.commands.entry(command.clone()).or_default().sent += 1;
        self.requests.unrefused.insert(request, command.clone());
    }

    pub(super) fn on_command_refused(&mut self, node: NodeId, request: ProposalId) {
        let Some(command) = self.requests.unrefused.remove(&request) else {
            return;
        };
        let counts = self.requests.commands.entry(command.clone()).or_default();
        counts.refused += 1;
        let counts = *counts;
        self.check_request_counts(node, &command, counts);
    }

    /// Counts an execution. A command of a session can be in the log several times, but is executed
    /// only once.
    pub(super) fn count_and_check_execution(&mut self, node: NodeId, index: LogIndex, command: &Bytes) {
        // Every server applies each entry, but only the first one counts.
        if index <= self.requests.counted_through {
            return;
        }
        self.requests.counted_through = index;

        if self.has_seen_request(index)
            && let Some(counts) = self.requests.commands.get_mut(command)
        {
            counts.applied += 1;
            counts.last_index = index;
            let counts = *counts;
            self.check_request_counts(node, command, counts);
        }
    }

    /// Checks that a command was not executed more often than it was sent without a refusal.
    fn check_request_counts(&mut self, node: NodeId, command: &Bytes, counts: RequestCounts) {
        if counts.is_possible() {
            return;
        }

        let RequestCounts {
            sent,
            refused,
            applied,
            last_index,
        } = counts;
        let detail = format!(
            "`{}` was applied {applied} times, the last time at {last_index}; clients sent it {sent} times, and {refused} of these requests were refused",
            command.escape_ascii()
        );
        let violation = Violation::new(Property::RefusedHasNoEffect, node, detail);
        self.report(violation.with_index(last_index));
    }
}
