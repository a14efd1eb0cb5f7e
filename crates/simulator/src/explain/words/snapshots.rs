//! Texts for snapshots and log compaction (§7, Figure 13).

use raft_consensus::Rule;
use raft_consensus::types::{InstallSnapshot, LogIndex, LogPosition};

use super::line_draft::LineDraft;
use crate::explain::phrases::format_entry_range;
use crate::playground::names::ServerName;

/// Returns e.g. the line `S1 begins a snapshot up to 10`.
pub(crate) fn describe_snapshot_begun(server: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::new_routine(server, format!("{server} begins a snapshot up to {index}"))
        .with_reason("Each server takes snapshots of its own applied state", "§7")
        .with_fact(format!("applied: up to {index}"))
        .with_counterfactual("It does not include entries that are applied meanwhile.")
        .with_entry_index(index)
}

/// Describes a finished snapshot, and the entries that it replaces: `S1 has a snapshot up to 10`.
pub(crate) fn describe_snapshot_taken(
    server: ServerName<'_>,
    last_included: LogPosition,
    bytes: u64,
    discarded_range: Option<(LogIndex, LogIndex)>,
) -> LineDraft {
    let log_effect = match discarded_range {
        Some((first, through)) => format!("it discards {}", format_entry_range(first, through)),
        None => "the log stays as it is".to_owned(),
    };
    let short = format!("{server} has a snapshot up to {}", last_included.index);
    LineDraft::new_step(server, short)
        .with_long_form(format!(
            "{server} takes a snapshot up to entry {} ({bytes} bytes): {log_effect}",
            last_included.index
        ))
        .with_reason(
            "After a snapshot, a server can discard the entries that it covers",
            "§7",
        )
        .with_fact(format!(
            "last included: index {}, term {}",
            last_included.index, last_included.term
        ))
        .with_fact(format!("the state: {bytes} bytes"))
        .with_fact(log_effect)
        .with_counterfactual(
            "Without snapshots, the log would grow without limit, and a new server would have to \
             replay all of it.",
        )
        .with_entry_index(last_included.index)
}

/// Describes a snapshot that was finished after a newer one: `S1 discards an old snapshot`.
pub(crate) fn describe_outdated_snapshot(server: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::new_routine(server, format!("{server} discards an old snapshot"))
        .with_reason("A newer snapshot replaces an older one", "§7")
        .with_fact(format!("it covered the entries up to {index}"))
}

/// Returns e.g. the line `S1 can't take a snapshot`.
pub(crate) fn describe_snapshot_failure(server: ServerName<'_>, reason: &str) -> LineDraft {
    LineDraft::new_step(server, format!("{server} can't take a snapshot"))
        .with_long_form(format!("{server} can't take a snapshot: {reason}"))
        .with_reason("A server without a snapshot keeps its log", "§7")
        .with_fact(reason.to_owned())
        .with_counterfactual("It tries again at the next opportunity.")
}

/// Describes that a follower needs an entry that was compacted: `S1 sends S2 its snapshot`.
pub(crate) fn describe_snapshot_needed(
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    next_index: LogIndex,
    last_discarded: LogIndex,
    last_included: LogPosition,
    bytes: u64,
) -> LineDraft {
    LineDraft::new_step(leader, format!("{leader} sends {follower} its snapshot"))
        .with_long_form(format!(
            "{follower} needs entry {next_index}, which {leader} has discarded, so {leader} \
             sends its snapshot"
        ))
        .with_reason(
            "A leader sends its snapshot if it has discarded the next entry that the follower needs",
            "§7",
        )
        .with_fact(format!("{follower} needs entry {next_index}"))
        .with_fact(format!(
            "{leader} has discarded the entries up to {last_discarded}"
        ))
        .with_fact(format!(
            "the snapshot: up to {}, {bytes} bytes",
            last_included.index
        ))
        .with_counterfactual("If the leader kept more entries, a slow follower would not need a snapshot.")
        .with_entry_index(next_index)
}

/// Formats the progress of a transfer: `32 of 80 bytes`.
fn format_transfer_progress(received_bytes: u64, total_bytes: u64) -> String {
    format!("{received_bytes} of {total_bytes} bytes")
}

/// Describes the progress of a snapshot transfer in bytes: `S1 hears: S2 has 32 of 80`.
pub(crate) fn describe_chunk_acknowledged(
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    received_bytes: u64,
    total_bytes: u64,
) -> LineDraft {
    let short = format!("{leader} hears: {follower} has {received_bytes} of {total_bytes}");
    LineDraft::new_routine(leader, short)
        .with_long_form(format!(
            "{leader} hears that {follower} has {} of its snapshot",
            format_transfer_progress(received_bytes, total_bytes)
        ))
        .with_reason(
            "A snapshot is sent in chunks, and each chunk is acknowledged",
            "§7, Figure 13",
        )
        .with_fact(format_transfer_progress(received_bytes, total_bytes))
}

