//! The program without a screen: its output and its exit codes.

use std::fs;
#[cfg(target_os = "linux")]
use std::io::Write as _;
use std::ops::RangeInclusive;
use std::path::{MAIN_SEPARATOR, Path};
use std::process::{Command, Stdio};

use raft_play_files::teaching::homework;

use crate::common::program::{ROOT, empty_folder, folder_with, isolated_program};

/// The result of a run.
#[derive(Debug, PartialEq)]
struct Ended {
    code: Option<i32>,
    out: String,
    error: String,
}

fn raft_play(arguments: &str) -> Ended {
    raft_play_in(empty_folder(), arguments)
}

fn raft_play_in(folder: &Path, arguments: &str) -> Ended {
    let arguments: Vec<&str> = arguments.split_whitespace().collect();
    let (code, out, error) = run_with_arguments(folder, &arguments);
    Ended { code, out, error }
}

/// Runs the program with arguments that may contain spaces. Returns the exit code, standard output
/// and standard error.
pub(super) fn run_with_arguments(folder: &Path, arguments: &[&str]) -> (Option<i32>, String, String) {
    let output = isolated_program()
        .args(arguments)
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()
        .expect("the program can be started");
    let text = |bytes| String::from_utf8(bytes).expect("the program prints text");
    (output.status.code(), text(output.stdout), text(output.stderr))
}

/// Requires this exit code, one sentence on standard error that contains these words, and nothing
/// on standard output.
fn assert_refused(folder: &Path, arguments: &str, code: i32, words: &[&str]) {
    let ended = raft_play_in(folder, arguments);
    assert_eq!(ended.code, Some(code), "{arguments}: {ended:?}");
    assert_eq!(ended.out, "", "{arguments}");
    for word in words {
        assert!(
            ended.error.contains(word),
            "{arguments}: {word:?} in {}",
            ended.error
        );
    }
    assert!(!ended.error.contains("panicked"), "{}", ended.error);
}

const HOMEWORK: &str = r#"(
    answer: "S1 and S2 can't commit",
    commands: [
        (at: 1.0, do: Propose(command: "x=1")),
        (at: 1.5, do: Partition([[1, 2], [3, 4, 5]])),
        (at: 2.0, do: Crash(4)),
        (at: 4.0, do: Heal),
        (at: 4.5, do: Restart(4)),
        (at: 5.0, do: Propose(command: "x=2")),
        (at: 5.0, do: CutPower(2)),
        (at: 99.0, do: Heal),
    ],
)"#;

#[test]
fn grade_summary_counts_goals_and_answers() {
    let task = "(title: \"t\", start: (nodes: 3), goals: [\"a leader\"], questions: [(text: \"How many?\", right: \"3\")])";
    let folder = folder_with(&[("t.ron", task)]);
    let graded = |answer: &str| {
        let script = format!("(until: 1, answers: [\"{answer}\"], commands: [])");
        fs::write(folder.path().join("s.ron"), script).expect("a file");
        let ended = raft_play_in(folder.path(), "grade t.ron s.ron");
        let last = ended.out.lines().last().unwrap_or_default().to_owned();
        (ended.code, last)
    };
    assert_eq!(
        graded("2"),
        (Some(1), "FAIL: 1 of 1 goals met, 0 of 1 answers right".to_owned())
    );
    assert_eq!(
        graded("3"),
        (Some(0), "pass: 1 of 1 goals met, 1 of 1 answers right".to_owned())
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_same_seed_prints_the_same_text_on_both_hosts() {
    assert_hosts_print_the_same_text(1..=6);
}

#[test]
fn one_seed_prints_the_same_text_on_both_hosts() {
    assert_hosts_print_the_same_text(1..=1);
}

fn assert_hosts_print_the_same_text(seeds: RangeInclusive<u64>) {
    let folder = folder_with(&[("homework.ron", HOMEWORK)]);
    for seed in seeds {
        let line = format!("run --seed {seed} --for 8s --commands homework.ron --all");
        let first = raft_play_in(folder.path(), &line);
        assert_eq!(first.code, Some(0), "{first:?}");
        assert!(first.out.lines().count() > 500, "{}", first.out);
        assert_eq!(
            first.error,
            "homework.ron: 1 command was not executed, because the run ended at 8.000\n"
        );
        assert_eq!(first, raft_play_in(folder.path(), &line), "seed {seed}, twice");
        let threads = format!("{line} --host threads");
        assert_eq!(
            first,
            raft_play_in(folder.path(), &threads),
            "seed {seed}, on threads"
        );
    }
    let other = raft_play("run --seed 7 --for 1s");
    assert_ne!(other, raft_play("run --seed 8 --for 1s"));
}

#[test]
fn text_output_shows_elections_and_hides_heartbeats_by_default() {
    let told = raft_play("run --seed 1 --for 1s").out;
    assert!(told.contains("timed out after"), "{told}");
    assert!(told.contains("leads term"), "{told}");
    assert!(!told.contains("heartbeat"), "{told}");
    let last = told.lines().last().unwrap_or_default();
    assert!(last.trim_start().starts_with("1.000  end: S"), "{last}");
    assert!(raft_play("run --seed 1 --for 1s --all").out.contains("heartbeat"));
}

/// The reason is at the end of a line, so truncated lines would be useless.
#[test]
fn piped_output_is_not_truncated() {
    let folder = folder_with(&[(
        "long.ron",
        r#"(commands: [
            (at: 1.0, do: Propose(command: "x=all of this value, and its very last word")),
            (at: 1.5, do: Read(query: "x", way: Index)),
            (at: 1.6, do: Reconfigure(voters: [1, 2, 3])),
        ])"#,
    )]);
    let told = raft_play_in(folder.path(), "run --seed 1 --for 2s --commands long.ron").out;
    for end in [
        "before it answers, the leader checks that it still leads",
        "and new voters S1 S2 S3: joint consensus",
        "very last word",
    ] {
        assert!(told.contains(end), "{end:?} in {told}");
    }
}

