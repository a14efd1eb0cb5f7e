//! Client commands.

use raft_play_files::__private::language::bare;

use super::super::complete::workloads;
use super::super::{PaletteCommand, verb, word};
use crate::state::action::{Action, Question};

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        verb("propose"),
        verb("workload").with(workloads),
        verb("open-session"),
        verb("propose-in"),
        verb("close-session"),
        verb("retry"),
        word(
            "type-proposal",
            "type-proposal",
            "type a value to propose",
            |text, _| bare(text, Action::Ask(Question::Propose)),
        ),
        verb("read"),
    ]
}
