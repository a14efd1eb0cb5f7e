//! The [`Model`] of a single key of a key-value store.
//!
//! # Invariants
//!
//! A text is *relevant* if an answer returns it, or if a compare-and-set expects it. Appends can
//! create very many long values, so the search stores an [`AbstractKeyValue`] instead of a text.
//!
//! - A value is only ever compared with a relevant text, or with "no value". So all values that are
//!   not a prefix of a relevant text behave alike, and are stored as `Irrelevant`.
//! - An append never makes an irrelevant value relevant. Only a write or a delete ends that state.
//! - The relevant texts are sorted, so those that begin with a value are adjacent. A `Prefix` is
//!   their range, which is never empty, and the length of the value.
//! - Two `Prefix` values are equal exactly if their texts are.
//! - [`Model::after`] alone defines which orders are legal. The methods that prune the search must
//!   never change whether it finds one.
//!
//! # Example
//!
//! The key starts without a value, and the first two operations overlap:
//!
//! ```text
//! client 1:  |---- append a ----|  |- get: ab -|                  |- get: abc -|
//! client 2:     |- append b -|                    |- append c -|
//! ```
//!
//! The relevant texts are `["ab", "abc"]`. An append compares only the bytes after `length`, and
//! only within the current range:
//!
//! | appends, in order | texts that begin with the value | stored as |
//! |---|---|---|
//! | `a` | `ab`, `abc` | `Prefix { first: 0, end: 2, length: 1 }` |
//! | `a`, `b` | `ab`, `abc` | `Prefix { first: 0, end: 2, length: 2 }` |
//! | `a`, `b`, `c` | `abc` | `Prefix { first: 1, end: 2, length: 3 }` |
//! | `b` | none | `Irrelevant` |
//!
//! The two reads are encoded like the second and third row, so the order `a`, `b`, `c` explains
//! both. The history is linearizable. An order that begins with `b` is a dead end at once:
//! [`Model::leads_to`] finds that no appends can turn `Irrelevant` into `ab`.

use std::cmp::Ordering;
use std::ops::Range;

use super::future_needs::{FutureValueDemand, text_needed_by};
use super::history::{Action, Answer, History, Operation};
use super::judge::InitialValueKnowledge;
use super::model::{Certainty, Model, Part};
use super::pieces::SubstringSet;
use super::search::Call;

/// A value of the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum AbstractKeyValue {
    /// There is no value.
    Absent,
    /// A prefix of at least one relevant text.
    Prefix {
        /// Position of the first text that begins with the value.
        first: usize,
        /// Position after the last of these texts.
        end: usize,
        /// Length of the value in bytes.
        length: usize,
    },
    /// A value that is not a prefix of any relevant text.
    Irrelevant,
    /// An unknown value, at the beginning of a stretch.
    Anything,
}

/// An operation with its answer.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AnsweredKeyOperation<'a> {
    /// A read that saw this value.
    Read(AbstractKeyValue),
    /// A write of this value.
    Write(AbstractKeyValue),
    /// An append of this text, with the new value if the client knows it.
    Append(&'a str, Option<AbstractKeyValue>),
    /// A compare-and-set.
    CompareAndSet {
        expected: AbstractKeyValue,
        new: AbstractKeyValue,
        answer: CompareAndSetAnswer,
    },
    /// A delete, with whether there was a value if the client knows it.
    Delete(Option<bool>),
    /// An operation with an impossible answer.
    Impossible,
}

/// Answer to a compare-and-set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum CompareAndSetAnswer {
    /// The answer is unknown.
    Unknown,
    /// The value was replaced.
    Done,
    /// The value was not the expected one.
    Mismatch,
    /// The value was this one, and not the expected one.
    Found(AbstractKeyValue),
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
    distinguishes_irrelevant: bool,
    /// Number of future operations that need each text. `None` if counting takes too long, or if
    /// there are deletes, after which a value can start again from nothing at any time.
    demand: Option<FutureValueDemand>,
}

