//! Computes the values after an order of operations, on plain strings.

use super::history::{Action, Answer, History, Operation};
use super::judge::InitialValueKnowledge;
use super::words;

/// A value, as far as it is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum KnownValue {
    /// The value is unknown.
    Anything,
    /// The value is known.
    Is(Option<String>),
}

impl KnownValue {
    /// Returns the initial value of a key.
    pub(super) fn initial(history: &History, key: &str, knowledge: InitialValueKnowledge) -> Self {
        match knowledge {
            InitialValueKnowledge::FromHistory => Self::Is(history.initial_of(key).map(str::to_owned)),
            InitialValueKnowledge::Unknown => Self::Anything,
        }
    }

    /// Applies an operation. If the value was unknown, the answer can reveal it.
    pub(super) fn apply(&mut self, operation: &Operation, uses_answer: bool) {
        let answer = if uses_answer { operation.answer() } else { None };
        match self {
            Self::Is(value) => apply(value, &operation.action),
            Self::Anything => *self = apply_action_to_unknown_value(&operation.action, answer),
        }
    }

    /// Returns the value as text.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Anything => "anything".to_owned(),
            Self::Is(value) => words::describe_value(value.as_deref()),
        }
    }
}

/// Returns the value after an operation if the value before it is unknown.
fn apply_action_to_unknown_value(action: &Action, answer: Option<&Answer>) -> KnownValue {
    match (action, answer) {
        (Action::Set(new), _) | (Action::CompareAndSet { new, .. }, Some(Answer::Done)) => {
            KnownValue::Is(Some(new.clone()))
        }
        (Action::Delete, _) => KnownValue::Is(None),
        (Action::Get | Action::Append(_) | Action::CompareAndSet { .. }, Some(Answer::Value(reported))) => {
            KnownValue::Is(reported.clone())
        }
        (
            Action::Get | Action::Append(_) | Action::CompareAndSet { .. },
            None | Some(Answer::Done | Answer::Mismatch),
        ) => KnownValue::Anything,
    }
}

/// Applies an operation to a known value.
pub(super) fn apply(value: &mut Option<String>, action: &Action) {
    match action {
        Action::Get => {}
        Action::Set(new) => *value = Some(new.clone()),
        Action::Append(piece) => value.get_or_insert_default().push_str(piece),
        Action::CompareAndSet { expected, new } => {
            if value.as_ref() == Some(expected) {
                *value = Some(new.clone());
            }
        }
        Action::Delete => *value = None,
    }
}
