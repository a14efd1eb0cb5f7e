//! Finds why a candidate has not won, from its vote exchanges.

use std::collections::BTreeMap;

use raft_consensus::types::{Envelope, Message, NodeId, VirtualTime};
use raft_consensus::{Quiet, Rule, VoteRefusal};

use super::{ElectionAttempt, VoteDelay, VoteExchange, VoteExchangeStage, VoterDecision};
use crate::explain::cause::{ElectionFailure, ElectionFailureKind, StoryLineId};
use crate::explain::faults::{FaultHistory, FaultKind, InjectedFault, USUAL_ROUND_TRIP};
use crate::explain::memory::NarratorMemory;
use crate::explain::memory::traffic::DeliveryProblem;

/// A vote exchange waits twice for a disk, and twice for the network.
const WAITS_PER_EXCHANGE: u32 = 4;

/// The reason why a candidate lacks one vote.
#[derive(Clone, Copy)]
struct VoteObstacle {
    kind: ElectionFailureKind,
    /// The line of the fault behind it.
    origin: Option<StoryLineId>,
}

impl VoteObstacle {
    const fn new(kind: ElectionFailureKind, origin: Option<StoryLineId>) -> Self {
        Self { kind, origin }
    }
}

impl ElectionAttempt {
    /// Returns why the attempt has failed, and the lines of the faults behind that.
    ///
    /// Returns `None` if the exchanges show no reason. `ended_at` is the time at which the
    /// candidate gives up. If it is `None`, no vote counts as too late.
    pub(crate) fn explain_failure(
        &self,
        memory: &NarratorMemory,
        ended_at: Option<VirtualTime>,
    ) -> Option<(ElectionFailure, Vec<StoryLineId>)> {
        let candidate = self.candidate;

        // Only a crash or a freeze blocks a server from itself.
        if let Some(stop) = memory.faults.blocking_faults(candidate, candidate).next() {
            let kind = ElectionFailureKind::Stopped;
            return Some((ElectionFailure { candidate, kind }, Vec::from_iter(stop.origin)));
        }

        let obstacles = self.find_vote_obstacles(memory, ended_at);
        let mut kind = self.find_decisive_failure_kind(&obstacles, memory)?;

        // It is no tie if a rival has only failed because its requests or votes were lost, or if the
        // candidate would have failed without any rival.
        if kind == ElectionFailureKind::Split && memory.elections.win_in_term(self.term).is_none() {
            let mut rivals = memory.elections.attempts_in_term(self.term);
            if let Some(failure) = rivals.find_map(|rival| rival.explain_defeat_by_losses(memory)) {
                return Some(failure);
            }
            if self.is_log_too_old_for_spent_votes(&obstacles, memory) {
                kind = ElectionFailureKind::OldLog;
            }
        }

        // Name the latest fault of the decisive kind. Also name the faults that have cut voters
        // off, because with fewer voters, every other obstacle weighs more.
        let origins_of_kind = |kind| {
            obstacles
                .values()
                .filter(move |obstacle| obstacle.kind == kind)
                .filter_map(|obstacle| obstacle.origin)
        };
        let mut fault_lines = Vec::from_iter(origins_of_kind(kind).max());
        fault_lines.extend(origins_of_kind(ElectionFailureKind::WasCutOff));

        // Each dropped message has a command of its own, and one alone may not have been enough.
        if kind == ElectionFailureKind::Intercepted {
            fault_lines.extend(origins_of_kind(kind));
        }

        // The current state of the cluster can make the kind more specific.
        let reach = memory.faults.find_reachable_voters(candidate, &self.members);
        match kind {
            ElectionFailureKind::WasCutOff if !reach.is_enough => {
                kind = ElectionFailureKind::TooFew {
                    reached: reach.reached.len(),
                    voters: self.members.all_voters().len(),
                    direction: reach.direction,
                };
                fault_lines = reach.origins;
            }
            ElectionFailureKind::OldLog if memory.is_removed(candidate) => {
                kind = ElectionFailureKind::Removed;
            }
            ElectionFailureKind::Split if memory.elections.win_in_term(self.term).is_some() => {
                kind = ElectionFailureKind::Taken;
            }
            _ => {}
        }
        Some((ElectionFailure { candidate, kind }, fault_lines))
    }

