//! Texts for replication and commitment (§5.3, §5.4.2).

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Entry, Envelope, LogIndex, LogPosition, Message, MessageKind,
    ProposalId, Term,
};
use raft_consensus::{IgnoreReason, IgnoredInput, ProposalRefusal, RoleName, Rule};

use super::election::format_role;
use super::fault::choose_received_message_noun;
use super::line_draft::LineDraft;
use super::naming::{format_log_range, format_range_briefly, format_range_with_commands, is_named_by_term};
use super::protection::{explain_election_blocker, find_rule_behind_blocker};
use super::{format_servers_or_count, gossip, snapshots};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::format_entry_range;
use crate::explain::story::{Made, Mark};
use crate::playground::names::ServerName;

/// Describes that a leader appended an entry: `S1 appends x=1`.
///
/// `proposal` is `None` for the no-op entry at the start of a term.
pub(crate) fn describe_leader_append(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    leader: ServerName<'_>,
    index: LogIndex,
    proposal: Option<ProposalId>,
) -> LineDraft {
    let term = memory.node(leader.id).term;
    let draft = if proposal.is_some() {
        // The entry itself is already known only if a real server was observed. Otherwise it is
        // the server's next pending proposal.
        let request = memory
            .client_request_at(leader.id, index)
            .or_else(|| memory.next_pending_proposal(leader.id));
        let command_label = request.map(|request| wording.describe_payload(request));
        describe_command_appended(memory, leader, index, command_label)
    } else {
        describe_noop_appended(leader, index, term)
    };

    draft
        .with_fact(format!("{leader} leads term {term}"))
        .with_fact(format!("the entry: index {index}, term {term}"))
        .with_fact(format!(
            "{leader} has saved its log up to entry {}",
            memory.node(leader.id).durable
        ))
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 appends entry 3 (no-op, term 2)`.
fn describe_noop_appended(leader: ServerName<'_>, index: LogIndex, term: Term) -> LineDraft {
    let short = format!("{leader} appends entry {index} (no-op, term {term})");
    LineDraft::new_step(leader, short)
        .with_reason_premises(&[Rule::CommitOwnTermOnly])
        .with_reason(
            "A leader begins its term with an entry of its own, because it can count copies \
             only for such entries",
            "§8, §5.4.2",
        )
        .with_counterfactual(
            "Without it, entries of earlier terms would stay uncommitted until the next proposal.",
        )
}

/// Returns e.g. the line `S1 appends x=1`, or `S1 appends entry 5` if the command is unknown.
fn describe_command_appended(
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    index: LogIndex,
    command_label: Option<String>,
) -> LineDraft {
    let entry = format_entry_range(index, index);
    let long_name = match &command_label {
        Some(command) => format!("{entry} ({command})"),
        None => entry.clone(),
    };
    let short_name = command_label.unwrap_or(entry);
    let disk_note = if memory.are_disks_unknown {
        ""
    } else {
        " and sends it. It is not on disk yet"
    };

    LineDraft::new_step(leader, format!("{leader} appends {short_name}"))
        .with_long_form(format!("{leader} appends {long_name}{disk_note}"))
        .with_reason(
            "A leader sends a new entry to the followers while it saves the entry to its own disk",
            "§5.3, thesis §10.2.1",
        )
        .with_counterfactual(format!(
            "If {leader} were not the leader, it would have rejected the command."
        ))
}

/// Returns e.g. the line `S1 sends heartbeats`.
pub(crate) fn describe_heartbeats_sent(leader: ServerName<'_>) -> LineDraft {
    LineDraft::new_routine(leader, format!("{leader} sends heartbeats"))
        .with_reason("Heartbeats keep the followers from starting an election", "§5.2")
}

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

/// Describes that a follower appended `first..=last`: `S2 appends entry 5 (x=1) from S1`.
pub(crate) fn describe_follower_append(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    first: LogIndex,
    last: LogIndex,
) -> LineDraft {
    // The Story always names the commands. The output of `run` does so only for a single entry.
    let shows_commands = first == last || wording.is_for_story;
    let range = if let Some(envelope) = &memory.node(follower.id).last_received
        && let Message::AppendEntries(request) = &envelope.message
        && shows_commands
    {
        format_range_with_commands(wording, (first, last), |index| request.entries.entry(index))
    } else {
        format_entry_range(first, last)
    };

    let disk_note = if memory.are_disks_unknown {
        ""
    } else {
        "; not on disk yet"
    };
    let comparison = if memory.keeps_rule(Rule::CheckPreviousEntry) {
        "of the same term in both logs"
    } else {
        "whose term was not compared"
    };

    LineDraft::new_routine(follower, format!("{follower} appends {range} from {leader}"))
        .with_long_form(format!("{follower} appends {range} from {leader}{disk_note}"))
        .with_breakable_rule(Rule::CheckPreviousEntry)
        .with_fact(format!("the entry before: {}, {comparison}", first.previous()))
        .with_counterfactual("Without the previous entry, it would have rejected the message.")
        .with_entry_index(first)
}

/// Describes that a server's log is now on disk up to `through`: `S2 has x=1 on disk`.
///
/// Returns `None` if the write made no new entries durable.
pub(crate) fn describe_flush(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    through: LogIndex,
) -> Option<LineDraft> {
    let state = memory.node(server.id);
    let previously_durable = state.durable;
    if through <= previously_durable {
        return None;
    }

    // The write can include a snapshot that the server is installing.
    let first = previously_durable.next();
    let long_name = match state.installing_snapshot {
        Some(snapshot_index) if snapshot_index == through => "the snapshot".to_owned(),
        Some(snapshot_index) if snapshot_index < through => {
            let later_entries = format_log_range(memory, wording, server.id, snapshot_index.next(), through);
            format!("the snapshot, {later_entries}")
        }
        Some(_) | None => format_log_range(memory, wording, server.id, first, through),
    };
    let short_name = match state.installing_snapshot {
        Some(_) => long_name.clone(),
        None => format_range_briefly(wording, first, through, memory.entry(server.id, through)),
    };

    let draft = match state.role_name() {
        RoleName::Leader => describe_leader_flush(memory, server, &short_name, &long_name, through),
        RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => {
            // The line about receiving the entries is routine, so this line must explain where
            // they come from.
            describe_follower_flush(memory, server, &short_name, &long_name)
                .with_state_change(Made::Entries { first, last: through })
        }
    };

    let progress = format!("{server}'s last entry on disk: was {previously_durable}, is now {through}");

    Some(draft.with_fact(progress).with_entry_index(through))
}

/// Returns e.g. the line `S1's own disk has x=1`. The two names say what reached the disk.
fn describe_leader_flush(
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    short_name: &str,
    long_name: &str,
    through: LogIndex,
) -> LineDraft {
    let state = memory.node(leader.id);
    let effect_on_majority = if state.is_non_voter {
        "its copy does not count, because it is not a voter"
    } else if memory.keeps_rule(Rule::LeaderCountsFlushedOnly) {
        "its copy counts now toward a majority"
    } else {
        "its copy was already counted"
    };

    // The memory does not include this flush yet.
    let mut holders = state.find_acknowledged_holders(leader.id, through);
    holders.insert(leader.id);

    LineDraft::new_step(leader, format!("{leader}'s own disk has {short_name}"))
        .with_long_form(format!(
            "{leader}'s own disk has {long_name}: {effect_on_majority}"
        ))
        .with_breakable_rule(Rule::LeaderCountsFlushedOnly)
        .with_fact(format!(
            "copies that {leader} knows of: {}",
            format_servers_or_count(leader.names, &holders)
        ))
        .with_counterfactual("Until now, a power failure could have lost this copy.")
}

/// Returns e.g. the line `S2 has x=1 on disk`. The two names say what reached the disk.
fn describe_follower_flush(
    memory: &NarratorMemory,
    follower: ServerName<'_>,
    short_name: &str,
    long_name: &str,
) -> LineDraft {
    let (acknowledgement, counterfactual) = if memory.keeps_rule(Rule::PersistEntriesBeforeAcknowledging) {
        (
            "it acknowledges the entries now",
            "If the power had failed earlier, the entry could be gone. That is safe, because it \
             was not acknowledged yet.",
        )
    } else {
        (
            "it acknowledged the entries earlier: the rule is broken on purpose",
            "A power failure before this would have lost acknowledged entries.",
        )
    };

    LineDraft::new_step(follower, format!("{follower} has {short_name} on disk"))
        .with_long_form(format!("{follower} has {long_name} on disk"))
        .with_breakable_rule(Rule::PersistEntriesBeforeAcknowledging)
        .with_fact(acknowledgement.to_owned())
        .with_unconditional_counterfactual(counterfactual)
}

/// Describes that a follower deleted the entries `first..=last`: `S2 deletes x=4`.
///
/// The two terms are those of the entry at `first` in each log.
pub(crate) fn describe_log_truncation(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    (first, last): (LogIndex, LogIndex),
    (follower_term, leader_term): (Term, Term),
) -> LineDraft {
    let long_range = format_log_range(memory, wording, follower.id, first, last);
    let short_range = format_range_briefly(wording, first, last, memory.entry(follower.id, first));

    // Entries conflict if they have the same index but different terms (§5.3).
    let has_conflict = follower_term != leader_term;
    let long = if has_conflict {
        format!(
            "{follower} deletes {long_range}: its entry {first} has term {follower_term}, but \
            {leader}'s has term {leader_term}"
        )
    } else {
        format!("{follower} deletes {long_range}, without a conflict")
    };

    let draft = LineDraft::new_milestone(follower, format!("{follower} deletes {short_range}"))
        .with_long_form(long)
        .with_breakable_rule(Rule::TruncateOnlyOnConflict)
        .with_fact(format!("{follower}'s entry {first}: term {follower_term}"))
        .with_entry_index(first);
    if has_conflict {
        draft
            .with_fact(format!("{leader}'s entry {first}: term {leader_term}"))
            .with_fact(format!("all entries after {first} are deleted too"))
            .with_counterfactual("With the same term, it would be the same entry, and would stay.")
    } else {
        draft.with_unconditional_counterfactual(
            "The rule is broken on purpose. Otherwise nothing would have been deleted.",
        )
    }
}

/// Describes a rejected AppendEntries: `S2 rejects: it has no entry 5`.
///
/// `previous` is the leader's entry before the new ones. `follower_term` is the term of the
/// follower's entry at that index, if it has one.
pub(crate) fn describe_failed_consistency_check(
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    previous: LogPosition,
    follower_term: Option<Term>,
    hint: LogPosition,
) -> LineDraft {
    let index = previous.index;
    let (short, long, follower_fact) = match follower_term {
        // Only a user's program rejects entries although the check passes.
        Some(term) if term == previous.term => (
            format!("{follower} rejects, although entry {index} matches"),
            format!(
                "{follower} rejects {leader}'s entries, although entry {index} has term \
                {term} in both logs"
            ),
            format!("{follower}'s entry {index}: term {term}"),
        ),
        Some(term) => (
            format!("{follower} rejects: entry {index} has term {term}"),
            format!(
                "{follower} rejects {leader}'s entries: {follower}'s entry {index} has term {term}, not {}",
                previous.term
            ),
            format!("{follower}'s entry {index}: term {term}"),
        ),
        None => (
            format!("{follower} rejects: it has no entry {index}"),
            format!(
                "{follower} rejects {leader}'s entries: it lacks entry {index}, which \
                comes before them"
            ),
            format!("{follower}'s log does not reach {index}"),
        ),
    };

    LineDraft::new_step(follower, short)
        .with_long_form(long)
        .with_breakable_rule(Rule::CheckPreviousEntry)
        .with_fact(format!("{leader}'s entry before those sent: {previous}"))
        .with_fact(follower_fact)
        .with_fact(format!("{follower}'s last entry that can match: {hint}"))
        .with_counterfactual(format!(
            "With entry {previous} in its log, it would have accepted the entries."
        ))
        .with_entry_index(index)
}

/// Returns e.g. the line `S1 knows: S2 has up to 5`.
pub(crate) fn describe_match_index_advanced(
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    match_index: LogIndex,
) -> LineDraft {
    // The memory does not include this acknowledgement yet.
    let mut holders = memory
        .node(leader.id)
        .find_acknowledged_holders(leader.id, match_index);
    holders.insert(follower.id);
    let short = format!("{leader} knows: {follower} has up to {match_index}");
    LineDraft::new_routine(leader, short)
        .with_long_form(format!(
            "{leader} knows that {} acknowledged entry {match_index}",
            format_servers_or_count(leader.names, &holders)
        ))
        .with_reason(
            "A leader keeps a match index for each follower: the last entry known to be equal",
            "Figure 2",
        )
        .with_fact(format!("{follower} acknowledged up to {match_index}"))
        .with_entry_index(match_index)
}

/// Describes a leader's reaction to a failed consistency check: `S1 resends to S2 from entry 3`.
pub(crate) fn describe_next_index_decreased(
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    rejected_index: LogIndex,
    next_index: LogIndex,
) -> LineDraft {
    let short = format!("{leader} resends to {follower} from entry {next_index}");
    LineDraft::new_step(leader, short)
        .with_long_form(format!(
            "{leader} resends its log to {follower}, starting at entry {next_index} \
             (nextIndex = {next_index})"
        ))
        .with_reason(
            "After a rejection, the leader decreases nextIndex until the logs match",
            "§5.3",
        )
        .with_fact(format!("{follower} rejected the entries after {rejected_index}"))
        .with_fact(format!("next index for {follower}: {next_index}"))
        .with_counterfactual(
            "A hint of the follower can skip a whole term. One index at a time works too, but more slowly.",
        )
        .with_entry_index(next_index)
}

/// Returns e.g. the line `S2 lost acknowledged entries`.
pub(crate) fn describe_follower_data_loss(
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    acknowledged_index: LogIndex,
    rejected_index: LogIndex,
) -> LineDraft {
    LineDraft::new_milestone(leader, format!("{follower} lost acknowledged entries"))
        .with_long_form(format!(
            "{follower} lost data: it had acknowledged entries up to {acknowledged_index}, and now \
             rejects entry {rejected_index}"
        ))
        .with_reason_premises(&[Rule::PersistEntriesBeforeAcknowledging])
        .with_reason(
            "A follower acknowledges entries after they are on disk, so it must never lose them",
            "§5.3",
        )
        .with_fact(format!("{follower} had acknowledged: up to {acknowledged_index}"))
        .with_fact(format!("{follower} rejected: entry {rejected_index}"))
        .with_counterfactual(format!(
            "If {leader} still counted {follower}'s copies, it could commit an entry that is \
             on too few disks."
        ))
        .with_entry_index(rejected_index)
}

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
    let majority = voters / 2 + 1;

    let long_range = format_log_range(memory, wording, leader.id, first, through);
    let short_range = format_range_briefly(wording, first, through, entry);
    let pronoun = if first == through { "it" } else { "them" };

    let draft = if let Some((old_copies, old_voters)) = old_voter_counts {
        let counts = format!("{old_copies} of {old_voters} old and {copies} of {voters} new voters");
        LineDraft::new_milestone(leader, format!("{leader} commits {short_range}: 2 majorities"))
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
        LineDraft::new_milestone(
            leader,
            format!("{leader} commits {short_range}: {copies} of {voters}"),
        )
        .with_long_form(format!(
            "{leader} commits {long_range}: {copies} of {voters} voters acknowledged {pronoun} (§5.4.2)"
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
        Some(entry) if is_named_by_term(wording, entry) => format_entry_range(index, index),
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

/// Describes a message or timer that a server ignored: `S2 ignores S1's heartbeat`.
pub(crate) fn describe_ignored_input(
    server: ServerName<'_>,
    sender: Option<ServerName<'_>>,
    input: IgnoredInput,
    last_received: Option<&Envelope>,
    reason: IgnoreReason,
) -> LineDraft {
    let input_name = match input {
        IgnoredInput::Message(kind) => choose_received_message_noun(kind, last_received),
        IgnoredInput::ElectionTimeout => "election timeout",
        IgnoredInput::HeartbeatTimeout => "heartbeat timer",
    };
    let short = match sender {
        Some(sender) => format!("{server} ignores {sender}'s {input_name}"),
        None => format!("{server} ignores its {input_name}"),
    };
    let explanation = format_ignore_reason(server, reason);
    let long = format!("{short}: {explanation}");

    let draft = if is_routine_to_ignore(input, reason) {
        LineDraft::new_routine(server, short)
    } else {
        LineDraft::new_step(server, short)
    };
    add_rule_for_ignoring(draft.with_long_form(long).with_fact(explanation), reason)
}

/// Returns true if the line about an ignored input should be hidden by default.
fn is_routine_to_ignore(input: IgnoredInput, reason: IgnoreReason) -> bool {
    let carries_entries = input == IgnoredInput::Message(MessageKind::Append);
    match reason {
        IgnoreReason::OutOfDate | IgnoreReason::OutOfPlace => true,
        IgnoreReason::StaleTerm { .. } | IgnoreReason::WrongRole { .. } => !carries_entries,
        IgnoreReason::Quiet(_)
        | IgnoreReason::NotForUs
        | IgnoreReason::NotAMember
        | IgnoreReason::NotOfRaft
        | IgnoreReason::Malformed
        | IgnoreReason::ContradictsCommit
        | IgnoreReason::RuleBroken => false,
    }
}

/// Says why `server` ignored an input, e.g. `term 2 is over, the current term is 3`.
fn format_ignore_reason(server: ServerName<'_>, reason: IgnoreReason) -> String {
    match reason {
        IgnoreReason::StaleTerm {
            theirs: message_term,
            own: current_term,
        } => format!("term {message_term} is over, the current term is {current_term}"),
        IgnoreReason::WrongRole { role } => format!("{server} is {}", format_role_with_article(role)),
        IgnoreReason::OutOfDate => "it contains nothing new".to_owned(),
        IgnoreReason::OutOfPlace => "it needs another piece first".to_owned(),
        IgnoreReason::Quiet(blocker) => explain_election_blocker(server, blocker),
        IgnoreReason::NotForUs => "it is for another server".to_owned(),
        IgnoreReason::NotAMember => "the sender is not a member".to_owned(),
        IgnoreReason::NotOfRaft => "it is not a Raft message".to_owned(),
        IgnoreReason::Malformed => "it contradicts itself".to_owned(),
        IgnoreReason::ContradictsCommit => "it contradicts a committed entry".to_owned(),
        IgnoreReason::RuleBroken => "the rule to adopt a higher term is off".to_owned(),
    }
}

/// Quotes the rule of Raft that explains why an input was ignored.
fn add_rule_for_ignoring(draft: LineDraft, reason: IgnoreReason) -> LineDraft {
    let (sentence, section) = match reason {
        IgnoreReason::StaleTerm { .. } => ("A server does not act on a message from an earlier term", "§5.1"),
        IgnoreReason::WrongRole { .. } => ("This message is not meant for a server in this role", "Figure 2"),
        IgnoreReason::OutOfDate => ("Late and duplicated messages change nothing", "§5.1"),
        IgnoreReason::OutOfPlace => (
            "A follower receives a snapshot in order, and reports how much it has",
            "§7, Figure 13",
        ),
        IgnoreReason::Quiet(blocker) => {
            let rule = find_rule_behind_blocker(blocker);
            (rule.sentence(), rule.section())
        }
        IgnoreReason::NotForUs => ("A server accepts only messages addressed to it", ""),
        IgnoreReason::NotAMember => (
            "A server accepts responses only from members of its configuration",
            "§6",
        ),
        IgnoreReason::NotOfRaft => ("Gossip is handled outside the algorithm", ""),
        IgnoreReason::Malformed => ("Invalid messages are ignored", ""),
        IgnoreReason::ContradictsCommit => (
            "Every later leader has all committed entries (Leader Completeness)",
            "§5.4",
        ),
        IgnoreReason::RuleBroken => return draft.with_breakable_rule(Rule::StepDownOnHigherTerm),
    };

    draft.with_reason(sentence, section)
}

/// Returns e.g. `the leader` or `a follower`.
fn format_role_with_article(role: RoleName) -> String {
    let article = match role {
        RoleName::Leader => "the",
        RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => "a",
    };
    format!("{article} {}", format_role(role))
}

/// Describes a delivered message, e.g. `S2 hears S1's heartbeat`.
///
/// Returns `None` if the receiver's reaction is reported instead.
pub(crate) fn describe_delivered_message(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    envelope: &Envelope,
) -> Option<LineDraft> {
    let (from, to) = wording.sender_and_receiver_names(envelope);
    match &envelope.message {
        Message::AppendEntries(request) => {
            describe_append_without_new_entries(memory, wording, envelope, request)
        }
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            describe_repeated_acknowledgement(memory, wording, envelope, *through)
        }
        Message::InstallSnapshot(request) => snapshots::describe_snapshot_heartbeat(to, from, request),
        Message::Gossip(news) => Some(gossip::describe_received_gossip(from, to, news)),
        _ => None,
    }
}

/// Describes a heartbeat, or entries that the follower already has: `S2 already has 5`.
///
/// Returns `None` if the request has new entries, because the follower's reaction is reported.
fn describe_append_without_new_entries(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    envelope: &Envelope,
    request: &AppendEntries,
) -> Option<LineDraft> {
    let (leader, follower) = wording.sender_and_receiver_names(envelope);
    let follower_has_entry = |position: LogPosition| {
        memory
            .entry(follower.id, position.index)
            .is_some_and(|entry| entry.term == position.term)
    };
    let short = match request.entries.last_position() {
        None => format!("{follower} hears {leader}'s heartbeat"),
        Some(last) if follower_has_entry(last) => format!("{follower} already has {}", last.index),
        Some(_) => return None,
    };

    let draft = LineDraft::new_routine(follower, short)
        .with_reason(
            "A leader's message restarts its followers' election timers",
            "§5.2",
        )
        .with_fact(format!("{leader}'s term: {}", envelope.term))
        .with_fact(format!("{leader}'s commit index: {}", request.commit))
        .with_counterfactual("Without it for an election timeout, the follower would start an election.");

    Some(draft)
}

/// Describes a delayed AppendEntries that ends before the follower's log does:
/// `S2 gets a late request`.
pub(crate) fn describe_late_append(wording: Wording<'_>, envelope: &Envelope) -> LineDraft {
    let (leader, follower) = wording.sender_and_receiver_names(envelope);
    LineDraft::new_step(follower, format!("{follower} gets a late request"))
        .with_long_form(format!(
            "{follower} gets a late request from {leader}, and deletes nothing"
        ))
        .with_breakable_rule(Rule::TruncateOnlyOnConflict)
        .with_fact(format!(
            "{follower} has all entries of the request, and later ones"
        ))
        .with_counterfactual("Only an entry of another term would have been deleted.")
}

/// Describes an acknowledgement that tells the leader nothing new: `S1 hears that S2 has up to 5`.
///
/// Returns `None` for any other acknowledgement, because the leader's reaction is reported instead.
fn describe_repeated_acknowledgement(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    envelope: &Envelope,
    through: LogIndex,
) -> Option<LineDraft> {
    let (follower, leader) = wording.sender_and_receiver_names(envelope);
    if !memory.is_routine_message(envelope) {
        return None;
    }

    let short = format!("{leader} hears that {follower} has up to {through}");
    let draft = LineDraft::new_routine(leader, short)
        .with_reason_premises(&[Rule::PersistEntriesBeforeAcknowledging])
        .with_reason("A follower acknowledges the entries on its disk", "§5.3")
        .with_fact(format!("{follower} acknowledged up to {through}, as before"));

    Some(draft)
}
