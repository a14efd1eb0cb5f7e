//! Progress of long commands, on standard error. Only shown on a terminal.

use std::io::{IsTerminal, Write, stderr};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{RecvTimeoutError, bounded};

/// Time before the first update, so that quick commands show no progress.
const INITIAL_DELAY: Duration = Duration::from_secs(1);
/// Time between two updates.
const UPDATE_INTERVAL: Duration = Duration::from_millis(200);
/// Moves the cursor to the start of the line, and erases the line.
const CLEAR_LINE: &str = "\r\x1b[K";

/// A line on the terminal that is updated in place, and cleared at the end.
pub(super) struct ProgressLine {
    is_enabled: bool,
    started_at: Instant,
    last_update: Option<Instant>,
}

impl ProgressLine {
    /// Creates a line for a command that starts now. `is_terminal_free` is true if nothing else
    /// writes to the terminal meanwhile.
    pub(super) fn new(is_terminal_free: bool) -> Self {
        Self {
            is_enabled: is_terminal_free && stderr().is_terminal(),
            started_at: Instant::now(),
            last_update: None,
        }
    }

    /// Returns how long the command has been running.
    pub(super) fn elapsed(&self) -> Duration {
        self.started_at.elapsed()
    }

    /// Updates the line, but only a few times per second. Calls `format_text` only for an update.
    pub(super) fn update_text(&mut self, format_text: impl FnOnce() -> String) {
        let is_time_to_update = match self.last_update {
            Some(last_update) => last_update.elapsed() >= UPDATE_INTERVAL,
            None => self.started_at.elapsed() >= INITIAL_DELAY,
        };
        if self.is_enabled && is_time_to_update {
            self.last_update = Some(Instant::now());
            let _ = write!(stderr(), "{CLEAR_LINE}{}; Ctrl-C stops", format_text());
        }
    }
}

/// Runs `work`, which can't report its progress, and shows the elapsed time meanwhile, e.g.
/// `building: 3 s`.
pub(super) fn run_showing_elapsed_time<T>(activity: &str, work: impl FnOnce() -> T) -> T {
    // Nothing is ever sent. Dropping the sender wakes the timer thread and ends its loop.
    let (stop_sender, stop_receiver) = bounded::<()>(0);
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut progress = ProgressLine::new(true);
            while stop_receiver.recv_timeout(UPDATE_INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let seconds = progress.elapsed().as_secs();
                progress.update_text(|| format!("{activity}: {seconds} s"));
            }
        });

        let result = work();
        drop(stop_sender);
        result
    })
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        if self.last_update.is_some() {
            let _ = write!(stderr(), "{CLEAR_LINE}");
        }
    }
}
