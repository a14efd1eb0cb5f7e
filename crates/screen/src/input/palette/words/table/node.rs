//! Server commands.

use super::super::complete::{any_node, followers};
use super::super::form::{bare, required};
use super::super::node::{disk, drift, elect, node_command, on_nodes};
use super::super::{Word, intent, word};
use crate::cluster::story::Step;
use crate::playground::Command;
use crate::state::action::{Action, Verb};

pub(super) static WORDS: &[Word] = &[
    word("node", "node N", "select a node", |text, context| {
        context.node(text).map(Action::Pick)
    })
    .or(&["pick", "select"])
    .with(any_node),
    word("leader", "leader", "select the leader", |text, _| {
        bare(text, Action::PickLeader)
    }),
    word(
        "follow",
        "follow",
        "keep the current leader selected",
        |text, _| bare(text, Action::FollowLeader),
    ),
    word(
        "previous-node",
        "previous-node",
        "select the previous server",
        |text, _| bare(text, Action::PickNeighbour(Step::Back)),
    ),
    word("next-node", "next-node", "select the next server", |text, _| {
        bare(text, Action::PickNeighbour(Step::Forward))
    }),
    intent(
        "crash",
        "crash N",
        "the process dies, its files remain; several: 2,3",
        |text, context| on_nodes(text, context, Verb::Crash),
    )
    .or(&["stop", "kill"])
    .with(any_node),
    intent(
        "cut-power",
        "cut-power N",
        "power failure: unsynced data is lost",
        |text, context| on_nodes(text, context, Verb::CutPower),
    )
    .or(&["power-cut"])
    .with(any_node),
    word(
        "tear",
        "tear N",
        "power failure during a write: parts can survive",
        |text, context| {
            Ok(Action::Do(Command::Tear(
                required(text).and_then(|text| context.node(text))?,
            )))
        },
    )
    .with(any_node),
    intent("freeze", "freeze N", "freeze a server", |text, context| {
        on_nodes(text, context, Verb::Freeze)
    })
    .with(any_node),
    intent(
        "restart",
        "restart N",
        "start a stopped server, or thaw a frozen one; or all",
        |text, context| on_nodes(text, context, Verb::Restart),
    )
    .or(&["start", "bring-back"])
    .with(any_node),
    word(
        "thaw",
        "thaw N",
        "let a frozen server continue",
        |text, context| node_command(text, context, Command::Thaw),
    )
    .with(any_node),
    intent(
        "fire-timer",
        "fire-timer N",
        "a timer expires now",
        |text, context| on_nodes(text, context, Verb::FireTimer),
    )
    .or(&["fire"])
    .with(any_node),
    word("elect", "elect N", "an election timer expires now", elect)
        .or(&["campaign"])
        .with(followers),
    word(
        "tie-timers",
        "tie-timers",
        "all election timers expire now; some: tie 1,2",
        |text, context| Ok(Action::Do(Command::TieTimers(context.nodes(text)?))),
    )
    .or(&["tie"]),
    word(
        "spread-timers",
        "spread-timers",
        "space the election timers evenly",
        |text, _| bare(text, Action::Do(Command::SpreadTimers)),
    )
    .or(&["spread"]),
    word(
        "disk",
        "disk SPAN",
        "sync in ms: 1..3, 2 50..80; 2 fails, full, repaired",
        disk,
    ),
    word(
        "drift",
        "drift N SHARE",
        "clock drift: 3 30%, 3 -30%; 3 0% ends it",
        drift,
    ),
];
