//! While an explanation is open, the screen shows the cluster at the selected step. The run itself
//! stays at its current moment.

use raft_play_files::save::Fingerprint;

use crate::app::tests::{explanation_steps, find_text_position, play_script, render_screen};
use crate::state::action::Action;

const LOST: &str = "x=1; wait 100ms; isolate 5; propose 5 x=2; wait 1s; heal; wait 1s";
const STALE: &str = "lease on; x=1; wait 1s; drift 5 -90%; isolate 5; until 2 leaders; wait 50ms; leader; x=2; wait 50ms; read 5 x by lease";
const SNAPSHOT: &str = "compact 2; crash 1; x=1; x=2; x=3; x=4; wait 300ms; restart 1; wait 300ms";
const JOINT: &str = "crash 1,2; voters 1,2,5 force; wait 300ms";

#[test]
fn each_step_shows_the_same_cluster_as_travelling_to_its_line() {
    for lines in [STALE, SNAPSHOT, JOINT, "crash 5; wait 1s"] {
        let mut keyboard = play_script(lines);
        let mut visitor = play_script(lines);
        for _ in explanation_steps(keyboard.press("Enter")) {
            assert!(
                visitor
                    .app
                    .workspace
                    .run
                    .go_to_line(keyboard.app.workspace.view.explained().unwrap())
            );
            let input = keyboard.app.frame_input();
            assert_eq!(
                Fingerprint::of(input.cluster),
                Fingerprint::of(visitor.app.cluster()),
                "{lines}"
            );
            assert_eq!(
                input.view.requests,
                visitor.app.workspace.run.latest_client_requests(2)
            );

            for (width, height) in [(80, 24), (120, 36)] {
                // A long chain can take the room of the cards. Then the logs show the servers.
                let has_cards = ![JOINT, STALE].contains(&lines) || width > 80;
                let signs: &[&str] = if has_cards {
                    &["─", "━"]
                } else {
                    &["─", "━", "●", "★", "✗"]
                };

                let picture = render_screen(&mut keyboard, width, height);
                for name in ["S1 ", "S2 ", "S3 ", "S4 ", "S5 "] {
                    let is_drawn = signs
                        .iter()
                        .any(|sign| picture.contains(&format!("{name}{sign}")));
                    assert!(is_drawn, "{picture}");
                }
            }
            keyboard.press("↑");
        }
    }
}

#[test]
fn opening_an_explanation_changes_neither_the_run_nor_the_screen_afterwards() {
    for (lines, before, after) in [
        (LOST, "a", "n"),
        (STALE, "a", "h"),
        (SNAPSHOT, "↑ ↑", "↓"),
        (JOINT, "u", "U"),
    ] {
        let [asked, silent] = [true, false].map(|asks| {
            let mut keyboard = play_script(lines);
            keyboard.press(before).press("a");
            if asks {
                keyboard.press("Enter ↑ ↑ ← ↑").wait(500).press("Esc");
            }

            let back = render_screen(&mut keyboard, 120, 36);
            keyboard.press(after).press("Space").wait(2_000);
            (
                back,
                render_screen(&mut keyboard, 120, 36),
                keyboard.app.workspace.run.position_and_branch_end(),
            )
        });
        assert_eq!(asked, silent, "{lines}");
    }
}

#[test]
fn a_deletion_shows_the_entry_that_it_is_about() {
    let picture = render_screen(play_script(LOST).press("Enter"), 80, 24);
    for words in ["S5 deletes entry 3 (x=2)", "[1│x=2", "[2│no-op]", "1 ≠ 2"] {
        assert!(picture.contains(words), "{words}\n{picture}");
    }
}

#[test]
fn a_snapshot_and_a_stale_read_are_traced_to_their_commands() {
    let chains =
        [SNAPSHOT, STALE].map(|lines| explanation_steps(play_script(lines).press("Enter")).join("\n"));
    insta::assert_snapshot!(chains.join("\n\n"));
}

#[test]
fn a_step_before_a_violation_is_shown_as_safe() {
    let mut keyboard = play_script(STALE);
    assert!(render_screen(keyboard.press("Enter"), 80, 24).contains("VIOLATION"));
    assert!(render_screen(keyboard.press("↑ ↑ ↑ ↑"), 80, 24).contains("safe ✓"));
}

#[test]
fn steps_can_be_clicked_on_a_small_screen() {
    let mut keyboard = play_script(LOST);
    let picture = render_screen(keyboard.press("Enter"), 80, 24);
    let place = find_text_position(&picture, "You cut S5 off");

    keyboard.app.update(Action::Press(place));
    assert!(render_screen(&mut keyboard, 80, 24).contains("▸You cut S5 off."));
}

#[test]
fn a_command_acts_at_the_present_and_ends_the_explanation() {
    let mut keyboard = play_script(LOST);
    let now = keyboard.app.cluster().now;
    keyboard.press("Enter ↑ ↑").run_command("crash 1");

    let input = keyboard.app.frame_input();
    assert!(input.view.overlay.is_none() && input.history_position.branches.is_empty());
    assert_eq!(input.cluster.now, now);
}

#[test]
fn each_layout_has_room_for_the_chosen_step() {
    for keys in ["a", "F5", "z", "z z", "z z z", "z z z z", "i", "3"] {
        let mut keyboard = play_script(LOST);
        keyboard.press(keys).press("Enter ↑");
        for (width, height) in [(40, 12), (72, 16), (60, 40), (80, 24), (100, 30), (200, 50)] {
            let picture = render_screen(&mut keyboard, width, height);
            assert!(picture.contains("You heal the network."), "{keys}\n{picture}");
        }
    }
}
