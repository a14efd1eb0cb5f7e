//! The groups of a partition.

use std::collections::BTreeSet;

use serde::Serialize;

use super::prediction::Count;
use crate::playground::{NodeView, Snapshot};
use crate::types::NodeId;

/// Servers that a partition leaves together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Group {
    pub(crate) servers: BTreeSet<NodeId>,
    /// True if its running voters are a majority. `None` while the picture must not tell.
    pub(crate) is_majority: Option<bool>,
    /// Its description in several lengths, longest first: `3 of 5: a majority`, `3 of 5`, `3/5`.
    pub(crate) titles: Vec<String>,
}

/// Returns the groups that are not empty, in the order of `partition`. Without a partition, all
/// servers are one group.
pub(crate) fn groups(
    snapshot: &Snapshot,
    partition: &[BTreeSet<NodeId>],
    tells_majority: bool,
) -> Vec<Group> {
    // As in the network, the servers that no group names reach each other.
    let mut sets = vec![BTreeSet::new(); partition.len() + 1];
    for node in &snapshot.nodes {
        let place = partition.iter().position(|group| group.contains(&node.id));
        sets[place.unwrap_or(partition.len())].insert(node.id);
    }
    let Some(reference) = snapshot.reference() else {
        return Vec::new();
    };
    let group = |servers: BTreeSet<NodeId>| {
        let count = Count::of(&servers, reference, snapshot);
        let is_up = |id: &NodeId| snapshot.node(*id).is_some_and(NodeView::is_up);
        let running = Count::of(
            &servers.iter().copied().filter(is_up).collect(),
            reference,
            snapshot,
        );
        let (shares, short) = (count.shares(), count.short());
        let mut titles = match (tells_majority, count.is_enough(), running.is_enough()) {
            (false, ..) => vec![],
            (true, true, true) => vec![format!("{shares}: a majority"), format!("{short} majority")],
            (true, true, false) => vec![
                format!("{shares}: a majority, but too few run"),
                format!("{shares}: too few run"),
            ],
            (true, false, _) => vec![format!("{shares}: no majority")],
        };
        titles.extend([shares, short]);
        Group {
            servers,
            is_majority: tells_majority.then_some(running.is_enough()),
            titles,
        }
    };
    sets.into_iter()
        .filter(|set| !set.is_empty())
        .map(group)
        .collect()
}
