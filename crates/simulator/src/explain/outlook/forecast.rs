//! Whether a server can win: its running election, or one that it would start now.
//!
//! "No" holds for all delays and timers. "Yes" holds for all delays, unless a new timer is unlucky. Between
//! them, the answer names what decides.

mod race;

use std::collections::BTreeMap;

use raft_consensus::__private::{AnyRule, Pitfall};
use raft_consensus::Rule;
use raft_consensus::types::{NodeId, Term};

use self::race::VoteForecaster;
use super::ClusterOutlook;
use crate::explain::faults::reach::is_majority;
use crate::playground::NodeView;

/// The prospects of a server in one term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionForecast {
    /// The term.
    pub term: Term,
    /// The reason why it would not even ask.
    pub obstacle: Option<CampaignObstacle>,
    /// One for each voter.
    pub prospects: BTreeMap<NodeId, VoteProspect>,
    /// Their sum.
    pub chance: Feasibility,
}

/// The reason why a server asks for no votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CampaignObstacle {
    /// It is down or frozen.
    NotRunning,
    /// It is no voter in its configuration (§6).
    NoVoter,
    /// With CheckQuorum, it waits for a while after a heartbeat or a restart.
    Waits,
    /// Its timer expires before its own vote is on disk.
    Unsaved,
}

/// The answer to whether something can happen, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feasibility {
    /// It can.
    Yes,
    /// That is open.
    Depends(UncertaintyFactor),
    /// It can't, unless a command changes something.
    No,
}

/// The thing that decides an open question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UncertaintyFactor {
    /// Messages can be lost.
    Loss,
    /// A timer or another server can be faster.
    Timing,
    /// A disk can fail.
    Disk,
}

/// The state of one vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VoteProspect {
    /// The candidate has it.
    Counted,
    /// It is given, but not on disk yet.
    Saving,
    /// It travels.
    Travelling,
    /// The voter ignores candidates for a while, after a heartbeat or a restart (thesis §4.2.3).
    Loyal,
    /// The voter would give it.
    Willing,
    /// It can't arrive before the candidate's timer expires.
    Late,
    /// It is not under way, and the candidate does not ask again in this term.
    Missed,
    /// The voter's log is more up-to-date.
    NewerLog,
    /// The voter is in a later term, or has voted for another server.
    Taken,
    /// The voter ignores the term, because a rule is off.
    IgnoresTerm,
    /// The candidate reaches the voter, but does not hear it.
    Unheard,
    /// The candidate does not reach the voter.
    Unreached,
}

impl<'a> ClusterOutlook<'a> {
    /// Predicts a candidate's election. For another server, predicts the one after a timeout now.
    pub fn forecast_election(&self, candidate: &'a NodeView) -> ElectionForecast {
        let race = VoteForecaster::new(self, candidate);
        let members = self.members(candidate);
        let asked = self.cluster.nodes.iter().filter(|node| members.is_voter(node.id));
        let votes: BTreeMap<NodeId, _> = asked.map(|voter| (voter.id, race.vote(voter))).collect();
        let is_enough = |chance: &Feasibility| {
            is_majority(&members, |id| votes.get(&id).is_some_and(|own| own.1 <= *chance))
        };
        let of_votes = votes.values().map(|(_, chance)| *chance).filter(is_enough).min();

        let obstacle = self.bar(candidate).or(match votes.get(&candidate.id) {
            Some((VoteProspect::Loyal, _)) => Some(CampaignObstacle::Waits),
            Some((VoteProspect::Late, _)) => Some(CampaignObstacle::Unsaved),
            _ => None,
        });
        let chance = match of_votes {
            Some(chance) if obstacle.is_none() => chance.max(race.start()),
            _ => Feasibility::No,
        };
        let prospects = votes
            .into_iter()
            .map(|(id, (prospect, _))| (id, prospect))
            .collect();
        ElectionForecast {
            term: race.term,
            obstacle,
            prospects,
            chance,
        }
    }

    fn bar(&self, node: &'a NodeView) -> Option<CampaignObstacle> {
        if !node.is_up() {
            return Some(CampaignObstacle::NotRunning);
        }

        // The others can need a server until its removal is committed (thesis §4.2.2).
        let was_voter = match node.log.configurations() {
            [.., (_, before), (index, _)] => *index > node.commit && before.is_voter(node.id),
            _ => false,
        };
        let is_voter = self
            .cluster
            .configuration_of(node)
            .is_none_or(|own| own.is_voter(node.id));
        (!is_voter && !was_voter).then_some(CampaignObstacle::NoVoter)
    }

    /// True if a server's log keeps it from every majority, even if all servers run.
    pub fn is_too_old(&self, node: &'a NodeView) -> bool {
        let would_vote = |id| {
            self.cluster
                .node(id)
                .is_some_and(|voter| !self.refuses_log(voter, node))
        };
        !is_majority(&self.members(node), would_vote)
    }

    /// True if a voter refuses a candidate for its log (§5.4.1).
    fn refuses_log(&self, voter: &NodeView, candidate: &NodeView) -> bool {
        let (own, theirs) = (voter.log.last_position(), candidate.log.last_position());
        let mut broken = AnyRule::broken_in(self.cluster.settings.rules);
        let is_older = if broken.any(|rule| rule == AnyRule::Part(Pitfall::LastTermFirst)) {
            theirs.index < own.index
        } else {
            theirs < own
        };
        is_older && self.keeps(Rule::UpToDateCheck)
    }
}
