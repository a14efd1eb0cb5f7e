//! Compares a student's answer with the right answer.

use raft_play_syntax::nearest::nearest;

use super::Question;

/// Words that can precede an answer without changing it.
const FILLERS: &[&str] = &[
    "a", "an", "answer", "at", "be", "exactly", "has", "i", "is", "it", "just", "majority", "need", "needs",
    "of", "only", "s", "term", "the", "think", "to", "we", "you",
];
/// Words that make a number a lower bound.
const LOWER_BOUND_WORDS: &[&str] = &["least", "min", "minimum", "more"];
/// Words that make a number an upper bound.
const UPPER_BOUND_WORDS: &[&str] = &["most", "max", "maximum", "up", "fewer", "less"];
/// Words that make the first number only a part of the answer, or one case of it: `2 plus its own`.
const QUALIFIERS: &[&str] = &[
    "additional",
    "additionally",
    "besides",
    "but",
    "counting",
    "depending",
    "depends",
    "except",
    "excluding",
    "extra",
    "further",
    "if",
    "itself",
    "minus",
    "other",
    "others",
    "own",
    "plus",
    "self",
    "times",
    "unless",
    "without",
];
/// Words that negate or compare a number. `t` is the end of a contraction such as `isn't`.
const NEGATIONS: &[&str] = &["not", "than", "t"];
/// Words that introduce the explanation of a number.
const EXPLANATION_STARTS: &[&str] = &["because", "since", "including"];
/// Words that can connect alternative numbers, as in `3 or 4`.
const CONNECTIVES: &[&str] = &["or", "to", "and", "maybe", "perhaps"];
/// Symbols that change the meaning of a number, and the words that replace them. `>=` and `<=` must
/// come before `>` and `<`.
const SYMBOL_WORDS: &[(&str, &str)] = &[
    (">=", " least "),
    ("≥", " least "),
    ("<=", " most "),
    ("≤", " most "),
    (">", " above "),
    ("<", " below "),
    ("+", " plus "),
    ("*", " times "),
    ("%", " times "),
];
/// Punctuation that ends a clause. What follows explains the answer.
const CLAUSE_ENDS: &str = ",;:.!?()\n";
/// The English words for numbers, indexed by their value.
const NUMBER_WORDS: [&str; 21] = [
    "zero",
    "one",
    "two",
    "three",
    "four",
    "five",
    "six",
    "seven",
    "eight",
    "nine",
    "ten",
    "eleven",
    "twelve",
    "thirteen",
    "fourteen",
    "fifteen",
    "sixteen",
    "seventeen",
    "eighteen",
    "nineteen",
    "twenty",
];

/// A word in lower case, or a number in digits.
#[derive(Clone, Debug, PartialEq, Eq)]
struct AnswerWord {
    text: String,
    /// True if punctuation after this word ends a clause.
    ends_clause: bool,
}

impl AnswerWord {
    /// True if the word starts with a digit, e.g. `3`, `3.5` or `3rd`.
    fn is_number(&self) -> bool {
        self.text
            .starts_with(|character: char| character.is_ascii_digit())
    }

    fn is_one_of(&self, words: &[&str]) -> bool {
        words.contains(&self.text.as_str())
    }
}

/// Returns true if the text is a number, in digits or as a word, and nothing else.
pub(super) fn is_number(text: &str) -> bool {
    parse_number(text).is_some()
}

/// Parses a text that is only a number, e.g. `3`, `Three.`, `3,5` or `-1`.
fn parse_number(text: &str) -> Option<f64> {
    let text = super::plain_name(text);
    let text = text.strip_suffix('.').unwrap_or(&text);
    for (value, word) in (0_u8..).zip(NUMBER_WORDS) {
        if word == text {
            return Some(value.into());
        }
    }

    // `1,000` is a thousand in some countries, and one in others.
    let is_ambiguous = text
        .split_once(',')
        .is_some_and(|(_, decimals)| decimals.len() == 3);
    if is_ambiguous {
        return None;
    }

    let number: f64 = text.replace(',', ".").replace('−', "-").parse().ok()?;
    number.is_finite().then_some(number)
}

impl Question {
    /// True if an answer can be graded without interpreting it: it selects a choice, has the same words
    /// as the right answer, or is a plain number where one is expected.
    pub fn is_unambiguous_answer(&self, answer: &str) -> bool {
        let Some(right_answer) = &self.right else {
            return false;
        };

        self.find_choice_index(answer).is_some()
            || has_same_words(right_answer, answer)
            || (is_number(right_answer) && is_number(answer))
    }
}

