//! A server whose committed entries a leader has contradicted.

use std::fs;
use std::path::Path;

use raft_consensus::ReadWay;
use raft_consensus::types::{Configuration, JoinToken, NodeId, Term};
use raft_server::{
    AskError, Begin, BeginError, Machine, Recovery, Server, ServerError, SessionClient, Status, Typed,
    TypedError,
};

use super::PATIENCE;
use super::identity::{founders, patiently};
use super::lost_folder::{Three, read, write};

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir(to).unwrap();
    for entry in fs::read_dir(from).unwrap().flatten() {
        fs::copy(entry.path(), to.join(entry.file_name())).unwrap();
    }
}

/// Lets two servers hand the leadership to each other, until they have a term after `term`.
fn transfer_leadership_beyond(term: Term, servers: &[Server; 2]) {
    loop {
        // A read through the log commits an entry.
        patiently(|| servers[0].read_by(ReadWay::Log, "").wait());
        if servers[0].status().unwrap().term > term {
            return;
        }
        for server in servers {
            let _ = server.step_down().wait();
        }
    }
}

/// Returns a server with an alarm and the only copy of the committed `command`, and then the other two.
///
/// One of them has missed the command. The other has acknowledged it, and returns from an old copy of its
/// folder. `before_alarm` gets the first server while it still has a majority.
fn raise_alarm(
    three: &Three,
    servers: [Server; 3],
    start: impl Fn(NodeId) -> Server,
    command: &'static str,
    before_alarm: impl FnOnce(&Server),
) -> [Server; 3] {
    let [_, behind, copied] = servers.each_ref().map(|server| server.id());
    let [complete, second, third] = servers;
    drop([second, third]);
    let old_copy = three.folder(copied).with_extension("old");
    copy_folder(&three.folder(copied), &old_copy);

    // The log must be longer than that of the next leader, so that this leader's indices look familiar.
    let acknowledging = start(copied);
    for _ in 0..10 {
        write(&complete, command);
    }
    before_alarm(&complete);
    drop(acknowledging);
    fs::remove_dir_all(three.folder(copied)).unwrap();
    fs::rename(old_copy, three.folder(copied)).unwrap();

    // The others must pass the term of the first server, which ignores leaders of earlier ones. Usually their
    // first leader does. Its heartbeats then name only an entry that all three servers have.
    three.isolate(Some(complete.id()));
    let others = [behind, copied].map(start);
    transfer_leadership_beyond(complete.status().unwrap().term, &others);
    three.isolate(None);

    let has_alarm = |_: &Status| complete.health().contradicting_leader.is_some();
    complete.watch().wait_for(has_alarm, PATIENCE).unwrap();
    let [second, third] = others;
    [complete, second, third]
}

/// Like [`raise_alarm`], for a key-value store in which only the first server has `x=new`.
fn raise_alarm_about_x(three: &Three) -> [Server; 3] {
    let start = |id| three.start(id, Begin::Continue);
    raise_alarm(three, three.found(), start, "x=new", |_| {})
}

#[test]
fn a_server_with_an_alarm_answers_only_local_reads() {
    let three = Three::new(0);
    let [alarmed, second, _third] = raise_alarm_about_x(&three);
    write(&second, "lock=ann");

    let errors = [
        alarmed.read("lock").wait().err(),
        alarmed.read_by(ReadWay::Lease, "lock").wait().err(),
        alarmed.read_by(ReadWay::Log, "lock").wait().err(),
        alarmed.propose_command("x=refused").wait().err(),
        alarmed.open_session(PATIENCE).wait().err(),
        alarmed.add_learner(JoinToken::new(1)).wait().err(),
    ];
    for error in errors {
        assert!(matches!(error, Some(AskError::NotLeader { .. })), "{errors:?}");
    }
    assert_eq!(alarmed.read_local("x").wait().unwrap().answer, "new");

    // A client with several servers goes on to the next one.
    let mut client = SessionClient::new(vec![alarmed.client(), second.client()], PATIENCE);
    assert_eq!(client.read("lock").unwrap().answer, "ann");
    assert_eq!(client.read("x").unwrap().answer, "old");
}

