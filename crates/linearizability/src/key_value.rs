//! The [`Model`] of a single key of a key-value store.
//!
//! Appends can create very many long values. But only texts that a client saw or compared with are
//! relevant. Two values that are not the beginning of any such text can't be distinguished. So the
//! relevant texts are sorted, and a value is stored as the range of texts that begin with it, and
//! its length. These numbers are equal exactly if the values are. An append continues the
//! comparison at this length.

use std::cmp::Ordering;
use std::ops::Range;

use super::future_needs::{FutureNeeds, needed_by};
use super::history::{Action, Answer, History, Operation};
use super::judge::EarlierState;
use super::model::{Certainty, Model, Part};
use super::pieces::SubstringSet;
use super::search::Call;

/// A value of the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum KeyState {
    /// There is no value.
    Nothing,
    /// The beginning of a relevant text.
    Begun {
        /// Position of the first text that begins with the value.
        first: usize,
        /// Position after the last of these texts.
        end: usize,
        /// Length of the value in bytes.
        length: usize,
    },
    /// A value that is not the beginning of any relevant text.
    Unseen,
    /// An unknown value, at the beginning of a stretch.
    Anything,
}

/// An operation with its answer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum KeyStep<'a> {
    /// A read that saw this value.
    Was(KeyState),
    /// A write of this value.
    Becomes(KeyState),
    /// An append of this text, with the new value if the client knows it.
    Grows(&'a str, Option<KeyState>),
    /// A compare-and-set.
    Swaps {
        expected: KeyState,
        new: KeyState,
        told: SwapAnswer,
    },
    /// A delete, with whether there was a value if the client knows it.
    Goes(Option<bool>),
    /// An operation with an impossible answer.
    Never,
}

/// Answer to a compare-and-set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SwapAnswer {
    /// The answer is unknown.
    Nothing,
    /// The value was replaced.
    Done,
    /// The value was not the expected one.
    Mismatch,
    /// The value was this one, and not the expected one.
    Was(KeyState),
}

/// Model of a single key.
#[derive(Debug)]
pub(super) struct SingleKeyModel<'a> {
    /// The relevant texts, sorted and without duplicates.
    texts: Vec<&'a str>,
    /// The appended texts that occur in a relevant text that some operation needs.
    pieces: SubstringSet,
    initial: KeyState,
    /// True if some answer can distinguish an irrelevant value from no value, or from an expected
    /// one.
    is_unseen_noticed: bool,
    /// Number of future operations that need each text. `None` if counting takes too long, or if
    /// there are deletes, after which a value can begin anew at any time.
    future_needs: Option<FutureNeeds>,
}

