//! Checks of terms, roles and votes (§5.1, §5.2, §5.4.1).

use raft_consensus::RoleName;
use raft_consensus::types::{Envelope, Message, NodeId};

use super::{ProgramRpcResponse, ProgramStepUnderReview, ServerObservedFacts, StepFindings, StepRule};
use crate::explain::words::node_names;
use crate::playground::program::events::role_name;
use crate::playground::program::{ProgramEvent, Rpc};

impl ProgramStepUnderReview<'_> {
    /// True if the election timer has run out.
    pub(super) fn is_election_timeout(&self) -> bool {
        matches!(self.event, ProgramEvent::ElectionTimeout)
    }

    /// True if an election may be only partly begun in this step. A program with a clock may set its role, its
    /// term and its vote under separate locks, but must have voted for itself before it requests votes.
    fn may_campaign_in_steps(&self) -> bool {
        let requests_votes = self
            .answer
            .send
            .iter()
            .any(|message| matches!(message.rpc, Rpc::RequestVote { .. }));
        let has_voted_for_itself =
            self.before.ballot.term == self.term() && self.before.ballot.vote == Some(self.id());
        self.has_clock() && (!requests_votes || has_voted_for_itself)
    }

    /// Checks that the timer of the server's role is running.
    pub(super) fn check_running_timers(&self, findings: &mut StepFindings) {
        let id = self.id();
        let term = self.term();
        let timers = self.state.timers.after_answer(self.answer);
        if self.role() == RoleName::Leader && !timers.heartbeat {
            let sentence = format!("{id} leads term {term}, but its heartbeat timer is stopped");
            findings.add(StepRule::RunHeartbeatTimer, sentence);
        } else if self.role() != RoleName::Leader && !timers.election {
            let role = role_name(self.role());
            let sentence = format!("{id} is a {role} in term {term}, but its election timer is stopped");
            findings.add(StepRule::RunElectionTimer, sentence);
        }
    }

    /// Checks how the term and the role have changed.
    pub(super) fn check_terms(&self, facts: &ServerObservedFacts, findings: &mut StepFindings) {
        let id = self.id();
        let old_term = self.before.ballot.term;
        let term = self.term();
        if term < old_term {
            let sentence = format!("{id} goes back from term {old_term} to term {term}");
            return findings.add(StepRule::TermIncreases, sentence);
        }

        // A `TimeoutNow` message reaches the program as an election timeout, without the sender's term.
        let received = if self.is_election_timeout() {
            None
        } else {
            self.received
        };
        if let Some(envelope) = received {
            self.check_received_term(envelope, facts, findings);
        }

        let highest_known_term = received.map_or(old_term, |envelope| envelope.term.max(old_term));
        // With a clock, a pause can end several timeouts at once.
        if term > highest_known_term.next() && !self.has_clock() {
            let sentence = format!("{id} goes from term {old_term} to term {term}");
            findings.add(StepRule::IncrementTerm, sentence);
        }

        let is_new_candidate = (self.before.role, self.role()) == (RoleName::Follower, RoleName::Candidate);
        if term == old_term && is_new_candidate && !self.may_campaign_in_steps() {
            let sentence = format!("{id} becomes a candidate, but stays in term {term}");
            findings.add(StepRule::IncrementTerm, sentence);
        }

        let has_won = self.role() == RoleName::Leader && !self.is_still_leader();
        if has_won {
            self.check_majority(facts, findings);
        }
    }

    /// Checks that the server adopts a higher term, and that a candidate yields to the leader of its term.
    fn check_received_term(
        &self,
        envelope: &Envelope,
        facts: &ServerObservedFacts,
        findings: &mut StepFindings,
    ) {
        let id = self.id();
        let old_term = self.before.ballot.term;
        let term = self.term();
        let role = self.role();
        let from = envelope.from;
        let sender_term = envelope.term;
        let name = message_name(&envelope.message);

        let is_higher_term = sender_term > old_term;
        let is_same_term = sender_term == old_term && term == old_term;
        let is_from_leader_of_term = is_same_term && matches!(envelope.message, Message::AppendEntries(_));
        if is_higher_term && term < sender_term && !self.may_ignore_higher_term(envelope, facts) {
            let sentence = format!("{id} stays in term {term}, but {from}'s {name} has term {sender_term}");
            findings.add(StepRule::AdoptHigherTerm, sentence);
        } else if is_higher_term && term == sender_term && role != RoleName::Follower {
            let role = role_name(role);
            let sentence = format!("{id} adopts term {term} from {from}, but is still a {role}");
            findings.add(StepRule::AdoptHigherTerm, sentence);
        } else if is_from_leader_of_term && role == RoleName::Candidate && !self.is_postponed() {
            let sentence = format!("{id} is still a candidate, but {from} leads term {term}");
            findings.add(StepRule::FollowLeader, sentence);
        }
    }

    /// True if a server may ignore a message of a higher term.
    ///
    /// It may ignore candidates while it has a leader (§6). A response can come too late: many
    /// servers cancel a request when their term or role changes.
    fn may_ignore_higher_term(&self, envelope: &Envelope, facts: &ServerObservedFacts) -> bool {
        if self.is_postponed() {
            return true;
        }
        match &envelope.message {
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
                let has_leader = facts.has_heard_from_leader || self.before.role == RoleName::Leader;
                has_leader && !self.responses().any(is_granted)
            }
            Message::AppendEntries(_) => false,
            _ => !facts.is_awaited_response(self),
        }
    }

    /// True if a program with a clock has not responded to this event. It may not have read the message yet.
    fn is_postponed(&self) -> bool {
        self.has_clock() && !self.responses().any(|response| response.is_immediate)
    }

    /// Checks that a new leader has the votes of a majority.
    fn check_majority(&self, facts: &ServerObservedFacts, findings: &mut StepFindings) {
        let mut votes = facts.votes.clone();
        votes.insert(self.id());
        let configuration = self.state.configuration();
        if votes.len() < configuration.majority() {
            let sentence = format!(
                "{} becomes the leader of term {} with the votes of {}, {} of {}",
                self.id(),
                self.term(),
                node_names(&votes),
                votes.len(),
                configuration.voters.len()
            );
            findings.add(StepRule::MajorityOfVotes, sentence);
        }
    }

    /// Checks the responses to vote requests, and then `votedFor`.
    pub(super) fn check_votes(&self, findings: &mut StepFindings) {
        for response in self.responses() {
            if let Rpc::RequestVoteResponse { vote_granted, .. } = response.message.rpc {
                if vote_granted {
                    self.check_granted_vote(&response, findings);
                } else if response.is_immediate {
                    self.check_refused_vote(&response, findings);
                }
            }
        }

        // A wrong response already explains a wrong `votedFor`.
        if findings.has_vote_mistake() {
            return;
        }
        if self.before.ballot.term == self.term() {
            self.check_vote_is_kept(findings);
        } else {
            self.check_vote_in_new_term(findings);
        }
    }

    /// Checks that `votedFor` does not change within a term once it is set.
    fn check_vote_is_kept(&self, findings: &mut StepFindings) {
        let id = self.id();
        let term = self.term();
        let vote = self.vote();

        // A vote for the elected leader changes nothing any more.
        let is_for_leader = vote.is_some() && vote == self.state.leader;
        if let Some(first_vote) = self.before.ballot.vote
            && vote != Some(first_vote)
            && !is_for_leader
        {
            let new_vote = name_or_null(vote);
            let sentence = format!(
                "{id} sets votedFor to {new_vote}, but it has already voted for {first_vote} in term {term}"
            );
            findings.add(StepRule::VoteOnce, sentence);
        }
    }

    /// Checks `votedFor` after the term has changed. A candidate must vote for itself. Any other server may
    /// only name a server that has asked for its vote, or the leader.
    fn check_vote_in_new_term(&self, findings: &mut StepFindings) {
        let id = self.id();
        let before = self.before.ballot;
        let term = self.term();
        let vote = self.vote();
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
                findings.add(StepRule::VoteForSelf, sentence);
            }
            return;
        }

        let Some(vote) = vote else { return };
        if self.has_requested_vote(vote) || Some(vote) == self.state.leader {
            return;
        }
        if before.vote == Some(vote) {
            let sentence = format!(
                "{id} keeps its vote for {vote} from term {} in term {term}",
                before.term
            );
            findings.add(StepRule::ResetVote, sentence);
        } else {
            let sentence =
                format!("{id} sets votedFor to {vote}, which has not asked for a vote in term {term}");
            findings.add(StepRule::RecordVote, sentence);
        }
    }

    /// True if a server has asked for a vote in the current term.
    fn has_requested_vote(&self, candidate: NodeId) -> bool {
        self.open_requests().any(|request| {
            request.from == candidate
                && request.term == self.term()
                && matches!(request.message, Message::RequestVote(_))
        })
    }

    /// Returns the server's vote before the event, in the term of a request.
    fn earlier_vote(&self, request: &Envelope) -> Option<NodeId> {
        let before = self.before.ballot;
        if before.term == request.term {
            before.vote
        } else {
            None
        }
    }

    /// Checks that the server was allowed to grant this vote, and that it has recorded the vote.
    fn check_granted_vote(&self, response: &ProgramRpcResponse<'_>, findings: &mut StepFindings) {
        let Message::RequestVote(request) = &response.request.message else {
            return;
        };
        let id = self.id();
        let candidate = response.request.from;
        let term = response.request.term;
        if term < self.term() {
            // A late response can have been decided before the term changed.
            if response.is_immediate {
                let current_term = self.term();
                let sentence = format!(
                    "{id} votes for {candidate} in term {term}, but it is already in term {current_term}"
                );
                findings.add(StepRule::RefuseOldTerm, sentence);
            }
            return;
        }

        let earlier_vote = self.earlier_vote(response.request);
        let last_entry = self.before.log.last_position();
        if let Some(first_vote) = earlier_vote
            && first_vote != candidate
        {
            let sentence = format!(
                "{id} granted its vote to {candidate}, but it had already voted for {first_vote} in term {term}"
            );
            findings.add(StepRule::VoteOnce, sentence);
        } else if earlier_vote.is_none() && response.is_immediate && request.last < last_entry {
            let sentence = format!(
                "{id} granted its vote to {candidate}, whose log ends with entry {}, but its own log ends with entry {last_entry}",
                request.last
            );
            findings.add(StepRule::UpToDateCheck, sentence);
        } else if term == self.term() && self.vote() != Some(candidate) {
            let sentence = format!(
                "{id} granted its vote to {candidate} in term {term}, but its votedFor is {}",
                name_or_null(self.vote())
            );
            findings.add(StepRule::RecordVote, sentence);
        }
    }

    /// Checks that the server had a reason to refuse its vote.
    fn check_refused_vote(&self, response: &ProgramRpcResponse<'_>, findings: &mut StepFindings) {
        let Message::RequestVote(request) = &response.request.message else {
            return;
        };
        let id = self.id();
        let candidate = response.request.from;
        let term = response.request.term;
        let last_entry = self.before.log.last_position();
        let earlier_vote = self.earlier_vote(response.request);

        let is_other_term = term != self.term();
        let has_voted_for_other = earlier_vote.is_some_and(|vote| vote != candidate);
        let is_candidate_behind = request.last < last_entry;
        let is_follower_without_leader = self.role() == RoleName::Follower && self.state.leader.is_none();
        let has_reason =
            is_other_term || has_voted_for_other || is_candidate_behind || !is_follower_without_leader;
        if has_reason {
            return;
        }

        // The refusal is wrong. Name its likely cause.
        let has_voted_for_candidate = earlier_vote.is_some();
        match self.vote() {
            _ if has_voted_for_candidate => {
                let sentence = format!(
                    "{id} refused its vote to {candidate}, although {candidate} has it in term {term}. The first response can be lost"
                );
                findings.add(StepRule::GrantVote, sentence);
            }
            Some(vote) if vote != candidate => {
                let sentence = format!(
                    "{id} refused its vote to {candidate} in term {term}, because it still has its vote for {vote} from term {}",
                    self.before.ballot.term
                );
                findings.add(StepRule::ResetVote, sentence);
            }
            _ => {
                let sentence = format!(
                    "{id} refused its vote to {candidate}, but it has not voted in term {term}, and {candidate}'s last entry {} is not older than its own {last_entry}",
                    request.last
                );
                findings.add(StepRule::GrantVote, sentence);
            }
        }
    }
}

impl StepFindings {
    /// True if a rule about votes is broken.
    fn has_vote_mistake(&self) -> bool {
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
