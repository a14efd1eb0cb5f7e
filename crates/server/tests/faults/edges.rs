//! Things that must not disturb a healthy cluster.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;

use raft_consensus::RoleName;
use raft_consensus::types::{Address, ClusterId, NodeId, Term};
use raft_server::machine::KeyValue;
use raft_server::node::{Applying, Sent};
use raft_server::{Cluster, LocalNetwork, Server, TcpLinks, Transport};

use super::*;
use crate::common::ports::free_address;
use crate::common::steady;

fn terms(lab: &Lab) -> Vec<Term> {
    lab.ids().into_iter().map(|id| lab.status(id).term).collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn strangers_change_nothing() {
    let mut lab = Lab::with(|options| options.election_timeout = Duration::from_millis(600));
    lab.found(&[1, 2, 3], 3);
    lab.write(1);
    let addresses =
        |lab: &Lab| [1, 2, 3].map(|id| std::fs::read_to_string(lab.folder(id).join("addresses")).unwrap());

    // Each server stores the other two as soon as it has heard from them.
    let has_both_peers = |file: &String| {
        let (_, taking_part) = file.split_once("taking_part:").unwrap();
        taking_part.matches(char::is_numeric).count() == 2
    };
    eventually("all know that the others take part", || {
        addresses(&lab).iter().all(has_both_peers).then_some(())
    });

    let before = (lab.common_state(), addresses(&lab));
    for victim in [1, 2, 3] {
        let strangers = lab.strangers(victim);
        strangers.write(1);
        assert_eq!(addresses(&lab), before.1);
        assert_eq!(lab.common_state(), before.0);
    }
}

/// Passes on nothing but the message.
struct Bare(LocalNetwork);

impl Transport for Bare {
    fn send(&mut self, _: ClusterId, sent: Sent) {
        self.0.send(ClusterId::default(), sent);
    }
}

#[test]
fn a_cluster_draws_its_number_with_any_transport() {
    let (cluster, _) = steady::start(3, |options, begin, network| {
        Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            Bare(network.connect(&options, mailbox))
        })
    });
    let numbers = cluster.servers().iter().map(|server| {
        eventually("it has an entry", || server.read("").wait().ok());
        server.health().cluster
    });
    let numbers: Vec<_> = numbers.collect();
    assert_ne!(numbers[0], ClusterId::default());
    assert_eq!(numbers, [numbers[0]; 3]);
}

