//! Slow and failing parts, while clients send more than the servers can take.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::{Context, Waker};

use bytes::Bytes;
use raft_consensus::ChangeRefusal;
use raft_consensus::types::{MembershipChange, NodeId};
use raft_server::node::ClientAnswer;
use raft_server::{AskError, Server, Shortage};

use super::machine::Trouble;
use super::*;
use crate::common::steady;

const LIMIT: u64 = 1 << 20;
static FILLING: [u8; 8 << 10] = [b'x'; 8 << 10];

const TROUBLES: [Trouble; 10] = [
    Trouble::SlowDisk,
    Trouble::HangingDisk,
    Trouble::FailingDisk,
    Trouble::SlowLinks,
    Trouble::LossyLinks,
    Trouble::SlowMachine,
    Trouble::FailingMachine,
    Trouble::SlowQueries,
    Trouble::HangingSnapshots,
    Trouble::FailingSnapshots,
];

/// A command or a query. The owners of the `Arc` are those that a server still has, wherever that is.
struct Tracked {
    _owner: Arc<()>,
}

impl AsRef<[u8]> for Tracked {
    fn as_ref(&self) -> &[u8] {
        &FILLING
    }
}

#[derive(Debug, Default)]
struct Flood {
    done: u64,
    unknown: u64,
    /// The most bytes in the log, or in the requests that the server had.
    peak: u64,
}

/// Waits until the server has taken all earlier requests from its mailbox.
fn wait_for_main_thread(client: &Client) {
    let mut page = std::pin::pin!(client.journal(0));
    let mut context = Context::from_waker(Waker::noop());
    eventually("it answers", || {
        page.as_mut().poll(&mut context).is_ready().then_some(())
    });
}

/// Sends commands and reads without waiting for them, and then demands one answer to each.
fn flood(client: &Client, is_over: &AtomicBool) -> Flood {
    let owners = Arc::new(());
    let filling = || {
        Bytes::from_owner(Tracked {
            _owner: Arc::clone(&owners),
        })
    };
    let mut stream = client.stream();
    let mut is_write = BTreeMap::new();
    let mut flood = Flood::default();
    let begun = Instant::now();

    while !is_over.load(SeqCst) && begun.elapsed() < PATIENCE {
        let first = stream.propose_batch(vec![filling(), filling()]);
        let read = stream.read_by(ReadWay::Index, filling());
        is_write.extend([(first, true), (first + 1, true), (read, false)]);

        wait_for_main_thread(client);
        let Ok(status) = client.status() else { break };
        let held = (Arc::strong_count(&owners) * FILLING.len()) as u64;
        flood.peak = flood.peak.max(held).max(status.log_weight);
        thread::sleep(Duration::from_millis(10));
    }

    while !is_write.is_empty() {
        let answers = stream.wait(PATIENCE);
        if answers.is_empty() {
            eventually("it has stopped, because answers are missing", || client.ended()).unwrap_err();
            break;
        }
        for answer in answers {
            let is_write = is_write
                .remove(&answer.token)
                .expect("one answer for each request");
            flood.done += u64::from(matches!(answer.end, ClientAnswer::Done { .. }));
            flood.unknown += u64::from(is_write && answer.end == ClientAnswer::Unknown);
        }
    }
    flood
}

fn limited_lab(has_own_parts: bool) -> Lab {
    let mut lab = Lab::with(|options| {
        options.memory_limit = Some(LIMIT);
        options.applying = Applying::Apart;
    });
    lab.has_own_parts = has_own_parts;
    lab.found(&[1, 2, 3], 3);
    lab.common_state();
    lab
}

/// Floods all servers while they have these troubles. Returns the floods and the other clients' operations.
fn endure(
    lab: &Lab,
    troubles: &[(Trouble, u64)],
    random: &mut fastrand::Rng,
    clock: &AtomicU64,
) -> (Vec<Flood>, Vec<Operation>) {
    let is_over = &AtomicBool::new(false);
    let clients: Vec<Client> = lab.servers.values().map(Server::client).collect();
    for &(trouble, id) in troubles {
        lab.switches.cause(trouble, id);
    }

    thread::scope(|scope| {
        let mut floods = Vec::new();
        let mut users = Vec::new();
        for client in &clients {
            let random = random.fork();
            floods.push(scope.spawn(move || flood(client, is_over)));
            users.push(scope.spawn(move || use_server(client, random, clock, is_over)));
        }
        thread::sleep(Duration::from_millis(1_500));
        is_over.store(true, SeqCst);

        let is_healthy = |id: &u64| troubles.iter().all(|(_, troubled)| troubled != id);
        if let [healthy, _] = lab.ids().into_iter().filter(is_healthy).collect::<Vec<_>>()[..] {
            eventually("the healthy majority serves", || {
                lab.servers[&healthy].read_by(ReadWay::Log, "").wait().ok()
            });
        }
        lab.switches.end_troubles();

        let floods = floods.into_iter().map(|flood| flood.join().unwrap());
        (
            floods.collect(),
            users.into_iter().flat_map(|user| user.join().unwrap()).collect(),
        )
    })
}

