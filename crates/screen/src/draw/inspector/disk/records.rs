//! The table of disk records, newest last. A mark separates synced records from those that a power
//! failure can lose.

use raft_server::storage::wal::{Says, SegmentNumber, TornTail};
use raft_simulator::playground::{DiskRecords, Fate, WrittenBatch};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::super::super::text::{Pen, fit, width, wrap_rows};
use super::super::node::format_duration;
use crate::describe::log_file::describe_record;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Width from which the table has a column for the end of each sync.
const MIN_WIDTH_FOR_SYNC_COLUMN: u16 = 96;
/// Height from which the table has a header.
const MIN_HEIGHT_FOR_HEADER: u16 = 4;

// The widths of the columns, from left to right. A record's content gets the remaining width.
const WRITE_NUMBER_WIDTH: usize = 6;
const OFFSET_WIDTH: usize = 8;
const KIND_WIDTH: usize = 9;
const SIZE_WIDTH: usize = 7;
const SYNC_WIDTH: u16 = 24;

/// A row of the table.
#[derive(Clone, Copy)]
enum DiskRecordRow<'a> {
    /// The number of earlier writes that are not listed.
    EarlierWrites(u64),
    /// The start of the segment file with this number.
    SegmentStart(u64),
    /// A record, by the index of its write and its index within that write.
    Record { write_index: usize, record_index: usize },
    /// A line across the table. Everything above it is synced.
    SyncMark,
    /// An unreadable end of the log.
    TornTail(&'a TornTail),
}

impl DiskRecordRow<'_> {
    /// Returns the index of the row's write, if the row shows a record.
    const fn write_index(self) -> Option<usize> {
        match self {
            Self::Record { write_index, .. } => Some(write_index),
            Self::EarlierWrites(_) | Self::SegmentStart(_) | Self::SyncMark | Self::TornTail(_) => None,
        }
    }
}

/// Returns all rows of the table, oldest first.
fn build_table_rows(records: &DiskRecords) -> Vec<DiskRecordRow<'_>> {
    let mut rows = Vec::new();
    if records.earlier > 0 {
        rows.push(DiskRecordRow::EarlierWrites(records.earlier));
    }

    let synced_write_count = records.safe();
    let mut current_segment = None;
    for (write_index, write) in records.writes.iter().enumerate() {
        if write_index == synced_write_count {
            rows.push(DiskRecordRow::SyncMark);
        }
        if current_segment != Some(write.segment) {
            current_segment = Some(write.segment);
            rows.push(DiskRecordRow::SegmentStart(write.segment));
        }
        for record_index in 0..write.records.len() {
            rows.push(DiskRecordRow::Record {
                write_index,
                record_index,
            });
        }
    }

    if synced_write_count == records.writes.len() {
        rows.push(DiskRecordRow::SyncMark);
    }
    if let Some(torn_tail) = &records.torn {
        rows.push(DiskRecordRow::TornTail(torn_tail));
    }
    rows
}

/// Returns the visible rows: the newest, or those up to the write that the user has scrolled to.
/// `scroll` is that write, counted from the start of the disk's log.
fn visible_rows(records: &DiskRecords, scroll: Option<u64>, inner: Rect) -> Vec<DiskRecordRow<'_>> {
    let mut rows = build_table_rows(records);
    let height = usize::from(inner.height - header_height(inner));

    // Drop the rows after the write that the user has scrolled to, but keep the pane full.
    if let Some(scroll) = scroll {
        let last_write_index = usize::try_from(scroll.saturating_sub(records.earlier)).unwrap_or(usize::MAX);
        let first_later_row = rows
            .iter()
            .position(|row| row.write_index().is_some_and(|index| index > last_write_index));
        if let Some(end) = first_later_row {
            rows.truncate(end.max(height));
        }
    }

    let first_visible = rows.len().saturating_sub(height);
    rows.split_off(first_visible)
}

