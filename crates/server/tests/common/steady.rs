//! Clusters whose leader stays, even if a disk or the scheduler stalls for seconds.
//!
//! A stall of one election timeout deposes a leader, and requests time out after a few. So these
//! servers have a long timeout. Tests don't wait for it, because [`elect`] starts the first election.
//!
//! A test that needs further elections keeps a short timeout, and must retry its requests.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use raft_consensus::RoleName;
use raft_consensus::durable::simulation::restore_held_value;
use raft_consensus::durable::{Driver, Outbound};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{
    Address, AppendEntries, Entries, Envelope, Incarnation, LogIndex, LogPosition, Message, NodeId, Round,
    Term, TimeoutNow, WriteSequence,
};
use raft_server::machine::StateMachine;
use raft_server::{Begin, Cluster, LocalNetwork, Mailbox, Server, ServerError, ServerOptions, Status};

/// Requests time out after four election timeouts, which is still less than [`PATIENCE`].
pub const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// Timeout for operations that should succeed.
const PATIENCE: Duration = Duration::from_secs(60);

/// Time for the first attempt at an election. It doubles with each further attempt.
const FIRST_ATTEMPT_TIMEOUT: Duration = Duration::from_millis(200);

/// A network in which a server can stop hearing the others.
#[derive(Default)]
pub struct Network {
    links: LocalNetwork,
    mailboxes: BTreeMap<NodeId, (Address, Mailbox)>,
}

impl Network {
    /// Adds a server that is starting, and returns its transport.
    pub fn connect(&mut self, options: &ServerOptions, mailbox: Mailbox) -> LocalNetwork {
        self.mailboxes
            .insert(options.id, (options.address.clone(), mailbox));
        self.heal(options.id);
        self.links.clone()
    }

    /// Drops all messages to a server. The server can still send.
    pub fn deafen(&self, id: NodeId) {
        self.links.disconnect(&self.mailboxes[&id].0);
    }

    pub fn heal(&self, id: NodeId) {
        let (address, mailbox) = self.mailboxes[&id].clone();
        self.links.connect(address, mailbox);
    }

    /// Elects the first server with the longest log, and waits until all running servers know it.
    pub fn elect_leader(&self, servers: &[Server]) {
        let last_index = |server: &&Server| server.status().map(|status| status.last).ok();
        let leader = servers.iter().rev().max_by_key(last_index).unwrap();
        elect(leader, &self.mailboxes[&leader.id()].1);

        for server in servers {
            wait_unless_stopped(server, |status| status.leader == Some(leader.id()));
        }
    }
}

/// Starts a cluster that keeps its logs in memory, and elects a leader.
pub fn local<M: StateMachine>(servers: u64, machine: impl Fn() -> M) -> Cluster {
    let (cluster, _) = start(servers, |options, begin, network| {
        Server::start_in_memory(&options, begin, machine(), |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    cluster
}

/// Founds a cluster in `directory`, or continues the one that is there, and elects a leader.
pub fn in_directory<M: StateMachine>(servers: u64, directory: &Path, machine: impl Fn() -> M) -> Cluster {
    let (cluster, _) = start(servers, |options, founding, network| {
        let folder = directory.join(options.address.text());
        let begin = if folder.exists() {
            Begin::Continue
        } else {
            founding
        };
        Server::start(&options, begin, &folder, machine(), |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    cluster
}

/// Like [`Cluster::start`], and then elects a leader. `start_server` must call [`Network::connect`].
pub fn start(
    servers: u64,
    start_server: impl FnMut(ServerOptions, Begin, &mut Network) -> Result<Server, ServerError>,
) -> (Cluster, Network) {
    let (cluster, network) = start_without_leader(servers, start_server);
    network.elect_leader(cluster.servers());
    (cluster, network)
}

/// Like [`start`], but leaves the call of [`Network::elect_leader`] to the test.
pub fn start_without_leader(
    servers: u64,
    mut start_server: impl FnMut(ServerOptions, Begin, &mut Network) -> Result<Server, ServerError>,
) -> (Cluster, Network) {
    let mut network = Network::default();
    let cluster = Cluster::start(servers, |mut options, begin| {
        options.election_timeout = ELECTION_TIMEOUT;
        start_server(options, begin, &mut network)
    });
    (cluster.unwrap(), network)
}

/// Makes a server the leader of a cluster that has none, and waits until it has committed its log.
/// Returns early if the server stops.
pub fn elect(server: &Server, mailbox: &Mailbox) {
    let is_leader = |status: &Status| status.role == RoleName::Leader;

    // An attempt can fail, for example while a TCP link is still down.
    let mut timeout = FIRST_ATTEMPT_TIMEOUT;
    while let Ok(status) = server.status()
        && !is_leader(&status)
    {
        assert!(timeout < PATIENCE, "the server wins no election: {status:?}");
        start_election(mailbox, status.term);
        server.watch().wait_for(is_leader, timeout);
        timeout *= 2;
    }

    wait_unless_stopped(server, |status| status.commit == status.last);
}

fn wait_unless_stopped(server: &Server, condition: impl FnMut(&Status) -> bool) {
    let is_met = server.watch().wait_for(condition, PATIENCE).is_some();
    assert!(is_met || server.ended().is_some(), "{:?}", server.status());
}

/// Simulates a leader of `term` that transfers its leadership to this server (thesis §3.10).
///
/// The heartbeat comes first, because a server accepts TimeoutNow only from its leader.
fn start_election(mailbox: &Mailbox, term: Term) {
    let to = mailbox.node;
    let from = NodeId::new(if to.number() == 1 { 2 } else { 1 });
    let heartbeat = Message::AppendEntries(AppendEntries {
        previous: LogPosition::GENESIS,
        entries: Entries::empty(LogIndex::new(1)),
        commit: LogIndex::GENESIS,
        round: Round::default(),
    });
    let timeout_now = Message::TimeoutNow(TimeoutNow {
        last: LogPosition::GENESIS,
    });

    for message in [heartbeat, timeout_now] {
        let envelope = Envelope {
            from,
            to,
            term,
            message,
        };
        mailbox.deliver(mailbox.cluster, to_outbound(envelope));
    }
}

/// Makes an envelope sendable. It depends on no write.
pub fn to_outbound(envelope: Envelope) -> Outbound<Envelope> {
    let sender = envelope.from;
    let incarnation = Incarnation::new(1);
    let no_write = WriteSequence::default();

    let (_, proof) = Driver::new(MemoryStore, sender, incarnation);
    let held = restore_held_value(sender, incarnation, no_write, no_write, envelope).unwrap();
    held.release(&proof).unwrap()
}
