//! Network shapes, which determine which servers can reach each other.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings, Span};

use super::arguments::{ParseContext, require_argument};

/// Loss rate of a flaky network, in parts per million.
const FLAKY_LOSS_PPM: u32 = 200_000;
/// Duplication rate of a flaky network, in parts per million.
const FLAKY_DUPLICATION_PPM: u32 = 50_000;
const FLAKY_MIN_LATENCY: Duration = Duration::from_millis(5);
const FLAKY_MAX_LATENCY: Duration = Duration::from_millis(80);

/// Parses a shape: `ring`, `star 3`, `bridge 3`, `one-way 3`, `minority 3` or `flaky`. The default
/// server is the selected one.
pub(super) fn parse_shape(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = require_argument(text)?;
    let (shape, server) = match text.split_once(' ') {
        Some((shape, server)) => (shape, Some(context.parse_node(server.trim())?)),
        None => (text, context.selected),
    };
    let ids: Vec<NodeId> = context.cluster.nodes.iter().map(|node| node.id).collect();

    let require_server = || server.ok_or_else(|| format!("Name a server, as in {shape} 3"));
    let require_cluster_size = |minimum: usize| {
        if ids.len() < minimum {
            return Err(format!(
                "A {shape} needs {minimum} servers, and there are {}",
                ids.len()
            ));
        }
        Ok(())
    };

    match shape {
        "ring" => {
            require_cluster_size(4)?;
            Ok(build_ring(&ids))
        }
        "star" => {
            require_cluster_size(3)?;
            Ok(build_star(&ids, require_server()?))
        }
        "bridge" => {
            require_cluster_size(3)?;
            Ok(build_bridge(&ids, require_server()?))
        }
        "one-way" => Ok(cut_outgoing_links(&ids, require_server()?)),
        "minority" => {
            require_cluster_size(3)?;
            Ok(build_minority_partition(&ids, require_server()?))
        }
        "flaky" => Ok(build_flaky_network(context.cluster.settings.link)),
        _ => Err(format!(
            "`{shape}` is not one of ring, star, bridge, one-way, minority, flaky"
        )),
    }
}

/// Returns the arguments of `shape` that produce `command` among these servers, e.g. `star S3`.
/// Returns `None` if the command cuts links in no known shape.
pub(super) fn find_shape_arguments(command: &Command, ids: &[NodeId]) -> Option<String> {
    for &id in ids {
        let candidates = [
            ("star", build_star(ids, id)),
            ("bridge", build_bridge(ids, id)),
            ("one-way", cut_outgoing_links(ids, id)),
        ];
        for (shape, candidate) in candidates {
            if candidate == *command {
                return Some(format!("{shape} {id}"));
            }
        }
    }

    if build_ring(ids) == *command {
        return Some("ring".to_owned());
    }
    None
}

/// Returns a command that cuts all links except those of `centre`.
fn build_star(ids: &[NodeId], centre: NodeId) -> Command {
    build_cut_links_command(ids, |from, to| from != centre && to != centre)
}

/// Returns a command that splits the other servers into two halves, which both reach `bridge`.
fn build_bridge(ids: &[NodeId], bridge: NodeId) -> Command {
    let others: BTreeSet<NodeId> = ids.iter().copied().filter(|id| *id != bridge).collect();
    let left_half: BTreeSet<NodeId> = others.iter().copied().take(others.len() / 2).collect();

    build_cut_links_command(ids, |from, to| {
        let touches_bridge = from == bridge || to == bridge;
        let crosses_halves = left_half.contains(&from) != left_half.contains(&to);
        crosses_halves && !touches_bridge
    })
}

/// Returns a command after which `sender` still receives messages, but reaches no other server.
fn cut_outgoing_links(ids: &[NodeId], sender: NodeId) -> Command {
    build_cut_links_command(ids, |from, _| from == sender)
}

/// Returns a command that cuts the links for which `is_cut` returns true, and restores all others.
fn build_cut_links_command(ids: &[NodeId], is_cut: impl Fn(NodeId, NodeId) -> bool) -> Command {
    let mut cut_links = Vec::new();
    for &from in ids {
        for &to in ids {
            if from != to && is_cut(from, to) {
                cut_links.push((from, to));
            }
        }
    }
    Command::CutOnly(cut_links)
}

/// Returns a command that cuts all links except those between neighbours in `ids`. The last server
/// is a neighbour of the first.
fn build_ring(ids: &[NodeId]) -> Command {
    let mut cut_links = Vec::new();
    for (from_index, &from) in ids.iter().enumerate() {
        for (to_index, &to) in ids.iter().enumerate() {
            let distance = from_index.abs_diff(to_index);
            let are_first_and_last = distance == ids.len() - 1;
            if distance > 1 && !are_first_and_last {
                cut_links.push((from, to));
            }
        }
    }
    Command::CutOnly(cut_links)
}

/// Returns a command that separates the largest possible minority, which includes `member`, from
/// the other servers. There must be at least three servers.
fn build_minority_partition(ids: &[NodeId], member: NodeId) -> Command {
    let minority_size = (ids.len() - 1) / 2;
    let others: Vec<NodeId> = ids.iter().copied().filter(|id| *id != member).collect();
    let (rest_of_minority, majority) = others.split_at(minority_size - 1);

    let mut minority = vec![member];
    minority.extend(rest_of_minority);
    Command::Partition(vec![minority, majority.to_vec()])
}

/// Returns a command that makes all links lose, duplicate and delay messages.
fn build_flaky_network(current_settings: LinkSettings) -> Command {
    let latency = Span::new(FLAKY_MIN_LATENCY, FLAKY_MAX_LATENCY).unwrap_or(current_settings.latency);
    Command::Link {
        from: None,
        to: None,
        settings: LinkSettings {
            loss_ppm: FLAKY_LOSS_PPM,
            duplication_ppm: FLAKY_DUPLICATION_PPM,
            latency,
            ..current_settings
        },
    }
}