/// Returns the first and the last visible write, counted from the start of the disk's log.
pub fn visible_write_range(records: &DiskRecords, scroll: Option<u64>, inner: Rect) -> Option<(u64, u64)> {
    let rows = visible_rows(records, scroll, inner);
    let first_index = rows.iter().filter_map(|row| row.write_index()).min()?;
    let last_index = rows.iter().filter_map(|row| row.write_index()).max()?;
    Some((
        records.earlier + first_index as u64,
        records.earlier + last_index as u64,
    ))
}

/// Draws the table's header and as many rows as fit.
pub fn draw(input: &FrameInput<'_>, records: &DiskRecords, theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    if let Some(reason) = &records.unreadable {
        let lines = wrap_rows(reason, inner.width.saturating_sub(2), inner.height);
        for (row, line) in (0..inner.height).zip(lines) {
            Pen::new(buffer, inner, row)
                .skip(1)
                .prose(&line, theme.bad, theme);
        }
        return;
    }
    if records.writes.is_empty() && records.torn.is_none() {
        Pen::new(buffer, inner, 0)
            .skip(1)
            .write("The log has no records yet", theme.faint);
        return;
    }

    let header_rows = header_height(inner);
    if header_rows > 0 {
        draw_header(theme, &mut Pen::new(buffer, inner, 0));
    }

    let rows = visible_rows(records, input.view.disk_scroll, inner);
    for (y, row) in (header_rows..inner.height).zip(rows) {
        let mut pen = Pen::new(buffer, inner, y);
        match row {
            DiskRecordRow::EarlierWrites(count) => {
                pen.write(&format!("  {count} earlier writes"), theme.faint);
            }
            DiskRecordRow::SegmentStart(number) => {
                let file_name = SegmentNumber::new(number).file_name();
                pen.write(&format!(" file {file_name}"), theme.faint);
            }
            DiskRecordRow::Record {
                write_index,
                record_index,
            } => {
                draw_record(input, &records.writes[write_index], record_index, theme, &mut pen);
            }
            DiskRecordRow::SyncMark => draw_sync_boundary_line(records, inner.width, theme, &mut pen),
            DiskRecordRow::TornTail(torn_tail) => draw_torn_tail(torn_tail, theme, &mut pen),
        }
    }
}

/// Draws the row about an incomplete write at the end of the log.
fn draw_torn_tail(torn_tail: &TornTail, theme: &Theme, pen: &mut Pen<'_>) {
    let TornTail {
        offset,
        bytes,
        reason,
        ..
    } = torn_tail;
    let offset_column_end = 2 + WRITE_NUMBER_WIDTH + OFFSET_WIDTH;
    let text = format!(
        "{offset:>offset_column_end$}  torn: {bytes} bytes of an incomplete write ({reason}); \
         the next start cuts them away"
    );
    pen.write(&text, theme.warn);
}

/// Returns 1, or 0 if the area is too low for a header.
fn header_height(inner: Rect) -> u16 {
    let has_header = inner.height >= MIN_HEIGHT_FOR_HEADER;
    u16::from(has_header)
}

/// Draws the headings of the columns.
fn draw_header(theme: &Theme, pen: &mut Pen<'_>) {
    let left_headings = format!(
        "  {:>WRITE_NUMBER_WIDTH$}{:>OFFSET_WIDTH$}  {:<KIND_WIDTH$}what it says",
        "write", "at byte", "record"
    );
    pen.write(&left_headings, theme.faint);

    let has_sync_column = pen.left() + width(&left_headings) >= MIN_WIDTH_FOR_SYNC_COLUMN;
    let sync_width = if has_sync_column { SYNC_WIDTH } else { 0 };
    let size_heading = format!("{:>SIZE_WIDTH$}", "bytes");
    pen.align_right(width(&size_heading) + 1 + sync_width)
        .write(&size_heading, theme.faint);
}

