//! The logs pane. Each server has a row, called its *lane*, sorted by partition group. The last row
//! counts the replicas of the selected server's entries, unless time is paused at a decision.
//!
//! A filled entry is one that its server *knows* to be committed. The last row shows what is really
//! on the disks.

mod cell;
mod columns;
mod counts;
pub(super) mod fold;
mod heading;
mod marks;
pub(super) mod table;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use raft_consensus::types::{LogIndex, NodeId};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use self::cell::{LogCell, LogCellStyle};
use self::columns::LogColumn;
use self::heading::group_letter;
use self::table::{LogTableLayout, ServerLogLane};
use super::layout::take_bottom;
use super::text::{Pen, choose_longest_fitting, width};
use super::{Hit, pane};
use crate::describe::content;
use crate::describe::groups::PartitionGroup;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::servers::Servers;
use crate::state::shown::EntryNotation;
use crate::state::view::Pane;

/// The columns of the pane's top edge that the title and the frame need. The hint gets the rest.
const TITLE_AND_FRAME_WIDTH: u16 = 12;

/// Draws the logs pane with its frame. The lanes of `servers_with_remark` don't repeat the remark
/// that is already beside their cards.
pub(super) fn draw_pane(
    input: &FrameInput<'_>,
    servers_with_remark: BTreeSet<NodeId>,
    theme: &Theme,
    mut area: Rect,
    buffer: &mut Buffer,
) {
    let table = LogTableLayout::new(input, pane::area_inside_frame(area), true)
        .without_remarks_on(servers_with_remark);
    let hint_text = format_legend_or_cursor_keys(
        input,
        &table,
        theme,
        area.width.saturating_sub(TITLE_AND_FRAME_WIDTH),
    );
    pane::draw_titled_frame("Logs", &theme.spelled(&hint_text), theme, area, buffer);
    draw_table(input, &table, theme, buffer);

    // Without a headline for the event, its comparison must not be left out.
    if !table.shown.events {
        let bottom_edge = take_bottom(&mut area, 1);
        marks::draw_comparison_on_edge(input, &table, theme, bottom_edge, buffer);
    }
}

/// Returns the hint in the pane's frame. With a cursor in the logs, it lists the cursor's keys.
/// Otherwise it is a legend, e.g. `≠ differs from S1 · filled: committed`.
pub(super) fn format_legend_or_cursor_keys(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    max_width: u16,
) -> String {
    let has_cursor = input.view.log_cursor().is_some();
    if has_cursor {
        let can_edit = input.view.servers == Servers::Simulated
            && input.view.assignment.is_none()
            && !input.story.machine_vtable().is_custom_machine();
        let keys = if can_edit {
            "edit: + - term · a add · d delete · c commit"
        } else {
            "Enter explains the selected entry"
        };
        return keys.to_owned();
    }

    // Drop the least important items until the rest fits.
    let mut items = collect_legend_items(input, table, theme);
    while width(&items.join(" · ")) > max_width {
        items.pop();
    }
    items.join(" · ")
}

/// Returns an explanation for each notation that is visible in the table, most important first.
fn collect_legend_items(input: &FrameInput<'_>, table: &LogTableLayout<'_>, theme: &Theme) -> Vec<String> {
    let cells = collect_visible_cells(input, table);
    let has_marker = |marker| cells.iter().any(|cell| cell.marker == Some(marker));
    let is_simple = table.shown.notation == EntryNotation::Simple;
    let mut items = Vec::new();

    // Explain which servers and indices are shown.
    let lane_count = table.lanes.len();
    let server_count = input.cluster.nodes.len();
    if lane_count < server_count {
        items.push(format!("{lane_count} of {server_count} servers: ← →"));
    }
    if let Some(group_legend) = explain_group_letters(table) {
        items.push(group_legend);
    }
    if input.view.log_scroll.is_some() {
        items.push("[ ] scroll".to_owned());
    }

    // Explain the contents of the cells.
    if let Some(leader) = input.cluster.current_leader()
        && has_marker(glyph::CONFLICT)
    {
        let leader_name = table.heading.format_name(leader.id, input);
        items.push(format!("{} differs from {leader_name}", glyph::CONFLICT));
    }
    if has_marker(glyph::CHECK) {
        items.push(format!("{} marked as committed", glyph::CHECK));
    }
    if is_simple && table.columns.iter().any(|column| column.widths.term > 0) {
        items.push("t1: term 1".to_owned());
    }
    if !is_simple && cells.iter().any(|cell| cell.is_committed) {
        if theme.has_colours() {
            items.push("filled: committed".to_owned());
        } else {
            items.push(format!("{} commit index", glyph::COMMIT));
        }
    }
    if let Some(command_legend) = explain_command_shorthand(input, table) {
        items.push(command_legend);
    }
    if has_marker(glyph::PENDING) {
        items.push(format!("{} not on disk yet", glyph::PENDING));
    }
    if !is_simple && has_folded_entries(table) {
        items.push("×2: two entries (press [)".to_owned());
    }
    let has_divider = |column: &LogColumn| column.widths.term > 0 && column.widths.value > 0;
    if !is_simple && table.columns.iter().any(has_divider) {
        items.push(format!("term{}command", cell::choose_divider(input, theme)));
    }

    items
}

