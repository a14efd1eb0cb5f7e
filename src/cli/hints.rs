//! Turns a wrong command line into one that works, for the error message.
//!
//! Unlike a synonym, the result is only printed and never run. So a wrong guess does no harm, and
//! a guess can change in a later version.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::path::Path;

use clap::{Arg, Command};
use raft_consensus::types::VirtualTime;
use raft_play_files::language::{
    DiskOverrides, LineReading, ParseContext, ServerNameResolver, parse_verb_and_arguments,
};
use raft_play_files::save::SaveFolders;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::teaching::slides::lecture_names;
use raft_play_syntax::nearest::nearest;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{
    HostKind, MachineVtable, NODES_MAX, ServerNames, Settings, World, WorldOptions,
};

use super::start::DEFAULT_NODES;
use super::synonyms::{HEADLESS_OPTIONS, find_option_for_synonym};
use crate::words::quote_for_shell;

/// Our arguments, and the words that other programs have for them, as options or as subcommands.
const ARGUMENT_ALIASES: [(&str, &str); 16] = [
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

/// Our complete command lines, and the words that mean them when typed alone.
const COMMAND_LINE_ALIASES: [(&str, &str); 3] = [
    ("learn", "learn tutorial course intro tour"),
    ("--version", "version v"),
    ("--help", "? usage"),
];

/// Our cluster commands, and the options that other simulators have for them.
const CLUSTER_COMMAND_ALIASES: [(&str, &str); 3] = [
    (
        "loss",
        "drop drop-rate loss-rate packet-loss message-loss drop-probability",
    ),
    ("latency", "delay network-delay network-latency message-delay"),
    ("heartbeat", "heartbeat-interval heartbeat-timeout"),
];

/// Suggests a valid command line for the screen, the prompt or `run`, in place of a wrong one. For
/// example, `raft-play --peers 3` becomes `raft-play --nodes 3`.
///
/// `arguments` starts with the program's name. Returns `None` if there is no likely meaning.
pub fn corrected(program: &Command, arguments: &[OsString]) -> Option<String> {
    let typed_words = arguments
        .iter()
        .skip(1)
        .map(|argument| argument.to_str())
        .collect::<Option<Vec<&str>>>()?;
    let mut draft = CommandLineDraft {
        screen_command: program,
        run_command: program.find_subcommand("run")?,
        unread_words: typed_words.iter().copied().map(str::to_owned).collect(),
        arguments: Vec::new(),
        wants_headless: false,
    };

    // Some command lines have a meaning as a whole.
    match typed_words[..] {
        ["help", topic]
            if parse_verb_and_arguments(topic, MachineVtable::key_value(), LineReading::Current).is_ok() =>
        {
            draft.unread_words = ["--repl", "--paused", &format!("--do=help {topic}"), "--do=quit"]
                .map(str::to_owned)
                .into();
        }
        ["export" | "slides" | "print", name] if lecture_names().any(|lecture| lecture == name) => {
            return Some(format!("raft-play check {name} --slides {name}-slides"));
        }
        // `replay` is for the logs of other programs. It does not find a save by its name, so this
        // is the only subcommand besides `run` that gets a suggestion.
        ["replay", name, ..] if draft.is_file_or_save(name) && !Path::new(name).exists() => {}
        [first, ..] if first != "run" && program.find_subcommand(first).is_some() => return None,
        ["status" | "state" | "show" | "inspect"] if draft.is_file_or_save("last") => {
            draft.unread_words.push_back("last".to_owned());
        }
        [only_word] => {
            if let Some(replacement) = look_up_alias(&COMMAND_LINE_ALIASES, only_word.trim_start_matches('-'))
            {
                return Some(format!("raft-play {replacement}"));
            }
        }
        _ => {}
    }

    // Translate the others word by word.
    while let Some(word) = draft.unread_words.pop_front() {
        draft.translate_word(&word)?;
    }
    let suggestion = draft.into_words();

    let is_valid = program.clone().try_get_matches_from(&suggestion).is_ok();
    let is_unchanged = typed_words == suggestion[1..];
    if !is_valid || is_unchanged {
        return None;
    }

    let quoted_words: Vec<String> = suggestion.iter().map(quote_for_shell).collect();
    Some(neutralised(&quoted_words.join(" ")))
}

/// An option, a file, or an option with its value.
struct CommandLineArgument {
    /// The long name, without dashes.
    option: Option<String>,
    value: Option<String>,
}

/// A command line while it is being corrected.
struct CommandLineDraft<'a> {
    screen_command: &'a Command,
    run_command: &'a Command,
    unread_words: VecDeque<String>,
    /// The translation of the words that have been read.
    arguments: Vec<CommandLineArgument>,
    /// True if the user has asked for a run without a screen.
    wants_headless: bool,
}

