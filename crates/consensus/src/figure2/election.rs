//! Elections (§5.2, §5.4.1): the candidate asks, the voter decides, and the candidate counts.

use std::collections::BTreeSet;

use crate::batch::DurabilityRequirement;
use crate::durable::Metadata;
use crate::event::{
    Event, IgnoreReason, IgnoredInput, Observer, Quiet, RoleName, Tally, Verdict, VoteRefusal, emit,
};
use crate::io::TimerChange;
use crate::progress::Progress;
use crate::quorum;
use crate::quorum::Election;
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{Candidate, Leader, Role};
use crate::types::{
    ElectionOrigin, LogPosition, Message, MessageKind, NodeId, RequestVote, RequestVoteResponse, Term,
};

impl Raft {
    /// Starts an election, because no leader was heard in time, or because the last election had no
    /// winner.
    ///
    /// The host draws each timeout at random. With equal timeouts, the votes could be split for ever
    /// (§5.2).
    pub(crate) fn on_election_timeout(&mut self, observer: &mut impl Observer) {
        if matches!(self.state.role, Role::Leader(_)) {
            let reason = IgnoreReason::WrongRole {
                role: RoleName::Leader,
            };
            emit(observer, || Event::Ignored {
                from: None,
                what: IgnoredInput::ElectionTimeout,
                reason,
            });
            return;
        }

        if let Some(reason) = self.reason_not_to_campaign() {
            emit(observer, || Event::Stayed { reason });
            self.batch.election = Some(TimerChange::Restart);
        } else {
            // Without PreVote, this calls `campaign`.
            self.begin_election(observer);
        }
    }

    /// Becomes a candidate (Figure 2, rules for candidates).
    pub(crate) fn campaign(&mut self, origin: ElectionOrigin, observer: &mut impl Observer) {
        // Each election has a new term, because the votes of the last one are used up. The candidate
        // votes for itself, because a bare majority of running servers needs each vote.
        let (id, term) = (self.id(), self.term().next());
        self.set_metadata(Metadata { term, vote: Some(id) });
        self.state.role = Role::Candidate(Candidate::default());
        self.record_majority_contact();

        // If no candidate wins, this timer starts the next election.
        self.batch.election = Some(TimerChange::Restart);

        // The last entry is enough for a voter to compare whole logs.
        let last = self.state.persistent.log.last_position();
        let asked: BTreeSet<NodeId> = self.configuration().voters_beside(id).collect();
        for &voter in &asked {
            let requirement = self.vote_requirement();
            self.queue_message(
                voter,
                Message::RequestVote(RequestVote { last, origin }),
                requirement,
            );
        }
        emit(observer, || Event::ElectionStarted {
            term,
            origin,
            last,
            asked,
        });
        self.count_own_vote(observer);
    }

    /// Returns what must be on disk before a server asks for a vote or answers: its term and its vote.
    ///
    /// Otherwise a power failure could make it forget a vote, and give a second one. Story:
    /// `persist-vote-before-answering`.
    fn vote_requirement(&self) -> DurabilityRequirement {
        let is_kept = self.rules().keeps(Rule::PersistVoteBeforeAnswering);
        if is_kept {
            DurabilityRequirement::Metadata
        } else {
            DurabilityRequirement::Nothing
        }
    }

    /// RequestVote, step 1: refuses a candidate of an earlier term.
    ///
    /// The server no longer knows whom it voted for in that term.
    pub(super) fn refuse_stale_vote(&mut self, from: NodeId, theirs: Term, observer: &mut impl Observer) {
        let own = self.term();
        self.refuse_vote(from, VoteRefusal::StaleTerm { theirs, own }, observer);
    }

    /// RequestVote, step 2: grants the vote if it is free, and if the candidate's log is up-to-date.
    pub(super) fn on_request_vote(
        &mut self,
        from: NodeId,
        request: RequestVote,
        observer: &mut impl Observer,
    ) {
        self.record_majority_contact();
        let own = self.state.persistent.log.last_position();
        if let Some(reason) = self.reason_to_refuse_vote(from, request) {
            return self.refuse_vote(from, reason, observer);
        }

        let term = self.term();
        self.set_metadata(Metadata {
            term,
            vote: Some(from),
        });

        // The candidate gets time to win. A refusal does not restart the timer: a candidate that can't
        // win would otherwise keep all better ones from ever starting. Story: `refusal-keeps-timer`.
        if !self.is_leader() {
            // Leaders have no election timer. A leader grants a vote only if the rule of one vote
            // per term is disabled. It then stays the leader.
            self.batch.election = Some(TimerChange::Restart);
        }

        let requirement = self.vote_requirement();
        self.queue_message(
            from,
            Message::RequestVoteResponse(RequestVoteResponse::Granted),
            requirement,
        );
        emit(observer, || Event::VoteGranted {
            candidate: from,
            theirs: request.last,
            own,
        });
    }

    fn reason_to_refuse_vote(&self, candidate: NodeId, request: RequestVote) -> Option<VoteRefusal> {
        if self.has_no_configuration() {
            return Some(VoteRefusal::Quiet(Quiet::NoVoter));
        }
        if let Some(vote) = self.vote_given_to_another(candidate) {
            return Some(VoteRefusal::AlreadyVoted { vote });
        }
        let own = self.state.persistent.log.last_position();
        self.is_behind(request.last, own)
            .then_some(VoteRefusal::LogBehind {
                theirs: request.last,
                own,
            })
    }

