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

use super::report::{SnapshotMeasurements, SnapshotReport};
use super::work::build_command;
use super::{BenchError, SnapshotWork};

/// Bytes in one block of the state. A command replaces one block.
const BLOCK_BYTES: usize = 4096;
/// Time between two calls of `status()`, and between two attempts of a write.
const POLL_INTERVAL: Duration = Duration::from_millis(3);
/// Time between two measurements of the memory.
const MEMORY_INTERVAL: Duration = Duration::from_millis(10);
/// The measurement fails if one of its steps takes longer than this.
const STEP_TIMEOUT: Duration = Duration::from_secs(300);
/// A command without an answer is sent again after this time.
const RETRY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the client writes before the third server starts, and after it has caught up.
const MARGIN: Duration = Duration::from_secs(3);
/// The ID of the server that starts late, and installs the snapshot.
const LATE_SERVER: u64 = 3;
/// The late server has caught up when it is fewer than this many entries behind the leader.
const CAUGHT_UP_LAG: u64 = 100;
/// Distance between the blocks of consecutive writes. A prime spreads them over all blocks.
const WRITE_STRIDE: u64 = 7919;

/// A state machine whose state consists of blocks. A snapshot shares the blocks with the state.
#[derive(Clone, Debug, Default)]
struct BlockStateMachine {
    blocks: Vec<Bytes>,
    snapshot: Option<(LogIndex, Vec<Bytes>)>,
    /// True if the state was restored from a snapshot.
    is_restored: Arc<AtomicBool>,
}

impl BlockStateMachine {
    fn new(state_bytes: u64) -> Self {
        let block_count = usize::try_from(state_bytes).unwrap_or(usize::MAX) / BLOCK_BYTES;
        let block_numbers = (0_u64..).take(block_count.max(1));
        Self {
            blocks: block_numbers
                .map(|number| build_command(number, BLOCK_BYTES))
                .collect(),
            snapshot: None,
            is_restored: Arc::default(),
        }
    }
}

impl StateMachine for BlockStateMachine {
    /// Stores the command as a block. The number in its first 8 bytes selects the block.
    fn apply(&mut self, command: &[u8]) -> Bytes {
        let number = command
            .first_chunk()
            .map_or(0, |bytes| u64::from_le_bytes(*bytes));
        let block_index = usize::try_from(number).unwrap_or_default() % self.blocks.len();
        self.blocks[block_index] = Bytes::copy_from_slice(command);
        Bytes::new()
    }

    /// Returns the checksum of the whole state.
    fn query(&self, _: &[u8]) -> Bytes {
        let mut checksum = 0;
        for block in &self.blocks {
            checksum = crc32c::crc32c_append(checksum, block);
        }
        Bytes::copy_from_slice(&checksum.to_le_bytes())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        let (last_applied, blocks) = self.snapshot.clone()?;
        let reader = Box::new(BlockReader {
            blocks: blocks.into_iter(),
            current_block: Bytes::new(),
        });
        Some(MachineSnapshot { last_applied, reader })
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        for block in &mut self.blocks {
            let mut bytes = vec![0; BLOCK_BYTES];
            reader.read_exact(&mut bytes)?;
            *block = bytes.into();
        }
        self.is_restored.store(true, Ordering::Relaxed);
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        self.snapshot = Some((index, self.blocks.clone()));
        SnapshotTask::ready(Ok(()))
    }

    fn release_snapshot(&mut self) {
        self.snapshot = None;
    }
}

/// Reads blocks one after the other.
struct BlockReader {
    blocks: std::vec::IntoIter<Bytes>,
    /// The unread part of the current block.
    current_block: Bytes,
}

impl Read for BlockReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.current_block.is_empty() {
            self.current_block = self.blocks.next().unwrap_or_default();
        }
        let count = buffer.len().min(self.current_block.len());
        buffer[..count].copy_from_slice(&self.current_block.split_to(count));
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

    fn as_millis(&self) -> f64 {
        Duration::from_micros(self.0.load(Ordering::Relaxed)).as_secs_f64() * 1_000.0
    }
}

/// The state that the threads of the measurement share.
#[derive(Default)]
struct Monitor {
    /// Tells all threads to stop.
    is_stopped: AtomicBool,
    answered_writes: AtomicU64,
    slowest_write: LongestDuration,
    slowest_status: LongestDuration,
    peak_memory_bytes: AtomicU64,
}

impl Monitor {
    fn stop(&self) {
        self.is_stopped.store(true, Ordering::Relaxed);
    }

    fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::Relaxed)
    }

    /// Polls a server's status, and records the slowest call. Ends early if a call fails.
    fn time_status_calls(&self, server: &Server) {
        while !self.is_stopped() {
            let started = Instant::now();
            let status = server.status();
            self.slowest_status.record(started.elapsed());
            if status.is_err() {
                break;
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Writes one block after the other, and records the slowest write.
    fn write_until_stopped(&self, leader: &Server) {
        for number in 0_u64.. {
            let started = Instant::now();
            let command = build_command(number.wrapping_mul(WRITE_STRIDE), BLOCK_BYTES);

            // If the leader changes, the command is sent again. Its latency includes all attempts.
            while !self.is_stopped() {
                let answer = leader
                    .propose_command(command.clone())
                    .wait_timeout(RETRY_TIMEOUT);
                if matches!(answer, Ok(Ok(_))) {
                    self.answered_writes.store(number + 1, Ordering::Relaxed);
                    break;
                }
                thread::sleep(POLL_INTERVAL);
            }

            self.slowest_write.record(started.elapsed());
            if self.is_stopped() {
                break;
            }
        }
    }

    fn track_peak_memory(&self) {
        while !self.is_stopped() {
            self.peak_memory_bytes
                .fetch_max(read_resident_bytes(), Ordering::Relaxed);
            thread::sleep(MEMORY_INTERVAL);
        }
    }

    /// Returns how long `late_server` takes to restore a snapshot and catch up with the leader.
    /// Stops all threads [`MARGIN`] after that.
    fn time_catch_up_then_stop(
        &self,
        leader: &Server,
        late_server: &Server,
        has_restored_snapshot: &AtomicBool,
    ) -> Result<Duration, BenchError> {
        let has_caught_up = || {
            let lag = leader.status()?.commit.since(late_server.status()?.applied);
            Ok(has_restored_snapshot.load(Ordering::Relaxed) && lag < CAUGHT_UP_LAG)
        };

        thread::scope(|scope| {
            let waiter = scope.spawn(|| {
                let catch_up_duration = wait_until(has_caught_up);
                thread::sleep(MARGIN);
                self.stop();
                catch_up_duration
            });
            scope.spawn(|| self.time_status_calls(late_server));
            waiter.join().map_err(|_| BenchError::LeaderLost)?
        })
    }
}

/// Measures latencies and memory while a third server joins, and installs the leader's snapshot.
pub(super) fn measure_snapshot_install(work: &SnapshotWork) -> Result<SnapshotReport, BenchError> {
    let directory = tempfile::tempdir_in(&work.under)?;
    let network = LocalNetwork::new();
    let has_restored_snapshot = Arc::new(AtomicBool::new(false));
    let start = |number| {
        let mut machine = BlockStateMachine::new(work.state_bytes);
        if number == LATE_SERVER {
            machine.is_restored = Arc::clone(&has_restored_snapshot);
        }
        start_server(number, work, &network, directory.path(), machine)
    };

    // Start two of the three servers.
    let memory_before = read_resident_bytes();
    let servers = [start(1)?, start(2)?];
    let leader = wait_for_leader(&servers)?;
    let initial_term = leader.status()?.term;

    // The third server starts once the leader has compacted its log, so that it needs a snapshot.
    let monitor = Monitor::default();
    let add_late_server = || -> Result<(Server, Duration), BenchError> {
        thread::sleep(MARGIN);
        wait_until(|| Ok(leader.status()?.snapshot.number() > work.every))?;
        let late_server = start(LATE_SERVER)?;
        let install_duration =
            monitor.time_catch_up_then_stop(leader, &late_server, &has_restored_snapshot)?;
        Ok((late_server, install_duration))
    };

    // Meanwhile, other threads write and measure.
    let (late_server, install_duration) = thread::scope(|scope| {
        scope.spawn(|| monitor.write_until_stopped(leader));
        scope.spawn(|| monitor.track_peak_memory());
        for server in &servers {
            scope.spawn(|| monitor.time_status_calls(server));
        }

        // The scope waits for its threads, so they must be stopped after an error too.
        let result = add_late_server();
        monitor.stop();
        result
    })?;

    let read_checksum = |server: &Server| Ok::<_, BenchError>(server.read("").wait()?.answer);
    if read_checksum(leader)? != read_checksum(&late_server)? {
        return Err(BenchError::Differing);
    }

    let measurements = SnapshotMeasurements {
        answered_writes: monitor.answered_writes.into_inner(),
        install_duration,
        slowest_write_ms: monitor.slowest_write.as_millis(),
        slowest_status_ms: monitor.slowest_status.as_millis(),
        new_terms: leader.status()?.term.number() - initial_term.number(),
        memory_bytes: monitor
            .peak_memory_bytes
            .into_inner()
            .saturating_sub(memory_before),
    };
    Ok(SnapshotReport::new(work, &measurements))
}

/// Starts one server of the three-server cluster, with its files in a subfolder of `directory`.
fn start_server(
    number: u64,
    work: &SnapshotWork,
    network: &LocalNetwork,
    directory: &Path,
    machine: BlockStateMachine,
) -> Result<Server, BenchError> {
    let all_ids = || (1..=3).map(NodeId::new);
    let address_of = |node: NodeId| {
        Address::new(&format!("s{}", node.number())).expect("letters and digits are valid in an address")
    };

    let node = NodeId::new(number);
    let address = address_of(node);
    let mut options = ServerOptions::new(node, address.clone());
    options.peers = all_ids().map(|id| (id, address_of(id))).collect();
    options.limits.compaction = Compaction::of(Some(work.every), None, work.every);

    let data_directory = directory.join(address.text());
    let begin = Begin::Found(Configuration::of_voters(all_ids()));
    let server = Server::start(&options, begin, &data_directory, machine, |mailbox| {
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
        thread::sleep(POLL_INTERVAL);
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
        thread::sleep(POLL_INTERVAL);
    }
    Err(BenchError::NotCaughtUp)
}

/// Returns the resident memory of this process in bytes. 0 on systems other than Linux.
fn read_resident_bytes() -> u64 {
    // The line looks like `VmRSS:    1234 kB`.
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let Some(value) = status.lines().find_map(|line| line.strip_prefix("VmRSS:")) else {
        return 0;
    };
    let kibibytes: u64 = value.trim().trim_end_matches(" kB").parse().unwrap_or_default();
    kibibytes * 1024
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
        let report = measure_snapshot_install(&work).unwrap();
        assert!(report.writes > 0, "{report:?}");
    }
}
