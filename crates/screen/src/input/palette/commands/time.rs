//! Parsers for times and branches.

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{WaitCommand, required};

use crate::cluster::speed::parse_speed;
use crate::input::palette::CommandScope;
use crate::state::action::Action;

/// The latest time that can be entered, in seconds.
const LONGEST: f64 = 1e9;

pub(super) fn go(text: &str, scope: &CommandScope<'_>) -> Result<Action, String> {
    let is_bookmark = scope.journey.bookmarks.iter().any(|(name, _)| name == text);
    let text = required(text.strip_prefix("to ").filter(|_| !is_bookmark).unwrap_or(text))?;

    let start = VirtualTime::default();
    let time = |text: &str| match WaitCommand::time(text) {
        Ok(WaitCommand::For(time)) if !is_bookmark => Some(time),
        Ok(_) | Err(_) => None,
    };
    if let Some(time) = text.strip_prefix("back ").and_then(time) {
        let since = scope.cluster.now.since(start).saturating_sub(time);
        return Ok(Action::GoTo(start.after(since)));
    }
    if let Some(since) = time(text).filter(|_| text.ends_with("ms")) {
        return Ok(Action::GoTo(start.after(since)));
    }

    match text.trim_end_matches('s').trim_end().parse::<f64>() {
        Ok(seconds) if (0.0..=LONGEST).contains(&seconds) => {
            let since = std::time::Duration::from_secs_f64(seconds);
            Ok(Action::GoTo(start.after(since)))
        }
        Ok(_) => Err(format!("`{text}` is not a time")),
        Err(_) => Ok(Action::GoToBookmark(text.to_owned())),
    }
}

/// Parses a speed. `2x` is `2`.
pub(super) fn speed(text: &str) -> Result<Action, String> {
    let factor = || parse_speed(text.trim_matches(['x', '×', ' ']));
    let speed = parse_speed(text).or_else(|error| factor().map_err(|_| error));
    speed.map(Action::SetSpeed)
}

pub(super) fn bookmark(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    required(text).map(|name| Action::Bookmark(name.to_owned()))
}

pub(super) fn bookmarks(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let bookmarks = scope.journey.bookmarks.iter();
    bookmarks
        .map(|(name, at)| (name.clone(), format!("at {at} s")))
        .collect()
}

pub(super) fn branch(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    required(text).map(|name| Action::Branch(name.to_owned()))
}

pub(super) fn compare(text: &str, _: &CommandScope<'_>) -> Result<Action, String> {
    required(text).map(|name| Action::Compare(name.to_owned()))
}

/// Returns all branches except the current one.
pub(super) fn other_branches(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let others = scope.journey.branches.iter();
    others
        .filter(|row| row.id != scope.journey.branch)
        .map(|row| (row.id.to_string(), row.words()))
        .collect()
}

pub(super) fn branches(scope: &CommandScope<'_>) -> Vec<(String, String)> {
    let branches = scope.journey.branches.iter();
    branches.map(|row| (row.id.to_string(), row.words())).collect()
}
