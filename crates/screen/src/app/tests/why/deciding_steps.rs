//! "Why?" opens on the step that has decided, and rows speak only of what is true in this run.

use raft_consensus::Rule;
use raft_simulator::playground::Command;

use crate::app::tests::{
    format_explanation, headline_text, play_script, render_screen, run_script, story_row_texts,
};
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::request::describe_outcome;
use crate::describe::why::{CauseStep, describe_row_problem};
use crate::state::action::Action;
use crate::testing::Keyboard;

/// Runs a script in a new cluster that has run for 500 ms.
fn play_in_cluster(nodes: u64, seed: u64, script: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(nodes, seed);
    run_script(&mut keyboard, &format!("wait 500ms; {script}"));
    keyboard
}

/// Presses `Enter`, and returns the step on which "Why?" opens.
fn open_why(keyboard: &mut Keyboard) -> CauseStep {
    keyboard.press("Enter");
    keyboard.app.frame_input().explained_step().unwrap().clone()
}

#[track_caller]
fn assert_has_row(keyboard: &Keyboard, text: &str) {
    let rows = story_row_texts(keyboard);
    assert!(rows.iter().any(|row| row == text), "{rows:#?}");
}

#[track_caller]
fn assert_no_row_has(keyboard: &Keyboard, words: &str) {
    let rows = story_row_texts(keyboard);
    assert!(!rows.iter().any(|row| row.contains(words)), "{rows:#?}");
}

#[test]
fn a_stuck_write_opens_on_its_missing_majority() {
    for (script, text) in [
        (
            "crash 1,2,3; write x=1; wait 600ms",
            "x=1 has 2 copies, and needs 3",
        ),
        ("isolate 5; write x=1; wait 50ms", "x=1 has 1 copy, and needs 3"),
        (
            "disk 500; write x=1; wait 100ms",
            "x=1 is on no disk yet, and needs 3 copies",
        ),
        // The second copy is saved after the row was closed.
        (
            "crash 1,2; write x=1; crash 3; wait 100ms",
            "x=1 has 2 copies, and needs 3",
        ),
    ] {
        let mut keyboard = play_script(script);
        assert_eq!(open_why(&mut keyboard).text, text, "{script}");

        let screen = render_screen(&mut keyboard, 80, 24);
        assert!(screen.lines().nth(1).unwrap().contains(text), "{screen}");
    }
}

#[test]
fn a_stuck_read_opens_on_the_question_that_gets_no_answer() {
    let step = open_why(&mut play_script("crash 1,2,3; read x; wait 50ms"));
    assert!(
        step.text.contains("asks the others if it still leads"),
        "{step:?}"
    );
}

#[test]
fn a_stuck_read_is_not_explained_by_the_timeout_of_a_write() {
    let script = "isolate 5; wait 600ms; write 5 x=2; wait 200ms; read 5 x; wait 500ms";
    let step = open_why(&mut play_script(script));
    assert!(
        step.text.contains("asks the others if it still leads"),
        "{step:?}"
    );
}

#[test]
fn the_client_shows_the_answer_that_its_retry_has_got() {
    let script = "break session-serial-check; open-session; wait 100ms; propose-in 2 append x a; \
                  wait 200ms; retry; wait 300ms";
    let keyboard = play_script(script);
    let retry = keyboard.app.frame_input().view.requests.last().unwrap();
    assert_eq!(describe_outcome(retry), "aa");
}

#[test]
fn a_retry_does_not_show_the_answer_to_the_first_attempt() {
    for (ending, outcome) in [
        ("retry; wait 300ms", "ok"),
        ("retry; wait 1ms", "pending"),
        ("retry; wait 1ms; crash leader; wait 1ms", "no answer"),
        // The session expires.
        ("wait 2s; retry; wait 300ms", "refused"),
    ] {
        let keyboard = play_script(&format!(
            "open-session 500ms; wait 100ms; propose-in 2 x=1; wait 100ms; {ending}"
        ));
        let retry = keyboard.app.frame_input().view.requests.last().unwrap();
        assert_eq!(describe_outcome(retry), outcome, "{ending}");
    }
}

#[test]
fn an_entry_after_a_conflict_is_not_called_the_conflict() {
    let script = "isolate 5; write 5 a=1; write 5 a=2; wait 600ms; heal; wait 500ms";
    let mut keyboard = play_script(script);
    open_why(&mut keyboard);

    let chain = format_explanation(&keyboard);
    assert!(
        chain.contains("S5 deletes a=2: it follows entry 2, which conflicts"),
        "{chain}"
    );
}

