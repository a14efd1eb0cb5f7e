//! The sentences of the prompt about violations, and about the faults that lead to them.

use std::fs;

use super::lost_disks::{assert_contains, output_of};
use crate::common::program::piped;

/// S1 forgets x=2, and elects S3, which has never had it. S2 still has it, but is down.
const LOST_WRITE: &str = "write x=1; crash 3; write x=2; crash 2; wipe 1; restart 3; run";

#[track_caller]
fn assert_lacks(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(!text.contains(part), "`{part}` in\n{text}");
    }
}

#[test]
fn half_of_the_voters_is_not_called_a_majority() {
    let output = output_of(4, "break majority; crash 1,3; status");
    assert_contains(
        &output,
        &["2 of 4 voters, which is enough, because the rule majority is off"],
    );
    assert_lacks(&output, &["is a majority"]);
}

#[test]
fn violation_is_told_by_what_a_client_loses() {
    let output = output_of(3, LOST_WRITE);
    assert_contains(
        &output,
        &["x=2 was confirmed, and the new leader S3 lacks it. Violated: Leader Completeness\n"],
    );
    assert_lacks(&output, &["entry 3"]);
}

#[test]
fn consequences_get_no_rows_but_are_still_violations() {
    let output = output_of(3, &format!("{LOST_WRITE}; restart 2; run; run; status"));
    assert_eq!(output.matches(". Violated: ").count(), 1, "{output}");
    assert_contains(
        &output,
        &[
            "A consequence has stopped time: State Machine Safety is violated too",
            "Violated: Leader Completeness, State Machine Safety, Clients see one log\n",
            "  Some checks are suspended, because S1 lost its disk\n",
        ],
    );
}

#[test]
fn a_later_harm_with_its_own_cause_gets_its_own_row() {
    let lines = "write x=1; isolate 3; write x=2; read 3 x locally; crash 2; wipe 1; heal; run";
    let output = output_of(3, lines);
    assert_contains(
        &output,
        &[
            "Violated: Reads see acknowledged writes",
            "Violated: Leader Completeness",
        ],
    );
}

#[test]
fn a_write_is_lost_only_when_the_last_voter_deletes_it() {
    let before = output_of(3, &format!("{LOST_WRITE}; run"));
    assert_contains(&before, &["x=2 will be lost, although the client got ok"]);
    assert_lacks(&before, &["is lost"]);

    let after = output_of(3, &format!("{LOST_WRITE}; restart 2; run; run"));
    assert_contains(&after, &["x=2 is lost, although the client got ok"]);
}

#[test]
fn wiped_former_members_form_a_second_cluster() {
    let output = output_of(
        3,
        "write x=1; join; join; reconfigure 3,4,5; write x=2; wipe 1,2; run; run",
    );
    assert_contains(
        &output,
        &[
            "x=1 was confirmed, and S1 and S2 form a second cluster without it",
            "Now: S1 and S2 form a second cluster.",
        ],
    );
    assert_lacks(&output, &[" lost"]);
}

#[test]
fn only_the_server_that_the_client_asked_is_said_to_answer() {
    let output = output_of(4, "break majority; partition 1,2|3,4; write 2 x=1; run; status");
    assert_contains(&output, &["x=1 was confirmed", "Clients see one log"]);
    assert_lacks(&output, &["S1 answered", "no harm yet"]);
}

#[test]
fn nothing_is_called_harmless_after_the_harm() {
    let output = output_of(2, "break majority; partition 1|2; write 1 x=1; write 2 x=2; heal");
    assert_contains(&output, &["Violated: State Machine Safety"]);
    assert_lacks(&output, &["no harm yet"]);
}

#[test]
fn every_old_read_is_marked_and_the_first_names_the_write_that_it_missed() {
    let lines =
        "write x=1; isolate 2; write x=5; write x=77; write y=3; read 2 x locally; read 2 x locally; read x";
    let output = output_of(5, lines);
    assert_contains(
        &output,
        &[
            "x=77 was confirmed, and the read at S2 has missed it",
            ": x is 77\n",
        ],
    );
    assert_eq!(output.matches("x is 1 (old)").count(), 2, "{output}");
}

