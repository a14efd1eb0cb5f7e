//! Creation of a world, and start of its nodes.

use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::path::PathBuf;

use raft_consensus::RoleName;
use raft_consensus::types::{Configuration, Incarnation, LocalTime, NodeId, ProposalId, Term, VirtualTime};
use raft_server::node::{Node, NodeSettings, Routes, StartError, first_nodes};
use raft_server::storage::real::DirectoryError;
use raft_server::storage::simulated::SimulatedDisk;
use raft_server::storage::wal::WalOptions;

use super::super::clock::Clock;
use super::super::cluster_view::Condition;
use super::super::data_dir::{DataDir, DataDirError, StoredCluster};
use super::super::host::{HostKind, HostedNode, ServerHosts, StoppedNode};
use super::super::machine_vtable::MachineVtable;
use super::super::mirror::{DiskFileMirror, LogFiles};
use super::super::network::{CLUSTER, SimulatedNetwork};
use super::super::program::Program;
use super::super::random::RandomSource;
use super::super::record::{Stop, TraceEvent};
use super::super::settings::Settings;
use super::super::trace::TraceBuffer;
use super::checks::SafetyChecks;
use super::reference_machine::ReferenceMachine;
use super::routes::{address_of, build_initial_routes};
use super::server_files::{
    create_unreadable_disk, describe_unusable_files, load_disk_and_mirror, write_log_files,
};
use super::{Clients, Requests, SimulatedServerState, Simulation};

/// Maximum clock drift that leases allow for, in parts per million.
const DRIFT_PPM: u32 = 100_000;

/// Maximum number of simulated servers.
pub const NODES_MAX: u64 = 25;

/// Initial state of a world.
#[derive(Clone, Debug)]
pub struct WorldOptions {
    /// Number of nodes, from 1 to [`NODES_MAX`].
    pub nodes: u64,
    /// Seed of all random values.
    pub seed: u64,
    /// Settings of the world.
    pub settings: Settings,
    /// Host that runs the nodes.
    pub host: HostKind,
    /// Folder for the nodes' files. If it contains a cluster, the nodes start from it.
    pub data_dir: Option<PathBuf>,
}

