//! Checks of the answers to clients: all clients must see one log, in the order of time (§8).

use raft_consensus::types::{LogIndex, NodeId, ProposalId};

use super::Checker;
use super::fact::WrongAnswer;
use super::violation::{Property, Violation};

impl Checker {
    /// Returns the highest index that a client knows to be committed.
    pub(crate) const fn acknowledged(&self) -> LogIndex {
        self.acknowledged
    }

    /// Returns the index that a pending read must see.
    pub(crate) fn index_needed_by_read(&self, read: ProposalId) -> Option<LogIndex> {
        self.pending_reads.get(&read).copied()
    }

    /// Lets a pending read be answered from any state.
    pub(crate) fn exempt_read(&mut self, read: ProposalId) {
        self.pending_reads.remove(&read);
    }

    /// Checks that a read sees all entries that were acknowledged before it began (§8). Reads that
    /// began before the checker are not checked.
    pub(super) fn on_read_served(&mut self, node: NodeId, read: ProposalId, applied: LogIndex) {
        let acknowledged_at_start = self.pending_reads.remove(&read);
        self.acknowledged = self.acknowledged.max(applied);

        let Some(acknowledged) = acknowledged_at_start else {
            return;
        };
        if applied >= acknowledged {
            return;
        }

        let detail = format!(
            "{node} answered a read from entries up to {applied}, but {acknowledged} had been acknowledged before the read"
        );
        let violation = Violation::new(Property::ReadsSeeAcknowledged, node, detail);
        self.report(violation.with_index(applied).with_index(acknowledged));
    }

    /// Checks that a command comes after all entries that were acknowledged before it was sent.
    pub(super) fn on_write_done(&mut self, node: NodeId, write: ProposalId, index: LogIndex) {
        let acknowledged_at_start = self.pending_writes.remove(&write);
        self.acknowledged = self.acknowledged.max(index);

        let Some(acknowledged) = acknowledged_at_start else {
            return;
        };
        if index > acknowledged {
            return;
        }

        let detail = format!(
            "{node} acknowledged a command at {index}, but {acknowledged} had been acknowledged before the command was sent"
        );
        let violation = Violation::new(Property::ClientsSeeOneLog, node, detail);
        self.report(violation.with_index(index).with_index(acknowledged));
    }

    /// Reports an answer that differs from the answer of a replay of the committed entries.
    pub(super) fn report_if_replay_answer_differs(
        &mut self,
        node: NodeId,
        index: LogIndex,
        wrong: Option<&WrongAnswer>,
    ) {
        if let Some(WrongAnswer {
            request,
            answer,
            replayed,
        }) = wrong
        {
            let cause = if self.has_reported {
                "That follows from the earlier violation"
            } else if !self.replaced_disks.is_empty() {
                "That follows from a lost disk"
            } else {
                "If the state machine is yours, its `apply` may not be deterministic, or its snapshots may \
                 lack a part of the state"
            };
            // Every server computes the result of a command, but only one answers its client.
            let detail = format!(
                "{node} computed {answer} for {request}, but a replay of the committed entries up to \
                 {index} gives {replayed}. {cause}"
            );
            let violation = Violation::new(Property::ClientsSeeOneLog, node, detail);
            self.report(violation.with_index(index));
        }
    }
}