#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
struct Sum(u64);

impl Machine for Sum {
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, number: u64) {
        self.0 += number;
    }
}

#[test]
fn an_alarm_ends_the_calls_of_a_handle() {
    let three = Three::new(0);
    let start = |id, begin| {
        let started = three.try_start_machine(&three.options(id), begin, Typed::<Sum>::default());
        started.unwrap()
    };
    let servers = [1, 2, 3].map(|id| start(NodeId::new(id), founders(3)));
    for server in &servers {
        write(server, "0");
    }

    // The closure reports each run, and never has a result.
    let mut waiting_call = None;
    let begin_waiting = |server: &Server| {
        let (sender, runs) = crossbeam_channel::unbounded();
        let sum = server.handle::<Sum>().unwrap().with_timeout(PATIENCE);
        let mut call = sum.until(move |_| sender.send(()).err());
        while runs.is_empty() {
            call = call.wait_timeout(PATIENCE / 10_000).unwrap_err();
        }
        waiting_call = Some((call, runs));
    };
    let restart = |id| start(id, Begin::Continue);
    let [alarmed, _second, _third] = raise_alarm(&three, servers, restart, "1", begin_waiting);

    // None of these may retry until its timeout.
    let sum = alarmed.handle::<Sum>().unwrap().with_timeout(10 * PATIENCE);
    let (waiting_call, _runs) = waiting_call.unwrap();
    let errors = [
        waiting_call.wait_timeout(PATIENCE).unwrap().err(),
        sum.read(|sum| sum.0).wait_timeout(PATIENCE).unwrap().err(),
        sum.execute(1).wait_timeout(PATIENCE).unwrap().err(),
        sum.until_leader().wait_timeout(PATIENCE).unwrap().err(),
    ];
    for error in &errors {
        let is_refused = matches!(error, Some(TypedError::Ask(AskError::NotLeader { .. })));
        assert!(is_refused, "{errors:?}");
    }
}

#[test]
fn a_recovery_after_an_alarm_refuses_to_keep_any_other_server() {
    let three = Three::new(0);
    let [alarmed, second, third] = raise_alarm_about_x(&three).map(|server| server.id());
    let open_recovery = || Recovery::open(&three.options(alarmed), &three.folder(alarmed)).unwrap();
    let last = open_recovery().last();

    let with_learners = |learners: &[NodeId]| Configuration {
        learners: learners.iter().copied().collect(),
        ..Configuration::of_voters([alarmed])
    };
    for members in [
        Configuration::of_voters([alarmed, second, third]),
        Configuration::of_voters([alarmed, second]),
        with_learners(&[second, third]),
        with_learners(&[third]),
    ] {
        let error = open_recovery().continue_with(members).unwrap_err();
        let ServerError::Begin { source, .. } = &error else {
            panic!("{error}");
        };
        assert!(matches!(source, BeginError::Configuration { .. }), "{error}");
        assert!(error.to_string().contains("Continue alone"), "{error}");

        assert_eq!(open_recovery().last(), last);
        let refusal = three.refusal(alarmed, Begin::Continue);
        assert!(refusal.contains("has contradicted"), "{refusal}");
    }

    let alone = Configuration::of_voters([alarmed]);
    open_recovery().continue_with(alone).unwrap();
    assert_eq!(read(&three.start(alarmed, Begin::Continue)), "new");
}

#[test]
fn a_server_that_has_compacted_its_log_raises_the_alarm_too() {
    let three = Three::new(0);

    // The others commit a few entries before the alarm, and those must all be at compacted indices.
    let compact = |server: &Server| {
        for _ in 0..20 {
            write(server, "x=new");
        }

        // A leader keeps the entries of a follower that it has heard from within an election timeout.
        std::thread::sleep(three.options(server.id()).election_timeout);
        server.take_snapshot().wait().unwrap();
    };
    let start = |id| three.start(id, Begin::Continue);
    let [alarmed, _second, _third] = raise_alarm(&three, three.found(), start, "x=new", compact);

    let read = alarmed.read("x").wait();
    assert!(matches!(read, Err(AskError::NotLeader { .. })), "{read:?}");
}
