//! Admission of proposals: the size limits, and a fast path for many proposals at once.

use bytes::Bytes;

use crate::event::Observer;
use crate::io::Answer;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{Caller, ClientRequest, Entry, ProposalId, ProposalRefusal};

impl Raft {
    /// Does the same as [`on_client_request`](Self::on_client_request) for each command, but checks
    /// the common conditions only once.
    pub(crate) fn on_propose_many(
        &mut self,
        first: ProposalId,
        commands: Vec<Bytes>,
        observer: &mut impl Observer,
    ) {
        let ids = (first.number()..).map(ProposalId::new);
        let mut requests = ids.zip(commands);

        // Fast path: append commands until one exceeds a limit.
        if self.accepts_proposals() {
            let term = self.term();
            self.batch.answers.reserve(requests.size_hint().0);
            let mut refused = None;
            for (id, command) in requests.by_ref() {
                let entry = Entry::command(term, command);
                let bytes = entry.payload_bytes();
                let is_too_long = bytes > self.settings.limits.command_bytes;
                if is_too_long || self.exceeds_uncommitted_limit(self.uncommitted_weight(), bytes) {
                    refused = Some((id, entry.payload));
                    break;
                }
                let outcome = self.append_proposed(id, entry, observer);
                self.batch.answers.push(Answer { id, outcome });
            }

            // The command that ended the loop has left `requests`, so it gets its refusal here.
            if let Some((id, payload)) = refused {
                self.on_propose(Caller::Here(id), payload, observer);
            }
        }

        // The remaining commands take the normal path, which can also refuse or forward them.
        for (id, command) in requests {
            self.on_client_request(id, ClientRequest::Propose(command), observer);
        }
    }

    /// True if this server is a leader that accepts proposals.
    fn accepts_proposals(&self) -> bool {
        match &self.state.role {
            Role::Leader(leader) => leader.transfer.is_none(),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => false,
        }
    }

    fn uncommitted_weight(&self) -> u64 {
        match &self.state.role {
            Role::Leader(leader) => leader.uncommitted,
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => 0,
        }
    }

    /// True if a command must be refused because too much is uncommitted. If nothing is
    /// uncommitted, a command of any length is accepted.
    pub(super) fn exceeds_uncommitted_limit(&self, uncommitted: u64, command_bytes: u64) -> bool {
        let weight_after = uncommitted.saturating_add(command_bytes);
        uncommitted > 0 && weight_after > self.settings.limits.uncommitted_weight
    }

    pub(super) fn too_long_refusal(&self, bytes: u64) -> ProposalRefusal {
        let limit = self.settings.limits.command_bytes;
        ProposalRefusal::TooLong { bytes, limit }
    }
}
