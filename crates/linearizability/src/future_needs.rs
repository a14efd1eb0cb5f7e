//! Counts the future operations that need each relevant text.
//!
//! The search updates the numbers with every step. They show which values are no longer relevant,
//! and when a text that is needed soon has become unreachable.

use std::collections::BTreeSet;
use std::ops::Range;

use super::key_value::{AbstractKeyValue, AnsweredKeyOperation, CompareAndSetAnswer};
use super::model::Certainty;

/// Number of texts up to which each one is checked. For more, the answer is "yes", which only costs
/// time.
const FEW_TEXTS: usize = 64;

/// Number of future steps that need each relevant text.
#[derive(Clone, Debug)]
pub(super) struct FutureValueDemand {
    /// Steps with a known outcome that need the text.
    needs: Vec<u32>,
    /// Steps with an unknown outcome that could use the text.
    possible_uses: Vec<u32>,
    /// Steps that need the text soon.
    due: Vec<u32>,
    /// Steps that can set the value to a beginning of the text, whatever the value was.
    begins: Vec<u32>,
    /// Texts that are needed soon and that no future step begins. The current value must be a
    /// beginning of each of them.
    orphans: BTreeSet<usize>,
}

impl FutureValueDemand {
    /// Counts the steps. Returns `None` if this takes too long, or if there are deletes, after
    /// which a value can begin anew at any time.
    pub(super) fn of(
        texts: usize,
        known: &[&AnsweredKeyOperation<'_>],
        unknown: &[&AnsweredKeyOperation<'_>],
    ) -> Option<Self> {
        let all = || known.iter().chain(unknown);
        let work: usize = all().map(|step| begun_by(step).len()).sum();
        let has_deletes = all().any(|step| matches!(step, AnsweredKeyOperation::Goes(_)));
        if has_deletes || work > 16 * (known.len() + unknown.len()) {
            return None;
        }
        let nothing = || vec![0; texts];
        let mut future_value_demand = Self {
            needs: nothing(),
            possible_uses: nothing(),
            due: nothing(),
            begins: nothing(),
            orphans: BTreeSet::new(),
        };
        for step in known {
            future_value_demand.count(step, Certainty::Yes, 1);
        }
        for step in unknown {
            future_value_demand.count(step, Certainty::No, 1);
        }
        Some(future_value_demand)
    }

    /// True if a future step could need one of the texts. Always true for a large range.
    pub(super) fn may_use(&self, mut texts: Range<usize>) -> bool {
        texts.len() > FEW_TEXTS || texts.any(|text| self.needs[text] > 0 || self.possible_uses[text] > 0)
    }

    /// True if some text is needed, no future step begins it, and the value is not a beginning of
    /// it.
    pub(super) fn strands(&self, value: AbstractKeyValue) -> bool {
        let (Some(lowest), Some(highest)) = (self.orphans.first(), self.orphans.last()) else {
            return false;
        };
        match value {
            AbstractKeyValue::Begun { first, end, .. } => *lowest < first || *highest >= end,
            AbstractKeyValue::Nothing | AbstractKeyValue::Anything => false,
            AbstractKeyValue::Unseen => true,
        }
    }

    /// Records that a step was selected (`by` is -1) or undone (`by` is 1).
    pub(super) fn note(&mut self, step: &AnsweredKeyOperation<'_>, sure: Certainty, by: i32) {
        self.count(step, sure, by);
        begun_by(step).for_each(|text| self.update_orphan(text));
    }

    /// Records that a step entered the range of the next answers (`by` is 1) or left it (`by` is
    /// -1).
    pub(super) fn sight(&mut self, step: &AnsweredKeyOperation<'_>, by: i32) {
        if let Some(text) = needed_by(step) {
            self.due[text] = self.due[text].wrapping_add_signed(by);
            self.update_orphan(text);
        }
    }

    fn count(&mut self, step: &AnsweredKeyOperation<'_>, sure: Certainty, by: i32) {
        let change = |count: &mut u32| *count = count.wrapping_add_signed(by);
        let needs = match sure {
            Certainty::Yes => &mut self.needs,
            Certainty::No => &mut self.possible_uses,
        };
        if let Some(text) = needed_by(step) {
            change(&mut needs[text]);
        }
        self.begins[begun_by(step)].iter_mut().for_each(change);
    }

    /// Updates whether a text belongs to `orphans`.
    fn update_orphan(&mut self, text: usize) {
        if self.due[text] > 0 && self.begins[text] == 0 {
            self.orphans.insert(text);
        } else {
            self.orphans.remove(&text);
        }
    }
}

/// Returns the text that the value must equal before or after a step.
pub(super) fn needed_by(step: &AnsweredKeyOperation<'_>) -> Option<usize> {
    let value = match *step {
        AnsweredKeyOperation::Was(value) | AnsweredKeyOperation::Grows(_, Some(value)) => value,
        AnsweredKeyOperation::Swaps { expected, told, .. } => match told {
            CompareAndSetAnswer::Done | CompareAndSetAnswer::Nothing => expected,
            CompareAndSetAnswer::Was(value) => value,
            CompareAndSetAnswer::Mismatch => return None,
        },
        AnsweredKeyOperation::Becomes(_)
        | AnsweredKeyOperation::Grows(_, None)
        | AnsweredKeyOperation::Goes(_)
        | AnsweredKeyOperation::Never => return None,
    };
    match value {
        AbstractKeyValue::Begun { first, .. } => Some(first),
        AbstractKeyValue::Nothing | AbstractKeyValue::Unseen | AbstractKeyValue::Anything => None,
    }
}

/// Returns the texts of which the value is a beginning after a step, whatever it was before.
fn begun_by(step: &AnsweredKeyOperation<'_>) -> Range<usize> {
    let value = match *step {
        AnsweredKeyOperation::Becomes(value) => value,
        AnsweredKeyOperation::Swaps { new, told, .. } => match told {
            CompareAndSetAnswer::Done | CompareAndSetAnswer::Nothing => new,
            CompareAndSetAnswer::Mismatch | CompareAndSetAnswer::Was(_) => return 0..0,
        },
        AnsweredKeyOperation::Was(_)
        | AnsweredKeyOperation::Grows(..)
        | AnsweredKeyOperation::Goes(_)
        | AnsweredKeyOperation::Never => return 0..0,
    };
    match value {
        AbstractKeyValue::Begun { first, end, .. } => first..end,
        AbstractKeyValue::Nothing | AbstractKeyValue::Unseen | AbstractKeyValue::Anything => 0..0,
    }
}
