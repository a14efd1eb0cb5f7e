//! Texts for client sessions (§8, thesis §6.3).

use std::time::Duration;

use raft_consensus::types::{ClusterTime, LogIndex, Payload, SerialNumber, SessionCommand, SessionId};
use raft_consensus::{RoleName, Rule};
use raft_server::machine::SessionRefusal;

use super::line_draft::LineDraft;
use super::naming::format_answer_to_command;
use super::{format_duration, format_nanos};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

/// Returns e.g. the line `you open a session at S1`.
pub(crate) fn describe_open_request(target: Option<ServerName<'_>>, timeout_ms: u64) -> LineDraft {
    let timeout = format_duration(Duration::from_millis(timeout_ms));
    let short = format!("you open a session {}", format_destination(target));
    LineDraft::new_user_action(target, short)
        .with_long_form(format!(
            "you open a session {}. It expires after {timeout} without use",
            format_destination(target)
        ))
        .with_reason_premises(&[Rule::SessionSerialCheck])
        .with_reason(
            "In a session, a client can repeat a command, and it is executed once",
            "§8, thesis §6.3",
        )
        .with_fact("the session's ID will be the index of its entry".to_owned())
}

/// Returns e.g. the line `you close session 4 at S1`.
pub(crate) fn describe_close_request(target: Option<ServerName<'_>>, session: SessionId) -> LineDraft {
    let session = session.number();
    let short = format!("you close session {session} {}", format_destination(target));
    LineDraft::new_user_action(target, short)
        .with_reason(
            "A client closes its session at the end. Unused sessions expire",
            "thesis §6.3",
        )
        .with_fact("every server deletes the session's answers, at the same entry".to_owned())
        .with_counterfactual(
            "An open session needs memory, and a log entry with the time every second, until it expires.",
        )
}

/// Returns e.g. the line `you send x=1 in session 4`, or in notation `you propose s4#1 x=1 at S1`.
pub(crate) fn describe_session_proposal(
    wording: Wording<'_>,
    target: Option<ServerName<'_>>,
    session: SessionId,
    serial: Option<SerialNumber>,
    command: &str,
) -> LineDraft {
    let command_label = wording.describe_typed_command(command);
    let serial = serial.map_or_else(String::new, |serial| serial.to_string());
    let session = session.number();

    let draft = LineDraft::new_user_action(target, format!("you send {command_label} in session {session}"))
        .with_long_form(format!(
            "you send {command_label} as command {serial} of session {session}, {}",
            format_destination(target)
        ));

    draft
        .with_reason_premises(&[Rule::SessionSerialCheck])
        .with_reason(
            "Clients assign unique serial numbers to every command; the state machine tracks the \
             latest of each client",
            "§8",
        )
        .with_fact(format!(
            "the session: {session}, and the command's number in it: {serial}"
        ))
        .with_counterfactual("Sent without a session, a retry would be executed again.")
}

/// Describes that the user sends the last proposal again: `you repeat x=1 at S1`.
pub(crate) fn describe_retry(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    target: Option<ServerName<'_>>,
) -> LineDraft {
    let last_proposal = memory.last_proposed();
    let command_label =
        last_proposal.map_or_else(|| "it".to_owned(), |payload| wording.describe_payload(payload));
    let duplicate_risk = match last_proposal {
        Some(Payload::SessionCommand(_)) => "it has the same session and serial number as before",
        Some(_) | None => "it is not a command of a session, so it can be executed twice",
    };
    let short = format!("you repeat {command_label} {}", format_destination(target));
    LineDraft::new_user_action(target, short)
        .with_reason("A client without an answer repeats its command", "§8")
        .with_fact(duplicate_risk.to_owned())
}

/// Returns e.g. `at S2`, or `at the leader` if the request names no server.
fn format_destination(target: Option<ServerName<'_>>) -> String {
    match target {
        Some(server) => format!("at {server}"),
        None => "at the leader".to_owned(),
    }
}

