//! Frames of panes, and boxes for overlays.

use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;
use ratatui::widgets::{Block, BorderType, Clear, Padding, Widget};

use super::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};

/// Width of the room on both sides of a box, up to which it is cleared.
const SLIVERS: u16 = 24;

/// Returns the area inside a pane's frame.
pub fn inner(area: Rect) -> Rect {
    Block::bordered().inner(area)
}

/// The characters of a frame: its upper edge, its sides, and its lower edge.
type BorderCharacters = [char; 6];

pub(super) const ROUND: BorderCharacters = ['╭', '─', '╮', '│', '╰', '╯'];
pub(super) const HEAVY: BorderCharacters = ['┏', '━', '┓', '┃', '┗', '┛'];
pub(super) const DASHED: BorderCharacters = ['╭', glyph::DASH, '╮', '╎', '╰', '╯'];

/// Draws a frame.
pub(super) fn outline(border: BorderCharacters, style: Style, area: Rect, buffer: &mut Buffer) {
    let [upper_left, line, upper_right, side, lower_left, lower_right] = border;
    let line = line.to_string().repeat(usize::from(area.width.saturating_sub(2)));
    for row in 0..area.height {
        let mut pen = Pen::new(buffer, area, row);
        match row {
            0 => pen
                .put(upper_left, style)
                .write(&line, style)
                .put(upper_right, style),
            _ if row + 1 == area.height => pen
                .put(lower_left, style)
                .write(&line, style)
                .put(lower_right, style),
            _ => pen.put(side, style).align_right(1).put(side, style),
        };
    }
}

/// Draws the frame of a pane with its name, and with a hint if that fits. Returns the area inside.
pub fn draw(name: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    outline(ROUND, theme.faint.add_modifier(Modifier::DIM), area, buffer);
    let mut pen = Pen::new(buffer, edge(area, area.y), 0);
    pen.write(&format!(" {name} "), theme.strong);
    if !hint.is_empty() && width(hint) + 3 <= pen.left() {
        pen.align_right(width(hint) + 3)
            .write(&format!(" {hint} "), theme.faint);
    }
    inner(area)
}

/// Returns a row of a frame without its corners.
pub(super) fn edge(area: Rect, y: u16) -> Rect {
    Rect::new(area.x + 1, y, area.width.saturating_sub(2), area.height.min(1))
}

/// Writes a text on the lower edge of a pane's frame.
pub fn foot(text: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let text = format!(" {} ", theme.spelled(text));
    Pen::new(buffer, edge(area, area.bottom().saturating_sub(1)), 0)
        .align_right(width(&text) + 1)
        .write(&text, theme.faint);
}

/// Draws an empty box with a name and a hint. Returns the area inside.
pub fn draw_box(name: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    // A sliver of the panes behind it would look like a second frame.
    let is_nearly_whole = area.width + SLIVERS >= buffer.area.width;
    let cleared = if is_nearly_whole {
        whole_rows(area, buffer)
    } else {
        area
    };
    blank(theme, cleared, buffer);

    let padded = |text: &str, style: Style| Line::styled(format!(" {text} "), style);
    let block = Block::bordered()
        .border_type(BorderType::Rounded)
        .border_style(theme.accent)
        .title(padded(name, theme.strong))
        .title_bottom(padded(&theme.spelled(hint), theme.faint).right_aligned());
    block.render(area, buffer);
    box_inner(area)
}

/// Like [`draw_box`], for a window that has the user's whole attention. The rows that it covers are cleared,
/// because the ends of their texts would be noise. The other panes fade.
pub(super) fn draw_window(name: &str, hint: &str, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    let screen = *buffer.area();

    // The header and the key bar still apply.
    let faded = Style::reset().patch(theme.base).patch(theme.faint);
    for place in screen.inner(Margin::new(0, 1)).positions() {
        let cell = &mut buffer[place];
        // The edges of a high cell are a part of its fill.
        if cell.symbol().starts_with([glyph::LOWER_HALF, glyph::UPPER_HALF]) {
            cell.set_char(' ');
        }
        cell.set_style(faded);
    }

    blank(theme, whole_rows(area, buffer), buffer);
    draw_box(name, hint, theme, area, buffer)
}

/// Widens an area to the edges of the screen.
pub(super) const fn whole_rows(area: Rect, buffer: &Buffer) -> Rect {
    Rect {
        x: buffer.area.x,
        width: buffer.area.width,
        ..area
    }
}

/// Clears an area.
pub fn blank(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    #[cfg(test)]
    super::tests::claim(buffer, area);
    Clear.render(area, buffer);
    buffer.set_style(area.intersection(*buffer.area()), theme.base);
}

/// Returns the area inside a box.
pub fn box_inner(area: Rect) -> Rect {
    Block::bordered().padding(Padding::horizontal(1)).inner(area)
}

/// Returns an area of up to this size, horizontally centred, `below` rows below the top of the
/// screen.
pub fn centered(screen: Rect, width: u16, height: u16, below: u16) -> Rect {
    let width = width.min(screen.width);
    let height = height.min(screen.height);
    Rect {
        x: screen.x + (screen.width - width) / 2,
        y: screen.y + below.min(screen.height - height),
        width,
        height,
    }
}

/// Returns the name of a list. Appends the visible range if not everything is visible: `Open · 1–16
/// of 20`.
pub fn list_name(name: &str, shown: &std::ops::Range<usize>, count: usize) -> String {
    if shown.len() >= count {
        return name.to_owned();
    }
    format!("{name} · {}–{} of {count}", shown.start + 1, shown.end)
}

/// Returns the visible rows of a list with `count` rows. The selected row is always among them.
pub fn window(count: usize, chosen: usize, height: u16) -> std::ops::Range<usize> {
    let height = usize::from(height);
    let first = (chosen + 1).saturating_sub(height).min(count);
    first..count.min(first + height)
}

/// Returns the part of a box below its input line.
pub fn below_typed(area: Rect) -> Rect {
    let inner = box_inner(area);
    let typed = inner.height.min(1);
    Rect {
        y: inner.y + typed,
        height: inner.height - typed,
        ..inner
    }
}
