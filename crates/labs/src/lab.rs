//! The tests of a student's program: directed situations in stages, and random runs.

pub(crate) mod random;
pub(crate) mod situation;
pub(crate) mod stages;
#[cfg(test)]
mod tests;

/// Each situation is repeated with this number of seeds. They change the timing.
pub(crate) const SEEDS: u64 = 10;
