//! A new server joins a running cluster.
//!
//! It asks one member about the cluster (`GET /members`), and checks that its own options fit. Then it
//! asks for an ID (`POST /members`) with a random *ticket*, so that a repeated request gets the same ID.

use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use raft_consensus::types::{Address, NodeId};
use raft_play_files::save;
use raft_play_syntax::shell::format_command;
use raft_server::{PlainTcp, StreamLayer, check_link_address, is_same_socket};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use ureq::http::StatusCode;

use super::stored::{MemberOrigin, StoredOptions, write_ron_file};
use super::{
    Credentials, ServeError, ServerRunError, SetupError, folder, is_loopback, listen_error,
    parse_link_address, retry_until_timeout,
};
use crate::http_client::{agent_with_secret, base_url, describe_request_error, parse_error_reason};

/// The name of the file with the random number that identifies a server until it has an id.
pub(crate) const TICKET_FILE: &str = "join.ron";

/// Maximum time to wait for the first answer of a member, and for a connection to it.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(3);

/// Maximum time to wait for a leader.
const LEADER_TIMEOUT: Duration = Duration::from_secs(30);

/// A member's description of its cluster, from `GET /members`. Older versions leave out the fields
/// with a default.
#[derive(Deserialize)]
#[serde(rename = "Cluster")]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a fact that the member reports"
)]
pub struct ClusterInfoResponse {
    #[serde(rename = "cluster")]
    number: u64,
    members: Vec<ClusterMember>,
    /// The member that answered.
    #[serde(default)]
    id: Option<u64>,
    /// Address at which other servers reach the member that answered.
    #[serde(default)]
    address: Option<String>,
    /// True if the links between the servers are encrypted.
    #[serde(default)]
    encrypted: bool,
    /// True if the cluster was started with `--trust-network`.
    #[serde(default)]
    trusts_network: bool,
    /// True if the member that answered dials only loopback addresses.
    #[serde(default)]
    loopback_only: bool,
    /// True if the member has a token, and was told to open its reads. A member of release 0.1.10 opens them
    /// without such a choice, and lacks this field.
    #[serde(default)]
    open_reads: bool,
    #[serde(default)]
    store_limit_mib: Option<u64>,
    #[serde(default)]
    election_timeout_ms: Option<u64>,
    /// True if the member answers no read without the secret.
    #[serde(skip)]
    has_private_reads: bool,
}

