//! The visible state of a world.

use raft_consensus::Persistent;
use raft_consensus::types::{LocalTime, LogIndex, NodeId};
use raft_server::machine::SessionTable;
use raft_server::node;
use raft_server::storage::wal::LOST;

use super::super::cluster_view::{
    ClusterView, Condition, DiskView, MessageView, NodeView, RoleView, SnapshotView, TimerView,
};
use super::super::disk_writes::{DiskRecords, LISTED};
use super::super::host::{HostRequest, HostResponse};
use super::super::record::Timer;
use super::super::recording::Unknown;
use super::{SimulatedServerState, Simulation};

impl Simulation {
    /// Returns the visible state of the world.
    pub fn snapshot(&mut self) -> ClusterView {
        self.collect_view(|| HostRequest::Inspect)
    }

    /// `inspection` returns the request for each running server.
    pub(super) fn collect_view(&mut self, inspection: fn() -> HostRequest) -> ClusterView {
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        let nodes: Vec<NodeView> = ids.iter().map(|&id| self.node_view(id, inspection())).collect();
        let messages = self.network.in_flight.iter().map(|(id, message)| MessageView {
            id,
            envelope: message.envelope.clone(),
            sent: message.sent,
            due: message.due,
            whereabouts: message.whereabouts(),
        });
        ClusterView {
            now: self.now,
            seed: self.random.seed(),
            settings: self.settings.clone(),
            messages: messages.collect(),
            cut: self.network.blocked_links(&ids),
            partition: self.network.partition.clone(),
            gossip: self
                .nodes
                .iter()
                .filter_map(|(id, server)| Some((*id, server.next_gossip?.at)))
                .collect(),
            links: self.network.custom_link_settings(),
            election_timeouts: self
                .nodes
                .iter()
                .filter_map(|(id, server)| Some((*id, server.election_timeout?)))
                .collect(),
            replaced_disks: self.checks.replaced_disks().keys().copied().collect(),
            trace_hash: self.trace.hash(),
            broken: self
                .violations()
                .iter()
                .map(|violation| violation.property.name())
                .collect(),
            delivered: self.delivered,
            committed: self.checks.committed().clone(),
            is_observed: false,
            nodes,
        }
    }

    fn node_view(&mut self, id: NodeId, inspection: HostRequest) -> NodeView {
        let is_program = self.host.is_program(id);
        let server = self.server(id);
        if server.condition == Condition::Down && !is_program {
            // Reading a disk is slow, so the view of a stopped node is cached.
            let view = server
                .stopped_view
                .take()
                .unwrap_or_else(|| stopped_node_view(id, server));
            server.stopped_view = Some(view.clone());
            return view;
        }

        let mut view = match self.host.call(id, inspection) {
            HostResponse::Inspected(view) => *view,
            HostResponse::Failed(reason) => unreachable!("reading the state of {id} failed: {reason}"),
            HostResponse::Stepped(_)
            | HostResponse::Panicked(_)
            | HostResponse::Listed(_)
            | HostResponse::Dumped(_)
            | HostResponse::Copied(_)
            | HostResponse::Done(_) => {
                unreachable!("`Inspect` is answered with `Inspected`")
            }
        };

        // Add what only the world knows.
        let server = &self.nodes[&id];
        view.condition = server.condition;
        view.writes = server
            .syncs
            .iter()
            .map(|(sequence, slot)| (*sequence, slot.at))
            .collect();
        view.taking = server
            .pending_snapshot
            .map(|snapshot| (snapshot.index, snapshot.slot.map(|slot| slot.at)));
        // A program can run both timers. Prefer the one of its role.
        let timer = server.running_timer(Timer::of(server.role)).or(server.timer);
        view.timer = timer.map(|running| TimerView {
            deadline: running.slot.at,
            duration: running.duration,
        });
        if let RoleView::Leader { lease_end, .. } = &mut view.role {
            // The node reports the end on its local clock.
            *lease_end = lease_end.map(|end| server.clock.when(LocalTime::from_nanos(end.nanos())));
        }
        if let Some(stopped) = &server.stopped {
            view.routes = stopped.routes.clone();
        }
        view.clock = server.clock;
        view.backlog = server.backlog.len();
        view.failure.clone_from(&server.failure);
        view
    }
}

impl Simulation {
    /// Returns the first entry that a power failure would lose, if it would lose any.
    pub(super) fn first_unsynced(&mut self, id: NodeId) -> Option<LogIndex> {
        match self.host.call(id, HostRequest::InspectWithoutContents) {
            HostResponse::Inspected(view) => {
                (view.durable < view.log.last_index()).then(|| view.durable.next())
            }
            _ => None,
        }
    }

