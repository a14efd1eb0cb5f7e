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
    pub(super) fn of<S>(calls: &[Call<S>]) -> Self {
        let calls = calls.iter().enumerate();
        let answers = calls.filter_map(|(at, call)| call.answered.map(|answered| (answered, at)));
        let mut answers: Vec<_> = answers.collect();
        answers.sort_unstable();
        Self(answers)
    }

    /// Returns the number of answers.
    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns the position of the call with the answer `rank`, from 0.
    pub(super) fn call(&self, rank: usize) -> usize {
        self.0[rank].1
    }

    /// Returns a window with the first `count` answers.
    pub(super) fn first(&self, count: usize) -> TimeWindow {
        TimeWindow {
            begin: None,
            last: count.checked_sub(1).map(|rank| self.0[rank]),
        }
    }

    /// Returns a window with the first `count` answers, without the first `gone` ones.
    pub(super) fn between(&self, gone: usize, count: usize) -> TimeWindow {
        TimeWindow {
            begin: gone.checked_sub(1).map(|rank| self.0[rank].0),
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
    pub(super) fn of<S: Clone>(self, calls: &[Call<S>]) -> (Vec<usize>, Vec<Call<S>>) {
        let Some(last) = self.last else {
            return (Vec::new(), Vec::new());
        };
        let is_after = |moment: Moment| self.begin.is_none_or(|begin| moment > begin);
        let calls = calls.iter().enumerate();
        let looked_at = calls.filter(|(_, call)| call.called <= last.0 && call.answered.is_none_or(is_after));
        let taken = looked_at.map(|(at, call)| {
            let counts = |answered: &Moment| (*answered, at) <= last && is_after(call.called);
            let taken = Call {
                called: call.called,
                answered: call.answered.filter(counts),
                step: call.step.clone(),
            };
            (at, taken)
        });
        taken.unzip()
    }
}

/// Minimum and maximum number of answers before and after the place where a search got stuck.
const NARROW: usize = 16;
const WIDE: usize = 4_096;

/// Limits for checking one window.
const LIMITS: Limits = Limits {
    bytes: 64 << 20,
    steps: 200_000,
};

/// Looks for a contradiction around the place where a search got stuck, after `placed` explained
/// answers. Returns the smallest number of first answers that are known to contradict each other.
pub(super) fn contradiction<M: Model>(
    model: &mut M,
    calls: &[Call<M::Step>],
    answers: &OrderedAnswers,
    placed: usize,
) -> Option<usize>
where
    M::Step: Clone,
{
    let anything = model.anything()?;
    let mut size = NARROW;
    while size <= WIDE {
        let gone = placed.saturating_sub(size);
        let state = if gone > 0 { anything } else { model.initial() };
        let mut is_refuted = |count: usize| {
            let (_, calls) = answers.between(gone, count).of(calls);
            DepthFirstSearch::new(model, state, &calls, usize::MAX, SearchPruningMode::No, LIMITS)
                .run(u64::MAX)
                == DepthFirstOutcome::Exhausted
        };
        let (mut low, mut high) = (placed, (placed + size + 1).min(answers.count()));
        if is_refuted(high) {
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
        size *= 4;
    }
    None
}
