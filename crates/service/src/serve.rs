//! The process of a server of the key-value service: its folder, its start, and its end.

pub(crate) mod demo;
mod folder;
pub(crate) mod join;
pub(crate) mod output;
pub(crate) mod recovery;
pub(crate) mod running;
pub(crate) mod stored;

use std::io;
use std::net::{SocketAddr, TcpListener, ToSocketAddrs};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use self::stored::Stored;
use crate::error::CliError;
use crate::server::{BeginError, MutualTls, ServerError};
use crate::types::Address;

/// Base port for links between servers. The port of S1 is one higher.
pub(crate) const LISTEN_PORT: u16 = 7100;
/// Base port for HTTP. The port of S1 is one higher.
pub(crate) const HTTP_PORT: u16 = 8100;

/// Folder with the log, in the folder of the service.
const DATA: &str = "raft";

/// Maximum time to leave the cluster.
pub(crate) const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Parses an address. Other servers must be able to use it.
pub(crate) fn checked_address(text: &str) -> Result<Address, String> {
    let (host, port) = text
        .rsplit_once(':')
        .ok_or_else(|| format!("`{text}` has no port; write HOST:PORT"))?;
    if host.is_empty() || port.parse::<u16>().is_err() {
        return Err(format!("`{text}` is not an address; write HOST:PORT"));
    }
    Address::new(text).ok_or_else(|| {
        format!(
            "an address has at most {} visible ASCII characters",
            Address::LONGEST
        )
    })
}

/// Returns the address, or the same host with another port if a program uses this one.
pub(crate) fn with_free_port(address: String) -> String {
    let is_used = |error: io::Error| error.kind() == io::ErrorKind::AddrInUse;
    if !TcpListener::bind(&address).is_err_and(is_used) {
        return address;
    }
    let Ok(mut free) = address.parse::<SocketAddr>() else {
        return address;
    };
    free.set_port(0);
    let free = TcpListener::bind(free).and_then(|free| free.local_addr());
    free.map_or(address, |free| free.to_string())
}

/// The secret and the certificates of a server.
pub(crate) struct Checked {
    pub(crate) token: Option<String>,
    tls: Option<MutualTls>,
}

/// Checks everything about the options that does not depend on other servers.
pub(crate) fn check(stored: &Stored) -> Result<Checked, CliError> {
    let (listen, http) = (
        stored.listen.as_deref().unwrap_or_default(),
        stored.http.as_deref().unwrap_or_default(),
    );
    let token = stored.token_file.as_deref().map(read_token).transpose()?;
    if stored.private_reads && token.is_none() {
        return Err(CliError::Usage("--private-reads needs --token-file".to_owned()));
    }
    let everywhere = listen
        .parse::<SocketAddr>()
        .is_ok_and(|listen| listen.ip().is_unspecified());
    if !is_loopback(listen)? && !stored.trust_network && stored.tls.is_none() {
        return Err(CliError::Usage(format!(
            "--listen {listen} accepts links from other computers; add --tls to encrypt them, \
             or --trust-network if you trust everybody in this network"
        )));
    }
    if everywhere && stored.address.is_none() {
        return Err(CliError::Usage(format!(
            "--listen {listen} means every address of this computer; add --address with the one that \
             other servers can reach"
        )));
    }
    if !is_loopback(http)? && token.is_none() {
        return Err(CliError::Usage(format!(
            "--http {http} accepts requests from other computers; add --token-file, so that not everybody can change data"
        )));
    }
    let tls = stored.tls.as_deref().map(read_tls).transpose()?;
    if let (Some(tls), Some(folder)) = (&tls, &stored.tls) {
        let own = checked_address(stored.address.as_deref().unwrap_or(listen)).map_err(CliError::Usage)?;
        tls.check(&own).map_err(|error| {
            CliError::Usage(format!(
                "{}: other servers would refuse this certificate: {error}",
                folder.display()
            ))
        })?;
    }
    Ok(Checked { token, tls })
}

/// The error about an address on which the server can't listen.
fn unusable(option: &str, address: &str, error: &io::Error) -> CliError {
    let advice = if error.kind() == io::ErrorKind::AddrInUse {
        format!(". Stop the program that uses it, or choose another port with {option}")
    } else {
        String::new()
    };
    CliError::Serve(format!("can't listen on {address}: {error}{advice}"))
}

/// Returns true if only programs on this computer can reach the address.
fn is_loopback(address: &str) -> Result<bool, CliError> {
    let unknown = |error: io::Error| CliError::Usage(format!("`{address}` is not an address: {error}"));
    let mut hosts = address.to_socket_addrs().map_err(unknown)?;
    Ok(hosts.all(|host: SocketAddr| host.ip().is_loopback()))
}

fn read_tls(folder: &Path) -> Result<MutualTls, CliError> {
    let wrong = |path: &Path, error: io::Error| CliError::Usage(format!("{}: {error}", path.display()));
    let read = |name: &str| {
        let path = folder.join(name);
        std::fs::read(&path).map_err(|error| wrong(&path, error))
    };
    let (authority, certificate, key) = (read("authority.pem")?, read("server.pem")?, read("server.key")?);
    MutualTls::new(&authority, &certificate, &key).map_err(|error| wrong(folder, error))
}

pub(crate) fn read_token(path: &Path) -> Result<String, CliError> {
    let text = std::fs::read_to_string(path)
        .map_err(|error| CliError::Usage(format!("{}: {error}", path.display())))?;
    let token = text.trim_start_matches('\u{feff}').trim();
    if token.len() < 16 {
        return Err(CliError::Usage(format!(
            "{}: the secret must have at least 16 characters",
            path.display()
        )));
    }
    Ok(token.to_owned())
}

/// Repeats a request until it succeeds, the time is up, or the program has to stop.
fn retry<T>(
    patience: Duration,
    is_over: &AtomicBool,
    mut attempt: impl FnMut() -> Result<T, String>,
) -> Result<T, String> {
    let begun = Instant::now();
    loop {
        match attempt() {
            Err(_) if begun.elapsed() < patience && !is_over.load(Ordering::Acquire) => {
                thread::sleep(Duration::from_millis(100));
            }
            result => return result,
        }
    }
}

/// Says why a server does not start. The library's own advice is for programmers.
fn not_started(error: &ServerError) -> CliError {
    let ServerError::Begin { directory, source } = error else {
        return CliError::Serve(error.to_string());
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
    CliError::Serve(format!("{}: {reason}", directory.display()))
}
