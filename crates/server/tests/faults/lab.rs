//! A cluster whose servers can be stopped, replaced and damaged.

use std::collections::{BTreeMap, VecDeque};
use std::io::{Seek, SeekFrom, Write};
use std::path::PathBuf;
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use std::{fs, thread};

use raft_consensus::types::{ClusterId, Configuration, JoinToken, NodeId};
use raft_server::node::Sent;
use raft_server::{
    Begin, Client, Mailbox, Server, ServerError, ServerOptions, Status, TcpLinks, TcpTransport, Transport,
};

use super::machine::{OnDisk, State, Switches, Trouble};
use super::store::{Journal, Troubled};
use crate::common::ports::free_address;
use crate::common::steady;

pub const PATIENCE: Duration = Duration::from_secs(60);

#[track_caller]
pub fn eventually<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(seen) = look() {
            return seen;
        }
        assert!(begun.elapsed() < PATIENCE, "still waiting until {what}");
        thread::sleep(Duration::from_millis(2));
    }
}

pub fn founders(count: u64) -> Begin {
    Begin::Found(Configuration::of_voters((1..=count).map(NodeId::new)))
}

/// The last field has the messages on a slow link, with the times of their arrivals.
struct Pausing(
    TcpTransport,
    u64,
    Arc<Switches>,
    VecDeque<(Instant, ClusterId, Sent)>,
);

impl Transport for Pausing {
    fn follows_cluster(&self) -> bool {
        true
    }

    fn send(&mut self, cluster: ClusterId, sent: Sent) {
        let ends = [self.1, sent.message.get().to.number()];
        let has = |trouble| ends.iter().any(|id| self.2.has(trouble, *id));
        if has(Trouble::SlowLinks) {
            self.3
                .push_back((Instant::now() + Duration::from_millis(80), cluster, sent));
        } else if !has(Trouble::LossyLinks) || fastrand::u8(..4) > 0 {
            self.0.send(cluster, sent);
        }
    }

    fn flush(&mut self) {
        let arrived = self.3.partition_point(|(due, ..)| *due <= Instant::now());
        for (_, cluster, sent) in self.3.drain(..arrived) {
            self.0.send(cluster, sent);
        }
        self.0.flush();
        eventually("the pause ends", || {
            (self.2.paused.load(SeqCst) != self.1).then_some(())
        });
    }
}

/// Implements only `send`. Its links keep the number with which they began.
struct Minimal(Pausing, ClusterId);

impl Transport for Minimal {
    fn send(&mut self, _: ClusterId, sent: Sent) {
        self.0.send(self.1, sent);
        self.0.flush();
    }
}

pub struct Lab {
    /// True for a transport and a store of the application, with only what their traits require.
    pub has_own_parts: bool,
    /// The servers that run.
    pub servers: BTreeMap<u64, Server>,
    pub options: BTreeMap<u64, ServerOptions>,
    pub switches: Arc<Switches>,
    /// The incarnation of the server that has started last.
    pub last_incarnation: AtomicU64,
    /// The mailbox of the server that has started first.
    first_mailbox: OnceLock<Mailbox>,
    template: ServerOptions,
    home: tempfile::TempDir,
}

impl Lab {
    pub fn with(change: impl FnOnce(&mut ServerOptions)) -> Self {
        let mut template = ServerOptions::new(NodeId::new(0), free_address());
        template.election_timeout = Duration::from_millis(300);
        template.heartbeat_interval = Duration::from_millis(30);
        template.gossip_interval = Duration::from_millis(20);
        template.protections.lease = true;
        change(&mut template);
        Self {
            has_own_parts: false,
            servers: BTreeMap::new(),
            options: BTreeMap::new(),
            switches: Arc::default(),
            last_incarnation: AtomicU64::default(),
            first_mailbox: OnceLock::new(),
            template,
            home: tempfile::tempdir().unwrap(),
        }
    }

    pub fn options_of(&mut self, id: u64) -> &mut ServerOptions {
        self.options.entry(id).or_insert_with(|| {
            let mut options = self.template.clone();
            (options.id, options.address) = (NodeId::new(id), free_address());
            options
        })
    }

    pub fn folder(&self, id: u64) -> PathBuf {
        self.home.path().join(id.to_string())
    }

    pub fn machine(&self, id: u64) -> OnDisk {
        OnDisk::open(
            id,
            self.folder(id).with_extension("state"),
            Arc::clone(&self.switches),
        )
    }

    pub fn try_start(&self, id: u64, begin: Begin) -> Result<Server, ServerError> {
        let options = &self.options[&id];
        let links = eventually("the port is free", || TcpLinks::bind(options.address.text()).ok());
        let (folder, machine) = (self.folder(id), self.machine(id));
        let connect = |mailbox: Mailbox| {
            self.last_incarnation.store(mailbox.incarnation.number(), SeqCst);
            self.first_mailbox.get_or_init(|| mailbox.clone());
            Pausing(
                links.open(mailbox),
                id,
                Arc::clone(&self.switches),
                VecDeque::new(),
            )
        };
        if !self.has_own_parts {
            return Server::start(options, begin, &folder, machine, connect);
        }
        let (store, content) = Journal::open(&folder, begin);
        let store = Troubled(store, id, Arc::clone(&self.switches));
        Server::start_with_store(options, store, content, &folder, machine, |mailbox| {
            let cluster = mailbox.cluster;
            Minimal(connect(mailbox), cluster)
        })
    }

