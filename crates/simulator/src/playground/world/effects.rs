//! Processes the effects of a node's step.

use std::sync::Arc;

use raft_consensus::types::{Envelope, LogIndex, NodeId, Payload, ProposalId, Term, WriteSequence};
use raft_consensus::{RoleName, Rule};
use raft_server::node::{Applied, ClientAnswer, Sent};

use super::super::host::StepEffects;
use super::super::network::MessageSendOutcome;
use super::super::random::RandomPurpose;
use super::super::record::TraceEvent;
use super::{PendingSnapshot, ScheduledEvent, Simulation};

impl Simulation {
    /// Processes the effects of a node's step in order, and leaves `effects` empty.
    pub(super) fn process_effects(&mut self, id: NodeId, effects: &mut StepEffects) {
        self.mirror_errors.extend(effects.mirror_error.take());
        // Without that rule, half of the voters confirm every read, and most such reads are right.
        if self.settings.rules.keeps(Rule::Majority) {
            self.checks.check_confirmations(id, &effects.events);
        }
        self.checks.on_step(
            id,
            effects.term,
            effects.role,
            effects.write.as_ref(),
            effects.commit,
            &effects.events,
        );
        if let Some(snapshot) = effects.write.as_ref().and_then(|write| write.snapshot.as_ref()) {
            self.reference_machine.skip_to_snapshot(snapshot);
        }

        self.update_term_and_role(id, effects.term, effects.role);

        for event in effects.events.drain(..) {
            self.record(TraceEvent::Node { node: id, event });
        }
        for event in effects.routes.drain(..) {
            self.record(TraceEvent::Routes { node: id, event });
        }

        if let Some(write) = effects.write.take() {
            self.begin_sync(id, write.sequence);
        }
        self.apply_timer_changes(id, effects.election, effects.heartbeat);
        self.schedule_wait_deadline(id, effects.waits_due);

        let mut newest_configuration = None;
        for applied in effects.applied.drain(..) {
            if let Payload::Configuration(configuration) = &applied.payload {
                newest_configuration = Some(Arc::clone(configuration));
            }
            self.process_applied(id, applied);
        }

        let mut redirected_joins = Vec::new();
        for (proposal, answer) in effects.answers.drain(..) {
            match self.join_redirect_target(id, proposal, &answer) {
                Some(leader) => redirected_joins.push((proposal, leader)),
                None => self.check_and_record_answer(id, proposal, answer),
            }
        }

        for sent in effects.sent.drain(..) {
            self.send_message(sent);
        }
        if let Some(reason) = effects.snapshot_failure.take() {
            self.record(TraceEvent::SnapshotFailed { node: id, reason });
        }
        self.reschedule_snapshot_completion(id, effects.taking);

        // These run steps of other nodes, so they come after all effects of this step.
        if let Some(newest_configuration) = newest_configuration {
            self.start_joined_servers(&newest_configuration, id);
        }
        for (proposal, leader) in redirected_joins {
            self.forward_join_to_leader(id, proposal, leader);
        }
    }

    /// Remembers a server's term and role after a step. Election attempts are counted per term.
    pub(super) fn update_term_and_role(&mut self, id: NodeId, term: Term, role: RoleName) {
        let server = self.server(id);
        if server.term != term {
            server.election_attempts = 0;
        }
        server.term = term;
        server.role = role;
    }

    /// Updates the snapshot that a node is taking, which ends at the index `taking`. Cancels the completion
    /// of an earlier snapshot, and schedules that of a new one.
    pub(super) fn reschedule_snapshot_completion(&mut self, id: NodeId, taking: Option<LogIndex>) {
        let previous = self.server(id).pending_snapshot;
        if previous.map(|snapshot| snapshot.index) == taking {
            return;
        }

        if let Some(slot) = previous.and_then(|snapshot| snapshot.slot) {
            self.queue.remove(&slot);
        }
        self.server(id).pending_snapshot = None;

        if let Some(index) = taking {
            let latency = self
                .server(id)
                .disk_settings
                .unwrap_or(self.settings.disk)
                .latency;
            let key = [id.number(), index.number()];
            let duration = self
                .random
                .duration(RandomPurpose::SnapshotLatency, &key, latency);
            let due = self.now.after(duration);
            let slot = self.schedule(due, ScheduledEvent::Snapshot(id, index));
            self.server(id).pending_snapshot = Some(PendingSnapshot {
                index,
                slot: Some(slot),
            });
            self.record(TraceEvent::SnapshotBegun { node: id, index, due });
        }
    }

