//! Turns a wrong command line into one that works, for the error message.
//!
//! Unlike a synonym, the result is only printed. So a guess here promises nothing, and can do no harm.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::path::Path;

use clap::{Arg, Command};
use linearizability::nearest::nearest;
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::language::{DiskOverrides, ParseContext, ServerNameResolver, verb_in};
use raft_play_files::__private::slides::lecture_names;
use raft_play_files::save::Shelf;
use raft_play_files::save::scalar::neutralised;
use raft_server::machine::KeyValue;
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::{HostKind, NODES_MAX, Settings, World, WorldOptions};

use super::start::NODES;
use super::synonyms::{HEADLESS, our_word};
use crate::words::shell_word;

/// Our arguments, and the words that other programs have for them, as options or as subcommands.
const ARGUMENTS: [(&str, &str); 16] = [
    ("--repl", "cli interactive i shell console prompt text plain"),
    ("--do", "exec execute eval ex e c x cmd command"),
    (
        "",
        "tui ui gui mode start play new init cluster up demo view replay",
    ),
    ("run", "simulate sim"),
    (
        "run --for=0s --do=status",
        "inspect show status state info dump print",
    ),
    ("run --for=0s", "export"),
    ("--all", "verbose debug trace v"),
    ("--format=json", "json"),
    (
        "--repl --paused --do=open --do=quit",
        "list ls saves scenes scenarios list-saves list-scenarios",
    ),
    ("--paused", "step pause"),
    ("--theme=mono", "no-color no-colour"),
    ("--save", "output out o save-as save-to"),
    ("--seed", "s random-seed"),
    ("--nodes", "peers members count"),
    (
        "--data-dir",
        "d data storage persist storage-dir state-dir log-dir save-dir",
    ),
    ("--load", "f l restore"),
];

/// Our whole command lines, and the single words that ask for them.
const LINES: [(&str, &str); 3] = [
    ("learn", "learn tutorial course intro tour"),
    ("--version", "version v"),
    ("--help", "? usage"),
];

/// Our commands, and the options that other simulators have for them.
const COMMANDS: [(&str, &str); 3] = [
    (
        "loss",
        "drop drop-rate loss-rate packet-loss message-loss drop-probability",
    ),
    ("latency", "delay network-delay network-latency message-delay"),
    ("heartbeat", "heartbeat-interval heartbeat-timeout"),
];

/// Returns a command line for the screen, the prompt or `run` that the user may have meant.
pub fn corrected(program: &Command, words: &[OsString]) -> Option<String> {
    let typed: Option<VecDeque<String>> = words
        .iter()
        .skip(1)
        .map(|word| word.to_str().map(str::to_owned))
        .collect();
    let typed = typed?;
    let mut draft = CommandLineDraft {
        screen: program,
        run: program.find_subcommand("run")?,
        rest: typed.clone(),
        ours: Vec::new(),
        is_run: false,
    };

    let all: Vec<&str> = typed.iter().map(String::as_str).collect();
    match all[..] {
        ["help", topic] if verb_in(topic, MachineVtable::key_value()).is_ok() => {
            draft.rest = ["--repl", "--paused", &format!("--do=help {topic}"), "--do=quit"]
                .map(str::to_owned)
                .into();
        }
        ["export" | "slides" | "print", name] if lecture_names().any(|own| own == name) => {
            return Some(format!("raft-play check {name} --slides {name}-slides"));
        }
        // `replay` is for the logs of other programs. It does not find a save by its name.
        ["replay", name, ..] if draft.is_file(name) && !Path::new(name).exists() => {}
        [first, ..] if first != "run" && program.find_subcommand(first).is_some() => return None,
        ["status" | "state" | "show" | "inspect"] if draft.is_file("last") => {
            draft.rest.push_back("last".to_owned());
        }
        [only] => {
            if let Some(ours) = meaning_in(&LINES, only.trim_start_matches('-')) {
                return Some(format!("raft-play {ours}"));
            }
        }
        _ => {}
    }
    while let Some(word) = draft.rest.pop_front() {
        draft.read(&word)?;
    }

    let line = draft.finish();
    let is_valid = program.clone().try_get_matches_from(&line).is_ok();
    let quoted: Vec<String> = line.iter().map(shell_word).collect();
    (is_valid && typed != &line[1..]).then(|| neutralised(&quoted.join(" ")))
}

