//! Finds the command of a typed line: by its name, an alias, a unique prefix or a synonym.
//!
//! The screen and all file formats share this lookup. They differ only in the commands they offer.

use std::fmt;

use raft_play_syntax::nearest::find_misspelled_name;
use raft_play_syntax::spelling::{is_same_name, name_begins_with, normalize_name};
use raft_simulator::playground::MachineVtable;

use super::arguments::LEADER;
use super::client::parse_serialized_request;
use super::doubts::{find_doubt_about_word, split_at_command_separators};
use super::reading::LineReading;
use super::split_command_and_arguments;
use super::synonyms::{CommandSynonym, SYNONYMS, SynonymMatch};
use super::typed_request::{restore_quotes_around_semicolon, split_at_prepositions};
use super::verbs::{find_verb_by_name, verbs};
use crate::notation::scalar::brief;

/// Prefixes that users type before a command out of habit. They are ignored.
const PREAMBLES: [&str; 6] = [":", "cfg.", "etcdctl ", "redis-cli ", "nemesis ", "please "];

/// The properties of a command that the lookup needs.
#[derive(Clone, Copy, Debug)]
pub struct CommandLookupEntry {
    /// The main name.
    pub name: &'static str,
    /// Other names, which the help lists.
    pub aliases: &'static [&'static str],
    /// True if the argument is free text, which is never rewritten.
    pub takes_text: bool,
    /// True if the names can be abbreviated to a unique prefix.
    pub allows_abbreviation: bool,
}

impl CommandLookupEntry {
    /// Returns the main name, followed by the aliases.
    pub fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.name].into_iter().chain(self.aliases.iter().copied())
    }
}

/// The commands that are available in one place, such as the screen or a file.
#[derive(Clone, Debug)]
pub struct CommandVocabulary {
    /// The commands.
    pub lookup_entries: Vec<CommandLookupEntry>,
    /// Additional synonyms for this vocabulary. They take precedence over the shared ones.
    pub synonyms: &'static [CommandSynonym],
    /// Names of commands in other vocabularies. They are not accepted as abbreviations in this one.
    pub reserved_names: &'static [&'static str],
    /// The state machine. Only the key-value store has `set` and `get`.
    pub machine_vtable: &'static MachineVtable,
    /// How lines are read.
    pub reading: LineReading,
}

/// A typed line after its alias, abbreviation or synonym has been resolved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CanonicalLine {
    /// The main name of its command.
    pub name: &'static str,
    /// The arguments.
    pub arguments: String,
    /// True if the user has typed a synonym.
    pub is_translated: bool,
}

impl CanonicalLine {
    /// Creates a line that is not marked as translated from a synonym.
    fn new(command: &CommandLookupEntry, arguments: &str) -> Self {
        Self {
            name: command.name,
            arguments: arguments.trim().to_owned(),
            is_translated: false,
        }
    }
}

impl fmt::Display for CanonicalLine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = format!("{} {}", self.name, self.arguments);
        formatter.write_str(line.trim_end())
    }
}

/// Why the lookup found no command for a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandLookupError {
    /// No command has this name.
    #[error("`{}` is not a command for a cluster. {}", brief(.word), format_unknown_command_hint(*.near))]
    Unknown {
        /// The first word.
        word: String,
        /// The command with a similar name.
        near: Option<&'static str>,
    },
    /// The word belongs to a synonym, but the rest of the line does not fit it.
    #[error("`{}` has missing or wrong arguments. {}", brief(.word), format_usage_hint(*.name))]
    WrongArguments {
        /// The first word.
        word: String,
        /// The command that the word most likely stands for.
        name: Option<&'static str>,
    },
    /// The word is a prefix of several commands.
    #[error("`{}` can mean {}. Type more of the name.", brief(.word), .names.join(", "))]
    Ambiguous {
        /// The first word.
        word: String,
        /// The names of these commands.
        names: Vec<&'static str>,
    },
    /// A known phrase that has several meanings here, or none.
    #[error("{0}")]
    Unclear(&'static str),
    /// A valid line that more likely means something else. The text says what to type instead.
    #[error("{0}")]
    Doubtful(String),
    /// The line is a command of the key-value store, but the cluster runs a custom state machine.
    #[error(
        "`{}` could be meant for your state machine. Send it with `propose` or `read` before it",
        brief(.0)
    )]
    OtherMachine(String),
}

