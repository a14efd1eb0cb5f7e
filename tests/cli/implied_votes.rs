//! Typed logs start with the votes that they imply.

use std::path::Path;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped};

/// Without a vote of S3, S1 can win term 2, although S2 has an entry of that term.
const LOGS: &str = "1 t1 / 1 2:x=2 t2 down / 1 t2";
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

#[test]
fn logs_in_files_give_a_used_term_no_second_leader() {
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
        assert!(
            ran.code == 0 && !ran.out.contains("S1 wins term 2"),
            "{}{}",
            ran.out,
            ran.error
        );
    }
}
