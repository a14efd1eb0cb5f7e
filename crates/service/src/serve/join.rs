//! A new server joins a running cluster.

use std::net::{TcpListener, TcpStream, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use raft_consensus::types::{Address, NodeId};
use raft_play_files::save;
use raft_play_system::shell::SHELL;
use raft_server::__private::is_same_socket;
use raft_server::StreamLayer;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use super::stored::{MemberOrigin, StoredOptions, write};
use super::{
    Credentials, ServeError, ServerRunError, SetupError, checked_address, folder, is_loopback, retry,
    unusable,
};
use crate::http_client::{agent_with, reason_of, refusal_in, url_of};

/// The name of the file with the random number that identifies a server until it has an id.
pub(crate) const TICKET: &str = "join.ron";

/// Maximum time to wait for the first answer of a member, and for a connection to it.
const ANSWER: Duration = Duration::from_secs(3);

/// Maximum time to wait for a leader.
const PATIENCE: Duration = Duration::from_secs(30);

/// The cluster, as the member describes it that the user named. Older versions leave out the fields
/// with a default.
#[derive(Deserialize)]
#[serde(rename = "Cluster")]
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

/// Reads a response. The inner error is final: a repeated request would get the same one.
fn read<T: DeserializeOwned>(
    answer: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
) -> Result<Result<T, String>, String> {
    let mut answer = match answer {
        Ok(answer) => answer,
        Err(error @ ureq::Error::Protocol(_)) => return Ok(Err(reason_of(&error))),
        Err(error) => return Err(reason_of(&error)),
    };
    let status = answer.status();
    let body = answer.body_mut().read_to_string();
    let body = body.map_err(|error| reason_of(&error))?;
    if status.is_success() {
        let read = serde_json::from_str(&body);
        return Ok(read.map_err(|_| "it is no server of raft-play, or has another version".to_owned()));
    }
    let reason = refusal_in(&body).unwrap_or_else(|| format!("status {status}"));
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

/// Returns the folder of the server that ran last on this computer, of those that know a member with
/// this address and do not run. The cluster can need this server to elect a leader, so it must be able
/// to start while that member does not run.
pub fn last_folder(member: &str) -> Option<PathBuf> {
    let address = member.trim_start_matches("http://");
    let is_usable = |folder: &PathBuf| {
        let stored = StoredOptions::read(folder).ok().flatten();
        let stored = stored.filter(|stored| stored.has_run && !StoredOptions::is_in_use(folder));
        stored.is_some_and(|stored| stored.peers.values().any(|peer| peer == address))
    };
    let entries = servers_folder()?.read_dir().ok()?;
    let folders = entries.filter_map(|entry| Some(entry.ok()?.path()));
    folders
        .filter(is_usable)
        .max_by_key(|folder| StoredOptions::written(folder))
}

impl ClusterInfoResponse {
    /// Asks a member about its cluster.
    pub fn of(member: &str, secret: Option<&str>, is_over: &AtomicBool) -> Result<Self, ServerRunError> {
        let url = format!("{}/members", url_of(member));
        let agent = agent_with(ANSWER, secret);
        let asked = retry(2 * ANSWER, is_over, || read(agent.get(&url).call()));
        match asked {
            Ok(Ok(cluster)) => {
                // Every release answers this question.
                let is_open = || {
                    agent_with(ANSWER, None)
                        .get(&url)
                        .call()
                        .is_ok_and(|answer| answer.status().is_success())
                };
                let has_private_reads = secret.is_some() && !is_open();
                Ok(Self {
                    has_private_reads,
                    ..cluster
                })
            }
            Ok(Err(reason)) => Err(ServerRunError::JoinRefused {
                member: member.to_owned(),
                reason,
            }),
            Err(reason) => Err(ServerRunError::Unreachable {
                member: member.to_owned(),
                reason,
            }),
        }
    }

    /// Returns the folder for a server that joins without `--data-dir`. If this computer has a server
    /// of the same cluster that does not run, it is the folder of this server, so that the same
    /// command starts it again.
    pub fn folder(&self) -> Result<PathBuf, ServeError> {
        let home = servers_folder().filter(|_| self.number != 0);
        let home = home.ok_or(SetupError::NoFolder)?;
        for number in 1.. {
            let folder = home.join(format!("{}-{number}", self.number));
            // A server that was removed can't come back, so this computer gets a new one.
            let is_usable = StoredOptions::read(&folder)?.is_none_or(|stored| {
                !stored.has_run || self.members.iter().any(|member| member.id == stored.id.number())
            });
            if is_usable && !StoredOptions::is_in_use(&folder) {
                return Ok(folder);
            }
        }
        unreachable!("there is no last number")
    }

    /// Returns the member that answered, with its address, if it belongs to this cluster.
    pub fn contact(&self, cluster: u64) -> Option<(NodeId, String)> {
        let id = self.id.filter(|_| self.number == cluster)?;
        Some((NodeId::new(id), self.address.clone()?))
    }

    /// Refuses the folder of a server that has joined another cluster.
    pub fn check_folder(&self, stored: &StoredOptions, directory: &Path) -> Result<(), SetupError> {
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

    /// True if the member that answered accepts links from other computers.
    fn is_in_network(&self) -> bool {
        self.address
            .as_deref()
            .is_some_and(|address| matches!(is_loopback(address), Ok(false)))
    }

    /// Returns the options of a new server that has no id yet.
    pub fn draft(&self) -> StoredOptions {
        StoredOptions {
            cluster: self.number,
            // A cluster with a token is not open to everybody, but its links can trust the network.
            trust_network: self.trusts_network || self.is_in_network() && !self.encrypted,
            peers: self.contact(self.number).into_iter().collect(),
            private_reads: self.has_private_reads,
            store_limit: self.store_limit_mib,
            election_timeout_ms: self.election_timeout_ms,
            ..StoredOptions::new(NodeId::new(0), MemberOrigin::Joined)
        }
    }

    /// Checks if a new server with these options can work. The cluster must not get a member that
    /// never runs, because nothing would remove it.
    pub fn check(&self, draft: &StoredOptions, credentials: &Credentials) -> Result<(), ServeError> {
        if self.has_private_reads && !draft.private_reads {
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
        for (option, address) in [("--listen", &draft.listen), ("--http", &draft.http)] {
            if let Some(address) = address {
                TcpListener::bind(address).map_err(|error| unusable(option, address, error))?;
            }
        }
        let Some(address) = &self.address else {
            return Ok(());
        };
        let failed = |source| ServerRunError::NoLink {
            address: address.clone(),
            source,
        };
        let mut sockets = address.to_socket_addrs().map_err(failed)?;
        let socket = sockets
            .next()
            .ok_or_else(|| failed(std::io::ErrorKind::NotFound.into()))?;
        let socket = TcpStream::connect_timeout(&socket, ANSWER).map_err(failed)?;
        socket.set_read_timeout(Some(ANSWER)).map_err(failed)?;
        let is_remote = socket.local_addr().map_err(failed)?.ip() != socket.peer_addr().map_err(failed)?.ip();
        if is_remote && self.is_in_network() && is_loopback(draft.announced())? {
            return Err(SetupError::OnlyLocal(draft.announced().to_owned()).into());
        }
        if let Some(tls) = &credentials.tls {
            let address = checked_address(address).map_err(SetupError::from)?;
            tls.connect(socket, &address)
                .map_err(|source| SetupError::Handshake { address, source })?;
        }
        Ok(())
    }

    /// Refuses the address of a member. Both would count for the majority, but only one could run.
    pub fn check_address(
        &self,
        member: &str,
        draft: &StoredOptions,
        secret: Option<&str>,
    ) -> Result<(), ServeError> {
        let is_member = |id: NodeId| self.members.iter().any(|member| member.id == id.number());
        let mut known = addresses_known_to(member, secret)?.into_iter();
        let Some((id, address)) =
            known.find(|(id, address)| is_member(*id) && is_same_socket(address.text(), draft.announced()))
        else {
            return Ok(());
        };

        let header = if secret.is_some() {
            " -H \"Authorization: Bearer SECRET\""
        } else {
            ""
        };
        let url = format!("{}/members/{}", url_of(member), id.number());
        let removal = format!("curl -X DELETE{header} {}", SHELL.quote(&url));
        Err(SetupError::AddressOfMember { id, address, removal }.into())
    }

    /// Gets an ID for a new server. `token` is the secret of the cluster, if it has one.
    pub fn join(
        &self,
        member: &str,
        token: Option<&str>,
        directory: &Path,
        is_over: &AtomicBool,
    ) -> Result<StoredOptions, ServeError> {
        let stored = ask_for_id(member, token, directory, is_over)?;
        let is_voter = |member: &ClusterMember| {
            member.id == stored.id.number() && member.role == ClusterMemberRole::Voter
        };
        if !self.members.iter().any(is_voter) {
            return Ok(stored);
        }
        // The folder has the ticket of a server that has run, but not its data.
        folder::delete_file(directory, TICKET)?;
        ask_for_id(member, token, directory, is_over)
    }
}

/// Reads the addresses from the journal of a member, because every release has them there.
fn addresses_known_to(member: &str, secret: Option<&str>) -> Result<Vec<(NodeId, Address)>, ServerRunError> {
    let failed = |reason| ServerRunError::JoinRefused {
        member: member.to_owned(),
        reason,
    };
    let answer = agent_with(PATIENCE, secret)
        .get(format!("{}/journal", url_of(member)))
        .call();
    let text = answer.and_then(|mut answer| answer.body_mut().read_to_string());
    let text = text.map_err(|error| failed(reason_of(&error)))?;

    let member_journal_response: MemberJournalResponse =
        ron::from_str(&text).map_err(|error| failed(refusal_in(&text).unwrap_or(error.to_string())))?;
    Ok(member_journal_response.journal.addresses)
}

/// Asks a member to add this server to the cluster. A random number is stored in the data directory
/// until the server runs, so that a repeated request returns the same ID.
fn ask_for_id(
    member: &str,
    token: Option<&str>,
    directory: &Path,
    is_over: &AtomicBool,
) -> Result<StoredOptions, ServeError> {
    let known = std::fs::read_to_string(directory.join(TICKET)).ok();
    let known: Option<u64> = known.and_then(|text| ron::from_str(&text).ok());
    let ticket = known.unwrap_or_else(|| fastrand::u64(..));
    let is_new = !directory.exists();
    if known.is_none() {
        write(directory, TICKET, &ticket)?;
    }
    let url = format!("{}/members?token={ticket}", url_of(member));
    let agent = agent_with(PATIENCE, token);
    let mut told = None;
    let ask = || {
        let asked = read(agent.post(&url).send_empty());
        if let Err(reason) = &asked
            && told.replace(reason.clone()).as_ref() != Some(reason)
        {
            tracing::warn!(reason, "the cluster can't add this server yet; it asks again");
        }
        asked
    };
    let refused = |reason| ServerRunError::JoinRefused {
        member: member.to_owned(),
        reason,
    };
    let answer = retry(PATIENCE, is_over, ask).map_err(refused)?;
    if answer.is_err() && known.is_none() && told.is_none() {
        // The only request was refused, so no server has this number.
        std::fs::remove_file(directory.join(TICKET))?;
        if is_new {
            std::fs::remove_dir(directory)?;
        }
    }
    let join_response: JoinResponse = answer.map_err(refused)?;
    let mut stored = StoredOptions::new(NodeId::new(join_response.id), MemberOrigin::Joined);
    stored.cluster = join_response.cluster;
    stored
        .peers
        .insert(NodeId::new(join_response.peer.id), join_response.peer.address);
    Ok(stored)
}
