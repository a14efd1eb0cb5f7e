//! Checks of terms, roles and votes (§5.1, §5.2, §5.4.1).

use raft_consensus::RoleName;
use raft_consensus::types::{Envelope, Message, NodeId};

use super::{ProgramRpcResponse, ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};
use crate::explain::words::node_names;
use crate::playground::program::events::role as role_name;
use crate::playground::program::{ProgramEvent, Rpc};

impl ProgramStepUnderReview<'_> {
    /// True if the election timer has run out.
    pub(super) fn is_election_timeout(&self) -> bool {
        matches!(self.event, ProgramEvent::ElectionTimeout)
    }

    /// True if a program with a clock may set its role, its term and its vote under separate locks.
    fn may_campaign_in_steps(&self) -> bool {
        let asks = self
            .answer
            .send
            .iter()
            .any(|sent| matches!(sent.rpc, Rpc::RequestVote { .. }));
        let has_begun = self.before.ballot.term == self.term() && self.before.ballot.vote == Some(self.id());
        self.has_clock() && (!asks || has_begun)
    }

    /// Checks that the timer runs that the server needs in its role.
    pub(super) fn check_timers(&self, found: &mut StepFindings) {
        let (id, term) = (self.id(), self.term());
        let timers = self.state.timers.after(self.answer);
        if self.role() == RoleName::Leader && !timers.heartbeat {
            let sentence = format!("{id} leads term {term}, but its heartbeat timer is stopped");
            found.add(StepRule::RunHeartbeatTimer, sentence);
        } else if self.role() != RoleName::Leader && !timers.election {
            let role = role_name(self.role());
            let sentence = format!("{id} is a {role} in term {term}, but its election timer is stopped");
            found.add(StepRule::RunElectionTimer, sentence);
        }
    }

    pub(super) fn check_terms(&self, evidence: &ServerObservedFacts, found: &mut StepFindings) {
        let (id, before, term) = (self.id(), self.before.ballot.term, self.term());
        if term < before {
            let sentence = format!("{id} goes back from term {before} to term {term}");
            return found.add(StepRule::TermIncreases, sentence);
        }
        let received = self.received.filter(|_| !self.is_election_timeout());
        if let Some(envelope) = received {
            self.check_received_term(envelope, evidence, found);
        }
        let seen = received.map_or(before, |envelope| envelope.term.max(before));
        // With a clock, a pause can end several timeouts at once.
        if term > seen.next() && !self.has_clock() {
            let sentence = format!("{id} goes from term {before} to term {term}");
            found.add(StepRule::IncrementTerm, sentence);
        }
        let is_new_candidate = (self.before.role, self.role()) == (RoleName::Follower, RoleName::Candidate);
        if term == before && is_new_candidate && !self.may_campaign_in_steps() {
            let sentence = format!("{id} becomes a candidate, but stays in term {term}");
            found.add(StepRule::IncrementTerm, sentence);
        }
        let has_won = self.role() == RoleName::Leader && !self.is_still_leader();
        if has_won {
            self.check_majority(evidence, found);
        }
    }

    fn check_received_term(
        &self,
        envelope: &Envelope,
        evidence: &ServerObservedFacts,
        found: &mut StepFindings,
    ) {
        let (id, before, term, role) = (self.id(), self.before.ballot.term, self.term(), self.role());
        let Envelope {
            from, term: theirs, ..
        } = *envelope;
        let name = message_name(&envelope.message);
        if theirs > before && term < theirs && !self.may_ignore(envelope, evidence) {
            let sentence = format!("{id} stays in term {term}, but {from}'s {name} has term {theirs}");
            found.add(StepRule::AdoptHigherTerm, sentence);
        } else if theirs > before && term == theirs && role != RoleName::Follower {
            let role = role_name(role);
            let sentence = format!("{id} adopts term {term} from {from}, but is still a {role}");
            found.add(StepRule::AdoptHigherTerm, sentence);
        } else if theirs == before
            && !self.is_postponed()
            && term == theirs
            && role == RoleName::Candidate
            && matches!(envelope.message, Message::AppendEntries(_))
        {
            let sentence = format!("{id} is still a candidate, but {from} leads term {term}");
            found.add(StepRule::FollowLeader, sentence);
        }
    }

    /// True if a server may ignore a message of a higher term.
    ///
    /// It may ignore candidates while it has a leader (§6). A response can come too late: many
    /// servers cancel a request when their term or role changes.
    fn may_ignore(&self, envelope: &Envelope, evidence: &ServerObservedFacts) -> bool {
        match &envelope.message {
            _ if self.is_postponed() => true,
            Message::RequestVote(_) => {
                let is_granted = |response: ProgramRpcResponse<'_>| {
                    matches!(
                        response.message.rpc,
                        Rpc::RequestVoteResponse {
                            vote_granted: true,
                            ..
                        }
                    )
                };
                let has_leader = evidence.has_heard || self.before.role == RoleName::Leader;
                has_leader && !self.responses().any(is_granted)
            }
            Message::AppendEntries(_) => false,
            _ => !evidence.is_awaited_response(self),
        }
    }

    /// True if a program with a clock has not responded to this event. It need not have read it.
    fn is_postponed(&self) -> bool {
        self.has_clock() && !self.responses().any(|response| response.is_immediate)
    }

    fn check_majority(&self, evidence: &ServerObservedFacts, found: &mut StepFindings) {
        let mut votes = evidence.votes.clone();
        votes.insert(self.id());
        let members = self.state.configuration();
        if votes.len() < members.majority() {
            let sentence = format!(
                "{} becomes the leader of term {} with the votes of {}, {} of {}",
                self.id(),
                self.term(),
                node_names(&votes),
                votes.len(),
                members.voters.len()
            );
            found.add(StepRule::MajorityOfVotes, sentence);
        }
    }

    pub(super) fn check_votes(&self, found: &mut StepFindings) {
        for response in self.responses() {
            if let Rpc::RequestVoteResponse { vote_granted, .. } = response.message.rpc {
                if vote_granted {
                    self.check_granted_vote(&response, found);
                } else if response.is_immediate {
                    self.check_refused_vote(&response, found);
                }
            }
        }
        if found.has_vote() {
            return;
        }
        let (id, before, term) = (self.id(), self.before.ballot, self.term());
        let vote = self.vote();
        if before.term == term {
            // A vote for the elected leader changes nothing any more.
            let is_for_leader = vote.is_some() && vote == self.state.leader;
            if let Some(first) = before.vote.filter(|first| vote != Some(*first) && !is_for_leader) {
                let now = name_or_null(vote);
                let sentence = format!(
                    "{id} sets votedFor to {now}, but it has already voted for {first} in term {term}"
                );
                found.add(StepRule::VoteOnce, sentence);
            }
            return;
        }
        let is_own_election = vote == Some(id) && self.received.is_none() && self.may_campaign_in_steps();
        if term < before.term || is_own_election {
            return;
        }
        if self.role() == RoleName::Candidate {
            if vote != Some(id) && !self.may_campaign_in_steps() {
                let sentence = format!(
                    "{id} is a candidate in term {term}, but its votedFor is {}",
                    name_or_null(vote)
                );
                found.add(StepRule::VoteForSelf, sentence);
            }
        } else if let Some(vote) =
            vote.filter(|vote| !self.has_asked(*vote) && Some(*vote) != self.state.leader)
        {
            let sentence = if before.vote == Some(vote) {
                format!(
                    "{id} keeps its vote for {vote} from term {} in term {term}",
                    before.term
                )
            } else {
                format!("{id} sets votedFor to {vote}, which has not asked for a vote in term {term}")
            };
            let is_old = before.vote == Some(vote);
            let rule = if is_old {
                StepRule::ResetVote
            } else {
                StepRule::RecordVote
            };
            found.add(rule, sentence);
        }
    }

    /// True if a server has asked for a vote in the current term.
    fn has_asked(&self, candidate: NodeId) -> bool {
        self.open_requests().any(|request| {
            request.from == candidate
                && request.term == self.term()
                && matches!(request.message, Message::RequestVote(_))
        })
    }

    /// Returns the server's vote before the event, in the term of a request.
    fn earlier_vote(&self, request: &Envelope) -> Option<NodeId> {
        let before = self.before.ballot;
        before.vote.filter(|_| before.term == request.term)
    }

    fn check_granted_vote(&self, response: &ProgramRpcResponse<'_>, found: &mut StepFindings) {
        let Message::RequestVote(request) = &response.request.message else {
            return;
        };
        let (id, candidate, term) = (self.id(), response.request.from, response.request.term);
        if term < self.term() {
            if response.is_immediate {
                let own = self.term();
                let sentence =
                    format!("{id} votes for {candidate} in term {term}, but it is already in term {own}");
                found.add(StepRule::RefuseOldTerm, sentence);
            }
            return;
        }
        let (earlier, own) = (
            self.earlier_vote(response.request),
            self.before.log.last_position(),
        );
        if let Some(first) = earlier.filter(|first| *first != candidate) {
            let sentence = format!(
                "{id} granted its vote to {candidate}, but it had already voted for {first} in term {term}"
            );
            found.add(StepRule::VoteOnce, sentence);
        } else if earlier.is_none() && response.is_immediate && request.last < own {
            let sentence = format!(
                "{id} granted its vote to {candidate}, whose log ends with entry {}, but its own log ends with entry {own}",
                request.last
            );
            found.add(StepRule::UpToDateCheck, sentence);
        } else if term == self.term() && self.vote() != Some(candidate) {
            let sentence = format!(
                "{id} granted its vote to {candidate} in term {term}, but its votedFor is {}",
                name_or_null(self.vote())
            );
            found.add(StepRule::RecordVote, sentence);
        }
    }

    fn check_refused_vote(&self, response: &ProgramRpcResponse<'_>, found: &mut StepFindings) {
        let Message::RequestVote(request) = &response.request.message else {
            return;
        };
        let (id, candidate, term) = (self.id(), response.request.from, response.request.term);
        let own = self.before.log.last_position();
        let has_reason = term != self.term()
            || self
                .earlier_vote(response.request)
                .is_some_and(|vote| vote != candidate)
            || request.last < own
            || self.role() != RoleName::Follower
            || self.state.leader.is_some();
        if has_reason {
            return;
        }
        match self.vote() {
            _ if self.earlier_vote(response.request).is_some() => {
                let sentence = format!(
                    "{id} refused its vote to {candidate}, although {candidate} has it in term {term}. The first response can be lost"
                );
                found.add(StepRule::GrantVote, sentence);
            }
            Some(vote) if vote != candidate => {
                let sentence = format!(
                    "{id} refused its vote to {candidate} in term {term}, because it still has its vote for {vote} from term {}",
                    self.before.ballot.term
                );
                found.add(StepRule::ResetVote, sentence);
            }
            _ => {
                let sentence = format!(
                    "{id} refused its vote to {candidate}, but it has not voted in term {term}, and {candidate}'s last entry {} is not older than its own {own}",
                    request.last
                );
                found.add(StepRule::GrantVote, sentence);
            }
        }
    }
}

impl StepFindings {
    /// True if a rule about votes is broken.
    fn has_vote(&self) -> bool {
        let rules = [
            StepRule::VoteOnce,
            StepRule::UpToDateCheck,
            StepRule::RecordVote,
            StepRule::ResetVote,
            StepRule::RefuseOldTerm,
        ];
        rules.iter().any(|rule| self.has(*rule))
    }
}

/// Returns the protocol's name of a message.
fn message_name(message: &Message) -> &'static str {
    match message {
        Message::RequestVote(_) => "RequestVote",
        Message::RequestVoteResponse(_) => "RequestVoteResponse",
        Message::AppendEntries(_) => "AppendEntries",
        Message::AppendEntriesResponse(_) => "AppendEntriesResponse",
        _ => "message",
    }
}

/// Returns a server's name, or `null` as in the protocol.
fn name_or_null(vote: Option<NodeId>) -> String {
    vote.map_or_else(|| "null".to_owned(), |vote| vote.to_string())
}
