//! Watches whether a condition is met over time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term, VirtualTime};
use raft_server::machine::KeyValueCommand;
use raft_simulator::playground::{ClusterView, NodeView, RoleView, TimedCommand};

use super::parse::index_in;
use super::predicate::{ClusterPredicate, StateAtWaitStart};
use super::{Claim, ClaimTense, Condition, ConditionClaim, ConditionTiming, EntryPlace, Fact};
use crate::language::command_kind::CommandKind;

/// A condition, with the state that facts about durations need.
#[derive(Clone, Debug)]
pub struct Watch {
    condition: Condition,
    /// One for each claim.
    histories: Vec<ConditionClaimHistory>,
    /// The cluster at the first check.
    before: Option<StateAtWaitStart>,
    /// Leader of the highest term so far.
    leader: Option<(Term, NodeId)>,
    timing_state: ConditionTimingState,
}

/// The past of a claim.
#[derive(Clone, Copy, Debug, Default)]
struct ConditionClaimHistory {
    /// Since when it holds without interruption.
    since: Option<VirtualTime>,
    was_true: bool,
    /// True if it is a claim such as `entry 3 committed`, and a log has had the command `3`.
    names_command: bool,
}

impl ConditionClaimHistory {
    /// Notes whether a claim holds now. Returns whether it is true in its tense, if it must hold for the time
    /// `lasting`.
    fn note(&mut self, holds: bool, now: VirtualTime, lasting: Duration, tense: ClaimTense) -> bool {
        self.since = holds.then(|| self.since.unwrap_or(now));
        let is_true = self.since.is_some_and(|since| now.since(since) >= lasting);
        let was_true = self.was_true;
        self.was_true |= is_true;

        match tense {
            ClaimTense::Now => is_true,
            ClaimTense::FirstTime => is_true && !was_true,
            ClaimTense::Earlier => is_true || was_true,
        }
    }
}

/// What the [`ConditionTiming`] of a condition needs to remember.
#[derive(Clone, Debug, Default)]
struct ConditionTimingState {
    /// Since when all facts together are true.
    met_since: Option<VirtualTime>,
    /// The candidates of each term after that of the latest leader.
    candidates: BTreeMap<Term, BTreeSet<NodeId>>,
    /// True if that leader still led at the last call.
    has_led: bool,
}

impl Watch {
    /// Creates a watch without previous observations.
    pub fn new(condition: Condition) -> Self {
        let claims = condition.facts().count() + condition.predicates().count();
        Self {
            condition,
            histories: vec![ConditionClaimHistory::default(); claims],
            before: None,
            leader: None,
            timing_state: ConditionTimingState::default(),
        }
    }

    /// Returns the condition.
    pub fn condition(&self) -> &Condition {
        &self.condition
    }

    /// Sets the leader, which can already be stopped when the watch begins.
    #[must_use]
    pub(crate) fn led_by(self, leader: Option<(Term, NodeId)>) -> Self {
        Self { leader, ..self }
    }

    /// Returns whether the condition is met now. `commands` are those since the watch began. A fact
    /// with a duration must be true at each call.
    pub fn is_met(&mut self, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
        self.leader = latest_leader(cluster).max(self.leader);
        let context = ConditionEvalContext {
            cluster,
            commands,
            before: self.before.get_or_insert_with(|| StateAtWaitStart::of(cluster)),
            leader: self.leader.map(|(_, id)| id),
        };

        // Every claim is checked each time, because some depend on how long they have been true.
        let mut histories = self.histories.iter_mut();
        let mut is_met = false;
        for (facts, signs) in self.condition.alternatives.iter().zip(&self.condition.signs) {
            let mut are_true = true;
            for (claim, history) in facts.iter().zip(&mut histories) {
                are_true &= context.has_fact(claim, history);
            }
            for (claim, history) in signs.iter().zip(&mut histories) {
                are_true &= context.has_sign(claim, history);
            }
            is_met |= are_true;
        }

        self.timing_state.met_since = is_met.then(|| self.timing_state.met_since.unwrap_or(cluster.now));
        match self.condition.timing {
            None => is_met,
            Some(ConditionTiming::Lasting(time)) => self
                .timing_state
                .met_since
                .is_some_and(|begun| cluster.now.since(begun) >= time),
            Some(ConditionTiming::DeposedBy(id)) => {
                let deposer = self.note_deposer(cluster);
                is_met && deposer == Some(id)
            }
        }
    }

