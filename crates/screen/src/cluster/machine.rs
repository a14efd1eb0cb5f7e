//! The facts about a user's state machine that a `ClusterView` lacks.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{
    AppliedStateChange, ClusterView, NodeView, Simulation, StateComparisonSide, StateMachineFinding,
};

/// The latest changes and the detected mistake of a user's state machine. Empty for the key-value
/// store, whose values fit on the cards.
#[derive(Debug, Default)]
pub struct StateMachineFacts {
    changes: BTreeMap<NodeId, Arc<AppliedStateChange>>,
    /// The mistake that has stopped time.
    pub(super) finding: Option<Arc<StateMachineFinding>>,
}

impl StateMachineFacts {
    pub(crate) const fn empty() -> Self {
        Self {
            changes: BTreeMap::new(),
            finding: None,
        }
    }

    /// Collects the facts from a world. `cluster` must be the world's current view.
    pub(super) fn from_world(world: &mut Simulation, cluster: &ClusterView) -> Self {
        let mut facts = Self::empty();
        if !world.machine_vtable().is_custom_machine() {
            return facts;
        }

        for node in &cluster.nodes {
            // The change comes from a replay of the log, so ignore it if the server's state differs
            // from the replayed one.
            if let Some(change) = world.last_change_of(node)
                && change.after == node.contents
            {
                facts.changes.insert(node.id, change);
            }
        }
        facts.finding = world.find_state_machine_mistake();
        facts
    }

    /// Returns how the last entry that a server applied has changed its state machine.
    pub(crate) fn last_change_of(&self, node: &NodeView) -> Option<&AppliedStateChange> {
        self.changes.get(&node.id).map(Arc::as_ref)
    }

    /// Returns the two states whose difference shows the state machine's mistake, if there is one.
    pub(crate) fn mismatched_states(&self) -> Option<&[StateComparisonSide; 2]> {
        self.finding.as_ref()?.sides.as_ref()
    }
}
