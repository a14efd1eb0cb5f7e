//! Server commands.

use super::super::arguments::{bare, required};
use super::super::node::{disk, drift, elect, is_alive, is_frozen, is_up, on_nodes, restart};
use super::super::wording::Form;
use super::{Verb, several, verb};
use crate::language::command_kind::CommandKind as Kind;
use crate::playground::Command;

pub(super) static VERBS: &[Verb] = &[
    several(
        "crash",
        "crash N",
        "the process dies, its files remain; several: 2,3",
        Kind::Crash,
        |text, cluster| on_nodes(text, cluster, is_alive, |node| Command::Crash(node.id)),
    )
    .or(&["stop", "kill"])
    .like(Form::Servers, "crash 2"),
    several(
        "cut-power",
        "cut-power N",
        "power failure: unsynced data is lost",
        Kind::Crash,
        |text, cluster| on_nodes(text, cluster, is_alive, |node| Command::CutPower(node.id)),
    )
    .or(&["power-cut"])
    .like(Form::Servers, "cut-power 2"),
    verb(
        "tear",
        "tear N",
        "power failure during a write: parts can survive",
        Kind::Crash,
        |text, cluster| Ok(Command::Tear(required(text).and_then(|text| cluster.node(text))?)),
    )
    .like(Form::Servers, "tear 2"),
    several(
        "freeze",
        "freeze N",
        "freeze a server",
        Kind::Freeze,
        |text, cluster| on_nodes(text, cluster, is_up, |node| Command::Freeze(node.id)),
    )
    .like(Form::Servers, "freeze 2"),
    several(
        "restart",
        "restart N",
        "start a stopped server, or thaw a frozen one; or all",
        Kind::Restart,
        restart,
    )
    .or(&["start", "bring-back"])
    .like(Form::Servers, "restart 2"),
    several(
        "thaw",
        "thaw N",
        "let a frozen server continue",
        Kind::Thaw,
        |text, cluster| on_nodes(text, cluster, is_frozen, |node| Command::Thaw(node.id)),
    )
    .like(Form::Servers, "thaw 2"),
    several(
        "fire-timer",
        "fire-timer N",
        "a timer expires now",
        Kind::Time,
        |text, cluster| on_nodes(text, cluster, is_up, |node| Command::FireTimer(node.id)),
    )
    .or(&["fire"])
    .like(Form::Servers, "fire-timer 2"),
    verb(
        "elect",
        "elect N",
        "an election timer expires now",
        Kind::Time,
        elect,
    )
    .or(&["campaign"])
    .like(Form::Servers, "elect 2"),
    verb(
        "tie-timers",
        "tie-timers",
        "all election timers expire now; some: tie 1,2",
        Kind::Time,
        |text, cluster| Ok(Command::TieTimers(cluster.nodes(text)?)),
    )
    .or(&["tie"])
    .like(Form::Servers, "tie-timers 1,2"),
    verb(
        "spread-timers",
        "spread-timers",
        "space the election timers evenly",
        Kind::Time,
        |text, _| bare(text, Command::SpreadTimers),
    )
    .or(&["spread"]),
    verb(
        "disk",
        "disk SPAN",
        "sync in ms: 1..3, 2 50..80; 2 fails, full, repaired",
        Kind::Disk,
        disk,
    )
    .like(Form::Words, "disk 2 50..80"),
    verb(
        "drift",
        "drift N SHARE",
        "clock drift: 3 30%, 3 -30%; 3 0% ends it",
        Kind::Drift,
        drift,
    )
    .like(Form::Amount, "drift 2 30%"),
];