    /// If the leader has just stepped down, returns the only server that has campaigned in its new term.
    fn note_deposer(&mut self, cluster: &ClusterView) -> Option<NodeId> {
        for node in &cluster.nodes {
            if matches!(node.role, RoleView::Candidate { .. }) {
                self.timing_state
                    .candidates
                    .entry(node.term)
                    .or_default()
                    .insert(node.id);
            }
        }

        let (led, id) = self.leader?;
        self.timing_state.candidates = self.timing_state.candidates.split_off(&led.next());
        let has_led = std::mem::replace(
            &mut self.timing_state.has_led,
            latest_leader(cluster) == self.leader,
        );

        let candidates = self.timing_state.candidates.get(&cluster.node(id)?.term)?;
        candidates
            .first()
            .copied()
            .filter(|_| has_led && candidates.len() == 1)
    }
}

/// All that a claim can be about.
struct ConditionEvalContext<'a> {
    cluster: &'a ClusterView,
    commands: &'a [TimedCommand],
    before: &'a StateAtWaitStart,
    /// Leader of the highest term so far.
    leader: Option<NodeId>,
}

impl ConditionEvalContext<'_> {
    fn has_fact(&self, claim: &Claim, history: &mut ConditionClaimHistory) -> bool {
        let fact = claim.fact.plain();
        let by_index = self.index_meant(fact, history);
        let is_true = |fact: &Fact| holds(fact, self.cluster, self.commands);
        let holds = match (fact, by_index) {
            (_, Some(predicate)) => predicate.shows(self.cluster, self.before),
            (Fact::LeaderIs(condition), None) => {
                self.leader.is_some_and(|id| is_true(&Fact::Is(id, *condition)))
            }
            (fact, None) => is_true(fact),
        };

        let lasting = match fact {
            Fact::NoLeader { lasting, .. } => *lasting,
            _ => Duration::ZERO,
        };
        let tense = match claim.fact {
            Fact::FirstTime(_) => ClaimTense::FirstTime,
            Fact::Earlier(_) => ClaimTense::Earlier,
            _ => ClaimTense::Now,
        };
        history.note(holds, self.cluster.now, lasting, tense) != claim.is_negated
    }

    /// Returns the meaning of a fact such as `entry 3 committed`, if its number is an index.
    ///
    /// Released files mean the command `3` by it, or the index. Only that very command decides, and it
    /// decides for good: other writes can replace its entry, or move it into a snapshot.
    fn index_meant(&self, fact: &Fact, history: &mut ConditionClaimHistory) -> Option<ClusterPredicate> {
        let (Fact::Entry(command, _), Some(predicate)) = (fact, index_in(fact)) else {
            return None;
        };

        if !history.names_command {
            history.names_command = self.cluster.nodes.iter().any(|node| has_entry(node, command));
        }
        (!history.names_command).then_some(predicate)
    }

    fn has_sign(&self, claim: &ConditionClaim, history: &mut ConditionClaimHistory) -> bool {
        let holds = claim.predicate.shows(self.cluster, self.before);
        history.note(holds, self.cluster.now, Duration::ZERO, claim.tense) != claim.is_negated
    }
}

/// Returns the leader of the highest term.
pub(crate) fn latest_leader(cluster: &ClusterView) -> Option<(Term, NodeId)> {
    let leaders = cluster.leaders();
    leaders.first().map(|leader| (leader.term, leader.id))
}

