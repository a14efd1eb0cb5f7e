//! Sends client requests to nodes.

use bytes::Bytes;
use raft_consensus::ReadWay;
use raft_consensus::types::{ClientRequest, MembershipChange, NodeId, ProposalId, SerialNumber, SessionId};
use raft_server::machine::Inspect;

use crate::playground::cluster_view::Condition;
use crate::playground::command::Command;
use crate::playground::host::HostInput;
use crate::playground::world::calls::SessionlessRequest;
use crate::playground::world::{Asked, FrozenNodeEvent, World};

impl<M: Inspect + Default> World<M> {
    pub(in crate::playground::world) fn new_proposal_id(&mut self) -> ProposalId {
        let id = self.next_proposal;
        self.next_proposal = id.next();
        self.requests.asked += 1;
        self.trace.note_request(id);
        id
    }

    pub(super) fn propose_in(&mut self, to: NodeId, place: (SessionId, SerialNumber), command: Bytes) {
        let id = self.new_proposal_id();
        if let Some(calls) = &mut self.calls {
            calls.ask_in(id, (self.now, to), place, command.clone());
        }
        self.checks.write_began(id, &command);
        let guarded = self.clients.propose_in(id, place, command);
        self.deliver_input(to, HostInput::Request(id, ClientRequest::ProposeIn(guarded)));
    }

    pub(super) fn retry(&mut self, to: NodeId) {
        let last = self
            .clients
            .last
            .clone()
            .expect("`check` requires an earlier command");
        match last.place {
            Some(place) => self.propose_in(to, place, last.command),
            None => self.propose(to, last.command, true),
        }
    }

    pub(in crate::playground::world) fn propose(&mut self, to: NodeId, command: Bytes, is_repeated: bool) {
        let id = self.new_proposal_id();
        self.clients.propose(command.clone());
        self.checks.write_began(id, &command);
        let what = Asked::Command(command.clone());
        let request = SessionlessRequest {
            what,
            way: None,
            is_repeated,
        };
        self.ask(id, to, request);
        let server = self.server(to);
        if server.condition == Condition::Frozen {
            return server.backlog.push_back(FrozenNodeEvent::Proposal(id, command));
        }
        self.deliver_input(to, HostInput::Request(id, ClientRequest::Propose(command)));
    }

    pub(in crate::playground::world) fn read(&mut self, at: NodeId, query: String, way: ReadWay) {
        let id = self.new_proposal_id();
        let query = Bytes::from(query);
        self.checks.read_began(id);
        self.reference_machine.asked(id, query.clone());
        let request = SessionlessRequest {
            what: Asked::Query(query.clone()),
            way: Some(way),
            is_repeated: false,
        };
        self.ask(id, at, request);
        self.deliver_input(at, HostInput::Read(id, way, query));
    }

    fn ask(&mut self, id: ProposalId, to: NodeId, asked: SessionlessRequest) {
        if let Some(calls) = &mut self.calls {
            calls.ask(id, (self.now, to), asked);
        }
    }

    pub(super) fn transfer(&mut self, asked: NodeId, target: NodeId) {
        let id = self.new_proposal_id();
        self.deliver_input(asked, HostInput::Request(id, ClientRequest::Transfer(target)));
    }

    /// Sends a membership change or transfer to one node, which may have to forward it to the
    /// leader.
    pub(super) fn ask_at(&mut self, node: NodeId, command: &Command) {
        if let Command::Transfer(target) = command {
            return self.transfer(node, *target);
        }
        let change = change_of(command).expect("`check` only accepts membership changes here");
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
pub(super) fn change_of(command: &Command) -> Option<MembershipChange> {
    if let Command::Promote(id) = command {
        Some(MembershipChange::Promote(*id))
    } else if let Command::ForcePromote(id) = command {
        Some(MembershipChange::ForcePromote(*id))
    } else if let Command::Demote(id) = command {
        Some(MembershipChange::Demote(*id))
    } else if let Command::Remove(id) = command {
        Some(MembershipChange::Remove(*id))
    } else if let Command::Reconfigure { voters, learners } = command {
        let [voters, learners] = [voters, learners].map(|ids| ids.iter().copied().collect());
        Some(MembershipChange::Replace { voters, learners })
    } else if let Command::ForceReconfigure { voters, learners } = command {
        let [voters, learners] = [voters, learners].map(|ids| ids.iter().copied().collect());
        Some(MembershipChange::ForceReplace { voters, learners })
    } else {
        None
    }
}
