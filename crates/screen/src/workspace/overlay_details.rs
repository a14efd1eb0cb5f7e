//! Details of the open window that handlers must set. [`Overlay`] has no room for them,
//! because that type is released and can't grow.

use raft_simulator::playground::{BranchId, Moment};

use crate::state::explanation::MessageArrivalPreview;
use crate::state::view::Overlay;

/// Each field is stale once its window has closed.
#[derive(Default)]
pub(crate) struct OverlayDetails {
    /// The session's position when the user last chose a step in [`Overlay::Why`]. The explanation
    /// ends if that changes.
    pub(crate) position_when_asked: Option<(BranchId, Moment, Moment)>,
    /// The steps of Figure 2 that go with the latest [`Overlay::Because`].
    pub(crate) arrival: Option<MessageArrivalPreview>,
}

impl OverlayDetails {
    /// Returns the steps that a message would take on arrival, if this overlay explains a message.
    pub(crate) fn arrival_preview(&self, overlay: Option<&Overlay>) -> Option<&MessageArrivalPreview> {
        match overlay {
            Some(Overlay::Because(_)) => self.arrival.as_ref(),
            _ => None,
        }
    }
}
