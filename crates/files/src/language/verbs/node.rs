//! Server commands.

use raft_simulator::playground::Command;

use super::super::arguments::{bare, required};
use super::super::node::{disk, drift, elect, is_alive, is_frozen, is_up, on_nodes, restart};
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, several, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    several(
        "crash",
        "crash N",
        "stop servers, but keep their files",
        CommandKind::Crash,
        |text, context| on_nodes(text, context, is_alive, |node| Command::Crash(node.id)),
    )
    .in_full("crash NODES|all")
    .or(&["stop", "kill"])
    .like(ArgumentForm::Servers, "crash 2"),
    several(
        "cut-power",
        "cut-power N",
        "stop servers, and lose their unsynced data",
        CommandKind::Crash,
        |text, context| on_nodes(text, context, is_alive, |node| Command::CutPower(node.id)),
    )
    .in_full("cut-power NODES|all")
    .or(&["power-cut"])
    .like(ArgumentForm::Servers, "cut-power 2"),
    verb(
        "tear",
        "tear N",
        "cut the power in the middle of a disk write",
        CommandKind::Crash,
        |text, context| Ok(Command::Tear(required(text).and_then(|text| context.node(text))?)),
    )
    .like(ArgumentForm::Servers, "tear 2"),
    several(
        "freeze",
        "freeze N",
        "suspend servers, which forget nothing",
        CommandKind::Freeze,
        |text, context| on_nodes(text, context, is_up, |node| Command::Freeze(node.id)),
    )
    .in_full("freeze NODES|all")
    .like(ArgumentForm::Servers, "freeze 2"),
    several(
        "restart",
        "restart N",
        "start stopped servers, or thaw frozen ones",
        CommandKind::Restart,
        restart,
    )
    .in_full("restart NODES|all")
    .or(&["start", "bring-back"])
    .like(ArgumentForm::Servers, "restart 2"),
    several(
        "thaw",
        "thaw N",
        "let frozen servers continue",
        CommandKind::Thaw,
        |text, context| on_nodes(text, context, is_frozen, |node| Command::Thaw(node.id)),
    )
    .in_full("thaw NODES|all")
    .like(ArgumentForm::Servers, "thaw 2"),
    several(
        "fire-timer",
        "fire-timer N",
        "make the timers of servers expire now",
        CommandKind::Time,
        |text, context| on_nodes(text, context, is_up, |node| Command::FireTimer(node.id)),
    )
    .in_full("fire-timer NODES|all")
    .or(&["fire"])
    .like(ArgumentForm::Servers, "fire-timer 2"),
    verb(
        "elect",
        "elect N",
        "make a server start an election",
        CommandKind::Time,
        elect,
    )
    .or(&["campaign"])
    .like(ArgumentForm::Servers, "elect 2"),
    verb(
        "tie-timers",
        "tie-timers",
        "make all or some election timers expire together",
        CommandKind::Time,
        |text, context| Ok(Command::TieTimers(context.nodes(text)?)),
    )
    .in_full("tie-timers [NODES]")
    .or(&["tie"])
    .like(ArgumentForm::Servers, "tie-timers 1,2"),
    verb(
        "spread-timers",
        "spread-timers",
        "space the election timers evenly",
        CommandKind::Time,
        |text, _| bare(text, Command::SpreadTimers),
    )
    .or(&["spread"]),
    verb(
        "disk",
        "disk SPAN",
        "set how long a sync takes, or give a disk a fault",
        CommandKind::Disk,
        disk,
    )
    .in_full("disk [N] SPAN|fails|full|repaired")
    .like(ArgumentForm::Words, "disk 2 50..80"),
    verb(
        "drift",
        "drift N SHARE",
        "make a server's clock run fast or slow",
        CommandKind::Drift,
        drift,
    )
    .in_full("drift N [-]SHARE")
    .like(ArgumentForm::Amount, "drift 2 30%"),
];
