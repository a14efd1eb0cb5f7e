//! Follows each vote of an election ahead: over the disks and the links, against timers and rivals.

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{ElectionOrigin, Message, RequestVoteResponse, Term, VirtualTime};

use super::{ClusterOutlook, Feasibility, UncertaintyFactor, VoteProspect};
use crate::explain::memory::is_of_leader;
use crate::playground::{MessageView, NodeView, RoleView, Span, Whereabouts};

/// The time from now to a step of a vote, and the chance that it gets there.
#[derive(Clone, Copy)]
struct VoteArrivalEstimate {
    earliest: Duration,
    latest: Duration,
    chance: Feasibility,
}

const TIMING: Feasibility = Feasibility::Depends(UncertaintyFactor::Timing);

impl VoteArrivalEstimate {
    const fn within(earliest: Duration, latest: Duration) -> Self {
        Self {
            earliest,
            latest,
            chance: Feasibility::Yes,
        }
    }

    /// Adds a step, which can have to wait for earlier work.
    fn after(self, step: Span, queue: Option<Duration>) -> Self {
        Self {
            earliest: self.earliest + step.min(),
            latest: (self.latest + step.max()).max(queue.unwrap_or_default()),
            ..self
        }
    }

    fn doubted(self, is_doubtful: bool, factor: UncertaintyFactor) -> Self {
        let chance = if is_doubtful {
            self.chance.max(Feasibility::Depends(factor))
        } else {
            self.chance
        };
        Self { chance, ..self }
    }
}

pub(super) struct VoteForecaster<'a> {
    outlook: &'a ClusterOutlook<'a>,
    candidate: &'a NodeView,
    pub(super) term: Term,
    is_running: bool,
    has_pre_vote: bool,
}

impl<'a> VoteForecaster<'a> {
    const NOW: VoteArrivalEstimate = VoteArrivalEstimate::within(Duration::ZERO, Duration::ZERO);

    pub(super) fn new(outlook: &'a ClusterOutlook<'a>, candidate: &'a NodeView) -> Self {
        let is_running = matches!(candidate.role, RoleView::Candidate { .. });
        Self {
            outlook,
            candidate,
            term: if is_running {
                candidate.term
            } else {
                candidate.term.next()
            },
            is_running,
            has_pre_vote: outlook.cluster.settings.protections.pre_vote && !is_running,
        }
    }

    /// Returns the chance that the candidate begins at all, and can store its first entry.
    pub(super) fn start(&self) -> Feasibility {
        let own = self.candidate;
        let is_installing = own.snapshot.is_some() && !own.writes.is_empty();
        match self.loyalty(own, Self::NOW) {
            _ if self.is_running => {
                Self::NOW
                    .doubted(own.disk.room.is_some(), UncertaintyFactor::Disk)
                    .chance
            }
            Feasibility::Yes if is_installing || (self.has_pre_vote && self.hears_leader(own)) => TIMING,
            chance => chance,
        }
    }

    pub(super) fn vote(&self, voter: &NodeView) -> (VoteProspect, Feasibility) {
        let (outlook, candidate) = (self.outlook, self.candidate);
        if matches!(&candidate.role, RoleView::Candidate { granted, .. } if granted.contains(&voter.id)) {
            return (VoteProspect::Counted, Feasibility::Yes);
        }

        let (prospect, arrival) = match self.way_of_vote(voter) {
            Ok(found) => found,
            Err(prospect) => return (prospect, Feasibility::No),
        };

        // Half of all new timers are longer than the mean.
        let timeouts = outlook.cluster.settings.election_timeout;
        let [likely, longest] = match candidate.timer {
            _ if outlook.cluster.settings.manual => [Duration::MAX; 2],
            Some(timer) if self.is_running => [outlook.until(timer.deadline); 2],
            _ => [(timeouts.min() + timeouts.max()) / 2, timeouts.max()]
                .map(|own| candidate.clock.lasting(own)),
        };

        // A second vote restarts the candidate's timer.
        if arrival.earliest > longest && outlook.keeps(Rule::OneVotePerTerm) {
            return (VoteProspect::Late, Feasibility::No);
        }
        let is_close = arrival.latest >= likely || self.has_rival(candidate, self.term.next(), arrival);
        (
            prospect,
            arrival.doubted(is_close, UncertaintyFactor::Timing).chance,
        )
    }

