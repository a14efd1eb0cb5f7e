//! Compares each answer to a client with its request, and with the entries that are committed at that
//! moment. The checks of [`check`](crate::check) follow only commands and reads, and need no requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::{
    ClientRequest, Configuration, Incarnation, JoinToken, LogIndex, MembershipChange, NodeId, Payload,
    ProposalId,
};
use raft_consensus::{ChangeRefusal, Input, NoopObserver, Output, ProposalOutcome, Raft};
use raft_server::node::ClientAnswer;

use super::Simulation;
use crate::playground::host::{HostRequest, HostResponse};

#[derive(Clone, Debug)]
pub(super) struct ClientAnswerAudit {
    pending_requests: BTreeMap<ProposalId, ClientRequest>,
    /// The entries from index 1 on. A server applies an entry in the step in which it commits it.
    committed: Vec<Payload>,
    /// The founders, and the committed configurations.
    configurations: Vec<Arc<Configuration>>,
    first_wrong_answer: Option<String>,
}

impl Simulation {
    /// Audits the answers of a world in which nothing has happened yet.
    pub(crate) fn audit_answers(&mut self) {
        let founders = Configuration::of_voters(self.nodes.keys().copied());
        let has_programs = self.nodes.keys().any(|id| self.host.is_program(*id));
        self.audit = (!has_programs).then(|| ClientAnswerAudit::new(founders));
    }

    /// Audits what the leader would answer if a new server repeated its request to join at once. No command
    /// does that. A copy of the leader gets the request, so the run stays the same.
    pub(super) fn audit_repeated_join(&mut self, token: JoinToken) {
        if self.audit.is_none() {
            return;
        }
        let Some(node) = self.leader() else {
            return;
        };

        let id = ProposalId::new(token.number());
        let request = ClientRequest::Reconfigure(MembershipChange::Join(token));
        let outcome = self.send_to_copy_of_node(node, id, request.clone());
        if let (Some(audit), Some(ProposalOutcome::Joined(joined))) = (&mut self.audit, outcome) {
            audit.record_if_unjustified(node, id, Some(&request), &ClientAnswer::Joined(joined));
        }
    }

    /// Sends a request to a copy of a node's Raft state, and returns the immediate outcome, if there is one.
    fn send_to_copy_of_node(
        &mut self,
        node: NodeId,
        id: ProposalId,
        request: ClientRequest,
    ) -> Option<ProposalOutcome> {
        let HostResponse::Dumped(Some(dump)) = self.host.call(node, HostRequest::Dump) else {
            return None;
        };
        let settings = self.node_settings(node, Incarnation::default()).raft;
        let mut copy = Raft::resume_simulated(settings, dump.memory.state).ok()?;

        let mut output = Output::default();
        copy.absorb(
            self.clock(node).at(self.now),
            Input::Request { id, request },
            &mut NoopObserver,
        );
        copy.flush(&mut output);
        output.answers.first().map(|answer| answer.outcome)
    }

    /// Describes the first answer that the committed entries did not justify.
    pub(crate) fn wrong_answer(&self) -> Option<&str> {
        self.audit.as_ref()?.first_wrong_answer.as_deref()
    }
}

impl ClientAnswerAudit {
    fn new(founders: Configuration) -> Self {
        Self {
            pending_requests: BTreeMap::new(),
            committed: Vec::new(),
            configurations: vec![founders.into()],
            first_wrong_answer: None,
        }
    }

    pub(super) fn record_request(&mut self, id: ProposalId, request: &ClientRequest) {
        self.pending_requests.insert(id, request.clone());
    }

    /// Records the entry if it is the next one. Other servers apply the same index again later.
    pub(super) fn record_applied(&mut self, index: LogIndex, payload: &Payload) {
        if index.number() == self.committed.len() as u64 + 1 {
            self.committed.push(payload.clone());
            if let Payload::Configuration(configuration) = payload {
                self.configurations.push(Arc::clone(configuration));
            }
        }
    }

    pub(super) fn check_answer(&mut self, node: NodeId, id: ProposalId, answer: &ClientAnswer) {
        let request = self.pending_requests.remove(&id);
        self.record_if_unjustified(node, id, request.as_ref(), answer);
    }

    /// Remembers the answer if it is the first one that the committed entries don't justify.
    fn record_if_unjustified(
        &mut self,
        node: NodeId,
        id: ProposalId,
        request: Option<&ClientRequest>,
        answer: &ClientAnswer,
    ) {
        if self.first_wrong_answer.is_none() && !self.justifies(request, answer) {
            let count = self.committed.len();
            self.first_wrong_answer = Some(format!(
                "{node} answered {answer:?} to request {id}, but the {count} entries that were committed then do not say so"
            ));
        }
    }

