//! `--repl` through pipes, and `--do` and `status` in `run`.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;

use tempfile::tempdir;

use crate::common::program::{Ran, at_home, folder_with, piped, utf16};

const START: [&str; 3] = ["--repl", "--seed", "42"];

/// Runs the program with the lines between `;`.
fn given(arguments: &[&str], lines: &str) -> Ran {
    piped(tempdir().unwrap(), arguments, lines.replace(';', "\n"))
}

#[test]
#[ignore = "slow; ./check runs it"]
fn paused_prompt_produces_the_same_run_as_a_script() {
    assert_prompt_and_script_agree(&[
        "write x=1; crash leader",
        "nodes 3; write x=1; write x=2; read x",
        "seed 7; elect 1; elect 2",
        "write x=1; wait 0ms; crash leader; until a new leader; heal all",
        "isolate leader; until 2 leaders; node 5; write x=1; read x; status; heal",
        "until a leader; wait 140ms; drop 5>2; hold 2>5; wait 1s",
        "compact 2; crash 2; x=1; x=2; x=3; restart 2; join; remove 3",
        "workload 20; loss 10%; transfer 1; freeze 2",
        "open figure-7; write x=1; crash 3",
        "logs 1 1 2 / 1 / 1 3; seed 42; elect 3; write x=1",
    ]);
}

#[test]
fn paused_prompt_writes_and_crashes_as_a_script_does() {
    assert_prompt_and_script_agree(&["write x=1; crash leader"]);
}

