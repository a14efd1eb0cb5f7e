//! A leader's record of the servers that lack entries and store none, including its own disk.

use std::time::Duration;

use crate::extensions::setbacks::SnapshotSendBackoffs;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{ChangeRefusal, LocalTime, LogIndex, NodeId};

/// A server that lacks entries of the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Stall {
    /// The last entry that the server has stored.
    stored: LogIndex,
    /// When the leader first saw the server lag at that entry.
    since: LocalTime,
}

impl Raft {
    /// Records which servers lack entries, including the leader's own disk. A server whose disk hangs or
    /// whose log is full still answers, so only its match index shows the trouble.
    pub(crate) fn track_stalled_servers(&mut self) {
        let (Some(safeguards), Role::Leader(leader)) = (&mut self.safeguards, &self.state.role) else {
            return;
        };
        let last = self.state.persistent.log.last_index();
        let now = self.batch.now;
        let own_progress = (self.settings.id, self.state.volatile.durability.through);
        let peer_progress = leader.peers.iter().map(|(id, peer)| (*id, peer.matched));

        let previous_stalls = std::mem::take(&mut safeguards.stalls);
        for (server, stored) in peer_progress.chain([own_progress]) {
            // A server that has everything is idle, not stalled.
            if stored >= last {
                continue;
            }

            // Any progress begins the wait again.
            let since = match previous_stalls.get(&server) {
                Some(stall) if stall.stored == stored => stall.since,
                Some(_) | None => now,
            };
            safeguards.stalls.insert(server, Stall { stored, since });
        }
    }

    /// Clears the stalls and snapshot backoffs of an earlier leadership.
    pub(crate) fn forget_stalls(&mut self) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.stalls.clear();
            safeguards.snapshot_backoffs = SnapshotSendBackoffs::default();
        }
    }

    /// Refuses a voter that lacks entries, and has made no progress for an election timeout. Also refuses
    /// this leader while its log is full.
    pub(crate) fn check_server_stores_entries(&self, server: NodeId) -> Result<(), ChangeRefusal> {
        let Some(safeguards) = &self.safeguards else {
            return Ok(());
        };

        // A full log stores no further commands, even if it lacks nothing now.
        if server == self.settings.id && safeguards.throttle.is_full() {
            return Err(ChangeRefusal::LagsBehind { server, entries: 0 });
        }

        let Some(&Stall { stored, since }) = safeguards.stalls.get(&server) else {
            return Ok(());
        };
        if self.batch.now.since(since) < self.settings.election_timeout {
            return Ok(());
        }
        let entries = self.state.persistent.log.last_index().since(stored);
        Err(ChangeRefusal::LagsBehind { server, entries })
    }

    /// True if this leader's disk has stored nothing for `time`, and another voter is ahead of it.
    #[doc(hidden)]
    pub fn is_disk_stalled(&self, now: LocalTime, time: Duration) -> bool {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return false;
        };
        let Some(&Stall { stored, since }) = safeguards.stalls.get(&self.settings.id) else {
            return false;
        };

        // If no voter is ahead, another leader would do no better.
        let mut voters = leader
            .peers
            .iter()
            .filter(|(id, _)| self.configuration().is_voter(**id));
        now.since(since) >= time && voters.any(|(_, peer)| peer.matched > stored)
    }

    /// True if this leader can commit nothing, because too many voters have stored nothing for an election
    /// timeout.
    #[doc(hidden)]
    pub fn lacks_storing_majority(&self, now: LocalTime) -> bool {
        let Some(safeguards) = &self.safeguards else {
            return false;
        };
        if !self.is_leader() {
            return false;
        }

        let configuration = self.configuration();
        let stalled_voters = safeguards.stalls.iter().filter(|(server, stall)| {
            now.since(stall.since) >= self.settings.election_timeout && configuration.voters.contains(server)
        });
        let storing_count = configuration.voters.len() - stalled_voters.count();
        storing_count < configuration.majority()
    }
}