impl<'a> SingleKeyModel<'a> {
    /// Creates the model and the calls from the operations of a key. The boolean is false for
    /// operations whose answer is ignored.
    pub(super) fn new(
        history: &'a History,
        key: &str,
        operations: &[(&'a Operation, bool)],
        initial_knowledge: InitialValueKnowledge,
    ) -> (Self, Vec<Call<AnsweredKeyOperation<'a>>>) {
        let mut texts: Vec<&str> = operations
            .iter()
            .flat_map(|(operation, uses_answer)| expected_and_returned_texts(operation, *uses_answer))
            .collect();
        texts.sort_unstable();
        texts.dedup();

        let distinguishes_irrelevant = operations
            .iter()
            .any(|(operation, uses_answer)| *uses_answer && may_depend_on_irrelevant_value(operation));

        // The initial value and the steps are encoded by the model, so it must exist first.
        let mut model = Self {
            texts,
            pieces: SubstringSet::default(),
            initial: AbstractKeyValue::Absent,
            distinguishes_irrelevant,
            demand: None,
        };
        model.initial = match initial_knowledge {
            InitialValueKnowledge::FromHistory => model.abstract_value(history.initial_of(key)),
            InitialValueKnowledge::Unknown => AbstractKeyValue::Anything,
        };

        let calls = operations.iter().map(|(operation, uses_answer)| Call {
            called: operation.called,
            answered: if *uses_answer {
                operation.answered_at()
            } else {
                None
            },
            step: model.encode_step(operation, *uses_answer),
        });
        let calls = calls.collect();
        (model, calls)
    }

    /// Converts a text to its place among the relevant texts.
    fn abstract_value(&self, text: Option<&str>) -> AbstractKeyValue {
        text.map_or(AbstractKeyValue::Absent, |text| {
            self.extend_known_prefix(0..self.texts.len(), 0, text)
        })
    }

    /// Returns the value that consists of a known prefix and `rest`. The prefix has `length` bytes, and
    /// exactly the texts in `candidates` begin with it.
    fn extend_known_prefix(&self, candidates: Range<usize>, length: usize, rest: &str) -> AbstractKeyValue {
        let rest = rest.as_bytes();
        let texts = &self.texts[candidates.clone()];

        // The texts are sorted, so those that continue with `rest` are adjacent.
        let sorts_before = |text: &&str| text.as_bytes()[length..].cmp(rest) == Ordering::Less;
        let skipped = texts.partition_point(sorts_before);
        let continues_with_rest = |text: &&str| text.as_bytes()[length..].starts_with(rest);
        let count = texts[skipped..].partition_point(continues_with_rest);
        if count == 0 {
            return AbstractKeyValue::Irrelevant;
        }

        let first = candidates.start + skipped;
        AbstractKeyValue::Prefix {
            first,
            end: first + count,
            length: length + rest.len(),
        }
    }

    /// Returns the value after `piece` is appended to it.
    fn append_piece(&self, value: AbstractKeyValue, piece: &str) -> AbstractKeyValue {
        match value {
            AbstractKeyValue::Absent => self.abstract_value(Some(piece)),
            AbstractKeyValue::Prefix { first, end, length } => {
                self.extend_known_prefix(first..end, length, piece)
            }
            AbstractKeyValue::Irrelevant => AbstractKeyValue::Irrelevant,
            AbstractKeyValue::Anything => AbstractKeyValue::Anything,
        }
    }

    /// True if the value can end with `piece`. Irrelevant values can end with anything.
    fn may_end_with(&self, value: AbstractKeyValue, piece: &str) -> bool {
        match value {
            AbstractKeyValue::Prefix { first, length, .. } => {
                self.texts[first].as_bytes()[..length].ends_with(piece.as_bytes())
            }
            AbstractKeyValue::Absent => false,
            AbstractKeyValue::Irrelevant | AbstractKeyValue::Anything => true,
        }
    }

    /// Returns the value after a step if the value before it is unknown.
    fn apply_step_to_unknown_value(&self, step: &AnsweredKeyOperation<'a>) -> Option<AbstractKeyValue> {
        match *step {
            AnsweredKeyOperation::Read(value) | AnsweredKeyOperation::Write(value) => Some(value),
            AnsweredKeyOperation::Append(_, None) => Some(AbstractKeyValue::Anything),
            AnsweredKeyOperation::Append(piece, Some(answer)) => {
                self.may_end_with(answer, piece).then_some(answer)
            }
            AnsweredKeyOperation::CompareAndSet {
                expected,
                new,
                answer,
            } => match answer {
                CompareAndSetAnswer::Unknown | CompareAndSetAnswer::Mismatch => {
                    Some(AbstractKeyValue::Anything)
                }
                CompareAndSetAnswer::Done => Some(new),
                CompareAndSetAnswer::Found(value) => (value != expected).then_some(value),
            },
            AnsweredKeyOperation::Delete(_) => Some(AbstractKeyValue::Absent),
            AnsweredKeyOperation::Impossible => None,
        }
    }

    /// Converts an operation to a step of the search. Without `uses_answer`, its outcome counts as unknown.
    fn encode_step(&self, operation: &'a Operation, uses_answer: bool) -> AnsweredKeyOperation<'a> {
        let answer = if uses_answer { operation.answer() } else { None };
        let value = |text: &Option<String>| self.abstract_value(text.as_deref());
        match (&operation.action, answer) {
            (Action::Get, Some(Answer::Value(text))) => AnsweredKeyOperation::Read(value(text)),
            (Action::Set(text), Some(Answer::Done) | None) => {
                AnsweredKeyOperation::Write(self.abstract_value(Some(text)))
            }
            (Action::Append(piece), Some(Answer::Done) | None) => AnsweredKeyOperation::Append(piece, None),
            (Action::Append(piece), Some(Answer::Value(text @ Some(_)))) => {
                AnsweredKeyOperation::Append(piece, Some(value(text)))
            }
            (Action::CompareAndSet { expected, new }, answer) => AnsweredKeyOperation::CompareAndSet {
                expected: self.abstract_value(Some(expected)),
                new: self.abstract_value(Some(new)),
                answer: match answer {
                    None => CompareAndSetAnswer::Unknown,
                    Some(Answer::Done) => CompareAndSetAnswer::Done,
                    Some(Answer::Mismatch) => CompareAndSetAnswer::Mismatch,
                    Some(Answer::Value(text)) => CompareAndSetAnswer::Found(value(text)),
                },
            },
            (Action::Delete, None) => AnsweredKeyOperation::Delete(None),
            (Action::Delete, Some(Answer::Done)) => AnsweredKeyOperation::Delete(Some(true)),
            (Action::Delete, Some(Answer::Value(None))) => AnsweredKeyOperation::Delete(Some(false)),
            (Action::Get, None | Some(Answer::Done | Answer::Mismatch))
            | (Action::Set(_), Some(Answer::Value(_) | Answer::Mismatch))
            | (Action::Append(_), Some(Answer::Value(None) | Answer::Mismatch))
            | (Action::Delete, Some(Answer::Value(Some(_)) | Answer::Mismatch)) => {
                AnsweredKeyOperation::Impossible
            }
        }
    }
}

/// True if the answer can depend on a value that no client saw: a compare-and-set found some other value, or
/// a delete found some value.
fn may_depend_on_irrelevant_value(operation: &Operation) -> bool {
    let is_mismatch = operation.answer() == Some(&Answer::Mismatch);
    let is_deleted = operation.action == Action::Delete && operation.answer() == Some(&Answer::Done);
    is_mismatch || is_deleted
}

/// Returns the texts that an operation makes relevant.
fn expected_and_returned_texts(operation: &Operation, uses_answer: bool) -> impl Iterator<Item = &str> {
    let expected = match &operation.action {
        Action::CompareAndSet { expected, .. } => Some(expected.as_str()),
        Action::Get | Action::Set(_) | Action::Append(_) | Action::Delete => None,
    };
    let answer = match operation.answer() {
        Some(Answer::Value(text)) if uses_answer => text.as_deref(),
        Some(Answer::Value(_) | Answer::Done | Answer::Mismatch) | None => None,
    };
    expected.into_iter().chain(answer)
}

/// Returns the text that a step appends.
fn appended_piece<'a>(step: &AnsweredKeyOperation<'a>) -> Option<&'a str> {
    match *step {
        AnsweredKeyOperation::Append(piece, _) => Some(piece),
        AnsweredKeyOperation::Read(_)
        | AnsweredKeyOperation::Write(_)
        | AnsweredKeyOperation::CompareAndSet { .. }
        | AnsweredKeyOperation::Delete(_)
        | AnsweredKeyOperation::Impossible => None,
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
            return self.apply_step_to_unknown_value(step);
        }
        match *step {
            AnsweredKeyOperation::Read(value) => (state == value).then_some(state),
            AnsweredKeyOperation::Write(value) => Some(value),
            AnsweredKeyOperation::Append(piece, answer) => {
                let appended = self.append_piece(state, piece);
                answer.is_none_or(|answer| answer == appended).then_some(appended)
            }
            AnsweredKeyOperation::CompareAndSet {
                expected,
                new,
                answer,
            } => {
                let is_expected = state == expected;
                let after = if is_expected { new } else { state };
                let fits = match answer {
                    CompareAndSetAnswer::Unknown => true,
                    CompareAndSetAnswer::Done => is_expected,
                    CompareAndSetAnswer::Mismatch => !is_expected,
                    CompareAndSetAnswer::Found(value) => !is_expected && state == value,
                };
                fits.then_some(after)
            }
            AnsweredKeyOperation::Delete(found_value) => {
                let has_value = state != AbstractKeyValue::Absent;
                let fits = found_value.is_none_or(|found_value| found_value == has_value);
                fits.then_some(AbstractKeyValue::Absent)
            }
            AnsweredKeyOperation::Impossible => None,
        }
    }

