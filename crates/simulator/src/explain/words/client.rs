//! Texts for applied commands and for responses to clients.

use raft_consensus::types::{LogPosition, Payload};
use raft_server::machine::Execution;
use raft_server::node::ClientAnswer;

use super::naming::{answer_for, briefly};
use super::rerouting::refusal;
use super::telling::Telling;
use super::{label, last_label, reading, session};
use crate::explain::memory::Memory;
use crate::explain::narrator::Describe;
use crate::playground::names::Name;

pub(crate) fn applied(
    memory: &Memory,
    describe: Describe<'_>,
    own: Name<'_>,
    position: LogPosition,
    payload: &Payload,
    execution: &Execution,
) -> Telling {
    let index = position.index;
    match (execution, payload) {
        (Execution::Opened(opened), _) => return session::opened(describe, own, index, *opened),
        (Execution::Closed(closed), _) => return session::closed(describe, own, index, *closed),
        (Execution::Expired(expired), _) => return session::expired(describe, memory, own, index, expired),
        (Execution::Refused(_), Payload::CloseSession(closed)) => {
            return session::was_closed(describe, own, index, *closed);
        }
        (Execution::Repeated(answer), Payload::SessionCommand(guarded)) => {
            return session::repeated(describe, own, index, guarded, answer);
        }
        (Execution::Refused(reason), Payload::SessionCommand(guarded)) => {
            return session::not_executed(describe, own, index, guarded, *reason);
        }
        (Execution::Executed(_) | Execution::Nothing | Execution::Repeated(_) | Execution::Refused(_), _) => {
        }
    }
    let what = match payload {
        Payload::Configuration(configuration) => label(&describe.change_at(position, configuration)),
        _ => describe.entry(payload),
    };
    let telling = Telling::routine(own, format!("{own} applies entry {index} ({what})"))
        .because("Every server applies the committed entries in log order", "§5.3")
        .value(format!("the entry: {position}"))
        .otherwise("An uncommitted entry could still be overwritten, so it would have to wait.")
        .about(index);
    match execution {
        Execution::Executed(answer) => telling.value(format!(
            "the answer of the state machine: {}",
            describe.played.answer(answer)
        )),
        _ => telling,
    }
}

/// Describes a response that never arrives, because the server crashed or stopped waiting.
fn unknown(own: Name<'_>, is_down: bool) -> Telling {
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
    Telling::step(own, short)
        .long(long)
        .because(
            "If its server crashes or can't commit in time, a client can't know if its command was committed",
            "§8",
        )
        .otherwise("The client can retry. Only a session makes that safe.")
}

/// Describes an answer for which [`answered`] has no line. The Story needs one, because the answer can
/// leave long after the server's decision, or when a time limit ends without any other event.
pub(crate) fn decision_sent(own: Name<'_>, answer: &ClientAnswer) -> Telling {
    if matches!(answer, ClientAnswer::TransferStarted) {
        return Telling::step(own, format!("{own} answers: the transfer has begun"))
            .because("The new leader must still win an election", "thesis §3.10");
    }

    let telling = Telling::step(own, format!("{own} answers: refused"))
        .long(format!("{own} answers its client: refused"))
        .because(
            "A server refuses what it can't serve, or can't confirm in time. Then the client asks another one",
            "§8",
        );
    match answer {
        ClientAnswer::Refused(reason) => telling.value(refusal(own.names, *reason)),
        _ => telling,
    }
}

pub(crate) fn answered(
    memory: &Memory,
    describe: Describe<'_>,
    own: Name<'_>,
    answer: &ClientAnswer,
) -> Option<Telling> {
    match answer {
        ClientAnswer::Done { index, answer } => {
            let what = memory
                .request_at(own.id, *index)
                .map(|request| describe.entry(request));
            let what = what.map_or_else(String::new, |text| format!(" ({text})"));
            let what = format!("entry {index}{what}");
            let entry = memory.entry(own.id, *index);
            let answer = answer_for(describe, entry, answer);
            let short = briefly(describe, *index, *index, entry);
            Some(
                Telling::step(own, format!("{own} answers {short}: {}", label(&answer)))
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
        ClientAnswer::SessionOpened(opened) => Some(session::told_opened(describe, own, *opened)),
        ClientAnswer::SessionClosed(closed) => Some(session::told_closed(describe, own, *closed)),
        ClientAnswer::SessionRefused { index, reason } => Some(session::told_refused(own, *index, *reason)),
        ClientAnswer::Read { applied, answer } => Some(reading::answered(describe, own, *applied, answer)),
        ClientAnswer::Joined(node) => Some(
            Telling::step(own, format!("{own} answers: you are {}", own.names.of(*node)))
                .because(
                    "A server that repeats its request to join gets the same ID",
                    "thesis §4.4",
                )
                .otherwise("Its first request or the answer was lost. A new token would have got a new ID."),
        ),
        ClientAnswer::Overwritten { index } => Some(
            Telling::turn(own, format!("{own} tells its client: no effect"))
                .long(format!(
                    "{own} tells its client: the command was overwritten and had no effect"
                ))
                .because("A later leader can overwrite uncommitted entries", "§5.3")
                .value(format!("another entry is committed as entry {index}"))
                .otherwise("A committed entry can never be overwritten.")
                .about(*index),
        ),
        ClientAnswer::Unknown => Some(unknown(own, memory.node(own.id).is_down)),
    }
}
