//! Predicts whether a server can win its running election, or one that it would start now.
//!
//! "No" holds for all delays and timers. "Yes" holds for all delays, unless a new timer is unlucky.
//! In all other cases, the answer names the factor that decides.

mod race;

use std::collections::BTreeMap;

use raft_consensus::Rule;
use raft_consensus::types::{Configuration, NodeId, Term};

use self::race::VoteForecaster;
use super::ClusterOutlook;
use crate::playground::{NodeView, RoleView};

/// The prospects of a server in one term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionForecast {
    /// The term that the server would lead.
    pub term: Term,
    /// The reason why it can't win, whatever the voters would say.
    pub obstacle: Option<CampaignObstacle>,
    /// The state of each voter's vote.
    pub prospects: BTreeMap<NodeId, VoteProspect>,
    /// Whether the server can win.
    pub chance: Feasibility,
}

/// The reason why a server can't win, whatever the voters would say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CampaignObstacle {
    /// It is down or frozen.
    NotRunning,
    /// It is not a voter in its configuration (§6).
    NoVoter,
    /// With CheckQuorum, it waits for a while after a heartbeat or a restart.
    Waits,
    /// Its timer expires before its own vote is on disk.
    Unsaved,
    /// It has enough votes since a rule has changed, but gets no further answer that it would count.
    NotRecounted,
}

/// The answer to whether something can happen, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Feasibility {
    /// It can.
    Yes,
    /// It may or may not, depending on this factor.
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

/// The state of each voter's vote, and the chance that the candidate counts it.
type VoteForecasts = BTreeMap<NodeId, (VoteProspect, Feasibility)>;

impl<'a> ClusterOutlook<'a> {
    /// Predicts a candidate's election. For another server, predicts the one after a timeout now.
    pub fn forecast_election(&self, candidate: &'a NodeView) -> ElectionForecast {
        let forecaster = VoteForecaster::new(self, candidate);
        let members = self.effective_configuration(candidate);

        let voting_nodes = self.cluster.nodes.iter().filter(|node| members.is_voter(node.id));
        let votes: VoteForecasts = voting_nodes
            .map(|voter| (voter.id, forecaster.forecast_vote(voter)))
            .collect();

        let (majority_chance, count_obstacle) = match &candidate.role {
            RoleView::Candidate { granted, .. } if self.are_enough_after_rule_change(candidate, granted) => {
                let missing_votes = votes.iter().filter(|(voter, _)| !granted.contains(voter));
                let best_chance = missing_votes.map(|(_, (_, chance))| *chance).min();
                let chance = forecaster.forecast_recount(best_chance.unwrap_or(Feasibility::No));
                (
                    chance,
                    (chance == Feasibility::No).then_some(CampaignObstacle::NotRecounted),
                )
            }
            _ => (self.forecast_majority(&forecaster, &members, &votes), None),
        };

        // The candidate's vote for itself shows whether it can start at all.
        let own_vote_obstacle = match votes.get(&candidate.id) {
            Some((VoteProspect::Loyal, _)) => Some(CampaignObstacle::Waits),
            Some((VoteProspect::Late, _)) => Some(CampaignObstacle::Unsaved),
            _ => None,
        };
        let obstacle = self
            .find_campaign_obstacle(candidate)
            .or(own_vote_obstacle)
            .or(count_obstacle);

        // It needs both a start and a majority, so the worse of the two chances counts.
        let chance = match obstacle {
            None => majority_chance.max(forecaster.forecast_election_start()),
            Some(_) => Feasibility::No,
        };
        ElectionForecast {
            term: forecaster.term,
            obstacle,
            prospects: votes
                .into_iter()
                .map(|(voter, (prospect, _))| (voter, prospect))
                .collect(),
            chance,
        }
    }

    /// Returns the best chance that a majority of the votes has.
    fn forecast_majority(
        &self,
        forecaster: &VoteForecaster<'_>,
        members: &Configuration,
        votes: &VoteForecasts,
    ) -> Feasibility {
        let has_majority = |counts: &dyn Fn(NodeId, VoteProspect, Feasibility) -> bool| {
            self.faults().has_majority(members, |voter| {
                let vote = votes.get(&voter);
                vote.is_some_and(|(prospect, chance)| counts(voter, *prospect, *chance))
            })
        };

        // Better chances sort first.
        let chances = votes.values().map(|(_, chance)| *chance);
        let best_chance = chances
            .filter(|needed| has_majority(&|_, _, chance| chance <= *needed))
            .min()
            .unwrap_or(Feasibility::No);
        if best_chance != Feasibility::No || !forecaster.is_only_pre_vote_sticky() {
            return best_chance;
        }

        // The two rounds can have different majorities. A pre-vote waits for no disk, and a voter that
        // refuses it for its leader's sake still votes in the election.
        let can_win_pre_vote = has_majority(&|voter, prospect, chance| {
            chance != Feasibility::No
                || prospect == VoteProspect::Late
                || forecaster.is_pre_vote_travelling(voter)
        });
        let can_win_election =
            has_majority(&|_, prospect, chance| chance != Feasibility::No || prospect == VoteProspect::Loyal);
        if can_win_pre_vote && can_win_election {
            return Feasibility::Depends(UncertaintyFactor::Timing);
        }
        Feasibility::No
    }

    /// Returns an obstacle if a server can't campaign, because it does not run or is not a voter.
    pub(super) fn find_campaign_obstacle(&self, node: &'a NodeView) -> Option<CampaignObstacle> {
        if !node.is_up() {
            return Some(CampaignObstacle::NotRunning);
        }

        // The others can need a server until its removal is committed (thesis §4.2.2).
        let was_voter_before_uncommitted_change = match node.log.configurations() {
            [.., (_, old_members), (change_index, _)] => {
                *change_index > node.commit && old_members.is_voter(node.id)
            }
            _ => false,
        };
        let is_voter = self
            .cluster
            .configuration_of(node)
            .is_none_or(|members| members.is_voter(node.id));
        if is_voter || was_voter_before_uncommitted_change {
            return None;
        }
        Some(CampaignObstacle::NoVoter)
    }

    /// True if a server's log is too old to get a majority of the votes, even if all servers run.
    pub fn is_log_too_old_to_win(&self, node: &'a NodeView) -> bool {
        !self.is_log_accepted_by_majority(node, |_| true)
    }

    /// True if the voters that satisfy `is_asked`, and would accept a server's log, are a majority.
    pub(super) fn is_log_accepted_by_majority(
        &self,
        node: &'a NodeView,
        is_asked: impl Fn(NodeId) -> bool,
    ) -> bool {
        let would_accept_log = |id| {
            let voter = self.cluster.node(id);
            is_asked(id) && voter.is_some_and(|voter| !self.would_refuse_log(voter, node))
        };
        self.faults()
            .has_majority(&self.effective_configuration(node), would_accept_log)
    }

    /// True if a voter would refuse a candidate because the candidate's log is older (§5.4.1).
    fn would_refuse_log(&self, voter: &NodeView, candidate: &NodeView) -> bool {
        let voter_last = voter.log.last_position();
        let candidate_last = candidate.log.last_position();

        // Positions compare by term, then by index. With this pitfall, voters compare only indices.
        let ignores_terms = !self.cluster.settings.rules.keeps(Rule::LastTermFirst);
        let is_older = if ignores_terms {
            candidate_last.index < voter_last.index
        } else {
            candidate_last < voter_last
        };
        is_older && self.is_rule_on(Rule::UpToDateCheck)
    }
}
