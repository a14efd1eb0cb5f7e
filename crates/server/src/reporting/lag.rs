//! Notices a follower that can't catch up. A large lag alone proves nothing, because it grows during each
//! transfer of a snapshot.

use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex};

use crate::reporting::status::{PeerStatus, ReplicationStatus};

/// The lag must grow over this time. A follower that was silent for as long is down, and not slow.
const INTERVAL: Duration = Duration::from_secs(10);

/// A second snapshot is normal if the leader was taking it when the transfer of the first began.
const NORMAL_SNAPSHOT_COUNT: u32 = 2;

/// The progress of a follower since it last had all committed entries.
#[derive(Debug, Default)]
pub(super) struct FollowerLag {
    /// Last index of the snapshot that the follower received last.
    last_snapshot: LogIndex,
    /// Number of snapshots that it has received.
    snapshot_count: u32,
    /// Its lag at the start of the current [`INTERVAL`].
    sample: Option<LagSample>,
}

/// The number of entries that a follower lacked at a time.
#[derive(Clone, Copy, Debug)]
struct LagSample {
    time: LocalTime,
    lag: u64,
}

impl FollowerLag {
    /// Records the follower's status, and returns true if it is new evidence that the follower falls behind.
    /// `snapshot` is the last index of the leader's snapshot.
    pub(super) fn record_and_detect_growth(
        &mut self,
        peer: &PeerStatus,
        snapshot: LogIndex,
        now: LocalTime,
    ) -> bool {
        // The sample survives only as long as the follower stays in the second case below.
        let sample = self.sample.take();
        let is_answering = peer.heard < INTERVAL / 2;
        match peer.flow {
            // The follower has begun to receive another snapshot.
            ReplicationStatus::Snapshot { received: 1.. } if self.last_snapshot != snapshot => {
                self.last_snapshot = snapshot;
                self.snapshot_count += 1;
                self.snapshot_count > NORMAL_SNAPSHOT_COUNT
            }
            // The follower gets entries from before the snapshot, which the leader keeps only for it.
            ReplicationStatus::Replicate if peer.matched < snapshot && is_answering => {
                let current = LagSample {
                    time: now,
                    lag: peer.lag,
                };
                let start = sample.unwrap_or(current);
                let is_interval_over = now.since(start.time) >= INTERVAL;
                self.sample = Some(if is_interval_over { current } else { start });
                is_interval_over && current.lag > start.lag
            }
            ReplicationStatus::Probe | ReplicationStatus::Replicate | ReplicationStatus::Snapshot { .. } => {
                false
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::NodeId;

    use super::*;

    /// Each step is the flow, the leader's snapshot and the lag. The steps are ten seconds apart.
    fn verdicts(steps: [(ReplicationStatus, u64, u64); 4]) -> [bool; 4] {
        let (mut follower_lag, mut now) = (FollowerLag::default(), LocalTime::default());
        steps.map(|(flow, snapshot, lag)| {
            let peer = PeerStatus {
                id: NodeId::new(2),
                matched: LogIndex::new(10),
                lag,
                in_flight: 0,
                flow,
                heard: Duration::ZERO,
                lost_data: None,
            };
            now = now.after(INTERVAL);
            follower_lag.record_and_detect_growth(&peer, LogIndex::new(snapshot), now)
        })
    }

    #[test]
    fn only_a_third_snapshot_or_a_growing_lag_is_evidence() {
        let (receives, replicates) = (
            ReplicationStatus::Snapshot { received: 1 },
            ReplicationStatus::Replicate,
        );
        let snapshots = [
            (receives, 20, 50),
            (receives, 20, 60),
            (receives, 30, 70),
            (receives, 40, 80),
        ];
        assert_eq!(verdicts(snapshots), [false, false, false, true]);

        let entries = [
            (receives, 20, 50),
            (replicates, 20, 90),
            (replicates, 20, 80),
            (replicates, 20, 85),
        ];
        assert_eq!(verdicts(entries), [false, false, false, true]);
    }
}
