//! The way of client requests into the node.

use std::time::Duration;

use bytes::Bytes;
use raft_consensus::durable::GroupSync;
use raft_consensus::types::{ClientRequest, NodeId};
use raft_consensus::{Role, TransferRefusal};

use super::{Engine, EngineError};
use crate::engine::admission::{self, AdmissionVerdict};
use crate::engine::mailbox::{EngineRequest, ReplyChannel, StreamId};
use crate::engine::transfer::LeaderSuccessor;
use crate::machine::StateMachine;
use crate::network::transport::Transport;
use crate::node::{ClientAnswer, NodeInput, StateQuery};

/// While writers wait, the thread looks for room at least this often.
const RETRY: Duration = Duration::from_millis(5);

impl<M: StateMachine, S: GroupSync + 'static, T: Transport> Engine<M, S, T> {
    /// Collects a command, so that commands that arrive together are proposed together.
    pub(super) fn collect_command(&mut self, command: Bytes, reply: ReplyChannel) {
        self.open_requests.add(reply);
        self.commands.push(command);
    }

    pub(super) fn collect_commands(&mut self, stream: StreamId, first: u64, mut commands: Vec<Bytes>) {
        let tokens = first..first + commands.len() as u64;
        self.open_requests
            .add_all(tokens.map(|token| ReplyChannel::Stream(stream, token)));
        if self.commands.is_empty() {
            self.commands = commands;
        } else {
            self.commands.append(&mut commands);
        }
    }

    /// Proposes the collected commands. No other request came after the first of them, so their IDs
    /// are consecutive.
    pub(super) fn absorb_commands(&mut self) -> Result<(), EngineError> {
        if self.commands.is_empty() {
            return Ok(());
        }
        let commands = std::mem::take(&mut self.commands);
        let first = self.open_requests.last_of(commands.len());
        self.submit(NodeInput::ProposeMany { first, commands })
    }

    pub(super) fn on_request(
        &mut self,
        request: EngineRequest,
        reply: ReplyChannel,
    ) -> Result<(), EngineError> {
        self.absorb_commands()?;
        let id = self.open_requests.add(reply);
        self.absorb(match request {
            EngineRequest::Client(request @ ClientRequest::Transfer(_)) => NodeInput::Request { id, request },
            EngineRequest::Client(request) => return self.submit(NodeInput::Request { id, request }),
            EngineRequest::Verified(command) => {
                let request = ClientRequest::ProposeIn(command);
                return self.submit_substituted(NodeInput::Request { id, request });
            }
            EngineRequest::Read(way, query) => match self.reads.admit(query, &self.node) {
                Ok(query) => return self.submit(NodeInput::Read { id, way, query }),
                Err(refusal) => {
                    self.effects.answers.push((id, ClientAnswer::Refused(refusal)));
                    return Ok(());
                }
            },
            EngineRequest::StepDown => match self.successor() {
                Ok(target) => NodeInput::Request {
                    id,
                    request: ClientRequest::Transfer(target),
                },
                Err(refusal) => {
                    let answer = (id, ClientAnswer::TransferRefused(refusal));
                    self.effects.answers.push(answer);
                    return Ok(());
                }
            },
        })
    }

    pub(super) fn on_local_read(&mut self, query: StateQuery, sender: oneshot::Sender<ClientAnswer>) {
        let admitted = match query {
            StateQuery::Bytes(bytes) => self.reads.admit(bytes, &self.node).map(StateQuery::Bytes),
            StateQuery::Closure(_) | StateQuery::Condition(_) => {
                self.reads.check_room(&self.node).map(|()| query)
            }
        };
        match admitted {
            Ok(query) => self.reads.add(query, ReplyChannel::Once(sender)),
            Err(refusal) => drop(sender.send(ClientAnswer::Refused(refusal))),
        }
    }

    /// Passes a message to the node. At a leader, a forwarded write waits for room like any other.
    pub(super) fn on_peer_message(&mut self, mut message: NodeInput<S>) -> Result<(), EngineError> {
        self.node.substitute_commands(&mut message);
        let accepts = matches!(&self.node.state().role, Role::Leader(leader) if leader.transfer.is_none());
        match admission::bytes_of(&message) {
            Some(bytes) if accepts => self.queue_writer(message, bytes),
            Some(_) | None => self.absorb(message),
        }
    }

    fn queue_writer(&mut self, request: NodeInput<S>, bytes: u64) -> Result<(), EngineError> {
        self.admission.add(request, bytes, self.now);
        self.admit_writers()
    }

    /// Passes on the writers for which there is room, and refuses those that can't wait.
    fn admit_writers(&mut self) -> Result<(), EngineError> {
        let is_closed = self.handover_time_left().is_some();
        while let Some((request, verdict)) = self.admission.next(&self.node, self.now, is_closed) {
            match verdict {
                AdmissionVerdict::Admitted => self.absorb(request)?,
                AdmissionVerdict::Refused(reason) => {
                    self.node
                        .refuse(self.now, request, reason, &mut self.effects, &mut self.journal);
                }
            }
        }
        Ok(())
    }

    /// Passes a request to the node, or holds it until there is room or a new leader.
    fn submit(&mut self, mut request: NodeInput<S>) -> Result<(), EngineError> {
        self.node.substitute_commands(&mut request);
        self.submit_substituted(request)
    }

    fn submit_substituted(&mut self, request: NodeInput<S>) -> Result<(), EngineError> {
        if let Some(bytes) = admission::bytes_of(&request) {
            return self.queue_writer(request, bytes);
        }
        if self.handover.is_holding() || self.handover_time_left().is_some() {
            self.handover.hold(request);
            return Ok(());
        }
        self.absorb(request)
    }

    /// A server that stops, or that does not forward, could only refuse the requests later.
    fn handover_time_left(&self) -> Option<Duration> {
        let can_forward = self.node.settings().raft.reroute && self.transfer.is_none();
        self.handover
            .time_left(self.node.state(), self.now)
            .filter(|_| can_forward)
    }

    pub(super) fn release_held(&mut self) -> Result<(), EngineError> {
        self.admission.end_batch();
        if !self.admission.is_empty() {
            self.admit_writers()?;
            self.timers.await_end_of_waits(RETRY);
        }
        if self.admission.take_step_down(&self.node, self.now)
            && let Some(successor) = LeaderSuccessor::in_turn(
                self.mailbox.node,
                self.node.state(),
                self.now,
                self.timers.heartbeat_interval,
            )
        {
            let (unused, _) = oneshot::channel();
            let transfer = EngineRequest::Client(ClientRequest::Transfer(successor.id));
            self.on_request(transfer, ReplyChannel::Once(unused))?;
        }

        if let Some(left) = self.handover_time_left() {
            self.timers.await_end_of_waits(left);
            return Ok(());
        }
        while let Some(request) = self.handover.release() {
            self.absorb(request)?;
        }
        Ok(())
    }

    /// Returns the next leader if this server steps down. A follower must not forward such a
    /// request, because another server would step down.
    fn successor(&self) -> Result<NodeId, TransferRefusal> {
        let role = &self.node.state().role;
        if !matches!(role, Role::Leader(_)) {
            let leader = role.leader();
            return Err(TransferRefusal::NotLeader { leader });
        }
        let successor = LeaderSuccessor::of(self.node.state(), self.now, self.timers.heartbeat_interval);
        let successor = successor.ok_or(TransferRefusal::NoSuchTarget)?;
        Ok(successor.id)
    }
}
