//! `Enter` traces a row of the Story back to a command. Stuck requests and failing elections show
//! their reason.

use raft_simulator::explain::story::unstyled_sentence_text;

use crate::app::tests::story::rows::render_story_rows;
use crate::app::tests::{
    find_text_position, format_explanation, headline_text, play_commands, play_spaced_commands,
    render_screen, story_row_texts,
};
use crate::state::action::Action;
use crate::testing::Keyboard;

#[test]
#[ignore = "slow; ./check runs it"]
fn each_kind_of_outcome_is_traced_to_its_command() {
    let runs: &[&[&str]] = &[
        &[],
        &["x=1", "wait 1s"],
        &["read x", "wait 1s"],
        &["crash 5", "wait 1s"],
        &["crash 5", "tie-timers", "wait 1s"],
        &["freeze 5", "wait 1s"],
        &["transfer 2", "wait 1s"],
        &["remove 5", "wait 1s"],
        &["heartbeat 400", "wait 700ms"],
        &["isolate 1", "wait 1s", "heal", "wait 500ms"],
        &["checkquorum on", "isolate 5", "wait 1s"],
        &["prevote on", "crash 3,4,5", "wait 1s"],
        &["crash 3,4,5", "wait 1s", "restart 3", "wait 1s"],
        &["timeout 3ms", "wait 300ms"],
        &["latency 400", "wait 2s"],
        &["crash 2", "remove 2", "wait 200ms", "restart 2", "wait 1500ms"],
        &["crash 1,2,3", "x=1", "wait 1s"],
        &[
            "crash 1,2,3",
            "x=1",
            "wait 1s",
            "restart 1",
            "until entry x=1 committed",
            "wait 1ms",
        ],
        &["disk 500", "x=1", "wait 200ms"],
        &["freeze 5", "propose 5 x=1", "wait 10ms"],
        &["isolate 5", "x=1", "wait 1s"],
        &["isolate 5", "x=1", "wait 1s", "heal", "wait 1s"],
        &["disk 5 full", "x=1", "wait 10ms"],
        &["freeze 5", "propose 5 x=1", "wait 10ms", "crash 5", "wait 1ms"],
        &["crash 1,2,3", "remove 4", "wait 10ms", "remove 1", "wait 1ms"],
        &["crash 5", "wait 220ms", "propose 4 x=1", "wait 1ms"],
        &["break one-vote-per-term", "crash 5", "tie-timers", "wait 1s"],
        &[
            "break up-to-date-check",
            "isolate 1",
            "x=1",
            "wait 1s",
            "heal",
            "elect 1",
            "wait 1s",
        ],
    ];
    let explained = runs.iter().map(|lines| {
        let mut keyboard = play_commands(lines);
        keyboard.press("Enter");
        format!("> {}\n{}\n", lines.join("; "), format_explanation(&keyboard))
    });
    insta::assert_snapshot!(explained.collect::<Vec<_>>().join("\n"));
}

#[test]
fn enter_on_a_step_jumps_to_its_moment() {
    let mut keyboard = play_spaced_commands(&["crash 5"]);
    keyboard.press("Enter");
    insta::assert_snapshot!("chain_80x24", render_screen(&mut keyboard, 80, 24));
    insta::assert_snapshot!("chain_120x36", render_screen(&mut keyboard, 120, 36));

    let crashed_at = keyboard.app.workspace.run.commands()[0].at;
    keyboard.press("↑ ↑ ↑ Enter");
    assert!(keyboard.app.frame_input().view.overlay.is_none());
    assert_eq!(keyboard.app.cluster().now, crashed_at);
    assert_eq!(
        unstyled_sentence_text(&keyboard.app.frame_input().headline_forms()[0]),
        "You crash S5."
    );
}

#[test]
fn a_click_explains_a_row_and_another_shows_a_step() {
    let mut keyboard = play_spaced_commands(&["crash 5", "x=1"]);
    let click = |keyboard: &mut Keyboard, words: &str| {
        let screen = render_screen(keyboard, 120, 36);
        keyboard
            .app
            .update(Action::Press(find_text_position(&screen, words)));
    };

    click(&mut keyboard, "wins term 2");
    assert!(format_explanation(&keyboard).contains("* You crash S5"));
    click(&mut keyboard, "times out");
    assert!(
        unstyled_sentence_text(&keyboard.app.frame_input().describe_situation()).ends_with("asks for votes.")
    );
}

