//! The goals and questions of a task, and which of them are done.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use super::text::{Pen, wrap};
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::state::overlay::TaskProgress;

/// Maximum width. Longer lines are hard to read.
const WIDTH: u16 = 92;
/// Width of the sign before a row.
const SIGN: u16 = 2;

pub fn draw(progress: &TaskProgress, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let screen = *buffer.area();
    let columns = WIDTH.min(screen.width.saturating_sub(2));
    let room = columns.saturating_sub(4 + SIGN);
    let mut lines = Vec::new();
    for row in &progress.rows {
        let (sign, style) = if row.is_done {
            (glyph::CHECK, theme.good)
        } else {
            (glyph::DOWN, theme.warn)
        };
        let text = wrap(&row.text, room).into_iter().map(|line| (line, theme.base));
        let detail = wrap(&row.detail, room)
            .into_iter()
            .map(|line| (line, theme.faint));
        let detail = detail.filter(|(line, _)| !line.is_empty());
        let signs = std::iter::once((sign, style)).chain(std::iter::repeat((' ', theme.base)));
        lines.extend(text.chain(detail).zip(signs));
    }
    let rows = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2);
    // The message in the last rows says what to do next.
    let height = rows.min(layout.timeline.y.saturating_sub(1));
    let below = screen.height.saturating_sub(height) / 2;
    let area: Rect = pane::centered(
        screen,
        columns,
        height,
        below.min(layout.timeline.y - height.min(layout.timeline.y)),
    );
    let inner = pane::draw_box(&progress.title, "Esc closes", theme, area, buffer);
    for (row, ((text, style), (sign, sign_style))) in (0..inner.height).zip(&lines) {
        Pen::new(buffer, inner, row)
            .put(*sign, *sign_style)
            .skip(1)
            .prose(text, *style, theme);
    }
}
