//! Texts for log replication (§5.3): appending entries, saving them, and repairing a log.

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Envelope, LogIndex, LogPosition, Message, ProposalId, Term,
};
use raft_consensus::{RoleName, Rule};

use super::line_draft::LineDraft;
use super::naming::{format_log_range, format_range_briefly, format_range_with_commands};
use super::{format_servers_or_count, gossip, snapshots};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::format_entry_range;
use crate::explain::story::Made;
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

/// Describes that a follower appended `first..=last`: `S2 appends entry 5 (x=1) from S1`.
pub(crate) fn describe_follower_append(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    first: LogIndex,
    last: LogIndex,
) -> LineDraft {
    let range = if let Some(envelope) = &memory.node(follower.id).last_received
        && let Message::AppendEntries(request) = &envelope.message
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
    memory: &NarratorMemory,
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    acknowledged_index: LogIndex,
    rejected_index: LogIndex,
) -> LineDraft {
    let reason = match memory.find_rule_behind_data_loss() {
        _ if memory.has_lost_disk(follower.id) => format!(
            "Raft assumes that a disk keeps its data. {leader} can only send the entries again, and \
             until then {follower} would vote for a candidate without them"
        ),
        Some(rule) => format!("A follower must never lose acknowledged entries, but {rule} is off"),
        None => {
            "A follower acknowledges entries after they are on disk, so it must never lose them".to_owned()
        }
    };

    LineDraft::new_milestone(leader, format!("{follower} lost acknowledged entries"))
        .with_long_form(format!(
            "{follower} lost data: it had acknowledged entries up to {acknowledged_index}, and now \
             rejects entry {rejected_index}"
        ))
        .with_reason(&reason, "§5.3")
        .with_fact(format!("{follower} had acknowledged: up to {acknowledged_index}"))
        .with_fact(format!("{follower} rejected: entry {rejected_index}"))
        .with_counterfactual(format!(
            "If {leader} still counted {follower}'s copies, it could commit an entry that is \
             on too few disks."
        ))
        .with_entry_index(rejected_index)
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
