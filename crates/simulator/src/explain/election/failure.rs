//! Finds why a candidate has not won, from its ballots.

use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{Envelope, Message, NodeId, VirtualTime};
use raft_consensus::{Quiet, Rule, VoteRefusal};

use super::{Ballot, Election, Phase, Reply};
use crate::explain::cause::{Failure, FailureKind, LineId};
use crate::explain::faults::reach::decisive;
use crate::explain::faults::{FaultKind, USUAL_ROUND_TRIP};
use crate::explain::memory::Memory;
use crate::explain::memory::traffic::Mishap;

/// The obstacle of one ballot, with the line of its fault.
type Obstacle = (FailureKind, Option<LineId>);

/// A ballot waits twice for a disk, and twice for the network.
const WAITS: u32 = 4;

impl Election {
    /// Returns why it has failed, and the lines of the faults. `None` if the ballots don't show that.
    ///
    /// `ended` is the time at which the candidate gives up. Before that, no vote is too late.
    pub(crate) fn failure(
        &self,
        memory: &Memory,
        ended: Option<VirtualTime>,
    ) -> Option<(Failure, Vec<LineId>)> {
        let (candidate, faults) = (self.candidate, &memory.faults);
        if let Some(stop) = faults.blocking(candidate, candidate).next() {
            let kind = FailureKind::Stopped;
            return Some((Failure { candidate, kind }, stop.origin.into_iter().collect()));
        }

        let obstacle =
            |(id, ballot): (&NodeId, &Ballot)| Some((*id, self.obstacle(*id, ballot, memory, ended)?));
        let obstacles: BTreeMap<NodeId, Obstacle> = self.ballots.iter().filter_map(obstacle).collect();
        let kinds = obstacles.iter().map(|(id, (kind, _))| (*id, *kind)).collect();
        let mut kind = decisive(&self.members, &kinds)?;

        // If servers ignore higher terms, each enters a term only by voting for itself.
        let is_ignored = kinds.values().any(|own| *own == FailureKind::IgnoredTerm);
        if is_ignored && matches!(kind, FailureKind::Split | FailureKind::Taken) {
            kind = FailureKind::IgnoredTerm;
        }

        // With fewer voters, each other obstacle weighs more.
        let origins = |of| {
            obstacles
                .values()
                .filter(move |(own, _)| *own == of)
                .filter_map(|(_, line)| *line)
        };
        let mut lines: Vec<LineId> = origins(kind).max().into_iter().collect();
        lines.extend(origins(FailureKind::WasCutOff));

        let reach = faults.reach(candidate, &self.members);
        match kind {
            FailureKind::WasCutOff if !reach.is_enough => {
                let (reached, voters) = (reach.reached.len(), self.members.all_voters().len());
                kind = FailureKind::TooFew {
                    reached,
                    voters,
                    way: reach.way,
                };
                lines = reach.origins;
            }
            FailureKind::OldLog if memory.is_removed(candidate) => {
                kind = FailureKind::Removed;
            }
            FailureKind::Split if memory.elections.win_of(self.term).is_some() => kind = FailureKind::Taken,
            _ => {}
        }
        Some((Failure { candidate, kind }, lines))
    }

    fn obstacle(
        &self,
        voter: NodeId,
        ballot: &Ballot,
        memory: &Memory,
        ended: Option<VirtualTime>,
    ) -> Option<Obstacle> {
        let faults = &memory.faults;
        let refusal = match ballot.reply.or(ballot.foregone.map(Reply::Refused)) {
            Some(Reply::Refused(refusal)) => kind_of(refusal).map(|kind| (kind, None)),
            Some(Reply::Ignored) => {
                let origin = faults.origin_of(&FaultKind::RuleOff(Rule::StepDownOnHigherTerm));
                return Some((FailureKind::IgnoredTerm, origin));
            }
            Some(Reply::Granted) | None => None,
        };
        if ballot.phase == Phase::Counted {
            return refusal;
        }
        if let Some(setback) = ballot.setback.filter(|own| own.mishap >= Mishap::Down) {
            return Some((FailureKind::WasCutOff, setback.origin));
        }

        // No other mishap matters if the rest of its way is blocked.
        let mut back = faults.blocking(voter, self.candidate);
        let blocker = match ballot.phase {
            Phase::CandidateSaves => faults.blocking(self.candidate, voter).chain(back).next(),
            Phase::Request | Phase::VoterSaves => back.next(),
            Phase::Answer | Phase::Counted => None,
        };
        if let Some(fault) = blocker {
            return Some((FailureKind::WasCutOff, fault.origin));
        }

        match (ballot.setback, refusal) {
            (Some(setback), None) if setback.mishap == Mishap::Lost => {
                Some((FailureKind::Lost, setback.origin))
            }
            (Some(setback), None) => Some((FailureKind::Intercepted, setback.origin)),
            // While a slow request travels, its voter times out and votes for itself.
            (None, None | Some((FailureKind::Split | FailureKind::Taken, _))) => {
                let lateness = ended.and_then(|end| self.lateness(voter, ballot, memory, end));
                lateness.or(refusal)
            }
            (_, Some(_)) => refusal,
        }
    }

    /// Returns why a ballot is still under way at the end.
    fn lateness(
        &self,
        voter: NodeId,
        ballot: &Ballot,
        memory: &Memory,
        end: VirtualTime,
    ) -> Option<Obstacle> {
        let elapsed = end.since(self.begun);
        let saver = match ballot.phase {
            Phase::CandidateSaves => Some(self.candidate),
            // The answer of a later term can't be matched with its request, so it may have left.
            Phase::VoterSaves
                if matches!(ballot.reply, Some(Reply::Refused(VoteRefusal::StaleTerm { .. }))) =>
            {
                None
            }
            Phase::VoterSaves => Some(voter),
            Phase::Request | Phase::Answer | Phase::Counted => None,
        };
        let saving = saver.and_then(|id| ballot.wait_for_disk(id, memory.node(id).slow_until, memory));

        // The longest wait is to blame if it has its share of the time, and that would usually be enough.
        if let Some(delay) = ballot.delay.max(saving)
            && elapsed > USUAL_ROUND_TRIP
            && delay.length * WAITS >= elapsed
        {
            let kind = if delay.is_of_disk {
                FailureKind::SlowDisk
            } else {
                FailureKind::SlowNetwork
            };
            return Some((kind, delay.origin));
        }

        let node = memory.node(self.candidate);
        let is_short = |waited: &Duration| !node.is_forced && *waited <= 2 * USUAL_ROUND_TRIP;
        let waited = node.waited.filter(is_short)?;
        Some((
            FailureKind::ShortTimeout(waited),
            memory.faults.origin_of_short_timer(self.candidate),
        ))
    }
}

const fn kind_of(refusal: VoteRefusal) -> Option<FailureKind> {
    match refusal {
        VoteRefusal::StaleTerm { .. } => Some(FailureKind::Taken),
        VoteRefusal::AlreadyVoted { .. } => Some(FailureKind::Split),
        VoteRefusal::LogBehind { .. } => Some(FailureKind::OldLog),
        VoteRefusal::Quiet(Quiet::HeardLeader { .. } | Quiet::Leads) => Some(FailureKind::Ignored),
        VoteRefusal::Quiet(_) => None,
    }
}

/// Returns the refusal that a request would get if it arrived now.
pub(super) fn foregone(request: &Envelope, memory: &Memory) -> Option<VoteRefusal> {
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
