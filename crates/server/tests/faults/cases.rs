//! Single faults, with their right results.

use std::collections::BTreeSet;
use std::fs;

use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{
    ClusterId, Configuration, LogIndex, LogPosition, MembershipChange, NodeId, SerialNumber, SessionCommand,
};
use raft_consensus::{ChangeRefusal, Log, Persistent};
use raft_server::{AskError, LocalNetwork, Recovery, Server};

use super::lab::founders;
use super::*;
use crate::common::ports::free_address;

#[test]
fn idle_leader_reports_and_replaces_a_damaged_snapshot() {
    let mut lab = Lab::with(|options| options.limits.compaction.retain = 0);
    lab.found(&[1, 2], 3);
    lab.compact();
    let before = lab.common_state();
    lab.damage_snapshots();
    lab.found(&[3], 3);

    // Check this first. If S3's disk stalls, a report about S3 later replaces this one.
    eventually("the leader reports the damage", || {
        let servers = lab.servers.values();
        let mut failures = servers.filter_map(|server| server.health().last_snapshot_failure);
        failures.find(|failure| failure.contains("damaged"))
    });
    assert_eq!(lab.common_state(), before);
}

#[test]
fn new_server_refuses_a_machine_with_old_state() {
    let mut lab = Lab::with(|_| {});
    lab.found_steady_server();
    lab.write(3);
    lab.stop(1);
    fs::remove_dir_all(lab.folder(1)).unwrap();
    for begin in [founders(1), Begin::Join] {
        let error = lab.try_start(1, begin).unwrap_err().to_string();
        assert!(error.contains("has applied entry 4"), "{error}");
    }
}

