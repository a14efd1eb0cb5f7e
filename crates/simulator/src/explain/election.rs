//! One attempt to win a term: what has become of each request for a vote, and of each answer.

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
    /// The server.
    pub candidate: NodeId,
    /// The term that it wants to lead.
    pub term: Term,
    /// True if it has become the leader.
    pub is_won: bool,
    /// One for each voter.
    pub exchanges: BTreeMap<NodeId, VoteExchange>,
    /// The line of its start. `None` if that is older than the Story.
    pub(crate) start: Option<StoryLineId>,
    /// The same for its win.
    pub(crate) line: Option<StoryLineId>,
    is_pre_vote: bool,
    begun: VirtualTime,
    members: Configuration,
}

/// A request for a vote, with its answer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteExchange {
    /// The voter's decision, once the request has arrived.
    pub reply: Option<VoterDecision>,
    phase: VotePhase,
    /// The beginning of that phase.
    since: VirtualTime,
    /// The copies of its message that are on their way. The network can duplicate one.
    travelling: u32,
    /// The reason why its message does not arrive.
    incident: Option<DeliveryIncident>,
    /// The refusal that a lost request would have got. Then its loss has cost nothing.
    foregone: Option<VoteRefusal>,
    /// The longest of its waits, if that is unusual.
    delay: Option<VoteDelay>,
}

/// A voter's decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoterDecision {
    /// It votes for the candidate.
    Granted,
    /// A rule forbids that.
    Refused(VoteRefusal),
    /// It ignores higher terms, because that rule is off.
    Ignored,
}

/// The steps of a ballot, in their order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum VotePhase {
    #[default]
    CandidateSaves,
    Request,
    VoterSaves,
    Answer,
    Counted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct VoteDelay {
    length: Duration,
    is_of_disk: bool,
    origin: Option<StoryLineId>,
}

impl ElectionAttempt {
    fn new(candidate: NodeId, term: Term) -> Self {
        Self {
            candidate,
            term,
            is_won: false,
            exchanges: BTreeMap::new(),
            start: None,
            line: None,
            is_pre_vote: false,
            begun: VirtualTime::default(),
            members: Configuration::default(),
        }
    }

    /// Returns the other servers that have voted for the candidate.
    pub fn supporters(&self) -> Vec<NodeId> {
        let supports =
            |id: &NodeId| *id != self.candidate && self.exchanges[id].reply == Some(VoterDecision::Granted);
        self.exchanges.keys().copied().filter(supports).collect()
    }

    /// Returns the servers whose votes the candidate has counted.
    pub(crate) fn votes(&self) -> BTreeSet<NodeId> {
        let counted = self.exchanges.iter().filter(|(_, own)| own.is_vote());
        counted.map(|(id, _)| *id).collect()
    }

    fn count(&mut self, tally: &Tally) {
        if self.members != tally.configuration {
            self.members = tally.configuration.clone();
        }
        for voter in &tally.granted {
            let exchange = self.exchanges.entry(*voter).or_default();
            (exchange.reply, exchange.phase) = (Some(VoterDecision::Granted), VotePhase::Counted);
        }
    }
}

impl VoteExchange {
    /// Returns why the voter has taken no part.
    pub fn absence(&self) -> Option<UnreachableReason> {
        match self.reply {
            Some(VoterDecision::Refused(VoteRefusal::StaleTerm { own, .. })) => {
                Some(UnreachableReason::LaterTerm(own))
            }
            Some(_) => None,
            None => Some(self.incident?.problem.into()),
        }
    }

    fn is_vote(&self) -> bool {
        self.phase == VotePhase::Counted && self.reply == Some(VoterDecision::Granted)
    }

    fn enter(&mut self, phase: VotePhase, now: VirtualTime) {
        (self.phase, self.since, self.travelling, self.incident) = (phase, now, 0, None);
    }

    /// Returns the wait for a disk, from the beginning of this phase to a time.
    fn wait_for_disk(
        &self,
        server: NodeId,
        until: VirtualTime,
        memory: &NarratorMemory,
    ) -> Option<VoteDelay> {
        // A frozen server sends later than its disk has allowed.
        let length = until.min(memory.node(server).slow_until).since(self.since);
        (length > SLOW_SYNC).then(|| VoteDelay {
            length,
            is_of_disk: true,
            origin: memory.faults.origin_of_slow_disk(server),
        })
    }
}

/// The latest attempt of each candidate, and the latest wins.
#[derive(Clone, Debug, Default)]
pub(crate) struct ElectionTracker {
    latest: BTreeMap<NodeId, ElectionAttempt>,
    /// In the order in which they happened.
    wins: VecDeque<ElectionAttempt>,
}

impl ElectionTracker {
    pub(super) fn of(cluster: &ClusterView) -> Self {
        let leaders = cluster.leaders().into_iter().rev();
        let wins = leaders.map(|leader| ElectionAttempt {
            is_won: true,
            ..ElectionAttempt::new(leader.id, leader.term)
        });
        Self {
            latest: BTreeMap::new(),
            wins: wins.collect(),
        }
    }

    pub(super) fn latest(&self, candidate: NodeId) -> Option<&ElectionAttempt> {
        self.latest.get(&candidate)
    }

    pub(super) fn candidates_of(&self, term: Term) -> Vec<NodeId> {
        let of_term = self
            .latest
            .values()
            .filter(|own| own.term == term && !own.is_pre_vote);
        of_term.map(|own| own.candidate).collect()
    }

    pub(super) fn wins(&self) -> impl DoubleEndedIterator<Item = &ElectionAttempt> {
        self.wins.iter()
    }

