//! Texts for client sessions (§8, thesis §6.3).

use std::time::Duration;

use raft_consensus::types::{ClusterTime, LogIndex, Payload, SerialNumber, SessionCommand, SessionId};
use raft_consensus::{RoleName, Rule};
use raft_server::machine::SessionRefusal;

use super::duration;
use super::line_draft::LineDraft;
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

pub(crate) fn you_open(to: Option<ServerName<'_>>, timeout_ms: u64) -> LineDraft {
    let timeout = duration(Duration::from_millis(timeout_ms));
    LineDraft::act(to, format!("you open a session {}", place(to)))
        .long(format!(
            "you open a session {}. It expires after {timeout} without use",
            place(to)
        ))
        .because(
            "In a session, a client can repeat a command, and it is executed once",
            "§8, thesis §6.3",
        )
        .value("the session's ID will be the index of its entry".to_owned())
}

pub(crate) fn you_close(wording: Wording<'_>, to: Option<ServerName<'_>>, session: SessionId) -> LineDraft {
    let session = wording.session(session);
    LineDraft::act(to, format!("you close session {session} {}", place(to)))
        .because(
            "A client closes its session at the end. Unused sessions expire",
            "thesis §6.3",
        )
        .value("every server deletes the session's answers, at the same entry".to_owned())
        .otherwise(
            "An open session needs memory, and a log entry with the time every second, until it expires.",
        )
}

pub(crate) fn you_propose_in(
    wording: Wording<'_>,
    to: Option<ServerName<'_>>,
    (session, serial): (SessionId, Option<SerialNumber>),
    command: &str,
) -> LineDraft {
    let what = wording.typed(command);
    let serial = serial.map_or_else(String::new, |serial| serial.to_string());
    let session = wording.session(session);
    let draft = if wording.has_words {
        LineDraft::act(to, format!("you send {what} in session {session}")).long(format!(
            "you send {what} as command {serial} of session {session}, {}",
            place(to)
        ))
    } else {
        LineDraft::act(to, format!("you propose {session}{serial} {what} {}", place(to)))
    };

    draft
        .because(
            "Clients assign unique serial numbers to every command; the state machine tracks the latest of each client",
            "§8",
        )
        .value(format!("the session: {session}, and the command's number in it: {serial}"))
        .otherwise("Sent without a session, a retry would be executed again.")
}

pub(crate) fn you_retry(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    to: Option<ServerName<'_>>,
) -> LineDraft {
    let last = memory.last_proposed();
    let what = last.map_or_else(|| "it".to_owned(), |payload| wording.entry(payload));
    let draft = LineDraft::act(to, format!("you repeat {what} {}", place(to)))
        .because("A client without an answer repeats its command", "§8");
    match last {
        Some(Payload::SessionCommand(_)) => {
            draft.value("it has the same session and serial number as before".to_owned())
        }
        Some(_) | None => {
            draft.value("it is not a command of a session, so it can be executed twice".to_owned())
        }
    }
}

fn place(to: Option<ServerName<'_>>) -> String {
    to.map_or_else(|| "at the leader".to_owned(), |to| format!("at {to}"))
}

pub(crate) fn stamped(own: ServerName<'_>, index: LogIndex, time: ClusterTime) -> LineDraft {
    let seconds = duration(Duration::from_millis(time.nanos() / 1_000_000));
    LineDraft::routine(own, format!("{own} appends the time: entry {index}"))
        .long(format!(
            "{own} appends the cluster's time as entry {index}: {seconds}"
        ))
        .because(
            "Sessions expire by the time in the log, so all servers expire them at the same entry",
            "thesis §6.3",
        )
        .value(format!("the cluster's time: {seconds}"))
        .otherwise("By their own clocks, one server could expire a session that another still has.")
        .about(index)
}

pub(crate) fn opened(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = wording.session(session);
    LineDraft::routine(
        own,
        format!("{own} applies entry {index}: session {session} is open"),
    )
    .because("A session is part of the replicated state", "thesis §6.3")
    .value(format!("its ID is the index of its entry: {session}"))
    .about(index)
}

pub(crate) fn closed(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = wording.session(session);
    LineDraft::routine(
        own,
        format!("{own} applies entry {index}: session {session} is closed"),
    )
    .because("A session is part of the replicated state", "thesis §6.3")
    .value("its answers are deleted".to_owned())
    .otherwise("A later command of this session is refused, because it might have been executed before.")
    .about(index)
}

