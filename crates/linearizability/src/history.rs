//! Client histories: operations with their calls and answers.

use std::collections::BTreeMap;

/// A time. Only the order matters, so nanoseconds and line numbers work equally well. If an
/// operation begins exactly when another ends, they count as concurrent.
pub type Moment = u64;

/// A history of a key-value store.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// Value of a key that was never written. `None` means no value.
    pub unwritten: Option<String>,
    /// Initial values of keys, if they differ from `unwritten`.
    pub initial: BTreeMap<String, String>,
    /// The operations, in any order.
    pub operations: Vec<Operation>,
}

/// An operation on one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation {
    /// ID of the client. A client can have several pending operations.
    pub process: u64,
    /// Key that the operation uses.
    pub key: String,
    /// Kind of operation.
    pub action: Action,
    /// Time of the call.
    pub called: Moment,
    /// Outcome of the operation.
    pub outcome: Outcome,
}

/// Kind of operation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Action {
    /// Reads the value.
    Get,
    /// Sets the value.
    Set(String),
    /// Appends text to the value. Without a value, sets it.
    Append(String),
    /// Sets the value to `new` if it is `expected`.
    CompareAndSet {
        /// The expected value.
        expected: String,
        /// The new value.
        new: String,
    },
    /// Deletes the value.
    Delete,
}

/// Outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// The client got an answer.
    Answered {
        /// Time of the answer.
        at: Moment,
        /// Content of the answer.
        answer: Answer,
    },
    /// The outcome is unknown. The operation can take effect at any time after its call, or never.
    Unknown,
}

/// Answer to an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The operation succeeded. For a compare-and-set, the value was the expected one. For a
    /// delete, there was a value.
    Done,
    /// A value. For a get it is the current value, and for an append the new one. For a
    /// compare-and-set it is the current value, which is *not* the expected one. For a delete,
    /// `None` means that there was no value.
    Value(Option<String>),
    /// The value was not the one that a compare-and-set expected.
    Mismatch,
}

/// Reason why an answer does not fit its operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AnswerMismatch {
    /// The answer is before the call.
    #[error("it was answered before it was called")]
    Early,
    /// The answer does not fit a get.
    #[error("a get is answered by the value that it read")]
    Get,
    /// The answer does not fit a set.
    #[error("a set is answered by Done")]
    Set,
    /// The answer does not fit an append.
    #[error("an append is answered by Done, or by the value that it made")]
    Append,
    /// The answer does not fit a delete.
    #[error("a delete is answered by Done, or by the value nothing")]
    Delete,
}

impl History {
    /// Returns the value of a key before the first operation, or `None` if it has no value.
    pub fn initial_of(&self, key: &str) -> Option<&str> {
        self.initial
            .get(key)
            .or(self.unwritten.as_ref())
            .map(String::as_str)
    }
}

impl Operation {
    /// Creates an operation that was called at time 0, with an unknown outcome.
    ///
    /// Use [`called`](Self::called) and [`answered`](Self::answered) to add the times and the answer.
    pub fn of(process: u64, key: impl Into<String>, action: Action) -> Self {
        Self {
            process,
            key: key.into(),
            action,
            called: 0,
            outcome: Outcome::Unknown,
        }
    }

    /// Sets the time of the call.
    #[must_use]
    pub fn called(mut self, at: Moment) -> Self {
        self.called = at;
        self
    }

    /// Sets the answer and its time.
    #[must_use]
    pub fn answered(mut self, at: Moment, answer: Answer) -> Self {
        self.outcome = Outcome::Answered { at, answer };
        self
    }

    /// Returns the time of the answer, or `None` if the outcome is unknown.
    pub fn answered_at(&self) -> Option<Moment> {
        match self.outcome {
            Outcome::Answered { at, .. } => Some(at),
            Outcome::Unknown => None,
        }
    }

    /// Returns the answer, or `None` if the outcome is unknown.
    pub fn answer(&self) -> Option<&Answer> {
        match &self.outcome {
            Outcome::Answered { answer, .. } => Some(answer),
            Outcome::Unknown => None,
        }
    }

    /// Checks that the answer fits the operation.
    ///
    /// # Errors
    ///
    /// Fails if the answer is earlier than the call, or if this kind of operation can't have it.
    /// [`judge`](super::judge()) treats an answer that does not fit as impossible.
    pub fn check(&self) -> Result<(), AnswerMismatch> {
        let Outcome::Answered { at, answer } = &self.outcome else {
            return Ok(());
        };
        if *at < self.called {
            return Err(AnswerMismatch::Early);
        }

        match (&self.action, answer) {
            (Action::Get, Answer::Value(_))
            | (Action::Set(_), Answer::Done)
            | (Action::Append(_), Answer::Done | Answer::Value(Some(_)))
            | (Action::CompareAndSet { .. }, Answer::Done | Answer::Mismatch | Answer::Value(_))
            | (Action::Delete, Answer::Done | Answer::Value(None)) => Ok(()),
            (Action::Get, Answer::Done | Answer::Mismatch) => Err(AnswerMismatch::Get),
            (Action::Set(_), Answer::Value(_) | Answer::Mismatch) => Err(AnswerMismatch::Set),
            (Action::Append(_), Answer::Value(None) | Answer::Mismatch) => Err(AnswerMismatch::Append),
            (Action::Delete, Answer::Value(Some(_)) | Answer::Mismatch) => Err(AnswerMismatch::Delete),
        }
    }
}
