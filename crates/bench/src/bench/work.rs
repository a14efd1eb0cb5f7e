//! The commands of the benchmarks, the state machine that applies them, and the measured times.

use std::io::Read;
use std::time::{Duration, Instant};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotTask, Snapshots, StateMachine, read_all};

use super::Workload;

/// Maximum duration of the warm-up, which is not counted.
const WARM_UP: Duration = Duration::from_millis(400);

/// Creates a command of this size. It begins with the number, in 8 little-endian bytes.
pub(super) fn command(number: u64, bytes: usize) -> Bytes {
    let mut command = vec![0xa5; bytes.max(size_of::<u64>())];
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
    pub(super) fn take(&mut self, command: &[u8]) {
        // Like FNV-1a, but with words of 8 bytes, which is faster.
        const PRIME: u64 = 0x0000_0100_0000_01b3;
        let (words, rest) = command.as_chunks::<8>();
        let mut state = self.state;
        for word in words {
            state = (state ^ u64::from_le_bytes(*word))
                .wrapping_mul(PRIME)
                .rotate_left(29);
        }
        for &byte in rest {
            state = (state ^ u64::from(byte)).wrapping_mul(PRIME);
        }
        self.state = state;
        self.count += 1;
    }

    /// Returns the digest and the number of commands, 8 bytes each.
    pub(super) fn bytes(&self) -> [u8; 16] {
        (u128::from(self.state) << 64 | u128::from(self.count)).to_be_bytes()
    }
}

impl StateMachine for Digest {
    fn apply(&mut self, command: &[u8]) -> Bytes {
        self.take(command);
        Bytes::new()
    }

    fn query(&self, _: &[u8]) -> Bytes {
        Bytes::copy_from_slice(&self.bytes())
    }

    fn snapshot(&self) -> Option<MachineSnapshot> {
        self.snapshots.latest()
    }

    fn restore(&mut self, reader: &mut dyn Read) -> Result<(), RestoreError> {
        let bytes = read_all(reader)?;
        let bytes = <[u8; 16]>::try_from(&bytes[..]);
        let bytes = bytes.map_err(|_| RestoreError::Malformed("a digest must have 16 bytes"))?;
        let whole = u128::from_be_bytes(bytes);
        let half = |shift: u32| u64::try_from(whole >> shift & u128::from(u64::MAX)).unwrap_or_default();
        (self.state, self.count) = (half(64), half(0));
        Ok(())
    }

    fn perform_snapshot(&mut self, index: LogIndex) -> SnapshotTask {
        let bytes = Bytes::copy_from_slice(&self.bytes());
        self.snapshots.keep(index, bytes)
    }
}

/// Measures the latencies of commands, and decides when the measurement ends.
pub(super) struct LatencyMeter {
    /// Maximum number of commands.
    limit: u64,
    /// Maximum duration.
    duration: Duration,
    started: Instant,
    /// Number of commands sent so far.
    sent: u64,
    /// Latencies in nanoseconds, each with its number of commands. A list with an item for each command
    /// would slow down what is measured.
    latencies: Vec<(u64, usize)>,
}

impl LatencyMeter {
    /// Creates the meter for the warm-up.
    pub(super) fn warm_up(work: &Workload) -> Self {
        let limit = work
            .proposals
            .map_or(u64::MAX, |proposals| (proposals / 10).max(work.inflight));
        Self::new(limit, WARM_UP)
    }

    /// Creates the meter for the measurement.
    pub(super) fn of(work: &Workload) -> Self {
        Self::new(work.proposals.unwrap_or(u64::MAX), work.duration)
    }

    fn new(limit: u64, duration: Duration) -> Self {
        Self {
            limit,
            duration,
            started: Instant::now(),
            sent: 0,
            latencies: Vec::new(),
        }
    }

    /// Returns how many of the `wanted` commands may be sent now, and counts them as sent. 0 if the
    /// measurement is over.
    pub(super) fn allows(&mut self, wanted: u64, now: Instant) -> u64 {
        if now.duration_since(self.started) >= self.duration {
            return 0;
        }
        let allowed = wanted.min(self.limit - self.sent);
        self.sent += allowed;
        allowed
    }

    /// Records that `count` commands, which were sent at `sent`, are done at `now`.
    pub(super) fn done(&mut self, count: usize, sent: Instant, now: Instant) {
        let nanos = now.duration_since(sent).as_nanos();
        let nanos = u64::try_from(nanos).unwrap_or(u64::MAX);
        match self.latencies.last_mut() {
            Some((last, commands)) if *last == nanos => *commands += count,
            Some(_) | None => self.latencies.push((nanos, count)),
        }
    }

    /// Returns the duration of the measurement, and the latencies in ascending order.
    pub(super) fn finish(mut self) -> (Duration, Vec<u64>) {
        let elapsed = self.started.elapsed();
        self.latencies.sort_unstable();
        let each = |(nanos, count)| std::iter::repeat_n(nanos, count);
        (elapsed, self.latencies.into_iter().flat_map(each).collect())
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
                digest.take(&command(number, 19));
            }
            digest
        };
        assert_ne!(digest(&[1, 2]).bytes(), digest(&[2, 1]).bytes());
        assert_ne!(digest(&[1, 2]).bytes(), digest(&[1, 2, 3]).bytes());
        let mut restored = Digest::default();
        restored.restore(&mut &digest(&[1, 2]).bytes()[..]).unwrap();
        assert_eq!(restored.bytes(), digest(&[1, 2]).bytes());
        assert!(restored.restore(&mut &b"x"[..]).is_err());
    }
}
