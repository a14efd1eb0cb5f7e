//! Finds the command of a typed line: by its name, an alias, a unique prefix or a synonym.
//!
//! The screen and all files share this lookup. They differ only in the commands that they have.

use std::fmt;

use raft_play_syntax::__private::{is_same_name, name_begins_with, plain};
use raft_play_syntax::nearest::nearest;
use raft_simulator::__private::MachineVtable;

use super::command_in;
use super::synonyms::{CommandSynonym, SYNONYMS, SynonymMatch};
use super::verbs::verbs;
use crate::notation::scalar::brief;

/// People type these before a command.
const PREAMBLES: [&str; 6] = [":", "cfg.", "etcdctl ", "redis-cli ", "nemesis ", "please "];

/// A command, as far as the lookup knows it.
#[derive(Clone, Copy, Debug)]
pub struct CommandLookupEntry {
    /// The name.
    pub name: &'static str,
    /// Other words for it, which help shows.
    pub aliases: &'static [&'static str],
    /// True if its argument is the user's own text, which is never changed.
    pub takes_text: bool,
    /// False if only a whole word means it.
    pub has_prefixes: bool,
}

impl CommandLookupEntry {
    fn names(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.name].into_iter().chain(self.aliases.iter().copied())
    }
}

/// The commands of one place, such as the screen.
#[derive(Clone, Debug)]
pub struct CommandVocabulary {
    /// The commands.
    pub lookup_entries: Vec<CommandLookupEntry>,
    /// Synonyms that only this place has. They come before those of the language.
    pub synonyms: &'static [CommandSynonym],
    /// Names that mean a command elsewhere, so they are no prefix here.
    pub reserved: &'static [&'static str],
    /// The state machine. Only the key-value store has `set` and `get`.
    pub machine_vtable: &'static MachineVtable,
}

/// A typed line in our own words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CanonicalLine {
    /// The main name of its command.
    pub name: &'static str,
    /// The arguments.
    pub arguments: String,
    /// True if the user has typed a synonym.
    pub is_translated: bool,
}

impl fmt::Display for CanonicalLine {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(format!("{} {}", self.name, self.arguments).trim_end())
    }
}

/// Why a line has no command.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandLookupError {
    /// Nothing is called so.
    #[error("`{}` is no command for a cluster. {}", brief(.word), suggestion(*.near))]
    Unknown {
        /// The first word.
        word: String,
        /// The command with a similar name or synonym.
        near: Option<&'static str>,
    },
    /// Several names begin so.
    #[error("`{}` can mean {}. Type more of the name.", brief(.word), .names.join(", "))]
    Ambiguous {
        /// The first word.
        word: String,
        /// The commands.
        names: Vec<&'static str>,
    },
    /// A known phrase that has several meanings here, or none.
    #[error("{0}")]
    Unclear(&'static str),
    /// A command of the key-value store, with another state machine.
    #[error(
        "`{}` could be meant for your state machine. Send it with `propose` or `read` before it",
        brief(.0)
    )]
    OtherMachine(String),
}

fn suggestion(near: Option<&str>) -> String {
    match near {
        Some(near) => format!("Did you mean `{near}`?"),
        None => "`raft-play grade --words` lists them".to_owned(),
    }
}

impl CommandVocabulary {
    /// Returns the commands for a cluster.
    pub fn of_verbs(vtable: &'static MachineVtable) -> Self {
        Self {
            lookup_entries: verbs().map(super::ClusterCommandSpec::lookup_entry).collect(),
            synonyms: &[],
            // On the screen, this opens a save. It must not mean `open-session` in a file.
            reserved: &["open"],
            machine_vtable: vtable,
        }
    }

    /// Returns the command with this name or alias.
    pub fn called(&self, word: &str) -> Option<&CommandLookupEntry> {
        let is_called =
            |lookup_entry: &&CommandLookupEntry| lookup_entry.names().any(|own| is_same_name(own, word));
        self.lookup_entries.iter().find(is_called)
    }

    /// Returns the command with this name, alias or unique prefix.
    pub fn find(&self, word: &str) -> Result<&CommandLookupEntry, CommandLookupError> {
        if let Some(lookup_entry) = self.called(word) {
            return Ok(lookup_entry);
        }

        let prefix = plain(word);
        let may_begin = !prefix.is_empty() && !self.reserved.contains(&prefix.as_str());
        let begins = |lookup_entry: &&CommandLookupEntry| {
            may_begin
                && lookup_entry.has_prefixes
                && lookup_entry.names().any(|own| name_begins_with(own, word))
        };
        let begun: Vec<&CommandLookupEntry> = self.lookup_entries.iter().filter(begins).collect();
        match begun[..] {
            [only] => Ok(only),
            [] => Err(CommandLookupError::Unknown {
                word: word.to_owned(),
                near: self.nearest(word),
            }),
            [..] => Err(CommandLookupError::Ambiguous {
                word: word.to_owned(),
                names: begun.iter().map(|lookup_entry| lookup_entry.name).collect(),
            }),
        }
    }