    /// Returns the writes on a node's disk, or `None` if the node does not exist.
    pub fn disk_records(&mut self, id: NodeId) -> Option<DiskRecords> {
        let mut records = self.list_disk_writes(id)?;
        if !self.host.is_program(id) {
            records.folder = self
                .data_dir
                .as_ref()
                .map(|data_dir| data_dir.folder_of(id).path());
        }
        Some(records)
    }

    fn list_disk_writes(&mut self, id: NodeId) -> Option<DiskRecords> {
        let server = self.nodes.get(&id)?;
        if server.condition == Condition::Down && !self.host.is_program(id) {
            let stopped = server
                .stopped
                .as_ref()
                .expect("the world keeps the disk of a stopped node");

            // A listing alone would show damage as a torn write, which the next start would cut away.
            if let Err(error) = node::inspect(&server.settings, &stopped.disk) {
                return Some(DiskRecords::unreadable(
                    id,
                    server.describe_unreadable_disk(&error),
                ));
            }

            let listing = node::list(&server.settings, &stopped.disk, LISTED);
            return Some(match listing {
                Ok(listing) => DiskRecords::from_listing(id, &stopped.disk, listing, None),
                Err(error) => DiskRecords::unreadable(id, server.describe_unreadable_disk(&error)),
            });
        }

        let mut records = match self.host.call(id, HostRequest::List) {
            HostResponse::Listed(records) => *records,
            HostResponse::Failed(reason) => DiskRecords::unreadable(id, reason),
            HostResponse::Stepped(_)
            | HostResponse::Panicked(_)
            | HostResponse::Inspected(_)
            | HostResponse::Dumped(_)
            | HostResponse::Copied(_)
            | HostResponse::Done(_) => {
                unreachable!("`List` is answered with `Listed`")
            }
        };

        let syncs = &self.nodes[&id].syncs;
        records.set_sync_times(|sequence| syncs.get(&sequence).map(|slot| slot.at));
        Some(records)
    }

    /// Returns the last index that a stopped node would recover. Returns 0 if it can't start.
    pub(super) fn last_recoverable_index(&self, id: NodeId) -> LogIndex {
        if let Some(program) = self.host.programs.get(&id) {
            return program.state().disk_last_index();
        }
        let server = &self.nodes[&id];
        let stopped = server
            .stopped
            .as_ref()
            .expect("the world keeps the disk of a stopped node");
        let recovered = node::inspect(&server.settings, &stopped.disk);
        recovered.map_or(LogIndex::GENESIS, |recovered| recovered.entries.last_index())
    }
}

/// Returns the state that a stopped node would recover.
fn stopped_node_view(id: NodeId, server: &SimulatedServerState) -> NodeView {
    let stopped = server
        .stopped
        .as_ref()
        .expect("the world keeps the disk of a stopped node");
    let recovered = node::inspect(&server.settings, &stopped.disk);

    // An entry is durable if it would survive a power failure.
    let mut after_power_cut = stopped.disk.clone();
    after_power_cut.power_cut_losing_everything();
    let durable = node::inspect(&server.settings, &after_power_cut);
    let durable = durable.map_or(LogIndex::GENESIS, |recovered| recovered.entries.last_index());

    let failure = match &recovered {
        Ok(_) => server.failure.clone(),
        Err(error) => Some(server.describe_unreadable_disk(error)),
    };
    let is_unreadable = recovered.is_err();
    let persistent = recovered.map(|recovered| node::recovered_state(&server.settings, recovered));
    let Persistent {
        metadata,
        log,
        snapshot,
    } = persistent.unwrap_or_default();
    NodeView {
        id,
        condition: Condition::Down,
        role: RoleView::Follower { leader: None },
        term: metadata.term,
        vote: metadata.vote,
        durable: durable.min(log.last_index()),
        log,
        commit: LogIndex::GENESIS,
        applied: LogIndex::GENESIS,
        snapshot: snapshot.as_ref().map(SnapshotView::of),
        taking: None,
        incoming: None,
        writes: Vec::new(),
        timer: None,
        contents: Vec::new(),
        sessions: SessionTable::default(),
        clock: server.clock,
        routes: stopped.routes.clone(),
        backlog: 0,
        failure: failure.map(|reason| strip_operator_advice(&reason).to_owned()),
        disk: DiskView::from_disk(&stopped.disk),
        unknown: Unknown {
            term: is_unreadable,
            vote: is_unreadable,
            log: is_unreadable,
            ..Unknown::default()
        },
        unreachable: None,
    }
}

/// Returns the reason why a server has failed, without the advice for the operator of a real server.
/// The advice stays in the trace, because it is part of the hash.
pub(crate) fn strip_operator_advice(reason: &str) -> &str {
    match reason.strip_suffix(LOST) {
        Some(cause) => cause.trim_end_matches([';', ' ']),
        None => reason,
    }
}
