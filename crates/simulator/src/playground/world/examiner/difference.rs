//! The parts in which two states or two answers differ.

use std::collections::BTreeSet;
use std::fmt;

use crate::playground::any_machine::AnyMachine;

/// The number of characters that are shown of each side.
const CHARACTERS_SHOWN: usize = 60;
/// The number of equal characters before a difference in a long text.
const CONTEXT_CHARACTERS: usize = 20;

/// A state as pairs of names and values: [`Inspect::contents`](raft_server::machine::Inspect::contents).
pub type StateContents = Vec<(String, String)>;

/// Two states or two answers.
#[derive(Debug)]
pub(in crate::playground::world) struct StateDifference {
    /// The two sides as an error message quotes them.
    texts: [String; 2],
    states: Box<[StateContents; 2]>,
}

impl StateDifference {
    /// Returns the difference as an error if two states differ. The order of the pairs does not matter.
    pub(super) fn compare_states(one: &StateContents, other: &StateContents) -> Result<(), Self> {
        if one == other || BTreeSet::from_iter(one) == BTreeSet::from_iter(other) {
            return Ok(());
        }

        let only_in = |state: &StateContents, other: &StateContents| {
            let other = BTreeSet::from_iter(other);
            format_pairs(state.iter().filter(|pair| !other.contains(pair)))
        };
        Err(Self {
            texts: [only_in(one, other), only_in(other, one)],
            states: Box::new([one.clone(), other.clone()]),
        })
    }

    /// Returns a difference that quotes both states in full, including the pairs that are equal.
    pub(super) fn quoting_all_pairs(one: &StateContents, other: &StateContents) -> Self {
        Self {
            texts: [format_pairs(one.iter()), format_pairs(other.iter())],
            states: Box::new([one.clone(), other.clone()]),
        }
    }

    /// Compares the answers that two copies have given.
    pub(super) fn compare_answers(copies: [(&AnyMachine, &[u8]); 2]) -> Result<(), Self> {
        let [(first, answer), (_, other_answer)] = copies;
        if answer == other_answer {
            return Ok(());
        }

        let describe_answer = first.vtable().describe_answer;
        let with_answer = |(machine, answer): (&AnyMachine, &[u8])| {
            let mut contents = machine.contents();
            contents.insert(0, ("the answer".to_owned(), describe_answer(answer)));
            contents
        };
        Err(Self {
            texts: copies.map(|(_, answer)| format!("the answer {}", describe_answer(answer))),
            states: Box::new(copies.map(with_answer)),
        })
    }

    pub(super) fn into_states(self) -> [StateContents; 2] {
        *self.states
    }

    /// Returns both sides, shortened around their first difference.
    pub(super) fn shortened_texts(&self) -> [String; 2] {
        let [one, other] = &self.texts;
        let common_prefix_length = one
            .chars()
            .zip(other.chars())
            .take_while(|(one, other)| one == other)
            .count();

        [
            shorten_around_difference(one, common_prefix_length),
            shorten_around_difference(other, common_prefix_length),
        ]
    }
}

/// Shortens a long text to its beginning, which has the name, and the part around the character at
/// `difference_at`.
fn shorten_around_difference(text: &str, difference_at: usize) -> String {
    let length = text.chars().count();
    if length == 0 {
        return "nothing".to_owned();
    }
    if length <= CHARACTERS_SHOWN + CONTEXT_CHARACTERS {
        return text.to_owned();
    }

    // If the difference comes late, skip what is between the beginning and the context before the difference.
    let beginning_length = CONTEXT_CHARACTERS;
    let is_difference_late = difference_at + CONTEXT_CHARACTERS > CHARACTERS_SHOWN;
    let skipped = if is_difference_late {
        difference_at - CONTEXT_CHARACTERS - beginning_length
    } else {
        0
    };

    let mut shown: String = text.chars().take(beginning_length).collect();
    if skipped > 0 {
        shown.push('…');
    }
    let rest = text.chars().skip(beginning_length + skipped);
    shown.extend(rest.take(CHARACTERS_SHOWN - beginning_length));
    if length > CHARACTERS_SHOWN + skipped {
        shown.push('…');
    }
    shown
}

impl fmt::Display for StateDifference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.shortened_texts().join(" against "))
    }
}

fn format_pairs<'a>(pairs: impl Iterator<Item = &'a (String, String)>) -> String {
    let pairs: Vec<String> = pairs.map(|(name, value)| format!("{name}={value}")).collect();
    pairs.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_value_shows_its_name_and_the_place_of_the_difference() {
        for equal in 0..200 {
            let state = |sign| {
                vec![(
                    "list".to_owned(),
                    format!("{}{sign}{}", "ä".repeat(equal), "z".repeat(99)),
                )]
            };
            let text = StateDifference::compare_states(&state('A'), &state('B'))
                .unwrap_err()
                .to_string();
            let (one, other) = text.split_once(" against ").unwrap();
            assert!(
                one.starts_with("list=") && one.contains('A') && other.contains('B'),
                "{text}"
            );
            assert!(one.chars().count() <= CHARACTERS_SHOWN + 2, "{text}");
        }
    }
}
