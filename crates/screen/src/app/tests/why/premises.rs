//! "Why?" names the broken rule or assumption behind a harm, and no other.

use raft_simulator::explain::story::{RowContent, RowEventKind};

use crate::app::tests::{format_explanation, run_script};
use crate::app::windows::why;
use crate::cluster::session::RewindableCluster;
use crate::describe::why::premises::DISK_ASSUMPTION;
use crate::describe::why::stale::ReadRisk;
use crate::testing::Keyboard;

/// S3 misses x=2, and wins with the vote of S1, which has lost it.
const LOST_COPY: &str = "x=1; wait 100ms; crash 3; x=2; wait 100ms; crash 2; wipe 1; restart 3; wait 2s";
const STALE_LOCAL_READ: &str = "x=1; wait 100ms; isolate 2; x=77; wait 100ms; read 2 x locally";

/// Plays a script in a cluster that has had 500 ms to elect a leader. With seed 42, that is S2 of up to
/// four servers, and S5 of five.
fn play(nodes: u64, script: &str) -> Keyboard {
    let mut keyboard = Keyboard::new(nodes, 42);
    run_script(&mut keyboard, &format!("wait 500ms; {script}"));
    keyboard
}

/// Opens and formats the explanation of the last row that satisfies `is_match`.
fn explain_last_row(keyboard: &mut Keyboard, is_match: fn(&RowContent) -> bool) -> String {
    let rows = keyboard.app.frame_input().story.rows().all();
    let row = rows.iter().rposition(|row| is_match(row.latest_content()));
    why::explain_story_row(&mut keyboard.app.workspace, row.expect("the run has such a row"));
    format_explanation(keyboard)
}

fn explain_last_violation(keyboard: &mut Keyboard) -> String {
    explain_last_row(keyboard, |content| matches!(content, RowContent::Violation(_)))
}

/// Returns the rules and hints of all steps of the open explanation.
fn format_step_details(keyboard: &Keyboard) -> String {
    let steps = &keyboard.app.frame_input().view.chain_of_causes().unwrap().steps;
    let details = steps
        .iter()
        .flat_map(|step| [step.why.rule.as_str(), &step.why.otherwise]);
    details.collect::<Vec<_>>().join("\n")
}

#[track_caller]
fn assert_has_all(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
}

#[track_caller]
fn assert_has_none(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(!text.contains(part), "`{part}` in\n{text}");
    }
}

#[test]
fn the_election_after_a_wiped_leader_is_blamed_on_the_wipe() {
    let mut keyboard = play(5, "x=1; wait 100ms; wipe leader; wait 500ms");
    let chain = explain_last_row(&mut keyboard, |content| content.winner().is_some());
    assert_has_all(&chain, &["* You wipe S5's disk"]);
}

#[test]
fn the_deletion_of_a_committed_entry_is_blamed_on_the_wipe() {
    let mut keyboard = play(3, &format!("{LOST_COPY}; wait 1s; restart 2; wait 1s; wait 1s"));
    let chain = explain_last_row(
        &mut keyboard,
        |content| matches!(content, RowContent::Repair(repair) if !repair.deleted.labelled_entries.is_empty()),
    );
    assert_has_all(
        &chain,
        &[
            "You crash S3",
            "* You wipe S1's disk, which erases its copy of x=2",
            "No server should delete x=2, because it was committed.",
            DISK_ASSUMPTION,
        ],
    );
}

#[test]
fn a_violation_after_a_wipe_names_the_assumption_about_disks() {
    let mut keyboard = play(3, LOST_COPY);
    let chain = explain_last_violation(&mut keyboard);
    assert_has_all(&chain, &["* You wipe S1's disk", DISK_ASSUMPTION]);
    assert_has_none(&format_step_details(&keyboard), &["can't happen", "rule is off"]);
}

#[test]
fn a_harmless_rule_or_wipe_is_not_blamed_for_a_violation() {
    let mut keyboard = play(
        3,
        &format!("break session-serial-check; wipe 3; wait 200ms; {LOST_COPY}"),
    );
    let chain = explain_last_violation(&mut keyboard);
    assert_has_all(&chain, &["* You wipe S1's disk", "the disk of S1 did not"]);
    assert_has_none(&chain, &["session-serial-check", "S3's disk"]);
    assert_has_none(&format_step_details(&keyboard), &["rule is off"]);
}

