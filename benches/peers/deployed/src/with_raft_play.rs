//! raft-play: a `Typed` machine behind a `Handle`.
//!
//! The servers start as in `TcpCluster::start`, which itself can neither bind port 0 nor turn snapshots off.

use std::path::Path;
use std::time::{Duration, Instant};

use raft_server::consensus::{Compaction, RoleName};
use raft_server::types::{Address, Configuration, LogIndex, NodeId, Term};
use raft_server::{Begin, Handle, Machine, Server, ServerOptions, TcpLinks, Typed};

use crate::{Cluster, Command, PATIENCE, SERVERS, Store, Writer};

impl Machine for Store {
    type Command = Command;
    type Answer = u64;

    fn apply(&mut self, command: Command) -> u64 {
        self.execute(command)
    }
}

impl Writer for Handle<Store> {
    async fn write(&self, command: Command) -> u64 {
        self.execute(command).await.unwrap()
    }
}

pub struct Servers {
    /// The leader is first.
    servers: Vec<Server>,
    term: Term,
}

impl Servers {
    pub async fn start(directory: &Path) -> Self {
        let ids = SERVERS.map(NodeId::new);
        let links = ids.map(|_| TcpLinks::bind("127.0.0.1:0").unwrap());
        let addresses = links
            .each_ref()
            .map(|links| Address::new(&links.local_address().to_string()).unwrap());

        let mut servers = Vec::new();
        for ((id, links), address) in ids.into_iter().zip(links).zip(addresses.clone()) {
            let mut options = ServerOptions::new(id, address);
            options.peers = ids
                .into_iter()
                .zip(addresses.clone())
                .filter(|(peer, _)| *peer != id)
                .collect();
            options.auto_promote = true;
            options.limits.compaction = Compaction::of(None, None, options.limits.compaction.retain);

            let begin = Begin::Found(Configuration::of_voters(ids));
            let folder = directory.join(format!("s{}", id.number()));
            let machine = Typed::<Store>::default();
            servers.push(
                Server::start(&options, begin, &folder, machine, |mailbox| links.open(mailbox)).unwrap(),
            );
        }

        let begun = Instant::now();
        loop {
            let statuses = servers.iter().map(|server| server.status().unwrap());
            if let Some((leader, status)) = statuses
                .enumerate()
                .find(|(_, status)| status.role == RoleName::Leader)
            {
                servers.swap(0, leader);
                return Self {
                    servers,
                    term: status.term,
                };
            }
            assert!(begun.elapsed() < PATIENCE, "no leader");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

impl Cluster for Servers {
    fn writer(&self) -> impl Writer {
        self.servers[0].handle::<Store>().unwrap()
    }

    async fn revisions(&self) -> Vec<u64> {
        let mut revisions = Vec::new();
        for server in &self.servers {
            // The closure gets this server's own state.
            let handle = server.handle::<Store>().unwrap().with_timeout(PATIENCE);
            revisions.push(handle.read(|store| store.revision).await.unwrap());

            let status = server.status().unwrap();
            assert_eq!(status.term, self.term, "an election happened");
            assert_eq!(status.snapshot, LogIndex::GENESIS, "a snapshot was taken");
        }
        revisions
    }
}
