//! The stored options of a server. They are in its data directory, so that a restart needs no other
//! options.

use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use raft_consensus::types::{ClusterId, NodeId};
use raft_play_files::save;
use raft_play_files::save::{Overwrite, TextError};
use raft_server::ServerOptions;
use raft_server::storage::create_folders;
use raft_server::storage::real::{DirectoryError, RealDisk};
use serde::{Deserialize, Serialize};

use super::{DATA_FOLDER, ServeError, ServerRunError, SetupError, parse_link_address};
use crate::network::{own_address, own_address_towards_peer};

/// The name of the file.
pub const FILE: &str = "service.ron";

/// The allowed range of the election timeout.
pub const ELECTION_TIMEOUTS_MS: RangeInclusive<u64> = 250..=60_000;

/// The options of a server.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the file")]
#[serde(rename = "Stored")]
pub struct StoredOptions {
    pub id: NodeId,
    pub origin: MemberOrigin,
    /// Servers refuse links from other clusters.
    #[serde(default)]
    pub cluster: u64,
    /// True if the server has run before. Its data must exist then.
    #[serde(default)]
    pub has_run: bool,
    /// Address on which the server accepts links from other servers.
    pub listen: Option<String>,
    /// True if `listen` is the address of this computer in its network, which can change.
    #[serde(default)]
    pub follows_network: bool,
    /// Address at which other servers reach this one, if it differs from `listen`.
    pub address: Option<String>,
    /// Address on which the server accepts HTTP requests.
    pub http: Option<String>,
    /// File with the cluster's secret.
    pub token_file: Option<PathBuf>,
    /// Folder with the certificates for encrypted links.
    #[serde(default)]
    pub tls: Option<PathBuf>,
    #[serde(default)]
    pub trust_network: bool,
    #[serde(default)]
    pub peers: BTreeMap<NodeId, String>,
    // Earlier releases refuse fields that they do not know, so these appear only if they are used.
    /// The choice of `--private-reads`. Without one, reads are private if the server has a token.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "bare_bool")]
    pub private_reads: Option<bool>,
    /// Maximum size of the store in MiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store_limit: Option<u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub election_timeout_ms: Option<u64>,
    /// True from a recovery until the next start. The folder can be the copy of a running server's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_be_copy: bool,
}

/// Stores `Some(true)` as `true`, which is the form of all releases.
mod bare_bool {
    use serde::{Deserialize, Deserializer, Serializer};

    #[expect(
        clippy::ref_option,
        clippy::trivially_copy_pass_by_ref,
        reason = "serde passes a reference to the field"
    )]
    pub(super) fn serialize<S: Serializer>(choice: &Option<bool>, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bool(choice.expect("a missing choice is skipped"))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<bool>, D::Error> {
        bool::deserialize(deserializer).map(Some)
    }
}

/// How the server became a member of its cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename = "Origin")]
pub enum MemberOrigin {
    /// It founded the cluster together with these servers.
    Founded(Vec<NodeId>),
    /// It joined a running cluster.
    Joined,
}

impl StoredOptions {
    /// Returns the options of a server that founds a cluster together with `peers`.
    pub fn for_founder(id: u64, cluster: u64, peers: &[(u64, String)]) -> Self {
        let peers = peers
            .iter()
            .map(|(id, address)| (NodeId::new(*id), address.clone()));
        let peers: BTreeMap<_, _> = peers.collect();
        let mut founders: Vec<_> = peers.keys().copied().chain([NodeId::new(id)]).collect();
        founders.sort_unstable();
        founders.dedup();
        Self {
            cluster,
            peers,
            ..Self::new(NodeId::new(id), MemberOrigin::Founded(founders))
        }
    }

    /// Returns the address that the server tells the others.
    pub(crate) fn announced_address(&self) -> &str {
        self.address
            .as_deref()
            .or(self.listen.as_deref())
            .unwrap_or_default()
    }

    /// True if the user has chosen neither TLS nor a trusted network, so the links stay on this computer.
    pub(crate) fn is_loopback_only(&self) -> bool {
        self.tls.is_none() && !self.trust_network
    }

