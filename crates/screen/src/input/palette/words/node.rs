//! Server commands: process, clock and disk.

use super::form::{optional, required};
use crate::input::palette::arguments::{Context, count, share, span};
use crate::playground::{Command, Condition, DiskFault, DiskSettings, NodeView};
use crate::state::action::{Action, Verb};
use crate::state::intent::Intent;
use crate::types::NodeId;

/// Parses `3`, `2,3`, `1-3` or `all`. `all` leaves out the servers that the verb does not change.
pub(super) fn on_nodes(text: &str, context: &Context<'_>, verb: Verb) -> Result<Intent, String> {
    let nodes = context.snapshot.nodes.iter();
    let nodes: Vec<&NodeView> = if required(text)? == "all" {
        nodes.filter(|node| changes(verb, node.condition)).collect()
    } else {
        let ids = context.nodes(text)?;
        let named: Vec<_> = nodes.filter(|node| ids.contains(&node.id)).collect();
        // Otherwise the command would stop halfway.
        let unchanged = named.iter().find(|node| !changes(verb, node.condition));
        if let Some(node) = unchanged.filter(|_| named.len() > 1) {
            let condition = match node.condition {
                Condition::Up => "running",
                Condition::Frozen => "frozen",
                Condition::Down => "down",
            };
            return Err(format!("{} is {condition}. Leave it out.", node.id));
        }
        named
    };
    match nodes[..] {
        [] => Err("This would change no server.".to_owned()),
        [node] => Ok(Intent::Released(Action::Do(verb.command(node)))),
        _ => Ok(Intent::Each(
            nodes.iter().map(|node| verb.command(node)).collect(),
        )),
    }
}

/// True if a verb has an effect on a server in this condition.
fn changes(verb: Verb, condition: Condition) -> bool {
    match verb {
        Verb::Crash | Verb::CutPower => condition != Condition::Down,
        Verb::Freeze | Verb::FireTimer => condition == Condition::Up,
        Verb::Restart => condition != Condition::Up,
    }
}

/// Starts an election at the named server, or else at the selected one.
pub(super) fn elect(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let id = match optional(text) {
        Some(text) => context.node(text)?,
        None => context.selected.ok_or("There is no server.")?,
    };
    if context.snapshot.leaders().iter().any(|leader| leader.id == id) {
        return Err(format!(
            "{id} is the leader already. Name another server, as in `elect 3`."
        ));
    }
    Ok(Action::Do(Command::FireTimer(id)))
}

/// Parses a command whose only argument is a server.
pub(super) fn node_command(
    text: &str,
    context: &Context<'_>,
    command: fn(NodeId) -> Command,
) -> Result<Action, String> {
    let id = required(text).and_then(|text| context.node(text))?;
    Ok(Action::Do(command(id)))
}

pub(super) fn drift(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let (node, amount) = required(text)?
        .split_once(char::is_whitespace)
        .ok_or("Name the server and the percentage, as in 3 -30%")?;
    let (node, amount) = (context.node(node)?, amount.trim());
    let ppm = i32::try_from(share(amount.trim_start_matches('-'))?).unwrap_or(i32::MAX);
    let ppm = if amount.starts_with('-') { -ppm } else { ppm };
    Ok(Action::Do(Command::Drift { node, ppm }))
}

/// Parses `1..3` (latency of all disks), `2 50..80` (latency of S2's disk), `2 fails`, `2 full`, `2
/// full 100` or `2 repaired`.
pub(super) fn disk(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let (node, rest) = match required(text)?.split_once(char::is_whitespace) {
        Some((node, rest)) => (Some(context.node(node)?), rest.trim()),
        None => (None, text),
    };
    if let (Some(node), Some(fault)) = (node, fault(rest)?) {
        return Ok(Action::Do(Command::DiskFault { node, fault }));
    }
    let settings = DiskSettings { latency: span(rest)? };
    Ok(Action::Do(Command::Disk { node, settings }))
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
