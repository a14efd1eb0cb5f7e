//! The keys of the message list. They match those that act on servers on the main screen.

use raft_simulator::playground::{MessageView, Whereabouts};

use super::{ENTER, ESC, always_applies, main_row, mode_row, up_down_row};
use crate::input::keymap::{Key, KeyGroup, Mode, Row};
use crate::state::action::{Action, MessageVerb};
use crate::state::frame::FrameInput;
use crate::state::view::Overlay;

pub(super) fn rows() -> Vec<Row> {
    // The key bar shows a verb only while it applies to the selection, so each adds its own hint.
    let verb_row = |keys: &'static [Key], verb, label, description| {
        let row = Row {
            mode: Mode::Messages,
            ..main_row(KeyGroup::Rest, label, description)
        };
        row.bind(keys, Action::OnMessage(verb), "")
    };

    vec![
        up_down_row(Mode::Messages, "choose").with_description("select a message"),
        verb_row(&[Key::Char('g')], MessageVerb::Deliver, "g", "do now")
            .with_description("deliver it now, or run the selected event")
            .with_bar_hint(0, "g", "do now", has_selected_row),
        verb_row(&[Key::Char('x')], MessageVerb::Drop, "x", "drop")
            .with_description("drop it")
            .with_bar_hint(0, "x", "drop", has_selected_message),
        verb_row(&[Key::Char('f')], MessageVerb::Hold, "f", "hold")
            .with_description("hold it back")
            .with_bar_hint(0, "f", "hold", is_selected_message_on_the_wire),
        verb_row(&[Key::Char('r')], MessageVerb::Release, "r", "release")
            .with_description("release a held message")
            .with_bar_hint(0, "r", "release", is_selected_message_held),
        verb_row(&[Key::Char('d')], MessageVerb::Duplicate, "d", "duplicate")
            .with_description("duplicate it")
            .with_bar_hint(1, "d", "duplicate", has_selected_message),
        ranked_row(2, "Enter", "why")
            .with_description("explain it")
            .bind(&[ENTER], Action::WhyChosen, ""),
        ranked_row(3, "1-9", "only one server")
            .with_description("list only that server's messages")
            .bind_digits(Action::ListOnly),
        ranked_row(4, "h", "heartbeats")
            .with_description("show or hide heartbeats")
            .bind(&[Key::Char('h')], Action::FoldMessages, ""),
        ranked_row(2, "u", "undo")
            .with_description("undo your last action")
            .bind(&[Key::Char('u')], Action::Undo, "")
            .bind(&[Key::Char('U')], Action::Redo, ""),
        ranked_row(2, "M", "manual on, off")
            .with_description("start or stop choosing each event by hand")
            .bind(&[Key::Char('M')], Action::ToggleManual, ""),
        mode_row(Mode::Messages, "Esc", "back").bind(
            &[ESC, Key::Char('m'), Key::Char('q'), Key::Char(' ')],
            Action::Back,
            "",
        ),
    ]
}

/// Returns a row whose key bar hint has this rank. Hints with a higher rank are dropped earlier.
fn ranked_row(rank: u8, label: &'static str, description: &'static str) -> Row {
    let row = Row {
        mode: Mode::Messages,
        ..main_row(KeyGroup::Rest, label, description)
    };
    row.with_bar_hint(rank, label, description, always_applies)
}

/// True if the message list is open and not empty, so that a message or an event is selected.
fn has_selected_row(input: &FrameInput<'_>) -> bool {
    match &input.view.overlay {
        Some(Overlay::Messages(message_list)) => !message_list.rows(input.cluster).is_empty(),
        Some(_) | None => false,
    }
}

/// Returns true if a message is selected and satisfies `predicate`.
fn selected_message_matches(input: &FrameInput<'_>, predicate: fn(&MessageView) -> bool) -> bool {
    match &input.view.overlay {
        Some(Overlay::Messages(message_list)) => message_list.message(input.cluster).is_some_and(predicate),
        Some(_) | None => false,
    }
}

fn has_selected_message(input: &FrameInput<'_>) -> bool {
    selected_message_matches(input, |_| true)
}

fn is_selected_message_on_the_wire(input: &FrameInput<'_>) -> bool {
    selected_message_matches(input, |message| message.whereabouts == Whereabouts::OnTheWire)
}

fn is_selected_message_held(input: &FrameInput<'_>) -> bool {
    selected_message_matches(input, |message| {
        matches!(message.whereabouts, Whereabouts::Held { .. })
    })
}
