//! Cluster commands: timers, limits, membership, options and rules.

use super::super::arguments::{count, required, whole_span};
use super::super::cluster::{about_node, break_rule, compact, keep_rule, promote, switch, voters};
use super::super::node::snapshot;
use super::super::wording::Form;
use super::{Verb, several, verb};
use crate::language::command_kind::CommandKind as Kind;
use crate::playground::Command;

pub(super) static VERBS: &[Verb] = &[
    verb(
        "election-timeout",
        "election-timeout SPAN",
        "election timeouts, ms: 150..300",
        Kind::Set,
        |text, _| {
            let (min_ms, max_ms) = whole_span(text)?;
            Ok(Command::ElectionTimeout { min_ms, max_ms })
        },
    )
    .or(&["timeout"])
    .like(Form::Amount, "election-timeout 200..400"),
    verb(
        "heartbeat",
        "heartbeat TIME",
        "heartbeat interval, ms: 50",
        Kind::Set,
        |text, _| {
            let every_ms = u64::from(count(text.trim_end_matches("ms"), 3_600_000)?);
            Ok(Command::Heartbeat { every_ms })
        },
    )
    .like(Form::Amount, "heartbeat 40"),
    verb(
        "batch",
        "batch COUNT",
        "maximum number of entries in a message: 1",
        Kind::Set,
        |text, _| {
            let entries = count(text, 1_000_000)?;
            Ok(Command::Batch { entries })
        },
    )
    .like(Form::Words, "batch 1"),
    verb(
        "transfer",
        "transfer NODE",
        "make server 4 the leader: 4; ask server 2: 4 via 2",
        Kind::Transfer,
        |text, cluster| about_node(text, cluster, Command::Transfer),
    )
    .like(Form::Servers, "transfer 2"),
    verb(
        "lease",
        "lease SWITCH",
        "leaders answer reads by lease",
        Kind::Protect,
        |text, _| Ok(Command::Lease(switch(text)?)),
    )
    .like(Form::Switch, "lease on"),
    verb(
        "uncommitted-limit",
        "uncommitted-limit BYTES",
        "maximum size of uncommitted entries: 4096",
        Kind::Set,
        |text, _| {
            let bytes = u64::from(count(text, u32::MAX)?);
            Ok(Command::UncommittedLimit { bytes })
        },
    )
    .or(&["limit"])
    .like(Form::Words, "uncommitted-limit 4096"),
    several(
        "snapshot",
        "snapshot NODE",
        "take a snapshot at a server",
        Kind::Compact,
        snapshot,
    )
    .like(Form::Servers, "snapshot 2"),
    verb(
        "compact",
        "compact ENTRIES",
        "snapshot every 8 entries; 8 keep 3; 4096 bytes; off",
        Kind::Compact,
        compact,
    )
    .like(Form::Words, "compact 8"),
    verb(
        "chunk",
        "chunk BYTES",
        "bytes of a snapshot in one message: 32",
        Kind::Set,
        |text, _| {
            let bytes = u64::from(count(text, u32::MAX)?);
            Ok(Command::Chunk { bytes })
        },
    )
    .or(&["piece"])
    .like(Form::Words, "chunk 32"),
    verb(
        "join",
        "join",
        "a new server joins as a learner",
        Kind::Join,
        |text, cluster| match text.trim() {
            "" => Ok(Command::Join),
            seed => {
                let seed = seed.strip_prefix("via ").unwrap_or(seed);
                Ok(Command::JoinVia(cluster.node(seed.trim())?))
            }
        },
    )
    .like(Form::Newcomer, "join"),
    verb(
        "promote",
        "promote NODE",
        "make a learner a voter: 6; even if down: 6 force",
        Kind::Reconfigure,
        promote,
    )
    .like(Form::Servers, "promote 2"),
    verb(
        "demote",
        "demote NODE",
        "make a voter a learner: 3; ask server 2: 3 via 2",
        Kind::Reconfigure,
        |text, cluster| about_node(text, cluster, Command::Demote),
    )
    .like(Form::Servers, "demote 2"),
    verb(
        "remove",
        "remove NODE",
        "remove a server: 2; ask server 3: 2 via 3",
        Kind::Reconfigure,
        |text, cluster| about_node(text, cluster, Command::Remove),
    )
    .like(Form::Servers, "remove 2"),
    verb(
        "reconfigure",
        "reconfigure NODES",
        "set the voters: 1,2,6; with learner 3: 1,2,6 + 3",
        Kind::Reconfigure,
        voters,
    )
    .or(&["voters"])
    .like(Form::Servers, "reconfigure 1,2,3"),
    verb(
        "autopromote",
        "autopromote SWITCH",
        "promote learners that have caught up: on or off",
        Kind::Set,
        |text, _| Ok(Command::AutoPromote(switch(text)?)),
    )
    .like(Form::Switch, "autopromote on"),
    verb(
        "reroute",
        "reroute SWITCH",
        "followers forward requests to the leader: on or off",
        Kind::Set,
        |text, _| Ok(Command::Reroute(switch(text)?)),
    )
    .like(Form::Switch, "reroute on"),
    verb(
        "gossip",
        "gossip SWITCH",
        "servers exchange addresses: on or off",
        Kind::Set,
        |text, _| Ok(Command::Gossip(switch(text)?)),
    )
    .like(Form::Switch, "gossip on"),
    verb(
        "lose-route",
        "lose-route NODE of NODE",
        "a server forgets an address: 2 of 5",
        Kind::Cut,
        |text, cluster| {
            let (at, of) = required(text)?
                .split_once(" of ")
                .ok_or("Name both servers, as in 2 of 5: S2 forgets S5's address")?;
            let (at, of) = (cluster.node(at.trim())?, cluster.node(of.trim())?);
            Ok(Command::LoseRoute { at, of })
        },
    )
    .or(&["forget"])
    .like(Form::Words, "lose-route 2 of 5"),
    verb(
        "readdress",
        "readdress NODE",
        "give a server a new address",
        Kind::Set,
        |text, cluster| {
            required(text)
                .and_then(|text| cluster.node(text))
                .map(Command::Readdress)
        },
    )
    .or(&["move"])
    .like(Form::Servers, "readdress 2"),
    verb(
        "prevote",
        "prevote SWITCH",
        "PreVote: on or off",
        Kind::Protect,
        |text, _| Ok(Command::PreVote(switch(text)?)),
    )
    .like(Form::Switch, "prevote on"),
    verb(
        "checkquorum",
        "checkquorum SWITCH",
        "CheckQuorum: on or off",
        Kind::Protect,
        |text, _| Ok(Command::CheckQuorum(switch(text)?)),
    )
    .like(Form::Switch, "checkquorum on"),
    verb(
        "break",
        "break RULE",
        "make all servers ignore a rule of Raft",
        Kind::Break,
        break_rule,
    )
    .like(Form::Rule, "break one-vote-per-term"),
    verb(
        "keep",
        "keep RULE",
        "keep a broken rule again",
        Kind::Keep,
        keep_rule,
    )
    .like(Form::Rule, "keep one-vote-per-term"),
];
