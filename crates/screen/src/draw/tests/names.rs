//! A lecturer's names are in every picture, and a user's text stays as it is.

use ratatui::buffer::Buffer;
use ratatui::style::Modifier;

use super::{find_text, render_frame};
use crate::export::picture;
use crate::state::view::{Overlay, View};
use crate::testing::{Keyboard, fixture};

const FIVE_NAMES: [&str; 5] = ["Alice", "Bob", "Carol", "Dave", "Benjamin"];
const SIZES: [(u16, u16); 2] = [(80, 24), (120, 36)];
/// A user's value that looks like a server.
const WRITE: &str = "owner=S1";

/// Types each command into the palette, and asserts that it is accepted.
fn run_commands(keyboard: &mut Keyboard, commands: &[&str]) {
    for command in commands {
        keyboard.type_text(":").type_text(command).press("Enter");
        if keyboard.app.runs() {
            keyboard.wait(3_000);
        }

        let view = keyboard.app.frame_input().view;
        let has_error = view.toast.as_ref().is_some_and(|toast| toast.is_error);
        let is_prompt_open = view
            .overlay
            .as_ref()
            .is_some_and(|overlay| overlay.input().is_some());
        let is_refused = has_error || is_prompt_open;
        assert!(!is_refused, "{command}: {}", keyboard.toast());
    }
}

/// Opens logs with these names. The first server leads, and has committed [`WRITE`].
fn open_named_cluster(names: &[&str]) -> Keyboard {
    let rows: Vec<String> = names.iter().map(|name| format!("{name}: 1 1")).collect();
    let logs = format!("logs {}", rows.join(" / "));
    let write = format!("propose 1 {WRITE}");

    let mut keyboard = Keyboard::new(3, 1);
    run_commands(
        &mut keyboard,
        &[&logs, "speed 1", "elect 1", "wait 100ms", &write, "wait 100ms"],
    );
    keyboard
}

/// Draws the screen without its toast.
fn render_without_toast(keyboard: &Keyboard, size: (u16, u16)) -> Buffer {
    let mut frame = keyboard.app.frame_input();
    let view = View {
        toast: None,
        ..frame.view.clone()
    };
    frame.view = &view;

    render_frame(&frame, &fixture::help_hints(), &fixture::key_bar_hints(), size)
}

/// Returns the page's facts as JSON, without its toast, and without the table of the names.
fn page_facts_json(keyboard: &Keyboard) -> String {
    let mut facts = serde_json::to_value(keyboard.app.stage(None)).unwrap();
    facts["toast"].take();
    facts["verdict"].take();
    facts["picture"]["names"].take();
    serde_json::to_string_pretty(&facts).unwrap()
}

/// Asserts that neither the screen nor the page says `S1` to `S5`, except in the user's value.
fn assert_no_default_name(keyboard: &Keyboard, situation: &str) {
    let screens = SIZES.map(|size| picture::text(&render_without_toast(keyboard, size)));
    for text in screens.into_iter().chain([page_facts_json(keyboard)]) {
        let without_value = text.replace(WRITE, "");
        let mut words = without_value.split(|character: char| !character.is_alphanumeric());
        let default_name = words.find(|word| ["S1", "S2", "S3", "S4", "S5"].contains(word));
        assert_eq!(default_name, None, "{situation}:\n{text}");

        // The `S1` in the user's value must not become `Alice`.
        assert!(!text.contains("owner=Al"), "{situation}:\n{text}");
    }
}

