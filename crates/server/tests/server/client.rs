//! Clients of a server, which outlive it, and the status that they can wait for.

use std::time::Duration;

use raft_consensus::types::{SerialNumber, SessionCommand};
use raft_consensus::{ReadWay, RoleName};
use raft_server::machine::{KeyValue, SessionRefusal};
use raft_server::node::ClientAnswer;
use raft_server::{AskError, Status, Stream};

use super::PATIENCE;
use crate::common::steady;

#[test]
fn a_client_does_not_keep_its_server_running() {
    let cluster = steady::local(3, KeyValue::default);
    let client = cluster.wait_for_leader().client();
    let other = client.clone();
    client.propose_command("x=1").wait().unwrap();
    assert_eq!(client.ended(), None);
    cluster.shutdown();
    assert_eq!(client.ended(), Some(Ok(())));
    assert_eq!(other.propose_command("x=2").wait(), Err(AskError::Stopped));
    assert_eq!(other.status(), Err(AskError::Stopped));
}

#[test]
fn a_watch_waits_for_a_condition() {
    let cluster = steady::local(3, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let watch = leader.watch();
    assert_eq!(watch.wait_for(|_| false, Duration::from_millis(10)), None);

    let index = leader.propose_command("x=1").wait().unwrap().index;
    assert!(
        leader.status().unwrap().applied >= index,
        "an answer and its effect are visible together"
    );

    let follows = |status: &Status| status.role == RoleName::Follower && status.leader.is_some();
    leader.step_down().wait().unwrap();
    let status = watch.wait_for(follows, PATIENCE).expect("another server leads");
    assert_ne!(status.leader, Some(leader.id()));
    // A follower must not forward the request, because the new leader would step down.
    assert!(matches!(
        leader.step_down().wait(),
        Err(AskError::TransferRefused(_))
    ));

    std::thread::scope(|scope| {
        let waiter = scope.spawn(|| watch.wait_for(|_| false, PATIENCE));
        cluster.shutdown();
        assert_eq!(waiter.join().unwrap(), None, "the end of the server wakes it");
    });
}

#[test]
fn a_stream_reads_and_uses_sessions() {
    let cluster = steady::local(3, KeyValue::default);
    let leader = cluster.wait_for_leader();
    let session = leader.open_session(Duration::from_secs(600)).wait().unwrap();
    let mut stream = leader.stream();
    let end = |stream: &Stream, token| {
        let answers = stream.wait(PATIENCE);
        let [answer] = &answers[..] else {
            panic!("one answer: {answers:?}");
        };
        assert_eq!(answer.token, token);
        answer.end.clone()
    };
    let write = |serial, command: &'static str| SessionCommand {
        session,
        serial: SerialNumber::new(serial),
        acknowledged: SerialNumber::new(1),
        command: command.into(),
    };
    let first = stream.propose_in(write(1, "x=1"));
    assert!(matches!(end(&stream, first), ClientAnswer::Done { .. }));
    let repeated = stream.propose_in(write(1, "x=1"));
    assert!(matches!(end(&stream, repeated), ClientAnswer::Done { .. }));
    let read = stream.read_by(ReadWay::Index, "x");
    let ClientAnswer::Read { answer, .. } = end(&stream, read) else {
        panic!("not a read");
    };
    assert_eq!(answer, "1");
}

#[test]
fn errors_can_be_sent_to_clients() {
    let error = AskError::Session(SessionRefusal::NoSession);
    let sent = ron::to_string(&error).unwrap();
    assert_eq!(ron::from_str::<AskError>(&sent), Ok(error));
}
