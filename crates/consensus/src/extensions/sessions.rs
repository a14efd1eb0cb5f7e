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
use crate::types::{ClusterTime, Entry, Payload};

/// Minimum time between two entries with the cluster time.
pub(super) const TIME_ENTRY_INTERVAL: Duration = Duration::from_secs(1);

/// Replaces [`TIME_ENTRY_INTERVAL`] when a session is opened or used, with
/// [safeguards](Raft::enable_safeguards).
const REFRESH_INTERVAL: Duration = Duration::from_millis(100);

impl Raft {
    /// Appends the cluster time if enough time has passed. `latest` is the latest time that the
    /// state machine has applied. A new leader continues from there.
    ///
    /// The leader waits until its previous time entry is applied. Otherwise a leader that can't
    /// commit would fill its log. It also appends none when it would refuse proposals: during a
    /// leadership transfer, or if too much is uncommitted.
    pub(crate) fn append_cluster_time(&mut self, latest: ClusterTime, observer: &mut impl Observer) {
        let latest = self.catch_up_cluster_time(latest);
        self.append_cluster_time_if_due(TIME_ENTRY_INTERVAL, latest, observer);
    }

    /// Lets a new leader with [safeguards](Raft::enable_safeguards) append the time at once.
    ///
    /// That must precede its first command. Otherwise the time would jump just after that command.
    pub(super) fn continue_cluster_time(&mut self, observer: &mut impl Observer) {
        if self.is_leader()
            && let Some(time) = self.take_carried_time()
        {
            self.append_cluster_time_if_due(TIME_ENTRY_INTERVAL, time, observer);
        }
    }

    /// Returns the time from which a leader with [safeguards](Raft::enable_safeguards) continues.
    ///
    /// After a restart, the state machine is far behind the log. If the leader counted on from there, the
    /// cluster's time would stand still until it had caught up with the times in the log.
    fn catch_up_cluster_time(&mut self, applied: ClusterTime) -> ClusterTime {
        if self.safeguards.is_none() {
            return applied;
        }
        let Role::Leader(leader) = &mut self.state.role else {
            return applied;
        };
        if let Some((last_written, _)) = &mut leader.stamped {
            // This leader has already written a time. It can be too early, because it continues from the
            // last time in the log, and a stored log can have a later time before that one.
            *last_written = applied.max(*last_written);
            return applied;
        }

        let log = &self.state.persistent.log;
        let unapplied = log.last_cluster_time_after(self.state.volatile.applied);
        applied.max(unapplied.unwrap_or_default())
    }

    /// Stops the cluster time. While no session is open, the host calls this in place of passing
    /// [`Input::SessionsOpen`](crate::Input::SessionsOpen).
    ///
    /// Otherwise the idle time would count against the timeout of the next session.
    pub fn pause_cluster_time(&mut self) {
        if let Role::Leader(leader) = &mut self.state.role {
            leader.stamped = None;
            self.forget_carried_time();
        }
    }

    /// Appends the cluster time before a session is opened or used, unless the last time entry is recent.
    ///
    /// The timeout of a session begins at the last time in the log, so that time must be recent.
    pub(crate) fn refresh_cluster_time(&mut self, observer: &mut impl Observer) {
        if self.safeguards.is_some()
            && let Role::Leader(leader) = &self.state.role
            && let Some((latest, _)) = leader.stamped
        {
            self.append_cluster_time_if_due(REFRESH_INTERVAL, latest, observer);
        }
    }

    /// Appends the cluster time, unless the previous time entry is after `latest` or younger than `interval`.
    fn append_cluster_time_if_due(
        &mut self,
        interval: Duration,
        latest: ClusterTime,
        observer: &mut impl Observer,
    ) {
        let now = self.batch.now;
        let Role::Leader(leader) = &self.state.role else {
            return;
        };
        if leader.transfer.is_some() || self.exceeds_uncommitted_limit(leader.uncommitted, 0) {
            return;
        }

        let time = match leader.stamped {
            // This leader has written no time yet, or the cluster time was paused.
            None => latest,
            Some((last_written, written_at)) => {
                let elapsed = now.since(written_at);
                let is_previous_unapplied = latest < last_written;
                if is_previous_unapplied || elapsed < interval {
                    return;
                }
                latest.after(elapsed)
            }
        };

        let payload = Payload::ClusterTime(time);
        let index = self.append(Entry {
            term: self.term(),
            payload,
        });
        if let Role::Leader(leader) = &mut self.state.role {
            leader.stamped = Some((time, now));
        }
        self.track_written_time(time);
        emit(observer, || Event::Stamped { index, time });
        self.advance_commit(observer);
    }

    /// True if the host must skip repeated commands by their serial numbers (§8). It is false only if
    /// [`Rule::SessionSerialCheck`] is disabled.
    pub fn checks_serial_numbers(&self) -> bool {
        self.rules().keeps(Rule::SessionSerialCheck)
    }

    /// True if the host must include the client sessions in snapshots (thesis §6.3). It is false only if
    /// [`Rule::SessionsInSnapshot`] is disabled.
    pub fn puts_sessions_into_snapshots(&self) -> bool {
        self.rules().keeps(Rule::SessionsInSnapshot)
    }
}
