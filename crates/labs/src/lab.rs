//! The tests of a student's program: directed situations in stages, and random runs.

pub mod random;
pub mod situation;
pub mod stages;
#[cfg(test)]
mod tests;

/// Each situation is repeated with this number of seeds. They change the timing.
pub const SEEDS: u64 = 10;
