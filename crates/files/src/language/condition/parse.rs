//! Reads a condition.

use std::str::FromStr;

use serde::{Deserialize, Deserializer, Serialize};

use super::fact::{duration, fact, node, words_of};
use super::sign::Sign;
use super::{Claim, Condition, EntryPlace, Fact, SignClaim, Tense, Timing, servers};
use crate::language::Naming;
use crate::notation::scalar::brief;
use crate::types::{LogIndex, NodeId};

/// A text that is not a condition.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "`{}` is not a condition. Examples: S2 leads, a new leader, S2 is down, S2 votes, logs match, entry x=1 \
     committed, x is 1 at S2. Join them with and, or, not. `raft-play grade --words` lists all",
    brief(.0)
)]
pub struct ConditionError(String);

/// The meaning of the number in `entry 3 committed`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Numbers {
    /// After a typed `until`.
    Indices,
    /// In a field of a file, where a released scene can mean the command `3`. The logs decide.
    IndicesOrCommands,
}

/// A condition in a note of a scene. The scene's own names for its servers are known only after all of it is read.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub(crate) enum WrittenCondition {
    Usual(Condition),
    /// A text that is a condition if its unknown words are names of servers.
    Named(String),
}

impl WrittenCondition {
    /// Returns the condition, or `None` if it needs names.
    pub(crate) fn usual(&self) -> Option<Condition> {
        match self {
            Self::Usual(condition) => Some(condition.clone()),
            Self::Named(_) => None,
        }
    }

    /// Returns the condition for servers with these names.
    pub(crate) fn named(&self, names: Naming<'_>) -> Result<Condition, ConditionError> {
        match self {
            Self::Usual(condition) => Ok(condition.clone()),
            Self::Named(text) => Condition::parse_named(text, Numbers::IndicesOrCommands, |word| {
                names.find(word, node(word).is_some())
            }),
        }
    }
}

impl<'de> Deserialize<'de> for WrittenCondition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let with_any_names = || servers::renamed(&text, |_| Some("S1".to_owned())).parse::<Condition>();
        match text.parse() {
            Ok(condition) => Ok(Self::Usual(condition)),
            Err(_) if with_any_names().is_ok() => Ok(Self::Named(text)),
            Err(error) => Err(serde::de::Error::custom(error)),
        }
    }
}

impl FromStr for Condition {
    type Err = ConditionError;

    fn from_str(text: &str) -> Result<Self, ConditionError> {
        Self::parse(text, Numbers::IndicesOrCommands)
    }
}

impl Condition {
    /// Parses the text after a typed `until`. `find` returns the server with a lecturer's own name.
    pub(crate) fn typed(text: &str, find: impl Fn(&str) -> Option<NodeId>) -> Result<Self, ConditionError> {
        Self::parse_named(text, Numbers::Indices, find)
    }

    fn parse_named(
        text: &str,
        numbers: Numbers,
        find: impl Fn(&str) -> Option<NodeId>,
    ) -> Result<Self, ConditionError> {
        let usual = servers::renamed(text, |word| find(word).map(|id| id.to_string()));

        // The error quotes the user's own words.
        Self::parse(&usual, numbers).map_err(|ConditionError(wrong)| {
            let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
            let mut parts = usual.split(" and ").zip(text.split(" and "));
            let typed = parts.find_map(|(renamed, typed)| (renamed == wrong).then_some(typed));
            ConditionError(typed.unwrap_or(&text).to_owned())
        })
    }

    fn parse(text: &str, numbers: Numbers) -> Result<Self, ConditionError> {
        let timed = text
            .rsplit_once(',')
            .and_then(|(claims, rest)| Some((claims, Some(timing(rest)?))));
        let (text, timing) = timed.unwrap_or((text, None));
        let text = text.replace(char::is_whitespace, " ");

        let mut condition = Self {
            alternatives: Vec::new(),
            signs: Vec::new(),
            timing,
        };
        for alternative in text.split(" or ") {
            let mut facts = Vec::new();
            let mut signs = Vec::new();
            for part in alternative.split(" and ").map(str::trim) {
                add_claim(part, numbers, &mut facts, &mut signs)?;
            }
            condition.alternatives.push(facts);
            condition.signs.push(signs);
        }
        Ok(condition)
    }
}

/// Parses one claim, and adds it to the list of its kind.
fn add_claim(
    text: &str,
    numbers: Numbers,
    facts: &mut Vec<Claim>,
    signs: &mut Vec<SignClaim>,
) -> Result<(), ConditionError> {
    let negated = text.strip_prefix("not ").map(str::trim);
    let is_negated = negated.is_some();

    // The words as they were typed come first, because `node 2` can also be a part of a command.
    let typed = negated.unwrap_or(text);
    let compact = servers::in_one_word(typed);
    let tenses = [Tense::FirstTime, Tense::Earlier, Tense::Now];
    let readings = [typed, &compact].map(|words| tenses.map(|tense| (words, tense)));

    for (words, tense) in readings.into_iter().flatten() {
        let Some(present) = words.strip_suffix(tense.ending()) else {
            continue;
        };

        // A fact comes first, so that the texts of the first release keep their meaning.
        let is_meant = |fact: &Fact| numbers == Numbers::IndicesOrCommands || index_in(fact).is_none();
        if let Some(fact) = fact(present).filter(is_meant) {
            let fact = match tense {
                Tense::Now => fact,
                Tense::FirstTime => Fact::FirstTime(Box::new(fact)),
                Tense::Earlier => Fact::Earlier(Box::new(fact)),
            };
            facts.push(Claim { fact, is_negated });
            return Ok(());
        }
        if let Some(sign) = Sign::parse(present) {
            signs.push(SignClaim {
                sign,
                tense,
                is_negated,
            });
            return Ok(());
        }
    }
    Err(ConditionError(text.to_owned()))
}

/// Returns the meaning of a fact about an entry if its command is read as an index.
pub(super) fn index_in(fact: &Fact) -> Option<Sign> {
    let Fact::Entry(command, place) = fact else {
        return None;
    };
    let index = LogIndex::new(command.parse().ok()?);
    match *place {
        EntryPlace::Committed => Some(Sign::Committed(index)),
        EntryPlace::At(id) => Some(Sign::Stores(id, index)),
        EntryPlace::Nowhere => None,
    }
}

fn timing(text: &str) -> Option<Timing> {
    match words_of(text)[..] {
        ["for", count, unit] => duration(count, unit).map(Timing::Lasting),
        ["when", id, "deposes", "the", "leader"] => node(id).map(Timing::DeposedBy),
        _ => None,
    }
}
