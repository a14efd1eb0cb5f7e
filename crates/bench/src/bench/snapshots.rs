//! Benchmark `snapshots`: latency of requests and use of memory with a large state.
//!
//! Two of three servers start, and a client writes without pause. Both take snapshots all the time.
//! When the leader has compacted the beginning of its log, the third server starts with an empty
//! directory. So it needs the leader's snapshot. The measurement ends soon after it has caught up.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_consensus::types::{Address, Configuration, LogIndex, NodeId};
use raft_consensus::{Compaction, RoleName};
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, StateMachine};
use raft_server::{Begin, ClusterError, LocalNetwork, Server, ServerOptions};

use super::report::SnapshotReport;
use super::work::command;
use super::{BenchError, SnapshotWork};

/// Bytes in one block of the state. A command replaces one block.
const BLOCK: usize = 4096;
/// Time between two calls of `status()`.
const STATUS_INTERVAL: Duration = Duration::from_millis(3);
/// Time between two measurements of the memory.
const MEMORY_INTERVAL: Duration = Duration::from_millis(10);
/// The measurement fails if one of its steps takes longer than this.
const STEP_TIMEOUT: Duration = Duration::from_secs(300);
/// A command without an answer is sent again after this time.
const RETRY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the client writes before the third server starts, and after it has caught up.
const MARGIN: Duration = Duration::from_secs(3);

/// A state machine whose state consists of blocks. A snapshot shares the blocks with the state.
#[derive(Clone, Debug, Default)]
struct BlockStateMachine {
    state: Vec<Bytes>,
    snapshot: Option<(LogIndex, Vec<Bytes>)>,
    /// True if the state was restored from a snapshot.
    is_restored: Arc<AtomicBool>,
}

impl BlockStateMachine {
    fn new(state_bytes: u64) -> Self {
        let count = usize::try_from(state_bytes).unwrap_or(usize::MAX) / BLOCK;
        let blocks = (0_u64..).take(count.max(1)).map(|number| command(number, BLOCK));
        Self {
            state: blocks.collect(),
            snapshot: None,
            is_restored: Arc::default(),
        }
    }
}

impl StateMachine for BlockStateMachine {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        let number = command
            .first_chunk()
            .map_or(0, |number| u64::from_le_bytes(*number));
        let place = usize::try_from(number).unwrap_or_default() % self.state.len();
        self.state[place] = Bytes::copy_from_slice(command);
        Bytes::new()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        let checksum = |sum, block: &Bytes| crc32c::crc32c_append(sum, block);
        let sum = self.state.iter().fold(0, checksum);
        Bytes::copy_from_slice(&sum.to_le_bytes())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let (last_applied, blocks) = self.snapshot.clone()?;
        let reader = Box::new(BlockReader {
            blocks: blocks.into_iter(),
            rest: Bytes::new(),
        });
        Some(MachineSnapshot { last_applied, reader })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        for block in &mut self.state {
            let mut bytes = vec![0; BLOCK];
            reader.read_exact(&mut bytes)?;
            *block = bytes.into();
        }
        self.is_restored.store(true, Ordering::Relaxed);
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshot = Some((index, self.state.clone()));
        SnapshotTask::ready(Ok(()))
    }

    fn release_snapshot(&mut self) {
        self.snapshot = None;
    }
}

/// Reads blocks one after the other.
struct BlockReader {
    blocks: std::vec::IntoIter<Bytes>,
    rest: Bytes,
}

impl Read for BlockReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty() {
            self.rest = self.blocks.next().unwrap_or_default();
        }
        let count = buffer.len().min(self.rest.len());
        buffer[..count].copy_from_slice(&self.rest.split_to(count));
        Ok(count)
    }
}

/// The longest duration that any thread has recorded, in microseconds.
#[derive(Default)]
struct LongestDuration(AtomicU64);

impl LongestDuration {
    fn record(&self, duration: Duration) {
        let micros = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        self.0.fetch_max(micros, Ordering::Relaxed);
    }

    fn millis(&self) -> f64 {
        Duration::from_micros(self.0.load(Ordering::Relaxed)).as_secs_f64() * 1_000.0
    }
}

