//! Network commands: cutting and restoring links, latency and loss.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings};

use super::arguments::{LinkDirections, LinkEndpoints, ParseContext, required};
use super::faults::remedies;

pub(super) fn cut(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let LinkEndpoints { from, to, directions } = required(text).and_then(|text| context.link(text))?;
    Ok(match directions {
        LinkDirections::One => Command::CutOneWay { from, to },
        LinkDirections::Both => Command::Cut { from, to },
    })
}

pub(super) fn mend(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let LinkEndpoints { from, to, directions } = required(text).and_then(|text| context.link(text))?;
    Ok(match directions {
        LinkDirections::One => Command::MendOneWay { from, to },
        LinkDirections::Both => Command::Mend { from, to },
    })
}

/// Isolates a server from all others: the named one, or else the selected one.
pub(super) fn isolate(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let id = context.node_or_selected(text)?;
    let ids = context.cluster.nodes.iter().map(|node| node.id);
    let others: Vec<NodeId> = ids.filter(|other| *other != id).collect();
    if others.is_empty() {
        return Err(format!("{} is the only server", context.name(id)));
    }
    Ok(Command::Partition(vec![vec![id], others]))
}

/// Restores all links, or those of one server. `all` ends every fault.
pub(super) fn heal(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    match text {
        "" => Ok(vec![Command::Heal]),
        "all" => Ok(remedies(context.cluster, context.disks)),
        server => reconnect(context.node(server)?, context),
    }
}

/// Restores the links of one server. In a partition, the server moves to the largest group.
fn reconnect(id: NodeId, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    let cluster_view = context.cluster;
    let links = cluster_view.cut.iter().copied();
    let (own, others): (Vec<_>, Vec<_>) = links.partition(|(from, to)| *from == id || *to == id);
    if own.is_empty() {
        return Err(format!("No link of {} is cut", context.name(id)));
    }
    if others.is_empty() {
        return Ok(vec![Command::Heal]);
    }

    let without_it = |group: &BTreeSet<NodeId>| group.iter().copied().filter(|other| *other != id).collect();
    let mut groups: Vec<Vec<NodeId>> = cluster_view.partition.iter().map(without_it).collect();
    groups.retain(|group| !group.is_empty());
    if groups.len() < 2 {
        return Ok(vec![Command::CutOnly(others.into_iter().collect())]);
    }

    let home = cluster_view.partition.iter().find(|group| group.contains(&id));
    let is_home = |group: &[NodeId]| home.is_some_and(|home| home.contains(&group[0]));
    let size = |group: &Vec<NodeId>| group.len() + usize::from(is_home(group));
    let largest = groups.iter_mut().max_by_key(|group| size(group));
    let largest = largest.expect("there are at least two groups");
    if is_home(largest) {
        return Err(format!(
            "{} is in the largest group already. `heal` ends the partition",
            context.name(id)
        ));
    }
    largest.push(id);
    Ok(vec![Command::Partition(groups)])
}

/// Changes one setting of a link, or of all links. The other settings stay the same.
pub(super) fn link_setting(
    text: &str,
    context: &ParseContext<'_>,
    change: fn(&mut LinkSettings, &str) -> Result<(), String>,
) -> Result<Vec<Command>, String> {
    let (ends, rest) = required(text).and_then(|text| context.link_and_rest(text))?;
    let links = match ends {
        None => vec![None],
        Some(LinkEndpoints {
            from,
            to,
            directions: LinkDirections::One,
        }) => vec![Some((from, to))],
        Some(LinkEndpoints {
            from,
            to,
            directions: LinkDirections::Both,
        }) => vec![Some((from, to)), Some((to, from))],
    };

    let command = |link: Option<(NodeId, NodeId)>| {
        let common = context.cluster.settings.link;
        let mut settings = link.map_or(common, |(from, to)| context.cluster.link(from, to));
        change(&mut settings, rest)?;
        let (from, to) = link.unzip();
        Ok(Command::Link { from, to, settings })
    };
    links.into_iter().map(command).collect()
}
