//! Cluster commands: membership, snapshots, options and rules.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Switch};

use super::arguments::{ParseContext, count, required};
use super::rule::{any_rule_named, rule_named};

/// Parses a command that is sent to the leader, or to the server after `via`.
pub(super) fn asked(
    text: &str,
    context: &ParseContext<'_>,
    read: impl Fn(&str) -> Result<Command, String>,
) -> Result<Command, String> {
    // `via` and `force` can also be the end of a name, as in `Olivia`.
    let via = text.rsplit_once("via ");
    let Some((what, node)) = via.filter(|(what, _)| !ends_with_name(what, "via", context)) else {
        return read(required(text)?);
    };
    let node = context.node(node.trim())?;
    let command = Box::new(read(required(what.trim())?)?);
    Ok(Command::Via { node, command })
}

/// True if the last word of a text is a server's own name, once `ending` is added.
fn ends_with_name(text: &str, ending: &str, context: &ParseContext<'_>) -> bool {
    let beginning = text.rsplit([' ', ',', '+']).next().unwrap_or_default();
    !beginning.is_empty() && context.node_called(&format!("{beginning}{ending}")).is_some()
}

/// Like [`asked`], for commands whose only argument is a server.
pub(super) fn about_node(
    text: &str,
    context: &ParseContext<'_>,
    command: fn(NodeId) -> Command,
) -> Result<Command, String> {
    asked(text, context, |text| context.node(text).map(command))
}

/// Parses `2`, or `2 force` for a learner that is down or far behind.
pub(super) fn promote(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    asked(text, context, |text| {
        let (text, is_forced) = forced(text, context);
        let command = if is_forced {
            Command::ForcePromote
        } else {
            Command::Promote
        };
        context.node(text).map(command)
    })
}

/// Removes a trailing `force`. Returns true if it was there.
fn forced<'t>(text: &'t str, context: &ParseContext<'_>) -> (&'t str, bool) {
    match text.trim_end().strip_suffix("force") {
        Some(rest) if !ends_with_name(rest, "force", context) => (rest.trim_end(), true),
        Some(_) | None => (text, false),
    }
}

/// Parses `1,2,6`, or `1,2,6 + 3,4` with learners. A trailing `force` permits new voters that are
/// down or far behind.
pub(super) fn voters(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    asked(text, context, |text| configuration(text, context))
}

fn configuration(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (text, is_forced) = forced(text, context);
    let (voters, learners) = text.split_once('+').unwrap_or((text, ""));
    let (voters, learners) = (context.nodes(voters)?, context.nodes(learners)?);
    if voters.is_empty() {
        return Err("Name the voters, as in 1,2,6".to_owned());
    }
    Ok(if is_forced {
        Command::ForceReconfigure { voters, learners }
    } else {
        Command::Reconfigure { voters, learners }
    })
}

/// Parses `8`, `8 keep 3`, `4096 bytes keep 3` or `off`.
pub(super) fn compact(text: &str, _: &ParseContext<'_>) -> Result<Command, String> {
    let every = |number: &str| count(number, u32::MAX).map(u64::from);
    let words: Vec<&str> = required(text)?.split_whitespace().collect();
    let (rest, keep) = match words[..] {
        [ref rest @ .., "keep", keep] => (
            rest.to_vec(),
            keep.parse().map_err(|_| format!("`{keep}` is not a number"))?,
        ),
        [..] => (words, 0),
    };
    let (entries, bytes) = match rest[..] {
        ["off"] => (None, None),
        [entries] => (Some(every(entries)?), None),
        [bytes, "bytes"] => (None, Some(every(bytes)?)),
        [..] => return Err("Say how often: 8, 8 keep 3, 4096 bytes, or off".to_owned()),
    };
    Ok(Command::Compact { entries, bytes, keep })
}

/// Parses `on` or `off`.
pub fn switch(text: &str) -> Result<Switch, String> {
    match text {
        "on" => Ok(Switch::On),
        "off" => Ok(Switch::Off),
        other => Err(format!("`{other}` is neither on nor off")),
    }
}

pub(super) fn break_rule(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let rule = rule_named(text)?;
    if context.cluster.settings.rules.keeps(rule) {
        Ok(Command::Break(rule))
    } else {
        Err(format!("{rule} is already broken. keep {rule} restores it"))
    }
}

pub(super) fn keep_rule(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let rule = any_rule_named(text)?;
    let mut broken = context.cluster.settings.rules.broken();
    if broken.any(|broken| broken == rule.whole()) {
        Ok(Command::Keep(rule.whole()))
    } else {
        Err(format!("{rule} is not broken"))
    }
}
