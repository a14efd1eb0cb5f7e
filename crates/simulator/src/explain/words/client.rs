//! Texts for applied commands and for responses to clients.

use raft_consensus::types::{LogIndex, LogPosition, Payload};
use raft_server::machine::Execution;
use raft_server::node::ClientAnswer;

use super::forwarding::format_refusal_reason;
use super::line_draft::LineDraft;
use super::naming::{format_answer_to_entry, format_answer_to_payload, format_range_briefly};
use super::{format_label, format_trailing_label, reads, session};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

/// Describes that a server applied a log entry: `S1 applies entry 3 (x=1)`.
pub(crate) fn describe_applied_entry(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    position: LogPosition,
    payload: &Payload,
    execution: &Execution,
) -> LineDraft {
    let index = position.index;

    // Session events, and commands that a session keeps from executing, have special texts.
    match (execution, payload) {
        (Execution::Opened(session_id), _) => {
            return session::describe_session_opened(server, index, *session_id);
        }
        (Execution::Closed(session_id), _) => {
            return session::describe_session_closed(server, index, *session_id);
        }
        (Execution::Expired(session_ids), _) => {
            return session::describe_sessions_expired(memory, server, index, session_ids);
        }
        (Execution::Refused(_), Payload::CloseSession(session_id)) => {
            return session::describe_close_of_unknown_session(server, index, *session_id);
        }
        (Execution::Repeated(answer), Payload::SessionCommand(command)) => {
            return session::describe_duplicate_command(wording, server, index, command, answer);
        }
        (Execution::Refused(reason), Payload::SessionCommand(command)) => {
            return session::describe_refused_command(memory, server, index, command, *reason);
        }
        (
            Execution::Executed(_)
            | Execution::Nothing
            | Execution::Repeated(_)
            | Execution::Refused(_)
            | Execution::AnswerLost,
            _,
        ) => {}
    }

    let content = match payload {
        Payload::Configuration(configuration) => {
            format_label(&wording.describe_membership_change_at(position, configuration))
        }
        _ => wording.describe_payload(payload),
    };
    let draft = LineDraft::new_routine(server, format!("{server} applies entry {index} ({content})"))
        .with_reason("Every server applies the committed entries in log order", "§5.3")
        .with_fact(format!("the entry: {position}"))
        .with_counterfactual("An uncommitted entry could still be overwritten, so it would have to wait.")
        .with_entry_index(index);

    match execution {
        Execution::Executed(answer) => draft.with_fact(format!(
            "the answer of the state machine: {}",
            format_answer_to_payload(wording, payload, answer)
        )),
        _ => draft,
    }
}

/// Describes a request whose outcome the client never learns, because the server crashed or stopped
/// waiting: `S1 answers: outcome unknown`.
fn describe_unknown_outcome(server: ServerName<'_>, is_down: bool) -> LineDraft {
    let (short, long) = if is_down {
        (
            format!("{server}'s client gets no answer"),
            format!("{server}'s client gets no answer. Its command can still take effect"),
        )
    } else {
        (
            format!("{server} answers: outcome unknown"),
            format!("{server} answers its client: the outcome is unknown"),
        )
    };

    LineDraft::new_step(server, short)
        .with_long_form(long)
        .with_reason(
            "If its server crashes or can't commit in time, a client can't know if its \
             command was committed",
            "§8",
        )
        .with_counterfactual("The client can retry. Only a session makes that safe.")
}

/// Describes a refusal, or the confirmation that a transfer has begun: `S1 answers: refused`.
///
/// [`describe_client_answer`] has no line for these answers. The Story needs one, because the
/// answer can leave long after the server's decision, or when a deadline passes without any other
/// event.
pub(crate) fn describe_refusal_or_transfer_answer(
    server: ServerName<'_>,
    answer: &ClientAnswer,
) -> LineDraft {
    if matches!(answer, ClientAnswer::TransferStarted) {
        return LineDraft::new_step(server, format!("{server} answers: the transfer has begun"))
            .with_reason("The new leader must still win an election", "thesis §3.10");
    }

    let draft = LineDraft::new_step(server, format!("{server} answers: refused"))
        .with_long_form(format!("{server} answers its client: refused"))
        .with_reason(
            "A server refuses what it can't serve, or can't confirm in time. Then the \
             client asks another one",
            "§8",
        );
    match answer {
        ClientAnswer::Refused(reason) => draft.with_fact(format_refusal_reason(server.names, *reason)),
        _ => draft,
    }
}