#[test]
fn the_left_arrow_moves_the_explanation_to_earlier_outcomes() {
    let mut keyboard = play_spaced_commands(&["x=1", "isolate 5", "propose 5 x=2", "heal", "x=3", "x=4"]);
    keyboard.press("Enter");

    let titles = [(); 4].map(|()| {
        format_explanation(keyboard.press("←"))
            .lines()
            .next()
            .unwrap()
            .to_owned()
    });
    assert_eq!(titles[0], "x=2 is lost");
    assert!(titles[1].starts_with("S5 steps down"), "{titles:?}");
    assert_eq!(titles[2..], ["S4 wins term 2", "S5 wins term 1"]);
}

#[test]
fn a_chain_opens_beneath_its_row() {
    let lines = [
        "x=1",
        "isolate 5",
        "propose 5 x=2",
        "heal",
        "crash leader",
        "crash 1,5",
        "x=3",
    ];
    let mut keyboard = play_spaced_commands(&lines);
    insta::assert_snapshot!("opened_120x36", render_screen(keyboard.press("Enter"), 120, 36));
}

#[test]
fn a_waiting_write_names_its_first_obstacle_and_the_copies_that_do_not_count() {
    let lines = [
        "crash 1,2",
        "wait 1ms",
        "remove 5",
        "x=1",
        "wait 300ms",
        "isolate 3",
        "wait 1ms",
    ];
    let chain = format_explanation(play_commands(&lines).press("Enter"));
    for words in [
        "You crash S1 and S2",
        "You remove S5",
        "a copy at S5 doesn't help",
    ] {
        assert!(chain.contains(words), "{chain}");
    }
}

#[test]
fn failing_elections_blame_the_fault_that_still_acts() {
    let mut keyboard = play_commands(&["isolate 1", "wait 1s", "partition 1,2|3,4|5", "wait 1s"]);
    let chain = format_explanation(keyboard.press("Enter"));
    assert!(chain.contains("* You partition S1 S2 | S3 S4 | S5"), "{chain}");
}

#[test]
fn a_violation_without_harm_still_names_its_step() {
    let last_row = |lines: &[&str]| story_row_texts(&play_commands(lines)).pop().unwrap();

    let votes = last_row(&["break one-vote-per-term", "crash 5", "tie-timers", "wait 15ms"]);
    assert!(votes.contains("voted for both itself and"), "{votes}");

    let early = last_row(&["break persist-entries-before-acknowledging", "x=1", "wait 100ms"]);
    assert!(
        early.starts_with("An unsafe step: ") && early.contains("Violated: Persist before acknowledging."),
        "{early}"
    );
}

#[test]
fn a_cut_off_candidate_is_not_the_reason_why_the_others_fail() {
    let keyboard = play_commands(&["disk 400", "isolate 1", "crash 5", "wait 2s"]);
    assert_eq!(
        headline_text(&keyboard),
        "No leader. Elections fail: a slow disk takes too long to save a vote."
    );
}

#[test]
fn a_small_story_keeps_the_elections_that_fail() {
    let mut lines = ["x=1", "wait 100ms"].repeat(12);
    lines.extend(["crash 3,4,5", "wait 1s"]);
    assert!(render_screen(&mut play_commands(&lines), 80, 24).contains("only 2 of 5"));
}

#[test]
fn the_arrows_move_by_rows_and_name_the_cause() {
    let mut keyboard = play_spaced_commands(&["x=1", "crash 5", "x=2"]);
    let end = keyboard.app.cluster().now;
    let mut press = |key: &str| {
        let rows = render_story_rows(keyboard.press(key));
        let here = rows.iter().position(|row| row.starts_with('▸')).unwrap();
        rows[here..].iter().take(2).cloned().collect::<Vec<_>>()
    };

    assert!(press("↑")[0].starts_with("▸You write x=2 at S4: committed"));
    assert_eq!(press("↑"), ["▸S4 wins term 2", "cause: You crash S5"]);
    assert_eq!(press("↑")[0], "▸You crash S5");
    assert_eq!(press("↓")[0], "▸S4 wins term 2");

    // An open row is stepped through, up to its first event.
    assert!(press(",")[0].contains("votes for S4"));
    assert!(press("↑")[0].contains("votes for S4"));

    keyboard.press("End ↑ ↓");
    assert_eq!(keyboard.app.cluster().now, end);
}

