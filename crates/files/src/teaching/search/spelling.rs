//! Matches unfinished, shortened and mistyped words to known terms.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use raft_play_syntax::nearest::nearest;

use super::SearchArticle;
use super::terms::{SearchTermCounts, synonyms, term_of};

/// The length from which an unknown term can be short for a word, like `ack` or `config`.
const SHORTENED_FROM: usize = 3;
/// The lengths of words in which a missing letter or a swap is repaired.
const REPAIRED: Range<usize> = 5..16;
/// The length from which a term can have any other mistake. A shorter one resembles too many others.
const MISTYPED_FROM: usize = 8;

/// The words of a question as they were typed. A mistake can keep the stemmer from finding their endings.
pub(super) struct UnstemmedQueryWords {
    by_term: BTreeMap<String, String>,
    /// The word that the user may still be typing.
    last: String,
}

impl UnstemmedQueryWords {
    pub(super) fn of(text: &str) -> Self {
        let text = text.to_lowercase();
        let mut by_term = BTreeMap::new();
        for word in text.split(|letter: char| !letter.is_ascii_alphabetic()) {
            by_term.insert(term_of(word), word.to_owned());
        }

        let last = text.rsplit([' ', '-']).next().unwrap_or_default().to_owned();
        Self { by_term, last }
    }

    /// Returns the terms of the articles that match a term of the question.
    pub(super) fn forms_of(&self, term: &str, articles: &[&SearchArticle]) -> Vec<String> {
        let texts = || articles.iter().flat_map(|article| article.terms());
        if texts().any(|terms| terms.count(term) > 0) {
            return synonyms(term);
        }

        let mut similar = BTreeSet::new();
        let known = texts().flat_map(SearchTermCounts::words);
        similar.extend(known.filter(|word| begin_alike(word, term, 1)));

        let is_last = term == term_of(&self.last);
        let fits = |stem: &&str| {
            if is_last {
                is_begun(stem, &self.last)
            } else {
                term.len() >= SHORTENED_FROM && stem.starts_with(term)
            }
        };
        let completed: Vec<String> = similar.iter().copied().filter(fits).map(str::to_owned).collect();
        if !completed.is_empty() {
            return completed;
        }

        if let Some(meant) = self.by_term.get(term).and_then(|word| repaired(word, &similar)) {
            return synonyms(meant);
        }
        if term.len() < MISTYPED_FROM {
            return Vec::new();
        }

        let close = similar.iter().copied().filter(|word| begin_alike(word, term, 3));
        nearest(term, close).map(synonyms).unwrap_or_default()
    }
}

fn begin_alike(one: &str, other: &str, letters: usize) -> bool {
    one.chars().take(letters).eq(other.chars().take(letters))
}

/// True if typing can go on to a word with this stem. The stem can be shorter: `replicat` has `replic`.
fn is_begun(stem: &str, typed: &str) -> bool {
    match typed.strip_prefix(stem) {
        Some(ending) => stem.len() > 4 && ending.len() <= 4,
        None => stem.starts_with(typed),
    }
}

/// Returns the known term of an ASCII word that lacks a letter, or has two of them swapped.
/// Replacing a letter would change correct words that we merely don't use, such as `forge` to `force`.
fn repaired<'a>(word: &str, known: &BTreeSet<&'a str>) -> Option<&'a str> {
    if !REPAIRED.contains(&word.len()) {
        return None;
    }

    for place in 1..word.len() {
        let (before, after) = word.split_at(place);
        let swapped = format!(
            "{}{}{}{}",
            &before[..place - 1],
            &after[..1],
            &before[place - 1..],
            &after[1..]
        );
        let longer = ('a'..='z').map(|letter| format!("{before}{letter}{after}"));

        for candidate in longer.chain([swapped]) {
            if let Some(term) = known.get(term_of(&candidate).as_str()) {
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
    fn slips_are_repaired_but_other_words_stay() {
        let article = SearchArticle::control("", "force the election of a leader, after a timeout");
        let forms =
            |word: &str| UnstemmedQueryWords::of(&format!("{word}?")).forms_of(&term_of(word), &[&article]);

        for (typed, meant) in [
            ("Elction", "election"),
            ("laeder", "leader"),
            ("timouts", "timeout"),
        ] {
            assert!(forms(typed).contains(&term_of(meant)), "{typed}");
        }
        for other in ["forge", "loader", "léader", "日本"] {
            assert!(forms(other).is_empty(), "{other}");
        }
    }
}
