//! PreVote (thesis §9.6): a server first asks whether it could win an election. Without PreVote, a
//! server that returns from a partition deposes a working leader with its higher term.
//!
//! A pre-vote changes neither the term, nor the vote, nor a timer. A grant contains the term that
//! was asked about, because the voter's own term can be lower. A refusal contains the voter's term,
//! so that a server with an outdated term learns the current one.

use std::collections::BTreeSet;

use crate::batch::DurabilityRequirement;
use crate::event::{Event, IgnoreReason, Observer, Quiet, Verdict, VoteRefusal, emit};
use crate::io::TimerChange;
use crate::quorum::{self, Election};
use crate::raft::Raft;
use crate::state::{PreCandidate, Role};
use crate::types::{
    ElectionOrigin, Message, MessageKind, NodeId, RequestPreVote, RequestPreVoteResponse, Term,
};

impl Raft {
    /// Asks all other voters whether they would vote for this server in the next term.
    pub(crate) fn become_pre_candidate(&mut self, observer: &mut impl Observer) {
        let id = self.id();
        let next_term = self.term().next();
        let last = self.state.persistent.log.last_position();
        let voters: BTreeSet<NodeId> = self.configuration().voters_beside(id).collect();
        for &voter in &voters {
            self.queue_message(
                voter,
                Message::RequestPreVote(RequestPreVote {
                    asked: next_term,
                    last,
                }),
                DurabilityRequirement::Metadata,
            );
        }
        emit(observer, || Event::PreVoteStarted {
            asked: next_term,
            last,
            voters,
        });

        // The server's answer to itself does not bind it. So it counts immediately, without waiting
        // for the disk.
        self.become_follower(None, observer);
        let pre_candidate = PreCandidate {
            granted: BTreeSet::from([id]),
            refused: BTreeSet::new(),
        };
        self.state.role = Role::PreCandidate(pre_candidate);
        self.batch.election = Some(TimerChange::Restart);
        self.campaign_if_pre_vote_won(observer);
    }

    /// Answers whether this server would vote for the sender. The answer changes no state.
    pub(crate) fn on_pre_vote_request(
        &mut self,
        from: NodeId,
        request: RequestPreVote,
        observer: &mut impl Observer,
    ) {
        let RequestPreVote {
            asked,
            last: candidate_last,
        } = request;
        let own_last = self.state.persistent.log.last_position();
        let response = if let Some(reason) = self.reason_to_refuse_pre_vote(request) {
            emit(observer, || Event::PreVoteRefused {
                candidate: from,
                reason,
            });
            RequestPreVoteResponse::Refused
        } else {
            emit(observer, || Event::PreVoteGranted {
                candidate: from,
                asked,
                theirs: candidate_last,
                own: own_last,
            });
            RequestPreVoteResponse::Granted { asked }
        };
        self.queue_message(
            from,
            Message::RequestPreVoteResponse(response),
            DurabilityRequirement::Metadata,
        );
    }

    /// Returns the reason to refuse a pre-vote, or `None` to grant it. Unlike a vote, a pre-vote is
    /// always refused if this server recently heard from a leader.
    fn reason_to_refuse_pre_vote(&self, request: RequestPreVote) -> Option<VoteRefusal> {
        if request.asked <= self.term() {
            return Some(VoteRefusal::StaleTerm {
                theirs: request.asked,
                own: self.term(),
            });
        }
        if self.has_no_configuration() {
            return Some(VoteRefusal::Quiet(Quiet::NoVoter));
        }
        if let Some(quiet) = self
            .leader_stickiness_reason()
            .or_else(|| self.reason_to_abstain())
        {
            return Some(VoteRefusal::Quiet(quiet));
        }

        let own_last = self.state.persistent.log.last_position();
        self.is_behind(request.last, own_last)
            .then_some(VoteRefusal::LogBehind {
                theirs: request.last,
                own: own_last,
            })
    }

    /// Counts a granted pre-vote, unless it was for another term than the next one.
    pub(crate) fn on_pre_vote_granted(&mut self, from: NodeId, asked: Term, observer: &mut impl Observer) {
        if asked == self.term().next() {
            self.count_pre_vote(from, Verdict::Granted, observer);
        } else {
            Self::report_ignored_message(
                from,
                MessageKind::RequestPreVoteResponse,
                IgnoreReason::OutOfDate,
                observer,
            );
        }
    }

    pub(crate) fn on_pre_vote_refused(&mut self, from: NodeId, observer: &mut impl Observer) {
        self.count_pre_vote(from, Verdict::Refused, observer);
    }

    fn count_pre_vote(&mut self, from: NodeId, verdict: Verdict, observer: &mut impl Observer) {
        let role = self.state.role.name();
        let Role::PreCandidate(candidate) = &mut self.state.role else {
            let reason = IgnoreReason::WrongRole { role };
            return Self::report_ignored_message(from, MessageKind::RequestPreVoteResponse, reason, observer);
        };

        // The network can repeat a response.
        if candidate.granted.contains(&from) || candidate.refused.contains(&from) {
            return Self::report_ignored_message(
                from,
                MessageKind::RequestPreVoteResponse,
                IgnoreReason::OutOfDate,
                observer,
            );
        }

        match verdict {
            Verdict::Granted => candidate.granted.insert(from),
            Verdict::Refused => candidate.refused.insert(from),
        };
        let granted = candidate.granted.clone();
        let refused = candidate.refused.clone();
        let tally = self.build_tally(&granted, &refused);
        emit(observer, || Event::PreVoteCounted { from, verdict, tally });
        self.campaign_if_pre_vote_won(observer);
    }

    fn campaign_if_pre_vote_won(&mut self, observer: &mut impl Observer) {
        let Role::PreCandidate(candidate) = &self.state.role else {
            return;
        };
        match quorum::election(
            &self.deciding_configuration(),
            self.threshold(),
            &candidate.granted,
            &candidate.refused,
        ) {
            Election::Won => self.campaign(ElectionOrigin::Timeout, observer),
            Election::Lost | Election::Open => {}
        }
    }
}