#[test]
fn next_and_previous_move_by_events() {
    let mut keyboard = play_spaced_commands(&["x=1"]);
    let newest = keyboard.app.frame_input().story.len() - 1;
    for (words, line) in [
        ("previous", newest - 1),
        ("previous", newest - 2),
        ("next", newest - 1),
    ] {
        keyboard.run_command(words);
        assert_eq!(keyboard.app.workspace.run.here(), Some(line));
    }
}

#[test]
fn the_arrows_step_through_each_event_of_typed_logs() {
    let mut keyboard = play_commands(&["logs 1,1;1;1", "elect 1", "wait 200ms"]);
    let newest = keyboard.app.frame_input().story.len() - 1;
    keyboard.press("↑ ↑");
    assert_eq!(keyboard.app.workspace.run.here(), Some(newest - 2));
}

#[test]
fn the_headline_says_why_no_leader_lasts() {
    let mut keyboard = play_commands(&["timeout 3ms", "wait 300ms"]);
    let reason = "Elections fail: a timeout of 3 ms is shorter than a round trip";
    assert_eq!(headline_text(&keyboard), format!("No leader. {reason}."));
    assert_eq!(
        keyboard.press("0").toast(),
        format!("There is no leader. {reason}")
    );

    keyboard.run_command("timeout 150..300");
    assert!(!headline_text(&keyboard).contains("fail"));

    let keyboard = play_commands(&["crash 2", "remove 2", "wait 200ms", "restart 2", "wait 1500ms"]);
    assert!(headline_text(&keyboard).contains("S2 was removed and doesn't know it"));
}

#[test]
fn a_stuck_row_has_its_reason_beneath_it() {
    for (lines, row, reason) in [
        (&["crash 1,2,3", "x=1"][..], "pending", "S5 can reach only S4"),
        (&["crash 3,4,5"], "terms 2–", "can reach only 2 of 5 voters"),
        (
            &["crash 1,2,3", "remove 4", "remove 1"],
            "refused",
            "the previous change, entry 2, is not",
        ),
    ] {
        let rows = render_story_rows(&mut play_spaced_commands(lines));
        let place = rows.iter().rposition(|text| text.contains(row)).unwrap();
        assert!(rows[place + 1].contains(reason), "{rows:#?}");
    }
}

#[test]
fn the_message_that_there_is_no_leader_ends_with_the_election() {
    let mut keyboard = play_commands(&["speed 1", "crash 5", "run", "remove 1"]);
    assert!(keyboard.toast().starts_with("There is no leader now"));

    keyboard.wait(1_000);
    assert_eq!(keyboard.app.cluster().leaders().len(), 1);
    assert_eq!(keyboard.toast(), "");
}

#[test]
fn the_row_of_a_repair_names_the_remaining_faults() {
    for (lines, row) in [
        (
            ["disk 1 50..200", "disk 1 repaired"],
            "You repair S1's disk, but it stays slow",
        ),
        (["disk 1 fails", "disk 1 repaired"], "You repair S1's disk"),
        (
            ["loss 10%", "heal"],
            "You heal the network, but links still lose messages",
        ),
        (
            ["isolate 1", "restore 1-2"],
            "You restore S1 – S2, but the partition stays",
        ),
        (["heal", "partition 1|2"], "You partition S1 | S2 | S3 | S4 | S5"),
    ] {
        let keyboard = play_commands(&[lines[0], "wait 1ms", lines[1]]);
        let rows = keyboard.app.frame_input().story.rows().all();
        assert_eq!(rows.last().unwrap().describe_final_state(), row);
    }
}

#[test]
fn each_form_of_a_large_partition_is_a_whole_sentence() {
    let mut keyboard = Keyboard::with_leader(9, 1);
    keyboard.run_command("partition 1,3,5,7|2,4,6,8,9");
    assert!(render_screen(&mut keyboard, 80, 24).contains("You cut S1 S3 S5 S7 off"));
}

#[test]
fn the_copies_of_learners_are_not_counted() {
    let keyboard = play_commands(&["demote 1", "wait 200ms", "crash 2,3", "x=1", "wait 100ms"]);
    let rows = keyboard.app.frame_input().story.rows().all();
    assert_eq!(
        rows.last().unwrap().describe_final_state(),
        "You write x=1 at S5: pending, with 2 of the 3 copies it needs"
    );
}
