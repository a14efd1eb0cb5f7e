//! Restores a world from an image.

use std::collections::VecDeque;
use std::path::PathBuf;

use raft_consensus::types::{LocalTime, NodeId, VirtualTime};
use raft_server::node;
use raft_server::node::{NodeSettings, restore_node};
use raft_server::storage::Syncing;
use raft_server::storage::simulated::SimulatedDisk;

use super::super::super::cluster_view::Condition;
use super::super::super::host::{HostKind, HostedNode, StoppedNode};
use super::super::super::machine_vtable::MachineVtable;
use super::super::super::network::{MessageInFlight, SimulatedNetwork};
use super::super::super::random::RandomSource;
use super::super::super::record::TraceEvent;
use super::super::super::trace::TraceBuffer;
use super::super::start::node_settings;
use super::super::{
    EventQueueSlot, FrozenNodeEvent, PendingSnapshot, RunningTimer, ScheduledEvent, SimulatedServerState,
    Simulation,
};
use super::validate::{check_pending_snapshot, check_pending_writes, check_timer};
use super::{
    BacklogImage, ImageError, ImagePendingEffects, MessageImage, NodeImage, ProcessImage, TimerImage,
    WorldImage,
};

impl Simulation {
    /// Like [`World::restore`](crate::playground::World::restore), for the state machine `vtable`.
    #[doc(hidden)]
    pub fn restore(
        vtable: &'static MachineVtable,
        image: WorldImage,
        host: HostKind,
        data_dir: Option<PathBuf>,
    ) -> Result<Self, ImageError> {
        let mut world = Self::from_image(vtable, image, host)?;
        if let Some(path) = data_dir {
            world.mirror_to_vacant_folder(&path, Syncing::IfPossible)?;
        }
        Ok(world)
    }

    /// Validates an image and creates a world from it, without a data directory.
    pub(in super::super) fn from_image(
        vtable: &'static MachineVtable,
        image: WorldImage,
        host: HostKind,
    ) -> Result<Self, ImageError> {
        image.validate()?;
        Self::from_trusted_image(vtable, image, host)
    }

    /// Like [`from_image`](Self::from_image), but skips the validation of the image as a whole. For images
    /// that this program has just made.
    pub(in super::super) fn from_trusted_image(
        vtable: &'static MachineVtable,
        image: WorldImage,
        host: HostKind,
    ) -> Result<Self, ImageError> {
        let mut world = Self::empty(
            vtable,
            RandomSource::new(image.seed),
            image.settings.clone(),
            image.configuration(),
            host,
        );
        world.now = image.now;
        world.trace = TraceBuffer::resume(image.next_ordinal, image.trace_hash);
        world.delivered = image.delivered;
        world.checks.restore_violations(image.violations.clone());
        world.next_order = image.next_order;
        world.next_proposal = image.next_proposal;
        world.clients = image.clients.clone();
        world.joining.clone_from(&image.joining);
        world.workload.requests_scheduled = image.asking.asked;
        world.workload.next = image
            .asking
            .next
            .map(|(at, order)| world.restore_event(at, order, ScheduledEvent::Client));
        world.restore_network(&image);

        // The checks must know of all replaced disks before they see the first node.
        for node in &image.nodes {
            if let Some(last_commit) = node.disk_replaced_after {
                world.checks.on_disk_replaced(node.id, last_commit);
            }
        }

        let pending = ImagePendingEffects::from_image(&image);
        for node in image.nodes {
            world.restore_node(node)?;
        }
        world.checks.begin_at_save(pending);

        // A violation in an edited state stops time at once.
        world.is_halted = image.is_halted;
        if !world.is_halted {
            let new_violations = world.checks.take_new_violations();
            world.is_halted = !new_violations.is_empty();
        }
        Ok(world)
    }

    /// If time is stopped, records the violations that have stopped it. A restored world has no records
    /// of them, so the Story could not explain them. The hash of the trace stays the same.
    #[doc(hidden)]
    pub fn record_violations_of_restored_state(&mut self) {
        if !self.is_halted {
            return;
        }

        let (_, latest_violations) = self.checks.earlier_and_latest();
        for violation in latest_violations {
            self.trace
                .record_observation(self.now, TraceEvent::Violated(violation.clone()));
        }
    }

    fn restore_network(&mut self, image: &WorldImage) {
        let in_flight = image.messages.iter().map(|message| {
            let MessageImage {
                id,
                ref envelope,
                sent,
                due,
                order,
                held,
                cluster,
            } = *message;
            (
                id,
                MessageInFlight {
                    envelope: envelope.clone(),
                    sent,
                    due,
                    order,
                    held,
                    cluster,
                    original: None,
                },
            )
        });
        self.network = SimulatedNetwork {
            links: image.links.clone(),
            partition: image.partition.clone(),
            in_flight: in_flight.collect(),
            next_message: image.next_message.0,
        };

        for message in &image.messages {
            if let Some(order) = message.order {
                self.restore_event(message.due, order, ScheduledEvent::Delivery(message.id));
            }
        }
    }

    /// Puts an event back into the slot that it had in the queue.
    fn restore_event(&mut self, at: VirtualTime, order: u64, event: ScheduledEvent) -> EventQueueSlot {
        let slot = EventQueueSlot { at, order };
        self.queue.insert(slot, event);
        slot
    }

