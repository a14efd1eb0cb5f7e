//! Cluster commands: timers, limits, membership, options and rules.

use raft_simulator::playground::Command;

use super::super::arguments::{count, required, whole_span};
use super::super::cluster::{about_node, break_rule, compact, keep_rule, promote, switch, voters};
use super::super::node::snapshot;
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, several, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "election-timeout",
        "election-timeout SPAN",
        "set the range of the election timeouts",
        CommandKind::Set,
        |text, _| {
            let (min_ms, max_ms) = whole_span(text)?;
            Ok(Command::ElectionTimeout { min_ms, max_ms })
        },
    )
    .or(&["timeout"])
    .like(ArgumentForm::Amount, "election-timeout 200..400"),
    verb(
        "heartbeat",
        "heartbeat TIME",
        "set the milliseconds between two heartbeats",
        CommandKind::Set,
        |text, _| {
            let every_ms = u64::from(count(text.trim_end_matches("ms"), 3_600_000)?);
            Ok(Command::Heartbeat { every_ms })
        },
    )
    .like(ArgumentForm::Amount, "heartbeat 40"),
    verb(
        "batch",
        "batch COUNT",
        "limit the number of entries in a message",
        CommandKind::Set,
        |text, _| {
            let entries = count(text, 1_000_000)?;
            Ok(Command::Batch { entries })
        },
    )
    .like(ArgumentForm::Words, "batch 1"),
    verb(
        "transfer",
        "transfer NODE",
        "hand the leadership to a server",
        CommandKind::Transfer,
        |text, context| about_node(text, context, Command::Transfer),
    )
    .in_full("transfer N [via N]")
    .like(ArgumentForm::Servers, "transfer 2"),
    verb(
        "lease",
        "lease SWITCH",
        "let leaders answer reads by lease",
        CommandKind::Protect,
        |text, _| Ok(Command::Lease(switch(text)?)),
    )
    .in_full("lease on|off")
    .like(ArgumentForm::Switch, "lease on"),
    verb(
        "uncommitted-limit",
        "uncommitted-limit BYTES",
        "limit the size of a leader's uncommitted entries",
        CommandKind::Set,
        |text, _| {
            let bytes = u64::from(count(text, u32::MAX)?);
            Ok(Command::UncommittedLimit { bytes })
        },
    )
    .or(&["limit"])
    .like(ArgumentForm::Words, "uncommitted-limit 4096"),
    several(
        "snapshot",
        "snapshot NODE",
        "take a snapshot at a server",
        CommandKind::Compact,
        snapshot,
    )
    .in_full("snapshot NODES|all")
    .like(ArgumentForm::Servers, "snapshot 2"),
    verb(
        "compact",
        "compact ENTRIES",
        "take a snapshot after this many entries or bytes",
        CommandKind::Compact,
        compact,
    )
    .in_full("compact COUNT|off [bytes] [keep COUNT]")
    .like(ArgumentForm::Words, "compact 8"),
    verb(
        "chunk",
        "chunk BYTES",
        "limit the bytes of a snapshot in one message",
        CommandKind::Set,
        |text, _| {
            let bytes = u64::from(count(text, u32::MAX)?);
            Ok(Command::Chunk { bytes })
        },
    )
    .or(&["piece"])
    .like(ArgumentForm::Words, "chunk 32"),
    verb(
        "join",
        "join",
        "add a server to the members, as a learner",
        CommandKind::Join,
        |text, context| match text.trim() {
            "" => Ok(Command::Join),
            seed => {
                let seed = seed.strip_prefix("via ").unwrap_or(seed);
                Ok(Command::JoinVia(context.node(seed.trim())?))
            }
        },
    )
    .in_full("join [via N]")
    .like(ArgumentForm::Newcomer, "join"),
    verb(
        "promote",
        "promote NODE",
        "make a learner a voter",
        CommandKind::Reconfigure,
        promote,
    )
    .in_full("promote N [force] [via N]")
    .like(ArgumentForm::Servers, "promote 2"),
    verb(
        "demote",
        "demote NODE",
        "make a voter a learner",
        CommandKind::Reconfigure,
        |text, context| about_node(text, context, Command::Demote),
    )
    .in_full("demote N [via N]")
    .like(ArgumentForm::Servers, "demote 2"),
    verb(
        "remove",
        "remove NODE",
        "remove a server from the members",
        CommandKind::Reconfigure,
        |text, context| about_node(text, context, Command::Remove),
    )
    .in_full("remove N [via N]")
    .like(ArgumentForm::Servers, "remove 2"),
    verb(
        "reconfigure",
        "reconfigure NODES",
        "change several members at once",
        CommandKind::Reconfigure,
        voters,
    )
    .in_full("reconfigure VOTERS [+ LEARNERS] [force] [via N]")
    .or(&["voters"])
    .like(ArgumentForm::Servers, "reconfigure 1,2,3"),
    verb(
        "autopromote",
        "autopromote SWITCH",
        "promote learners once they have caught up",
        CommandKind::Set,
        |text, _| Ok(Command::AutoPromote(switch(text)?)),
    )
    .in_full("autopromote on|off")
    .like(ArgumentForm::Switch, "autopromote on"),
    verb(
        "reroute",
        "reroute SWITCH",
        "let followers forward requests to the leader",
        CommandKind::Set,
        |text, _| Ok(Command::Reroute(switch(text)?)),
    )
    .in_full("reroute on|off")
    .like(ArgumentForm::Switch, "reroute on"),
    verb(
        "gossip",
        "gossip SWITCH",
        "let servers exchange their addresses",
        CommandKind::Set,
        |text, _| Ok(Command::Gossip(switch(text)?)),
    )
    .in_full("gossip on|off")
    .like(ArgumentForm::Switch, "gossip on"),
    verb(
        "lose-route",
        "lose-route NODE of NODE",
        "make a server forget the address of another one",
        CommandKind::Cut,
        |text, context| {
            let (at, of) = required(text)?
                .split_once(" of ")
                .ok_or("Name both servers, as in 2 of 5: S2 forgets S5's address")?;
            let (at, of) = (context.node(at.trim())?, context.node(of.trim())?);
            Ok(Command::LoseRoute { at, of })
        },
    )
    .in_full("lose-route N of N")
    .or(&["forget"])
    .like(ArgumentForm::Words, "lose-route 2 of 5"),
    verb(
        "readdress",
        "readdress NODE",
        "give a server a new address",
        CommandKind::Set,
        |text, context| {
            required(text)
                .and_then(|text| context.node(text))
                .map(Command::Readdress)
        },
    )
    .in_full("readdress N")
    .or(&["move"])
    .like(ArgumentForm::Servers, "readdress 2"),
    verb(
        "prevote",
        "prevote SWITCH",
        "let servers ask before they start an election",
        CommandKind::Protect,
        |text, _| Ok(Command::PreVote(switch(text)?)),
    )
    .in_full("prevote on|off")
    .like(ArgumentForm::Switch, "prevote on"),
    verb(
        "checkquorum",
        "checkquorum SWITCH",
        "make a leader without a majority step down",
        CommandKind::Protect,
        |text, _| Ok(Command::CheckQuorum(switch(text)?)),
    )
    .in_full("checkquorum on|off")
    .like(ArgumentForm::Switch, "checkquorum on"),
    verb(
        "break",
        "break RULE",
        "make all servers ignore a rule of Raft",
        CommandKind::Break,
        break_rule,
    )
    .like(ArgumentForm::Rule, "break one-vote-per-term"),
    verb(
        "keep",
        "keep RULE",
        "keep a broken rule again",
        CommandKind::Keep,
        keep_rule,
    )
    .like(ArgumentForm::Rule, "keep one-vote-per-term"),
];