/// Each trouble comes alone, and then `mixed` times three come together. Only an own store has a disk
/// that can fail on demand.
fn run(seed: u64, alone: &[Trouble], mixed: usize) {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut lab = limited_lab(!seed.is_multiple_of(3));
    let mut history = History::default();
    let clock = AtomicU64::new(1);
    let mut certain = 0;
    let mut possible = 0;
    let mut rounds: Vec<Vec<Trouble>> = alone.iter().map(|trouble| vec![*trouble]).collect();
    rounds.extend((0..mixed).map(|_| random.choose_multiple(TROUBLES, 3)));

    for round in rounds {
        let leader = lab.leader();
        let place = |trouble| (trouble, if random.bool() { leader } else { random.u64(1..=3) });
        let troubles: Vec<_> = round.into_iter().map(place).collect();
        println!("seed {seed}: S{leader} leads, {troubles:?}");

        let (floods, operations) = endure(&lab, &troubles, &mut random, &clock);
        println!("{floods:?}");
        assert!(floods.iter().all(|flood| flood.peak <= LIMIT));
        for (trouble, id) in troubles {
            if matches!(trouble, Trouble::FailingDisk | Trouble::FailingMachine) {
                lab.servers.remove(&id);
                lab.start(id, Begin::Continue);
            }
        }

        // A refused command must have no effect, and an acknowledged one must have one.
        let done: u64 = floods.iter().map(|flood| flood.done).sum();
        let unknown: u64 = floods.iter().map(|flood| flood.unknown).sum();
        let others = operations
            .iter()
            .filter(|own| matches!(own.action, Action::Set(_)))
            .count() as u64;
        certain += done;
        possible += done + unknown + others;
        let applied = lab.common_state().commands;
        assert!(
            (certain..=possible).contains(&applied),
            "{certain} {applied} {possible}"
        );
        history.operations.extend(operations);
    }
    assert_eq!(
        judge(&history, Limits::default()).verdict(),
        Verdict::Linearizable
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn servers_keep_their_limit_and_answer() {
    run(3, &[Trouble::SlowMachine], 1);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn servers_keep_their_limit_in_each_trouble() {
    run(1, &TROUBLES, 2);
}

#[test]
#[ignore = "takes minutes"]
fn servers_keep_their_limit_in_many_troubles() {
    (2..8).for_each(|seed| run(seed, &TROUBLES, 8));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn writers_wait_for_a_snapshot_and_are_then_refused() {
    let mut lab = Lab::with(|options| options.memory_limit = Some(LIMIT));
    // That store can't read its entries back, so only a snapshot frees them.
    lab.has_own_parts = true;
    lab.found(&[1], 1);
    lab.switches.cause(Trouble::HangingSnapshots, 1);
    let write = || lab.servers[&1].propose_command(&FILLING[..]);

    // The log gets three eighths of the limit.
    let accepted = (0..100).take_while(|_| write().wait().is_ok()).count();
    assert_eq!(accepted, 48);
    let begun = Instant::now();
    assert!(matches!(write().wait(), Err(AskError::Overloaded { limit, .. }) if limit == LIMIT / 8 * 3));
    assert!(begun.elapsed() >= 2 * lab.options[&1].election_timeout);
    assert_eq!(lab.servers[&1].health().shortage, Some(Shortage::Memory));
    assert_eq!(lab.common_state().commands, 48);

    lab.switches.end_troubles();
    lab.write(1);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_full_leader_steps_down_and_then_lets_its_successor_wait() {
    let lab = limited_lab(true);
    let full = lab.leader();
    lab.switches.cause(Trouble::HangingSnapshots, full);

    for _ in 0..200 {
        eventually("it is committed", || {
            lab.servers[&(full % 3 + 1)]
                .propose_command(&FILLING[..])
                .wait()
                .ok()
        });
    }
    // The entries in flight come on top of its share.
    assert!(lab.status(full).log_weight <= LIMIT / 8 * 5);

    lab.switches.end_troubles();
    assert!(lab.common_state().commands >= 200);
}

#[test]
fn by_default_a_server_without_snapshots_keeps_its_whole_log() {
    let command = Bytes::from(vec![b'x'; 8 << 20]);
    for is_refused in [false, true] {
        let lab = Lab::with(|_| {});
        lab.switches.refuses_snapshots.store(is_refused, SeqCst);
        let (cluster, _) = steady::start(1, |mut options, begin, network| {
            if !is_refused {
                options.limits.compaction = Compaction::default();
            }
            Server::start_in_memory(&options, begin, lab.machine(1), |mailbox| {
                network.connect(&options, mailbox)
            })
        });

        let server = cluster.wait_for_leader();
        for _ in 0..30 {
            server.propose_command(command.clone()).wait().unwrap();
        }
        assert!(server.status().unwrap().log_weight >= 240 << 20);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_follower_whose_disk_hangs_still_confirms_its_leader() {
    let mut lab = Lab::with(|options| options.election_timeout = Duration::from_secs(1));
    lab.has_own_parts = true;
    lab.found(&[1, 2], 2);
    lab.write(1);
    let leader = lab.leader();

    lab.switches.cause(Trouble::HangingDisk, 3 - leader);
    let write = lab.servers[&leader].propose_command("count");
    let read = lab.servers[&leader].read("").wait();
    eventually("the leader names the cause", || {
        (lab.servers[&leader].health().shortage == Some(Shortage::Majority)).then_some(())
    });
    lab.switches.end_troubles();

    assert_eq!(State::decode(&read.unwrap().answer).commands, 1);
    write.wait().unwrap();
}

#[test]
#[ignore = "slow; ./check runs it"]
fn entries_leave_memory_without_a_snapshot_and_are_read_again() {
    let mut lab = limited_lab(false);
    let late = lab.leader() % 3 + 1;
    lab.stop(late);

    // A batch fails if the leader changes, so only acknowledged commands count.
    let mut acknowledged = 0;
    eventually("the commands are committed", || {
        let mut stream = lab.servers[&lab.leader()].stream();
        stream.propose_batch(vec![Bytes::from_static(&FILLING); 8]);
        let answers = stream.answers().iter().flatten().take(8);
        acknowledged += answers
            .filter(|answer| matches!(answer.end, ClientAnswer::Done { .. }))
            .count();
        (acknowledged >= 320).then_some(())
    });
    let before = lab.common_state();
    assert!(before.commands * FILLING.len() as u64 > LIMIT);

    // Without their states, the servers apply the whole log again.
    for id in lab.ids() {
        assert!(lab.status(id).log_weight <= LIMIT / 4);
        lab.stop(id);
        std::fs::remove_file(lab.folder(id).with_extension("state")).unwrap();
    }
    (1..=3).for_each(|id| lab.start(id, Begin::Continue));
    assert_eq!(lab.common_state(), before);
    for status in lab.ids().into_iter().map(|id| lab.status(id)) {
        assert_eq!(status.snapshot.number(), 0);
        assert!(status.log_weight <= LIMIT / 2);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn followers_with_full_logs_commit_the_entry_of_a_new_leader() {
    let mut lab = limited_lab(true);
    let old = lab.leader();
    let full = [old % 3 + 1, (old + 1) % 3 + 1];
    for id in full {
        lab.switches.cause(Trouble::FailingSnapshots, id);
    }
    let is_full = |id: &u64| lab.servers[id].health().shortage == Some(Shortage::Memory);
    eventually("both logs are full", || {
        drop(lab.servers[&old].propose_command(&FILLING[..]).wait());
        full.iter().all(is_full).then_some(())
    });

    lab.stop(old);
    eventually("a read works", || lab.servers[&lab.leader()].read("").wait().ok());
    assert!(full.iter().all(|id| lab.status(*id).log_weight <= LIMIT / 8 * 7));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_voter_whose_disk_hangs_does_not_count_for_the_running_majority() {
    let lab = limited_lab(true);
    let leader = lab.leader();
    let hanging = leader % 3 + 1;
    lab.switches.cause(Trouble::HangingDisk, hanging);
    lab.write(1);
    thread::sleep(3 * lab.options[&leader].election_timeout);

    // On a busy machine, another server can lead by now, or a heartbeat can be late.
    eventually("the refusal names the disk", || {
        let server = &lab.servers[&lab.leader()];
        let other = (1..=3)
            .map(NodeId::new)
            .find(|id| *id != server.id() && id.number() != hanging);
        let removal = MembershipChange::Remove(other.unwrap());
        let refusal = server.reconfigure_once(removal).wait().unwrap_err();
        matches!(refusal, AskError::ChangeRefused(ChangeRefusal::LagsBehind { server, .. })
            if server.number() == hanging)
        .then_some(())
    });
    lab.switches.end_troubles();
}
