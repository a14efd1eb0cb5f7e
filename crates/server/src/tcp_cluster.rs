//! A simple way to found, start and extend a cluster of servers in separate processes.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use raft_consensus::types::{Address, ClusterId, Configuration, JoinToken, NodeId};

use crate::client::Client;
use crate::client::error::AskError;
use crate::identity::begin::{Begin, BeginError};
use crate::identity::founding;
use crate::machine::StateMachine;
use crate::network::hosts::{is_on_this_computer, loopback_for_wildcard};
#[cfg(feature = "tls")]
use crate::network::tcp::MutualTls;
use crate::network::tcp::{PlainTcp, StreamLayer, TcpLinks, TrustedNetwork, check_link_address};
use crate::node::first_nodes;
use crate::options::{DEFAULT_WAL, ServerOptions};
use crate::server::{Server, ServerError};
use crate::storage::real::RealDisk;
use crate::storage::wal::Identity;

/// Operating systems create these by themselves, so a folder with only these counts as empty.
const SYSTEM_FILES: [&str; 4] = [
    "lost+found",
    "System Volume Information",
    "$RECYCLE.BIN",
    "desktop.ini",
];

/// Servers in separate processes, each with a TCP address and a folder.
///
/// [`found`](Self::found) creates the folders of all servers, and [`start`](Self::start) only starts a
/// server from an existing folder. So a server that has lost its folder can't come back empty and erase
/// committed entries. Another call of `found` can't bring it back either, because it creates a different
/// cluster, which the old servers refuse.
///
/// ```no_run
/// # use raft_server::{TcpCluster, machine::KeyValue};
/// let cluster = TcpCluster::new(["10.0.0.1:7100", "10.0.0.2:7100", "10.0.0.3:7100"], "data");
///
/// // Once, on one computer. Then move `data/s2` and `data/s3` to their computers.
/// cluster.found()?;
///
/// // At every start of the second server:
/// let server = cluster.trusting_network().start(2, KeyValue::default())?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// A server with addresses beyond loopback starts only after a choice: `with_tls`, which needs the feature
/// `tls`, or [`trusting_network`](Self::trusting_network). The folders don't store this choice.
///
/// For other options, pass the same folder to [`Server::start`], with [`Begin::Continue`].
#[derive(Clone, Debug)]
pub struct TcpCluster {
    addresses: Vec<String>,
    directory: PathBuf,
    listen: Option<String>,
    trusts_network: bool,
    #[cfg(feature = "tls")]
    tls: Option<MutualTls>,
}

/// Reason why a [`TcpCluster`] could not be founded, or could not add or start a server.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TcpClusterError {
    /// An address has no host or no port.
    #[error("`{0}` is not an address. Write a host and a port, such as 127.0.0.1:7101")]
    Address(String),
    /// Two founders have the same address, or a server has been replaced at its address.
    #[error("two servers have the address `{0}`. Only the later one can run, as a replacement for the other")]
    SharedAddress(String),
    /// The list of addresses does not have this server.
    #[error("there is no address for server {0}. List one for each server from 1 on, also for removed ones")]
    NoSuchServer(u64),
    /// The folder for a new server is not empty.
    #[error(
        "{} is not empty, so this cluster was founded before. Start its servers, or choose another directory",
        .0.display()
    )]
    Founded(PathBuf),
    /// The folder of the server is missing or empty.
    #[error(
        "{} has no data. If the whole cluster is new, found it first. If this server has lost its folder, it \
         must never start again: `remove` it, and `add` a new one",
        .0.display()
    )]
    NoData(PathBuf),
    /// The server can't listen on its address.
    #[error("can't listen on {0}: {1}")]
    Listen(String, #[source] io::Error),
    /// The request to add a server failed. It may still have taken effect: see
    /// [`AskError::had_no_effect`].
    #[error("can't add a server: {0}")]
    Add(#[source] AskError),
    /// The folder can't be used.
    #[error(transparent)]
    Server(#[from] ServerError),
    /// The list has a wildcard address such as `0.0.0.0:7101`, but not all servers are on this computer.
    #[error(
        "`{0}` means every address of a computer, so the other servers can't reach it. List the address that they \
         use, and pass this one to `listening_on`"
    )]
    Wildcard(String),
    /// An address is beyond loopback, but the links have neither TLS nor a trusted network.
    #[error(
        "`{0}` is not a loopback address, and unauthenticated links would let other computers read and change \
         the data. Call `with_tls` to use TLS, or `trusting_network` to declare a trusted network"
    )]
    UnprotectedLink(String),
    /// The certificate of the server has expired, lacks its host, or is from another authority.
    #[error("other servers would refuse this certificate: {0}. Give `with_tls` a valid one for this server")]
    Certificate(#[source] io::Error),
}

