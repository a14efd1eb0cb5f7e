//! Logs that a user types start with the votes that they imply. Logs in files keep their start.

use std::path::Path;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped};

/// Without a vote of S3, S1 can win term 2, although S2 has an entry of that term.
const LOGS: &str = "1 t1 / 1 2:x=2 t2 down / 1 t2";
const SAFE_LOGS: &str = "1 t2 / 1 (2,x=2) t2 down / 1 t2";
const SECOND_ELECTION: &str = "elect 1\nwait 100ms\nrestart 2\nwait 1s\n";

fn run_in(folder: &Path, arguments: &[&str]) -> Ran {
    piped(folder, arguments, "")
}

/// Returns the number of the server for which each server has voted.
fn list_votes(screen: &Learner) -> Vec<Option<u64>> {
    let nodes = &screen.app.cluster().nodes;
    nodes
        .iter()
        .map(|node| node.vote.map(raft_consensus::types::NodeId::number))
        .collect()
}

#[test]
fn run_and_prompt_give_a_used_term_no_second_leader() {
    let folder = folder_with(&[("elect.txt", SECOND_ELECTION)]);

    let ran = run_in(folder.path(), &["run", "--logs", LOGS, "--commands", "elect.txt"]);
    assert_eq!(ran.code, 0, "{}", ran.out);
    assert_eq!(
        ran.error,
        "warning: Term 2 has had a leader, so S2 S3 start with a vote for S2.\n"
    );

    let lines = format!("{SECOND_ELECTION}status json\n");
    for (arguments, input) in [
        (&["--logs", LOGS, "--repl"][..], lines.clone()),
        (&["--logs", LOGS, "--seed", "3", "--repl"], lines.clone()),
        (&["--seed", "1", "--repl"], format!("logs {LOGS}\n{lines}")),
    ] {
        let ran = piped(folder.path(), arguments, input);
        assert_eq!(ran.code, 0, "{}", ran.out);
        assert!(!ran.out.contains("Violated"), "{}", ran.out);
        assert!(ran.out.contains("S2 S3 start with a vote for S2"), "{}", ran.out);
    }
}

#[test]
fn implied_votes_survive_undo_saving_and_sharing() {
    let folder = tempfile::tempdir().unwrap();
    let start_votes = [None, Some(2), Some(2)];

    let mut screen = Learner::with_seed(folder.path(), 1);
    screen.does(&format!("logs {LOGS}"));
    assert_eq!(list_votes(&screen), start_votes);

    screen.does("elect 1; 100; save monday");
    let code = screen.code();
    let hash = screen.trace_hash();
    let mut loaded = Learner::load(folder.path(), "monday");
    loaded.app.catch_up();
    let mut shared = Learner::shared(folder.path(), &code);

    for screen in [&mut screen, &mut loaded, &mut shared] {
        assert_eq!(screen.trace_hash(), hash);
        screen.does("undo");
        assert_eq!(screen.error(), "");
        assert_eq!(list_votes(screen), start_votes);
    }
}

#[test]
fn another_seed_or_algorithm_keeps_the_implied_votes() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 1);

    screen.does(&format!("logs {LOGS}; seed 3; wait 1s"));
    let ran = run_in(
        folder.path(),
        &["run", "--logs", LOGS, "--seed", "3", "--for", "1s"],
    );
    assert!(
        ran.out.contains(&format!("{:032x}", screen.trace_hash())),
        "{}",
        ran.out
    );

    screen.does("figure-2");
    assert_eq!(list_votes(&screen), [None, Some(2), Some(2)]);
}

#[test]
fn data_folder_keeps_the_implied_votes() {
    let folder = folder_with(&[("elect.txt", SECOND_ELECTION)]);
    let ran = run_in(
        folder.path(),
        &["run", "--logs", LOGS, "--data-dir", "data", "--for", "1ms"],
    );
    assert_eq!(ran.code, 0, "{}", ran.error);

    let ran = piped(
        folder.path(),
        &["--data-dir", "data", "--seed", "1", "--paused", "--repl"],
        format!("crash 2\n{SECOND_ELECTION}"),
    );
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    assert!(!ran.out.contains("Violated"), "{}", ran.out);
}

/// Returns each kind of file that can start from typed logs, by its name.
fn list_files_with_logs(logs: &str) -> [(&'static str, String); 5] {
    [
        (
            "scene.ron",
            format!("(\n    title: \"A\",\n    nodes: {logs:?},\n)"),
        ),
        (
            "task.ron",
            format!(
                "(title: \"A\", start: {logs:?}, permit: [\"write\"], goals: [(text: \"A\", reach: \"entry x=9 committed\")])"
            ),
        ),
        (
            "experiment.ron",
            format!(
                "(title: \"A\", start: {logs:?}, trials: 2, time: 1, measure: Time(until: \"a leader\"))"
            ),
        ),
        (
            "lecture.md",
            format!("# A\n\n```raft\nlogs {logs}\n```\n\nText.\n"),
        ),
        ("script.txt", format!("logs {logs}\nwait 1ms\n")),
    ]
}

#[test]
#[ignore = "slow; ./check runs it"]
fn check_warns_about_missing_votes_in_each_kind_of_file() {
    for index in 0..list_files_with_logs(LOGS).len() {
        assert_check_recommends_safe_logs(index);
    }
}

#[test]
fn check_warns_about_missing_votes_in_a_scene() {
    assert_check_recommends_safe_logs(0);
}

/// Asserts that `check` warns once about the file at `index`, and not after its advice is followed.
fn assert_check_recommends_safe_logs(index: usize) {
    let check = |logs| {
        let (name, text) = &list_files_with_logs(logs)[index];
        run_in(folder_with(&[(name, text)]).path(), &["check", name])
    };
    let warned = check(LOGS);
    let repaired = check(SAFE_LOGS);

    let advice = format!("Type the logs as `{SAFE_LOGS}`");
    assert_eq!(
        warned.out.matches(&advice).count(),
        1,
        "{}{}",
        warned.out,
        warned.error
    );
    assert!(!repaired.out.contains("Type the logs"), "{}", repaired.out);
    assert_eq!(warned.code, repaired.code);
}

#[test]
fn logs_in_files_keep_their_start() {
    let folder = folder_with(&[
        ("scene.ron", format!("(nodes: {LOGS:?})")),
        ("elect.txt", SECOND_ELECTION.to_owned()),
        ("script.txt", format!("logs {LOGS}\n{SECOND_ELECTION}")),
        (
            "lecture.md",
            format!("# A\n\n```raft\nlogs {LOGS}\nelect 1\nwait 100ms\n```\n\nText.\n"),
        ),
    ]);

    for arguments in [
        &["run", "scene.ron", "--commands", "elect.txt"][..],
        &["run", "script.txt"],
        &["run", "lecture.md"],
    ] {
        let ran = run_in(folder.path(), arguments);
        assert!(ran.out.contains("S3 votes for S1"), "{}{}", ran.out, ran.error);
    }
}