    pub fn start(&mut self, id: u64, begin: Begin) {
        self.servers.insert(id, self.try_start(id, begin).unwrap());
    }

    pub fn stop(&mut self, id: u64) {
        self.servers.remove(&id).unwrap().shutdown().unwrap();
    }

    /// Starts some of `count` founders.
    pub fn found(&mut self, ids: &[u64], count: u64) {
        for &id in ids {
            self.options_of(id).peers = (1..=count)
                .map(|peer| (NodeId::new(peer), self.options_of(peer).address.clone()))
                .collect();
            self.start(id, founders(count));
        }
        self.leader();
    }

    /// Founds a cluster of only S1, whose requests don't time out while its disk stalls.
    pub fn found_steady_server(&mut self) {
        self.options_of(1).election_timeout = steady::ELECTION_TIMEOUT;
        self.start(1, founders(1));
        steady::elect(&self.servers[&1], self.first_mailbox.get().unwrap());
    }

    /// Founds a second cluster, whose founders take this server for the third of them.
    pub fn strangers(&self, victim: u64) -> Self {
        let mut other = Self::with(|options| *options = self.template.clone());
        other.has_own_parts = self.has_own_parts;
        let ids: Vec<u64> = (1..).filter(|id| *id != victim).take(2).chain([victim]).collect();
        other.options_of(victim).address = self.options[&victim].address.clone();
        let peer = |id: &u64| (NodeId::new(*id), other.options_of(*id).address.clone());
        let peers: Vec<_> = ids.iter().map(peer).collect();
        for &id in &ids[..2] {
            other.options_of(id).peers.clone_from(&peers);
            other.start(
                id,
                Begin::Found(Configuration::of_voters(peers.iter().map(|(id, _)| *id))),
            );
        }
        other
    }

    /// Adds a voter that knows only the oldest server.
    pub fn join(&mut self) -> u64 {
        let (contact, token) = (self.ids()[0], JoinToken::new(self.options.len() as u64));
        let id = eventually("it is added", || self.servers[&contact].add_server(token).ok());
        self.options_of(id.number()).peers =
            vec![(NodeId::new(contact), self.options[&contact].address.clone())];
        self.start(id.number(), Begin::Join);
        eventually("it is a voter", || self.servers[&contact].promote(id).wait().ok());
        self.common_state();
        id.number()
    }

    pub fn ids(&self) -> Vec<u64> {
        self.servers.keys().copied().collect()
    }

    pub fn clients(&self) -> Vec<Client> {
        self.servers.values().map(Server::client).collect()
    }

    pub fn status(&self, id: u64) -> Status {
        self.servers[&id]
            .status()
            .unwrap_or_else(|_| panic!("S{id}: {:?}", self.servers[&id].ended()))
    }

    pub fn leader(&self) -> u64 {
        eventually("there is a leader", || {
            self.ids()
                .into_iter()
                .find(|&id| self.status(id).leader == Some(NodeId::new(id)))
        })
    }

    /// Commits commands that keep the value.
    pub fn write(&self, count: u64) {
        for _ in 0..count {
            eventually("it is committed", || {
                self.servers[&self.leader()].propose_command("count").wait().ok()
            });
        }
    }

    /// Makes all servers replace their snapshots.
    pub fn compact(&self) {
        self.common_state();
        self.write(3);
        let last = self.status(self.leader()).commit;
        for (&id, server) in &self.servers {
            eventually("the snapshot is written", || {
                server.take_snapshot();
                (self.status(id).snapshot >= last).then_some(())
            });
        }
    }

    /// Flips a bit of the number of commands in the snapshots of all running servers.
    pub fn damage_snapshots(&self) {
        for entry in self
            .ids()
            .into_iter()
            .flat_map(|id| fs::read_dir(self.folder(id)).unwrap())
        {
            let path = entry.unwrap().path();
            // The server can delete an old snapshot at any moment.
            if path.extension().is_some_and(|ending| ending == "snap")
                && let Ok(mut file) = fs::File::options().write(true).open(path)
            {
                file.seek(SeekFrom::End(-5)).unwrap();
                file.write_all(&[1]).unwrap();
            }
        }
    }

    /// Waits until all servers have applied the same entries, and demands equal states.
    pub fn common_state(&self) -> State {
        eventually("all have applied the same", || {
            self.servers[&self.leader()].read("").wait().ok()?;
            let reads: Vec<_> = self
                .servers
                .values()
                .map(|server| server.read_local("").wait().unwrap())
                .collect();
            reads
                .iter()
                .all(|read| read.applied == reads[0].applied)
                .then(|| {
                    let states: Vec<_> = reads.iter().map(|read| State::decode(&read.answer)).collect();
                    assert!(states.iter().all(|state| *state == states[0]), "{states:?}");
                    states[0]
                })
        })
    }
}
