//! The facts about a user's state machine that a `ClusterView` lacks.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::NodeId;
use raft_server::machine::Inspect;
use raft_simulator::__private::{
    AppliedStateChange, StateComparisonSide, StateMachineFinding, finding_in, last_change_in, played_in,
};
use raft_simulator::playground::{ClusterView, NodeView, World};

/// Empty for the key-value store, whose values fit on the cards.
#[derive(Debug, Default)]
pub struct StateMachineFacts {
    changes: BTreeMap<NodeId, Arc<AppliedStateChange>>,
    /// The mistake that has stopped time.
    pub(super) finding: Option<Arc<StateMachineFinding>>,
}

impl StateMachineFacts {
    pub(crate) const fn none() -> Self {
        Self {
            changes: BTreeMap::new(),
            finding: None,
        }
    }

    pub(super) fn of<M: Inspect + Default>(world: &mut World<M>, cluster: &ClusterView) -> Self {
        let mut facts = Self::none();
        if !played_in(world).is_custom_machine() {
            return facts;
        }

        for node in &cluster.nodes {
            // The change is from a replay. That says nothing about a server whose state has gone another way.
            let change = last_change_in(world, node).filter(|change| change.after == node.contents);
            facts.changes.extend(change.map(|change| (node.id, change)));
        }
        facts.finding = finding_in(world);
        facts
    }

    /// Returns what the last entry of a server has changed.
    pub(crate) fn change_of(&self, node: &NodeView) -> Option<&AppliedStateChange> {
        self.changes.get(&node.id).map(Arc::as_ref)
    }

    /// Returns the two states that show the mistake.
    pub(crate) fn sides(&self) -> Option<&[StateComparisonSide; 2]> {
        self.finding.as_ref()?.sides.as_ref()
    }
}
