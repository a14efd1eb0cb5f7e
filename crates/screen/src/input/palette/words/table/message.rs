//! Commands for messages in flight, and for manual mode.

use super::super::cluster::switch;
use super::super::complete::{any_node, switches, writing};
use super::super::form::bare;
use super::super::message::{held, in_flight, not_arrived, on_message, on_the_wire};
use super::super::node::node_command;
use super::super::{Word, word};
use crate::playground::Command;
use crate::state::action::{Action, Question};

pub(super) static WORDS: &[Word] = &[
    word(
        "messages",
        "messages",
        "list the messages, to drop, hold or deliver one",
        |text, _| bare(text, Action::Ask(Question::Messages)),
    ),
    word("drop", "drop ID", "lose a message", |text, context| {
        on_message(text, context, Command::Drop)
    })
    .with(in_flight),
    word(
        "hold",
        "hold ID",
        "hold a message until it is released",
        |text, context| on_message(text, context, Command::Hold),
    )
    .with(on_the_wire),
    word(
        "release",
        "release ID",
        "release a held message",
        |text, context| on_message(text, context, Command::Release),
    )
    .with(held),
    word(
        "deliver",
        "deliver ID",
        "deliver a message now",
        |text, context| on_message(text, context, Command::Deliver),
    )
    .with(not_arrived),
    word(
        "duplicate",
        "duplicate ID",
        "duplicate a message",
        |text, context| on_message(text, context, Command::Duplicate),
    )
    .with(in_flight),
    word(
        "manual",
        "manual SWITCH",
        "choose each event yourself: on or off",
        |text, _| Ok(Action::Do(Command::Manual(switch(text)?))),
    )
    .with(switches),
    word(
        "finish-write",
        "finish-write N",
        "complete a server's current write",
        |text, context| node_command(text, context, Command::FinishWrite),
    )
    .or(&["write-done"])
    .with(writing),
    word(
        "finish-snapshot",
        "finish-snapshot N",
        "complete a server's current snapshot",
        |text, context| node_command(text, context, Command::FinishSnapshot),
    )
    .or(&["snapshot-done"])
    .with(any_node),
    word(
        "gossip-now",
        "gossip-now N",
        "exchange addresses now",
        |text, context| node_command(text, context, Command::GossipNow),
    )
    .with(any_node),
];
