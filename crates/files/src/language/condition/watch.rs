//! Evaluates a condition repeatedly as a cluster runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term, VirtualTime};
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{ClusterView, NodeView, RoleView, TimedCommand};

use super::parse::to_index_predicate;
use super::predicate::{ClusterPredicate, StateAtWaitStart};
use super::{Claim, ClaimTense, Condition, ConditionTiming, EntryPlace, Fact, PredicateClaim};
use crate::language::command_kind::CommandKind;
use crate::language::typed_request::compact_spaced_assignment;

/// A condition, with the history that claims about durations and about the past need.
#[derive(Clone, Debug)]
pub struct Watch {
    condition: Condition,
    /// One history for each claim, in the order of evaluation.
    histories: Vec<ConditionClaimHistory>,
    /// The state of the cluster at the first check.
    wait_start: Option<StateAtWaitStart>,
    /// Leader of the highest term so far.
    leader: Option<(Term, NodeId)>,
    timing_state: ConditionTimingState,
}

/// The results of the earlier checks of one claim.
#[derive(Clone, Copy, Debug, Default)]
struct ConditionClaimHistory {
    /// The time since which the claim has held without interruption.
    holds_since: Option<VirtualTime>,
    was_ever_true: bool,
    /// True if the claim is like `entry 3 committed`, and a log has contained the command `3`.
    is_number_a_command: bool,
}

impl ConditionClaimHistory {
    /// Records whether the claim holds now, and returns whether it is true in its `tense`.
    ///
    /// The claim only counts as true once it has held for `min_duration` without interruption.
    fn record_and_evaluate(
        &mut self,
        holds_now: bool,
        now: VirtualTime,
        min_duration: Duration,
        tense: ClaimTense,
    ) -> bool {
        if !holds_now {
            self.holds_since = None;
        } else if self.holds_since.is_none() {
            self.holds_since = Some(now);
        }

        let is_true = self
            .holds_since
            .is_some_and(|start| now.since(start) >= min_duration);
        let was_true_before = self.was_ever_true;
        self.was_ever_true |= is_true;

        match tense {
            ClaimTense::Now => is_true,
            ClaimTense::FirstTime => is_true && !was_true_before,
            ClaimTense::Earlier => is_true || was_true_before,
        }
    }
}

/// The state that is needed to evaluate a [`ConditionTiming`].
#[derive(Clone, Debug, Default)]
struct ConditionTimingState {
    /// The time since which the claims have been met without interruption.
    met_since: Option<VirtualTime>,
    /// The candidates of each term after the latest leader's term.
    candidates_by_term: BTreeMap<Term, BTreeSet<NodeId>>,
    /// True if the latest leader was still leading at the previous check.
    was_still_leading: bool,
}

impl Watch {
    /// Creates a watch without previous observations.
    pub fn new(condition: Condition) -> Self {
        let claim_count = condition.facts().count() + condition.predicates().count();
        Self {
            condition,
            histories: vec![ConditionClaimHistory::default(); claim_count],
            wait_start: None,
            leader: None,
            timing_state: ConditionTimingState::default(),
        }
    }

    /// Returns the condition.
    pub fn condition(&self) -> &Condition {
        &self.condition
    }

    /// Sets the latest leader so far. The watch can't find a leader that stopped before it began.
    #[must_use]
    pub(crate) fn with_latest_leader(self, leader: Option<(Term, NodeId)>) -> Self {
        Self { leader, ..self }
    }

    /// Records the cluster's current state, and returns whether the condition is met now.
    ///
    /// `commands` are the commands since the watch began. A fact with a duration must be true at
    /// each call during that duration.
    pub fn is_met(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
        self.leader = find_latest_leader(cluster).max(self.leader);
        let are_claims_met = self.evaluate_claims(cluster, commands);

        if !are_claims_met {
            self.timing_state.met_since = None;
        } else if self.timing_state.met_since.is_none() {
            self.timing_state.met_since = Some(cluster.now);
        }

        match self.condition.timing {
            None => are_claims_met,
            Some(ConditionTiming::Lasting(duration)) => {
                let met_since = self.timing_state.met_since;
                met_since.is_some_and(|start| cluster.now.since(start) >= duration)
            }
            Some(ConditionTiming::DeposedBy(id)) => {
                // The candidates must be tracked even while the claims are false.
                let deposer = self.track_candidates_and_find_deposer(cluster);
                are_claims_met && deposer == Some(id)
            }
        }
    }

