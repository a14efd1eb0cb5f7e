//! Executes scheduled events.

use raft_consensus::durable::Inbound;
use raft_consensus::types::{LogIndex, NodeId, WriteSequence};

use super::super::cluster_view::{Condition, MessageId};
use super::super::host::{HostInput, HostRequest, HostResponse};
use super::super::network::MessageInFlight;
use super::super::program::ProgramInput;
use super::super::record::{Loss, Stop, Timer, TraceEvent};
use super::examiner::StateMachineMistake;
use super::{FrozenNodeEvent, PendingSnapshot, ScheduledEvent, Simulation};

impl Simulation {
    pub(super) fn execute_event(&mut self, event: ScheduledEvent) {
        match event {
            ScheduledEvent::Delivery(message) => self.deliver_message(message),
            ScheduledEvent::Timer(id, timer) => self.fire_timer(id, timer),
            ScheduledEvent::Sync(id, sequence) => self.finish_sync(id, sequence),
            ScheduledEvent::Gossip(id) => self.run_gossip_round(id),
            ScheduledEvent::Snapshot(id, index) => self.finish_snapshot(id, index),
            ScheduledEvent::EndWaits(id) => self.fire_wait_deadline(id),
            ScheduledEvent::Client => self.send_workload_request(),
            ScheduledEvent::Recorded => self.play_next_recorded_event(),
        }
    }

    /// Delivers a message that has arrived. A frozen receiver keeps it in its backlog, and a stopped one
    /// loses it.
    pub(super) fn deliver_message(&mut self, id: MessageId) {
        let message = self
            .network
            .in_flight
            .get_mut(id)
            .expect("only messages in flight are scheduled");
        let to = message.envelope.to;
        message.order = None;

        match self.server(to).condition {
            Condition::Up => {}
            Condition::Frozen => return self.server(to).backlog.push_back(FrozenNodeEvent::Delivery(id)),
            Condition::Down => return self.lose_message(id, Loss::ReceiverDown),
        }

        let MessageInFlight {
            envelope,
            cluster,
            original,
            ..
        } = self.network.take(id).expect("it was found above");
        self.delivered += 1;
        self.record(TraceEvent::Delivered {
            message: id,
            envelope: envelope.clone(),
        });
        if self.host.is_program(to) {
            return self.call_program(to, ProgramInput::Receive(envelope, original));
        }
        self.deliver_input(to, HostInput::Receive(cluster, Inbound::received(envelope)));
    }

    /// Removes a message from the network, and records its loss.
    pub(super) fn lose_message(&mut self, message: MessageId, reason: Loss) {
        let lost = self
            .network
            .take(message)
            .expect("only messages in flight can be lost");
        self.record(TraceEvent::Lost {
            message,
            envelope: lost.envelope,
            reason,
        });
    }

    /// Handles an expired timer. A frozen node keeps it in its backlog.
    pub(super) fn fire_timer(&mut self, id: NodeId, timer: Timer) {
        let server = self.server(id);
        let running = server
            .take_timer(timer)
            .expect("only running timers are scheduled");
        if server.condition == Condition::Frozen {
            return server.backlog.push_back(FrozenNodeEvent::Timer(timer));
        }

        self.record(TraceEvent::TimerFired {
            node: id,
            timer,
            after: running.duration,
        });
        self.deliver_timeout(id, timer);
    }

    pub(super) fn deliver_timeout(&mut self, id: NodeId, timer: Timer) {
        let input = match timer {
            Timer::Election => {
                self.server(id).election_attempts += 1;
                HostInput::ElectionTimeout
            }
            Timer::Heartbeat => HostInput::HeartbeatTimeout,
        };
        self.deliver_input(id, input);
    }

    pub(super) fn finish_sync(&mut self, id: NodeId, sequence: WriteSequence) {
        let server = self.server(id);
        server.syncs.remove(&sequence);
        if server.condition == Condition::Frozen {
            return server.backlog.push_back(FrozenNodeEvent::Sync(sequence));
        }
        self.deliver_input(id, HostInput::SyncDue(sequence));
    }

    pub(super) fn finish_snapshot(&mut self, id: NodeId, index: LogIndex) {
        let server = self.server(id);
        if server.condition == Condition::Frozen {
            server.pending_snapshot = Some(PendingSnapshot { index, slot: None });
            return server.backlog.push_back(FrozenNodeEvent::Snapshot(index));
        }
        self.deliver_input(id, HostInput::FinishSnapshot);
    }

    /// Passes an input to a running node, and processes the effects.
    pub(super) fn deliver_input(&mut self, id: NodeId, input: HostInput) {
        if self.host.is_program(id) {
            return self.deliver_to_program(id, input);
        }
        if let (Some(audit), HostInput::Request(proposal, request)) = (&mut self.audit, &input) {
            audit.record_request(*proposal, request);
        }

        let now = self.clock(id).at(self.now);
        let synced = if let HostInput::SyncDue(sequence) = input {
            Some(sequence)
        } else {
            None
        };
        let reused_step = self.reused_step.take().unwrap_or_default();
        match self.host.call(id, HostRequest::Step(now, input, reused_step)) {
            HostResponse::Stepped(mut effects) => {
                // Only the node's response shows that the sync has succeeded.
                if let Some(sequence) = synced {
                    self.checks.on_flushed(id, sequence);
                }
                self.process_effects(id, &mut effects);
                self.reused_step = Some(effects);
            }
            HostResponse::Failed(reason) => self.stop_node(id, |_| Stop::Failed { reason }),
            HostResponse::Panicked(panicked) => {
                let (index, payload, panic) = *panicked;
                let reason = format!("its state machine panics at entry {index}");
                let finding =
                    StateMachineMistake::Panic(panic).into_finding(self.machine_vtable, id, index, &payload);
                self.checks.report_finding(finding);
                self.stop_node(id, |_| Stop::Failed { reason });
            }
            HostResponse::Inspected(_)
            | HostResponse::Listed(_)
            | HostResponse::Dumped(_)
            | HostResponse::Copied(_)
            | HostResponse::Done(_) => {
                unreachable!("`Step` is answered with `Stepped`")
            }
        }
        self.halt_on_violation();
    }
}
