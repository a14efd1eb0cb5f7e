//! Parts of the sentences that the program prints.

use std::path::Path;

use raft_play_system::shell::SHELL;

/// Quotes a name or path if necessary, so that the user can copy it into a shell as one argument.
pub(crate) fn quote_for_shell(path: impl AsRef<Path>) -> String {
    SHELL.quote(&path.as_ref().to_string_lossy())
}
