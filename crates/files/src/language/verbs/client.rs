//! Client commands.

use raft_simulator::playground::Command;

use super::super::arguments::optional_argument;
use super::super::client::{
    parse_close_session, parse_open_session, parse_propose, parse_propose_in, parse_read, parse_workload,
};
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "propose",
        "propose TEXT",
        "send a write to the leader, or to another server",
        CommandKind::Propose,
        parse_propose,
    )
    .with_syntax("propose [N] TEXT")
    .with_aliases(&["write"])
    .with_form_and_example(ArgumentForm::Text, "propose x=7"),
    verb(
        "workload",
        "workload RATE",
        "keep sending this many requests per second",
        CommandKind::Propose,
        parse_workload,
    )
    .with_syntax("workload RATE|off")
    .with_form_and_example(ArgumentForm::Words, "workload 5"),
    verb(
        "open-session",
        "open-session",
        "open a session, which expires after 60s by default",
        CommandKind::Session,
        parse_open_session,
    )
    .with_syntax("open-session [TIME]")
    .with_aliases(&["session"]),
    verb(
        "propose-in",
        "propose-in SESSION TEXT",
        "send a write in a session",
        CommandKind::Propose,
        parse_propose_in,
    )
    .with_syntax("propose-in SESSION [N] TEXT")
    .with_aliases(&["in"])
    .with_form_and_example(ArgumentForm::Text, "propose-in 4 x=1"),
    verb(
        "close-session",
        "close-session SESSION",
        "close a session",
        CommandKind::Session,
        parse_close_session,
    )
    .with_syntax("close-session SESSION [N]")
    .with_aliases(&["close"])
    .with_form_and_example(ArgumentForm::Words, "close-session 4"),
    verb(
        "retry",
        "retry",
        "send the last write again",
        CommandKind::Retry,
        |text, context| {
            let to = match optional_argument(text) {
                Some(receiver) => Some(context.parse_node(receiver)?),
                None => None,
            };
            Ok(Command::Retry { to })
        },
    )
    .with_syntax("retry [N]")
    .with_form_and_example(ArgumentForm::Servers, "retry"),
    verb(
        "read",
        "read KEY",
        "read a key at the leader, or at another server",
        CommandKind::Read,
        parse_read,
    )
    .with_syntax("read [N] KEY [locally|by log|index|lease]")
    .with_form_and_example(ArgumentForm::Text, "read x"),
];