fn assert_prompt_and_script_agree(scripts: &[&str]) {
    for lines in scripts {
        let folder = folder_with(&[("lines.txt", lines.replace(';', "\n"))]);
        let seed: &[&str] = if lines.starts_with("seed") || lines.starts_with("open") {
            &[]
        } else {
            &["--seed", "42"]
        };
        let script = piped(
            &folder,
            &[&["run", "lines.txt", "--format", "json"], seed].concat(),
            "",
        );

        let prompt = piped(
            &folder,
            &["--repl", "--paused", "--seed", "42"],
            lines.replace(';', "\n"),
        );
        assert_eq!(prompt.code, 0, "{lines}: {}", prompt.error);

        let saved = piped(&folder, &["last", "--repl"], "status json");
        assert_eq!(saved.status(), script.status(), "{lines}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn an_answer_waits_for_all_effects_of_its_command() {
    assert_nothing_changes_after_the_answer(&[
        "x=1",
        "crash leader",
        "freeze leader",
        "disk 400; x=1",
        "latency 5>2 100; x=1",
        "prevote on; checkquorum on; crash 1,2,3,4",
        "compact 2; crash 2; x=1; x=2; x=3; restart 2",
        "join",
        "transfer 2",
        "isolate 1; heal",
    ]);

    assert!(
        given(&START, "x=1; status json").status()["time_s"]
            .as_f64()
            .unwrap()
            < 1.0
    );
}

#[test]
fn an_answer_waits_for_a_commit_and_an_election() {
    assert_nothing_changes_after_the_answer(&["x=1", "crash leader"]);
}

fn assert_nothing_changes_after_the_answer(scripts: &[&str]) {
    for lines in scripts {
        let ran = given(&START, &format!("{lines}; status json; wait 3s; status json"));
        let objects = ran
            .out
            .lines()
            .filter_map(|line| serde_json::from_str::<serde_json::Value>(line).ok());
        let nodes: Vec<_> = objects.map(|status| status["nodes"].clone()).collect();
        assert_eq!(nodes[0], nodes[1], "{lines}");
    }
}

#[test]
fn a_filter_hides_no_later_answer() {
    assert!(given(&START, "filter S3; crash 2").out.contains("You crash S2"));
}

#[test]
fn submit_spends_no_command_of_a_task() {
    let ran = given(&["lost-value", "--repl"], "run; submit");
    assert!(ran.code == 2 && ran.error.contains("hand-in"), "{}", ran.error);
}

#[test]
fn inspection_commands_do_not_change_the_run() {
    let plain = given(&START, "write x=1; crash leader; write x=2; status json");
    let curious = given(
        &START,
        "write x=1; why; node 1; crash leader; until a new leader; tab disk; messages; save a; write x=2; status json",
    );
    assert_eq!(plain.status()["commit"], 4);
    assert_eq!(curious.status(), plain.status());
}

#[test]
fn invalid_piped_line_exits_and_keeps_earlier_work() {
    let long = vec![b'x'; 30_000];
    for bad in [
        &b"frobnicate"[..],
        b"crash 9",
        b"partition",
        b"# a comment\rheal",
        b"x=\x1b[2J",
        &utf16("heal"),
        &long,
    ] {
        let folder = tempdir().unwrap();
        let ran = piped(&folder, &START, [b"write x=1\n", bad, b"\nwrite x=2\n"].concat());
        assert_eq!(ran.code, 2);
        assert!(
            ran.error.starts_with("line 2: ") && !ran.error.contains('\x1b'),
            "{}",
            ran.error
        );
        assert_eq!(
            piped(&folder, &["last", "--repl"], "status json").status()["commit"],
            2
        );
    }
}

#[test]
fn accepts_byte_order_mark_crlf_tabs_and_comments() {
    let clean = given(&START, "write x=1;crash 2;status json;");
    let ordinary = given(
        &START,
        "\u{feff}# Lab\r;\r;  :write\tx=1 # first\r;CRASH 2 \r;status json",
    );
    assert_eq!((ordinary.code, ordinary.out), (0, clean.out));
}

#[test]
fn a_command_without_a_possible_leader_lets_no_time_pass() {
    let folder = tempdir().unwrap();
    let ran = piped(&folder, &START, "crash 3,4,5\nstatus json\nwrite x=1");
    assert_eq!(ran.code, 2);
    assert!(ran.error.contains("majority"), "{}", ran.error);
    assert_eq!(
        piped(&folder, &["last", "--repl"], "status json").status(),
        ran.status()
    );
}

#[test]
fn a_violation_is_explained_and_gives_exit_code_1() {
    let ran = given(
        &["--repl", "--paused", "--seed", "42"],
        "break one-vote-per-term; tie-timers; run; why",
    );
    assert_eq!(ran.code, 1);
    assert!(ran.out.contains("Why? Term 1 has two leaders"), "{}", ran.out);
}

#[test]
fn piped_save_overwrites_only_a_save_of_the_same_cluster() {
    let folder = tempdir().unwrap();
    assert_eq!(piped(&folder, &START, "save a\nx=1\nsave a").code, 0);
    assert_eq!(piped(&folder, &START, "save a").code, 2);
    assert_eq!(
        piped(&folder, &START, "open a\nstatus json").status()["commit"],
        2
    );
}

#[test]
fn data_folder_stores_the_current_state_not_the_look_ahead() {
    let folder = tempdir().unwrap();
    let arguments = ["--repl", "--paused", "--seed", "42", "--data-dir", "data"];
    let first = piped(&folder, &arguments, "x=1\nisolate 1\nstatus json").status();
    let second = piped(&folder, &arguments, "status json").status();

    assert_eq!(second["nodes"][0]["term"], 1);
    assert_eq!(second["nodes"][0]["log"], first["nodes"][0]["log"]);
}

#[test]
fn a_program_gets_each_answer_at_once_and_may_close_the_pipe() {
    let folder = tempdir().unwrap();
    let mut command = at_home(folder.path(), &START);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut input = child.stdin.take().unwrap();
    let mut output = BufReader::new(child.stdout.take().unwrap()).lines();

    for write in ["x=8", "x=9"] {
        writeln!(input, "{write}").unwrap();
        assert!(output.any(|line| line.unwrap().contains(write)));
    }
    drop(output);
    while writeln!(input, "status").is_ok() {}

    assert!(child.wait().unwrap().success());
    assert_eq!(
        piped(&folder, &["last", "--repl"], "status json").status()["commit"],
        3
    );
}

#[test]
fn status_in_a_script_prints_its_moment_and_changes_no_json() {
    let lines = "write x=1; status; status json; crash 2; wait 1s";
    let text = given(&["run", "-"], lines);
    assert_eq!(text.out.matches("1:no-op  1:x=1\n").count(), 5, "{}", text.out);
    assert_eq!(text.status()["nodes"][1]["up"], true);

    let json = ["run", "-", "--format", "json"];
    let without = given(&json, "write x=1; crash 2; wait 1s");
    assert_eq!(given(&json, lines).out, without.out);
    assert!(
        text.out
            .trim_end()
            .ends_with(without.status()["trace_hash"].as_str().unwrap())
    );
}

#[test]
fn do_option_runs_before_script_and_prompt_lines() {
    let first = ["--seed", "42", "--do", "loss 10%", "--do", "write x=1"];
    let with = |arguments: &[&str], lines| given(&[arguments, &first].concat(), lines).status();
    let script = given(
        &["run", "-", "--seed", "42"],
        "loss 10%; write x=1; wait 11s; status json",
    )
    .status();

    assert_eq!(with(&["run", "-"], "wait 11s; status json"), script);
    assert_eq!(with(&["--repl", "--paused"], "wait 11s; status json"), script);
    assert_eq!(with(&["run", "--format", "json"], "")["time_s"], 10.0);
    assert_eq!(
        given(&["run", "--format", "json", "--do", "wait 11s"], "").status()["time_s"],
        11.0
    );
}

#[test]
fn invalid_do_option_is_quoted_in_the_error() {
    for (start, line) in [("run", "crash 9"), ("run", "nodes 3"), ("--repl", "crash 9")] {
        let ran = given(&[start, "--do", line], "");
        assert_eq!(ran.code, 2);
        assert!(ran.error.contains(&format!("--do `{line}`: ")), "{}", ran.error);
    }
}
