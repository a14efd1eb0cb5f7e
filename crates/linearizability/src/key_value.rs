//! The [`Model`] of a single key of a key-value store.
//!
//! Appends can create very many long values. But only texts that a client saw or compared with are
//! relevant. Two values that are not the beginning of any such text can't be distinguished. So the
//! relevant texts are sorted, and a value is stored as the range of texts that begin with it, and
//! its length. These numbers are equal exactly if the values are. An append continues the
//! comparison at this length.

use std::cmp::Ordering;
use std::ops::Range;

use super::future_needs::{FutureValueDemand, needed_by};
use super::history::{Action, Answer, History, Operation};
use super::judge::InitialValueKnowledge;
use super::model::{Certainty, Model, Part};
use super::pieces::SubstringSet;
use super::search::Call;

/// A value of the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum AbstractKeyValue {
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
pub(super) enum AnsweredKeyOperation<'a> {
    /// A read that saw this value.
    Was(AbstractKeyValue),
    /// A write of this value.
    Becomes(AbstractKeyValue),
    /// An append of this text, with the new value if the client knows it.
    Grows(&'a str, Option<AbstractKeyValue>),
    /// A compare-and-set.
    Swaps {
        expected: AbstractKeyValue,
        new: AbstractKeyValue,
        told: CompareAndSetAnswer,
    },
    /// A delete, with whether there was a value if the client knows it.
    Goes(Option<bool>),
    /// An operation with an impossible answer.
    Never,
}

/// Answer to a compare-and-set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CompareAndSetAnswer {
    /// The answer is unknown.
    Nothing,
    /// The value was replaced.
    Done,
    /// The value was not the expected one.
    Mismatch,
    /// The value was this one, and not the expected one.
    Was(AbstractKeyValue),
}

/// Model of a single key.
#[derive(Debug)]
pub(super) struct SingleKeyModel<'a> {
    /// The relevant texts, sorted and without duplicates.
    texts: Vec<&'a str>,
    /// The appended texts that occur in a relevant text that some operation needs.
    pieces: SubstringSet,
    initial: AbstractKeyValue,
    /// True if some answer can distinguish an irrelevant value from no value, or from an expected
    /// one.
    is_unseen_noticed: bool,
    /// Number of future operations that need each text. `None` if counting takes too long, or if
    /// there are deletes, after which a value can begin anew at any time.
    future_value_demand: Option<FutureValueDemand>,
}

