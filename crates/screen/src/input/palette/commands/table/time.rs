//! Commands for moving through time, and for the speed.

use raft_play_files::language::{WaitCommand, reject_arguments, require_argument};

use super::super::complete::suggest_speeds;
use super::super::time::{
    parse_bookmark_name, parse_branch_to_compare, parse_branch_to_show, parse_go_target,
    parse_speed_argument, suggest_bookmarks, suggest_branches, suggest_other_branches,
};
use super::super::{PaletteCommand, action_command};
use crate::cluster::story::TimeDirection;
use crate::state::action::{Action, DialogKind};

pub(super) fn commands() -> Vec<PaletteCommand> {
    let mut commands = navigation_commands();
    commands.extend(history_commands());
    commands.extend(speed_commands());
    commands
}

/// Returns the commands that run time, stop it, or move to another moment.
fn navigation_commands() -> Vec<PaletteCommand> {
    vec![
        action_command("run", "run", "let time run", |text, _| {
            reject_arguments(text, Action::Run)
        }),
        action_command("pause", "pause", "stop time", |text, _| {
            reject_arguments(text, Action::Pause)
        }),
        action_command("next", "next", "go to the next event", |text, _| {
            reject_arguments(text, Action::NextLine)
        }),
        action_command("previous", "previous", "go to the previous event", |text, _| {
            reject_arguments(text, Action::PreviousLine)
        })
        .with_aliases(&["back"]),
        action_command(
            "next-row",
            "next-row",
            "go to the next row of the Story",
            |text, _| reject_arguments(text, Action::ToRow(TimeDirection::Forward)),
        ),
        action_command(
            "previous-row",
            "previous-row",
            "go to the previous row of the Story",
            |text, _| reject_arguments(text, Action::ToRow(TimeDirection::Back)),
        ),
        action_command(
            "previous-mark",
            "previous-mark",
            "go to the previous mark",
            |text, _| reject_arguments(text, Action::ToMark(TimeDirection::Back)),
        ),
        action_command("next-mark", "next-mark", "go to the next mark", |text, _| {
            reject_arguments(text, Action::ToMark(TimeDirection::Forward))
        }),
        action_command("home", "home", "go to the beginning", |text, _| {
            reject_arguments(text, Action::Home)
        })
        .with_aliases(&["reset"]),
        action_command("end", "end", "go to the end", |text, _| {
            reject_arguments(text, Action::End)
        }),
        action_command(
            "go",
            "go TIME",
            "go to a time or a bookmark, or back by a time",
            parse_go_target,
        )
        .with_syntax("go [back] TIME|BOOKMARK")
        .with_example("go back 2s")
        .with_completions(suggest_bookmarks),
        action_command(
            "bookmark",
            "bookmark NAME",
            "name this moment, to return to it",
            parse_bookmark_name,
        )
        .with_example("bookmark before-crash"),
        action_command(
            "until",
            "until CONDITION",
            "let time run until a condition is met",
            |text, scope| {
                WaitCommand::parse_until(require_argument(text)?, &scope.parse_context()).map(Action::Wait)
            },
        )
        .with_example("until entry x=1 committed"),
        action_command("wait", "wait TIME", "let some time pass", |text, _| {
            WaitCommand::parse_wait(require_argument(text)?).map(Action::Wait)
        })
        .with_example("wait 300ms"),
    ]
}

/// Returns the commands for undo and for branches.
fn history_commands() -> Vec<PaletteCommand> {
    vec![
        action_command("undo", "undo", "undo the last action", |text, _| {
            reject_arguments(text, Action::Undo)
        }),
        action_command("redo", "redo", "redo the last undone action", |text, _| {
            reject_arguments(text, Action::Redo)
        }),
        action_command(
            "branch",
            "branch NAME",
            "show another branch, at its end",
            parse_branch_to_show,
        )
        .with_example("branch main")
        .with_completions(suggest_branches),
        action_command(
            "compare",
            "compare BRANCH",
            "compare this branch with another one",
            parse_branch_to_compare,
        )
        .with_example("compare main")
        .with_completions(suggest_other_branches),
        action_command("branches", "branches", "list the branches", |text, _| {
            reject_arguments(text, Action::Ask(DialogKind::Palette("branch ")))
        }),
    ]
}

fn speed_commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "speed",
            "speed SPEED",
            "set the speed of the simulated time",
            |text, _| parse_speed_argument(text),
        )
        .with_syntax("speed FACTOR|auto|max")
        .with_example("speed 1/50")
        .with_completions(suggest_speeds),
        action_command("slower", "slower", "slow down by one step", |text, _| {
            reject_arguments(text, Action::Slower)
        }),
        action_command("faster", "faster", "speed up by one step", |text, _| {
            reject_arguments(text, Action::Faster)
        }),
    ]
}
