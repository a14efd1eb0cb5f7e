//! Client commands.

use raft_play_files::language::reject_arguments;

use super::super::complete::suggest_workloads;
use super::super::{PaletteCommand, action_command, cluster_command};
use crate::state::action::{Action, DialogKind};

pub(super) fn commands() -> Vec<PaletteCommand> {
    vec![
        cluster_command("propose"),
        cluster_command("workload").with_completions(suggest_workloads),
        cluster_command("open-session"),
        cluster_command("propose-in"),
        cluster_command("close-session"),
        cluster_command("retry"),
        action_command(
            "type-proposal",
            "type-proposal",
            "type a value to propose",
            |text, _| reject_arguments(text, Action::Ask(DialogKind::Propose)),
        ),
        cluster_command("read"),
    ]
}