#[test]
fn a_retry_opens_on_the_stored_answer_or_on_the_second_execution() {
    let retry = "wait 200ms; retry; wait 300ms";

    let in_session = format!("open-session; wait 100ms; propose-in 2 append x a; {retry}");
    let step = open_why(&mut play_script(&in_session));
    assert!(step.text.contains("returns the stored answer"), "{step:?}");
    assert_eq!(step.why.values, ["the stored answer: a"]);

    let step = open_why(&mut play_script(&format!("append x a; {retry}")));
    assert_eq!(
        step.text,
        "S5 commits the retry, and executes x+a again: it has no session"
    );
}

#[test]
fn catching_up_from_a_snapshot_opens_on_the_snapshot() {
    let mut keyboard =
        play_script("crash 1; x=1; x=2; wait 100ms; snapshot 5; wait 200ms; restart 1; wait 500ms");
    let step = open_why(&mut keyboard);
    assert!(step.text.ends_with("so S5 sends its snapshot"), "{step:?}");
    assert_ne!(
        step.line,
        keyboard
            .app
            .frame_input()
            .view
            .chain_of_causes()
            .unwrap()
            .last_line()
    );
}

#[test]
fn a_small_screen_keeps_the_win_that_has_lost_a_write() {
    let mut keyboard = play_script("isolate 5; write x=1; wait 1s; heal; wait 1s");
    let screen = render_screen(keyboard.press("Enter"), 80, 24);
    for words in [
        "You cut S5 off",
        "S4 wins term 2 without x=1",
        "You heal",
        "▸S5 deletes x=1",
        "╭ Cluster",
    ] {
        assert!(screen.contains(words), "{words}\n{screen}");
    }
}

#[test]
fn the_first_why_has_one_rule_and_only_the_value_that_is_new() {
    let mut keyboard = play_script("write x=1; wait 100ms");
    let step = open_why(&mut keyboard);
    assert!(
        step.why
            .rule
            .starts_with("An entry of the leader's own term is committed")
    );
    assert_eq!(step.why.otherwise, "");

    let [value] = &step.why.values[..] else {
        panic!("{step:?}");
    };
    assert!(value.starts_with("stored and acknowledged by"), "{value}");
    assert!(!render_screen(&mut keyboard, 120, 36).contains("needed: 3 of 5"));
}

#[test]
fn elections_that_fail_for_lost_messages_are_no_tie() {
    let mut long_row_count = 0;
    for seed in [42, 1, 2, 3] {
        let keyboard = play_in_cluster(5, seed, "loss 70%; crash leader; wait 3s");
        for row in story_row_texts(&keyboard) {
            if row.contains("in terms") {
                long_row_count += 1;
                assert!(
                    row.ends_with("(too many requests and votes were lost)"),
                    "{seed}: {row}"
                );
            }
        }
    }
    assert!(long_row_count >= 2, "{long_row_count}");

    let mut keyboard = Keyboard::new(5, 42);
    keyboard.run_commands(&["loss 60%", "wait 5s"]);
    assert_no_row_has(&keyboard, "split the vote");
}

#[test]
fn a_cut_that_stops_the_only_eligible_candidate_explains_more_than_old_logs() {
    let script = "elect 1; wait 300ms; prevote on; crash 4,5; write x=1; wait 200ms; \
                  crash 1,2; restart 4,5; cut 3>4; wait 1500ms";
    let chain = format_explanation(play_in_cluster(5, 118, script).press("Enter"));
    assert!(
        chain.contains("You cut the link from S3 to S4") && chain.contains("S3 can reach only 2 of 5"),
        "{chain}"
    );
}

#[test]
fn a_timeout_blames_the_fault_that_still_keeps_heartbeats_away() {
    for (script, reason) in [
        (
            "isolate 5; wait 50ms; cut-power 5; wait 50ms; heal; restart 5; wait 1s",
            "S5 has restarted",
        ),
        (
            "latency 300..400; wait 100ms; crash 5; wait 3s",
            "the heartbeats of S5 are slow",
        ),
    ] {
        let keyboard = play_script(script);
        let story = keyboard.app.frame_input().story;
        let mut later_lines = story.partition_point(|line| line.at.nanos() < 500_000_000)..story.len();
        let timeout = later_lines.find_map(|line| story.line_facts(line).cause.timeout_reasons());

        let silence = timeout.unwrap().silence.unwrap().format_reason(story.names());
        assert!(silence.starts_with(reason), "{script}: {silence}");
    }
}

#[test]
fn a_forwarded_write_has_its_forwarding_as_a_step() {
    let mut keyboard = play_script("reroute on; cut 3>5; write 3 x=1; wait 800ms");
    let step = open_why(&mut keyboard);
    assert!(step.text.contains("does not reach S5"), "{step:?}");
    assert!(format_explanation(&keyboard).contains("S3 forwards x=1"));
}