#[test]
fn json_output_is_one_object_with_the_documented_fields() {
    let folder = folder_with(&[(
        "x.ron",
        r#"(commands: [(at: 1, do: Propose(command: "set x 7"))])"#,
    )]);
    let ended = raft_play_in(
        folder.path(),
        "run --nodes 3 --seed 4 --for 2500ms --commands x.ron --format json",
    );
    assert_eq!((ended.code, ended.out.lines().count()), (Some(0), 1), "{ended:?}");
    let report: serde_json::Value = serde_json::from_str(&ended.out).expect("JSON");
    let keys = |value: &serde_json::Value| -> Vec<String> {
        value.as_object().expect("an object").keys().cloned().collect()
    };
    let mut top = keys(&report);
    top.sort();
    assert_eq!(
        top,
        [
            "clients",
            "commit",
            "leader",
            "messages_delivered",
            "nodes",
            "seed",
            "term",
            "time_s",
            "trace_hash",
            "violations"
        ]
    );
    assert_eq!(report["time_s"], 2.5);
    assert_eq!(report["seed"], 4);
    assert_eq!(report["commit"], 2);
    assert_eq!(report["violations"], serde_json::json!([]));
    let clients = serde_json::json!({"asked": 1, "answered": 1, "unknown": 0, "waiting": 0});
    assert_eq!(report["clients"], clients);
    assert_eq!(report["trace_hash"].as_str().map(str::len), Some(32));
    let node = &report["nodes"][0];
    let mut fields = keys(node);
    fields.sort();
    assert_eq!(
        fields,
        [
            "applied", "commit", "first", "id", "last", "log", "role", "term", "up", "vote"
        ]
    );
    assert_eq!(
        (&node["id"], &node["up"], &node["first"]),
        (&1.into(), &true.into(), &1.into())
    );
    let term = report["term"].clone();
    assert_eq!(node["log"], serde_json::json!([[term, null], [term, "x=7"]]));
    let leaders = report["nodes"].as_array().expect("a list");
    let leader = leaders
        .iter()
        .find(|node| node["role"] == "leader")
        .expect("a leader");
    assert_eq!(leader["id"], report["leader"]);
}

/// Clients ask a follower and a leader that are removed meanwhile. None of them waits for ever.
#[test]
fn every_client_of_a_removed_server_gets_an_answer() {
    let save = |removed: u64| {
        let asked = |at: f64| {
            format!(
                r#"(at: {at}, do: Propose(to: {removed}, command: "append x a")),
                (at: {at}, do: Read(at: {removed}, query: "x", way: Log)),
                (at: {at}, do: Read(at: {removed}, query: "x", way: Index)),"#
            )
        };
        let asked: String = [0.1, 0.11, 0.115, 0.12, 0.13, 0.2, 3.0].map(asked).concat();
        format!(
            "(settings: (reroute: On, pre_vote: On, check_quorum: On), nodes: [
                (term: 1, role: Leader, log: [1], commit: 1),
                (term: 1, vote: 1, leader: 1, log: [1], commit: 1, timer: 0.29),
                (term: 1, vote: 1, leader: 1, log: [1], commit: 1, timer: 0.29),
            ], then: [(at: 0.1, do: Remove({removed})), {asked}])"
        )
    };
    for removed in [1, 3] {
        let folder = folder_with(&[("removed.ron", &save(removed))]);
        let ended = raft_play_in(folder.path(), "run removed.ron --for 4s --format json");
        let report: serde_json::Value = serde_json::from_str(&ended.out).expect("JSON");
        let count = |name: &str| report["clients"][name].as_u64().expect("a number");
        assert_eq!((count("asked"), count("waiting")), (22, 0), "{}", ended.out);
        assert_eq!(count("answered") + count("unknown"), 22);
    }
}

#[test]
fn isolated_servers_commit_nothing_in_a_simulated_minute() {
    let alone = r#"(commands: [
        (at: 0.0, do: Partition([[1], [2], [3]])),
        (at: 0.5, do: Propose(to: 1, command: "x=1")),
    ])"#;
    let folder = folder_with(&[("alone.ron", alone)]);
    let line = "run --nodes 3 --for 1m --commands alone.ron --format json";
    let report: serde_json::Value =
        serde_json::from_str(&raft_play_in(folder.path(), line).out).expect("JSON");
    assert_eq!(report["leader"], serde_json::Value::Null);
    assert_eq!((&report["commit"], &report["time_s"]), (&0.into(), &60.0.into()));
}

