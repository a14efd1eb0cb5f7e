//! Matches unfinished, shortened and mistyped words to known terms.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_play_syntax::nearest::nearest;

use super::SearchArticle;
use super::terms::{SearchTermCounts, expand_with_synonyms, to_search_term};
use crate::save::scalar::brief;

/// The minimum length of an unknown term that may abbreviate a word, like `ack` or `config`.
const ABBREVIATION_LENGTH_MIN: usize = 3;
/// The length of an ending that a short form can have, as in `configs` or `acked`.
const ENDING_MAX: usize = 2;
/// The lengths of words in which a missing letter or a swap is repaired.
const REPAIRABLE_LENGTHS: Range<usize> = 5..16;
/// The minimum length of a term in which any other typo is corrected. A shorter term resembles too
/// many others.
const FUZZY_MATCH_LENGTH_MIN: usize = 8;

/// The known terms for a word of a question.
pub(super) enum WordMatch {
    /// The word is known, or is the beginning of known ones.
    Terms(Vec<String>),
    /// The word is probably a misspelling of this term.
    Corrected(String),
    Unknown,
}

impl WordMatch {
    /// Returns the terms to search for in place of the word.
    pub(super) fn into_terms(self) -> Vec<String> {
        match self {
            Self::Terms(terms) => terms,
            Self::Corrected(term) => expand_with_synonyms(&term),
            Self::Unknown => Vec::new(),
        }
    }
}

/// Tells the user which words of a question were corrected, and which occur in no article. Returns
/// `None` if there are no such words.
///
/// Returns e.g. `Searched for “leader” instead of “laeder”. Nothing mentions “zebra”.`
pub fn format_spelling_notice(question: &str, articles: &[&SearchArticle]) -> Option<String> {
    let typed_words = UnstemmedQueryWords::from_question(question);
    let mut sentences = Vec::new();
    let mut unknown_words = Vec::new();

    for term in SearchTermCounts::from_text(question).words() {
        // Numbers and words in other scripts have no entry.
        let Some(typed_word) = typed_words.word_by_term.get(term) else {
            continue;
        };
        match typed_words.match_term(term, articles) {
            WordMatch::Terms(_) => {}
            WordMatch::Corrected(corrected_term) => {
                let correction =
                    find_word_for_term(&corrected_term, typed_word, articles).unwrap_or(corrected_term);
                sentences.push(format!("Searched for “{correction}” instead of “{typed_word}”."));
            }
            WordMatch::Unknown => unknown_words.push(format!("“{}”", brief(typed_word))),
        }
    }

    if !unknown_words.is_empty() {
        sentences.push(format!("Nothing mentions {}.", unknown_words.join(" or ")));
    }
    if sentences.is_empty() {
        return None;
    }
    Some(sentences.join(" "))
}

/// Returns a real word to show for `term`, which is only a stem, e.g. `election` for `elect`.
///
/// Of the articles' words with that stem, picks the one most like `typed_word`, or else the first
/// in alphabetical order.
fn find_word_for_term(term: &str, typed_word: &str, articles: &[&SearchArticle]) -> Option<String> {
    let titles = articles.iter().map(|article| &article.title);
    let passages = articles.iter().flat_map(|article| &article.passages);
    let texts = titles.chain(passages.flat_map(|passage| &passage.sentences));

    let words_with_stem: BTreeSet<String> = texts
        .flat_map(|text| split_into_ascii_words(text))
        .map(str::to_lowercase)
        .filter(|word| have_same_prefix(word, term, 2) && to_search_term(word) == term)
        .collect();

    match nearest(typed_word, words_with_stem.iter().map(String::as_str)) {
        Some(closest_word) => Some(closest_word.to_owned()),
        None => words_with_stem.first().cloned(),
    }
}

/// Splits `text` at each character that is not an ASCII letter. Some pieces may be empty.
fn split_into_ascii_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_ascii_alphabetic())
}

/// The words of a question in lower case, but not stemmed. A typo can keep the stemmer from finding
/// a word's ending, so corrections need the typed word.
pub(super) struct UnstemmedQueryWords {
    word_by_term: BTreeMap<String, String>,
    /// The word that the user may still be typing.
    last_word: String,
}

impl UnstemmedQueryWords {
    pub(super) fn from_question(question: &str) -> Self {
        let question = question.to_lowercase();
        let mut word_by_term = BTreeMap::new();
        for word in split_into_ascii_words(&question) {
            word_by_term.insert(to_search_term(word), word.to_owned());
        }

        let last_word = question.rsplit([' ', '-']).next().unwrap_or_default().to_owned();
        Self {
            word_by_term,
            last_word,
        }
    }

