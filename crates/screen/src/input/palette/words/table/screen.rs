//! View commands.

use super::super::complete::{lectures, motions, tabs, themes, views};
use super::super::form::{bare, one_of, required};
use super::super::screen::{filter, motion, notes, status, tab, theme, why, zoom};
use super::super::{STATUS, Word, intent, word};
use crate::cluster::story::Step;
use crate::state::action::{Action, Question};

pub(super) fn words() -> Vec<Word> {
    vec![
        word("why", "why", "explain the last event; “why 3” explains S3", why),
        intent(
            STATUS,
            STATUS,
            "show the role, term and log of each server",
            status,
        ),
        word(
            "point",
            "point",
            "select an entry or server with arrows, to explain it",
            |text, _| bare(text, Action::Ask(Question::Point)),
        ),
        word(
            "filter",
            "filter",
            "show only some events: filter S3 commit",
            filter,
        ),
        word(
            "presenter",
            "presenter",
            "presenter mode: large, for a lecture hall",
            |text, _| bare(text, Action::TogglePresenter),
        ),
        word(
            "lecture",
            "lecture NAME",
            "begin a lecture: raft-basics, or election,figure-8",
            |text, _| required(text).map(|name| Action::Lecture(name.to_owned())),
        )
        .with(lectures),
        word(
            "fields",
            "fields",
            "names and values as in Figure 2: currentTerm, …",
            |text, _| bare(text, Action::ToggleFields),
        ),
        word(
            "zoom",
            "zoom VIEW",
            "enlarge a view: cluster, story, logs, inspector",
            zoom,
        )
        .with(views),
        word(
            "tab",
            "tab",
            "next tab of the inspector; or a name: branches",
            tab,
        )
        .with(tabs),
        word(
            "scroll",
            "scroll WAY",
            "scroll the logs or the disk “back” or “on”",
            |text, _| {
                one_of(
                    text,
                    &[
                        ("back", Action::Scroll(Step::Back)),
                        ("on", Action::Scroll(Step::Forward)),
                    ],
                )
            },
        ),
        word(
            "notes",
            "notes WAY",
            "go “on” or “back” a note; “hide” or “show” them",
            notes,
        ),
        word(
            "motion",
            "motion HOW",
            "movement of messages: smooth, reduced",
            motion,
        )
        .with(motions),
        word("theme", "theme NAME", "dark, light, high-contrast, mono", theme).with(themes),
    ]
}
