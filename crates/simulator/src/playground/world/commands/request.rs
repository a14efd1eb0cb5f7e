//! Sends client requests to nodes.

use bytes::Bytes;
use raft_consensus::ReadWay;
use raft_consensus::types::{ClientRequest, MembershipChange, NodeId, ProposalId, SerialNumber, SessionId};

use crate::playground::cluster_view::Condition;
use crate::playground::command::Command;
use crate::playground::host::HostInput;
use crate::playground::world::calls::SessionlessRequest;
use crate::playground::world::{Asked, FrozenNodeEvent, Simulation};

impl Simulation {
    /// Assigns the ID of a new client request, and counts the request.
    pub(in crate::playground::world) fn new_proposal_id(&mut self) -> ProposalId {
        let id = self.next_proposal;
        self.next_proposal = id.next();
        self.requests.asked += 1;
        self.trace.attach_request_id(id);
        id
    }

    pub(super) fn propose_in_session(
        &mut self,
        to: NodeId,
        place: (SessionId, SerialNumber),
        command: Bytes,
    ) {
        let id = self.new_proposal_id();
        if let Some(calls) = &mut self.calls {
            calls.record_in_session(id, (self.now, to), place, command.clone());
        }
        self.checks.on_command_sent(id, &command);
        let session_command = self.clients.create_session_command(id, place, command);
        self.deliver_input(
            to,
            HostInput::Request(id, ClientRequest::ProposeIn(session_command)),
        );
    }

    /// Sends the latest command again, with the same serial number if it was in a session.
    pub(super) fn retry_last_proposal(&mut self, to: NodeId) {
        let last = self
            .clients
            .last
            .clone()
            .expect("`check` requires an earlier command");
        match last.place {
            Some(place) => self.propose_in_session(to, place, last.command),
            None => self.propose(to, last.command, true),
        }
    }

    /// Sends a command outside a session. A frozen node keeps it in its backlog.
    pub(in crate::playground::world) fn propose(&mut self, to: NodeId, command: Bytes, is_repeated: bool) {
        let id = self.new_proposal_id();
        self.clients.record_command(command.clone());
        self.checks.on_command_sent(id, &command);
        let request = SessionlessRequest {
            content: Asked::Command(command.clone()),
            way: None,
            is_repeated,
        };
        self.record_sessionless_call(id, to, request);

        let server = self.server(to);
        if server.condition == Condition::Frozen {
            return server.backlog.push_back(FrozenNodeEvent::Proposal(id, command));
        }
        self.deliver_input(to, HostInput::Request(id, ClientRequest::Propose(command)));
    }

    pub(in crate::playground::world) fn send_read_request(
        &mut self,
        at: NodeId,
        query: String,
        way: ReadWay,
    ) {
        let id = self.new_proposal_id();
        let query = Bytes::from(query);
        self.checks.on_read_sent(id);
        self.reference_machine.record_read(id, query.clone());
        if way == ReadWay::Local {
            self.reference_machine.mark_read_as_local(id);
        }

        let request = SessionlessRequest {
            content: Asked::Query(query.clone()),
            way: Some(way),
            is_repeated: false,
        };
        self.record_sessionless_call(id, at, request);
        self.deliver_input(at, HostInput::Read(id, way, query));
    }

    fn record_sessionless_call(&mut self, id: ProposalId, to: NodeId, request: SessionlessRequest) {
        if let Some(calls) = &mut self.calls {
            calls.record_sessionless(id, (self.now, to), request);
        }
    }

    pub(super) fn transfer(&mut self, receiver: NodeId, target: NodeId) {
        let id = self.new_proposal_id();
        self.deliver_input(receiver, HostInput::Request(id, ClientRequest::Transfer(target)));
    }

    /// Sends a membership change or transfer to one node, which may have to forward it to the
    /// leader.
    pub(super) fn send_change_via(&mut self, node: NodeId, command: &Command) {
        if let Command::Transfer(target) = command {
            return self.transfer(node, *target);
        }
        let change = to_membership_change(command).expect("`check` only accepts membership changes here");
        let id = self.new_proposal_id();
        self.deliver_input(node, HostInput::Request(id, ClientRequest::Reconfigure(change)));
    }

    pub(super) fn reconfigure(&mut self, change: MembershipChange) {
        let leader = self.leader().expect("`check` requires a leader");
        let id = self.new_proposal_id();
        self.deliver_input(leader, HostInput::Request(id, ClientRequest::Reconfigure(change)));
    }
}

/// Converts a command to a membership change, or returns `None` for other commands.
pub(super) fn to_membership_change(command: &Command) -> Option<MembershipChange> {
    let to_set = |ids: &[NodeId]| ids.iter().copied().collect();
    match command {
        Command::Promote(id) => Some(MembershipChange::Promote(*id)),
        Command::ForcePromote(id) => Some(MembershipChange::ForcePromote(*id)),
        Command::Demote(id) => Some(MembershipChange::Demote(*id)),
        Command::Remove(id) => Some(MembershipChange::Remove(*id)),
        Command::Reconfigure { voters, learners } => Some(MembershipChange::Replace {
            voters: to_set(voters),
            learners: to_set(learners),
        }),
        Command::ForceReconfigure { voters, learners } => Some(MembershipChange::ForceReplace {
            voters: to_set(voters),
            learners: to_set(learners),
        }),
        _ => None,
    }
}
