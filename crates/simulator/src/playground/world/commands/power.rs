//! Crashes, power failures, lost disks, restarts and thawing.

use std::collections::BTreeMap;

use raft_consensus::RoleName;
use raft_consensus::types::{ClientRequest, LogIndex, NodeId, VirtualTime, WriteSequence};
use raft_server::node::ClientAnswer;
use raft_server::storage::simulated::FileContent;

use crate::playground::cluster_view::Condition;
use crate::playground::host::{HostInput, HostRequest};
use crate::playground::record::{Loss, Stop, TraceEvent};
use crate::playground::settings::DiskFault;
use crate::playground::world::server_files::create_disk_with_files;
use crate::playground::world::{
    EventQueueSlot, FrozenNodeEvent, PendingSnapshot, ScheduledEvent, SimulatedServerState, Simulation,
};

/// Effect of a power failure on unsynced writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PowerLossEffect {
    /// All of them are lost.
    LosingEverything,
    /// A random part of them is lost.
    Torn,
}

impl SimulatedServerState {
    /// Forgets the server's syncs, timers and other scheduled events, and returns their slots in the queue.
    fn take_scheduled_slots(&mut self) -> Vec<EventQueueSlot> {
        let slots = self
            .syncs
            .values()
            .copied()
            .chain(self.timer.take().map(|running| running.slot))
            .chain(self.other_timer.take().map(|running| running.slot))
            .chain(self.next_gossip.take())
            .chain(self.wait_deadline.take())
            .chain(self.pending_snapshot.take().and_then(|snapshot| snapshot.slot))
            .collect();
        self.syncs.clear();
        slots
    }
}

impl Simulation {
    pub(super) fn crash(&mut self, id: NodeId) {
        self.stop_node(id, |unsynced_from| Stop::Crash { unsynced_from });
    }

    /// Gives a node a disk with these files. A running node stops, and starts from it at once.
    pub(super) fn replace_disk(&mut self, id: NodeId, files: &BTreeMap<String, FileContent>) {
        let was_running = self.server(id).condition != Condition::Down;
        if was_running {
            self.stop_node(id, |_| Stop::Crash { unsynced_from: None });
        }

        let server = self.server(id);
        server.stopped_view = None;
        server.failure = None;
        let stopped = server.stopped.as_mut();
        stopped.expect("the world keeps the disk of a stopped node").disk = create_disk_with_files(files);
        self.overwrite_files(id);

        let last_commit = self.checks.committed().last_position();
        self.checks.on_disk_replaced(id, last_commit);
        if was_running {
            self.restart(id);
        }
    }

    /// Makes a node's disk fail, or repairs it.
    pub(super) fn set_disk_fault(&mut self, id: NodeId, fault: DiskFault) {
        self.server(id).stopped_view = None;
        match self.server(id).stopped.as_mut() {
            Some(stopped) => fault.apply_to(&mut stopped.disk),
            None => drop(self.host.call(id, HostRequest::DiskFault(fault))),
        }
    }

    /// Stops a node if it runs, and loses all or some of its unsynced writes.
    pub(super) fn cut_power(&mut self, id: NodeId, effect: PowerLossEffect) {
        if self.server(id).condition != Condition::Down {
            self.end_process(id);
        }

        let last_before = self.last_recoverable_index(id);
        self.lose_unsynced_writes(id, effect);
        let last_after = self.last_recoverable_index(id);
        let lost = (last_after < last_before).then(|| (last_after.next(), last_before));
        self.record(TraceEvent::Stopped {
            node: id,
            how: Stop::PowerCut { lost },
        });
    }

    /// Applies a power failure to the disk of a stopped server, and to the files that mirror it.
    fn lose_unsynced_writes(&mut self, id: NodeId, effect: PowerLossEffect) {
        let random = self.random;
        let syncs_begun = self.server(id).syncs_begun;
        let draw_survivors =
            |ordinal, changes| random.survivors(&[id.number(), syncs_begun, ordinal], changes);
        self.server(id).stopped_view = None;

        // A program has a disk of its own, which needs only one draw.
        if let Some(program) = self.host.programs.get_mut(&id) {
            let disk = program.disk_mut();
            let surviving_writes = match effect {
                PowerLossEffect::LosingEverything => 0,
                PowerLossEffect::Torn => draw_survivors(1, disk.pending_count()),
            };
            disk.cut_power(surviving_writes);
        }

        let stopped = self
            .server(id)
            .stopped
            .as_mut()
            .expect("the world keeps the disk of a stopped node");
        match effect {
            PowerLossEffect::LosingEverything => stopped.disk.power_cut_losing_everything(),
            PowerLossEffect::Torn => {
                let mut ordinal = 0;
                stopped.disk.power_cut(&mut |_, changes| {
                    ordinal += 1;
                    draw_survivors(ordinal, changes)
                });
            }
        }

        let journal = stopped.disk.drain_journal();
        if !journal.is_empty()
            && let Some(mirror) = &mut stopped.mirror
        {
            let mirror_error = mirror.apply_changes(journal).or_else(|| mirror.sync());
            self.mirror_errors.extend(mirror_error);
        }
    }

