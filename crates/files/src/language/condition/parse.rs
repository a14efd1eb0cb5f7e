//! Parses conditions, and suggests corrections for invalid ones.

use std::str::FromStr;

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_syntax::nearest::nearest;
use serde::{Deserialize, Deserializer, Serialize};

use super::fact::{parse_duration, parse_fact, parse_fixed_server, split_words};
use super::predicate::ClusterPredicate;
use super::{Claim, ClaimTense, Condition, ConditionTiming, EntryPlace, Fact, PredicateClaim, servers};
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
/// The keywords that are long enough to be suggested for a typo.
const KEYWORDS: &str = "accepts candidate candidates catches commit committed down earlier entry everywhere follower \
                        frozen index leader leaders leads logs match matches nowhere refuses snapshot term violation \
                        voters votes";
/// A longer claim gets no suggestion, so that an error is quick.
const WORDS_MAX: usize = 12;

impl ConditionError {
    /// Creates the error for an invalid claim, with advice such as ``Did you mean `S1 leads`?``.
    fn for_invalid_claim(claim: &str) -> Self {
        let advice = if claim.contains(['(', ')']) {
            "It can't have brackets: `and` comes before `or`".to_owned()
        } else if let Some(correction) = correct_typo(claim) {
            format!("Did you mean `{}`?", brief(&correction))
        } else {
            EXAMPLES.to_owned()
        };
        let text = claim.to_owned();
        Self { text, advice }
    }
}

/// Tries to make a claim valid by replacing one word with a similar keyword. Returns e.g.
/// `S1 leads` for `S1 laeds`.
fn correct_typo(claim: &str) -> Option<String> {
    let words: Vec<&str> = claim.split_whitespace().take(WORDS_MAX).collect();
    for (position, word) in words.iter().enumerate() {
        let Some(keyword) = nearest(word, KEYWORDS.split_whitespace()) else {
            continue;
        };

        let mut corrected_words = words.clone();
        corrected_words[position] = keyword;
        let correction = corrected_words.join(" ");
        if parse_claim(&correction, EntryNumberMeaning::Indices).is_some() {
            return Some(correction);
        }
    }
    None
}

/// The meaning of the number in `entry 3 committed`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EntryNumberMeaning {
    /// After a typed `until`.
    Indices,
    /// In a field of a file, where a released scene can mean the command `3`.
    IndicesOrCommands,
}

/// A condition in a file, e.g. in a note of a scene. It can use custom server names, which are
/// known only after the whole file is read.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(untagged)]
pub(crate) enum WrittenCondition {
    /// A parsed condition that is about to be serialized.
    Usual(Condition),
    /// Deserialized text. It is a valid condition if its unknown words are server names.
    Text(String),
}

impl WrittenCondition {
    /// Returns the condition, or `None` if it uses custom server names.
    pub(crate) fn resolve_with_usual_names(&self) -> Option<Condition> {
        self.resolve_with_names(ServerNameResolver::without_custom_names())
            .ok()
    }

    /// Fails for a usual name whose server is shown under another number, as `S3` among `S0` to `S2`.
    pub(crate) fn reject_misleading_names(
        &self,
        names: ServerNameResolver<'_>,
    ) -> Result<(), ConditionError> {
        let Self::Text(text) = self else {
            return Ok(());
        };

        let mut misleading_name = None;
        servers::rename_servers(text, |word| {
            if let Some(id) = parse_fixed_server(word)
                && names.find_by_custom_name(word, true).is_none()
                && names.is_misleading_default_name(word, id)
            {
                misleading_name.get_or_insert_with(|| word.to_owned());
            }
            None
        });
        match misleading_name {
            Some(name) => Err(ConditionError {
                text: text.clone(),
                advice: format!("No server is called `{}`", brief(&name)),
            }),
            None => Ok(()),
        }
    }

    /// Returns the condition, with its server names resolved by `names`.
    pub(crate) fn resolve_with_names(
        &self,
        names: ServerNameResolver<'_>,
    ) -> Result<Condition, ConditionError> {
        match self {
            Self::Usual(condition) => Ok(condition.clone()),
            Self::Text(text) => {
                let find_server = |word: &str| {
                    let is_usual_name = parse_fixed_server(word).is_some();
                    names.find_by_custom_name(word, is_usual_name)
                };
                Condition::parse_with_custom_names(text, EntryNumberMeaning::IndicesOrCommands, find_server)
            }
        }
    }
}

