//! The key bar: the keys that are useful now, as far as they fit.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width};
use crate::draw::theme::Theme;
use crate::input::keymap;
use crate::input::keymap::{KeyGroup, KeyHint};
use crate::state::view::Scene;

/// A hint with its position.
struct Placed<'a> {
    hint: &'a KeyHint,
    /// The name of the selected server. Empty, except for the first hint that acts on the server.
    prefix: String,
    /// The column of the hint, after the prefix.
    column: u16,
}

/// Returns the hints that fit. The last hint is always included.
fn placed<'a>(scene: &Scene<'_>, bar: &'a [KeyHint], columns: u16) -> Vec<Placed<'a>> {
    let Some((last, others)) = bar.split_last() else {
        return Vec::new();
    };
    let selected = scene.view.selected(scene.snapshot);
    let name = selected.map_or_else(String::new, |id| format!("{id}: "));
    let mut column = 1;
    let mut is_named = false;
    let mut hints = Vec::new();
    for hint in others {
        let opens_node = hint.group == KeyGroup::Node && !is_named;
        let prefix = if opens_node { name.as_str() } else { "" };
        let end = column + width(prefix) + columns_of(hint) + 2;
        if end + columns_of(last) > columns {
            continue;
        }
        is_named |= opens_node;
        hints.push(Placed {
            hint,
            prefix: prefix.to_owned(),
            column: column + width(prefix),
        });
        column = end;
    }
    hints.push(Placed {
        hint: last,
        prefix: String::new(),
        column,
    });
    hints
}

pub fn draw(scene: &Scene<'_>, theme: &Theme, bar: &[KeyHint], area: Rect, buffer: &mut Buffer) {
    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(1);
    for Placed { hint, prefix, .. } in placed(scene, bar, area.width) {
        pen.write(&prefix, theme.strong)
            .write(&hint.keys, theme.accent)
            .skip(1)
            .write(&hint.what, theme.base)
            .skip(2);
    }
}

/// Returns the name of the key at this column. If a hint has several keys, as in `↑↓ time`, its
/// text stands for the first one. A range such as `1-9` has no first key.
pub fn key_at(scene: &Scene<'_>, bar: &[KeyHint], columns: u16, column: u16) -> Option<String> {
    let hints = placed(scene, bar, columns);
    let is_here =
        |placed: &&Placed<'_>| (placed.column..placed.column + columns_of(placed.hint)).contains(&column);
    let Placed {
        hint, column: start, ..
    } = hints.iter().find(is_here)?;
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