#[test]
fn an_emptied_store_does_not_start_as_its_old_member() {
    let mut lab = Lab::with(|_| {});
    lab.has_own_parts = true;
    lab.found(&[1], 1);
    lab.write(1);
    lab.stop(1);
    std::fs::remove_file(lab.folder(1).join("journal")).unwrap();
    std::fs::remove_file(lab.folder(1).with_extension("state")).unwrap();
    let error = lab.try_start(1, lab::founders(1)).unwrap_err().to_string();
    assert!(error.contains("the content of its store is missing"), "{error}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_own_store_passes_the_suite() {
    let open = |folder: &std::path::Path, founders: &raft_consensus::types::Configuration| {
        Ok::<_, String>(store::Journal::open(folder, Begin::Found(founders.clone())))
    };
    raft_server::check_store(tempfile::tempdir().unwrap().path(), open).unwrap();
}

#[test]
#[ignore = "slow; ./check runs it"]
fn slow_reads_delay_neither_heartbeats_nor_writes() {
    for applying in [Applying::Here, Applying::Apart] {
        let mut lab = Lab::with(|options| {
            (options.applying, options.election_timeout) = (applying, Duration::from_millis(800));
        });
        lab.found(&[1, 2, 3], 3);
        lab.common_state();
        let (leader, before) = (&lab.servers[&lab.leader()], terms(&lab));
        lab.switches.query_ms.store(30, SeqCst);
        let ways = [ReadWay::Index, ReadWay::Log, ReadWay::Lease];
        let read = |number: usize| {
            ways.get(number % 4)
                .map_or_else(|| leader.read_local(""), |way| leader.read_by(*way, ""))
        };
        let reads: Vec<_> = (0..60).map(read).collect();
        leader.propose_command("7").wait().unwrap();
        let values: Vec<_> = reads
            .into_iter()
            .map(|read| State::decode(&read.wait().unwrap().answer).value)
            .collect();
        assert_eq!(values[58], 7, "the write has waited for all reads");
        assert_eq!(terms(&lab), before);
    }
}

/// Channels keep the order of messages across links. Over TCP on a busy machine, the new leader's commit
/// can overtake the old leader's response to a follower, whose client then rightly hears "unknown".
#[test]
fn clients_do_not_notice_a_transfer() {
    let directory = tempfile::tempdir().unwrap();
    let cluster = steady::in_directory(5, directory.path(), KeyValue::default);
    let write = |server: &Server| server.propose_command("append count x").wait().unwrap();
    for server in cluster.servers() {
        eventually("it knows the leader", || server.read("").wait().ok());
    }

    let is_over = &AtomicBool::new(false);
    let written: usize = thread::scope(|scope| {
        let use_server = |server: &Server| {
            let (client, begun) = (server.client(), Instant::now());
            scope.spawn(move || {
                let mut written = 0;
                while !is_over.load(SeqCst) && begun.elapsed() < PATIENCE {
                    client.propose_command("append count x").wait().unwrap();
                    client.read("").wait().unwrap();
                    written += 1;
                }
                written
            })
        };
        let clients: Vec<_> = cluster.servers().iter().map(use_server).collect();

        let mut leader = cluster.wait_for_leader();
        for _ in 0..10 {
            let old_term = leader.status().unwrap().term;
            leader.step_down().wait().unwrap();

            // A deposed leader keeps its role until it hears of a later term.
            let is_new_leader = |server: &&Server| {
                let status = server.status().unwrap();
                status.role == RoleName::Leader && status.term > old_term
            };
            leader = eventually("another one leads", || {
                cluster.servers().iter().find(is_new_leader)
            });
            write(leader);
            write(leader);
        }
        is_over.store(true, SeqCst);
        clients.into_iter().map(|client| client.join().unwrap()).sum()
    });

    for server in cluster.servers() {
        assert_eq!(server.read("count").wait().unwrap().answer.len(), written + 20);
    }
}

/// Returns an address that forwards at most 6.4 MB per second on each connection.
fn slowly(to: Address) -> Address {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = Address::new(&listener.local_addr().unwrap().to_string()).unwrap();
    let forward = move |mut from: TcpStream| -> std::io::Result<()> {
        let (mut to, mut buffer) = (TcpStream::connect(to.text())?, vec![0; 64 << 10]);
        while let count @ 1.. = from.read(&mut buffer)? {
            to.write_all(&buffer[..count])?;
            thread::sleep(Duration::from_micros(count as u64 * 10 / 64));
        }
        Ok(())
    };
    let accept = move || {
        for from in listener.incoming().flatten() {
            let forward = forward.clone();
            drop(thread::Builder::new().spawn(move || forward(from)));
        }
    };
    thread::Builder::new().spawn(accept).unwrap();
    address
}

/// Each frame takes more than four election timeouts.
#[test]
#[ignore = "needs a quiet machine; tools/long-tests runs it"]
fn a_long_command_passes_a_slow_link() {
    let links = [1, 2, 3].map(|id| (NodeId::new(id), free_address()));
    let peers = links.clone().map(|(id, address)| (id, slowly(address)));
    let cluster = Cluster::start(3, |mut options, begin| {
        let place = links.iter().position(|(id, _)| *id == options.id).unwrap();
        (options.address, options.peers) = (peers[place].1.clone(), peers.to_vec());
        options.election_timeout = Duration::from_millis(600);
        // On a busy machine, the store needs more than that timeout to parse 16 MiB.
        options.applying = Applying::Apart;

        let links = TcpLinks::bind(links[place].1.text()).unwrap();
        Server::start_in_memory(&options, begin, KeyValue::default(), |mailbox| {
            links.open(mailbox)
        })
    });
    let cluster = cluster.unwrap();
    let leader = cluster.wait_for_leader();
    let follower = cluster
        .servers()
        .iter()
        .find(|server| server.id() != leader.id())
        .unwrap();
    eventually("it follows", || follower.read("").wait().ok());
    let before = leader.status().unwrap();
    for server in [leader, follower] {
        server.propose_command("x".repeat(16 << 20)).wait().unwrap();
    }
    let after = leader.status().unwrap();
    assert_eq!((after.term, after.leader), (before.term, before.leader));
    assert_eq!(after.last.since(before.last), 2);
}
