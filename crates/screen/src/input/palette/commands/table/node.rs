//! Server commands.

use raft_play_files::__private::language::bare;

use super::super::complete::{any_node, followers};
use super::super::{PaletteCommand, verb, word};
use crate::cluster::story::Step;
use crate::state::action::Action;

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        word("node", "node N", "select a server", |text, scope| {
            scope.node(text).map(Action::Pick)
        })
        .like("node 3")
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
        verb("crash").with(any_node),
        verb("cut-power").with(any_node),
        verb("tear").with(any_node),
        verb("freeze").with(any_node),
        verb("restart").with(any_node),
        verb("thaw").with(any_node),
        verb("fire-timer").with(any_node),
        verb("elect").with(followers),
        verb("tie-timers"),
        verb("spread-timers"),
        verb("disk"),
        verb("drift"),
    ]
}