/// Returns true if two texts have the same words, ignoring case and punctuation.
pub(super) fn has_same_words(first: &str, second: &str) -> bool {
    join_words_without_spaces(&split_into_normalized_words(first))
        == join_words_without_spaces(&split_into_normalized_words(second))
}

/// Returns whether an answer is right, or `None` if a person must decide.
///
/// `is_maximum` is true if a number may be phrased as "at most 4", and false for "at least 4".
pub(super) fn check_correctness(right_answer: &str, answer: &str, is_maximum: bool) -> Option<bool> {
    if let (Some(right_number), Some(number)) = (parse_number(right_answer), parse_number(answer)) {
        return Some((right_number - number).abs() < f64::EPSILON);
    }

    // Solutions from earlier releases contain sentences, and must keep the points that those got.
    // But no word list understands every sentence, so only a person can mark a sentence as wrong.
    let is_right = check_correctness_by_words(right_answer, answer, is_maximum)?;
    let is_sentence = split_into_normalized_words(answer).len() > 1;
    if is_sentence && !is_right {
        return None;
    }
    Some(is_right)
}

/// Returns whether `answer` begins with the right answer, or `None` if that is unclear.
///
/// Case, punctuation and leading filler words are ignored, and numbers can be words.
fn check_correctness_by_words(right_answer: &str, answer: &str, is_maximum: bool) -> Option<bool> {
    if answer.trim().is_empty() {
        return Some(false);
    }
    if answer.trim().to_lowercase() == right_answer.trim().to_lowercase() {
        return Some(true);
    }

    // If the right answer is a number, compare numbers. Words have no sign, so check it separately.
    let right_words = split_into_normalized_words(right_answer);
    if let [right_word] = &right_words[..]
        && right_word.is_number()
    {
        let number = find_leading_number(answer, is_maximum)?;
        let is_negative = |text: &str| text.trim_start().starts_with(['-', '−']);
        return Some(number == right_word.text && is_negative(right_answer) == is_negative(answer));
    }

    // Otherwise, look for the right phrase at the start, and check that the rest doesn't retract
    // it.
    let words = split_into_normalized_words(answer);
    let filler_count = words.iter().take_while(|word| word.is_one_of(FILLERS)).count();
    if let Some(phrase_end) = find_phrase_end(&words, &right_words, filler_count) {
        return is_still_right_after_phrase(&words, phrase_end);
    }

    // Several different words may still mean the same. A single one is wrong, unless it is a typo.
    let [word] = &words[filler_count..] else {
        return None;
    };
    let may_be_typo = nearest(&word.text, [join_words_without_spaces(&right_words).as_str()]).is_some();
    if may_be_typo { None } else { Some(false) }
}

/// Finds `phrase` in `words`, starting at an index up to `latest_start`. Returns the index after
/// it.
fn find_phrase_end(words: &[AnswerWord], phrase: &[AnswerWord], latest_start: usize) -> Option<usize> {
    // A match can have more words than the phrase, e.g. `pre vote` for `PreVote`.
    let max_word_count = 2 * phrase.len() + 2;
    let joined_phrase = join_words_without_spaces(phrase);

    for start in 0..=latest_start {
        let latest_end = words.len().min(start + max_word_count);
        for end in start + 1..=latest_end {
            if join_words_without_spaces(&words[start..end]) == joined_phrase {
                return Some(end);
            }
        }
    }
    None
}

/// Returns whether an answer is still right, given the words that follow the right phrase.
///
/// `PreVote or CheckQuorum` is wrong. `PreVote, CheckQuorum` is unclear, which gives `None`.
fn is_still_right_after_phrase(words: &[AnswerWord], phrase_end: usize) -> Option<bool> {
    let following_words = &words[phrase_end..];
    let phrase_ends_clause = words[phrase_end - 1].ends_clause;

    // A new clause explains the answer, so only its first word matters.
    let relevant_words = if phrase_ends_clause {
        following_words.get(..1).unwrap_or_default()
    } else {
        first_clause(following_words)
    };
    if relevant_words.iter().any(|word| word.text == "or") {
        return Some(false);
    }

    // A single word after a comma can be a second answer.
    let may_be_second_answer = phrase_ends_clause && following_words.len() == 1;
    let is_qualified = relevant_words.iter().any(|word| word.is_one_of(&["and", "not"]));
    if may_be_second_answer || is_qualified {
        return None;
    }
    Some(true)
}

