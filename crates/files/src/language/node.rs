//! Server commands: process, clock and disk.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Condition, DiskFault, DiskSettings, NodeView};

use super::arguments::{
    ParseContext, parse_count, parse_election_timeout_range, parse_percent_as_ppm, parse_span,
    require_argument,
};
use super::doubts::reject_server_as_time;

/// Parses `3`, `2,3`, `1-3` or `all`, and builds one command for each of these servers.
///
/// `is_applicable` says whether the command changes a server in that condition. `all` skips the
/// servers that it would not change.
pub(super) fn parse_node_list_command(
    text: &str,
    context: &ParseContext<'_>,
    is_applicable: fn(Condition) -> bool,
    make_command: fn(&NodeView) -> Command,
) -> Result<Vec<Command>, String> {
    let all_nodes = context.cluster.nodes.iter();
    let targets: Vec<&NodeView> = if require_argument(text)? == "all" {
        all_nodes.filter(|node| is_applicable(node.condition)).collect()
    } else if text.starts_with("all ") {
        return Err("`all` takes no further word. List the servers, as in 1,2 or 1-3".to_owned());
    } else {
        let ids = context.parse_node_list(text)?;
        all_nodes.filter(|node| ids.contains(&node.id)).collect()
    };
    if targets.is_empty() {
        return Err("This command would not change any server.".to_owned());
    }

    // Check a list of several servers in advance. Otherwise the command would stop halfway.
    if targets.len() > 1
        && let Some(node) = targets.iter().find(|node| !is_applicable(node.condition))
    {
        let condition = match node.condition {
            Condition::Up => "running",
            Condition::Frozen => "frozen",
            Condition::Down => "down",
        };
        return Err(format!(
            "{} is {condition}. Leave it out.",
            context.display_name(node.id)
        ));
    }

    Ok(targets.into_iter().map(make_command).collect())
}

pub(super) fn is_up(condition: Condition) -> bool {
    condition == Condition::Up
}

/// True if the server is running or frozen.
pub(super) fn is_alive(condition: Condition) -> bool {
    condition != Condition::Down
}

pub(super) fn is_frozen(condition: Condition) -> bool {
    condition == Condition::Frozen
}

/// Parses the servers that take a snapshot, e.g. `2,3`. The default is the selected server.
pub(super) fn parse_snapshot(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    if text.is_empty() {
        let selected_id = context.parse_node_or_selected(text)?;
        return Ok(vec![Command::Snapshot(selected_id)]);
    }
    parse_node_list_command(text, context, is_up, |node| Command::Snapshot(node.id))
}

/// Parses the servers to restart, e.g. `2,3` or `all`. A frozen server is thawed instead.
pub(super) fn parse_restart(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    let restart_or_thaw = |node: &NodeView| match node.condition {
        Condition::Frozen => Command::Thaw(node.id),
        Condition::Up | Condition::Down => Command::Restart(node.id),
    };
    parse_node_list_command(text, context, |condition| !is_up(condition), restart_or_thaw)
}

/// Parses the server that starts an election, e.g. `2`. The default is the selected server.
pub(super) fn parse_elect(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let id = context.parse_node_or_selected(text)?;

    let is_leader = context.cluster.leaders().iter().any(|leader| leader.id == id);
    if is_leader {
        let mut other_ids = context
            .cluster
            .nodes
            .iter()
            .filter(|node| node.is_up())
            .map(|node| node.id);
        let advice = other_ids.find(|other| *other != id).map(|other| {
            format!(
                " Name another server, as in `elect {}`.",
                context.format_node_argument(other)
            )
        });
        let name = context.display_name(id);
        return Err(format!(
            "{name} is the leader already.{}",
            advice.unwrap_or_default()
        ));
    }

    // Firing the server's election timer starts the election.
    Ok(Command::FireTimer(id))
}

/// Parses a single server, e.g. `2`, and builds the command for it.
pub(super) fn parse_node_command(
    text: &str,
    context: &ParseContext<'_>,
    make_command: fn(NodeId) -> Command,
) -> Result<Command, String> {
    let id = context.parse_node(require_argument(text)?)?;
    Ok(make_command(id))
}

/// Parses `150..300` for all servers, or `2 500` for one.
pub(super) fn parse_election_timeout(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    // In `150 300` and `2 s`, the first word is not meant as a server.
    if let Some((server, range)) = text.split_once(char::is_whitespace)
        && range
            .trim_start()
            .starts_with(|first: char| first.is_ascii_digit())
        && (server.starts_with(char::is_alphabetic) || context.parse_node(server).is_ok())
    {
        let node = context.parse_node(server)?;
        let (min_ms, max_ms) = parse_election_timeout_range(range.trim_start())?;
        return Ok(Command::ServerTimeout { node, min_ms, max_ms });
    }

    reject_server_as_time(text, ("election-timeout", "elect"), context).map_err(|refusal| {
        format!("{refusal}. To give that server its own timeout, type `election-timeout {text} 100`")
    })?;
    let (min_ms, max_ms) = parse_election_timeout_range(text)?;
    Ok(Command::ElectionTimeout { min_ms, max_ms })
}

/// Parses a server and its clock drift: `3 30%` for a fast clock, or `3 -30%` for a slow one.
pub(super) fn parse_drift(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (server, percentage) = require_argument(text)?
        .split_once(char::is_whitespace)
        .ok_or("Name the server and the percentage, as in 3 -30%")?;
    let node = context.parse_node(server)?;

    let percentage = percentage.trim();
    let magnitude = parse_percent_as_ppm(percentage.trim_start_matches('-'))?;
    let magnitude = i32::try_from(magnitude).unwrap_or(i32::MAX);
    let ppm = if percentage.starts_with('-') {
        -magnitude
    } else {
        magnitude
    };
    Ok(Command::Drift { node, ppm })
}

/// Parses `1..3` (latency of all disks), `2 50..80` (latency of S2's disk), or a server and a
/// fault, e.g. `2 fails`.
pub(super) fn parse_disk(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    reject_server_as_time(text, ("disk", "node"), context)?;
    let (node, setting) = match require_argument(text)?.split_once(char::is_whitespace) {
        Some((server, setting)) => (Some(context.parse_node(server)?), setting.trim()),
        None => (None, text),
    };

    if let Some(fault) = parse_disk_fault(setting)?
        && let Some(node) = node
    {
        return Ok(Command::DiskFault { node, fault });
    }

    let latency = parse_span(setting)?;
    let settings = DiskSettings { latency };
    Ok(Command::Disk { node, settings })
}

/// Parses `fails`, `full`, `full 100` or `repaired`. Returns `None` if the text is not a fault.
fn parse_disk_fault(text: &str) -> Result<Option<DiskFault>, String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    Ok(match words[..] {
        ["fails"] => Some(DiskFault::SyncsFail),
        ["full"] => Some(DiskFault::Full(0)),
        ["full", free_space] => {
            let free_space = parse_count(free_space, u32::MAX)?;
            Some(DiskFault::Full(u64::from(free_space)))
        }
        ["repaired"] => Some(DiskFault::Mended),
        _ => None,
    })
}
