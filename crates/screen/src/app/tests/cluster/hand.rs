//! The message list and manual mode, with the keyboard.

use raft_simulator::playground::{Choice, Whereabouts};

use crate::app::tests::render_screen;
use crate::input::keymap::{self, Mode};
use crate::state::view::Overlay;
use crate::testing::Keyboard;

/// Returns a paused cluster in which the leader's new entry is in flight.
fn start_with_entry_in_flight() -> Keyboard {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("n");
    while !has_message_titled(&keyboard, |label| label.starts_with("append")) {
        keyboard.press("Space").wait(33).press("Space");
    }
    keyboard
}

fn has_message_titled(keyboard: &Keyboard, is_wanted: impl Fn(&str) -> bool) -> bool {
    let input = keyboard.app.frame_input();
    let labels = input.cluster.messages.iter().map(|message| {
        crate::describe::message::format_kind_and_route(
            message,
            raft_simulator::playground::ServerNames::usual(),
        )
    });
    labels.into_iter().any(|label| is_wanted(&label))
}

/// Returns the selected row of the message list, or `None` if the list is closed or empty.
fn selected_choice(keyboard: &Keyboard) -> Option<Choice> {
    let input = keyboard.app.frame_input();
    match &input.view.overlay {
        Some(Overlay::Messages(hand)) => hand.chosen(&hand.rows(input.cluster)).map(|(_, choice)| choice),
        _ => None,
    }
}

fn message_whereabouts(keyboard: &Keyboard, choice: Choice) -> Option<Whereabouts> {
    let input = keyboard.app.frame_input();
    crate::state::message_list::message_of(input.cluster, choice).map(|message| message.whereabouts)
}

#[test]
fn a_message_is_chosen_held_released_and_dropped() {
    let mut keyboard = start_with_entry_in_flight();
    keyboard.press("m");
    let first = selected_choice(&keyboard).expect("an append is on its way");
    keyboard.press("f");
    assert!(
        keyboard.last_story_line().starts_with("you hold"),
        "{}",
        keyboard.last_story_line()
    );
    assert!(matches!(
        message_whereabouts(&keyboard, first),
        Some(Whereabouts::Held { .. })
    ));
    assert_eq!(
        selected_choice(&keyboard),
        Some(first),
        "the cursor stays with it"
    );
    keyboard.press("f");
    assert!(keyboard.toast().contains("already held"), "{}", keyboard.toast());
    keyboard.press("r");
    assert_eq!(
        message_whereabouts(&keyboard, first),
        Some(Whereabouts::OnTheWire)
    );
    keyboard.press("d");
    let count = keyboard.app.cluster().messages.len();
    keyboard.press("x");
    assert_eq!(keyboard.app.cluster().messages.len(), count - 1);
    assert!(
        keyboard.last_story_line().starts_with("you drop"),
        "{}",
        keyboard.last_story_line()
    );
    let next = selected_choice(&keyboard).expect("another is chosen");
    keyboard.press("g");
    assert_eq!(message_whereabouts(&keyboard, next), None, "it has arrived");
    keyboard.press("u");
    assert!(keyboard.toast().contains("you deliver"), "{}", keyboard.toast());
    keyboard.press("Esc");
    assert_eq!(keyboard.app.mode(), Mode::Main);
}

#[test]
fn the_list_is_filtered_by_node_and_by_what_is_new() {
    let mut keyboard = start_with_entry_in_flight();
    keyboard.press("m 9");
    assert!(
        keyboard.toast().contains("There is no S9"),
        "{}",
        keyboard.toast()
    );
    let rows = |keyboard: &Keyboard| match &keyboard.app.frame_input().view.overlay {
        Some(Overlay::Messages(hand)) => hand.rows(keyboard.app.cluster()).len(),
        _ => panic!("the list is open"),
    };
    let all = rows(&keyboard);
    keyboard.press("2");
    let some = rows(&keyboard);
    assert!(some < all && some > 0, "{some} of {all}");
    keyboard.press("2");
    assert_eq!(rows(&keyboard), all, "once more lists all again");
    keyboard.press("h");
    assert!(rows(&keyboard) <= all);
}

#[test]
fn events_are_chosen_one_by_one_in_manual_mode() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.press("M");
    assert_eq!(keyboard.app.mode(), Mode::Messages);
    assert!(matches!(selected_choice(&keyboard), Some(Choice::Timer(_))));
    keyboard.press("x");
    assert!(keyboard.toast().contains("not a message"), "{}", keyboard.toast());
    let now = keyboard.app.cluster().now;
    // The first event in the list is the one that would happen next without manual mode.
    for _ in 0..20 {
        if keyboard.app.cluster().leaders().is_empty() {
            keyboard.press("g");
        }
    }
    assert_eq!(keyboard.app.cluster().leaders().len(), 1);
    assert_eq!(keyboard.app.cluster().now, now, "no time has passed");
    keyboard.press("Esc Space");
    assert!(
        keyboard.toast().starts_with("Manual mode"),
        "{}",
        keyboard.toast()
    );
    assert!(!keyboard.app.runs());
    keyboard.type_text(":manual off").press("Enter Space").wait(400);
    assert!(keyboard.app.cluster().now > now);
}

#[test]
fn the_message_list_is_visible_at_every_size() {
    let mut keyboard = start_with_entry_in_flight();
    keyboard.press("m f ↓");
    for (width, height) in [(80, 24), (120, 34), (200, 50), (120, 15), (40, 12)] {
        let screen = render_screen(&mut keyboard, width, height);
        assert!(screen.contains("Messages on their way"), "{screen}");
        assert!(
            screen.contains("S1 → S") && screen.contains("AppendEntries"),
            "{screen}"
        );
    }
    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(
        screen.contains("held, ") && screen.contains("ms left"),
        "{screen}"
    );
    assert!(
        screen.contains("You hold S1's x=1"),
        "the newest line stays in sight: {screen}"
    );
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.press("M g");
    for (width, height) in [(80, 24), (120, 34)] {
        let screen = render_screen(&mut keyboard, width, height);
        for part in [
            "MANUAL",
            "What can happen next · 4",
            "S1's disk",
            "S2's timer",
            "You make S1 time out",
        ] {
            assert!(screen.contains(part), "{part}: {screen}");
        }
    }
    keyboard.press("Esc");
    let bar = keymap::bar(&keyboard.app.frame_input(), 80);
    assert!(
        bar.iter()
            .any(|hint| hint.keys == "m" && hint.what == "choose event"),
        "{bar:?}"
    );
}