impl<'de> Deserialize<'de> for WrittenCondition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;

        // The custom names aren't known yet, so only report errors that no name could fix.
        if let Err(error) = text.parse::<Condition>()
            && !is_valid_ignoring_server_names(&text)
        {
            return Err(serde::de::Error::custom(error));
        }
        Ok(Self::Text(text))
    }
}

/// True if the text parses once each server in it is replaced by `S1`, as `Bob leads` does.
fn is_valid_ignoring_server_names(text: &str) -> bool {
    let with_placeholders = servers::rename_servers(text, |_| Some("S1".to_owned()));
    with_placeholders.parse::<Condition>().is_ok()
}

impl FromStr for Condition {
    type Err = ConditionError;

    fn from_str(text: &str) -> Result<Self, ConditionError> {
        Self::parse(text, EntryNumberMeaning::IndicesOrCommands)
    }
}

impl Condition {
    /// Parses the text after a typed `until`, e.g. `Bob leads and logs match`. `find_server` looks
    /// up a custom server name.
    pub(crate) fn parse_typed(
        text: &str,
        find_server: impl Fn(&str) -> Option<NodeId>,
    ) -> Result<Self, ConditionError> {
        Self::parse_with_custom_names(text, EntryNumberMeaning::Indices, find_server)
    }

    /// Parses a condition that can use custom server names, e.g. `Bob leads`.
    fn parse_with_custom_names(
        text: &str,
        number_meaning: EntryNumberMeaning,
        find_server: impl Fn(&str) -> Option<NodeId>,
    ) -> Result<Self, ConditionError> {
        // Replace custom names with usual ones: `Bob leads` becomes `S2 leads`.
        let mut first_unknown_name = None;
        let renamed_text = servers::rename_servers(text, |name| {
            let server = find_server(name);
            if server.is_none() && parse_fixed_server(name).is_none() {
                first_unknown_name.get_or_insert_with(|| name.to_owned());
            }
            server.map(|id| id.to_string())
        });

        // Renaming collapses whitespace. If no name was replaced, parse the original text, so that
        // the spaces within a command are preserved.
        let original_words: Vec<&str> = text.split_whitespace().collect();
        let renamed_words: Vec<&str> = renamed_text.split_whitespace().collect();
        let text = if renamed_words == original_words {
            text
        } else {
            &renamed_text
        };

        Self::parse(text, number_meaning).map_err(|mut error| {
            if let Some(name) = first_unknown_name
                && is_valid_ignoring_server_names(text)
            {
                error.advice = format!("No server is called `{}`", brief(&name));
            }
            if let Some(claim) = find_original_claim(&error.text, &renamed_words, &original_words) {
                error.text = claim;
            }
            error
        })
    }

    /// Parses a condition with usual server names, e.g. `S1 is up and S2 leads or term 3, for 2 s`.
    fn parse(text: &str, number_meaning: EntryNumberMeaning) -> Result<Self, ConditionError> {
        let (claims_text, timing) = split_off_timing(text);
        let claims_text = claims_text.replace(char::is_whitespace, " ");

        let mut condition = Self {
            alternatives: Vec::new(),
            predicate_claims: Vec::new(),
            timing,
        };
        for alternative in claims_text.split(" or ") {
            let mut fact_claims = Vec::new();
            let mut predicate_claims = Vec::new();
            for claim_text in alternative.split(" and ").map(str::trim) {
                match parse_claim(claim_text, number_meaning) {
                    Some(ParsedClaim::Fact(claim)) => fact_claims.push(claim),
                    Some(ParsedClaim::Predicate(claim)) => predicate_claims.push(claim),
                    None => return Err(ConditionError::for_invalid_claim(claim_text)),
                }
            }
            condition.alternatives.push(fact_claims);
            condition.predicate_claims.push(predicate_claims);
        }
        Ok(condition)
    }
}

