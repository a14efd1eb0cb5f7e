//! Tracks each attempt to win a term: what has happened to each vote request, and to each answer.

mod failure;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use raft_consensus::types::{Configuration, Envelope, Message, NodeId, Term, VirtualTime};
use raft_consensus::{Event, IgnoreReason, Tally, Verdict, VoteRefusal};

use super::cause::StoryLineId;
use super::faults::SLOW_SYNC;
use super::memory::NarratorMemory;
use super::memory::traffic::{DeliveryIncident, DeliveryProblem};
use super::outlook::UnreachableReason;
use crate::playground::{ClusterView, Record, TraceEvent};

/// Maximum number of remembered wins.
const WINS_KEPT: usize = 16;

/// An attempt of one candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionAttempt {
    /// The server that asks for votes.
    pub candidate: NodeId,
    /// The term that it wants to lead.
    pub term: Term,
    /// True if it has become the leader.
    pub is_won: bool,
    /// The request and answer of each voter.
    pub exchanges: BTreeMap<NodeId, VoteExchange>,
    /// The line of its start. `None` if that is older than the Story.
    pub(crate) start_line: Option<StoryLineId>,
    /// The line of its win. `None` if it is not won, or the win is older than the Story.
    pub(crate) win_line: Option<StoryLineId>,
    is_pre_vote: bool,
    started_at: VirtualTime,
    members: Configuration,
}

/// A request for a vote, with its answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteExchange {
    /// The voter's decision, once the request has arrived.
    pub reply: Option<VoterDecision>,
    phase: VoteExchangeStage,
    phase_started_at: VirtualTime,
    /// The number of copies of the current message on the network, which can duplicate messages.
    copies_in_flight: u32,
    /// The reason why the current message does not arrive.
    incident: Option<DeliveryIncident>,
    /// The refusal that a lost request would have got. If there is one, the loss has cost no vote.
    predicted_refusal: Option<VoteRefusal>,
    /// True if the voter's log was newer than the candidate's, when the request arrived or was lost.
    has_newer_log: bool,
    /// The longest wait for a disk or the network, if any wait was unusually long.
    longest_delay: Option<VoteDelay>,
}

/// A voter's decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterDecision {
    /// It votes for the candidate.
    Granted,
    /// A rule forbids the vote.
    Refused(VoteRefusal),
    /// It ignores higher terms, because that rule is off.
    Ignored,
}

/// The steps of a vote exchange, in their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum VoteExchangeStage {
    #[default]
    CandidateSaves,
    RequestInFlight,
    VoterSaves,
    AnswerInFlight,
    Counted,
}

/// An unusually long wait for a disk or the network. Delays are ordered by their length first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct VoteDelay {
    length: Duration,
    is_disk_delay: bool,
    /// The line of the fault behind the delay.
    origin: Option<StoryLineId>,
}

impl ElectionAttempt {
    fn new(candidate: NodeId, term: Term) -> Self {
        Self {
            candidate,
            term,
            is_won: false,
            exchanges: BTreeMap::new(),
            start_line: None,
            win_line: None,
            is_pre_vote: false,
            started_at: VirtualTime::default(),
            members: Configuration::default(),
        }
    }

    /// Returns the other servers that have voted for the candidate.
    pub fn supporters(&self) -> Vec<NodeId> {
        let mut supporters = Vec::new();
        for (&voter, exchange) in &self.exchanges {
            if voter != self.candidate && exchange.reply == Some(VoterDecision::Granted) {
                supporters.push(voter);
            }
        }
        supporters
    }

    /// Returns the servers whose votes the candidate has counted.
    pub(crate) fn counted_voters(&self) -> BTreeSet<NodeId> {
        self.exchanges
            .iter()
            .filter(|(_, exchange)| exchange.is_counted_vote())
            .map(|(voter, _)| *voter)
            .collect()
    }

    /// Adopts the configuration of the candidate's tally, and marks its granted votes as counted.
    fn apply_tally(&mut self, tally: &Tally) {
        if self.members != tally.configuration {
            self.members = tally.configuration.clone();
        }

        for voter in &tally.granted {
            let exchange = self.exchanges.entry(*voter).or_default();
            exchange.reply = Some(VoterDecision::Granted);
            exchange.phase = VoteExchangeStage::Counted;
        }
    }
}

