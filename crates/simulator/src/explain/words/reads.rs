//! Texts for reads (§8, thesis §6.4).

use std::collections::BTreeSet;

use raft_consensus::types::{LogIndex, NodeId};
use raft_consensus::{ProposalRefusal, Rule};

use super::forwarding::format_refusal_reason;
use super::line_draft::LineDraft;
use super::refusals::describe_non_member_refusal;
use super::{format_label, format_nanos, format_servers_or_count, format_trailing_label};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::choose_form;
use crate::playground::names::ServerName;

/// Describes a read through the log: `S1 appends entry 5 for a read`.
pub(crate) fn describe_read_entry_appended(leader: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} appends entry {index} for a read"))
        .with_long_form(format!(
            "{leader} appends entry {index} for a read, and answers when it is applied"
        ))
        .with_reason("A read through the log sees all earlier entries", "§8")
        .with_fact(format!("entry {index} changes nothing"))
        .with_counterfactual("With ReadIndex, nothing is written, and one round of heartbeats is enough.")
        .with_entry_index(index)
}

/// Describes a read that waits for a `round` of heartbeats: `S1 checks that it still leads`.
///
/// `read_index` is `None` if the leader has not committed an entry of its term yet.
pub(crate) fn describe_waiting_read(
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    read_index: Option<LogIndex>,
) -> LineDraft {
    let checks_quorum = memory.keeps_rule(Rule::ReadIndexQuorum);
    let draft = match read_index {
        None => LineDraft::new_step(leader, format!("{leader} delays a read: no commit yet"))
            .with_long_form(format!(
                "{leader} delays a read until it has committed an entry of its own term"
            ))
            .with_breakable_rule(Rule::NoopBeforeReads),
        Some(read_index) if checks_quorum => describe_leadership_check(leader, read_index),
        Some(read_index) => describe_skipped_leadership_check(leader, read_index),
    };
    if !checks_quorum {
        return draft;
    }

    draft
        .with_fact("the read waits for the next round of heartbeats".to_owned())
        .with_counterfactual(
            "Without this, a leader that was deposed without noticing would return old data.",
        )
}

/// Describes the heartbeats that a leader sends for a read: `S1 checks that it still leads`.
fn describe_leadership_check(leader: ServerName<'_>, read_index: LogIndex) -> LineDraft {
    let long = format!("{leader} asks the others if it still leads, before it answers the read");

    LineDraft::new_step(leader, format!("{leader} checks that it still leads"))
        .with_long_form(long)
        .with_breakable_rule(Rule::ReadIndexQuorum)
        .with_fact(format!("the commit index when the read arrived: {read_index}"))
}

/// Describes a read while the rule `ReadIndexQuorum` is off: `S1 assumes that it still leads`.
fn describe_skipped_leadership_check(leader: ServerName<'_>, read_index: LogIndex) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} assumes that it still leads"))
        .with_long_form(format!(
            "{leader} assumes that it still leads, and waits for no other server"
        ))
        .with_breakable_rule(Rule::ReadIndexQuorum)
        .with_fact(format!("the commit index when the read arrived: {read_index}"))
        .with_unconditional_counterfactual(
            "With the rule, it would answer only after a majority has confirmed that.",
        )
}

/// Describes that a majority answered the heartbeats for a read: `S1 confirms that it still leads`.
pub(crate) fn describe_leadership_confirmed(
    leader: ServerName<'_>,
    responders: &BTreeSet<NodeId>,
) -> LineDraft {
    let verb = choose_form(responders.len(), "confirms", "confirm");
    let responders = format_servers_or_count(leader.names, responders);
    let long = format!("{responders} {verb} that {leader} was still the leader when the read arrived");

    LineDraft::new_step(leader, format!("{leader} confirms that it still leads"))
        .with_long_form(long)
        .with_breakable_rule(Rule::ReadIndexQuorum)
        .with_fact(format!("the heartbeats were answered by: {responders}"))
        .with_counterfactual(
            "If a newer leader existed, one of these servers would have replied with a higher term.",
        )
}