/// Returns the number that an answer begins with, e.g. `3` for `It needs three votes`.
///
/// Returns `None` if other words make it unclear, as in `not 3` or `3 or 4`. `is_maximum` is true
/// if "at most" is acceptable with the number, and false if "at least" is.
pub(super) fn find_leading_number(answer: &str, is_maximum: bool) -> Option<String> {
    let words = split_into_normalized_words(&replace_symbols_with_words(answer));
    let number_index = words.iter().position(AnswerWord::is_number)?;
    let number = &words[number_index].text;
    let (accepted_bounds, opposite_bounds) = if is_maximum {
        (UPPER_BOUND_WORDS, LOWER_BOUND_WORDS)
    } else {
        (LOWER_BOUND_WORDS, UPPER_BOUND_WORDS)
    };

    // `at least 3` begins with its number, but `more than 3` doesn't.
    let is_leading = words[..number_index]
        .iter()
        .all(|word| word.is_one_of(FILLERS) || word.is_one_of(accepted_bounds));

    // `3rd` is not a count.
    let is_numeric = number
        .chars()
        .all(|character| character.is_ascii_digit() || character == '.');
    if !is_leading || !is_numeric {
        return None;
    }

    // `3 is not enough` contradicts its number.
    let is_contradicted = first_clause(&words[number_index..])
        .iter()
        .any(|word| word.is_one_of(opposite_bounds) || word.is_one_of(NEGATIONS));

    // `2 plus its own` changes its number, but `3, including its own` only explains it.
    let is_qualified = words
        .iter()
        .take_while(|word| !word.is_one_of(EXPLANATION_STARTS))
        .any(|word| word.is_one_of(QUALIFIERS));
    if is_contradicted || is_qualified || has_alternative_number(&words, number_index) {
        return None;
    }
    Some(number.clone())
}

/// Replaces symbols such as `>=` with words, because [`split_into_normalized_words`] would drop them.
fn replace_symbols_with_words(answer: &str) -> String {
    let mut text = answer.to_owned();
    for (symbol, word) in SYMBOL_WORDS {
        text = text.replace(symbol, word);
    }
    text
}

/// Returns true if an alternative follows the number at `number_index`, as in `3, 4, 5` or
/// `3 to 5`.
fn has_alternative_number(words: &[AnswerWord], number_index: usize) -> bool {
    let number = &words[number_index];
    let clause = first_clause(&words[number_index + 1..]);
    let is_different_number = |word: &AnswerWord| word.is_number() && word.text != number.text;
    let is_connective = |word: &AnswerWord| word.is_one_of(CONNECTIVES);

    // A number follows directly: `3 4` or `3, 4`. After punctuation, it can also begin an
    // explanation, as in `3. Two of five may be down`.
    if clause.first().is_some_and(is_different_number) {
        let begins_explanation = number.ends_clause && clause.get(1).is_some_and(|word| !is_connective(word));
        if !begins_explanation {
            return true;
        }
    }

    // A connective and a number follow: `3 servers or 4`. After punctuation, they must come first.
    let relevant_words = if number.ends_clause {
        clause.get(..2).unwrap_or_default()
    } else {
        clause
    };
    relevant_words
        .windows(2)
        .any(|pair| is_connective(&pair[0]) && is_different_number(&pair[1]))
}

/// Returns the words up to and including the first one that ends a clause.
fn first_clause(words: &[AnswerWord]) -> &[AnswerWord] {
    words
        .split_inclusive(|word| word.ends_clause)
        .next()
        .unwrap_or_default()
}

/// Joins words without spaces, so that `Pre-Vote` equals `PreVote`. Adjacent numbers keep a space,
/// so that `1 2` differs from `12`.
fn join_words_without_spaces(words: &[AnswerWord]) -> String {
    let mut text = String::new();
    for word in words {
        let follows_digit = text.ends_with(|character: char| character.is_ascii_digit());
        if follows_digit && word.is_number() {
            text.push(' ');
        }
        text.push_str(&word.text);
    }
    text
}

