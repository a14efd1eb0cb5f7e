//! Splits a text into the terms that count in a search.
//!
//! A term is the stem of a word, or of two neighbours that are written as one word. So `matchIndex`,
//! `match index` and `matchindex` share a term, and so do `no-op` and `noop`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use rust_stemmers::{Algorithm, Stemmer};

use super::{GlossaryEntry, glossary};

/// Words that say nothing about the subject of a question. Rarity can't tell that, because our texts hardly
/// use the words with which people ask.
const FILLERS: &str = "\
    a about actually algorithm already also am an and another any anything are aren around as at b be \
    because been being between both but by c can cannot case come comes concept could couldn d deal deals \
    did didn difference do does doesn doing don done during e each either ensure ensures etc even ever \
    exactly except explain for from g get gets give gives goes had handle handles happen happens has have \
    having how however i if in instead into is isn it its just like ll m make makes may me mean meaning \
    means meant might much must my need needed needs no none not occur occurs of on or other our over \
    paper please possible protocol purpose question quite raft re really s said say says section should \
    shouldn since so some something still such sure t than that the their them then there these they this \
    those to too up us use used uses using ve very was way we well were what when where whether which \
    while who why will with work works would wouldn you your";

/// How often each term occurs in a text.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct SearchTermCounts {
    /// The stems of single words.
    words: BTreeMap<String, usize>,
    /// The stems of neighbouring words that are joined into one, such as `matchindex`.
    pairs: BTreeMap<String, usize>,
}

impl SearchTermCounts {
    /// Counts the terms in `text`. `the match index` has the words `match` and `index`, and the
    /// pair `matchindex`.
    pub(super) fn from_text(text: &str) -> Self {
        let mut counts = Self::default();
        counts.add_text(text);

        // Every text is about Raft, so that word counts only if it is the whole subject.
        if counts.words.is_empty() && text.to_lowercase().contains("raft") {
            increment_stem_count(&mut counts.words, "raft");
        }
        counts
    }

    /// Adds the words and pairs in `text` to the counts. Filler words are skipped.
    pub(super) fn add_text(&mut self, text: &str) {
        let text = rewrite_references_as_words(text);
        let is_separator = |character: char| !character.is_alphanumeric() && !"-_".contains(character);
        let mut previous_word: Option<String> = None;

        for compound in text.split(is_separator) {
            let words = split_compound_word(compound);

            // Punctuation leaves an empty piece, and no pair reaches across it.
            if words.is_empty() {
                previous_word = None;
                continue;
            }

            // The loop below joins two ordinary words. It would miss a longer compound such as
            // `prevLogIndex`, or one with a filler word such as `no-op`.
            let is_pair_with_filler = words.len() == 2 && words.iter().any(|word| is_filler_word(word));
            if words.len() > 2 || is_pair_with_filler {
                increment_stem_count(&mut self.pairs, &words.concat());
            }

            for word in words {
                if is_filler_word(&word) {
                    previous_word = None;
                    continue;
                }

                increment_stem_count(&mut self.words, &word);
                if let Some(first_word) = previous_word {
                    increment_stem_count(&mut self.pairs, &(first_word + &word));
                }
                previous_word = Some(word);
            }
        }
    }

    /// Returns the distinct terms of single words, in alphabetical order.
    pub(super) fn words(&self) -> impl ExactSizeIterator<Item = &str> {
        self.words.keys().map(String::as_str)
    }

    /// Returns the distinct terms of joined words, in alphabetical order.
    pub(super) fn pairs(&self) -> impl Iterator<Item = &str> {
        self.pairs.keys().map(String::as_str)
    }

    /// Returns how often `term` occurs, as a single word or as a pair.
    pub(super) fn count(&self, term: &str) -> usize {
        self.words.get(term).unwrap_or(&0) + self.pairs.get(term).unwrap_or(&0)
    }
}

/// Rewrites each reference to the paper as one word: `§2` as `§section2`, `4.2.2` as `section4x2x2`,
/// and `Figure 2` as `Figure figure2x`. Otherwise its digits would match the number in `2 nodes`.
fn rewrite_references_as_words(text: &str) -> String {
    let mut rewritten = String::new();
    let mut rest = text;
    while let Some(start) = rest.find(|character: char| character.is_ascii_digit()) {
        let (before, from_number) = rest.split_at(start);
        let after_digits =
            from_number.trim_start_matches(|character: char| character == '.' || character.is_ascii_digit());
        let number = from_number[..from_number.len() - after_digits.len()].trim_end_matches('.');
        rest = &from_number[number.len()..];
        rewritten += before;

        // The digits of `S1` and `1.5s` belong to a word.
        let is_in_word = before.ends_with(char::is_alphabetic) || rest.starts_with(char::is_alphabetic);
        let previous_word = before.trim_end().to_lowercase();
        if is_in_word {
            rewritten += number;
        } else if number.contains('.') || previous_word.ends_with('§') {
            rewritten.extend(["section", &number.replace('.', "x")]);
        } else if previous_word.ends_with("figure") {
            rewritten.extend(["figure", number, "x"]);
        } else {
            rewritten += number;
        }
    }
    rewritten + rest
}

