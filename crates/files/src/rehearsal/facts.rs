//! Short descriptions of a cluster's state, for the authors of lectures and scripts.

use raft_consensus::types::ProposalRefusal;
use raft_server::node::ClientAnswer;
use raft_simulator::playground::{
    ClusterView, Condition as NodeCondition, NodeView, Record, RoleView, ServerNames, TraceEvent,
};

use super::RehearsalError;
use crate::language::condition::{Condition, Fact, has_command_in_log};

/// Lists the leaders, the candidates, differences between logs, and faults.
///
/// Returns e.g. `S1 leads term 2, logs differ, S4 S5 down`.
pub(super) fn summarize_cluster(cluster: &ClusterView, names: &ServerNames) -> String {
    let mut clauses = Vec::new();

    let leaders = cluster.leaders();
    if leaders.is_empty() {
        clauses.push("no server leads".to_owned());
    }
    for leader in leaders {
        clauses.push(format!("{} leads term {}", names.of(leader.id), leader.term));
    }

    let running_nodes = || {
        cluster
            .nodes
            .iter()
            .filter(|node| node.condition != NodeCondition::Down)
    };
    for node in running_nodes() {
        if matches!(node.role, RoleView::Candidate { .. }) {
            clauses.push(format!("{} campaigns in term {}", names.of(node.id), node.term));
        }
    }

    let mut adjacent_nodes = running_nodes().zip(running_nodes().skip(1));
    let logs_differ =
        adjacent_nodes.any(|(node, next_node)| node.log.last_position() != next_node.log.last_position());
    if logs_differ {
        clauses.push("logs differ".to_owned());
    }

    for (condition, adjective) in [(NodeCondition::Down, "down"), (NodeCondition::Frozen, "frozen")] {
        if let Some(servers) = format_matching_servers(cluster, names, |node| node.condition == condition) {
            clauses.push(format!("{servers} {adjective}"));
        }
    }
    if !cluster.cut.is_empty() {
        clauses.push("links are cut".to_owned());
    }
    if !cluster.broken.is_empty() {
        clauses.push("a guarantee is violated".to_owned());
    }

    clauses.join(", ")
}

/// Builds the error for a wait that did not reach its condition. The error says that the condition
/// is impossible, or describes the actual state, e.g. `x=1 is in no log, no server leads`.
pub fn explain_unmet_condition(
    condition: Option<&Condition>,
    cluster: &ClusterView,
    names: &ServerNames,
) -> RehearsalError {
    // Some conditions can never hold in a cluster of this size.
    let server_count = cluster.nodes.len() as u64;
    if let Some(condition) = condition
        && let Some(reason) = condition.impossible_with(&(server_count..=server_count))
    {
        let reason = names.replace_usual_names(&reason);
        return RehearsalError::Unreadable(format!("This can't happen: {reason}"));
    }

    let instead = match condition {
        Some(condition) => describe_actual_state(condition, cluster, names),
        None => summarize_cluster(cluster, names),
    };
    RehearsalError::Unmet { instead }
}

/// Describes a cluster that does not meet `condition`, beginning with the parts of the state that
/// the condition is about. Returns e.g. `x=1 is in no log, no server leads`.
pub fn describe_actual_state(condition: &Condition, cluster: &ClusterView, names: &ServerNames) -> String {
    let mut clauses = Vec::new();
    for fact in condition.facts() {
        if let Some(clause) = describe_state_relevant_to(fact, cluster, names)
            && !clauses.contains(&clause)
        {
            clauses.push(clause);
        }
    }

    clauses.push(summarize_cluster(cluster, names));
    clauses.join(", ")
}

/// Returns e.g. `S2 refuses this, because it does not lead`, or `None` if the record is not a
/// server's refusal of a request.
pub(super) fn describe_refusal(record: &Record) -> Option<String> {
    let TraceEvent::Answered { node, answer, .. } = &record.what else {
        return None;
    };

    let message = match answer {
        ClientAnswer::Refused(ProposalRefusal::NotLeader { .. }) => {
            format!("{node} refuses this, because it does not lead")
        }
        ClientAnswer::Refused(_) => format!("{node} refuses this for now"),
        ClientAnswer::ChangeRefused(reason) => format!("{node} refuses this: {reason}"),
        ClientAnswer::TransferRefused(reason) => format!("{node} refuses this: {reason}"),
        _ => return None,
    };
    Some(message)
}

/// Describes the actual value of whatever `fact` tests, e.g. `x=1 is in the log of S1 S2` or
/// `S3 is in term 2`. Returns `None` for other kinds of fact, or if the server doesn't exist.
fn describe_state_relevant_to(fact: &Fact, cluster: &ClusterView, names: &ServerNames) -> Option<String> {
    let description = match fact {
        Fact::Entry(command, _) => {
            match format_matching_servers(cluster, names, |node| has_command_in_log(node, command)) {
                Some(servers) => format!("{command} is in the log of {servers}"),
                None => format!("{command} is in no log"),
            }
        }
        Fact::Commit(_, id) => {
            let commit_index = cluster.node(*id)?.commit;
            format!("{} has committed up to {commit_index}", names.of(*id))
        }
        Fact::Value { key, node: id, .. } => {
            let contents = &cluster.node(*id)?.contents;
            let server = names.of(*id);
            match contents.iter().find(|(stored_key, _)| stored_key == key) {
                Some((_, value)) => format!("{key} is {value} at {server}"),
                None => format!("{server} has no value of {key}"),
            }
        }
        // The summary names leaders, candidates and stopped servers.
        Fact::Leads(id, _) => {
            let node = cluster.node(*id)?;
            if !node.is_up() || !matches!(node.role, RoleView::Follower { .. }) {
                return None;
            }
            format!("{} is a follower in term {}", names.of(*id), node.term)
        }
        Fact::ReachedAt(_, id) => {
            let term = cluster.node(*id)?.term;
            format!("{} is in term {term}", names.of(*id))
        }
        Fact::Reached(_) => {
            let highest_term = cluster.nodes.iter().map(|node| node.term).max()?;
            format!("the highest term is {highest_term}")
        }
        _ => return None,
    };
    Some(description)
}

/// Returns the names of the servers that satisfy `predicate`, e.g. `S1 S3`, or `None` if none does.
fn format_matching_servers(
    cluster: &ClusterView,
    names: &ServerNames,
    predicate: impl Fn(&NodeView) -> bool,
) -> Option<String> {
    let matching_nodes = cluster.nodes.iter().filter(|node| predicate(node));
    let server_names: Vec<String> = matching_nodes.map(|node| names.of(node.id).to_string()).collect();

    if server_names.is_empty() {
        return None;
    }
    Some(server_names.join(" "))
}