#[derive(Deserialize)]
#[serde(rename = "Member")]
struct ClusterMember {
    id: u64,
    #[serde(default)]
    role: ClusterMemberRole,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[serde(rename = "Role")]
enum ClusterMemberRole {
    #[default]
    Voter,
    Learner,
}

/// The part of the response that a new server needs.
#[derive(Deserialize)]
#[serde(rename = "Joined")]
struct JoinResponse {
    id: u64,
    cluster: u64,
    peer: JoinContactPeer,
}

#[derive(Deserialize)]
#[serde(rename = "Peer")]
struct JoinContactPeer {
    id: u64,
    address: String,
}

/// The part of a member's journal that a new server needs.
#[derive(Deserialize)]
#[serde(rename = "Report")]
struct MemberJournalResponse {
    journal: JournalAddresses,
}

#[derive(Deserialize)]
#[serde(rename = "Journal")]
struct JournalAddresses {
    addresses: Vec<(NodeId, Address)>,
}

/// Parses a JSON response. The outer error is temporary, so [`retry_until_timeout`] repeats the
/// request. The inner error is final: a repeated request would get the same one.
fn parse_json_or_classify_error<T: DeserializeOwned>(
    response: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
) -> Result<Result<T, String>, String> {
    let mut response = match response {
        Ok(response) => response,
        Err(error @ ureq::Error::Protocol(_)) => return Ok(Err(describe_request_error(&error))),
        Err(error) => return Err(describe_request_error(&error)),
    };

    let status = response.status();
    let body = response.body_mut().read_to_string();
    let body = body.map_err(|error| describe_request_error(&error))?;
    if status.is_success() {
        let parsed = serde_json::from_str(&body);
        return Ok(parsed.map_err(|_| "it is not a raft-play server, or has another version".to_owned()));
    }

    let reason = parse_error_reason(&body).unwrap_or_else(|| format!("status {status}"));
    if status.is_client_error() {
        Ok(Err(reason))
    } else {
        Err(reason)
    }
}

/// Returns the folder for all servers that join without `--data-dir`.
fn servers_folder() -> Option<PathBuf> {
    Some(save::last_path()?.parent()?.join("servers"))
}

/// Returns the folder of a stopped server on this computer that has `member` as a peer. Of several, it
/// returns the one that ran last.
///
/// This asks no member. The cluster can need this server to elect a leader, so the server must be able to
/// start while `member` is down.
pub fn find_stopped_server_folder(member: &str) -> Option<PathBuf> {
    let address = member.trim_start_matches("http://");
    let is_usable = |folder: &PathBuf| {
        let Ok(Some(stored)) = StoredOptions::read(folder) else {
            return false;
        };
        stored.has_run
            && !StoredOptions::is_in_use(folder)
            && stored.peers.values().any(|peer| peer == address)
    };

    let entries = servers_folder()?.read_dir().ok()?;
    let folders = entries.filter_map(|entry| Some(entry.ok()?.path()));
    folders
        .filter(is_usable)
        .max_by_key(|folder| StoredOptions::last_written(folder))
}

impl ClusterInfoResponse {
    /// Asks a member about its cluster.
    pub fn fetch(member: &str, secret: Option<&str>, must_stop: &AtomicBool) -> Result<Self, ServerRunError> {
        let url = format!("{}/members", base_url(member));
        let agent = agent_with_secret(ANSWER_TIMEOUT, secret);
        let mut is_unauthorized = false;
        let result = retry_until_timeout(2 * ANSWER_TIMEOUT, must_stop, || {
            let response = agent.get(&url).call();
            is_unauthorized =
                matches!(&response, Ok(response) if response.status() == StatusCode::UNAUTHORIZED);
            parse_json_or_classify_error(response)
        });
        if is_unauthorized && secret.is_none() {
            return Err(ServerRunError::SecretMissing {
                member: member.to_owned(),
            });
        }
        let response = result.map_err(|reason| ServerRunError::Unreachable {
            member: member.to_owned(),
            reason,
        })?;
        let cluster: Self = response.map_err(|reason| ServerRunError::JoinRefused {
            member: member.to_owned(),
            reason,
        })?;

        // To find out if reads are private, ask again without the secret. That works with every release.
        let has_private_reads = secret.is_some() && !answers_without_secret(&url);
        Ok(Self {
            has_private_reads,
            ..cluster
        })
    }

    /// Returns the folder for a server that joins without `--data-dir`. If this computer has a server
    /// of the same cluster that does not run, it is the folder of this server, so that the same
    /// command starts it again.
    pub fn choose_folder(&self) -> Result<PathBuf, ServeError> {
        let Some(home) = servers_folder() else {
            return Err(SetupError::NoFolder.into());
        };
        // The folder is named after the cluster's number, so the cluster must have one.
        if self.number == 0 {
            return Err(SetupError::NoFolder.into());
        }

        for number in 1.. {
            let folder = home.join(format!("{}-{number}", self.number));
            // A server that was removed can't come back, so this computer gets a new one.
            let stored = StoredOptions::read(&folder)?;
            let has_removed_server =
                stored.is_some_and(|stored| stored.has_run && !self.has_member(stored.id));
            if !has_removed_server && !StoredOptions::is_in_use(&folder) {
                return Ok(folder);
            }
        }
        unreachable!("there is no last number")
    }

    /// Returns the member that answered, with its address, if it belongs to `cluster`.
    pub fn contact(&self, cluster: u64) -> Option<(NodeId, String)> {
        if self.number != cluster {
            return None;
        }
        Some((NodeId::new(self.id?), self.address.clone()?))
    }

    /// Refuses the folder of a server that has joined another cluster.
    pub fn check_folder_is_of_this_cluster(
        &self,
        stored: &StoredOptions,
        directory: &Path,
    ) -> Result<(), SetupError> {
        if !stored.has_joined() || stored.cluster == self.number {
            return Ok(());
        }
        Err(SetupError::OtherCluster {
            directory: directory.to_owned(),
            id: stored.id,
            stored: stored.cluster,
            asked: self.number,
        })
    }

    fn has_member(&self, id: NodeId) -> bool {
        self.members.iter().any(|member| member.id == id.number())
    }

    /// True if the member that answered accepts links from other computers.
    fn is_in_network(&self) -> bool {
        self.address
            .as_deref()
            .is_some_and(|address| matches!(is_loopback(address), Ok(false)))
    }

