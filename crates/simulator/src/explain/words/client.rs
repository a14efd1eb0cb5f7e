//! Texts for applied commands and for responses to clients.

use raft_consensus::types::{LogPosition, Payload};
use raft_server::machine::Execution;
use raft_server::node::ClientAnswer;

use super::forwarding::refusal;
use super::line_draft::LineDraft;
use super::naming::{answer_for, briefly};
use super::{label, last_label, reads, session};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

pub(crate) fn applied(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    own: ServerName<'_>,
    position: LogPosition,
    payload: &Payload,
    execution: &Execution,
) -> LineDraft {
    let index = position.index;
    match (execution, payload) {
        (Execution::Opened(opened), _) => return session::opened(wording, own, index, *opened),
        (Execution::Closed(closed), _) => return session::closed(wording, own, index, *closed),
        (Execution::Expired(expired), _) => return session::expired(wording, memory, own, index, expired),
        (Execution::Refused(_), Payload::CloseSession(closed)) => {
            return session::was_closed(wording, own, index, *closed);
        }
        (Execution::Repeated(answer), Payload::SessionCommand(guarded)) => {
            return session::repeated(wording, own, index, guarded, answer);
        }
        (Execution::Refused(reason), Payload::SessionCommand(guarded)) => {
            return session::not_executed(wording, own, index, guarded, *reason);
        }
        (Execution::Executed(_) | Execution::Nothing | Execution::Repeated(_) | Execution::Refused(_), _) => {
        }
    }
    let what = match payload {
        Payload::Configuration(configuration) => label(&wording.change_at(position, configuration)),
        _ => wording.entry(payload),
    };
    let draft = LineDraft::routine(own, format!("{own} applies entry {index} ({what})"))
        .because("Every server applies the committed entries in log order", "§5.3")
        .value(format!("the entry: {position}"))
        .otherwise("An uncommitted entry could still be overwritten, so it would have to wait.")
        .about(index);
    match execution {
        Execution::Executed(answer) => draft.value(format!(
            "the answer of the state machine: {}",
            wording.machine_vtable.answer_text(answer)
        )),
        _ => draft,
    }
}

/// Describes a response that never arrives, because the server crashed or stopped waiting.
fn unknown(own: ServerName<'_>, is_down: bool) -> LineDraft {
    let (short, long) = if is_down {
        (
            format!("{own}'s client gets no answer"),
            format!("{own}'s client gets no answer. Its command can still take effect"),
        )
    } else {
        (
            format!("{own} answers: outcome unknown"),
            format!("{own} answers its client: the outcome is unknown"),
        )
    };
    LineDraft::step(own, short)
        .long(long)
        .because(
            "If its server crashes or can't commit in time, a client can't know if its command was committed",
            "§8",
        )
        .otherwise("The client can retry. Only a session makes that safe.")
}

/// Describes an answer for which [`answered`] has no line. The Story needs one, because the answer can
/// leave long after the server's decision, or when a time limit ends without any other event.
pub(crate) fn decision_sent(own: ServerName<'_>, answer: &ClientAnswer) -> LineDraft {
    if matches!(answer, ClientAnswer::TransferStarted) {
        return LineDraft::step(own, format!("{own} answers: the transfer has begun"))
            .because("The new leader must still win an election", "thesis §3.10");
    }

    let draft = LineDraft::step(own, format!("{own} answers: refused"))
        .long(format!("{own} answers its client: refused"))
        .because(
            "A server refuses what it can't serve, or can't confirm in time. Then the client asks another one",
            "§8",
        );
    match answer {
        ClientAnswer::Refused(reason) => draft.value(refusal(own.names, *reason)),
        _ => draft,
    }
}

pub(crate) fn answered(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    own: ServerName<'_>,
    answer: &ClientAnswer,
) -> Option<LineDraft> {
    match answer {
        ClientAnswer::Done { index, answer } => {
            let what = memory
                .request_at(own.id, *index)
                .map(|request| wording.entry(request));
            let what = what.map_or_else(String::new, |text| format!(" ({text})"));
            let what = format!("entry {index}{what}");
            let entry = memory.entry(own.id, *index);
            let answer = answer_for(wording, entry, answer);
            let short = briefly(wording, *index, *index, entry);
            Some(
                LineDraft::step(own, format!("{own} answers {short}: {}", label(&answer)))
                    .long(format!(
                        "{own} has applied {what}, and answers its client: {}",
                        last_label(&answer)
                    ))
                    .because(
                        "The client gets the answer after its command was applied",
                        "§5.3, Figure 2",
                    )
                    .value(format!("entry {index} is committed and applied at {own}"))
                    .value(format!("the state machine's answer: {answer}"))
                    .otherwise(
                        "An answer before the commit would be wrong if the command was lost afterwards.",
                    )
                    .about(*index),
            )
        }
        // The refusal of the server is reported instead.
        ClientAnswer::Refused(_)
        | ClientAnswer::ChangeRefused(_)
        | ClientAnswer::TransferStarted
        | ClientAnswer::TransferRefused(_) => None,
        ClientAnswer::SessionOpened(opened) => Some(session::told_opened(wording, own, *opened)),
        ClientAnswer::SessionClosed(closed) => Some(session::told_closed(wording, own, *closed)),
        ClientAnswer::SessionRefused { index, reason } => Some(session::told_refused(own, *index, *reason)),
        ClientAnswer::Read { applied, answer } => Some(reads::answered(wording, own, *applied, answer)),
        ClientAnswer::Joined(node) => Some(
            LineDraft::step(own, format!("{own} answers: you are {}", own.names.of(*node)))
                .because(
                    "A server that repeats its request to join gets the same ID",
                    "thesis §4.4",
                )
                .otherwise("Its first request or the answer was lost. A new token would have got a new ID."),
        ),
        ClientAnswer::Overwritten { index } => Some(
            LineDraft::turn(own, format!("{own} tells its client: no effect"))
                .long(format!(
                    "{own} tells its client: the command was overwritten and had no effect"
                ))
                .because("A later leader can overwrite uncommitted entries", "§5.3")
                .value(format!("another entry is committed as entry {index}"))
                .otherwise("A committed entry must never be overwritten.")
                .about(*index),
        ),
        ClientAnswer::Unknown => Some(unknown(own, memory.node(own.id).is_down)),
    }
}
