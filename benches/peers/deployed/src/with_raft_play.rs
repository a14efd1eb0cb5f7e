//! raft-play: a `Typed` machine behind a `Handle`.
//!
//! The servers start as in `TcpCluster::start`, which itself can neither bind port 0 nor turn snapshots off.

use std::path::Path;
use std::time::{Duration, Instant};

use peers_common::Args;
use raft_server::consensus::{Compaction, RoleName};
use raft_server::types::{Address, Configuration, LogIndex, NodeId, Term};
use raft_server::{
    Begin, Handle, Machine, MutualTls, PlainTcp, Server, ServerOptions, StreamLayer, TcpLinks, Typed,
};

use crate::{Caller, Cluster, Command, PATIENCE, Store};

/// The switches that the driver of openraft lacks.
pub const OWN_OPTIONS: [&str; 3] = ["at-follower", "tls", "snapshots"];

impl Machine for Store {
    type Command = Command;
    type Answer = u64;

    fn apply(&mut self, command: Command) -> u64 {
        self.execute(command)
    }
}

impl Caller for Handle<Store> {
    async fn write(&self, command: Command) -> u64 {
        self.execute(command).await.unwrap()
    }

    async fn read_revision(&self) -> u64 {
        self.read(|store| store.revision).await.unwrap()
    }
}

pub struct Servers {
    /// The server of the callers is first.
    servers: Vec<Server>,
    term: Term,
    has_snapshots: bool,
}

impl Servers {
    pub async fn start(directory: &Path, args: &Args) -> Self {
        let [is_at_follower, has_tls, has_snapshots] = OWN_OPTIONS.map(|name| args.opt_bool(name, false));
        let mut servers = if has_tls {
            start_servers(directory, args.nodes, has_snapshots, &load_test_certificates())
        } else {
            start_servers(directory, args.nodes, has_snapshots, &PlainTcp)
        };

        let begun = Instant::now();
        loop {
            let statuses = servers.iter().map(|server| server.status().unwrap());
            if let Some((leader, status)) = statuses
                .enumerate()
                .find(|(_, status)| status.role == RoleName::Leader)
            {
                servers.swap(usize::from(is_at_follower), leader);
                return Self {
                    servers,
                    term: status.term,
                    has_snapshots,
                };
            }
            assert!(begun.elapsed() < PATIENCE, "no leader");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

fn load_test_certificates() -> MutualTls {
    MutualTls::new(
        include_bytes!("../../../../crates/server/tests/tls/authority.pem"),
        include_bytes!("../../../../crates/server/tests/tls/server.pem"),
        include_bytes!("../../../../crates/server/tests/tls/server.key"),
    )
    .unwrap()
}

fn start_servers(
    directory: &Path,
    count: usize,
    has_snapshots: bool,
    layer: &(impl StreamLayer + Clone),
) -> Vec<Server> {
    let ids = (1..=count as u64).map(NodeId::new);
    let links: Vec<_> = (0..count)
        .map(|_| TcpLinks::with_layer("127.0.0.1:0", layer.clone()).unwrap())
        .collect();
    let addresses = links
        .iter()
        .map(|links| Address::new(&links.local_address().to_string()).unwrap());
    let members: Vec<_> = ids.clone().zip(addresses).collect();

    let mut servers = Vec::new();
    for ((id, address), links) in members.iter().cloned().zip(links) {
        let mut options = ServerOptions::new(id, address);
        options.peers = members.iter().filter(|(peer, _)| *peer != id).cloned().collect();
        options.auto_promote = true;
        if !has_snapshots {
            options.limits.compaction = Compaction::of(None, None, options.limits.compaction.retain);
        }

        let begin = Begin::Found(Configuration::of_voters(ids.clone()));
        let folder = directory.join(format!("s{}", id.number()));
        let machine = Typed::<Store>::default();
        servers
            .push(Server::start(&options, begin, &folder, machine, |mailbox| links.open(mailbox)).unwrap());
    }
    servers
}

impl Cluster for Servers {
    fn caller(&self) -> impl Caller {
        self.servers[0].handle::<Store>().unwrap()
    }

    async fn revisions(&self) -> Vec<u64> {
        let mut revisions = Vec::new();
        for server in &self.servers {
            // The closure gets this server's own state.
            let handle = server.handle::<Store>().unwrap().with_timeout(PATIENCE);
            revisions.push(handle.read_revision().await);

            let status = server.status().unwrap();
            assert_eq!(status.term, self.term, "an election happened");
            if !self.has_snapshots {
                assert_eq!(status.snapshot, LogIndex::GENESIS, "a snapshot was taken");
            }
        }
        revisions
    }
}
