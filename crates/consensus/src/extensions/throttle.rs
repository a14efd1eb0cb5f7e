//! A follower whose log is full lets its leader wait.
//!
//! It stops acknowledging entries, so the leader stops at its limit for requests in flight. Heartbeats are
//! still answered, so the follower counts for reads, and learns what is committed.
//!
//! A full log must not block its own remedy. A new leader serves nothing until its no-op is committed, and
//! a change of the members needs a commit, too. The follower has a reserve for these entries.

use crate::raft::Raft;
use crate::types::{Envelope, LogIndex, Message, Term};

/// The entries for which a follower has room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum LogRoom {
    /// All.
    #[default]
    Enough,
    /// Those without a command, and those that a new leader must commit with its no-op.
    Reserve,
    /// None.
    Exhausted,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct FullLogThrottle {
    room: LogRoom,
    /// The last entry that the follower acknowledges. `None` while it has enough room.
    acknowledged_max: Option<LogIndex>,
    /// The term of the latest leader, and the commit index in its first request.
    first_commit: (Term, LogIndex),
    /// True if that leader has raised its commit index since. It has a majority without the reserve.
    has_leader_committed: bool,
}

impl FullLogThrottle {
    pub(crate) fn is_full(&self) -> bool {
        self.room != LogRoom::Enough
    }

    pub(crate) fn note(&mut self, envelope: &Envelope) {
        let Message::AppendEntries(request) = &envelope.message else {
            return;
        };
        let (term, commit) = self.first_commit;
        if envelope.term > term {
            self.first_commit = (envelope.term, request.commit);
            self.has_leader_committed = false;
        } else if envelope.term == term && request.commit > commit {
            self.has_leader_committed = true;
        }
    }
}

impl Raft {
    /// Says which further entries this server acknowledges. This is no API.
    #[doc(hidden)]
    pub fn __private_throttle(&mut self, room: LogRoom) {
        let last = self.state.persistent.log.last_index();
        if let Some(safeguards) = &mut self.safeguards {
            let throttle = &mut safeguards.throttle;
            throttle.room = room;
            // The log may have been truncated.
            let most = throttle.acknowledged_max.map_or(last, |most| most.min(last));
            throttle.acknowledged_max = (room != LogRoom::Enough).then_some(most);
        }
    }

    /// Returns the last entry up to `through` that this follower may acknowledge.
    pub(crate) fn last_with_room(&mut self, through: LogIndex) -> LogIndex {
        let term = self.term();
        let Some(safeguards) = &mut self.safeguards else {
            return through;
        };
        let throttle = &mut safeguards.throttle;
        let Some(most) = &mut throttle.acknowledged_max else {
            return through;
        };

        let log = &self.state.persistent.log;
        let is_remedy = |index| {
            if log.term_at(index) == Some(term) {
                log.entry(index)
                    .is_some_and(|entry| entry.payload.command().is_none())
            } else {
                !throttle.has_leader_committed
            }
        };
        while throttle.room == LogRoom::Reserve && *most < through && is_remedy(most.next()) {
            *most = most.next();
        }
        through.min(*most)
    }
}
