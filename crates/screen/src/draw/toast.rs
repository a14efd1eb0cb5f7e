//! Short messages above the key bar.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use super::text::{Pen, fit, width, wrap_rows};
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;

pub(super) const MAX_ROWS: u16 = 5;

/// Draws the toast, if there is one. It ends in `last_row` and grows upwards.
pub fn draw(input: &FrameInput<'_>, theme: &Theme, last_row: Rect, buffer: &mut Buffer) {
    let Some(toast) = &input.view.toast else {
        return;
    };

    let text_width = last_row.width.saturating_sub(2);
    let lines = wrap_rows(&toast.text, text_width, MAX_ROWS.min(last_row.y + 1));
    let lines: Vec<_> = lines.iter().map(|line| fit(line, text_width)).collect();
    let height = u16::try_from(lines.len()).unwrap_or(MAX_ROWS);

    // Clear whole rows. Otherwise the remaining text would look like a part of the message.
    let covered_rows = Rect {
        y: (last_row.y + 1).saturating_sub(height),
        height,
        ..last_row
    };
    pane::clear_area(theme, covered_rows, buffer);

    // Pad all lines to the same width, so that the background is a rectangle.
    let widest_line = lines.iter().map(|line| width(line)).max().unwrap_or(0);
    let area = Rect {
        width: (widest_line + 2).min(last_row.width),
        ..covered_rows
    };
    let style = if toast.is_error { theme.alarm } else { theme.chosen };
    for (row, line) in (0..height).zip(&lines) {
        let mut pen = Pen::new(buffer, area, row);
        pen.write(" ", style).write(line, style);
        let padding = " ".repeat(usize::from(pen.left()));
        pen.write(&padding, style);
    }
}