impl VoteExchange {
    /// Returns why the voter has taken no part: it is in a later term, or the request did not
    /// arrive.
    pub fn unreachable_reason(&self) -> Option<UnreachableReason> {
        match self.reply {
            Some(VoterDecision::Refused(VoteRefusal::StaleTerm { own: voter_term, .. })) => {
                Some(UnreachableReason::LaterTerm(voter_term))
            }
            Some(_) => None,
            None => self
                .incident
                .map(|incident| UnreachableReason::from(incident.problem)),
        }
    }

    fn is_counted_vote(&self) -> bool {
        self.phase == VoteExchangeStage::Counted && self.reply == Some(VoterDecision::Granted)
    }

    fn enter_phase(&mut self, phase: VoteExchangeStage, now: VirtualTime) {
        self.phase = phase;
        self.phase_started_at = now;
        self.copies_in_flight = 0;
        self.incident = None;
    }

    /// Returns the wait for a server's disk, from the start of the current phase up to `until`.
    ///
    /// Returns `None` if the wait is not unusually long.
    fn measure_disk_delay(
        &self,
        server: NodeId,
        until: VirtualTime,
        memory: &NarratorMemory,
    ) -> Option<VoteDelay> {
        // Count only up to the end of the write: a frozen server sends later than its disk allows.
        let wait_end = until.min(memory.node(server).slow_write_end);
        let length = wait_end.since(self.phase_started_at);
        if length <= SLOW_SYNC {
            return None;
        }

        Some(VoteDelay {
            length,
            is_disk_delay: true,
            origin: memory.faults.origin_of_slow_disk(server),
        })
    }
}

/// The latest attempt of each candidate, and the latest wins.
#[derive(Clone, Debug, Default)]
pub(crate) struct ElectionTracker {
    latest_attempts: BTreeMap<NodeId, ElectionAttempt>,
    /// In the order in which they happened.
    wins: VecDeque<ElectionAttempt>,
}

impl ElectionTracker {
    /// Creates a tracker that has one win for each current leader, the lowest term first.
    pub(super) fn from_view(cluster: &ClusterView) -> Self {
        let leaders = cluster.leaders().into_iter().rev();
        let wins = leaders.map(|leader| ElectionAttempt {
            is_won: true,
            ..ElectionAttempt::new(leader.id, leader.term)
        });
        Self {
            latest_attempts: BTreeMap::new(),
            wins: wins.collect(),
        }
    }

    pub(super) fn latest_attempt(&self, candidate: NodeId) -> Option<&ElectionAttempt> {
        self.latest_attempts.get(&candidate)
    }

    /// Returns the latest attempts that are elections in this term. Pre-votes don't count.
    fn attempts_in_term(&self, term: Term) -> impl Iterator<Item = &ElectionAttempt> {
        let attempts = self.latest_attempts.values();
        attempts.filter(move |attempt| attempt.term == term && !attempt.is_pre_vote)
    }

    /// Returns the servers whose latest attempt is an election in this term.
    pub(super) fn candidates_in_term(&self, term: Term) -> Vec<NodeId> {
        let attempts = self.attempts_in_term(term);
        attempts.map(|attempt| attempt.candidate).collect()
    }

    /// Returns the remembered wins, oldest first.
    pub(super) fn wins(&self) -> impl DoubleEndedIterator<Item = &ElectionAttempt> {
        self.wins.iter()
    }

    /// Returns the win with the highest term.
    pub(super) fn newest_win(&self) -> Option<&ElectionAttempt> {
        self.wins.iter().max_by_key(|win| win.term)
    }

    /// Returns the last win in a term. If a rule is off, a term can have several.
    pub(super) fn win_in_term(&self, term: Term) -> Option<&ElectionAttempt> {
        self.wins.iter().rfind(|win| win.term == term)
    }

