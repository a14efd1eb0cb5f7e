//! The stage of the lab that teaches a rule must find each mistake against it, with any first seed.
//! `crates/labs/src/lab/tests.rs` finds each mistake with one run.

use std::path::Path;

use raft_play::playground::Command;
use raft_play_files::save::script::Script;

use super::wrong_programs::{MISTAKES, NO_FIRST_ENTRY, changed};
use crate::common::program::{folder_with, run};
use crate::common::tools::{lacks_python, python};

/// Maximum number of commands that show a mistake, without those that change settings.
const STEPS: usize = 24;

/// Tests a program in a stage. Returns the report.
fn report(folder: &Path, program: &str, (stage, seed): (&str, u64)) -> serde_json::Value {
    std::fs::write(folder.join("raft.py"), program).expect("the folder can be written");
    let mut lab = crate::common::program::isolated_program();
    lab.args([
        "lab",
        stage,
        "--seed",
        &seed.to_string(),
        "--format",
        "json",
        "--",
        python(),
        "raft.py",
    ]);
    let output = lab
        .current_dir(folder)
        .output()
        .expect("the program can be started");
    let text = String::from_utf8_lossy(&output.stdout);
    serde_json::from_str(&text)
        .unwrap_or_else(|_| panic!("{text}{}", String::from_utf8_lossy(&output.stderr)))
}

/// True for commands that only set how long something takes.
fn is_setting(command: &Command) -> bool {
    matches!(
        command,
        Command::ElectionTimeout { .. }
            | Command::Heartbeat { .. }
            | Command::Link { .. }
            | Command::Disk { .. }
    )
}

fn assert_found(stages: &[&str], seed: u64) {
    if lacks_python() {
        return;
    }
    for mistake in MISTAKES.iter().filter(|mistake| stages.contains(&mistake.stage)) {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let report = report(folder.path(), &changed(mistake.changes), (mistake.stage, seed));
        assert_eq!(report["passed"], false, "{}, seed {seed}", mistake.name);
        let commands = folder.path().join(report["commands"].as_str().expect("a path"));
        let script = Script::read(&commands).expect("a valid script");
        let steps = script
            .commands
            .iter()
            .filter(|timed| !is_setting(&timed.command))
            .count();
        assert!(steps <= STEPS, "{}: {steps}", mistake.name);
        println!("{}: {}: {}", mistake.name, report["failed"], report["mistake"]);
    }
}

#[test]
#[ignore = "minutes; tools/long-tests lab::"]
fn the_lab_finds_mistakes_in_elections() {
    assert_found(&["1", "2", "3"], 7204);
}

#[test]
#[ignore = "minutes; tools/long-tests lab::"]
fn the_lab_finds_mistakes_in_logs() {
    assert_found(&["4", "5", "6"], 7204);
}

#[test]
#[ignore = "minutes; tools/long-tests lab::"]
fn the_lab_finds_mistakes_in_commitment_and_snapshots() {
    assert_found(&["7", "8"], 7204);
}

#[test]
#[ignore = "minutes; tools/long-tests ten_seeds"]
fn the_lab_finds_each_mistake_with_ten_seeds() {
    for seed in 1..=10 {
        assert_found(&["1", "2", "3", "4", "5", "6", "7", "8"], seed * 1_000);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_lab_report_names_the_cause_of_a_failure() {
    if lacks_python() {
        return;
    }
    let crash = "            self.votedFor = candidate\n";
    for (change, stage, field, words) in [
        (
            ("self.votedFor = saved[\"votedFor\"]", "self.votedFor = None"),
            "1",
            "mistake",
            "Either `save` lacks it, or `start`",
        ),
        (
            ("\"data\": data}", "\"data\": data + \"!\"}"),
            "8",
            "rule",
            "A snapshot contains",
        ),
        (
            (crash, "            1 / 0\n"),
            "1",
            "printed",
            "in on_RequestVote",
        ),
    ] {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let report = report(folder.path(), &changed(&[change]), (stage, 1));
        assert!(report[field].to_string().contains(words), "{report}");
    }
}

#[test]
fn lab_requires_a_stage_and_lab_all_scores_each_stage() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("raft.py", "raise SystemExit(1)")]);
    assert_eq!(run(&folder, "lab -- ./program").code, 2);
    let ran = run(&folder, &format!("lab all --format json -- {} raft.py", python()));
    let stages = ran.json();
    assert_eq!((ran.code, stages.len()), (1, 8));
    assert!(
        stages
            .iter()
            .all(|stage| stage["points"] == 0 && stage["points_possible"].as_u64() > Some(3))
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn lab_all_explains_a_crash_once() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("raft.py", "input()\nraise SystemExit('a typing error')")]);
    let out = run(&folder, &format!("lab all -- {} raft.py", python())).out;

    assert_eq!(out.matches("To see it").count(), 1, "{out}");
    assert_eq!(out.matches("(repeats a mistake of stage 1)").count(), 56, "{out}");
}

#[test]
#[ignore = "minutes; tools/long-tests lab::"]
fn lab_all_explains_each_of_two_mistakes_once() {
    if lacks_python() {
        return;
    }
    let names = [
        "votedFor is not reset in a new term",
        "a follower accepts commands",
    ];
    let mistakes = MISTAKES.iter().filter(|mistake| names.contains(&mistake.name));
    let changes: Vec<_> = mistakes.flat_map(|mistake| mistake.changes).copied().collect();
    let folder = folder_with(&[("raft.py", changed(&changes))]);
    let out = run(&folder, &format!("lab all -- {} raft.py", python())).out;

    assert_eq!(out.matches("because it still has its vote").count(), 1, "{out}");
    assert_eq!(out.matches("To see it").count(), 2, "{out}");
    assert!(out.matches("FAIL").count() > 15, "{out}");
}

/// Freedom that the paper leaves must not fail.
#[test]
#[ignore = "minutes; cargo test --test suite -- --ignored other_styles"]
fn correct_programs_in_other_styles_pass_all_stages() {
    if lacks_python() {
        return;
    }
    let slow = [
        // It sends entries only with heartbeats, and finds the last common entry step by step.
        (
            "        self.must_save = True\n        self.replicate()\n",
            "        self.must_save = True\n",
        ),
        (
            "conflict = response.get(\"conflictIndex\") or previous",
            "conflict = previous",
        ),
        ("            self.send_entries(follower)\n", ""),
    ];
    let restarting = [
        // Like etcd, it also restarts its election timer in a new term.
        (
            "            self.currentTerm = term\n",
            "            self.currentTerm = term\n            self.timers[\"election\"] = \"restart\"\n",
        ),
        NO_FIRST_ENTRY,
    ];
    for changes in [&slow[..], &restarting[..]] {
        let program = changed(changes);
        let folder = tempfile::tempdir().expect("a temporary folder");
        for stage in ["1", "2", "3", "4", "5", "6", "7", "8"] {
            let report = report(folder.path(), &program, (stage, 1));
            assert_eq!(report["passed"], true, "stage {stage}: {report}");
        }
    }
}
