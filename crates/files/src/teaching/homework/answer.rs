//! Compares the answer of a student with the correct one.

use raft_play_syntax::nearest::nearest;

/// Words that can precede an answer without changing it.
const FILLERS: &[&str] = &[
    "a", "an", "answer", "at", "be", "exactly", "has", "i", "is", "it", "just", "majority", "need", "needs",
    "of", "only", "s", "term", "the", "think", "to", "we", "you",
];
/// Words that make a number a lower bound.
const LEAST: &[&str] = &["least", "min", "minimum", "more"];
/// Words that make a number an upper bound.
const MOST: &[&str] = &["most", "max", "maximum", "up", "fewer", "less"];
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
/// Punctuation that ends a clause. What follows explains the answer.
const CLAUSE_ENDS: &str = ",;:.!?()\n";
/// Numbers in words, from 0.
const NUMBERS: [&str; 21] = [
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
    fn is_number(&self) -> bool {
        self.text.starts_with(|first: char| first.is_ascii_digit())
    }
}

/// Returns true if the text is a number, in digits or as a word, and nothing else.
pub(super) fn is_number(text: &str) -> bool {
    number(text).is_some()
}

fn number(text: &str) -> Option<f64> {
    let text = super::plain_name(text);
    let text = text.strip_suffix('.').unwrap_or(&text);
    if let Some((number, _)) = (0_u8..).zip(NUMBERS).find(|(_, name)| *name == text) {
        return Some(number.into());
    }

    // `1,000` is a thousand in some countries, and one in others.
    let is_ambiguous = text.split_once(',').is_some_and(|(_, rest)| rest.len() == 3);
    let number: f64 = text.replace(',', ".").replace('−', "-").parse().ok()?;
    (number.is_finite() && !is_ambiguous).then_some(number)
}

/// True if an answer has the type of its question, so that its verdict needs no reading.
pub fn is_exact(question: &super::Question, given: &str) -> bool {
    let Some(right) = &question.right else {
        return false;
    };
    question.chosen(given).is_some() || is_same(right, given) || is_number(right) && is_number(given)
}

/// Returns true if two texts have the same words.
pub(super) fn is_same(one: &str, other: &str) -> bool {
    joined(&words(one)) == joined(&words(other))
}

/// Returns whether an answer is right, or `None` if a person must decide.
pub(super) fn judge(right: &str, answer: &str, is_maximum: bool) -> Option<bool> {
    if let (Some(right), Some(given)) = (number(right), number(answer)) {
        return Some((right - given).abs() < f64::EPSILON);
    }

    // Released solutions have sentences, and keep the points that these got. But no list of words
    // understands every sentence, so only a person can call one wrong.
    let is_sentence = words(answer).len() > 1;
    by_words(right, answer, is_maximum).filter(|is_right| *is_right || !is_sentence)
}

/// Compares the beginning of an answer. Case and punctuation are ignored, and numbers can be words.
fn by_words(right: &str, answer: &str, is_maximum: bool) -> Option<bool> {
    let plain = |text: &str| text.trim().to_lowercase();
    if plain(right) == plain(answer) || answer.trim().is_empty() {
        return Some(!answer.trim().is_empty());
    }
    let (wanted, given) = (words(right), words(answer));
    if matches!(&wanted[..], [word] if word.is_number()) {
        let is_negative = |text: &str| text.trim_start().starts_with(['-', '−']);
        let number = number_in(answer, is_maximum);
        return number.map(|number| number == wanted[0].text && is_negative(right) == is_negative(answer));
    }
    let (length, wanted) = (2 * wanted.len() + 2, joined(&wanted));
    let fillers = given
        .iter()
        .take_while(|word| FILLERS.contains(&&*word.text))
        .count();
    let mut places = (0..=fillers)
        .flat_map(|start| (start + 1..=given.len().min(start + length)).map(move |end| (start, end)));
    if let Some((_, end)) = places.find(|&(start, end)| joined(&given[start..end]) == wanted) {
        let rest = &given[end..];
        let clause = if given[end - 1].ends_clause {
            rest.get(..1).unwrap_or_default()
        } else {
            first_clause(rest)
        };
        let has = |words: &[&str]| clause.iter().any(|word| words.contains(&&*word.text));
        // A single word after a comma can be a second answer.
        let is_unclear = has(&["and", "not"]) || given[end - 1].ends_clause && rest.len() == 1;
        return if has(&["or"]) {
            Some(false)
        } else {
            (!is_unclear).then_some(true)
        };
    }
    // One other word is wrong, unless it can be a typing error. More words can mean the same.
    let name = joined(&given[fillers..]);
    let is_other = given.len() == fillers + 1 && nearest(&name, [wanted.as_str()]).is_none();
    is_other.then_some(false)
}

