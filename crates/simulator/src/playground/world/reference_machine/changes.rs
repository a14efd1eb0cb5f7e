//! Finds what the last entry has changed in the state of a node.
//!
//! A node keeps no earlier state, and checkpoints contain no state machines. So a replay follows each node.
//! It applies each entry once, and lists the state only around the last ones.

use std::sync::Arc;

use raft_consensus::types::{LogIndex, NodeId, Payload};
use raft_server::machine::plain;

use super::super::examiner::{StateContents, describe};
use super::{MachineReplay, ReferenceMachine};
use crate::playground::panics::catch_panic;

/// The last command that a node has applied, or a later advance of the time that has changed its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedStateChange {
    /// The index of the entry.
    pub index: LogIndex,
    /// The description of its command or its time.
    pub what: String,
    /// The state before it.
    pub before: StateContents,
    /// The state after it.
    pub after: StateContents,
}

/// The replay for one node.
pub(super) struct StateChangeReplay {
    replay: MachineReplay,
    change: Option<Arc<AppliedStateChange>>,
}

impl ReferenceMachine {
    /// Returns the last change to the state of `node`, which has applied the entries through `applied`.
    /// Returns `None` if the node has applied no command since the first state that is known.
    pub(in crate::playground::world) fn last_change(
        &mut self,
        node: NodeId,
        applied: LogIndex,
    ) -> Option<Arc<AppliedStateChange>> {
        let cached = self.change_replays.remove(&node);
        if !(self.base.index..=self.latest.applied).contains(&applied) {
            return None;
        }

        // After a restart, a node begins again from its snapshot.
        let reusable = cached.filter(|cached| (self.base.index..=applied).contains(&cached.replay.applied));
        let mut tracker = reusable.or_else(|| {
            MachineReplay::from_base(self.vtable, &self.base)
                .map(|replay| StateChangeReplay { replay, change: None })
        })?;

        // Apply the entries that the node has applied since the last call.
        let start = self.position_of(tracker.replay.applied.next())?;
        let end = self.position_of(applied.next())?;
        let payloads: Vec<&Payload> = self
            .entries
            .range(start..end)
            .map(|entry| &entry.payload)
            .collect();
        catch_panic(|| tracker.apply_and_track_change(&payloads)).ok()?;

        let tracker = self.change_replays.entry(node).or_insert(tracker);
        tracker.change.clone()
    }
}

impl StateChangeReplay {
    /// Applies the entries. The state is only listed from the last command on, because no earlier entry can
    /// be the last change.
    fn apply_and_track_change(&mut self, payloads: &[&Payload]) {
        let last_command = payloads.iter().rposition(|payload| payload.command().is_some());
        let (earlier, latest) = payloads.split_at(last_command.unwrap_or(0));
        for payload in earlier {
            self.replay.apply(payload);
        }

        for payload in latest {
            let before = self.replay.machine.machine().contents();
            self.replay.apply(payload);
            let after = self.replay.machine.machine().contents();

            if payload.command().is_some() || before != after {
                self.change = Some(Arc::new(AppliedStateChange {
                    index: self.replay.applied,
                    what: plain(&describe(self.replay.machine.machine().vtable(), payload)),
                    before,
                    after,
                }));
            }
        }
    }
}
