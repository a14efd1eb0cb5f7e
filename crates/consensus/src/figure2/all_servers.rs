//! The rules for all servers: terms, the disk, and applying entries.

use crate::durable::{DurabilityProof, Metadata};
use crate::event::{Event, IgnoreReason, Observer, RoleName, emit};
use crate::io::TimerChange;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{Follower, Role};
use crate::types::{Envelope, LogIndex, Message, MessageKind, NodeId, Term};

impl Raft {
    /// Handles a request or a response.
    ///
    /// Terms are Raft's clock, so each message is first compared with `currentTerm` (§5.1).
    pub(crate) fn on_message(&mut self, envelope: Envelope, observer: &mut impl Observer) {
        let Envelope {
            from,
            to,
            term,
            message,
        } = envelope;
        let kind = message.kind();
        if let Some(reason) = self.reason_to_ignore(from, to, term, &message) {
            return Self::report_ignored_message(from, kind, reason, observer);
        }

        // A higher term comes first, in each message of Figure 2. The server then handles it as a
        // follower.
        if term > self.term() && Self::sender_is_in_term(kind) {
            self.adopt_term(term, from, kind, observer);
        }

        // A lower term means that the sender has missed an election. If its request were obeyed, a
        // deposed leader could replace committed entries. The refusal tells it the new term.
        // Story: `refuse-old-terms`.
        let own = self.term();
        let is_refused = term < own && self.rules().keeps(Rule::RefuseOldTerms);
        match message {
            Message::RequestVote(_) if is_refused => self.refuse_stale_vote(from, term, observer),
            Message::RequestVote(request) => self.on_request_vote(from, request, observer),
            Message::AppendEntries(_) if is_refused => self.refuse_stale_append(from, term, kind, observer),
            Message::AppendEntries(request) => self.on_append_entries(from, &request, kind, observer),
            Message::RequestVoteResponse(_) | Message::AppendEntriesResponse(_)
                if term < own && self.ignores_stale(kind) =>
            {
                self.ignore_stale(from, term, kind, observer);
            }
            Message::RequestVoteResponse(reply) => self.on_request_vote_response(from, reply, observer),
            Message::AppendEntriesResponse(reply) => self.on_append_entries_response(from, reply, observer),
            other => self.on_extension_message(from, term, other, observer),
        }
    }

    /// Enters a higher term as a follower (§5.1).
    ///
    /// Without this, an old leader would never give way, and no server would enter a candidate's term to
    /// vote in it. Story: `step-down-on-higher-term`.
    fn adopt_term(&mut self, term: Term, from: NodeId, kind: MessageKind, observer: &mut impl Observer) {
        let before = self.term();
        let role = self.state.role.name();
        emit(observer, || Event::AdoptedTerm {
            before,
            role,
            from,
            kind,
        });

        // Only a new term clears the vote.
        self.set_metadata(Metadata { term, vote: None });
        self.become_follower(None, observer);

        // A follower's timer keeps running. A higher term alone is no sign of a working leader.
        if role != RoleName::Follower {
            self.batch.election = Some(TimerChange::Restart);
        }
    }

    /// True unless the user has switched off the rule of [`Self::adopt_term`].
    pub(crate) fn adopts_higher_terms(&self) -> bool {
        self.rules().keeps(Rule::StepDownOnHigherTerm)
    }

    /// Becomes a follower in the current term.
    ///
    /// The vote stays. If a candidate forgot it here, it could vote a second time in this term.
    /// Story: `keep-vote-in-term`.
    pub(crate) fn become_follower(&mut self, leader: Option<NodeId>, observer: &mut impl Observer) {
        if matches!(self.state.role, Role::Leader(_)) {
            self.batch.heartbeat = Some(TimerChange::Stop);
            self.before_stepping_down(observer);
        }
        if !self.rules().keeps(Rule::KeepVoteInTerm) {
            let term = self.term();
            self.set_metadata(Metadata { term, vote: None });
        }

        self.state.role = Role::Follower(Follower {
            leader,
            incoming: None,
        });
    }

    /// True if a response from an earlier term is ignored.
    ///
    /// Such a vote was for another election. Such an acknowledgement was for entries that may have been
    /// replaced since, so the leader would count a copy that does not exist. Story:
    /// `ignore-old-responses`.
    fn ignores_stale(&self, kind: MessageKind) -> bool {
        if kind == MessageKind::AppendEntriesResponse {
            self.rules().keeps(Rule::IgnoreOldResponses)
        } else {
            self.rules().keeps(Rule::RefuseOldTerms)
        }
    }

    pub(crate) fn ignore_stale(
        &self,
        from: NodeId,
        theirs: Term,
        kind: MessageKind,
        observer: &mut impl Observer,
    ) {
        let own = self.term();
        Self::report_ignored_message(from, kind, IgnoreReason::StaleTerm { theirs, own }, observer);
    }

    /// Handles the news that a write is on disk.
    ///
    /// In Figure 2, a server saves and then goes on. Ours goes on at once, but its votes and responses
    /// wait for this moment. So does the counting of its own vote or copy.
    pub(crate) fn on_durable(&mut self, proof: &DurabilityProof, observer: &mut impl Observer) {
        assert!(
            proof.node() == self.id() && proof.incarnation() == self.settings.incarnation,
            "the proof must be for this incarnation of this server"
        );
        assert!(
            proof.through() <= self.state.volatile.durability.begun,
            "the proof must be for a write that was started"
        );

        self.state.volatile.durability.flush_through(proof.through());
        let through = self.state.volatile.durability.through;
        emit(observer, || Event::Flushed {
            sequence: proof.through(),
            through,
        });

        match self.state.role {
            Role::Follower(_) | Role::PreCandidate(_) => {}
            Role::Candidate(_) => self.count_own_vote(observer),
            Role::Leader(_) if through <= self.state.volatile.commit => {}
            Role::Leader(_) => self.advance_commit(observer),
        }
    }

    /// Advances `lastApplied`. The host applies the entries in order, up to
    /// [`Output::commit`](crate::Output::commit).
    ///
    /// Only the same order gives each server the same state. An entry that is not committed can still
    /// be replaced, and a state machine can't take a command back.
    pub(crate) fn on_applied(&mut self, index: LogIndex) {
        let volatile = &mut self.state.volatile;
        assert!(index <= volatile.commit, "only committed entries may be applied");
        assert!(index >= volatile.applied, "the applied index must not decrease");
        volatile.applied = index;
    }
}
