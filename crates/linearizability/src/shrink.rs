//! Shortens a history that is not linearizable to a small part that shows why.
//!
//! The result must still prove the violation. If a write were removed, a correct read of its value
//! would look wrong. So an operation that can change the value is never removed, but made *loose*:
//! its answer is ignored, and it can take effect at any time after its call or never. Reads are
//! removed. If no order exists even then, none exists for the whole history.

use std::collections::BTreeSet;

use super::history::{Action, Answer, History, Moment};
use super::judge::{Failure, InitialValueKnowledge, has_order, judge_key};
use super::replay::KnownValue;
use super::search::{Finding, Limits};

/// A few operations of one key for which no order exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stretch {
    /// Operations that were answered up to this time are left out, and the value is unknown. `None`
    /// if the stretch starts at the beginning of the history.
    pub begin: Option<Moment>,
    /// Operations whose answers contradict each other: positions in the history, in the order of
    /// the calls.
    pub kept: Vec<usize>,
    /// Operations whose answer is ignored or unknown. They can take effect at any time after their
    /// calls, or never.
    pub loose: Vec<usize>,
    /// The longest partial order of the kept operations. It can contain loose ones.
    pub failure: Failure,
}

/// Maximum amount of work: the number of operations in all attempts. An attempt that reaches its
/// limit counts as its maximum number of steps.
const WORK: usize = 20_000_000;

/// Limits of one attempt.
const ATTEMPT: Limits = Limits {
    bytes: 64 << 20,
    steps: 1_000_000,
};

/// Number of answers in the first attempt, and the maximum before all answers are used.
const FIRST: usize = 64;
const MOST: usize = 1 << 14;

/// Shortens a failure to a stretch. Equal failures produce equal stretches. If this takes too long,
/// the stretch is longer than necessary.
pub fn shorten(history: &History, failure: &Failure) -> Stretch {
    let mut shrinker = HistoryShrinker::of(history, failure);
    // With fewer answers, fewer loose operations are useful.
    shrinker.shorten(ShrinkScope::Unchanging);
    shrinker.shorten(ShrinkScope::All);
    shrinker.finish()
}

/// The operations that can be made loose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShrinkScope {
    /// Operations that can't change the value.
    Unchanging,
    /// All operations.
    All,
}

struct HistoryShrinker<'a> {
    history: &'a History,
    begin: Option<Moment>,
    kept: Vec<usize>,
    loose: Vec<usize>,
    failure: Failure,
    work: usize,
}

impl<'a> HistoryShrinker<'a> {
    /// Begins with the latest operations before the failure, because the contradiction is usually
    /// there. Operations that were called after the impossible answer are irrelevant.
    fn of(history: &'a History, failure: &Failure) -> Self {
        let end = history.operations[failure.blamed].answered_at();
        let mut shrinker = Self {
            history,
            begin: None,
            kept: Vec::new(),
            loose: Vec::new(),
            failure: failure.clone(),
            work: 0,
        };
        shrinker.select_range(None, end);
        let moments = shrinker
            .kept
            .iter()
            .filter_map(|at| history.operations[*at].answered_at());
        let mut answers: Vec<Moment> = moments.collect();
        answers.sort_unstable();
        let mut count = FIRST;
        while count < answers.len().min(MOST) {
            shrinker.select_range(Some(answers[answers.len() - 1 - count]), end);
            if shrinker.has_order(&shrinker.kept, &shrinker.loose) == Some(false) {
                return shrinker;
            }
            count *= 4;
        }
        shrinker.select_range(None, end);
        if shrinker.has_order(&shrinker.kept, &shrinker.loose) != Some(false) {
            shrinker.select_range(None, None);
        }
        shrinker
    }

    /// Keeps the operations that were called after `begin` and answered until `end`. Concurrent
    /// ones that can change the value are loose.
    fn select_range(&mut self, begin: Option<Moment>, end: Option<Moment>) {
        let operations = &self.history.operations;
        let has_begun = |moment: Moment| begin.is_none_or(|begin| moment > begin);
        let is_in_time = |moment: Moment| end.is_none_or(|end| moment <= end);
        let is_part = |at: &usize| {
            let operation = &operations[*at];
            operation.key == self.failure.key
                && is_in_time(operation.called)
                && operation.answered_at().is_none_or(has_begun)
        };
        let is_kept = |at: &usize| {
            has_begun(operations[*at].called) && operations[*at].answered_at().is_some_and(is_in_time)
        };
        let (mut kept, loose): (Vec<_>, Vec<_>) = (0..operations.len()).filter(is_part).partition(is_kept);
        kept.sort_by_key(|at| operations[*at].called);
        let loose = loose
            .into_iter()
            .filter(|at| changes(self.history, *at))
            .collect();
        (self.begin, self.kept, self.loose) = (begin, kept, loose);
    }