impl TcpCluster {
    /// Describes a cluster. The first address belongs to server 1, whose folder is `s1` in `directory`.
    ///
    /// A server's ID is its position in the list, so leave the addresses of removed servers there.
    pub fn new(
        addresses: impl IntoIterator<Item = impl Into<String>>,
        directory: impl Into<PathBuf>,
    ) -> Self {
        Self {
            addresses: addresses.into_iter().map(Into::into).collect(),
            directory: directory.into(),
            listen: None,
            trusts_network: false,
            #[cfg(feature = "tls")]
            tls: None,
        }
    }

    /// Makes the server of this process listen on `address`, instead of its address in the list. In a
    /// container, that is usually `0.0.0.0` with a port.
    #[must_use]
    pub fn listening_on(mut self, address: impl Into<String>) -> Self {
        self.listen = Some(address.into());
        self
    }

    /// Encrypts and authenticates the links of the server in this process. Its certificate must contain the
    /// host of its address in the list.
    ///
    /// All servers of a cluster must use TLS, or none. [`found`](Self::found) needs no certificate.
    #[cfg(feature = "tls")]
    #[must_use]
    pub fn with_tls(mut self, tls: MutualTls) -> Self {
        self.tls = Some(tls);
        self
    }

    /// Allows links to other computers without TLS. Any program that reaches a server's port can then read
    /// and change the data, so use it only in a private network. It has no effect together with TLS.
    #[must_use]
    pub fn trusting_network(mut self) -> Self {
        self.trusts_network = true;
        self
    }

    /// Founds a new cluster: creates the folders of all servers, without starting any server.
    ///
    /// Move the folders to their computers, and keep no copy. A server that starts from a copy has forgotten
    /// its votes and its entries.
    ///
    /// # Errors
    ///
    /// Returns an error if an address is invalid, or if a folder is not empty or can't be written.
    pub fn found(&self) -> Result<(), TcpClusterError> {
        let founders: Vec<NodeId> = first_nodes(self.addresses.len() as u64).collect();
        if founders.is_empty() {
            return Err(TcpClusterError::NoSuchServer(1));
        }

        // Validate all addresses and folders before any folder is created.
        for &id in &founders {
            self.build_server_options(id)?;
            if !is_folder_empty(&self.folder_of(id))? {
                return Err(TcpClusterError::Founded(self.folder_of(id)));
            }
        }

        let cluster = founding::draw_cluster_id();
        let begin = Begin::Found(Configuration::of_voters(founders.iter().copied()));
        for id in founders {
            self.initialize_server_folder(id, cluster, begin.clone())?;
        }
        Ok(())
    }

    /// Adds a new server to the cluster, creates its folder, and returns its number. `running` is the client
    /// of any running member.
    ///
    /// Each call adds another server. It blocks for two requests, and retries each for up to ten seconds.
    ///
    /// Then append the new server's address to the list, and [`start`](Self::start) it. It becomes a voter
    /// when it has caught up. To replace a lost server, first [`remove`](Client::remove) the lost one. The
    /// new server can take over its address, but never its number.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster has no majority, or if the folder can't be written.
    pub fn add(&self, running: &Client) -> Result<u64, TcpClusterError> {
        // The token only needs to be a random number.
        let token = JoinToken::new(founding::draw_cluster_id().number());
        let id = running.add_server(token).map_err(TcpClusterError::Add)?;
        if !is_folder_empty(&self.folder_of(id))? {
            return Err(TcpClusterError::Founded(self.folder_of(id)));
        }

        // The new configuration is committed, so the cluster ID is settled.
        self.initialize_server_folder(id, running.health().cluster, Begin::Join)?;
        Ok(id.number())
    }

    /// Starts the server with this number from its folder. It runs until the [`Server`] is dropped.
    ///
    /// # Errors
    ///
    /// Returns an error if the folder is missing, damaged or in use, or if the address can't be used. An
    /// address beyond loopback is an error, unless the cluster uses TLS or trusts its network.
    pub fn start(&self, server: u64, machine: impl StateMachine) -> Result<Server, TcpClusterError> {
        let options = self.build_server_options(NodeId::new(server))?;

        #[cfg(feature = "tls")]
        if let Some(tls) = &self.tls {
            tls.check(&options.address)
                .map_err(TcpClusterError::Certificate)?;
            return self.start_with_layer(&options, machine, tls.clone());
        }
        if self.trusts_network {
            self.start_with_layer(&options, machine, TrustedNetwork)
        } else {
            self.start_with_layer(&options, machine, PlainTcp)
        }
    }