fn collect_visible_cells(input: &FrameInput<'_>, table: &LogTableLayout<'_>) -> Vec<LogCell> {
    let mut cells = Vec::new();
    for lane in &table.lanes {
        for column in &table.columns {
            if let Some(cell) = LogCell::new(input, lane.node, column.span) {
                cells.push(cell);
            }
        }
    }
    cells
}

/// True if a folded column ends with an entry that a visible server has and hasn't compacted.
fn has_folded_entries(table: &LogTableLayout<'_>) -> bool {
    table.columns.iter().any(|column| {
        let last_index = LogIndex::new(column.span.last);
        column.span.is_folded()
            && table
                .lanes
                .iter()
                .any(|lane| lane.node.log.entry(last_index).is_some())
    })
}

/// Explains the newest visible command whose short form isn't obvious, such as a read or a delete.
fn explain_command_shorthand(input: &FrameInput<'_>, table: &LogTableLayout<'_>) -> Option<String> {
    if table.shown.notation == EntryNotation::Simple || input.story.machine_vtable().is_custom_machine() {
        return None;
    }

    let log = &input.cluster.reference()?.log;
    for column in table.columns.iter().rev() {
        let shows_command = !column.span.is_folded() && column.widths.value > 0;
        if shows_command
            && let Some(entry) = log.entry(LogIndex::new(column.span.last))
            && let Some(explanation) = content::explain_command_notation(&entry.payload)
        {
            return Some(explanation);
        }
    }
    None
}

/// Returns e.g. `groups A–C, B is a majority`, or `None` if the lanes have no group letters.
/// Letters are used if there is no room for separator lines between the groups.
fn explain_group_letters(table: &LogTableLayout<'_>) -> Option<String> {
    let has_letters = table.groups.len() > 1 && table.separators.is_empty();
    if !has_letters {
        return None;
    }

    let last_letter = group_letter(table.groups.len() - 1);
    let mut groups = table.groups.iter().enumerate();
    let majority_note = match groups.find(|(_, group)| group.is_enough == Some(true)) {
        Some((
            index,
            PartitionGroup {
                verdict: Some(amount),
                ..
            },
        )) => format!(", {} is {amount}", group_letter(index)),
        Some(_) | None => String::new(),
    };
    Some(format!("groups A–{last_letter}{majority_note}"))
}

/// Draws the table without a frame: the titles, the lanes, the group separators and the footer.
pub(super) fn draw_table(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    for &row in &table.title_rows {
        draw_column_titles(input, table, theme, row, buffer);
    }
    for lane in &table.lanes {
        draw_lane(input, table, lane, theme, buffer);
    }
    for &row in &table.separators {
        let length = usize::from(row.width.saturating_sub(2));
        let dashes = glyph::DASH.to_string().repeat(length);
        Pen::new(buffer, row, 0).skip(1).write(&dashes, theme.wall);
    }

    // At a decision, the footer has the decision's pointer instead of the replica counts.
    let Some(footer) = table.footer else { return };
    if let Some(annotations) = &table.decision_annotations {
        if let Some(pointer) = &annotations.pointer {
            marks::draw_column_pointer(pointer, table, theme, footer, buffer);
        }
    } else {
        counts::draw_replica_counts(input, table, theme, footer, buffer);
    }
}

