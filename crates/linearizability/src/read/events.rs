//! Combines the events of a log to operations. Each process has at most one pending operation.

use std::collections::BTreeMap;

use super::super::history::{Action, Answer, History, Moment, Operation};
use super::super::words::quoted;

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
    open: BTreeMap<u64, (&'static str, Operation)>,
}

impl HistoryBuilder {
    pub(super) fn reading(unwritten: Option<&str>) -> Self {
        Self {
            history: History {
                unwritten: unwritten.map(str::to_owned),
                ..History::default()
            },
            open: BTreeMap::new(),
        }
    }

    /// Adds an event, or describes why it is impossible.
    pub(super) fn take(
        &mut self,
        at: Moment,
        process: u64,
        function: &'static str,
        event: LogEventKind,
    ) -> Result<(), String> {
        match event {
            LogEventKind::Invoke(key, action) => {
                let operation = Operation::of(process, key, action).called(at);
                match self.open.insert(process, (function, operation)) {
                    None => Ok(()),
                    Some(_) => Err(format!(
                        "process {process} calls again, but what it called before has not ended"
                    )),
                }
            }
            LogEventKind::Ok(ended) => {
                let operation = self.end(process, &ended)?;
                let answer = match operation.action {
                    Action::Get => Answer::Value(ended.value),
                    Action::Set(_) | Action::Append(_) | Action::CompareAndSet { .. } | Action::Delete => {
                        Answer::Done
                    }
                };
                self.history.operations.push(operation.answered(at, answer));
                Ok(())
            }
            LogEventKind::Fail(ended) => self.end(process, &ended).map(drop),
            LogEventKind::Info(ended) => {
                let operation = self.end(process, &ended)?;
                self.history.operations.push(operation);
                Ok(())
            }
        }
    }

    fn end(&mut self, process: u64, ended: &OperationEnd) -> Result<Operation, String> {
        let Some((function, operation)) = self.open.remove(&process) else {
            return Err(format!("process {process} ends what it has not called"));
        };
        if function != ended.function || operation.key != ended.key {
            return Err(format!(
                "process {process} ends a :{} of {}, but has called a :{function} of {}",
                ended.function,
                quoted(&ended.key),
                quoted(&operation.key)
            ));
        }
        Ok(operation)
    }

    /// Returns the history. Operations without an end have an unknown outcome.
    pub(super) fn finish(mut self) -> History {
        let open = self.open.into_values().map(|(_, operation)| operation);
        self.history.operations.extend(open);
        self.history
    }
}
