//! The cursor in the logs.

use raft_consensus::types::LogIndex;

use crate::app::tests::{because_overlay, leader_id, render_screen};
use crate::input::keymap::Mode;
use crate::state::action::Action;
use crate::state::view::{Pane, Selection};
use crate::testing::Keyboard;

/// Returns the log index under the cursor, or `None` if the cursor is on the server itself.
fn cursor_index(keyboard: &Keyboard) -> Option<u64> {
    match keyboard.app.frame_input().view.log_cursor() {
        Some(entry) => entry.map(LogIndex::number),
        None => panic!("there is no finger: {:?}", keyboard.app.mode()),
    }
}

/// Opens and closes the explanation at the cursor. Returns its subject, e.g. `S1: leader, term 1`.
fn explain_at_cursor(keyboard: &mut Keyboard) -> String {
    keyboard.press("Enter");
    let thing = because_overlay(keyboard).thing;
    keyboard.press("Esc");
    assert_eq!(keyboard.app.mode(), Mode::Point, "the finger is there again");
    thing
}

/// Every entry and every server can be explained without a mouse.
#[test]
fn the_arrows_reach_every_entry_and_node() {
    let mut keyboard = Keyboard::with_leader(3, 4);
    let lead = leader_id(&keyboard);
    keyboard
        .type_text(":speed 1")
        .press("Enter")
        .press("n Space")
        .wait(300);
    keyboard.press("n Space 0");
    for (size, pane) in [((80, 24), None), ((120, 15), None), ((80, 24), Some(Pane::Story))] {
        render_screen(&mut keyboard, size.0, size.1);
        keyboard.app.update(Action::Zoom(pane));
        keyboard.press("e");
        assert_eq!(cursor_index(&keyboard), Some(3), "the newest of the leader");
        assert_eq!(
            explain_at_cursor(&mut keyboard),
            format!("entry 3 of {lead}, of term 1")
        );
        keyboard.press("←");
        assert_eq!(
            explain_at_cursor(&mut keyboard),
            format!("entry 2 of {lead}, of term 1")
        );
        keyboard.press("← ← ←");
        assert_eq!(cursor_index(&keyboard), None);
        assert_eq!(
            explain_at_cursor(&mut keyboard),
            format!("{lead}: leader, term 1")
        );
        keyboard.press("→");
        assert_eq!(cursor_index(&keyboard), Some(1));
        keyboard.press("End");
        assert_eq!(cursor_index(&keyboard), Some(3));
        keyboard.press("→ ↓");
        let below = keyboard.app.frame_input().view.selection;
        assert_ne!(below, Selection::Node(lead));
        keyboard.press("Enter");
        assert_eq!(keyboard.app.mode(), Mode::Point);
        assert!(
            keyboard.toast().contains("log has no entry 3"),
            "{}",
            keyboard.toast()
        );
        keyboard.press("↑ Home");
        assert_eq!(
            explain_at_cursor(&mut keyboard),
            format!("{lead}: leader, term 1")
        );
        keyboard.press("Esc");
        assert_eq!(keyboard.app.mode(), Mode::Main);
    }
}

/// The logs scroll with the cursor.
#[test]
fn the_logs_scroll_to_keep_the_cursor_visible() {
    let mut keyboard = Keyboard::with_leader(3, 4);
    keyboard.type_text(":speed 1").press("Enter");
    for _ in 0..25 {
        keyboard.press("n Space").wait(66).press("Space");
    }
    keyboard.press("0");
    render_screen(&mut keyboard, 80, 24);
    keyboard.press("e");
    let last = cursor_index(&keyboard).unwrap();
    assert!(last > 20, "{last}");
    let is_cursor_visible = |keyboard: &Keyboard| {
        let area = ratatui::layout::Rect::new(0, 0, 80, 24);
        let visible = crate::draw::visible_log_indices(&keyboard.app.frame_input(), area).unwrap();
        cursor_index(keyboard).is_none_or(|index| visible.contains(&index))
    };
    for key in ["←", "→"] {
        for _ in 0..last + 3 {
            keyboard.press(key);
            assert!(is_cursor_visible(&keyboard), "{:?}", cursor_index(&keyboard));
        }
    }
    assert_eq!(cursor_index(&keyboard), Some(last));
    keyboard.press("Esc Esc Esc");
    assert_eq!(
        keyboard.app.frame_input().view.log_scroll,
        None,
        "the end is in view again"
    );
}