/// Returns a claim as the user wrote it before its servers were renamed, so that an error can quote
/// `Bob leads term x` instead of `S2 leads term x`.
fn find_original_claim(
    renamed_claim: &str,
    renamed_words: &[&str],
    original_words: &[&str],
) -> Option<String> {
    let claim_words: Vec<&str> = renamed_claim.split_whitespace().take(WORDS_MAX).collect();
    let start = (0..renamed_words.len()).find(|start| renamed_words[*start..].starts_with(&claim_words))?;

    // Renaming replaces one word with one word, so the positions are the same in both lists.
    let original_claim_words = original_words.get(start..start + claim_words.len())?;
    Some(original_claim_words.join(" "))
}

/// A claim of either kind. A [`Condition`] stores the two kinds in separate lists.
enum ParsedClaim {
    Fact(Claim),
    Predicate(PredicateClaim),
}

/// Parses one claim with its optional `not` and tense, e.g. `not S2 leads earlier`.
fn parse_claim(text: &str, number_meaning: EntryNumberMeaning) -> Option<ParsedClaim> {
    let (text, is_negated) = match text.strip_prefix("not ") {
        Some(rest) => (rest.trim(), true),
        None => (text, false),
    };

    // Try the text as it was typed first, because `node 2` can also be part of a command.
    let joined_text = servers::join_two_word_server_names(text);
    for spelling in [text, &joined_text] {
        // `Now` comes last, because its empty suffix always matches.
        for tense in [ClaimTense::FirstTime, ClaimTense::Earlier, ClaimTense::Now] {
            if let Some(statement) = spelling.strip_suffix(tense.suffix())
                && let Some(claim) = parse_fact_or_predicate(statement, tense, is_negated, number_meaning)
            {
                return Some(claim);
            }
        }
    }
    None
}

/// Parses a statement such as `S2 leads` into a claim with the given tense and negation.
fn parse_fact_or_predicate(
    statement: &str,
    tense: ClaimTense,
    is_negated: bool,
    number_meaning: EntryNumberMeaning,
) -> Option<ParsedClaim> {
    // Facts take precedence, so that conditions in released files keep their meaning. The exception
    // is `entry 3 committed` if its number must be an index.
    if let Some(fact) = parse_fact(statement) {
        let must_be_index =
            number_meaning == EntryNumberMeaning::Indices && to_index_predicate(&fact).is_some();
        if !must_be_index {
            let fact = match tense {
                ClaimTense::Now => fact,
                ClaimTense::FirstTime => Fact::FirstTime(Box::new(fact)),
                ClaimTense::Earlier => Fact::Earlier(Box::new(fact)),
            };
            return Some(ParsedClaim::Fact(Claim { fact, is_negated }));
        }
    }

    let predicate = ClusterPredicate::parse(statement)?;
    Some(ParsedClaim::Predicate(PredicateClaim {
        predicate,
        tense,
        is_negated,
    }))
}

/// Reinterprets the command of an entry fact as a log index: `entry 3 committed` becomes
/// `index 3 committed`. Returns `None` if the fact has no such reading.
pub(super) fn to_index_predicate(fact: &Fact) -> Option<ClusterPredicate> {
    let Fact::Entry(command, place) = fact else {
        return None;
    };
    let index = LogIndex::new(command.parse().ok()?);
    match *place {
        EntryPlace::Committed => Some(ClusterPredicate::IndexCommitted(index)),
        EntryPlace::At(id) => Some(ClusterPredicate::StoresIndex(id, index)),
        EntryPlace::Nowhere => None,
    }
}

/// Splits `logs match, for 2 s` into the text of the claims and the timing. Any other comma, as in
/// `voters 1,2`, belongs to the claims.
fn split_off_timing(text: &str) -> (&str, Option<ConditionTiming>) {
    if let Some((claims_text, timing_text)) = text.rsplit_once(',')
        && let Some(timing) = parse_timing(timing_text)
    {
        return (claims_text, Some(timing));
    }
    (text, None)
}

/// Parses `for 2 s` or `when S4 deposes the leader`.
fn parse_timing(text: &str) -> Option<ConditionTiming> {
    match split_words(text)[..] {
        ["for", ref time @ ..] => parse_duration(time).map(ConditionTiming::Lasting),
        ["when", id, "deposes", "the", "leader"] => parse_fixed_server(id).map(ConditionTiming::DeposedBy),
        _ => None,
    }
}
