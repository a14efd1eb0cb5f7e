//! The behaviour that the programs have shown since they were started.

use std::sync::atomic::Ordering;

use super::Programs;

/// A process could not start. The text says why.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct ProgramSpawnError(String);

/// Returns what the first program that failed had printed, for example a traceback.
pub fn last_words(programs: &Programs) -> &[String] {
    programs.last_words.get().map_or(&[], Vec::as_slice)
}

/// True if a program has a clock of its own, so that the settings for timers don't apply to it.
pub(crate) fn has_clock(programs: &Programs) -> bool {
    programs.has_clock.load(Ordering::Relaxed)
}

/// True if a program has said that it was written for the network of the Go lab.
pub fn is_for_labrpc(programs: &Programs) -> bool {
    programs.is_for_labrpc.load(Ordering::Relaxed)
}

/// Returns the reason if a process could not start. The simulator reports that as a failed
/// server, but it says nothing about the program. So callers must check this before a verdict.
pub fn check_starts(programs: &Programs) -> Result<(), ProgramSpawnError> {
    programs
        .failed_start
        .get()
        .map_or(Ok(()), |reason| Err(ProgramSpawnError(reason.clone())))
}
