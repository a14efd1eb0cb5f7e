//! The process of a server of the key-value service: its folder, its start, and its end.

pub mod demo;
mod error;
mod folder;
pub mod join;
mod leaderless;
pub mod output;
pub mod recovery;
pub mod running;
pub mod stored;
mod token;

use std::net::ToSocketAddrs;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{io, thread};

use raft_consensus::types::Address;
use raft_server::{MutualTls, PlainTcp, check_link_address, is_wildcard};

pub use self::error::{AddressError, ServeError, ServerRunError, SetupError};
use self::stored::StoredOptions;
pub use self::token::{read_server_token, read_token};

/// Base port for links between servers. The port of S1 is one higher.
pub const LISTEN_PORT: u16 = 7100;
/// Base port for HTTP. The port of S1 is one higher.
pub const HTTP_PORT: u16 = 8100;

/// Name of the subfolder with Raft's data, inside the server's folder.
const DATA_FOLDER: &str = "raft";

/// Maximum time to leave the cluster. [`raft_server::Client::remove`] retries for this long.
pub const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Parses a `HOST:PORT` address that other servers will connect to.
pub fn parse_link_address(text: &str) -> Result<Address, AddressError> {
    let (host, port) = text
        .rsplit_once(':')
        .ok_or_else(|| AddressError::NoPort(text.to_owned()))?;
    if host.is_empty() || port.parse::<u16>().is_err() {
        return Err(AddressError::Malformed(text.to_owned()));
    }
    Address::new(text).ok_or(AddressError::Characters)
}

/// Binds an address. If that fails and `may_change_port`, binds any free port of the same host.
///
/// The kind of the error does not matter: a port that Windows reserves gives `PermissionDenied`. Looking for a
/// free port in advance would leave time for another program to take it.
fn bind_port_or_another<T>(
    address: &str,
    may_change_port: bool,
    bind: impl Fn(&str) -> io::Result<T>,
) -> io::Result<T> {
    match bind(address) {
        Err(_) if may_change_port => bind(&replace_port(address, 0)),
        result => result,
    }
}

/// Keeps a host name, because a certificate contains it.
fn replace_port(address: &str, port: u16) -> String {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    format!("{host}:{port}")
}

/// The secret and the certificates of a server.
pub struct Credentials {
    pub token: Option<String>,
    tls: Option<MutualTls>,
}

/// Checks everything about the options that does not depend on other servers, and loads the credentials
/// that they name. `directory` is the folder of the server.
pub fn check_options_and_load_secrets(
    stored: &StoredOptions,
    directory: &Path,
) -> Result<Credentials, SetupError> {
    let listen = stored.listen.as_deref().unwrap_or_default();
    let http = stored.http.as_deref().unwrap_or_default();

    let token_file = stored.token_file.as_deref();
    let token = token_file
        .map(|path| read_server_token(path, directory))
        .transpose()?;
    if stored.private_reads == Some(true) && token.is_none() {
        return Err(SetupError::PrivateWithoutToken);
    }

    // Other computers may only reach a port that is protected, or that the user has opened on purpose.
    listen
        .to_socket_addrs()
        .map_err(|source| unknown_host_error(listen, source))?;
    if stored.is_loopback_only() {
        // The server would refuse these, too, but only after it has joined its cluster.
        let peers = stored.peers.values().map(String::as_str);
        for address in [listen, stored.announced_address()].into_iter().chain(peers) {
            check_link_address(&PlainTcp, address).map_err(|error| SetupError::OpenLinks(error.address))?;
        }
    }
    if is_wildcard(listen) && stored.address.is_none() {
        return Err(SetupError::NoOwnAddress(listen.to_owned()));
    }
    if !is_loopback(http)? && token.is_none() {
        return Err(SetupError::OpenHttp(http.to_owned()));
    }

    let tls = stored.tls.as_deref().map(read_tls).transpose()?;
    if let (Some(tls), Some(folder)) = (&tls, &stored.tls) {
        let announced_address = parse_link_address(stored.address.as_deref().unwrap_or(listen))?;
        tls.check(&announced_address)
            .map_err(|source| SetupError::Certificate {
                folder: folder.clone(),
                source,
            })?;
    }
    Ok(Credentials { token, tls })
}

/// Returns the error for an address on which the server can't listen.
fn listen_error(option: &'static str, address: &str, source: io::Error) -> ServerRunError {
    ServerRunError::Listen {
        option,
        address: address.to_owned(),
        source,
    }
}

/// Returns the error for a file that an option names.
fn file_error(path: &Path, source: io::Error) -> SetupError {
    SetupError::File {
        path: path.to_owned(),
        source,
    }
}

/// Returns true if only programs on this computer can reach the address.
fn is_loopback(address: &str) -> Result<bool, SetupError> {
    raft_server::is_loopback(address).map_err(|source| unknown_host_error(address, source))
}

fn unknown_host_error(address: &str, source: io::Error) -> SetupError {
    SetupError::UnknownHost {
        address: address.to_owned(),
        source,
    }
}

fn read_tls(folder: &Path) -> Result<MutualTls, SetupError> {
    let read = |name: &str| {
        let path = folder.join(name);
        std::fs::read(&path).map_err(|error| file_error(&path, error))
    };
    let authority = read("authority.pem")?;
    let certificate = read("server.pem")?;
    let key = read("server.key")?;
    MutualTls::new(&authority, &certificate, &key).map_err(|error| file_error(folder, error))
}

/// Repeats a request until it succeeds, the time is up, or the program has to stop.
fn retry_until_timeout<T>(
    timeout: Duration,
    must_stop: &AtomicBool,
    mut attempt: impl FnMut() -> Result<T, String>,
) -> Result<T, String> {
    const PAUSE: Duration = Duration::from_millis(100);

    let started = Instant::now();
    loop {
        match attempt() {
            Err(_) if started.elapsed() < timeout && !must_stop.load(Ordering::Acquire) => {
                thread::sleep(PAUSE);
            }
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn port_in_use_is_replaced_only_if_that_is_allowed() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let taken = taken.local_addr().unwrap();
        let bind = |may_change_port| {
            bind_port_or_another(&taken.to_string(), may_change_port, |address| {
                TcpListener::bind(address)
            })
        };

        let other = bind(true).unwrap().local_addr().unwrap();

        assert_eq!(other.ip(), taken.ip());
        assert_ne!(other.port(), taken.port());
        assert_eq!(bind(false).unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }

    #[test]
    fn reserved_port_is_replaced_like_one_in_use() {
        let bind = |address: &str| match address {
            "127.0.0.1:7101" => Err(io::ErrorKind::PermissionDenied.into()),
            other => Ok(other.to_owned()),
        };

        assert_eq!(
            bind_port_or_another("127.0.0.1:7101", true, bind).unwrap(),
            "127.0.0.1:0"
        );

        let refusal = bind_port_or_another("127.0.0.1:7101", false, bind).unwrap_err();
        let text = listen_error("--listen", "127.0.0.1:7101", refusal).to_string();
        assert!(text.ends_with("another port with --listen"), "{text}");
    }
}
