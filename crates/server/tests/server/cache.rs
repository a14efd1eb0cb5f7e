//! Which entries a server with a disk keeps in its memory.

use std::path::Path;
use std::task::{Context, Poll, Waker};
use std::thread;

use raft_consensus::RoleName;
use raft_consensus::types::LogIndex;
use raft_server::machine::KeyValue;
use raft_server::{Cluster, Server, Status};

use super::PATIENCE;
use crate::common::steady::{self, Network};

const COMMAND_BYTES: usize = 100 << 10;
/// Twice as many as fit into 2 MiB.
const COMMAND_COUNT: u64 = 40;

fn start_cluster(directory: &Path) -> (Cluster, Network) {
    steady::start(3, |options, begin, network| {
        let folder = directory.join(options.address.text());
        Server::start(&options, begin, &folder, KeyValue::default(), |mailbox| {
            network.connect(&options, mailbox)
        })
    })
}

/// Returns the index of the last command.
fn write_long_values(leader: &Server) -> LogIndex {
    let value = "v".repeat(COMMAND_BYTES);
    let write = |number| {
        leader
            .propose_command(format!("k{number}={value}"))
            .wait()
            .unwrap()
    };
    (0..COMMAND_COUNT)
        .map(write)
        .map(|done| done.index)
        .max()
        .unwrap()
}

fn wait_for(server: &Server, condition: impl FnMut(&Status) -> bool) {
    let status = server.watch().wait_for(condition, PATIENCE);
    assert!(status.is_some(), "{:?}", server.status());
}

/// The journal shows only entries that are in memory.
fn count_entries_in_memory(server: &Server) -> u64 {
    let client = server.client();
    let mut page = std::pin::pin!(client.journal(0));
    loop {
        match page.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(page) => return page.unwrap().state.unwrap().log.len() as u64,
            Poll::Pending => thread::yield_now(),
        }
    }
}

#[test]
fn new_leader_serves_a_lagging_follower_from_its_disk() {
    let directory = tempfile::tempdir().unwrap();
    let (cluster, network) = start_cluster(directory.path());
    let [leader, successor, lagging] = cluster.servers() else {
        panic!("the cluster has three servers");
    };
    assert_eq!(cluster.wait_for_leader().id(), leader.id());
    network.deafen(lagging.id());

    let last = write_long_values(leader);

    wait_for(successor, |status| status.applied >= last);
    assert!(count_entries_in_memory(successor) <= COMMAND_COUNT / 2);
    assert!(count_entries_in_memory(leader) >= COMMAND_COUNT);

    leader.transfer_leadership(successor.id()).wait().unwrap();
    wait_for(successor, |status| status.role == RoleName::Leader);
    network.heal(lagging.id());

    wait_for(lagging, |status| status.applied >= last);
    assert_eq!(lagging.status().unwrap().snapshot, LogIndex::GENESIS);
    for number in 0..COMMAND_COUNT {
        let value = lagging.read_local(format!("k{number}")).wait().unwrap().answer;
        assert_eq!(value.len(), COMMAND_BYTES);
    }
}

#[test]
fn leader_frees_its_entries_when_the_last_follower_has_them() {
    let directory = tempfile::tempdir().unwrap();
    let (cluster, network) = start_cluster(directory.path());
    let (leader, lagging) = (cluster.wait_for_leader(), super::follower(&cluster));
    network.deafen(lagging.id());
    let last = write_long_values(leader);

    network.heal(lagging.id());

    wait_for(leader, |status| {
        status.durable >= last && status.peers.iter().all(|peer| peer.matched >= last)
    });
    assert!(count_entries_in_memory(leader) <= COMMAND_COUNT / 2);
}
