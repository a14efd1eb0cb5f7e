//! The integration tests of the program and of the crates together, in one program, which is linked
//! only once and runs its tests in parallel. The crates in `crates/` have their own.
//!
//! `cargo test --test suite membership::` runs the tests of one module.

/// Helpers for several modules.
mod common {
    #[path = "../../crates/simulator/tests/common/choices.rs"]
    pub mod choices;
    pub mod lab;
    #[expect(dead_code, reason = "the tests of the simulator use the rest")]
    #[path = "../../crates/simulator/tests/common/random.rs"]
    pub mod random;
    #[cfg(feature = "tui")]
    pub mod screen;
    #[expect(dead_code, reason = "the tests of the servers use the rest")]
    #[path = "../../crates/server/tests/common/storage.rs"]
    pub mod storage;
    #[cfg(feature = "tui")]
    pub mod stored;
    #[cfg(feature = "cli")]
    pub mod tools;
}

mod architecture;
mod broken_rules;
#[cfg(feature = "cli")]
mod check_history;
mod crash_points;
mod examples;
#[cfg(feature = "cli")]
mod experiment;
#[cfg(feature = "tui")]
mod fuzz_bodies;
mod gossip;
mod hand;
mod homework;
#[cfg(feature = "tui")]
mod lecture;
mod load;
mod manual;
mod membership;
#[cfg(feature = "cli")]
mod mistakes;
#[cfg(feature = "tui")]
mod picture;
#[cfg(feature = "cli")]
mod programs;
#[cfg(feature = "tui")]
mod readme;
mod reads;
#[cfg(feature = "tui")]
mod released;
#[cfg(feature = "cli")]
mod replay;
mod reroute;
#[cfg(feature = "cli")]
mod run;
mod save_exact;
mod save_files;
mod save_hostile;
mod save_shipped;
#[cfg(feature = "tui")]
mod saved_runs;
mod scenarios;
mod scenes;
mod script;
#[cfg(all(unix, feature = "serve"))]
mod service;
mod sessions;
mod snapshots;
#[cfg(all(unix, feature = "cli"))]
mod starters;
#[cfg(feature = "cli")]
mod systems;
#[cfg(all(unix, feature = "tui"))]
mod terminal;
#[cfg(feature = "cli")]
mod tutor;
mod world;