    /// True if the candidate needs a voter that has voted for a rival, and has a newer log anyway.
    fn is_log_too_old_for_spent_votes(
        &self,
        obstacles: &BTreeMap<NodeId, VoteObstacle>,
        memory: &NarratorMemory,
    ) -> bool {
        let could_vote = |voter| match obstacles.get(&voter).map(|obstacle| obstacle.kind) {
            Some(ElectionFailureKind::Split) => !self.exchanges[&voter].has_newer_log,
            kind => kind.is_none_or(|kind| kind > ElectionFailureKind::OldLog),
        };
        let compares_logs = memory.keeps_rule(Rule::UpToDateCheck) && memory.keeps_rule(Rule::LastTermFirst);
        compares_logs && !memory.faults.has_majority(&self.members, could_vote)
    }

    /// Returns the failure and the line of its fault, if lost or dropped messages have cost this
    /// attempt its majority, or its lead over the other candidates.
    fn explain_defeat_by_losses(
        &self,
        memory: &NarratorMemory,
    ) -> Option<(ElectionFailure, Vec<StoryLineId>)> {
        let is_loss = |kind| matches!(kind, ElectionFailureKind::Lost | ElectionFailureKind::Intercepted);
        let obstacles = self.find_vote_obstacles(memory, None);
        let VoteObstacle { kind, origin } = *obstacles.values().find(|obstacle| is_loss(obstacle.kind))?;

        // A rival that starts this late would have got the request first, if that had arrived.
        let mut rivals = memory.elections.attempts_in_term(self.term);
        let was_ahead = rivals.any(|rival| rival.started_at.since(self.started_at) > USUAL_ROUND_TRIP);
        if !was_ahead
            && !self
                .find_decisive_failure_kind(&obstacles, memory)
                .is_some_and(is_loss)
        {
            return None;
        }

        let candidate = self.candidate;
        Some((ElectionFailure { candidate, kind }, Vec::from_iter(origin)))
    }

    /// Returns each voter whose vote the candidate lacks, with the reason.
    fn find_vote_obstacles(
        &self,
        memory: &NarratorMemory,
        ended_at: Option<VirtualTime>,
    ) -> BTreeMap<NodeId, VoteObstacle> {
        let mut obstacles = BTreeMap::new();
        for (&voter, exchange) in &self.exchanges {
            if let Some(obstacle) = self.find_vote_obstacle(voter, exchange, memory, ended_at) {
                obstacles.insert(voter, obstacle);
            }
        }
        obstacles
    }

    /// Returns the kind of obstacle that costs the majority, or `None` if a majority remains.
    fn find_decisive_failure_kind(
        &self,
        obstacles: &BTreeMap<NodeId, VoteObstacle>,
        memory: &NarratorMemory,
    ) -> Option<ElectionFailureKind> {
        let kinds = obstacles
            .iter()
            .map(|(voter, obstacle)| (*voter, obstacle.kind))
            .collect();
        let decisive_kind = memory.faults.find_decisive_obstacle(&self.members, &kinds)?;

        // If servers ignore higher terms, each enters a term only by voting for itself. A split
        // vote or a taken term is then only a symptom.
        let is_term_ignored = kinds
            .values()
            .any(|kind| *kind == ElectionFailureKind::IgnoredTerm);
        if is_term_ignored
            && matches!(
                decisive_kind,
                ElectionFailureKind::Split | ElectionFailureKind::Taken
            )
        {
            return Some(ElectionFailureKind::IgnoredTerm);
        }
        Some(decisive_kind)
    }

