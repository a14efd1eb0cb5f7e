//! Network commands: links and partitions.

use super::super::complete::any_node;
use super::super::form::{bare, required};
use super::super::network::{cut, isolate, link_setting, mend};
use super::super::shape::{shape, shapes};
use super::super::{Word, intent, word};
use crate::input::palette::arguments::{share, span};
use crate::playground::Command;
use crate::state::action::{Action, Question};
use crate::state::intent::Intent;

pub(super) static WORDS: &[Word] = &[
    word(
        "partition",
        "partition GROUPS",
        "servers reach only their own group: 1,2|3,4,5",
        |text, context| {
            let groups = required(text).and_then(|text| context.groups(text))?;
            Ok(Action::Do(Command::Partition(groups)))
        },
    )
    .or(&["part"]),
    word(
        "isolate",
        "isolate N",
        "cut one server off from all others",
        isolate,
    )
    .with(any_node),
    word("cut", "cut LINK", "cut a link: 1-4, one way 1>4", cut),
    word(
        "cut-one-way",
        "cut-one-way",
        "ask for a link to cut one way",
        |text, _| bare(text, Action::Ask(Question::Link { one_way: true })),
    ),
    word(
        "restore",
        "restore LINK",
        "restore a link: 1-4, one way 1>4",
        mend,
    )
    .or(&["mend"]),
    word(
        "shape",
        "shape FORM",
        "shape of the network: ring, star 3, one-way 3, flaky",
        shape,
    )
    .with(shapes),
    word("links", "links", "show all links", |text, _| {
        bare(text, Action::Ask(Question::Links))
    }),
    word(
        "sliders",
        "sliders",
        "latency, loss and timeouts, while time runs",
        |text, _| bare(text, Action::Ask(Question::Sliders)),
    ),
    intent(
        "heal",
        "heal",
        "restore all links; heal all ends every fault",
        |text, _| match text.trim() {
            "all" => Ok(Intent::EndFaults),
            _ => bare(text, Action::Do(Command::Heal)).map(Intent::Released),
        },
    )
    .with(|_| {
        vec![(
            "all".to_owned(),
            "end every fault, and start all servers".to_owned(),
        )]
    }),
    word(
        "loss",
        "loss SHARE",
        "links lose messages: 30%, one link: 1>4 30%",
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.loss_ppm = share(text)?;
                Ok(())
            })
        },
    ),
    word(
        "duplication",
        "duplication SHARE",
        "duplicated messages: 5%, 1>4 5%",
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.duplication_ppm = share(text)?;
                Ok(())
            })
        },
    ),
    word(
        "reordering",
        "reordering SHARE",
        "reordered messages: 10%, 1>4 10%",
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.reordering_ppm = share(text)?;
                Ok(())
            })
        },
    ),
    word(
        "straggling",
        "straggling SHARE",
        "messages delayed for seconds: 2%, 1>4 2%",
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.straggling_ppm = share(text)?;
                Ok(())
            })
        },
    ),
    word(
        "latency",
        "latency SPAN",
        "latency in ms: 20..30, 1>4 20..30",
        |text, context| {
            link_setting(text, context, |settings, text| {
                settings.latency = span(text)?;
                Ok(())
            })
        },
    ),
];