/// Returns the one number with which an answer begins. `is_maximum` is true if "at most" fits it, and
/// false if "at least" does.
pub(super) fn number_in(answer: &str, is_maximum: bool) -> Option<String> {
    let signs = [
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
    let words = words(
        &signs
            .iter()
            .fold(answer.to_owned(), |text, (sign, word)| text.replace(sign, word)),
    );
    let (bounds, others) = if is_maximum { (MOST, LEAST) } else { (LEAST, MOST) };
    let place = words.iter().position(AnswerWord::is_number)?;
    let is_filler = |word: &AnswerWord| FILLERS.contains(&&*word.text) || bounds.contains(&&*word.text);
    let changes =
        |word: &AnswerWord| others.contains(&&*word.text) || ["not", "than", "t"].contains(&&*word.text);
    let is_plain = words[..place].iter().all(is_filler) && !first_clause(&words[place..]).iter().any(changes);
    // The words after `because` or `including` explain the number.
    let mut claim = words
        .iter()
        .take_while(|word| !["because", "since", "including"].contains(&&*word.text));
    let is_plain = is_plain && !claim.any(|word| QUALIFIERS.contains(&&*word.text));
    let is_digits = words[place]
        .text
        .chars()
        .all(|letter| letter.is_ascii_digit() || letter == '.');
    (is_plain && is_digits && !lists_numbers(&words)).then(|| words[place].text.clone())
}

/// Returns true if another number follows the first one as an alternative: `3, 4, 5` or `3 to 5`.
fn lists_numbers(words: &[AnswerWord]) -> bool {
    let Some(place) = words.iter().position(AnswerWord::is_number) else {
        return false;
    };
    let (first, rest) = (&words[place], &words[place + 1..]);
    let is_other = |word: &AnswerWord| word.is_number() && word.text != first.text;
    let is_joint = |word: &AnswerWord| ["or", "to", "and", "maybe", "perhaps"].contains(&&*word.text);
    let clause = first_clause(rest);
    // After `3.`, a sentence can begin with a number.
    let is_next =
        clause.first().is_some_and(is_other) && (!first.ends_clause || clause.get(1).is_none_or(is_joint));
    let joints = if first.ends_clause {
        clause.get(..2).unwrap_or_default()
    } else {
        clause
    };
    is_next
        || joints
            .windows(2)
            .any(|pair| is_joint(&pair[0]) && is_other(&pair[1]))
}

fn first_clause(words: &[AnswerWord]) -> &[AnswerWord] {
    words
        .split_inclusive(|word| word.ends_clause)
        .next()
        .unwrap_or_default()
}

/// Joins words, so that `Pre-Vote` and `PreVote` are equal. Numbers stay separate.
fn joined(words: &[AnswerWord]) -> String {
    let mut text = String::new();
    for word in words {
        if word.is_number() && text.ends_with(|last: char| last.is_ascii_digit()) {
            text.push(' ');
        }
        text.push_str(&word.text);
    }
    text
}

fn words(text: &str) -> Vec<AnswerWord> {
    let text: Vec<char> = text.to_lowercase().chars().collect();
    let mut words: Vec<AnswerWord> = Vec::new();
    let mut is_inside = false;
    for (place, letter) in text.iter().enumerate() {
        let is_digit = |place: Option<usize>| {
            let letter = place.and_then(|place| text.get(place));
            letter.is_some_and(char::is_ascii_digit)
        };
        // `3.5` and `3,5` are one number.
        let is_point = ".,".contains(*letter) && is_digit(place.checked_sub(1)) && is_digit(Some(place + 1));
        match words.last_mut() {
            Some(word) if is_inside && is_point => word.text.push('.'),
            Some(word) if is_inside && letter.is_alphanumeric() => word.text.push(*letter),
            _ if letter.is_alphanumeric() => {
                is_inside = true;
                words.push(AnswerWord {
                    text: letter.to_string(),
                    ends_clause: false,
                });
            }
            last => {
                is_inside = false;
                if let Some(word) = last {
                    word.ends_clause |= CLAUSE_ENDS.contains(*letter);
                }
            }
        }
    }
    for word in &mut words {
        if let Some(number) = NUMBERS.iter().position(|name| *name == word.text) {
            word.text = number.to_string();
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_form_of_a_right_answer_does_not_matter() {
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
                assert_eq!(judge(right, answer, false), Some(true), "{right}: {answer}");
            }
        }
    }

    #[test]
    fn only_a_single_word_is_called_wrong() {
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
                let is_single = !answer.contains([' ', '/']) && *answer != "3-4";
                assert_eq!(
                    judge(right, answer, false),
                    is_single.then_some(false),
                    "{right}: {answer}"
                );
            }
        }
    }

    #[test]
    fn unclear_answers_are_for_a_person() {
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
            assert_eq!(judge("3", answer, false), None, "{answer}");
        }
        for answer in ["not PreVote", "PreVotte", "asking first", "PreVote, CheckQuorum"] {
            assert_eq!(judge("PreVote", answer, false), None, "{answer}");
        }
        assert_eq!(judge("4", "up to four", true), Some(true));
        assert_eq!(judge("4", "at least 4", true), None);
    }

    #[test]
    fn a_number_can_be_a_word() {
        assert!(is_number("3") && is_number("Three") && is_number("3.5"));
        assert!(!is_number("PreVote") && !is_number("") && !is_number("3 of 5"));
    }
}
