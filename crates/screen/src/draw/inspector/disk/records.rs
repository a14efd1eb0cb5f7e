//! The table of disk records, newest last. A mark separates synced records from those that a power
//! failure can lose.

use raft_consensus::types::{Entry, LogIndex};
use raft_server::storage::wal::{ListedRecord, Says, SegmentNumber, TornTail};
use raft_simulator::playground::{DiskRecords, Fate, WrittenBatch};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::super::super::text::{Pen, fit, width};
use super::super::node::short;
use crate::cluster::story::Story;
use crate::describe::content;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Width from which the end of each sync is shown.
const WIDE_FROM: u16 = 96;
/// Widths of the columns: number of the write, offset in the segment, kind of the record, and size.
const NUMBER: usize = 6;
const PLACE: usize = 8;
const KIND: usize = 9;
const BYTES: usize = 7;
/// Height from which the table has a header.
const HEAD_FROM: u16 = 4;
/// Width of the column with the end of the sync.
const UNTIL: u16 = 24;

/// A row of the table.
#[derive(Clone, Copy)]
enum DiskRecordRow<'a> {
    /// The number of earlier writes that are not listed.
    Earlier(u64),
    /// The start of a segment.
    Segment(u64),
    /// A record, as the index of its write and its index within the write.
    Record(usize, usize),
    /// The mark. Everything above it is synced.
    Mark,
    /// An unreadable end of the log.
    Torn(&'a TornTail),
}

fn rows(records: &DiskRecords) -> Vec<DiskRecordRow<'_>> {
    let mut rows = Vec::new();
    if records.earlier > 0 {
        rows.push(DiskRecordRow::Earlier(records.earlier));
    }
    let safe = records.safe();
    let mut segment = None;
    for (place, write) in records.writes.iter().enumerate() {
        if place == safe {
            rows.push(DiskRecordRow::Mark);
        }
        if segment.replace(write.segment) != Some(write.segment) {
            rows.push(DiskRecordRow::Segment(write.segment));
        }
        rows.extend((0..write.records.len()).map(|record| DiskRecordRow::Record(place, record)));
    }
    if safe == records.writes.len() {
        rows.push(DiskRecordRow::Mark);
    }
    rows.extend(records.torn.as_ref().map(DiskRecordRow::Torn));
    rows
}

/// Returns the visible rows: the newest, or those up to the write that the user has scrolled to.
fn in_view(records: &DiskRecords, scroll: Option<u64>, inner: Rect) -> Vec<DiskRecordRow<'_>> {
    let mut rows = rows(records);
    let height = usize::from(inner.height - head_rows(inner));
    let last =
        scroll.map(|scroll| usize::try_from(scroll.saturating_sub(records.earlier)).unwrap_or(usize::MAX));
    let is_past = |row: &DiskRecordRow<'_>| match (row, last) {
        (DiskRecordRow::Record(write, _), Some(last)) => *write > last,
        (
            DiskRecordRow::Record(..)
            | DiskRecordRow::Earlier(_)
            | DiskRecordRow::Segment(_)
            | DiskRecordRow::Mark
            | DiskRecordRow::Torn(_),
            _,
        ) => false,
    };
    let end = rows.iter().position(is_past).unwrap_or(rows.len());
    rows.truncate(end.max(height));
    rows.split_off(rows.len().saturating_sub(height))
}

/// Returns the first and the last visible write, counted from the start of the disk's log.
pub fn writes_in_view(records: &DiskRecords, scroll: Option<u64>, inner: Rect) -> Option<(u64, u64)> {
    let rows = in_view(records, scroll, inner);
    let writes = || {
        rows.iter().filter_map(|row| match row {
            DiskRecordRow::Record(write, _) => Some(records.earlier + *write as u64),
            DiskRecordRow::Earlier(_)
            | DiskRecordRow::Segment(_)
            | DiskRecordRow::Mark
            | DiskRecordRow::Torn(_) => None,
        })
    };
    Some((writes().min()?, writes().max()?))
}

/// Draws the header and as many rows as fit.
pub fn draw(input: &PaneInput<'_>, records: &DiskRecords, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    if let Some(reason) = &records.unreadable {
        Pen::new(buffer, inner, 0).skip(1).prose(reason, theme.bad, theme);
        return;
    }
    if records.writes.is_empty() && records.torn.is_none() {
        Pen::new(buffer, inner, 0)
            .skip(1)
            .write("The log has no records yet", theme.faint);
        return;
    }
    let head = head_rows(inner);
    if head > 0 {
        draw_head(theme, &mut Pen::new(buffer, inner, 0));
    }
    for (line, row) in (head..inner.height).zip(in_view(records, input.view.disk_scroll, inner)) {
        let mut pen = Pen::new(buffer, inner, line);
        match row {
            DiskRecordRow::Earlier(count) => {
                let text = format!("  {count} earlier writes");
                pen.write(&text, theme.faint);
            }
            DiskRecordRow::Segment(number) => {
                let name = SegmentNumber::new(number).file_name();
                pen.write(&format!(" file {name}"), theme.faint);
            }
            DiskRecordRow::Record(write, record) => {
                let write = &records.writes[write];
                draw_record(input, write, record, theme, &mut pen);
            }
            DiskRecordRow::Mark => draw_mark(records, inner.width, theme, &mut pen),
            DiskRecordRow::Torn(torn) => {
                let TornTail {
                    offset,
                    bytes,
                    reason,
                    ..
                } = torn;
                let text = format!(
                    "{:>after$}  torn: {bytes} bytes of an incomplete write ({reason}); the next start cuts them away",
                    offset,
                    after = 2 + NUMBER + PLACE,
                );
                pen.write(&text, theme.warn);
            }
        }
    }
}

