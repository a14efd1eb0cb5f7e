//! Founds a cluster, restarts a server, and then replaces it by a new one.

use std::path::Path;
use std::time::Duration;

use raft_server::machine::KeyValue;
use raft_server::types::{Address, Configuration, JoinToken, NodeId};
use raft_server::{Begin, LocalNetwork, Server, ServerError, ServerOptions, SessionClient};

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
    SessionClient::new(vec![first.client()], Duration::from_secs(10)).propose("x=1")?;

    // Continue.
    third.shutdown()?;
    let third = start(NodeId::new(3), Begin::Continue, home.path(), &network)?;

    // Replace S3, whose disk has failed. The cluster gives the new server its id.
    third.shutdown()?;
    first.remove(NodeId::new(3)).wait()?; // each change retries, for example during an election
    let token = JoinToken::new(fastrand::u64(..)); // new for each server
    let id = first.add_server(token)?;
    let fourth = start(id, Begin::Join, home.path(), &network)?;
    first.promote(id).wait()?; // when it has caught up

    for server in [fourth, second, first] {
        server.shutdown()?;
    }
    Ok(())
}
