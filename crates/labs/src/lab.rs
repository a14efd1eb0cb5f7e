//! Tests for a student's Raft program. Each stage has scripted test cases, called situations. The
//! last stages also have runs with random faults.

pub mod random;
pub mod situation;
pub mod stages;
#[cfg(test)]
mod tests;

/// Number of seeds that each situation runs with. The seed changes the timing.
pub const SEEDS_PER_SITUATION: u64 = 10;