    /// Returns the exchange that a message belongs to, and the phase in which the message travels.
    fn find_exchange_of_message(
        &mut self,
        envelope: &Envelope,
    ) -> Option<(&mut VoteExchange, VoteExchangeStage)> {
        let (phase, is_pre_vote) = match envelope.message {
            Message::RequestVote(_) => (VoteExchangeStage::RequestInFlight, false),
            Message::RequestPreVote(_) => (VoteExchangeStage::RequestInFlight, true),
            Message::RequestVoteResponse(_) => (VoteExchangeStage::AnswerInFlight, false),
            Message::RequestPreVoteResponse(_) => (VoteExchangeStage::AnswerInFlight, true),
            _ => return None,
        };
        let (candidate, voter) = if phase == VoteExchangeStage::RequestInFlight {
            (envelope.from, envelope.to)
        } else {
            (envelope.to, envelope.from)
        };

        // A pre-vote message belongs to the latest round. Rounds of pre-votes share their term, so
        // the candidate can't tell their answers apart either.
        let attempt = self.latest_attempts.get_mut(&candidate)?;
        let is_same_round = is_pre_vote || attempt.term == envelope.term;
        if attempt.is_pre_vote != is_pre_vote || !is_same_round {
            return None;
        }

        let exchange = attempt.exchanges.get_mut(&voter)?;
        Some((exchange, phase))
    }

    /// Updates the attempts with a record. `memory` must not have been updated with it yet.
    pub(super) fn track_record(&mut self, record: &Record, memory: &NarratorMemory) {
        match &record.what {
            TraceEvent::Node { node, event } => self.track_raft_event(record, *node, event, memory),
            TraceEvent::Sent { envelope, .. } => self.track_sent_message(record.at, envelope, memory),
            _ => {}
        }
    }

    fn track_sent_message(&mut self, now: VirtualTime, envelope: &Envelope, memory: &NarratorMemory) {
        let Some((exchange, message_phase)) = self.find_exchange_of_message(envelope) else {
            return;
        };

        // The first copy of a message ends the sender's wait for its disk.
        if exchange.phase < message_phase {
            let disk_delay = exchange.measure_disk_delay(envelope.from, now, memory);
            exchange.longest_delay = exchange.longest_delay.max(disk_delay);
            exchange.enter_phase(message_phase, now);
        }

        // Each copy can still arrive, even if an earlier copy was lost.
        if exchange.phase == message_phase {
            exchange.copies_in_flight += 1;
            exchange.incident = None;
        }
    }

    /// Records that a vote request or its answer is late, held or lost.
    pub(super) fn track_delivery_incident(
        &mut self,
        envelope: &Envelope,
        incident: DeliveryIncident,
        memory: &NarratorMemory,
    ) {
        let Some((exchange, message_phase)) = self.find_exchange_of_message(envelope) else {
            return;
        };
        if exchange.phase != message_phase {
            return;
        }

        if incident.problem == DeliveryProblem::Late {
            let network_delay = VoteDelay {
                length: incident.delay,
                is_disk_delay: false,
                origin: incident.origin,
            };
            exchange.longest_delay = exchange.longest_delay.max(Some(network_delay));
            return;
        }

        // The incident matters only if no other copy of the message can arrive.
        exchange.copies_in_flight = exchange.copies_in_flight.saturating_sub(1);
        if exchange.copies_in_flight == 0 {
            exchange.incident = Some(incident);
            exchange.predicted_refusal = failure::predict_refusal(envelope, memory);
            exchange.has_newer_log |= failure::is_receiver_log_newer(envelope, memory);
        }
    }