impl<'a> SingleKeyModel<'a> {
    /// Creates the model and the calls from the operations of a key. The boolean is false for
    /// operations whose answer is ignored.
    pub(super) fn of(
        history: &'a History,
        name: &str,
        operations: &[(&'a Operation, bool)],
        before: EarlierState,
    ) -> (Self, Vec<Call<KeyStep<'a>>>) {
        let mut texts: Vec<&str> = operations
            .iter()
            .flat_map(|(operation, is_known)| seen(operation, *is_known))
            .collect();
        texts.sort_unstable();
        texts.dedup();
        let mut key = Self {
            texts,
            pieces: SubstringSet::default(),
            initial: KeyState::Nothing,
            is_unseen_noticed: operations.iter().any(|(operation, is_known)| {
                let is_mismatch = operation.answer() == Some(&Answer::Mismatch);
                let is_deleted =
                    operation.action == Action::Delete && operation.answer() == Some(&Answer::Done);
                *is_known && (is_mismatch || is_deleted)
            }),
            future_needs: None,
        };
        key.initial = match before {
            EarlierState::Nothing => key.value(history.initial_of(name)),
            EarlierState::Anything => KeyState::Anything,
        };
        let calls = operations.iter().map(|(operation, is_known)| Call {
            called: operation.called,
            answered: operation.answered_at().filter(|_| *is_known),
            step: key.step(operation, *is_known),
        });
        let calls = calls.collect();
        (key, calls)
    }

    fn value(&self, text: Option<&str>) -> KeyState {
        text.map_or(KeyState::Nothing, |text| self.begun(0..self.texts.len(), 0, text))
    }

    /// Returns the value that continues with `rest` after `length` bytes that the texts in `among`
    /// share.
    fn begun(&self, among: Range<usize>, length: usize, rest: &str) -> KeyState {
        let rest = rest.as_bytes();
        let texts = &self.texts[among.clone()];
        let tail = |text: &&str| text.as_bytes()[length..].cmp(rest) == Ordering::Less;
        let skipped = texts.partition_point(tail);
        let begins = |text: &&str| text.as_bytes()[length..].starts_with(rest);
        let count = texts[skipped..].partition_point(begins);
        if count == 0 {
            return KeyState::Unseen;
        }
        let first = among.start + skipped;
        KeyState::Begun {
            first,
            end: first + count,
            length: length + rest.len(),
        }
    }

    fn grown(&self, value: KeyState, piece: &str) -> KeyState {
        match value {
            KeyState::Nothing => self.value(Some(piece)),
            KeyState::Begun { first, end, length } => self.begun(first..end, length, piece),
            KeyState::Unseen => KeyState::Unseen,
            KeyState::Anything => KeyState::Anything,
        }
    }

    /// True if the value can end with `piece`. Irrelevant values can end with anything.
    fn may_end(&self, value: KeyState, piece: &str) -> bool {
        match value {
            KeyState::Begun { first, length, .. } => {
                self.texts[first].as_bytes()[..length].ends_with(piece.as_bytes())
            }
            KeyState::Nothing => false,
            KeyState::Unseen | KeyState::Anything => true,
        }
    }

    /// Returns the value after a step if the value before it is unknown.
    fn after_anything(&self, step: &KeyStep<'a>) -> Option<KeyState> {
        match *step {
            KeyStep::Was(value) | KeyStep::Becomes(value) => Some(value),
            KeyStep::Grows(_, None) => Some(KeyState::Anything),
            KeyStep::Grows(piece, Some(told)) => self.may_end(told, piece).then_some(told),
            KeyStep::Swaps { expected, new, told } => match told {
                SwapAnswer::Nothing | SwapAnswer::Mismatch => Some(KeyState::Anything),
                SwapAnswer::Done => Some(new),
                SwapAnswer::Was(value) => (value != expected).then_some(value),
            },
            KeyStep::Goes(_) => Some(KeyState::Nothing),
            KeyStep::Never => None,
        }
    }

    fn step(&self, operation: &'a Operation, is_known: bool) -> KeyStep<'a> {
        let answer = operation.answer().filter(|_| is_known);
        let value = |text: &Option<String>| self.value(text.as_deref());
        match (&operation.action, answer) {
            (Action::Get, Some(Answer::Value(text))) => KeyStep::Was(value(text)),
            (Action::Set(text), Some(Answer::Done) | None) => KeyStep::Becomes(self.value(Some(text))),
            (Action::Append(piece), Some(Answer::Done) | None) => KeyStep::Grows(piece, None),
            (Action::Append(piece), Some(Answer::Value(text @ Some(_)))) => {
                KeyStep::Grows(piece, Some(value(text)))
            }
            (Action::CompareAndSet { expected, new }, answer) => KeyStep::Swaps {
                expected: self.value(Some(expected)),
                new: self.value(Some(new)),
                told: match answer {
                    None => SwapAnswer::Nothing,
                    Some(Answer::Done) => SwapAnswer::Done,
                    Some(Answer::Mismatch) => SwapAnswer::Mismatch,
                    Some(Answer::Value(text)) => SwapAnswer::Was(value(text)),
                },
            },
            (Action::Delete, None) => KeyStep::Goes(None),
            (Action::Delete, Some(Answer::Done)) => KeyStep::Goes(Some(true)),
            (Action::Delete, Some(Answer::Value(None))) => KeyStep::Goes(Some(false)),
            (Action::Get, None | Some(Answer::Done | Answer::Mismatch))
            | (Action::Set(_), Some(Answer::Value(_) | Answer::Mismatch))
            | (Action::Append(_), Some(Answer::Value(None) | Answer::Mismatch))
            | (Action::Delete, Some(Answer::Value(Some(_)) | Answer::Mismatch)) => KeyStep::Never,
        }
    }
}

/// Returns the texts that an operation makes relevant.
fn seen(operation: &Operation, is_known: bool) -> impl Iterator<Item = &str> {
    let expected = match &operation.action {
        Action::CompareAndSet { expected, .. } => Some(expected.as_str()),
        Action::Get | Action::Set(_) | Action::Append(_) | Action::Delete => None,
    };
    let answer = match operation.answer().filter(|_| is_known) {
        Some(Answer::Value(text)) => text.as_deref(),
        Some(Answer::Done | Answer::Mismatch) | None => None,
    };
    expected.into_iter().chain(answer)
}

/// Returns the text that a step appends.
fn piece_of<'a>(step: &KeyStep<'a>) -> Option<&'a str> {
    match *step {
        KeyStep::Grows(piece, _) => Some(piece),
        KeyStep::Was(_) | KeyStep::Becomes(_) | KeyStep::Swaps { .. } | KeyStep::Goes(_) | KeyStep::Never => {
            None
        }
    }
}

impl<'a> Model for SingleKeyModel<'a> {
    type Step = KeyStep<'a>;
    type State = KeyState;

