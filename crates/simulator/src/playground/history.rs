//! Converts the requests of a world's clients to a history for the linearizability checker.

use std::collections::BTreeSet;

use linearizability::{Action, Answer, History, Moment, Operation, Outcome};
use raft_consensus::types::VirtualTime;
use raft_server::machine::{KeyValue, KeyValueCommand};

use super::World;
use super::world::{AnswerVerdict, Asked, Call, Calls, RequestOutcome, Simulation};

/// Response of the key-value store for a missing key.
const NONE: &str = "none";
/// Client number of an operation until [`assign_clients`] gives it one.
const UNASSIGNED_CLIENT: u64 = 0;

impl Simulation {
    /// Returns the history of the clients of any world. It has only the operations of the key-value store.
    #[doc(hidden)]
    pub fn key_value_history(&self) -> Option<History> {
        self.calls().map(build_operation_history)
    }
}

impl World<KeyValue> {
    /// Returns the history of the clients, or `None` unless the world
    /// [records it](Simulation::keep_calls). Times are virtual nanoseconds. Requests without effect, and
    /// requests that are not an operation of the store, are left out.
    pub fn history(&self) -> Option<History> {
        self.key_value_history()
    }
}

/// Returns the history of recorded requests.
pub(super) fn build_operation_history(calls: &Calls) -> History {
    build_history(calls, Call::told)
}

/// Like [`build_operation_history`], but an answer that was not found right counts as no answer. So
/// one wrong answer does not make all later ones look wrong.
pub(super) fn build_history_of_right_answers(calls: &Calls) -> History {
    build_history(calls, |call| match call.verdict {
        AnswerVerdict::Right => call.told(),
        AnswerVerdict::Old { .. } | AnswerVerdict::Wrong | AnswerVerdict::Unchecked => {
            RequestOutcome::Nothing
        }
    })
}

fn build_history(calls: &Calls, outcome_of: fn(&Call) -> RequestOutcome<'_>) -> History {
    // Commands from before the recording began are operations without an answer.
    let mut operations: Vec<Operation> = calls
        .earlier
        .iter()
        .filter_map(|command| KeyValueCommand::parse(command).ok())
        .map(|command| command_operation(command, calls.since))
        .collect();

    let requests = calls
        .calls
        .iter()
        .filter_map(|call| Some((call, parse_operation(call)?)));
    for (call, mut operation) in requests {
        match outcome_of(call) {
            RequestOutcome::NoEffect => continue,
            // The outcome is unknown, so the operation stays without an answer.
            RequestOutcome::Nothing => {}
            RequestOutcome::Answer { at, answer } => {
                let answer = parse_answer(&operation.action, &String::from_utf8_lossy(answer));
                operation = operation.answered(at.nanos(), answer);
            }
        }
        operations.push(operation);
    }

    ignore_ambiguous_answers(calls, &mut operations);
    assign_clients(&mut operations);
    History {
        unwritten: None,
        initial: calls.contents.iter().cloned().collect(),
        operations,
    }
}

/// Returns the operation that a request asks for, without its answer. Returns `None` if the key-value store
/// has no such operation.
fn parse_operation(call: &Call) -> Option<Operation> {
    match &call.asked {
        Asked::Command(command) => {
            let command = KeyValueCommand::parse(command).ok()?;
            Some(command_operation(command, call.called))
        }
        Asked::Query(query) => {
            let text = std::str::from_utf8(query).ok()?;
            let words: Vec<&str> = text.split_whitespace().collect();
            match words[..] {
                ["get", key] | [key] => {
                    Some(Operation::of(UNASSIGNED_CLIENT, key, Action::Get).called(call.called.nanos()))
                }
                _ => None,
            }
        }
    }
}

fn command_operation(command: KeyValueCommand, at: VirtualTime) -> Operation {
    let (key, action) = match command {
        KeyValueCommand::Set(key, value) => (key, Action::Set(value)),
        KeyValueCommand::Get(key) => (key, Action::Get),
        KeyValueCommand::Delete(key) => (key, Action::Delete),
        KeyValueCommand::CompareAndSet { key, expected, new } => {
            (key, Action::CompareAndSet { expected, new })
        }
        KeyValueCommand::Append(key, value) => (key, Action::Append(value)),
    };
    Operation::of(UNASSIGNED_CLIENT, key, action).called(at.nanos())
}

/// Parses a response of the store.
fn parse_answer(action: &Action, answer: &str) -> Answer {
    let value = |text: &str| Answer::Value(Some(text.to_owned()));
    match (action, answer) {
        (Action::Get | Action::Delete | Action::CompareAndSet { .. }, NONE) => Answer::Value(None),
        (Action::Get | Action::Append(_), text) => value(text),
        (Action::Set(_) | Action::Delete, _) => Answer::Done,
        // A failed comparison answers `is VALUE`.
        (Action::CompareAndSet { .. }, text) => text.strip_prefix("is ").map_or(Answer::Done, value),
    }
}

/// Ignores ambiguous answers. The store returns `none` for a missing key, and for a key with the
/// value `none`. If a client could have written that value, such an answer proves nothing.
fn ignore_ambiguous_answers(calls: &Calls, operations: &mut [Operation]) {
    let ambiguous_keys = keys_that_may_hold_none(calls, operations);
    for operation in operations {
        let reads_none = operation.action == Action::Get && operation.answer() == Some(&Answer::Value(None));
        if reads_none && ambiguous_keys.contains(&operation.key) {
            operation.outcome = Outcome::Unknown;
        }
    }
}

/// Returns the keys whose value may be the text `none`, from the initial contents or from a write.
fn keys_that_may_hold_none(calls: &Calls, operations: &[Operation]) -> BTreeSet<String> {
    // A prefix such as `no` counts, too, because appends can complete it.
    let may_become_none = |value: &String| !value.is_empty() && NONE.starts_with(value.as_str());
    let mut ambiguous_keys: BTreeSet<String> = calls
        .contents
        .iter()
        .filter(|(_, value)| may_become_none(value))
        .map(|(key, _)| key.clone())
        .collect();
    let may_write_none = |operation: &Operation| match &operation.action {
        Action::Set(new) | Action::Append(new) | Action::CompareAndSet { new, .. } => may_become_none(new),
        Action::Get | Action::Delete => false,
    };
    let writes = operations.iter().filter(|operation| may_write_none(operation));
    ambiguous_keys.extend(writes.map(|operation| operation.key.clone()));
    ambiguous_keys
}

/// Assigns the operations to clients that send one request at a time. A client whose request gets
/// no answer sends no more.
fn assign_clients(operations: &mut [Operation]) {
    operations.sort_by_key(|operation| operation.called);

    let mut idle: BTreeSet<u64> = BTreeSet::new();
    let mut busy: BTreeSet<(Moment, u64)> = BTreeSet::new();
    let mut client_count = 0;
    for operation in operations {
        // Clients that got their answer before this call are idle again.
        while let Some(&(busy_until, client)) = busy.first()
            && busy_until < operation.called
        {
            busy.pop_first();
            idle.insert(client);
        }

        // Reuse the idle client with the lowest number, or add a client.
        operation.process = idle.pop_first().unwrap_or_else(|| {
            client_count += 1;
            client_count
        });
        if let Some(busy_until) = operation.answered_at() {
            busy.insert((busy_until, operation.process));
        }
    }
}
