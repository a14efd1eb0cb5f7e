//! Cluster commands: timers, limits, membership, options and rules.

use raft_simulator::playground::Command;

use super::super::arguments::{parse_count, parse_heartbeat_interval, require_argument};
use super::super::cluster::{
    parse_break_rule, parse_compaction_policy, parse_node_command_with_via, parse_promote, parse_reconfigure,
    parse_rule_to_restore, parse_switch,
};
use super::super::node::{parse_election_timeout, parse_node_command, parse_snapshot};
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, multi_command_verb, verb};
use crate::language::command_kind::CommandKind;
use crate::language::doubts::reject_server_as_time;

/// The largest number of entries per message that a user can set.
const BATCH_LIMIT: u32 = 1_000_000;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "election-timeout",
        "election-timeout SPAN",
        "set the election timeouts of all servers, or one",
        CommandKind::Set,
        parse_election_timeout,
    )
    .with_syntax("election-timeout [N] SPAN")
    .with_aliases(&["timeout"])
    .with_form_and_example(ArgumentForm::Amount, "election-timeout 200..400"),
    verb(
        "heartbeat",
        "heartbeat TIME",
        "set the milliseconds between two heartbeats",
        CommandKind::Set,
        |text, context| {
            reject_server_as_time(text, ("heartbeat", "fire-timer"), context)?;
            let every_ms = parse_heartbeat_interval(text)?;
            Ok(Command::Heartbeat { every_ms })
        },
    )
    .with_form_and_example(ArgumentForm::Amount, "heartbeat 40"),
    verb(
        "batch",
        "batch COUNT",
        "limit the number of entries in a message",
        CommandKind::Set,
        |text, _| {
            let entries = parse_count(text, BATCH_LIMIT)?;
            Ok(Command::Batch { entries })
        },
    )
    .with_form_and_example(ArgumentForm::Words, "batch 1"),
    verb(
        "transfer",
        "transfer SERVER",
        "hand the leadership to a server",
        CommandKind::Transfer,
        |text, context| parse_node_command_with_via(text, context, Command::Transfer),
    )
    .with_syntax("transfer N [via N]")
    .with_form_and_example(ArgumentForm::Servers, "transfer 2"),
    verb(
        "lease",
        "lease SWITCH",
        "let leaders answer reads by lease",
        CommandKind::Protect,
        |text, _| Ok(Command::Lease(parse_switch(text)?)),
    )
    .with_syntax("lease on|off")
    .with_form_and_example(ArgumentForm::Switch, "lease on"),
    verb(
        "uncommitted-limit",
        "uncommitted-limit BYTES",
        "limit the size of a leader's uncommitted entries",
        CommandKind::Set,
        |text, _| {
            let bytes = u64::from(parse_count(text, u32::MAX)?);
            Ok(Command::UncommittedLimit { bytes })
        },
    )
    .with_aliases(&["limit"])
    .with_form_and_example(ArgumentForm::Words, "uncommitted-limit 4096"),
    multi_command_verb(
        "snapshot",
        "snapshot SERVER",
        "take a snapshot at a server",
        CommandKind::Compact,
        parse_snapshot,
    )
    .with_syntax("snapshot SERVERS|all")
    .with_form_and_example(ArgumentForm::Servers, "snapshot 2"),
    verb(
        "compact",
        "compact ENTRIES",
        "take a snapshot after this many entries or bytes",
        CommandKind::Compact,
        parse_compaction_policy,
    )
    .with_syntax("compact COUNT|off [bytes] [keep COUNT]")
    .with_form_and_example(ArgumentForm::Words, "compact 8"),
    verb(
        "chunk",
        "chunk BYTES",
        "limit the bytes of a snapshot in one message",
        CommandKind::Set,
        |text, _| {
            let bytes = u64::from(parse_count(text, u32::MAX)?);
            Ok(Command::Chunk { bytes })
        },
    )
    .with_aliases(&["piece"])
    .with_form_and_example(ArgumentForm::Words, "chunk 32"),
    verb(
        "join",
        "join",
        "add a server to the members, as a learner",
        CommandKind::Join,
        |text, context| match text.trim() {
            "" => Ok(Command::Join),
            arguments => {
                let contact = arguments.strip_prefix("via ").unwrap_or(arguments);
                Ok(Command::JoinVia(context.parse_node(contact.trim())?))
            }
        },
    )
    .with_syntax("join [via N]")
    .with_form_and_example(ArgumentForm::JoiningServer, "join"),
    verb(
        "promote",
        "promote SERVER",
        "make a learner a voter",
        CommandKind::Reconfigure,
        parse_promote,
    )
    .with_syntax("promote N [force] [via N]")
    .with_form_and_example(ArgumentForm::Servers, "promote 2"),
    verb(
        "demote",
        "demote SERVER",
        "make a voter a learner",
        CommandKind::Reconfigure,
        |text, context| parse_node_command_with_via(text, context, Command::Demote),
    )
    .with_syntax("demote N [via N]")
    .with_form_and_example(ArgumentForm::Servers, "demote 2"),
    verb(
        "remove",
        "remove SERVER",
        "remove a server from the members",
        CommandKind::Reconfigure,
        |text, context| parse_node_command_with_via(text, context, Command::Remove),
    )
    .with_syntax("remove N [via N]")
    .with_form_and_example(ArgumentForm::Servers, "remove 2"),
    verb(
        "reconfigure",
        "reconfigure SERVERS",
        "change several members at once",
        CommandKind::Reconfigure,
        parse_reconfigure,
    )
    .with_syntax("reconfigure VOTERS [+ LEARNERS] [force] [via N]")
    .with_aliases(&["voters"])
    .with_form_and_example(ArgumentForm::Servers, "reconfigure 1,2,3"),
    verb(
        "autopromote",
        "autopromote SWITCH",
        "promote learners once they have caught up",
        CommandKind::Set,
        |text, _| Ok(Command::AutoPromote(parse_switch(text)?)),
    )
    .with_syntax("autopromote on|off")
    .with_form_and_example(ArgumentForm::Switch, "autopromote on"),
    verb(
        "reroute",
        "reroute SWITCH",
        "let followers forward requests to the leader",
        CommandKind::Set,
        |text, _| Ok(Command::Reroute(parse_switch(text)?)),
    )
    .with_syntax("reroute on|off")
    .with_form_and_example(ArgumentForm::Switch, "reroute on"),
    verb(
        "gossip",
        "gossip SWITCH",
        "let servers exchange their addresses",
        CommandKind::Set,
        |text, _| Ok(Command::Gossip(parse_switch(text)?)),
    )
    .with_syntax("gossip on|off")
    .with_form_and_example(ArgumentForm::Switch, "gossip on"),
    verb(
        "lose-route",
        "lose-route SERVER of SERVER",
        "make a server forget the address of another one",
        CommandKind::Cut,
        |text, context| {
            let (server, peer) = require_argument(text)?
                .split_once(" of ")
                .ok_or("Name both servers, as in 2 of 5: S2 forgets S5's address")?;
            Ok(Command::LoseRoute {
                at: context.parse_node(server.trim())?,
                of: context.parse_node(peer.trim())?,
            })
        },
    )
    .with_syntax("lose-route N of N")
    .with_aliases(&["forget"])
    .with_form_and_example(ArgumentForm::Words, "lose-route 2 of 5"),
    verb(
        "readdress",
        "readdress SERVER",
        "give a server a new address",
        CommandKind::Set,
        |text, context| parse_node_command(text, context, Command::Readdress),
    )
    .with_syntax("readdress N")
    // Only stored data can use this alias. See `ambiguity`.
    .with_aliases(&["move"])
    .with_form_and_example(ArgumentForm::Servers, "readdress 2"),
    verb(
        "prevote",
        "prevote SWITCH",
        "let servers ask before they start an election",
        CommandKind::Protect,
        |text, _| Ok(Command::PreVote(parse_switch(text)?)),
    )
    .with_syntax("prevote on|off")
    .with_form_and_example(ArgumentForm::Switch, "prevote on"),
    verb(
        "checkquorum",
        "checkquorum SWITCH",
        "make a leader without a majority step down",
        CommandKind::Protect,
        |text, _| Ok(Command::CheckQuorum(parse_switch(text)?)),
    )
    .with_syntax("checkquorum on|off")
    .with_form_and_example(ArgumentForm::Switch, "checkquorum on"),
    verb(
        "break",
        "break RULE",
        "make all servers ignore a rule of Raft",
        CommandKind::Break,
        parse_break_rule,
    )
    .with_form_and_example(ArgumentForm::Rule, "break one-vote-per-term"),
    verb(
        "keep",
        "keep RULE",
        "keep a broken rule again",
        CommandKind::Keep,
        parse_rule_to_restore,
    )
    .with_form_and_example(ArgumentForm::Rule, "keep one-vote-per-term"),
];
