//! The keys that edit the logs at the cursor, and that ask what can happen there.

use super::{over, rare};
use crate::cluster::story::Step;
use crate::input::keymap::{Key, Mode, Row};
use crate::state::action::{Action, LogEdit, Outcome};

pub(super) fn rows() -> Vec<Row> {
    let ask = |name, what, keys, outcome| {
        over(Mode::Point, name, what).key(keys, Action::PossibleHere(outcome), "")
    };
    // The frame of the logs names these keys, too.
    let edit =
        |name, what, keys, edit| rare(over(Mode::Point, name, what)).key(keys, Action::EditLogs(edit), "");
    vec![
        ask("L", "lost?", &[Key::Char('L')], Outcome::Lost).means("ask if the entry can be lost"),
        ask("C", "committed?", &[Key::Char('C')], Outcome::Committed)
            .means("ask if the entry can be committed"),
        ask("W", "wins?", &[Key::Char('W')], Outcome::Leads)
            .means("ask if the server can win the next election"),
        edit(
            "+",
            "term up",
            &[Key::Char('+'), Key::Char('=')],
            LogEdit::Term(Step::Forward),
        )
        .means("raise the term of the entry or server"),
        edit("-", "down", &[Key::Char('-')], LogEdit::Term(Step::Back)).means("lower that term"),
        edit("a", "add", &[Key::Char('a')], LogEdit::Append).means("append an entry"),
        edit("d", "delete", &[Key::Char('d')], LogEdit::Delete).means("delete the entry and all later ones"),
        edit("c", "commit", &[Key::Char('c')], LogEdit::Commit).means("set the commit index to this entry"),
    ]
}