    /// Restarts a node. If it fails to start, it stays stopped, and the trace contains the reason.
    pub(super) fn restart(&mut self, id: NodeId) {
        self.repair_mirrors();
        self.repair_files_of(id);
        let start_result = self.start_node(id);
        if start_result.is_err() {
            self.record_failed_start(id);
        }
    }

    /// Stops a node. The outcome of its pending client requests is unknown.
    ///
    /// `describe_stop` gets the first entry that a power failure would lose.
    pub(in crate::playground::world) fn stop_node(
        &mut self,
        id: NodeId,
        describe_stop: impl FnOnce(Option<LogIndex>) -> Stop,
    ) {
        let first_unsynced = self.first_unsynced(id);
        let how = describe_stop(first_unsynced);
        if let Stop::Failed { reason } = &how {
            self.server(id).failure = Some(reason.clone());
        }
        self.end_process(id);
        self.record(TraceEvent::Stopped { node: id, how });
    }

    /// Takes a node off its host, cancels its events, and answers its pending requests with `Unknown`.
    fn end_process(&mut self, id: NodeId) {
        self.checks.on_stopped(id);
        let mut open_proposals = if let Some(program) = self.host.programs.get_mut(&id) {
            program.stop()
        } else {
            let mut stopped = self.host.remove(id).stop();
            let open_proposals = std::mem::take(&mut stopped.open_proposals);
            self.server(id).stopped = Some(stopped);

            // Only changes from now on count at a restart.
            self.repair_files_of(id);
            open_proposals
        };

        let server = self.server(id);
        server.condition = Condition::Down;
        server.role = RoleName::Follower;
        let slots = server.take_scheduled_slots();
        server.last_sync_due = VirtualTime::default();
        let backlog = std::mem::take(&mut server.backlog);
        for slot in slots {
            self.queue.remove(&slot);
        }

        for event in backlog {
            match event {
                FrozenNodeEvent::Delivery(message) => self.lose_message(message, Loss::ReceiverDown),
                FrozenNodeEvent::Proposal(proposal, _) => open_proposals.push(proposal),
                FrozenNodeEvent::Timer(_) | FrozenNodeEvent::Sync(_) | FrozenNodeEvent::Snapshot(_) => {}
            }
        }
        for proposal in open_proposals {
            self.check_and_record_answer(id, proposal, ClientAnswer::Unknown);
        }
    }

    /// Thaws a node and schedules its backlog for now. Waiting client requests are processed at
    /// once, before the rest.
    pub(super) fn thaw(&mut self, id: NodeId) {
        self.server(id).condition = Condition::Up;
        let backlog = std::mem::take(&mut self.server(id).backlog);

        let mut proposals = Vec::new();
        for event in backlog {
            match event {
                FrozenNodeEvent::Delivery(message) => self.schedule_delivery(message, self.now),
                FrozenNodeEvent::Sync(sequence) => self.schedule_sync_now(id, sequence),
                FrozenNodeEvent::Snapshot(index) => {
                    let slot = self.schedule(self.now, ScheduledEvent::Snapshot(id, index));
                    self.server(id).pending_snapshot = Some(PendingSnapshot {
                        index,
                        slot: Some(slot),
                    });
                }
                FrozenNodeEvent::Timer(timer) => {
                    let duration = self.timer_duration(id, timer);
                    self.set_timer(id, timer, self.now, duration);
                }
                FrozenNodeEvent::Proposal(proposal, command) => proposals.push((proposal, command)),
            }
        }

        self.restore_sync_order(id);
        for (proposal, command) in proposals {
            match self.server(id).condition {
                Condition::Up | Condition::Frozen => {
                    self.deliver_input(id, HostInput::Request(proposal, ClientRequest::Propose(command)));
                }
                // The disk failed during an earlier request.
                Condition::Down => self.check_and_record_answer(id, proposal, ClientAnswer::Unknown),
            }
        }
    }

    fn schedule_sync_now(&mut self, id: NodeId, sequence: WriteSequence) {
        let slot = self.schedule(self.now, ScheduledEvent::Sync(id, sequence));
        self.server(id).syncs.insert(sequence, slot);
    }

    /// Reschedules all syncs that complete now if they are out of order. Writes must complete in
    /// order.
    fn restore_sync_order(&mut self, id: NodeId) {
        let now = self.now;
        let syncs = self.server(id).syncs.clone();
        if syncs.values().is_sorted() {
            return;
        }

        for (sequence, slot) in syncs {
            if slot.at == now {
                self.queue.remove(&slot);
                self.schedule_sync_now(id, sequence);
            }
        }
    }
}
