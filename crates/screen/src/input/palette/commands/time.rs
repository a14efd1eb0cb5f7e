//! Parsers and completions for times, bookmarks and branches.

use raft_consensus::types::VirtualTime;
use raft_play_files::language::require_argument;
use raft_play_files::notation::typed_time::{DefaultTimeUnit, parse_time};

use super::Completion;
use crate::cluster::speed::parse_speed;
use crate::input::palette::CommandScope;
use crate::state::action::Action;

/// Parses the target of `go`: `2`, `to 1.5s`, `300ms`, `back 2s` or the name of a bookmark.
pub(super) fn parse_go_target(text: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
    // Bookmarks come first, because a name such as `5` or `back 2s` can look like a time.
    let is_bookmark = scope
        .history_position
        .bookmarks
        .iter()
        .any(|(name, _)| name == text);
    if is_bookmark {
        return Ok(Action::GoToBookmark(text.to_owned()));
    }

    let target = require_argument(text.strip_prefix("to ").unwrap_or(text))?;
    let start = VirtualTime::default();

    // `back 2s`
    if let Some(time) = target.strip_prefix("back ")
        && let Some(step_back) = parse_time(time, DefaultTimeUnit::Seconds)
    {
        let elapsed = scope.cluster.now.since(start).saturating_sub(step_back);
        return Ok(Action::GoTo(start.after(elapsed)));
    }

    // `2`, `1.5s` or `300ms`. Anything else but a number is the name of a bookmark.
    match parse_time(target, DefaultTimeUnit::Seconds) {
        Some(elapsed) => Ok(Action::GoTo(start.after(elapsed))),
        None if target.parse::<f64>().is_ok() => Err(format!("`{target}` is not a time")),
        None => Ok(Action::GoToBookmark(target.to_owned())),
    }
}

/// Parses a speed such as `auto`, `1/50`, `2` or `2x`.
pub(super) fn parse_speed_argument(text: &str) -> Result<Action, String> {
    let error = match parse_speed(text) {
        Ok(speed) => return Ok(Action::SetSpeed(speed)),
        Err(error) => error,
    };

    // Retry without a multiplication sign. Keep the first error, which quotes what was typed.
    let factor = text.trim_matches(['x', '×', ' ']);
    parse_speed(factor).map(Action::SetSpeed).map_err(|_| error)
}

/// Parses the name of a new bookmark, e.g. `before-crash`.
pub(super) fn parse_bookmark_name(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    require_argument(text).map(|name| Action::Bookmark(name.to_owned()))
}

pub(super) fn suggest_bookmarks(scope: &CommandScope<'_>) -> Vec<Completion> {
    let bookmarks = scope.history_position.bookmarks.iter();
    bookmarks
        .map(|(name, time)| Completion::new(name, format!("at {time} s")))
        .collect()
}

/// Parses the name of the branch to switch to, e.g. `main`.
pub(super) fn parse_branch_to_show(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    require_argument(text).map(|name| Action::Branch(name.to_owned()))
}

/// Parses the name of the branch to compare the current one with, e.g. `main`.
pub(super) fn parse_branch_to_compare(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    require_argument(text).map(|name| Action::Compare(name.to_owned()))
}

/// Suggests all branches except the current one.
pub(super) fn suggest_other_branches(scope: &CommandScope<'_>) -> Vec<Completion> {
    let branches = scope.history_position.branches.iter();
    branches
        .filter(|branch| branch.id != scope.history_position.branch)
        .map(|branch| Completion::new(branch.id.to_string(), branch.words()))
        .collect()
}

pub(super) fn suggest_branches(scope: &CommandScope<'_>) -> Vec<Completion> {
    let branches = scope.history_position.branches.iter();
    branches
        .map(|branch| Completion::new(branch.id.to_string(), branch.words()))
        .collect()
}