    /// Returns why the candidate lacks the vote of one voter.
    fn find_vote_obstacle(
        &self,
        voter: NodeId,
        exchange: &VoteExchange,
        memory: &NarratorMemory,
        ended_at: Option<VirtualTime>,
    ) -> Option<VoteObstacle> {
        // If the request was lost, use the refusal that it would have got.
        let decision = exchange
            .reply
            .or(exchange.predicted_refusal.map(VoterDecision::Refused));
        let refusal_kind = match decision {
            Some(VoterDecision::Refused(refusal)) => classify_refusal(refusal),
            Some(VoterDecision::Ignored) => {
                // Once the rule is restored, it would be false to say that servers ignore terms.
                let rule_off = memory
                    .faults
                    .find_active(&FaultKind::RuleOff(Rule::StepDownOnHigherTerm))?;
                return Some(VoteObstacle::new(
                    ElectionFailureKind::IgnoredTerm,
                    rule_off.origin,
                ));
            }
            Some(VoterDecision::Granted) | None => None,
        };
        let refusal = refusal_kind.map(|kind| VoteObstacle::new(kind, None));
        if exchange.phase == VoteExchangeStage::Counted {
            return refusal;
        }

        // Nothing else matters if the voter was cut off, or the rest of the exchange is blocked.
        if let Some(incident) = exchange.incident
            && matches!(incident.problem, DeliveryProblem::Down | DeliveryProblem::Cut)
        {
            return Some(VoteObstacle::new(ElectionFailureKind::WasCutOff, incident.origin));
        }
        if let Some(fault) = self.find_fault_blocking_exchange(voter, exchange.phase, &memory.faults) {
            return Some(VoteObstacle::new(ElectionFailureKind::WasCutOff, fault.origin));
        }

        // A lost or held message matters only if the voter has not refused anyway.
        if let Some(incident) = exchange.incident {
            let kind = if incident.problem == DeliveryProblem::Lost {
                ElectionFailureKind::Lost
            } else {
                ElectionFailureKind::Intercepted
            };
            return Some(refusal.unwrap_or(VoteObstacle::new(kind, incident.origin)));
        }

        // Slowness can also be behind a refusal: while a slow request travels, its voter times out
        // and votes for itself.
        let can_be_slowness = matches!(
            refusal_kind,
            None | Some(ElectionFailureKind::Split | ElectionFailureKind::Taken)
        );
        if can_be_slowness
            && let Some(ended_at) = ended_at
            && let Some(slowness) = self.explain_unfinished_exchange(voter, exchange, memory, ended_at)
        {
            return Some(slowness);
        }
        refusal
    }