/// Opens every pane, tab and overlay of the current moment, and checks its names.
fn assert_names_in_every_view(keyboard: &mut Keyboard) {
    // Each of these keys goes through its views, and returns to the first one.
    for (key, views) in [("z", 5), ("i", 2), ("F5", 2)] {
        for _ in 0..views {
            assert_no_default_name(keyboard.press(key), key);
        }
    }

    for server in ["1", "2", "3", "4", "5"] {
        keyboard.press(server);
        for tab in ["disk", "clients", "branches", "node"] {
            run_commands(keyboard, &[&format!("tab {tab}"), "zoom inspector"]);
            assert_no_default_name(keyboard, tab);
            keyboard.press("z");
        }
        for question in ["why N", "why vote N", "why N 1"] {
            run_commands(keyboard, &[&question.replace('N', server)]);
            assert_no_default_name(keyboard, question);
            keyboard.press("Esc");
        }
    }

    for keys in [
        "Enter", "N", "/", "p", "x", "X", "l", "L", "m", "m 2", "m Enter", "e", "s", "?",
    ] {
        assert_no_default_name(keyboard.press(keys), keys);
        while keyboard.app.frame_input().view.overlay.is_some() {
            keyboard.press("Esc");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_view_uses_custom_names() {
    let mut keyboard = open_named_cluster(&FIVE_NAMES);
    assert_names_in_every_view(&mut keyboard);

    let faults = [
        "disk 2 50..80",
        "drift 3 30%",
        "loss 3>4 30%",
        "cut 4>5",
        "partition 1,2|3,4,5",
    ];
    run_commands(&mut keyboard, &faults);
    run_commands(&mut keyboard, &["propose 1 x=2", "elect 3"]);
    assert_names_in_every_view(&mut keyboard);

    run_commands(
        &mut keyboard,
        &["wait 400ms", "crash 4", "freeze 2", "wait 100ms", "manual on"],
    );
    assert_names_in_every_view(&mut keyboard);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn events_and_comparisons_use_custom_names() {
    let mut keyboard = open_named_cluster(&FIVE_NAMES);
    run_commands(
        &mut keyboard,
        &["isolate 1", "propose 1 x=2", "wait 500ms", "heal", "wait 300ms"],
    );
    for _ in 0..keyboard.app.frame_input().story.len() {
        assert_no_default_name(keyboard.press("↑"), "an event");
        assert_no_default_name(keyboard.press("Enter"), "its reason");
        keyboard.press("Esc");
    }

    run_commands(&mut keyboard, &["elect 2", "wait 300ms", "compare main"]);
    assert!(matches!(
        keyboard.app.frame_input().view.overlay,
        Some(Overlay::Compare(_))
    ));
    assert_no_default_name(&keyboard, "the comparison");
}

#[test]
fn violation_banner_uses_custom_names() {
    let mut keyboard = Keyboard::new(3, 1);
    let logs = "logs Alice: 1 1 c2 / Bob: 1 1 / Carol: 1";
    run_commands(
        &mut keyboard,
        &[logs, "speed 1", "break up-to-date-check", "elect 3"],
    );
    keyboard.type_text(":wait 100ms").press("Enter").wait(3_000);

    assert!(keyboard.app.frame_input().view.violation.is_some());
    assert_no_default_name(&keyboard, "the banner");
}

#[test]
fn the_main_screen_has_room_for_ordinary_names() {
    let keyboard = open_named_cluster(&FIVE_NAMES);
    insta::assert_snapshot!(picture::text(&render_without_toast(&keyboard, SIZES[0])));
}

#[test]
fn long_and_wide_names_are_cut_within_their_frames() {
    let keyboard = open_named_cluster(&["Bartholomew-the-Bald", "大阪サーバー", "Zoë", "서울", "Eve"]);
    insta::assert_snapshot!(picture::text(&render_without_toast(&keyboard, SIZES[0])));
}

#[test]
fn a_name_is_bold_in_prose_but_a_value_is_not() {
    let mut keyboard = open_named_cluster(&FIVE_NAMES);
    run_commands(
        &mut keyboard,
        &[
            "propose 1 next=Bob",
            "wait 100ms",
            "tab clients",
            "zoom inspector",
        ],
    );
    let buffer = render_without_toast(&keyboard, SIZES[1]);
    let is_bold = |before: &str, word: &str| {
        let start = find_text(&buffer, &format!("{before}{word}")).unwrap();
        let x = start.x + u16::try_from(before.len()).unwrap();
        buffer[(x, start.y)].modifier.contains(Modifier::BOLD)
    };

    assert!(is_bold("next=Bob to ", "Alice"));
    assert!(!is_bold("sends next=", "Bob"));
}

#[test]
fn the_filter_finds_a_server_by_its_name_and_by_its_number() {
    let mut keyboard = open_named_cluster(&FIVE_NAMES);
    let mut lines_for = |word: &str| -> Vec<usize> {
        keyboard.press("/").type_text(word).press("Enter");
        let story = keyboard.app.frame_input().story;
        assert_eq!(story.filter().unwrap().text(), word);
        let lines = story.shown(0..story.shown_len()).collect();
        keyboard.press("/ Esc");
        lines
    };

    let lines = lines_for("Bob");
    assert!(!lines.is_empty());
    assert_eq!(lines, lines_for("S2"));
}
