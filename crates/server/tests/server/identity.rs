//! A server founds a cluster, continues or joins. A server that has lost its files can do none of
//! these.

use std::path::Path;
use std::time::{Duration, Instant};

use raft_consensus::types::{Address, Configuration, JoinToken, NodeId};
use raft_server::machine::KeyValue;
use raft_server::{AskError, Begin, Cluster, LocalNetwork, Server, ServerError, ServerOptions, Status};

use super::PATIENCE;
use crate::common::steady::{self, Network};

pub(super) fn founders(count: u64) -> Begin {
    Begin::Found(Configuration::of_voters((1..=count).map(NodeId::new)))
}

/// Returns the options of a server that knows the addresses of S1 to S5.
fn options(number: u64) -> ServerOptions {
    let address = |number: u64| Address::new(&format!("s{number}")).unwrap();
    let mut options = ServerOptions::new(NodeId::new(number), address(number));
    let others = (1..=5).filter(|other| *other != number);
    options.peers = others.map(|other| (NodeId::new(other), address(other))).collect();
    options
}

/// Starts a server with short timeouts. Send it requests with [`patiently`].
pub(super) fn start(
    number: u64,
    begin: Begin,
    directory: &Path,
    network: &LocalNetwork,
) -> Result<Server, ServerError> {
    let mut options = options(number);
    options.election_timeout = Duration::from_millis(200);
    options.heartbeat_interval = Duration::from_millis(20);
    let home = directory.join(options.address.text());
    Server::start(&options, begin, &home, KeyValue::default(), |mailbox| {
        network.connect(options.address.clone(), mailbox);
        network.clone()
    })
}

/// Starts a server that does not time out during a stall.
fn start_steady(number: u64, begin: Begin, directory: &Path, network: &mut Network) -> Server {
    let mut options = options(number);
    options.election_timeout = steady::ELECTION_TIMEOUT;
    let home = directory.join(options.address.text());
    let connect = |mailbox| network.connect(&options, mailbox);
    Server::start(&options, begin, &home, KeyValue::default(), connect).unwrap()
}

