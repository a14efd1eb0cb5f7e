//! The situation of the whole cluster: which servers lead, and whether that helps.

use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{NodeId, Term};

use super::ClusterOutlook;
use super::forecast::Feasibility;
use super::wait::WaitReasonKind;
use crate::explain::cause::{ElectionFailure, ElectionFailureKind};
use crate::explain::faults::reach::{ReachableVoters, is_majority};
use crate::explain::story::history::StoryHistory;
use crate::explain::story::row_content::RowContent;
use crate::playground::{NodeView, Place, RoleView};

/// The number of rows in which the latest election is searched.
const SEARCHED_ROWS: usize = 8;

/// The most important fact about a cluster.
#[derive(Clone, Debug)]
pub enum LeadershipSituation<'a> {
    /// No server leads. If waiting will not help, this is the reason.
    NoLeader(Option<NoLeaderReason>),
    /// The only leader can't go on, because too many voters have left its term. This is the highest term.
    Outdated(&'a NodeView, Term),
    /// The only leader is frozen.
    Frozen(&'a NodeView),
    /// The only leader works, but this removed server forces elections.
    Disturbed(&'a NodeView, NodeId),
    /// These servers lead, the highest term first. Each has the voters that it reaches.
    Led(Vec<(&'a NodeView, ReachableVoters)>),
}

/// The reason why a cluster gets no leader that lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoLeaderReason {
    /// All servers are down or frozen.
    NoneRuns,
    /// No server can exchange messages with a majority.
    NoMajority,
    /// This server was removed and does not know it.
    Outsider(NodeId),
    /// Elections have failed again and again, and no server is sure to win the next one.
    Failing(ElectionFailure),
}

impl<'a> ClusterOutlook<'a> {
    /// Returns the situation. `passed` lines of the Story have happened.
    pub fn situation(&self, story: &StoryHistory, passed: usize) -> LeadershipSituation<'a> {
        let leaders = self.cluster.leaders();
        match leaders[..] {
            [] => return LeadershipSituation::NoLeader(self.leaderless(story, passed)),
            [leader] if self.is_outdated(leader) => {
                let terms = self.cluster.nodes.iter().map(|node| node.term);
                return LeadershipSituation::Outdated(leader, terms.fold(leader.term, Term::max));
            }
            [leader] if !leader.is_up() => return LeadershipSituation::Frozen(leader),
            [leader] => {
                if let Some(outsider) = self.outsider()
                    && self.reaches_majority(leader)
                {
                    return LeadershipSituation::Disturbed(leader, outsider);
                }
            }
            _ => {}
        }
        LeadershipSituation::Led(
            leaders
                .into_iter()
                .map(|leader| (leader, self.reach(leader)))
                .collect(),
        )
    }

    /// True if a leader's reach keeps it from committing its last entry. Confirmations can be under way.
    pub fn is_stalled(&self, leader: &'a NodeView) -> bool {
        let wait = self.wait_at(leader, leader.log.last_index(), Duration::MAX);
        wait.is_some_and(|wait| {
            matches!(
                wait.kind,
                WaitReasonKind::OutOfReach(..) | WaitReasonKind::Frozen(_)
            )
        })
    }

    fn is_outdated(&self, leader: &'a NodeView) -> bool {
        let follows = |id| self.cluster.node(id).is_none_or(|node| node.term <= leader.term);

        // Until another server has won, a cut says more than the terms behind it.
        let is_cut_off = || leader.is_up() && !self.reaches_majority(leader);
        self.cluster.current_leader().is_none()
            || (!is_majority(&self.members(leader), follows) && !is_cut_off())
    }

    /// Returns why waiting will bring no leader.
    pub fn leaderless(&self, story: &StoryHistory, passed: usize) -> Option<NoLeaderReason> {
        let nodes = || self.cluster.nodes.iter().filter(|node| node.is_up());
        if nodes().next().is_none() {
            return Some(NoLeaderReason::NoneRuns);
        }

        // The votes for a candidate can have left before the fault.
        let has_hope = |node: &'a NodeView| {
            let has_asked = matches!(node.role, RoleView::Candidate { .. }) && self.sees_all();
            has_asked && self.forecast_election(node).chance != Feasibility::No
        };
        if !nodes().any(|node| self.reaches_majority(node)) {
            return (!nodes().any(has_hope)).then_some(NoLeaderReason::NoMajority);
        }
        if let Some(outsider) = self.outsider() {
            return Some(NoLeaderReason::Outsider(outsider));
        }

        let failure = repeated_failure(story, passed)?;
        nodes()
            .all(|node| self.forecast_election(node).chance != Feasibility::Yes)
            .then_some(NoLeaderReason::Failing(failure))
    }

    /// Returns a running server that the others have removed without its knowledge, if it can disturb them.
    fn outsider(&self) -> Option<NodeId> {
        let cluster = self.cluster;
        let protections = cluster.settings.protections;
        let is_ignored =
            protections.check_quorum || protections.pre_vote || !self.keeps(Rule::StepDownOnHigherTerm);
        if is_ignored || cluster.is_observed {
            return None;
        }

        // A server that still hears its leader will learn of its removal.
        let disturbs = |node: &&'a NodeView| {
            matches!(
                node.role,
                RoleView::Candidate { .. } | RoleView::Follower { leader: None }
            ) && cluster.place(node.id) == Place::Outsider
                && cluster.place_in(node.id, node) == Place::Voter
                && self.reaches_majority(node)
        };
        cluster.nodes.iter().find(disturbs).map(|node| node.id)
    }
}

/// Returns why the elections since the last command have failed, if that can hit any candidate.
fn repeated_failure(story: &StoryHistory, passed: usize) -> Option<ElectionFailure> {
    use ElectionFailureKind::{IgnoredTerm, Lost, ShortTimeout, SlowDisk, SlowNetwork};

    let rows = story.rows().all()[..story.begun(passed)].iter().rev();
    let contents = rows.take(SEARCHED_ROWS).map(|row| row.after(passed));
    let mut since_command = contents.take_while(|content| !matches!(content, RowContent::Actions(_)));
    let election = since_command.find_map(|content| match content {
        RowContent::Election(election) => Some(election),
        _ => None,
    })?;

    let failure = election.failure?;
    let is_general = matches!(
        failure.kind,
        IgnoredTerm | Lost | ShortTimeout(_) | SlowDisk | SlowNetwork
    );
    let has_failed_often = election.last > election.first.next() || !election.is_real;
    (is_general && has_failed_often && election.winner.is_none()).then_some(failure)
}
