//! Items for the other crates of raft-play. This module is no API: it can change in any release.

/// Lessons, as the screen reads them.
pub mod lesson {
    pub use crate::store::lesson::{overflow, overflows, read_file, read_written, text_of};
}

pub use crate::app::exports::take_export;
#[cfg(feature = "terminal")]
pub use crate::app::start::observing;
pub use crate::app::start::{mirror_to_temporary, show_as_failed, showing};
pub use crate::app::travel::visit;
pub use crate::cluster::details::{drain_told, label};
pub use crate::store::begin::{blank_desk, cluster_at};