#[test]
fn of_two_leaders_the_one_with_the_replaced_value_answers_wrongly() {
    let lines = "break majority; partition 1|2; write 1 x=1; write 2 x=2; read 2 x; read 1 x";
    let output = output_of(2, lines);
    assert_contains(&output, &["at S2: x is 2", "at S1: x is 1 (wrong)"]);
    assert_lacks(&output, &["x is 2 (wrong)", "x is 2 (old)"]);
}

#[test]
fn unreadable_disk_is_not_shown_as_an_empty_one() {
    let folder = tempfile::tempdir().unwrap();
    let arguments = ["--repl", "--seed", "42", "--nodes", "3", "--data-dir", "d"];
    let type_in_folder = |lines: &str| piped(folder.path(), &arguments, lines);
    type_in_folder("write x=1\nwrite x=2\ncrash 1\n");

    let log = folder.path().join("d/S1/wal-0000000001.log");
    let mut bytes = fs::read(&log).unwrap();
    bytes[290] ^= 0xff;
    fs::write(log, bytes).unwrap();

    let output = type_in_folder("status\nnode 1\nrestart 1\n").out;
    assert_contains(
        &output,
        &[
            "S1  down      ?     -       ?",
            "currentTerm  unknown",
            "log[]        unknown",
            "S1 fails: ",
            "or wipe it",
        ],
    );
    assert_lacks(&output, &["under a new id"]);
}

#[test]
fn an_old_entry_is_explained_in_the_past_tense() {
    let output = output_of(5, "write x=1; elect 1; elect 2; why 5 2");
    assert_contains(
        &output,
        &[
            "S5 appended this entry at 0.400 s. S5 committed it at 0.4",
            "as the leader of term 1.",
        ],
    );
    assert_lacks(&output, &["S5 leads term 1"]);
}

/// Like `output_of`, with any arguments.
fn output_with(arguments: &[&str], lines: &str) -> String {
    let arguments = [&["--repl"], arguments].concat();
    piped(
        tempfile::tempdir().unwrap().path(),
        &arguments,
        lines.replace("; ", "\n"),
    )
    .out
}

#[test]
fn why_names_the_write_to_the_key_that_was_read() {
    let output = output_of(
        3,
        "write x=1; isolate 3; write x=2; write y=9; read 3 x locally; why",
    );
    assert_contains(&output, &["S3 answers without x=2"]);
    assert_lacks(&output, &["without y=9"]);
}

#[test]
fn why_follows_the_lost_write_and_not_a_no_op() {
    let output = output_of(3, "write x=1; wipe all; why");
    let (_, chain) = output.split_once("Why? x=1 was confirmed").unwrap();
    assert_contains(chain, &["commits entry 2 (x=1)"]);
}

#[test]
fn a_harmless_violation_does_not_hide_the_harm_of_the_same_event() {
    let arguments = ["--nodes", "4", "--seed", "31", "--do", "election-timeout 1 100"];
    let output = output_with(
        &arguments,
        "break majority; crash 3,4; write x=1; crash 1,2; restart 3,4",
    );
    assert_contains(&output, &["x=1 was confirmed, and the new leader S3 lacks it"]);
}

#[test]
fn a_second_vote_that_elected_no_leader_is_not_blamed() {
    let commands = [
        "break one-vote-per-term",
        "election-timeout 1 200",
        "election-timeout 2 200",
    ];
    let mut arguments = vec!["--nodes", "4", "--seed", "47", "--paused"];
    arguments.extend(commands.iter().flat_map(|command| ["--do", command]));
    let output = output_with(&arguments, "break majority; tie-timers; wait 1s");
    assert_contains(&output, &["Violated: Election Safety\n"]);
}

#[test]
fn a_timer_is_not_called_the_silence_if_an_earlier_one_has_expired() {
    let lines = "lease on; write x=1; election-timeout 2 60; isolate leader; filter S2";
    let output = output_with(&["--nodes", "3", "--seed", "1"], lines);
    assert_contains(&output, &["S2 timed out, and"]);
    assert_lacks(&output, &["60 ms of silence"]);
}

#[test]
fn a_late_campaign_for_an_old_term_is_no_failed_election() {
    let mut arguments = vec!["--logs", "1 1 2 2 / 1 1 2 2 / 1 1 / 1 / 1 1 2 2", "--seed", "37"];
    arguments.extend(["--do", "crash 2", "--do", "crash 5", "--do", "wipe 1"]);
    assert_contains(&output_with(&arguments, "wait 1s"), &["S3 wins term 3\n"]);
}
