//! The interfaces that scripts rely on: options, palette commands, exit codes, fields and columns.
//!
//! `grade` panics in 7a663fb6, unless `cargo test` built it. So that release's `grades` and
//! `gradebooks`, and the results of `grade` in its `help/outputs.json`, are from a copy with only
//! that panic fixed.

use std::collections::BTreeSet;
use std::fs;

use serde_json::Value;

use super::{assert_shows, each, folder_of, raft_play, report, texts, write_files};
use crate::common::program::empty_folder;
use crate::common::stored::{files, stored};
use crate::common::tools::{lacks_python, python};

/// Returns the options that a help defines. Those in its sentences and examples do not count.
fn options(help: &str) -> BTreeSet<&str> {
    let words = help.lines().flat_map(|line| {
        line.split_whitespace()
            .take_while(|word| word.starts_with('-') && word.len() > 1)
    });
    words.map(|word| word.trim_end_matches([',', '.'])).collect()
}

/// Returns the subcommands that a help lists.
fn subcommands(help: &str) -> BTreeSet<&str> {
    let lists = help
        .split("\n\n")
        .filter(|paragraph| paragraph.starts_with("Commands"));
    lists
        .flat_map(str::lines)
        .filter_map(|line| line.strip_prefix("  ")?.split(' ').next())
        .collect()
}

fn is_built(command: &str) -> bool {
    let optional_commands = [
        ("serve", cfg!(feature = "serve")),
        ("watch", cfg!(feature = "serve")),
        ("web", cfg!(feature = "web")),
    ];
    !optional_commands.contains(&(command, false))
}

