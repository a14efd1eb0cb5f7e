//! The typed handle: commands from many callers, reads with a closure, and waits.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Wake, Waker};
use std::thread;
use std::time::{Duration, Instant};

use raft_server::{
    Applying, AskError, Begin, Call, Cluster, Handle, Machine, Server, ServerError, ServerOptions, Status,
    Typed, TypedError,
};
use serde::{Deserialize, Serialize, Serializer};

use super::{Old, Sum, handle_of};
use crate::common::steady::{self, Network};

const MOMENT: Duration = Duration::from_millis(50);

/// Counts its commands. Its cell can't be shared between threads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Counter {
    pub(super) count: u64,
    #[serde(serialize_with = "count_copy")]
    copies: raft_server::Cache<Cell<u64>>,
}

fn count_copy<S: Serializer>(copies: &Cell<u64>, serializer: S) -> Result<S::Ok, S::Error> {
    copies.set(copies.get() + 1);
    serializer.serialize_u64(0)
}

impl Machine for Counter {
    type Command = ();
    type Answer = u64;

    fn apply(&mut self, (): ()) -> u64 {
        self.count += 1;
        self.count
    }
}

/// Starts three servers that elect a new leader quickly. Any stall can change the leader.
fn quick_cluster() -> (Cluster, Network) {
    let mut network = Network::default();
    let cluster = Cluster::start(3, |mut options, begin| {
        options.election_timeout = Duration::from_millis(150);
        options.heartbeat_interval = Duration::from_millis(15);
        start_counter(&options, begin, &mut network)
    });
    (cluster.unwrap(), network)
}

/// Starts three servers whose leader stays.
fn steady_cluster(applying: Applying) -> Cluster {
    let (cluster, _) = steady::start(3, |mut options, begin, network| {
        options.heartbeat_interval = Duration::from_millis(15);
        options.applying = applying;
        start_counter(&options, begin, network)
    });
    cluster
}

/// Starts one server. It can answer no call until the test elects it.
fn cluster_without_leader() -> (Cluster, Network) {
    steady::start_without_leader(1, |options, begin, network| {
        start_counter(&options, begin, network)
    })
}

fn start_counter(
    options: &ServerOptions,
    begin: Begin,
    network: &mut Network,
) -> Result<Server, ServerError> {
    Server::start_in_memory(options, begin, Typed::<Counter>::default(), |mailbox| {
        network.connect(options, mailbox)
    })
}

fn handles(cluster: &Cluster) -> Vec<Handle<Counter>> {
    cluster.servers().iter().map(handle_of).collect()
}

fn begin<R>(mut call: Call<R>) -> Call<R> {
    let polled = Pin::new(&mut call).poll(&mut Context::from_waker(Waker::noop()));
    assert!(polled.is_pending());
    call
}

#[test]
fn a_clone_for_each_command_costs_one_entry() {
    let (cluster, network) = cluster_without_leader();
    let server = &cluster.servers()[0];
    let counter = handle_of::<Counter>(server);

    // No leader exists yet, so all of these are open at once.
    let calls: Vec<_> = (0..500).map(|_| begin(counter.clone().execute(()))).collect();
    network.elect_leader(cluster.servers());
    let answers: BTreeSet<u64> = calls.into_iter().map(|call| call.wait().unwrap()).collect();
    assert_eq!(answers, (1..=500).collect());

    // Besides the commands, the log has some sessions, and the time.
    let entries = server.status().unwrap().last.number();
    assert!(entries < 600, "{entries} entries");
    assert!(server.health().sessions <= 8);
}

#[test]
fn each_command_takes_effect_once_while_leaders_change() {
    let (cluster, _network) = quick_cluster();
    let counters = handles(&cluster);
    let is_over = AtomicBool::new(false);

    let mut answers: Vec<u64> = thread::scope(|scope| {
        let is_over = &is_over;
        let write = |counter: Handle<Counter>| {
            let each = std::iter::repeat_with(move || counter.execute(()).wait().unwrap());
            scope.spawn(move || {
                let mut answers = Vec::new();
                for answer in each {
                    answers.push(answer);
                    if is_over.load(SeqCst) {
                        break;
                    }
                }
                answers
            })
        };
        let writers: Vec<_> = counters.iter().cycle().take(6).cloned().map(write).collect();

        for _ in 0..5 {
            // It fails while the last transfer is under way.
            let _ = cluster.wait_for_leader().step_down().wait();
            thread::sleep(MOMENT);
        }
        is_over.store(true, SeqCst);
        writers
            .into_iter()
            .flat_map(|writer| writer.join().unwrap())
            .collect()
    });

    answers.sort_unstable();
    let count = counters[0].read(|state| state.count).wait().unwrap();
    assert_eq!(answers, (1..=count).collect::<Vec<_>>());
}

