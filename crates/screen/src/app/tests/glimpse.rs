//! The picture follows the steps of an explanation, and the run stays where it is.

use raft_play_files::save::Fingerprint;

use super::reasons::typed;
use super::screen;
use crate::state::action::{Action, Place};
use crate::testing::Keyboard;

const LOST: &str = "x=1; wait 100ms; isolate 5; propose 5 x=2; wait 1s; heal; wait 1s";
const STALE: &str = "lease on; x=1; wait 1s; drift 5 -90%; isolate 5; until 2 leaders; wait 50ms; leader; x=2; wait 50ms; read 5 x by lease";
const SNAPSHOT: &str = "compact 2; crash 1; x=1; x=2; x=3; x=4; wait 300ms; restart 1; wait 300ms";
const JOINT: &str = "crash 1,2; voters 1,2,5 force; wait 300ms";

fn steps(keyboard: &Keyboard) -> Vec<String> {
    let steps = &keyboard.app.frame().explanation.unwrap().steps;
    steps.iter().map(|step| step.text.clone()).collect()
}

#[test]
fn each_step_shows_the_cluster_that_a_visit_finds() {
    for lines in [STALE, SNAPSHOT, JOINT, "crash 5; wait 1s"] {
        let mut keyboard = typed(lines);
        let mut visitor = typed(lines);
        for _ in steps(keyboard.press("Enter")) {
            assert!(
                visitor
                    .app
                    .session
                    .go_to_line(keyboard.app.view.explained().unwrap())
            );
            let shown = keyboard.app.frame().pane_input;
            assert_eq!(
                Fingerprint::of(shown.snapshot),
                Fingerprint::of(visitor.app.scene().snapshot),
                "{lines}"
            );
            assert_eq!(shown.view.requests, visitor.app.session.requests(2));

            for (width, height) in [(80, 24), (120, 36)] {
                let picture = screen(&mut keyboard, width, height);
                for name in ["S1 ", "S2 ", "S3 ", "S4 ", "S5 "] {
                    assert!(
                        ["─", "━"]
                            .iter()
                            .any(|edge| picture.contains(&format!("{name}{edge}"))),
                        "{picture}"
                    );
                }
            }
            keyboard.press("↑");
        }
    }
}

#[test]
fn asking_changes_neither_the_run_nor_the_way_back() {
    for (lines, before, after) in [
        (LOST, "a", "n"),
        (STALE, "a", "h"),
        (SNAPSHOT, "↑ ↑", "↓"),
        (JOINT, "u", "U"),
    ] {
        let [asked, silent] = [true, false].map(|asks| {
            let mut keyboard = typed(lines);
            keyboard.press(before).press("a");
            if asks {
                keyboard.press("Enter ↑ ↑ ← ↑").wait(500).press("Esc");
            }

            let back = screen(&mut keyboard, 120, 36);
            keyboard.press(after).press("Space").wait(2_000);
            (
                back,
                screen(&mut keyboard, 120, 36),
                keyboard.app.session.extent(),
            )
        });
        assert_eq!(asked, silent, "{lines}");
    }
}

#[test]
fn a_deletion_shows_the_entry_that_it_is_about() {
    let picture = screen(typed(LOST).press("Enter"), 80, 24);
    for words in ["S5 deletes entry 3 (x=2)", "[1│x=2", "[2│no-op]", "1 ≠ 2"] {
        assert!(picture.contains(words), "{words}\n{picture}");
    }
}

#[test]
fn a_snapshot_and_a_stale_read_are_traced_to_their_commands() {
    let chains = [SNAPSHOT, STALE].map(|lines| steps(typed(lines).press("Enter")).join("\n"));
    insta::assert_snapshot!(chains.join("\n\n"));
}

#[test]
fn a_step_before_a_violation_is_safe() {
    let mut keyboard = typed(STALE);
    assert!(screen(keyboard.press("Enter"), 80, 24).contains("VIOLATION"));
    assert!(screen(keyboard.press("↑ ↑ ↑ ↑"), 80, 24).contains("safe ✓"));
}

#[test]
fn a_small_screen_has_steps_to_click() {
    let mut keyboard = typed(LOST);
    let picture = screen(keyboard.press("Enter"), 80, 24);
    let (row, before) = (0..)
        .zip(picture.lines())
        .find_map(|(row, line)| Some((row, line.split_once("You cut S5 off")?.0)))
        .unwrap();

    let column = before.chars().count().try_into().unwrap();
    keyboard.app.update(Action::Press(Place { column, row }));
    assert!(screen(&mut keyboard, 80, 24).contains("▸You cut S5 off."));
}

#[test]
fn a_command_acts_at_the_present_and_ends_the_explanation() {
    let mut keyboard = typed(LOST);
    let now = keyboard.app.scene().snapshot.now;
    keyboard
        .press("Enter ↑ ↑")
        .app
        .update(Action::Words("crash 1".to_owned()));

    let shown = keyboard.app.frame().pane_input;
    assert!(shown.view.overlay.is_none() && shown.journey.branches.is_empty());
    assert_eq!(shown.snapshot.now, now);
}

#[test]
fn each_layout_has_room_for_the_chosen_step() {
    for keys in ["a", "F5", "z", "z z", "z z z", "z z z z", "i", "3"] {
        let mut keyboard = typed(LOST);
        keyboard.press(keys).press("Enter ↑");
        for (width, height) in [(40, 12), (72, 16), (60, 40), (80, 24), (100, 30), (200, 50)] {
            let picture = screen(&mut keyboard, width, height);
            assert!(picture.contains("You heal the network."), "{keys}\n{picture}");
        }
    }
}