#[test]
fn a_longer_option_or_an_example_does_not_hide_a_lost_one() {
    let help = "  -n, --nodes <N>\n      --seeds <A..B>  Like --seed\n  raft-play fuzz --seed 17";
    assert_eq!(options(help), BTreeSet::from(["--nodes", "--seeds", "-n"]));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn released_options_commands_and_fields_still_exist() {
    for file in files("help") {
        let text = fs::read_to_string(&file).unwrap();
        let help = match file.file_stem().unwrap().to_str().unwrap() {
            "palette" => {
                let unknown: Vec<&str> = text
                    .lines()
                    .filter(|line| !raft_play_screen::input::keymap::knows(line))
                    .collect();
                assert_eq!(unknown, [""; 0]);
                continue;
            }
            "grade-words" => {
                let words = raft_play(empty_folder(), &["grade", "--words"]).1;
                let examples = text
                    .lines()
                    .filter(|line| line.starts_with("  ") && !line.starts_with("      "));
                for example in examples.filter_map(|line| line.trim().split("  ").next()) {
                    // The placeholder for a server has been renamed.
                    assert!(words.contains(&example.replace("NODE", "SERVER")), "{example}");
                }
                continue;
            }
            "outputs" => {
                check_outputs(&serde_json::from_str(&text).unwrap());
                continue;
            }
            // See the next test, and `service/released.rs`.
            "bench-fields" | "metrics" | "routes" => continue,
            command if !is_built(command) => continue,
            "raft-play" => raft_play(empty_folder(), &["--help"]).1,
            command => {
                raft_play(
                    empty_folder(),
                    &command.split('.').chain(["--help"]).collect::<Vec<_>>(),
                )
                .1
            }
        };
        let mut lost = &options(&text) - &options(&help);
        lost.extend(&subcommands(&text) - &subcommands(&help));
        lost.retain(|word| is_built(word));
        assert!(lost.is_empty(), "{file:?}: {lost:?}");
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn synonyms_keep_their_meanings() {
    let folder = tempfile::tempdir().unwrap();
    for (_, expected) in stored("synonyms", "json") {
        for case in expected["lines"].as_array().unwrap() {
            let hash_with = |line: &Value| {
                let mut script = texts(&expected["first"]);
                script.extend(each(&case["before"]).filter_map(Value::as_str));
                script.push(line.as_str().unwrap());
                script.extend(texts(&expected["last"]));
                fs::write(folder.path().join("script.txt"), script.join("\n")).unwrap();

                let found = report(&folder, &["run", "script.txt"]);
                found["trace_hash"].as_str().unwrap().to_owned()
            };
            assert_eq!(hash_with(&case["line"]), hash_with(&case["means"]), "{case}");
        }
    }
}

/// Runs each mode once, for the fields of all releases.
#[test]
#[ignore = "slow; ./check runs it"]
fn benchmarks_keep_their_fields() {
    let mut lines = BTreeSet::new();
    for file in files("help") {
        if file.file_stem().unwrap() == "bench-fields" {
            lines.extend(fs::read_to_string(file).unwrap().lines().map(str::to_owned));
        }
    }
    assert!(!lines.is_empty());

    let lines: Vec<_> = lines.iter().map(|line| line.split_once(": ").unwrap()).collect();
    for releases in lines.chunk_by(|one, other| one.0 == other.0) {
        let mode = releases[0].0;
        let (_, text) = raft_play(
            empty_folder(),
            &["bench", "--mode", mode, "--seconds", "1", "--state", "1"],
        );
        for field in releases.iter().flat_map(|(_, fields)| fields.split(' ')) {
            assert!(text.contains(&format!("{field:?}:")), "{mode}: {field}");
        }
    }
}

/// Runs command lines in one folder, because later ones use the files of earlier ones.
fn check_outputs(outputs: &Value) {
    let folder = tempfile::tempdir().unwrap();
    for expected in each(outputs) {
        let mut arguments = texts(&expected["arguments"]);
        println!("{arguments:?}");
        if let Some(word) = arguments.iter_mut().find(|word| **word == "python3") {
            if lacks_python() {
                continue;
            }
            *word = python();
        }
        write_files(folder.path(), expected);
        let (code, text) = raft_play(&folder, &arguments);
        assert_eq!(code, expected["exit_code"]);
        if let Some(json) = expected.get("json") {
            // Windows separates folders with a backslash.
            assert_shows(
                &serde_json::from_str(&text.replace(r"\\", "/")).unwrap(),
                json,
                "",
            );
        }
    }
}

/// Returns the cells of a table as JSON, so that added columns and reworded sentences do not count.
fn rows(table: &str) -> Value {
    let cell = |(name, text): (&str, &str)| {
        let name = match name {
            "problems" => "faults",
            "Feedback comments" => "reason",
            _ => name,
        };
        let value = if text.is_empty() {
            Value::Null
        } else {
            Value::from(text)
        };
        (name.to_owned(), value)
    };
    let mut reader = csv::Reader::from_reader(table.as_bytes());
    let names = reader.headers().unwrap().clone();
    let row = |record: csv::StringRecord| Value::Object(names.iter().zip(&record).map(cell).collect());
    reader.records().map(Result::unwrap).map(row).collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn grades_of_a_class_keep_each_format() {
    for (file, expected) in stored("grades", "zip") {
        let folder = tempfile::tempdir().unwrap();
        fs::copy(&file, folder.path().join("class.zip")).unwrap();
        let task = expected["task"].as_str().unwrap();
        let grade = |format| {
            let (code, text) = raft_play(&folder, &["grade", task, "class.zip", "--format", format]);
            assert_eq!(code, expected["exit_code"], "{format}");
            text
        };
        for format in ["csv", "excel"] {
            let table = grade(format);
            let released_table = expected[format].as_str().unwrap();
            assert!(
                table.starts_with(released_table.lines().next().unwrap()),
                "{table}"
            );
            assert_shows(&rows(&table), &rows(released_table), "");
        }
        let lines = grade("json");
        let objects = lines
            .lines()
            .map(|line| serde_json::from_str::<Value>(line).unwrap());
        assert_shows(&objects.collect(), &expected["json"], "");
        let report = grade("junit");
        let suites = expected["junit"].as_str().unwrap().lines();
        for suite in suites.filter(|line| line.contains("<testsuite ")) {
            // A file that can't be read was a skipped test, and is an error.
            let corrected = suite.replace(
                r#"tests="1" failures="0" errors="0" skipped="1""#,
                r#"tests="1" failures="0" errors="1" skipped="0""#,
            );
            assert!(report.contains(corrected.trim_end_matches('>')), "{suite}");
        }

        let mut archive = zip::ZipArchive::new(fs::File::open(&file).unwrap()).unwrap();
        archive.extract(&folder).unwrap();
        let one = expected["gradescope_of"].as_str().unwrap();
        let (_, text) = raft_play(&folder, &["grade", task, one, "--format", "gradescope"]);
        assert_shows(&serde_json::from_str(&text).unwrap(), &expected["gradescope"], "");
    }
}

/// In `0e22e476/gradebooks/several-tasks`, each student has handed in solutions to several tasks.
#[test]
fn gradebooks_get_the_same_points() {
    for (file, expected) in stored("gradebooks", "zip") {
        let export = file.replace(".zip", ".export.csv");
        let folder = tempfile::tempdir().unwrap();
        let mut task = expected["task"].as_str().unwrap();
        // `grade` must find each of the teacher's marks by its `key`, and add no row.
        let marks = fs::read_to_string(file.replace(".zip", ".answers.csv")).ok();
        if let Some(marks) = &marks {
            write_files(folder.path(), &expected);
            fs::write(folder.path().join("answers.csv"), marks).unwrap();
        }
        if task.ends_with(".task.ron") {
            fs::copy(folder_of(&file).join(task), folder.path().join("task.ron")).unwrap();
            task = "task.ron";
        }

        let grade = ["grade", task, &file, "--gradebook", &export];
        let (code, mut found) = raft_play(&folder, &[&grade[..], &texts(&expected["arguments"])].concat());
        assert_eq!(code, expected["exit_code"]);
        assert_eq!(fs::read_to_string(folder.path().join("answers.csv")).ok(), marks);
        for comment in each(&expected["comments"]) {
            assert!(found.contains(comment.as_str().unwrap()), "{comment}");
        }
        // An earlier run of `grade` wrote these comments.
        for comment in each(&expected["replaced"]) {
            assert!(!found.contains(comment.as_str().unwrap()), "{comment}");
        }

        let imported = fs::read_to_string(file.replace(".zip", ".import.csv")).unwrap();
        // That release dropped the byte order mark of an export.
        if file.contains("7a663fb6") {
            found = found.replace('\u{feff}', "");
        }
        assert_eq!(found.lines().next(), imported.lines().next());
        if file.contains("7a663fb6") {
            // Each solution has an unmarked answer, which that release counted as wrong. So no cell
            // changes now.
            let exported = fs::read_to_string(&export).unwrap();
            assert_shows(&rows(&exported), &rows(&found), "");
            assert_eq!(found.lines().count(), imported.lines().count());
        } else {
            assert_shows(&rows(&found), &rows(&imported), "");
        }
    }
}

#[test]
fn stories_keep_their_rules_and_fields() {
    for (_, expected) in stored("stories", "json") {
        for story in each(&expected["stories"]) {
            let found = report(empty_folder(), &["without", story["rule"].as_str().unwrap()]);
            assert_eq!([&found["rule"], &found["harm"]], [&story["rule"], &story["harm"]]);
            assert!(found["actions"].is_u64(), "{found}");
        }
    }
}

#[cfg(unix)]
#[test]
#[ignore = "slow; ./check runs it"]
fn golab_keeps_its_options_and_fields() {
    if crate::lab::golab::lacks_go() {
        return;
    }
    for (file, expected) in stored("golab", "tar.gz") {
        let folder = crate::common::stored::unpacked(file);
        for command in each(&expected["commands"]) {
            let arguments = texts(&command["arguments"]);
            let (code, text) = raft_play(&folder, &arguments);

            // Another version of Go can turn a seed into another run.
            let is_one_run = arguments.starts_with(&["golab", "show"]);
            if !is_one_run || crate::lab::golab::go_version() == Some(26) {
                assert_eq!(code, command["exit_code"], "{arguments:?}");
            }
            for field in command["json"].as_object().into_iter().flatten() {
                let found: Value = serde_json::from_str(&text).unwrap();
                assert!(found.get(field.0).is_some(), "{arguments:?}: {}", field.0);
            }
        }
    }
}

#[test]
fn handouts_grade_as_they_did() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("empty.ron"), "(until: 1, commands: [])").unwrap();
    for (file, expected) in stored("tasks", "ron") {
        if let Some(grade) = expected.get("grade_without_commands") {
            assert_shows(&report(&folder, &["grade", &file, "empty.ron"]), grade, "");
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn questions_keep_their_answers() {
    for (file, expected) in stored("possible", "json") {
        for question in each(&expected["questions"]) {
            let arguments = [
                &["possible", "--format", "json"],
                &texts(&question["arguments"])[..],
            ]
            .concat();
            let (code, text) = raft_play(folder_of(&file), &arguments);
            assert_eq!(code, question["exit_code"]);
            let found: Value = serde_json::from_str(&text).unwrap();
            let mut shows = question["shows"].clone();
            assert!(
                found["elections"].as_u64() <= shows["elections"].as_u64(),
                "{found}"
            );
            shows["elections"] = found["elections"].clone();
            assert_shows(&found, &shows, "");
        }
    }
}

#[test]
fn drills_keep_their_answers() {
    for (_, expected) in stored("drills", "json") {
        for case in each(&expected["cases"]) {
            let found = report(
                empty_folder(),
                &[vec!["drill"], texts(&case["arguments"])].concat(),
            );
            for field in ["reply", "restartsTimer", "state"] {
                assert_shows(&found[field], &case["shows"][field], field);
            }
            for field in ["requests", "names"] {
                if let Some(expected) = case["shows"].get(field) {
                    assert_shows(&found[field], expected, field);
                }
            }
            for field in case["shows"]["steps"][0].as_object().unwrap().keys() {
                assert!(found["steps"][0].get(field).is_some(), "{field}");
            }
        }
    }
}

#[test]
fn revisions_of_the_lab_keep_their_scales() {
    if lacks_python() {
        return;
    }

    // A server that fails at once has the same scale.
    let server = "while True: input(); print(1, flush=True)";
    for (_, expected) in stored("scales", "json") {
        for case in each(&expected["cases"]) {
            let folder = tempfile::tempdir().unwrap();
            let rest = vec!["--format", "csv", "--", python(), "-c", server];
            let (_, table) = raft_play(&folder, &[vec!["lab"], texts(&case["arguments"]), rest].concat());

            let points = |row: &Value| row["points_possible"].as_str().unwrap().parse::<u64>().unwrap();
            assert_eq!(
                each(&rows(&table)).map(points).sum::<u64>(),
                case["points_possible"]
            );
        }
    }
}
