//! The keys of the message list. They match those that act on servers on the main screen.

use raft_simulator::playground::{MessageView, Whereabouts};

use super::{ENTER, ESC, always, over, row, walked};
use crate::input::keymap::{Key, KeyGroup, Mode, Row};
use crate::state::action::{Action, MessageVerb};
use crate::state::view::{Overlay, PaneInput};

pub(super) fn rows() -> Vec<Row> {
    let verb = |key: &'static [Key], verb, keys, what| {
        let row = Row {
            mode: Mode::Messages,
            ..row(KeyGroup::Rest, keys, what)
        };
        row.key(key, Action::OnMessage(verb), "")
    };
    vec![
        walked(Mode::Messages, "choose").means("select a message"),
        verb(&[Key::Char('g')], MessageVerb::Deliver, "g", "do now")
            .means("deliver it now, or run the selected event")
            .bar(0, "g", "do now", something_is_chosen),
        verb(&[Key::Char('x')], MessageVerb::Drop, "x", "drop")
            .means("drop it")
            .bar(0, "x", "drop", a_message_is_chosen),
        verb(&[Key::Char('f')], MessageVerb::Hold, "f", "hold")
            .means("hold it back")
            .bar(0, "f", "hold", a_flying_one_is_chosen),
        verb(&[Key::Char('r')], MessageVerb::Release, "r", "release")
            .means("release a held message")
            .bar(0, "r", "release", a_held_one_is_chosen),
        verb(&[Key::Char('d')], MessageVerb::Duplicate, "d", "duplicate")
            .means("duplicate it")
            .bar(1, "d", "duplicate", a_message_is_chosen),
        over_later(2, "Enter", "why")
            .means("explain it")
            .key(&[ENTER], Action::WhyChosen, ""),
        over_later(3, "1-9", "only one server")
            .means("list only that server's messages")
            .node(Action::ListOnly),
        over_later(4, "h", "heartbeats")
            .means("show or hide heartbeats")
            .key(&[Key::Char('h')], Action::FoldMessages, ""),
        over_later(2, "u", "undo")
            .means("undo your last action")
            .key(&[Key::Char('u')], Action::Undo, "")
            .key(&[Key::Char('U')], Action::Redo, ""),
        over_later(2, "M", "manual on, off")
            .means("start or stop choosing each event by hand")
            .key(&[Key::Char('M')], Action::ToggleManual, ""),
        over(Mode::Messages, "Esc", "back").key(
            &[ESC, Key::Char('m'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
    ]
}

/// Returns a row whose hint in the key bar has a low priority.
fn over_later(rank: u8, keys: &'static str, what: &'static str) -> Row {
    let row = Row {
        mode: Mode::Messages,
        ..row(KeyGroup::Rest, keys, what)
    };
    row.bar(rank, keys, what, always)
}

fn something_is_chosen(input: &PaneInput<'_>) -> bool {
    match &input.view.overlay {
        Some(Overlay::Messages(hand)) => !hand.rows(input.snapshot).is_empty(),
        Some(_) | None => false,
    }
}

/// Returns true if a message is selected and satisfies `wanted`.
fn chosen_is(input: &PaneInput<'_>, wanted: fn(&MessageView) -> bool) -> bool {
    match &input.view.overlay {
        Some(Overlay::Messages(hand)) => hand.message(input.snapshot).is_some_and(wanted),
        Some(_) | None => false,
    }
}

fn a_message_is_chosen(input: &PaneInput<'_>) -> bool {
    chosen_is(input, |_| true)
}

fn a_flying_one_is_chosen(input: &PaneInput<'_>) -> bool {
    chosen_is(input, |message| message.whereabouts == Whereabouts::OnTheWire)
}

fn a_held_one_is_chosen(input: &PaneInput<'_>) -> bool {
    chosen_is(input, |message| {
        matches!(message.whereabouts, Whereabouts::Held { .. })
    })
}
