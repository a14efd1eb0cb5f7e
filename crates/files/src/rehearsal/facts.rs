//! Tells an author the state of a cluster in a few words.

use raft_consensus::types::ProposalRefusal;
use raft_server::node::ClientAnswer;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{
    ClusterView, Condition as NodeCondition, NodeView, Record, RoleView, TraceEvent,
};

use super::RehearsalError;
use crate::language::condition::{Condition, Fact, has_entry};

/// Names the leaders, the candidates, the faults, and what is wrong with the logs.
pub(super) fn summary(cluster: &ClusterView, names: &ServerNames) -> String {
    let leaders = cluster.leaders();
    let mut facts: Vec<String> = leaders
        .iter()
        .map(|leader| format!("{} leads term {}", names.of(leader.id), leader.term))
        .collect();
    if facts.is_empty() {
        facts.push("no server leads".to_owned());
    }

    let running = || {
        cluster
            .nodes
            .iter()
            .filter(|node| node.condition != NodeCondition::Down)
    };
    let candidates = running().filter(|node| matches!(node.role, RoleView::Candidate { .. }));
    facts.extend(candidates.map(|node| format!("{} campaigns in term {}", names.of(node.id), node.term)));

    let mut pairs = running().zip(running().skip(1));
    if pairs.any(|(one, other)| one.log.last_position() != other.log.last_position()) {
        facts.push("logs differ".to_owned());
    }

    for (condition, word) in [(NodeCondition::Down, "down"), (NodeCondition::Frozen, "frozen")] {
        facts.extend(
            those(cluster, names, |node| node.condition == condition).map(|ids| format!("{ids} {word}")),
        );
    }
    if !cluster.cut.is_empty() {
        facts.push("links are cut".to_owned());
    }
    if !cluster.broken.is_empty() {
        facts.push("a guarantee is violated".to_owned());
    }
    facts.join(", ")
}

/// Explains why a condition is not met in a cluster.
pub fn why_unmet(
    condition: Option<&Condition>,
    cluster: &ClusterView,
    names: &ServerNames,
) -> RehearsalError {
    let servers = cluster.nodes.len() as u64;
    if let Some(problem) = condition.and_then(|condition| condition.impossible_with(&(servers..=servers))) {
        return RehearsalError::Unreadable(format!(
            "This can't happen: {}",
            names.replace_usual_names(&problem)
        ));
    }

    let mut parts = Vec::new();
    for fact in condition.into_iter().flat_map(Condition::facts) {
        let new = detail(fact, cluster, names).filter(|detail| !parts.contains(detail));
        parts.extend(new);
    }
    parts.push(summary(cluster, names));
    RehearsalError::Unmet {
        instead: parts.join(", "),
    }
}

/// Describes a server's refusal of a request, if a record has one.
pub(super) fn refusal_in(record: &Record) -> Option<String> {
    let TraceEvent::Answered { node, answer, .. } = &record.what else {
        return None;
    };
    Some(match answer {
        ClientAnswer::Refused(ProposalRefusal::NotLeader { .. }) => {
            format!("{node} refuses this, because it does not lead")
        }
        ClientAnswer::Refused(_) => format!("{node} refuses this for now"),
        ClientAnswer::ChangeRefused(reason) => format!("{node} refuses this: {reason}"),
        ClientAnswer::TransferRefused(reason) => format!("{node} refuses this: {reason}"),
        _ => return None,
    })
}

fn detail(fact: &Fact, cluster: &ClusterView, names: &ServerNames) -> Option<String> {
    Some(match fact {
        Fact::Entry(command, _) => match those(cluster, names, |node| has_entry(node, command)) {
            Some(holders) => format!("{command} is in the log of {holders}"),
            None => format!("{command} is in no log"),
        },
        Fact::Commit(_, id) => format!(
            "{} has committed up to {}",
            names.of(*id),
            cluster.node(*id)?.commit
        ),
        Fact::Value { key, node, .. } => {
            let mut contents = cluster.node(*node)?.contents.iter();
            let node = names.of(*node);
            match contents.find(|(known, _)| known == key) {
                Some((_, value)) => format!("{key} is {value} at {node}"),
                None => format!("{node} has no value of {key}"),
            }
        }
        Fact::ReachedAt(_, id) => format!("{} is in term {}", names.of(*id), cluster.node(*id)?.term),
        Fact::Reached(_) => format!(
            "the highest term is {}",
            cluster.nodes.iter().map(|node| node.term).max()?
        ),
        _ => return None,
    })
}

/// Names the servers that pass a test, or returns `None` if all fail it.
fn those(cluster: &ClusterView, names: &ServerNames, test: impl Fn(&NodeView) -> bool) -> Option<String> {
    let nodes = cluster.nodes.iter().filter(|node| test(node));
    let ids: Vec<String> = nodes.map(|node| names.of(node.id).to_string()).collect();
    (!ids.is_empty()).then(|| ids.join(" "))
}
