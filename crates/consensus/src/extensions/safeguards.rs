//! Precautions of real servers. Raft is safe without them, and scenes show what happens then.
//!
//! This file has their state, and [`Raft::enable_safeguards`], which turns them on.
//!
//! | module | its precaution |
//! |---|---|
//! | `carried_time` | the cluster time runs on while leaders change |
//! | `forwarded` | limits for forwarded requests |
//! | `retention` | the entries that stay behind a snapshot |
//! | `signs_of_life` | a slow server does not count as a lost one |
//! | `stalls` | a leader knows which servers store nothing |
//! | `voters` | a change of the voters must leave a working majority |

mod carried_time;
mod forwarded;
pub(crate) mod retention;
mod signs_of_life;
mod stalls;
mod voters;

use std::collections::{BTreeMap, BTreeSet};

use self::carried_time::LastTimeEntry;
use self::stalls::Stall;
use crate::extensions::setbacks::SnapshotSendBackoffs;
use crate::extensions::throttle::FullLogThrottle;
use crate::io::Input;
use crate::raft::Raft;
use crate::types::{NodeId, ProposalRefusal, Round};

/// State of the precautions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct OperationalSafeguards {
    /// Servers whose connections have closed since their last messages.
    disconnected: BTreeSet<NodeId>,
    /// The servers that lack entries of this leader.
    stalls: BTreeMap<NodeId, Stall>,
    pub(super) throttle: FullLogThrottle,
    pub(super) snapshot_backoffs: SnapshotSendBackoffs,
    /// Maximum weight of the entries that stay behind a snapshot because a follower needs them, in bytes.
    kept_weight: u64,
    /// True if disk space is short. Entries then stay behind a snapshot only if a follower needs them.
    is_disk_short: bool,
    /// The round of heartbeats in the last request of a leader.
    last_leader_round: Round,
    /// The answer to new forwarded requests, while the host has no room for them.
    forward_refusal: Option<ProposalRefusal>,
    /// A leader whose log contradicts a committed entry, until the host fetches it.
    contradicting_leader: Option<NodeId>,
    /// `None` if this server could not continue the cluster time as a new leader.
    last_time_entry: Option<LastTimeEntry>,
}

impl OperationalSafeguards {
    /// Updates the state from an input, before the algorithm handles it.
    pub(crate) fn track_input(&mut self, input: &Input) {
        if let Input::Receive(message) = input {
            // A message proves that the server has a connection again.
            self.disconnected.remove(&message.get().from);
            self.throttle.track_leader_commit(message.get());
        } else if let Input::Disconnected(from) = input {
            self.disconnected.insert(*from);
        }
    }
}

impl Raft {
    /// Turns on the precautions of a real server. Raft is safe without them, and they are off by default.
    ///
    /// - A change of the voters is refused if no majority of them answers and stores entries, unless it
    ///   is forced.
    /// - The entries that stay in the log behind a snapshot weigh at most 32 MiB, or
    ///   [`Compaction::weight`](crate::Compaction::weight) if that is less.
    /// - The timeout of a session begins at most 100 ms before its last use.
    /// - A new leader continues the cluster time from its log, not from what it has applied. It adds
    ///   up to a second that has passed since that entry.
    /// - Reads that wait at the end of a leadership transfer go to the next leader.
    /// - Forwarded requests get another second for each MiB that is on its way to the leader.
    /// - A follower answers heartbeats without waiting for its disk.
    /// - A leader pauses a snapshot that a follower does not store.
    /// - A follower acknowledges committed entries of earlier terms only as far as a request has checked them.
    /// - A timeout is ignored if an earlier input since the last [`flush`](Self::flush) has changed its timer.
    pub fn enable_safeguards(&mut self) {
        self.safeguards.get_or_insert_default();
    }

    /// Records for the host that the current leader's log contradicts a committed entry.
    pub(crate) fn record_contradicting_leader(&mut self) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.contradicting_leader = self.state.role.leader();
        }
    }

    /// Returns a leader whose log has contradicted a committed entry since the last call.
    #[doc(hidden)]
    pub fn take_contradicting_leader(&mut self) -> Option<NodeId> {
        self.safeguards.as_mut()?.contradicting_leader.take()
    }
}
