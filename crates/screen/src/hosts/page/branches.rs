//! Two branches of a run at the same time, for a page that shows them side by side.

use raft_consensus::types::NodeId;
use raft_simulator::playground::ServerNames;
use serde::Serialize;

use super::{
    Count, Millis, Server, build_page_servers, count_copies_per_entry, first_column_showing_newest_entries,
};
use crate::cluster::compare::Comparison;

/// Maximum number of events that are listed for a branch.
const MAX_EVENTS: usize = 40;

/// Two branches at the same time.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Branches {
    /// The time at which both branches are shown.
    pub now: Millis,
    /// The time of the first event that only one of the branches has.
    pub differ_from: Option<Millis>,
    /// The branch that was shown, and the other one.
    pub sides: [Branch; 2],
}

/// A branch. Its fields have the names of [`Stage`](super::Stage), so that the same code draws its
/// logs.
#[derive(Clone, Debug, Serialize)]
pub struct Branch {
    /// The name of the branch.
    pub name: String,
    /// All servers, by ID.
    pub servers: Vec<Server>,
    /// The server whose log the others are compared with.
    pub model: Option<NodeId>,
    /// For each visible entry of the model, the voters that have it on disk.
    pub copies: Vec<(u64, Count)>,
    /// The index of the first visible log column.
    pub first: u64,
    /// The latest events: the time, a sentence, and whether the other branch has it too.
    pub events: Vec<(Millis, String, bool)>,
}

impl Branches {
    pub(super) fn from_comparison(comparison: &Comparison, names: &ServerNames) -> Self {
        Self {
            now: comparison.at().into(),
            differ_from: comparison.parted_at().map(Millis::from),
            sides: [0, 1].map(|side_index| Branch::from_comparison_side(comparison, side_index, names)),
        }
    }
}

impl Branch {
    /// Converts side 0 or 1 of a comparison.
    fn from_comparison_side(comparison: &Comparison, side_index: usize, names: &ServerNames) -> Self {
        let side = &comparison.sides[side_index];
        let cluster = &side.snapshot;
        let first_column = first_column_showing_newest_entries(cluster);
        let reference_server = cluster.reference();
        let shows_values = true;

        let lines = comparison.told(side_index);
        let latest_lines = &lines[lines.len().saturating_sub(MAX_EVENTS)..];
        let events = latest_lines
            .iter()
            .map(|(line, is_shared)| (line.at.into(), line.short.clone(), *is_shared))
            .collect();

        Self {
            name: side.branch.to_string(),
            servers: build_page_servers(cluster, names, first_column, shows_values),
            model: reference_server.map(|node| node.id),
            copies: count_copies_per_entry(reference_server, cluster, first_column),
            first: first_column,
            events,
        }
    }
}
