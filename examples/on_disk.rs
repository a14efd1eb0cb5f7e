//! A state machine that keeps its state on disk.
//!
//! It stores the index of the last entry together with its state, in one atomic write. After a restart,
//! the server skips the entries up to that index.

use std::io::{self, Read, Write};
use std::path::PathBuf;

use bytes::Bytes;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, StateMachine};
use raft_server::types::LogIndex;

struct Counter {
    folder: PathBuf,
    /// The last entry, and the number of commands.
    state: (LogIndex, u64),
    snapshot: Option<(LogIndex, u64)>,
}

impl Counter {
    fn open(folder: PathBuf) -> io::Result<Self> {
        let state = match std::fs::read_to_string(folder.join("counter")) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Default::default(),
            text => ron::from_str(&text?).map_err(io::Error::other)?,
        };
        Ok(Self {
            folder,
            state,
            snapshot: None,
        })
    }

    fn store(&mut self, state: (LogIndex, u64)) -> io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(&self.folder)?;
        file.write_all(ron::to_string(&state).map_err(io::Error::other)?.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist(self.folder.join("counter"))?;
        self.state = state;
        Ok(())
    }
}

impl StateMachine for Counter {
    // An error stops this server. Its next start applies the entry again.
    fn try_apply(&mut self, index: LogIndex, _command: &[u8]) -> io::Result<Bytes> {
        self.store((index, self.state.1 + 1))?;
        Ok(self.query(b""))
    }

    // This is optional. Without it, a client can get `AnswerLost` if the process dies right after `store`.
    fn stored_answer(&self, index: LogIndex, _command: &[u8]) -> io::Result<Option<Bytes>> {
        Ok((index == self.applied()).then(|| self.query(b"")))
    }

    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("servers call `try_apply`")
    }

    fn applied(&self) -> LogIndex {
        self.state.0
    }

    fn query(&self, _: &[u8]) -> Bytes {
        self.state.1.to_string().into()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshot = Some((index, self.state.1));
        SnapshotTask::ready(Ok(()))
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let state = self.snapshot?;
        let reader = Box::new(io::Cursor::new(ron::to_string(&state).ok()?));
        Some(MachineSnapshot {
            last_applied: state.0,
            reader,
        })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        Ok(self.store(ron::de::from_reader(reader).map_err(io::Error::other)?)?)
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let folder = tempfile::tempdir()?;
    for count in ["1", "2"] {
        let open = || Counter::open(folder.path().into()).expect("the file is readable");
        let cluster = raft_server::Cluster::in_directory(1, folder.path(), open)?;
        let leader = cluster.wait_for_leader();
        assert_eq!(leader.propose_command("count").wait()?.answer, count);
        assert_eq!(leader.read("").wait()?.answer, count);
    }
    Ok(())
}
