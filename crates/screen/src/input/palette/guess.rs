//! Guesses what an unknown line was meant to do. The guess is only shown, and never runs.
//!
//! A wrong guess is worse than none. So each way to guess must account for the line's words, and a
//! command that doesn't work here is never replaced by the second best.

use std::fmt;

use raft_play_files::language::{CommandLookupEntry, LEADER, parse_server_word, split_command_and_arguments};
use raft_play_files::save::shipped_names;
use raft_play_syntax::nearest::find_misspelled_name;
use raft_play_syntax::spelling::is_same_name;

use super::commands::PaletteCommand;
use super::join_command_line;
use super::lookup::{build_vocabulary, find_command_by_name, identify_command};
use super::place::CommandPlace;
use super::search::{BestSearchResult, find_best_command, find_best_result};

/// The maximum length of a line that gets a guess. A longer one is pasted text.
const LINE_BYTES_MAX: usize = 100;

/// The first words of a question.
const QUESTION_WORDS: [&str; 11] = [
    "are", "can", "does", "how", "is", "what", "when", "where", "which", "who", "why",
];

/// Words that say what a command acts on, and not which command it is.
const TARGET_WORDS: [&str; 7] = ["a", "cluster", "follower", "node", "nodes", "server", "servers"];

/// The commands whose name is also what other commands act on. `destroy node 2` isn't `node 2`.
const NOUN_COMMANDS: [&str; 5] = ["disk", LEADER, "logs", "node", "nodes"];

/// Words that reverse the command after them. `cancel partition 1` isn't `partition 1`.
const NEGATIONS: [&str; 9] = [
    "abort", "cancel", "delete", "disable", "don't", "dont", "never", "no", "not",
];

/// A line that the user may have meant.
pub(super) enum Guess {
    /// The typed line without its typo.
    Correction(String),
    /// A command, and a line with it that works here.
    Command {
        command: &'static PaletteCommand,
        line: String,
        /// True if the line has the arguments of the manual, because the typed ones don't fit.
        is_example: bool,
    },
    /// A line with `help`, whose result answers the user's question.
    Help(String),
}

impl fmt::Display for Guess {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Correction(line) => write!(formatter, "Did you mean `{line}`?"),
            Self::Command {
                command,
                line,
                is_example: false,
            } => write!(formatter, "Did you mean `{line}`, to {}?", command.description),
            Self::Command { command, line, .. } => write!(
                formatter,
                "Did you mean `{}`, to {}? Example: `{line}`",
                command.name, command.description
            ),
            Self::Help(line) => write!(formatter, "To read about it, type `{line}`"),
        }
    }
}

/// Returns the best guess for a line whose first word is no command.
pub(super) fn guess_unknown_line(typed: &str, place: &CommandPlace<'_>) -> Option<Guess> {
    if typed.len() > LINE_BYTES_MAX {
        return None;
    }

    let help_line = format!("help {typed}");
    let offer_help = || place.accepts(&help_line).then(|| Guess::Help(help_line.clone()));

    // A question is worth any answer.
    let (first_word, rest) = split_command_and_arguments(typed);
    if typed.ends_with('?') || is_one_of(first_word, &QUESTION_WORDS) {
        let statement = typed.trim_end_matches('?');
        if place.accepts(statement) {
            return Some(Guess::Correction(statement.to_owned()));
        }
        find_best_result(typed)?;
        return offer_help();
    }
    if let Some(correction) = correct_first_word(typed, place) {
        return Some(correction);
    }

    // A word of the glossary alone, such as `replicate`, more likely asks for its meaning.
    let definition = match find_best_result(typed) {
        Some(BestSearchResult::Definition) => offer_help(),
        Some(BestSearchResult::Other) | None => None,
    };
    if rest.is_empty() && definition.is_some() {
        return definition;
    }
    guess_command(typed, place).or(definition)
}

