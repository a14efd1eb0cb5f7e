//! A wrong command line leads to one that works.

use crate::common::program::{folder_with, piped};

/// Splits a line as a shell does, if it has only simple quotes.
fn words_of(line: &str) -> Vec<&str> {
    let parts = line.split(['\'', '"']).enumerate();
    parts
        .flat_map(|(place, part)| {
            if place % 2 == 0 {
                part.split_whitespace().collect()
            } else {
                vec![part]
            }
        })
        .collect()
}

#[test]
#[ignore = "slow; ./check runs it"]
fn wrong_command_line_gets_a_suggestion_that_works() {
    assert_suggestions_work(&[
        ("--drop-rate 0.1", "--do 'loss 10%'"),
        (
            "run --packet-loss=0.07 --latency 50ms",
            "run --do 'loss 7%' --do 'latency 50ms'",
        ),
        (
            "--nodes 3 --prevote --crash leader",
            "--nodes 3 --do 'prevote on' --do 'crash leader'",
        ),
        ("inspect lecture1", "run --for 0s --do status lecture1"),
        ("load lecture1", "--load lecture1"),
        ("--load lecture1.json", "--load lecture1"),
        ("replay lecture1 --speed 1", "lecture1 --speed 1"),
        ("--no-tui --no-color", "run"),
        ("help crash", "--repl --paused --do 'help crash' --do quit"),
        ("replay lecture1", "lecture1"),
        ("partition 1,2 3,4,5", "--do 'partition 1,2|3,4,5'"),
        ("repl", "--repl"),
        ("run --interactive", "--repl"),
        ("7", "--nodes 7"),
        ("start -nodes 3 --sed 4", "--nodes 3 --seed 4"),
        ("--nodes 3 run --for 2", "run --nodes 3 --for 2"),
        ("-e 'x=1; crash 2'", "--do x=1 --do 'crash 2'"),
        ("list", "--repl --paused --do open --do quit"),
    ]);
}

#[test]
fn guessed_option_and_subcommand_get_suggestions_that_work() {
    assert_suggestions_work(&[
        ("start -nodes 3 --sed 4", "--nodes 3 --seed 4"),
        ("load lecture1", "--load lecture1"),
    ]);
}

/// Each case has the wrong arguments and the suggested ones.
fn assert_suggestions_work(cases: &[(&str, &str)]) {
    let folder = folder_with(&[("lecture1.ron", "(nodes: 3)")]);
    for &(guess, line) in cases {
        let refused = piped(&folder, &words_of(guess), "");
        let (_, hint) = refused
            .error
            .split_once("\nTry: raft-play")
            .expect(&refused.error);
        let mut words = words_of(hint);
        assert_eq!((refused.code, &words), (2, &words_of(line)), "{guess}");

        if !["run", "--repl"].contains(&words[0]) {
            words.push("--repl");
        }
        // The prompt would draw a seed, and `crash leader` needs a seed that elects a leader in time.
        if line.contains("crash leader") {
            words.extend(["--seed", "42"]);
        }
        let ran = piped(&folder, &words, "");
        assert_eq!(ran.code, 0, "{line}: {}", ran.error);
    }
}

#[test]
fn unrecognizable_option_gets_no_suggestion() {
    for option in ["--byzantine", "--scenario=split-brain"] {
        let ran = piped(tempfile::tempdir().unwrap(), &[option], "");
        assert_eq!(ran.code, 2);
        assert!(
            !ran.error.contains("Try:") && !ran.error.contains("'-- --"),
            "{}",
            ran.error
        );
    }
}

#[test]
fn start_without_a_screen_suggests_repl() {
    for (option, code) in [("--paused", 2), ("--headless", 0)] {
        let ran = piped(tempfile::tempdir().unwrap(), &[option], "");
        assert_eq!((ran.code, ran.error.contains("--repl")), (code, true), "{option}");
    }
}
