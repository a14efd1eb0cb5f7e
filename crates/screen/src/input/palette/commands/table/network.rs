//! Network commands: links and partitions.

use raft_play_files::language::reject_arguments;

use super::super::complete::{suggest_network_shapes, suggest_servers};
use super::super::{Completion, PaletteCommand, action_command, cluster_command};
use crate::state::action::{Action, DialogKind};

pub(super) fn commands() -> Vec<PaletteCommand> {
    vec![
        cluster_command("partition"),
        cluster_command("isolate").with_completions(suggest_servers),
        cluster_command("cut"),
        action_command(
            "cut-one-way",
            "cut-one-way",
            "choose a link, and cut it in one direction",
            |text, _| reject_arguments(text, Action::Ask(DialogKind::Link { one_way: true })),
        ),
        cluster_command("restore"),
        cluster_command("shape").with_completions(suggest_network_shapes),
        action_command("links", "links", "show all links", |text, _| {
            reject_arguments(text, Action::Ask(DialogKind::Links))
        }),
        action_command(
            "sliders",
            "sliders",
            "change latency, loss and timeouts while time runs",
            |text, _| reject_arguments(text, Action::Ask(DialogKind::Sliders)),
        ),
        cluster_command("heal")
            .with_screen_parser(|text| (text == "all").then_some(Ok(Action::EndFaults)))
            .with_completions(|_| vec![Completion::new("all", "end every fault, and start all servers")]),
        cluster_command("loss"),
        cluster_command("duplication"),
        cluster_command("reordering"),
        cluster_command("straggling"),
        cluster_command("latency"),
    ]
}