/// Draws one server's row: its heading, its snapshot, its entries and the marks of a decision.
fn draw_lane(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    lane: &ServerLogLane<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let shows_remark = !table.servers_with_remark.contains(&lane.node.id);
    table
        .heading
        .draw_server_heading(input, lane, shows_remark, theme, buffer);

    let snapshot_column_count = draw_snapshot_block(input, table, lane, theme, buffer);
    for column in &table.columns[snapshot_column_count..] {
        draw_cell(input, table, lane, column, theme, buffer);
        draw_commit_index_mark(input, lane, column, theme, buffer);
    }

    if let Some(annotations) = &table.decision_annotations {
        marks::annotate_lane(lane, annotations, table, theme, buffer);
    }
}

/// Returns the part of a row that belongs to a column.
fn cell_area(column: &LogColumn, row: Rect) -> Rect {
    let unclipped_area = Rect {
        x: row.x + column.offset,
        width: column.widths.total,
        ..row
    };
    unclipped_area.intersection(row)
}

fn write_centred(text: &str, style: Style, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .skip(area.width.saturating_sub(width(text)) / 2)
        .write(text, style);
}

/// Returns the log index of the story line that is being explained, if that line is about an entry.
fn find_explained_index(input: &FrameInput<'_>) -> Option<LogIndex> {
    let line_index = input.view.explained()?;
    input.story.get(line_index)?.why.index
}

/// Draws the row above the lanes: the heading's titles, and the log indices of each column.
fn draw_column_titles(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    row: Rect,
    buffer: &mut Buffer,
) {
    table.heading.draw_titles(theme, row, buffer);

    let explained_index = find_explained_index(input);
    for column in &table.columns {
        let is_explained =
            explained_index == Some(LogIndex::new(column.span.first)) && !column.span.is_folded();
        let style = if is_explained { theme.chosen } else { theme.faint };

        // Simple entries are short even in a wide column, so keep the title near the left.
        let mut area = cell_area(column, row);
        if table.shown.notation == EntryNotation::Simple {
            area.width = area.width.min(width(&column.label) + 4);
        }
        write_centred(&column.label, style, area, buffer);
    }
}

/// Draws the compacted entries of a log as one block. Returns the number of columns that it covers.
fn draw_snapshot_block(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    lane: &ServerLogLane<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) -> usize {
    let node = lane.node;
    let base = node.log.base();
    let column_count = table
        .columns
        .partition_point(|column| column.span.last <= base.index.number());

    // A real server may have reported only the end of its log, so missing entries don't imply a
    // snapshot.
    let has_snapshot = node
        .snapshot
        .is_some_and(|snapshot| snapshot.last.index >= base.index);
    if column_count == 0 || !has_snapshot || !table.shown.snapshot_blocks || node.unknown.log {
        return 0;
    }

    let first_cell = cell_area(&table.columns[0], lane.area);
    let last_cell = cell_area(&table.columns[column_count - 1], lane.area);
    let area = first_cell.union(last_cell);

    let symbol = glyph::SNAPSHOT;
    let wordings = [
        format!(" {symbol} snapshot up to {}, term {}", base.index, base.term),
        format!(" {symbol} snapshot up to {}", base.index),
        format!(" {symbol} snapshot"),
        "snapshot".to_owned(),
        format!("{symbol}{}", base.index),
        symbol.to_string(),
    ];
    let style = match input.visible_commit_index(node) {
        Some(_) => theme.committed(base.term),
        None => theme.tinted_term_style(base.term),
    };

    buffer.set_style(area, style);
    extend_cell_background(table, style, theme, area, buffer);
    Pen::new(buffer, area, 0).write(&choose_longest_fitting(&wordings, area.width), style);
    column_count
}

/// Makes a cell as high as the table's pitch allows. In ASCII mode, cells stay one row high.
fn extend_cell_background(
    table: &LogTableLayout<'_>,
    style: Style,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    if !theme.is_ascii {
        cell::extend_background_vertically(style, table.pitch, area, buffer);
    }
}