    fn restore_node(&mut self, image: NodeImage) -> Result<(), ImageError> {
        let NodeImage {
            id,
            incarnation,
            started,
            clock,
            attempt,
            moves,
            routes,
            gossip,
            gossips,
            disk,
            disk_settings,
            disk_replaced_after: _,
            election_timeout,
            syncs_begun,
            last_sync_due,
            process,
            failure,
        } = image;
        let disk = SimulatedDisk::restore(disk).map_err(|source| ImageError::Disk { node: id, source })?;
        let settings = node_settings(
            &self.settings,
            self.configuration.clone(),
            id,
            (incarnation, started),
        );

        let mut server = SimulatedServerState::stopped(
            settings.clone(),
            StoppedNode {
                disk,
                mirror: None,
                open_proposals: Vec::new(),
                routes,
            },
        );
        server.disk_settings = disk_settings;
        server.election_timeout = election_timeout;
        server.syncs_begun = syncs_begun;
        server.last_sync_due = last_sync_due;
        server.failure = failure;
        server.election_attempts = attempt;
        server.clock = clock;
        server.set_moves(moves);
        server.gossip_rounds = gossips;
        server.next_gossip =
            gossip.map(|(at, order)| self.restore_event(at, order, ScheduledEvent::Gossip(id)));

        match process {
            None => self.register_stopped_node(id, &server, &settings),
            Some(process) => self.restore_process(id, &mut server, process)?,
        }
        self.nodes.insert(id, server);
        Ok(())
    }

    /// Tells the checks and the reference machine what a stopped node has on its disk.
    fn register_stopped_node(&mut self, id: NodeId, server: &SimulatedServerState, settings: &NodeSettings) {
        let stopped = server
            .stopped
            .as_ref()
            .expect("the server was created as stopped");

        // A power failure can still lose unsynced writes, so the checks must not treat them as durable.
        let mut durable_disk = stopped.disk.clone();
        durable_disk.power_cut_losing_everything();
        let Ok(recovered) = node::inspect(settings, &durable_disk) else {
            return;
        };

        // The checks learn a node's state when it starts, so report a start and a stop.
        let persistent = node::recovered_state(settings, recovered);
        self.checks.on_started(id, &persistent);
        self.reference_machine
            .catch_up_with_node(&persistent, persistent.log.base().index);
        self.checks.on_stopped(id);
    }

    /// Restores a running node: checks its memory against its pending events, and schedules those again.
    fn restore_process(
        &mut self,
        id: NodeId,
        server: &mut SimulatedServerState,
        process: ProcessImage,
    ) -> Result<(), ImageError> {
        let ProcessImage {
            memory,
            writes,
            timer,
            snapshot_due,
            waits_due,
            frozen,
        } = process;
        let StoppedNode {
            disk, mirror, routes, ..
        } = server.stopped.take().expect("the server was created as stopped");
        let settings = NodeSettings {
            routes,
            ..server.settings.clone()
        };

        let node_error = |problem| ImageError::Node { node: id, problem };
        let is_in_future = |since: LocalTime| since > server.clock.at(self.now);
        if memory.waiting_since.is_some_and(is_in_future) {
            return Err(node_error("its clients began to wait in the future"));
        }

        let node = restore_node(settings, disk, self.machine_vtable.create_machine(), memory);
        let node = node.map_err(|source| ImageError::Memory { node: id, source })?;
        let state = node.state();
        let times = state.validate_times(server.clock.at(self.now));
        times.map_err(|source| ImageError::Memory {
            node: id,
            source: source.into(),
        })?;

        let backlog = frozen.as_deref().unwrap_or_default();
        check_pending_writes(state, &writes, backlog).map_err(node_error)?;
        check_pending_snapshot(node.taking(), snapshot_due, backlog).map_err(node_error)?;
        self.checks.on_restored(id, state);
        self.reference_machine
            .catch_up_with_node(&state.persistent, state.volatile.applied);
        server.term = state.persistent.metadata.term;
        server.role = state.role.name();
        check_timer(server.role, timer.as_ref(), backlog).map_err(node_error)?;

        // Requests that wait at this node count as asked, because their answers will be counted.
        let is_proposal = |event: &&BacklogImage| matches!(event, BacklogImage::Proposal(..));
        let pending_requests = node.open_proposals().count() + backlog.iter().filter(is_proposal).count();
        self.requests.asked += pending_requests as u64;

        // Put the node's scheduled events back into the queue.
        server.wait_deadline =
            waits_due.map(|(at, order)| self.restore_event(at, order, ScheduledEvent::EndWaits(id)));

        let taking = node.taking();
        let mut hosted = HostedNode::new(id, node, mirror);
        hosted.resume_syncs(writes.iter().map(|write| (write.sequence, write.sync)));
        for write in writes {
            if let Some((at, order)) = write.due {
                let slot = self.restore_event(at, order, ScheduledEvent::Sync(id, write.sequence));
                server.syncs.insert(write.sequence, slot);
            }
        }
        server.pending_snapshot = taking.map(|index| {
            let slot = snapshot_due
                .map(|(at, order)| self.restore_event(at, order, ScheduledEvent::Snapshot(id, index)));
            PendingSnapshot { index, slot }
        });
        if let Some(TimerImage {
            timer,
            deadline,
            order,
            duration,
        }) = timer
        {
            let slot = self.restore_event(deadline, order, ScheduledEvent::Timer(id, timer));
            server.timer = Some(RunningTimer {
                timer,
                slot,
                duration,
            });
        }

        server.condition = if frozen.is_some() {
            Condition::Frozen
        } else {
            Condition::Up
        };
        server.backlog = frozen
            .into_iter()
            .flatten()
            .map(FrozenNodeEvent::from)
            .collect::<VecDeque<_>>();
        self.host.start(id, hosted);
        Ok(())
    }
}
