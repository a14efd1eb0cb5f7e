//! A state machine on disk whose process dies between its write and the server's record of the answer.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use raft_consensus::types::{LogIndex, SerialNumber, SessionCommand};
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine};
use raft_server::{AskError, Begin, Cluster, Server};

use super::PATIENCE;
use crate::common::steady;

#[derive(Clone, Copy, PartialEq)]
enum Behaviour {
    DiesAfterItsWrite,
    StoresNoAnswer,
    StoresTheLastAnswer,
}

/// Counts its commands. It does not check whether it already has an entry.
struct Counter {
    file: PathBuf,
    behaviour: Behaviour,
    /// The last entry, and the number of commands.
    state: (LogIndex, u64),
    snapshots: Snapshots,
}

impl Counter {
    fn open(file: PathBuf, behaviour: Behaviour) -> Self {
        let state = std::fs::read_to_string(&file).map(|text| ron::from_str(&text).unwrap());
        Self {
            file,
            behaviour,
            state: state.unwrap_or_default(),
            snapshots: Snapshots::default(),
        }
    }

    fn store(&mut self, state: (LogIndex, u64)) -> io::Result<()> {
        self.state = state;
        std::fs::write(&self.file, ron::to_string(&state).unwrap())
    }
}

impl StateMachine for Counter {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("servers call `try_apply`")
    }

    fn try_apply(&mut self, index: LogIndex, _: &[u8]) -> io::Result<Bytes> {
        self.store((index, self.state.1 + 1))?;
        if self.behaviour == Behaviour::DiesAfterItsWrite {
            return Err(io::Error::other("simulated crash"));
        }
        Ok(self.query(b""))
    }

    fn applied(&self) -> LogIndex {
        self.state.0
    }

    fn stored_answer(&self, index: LogIndex, _: &[u8]) -> io::Result<Option<Bytes>> {
        let has_answer = self.behaviour == Behaviour::StoresTheLastAnswer && index == self.applied();
        Ok(has_answer.then(|| self.query(b"")))
    }

    fn query(&self, _: &[u8]) -> Bytes {
        self.state.1.to_string().into()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let text = ron::to_string(&(index, self.state.1)).unwrap();
        self.snapshots.keep(index, text)
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        Ok(self.store(ron::de::from_reader(reader).unwrap())?)
    }
}

/// Founds or continues a cluster with one server for each behaviour.
fn start(directory: &Path, behaviours: &[Behaviour]) -> Cluster {
    let (cluster, _) = steady::start(behaviours.len() as u64, |options, founding, network| {
        let folder = directory.join(options.address.text());
        let begin = if folder.exists() {
            Begin::Continue
        } else {
            founding
        };
        let behaviour = behaviours[usize::try_from(options.id.number() - 1).unwrap()];
        let machine = Counter::open(folder.with_extension("counter"), behaviour);
        Server::start(&options, begin, &folder, machine, |mailbox| {
            network.connect(&options, mailbox)
        })
    });
    cluster
}

/// Executes a command of a session in a new cluster, whose last server dies of it. Returns the command.
fn crash_last_server(directory: &Path, server_count: usize) -> SessionCommand {
    let mut behaviours = vec![Behaviour::StoresNoAnswer; server_count - 1];
    behaviours.push(Behaviour::DiesAfterItsWrite);
    let cluster = start(directory, &behaviours);

    let leader = cluster.wait_for_leader();
    let command = SessionCommand {
        session: leader.open_session(10 * PATIENCE).wait().unwrap(),
        serial: SerialNumber::new(1),
        acknowledged: SerialNumber::new(1),
        command: "count".into(),
    };
    let _ = leader.propose_in(command.clone()).wait();

    let dying = cluster.servers().last().unwrap();
    dying.watch().wait_for(|_| false, PATIENCE);
    assert!(matches!(dying.ended(), Some(Err(_))));
    command
}

/// Sends a command until its result is known. A follower can apply an entry before it hears its index.
fn repeat(server: &Server, command: &SessionCommand) -> Result<Bytes, AskError> {
    let mut results = std::iter::repeat_with(|| server.propose_in(command.clone()).wait()).take(100);
    let result = results.find(|result| *result != Err(AskError::Unknown));
    result.unwrap().map(|done| done.answer)
}

#[test]
fn retry_gets_the_answer_that_the_state_machine_has_stored() {
    let directory = tempfile::tempdir().unwrap();
    let command = crash_last_server(directory.path(), 1);

    let cluster = start(directory.path(), &[Behaviour::StoresTheLastAnswer]);

    assert_eq!(repeat(&cluster.servers()[0], &command), Ok("1".into()));
}

#[test]
fn retry_reports_a_lost_answer_also_after_a_snapshot() {
    let directory = tempfile::tempdir().unwrap();
    let command = crash_last_server(directory.path(), 1);
    let next_command = SessionCommand {
        serial: command.serial.next(),
        ..command.clone()
    };

    // The second start gets its sessions from the snapshot.
    for _ in 0..2 {
        let cluster = start(directory.path(), &[Behaviour::StoresNoAnswer]);
        let server = &cluster.servers()[0];

        assert_eq!(repeat(server, &command), Err(AskError::AnswerLost));
        assert_eq!(repeat(server, &next_command), Ok("2".into()));
        assert_eq!(server.read("").wait().unwrap().answer, "2");
        server.take_snapshot().wait().unwrap();
    }
}

#[test]
fn only_the_server_that_has_crashed_lacks_the_answer() {
    let directory = tempfile::tempdir().unwrap();
    let command = crash_last_server(directory.path(), 3);

    let cluster = start(directory.path(), &[Behaviour::StoresNoAnswer; 3]);

    let results = cluster.servers().iter().map(|server| repeat(server, &command));
    let expected = [Ok("1".into()), Ok("1".into()), Err(AskError::AnswerLost)];
    assert_eq!(results.collect::<Vec<_>>(), expected);
    for server in cluster.servers() {
        assert_eq!(server.read("").wait().unwrap().answer, "1");
    }
}