/// Finds a command by the meaning of a line's words.
pub(super) fn guess_command(typed: &str, place: &CommandPlace<'_>) -> Option<Guess> {
    if typed.len() > LINE_BYTES_MAX {
        return None;
    }

    let (first_word, rest) = typed.split_once(' ').unwrap_or((typed, ""));
    let rest = rest.trim();

    // `figure 8` is the scene `figure-8`.
    let joined_words = typed.replace(' ', "-");
    if let Some(scene) = shipped_names().find(|scene| is_same_name(scene, &joined_words)) {
        let open = find_command_by_name("open", place.scope.machine_vtable)?;
        return fit_arguments(open, scene, place);
    }

    // `delete disk 2`: one command's description has all words, apart from the arguments.
    let words = LineWords::split(typed, place);
    let described_command = words.find_command(place);
    if let Some(command) = described_command
        && (command.needs_arguments() || words.arguments.is_empty())
    {
        return words.fit_command(command, place);
    }

    // `sleep 2 s`: the first word describes a command, and the rest fits it.
    let verb_commands = list_commands_for_words(first_word, place);
    for &command in &verb_commands {
        if command.needs_arguments()
            && command.validates_arguments()
            && let Some(guess) = fit_arguments(command, rest, place)
        {
            return Some(guess);
        }
    }

    if !is_one_of(first_word, &NEGATIONS)
        && let Some(guess) = guess_without_first_word(rest, place)
    {
        return Some(guess);
    }

    match (described_command, &verb_commands[..]) {
        // `add 2 servers`: the command takes no arguments.
        (Some(command), _) => fit_arguments(command, "", place),
        // `store hello world`: the words after a command with free text can be anything.
        (None, &[command]) if command.to_lookup_entry().takes_text => fit_example(command, place),
        (None, _) => None,
    }
}

/// Guesses from the words after the first, if they are a whole command or a whole condition.
fn guess_without_first_word(rest: &str, place: &CommandPlace<'_>) -> Option<Guess> {
    let vtable = place.scope.machine_vtable;

    // `print status`
    let (name, _) = split_command_and_arguments(rest);
    if let Ok((command, line)) = identify_command(rest, &place.scope)
        && !NOUN_COMMANDS.contains(&command.name)
        && !build_vocabulary(vtable).is_abbreviation(name)
        && let Some(guess) = fit_arguments(command, &line.arguments, place)
    {
        return Some(guess);
    }

    // `verify logs match`. But in `destroy a leader`, the leader is no condition.
    if rest.ends_with(LEADER) || !rest.contains(' ') {
        return None;
    }
    fit_arguments(find_command_by_name("until", vtable)?, rest, place)
}

/// Corrects a typo in the first word, e.g. `crsh 2` to `crash 2`.
fn correct_first_word(typed: &str, place: &CommandPlace<'_>) -> Option<Guess> {
    let (first_word, arguments) = split_command_and_arguments(typed);
    let first_word = first_word.to_lowercase();
    let vtable = place.scope.machine_vtable;
    let vocabulary = build_vocabulary(vtable);

    // The keyword of a synonym is spelled correctly.
    if !vocabulary.find_commands_by_keyword(&first_word).is_empty() {
        return None;
    }

    let entries = &vocabulary.lookup_entries;
    let names = entries.iter().flat_map(CommandLookupEntry::names);
    if let Some(name) = find_misspelled_name(&first_word, names) {
        let line = join_command_line(name, arguments);
        if place.accepts(&line) {
            return Some(Guess::Correction(line));
        }
        return fit_example(find_command_by_name(name, vtable)?, place);
    }

    // Most words resemble one of the many keywords, so the rest of the line must confirm the guess.
    let keywords = entries
        .iter()
        .flat_map(|entry| vocabulary.list_synonym_keywords(entry.name));
    let line = join_command_line(find_misspelled_name(&first_word, keywords)?, arguments);
    (!arguments.is_empty() && place.accepts(&line)).then_some(Guess::Correction(line))
}

