//! Network commands: links and partitions.

use raft_simulator::playground::Command;

use super::super::arguments::{required, share, span};
use super::super::network::{cut, heal, isolate, link_setting, mend};
use super::super::normalize::ArgumentForm;
use super::super::shape::shape;
use super::{ClusterCommandSpec, several, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "partition",
        "partition GROUPS",
        "split the network into groups of servers",
        CommandKind::Partition,
        |text, context| {
            let groups = required(text).and_then(|text| context.groups(text))?;
            Ok(Command::Partition(groups))
        },
    )
    .or(&["part"])
    .like(ArgumentForm::Groups, "partition 1,2|3,4,5"),
    verb(
        "isolate",
        "isolate N",
        "cut one server off from all others",
        CommandKind::Partition,
        isolate,
    )
    .like(ArgumentForm::Isolated, "isolate leader"),
    verb(
        "cut",
        "cut LINK",
        "cut a link, or one direction of it",
        CommandKind::Cut,
        cut,
    )
    .like(ArgumentForm::Link, "cut 1-2"),
    verb(
        "restore",
        "restore LINK",
        "restore a link, or one direction of it",
        CommandKind::Heal,
        mend,
    )
    .or(&["mend"])
    .like(ArgumentForm::Link, "restore 1-2"),
    verb(
        "shape",
        "shape FORM",
        "give the network a ready-made shape",
        CommandKind::Cut,
        shape,
    )
    .in_full("shape ring|star|bridge|one-way|minority|flaky [N]")
    .like(ArgumentForm::Words, "shape ring"),
    several(
        "heal",
        "heal",
        "restore all links, or end every fault with “all”",
        CommandKind::Heal,
        heal,
    )
    .in_full("heal [all]")
    .like(ArgumentForm::Healed, "heal"),
    several(
        "loss",
        "loss SHARE",
        "lose a share of the messages",
        CommandKind::Link,
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.loss_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .in_full("loss [LINK] SHARE")
    .like(ArgumentForm::Amount, "loss 30%"),
    several(
        "duplication",
        "duplication SHARE",
        "duplicate a share of the messages",
        CommandKind::Link,
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.duplication_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .in_full("duplication [LINK] SHARE")
    .like(ArgumentForm::Amount, "duplication 5%"),
    several(
        "reordering",
        "reordering SHARE",
        "reorder a share of the messages",
        CommandKind::Link,
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.reordering_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .in_full("reordering [LINK] SHARE")
    .like(ArgumentForm::Amount, "reordering 10%"),
    several(
        "straggling",
        "straggling SHARE",
        "delay a share of the messages for seconds",
        CommandKind::Link,
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.straggling_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .in_full("straggling [LINK] SHARE")
    .like(ArgumentForm::Amount, "straggling 2%"),
    several(
        "latency",
        "latency SPAN",
        "set the delay of messages",
        CommandKind::Link,
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.latency = span(text)?;
                Ok(())
            })
        },
    )
    .in_full("latency [LINK] SPAN")
    .like(ArgumentForm::Amount, "latency 20..30"),
];
