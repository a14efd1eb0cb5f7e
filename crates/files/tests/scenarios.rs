//! Scenarios from practice, as readable scripts: a cluster, commands, and the resulting story.
//!
//! Each file in `tests/scenarios` starts with comments and a save. Each following line that starts
//! with `>` is a command, followed by its output:
//!
//! - `> run 300ms` runs the cluster and prints the story without heartbeats. `> all 50ms` includes
//!   them.
//! - `> show` prints the state of each server.
//! - Everything else is a command as in scripts, for example `> Crash(3)`. Errors are printed too.
//!
//! The test compares the output byte for byte. After an intended change, `RAFT_PLAY_GOLDEN=1 cargo
//! test --test suite scenarios::` updates the files. No property may be violated, unless a comment
//! in the file names it after `violates: `.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

use raft_consensus::types::Payload;
use raft_play_files::save;
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::playground::{Condition, Narrator, NodeView, RoleView, Simulation, Weight};

use crate::{parse_command, parse_duration, restore_world};

/// A scenario file: the text before the first `>`, and the commands.
struct Scenario<'a> {
    head: &'a str,
    commands: Vec<&'a str>,
}

impl<'a> Scenario<'a> {
    /// Parses a save such as `(nodes: 3)`, followed by lines such as `> run 300ms`.
    fn parse(text: &'a str) -> Self {
        let head_bytes = text.find("\n>").map_or(text.len(), |newline| newline + 1);
        let commands = text[head_bytes..]
            .lines()
            .filter_map(|line| line.strip_prefix("> "));
        Self {
            head: &text[..head_bytes],
            commands: commands.collect(),
        }
    }

    /// Returns the properties that the scenario is expected to violate.
    fn expected_violations(&self) -> Vec<&'a str> {
        let named = self
            .head
            .lines()
            .filter_map(|line| line.strip_prefix("// violates: "));
        named.flat_map(|names| names.split(", ")).collect()
    }

    /// Runs the scenario. Returns the expected content of the file, and the violated properties.
    fn play(&self) -> (String, Vec<&'static str>) {
        let mut runner = NarratedWorld::from_save_text(self.head);
        let mut text = self.head.to_owned();
        for command in &self.commands {
            writeln!(text, "> {command}").expect("a text takes everything");
            text.push_str(&runner.execute_line(command));
        }
        let violations = runner.world.violations().iter();
        let broken: BTreeSet<&str> = violations.map(|violation| violation.property.name()).collect();
        (text, broken.into_iter().collect())
    }
}

/// A cluster with its narrator.
struct NarratedWorld {
    world: Simulation,
    narrator: Narrator,
}

impl NarratedWorld {
    fn from_save_text(head: &str) -> Self {
        let save = save::parse(head, "the scenario's save").expect("the scenario begins with a save");
        let mut world = restore_world(save.image);
        let narrator = Narrator::from_here::<KeyValue>(&world.snapshot());
        Self { world, narrator }
    }

    /// Executes one line, e.g. `run 300ms`, `show` or `Crash(3)`, and returns its output.
    fn execute_line(&mut self, command: &str) -> String {
        match command.split_once(' ').unwrap_or((command, "")) {
            ("run", time) => self.run_for(time, Weight::Step),
            ("all", time) => self.run_for(time, Weight::Routine),
            ("show", "") => self.format_servers(),
            _ => self.execute_command(command),
        }
    }

    /// Runs the cluster for a duration such as `300ms`, and returns the story of that time.
    fn run_for(&mut self, time: &str, min_weight: Weight) -> String {
        let end = self.world.now().after(parse_duration(time));
        let mut story = String::new();
        self.world.run_until(end);
        // Continue after a violation, so that the output shows its consequences.
        while self.world.violation().is_some() {
            story += &self.drain_story(min_weight);
            self.world.go_on();
            self.world.run_until(end);
        }
        story + &self.drain_story(min_weight)
    }

