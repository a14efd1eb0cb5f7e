//! Client commands.

use super::super::arguments::optional;
use super::super::client::{close_session, propose, propose_in, read, session, workload};
use super::super::wording::Form;
use super::{Verb, verb};
use crate::language::command_kind::CommandKind as Kind;
use crate::playground::Command;

pub(super) static VERBS: &[Verb] = &[
    verb(
        "propose",
        "propose TEXT",
        "propose x=7; at server 2: 2 x=7",
        Kind::Propose,
        propose,
    )
    .or(&["write"])
    .like(Form::Text, "propose x=7"),
    verb(
        "workload",
        "workload RATE",
        "send requests all the time, such as 5 per second",
        Kind::Propose,
        workload,
    )
    .like(Form::Words, "workload 5"),
    verb(
        "open-session",
        "open-session",
        "open a session that expires after 60s without use",
        Kind::Session,
        session,
    )
    .or(&["session"]),
    verb(
        "propose-in",
        "propose-in SESSION TEXT",
        "propose in session 4: 4 x=1; at server 2: 4 2 x=1",
        Kind::Propose,
        propose_in,
    )
    .or(&["in"])
    .like(Form::Text, "propose-in 4 x=1"),
    verb(
        "close-session",
        "close-session SESSION",
        "close session 4: 4; at server 2: 4 2",
        Kind::Session,
        close_session,
    )
    .or(&["close"])
    .like(Form::Words, "close-session 4"),
    verb(
        "retry",
        "retry",
        "send the last proposal again; at server 3: 3",
        Kind::Retry,
        |text, cluster| {
            let to = optional(text).map(|text| cluster.node(text)).transpose()?;
            Ok(Command::Retry { to })
        },
    )
    .like(Form::Servers, "retry"),
    verb(
        "read",
        "read KEY",
        "read a key; “read 3 x” asks S3 for x",
        Kind::Read,
        read,
    )
    .like(Form::Text, "read x"),
];
