//! The tours in the README and in the guide, step by step.

use std::collections::VecDeque;

use super::person::Person;

const README: &str = include_str!("../../README.md");
const GUIDE: &str = include_str!("../../docs/GUIDE.md");

/// A reader who presses exactly the keys that the tour names, in the same order.
struct Reader {
    person: Person,
    /// The remaining steps, each with its title, keys and commands.
    steps: VecDeque<(&'static str, VecDeque<&'static str>)>,
    keys: VecDeque<&'static str>,
}

impl Reader {
    /// Starts the program with the command in the tour that has this heading, and with further options.
    fn starts(page: &'static str, heading: &str, options: &[&str]) -> Self {
        let (_, rest) = page.split_once(&format!("## {heading}\n")).expect(heading);
        let (tour, _) = rest.split_once("\n## ").expect("a section follows the tour");
        let command = marked(tour).next().expect("the tour begins with a command");
        let arguments = command.strip_prefix("raft-play ").expect("it starts the program");
        let mut arguments: Vec<&str> = arguments.split(' ').collect();
        arguments.extend_from_slice(options);

        let steps = tour.split(". **").skip(1).map(|step| {
            let (title, text) = step.split_once(".**").expect("a step has a title");
            // Text after the last step is not part of it.
            let text = text.split("\n\n").next().unwrap_or_default();
            (title, marked(text).collect())
        });
        Self {
            person: Person::starts(&arguments),
            steps: steps.collect(),
            keys: VecDeque::new(),
        }
    }

    /// Starts the next step.
    fn step(&mut self, title: &str) -> &mut Person {
        assert!(self.keys.is_empty(), "not pressed: {:?}", self.keys);
        let (next, keys) = self.steps.pop_front().expect("the tour has another step");
        assert_eq!(next, title);
        self.keys = keys;
        &mut self.person
    }

    /// Quits at the end of the tour.
    fn quits(&mut self) {
        assert!(self.steps.is_empty() && self.keys.is_empty(), "the tour goes on");
        self.person.types("q").leaves(0);
    }

    /// Presses the next key of the step, or types its next command.
    fn press(&mut self, key: &str) -> &mut Person {
        assert_eq!(self.keys.pop_front(), Some(key), "the tour names another key");
        self.person.types(match key {
            "Space" => " ",
            "Enter" => "\r",
            "↑" => "\x1b[A",
            "↓" => "\x1b[B",
            "Esc" => "\x1b",
            typed => typed,
        })
    }
}

/// Returns the parts of a text that are between backticks.
fn marked(text: &'static str) -> impl Iterator<Item = &'static str> {
    text.split('`').skip(1).step_by(2)
}

#[test]
fn the_command_of_the_tour_starts_a_cluster_with_notes() {
    let mut reader = Reader::starts(README, "Your first five minutes", &[]);
    reader.step("Watch an election").sees("/5").sees("RUNNING");
    reader.press("Space").sees("PAUSED").types("q").leaves(0);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_step_of_the_tour_does_what_the_readme_says_and_has_its_note() {
    let mut reader = Reader::starts(README, "Your first five minutes", &[]);

    reader.step("Watch an election").sees("★ S5");
    reader.press("Space").sees("PAUSED").types(" ").sees("RUNNING");

    reader.step("Write a value").sees("2/5").sees("to write a value");
    reader.press("n").sees("x=1").sees("x=1 → S5: ok");

    reader.step("Ask why").sees("3/5").sees("to see why");
    reader.press("Enter").sees("Why?").sees_any(&["§", "Figure"]);
    reader.press("↑").sees("appends x=1");
    reader.press("↓").sees("commits");
    reader.press("Esc").sees_not("Why?");

    reader
        .step("Crash the leader")
        .sees("4/5")
        .sees("to crash the leader");
    reader.press("c").sees("S5 ✗ down").sees("to restart S5");
    reader.person.sees_any(&["★ S1", "★ S2", "★ S3", "★ S4"]);
    reader.press("r").sees_not("S5 ✗");

    reader
        .step("Partition the network")
        .sees("5/5")
        .sees("to partition");
    // The value must reach the old leader, however slowly the keys arrive.
    reader.person.types(" ").sees("PAUSED");
    reader.press("p");
    reader.press("Enter").sees("a majority").sees("then heal");
    reader.press("n").sees("x=2").types(" ").sees("stale");
    reader
        .press("h")
        .sees_not("stale")
        .sees("x=2 is lost")
        .sees_not("1│x=2");

    reader.quits();
}

/// Time runs only after `Space`, so the steps work however slowly the user types. The guide names no
/// seed, so the test adds one.
#[test]
#[ignore = "slow; ./check runs it"]
fn the_guide_breaks_a_rule_and_compares_two_runs() {
    let mut reader = Reader::starts(GUIDE, "Break a rule, and compare two runs", &["--seed", "42"]);

    reader.step("Break a rule").sees("PAUSED");
    reader.press(":break one-vote-per-term");
    reader.press("Enter").sees("rule broken");

    reader.step("Make it fail");
    reader.press("t");
    reader.press("Space").sees("two leaders").sees("PAUSED");

    reader.step("Go back");
    reader.press("u").sees("back to").sees_not("VIOLATION");

    reader.step("Try something else");
    reader.press("1");
    reader.press("g").sees("branch b1");
    reader.press("Space").sees("★ S1");

    reader.step("Compare");
    reader.press(":compare main");
    reader.person.types("\r").sees("main").sees("b1").types("\x1b");

    reader.quits();

    let mut person = reader.person.starts_again(&["--load", "last", "--paused"]);
    person.sees("b1").types("u").sees("back to").sees("S1");
    person
        .types(":compare main\r")
        .sees("main")
        .sees("b1")
        .types("\x1b");
    person.types("q").leaves(0);
}
