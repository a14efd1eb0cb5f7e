//! Reads a condition.

use std::str::FromStr;

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_syntax::nearest::nearest;
use serde::{Deserialize, Deserializer, Serialize};

use super::fact::{duration, fact, node, words_of};
use super::predicate::ClusterPredicate;
use super::{Claim, ClaimTense, Condition, ConditionClaim, ConditionTiming, EntryPlace, Fact, servers};
use crate::language::ServerNameResolver;
use crate::notation::scalar::brief;

/// A text that is not a condition.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{}` is not a condition. {advice}", brief(.text))]
pub struct ConditionError {
    text: String,
    advice: String,
}

const EXAMPLES: &str = "Examples: S2 leads, a new leader, S2 is down, S2 votes, logs match, entry x=1 committed, x is \
                        1 at S2. Join them with and, or, not. `raft-play grade --words` lists all";
/// The words of conditions that are long enough for a typo.
const WORDS: &str = "accepts candidate candidates catches commit committed down earlier entry everywhere follower \
                     frozen index leader leaders leads logs match matches nowhere refuses snapshot term violation \
                     voters votes";
/// A longer claim gets no suggestion, so that an error is quick.
const WORDS_MAX: usize = 12;

impl ConditionError {
    /// Returns the error for a claim.
    fn of(claim: &str) -> Self {
        let words: Vec<&str> = claim.split_whitespace().take(WORDS_MAX).collect();
        let is_claim = |text: &String| {
            add_claim(
                text,
                EntryNumberMeaning::Indices,
                &mut Vec::new(),
                &mut Vec::new(),
            )
        };
        let corrected = (0..words.len()).filter_map(|place| {
            let mut words = words.clone();
            words[place] = nearest(words[place], WORDS.split_whitespace())?;
            Some(words.join(" "))
        });

        let advice = if claim.contains(['(', ')']) {
            "It can't have brackets: `and` comes before `or`".to_owned()
        } else if let Some(meant) = { corrected }.find(is_claim) {
            format!("Did you mean `{}`?", brief(&meant))
        } else {
            EXAMPLES.to_owned()
        };
        let text = claim.to_owned();
        Self { text, advice }
    }
}

/// The meaning of the number in `entry 3 committed`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EntryNumberMeaning {
    /// After a typed `until`.
    Indices,
    /// In a field of a file, where a released scene can mean the command `3`.
    IndicesOrCommands,
}

/// A condition in a note of a scene. The scene's own names for its servers are known only after all of it is read.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub(crate) enum WrittenCondition {
    /// It is about to be written.
    Usual(Condition),
    /// It was read. It is a condition, if its unknown words are names of servers.
    Text(String),
}

impl WrittenCondition {
    /// Returns the condition, or `None` if it needs names.
    pub(crate) fn usual(&self) -> Option<Condition> {
        self.named(ServerNameResolver::usual()).ok()
    }

    /// Returns the condition for servers with these names.
    pub(crate) fn named(&self, names: ServerNameResolver<'_>) -> Result<Condition, ConditionError> {
        match self {
            Self::Usual(condition) => Ok(condition.clone()),
            Self::Text(text) => Condition::parse_named(text, EntryNumberMeaning::IndicesOrCommands, |word| {
                names.find(word, node(word).is_some())
            }),
        }
    }
}

impl<'de> Deserialize<'de> for WrittenCondition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        match text.parse::<Condition>() {
            Err(error) if !is_with_any_names(&text) => Err(serde::de::Error::custom(error)),
            Ok(_) | Err(_) => Ok(Self::Text(text)),
        }
    }
}

/// True if a text is a condition for servers with the right names.
fn is_with_any_names(text: &str) -> bool {
    let usual = servers::renamed(text, |_| Some("S1".to_owned()));
    usual.parse::<Condition>().is_ok()
}

impl FromStr for Condition {
    type Err = ConditionError;

    fn from_str(text: &str) -> Result<Self, ConditionError> {
        Self::parse(text, EntryNumberMeaning::IndicesOrCommands)
    }
}

impl Condition {
    /// Parses the text after a typed `until`. `find` returns the server with a lecturer's own name.
    pub(crate) fn typed(text: &str, find: impl Fn(&str) -> Option<NodeId>) -> Result<Self, ConditionError> {
        Self::parse_named(text, EntryNumberMeaning::Indices, find)
    }

