//! Several servers in one process.

use std::path::Path;
use std::time::Duration;

use raft_consensus::RoleName;
use raft_consensus::types::{Address, Configuration, NodeId};

use crate::identity::begin::{Begin, Origin};
use crate::identity::{side_file, starts};
use crate::machine::StateMachine;
use crate::network::transport::LocalNetwork;
use crate::node::first_nodes;
use crate::options::ServerOptions;
use crate::server::{Server, ServerError, ServerFailure};
use crate::storage::real::RealDisk;

/// File that marks a cluster directory, and records the founders.
const CLUSTER_FILE: &str = "cluster";

/// Interval between checks for a leader.
const LEADER_CHECK_INTERVAL: Duration = Duration::from_millis(5);

/// Several servers in one process: S1, S2 and so on. They send messages over channels.
#[derive(Debug)]
pub struct Cluster {
    servers: Vec<Server>,
}

/// Reason why a cluster did not start.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    /// A server did not start.
    #[error("{node}: {source}")]
    Server {
        /// The server.
        node: NodeId,
        /// Cause.
        source: ServerError,
    },
    /// The directory of the cluster can't be used.
    #[error(transparent)]
    Directory(ServerError),
}

impl Cluster {
    /// Starts `servers` servers that keep their logs in memory. `machine` creates the state machine
    /// of each.
    ///
    /// # Errors
    ///
    /// Returns an error if a server does not start.
    pub fn local<M: StateMachine>(servers: u64, machine: impl Fn() -> M) -> Result<Self, ClusterError> {
        let network = LocalNetwork::new();
        Self::start(servers, |options, begin| {
            let address = options.address.clone();
            Server::start_in_memory(&options, begin, machine(), |mailbox| {
                network.connect(address, mailbox);
                network.clone()
            })
        })
    }

    /// Starts `servers` servers, each with its log in a subdirectory: `s1`, `s2` and so on.
    ///
    /// The first call founds the cluster and records this in the file `cluster`. Later calls
    /// continue from the subdirectories.
    ///
    /// # Errors
    ///
    /// Returns an error if a server does not start, if a subdirectory is missing or empty, or if
    /// the directory holds a cluster with other founders.
    pub fn in_directory<M: StateMachine>(
        servers: u64,
        directory: &Path,
        machine: impl Fn() -> M,
    ) -> Result<Self, ClusterError> {
        found_cluster_in_directory_if_new(servers, directory).map_err(ClusterError::Directory)?;
        let network = LocalNetwork::new();
        Self::start(servers, |options, _| {
            let address = options.address.clone();
            let server_directory = directory.join(address.text());
            Server::start(
                &options,
                Begin::Continue,
                &server_directory,
                machine(),
                |mailbox| {
                    network.connect(address, mailbox);
                    network.clone()
                },
            )
        })
    }

    /// Starts `servers` servers with your own function, for example to change their options.
    ///
    /// `start` is called once for each server, with its options and the [`Begin`] value that founds the
    /// cluster.
    ///
    /// # Errors
    ///
    /// Returns an error if a server does not start.
    pub fn start(
        servers: u64,
        mut start: impl FnMut(ServerOptions, Begin) -> Result<Server, ServerError>,
    ) -> Result<Self, ClusterError> {
        let started = first_nodes(servers).map(|node| {
            let begin = Begin::Found(Configuration::of_voters(first_nodes(servers)));
            start(local_options(node, servers), begin).map_err(|source| ClusterError::Server { node, source })
        });
        Ok(Self {
            servers: started.collect::<Result<_, _>>()?,
        })
    }

    /// Returns the servers in the order of their IDs, so S1 is at index 0.
    pub fn servers(&self) -> &[Server] {
        &self.servers
    }

    /// Blocks until a server is the leader, and returns it.
    ///
    /// # Panics
    ///
    /// Panics if servers have failed and too few are left to elect a leader. The message includes the
    /// cause of one failure.
    pub fn wait_for_leader(&self) -> &Server {
        loop {
            let is_leader = |server: &&Server| {
                server
                    .status()
                    .is_ok_and(|status| status.role == RoleName::Leader)
            };
            if let Some(leader) = self.servers.iter().find(is_leader) {
                return leader;
            }
            if let Some(failure) = self.fatal_failure() {
                panic!("the cluster can't elect a leader, because its servers have stopped: {failure}");
            }
            std::thread::sleep(LEADER_CHECK_INTERVAL);
        }
    }

