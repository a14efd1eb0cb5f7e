//! Checks a history, each key separately.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{History, Moment, Operation};
use super::key_value::SingleKeyModel;
use super::replay::KnownValue;
use super::search::{Finding, Limits, OrderSearchOutcome, Stuck, search, search_for_linearization};

/// Result of checking a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Number of keys. Each is checked separately, because every operation uses only one. A history
    /// is linearizable exactly if it is for each key (Herlihy and Wing: linearizability is local).
    pub keys: usize,
    /// Number of operations.
    pub operations: usize,
    /// Number of operations with an unknown outcome.
    pub unknown: usize,
    /// Keys that are not linearizable, ordered by name.
    pub failures: Vec<Failure>,
    /// Keys whose check reached a limit, ordered by name.
    pub undecided: Vec<Undecided>,
}

/// Summary of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Some order explains every answer.
    Linearizable,
    /// No order explains every answer of some key.
    NotLinearizable,
    /// The check of some key reached a limit. No violation was found.
    Undecided,
}

/// A key that is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The key.
    pub key: String,
    /// Number of operations on the key.
    pub operations: usize,
    /// Position in the history of the operation that can't be ordered. All operations on this key
    /// that were answered earlier can be.
    pub blamed: usize,
    /// The longest order of these earlier operations, and of others that are possible before their
    /// last one.
    pub order: Vec<usize>,
    /// Some of the values that the key can have after such an order.
    pub values: BTreeSet<Option<String>>,
}

/// A key whose check reached a limit.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Undecided {
    /// The memory limit was reached.
    #[error("the key {key:?} would take more than {bytes} bytes of memory")]
    Memory {
        /// The key.
        key: String,
        /// The limit, in bytes.
        bytes: usize,
    },
    /// The limit for steps was reached.
    #[error("the key {key:?} would take more than {steps} steps")]
    Steps {
        /// The key.
        key: String,
        /// The limit.
        steps: u64,
    },
}

impl Report {
    /// Returns the summary.
    pub fn verdict(&self) -> Verdict {
        if !self.failures.is_empty() {
            Verdict::NotLinearizable
        } else if self.undecided.is_empty() {
            Verdict::Linearizable
        } else {
            Verdict::Undecided
        }
    }
}

/// Whether the value before some operations is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InitialValueKnowledge {
    /// The operations are at the beginning of the history, so the initial value is known.
    FromHistory,
    /// Earlier operations are left out, so the value is unknown.
    Unknown,
}

impl InitialValueKnowledge {
    /// Returns what is known before a stretch. `None` is the beginning of the history.
    pub(super) fn from_stretch_begin(begin: Option<Moment>) -> Self {
        match begin {
            None => Self::FromHistory,
            Some(_) => Self::Unknown,
        }
    }
}

/// An operation of the history that takes part in a check.
#[derive(Clone, Copy, Debug)]
pub(super) struct CheckedOperation {
    /// Position in the history.
    pub(super) position: usize,
    /// False if the check ignores the answer, and treats the outcome as unknown.
    pub(super) uses_answer: bool,
}

/// Checks whether a history is linearizable. Each key is checked separately, and gets the full `limits`.
///
/// [`Report::verdict`] summarizes the result. [`shorten`](crate::shorten) reduces a failure to the few
/// operations that contradict each other.
pub fn judge(history: &History, limits: Limits) -> Report {
    let mut positions_by_key: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (position, operation) in history.operations.iter().enumerate() {
        positions_by_key.entry(&operation.key).or_default().push(position);
    }

    let mut report = Report {
        keys: positions_by_key.len(),
        operations: history.operations.len(),
        ..Report::default()
    };
    let is_unknown = |operation: &&Operation| operation.answer().is_none();
    report.unknown = history.operations.iter().filter(is_unknown).count();

    for (key, positions) in positions_by_key {
        let operations: Vec<_> = positions
            .iter()
            .map(|&position| CheckedOperation {
                position,
                uses_answer: true,
            })
            .collect();
        let initial_knowledge = InitialValueKnowledge::FromHistory;
        match check_key_linearizability(history, key, &operations, initial_knowledge, limits) {
            Finding::Order(_) => {}
            Finding::None(stuck) => report.failures.push(Failure::from_stuck(
                history,
                key,
                &operations,
                initial_knowledge,
                stuck,
            )),
            Finding::OutOfMemory => report.undecided.push(Undecided::Memory {
                key: key.to_owned(),
                bytes: limits.bytes,
            }),
            Finding::OutOfSteps => report.undecided.push(Undecided::Steps {
                key: key.to_owned(),
                steps: limits.steps,
            }),
        }
    }
    report
}