#[test]
fn a_server_of_an_earlier_founding_is_refused() {
    assert_foundings_refuse_each_other(false, false);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn servers_of_two_foundings_refuse_each_other() {
    for (is_of_earlier_release, has_own_parts) in [(false, false), (true, false), (false, true)] {
        assert_foundings_refuse_each_other(is_of_earlier_release, has_own_parts);
    }
}

fn assert_foundings_refuse_each_other(is_of_earlier_release: bool, has_own_parts: bool) {
    let mut lab = Lab::with(|_| {});
    lab.has_own_parts = has_own_parts;
    lab.found(&[1, 2], 3);
    lab.found(&[3], 3);
    lab.write(1);
    lab.common_state();
    lab.servers.clear();
    if is_of_earlier_release {
        fs::remove_file(lab.folder(3).join("founding")).unwrap();
        fs::remove_file(lab.folder(3).join("has-founding")).unwrap();
    }
    for id in [1, 2] {
        fs::remove_dir_all(lab.folder(id)).unwrap();
        fs::remove_file(lab.folder(id).with_extension("state")).unwrap();
    }
    lab.found(&[1, 2], 3);
    lab.write(2);
    lab.start(3, Begin::Continue);
    for id in [1, 2, 3] {
        let refused = eventually("it refuses", || lab.status(id).last_link_error);
        assert!(refused.error.to_string().contains("cluster"), "{refused:?}");
    }
    lab.servers[&3].read("").wait().unwrap_err();
    lab.write(1);
}

#[test]
fn recovered_copy_of_a_cluster_with_a_drawn_number_is_another_cluster() {
    assert_recovered_copy_is_another_cluster(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn recovered_copy_is_another_cluster() {
    for number in [0, 7] {
        assert_recovered_copy_is_another_cluster(number);
    }
}

fn assert_recovered_copy_is_another_cluster(number: u64) {
    let mut lab = Lab::with(|options| options.cluster = ClusterId::new(number));
    lab.found(&[1, 2, 3], 3);
    lab.compact();
    lab.write(2);
    let before = lab.common_state();
    lab.stop(3);
    let recovery = Recovery::open(&lab.options[&3], &lab.folder(3)).unwrap();
    let cluster = recovery
        .found_new_cluster(lab.machine(9), LogIndex::GENESIS)
        .unwrap();
    for _day in 0..2 {
        let copy = lab.try_start(3, Begin::Continue).unwrap();
        let read = eventually("it leads", || copy.read("").wait().ok());
        assert_eq!(
            (State::decode(&read.answer), copy.health().cluster),
            (before, cluster)
        );
        assert!(read.applied.number() > 1 << 32);
        eventually("it refuses the old leader", || {
            copy.status().unwrap().last_link_error
        });
    }
    assert_eq!(lab.common_state(), before);
}

#[test]
fn new_addresses_in_the_options_replace_stored_ones() {
    let mut lab = Lab::with(|_| {});
    lab.found(&[1, 2], 2);
    let before = lab.common_state();
    lab.servers.clear();
    let peers = [1, 2].map(|id| (NodeId::new(id), free_address()));
    for (id, address) in peers.clone() {
        let options = lab.options_of(id.number());
        (options.address, options.peers) = (address, peers.to_vec());
        lab.start(id.number(), Begin::Continue);
    }
    assert_eq!(lab.common_state(), before);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn removal_of_the_running_majority_must_be_forced() {
    let mut lab = Lab::with(|options| options.election_timeout = Duration::from_secs(2));
    lab.found(&[1, 2], 3);
    lab.write(1);
    let (leader, down) = (&lab.servers[&lab.leader()], NodeId::new(3));
    let other = NodeId::new(3 - leader.id().number());
    eventually("S3 is missed", || {
        leader
            .status()
            .unwrap()
            .peers
            .into_iter()
            .find(|peer| peer.id == down && peer.heard.as_secs() >= 1)
    });
    for change in [
        MembershipChange::Remove(other),
        MembershipChange::Demote(other),
        MembershipChange::Remove(leader.id()),
    ] {
        assert!(matches!(
            leader.reconfigure_once(change).wait(),
            Err(AskError::ChangeRefused(ChangeRefusal::NotAnswering { .. }))
        ));
    }
    let voters = BTreeSet::from([leader.id(), down]);
    drop(leader.reconfigure(MembershipChange::ForceReplace {
        voters: voters.clone(),
        learners: BTreeSet::new(),
    }));
    eventually("it is appended", || {
        (leader.status().unwrap().configuration.voters == voters).then_some(())
    });
}

#[test]
#[ignore = "slow; ./check runs it"]
fn session_lasts_its_timeout_between_two_time_entries() {
    let mut lab = Lab::with(|_| {});
    lab.found_steady_server();
    let server = &lab.servers[&1];
    server.open_session(PATIENCE).wait().unwrap();
    thread::sleep(Duration::from_millis(800));
    let begun = Instant::now();
    server.open_session(Duration::from_millis(900)).wait().unwrap();
    eventually("it expires", || (server.health().sessions == 1).then_some(()));
    assert!(begun.elapsed() >= Duration::from_millis(800));
}

#[test]
fn failing_snapshots_are_reported_and_retried_with_pauses() {
    let mut lab = Lab::with(|options| options.limits.compaction.entries = Some(20));
    lab.switches.reader_panics.store(true, SeqCst);
    lab.found(&[1], 1);
    lab.write(200);
    let health = eventually("it has failed twice", || {
        Some(lab.servers[&1].health()).filter(|health| health.snapshot_failures >= 2)
    });
    assert!(health.snapshot_failures < 10, "{health:?}");
    assert!(health.last_snapshot_failure.unwrap().contains("panicked"));
    lab.switches.reader_panics.store(false, SeqCst);
    eventually("one succeeds", || {
        (lab.status(1).snapshot.number() > 200).then_some(())
    });
}

#[test]
fn answers_do_not_wait_for_their_whole_batch() {
    let mut lab = Lab::with(|options| options.applying = Applying::Apart);
    lab.found_steady_server();
    lab.switches.apply_ms.store(10, SeqCst);
    let mut stream = lab.servers[&1].stream();
    stream.propose_batch(vec!["count".into(); 500]);
    assert_eq!(stream.answers().recv().unwrap().len(), 1);
    lab.switches.apply_ms.store(0, SeqCst);
    assert_eq!(lab.common_state().commands, 500);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn failure_to_apply_stops_the_server_and_loses_nothing() {
    for applying in [Applying::Here, Applying::Apart] {
        let mut lab = Lab::with(|options| options.applying = applying);
        lab.found(&[1], 1);
        lab.switches.apply_fails.store(true, SeqCst);
        let server = lab.servers.remove(&1).unwrap();
        assert!(!server.propose_command("7").wait().unwrap_err().had_no_effect());
        assert_eq!(
            server.shutdown().unwrap_err().to_string(),
            "the state machine can't apply entry 2: no room"
        );
        lab.switches.apply_fails.store(false, SeqCst);
        lab.start(1, Begin::Continue);
        assert_eq!(
            lab.common_state(),
            State {
                value: 7,
                counter: 0,
                commands: 1
            }
        );
    }
}

#[test]
fn log_in_an_own_store_is_limited_in_bytes() {
    let mut lab = Lab::with(|options| options.limits.compaction.weight = Some(100_000));
    let options = lab.options_of(1).clone();
    let log = Log::after(
        LogPosition::GENESIS,
        Configuration::of_voters([options.id]).into(),
    );
    let content = Persistent {
        log,
        ..Persistent::default()
    };
    let server = Server::start_with_store(
        &options,
        MemoryStore,
        content,
        &lab.folder(1),
        lab.machine(1),
        |_| LocalNetwork::new(),
    );
    lab.servers.insert(1, server.unwrap());
    for _ in 0..100 {
        lab.servers[&lab.leader()]
            .propose_command("x".repeat(10_000))
            .wait()
            .unwrap();
    }
    lab.compact();
    assert!((50_000..=100_000).contains(&lab.status(1).log_weight));
    assert_eq!(lab.common_state().commands, 103);
}

#[test]
fn a_repeated_command_gets_its_own_answer_after_restarts() {
    let mut lab = Lab::with(|_| {});
    lab.found(&[1], 1);
    let session = eventually("a session is open", || {
        lab.servers[&1].open_session(PATIENCE).wait().ok()
    });

    for last in [3, 5, 5] {
        for serial in 1..=last {
            let command = SessionCommand {
                session,
                serial: SerialNumber::new(serial),
                acknowledged: SerialNumber::new(1),
                command: "count".into(),
            };
            let done = eventually("it is answered", || {
                lab.servers[&1].propose_in(command.clone()).wait().ok()
            });
            assert_eq!(State::decode(&done.answer).commands, serial);
        }
        lab.stop(1);
        lab.start(1, Begin::Continue);
    }
}

#[test]
fn a_server_that_has_lost_its_founding_needs_a_copy() {
    let mut lab = Lab::with(|_| {});
    lab.found(&[1, 2], 2);
    lab.write(2);
    lab.stop(1);
    fs::remove_file(lab.folder(1).join("founding")).unwrap();
    let error = lab.try_start(1, Begin::Continue).unwrap_err().to_string();
    assert!(error.contains("`founding` is missing. Copy it"), "{error}");

    fs::copy(lab.folder(2).join("founding"), lab.folder(1).join("founding")).unwrap();
    lab.start(1, Begin::Continue);
    lab.write(1);
}

#[test]
fn an_own_store_starts_only_with_its_own_folder() {
    let mut lab = Lab::with(|_| {});
    lab.has_own_parts = true;
    lab.found(&[1, 2, 3], 3);
    lab.common_state();
    lab.ids().into_iter().for_each(|id| lab.stop(id));
    let refusal = |lab: &Lab, id| lab.try_start(id, Begin::Continue).unwrap_err().to_string();

    std::fs::remove_dir_all(lab.folder(2)).unwrap();
    std::fs::rename(lab.folder(3), lab.folder(2)).unwrap();
    assert!(refusal(&lab, 2).contains("the directory of S3, not of S2"));

    std::fs::create_dir(lab.folder(3)).unwrap();
    std::fs::copy(lab.folder(2).join("journal"), lab.folder(3).join("journal")).unwrap();
    assert!(refusal(&lab, 3).contains("this directory is new"));

    // The folders of earlier releases lack this file.
    std::fs::remove_file(lab.folder(1).join("owner")).unwrap();
    lab.start(1, Begin::Continue);
}