    /// Returns the failure of a server, if no running server can still get a majority.
    fn fatal_failure(&self) -> Option<ServerFailure> {
        let failure = self.servers.iter().find_map(|server| server.ended()?.err())?;

        let mut statuses = self.servers.iter().filter_map(|server| server.status().ok());
        if statuses.any(|status| self.has_running_majority(&status.configuration)) {
            return None;
        }
        Some(failure)
    }

    /// True if a majority of the voters have not stopped. Voters outside this process count as running.
    fn has_running_majority(&self, configuration: &Configuration) -> bool {
        let running = configuration.voters.iter().filter(|id| !self.has_stopped(**id));
        running.count() >= configuration.majority()
    }

    fn has_stopped(&self, id: NodeId) -> bool {
        self.servers
            .iter()
            .any(|server| server.id() == id && !server.is_running())
    }

    /// Stops all servers, and blocks until they have stopped.
    pub fn shutdown(self) {
        drop(self);
    }
}

/// Founds a cluster in a directory, unless this was done before. No server runs until the file
/// `cluster` is written, so founding can be repeated after a crash.
fn found_cluster_in_directory_if_new(servers: u64, directory: &Path) -> Result<(), ServerError> {
    let begin_error = |source| ServerError::from_begin_error(directory, source);
    let mut disk = RealDisk::open(directory)?;
    let founders = Configuration::of_voters(first_nodes(servers));
    let requested = Origin::Founded(founders.clone());
    let stored = side_file::read(&disk, CLUSTER_FILE).map_err(|error| begin_error(error.into()))?;
    if let Some(stored) = stored {
        return requested
            .check_matches_stored(NodeId::new(1), stored)
            .map_err(begin_error);
    }

    let mut directories = Vec::new();
    for node in first_nodes(servers) {
        let options = local_options(node, servers);
        let server_directory = directory.join(options.address.text());
        directories.push((options, RealDisk::open(&server_directory)?, server_directory));
    }

    // If servers have run here, the file `cluster` was lost. Then no server may be founded again.
    let has_run = directories.iter().any(|(_, disk, _)| starts::has_run(disk));

    // The first release recorded no founders, so only the number of directories can confirm them.
    let started_servers = count_started_servers(directory);

    for (options, disk, server_directory) in directories {
        let is_from_first_release =
            crate::identity::adoption::is_needed(&disk).map_err(|error| begin_error(error.into()))?;
        if is_from_first_release {
            let old_founders = Configuration::of_voters(first_nodes(started_servers));
            requested
                .check_matches_stored(options.id, Origin::Founded(old_founders))
                .map_err(begin_error)?;
        }

        let begin = if has_run && !is_from_first_release {
            Begin::Continue
        } else {
            Begin::Found(founders.clone())
        };
        let prepared = begin.prepare(disk, options.identity(), options.wal);
        let checked = prepared
            .and_then(|(_, genesis)| requested.check_matches_stored(options.id, Origin::Founded(genesis)));
        checked.map_err(|source| ServerError::from_begin_error(&server_directory, source))?;
    }

    side_file::write(&mut disk, CLUSTER_FILE, &requested).map_err(|error| begin_error(error.into()))
}

/// Counts the servers that have run in a cluster's directory, from S1 up to the first that has not.
fn count_started_servers(directory: &Path) -> u64 {
    let has_started = |id: &u64| {
        let server_directory = directory.join(local_address(NodeId::new(*id)).text());
        server_directory.join(starts::FILE).exists()
    };
    (1..=u64::MAX).take_while(has_started).last().unwrap_or_default()
}

/// Returns the options of a server in a local cluster.
fn local_options(node: NodeId, servers: u64) -> ServerOptions {
    let mut options = ServerOptions::new(node, local_address(node));
    let peers = first_nodes(servers).filter(|peer| *peer != node);
    options.peers = peers.map(|peer| (peer, local_address(peer))).collect();
    options
}

/// Returns the address of a server in a local cluster, for example `s1`.
fn local_address(node: NodeId) -> Address {
    Address::new(&format!("s{}", node.number())).expect("letters and digits are valid in an address")
}
