//! Server commands.

use raft_simulator::playground::Command;

use super::super::arguments::reject_arguments;
use super::super::node::{
    is_alive, is_frozen, is_up, parse_disk, parse_drift, parse_elect, parse_node_command,
    parse_node_list_command, parse_restart,
};
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, WIPE, multi_command_verb, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    multi_command_verb(
        "crash",
        "crash N",
        "stop servers, but keep their files",
        CommandKind::Crash,
        |text, context| parse_node_list_command(text, context, is_alive, |node| Command::Crash(node.id)),
    )
    .with_syntax("crash SERVERS|all")
    .with_aliases(&["stop", "kill"])
    .with_form_and_example(ArgumentForm::Servers, "crash 2"),
    multi_command_verb(
        "cut-power",
        "cut-power N",
        "stop servers, and lose their unsynced data",
        CommandKind::Crash,
        |text, context| parse_node_list_command(text, context, is_alive, |node| Command::CutPower(node.id)),
    )
    .with_syntax("cut-power SERVERS|all")
    .with_aliases(&["power-cut"])
    .with_form_and_example(ArgumentForm::Servers, "cut-power 2"),
    verb(
        "tear",
        "tear N",
        "cut the power in the middle of a disk write",
        CommandKind::Crash,
        |text, context| parse_node_command(text, context, Command::Tear),
    )
    .with_form_and_example(ArgumentForm::Servers, "tear 2"),
    multi_command_verb(
        WIPE,
        "wipe N",
        "delete servers' files, as on a lost or damaged disk",
        CommandKind::Wipe,
        |text, context| parse_node_list_command(text, context, |_| true, |node| Command::wipe(node.id)),
    )
    .with_syntax("wipe SERVERS|all")
    .with_form_and_example(ArgumentForm::Servers, "wipe 2"),
    multi_command_verb(
        "freeze",
        "freeze N",
        "suspend servers, which forget nothing",
        CommandKind::Freeze,
        |text, context| parse_node_list_command(text, context, is_up, |node| Command::Freeze(node.id)),
    )
    .with_syntax("freeze SERVERS|all")
    .with_form_and_example(ArgumentForm::Servers, "freeze 2"),
    multi_command_verb(
        "restart",
        "restart N",
        "start stopped servers, or thaw frozen ones",
        CommandKind::Restart,
        parse_restart,
    )
    .with_syntax("restart SERVERS|all")
    .with_aliases(&["start", "bring-back"])
    .with_form_and_example(ArgumentForm::Servers, "restart 2"),
    multi_command_verb(
        "thaw",
        "thaw N",
        "let frozen servers continue",
        CommandKind::Thaw,
        |text, context| parse_node_list_command(text, context, is_frozen, |node| Command::Thaw(node.id)),
    )
    .with_syntax("thaw SERVERS|all")
    .with_form_and_example(ArgumentForm::Servers, "thaw 2"),
    multi_command_verb(
        "fire-timer",
        "fire-timer N",
        "make the timers of servers expire now",
        CommandKind::Time,
        |text, context| parse_node_list_command(text, context, is_up, |node| Command::FireTimer(node.id)),
    )
    .with_syntax("fire-timer SERVERS|all")
    .with_aliases(&["fire"])
    .with_form_and_example(ArgumentForm::Servers, "fire-timer 2"),
    verb(
        "elect",
        "elect N",
        "make a server start an election",
        CommandKind::Time,
        parse_elect,
    )
    .with_aliases(&["campaign"])
    .with_form_and_example(ArgumentForm::Servers, "elect 2"),
    verb(
        "tie-timers",
        "tie-timers",
        "make all or some election timers expire together",
        CommandKind::Time,
        |text, context| Ok(Command::TieTimers(context.parse_node_list(text)?)),
    )
    .with_syntax("tie-timers [SERVERS]")
    .with_aliases(&["tie"])
    .with_form_and_example(ArgumentForm::Servers, "tie-timers 1,2"),
    verb(
        "spread-timers",
        "spread-timers",
        "space the election timers evenly",
        CommandKind::Time,
        |text, _| reject_arguments(text, Command::SpreadTimers),
    )
    .with_aliases(&["spread"]),
    verb(
        "disk",
        "disk SPAN",
        "set how long a sync takes, or give a disk a fault",
        CommandKind::Disk,
        parse_disk,
    )
    .with_syntax("disk [N] SPAN|fails|full|repaired")
    .with_form_and_example(ArgumentForm::DiskSetting, "disk 2 50..80"),
    verb(
        "drift",
        "drift N SHARE",
        "make a server's clock run fast or slow",
        CommandKind::Drift,
        parse_drift,
    )
    .with_syntax("drift N [-]SHARE")
    .with_form_and_example(ArgumentForm::Amount, "drift 2 30%"),
];
