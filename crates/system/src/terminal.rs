//! The modes and the signals of the terminal, for a program with a line editor.

#[cfg(unix)]
use rustix::termios::{LocalModes, OptionalActions, Termios, tcgetattr, tcsetattr};

/// Saved terminal modes of standard input, which are restored on drop. On Windows this does
/// nothing, because the shell restores them.
#[derive(Debug)]
pub struct TerminalModes {
    #[cfg(unix)]
    saved: Option<Termios>,
}

impl TerminalModes {
    /// Saves the current modes.
    pub fn save_current() -> Self {
        Self {
            #[cfg(unix)]
            saved: tcgetattr(std::io::stdin()).ok(),
        }
    }
}

/// Turns off the terminal's echo and line buffering, so that typed characters appear only when the
/// line editor reads them. Otherwise, pasted text would be echoed into the middle of the output.
///
/// Keys such as `Ctrl-C` still send their signals.
pub fn disable_echo_and_line_buffering() {
    #[cfg(unix)]
    if let Ok(mut modes) = tcgetattr(std::io::stdin()) {
        modes.local_modes -= LocalModes::ECHO | LocalModes::ICANON;
        // This fails only if the terminal is closed.
        let _ = tcsetattr(std::io::stdin(), OptionalActions::Now, &modes);
    }
}

/// Unblocks or blocks `SIGWINCH` (terminal resized) for this thread and those that it starts later.
///
/// The system delivers a signal to any one thread that accepts it, but the line editor notices it
/// only on its own thread.
pub fn set_resize_signal_accepted(should_accept: bool) {
    #[cfg(unix)]
    {
        use nix::sys::signal::{SigSet, Signal};

        let resize_signal = SigSet::from(Signal::SIGWINCH);
        // This fails only for an invalid argument.
        let _ = if should_accept {
            resize_signal.thread_unblock()
        } else {
            resize_signal.thread_block()
        };
    }
    #[cfg(not(unix))]
    let _ = should_accept;
}

#[cfg(unix)]
impl Drop for TerminalModes {
    fn drop(&mut self) {
        if let Some(saved) = &self.saved {
            // This fails only if the terminal is closed.
            let _ = tcsetattr(std::io::stdin(), OptionalActions::Now, saved);
        }
    }
}
