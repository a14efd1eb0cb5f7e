//! The key bar: the most important keys, as far as they fit. Those that can do nothing now are dim.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width};
use crate::draw::theme::Theme;
use crate::input::keymap;
use crate::input::keymap::KeyHint;
use crate::state::view::PaneInput;

/// Returns the hints that fit, each with its column. The last hint and the permanent ones are always included.
fn placed(bar: &[KeyHint], columns: u16) -> Vec<(&KeyHint, u16)> {
    let stays = |hint: &KeyHint| bar.last() == Some(hint) || keymap::is_permanent(hint);
    let reserved: u16 = bar
        .iter()
        .filter(|hint| stays(hint))
        .map(|hint| columns_of(hint) + 2)
        .sum();
    let mut spare = columns.saturating_add(1).saturating_sub(reserved);

    let mut hints = Vec::new();
    let mut column = 1;
    for hint in bar {
        let needed = columns_of(hint) + 2;
        if !stays(hint) {
            let Some(left) = spare.checked_sub(needed) else {
                continue;
            };
            spare = left;
        }
        hints.push((hint, column));
        column += needed;
    }
    hints
}

pub fn draw(input: &PaneInput<'_>, theme: &Theme, bar: &[KeyHint], area: Rect, buffer: &mut Buffer) {
    let idle = keymap::idle_keys(input);
    for (hint, column) in placed(bar, area.width) {
        let (key, what) = if idle.contains(&hint.keys) {
            (theme.faint, theme.faint)
        } else {
            (theme.accent, theme.base)
        };
        Pen::new(buffer, area, 0)
            .skip(column)
            .write(&hint.keys, key)
            .skip(1)
            .write(&hint.what, what);
    }
}

/// Returns the name of the key at this column. If a hint has several keys, as in `↑↓ time`, its
/// text stands for the first one. A range such as `1-9` has no first key.
pub fn key_at(bar: &[KeyHint], columns: u16, column: u16) -> Option<String> {
    let is_here = |(hint, start): &(&KeyHint, u16)| (*start..start + columns_of(hint)).contains(&column);
    let (hint, start) = placed(bar, columns).into_iter().find(is_here)?;
    if keymap::parse_key(&hint.keys).is_ok() {
        return Some(hint.keys.clone());
    }
    let first = hint.keys.chars().next().filter(|first| *first != '1');
    let key = hint.keys.chars().nth(usize::from(column - start)).or(first)?;
    Some(key.to_string())
}

fn columns_of(hint: &KeyHint) -> u16 {
    width(&hint.keys) + 1 + width(&hint.what)
}
