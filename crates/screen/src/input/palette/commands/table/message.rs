//! Commands for messages in flight, and for manual mode.

use raft_play_files::language::reject_arguments;

use super::super::complete::{suggest_on_and_off, suggest_servers, suggest_servers_with_pending_writes};
use super::super::message::{
    suggest_all_messages, suggest_held_messages, suggest_messages_on_the_wire, suggest_undelivered_messages,
};
use super::super::{PaletteCommand, action_command, cluster_command};
use crate::state::action::{Action, DialogKind};

pub(super) fn commands() -> Vec<PaletteCommand> {
    vec![
        action_command(
            "messages",
            "messages",
            "list the messages, to drop, hold or deliver one",
            |text, _| reject_arguments(text, Action::Ask(DialogKind::Messages)),
        ),
        cluster_command("drop").with_completions(suggest_all_messages),
        cluster_command("hold").with_completions(suggest_messages_on_the_wire),
        cluster_command("release").with_completions(suggest_held_messages),
        cluster_command("deliver").with_completions(suggest_undelivered_messages),
        cluster_command("duplicate").with_completions(suggest_all_messages),
        cluster_command("manual").with_completions(suggest_on_and_off),
        cluster_command("finish-write").with_completions(suggest_servers_with_pending_writes),
        cluster_command("finish-snapshot").with_completions(suggest_servers),
        cluster_command("gossip-now").with_completions(suggest_servers),
    ]
}
