//! `replay` with several files that may disagree about where runs begin.

use std::fmt::Write as _;

use crate::common::program::{Ran, folder_with, run};

const SOUND: &str = "no violation";
const VIOLATION: &str = "violation";
const UNKNOWN: &str = "unknown";

/// Returns the log of a server. In `lines`, `leader 0.2` means that it leads term 1 at 0.2 s.
fn log_of_server(server: usize, lines: &str) -> String {
    let mut log = String::new();
    for line in lines.split(" / ") {
        match line.split_once(' ') {
            Some((role @ ("leader" | "follower"), time)) => {
                let state = format!(r#"{{"role": "{role}", "currentTerm": 1}}"#);
                writeln!(log, r#"{{"time": {time}, "server": {server}, "state": {state}}}"#).unwrap();
            }
            Some(_) | None => writeln!(log, "{line}").unwrap(),
        }
    }
    log
}

fn replay(logs: [&str; 2], arguments: &str) -> Ran {
    let files = [("a", log_of_server(1, logs[0])), ("b", log_of_server(2, logs[1]))];
    run(folder_with(&files), &format!("replay {arguments}"))
}

/// Requires the verdict of each run, and the exit code that follows from them, in both orders of the files.
#[track_caller]
fn assert_verdicts(logs: [&str; 2], expected: &[&str]) {
    let code = if expected.contains(&VIOLATION) {
        1
    } else if expected.contains(&UNKNOWN) {
        3
    } else {
        0
    };
    let mut expected = expected.to_vec();
    expected.sort_unstable();

    for arguments in ["a b --format json", "b a --format json"] {
        let ran = replay(logs, arguments);
        let reports = ran.json();
        let mut verdicts: Vec<&str> = reports
            .iter()
            .map(|report| report["verdict"].as_str().unwrap())
            .collect();
        verdicts.sort_unstable();
        assert_eq!((ran.code, &verdicts), (code, &expected), "{logs:?}: {arguments}");
    }
}

#[test]
fn stray_title_hides_no_violation() {
    let logs = ["leader 0.2", "follower 0.1 / Testing connection... / leader 0.3"];
    assert_verdicts(logs, &[UNKNOWN]);

    let report = &replay(logs, "a b --format json").json()[0];
    assert_eq!(report["suspicion"]["property"], "ElectionSafety");
    assert_eq!(report["skipped_lines"]["b"][0], 2);
    assert!(replay(logs, "a b --format text").out.contains("line 2 of b"));
}

#[test]
fn stray_title_hides_no_violation_in_logs_without_times() {
    let logs = [
        "leader null",
        "follower null / Testing connection... / leader null",
    ];
    assert_verdicts(logs, &[UNKNOWN]);
}

#[test]
fn stray_title_keeps_a_verdict_that_does_not_depend_on_it() {
    let other = "leader 0.2 / leader 0.5";
    assert_verdicts([other, "follower 0.1 / Testing disk... / follower 0.3"], &[SOUND]);
    assert_verdicts([other, "leader 0.3 / Testing disk... / leader 0.4"], &[VIOLATION]);
    assert_verdicts([other, "Testing disk... / leader 0.3"], &[VIOLATION]);
}

#[test]
fn stray_title_does_not_shift_later_tests() {
    let logs = [
        "=== RUN A / leader 0.2 / === RUN B / follower 0.2",
        "=== RUN A / follower 0.1 / Testing disk... / follower 0.3 / === RUN B / leader 0.2",
    ];
    assert_verdicts(logs, &[SOUND, SOUND]);
}

#[test]
fn runs_are_paired_by_title_if_a_server_misses_a_test() {
    let first = "=== RUN A / leader 0.2 / === RUN B / follower 0.2";
    assert_verdicts([first, "=== RUN B / leader 0.3"], &[SOUND, SOUND]);
    assert_verdicts([first, "=== RUN A / === RUN B / leader 0.3"], &[SOUND, SOUND]);

    let first = "=== RUN A / follower 0.2 / === RUN B / leader 0.2";
    assert_verdicts([first, "=== RUN B / leader 0.3"], &[SOUND, VIOLATION]);
    assert_verdicts([first, "=== RUN A / leader 0.3"], &[SOUND, SOUND]);
}

#[test]
fn runs_are_paired_by_title_in_any_order() {
    let logs = [
        "Test (3A): x ... / leader 0.2 / Test (3B): y ... / follower 0.2",
        "Test (3B): y ... / leader 0.3 / Test (3A): x ... / follower 0.3",
    ];
    assert_verdicts(logs, &[SOUND, SOUND]);
}

#[test]
fn repetitions_of_a_test_are_paired_only_if_all_files_have_them() {
    let first = "=== RUN A / leader 0.2 / === RUN A / follower 0.2";
    assert_verdicts([first, "=== RUN A / === RUN A / leader 0.3"], &[SOUND, SOUND]);
    assert_verdicts([first, "=== RUN A / leader 0.3"], &[UNKNOWN, UNKNOWN]);
}

#[test]
fn time_that_goes_back_in_one_file_gives_no_verdict() {
    assert_verdicts(["leader 6", "follower 5 / leader 0.3"], &[UNKNOWN, UNKNOWN]);
    assert_verdicts(["leader 0.2", "leader 5 / follower 0.3"], &[UNKNOWN, UNKNOWN]);
}

#[test]
fn disputed_test_leaves_the_verdicts_of_the_others() {
    let logs = [
        "=== RUN A / leader 6 / === RUN B / leader 0.2",
        "=== RUN A / follower 5 / follower 0.3 / === RUN B / leader 0.3",
    ];
    assert_verdicts(logs, &[UNKNOWN, UNKNOWN, VIOLATION]);
}

#[test]
fn file_without_titles_needs_as_many_runs_as_the_others() {
    let first = "=== RUN A / leader 5 / === RUN B / follower 0.2";
    assert_verdicts([first, "follower 5 / leader 0.3"], &[SOUND, SOUND]);
    assert_verdicts([first, "leader 0.3"], &[UNKNOWN; 3]);
    assert_verdicts(
        ["=== RUN A / === RUN B / leader 0.2", "leader 0.3"],
        &[UNKNOWN; 2],
    );
    assert_verdicts(
        ["=== RUN A / Test (3A): x ... / leader 0.2", "leader 0.3"],
        &[VIOLATION],
    );
}

#[test]
fn events_before_the_first_title_of_one_file_give_no_verdict() {
    let logs = ["=== RUN A / leader 0.2", "leader 0.1 / === RUN A / follower 0.3"];
    assert_verdicts(logs, &[UNKNOWN, SOUND]);
}

#[test]
fn files_without_a_common_title_give_no_verdict() {
    assert_verdicts(
        ["=== RUN A / leader 0.2", "=== RUN B / leader 0.3"],
        &[UNKNOWN; 2],
    );
    assert_verdicts(
        ["Testing votes... / leader 0.2", "Testing logs... / leader 0.3"],
        &[UNKNOWN],
    );
}

#[test]
fn common_title_at_different_times_gives_no_verdict() {
    let logs = [
        "follower 0.1 / leader 0.4 / Testing connection... / leader 0.5",
        "follower 0.1 / Testing connection... / leader 0.2 / follower 0.3",
    ];
    assert_verdicts(logs, &[UNKNOWN, UNKNOWN]);
}

#[test]
fn missing_title_in_a_file_that_goes_on_gives_no_verdict() {
    let logs = [
        "=== RUN A / leader 1 / === RUN B / follower 10",
        "=== RUN A / follower 1 / leader 12",
    ];
    assert_verdicts(logs, &[UNKNOWN, UNKNOWN]);

    let logs = [logs[0], "=== RUN A / follower 1 / leader 10.1"];
    assert_verdicts(logs, &[UNKNOWN, UNKNOWN]);
}

#[test]
fn different_titles_in_the_same_place_give_no_verdict() {
    let logs = [
        "=== RUN A / leader 0.2 / === RUN B / leader 5.2",
        "=== RUN A / follower 0.2 / === RUN B2 / leader 5.2",
    ];
    assert_verdicts(logs, &[SOUND, UNKNOWN, UNKNOWN]);
}

#[test]
fn each_test_of_an_etcd_trace_has_its_events_once() {
    let trace = |name: &str, time: u32, term: u64, role: &str| {
        format!(
            r#"{{"ts":170000000{time}.5,"event":{{"name":"{name}","nid":"1","state":{{"term":{term},"vote":"1","commit":0}},"role":"State{role}","log":0,"conf":[["1"],[]]}}}}"#
        )
    };
    let test = |title: &str, plain_line: &str| {
        let start = trace("InitState", 1, 0, "Follower");
        let campaign = trace("BecomeCandidate", 2, 1, "Candidate");
        format!("=== RUN {title}\n{plain_line}{start}\n{plain_line}{campaign}\n")
    };
    let replay_tests = |plain_line: &str| {
        let log = test("TestA", plain_line) + &test("TestB", plain_line);
        let ran = run(
            folder_with(&[("trace.log", log)]),
            "replay trace.log --format text",
        );
        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
        ran.out
    };

    let plain_line = "raft2023/11/14 22:13:23 INFO: 1 became follower at term 7\n";
    assert_eq!(replay_tests(plain_line), replay_tests("other output\n"));
}