    /// Returns a fault that blocks a message which an exchange in this phase has yet to send.
    fn find_fault_blocking_exchange<'a>(
        &self,
        voter: NodeId,
        phase: VoteExchangeStage,
        faults: &'a FaultHistory,
    ) -> Option<&'a InjectedFault> {
        let mut request_blockers = faults.blocking_faults(self.candidate, voter);
        let mut answer_blockers = faults.blocking_faults(voter, self.candidate);
        match phase {
            VoteExchangeStage::CandidateSaves => request_blockers.next().or_else(|| answer_blockers.next()),
            VoteExchangeStage::RequestInFlight | VoteExchangeStage::VoterSaves => answer_blockers.next(),
            VoteExchangeStage::AnswerInFlight | VoteExchangeStage::Counted => None,
        }
    }

    /// Returns why an exchange is unfinished when the candidate gives up: a slow disk, a slow
    /// network, or a short timeout.
    fn explain_unfinished_exchange(
        &self,
        voter: NodeId,
        exchange: &VoteExchange,
        memory: &NarratorMemory,
        ended_at: VirtualTime,
    ) -> Option<VoteObstacle> {
        let elapsed = ended_at.since(self.started_at);
        let ongoing_delay = self.measure_ongoing_disk_delay(voter, exchange, memory);

        // Blame the longest wait if the elapsed time is usually enough for an election, and that
        // wait has taken at least its share of it.
        if let Some(delay) = exchange.longest_delay.max(ongoing_delay)
            && elapsed > USUAL_ROUND_TRIP
            && delay.length * WAITS_PER_EXCHANGE >= elapsed
        {
            let kind = if delay.is_disk_delay {
                ElectionFailureKind::SlowDisk
            } else {
                ElectionFailureKind::SlowNetwork
            };
            return Some(VoteObstacle::new(kind, delay.origin));
        }

        // Otherwise, blame the timer if it was short and has expired without a command.
        let candidate = memory.node(self.candidate);
        let timer_length = candidate.expired_timer_length?;
        if candidate.is_timer_forced || timer_length > 2 * USUAL_ROUND_TRIP {
            return None;
        }
        let origin = memory.faults.origin_of_short_timer(self.candidate);
        Some(VoteObstacle::new(
            ElectionFailureKind::ShortTimeout(timer_length),
            origin,
        ))
    }

    /// Returns the full length of the slow write that an exchange is still waiting for.
    fn measure_ongoing_disk_delay(
        &self,
        voter: NodeId,
        exchange: &VoteExchange,
        memory: &NarratorMemory,
    ) -> Option<VoteDelay> {
        // An answer from a later term can't be matched with its request, so it may have been sent.
        let is_voter_in_later_term = matches!(
            exchange.reply,
            Some(VoterDecision::Refused(VoteRefusal::StaleTerm { .. }))
        );
        let saving_server = match exchange.phase {
            VoteExchangeStage::CandidateSaves => self.candidate,
            VoteExchangeStage::VoterSaves if is_voter_in_later_term => return None,
            VoteExchangeStage::VoterSaves => voter,
            VoteExchangeStage::RequestInFlight
            | VoteExchangeStage::AnswerInFlight
            | VoteExchangeStage::Counted => return None,
        };

        let write_end = memory.node(saving_server).slow_write_end;
        exchange.measure_disk_delay(saving_server, write_end, memory)
    }
}

const fn classify_refusal(refusal: VoteRefusal) -> Option<ElectionFailureKind> {
    match refusal {
        VoteRefusal::StaleTerm { .. } => Some(ElectionFailureKind::Taken),
        VoteRefusal::AlreadyVoted { .. } => Some(ElectionFailureKind::Split),
        VoteRefusal::LogBehind { .. } => Some(ElectionFailureKind::OldLog),
        VoteRefusal::Quiet(Quiet::HeardLeader { .. } | Quiet::Leads) => Some(ElectionFailureKind::Ignored),
        VoteRefusal::Quiet(_) => None,
    }
}

/// True if a message is a vote request, and its receiver has a newer log than the candidate.
pub(super) fn is_receiver_log_newer(envelope: &Envelope, memory: &NarratorMemory) -> bool {
    match envelope.message {
        Message::RequestVote(request) => request.last < memory.node(envelope.to).last_position(),
        _ => false,
    }
}

/// Returns the refusal that a vote or pre-vote request would get if it arrived now.
pub(super) fn predict_refusal(request: &Envelope, memory: &NarratorMemory) -> Option<VoteRefusal> {
    let (requested_term, candidate_last) = match request.message {
        Message::RequestVote(vote_request) => (request.term, vote_request.last),
        Message::RequestPreVote(pre_vote_request) => (pre_vote_request.asked, pre_vote_request.last),
        _ => return None,
    };
    let voter = memory.node(request.to);

    if voter.term > requested_term {
        return Some(VoteRefusal::StaleTerm {
            theirs: requested_term,
            own: voter.term,
        });
    }

    if let Some(vote) = voter.vote
        && voter.term == requested_term
        && memory.keeps_rule(Rule::OneVotePerTerm)
    {
        return Some(VoteRefusal::AlreadyVoted { vote });
    }

    let voter_last = voter.last_position();
    if candidate_last < voter_last && memory.keeps_rule(Rule::UpToDateCheck) {
        return Some(VoteRefusal::LogBehind {
            theirs: candidate_last,
            own: voter_last,
        });
    }
    None
}