    /// Narrates the events since the last call, omitting lines below `min_weight`.
    fn drain_story(&mut self, min_weight: Weight) -> String {
        let mut story = String::new();
        for record in self.world.drain_records() {
            if let Some(line) = self
                .narrator
                .tell(&record)
                .filter(|line| line.weight >= min_weight)
            {
                writeln!(story, "{:>9}  {}", line.at, line.long).expect("a text takes everything");
            }
        }
        story
    }

    /// Executes a command such as `Crash(3)`. Returns its story, or the reason why it was refused.
    fn execute_command(&mut self, command: &str) -> String {
        match self.world.command(parse_command(command)) {
            Ok(()) => self.drain_story(Weight::Step),
            Err(refusal) => format!("           refused: {refusal}\n"),
        }
    }

    fn format_servers(&mut self) -> String {
        let cluster = self.world.snapshot();
        let lines = cluster.nodes.iter().map(format_server);
        lines.fold(String::new(), |text, line| text + &line + "\n")
    }
}

/// Formats the state of a server: `S1 leads term 3, 1 2 3(x=1)┃3`. The bar is after the last
/// committed entry. `▣4` stands for a snapshot up to entry 4.
fn format_server(node: &NodeView) -> String {
    let role = match (&node.role, node.condition) {
        (_, Condition::Down) => "is down in",
        (_, Condition::Frozen) => "is frozen in",
        (RoleView::Leader { .. }, Condition::Up) => "leads",
        (RoleView::Follower { .. }, Condition::Up) => "follows in",
        (RoleView::Candidate { .. }, Condition::Up) => "is a candidate in",
        (RoleView::PreCandidate { .. }, Condition::Up) => "asks for pre-votes in",
    };
    let mut log = String::new();
    let base = node.log.base().index;
    if base.number() > 0 {
        let space = if base == node.commit { '┃' } else { ' ' };
        write!(log, " ▣{base}{space}").expect("a text takes everything");
    }
    for (index, entry) in node.log.iter() {
        let payload = match &entry.payload {
            Payload::Noop => String::new(),
            carried => format!("({})", carried.brief(KeyValue::describe)),
        };
        let space = if index == node.commit { '┃' } else { ' ' };
        write!(log, " {}{payload}{space}", entry.term).expect("a text takes everything");
    }
    format!(
        "           {} {role} term {}:{}",
        node.id,
        node.term,
        log.replace("  ", " ")
    )
    .trim_end()
    .to_owned()
}

fn list_scenario_files() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scenarios");
    let entries = std::fs::read_dir(folder).expect("the folder of scenarios");
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.expect("a file of it").path()).collect();
    files.retain(|file| !file.file_name().unwrap().as_encoded_bytes().starts_with(b"."));
    files.sort();
    files
}

#[test]
fn every_scenario_produces_the_output_in_its_file() {
    let should_update_files = std::env::var_os("RAFT_PLAY_GOLDEN").is_some();
    for file in list_scenario_files() {
        let text = std::fs::read_to_string(&file).expect("a scenario is text");
        let scenario = Scenario::parse(&text);
        let (played, broken) = scenario.play();
        if should_update_files {
            std::fs::write(&file, &played).expect("the file can be written");
        } else if let Some((line, (expected, actual))) = first_difference(&text, &played) {
            panic!(
                "{}:{line}: the file has\n{expected}\nbut it went\n{actual}",
                file.display()
            );
        }
        assert_eq!(
            broken,
            scenario.expected_violations(),
            "{}: what was broken",
            file.display()
        );
    }
}

/// Returns the number (from 1) of the first line that differs, and both versions of that line.
fn first_difference<'a>(expected: &'a str, actual: &'a str) -> Option<(usize, (&'a str, &'a str))> {
    let ends = std::iter::repeat("(the end)");
    let lines = expected
        .lines()
        .chain(ends.clone())
        .zip(actual.lines().chain(ends));
    let count = expected.lines().count().max(actual.lines().count());
    (1..)
        .zip(lines)
        .take(count)
        .find(|(_, (expected, actual))| expected != actual)
}