    fn initial(&self) -> KeyState {
        self.initial
    }

    fn anything(&self) -> Option<KeyState> {
        Some(KeyState::Anything)
    }

    fn after(&self, state: KeyState, step: &KeyStep<'a>) -> Option<KeyState> {
        if state == KeyState::Anything {
            return self.after_anything(step);
        }
        match *step {
            KeyStep::Was(value) => (state == value).then_some(state),
            KeyStep::Becomes(value) => Some(value),
            KeyStep::Grows(piece, told) => {
                let grown = self.grown(state, piece);
                told.is_none_or(|told| told == grown).then_some(grown)
            }
            KeyStep::Swaps { expected, new, told } => {
                let is_expected = state == expected;
                let after = if is_expected { new } else { state };
                let fits = match told {
                    SwapAnswer::Nothing => true,
                    SwapAnswer::Done => is_expected,
                    SwapAnswer::Mismatch => !is_expected,
                    SwapAnswer::Was(value) => !is_expected && state == value,
                };
                fits.then_some(after)
            }
            KeyStep::Goes(told) => {
                let is_there = state != KeyState::Nothing;
                told.is_none_or(|told| told == is_there)
                    .then_some(KeyState::Nothing)
            }
            KeyStep::Never => None,
        }
    }

    /// A step to an irrelevant value is useless if no answer distinguishes that value from others.
    fn after_unknown(&self, state: KeyState, step: &KeyStep<'a>) -> Option<KeyState> {
        let after = self.settled(self.after(state, step)?);
        (after != KeyState::Unseen || self.is_unseen_noticed).then_some(after)
    }

    fn part(&self, step: &KeyStep<'a>) -> Part {
        match step {
            KeyStep::Was(_) | KeyStep::Never => Part {
                changes: false,
                depends: true,
                resets: false,
            },
            KeyStep::Grows(_, told) => Part {
                changes: true,
                depends: told.is_some(),
                resets: false,
            },
            KeyStep::Swaps { expected, new, told } => {
                let changes = matches!(told, SwapAnswer::Done | SwapAnswer::Nothing) && expected != new;
                Part {
                    changes,
                    depends: matches!(told, SwapAnswer::Done | SwapAnswer::Was(_)),
                    resets: changes,
                }
            }
            KeyStep::Goes(Some(false)) => Part {
                changes: false,
                depends: false,
                resets: false,
            },
            KeyStep::Becomes(_) | KeyStep::Goes(_) => Part::LEADS_ANYWHERE,
        }
    }

    /// Without a reset a value only grows.
    fn leads_to(&self, state: KeyState, goal: &KeyStep<'a>) -> bool {
        let wanted = match *goal {
            KeyStep::Was(value) | KeyStep::Grows(_, Some(value)) => value,
            KeyStep::Swaps { expected, told, .. } => match told {
                SwapAnswer::Was(value) => value,
                SwapAnswer::Done => expected,
                SwapAnswer::Nothing | SwapAnswer::Mismatch => return true,
            },
            KeyStep::Never => return false,
            KeyStep::Becomes(_) | KeyStep::Grows(_, None) | KeyStep::Goes(_) => return true,
        };
        match (state, wanted) {
            (KeyState::Nothing | KeyState::Anything, _) | (KeyState::Unseen, KeyState::Unseen) => true,
            (
                KeyState::Begun { first, end, length },
                KeyState::Begun {
                    first: wanted,
                    length: wanted_length,
                    ..
                },
            ) => (first..end).contains(&wanted) && length <= wanted_length,
            (KeyState::Begun { .. } | KeyState::Unseen, _) => false,
        }
    }

