//! Network commands: cutting and restoring links, latency and loss.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, LinkSettings};

use super::arguments::{LinkDirections, LinkEndpoints, ParseContext, require_argument};
use super::faults::build_heal_all_commands;

/// Parses the link to cut: `1>4` for one direction, or `1-4` for both.
pub(super) fn parse_cut(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let LinkEndpoints { from, to, directions } = context.parse_link(require_argument(text)?)?;
    Ok(match directions {
        LinkDirections::One => Command::CutOneWay { from, to },
        LinkDirections::Both => Command::Cut { from, to },
    })
}

/// Parses the link to restore: `1>4` for one direction, or `1-4` for both.
pub(super) fn parse_restore(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let LinkEndpoints { from, to, directions } = context.parse_link(require_argument(text)?)?;
    Ok(match directions {
        LinkDirections::One => Command::MendOneWay { from, to },
        LinkDirections::Both => Command::Mend { from, to },
    })
}

/// Parses the server to cut off from all others, e.g. `3`. The default is the selected server.
pub(super) fn parse_isolate(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let isolated_id = context.parse_node_or_selected(text)?;

    let ids = context.cluster.nodes.iter().map(|node| node.id);
    let other_ids: Vec<NodeId> = ids.filter(|id| *id != isolated_id).collect();
    if other_ids.is_empty() {
        return Err(format!(
            "{} is the only server",
            context.display_name(isolated_id)
        ));
    }
    Ok(Command::Partition(vec![vec![isolated_id], other_ids]))
}

/// Parses the argument of `heal`: nothing restores all links, `3` restores the links of S3, and
/// `all` ends every fault.
pub(super) fn parse_heal(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    match text {
        "" => Ok(vec![Command::Heal]),
        "all" => Ok(build_heal_all_commands(context.cluster, context.disks)),
        server => {
            let id = context.parse_node(server)?;
            Ok(vec![build_reconnect_command(id, context)?])
        }
    }
}

/// Returns the command that restores the links of one server, and leaves other links cut.
fn build_reconnect_command(id: NodeId, context: &ParseContext<'_>) -> Result<Command, String> {
    let cut_links = context.cluster.cut.iter().copied();
    let (server_cuts, other_cuts): (Vec<_>, Vec<_>) =
        cut_links.partition(|(from, to)| *from == id || *to == id);
    if server_cuts.is_empty() {
        return Err(format!("No link of {} is cut", context.display_name(id)));
    }
    if other_cuts.is_empty() {
        return Ok(Command::Heal);
    }

    // Find out whether the other servers are partitioned among themselves.
    let mut other_groups = Vec::new();
    for group in &context.cluster.partition {
        let members: Vec<NodeId> = group.iter().copied().filter(|member| *member != id).collect();
        if !members.is_empty() {
            other_groups.push(members);
        }
    }

    if other_groups.len() < 2 {
        Ok(Command::CutOnly(other_cuts))
    } else {
        partition_joining_largest_group(id, other_groups, context)
    }
}

/// Returns the partition in which server `id` has moved to the largest group. `groups` are the
/// current groups without that server. There must be at least two, and none may be empty.
fn partition_joining_largest_group(
    id: NodeId,
    mut groups: Vec<Vec<NodeId>>,
    context: &ParseContext<'_>,
) -> Result<Command, String> {
    let current_group = context.cluster.partition.iter().find(|group| group.contains(&id));
    let is_current_group =
        |group: &[NodeId]| current_group.is_some_and(|current| current.contains(&group[0]));

    // Compare the sizes before the move, so the server still counts for its current group.
    let size_before_move = |group: &[NodeId]| {
        if is_current_group(group) {
            group.len() + 1
        } else {
            group.len()
        }
    };
    let largest_group = groups
        .iter_mut()
        .max_by_key(|group| size_before_move(group))
        .expect("there are at least two groups");
    if is_current_group(largest_group) {
        return Err(format!(
            "{} is in the largest group already. `heal` ends the partition",
            context.display_name(id)
        ));
    }

    largest_group.push(id);
    Ok(Command::Partition(groups))
}

/// Parses a new value for one setting of a link (`1>4 30%`, `1-4 30%`) or of all links (`30%`).
///
/// `set_value` parses the value into the link's current settings, so the others stay unchanged.
pub(super) fn parse_link_setting(
    text: &str,
    context: &ParseContext<'_>,
    set_value: fn(&mut LinkSettings, &str) -> Result<(), String>,
) -> Result<Vec<Command>, String> {
    let (link, value) = context.split_link_and_value(require_argument(text)?)?;

    // Without a link, change the settings that all links share.
    let Some(link) = link else {
        let mut settings = context.cluster.settings.link;
        set_value(&mut settings, value)?;
        return Ok(vec![Command::Link {
            from: None,
            to: None,
            settings,
        }]);
    };

    // Each direction has separate settings, and needs a separate command.
    let mut directed_links = vec![(link.from, link.to)];
    if link.directions == LinkDirections::Both {
        directed_links.push((link.to, link.from));
    }

    let mut commands = Vec::new();
    for (from, to) in directed_links {
        let mut settings = context.cluster.link(from, to);
        set_value(&mut settings, value)?;
        commands.push(Command::Link {
            from: Some(from),
            to: Some(to),
            settings,
        });
    }
    Ok(commands)
}