/// Returns the height of the header.
fn head_rows(inner: Rect) -> u16 {
    u16::from(inner.height >= HEAD_FROM)
}

fn draw_head(theme: &Theme, pen: &mut Pen<'_>) {
    let head = format!(
        "  {:>NUMBER$}{:>PLACE$}  {:<KIND$}what it says",
        "write", "at byte", "record"
    );
    pen.write(&head, theme.faint);
    let is_wide = pen.left() + width(&head) >= WIDE_FROM;
    let after = if is_wide { UNTIL } else { 0 };
    let bytes = format!("{:>BYTES$}", "bytes");
    pen.align_right(width(&bytes) + 1 + after)
        .write(&bytes, theme.faint);
}

fn draw_record(input: &PaneInput<'_>, write: &WrittenBatch, record: usize, theme: &Theme, pen: &mut Pen<'_>) {
    let ListedRecord { bytes, says } = &write.records[record];
    let columns = pen.left();
    let (lead, style, faint) = match write.fate {
        Fate::Safe => (' ', theme.base, theme.faint),
        Fate::AtRisk { .. } => (glyph::PENDING, theme.warn, theme.warn),
    };
    let is_first = record == 0;
    let number = write
        .sequence
        .filter(|_| is_first)
        .map_or_else(String::new, |sequence| sequence.number().to_string());
    let place = if is_first {
        write.place.start.to_string()
    } else {
        String::new()
    };
    // The header of a write is counted with its first record.
    let of_records: u64 = write.records.iter().map(|record| record.bytes).sum();
    let header = (write.place.end - write.place.start).saturating_sub(of_records);
    let bytes = bytes + if is_first { header } else { 0 };
    let (kind, text) = in_words(says, input.story);
    pen.skip(1)
        .put(lead, theme.warn)
        .write(&format!("{number:>NUMBER$}{place:>PLACE$}  "), faint)
        .write(&format!("{kind:<KIND$}"), kind_style(says, style, theme));
    let until = match write.fate {
        Fate::AtRisk { until } if columns >= WIDE_FROM => Some(until),
        Fate::AtRisk { .. } | Fate::Safe => None,
    };
    let after = if columns >= WIDE_FROM { UNTIL } else { 0 };
    let bytes = format!("{bytes:>BYTES$}");
    let room = pen.left().saturating_sub(width(&bytes) + 2 + after);
    let text = fit(&text, room).into_owned();
    pen.prose(&text, style, theme);
    pen.align_right(width(&bytes) + 1 + after).write(&bytes, faint);
    if let Some(until) = until.filter(|_| is_first) {
        let text = until.map_or_else(
            || "no sync under way".to_owned(),
            |until| format!("its sync ends in {}", short(until.since(input.snapshot.now))),
        );
        pen.align_right(UNTIL).write(&text, theme.warn);
    }
}

fn kind_style(says: &Says, style: Style, theme: &Theme) -> Style {
    match says {
        Says::Ballot(_) | Says::Append { .. } => style,
        Says::Snapshot { .. } | Says::Compact(_) | Says::Truncate(_) => style.patch(theme.accent),
    }
}

/// Draws the mark. A power failure can lose everything below it.
fn draw_mark(records: &DiskRecords, columns: u16, theme: &Theme, pen: &mut Pen<'_>) {
    let line = |count: u16| glyph::LINE.to_string().repeat(usize::from(count));
    let (words, style) = match records.bytes_at_risk() {
        0 => (
            " everything above is synced: a power failure loses nothing ".to_owned(),
            theme.good,
        ),
        bytes => (
            format!(" synced above. A power failure now can lose what is below: {bytes} bytes "),
            theme.warn,
        ),
    };
    let before = 2;
    let after = columns.saturating_sub(before + width(&words));
    pen.write(&line(before), style)
        .write(&words, style)
        .write(&line(after), style);
}

/// Returns the kind and the content of a record.
fn in_words(says: &Says, story: &Story) -> (&'static str, String) {
    match says {
        Says::Ballot(metadata) => {
            let vote = metadata.vote.map_or_else(
                || "no vote".to_owned(),
                |vote| format!("vote for {}", story.names().of(vote)),
            );
            ("vote", format!("term {}, {vote}", metadata.term))
        }
        Says::Append { first, entries } => ("append", appended(*first, entries, story)),
        Says::Truncate(from) => ("truncate", format!("deletes the entries from {from} on")),
        Says::Snapshot { file, last, bytes } => (
            "snapshot",
            format!("up to entry {}, {bytes} bytes in {file}", last.index),
        ),
        Says::Compact(through) => (
            "compact",
            format!(
                "discards the entries up to {}: the snapshot contains them",
                through.index
            ),
        ),
    }
}

/// Formats entries as `entry 3: x=1, entry 4: x=2 (term 2)`. The term is only shown where it changes.
fn appended(first: LogIndex, entries: &[Entry], story: &Story) -> String {
    let indices = (first.number()..).zip(entries);
    let texts = indices.enumerate().map(|(place, (index, entry))| {
        let next = entries.get(place + 1).map(|entry| entry.term);
        let text = format!(
            "entry {index}: {}",
            content::entry(entry, story.machine_vtable(), story.names())
        );
        if next == Some(entry.term) {
            text
        } else {
            format!("{text} (term {})", entry.term)
        }
    });
    texts.collect::<Vec<_>>().join(", ")
}