/// Reason why a world can't be created.
#[derive(Debug, thiserror::Error)]
pub enum WorldError {
    /// The number of nodes is out of range.
    #[error("a cluster has 1 to {NODES_MAX} servers, not {0}")]
    Nodes(u64),
    /// A setting is invalid.
    #[error("{0}")]
    Settings(&'static str),
    /// The data directory can't be used.
    #[error(transparent)]
    DataDir(#[from] DataDirError),
    /// A node's folder can't be used.
    #[error(transparent)]
    Directory(#[from] DirectoryError),
    /// A node's files can't be read or written.
    #[error("{path}: {source}", path = path.display())]
    Files {
        /// The node's folder.
        path: PathBuf,
        /// Reason.
        source: io::Error,
    },
    /// A node can't start from its disk.
    #[error("{node} can't start: {source}")]
    Start {
        /// The node.
        node: NodeId,
        /// Reason.
        source: StartError,
    },
}

/// What happens if a server can't start from its files in the data directory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DamagedServerPolicy {
    /// No world is created.
    Refuse,
    /// The server is down. No world is created if that holds for all servers.
    LeaveDown,
}

impl Simulation {
    /// Like [`World::with_programs`](crate::playground::World::with_programs), for the state machine `vtable`.
    /// A data folder must be for that machine. A server whose files are damaged or missing is down.
    #[doc(hidden)]
    pub fn begin(
        vtable: &'static MachineVtable,
        options: WorldOptions,
        programs: BTreeMap<NodeId, Box<dyn Program>>,
    ) -> Result<Self, WorldError> {
        Self::start_with_programs(vtable, options, programs, DamagedServerPolicy::LeaveDown)
    }

    pub(crate) fn start_with_programs(
        vtable: &'static MachineVtable,
        options: WorldOptions,
        programs: BTreeMap<NodeId, Box<dyn Program>>,
        policy: DamagedServerPolicy,
    ) -> Result<Self, WorldError> {
        let WorldOptions {
            nodes,
            seed,
            settings,
            host,
            data_dir,
        } = options;
        if !(1..=NODES_MAX).contains(&nodes) {
            return Err(WorldError::Nodes(nodes));
        }
        settings.check().map_err(WorldError::Settings)?;

        let (data_dir, cluster) = match data_dir {
            Some(path) => {
                let (folder, cluster) = DataDir::open_for_cluster(vtable.for_data_folder(), &path, nodes)?;
                (Some(folder), cluster)
            }
            None => (None, StoredCluster::new(nodes)),
        };

        let configuration = Configuration::of_voters(first_nodes(cluster.founders));
        let mut world = Self::empty(vtable, RandomSource::new(seed), settings, configuration, host);
        let mut damage = world.load_servers(data_dir.as_ref(), &cluster)?;
        world.add_programs(programs);
        world.start_loaded_servers(&mut damage);

        // Do this even if no server can start, because the user can't repair files that are still pending.
        world.data_dir.clone_from(&data_dir);
        world.finish_interrupted_move(cluster.pending);

        let can_leave_down =
            policy == DamagedServerPolicy::LeaveDown && !cluster.is_founding && (damage.len() as u64) < nodes;
        if !can_leave_down && let Some((_, first_error)) = damage.pop_first() {
            return Err(first_error);
        }

        if !cluster.is_founding {
            world.exempt_entries_of_earlier_runs();
        }
        world.begin_replay();

        if let Some(folder) = &data_dir {
            folder.write_rules_marker(world.settings.rules)?;
            if cluster.is_founding {
                world.record_started_servers()?;
            }
        }
        Ok(world)
    }

    /// Adds the servers of a new world, with their disks from `data_dir`. Returns the error of each
    /// server whose files can't be loaded.
    fn load_servers(
        &mut self,
        data_dir: Option<&DataDir>,
        cluster: &StoredCluster,
    ) -> Result<BTreeMap<NodeId, WorldError>, WorldError> {
        let mut damage = BTreeMap::new();
        for id in first_nodes(cluster.nodes) {
            let unmoved_nodes = first_nodes(cluster.nodes).map(|other| (other, 0));
            let routes = build_initial_routes(id, Incarnation::default(), unmoved_nodes);

            match data_dir.map(|folder| load_disk_and_mirror(folder, id, cluster)) {
                None => self.add_stopped_server(id, SimulatedDisk::new(), None, routes),
                Some(Ok((disk, mirror))) => self.add_stopped_server(id, disk, mirror, routes),
                Some(Err(error)) => {
                    let Some(reason) = describe_unusable_files(&error) else {
                        return Err(error);
                    };
                    self.add_stopped_server(id, create_unreadable_disk(), None, routes);
                    self.server(id).failure = Some(reason);
                    damage.insert(id, error);
                }
            }
        }
        Ok(damage)
    }

    /// Starts the servers of a new world. Adds the error of each one that stays down to `damage`.
    fn start_loaded_servers(&mut self, damage: &mut BTreeMap<NodeId, WorldError>) {
        for id in first_nodes(self.nodes.len() as u64) {
            if let Err(source) = self.start_node(id) {
                damage.entry(id).or_insert(WorldError::Start { node: id, source });
                self.record_failed_start(id);

                // A mirror would overwrite the files that the user puts back.
                if let Some(stopped) = &mut self.server(id).stopped {
                    stopped.mirror = None;
                }
            }
            if self.is_halted {
                // A program failed at once. The same mistake of its copies would tell nothing new.
                break;
            }
        }
    }

    /// Adds the reason why a node has not started to the trace.
    pub(super) fn record_failed_start(&mut self, id: NodeId) {
        let reason = self.server(id).failure.clone().unwrap_or_default();
        self.record(TraceEvent::Stopped {
            node: id,
            how: Stop::Failed { reason },
        });
    }

    /// Adds a server that has not started yet.
    fn add_stopped_server(
        &mut self,
        id: NodeId,
        disk: SimulatedDisk,
        mirror: Option<DiskFileMirror>,
        routes: Routes,
    ) {
        let stopped = StoppedNode {
            disk,
            mirror,
            open_proposals: Vec::new(),
            routes,
        };
        let settings = self.node_settings(id, Incarnation::default());
        self.nodes
            .insert(id, SimulatedServerState::stopped(settings, stopped));
    }

    /// Tells the checks not to count the entries that the logs already have, because the requests of earlier
    /// runs are unknown.
    fn exempt_entries_of_earlier_runs(&mut self) {
        let nodes = self.snapshot().nodes;
        let last_index = nodes.into_iter().map(|node| node.log.last_index()).max();
        self.checks.count_requests_after(last_index.unwrap_or_default());
    }

    /// Starts all joined servers up to the last ID in the configuration `newest`. Each has an empty
    /// disk and the founding configuration, and learns everything else from the leader.
    pub(super) fn start_joined_servers(&mut self, newest: &Configuration, committed_by: NodeId) {
        let first_new_id = self.nodes.len() as u64 + 1;
        let last_new_id = newest.last_id.number().min(NODES_MAX);
        for id in (first_new_id..=last_new_id).map(NodeId::new) {
            // The seed is the node that the server asked to join, if it asked one.
            let mut tokens = newest.joined.iter().filter(|(_, joined)| **joined == id);
            let seed = tokens.next().and_then(|(token, _)| self.joining.remove(token));

            let (disk, mirror) = self.create_disk_and_mirror(id);
            let has_files = mirror.is_some();
            let routes = self.exchange_routes_with_new_server(id, seed, committed_by);
            self.network.isolate_if_partitioned(id);
            self.add_stopped_server(id, disk, mirror, routes);

            if let Err(error) = self.start_node(id) {
                self.mirror_errors.push(error.to_string());
            }
            if has_files && let Err(error) = self.record_started_servers() {
                self.mirror_errors.push(error.to_string());
            }
        }
    }

    /// Returns an empty disk for a new node, and its mirror if the cluster has a data directory.
    fn create_disk_and_mirror(&mut self, id: NodeId) -> (SimulatedDisk, Option<DiskFileMirror>) {
        let Some(folder) = self.data_dir.clone() else {
            return (SimulatedDisk::new(), None);
        };
        let mut disk = SimulatedDisk::new();
        disk.enable_journal();
        match write_log_files(&folder, id, &LogFiles::new()) {
            Ok(mirror) => (disk, Some(mirror)),
            Err(error) => {
                self.mirror_errors.push(error.to_string());
                (SimulatedDisk::new(), None)
            }
        }
    }

    /// Records in the data directory that all nodes have a log. If a node's files are missing at the next
    /// start, that is an error.
    fn record_started_servers(&mut self) -> Result<(), DataDirError> {
        self.sync_mirrors();
        match &self.data_dir {
            Some(folder) => folder.write_cluster_file(&self.describe_stored_cluster()),
            None => Ok(()),
        }
    }

    /// Returns a world without nodes.
    pub(super) fn empty(
        vtable: &'static MachineVtable,
        random: RandomSource,
        settings: Settings,
        configuration: Configuration,
        host: HostKind,
    ) -> Self {
        Self {
            now: VirtualTime::default(),
            carried_out: 0,
            random,
            settings,
            checks: SafetyChecks::new(vtable, &configuration),
            reference_machine: ReferenceMachine::new(vtable),
            calls: None,
            audit: None,
            configuration,
            queue: super::event_queue::EventQueue::default(),
            next_order: 0,
            next_proposal: ProposalId::new(1),
            clients: Clients::default(),
            requests: Requests::default(),
            workload: super::load::WorkloadState::default(),
            joining: std::collections::BTreeMap::new(),
            nodes: raft_consensus::types::NodeMap::new(),
            network: SimulatedNetwork::default(),
            host: ServerHosts::new(host),
            host_kind: host,
            trace: TraceBuffer::default(),
            delivered: 0,
            is_halted: false,
            reused_step: None,
            mirror_errors: Vec::new(),
            data_dir: None,
            unfinished_move: None,
            machine_vtable: vtable,
            replay: None,
        }
    }

    pub(super) fn node_settings(&self, id: NodeId, incarnation: Incarnation) -> NodeSettings {
        node_settings(
            &self.settings,
            self.configuration.clone(),
            id,
            (incarnation, self.clock(id).at(self.now)),
        )
    }

    /// Starts a stopped node with a new incarnation. If it fails to start, it stays stopped with an
    /// unchanged disk.
    pub(super) fn start_node(&mut self, id: NodeId) -> Result<(), StartError> {
        let incarnation = self.server(id).settings.raft.incarnation.next();
        let mut settings = self.node_settings(id, incarnation);
        self.server(id).stopped_view = None;
        if self.host.is_program(id) {
            self.start_program(id, settings);
            return Ok(());
        }

        let StoppedNode {
            disk,
            mirror,
            routes,
            open_proposals: _,
        } = self
            .server(id)
            .stopped
            .take()
            .expect("the world keeps the disk of a stopped node");

        // `Node::start` consumes the disk, even if it fails.
        let original_disk = disk.clone();
        settings.routes = routes;
        let machine = self.machine_vtable.create_machine();
        let (node, effects, torn_tail) = match Node::start(settings.clone(), disk, machine) {
            Ok(started) => started,
            Err(error) => {
                let server = self.server(id);
                server.failure = Some(server.describe_unreadable_disk(&error));
                server.stopped = Some(StoppedNode {
                    disk: original_disk,
                    mirror,
                    open_proposals: Vec::new(),
                    routes: settings.routes,
                });
                return Err(error);
            }
        };

        let state = node.state();
        let metadata = state.persistent.metadata;
        let last = state.persistent.log.last_position();
        // A node that has just started knows only its snapshot to be committed.
        let snapshot_index = state.volatile.commit;
        self.checks.on_started(id, &state.persistent);
        self.reference_machine
            .catch_up_with_node(&state.persistent, state.volatile.applied);
        if let Some(finding) = self.reference_machine.check_restarts(id) {
            self.checks.report_finding(finding);
        }

        let mut hosted = HostedNode::new(id, node, mirror);
        let mut step_effects = hosted.start_effects(effects);
        self.host.start(id, hosted);
        let server = self.server(id);
        // A running node keeps its routes itself.
        settings.routes = Routes::default();
        server.settings = settings;
        server.term = metadata.term;
        server.election_attempts = 0;
        server.condition = Condition::Up;
        server.failure = None;

        let torn_bytes = torn_tail.map_or(0, |torn_tail| torn_tail.bytes);
        self.record(TraceEvent::Started {
            node: id,
            term: metadata.term,
            last,
            snapshot: snapshot_index,
            torn_bytes,
        });
        self.process_effects(id, &mut step_effects);
        self.begin_gossip(id);
        Ok(())
    }
}

impl SimulatedServerState {
    /// Says why the server can't start, given the `error` of its simulated disk.
    pub(super) fn describe_unreadable_disk(&self, error: &dyn Error) -> String {
        // If the server has never started, its disk may only stand in for files that can't be loaded.
        let has_started = self.settings.raft.incarnation != Incarnation::default();
        match &self.failure {
            Some(first_reason) if !has_started => first_reason.clone(),
            Some(_) | None => error.to_string(),
        }
    }

    pub(super) fn stopped(settings: NodeSettings, stopped: StoppedNode) -> Self {
        let address = address_of(settings.raft.id, 0);
        Self {
            settings,
            condition: Condition::Down,
            clock: Clock::default(),
            stopped: Some(stopped),
            term: Term::default(),
            role: RoleName::Follower,
            timer: None,
            other_timer: None,
            syncs: std::collections::BTreeMap::new(),
            pending_snapshot: None,
            election_attempts: 0,
            moves: 0,
            address,
            next_gossip: None,
            gossip_rounds: 0,
            wait_deadline: None,
            syncs_begun: 0,
            last_sync_due: VirtualTime::default(),
            disk_settings: None,
            election_timeout: None,
            backlog: std::collections::VecDeque::new(),
            failure: None,
            stopped_view: None,
        }
    }
}

pub(super) fn node_settings(
    settings: &Settings,
    genesis: Configuration,
    id: NodeId,
    (incarnation, started): (Incarnation, LocalTime),
) -> NodeSettings {
    let raft = raft_consensus::Settings {
        id,
        incarnation,
        started,
        election_timeout: settings.election_timeout.min(),
        protections: settings.protections,
        auto_promote: settings.auto_promote,
        reroute: settings.reroute,
        drift_ppm: DRIFT_PPM,
        limits: settings.limits,
        rules: settings.rules,
    };
    NodeSettings {
        cluster: CLUSTER,
        genesis,
        raft,
        wal: WalOptions::default(),
        routes: Routes::default(),
    }
}