    /// Returns the other candidate that has this term's vote. The same candidate can ask again, because
    /// the first response may be lost.
    ///
    /// Any two majorities share a server. If it votes only once, a term has at most one leader (§5.2).
    /// Story: `one-vote-per-term`.
    fn vote_given_to_another(&self, candidate: NodeId) -> Option<NodeId> {
        let vote = self
            .state
            .persistent
            .metadata
            .vote
            .filter(|&vote| vote != candidate)?;
        self.rules().keeps(Rule::OneVotePerTerm).then_some(vote)
    }

    /// True if the candidate's log is less up-to-date than the voter's (§5.4.1).
    ///
    /// A committed entry is on a majority, and a winner needs a majority. So one of its voters has that
    /// entry, and refuses a log without it. Story: `up-to-date-check`.
    pub(crate) fn is_behind(&self, theirs: LogPosition, own: LogPosition) -> bool {
        // Positions compare by term, then by index. A cut-off leader can have the longest log, and
        // still lack committed entries. Story: `last-term-first`.
        let is_older = if self.rules().keeps(Rule::LastTermFirst) {
            theirs < own
        } else {
            theirs.index < own.index
        };
        is_older && self.rules().keeps(Rule::UpToDateCheck)
    }

    fn refuse_vote(&mut self, candidate: NodeId, reason: VoteRefusal, observer: &mut impl Observer) {
        let requirement = self.vote_requirement();
        self.queue_message(
            candidate,
            Message::RequestVoteResponse(RequestVoteResponse::Refused),
            requirement,
        );
        emit(observer, || Event::VoteRefused { candidate, reason });

        if !self.rules().keeps(Rule::RefusalKeepsTimer) && !self.is_leader() {
            self.batch.election = Some(TimerChange::Restart);
        }
    }

    /// Counts a vote of the current term.
    pub(super) fn on_request_vote_response(
        &mut self,
        from: NodeId,
        reply: RequestVoteResponse,
        observer: &mut impl Observer,
    ) {
        let role = self.state.role.name();
        let Role::Candidate(candidate) = &mut self.state.role else {
            let reason = IgnoreReason::WrongRole { role };
            return Self::report_ignored_message(from, MessageKind::RequestVoteResponse, reason, observer);
        };

        // The network can repeat a response, so votes are a set and not a number.
        if candidate.granted.contains(&from) || candidate.refused.contains(&from) {
            return Self::report_ignored_message(
                from,
                MessageKind::RequestVoteResponse,
                IgnoreReason::OutOfDate,
                observer,
            );
        }

        let verdict = match reply {
            RequestVoteResponse::Granted => {
                candidate.granted.insert(from);
                Verdict::Granted
            }
            RequestVoteResponse::Refused => {
                candidate.refused.insert(from);
                Verdict::Refused
            }
        };
        let tally = self.tally().expect("the role is still candidate");
        emit(observer, || Event::VoteCounted { from, verdict, tally });
        self.become_leader_if_elected(observer);
    }

    /// Counts the candidate's vote for itself, once that is on disk like any other vote.
    pub(super) fn count_own_vote(&mut self, observer: &mut impl Observer) {
        let is_flushed =
            !self.is_metadata_unwritten() && self.state.volatile.durability.is_metadata_flushed();
        if !is_flushed && self.rules().keeps(Rule::PersistVoteBeforeAnswering) {
            return;
        }

        let id = self.id();
        let Role::Candidate(candidate) = &mut self.state.role else {
            return;
        };
        if !candidate.granted.insert(id) {
            return;
        }
        let tally = self.tally().expect("the role is still candidate");
        emit(observer, || Event::OwnVoteCounted { tally });
        self.become_leader_if_elected(observer);
    }

    fn tally(&self) -> Option<Tally> {
        match &self.state.role {
            Role::Candidate(candidate) => Some(self.build_tally(&candidate.granted, &candidate.refused)),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Leader(_) => None,
        }
    }

    /// Becomes the leader with the votes of a majority of all voters, not only of those that answer.
    /// Otherwise each side of a partition would elect its own leader.
    fn become_leader_if_elected(&mut self, observer: &mut impl Observer) {
        let Role::Candidate(candidate) = &self.state.role else {
            return;
        };
        match quorum::election(
            &self.deciding_configuration(),
            self.threshold(),
            &candidate.granted,
            &candidate.refused,
        ) {
            Election::Won => self.become_leader(observer),
            Election::Lost | Election::Open => {}
        }
    }

    /// Takes office, with new values of `nextIndex` and `matchIndex`.
    fn become_leader(&mut self, observer: &mut impl Observer) {
        let tally = self.tally().expect("only candidates become leaders");
        let last = self.state.persistent.log.last_position();
        emit(observer, || Event::BecameLeader { tally, last });

        // `nextIndex` is a guess: that each follower has the whole log. A refusal corrects it.
        // `matchIndex` decides what is committed, so it begins at 0 and holds only what is proved.
        let (next, now) = (last.index.next(), self.batch.now);
        let (id, configuration) = (self.id(), self.state.configuration());
        let peers = configuration.peers_of(id);
        let peers = peers.map(|peer| (peer, Progress::new(next, now))).collect();
        self.state.role = Role::Leader(Leader {
            peers,
            ..Leader::default()
        });
        self.init_leader_extension_state();

        // The others must hear of the winner before they campaign. So the leader sends an empty entry
        // at once, in place of the first heartbeat. Without it, the first request has no entries.
        self.batch.election = Some(TimerChange::Stop);
        self.batch.heartbeat = Some(TimerChange::Restart);
        if !self.rules().is_plain_figure_2() {
            self.append_noop(observer);
        }
        self.on_leader_available(observer);
    }
}
