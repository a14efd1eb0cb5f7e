//! Cluster time for client sessions (thesis §6.3).
//!
//! Leaders write the time into the log, and sessions expire only by this time. So all servers
//! expire a session at the same entry. The time advances with the leader's clock and stands still
//! while there is no leader. A wrong clock changes how long a session lasts, but never which
//! commands are executed.

use std::time::Duration;

use crate::event::{Event, Observer, emit};
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::Role;
use crate::types::{ClusterTime, Entry, LogIndex, Payload};

/// Minimum time between two entries with the cluster time.
const TIME_ENTRY_INTERVAL: Duration = Duration::from_secs(1);

/// The same before a session is used, with [safeguards](Raft::enable_safeguards).
const REFRESH_INTERVAL: Duration = Duration::from_millis(100);

impl Raft {
    /// Appends the cluster time if enough time has passed. `latest` is the latest time that the
    /// state machine has applied. A new leader continues from there.
    ///
    /// The leader waits until its previous time entry is applied. Otherwise a leader that can't
    /// commit would fill its log. It also appends none when it would refuse proposals: during a
    /// leadership transfer, or if too much is uncommitted.
    pub(crate) fn append_cluster_time(&mut self, latest: ClusterTime, observer: &mut impl Observer) {
        let latest = self.catch_up_with_log(latest);
        self.append_time_after(TIME_ENTRY_INTERVAL, latest, observer);
    }

    /// Returns the time from which a leader with [safeguards](Raft::enable_safeguards) continues.
    ///
    /// After a restart, the state machine is far behind the log. If the leader counted on from there, the
    /// cluster's time would stand still until it had caught up with the times in the log.
    fn catch_up_with_log(&mut self, applied: ClusterTime) -> ClusterTime {
        let (Some(_), Role::Leader(leader)) = (&self.safeguards, &mut self.state.role) else {
            return applied;
        };
        if let Some((time, _)) = &mut leader.stamped {
            // The search below can't see the entries that have left memory.
            *time = applied.max(*time);
            return applied;
        }

        let log = &self.state.persistent.log;
        let unapplied = self.state.volatile.applied.next().number()..=log.last_index().number();
        let mut newest_first = unapplied.rev().map_while(|index| log.entry(LogIndex::new(index)));
        let logged = newest_first.find_map(|entry| {
            let Payload::ClusterTime(time) = entry.payload else {
                return None;
            };
            Some(time)
        });
        applied.max(logged.unwrap_or_default())
    }

    /// Stops the cluster time, because no session is open. Otherwise the quiet time would count against
    /// the next session. The host calls this in place of [`Input::SessionsOpen`](crate::Input::SessionsOpen).
    pub fn pause_cluster_time(&mut self) {
        if let Role::Leader(leader) = &mut self.state.role {
            leader.stamped = None;
        }
    }

    /// The timeout of a session begins at the last time in the log, so that time must be recent.
    pub(crate) fn refresh_cluster_time(&mut self, observer: &mut impl Observer) {
        if let (Some(_), Role::Leader(leader)) = (&self.safeguards, &self.state.role)
            && let Some((latest, _)) = leader.stamped
        {
            self.append_time_after(REFRESH_INTERVAL, latest, observer);
        }
    }

    fn append_time_after(&mut self, interval: Duration, latest: ClusterTime, observer: &mut impl Observer) {
        let now = self.batch.now;
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        if leader.transfer.is_some() || self.is_full(leader.uncommitted, 0) {
            return;
        }
        let time = match leader.stamped {
            None => latest,
            Some((time, at)) if latest < time || now.since(at) < interval => return,
            Some((time, at)) => time.max(latest).after(now.since(at)),
        };
        let payload = Payload::ClusterTime(time);
        let index = self.append(Entry {
            term: self.term(),
            payload,
        });
        if let Role::Leader(leader) = &mut self.state.role {
            leader.stamped = Some((time, now));
        }
        emit(observer, || Event::Stamped { index, time });
        self.advance_commit(observer);
    }

    /// §8: true if the state machine tracks the latest serial number of each client. The host of
    /// the state machine calls this.
    pub fn checks_serial_numbers(&self) -> bool {
        self.rules().keeps(Rule::SessionSerialCheck)
    }

    /// Thesis §6.3: true if snapshots contain the client sessions. The host of the state machine
    /// calls this.
    pub fn puts_sessions_into_snapshots(&self) -> bool {
        self.rules().keeps(Rule::SessionsInSnapshot)
    }
}
