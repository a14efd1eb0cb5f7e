//! The sliders for the network and the timers, above the timeline.

use raft_simulator::playground::Settings;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::text::Pen;
use super::{Hit, pane};
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::state::sliders::{Slider, instability};

/// Width of the names before the tracks.
const NAMES: u16 = 19;
/// Width of the values after the tracks.
const VALUES: u16 = 14;
/// Maximum distance between two stops, in columns.
const STOP_WIDEST: u16 = 5;
/// Rows of the box: its frame, the sliders and the assessment.
const ROWS: u16 = 2 + 5 + 2;

/// Returns the area of the box.
fn area(layout: &Layout) -> Rect {
    let height = ROWS.min(layout.timeline.y);
    Rect {
        y: layout.timeline.y - height,
        height,
        ..layout.timeline
    }
}

/// Returns the distance between two stops, in columns.
fn pitch(inner: Rect, slider: Slider) -> u16 {
    let gaps = u16::try_from(slider.stops().len() - 1).unwrap_or(u16::MAX);
    (inner.width.saturating_sub(NAMES + VALUES) / gaps).clamp(1, STOP_WIDEST)
}

pub fn draw(settings: &Settings, chosen: Slider, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let area = area(layout);
    let inner = pane::draw_box(
        "Network and timers of all servers",
        "Esc closes",
        theme,
        area,
        buffer,
    );
    for (row, slider) in (0..).zip(Slider::ALL) {
        let style = if slider == chosen {
            theme.strong.add_modifier(Modifier::REVERSED)
        } else {
            theme.base
        };
        let mut pen = Pen::new(buffer, inner, row);
        pen.write(&format!("{:<1$}", slider.name(), usize::from(NAMES - 1)), style);
        pen.skip(1);
        let (pitch, at) = (pitch(inner, slider), slider.stop(settings));
        for stop in 0..slider.stops().len() {
            let track = if stop == 0 { 0 } else { pitch - 1 };
            let (line, style) = if stop <= at {
                ("━", theme.accent)
            } else {
                ("─", theme.faint)
            };
            pen.write(&line.repeat(usize::from(track)), style);
            if stop == at {
                pen.put(glyph::FOLLOWER, theme.strong);
            } else {
                pen.write(line, style);
            }
        }
        pen.skip(2).write(&slider.text(settings), theme.strong);
    }
    let row = inner.height.saturating_sub(2);
    let (text, style) = match instability(settings) {
        Some(warning) => (warning, theme.warn),
        None => ("A leader can last with these settings.".to_owned(), theme.faint),
    };
    for (row, line) in (row..inner.height).zip(super::text::wrap(&text, inner.width)) {
        Pen::new(buffer, inner, row).write(&line, style);
    }
}

/// Returns the slider and the stop at a position. Returns `None` outside the box.
pub fn hit(layout: &Layout, place: Position) -> Option<Hit> {
    let area = area(layout);
    if !area.contains(place) {
        return None;
    }
    let inner = pane::box_inner(area);
    let row = place.y.checked_sub(inner.y).map(usize::from);
    let Some(&slider) = row.and_then(|row| Slider::ALL.get(row)) else {
        return Some(Hit::Nothing);
    };
    let column = place.x.saturating_sub(inner.x);
    let pitch = pitch(inner, slider);
    let stop = column
        .checked_sub(NAMES)
        .map(|column| (column + pitch / 2) / pitch);
    let stop = stop.and_then(|stop| slider.stops().get(usize::from(stop)));
    Some(Hit::Slider(slider, stop.copied()))
}
