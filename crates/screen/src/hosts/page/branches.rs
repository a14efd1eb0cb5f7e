//! Two branches of a run at the same time, for a page that shows them side by side.

use serde::Serialize;

use super::{Millis, Server, build_page_servers, first_column_showing_newest_entries};
use crate::cluster::compare::{Comparison, Side};
use crate::state::frame::FrameInput;
use crate::state::view::View;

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
    pub(super) fn from_comparison(comparison: &Comparison) -> Self {
        Self {
            now: comparison.at().into(),
            differ_from: comparison.parted_at().map(Millis::from),
            sides: comparison.sides.each_ref().map(Branch::from_side),
        }
    }
}

impl Branch {
    fn from_side(side: &Side) -> Self {
        let cluster = &side.cluster;
        let first_column = first_column_showing_newest_entries(cluster);
        let view = View::default();
        let frame = FrameInput::new(cluster, &side.story, &view);

        Self {
            name: side.branch.to_string(),
            servers: build_page_servers(&frame, first_column),
            first: first_column,
        }
    }
}
