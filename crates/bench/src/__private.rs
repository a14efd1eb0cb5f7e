//! Items for the other crates of raft-play. They are not public API and can change in any release.

/// False if this crate was compiled without optimisation, as by a plain `cargo run`.
pub const IS_OPTIMISED: bool = cfg!(optimised);