#[test]
fn violation_exits_with_code_1_unless_expected() {
    // Two candidates start at the same time, and voters vote for both.
    let broken = r"(commands: [
        (at: 0.0, do: Break(OneVotePerTerm)),
        (at: 0.0, do: TieTimers([])),
    ])";
    let folder = folder_with(&[("broken.ron", broken)]);
    let line = "run --for 2s --commands broken.ron";
    let ended = raft_play_in(folder.path(), line);
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(ended.out.contains("Violated: "), "{}", ended.out);
    let json = raft_play_in(folder.path(), &format!("{line} --format json"));
    let report: serde_json::Value = serde_json::from_str(&json.out).expect("JSON");
    let property = report["violations"][0]["property"]
        .as_str()
        .expect("a name")
        .to_owned();
    let code = |expected: &str| raft_play_in(folder.path(), &format!("{line} --expect {expected}")).code;
    assert_eq!(code(&format!("violation:{property}")), Some(0));
    assert_eq!(code("violation:IndexOrder"), Some(1));
    assert_eq!(code("none"), Some(1));
    assert_eq!(
        raft_play("run --for 1s --expect violation:IndexOrder").code,
        Some(1)
    );
}

#[test]
fn invalid_arguments_exit_with_code_2_and_a_reason() {
    let here = empty_folder();
    for line in ["run --nodes 0", "run --nodes 1000", "--nodes 0", "--nodes 1000"] {
        assert_refused(here, line, 2, &["a cluster has 1 to 25 servers"]);
    }
    assert_refused(here, "run --for soon", 2, &["Examples: 500ms, 10s, 2m"]);
    assert_refused(here, "run --format xml", 2, &["text", "json"]);
    assert_refused(here, "run --expect violation:Gravity", 2, &["ElectionSafety"]);
    assert_refused(here, "fly", 2, &["fly"]);
}

#[test]
fn invalid_script_files_are_rejected_with_the_error_location() {
    let folder = folder_with(&[("bad.ron", "(commands: [\n  (at: 1.0, do: Explode(3)),\n])")]);
    let path = folder.path();
    assert_refused(path, "run --commands none.ron", 2, &["none.ron: "]);
    assert_refused(
        path,
        "run --commands bad.ron",
        2,
        &["bad.ron: line 2, column ", "Explode"],
    );
    fs::write(path.join("later.ron"), "(version: 9, scenes: [])").expect("a file");
    assert_refused(
        path,
        "run --commands later.ron",
        2,
        &["script version 9", "reads up to 4"],
    );
    fs::write(path.join("far.ron"), "(commands: [(at: 1, do: Crash(7))])").expect("a file");
    let ended = raft_play_in(path, "run --commands far.ron");
    assert_eq!(ended.code, Some(1));
    assert!(
        ended
            .error
            .contains("far.ron: the command at 1.000: There is no S7"),
        "{ended:?}"
    );
}

#[test]
fn resumes_from_a_data_directory_and_rejects_an_unsuitable_one() {
    let folder = folder_with(&[("x.ron", r#"(commands: [(at: 1, do: Propose(command: "x=1"))])"#)]);
    let path = folder.path();
    let line = "run --nodes 3 --for 2s --data-dir data --format json";
    let first = raft_play_in(path, &format!("{line} --commands x.ron"));
    assert_eq!(first.code, Some(0), "{first:?}");
    let again = raft_play_in(path, "run --for 2s --data-dir data --format json");
    assert_eq!(again.code, Some(0), "{again:?}");
    let report: serde_json::Value = serde_json::from_str(&again.out).expect("JSON");
    assert_eq!(
        report["nodes"].as_array().map(Vec::len),
        Some(3),
        "as many as before"
    );
    assert_eq!(
        report["nodes"][2]["log"][1][1], "x=1",
        "what was committed is still there"
    );
    assert_refused(path, "run --nodes 5 --data-dir data", 1, &["3 servers, not 5"]);
    assert_refused(path, "run --data-dir .", 1, &["contains files, but no cluster"]);
    for server in ["S1", "S2", "S3"] {
        std::fs::remove_dir_all(path.join("data").join(server)).unwrap();
    }
    let lost = ["S1", "acknowledged could be lost", "Put its files back"];
    assert_refused(path, "run --for 2s --data-dir data", 1, &lost);
}

#[test]
fn screen_without_a_terminal_suggests_run() {
    assert_refused(empty_folder(), "--nodes 5", 2, &["raft-play run"]);
}

#[test]
fn closed_output_pipe_exits_silently() {
    let mut child = isolated_program()
        .args(["run", "--for", "20m", "--all"])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program can be started");
    drop(child.stdout.take());
    let output = child.wait_with_output().expect("it ends");
    assert_eq!(output.status.code(), Some(0));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "");
}

#[test]
fn resumed_save_matches_an_uninterrupted_run() {
    let folder = folder_with(&[("homework.ron", HOMEWORK)]);
    let path = folder.path();
    let whole = raft_play_in(path, "run --seed 3 --for 8s --commands homework.ron --all").out;
    let first = raft_play_in(
        path,
        "run --seed 3 --for 1700ms --commands homework.ron --all --save half.ron",
    )
    .out;
    fs::write(
        path.join("rest.ron"),
        r#"(commands: [
            (at: 2.0, do: Crash(4)),
            (at: 4.0, do: Heal),
            (at: 4.5, do: Restart(4)),
            (at: 5.0, do: Propose(command: "x=2")),
            (at: 5.0, do: CutPower(2)),
        ])"#,
    )
    .expect("a file");
    for host in ["inline", "threads"] {
        let line = format!("run half.ron --for 6300ms --commands rest.ron --all --host {host}");
        let second = raft_play_in(path, &line);
        assert_eq!((second.code, second.error.as_str()), (Some(0), ""), "{host}");
        let (told, _) = first.trim_end().rsplit_once('\n').expect("lines and the end");
        assert_eq!(format!("{told}\n{}", second.out), whole, "{host}");
    }
    let past = raft_play_in(path, "run half.ron --commands homework.ron");
    assert_eq!(past.code, Some(1));
    assert!(
        past.error
            .contains("a command is at 1.000 s, but the run begins at 1.700 s"),
        "{past:?}"
    );
}

