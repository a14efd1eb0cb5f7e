//! Explains a refused line, with advice that fits the open cluster and its task.

use raft_play_files::teaching::homework::permit::AttemptedCommands;
use raft_simulator::playground::Command;

use crate::cluster::session::Playable;
use crate::input::palette::{self, CommandPlace};
use crate::state::action::Action;
use crate::workspace::Workspace;

/// Returns `problem`, the error for the line `typed`, with advice on what to type instead.
///
/// `host_supports` is false for an action that the host can't execute, as the prompt can't zoom.
pub(crate) fn explain_refused_line<W: Playable>(
    cx: &Workspace<W>,
    typed: &str,
    problem: &str,
    host_supports: impl Fn(&Action) -> bool,
) -> String {
    let supports = |_: &str, action: &Action| {
        let needs_task = matches!(
            action,
            Action::Grade | Action::Answer(..) | Action::Student(_) | Action::HandIn
        );
        host_supports(action) && (!needs_task || cx.view.assignment.is_some())
    };
    let permits = |commands: &[Command]| {
        let attempt = AttemptedCommands { verb: None, commands };
        let used_count = cx.session.commands().len();
        cx.files.check_commands_permitted(attempt, used_count).is_ok()
    };

    let place = CommandPlace {
        scope: cx.command_scope(),
        supports: &supports,
        permits: &permits,
    };
    palette::explain_refusal(typed, problem, &place)
}
