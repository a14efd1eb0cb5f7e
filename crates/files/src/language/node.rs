//! Server commands: process, clock and disk.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Condition, DiskFault, DiskSettings, NodeView};

use super::arguments::{ParseContext, count, required, share, span};

/// Parses `3`, `2,3`, `1-3` or `all`. `all` leaves out the servers that the command does not change.
pub(super) fn on_nodes(
    text: &str,
    context: &ParseContext<'_>,
    changes: fn(Condition) -> bool,
    command: fn(&NodeView) -> Command,
) -> Result<Vec<Command>, String> {
    let nodes = context.cluster.nodes.iter();
    let nodes: Vec<&NodeView> = if required(text)? == "all" {
        nodes.filter(|node| changes(node.condition)).collect()
    } else {
        let ids = context.nodes(text)?;
        let named: Vec<_> = nodes.filter(|node| ids.contains(&node.id)).collect();
        // Otherwise the command would stop halfway.
        let unchanged = named.iter().find(|node| !changes(node.condition));
        if let Some(node) = unchanged.filter(|_| named.len() > 1) {
            let condition = match node.condition {
                Condition::Up => "running",
                Condition::Frozen => "frozen",
                Condition::Down => "down",
            };
            return Err(format!("{} is {condition}. Leave it out.", context.name(node.id)));
        }
        named
    };
    if nodes.is_empty() {
        return Err("This command would not change any server.".to_owned());
    }
    Ok(nodes.into_iter().map(command).collect())
}

pub(super) fn is_up(condition: Condition) -> bool {
    condition == Condition::Up
}

pub(super) fn is_alive(condition: Condition) -> bool {
    condition != Condition::Down
}

pub(super) fn is_frozen(condition: Condition) -> bool {
    condition == Condition::Frozen
}

/// Takes a snapshot at the named servers, or else at the selected one.
pub(super) fn snapshot(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    if text.is_empty() {
        return Ok(vec![Command::Snapshot(context.node_or_selected(text)?)]);
    }
    on_nodes(text, context, is_up, |node| Command::Snapshot(node.id))
}

/// Starts stopped servers, and thaws frozen ones.
pub(super) fn restart(text: &str, context: &ParseContext<'_>) -> Result<Vec<Command>, String> {
    let command = |node: &NodeView| match node.condition {
        Condition::Frozen => Command::Thaw(node.id),
        Condition::Up | Condition::Down => Command::Restart(node.id),
    };
    on_nodes(text, context, |condition| !is_up(condition), command)
}

/// Starts an election at the named server, or else at the selected one.
pub(super) fn elect(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let id = context.node_or_selected(text)?;
    if context.cluster.leaders().iter().any(|leader| leader.id == id) {
        return Err(format!(
            "{} is the leader already. Name another server, as in `elect {}`.",
            context.name(id),
            context.argument(NodeId::new(3))
        ));
    }
    Ok(Command::FireTimer(id))
}

/// Parses a command whose only argument is a server.
pub(super) fn node_command(
    text: &str,
    context: &ParseContext<'_>,
    command: fn(NodeId) -> Command,
) -> Result<Command, String> {
    let id = required(text).and_then(|text| context.node(text))?;
    Ok(command(id))
}

pub(super) fn drift(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (node, amount) = required(text)?
        .split_once(char::is_whitespace)
        .ok_or("Name the server and the percentage, as in 3 -30%")?;
    let (node, amount) = (context.node(node)?, amount.trim());
    let ppm = i32::try_from(share(amount.trim_start_matches('-'))?).unwrap_or(i32::MAX);
    let ppm = if amount.starts_with('-') { -ppm } else { ppm };
    Ok(Command::Drift { node, ppm })
}

/// Parses `1..3` (latency of all disks), `2 50..80` (latency of S2's disk), `2 fails`, `2 full`, `2
/// full 100` or `2 repaired`.
pub(super) fn disk(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (node, rest) = match required(text)?.split_once(char::is_whitespace) {
        Some((node, rest)) => (Some(context.node(node)?), rest.trim()),
        None => (None, text),
    };
    if let (Some(node), Some(fault)) = (node, fault(rest)?) {
        return Ok(Command::DiskFault { node, fault });
    }
    let settings = DiskSettings { latency: span(rest)? };
    Ok(Command::Disk { node, settings })
}

/// Parses a disk fault. Returns `None` if the text is something else.
fn fault(text: &str) -> Result<Option<DiskFault>, String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    Ok(match words[..] {
        ["fails"] => Some(DiskFault::SyncsFail),
        ["full"] => Some(DiskFault::Full(0)),
        ["full", room] => Some(DiskFault::Full(u64::from(count(room, u32::MAX)?))),
        ["repaired"] => Some(DiskFault::Mended),
        [] | [..] => None,
    })
}
