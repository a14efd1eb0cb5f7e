//! Items for the command line of raft-play. They are not public API and can change in any release.

/// Grading of a class's homework.
pub mod grade {
    pub use crate::grade::*;
}
