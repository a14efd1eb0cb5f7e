//! Cluster commands: membership, snapshots, options and rules.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Switch};

use super::arguments::{ParseContext, parse_count, require_argument};
use super::rule::{parse_rule, parse_whole_rule};

/// Parses arguments that may end in `via` and a server, e.g. `3 via 2`. The command is then sent to
/// that server instead of the leader. `parse_arguments` parses the text before `via`.
fn parse_with_optional_via(
    text: &str,
    context: &ParseContext<'_>,
    parse_arguments: impl Fn(&str) -> Result<Command, String>,
) -> Result<Command, String> {
    if let Some((arguments, receiver)) = text.rsplit_once("via ")
        && !is_end_of_custom_name(arguments, "via", context)
    {
        let node = context.parse_node(receiver.trim())?;
        let arguments = require_argument(arguments.trim())?;
        let command = Box::new(parse_arguments(arguments)?);
        return Ok(Command::Via { node, command });
    }

    parse_arguments(require_argument(text)?)
}

/// True if `keyword` is really the end of a server's custom name, such as `via` in `Olivia`.
fn is_end_of_custom_name(preceding_text: &str, keyword: &str, context: &ParseContext<'_>) -> bool {
    let name_start = preceding_text.rsplit([' ', ',', '+']).next().unwrap_or_default();
    !name_start.is_empty()
        && context
            .find_node_by_custom_name(&format!("{name_start}{keyword}"))
            .is_some()
}

/// Parses `3` or `3 via 2`, for commands whose only argument is a server.
pub(super) fn parse_node_command_with_via(
    text: &str,
    context: &ParseContext<'_>,
    make_command: fn(NodeId) -> Command,
) -> Result<Command, String> {
    parse_with_optional_via(text, context, |server| {
        context.parse_node(server).map(make_command)
    })
}

/// Parses `2`, or `2 force` for a learner that is down or far behind.
pub(super) fn parse_promote(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    parse_with_optional_via(text, context, |arguments| {
        let (server, is_forced) = strip_force_keyword(arguments, context);
        let learner = context.parse_node(server)?;
        if is_forced {
            Ok(Command::ForcePromote(learner))
        } else {
            Ok(Command::Promote(learner))
        }
    })
}

/// Removes a trailing `force`, as in `2 force`. Returns the rest, and whether `force` was there.
fn strip_force_keyword<'t>(text: &'t str, context: &ParseContext<'_>) -> (&'t str, bool) {
    match text.trim_end().strip_suffix("force") {
        Some(rest) if !is_end_of_custom_name(rest, "force", context) => (rest.trim_end(), true),
        Some(_) | None => (text, false),
    }
}

/// Parses a new configuration and an optional receiver, e.g. `1,2,6 + 3,4 via 2`.
pub(super) fn parse_reconfigure(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    parse_with_optional_via(text, context, |arguments| parse_configuration(arguments, context))
}

/// Parses `1,2,6`, or `1,2,6 + 3,4` with learners. A trailing `force` permits new voters that are
/// down or far behind.
fn parse_configuration(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let (members, is_forced) = strip_force_keyword(text, context);
    let (voter_list, learner_list) = members.split_once('+').unwrap_or((members, ""));
    let voters = context.parse_node_list(voter_list)?;
    let learners = context.parse_node_list(learner_list)?;
    if voters.is_empty() {
        return Err("Name the voters, as in 1,2,6".to_owned());
    }

    if is_forced {
        Ok(Command::ForceReconfigure { voters, learners })
    } else {
        Ok(Command::Reconfigure { voters, learners })
    }
}

/// Parses when to take snapshots: `8` (entries), `8 keep 3`, `4096 bytes keep 3` or `off`.
pub(super) fn parse_compaction_policy(text: &str, _: &ParseContext<'_>) -> Result<Command, String> {
    let words: Vec<&str> = require_argument(text)?.split_whitespace().collect();

    // `keep 3` retains three entries in the log after a snapshot.
    let (threshold_words, keep) = match words.as_slice() {
        [threshold_words @ .., "keep", number] => {
            let keep = number
                .parse()
                .map_err(|_| format!("`{number}` is not a number"))?;
            (threshold_words, keep)
        }
        all_words => (all_words, 0),
    };

    let parse_threshold = |number: &str| parse_count(number, u32::MAX).map(u64::from);
    let (entries, bytes) = match threshold_words {
        ["off"] => (None, None),
        [entries] => (Some(parse_threshold(entries)?), None),
        [bytes, "bytes"] => (None, Some(parse_threshold(bytes)?)),
        _ => return Err("Say how often: 8, 8 keep 3, 4096 bytes, or off".to_owned()),
    };
    Ok(Command::Compact { entries, bytes, keep })
}

/// Parses `on` or `off`.
pub fn parse_switch(text: &str) -> Result<Switch, String> {
    match text {
        "on" => Ok(Switch::On),
        "off" => Ok(Switch::Off),
        other => Err(format!("`{other}` is neither on nor off")),
    }
}

/// Parses the rule to break, e.g. `one-vote-per-term`. Fails if the rule is already broken.
pub(super) fn parse_break_rule(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let rule = parse_whole_rule(text)?;
    if context.cluster.settings.rules.keeps(rule) {
        Ok(Command::Break(rule))
    } else {
        Err(format!("{rule} is already broken. keep {rule} restores it"))
    }
}

/// Parses the rule to restore, e.g. `one-vote-per-term`. Naming a part of a rule restores the whole
/// rule. Fails if the rule is not broken.
pub(super) fn parse_rule_to_restore(text: &str, context: &ParseContext<'_>) -> Result<Command, String> {
    let rule = parse_rule(text)?;
    let mut broken_rules = context.cluster.settings.rules.incomplete();
    if broken_rules.any(|broken_rule| broken_rule == rule.whole()) {
        Ok(Command::Keep(rule.whole()))
    } else {
        Err(format!("{rule} is not broken"))
    }
}
