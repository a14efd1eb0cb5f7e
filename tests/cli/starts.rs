//! Plain scripts, lectures and other files as the start of a run, and the starts that are refused.

use super::run::run_with_arguments;
use crate::common::program::{ROOT, folder_with, python_command, run};
use crate::common::tools::lacks_python;

const LINES: &str = "nodes 3\nseed 7\n# A comment\nwrite x=1\nisolate leader\nuntil 2 leaders\nheal\n";

#[test]
fn plain_script_runs_like_the_same_block_in_a_lecture() {
    let lecture = format!("Watch.\n```raft\n{LINES}```\nDone.\n");
    let folder = folder_with(&[
        ("lines.txt", LINES),
        ("lines.ron", LINES),
        ("lesson.md", &lecture),
    ]);

    let expected = run(&folder, "run lesson.md");
    assert!(
        expected.out.contains("x=1") && expected.out.contains("leads term 2"),
        "{}",
        expected.out
    );
    for command in [
        "run lines.txt",
        "run --commands lines.txt",
        "run --commands lines.ron",
    ] {
        assert_eq!(run(&folder, command).out, expected.out, "{command}");
    }

    assert!(run(&folder, "run lines.txt --for 3s").out.contains("3.000  end"));
    let short = run(&folder, "run lines.txt --for 10ms");
    assert!(
        short.error.contains("3 commands were not executed"),
        "{}",
        short.error
    );
}

#[test]
fn each_mistake_of_a_plain_script_has_its_file_and_its_line() {
    let folder = folder_with(&[("wrong.txt", "write x=1\n\ncrsh 2\ncrash 9\nnodes 3\n")]);
    for (command, code) in [
        ("run wrong.txt", 2),
        ("check wrong.txt", 1),
        ("check figure-7 --commands wrong.txt", 1),
    ] {
        let ran = run(&folder, command);
        let told = ran.out + &ran.error;
        assert_eq!(ran.code, code, "{command}: {told}");
        for line in [3, 4, 5] {
            assert!(
                told.contains(&format!("wrong.txt: line {line}: ")),
                "{command}: {told}"
            );
        }
    }
}

#[test]
fn a_lecture_plays_each_of_its_clusters_once() {
    let lecture = "Hello.\n## A\n```raft\nnodes 3\nelect S2\n```\nOne.\n## B\nTwo.\n```raft\nwrite x=1\n```\n\
                  ## C\n```raft\nwithout one-vote-per-term\n```\n";
    let folder = folder_with(&[("lesson.md", lecture)]);
    let ran = run(&folder, "run lesson.md --format json");
    assert_eq!(ran.code, 1);
    assert_eq!(ran.json()[0]["commit"], 2, "{}", ran.out);
    assert_eq!(
        ran.json().len(),
        3,
        "the story runs without its rule, and with it"
    );
}

#[test]
fn file_argument_runs_or_suggests_the_matching_subcommand() {
    let folder = folder_with(&[
        ("seen", "(history: 1, operations: [])"),
        ("mine", "(theme: \"light\")"),
        ("map", "(lines: [])"),
        (
            "trials",
            "(title: \"T\", start: (nodes: 1), trials: 1, measure: Time(until: \"a leader\"))",
        ),
        ("poem", "Roses are red,\nviolets are blue."),
    ]);
    for (command, code, text) in [
        ("seen", 0, "linearizable"),
        ("trials", 0, "raft-play experiment trials --open"),
        ("experiment trials --figure-2", 0, "trials --figure-2 --open"),
        ("seen --paused", 2, "raft-play check-history seen"),
        ("run trials", 2, "raft-play experiment trials"),
        ("mine", 2, "raft-play --config mine"),
        ("map", 2, "--mapping map"),
        ("poem", 2, "raft-play replay poem"),
        ("rnu", 2, "the subcommand 'run'"),
        ("exp", 2, "the subcommand 'experiment'"),
        ("chek figure-8", 2, "Did you mean 'check'?"),
        ("rnu --for 1s", 2, "Did you mean 'run'?"),
        ("lost-valeu", 2, "Did you mean `lost-value`?"),
    ] {
        let ran = run(&folder, command);
        let told = ran.out + &ran.error;
        assert!(
            ran.code == code && told.contains(text),
            "{command}: {}, {told}",
            ran.code
        );
    }
}

