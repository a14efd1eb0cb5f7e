//! The layout for lecture halls, and dragging along the timeline.

use crate::app::tests::{current_time, leader_id, render_screen};
use crate::input::key::{KeyCode, KeyPress};
use crate::state::action::{Action, Place};
use crate::testing::Keyboard;

#[test]
fn presenter_mode_shows_the_leader_and_the_last_action() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let lead = leader_id(&keyboard);
    keyboard.press("F5").press("c");
    for (width, height) in [(80, 24), (120, 15), (120, 34)] {
        let screen = render_screen(&mut keyboard, width, height);
        assert!(screen.contains(" c "), "the last key, in\n{screen}");
        assert!(!screen.contains("Story"), "{screen}");
        insta::assert_snapshot!(format!("presenter_{width}x{height}"), screen);
    }
    let large = render_screen(&mut keyboard, 200, 50);
    for part in [" c ", "✗ down", "● follower"] {
        assert!(large.contains(part), "{part} is missing in\n{large}");
    }
    assert!(!large.contains("Story"), "{large}");
    let small = render_screen(&mut keyboard, 80, 24);
    assert!(small.contains("no leader"), "{small}");
    assert!(small.contains(&format!("{lead} ✗ down")), "{small}");
    keyboard.type_text(":speed 1").press("Enter Space").wait(3_000);
    let small = render_screen(&mut keyboard, 80, 24);
    assert!(small.contains("leads term 2"), "{small}");
    keyboard.press("F5");
    let desk = render_screen(&mut keyboard, 80, 24);
    assert!(desk.contains("Story"), "{desk}");
}

/// Overlays work as usual. So do the keys that presentation remotes send, such as F5 and Esc.
#[test]
fn overlays_and_zoom_work_in_presenter_mode() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("F5 ?");
    assert!(render_screen(&mut keyboard, 80, 24).contains("run or pause"));
    keyboard.press("Esc z");
    assert!(
        render_screen(&mut keyboard, 80, 24).contains("F5 exit"),
        "zoomed it is still there"
    );
    keyboard.press_key(KeyPress::plain(KeyCode::F(5)));
    assert!(!render_screen(&mut keyboard, 80, 24).contains("F5 exit"));
}

/// Dragging along the timeline moves through time, even if the pointer leaves its row.
#[test]
fn dragging_along_the_timeline_moves_through_time() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("Space");
    render_screen(&mut keyboard, 80, 24);
    let end = current_time(&keyboard);
    let at = |column, row| Place { column, row };
    keyboard.app.update(Action::Press(at(10, 22)));
    let pressed = current_time(&keyboard);
    assert!(pressed < end);
    keyboard.app.update(Action::Drag(at(20, 22)));
    let further = current_time(&keyboard);
    assert!(pressed < further && further < end);
    keyboard.app.update(Action::Drag(at(5, 12)));
    assert!(current_time(&keyboard) < pressed);
    keyboard.app.update(Action::Release(at(5, 12)));
    let released = current_time(&keyboard);
    keyboard.app.update(Action::Drag(at(20, 22)));
    assert_eq!(
        current_time(&keyboard),
        released,
        "without the button nothing is dragged"
    );
}

/// One key shows the names of Figure 2, with the values of the selected server and of a message.
#[test]
fn the_fields_have_the_names_of_the_paper() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("n i");
    for (width, height) in [(80, 24), (120, 36)] {
        let screen = render_screen(&mut keyboard, width, height);
        for name in [
            "currentTerm",
            "votedFor",
            "commitIndex",
            "nextIndex",
            "matchIndex",
            "prevLogIndex",
        ] {
            assert!(
                screen.contains(name),
                "no {name} at {width}×{height} in\n{screen}"
            );
        }
    }
    keyboard.press("i");
    assert!(render_screen(&mut keyboard, 80, 24).contains("Logs"));
}
