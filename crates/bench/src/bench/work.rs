//! The commands of the benchmarks, the state machine that applies them, and the measured times.

use std::io::Read;
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all};

use super::Workload;

/// Maximum duration of the warm-up, which is not counted.
const WARM_UP: Duration = Duration::from_millis(400);

/// Creates a command of `size` bytes, but at least 8. It starts with `number` in little-endian
/// order, and the rest is padding.
pub(super) fn build_command(number: u64, size: usize) -> Bytes {
    const PADDING: u8 = 0xa5;

    let mut command = vec![PADDING; size.max(size_of::<u64>())];
    command[..size_of::<u64>()].copy_from_slice(&number.to_le_bytes());
    command.into()
}

/// A state machine that keeps the number of commands, and a digest of them in their order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Digest {
    state: u64,
    count: u64,
    snapshots: Snapshots,
}

impl Digest {
    /// Adds a command to the digest.
    pub(super) fn add_command(&mut self, command: &[u8]) {
        // Like FNV-1a, but with words of 8 bytes, which is faster.
        const PRIME: u64 = 0x0000_0100_0000_01b3;

        let (words, trailing_bytes) = command.as_chunks::<8>();
        let mut state = self.state;
        for word in words {
            state = (state ^ u64::from_le_bytes(*word))
                .wrapping_mul(PRIME)
                .rotate_left(29);
        }
        for &byte in trailing_bytes {
            state = (state ^ u64::from(byte)).wrapping_mul(PRIME);
        }

        self.state = state;
        self.count += 1;
    }

    /// Returns the digest and the number of commands, 8 big-endian bytes each.
    pub(super) fn to_bytes(&self) -> [u8; 16] {
        (u128::from(self.state) << 64 | u128::from(self.count)).to_be_bytes()
    }
}

impl StateMachine for Digest {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        self.add_command(command);
        Bytes::new()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::copy_from_slice(&self.to_bytes())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let bytes = read_all(reader)?;
        let ([state, count], []) = bytes.as_chunks::<8>() else {
            return Err(RestoreError::Malformed("a digest must have 16 bytes"));
        };
        self.state = u64::from_be_bytes(*state);
        self.count = u64::from_be_bytes(*count);
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let bytes = Bytes::copy_from_slice(&self.to_bytes());
        self.snapshots.keep(index, bytes)
    }
}

/// Measures the latencies of commands, and decides when the measurement ends.
pub(super) struct LatencyMeter {
    command_limit: u64,
    time_limit: Duration,
    started: Instant,
    sent_count: u64,
    /// Pairs of a latency in nanoseconds and the number of commands that had it. Storing an element
    /// for each command would slow down what is measured.
    latencies: Vec<(u64, usize)>,
}

impl LatencyMeter {
    /// Creates a meter that ends after [`WARM_UP`], or after a tenth of the commands. It allows at
    /// least one full window of commands.
    pub(super) fn for_warm_up(work: &Workload) -> Self {
        let command_limit = match work.proposals {
            Some(proposals) => (proposals / 10).max(work.inflight),
            None => u64::MAX,
        };
        Self::new(command_limit, WARM_UP)
    }

    /// Creates a meter with the limits of the workload.
    pub(super) fn for_measurement(work: &Workload) -> Self {
        Self::new(work.proposals.unwrap_or(u64::MAX), work.duration)
    }

    fn new(command_limit: u64, time_limit: Duration) -> Self {
        Self {
            command_limit,
            time_limit,
            started: Instant::now(),
            sent_count: 0,
            latencies: Vec::new(),
        }
    }

    /// Returns how many of the `requested` commands may be sent, and counts them as sent. Returns 0
    /// if the measurement is over.
    pub(super) fn reserve_commands(&mut self, requested: u64, now: Instant) -> u64 {
        if now.duration_since(self.started) >= self.time_limit {
            return 0;
        }

        let allowed = requested.min(self.command_limit - self.sent_count);
        self.sent_count += allowed;
        allowed
    }

    /// Records the same latency for `command_count` commands.
    pub(super) fn record_latency(&mut self, command_count: usize, sent_at: Instant, answered_at: Instant) {
        let latency = answered_at.duration_since(sent_at);
        let nanos = u64::try_from(latency.as_nanos()).unwrap_or(u64::MAX);

        if let Some((last_nanos, last_count)) = self.latencies.last_mut()
            && *last_nanos == nanos
        {
            *last_count += command_count;
        } else {
            self.latencies.push((nanos, command_count));
        }
    }

    /// Returns the duration of the measurement, and each command's latency in nanoseconds, in
    /// ascending order.
    pub(super) fn finish(mut self) -> (Duration, Vec<u64>) {
        let elapsed = self.started.elapsed();
        self.latencies.sort_unstable();

        let latency_per_command = self
            .latencies
            .into_iter()
            .flat_map(|(nanos, count)| std::iter::repeat_n(nanos, count));
        (elapsed, latency_per_command.collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_digest_depends_on_all_commands_and_their_order() {
        let digest = |numbers: &[u64]| {
            let mut digest = Digest::default();
            for &number in numbers {
                digest.add_command(&build_command(number, 19));
            }
            digest
        };
        assert_ne!(digest(&[1, 2]).to_bytes(), digest(&[2, 1]).to_bytes());
        assert_ne!(digest(&[1, 2]).to_bytes(), digest(&[1, 2, 3]).to_bytes());

        let mut restored = Digest::default();
        restored.restore(&mut &digest(&[1, 2]).to_bytes()[..]).unwrap();
        assert_eq!(restored.to_bytes(), digest(&[1, 2]).to_bytes());
        assert!(restored.restore(&mut &b"x"[..]).is_err());
    }
}
