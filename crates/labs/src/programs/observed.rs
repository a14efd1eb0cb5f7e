//! The behaviour that the programs have shown since they were started.

use std::sync::atomic::Ordering;

use super::Programs;

/// A program's process could not start. Contains the message for the user.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ProgramSpawnError(String);

/// Returns the lines that the first program to fail had printed to standard error, e.g. a
/// traceback. The result is empty if no program has failed.
pub fn stderr_of_first_failure(programs: &Programs) -> &[String] {
    programs.failure_stderr.get().map_or(&[], Vec::as_slice)
}

/// True if a program has its own clock, so that the timer settings don't apply to it.
pub(crate) fn has_clock(programs: &Programs) -> bool {
    programs.has_clock.load(Ordering::Relaxed)
}

/// True if a program has declared that it was written for `labrpc`, the network of the Go lab.
pub fn is_for_labrpc(programs: &Programs) -> bool {
    programs.is_for_labrpc.load(Ordering::Relaxed)
}

/// Returns an error if any process could not start.
///
/// The simulator reports that as a failed server, although it says nothing about the program's
/// correctness. So callers must check this before they give a verdict.
pub fn check_no_spawn_error(programs: &Programs) -> Result<(), ProgramSpawnError> {
    match programs.spawn_error.get() {
        Some(reason) => Err(ProgramSpawnError(reason.clone())),
        None => Ok(()),
    }
}
