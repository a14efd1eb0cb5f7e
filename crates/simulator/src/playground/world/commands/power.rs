//! Crashes, power failures, restarts and thawing.

use raft_consensus::RoleName;
use raft_consensus::types::{ClientRequest, LogIndex, NodeId, VirtualTime, WriteSequence};
use raft_server::machine::Inspect;
use raft_server::node::ClientAnswer;

use crate::playground::cluster_view::Condition;
use crate::playground::host::{HostInput, HostRequest};
use crate::playground::record::{Loss, Stop, TraceEvent};
use crate::playground::settings::DiskFault;
use crate::playground::world::{EventQueueSlot, FrozenNodeEvent, ScheduledEvent, World};

/// Effect of a power failure on unsynced writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PowerLossEffect {
    /// All of them are lost.
    LosingEverything,
    /// A random part of them is lost.
    Torn,
}

impl<M: Inspect + Default> World<M> {
    pub(super) fn crash(&mut self, id: NodeId) {
        self.stop(id, |unsynced_from| Stop::Crash { unsynced_from });
    }

    /// Makes a node's disk fail, or repairs it.
    pub(super) fn break_disk(&mut self, id: NodeId, fault: DiskFault) {
        self.server(id).stopped_view = None;
        match self.server(id).stopped.as_mut() {
            Some(stopped) => fault.apply_to(&mut stopped.disk),
            None => drop(self.host.call(id, HostRequest::DiskFault(fault))),
        }
    }

    pub(super) fn cut_power(&mut self, id: NodeId, how: PowerLossEffect) {
        if self.server(id).condition != Condition::Down {
            self.end_process(id);
        }
        let before = self.last_on_disk(id);
        let random = self.random;
        let syncs = self.server(id).syncs_begun;
        self.server(id).stopped_view = None;
        if let Some(program) = self.host.programs.get_mut(&id) {
            let disk = program.disk_mut();
            disk.cut_power(match how {
                PowerLossEffect::LosingEverything => 0,
                PowerLossEffect::Torn => random.survivors(&[id.number(), syncs, 1], disk.pending()),
            });
        }
        let stopped = self
            .server(id)
            .stopped
            .as_mut()
            .expect("the world keeps the disk of a stopped node");
        match how {
            PowerLossEffect::LosingEverything => stopped.disk.power_cut_losing_everything(),
            PowerLossEffect::Torn => {
                let mut ordinal = 0;
                stopped.disk.power_cut(&mut |_, changes| {
                    ordinal += 1;
                    random.survivors(&[id.number(), syncs, ordinal], changes)
                });
            }
        }
        let journal = stopped.disk.drain_journal();
        let mirror_error = stopped
            .mirror
            .as_mut()
            .and_then(|mirror| mirror.apply_changes(journal));
        self.mirror_errors.extend(mirror_error);
        let after = self.last_on_disk(id);
        let lost = (after < before).then(|| (after.next(), before));
        self.record(TraceEvent::Stopped {
            node: id,
            how: Stop::PowerCut { lost },
        });
    }

    /// Restarts a node. If it fails to start, it stays stopped, and the trace contains the reason.
    pub(super) fn restart(&mut self, id: NodeId) {
        self.mend_files();
        if let Err(error) = self.start_node(id) {
            let reason = error.to_string();
            self.record(TraceEvent::Stopped {
                node: id,
                how: Stop::Failed { reason },
            });
        }
    }

    /// Stops a node. The outcome of its pending client requests is unknown.
    pub(in crate::playground::world) fn stop(
        &mut self,
        id: NodeId,
        how: impl FnOnce(Option<LogIndex>) -> Stop,
    ) {
        let unsynced = self.first_unsynced(id);
        let how = how(unsynced);
        if let Stop::Failed { reason } = &how {
            self.server(id).failure = Some(reason.clone());
        }
        self.end_process(id);
        self.record(TraceEvent::Stopped { node: id, how });
    }

    fn end_process(&mut self, id: NodeId) {
        self.checks.stopped(id);
        let mut open = if let Some(program) = self.host.programs.get_mut(&id) {
            program.stop()
        } else {
            let mut stopped = self.host.remove(id).stop();
            let open = std::mem::take(&mut stopped.open_proposals);
            self.server(id).stopped = Some(stopped);
            open
        };
        let server = self.server(id);
        server.condition = Condition::Down;
        server.role = RoleName::Follower;
        let slots = server
            .syncs
            .values()
            .copied()
            .chain(server.timer.take().map(|running| running.slot))
            .chain(server.other_timer.take().map(|running| running.slot))
            .chain(server.gossip.take())
            .chain(server.waits_due.take())
            .chain(server.taking.take().and_then(|(_, slot)| slot));
        let slots: Vec<EventQueueSlot> = slots.collect();
        server.syncs.clear();
        server.last_sync_due = VirtualTime::default();
        let backlog = std::mem::take(&mut server.backlog);
        for slot in slots {
            self.queue.remove(&slot);
        }
        for waiting in backlog {
            match waiting {
                FrozenNodeEvent::Delivery(message) => self.lose(message, Loss::ReceiverDown),
                FrozenNodeEvent::Proposal(proposal, _) => open.push(proposal),
                FrozenNodeEvent::Timer(_) | FrozenNodeEvent::Sync(_) | FrozenNodeEvent::Snapshot(_) => {}
            }
        }
        for proposal in open {
            self.answer(id, proposal, ClientAnswer::Unknown);
        }
    }

    /// Thaws a node and schedules its backlog for now. Waiting client requests are processed at
    /// once, before the rest.
    pub(super) fn thaw(&mut self, id: NodeId) {
        self.server(id).condition = Condition::Up;
        let backlog = std::mem::take(&mut self.server(id).backlog);
        let mut proposals = Vec::new();
        for waiting in backlog {
            match waiting {
                FrozenNodeEvent::Delivery(message) => self.schedule_delivery(message, self.now),
                FrozenNodeEvent::Sync(sequence) => self.schedule_sync(id, sequence),
                FrozenNodeEvent::Snapshot(index) => {
                    let slot = self.schedule(self.now, ScheduledEvent::Snapshot(id, index));
                    self.server(id).taking = Some((index, Some(slot)));
                }
                FrozenNodeEvent::Timer(timer) => {
                    let duration = self.timer_duration(id, timer);
                    self.set_timer(id, timer, self.now, duration);
                }
                FrozenNodeEvent::Proposal(proposal, command) => proposals.push((proposal, command)),
            }
        }
        self.postpone_later_syncs(id);
        for (proposal, command) in proposals {
            match self.server(id).condition {
                Condition::Up | Condition::Frozen => {
                    self.deliver_input(id, HostInput::Request(proposal, ClientRequest::Propose(command)));
                }
                // The disk failed during an earlier request.
                Condition::Down => self.answer(id, proposal, ClientAnswer::Unknown),
            }
        }
    }

    fn schedule_sync(&mut self, id: NodeId, sequence: WriteSequence) {
        let slot = self.schedule(self.now, ScheduledEvent::Sync(id, sequence));
        self.server(id).syncs.insert(sequence, slot);
    }

    /// Reschedules all syncs that complete now if they are out of order. Writes must complete in
    /// order.
    fn postpone_later_syncs(&mut self, id: NodeId) {
        let now = self.now;
        let syncs = self.server(id).syncs.clone();
        let is_in_order = syncs.values().is_sorted();
        for (sequence, slot) in syncs
            .into_iter()
            .filter(|(_, slot)| !is_in_order && slot.at == now)
        {
            self.queue.remove(&slot);
            self.schedule_sync(id, sequence);
        }
    }
}