/// Returns e.g. ``Did you mean `crash`?``, or else says how to list all commands.
fn format_unknown_command_hint(similar_name: Option<&str>) -> String {
    match similar_name {
        Some(name) => format!("Did you mean `{name}`?"),
        None => "Try `write x=1`, `crash leader` or `heal`. `raft-play grade --words` lists all".to_owned(),
    }
}

/// Like [`format_unknown_command_hint`], followed by the usage if `name` is a verb.
fn format_usage_hint(name: Option<&str>) -> String {
    let hint = format_unknown_command_hint(name);
    match name.and_then(find_verb_by_name) {
        Some(verb) => format!("{hint} Usage: {}. Example: {}", verb.syntax, verb.example),
        None => hint,
    }
}

impl CommandVocabulary {
    /// Creates the vocabulary that has only the commands for a cluster, and none for the screen.
    pub fn for_cluster_commands(vtable: &'static MachineVtable, reading: LineReading) -> Self {
        Self {
            lookup_entries: verbs().map(super::ClusterCommandSpec::lookup_entry).collect(),
            synonyms: &[],
            // On the screen, `open` opens a save. It must not mean `open-session` in a file.
            reserved_names: &["open"],
            machine_vtable: vtable,
            reading,
        }
    }

    /// Returns the command with this name or alias.
    pub fn find_by_name(&self, word: &str) -> Option<&CommandLookupEntry> {
        self.lookup_entries
            .iter()
            .find(|entry| entry.names().any(|name| is_same_name(name, word)))
    }

    /// Returns the command with this name, alias or unique prefix.
    pub fn find_by_name_or_prefix(&self, word: &str) -> Result<&CommandLookupEntry, CommandLookupError> {
        if let Some(entry) = self.find_by_name(word) {
            return Ok(entry);
        }

        let candidates = self.find_all_by_prefix(word);
        match candidates[..] {
            [entry] => Ok(entry),
            [] => Err(self.explain_unmatched_word(word)),
            [..] => Err(CommandLookupError::Ambiguous {
                word: word.to_owned(),
                names: candidates.iter().map(|entry| entry.name).collect(),
            }),
        }
    }

    /// True if `word` is no name and no alias, but the beginning of exactly one command's.
    pub fn is_abbreviation(&self, word: &str) -> bool {
        self.find_by_name(word).is_none() && self.find_all_by_prefix(word).len() == 1
    }

    /// Returns the error for a word that begins no name and no alias.
    fn explain_unmatched_word(&self, word: &str) -> CommandLookupError {
        let has_word =
            |synonym: &&CommandSynonym| synonym.keywords().any(|keyword| is_same_name(keyword, word));
        let Some(synonym) = self.all_synonyms().find(has_word) else {
            return CommandLookupError::Unknown {
                word: word.to_owned(),
                near: self.suggest_command(word),
            };
        };

        let name = self.find_commands_by_keyword(word).first().copied();
        match (name, synonym.advice()) {
            (None, Some(advice)) => CommandLookupError::Unclear(advice),
            _ => CommandLookupError::WrongArguments {
                word: word.to_owned(),
                name,
            },
        }
    }

    /// Returns all commands whose name or alias can be abbreviated to `prefix`.
    fn find_all_by_prefix(&self, prefix: &str) -> Vec<&CommandLookupEntry> {
        let normalized_prefix = normalize_name(prefix);
        if normalized_prefix.is_empty() || self.reserved_names.contains(&normalized_prefix.as_str()) {
            return Vec::new();
        }

        self.lookup_entries
            .iter()
            .filter(|entry| entry.allows_abbreviation)
            .filter(|entry| entry.names().any(|name| name_begins_with(name, prefix)))
            .collect()
    }

    /// Suggests a command for an unknown word, e.g. `crash` for `crsh`.
    pub fn suggest_command(&self, word: &str) -> Option<&'static str> {
        let word = word.to_lowercase();

        // The word may be the keyword of a synonym.
        if let Some(name) = self.find_commands_by_keyword(&word).first().copied() {
            return Some(name);
        }