/// Draws a lane's entries in one column, either filled or outlined.
fn draw_cell(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    lane: &ServerLogLane<'_>,
    column: &LogColumn,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let node = lane.node;
    let area = cell_area(column, lane.area);
    let is_selected = input.view.selected(input.cluster) == Some(node.id);
    let cursor_index = input.view.log_cursor().flatten();
    let has_cursor = is_selected && cursor_index == Some(LogIndex::new(column.span.last));

    let Some(cell) = LogCell::new(input, node, column.span) else {
        if has_cursor {
            buffer.set_style(area, theme.chosen);
        }
        return;
    };

    // A large tinted cell would look filled, and so committed. Outline it instead.
    let is_large = table::cell_overhang(table.pitch) > 0 || input.is_about_logs();
    let can_outline = is_large && theme.has_colours() && !has_cursor;
    let outlined_term = if can_outline {
        cell.uncommitted_term()
    } else {
        None
    };
    let style = if has_cursor {
        theme.chosen
    } else if let Some(term) = outlined_term {
        theme.term(term)
    } else {
        cell.fill_style(node, theme)
    };

    let cell_style = LogCellStyle {
        style,
        divider: cell::choose_divider(input, theme),
        theme,
    };
    cell.draw(column.widths, cell_style, area, buffer);

    if outlined_term.is_some() {
        cell::draw_outline(style, table.pitch, column.widths, area, buffer);
    } else {
        extend_cell_background(table, style, theme, area, buffer);
    }
}

/// Without colours, draws a bar after the column if it ends at the server's commit index.
fn draw_commit_index_mark(
    input: &FrameInput<'_>,
    lane: &ServerLogLane<'_>,
    column: &LogColumn,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let uses_mark = !theme.has_colours() && input.view.shown().notation == EntryNotation::Full;
    if !uses_mark || input.visible_commit_index(lane.node) != Some(LogIndex::new(column.span.last)) {
        return;
    }

    let cell = cell_area(column, lane.area);
    let gap_after_cell = Rect {
        x: cell.right(),
        width: 1,
        ..cell
    };
    let mark_area = gap_after_cell.intersection(lane.area);
    for row in 0..mark_area.height {
        Pen::new(buffer, mark_area, row).put(glyph::COMMIT, theme.strong);
    }
}

/// Returns the indices in the rightmost run of unfolded columns, or `1..=1` if there is none.
pub(super) fn newest_unfolded_range(table: &LogTableLayout<'_>) -> RangeInclusive<u64> {
    let spans_from_right = table.columns.iter().rev().map(|column| column.span);
    let mut unfolded_run = spans_from_right
        .skip_while(|span| span.is_folded())
        .take_while(|span| !span.is_folded());

    let newest_index = unfolded_run.next().map_or(1, |span| span.last);
    let oldest_index = unfolded_run.last().map_or(newest_index, |span| span.first);
    oldest_index..=newest_index
}

/// Returns what a click at `position` hits: a server's heading, a log entry, or else the pane
/// itself.
pub(super) fn hit_test(table: &LogTableLayout<'_>, position: Position) -> Hit {
    // Cells can extend above and below the row of their lane.
    let project_onto = |lane: &ServerLogLane<'_>| Position::new(position.x, lane.area.y);
    let is_hit = |lane: &&ServerLogLane<'_>| {
        let is_near = position.y.abs_diff(lane.area.y) <= table::cell_overhang(table.pitch);
        is_near && lane.area.contains(project_onto(lane))
    };
    let Some(lane) = table.lanes.iter().find(is_hit) else {
        return Hit::Pane(Pane::Logs);
    };

    if position.x < lane.area.x + table.heading.width() {
        return Hit::Node(lane.node.id);
    }

    let is_column_hit = |column: &&LogColumn| cell_area(column, lane.area).contains(project_onto(lane));
    let Some(column) = table.columns.iter().find(is_column_hit) else {
        return Hit::Pane(Pane::Logs);
    };

    let index = LogIndex::new(column.span.first);
    if column.span.is_folded() || lane.node.log.entry(index).is_none() {
        return Hit::Pane(Pane::Logs);
    }
    Hit::Entry {
        node: lane.node.id,
        index,
    }
}