    /// Replacing one irrelevant value by another can't prevent any answer. A read of an unknown
    /// value reveals it, so it is not idle.
    fn is_idle(&self, state: KeyState, step: &KeyStep<'a>) -> bool {
        if state == KeyState::Anything {
            return !self.part(step).changes && self.after_anything(step) == Some(state);
        }
        match *step {
            KeyStep::Becomes(value) => {
                let is_unseen = state == KeyState::Unseen && self.settled(value) == KeyState::Unseen;
                is_unseen && !self.is_unseen_noticed
            }
            KeyStep::Grows(piece, None) => {
                state == KeyState::Unseen && !self.is_unseen_noticed && !self.pieces.may_hold(piece)
            }
            KeyStep::Was(_)
            | KeyStep::Grows(..)
            | KeyStep::Swaps { .. }
            | KeyStep::Goes(_)
            | KeyStep::Never => !self.part(step).changes && self.after(state, step).is_some(),
        }
    }

    /// True if a step appends a text that some needed value contains, and the result is not such a
    /// value.
    fn wastes(&self, step: &KeyStep<'a>, after: KeyState) -> bool {
        match *step {
            KeyStep::Grows(piece, _) => after == KeyState::Unseen && self.pieces.may_hold(piece),
            KeyStep::Was(_)
            | KeyStep::Becomes(_)
            | KeyStep::Swaps { .. }
            | KeyStep::Goes(_)
            | KeyStep::Never => false,
        }
    }

    fn is_of_use(&self, step: &KeyStep<'a>) -> bool {
        let is_seen = |value: KeyState| self.settled(value) != KeyState::Unseen;
        self.is_unseen_noticed
            || match *step {
                KeyStep::Was(_) | KeyStep::Never => false,
                KeyStep::Becomes(value) => is_seen(value),
                KeyStep::Swaps { new, .. } => is_seen(new),
                KeyStep::Grows(piece, _) => self.pieces.may_hold(piece),
                KeyStep::Goes(_) => true,
            }
    }

    /// A value that no future step needs is equivalent to an irrelevant one.
    fn settled(&self, state: KeyState) -> KeyState {
        let (Some(future_needs), KeyState::Begun { first, end, .. }) = (&self.future_needs, state) else {
            return state;
        };
        if self.is_unseen_noticed || future_needs.may_use(first..end) {
            state
        } else {
            KeyState::Unseen
        }
    }

    fn expect(&mut self, known: &[&KeyStep<'a>], unknown: &[&KeyStep<'a>]) {
        let all = || known.iter().chain(unknown).copied();
        let mut needed: Vec<usize> = all().filter_map(needed_by).collect();
        needed.sort_unstable();
        needed.dedup();
        let needed: Vec<&str> = needed.into_iter().map(|text| self.texts[text]).collect();
        self.pieces = SubstringSet::of(&needed, all().filter_map(piece_of));
        self.future_needs = FutureNeeds::of(self.texts.len(), known, unknown);
    }

    fn in_sight(&mut self, step: &KeyStep<'a>) {
        if let Some(future_needs) = &mut self.future_needs {
            future_needs.sight(step, 1);
        }
    }

    fn out_of_sight(&mut self, step: &KeyStep<'a>) {
        if let Some(future_needs) = &mut self.future_needs {
            future_needs.sight(step, -1);
        }
    }

    fn took(&mut self, step: &KeyStep<'a>, sure: Certainty) {
        if let Some(future_needs) = &mut self.future_needs {
            future_needs.note(step, sure, -1);
        }
    }

    fn took_back(&mut self, step: &KeyStep<'a>, sure: Certainty) {
        if let Some(future_needs) = &mut self.future_needs {
            future_needs.note(step, sure, 1);
        }
    }

    /// True if a text is needed soon, no future write begins it, and the current value does not
    /// either.
    fn strands(&self, state: KeyState) -> bool {
        let future_needs = self.future_needs.as_ref();
        future_needs.is_some_and(|future_needs| future_needs.strands(state))
    }
}
