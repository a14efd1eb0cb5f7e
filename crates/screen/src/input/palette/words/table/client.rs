//! Client commands.

use super::super::client::{close_session, propose, propose_in, read, session, workload};
use super::super::complete::workloads;
use super::super::form::{bare, optional};
use super::super::{Word, word};
use crate::playground::Command;
use crate::state::action::{Action, Question};

pub(super) static WORDS: &[Word] = &[
    word(
        "propose",
        "propose TEXT",
        "propose x=7; at server 2: 2 x=7",
        propose,
    )
    .or(&["write"]),
    word(
        "workload",
        "workload RATE",
        "requests per second: 5 keys 3 skew 80",
        workload,
    )
    .with(workloads),
    word(
        "open-session",
        "open-session",
        "open a session that expires after 60s without use",
        session,
    )
    .or(&["session"]),
    word(
        "propose-in",
        "propose-in SESSION TEXT",
        "propose in session 4: 4 x=1; at server 2: 4 2 x=1",
        propose_in,
    )
    .or(&["in"]),
    word(
        "close-session",
        "close-session SESSION",
        "close session 4: 4; at server 2: 4 2",
        close_session,
    )
    .or(&["close"]),
    word(
        "retry",
        "retry",
        "send the last proposal again; at server 3: 3",
        |text, context| {
            let to = optional(text).map(|text| context.node(text)).transpose()?;
            Ok(Action::Do(Command::Retry { to }))
        },
    ),
    word(
        "type-proposal",
        "type-proposal",
        "type a value to propose",
        |text, _| bare(text, Action::Ask(Question::Propose)),
    ),
    word(
        "read",
        "read KEY",
        "read x; at server 3: 3 x; x by log, index or lease",
        read,
    ),
];
