//! Checks a few consecutive calls alone.
//!
//! If the calls in a time window contradict each other for every value at the beginning, no order
//! of the whole history exists. The reason: assume that there is such an order. Cut it at the point
//! where everything that was answered before the window has happened. At this point the value is
//! some value. The rest of the order contains all calls of the window. Operations that were pending
//! or have an unknown outcome are before or after the cut. So the rest is an order for the window,
//! in which such operations can happen at any time or never.
//!
//! Calls after the end of the window are irrelevant. Answers after its end are ignored.

use super::depth_first::{DepthFirstOutcome, DepthFirstSearch, SearchPruningMode};
use super::history::Moment;
use super::model::Model;
use super::search::{Call, Limits};

/// All answers, ordered by time, with their positions among the calls.
#[derive(Debug)]
pub(super) struct OrderedAnswers(Vec<(Moment, usize)>);

impl OrderedAnswers {
    /// Collects the answers of calls.
    pub(super) fn from_calls<S>(calls: &[Call<S>]) -> Self {
        let calls = calls.iter().enumerate();
        let answers = calls.filter_map(|(position, call)| call.answered.map(|answered| (answered, position)));
        let mut answers: Vec<_> = answers.collect();
        answers.sort_unstable();
        Self(answers)
    }

    /// Returns the number of answers.
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns the position of the call with the answer `rank`, from 0.
    pub(super) fn call_position(&self, rank: usize) -> usize {
        self.0[rank].1
    }

    /// Returns a window with the first `count` answers.
    pub(super) fn first(&self, count: usize) -> TimeWindow {
        TimeWindow {
            begin: None,
            last: count.checked_sub(1).map(|rank| self.0[rank]),
        }
    }

    /// Returns a window with the first `count` answers, without the first `skipped` ones.
    pub(super) fn between(&self, skipped: usize, count: usize) -> TimeWindow {
        TimeWindow {
            begin: skipped.checked_sub(1).map(|rank| self.0[rank].0),
            ..self.first(count)
        }
    }
}

/// A time window.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeWindow {
    /// Operations that were answered up to this time are left out.
    begin: Option<Moment>,
    /// The last answer in the window: its time, and the position of its call. `None` if the window is empty.
    last: Option<(Moment, usize)>,
}

impl TimeWindow {
    /// Returns the calls in the window, and the position of each among all calls.
    ///
    /// A call that isn't completely inside the window loses its answer, so its outcome becomes unknown.
    pub(super) fn select_calls<S: Clone>(self, calls: &[Call<S>]) -> (Vec<usize>, Vec<Call<S>>) {
        let Some((end, last_position)) = self.last else {
            return (Vec::new(), Vec::new());
        };

        let mut positions = Vec::new();
        let mut selected_calls = Vec::new();
        for (position, call) in calls.iter().enumerate() {
            let was_answered_before_window = call
                .answered
                .is_some_and(|answered| !self.is_after_begin(answered));
            if call.called > end || was_answered_before_window {
                continue;
            }

            // Answers at the same time are ordered by the positions of their calls, as in `OrderedAnswers`.
            let is_answered_by_end = call
                .answered
                .is_some_and(|answered| answered < end || (answered == end && position <= last_position));
            let is_completely_inside = is_answered_by_end && self.is_after_begin(call.called);

            positions.push(position);
            selected_calls.push(Call {
                called: call.called,
                answered: if is_completely_inside { call.answered } else { None },
                step: call.step.clone(),
            });
        }
        (positions, selected_calls)
    }

    fn is_after_begin(self, moment: Moment) -> bool {
        self.begin.is_none_or(|begin| moment > begin)
    }
}

/// Minimum and maximum number of answers before and after the place where a search got stuck.
const FIRST_RADIUS: usize = 16;
const LAST_RADIUS: usize = 4_096;

/// Limits for checking one window.
const WINDOW_LIMITS: Limits = Limits {
    bytes: 64 << 20,
    steps: 200_000,
};

/// Looks for a contradiction around the place where a search got stuck. It could explain the first
/// `explained` answers. Returns the smallest number of first answers that are known to contradict each other.
pub(super) fn find_contradiction<M: Model>(
    model: &mut M,
    calls: &[Call<M::Step>],
    answers: &OrderedAnswers,
    explained: usize,
) -> Option<usize>
where
    M::Step: Clone,
{
    // A window in the middle of the history begins with an unknown value, so the model must have a state
    // for that.
    let anything = model.anything()?;

    // Try ever wider windows.
    let mut radius = FIRST_RADIUS;
    while radius <= LAST_RADIUS {
        let skipped = explained.saturating_sub(radius);
        let state = if skipped > 0 { anything } else { model.initial() };
        let mut is_refuted =
            |count: usize| has_no_order(model, state, calls, answers.between(skipped, count));

        let mut low = explained;
        let mut high = (explained + radius + 1).min(answers.count());
        if is_refuted(high) {
            // Bisect for the earliest end of the window that still has the contradiction.
            while low + 1 < high {
                let middle = low + (high - low) / 2;
                if is_refuted(middle) {
                    high = middle;
                } else {
                    low = middle;
                }
            }
            return Some(high);
        }
        radius *= 4;
    }
    None
}

/// True if a search from `state` proves that the calls in `window` have no order. False if it finds one, or
/// reaches its limits.
fn has_no_order<M: Model>(model: &mut M, state: M::State, calls: &[Call<M::Step>], window: TimeWindow) -> bool
where
    M::Step: Clone,
{
    const UNLIMITED_LOOKAHEAD: usize = usize::MAX;
    const UNLIMITED_PATIENCE: u64 = u64::MAX;

    let (_, calls) = window.select_calls(calls);
    let pruning = SearchPruningMode::Exhaustive;
    let mut search = DepthFirstSearch::new(model, state, &calls, UNLIMITED_LOOKAHEAD, pruning, WINDOW_LIMITS);
    search.run(UNLIMITED_PATIENCE) == DepthFirstOutcome::Exhausted
}
