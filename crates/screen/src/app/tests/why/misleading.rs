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

#[test]
fn elections_that_no_server_can_win_are_not_called_ties() {
    let mut ring = Keyboard::new(5, 9);
    run_script(
        &mut ring,
        "wait 400ms; shape ring; wait 2s; crash leader; wait 3s",
    );
    let mut typed_logs = play(5, 42, "logs 1 1 1 / 1 1 / 1 / 1 down / 1 down; cut 1-3; wait 5s");

    for keyboard in [&mut ring, &mut typed_logs] {
        let reason = "No server can win: those that reach a majority have old logs";
        assert_says(&headline_text(keyboard), reason);
        assert_omits(&story_row_texts(keyboard).join("\n"), "split the vote");

        let chain = format_explanation(keyboard.press("Enter"));
        assert_says(&chain, reason);
        assert_says(&chain, "You cut");
        assert_omits(&chain, "random timeouts");
    }
}

#[test]
fn a_timeout_names_the_clock_that_caused_it() {
    let chain = ask_why(5, 7, "drift leader -80%; wait 3s");
    assert_says(&chain, "the clock of S3 is slow");
    assert_says(&chain, "You make S3's clock 80 % slow");

    let chain = ask_why(5, 7, "heartbeat 140; drift 2 90%; until a new leader");
    assert_says(&chain, "its clock is fast");
    assert_says(&chain, "You make S2's clock 90 % fast");
}

#[test]
fn a_timeout_does_not_name_a_clock_that_made_no_difference() {
    let chain = ask_why(5, 7, "drift leader -1%; heartbeat 400; until a new leader");
    assert_says(&chain, "You set heartbeats");
    assert_omits(&chain, "clock");
}

#[test]
fn a_setting_cites_only_a_rule_that_applies() {
    for (script, words) in [
        ("heartbeat 400", "Heartbeats must be frequent enough"),
        ("election-timeout 5..10", "Election timeouts must be"),
        ("drift 1 50%", "with its own clock"),
        ("prevote on; x=1; wait 100ms; prevote off", "Without PreVote"),
        ("lease on; x=1; wait 100ms; lease off", "Without a lease"),
    ] {
        let mut keyboard = play(5, 42, script);
        let step = keyboard
            .press("Enter")
            .app
            .frame_input()
            .explained_step()
            .unwrap();
        assert_says(&step.why.rule, words);
    }
}

/// Returns the text of "Why?" for the last row that contains `words`.
fn explain_row(mut keyboard: Keyboard, words: &str) -> String {
    let rows = story_row_texts(&keyboard);
    let row = rows.iter().rposition(|row| row.contains(words));
    why::explain_story_row(
        &mut keyboard.app.workspace,
        row.unwrap_or_else(|| panic!("{rows:#?}")),
    );
    format_explanation(&keyboard)
}

#[test]
fn lost_data_names_the_broken_rule() {
    let keyboard = play(
        3,
        9,
        "break truncate-only-on-conflict; reordering 50%; workload 50; wait 1s",
    );
    assert_says(
        &explain_row(keyboard, "lost data"),
        "You break the rule truncate-only-on-conflict",
    );
}

#[test]
fn a_lost_write_that_was_committed_is_not_called_impossible_to_commit() {
    let script =
        "crash 3; write x=1; wait 100ms; crash 2; wipe 1; restart 3; elect 3; wait 300ms; wait 300ms";
    let chain = explain_row(play(3, 42, script), "x=1");
    assert_says(&chain, "the committed x=1");
    assert_omits(&chain, "never");
}

#[test]
fn a_write_that_its_voters_keep_is_not_called_lost() {
    let script =
        "break up-to-date-check; isolate 2; write x=1; wait 100ms; heal; elect 2; wait 300ms; wait 300ms";
    let rows = story_row_texts(&play(5, 42, script)).join("\n");
    assert_says(&rows, "x=1 was confirmed, and the new leader S2 lacks it");
    assert_omits(&rows, "lost");
}

#[test]
fn a_leader_that_ignores_higher_terms_is_not_called_unaware() {
    let script = "break step-down-on-higher-term; isolate 3; wait 700ms; heal; write 3 x=1; wait 1s";
    let screen = render_plain_text(&play(5, 7, script), 200, 50);
    assert_says(&screen, "S3 ignores that its term is over");
    assert_omits(&screen, "know yet");
}

#[test]
fn a_follower_that_lost_an_unsaved_entry_names_its_slow_disk() {
    let script = "disk 3 500; write x=1; wait 100ms; cut-power 3; wait 600ms; restart 3; wait 1s";
    let chain = explain_row(play(3, 7, script), "S3 is behind");
    assert_says(&chain, "You set S3's disk");
    assert_says(&chain, "S3 loses entry 2");
}

#[test]
fn only_a_leader_needs_copies() {
    let mut keyboard = play(5, 42, "crash 1,2,3; write x=1; wait 100ms");
    assert_says(&render_screen(&mut keyboard, 80, 24), "S5's copies (needs 3)");

    let screen = render_screen(keyboard.press("4"), 80, 24);
    assert_says(&screen, "S4's copies");
    assert_omits(&screen, "copies (needs");
}