#[test]
fn a_contradiction_is_refused_alike_on_the_screen_and_in_run() {
    let folder = folder_with(&[("lines.txt", LINES), ("more.txt", "heal\n")]);
    for (arguments, text) in [
        (
            "figure-7 --nodes 3",
            "`figure-7` already sets the number of servers",
        ),
        (
            "figure-7 --logs 1/1",
            "--logs and `figure-7` each begin a cluster",
        ),
        (
            "figure-7 --commands lines.txt",
            "the script lines.txt each begin a cluster",
        ),
        ("lines.txt --nodes 4", "Leave out --nodes 4"),
        ("lines.txt --commands more.txt", "are both scripts"),
        ("lost-value --seed 3", "a task is graded with its own seed"),
        ("15-minutes --figure-2", "has its own clusters"),
        ("--logs 1/1 --program none", "only begin with an empty log"),
        ("--break up-to-date-check --program none", "follows its own rules"),
    ] {
        for command in [arguments.to_owned(), format!("run {arguments}")] {
            let ran = run(&folder, &command);
            assert!(
                ran.code == 2 && ran.error.contains(text),
                "{command}: {}",
                ran.error
            );
        }
    }
}

#[test]
fn a_write_can_equal_one_in_the_data_folder() {
    let folder = folder_with(&[("write.txt", "write x=1\n")]);
    for _ in 0..2 {
        // Without a no-op, the earlier entry is applied only together with the new one.
        let ran = run(&folder, "run write.txt --figure-2 --data-dir kept");
        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    }
}

#[test]
fn a_plain_script_finds_the_leader_among_programs() {
    if lacks_python() {
        return;
    }
    let folder = folder_with(&[("lines.txt", "nodes 3\nelect S3\nwrite x=1\nisolate leader\n")]);
    let program = format!("3={}", python_command(format!("{ROOT}/tests/lab/raft.py")));

    let (_, out, _) = run_with_arguments(folder.path(), &["run", "lines.txt", "--program", &program]);
    assert!(
        out.contains("you cut S3 off") && out.contains("leads term 2"),
        "{out}"
    );
}

#[test]
fn option_synonyms_work_and_print_the_canonical_form() {
    let folder = folder_with(&[("lines.txt", LINES)]);
    for (typed, ours) in [
        ("--headless lines.txt", "run lines.txt"),
        (
            "run --scenario figure-7 --duration 1s",
            "run --load figure-7 --for 1s",
        ),
        (
            "--servers 3 --no-ui --bug one-vote-per-term",
            "run --nodes 3 --break one-vote-per-term",
        ),
        ("run --resume --time 1s", "run --load last --for 1s"),
    ] {
        let ran = run(&folder, typed);
        let expected = run(&folder, ours);
        assert_eq!((ran.code, ran.out), (expected.code, expected.out), "{typed}");
        let hint = if typed.starts_with("run") {
            ""
        } else {
            "To type commands at a prompt instead: raft-play --repl\n"
        };
        assert_eq!(
            ran.error,
            format!("That is: raft-play {ours}\n{hint}{}", expected.error)
        );
    }

    for (typed, advice) in [
        (
            "run --break current-term-commit",
            "Did you mean `commit-own-term-only`?",
        ),
        ("--save a.ron", "raft-play run --save"),
        ("--time-limit 30s", "raft-play run --for"),
        ("--nemesis partition", "raft-play fuzz"),
        ("grade --scene a", "unexpected argument '--scene'"),
        ("run --commands lesson.md", "is a lecture"),
    ] {
        std::fs::write(folder.path().join("lesson.md"), "Gone\n```raft\ncrash 1\n```").unwrap();
        let ran = run(&folder, typed);
        assert!(
            ran.code == 2 && ran.error.contains(advice),
            "{typed}: {}",
            ran.error
        );
    }
}

