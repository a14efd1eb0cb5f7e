//! Refuses a change of the voters that would leave no working majority.
//!
//! A configuration counts as soon as it is in the log (§6), so such a change would stop the cluster at once.

use crate::raft::Raft;
use crate::state::Role;
use crate::types::{ChangeRefusal, Configuration, NodeId};

impl Raft {
    /// Refuses a configuration whose voters could commit nothing, not even the change that would undo it.
    pub(crate) fn check_running_majority(&self, after: &Configuration) -> Result<(), ChangeRefusal> {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return Ok(());
        };

        // The leader is not among its peers, so it is never silent. A closed connection shows a crash before
        // any timeout does.
        let refusal_if_silent = |server: NodeId| {
            let silence = self.batch.now.since(leader.peers.get(&server)?.heard);
            let is_down =
                silence >= self.settings.election_timeout / 2 || safeguards.disconnected.contains(&server);
            let silent_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
            is_down.then_some(ChangeRefusal::NotAnswering { server, silent_ms })
        };
        let refusal_if_failing =
            |&server: &NodeId| refusal_if_silent(server).or_else(|| self.check_storing(server).err());

        // A failing minority does no harm. Otherwise name the first one, so that the operator can act.
        let refusals: Vec<_> = after.voters.iter().filter_map(refusal_if_failing).collect();
        match refusals.first() {
            Some(&first) if after.voters.len() - refusals.len() < after.majority() => Err(first),
            Some(_) | None => Ok(()),
        }
    }
}
