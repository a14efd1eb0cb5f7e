//! Two branches of a run at the same time, for a page that shows them side by side.

use raft_simulator::playground::ServerNames;
use serde::Serialize;

use super::{Millis, Server, build_page_servers, first_column_showing_newest_entries};
use crate::cluster::compare::{Comparison, Side};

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
    /// The index of the first visible log column.
    pub first: u64,
}

impl Branches {
    pub(super) fn from_comparison(comparison: &Comparison, names: &ServerNames) -> Self {
        Self {
            now: comparison.at().into(),
            differ_from: comparison.parted_at().map(Millis::from),
            sides: comparison
                .sides
                .each_ref()
                .map(|side| Branch::from_side(side, names)),
        }
    }
}

impl Branch {
    fn from_side(side: &Side, names: &ServerNames) -> Self {
        let cluster = &side.cluster;
        let first_column = first_column_showing_newest_entries(cluster);
        let shows_values = true;

        Self {
            name: side.branch.to_string(),
            servers: build_page_servers(cluster, names, first_column, shows_values),
            first: first_column,
        }
    }
}
