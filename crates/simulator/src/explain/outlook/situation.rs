//! The situation of the whole cluster: which servers lead, and whether that helps.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{NodeId, Term};

use super::ClusterOutlook;
use super::forecast::Feasibility;
use super::wait::WaitReasonKind;
use crate::explain::cause::{ElectionFailure, ElectionFailureKind};
use crate::explain::faults::reach::ReachableVoters;
use crate::explain::memory::is_sent_by_leader;
use crate::explain::story::history::StoryHistory;
use crate::explain::story::row_content::RowContent;
use crate::playground::{ClusterView, NodeView, Place, RoleView, Whereabouts};

/// The number of rows in which the latest election is searched.
const SEARCHED_ROWS: usize = 8;

/// The most important fact about a cluster.
#[derive(Clone, Debug)]
pub enum LeadershipSituation<'a> {
    /// No server leads. If waiting will not help, this is the reason.
    NoLeader(Option<NoLeaderReason>),
    /// The only leader can't go on, because too many voters have left its term. This is the highest
    /// term.
    Outdated(&'a NodeView, Term),
    /// The only leader is frozen.
    Frozen(&'a NodeView),
    /// The only leader works, but this removed server forces elections.
    Disturbed(&'a NodeView, NodeId),
    /// These servers lead, the highest term first. Each has the voters that it reaches.
    Led(Vec<(&'a NodeView, ReachableVoters)>),
    /// An observer of real servers reaches no leader, but the cluster may have one.
    Unobserved(UnobservedLeader),
}

/// An observer's knowledge of a leader among the real servers that it can't reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnobservedLeader {
    /// A follower names the leader.
    Reported {
        /// The server that the observer reaches.
        follower: NodeId,
        /// The server that it follows.
        leader: NodeId,
        /// The term of both.
        term: Term,
    },
    /// No server names a leader, but too few voters answer to rule one out.
    Unknown,
}

impl UnobservedLeader {
    /// Returns `None` if the observer reaches a leader, or can tell that there is none.
    pub fn find(cluster: &ClusterView) -> Option<Self> {
        if !cluster.is_observed || !cluster.leaders().is_empty() {
            return None;
        }

        // The state of an unreachable server is outdated, and so is the leader of an earlier term.
        let is_reachable = |id| cluster.node(id).is_some_and(|node| node.unreachable.is_none());
        let reachable = || cluster.nodes.iter().filter(|node| is_reachable(node.id));
        let highest_term = reachable().map(|node| node.term).max();
        for node in reachable().filter(|node| Some(node.term) == highest_term) {
            if let RoleView::Follower { leader: Some(leader) } = node.role
                && !is_reachable(leader)
            {
                return Some(Self::Reported {
                    follower: node.id,
                    leader,
                    term: node.term,
                });
            }
        }

        // A working leader has a majority of followers, so one of any majority would name it.
        let has_reachable_majority = |voters: &BTreeSet<NodeId>| {
            2 * voters.iter().filter(|id| is_reachable(**id)).count() > voters.len()
        };
        let reaches_majority = cluster
            .configuration()
            .is_some_and(|configuration| configuration.electorates().all(has_reachable_majority));
        (!reaches_majority).then_some(Self::Unknown)
    }
}

/// The reason why a cluster gets no leader that lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoLeaderReason {
    /// All servers are down or frozen.
    NoneRuns,
    /// No server can exchange messages with a majority.
    NoMajority,
    /// Each voter that reaches a majority needs a vote that its log is too old for.
    OldLogs,
    /// This server was removed and does not know it.
    Outsider(NodeId),
    /// Elections have failed again and again, and no server is sure to win the next one.
    Failing(ElectionFailure),
}

impl<'a> ClusterOutlook<'a> {
    /// Returns which servers lead, or why none can, after the first `line_count` lines of the
    /// Story.
    pub fn assess_leadership(&self, story: &StoryHistory, line_count: usize) -> LeadershipSituation<'a> {
        if let Some(unobserved) = UnobservedLeader::find(self.cluster) {
            return LeadershipSituation::Unobserved(unobserved);
        }

        let leaders = self.cluster.leaders();
        if leaders.is_empty() {
            return LeadershipSituation::NoLeader(self.explain_missing_leader(story, line_count));
        }

        if let [leader] = leaders[..] {
            if self.is_leader_outdated(leader) {
                let terms = self.cluster.nodes.iter().map(|node| node.term);
                let highest_term = terms.fold(leader.term, Term::max);
                return LeadershipSituation::Outdated(leader, highest_term);
            }
            if !leader.is_up() {
                return LeadershipSituation::Frozen(leader);
            }
            if let Some(outsider) = self.find_disruptive_outsider()
                && self.can_reach_majority(leader)
            {
                return LeadershipSituation::Disturbed(leader, outsider);
            }
        }

        let leaders_with_reach = leaders
            .into_iter()
            .map(|leader| (leader, self.find_reachable_voters(leader)));
        LeadershipSituation::Led(leaders_with_reach.collect())
    }

    /// True if a leader can't commit its last entry, because it is frozen or reaches no majority.
    ///
    /// A leader is not stalled if enough acknowledgements are already under way.
    pub fn is_leader_stalled(&self, leader: &'a NodeView) -> bool {
        let wait_reason = self.explain_missing_acks(leader, leader.log.last_index(), Duration::MAX);
        wait_reason.is_some_and(|reason| {
            matches!(
                reason.kind,
                WaitReasonKind::OutOfReach(..) | WaitReasonKind::Frozen(_)
            )
        })
    }

    /// True if the only leader can't go on, because too many voters are in a later term.
    fn is_leader_outdated(&self, leader: &'a NodeView) -> bool {
        // An entry of a later term shows that another server has won, even if that server is down. After a
        // broken rule or a lost disk, the leader can still have enough followers.
        if self.cluster.current_leader().is_none() {
            let followers = self.find_voters_confirming_leader(leader);
            let members = self.effective_configuration(leader);
            return !self
                .faults()
                .has_majority(&members, |voter| followers.contains(&voter));
        }

        let accepts_term = |voter| {
            self.cluster
                .node(voter)
                .is_none_or(|node| node.term <= leader.term)
        };
        if self
            .faults()
            .has_majority(&self.effective_configuration(leader), accepts_term)
        {
            return false;
        }

        // Until another server has won, a cut explains more than the later terms behind it.
        let is_cut_off = leader.is_up() && !self.can_reach_majority(leader);
        !is_cut_off
    }

    /// Returns why waiting will bring no leader, or `None` if it may.
    ///
    /// Looks at the first `line_count` lines of the Story.
    pub fn explain_missing_leader(&self, story: &StoryHistory, line_count: usize) -> Option<NoLeaderReason> {
        let running_nodes = || self.cluster.nodes.iter().filter(|node| node.is_up());
        if running_nodes().next().is_none() {
            return Some(NoLeaderReason::NoneRuns);
        }

        if let Some(reason) = self.find_obstacle_to_all_elections() {
            // A candidate can still win with votes that were sent before the fault.
            let can_still_win = |node: &'a NodeView| {
                matches!(node.role, RoleView::Candidate { .. })
                    && self.is_fully_observable()
                    && self.forecast_election(node).chance != Feasibility::No
            };
            if running_nodes().any(can_still_win) {
                return None;
            }
            return Some(reason);
        }

        if let Some(outsider) = self.find_disruptive_outsider() {
            return Some(NoLeaderReason::Outsider(outsider));
        }

        let failure = find_repeated_election_failure(story, line_count)?;
        let has_sure_winner =
            running_nodes().any(|node| self.forecast_election(node).chance == Feasibility::Yes);
        if has_sure_winner {
            return None;
        }
        Some(NoLeaderReason::Failing(failure))
    }

    /// Returns why no server can win any later term, however its timers fall.
    fn find_obstacle_to_all_elections(&self) -> Option<NoLeaderReason> {
        let nodes = self.cluster.nodes.iter();
        let mut connected_nodes: Vec<_> = nodes
            .filter(|node| node.is_up() && self.can_reach_majority(node))
            .collect();
        if connected_nodes.is_empty() {
            return Some(NoLeaderReason::NoMajority);
        }

        // The last messages of a leader can still change a log.
        let mut messages = self.cluster.messages.iter();
        let can_logs_change = messages.any(|message| {
            message.whereabouts == Whereabouts::OnTheWire && is_sent_by_leader(&message.envelope)
        });
        connected_nodes.retain(|node| self.find_campaign_obstacle(node).is_none());
        if connected_nodes.is_empty() || can_logs_change || !self.is_fully_observable() {
            return None;
        }

        let can_win = |node: &'a NodeView| {
            self.is_log_accepted_by_majority(node, |voter| self.faults().are_connected(node.id, voter))
        };
        (!connected_nodes.into_iter().any(can_win)).then_some(NoLeaderReason::OldLogs)
    }

    /// Returns a running server that was removed without knowing it, if its elections can disturb
    /// the others.
    fn find_disruptive_outsider(&self) -> Option<NodeId> {
        let cluster = self.cluster;
        let protections = cluster.settings.protections;
        let are_outsiders_ignored =
            protections.check_quorum || protections.pre_vote || !self.is_rule_on(Rule::StepDownOnHigherTerm);
        if are_outsiders_ignored || cluster.is_observed {
            return None;
        }

        let is_disruptive = |node: &&'a NodeView| {
            // A server that still hears its leader will learn of its removal.
            let has_no_leader = matches!(
                node.role,
                RoleView::Candidate { .. } | RoleView::Follower { leader: None }
            );
            let is_removed = || cluster.place(node.id) == Place::Outsider;
            let believes_it_votes = || cluster.place_in(node.id, node) == Place::Voter;
            has_no_leader && is_removed() && believes_it_votes() && self.can_reach_majority(node)
        };
        cluster.nodes.iter().find(is_disruptive).map(|node| node.id)
    }
}

