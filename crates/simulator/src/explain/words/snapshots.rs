//! Texts for snapshots and log compaction (§7, Figure 13).

use raft_consensus::Rule;
use raft_consensus::types::{InstallSnapshot, LogIndex, LogPosition};

use super::entries;
use super::line_draft::LineDraft;
use crate::playground::names::ServerName;

pub(crate) fn begun(own: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::routine(own, format!("{own} begins a snapshot up to {index}"))
        .because("Each server takes snapshots of its own applied state", "§7")
        .value(format!("applied: up to {index}"))
        .otherwise("It does not include entries that are applied meanwhile.")
        .about(index)
}

pub(crate) fn taken(
    own: ServerName<'_>,
    last: LogPosition,
    bytes: u64,
    dropped: Option<(LogIndex, LogIndex)>,
) -> LineDraft {
    let short = format!("{own} has a snapshot up to {}", last.index);
    let gone = dropped.map_or_else(
        || "the log stays as it is".to_owned(),
        |(first, through)| format!("it discards {}", entries(first, through)),
    );
    LineDraft::step(own, short.clone())
        .long(format!("{own} takes a snapshot up to entry {} ({bytes} bytes): {gone}", last.index))
        .because(
            "After a snapshot, a server can discard the entries that it covers",
            "§7",
        )
        .value(format!("last included: index {}, term {}", last.index, last.term))
        .value(format!("the state: {bytes} bytes"))
        .value(gone)
        .otherwise("Without snapshots, the log would grow without limit, and a new server would have to replay all of it.")
        .about(last.index)
}

pub(crate) fn outdated(own: ServerName<'_>, index: LogIndex) -> LineDraft {
    LineDraft::routine(own, format!("{own} discards an old snapshot"))
        .because("A newer snapshot replaces an older one", "§7")
        .value(format!("it covered the entries up to {index}"))
}

pub(crate) fn failed(own: ServerName<'_>, reason: &str) -> LineDraft {
    LineDraft::step(own, format!("{own} can't take a snapshot"))
        .long(format!("{own} can't take a snapshot: {reason}"))
        .because("A server without a snapshot keeps its log", "§7")
        .value(reason.to_owned())
        .otherwise("It tries again at the next opportunity.")
}

pub(crate) fn needed(
    own: ServerName<'_>,
    follower: ServerName<'_>,
    next: LogIndex,
    base: LogIndex,
    (last, bytes): (LogPosition, u64),
) -> LineDraft {
    LineDraft::step(own, format!("{own} sends {follower} its snapshot"))
        .long(format!(
            "{follower} needs entry {next}, which {own} has discarded, so {own} sends its snapshot"
        ))
        .because(
            "A leader sends its snapshot if it has discarded the next entry that the follower needs",
            "§7",
        )
        .value(format!("{follower} needs entry {next}"))
        .value(format!("{own} has discarded the entries up to {base}"))
        .value(format!("the snapshot: up to {}, {bytes} bytes", last.index))
        .otherwise("If the leader kept more entries, a slow follower would not need a snapshot.")
        .about(next)
}

/// Formats the progress of a transfer: `32 of 80 bytes`.
fn share(bytes: u64, total: u64) -> String {
    format!("{bytes} of {total} bytes")
}

pub(crate) fn progressed(own: ServerName<'_>, follower: ServerName<'_>, bytes: u64, total: u64) -> LineDraft {
    LineDraft::routine(own, format!("{own} hears: {follower} has {bytes} of {total}"))
        .long(format!(
            "{own} hears that {follower} has {} of its snapshot",
            share(bytes, total)
        ))
        .because(
            "A snapshot is sent in pieces, and each piece is acknowledged",
            "§7, Figure 13",
        )
        .value(share(bytes, total))
}

