//! Finds the operation that makes a history not linearizable.
//!
//! A search that looks ahead stops before it is really stuck. So this module searches for the
//! shortest prefix of the answers for which no order exists. It is longer than the prefix that the
//! search could order, and at most as long as a known contradiction. Usually it is one of the two.

use super::model::Model;
use super::search::{Call, Limits, OrderSearchOutcome, Refutation, Stuck, decide};
use super::window::OrderedAnswers;

/// Returns the first answer that can't be explained, and the orders of the operations before it.
pub(super) fn locate<M: Model>(
    model: &mut M,
    calls: &[Call<M::Step>],
    limits: Limits,
    refutation: Refutation,
) -> Stuck
where
    M::Step: Clone,
{
    let answers = OrderedAnswers::of(calls);
    // Invariant: an order exists for the first `ordered` answers, and none for the first
    // `unordered`.
    let (mut ordered, mut orders) = (refutation.placed, refutation.orders);
    let mut unordered = refutation.contradiction.unwrap_or(answers.count());
    let mut step = refutation.contradiction.map_or(1, |count| count - 1 - ordered);
    while ordered + 1 < unordered {
        let tried = (ordered + step).min(unordered - 1);
        let (places, calls) = answers.first(tried).of(calls);
        let back = |order: Vec<usize>| order.into_iter().map(|at| places[at]).collect();
        match decide(model, &calls, limits) {
            OrderSearchOutcome::Order(order) => {
                (ordered, orders) = (tried, vec![back(order)]);
                step *= 2;
            }
            OrderSearchOutcome::None(other) => {
                if other.placed > ordered {
                    (ordered, orders) = (other.placed, other.orders.into_iter().map(back).collect());
                }
                unordered = other.contradiction.unwrap_or(tried);
                step = 1;
            }
            OrderSearchOutcome::OutOfMemory | OrderSearchOutcome::OutOfSteps => {
                (unordered, step) = (tried, 1);
            }
        }
    }
    Stuck {
        blamed: answers.call(ordered),
        orders,
    }
}