    /// A step to an irrelevant value is useless if no answer distinguishes that value from others.
    fn after_unknown(
        &self,
        state: AbstractKeyValue,
        step: &AnsweredKeyOperation<'a>,
    ) -> Option<AbstractKeyValue> {
        let after = self.settled(self.after(state, step)?);
        (after != AbstractKeyValue::Irrelevant || self.distinguishes_irrelevant).then_some(after)
    }

    fn part(&self, step: &AnsweredKeyOperation<'a>) -> Part {
        match step {
            AnsweredKeyOperation::Read(_) | AnsweredKeyOperation::Impossible => Part {
                changes: false,
                depends: true,
                resets: false,
            },
            AnsweredKeyOperation::Append(_, answer) => Part {
                changes: true,
                depends: answer.is_some(),
                resets: false,
            },
            AnsweredKeyOperation::CompareAndSet {
                expected,
                new,
                answer,
            } => {
                let changes = matches!(answer, CompareAndSetAnswer::Done | CompareAndSetAnswer::Unknown)
                    && expected != new;
                Part {
                    changes,
                    depends: matches!(answer, CompareAndSetAnswer::Done | CompareAndSetAnswer::Found(_)),
                    resets: changes,
                }
            }
            // A delete that found no value.
            AnsweredKeyOperation::Delete(Some(false)) => Part {
                changes: false,
                depends: false,
                resets: false,
            },
            AnsweredKeyOperation::Write(_) | AnsweredKeyOperation::Delete(_) => Part::LEADS_ANYWHERE,
        }
    }

