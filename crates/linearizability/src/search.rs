//! Decides whether an order of operations explains all answers.
//!
//! A depth-first search ([`depth_first`](super::depth_first)) usually finds an order quickly.
//! Proving that none exists would take long, because the search would have to try all orders of the
//! operations before the contradiction. So if the search makes no progress for some time,
//! [`window`] checks if the calls around that place contradict each other, for any value at their
//! beginning. Only if they don't, all orders are tried.
//!
//! These ideas make the search fast:
//!
//! - A search state is the number of answered operations, the set of open operations that were used, and
//!   the value, as an index into the values that some client saw.
//! - An operation that can't prevent any later answer is placed at once. An order that can't produce a
//!   later answer is abandoned at once.
//! - Equal operations with an unknown outcome are used in the order of their calls.

use super::blame;
use super::depth_first::{DepthFirstOutcome, DepthFirstSearch, SearchPruningMode};
use super::history::Moment;
use super::model::Model;
use super::window::{self, OrderedAnswers};

/// One operation of a history, as the input of [`search()`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call<S> {
    /// Time of the call.
    pub called: Moment,
    /// Time of the answer. `None` if the outcome is unknown.
    pub answered: Option<Moment>,
    /// The operation with its answer.
    pub step: S,
}

/// Limits of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum memory for visited search states, in bytes. The search needs a few hundred more
    /// bytes for each operation. While the memory grows, it temporarily needs twice as much.
    pub bytes: usize,
    /// Maximum number of steps.
    pub steps: u64,
}

impl Default for Limits {
    /// 1 GiB and 10¹⁰ steps, which take a few minutes.
    fn default() -> Self {
        Self {
            bytes: 1 << 30,
            steps: 10_000_000_000,
        }
    }
}

/// Result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// An order that explains every answer, as positions among the calls.
    Order(Vec<usize>),
    /// No order exists.
    None(Stuck),
    /// The memory limit was reached.
    OutOfMemory,
    /// The limit for steps was reached.
    OutOfSteps,
}

/// The longest partial orders of a history that is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stuck {
    /// Position of the operation that can't be ordered. All operations that were answered earlier
    /// can be.
    pub blamed: usize,
    /// The longest orders of these earlier operations, and of others that are possible before their
    /// last one. There are up to eight, which lead to different states.
    pub orders: Vec<Vec<usize>>,
}

/// Searches for a sequential order of `calls` in which `model` gives every recorded answer.
///
/// The order respects real time: an operation that was answered before another was called comes first.
/// If no order exists, the result names the first operation that can't be ordered.
pub fn search<M: Model>(model: &mut M, calls: &[Call<M::Step>], limits: Limits) -> Finding
where
    M::Step: Clone,
{
    match search_for_linearization(model, calls, limits) {
        OrderSearchOutcome::Order(order) => Finding::Order(order),
        OrderSearchOutcome::None(refutation) => {
            Finding::None(blame::locate_violation(model, calls, limits, refutation))
        }
        OrderSearchOutcome::OutOfMemory => Finding::OutOfMemory,
        OrderSearchOutcome::OutOfSteps => Finding::OutOfSteps,
    }
}

/// Result of a search, before the contradiction is located.
#[derive(Debug)]
pub(super) enum OrderSearchOutcome {
    Order(Vec<usize>),
    None(Refutation),
    OutOfMemory,
    OutOfSteps,
}

/// What the search found out about a history for which no order exists.
#[derive(Debug)]
pub(super) struct Refutation {
    /// Minimum number of first answers that can be explained.
    pub(super) explained_answers: usize,
    /// Orders of the operations with these answers.
    pub(super) orders: Vec<Vec<usize>>,
    /// Number of first answers that are known to contradict each other. `None` if this is only
    /// known of all answers together.
    pub(super) contradiction: Option<usize>,
}

/// The searches to make in turn, with their maximum number of steps without progress. After each
/// one, the calls around the place where it got stuck are checked for a contradiction. If there is
/// none, the next search has more patience.
const ATTEMPTS: [(SearchPruningMode, u64); 3] = [
    (SearchPruningMode::AvoidWaste, 50_000),
    (SearchPruningMode::Exhaustive, 2_000_000),
    (SearchPruningMode::Exhaustive, u64::MAX),
];

/// Number of next answers for which the search checks if they are still reachable. A larger number
/// would stop the search further away from the contradiction.
const LOOKAHEAD: usize = 256;

/// Decides whether an order exists.
pub(super) fn search_for_linearization<M: Model>(
    model: &mut M,
    calls: &[Call<M::Step>],
    limits: Limits,
) -> OrderSearchOutcome
where
    M::Step: Clone,
{
    for (pruning, patience) in ATTEMPTS {
        let state = model.initial();
        let mut search = DepthFirstSearch::new(model, state, calls, LOOKAHEAD, pruning, limits);
        let outcome = search.run(patience);
        let (explained_answers, orders) = match outcome {
            DepthFirstOutcome::Order(order) => return OrderSearchOutcome::Order(order),
            DepthFirstOutcome::OutOfMemory => return OrderSearchOutcome::OutOfMemory,
            DepthFirstOutcome::OutOfSteps => return OrderSearchOutcome::OutOfSteps,
            DepthFirstOutcome::Exhausted | DepthFirstOutcome::OutOfPatience => {
                (search.explained_answers(), search.best_partial_orders())
            }
        };

        let answers = OrderedAnswers::from_calls(calls);
        let contradiction = window::find_contradiction(model, calls, &answers, explained_answers);
        // A pruned search can miss an order, so only an exhaustive one proves that there is none.
        let is_refuted = pruning == SearchPruningMode::Exhaustive && outcome == DepthFirstOutcome::Exhausted;
        if contradiction.is_some() || is_refuted {
            return OrderSearchOutcome::None(Refutation {
                explained_answers,
                orders,
                contradiction,
            });
        }
    }
    OrderSearchOutcome::OutOfSteps
}
