//! The file `answers` of a state machine on disk, which does not remember the answers of sessions.
//!
//! `794a0aa5/programs/new_items.rs` wrote the sample. With the argument `cluster`, that program
//! repeats a command, and prints the text in `prints`.

use std::path::PathBuf;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, SerialNumber, SessionCommand, SessionId};
use raft_server::Cluster;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotError, SnapshotTask, StateMachine};

use crate::common::stored::{stored, unpacked};

/// Its file has the index of the last command.
struct Forgetful(PathBuf);

impl StateMachine for Forgetful {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        "forgotten".into()
    }

    fn applied(&self) -> LogIndex {
        LogIndex::new(std::fs::read_to_string(&self.0).unwrap().parse().unwrap())
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::new()
    }

    fn perform_snapshot(&mut self, _: LogIndex) -> SnapshotTask {
        SnapshotTask::ready(Err(SnapshotError::Refused("it keeps its log")))
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        None
    }

    fn restore(&mut self, _: &mut dyn std::io::Read) -> Result<(), RestoreError> {
        Err(RestoreError::Malformed("there are no snapshots"))
    }
}

#[test]
fn a_repeated_command_gets_its_stored_answer() {
    let mut folders = stored("library-dirs", "tar.gz");
    let (file, expected) = folders
        .find(|(file, _)| file.ends_with("answers.tar.gz"))
        .unwrap();
    let folder = unpacked(file);
    let path = folder.path().join("cluster");
    let cluster = Cluster::in_directory(1, &path, || Forgetful(path.join("applied"))).unwrap();

    let command = SessionCommand {
        session: SessionId::new(2),
        serial: SerialNumber::new(1),
        acknowledged: SerialNumber::new(1),
        command: "once".into(),
    };
    let done = cluster
        .wait_for_leader()
        .client()
        .propose_in(command)
        .wait()
        .unwrap();
    assert_eq!(done.answer, expected["prints"].as_str().unwrap());
}
