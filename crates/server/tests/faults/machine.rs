//! A state machine with its state in a file, and with faults on demand.

use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use bytes::{Buf, Bytes};
use raft_consensus::types::LogIndex;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotError, SnapshotTask, StateMachine};

/// Shared by all servers of a test.
#[derive(Default)]
pub struct Switches {
    pub apply_ms: AtomicU64,
    pub query_ms: AtomicU64,
    pub snapshot_ms: AtomicU64,
    pub apply_fails: AtomicBool,
    pub refuses_snapshots: AtomicBool,
    pub reader_panics: AtomicBool,
    /// The server whose main thread stands still.
    pub paused: AtomicU64,
    /// For each trouble, a bit for each server that has it.
    troubles: [AtomicU64; 10],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    SlowDisk,
    HangingDisk,
    FailingDisk,
    SlowLinks,
    LossyLinks,
    SlowMachine,
    FailingMachine,
    SlowQueries,
    HangingSnapshots,
    FailingSnapshots,
}

impl Switches {
    pub fn cause(&self, trouble: Trouble, id: u64) {
        self.troubles[trouble as usize].fetch_or(1 << id, SeqCst);
    }

    pub fn has(&self, trouble: Trouble, id: u64) -> bool {
        self.troubles[trouble as usize].load(SeqCst) & (1 << id) != 0
    }

    pub fn end_troubles(&self) {
        for servers in &self.troubles {
            servers.store(0, SeqCst);
        }
    }

    pub fn delay(&self, trouble: Trouble, id: u64, milliseconds: u64) {
        if self.has(trouble, id) {
            std::thread::sleep(Duration::from_millis(milliseconds));
        }
    }

    pub fn hang(&self, trouble: Trouble, id: u64) {
        super::lab::eventually("the trouble ends", || (!self.has(trouble, id)).then_some(()));
    }

    pub fn fail(&self, trouble: Trouble, id: u64) -> io::Result<()> {
        if self.has(trouble, id) {
            return Err(io::Error::other("simulated fault"));
        }
        Ok(())
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The last command that was a number.
    pub value: u64,
    /// The number of the commands `increment`.
    pub counter: u64,
    pub commands: u64,
}

impl State {
    pub fn decode(mut bytes: &[u8]) -> Self {
        let _applied = bytes.get_u64();
        Self {
            value: bytes.get_u64(),
            counter: bytes.get_u64(),
            commands: bytes.get_u64(),
        }
    }

    fn encode(self, applied: LogIndex) -> Bytes {
        [applied.number(), self.value, self.counter, self.commands]
            .map(u64::to_be_bytes)
            .concat()
            .into()
    }
}

pub struct OnDisk {
    id: u64,
    path: PathBuf,
    switches: Arc<Switches>,
    /// The content of the file.
    bytes: Bytes,
    snapshot: Option<(LogIndex, Bytes)>,
}

impl OnDisk {
    pub fn open(id: u64, path: PathBuf, switches: Arc<Switches>) -> Self {
        let bytes = std::fs::read(&path).map_or(State::default().encode(LogIndex::GENESIS), Bytes::from);
        Self {
            id,
            path,
            switches,
            bytes,
            snapshot: None,
        }
    }

    fn store(&mut self, bytes: Bytes) -> io::Result<()> {
        self.bytes = bytes;
        std::fs::write(&self.path, &self.bytes)
    }
}

impl StateMachine for OnDisk {
    fn apply(&mut self, _: &[u8]) -> Bytes {
        unreachable!("servers call `try_apply`")
    }

    fn try_apply(&mut self, index: LogIndex, command: &[u8]) -> io::Result<Bytes> {
        std::thread::sleep(Duration::from_millis(self.switches.apply_ms.load(SeqCst)));
        if self.switches.apply_fails.load(SeqCst) {
            return Err(io::Error::other("no room"));
        }
        self.switches.delay(Trouble::SlowMachine, self.id, 60);
        self.switches.fail(Trouble::FailingMachine, self.id)?;

        let before = State::decode(&self.bytes);
        let after = State {
            value: String::from_utf8_lossy(command).parse().unwrap_or(before.value),
            counter: before.counter + u64::from(command == b"increment"),
            commands: before.commands + 1,
        };
        self.store(after.encode(index))?;
        Ok(self.bytes.clone())
    }

    fn applied(&self) -> LogIndex {
        LogIndex::new(self.bytes.clone().get_u64())
    }

    fn query(&self, _: &[u8]) -> Bytes {
        std::thread::sleep(Duration::from_millis(self.switches.query_ms.load(SeqCst)));
        self.switches.delay(Trouble::SlowQueries, self.id, 20);
        self.bytes.clone()
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        assert!(
            index >= self.applied(),
            "the receiver of this snapshot would apply commands twice"
        );
        if self.switches.refuses_snapshots.load(SeqCst) {
            return SnapshotTask::ready(Err(SnapshotError::Refused("not implemented")));
        }
        self.snapshot = Some((index, State::decode(&self.bytes).encode(index)));
        let time = Duration::from_millis(self.switches.snapshot_ms.load(SeqCst));
        SnapshotTask::new(async move {
            if !time.is_zero() {
                futures_timer::Delay::new(time).await;
            }
            Ok(())
        })
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let (last_applied, bytes) = self.snapshot.clone()?;
        Some(MachineSnapshot {
            last_applied,
            reader: Box::new(bytes.reader().chain(End(Arc::clone(&self.switches), self.id))),
        })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let mut bytes = Vec::new();
        reader.read_to_end(&mut bytes)?;
        Ok(self.store(bytes.into())?)
    }
}

/// The end of a snapshot.
struct End(Arc<Switches>, u64);

impl Read for End {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        assert!(!self.0.reader_panics.load(SeqCst), "simulated fault");
        self.0.hang(Trouble::HangingSnapshots, self.1);
        self.0.fail(Trouble::FailingSnapshots, self.1)?;
        Ok(0)
    }
}
