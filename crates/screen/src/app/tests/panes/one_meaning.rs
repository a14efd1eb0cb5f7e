//! The screen states each fact once, its fixed sentences are true, and "Why?" always shows the
//! cause.

use raft_consensus::Rule;
use raft_simulator::playground::Command;

use crate::app::tests::{format_explanation, headline_text, play_commands, render_screen};
use crate::state::action::Action;
use crate::testing::Keyboard;

const LOST_WRITE: [&str; 5] = ["isolate 5", "write 5 x=1", "wait 600ms", "heal", "wait 300ms"];

/// Returns the row and the column of the top left corner of each server's card.
fn card_positions(screen: &str) -> Vec<(usize, usize)> {
    let mut positions = Vec::new();
    for (row, line) in screen.lines().enumerate() {
        let characters: Vec<char> = line.chars().collect();
        let is_card = |column: &usize| {
            "╭┏".contains(characters[*column])
                && characters[column + 2] == 'S'
                && characters[column + 3].is_ascii_digit()
        };
        positions.extend(
            (0..characters.len().saturating_sub(3))
                .filter(is_card)
                .map(|column| (row, column)),
        );
    }
    positions
}

#[test]
fn each_size_shows_the_commands_at_each_step() {
    let runs: [(&[&str], &[&str]); 3] = [
        (&LOST_WRITE, &["You cut S5 off", "You write x=1", "You heal"]),
        (&["crash 5", "wait 1s"], &["You crash S5"]),
        (
            &["disk 1 2000", "disk 2 2000", "crash 3", "x=1", "wait 500ms"],
            &["S1", "S2", "You crash S3", "It is pending"],
        ),
    ];
    for (lines, causes) in runs {
        let mut keyboard = play_commands(lines);
        keyboard.press("Enter");
        for _ in 0..6 {
            for (width, height) in [(80, 24), (120, 36), (60, 20), (100, 16)] {
                let screen = render_screen(&mut keyboard, width, height);
                assert!(causes.iter().all(|cause| screen.contains(cause)), "{screen}");
            }
            keyboard.press("↑");
        }
    }
}

#[test]
fn the_cards_keep_their_places_when_an_explanation_opens() {
    for lines in [
        &["isolate 2", "wait 1s", "heal", "wait 1s"][..],
        &LOST_WRITE,
        &["x=1", "wait 200ms"],
    ] {
        for (width, height) in [(80, 24), (120, 36)] {
            let mut keyboard = play_commands(lines);
            let before = card_positions(&render_screen(&mut keyboard, width, height));
            let after = render_screen(keyboard.press("Enter"), width, height);
            assert_eq!(before.len(), 5);
            assert_eq!(card_positions(&after), before, "{after}");
        }
    }
}

#[test]
fn a_stuck_write_blames_the_faults_that_it_needs_and_no_others() {
    let needs_all = format_explanation(
        play_commands(&["disk 1 2000", "disk 2 2000", "crash 3", "x=1", "wait 500ms"]).press("Enter"),
    );
    let commands: Vec<&str> = needs_all
        .lines()
        .skip(1)
        .filter(|step| step.contains("You "))
        .collect();
    assert_eq!(commands.len(), 4, "{needs_all}");

    let mut keyboard = play_commands(&["crash 1", "isolate 5", "write 5 x=1", "wait 100ms"]);
    let needs_the_cut = format_explanation(keyboard.press("Enter"));
    assert!(
        needs_the_cut.contains("You cut S5 off") && !needs_the_cut.contains("crash"),
        "{needs_the_cut}"
    );
}

/// Runs a script such as `crash 5; wait 1s`, and asserts that "Why?" names each cause.
fn assert_explanation_names_causes(script: &str, causes: &[&str]) {
    let lines: Vec<&str> = script.split("; ").collect();
    let chain = format_explanation(play_commands(&lines).press("Enter"));
    assert!(causes.iter().all(|cause| chain.contains(cause)), "{chain}");
}

