//! Texts for reads (§8, thesis §6.4).

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Round};
use raft_consensus::{ProposalRefusal, Rule};

use super::forwarding::refusal;
use super::line_draft::LineDraft;
use super::replication::refused_by_outsider;
use super::{duration, label, last_label, nodes};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;

pub(crate) fn appended(own: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::step(own, format!("{own} appends entry {index} for a read"))
        .long(format!(
            "{own} appends entry {index} for a read, and answers when it is applied"
        ))
        .because("A read through the log sees all earlier entries", "§8")
        .value(format!("entry {index} changes nothing"))
        .otherwise("With ReadIndex, nothing is written, and one round of heartbeats is enough.")
        .about(index)
}

pub(crate) fn waits(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    own: ServerName<'_>,
    round: Round,
    index: Option<LogIndex>,
) -> LineDraft {
    let asks_others = memory.keeps(Rule::ReadIndexQuorum);
    if let Some(index) = index
        && !asks_others
    {
        return LineDraft::step(own, format!("{own} assumes that it still leads"))
            .long(format!(
                "{own} assumes that it still leads, and waits for no other server"
            ))
            .rule(Rule::ReadIndexQuorum)
            .value(format!("the commit index when the read arrived: {index}"))
            .otherwise_in_any_case(
                "With the rule, it would answer only after a majority has confirmed that.",
            );
    }

    let (asks, awaited) = if wording.has_words {
        (
            format!("{own} asks the others if it still leads, before it answers the read"),
            "the next round".to_owned(),
        )
    } else {
        (
            format!(
                "{own} asks if it still leads, to answer a read ({round}): it sends a round of heartbeats"
            ),
            round.to_string(),
        )
    };

    let draft = match index {
        Some(index) => LineDraft::step(own, format!("{own} checks that it still leads"))
            .long(asks)
            .rule(Rule::ReadIndexQuorum)
            .value(format!("the commit index when the read arrived: {index}")),
        None => LineDraft::step(own, format!("{own} delays a read: no commit yet"))
            .long(format!(
                "{own} delays a read until it has committed an entry of its own term"
            ))
            .rule(Rule::NoopBeforeReads),
    };
    if !asks_others {
        return draft;
    }
    draft
        .value(format!("the read waits for {awaited} of heartbeats"))
        .otherwise("Without this, a leader that was deposed without noticing would return old data.")
}

pub(crate) fn round_confirmed(
    wording: Wording<'_>,
    own: ServerName<'_>,
    round: Round,
    by: &BTreeSet<NodeId>,
) -> LineDraft {
    let by = nodes(own.names, by);
    let (long, asked) = if wording.has_words {
        (
            format!("{by} confirm that {own} was still the leader when the read arrived"),
            "the heartbeats were".to_owned(),
        )
    } else {
        (
            format!(
                "{own} was still the leader when {round} began, which is when it sent heartbeats for a read: {by} confirm it"
            ),
            round.to_string(),
        )
    };

    LineDraft::step(own, format!("{own} confirms that it still leads"))
        .long(long)
        .rule(Rule::ReadIndexQuorum)
        .value(format!("{asked} answered by: {by}"))
        .otherwise("If a newer leader existed, one of these servers would have replied with a higher term.")
}

pub(crate) fn confirmed(own: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::routine(own, format!("{own} can answer a read after entry {index}"))
        .because(
            "A read waits until everything that was committed before is applied",
            "thesis §6.4",
        )
        .value(format!("the index it waits for: {index}"))
        .otherwise("Otherwise the answer could miss acknowledged writes.")
        .about(index)
}

pub(crate) fn by_lease(own: ServerName<'_>, index: LogIndex, left_nanos: u64) -> LineDraft {
    let left = duration(Duration::from_millis(left_nanos / 1_000_000));
    LineDraft::step(own, format!("{own} reads by lease: {left} left"))
        .long(format!(
            "{own} answers by its lease, which has {left} left by its own clock"
        ))
        .rule(Rule::LeaseNeedsCheckQuorum)
        .value(format!("left of the lease, by {own}'s own clock: {left}"))
        .value(format!("the commit index: {index}"))
        .otherwise("Without a lease, it would have to ask a majority first.")
}

pub(crate) fn no_lease(own: ServerName<'_>) -> LineDraft {
    LineDraft::step(own, format!("{own} has no lease: uses ReadIndex"))
        .long(format!("{own} has no lease now, so it uses ReadIndex for the read"))
        .because(
            "A lease begins when the heartbeats were sent, and ends when the leader asks another server to take over",
            "thesis §6.4.1",
        )
        .otherwise("With a valid lease, it would have answered at once.")
}

pub(crate) fn refused(own: ServerName<'_>, reason: ProposalRefusal) -> LineDraft {
    let why = match reason {
        ProposalRefusal::NotLeader { leader: None } => "it knows of no leader".to_owned(),
        ProposalRefusal::NotAMember => return refused_by_outsider(own, "the read"),
        other => refusal(own.names, other),
    };
    LineDraft::step(own, format!("{own} refuses the read: {why}"))
        .long(format!(
            "{own} refuses the read, because it is not the leader: {why}"
        ))
        .because("A server that does not lead may not know the latest commit", "§8")
        .value(why)
        .otherwise("Its own state can lack acknowledged writes.")
}

pub(crate) fn waiting_refused(own: ServerName<'_>, count: usize) -> LineDraft {
    let reads = if count == 1 { "read" } else { "reads" };
    LineDraft::step(own, format!("{own} refuses {count} waiting {reads}"))
        .long(format!(
            "{own} refuses {count} waiting {reads}: it is no longer the leader"
        ))
        .because("A server that does not lead may not know the latest commit", "§8")
        .value("no majority had confirmed that it still led".to_owned())
        .otherwise("Another leader can have committed writes that it does not have.")
}

pub(crate) fn answered(
    wording: Wording<'_>,
    own: ServerName<'_>,
    applied: LogIndex,
    answer: &[u8],
) -> LineDraft {
    let (brief, answer) = (
        label(&wording.machine_vtable.answer_text(answer)),
        last_label(&wording.machine_vtable.answer_text(answer)),
    );
    LineDraft::step(own, format!("{own} answers the read: {brief}"))
        .long(format!(
            "{own} answers the read with “{answer}”, its value as of entry {applied}"
        ))
        .because(
            "A read must see every write that was acknowledged before it began",
            "§8",
        )
        .value(format!("applied: up to {applied}"))
        .value(format!("the state machine's answer: {answer}"))
        .otherwise("If it answered from an older state, it could miss a write that the client has seen.")
        .about(applied)
}
