//! Client commands.

use raft_simulator::playground::Command;

use super::super::arguments::optional;
use super::super::client::{close_session, propose, propose_in, read, session, workload};
use super::super::normalize::ArgumentForm;
use super::{ClusterCommandSpec, verb};
use crate::language::command_kind::CommandKind;

pub(super) static VERBS: &[ClusterCommandSpec] = &[
    verb(
        "propose",
        "propose TEXT",
        "send a write to the leader, or to another server",
        CommandKind::Propose,
        propose,
    )
    .in_full("propose [N] TEXT")
    .or(&["write"])
    .like(ArgumentForm::Text, "propose x=7"),
    verb(
        "workload",
        "workload RATE",
        "keep sending this many requests per second",
        CommandKind::Propose,
        workload,
    )
    .in_full("workload RATE|off")
    .like(ArgumentForm::Words, "workload 5"),
    verb(
        "open-session",
        "open-session",
        "open a session, which expires after 60s by default",
        CommandKind::Session,
        session,
    )
    .in_full("open-session [TIME]")
    .or(&["session"]),
    verb(
        "propose-in",
        "propose-in SESSION TEXT",
        "send a write in a session",
        CommandKind::Propose,
        propose_in,
    )
    .in_full("propose-in SESSION [N] TEXT")
    .or(&["in"])
    .like(ArgumentForm::Text, "propose-in 4 x=1"),
    verb(
        "close-session",
        "close-session SESSION",
        "close a session",
        CommandKind::Session,
        close_session,
    )
    .in_full("close-session SESSION [N]")
    .or(&["close"])
    .like(ArgumentForm::Words, "close-session 4"),
    verb(
        "retry",
        "retry",
        "send the last write again",
        CommandKind::Retry,
        |text, context| {
            let to = optional(text).map(|text| context.node(text)).transpose()?;
            Ok(Command::Retry { to })
        },
    )
    .in_full("retry [N]")
    .like(ArgumentForm::Servers, "retry"),
    verb(
        "read",
        "read KEY",
        "read a key at the leader, or at another server",
        CommandKind::Read,
        read,
    )
    .in_full("read [N] KEY [by log|index|lease]")
    .like(ArgumentForm::Text, "read x"),
];
