//! The modes of the terminal, for a program that ends while a line editor has changed them.

#[cfg(unix)]
use rustix::termios::{OptionalActions, Termios, tcgetattr, tcsetattr};

/// The modes of standard input. Dropping this restores them. The shells of Windows do that themselves.
#[derive(Debug)]
pub struct TerminalModes {
    #[cfg(unix)]
    saved: Option<Termios>,
}

impl TerminalModes {
    /// Returns the current modes.
    pub fn current() -> Self {
        Self {
            #[cfg(unix)]
            saved: tcgetattr(std::io::stdin()).ok(),
        }
    }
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
