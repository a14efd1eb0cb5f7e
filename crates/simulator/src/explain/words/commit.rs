//! Texts for committing entries (§5.3, §5.4.2).

use raft_consensus::Rule;
use raft_consensus::types::{Entry, LogIndex, LogPosition, Payload, Term};

use super::format_servers_or_count;
use super::line_draft::LineDraft;
use super::naming::{format_log_range, format_range_briefly};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::format_entry_range;
use crate::explain::story::Mark;
use crate::playground::names::ServerName;

/// Describes that a leader committed the entries up to `through`: `S1 commits x=1: 3 of 5`.
///
/// `copies` of the `voters` have these entries. During joint consensus, `old_voter_counts` has the
/// same two numbers for the old voters.
pub(crate) fn describe_leader_commit(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    leader: ServerName<'_>,
    through: LogIndex,
    (copies, voters): (usize, usize),
    old_voter_counts: Option<(usize, usize)>,
) -> LineDraft {
    let state = memory.node(leader.id);
    let first = state.commit.next();
    let leader_term = state.term;
    let entry = memory.entry(leader.id, through);
    let entry_term = entry.map_or(leader_term, |entry| entry.term);
    let majority = memory.threshold().count_needed(voters);

    let long_range = format_log_range(memory, wording, leader.id, first, through);
    let short_range = format_range_briefly(wording, first, through, entry);
    let pronoun = if first == through { "it" } else { "them" };

    let draft = if let Some((old_copies, old_voters)) = old_voter_counts {
        let counts = format!("{old_copies} of {old_voters} old and {copies} of {voters} new voters");
        let has_majorities = 2 * old_copies > old_voters && 2 * copies > voters;
        let summary = if has_majorities { "2 majorities" } else { "unsafe" };
        LineDraft::new_milestone(leader, format!("{leader} commits {short_range}: {summary}"))
            .with_long_form(format!(
                "{leader} commits {long_range}: {counts} have {pronoun} (§6)"
            ))
            .with_fact(format!("acknowledged by {counts}"))
            .with_counterfactual("In a joint configuration, a single majority commits nothing.")
            .with_counterfactual_premise(Rule::JointNeedsBothMajorities)
    } else if copies == 0 {
        // The log file of another implementation does not say which servers have the entries.
        LineDraft::new_milestone(leader, format!("{leader} commits {short_range}"))
            .with_long_form(format!("{leader} commits {long_range}"))
    } else if entry_term == leader_term {
        // Stored recordings of real servers must keep their lines.
        let knows_counted_copies = !memory.is_observed && memory.keeps_rule(Rule::LeaderCountsFlushedOnly);
        let lacks_own_copy = knows_counted_copies && state.durable < through;
        let remark = lacks_own_copy.then(|| format!(", without {leader}'s own disk"));
        LineDraft::new_milestone(
            leader,
            format!("{leader} commits {short_range}: {copies} of {voters}"),
        )
        .with_long_form(format!(
            "{leader} commits {long_range}: {copies} of {voters} voters acknowledged {pronoun}{} (§5.4.2)",
            remark.unwrap_or_default()
        ))
        .with_counterfactual(format!(
            "{leader} would have waited if fewer than {majority} voters had the entry, or if it \
             were from an earlier term."
        ))
        .with_counterfactual_premise(Rule::CommitOwnTermOnly)
    } else {
        // Counting the copies of an entry from an earlier term is unsafe (§5.4.2).
        LineDraft::new_milestone(leader, format!("{leader} commits {short_range}: unsafe")).with_long_form(
            format!(
                "{leader} commits {long_range} of term {entry_term}, because {copies} of \
                {voters} voters acknowledged {pronoun}: unsafe"
            ),
        )
    };

    let mut draft = add_commit_rule(draft, memory.entry(leader.id, first), entry_term, leader_term);
    let is_reported_as_unsafe = entry_term != leader_term && old_voter_counts.is_none() && copies > 0;
    if is_reported_as_unsafe {
        draft = draft.with_unconditional_counterfactual(
            "The rule is broken on purpose. Otherwise it would have waited for an entry of its own term.",
        );
    }

    let is_only_half = 2 * copies == voters && !memory.keeps_rule(Rule::Majority);
    if is_only_half && !is_reported_as_unsafe {
        draft = draft.with_breakable_rule(Rule::Majority);
    }

    let entry_name = format_log_range(memory, wording, leader.id, through, through);

    draft
        .with_timeline_mark(Mark::Commit)
        .with_fact(format!("term of {entry_name}: {entry_term}"))
        .with_fact(format!("{leader}'s own term: {leader_term}"))
        .with_unseen_fact(format_acknowledgements(memory, leader, through))
        .with_fact(format!("needed: {majority} of {voters}"))
        .with_entry_index(through)
}