    /// Returns the state of a vote and its arrival at the candidate, or else why it never arrives.
    fn way_of_vote(&self, voter: &NodeView) -> Result<(VoteProspect, VoteArrivalEstimate), VoteProspect> {
        let (faults, candidate) = (self.outlook.faults(), self.candidate);
        if voter.id == candidate.id {
            return match self.start() {
                _ if self.is_running => Ok((VoteProspect::Saving, self.begun_write(voter))),
                Feasibility::No => Err(VoteProspect::Loyal),
                _ => Ok((VoteProspect::Willing, self.saved(voter, Self::NOW))),
            };
        }

        let is_vote = |own: &Message| *own == Message::RequestVoteResponse(RequestVoteResponse::Granted);
        let is_request = |own: &Message| matches!(own, Message::RequestVote(_));
        let request = self.under_way(candidate, voter, is_request);
        if let Some(mut arrival) = self.under_way(voter, candidate, is_vote) {
            // The answer to a duplicate of the request can overtake it.
            arrival.earliest = request.map_or(arrival.earliest, |own| own.earliest.min(arrival.earliest));
            return Ok((VoteProspect::Travelling, arrival));
        }

        let is_reached = faults.carries(candidate.id, voter.id);
        if !faults.carries(voter.id, candidate.id) {
            return Err(if is_reached {
                VoteProspect::Unheard
            } else {
                VoteProspect::Unreached
            });
        }
        if self.is_running
            && (voter.term, voter.vote) == (self.term, Some(candidate.id))
            && !voter.writes.is_empty()
        {
            return Ok((
                VoteProspect::Saving,
                self.sent(voter, candidate, self.begun_write(voter)),
            ));
        }

        let asked = match request {
            None if !is_reached => return Err(VoteProspect::Unreached),
            None => self.departure().map(|leaves| self.sent(candidate, voter, leaves)),
            travelling => travelling,
        };
        let loyalty = asked.map_or(Feasibility::Yes, |asked| self.loyalty(voter, asked));
        if let Some(refusal) = self.refusal(voter, loyalty) {
            return Err(refusal);
        }

        let Some(asked) = asked else {
            // A server that votes twice remembers only the last vote, but still sends the first.
            let busy = self.outlook.busy(voter).ok_or(VoteProspect::Missed)?;
            if self.outlook.keeps(Rule::OneVotePerTerm) {
                return Err(VoteProspect::Missed);
            }
            return Ok((
                VoteProspect::Willing,
                VoteArrivalEstimate::within(Duration::ZERO, busy).doubted(true, UncertaintyFactor::Timing),
            ));
        };

        let is_close =
            loyalty != Feasibility::Yes || self.has_rival(voter, self.term, asked) || self.gets_ahead(voter);
        let saved = self.saved(voter, asked.doubted(is_close, UncertaintyFactor::Timing));
        Ok((VoteProspect::Willing, self.sent(voter, candidate, saved)))
    }

    fn refusal(&self, voter: &NodeView, loyalty: Feasibility) -> Option<VoteProspect> {
        let outlook = self.outlook;
        let has_voted =
            voter.vote.is_some_and(|vote| vote != self.candidate.id) && outlook.keeps(Rule::OneVotePerTerm);
        if outlook.ignores_term(voter, self.term) {
            Some(VoteProspect::IgnoresTerm)
        } else if loyalty == Feasibility::No {
            Some(VoteProspect::Loyal)
        } else if voter.term > self.term || (voter.term == self.term && (has_voted || self.has_pre_vote)) {
            Some(VoteProspect::Taken)
        } else {
            outlook
                .refuses_log(voter, self.candidate)
                .then_some(VoteProspect::NewerLog)
        }
    }