#[test]
fn a_save_that_can_not_be_loaded_is_refused() {
    let folder = folder_with(&[("broken.ron", "(\n  nodes: [\n")]);
    let path = folder.path();
    for task in ["run ", "--load "] {
        assert_refused(
            path,
            &format!("{task}nosuch"),
            2,
            &["no scene or save called `nosuch`", "figure-7"],
        );
        assert_refused(
            path,
            &format!("{task}broken.ron"),
            2,
            &["broken.ron: line ", "column "],
        );
    }
    assert_refused(path, "run five-nodes --nodes 3", 2, &["Leave out --nodes"]);
}

#[test]
fn grade_reports_by_exit_code_text_and_json() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let grade = |line: &str| raft_play_in(here, &format!("grade {line}"));
    let passed = grade("lost-value tests/homework/lost-value.model.ron");
    assert_eq!((passed.code, passed.error.as_str()), (Some(0), ""), "{passed:?}");
    assert!(passed.out.contains("\npass: 4 of 4 goals met"), "{}", passed.out);
    let failed = grade("assets/tasks/lost-value.ron tests/homework/lost-value.wrong.ron --format json");
    assert_eq!(
        (failed.code, failed.out.lines().count()),
        (Some(1), 1),
        "{failed:?}"
    );
    let report: serde_json::Value = serde_json::from_str(&failed.out).expect("JSON");
    assert_eq!(report["passed"], false);
    assert_eq!(report["goals"][0]["passed"], false);
    assert_eq!(report["goals"][2]["at_s"], 3.026_987_584);
    assert_eq!(report["questions"][1]["right"], true);

    let folder = folder_with(&[("bad.ron", "(commands: [\n  (at: 1.0, do: Explode(3)),\n])")]);
    let path = folder.path();
    assert_refused(
        path,
        "grade lost-value bad.ron",
        2,
        &["bad.ron: line 2, column 17"],
    );
    assert_refused(path, "grade lost-value none.ron", 2, &["none.ron"]);
    assert_refused(
        path,
        "grade bad.ron bad.ron",
        2,
        &["bad.ron: line 1, column ", "this is a solution, not a task"],
    );
    assert_refused(
        path,
        "grade nothing bad.ron",
        2,
        &["`nothing`", "lost-value, no-quorum"],
    );
    assert_refused(path, "--task nothing", 2, &["`nothing`"]);
    fs::write(path.join("big.ron"), vec![b' '; 2 << 20]).expect("written");
    assert_refused(path, "grade lost-value big.ron", 2, &["larger than 1 MiB"]);
}

