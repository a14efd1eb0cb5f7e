//! Server commands.

use raft_play_files::language::reject_arguments;

use super::super::complete::{suggest_non_leader_servers, suggest_servers};
use super::super::{PaletteCommand, action_command, cluster_command};
use crate::cluster::story::TimeDirection;
use crate::state::action::Action;

pub(super) fn commands() -> Vec<PaletteCommand> {
    vec![
        action_command("node", "node N", "select a server", |text, scope| {
            scope.parse_server(text).map(Action::Pick)
        })
        .with_example("node 3")
        .with_aliases(&["pick", "select"])
        .with_completions(suggest_servers),
        action_command("leader", "leader", "select the leader", |text, _| {
            reject_arguments(text, Action::PickLeader)
        }),
        action_command(
            "follow",
            "follow",
            "keep the current leader selected",
            |text, _| reject_arguments(text, Action::FollowLeader),
        ),
        action_command(
            "previous-node",
            "previous-node",
            "select the previous server",
            |text, _| reject_arguments(text, Action::PickNeighbour(TimeDirection::Back)),
        ),
        action_command("next-node", "next-node", "select the next server", |text, _| {
            reject_arguments(text, Action::PickNeighbour(TimeDirection::Forward))
        }),
        cluster_command("crash").with_completions(suggest_servers),
        cluster_command("cut-power").with_completions(suggest_servers),
        cluster_command("wipe").with_completions(suggest_servers),
        cluster_command("tear").with_completions(suggest_servers),
        cluster_command("freeze").with_completions(suggest_servers),
        cluster_command("restart").with_completions(suggest_servers),
        cluster_command("thaw").with_completions(suggest_servers),
        cluster_command("fire-timer").with_completions(suggest_servers),
        cluster_command("elect").with_completions(suggest_non_leader_servers),
        cluster_command("tie-timers"),
        cluster_command("spread-timers"),
        cluster_command("disk"),
        cluster_command("drift"),
    ]
}