    /// Finds the terms in `articles` that a term of the question stands for. Tries an exact match,
    /// then completions, then the correction of a typo.
    pub(super) fn match_term(&self, term: &str, articles: &[&SearchArticle]) -> WordMatch {
        let all_term_counts = || articles.iter().flat_map(|article| article.all_term_counts());
        if all_term_counts().any(|counts| counts.count(term) > 0) {
            return WordMatch::Terms(expand_with_synonyms(term));
        }

        // Assume that the first letter is right.
        let candidate_terms: BTreeSet<&str> = all_term_counts()
            .flat_map(SearchTermCounts::words)
            .filter(|candidate| have_same_prefix(candidate, term, 1))
            .collect();

        let completions = self.find_completions(term, &candidate_terms);
        if !completions.is_empty() {
            return WordMatch::Terms(completions);
        }

        match self.find_correction(term, &candidate_terms) {
            Some(corrected_term) => WordMatch::Corrected(corrected_term.to_owned()),
            None => WordMatch::Unknown,
        }
    }

    /// Returns the candidates that `term` may be the beginning of. That requires the question's
    /// last word, which may be unfinished, or an abbreviation such as `config`.
    fn find_completions(&self, term: &str, candidate_terms: &BTreeSet<&str>) -> Vec<String> {
        let is_last_word = term == to_search_term(&self.last_word);

        // A stem is no abbreviation if the stemmer has removed a long ending. `acks` abbreviates
        // `acknowledgements`, but the stem of `witness` doesn't abbreviate `within`.
        let typed_word = self.word_by_term.get(term).map_or(term, String::as_str);
        let is_abbreviation =
            term.len() >= ABBREVIATION_LENGTH_MIN && typed_word.len() <= term.len() + ENDING_MAX;

        let mut completions = Vec::new();
        for &candidate in candidate_terms {
            let is_completion = if is_last_word {
                can_complete_to_stem(&self.last_word, candidate)
            } else {
                is_abbreviation && candidate.starts_with(term)
            };
            if is_completion {
                completions.push(candidate.to_owned());
            }
        }
        completions
    }

    /// Returns the candidate that `term` is probably a misspelling of, e.g. `leader` for `laeder`.
    fn find_correction<'a>(&self, term: &str, candidate_terms: &BTreeSet<&'a str>) -> Option<&'a str> {
        if let Some(typed_word) = self.word_by_term.get(term)
            && let Some(repaired_term) = repair_missing_or_swapped_letter(typed_word, candidate_terms)
        {
            return Some(repaired_term);
        }

        // Other typos are only corrected in long terms, and not in the first three letters.
        if term.len() < FUZZY_MATCH_LENGTH_MIN {
            return None;
        }
        let close_terms = candidate_terms
            .iter()
            .copied()
            .filter(|candidate| have_same_prefix(candidate, term, 3));
        nearest(term, close_terms)
    }
}

/// Returns true if the first `char_count` characters of both words are equal.
fn have_same_prefix(left: &str, right: &str, char_count: usize) -> bool {
    left.chars().take(char_count).eq(right.chars().take(char_count))
}

/// Returns true if more typing can turn `unfinished_word` into a word with this `stem`.
fn can_complete_to_stem(unfinished_word: &str, stem: &str) -> bool {
    match unfinished_word.strip_prefix(stem) {
        // The user has typed past the stem, as with `replicat` and `replic`. That only counts for a
        // long stem and a short ending.
        Some(ending) => stem.len() > 4 && ending.len() <= 4,
        None => stem.starts_with(unfinished_word),
    }
}

/// Returns the known term for an ASCII word that lacks a letter, like `elction`, or has two
/// neighbours swapped, like `laeder`.
///
/// Never replaces a letter. That would change correct words that our texts merely don't use, such
/// as `forge` to `force`.
fn repair_missing_or_swapped_letter<'a>(word: &str, known_terms: &BTreeSet<&'a str>) -> Option<&'a str> {
    if !REPAIRABLE_LENGTHS.contains(&word.len()) {
        return None;
    }

    for offset in 1..word.len() {
        // Try each letter at this offset, and then swap the two letters around it.
        let (before, after) = word.split_at(offset);
        let with_inserted_letter = ('a'..='z').map(|letter| format!("{before}{letter}{after}"));

        let (head, left_letter) = before.split_at(offset - 1);
        let (right_letter, tail) = after.split_at(1);
        let with_swapped_letters = format!("{head}{right_letter}{left_letter}{tail}");

        for repaired_word in with_inserted_letter.chain([with_swapped_letters]) {
            // The stem must be more than half of the word. Otherwise the stemmer could turn
            // nonsense into a known term: `witness`, `waitness`, `wait`.
            if let Some(term) = known_terms.get(to_search_term(&repaired_word).as_str())
                && 2 * term.len() > repaired_word.len()
            {
                return Some(term);
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corrects_typos_but_not_unrelated_words() {
        let article =
            SearchArticle::for_key_or_command("", "force the election of a leader, after a timeout");
        let find_matching_terms = |word: &str| {
            UnstemmedQueryWords::from_question(&format!("{word}?"))
                .match_term(&to_search_term(word), &[&article])
                .into_terms()
        };

        for (typed, meant) in [
            ("Elction", "election"),
            ("laeder", "leader"),
            ("timouts", "timeout"),
        ] {
            assert!(
                find_matching_terms(typed).contains(&to_search_term(meant)),
                "{typed}"
            );
        }
        for other in ["forge", "loader", "léader", "日本"] {
            assert!(find_matching_terms(other).is_empty(), "{other}");
        }
    }
}
