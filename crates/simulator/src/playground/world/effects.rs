//! Processes the effects of a node's step.

use std::sync::Arc;

use raft_consensus::types::{Envelope, LogIndex, NodeId, Payload, ProposalId, WriteSequence};
use raft_server::machine::Inspect;
use raft_server::node::{Applied, ClientAnswer, Sent};

use super::super::host::StepEffects;
use super::super::network::MessageSendOutcome;
use super::super::random::RandomPurpose;
use super::super::record::TraceEvent;
use super::{ScheduledEvent, World};

impl<M: Inspect + Default> World<M> {
    /// Processes the effects of a node's step in order, and leaves `effects` empty.
    pub(super) fn process_effects(&mut self, id: NodeId, effects: &mut StepEffects) {
        self.mirror_errors.extend(effects.mirror_error.take());
        self.checks.stepped::<M>(
            id,
            effects.term,
            effects.role,
            effects.write.as_ref(),
            effects.commit,
            &effects.events,
        );
        if let Some(snapshot) = effects.write.as_ref().and_then(|write| write.snapshot.as_ref()) {
            self.reference_machine.installed(snapshot);
        }
        let server = self.server(id);
        if server.term != effects.term {
            server.attempt = 0;
        }
        (server.term, server.role) = (effects.term, effects.role);
        for event in effects.events.drain(..) {
            self.record(TraceEvent::Node { node: id, event });
        }
        for event in effects.routes.drain(..) {
            self.record(TraceEvent::Routes { node: id, event });
        }
        if let Some(write) = effects.write.take() {
            self.begin_sync(id, write.sequence);
        }
        self.set_timers(id, effects.election, effects.heartbeat);
        self.schedule_wait_deadline(id, effects.waits_due);
        let mut newest = None;
        for applied in effects.applied.drain(..) {
            if let Payload::Configuration(configuration) = &applied.payload {
                newest = Some(Arc::clone(configuration));
            }
            self.applied(id, applied);
        }
        let mut sent_on = Vec::new();
        for (proposal, end) in effects.answers.drain(..) {
            match self.join_sent_on(id, proposal, &end) {
                Some(leader) => sent_on.push((proposal, leader)),
                None => self.answer(id, proposal, end),
            }
        }
        for sent in effects.sent.drain(..) {
            self.post(sent);
        }
        if let Some(reason) = effects.snapshot_failure.take() {
            self.record(TraceEvent::SnapshotFailed { node: id, reason });
        }
        self.process_snapshot(id, effects.taking);
        if let Some(newest) = newest {
            self.start_joined(&newest, id);
        }
        for (proposal, leader) in sent_on {
            self.ask_leader_to_join(id, proposal, leader);
        }
    }

    /// Records a new snapshot that the node is taking, and schedules its completion.
    pub(super) fn process_snapshot(&mut self, id: NodeId, taking: Option<LogIndex>) {
        let before = self.server(id).taking;
        if before.map(|(index, _)| index) == taking {
            return;
        }
        if let Some((_, Some(slot))) = before {
            self.queue.remove(&slot);
        }
        self.server(id).taking = None;
        if let Some(index) = taking {
            let latency = self.server(id).disk.unwrap_or(self.settings.disk).latency;
            let key = [id.number(), index.number()];
            let takes = self
                .random
                .duration(RandomPurpose::SnapshotLatency, &key, latency);
            let due = self.now.after(takes);
            let slot = self.schedule(due, ScheduledEvent::Snapshot(id, index));
            self.server(id).taking = Some((index, Some(slot)));
            self.record(TraceEvent::SnapshotBegun { node: id, index, due });
        }
    }

    pub(super) fn begin_sync(&mut self, id: NodeId, sequence: WriteSequence) {
        let settings = self.settings.disk;
        let (random, now) = (self.random, self.now);
        let server = self.server(id);
        server.syncs_begun += 1;
        let key = [id.number(), server.syncs_begun];
        let latency = server.disk.unwrap_or(settings).latency;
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

    pub(super) fn applied(&mut self, id: NodeId, applied: Applied) {
        self.checks.applied(id, &applied);
        if let Some(audit) = &mut self.audit {
            audit.applied(applied.position.index, &applied.payload);
        }
        if let Some(finding) = self.reference_machine.advance(id, &applied) {
            self.checks.report_finding(finding);
        }
        let comparison = self.reference_machine.applied(&applied);
        self.checks.replayed(id, comparison);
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

    pub(super) fn answer(&mut self, node: NodeId, proposal: ProposalId, answer: ClientAnswer) {
        self.checks.answered(node, proposal, &answer);
        let comparison = self.reference_machine.answered(node, proposal, &answer);
        self.checks.replayed(node, comparison);
        if let Some(audit) = &mut self.audit {
            audit.answered(node, proposal, &answer);
        }
        self.clients.answered(proposal, &answer);
        self.requests.note_answer(&answer);
        if let Some(calls) = &mut self.calls {
            calls.answered(proposal, self.now, &answer);
        }
        self.record(TraceEvent::Answered {
            node,
            proposal,
            answer,
        });
    }

    pub(super) fn post(&mut self, sent: Sent) {
        let Sent { message, address } = sent;
        let Some(receiver) = self.nodes.get(&message.get().to) else {
            // A joining server starts when the entry with its ID is committed. Earlier messages are
            // lost.
            return;
        };
        let reach = receiver.reached_at(address.as_ref());
        self.checks.sent(message.get());
        let envelope = message.get();
        let (posted, copy) = self
            .network
            .post(self.now, &message, self.random, self.settings.link, reach);
        if let Some(copy) = copy {
            self.posted(posted, envelope.clone());
            return self.posted(copy, message.into_inner());
        }
        self.posted(posted, message.into_inner());
    }

    pub(super) fn posted(&mut self, posted: MessageSendOutcome, envelope: Envelope) {
        let MessageSendOutcome { id, fate } = posted;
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
