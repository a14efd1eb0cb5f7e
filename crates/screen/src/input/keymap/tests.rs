use std::collections::BTreeSet;

use raft_simulator::playground::Command;

use super::*;
use crate::input::palette::parse_action;
use crate::testing::{Keyboard, key_press_from_name};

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
fn no_key_is_bound_twice_in_a_mode() {
    for mode in MODES {
        let mut key_labels = BTreeSet::new();
        let global_bindings = table::global_bindings().iter();
        for key in bindings_in(mode)
            .chain(global_bindings)
            .flat_map(|binding| binding.keys)
        {
            assert!(
                key_labels.insert(key.label()),
                "{mode:?}: {} stands twice",
                key.label()
            );
        }
    }
}

#[test]
fn the_course_advertises_keys_that_are_harmless_in_the_playground() {
    for (advertised_key, released_key) in [("P", "t"), ("W", "w")] {
        let course_action = |key| action(Mode::Course, key_press_from_name(key));
        assert!(course_action(advertised_key).is_some());
        assert_eq!(course_action(advertised_key), course_action(released_key));
        assert_eq!(action(Mode::Main, key_press_from_name(advertised_key)), None);
    }
}

#[test]
fn every_row_has_a_binding_and_esc_leaves_every_mode() {
    for row in rows() {
        assert!(!row.bindings.is_empty(), "{}", row.what);
    }
    for mode in MODES {
        assert_eq!(
            action(mode, key_press_from_name("Esc")),
            Some(Action::Back),
            "{mode:?}"
        );
    }
}

#[test]
fn every_main_screen_key_has_an_equivalent_palette_command() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("1");
    let scope = keyboard.app.workspace.command_scope();
    let mut keys_without_command = Vec::new();
    for binding in bindings_in(Mode::Main) {
        match &binding.effect {
            // Space is a toggle, so it corresponds to two commands.
            Effect::Does(Action::ToggleRun) => {
                assert_eq!(parse_action("run", &scope), Ok(Action::Run));
                assert_eq!(parse_action("pause", &scope), Ok(Action::Pause));
            }
            Effect::Does(expected) if !binding.words.is_empty() => {
                assert_eq!(
                    parse_action(binding.words, &scope).as_ref(),
                    Ok(expected),
                    "{}",
                    binding.words
                );
            }
            Effect::Does(_) | Effect::WithNode(_) => keys_without_command.push(binding.keys[0].label()),
        }
    }
    assert_eq!(
        keys_without_command,
        ["1-9", "Esc"],
        "only these mean nothing in words"
    );
}

#[test]
fn each_command_has_only_one_binding() {
    let mut commands = BTreeSet::new();
    for binding in bindings_in(Mode::Main).filter(|binding| !binding.words.is_empty()) {
        assert!(commands.insert(binding.words), "{}", binding.words);
    }
}

#[test]
fn each_help_row_shows_the_first_key_of_its_bindings() {
    for row in rows().iter().filter(|row| row.mode == Mode::Main) {
        let help_labels: BTreeSet<_> = row.keys.split(' ').collect();
        for binding in &row.bindings {
            let label = binding.keys[0].label();
            let is_shown =
                help_labels.contains(label.as_str()) || help_labels.contains(format!("{label}4").as_str());
            assert!(is_shown, "{label} is missing in `{}`", row.keys);
        }
    }
}

#[test]
fn each_help_row_has_one_binding_and_fits_a_small_screen() {
    for row in rows().iter().filter(|row| row.mode == Mode::Main) {
        assert_eq!(row.bindings.len(), 1, "{}", row.keys);
        assert!(row.what.width() <= 30, "{} {}", row.keys, row.what);
    }
}

#[test]
fn ignores_alt_gr_but_not_alt_or_ctrl() {
    let key_press = |code, modifiers| KeyPress { code, modifiers };
    let alt_gr = key_press(KeyCode::Char('|'), Modifiers::ALT_GR);
    assert_eq!(action(Mode::Partition, alt_gr), Some(Action::NewGroup));
    let alt = key_press(KeyCode::Char('c'), Modifiers::ALT);
    assert_eq!(action(Mode::Main, alt), None, "Alt-C crashes nobody");
    let control = key_press(KeyCode::Char('r'), Modifiers::CONTROL);
    assert_eq!(action(Mode::Main, control), None);
}

#[test]
fn letters_edit_text_only_in_modes_with_a_text_input() {
    for mode in MODES {
        let is_typed = matches!(action(mode, key_press_from_name("e")), Some(Action::Edit(_)));
        assert_eq!(is_typed, mode.types(), "{mode:?}");
    }
}

fn format_hints(hints: &[KeyHint]) -> Vec<String> {
    hints
        .iter()
        .map(|hint| format!("{} {}", hint.keys, hint.what))
        .collect()
}

#[test]
fn the_bar_keeps_its_keys_and_dims_those_that_can_do_nothing() {
    let mut keyboard = Keyboard::new(5, 1);
    let initial_hints = format_hints(&bar(&keyboard.app.frame_input(), 120));
    let expected =
        "Space run, n write, c crash, r restart, g timer, p partition, h heal, u undo, s save, o open";
    assert!(
        initial_hints.join(", ").starts_with(expected),
        "{initial_hints:?}"
    );
    assert_eq!(
        list_inactive_bar_keys(&keyboard.app.frame_input()),
        ["n", "r", "h"]
    );

    keyboard = Keyboard::with_leader(5, 1);
    for (keys, idle) in [
        ("2", "r h"),
        ("c", "c g h"),
        ("3", "h"),
        ("p Enter", ""),
        ("r h", "r h"),
    ] {
        let input = keyboard.press(keys).app.frame_input();
        assert_eq!(list_inactive_bar_keys(&input).join(" "), idle, "{keys}");
        assert_eq!(format_hints(&bar(&input, 120)), initial_hints, "{keys}");
    }
}

#[test]
fn the_bar_fits_and_keeps_what_matters_most() {
    let keyboard = Keyboard::with_leader(5, 1);
    for (width, extra_hint) in [
        (50, "n write"),
        (80, "p partition"),
        (80, "s save"),
        (80, "u undo"),
        (100, ": type"),
        (100, "s save"),
        (110, "h heal"),
        (120, "o open"),
    ] {
        let hints = format_hints(&bar(&keyboard.app.frame_input(), width));
        assert!(hints.join("  ").width() < usize::from(width), "{width}");
        for expected_hint in ["Space run", extra_hint, "q quit", "? help"] {
            assert!(hints.contains(&expected_hint.to_owned()), "{width}: {hints:?}");
        }
    }
}

#[test]
fn heal_key_gives_the_same_command_as_a_script() {
    assert_eq!(
        action(Mode::Main, key_press_from_name("h")),
        Some(Action::Do(Command::Heal))
    );
}

#[test]
fn the_bar_dims_what_a_task_does_not_permit() {
    let keyboard = Keyboard::with_leader(3, 1);
    let input = keyboard.app.frame_input();
    let view = &crate::state::view::View {
        permitted: Some(vec![raft_play_files::lesson::CommandKind::Crash]),
        ..input.view.clone()
    };
    assert_eq!(
        list_inactive_bar_keys(&FrameInput { view, ..input }),
        ["n", "r", "g", "p", "h"]
    );
}
