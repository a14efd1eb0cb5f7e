//! Items for the command line of raft-play. This module is no API: it can change in any release.

/// The homework of a class.
pub mod grade {
    pub use crate::grade::*;
}
