//! Compares the answer of a student with the correct one.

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
struct Word {
    text: String,
    /// True if punctuation after this word ends a clause.
    ends_clause: bool,
}

impl Word {
    fn is_number(&self) -> bool {
        self.text.starts_with(|first: char| first.is_ascii_digit())
    }
}

/// Returns true if the text is a number, in digits or as a word.
pub(super) fn is_number(text: &str) -> bool {
    matches!(words(text).as_slice(), [word] if word.is_number())
}

/// Returns true if the answer begins with the correct one. Case and punctuation are ignored, and
/// numbers can be words: `Three, because …` is right if `3` is. An answer that leaves a choice is
/// wrong: `3 or 4`.
pub(super) fn is_right(right: &str, answer: &str) -> bool {
    let plain = |text: &str| text.trim().to_lowercase();
    if plain(right) == plain(answer) {
        return true;
    }
    // A sign before a number would change its meaning.
    let answer =
        answer.trim_start_matches(|letter: char| letter.is_whitespace() || "\"'`([*=".contains(letter));
    if !answer.starts_with(char::is_alphanumeric) {
        return false;
    }
    let (right, answer) = (words(right), words(answer));
    let answer = match answer.as_slice() {
        [article, rest @ ..] if ["the", "a", "an"].contains(&article.text.as_str()) => rest,
        answer => answer,
    };
    let wanted = joined(&right);
    let length =
        (1..=answer.len().min(2 * right.len() + 2)).find(|length| joined(&answer[..*length]) == wanted);
    length.is_some_and(|length| !leaves_choice(&answer[length - 1], &answer[length..]))
}

/// Returns true if the words after the right answer name another one.
fn leaves_choice(matched: &Word, rest: &[Word]) -> bool {
    let is_other = |word: &Word| word.text != matched.text && word.is_number() == matched.is_number();
    let is_joint = |word: &Word| ["or", "to", "and"].contains(&word.text.as_str());
    if matched.ends_clause {
        return match rest {
            [other] => matched.is_number() && is_other(other),
            [joint, other, ..] => joint.text == "or" && is_other(other),
            [] => false,
        };
    }
    let clause = rest.iter().position(|word| word.ends_clause);
    let clause = &rest[..clause.map_or(rest.len(), |end| end + 1)];
    if matched.is_number() {
        clause.first().is_some_and(is_other)
            || clause
                .windows(2)
                .any(|pair| is_joint(&pair[0]) && is_other(&pair[1]))
    } else {
        clause.iter().any(|word| word.text == "or")
    }
}

/// Joins words, so that `Pre-Vote` and `PreVote` are equal. Numbers stay separate.
fn joined(words: &[Word]) -> String {
    let mut text = String::new();
    for word in words {
        if word.is_number() && text.ends_with(|last: char| last.is_ascii_digit()) {
            text.push(' ');
        }
        text.push_str(&word.text);
    }
    text
}

fn words(text: &str) -> Vec<Word> {
    let text: Vec<char> = text.to_lowercase().chars().collect();
    let mut words: Vec<Word> = Vec::new();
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
                words.push(Word {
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
                    "3 (three)",
                    "3 or more",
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
            ("Three", &["3", "three"]),
            ("3.5", &["3.5", "3,5 s"]),
            ("-1", &["-1"]),
            ("leader completeness", &["Leader Completeness is violated"]),
            ("no", &["No, because S1 leads."]),
        ] {
            for answer in answers {
                assert!(is_right(right, answer), "{right}: {answer}");
            }
        }
    }

    #[test]
    fn wrong_and_evasive_answers_are_wrong() {
        for (right, answers) in [
            (
                "3",
                &[
                    "",
                    "2",
                    "30",
                    "-3",
                    "> 3",
                    "3.5",
                    "13",
                    "3rd",
                    "2 or 3",
                    "3 or 4",
                    "3 servers or 4",
                    "3 to 5",
                    "3-4",
                    "3/4",
                    "3, 4",
                    "3, or 4",
                    "3 4",
                    "not 3",
                    "two, because 3 are up",
                ][..],
            ),
            (
                "PreVote",
                &[
                    "",
                    "Pre",
                    "vote",
                    "CheckQuorum",
                    "PreVote or CheckQuorum",
                    "not PreVote",
                ],
            ),
            ("3.5", &["35", "3", "5"]),
            ("12", &["1 2", "1"]),
        ] {
            for answer in answers {
                assert!(!is_right(right, answer), "{right}: {answer}");
            }
        }
    }

    #[test]
    fn a_number_can_be_a_word() {
        assert!(is_number("3") && is_number("Three") && is_number("3.5"));
        assert!(!is_number("PreVote") && !is_number("") && !is_number("3 of 5"));
    }
}
