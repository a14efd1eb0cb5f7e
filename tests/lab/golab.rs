//! `raft-play golab`, with a small framework and a Raft of our own. Faults are planted in a copy.

mod elections;
mod mistakes;
mod reports;
mod styles;

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use super::starters::files_in;
use crate::common::program::{ROOT, folder_with, program, run};
use crate::common::tools::skip;

const RAFT: &str = "raft/raft.go";
/// Counts copies of entries of earlier terms, as in Figure 8.
const OLD_TERM: (&str, &str) = (" && r.Log[index].Term == r.Term {", " {");

pub fn go_version() -> Option<u32> {
    let version = Command::new("go")
        .args(["env", "GOVERSION"])
        .output()
        .ok()?
        .stdout;
    (22..=26).find(|minor| version.starts_with(format!("go1.{minor}.").as_bytes()))
}

pub fn lacks_go() -> bool {
    let is_supported = go_version().is_some();
    if !is_supported {
        skip("Go 1.22 to 1.26 is not installed");
    }
    !is_supported
}

fn files(root: &Path) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    for path in files_in(root) {
        let name = path.strip_prefix(root).unwrap().display().to_string();
        files.insert(name, fs::read_to_string(path).unwrap());
    }
    files
}

fn source(name: &str) -> BTreeMap<String, String> {
    files(&Path::new(ROOT).join("tests/lab/go").join(name))
}

fn folder_of(files: BTreeMap<String, String>) -> TempDir {
    folder_with(&Vec::from_iter(files))
}

/// Returns a lab whose Raft has these changes.
fn lab(changes: &[(&str, &str)]) -> TempDir {
    changed(source("threads"), changes)
}

fn changed(mut files: BTreeMap<String, String>, changes: &[(&str, &str)]) -> TempDir {
    let raft = files.get_mut(RAFT).unwrap();
    for (old, new) in changes {
        assert!(raft.contains(old), "{old}");
        *raft = raft.replace(old, new);
    }
    folder_of(files)
}

/// Returns the `golab show …` command that a JSON report offers for a failure or a warning.
fn extract_show_command(finding: &Value) -> &str {
    finding["show"].as_str().unwrap().trim_start_matches("raft-play ")
}

