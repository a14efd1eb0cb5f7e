//! Two branches of a run at the same time, for a page that shows them side by side.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use serde::Serialize;

use super::{Count, Millis, Server, copies, first_column};
use crate::cluster::compare::{Comparison, Side};

/// The most events of a branch.
const EVENTS: usize = 40;

/// Two branches at the same time.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Branches {
    /// The time of both.
    pub now: Millis,
    /// When the first event happened that the other branch lacks.
    pub differ_from: Option<Millis>,
    /// The branch that was shown, and the other one.
    pub sides: [Branch; 2],
}

/// A branch. Its fields have the names of [`Stage`](super::Stage), so that the same code draws its
/// logs.
#[derive(Clone, Debug, Serialize)]
pub struct Branch {
    /// Its name.
    pub name: String,
    /// All servers, by ID.
    pub servers: Vec<Server>,
    /// The server whose log the others are compared with.
    pub model: Option<NodeId>,
    /// For each entry of the model in view, the voters whose disks hold it.
    pub copies: Vec<(u64, Count)>,
    /// The first column of the logs in view.
    pub first: u64,
    /// The latest events: the time, a sentence, and whether the other branch has it too.
    pub events: Vec<(Millis, String, bool)>,
}

impl Branches {
    pub(super) fn of(comparison: &Comparison, names: &ServerNames) -> Self {
        let [one, other] = &comparison.sides;
        let events = |side| {
            let told = comparison.told(side);
            let latest = &told[told.len().saturating_sub(EVENTS)..];
            let event = latest
                .iter()
                .map(|(line, is_shared)| (line.at.into(), line.short.clone(), *is_shared));
            event.collect()
        };
        Self {
            now: comparison.at().into(),
            differ_from: comparison.parted_at().map(Millis::from),
            sides: [
                Branch::of(one, names, events(0)),
                Branch::of(other, names, events(1)),
            ],
        }
    }
}

impl Branch {
    fn of(side: &Side, names: &ServerNames, events: Vec<(Millis, String, bool)>) -> Self {
        let cluster = &side.snapshot;
        let first = first_column(cluster);
        let model = cluster.reference();
        Self {
            name: side.branch.to_string(),
            servers: cluster
                .nodes
                .iter()
                .map(|node| Server::of(node, cluster, names, first, true))
                .collect(),
            model: model.map(|node| node.id),
            copies: model.map_or_else(Vec::new, |model| copies(model, cluster, first)),
            first,
            events,
        }
    }
}