#[test]
fn a_disrupted_leader_is_traced_to_the_isolation_and_the_healing() {
    assert_explanation_names_causes(
        "isolate 1; wait 1s; heal; wait 500ms",
        &["You cut S1 off", "You heal"],
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_outcome_names_the_faults_that_led_to_it() {
    let stale_read = "x=1; wait 200ms; break read-index-quorum; partition 4,5|1,2,3; elect 3; wait 500ms; \
        write 3 x=2; wait 300ms; read 5 x; wait 200ms";
    let old_log = "crash 1; x=1; wait 300ms; break up-to-date-check; crash 5; restart 1; elect 1; wait 1s";
    let slow_commit = "crash 1; wait 1ms; crash 2; disk 4 2000; x=1; wait 3s";
    for (lines, causes) in [
        (stale_read, &["You partition", "You break"][..]),
        (old_log, &["You crash S1", "You write x=1", "You break"]),
        (
            "crash 5; crash 1; wait 1ms; cut 2-3; cut 2-4; cut 3-4; wait 2s",
            &["You crash", "You cut S"],
        ),
        (
            "isolate 1; wait 1s; heal; wait 500ms",
            &["You cut S1 off", "You heal"],
        ),
        (
            "break step-down-on-higher-term; transfer 2; wait 1s",
            &["You break"],
        ),
        ("break read-index-quorum; read x; wait 10ms", &["You break"]),
        (
            slow_commit,
            &["You crash S1", "You crash S2", "S4's disk", "S5 commits"],
        ),
    ] {
        assert_explanation_names_causes(lines, causes);
    }
}

#[test]
fn a_closed_row_says_nothing_that_a_later_one_contradicts() {
    let screen = render_screen(&mut play_commands(&LOST_WRITE), 120, 36);
    assert!(screen.contains("x=1 is lost"), "{screen}");
    assert!(
        !screen.contains("pending") && !screen.contains("will be lost"),
        "{screen}"
    );
}

#[test]
fn a_stale_leader_is_called_stale_once() {
    for (width, height) in [(80, 24), (120, 36), (200, 50), (100, 16)] {
        let screen = render_screen(&mut play_commands(&LOST_WRITE[..3]), width, height);
        assert_eq!(screen.matches("stale").count(), 1, "{screen}");
        assert!(!screen.contains("x=1 has 1 copy"), "{screen}");
    }
}

#[test]
fn a_remark_appears_in_the_row_of_its_request() {
    let screen = render_screen(
        &mut play_commands(&["x=1", "wait 100ms", "isolate 5", "x=2", "wait 600ms"]),
        120,
        36,
    );
    let row = screen.lines().find(|row| row.contains("(will be lost)"));
    assert!(row.is_some_and(|row| row.contains("│ x=2 ")), "{screen}");
}

#[test]
fn the_headline_reports_repeated_elections_and_stuck_writes() {
    let mut keyboard = play_commands(&["heartbeat 500", "wait 1500ms"]);
    let mut with_leader = 0;
    for _ in 0..20 {
        keyboard.run_command("wait 70ms");
        let headline = headline_text(&keyboard);
        assert!(!headline.contains("can reach all"), "{headline}");
        with_leader +=
            usize::from(headline.contains("after repeated elections: timers expired between two heartbeats"));
    }
    assert!(with_leader > 10, "{with_leader}");

    assert_eq!(
        headline_text(&play_commands(&["disk 2000", "x=1", "wait 100ms"])),
        "S5 leads, but x=1 is pending: a server must first wait for its slow disk."
    );
    for lines in [
        &["x=1", "wait 5ms"][..],
        &["crash 5", "wait 1s", "restart 5", "transfer 2", "wait 1s"],
    ] {
        assert!(headline_text(&play_commands(lines)).ends_with("and can reach all voters."));
    }
}

/// Breaks each rule in a run of its own, and asserts that each line that quotes the rule says that
/// it is off. Returns the number of these lines.
fn assert_broken_rules_are_quoted_as_off(rules: &[Rule]) -> usize {
    let lines = [
        "x=1",
        "wait 100ms",
        "read x",
        "wait 100ms",
        "isolate 5",
        "x=2",
        "wait 600ms",
        "heal",
        "wait 300ms",
    ];
    let mut quoted = 0;
    for &rule in rules {
        let mut keyboard = play_commands(&[]);
        keyboard.app.update(Action::Do(Command::Break(rule)));
        let broken_at = keyboard.app.frame_input().story.len();
        keyboard.run_commands(&lines);

        for line in &keyboard.app.frame_input().story[broken_at..] {
            if line.mark.is_none() && line.why.rule.contains(rule.sentence()) {
                assert!(
                    line.why.rule.starts_with("This rule is off"),
                    "{rule:?}: {line:?}"
                );
                quoted += 1;
            }
        }
    }
    quoted
}

#[test]
fn reads_and_votes_say_that_their_rule_is_off() {
    let quoted = assert_broken_rules_are_quoted_as_off(&[Rule::ReadIndexQuorum, Rule::UpToDateCheck]);
    assert!(quoted > 0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_line_quotes_a_rule_that_is_off_as_if_it_held() {
    let quoted = assert_broken_rules_are_quoted_as_off(&Rule::whole_rules().collect::<Vec<_>>());
    assert!(quoted > 20, "{quoted}");
}

#[test]
fn an_unconfirmed_read_is_not_explained_as_asking_other_servers() {
    let mut keyboard = play_commands(&[
        "break read-index-quorum",
        "x=1",
        "wait 100ms",
        "isolate 5",
        "wait 600ms",
    ]);
    keyboard.run_commands(&["write 4 x=2", "wait 100ms", "read 5 x", "wait 10ms"]);
    let chain = format_explanation(keyboard.press("Enter"));
    assert!(
        chain.contains("waits for no other server") && !chain.contains("asks the others"),
        "{chain}"
    );
}

#[test]
fn a_large_cluster_draws_the_messages_of_one_server() {
    for count in [7, 9, 25] {
        let mut keyboard = Keyboard::with_leader(count, 42);
        keyboard.run_commands(&["x=1", "wait 2ms"]);
        assert_eq!(keyboard.app.frame_input().focused_servers(), []);
        for keys in ["3", "2"] {
            let screen = render_screen(keyboard.press(keys), 120, 36);
            let input = keyboard.app.frame_input();
            let [focus] = input.focused_servers()[..] else {
                panic!("{screen}");
            };
            let messages = input.visible_messages();
            assert!(screen.contains(&format!("only the links of {focus}")), "{screen}");
            assert!(!messages.is_empty());
            assert!(
                messages
                    .iter()
                    .all(|message| [message.envelope.from, message.envelope.to].contains(&focus))
            );
        }
    }
}

#[test]
fn a_violation_stops_on_a_picture_without_messages() {
    let keyboard = play_commands(&["break one-vote-per-term", "crash 5", "tie-timers", "wait 1s"]);
    let input = keyboard.app.frame_input();
    assert!(input.visible_violation().is_some() && !input.cluster.messages.is_empty());
    assert!(input.visible_messages().is_empty());
}

#[test]
fn an_entry_of_an_earlier_term_is_not_committed_by_its_own_copies() {
    let mut keyboard = play_commands(&["x=1", "wait 12ms", "crash 5", "wait 1s"]);
    keyboard.press("Enter");

    let text = format!("{:?}", format_explanation(&keyboard));
    assert!(
        text.contains("S4 commits an entry of its own term, and with it x=1"),
        "{text}"
    );
}

#[test]
fn a_running_election_says_if_the_log_of_its_candidate_is_too_old() {
    let mut keyboard = play_commands(&["isolate 1", "x=1", "wait 100ms", "heal", "elect 1", "wait 5ms"]);
    keyboard.press("Enter");

    let screen = render_screen(&mut keyboard, 160, 40);
    assert!(
        screen.contains("S1 can't win, because too many voters"),
        "{screen}"
    );
}

#[test]
fn a_small_screen_shows_the_write_that_a_stale_read_has_missed() {
    let mut keyboard = play_commands(&[
        "break read-index-quorum",
        "isolate 5",
        "wait 600ms",
        "write 4 x=2",
        "wait 100ms",
        "read 5 x",
    ]);
    keyboard.press("Enter");

    let screen = render_screen(&mut keyboard, 80, 24);
    assert!(screen.contains("S5 assumes that it still leads"), "{screen}");
    assert!(screen.contains("S5 answers without x=2"), "{screen}");
}

#[test]
fn a_loss_names_the_broken_rule_that_has_let_an_older_log_win() {
    let mut keyboard = play_commands(&[
        "break up-to-date-check",
        "crash 1",
        "x=1",
        "wait 12ms",
        "crash 5",
        "restart 1",
        "elect 1",
        "wait 500ms",
    ]);
    keyboard.press("Enter");

    let text = format!("{:?}", format_explanation(&keyboard));
    assert!(
        text.contains("without x=1") && text.contains("up-to-date-check"),
        "{text}"
    );
}