    /// Returns the command whose name or synonym is similar to a word.
    pub fn nearest(&self, word: &str) -> Option<&'static str> {
        let word = word.to_lowercase();
        let by_synonym = |near: &str| self.meant_by(near).first().copied();
        let by_name = || {
            let near = nearest(
                &word,
                self.lookup_entries.iter().flat_map(CommandLookupEntry::names),
            )?;
            Some(self.called(near)?.name)
        };

        by_synonym(&word).or_else(by_name).or_else(|| {
            let known = self.all_synonyms().flat_map(CommandSynonym::keywords);
            by_synonym(nearest(&word, known)?)
        })
    }

    /// Returns the commands that have a synonym with this word, the most likely one first.
    pub fn meant_by(&self, word: &str) -> Vec<&'static str> {
        let ranked = |synonym: &CommandSynonym| {
            let rank = synonym.keywords().position(|own| is_same_name(own, word))?;
            Some((rank, self.called(synonym.command()?)?.name))
        };

        let mut meant: Vec<_> = self.all_synonyms().filter_map(ranked).collect();
        meant.sort_by_key(|(rank, _)| *rank);
        meant.into_iter().map(|(_, name)| name).collect()
    }

    /// Returns the words for which [`meant_by`](Self::meant_by) finds a command.
    pub fn synonyms_of(&self, name: &str) -> impl Iterator<Item = &'static str> {
        let own = self
            .all_synonyms()
            .filter(move |synonym| synonym.command() == Some(name));
        own.flat_map(CommandSynonym::keywords)
    }

    fn all_synonyms(&self) -> impl Iterator<Item = &'static CommandSynonym> + use<> {
        self.synonyms.iter().chain(SYNONYMS)
    }

    /// Returns a line in our own words.
    pub fn read(&self, typed: &str) -> Result<CanonicalLine, CommandLookupError> {
        let typed = without_preamble(typed.trim());
        let line = |lookup_entry: &CommandLookupEntry, arguments: &str, is_translated| CanonicalLine {
            name: lookup_entry.name,
            arguments: arguments.trim().to_owned(),
            is_translated,
        };

        // No synonym may take a line in which each word can be the user's own, as in `save to disk`.
        let (word, arguments) = command_in(typed);
        if let Some(lookup_entry) = self
            .find(word)
            .ok()
            .filter(|lookup_entry| lookup_entry.takes_text)
        {
            return Ok(line(lookup_entry, arguments, false));
        }

        let tidy = without_punctuation(typed);
        let words: Vec<&str> = tidy.split_whitespace().collect();
        for synonym in self.all_synonyms() {
            let ours = match synonym.read(&words, self.machine_vtable) {
                None => continue,
                Some(SynonymMatch::Line(ours)) => ours,
                Some(SynonymMatch::Unclear(advice)) => return Err(CommandLookupError::Unclear(advice)),
                Some(SynonymMatch::OtherMachine) => {
                    return Err(CommandLookupError::OtherMachine(typed.to_owned()));
                }
            };
            let (name, arguments) = command_in(&ours);
            if let Some(lookup_entry) = self.called(name) {
                return Ok(line(lookup_entry, arguments, true));
            }
        }

        let (word, arguments) = command_in(&tidy);
        Ok(line(self.find(word)?, arguments, false))
    }
}

fn without_preamble(mut line: &str) -> &str {
    for preamble in PREAMBLES {
        // `cfg.x=1` sets a key.
        if command_in(line).0 != "propose" {
            line = line.strip_prefix(preamble).unwrap_or(line).trim_start();
        }
    }
    line
}

/// Removes the end of a sentence or a statement, and the brackets of a call such as `crash(2)`.
fn without_punctuation(line: &str) -> String {
    let bare = line.trim_end_matches([';', '.', '!', ' ']);
    let is_name = |name: &str| name.chars().all(|it| it.is_alphanumeric() || "-_".contains(it));
    match bare.strip_suffix(')').and_then(|call| call.split_once('(')) {
        Some((name, arguments)) if !name.is_empty() && is_name(name) => format!("{name} {arguments}"),
        _ if bare.is_empty() => line.to_owned(),
        _ => bare.to_owned(),
    }
}