#[test]
fn a_command_whose_answer_is_lost_is_repeated_but_not_executed_again() {
    let (cluster, network) = quick_cluster();
    let leader = handle_of::<Counter>(cluster.wait_for_leader());
    let mut counters = handles(&cluster).into_iter();
    let follower = counters
        .find(|own| own.client().id() != leader.client().id())
        .unwrap();
    assert_eq!(follower.execute(()).wait().unwrap(), 1);

    // The follower forwards the command, and hears nothing until its attempt has ended.
    network.deafen(follower.client().id());
    let call = begin(follower.execute(()));
    let watch = follower.client().watch();
    let has_given_up = |status: &Status| status.open == 0 && status.leader.is_none();
    assert!(watch.wait_for(has_given_up, Duration::from_secs(60)).is_some());

    network.heal(follower.client().id());
    assert_eq!(call.wait().unwrap(), 2);
    assert_eq!(leader.read(|state| state.count).wait().unwrap(), 2);
}

#[test]
fn a_read_sees_each_acknowledged_command_and_copies_nothing() {
    for applying in [Applying::Here, Applying::Apart] {
        let cluster = steady_cluster(applying);
        let counters = handles(&cluster);
        for round in 0..30 {
            let count = counters[round % 3].execute(()).wait().unwrap();
            let read = counters[(round + 1) % 3].read(|state| (state.count, state.copies.get()));
            assert_eq!(read.wait().unwrap(), (count, 0));
        }
    }
}

#[test]
fn a_server_that_is_cut_off_reads_nothing_and_learns_that_it_is_deposed() {
    let (cluster, network) = quick_cluster();
    let counters = handles(&cluster);
    counters[0].execute(()).wait().unwrap();
    let (old, term) = loop {
        // The leader can change between these two steps.
        let leader = handle_of::<Counter>(cluster.wait_for_leader());
        if let Ok(term) = leader.until_leader().wait_timeout(MOMENT) {
            break (leader, term.unwrap());
        }
    };
    let deposed = old.until_deposed(term);

    let own = old.client().id();
    network.deafen(own);
    deposed.wait().unwrap();
    let other = counters
        .iter()
        .find(|counter| counter.client().id() != own)
        .unwrap();
    assert_eq!(other.execute(()).wait().unwrap(), 2);

    let stale = old.with_timeout(4 * MOMENT).read(|state| state.count).wait();
    assert!(matches!(stale, Err(TypedError::Ask(_))), "{stale:?}");
    assert!(old.until_leader().wait_timeout(MOMENT).is_err());
}

#[test]
fn a_wait_ends_with_the_change_or_with_the_server() {
    let cluster = steady_cluster(Applying::Here);
    let counters = handles(&cluster);
    counters[1].execute(()).wait().unwrap();

    let second = counters[0].until(|state| Some(state.count).filter(|count| *count >= 2));
    let second = second.wait_timeout(MOMENT).expect_err("the count is 1");
    counters[1].execute(()).wait().unwrap();
    assert_eq!(second.wait().unwrap(), 2);

    let never = counters[0]
        .until(|_| None::<()>)
        .wait_timeout(MOMENT)
        .unwrap_err();
    cluster.shutdown();
    assert_eq!(never.wait().unwrap_err().to_string(), "the server has stopped");
    assert!(counters[0].until_leader().wait().is_err());
}

/// In an idle cluster, no later entry would make up for a missed one.
#[test]
fn a_wait_sees_the_first_entry_after_its_read() {
    let cluster = steady::local(1, Typed::<Counter>::default);
    let server = &cluster.servers()[0];
    let (counts, seen) = crossbeam_channel::unbounded();
    let mut call = handle_of::<Counter>(server).until(move |state| {
        counts.send(state.count).unwrap();
        (state.count > 0).then_some(state.count)
    });
    while seen.is_empty() {
        call = call.wait_timeout(Duration::from_millis(1)).unwrap_err();
    }

    // Without a session, the command is the only new entry.
    server.propose_command("()").wait().unwrap();

    assert_eq!(call.wait_timeout(600 * MOMENT).unwrap().unwrap(), 1);
}

