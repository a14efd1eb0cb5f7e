//! Items for the other crates of raft-play. They are not public API and can change in any release.

#[cfg(feature = "simulation")]
pub use crate::durable::simulation::{
    peek_held_value, peek_sync_handle, restore_driver, restore_held_value, restore_pending_write,
};
pub use crate::extensions::safeguards::retention::compact_through_snapshot;
pub use crate::extensions::safeguards::take_contradicting_leader;
pub use crate::extensions::setbacks::take_failing_follower;
pub use crate::extensions::throttle::LogRoom;
#[cfg(feature = "simulation")]
pub use crate::raft::resume_simulated_server;
pub use crate::rule::pitfall::{AnyRule, Pitfall};
pub use crate::rule::plain::{is_plain_figure_2, with_plain_figure_2};
