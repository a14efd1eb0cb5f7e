//! The keys that edit the logs at the cursor, and that ask what can happen there.

use super::{mode_row, with_lowest_priority};
use crate::cluster::story::TimeDirection;
use crate::input::keymap::{Key, Mode, Row};
use crate::state::action::{Action, LogEdit, Outcome};

pub(super) fn rows() -> Vec<Row> {
    let question_row = |label, description, keys, outcome| {
        mode_row(Mode::Point, label, description).bind(keys, Action::PossibleHere(outcome), "")
    };
    // The border of the logs pane also shows the editing keys, so the key bar can drop them first.
    let edit_row = |label, description, keys, edit| {
        let row = mode_row(Mode::Point, label, description);
        with_lowest_priority(row).bind(keys, Action::EditLogs(edit), "")
    };

    vec![
        question_row("L", "lost?", &[Key::Char('L')], Outcome::Lost)
            .with_description("ask if the entry can be lost"),
        question_row("C", "committed?", &[Key::Char('C')], Outcome::Committed)
            .with_description("ask if the entry can be committed"),
        question_row("W", "wins?", &[Key::Char('W')], Outcome::Leads)
            .with_description("ask if the server can win the next election"),
        edit_row(
            "+",
            "term up",
            &[Key::Char('+'), Key::Char('=')],
            LogEdit::Term(TimeDirection::Forward),
        )
        .with_description("raise the term of the entry or server"),
        edit_row("-", "down", &[Key::Char('-')], LogEdit::Term(TimeDirection::Back))
            .with_description("lower that term"),
        edit_row("a", "add", &[Key::Char('a')], LogEdit::Append).with_description("append an entry"),
        edit_row("d", "delete", &[Key::Char('d')], LogEdit::Delete)
            .with_description("delete the entry and all later ones"),
        edit_row("c", "commit", &[Key::Char('c')], LogEdit::Commit)
            .with_description("set the commit index to this entry"),
        with_lowest_priority(mode_row(Mode::Point, "u", "undo"))
            .with_description("undo your last edit")
            .bind(&[Key::Char('u')], Action::Undo, "")
            .bind(&[Key::Char('U')], Action::Redo, ""),
    ]
}
