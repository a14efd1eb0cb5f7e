//! The story filter, and moving between the lines that it shows.

use crate::app::tests::{current_line_index, render_plain_text};
use crate::input::keymap::Mode;
use crate::testing::Keyboard;

fn current_line_text(keyboard: &Keyboard) -> Option<String> {
    let line = current_line_index(keyboard)?;
    Some(keyboard.app.frame_input().story[line].short.clone())
}

#[test]
fn the_filter_limits_the_lines_that_are_shown_and_stepped_through() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.type_text(":notes hide").press("Enter");
    keyboard.press("n").type_text(":go 10").press("Enter End");
    let all = keyboard.app.frame_input().story.shown_len();
    keyboard.press("/").type_text("s2 ");
    assert_eq!(keyboard.app.mode(), Mode::Filter);
    let some = keyboard.app.frame_input().story.shown_len();
    assert!(0 < some && some < all, "{some} of {all}");
    let screen = render_plain_text(&keyboard, 80, 24);
    assert!(screen.contains("Show only: s2"), "{screen}");
    keyboard.press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Main);
    for (width, height) in [(80, 24), (120, 34), (120, 15)] {
        let screen = render_plain_text(&keyboard, width, height);
        assert!(screen.contains(&format!("only s2 · {some} of {all}")), "{screen}");
        assert!(screen.contains("Esc all events"), "{screen}");
        assert!(!screen.contains("S1 leads term 1:"), "{screen}");
    }
    for step in 0..some {
        keyboard.press("↑");
        let here = current_line_text(&keyboard);
        let is_last = step + 1 == some && here.is_none();
        assert!(
            is_last || here.is_some_and(|here| here.starts_with("S2 ")),
            "step {step}"
        );
    }
    keyboard.press("Home ↓");
    assert!(current_line_text(&keyboard).is_some_and(|here| here.starts_with("S2 ")));
    keyboard.press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Why);
    keyboard.press("Esc Esc");
    assert_eq!(
        keyboard.app.frame_input().story.shown_len(),
        keyboard.app.frame_input().story.len()
    );
}

#[test]
fn filtered_marks_are_skipped_and_not_drawn() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let marks = |keyboard: &Keyboard| {
        let screen = render_plain_text(keyboard, 80, 24);
        let line = screen.lines().nth(22).unwrap_or_default().to_owned();
        // Cut off the legend at the end of the row, which contains each symbol once.
        line.split("now").next().unwrap_or_default().to_owned()
    };
    assert!(marks(&keyboard).contains('★'), "{}", marks(&keyboard));
    keyboard.type_text(":filter commit").press("Enter");
    assert!(!marks(&keyboard).contains('★'), "{}", marks(&keyboard));
    keyboard.press("<");
    let at = current_line_text(&keyboard);
    assert!(at.as_ref().is_none_or(|line| line.contains("commit")), "{at:?}");
    keyboard.type_text(":filter no such thing").press("Enter");
    let screen = render_plain_text(&keyboard, 80, 24);
    assert!(screen.contains("No event matches. Esc shows all"), "{screen}");
    keyboard.press("Enter");
    assert_eq!(keyboard.app.mode(), Mode::Main, "{}", keyboard.toast());
    keyboard.type_text(":filter off").press("Enter");
    assert!(render_plain_text(&keyboard, 80, 24).contains("Enter: why"));
}

/// `Esc` in the prompt clears the filter. Running to the next line skips hidden lines.
#[test]
fn running_to_the_next_line_skips_filtered_lines() {
    let mut keyboard = Keyboard::new(3, 1);
    keyboard.type_text(":speed 10").press("Enter");
    keyboard.type_text(":filter leads").press("Enter ↓").wait(4_000);
    let story = keyboard.app.frame_input().story;
    let at = story.last().map(|line| line.at);
    let mut newest = story.iter().rev().take_while(|line| Some(line.at) == at);
    assert!(newest.any(|line| line.short.contains("leads term")), "{story:?}");
    keyboard.press("/").type_text(" x").press("Esc");
    assert_eq!(keyboard.app.frame_input().story.filter(), None);
}