/// Runs the program with a text on its standard input.
#[cfg(target_os = "linux")]
fn raft_play_reading(folder: &Path, arguments: &str, text: &[u8]) -> Ended {
    let mut child = isolated_program()
        .args(arguments.split_whitespace())
        .current_dir(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program can be started");
    let mut input = child.stdin.take().expect("it was piped");
    // Ignore the error: if the arguments are invalid, the program exits without reading.
    let _ = input.write_all(text);
    drop(input);
    let output = child.wait_with_output().expect("the program ends");
    let text = |bytes| String::from_utf8(bytes).expect("the program prints text");
    Ended {
        code: output.status.code(),
        out: text(output.stdout),
        error: text(output.stderr),
    }
}

/// All commands that read files accept byte order marks, Windows line endings, `-` and pipes.
#[cfg(target_os = "linux")]
#[test]
#[ignore = "slow; ./check runs it"]
fn file_inputs_accept_byte_order_marks_crlf_and_pipes() {
    const SAVE: &str = "(\n  title: \"Three\",\n  nodes: 3,\n)\n";
    const TASK: &str = "(\n  title: \"t\",\n  start: (nodes: 3),\n  goals: [\"a leader\"],\n)\n";
    const HISTORY: &str = "(history: 1, operations: [\n(client: 1, at: 1, do: Get(\"x\")),\n])\n";
    const JSON: &str =
        "{\"history\": 1, \"operations\": [\n{\"client\": 1, \"at\": 1, \"do\": {\"Get\": \"x\"}}\n]}\n";
    const JEPSEN: &str = "0 :invoke :read nil\n0 :ok :read nil\n";
    assert_inputs_are_accepted(&[
        ("run FILE --for 1s --format json", SAVE),
        ("run --for 1s --format json --commands FILE", HOMEWORK),
        ("grade FILE script.ron", TASK),
        ("grade lost-value FILE --format json", "(\n  commands: [],\n)\n"),
        ("check-history FILE", HISTORY),
        ("check-history FILE", JSON),
        ("check-history FILE", JEPSEN),
        ("config --print --config FILE", "(\n  ascii: true,\n)\n"),
    ]);
}

#[cfg(target_os = "linux")]
#[test]
fn run_accepts_a_windows_file_and_a_pipe() {
    assert_inputs_are_accepted(&[("run FILE --for 1s --format json", "(\n  nodes: 3,\n)\n")]);
}

/// Each case has the arguments, and the content of their `FILE`.
#[cfg(target_os = "linux")]
fn assert_inputs_are_accepted(cases: &[(&str, &str)]) {
    let folder = folder_with(&[("script.ron", "(commands: [])")]);
    let path = folder.path();
    for &(arguments, text) in cases {
        fs::write(path.join("plain"), text).expect("written");
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        fs::write(path.join("windows"), &windows).expect("written");
        let of = |file: &str| arguments.replace("FILE", file);
        let told = |ended: &Ended| {
            let out = ended
                .out
                .replace("windows", "plain")
                .replace("/dev/stdin", "plain")
                .replace("\"file\":\"-\"", "\"file\":\"plain\"");
            (ended.code, out.replace("// From -", "// From plain"))
        };
        let expected = raft_play_in(path, &of("./plain"));
        assert!(matches!(expected.code, Some(0 | 1)), "{arguments}: {expected:?}");
        let expected = (expected.code, expected.out.replace("./plain", "plain"));
        for ended in [
            raft_play_in(path, &of("windows")),
            raft_play_reading(path, &of("/dev/stdin"), windows.as_bytes()),
            raft_play_reading(path, &of("-"), windows.as_bytes()),
        ] {
            // The output depends on whether a configuration file exists.
            if arguments.starts_with("config") {
                assert!(ended.out.contains("ascii: true"), "{arguments}: {ended:?}");
            } else {
                assert_eq!(told(&ended), expected, "{arguments}: {ended:?}");
            }
        }
    }
}

#[test]
fn completions_and_man_pages_cover_the_subcommands() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let ended = raft_play(&format!("completions {shell}"));
        assert_eq!((ended.code, ended.error.as_str()), (Some(0), ""), "{shell}");
        for word in ["check-history", "grade", "completions", "log-file"] {
            assert!(ended.out.contains(word), "{shell}: {word}");
        }
    }
    assert_refused(empty_folder(), "completions tcsh", 2, &["bash", "zsh"]);
    let page = raft_play("man");
    assert_eq!(page.code, Some(0), "{page:?}");
    assert!(page.out.contains(".TH raft-play 1"), "{}", page.out);
    assert!(page.out.contains("figure\\-7"), "the examples are there");
    if cfg!(feature = "tui") {
        assert!(page.out.contains(".SH KEYS") && page.out.contains("cut its power"));
    }
    let page = raft_play("man grade");
    assert!(
        page.out.contains("raft\\-play\\-grade") && page.out.contains("SOLUTION"),
        "{}",
        page.out
    );
    assert_refused(
        empty_folder(),
        "man fly",
        2,
        &["there is no command `fly`", "grade"],
    );
}

#[test]
#[cfg(feature = "tui")]
fn config_prints_the_effective_configuration() {
    let folder = folder_with(&[("my.ron", "(theme: \"light\",\n keys: {\"heal\": [\"F3\"]})")]);
    let path = folder.path();
    let printed = raft_play_in(path, "config --config my.ron --print");
    assert_eq!((printed.code, printed.error.as_str()), (Some(0), ""));
    assert!(
        printed.out.starts_with("// From my.ron, and the defaults.\n("),
        "{}",
        printed.out
    );
    for line in [
        "theme: \"light\",",
        "\"heal\": [\"F3\"],",
        "\"crash\": [\"c\"],",
        "\"share\": [\"y\"],",
    ] {
        assert!(printed.out.contains(line), "{line} in {}", printed.out);
    }
    fs::write(path.join("again.ron"), &printed.out).expect("written");
    let again = raft_play_in(path, "config --config again.ron --print");
    assert_eq!(
        again.out.lines().skip(1).collect::<Vec<_>>(),
        printed.out.lines().skip(1).collect::<Vec<_>>()
    );
    fs::write(
        path.join("bad.ron"),
        "(\n  keys: {\"heal\": [\"F3\"], \"crash\": [\"F3\"]},\n)",
    )
    .expect("written");
    let words = ["bad.ron: line 2, column", "F3 is bound to `heal` and to `crash`"];
    assert_refused(path, "config --config bad.ron --print", 2, &words);
    assert_refused(path, "--config bad.ron", 2, &words);
    assert_refused(path, "--config none.ron", 2, &["none.ron"]);
    assert_refused(path, "--share rp1.nothing", 2, &["damaged"]);
}

