//! A follower returns over a slow link, while clients keep writing.
//!
//! The servers have a large state, and the disks that the manual recommends for it. All sizes are those of a
//! real server, divided by [`SCALE`].

use raft_consensus::types::{Envelope, Message, NodeId};

use super::host::InjectedHostFault;
use super::{ELECTION_TIMEOUT, EngineSimulation, PROGRESS_DEADLINE, SimulationViolation, machine, run_seeds};

const SCALE: u64 = 4096;

/// The clients without a session. Each waits for its answer before it writes again.
const WRITER_COUNT: usize = 4;

/// The link to one follower.
pub(super) struct SlowLink {
    follower: NodeId,
    /// The bandwidth, in bytes per election timeout.
    rate: u64,
    /// When the link has sent all earlier messages, in thousandths of a tick.
    busy_until: u64,
    /// The bytes of entries and snapshots so far.
    sent_bytes: u64,
}

impl SlowLink {
    /// Returns the tick at which a message has left its sender.
    pub(super) fn schedule_departure(&mut self, envelope: &Envelope, now: u64) -> u64 {
        if envelope.to != self.follower {
            return now;
        }

        let bytes = match &envelope.message {
            Message::AppendEntries(request) => request.entries.weight(),
            Message::InstallSnapshot(chunk) => chunk.data.len() as u64,
            _ => 0,
        };
        self.sent_bytes += bytes;
        self.busy_until = self.busy_until.max(now * 1000) + bytes * ELECTION_TIMEOUT * 1000 / self.rate;
        self.busy_until / 1000
    }
}

impl EngineSimulation {
    /// True if a client can send a write to `server` now. Without a slow link, the clients never pause.
    pub(super) fn has_idle_writer(&self, server: NodeId) -> bool {
        let Some(link) = &self.slow_link else {
            return true;
        };
        let since = self.now.saturating_sub(4 * ELECTION_TIMEOUT);
        server != link.follower && self.clients.count_open_writes(since) < WRITER_COUNT
    }

    /// Stops a follower until it needs a snapshot, and restarts it behind a link that has `link_percent` of the
    /// writers' rate. Returns the follower.
    fn return_over_slow_link(
        &mut self,
        state_mib: u64,
        link_percent: u64,
        restore_time: u64,
    ) -> Result<NodeId, SimulationViolation> {
        let state_bytes = (state_mib << 20) / SCALE;
        machine::STATE_BYTES.set(state_bytes.try_into().unwrap());
        for host in self.hosts.values_mut() {
            host.scale_real_server(state_bytes, SCALE, restore_time);
        }
        self.await_service(&self.hosts.keys().copied().collect())?;
        let leader = self.leader().unwrap();
        let follower = *self.hosts.keys().find(|id| **id != leader).unwrap();

        // The link is unlimited at first, and measures the rate of the writers.
        self.slow_link = Some(SlowLink {
            follower,
            rate: u64::MAX,
            busy_until: 0,
            sent_bytes: 0,
        });
        self.run_for(10 * ELECTION_TIMEOUT)?;
        let link = self.slow_link.as_mut().unwrap();
        let write_rate = link.sent_bytes / 10;
        link.rate = write_rate * link_percent / 100;

        // The follower can return at any point between two snapshots of the leader.
        self.host(follower).inject(InjectedHostFault::Down);
        let snapshot_interval = state_bytes.max((64 << 20) / SCALE) * ELECTION_TIMEOUT / write_rate;
        let downtime = self.random.u64(2 * snapshot_interval..3 * snapshot_interval);
        self.run_for(downtime)?;
        self.host(follower).end_faults();
        Ok(follower)
    }

    /// Checks that a follower with a link that is faster than the writers serves after up to
    /// `max_restores`.
    fn catch_up_over_fast_link(
        &mut self,
        state_mib: u64,
        link_percent: u64,
        restore_time: u64,
        max_restores: u64,
    ) -> Result<(), SimulationViolation> {
        let follower = self.return_over_slow_link(state_mib, link_percent, restore_time)?;

        let since = self.now;
        while !self.clients.has_read(follower, since) {
            let restores = self.hosts[&follower].restores();
            if restores > max_restores {
                return Err(SimulationViolation::RepeatedRestores(follower, restores));
            }
            if self.now > since + 2 * PROGRESS_DEADLINE {
                return Err(SimulationViolation::NoProgress(vec![follower]));
            }
            self.run_for(ELECTION_TIMEOUT)?;
        }
        Ok(())
    }

    /// Checks that the others serve all the time, while a follower can't catch up.
    fn outrun_follower(&mut self, link_percent: u64, restore_time: u64) -> Result<(), SimulationViolation> {
        let follower = self.return_over_slow_link(160, link_percent, restore_time)?;
        let others = self.hosts.keys().copied().filter(|id| *id != follower).collect();
        let term = self.highest_term();

        self.run_for(150 * ELECTION_TIMEOUT)?;
        self.await_service(&others)?;
        assert_eq!(self.highest_term(), term);
        Ok(())
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_follower_that_is_faster_than_the_writers_catches_up() {
    run_seeds(1..=4, |simulation| {
        simulation.catch_up_over_fast_link(160, 160, ELECTION_TIMEOUT, 1)
    });
}

/// At their full rate, the writers would fill the disk during each restore.
///
/// The first snapshot can be so old that the room is nearly gone when its restore begins.
#[test]
#[ignore = "slow; ./check runs it"]
fn writers_slow_down_for_a_follower_whose_restore_takes_long() {
    run_seeds(1..=2, |simulation| {
        simulation.catch_up_over_fast_link(160, 300, 40 * ELECTION_TIMEOUT, 2)
    });
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_majority_serves_beside_a_very_slow_link_or_an_endless_restore() {
    run_seeds(1..=1, |simulation| {
        simulation.outrun_follower(20, ELECTION_TIMEOUT)
    });
    run_seeds(1..=1, |simulation| simulation.outrun_follower(300, u64::MAX / 2));
}

#[test]
#[ignore = "takes minutes"]
fn faster_followers_catch_up_in_many_runs() {
    run_seeds(1..=200, |simulation| {
        let state_mib = simulation.random.u64(40..=400);
        let link_percent = simulation.random.u64(140..=400);
        let restore_time = simulation.random.u64(1..=20 * ELECTION_TIMEOUT);
        simulation.catch_up_over_fast_link(state_mib, link_percent, restore_time, 2)
    });
}
