//! Refuses a change of the voters that would leave no working majority.
//!
//! A configuration counts as soon as it is in the log (§6), so such a change would stop the cluster at once.

use super::OperationalSafeguards;
use crate::raft::Raft;
use crate::state::{Leader, Role};
use crate::types::{ChangeRefusal, Configuration, NodeId};

impl Raft {
    /// Refuses a configuration whose voters could commit nothing, not even the change that would undo it.
    pub(crate) fn check_majority_is_healthy(&self, after: &Configuration) -> Result<(), ChangeRefusal> {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return Ok(());
        };

        let refusals: Vec<_> = after
            .voters
            .iter()
            .filter_map(|&server| self.check_voter_works(server, leader, safeguards).err())
            .collect();

        // A failing minority does no harm. Otherwise name the first one, so that the operator can act.
        let working_count = after.voters.len() - refusals.len();
        match refusals.first() {
            Some(&first) if working_count < after.majority() => Err(first),
            Some(_) | None => Ok(()),
        }
    }

    /// Refuses a voter that is disconnected, has been silent for half an election timeout, or stores nothing.
    fn check_voter_works(
        &self,
        server: NodeId,
        leader: &Leader,
        safeguards: &OperationalSafeguards,
    ) -> Result<(), ChangeRefusal> {
        // The leader is not among its peers, so it is never silent. A closed connection shows a crash before
        // any timeout does.
        if let Some(peer) = leader.peers.get(&server) {
            let silence = self.batch.now.since(peer.heard);
            if silence >= self.settings.election_timeout / 2 || safeguards.disconnected.contains(&server) {
                let silent_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
                return Err(ChangeRefusal::NotAnswering { server, silent_ms });
            }
        }
        self.check_server_stores_entries(server)
    }
}
