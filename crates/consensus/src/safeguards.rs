//! Precautions of real servers. Raft is safe without them, and lessons show what happens then.

use std::collections::BTreeSet;

use super::io::Input;
use super::raft::Raft;
use super::state::Role;
use crate::types::{ChangeRefusal, Configuration, LogIndex, NodeId};

/// Maximum weight of the entries that stay in the log behind a snapshot, in bytes.
const RETAINED_WEIGHT_MAX: u64 = 32 << 20;

/// State of the precautions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Safeguards {
    /// Servers whose connections have closed since their last messages.
    disconnected: BTreeSet<NodeId>,
}

impl Safeguards {
    pub(super) fn note(&mut self, input: &Input) {
        if let Input::Receive(message) = input {
            self.disconnected.remove(&message.get().from);
        } else if let Input::Disconnected(from) = input {
            self.disconnected.insert(*from);
        }
    }
}

impl Raft {
    /// Turns on the precautions of a real server:
    ///
    /// - A change of the voters is refused if no majority of them answers, unless it is forced.
    /// - The entries behind a snapshot weigh at most 32 MiB, or
    ///   [`Compaction::weight`](crate::Compaction::weight) if that is less.
    /// - The timeout of a session begins at most 100 ms before its last use.
    pub fn enable_safeguards(&mut self) {
        self.safeguards.get_or_insert_default();
    }

    /// Refuses voters that could commit nothing, not even the change that would undo this one.
    pub(super) fn check_running_majority(&self, after: &Configuration) -> Result<(), ChangeRefusal> {
        let (Some(safeguards), Role::Leader(leader)) = (&self.safeguards, &self.state.role) else {
            return Ok(());
        };
        let silence_of = |&server: &NodeId| {
            let silence = self.batch.now.since(leader.peers.get(&server)?.heard);
            let is_down =
                silence >= self.settings.election_timeout / 2 || safeguards.disconnected.contains(&server);
            is_down.then_some((server, silence))
        };
        let down: Vec<_> = after.voters.iter().filter_map(silence_of).collect();
        match down.first() {
            Some(&(server, silence)) if after.voters.len() - down.len() < after.majority() => {
                let silent_ms = u64::try_from(silence.as_millis()).unwrap_or(u64::MAX);
                Err(ChangeRefusal::NotAnswering { server, silent_ms })
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Returns the last entry that a snapshot through `last` removes from the log.
    pub(super) fn last_compacted(&self, last: LogIndex) -> LogIndex {
        let (log, policy) = (&self.state.persistent.log, self.settings.limits.compaction);
        let mut base = LogIndex::new(last.number().saturating_sub(policy.retain)).max(log.base().index);
        let most = policy.weight.unwrap_or(u64::MAX).min(RETAINED_WEIGHT_MAX);
        while self.safeguards.is_some() && log.weight_between(base, last) > most {
            base = LogIndex::new(base.number() + last.since(base).div_ceil(8));
        }
        base
    }
}