    pub(super) fn newest_win(&self) -> Option<&ElectionAttempt> {
        self.wins.iter().max_by_key(|win| win.term)
    }

    pub(super) fn win_of(&self, term: Term) -> Option<&ElectionAttempt> {
        self.wins.iter().rfind(|win| win.term == term)
    }

    /// Returns the ballot that a message belongs to, and the phase in which it travels.
    fn ballot_of(&mut self, envelope: &Envelope) -> Option<(&mut VoteExchange, VotePhase)> {
        let Envelope { from, to, term, .. } = *envelope;
        let (candidate, voter, phase, is_pre_vote) = match envelope.message {
            Message::RequestVote(_) => (from, to, VotePhase::Request, false),
            Message::RequestPreVote(_) => (from, to, VotePhase::Request, true),
            Message::RequestVoteResponse(_) => (to, from, VotePhase::Answer, false),
            Message::RequestPreVoteResponse(_) => (to, from, VotePhase::Answer, true),
            _ => return None,
        };

        // Rounds of pre-votes share their term, so the candidate can't tell their answers apart either.
        let election = self.latest.get_mut(&candidate)?;
        let fits = election.is_pre_vote == is_pre_vote && (is_pre_vote || election.term == term);
        fits.then_some((election.exchanges.get_mut(&voter)?, phase))
    }

    /// Notes a record, which `memory` has not noted yet.
    pub(super) fn note(&mut self, record: &Record, memory: &NarratorMemory) {
        match &record.what {
            TraceEvent::Node { node, event } => self.note_event(record, *node, event, memory),
            TraceEvent::Sent { envelope, .. } => self.note_sent(record.at, envelope, memory),
            _ => {}
        }
    }

    fn note_sent(&mut self, now: VirtualTime, envelope: &Envelope, memory: &NarratorMemory) {
        let Some((exchange, phase)) = self.ballot_of(envelope) else {
            return;
        };

        if exchange.phase < phase {
            exchange.delay = exchange
                .delay
                .max(exchange.wait_for_disk(envelope.from, now, memory));
            exchange.enter(phase, now);
        }
        if exchange.phase == phase {
            exchange.travelling += 1;
            exchange.incident = None;
        }
    }

    pub(super) fn note_setback(
        &mut self,
        envelope: &Envelope,
        incident: DeliveryIncident,
        memory: &NarratorMemory,
    ) {
        let Some((exchange, _)) = self
            .ballot_of(envelope)
            .filter(|(own, phase)| own.phase == *phase)
        else {
            return;
        };

        if incident.problem == DeliveryProblem::Late {
            let delay = VoteDelay {
                length: incident.delay,
                is_of_disk: false,
                origin: incident.origin,
            };
            exchange.delay = exchange.delay.max(Some(delay));
            return;
        }

        exchange.travelling = exchange.travelling.saturating_sub(1);
        if exchange.travelling == 0 {
            exchange.incident = Some(incident);
            exchange.foregone = failure::foregone(envelope, memory);
        }
    }

    fn note_event(&mut self, record: &Record, own: NodeId, event: &Event, memory: &NarratorMemory) {
        let line = Some(StoryLineId(record.ordinal));
        match event {
            Event::ElectionStarted { term, asked, .. }
            | Event::PreVoteStarted {
                asked: term,
                voters: asked,
                ..
            } => {
                let members = memory.members_beside(own, asked);
                let exchange = VoteExchange {
                    since: record.at,
                    ..VoteExchange::default()
                };
                let mut election = ElectionAttempt {
                    exchanges: asked.iter().map(|id| (*id, exchange.clone())).collect(),
                    start: line,
                    is_pre_vote: matches!(event, Event::PreVoteStarted { .. }),
                    begun: record.at,
                    members,
                    ..ElectionAttempt::new(own, *term)
                };
                if !election.is_pre_vote {
                    election.exchanges.insert(own, exchange);
                }
                self.latest.insert(own, election);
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
            } => {
                if let Some(exchange) = self
                    .latest
                    .get_mut(&own)
                    .and_then(|own| own.exchanges.get_mut(from))
                {
                    exchange.reply.take_if(|reply| *reply == VoterDecision::Granted);
                    exchange.enter(VotePhase::Counted, record.at);
                }
            }
            Event::OwnVoteCounted { tally }
            | Event::VoteCounted { tally, .. }
            | Event::PreVoteCounted { tally, .. } => {
                if let Some(election) = self.latest.get_mut(&own) {
                    election.count(tally);
                }
            }
            Event::BecameLeader { tally, .. } => {
                let known = self.latest.remove(&own).filter(|known| known.term == tally.term);
                let mut election = known.unwrap_or_else(|| ElectionAttempt::new(own, tally.term));
                election.count(tally);
                (election.is_won, election.line) = (true, line);

                self.latest.insert(own, election.clone());
                self.wins.push_back(election);
                if self.wins.len() > WINS_KEPT {
                    self.wins.pop_front();
                }
            }
            _ => {
                if let Some(reply) = VoterDecision::of(event)
                    && let Some(request) = &memory.node(own).received
                    && let Some((exchange, VotePhase::Request)) = self.ballot_of(request)
                    && exchange.phase < VotePhase::VoterSaves
                {
                    exchange.reply = Some(reply);
                    exchange.enter(VotePhase::VoterSaves, record.at);
                }
            }
        }
    }
}

impl VoterDecision {
    /// Returns the decision that an event is, if its server has just got a request for its vote.
    pub(super) fn of(event: &Event) -> Option<Self> {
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
