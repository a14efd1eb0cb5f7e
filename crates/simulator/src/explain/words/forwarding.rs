//! Texts for forwarded client requests (thesis §6.2).

use raft_consensus::types::{
    ClientRequest, LogIndex, LogPosition, MembershipChange, ProposalOutcome, ProposalRefusal,
};

use super::format_servers_or_count;
use super::line_draft::LineDraft;
use crate::explain::narrator::Wording;
use crate::playground::names::{ServerName, ServerNames};

/// Returns e.g. the line `S2 forwards x=1 to S1`.
pub(crate) fn describe_forwarded_request(
    wording: Wording<'_>,
    server: ServerName<'_>,
    leader: ServerName<'_>,
    request: &ClientRequest,
) -> LineDraft {
    let request_label = format_client_request(wording, request);
    LineDraft::new_step(server, format!("{server} forwards {request_label} to {leader}"))
        .with_long_form(format!(
            "{server} forwards {request_label} to the leader, {leader}"
        ))
        .with_reason("A follower can forward a request to the leader", "thesis §6.2")
        .with_fact(format!("the leader, as far as {server} knows: {leader}"))
        .with_fact("it is forwarded at most once, and executed at most once".to_owned())
        .with_counterfactual("Without rerouting, it would refuse and name the leader.")
}

/// Returns e.g. `x=1`, `a read` or `a transfer to S3`.
fn format_client_request(wording: Wording<'_>, request: &ClientRequest) -> String {
    let names = wording.names;
    match request {
        ClientRequest::Propose(_)
        | ClientRequest::OpenSession { .. }
        | ClientRequest::CloseSession(_)
        | ClientRequest::ProposeIn(_) => {
            let payload = request.payload();
            payload.map_or_else(String::new, |payload| wording.describe_payload(&payload))
        }
        ClientRequest::Read(_) => "a read".to_owned(),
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
            format!("a change to {}", format_servers_or_count(names, voters))
        }
        ClientRequest::Transfer(target) => format!("a transfer to {}", names.of(*target)),
    }
}

/// Describes the leader's response to a forwarded request: `S2 hears: its request is entry 5`.
pub(crate) fn describe_forwarded_request_outcome(
    server: ServerName<'_>,
    leader: ServerName<'_>,
    outcome: ProposalOutcome,
) -> LineDraft {
    let names = server.names;
    let format_refusal_forms = |reason: String| {
        (
            format!("{server} hears: refused"),
            format!("{server} hears from {leader}: refused, {reason}"),
        )
    };

    let (short, long) = match outcome {
        ProposalOutcome::Appended(LogPosition { index, term }) => (
            format!("{server} hears: its request is entry {index}"),
            format!("{server} hears from {leader} that its request is entry {index} of term {term}"),
        ),
        ProposalOutcome::ReadAt(index) => (
            format!("{server} hears: read after entry {index}"),
            format!("{server} hears from {leader} that it can answer the read after entry {index}"),
        ),
        ProposalOutcome::Joined(id) => (
            format!("{server} hears: that is {}", names.of(id)),
            format!(
                "{server} hears from {leader}: that server joined as {}",
                names.of(id)
            ),
        ),
        ProposalOutcome::TransferStarted => (
            format!("{server} hears: {leader} transfers"),
            format!("{server} hears from {leader}: the transfer has begun"),
        ),
        ProposalOutcome::Refused(reason) => format_refusal_forms(format_refusal_reason(names, reason)),
        ProposalOutcome::ChangeRefused(reason) => {
            format_refusal_forms(names.replace_usual_names(&reason.to_string()))
        }
        ProposalOutcome::TransferRefused(reason) => {
            format_refusal_forms(names.replace_usual_names(&reason.to_string()))
        }
        ProposalOutcome::Unknown => (
            format!("{server} hears: outcome unknown"),
            format!("{server} hears from {leader}: the outcome is unknown"),
        ),
    };

    LineDraft::new_step(server, short)
        .with_long_form(long)
        .with_reason(
            "The leader answers with a log index. The follower applies that entry itself, and \
             then has the result",
            "thesis §6.2",
        )
        .with_counterfactual(format!(
            "If the answer were lost, {server} would report an unknown outcome."
        ))
}

/// Says why a server refused a proposal, e.g. `S1 leads` or `too many uncommitted entries`.
pub(crate) fn format_refusal_reason(names: &ServerNames, reason: ProposalRefusal) -> String {
    match reason {
        ProposalRefusal::NotLeader { leader: Some(leader) } => format!("{} leads", names.of(leader)),
        ProposalRefusal::NotLeader { leader: None } => "it can't confirm that it is the leader".to_owned(),
        ProposalRefusal::NotAMember => "this server is not a member".to_owned(),
        ProposalRefusal::Transferring { target } => {
            format!("it is transferring its leadership to {}", names.of(target))
        }
        ProposalRefusal::TooMuchUncommitted { .. } => "too many uncommitted entries".to_owned(),
        ProposalRefusal::TooLong { limit, .. } => format!("the maximum length of a command is {limit} bytes"),
        ProposalRefusal::DiskFull => "its disk is full".to_owned(),
        ProposalRefusal::Behind { leader } => format!("it is behind {}", names.of(leader)),
    }
}

/// Describes a forwarded request that got no response: `S2 gives up on S1's answer`.
pub(crate) fn describe_forwarded_request_timeout(
    server: ServerName<'_>,
    leader: ServerName<'_>,
) -> LineDraft {
    LineDraft::new_milestone(server, format!("{server} gives up on {leader}'s answer"))
        .with_long_form(format!(
            "{server} no longer waits for {leader}'s answer: the outcome is unknown"
        ))
        .with_reason(
            "A lost request and a lost answer look the same",
            "§8, thesis §6.3",
        )
        .with_fact(format!("{leader} may have executed it, or can still do so"))
        .with_counterfactual("A retry could execute it twice. Only a session makes that safe.")
}

/// Describes that a server stopped waiting for entries that it may never receive:
/// `S2 gives up on 3 pending requests`.
pub(crate) fn describe_abandoned_requests(
    server: ServerName<'_>,
    request_count: usize,
    commit_index: LogIndex,
    is_removed: bool,
) -> LineDraft {
    let requests = if request_count == 1 {
        "a pending request".to_owned()
    } else {
        format!("{request_count} pending requests")
    };
    let reason = if is_removed {
        "it is not a member"
    } else {
        "nothing was committed in time"
    };

    LineDraft::new_milestone(server, format!("{server} gives up on {requests}"))
        .with_long_form(format!("{server} gives up on {requests}: {reason}"))
        .with_reason(
            "Every client gets an answer, even if the outcome is unknown",
            "§8",
        )
        .with_fact(format!(
            "the last entry that {server} knows to be committed: {commit_index}"
        ))
        .with_fact("the requests wait for a later entry".to_owned())
        .with_counterfactual(
            "The clients would wait until their server learns of a commit, which may be never.",
        )
}
