//! Watches whether a condition is met over time.

use std::time::Duration;

use super::command_kind::CommandKind;
use super::condition::{Claim, Condition, EntryPlace, Fact};
use crate::playground::{NodeView, Snapshot, TimedCommand};
use crate::types::{LogIndex, NodeId, Term, VirtualTime};

/// A condition, with the state that facts about durations need.
#[derive(Clone, Debug)]
pub struct Watch {
    condition: Condition,
    /// Time since when each fact is true without interruption.
    since: Vec<Option<VirtualTime>>,
    /// Leader of the highest term so far.
    leader: Option<(Term, NodeId)>,
}

impl Watch {
    /// Creates a watch without previous observations.
    pub fn new(condition: Condition) -> Self {
        let since = vec![None; condition.facts().count()];
        Self {
            condition,
            since,
            leader: None,
        }
    }

    /// Returns the condition.
    pub fn condition(&self) -> &Condition {
        &self.condition
    }

    /// Sets the leader, which can already be stopped when the watch begins.
    #[must_use]
    pub(super) fn led_by(self, leader: Option<(Term, NodeId)>) -> Self {
        Self { leader, ..self }
    }

    /// Returns whether the condition is met now. `commands` are those since the watch began. A fact
    /// with a duration must be true at each call.
    pub fn is_met(&mut self, snapshot: &Snapshot, commands: &[TimedCommand]) -> bool {
        self.leader = latest_leader(snapshot).max(self.leader);
        let leader = self.leader.map(|(_, id)| id);
        let mut since = self.since.iter_mut();
        let mut is_true = |claim: &Claim| {
            let holds = match &claim.fact {
                Fact::LeaderIs(condition) => {
                    leader.is_some_and(|id| holds(&Fact::Is(id, *condition), snapshot, commands))
                }
                fact => holds(fact, snapshot, commands),
            };
            let since = since.next().expect("there is a time for each fact");
            let begun = if holds {
                Some(*since.get_or_insert(snapshot.now))
            } else {
                *since = None;
                None
            };
            let lasting = if let Fact::NoLeader { lasting, .. } = &claim.fact {
                *lasting
            } else {
                Duration::ZERO
            };
            begun.is_some_and(|begun| snapshot.now.since(begun) >= lasting) != claim.is_negated
        };
        // Every fact is checked each time, because some depend on how long they have been true.
        let mut is_met = false;
        for alternative in self.condition.alternatives() {
            let open = alternative.iter().filter(|claim| !is_true(claim)).count();
            is_met |= open == 0;
        }
        is_met
    }
}

/// Returns the leader of the highest term.
pub(super) fn latest_leader(snapshot: &Snapshot) -> Option<(Term, NodeId)> {
    let leaders = snapshot.leaders();
    leaders.first().map(|leader| (leader.term, leader.id))
}

fn holds(fact: &Fact, snapshot: &Snapshot, commands: &[TimedCommand]) -> bool {
    let leaders = || snapshot.leaders();
    match fact {
        Fact::Violation(property) => snapshot.broken.contains(&property.name()),
        Fact::Sound => snapshot.broken.is_empty(),
        Fact::ALeader => !leaders().is_empty(),
        Fact::Leaders(count) => leaders().len() == *count,
        Fact::NoLeader { up, .. } => leaders().is_empty() && up.is_none_or(|up| are_up(snapshot, up)),
        Fact::Leads(id, term) => leaders()
            .iter()
            .any(|leader| leader.id == *id && term.is_none_or(|term| leader.term == term)),
        Fact::Reached(term) => snapshot.nodes.iter().any(|node| node.term >= *term),
        Fact::Entry(command, EntryPlace::Committed) => {
            let is_committed = |node: &NodeView| indices(node, command).any(|index| index <= node.commit);
            snapshot.nodes.iter().any(is_committed)
        }
        Fact::Entry(command, EntryPlace::At(id)) => {
            of(snapshot, *id).is_some_and(|node| indices(node, command).next().is_some())
        }
        Fact::Entry(command, EntryPlace::Nowhere) => {
            let lacks = |node: &NodeView| indices(node, command).next().is_none();
            snapshot.nodes.iter().all(lacks)
        }
        Fact::Commit(index, id) => {
            of(snapshot, *id).is_some_and(|node| node.is_up() && node.commit >= *index)
        }
        Fact::Value { key, value, node } => of(snapshot, *node).is_some_and(|node| {
            let mut contents = node.contents.iter();
            contents.any(|(known, held)| (known, held) == (key, value))
        }),
        Fact::AllUp => snapshot.nodes.iter().all(NodeView::is_up),
        Fact::Is(id, condition) => of(snapshot, *id).is_some_and(|node| node.condition == *condition),
        // `is_met` replaces this fact with one about the leader's ID.
        Fact::LeaderIs(_) => false,
        Fact::Snapshot(id) => of(snapshot, *id).is_some_and(|node| node.snapshot.is_some()),
        Fact::Voters(voters) => snapshot
            .configuration()
            .is_some_and(|known| known.voters == *voters && known.outgoing.is_none()),
        Fact::You(deed) => commands
            .iter()
            .any(|timed| CommandKind::of(&timed.command) == *deed),
    }
}

fn are_up(snapshot: &Snapshot, (up, of): (usize, usize)) -> bool {
    let is_up = |node: &&NodeView| node.is_up();
    snapshot.nodes.len() == of && snapshot.nodes.iter().filter(is_up).count() >= up
}

fn of(snapshot: &Snapshot, id: NodeId) -> Option<&NodeView> {
    snapshot.node(id)
}

/// Returns the indices of a command in a node's log.
fn indices<'a>(node: &'a NodeView, command: &'a str) -> impl Iterator<Item = LogIndex> + 'a {
    let entries = node.log.iter();
    let is_it = |carried: &[u8]| carried == command.as_bytes();
    entries
        .filter(move |(_, entry)| entry.payload.command().is_some_and(|carried| is_it(carried)))
        .map(|(index, _)| index)
}
