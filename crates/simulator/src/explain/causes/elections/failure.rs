//! Finds why a candidate has not won.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::silence::short_timer;
use super::{Context, Elections};
use crate::consensus::{RoleName, VoteRefusal};
use crate::explain::cause::{Failure, FailureKind};
use crate::explain::faults::{FaultKind, Faults, Reach};
use crate::types::{Configuration, NodeId, Term};

/// The latest attempt of a candidate.
#[derive(Clone, Debug)]
pub(super) struct Campaign {
    pub(super) line: u64,
    term: Term,
    pub(super) members: Configuration,
    /// Those that met its requests.
    faults: Arc<Faults>,
    pub(super) refusals: BTreeMap<NodeId, VoteRefusal>,
    pub(super) has_lost_messages: bool,
}

impl Campaign {
    pub(super) fn new(cx: Context<'_>, candidate: NodeId, term: Term, asked: &BTreeSet<NodeId>) -> Self {
        Self {
            line: cx.ordinal,
            term,
            members: Configuration::of_voters(asked.iter().copied().chain([candidate])),
            faults: Arc::clone(cx.faults),
            refusals: BTreeMap::new(),
            has_lost_messages: false,
        }
    }

    /// True if the reached voters are too few without those that have refused for such a reason.
    fn is_lost_by(&self, reach: &Reach, is_it: impl Fn(&VoteRefusal) -> bool) -> bool {
        let mut left = reach.reached.clone();
        left.retain(|voter| !self.refusals.get(voter).is_some_and(&is_it));
        !Reach::is_majority(&left, &self.members)
    }
}

impl Elections {
    /// Returns why the last election of a server that times out had no winner, and the lines of the faults.
    pub(super) fn failure(&self, cx: Context<'_>, own: NodeId) -> Option<(Failure, Vec<u64>)> {
        let node = cx.memory.node(own);
        let is_candidate = matches!(node.role(), RoleName::Candidate | RoleName::PreCandidate);
        let is_won = self.wins.iter().any(|win| win.term == node.term);

        // A follower knows only of the candidate that has asked it.
        let asker = self
            .servers
            .get(&own)?
            .candidate
            .filter(|(_, term)| *term == node.term && !is_won);
        let candidate = if is_candidate { own } else { asker?.0 };
        let campaign = self.servers.get(&candidate)?.campaign.as_ref();
        let campaign = campaign.filter(|campaign| is_candidate || campaign.term == node.term)?;

        let (kind, lines) = self.obstacle(cx, own, candidate, campaign)?;
        Some((Failure { candidate, kind }, lines))
    }

    fn obstacle(
        &self,
        cx: Context<'_>,
        own: NodeId,
        candidate: NodeId,
        campaign: &Campaign,
    ) -> Option<(FailureKind, Vec<u64>)> {
        if self.is_removed(cx, candidate) {
            let removal = self.servers[&candidate].removal;
            return Some((FailureKind::Removed, removal.into_iter().collect()));
        }

        // A fault can have met the requests, or only the votes.
        let mut reach = campaign.faults.reach(candidate, &campaign.members);
        if reach.is_enough && !Arc::ptr_eq(&campaign.faults, cx.faults) {
            reach = cx.faults.reach(candidate, &campaign.members);
        }
        if !reach.is_enough {
            let too_few = FailureKind::TooFew {
                reached: reach.reached.len(),
                voters: campaign.members.all_voters().len(),
            };
            return Some((too_few, reach.origins));
        }

        // With fewer voters, each refusal and each delay weighs more.
        let (kind, line) = campaign.hindrance(cx, own, candidate, &reach)?;
        Some((kind, line.into_iter().chain(reach.origins).collect()))
    }
}

impl Campaign {
    /// Returns why it has failed, although it reaches a majority, and the line of the fault.
    fn hindrance(
        &self,
        cx: Context<'_>,
        own: NodeId,
        candidate: NodeId,
        reach: &Reach,
    ) -> Option<(FailureKind, Option<u64>)> {
        if self.is_lost_by(reach, |refusal| matches!(refusal, VoteRefusal::LogBehind { .. })) {
            return Some((FailureKind::OldLog, None));
        }
        if self.is_lost_by(reach, |refusal| matches!(refusal, VoteRefusal::Quiet(_))) {
            return Some((FailureKind::Ignored, None));
        }

        let slowing = |is_it: fn(&FaultKind) -> bool| {
            let voters = reach.reached.iter();
            let faults = voters.flat_map(|voter| self.faults.slowing(candidate, *voter));
            faults
                .filter(|fault| is_it(&fault.kind))
                .max_by_key(|fault| fault.origin)
        };
        if let Some(waited) = cx.memory.node(own).waited {
            let mut in_time = reach.reached.clone();
            in_time.retain(|id| *id == candidate || self.faults.round_trip(candidate, *id) < waited);

            let is_slow =
                |kind: &FaultKind| matches!(kind, FaultKind::Latency(..) | FaultKind::DiskLatency(..));
            let fault = short_timer(cx, own, Some(waited)).or_else(|| slowing(is_slow));
            if let Some(fault) = fault.filter(|_| !Reach::is_majority(&in_time, &self.members)) {
                let kind = match fault.kind {
                    FaultKind::DiskLatency(..) => FailureKind::SlowDisk,
                    _ => FailureKind::TooSlow(waited),
                };
                return Some((kind, fault.origin));
            }
        }

        let is_split = |refusal: &VoteRefusal| matches!(refusal, VoteRefusal::AlreadyVoted { .. });
        if self.has_lost_messages && !self.is_lost_by(reach, is_split) {
            let loss = slowing(|kind| matches!(kind, FaultKind::Loss(..)));
            return Some((FailureKind::Lost, loss.and_then(|fault| fault.origin)));
        }
        let has_rival = self.refusals.values().any(is_split);
        has_rival.then_some((FailureKind::Split, None))
    }
}