#[test]
fn a_write_that_check_quorum_has_freed_names_the_step_down() {
    let script = "elect 1; wait 300ms; checkquorum on; crash 5; cut 2>1; cut 3>1; write x=1; wait 1500ms";
    let mut keyboard = Keyboard::new(5, 218);
    run_script(&mut keyboard, script);

    let chain = format_explanation(keyboard.press("Enter"));
    assert!(
        chain.contains("CheckQuorum on") && chain.contains("S1 steps down"),
        "{chain}"
    );
}

#[test]
fn the_headline_names_repeated_ties() {
    let keyboard = play_in_cluster(5, 7, "election-timeout 150..150; crash leader; wait 2s");
    assert_eq!(
        headline_text(&keyboard),
        "No leader. Elections keep ending in a tie."
    );
}

#[test]
fn a_learner_counts_while_that_rule_is_off() {
    let stuck_write = "join; wait 300ms; crash 1,2,3; write x=1; wait 500ms";

    let mut keyboard = play_script(&format!("auto-promote off; {stuck_write}"));
    assert_eq!(open_why(&mut keyboard).text, "x=1 has 2 copies, and needs 3");
    assert!(format_explanation(&keyboard).contains("Only voters count"));

    // The first wait stops at a violation.
    let mut keyboard = play_script(&format!("break learners-do-not-count; {stuck_write}"));
    assert_eq!(open_why(&mut keyboard).text, "x=1 has 3 copies, and needs 4");
    let chain = format_explanation(&keyboard);
    assert!(
        chain.contains("learners count as voters: S6") && !chain.contains("Only voters"),
        "{chain}"
    );

    // The picture counts in the same way.
    let screen = render_screen(&mut keyboard, 200, 50);
    assert!(
        screen.contains("x=1 has 3 copies, but S5 knows of only 1, and needs 4"),
        "{screen}"
    );
}

#[test]
fn the_headline_does_not_call_a_counted_learner_a_voter() {
    let script = "break learners-do-not-count; join; wait 300ms; crash 1,2; wait 100ms";
    assert_eq!(
        headline_text(&play_script(script)),
        "S5 leads term 1. It can reach 4 of 6, and counts learners toward a majority."
    );
}

#[test]
fn no_line_promises_what_a_disabled_rule_would_ensure() {
    let script = "disk 1 100; write x=1; wait 30ms; cut-power 1; isolate 2; tie-timers 3,4; wait 300ms";
    let collect_texts = |rule: Option<Rule>| {
        let mut keyboard = play_script("wait 1ms");
        let first_line = keyboard.app.frame_input().story.len();
        if let Some(rule) = rule {
            keyboard.app.update(Action::Do(Command::Break(rule)));
        }
        keyboard.run_commands(&script.split("; ").collect::<Vec<_>>());
        format!("{:?}", &keyboard.app.frame_input().story[first_line..])
    };

    let usual_texts = collect_texts(None);
    for (rule, promise) in [
        (
            Rule::PersistEntriesBeforeAcknowledging,
            "Answers wait for the disk",
        ),
        (
            Rule::PersistEntriesBeforeAcknowledging,
            "S1 has not acknowledged it",
        ),
        (Rule::UpToDateCheck, "Raft stays safe"),
        (Rule::OneVotePerTerm, "Simultaneous candidates split the vote"),
        (
            Rule::PersistVoteBeforeAnswering,
            "had not voted for another server",
        ),
        (Rule::ConfigurationAtAppend, "No other server can win"),
    ] {
        assert!(usual_texts.contains(promise), "{promise}");
        assert!(!collect_texts(Some(rule)).contains(promise), "{promise}");
    }
}

#[test]
fn a_row_of_commands_says_only_what_they_did() {
    for (script, row) in [
        ("shape bridge", "You cut 4 links both ways and restore all others"),
        (
            "crash 1,2; restart 1; heal",
            "You restart S1 and heal the network",
        ),
        (
            "crash 1; freeze 2; disk 50; heal all",
            "You speed up the disks, restart S1 and thaw S2",
        ),
        (
            "loss 10%; crash 1; restart 1; heal",
            "You restart S1 and heal the network, but links still lose messages",
        ),
    ] {
        assert_has_row(&play_script(script), row);
    }
}

#[test]
fn a_write_is_lost_when_its_last_copy_is_gone() {
    let erased_everywhere = "disk 300; write x=1; wait 100ms; cut-power all; restart all; wait 1s";
    let mut keyboard = play_in_cluster(3, 7, erased_everywhere);
    assert_has_row(&keyboard, "x=1 is lost");
    keyboard.press("Enter ←");
    let step = keyboard.app.frame_input().explained_step().unwrap();
    assert!(
        step.text.ends_with("power, which erases an unsaved copy of x=1"),
        "{step:?}"
    );

    // The last copies are in messages, which reach no running server.
    let mut keyboard = play_in_cluster(3, 7, "write x=1; cut-power all");
    assert_no_row_has(&keyboard, "is lost");
    run_script(&mut keyboard, "wait 100ms");
    assert_has_row(&keyboard, "x=1 is lost");
}

