//! Commands for messages in flight, and for manual mode.

use raft_simulator::playground::Command;

use super::super::cluster::parse_switch;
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
    .with_form_and_example(ArgumentForm::Link, "drop leader>2"),
    verb(
        "hold",
        "hold ID",
        "hold a message until it is released",
        CommandKind::Hold,
        |text, context| parse_message_command(text, context, Command::Hold),
    )
    .with_syntax("hold ID|LINK")
    .with_form_and_example(ArgumentForm::Link, "hold leader>2"),
    verb(
        "release",
        "release ID",
        "release a held message",
        CommandKind::Deliver,
        |text, context| parse_message_command(text, context, Command::Release),
    )
    .with_syntax("release ID|LINK")
    .with_form_and_example(ArgumentForm::Link, "release leader>2"),
    verb(
        "deliver",
        "deliver ID",
        "deliver a message now",
        CommandKind::Deliver,
        |text, context| parse_message_command(text, context, Command::Deliver),
    )
    .with_syntax("deliver ID|LINK")
    .with_form_and_example(ArgumentForm::Link, "deliver leader>2"),
    verb(
        "duplicate",
        "duplicate ID",
        "duplicate a message",
        CommandKind::Duplicate,
        |text, context| parse_message_command(text, context, Command::Duplicate),
    )
    .with_syntax("duplicate ID|LINK")
    .with_form_and_example(ArgumentForm::Link, "duplicate leader>2"),
    verb(
        "manual",
        "manual SWITCH",
        "choose each event yourself",
        CommandKind::Set,
        |text, _| Ok(Command::Manual(parse_switch(text)?)),
    )
    .with_syntax("manual on|off")
    .with_form_and_example(ArgumentForm::Switch, "manual on"),
    verb(
        "finish-write",
        "finish-write N",
        "finish a server's pending disk write",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::FinishWrite),
    )
    .with_aliases(&["write-done"])
    .with_form_and_example(ArgumentForm::Servers, "finish-write 2"),
    verb(
        "finish-snapshot",
        "finish-snapshot N",
        "complete a server's current snapshot",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::FinishSnapshot),
    )
    .with_aliases(&["snapshot-done"])
    .with_form_and_example(ArgumentForm::Servers, "finish-snapshot 2"),
    verb(
        "gossip-now",
        "gossip-now N",
        "exchange addresses now",
        CommandKind::Time,
        |text, context| parse_node_command(text, context, Command::GossipNow),
    )
    .with_form_and_example(ArgumentForm::Servers, "gossip-now 2"),
];
