//! Commands for messages in flight, and for manual mode.

use raft_simulator::playground::Command;

use super::super::cluster::switch;
use super::super::message::on_message;
use super::super::node::node_command;
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "drop",
        "drop ID",
        "lose a message, or the oldest one on a link",
        CommandKind::Drop,
        |text, context| on_message(text, context, Command::Drop),
    )
    .in_full("drop ID|LINK")
    .like(ArgumentForm::Link, "drop leader>2"),
    verb(
        "hold",
        "hold ID",
        "hold a message until it is released",
        CommandKind::Hold,
        |text, context| on_message(text, context, Command::Hold),
    )
    .in_full("hold ID|LINK")
    .like(ArgumentForm::Link, "hold leader>2"),
    verb(
        "release",
        "release ID",
        "release a held message",
        CommandKind::Deliver,
        |text, context| on_message(text, context, Command::Release),
    )
    .in_full("release ID|LINK")
    .like(ArgumentForm::Link, "release leader>2"),
    verb(
        "deliver",
        "deliver ID",
        "deliver a message now",
        CommandKind::Deliver,
        |text, context| on_message(text, context, Command::Deliver),
    )
    .in_full("deliver ID|LINK")
    .like(ArgumentForm::Link, "deliver leader>2"),
    verb(
        "duplicate",
        "duplicate ID",
        "duplicate a message",
        CommandKind::Duplicate,
        |text, context| on_message(text, context, Command::Duplicate),
    )
    .in_full("duplicate ID|LINK")
    .like(ArgumentForm::Link, "duplicate leader>2"),
    verb(
        "manual",
        "manual SWITCH",
        "choose each event yourself",
        CommandKind::Set,
        |text, _| Ok(Command::Manual(switch(text)?)),
    )
    .in_full("manual on|off")
    .like(ArgumentForm::Switch, "manual on"),
    verb(
        "finish-write",
        "finish-write N",
        "finish a server's pending disk write",
        CommandKind::Time,
        |text, context| node_command(text, context, Command::FinishWrite),
    )
    .or(&["write-done"])
    .like(ArgumentForm::Servers, "finish-write 2"),
    verb(
        "finish-snapshot",
        "finish-snapshot N",
        "complete a server's current snapshot",
        CommandKind::Time,
        |text, context| node_command(text, context, Command::FinishSnapshot),
    )
    .or(&["snapshot-done"])
    .like(ArgumentForm::Servers, "finish-snapshot 2"),
    verb(
        "gossip-now",
        "gossip-now N",
        "exchange addresses now",
        CommandKind::Time,
        |text, context| node_command(text, context, Command::GossipNow),
    )
    .like(ArgumentForm::Servers, "gossip-now 2"),
];
