//! The ticket of `take_snapshot` always completes.

use std::io::Read;
use std::sync::mpsc::{self, Receiver, Sender};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use raft_server::Cluster;
use raft_server::machine::{
    KeyValue, MachineSnapshot, RestoreError, SnapshotError, SnapshotTask, Snapshots, StateMachine,
};

use super::PATIENCE;
use crate::common::steady;

type SnapshotResultSender = oneshot::Sender<Result<(), SnapshotError>>;

/// Lets the test decide when and how each snapshot ends.
struct Remote {
    begun: Sender<SnapshotResultSender>,
    snapshots: Snapshots,
}

impl StateMachine for Remote {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        Bytes::new()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::new()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        drop(self.snapshots.keep(index, ""));
        let (sender, result) = oneshot::channel();
        drop(self.begun.send(sender));
        SnapshotTask::new(async { result.await.unwrap_or(Ok(())) })
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, _: &mut dyn Read) -> Result<(), RestoreError> {
        Ok(())
    }
}

/// Starts one server. The receiver gets a sender for each snapshot that begins.
fn start_remote() -> (Cluster, Receiver<SnapshotResultSender>) {
    let (sender, begun) = mpsc::channel();
    let machine = || Remote {
        begun: sender.clone(),
        snapshots: Snapshots::default(),
    };
    (steady::local(1, machine), begun)
}

#[test]
fn ticket_completes_also_if_nothing_is_new() {
    let cluster = steady::local(1, KeyValue::default);
    let server = cluster.wait_for_leader();
    let index = server.propose_command("x=1").wait().unwrap().index;

    for _ in 0..2 {
        assert_eq!(server.take_snapshot().wait_timeout(PATIENCE).unwrap(), Ok(index));
        assert_eq!(server.status().unwrap().snapshot, index);
    }
}

#[test]
fn request_during_an_older_snapshot_gets_a_new_one() {
    let (cluster, begun) = start_remote();
    let server = cluster.wait_for_leader();
    server.propose_command("old").wait().unwrap();
    server.take_snapshot();
    let older = begun.recv_timeout(PATIENCE).unwrap();

    let index = server.propose_command("new").wait().unwrap().index;
    let ticket = server.take_snapshot();
    server.read_local("").wait().unwrap();
    drop((older, begun));

    assert_eq!(ticket.wait_timeout(PATIENCE).unwrap(), Ok(index));
}

#[test]
fn ticket_reports_a_failed_snapshot_and_a_stopped_server() {
    let (cluster, begun) = start_remote();
    let server = cluster.wait_for_leader().client();
    server.propose_command("new").wait().unwrap();

    let ticket = server.take_snapshot();
    let result = begun.recv_timeout(PATIENCE).unwrap();
    result.send(Err(SnapshotError::Refused("not now"))).unwrap();
    let error = ticket.wait_timeout(PATIENCE).unwrap().unwrap_err();
    assert_eq!(error.to_string(), "the snapshot has failed: no snapshot: not now");

    let ticket = server.take_snapshot();
    cluster.shutdown();
    let error = ticket.wait_timeout(PATIENCE).unwrap().unwrap_err();
    assert_eq!(error.to_string(), "the server has stopped");
}
