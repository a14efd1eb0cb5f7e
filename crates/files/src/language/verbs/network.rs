//! Network commands: links and partitions.

use super::super::arguments::{required, share, span};
use super::super::network::{cut, heal, isolate, link_setting, mend};
use super::super::shape::shape;
use super::super::wording::Form;
use super::{Verb, several, verb};
use crate::language::command_kind::CommandKind as Kind;
use crate::playground::Command;

pub(super) static VERBS: &[Verb] = &[
    verb(
        "partition",
        "partition GROUPS",
        "servers reach only their own group: 1,2|3,4,5",
        Kind::Partition,
        |text, cluster| {
            let groups = required(text).and_then(|text| cluster.groups(text))?;
            Ok(Command::Partition(groups))
        },
    )
    .or(&["part"])
    .like(Form::Groups, "partition 1,2|3,4,5"),
    verb(
        "isolate",
        "isolate N",
        "cut one server off from all others",
        Kind::Partition,
        isolate,
    )
    .like(Form::Isolated, "isolate leader"),
    verb("cut", "cut LINK", "cut a link: 1-4, one way 1>4", Kind::Cut, cut).like(Form::Link, "cut 1-2"),
    verb(
        "restore",
        "restore LINK",
        "restore a link: 1-4, one way 1>4",
        Kind::Heal,
        mend,
    )
    .or(&["mend"])
    .like(Form::Link, "restore 1-2"),
    verb(
        "shape",
        "shape FORM",
        "shape of the network: ring, star 3, one-way 3, flaky",
        Kind::Cut,
        shape,
    )
    .like(Form::Words, "shape ring"),
    several(
        "heal",
        "heal",
        "restore all links; heal all ends every fault",
        Kind::Heal,
        heal,
    )
    .like(Form::Healed, "heal"),
    several(
        "loss",
        "loss SHARE",
        "links lose messages: 30%, one link: 1>4 30%",
        Kind::Link,
        |text, cluster| {
            link_setting(text, cluster, |settings, text| {
                settings.loss_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .like(Form::Amount, "loss 30%"),
    several(
        "duplication",
        "duplication SHARE",
        "duplicated messages: 5%, 1>4 5%",
        Kind::Link,
        |text, cluster| {
            link_setting(text, cluster, |settings, text| {
                settings.duplication_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .like(Form::Amount, "duplication 5%"),
    several(
        "reordering",
        "reordering SHARE",
        "reordered messages: 10%, 1>4 10%",
        Kind::Link,
        |text, cluster| {
            link_setting(text, cluster, |settings, text| {
                settings.reordering_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .like(Form::Amount, "reordering 10%"),
    several(
        "straggling",
        "straggling SHARE",
        "messages delayed for seconds: 2%, 1>4 2%",
        Kind::Link,
        |text, cluster| {
            link_setting(text, cluster, |settings, text| {
                settings.straggling_ppm = share(text)?;
                Ok(())
            })
        },
    )
    .like(Form::Amount, "straggling 2%"),
    several(
        "latency",
        "latency SPAN",
        "latency in ms: 20..30, 1>4 20..30",
        Kind::Link,
        |text, cluster| {
            link_setting(text, cluster, |settings, text| {
                settings.latency = span(text)?;
                Ok(())
            })
        },
    )
    .like(Form::Amount, "latency 20..30"),
];