/// Returns e.g. the line `S1 can answer a read after entry 5`.
pub(crate) fn describe_read_index_confirmed(server: ServerName<'_>, read_index: LogIndex) -> LineDraft {
    let short = format!("{server} can answer a read after entry {read_index}");
    LineDraft::new_routine(server, short)
        .with_reason(
            "A read waits until everything that was committed before is applied",
            "thesis §6.4",
        )
        .with_fact(format!("the index it waits for: {read_index}"))
        .with_counterfactual("Otherwise the answer could miss acknowledged writes.")
        .with_entry_index(read_index)
}

/// Returns e.g. the line `S1 reads by lease: 80 ms left`.
pub(crate) fn describe_lease_read(
    leader: ServerName<'_>,
    commit_index: LogIndex,
    time_left_nanos: u64,
) -> LineDraft {
    let time_left = format_nanos(time_left_nanos);
    LineDraft::new_step(leader, format!("{leader} reads by lease: {time_left} left"))
        .with_long_form(format!(
            "{leader} answers by its lease, which has {time_left} left by its own clock"
        ))
        .with_breakable_rule(Rule::LeaseNeedsCheckQuorum)
        .with_fact(format!("left of the lease, by {leader}'s own clock: {time_left}"))
        .with_fact(format!("the commit index: {commit_index}"))
        .with_counterfactual("Without a lease, it would have to ask a majority first.")
}

/// Returns e.g. the line `S1 has no lease: uses ReadIndex`.
pub(crate) fn describe_missing_lease(leader: ServerName<'_>) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} has no lease: uses ReadIndex"))
        .with_long_form(format!(
            "{leader} has no lease now, so it uses ReadIndex for the read"
        ))
        .with_reason_premises(&[Rule::LeaseStartsAtSending, Rule::TransferEndsLease])
        .with_reason(
            "A lease begins when the heartbeats were sent, and ends when the leader asks another \
             server to take over",
            "thesis §6.4.1",
        )
        .with_counterfactual("With a valid lease, it would have answered at once.")
}

/// Returns e.g. the line `S2 refuses the read: S1 leads`.
pub(crate) fn describe_read_refused(server: ServerName<'_>, reason: ProposalRefusal) -> LineDraft {
    let explanation = match reason {
        ProposalRefusal::NotLeader { leader: None } => "it knows of no leader".to_owned(),
        ProposalRefusal::NotAMember => return describe_non_member_refusal(server, "the read"),
        other => format_refusal_reason(server.names, other),
    };

    LineDraft::new_step(server, format!("{server} refuses the read: {explanation}"))
        .with_long_form(format!(
            "{server} refuses the read, because it is not the leader: {explanation}"
        ))
        .with_reason("A server that does not lead may not know the latest commit", "§8")
        .with_fact(explanation)
        .with_counterfactual("Its own state can lack acknowledged writes.")
}

/// Describes the reads that a leader fails when it steps down: `S1 refuses 2 waiting reads`.
pub(crate) fn describe_waiting_reads_refused(server: ServerName<'_>, count: usize) -> LineDraft {
    let noun = choose_form(count, "read", "reads");
    LineDraft::new_step(server, format!("{server} refuses {count} waiting {noun}"))
        .with_long_form(format!(
            "{server} refuses {count} waiting {noun}: it is no longer the leader"
        ))
        .with_reason("A server that does not lead may not know the latest commit", "§8")
        .with_fact("no majority had confirmed that it still led".to_owned())
        .with_counterfactual("Another leader can have committed writes that it does not have.")
}

/// Returns e.g. the line `S1 answers the read: 5`.
pub(crate) fn describe_read_answer(
    wording: Wording<'_>,
    server: ServerName<'_>,
    applied_index: LogIndex,
    answer: &[u8],
) -> LineDraft {
    let answer_text = wording.machine_vtable.answer_text(answer);
    let short_answer = format_label(&answer_text);
    let long_answer = format_trailing_label(&answer_text);

    LineDraft::new_step(server, format!("{server} answers the read: {short_answer}"))
        .with_long_form(format!(
            "{server} answers the read with “{long_answer}”, its value as of entry {applied_index}"
        ))
        .with_reason(
            "A read must see every write that was acknowledged before it began",
            "§8",
        )
        .with_fact(format!("applied: up to {applied_index}"))
        .with_fact(format!("the state machine's answer: {long_answer}"))
        .with_counterfactual(
            "If it answered from an older state, it could miss a write that the client has seen.",
        )
        .with_entry_index(applied_index)
}