/// Returns our replacement for `alias`. Each row has a replacement, and its space-separated
/// aliases.
fn look_up_alias(table: &[(&'static str, &str)], alias: &str) -> Option<&'static str> {
    let (replacement, _) = table
        .iter()
        .find(|(_, aliases)| aliases.split(' ').any(|candidate| candidate == alias))?;
    Some(replacement)
}

/// Finds an option of `command` by its long or short name, without dashes, e.g. `nodes` or `n`.
fn find_option<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|option| {
        let matches_long = option.get_long() == Some(name);
        let matches_short = option.get_short().is_some_and(|short| name.chars().eq([short]));
        matches_long || matches_short
    })
}

impl<'a> CommandLineDraft<'a> {
    /// Translates a word into our arguments, and consumes its values. Returns `None` if it has no
    /// likely meaning.
    fn translate_word(&mut self, word: &str) -> Option<()> {
        // Normalize the word: `--Drop_Rate=0.1` becomes the name `drop-rate`, followed by `0.1`.
        let is_option = word.starts_with('-');
        let mut name = word.trim_start_matches('-');
        if is_option && let Some((option, value)) = name.split_once('=') {
            self.unread_words.push_front(value.to_owned());
            name = option;
        }
        let name = name.to_lowercase().replace('_', "-");

        if name == "run" || HEADLESS_OPTIONS.contains(&name.as_str()) {
            self.wants_headless = true;
        } else if !is_option && let Some(file) = self.find_file_or_save(word) {
            self.arguments.push(CommandLineArgument {
                option: None,
                value: Some(file),
            });
        } else if word.parse().is_ok_and(|nodes| (1..=NODES_MAX).contains(&nodes)) {
            self.push_option("nodes", Some(word.to_owned()));
        } else if let Some(replacement) = look_up_alias(&ARGUMENT_ALIASES, &name) {
            // The replacement is read next, as if the user had typed it.
            for replacement_word in replacement.split_whitespace().rev() {
                self.unread_words.push_front(replacement_word.to_owned());
            }
        } else if let Some(option) =
            self.find_screen_or_run_option(find_option_for_synonym(&name).unwrap_or(&name))
        {
            self.add_option_with_values(option)?;
        } else {
            // What remains is a cluster command, or a misspelled option.
            let is_cluster_command = self.add_cluster_command(&name).is_some();
            if !is_cluster_command {
                if !is_option {
                    return None;
                }
                let option = self.find_similar_option(&name)?;
                self.add_option_with_values(option)?;
            }
        }
        Some(())
    }

    fn find_screen_or_run_option(&self, name: &str) -> Option<&'a Arg> {
        find_option(self.screen_command, name).or_else(|| find_option(self.run_command, name))
    }

    /// Returns the option whose long name is closest to the misspelled `name`, if any is close.
    fn find_similar_option(&self, name: &str) -> Option<&'a Arg> {
        let options = self
            .screen_command
            .get_arguments()
            .chain(self.run_command.get_arguments());
        let nearest_name = nearest(name, options.filter_map(Arg::get_long))?;
        self.find_screen_or_run_option(nearest_name)
    }

    fn push_option(&mut self, name: &str, value: Option<String>) {
        let option = Some(name.to_owned());
        self.arguments.push(CommandLineArgument { option, value });
    }

    /// True if the suggestion should use the subcommand `run`, and not the screen or the prompt.
    fn should_use_run(&self) -> bool {
        let option_names = || {
            self.arguments
                .iter()
                .filter_map(|argument| argument.option.as_deref())
        };

        // `--repl` overrides a request for a headless run.
        if self.wants_headless {
            return option_names().all(|name| name != "repl");
        }

        let accepts_all_options = |command| option_names().all(|name| find_option(command, name).is_some());
        accepts_all_options(self.run_command) && !accepts_all_options(self.screen_command)
    }

    /// Returns the words of the finished command line. Chooses between `run` and the screen, and
    /// drops the options that the chosen one lacks.
    fn into_words(self) -> Vec<String> {
        let mut words = vec!["raft-play".to_owned()];
        let command = if self.should_use_run() {
            words.push("run".to_owned());
            self.run_command
        } else {
            self.screen_command
        };

        for CommandLineArgument { option, value } in self.arguments {
            if let Some(name) = option {
                if find_option(command, &name).is_none() {
                    continue;
                }
                words.push(format!("--{name}"));
            }
            if let Some(value) = value {
                words.push(value);
            }
        }
        words
    }

    /// Returns `name` if such a file, save or scene exists. Otherwise tries it without its
    /// extension, because the user may have added a wrong one, e.g. `figure-7.json`.
    fn find_file_or_save(&self, name: &str) -> Option<String> {
        let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
        [name, stem]
            .into_iter()
            .find(|candidate| self.is_file_or_save(candidate))
            .map(str::to_owned)
    }

    /// True if `word` names a file, a save or a built-in scene.
    fn is_file_or_save(&self, word: &str) -> bool {
        let mut built_in_names = self
            .screen_command
            .get_positionals()
            .flat_map(Arg::get_possible_values);
        Path::new(word).is_file()
            || SaveFolders::here().file_of(word).is_some()
            || built_in_names.any(|name| name.get_name() == word)
    }

    /// Consumes and returns the next word, unless it is a long option.
    fn take_option_value(&mut self) -> Option<String> {
        if self.unread_words.front()?.starts_with("--") {
            return None;
        }
        self.unread_words.pop_front()
    }

    /// Adds an option, and consumes its value. Repairs common mistakes: `--do "a; b"` becomes
    /// `--do a --do b`. Returns `None` if the value is missing.
    fn add_option_with_values(&mut self, option: &Arg) -> Option<()> {
        let name = option.get_long()?;
        if !option.get_action().takes_values() {
            self.push_option(name, None);
            return Some(());
        }

        let typed_value = self.take_option_value();
        let values = match (name, typed_value) {
            ("load", None) => vec!["last".to_owned()],
            ("load", Some(save)) => vec![self.find_file_or_save(&save)?],
            ("do", Some(lines)) => lines.split(';').map(|line| line.trim().to_owned()).collect(),
            (_, value) => vec![value?],
        };
        for value in values {
            self.push_option(name, Some(value));
        }
        Some(())
    }

    /// Turns a word that names a cluster command into `--do`, and consumes its values. For example,
    /// `--drop-rate 0.1` becomes `--do "loss 10%"`. Returns `None` if there is no such command.
    fn add_cluster_command(&mut self, name: &str) -> Option<()> {
        let name = name.strip_suffix("-ms").unwrap_or(name);
        let name = look_up_alias(&CLUSTER_COMMAND_ALIASES, name).unwrap_or(name);
        let is_value = |word: &&String| !word.starts_with('-') && !self.is_file_or_save(word);
        let values: Vec<String> = self.unread_words.iter().take_while(is_value).cloned().collect();

        // Other simulators take the loss rate as a fraction. Convert it to a percentage with up to
        // four decimals.
        let arguments = match values.concat().parse::<f64>() {
            Ok(rate) if name == "loss" && rate < 1.0 => format!("{}%", (rate * 1e6).round() / 1e4),
            Ok(_) | Err(_) => values.join(" "),
        };

        // Try the line as typed, then with a name of several words, then with the values as the
        // groups of a partition, and last as a switch, which its option turns on.
        let typed_line = format!("{name} {arguments}");
        let candidates = [
            typed_line.clone(),
            format!("{} {arguments}", name.replace('-', " ")),
            format!("{name} {}", values.join("|")),
            format!("{name} on"),
        ];
        let node_count = self.requested_node_count().unwrap_or(DEFAULT_NODES);
        let accepted_line = candidates
            .iter()
            .find_map(|line| rehearse_and_normalize_command(line, node_count));

        // If only the values are wrong, suggest the command's example.
        let command_line = accepted_line.or_else(|| {
            let (verb, _) =
                parse_verb_and_arguments(&typed_line, MachineVtable::key_value(), LineReading::Current)
                    .ok()?;
            rehearse_and_normalize_command(verb.example, node_count)
        })?;

        self.unread_words.drain(..values.len());
        self.push_option("do", Some(command_line));
        Some(())
    }

    /// Returns the value of `--nodes`, if it has been read and is a number.
    fn requested_node_count(&self) -> Option<u64> {
        let nodes_argument = self
            .arguments
            .iter()
            .find(|argument| argument.option.as_deref() == Some("nodes"))?;
        nodes_argument.value.as_ref()?.parse().ok()
    }
}

/// Tries a command, e.g. `loss 10%`, on a new cluster that has a leader. Returns the command under
/// its canonical name, or `None` if it can't be parsed or the cluster refuses it.
fn rehearse_and_normalize_command(line: &str, node_count: u64) -> Option<String> {
    const AFTER_ELECTION: VirtualTime = VirtualTime::from_nanos(1_000_000_000);

    let vtable = MachineVtable::key_value();
    let (verb, arguments) = parse_verb_and_arguments(line, vtable, LineReading::Current).ok()?;

    let options = WorldOptions {
        nodes: node_count,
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
        names: ServerNameResolver::new(ServerNames::usual()),
        machine_vtable: vtable,
    };
    let parsed = verb.parse_and_normalize(&arguments, &context).ok()?;
    for command in parsed.commands {
        world.command(command).ok()?;
    }

    Some(format!("{} {arguments}", verb.name).trim_end().to_owned())
}
