//! Items for the other crates of raft-play. This module is no API: it can change in any release.

/// Lessons, as the screen reads them.
pub mod lesson {
    pub use crate::store::lesson::{overflow, overflows, read_file, read_written, text_of};
}

pub use crate::app::opening::{mirror_to_temporary, show_as_failed, showing};
pub use crate::cluster::details::drain_told;
pub use crate::store::simulated::machine::StoreFor;
