//! Finds the operation that makes a history not linearizable.
//!
//! A search that looks ahead stops before it is really stuck. So this module searches for the
//! shortest prefix of the answers for which no order exists. It is longer than the prefix that the
//! search could order, and at most as long as a known contradiction. Usually it is one of the two.

use super::model::Model;
use super::search::{Call, Limits, OrderSearchOutcome, Refutation, Stuck, search_for_linearization};
use super::window::OrderedAnswers;

/// Returns the first answer that can't be explained, and the orders of the operations before it.
pub(super) fn locate_violation<M: Model>(
    model: &mut M,
    calls: &[Call<M::Step>],
    limits: Limits,
    refutation: Refutation,
) -> Stuck
where
    M::Step: Clone,
{
    let answers = OrderedAnswers::from_calls(calls);

    // Invariant: an order exists for the first `ordered` answers, and none for the first `unordered`.
    let mut ordered = refutation.explained_answers;
    let mut orders = refutation.orders;
    let mut unordered = refutation.contradiction.unwrap_or(answers.count());

    // Lengthen the prefix by `stride` answers at a time, and double the stride while an order exists. With
    // a known contradiction, first try the prefix that ends just before it.
    let mut stride = refutation.contradiction.map_or(1, |count| count - 1 - ordered);
    while ordered + 1 < unordered {
        let prefix_len = (ordered + stride).min(unordered - 1);
        let (positions, prefix_calls) = answers.first(prefix_len).select_calls(calls);
        let to_original_positions =
            |order: Vec<usize>| order.into_iter().map(|index| positions[index]).collect();

        match search_for_linearization(model, &prefix_calls, limits) {
            OrderSearchOutcome::Order(order) => {
                ordered = prefix_len;
                orders = vec![to_original_positions(order)];
                stride *= 2;
            }
            OrderSearchOutcome::None(prefix_refutation) => {
                if prefix_refutation.explained_answers > ordered {
                    ordered = prefix_refutation.explained_answers;
                    orders = prefix_refutation
                        .orders
                        .into_iter()
                        .map(to_original_positions)
                        .collect();
                }
                unordered = prefix_refutation.contradiction.unwrap_or(prefix_len);
                stride = 1;
            }
            OrderSearchOutcome::OutOfMemory | OrderSearchOutcome::OutOfSteps => {
                // A prefix that can't be decided is treated like one without an order.
                unordered = prefix_len;
                stride = 1;
            }
        }
    }

    Stuck {
        blamed: answers.call_position(ordered),
        orders,
    }
}