#[test]
fn lamport_option_draws_the_requested_time_range() {
    let folder = folder_with(&[("x.ron", "(commands: [(at: 0.3, do: Propose(command: \"x=1\"))])")]);
    let path = folder.path();
    let line = "run --seed 7 --for 500ms --commands x.ron --lamport out.svg --stretch 0.1..0.4";
    let ended = raft_play_in(path, line);
    assert_eq!((ended.code, ended.error.as_str()), (Some(0), ""), "{ended:?}");
    let svg = fs::read_to_string(path.join("out.svg")).expect("it is there");
    assert!(svg.starts_with("<svg ") && svg.contains("0.100 s to 0.400 s") && svg.contains("wins term 1"));
    assert_refused(path, "run --stretch 1..2", 2, &["--lamport"]);
    assert_refused(
        path,
        "run --lamport o.svg --stretch 2..1",
        2,
        &["2.000 must be before 1.000"],
    );
}

/// Returns bash's completions for the last of these words.
#[cfg(unix)]
fn bash_suggests(words: &[&str]) -> Vec<String> {
    let script = raft_play("completions bash").out;
    let (last, before) = words.split_last().expect("a word");
    let previous = before.last().expect("two words");
    let line = words
        .iter()
        .map(|word| format!("'{word}'"))
        .collect::<Vec<_>>()
        .join(" ");
    let script = format!(
        "{script}\nCOMP_WORDS=({line}); COMP_CWORD={}; _raft__play raft-play '{last}' '{previous}'\nprintf '%s\\n' \"${{COMPREPLY[@]}}\"",
        before.len()
    );
    let output = Command::new("bash")
        .args(["-c", &script])
        .output()
        .expect("bash runs");
    let suggested = String::from_utf8(output.stdout).expect("text");
    suggested.lines().map(str::to_owned).collect()
}

#[test]
#[cfg(unix)]
fn bash_completes_options_of_commands_and_names() {
    let table: &[(&[&str], &[&str])] = &[
        (&["raft-play", "run", "--fo"], &["--for", "--format"]),
        (&["raft-play", "run", "figure"], &["figure-7", "figure-8"]),
        (&["raft-play", "check-history", "--pic"], &["--picture"]),
        (&["raft-play", "fuzz", "--break", "up-to"], &["up-to-date-check"]),
        (&["raft-play", "grade", "lost"], &["lost-value"]),
        (&["raft-play", "--load", "split"], &["split-vote"]),
        (&["raft-play", "--task", "no"], &["no-quorum"]),
    ];
    for (words, expected) in table {
        let mut suggested = bash_suggests(words);
        suggested.sort();
        assert_eq!(suggested, *expected, "{words:?}");
    }
}

#[test]
fn other_shells_complete_scenes_tasks_and_rules() {
    for shell in ["zsh", "fish", "elvish", "powershell"] {
        let script = raft_play(&format!("completions {shell}")).out;
        for name in ["split-vote", "lost-value", "up-to-date-check"] {
            assert!(script.contains(name), "{shell}: {name}");
        }
    }
}

#[test]
fn a_script_can_name_the_leader() {
    let script = r#"(commands: [
        (at: 1.0, do: Crash(leader)),
        (at: 2.0, do: Partition([[leader]])),
        (at: 2.1, do: Propose(to: leader, command: "x=1")),
    ])"#;
    let folder = folder_with(&[("leader.ron", script)]);
    let ended = raft_play_in(
        folder.path(),
        "run --nodes 5 --seed 42 --for 3s --commands leader.ron",
    );
    assert_eq!(ended.code, Some(0), "{}", ended.error);
    assert!(ended.out.contains("you crash S5"), "{}", ended.out);
    let early = folder_with(&[("early.ron", "(commands: [(at: 0.0, do: Crash(leader))])")]);
    assert_refused(
        early.path(),
        "run --commands early.ron",
        1,
        &["There is no leader now"],
    );
}

/// A run that fails says why, also if nothing happens in it.
#[test]
fn failed_run_prints_its_reason() {
    let leaders = "(nodes: [(term: 3, role: Leader), (term: 3, role: Leader), ()])";
    let folder = folder_with(&[("two.ron", leaders)]);
    let ended = raft_play_in(folder.path(), "run two.ron --for 1s");
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let told = "Violated: Election Safety. S2 and S1 were both elected leader of term 3";
    assert!(ended.out.contains(told), "{}", ended.out);
    let ended = raft_play("run --for 1s --expect violation:ElectionSafety");
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(
        ended.error.contains("ElectionSafety was not violated"),
        "{}",
        ended.error
    );
}

/// The author of a scene learns that the screen will not show all of a text.
#[test]
fn warns_about_a_note_too_long_for_the_screen() {
    let fits = "letters ".repeat(36);
    let long = "letters ".repeat(38);
    let text = format!("(notes: [\"{fits}\", (text: \"?\", answer: \"{long}\")], nodes: 3)");
    let folder = folder_with(&[("long.ron", &text)]);
    let ended = raft_play_in(folder.path(), "run long.ron --for 1s");
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(
        ended
            .error
            .starts_with("long.ron: note 2 is too long for a screen of 80×24"),
        "{ended:?}"
    );
    assert_eq!(ended.error.lines().count(), 1, "{ended:?}");
}

