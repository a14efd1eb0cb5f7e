//! The marks of a decision. Brackets and words carry them, so they work without colours.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::area_of;
use super::columns::Column;
use super::fold::Span;
use super::table::{Lane, Table};
use crate::describe::deciding::{Deciding, Pointer};
use crate::draw::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::types::LogIndex;

/// Marks a lane that is drawn already, or dims it.
pub(super) fn draw_on(
    lane: &Lane<'_>,
    deciding: &Deciding,
    table: &Table<'_>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let id = lane.node.id;
    if !deciding.servers.contains(&id) {
        for cell in lane.area.positions() {
            buffer[cell].set_style(Style::reset().patch(theme.base).patch(theme.faint));
        }
        return;
    }

    let marks = deciding.marks.iter().filter(|mark| mark.server == id);
    let mut last = lane.node.log.last_index();
    for mark in marks.filter(|mark| mark.index >= lane.node.log.first_index()) {
        if let Some(column) = column_of(table, mark.index) {
            draw_brackets(column, lane.area, theme, buffer);
            last = last.max(mark.index);
        }
    }

    let Some(comparison) = deciding.comparison.as_ref().filter(|own| own.server == id) else {
        return;
    };
    let style = if comparison.is_refusal {
        theme.bad
    } else {
        theme.good
    };

    // It stands after all logs if there is room, or else after its own.
    let end_of =
        |column: Option<&Column>| column.map_or(table.heading.width(), |own| own.offset + own.measures.width);
    let own_last = table
        .columns
        .iter()
        .rfind(|column| column.span.first <= last.number());
    let room = lane.area.width.saturating_sub(table.heading.trailing());
    let starts = [end_of(table.columns.last()) + 3, end_of(own_last) + 1];
    let unequal = if theme.is_ascii { "!=" } else { "≠" };
    let texts: Vec<String> = comparison
        .texts
        .iter()
        .map(|text| text.replace('≠', unequal))
        .collect();
    let mut choices = texts.iter().flat_map(|text| starts.map(|start| (start, text)));
    if let Some((start, text)) = choices.find(|(start, text)| start + width(text) <= room) {
        Pen::new(buffer, lane.area, 0)
            .skip(start)
            .write(&theme.spelled(text), style);
    }
}

fn column_of<'t>(table: &'t Table<'_>, index: LogIndex) -> Option<&'t Column> {
    table
        .columns
        .iter()
        .find(|column| column.span == Span::one(index.number()))
}

/// The brackets enclose the content of a cell. In a narrow one, they take the place of its sign.
fn draw_brackets(column: &Column, row: Rect, theme: &Theme, buffer: &mut Buffer) {
    let area = area_of(column, row);
    let start = area.x + column.measures.margin;
    let left = start.saturating_sub(1);
    let right = (start + column.measures.content().max(1)).min(area.right().saturating_sub(1));
    for (x, bracket) in [(left, '['), (right, ']')] {
        if let Some(cell) = buffer.cell_mut((x, row.y)).filter(|_| !area.is_empty()) {
            cell.set_char(bracket)
                .set_style(Style::reset().patch(theme.base).patch(theme.strong));
        }
    }
}

/// Draws an arrow below a column, with its text on the side that has room.
pub(super) fn draw_pointer(
    pointer: &Pointer,
    table: &Table<'_>,
    theme: &Theme,
    row: Rect,
    buffer: &mut Buffer,
) {
    let after_last = table
        .columns
        .last()
        .filter(|last| last.span.last < pointer.index.number());
    let x = match (column_of(table, pointer.index), after_last) {
        (Some(column), _) => column.offset + column.measures.margin,
        (None, Some(last)) => last.offset + last.measures.width + 1 + last.measures.margin,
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
