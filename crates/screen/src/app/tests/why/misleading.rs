//! Situations in which the Story or "Why?" could easily say something that misleads.

use crate::app::tests::*;
use crate::app::windows::why;

/// Starts a cluster, waits 500 ms for its first leader, and runs a script.
fn play(nodes: u64, seed: u64, script: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(nodes, seed);
    keyboard.resize(80, 24);
    run_script(&mut keyboard, &format!("wait 500ms; {script}"));
    keyboard
}

/// Returns the text of "Why?" at the end of a script.
fn ask_why(nodes: u64, seed: u64, script: &str) -> String {
    format_explanation(play(nodes, seed, script).press("Enter"))
}

#[track_caller]
fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in\n{text}");
}

#[track_caller]
fn assert_omits(text: &str, words: &str) {
    assert!(!text.contains(words), "`{words}` in\n{text}");
}

const DISRUPTION: &str = "isolate 4; wait 1500ms; write x=1; wait 200ms; heal; wait 1s";

#[test]
fn a_win_does_not_count_the_elections_of_another_server() {
    let rows = story_row_texts(&play(5, 23, DISRUPTION)).join("\n");
    assert_says(&rows, "S2 wins term 10, after failed elections");
}

#[test]
fn a_small_screen_keeps_the_step_down_in_a_chain() {
    let mut keyboard = play(5, 23, DISRUPTION);
    assert_says(
        &render_plain_text(keyboard.press("Enter"), 80, 24),
        "S2 sees term 8, and steps down.",
    );
}

#[test]
fn a_small_screen_shows_the_whole_selected_step() {
    let mut keyboard = play(9, 23, "crash 1,3,4,5; wait 300ms; crash 2; wait 2s");
    let screen = render_plain_text(keyboard.press("Enter"), 80, 24);
    assert_omits(&screen, "…");
    assert_says(&screen, "9 voters");
}

#[test]
fn a_win_wraps_if_the_story_has_room() {
    let keyboard = play(5, 42, "tie-timers; wait 1s");
    assert_says(&render_plain_text(&keyboard, 80, 24), "after a failed election");

    // A row that fits is not repeated.
    let wide_screen = render_plain_text(&keyboard, 160, 40);
    assert_eq!(wide_screen.matches("after a failed election").count(), 1);
}

#[test]
fn the_count_of_copies_has_no_marks_of_an_earlier_check() {
    let mut keyboard = play(5, 58, "crash 1,2,3; write x=1; wait 500ms");
    let screen = render_plain_text(keyboard.press("Enter"), 80, 24);
    assert_says(&screen, "x=1 has 2 copies, and needs 3");
    assert_omits(&screen, "term 1 = 1");
    assert_omits(&screen, "[1│no-op]");
}

#[test]
fn a_retried_command_is_not_called_impossible_to_commit() {
    let lost_try = "open-session; wait 100ms; isolate 2; propose-in 2 2 append x a; wait 800ms";
    assert_says(&ask_why(3, 23, lost_try), "can never be committed");

    for ending in ["", "; heal; wait 500ms"] {
        let mut keyboard = play(3, 23, &format!("{lost_try}; retry; wait 300ms{ending}"));
        assert_omits(&render_plain_text(&keyboard, 120, 40), "no longer be committed");

        let rows = story_row_texts(&keyboard);
        let row = rows.iter().position(|row| row.contains("will be lost")).unwrap();
        why::explain_story_row(&mut keyboard.app.workspace, row);
        assert_omits(&format_explanation(&keyboard), "can never be committed");
    }
}

#[test]
fn a_follower_catches_up_when_its_entries_arrive() {
    let script = "disk 2 300; write x=1; wait 100ms; cut-power 2; wait 800ms; restart 2; wait 1500ms";
    let screen = render_plain_text(&play(5, 23, script), 160, 40);
    let row = screen.lines().find(|row| row.contains("S2 catches up")).unwrap();
    assert_says(row, "1.762");
}

#[test]
fn a_thawed_leader_steps_down_because_it_was_frozen() {
    let chain = ask_why(5, 11, "freeze 2; wait 1s; thaw 2; wait 300ms");
    assert_says(&chain, "S2 steps down");
    assert_says(&chain, "* You freeze S2");
}

#[test]
fn a_leader_steps_down_before_it_times_out() {
    let chain = ask_why(5, 58, "checkquorum on; partition 4,5; write 4 x=1; wait 1s");
    assert_says(&chain, "S4 steps down: it has not heard from a majority");
    assert_says(&chain, "* You partition");
}

#[test]
fn a_violation_names_no_fault_outside_its_causes() {
    let chain = ask_why(
        5,
        58,
        "break one-vote-per-term; crash 1; wait 200ms; tie-timers; wait 500ms",
    );
    assert_says(&chain, "You break the rule one-vote-per-term");
    assert_says(&chain, "You make all servers time out");
    assert_omits(&chain, "crash");
}

#[test]
fn only_an_expired_session_is_called_expired() {
    let refuse_after = |lines: &str| {
        let script =
            format!("open-session 1s; wait 100ms; {lines}; wait 200ms; propose-in 2 x=2; wait 300ms");
        ask_why(5, 58, &script)
    };

    assert_says(
        &refuse_after("propose-in 2 x=1; wait 2s; write y=1"),
        "its session has expired",
    );
    assert_says(&refuse_after("close-session 2"), "its session is not open");
}

#[test]
fn a_lost_election_names_a_log_that_was_too_old() {
    let script = "crash 5; write x=1; wait 400ms; crash 2; restart 5; elect 5; wait 1s";
    assert_says(&ask_why(5, 23, script), "the log of S5 is not up-to-date");
}

#[test]
fn a_commit_says_if_the_disk_of_its_leader_lacks_the_entry() {
    assert_says(
        &ask_why(5, 11, "disk 2 400; write x=1; wait 200ms"),
        "without S2's own disk",
    );
    assert_omits(&ask_why(5, 11, "write x=1; wait 200ms"), "own disk");
}
