//! The index and the time that a state machine gets.

use std::time::{Duration, Instant};

use raft_consensus::types::{Address, LogIndex, NodeId};
use raft_server::machine::StateMachine;
use raft_server::{Cluster, Context, Machine, Recovery, ServerOptions, Typed};
use serde::{Deserialize, Serialize};

use super::handle_of;
use crate::common::steady;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Clock {
    now: Duration,
}

impl Machine for Clock {
    type Command = ();
    type Answer = (LogIndex, Duration);

    const USES_TIME: bool = true;

    fn apply_with(&mut self, (): (), context: &Context<Self>) -> Self::Answer {
        (context.index(), context.time())
    }

    fn advance_time(&mut self, context: &Context<Self>) {
        assert!(context.time() >= self.now);
        self.now = context.time();
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_time_runs_without_a_session_and_survives_a_snapshot_and_a_recovery() {
    let begun = Instant::now();
    let folder = tempfile::tempdir().unwrap();
    let cluster = Cluster::in_directory(1, folder.path(), Typed::<Clock>::default).unwrap();
    let server = &cluster.servers()[0];
    let clock = handle_of::<Clock>(server);

    let running = clock.until(|state| Some(state.now).filter(|now| !now.is_zero()));
    let first = running.wait_timeout(Duration::from_secs(60)).unwrap().unwrap();
    assert_eq!(server.health().sessions, 0);

    // A command does not wait for the next full second.
    let pause = Duration::from_millis(200);
    std::thread::sleep(pause);
    let (index, time) = clock.execute(()).wait().unwrap();
    assert!((first + pause..begun.elapsed()).contains(&time), "{time:?}");

    server.take_snapshot();
    let taken = server
        .watch()
        .wait_for(|status| status.snapshot >= index, Duration::from_secs(60));
    assert!(taken.is_some());
    cluster.shutdown();

    let cluster = Cluster::in_directory(1, folder.path(), Typed::<Clock>::default).unwrap();
    let done = cluster.wait_for_leader().propose_command("()").wait().unwrap();
    let (later_index, later_time) = Typed::<Clock>::decode(&done.answer).unwrap();
    assert_eq!(later_index, done.index);
    assert!(later_time >= time, "{later_time:?}");
    cluster.shutdown();

    let options = ServerOptions::new(NodeId::new(1), Address::new("s1").unwrap());
    let recovery = Recovery::open(&options, &folder.path().join("s1")).unwrap();
    recovery
        .found_new_cluster(Typed::<Clock>::default(), later_index)
        .unwrap();
    let cluster = Cluster::in_directory(1, folder.path(), Typed::<Clock>::default).unwrap();
    let (_, recovered) = handle_of::<Clock>(&cluster.servers()[0])
        .execute(())
        .wait()
        .unwrap();
    assert!(recovered >= later_time, "{recovered:?}");
}

#[test]
fn the_time_runs_while_the_leader_changes_often() {
    const TERM_LENGTH: Duration = Duration::from_millis(30);

    let begun = Instant::now();
    let cluster = steady::local(3, Typed::<Clock>::default);
    let clock = handle_of::<Clock>(&cluster.servers()[0]);
    let mut running = clock.until(|state| (state.now >= 10 * TERM_LENGTH).then_some(state.now));

    // The first leader gets the time for a heartbeat, with which it starts the cluster's time.
    let watch = cluster.servers()[0].watch();
    watch.wait_for(|status| status.applied.number() > 1, Duration::from_secs(60));

    let time = loop {
        assert!(begun.elapsed() < Duration::from_secs(20), "the time stands still");
        for server in cluster.servers() {
            let _ = server.step_down().wait();
        }
        match running.wait_timeout(TERM_LENGTH) {
            Ok(time) => break time.unwrap(),
            Err(call) => running = call,
        }
    };
    assert!(time <= begun.elapsed(), "{time:?}");
}

#[test]
#[should_panic(expected = "needs `const USES_TIME")]
fn a_machine_that_waits_for_the_time_must_ask_for_it() {
    #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Ticks(u64);

    impl Machine for Ticks {
        type Command = ();
        type Answer = ();

        fn apply(&mut self, (): ()) {}

        fn advance_time(&mut self, _: &Context<Self>) {
            self.0 += 1;
        }
    }

    Typed::<Ticks>::default().apply(b"()");
}
