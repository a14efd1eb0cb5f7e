//! The situation of the cluster, in one sentence.

use std::collections::BTreeSet;

use super::content;
use super::prediction::Count;
use super::server::Standing;
use crate::playground::{NodeView, Snapshot, node_names};
use crate::types::NodeId;

/// Says who leads, whether that helps, and what waits because of it.
pub(crate) fn situation(snapshot: &Snapshot) -> String {
    if snapshot.nodes.iter().all(|node| node.unknown.role) {
        return String::new();
    }

    match snapshot.leaders()[..] {
        [] => without_leader(snapshot),
        [leader] => with_leader(leader, snapshot),
        ref leaders => with_leaders(leaders, snapshot),
    }
}

/// Counts the running voters with which a server can exchange messages, and the server itself.
fn reach(node: &NodeView, snapshot: &Snapshot) -> Count {
    let is_running = |node: &NodeView| node.is_up() && node.unreachable.is_none();
    let is_linked = |other: &&NodeView| {
        let ways = [(node.id, other.id), (other.id, node.id)];
        is_running(node) && is_running(other) && !ways.iter().any(|way| snapshot.cut.contains(way))
    };
    let linked: BTreeSet<NodeId> = snapshot
        .nodes
        .iter()
        .filter(is_linked)
        .map(|other| other.id)
        .collect();
    Count::of(&linked, node, snapshot)
}

/// Returns the last command of a leader's log, if the leader has not committed it.
fn waiting(leader: &NodeView) -> Option<String> {
    let last = leader.log.last_index();
    let entry = leader.log.entry(last).filter(|_| last > leader.commit)?;
    entry.payload.command().map(|_| content::entry(entry))
}

fn without_leader(snapshot: &Snapshot) -> String {
    let nodes = || snapshot.nodes.iter();
    let is_candidate = |node: &&NodeView| Standing::of(node, snapshot).is_active();
    let candidates: Vec<NodeId> = nodes().filter(is_candidate).map(|node| node.id).collect();

    let reason = match candidates[..] {
        _ if !nodes().any(NodeView::is_up) => "No server runs".to_owned(),
        _ if !nodes().any(|node| reach(node, snapshot).is_enough()) => {
            "No server reaches a majority, so none can win".to_owned()
        }
        [] => "The first timer to expire starts an election".to_owned(),
        [one] => format!("{one} asks for votes"),
        _ => format!("{} ask for votes", node_names(&candidates)),
    };
    format!("No leader. {reason}.")
}

fn with_leader(leader: &NodeView, snapshot: &Snapshot) -> String {
    let (id, term, reach) = (leader.id, leader.term, reach(leader, snapshot));
    let harm = waiting(leader).map_or_else(|| "it can't commit".to_owned(), |name| format!("{name} waits"));

    match Standing::of(leader, snapshot) {
        Standing::Frozen => format!("{id} leads term {term}, but it is frozen."),
        Standing::StaleLeader => {
            format!("No working leader. {id} does not know yet that term {term} is over.")
        }
        _ if !reach.is_enough() => {
            format!(
                "{id} leads term {term}, but reaches only {}, so {harm}.",
                reach.shares()
            )
        }
        _ if reach.has() < reach.voters() && !reach.is_joint() => {
            format!(
                "{id} leads term {term}. It reaches {}, which is a majority.",
                reach.shares()
            )
        }
        // A log says nothing about links, and nothing about a server that was killed.
        _ if leader.unknown.log || snapshot.is_observed => format!("{id} leads term {term}."),
        _ => format!("{id} leads term {term}, and reaches all voters."),
    }
}

fn with_leaders(leaders: &[&NodeView], snapshot: &Snapshot) -> String {
    let count = match leaders.len() {
        2 => "Two".to_owned(),
        3 => "Three".to_owned(),
        count => count.to_string(),
    };
    let (strong, weak): (Vec<&NodeView>, Vec<&NodeView>) = leaders
        .iter()
        .partition(|leader| reach(leader, snapshot).is_enough());
    let harm = weak.into_iter().find_map(waiting);
    let harm = harm.map(|name| format!(", so {name} waits")).unwrap_or_default();

    // The leaders are ordered by term, the highest first.
    let reason = match strong[..] {
        [] => format!("None reaches a majority{harm}"),
        [one] => format!("Only {} reaches a majority{harm}", one.id),
        [one, other, ..] if one.term == other.term => {
            format!("{} and {} both lead term {}", one.id, other.id, one.term)
        }
        [newest, other, ..] => format!("{} has not heard of term {} yet", other.id, newest.term),
    };
    format!("{count} leaders. {reason}.")
}