/// Returns why the elections since the last command keep failing, if that can hit any candidate.
fn find_repeated_election_failure(story: &StoryHistory, line_count: usize) -> Option<ElectionFailure> {
    use ElectionFailureKind::{IgnoredTerm, Lost, ShortTimeout, SlowDisk, SlowNetwork, Split};

    // Search the latest rows backwards for an election, and stop at a command.
    let begun_rows = &story.rows().all()[..story.count_begun_rows(line_count)];
    let latest_contents = begun_rows
        .iter()
        .rev()
        .take(SEARCHED_ROWS)
        .map(|row| row.content_after(line_count));
    let mut since_last_command =
        latest_contents.take_while(|content| !matches!(content, RowContent::Actions(_)));
    let election = since_last_command.find_map(|content| match content {
        RowContent::Election(election) => Some(election),
        _ => None,
    })?;

    let failure = election.failure()?;
    let affects_any_candidate = matches!(
        failure.kind,
        IgnoredTerm | Lost | ShortTimeout(_) | SlowDisk | SlowNetwork | Split
    );

    // Failed pre-votes don't advance the term, so only real elections must span three terms.
    let has_failed_often = election.last_term > election.first_term.next() || !election.is_past_pre_vote;
    if affects_any_candidate && has_failed_often && election.winner.is_none() {
        return Some(failure);
    }
    None
}