/// Checks some operations of a key. The result contains positions in the history.
pub(super) fn check_key_linearizability(
    history: &History,
    key: &str,
    operations: &[CheckedOperation],
    initial_knowledge: InitialValueKnowledge,
    limits: Limits,
) -> Finding {
    let (mut model, calls) = SingleKeyModel::new(
        history,
        key,
        &look_up_operations(history, operations),
        initial_knowledge,
    );
    let history_position = |index: usize| operations[index].position;
    let to_history_positions = |order: Vec<usize>| order.into_iter().map(history_position).collect();
    match search(&mut model, &calls, limits) {
        Finding::Order(order) => Finding::Order(to_history_positions(order)),
        Finding::None(Stuck { blamed, orders }) => Finding::None(Stuck {
            blamed: history_position(blamed),
            orders: orders.into_iter().map(to_history_positions).collect(),
        }),
        limit_reached @ (Finding::OutOfMemory | Finding::OutOfSteps) => limit_reached,
    }
}

/// Returns whether an order exists, or `None` if the check reached a limit.
pub(super) fn has_order(
    history: &History,
    key: &str,
    operations: &[CheckedOperation],
    initial_knowledge: InitialValueKnowledge,
    limits: Limits,
) -> Option<bool> {
    let (mut model, calls) = SingleKeyModel::new(
        history,
        key,
        &look_up_operations(history, operations),
        initial_knowledge,
    );
    match search_for_linearization(&mut model, &calls, limits) {
        OrderSearchOutcome::Order(_) => Some(true),
        OrderSearchOutcome::None(_) => Some(false),
        OrderSearchOutcome::OutOfMemory | OrderSearchOutcome::OutOfSteps => None,
    }
}

/// Returns each operation, and whether its answer is used.
fn look_up_operations<'a>(
    history: &'a History,
    operations: &[CheckedOperation],
) -> Vec<(&'a Operation, bool)> {
    operations
        .iter()
        .map(|checked| (&history.operations[checked.position], checked.uses_answer))
        .collect()
}

impl Failure {
    /// Describes why these operations of a key are not linearizable.
    pub(super) fn from_stuck(
        history: &History,
        key: &str,
        operations: &[CheckedOperation],
        initial_knowledge: InitialValueKnowledge,
        stuck: Stuck,
    ) -> Self {
        let Stuck { blamed, orders } = stuck;
        let with_used_answer: BTreeSet<usize> = operations
            .iter()
            .filter_map(|checked| checked.uses_answer.then_some(checked.position))
            .collect();
        let known_value_after = |order: &Vec<usize>| {
            let mut value = KnownValue::initial(history, key, initial_knowledge);
            for position in order {
                value.apply(
                    &history.operations[*position],
                    with_used_answer.contains(position),
                );
            }
            match value {
                KnownValue::Is(value) => Some(value),
                // The order never reveals the value, so there is none to list.
                KnownValue::Anything => None,
            }
        };

        Self {
            key: key.to_owned(),
            operations: operations.len(),
            blamed,
            values: orders.iter().filter_map(known_value_after).collect(),
            order: orders.into_iter().next().unwrap_or_default(),
        }
    }
}