    fn parse_named(
        text: &str,
        meaning: EntryNumberMeaning,
        find: impl Fn(&str) -> Option<NodeId>,
    ) -> Result<Self, ConditionError> {
        let mut unknown = None;
        let usual = servers::renamed(text, |word| {
            let own = find(word);
            if own.is_none() && node(word).is_none() {
                unknown.get_or_insert_with(|| word.to_owned());
            }
            own.map(|id| id.to_string())
        });

        // Without a name, the blanks within a command stay as they are.
        let typed: Vec<&str> = text.split_whitespace().collect();
        let renamed: Vec<&str> = usual.split_whitespace().collect();
        let text = if renamed == typed { text } else { &usual };

        Self::parse(text, meaning).map_err(|mut error| {
            if let Some(word) = unknown.filter(|_| is_with_any_names(text)) {
                error.advice = format!("No server is called `{}`", brief(&word));
            }

            // The error quotes the user's own words. Each of them was replaced by one word.
            let wrong: Vec<&str> = error.text.split_whitespace().take(WORDS_MAX).collect();
            let place = (0..renamed.len()).find(|place| renamed[*place..].starts_with(&wrong));
            if let Some(words) = place.and_then(|place| typed.get(place..place + wrong.len())) {
                error.text = words.join(" ");
            }
            error
        })
    }

    fn parse(text: &str, meaning: EntryNumberMeaning) -> Result<Self, ConditionError> {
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
                if !add_claim(part, meaning, &mut facts, &mut signs) {
                    return Err(ConditionError::of(part));
                }
            }
            condition.alternatives.push(facts);
            condition.signs.push(signs);
        }
        Ok(condition)
    }
}

/// Parses one claim, and adds it to the list of its kind. Returns false if the text is no claim.
fn add_claim(
    text: &str,
    meaning: EntryNumberMeaning,
    facts: &mut Vec<Claim>,
    signs: &mut Vec<ConditionClaim>,
) -> bool {
    let negated = text.strip_prefix("not ").map(str::trim);
    let is_negated = negated.is_some();

    // The words as they were typed come first, because `node 2` can also be a part of a command.
    let typed = negated.unwrap_or(text);
    let compact = servers::in_one_word(typed);
    let tenses = [ClaimTense::FirstTime, ClaimTense::Earlier, ClaimTense::Now];
    let readings = [typed, &compact].map(|words| tenses.map(|tense| (words, tense)));

    for (words, tense) in readings.into_iter().flatten() {
        let Some(present) = words.strip_suffix(tense.ending()) else {
            continue;
        };

        // A fact comes first, so that the texts of the first release keep their meaning.
        let is_meant =
            |fact: &Fact| meaning == EntryNumberMeaning::IndicesOrCommands || index_in(fact).is_none();
        if let Some(fact) = fact(present).filter(is_meant) {
            let fact = match tense {
                ClaimTense::Now => fact,
                ClaimTense::FirstTime => Fact::FirstTime(Box::new(fact)),
                ClaimTense::Earlier => Fact::Earlier(Box::new(fact)),
            };
            facts.push(Claim { fact, is_negated });
            return true;
        }
        if let Some(predicate) = ClusterPredicate::parse(present) {
            signs.push(ConditionClaim {
                predicate,
                tense,
                is_negated,
            });
            return true;
        }
    }
    false
}

/// Returns the meaning of a fact about an entry if its command is read as an index.
pub(super) fn index_in(fact: &Fact) -> Option<ClusterPredicate> {
    let Fact::Entry(command, place) = fact else {
        return None;
    };
    let index = LogIndex::new(command.parse().ok()?);
    match *place {
        EntryPlace::Committed => Some(ClusterPredicate::Committed(index)),
        EntryPlace::At(id) => Some(ClusterPredicate::Stores(id, index)),
        EntryPlace::Nowhere => None,
    }
}

fn timing(text: &str) -> Option<ConditionTiming> {
    match words_of(text)[..] {
        ["for", count, unit] => duration(count, unit).map(ConditionTiming::Lasting),
        ["when", id, "deposes", "the", "leader"] => node(id).map(ConditionTiming::DeposedBy),
        _ => None,
    }
}
