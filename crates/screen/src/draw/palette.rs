//! The palette: the typed line and the matching commands.

use raft_simulator::__private::MachineVtable;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane, prompt};
use crate::draw::theme::Theme;
use crate::input::palette::instructions;
use crate::state::view::{Palette, PaletteRow};

/// Maximum number of visible commands.
const ROWS: usize = 14;
/// Height of the text below the list, with the line above it.
const IN_FULL: u16 = 3;
/// Maximum width of the palette.
pub(super) const WIDTH: u16 = 112;
/// Minimum width of an explanation.
const EXPLAINED: u16 = 24;

/// The areas of the palette.
struct PaletteLayout {
    area: Rect,
    list: Rect,
    /// The error, above the list.
    error: Rect,
    /// The syntax of the selected command, or its explanation if that is too long for its row.
    in_full: Rect,
    /// Width of the commands.
    words: u16,
}

impl PaletteLayout {
    fn of(palette: &Palette, screen: Rect) -> Self {
        let count = palette.candidates.len().clamp(1, ROWS);
        let rows = u16::try_from(count).unwrap_or(1) + 3;
        let mut layout = Self {
            area: pane::centered(screen, WIDTH, rows, 2),
            list: Rect::ZERO,
            error: Rect::ZERO,
            in_full: Rect::ZERO,
            words: 0,
        };
        let inner = pane::below_typed(layout.area);
        let words = palette.candidates.iter().map(|row| width(&row.words)).max();
        layout.words = words
            .unwrap_or(0)
            .min(inner.width.saturating_sub(EXPLAINED).max(inner.width / 2));
        layout.list = inner;
        if let Some(error) = &palette.error {
            let lines = u16::try_from(wrap(error, inner.width).len()).unwrap_or(u16::MAX);
            layout.area = pane::centered(screen, WIDTH, rows.saturating_add(lines), 2);
            let inner = pane::below_typed(layout.area);
            layout.error = Rect {
                height: lines.min(inner.height),
                ..inner
            };
            layout.list = Rect {
                y: layout.error.bottom(),
                height: inner.height - layout.error.height,
                ..inner
            };
        }
        if palette.error.is_none() {
            layout.area = pane::centered(screen, WIDTH, rows + IN_FULL, 2);
            let inner = pane::below_typed(layout.area);
            let below = IN_FULL.min(inner.height.saturating_sub(1));
            layout.list = Rect {
                height: inner.height - below,
                ..inner
            };
            layout.in_full = Rect {
                y: layout.list.bottom(),
                height: below,
                ..inner
            };
        }
        layout
    }

    /// Returns the width that is left for the explanation of a row.
    fn room(&self, row: &PaletteRow) -> u16 {
        let key = width(row.key.as_deref().unwrap_or_default());
        let words = self.words.max(width(&row.words)) + 2;
        self.list.width.saturating_sub(words + key + 1)
    }
}

pub fn draw(
    palette: &Palette,
    vtable: &'static MachineVtable,
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) -> Option<Position> {
    let layout = PaletteLayout::of(palette, screen);
    let list = layout.list;
    let highlighted = palette.highlighted();
    let shown = pane::window(palette.candidates.len(), highlighted.unwrap_or(0), list.height);
    let inner = pane::draw_window(
        &pane::list_name("Commands", &shown, palette.candidates.len()),
        "↓ select · ↑ history · Tab complete · Enter run · Esc",
        theme,
        layout.area,
        buffer,
    );
    let cursor = prompt::input(": ", &palette.input, theme, inner, buffer);
    if let Some(error) = &palette.error {
        for (row, line) in (0..layout.error.height).zip(wrap(error, layout.error.width)) {
            Pen::new(buffer, layout.error, row).write(&line, theme.bad);
        }
    }
    if palette.candidates.is_empty() && palette.error.is_none() {
        Pen::new(buffer, list, 0).write("No matching command", theme.faint);
    }
    for (at, place) in (0..list.height).zip(shown) {
        let row = &palette.candidates[place];
        let mut pen = Pen::new(buffer, list, at);
        let key = theme.spelled(row.key.as_deref().unwrap_or_default());
        pen.write(&row.words, theme.strong)
            .skip((layout.words + 2).saturating_sub(width(&row.words)).max(1));
        pen.write(&fit(&row.explanation, layout.room(row)), theme.base);
        pen.align_right(width(&key)).write(&key, theme.accent);
        if Some(place) == highlighted {
            highlight(list, at, theme, buffer);
        }
    }

    let chosen = highlighted.and_then(|row| palette.candidates.get(row));
    let cut = chosen.filter(|row| width(&row.explanation) > layout.room(row));
    let texts = [
        cut.map(|row| row.explanation.clone()),
        instructions(palette, vtable),
    ];
    let lines = texts.iter().flatten().flat_map(|text| wrap(text, list.width));
    if !layout.in_full.is_empty() {
        Pen::new(buffer, layout.in_full, 0).write(&"─".repeat(list.width.into()), theme.faint);
    }
    for (row, line) in (1..layout.in_full.height).zip(lines) {
        Pen::new(buffer, layout.in_full, row).prose(&line, theme.accent, theme);
    }
    cursor
}

/// Highlights a row of a list.
pub fn highlight(list: Rect, row: u16, theme: &Theme, buffer: &mut Buffer) {
    let row = Rect {
        y: list.y + row,
        height: 1,
        ..list
    };
    buffer.set_style(row, theme.chosen);
}

pub fn row_at(palette: &Palette, screen: Rect, place: Position) -> Hit {
    row_in(
        PaletteLayout::of(palette, screen).list,
        palette.candidates.len(),
        palette.highlighted().unwrap_or(0),
        place,
    )
}

/// Returns the row of a list at this position.
pub fn row_in(list: Rect, count: usize, chosen: usize, place: Position) -> Hit {
    if !list.contains(place) {
        return Hit::Nothing;
    }
    pane::window(count, chosen, list.height)
        .nth(usize::from(place.y - list.y))
        .map_or(Hit::Nothing, Hit::Row)
}