/// Draws the row of one record. The first record of a write also shows the write's number, its
/// offset and the end of its sync.
fn draw_record(
    input: &FrameInput<'_>,
    write: &WrittenBatch,
    record_index: usize,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let record = &write.records[record_index];
    let is_first_record = record_index == 0;
    let has_sync_column = pen.left() >= MIN_WIDTH_FOR_SYNC_COLUMN;
    let (marker, text_style, number_style) = match write.fate {
        Fate::Safe => (' ', theme.base, theme.faint),
        Fate::AtRisk { .. } => (glyph::PENDING, theme.warn, theme.warn),
    };

    let mut write_number = String::new();
    let mut offset = String::new();
    let mut bytes = record.bytes;
    if is_first_record {
        if let Some(sequence) = write.sequence {
            write_number = sequence.number().to_string();
        }
        offset = write.place.start.to_string();
        // The header of a write is counted with its first record.
        bytes += count_header_bytes(write);
    }

    // Draw the columns to the left of the content.
    let (kind, description) =
        describe_record(&record.says, input.story.machine_vtable(), input.story.names());
    let kind_style = record_kind_style(&record.says, text_style, theme);
    pen.skip(1)
        .put(marker, theme.warn)
        .write(
            &format!("{write_number:>WRITE_NUMBER_WIDTH$}{offset:>OFFSET_WIDTH$}  "),
            number_style,
        )
        .write(&format!("{kind:<KIND_WIDTH$}"), kind_style);

    // Shorten the content, so that the columns to its right still fit.
    let sync_width = if has_sync_column { SYNC_WIDTH } else { 0 };
    let size = format!("{bytes:>SIZE_WIDTH$}");
    let description_width = pen.left().saturating_sub(width(&size) + 2 + sync_width);
    pen.prose(&fit(&description, description_width), text_style, theme);
    pen.align_right(width(&size) + 1 + sync_width)
        .write(&size, number_style);

    if has_sync_column
        && is_first_record
        && let Fate::AtRisk { until: sync_end } = write.fate
    {
        let sync_status = match sync_end {
            Some(time) => format!(
                "its sync ends in {}",
                format_duration(time.since(input.cluster.now))
            ),
            None => "no sync under way".to_owned(),
        };
        pen.align_right(SYNC_WIDTH).write(&sync_status, theme.warn);
    }
}

/// Returns the number of bytes in a write that belong to none of its records.
fn count_header_bytes(write: &WrittenBatch) -> u64 {
    let total_bytes = write.place.end - write.place.start;
    let record_bytes: u64 = write.records.iter().map(|record| record.bytes).sum();
    total_bytes.saturating_sub(record_bytes)
}

/// Returns the style of the `record` column. Snapshots, compactions and truncations stand out.
fn record_kind_style(record: &Says, row_style: Style, theme: &Theme) -> Style {
    match record {
        Says::Ballot(_) | Says::Append { .. } => row_style,
        Says::Snapshot { .. } | Says::Compact(_) | Says::Truncate(_) => row_style.patch(theme.accent),
    }
}

/// Draws the labelled line below the synced records. A power failure can lose everything below it.
fn draw_sync_boundary_line(records: &DiskRecords, columns: u16, theme: &Theme, pen: &mut Pen<'_>) {
    let (label, style) = match records.bytes_at_risk() {
        0 => (
            " everything above is synced: a power failure loses nothing ".to_owned(),
            theme.good,
        ),
        bytes => (
            format!(" synced above. A power failure now can lose what is below: {bytes} bytes "),
            theme.warn,
        ),
    };

    let horizontal_line = |length: u16| glyph::LINE.to_string().repeat(usize::from(length));
    let left_length = 2;
    let right_length = columns.saturating_sub(left_length + width(&label));
    pen.write(&horizontal_line(left_length), style)
        .write(&label, style)
        .write(&horizontal_line(right_length), style);
}