fn increment_stem_count(counts: &mut BTreeMap<String, usize>, word: &str) {
    *counts.entry(stem_word(word)).or_default() += 1;
}

/// Splits a compound such as `prevLogIndex`, `match_index` or `up-to-date` into lowercase words.
fn split_compound_word(compound: &str) -> Vec<String> {
    // Turn camel case into hyphens: `prevLogIndex` becomes `prev-log-index`.
    let mut hyphenated = String::new();
    let mut follows_lowercase = false;
    for character in compound.chars() {
        if follows_lowercase && character.is_uppercase() {
            hyphenated.push('-');
        }
        hyphenated.extend(character.to_lowercase());
        follows_lowercase = character.is_lowercase();
    }

    let words = hyphenated.split(['-', '_']).filter(|word| !word.is_empty());
    words.map(str::to_owned).collect()
}

fn is_filler_word(word: &str) -> bool {
    static FILLER_SET: LazyLock<BTreeSet<&str>> = LazyLock::new(|| FILLERS.split(' ').collect());
    FILLER_SET.contains(word)
}

/// Returns the stem of a lowercase word, e.g. `elect` for `elections`, or `send` for `sent`.
fn stem_word(word: &str) -> String {
    // The stemmer knows neither irregular forms, nor plurals of words without a vowel.
    let regular_form = match word {
        "dead" => "die",
        "failure" | "failures" => "fail",
        "forgot" | "forgotten" => "forget",
        "froze" | "frozen" => "freeze",
        "heard" => "hear",
        "kept" => "keep",
        "longest" => "longer",
        "lost" => "lose",
        "older" => "old",
        "recovery" => "recover",
        "rpcs" => "rpc",
        "sent" => "send",
        "wrote" | "written" => "write",
        word => word,
    };
    Stemmer::create(Algorithm::English)
        .stem(regular_form)
        .into_owned()
}

/// Returns the single term for a word or a whole name, e.g. `matchindex` for `Match Index`.
pub(super) fn to_search_term(name: &str) -> String {
    stem_word(&name.to_lowercase().replace([' ', '-'], ""))
}

/// Returns `term` and the terms that share its glossary entry, e.g. `leader` and `master`.
pub(super) fn expand_with_synonyms(term: &str) -> Vec<String> {
    static SYNONYM_GROUPS: LazyLock<Vec<Vec<String>>> = LazyLock::new(|| {
        let to_terms = |entry: &GlossaryEntry| entry.names.iter().map(|name| to_search_term(name)).collect();
        glossary().iter().map(to_terms).collect()
    });

    for group in SYNONYM_GROUPS.iter() {
        if group.iter().any(|synonym| synonym == term) {
            return group.clone();
        }
    }
    vec![term.to_owned()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn number_in_a_reference_is_no_term() {
        for text in [
            "(thesis §4.2.2,\n§6)",
            "§4.2.2's rule",
            "§5.2–5.4",
            "§ 2",
            "§2/§3",
            "(Figure 2).",
        ] {
            let counts = SearchTermCounts::from_text(text);
            assert_eq!(counts.count("2"), 0, "{text}");
        }
        assert_eq!(SearchTermCounts::from_text("§4 needs 2.").count("2"), 1);

        let query = SearchTermCounts::from_text("4.2.2");
        let term = query.words().next().unwrap();
        assert_eq!(SearchTermCounts::from_text("§4.2.2,\n§6").count(term), 1);
    }

    #[test]
    fn spellings_of_a_name_share_a_term() {
        for spellings in [
            ["matchIndex", "match index", "MATCHINDEX", "match_index"],
            ["prevLogIndex", "prevlogindex", "prev_log_index", "PrevLogIndex"],
            ["no-op", "noop", "No-Ops", "NoOp"],
            [
                "AppendEntries",
                "append entry",
                "appendentries",
                "`AppendEntries()`",
            ],
        ] {
            let term = to_search_term(spellings[0]);
            for spelling in spellings {
                assert!(
                    SearchTermCounts::from_text(spelling).count(&term) > 0,
                    "{spelling}"
                );
            }
        }
        assert_eq!(
            SearchTermCounts::from_text("They match. Index 3 is next.").count(&to_search_term("matchIndex")),
            0
        );
    }
}