/// Describes a server's answer to its client: `S1 answers x=1: ok`.
///
/// Returns `None` if the server's decision already has a line.
pub(crate) fn describe_client_answer(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    answer: &ClientAnswer,
) -> Option<LineDraft> {
    match answer {
        ClientAnswer::Done { index, answer } => {
            Some(describe_command_result(memory, wording, server, *index, answer))
        }
        ClientAnswer::Refused(_)
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::TransferStarted
        | ClientAnswer::TransferRefused(_) => None,
        ClientAnswer::SessionOpened(session_id) => {
            Some(session::describe_session_opened_answer(server, *session_id))
        }
        ClientAnswer::SessionClosed(session_id) => {
            Some(session::describe_session_closed_answer(server, *session_id))
        }
        ClientAnswer::SessionRefused { index, reason } => {
            Some(session::describe_session_refusal_answer(server, *index, *reason))
        }
        ClientAnswer::Read { applied, answer } => {
            Some(reads::describe_read_answer(wording, server, *applied, answer))
        }
        ClientAnswer::Joined(assigned_id) => Some(describe_repeated_join_answer(
            server,
            server.names.of(*assigned_id),
        )),
        ClientAnswer::Overwritten { index } => Some(describe_overwritten_command(server, *index)),
        // A simulated server rebuilds its state from the log, so it never loses an answer.
        ClientAnswer::Unknown | ClientAnswer::AnswerLost => {
            Some(describe_unknown_outcome(server, memory.node(server.id).is_down))
        }
    }
}

/// Describes the answer to the request at `index`, which the server applied: `S1 answers x=1: ok`.
fn describe_command_result(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    index: LogIndex,
    answer: &[u8],
) -> LineDraft {
    let long_entry_name = match memory.client_request_at(server.id, index) {
        Some(request) => format!("entry {index} ({})", wording.describe_payload(request)),
        None => format!("entry {index}"),
    };
    let entry = memory.entry(server.id, index);
    let answer = format_answer_to_entry(wording, entry, answer);
    let short_entry_name = format_range_briefly(wording, index, index, entry);

    let short = format!("{server} answers {short_entry_name}: {}", format_label(&answer));
    LineDraft::new_step(server, short)
        .with_long_form(format!(
            "{server} has applied {long_entry_name}, and answers its client: {}",
            format_trailing_label(&answer)
        ))
        .with_reason(
            "The client gets the answer after its command was applied",
            "§5.3, Figure 2",
        )
        .with_fact(format!("entry {index} is committed and applied at {server}"))
        .with_fact(format!("the state machine's answer: {answer}"))
        .with_counterfactual("An answer before the commit would be wrong if the command was lost afterwards.")
        .with_entry_index(index)
}

/// Describes the answer to a server that asked to join a second time: `S1 answers: you are S6`.
fn describe_repeated_join_answer(server: ServerName<'_>, joined_server: ServerName<'_>) -> LineDraft {
    LineDraft::new_step(server, format!("{server} answers: you are {joined_server}"))
        .with_reason(
            "A server that repeats its request to join gets the same ID",
            "thesis §4.4",
        )
        .with_counterfactual("Its first request or the answer was lost. A new token would have got a new ID.")
}

/// Describes the answer to a command whose entry was replaced: `S1 tells its client: no effect`.
fn describe_overwritten_command(server: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::new_milestone(server, format!("{server} tells its client: no effect"))
        .with_long_form(format!(
            "{server} tells its client: the command was overwritten and had no effect"
        ))
        .with_reason("A later leader can overwrite uncommitted entries", "§5.3")
        .with_fact(format!("another entry is committed as entry {index}"))
        .with_counterfactual("A committed entry must never be overwritten.")
        .with_entry_index(index)
}
