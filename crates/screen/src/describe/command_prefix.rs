//! What a hint writes before a command that the user can type.

use std::fmt;

/// The beginning of a typed command. A hint marks its command with it, as in `type {colon}undo`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CommandPrefix {
    /// On the screen, `:` opens the palette.
    #[default]
    Colon,
    /// At the prompt, every line is a command.
    Nothing,
}

impl CommandPrefix {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Colon => ":",
            Self::Nothing => "",
        }
    }
}

impl fmt::Display for CommandPrefix {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.as_str())
    }
}
