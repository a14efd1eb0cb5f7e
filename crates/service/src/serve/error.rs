//! Errors of a server's process.

use std::io;
use std::path::PathBuf;

use raft_consensus::types::{Address, NodeId};
use raft_play_files::save::SaveError;
use raft_server::{BeginError, ServerError};

use super::token::LONGEST_SECRET;

type ErrorCause = Box<dyn std::error::Error + Send + Sync>;

/// Why a server can't start, or has stopped.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    #[error(transparent)]
    Setup(#[from] SetupError),
    #[error(transparent)]
    Run(#[from] ServerRunError),
    /// The options of the server can't be stored.
    #[error(transparent)]
    Save(#[from] SaveError),
    /// The output, a file or a process has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Why a text is not the address of a server.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("`{0}` has no port; write HOST:PORT")]
    NoPort(String),
    #[error("`{0}` is not an address; write HOST:PORT")]
    Malformed(String),
    #[error("an address has at most {} visible ASCII characters", Address::LONGEST)]
    Characters,
}

/// The options can't work, or do not fit the folder or the cluster. The user must change the command.
#[derive(Debug, thiserror::Error)]
pub enum SetupError {
    // The options alone.
    #[error(transparent)]
    Address(#[from] AddressError),
    #[error("`{address}` is not an address: {source}")]
    UnknownHost { address: String, source: io::Error },
    #[error("--private-reads needs --token-file")]
    PrivateWithoutToken,
    #[error(
        "{0} is not a loopback address, so the links can involve other computers; add --tls to encrypt them, \
         or --trust-network if you trust everybody in this network"
    )]
    OpenLinks(String),
    #[error(
        "--listen {0} means every address of this computer; add --address with the one that other servers \
         can reach"
    )]
    NoOwnAddress(String),
    #[error(
        "--http {0} accepts requests from other computers; add --token-file, so that not everybody can \
         read the data"
    )]
    OpenHttp(String),

    // The files that the options name.
    /// A secret, a certificate or a backup can't be read.
    #[error("{}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    #[error("{}: the secret must have at least 16 characters", .0.display())]
    ShortSecret(PathBuf),
    #[error(
        "{}: clients can't send this secret in an HTTP header. Write one line of at most {LONGEST_SECRET} \
         printable ASCII characters",
        .0.display()
    )]
    UnsendableSecret(PathBuf),
    #[error("{}: other servers would refuse this certificate: {source}. Replace server.pem and server.key", folder.display())]
    Certificate { folder: PathBuf, source: io::Error },

    // The folder of the server.
    #[error("name a folder for the files with --data-dir")]
    NoFolder,
    #[error("{} contains a server; restore into an empty folder", .0.display())]
    FolderInUse(PathBuf),
    #[error("{} is not a file of the server; move it elsewhere, and restore again", .0.display())]
    UserFileInData(PathBuf),
    #[error("{} contains no server that has run", .0.display())]
    NothingToRecover(PathBuf),
    #[error(
        "{} contains {id} of another cluster: number {stored}, not {asked}. Choose an empty folder, or leave \
         out --join",
        directory.display()
    )]
    OtherCluster {
        directory: PathBuf,
        id: NodeId,
        stored: u64,
        asked: u64,
    },

    // The cluster to join.
    #[error("the reads of this cluster are private, so leave out --private-reads=false")]
    ClusterIsPrivate,
    #[error(
        "the links of this cluster are encrypted. Add --tls DIR to `raft-play serve --join`: a folder with \
         authority.pem of this cluster and a certificate for this server"
    )]
    ClusterIsEncrypted,
    #[error("the links of this cluster are not encrypted, so leave out --tls")]
    ClusterIsPlain,
    #[error(
        "the servers of this cluster link only within their computer, so they would not send to {0}. Give this \
         server a loopback address with --listen, or restart them with --trust-network"
    )]
    ClusterIsLoopbackOnly(String),
    #[error("other computers can't reach this server at {0}; add --listen with its address in the network")]
    OnlyLocal(String),
    #[error(
        "can't open an encrypted link to the server at {address}: {source}. Both servers need certificates \
         of the same authority"
    )]
    Handshake { address: Address, source: io::Error },
    #[error(
        "the member {id} has the address {address}. If {id} still has its folder, start it with that --data-dir. \
         Otherwise remove {id} with this command, on the computer that it names. Then join again:\n  {removal}"
    )]
    AddressOfMember {
        id: NodeId,
        address: Address,
        removal: String,
    },
}

