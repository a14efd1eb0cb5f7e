//! Commands for moving through time, and for the speed.

use raft_play_files::__private::language::{WaitCommand, bare, required};

use super::super::complete::speeds;
use super::super::time::{bookmark, bookmarks, branch, branches, compare, go, other_branches, speed};
use super::super::{PaletteCommand, intent, word};
use crate::cluster::story::Step;
use crate::state::action::{Action, Question};
use crate::state::intent::PaletteIntent;

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        word("run", "run", "let time run", |text, _| bare(text, Action::Run)),
        word("pause", "pause", "stop time", |text, _| bare(text, Action::Pause)),
        word("next", "next", "go to the next event", |text, _| {
            bare(text, Action::NextLine)
        }),
        word("previous", "previous", "go to the previous event", |text, _| {
            bare(text, Action::PreviousLine)
        })
        .or(&["back"]),
        intent(
            "next-row",
            "next-row",
            "go to the next row of the Story",
            |text, _| bare(text, PaletteIntent::Row(Step::Forward)),
        ),
        intent(
            "previous-row",
            "previous-row",
            "go to the previous row of the Story",
            |text, _| bare(text, PaletteIntent::Row(Step::Back)),
        ),
        word(
            "previous-mark",
            "previous-mark",
            "go to the previous mark",
            |text, _| bare(text, Action::ToMark(Step::Back)),
        ),
        word("next-mark", "next-mark", "go to the next mark", |text, _| {
            bare(text, Action::ToMark(Step::Forward))
        }),
        word("home", "home", "go to the beginning", |text, _| {
            bare(text, Action::Home)
        })
        .or(&["reset"]),
        word("end", "end", "go to the end", |text, _| bare(text, Action::End)),
        word(
            "go",
            "go TIME",
            "go to a time or a bookmark, or back by a time",
            go,
        )
        .in_full("go [back] TIME|BOOKMARK")
        .like("go back 2s")
        .with(bookmarks),
        word(
            "bookmark",
            "bookmark NAME",
            "name this moment, to return to it",
            bookmark,
        )
        .like("bookmark before-crash"),
        intent(
            "until",
            "until CONDITION",
            "let time run until a condition is met",
            |text, scope| WaitCommand::until(required(text)?, &scope.context()).map(PaletteIntent::Wait),
        )
        .like("until entry x=1 committed"),
        intent("wait", "wait TIME", "let some time pass", |text, _| {
            WaitCommand::time(required(text)?).map(PaletteIntent::Wait)
        })
        .like("wait 300ms"),
        word("undo", "undo", "undo the last action", |text, _| {
            bare(text, Action::Undo)
        }),
        word("redo", "redo", "redo the last undone action", |text, _| {
            bare(text, Action::Redo)
        }),
        word("branch", "branch NAME", "show another branch, at its end", branch)
            .like("branch main")
            .with(branches),
        word(
            "compare",
            "compare BRANCH",
            "compare this branch with another one",
            compare,
        )
        .like("compare main")
        .with(other_branches),
        word("branches", "branches", "list the branches", |text, _| {
            bare(text, Action::Ask(Question::Palette("branch ")))
        }),
        word(
            "speed",
            "speed SPEED",
            "set the speed of the simulated time",
            |text, _| speed(text),
        )
        .in_full("speed FACTOR|auto|max")
        .like("speed 1/50")
        .with(speeds),
        word("slower", "slower", "slow down by one step", |text, _| {
            bare(text, Action::Slower)
        }),
        word("faster", "faster", "speed up by one step", |text, _| {
            bare(text, Action::Faster)
        }),
    ]
}
