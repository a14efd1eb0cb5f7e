//! Founds a cluster, restarts a server, and then replaces it by a new one.

use std::path::Path;
use std::time::{Duration, Instant};

use raft_server::machine::KeyValue;
use raft_server::types::{Address, Configuration, JoinToken, NodeId};
use raft_server::{AskError, Begin, LocalNetwork, Server, ServerError, ServerOptions};

fn start(id: NodeId, begin: Begin, home: &Path, network: &LocalNetwork) -> Result<Server, ServerError> {
    let address = |id: u64| Address::new(&format!("s{id}")).expect("letters and digits");
    let own = address(id.number());
    let mut options = ServerOptions::new(id, own.clone());
    options.peers = (1..=3).map(|peer| (NodeId::new(peer), address(peer))).collect();
    let directory = home.join(own.to_string());
    Server::start(&options, begin, &directory, KeyValue::default(), |mailbox| {
        network.connect(own, mailbox);
        network.clone()
    })
}

/// Asks again while the cluster elects a leader, and if an answer was lost. Membership changes can be
/// repeated: if the first one has succeeded, the next answer is `Changed::Before`.
fn retry<T>(ask: impl Fn() -> Result<T, AskError>) -> Result<T, AskError> {
    let end = Instant::now() + Duration::from_secs(10);
    loop {
        let result = ask();
        if result.is_ok() || Instant::now() > end {
            return result;
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let home = tempfile::tempdir()?;
    let network = LocalNetwork::new();

    // Found. All founders get the same configuration.
    let founders = Configuration::of_voters([1, 2, 3].map(NodeId::new));
    let found = |id| {
        start(
            NodeId::new(id),
            Begin::Found(founders.clone()),
            home.path(),
            &network,
        )
    };
    let (first, second, third) = (found(1)?, found(2)?, found(3)?);
    retry(|| first.propose_command("x=1").wait())?;

    // Continue.
    third.shutdown()?;
    let third = start(NodeId::new(3), Begin::Continue, home.path(), &network)?;

    // Replace S3, whose disk has failed. The cluster gives the new server its id.
    third.shutdown()?;
    retry(|| first.remove(NodeId::new(3)).wait())?;
    let token = JoinToken::new(fastrand::u64(..)); // new for each server, and the same in every retry
    let id = retry(|| first.add_server(token))?;
    let fourth = start(id, Begin::Join, home.path(), &network)?;
    retry(|| first.promote(id).wait())?; // when it has caught up

    for server in [fourth, second, first] {
        server.shutdown()?;
    }
    Ok(())
}
