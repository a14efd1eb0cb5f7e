//! Commands for messages in flight, and for manual mode.

use raft_simulator::playground::Command;

use super::super::cluster::switch;
use super::super::message::parse_message_command;
use super::super::node::parse_node_command;
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "drop",
        "drop ID",
        "lose a message, or the oldest one on a link",
        CommandKind::Drop,
        |text, context| parse_message_command(text, context, Command::Drop),
    )
    .with_syntax("drop ID|LINK")
    .like(ArgumentForm::Link, "drop leader>2"),
    verb(
        "hold",
        "hold ID",
        "hold a message until it is released",
        CommandKind::Hold,
        |text, context| parse_message_command(text, context, Command::Hold),
    )
    .with_syntax("hold ID|LINK")
    .like(ArgumentForm::Link, "hold leader>2"),
    verb(
        "release",
        "release ID",
        "release a held message",
        CommandKind::Deliver,
        |text, context| parse_message_command(text, context, Command::Release),
    )
    .with_syntax("release ID|LINK")
    .like(ArgumentForm::Link, "release leader>2"),
    verb(
        "deliver",
        "deliver ID",
        "deliver a message now",
        CommandKind::Deliver,
        |text, context| parse_message_command(text, context, Command::Deliver),
    )
    .with_syntax("deliver ID|LINK")
    .like(ArgumentForm::Link, "deliver leader>2"),
    verb(
        "duplicate",
        "duplicate ID",
        "duplicate a message",
        CommandKind::Duplicate,
        |text, context| parse_message_command(text, context, Command::Duplicate),
    )
    .with_syntax("duplicate ID|LINK")
    .like(ArgumentForm::Link, "duplicate leader>2"),
    verb(
        "manual",
        "manual SWITCH",
        "choose each event yourself",
        CommandKind::Set,
        |text, _| Ok(Command::Manual(switch(text)?)),
    )
    .with_syntax("manual on|off")
    .like(ArgumentForm::Switch, "manual on"),
    verb(
        "finish-write",
        "finish-write N",
        "finish a server's pending disk write",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::FinishWrite),
    )
    .with_aliases(&["write-done"])
    .like(ArgumentForm::Servers, "finish-write 2"),
    verb(
        "finish-snapshot",
        "finish-snapshot N",
        "complete a server's current snapshot",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::FinishSnapshot),
    )
    .with_aliases(&["snapshot-done"])
    .like(ArgumentForm::Servers, "finish-snapshot 2"),
    verb(
        "gossip-now",
        "gossip-now N",
        "exchange addresses now",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::GossipNow),
    )
    .like(ArgumentForm::Servers, "gossip-now 2"),
];