/// Returns the commands that have `words` as the keyword of a synonym, the most likely one first. If
/// there are none, returns at most one command: the clear winner of the search.
fn list_commands_for_words(words: &str, place: &CommandPlace<'_>) -> Vec<&'static PaletteCommand> {
    let vtable = place.scope.machine_vtable;
    let mut names = build_vocabulary(vtable).find_commands_by_keyword(words);
    if names.is_empty() {
        names.extend(find_best_command(words));
    }

    names.dedup();
    let to_command = |name| find_command_by_name(name, vtable);
    names.into_iter().filter_map(to_command).collect()
}

/// Returns the command with these arguments, if that line works here.
fn fit_arguments(
    command: &'static PaletteCommand,
    arguments: &str,
    place: &CommandPlace<'_>,
) -> Option<Guess> {
    let line = command
        .canonical_line_if_different(arguments, &place.scope)
        .unwrap_or_else(|| join_command_line(command.name, arguments));

    // A synonym can turn the line into another command, which the description would not fit.
    let (identified, _) = identify_command(&line, &place.scope).ok()?;
    place.accepts(&line).then_some(Guess::Command {
        command: identified,
        line,
        is_example: false,
    })
}

/// Returns the command with its example, if that line works here.
fn fit_example(command: &'static PaletteCommand, place: &CommandPlace<'_>) -> Option<Guess> {
    let Some(example) = command.example_for(place.scope.machine_vtable) else {
        return fit_arguments(command, "", place);
    };
    place.accepts(example).then(|| Guess::Command {
        command,
        line: example.to_owned(),
        is_example: true,
    })
}

/// True if `word` is in `list`, whatever its case.
pub(super) fn is_one_of(word: &str, list: &[&str]) -> bool {
    list.iter().any(|listed| listed.eq_ignore_ascii_case(word))
}

/// The words of a line, by their purpose.
struct LineWords {
    /// The words that say what to do, e.g. `delete disk`.
    subject: String,
    /// The servers, numbers, keys and values, e.g. `2`.
    arguments: String,
    /// True if an argument is a key or an assignment, such as `x` or `x=1`.
    has_key: bool,
}

impl LineWords {
    fn split(line: &str, place: &CommandPlace<'_>) -> Self {
        let is_key =
            |word: &&str| word.contains('=') || (word.len() == 1 && word.starts_with(char::is_alphabetic));
        let is_argument = |word: &&str| {
            word.starts_with(|first: char| first.is_ascii_digit())
                || is_key(word)
                || word.eq_ignore_ascii_case(LEADER)
                || parse_server_word(word).is_some()
                || place.scope.parse_context().parse_node(word).is_ok()
        };

        let words = line
            .split_whitespace()
            .filter(|word| !is_one_of(word, &TARGET_WORDS));
        let (arguments, subject): (Vec<&str>, Vec<&str>) = words.partition(is_argument);
        Self {
            subject: subject.join(" "),
            arguments: arguments.join(" "),
            has_key: arguments.iter().any(is_key),
        }
    }

    /// Returns the command that the subject describes. Of several, prefers one that the arguments fit.
    fn find_command(&self, place: &CommandPlace<'_>) -> Option<&'static PaletteCommand> {
        let mut commands = list_commands_for_words(&self.subject, place);

        // `delete x y` is about keys, so it removes no server.
        if self.has_key {
            commands.retain(|command| command.to_lookup_entry().takes_text);
        }

        let fits = |command: &&PaletteCommand| {
            command.validates_arguments()
                && !self.arguments.is_empty()
                && command.parse(&self.arguments, &place.scope).is_ok()
        };
        commands.iter().copied().find(fits).or(commands.first().copied())
    }

    /// Returns `command` with these arguments, or else with its example.
    fn fit_command(&self, command: &'static PaletteCommand, place: &CommandPlace<'_>) -> Option<Guess> {
        // Anything fits a free text, so only an assignment is sure to belong there.
        let are_arguments_meant = command.validates_arguments() || self.arguments.contains('=');
        if are_arguments_meant && let Some(guess) = fit_arguments(command, &self.arguments, place) {
            return Some(guess);
        }
        fit_example(command, place)
    }
}
