//! Texts for forwarded client requests (thesis §6.2).

use raft_consensus::types::{
    ClientRequest, LogIndex, LogPosition, MembershipChange, ProposalOutcome, ProposalRefusal, ReadWay,
};

use super::line_draft::LineDraft;
use super::nodes;
use crate::explain::narrator::Wording;
use crate::playground::names::{ServerName, ServerNames};

pub(crate) fn passed_on(
    wording: Wording<'_>,
    own: ServerName<'_>,
    leader: ServerName<'_>,
    request: &ClientRequest,
) -> LineDraft {
    let what = request_name(wording, request);
    LineDraft::step(own, format!("{own} forwards {what} to {leader}"))
        .long(format!("{own} forwards {what} to the leader, {leader}"))
        .because("A follower can forward a request to the leader", "thesis §6.2")
        .value(format!("the leader, as far as {own} knows: {leader}"))
        .value("it is forwarded at most once, and executed at most once".to_owned())
        .otherwise("Without rerouting, it would refuse and name the leader.")
}

fn request_name(wording: Wording<'_>, request: &ClientRequest) -> String {
    let names = wording.names;
    match request {
        ClientRequest::Propose(_)
        | ClientRequest::OpenSession { .. }
        | ClientRequest::CloseSession(_)
        | ClientRequest::ProposeIn(_) => {
            let payload = request.payload();
            payload.map_or_else(String::new, |payload| wording.entry(&payload))
        }
        ClientRequest::Read(ReadWay::Log | ReadWay::Index | ReadWay::Lease) => "a read".to_owned(),
        ClientRequest::Reconfigure(MembershipChange::Join(_)) => "a request to join".to_owned(),
        ClientRequest::Reconfigure(
            MembershipChange::Promote(id)
            | MembershipChange::ForcePromote(id)
            | MembershipChange::Demote(id)
            | MembershipChange::Remove(id),
        ) => format!("a change of {}", names.of(*id)),
        ClientRequest::Reconfigure(
            MembershipChange::Replace { voters, .. } | MembershipChange::ForceReplace { voters, .. },
        ) => {
            format!("a change to {}", nodes(names, voters))
        }
        ClientRequest::Transfer(target) => format!("a transfer to {}", names.of(*target)),
    }
}

pub(crate) fn answer_came(
    own: ServerName<'_>,
    leader: ServerName<'_>,
    outcome: ProposalOutcome,
) -> LineDraft {
    let names = own.names;
    let refused = |why: String| {
        (
            format!("{own} hears: refused"),
            format!("{own} hears from {leader}: refused, {why}"),
        )
    };

    let (short, long) = match outcome {
        ProposalOutcome::Appended(LogPosition { index, term }) => (
            format!("{own} hears: its request is entry {index}"),
            format!("{own} hears from {leader} that its request is entry {index} of term {term}"),
        ),
        ProposalOutcome::ReadAt(index) => (
            format!("{own} hears: read after entry {index}"),
            format!("{own} hears from {leader} that it can answer the read after entry {index}"),
        ),
        ProposalOutcome::Joined(id) => (
            format!("{own} hears: that is {}", names.of(id)),
            format!(
                "{own} hears from {leader}: that server joined as {}",
                names.of(id)
            ),
        ),
        ProposalOutcome::TransferStarted => (
            format!("{own} hears: {leader} transfers"),
            format!("{own} hears from {leader}: the transfer has begun"),
        ),
        ProposalOutcome::Refused(reason) => refused(refusal(names, reason)),
        ProposalOutcome::ChangeRefused(reason) => refused(names.replace_usual_names(&reason.to_string())),
        ProposalOutcome::TransferRefused(reason) => refused(names.replace_usual_names(&reason.to_string())),
        ProposalOutcome::Unknown => (
            format!("{own} hears: outcome unknown"),
            format!("{own} hears from {leader}: the outcome is unknown"),
        ),
    };
    LineDraft::step(own, short)
        .long(long)
        .because(
            "The leader answers with a log index. The follower applies that entry itself, and then has the result",
            "thesis §6.2",
        )
        .otherwise(format!("If the answer were lost, {own} would report an unknown outcome."))
}

pub(crate) fn refusal(names: &ServerNames, reason: ProposalRefusal) -> String {
    match reason {
        ProposalRefusal::NotLeader { leader: Some(leader) } => format!("{} leads", names.of(leader)),
        ProposalRefusal::NotLeader { leader: None } => "it can't confirm that it is the leader".to_owned(),
        ProposalRefusal::NotAMember => "this server is not a member".to_owned(),
        ProposalRefusal::Transferring { target } => {
            format!("it is transferring its leadership to {}", names.of(target))
        }
        ProposalRefusal::TooMuchUncommitted { .. } => "too many uncommitted entries".to_owned(),
        ProposalRefusal::TooLong { limit, .. } => format!("the maximum length of a command is {limit} bytes"),
    }
}

pub(crate) fn answer_lost(own: ServerName<'_>, leader: ServerName<'_>) -> LineDraft {
    LineDraft::turn(own, format!("{own} gives up on {leader}'s answer"))
        .long(format!(
            "{own} no longer waits for {leader}'s answer: the outcome is unknown"
        ))
        .because(
            "A lost request and a lost answer look the same",
            "§8, thesis §6.3",
        )
        .value(format!("{leader} may have executed it, or can still do so"))
        .otherwise("A retry could execute it twice. Only a session makes that safe.")
}

pub(crate) fn waits_ended(
    own: ServerName<'_>,
    requests: usize,
    commit: LogIndex,
    is_removed: bool,
) -> LineDraft {
    let requests = if requests == 1 {
        "a pending request".to_owned()
    } else {
        format!("{requests} pending requests")
    };
    let why = if is_removed {
        "it is not a member"
    } else {
        "nothing was committed in time"
    };
    LineDraft::turn(own, format!("{own} gives up on {requests}"))
        .long(format!("{own} gives up on {requests}: {why}"))
        .because(
            "Every client gets an answer, even if the outcome is unknown",
            "§8",
        )
        .value(format!(
            "the last entry that {own} knows to be committed: {commit}"
        ))
        .value("the requests wait for a later entry".to_owned())
        .otherwise("The clients would wait until their server learns of a commit, which may be never.")
}
