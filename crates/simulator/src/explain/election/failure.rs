//! Finds why a candidate has not won, from its ballots.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{Envelope, Message, NodeId, VirtualTime};
use raft_consensus::{Quiet, Rule, VoteRefusal};

use super::{ElectionAttempt, VoteExchange, VotePhase, VoterDecision};
use crate::explain::cause::{ElectionFailure, ElectionFailureKind, StoryLineId};
use crate::explain::faults::reach::decisive;
use crate::explain::faults::{FaultKind, USUAL_ROUND_TRIP};
use crate::explain::memory::NarratorMemory;
use crate::explain::memory::traffic::DeliveryProblem;

/// The obstacle of one ballot, with the line of its fault.
type VoteObstacle = (ElectionFailureKind, Option<StoryLineId>);

/// A ballot waits twice for a disk, and twice for the network.
const WAITS: u32 = 4;

impl ElectionAttempt {
    /// Returns why it has failed, and the lines of the faults. `None` if the ballots don't show that.
    ///
    /// `ended` is the time at which the candidate gives up. Before that, no vote is too late.
    pub(crate) fn failure(
        &self,
        memory: &NarratorMemory,
        ended: Option<VirtualTime>,
    ) -> Option<(ElectionFailure, Vec<StoryLineId>)> {
        let (candidate, faults) = (self.candidate, &memory.faults);
        if let Some(stop) = faults.blocking(candidate, candidate).next() {
            let kind = ElectionFailureKind::Stopped;
            return Some((
                ElectionFailure { candidate, kind },
                stop.origin.into_iter().collect(),
            ));
        }

        let obstacle = |(id, exchange): (&NodeId, &VoteExchange)| {
            Some((*id, self.obstacle(*id, exchange, memory, ended)?))
        };
        let obstacles: BTreeMap<NodeId, VoteObstacle> = self.exchanges.iter().filter_map(obstacle).collect();
        let kinds = obstacles.iter().map(|(id, (kind, _))| (*id, *kind)).collect();
        let mut kind = decisive(&self.members, &kinds)?;

        // If servers ignore higher terms, each enters a term only by voting for itself.
        let is_ignored = kinds.values().any(|own| *own == ElectionFailureKind::IgnoredTerm);
        if is_ignored && matches!(kind, ElectionFailureKind::Split | ElectionFailureKind::Taken) {
            kind = ElectionFailureKind::IgnoredTerm;
        }

        // With fewer voters, each other obstacle weighs more.
        let origins = |of| {
            obstacles
                .values()
                .filter(move |(own, _)| *own == of)
                .filter_map(|(_, line)| *line)
        };
        let mut lines: Vec<StoryLineId> = origins(kind).max().into_iter().collect();
        lines.extend(origins(ElectionFailureKind::WasCutOff));

        let reach = faults.reach(candidate, &self.members);
        match kind {
            ElectionFailureKind::WasCutOff if !reach.is_enough => {
                let (reached, voters) = (reach.reached.len(), self.members.all_voters().len());
                kind = ElectionFailureKind::TooFew {
                    reached,
                    voters,
                    direction: reach.direction,
                };
                lines = reach.origins;
            }
            ElectionFailureKind::OldLog if memory.is_removed(candidate) => {
                kind = ElectionFailureKind::Removed;
            }
            ElectionFailureKind::Split if memory.elections.win_of(self.term).is_some() => {
                kind = ElectionFailureKind::Taken;
            }
            _ => {}
        }
        Some((ElectionFailure { candidate, kind }, lines))
    }

