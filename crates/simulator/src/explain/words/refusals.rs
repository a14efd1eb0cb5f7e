//! Texts for client requests that a server refuses.

use raft_consensus::ProposalRefusal;

use super::election::format_role;
use super::line_draft::LineDraft;
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

/// Returns e.g. the line `S6 refuses the read: not a member`.
///
/// The non-member is either `server` itself, or the server that forwarded the request.
pub(crate) fn describe_non_member_refusal(server: ServerName<'_>, request_name: &str) -> LineDraft {
    LineDraft::new_step(server, format!("{server} refuses {request_name}: not a member"))
        .with_long_form(format!(
            "{server} refuses {request_name}: the server asked is not a member"
        ))
        .with_reason(
            "A removed server gets no more entries, so it could never answer",
            "§6",
        )
        .with_counterfactual("Ask a member of the cluster instead.")
}

/// Describes why a server refused a proposal: `S2 refuses: the leader is S1`.
pub(crate) fn describe_proposal_refused(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    reason: ProposalRefusal,
) -> LineDraft {
    match reason {
        ProposalRefusal::NotLeader { leader } => {
            let leader = leader.map(|id| server.names.of(id));
            describe_non_leader_refusal(memory, wording, server, leader)
        }
        ProposalRefusal::NotAMember => describe_non_member_refusal(server, "a request"),
        ProposalRefusal::Transferring { target } => {
            describe_refusal_during_transfer(server, server.names.of(target))
        }
        ProposalRefusal::TooMuchUncommitted { weight, limit } => {
            describe_uncommitted_limit_refusal(server, weight, limit)
        }
        ProposalRefusal::TooLong { bytes, limit } => describe_oversized_command_refusal(server, bytes, limit),
        // Only reads get these reasons.
        ProposalRefusal::DiskFull | ProposalRefusal::Behind { .. } => {
            super::reads::describe_read_refused(server, reason)
        }
    }
}

/// Returns e.g. the line `S2 refuses: the leader is S1`, or `S2 refuses: there is no leader`.
fn describe_non_leader_refusal(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    leader: Option<ServerName<'_>>,
) -> LineDraft {
    let state = memory.node(server.id);
    let proposal = match memory.next_pending_proposal(server.id) {
        Some(request) => wording.describe_payload(request),
        None => "a proposal".to_owned(),
    };
    let (short, leader_hint) = match leader {
        Some(leader) => (
            format!("{server} refuses: the leader is {leader}"),
            format!("{leader} leads"),
        ),
        None => (
            format!("{server} refuses: there is no leader"),
            "it knows of no leader".to_owned(),
        ),
    };

    LineDraft::new_step(server, short)
        .with_long_form(format!(
            "{server} refuses {proposal}, because it is not the leader: {leader_hint}"
        ))
        .with_reason("Only the leader accepts commands from clients", "§8")
        .with_fact(format!(
            "{server}: {}, term {}",
            format_role(state.role_name()),
            state.term
        ))
        .with_fact(leader_hint)
        .with_counterfactual("The leader of this term would have appended it.")
}

/// Returns e.g. the line `S1 refuses: 900 bytes waiting`.
fn describe_uncommitted_limit_refusal(
    leader: ServerName<'_>,
    uncommitted_bytes: u64,
    limit: u64,
) -> LineDraft {
    let short = format!("{leader} refuses: {uncommitted_bytes} bytes waiting");
    LineDraft::new_step(leader, short)
        .with_long_form(format!(
            "{leader} refuses the command: {uncommitted_bytes} of {limit} bytes are uncommitted"
        ))
        .with_reason(
            "A leader limits its uncommitted entries, so that its memory is bounded",
            "",
        )
        .with_fact(format!("uncommitted: {uncommitted_bytes} bytes"))
        .with_fact(format!("the limit: {limit}"))
        .with_counterfactual("After the next commit, it accepts commands again.")
}

/// Returns e.g. the line `S1 refuses: the command is too long`.
fn describe_oversized_command_refusal(server: ServerName<'_>, command_bytes: u64, limit: u64) -> LineDraft {
    LineDraft::new_step(server, format!("{server} refuses: the command is too long"))
        .with_long_form(format!(
            "{server} refuses a command of {command_bytes} bytes: the limit is {limit}"
        ))
        .with_reason("Commands must fit into a message", "")
        .with_fact(format!("the command: {command_bytes} bytes"))
        .with_fact(format!("the limit: {limit}"))
        .with_counterfactual("It would have accepted a shorter one.")
}

/// Returns e.g. the line `S1 refuses: transfer to S2`.
fn describe_refusal_during_transfer(leader: ServerName<'_>, target: ServerName<'_>) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} refuses: transfer to {target}"))
        .with_long_form(format!(
            "{leader} refuses the command: it is transferring its leadership to {target}"
        ))
        .with_reason("During a transfer, a leader accepts no proposals", "thesis §3.10")
        .with_fact(format!("{leader} transfers to {target}"))
        .with_counterfactual("After the transfer, a leader accepts commands again.")
}
