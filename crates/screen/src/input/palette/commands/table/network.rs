//! Network commands: links and partitions.

use raft_play_files::__private::language::bare;

use super::super::complete::{any_node, shapes};
use super::super::{PaletteCommand, verb, word};
use crate::state::action::{Action, Question};
use crate::state::intent::PaletteIntent;

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        verb("partition"),
        verb("isolate").with(any_node),
        verb("cut"),
        word(
            "cut-one-way",
            "cut-one-way",
            "choose a link, and cut it in one direction",
            |text, _| bare(text, Action::Ask(Question::Link { one_way: true })),
        ),
        verb("restore"),
        verb("shape").with(shapes),
        word("links", "links", "show all links", |text, _| {
            bare(text, Action::Ask(Question::Links))
        }),
        word(
            "sliders",
            "sliders",
            "change latency, loss and timeouts while time runs",
            |text, _| bare(text, Action::Ask(Question::Sliders)),
        ),
        verb("heal")
            .except(|text| (text == "all").then_some(Ok(PaletteIntent::EndFaults)))
            .with(|_| {
                vec![(
                    "all".to_owned(),
                    "end every fault, and start all servers".to_owned(),
                )]
            }),
        verb("loss"),
        verb("duplication"),
        verb("reordering"),
        verb("straggling"),
        verb("latency"),
    ]
}