    /// Returns the options of a new server that has no id yet.
    pub fn new_server_options(&self) -> StoredOptions {
        StoredOptions {
            cluster: self.number,
            // A cluster with a token is not open to everybody, but its links can trust the network.
            trust_network: self.trusts_network || (self.is_in_network() && !self.encrypted),
            peers: self.contact(self.number).into_iter().collect(),
            private_reads: self.open_reads.then_some(false),
            store_limit: self.store_limit_mib,
            election_timeout_ms: self.election_timeout_ms,
            ..StoredOptions::new(NodeId::new(0), MemberOrigin::Joined)
        }
    }

    /// Checks if a new server with these options can work. The cluster must not get a member that
    /// never runs, because nothing would remove it.
    ///
    /// `listen` and `http` are the addresses that the user has chosen.
    pub fn check_new_server(
        &self,
        draft: &StoredOptions,
        credentials: &Credentials,
        listen: Option<&str>,
        http: Option<&str>,
    ) -> Result<(), ServeError> {
        if self.has_private_reads && draft.private_reads == Some(false) {
            return Err(SetupError::ClusterIsPrivate.into());
        }
        match (&credentials.tls, self.encrypted) {
            (None, true) => {
                return Err(SetupError::ClusterIsEncrypted.into());
            }
            (Some(_), false) => {
                return Err(SetupError::ClusterIsPlain.into());
            }
            (None, false) | (Some(_), true) => {}
        }

        let own_address = draft.announced_address();
        if self.loopback_only && check_link_address(&PlainTcp, own_address).is_err() {
            return Err(SetupError::ClusterIsLoopbackOnly(own_address.to_owned()).into());
        }

        // A chosen port must be free. A default one depends on the new ID, and can be replaced.
        for (option, address) in [("--listen", listen), ("--http", http)] {
            if let Some(address) = address {
                TcpListener::bind(address).map_err(|error| listen_error(option, address, error))?;
            }
        }

        self.check_link_to_member(draft, credentials)
    }

    /// Opens a trial link to the member that answered, and checks that the member could link back. Does
    /// nothing if the member has not told its address.
    fn check_link_to_member(
        &self,
        draft: &StoredOptions,
        credentials: &Credentials,
    ) -> Result<(), ServeError> {
        let Some(address) = &self.address else {
            return Ok(());
        };
        let link_error = |source| ServerRunError::NoLink {
            address: address.clone(),
            source,
        };
        let mut sockets = address.to_socket_addrs().map_err(link_error)?;
        let socket = sockets
            .next()
            .ok_or_else(|| link_error(std::io::ErrorKind::NotFound.into()))?;
        let socket = TcpStream::connect_timeout(&socket, ANSWER_TIMEOUT).map_err(link_error)?;
        socket
            .set_read_timeout(Some(ANSWER_TIMEOUT))
            .map_err(link_error)?;

        // A member on another computer can't reach a loopback address of this one.
        let is_remote =
            socket.local_addr().map_err(link_error)?.ip() != socket.peer_addr().map_err(link_error)?.ip();
        if is_remote && self.is_in_network() && is_loopback(draft.announced_address())? {
            return Err(SetupError::OnlyLocal(draft.announced_address().to_owned()).into());
        }

        if let Some(tls) = &credentials.tls {
            let address = parse_link_address(address).map_err(SetupError::from)?;
            tls.connect(socket, &address)
                .map_err(|source| SetupError::Handshake { address, source })?;
        }
        Ok(())
    }

    /// Fails if the new server has the address of an existing member. Both would count for the majority,
    /// but only one could run.
    pub fn check_no_member_has_address(
        &self,
        member: &str,
        draft: &StoredOptions,
        secret: Option<&str>,
    ) -> Result<(), ServeError> {
        let conflict = fetch_addresses_from_member(member, secret)?
            .into_iter()
            .find(|(id, address)| {
                self.has_member(*id) && is_same_socket(address.text(), draft.announced_address())
            });
        let Some((id, address)) = conflict else {
            return Ok(());
        };

        let url = format!("{}/members/{}", base_url(member), id.number());
        let mut arguments = vec!["-X", "DELETE"];
        if secret.is_some() {
            arguments.extend(["-H", "Authorization: Bearer SECRET"]);
        }
        arguments.push(&url);

        let removal = format_command("curl", &arguments);
        Err(SetupError::AddressOfMember { id, address, removal }.into())
    }