#[test]
fn a_panic_of_a_closure_reaches_its_caller_and_spares_the_server() {
    let cluster = steady_cluster(Applying::Here);
    let counter = handle_of::<Counter>(&cluster.servers()[0]);

    let read = counter.read(|state| assert_eq!(state.count, 7));
    assert!(catch_unwind(AssertUnwindSafe(|| read.wait())).is_err());
    assert_eq!(counter.with_timeout(Duration::MAX).execute(()).wait().unwrap(), 1);
}

#[test]
fn a_handle_has_the_type_of_its_server() {
    let cluster = Cluster::local(1, Typed::<Counter>::default).unwrap();
    let error = cluster.servers()[0].handle::<Sum<Old>>().unwrap_err().to_string();
    assert!(error.contains("Counter") && error.contains("Sum"), "{error}");
}

#[test]
fn waits_at_a_removed_server_end() {
    let cluster = steady_cluster(Applying::Apart);
    let leader = cluster.wait_for_leader().id();
    let mut counters = handles(&cluster);
    counters.retain(|counter| counter.client().id() != leader);
    let (removed, other) = (&counters[0], &counters[1]);
    removed.execute(()).wait().unwrap();
    let never = removed.until(|_| None::<()>).wait_timeout(MOMENT).unwrap_err();

    while other.client().remove(removed.client().id()).wait().is_err() {
        thread::sleep(MOMENT);
    }
    let state = never.wait_timeout(600 * MOMENT).unwrap().unwrap_err();
    let role = removed
        .until_leader()
        .wait_timeout(600 * MOMENT)
        .unwrap()
        .unwrap_err();
    let read = removed
        .read(|_| ())
        .wait_timeout(600 * MOMENT)
        .unwrap()
        .unwrap_err();
    for error in [state, role, read] {
        assert!(matches!(error, TypedError::Ask(AskError::NotAMember)), "{error}");
    }
}

#[test]
fn a_waiting_caller_is_woken_only_for_its_result_and_frees_its_closure() {
    struct Flag(AtomicBool);

    impl Wake for Flag {
        fn wake(self: Arc<Self>) {
            self.0.store(true, SeqCst);
        }
    }

    let cluster = steady::local(1, Typed::<Counter>::default);
    let counter = handle_of::<Counter>(&cluster.servers()[0]);
    let term = counter.until_leader().wait().unwrap();
    let (looks, seen) = crossbeam_channel::unbounded();
    let mut calls = [
        counter.until(move |state| looks.send(state.count).err().map(drop)),
        counter.until_deposed(term),
    ];

    // The first polls make the linearizable read.
    let is_woken = Arc::new(Flag(AtomicBool::new(false)));
    let waker = Waker::from(Arc::clone(&is_woken));
    for _ in 0..4 {
        counter.read(|_| ()).wait().unwrap();
        for call in &mut calls {
            assert!(Pin::new(call).poll(&mut Context::from_waker(&waker)).is_pending());
        }
    }

    is_woken.0.store(false, SeqCst);
    for count in 1..=3 {
        counter.execute(()).wait().unwrap();
        while seen.recv_timeout(600 * MOMENT).unwrap() < count {}
    }
    assert!(!is_woken.0.load(SeqCst));

    drop(calls);
    let end = (0..30).find_map(|_| seen.recv_timeout(600 * MOMENT).err());
    assert!(end.unwrap().is_disconnected());
}

#[test]
fn each_wait_has_its_own_timeout() {
    let (cluster, _) = cluster_without_leader();
    let counter = handle_of::<Counter>(&cluster.servers()[0]);
    let _long = begin(counter.execute(()));
    for time in [MOMENT, MOMENT, Duration::ZERO, 3 * MOMENT] {
        let begun = Instant::now();
        assert!(counter.until(|_| None::<()>).wait_timeout(time).is_err());
        assert!((time..Duration::from_secs(30)).contains(&begun.elapsed()));
    }
}
