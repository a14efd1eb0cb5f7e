//! Shortens a history that is not linearizable to a small part that shows why.
//!
//! The result must still prove the violation. If a write were removed, a correct read of its value
//! would look wrong. So an operation that can change the value is never removed, but made *loose*:
//! its answer is ignored, and it can take effect at any time after its call or never. Reads are
//! removed. If no order exists even then, none exists for the whole history.

use std::collections::BTreeSet;

use super::history::{Action, Answer, History, Moment};
use super::judge::{CheckedOperation, Failure, InitialValueKnowledge, check_key_linearizability, has_order};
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
const WORK_LIMIT: usize = 20_000_000;

/// Limits of one attempt.
const ATTEMPT_LIMITS: Limits = Limits {
    bytes: 64 << 20,
    steps: 1_000_000,
};

/// Number of answers in the first range that is tried.
const FIRST_RANGE_ANSWERS: usize = 64;
/// If no range with fewer answers has a contradiction, all answers are used.
const RANGE_ANSWERS_LIMIT: usize = 1 << 14;

/// Reduces a failure to a few operations that still contradict each other.
///
/// Equal failures produce equal stretches. The work is limited, so the stretch of a large failure can be
/// longer than necessary.
pub fn shorten(history: &History, failure: &Failure) -> Stretch {
    let mut shrinker = HistoryShrinker::with_initial_failing_range(history, failure);
    // With fewer answers, fewer loose operations are useful.
    shrinker.ignore_all_unneeded_answers(ShrinkScope::Unchanging);
    shrinker.ignore_all_unneeded_answers(ShrinkScope::All);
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
    /// Work done so far, in the unit of [`WORK_LIMIT`].
    work: usize,
}

impl<'a> HistoryShrinker<'a> {
    /// Begins with the latest operations before the failure, because the contradiction is usually
    /// there. Operations that were called after the impossible answer are irrelevant.
    fn with_initial_failing_range(history: &'a History, failure: &Failure) -> Self {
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
            .filter_map(|position| history.operations[*position].answered_at());
        let mut answer_times: Vec<Moment> = moments.collect();
        answer_times.sort_unstable();

        // Try ever longer ranges that end at the impossible answer.
        let count_limit = answer_times.len().min(RANGE_ANSWERS_LIMIT);
        let mut count = FIRST_RANGE_ANSWERS;
        while count < count_limit {
            let last_answer_before_range = answer_times[answer_times.len() - 1 - count];
            shrinker.select_range(Some(last_answer_before_range), end);
            if shrinker.is_contradiction_proven() {
                return shrinker;
            }
            count *= 4;
        }

        // Fall back to everything up to that answer, and then to the whole history of the key.
        shrinker.select_range(None, end);
        if !shrinker.is_contradiction_proven() {
            shrinker.select_range(None, None);
        }
        shrinker
    }

    /// Keeps the operations that were called after `begin` and answered until `end`. Concurrent ones that
    /// can change the value are *loose*: their answers are ignored. A bound of `None` means no limit.
    fn select_range(&mut self, begin: Option<Moment>, end: Option<Moment>) {
        let operations = &self.history.operations;
        let is_after_begin = |moment: Moment| begin.is_none_or(|begin| moment > begin);
        let is_by_end = |moment: Moment| end.is_none_or(|end| moment <= end);
        let overlaps_range = |position: &usize| {
            let operation = &operations[*position];
            operation.key == self.failure.key
                && is_by_end(operation.called)
                && operation.answered_at().is_none_or(is_after_begin)
        };
        let is_inside_range = |position: &usize| {
            is_after_begin(operations[*position].called)
                && operations[*position].answered_at().is_some_and(is_by_end)
        };

        let (mut kept, partly_inside): (Vec<_>, Vec<_>) = (0..operations.len())
            .filter(overlaps_range)
            .partition(is_inside_range);
        kept.sort_by_key(|position| operations[*position].called);
        let loose = partly_inside
            .into_iter()
            .filter(|position| may_change_value(self.history, *position))
            .collect();

        self.begin = begin;
        self.kept = kept;
        self.loose = loose;
    }

    /// True if a search shows, within its limits, that the selected operations have no order.
    fn is_contradiction_proven(&self) -> bool {
        self.has_order(&self.kept, &self.loose) == Some(false)
    }

    /// Returns whether an order exists, or `None` if the attempt reached a limit.
    fn has_order(&self, kept: &[usize], loose: &[usize]) -> Option<bool> {
        let operations = combine_kept_and_loose(kept, loose);
        has_order(
            self.history,
            &self.failure.key,
            &operations,
            InitialValueKnowledge::from_stretch_begin(self.begin),
            ATTEMPT_LIMITS,
        )
    }

