//! The tour in the README, step by step in one session.

use std::collections::VecDeque;

use super::person::Person;

const README: &str = include_str!("../../README.md");

/// A reader who presses exactly the keys that the tour names, in the same order.
struct Reader {
    person: Person,
    /// The remaining steps, each with its title, keys and commands.
    steps: VecDeque<(&'static str, VecDeque<&'static str>)>,
    keys: VecDeque<&'static str>,
}

impl Reader {
    /// Starts the program with the command in the tour.
    fn starts() -> Self {
        let (_, rest) = README
            .split_once("## Your first five minutes\n")
            .expect("the README has a tour");
        let (tour, _) = rest.split_once("\n## ").expect("a section follows the tour");
        let command = marked(tour).next().expect("the tour begins with a command");
        let arguments = command.strip_prefix("raft-play ").expect("it starts the program");
        let steps = tour.split(". **").skip(1).map(|step| {
            let (title, text) = step.split_once(".**").expect("a step has a title");
            // Text after the last step is not part of it.
            let text = text.split("\n\n").next().unwrap_or_default();
            (title, marked(text).collect())
        });
        Self {
            person: Person::starts(&arguments.split(' ').collect::<Vec<_>>()),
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

    /// Presses the next key of the step, or types its next command.
    fn press(&mut self, key: &str) -> &mut Person {
        assert_eq!(self.keys.pop_front(), Some(key), "the tour names another key");
        self.person.types(match key {
            "Space" => " ",
            "Enter" => "\r",
            "Esc" => "\x1b",
            "↑" => "\x1b[A",
            "↓" => "\x1b[B",
            typed => typed,
        })
    }
}

/// Returns the parts of a text that are between backticks.
fn marked(text: &'static str) -> impl Iterator<Item = &'static str> {
    text.split('`').skip(1).step_by(2)
}

#[test]
fn every_step_of_the_tour_does_what_the_readme_says() {
    let mut reader = Reader::starts();

    reader.step("Watch an election").sees("★ S5");
    reader.press("Space").sees("PAUSED").types(" ").sees("RUNNING");

    reader.step("Write a value");
    reader.press("n").sees("x=1").sees("x=1 → S5: ok");

    reader.step("Ask why");
    reader.press("Enter").sees("Why?").sees_any(&["§", "Figure"]);
    reader.press("Esc").sees_not("Why?");
    reader.press(":tab disk").types("\r").sees("synced");
    reader.press("Esc").sees_not("synced").sees("Story");

    reader.step("Crash the leader");
    reader.press("c").sees("S5 ✗ down");
    reader.person.sees_any(&["★ S1", "★ S2", "★ S3", "★ S4"]);
    reader.press("r").sees_not("S5 ✗");

    reader.step("Partition the network");
    reader.press("p");
    reader.press("Enter").sees("a majority");
    reader.press("n").sees("x=2").sees("stale");
    reader
        .press("h")
        .sees_not("stale")
        .sees("x=2 is lost")
        .sees_not("1│x=2");

    reader.step("Break a rule");
    reader.press(":break one-vote-per-term");
    reader.press("Enter").sees("rule broken");
    reader.press("c").sees("down");
    reader.press("t").sees("two leaders").sees("PAUSED");

    reader.step("Go back");
    reader.press("↑");
    // The last events happened at the same time.
    reader.person.types(&"\x1b[A".repeat(5)).sees("PAST");
    reader.press("u").sees("back to");
    reader.press("1");
    reader.press("c").sees("branch b1");
    reader.press("Space").sees("RUNNING");
    reader.press(":compare main");
    reader.person.types("\r").sees("main").sees("b1").types("\x1b");

    assert!(
        reader.steps.is_empty() && reader.keys.is_empty(),
        "the tour goes on"
    );
    reader.person.types("q").leaves(0);

    let mut person = reader.person.starts_again(&["--load", "last", "--paused"]);
    person.sees("b1").types("u").sees("back to").sees("crash S1");
    person
        .types(":compare main\r")
        .sees("main")
        .sees("b1")
        .types("\x1b");
    person.types("q").leaves(0);
}
