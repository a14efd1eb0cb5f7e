//! Remarks on the effects of a move that are easy to miss.

use super::game::{Move, Turn};
use super::tools::timers_stand_still;
use crate::consensus::Rule;
use crate::playground::{NodeView, RoleView, Snapshot};
use crate::state::course::Tool;
use crate::types::NodeId;

/// Compares the cluster before a move and after its turn.
pub(super) fn on(Move { tool, id }: Move, before: &Snapshot, turn: &Turn) -> Option<String> {
    let after = &turn.seen;
    if turn.is_paused && !after.messages.is_empty() {
        return Some(
            "Time stands still. Messages arrive after your next move, unless it cuts their link.".to_owned(),
        );
    }

    let node = after.node(id)?;
    let earlier = before.node(id)?;
    let own = match (tool, &node.role) {
        (Tool::Timer, RoleView::Candidate { granted, .. }) => {
            let voters = &node.log.configuration().voters;
            let is_missing = |other: &&NodeView| {
                other.id != id && voters.contains(&other.id) && !granted.contains(&other.id)
            };
            let reasons: Vec<String> = after
                .nodes
                .iter()
                .filter(is_missing)
                .map(|voter| no_vote(voter, node, after))
                .collect();
            Some(format!("{id} has too few votes: {}.", reasons.join(", and ")))
        }
        (Tool::Timer, RoleView::Leader { .. }) => Some(format!("{id} has won term {}.", node.term)),
        (Tool::Write, _) if node.commit < node.log.last_index() => Some(format!(
            "The write waits, because no majority has taken it from {id}."
        )),
        (Tool::CutOff, _) => reconnected(before, after)
            .map(|other| format!("Only one server is cut off at a time, so {other} is back.")),
        (Tool::CutPower, _) if earlier.writes.is_empty() => {
            Some(format!("{id} had already saved everything."))
        }
        (Tool::CutPower, _) => Some(format!("{id} has lost what it was still saving.")),
        (Tool::Crash | Tool::Restart | Tool::Repair, _)
            if after.leaders().is_empty() && timers_stand_still(after) =>
        {
            Some("No server leads. In this level, no timer runs out by itself.".to_owned())
        }
        (Tool::Write, _) => return None,
        _ => None,
    };
    own.or_else(|| new_leader(before, after))
        .or_else(|| caught_up(before, after).map(|id| format!("{id} has received entries that it lacked.")))
}

/// Explains why a lost election has left the cluster without its leader.
pub(super) fn disturbance(Move { tool, id }: Move, before: &Snapshot, after: &Snapshot) -> Option<String> {
    let leader = before.leaders().first()?.id;
    (tool == Tool::Timer && after.leaders().is_empty())
        .then(|| format!("{id} has lost, though its higher term made {leader} give way."))
}

fn no_vote(voter: &NodeView, candidate: &NodeView, snapshot: &Snapshot) -> String {
    let id = voter.id;
    let rules = snapshot.settings.rules;
    let is_ahead = voter.log.last_position() > candidate.log.last_position();
    match voter.vote {
        _ if !voter.is_up() => format!("{id} is down"),
        _ if snapshot.cut.contains(&(candidate.id, id)) => format!("{id} is out of reach"),
        _ if voter.term < candidate.term => format!("{id} is still in term {}", voter.term),
        Some(other) if other != candidate.id && rules.keeps(Rule::OneVotePerTerm) => {
            format!("{id} has voted for {other}")
        }
        _ if is_ahead && rules.keeps(Rule::UpToDateCheck) => format!("{id} has a more up-to-date log"),
        _ => format!("{id} has not voted for it"),
    }
}

/// Returns the server that was alone, and no longer is.
fn reconnected(before: &Snapshot, after: &Snapshot) -> Option<NodeId> {
    let alone = before
        .partition
        .iter()
        .find(|group| group.len() == 1 && !after.partition.contains(group))?;
    alone.first().copied()
}

fn new_leader(before: &Snapshot, after: &Snapshot) -> Option<String> {
    let leader = *after.leaders().first()?;
    let is_new = before.leaders().iter().all(|old| old.id != leader.id);
    is_new.then(|| format!("{} has won term {}.", leader.id, leader.term))
}

/// Returns a follower whose log has grown.
fn caught_up(before: &Snapshot, after: &Snapshot) -> Option<NodeId> {
    let (node, _) = after.nodes.iter().zip(&before.nodes).find(|(node, earlier)| {
        matches!(node.role, RoleView::Follower { leader: Some(_) })
            && node.log.last_position() > earlier.log.last_position()
    })?;
    Some(node.id)
}