#[test]
fn grades_several_files_or_a_folder_into_one_table() {
    let folder = tempfile::tempdir().unwrap();
    let solutions = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/homework");
    for (student, solution) in [
        ("anna", "lost-value.model.ron"),
        ("ben, jr", "lost-value.wrong.ron"),
    ] {
        fs::copy(
            solutions.join(solution),
            folder.path().join(format!("{student}.ron")),
        )
        .unwrap();
    }
    let grade = |files: &[&str]| {
        let arguments = [&["grade", "lost-value", "--format", "csv"], files].concat();
        run_with_arguments(folder.path(), &arguments)
    };
    let (code, table, error) = grade(&["anna.ron", "ben, jr.ron"]);
    assert_eq!((code, &*error), (Some(1), ""));
    let lines: Vec<&str> = table.lines().collect();
    assert_eq!(lines.len(), 3, "{table}");
    assert_eq!(
        lines[0],
        "file,student,passed,goals_met,goals,answers_right,answers,unanswered,problems,duplicates,error,\
         answer_1,answer_2,points,points_open,points_possible,goal_1,goal_2,goal_3,goal_4"
    );
    assert!(lines[1].starts_with("anna.ron,,true,4,4,"), "{table}");
    assert!(lines[2].starts_with("\"ben, jr.ron\",,false,"), "{table}");

    // A folder can have a folder for each student.
    fs::create_dir_all(folder.path().join("class/ben")).unwrap();
    fs::rename(
        folder.path().join("ben, jr.ron"),
        folder.path().join("class/ben/lost.ron"),
    )
    .unwrap();
    fs::copy(
        folder.path().join("anna.ron"),
        folder.path().join("class/anna.ron"),
    )
    .unwrap();
    let (_, of_folder, error) = grade(&["class"]);
    assert_eq!(error, "");
    let of_folder = of_folder.replace(MAIN_SEPARATOR, "/");
    let rows: Vec<&str> = of_folder.lines().skip(1).collect();
    assert!(rows.len() == 2, "{of_folder}");
    assert!(rows[0].starts_with("class/anna.ron,,true,4,4,"), "{of_folder}");
    assert!(rows[1].starts_with("class/ben/lost.ron,,false,"), "{of_folder}");
    fs::create_dir(folder.path().join("empty")).unwrap();
    let (code, _, error) = grade(&["empty"]);
    assert!(
        code == Some(2) && error.contains("there is no file in it"),
        "{error}"
    );

    // A missing file does not prevent the grades of the others.
    let (code, table, error) = grade(&["anna.ron", "carl.ron"]);
    assert_eq!((code, table.lines().count()), (Some(2), 3), "{table}");
    assert!(error.contains("carl.ron"), "{error}");
}

/// A solution that is named after its task does not hide the task.
#[test]
fn included_tasks_win_over_files() {
    let here = Path::new(env!("CARGO_MANIFEST_DIR"));
    let model = fs::read_to_string(here.join("tests/homework/two-down.model.ron")).expect("a solution");
    let model = [("{a}", "1"), ("{b}", "4"), ("{v}", "7")]
        .iter()
        .fold(model, |text, (placeholder, value)| {
            text.replace(placeholder, value)
        });
    let folder = folder_with(&[("two-down.ron", &model)]);
    let graded = raft_play_in(folder.path(), "grade two-down two-down.ron");
    assert_eq!(graded.code, Some(0), "{graded:?}");
    let mistaken = "this is a solution, not a task";
    assert_refused(folder.path(), "grade two-down.ron two-down.ron", 2, &[mistaken]);
    assert_refused(folder.path(), "--task ./two-down.ron", 2, &[mistaken]);
}

/// Copies are reported in every format, and unreadable files have a line in every format.
#[test]
fn grade_reports_copied_and_missing_solutions() {
    let task = "(title: \"t\", start: (nodes: 3), goals: [\"a leader\"], questions: [\"Why?\", (text: \"How many?\", right: \"3\")])";
    let folder = folder_with(&[("t.ron", task)]);
    let start =
        homework::TaskText::named(&folder.path().join("t.ron").display().to_string()).expect("a task");
    let hand_in = |file: &str, student: Option<&str>, second: u32| {
        let start = start.task(student).expect("a task").start_hash();
        let student = student.map_or_else(String::new, |student| {
            format!("student: \"{student}\", start: \"{start:032x}\", ")
        });
        let text = format!(
            "({student}until: 3, answers: [\"=1+1\", \"Three, because …\"], commands: [(at: {second}, do: Heal)])"
        );
        fs::write(folder.path().join(file), text).expect("a file");
    };
    hand_in("a.ron", Some("anna"), 1);
    hand_in("a2.ron", Some("anna"), 2);
    hand_in("b.ron", Some("ben"), 1);
    hand_in("nobody.ron", None, 0);
    let line = "grade t.ron a.ron a2.ron b.ron nobody.ron missing.ron";
    let text = raft_play_in(folder.path(), line);
    assert_eq!(text.code, Some(2), "{text:?}");
    for expected in [
        "copy? a2.ron is of the same student",
        "copy? b.ron has the same commands",
        "copy? it names no student",
        "Three, because …   (expected: 3)",
    ] {
        assert!(text.out.contains(expected), "{expected}: {}", text.out);
    }
    let json = raft_play_in(folder.path(), &format!("{line} --format json"));
    let reports: Vec<serde_json::Value> = json
        .out
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert_eq!(reports.len(), 5, "{}", json.out);
    assert_eq!(reports[0]["duplicates"].as_array().expect("a list").len(), 2);
    assert_eq!(reports[0]["questions"][1]["expected"], "3");
    assert_eq!(reports[2]["duplicates"][0], "a.ron has the same commands");
    assert_eq!(reports[4]["file"], "missing.ron");
    assert!(
        reports[4]["error"]
            .as_str()
            .expect("a reason")
            .contains("missing.ron")
    );
    let csv = raft_play_in(folder.path(), &format!("{line} --format csv"));
    let first = csv.out.lines().nth(1).expect("a line");
    assert!(
        first.contains("a2.ron is of the same student; b.ron has the same commands"),
        "{first}"
    );
    // A spreadsheet must not execute an answer.
    assert!(first.contains(",'=1+1,\"Three, because …\""), "{first}");
}

