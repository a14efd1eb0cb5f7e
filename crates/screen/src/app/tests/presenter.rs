//! The layout for lecture halls, and dragging along the timeline.

use raft_consensus::types::VirtualTime;

use super::{leader, screen};
use crate::input::key::{KeyCode, KeyPress};
use crate::state::action::{Action, Place};
use crate::testing::Keyboard;

#[test]
fn the_back_row_reads_who_leads_and_what_happened() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    let lead = leader(&keyboard);
    keyboard.press("F5").press("c");
    for (width, height) in [(80, 24), (120, 15), (120, 34)] {
        let shown = screen(&mut keyboard, width, height);
        assert!(shown.contains(" c "), "the last key, in\n{shown}");
        assert!(!shown.contains("Story"), "{shown}");
        insta::assert_snapshot!(format!("presenter_{width}x{height}"), shown);
    }
    let large = screen(&mut keyboard, 200, 50);
    for part in [" c ", "✗ down", "● follower"] {
        assert!(large.contains(part), "{part} is missing in\n{large}");
    }
    assert!(!large.contains("Story"), "{large}");
    let small = screen(&mut keyboard, 80, 24);
    assert!(small.contains("no leader"), "{small}");
    assert!(small.contains(&format!("{lead} ✗ down")), "{small}");
    keyboard.type_in(":speed 1").press("Enter Space").wait(3_000);
    let small = screen(&mut keyboard, 80, 24);
    assert!(small.contains("leads term 2"), "{small}");
    keyboard.press("F5");
    let desk = screen(&mut keyboard, 80, 24);
    assert!(desk.contains("Story"), "{desk}");
}

/// Overlays work as usual. So do the keys that presentation remotes send, such as F5 and Esc.
#[test]
fn it_shows_all_that_lies_over_a_screen() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("F5 ?");
    assert!(screen(&mut keyboard, 80, 24).contains("run or pause"));
    keyboard.press("Esc z");
    assert!(
        screen(&mut keyboard, 80, 24).contains("F5 exit"),
        "zoomed it is still there"
    );
    keyboard.press_key(KeyPress::plain(KeyCode::F(5)));
    assert!(!screen(&mut keyboard, 80, 24).contains("F5 exit"));
}

/// Dragging along the timeline moves through time, even if the pointer leaves its row.
#[test]
fn a_drag_along_the_time_line_goes_through_time() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("Space");
    screen(&mut keyboard, 80, 24);
    let end = now(&keyboard);
    let at = |column, row| Place { column, row };
    keyboard.app.update(Action::Press(at(10, 22)));
    let pressed = now(&keyboard);
    assert!(pressed < end);
    keyboard.app.update(Action::Drag(at(20, 22)));
    let further = now(&keyboard);
    assert!(pressed < further && further < end);
    keyboard.app.update(Action::Drag(at(5, 12)));
    assert!(now(&keyboard) < pressed);
    keyboard.app.update(Action::Release(at(5, 12)));
    let released = now(&keyboard);
    keyboard.app.update(Action::Drag(at(20, 22)));
    assert_eq!(now(&keyboard), released, "without the button nothing is dragged");
}

fn now(keyboard: &Keyboard) -> VirtualTime {
    keyboard.app.scene().snapshot.now
}

/// One key shows the names of Figure 2, with the values of the selected server and of a message.
#[test]
fn the_fields_have_the_names_of_the_paper() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.press("n i");
    for (width, height) in [(80, 24), (120, 36)] {
        let shown = screen(&mut keyboard, width, height);
        for name in [
            "currentTerm",
            "votedFor",
            "commitIndex",
            "nextIndex",
            "matchIndex",
            "prevLogIndex",
        ] {
            assert!(shown.contains(name), "no {name} at {width}×{height} in\n{shown}");
        }
    }
    keyboard.press("i");
    assert!(screen(&mut keyboard, 80, 24).contains("Logs"));
}