        // Or it may be a misspelled name or alias. Keywords are too many for such a guess: `ping`
        // is one letter away from `ring`.
        let all_names = self.lookup_entries.iter().flat_map(CommandLookupEntry::names);
        let similar_name = find_misspelled_name(&word, all_names)?;
        Some(self.find_by_name(similar_name)?.name)
    }

    /// Returns the names of the commands that have a synonym with this keyword, the most likely
    /// command first.
    pub fn find_commands_by_keyword(&self, word: &str) -> Vec<&'static str> {
        // The earlier the word stands among a synonym's keywords, the better its command ranks.
        let mut ranked_names = Vec::new();
        for synonym in self.all_synonyms() {
            if let Some(rank) = synonym.keywords().position(|keyword| is_same_name(keyword, word))
                && let Some(command_name) = synonym.command_name()
                && let Some(entry) = self.find_by_name(command_name)
            {
                ranked_names.push((rank, entry.name));
            }
        }

        ranked_names.sort_by_key(|(rank, _)| *rank);
        ranked_names.into_iter().map(|(_, name)| name).collect()
    }

    /// Returns the keywords of a command's synonyms. This is the inverse of
    /// [`find_commands_by_keyword`](Self::find_commands_by_keyword).
    pub fn list_synonym_keywords(&self, command_name: &str) -> impl Iterator<Item = &'static str> {
        self.all_synonyms()
            .filter(move |synonym| synonym.command_name() == Some(command_name))
            .flat_map(CommandSynonym::keywords)
    }

    fn all_synonyms(&self) -> impl Iterator<Item = &'static CommandSynonym> + use<> {
        self.synonyms.iter().chain(SYNONYMS)
    }

    /// Resolves a typed line to a command's main name and its arguments. For example, `kill 2` and
    /// `please shut down 2.` both become `crash 2`.
    ///
    /// # Errors
    ///
    /// If the line has no command or two, or more likely means another one.
    pub fn resolve_line(&self, typed_line: &str) -> Result<CanonicalLine, CommandLookupError> {
        let line = strip_preambles(typed_line.trim());
        let resolve = || {
            self.resolve_words(line)
                .or_else(|error| self.resolve_request_with_server(line).ok_or(error))
        };
        if self.reading == LineReading::Former {
            return resolve();
        }

        if let Some(request) = self.resolve_serialized_request(line) {
            return Ok(request);
        }
        if let Some((first, second)) = self.split_into_two_commands(line) {
            return Err(CommandLookupError::Doubtful(format!(
                "These are two commands. Give each its own line: `{}`, and then `{}`",
                brief(first),
                brief(second)
            )));
        }

        let mut canonical_line = resolve()?;
        if canonical_line.is_translated && !self.machine_vtable.is_custom_machine() {
            restore_quotes_around_semicolon(&mut canonical_line, line);
        }

        let cleaned_line = strip_punctuation_and_call_parens(line);
        let (first_word, _) = split_command_and_arguments(&cleaned_line);
        match find_doubt_about_word(first_word, &canonical_line) {
            Some(refusal) => Err(CommandLookupError::Doubtful(refusal)),
            None => Ok(canonical_line),
        }
    }

    /// Resolves a request as saves write it, e.g. `Propose(to: None, command: "x=1")`. The whole
    /// line becomes the arguments of its verb.
    fn resolve_serialized_request(&self, line: &str) -> Option<CanonicalLine> {
        let (name, _) = parse_serialized_request(line)?;
        Some(CanonicalLine::new(self.find_by_name(name)?, line))
    }

    /// Splits a line such as `write x=1; crash 2`. Returns `None` if it has only one command.
    fn split_into_two_commands<'a>(&self, line: &'a str) -> Option<(&'a str, &'a str)> {
        // Any words can follow in a free text, which a request to the store is only within quotes.
        let takes_any_words = |first: &CanonicalLine| match first.name {
            "propose" | "propose-in" | "read" => {
                self.machine_vtable.is_custom_machine() || first.arguments.contains(['"', '\'', '“', '‘'])
            }
            name => self.find_by_name(name).is_some_and(|entry| entry.takes_text),
        };
        // In `partition Al; Bo` and `partition node 1; node 2`, the second part is a group.
        let is_command = |text: &str| {
            let (first_word, _) = split_command_and_arguments(text);
            self.resolve_words(text).is_ok_and(|second| {
                let is_whole_word = second.is_translated || self.find_by_name(first_word).is_some();
                is_whole_word && !["node", "nodes", LEADER].contains(&second.name)
            })
        };

        split_at_command_separators(line).find(|(first, second)| {
            is_command(second)
                && self
                    .resolve_words(first)
                    .is_ok_and(|first| !takes_any_words(&first))
        })
    }

    /// Resolves a synonym of a request that ends with its server: `append x 1 at S3` becomes
    /// `propose append x 1 at S3`.
    fn resolve_request_with_server(&self, line: &str) -> Option<CanonicalLine> {
        if self.machine_vtable.is_custom_machine() {
            return None;
        }

        split_at_prepositions(line)
            .into_iter()
            .find_map(|(request, server)| {
                let mut request = self.resolve_words(request).ok()?;
                request.arguments = format!("{} at {server}", request.arguments);
                ["propose", "read"].contains(&request.name).then_some(request)
            })
    }

    /// Resolves the name, the alias, the prefix or the synonym in a line without preambles.
    fn resolve_words(&self, line: &str) -> Result<CanonicalLine, CommandLookupError> {
        // A command that takes free text keeps it unchanged. No synonym may match `save to disk`.
        let (first_word, arguments) = split_command_and_arguments(line);
        if let Ok(entry) = self.find_by_name_or_prefix(first_word)
            && entry.takes_text
        {
            return Ok(CanonicalLine::new(entry, arguments));
        }

        // Try the synonyms. Skip those whose command is not in this vocabulary.
        let cleaned_line = strip_punctuation_and_call_parens(line);
        let words: Vec<&str> = cleaned_line.split_whitespace().collect();
        for synonym in self.all_synonyms() {
            let translated_line = match synonym.match_line(&words, self.machine_vtable) {
                None => continue,
                Some(SynonymMatch::Line(translated_line)) => translated_line,
                Some(SynonymMatch::Unclear(advice)) => return Err(CommandLookupError::Unclear(advice)),
                Some(SynonymMatch::OtherMachine) => {
                    return Err(CommandLookupError::OtherMachine(line.to_owned()));
                }
            };
            let (name, arguments) = split_command_and_arguments(&translated_line);
            if let Some(entry) = self.find_by_name(name) {
                return Ok(CanonicalLine {
                    is_translated: true,
                    ..CanonicalLine::new(entry, arguments)
                });
            }
        }

        // Otherwise the first word must be a name, an alias or a unique prefix.
        let (first_word, arguments) = split_command_and_arguments(&cleaned_line);
        match self.find_by_name_or_prefix(first_word) {
            Ok(entry) => Ok(CanonicalLine::new(entry, arguments)),
            // The keyword alone says little if other words follow: `delete disk 2` is no `remove`.
            Err(CommandLookupError::WrongArguments { word, .. }) if !arguments.is_empty() => {
                Err(CommandLookupError::WrongArguments { word, name: None })
            }
            Err(error) => Err(error),
        }
    }
}

/// Removes the [`PREAMBLES`] from the start of a line, e.g. turns `please crash 2` into `crash 2`.
fn strip_preambles(mut line: &str) -> &str {
    for preamble in PREAMBLES {
        // Leave a proposal unchanged: `cfg.x=1` sets the key `cfg.x`.
        let (command_word, _) = split_command_and_arguments(line);
        if command_word != "propose" {
            line = line.strip_prefix(preamble).unwrap_or(line).trim_start();
        }
    }
    line
}

/// Removes trailing punctuation and the parentheses of a call, e.g. turns `crash(2);` into
/// `crash 2`. A line that consists only of punctuation is returned unchanged.
fn strip_punctuation_and_call_parens(line: &str) -> String {
    let trimmed = line.trim_end_matches([';', '.', '!', ' ']);
    if trimmed.is_empty() {
        return line.to_owned();
    }

    let is_name_character = |character: char| character.is_alphanumeric() || "-_".contains(character);
    if let Some(call) = trimmed.strip_suffix(')')
        && let Some((name, arguments)) = call.split_once('(')
        && !name.is_empty()
        && name.chars().all(is_name_character)
    {
        return format!("{name} {arguments}");
    }
    trimmed.to_owned()
}