#[test]
fn wiped_servers_that_were_removed_form_a_second_cluster() {
    let mut keyboard = play(
        3,
        "x=1; join; wait 200ms; join; wait 200ms; reconfigure 3,4,5; wait 500ms; x=2; wait 100ms; \
         wipe 1,2; wait 2s; wait 2s",
    );

    let rows = keyboard.app.frame_input().story.rows().all().to_vec();
    let violations =
        (0..rows.len()).filter(|row| matches!(rows[*row].latest_content(), RowContent::Violation(_)));
    let first_violation = violations.clone().next().unwrap();
    for row in first_violation..rows.len() {
        why::explain_story_row(&mut keyboard.app.workspace, row);
        let chain = format_explanation(&keyboard);
        let (_title, steps_and_verdict) = chain.split_once('\n').unwrap();
        assert_has_none(steps_and_verdict, &["lost"]);
        if violations.clone().any(|violation| violation == row) {
            assert_has_all(&chain, &["S1 and S2 are no longer voters", "a second cluster"]);
        }
    }

    // No recorded cause leads from the step-down of the real leader to a wipe, but the replays do.
    let step_down = explain_last_row(&mut keyboard, |content| {
        matches!(content, RowContent::Event(RowEventKind::Deposed, _))
    });
    assert_has_all(&step_down, &["You wipe S"]);
}

#[test]
fn a_stale_local_read_names_the_missed_write_and_no_rule() {
    for prelude in ["", "break read-index-quorum; ", "wipe 1; wait 200ms; "] {
        let mut keyboard = play(5, &format!("{prelude}{STALE_LOCAL_READ}"));
        let chain = explain_last_violation(&mut keyboard);
        assert_has_all(
            &chain,
            &[
                "You cut S2 off",
                "S2 answers without x=77",
                ReadRisk::Local.sentence(),
            ],
        );
        assert_has_none(&chain, &["You break", "You wipe"]);
        assert_has_none(&format_step_details(&keyboard), &["can't happen", "rule is off"]);
    }
}

#[test]
fn a_local_read_that_is_right_by_luck_is_not_called_safe() {
    let keyboard = play(3, "x=1; wait 200ms; read 1 x locally; wait 1ms; why");
    let details = format_step_details(&keyboard);
    assert_has_all(&details, &[ReadRisk::Local.sentence()]);
    assert_has_none(&details, &["must see every write"]);
}

#[test]
fn a_distant_cause_is_named_only_if_there_is_no_other() {
    let explain_last_win =
        |nodes, script| explain_last_row(&mut play(nodes, script), |content| content.winner().is_some());

    // The wipe makes S1 forget its removal, so it forces one election after another.
    let repeated = explain_last_win(3, "remove 1; wait 200ms; wipe 1; wait 2s");
    assert_has_all(&repeated, &["You wipe S1's disk"]);

    // S4 leads only because S5 has crashed.
    let second = explain_last_win(5, "crash 5; wait 1s; restart 5; wait 300ms; crash 4; wait 1s");
    assert_has_all(&second, &["* You crash S4"]);
    assert_has_none(&second, &["You crash S5"]);
}

#[test]
fn a_stale_lease_read_names_the_assumption_about_clocks() {
    let mut keyboard = play(
        5,
        "lease on; x=1; wait 1s; drift 5 -90%; isolate 5; until 2 leaders; wait 50ms; leader; x=2; \
         wait 50ms; read 5 x by lease",
    );
    assert_has_all(
        &explain_last_violation(&mut keyboard),
        &["clock 90 % slow", ReadRisk::LeaseWithDrift.sentence()],
    );
}

#[test]
fn a_violation_in_typed_logs_has_a_row_and_an_explanation() {
    let mut keyboard = Keyboard::new(3, 42);
    keyboard.run_commands(&["logs 1:a 1:b leader / 1:a 1:c / 1:a", "why"]);
    assert_has_all(
        &format_explanation(&keyboard),
        &[
            "Log Matching",
            "The cluster was opened in this state.",
            "impossible start",
        ],
    );
}

#[test]
fn a_pending_write_needs_no_majority_while_that_rule_is_off() {
    let keyboard = play(4, "break majority; crash 1,3,4; x=1; wait 200ms; why");
    let explanation = format_explanation(&keyboard) + &format_step_details(&keyboard);
    assert_has_all(
        &explanation,
        &["x=1 has 1 copy, and needs 2", "half of the voters are enough"],
    );
    assert_has_none(&explanation, &["a majority"]);
}

#[test]
fn a_tie_names_the_two_servers_with_equal_timeouts() {
    let keyboard = play(
        3,
        "election-timeout 1 200; election-timeout 3 200; wait 300ms; crash leader; wait 1s; why",
    );
    let chain = format_explanation(&keyboard);
    assert_has_all(&chain, &["You crash S2", "those of S1 and S3 are equal: 200 ms"]);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_command_from_long_ago_is_not_replayed() {
    let keyboard = play(5, "crash 1; wait 1s; crash leader; wait 1s");
    let session = &keyboard.app.workspace.run;
    let count_omissible = |session: &RewindableCluster| {
        let replayer = session.prepare_replays(session.story().len() - 1).unwrap();
        replayer.omissible_lines().count()
    };
    assert_eq!(count_omissible(session), 2);

    let keyboard = play(5, "crash 1; wait 100s; crash leader; wait 1s");
    assert_eq!(count_omissible(&keyboard.app.workspace.run), 1);
}