/// Repeats a request until it succeeds, because the leader can change. It can take effect twice.
pub(super) fn patiently<T>(ask: impl Fn() -> Result<T, AskError>) -> T {
    let begun = Instant::now();
    loop {
        match ask() {
            Ok(answer) => return answer,
            Err(error) => assert!(begun.elapsed() < PATIENCE, "{error}"),
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// S1 and S2 have acknowledged x=1. Then S2's disk is replaced while S1 is down. S2 and S3 must not
/// continue without x=1.
#[test]
fn a_voter_whose_disk_was_replaced_does_not_start() {
    let (directory, network) = (tempfile::tempdir().unwrap(), LocalNetwork::new());
    let start = |number, begin| start(number, begin, directory.path(), &network);
    let [first, second] = [1, 2].map(|number| start(number, founders(3)).unwrap());
    patiently(|| first.propose_command("x=1").wait());
    second.shutdown().unwrap();
    first.shutdown().unwrap();
    std::fs::remove_dir_all(directory.path().join("s2")).unwrap();
    let refused = start(2, Begin::Continue).unwrap_err().to_string();
    let advice = "remove this server from the cluster, and add a new one under a new id";
    assert!(refused.contains("s2") && refused.contains(advice), "{refused}");
    let refused = start(1, founders(5)).unwrap_err().to_string();
    assert!(
        refused.contains("{1 2 3}") && refused.contains("{1 2 3 4 5}"),
        "{refused}"
    );
    start(1, Begin::Continue).unwrap();
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_cluster_in_a_directory_misses_a_server_that_has_vanished() {
    let directory = tempfile::tempdir().unwrap();
    let start = |servers| Cluster::in_directory(servers, directory.path(), KeyValue::default);
    let cluster = start(3).unwrap();
    patiently(|| cluster.wait_for_leader().propose_command("x=1").wait());
    cluster.shutdown();
    assert!(
        start(5).unwrap_err().to_string().contains("{1 2 3}"),
        "other founders"
    );
    let (home, away) = (directory.path().join("s2"), directory.path().join("away"));
    std::fs::rename(&home, &away).unwrap();
    for note_is_lost in [false, true] {
        if note_is_lost {
            std::fs::remove_file(directory.path().join("cluster")).unwrap();
        }
        for _ in 0..2 {
            let refused = start(3).unwrap_err().to_string();
            assert!(refused.contains("S2") && refused.contains("new id"), "{refused}");
        }
    }
    std::fs::remove_dir_all(&home).unwrap();
    std::fs::rename(&away, &home).unwrap();
    let cluster = start(3).unwrap();
    let read = patiently(|| cluster.wait_for_leader().read("x").wait());
    assert_eq!(&read.answer[..], b"1");
}

/// The new server only knows its ID. It learns the rest, becomes a voter, and continues after a
/// restart.
#[test]
fn a_server_joins_and_then_continues() {
    let (directory, network) = (tempfile::tempdir().unwrap(), LocalNetwork::new());
    let start = |number, begin| start(number, begin, directory.path(), &network).unwrap();
    let first = start(1, founders(1));
    patiently(|| first.propose_command("x=1").wait());
    let id = patiently(|| first.add_server(JoinToken::new(7)));
    let joined = start(id.number(), Begin::Join);
    assert_eq!(&patiently(|| joined.read("x").wait()).answer[..], b"1");
    patiently(|| first.promote(id).wait());
    patiently(|| first.propose_command("x=2").wait());
    joined.shutdown().unwrap();
    let joined = start(id.number(), Begin::Continue);
    assert_eq!(&patiently(|| joined.read("x").wait()).answer[..], b"2");
    assert!(joined.status().unwrap().configuration.is_voter(id));
}

/// A voter starts from an old copy of its folder, although this is an error. The leader reports the
/// lost data, and sends everything again.
#[test]
fn a_leader_reports_a_follower_that_lost_its_data() {
    let directory = tempfile::tempdir().unwrap();
    let mut network = Network::default();
    let found = |number| start_steady(number, founders(3), directory.path(), &mut network);
    let mut servers: Vec<Server> = (1..=3).map(found).collect();
    network.elect_leader(&servers);
    for server in &servers {
        patiently(|| server.propose_command("x=1").wait());
    }
    let leader = patiently(|| Ok(servers[0].status()?.leader.unwrap_or_default()));
    let place = servers.iter().position(|server| server.id() != leader).unwrap();
    let outdated = servers.remove(place).id();
    let leader = servers.iter().find(|server| server.id() == leader).unwrap();
    let peer = || {
        let peers = leader.status().unwrap().peers;
        peers.into_iter().find(|peer| peer.id == outdated).unwrap()
    };
    let folder = directory.path().join(format!("s{}", outdated.number()));
    let files = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let copy: Vec<_> = files.map(|path| (std::fs::read(&path).unwrap(), path)).collect();

    let running = start_steady(outdated.number(), Begin::Continue, directory.path(), &mut network);
    let last = patiently(|| running.propose_command("x=2").wait()).index;
    leader
        .watch()
        .wait_for(|_| peer().matched >= last, PATIENCE)
        .unwrap();
    drop(running);
    assert_eq!(peer().lost_data, None);

    for (bytes, path) in copy {
        std::fs::write(path, bytes).unwrap();
    }
    let outdated = start_steady(outdated.number(), Begin::Continue, directory.path(), &mut network);
    let begun = Instant::now();
    while peer().lost_data.is_none() || peer().lag > 0 {
        assert!(begun.elapsed() < PATIENCE, "{:?}", peer());
        std::thread::sleep(Duration::from_millis(20));
    }
    let last = leader.status().unwrap().last;
    let has_all_entries = |status: &Status| status.last == last;
    assert!(outdated.watch().wait_for(has_all_entries, PATIENCE).is_some());
}