impl<'a> SingleKeyModel<'a> {
    /// Creates the model and the calls from the operations of a key. The boolean is false for
    /// operations whose answer is ignored.
    pub(super) fn of(
        history: &'a History,
        name: &str,
        operations: &[(&'a Operation, bool)],
        before: InitialValueKnowledge,
    ) -> (Self, Vec<Call<AnsweredKeyOperation<'a>>>) {
        let mut texts: Vec<&str> = operations
            .iter()
            .flat_map(|(operation, is_known)| seen(operation, *is_known))
            .collect();
        texts.sort_unstable();
        texts.dedup();
        let mut key = Self {
            texts,
            pieces: SubstringSet::default(),
            initial: AbstractKeyValue::Nothing,
            is_unseen_noticed: operations.iter().any(|(operation, is_known)| {
                let is_mismatch = operation.answer() == Some(&Answer::Mismatch);
                let is_deleted =
                    operation.action == Action::Delete && operation.answer() == Some(&Answer::Done);
                *is_known && (is_mismatch || is_deleted)
            }),
            future_value_demand: None,
        };
        key.initial = match before {
            InitialValueKnowledge::Nothing => key.value(history.initial_of(name)),
            InitialValueKnowledge::Anything => AbstractKeyValue::Anything,
        };
        let calls = operations.iter().map(|(operation, is_known)| Call {
            called: operation.called,
            answered: operation.answered_at().filter(|_| *is_known),
            step: key.step(operation, *is_known),
        });
        let calls = calls.collect();
        (key, calls)
    }

    fn value(&self, text: Option<&str>) -> AbstractKeyValue {
        text.map_or(AbstractKeyValue::Nothing, |text| {
            self.begun(0..self.texts.len(), 0, text)
        })
    }

    /// Returns the value that continues with `rest` after `length` bytes that the texts in `among`
    /// share.
    fn begun(&self, among: Range<usize>, length: usize, rest: &str) -> AbstractKeyValue {
        let rest = rest.as_bytes();
        let texts = &self.texts[among.clone()];
        let tail = |text: &&str| text.as_bytes()[length..].cmp(rest) == Ordering::Less;
        let skipped = texts.partition_point(tail);
        let begins = |text: &&str| text.as_bytes()[length..].starts_with(rest);
        let count = texts[skipped..].partition_point(begins);
        if count == 0 {
            return AbstractKeyValue::Unseen;
        }
        let first = among.start + skipped;
        AbstractKeyValue::Begun {
            first,
            end: first + count,
            length: length + rest.len(),
        }
    }

    fn grown(&self, value: AbstractKeyValue, piece: &str) -> AbstractKeyValue {
        match value {
            AbstractKeyValue::Nothing => self.value(Some(piece)),
            AbstractKeyValue::Begun { first, end, length } => self.begun(first..end, length, piece),
            AbstractKeyValue::Unseen => AbstractKeyValue::Unseen,
            AbstractKeyValue::Anything => AbstractKeyValue::Anything,
        }
    }

    /// True if the value can end with `piece`. Irrelevant values can end with anything.
    fn may_end(&self, value: AbstractKeyValue, piece: &str) -> bool {
        match value {
            AbstractKeyValue::Begun { first, length, .. } => {
                self.texts[first].as_bytes()[..length].ends_with(piece.as_bytes())
            }
            AbstractKeyValue::Nothing => false,
            AbstractKeyValue::Unseen | AbstractKeyValue::Anything => true,
        }
    }

    /// Returns the value after a step if the value before it is unknown.
    fn after_anything(&self, step: &AnsweredKeyOperation<'a>) -> Option<AbstractKeyValue> {
        match *step {
            AnsweredKeyOperation::Was(value) | AnsweredKeyOperation::Becomes(value) => Some(value),
            AnsweredKeyOperation::Grows(_, None) => Some(AbstractKeyValue::Anything),
            AnsweredKeyOperation::Grows(piece, Some(told)) => self.may_end(told, piece).then_some(told),
            AnsweredKeyOperation::Swaps { expected, new, told } => match told {
                CompareAndSetAnswer::Nothing | CompareAndSetAnswer::Mismatch => {
                    Some(AbstractKeyValue::Anything)
                }
                CompareAndSetAnswer::Done => Some(new),
                CompareAndSetAnswer::Was(value) => (value != expected).then_some(value),
            },
            AnsweredKeyOperation::Goes(_) => Some(AbstractKeyValue::Nothing),
            AnsweredKeyOperation::Never => None,
        }
    }

    fn step(&self, operation: &'a Operation, is_known: bool) -> AnsweredKeyOperation<'a> {
        let answer = operation.answer().filter(|_| is_known);
        let value = |text: &Option<String>| self.value(text.as_deref());
        match (&operation.action, answer) {
            (Action::Get, Some(Answer::Value(text))) => AnsweredKeyOperation::Was(value(text)),
            (Action::Set(text), Some(Answer::Done) | None) => {
                AnsweredKeyOperation::Becomes(self.value(Some(text)))
            }
            (Action::Append(piece), Some(Answer::Done) | None) => AnsweredKeyOperation::Grows(piece, None),
            (Action::Append(piece), Some(Answer::Value(text @ Some(_)))) => {
                AnsweredKeyOperation::Grows(piece, Some(value(text)))
            }
            (Action::CompareAndSet { expected, new }, answer) => AnsweredKeyOperation::Swaps {
                expected: self.value(Some(expected)),
                new: self.value(Some(new)),
                told: match answer {
                    None => CompareAndSetAnswer::Nothing,
                    Some(Answer::Done) => CompareAndSetAnswer::Done,
                    Some(Answer::Mismatch) => CompareAndSetAnswer::Mismatch,
                    Some(Answer::Value(text)) => CompareAndSetAnswer::Was(value(text)),
                },
            },
            (Action::Delete, None) => AnsweredKeyOperation::Goes(None),
            (Action::Delete, Some(Answer::Done)) => AnsweredKeyOperation::Goes(Some(true)),
            (Action::Delete, Some(Answer::Value(None))) => AnsweredKeyOperation::Goes(Some(false)),
            (Action::Get, None | Some(Answer::Done | Answer::Mismatch))
            | (Action::Set(_), Some(Answer::Value(_) | Answer::Mismatch))
            | (Action::Append(_), Some(Answer::Value(None) | Answer::Mismatch))
            | (Action::Delete, Some(Answer::Value(Some(_)) | Answer::Mismatch)) => {
                AnsweredKeyOperation::Never
            }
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
fn piece_of<'a>(step: &AnsweredKeyOperation<'a>) -> Option<&'a str> {
    match *step {
        AnsweredKeyOperation::Grows(piece, _) => Some(piece),
        AnsweredKeyOperation::Was(_)
        | AnsweredKeyOperation::Becomes(_)
        | AnsweredKeyOperation::Swaps { .. }
        | AnsweredKeyOperation::Goes(_)
        | AnsweredKeyOperation::Never => None,
    }
}

impl<'a> Model for SingleKeyModel<'a> {
    type Step = AnsweredKeyOperation<'a>;
    type State = AbstractKeyValue;

    fn initial(&self) -> AbstractKeyValue {
        self.initial
    }

    fn anything(&self) -> Option<AbstractKeyValue> {
        Some(AbstractKeyValue::Anything)
    }

    fn after(&self, state: AbstractKeyValue, step: &AnsweredKeyOperation<'a>) -> Option<AbstractKeyValue> {
        if state == AbstractKeyValue::Anything {
            return self.after_anything(step);
        }
        match *step {
            AnsweredKeyOperation::Was(value) => (state == value).then_some(state),
            AnsweredKeyOperation::Becomes(value) => Some(value),
            AnsweredKeyOperation::Grows(piece, told) => {
                let grown = self.grown(state, piece);
                told.is_none_or(|told| told == grown).then_some(grown)
            }
            AnsweredKeyOperation::Swaps { expected, new, told } => {
                let is_expected = state == expected;
                let after = if is_expected { new } else { state };
                let fits = match told {
                    CompareAndSetAnswer::Nothing => true,
                    CompareAndSetAnswer::Done => is_expected,
                    CompareAndSetAnswer::Mismatch => !is_expected,
                    CompareAndSetAnswer::Was(value) => !is_expected && state == value,
                };
                fits.then_some(after)
            }
            AnsweredKeyOperation::Goes(told) => {
                let is_there = state != AbstractKeyValue::Nothing;
                told.is_none_or(|told| told == is_there)
                    .then_some(AbstractKeyValue::Nothing)
            }
            AnsweredKeyOperation::Never => None,
        }
    }

    /// A step to an irrelevant value is useless if no answer distinguishes that value from others.
    fn after_unknown(
        &self,
        state: AbstractKeyValue,
        step: &AnsweredKeyOperation<'a>,
    ) -> Option<AbstractKeyValue> {
        let after = self.settled(self.after(state, step)?);
        (after != AbstractKeyValue::Unseen || self.is_unseen_noticed).then_some(after)
    }

    fn part(&self, step: &AnsweredKeyOperation<'a>) -> Part {
        match step {
            AnsweredKeyOperation::Was(_) | AnsweredKeyOperation::Never => Part {
                changes: false,
                depends: true,
                resets: false,
            },
            AnsweredKeyOperation::Grows(_, told) => Part {
                changes: true,
                depends: told.is_some(),
                resets: false,
            },
            AnsweredKeyOperation::Swaps { expected, new, told } => {
                let changes = matches!(told, CompareAndSetAnswer::Done | CompareAndSetAnswer::Nothing)
                    && expected != new;
                Part {
                    changes,
                    depends: matches!(told, CompareAndSetAnswer::Done | CompareAndSetAnswer::Was(_)),
                    resets: changes,
                }
            }
            AnsweredKeyOperation::Goes(Some(false)) => Part {
                changes: false,
                depends: false,
                resets: false,
            },
            AnsweredKeyOperation::Becomes(_) | AnsweredKeyOperation::Goes(_) => Part::LEADS_ANYWHERE,
        }
    }

    /// Without a reset a value only grows.
    fn leads_to(&self, state: AbstractKeyValue, goal: &AnsweredKeyOperation<'a>) -> bool {
        let wanted = match *goal {
            AnsweredKeyOperation::Was(value) | AnsweredKeyOperation::Grows(_, Some(value)) => value,
            AnsweredKeyOperation::Swaps { expected, told, .. } => match told {
                CompareAndSetAnswer::Was(value) => value,
                CompareAndSetAnswer::Done => expected,
                CompareAndSetAnswer::Nothing | CompareAndSetAnswer::Mismatch => return true,
            },
            AnsweredKeyOperation::Never => return false,
            AnsweredKeyOperation::Becomes(_)
            | AnsweredKeyOperation::Grows(_, None)
            | AnsweredKeyOperation::Goes(_) => return true,
        };
        match (state, wanted) {
            (AbstractKeyValue::Nothing | AbstractKeyValue::Anything, _)
            | (AbstractKeyValue::Unseen, AbstractKeyValue::Unseen) => true,
            (
                AbstractKeyValue::Begun { first, end, length },
                AbstractKeyValue::Begun {
                    first: wanted,
                    length: wanted_length,
                    ..
                },
            ) => (first..end).contains(&wanted) && length <= wanted_length,
            (AbstractKeyValue::Begun { .. } | AbstractKeyValue::Unseen, _) => false,
        }
    }

    /// Replacing one irrelevant value by another can't prevent any answer. A read of an unknown
    /// value reveals it, so it is not idle.
    fn is_idle(&self, state: AbstractKeyValue, step: &AnsweredKeyOperation<'a>) -> bool {
        if state == AbstractKeyValue::Anything {
            return !self.part(step).changes && self.after_anything(step) == Some(state);
        }
        match *step {
            AnsweredKeyOperation::Becomes(value) => {
                let is_unseen =
                    state == AbstractKeyValue::Unseen && self.settled(value) == AbstractKeyValue::Unseen;
                is_unseen && !self.is_unseen_noticed
            }
            AnsweredKeyOperation::Grows(piece, None) => {
                state == AbstractKeyValue::Unseen && !self.is_unseen_noticed && !self.pieces.may_hold(piece)
            }
            AnsweredKeyOperation::Was(_)
            | AnsweredKeyOperation::Grows(..)
            | AnsweredKeyOperation::Swaps { .. }
            | AnsweredKeyOperation::Goes(_)
            | AnsweredKeyOperation::Never => !self.part(step).changes && self.after(state, step).is_some(),
        }
    }

    /// True if a step appends a text that some needed value contains, and the result is not such a
    /// value.
    fn wastes(&self, step: &AnsweredKeyOperation<'a>, after: AbstractKeyValue) -> bool {
        match *step {
            AnsweredKeyOperation::Grows(piece, _) => {
                after == AbstractKeyValue::Unseen && self.pieces.may_hold(piece)
            }
            AnsweredKeyOperation::Was(_)
            | AnsweredKeyOperation::Becomes(_)
            | AnsweredKeyOperation::Swaps { .. }
            | AnsweredKeyOperation::Goes(_)
            | AnsweredKeyOperation::Never => false,
        }
    }

    fn is_of_use(&self, step: &AnsweredKeyOperation<'a>) -> bool {
        let is_seen = |value: AbstractKeyValue| self.settled(value) != AbstractKeyValue::Unseen;
        self.is_unseen_noticed
            || match *step {
                AnsweredKeyOperation::Was(_) | AnsweredKeyOperation::Never => false,
                AnsweredKeyOperation::Becomes(value) => is_seen(value),
                AnsweredKeyOperation::Swaps { new, .. } => is_seen(new),
                AnsweredKeyOperation::Grows(piece, _) => self.pieces.may_hold(piece),
                AnsweredKeyOperation::Goes(_) => true,
            }
    }

    /// A value that no future step needs is equivalent to an irrelevant one.
    fn settled(&self, state: AbstractKeyValue) -> AbstractKeyValue {
        let (Some(future_value_demand), AbstractKeyValue::Begun { first, end, .. }) =
            (&self.future_value_demand, state)
        else {
            return state;
        };
        if self.is_unseen_noticed || future_value_demand.may_use(first..end) {
            state
        } else {
            AbstractKeyValue::Unseen
        }
    }

    fn expect(&mut self, known: &[&AnsweredKeyOperation<'a>], unknown: &[&AnsweredKeyOperation<'a>]) {
        let all = || known.iter().chain(unknown).copied();
        let mut needed: Vec<usize> = all().filter_map(needed_by).collect();
        needed.sort_unstable();
        needed.dedup();
        let needed: Vec<&str> = needed.into_iter().map(|text| self.texts[text]).collect();
        self.pieces = SubstringSet::of(&needed, all().filter_map(piece_of));
        self.future_value_demand = FutureValueDemand::of(self.texts.len(), known, unknown);
    }

    fn in_sight(&mut self, step: &AnsweredKeyOperation<'a>) {
        if let Some(future_value_demand) = &mut self.future_value_demand {
            future_value_demand.sight(step, 1);
        }
    }

    fn out_of_sight(&mut self, step: &AnsweredKeyOperation<'a>) {
        if let Some(future_value_demand) = &mut self.future_value_demand {
            future_value_demand.sight(step, -1);
        }
    }

    fn took(&mut self, step: &AnsweredKeyOperation<'a>, sure: Certainty) {
        if let Some(future_value_demand) = &mut self.future_value_demand {
            future_value_demand.note(step, sure, -1);
        }
    }

    fn took_back(&mut self, step: &AnsweredKeyOperation<'a>, sure: Certainty) {
        if let Some(future_value_demand) = &mut self.future_value_demand {
            future_value_demand.note(step, sure, 1);
        }
    }

    /// True if a text is needed soon, no future write begins it, and the current value does not
    /// either.
    fn strands(&self, state: AbstractKeyValue) -> bool {
        let future_value_demand = self.future_value_demand.as_ref();
        future_value_demand.is_some_and(|future_value_demand| future_value_demand.strands(state))
    }
}
