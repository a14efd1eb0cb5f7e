//! Describes the records in a server's log files.

use std::io::{self, Write};

use raft_consensus::types::{Entry, LogIndex};
use raft_server::storage::wal::{ListedBatch, Says, SegmentListing};
use raft_simulator::playground::{MachineVtable, ServerNames};

use super::content;

/// Prints the records of a segment as a table, up to the first damage. `bytes` is the whole file.
///
/// # Errors
///
/// If `out` fails.
pub fn print_log_file(bytes: &[u8], vtable: &MachineVtable, out: &mut impl Write) -> io::Result<()> {
    let listing = SegmentListing::from_bytes(bytes);

    if let Some((identity, number)) = listing.header {
        writeln!(
            out,
            "File {} of the log of {}, {} bytes",
            number.number(),
            identity.node,
            bytes.len()
        )?;
        writeln!(out, " at byte  checksum  record    what it says")?;
    }
    for batch in &listing.batches {
        print_batch(batch, vtable, out)?;
    }

    match listing.damage {
        Some((offset, reason)) => writeln!(out, "Damaged at byte {offset}: {reason}. The list ends here."),
        None => writeln!(out, "All checksums match."),
    }
}

/// Prints a row for the header of a write, and one for each of its records. Each entry has its own row.
fn print_batch(batch: &ListedBatch, vtable: &MachineVtable, out: &mut impl Write) -> io::Result<()> {
    let names = ServerNames::usual();
    let summary = format!(
        "{} bytes, with the file synced up to byte {}",
        batch.bytes, batch.mark
    );
    writeln!(
        out,
        "{:>8}  {:08x}  write     {summary}",
        batch.offset, batch.checksum
    )?;

    for record in &batch.records {
        let mut columns = format!("{:>8}  {:08x}", record.offset, record.checksum);
        let Says::Append { first, entries } = &record.says else {
            let (kind, description) = describe_record(&record.says, vtable, names);
            writeln!(out, "{columns}  {kind:<8}  {description}")?;
            continue;
        };

        for (index, entry) in (first.number()..).zip(entries.chunks(1)) {
            let description = format_appended_entries(LogIndex::new(index), entry, vtable, names);
            writeln!(out, "{columns:18}  append    {description}")?;
            columns.clear();
        }
    }
    Ok(())
}

/// Returns the kind and the content of a record, e.g. `vote` and `term 1, vote for S1`.
pub(crate) fn describe_record(
    record: &Says,
    vtable: &MachineVtable,
    names: &ServerNames,
) -> (&'static str, String) {
    match record {
        Says::Ballot(metadata) => {
            let vote = match metadata.vote {
                Some(candidate) => format!("vote for {}", names.of(candidate)),
                None => "no vote".to_owned(),
            };
            ("vote", format!("term {}, {vote}", metadata.term))
        }
        Says::Append { first, entries } => {
            ("append", format_appended_entries(*first, entries, vtable, names))
        }
        Says::Truncate(first_deleted) => ("truncate", format!("deletes the entries from {first_deleted} on")),
        Says::Snapshot { file, last, bytes } => (
            "snapshot",
            format!("up to entry {}, {bytes} bytes in {file}", last.index),
        ),
        Says::Compact(last_discarded) => (
            "compact",
            format!(
                "discards the entries up to {}: the snapshot contains them",
                last_discarded.index
            ),
        ),
    }
}

/// Returns e.g. `entry 3: x=1, entry 4: x=2 (term 2)`. Only the last entry of a term names it.
fn format_appended_entries(
    first_index: LogIndex,
    entries: &[Entry],
    vtable: &MachineVtable,
    names: &ServerNames,
) -> String {
    let mut descriptions = Vec::new();
    for (offset, entry) in entries.iter().enumerate() {
        let index = first_index.number() + offset as u64;
        let command = content::format_entry(entry, vtable, names);
        let description = format!("entry {index}: {command}");

        let next_has_same_term = entries
            .get(offset + 1)
            .is_some_and(|next| next.term == entry.term);
        if next_has_same_term {
            descriptions.push(description);
        } else {
            descriptions.push(format!("{description} (term {})", entry.term));
        }
    }
    descriptions.join(", ")
}