    /// Returns when the requests leave. `None` if they have left.
    fn departure(&self) -> Option<VoteArrivalEstimate> {
        match &self.candidate.role {
            RoleView::Candidate { granted, .. } if granted.contains(&self.candidate.id) => None,
            RoleView::Candidate { .. } => Some(self.begun_write(self.candidate)),
            _ => Some(self.saved(self.candidate, Self::NOW)),
        }
    }

    fn under_way(
        &self,
        from: &NodeView,
        to: &NodeView,
        fits: impl Fn(&Message) -> bool,
    ) -> Option<VoteArrivalEstimate> {
        let is_it = |own: &&MessageView| {
            own.envelope.term == self.term
                && own.whereabouts == Whereabouts::OnTheWire
                && fits(&own.envelope.message)
        };
        let left = self
            .outlook
            .messages(from.id, to.id)
            .filter(is_it)
            .map(|own| self.outlook.until(own.due))
            .min()?;
        Some(VoteArrivalEstimate::within(left, left))
    }

    fn sent(&self, from: &NodeView, to: &NodeView, leaves: VoteArrivalEstimate) -> VoteArrivalEstimate {
        let link = self.outlook.cluster.link(from.id, to.id);
        let queue = self
            .outlook
            .messages(from.id, to.id)
            .map(|own| self.outlook.until(own.due))
            .max();
        leaves
            .after(link.latency, queue)
            .doubted(link.loss_ppm > 0, UncertaintyFactor::Loss)
            .doubted(
                link.reordering_ppm > 0 || link.straggling_ppm > 0,
                UncertaintyFactor::Timing,
            )
    }

    fn saved(&self, node: &NodeView, mut begun: VoteArrivalEstimate) -> VoteArrivalEstimate {
        if self.outlook.keeps(Rule::PersistVoteBeforeAnswering) {
            begun = begun.after(self.outlook.faults().sync_time(node.id), self.outlook.busy(node));
        }
        begun.doubted(
            node.disk.syncs_fail || node.disk.room.is_some(),
            UncertaintyFactor::Disk,
        )
    }

    /// Returns the end of the write of a vote. A server writes nothing after that in the same term.
    fn begun_write(&self, node: &NodeView) -> VoteArrivalEstimate {
        let left = self.outlook.busy(node).unwrap_or_default();
        let waits = self.outlook.keeps(Rule::PersistVoteBeforeAnswering);
        VoteArrivalEstimate::within(if waits { left } else { Duration::ZERO }, left)
            .doubted(node.disk.syncs_fail, UncertaintyFactor::Disk)
    }

    /// Returns the chance that a server no longer ignores candidates when it is asked.
    fn loyalty(&self, node: &NodeView, asked: VoteArrivalEstimate) -> Feasibility {
        let (outlook, settings) = (self.outlook, &self.outlook.cluster.settings);
        let is_own = node.id == self.candidate.id;
        let checks_quorum = settings.protections.check_quorum;
        if !checks_quorum && (is_own || !self.has_pre_vote) {
            return Feasibility::Yes;
        }

        let patience = node.clock.lasting(settings.election_timeout.min());
        let restart = outlook.trace_facts().restarts.get(&node.id).copied();
        let events = [
            (self.contact(node), outlook.keeps(Rule::PromiseRunOut)),
            (restart, checks_quorum && outlook.keeps(Rule::RestartedVoterQuiet)),
        ];
        let latest = events
            .into_iter()
            .filter(|(_, counts)| *counts)
            .filter_map(|(at, _)| at)
            .max();
        let left = latest
            .map(|at| outlook.until(at.after(patience)))
            .unwrap_or_default();

        // Voters never ignore the target of a transfer.
        let is_timeout =
            |own: &Message| matches!(own, Message::RequestVote(own) if own.origin == ElectionOrigin::Timeout);
        let can_ignore = !self.is_running || self.under_way(self.candidate, node, is_timeout).is_some();
        if left > asked.latest && can_ignore {
            Feasibility::No
        } else if !left.is_zero() || (!is_own && self.hears_leader(node)) {
            TIMING
        } else {
            Feasibility::Yes
        }
    }

