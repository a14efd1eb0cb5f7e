//! Explains a refused line, with advice that fits the open cluster and its task.

use raft_play_files::teaching::homework::permit::AttemptedCommands;
use raft_simulator::playground::Command;

use crate::input::palette::{self, CommandPlace, CommandScope};
use crate::state::action::Action;
use crate::workspace::Workspace;

/// Returns `problem`, the error for the line `typed`, with advice on what to type instead.
pub(crate) fn explain_refused_line(cx: &Workspace, typed: &str, problem: &str) -> String {
    explain_refused_line_in_scope(cx, cx.command_scope(), typed, problem, |_| true)
}

/// Like [`explain_refused_line`], for a host with its own `scope`. `host_supports` is false for an
/// action that the host can't execute, as the prompt can't change the theme.
pub(crate) fn explain_refused_line_in_scope(
    cx: &Workspace,
    scope: CommandScope<'_>,
    typed: &str,
    problem: &str,
    host_supports: impl Fn(&Action) -> bool,
) -> String {
    let is_in_task = cx.view.assignment.is_some();
    let supports = |_: &str, action: &Action| match action {
        Action::Grade | Action::Answer(..) | Action::Student(_) | Action::HandIn => is_in_task,
        // A task keeps its settings, and `possible` would solve it.
        Action::Reseed(_) | Action::Figure2(_) | Action::Possible(_) => !is_in_task,
        _ => host_supports(action),
    };
    let permits = |commands: &[Command]| {
        let attempt = AttemptedCommands { verb: None, commands };
        let used_count = cx.run.commands().len();
        cx.files.check_commands_permitted(attempt, used_count).is_ok()
    };

    let place = CommandPlace {
        scope,
        supports: &supports,
        permits: &permits,
    };
    palette::explain_refusal(typed, problem, &place)
}
