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
    /// The last answer in the window, with the position of its call.
    last: Option<(Moment, usize)>,
}

impl TimeWindow {
    /// Returns the calls in the window, and the position of each among all calls.
    ///
    /// A call that isn't completely inside the window loses its answer, so its outcome becomes unknown.
    pub(super) fn select_calls<S: Clone>(self, calls: &[Call<S>]) -> (Vec<usize>, Vec<Call<S>>) {
        let Some(last_answer @ (end, _)) = self.last else {
            return (Vec::new(), Vec::new());
        };

        let is_after_begin = |moment: Moment| self.begin.is_none_or(|begin| moment > begin);
        let overlaps_window = |call: &Call<S>| call.called <= end && call.answered.is_none_or(is_after_begin);
        calls
            .iter()
            .enumerate()
            .filter(|(_, call)| overlaps_window(call))
            .map(|(position, call)| {
                let is_inside =
                    |answered: &Moment| (*answered, position) <= last_answer && is_after_begin(call.called);
                let clipped_call = Call {
                    called: call.called,
                    answered: call.answered.filter(is_inside),
                    step: call.step.clone(),
                };
                (position, clipped_call)
            })
            .unzip()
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
    let anything = model.anything()?;
    let mut radius = FIRST_RADIUS;
    while radius <= LAST_RADIUS {
        let skipped = explained.saturating_sub(radius);
        let state = if skipped > 0 { anything } else { model.initial() };
        let mut is_refuted = |count: usize| {
            let (_, calls) = answers.between(skipped, count).select_calls(calls);
            let mut search = DepthFirstSearch::new(
                model,
                state,
                &calls,
                usize::MAX,
                SearchPruningMode::Exhaustive,
                WINDOW_LIMITS,
            );
            search.run(u64::MAX) == DepthFirstOutcome::Exhausted
        };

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
