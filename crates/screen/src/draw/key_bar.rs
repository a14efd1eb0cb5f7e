//! The key bar: as many of the most important keys as fit. Keys that would have no effect are dim.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width};
use crate::draw::theme::Theme;
use crate::input::keymap;
use crate::input::keymap::KeyHint;
use crate::state::frame::FrameInput;

/// Columns between two hints.
const GAP: u16 = 2;

/// Returns the hints that fit, each with its first column. The last hint and the permanent ones are
/// always included.
fn lay_out_hints(hints: &[KeyHint], bar_width: u16) -> Vec<(&KeyHint, u16)> {
    let is_required = |hint: &KeyHint| hints.last() == Some(hint) || keymap::is_permanent_bar_hint(hint);
    let required_width: u16 = hints
        .iter()
        .filter(|hint| is_required(hint))
        .map(|hint| hint_width(hint) + GAP)
        .sum();
    // The bar starts at column 1, but the last hint needs no gap, so one column is gained.
    let mut spare_width = bar_width.saturating_add(1).saturating_sub(required_width);

    let mut placed_hints = Vec::new();
    let mut column = 1;
    for hint in hints {
        let needed_width = hint_width(hint) + GAP;
        if !is_required(hint) {
            if needed_width > spare_width {
                continue;
            }
            spare_width -= needed_width;
        }
        placed_hints.push((hint, column));
        column += needed_width;
    }
    placed_hints
}

pub fn draw(input: &FrameInput<'_>, theme: &Theme, hints: &[KeyHint], area: Rect, buffer: &mut Buffer) {
    let idle_keys = keymap::list_inactive_bar_keys(input);
    for (hint, column) in lay_out_hints(hints, area.width) {
        let is_idle = idle_keys.contains(&hint.keys);
        let key_style = if is_idle { theme.faint } else { theme.accent };
        let description_style = if is_idle { theme.faint } else { theme.base };
        Pen::new(buffer, area, 0)
            .skip(column)
            .write(&hint.keys, key_style)
            .skip(1)
            .write(&hint.what, description_style);
    }
}

/// Returns the name of the key that a click at `column` presses.
pub fn key_at(hints: &[KeyHint], bar_width: u16, column: u16) -> Option<String> {
    let (hint, start) = lay_out_hints(hints, bar_width)
        .into_iter()
        .find(|&(hint, start)| (start..start + hint_width(hint)).contains(&column))?;

    let is_single_key = keymap::parse_key(&hint.keys).is_ok();
    if is_single_key {
        return Some(hint.keys.clone());
    }

    // The hint has several keys, as in `↑↓ time`. Each character is one key.
    if let Some(clicked_key) = hint.keys.chars().nth(usize::from(column - start)) {
        return Some(clicked_key.to_string());
    }

    // A click on the description presses the first key, except for a range such as `1-9`.
    match hint.keys.chars().next()? {
        '1' => None,
        first_key => Some(first_key.to_string()),
    }
}

fn hint_width(hint: &KeyHint) -> u16 {
    width(&hint.keys) + 1 + width(&hint.what)
}
