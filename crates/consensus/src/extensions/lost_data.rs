//! A follower that has lost entries from its disk.
//!
//! A leader can find out that a follower lost data: the follower rejects an entry that it had acknowledged.
//! One rejection proves nothing, because responses can be delayed and duplicated. So the leader remembers
//! the current round of heartbeats. Only a rejection in a *later* round is proof, because that request was
//! sent after the acknowledgement had arrived. The leader then
//!
//! - sets the match index of the follower to 0, so that lost copies do not count for new commits,
//! - ignores acknowledgements of earlier rounds,
//! - sends the entries again. Until the follower has them, it could vote for a leader without them, so
//!   refusing to send would be less safe.

use crate::event::{Event, Observer, emit};
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{LogIndex, NodeId};

impl Raft {
    /// A follower rejected an entry that it had acknowledged. Its acknowledgements no longer count,
    /// and the leader sends the entries again. Until they arrive, the follower's vote could elect a
    /// leader without these entries.
    pub(super) fn on_follower_lost_entries(
        &mut self,
        follower: NodeId,
        rejected: LogIndex,
        next: LogIndex,
        observer: &mut impl Observer,
    ) {
        let first_round_after_loss = self.begin_heartbeat_round();
        let Role::Leader(leader) = &mut self.state.role else {
            return;
        };
        let progress = leader
            .peers
            .get_mut(&follower)
            .expect("the leader tracks each of its peers");

        let acknowledged = progress.matched;
        progress.lose(next, first_round_after_loss);
        emit(observer, || Event::DataLost {
            follower,
            acknowledged,
            rejected,
        });
    }
}