/// Quotes the rule that a commit follows or breaks: a leader only counts the copies of entries from
/// its current term (§5.4.2).
///
/// `first_entry` is the first newly committed entry, and `last_term` is the term of the last one.
fn add_commit_rule(
    draft: LineDraft,
    first_entry: Option<&Entry>,
    last_term: Term,
    leader_term: Term,
) -> LineDraft {
    if last_term != leader_term {
        return draft.with_breakable_rule(Rule::CommitOwnTermOnly);
    }

    let includes_earlier_terms = first_entry.is_some_and(|entry| entry.term < last_term);
    let reason = if includes_earlier_terms {
        "An entry of the leader's own term is committed once a majority has it, and commits all before it"
    } else {
        "An entry of the leader's own term is committed once a majority has it"
    };

    draft.with_reason(reason, Rule::CommitOwnTermOnly.section())
}

/// Lists the servers that have the entry at `index`: `stored and acknowledged by: S1 S2`.
fn format_acknowledgements(memory: &NarratorMemory, leader: ServerName<'_>, index: LogIndex) -> String {
    let caption = if memory.copies_are_durable() {
        "stored and acknowledged by"
    } else {
        "acknowledged, on disk or not, by"
    };
    let holders = memory.node(leader.id).find_acknowledged_holders(leader.id, index);
    format!("{caption}: {}", format_servers_or_count(leader.names, &holders))
}

/// Describes why an entry of an earlier term can't be committed yet: `S1 waits: x=1 has term 2`.
///
/// The leader checks this repeatedly. Returns `None` if this entry was already reported.
pub(crate) fn describe_withheld_commit(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    leader: ServerName<'_>,
    position: LogPosition,
) -> Option<LineDraft> {
    let state = memory.node(leader.id);
    if state.is_withheld_commit_reported(position) {
        return None;
    }

    let index = position.index;
    let entry_term = position.term;
    let leader_term = state.term;
    let holders = format_servers_or_count(leader.names, &state.find_acknowledged_holders(leader.id, index));

    let long_name = format_log_range(memory, wording, leader.id, index, index);
    let short_name = match memory.entry(leader.id, index) {
        // The sentence states the term, so the name of a no-op must not repeat it.
        Some(entry) if entry.payload == Payload::Noop => format_entry_range(index, index),
        entry => format_range_briefly(wording, index, index, entry),
    };

    let short = format!("{leader} waits: {short_name} has term {entry_term}");
    let draft = LineDraft::new_step(leader, short)
        .with_long_form(format!(
            "{leader} can't commit {long_name} yet: it is from term {entry_term}, not {leader_term} (§5.4.2)"
        ))
        .with_breakable_rule(Rule::CommitOwnTermOnly)
        .with_fact(format!("{long_name} is on the disks of {holders}"))
        .with_fact(format!("its term: {entry_term}"))
        .with_fact(format!("{leader}'s own term: {leader_term}"))
        .with_counterfactual(format!(
            "An entry of term {leader_term} on a majority commits entry {index} with it. Counted \
             alone, entry {index} could still be overwritten (Figure 8).",
        ))
        .with_entry_index(index);

    Some(draft)
}

/// Describes that a follower's commit index advanced to `through`: `S2 learns: x=1 committed`.
pub(crate) fn describe_follower_commit(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    through: LogIndex,
    leader_commit: LogIndex,
) -> LineDraft {
    let first = memory.node(follower.id).commit.next();
    let long_range = format_log_range(memory, wording, follower.id, first, through);
    let verb = if first < through { "are" } else { "is" };
    let short_range = format_range_briefly(wording, first, through, memory.entry(follower.id, through));

    LineDraft::new_step(follower, format!("{follower} learns: {short_range} committed"))
        .with_long_form(format!(
            "{follower} learns from {leader} that {long_range} {verb} committed"
        ))
        .with_reason_premises(&[Rule::CommitWithinRequest])
        .with_reason(
            "The leader's messages tell the followers what is committed",
            "§5.3",
        )
        .with_fact(format!("{leader}'s commit index: {leader_commit}"))
        .with_fact(format!("{follower}'s commit index now: {through}"))
        .with_counterfactual("A follower commits only entries that it knows to match the leader's log.")
        .with_counterfactual_premise(Rule::CheckPreviousEntry)
        .with_entry_index(through)
}