    fn has_order(&self, kept: &[usize], loose: &[usize]) -> Option<bool> {
        let operations = taken_for(kept, loose);
        has_order(
            self.history,
            &self.failure.key,
            &operations,
            InitialValueKnowledge::of(self.begin),
            ATTEMPT,
        )
    }

    /// Makes as many operations loose as possible, in ever smaller groups.
    fn shorten(&mut self, scope: ShrinkScope) {
        let mut size = self.kept.len().next_power_of_two();
        loop {
            let before = self.kept.len();
            self.pass(scope, size);
            if size > 1 {
                size /= 2;
            } else if self.kept.len() == before || self.work > WORK {
                return;
            }
        }
    }

    /// Tries to make each group of `size` operations loose.
    fn pass(&mut self, scope: ShrinkScope, size: usize) {
        let mut tried = 0;
        while self.work < WORK {
            let is_meant = |at: &&usize| scope == ShrinkScope::All || !changes(self.history, **at);
            let meant = self.kept.iter().filter(is_meant).skip(tried).take(size);
            let run: BTreeSet<usize> = meant.copied().collect();
            if run.is_empty() {
                return;
            }
            if !self.try_to_loosen(&run) {
                tried += run.len();
            }
        }
    }

    fn try_to_loosen(&mut self, run: &BTreeSet<usize>) -> bool {
        let (gone, kept): (Vec<usize>, Vec<usize>) = self.kept.iter().partition(|at| run.contains(at));
        let mut loose = self.loose.clone();
        loose.extend(gone.into_iter().filter(|at| changes(self.history, *at)));
        self.work += kept.len() + loose.len();
        match self.has_order(&kept, &loose) {
            Some(false) => {
                (self.kept, self.loose) = (kept, loose);
                true
            }
            Some(true) => false,
            None => {
                self.work += usize::try_from(ATTEMPT.steps).unwrap_or(WORK);
                false
            }
        }
    }

    fn finish(mut self) -> Stretch {
        let (history, key) = (self.history, &self.failure.key);
        let operations = taken_for(&self.kept, &self.loose);
        let before = InitialValueKnowledge::of(self.begin);
        if let Finding::None(stuck) = judge_key(history, key, &operations, before, ATTEMPT) {
            self.failure = Failure::of(history, key, &operations, before, stuck);
        }
        self.loose.sort_unstable();
        Stretch {
            begin: self.begin,
            kept: self.kept,
            loose: self.loose,
            failure: self.failure,
        }
    }
}

impl Stretch {
    /// Returns the initial value, and the value after each operation of the order.
    pub(super) fn values(&self, history: &History) -> Vec<KnownValue> {
        let failure = &self.failure;
        let mut value = KnownValue::at_first(history, &failure.key, InitialValueKnowledge::of(self.begin));
        let mut values = vec![value.clone()];
        for at in &failure.order {
            value.apply(&history.operations[*at], self.kept.contains(at));
            values.push(value.clone());
        }
        values
    }
}

/// Combines kept operations with loose ones, whose answers are ignored.
fn taken_for(kept: &[usize], loose: &[usize]) -> Vec<(usize, bool)> {
    let known = kept.iter().map(|at| (*at, true));
    known.chain(loose.iter().map(|at| (*at, false))).collect()
}

/// True if the operation can have changed the value. Some answers show that it did not.
fn changes(history: &History, at: usize) -> bool {
    let operation = &history.operations[at];
    match (&operation.action, operation.answer()) {
        (Action::Get, _)
        | (Action::CompareAndSet { .. }, Some(Answer::Mismatch | Answer::Value(_)))
        | (Action::Delete, Some(Answer::Value(_))) => false,
        (Action::Set(_) | Action::Append(_) | Action::CompareAndSet { .. } | Action::Delete, _) => true,
    }
}
