//! Combines the events of a log into operations. Each process has at most one pending operation.

use std::collections::BTreeMap;

use super::super::history::{Action, Answer, History, Moment, Operation};
use super::super::words::shorten_and_quote_if_needed;

/// Event in a line of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum LogEventKind {
    /// Call of an operation on a key.
    Invoke(String, Action),
    /// Success. For a read it contains the value.
    Ok(OperationEnd),
    /// Failure without effect.
    Fail(OperationEnd),
    /// Unknown outcome.
    Info(OperationEnd),
}

/// End of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OperationEnd {
    /// Name of the function in the log.
    pub(super) function: &'static str,
    pub(super) key: String,
    /// Value that a read returned.
    pub(super) value: Option<String>,
}

/// Collects events, and combines each call with its end.
#[derive(Debug, Default)]
pub(super) struct HistoryBuilder {
    history: History,
    /// The pending call of each process.
    pending: BTreeMap<u64, PendingCall>,
}

/// A call whose end is not yet in the log.
#[derive(Debug)]
struct PendingCall {
    /// Name of the function in the log.
    function: &'static str,
    operation: Operation,
}

impl HistoryBuilder {
    /// Creates a builder. `unwritten` is the value of keys that were never written.
    pub(super) fn new(unwritten: Option<&str>) -> Self {
        Self {
            history: History {
                unwritten: unwritten.map(str::to_owned),
                ..History::default()
            },
            pending: BTreeMap::new(),
        }
    }

    /// Adds an event, or describes why it is impossible.
    pub(super) fn add_event(
        &mut self,
        at: Moment,
        process: u64,
        function: &'static str,
        event: LogEventKind,
    ) -> Result<(), String> {
        match event {
            LogEventKind::Invoke(key, action) => {
                let operation = Operation::of(process, key, action).called(at);
                match self.pending.insert(process, PendingCall { function, operation }) {
                    None => Ok(()),
                    Some(_) => Err(format!(
                        "process {process} calls again, but what it called before has not ended"
                    )),
                }
            }
            LogEventKind::Ok(end) => {
                let operation = self.take_pending(process, &end)?;
                let answer = match operation.action {
                    Action::Get => Answer::Value(end.value),
                    Action::Set(_) | Action::Append(_) | Action::CompareAndSet { .. } | Action::Delete => {
                        Answer::Done
                    }
                };
                self.history.operations.push(operation.answered(at, answer));
                Ok(())
            }
            // A failed operation had no effect, so it is left out of the history.
            LogEventKind::Fail(end) => self.take_pending(process, &end).map(drop),
            // The operation gets no answer, so its outcome stays unknown.
            LogEventKind::Info(end) => {
                let operation = self.take_pending(process, &end)?;
                self.history.operations.push(operation);
                Ok(())
            }
        }
    }

    /// Removes and returns the pending operation of a process. Fails if `end` does not match it.
    fn take_pending(&mut self, process: u64, end: &OperationEnd) -> Result<Operation, String> {
        let Some(PendingCall { function, operation }) = self.pending.remove(&process) else {
            return Err(format!("process {process} ends what it has not called"));
        };
        if function != end.function || operation.key != end.key {
            return Err(format!(
                "process {process} ends a :{} of {}, but has called a :{function} of {}",
                end.function,
                shorten_and_quote_if_needed(&end.key),
                shorten_and_quote_if_needed(&operation.key)
            ));
        }
        Ok(operation)
    }

    /// Returns the history. Operations without an end have an unknown outcome.
    pub(super) fn finish(mut self) -> History {
        let pending = self.pending.into_values().map(|call| call.operation);
        self.history.operations.extend(pending);
        self.history
    }
}
