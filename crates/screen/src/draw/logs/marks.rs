//! The marks of a decision. Brackets and words carry them, so they work without colours.

use raft_consensus::types::LogIndex;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::area_of;
use super::columns::LogColumn;
use super::fold::IndexSpan;
use super::table::{LogTableLayout, ServerLogLane};
use crate::describe::decision::{DecisionAnnotations, LogColumnCaption, LogComparisonLabel};
use crate::draw::text::{Pen, longest, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Marks a lane that is drawn already. If it has no part in the decision, its heading is dimmed. Its entries
/// keep their fill, which says that they are committed.
pub(super) fn draw_on(
    lane: &ServerLogLane<'_>,
    decision_annotations: &DecisionAnnotations,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let id = lane.node.id;
    if !decision_annotations.servers.contains(&id) {
        let heading = Rect {
            width: table.heading.width().min(lane.area.width),
            ..lane.area
        };
        for cell in heading.positions() {
            buffer[cell].set_style(Style::reset().patch(theme.base).patch(theme.faint));
        }
        return;
    }

    for column in marked(lane, decision_annotations).filter_map(|index| column_of(table, index)) {
        draw_brackets(column, lane.area, theme, buffer);
    }

    let Some(comparison) = decision_annotations
        .comparison
        .as_ref()
        .filter(|own| own.server == id)
    else {
        return;
    };
    if let Some((start, text)) = beside(lane, decision_annotations, table, theme) {
        Pen::new(buffer, lane.area, 0)
            .skip(start)
            .write(&text, style_of(comparison, theme));
    }
}

/// Writes the comparison on the lower edge of the pane, if it has no room beside its log.
pub(super) fn draw_on_edge(
    input: &PaneInput<'_>,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    edge: Rect,
    buffer: &mut Buffer,
) {
    let Some(decision_annotations) = &table.decision_annotations else {
        return;
    };
    let Some(comparison) = &decision_annotations.comparison else {
        return;
    };
    let mut lanes = table
        .lanes
        .iter()
        .filter(|lane| lane.node.id == comparison.server);
    if lanes.any(|lane| beside(lane, decision_annotations, table, theme).is_some()) {
        return;
    }

    let name = table.heading.name_of(comparison.server, input);
    let forms: Vec<String> = spelled(comparison, theme)
        .map(|text| format!(" {name}: {text} "))
        .collect();
    Pen::new(buffer, edge, 0).skip(1).write(
        &longest(&forms, edge.width.saturating_sub(2)),
        style_of(comparison, theme),
    );
}

/// Returns the marked places of a lane that are not compacted.
fn marked(
    lane: &ServerLogLane<'_>,
    decision_annotations: &DecisionAnnotations,
) -> impl Iterator<Item = LogIndex> {
    let marks = decision_annotations
        .marks
        .iter()
        .filter(|mark| mark.server == lane.node.id);
    marks
        .map(|mark| mark.index)
        .filter(|index| *index >= lane.node.log.first_index())
}

/// Returns the longest form of the comparison that fits into a lane, and its distance from the left edge. It
/// stands after all logs if there is room, or else after its own.
fn beside(
    lane: &ServerLogLane<'_>,
    decision_annotations: &DecisionAnnotations,
    table: &LogTableLayout<'_>,
    theme: &Theme,
) -> Option<(u16, String)> {
    let shown = marked(lane, decision_annotations).filter(|index| column_of(table, *index).is_some());
    let last = shown.fold(lane.node.log.last_index(), LogIndex::max);
    let own_last = table
        .columns
        .iter()
        .rfind(|column| column.span.first <= last.number());
    let end_of = |column: Option<&LogColumn>| {
        column.map_or(table.heading.width(), |own| own.offset + own.widths.width)
    };
    // The bracket after a check takes the gap.
    let is_checked = table.is_course && last <= lane.node.commit;
    let after_own = end_of(own_last) + 1 + u16::from(is_checked);
    let starts = [end_of(table.columns.last()) + 3, after_own];
    let room = lane.area.width.saturating_sub(table.heading.trailing());

    // The course has no headline that would say what a bare `2 > 1` compares.
    let forms = if table.is_course { 1 } else { usize::MAX };
    let texts = spelled(decision_annotations.comparison.as_ref()?, theme).take(forms);
    let mut choices = texts.flat_map(|text| starts.map(|start| (start, text.clone())));
    choices.find(|(start, text)| start + width(text) <= room)
}

fn spelled(comparison: &LogComparisonLabel, theme: &Theme) -> impl Iterator<Item = String> {
    let unequal = if theme.is_ascii { "!=" } else { "≠" };
    let texts = comparison.texts.iter();
    texts.map(move |text| theme.spelled(&text.replace('≠', unequal)).to_string())
}

fn style_of(comparison: &LogComparisonLabel, theme: &Theme) -> Style {
    if comparison.is_refusal {
        theme.bad
    } else {
        theme.good
    }
}

fn column_of<'t>(table: &'t LogTableLayout<'_>, index: LogIndex) -> Option<&'t LogColumn> {
    table
        .columns
        .iter()
        .find(|column| column.span == IndexSpan::one(index.number()))
}

/// The brackets enclose the content of a cell. In a narrow one, they take the place of its sign.
fn draw_brackets(column: &LogColumn, row: Rect, theme: &Theme, buffer: &mut Buffer) {
    let area = area_of(column, row);
    let start = area.x + column.widths.margin;
    let left = start.saturating_sub(1);
    let mut right = (start + column.widths.content().max(1)).min(area.right().saturating_sub(1));

    // Without colours, only the check shows what is committed. A margin leaves the gap free for the bracket.
    let covered = buffer.cell((right, row.y));
    let covers_check = covered.is_some_and(|cell| cell.symbol().starts_with(glyph::CHECK));
    if covers_check && column.widths.margin > 0 && right + 1 < row.right() {
        right += 1;
    }

    for (x, bracket) in [(left, '['), (right, ']')] {
        if let Some(cell) = buffer.cell_mut((x, row.y)).filter(|_| !area.is_empty()) {
            cell.set_char(bracket)
                .set_style(Style::reset().patch(theme.base).patch(theme.strong));
        }
    }
}

/// Draws an arrow below a column, with its text on the side that has room.
pub(super) fn draw_pointer(
    pointer: &LogColumnCaption,
    table: &LogTableLayout<'_>,
    theme: &Theme,
    row: Rect,
    buffer: &mut Buffer,
) {
    let after_last = table
        .columns
        .last()
        .filter(|last| last.span.last < pointer.index.number());
    let x = match (column_of(table, pointer.index), after_last) {
        (Some(column), _) => column.offset + column.widths.margin,
        (None, Some(last)) => last.offset + last.widths.width + 1 + last.widths.margin,
        (None, None) => return,
    };
    let x = x.min(row.width.saturating_sub(1));

    let needed = width(&pointer.text) + 1;
    let (start, text) = if x + needed < row.width || x < needed {
        (x, format!("{} {}", glyph::POINTER, pointer.text))
    } else {
        (x - needed, format!("{} {}", pointer.text, glyph::POINTER))
    };
    Pen::new(buffer, row, 0).skip(start).write(&text, theme.accent);
}
