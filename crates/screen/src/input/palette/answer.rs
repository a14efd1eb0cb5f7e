//! Feedback on a typed line: its canonical form, or the command that a newcomer may have meant.

use raft_play_files::language::{CanonicalLine, split_command_and_arguments};
use raft_play_syntax::spelling::normalize_name;
use raft_simulator::playground::NodeView;

use super::commands::PaletteCommand;
use super::lookup::identify_command;
use super::{
    CommandScope, ResolvedPaletteLine, needs_full_screen, resolve_and_complete_line, split_command_line,
};
use crate::state::view::PaletteRow;

/// The remarks to show after a typed line has run, depending on its outcome.
#[derive(Debug, Default)]
pub(crate) struct CommandFeedback {
    /// The remark if the command succeeds.
    pub(crate) on_success: Option<String>,
    /// The remark if the command is refused.
    pub(crate) on_refusal: Option<String>,
}

/// Returns the feedback for a line that is about to run, e.g. `That was :restart 2` for `revive 2`.
pub(crate) fn prepare_command_feedback(typed: &str, scope: &CommandScope<'_>) -> CommandFeedback {
    let Ok((command, line)) = identify_command(typed, scope) else {
        return CommandFeedback::default();
    };
    let ResolvedPaletteLine::Runnable(row, _) = resolve_and_complete_line(typed, scope) else {
        return CommandFeedback::default();
    };

    let mut success_remark = explain_surprising_effect(&normalize_first_word(typed), &line, scope);
    if success_remark.is_none() && is_reworded(command, &line, scope) {
        let colon = scope.command_prefix;
        success_remark = Some(format!("That was {colon}{}", line_to_show(command, &row)));
    }

    CommandFeedback {
        on_success: success_remark,
        on_refusal: suggest_crash_before_restart(&line, scope),
    }
}

/// Returns e.g. `:crash 2 stops it first` if the line restarts a server that is running.
///
/// In other programs, a restart stops a running server first. Here it is refused.
fn suggest_crash_before_restart(line: &CanonicalLine, scope: &CommandScope<'_>) -> Option<String> {
    if line.name != "restart" {
        return None;
    }

    let id = scope.parse_server(&line.arguments).ok()?;
    let is_running = scope.cluster.node(id).is_some_and(NodeView::is_up);
    let colon = scope.command_prefix;
    is_running.then(|| format!("{colon}crash {} stops it first", scope.format_server_argument(id)))
}

/// Describes what Enter would do at the prompt, e.g. `run: let time run` for the synonym `play`.
///
/// Returns `None` if the line is invalid, or if it does exactly what it says.
pub(crate) fn preview_surprising_line(typed: &str, scope: &CommandScope<'_>) -> Option<String> {
    let (command, line) = identify_command(typed, scope).ok()?;
    let ResolvedPaletteLine::Runnable(row, _) = resolve_and_complete_line(typed, scope) else {
        return None;
    };

    if needs_full_screen(command.name) {
        return Some(format!("{} needs the full screen", command.name));
    }

    let first_word = normalize_first_word(typed);
    let is_name_or_alias = first_word == command.name || command.aliases.contains(&first_word.as_str());
    let (_, resolved_arguments) = split_command_line(&row.words);
    let has_implicit_server = line.arguments.is_empty() && scope.parse_server(resolved_arguments).is_ok();
    let is_surprising = !is_name_or_alias
        || is_reworded(command, &line, scope)
        || has_implicit_server
        || explain_surprising_effect(&first_word, &line, scope).is_some();

    is_surprising.then(|| format!("{}: {}", line_to_show(command, &row), row.explanation))
}

/// Returns the first word of a line in lower case and without hyphens.
fn normalize_first_word(typed: &str) -> String {
    let (first_word, _) = split_command_and_arguments(typed);
    normalize_name(first_word)
}

/// True if the user has typed a synonym, or arguments that are not in their canonical form.
fn is_reworded(command: &PaletteCommand, line: &CanonicalLine, scope: &CommandScope<'_>) -> bool {
    line.is_translated
        || command
            .canonical_line_if_different(&line.arguments, scope)
            .is_some()
}

/// Returns the row's command line. If that is a usage text with placeholders, returns the name.
fn line_to_show<'a>(command: &PaletteCommand, row: &'a PaletteRow) -> &'a str {
    if row.words == command.usage {
        command.name
    } else {
        &row.words
    }
}

/// Explains what a line has done if it means something else in other programs.
///
/// Returns e.g. `That went back to the beginning. :nodes 5 begins a new cluster` for `reset`.
fn explain_surprising_effect(
    first_word: &str,
    line: &CanonicalLine,
    scope: &CommandScope<'_>,
) -> Option<String> {
    let arguments = line.arguments.as_str();
    let colon = scope.command_prefix;
    match line.name {
        "home" if first_word == "reset" => Some(format!(
            "That went back to the beginning. {colon}nodes 5 begins a new cluster"
        )),
        "wait" if arguments.parse::<f64>().is_ok() => Some(format!(
            "That waited for {arguments} seconds. For milliseconds, type {colon}wait {arguments}ms"
        )),
        _ => None,
    }
}
