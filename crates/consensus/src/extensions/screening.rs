//! Detects messages that no correct member sends to this server. The paper assumes that there are none.

use crate::event::IgnoreReason;
use crate::raft::Raft;
use crate::state::Role;
use crate::types::{AppendEntries, LogPosition, Message, NodeId, Term};

impl Raft {
    /// Returns the reason to ignore a message, or `None` if it must be processed.
    pub(super) fn reason_to_ignore_message(
        &self,
        from: NodeId,
        to: NodeId,
        term: Term,
        message: &Message,
    ) -> Option<IgnoreReason> {
        if to != self.id() {
            Some(IgnoreReason::NotForUs)
        } else if from == self.id() || self.is_unsolicited_response(from, message) {
            Some(IgnoreReason::NotAMember)
        } else if matches!(message, Message::Gossip(_)) {
            Some(IgnoreReason::NotOfRaft)
        } else if term == Term::LAST {
            // No election could follow this term.
            Some(IgnoreReason::Malformed)
        } else if term > self.term() && !self.adopts_higher_terms() {
            Some(IgnoreReason::RuleBroken)
        } else {
            self.reason_to_ignore_candidate(message).map(IgnoreReason::Quiet)
        }
    }

    /// True for a response from a server that this server can't have asked.
    ///
    /// Only responses are checked. Requests are accepted from any server, because the sender may
    /// know a newer configuration (§6).
    fn is_unsolicited_response(&self, from: NodeId, message: &Message) -> bool {
        let is_response = message.result().is_some();
        is_response && !self.may_have_asked(from) && !self.is_expected_response(from, message)
    }

    /// True if this server may have sent a request to `from`.
    fn may_have_asked(&self, from: NodeId) -> bool {
        let is_peer = match &self.state.role {
            Role::Leader(leader) => leader.peers.contains_key(&from),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => false,
        };
        is_peer || self.configuration().is_member(from)
    }

    /// True if this is a leader's response to a forwarded request. The leader may no longer be a
    /// member.
    fn is_expected_response(&self, from: NodeId, message: &Message) -> bool {
        matches!(message, Message::ForwardResponse(_)) && self.awaits_forward_response(from)
    }

    /// True if the entries directly follow the previous one and their terms are valid: never 0,
    /// never decreasing, and at most the sender's term.
    pub(super) fn is_well_formed(&self, request: &AppendEntries) -> bool {
        let entries = request.entries.as_slice();
        let are_terms_in_order = std::iter::once(request.previous.term)
            .chain(entries.iter().map(|entry| entry.term))
            .chain([self.term()])
            .is_sorted();
        let starts_above_term_0 = entries.first().is_none_or(|entry| entry.term > Term::default());
        are_terms_in_order && starts_above_term_0 && request.is_contiguous()
    }

    /// True if the request contradicts a committed entry. All later leaders have the committed
    /// entries (Leader Completeness, §5.4). So such a request comes from a cluster that violated a
    /// rule, and is ignored.
    pub(super) fn contradicts_commit(&self, request: &AppendEntries) -> bool {
        // Compare the last entry of the request that this server has committed.
        let index = request.last_index().min(self.state.volatile.commit);
        let leader_term = if index == request.previous.index {
            Some(request.previous.term)
        } else {
            request.entries.entry(index).map(|entry| entry.term)
        };
        leader_term.is_some_and(|term| self.contradicts_committed_entry(LogPosition::new(index, term)))
    }

    /// True if a leader can't have an entry at `position`, whose index must be committed.
    pub(super) fn contradicts_committed_entry(&self, position: LogPosition) -> bool {
        let log = &self.state.persistent.log;
        if let Some(own_term) = log.term_at(position.index) {
            return position.term != own_term;
        }

        // The entry was compacted. Terms never decrease in a log, so its term was at most that of the last
        // compacted entry. Only real servers use this bound, because it would change saved runs with a broken
        // rule.
        self.safeguards.is_some() && position.term > log.base().term
    }
}