pub(super) fn measure(work: &SnapshotWork) -> Result<SnapshotReport, BenchError> {
    let directory = tempfile::tempdir_in(&work.under)?;
    let network = LocalNetwork::new();
    let is_restored = Arc::new(AtomicBool::new(false));
    let start = |node| {
        let mut machine = BlockStateMachine::new(work.state_bytes);
        if node == 3 {
            machine.is_restored = Arc::clone(&is_restored);
        }
        start(node, work, &network, directory.path(), machine)
    };
    let memory_before = resident_bytes();
    let servers = [start(1)?, start(2)?];
    let leader = wait_for_leader(&servers)?;
    let term = leader.status()?.term;
    let (is_over, written) = (AtomicBool::new(false), AtomicU64::new(0));
    let (slowest_write, slowest_status, most_memory) = (
        LongestDuration::default(),
        LongestDuration::default(),
        AtomicU64::new(0),
    );
    let watch_status = |server: &Server| {
        while !is_over.load(Ordering::Relaxed) {
            let asked = Instant::now();
            let answer = server.status();
            slowest_status.record(asked.elapsed());
            if answer.is_err() {
                break;
            }
            thread::sleep(STATUS_INTERVAL);
        }
    };
    let write = || {
        for number in 0_u64.. {
            let asked = Instant::now();
            // Spreads the writes over all blocks.
            let command = command(number.wrapping_mul(7919), BLOCK);
            // If the leader changes, the command is sent again. Its latency includes all attempts.
            while !is_over.load(Ordering::Relaxed) {
                let answer = leader
                    .propose_command(command.clone())
                    .wait_timeout(RETRY_TIMEOUT);
                if matches!(answer, Ok(Ok(_))) {
                    written.store(number + 1, Ordering::Relaxed);
                    break;
                }
                thread::sleep(STATUS_INTERVAL);
            }
            slowest_write.record(asked.elapsed());
            if is_over.load(Ordering::Relaxed) {
                break;
            }
        }
    };
    let watch_memory = || {
        while !is_over.load(Ordering::Relaxed) {
            most_memory.fetch_max(resident_bytes(), Ordering::Relaxed);
            thread::sleep(MEMORY_INTERVAL);
        }
    };
    let (third, install) = thread::scope(|scope| {
        scope.spawn(write);
        scope.spawn(watch_memory);
        for server in &servers {
            scope.spawn(|| watch_status(server));
        }
        thread::sleep(MARGIN);
        let compacted = wait_until(|| Ok(leader.status()?.snapshot.number() > work.every));
        let third = compacted.and_then(|_| start(3)).and_then(|third| {
            let install = thread::scope(|inner| {
                let watcher = inner.spawn(|| {
                    let caught_up = wait_until(|| {
                        let lag = leader.status()?.commit.since(third.status()?.applied);
                        Ok(is_restored.load(Ordering::Relaxed) && lag < 100)
                    });
                    thread::sleep(MARGIN);
                    is_over.store(true, Ordering::Relaxed);
                    caught_up
                });
                inner.spawn(|| watch_status(&third));
                watcher.join().map_err(|_| BenchError::LeaderLost)?
            });
            Ok((third, install?))
        });
        is_over.store(true, Ordering::Relaxed);
        third
    })?;
    let state_of = |server: &Server| Ok::<_, BenchError>(server.read("").wait()?.answer);
    if state_of(leader)? != state_of(&third)? {
        return Err(BenchError::Differing);
    }
    let memory = most_memory.into_inner().saturating_sub(memory_before);
    Ok(SnapshotReport::of(
        work,
        written.into_inner(),
        install,
        [slowest_write.millis(), slowest_status.millis()],
        leader.status()?.term.number() - term.number(),
        memory,
    ))
}

fn start(
    node: u64,
    work: &SnapshotWork,
    network: &LocalNetwork,
    directory: &Path,
    machine: BlockStateMachine,
) -> Result<Server, BenchError> {
    let ids = || (1..=3).map(NodeId::new);
    let address_of = |node: NodeId| {
        Address::new(&format!("s{}", node.number())).expect("letters and digits are valid in an address")
    };
    let node = NodeId::new(node);
    let address = address_of(node);
    let mut options = ServerOptions::new(node, address.clone());
    options.peers = ids().map(|id| (id, address_of(id))).collect();
    options.limits.compaction = Compaction::of(Some(work.every), None, work.every);
    let own = directory.join(address.text());
    let begin = Begin::Found(Configuration::of_voters(ids()));
    let server = Server::start(&options, begin, &own, machine, |mailbox| {
        network.connect(address, mailbox);
        network.clone()
    });
    server.map_err(|source| ClusterError::Server { node, source }.into())
}

fn wait_for_leader(servers: &[Server]) -> Result<&Server, BenchError> {
    let started = Instant::now();
    while started.elapsed() < STEP_TIMEOUT {
        for server in servers {
            if server.status()?.role == RoleName::Leader {
                return Ok(server);
            }
        }
        thread::sleep(STATUS_INTERVAL);
    }
    Err(BenchError::LeaderLost)
}

/// Waits until the condition is true. Returns how long that took.
fn wait_until(mut condition: impl FnMut() -> Result<bool, BenchError>) -> Result<Duration, BenchError> {
    let started = Instant::now();
    while started.elapsed() < STEP_TIMEOUT {
        if condition()? {
            return Ok(started.elapsed());
        }
        thread::sleep(STATUS_INTERVAL);
    }
    Err(BenchError::NotCaughtUp)
}

/// Returns the resident memory of this process in bytes. 0 on systems other than Linux.
fn resident_bytes() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kibibytes = line.and_then(|line| line.trim().trim_end_matches(" kB").parse::<u64>().ok());
    kibibytes.unwrap_or_default() * 1024
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn a_new_server_installs_a_snapshot_during_writes() {
        let directory = tempfile::tempdir().unwrap();
        let work = SnapshotWork {
            state_bytes: 1 << 20,
            every: 50,
            under: directory.path().to_owned(),
        };
        let report = measure(&work).unwrap();
        assert!(report.writes > 0, "{report:?}");
    }
}