    /// Schedules the moment at which a node's write becomes durable.
    pub(super) fn begin_sync(&mut self, id: NodeId, sequence: WriteSequence) {
        let default_settings = self.settings.disk;
        let random = self.random;
        let now = self.now;
        let server = self.server(id);
        server.syncs_begun += 1;
        let key = [id.number(), server.syncs_begun];
        let latency = server.disk_settings.unwrap_or(default_settings).latency;

        // A disk performs one sync after the other.
        let due = now
            .after(random.duration(RandomPurpose::DiskLatency, &key, latency))
            .max(server.last_sync_due);
        server.last_sync_due = due;

        let slot = self.schedule(due, ScheduledEvent::Sync(id, sequence));
        self.server(id).syncs.insert(sequence, slot);
        self.record(TraceEvent::WriteBegun {
            node: id,
            sequence,
            due,
        });
    }

    /// Checks and records an entry that a node has applied.
    pub(super) fn process_applied(&mut self, id: NodeId, applied: Applied) {
        self.checks.on_applied(id, &applied);
        if let Some(audit) = &mut self.audit {
            audit.record_applied(applied.position.index, &applied.payload);
        }
        if let Some(finding) = self.reference_machine.replay_and_check(id, &applied) {
            self.checks.report_finding(finding);
        }
        let comparison = self.reference_machine.compare_entry_answer(&applied);
        self.checks.on_answer_compared(id, comparison);

        let Applied {
            position,
            payload,
            execution,
        } = applied;
        self.record(TraceEvent::Applied {
            node: id,
            position,
            payload,
            execution,
        });
    }

    /// Checks and records a node's answer to a client.
    pub(super) fn check_and_record_answer(
        &mut self,
        node: NodeId,
        proposal: ProposalId,
        answer: ClientAnswer,
    ) {
        let verdict = self.judge_answer(node, proposal, &answer);
        if let Some(audit) = &mut self.audit {
            audit.check_answer(node, proposal, &answer);
        }

        self.clients.record_answer(proposal, &answer);
        self.requests.count_answer(&answer);
        self.record(TraceEvent::Answered {
            node,
            proposal,
            answer,
            verdict,
        });
    }

    pub(super) fn send_message(&mut self, sent: Sent) {
        let Sent { message, address } = sent;
        let Some(receiver) = self.nodes.get(&message.get().to) else {
            // A joining server starts when the entry with its ID is committed. Earlier messages are
            // lost.
            return;
        };

        let reachability = receiver.check_reachable_at(address.as_ref());
        self.checks.on_message_sent(message.get());
        let envelope = message.get();
        let (outcome, duplicate) =
            self.network
                .send_outbound(self.now, &message, self.random, self.settings.link, reachability);
        if let Some(duplicate) = duplicate {
            self.record_and_schedule_message(outcome, envelope.clone());
            return self.record_and_schedule_message(duplicate, message.into_inner());
        }
        self.record_and_schedule_message(outcome, message.into_inner());
    }

    /// Records a sent message, and either its loss or its scheduled delivery.
    pub(super) fn record_and_schedule_message(&mut self, outcome: MessageSendOutcome, envelope: Envelope) {
        let MessageSendOutcome { id, fate } = outcome;

        // The loss is recorded second, but built first, because `Sent` takes the envelope.
        let lost = fate.err().map(|reason| TraceEvent::Lost {
            message: id,
            envelope: envelope.clone(),
            reason,
        });
        self.record(TraceEvent::Sent {
            message: id,
            envelope,
            due: fate.ok(),
        });
        if let Some(lost) = lost {
            self.record(lost);
        }
        if let Ok(due) = fate {
            self.schedule_delivery(id, due);
        }
    }
}