    /// Without a reset, a value only grows. So it must be a prefix of the value that `goal` needs.
    fn leads_to(&self, state: AbstractKeyValue, goal: &AnsweredKeyOperation<'a>) -> bool {
        let wanted = match *goal {
            AnsweredKeyOperation::Read(value) | AnsweredKeyOperation::Append(_, Some(value)) => value,
            AnsweredKeyOperation::CompareAndSet { expected, answer, .. } => match answer {
                CompareAndSetAnswer::Found(value) => value,
                CompareAndSetAnswer::Done => expected,
                CompareAndSetAnswer::Unknown | CompareAndSetAnswer::Mismatch => return true,
            },
            AnsweredKeyOperation::Impossible => return false,
            AnsweredKeyOperation::Write(_)
            | AnsweredKeyOperation::Append(_, None)
            | AnsweredKeyOperation::Delete(_) => return true,
        };
        match (state, wanted) {
            (AbstractKeyValue::Absent | AbstractKeyValue::Anything, _)
            | (AbstractKeyValue::Irrelevant, AbstractKeyValue::Irrelevant) => true,
            (
                AbstractKeyValue::Prefix { first, end, length },
                AbstractKeyValue::Prefix {
                    first: wanted_text,
                    length: wanted_length,
                    ..
                },
            ) => {
                // Both values are prefixes of the same text, and the current one is not the longer one.
                (first..end).contains(&wanted_text) && length <= wanted_length
            }
            (AbstractKeyValue::Prefix { .. } | AbstractKeyValue::Irrelevant, _) => false,
        }
    }