/// Returns e.g. the line `S1 appends the time: entry 7`.
pub(crate) fn describe_timestamp_appended(
    leader: ServerName<'_>,
    index: LogIndex,
    time: ClusterTime,
) -> LineDraft {
    let timestamp = format_nanos(time.nanos());
    LineDraft::new_routine(leader, format!("{leader} appends the time: entry {index}"))
        .with_long_form(format!(
            "{leader} appends the cluster's time as entry {index}: {timestamp}"
        ))
        .with_reason(
            "Sessions expire by the time in the log, so all servers expire them at the same entry",
            "thesis §6.3",
        )
        .with_fact(format!("the cluster's time: {timestamp}"))
        .with_counterfactual("By their own clocks, one server could expire a session that another still has.")
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 applies entry 4: session 4 is open`.
pub(crate) fn describe_session_opened(
    server: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = session.number();
    let short = format!("{server} applies entry {index}: session {session} is open");
    LineDraft::new_routine(server, short)
        .with_reason("A session is part of the replicated state", "thesis §6.3")
        .with_fact(format!("its ID is the index of its entry: {session}"))
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 applies entry 9: session 4 is closed`.
pub(crate) fn describe_session_closed(
    server: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = session.number();
    let short = format!("{server} applies entry {index}: session {session} is closed");
    LineDraft::new_routine(server, short)
        .with_reason("A session is part of the replicated state", "thesis §6.3")
        .with_fact("its answers are deleted".to_owned())
        .with_counterfactual(
            "A later command of this session is refused, because it might have been executed before.",
        )
        .with_entry_index(index)
}

/// Describes the sessions that expire at the entry `index`: `session 4 has expired`.
///
/// All servers expire a session at the same entry, so the line is routine except on the leader.
pub(crate) fn describe_sessions_expired(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    index: LogIndex,
    sessions: &[SessionId],
) -> LineDraft {
    let session_ids: Vec<String> = sessions.iter().map(|id| id.number().to_string()).collect();
    let id_list = session_ids.join(" ");
    let short = if sessions.len() == 1 {
        format!("session {id_list} has expired")
    } else {
        format!("sessions {id_list} have expired")
    };
    let long = format!("{short}, because no command came within the timeout");

    let draft = match memory.node(server.id).role_name() {
        RoleName::Leader => LineDraft::new_step(server, short),
        RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => {
            LineDraft::new_routine(server, short)
        }
    };

    draft
        .with_long_form(long)
        .with_reason(
            "Sessions expire by the time in the log, so all servers expire them at the same entry",
            "thesis §6.3",
        )
        .with_fact(format!("the time is that of entry {index}"))
        .with_counterfactual("A command in the session would have kept it open.")
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 applies entry 9: session 4 was not open`.
pub(crate) fn describe_close_of_unknown_session(
    server: ServerName<'_>,
    index: LogIndex,
    session: SessionId,
) -> LineDraft {
    let session = session.number();
    let short = format!("{server} applies entry {index}: session {session} was not open");
    LineDraft::new_routine(server, short)
        .with_reason("A session is part of the replicated state", "thesis §6.3")
        .with_fact("it was closed before, has expired, or never existed".to_owned())
        .with_entry_index(index)
}

/// Describes a retried command that is not executed again: `S1 already executed command #2`.
pub(crate) fn describe_duplicate_command(
    wording: Wording<'_>,
    server: ServerName<'_>,
    index: LogIndex,
    request: &SessionCommand,
    stored_answer: &[u8],
) -> LineDraft {
    let command_id = format!("command {}", request.serial);
    let command_label = wording.describe_payload(&Payload::Command(request.command.clone()));

    LineDraft::new_step(server, format!("{server} already executed {command_id}"))
        .with_long_form(format!(
            "{server} already executed {command_id} ({command_label}): entry {index} returns \
             the stored answer"
        ))
        .with_breakable_rule(Rule::SessionSerialCheck)
        .with_fact(format!(
            "the serial number: {} of session {}",
            request.serial,
            request.session.number()
        ))
        .with_unseen_fact(format!(
            "the stored answer: {}",
            format_answer_to_command(wording, &request.command, stored_answer)
        ))
        .with_counterfactual("Without the serial number, it would have been executed twice.")
        .with_entry_index(index)
}

/// Describes a committed command that its session refuses: `S1 does not execute command #2`.
pub(crate) fn describe_refused_command(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    index: LogIndex,
    request: &SessionCommand,
    reason: SessionRefusal,
) -> LineDraft {
    let command_id = format!("command {}", request.serial);

    // A session that the log opens and never closes can only have expired.
    let logged_payload = |number| Some(&memory.entry(server.id, LogIndex::new(number))?.payload);
    let mut payloads = (request.session.number()..index.number()).map_while(logged_payload);
    let has_expired = matches!(payloads.next(), Some(Payload::OpenSession { .. }))
        && payloads.all(|payload| *payload != Payload::CloseSession(request.session));

    let explanation = match reason {
        SessionRefusal::NoSession if has_expired => "its session has expired",
        SessionRefusal::NoSession => "its session is not open",
        SessionRefusal::Acknowledged => "its answer was already acknowledged",
        SessionRefusal::WindowFull => "too many answers are not acknowledged",
    };

    LineDraft::new_step(server, format!("{server} does not execute {command_id}"))
        .with_long_form(format!(
            "{server} does not execute entry {index} ({command_id}): {explanation}"
        ))
        .with_reason(
            "A command of a closed session is not executed, because it might have been executed before",
            "thesis §6.3",
        )
        .with_fact(reason.to_string())
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 answers: session 4 is open`.
pub(crate) fn describe_session_opened_answer(server: ServerName<'_>, session: SessionId) -> LineDraft {
    let session = session.number();
    LineDraft::new_step(server, format!("{server} answers: session {session} is open"))
        .with_reason(
            "A session's ID is the index of the entry that opened it",
            "thesis §6.3",
        )
        .with_counterfactual("If this answer were lost, the session would expire without use.")
}

/// Returns e.g. the line `S1 answers: session 4 is closed`.
pub(crate) fn describe_session_closed_answer(server: ServerName<'_>, session: SessionId) -> LineDraft {
    let session = session.number();
    LineDraft::new_step(server, format!("{server} answers: session {session} is closed"))
        .with_reason(
            "A client is answered when its request is applied",
            "§5.3, thesis §6.3",
        )
        .with_counterfactual(
            "If this answer were lost, the client would ask again, and hear that the session is not open.",
        )
}

/// Returns e.g. the line `S1 tells its client: not executed`.
pub(crate) fn describe_session_refusal_answer(
    server: ServerName<'_>,
    index: LogIndex,
    reason: SessionRefusal,
) -> LineDraft {
    LineDraft::new_milestone(server, format!("{server} tells its client: not executed"))
        .with_long_form(format!(
            "{server} tells its client: entry {index} is in the log, but was not executed"
        ))
        .with_reason(
            "The client must know that its command was not executed",
            "thesis §6.3",
        )
        .with_fact(reason.to_string())
        .with_entry_index(index)
}