    /// Gets an ID for a new server. `token` is the secret of the cluster, if it has one.
    pub fn join(
        &self,
        member: &str,
        token: Option<&str>,
        directory: &Path,
        must_stop: &AtomicBool,
    ) -> Result<StoredOptions, ServeError> {
        let stored = request_to_join_cluster(member, token, directory, must_stop)?;
        let is_voter = |member: &ClusterMember| {
            member.id == stored.id.number() && member.role == ClusterMemberRole::Voter
        };
        if !self.members.iter().any(is_voter) {
            return Ok(stored);
        }

        // The ticket belongs to a voter. So the folder has the ticket of a server that has run, but not its
        // data. A new ticket gets a new ID.
        folder::delete_file(directory, TICKET_FILE)?;
        request_to_join_cluster(member, token, directory, must_stop)
    }
}

/// True if a `GET` of `url` succeeds without the cluster's secret.
fn answers_without_secret(url: &str) -> bool {
    let response = agent_with_secret(ANSWER_TIMEOUT, None).get(url).call();
    response.is_ok_and(|response| response.status().is_success())
}

/// Reads the addresses from the journal of a member, because every release has them there.
fn fetch_addresses_from_member(
    member: &str,
    secret: Option<&str>,
) -> Result<Vec<(NodeId, Address)>, ServerRunError> {
    let refused = |reason| ServerRunError::JoinRefused {
        member: member.to_owned(),
        reason,
    };
    let response = agent_with_secret(LEADER_TIMEOUT, secret)
        .get(format!("{}/journal", base_url(member)))
        .call();
    let text = response.and_then(|mut response| response.body_mut().read_to_string());
    let text = text.map_err(|error| refused(describe_request_error(&error)))?;

    let report: MemberJournalResponse = ron::from_str(&text)
        .map_err(|error| refused(parse_error_reason(&text).unwrap_or(error.to_string())))?;
    Ok(report.journal.addresses)
}

/// Asks a member to add this server to the cluster. A random number is stored in the data directory
/// until the server runs, so that a repeated request returns the same ID.
fn request_to_join_cluster(
    member: &str,
    token: Option<&str>,
    directory: &Path,
    must_stop: &AtomicBool,
) -> Result<StoredOptions, ServeError> {
    // Reuse the ticket of an earlier attempt, or store a new one.
    let ticket_text = std::fs::read_to_string(directory.join(TICKET_FILE)).ok();
    let stored_ticket: Option<u64> = ticket_text.and_then(|text| ron::from_str(&text).ok());
    let ticket = stored_ticket.unwrap_or_else(|| fastrand::u64(..));
    let is_new_directory = !directory.exists();
    if stored_ticket.is_none() {
        write_ron_file(directory, TICKET_FILE, &ticket)?;
    }

    // Repeat the request after temporary failures. Warn only when their reason changes.
    let url = format!("{}/members?token={ticket}", base_url(member));
    let agent = agent_with_secret(LEADER_TIMEOUT, token);
    let mut last_failure = None;
    let ask = || {
        let result = parse_json_or_classify_error(agent.post(&url).send_empty());
        if let Err(reason) = &result {
            let previous_failure = last_failure.replace(reason.clone());
            if previous_failure.as_ref() != Some(reason) {
                tracing::warn!(reason, "the cluster can't add this server yet; it asks again");
            }
        }
        result
    };

    let refused = |reason| ServerRunError::JoinRefused {
        member: member.to_owned(),
        reason,
    };
    let response = retry_until_timeout(LEADER_TIMEOUT, must_stop, ask).map_err(refused)?;
    let is_only_request_with_ticket = stored_ticket.is_none() && last_failure.is_none();
    if response.is_err() && is_only_request_with_ticket {
        // The only request was refused, so no server has this ticket.
        std::fs::remove_file(directory.join(TICKET_FILE))?;
        if is_new_directory {
            std::fs::remove_dir(directory)?;
        }
    }

    let join_response: JoinResponse = response.map_err(refused)?;
    let mut stored = StoredOptions::new(NodeId::new(join_response.id), MemberOrigin::Joined);
    stored.cluster = join_response.cluster;
    stored
        .peers
        .insert(NodeId::new(join_response.peer.id), join_response.peer.address);
    Ok(stored)
}