#[test]
fn a_lecture_goes_on_after_a_violation() {
    let lines = "nodes 3\nbreak one-vote-per-term\ncut 1-2\ntie 1,2\nuntil 2 leaders\ncrash 3\nwait 1s\n";
    let folder = folder_with(&[("lines.txt", lines)]);
    let ran = run(&folder, "run lines.txt");
    let (_, after) = ran.out.split_once("Violated").expect(&ran.out);
    assert!(ran.code == 1 && after.contains("you crash S3"), "{}", ran.out);
}

#[test]
fn a_lecture_has_the_violations_of_its_script() {
    let lines = "nodes 3\nbreak one-vote-per-term\ntie-timers\nwait 100ms\n";
    let lecture = format!("Watch.\n```raft\n{lines}```\nDone.\n");
    let folder = folder_with(&[("lines.txt", lines), ("lesson.md", &lecture)]);

    let [of_script, of_lecture] = ["lines.txt", "lesson.md"]
        .map(|file| run(&folder, &format!("run {file} --format json")).json()[0]["violations"].to_string());
    assert!(of_script.contains("ElectedByMajority"), "{of_script}");
    assert_eq!(of_lecture, of_script);
}

#[test]
fn a_data_folder_keeps_plain_figure_2() {
    let folder = folder_with(&[("off.txt", "figure-2 off\n"), ("logs.txt", "figure-2\n1\n1\n1\n")]);
    let appends_no_op = |options: &str| {
        let ran = run(&folder, &format!("run --for 1s --data-dir {options}"));
        assert!(ran.out.contains("leads term"), "{options}: {}", ran.error);
        ran.out.contains("appends entry")
    };

    for (options, expected) in [
        ("a --figure-2", false),
        ("a", false),
        ("a --commands off.txt", true),
        ("a", true),
        ("a --figure-2", false),
        ("a", false),
        ("b logs.txt", false),
        ("b", false),
    ] {
        assert_eq!(appends_no_op(options), expected, "{options}");
    }
    assert!(
        run(&folder, "run --for 1ms --data-dir b")
            .error
            .contains("Figure 2")
    );
}

#[test]
fn a_comment_does_not_change_the_kind_of_a_script() {
    let link = include_str!("../released/a705a8cf/slides/lists.txt").trim();
    let played = |comment: &str| {
        run(
            folder_with(&[("a.txt", format!("{LINES}{comment}\n"))]),
            "run a.txt",
        )
        .out
    };

    for comment in ["# Copy this into a ```raft block", &format!("# See {link}")] {
        assert_eq!(played(comment), played(""), "{comment}");
    }
}

#[test]
fn table_with_numbered_rows_is_rejected_with_a_valid_example() {
    let table = "| server | 1 | 2 |\n|---|---|---|\n| @1 | 1 | 1 |\n| @2 | 1 | |\n| @3 | 1 | |\n";
    let ran = |prefix| {
        run(
            folder_with(&[("a.txt", table.replace('@', prefix))]),
            "run a.txt --format json",
        )
    };

    let refused = ran("");
    assert!(
        refused.code == 2 && refused.error.contains("`S1: 1 1 2`"),
        "{}",
        refused.error
    );
    assert_eq!(ran("S").json()[0]["nodes"].as_array().unwrap().len(), 3);
}

#[test]
fn missing_file_is_reported_before_a_conflict_with_an_option() {
    let folder = tempfile::tempdir().unwrap();
    for (command, plain_command) in [
        ("run missing.ron --nodes 3", "run missing.ron"),
        ("check week/missing --nodes 3", "check week/missing"),
        ("run missing.ron --logs 1/1", "run missing.ron"),
    ] {
        let ran = run(&folder, command);
        assert_eq!(
            (ran.code, ran.error),
            (2, run(&folder, plain_command).error),
            "{command}"
        );
    }

    let error = run(&folder, "run missing.md --seed 3").error;
    assert!(error.contains("missing.md: it can't be read"), "{error}");
}
