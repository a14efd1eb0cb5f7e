//! Parts of the sentences that the program prints.

use std::path::Path;

/// Quotes a name or path if necessary, so that the user can copy it into a shell as one argument.
pub(crate) fn quote_for_shell(path: impl AsRef<Path>) -> String {
    raft_play_syntax::shell::quote_for_shell(&path.as_ref().to_string_lossy())
}

/// Like [`quote_for_shell`], for typed logs. Ordinary logs get double quotes, as in the manual.
pub(crate) fn quote_logs_for_shell(logs: &str) -> String {
    let is_literal_in_double_quotes =
        |character: char| character.is_alphanumeric() || " /:=-?,()".contains(character);
    if logs.chars().all(is_literal_in_double_quotes) {
        format!("\"{logs}\"")
    } else {
        quote_for_shell(logs)
    }
}
