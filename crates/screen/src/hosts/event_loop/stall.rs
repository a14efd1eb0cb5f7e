//! Lets the user end the program if the event loop hangs, e.g. in the `apply` of a custom state
//! machine.
//!
//! In raw mode, Ctrl-C arrives as a key instead of a signal, so a hung loop never sees it. One
//! press must not force an exit, because a loop that is only slow would still save the user's work.

use std::time::Instant;

use crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};

use super::SIGNAL_GRACE_PERIOD;

/// Detects a hung event loop by counting the events that it takes from its channel.
#[derive(Default)]
pub(super) struct StallDetector {
    sent_count: usize,
    /// The first Ctrl-C since the loop last took an event.
    first_press: Option<CtrlCPress>,
}

#[derive(Clone, Copy)]
struct CtrlCPress {
    time: Instant,
    /// The number of events that the loop had taken by then.
    taken_count: usize,
}

impl StallDetector {
    /// Records an event that is about to be sent to the loop. `queued_count` is the number of
    /// earlier events that are still in the channel.
    ///
    /// Returns true if the program must exit by force. That takes a repeated Ctrl-C, at least
    /// [`SIGNAL_GRACE_PERIOD`] after the first, with no event taken by the loop in between.
    pub(super) fn record_event_and_check_forced_exit(&mut self, event: &Event, queued_count: usize) -> bool {
        let taken_count = self.sent_count - queued_count;
        self.sent_count += 1;

        let is_ctrl_c =
            |key: KeyEvent| key.code == KeyCode::Char('c') && key.modifiers == KeyModifiers::CONTROL;
        if !event.as_key_press_event().is_some_and(is_ctrl_c) {
            return false;
        }

        match self.first_press {
            Some(first_press) if first_press.taken_count == taken_count => {
                first_press.time.elapsed() >= SIGNAL_GRACE_PERIOD
            }
            // This is the first press, or the loop has made progress since the last one.
            Some(_) | None => {
                self.first_press = Some(CtrlCPress {
                    time: Instant::now(),
                    taken_count,
                });
                false
            }
        }
    }
}