#[test]
fn a_write_is_not_lost_while_a_message_or_a_crashed_server_has_it() {
    for script in [
        "write x=1; cut-power 3; wait 2s",
        "disk 300; write x=1; wait 100ms; cut-power 1,2; crash 3; disk 1ms; restart 3; wait 2s",
    ] {
        let keyboard = play_in_cluster(3, 7, script);
        assert_no_row_has(&keyboard, "x=1 is lost");
    }
}

#[test]
fn no_server_is_behind_a_leader_that_is_down() {
    let keyboard = play_in_cluster(
        3,
        7,
        "crash 1; write x=1; wait 100ms; crash 3; restart 1; wait 100ms",
    );
    assert_no_row_has(&keyboard, "behind the leader");
}

#[test]
fn the_row_of_a_write_to_a_replaced_leader_names_the_newer_one() {
    for (fault, reason) in [
        ("isolate 5", "S4 is the newer leader"),
        ("freeze 5", "S5 is frozen, and S4 is the newer leader"),
    ] {
        let mut keyboard = play_script(&format!("{fault}; wait 1s"));
        keyboard.press("n");

        let input = keyboard.app.frame_input();
        let last_row = input.story.rows().all().len() - 1;
        let problem = describe_row_problem(
            input.story,
            last_row,
            input.story.len(),
            &input.outlook(),
            CommandPrefix::Colon,
        );
        assert_eq!(problem.as_deref(), Some(reason));
    }
}

#[test]
fn nine_servers_stand_in_reading_order_without_a_lone_link() {
    let mut keyboard = play_in_cluster(9, 2, "wait 30ms");
    let screen = render_screen(&mut keyboard, 120, 36);
    let second_row = screen.lines().find(|line| line.contains("╭ S4")).unwrap();
    assert!(second_row.find("S4") < second_row.find("S6"), "{screen}");

    let has_link = |screen: &str| {
        screen
            .chars()
            .any(|symbol| ('\u{2801}'..='\u{28ff}').contains(&symbol))
    };
    assert!(!has_link(&screen), "{screen}");
    assert!(has_link(&render_screen(keyboard.press("1"), 120, 36)));
}

#[test]
fn a_narrow_key_bar_offers_saving_and_undo() {
    for script in ["wait 1ms", "crash 5", "crash 1", "isolate 5"] {
        let mut keyboard = play_script(script);
        keyboard.app.workspace.view.toast = None;
        let screen = render_screen(&mut keyboard, 80, 24);
        let key_bar = screen.lines().last().unwrap();
        assert!(key_bar.contains("s save"), "{key_bar}");
    }

    let screen = render_screen(&mut play_script("wait 1ms"), 80, 24);
    assert!(
        screen.contains("p partition  u undo  s save  q quit  ? help"),
        "{screen}"
    );
}

/// Runs a script in a new cluster, and returns the chain of the last row that is not routine.
fn explain_last_outcome(nodes: u64, seed: u64, script: &str) -> String {
    let mut keyboard = Keyboard::new(nodes, seed);
    run_script(&mut keyboard, script);
    keyboard.press("Enter");
    format_explanation(&keyboard)
}

#[test]
fn a_read_that_ends_with_its_leadership_blames_the_step_down() {
    let script = "elect 1; wait 100ms; write x=1; wait 100ms; isolate 1; read 1 x by index; \
        until 2 leaders; wait 100ms; heal; wait 300ms";
    let chain = explain_last_outcome(5, 11, script);

    assert!(
        chain.contains("S1 refuses, because S1 has just stepped down"),
        "{chain}"
    );
    assert!(chain.contains("* You cut S1 off"), "{chain}");
}

#[test]
fn a_failed_election_names_each_dropped_request() {
    let chain = explain_last_outcome(3, 21, "elect 1; wait 3ms; drop 1>2; drop 1>3; wait 600ms");

    for voter in ["S2", "S3"] {
        assert!(
            chain.contains(&format!("You drop S1's vote request to {voter}")),
            "{chain}"
        );
    }
}

#[test]
fn a_leader_that_runs_again_is_not_called_stopped() {
    let chain = explain_last_outcome(5, 42, "wait 500ms; crash 5; wait 120ms; restart 5; wait 600ms");

    assert!(chain.contains("S5 has restarted, and no longer leads"), "{chain}");
}
