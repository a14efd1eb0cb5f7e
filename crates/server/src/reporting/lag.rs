//! Notices a follower that can't catch up. A large lag alone proves nothing, because it grows during each
//! transfer of a snapshot.

use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex};

use crate::reporting::status::{PeerStatus, ReplicationStatus};

/// The lag must grow over this time. A follower that was silent for as long is down, and not slow.
const INTERVAL: Duration = Duration::from_secs(10);

/// The progress of a follower since it last had all committed entries.
#[derive(Debug, Default)]
pub(super) struct FollowerLag {
    /// The snapshot that it received last, and the number of them.
    snapshot: LogIndex,
    snapshots: u32,
    /// When it lacked this number of entries.
    sample: Option<(LocalTime, u64)>,
}

impl FollowerLag {
    /// Returns true if there is new evidence that the follower falls behind. `snapshot` is the leader's.
    pub(super) fn is_growing(&mut self, peer: &PeerStatus, snapshot: LogIndex, now: LocalTime) -> bool {
        let sample = self.sample.take();
        match peer.flow {
            // A second one is usual, if the leader was taking it when the transfer began.
            ReplicationStatus::Snapshot { received: 1.. } if self.snapshot != snapshot => {
                self.snapshot = snapshot;
                self.snapshots += 1;
                self.snapshots > 2
            }
            // The leader keeps these entries only for this follower.
            ReplicationStatus::Replicate if peer.matched < snapshot && peer.heard < INTERVAL / 2 => {
                let (since, lag) = sample.unwrap_or((now, peer.lag));
                let is_over = now.since(since) >= INTERVAL;
                self.sample = Some(if is_over { (now, peer.lag) } else { (since, lag) });
                is_over && peer.lag > lag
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
        let (mut seen, mut now) = (FollowerLag::default(), LocalTime::default());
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
            seen.is_growing(&peer, LogIndex::new(snapshot), now)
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
