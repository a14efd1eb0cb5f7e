//! Three servers on this computer, with encrypted links. Each proves with a certificate that it
//! belongs to the cluster. A server with a certificate of another authority is refused.
//!
//! ```text
//! cargo run --release -p raft-server --features tls --example mutual_tls
//! ```
//!
//! The certificates in `tests/tls` are for tests only, because everybody knows their private keys.
//! `docs/OPERATIONS.md` shows how to create your own.

use std::error::Error;
use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use raft_server::machine::KeyValue;
use raft_server::types::{Address, Configuration, NodeId};
use raft_server::{Begin, MutualTls, Server, ServerOptions, TcpLinks};

fn main() -> Result<(), Box<dyn Error>> {
    let certificates = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tls");
    for line in story(&certificates)? {
        println!("{line}");
    }
    Ok(())
}

/// Runs the example with the certificates in a folder, and returns its output, line by line.
pub fn story(certificates: &Path) -> Result<Vec<String>, Box<dyn Error>> {
    let directory = tempfile::tempdir()?;
    // The third server has a certificate of another authority.
    let layers = [
        read_certificates(certificates, "server")?,
        read_certificates(certificates, "server")?,
        read_certificates(certificates, "stranger")?,
    ];
    let mut links = Vec::new();
    for layer in layers {
        links.push(TcpLinks::with_layer("127.0.0.1:0", layer)?);
    }
    let addresses: Vec<SocketAddr> = links.iter().map(TcpLinks::local_address).collect();
    let mut servers = Vec::new();
    for (links, number) in links.into_iter().zip(1..) {
        servers.push(start(number, links, &addresses, directory.path())?);
    }
    let mut story = Vec::new();

    let (member, stranger) = (&servers[0], &servers[2]);
    wait_until("S1 and S2 elect a leader", || {
        member.propose_command("x=1").wait().is_ok()
    })?;
    story.push("x=1 is on the disks of S1 and S2".to_owned());
    wait_until("S1 refuses S3", || {
        let status = member.status();
        status.is_ok_and(|status| status.unreachable.contains_key(&stranger.id()))
    })?;
    let answer = stranger.read_local("x").wait()?.answer;
    story.push(format!(
        "S3 was refused, and its value of x is: {}",
        answer.escape_ascii()
    ));
    for server in servers {
        server.shutdown()?;
    }
    Ok(story)
}

/// Repeats a request until it succeeds, for up to 30 seconds.
fn wait_until(what: &str, mut succeeds: impl FnMut() -> bool) -> Result<(), Box<dyn Error>> {
    let begun = Instant::now();
    while !succeeds() {
        if begun.elapsed() > Duration::from_secs(30) {
            return Err(format!("still waiting until {what}").into());
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    Ok(())
}

/// Reads the certificate of the authority, and the certificate and the private key of a server.
fn read_certificates(directory: &Path, name: &str) -> Result<MutualTls, Box<dyn Error>> {
    let read = |file: &str| std::fs::read(directory.join(file));
    let (certificate, key) = (read(&format!("{name}.pem"))?, read(&format!("{name}.key"))?);
    Ok(MutualTls::new(&read("authority.pem")?, &certificate, &key)?)
}

fn start(
    number: u64,
    links: TcpLinks<MutualTls>,
    addresses: &[SocketAddr],
    directory: &Path,
) -> Result<Server, Box<dyn Error>> {
    let ids = || (1..).map(NodeId::new).zip(addresses);
    let address = |address: &SocketAddr| Address::new(&address.to_string()).ok_or("no address");
    let id = NodeId::new(number);
    let mut options = ServerOptions::new(id, address(&links.local_address())?);
    for (other, of_other) in ids().filter(|(other, _)| *other != id) {
        options.peers.push((other, address(of_other)?));
    }
    let founders = Configuration::of_voters(ids().map(|(id, _)| id));
    let directory = directory.join(id.to_string());
    // This cluster is always new. A server that has run before needs `Begin::Continue`.
    let server = Server::start(
        &options,
        Begin::Found(founders),
        &directory,
        KeyValue::default(),
        |mailbox| links.open(mailbox),
    )?;
    Ok(server)
}