    /// True if the entries that are committed so far justify this answer to `request`.
    fn justifies(&self, request: Option<&ClientRequest>, answer: &ClientAnswer) -> bool {
        let change = match request {
            Some(ClientRequest::Reconfigure(change)) => Some(change),
            _ => None,
        };

        let mut configurations = self.configurations.iter();
        match answer {
            ClientAnswer::Done { index, .. } | ClientAnswer::SessionRefused { index, .. } => {
                self.is_committed_at(request, index.number())
            }
            // The ID of a session is the index of the entry that opened it.
            ClientAnswer::SessionOpened(session) => self.is_committed_at(request, session.number()),
            ClientAnswer::SessionClosed(session) => {
                request == Some(&ClientRequest::CloseSession(*session))
                    && self.committed.contains(&Payload::CloseSession(*session))
            }
            ClientAnswer::Read { applied, .. } => applied.number() <= self.committed.len() as u64,
            ClientAnswer::Joined(node) => {
                let Some(MembershipChange::Join(token)) = change else {
                    return false;
                };
                configurations.any(|configuration| configuration.joined.get(token) == Some(node))
            }
            // A leader that does not know of its successor answers from an earlier configuration.
            ClientAnswer::ChangeRefused(ChangeRefusal::NothingToChange) => change.is_some_and(|change| {
                configurations.any(|configuration| is_change_in_effect(change, configuration))
            }),
            ClientAnswer::TransferStarted | ClientAnswer::TransferRefused(_) => {
                matches!(request, Some(ClientRequest::Transfer(_)))
            }
            ClientAnswer::ChangeRefused(_) => change.is_some(),
            // The property `RefusedHasNoEffect` covers these answers.
            ClientAnswer::Refused(_) | ClientAnswer::Overwritten { .. } | ClientAnswer::Unknown => true,
            // A simulated server rebuilds its state from the log, so it has every answer.
            ClientAnswer::AnswerLost => false,
        }
    }

    /// True if the request is known, and its entry is committed at `index`.
    fn is_committed_at(&self, request: Option<&ClientRequest>, index: u64) -> bool {
        // Log indices begin at 1.
        let position = usize::try_from(index).ok().and_then(|index| index.checked_sub(1));
        let entry = position.and_then(|position| self.committed.get(position));
        match (request, entry) {
            (Some(request), Some(entry)) => is_entry_for(request, entry),
            (None, _) | (_, None) => false,
        }
    }
}

/// True if `entry` is what a leader appends for `request`.
fn is_entry_for(request: &ClientRequest, entry: &Payload) -> bool {
    match (request, entry) {
        (ClientRequest::Propose(requested), Payload::Command(logged)) => requested == logged,
        (ClientRequest::ProposeIn(requested), Payload::SessionCommand(logged)) => requested == logged,
        (ClientRequest::OpenSession { timeout: requested }, Payload::OpenSession { timeout }) => {
            requested == timeout
        }
        (ClientRequest::CloseSession(requested), Payload::CloseSession(logged)) => requested == logged,
        (ClientRequest::Reconfigure(change), Payload::Configuration(logged)) => {
            is_change_in_effect(change, logged)
        }
        _ => false,
    }
}

/// True if `configuration` is already as `change` requests.
///
/// During a joint consensus, only the new voters count, which are those in `voters`. A replacement is judged
/// by its voters alone.
fn is_change_in_effect(change: &MembershipChange, configuration: &Configuration) -> bool {
    match change {
        MembershipChange::Join(token) => configuration.joined.contains_key(token),
        MembershipChange::Promote(id) | MembershipChange::ForcePromote(id) => {
            configuration.voters.contains(id)
        }
        MembershipChange::Demote(id) => !configuration.voters.contains(id),
        MembershipChange::Remove(id) => {
            !configuration.voters.contains(id) && !configuration.learners.contains(id)
        }
        MembershipChange::Replace { voters, .. } | MembershipChange::ForceReplace { voters, .. } => {
            configuration.voters == *voters
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use raft_consensus::types::SessionId;

    use super::*;

    #[test]
    fn an_answer_is_right_only_after_its_own_entry() {
        let (first, second, token) = (NodeId::new(1), NodeId::new(2), JoinToken::new(7));
        let (index, timeout) = (LogIndex::new(1), std::time::Duration::ZERO);
        let mut joined = Configuration::of_voters([first, second]);
        joined.joined.insert(token, second);
        let joined = Payload::Configuration(joined.into());
        let done = ClientAnswer::Done {
            index,
            answer: Bytes::new(),
        };
        let session = SessionId::new(1);
        for (request, entry, answer) in [
            (
                ClientRequest::Propose("x".into()),
                Payload::Command("x".into()),
                done.clone(),
            ),
            (
                ClientRequest::OpenSession { timeout },
                Payload::OpenSession { timeout },
                ClientAnswer::SessionOpened(session),
            ),
            (
                ClientRequest::CloseSession(session),
                Payload::CloseSession(session),
                ClientAnswer::SessionClosed(session),
            ),
            (
                ClientRequest::Reconfigure(MembershipChange::Join(token)),
                joined.clone(),
                ClientAnswer::Joined(second),
            ),
            (
                ClientRequest::Reconfigure(MembershipChange::Promote(second)),
                joined.clone(),
                done,
            ),
            (
                ClientRequest::Reconfigure(MembershipChange::Promote(second)),
                joined,
                ClientAnswer::ChangeRefused(ChangeRefusal::NothingToChange),
            ),
        ] {
            for (committed, is_right) in [
                (None, false),
                (Some(Payload::Command("y".into())), false),
                (Some(entry), true),
            ] {
                let mut audit = ClientAnswerAudit::new(Configuration::of_voters([first]));
                committed.inspect(|entry| audit.record_applied(index, entry));
                assert_eq!(audit.justifies(Some(&request), &answer), is_right, "{answer:?}");
            }
        }
    }
}