/// A port, the disk or the cluster has failed, although the command may be right.
#[derive(Debug, thiserror::Error)]
pub enum ServerRunError {
    // Starting.
    #[error("can't listen on {address}: {source}{}", port_advice(option, source))]
    Listen {
        option: &'static str,
        address: String,
        source: io::Error,
    },
    /// The stored options can't be read or written.
    #[error("{}: {reason}", path.display())]
    StoredOptions { path: PathBuf, reason: String },
    #[error("{}", explain_start_error(.0))]
    NotStarted(#[source] Box<ServerError>),
    #[error(transparent)]
    Metrics(ErrorCause),
    #[error(transparent)]
    Recovery(ErrorCause),

    // The cluster to join.
    #[error("can't join the cluster at {member}: {reason}")]
    JoinRefused { member: String, reason: String },
    #[error(
        "the server at {member} needs the secret of its cluster, so add --token-file FILE. If it belongs to \
         another cluster than you meant, correct --join"
    )]
    SecretMissing { member: String },
    #[error(
        "can't reach the cluster at {member}: {reason}. Compare the address with the one on the other \
         computer. Its firewall must allow connections to this port. Any other server of the cluster will \
         do, too"
    )]
    Unreachable { member: String, reason: String },
    #[error(
        "can't open a link to the server at {address}: {source}. Its firewall must allow connections to this \
         port"
    )]
    NoLink { address: String, source: io::Error },

    // Stopping.
    #[error(
        "{id} has stopped, because its files in {} were moved or deleted. If a folder was renamed, start it \
         with the new --data-dir. Otherwise it has lost what it acknowledged, so remove it from the cluster, \
         and --join a new server",
        directory.display()
    )]
    FilesLost { id: NodeId, directory: PathBuf },
    #[error("{id} has failed: {source}")]
    Failed { id: NodeId, source: ErrorCause },
    #[error("{id} can't leave the cluster: {reason}")]
    StillMember { id: NodeId, reason: String },

    // The processes of `--demo`.
    #[error("S{id} does not start: {reason}")]
    NotReady { id: u64, reason: String },
    #[error("no server is left")]
    NoServerLeft,
}

fn port_advice(option: &str, error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::AddrInUse => {
            format!(". Stop the program that uses it, or choose another port with {option}")
        }
        io::ErrorKind::PermissionDenied => {
            format!(". The system reserves it, so choose another port with {option}")
        }
        _ => String::new(),
    }
}

/// Explains why a server does not start, in terms of the command line. The library's advice is for
/// programmers.
fn explain_start_error(error: &ServerError) -> String {
    let (directory, source) = match error {
        ServerError::Begin { directory, source } => (directory, source),
        ServerError::UnprotectedLink(link) => return SetupError::OpenLinks(link.address.clone()).to_string(),
        _ => return error.to_string(),
    };
    let reason = match source {
        BeginError::Empty(node) => format!(
            "there is no data of {node} to continue from. Remove {node} from its cluster, and start a new \
             server with --join and an empty folder. If it was the only one, use --found with an empty \
             folder, and --restore for a backup"
        ),
        BeginError::OtherOrigin { node, stored, asked } => format!(
            "{node} is {stored}, not {asked}. Start it with the options of its first start, or use an empty folder"
        ),
        BeginError::Configuration {
            node, configuration, ..
        } => {
            format!("{node} can't found the cluster {configuration}. Check --id and --peer, or use --join")
        }
        BeginError::Io(_) | BeginError::Log(_) | BeginError::Exists(_) | BeginError::Lost { .. } => {
            source.to_string()
        }
    };
    format!("{}: {reason}", directory.display())
}
