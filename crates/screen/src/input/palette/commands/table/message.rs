//! Commands for messages in flight, and for manual mode.

use raft_play_files::__private::language::bare;

use super::super::complete::{any_node, switches, writing};
use super::super::message::{held, in_flight, not_arrived, on_the_wire};
use super::super::{PaletteCommand, verb, word};
use crate::state::action::{Action, Question};

pub(super) fn words() -> Vec<PaletteCommand> {
    vec![
        word(
            "messages",
            "messages",
            "list the messages, to drop, hold or deliver one",
            |text, _| bare(text, Action::Ask(Question::Messages)),
        ),
        verb("drop").with(in_flight),
        verb("hold").with(on_the_wire),
        verb("release").with(held),
        verb("deliver").with(not_arrived),
        verb("duplicate").with(in_flight),
        verb("manual").with(switches),
        verb("finish-write").with(writing),
        verb("finish-snapshot").with(any_node),
        verb("gossip-now").with(any_node),
    ]
}