    fn obstacle(
        &self,
        voter: NodeId,
        exchange: &VoteExchange,
        memory: &NarratorMemory,
        ended: Option<VirtualTime>,
    ) -> Option<VoteObstacle> {
        let faults = &memory.faults;
        let refusal = match exchange.reply.or(exchange.foregone.map(VoterDecision::Refused)) {
            Some(VoterDecision::Refused(refusal)) => kind_of(refusal).map(|kind| (kind, None)),
            Some(VoterDecision::Ignored) => {
                let origin = faults.origin_of(&FaultKind::RuleOff(Rule::StepDownOnHigherTerm));
                return Some((ElectionFailureKind::IgnoredTerm, origin));
            }
            Some(VoterDecision::Granted) | None => None,
        };
        if exchange.phase == VotePhase::Counted {
            return refusal;
        }
        if let Some(incident) = exchange
            .incident
            .filter(|own| own.problem >= DeliveryProblem::Down)
        {
            return Some((ElectionFailureKind::WasCutOff, incident.origin));
        }

        // No other delivery problem matters if the rest of its way is blocked.
        let mut back = faults.blocking(voter, self.candidate);
        let blocker = match exchange.phase {
            VotePhase::CandidateSaves => faults.blocking(self.candidate, voter).chain(back).next(),
            VotePhase::Request | VotePhase::VoterSaves => back.next(),
            VotePhase::Answer | VotePhase::Counted => None,
        };
        if let Some(fault) = blocker {
            return Some((ElectionFailureKind::WasCutOff, fault.origin));
        }

        match (exchange.incident, refusal) {
            (Some(incident), None) if incident.problem == DeliveryProblem::Lost => {
                Some((ElectionFailureKind::Lost, incident.origin))
            }
            (Some(incident), None) => Some((ElectionFailureKind::Intercepted, incident.origin)),
            // While a slow request travels, its voter times out and votes for itself.
            (None, None | Some((ElectionFailureKind::Split | ElectionFailureKind::Taken, _))) => {
                let lateness = ended.and_then(|end| self.lateness(voter, exchange, memory, end));
                lateness.or(refusal)
            }
            (_, Some(_)) => refusal,
        }
    }

    /// Returns why a ballot is still under way at the end.
    fn lateness(
        &self,
        voter: NodeId,
        exchange: &VoteExchange,
        memory: &NarratorMemory,
        end: VirtualTime,
    ) -> Option<VoteObstacle> {
        let elapsed = end.since(self.begun);
        let saver = match exchange.phase {
            VotePhase::CandidateSaves => Some(self.candidate),
            // The answer of a later term can't be matched with its request, so it may have left.
            VotePhase::VoterSaves
                if matches!(
                    exchange.reply,
                    Some(VoterDecision::Refused(VoteRefusal::StaleTerm { .. }))
                ) =>
            {
                None
            }
            VotePhase::VoterSaves => Some(voter),
            VotePhase::Request | VotePhase::Answer | VotePhase::Counted => None,
        };
        let saving = saver.and_then(|id| exchange.wait_for_disk(id, memory.node(id).slow_until, memory));

        // The longest wait is to blame if it has its share of the time, and that would usually be enough.
        if let Some(delay) = exchange.delay.max(saving)
            && elapsed > USUAL_ROUND_TRIP
            && delay.length * WAITS >= elapsed
        {
            let kind = if delay.is_of_disk {
                ElectionFailureKind::SlowDisk
            } else {
                ElectionFailureKind::SlowNetwork
            };
            return Some((kind, delay.origin));
        }

        let node = memory.node(self.candidate);
        let is_short = |waited: &Duration| !node.is_forced && *waited <= 2 * USUAL_ROUND_TRIP;
        let waited = node.waited.filter(is_short)?;
        Some((
            ElectionFailureKind::ShortTimeout(waited),
            memory.faults.origin_of_short_timer(self.candidate),
        ))
    }
}

const fn kind_of(refusal: VoteRefusal) -> Option<ElectionFailureKind> {
    match refusal {
        VoteRefusal::StaleTerm { .. } => Some(ElectionFailureKind::Taken),
        VoteRefusal::AlreadyVoted { .. } => Some(ElectionFailureKind::Split),
        VoteRefusal::LogBehind { .. } => Some(ElectionFailureKind::OldLog),
        VoteRefusal::Quiet(Quiet::HeardLeader { .. } | Quiet::Leads) => Some(ElectionFailureKind::Ignored),
        VoteRefusal::Quiet(_) => None,
    }
}

/// Returns the refusal that a request would get if it arrived now.
pub(super) fn foregone(request: &Envelope, memory: &NarratorMemory) -> Option<VoteRefusal> {
    let (term, theirs) = match request.message {
        Message::RequestVote(vote) => (request.term, vote.last),
        Message::RequestPreVote(vote) => (vote.asked, vote.last),
        _ => return None,
    };

    let voter = memory.node(request.to);
    let own = voter.last_position();
    match voter.vote {
        _ if voter.term > term => Some(VoteRefusal::StaleTerm {
            theirs: term,
            own: voter.term,
        }),
        Some(vote) if voter.term == term && memory.keeps(Rule::OneVotePerTerm) => {
            Some(VoteRefusal::AlreadyVoted { vote })
        }
        _ => (theirs < own && memory.keeps(Rule::UpToDateCheck))
            .then_some(VoteRefusal::LogBehind { theirs, own }),
    }
}
