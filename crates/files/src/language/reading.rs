//! The two readings of a typed line.

/// How a typed line is read.
///
/// A line means the same on the screen, at the prompt and in a file. But some stored data contains
/// text instead of commands, and must still give the run that it had. Only the program selects
/// [`Former`](Self::Former): for a lecture code `rp2.…`, a recorded lecture and a task's solution.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LineReading {
    /// The reading of all input.
    #[default]
    Current,
    /// The reading that files had up to release 0.1.10. No line is refused as doubtful, requests
    /// and logs stay as they are typed, and a custom name counts in its typed form.
    Former,
}
