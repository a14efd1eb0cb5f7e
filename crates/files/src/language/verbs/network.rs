//! Network commands: links and partitions.

use raft_simulator::playground::Command;

use super::super::arguments::{parse_percent_as_ppm, parse_span, require_argument};
use super::super::network::{parse_cut, parse_heal, parse_isolate, parse_link_setting, parse_restore};
use super::super::normalize::ArgumentForm;
use super::super::shape::parse_shape;
use super::{ClusterCommandSpec, multi_command_verb, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "partition",
        "partition GROUPS",
        "split the network into groups of servers",
        CommandKind::Partition,
        |text, context| {
            let groups = context.parse_partition_groups(require_argument(text)?)?;
            Ok(Command::Partition(groups))
        },
    )
    .with_aliases(&["part"])
    .with_form_and_example(ArgumentForm::Groups, "partition 1,2|3,4,5"),
    verb(
        "isolate",
        "isolate N",
        "cut one server off from all others",
        CommandKind::Partition,
        parse_isolate,
    )
    .with_form_and_example(ArgumentForm::IsolateTarget, "isolate leader"),
    verb(
        "cut",
        "cut LINK",
        "cut a link, or one direction of it",
        CommandKind::Cut,
        parse_cut,
    )
    .with_form_and_example(ArgumentForm::Link, "cut 1-2"),
    verb(
        "restore",
        "restore LINK",
        "restore a link, or one direction of it",
        CommandKind::Heal,
        parse_restore,
    )
    .with_aliases(&["mend"])
    .with_form_and_example(ArgumentForm::Link, "restore 1-2"),
    verb(
        "shape",
        "shape FORM",
        "give the network a ready-made shape",
        CommandKind::Cut,
        parse_shape,
    )
    .with_syntax("shape ring|star|bridge|one-way|minority|flaky [N]")
    .with_form_and_example(ArgumentForm::Words, "shape ring"),
    multi_command_verb(
        "heal",
        "heal",
        "restore all links, or end every fault with “all”",
        CommandKind::Heal,
        parse_heal,
    )
    .with_syntax("heal [all]")
    .with_form_and_example(ArgumentForm::HealTarget, "heal"),
    multi_command_verb(
        "loss",
        "loss SHARE",
        "lose a share of the messages",
        CommandKind::Link,
        |text, context| {
            parse_link_setting(text, context, |settings, text| {
                settings.loss_ppm = parse_percent_as_ppm(text)?;
                Ok(())
            })
        },
    )
    .with_syntax("loss [LINK] SHARE")
    .with_form_and_example(ArgumentForm::Amount, "loss 30%"),
    multi_command_verb(
        "duplication",
        "duplication SHARE",
        "duplicate a share of the messages",
        CommandKind::Link,
        |text, context| {
            parse_link_setting(text, context, |settings, text| {
                settings.duplication_ppm = parse_percent_as_ppm(text)?;
                Ok(())
            })
        },
    )
    .with_syntax("duplication [LINK] SHARE")
    .with_form_and_example(ArgumentForm::Amount, "duplication 5%"),
    multi_command_verb(
        "reordering",
        "reordering SHARE",
        "reorder a share of the messages",
        CommandKind::Link,
        |text, context| {
            parse_link_setting(text, context, |settings, text| {
                settings.reordering_ppm = parse_percent_as_ppm(text)?;
                Ok(())
            })
        },
    )
    .with_syntax("reordering [LINK] SHARE")
    .with_form_and_example(ArgumentForm::Amount, "reordering 10%"),
    multi_command_verb(
        "straggling",
        "straggling SHARE",
        "delay a share of the messages for seconds",
        CommandKind::Link,
        |text, context| {
            parse_link_setting(text, context, |settings, text| {
                settings.straggling_ppm = parse_percent_as_ppm(text)?;
                Ok(())
            })
        },
    )
    .with_syntax("straggling [LINK] SHARE")
    .with_form_and_example(ArgumentForm::Amount, "straggling 2%"),
    multi_command_verb(
        "latency",
        "latency SPAN",
        "set the delay of messages",
        CommandKind::Link,
        |text, context| {
            parse_link_setting(text, context, |settings, text| {
                settings.latency = parse_span(text)?;
                Ok(())
            })
        },
    )
    .with_syntax("latency [LINK] SPAN")
    .with_form_and_example(ArgumentForm::Amount, "latency 20..30"),
];