    /// Without a record, a follower's timer shows when it last heard its leader.
    fn contact(&self, node: &NodeView) -> Option<VirtualTime> {
        let recorded = self.outlook.trace_facts().contacts.get(&node.id).copied();
        recorded.or_else(|| match node.role {
            RoleView::Leader { .. } if self.outlook.recorded.is_none() => Some(self.outlook.cluster.now),
            RoleView::Follower { leader: Some(_) } => {
                let timer = node.timer?;
                let begun = timer
                    .deadline
                    .since(VirtualTime::default())
                    .saturating_sub(timer.duration);
                Some(VirtualTime::default().after(begun))
            }
            _ => None,
        })
    }

    fn messages_to(&self, node: &NodeView) -> impl Iterator<Item = &MessageView> {
        self.outlook
            .cluster
            .messages
            .iter()
            .filter(move |own| own.envelope.to == node.id)
    }

    /// Returns the leaders whose messages a server would accept.
    fn leaders_of(&self, node: &NodeView) -> impl Iterator<Item = &NodeView> {
        let leaders = self.outlook.cluster.leaders().into_iter();
        leaders.filter(|leader| leader.term >= node.term && self.outlook.faults().carries(leader.id, node.id))
    }

    fn hears_leader(&self, node: &NodeView) -> bool {
        let is_heartbeat = |own: &MessageView| is_of_leader(&own.envelope);
        self.leaders_of(node).next().is_some() || self.messages_to(node).any(is_heartbeat)
    }

    /// True if a voter can get an entry that the candidate lacks.
    fn gets_ahead(&self, voter: &NodeView) -> bool {
        let (outlook, last) = (self.outlook, self.candidate.log.last_position());
        let has_more = |leader: &NodeView| {
            let will_append =
                outlook.cluster.settings.load.is_some() || leader.log.configuration().is_joint();
            will_append || leader.log.last_position() > last
        };
        let brings_more = |own: &MessageView| match &own.envelope.message {
            Message::AppendEntries(request) => request
                .entries
                .iter()
                .any(|(index, entry)| (entry.term, index) > (last.term, last.index)),
            message => matches!(message, Message::InstallSnapshot(_) | Message::Forward(_)),
        };
        self.leaders_of(voter).any(has_more) || self.messages_to(voter).any(brings_more)
    }

    /// True if a server can enter this term or a later one for another server, before something arrives.
    fn has_rival(&self, node: &NodeView, term: Term, arrival: VoteArrivalEstimate) -> bool {
        let outlook = self.outlook;

        // The pre-votes take a round trip, too.
        let horizon = if self.has_pre_vote {
            3 * arrival.latest
        } else {
            arrival.latest
        };
        let is_rival = |other: &NodeView| {
            let times_out = other
                .timer
                .is_some_and(|timer| outlook.until(timer.deadline) <= horizon);
            match other.role {
                _ if other.term > self.term => true,
                // A leader that is no voter any more hands over, too.
                RoleView::Leader { transfer, .. } => {
                    other.term == self.term
                        || transfer.is_some()
                        || !other.log.configuration().voters.contains(&other.id)
                }
                RoleView::Candidate { .. } => other.term.next() >= self.term,
                RoleView::PreCandidate { .. } => other.term.next() >= term,
                RoleView::Follower { .. } => {
                    times_out && (other.term.next() >= term || horizon > outlook.cluster.settings.heartbeat)
                }
            }
        };
        let is_of_rival =
            |own: &MessageView| own.envelope.from != self.candidate.id && own.envelope.term >= term;

        let mut others = outlook
            .cluster
            .nodes
            .iter()
            .filter(|other| other.id != self.candidate.id);
        others.any(|other| is_rival(other) && outlook.faults().carries(other.id, node.id))
            || self.messages_to(node).any(is_of_rival)
            || outlook
                .cluster
                .messages
                .iter()
                .any(|own| matches!(own.envelope.message, Message::TimeoutNow(_)))
    }
}
