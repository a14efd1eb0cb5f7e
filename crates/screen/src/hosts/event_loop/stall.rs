//! Lets the user end a program whose loop hangs, for example in the `apply` of their own state machine.
//!
//! In raw mode, Ctrl-C is a key and no signal. One press is not enough, because a loop that is only slow
//! would still save the user's work.

use std::time::Instant;

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

use super::SIGNAL_GRACE;

/// Counts the events that are sent to the loop.
#[derive(Default)]
pub(super) struct StallDetector {
    sent: usize,
    /// The first Ctrl-C since the loop last took an event: its time, and the number of events taken by then.
    first_press: Option<(Instant, usize)>,
}

impl StallDetector {
    /// True for a second Ctrl-C, if the loop has taken no event for some time since the first. `waiting` is
    /// the number of earlier events that it has not taken.
    pub(super) fn is_given_up_by(&mut self, event: &Event, waiting: usize) -> bool {
        let taken = self.sent - waiting;
        self.sent += 1;

        let is_ctrl_c =
            |key: KeyEvent| (key.code, key.modifiers) == (KeyCode::Char('c'), KeyModifiers::CONTROL);
        if !event.as_key_press_event().is_some_and(is_ctrl_c) {
            return false;
        }

        self.first_press.take_if(|(_, earlier)| *earlier != taken);
        let (first, _) = self.first_press.get_or_insert_with(|| (Instant::now(), taken));
        first.elapsed() >= SIGNAL_GRACE
    }
}