    /// Makes as many operations loose as possible, in ever smaller groups.
    fn ignore_all_unneeded_answers(&mut self, scope: ShrinkScope) {
        let mut group_size = self.kept.len().next_power_of_two();
        loop {
            let kept_before = self.kept.len();
            self.ignore_answers_in_groups(scope, group_size);
            if group_size > 1 {
                group_size /= 2;
                continue;
            }

            // Repeat the pass with single operations as long as it achieves something.
            let has_loosened_any = self.kept.len() != kept_before;
            if !has_loosened_any || self.work > WORK_LIMIT {
                return;
            }
        }
    }

    /// Tries to make each group of `group_size` operations loose.
    fn ignore_answers_in_groups(&mut self, scope: ShrinkScope, group_size: usize) {
        // A loosened group leaves `self.kept`, so only the groups that had to stay are skipped.
        let mut skipped = 0;
        while self.work < WORK_LIMIT {
            let is_in_scope =
                |position: &&usize| scope == ShrinkScope::All || !may_change_value(self.history, **position);
            let candidates = self
                .kept
                .iter()
                .filter(is_in_scope)
                .skip(skipped)
                .take(group_size);
            let group: BTreeSet<usize> = candidates.copied().collect();
            if group.is_empty() {
                return;
            }

            let is_loosened = self.try_ignore_answers(&group);
            if !is_loosened {
                skipped += group.len();
            }
        }
    }

    /// Makes a group of kept operations loose, if the contradiction remains. Returns true if it did.
    fn try_ignore_answers(&mut self, group: &BTreeSet<usize>) -> bool {
        let (loosened, kept): (Vec<usize>, Vec<usize>) =
            self.kept.iter().partition(|position| group.contains(position));

        // An operation that can't change the value is dropped altogether.
        let mut loose = self.loose.clone();
        loose.extend(
            loosened
                .into_iter()
                .filter(|position| may_change_value(self.history, *position)),
        );

        self.work += kept.len() + loose.len();
        match self.has_order(&kept, &loose) {
            Some(false) => {
                self.kept = kept;
                self.loose = loose;
                true
            }
            Some(true) => false,
            None => {
                // The attempt reached its limit, so it counts as its maximum number of steps.
                self.work += usize::try_from(ATTEMPT_LIMITS.steps).unwrap_or(WORK_LIMIT);
                false
            }
        }
    }

    /// Returns the stretch, with a failure that describes only the remaining operations. If that search
    /// reaches its limits, the original failure stays.
    fn finish(mut self) -> Stretch {
        let history = self.history;
        let key = &self.failure.key;
        let operations = combine_kept_and_loose(&self.kept, &self.loose);
        let initial_knowledge = InitialValueKnowledge::from_stretch_begin(self.begin);
        if let Finding::None(stuck) =
            check_key_linearizability(history, key, &operations, initial_knowledge, ATTEMPT_LIMITS)
        {
            self.failure = Failure::from_stuck(history, key, &operations, initial_knowledge, stuck);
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
    pub(super) fn values_along_order(&self, history: &History) -> Vec<KnownValue> {
        let failure = &self.failure;
        let mut value = KnownValue::initial(
            history,
            &failure.key,
            InitialValueKnowledge::from_stretch_begin(self.begin),
        );
        let mut values = vec![value.clone()];
        for position in &failure.order {
            value.apply(&history.operations[*position], self.kept.contains(position));
            values.push(value.clone());
        }
        values
    }
}

/// Combines kept operations with loose ones, whose answers are ignored.
fn combine_kept_and_loose(kept: &[usize], loose: &[usize]) -> Vec<CheckedOperation> {
    let kept = kept.iter().map(|&position| CheckedOperation {
        position,
        uses_answer: true,
    });
    let loose = loose.iter().map(|&position| CheckedOperation {
        position,
        uses_answer: false,
    });
    kept.chain(loose).collect()
}

/// True if the operation can have changed the value. Some answers show that it did not.
fn may_change_value(history: &History, position: usize) -> bool {
    let operation = &history.operations[position];
    match (&operation.action, operation.answer()) {
        (Action::Get, _)
        | (Action::CompareAndSet { .. }, Some(Answer::Mismatch | Answer::Value(_)))
        | (Action::Delete, Some(Answer::Value(_))) => false,
        (Action::Set(_) | Action::Append(_) | Action::CompareAndSet { .. } | Action::Delete, _) => true,
    }
}
