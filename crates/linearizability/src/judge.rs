//! Checks a history, each key separately.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{History, Moment, Operation};
use super::key_value::SingleKeyModel;
use super::replay::KnownValue;
use super::search::{Finding, Limits, OrderSearchOutcome, Stuck, decide, search};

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

/// Knowledge of the time before some operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InitialValueKnowledge {
    /// The operations are at the beginning of the history, so the initial value is known.
    Nothing,
    /// Earlier operations are left out, so the value is unknown.
    Anything,
}

impl InitialValueKnowledge {
    /// Returns what is known before a stretch. `None` is the beginning of the history.
    pub(super) fn of(begin: Option<Moment>) -> Self {
        begin.map_or(Self::Nothing, |_| Self::Anything)
    }
}

/// Checks a history. The limits apply to each key.
pub fn judge(history: &History, limits: Limits) -> Report {
    let mut keys: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (at, operation) in history.operations.iter().enumerate() {
        keys.entry(&operation.key).or_default().push(at);
    }
    let mut report = Report {
        keys: keys.len(),
        operations: history.operations.len(),
        ..Report::default()
    };
    let is_unknown = |operation: &&Operation| operation.answer().is_none();
    report.unknown = history.operations.iter().filter(is_unknown).count();
    for (key, places) in keys {
        let known = places.iter().map(|at| (*at, true)).collect::<Vec<_>>();
        let before = InitialValueKnowledge::Nothing;
        match judge_key(history, key, &known, before, limits) {
            Finding::Order(_) => {}
            Finding::None(stuck) => report
                .failures
                .push(Failure::of(history, key, &known, before, stuck)),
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

/// Checks some operations of a key. The boolean is false for operations whose answer is ignored.
/// The result contains positions in the history.
pub(super) fn judge_key(
    history: &History,
    key: &str,
    operations: &[(usize, bool)],
    before: InitialValueKnowledge,
    limits: Limits,
) -> Finding {
    let (mut model, calls) = SingleKeyModel::of(history, key, &taken_for(history, operations), before);
    let place = |at: usize| operations[at].0;
    let back = |order: Vec<usize>| order.into_iter().map(place).collect();
    match search(&mut model, &calls, limits) {
        Finding::Order(order) => Finding::Order(back(order)),
        Finding::None(Stuck { blamed, orders }) => Finding::None(Stuck {
            blamed: place(blamed),
            orders: orders.into_iter().map(back).collect(),
        }),
        gone @ (Finding::OutOfMemory | Finding::OutOfSteps) => gone,
    }
}

/// Returns whether an order exists, or `None` if the check reached a limit.
pub(super) fn has_order(
    history: &History,
    key: &str,
    operations: &[(usize, bool)],
    before: InitialValueKnowledge,
    limits: Limits,
) -> Option<bool> {
    let (mut model, calls) = SingleKeyModel::of(history, key, &taken_for(history, operations), before);
    match decide(&mut model, &calls, limits) {
        OrderSearchOutcome::Order(_) => Some(true),
        OrderSearchOutcome::None(_) => Some(false),
        OrderSearchOutcome::OutOfMemory | OrderSearchOutcome::OutOfSteps => None,
    }
}

fn taken_for<'a>(history: &'a History, operations: &[(usize, bool)]) -> Vec<(&'a Operation, bool)> {
    let taken = operations.iter();
    taken
        .map(|(at, is_known)| (&history.operations[*at], *is_known))
        .collect()
}

impl Failure {
    /// Describes why these operations of a key are not linearizable. The boolean is false for
    /// operations whose answer is ignored.
    pub(super) fn of(
        history: &History,
        key: &str,
        operations: &[(usize, bool)],
        before: InitialValueKnowledge,
        stuck: Stuck,
    ) -> Self {
        let Stuck { blamed, orders } = stuck;
        let known: BTreeSet<usize> = operations
            .iter()
            .filter_map(|(at, is_known)| is_known.then_some(*at))
            .collect();
        let value_after = |order: &Vec<usize>| {
            let mut value = KnownValue::at_first(history, key, before);
            for at in order {
                value.apply(&history.operations[*at], known.contains(at));
            }
            match value {
                KnownValue::Is(value) => Some(value),
                KnownValue::Anything => None,
            }
        };
        Self {
            key: key.to_owned(),
            operations: operations.len(),
            blamed,
            values: orders.iter().filter_map(value_after).collect(),
            order: orders.into_iter().next().unwrap_or_default(),
        }
    }
}