pub(crate) fn resumed(own: ServerName<'_>, follower: ServerName<'_>, bytes: u64, total: u64) -> LineDraft {
    LineDraft::step(own, format!("{own} resends from byte {bytes} to {follower}"))
        .long(format!(
            "{own} resends a piece to {follower}, which has {}",
            share(bytes, total)
        ))
        .because(
            "The response to a later round does not include this piece, so it was lost",
            "§7, Figure 13",
        )
        .value(format!("{follower} has {}", share(bytes, total)))
        .otherwise(format!(
            "After a restart of {follower}, the leader would begin again."
        ))
}

pub(crate) fn piece(
    own: ServerName<'_>,
    leader: ServerName<'_>,
    last: LogPosition,
    (bytes, total): (u64, u64),
) -> LineDraft {
    LineDraft::step(own, format!("{own} gets a piece of the snapshot"))
        .long(format!(
            "{own} has received {} of {leader}'s snapshot, which ends at entry {}",
            share(bytes, total),
            last.index
        ))
        .because("A follower collects the pieces in order", "Figure 13")
        .value(share(bytes, total))
        .value(format!("last included: index {}, term {}", last.index, last.term))
        .otherwise("Its log and state do not change until the snapshot is complete.")
}

pub(crate) fn installed(
    own: ServerName<'_>,
    leader: ServerName<'_>,
    (last, bytes): (LogPosition, u64),
    kept: Option<(LogIndex, LogIndex)>,
    discarded: Option<(LogIndex, LogIndex)>,
) -> LineDraft {
    let short = format!("{own} installs a snapshot up to {}", last.index);
    let draft = LineDraft::turn(own, short.clone())
        .rule(Rule::SnapshotCarriesConfiguration)
        .value(format!("last included: index {}, term {}", last.index, last.term))
        .value(format!("the state: {bytes} bytes, from {leader}"))
        .about(last.index);
    match (kept, discarded) {
        (Some((first, through)), _) => draft
            .long(format!("{short}, and keeps {}", entries(first, through)))
            .because(
                "If the log contains the snapshot's last entry, the following entries stay",
                "§7, Figure 13",
            )
            .value(format!(
                "it has entry {last}, so it keeps {}",
                entries(first, through)
            ))
            .otherwise("With a different entry there, its whole log would be deleted."),
        (None, Some((first, through))) => draft
            .long(format!(
                "{short}, and deletes its own {}",
                entries(first, through)
            ))
            .because(
                "A log that lacks the snapshot's last entry is deleted, including its configuration",
                "§7, Figure 13",
            )
            .value(format!(
                "it lacks entry {last}, so it deletes {}",
                entries(first, through)
            ))
            .otherwise("The snapshot contains the committed ones. The others can never be committed."),
        (None, None) => draft
            .long(format!("{short}, and its log continues after that entry"))
            .because(
                "A snapshot replaces the log up to its last entry, including the state and the configuration",
                "§7, Figure 13",
            )
            .otherwise("It acknowledges the snapshot once everything is on its disk."),
    }
}

pub(crate) fn not_needed(
    own: ServerName<'_>,
    leader: ServerName<'_>,
    last: LogPosition,
    commit: LogIndex,
) -> LineDraft {
    LineDraft::routine(own, format!("{own} needs no snapshot up to {}", last.index))
        .long(format!(
            "{own} does not need the snapshot up to {}: its commit index is {commit}",
            last.index
        ))
        .because("Committed entries need no snapshot", "§7")
        .value(format!("{leader}'s snapshot: up to {}", last.index))
        .value(format!("{own}'s commit index: {commit}"))
}

/// Describes a chunk without data, which is a heartbeat. Other chunks are reported by their
/// receiver.
pub(crate) fn delivered(
    own: ServerName<'_>,
    from: ServerName<'_>,
    request: &InstallSnapshot,
) -> Option<LineDraft> {
    request.data.is_empty().then(|| {
        LineDraft::routine(own, format!("{from} asks {own} for its progress"))
            .because(
                "During a snapshot transfer, heartbeats ask for the follower's progress",
                "§7",
            )
            .value(format!("{from} counts {}", share(request.offset, request.total)))
    })
}