    /// Replacing one irrelevant value by another can't prevent any answer. A read of an unknown
    /// value reveals it, so it is not idle.
    fn is_idle(&self, state: AbstractKeyValue, step: &AnsweredKeyOperation<'a>) -> bool {
        if state == AbstractKeyValue::Anything {
            return !self.part(step).changes && self.apply_step_to_unknown_value(step) == Some(state);
        }
        match *step {
            AnsweredKeyOperation::Write(value) => {
                let stays_irrelevant = state == AbstractKeyValue::Irrelevant
                    && self.settled(value) == AbstractKeyValue::Irrelevant;
                stays_irrelevant && !self.distinguishes_irrelevant
            }
            AnsweredKeyOperation::Append(piece, None) => {
                state == AbstractKeyValue::Irrelevant
                    && !self.distinguishes_irrelevant
                    && !self.pieces.may_contain(piece)
            }
            AnsweredKeyOperation::Read(_)
            | AnsweredKeyOperation::Append(..)
            | AnsweredKeyOperation::CompareAndSet { .. }
            | AnsweredKeyOperation::Delete(_)
            | AnsweredKeyOperation::Impossible => {
                !self.part(step).changes && self.after(state, step).is_some()
            }
        }
    }

    /// True if a step appends a text that some needed value contains, and the result is not such a
    /// value.
    fn wastes(&self, step: &AnsweredKeyOperation<'a>, after: AbstractKeyValue) -> bool {
        match *step {
            AnsweredKeyOperation::Append(piece, _) => {
                after == AbstractKeyValue::Irrelevant && self.pieces.may_contain(piece)
            }
            AnsweredKeyOperation::Read(_)
            | AnsweredKeyOperation::Write(_)
            | AnsweredKeyOperation::CompareAndSet { .. }
            | AnsweredKeyOperation::Delete(_)
            | AnsweredKeyOperation::Impossible => false,
        }
    }

    /// A step with an unknown outcome is useful only if it can produce a value that some answer needs.
    fn is_of_use(&self, step: &AnsweredKeyOperation<'a>) -> bool {
        let is_relevant = |value: AbstractKeyValue| self.settled(value) != AbstractKeyValue::Irrelevant;
        if self.distinguishes_irrelevant {
            return true;
        }
        match *step {
            AnsweredKeyOperation::Read(_) | AnsweredKeyOperation::Impossible => false,
            AnsweredKeyOperation::Write(value) => is_relevant(value),
            AnsweredKeyOperation::CompareAndSet { new, .. } => is_relevant(new),
            AnsweredKeyOperation::Append(piece, _) => self.pieces.may_contain(piece),
            AnsweredKeyOperation::Delete(_) => true,
        }
    }

    /// A value that no future step needs is equivalent to an irrelevant one.
    fn settled(&self, state: AbstractKeyValue) -> AbstractKeyValue {
        let (Some(demand), AbstractKeyValue::Prefix { first, end, .. }) = (&self.demand, state) else {
            return state;
        };
        if self.distinguishes_irrelevant || demand.may_use(first..end) {
            state
        } else {
            AbstractKeyValue::Irrelevant
        }
    }

    /// Finds the appended pieces that occur in a needed text, and counts the steps that need each text.
    fn expect(&mut self, known: &[&AnsweredKeyOperation<'a>], unknown: &[&AnsweredKeyOperation<'a>]) {
        let all_steps = || known.iter().chain(unknown).copied();
        let mut needed: Vec<usize> = all_steps().filter_map(text_needed_by).collect();
        needed.sort_unstable();
        needed.dedup();
        let needed: Vec<&str> = needed.into_iter().map(|text| self.texts[text]).collect();
        self.pieces = SubstringSet::new(&needed, all_steps().filter_map(appended_piece));
        self.demand = FutureValueDemand::from_steps(self.texts.len(), known, unknown);
    }

    fn in_sight(&mut self, step: &AnsweredKeyOperation<'a>) {
        if let Some(demand) = &mut self.demand {
            demand.adjust_due(step, 1);
        }
    }

    fn out_of_sight(&mut self, step: &AnsweredKeyOperation<'a>) {
        if let Some(demand) = &mut self.demand {
            demand.adjust_due(step, -1);
        }
    }

    fn took(&mut self, step: &AnsweredKeyOperation<'a>, certainty: Certainty) {
        if let Some(demand) = &mut self.demand {
            demand.adjust_remaining(step, certainty, -1);
        }
    }

    fn took_back(&mut self, step: &AnsweredKeyOperation<'a>, certainty: Certainty) {
        if let Some(demand) = &mut self.demand {
            demand.adjust_remaining(step, certainty, 1);
        }
    }

    /// True if a text is needed soon, and neither a future write nor the current value is a prefix of it.
    fn strands(&self, state: AbstractKeyValue) -> bool {
        self.demand
            .as_ref()
            .is_some_and(|demand| demand.has_unreachable_text(state))
    }
}
