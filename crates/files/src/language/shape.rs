//! Network shapes, which determine which servers can reach each other.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings, Span};

use super::arguments::{ParseContext, required};

/// Loss rate of a flaky network, in parts per million.
const FLAKY_LOSS_PPM: u32 = 200_000;
/// Duplication rate of a flaky network, in parts per million.
const FLAKY_DUPLICATION_PPM: u32 = 50_000;

/// Parses a shape: `ring`, `star 3`, `bridge 3`, `one-way 3`, `minority 3` or `flaky`. The default
/// server is the selected one.
pub(super) fn shape(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let text = required(text)?;
    let (form, node) = text
        .split_once(' ')
        .map_or((text, None), |(form, node)| (form, Some(node)));
    let named = node.map(|node| context.node(node.trim())).transpose()?;
    let ids: Vec<NodeId> = context.cluster.nodes.iter().map(|node| node.id).collect();
    let node = || {
        named
            .or(context.selected)
            .ok_or_else(|| format!("Name a server, as in {form} 3"))
    };
    let needs = |count: usize| {
        if ids.len() < count {
            Err(format!(
                "A {form} needs {count} servers, and there are {}",
                ids.len()
            ))
        } else {
            Ok(())
        }
    };
    let command = match form {
        "ring" => {
            needs(4)?;
            Command::CutOnly(ring(&ids))
        }
        "star" => {
            needs(3)?;
            star(&ids, node()?)
        }
        "bridge" => {
            needs(3)?;
            bridge(&ids, node()?)
        }
        "one-way" => one_way(&ids, node()?),
        "minority" => {
            needs(3)?;
            minority(&ids, node()?)
        }
        "flaky" => Command::Link {
            from: None,
            to: None,
            settings: LinkSettings {
                loss_ppm: FLAKY_LOSS_PPM,
                duplication_ppm: FLAKY_DUPLICATION_PPM,
                latency: Span::new(Duration::from_millis(5), Duration::from_millis(80))
                    .unwrap_or(context.cluster.settings.link.latency),
                ..context.cluster.settings.link
            },
        },
        _ => {
            return Err(format!(
                "`{form}` is not one of ring, star, bridge, one-way, minority, flaky"
            ));
        }
    };
    Ok(command)
}

/// Returns the arguments of `shape` that mean this command among these servers.
pub(super) fn form_of(command: &Command, ids: &[NodeId]) -> Option<String> {
    let around = ids.iter().flat_map(|&id| {
        [
            ("star", star(ids, id)),
            ("bridge", bridge(ids, id)),
            ("one-way", one_way(ids, id)),
        ]
        .map(|(form, meant)| (format!("{form} {id}"), meant))
    });
    let mut forms = around.chain([("ring".to_owned(), Command::CutOnly(ring(ids)))]);
    forms.find(|(_, meant)| meant == command).map(|(form, _)| form)
}

fn star(ids: &[NodeId], centre: NodeId) -> Command {
    cut(ids, |from, to| from != centre && to != centre)
}

fn bridge(ids: &[NodeId], bridge: NodeId) -> Command {
    let shore: BTreeSet<NodeId> = ids.iter().copied().filter(|id| *id != bridge).collect();
    let left: BTreeSet<NodeId> = shore.iter().copied().take(shore.len() / 2).collect();
    cut(ids, |from, to| {
        from != bridge && to != bridge && left.contains(&from) != left.contains(&to)
    })
}

fn one_way(ids: &[NodeId], mute: NodeId) -> Command {
    cut(ids, |from, _| from == mute)
}

/// Returns a command that cuts the links for which `is_cut` returns true, and restores all others.
fn cut(ids: &[NodeId], is_cut: impl Fn(NodeId, NodeId) -> bool) -> Command {
    let pairs = ids.iter().flat_map(|&from| ids.iter().map(move |&to| (from, to)));
    Command::CutOnly(
        pairs
            .filter(|&(from, to)| from != to && is_cut(from, to))
            .collect(),
    )
}

/// Returns all links except those between neighbours. The last server is a neighbour of the first.
fn ring(ids: &[NodeId]) -> Vec<(NodeId, NodeId)> {
    let count = ids.len();
    let apart = |one: usize, other: usize| {
        let steps = one.abs_diff(other);
        steps > 1 && steps < count - 1
    };
    let pairs = (0..count).flat_map(|one| (0..count).map(move |other| (one, other)));
    pairs
        .filter(|&(one, other)| apart(one, other))
        .map(|(one, other)| (ids[one], ids[other]))
        .collect()
}

/// Separates a minority that contains `node` from the rest.
fn minority(ids: &[NodeId], node: NodeId) -> Command {
    let others: Vec<NodeId> = ids.iter().copied().filter(|id| *id != node).collect();
    let (few, most) = others.split_at((ids.len() - 1) / 2 - 1);
    let few = std::iter::once(node).chain(few.iter().copied()).collect();
    Command::Partition(vec![few, most.to_vec()])
}
