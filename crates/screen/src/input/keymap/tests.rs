use std::collections::BTreeSet;

use raft_simulator::playground::Command;

use super::*;
use crate::input::palette::action_in;
use crate::testing::{Keyboard, key};

const MODES: [Mode; 16] = [
    Mode::Main,
    Mode::Help,
    Mode::Why,
    Mode::Palette,
    Mode::Propose,
    Mode::Filter,
    Mode::Messages,
    Mode::Task,
    Mode::Compare,
    Mode::Links,
    Mode::Sliders,
    Mode::Point,
    Mode::Partition,
    Mode::Link,
    Mode::Open,
    Mode::Save,
];

#[test]
fn no_key_stands_twice() {
    for mode in MODES {
        let mut seen = BTreeSet::new();
        let everywhere = table::everywhere().iter();
        for key in bindings(mode).chain(everywhere).flat_map(|binding| binding.keys) {
            assert!(seen.insert(key.label()), "{mode:?}: {} stands twice", key.label());
        }
    }
}

#[test]
fn every_row_does_something_and_every_mode_has_a_way_out() {
    for row in rows() {
        assert!(!row.bindings.is_empty(), "{}", row.what);
    }
    for mode in MODES {
        assert_eq!(action(mode, key("Esc")), Some(Action::Back), "{mode:?}");
    }
}

#[test]
fn every_key_of_the_main_screen_is_reached_by_its_words() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("1");
    let context = keyboard.app.scope();
    let mut without = Vec::new();
    for binding in bindings(Mode::Main) {
        match &binding.effect {
            // Space is a toggle, so it corresponds to two commands.
            Effect::Does(Action::ToggleRun) => {
                assert_eq!(action_in("run", &context), Ok(Action::Run));
                assert_eq!(action_in("pause", &context), Ok(Action::Pause));
            }
            Effect::Does(expected) if !binding.words.is_empty() => {
                assert_eq!(
                    action_in(binding.words, &context).as_ref(),
                    Ok(expected),
                    "{}",
                    binding.words
                );
            }
            Effect::Does(_) | Effect::WithNode(_) => without.push(binding.keys[0].label()),
        }
    }
    assert_eq!(without, ["1-9", "Esc"], "only these mean nothing in words");
}

#[test]
fn words_name_one_key_each() {
    let mut seen = BTreeSet::new();
    for binding in bindings(Mode::Main).filter(|binding| !binding.words.is_empty()) {
        assert!(seen.insert(binding.words), "{}", binding.words);
    }
}

#[test]
fn the_help_shows_every_key_it_stands_for() {
    for row in rows().iter().filter(|row| row.mode == Mode::Main) {
        let shown: BTreeSet<_> = row.keys.split(' ').collect();
        let first = |binding: &Binding| binding.keys[0].label();
        for binding in &row.bindings {
            let label = first(binding);
            let is_shown = shown.contains(label.as_str()) || shown.contains(format!("{label}4").as_str());
            assert!(is_shown, "{label} is missing in `{}`", row.keys);
        }
    }
}

#[test]
fn the_help_has_one_key_in_a_row_that_fits_a_small_screen() {
    for row in rows().iter().filter(|row| row.mode == Mode::Main) {
        assert_eq!(row.bindings.len(), 1, "{}", row.keys);
        assert!(row.what.width() <= 30, "{} {}", row.keys, row.what);
    }
}

#[test]
fn alt_gr_is_in_the_character_already() {
    let event = |code, modifiers| KeyPress { code, modifiers };
    let alt_gr = event(KeyCode::Char('|'), Modifiers::ALT_GR);
    assert_eq!(action(Mode::Partition, alt_gr), Some(Action::NewGroup));
    let alt = event(KeyCode::Char('c'), Modifiers::ALT);
    assert_eq!(action(Mode::Main, alt), None, "Alt-C crashes nobody");
    let control = event(KeyCode::Char('r'), Modifiers::CONTROL);
    assert_eq!(action(Mode::Main, control), None);
}

#[test]
fn letters_are_typed_where_one_types() {
    for mode in MODES {
        let is_typed = matches!(action(mode, key("e")), Some(Action::Edit(_)));
        assert_eq!(is_typed, mode.types(), "{mode:?}");
    }
}

fn words(hints: &[KeyHint]) -> Vec<String> {
    hints
        .iter()
        .map(|hint| format!("{} {}", hint.keys, hint.what))
        .collect()
}

#[test]
fn the_bar_keeps_its_keys_and_dims_those_that_can_do_nothing() {
    let mut keyboard = Keyboard::new(5, 1);
    let first = words(&bar(&keyboard.app.scene(), 120));
    let expected =
        "Space run, n write, c crash, r restart, g timer, p partition, h heal, u undo, s save, o open";
    assert!(first.join(", ").starts_with(expected), "{first:?}");
    assert_eq!(idle_keys(&keyboard.app.scene()), ["n", "r", "h"]);
    keyboard = Keyboard::with_leader(5, 1);
    for (keys, idle) in [
        ("2", "r h"),
        ("c", "c g h"),
        ("3", "h"),
        ("p Enter", ""),
        ("r h", "r h"),
    ] {
        let input = keyboard.press(keys).app.scene();
        assert_eq!(idle_keys(&input).join(" "), idle, "{keys}");
        assert_eq!(words(&bar(&input, 120)), first, "{keys}");
    }
}

#[test]
fn the_bar_fits_and_keeps_what_matters_most() {
    let keyboard = Keyboard::with_leader(5, 1);
    for (width, wanted) in [
        (50, "n write"),
        (80, "p partition"),
        (100, "h heal"),
        (100, "s save"),
        (120, "o open"),
    ] {
        let words = words(&bar(&keyboard.app.scene(), width));
        assert!(words.join("  ").width() < usize::from(width), "{width}");
        for wanted in ["Space run", wanted, "q quit", ": type", "? help"] {
            assert!(words.contains(&wanted.to_owned()), "{width}: {words:?}");
        }
    }
}

#[test]
fn commands_of_the_table_are_what_scripts_write() {
    assert_eq!(action(Mode::Main, key("h")), Some(Action::Do(Command::Heal)));
}

#[test]
fn the_bar_dims_what_a_task_does_not_permit() {
    let keyboard = Keyboard::with_leader(3, 1);
    let input = keyboard.app.scene();
    let view = &crate::state::view::View {
        permitted: Some(vec![raft_play_files::lesson::CommandKind::Crash]),
        ..input.view.clone()
    };
    assert_eq!(idle_keys(&PaneInput { view, ..input }), ["n", "r", "g", "p", "h"]);
}
