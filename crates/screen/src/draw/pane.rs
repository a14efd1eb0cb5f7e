//! Frames of panes, and boxes for overlays.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;
use ratatui::widgets::{Block, BorderType, Clear, Padding, Widget};

use super::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};

/// If a box leaves up to this many columns of the screen uncovered, they are cleared too.
const MAX_SLIVER_WIDTH: u16 = 24;

/// Returns the area inside a pane's frame.
pub fn area_inside_frame(area: Rect) -> Rect {
    Block::bordered().inner(area)
}

/// The characters of a frame: upper left, horizontal, upper right, vertical, lower left and lower
/// right.
type BorderCharacters = [char; 6];

pub(super) const ROUND: BorderCharacters = ['╭', '─', '╮', '│', '╰', '╯'];
pub(super) const HEAVY: BorderCharacters = ['┏', '━', '┓', '┃', '┗', '┛'];
pub(super) const DASHED: BorderCharacters = ['╭', glyph::DASH, '╮', '╎', '╰', '╯'];

/// Draws a frame along the edges of `area`, and leaves the inside unchanged.
pub(super) fn draw_border(border: BorderCharacters, style: Style, area: Rect, buffer: &mut Buffer) {
    let [
        upper_left,
        horizontal,
        upper_right,
        vertical,
        lower_left,
        lower_right,
    ] = border;
    let line = horizontal
        .to_string()
        .repeat(usize::from(area.width.saturating_sub(2)));

    for row in 0..area.height {
        let mut pen = Pen::new(buffer, area, row);
        if row == 0 {
            pen.put(upper_left, style)
                .write(&line, style)
                .put(upper_right, style);
        } else if row + 1 == area.height {
            pen.put(lower_left, style)
                .write(&line, style)
                .put(lower_right, style);
        } else {
            pen.put(vertical, style).align_right(1).put(vertical, style);
        }
    }
}

/// Draws the frame of a pane with its title, and with a hint if that fits. Returns the area inside.
pub fn draw_titled_frame(title: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    draw_border(ROUND, theme.faint.add_modifier(Modifier::DIM), area, buffer);

    let mut pen = Pen::new(buffer, edge_row(area, area.y), 0);
    pen.write(&format!(" {title} "), theme.strong);
    if !hint.is_empty() && width(hint) + 3 <= pen.left() {
        pen.align_right(width(hint) + 3)
            .write(&format!(" {hint} "), theme.faint);
    }
    area_inside_frame(area)
}

/// Returns the screen row `y` of a frame, without its first and last column.
pub(super) fn edge_row(area: Rect, y: u16) -> Rect {
    Rect::new(area.x + 1, y, area.width.saturating_sub(2), area.height.min(1))
}

/// Writes a right-aligned text on the lower edge of a pane's frame.
pub fn draw_footer(text: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let text = format!(" {} ", theme.spelled(text));
    let lower_edge = edge_row(area, area.bottom().saturating_sub(1));
    Pen::new(buffer, lower_edge, 0)
        .align_right(width(&text) + 1)
        .write(&text, theme.faint);
}

/// Draws an empty box with a title on top and a hint at the bottom. Returns the area inside.
pub fn draw_box(title: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    // A sliver of the panes behind the box would look like a second frame.
    let is_nearly_full_width = area.width + MAX_SLIVER_WIDTH >= buffer.area.width;
    let covered_area = if is_nearly_full_width {
        widen_to_screen(area, buffer)
    } else {
        area
    };
    clear_area(theme, covered_area, buffer);

    let padded = |text: &str, style: Style| Line::styled(format!(" {text} "), style);
    let block = Block::bordered()
        .border_type(BorderType::Rounded)
        .border_style(theme.accent)
        .title(padded(title, theme.strong))
        .title_bottom(padded(&theme.spelled(hint), theme.faint).right_aligned());
    block.render(area, buffer);
    area_inside_box(area)
}

/// Like [`draw_box`], for a modal window. Fades the panes, and clears the whole rows that the window
/// covers, because the ends of their texts would distract.
pub(super) fn draw_window(title: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    fade_all_but_header_and_key_bar(theme, buffer);
    clear_area(theme, widen_to_screen(area, buffer), buffer);
    draw_box(title, hint, theme, area, buffer)
}

/// Fades the whole screen except the header and the key bar, which still apply.
fn fade_all_but_header_and_key_bar(theme: &Theme, buffer: &mut Buffer) {
    let faded = Style::reset().patch(theme.base).patch(theme.faint);
    let panes_area = buffer.area().inner(Margin::new(0, 1));
    for position in panes_area.positions() {
        let cell = &mut buffer[position];
        // Half blocks only extend the background of a tall log cell, so they vanish with it.
        if cell.symbol().starts_with([glyph::LOWER_HALF, glyph::UPPER_HALF]) {
            cell.set_char(' ');
        }
        cell.set_style(faded);
    }
}

/// Widens an area to the left and right edges of the screen.
pub(super) const fn widen_to_screen(area: Rect, buffer: &Buffer) -> Rect {
    Rect {
        x: buffer.area.x,
        width: buffer.area.width,
        ..area
    }
}

/// Clears an area, and gives it the background of the screen.
pub fn clear_area(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    #[cfg(test)]
    super::tests::record_overdrawn_cells(buffer, area);
    Clear.render(area, buffer);
    buffer.set_style(area.intersection(*buffer.area()), theme.base);
}

/// Returns the area inside a box's frame and padding.
pub fn area_inside_box(area: Rect) -> Rect {
    Block::bordered().padding(Padding::horizontal(1)).inner(area)
}

/// Returns a horizontally centred area of up to this size. It starts `top_margin` rows below the top
/// of the screen, or higher if it wouldn't fit.
pub fn center_horizontally(screen: Rect, width: u16, height: u16, top_margin: u16) -> Rect {
    let width = width.min(screen.width);
    let height = height.min(screen.height);
    Rect {
        x: screen.x + (screen.width - width) / 2,
        y: screen.y + top_margin.min(screen.height - height),
        width,
        height,
    }
}

/// Returns the title of a list. If some rows are hidden, appends the visible range, e.g.
/// `Open · 1–16 of 20`.
pub fn format_list_title(title: &str, visible_rows: &Range<usize>, row_count: usize) -> String {
    if visible_rows.len() >= row_count {
        return title.to_owned();
    }
    format!(
        "{title} · {}–{} of {row_count}",
        visible_rows.start + 1,
        visible_rows.end
    )
}

/// Returns the visible rows of a list, which scrolls just far enough to show the `selected` row.
pub fn visible_row_range(row_count: usize, selected: usize, height: u16) -> Range<usize> {
    let height = usize::from(height);
    let start = (selected + 1).saturating_sub(height).min(row_count);
    let end = (start + height).min(row_count);
    start..end
}

/// Returns the inside of a box, without the input line in its first row.
pub fn area_below_input(box_area: Rect) -> Rect {
    let inner = area_inside_box(box_area);
    let input_rows = inner.height.min(1);
    Rect {
        y: inner.y + input_rows,
        height: inner.height - input_rows,
        ..inner
    }
}
