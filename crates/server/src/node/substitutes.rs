//! Keeps the commands that the state machine does not understand out of the log.
//!
//! Such a command is replaced instead of being rejected, so the refusal is a log entry, too. There are two
//! reasons. A leader can answer a forwarded command only with a position in its log. And only a session
//! knows whether a repeated command was executed before.

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{ClientRequest, Message, SessionCommand};

use super::{Node, NodeInput};
use crate::machine::StateMachine;

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Replaces each command in `input` for which the state machine has a
    /// [substitute](StateMachine::substitute_for).
    pub(crate) fn substitute_commands(&self, input: &mut NodeInput<S>) {
        let request = match input {
            NodeInput::ProposeMany { commands, .. } => {
                for command in commands {
                    self.substitute(command);
                }
                return;
            }
            NodeInput::Request { request, .. } => request,
            // The sender can run another version of the state machine.
            NodeInput::Receive { message, .. } => match &mut message.get_mut().message {
                Message::Forward(forward) => &mut forward.request,
                _ => return,
            },
            _ => return,
        };

        if let ClientRequest::Propose(command) | ClientRequest::ProposeIn(SessionCommand { command, .. }) =
            request
        {
            self.substitute(command);
        }
    }

    fn substitute(&self, command: &mut Bytes) {
        // The algorithm refuses a longer command anyway.
        if command.len() as u64 <= self.settings.raft.limits.command_bytes
            && let Some(substitute) = self.machine.find_substitute(command)
        {
            *command = substitute;
        }
    }
}
