//! Checks of sessions: each command takes effect once (§8).

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, NodeId, SerialNumber, SessionCommand, SessionId};

use super::Checker;
use super::fact::Effect;
use super::violation::{Property, Violation};

/// Effects of the commands in sessions.
#[derive(Clone, Debug, Default)]
pub(super) struct SessionEffectChecker {
    /// First execution of each command.
    first_executions: BTreeMap<(SessionId, SerialNumber), FirstCommandExecution>,
    /// Effect of each entry on the first server that applied it.
    operations: BTreeMap<LogIndex, AppliedSessionOperation>,
    closed: BTreeMap<SessionId, SessionClosure>,
}

/// Where a session was closed first.
#[derive(Clone, Copy, Debug)]
struct SessionClosure {
    node: NodeId,
    index: LogIndex,
}

/// Execution of a command.
#[derive(Clone, Debug)]
struct FirstCommandExecution {
    /// First server that executed the command.
    node: NodeId,
    /// Index of the entry.
    index: LogIndex,
    /// Response of the state machine.
    answer: Bytes,
}

/// Effect of an entry in a session on a server.
#[derive(Clone, Copy, Debug)]
struct AppliedSessionOperation {
    node: NodeId,
    session: SessionId,
    request: SessionRequest,
    effect: Effect,
}

/// Request in a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SessionRequest {
    /// The command with this serial number.
    Command(SerialNumber),
    /// Closing the session.
    Close,
}

impl Checker {
    /// Checks that an entry has the same effect on all servers, and that a repeated command gets
    /// the answer of its execution. Commands that were executed before the checker began are
    /// unknown.
    pub(super) fn on_session_command_applied(
        &mut self,
        node: NodeId,
        index: LogIndex,
        command: &SessionCommand,
        effect: Effect,
        answer: &[u8],
    ) {
        let operation = AppliedSessionOperation {
            node,
            session: command.session,
            request: SessionRequest::Command(command.serial),
            effect,
        };
        if let Some(violation) = self.sessions.check_same_effect_everywhere(index, operation) {
            self.report(violation);
        }

        let violation = match effect {
            Effect::First | Effect::Repeat => {
                let after_close = self.sessions.check_session_not_closed(index, operation);
                after_close.or_else(|| {
                    self.sessions
                        .check_executed_once(index, operation, command.serial, answer)
                })
            }
            Effect::Refused => None,
        };
        if let Some(violation) = violation {
            self.report(violation);
        }
    }

    /// Checks that all servers close a session at the same entry, and execute no command of it
    /// afterwards.
    pub(super) fn on_session_closed(
        &mut self,
        node: NodeId,
        index: LogIndex,
        session: SessionId,
        effect: Effect,
    ) {
        let operation = AppliedSessionOperation {
            node,
            session,
            request: SessionRequest::Close,
            effect,
        };
        if let Some(violation) = self.sessions.check_same_effect_everywhere(index, operation) {
            self.report(violation);
        }
        if effect == Effect::First {
            self.sessions
                .closed
                .entry(session)
                .or_insert(SessionClosure { node, index });
        }
    }
}

impl SessionEffectChecker {
    /// Checks that an entry has the same effect on all servers.
    fn check_same_effect_everywhere(
        &mut self,
        index: LogIndex,
        operation: AppliedSessionOperation,
    ) -> Option<Violation> {
        let first = *self.operations.entry(index).or_insert(operation);
        let AppliedSessionOperation {
            node,
            session,
            request,
            effect,
        } = operation;
        // Different entries at one index violate another property, which has its own check.
        let is_same_request = (first.session, first.request) == (session, request);
        if !is_same_request || first.effect == effect {
            return None;
        }

        let name = match request {
            SessionRequest::Command(serial) => format!("{session}{serial}"),
            SessionRequest::Close => format!("session {session}"),
        };
        let detail = format!(
            "{node} {} {name} at {index}, but {} {} it there",
            effect.description(request),
            first.node,
            first.effect.description(request)
        );
        let violation = Violation::new(Property::ExactlyOnce, node, detail);
        Some(violation.with_node(first.node).with_index(index))
    }

    /// Checks that a command of a closed session is refused. The session's answers are deleted, so
    /// the server can't know if the command was executed.
    fn check_session_not_closed(
        &self,
        index: LogIndex,
        operation: AppliedSessionOperation,
    ) -> Option<Violation> {
        let AppliedSessionOperation { node, session, .. } = operation;
        let &SessionClosure {
            node: closed_by,
            index: closed_at,
        } = self.closed.get(&session)?;
        if index <= closed_at {
            return None;
        }

        let detail = format!(
            "{node} executed a command of session {session} at {index}, but {closed_by} had closed the session at {closed_at}"
        );
        let violation = Violation::new(Property::ExactlyOnce, node, detail);
        Some(
            violation
                .with_node(closed_by)
                .with_index(closed_at)
                .with_index(index),
        )
    }

    /// Checks that a command is executed at only one index, and always gets the same answer. Records its
    /// first execution.
    fn check_executed_once(
        &mut self,
        index: LogIndex,
        operation: AppliedSessionOperation,
        serial: SerialNumber,
        answer: &[u8],
    ) -> Option<Violation> {
        let AppliedSessionOperation {
            node,
            session,
            effect,
            ..
        } = operation;
        let Some(first) = self.first_executions.get(&(session, serial)) else {
            // A repeat of an unknown command is not checked: it may have run before the checker began.
            if effect == Effect::First {
                let answer = Bytes::copy_from_slice(answer);
                let execution = FirstCommandExecution { node, index, answer };
                self.first_executions.insert((session, serial), execution);
            }
            return None;
        };

        let detail = if effect == Effect::First && first.index != index {
            format!(
                "{node} executed {session}{serial} at {index}, but {} had executed it at {}",
                first.node, first.index
            )
        } else if *first.answer != *answer {
            format!(
                "{node} computed another answer to {session}{serial} at {index} than {} at {}",
                first.node, first.index
            )
        } else {
            return None;
        };
        let violation = Violation::new(Property::ExactlyOnce, node, detail);
        Some(
            violation
                .with_node(first.node)
                .with_index(first.index)
                .with_index(index),
        )
    }
}

impl Effect {
    fn description(self, request: SessionRequest) -> &'static str {
        match (self, request) {
            (Self::First, SessionRequest::Command(_)) => "executed",
            (Self::Repeat, SessionRequest::Command(_)) => "answered without executing",
            (Self::Refused, SessionRequest::Command(_)) => "refused",
            (Self::First | Self::Repeat, SessionRequest::Close) => "closed",
            (Self::Refused, SessionRequest::Close) => "refused to close",
        }
    }
}