    /// Converts these options to those of the Raft server.
    pub(crate) fn server_options(&self) -> Result<ServerOptions, SetupError> {
        const MILLION: u64 = 1_000_000;
        const DEFAULT_ELECTION_TIMEOUT_MS: u64 = 1000;

        let mut options = ServerOptions::new(self.id, parse_link_address(self.announced_address())?);
        options.cluster = ClusterId::new(self.cluster);
        options.auto_promote = true;
        // A server of an earlier release joins without checking its address.
        options.require_distinct_addresses();
        options.protections.lease = true;

        let (shortest, longest) = ELECTION_TIMEOUTS_MS.into_inner();
        let timeout = self
            .election_timeout_ms
            .unwrap_or(DEFAULT_ELECTION_TIMEOUT_MS)
            .clamp(shortest, longest);
        options.election_timeout = Duration::from_millis(timeout);
        options.heartbeat_interval = options.heartbeat_interval.min(options.election_timeout / 10);

        // Servers can have different election timeouts, and a lease must end before the shortest one. So
        // raise the clock drift, as if the other clocks ran `timeout / shortest` times as fast.
        let clock_speed_ppm = (MILLION + u64::from(options.drift_ppm)) * timeout / shortest;
        options.drift_ppm = u32::try_from(clock_speed_ppm - MILLION).unwrap_or(u32::MAX);

        for (id, text) in &self.peers {
            options.peers.push((*id, parse_link_address(text)?));
        }
        Ok(options)
    }

    pub fn has_joined(&self) -> bool {
        matches!(self.origin, MemberOrigin::Joined)
    }

    /// Sets the host in `listen` to this computer's current network address, and lets later starts do the
    /// same. Without a network, `listen` does not change.
    pub fn listen_on_current_network_ip(&mut self) {
        self.follows_network = true;
        let listen = self.listen.clone().unwrap_or_default();
        let port = listen.rsplit_once(':').and_then(|(_, port)| port.parse().ok());

        // Prefer the interface that leads to a peer.
        let peer = self.peers.values().next();
        let peer = peer.and_then(|peer| peer.to_socket_addrs().ok()?.next());
        let own_ip = peer.and_then(own_address_towards_peer).or_else(own_address);
        if let (Some(port), Some(own_ip)) = (port, own_ip) {
            self.listen = Some(SocketAddr::new(own_ip, port).to_string());
        }
    }

    pub fn new(id: NodeId, origin: MemberOrigin) -> Self {
        Self {
            id,
            origin,
            cluster: 0,
            has_run: false,
            listen: None,
            follows_network: false,
            address: None,
            http: None,
            token_file: None,
            tls: None,
            trust_network: false,
            peers: BTreeMap::new(),
            private_reads: None,
            store_limit: None,
            election_timeout_ms: None,
            may_be_copy: false,
        }
    }

    /// Reads the options from a data directory. Returns `None` if no server has used this
    /// directory.
    pub fn read(directory: &Path) -> Result<Option<Self>, ServerRunError> {
        let path = directory.join(FILE);
        let read_error = |reason: String| ServerRunError::StoredOptions {
            path: path.clone(),
            reason,
        };
        match save::text::read_text(&path, save::BYTES_MAX) {
            Ok(text) => {
                save::document::refuse_later(&text, 1).map_err(read_error)?;
                ron::from_str(&text)
                    .map(Some)
                    .map_err(|error| read_error(error.to_string()))
            }
            Err(TextError::Read(error)) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(read_error(error.to_string())),
        }
    }

    pub fn write(&self, directory: &Path) -> Result<(), ServeError> {
        write_ron_file(directory, FILE, self)
    }

    /// Returns when the options were written. Each start writes them.
    pub(crate) fn last_written(directory: &Path) -> Option<SystemTime> {
        directory.join(FILE).metadata().ok()?.modified().ok()
    }

    /// Returns true if a server runs in this data directory.
    pub(crate) fn is_in_use(directory: &Path) -> bool {
        let data = directory.join(DATA_FOLDER);
        data.exists() && matches!(RealDisk::open(&data), Err(DirectoryError::InUse { .. }))
    }
}

/// Writes `value` as RON to the file `name` in `directory`. Creates the directory if necessary.
pub fn write_ron_file(directory: &Path, name: &str, value: &impl Serialize) -> Result<(), ServeError> {
    let path: PathBuf = directory.join(name);
    let write_error = |reason| ServerRunError::StoredOptions {
        path: path.clone(),
        reason,
    };
    create_folders(&std::fs::DirBuilder::new(), directory).map_err(|error| write_error(error.to_string()))?;
    let pretty = ron::ser::PrettyConfig::new();
    let text = ron::ser::to_string_pretty(value, pretty).map_err(|error| write_error(error.to_string()))?;
    save::write_text(&path, &(text + "\n"), Overwrite::Replace)?;
    Ok(())
}