/// Describes that a leader resends a lost part of its snapshot: `S1 resends from byte 32 to S2`.
pub(crate) fn describe_snapshot_transfer_resumed(
    leader: ServerName<'_>,
    follower: ServerName<'_>,
    received_bytes: u64,
    total_bytes: u64,
) -> LineDraft {
    let short = format!("{leader} resends from byte {received_bytes} to {follower}");
    LineDraft::new_step(leader, short)
        .with_long_form(format!(
            "{leader} resends a chunk to {follower}, which has {}",
            format_transfer_progress(received_bytes, total_bytes)
        ))
        .with_reason(
            "The response to a later round does not include this chunk, so it was lost",
            "§7, Figure 13",
        )
        .with_fact(format!(
            "{follower} has {}",
            format_transfer_progress(received_bytes, total_bytes)
        ))
        .with_counterfactual(format!(
            "After a restart of {follower}, the leader would begin again."
        ))
}

/// Returns e.g. the line `S2 gets a piece of the snapshot`.
pub(crate) fn describe_chunk_received(
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    last_included: LogPosition,
    received_bytes: u64,
    total_bytes: u64,
) -> LineDraft {
    LineDraft::new_step(follower, format!("{follower} gets a chunk of the snapshot"))
        .with_long_form(format!(
            "{follower} has received {} of {leader}'s snapshot, which ends at entry {}",
            format_transfer_progress(received_bytes, total_bytes),
            last_included.index
        ))
        .with_reason("A follower collects the chunks in order", "Figure 13")
        .with_fact(format_transfer_progress(received_bytes, total_bytes))
        .with_fact(format!(
            "last included: index {}, term {}",
            last_included.index, last_included.term
        ))
        .with_counterfactual("Its log and state do not change until the snapshot is complete.")
}

/// Returns e.g. the line `S2 installs a snapshot up to 10`.
///
/// The long form says which entries of its log the follower kept or discarded.
pub(crate) fn describe_snapshot_installed(
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    last_included: LogPosition,
    bytes: u64,
    kept_range: Option<(LogIndex, LogIndex)>,
    discarded_range: Option<(LogIndex, LogIndex)>,
) -> LineDraft {
    let short = format!("{follower} installs a snapshot up to {}", last_included.index);
    let draft = LineDraft::new_milestone(follower, short.clone())
        .with_breakable_rule(Rule::SnapshotCarriesConfiguration)
        .with_fact(format!(
            "last included: index {}, term {}",
            last_included.index, last_included.term
        ))
        .with_fact(format!("the state: {bytes} bytes, from {leader}"))
        .with_entry_index(last_included.index);

    match (kept_range, discarded_range) {
        (Some((first, through)), _) => draft
            .with_long_form(format!(
                "{short}, and keeps {}",
                format_entry_range(first, through)
            ))
            .with_reason(
                "If the log contains the snapshot's last entry, the following entries stay",
                "§7, Figure 13",
            )
            .with_fact(format!(
                "it has entry {last_included}, so it keeps {}",
                format_entry_range(first, through)
            ))
            .with_counterfactual("With a different entry there, its whole log would be deleted."),
        (None, Some((first, through))) => draft
            .with_long_form(format!(
                "{short}, and deletes its own {}",
                format_entry_range(first, through)
            ))
            .with_reason(
                "A log that lacks the snapshot's last entry is deleted, including its configuration",
                "§7, Figure 13",
            )
            .with_fact(format!(
                "it lacks entry {last_included}, so it deletes {}",
                format_entry_range(first, through)
            ))
            .with_counterfactual(
                "The snapshot contains the committed ones. The others can never be committed.",
            ),
        (None, None) => draft
            .with_long_form(format!("{short}, and its log continues after that entry"))
            .with_reason(
                "A snapshot replaces the log up to its last entry, including the state and \
                 the configuration",
                "§7, Figure 13",
            )
            .with_counterfactual("It acknowledges the snapshot once everything is on its disk."),
    }
}

/// Describes a snapshot of already committed entries: `S2 needs no snapshot up to 10`.
pub(crate) fn describe_snapshot_not_needed(
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    last_included: LogPosition,
    commit_index: LogIndex,
) -> LineDraft {
    let short = format!("{follower} needs no snapshot up to {}", last_included.index);
    LineDraft::new_routine(follower, short)
        .with_long_form(format!(
            "{follower} does not need the snapshot up to {}: its commit index is {commit_index}",
            last_included.index
        ))
        .with_reason("Committed entries need no snapshot", "§7")
        .with_fact(format!("{leader}'s snapshot: up to {}", last_included.index))
        .with_fact(format!("{follower}'s commit index: {commit_index}"))
}

/// Describes a snapshot chunk without data, which is a heartbeat: `S1 asks S2 for its progress`.
///
/// Returns `None` for a chunk with data, because the follower's reaction is reported instead.
pub(crate) fn describe_snapshot_heartbeat(
    follower: ServerName<'_>,
    leader: ServerName<'_>,
    request: &InstallSnapshot,
) -> Option<LineDraft> {
    if !request.data.is_empty() {
        return None;
    }

    let draft = LineDraft::new_routine(follower, format!("{leader} asks {follower} for its progress"))
        .with_reason(
            "During a snapshot transfer, heartbeats ask for the follower's progress",
            "§7",
        )
        .with_fact(format!(
            "{leader} counts {}",
            format_transfer_progress(request.offset, request.total)
        ));

    Some(draft)
}
