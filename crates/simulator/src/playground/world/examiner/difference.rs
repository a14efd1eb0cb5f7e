//! The parts in which two states or two answers differ.

use std::collections::BTreeSet;
use std::fmt;

use raft_server::machine::Inspect;

/// The number of characters that are shown of each side.
const SHOWN: usize = 60;
/// The number of equal characters before a difference in a long text.
const CONTEXT: usize = 20;

/// A state as pairs of names and values: [`Inspect::contents`].
pub type StateContents = Vec<(String, String)>;

/// Two states or two answers.
#[derive(Debug)]
pub(in crate::playground::world) struct StateDifference {
    /// The parts that a sentence quotes.
    texts: [String; 2],
    states: Box<[StateContents; 2]>,
}

impl StateDifference {
    /// The order of the pairs does not count.
    pub(super) fn of_states(one: &StateContents, other: &StateContents) -> Result<(), Self> {
        if one == other || BTreeSet::from_iter(one) == BTreeSet::from_iter(other) {
            return Ok(());
        }

        let only_in = |own: &StateContents, other: &StateContents| {
            let other = BTreeSet::from_iter(other);
            text_of(own.iter().filter(|pair| !other.contains(pair)))
        };
        Err(Self {
            texts: [only_in(one, other), only_in(other, one)],
            states: Box::new([one.clone(), other.clone()]),
        })
    }

    /// Quotes also the pairs that are equal.
    pub(super) fn whole(one: &StateContents, other: &StateContents) -> Self {
        Self {
            texts: [text_of(one.iter()), text_of(other.iter())],
            states: Box::new([one.clone(), other.clone()]),
        }
    }

    /// Compares the answers that two copies have given.
    pub(super) fn of_answers<M: Inspect>(copies: [(&M, &[u8]); 2]) -> Result<(), Self> {
        if copies[0].1 == copies[1].1 {
            return Ok(());
        }

        let with_answer = |(machine, answer): (&M, &[u8])| {
            let mut contents = machine.contents();
            contents.insert(0, ("the answer".to_owned(), M::describe_answer(answer)));
            contents
        };
        Err(Self {
            texts: copies.map(|(_, answer)| format!("the answer {}", M::describe_answer(answer))),
            states: Box::new(copies.map(with_answer)),
        })
    }

    pub(super) fn into_states(self) -> [StateContents; 2] {
        *self.states
    }

    /// Returns both sides, shortened around their first difference.
    pub(super) fn sides(&self) -> [String; 2] {
        let [one, other] = &self.texts;
        let equal = one
            .chars()
            .zip(other.chars())
            .take_while(|(one, other)| one == other)
            .count();
        let shown = |text: &str| {
            let length = text.chars().count();
            if length == 0 {
                return "nothing".to_owned();
            }
            if length <= SHOWN + CONTEXT {
                return text.to_owned();
            }

            // The name comes first, and the difference can come long after it.
            let skipped = if equal + CONTEXT > SHOWN {
                equal - 2 * CONTEXT
            } else {
                0
            };
            let mut shown: String = text.chars().take(CONTEXT).collect();
            shown.extend((skipped > 0).then_some('…'));
            shown.extend(text.chars().skip(CONTEXT + skipped).take(SHOWN - CONTEXT));
            shown.extend((length > SHOWN + skipped).then_some('…'));
            shown
        };
        [shown(one), shown(other)]
    }
}

impl fmt::Display for StateDifference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.sides().join(" against "))
    }
}

fn text_of<'a>(pairs: impl Iterator<Item = &'a (String, String)>) -> String {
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
            let text = StateDifference::of_states(&state('A'), &state('B'))
                .unwrap_err()
                .to_string();
            let (one, other) = text.split_once(" against ").unwrap();
            assert!(
                one.starts_with("list=") && one.contains('A') && other.contains('B'),
                "{text}"
            );
            assert!(one.chars().count() <= SHOWN + 2, "{text}");
        }
    }
}
