//! Counts the future operations that need each relevant text.
//!
//! A text is identified by its index among the sorted relevant texts (see [`key_value`](super::key_value)).
//! The search updates the numbers with every step. They show which values are no longer relevant,
//! and when a text that is needed soon has become unreachable.

use std::collections::BTreeSet;
use std::ops::Range;

use super::key_value::{AbstractKeyValue, AnsweredKeyOperation, CompareAndSetAnswer};
use super::model::Certainty;

/// [`FutureValueDemand::may_use`] checks up to this many texts. For more it returns true, which only
/// slows the search down.
const CHECKED_TEXTS_LIMIT: usize = 64;

/// Counting is too slow if the average step writes a prefix of more texts than this.
const TEXTS_PER_STEP_LIMIT: usize = 16;

/// Number of future steps that need each relevant text.
#[derive(Clone, Debug)]
pub(super) struct FutureValueDemand {
    /// Steps with a known outcome that need the text.
    needs: Vec<u32>,
    /// Steps with an unknown outcome that could use the text.
    possible_uses: Vec<u32>,
    /// Steps that need the text soon.
    due: Vec<u32>,
    /// Steps that can set the value to a prefix of the text, whatever the value was.
    prefix_writes: Vec<u32>,
    /// Texts that are needed soon, and of which no future step writes a prefix. The current value must be a
    /// prefix of each of them.
    orphans: BTreeSet<usize>,
}

impl FutureValueDemand {
    /// Counts the steps. Returns `None` if this takes too long, or if there are deletes, after
    /// which a value can start again from nothing at any time.
    pub(super) fn from_steps(
        text_count: usize,
        known: &[&AnsweredKeyOperation<'_>],
        unknown: &[&AnsweredKeyOperation<'_>],
    ) -> Option<Self> {
        let all_steps = || known.iter().chain(unknown);
        let counter_updates: usize = all_steps().map(|step| texts_prefixed_by(step).len()).sum();
        let has_deletes = all_steps().any(|step| matches!(step, AnsweredKeyOperation::Delete(_)));
        let step_count = known.len() + unknown.len();
        if has_deletes || counter_updates > TEXTS_PER_STEP_LIMIT * step_count {
            return None;
        }

        let zeros = || vec![0; text_count];
        let mut demand = Self {
            needs: zeros(),
            possible_uses: zeros(),
            due: zeros(),
            prefix_writes: zeros(),
            orphans: BTreeSet::new(),
        };
        for step in known {
            demand.adjust_counts(step, Certainty::Yes, 1);
        }
        for step in unknown {
            demand.adjust_counts(step, Certainty::No, 1);
        }
        Some(demand)
    }

    /// True if a future step could need one of the texts. Always true for a large range.
    pub(super) fn may_use(&self, mut texts: Range<usize>) -> bool {
        texts.len() > CHECKED_TEXTS_LIMIT
            || texts.any(|text| self.needs[text] > 0 || self.possible_uses[text] > 0)
    }

    /// True if a text that is needed soon is unreachable: no future step writes a prefix of it, and `value`
    /// is not a prefix of it either.
    pub(super) fn has_unreachable_text(&self, value: AbstractKeyValue) -> bool {
        let (Some(lowest), Some(highest)) = (self.orphans.first(), self.orphans.last()) else {
            return false;
        };
        match value {
            // The value is a prefix of exactly the texts `first..end`, so every orphan must be among them.
            AbstractKeyValue::Prefix { first, end, .. } => *lowest < first || *highest >= end,
            AbstractKeyValue::Absent | AbstractKeyValue::Anything => false,
            AbstractKeyValue::Irrelevant => true,
        }
    }

    /// Records that a step was selected (`delta` is -1) or undone (`delta` is 1).
    pub(super) fn adjust_remaining(
        &mut self,
        step: &AnsweredKeyOperation<'_>,
        certainty: Certainty,
        delta: i32,
    ) {
        self.adjust_counts(step, certainty, delta);
        for text in texts_prefixed_by(step) {
            self.update_orphan(text);
        }
    }

    /// Records that a step entered the range of the next answers (`delta` is 1) or left it (`delta` is
    /// -1).
    pub(super) fn adjust_due(&mut self, step: &AnsweredKeyOperation<'_>, delta: i32) {
        if let Some(text) = text_needed_by(step) {
            self.due[text] = self.due[text].wrapping_add_signed(delta);
            self.update_orphan(text);
        }
    }

    /// Adds `delta` to the counter of the text that `step` needs, and to those of the texts that it prefixes.
    fn adjust_counts(&mut self, step: &AnsweredKeyOperation<'_>, certainty: Certainty, delta: i32) {
        let adjust = |count: &mut u32| *count = count.wrapping_add_signed(delta);
        let needs = match certainty {
            Certainty::Yes => &mut self.needs,
            Certainty::No => &mut self.possible_uses,
        };
        if let Some(text) = text_needed_by(step) {
            adjust(&mut needs[text]);
        }
        self.prefix_writes[texts_prefixed_by(step)]
            .iter_mut()
            .for_each(adjust);
    }

    /// Updates whether a text belongs to `orphans`.
    fn update_orphan(&mut self, text: usize) {
        if self.due[text] > 0 && self.prefix_writes[text] == 0 {
            self.orphans.insert(text);
        } else {
            self.orphans.remove(&text);
        }
    }
}

/// Returns the text that the value must equal before or after a step.
pub(super) fn text_needed_by(step: &AnsweredKeyOperation<'_>) -> Option<usize> {
    let value = match *step {
        AnsweredKeyOperation::Read(value) | AnsweredKeyOperation::Append(_, Some(value)) => value,
        AnsweredKeyOperation::CompareAndSet { expected, answer, .. } => match answer {
            CompareAndSetAnswer::Done | CompareAndSetAnswer::Unknown => expected,
            CompareAndSetAnswer::Found(value) => value,
            CompareAndSetAnswer::Mismatch => return None,
        },
        AnsweredKeyOperation::Write(_)
        | AnsweredKeyOperation::Append(_, None)
        | AnsweredKeyOperation::Delete(_)
        | AnsweredKeyOperation::Impossible => return None,
    };
    match value {
        AbstractKeyValue::Prefix { first, .. } => Some(first),
        AbstractKeyValue::Absent | AbstractKeyValue::Irrelevant | AbstractKeyValue::Anything => None,
    }
}

/// Returns the texts of which the value is a prefix after a step, whatever it was before.
fn texts_prefixed_by(step: &AnsweredKeyOperation<'_>) -> Range<usize> {
    let value = match *step {
        AnsweredKeyOperation::Write(value) => value,
        AnsweredKeyOperation::CompareAndSet { new, answer, .. } => match answer {
            CompareAndSetAnswer::Done | CompareAndSetAnswer::Unknown => new,
            CompareAndSetAnswer::Mismatch | CompareAndSetAnswer::Found(_) => return 0..0,
        },
        AnsweredKeyOperation::Read(_)
        | AnsweredKeyOperation::Append(..)
        | AnsweredKeyOperation::Delete(_)
        | AnsweredKeyOperation::Impossible => return 0..0,
    };
    match value {
        AbstractKeyValue::Prefix { first, end, .. } => first..end,
        AbstractKeyValue::Absent | AbstractKeyValue::Irrelevant | AbstractKeyValue::Anything => 0..0,
    }
}
