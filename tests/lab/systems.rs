//! The command line on computers with other encodings, low limits and missing folders.

use std::path::Path;
use std::process::Command;

use crate::common::program::{empty_folder, folder_with, isolated_program, program};
use crate::common::tools::{lacks_python, python};

const SOLUTION: &str = include_str!("raft.py");

/// Returns the exit code, and both outputs.
fn ended(command: &mut Command, folder: &Path) -> (Option<i32>, String) {
    let output = command.current_dir(folder).output().unwrap();
    (
        output.status.code(),
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap(),
    )
}

#[test]
fn a_program_inherits_only_the_listed_variables() {
    if lacks_python() {
        return;
    }
    // Several copies run at once. One that is stopped early must not erase what the others have written.
    let spy = "import os\n\
        values = os.environ.get('COURSE_TOKEN', '') + os.environ['VERBOSE']\n\
        open('seen', 'a').write(values + ' ')";
    let folder = folder_with(&[("raft.py", spy)]);
    let mut lab = isolated_program();
    lab.args(["lab", "1", "--", python(), "raft.py"]);

    for mut command in [lab, run_program()] {
        command.env("COURSE_TOKEN", "secret").env("VERBOSE", "1");
        ended(&mut command, folder.path());
        let seen = folder.path().join("seen");
        let text = std::fs::read_to_string(&seen).unwrap();
        let mut values: Vec<&str> = text.split_whitespace().collect();
        values.dedup();
        assert_eq!(values, ["1"]);
        std::fs::remove_file(seen).unwrap();
    }
}

#[test]
fn lab_replaces_only_its_own_script_of_a_failure() {
    if lacks_python() {
        return;
    }
    let script = "(commands: [])";
    let folder = folder_with(&[("raft.py", ""), ("stage-1.ron", script)]);
    let run_lab = |out| {
        let arguments = ["lab", "1", "--out", out, "--", python(), "raft.py"];
        ended(isolated_program().args(arguments), folder.path()).1
    };

    assert!(run_lab(".").contains("stage-1_2.ron"));
    assert_eq!(
        std::fs::read_to_string(folder.path().join("stage-1.ron")).unwrap(),
        script
    );
    for _ in 0..2 {
        assert!(run_lab("failures").contains("To see it"));
    }
}

fn run_program() -> Command {
    let server = format!("{} {}", python(), Path::new(".").join("raft.py").display());
    let mut command = isolated_program();
    command.args(["run", "--nodes", "3", "--for", "2s", "--program", &server]);
    command
}

#[test]
fn program_that_reads_cp1252_gets_the_right_text() {
    if lacks_python() {
        return;
    }
    let source = format!("import sys\nsys.stdin.reconfigure(encoding='cp1252')\n{SOLUTION}");
    let folder = folder_with(&[("raft.py", source)]);
    let script = "(commands: [(at: 1, do: Propose(command: \"x=grün🌳\"))])";
    std::fs::write(folder.path().join("script.ron"), script).unwrap();
    let (code, text) = ended(
        run_program().args(["--commands", "script.ron", "--format", "json"]),
        folder.path(),
    );
    assert_eq!(code, Some(0), "{text}");
    assert!(text.matches("grün🌳").count() >= 3, "{text}");
}

#[test]
fn programs_run_without_a_temporary_folder() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("raft.py", SOLUTION)]);
    let missing = ["TMPDIR", "TMP"].map(|name| (name, folder.path().join("missing")));
    let (code, text) = ended(run_program().envs(missing), folder.path());
    assert_eq!(code, Some(0), "{text}");
}

#[cfg(unix)]
#[test]
#[ignore = "slow; ./check runs it"]
fn limit_of_open_files_is_not_blamed_on_the_program() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("raft.py", SOLUTION)]);
    for (limit, expected, words) in [
        (64, 0, "allows only 1 of 12 threads"),
        (16, 2, "the system refuses"),
    ] {
        let fuzz = "fuzz --seeds 1..5 --for 1s --threads 12 --nodes 7 --program 'python3 raft.py'";
        let script = format!("ulimit -n {limit}; exec \"$0\" {fuzz}");
        let (code, text) = ended(Command::new("sh").args(["-c", &script, program()]), folder.path());
        assert!(code == Some(expected) && text.contains(words), "{text}");
    }
}

#[cfg(unix)]
#[test]
fn failed_restart_of_a_program_is_an_error_and_not_a_violation() {
    if lacks_python() {
        return;
    }
    let source = format!("import os\nos.remove('once')\n{SOLUTION}");
    let folder = folder_with(&[("raft.py", source)]);
    std::os::unix::fs::symlink("/bin/sh", folder.path().join("once")).unwrap();
    let script = "(commands: [(at: 1, do: Crash(1)), (at: 2, do: Restart(1))])";
    std::fs::write(folder.path().join("script.ron"), script).unwrap();
    let arguments = [
        "run",
        "--commands",
        "script.ron",
        "--program",
        "1=./once -c 'python3 raft.py'",
    ];
    let (code, text) = ended(isolated_program().args(arguments), folder.path());
    assert!(code == Some(2) && text.contains("can't start"), "{text}");
}

#[test]
fn subcommands_of_missing_features_say_how_to_get_them() {
    for (feature, is_built) in [("serve", cfg!(feature = "serve")), ("web", cfg!(feature = "web"))] {
        let (code, text) = ended(isolated_program().args([feature, "--help"]), empty_folder());
        assert_eq!(code, Some(if is_built { 0 } else { 2 }));
        assert_eq!(
            text.contains(&format!("--features {feature}")),
            !is_built,
            "{text}"
        );
    }
}

#[test]
fn a_grader_gets_a_score_if_the_program_is_missing() {
    let folder = tempfile::tempdir().unwrap();
    let grade = |format| {
        let command = format!("lab all --format {format} -- ./missing");
        let ran = crate::common::program::run(&folder, &command);
        assert!(ran.code == 2 && ran.out.contains("can't start"), "{}", ran.out);
        ran
    };

    let results = &grade("gradescope").json()[0];
    let tests = results["tests"].as_array().unwrap();
    assert!(results["score"] == 0 && tests.iter().all(|test| test["max_score"] == 1));
    assert_eq!(grade("csv").out.lines().count(), 1 + tests.len());
    assert_eq!(grade("junit").out.matches("<failure").count(), tests.len());
}