    fn track_raft_event(&mut self, record: &Record, server: NodeId, event: &Event, memory: &NarratorMemory) {
        match event {
            Event::ElectionStarted {
                term, asked: voters, ..
            }
            | Event::PreVoteStarted {
                asked: term, voters, ..
            } => {
                let attempt = ElectionAttempt {
                    start_line: Some(StoryLineId(record.ordinal)),
                    is_pre_vote: matches!(event, Event::PreVoteStarted { .. }),
                    started_at: record.at,
                    members: memory.infer_candidate_configuration(server, voters),
                    ..ElectionAttempt::new(server, *term)
                };
                self.begin_attempt(attempt, voters);
            }
            Event::VoteCounted {
                from,
                verdict: Verdict::Refused,
                ..
            }
            | Event::PreVoteCounted {
                from,
                verdict: Verdict::Refused,
                ..
            } => self.track_counted_refusal(server, *from, record.at),
            Event::OwnVoteCounted { tally }
            | Event::VoteCounted { tally, .. }
            | Event::PreVoteCounted { tally, .. } => {
                if let Some(attempt) = self.latest_attempts.get_mut(&server) {
                    attempt.apply_tally(tally);
                }
            }
            Event::BecameLeader { tally, .. } => self.track_win(server, tally, StoryLineId(record.ordinal)),
            _ => {
                if let Some(decision) = VoterDecision::from_event(event)
                    && let Some(request) = &memory.node(server).last_received
                {
                    self.track_voter_decision(request, decision, record.at, memory);
                }
            }
        }
    }

    /// Makes `attempt` its candidate's latest one, with a new exchange for each voter.
    fn begin_attempt(&mut self, mut attempt: ElectionAttempt, asked_voters: &BTreeSet<NodeId>) {
        let new_exchange = VoteExchange {
            phase_started_at: attempt.started_at,
            ..VoteExchange::default()
        };
        attempt.exchanges = asked_voters
            .iter()
            .map(|voter| (*voter, new_exchange.clone()))
            .collect();

        // In a real election, the candidate's vote for itself counts only once it is on disk.
        if !attempt.is_pre_vote {
            attempt.exchanges.insert(attempt.candidate, new_exchange);
        }
        self.latest_attempts.insert(attempt.candidate, attempt);
    }

    /// Records that a voter's refusal has reached the candidate.
    fn track_counted_refusal(&mut self, candidate: NodeId, voter: NodeId, now: VirtualTime) {
        if let Some(attempt) = self.latest_attempts.get_mut(&candidate)
            && let Some(exchange) = attempt.exchanges.get_mut(&voter)
        {
            // The candidate has counted a refusal, so a remembered grant must not count as a vote.
            if exchange.reply == Some(VoterDecision::Granted) {
                exchange.reply = None;
            }
            exchange.enter_phase(VoteExchangeStage::Counted, now);
        }
    }

    fn track_win(&mut self, winner: NodeId, tally: &Tally, line: StoryLineId) {
        // The start of the election can be older than the Story.
        let mut attempt = match self.latest_attempts.remove(&winner) {
            Some(attempt) if attempt.term == tally.term => attempt,
            _ => ElectionAttempt::new(winner, tally.term),
        };
        attempt.apply_tally(tally);
        attempt.is_won = true;
        attempt.win_line = Some(line);

        self.latest_attempts.insert(winner, attempt.clone());
        self.wins.push_back(attempt);
        if self.wins.len() > WINS_KEPT {
            self.wins.pop_front();
        }
    }

    /// Records a voter's first decision about a request. Decisions about duplicates are ignored.
    fn track_voter_decision(
        &mut self,
        request: &Envelope,
        decision: VoterDecision,
        now: VirtualTime,
        memory: &NarratorMemory,
    ) {
        if let Some((exchange, VoteExchangeStage::RequestInFlight)) = self.find_exchange_of_message(request)
            && exchange.phase < VoteExchangeStage::VoterSaves
        {
            exchange.reply = Some(decision);
            exchange.has_newer_log = failure::is_receiver_log_newer(request, memory);
            exchange.enter_phase(VoteExchangeStage::VoterSaves, now);
        }
    }
}

impl VoterDecision {
    /// Returns the decision in an event, assuming that its server has just received a vote request.
    pub(super) fn from_event(event: &Event) -> Option<Self> {
        match *event {
            Event::VoteGranted { .. } | Event::PreVoteGranted { .. } => Some(Self::Granted),
            Event::VoteRefused { reason, .. } | Event::PreVoteRefused { reason, .. } => {
                Some(Self::Refused(reason))
            }
            Event::Ignored {
                reason: IgnoreReason::Quiet(quiet),
                ..
            } => Some(Self::Refused(VoteRefusal::Quiet(quiet))),
            Event::Ignored {
                reason: IgnoreReason::RuleBroken,
                ..
            } => Some(Self::Ignored),
            _ => None,
        }
    }
}
