//! Limits for forwarded requests: when a leader refuses them, and how long a follower waits for them.

use std::time::Duration;

use crate::raft::Raft;
use crate::types::{NodeId, ProposalRefusal};

/// Assumed speed of the link to the leader.
const LINK_BYTES_PER_SECOND: u64 = 1 << 20;

impl Raft {
    /// Refuses new forwarded requests, until it is called with `None`.
    ///
    /// The host can't answer them itself, because it does not know if a copy was accepted before.
    #[doc(hidden)]
    pub fn refuse_forwarded_requests(&mut self, refusal: Option<ProposalRefusal>) {
        if let Some(safeguards) = &mut self.safeguards {
            safeguards.forward_refusal = refusal;
        }
    }

    /// Returns why a leader must refuse a new request that `from` has forwarded, or `None`.
    pub(crate) fn reason_to_refuse_forwarded(&self, from: NodeId) -> Option<ProposalRefusal> {
        if self.has_removed(from) {
            return Some(ProposalRefusal::NotAMember);
        }
        self.safeguards.as_ref()?.forward_refusal
    }

    /// Returns how long the forwarded requests may need to reach the leader.
    pub(crate) fn forwarding_transit_time(&self) -> Duration {
        if self.safeguards.is_none() {
            return Duration::ZERO;
        }

        // A large request that is still on its way is not lost.
        let requests = self.state.volatile.passed_on.iter();
        let bytes: u64 = requests.map(|forwarded| forwarded.request.command_bytes()).sum();
        Duration::from_secs(bytes / LINK_BYTES_PER_SECOND)
    }
}
