//! Paths as a user types them on the screen, where no shell expands them.

use raft_play_syntax::shell::quote_for_shell;

/// Expands a path as a shell would, e.g. `~/a.ron` to `/home/anna/a.ron`. Also removes the quoting
/// that a terminal adds when a file is dragged into it.
#[cfg(feature = "terminal")]
pub(crate) fn expand_typed_path(typed_path: &str) -> String {
    let path = raft_play_system::shell::SHELL.dropped_path(typed_path);

    // `~anna/a.ron` is left as it is.
    if let Some(after_tilde) = path.strip_prefix('~')
        && (after_tilde.is_empty() || after_tilde.starts_with(std::path::is_separator))
        && let Ok(home) = etcetera::home_dir()
    {
        return format!("{}{after_tilde}", home.display());
    }
    path
}

/// Quotes a typed name or path for a printed command. It is expanded first, because a shell
/// doesn't expand `~` between quotes.
pub(crate) fn quote_typed_path(typed_path: &str) -> String {
    #[cfg(feature = "terminal")]
    let typed_path = &expand_typed_path(typed_path);
    quote_for_shell(typed_path)
}