#[test]
fn session_opened_after_an_idle_period_gets_its_full_timeout() {
    let ended = raft_play_in(
        &Path::new(ROOT).join("tests/cases"),
        "run session-after-a-quiet-time.ron --for 11s",
    );
    assert!(
        ended.out.contains("x=1") && !ended.out.contains("not open"),
        "{}",
        ended.out
    );
}

#[test]
fn joint_configuration_outlasts_a_failed_transfer() {
    let ended = raft_play_in(
        &Path::new(ROOT).join("tests/cases"),
        "run failed-transfer-in-joint.ron --for 1s",
    );
    assert_eq!(ended.code, Some(0), "{}", ended.out);
}

#[test]
fn newer_file_format_is_rejected_and_left_unchanged() {
    let files = [
        ("f.ron", "(version: 99, more: 1, nodes: 3)", "run f.ron"),
        (
            "f.ron",
            "(version: 99, more: 1, commands: [])",
            "run --commands f.ron",
        ),
        (
            "f.ron",
            "(version: 99, more: 1, commands: [])",
            "grade two-down f.ron",
        ),
        (
            "f.ron",
            "(version: 99, more: 1, solution: (), nodes: 3)",
            "grade two-down f.ron",
        ),
        (
            "f.ron",
            "(version: 99, more: 1, goals: [])",
            "grade f.ron --handout",
        ),
        ("f.ron", "(version: 99, more: 1)", "experiment f.ron"),
        ("f.ron", "(history: 99, more: 1)", "check-history f.ron"),
        ("f.json", r#"{"history": 99, "more": 1}"#, "check-history f.json"),
        ("d/cluster.ron", "(version: 99, more: 1)", "run --data-dir d"),
        #[cfg(feature = "tui")]
        ("f.ron", "(version: 99, more: 1, scenes: [])", "--load f.ron"),
        #[cfg(feature = "tui")]
        ("f.ron", "(version: 99, more: 1)", "config --print --config f.ron"),
        #[cfg(feature = "serve")]
        ("d/service.ron", "(version: 99, more: 1)", "serve --data-dir d"),
    ];
    for (file, text, arguments) in files {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("d")).unwrap();
        fs::write(folder.path().join(file), text).unwrap();
        let Ended { code, error, .. } = raft_play_in(folder.path(), arguments);
        assert!(
            code != Some(0) && error.contains("version 99"),
            "{arguments}: {error}"
        );
        assert_eq!(fs::read_to_string(folder.path().join(file)).unwrap(), text);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn printed_commands_reproduce_a_fuzz_failure_with_a_partly_broken_rule() {
    let folder = tempfile::tempdir().unwrap();
    let line = "fuzz --break last-term-first --seeds 1..200 --threads 1 --twice-every 1 --for 5s --shrink 2s";
    let found = raft_play_in(folder.path(), line).out;
    assert!(
        found.contains("LeaderCompleteness") && !found.contains("determinism"),
        "{found}"
    );
    assert!(found.contains("--break last-term-first"), "{found}");

    for label in ["  step by step: raft-play ", "  shortly before: raft-play "] {
        let line = found.lines().find_map(|line| line.strip_prefix(label)).unwrap();
        assert!(line.contains("--expect violation"), "{line}");
        let ended = raft_play_in(folder.path(), line);
        assert_eq!(ended.code, Some(0), "{line}: {}", ended.error);
        assert!(!ended.out.contains("up-to-date-check"), "{}", ended.out);
    }
}

#[test]
fn a_timed_script_runs_past_its_last_command_unless_a_duration_is_given() {
    use crate::common::program::run;

    let folder = folder_with(&[
        ("typed.ron", r#"(commands: [(at: 12.0, do: "write x=1")])"#),
        (
            "exact.ron",
            r#"(commands: [(at: 12.0, do: Propose(command: "x=1"))])"#,
        ),
        ("early.ron", r#"(commands: [(at: 10.0, do: "write x=1")])"#),
    ]);
    for script in ["--commands typed.ron", "--commands exact.ron", "typed.ron"] {
        let ran = run(&folder, &format!("run {script}"));
        assert_eq!((ran.code, ran.error.as_str()), (0, ""));
        let summary = ran.out.lines().last().unwrap();
        assert!(
            summary.contains("22.000") && summary.contains("committed up to 2"),
            "{summary}"
        );
    }

    for options in ["typed.ron --for 10s", "early.ron"] {
        let ran = run(&folder, &format!("run --commands {options}"));
        assert!(ran.out.contains("10.000  end"), "{}", ran.out);
    }
}
