//! Annotates the logs with the reasons for a server's decision, such as refusing a vote. The marks
//! are brackets and text, so they work without colours.

use raft_consensus::types::LogIndex;
use raft_simulator::explain::Wordings;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::cell_area;
use super::columns::LogColumn;
use super::fold::IndexSpan;
use super::table::{LogTableLayout, ServerLogLane};
use crate::describe::decision::{DecisionAnnotations, LogColumnCaption, LogComparisonLabel};
use crate::draw::text::{Pen, choose_longest_fitting, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::shown::EntryNotation;

/// A comparison such as `term 4 ≠ 5`, and where it fits into a lane.
struct PlacedComparison {
    /// Distance from the left edge of the lane.
    offset: u16,
    text: String,
}

/// Adds a decision's brackets and comparison to a lane that is already drawn.
///
/// If the server has no part in the decision, only dims its heading. Its entries keep their fill,
/// which shows that they are committed.
pub(super) fn annotate_lane(
    lane: &ServerLogLane<'_>,
    annotations: &DecisionAnnotations,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let server = lane.node.id;
    if !annotations.servers.contains(&server) {
        let heading_area = Rect {
            width: table.heading.width().min(lane.area.width),
            ..lane.area
        };
        for position in heading_area.positions() {
            buffer[position].set_style(Style::reset().patch(theme.base).patch(theme.faint));
        }
        return;
    }

    for index in marked_indices(lane, annotations) {
        if let Some(column) = find_unfolded_column(table, index) {
            draw_brackets(column, lane.area, theme, buffer);
        }
    }

    if let Some(comparison) = &annotations.comparison
        && comparison.server == server
        && let Some(placed) = place_comparison_in_lane(lane, annotations, table, theme)
    {
        Pen::new(buffer, lane.area, 0)
            .skip(placed.offset)
            .write(&placed.text, comparison_style(comparison, theme));
    }
}

/// Writes a decision's comparison on the pane's bottom edge, e.g. `S2: term 4 ≠ 5`, if it doesn't
/// fit into its server's lane.
pub(super) fn draw_comparison_on_edge(
    input: &FrameInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    edge: Rect,
    buffer: &mut Buffer,
) {
    let Some(annotations) = &table.decision_annotations else {
        return;
    };
    let Some(comparison) = &annotations.comparison else {
        return;
    };

    let fits_into_lane = table.lanes.iter().any(|lane| {
        lane.node.id == comparison.server
            && place_comparison_in_lane(lane, annotations, table, theme).is_some()
    });
    if fits_into_lane {
        return;
    }

    let name = table.heading.format_name(comparison.server, input);
    let wordings = comparison_wordings(comparison, theme).map(|text| format!(" {name}: {text} "));
    let text = choose_longest_fitting(&wordings, edge.width.saturating_sub(2));
    Pen::new(buffer, edge, 0)
        .skip(1)
        .write(&text, comparison_style(comparison, theme));
}

/// Returns the log indices that a decision marks in this lane, except compacted ones.
fn marked_indices(
    lane: &ServerLogLane<'_>,
    annotations: &DecisionAnnotations,
) -> impl Iterator<Item = LogIndex> {
    annotations
        .marks
        .iter()
        .filter(|mark| mark.server == lane.node.id && mark.index >= lane.node.log.first_index())
        .map(|mark| mark.index)
}

/// Returns the longest wording of the comparison that fits into a lane. It goes after the table's
/// last column if there is room, or else directly after this lane's log.
fn place_comparison_in_lane(
    lane: &ServerLogLane<'_>,
    annotations: &DecisionAnnotations,
    table: &LogTableLayout<'_>,
    theme: &Theme,
) -> Option<PlacedComparison> {
    let comparison = annotations.comparison.as_ref()?;
    let offset_after_table = column_end_offset(table, table.columns.last()) + 3;
    let offset_after_log = first_free_offset(lane, annotations, table);
    let max_end = lane.area.width.saturating_sub(table.heading.trailing_width());

    // Only the headline of an event says what a bare `2 > 1` compares.
    let wording_count = if table.shown.events { usize::MAX } else { 1 };
    for text in comparison_wordings(comparison, theme).iter().take(wording_count) {
        for offset in [offset_after_table, offset_after_log] {
            if offset + width(text) <= max_end {
                let text = text.clone();
                return Some(PlacedComparison { offset, text });
            }
        }
    }
    None
}

/// Returns the offset at which text can start in a lane, after its entries and its brackets.
fn first_free_offset(
    lane: &ServerLogLane<'_>,
    annotations: &DecisionAnnotations,
    table: &LogTableLayout<'_>,
) -> u16 {
    // Brackets can mark an index past the end of the log.
    let mut last_used_index = lane.node.log.last_index();
    for index in marked_indices(lane, annotations) {
        if find_unfolded_column(table, index).is_some() {
            last_used_index = last_used_index.max(index);
        }
    }
    let last_used_column = table
        .columns
        .iter()
        .rfind(|column| column.span.first <= last_used_index.number());

    // The check of a committed entry pushes its closing bracket into the gap.
    let ends_with_check =
        table.shown.notation == EntryNotation::Simple && last_used_index <= lane.node.commit;
    let gap = if ends_with_check { 2 } else { 1 };
    column_end_offset(table, last_used_column) + gap
}

/// Returns the offset in a lane at which `column` ends, or at which the heading ends if it is
/// `None`.
fn column_end_offset(table: &LogTableLayout<'_>, column: Option<&LogColumn>) -> u16 {
    match column {
        Some(column) => column.offset + column.widths.total,
        None => table.heading.width(),
    }
}

/// Returns the wordings of a comparison. In ASCII mode, `4 ≠ 5` becomes `4 != 5`.
fn comparison_wordings(comparison: &LogComparisonLabel, theme: &Theme) -> Wordings {
    let not_equal = if theme.is_ascii { "!=" } else { "≠" };
    let texts = &comparison.texts;
    texts.map(|text| theme.spelled(&text.replace('≠', not_equal)).to_string())
}

fn comparison_style(comparison: &LogComparisonLabel, theme: &Theme) -> Style {
    if comparison.is_refusal {
        theme.bad
    } else {
        theme.good
    }
}

/// Returns the column that shows exactly this index, or `None` if the index is folded or not shown.
fn find_unfolded_column<'t>(table: &'t LogTableLayout<'_>, index: LogIndex) -> Option<&'t LogColumn> {
    let span = IndexSpan::from_index(index.number());
    table.columns.iter().find(|column| column.span == span)
}

/// Encloses the content of a cell in `[` and `]`. In a narrow cell, the `]` replaces the marker.
fn draw_brackets(column: &LogColumn, row: Rect, theme: &Theme, buffer: &mut Buffer) {
    let area = cell_area(column, row);
    if area.is_empty() {
        return;
    }

    let content_start = area.x + column.widths.margin;
    let content_end = content_start + column.widths.content_width().max(1);
    let left_x = content_start.saturating_sub(1);
    let mut right_x = content_end.min(area.right().saturating_sub(1));

    // Without colours, only the check shows what is committed, so move the `]` past it. If cells
    // have a margin, the gap after this cell is free for the bracket.
    let covered_cell = buffer.cell((right_x, row.y));
    let covers_check = covered_cell.is_some_and(|cell| cell.symbol().starts_with(glyph::CHECK));
    if covers_check && column.widths.margin > 0 && right_x + 1 < row.right() {
        right_x += 1;
    }

    let style = Style::reset().patch(theme.base).patch(theme.strong);
    for (x, bracket) in [(left_x, '['), (right_x, ']')] {
        if let Some(cell) = buffer.cell_mut((x, row.y)) {
            cell.set_char(bracket).set_style(style);
        }
    }
}

/// Draws an arrow below a column, with its caption on the side that has room.
pub(super) fn draw_column_pointer(
    pointer: &LogColumnCaption,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    row: Rect,
    buffer: &mut Buffer,
) {
    let column_offset = if let Some(column) = find_unfolded_column(table, pointer.index) {
        column.offset + column.widths.margin
    } else if let Some(last_column) = table.columns.last()
        && last_column.span.last < pointer.index.number()
    {
        // The index is past the end of the table. Point at where the next column would be.
        last_column.offset + last_column.widths.total + 1 + last_column.widths.margin
    } else {
        return;
    };
    let arrow_offset = column_offset.min(row.width.saturating_sub(1));

    let caption_width = width(&pointer.text) + 1;
    let fits_on_right = arrow_offset + caption_width < row.width;
    let fits_on_left = caption_width <= arrow_offset;

    let mut pen = Pen::new(buffer, row, 0);
    if fits_on_right || !fits_on_left {
        pen.skip(arrow_offset)
            .write(&format!("{} {}", glyph::POINTER, pointer.text), theme.accent);
    } else {
        pen.skip(arrow_offset - caption_width)
            .write(&format!("{} {}", pointer.text, glyph::POINTER), theme.accent);
    }
}