fn holds(fact: &Fact, cluster: &ClusterView, commands: &[TimedCommand]) -> bool {
    let leaders = || cluster.leaders();
    match fact {
        Fact::Violation(property) => cluster.broken.contains(&property.name()),
        Fact::Sound => cluster.broken.is_empty(),
        Fact::ALeader => !leaders().is_empty(),
        Fact::Leaders(count) => leaders().len() == *count,
        Fact::NoLeader { up, .. } => leaders().is_empty() && up.is_none_or(|up| are_up(cluster, up)),
        Fact::Leads(id, term) => leaders()
            .iter()
            .any(|leader| leader.id == *id && term.is_none_or(|term| leader.term == term)),
        Fact::Reached(term) => cluster.nodes.iter().any(|node| node.term >= *term),
        Fact::Entry(command, EntryPlace::Committed) => {
            let is_committed = |node: &NodeView| indices(node, command).any(|index| index <= node.commit);
            cluster.nodes.iter().any(is_committed)
        }
        Fact::Entry(command, EntryPlace::At(id)) => {
            of(cluster, *id).is_some_and(|node| has_entry(node, command))
        }
        Fact::Entry(command, EntryPlace::Nowhere) => {
            !cluster.nodes.iter().any(|node| has_entry(node, command))
        }
        Fact::Commit(index, id) => of(cluster, *id).is_some_and(|node| node.is_up() && node.commit >= *index),
        Fact::Value { key, value, node } => of(cluster, *node).is_some_and(|node| {
            let mut contents = node.contents.iter();
            contents.any(|(known, held)| (known, held) == (key, value))
        }),
        Fact::Time(time) => cluster.now.since(VirtualTime::default()) >= *time,
        Fact::AllUp => cluster.nodes.iter().all(NodeView::is_up),
        Fact::Is(id, condition) => of(cluster, *id).is_some_and(|node| node.condition == *condition),
        // These need the past, so a `ConditionEvalContext` handles them.
        Fact::LeaderIs(_) | Fact::FirstTime(_) | Fact::Earlier(_) => false,
        Fact::ReachedAt(term, id) => of(cluster, *id).is_some_and(|node| node.term >= *term),
        Fact::LeaderBefore(term) => leaders().iter().any(|leader| leader.term < *term),
        Fact::Candidates(count) => {
            let is_candidate =
                |node: &&NodeView| node.is_up() && matches!(node.role, RoleView::Candidate { .. });
            let terms: Vec<Term> = cluster
                .nodes
                .iter()
                .filter(is_candidate)
                .map(|node| node.term)
                .collect();
            terms
                .iter()
                .any(|term| terms.iter().filter(|other| *other == term).count() >= *count)
        }
        Fact::Snapshot(id) => of(cluster, *id).is_some_and(|node| node.snapshot.is_some()),
        Fact::Voters(voters) => cluster
            .configuration()
            .is_some_and(|known| known.voters == *voters && known.outgoing.is_none()),
        Fact::You(deed) => commands
            .iter()
            .any(|timed| CommandKind::of(&timed.command) == *deed),
    }
}

fn are_up(cluster: &ClusterView, (up, of): (usize, usize)) -> bool {
    let is_up = |node: &&NodeView| node.is_up();
    cluster.nodes.len() == of && cluster.nodes.iter().filter(is_up).count() >= up
}

fn of(cluster: &ClusterView, id: NodeId) -> Option<&NodeView> {
    cluster.node(id)
}

/// True if a node's log contains a command.
pub(crate) fn has_entry(node: &NodeView, command: &str) -> bool {
    indices(node, command).next().is_some()
}

/// Returns the indices of a command in a node's log. `set x 1` and `x=1` are the same command.
fn indices<'a>(node: &'a NodeView, command: &'a str) -> impl Iterator<Item = LogIndex> + 'a {
    let entries = node.log.iter();
    let meaning = KeyValueCommand::parse(command.as_bytes()).ok();
    let is_it = move |carried: &[u8]| match &meaning {
        Some(meaning) => KeyValueCommand::parse(carried).is_ok_and(|carried| carried == *meaning),
        None => carried == command.as_bytes(),
    };
    entries
        .filter(move |(_, entry)| entry.payload.command().is_some_and(|carried| is_it(carried)))
        .map(|(index, _)| index)
}