#[test]
fn a_missing_lab_or_an_old_go_is_refused_with_a_remedy() {
    let ran = run(folder_with(&[("a.go", "package a")]).path(), "golab test .");
    assert_eq!(ran.code, 2);
    assert!(ran.error.contains("Name the folder of your lab"), "{}", ran.error);
    let old = folder_with(&[("go", "#!/bin/sh\necho go1.21.9\necho /nowhere\n")]);
    fs::set_permissions(old.path().join("go"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = Command::new(program());
    let lab = lab(&[]);
    let output = command
        .args(["golab", "test"])
        .arg(lab.path())
        .env("PATH", old.path())
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        error.contains("`go1.21.9`. raft-play needs Go 1.22 to 1.26") && error.contains("GOTOOLCHAIN=go1.26"),
        "{error}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_solution_does_not_see_the_secrets_of_the_environment() {
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    let spy = "package raft\nimport \"os\"\nfunc init() { if os.Getenv(\"COURSE_TOKEN\") != \"\" { os.Exit(9) } }\n";
    files.insert("raft/spy.go".to_owned(), spy.to_owned());
    let lab = folder_of(files);

    let mut command = Command::new(program());
    command.args(["golab", "test", "--seeds", "1..2"]).arg(lab.path());
    let output = command.env("COURSE_TOKEN", "secret").output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn build_replaces_only_its_own_program() {
    if lacks_go() {
        return;
    }
    let lab = lab(&[]);
    let other_program = fs::read("/bin/sh").unwrap();
    fs::write(lab.path().join("mine"), &other_program).unwrap();
    assert_eq!(run(&lab, "golab build . --out mine").code, 2);
    assert!(fs::read(lab.path().join("mine")).unwrap() == other_program);

    for _ in 0..2 {
        assert_eq!(run(&lab, "golab build .").code, 0);
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_finds_a_rare_fault_and_shows_the_same_run_with_a_new_print() {
    if lacks_go() {
        return;
    }
    let search = "golab test . --seeds 1..300 --format json";
    let right = run(lab(&[]).path(), search);
    assert_eq!(
        (right.code, &right.json()[0]["warnings"]),
        (0, &serde_json::json!([]))
    );
    let wrong = lab(&[OLD_TERM]);
    let files_before = files(wrong.path());
    let found = run(&wrong, search);
    assert_eq!((found.code, files(wrong.path())), (1, files_before));
    let print = (
        "\tr.save()\n\tr.postpone()\n\targs",
        "\tlog.Println(\"standing\", map[int]int{1: r.me}, time.Now().IsZero())\n\tr.save()\n\tr.postpone()\n\targs",
    );
    let talking = lab(&[OLD_TERM, print, ("\t\"sort\"", "\t\"log\"\n\t\"sort\"")]);
    assert_eq!(run(&talking, search).out, found.out);

    let failure = &found.json()[0]["failures"][0];
    let command = extract_show_command(failure);
    let shown = run(&talking, &format!("{command} --format text"));
    assert_eq!(shown.code, 1);
    assert!(
        shown
            .out
            .trim_end()
            .ends_with(failure["message"].as_str().unwrap()),
        "{}",
        shown.out
    );
    assert!(
        shown.out.contains("Violated: Leader Completeness"),
        "{}",
        shown.out
    );
    let lines: Vec<&str> = shown.out.lines().collect();
    let place = lines.iter().position(|line| line.contains("standing")).unwrap();
    let (time_and_server, _) = lines[place].split_once(" prints").unwrap();
    assert!(
        lines[place + 1].starts_with(&format!("{time_and_server} timed out")),
        "{}",
        shown.out
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_runs_old_imports_and_a_tester_with_processes() {
    if lacks_go() {
        return;
    }
    let mut old = source("threads");
    old.remove("go.mod");
    for text in old.values_mut() {
        *text = text
            .replace("example.org/lab/", "../")
            .replace("interface{}", "any");
    }
    let mut separate = source("threads");
    separate.remove("go.mod");
    for package in ["raft", "labrpc"] {
        separate.insert(
            format!("{package}/go.mod"),
            format!("module example.org/lab/{package}\n\ngo 1.20\n"),
        );
    }
    let mut new = source("threads");
    new.extend(source("processes"));
    let formatted = Command::new("gofmt")
        .args(["-l", "assets/golab", "tests/lab/go"])
        .current_dir(ROOT)
        .output();
    assert_eq!(String::from_utf8(formatted.unwrap().stdout).unwrap(), "");
    for (files, tests) in [(old, 1), (separate, 1), (new, 2)] {
        let folder = folder_of(files);
        let ran = run(&folder, "golab test raft --seeds 1..5 --format json");
        assert_eq!((ran.code, ran.json().len()), (0, tests), "{}", ran.out);
        // The older `go vet` does not find files that an overlay adds.
        let vet = if go_version() == Some(26) { " --vet" } else { "" };
        assert_eq!(run(&folder, &format!("golab build .{vet}")).error, "");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_encodes_the_same_bytes_as_go() {
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    files.extend(source("encoding"));
    let folder = folder_of(files);
    let plain = Command::new("go")
        .args(["test", "-vet=off", "-run", "Bytes", "./raft"])
        .env("CGO_ENABLED", "0")
        .current_dir(&folder)
        .output();
    let plain = String::from_utf8(plain.unwrap().stdout).unwrap();
    let digest = &plain[plain.find("digest ").expect(&plain)..][..70];
    let ran = run(&folder, "golab test . --run Bytes --seeds 1..2");
    assert!(ran.out.contains(digest), "{digest}: {}{}", ran.out, ran.error);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_reports_a_panic_a_flood_and_a_hang_and_lets_busy_loops_pass() {
    if lacks_go() {
        return;
    }
    let start = "\tgo r.run(applied)\n";
    for (added, expected) in [
        (
            "_ = r.Log[me+1]",
            Some("raft.go:69: panic: runtime error: index out of range"),
        ),
        (
            "for {\nprint(string(make([]byte, 1<<20)))\n}",
            Some("stopped: it printed more than 128 MiB"),
        ),
        (
            "for i := 0; me == 0; i++ {\n}",
            Some("A goroutine runs a loop at raft.go:69, and never waits."),
        ),
        ("for t := time.Now(); time.Since(t) < time.Second; {\n}", None),
        ("go func() {\nfor !r.isKilled {\n}\n}()", None),
        (
            "for me == 0 {\n}",
            Some("The test waits in a busy loop at raft.go:69."),
        ),
        ("go func() {\nfor {\nr.GetState()\n}\n}()", None),
    ] {
        let ran = run(
            lab(&[(start, &format!("{added}\n{start}"))]).path(),
            "golab test . --seeds 1..2",
        );
        assert_eq!(
            ran.code,
            i32::from(expected.is_some()),
            "{}{}",
            ran.out,
            ran.error
        );
        assert!(ran.out.contains(expected.unwrap_or("pass")), "{}", ran.out);
    }
}

#[test]
#[ignore = "takes minutes"]
fn golab_builds_a_server_that_fails_fuzzing_only_for_real_bugs() {
    if lacks_go() {
        return;
    }
    let fuzz = |folder: &TempDir| {
        run(
            folder,
            "fuzz --program ./raft-server --seeds 1..25 --for 6s --shrink 0s",
        )
    };
    // Without persistence, and with a name that only the student can explain.
    let early = lab(&[
        ("r.disk.raftstate = labrpc.Marshall(r.Durable)", ""),
        ("committed", "safe"),
        ("me, safe ", "me, safe, twin "),
        ("r.safe = index", "r.safe, r.twin = index, index"),
    ]);
    let asked = run(&early, "golab build .");
    assert_eq!(asked.code, 2);
    assert!(
        asked
            .error
            .contains("Add --map commitIndex=FIELD, with one of: safe,"),
        "{}",
        asked.error
    );
    let wrong = run(&early, "golab build . --map commitIndex=me --map log=nothing");
    assert_eq!(wrong.code, 2, "{}", wrong.out);
    let built = run(&early, "golab build . --map commitIndex=safe");
    assert!(
        built.out.contains("commitIndex=safe") && built.out.contains("The Persister is not used"),
        "{}",
        built.out
    );
    let right = lab(&[]);
    run(&right, "golab build .");
    let in_steps = lab(&[(
        "} else if time.Now().After(r.deadline) {",
        "} else if time.Now().After(r.deadline) && r.role == \"follower\" {\nr.role = \"candidate\"\n} else if time.Now().After(r.deadline) {",
    )]);
    run(&in_steps, "golab build .");
    for folder in [&early, &right, &in_steps] {
        let ran = fuzz(folder);
        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    }
    let staged = run(&right, "lab 3 -- ./raft-server");
    assert!(
        staged.code == 0 && staged.out.contains("your program has its own"),
        "{}",
        staged.out
    );
    assert_eq!(run(&right, "lab 2 -- ./raft-server").code, 0);
    let forgetful = lab(&[("args.From, true\n\t\tr.save()", "args.From, true")]);
    run(&forgetful, "golab build .");
    let found = fuzz(&forgetful);
    assert!(
        found.code == 1 && found.out.contains("has not saved its vote") && !found.out.contains("may never"),
        "{}",
        found.out
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_recognises_fields_by_their_values() {
    if lacks_go() {
        return;
    }
    let names = [
        ("PrevLogIndex", "A"),
        ("PrevLogTerm", "B"),
        ("LeaderCommit", "C"),
        ("LastLogIndex", "D"),
        ("LastLogTerm", "E"),
        ("VotedFor", "F"),
        ("Entries", "G"),
        ("Granted", "H"),
        ("Success", "J"),
        ("Term", "K"),
        ("Log", "L"),
        ("committed", "m"),
        ("role", "n"),
        ("J bool", "J int"),
        ("reply.J &&", "reply.J == 7 &&"),
        ("reply.J = true", "reply.J = 7"),
    ];
    let renamed = lab(&names);
    let built = run(&renamed, "golab build .");
    for expected in [
        "Ballot: voteGranted=H",
        "Candidacy: lastLogIndex=D lastLogTerm=E term=K",
        "Offer: entries=G leaderCommit=C prevLogIndex=A prevLogTerm=B term=K",
        "Raft: commitIndex=m currentTerm=Durable.K log=Durable.L role=n votedFor=Durable.F",
        "Receipt: success=J",
    ] {
        assert!(built.out.contains(expected), "{}{}", built.out, built.error);
    }

    let wrong = run(&renamed, "golab build . --map success=J=0 --map leaderCommit=A");
    assert_eq!(wrong.error.matches("contradicts").count(), 2, "{}", wrong.error);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn golab_simulates_a_realistic_clock_and_tests_other_packages() {
    if lacks_go() {
        return;
    }
    let mut files = source("threads");
    files.extend(source("service"));
    let folder = folder_of(files);

    let ran = run(&folder, "golab test service --seeds 1..41 --format json");
    let passed: Vec<_> = ran.json().iter().map(|test| test["passed"] == true).collect();
    assert_eq!(passed, [true, false], "{}{}", ran.out, ran.error);

    let failure = &ran.json()[1]["failures"][0];
    let shown = run(&folder, extract_show_command(failure));
    assert!(
        shown.code == 1 && shown.out.contains("an addition is lost"),
        "{}",
        shown.out
    );
}