/// Describes expired sessions. All servers expire a session at the same entry, so only the leader's
/// line is not routine.
pub(crate) fn expired(
    wording: Wording<'_>,
    memory: &NarratorMemory,
    own: ServerName<'_>,
    index: LogIndex,
    sessions: &[SessionId],
) -> LineDraft {
    let names: Vec<String> = sessions.iter().map(|id| wording.session(*id)).collect();
    let (what, verb) = if sessions.len() == 1 {
        ("session", "has")
    } else {
        ("sessions", "have")
    };
    let names = names.join(" ");
    let line = match memory.node(own.id).role() {
        RoleName::Leader => LineDraft::step,
        RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => LineDraft::routine,
    };
    line(own, format!("{what} {names} {verb} expired"))
        .long(format!(
            "{what} {names} {verb} expired, because no command came within the timeout"
        ))
        .because(
            "Sessions expire by the time in the log, so all servers expire them at the same entry",
            "thesis §6.3",
        )
        .value(format!("the time is that of entry {index}"))
        .otherwise("A command in the session would have kept it open.")
        .about(index)
}

pub(crate) fn was_closed(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = wording.session(session);
    LineDraft::routine(
        own,
        format!("{own} applies entry {index}: session {session} was not open"),
    )
    .because("A session is part of the replicated state", "thesis §6.3")
    .value("it was closed before, has expired, or never existed".to_owned())
    .about(index)
}

pub(crate) fn repeated(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    guarded: &SessionCommand,
    answer: &[u8],
) -> LineDraft {
    let name = name(wording, guarded);
    let what = wording.entry(&Payload::Command(guarded.command.clone()));
    LineDraft::step(own, format!("{own} already executed {name}"))
        .long(format!(
            "{own} already executed {name} ({what}): entry {index} returns the stored answer"
        ))
        .rule(Rule::SessionSerialCheck)
        .value(format!(
            "the serial number: {} of session {}",
            guarded.serial,
            wording.session(guarded.session)
        ))
        .value(format!(
            "the stored answer: {}",
            wording.machine_vtable.answer_text(answer)
        ))
        .otherwise("Without the serial number, it would have been executed twice.")
        .about(index)
}

pub(crate) fn not_executed(
    wording: Wording<'_>,
    own: ServerName<'_>,
    index: LogIndex,
    guarded: &SessionCommand,
    reason: SessionRefusal,
) -> LineDraft {
    let name = name(wording, guarded);
    let why = match reason {
        SessionRefusal::NoSession => "its session is not open",
        SessionRefusal::Acknowledged => "its answer was already acknowledged",
        SessionRefusal::WindowFull => "too many answers are not acknowledged",
    };
    LineDraft::step(own, format!("{own} does not execute {name}"))
        .long(format!("{own} does not execute entry {index} ({name}): {why}"))
        .because(
            "A command of a closed session is not executed, because it might have been executed before",
            "thesis §6.3",
        )
        .value(reason.to_string())
        .about(index)
}

fn name(wording: Wording<'_>, guarded: &SessionCommand) -> String {
    if wording.has_words {
        format!("command {}", guarded.serial)
    } else {
        format!("{}{}", guarded.session, guarded.serial)
    }
}

pub(crate) fn told_opened(wording: Wording<'_>, own: ServerName<'_>, session: SessionId) -> LineDraft {
    let session = wording.session(session);
    LineDraft::step(own, format!("{own} answers: session {session} is open"))
        .because(
            "A session's ID is the index of the entry that opened it",
            "thesis §6.3",
        )
        .otherwise("If this answer were lost, the session would expire without use.")
}

pub(crate) fn told_closed(wording: Wording<'_>, own: ServerName<'_>, session: SessionId) -> LineDraft {
    let session = wording.session(session);
    LineDraft::step(own, format!("{own} answers: session {session} is closed"))
        .because(
            "A client is answered when its request is applied",
            "§5.3, thesis §6.3",
        )
        .otherwise(
            "If this answer were lost, the client would ask again, and hear that the session is not open.",
        )
}

pub(crate) fn told_refused(own: ServerName<'_>, index: LogIndex, reason: SessionRefusal) -> LineDraft {
    LineDraft::turn(own, format!("{own} tells its client: not executed"))
        .long(format!(
            "{own} tells its client: entry {index} is in the log, but was not executed"
        ))
        .because(
            "The client must know that its command was not executed",
            "thesis §6.3",
        )
        .value(reason.to_string())
        .about(index)
}