/// Splits a text into lower-case words, and converts number words to digits.
///
/// For example, `Three, or 3,5` gives `3` (which ends a clause), `or` and `3.5`.
fn split_into_normalized_words(text: &str) -> Vec<AnswerWord> {
    let characters: Vec<char> = text.to_lowercase().chars().collect();
    let mut words: Vec<AnswerWord> = Vec::new();
    let mut is_inside_word = false;

    for (index, &character) in characters.iter().enumerate() {
        match words.last_mut() {
            // The current word continues.
            Some(word) if is_inside_word && is_decimal_separator(&characters, index) => word.text.push('.'),
            Some(word) if is_inside_word && character.is_alphanumeric() => word.text.push(character),
            // A new word starts.
            _ if character.is_alphanumeric() => {
                is_inside_word = true;
                words.push(AnswerWord {
                    text: character.to_string(),
                    ends_clause: false,
                });
            }
            // Punctuation or whitespace follows a word.
            Some(word) => {
                is_inside_word = false;
                word.ends_clause |= CLAUSE_ENDS.contains(character);
            }
            None => {}
        }
    }

    for word in &mut words {
        if let Some(value) = NUMBER_WORDS.iter().position(|name| *name == word.text) {
            word.text = value.to_string();
        }
    }
    words
}

/// True if `characters[index]` is a point or a comma between two digits, as in `3.5` or `3,5`.
fn is_decimal_separator(characters: &[char], index: usize) -> bool {
    let has_digit_before = characters[..index].last().is_some_and(char::is_ascii_digit);
    let has_digit_after = characters.get(index + 1).is_some_and(char::is_ascii_digit);
    ".,".contains(characters[index]) && has_digit_before && has_digit_after
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_right_answers_in_any_phrasing() {
        for (right, answers) in [
            (
                "3",
                &[
                    "3",
                    " three",
                    "Three.",
                    "3 servers",
                    "3.",
                    "\"3\"",
                    "3 of 5, because two may be down",
                    "3, because 2 are not enough",
                    "3: a majority of 5",
                    "3, including its own",
                    "3 (three)",
                    "3 or more",
                    "At least 3",
                    ">= 3",
                    "It needs three votes",
                    "3 - a majority",
                    "3. Two of five may be down.",
                ][..],
            ),
            (
                "PreVote",
                &[
                    "prevote",
                    "Pre-Vote",
                    "the pre vote extension",
                    "PreVote (thesis 9.6)",
                    "`PreVote`.",
                ],
            ),
            ("Three", &["3", "three", "3.0", "03", "+3"]),
            ("3.5", &["3.5", "3,5 s"]),
            ("-1", &["-1"]),
            ("leader completeness", &["Leader Completeness is violated"]),
            ("no", &["No, because S1 leads."]),
        ] {
            for answer in answers {
                assert_eq!(
                    check_correctness(right, answer, false),
                    Some(true),
                    "{right}: {answer}"
                );
            }
        }
    }

    #[test]
    fn marks_only_single_word_answers_as_wrong() {
        for (right, answers) in [
            (
                "3",
                &[
                    "",
                    "2",
                    "30",
                    "-3",
                    "3.5",
                    "13",
                    "2 or 3",
                    "3 or 4",
                    "3 servers or 4",
                    "3 to 5",
                    "3-4",
                    "3/4",
                    "3, 4",
                    "3, 4, 5",
                    "3, maybe 4",
                    "at least 2",
                    "3, or 4",
                    "3 4",
                    "two, because 3 are up",
                ][..],
            ),
            (
                "PreVote",
                &["", "Pre", "vote", "CheckQuorum", "PreVote or CheckQuorum"],
            ),
            ("3.5", &["35", "3", "5"]),
            ("12", &["1 2", "1"]),
        ] {
            for answer in answers {
                let is_single_word = !answer.contains([' ', '/']) && *answer != "3-4";
                assert_eq!(
                    check_correctness(right, answer, false),
                    is_single_word.then_some(false),
                    "{right}: {answer}"
                );
            }
        }
    }

    #[test]
    fn leaves_unclear_answers_undecided() {
        for answer in [
            "> 2",
            "5 servers need 3 votes",
            "more than half",
            "a majority",
            "drei",
            "3rd",
            "not 3",
            "at most 3",
            "3 is not enough",
            "2 plus its own",
            "3 plus its own",
            "2, and its own",
            "2 other servers",
            "2+1",
            "2 (not counting itself)",
            "3 if all are up",
        ] {
            assert_eq!(check_correctness("3", answer, false), None, "{answer}");
        }
        for answer in ["not PreVote", "PreVotte", "asking first", "PreVote, CheckQuorum"] {
            assert_eq!(check_correctness("PreVote", answer, false), None, "{answer}");
        }
        assert_eq!(check_correctness("4", "up to four", true), Some(true));
        assert_eq!(check_correctness("4", "at least 4", true), None);
    }

    #[test]
    fn recognizes_numbers_in_digits_and_words() {
        assert!(is_number("3") && is_number("Three") && is_number("3.5"));
        assert!(!is_number("PreVote") && !is_number("") && !is_number("3 of 5"));
    }
}
