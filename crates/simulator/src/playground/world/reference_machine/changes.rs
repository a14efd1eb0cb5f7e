//! Finds what the last entry has changed in the state of a node.
//!
//! A node keeps no earlier state, and checkpoints contain no state machines. So a replay follows each node.
//! It applies each entry once, and lists the state only around the last ones.

use std::sync::Arc;

use raft_consensus::types::{LogIndex, NodeId, Payload};
use raft_server::machine::{Inspect, plain};

use super::super::examiner::{Contents, describe};
use super::{ReferenceMachine, Replay};
use crate::playground::caught::caught;

/// The last command that a node has applied, or a later advance of the time that has changed its state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// The index of the entry.
    pub index: LogIndex,
    /// The description of its command or its time.
    pub what: String,
    /// The state before it.
    pub before: Contents,
    /// The state after it.
    pub after: Contents,
}

/// The replay for one node.
pub(super) struct Shown<M> {
    replay: Replay<M>,
    change: Option<Arc<Change>>,
}

impl<M: Inspect + Default> ReferenceMachine<M> {
    /// Returns `None` if the node has applied no command since the first state that is known.
    pub(in crate::playground::world) fn last_change(
        &mut self,
        node: NodeId,
        applied: LogIndex,
    ) -> Option<Arc<Change>> {
        let kept = self.shown.remove(&node);
        if !(self.origin.index..=self.latest.applied).contains(&applied) {
            return None;
        }

        // After a restart, a node begins again from its snapshot.
        let kept = kept.filter(|shown| (self.origin.index..=applied).contains(&shown.replay.applied));
        let mut shown =
            kept.or_else(|| Replay::from(&self.origin).map(|replay| Shown { replay, change: None }))?;

        let pending = self.place(shown.replay.applied.next())?..self.place(applied.next())?;
        let payloads: Vec<&Payload> = self.entries.range(pending).map(|entry| &entry.payload).collect();
        caught(|| shown.follow(&payloads)).ok()?;
        self.shown.entry(node).or_insert(shown).change.clone()
    }
}

impl<M: Inspect + Default> Shown<M> {
    fn follow(&mut self, payloads: &[&Payload]) {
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
                self.change = Some(Arc::new(Change {
                    index: self.replay.applied,
                    what: plain(&describe::<M>(payload)),
                    before,
                    after,
                }));
            }
        }
    }
}
