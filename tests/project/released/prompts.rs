//! Commands that a script pipes into the prompt, or passes with `--do`, and the prompt's history.

use std::path::Path;

use serde_json::Value;

use super::{assert_shows, each, report, texts, write_files};
use crate::common::program::piped;
use crate::common::stored::stored;

#[test]
#[ignore = "slow; ./check runs it"]
fn piped_commands_keep_their_results_and_exit_codes() {
    for (_, expected) in stored("prompts", "json") {
        // Later cases open the saves of earlier ones.
        let folder = tempfile::tempdir().unwrap();
        for case in expected["cases"].as_array().unwrap() {
            println!("{}", case["name"]);
            check_case(folder.path(), case);
        }
    }
}

fn check_case(folder: &Path, case: &Value) {
    write_files(folder, case);
    let lines: Vec<&str> = each(&case["lines"]).filter_map(Value::as_str).collect();
    let ran = piped(folder, &texts(&case["arguments"]), lines.join("\n") + "\n");
    assert_eq!(ran.code, case["exit_code"], "{}", ran.error);

    // Scripts read the output, so it must have no prompt, no colours and no error message.
    assert!(!ran.out.contains("raft>"), "{}", ran.out);
    assert!(!ran.out.contains('\x1b'), "{}", ran.out);
    if ran.code == 2 {
        let message = ran.error.lines().next().expect("a mistake has a message");
        assert!(!ran.out.contains(message), "{}", ran.out);
    }

    let statuses: Vec<Value> = ran
        .out
        .lines()
        .filter(|line| line.starts_with(r#"{"time_s""#))
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    let released_statuses = case["shows"].as_array().unwrap();
    assert_eq!(statuses.len(), released_statuses.len(), "{}", ran.out);

    for (status, released) in statuses.iter().zip(released_statuses) {
        // A later version may let more or less time pass after a command.
        let mut released = released.clone();
        released["time_s"] = status["time_s"].clone();
        assert_shows(status, &released, "");
    }

    if let Some(arguments) = case.get("same_run_as") {
        let scripted = report(folder, &texts(arguments));
        let hash = scripted["trace_hash"].as_str().unwrap();
        assert_eq!(statuses.last().unwrap()["trace_hash"], hash);
    }
}

/// `prompt-history.txt` has rustyline's format: the line `#V2`, and then the typed lines, with `\\`
/// for a backslash.
#[cfg(unix)]
#[test]
fn the_history_brings_back_its_lines_also_after_a_restart() {
    use crate::common::stored::unpacked;
    use crate::terminal::person::Person;

    const NEW_LINE: &str = "crash 3";

    for (file, expected) in stored("prompt-histories", "tar.gz") {
        let folder = unpacked(file);
        let environment = [("XDG_STATE_HOME", folder.path().to_str().unwrap())];
        let mut lines = texts(&expected["lines"]);

        for _ in 0..2 {
            let mut person = Person::starts_with(&environment, &["--repl", "--seed", "42", "--paused"]);
            person.sees("raft>");
            for line in lines.iter().rev() {
                person.types("\x1b[A").sees(&format!("raft> {line}"));
            }

            // Ctrl-U clears the line, and Ctrl-D quits without adding one.
            person
                .types(&format!("\x15{NEW_LINE}\r"))
                .sees("You crash S3\nraft>");
            person.types("\x04").leaves(0);
            lines.push(NEW_LINE);
        }
    }
}
