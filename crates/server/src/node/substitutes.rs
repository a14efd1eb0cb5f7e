//! Keeps the commands that the state machine does not understand out of the log.
//!
//! A leader can answer a forwarded command only with a place in its log. And only a session knows if a
//! repeated command was executed before. So the refusal is an entry, too.

use bytes::Bytes;
use raft_consensus::durable::Store;
use raft_consensus::types::{ClientRequest, Message, SessionCommand};

use super::{Node, NodeInput};
use crate::machine::StateMachine;

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Puts [substitutes](StateMachine::substitute_for) in the place of such commands of an input.
    pub(crate) fn substitute_commands(&self, input: &mut NodeInput<S>) {
        let request = match input {
            NodeInput::ProposeMany { commands, .. } => {
                return commands.iter_mut().for_each(|command| self.substitute(command));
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
            && let Some(substitute) = M::substitute_for(command)
        {
            *command = substitute;
        }
    }
}
