//! Running and pausing, and running to the next line.

use crate::app::tests::*;

#[test]
fn a_paused_program_needs_no_ticks() {
    let mut keyboard = Keyboard::with_leader(5, 1);
    keyboard.wait(5_000);
    assert_eq!(keyboard.app.rests_for(), None);
    let before = keyboard.app.cluster().now;
    keyboard.wait(10_000);
    assert_eq!(keyboard.app.cluster().now, before);
    keyboard.press("Space");
    assert_eq!(keyboard.app.rests_for(), Some(FRAME));
}

#[test]
fn a_running_cluster_without_scheduled_events_needs_no_ticks() {
    let mut keyboard = Keyboard::new(1, 1);
    keyboard.press("Space 1 c");
    assert_eq!(keyboard.app.rests_for(), None, "{}", keyboard.toast());
    keyboard.press("r");
    assert!(keyboard.app.rests_for().is_some());
}

#[test]
fn a_toast_expires_and_then_no_ticks_are_needed() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    keyboard.press("9");
    assert_eq!(keyboard.toast(), "There is no S9. The servers are S1 to S3");
    assert_eq!(keyboard.app.rests_for(), Some(TOAST_DURATION));
    keyboard.wait(4_100);
    assert_eq!(keyboard.toast(), "");
    assert_eq!(keyboard.app.rests_for(), None);
}

#[test]
fn an_overlay_pauses_time_until_it_is_closed() {
    for open in ["p", "x", ":", "?", "o", "s", "N", "Enter"] {
        let mut keyboard = Keyboard::with_leader(3, 1);
        keyboard.press("Space").press(open);
        assert!(keyboard.app.frame_input().view.overlay.is_some(), "{open}");
        assert!(!keyboard.app.runs(), "{open}");
        keyboard.press("Esc");
        assert!(keyboard.app.runs(), "{open}");
    }
}

#[test]
fn running_to_the_next_line_stops_after_one_line() {
    let mut keyboard = Keyboard::new(5, 1);
    let before = keyboard.app.frame_input().story.len();
    for more in 1..=5 {
        keyboard.press("↓").wait(5_000);
        assert_eq!(keyboard.app.frame_input().story.len(), before + more);
        assert_eq!(keyboard.app.frame_input().view.pace, Pace::Paused);
    }
}

#[test]
fn a_second_key_press_reaches_the_next_line_at_once() {
    let mut keyboard = Keyboard::new(5, 1);
    let lines = keyboard.app.frame_input().story.len();
    keyboard.press("↓").wait(33).press("↓").wait(33).press("↓");
    assert_eq!(keyboard.app.frame_input().story.len(), lines + 2);
}

#[test]
fn a_search_for_a_line_gives_up_when_there_are_only_heartbeats() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let before = keyboard.app.cluster().now;
    for _ in 0..20 {
        keyboard.press("↓").wait(4_000);
    }
    assert_eq!(keyboard.app.frame_input().view.pace, Pace::Paused);
    keyboard.press("↓");
    for _ in 0..200 {
        keyboard.app.tick(Duration::from_millis(33));
        if keyboard.app.frame_input().view.pace == Pace::Paused {
            break;
        }
    }
    assert_eq!(keyboard.toast(), "Only heartbeats for 2 s. n sends a value");
    assert!(keyboard.app.cluster().now > before);
}

#[test]
fn arrows_move_the_why_overlay_through_the_story() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let newest = keyboard.app.frame_input().story.len() - 1;
    let line = |keyboard: &Keyboard| match keyboard.app.frame_input().view.overlay {
        Some(Overlay::Why(ref why)) => Some(why.line),
        _ => None,
    };
    keyboard.press(", . Enter");
    assert_eq!(line(&keyboard), Some(newest));
    keyboard.press("↑ ↑ ↓");
    assert_eq!(line(&keyboard), Some(newest - 1));
    keyboard.press("↓ ↓ ↓");
    assert_eq!(line(&keyboard), Some(newest));
    keyboard.press("Enter");
    assert_eq!(line(&keyboard), None);
}

#[test]
fn minus_and_plus_set_the_speed_and_a_restores_auto() {
    let mut keyboard = Keyboard::with_leader(3, 1);
    let speed = |keyboard: &Keyboard| keyboard.app.frame_input().view.speed;
    let times = |numerator, denominator| Speed::Times {
        numerator,
        denominator,
    };
    keyboard.press("a -");
    assert_eq!(speed(&keyboard), times(1, 10));
    keyboard.press("=");
    assert_eq!(speed(&keyboard), times(1, 8));
    for _ in 0..30 {
        keyboard.press("+");
    }
    assert_eq!(speed(&keyboard), Speed::Max);
    for _ in 0..30 {
        keyboard.press("-");
    }
    assert_eq!(speed(&keyboard), times(1, 1000));
    keyboard.press("a");
    assert_eq!(speed(&keyboard), Speed::Auto);
}

#[test]
fn a_violation_pauses_time_until_the_user_resumes() {
    let mut keyboard = Keyboard::new(5, 3);
    keyboard.type_text(":break one-vote-per-term").press("Enter");
    keyboard.type_text(":speed max").press("Enter Space");
    for _ in 0..400 {
        if keyboard.app.frame_input().view.violation.is_some() {
            break;
        }
        keyboard.press("t").wait(33);
    }
    let banner = keyboard
        .app
        .frame_input()
        .view
        .violation
        .clone()
        .expect("two leaders in a term");
    assert!(banner.property.contains(' '), "{}", banner.property);
    assert_eq!(keyboard.app.frame_input().view.pace, Pace::Paused);
    assert!(!keyboard.app.runs());
    keyboard.press("Space");
    assert_eq!(keyboard.app.frame_input().view.violation, None);
}