    fn start_with_layer(
        &self,
        options: &ServerOptions,
        machine: impl StateMachine,
        layer: impl StreamLayer,
    ) -> Result<Server, TcpClusterError> {
        let folder = self.folder_of(options.id);
        // Opening would create the folder, and then it could not be founded.
        if is_folder_empty(&folder)? {
            return Err(TcpClusterError::NoData(folder));
        }

        let list_entry = self.listed_servers().find(|(id, _)| *id == options.id);
        let (_, listed) = list_entry.ok_or(TcpClusterError::NoSuchServer(options.id.number()))?;
        let address = self.listen.as_ref().unwrap_or(listed);
        check_link_address(&layer, address)
            .map_err(|error| TcpClusterError::UnprotectedLink(error.address))?;
        let links = TcpLinks::with_layer(address, layer)
            .map_err(|error| TcpClusterError::Listen(address.into(), error))?;

        let started = Server::start(options, Begin::Continue, &folder, machine, |mailbox| {
            links.open(mailbox)
        });
        match started {
            Err(ServerError::Begin {
                source: BeginError::Empty(_),
                ..
            }) => Err(TcpClusterError::NoData(folder)),
            Err(ServerError::UnprotectedLink(error)) => Err(TcpClusterError::UnprotectedLink(error.address)),
            started => Ok(started?),
        }
    }

    fn folder_of(&self, id: NodeId) -> PathBuf {
        self.directory.join(format!("s{}", id.number()))
    }

    fn listed_servers(&self) -> impl Iterator<Item = (NodeId, &String)> {
        first_nodes(self.addresses.len() as u64).zip(&self.addresses)
    }

    /// Validates an address of the list, and returns the form that gossip spreads.
    ///
    /// A wildcard such as `0.0.0.0:7101` becomes a loopback address if all servers are on this computer.
    fn announced_address(&self, listed: &str) -> Result<Address, TcpClusterError> {
        if !has_host_and_port(listed) {
            return Err(TcpClusterError::Address(listed.to_owned()));
        }

        let is_one_computer = || self.addresses.iter().all(|address| is_on_this_computer(address));
        let address = match loopback_for_wildcard(listed) {
            None => Address::new(listed),
            Some(loopback) if is_one_computer() => Address::new(&loopback.to_string()),
            Some(_) => return Err(TcpClusterError::Wildcard(listed.to_owned())),
        };
        address.ok_or_else(|| TcpClusterError::Address(listed.to_owned()))
    }

    fn build_server_options(&self, id: NodeId) -> Result<ServerOptions, TcpClusterError> {
        // A later server takes over the address of one that it replaces.
        let mut server_by_address = BTreeMap::new();
        let mut own_address = None;
        for (peer, text) in self.listed_servers() {
            let address = self.announced_address(text)?;
            if peer == id {
                own_address = Some(address.clone());
            }
            server_by_address.insert(text, (peer, address));
        }

        let own_address = own_address.ok_or(TcpClusterError::NoSuchServer(id.number()))?;
        let is_replaced = server_by_address.values().all(|(owner, _)| *owner != id);
        if is_replaced {
            return Err(TcpClusterError::SharedAddress(own_address.into()));
        }

        let mut options = ServerOptions::new(id, own_address);
        options.peers = server_by_address
            .into_values()
            .filter(|(peer, _)| *peer != id)
            .collect();
        options.auto_promote = true;
        Ok(options)
    }

    /// Creates the folder of a server that has not run yet.
    fn initialize_server_folder(
        &self,
        id: NodeId,
        cluster: ClusterId,
        begin: Begin,
    ) -> Result<(), ServerError> {
        let folder = self.folder_of(id);
        let begin_error = |source| ServerError::from_begin_error(&folder, source);

        // The cluster ID is stored first. After a crash, a folder that can start must not accept another
        // cluster.
        let mut disk = RealDisk::open(&folder)?;
        founding::assign(&mut disk, cluster).map_err(|error| begin_error(error.into()))?;

        // The log has the default cluster ID, because the options of a server need not name its cluster.
        let identity = Identity {
            cluster: ClusterId::default(),
            node: id,
        };
        begin
            .prepare(disk, identity, DEFAULT_WAL)
            .map(drop)
            .map_err(begin_error)
    }
}

fn has_host_and_port(address: &str) -> bool {
    let Some((host, port)) = address.rsplit_once(':') else {
        return false;
    };
    !host.is_empty() && !host.contains('/') && port.parse::<u16>().is_ok_and(|port| port != 0)
}

/// True if the folder is missing, or has only hidden files and [`SYSTEM_FILES`].
///
/// So a new volume with `lost+found` counts as empty, and so does a folder in a repository.
fn is_folder_empty(folder: &Path) -> Result<bool, ServerError> {
    let is_system_file = |entry: fs::DirEntry| {
        let name = entry.file_name();
        name.as_encoded_bytes().starts_with(b".")
            || SYSTEM_FILES.iter().any(|system_name| name == *system_name)
    };
    match fs::read_dir(folder) {
        Ok(mut files) => Ok(files.all(|entry| entry.is_ok_and(is_system_file))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        Err(error) => Err(ServerError::from_begin_error(folder, error.into())),
    }
}
