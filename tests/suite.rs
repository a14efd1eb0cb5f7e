//! The integration tests of the program, in one program, which is linked only once and runs its tests
//! in parallel. The crates in `crates/` have their own.
//!
//! `cargo test --test suite cli::` runs the tests of one module.

/// Helpers for several modules.
mod common {
    #[cfg(feature = "tui")]
    #[path = "../../crates/screen/tests/common/actions.rs"]
    pub mod actions;
    #[cfg(feature = "cli")]
    #[expect(dead_code, reason = "the tests of the simulator use the rest")]
    #[path = "../../crates/simulator/tests/common/lab.rs"]
    pub mod lab;
    #[cfg(feature = "tui")]
    #[expect(dead_code, reason = "the tests of the screen use the rest")]
    #[path = "../../crates/screen/tests/common/learner.rs"]
    pub mod learner;
    pub mod listing;
    #[cfg(feature = "cli")]
    pub mod program;
    #[cfg(feature = "cli")]
    #[expect(dead_code, reason = "the tests of the simulator use the rest")]
    #[path = "../../crates/simulator/tests/common/random.rs"]
    pub mod random;
    #[cfg(feature = "tui")]
    mod screen;
    #[cfg(feature = "tui")]
    pub mod stored;
    #[cfg(feature = "cli")]
    pub mod tools;
}

/// Commands without a screen.
#[cfg(feature = "cli")]
mod cli {
    #[cfg(feature = "tui")]
    mod ambiguous_lines;
    mod bench;
    #[cfg(feature = "tui")]
    mod check;
    mod check_history;
    #[cfg(feature = "tui")]
    mod decks;
    mod drill;
    #[cfg(feature = "tui")]
    mod edits;
    mod experiment;
    mod grade;
    mod grade_several_tasks;
    mod gradebook;
    #[cfg(feature = "tui")]
    mod harms;
    #[cfg(feature = "tui")]
    mod hints;
    #[cfg(feature = "tui")]
    mod implied_votes;
    #[cfg(feature = "tui")]
    mod lectures;
    mod logs;
    #[cfg(feature = "tui")]
    mod lookup;
    #[cfg(feature = "tui")]
    mod lost_disks;
    mod names;
    #[cfg(feature = "tui")]
    mod nothing_is_lost;
    #[cfg(feature = "tui")]
    mod omitted_notes;
    #[cfg(feature = "tui")]
    mod one_reading;
    mod outputs;
    #[cfg(feature = "tui")]
    mod own_saves;
    #[cfg(all(unix, feature = "tui"))]
    mod pasted_hints;
    mod possible;
    #[cfg(feature = "tui")]
    mod prompt;
    #[cfg(feature = "tui")]
    mod prompt_words;
    #[cfg(feature = "tui")]
    mod refusals;
    mod replay;
    mod replay_runs;
    mod run;
    #[cfg(feature = "tui")]
    mod saved_runs;
    #[cfg(feature = "tui")]
    mod script_lines;
    #[cfg(feature = "tui")]
    mod sharing;
    #[cfg(feature = "tui")]
    mod spaced_logs;
    #[cfg(feature = "tui")]
    mod starts;
    #[cfg(feature = "tui")]
    mod story;
    #[cfg(feature = "tui")]
    mod task_permissions;
    #[cfg(feature = "tui")]
    mod tasks;
    #[cfg(feature = "tui")]
    mod typed_times;
    #[cfg(feature = "tui")]
    mod typed_writes;
    #[cfg(feature = "tui")]
    mod unknown_lines;
    #[cfg(feature = "tui")]
    mod wrong_kind;
}

/// Programs of students as servers.
#[cfg(feature = "cli")]
mod lab {
    #[cfg(unix)]
    pub mod golab;
    mod mistakes;
    mod programs;
    #[cfg(unix)]
    mod starters;
    mod systems;
    mod tutor;
    #[expect(dead_code, reason = "the unit tests of the lab use the rest")]
    mod wrong_programs;
}

/// The structure, the manual and the promises of the project.
mod project {
    mod architecture;
    #[cfg(feature = "tui")]
    mod everywhere;
    pub mod examples;
    #[cfg(feature = "tui")]
    mod fuzz_bodies;
    #[cfg(feature = "tui")]
    mod manual;
    #[cfg(feature = "tui")]
    mod readme;
    #[cfg(feature = "tui")]
    mod reference;
    #[cfg(feature = "tui")]
    mod released;
    #[cfg(feature = "tui")]
    mod tracked;
    #[cfg(feature = "tui")]
    mod typed;
}

mod machines;
#[cfg(all(unix, feature = "serve"))]
mod service;
#[cfg(all(unix, feature = "tui"))]
mod terminal;
