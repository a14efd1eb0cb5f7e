//! Seeded faults of real servers, with threads, files and TCP.
//!
//! The servers must stay equal through restarts, damaged files and pauses, and keep their memory limit.
//! A seed fixes the faults and their order, but not the timing of the threads.

mod cases;
mod counter;
mod edges;
mod lab;
mod machine;
mod pressure;
mod side_files;
mod stalls;
mod store;

use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread;
use std::time::{Duration, Instant};

use linearizability::{Action, Answer, History, Limits, Operation, Verdict, judge};
use raft_consensus::{Compaction, ReadWay};
use raft_server::node::Applying;
use raft_server::{Begin, Client};

use self::counter::Counter;
use self::lab::{Lab, PATIENCE, eventually};
use self::machine::State;

type Fault = fn(&mut Lab, &mut fastrand::Rng);

const FAULTS: [(&str, Fault); 9] = [
    (
        "finish snapshots late, which a follower then needs",
        |lab, random| {
            let id = random.choice(lab.ids()).unwrap();
            lab.stop(id);
            lab.switches.snapshot_ms.store(200, SeqCst);
            lab.compact();
            lab.switches.snapshot_ms.store(0, SeqCst);
            lab.start(id, Begin::Continue);
        },
    ),
    ("restart one server again and again", |lab, random| {
        let id = random.choice(lab.ids()).unwrap();
        for _ in 0..3 {
            lab.stop(id);
            lab.start(id, Begin::Continue);
            thread::sleep(Duration::from_millis(random.u64(..200)));
        }
    }),
    (
        "restart, and take snapshots while the log is applied again",
        |lab, random| {
            let id = random.choice(lab.ids()).unwrap();
            lab.write(10);
            lab.stop(id);
            lab.switches.apply_ms.store(3, SeqCst);
            lab.start(id, Begin::Continue);
            let last = lab.status(id).last;
            eventually("the log is applied", || {
                lab.servers[&id].take_snapshot();
                (lab.status(id).applied >= last.min(lab.status(id).last)).then_some(())
            });
            lab.switches.apply_ms.store(0, SeqCst);
        },
    ),
    (
        "restart all, at first without the one that the others have joined",
        |lab, _| {
            let ids = lab.ids();
            for &id in &ids {
                lab.stop(id);
            }
            for &id in &ids[1..] {
                lab.start(id, Begin::Continue);
            }
            lab.write(1);
            lab.start(ids[0], Begin::Continue);
        },
    ),
    ("replace the oldest server", |lab, _| {
        let (oldest, new) = (lab.ids()[0], lab.join());
        eventually("it is removed", || {
            lab.servers[&new].remove(lab.servers[&oldest].id()).wait().ok()
        });
        lab.stop(oldest);
    }),
    ("damage the snapshots that a follower needs", |lab, random| {
        let id = random.choice(lab.ids()).unwrap();
        lab.stop(id);
        lab.compact();
        lab.damage_snapshots();
        std::fs::write(lab.folder(id).join("addresses"), "damaged").unwrap();
        lab.start(id, Begin::Continue);
        lab.compact();
    }),
    (
        "found a second cluster that names a server of this one",
        |lab, random| {
            let strangers = lab.strangers(random.choice(lab.ids()).unwrap());
            // No client of this cluster writes that value.
            let write = || {
                strangers
                    .servers
                    .values()
                    .find_map(|server| server.propose_command(u64::MAX.to_string()).wait().ok())
            };
            eventually("the strangers commit", write);
        },
    ),
    ("step down", |lab, _| {
        let _ = lab.servers[&lab.leader()].step_down().wait();
        lab.write(1);
    }),
    ("pause the leader", |lab, random| {
        lab.switches.paused.store(lab.leader(), SeqCst);
        thread::sleep(Duration::from_millis(random.u64(100..900)));
        lab.switches.paused.store(0, SeqCst);
    }),
];

/// Writes and reads until the fault is over. `clock` orders the calls and answers of all clients.
fn use_server(
    client: &Client,
    mut random: fastrand::Rng,
    clock: &AtomicU64,
    is_over: &AtomicBool,
) -> Vec<Operation> {
    let tick = || clock.fetch_add(1, SeqCst);
    let (mut operations, begun) = (Vec::new(), Instant::now());
    while !is_over.load(SeqCst) && client.ended().is_none() && begun.elapsed() < PATIENCE {
        let called = tick();
        let operation = |action| Operation::of(called, "x", action).called(called);
        if random.bool() {
            let write = operation(Action::Set(called.to_string()));
            match client.propose_command(called.to_string()).wait() {
                Ok(_) => operations.push(write.answered(tick(), Answer::Done)),
                Err(error) if error.had_no_effect() => {}
                Err(_) => operations.push(write),
            }
        } else if let Ok(read) = client
            .read_by(
                random
                    .choice([ReadWay::Log, ReadWay::Index, ReadWay::Lease])
                    .unwrap(),
                "",
            )
            .wait()
        {
            let value = State::decode(&read.answer).value;
            operations.push(
                operation(Action::Get)
                    .answered(tick(), Answer::Value((value > 0).then(|| value.to_string()))),
            );
        }
        thread::sleep(Duration::from_millis(random.u64(..20)));
    }
    operations
}

fn run(seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut lab = Lab::with(|options| {
        options.limits.compaction = Compaction::of(None, None, 0);
        options.applying = if seed.is_multiple_of(2) {
            Applying::Apart
        } else {
            Applying::Here
        };
    });
    lab.has_own_parts = seed % 3 == 1;
    lab.found(&[1], 1);
    lab.join();
    lab.join();
    let (mut history, clock, mut faults) = (History::default(), AtomicU64::new(1), FAULTS.repeat(2));
    random.shuffle(&mut faults);
    let mut counter = Counter::new(random.fork());
    for (name, fault) in faults {
        println!("seed {seed}: {name}");
        let (clock, is_over) = (&clock, &AtomicBool::new(false));
        thread::scope(|scope| {
            let start = |server: &raft_server::Server| {
                let (client, random) = (server.client(), random.fork());
                scope.spawn(move || use_server(&client, random, clock, is_over))
            };
            let clients: Vec<_> = lab.servers.values().map(start).collect();
            let (counter, servers, begun) = (&mut counter, lab.clients(), Instant::now());
            scope.spawn(move || {
                while !is_over.load(SeqCst) && begun.elapsed() < PATIENCE {
                    counter.step(&servers);
                    thread::sleep(Duration::from_millis(10));
                }
            });
            fault(&mut lab, &mut random);
            is_over.store(true, SeqCst);
            history
                .operations
                .extend(clients.into_iter().flat_map(|client| client.join().unwrap()));
        });
        counter.end_session(&lab);
        assert_eq!(lab.common_state().counter, counter.count);
    }
    assert!(history.operations.len() > 20);
    assert_eq!(
        judge(&history, Limits::default()).verdict(),
        Verdict::Linearizable
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn servers_agree_after_faults() {
    (0..2).for_each(run);
}

#[test]
#[ignore = "takes minutes"]
fn servers_agree_after_many_faults() {
    (2..40).for_each(run);
}