/// An option, a file, or an option with its value.
struct CommandLineArgument {
    option: Option<String>,
    value: Option<String>,
}

/// A command line while it is being corrected.
struct CommandLineDraft<'a> {
    screen: &'a Command,
    run: &'a Command,
    /// The words that are not read yet.
    rest: VecDeque<String>,
    ours: Vec<CommandLineArgument>,
    /// True if the user has asked for a run without a screen.
    is_run: bool,
}

fn meaning_in(table: &[(&'static str, &str)], name: &str) -> Option<&'static str> {
    let row = table
        .iter()
        .find(|(_, others)| others.split(' ').any(|other| other == name));
    row.map(|(ours, _)| *ours)
}

fn option_in<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    let is_it = |option: &&Arg| {
        option.get_long() == Some(name) || option.get_short().is_some_and(|short| name.chars().eq([short]))
    };
    command.get_arguments().find(is_it)
}

impl<'a> CommandLineDraft<'a> {
    /// Reads a word, and its values. Returns `None` if it has no likely meaning.
    fn read(&mut self, word: &str) -> Option<()> {
        let is_option = word.starts_with('-');
        let mut name = word.trim_start_matches('-');
        if is_option && let Some((option, value)) = name.split_once('=') {
            self.rest.push_front(value.to_owned());
            name = option;
        }
        let name = name.to_lowercase().replace('_', "-");

        if name == "run" || HEADLESS.contains(&&*name) {
            self.is_run = true;
        } else if !is_option && let Some(file) = self.existing(word) {
            self.ours.push(CommandLineArgument {
                option: None,
                value: Some(file),
            });
        } else if word.parse().is_ok_and(|nodes| (1..=NODES_MAX).contains(&nodes)) {
            self.push("nodes", Some(word.to_owned()));
        } else if let Some(arguments) = meaning_in(&ARGUMENTS, &name) {
            for argument in arguments.split_whitespace().rev() {
                self.rest.push_front(argument.to_owned());
            }
        } else if let Some(option) = self.option(our_word(&name).unwrap_or(&name)) {
            self.add_option(option)?;
        } else if self.add_command(&name).is_none() {
            if !is_option {
                return None;
            }
            let options = self.screen.get_arguments().chain(self.run.get_arguments());
            self.add_option(self.option(nearest(&name, options.filter_map(Arg::get_long))?)?)?;
        }
        Some(())
    }

    fn option(&self, name: &str) -> Option<&'a Arg> {
        option_in(self.screen, name).or_else(|| option_in(self.run, name))
    }

    fn push(&mut self, option: &str, value: Option<String>) {
        let option = Some(option.to_owned());
        self.ours.push(CommandLineArgument { option, value });
    }

    /// Chooses between `run` and the screen, and returns the line without the options that this choice lacks.
    fn finish(self) -> Vec<String> {
        let options = || self.ours.iter().filter_map(|argument| argument.option.as_deref());
        let has_all = |command| options().all(|name| option_in(command, name).is_some());
        let is_run = if self.is_run {
            options().all(|name| name != "repl")
        } else {
            has_all(self.run) && !has_all(self.screen)
        };

        let mut line = vec!["raft-play".to_owned()];
        line.extend(is_run.then(|| "run".to_owned()));

        let command = if is_run { self.run } else { self.screen };
        for CommandLineArgument { option, value } in self.ours {
            if option
                .as_ref()
                .is_none_or(|name| option_in(command, name).is_some())
            {
                line.extend(option.map(|name| format!("--{name}")));
                line.extend(value);
            }
        }
        line
    }

    /// Returns the name of a save or a scene that exists. The user can have added the ending of another
    /// format.
    fn existing(&self, name: &str) -> Option<String> {
        let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
        [name, stem]
            .into_iter()
            .find(|name| self.is_file(name))
            .map(str::to_owned)
    }

    fn is_file(&self, word: &str) -> bool {
        let mut included = self.screen.get_positionals().flat_map(Arg::get_possible_values);
        Path::new(word).is_file()
            || Shelf::here().file_of(word).is_some()
            || included.any(|name| name.get_name() == word)
    }

    fn next_value(&mut self) -> Option<String> {
        if self.rest.front()?.starts_with("--") {
            return None;
        }
        self.rest.pop_front()
    }

    fn add_option(&mut self, option: &Arg) -> Option<()> {
        let name = option.get_long()?;
        if !option.get_action().takes_values() {
            self.push(name, None);
            return Some(());
        }

        let values = match (name, self.next_value()) {
            ("load", None) => vec!["last".to_owned()],
            ("load", Some(save)) => vec![self.existing(&save)?],
            ("for", Some(time)) if time.parse::<f64>().is_ok() => vec![format!("{time}s")],
            ("do", Some(lines)) => lines.split(';').map(|line| line.trim().to_owned()).collect(),
            (_, value) => vec![value?],
        };
        for value in values {
            self.push(name, Some(value));
        }
        Some(())
    }

    /// Turns an option or a subcommand into `--do`, if it names a command for the cluster.
    fn add_command(&mut self, name: &str) -> Option<()> {
        let name = name.strip_suffix("-ms").unwrap_or(name);
        let name = meaning_in(&COMMANDS, name).unwrap_or(name);
        let is_value = |word: &&String| !word.starts_with('-') && !self.is_file(word);
        let values: Vec<String> = self.rest.iter().take_while(is_value).cloned().collect();

        // Elsewhere, a rate is a fraction.
        let arguments = match values.concat().parse::<f64>() {
            Ok(rate) if name == "loss" && rate < 1.0 => format!("{}%", (rate * 1e6).round() / 1e4),
            Ok(_) | Err(_) => values.join(" "),
        };

        let size = self
            .ours
            .iter()
            .find(|argument| argument.option.as_deref() == Some("nodes"));
        let nodes = size
            .and_then(|size| size.value.as_ref()?.parse().ok())
            .unwrap_or(NODES);

        // A switch is on if its option is there.
        let line = format!("{name} {arguments}");
        let forms = [
            line.clone(),
            format!("{} {arguments}", name.replace('-', " ")),
            format!("{name} {}", values.join("|")),
            format!("{name} on"),
        ];
        let ours = match forms.iter().find_map(|form| understood(form, nodes)) {
            Some(ours) => ours,
            None => understood(verb_in(&line, MachineVtable::key_value()).ok()?.0.example, nodes)?,
        };

        self.rest.drain(..values.len());
        self.push("do", Some(ours));
        Some(())
    }
}

/// Returns a command in our own words, if a cluster with a leader accepts it.
fn understood(line: &str, nodes: u64) -> Option<String> {
    const AFTER_ELECTION: VirtualTime = VirtualTime::from_nanos(1_000_000_000);

    let vtable = MachineVtable::key_value();
    let (verb, arguments) = verb_in(line, vtable).ok()?;

    let options = WorldOptions {
        nodes,
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world = World::<KeyValue>::new(options).ok()?;
    world.run_until(AFTER_ELECTION);

    let context = ParseContext {
        cluster: &world.snapshot(),
        selected: None,
        disks: &DiskOverrides::new(),
        names: ServerNameResolver::on_screen(ServerNames::usual()),
        machine_vtable: vtable,
    };
    for command in verb.read(&arguments, &context).ok()?.commands {
        world.command(command).ok()?;
    }
    Some(format!("{} {arguments}", verb.name).trim_end().to_owned())
}
