//! Backpressure: a follower whose log is full makes its leader wait.
//!
//! It stops acknowledging entries, so the leader stops at its limit for requests in flight. Heartbeats are
//! still answered, so the follower counts for reads, and learns what is committed.
//!
//! A full log must not block the entries that are needed to recover. A new leader serves nothing until its
//! no-op is committed, and a membership change needs a commit, too. The follower has a reserve for these.

use crate::raft::Raft;
use crate::types::{Envelope, LogIndex, Message, Term};

/// The entries for which a follower has room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum LogRoom {
    /// There is room for all entries.
    #[default]
    Enough,
    /// There is room only for entries without a command, and those that a new leader commits with its no-op.
    Reserve,
    /// There is no room for any entry.
    Exhausted,
}

/// Limits what a follower acknowledges while its log is full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FullLogThrottle {
    room: LogRoom,
    /// The last entry that the follower acknowledges. `None` while it has enough room.
    acknowledged_max: Option<LogIndex>,
    /// The term of the latest leader.
    leader_term: Term,
    /// The commit index in that leader's first request.
    initial_commit: LogIndex,
    /// True if that leader has raised its commit index since. It has a majority without the reserve.
    has_leader_committed: bool,
}

impl FullLogThrottle {
    pub(crate) fn is_full(&self) -> bool {
        self.room != LogRoom::Enough
    }

    /// Tracks whether the latest leader has advanced its commit index since its first AppendEntries.
    ///
    /// Until it has, it may need this follower to commit its no-op. So entries from earlier terms may use the
    /// reserve.
    pub(crate) fn track_leader_commit(&mut self, envelope: &Envelope) {
        let Message::AppendEntries(request) = &envelope.message else {
            return;
        };

        if envelope.term > self.leader_term {
            self.leader_term = envelope.term;
            self.initial_commit = request.commit;
            self.has_leader_committed = false;
        } else if envelope.term == self.leader_term && request.commit > self.initial_commit {
            self.has_leader_committed = true;
        }
    }
}

impl Raft {
    /// Sets how much room the log has, and so which further entries this server acknowledges.
    #[doc(hidden)]
    pub fn set_log_room(&mut self, room: LogRoom) {
        let last = self.state.persistent.log.last_index();
        if let Some(safeguards) = &mut self.safeguards {
            let throttle = &mut safeguards.throttle;
            throttle.room = room;

            // Keep an existing limit, unless the log was truncated below it.
            let limit = throttle.acknowledged_max.map_or(last, |limit| limit.min(last));
            throttle.acknowledged_max = (room != LogRoom::Enough).then_some(limit);
        }
    }

    /// Returns the last entry up to `through` that this follower may acknowledge. First raises the limit
    /// past the entries that may use the reserve.
    pub(crate) fn raise_and_apply_ack_limit(&mut self, through: LogIndex) -> LogIndex {
        let term = self.term();
        let Some(safeguards) = &mut self.safeguards else {
            return through;
        };
        let throttle = &mut safeguards.throttle;
        let Some(limit) = &mut throttle.acknowledged_max else {
            return through;
        };

        // Entries of the current term may use the reserve if they have no command. Earlier entries may use it
        // until the leader has committed, because its no-op comes after them.
        let log = &self.state.persistent.log;
        let may_use_reserve = |index| {
            if log.term_at(index) == Some(term) {
                log.entry(index)
                    .is_some_and(|entry| entry.payload.command().is_none())
            } else {
                !throttle.has_leader_committed
            }
        };
        if throttle.room == LogRoom::Reserve {
            while *limit < through && may_use_reserve(limit.next()) {
                *limit = limit.next();
            }
        }
        through.min(*limit)
    }
}