    /// Updates the history of each claim. Returns true if all claims of some alternative are true.
    fn evaluate_claims(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
        let wait_start = self
            .wait_start
            .get_or_insert_with(|| StateAtWaitStart::from_cluster(cluster));
        let context = ConditionEvalContext {
            cluster,
            commands,
            wait_start,
            leader: self.leader.map(|(_, id)| id),
        };

        // Don't short-circuit: some claims depend on how long they have been true, so each history
        // must be updated at each check.
        let alternatives = self
            .condition
            .alternatives
            .iter()
            .zip(&self.condition.predicate_claims);
        let mut histories = self.histories.iter_mut();
        let mut is_any_alternative_met = false;
        for (fact_claims, predicate_claims) in alternatives {
            let mut are_all_true = true;
            for (claim, history) in fact_claims.iter().zip(&mut histories) {
                are_all_true &= context.evaluate_fact_claim(claim, history);
            }
            for (claim, history) in predicate_claims.iter().zip(&mut histories) {
                are_all_true &= context.evaluate_predicate_claim(claim, history);
            }
            is_any_alternative_met |= are_all_true;
        }
        is_any_alternative_met
    }

    /// Records the current candidates. If the leader has just stepped down for a term in which
    /// exactly one server campaigned, returns that server.
    fn track_candidates_and_find_deposer(&mut self, cluster: &ClusterView) -> Option<NodeId> {
        let state = &mut self.timing_state;
        for node in &cluster.nodes {
            if matches!(node.role, RoleView::Candidate { .. }) {
                state
                    .candidates_by_term
                    .entry(node.term)
                    .or_default()
                    .insert(node.id);
            }
        }

        // Only the candidates of later terms can depose the leader, so drop the others.
        let (leader_term, leader_id) = self.leader?;
        state.candidates_by_term = state.candidates_by_term.split_off(&leader_term.next());

        let was_still_leading = state.was_still_leading;
        state.was_still_leading = find_latest_leader(cluster) == self.leader;
        if !was_still_leading {
            return None;
        }

        // While the leader is still in its old term, this lookup finds nothing.
        let new_term = cluster.node(leader_id)?.term;
        let candidates = state.candidates_by_term.get(&new_term)?;
        if candidates.len() != 1 {
            return None;
        }
        candidates.first().copied()
    }
}

/// Everything that a claim can refer to.
struct ConditionEvalContext<'a> {
    cluster: &'a ClusterView,
    commands: &'a [TimedCommand],
    wait_start: &'a StateAtWaitStart,
    /// Leader of the highest term so far.
    leader: Option<NodeId>,
}

impl ConditionEvalContext<'_> {
    /// Updates the claim's history, and returns whether the claim is true.
    fn evaluate_fact_claim(&self, claim: &Claim, history: &mut ConditionClaimHistory) -> bool {
        let fact = claim.fact.without_tense();
        let index_predicate = self.resolve_entry_number_as_index(fact, history);
        let holds_now = if let Some(predicate) = index_predicate {
            predicate.is_true_in(self.cluster, self.wait_start)
        } else if let Fact::LeaderIs(condition) = fact {
            self.leader
                .is_some_and(|id| is_fact_true(&Fact::Is(id, *condition), self.cluster, self.commands))
        } else {
            is_fact_true(fact, self.cluster, self.commands)
        };

        let min_duration = match fact {
            Fact::NoLeader { lasting, .. } => *lasting,
            _ => Duration::ZERO,
        };
        let tense = match claim.fact {
            Fact::FirstTime(_) => ClaimTense::FirstTime,
            Fact::Earlier(_) => ClaimTense::Earlier,
            _ => ClaimTense::Now,
        };
        let is_true = history.record_and_evaluate(holds_now, self.cluster.now, min_duration, tense);
        if claim.is_negated { !is_true } else { is_true }
    }

    /// Decides whether the number in a fact such as `entry 3 committed` is an index. If it is,
    /// returns the predicate to evaluate instead of the fact.
    ///
    /// Released files can mean the command `3` or the index 3. The number is an index until a log
    /// contains that command. From then on it stays a command, because other writes can replace the
    /// entry, or move it into a snapshot.
    fn resolve_entry_number_as_index(
        &self,
        fact: &Fact,
        history: &mut ConditionClaimHistory,
    ) -> Option<ClusterPredicate> {
        let Fact::Entry(command, _) = fact else {
            return None;
        };
        let index_predicate = to_index_predicate(fact)?;
        if history.is_number_a_command {
            return None;
        }

        if self
            .cluster
            .nodes
            .iter()
            .any(|node| has_command_in_log(node, command))
        {
            history.is_number_a_command = true;
            return None;
        }
        Some(index_predicate)
    }

    /// Updates the claim's history, and returns whether the claim is true.
    fn evaluate_predicate_claim(&self, claim: &PredicateClaim, history: &mut ConditionClaimHistory) -> bool {
        let holds_now = claim.predicate.is_true_in(self.cluster, self.wait_start);
        let is_true = history.record_and_evaluate(holds_now, self.cluster.now, Duration::ZERO, claim.tense);
        if claim.is_negated { !is_true } else { is_true }
    }
}

/// Returns the term and the ID of the leader with the highest term.
pub(crate) fn find_latest_leader(cluster: &ClusterView) -> Option<(Term, NodeId)> {
    let leaders = cluster.leaders();
    leaders.first().map(|leader| (leader.term, leader.id))
}

