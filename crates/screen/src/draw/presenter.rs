//! Presenter mode: one lane for each server, as the figures of the paper have.

mod traffic;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::layout::take_left;
use super::logs::table::Table;
use super::text::{Pen, width};
use super::{logs, story};
use crate::draw::theme::Theme;
use crate::input::key::KeyCode;
use crate::state::view::Scene;

/// Width from which messages have room beside the lanes.
const TRAFFIC_FROM: u16 = 72;

/// Returns the area of the messages, and the lanes.
pub(super) fn parts<'a>(scene: &Scene<'a>, mut area: Rect) -> (Rect, Table<'a>) {
    let has_traffic = area.width >= TRAFFIC_FROM && scene.snapshot.nodes.len() < usize::from(area.height);
    let columns = if has_traffic { (area.width / 11).min(14) } else { 0 };
    (take_left(&mut area, columns), Table::of(scene, area, true))
}

pub(super) fn draw_lanes(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (margin, table) = parts(scene, area);
    logs::draw(scene, &table, theme, buffer);
    traffic::draw(scene, &table.lanes, theme, margin, buffer);
}

/// Draws the latest event, and the key that the lecturer has pressed.
pub(super) fn draw_caption(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    use KeyCode::{Down, Left, PageDown, PageUp, Right, Up};
    let clicker = [PageDown, PageUp, Left, Right, Up, Down].map(|key| key.to_string());
    let key = scene.view.last_key.as_ref().filter(|key| !clicker.contains(key));
    let key = key
        .map(|key| format!(" {} ", theme.spelled(key)))
        .unwrap_or_default();
    let mut rest = area;
    let text = take_left(&mut rest, area.width.saturating_sub(width(&key) + 1));
    Pen::new(buffer, text, 0).skip(3).prose(
        &story::latest(scene, text.width.saturating_sub(3)),
        theme.base,
        theme,
    );
    Pen::new(buffer, rest, 0).write(&key, theme.bar);
}