/// True if a fact holds in the cluster's current state. The caller checks durations and tenses.
fn is_fact_true(fact: &Fact, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
    match fact {
        Fact::Violation(property) => cluster.broken.contains(&property.name()),
        Fact::Sound => cluster.broken.is_empty(),
        Fact::ALeader => !cluster.leaders().is_empty(),
        Fact::Leaders(count) => cluster.leaders().len() == *count,
        Fact::NoLeader { up, .. } => {
            cluster.leaders().is_empty()
                && up.is_none_or(|(min_up, cluster_size)| has_enough_nodes_up(cluster, min_up, cluster_size))
        }
        Fact::Leads(id, term) => cluster
            .leaders()
            .iter()
            .any(|leader| leader.id == *id && term.is_none_or(|term| leader.term == term)),
        Fact::Reached(term) => cluster.nodes.iter().any(|node| node.term >= *term),
        Fact::Entry(command, EntryPlace::Committed) => {
            let has_committed =
                |node: &NodeView| find_command_indices(node, command).any(|index| index <= node.commit);
            cluster.nodes.iter().any(has_committed)
        }
        Fact::Entry(command, EntryPlace::At(id)) => cluster
            .node(*id)
            .is_some_and(|node| has_command_in_log(node, command)),
        Fact::Entry(command, EntryPlace::Nowhere) => {
            !cluster.nodes.iter().any(|node| has_command_in_log(node, command))
        }
        Fact::Commit(index, id) => cluster
            .node(*id)
            .is_some_and(|node| node.is_up() && node.commit >= *index),
        Fact::Value { key, value, node: id } => cluster.node(*id).is_some_and(|node| {
            let mut contents = node.contents.iter();
            contents.any(|(stored_key, stored_value)| stored_key == key && stored_value == value)
        }),
        Fact::Time(time) => cluster.now.since(VirtualTime::default()) >= *time,
        Fact::AllUp => cluster.nodes.iter().all(NodeView::is_up),
        Fact::Is(id, condition) => cluster.node(*id).is_some_and(|node| node.condition == *condition),
        // These facts need the history, so `ConditionEvalContext` handles them.
        Fact::LeaderIs(_) | Fact::FirstTime(_) | Fact::Earlier(_) => false,
        Fact::ReachedAt(term, id) => cluster.node(*id).is_some_and(|node| node.term >= *term),
        Fact::LeaderBefore(term) => cluster.leaders().iter().any(|leader| leader.term < *term),
        Fact::Candidates(count) => has_candidates_in_one_term(cluster, *count),
        Fact::Snapshot(id) => cluster.node(*id).is_some_and(|node| node.snapshot.is_some()),
        Fact::Voters(voters) => cluster
            .configuration()
            .is_some_and(|configuration| configuration.voters == *voters && configuration.outgoing.is_none()),
        Fact::You(kind) => commands
            .iter()
            .any(|timed_command| kind.includes(CommandKind::of(&timed_command.command))),
    }
}

/// True if the cluster has exactly `cluster_size` nodes, of which at least `min_up` are up.
fn has_enough_nodes_up(cluster: &ClusterView, min_up: usize, cluster_size: usize) -> bool {
    let up_count = cluster.nodes.iter().filter(|node| node.is_up()).count();
    cluster.nodes.len() == cluster_size && up_count >= min_up
}

/// True if at least `min_count` nodes are up and candidates in the same term. Always false if there
/// is no such candidate.
fn has_candidates_in_one_term(cluster: &ClusterView, min_count: usize) -> bool {
    let mut candidate_counts: BTreeMap<Term, usize> = BTreeMap::new();
    for node in &cluster.nodes {
        if node.is_up() && matches!(node.role, RoleView::Candidate { .. }) {
            *candidate_counts.entry(node.term).or_default() += 1;
        }
    }
    candidate_counts.values().any(|count| *count >= min_count)
}

/// True if a node's log contains a command.
pub(crate) fn has_command_in_log(node: &NodeView, command: &str) -> bool {
    find_command_indices(node, command).next().is_some()
}

/// Returns the indices of a command in a node's log. `set x 1` and `x=1` are the same command.
fn find_command_indices<'a>(node: &'a NodeView, command: &'a str) -> impl Iterator<Item = LogIndex> + 'a {
    // Key-value commands are compared after parsing, and all others byte by byte.
    // A typed `write x = 1` is recorded as `x=1`, but a quoted text keeps its spaces, so both match.
    let compact_command = compact_spaced_assignment(command);
    let store_command = compact_command.as_deref().unwrap_or(command);
    let parsed_command = KeyValueCommand::parse(store_command.as_bytes()).ok();
    let is_same_command = move |bytes: &[u8]| {
        let has_same_meaning = parsed_command
            .as_ref()
            .is_some_and(|expected| KeyValueCommand::parse(bytes).is_ok_and(|actual| actual == *expected));
        has_same_meaning || bytes == command.as_bytes()
    };

    node.log
        .iter()
        .filter(move |(_, entry)| {
            entry
                .payload
                .command()
                .is_some_and(|bytes| is_same_command(bytes))
        })
        .map(|(index, _)| index)
}
