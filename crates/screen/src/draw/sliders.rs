//! The sliders for the network and the timers, above the timeline.

use raft_simulator::playground::Settings;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::text::{Pen, wrap};
use super::{Hit, pane};
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::state::sliders::{Slider, instability};

/// Width of the names before the tracks.
const NAME_WIDTH: u16 = 19;
/// Width of the values after the tracks.
const VALUE_WIDTH: u16 = 14;
/// Maximum distance between two stops, in columns.
const MAX_STOP_SPACING: u16 = 5;
/// Rows of the box: its frame, the sliders and the assessment.
const BOX_ROWS: u16 = 2 + 5 + 2;

/// Returns the area of the box, directly above the timeline.
fn box_area(layout: &Layout) -> Rect {
    let height = BOX_ROWS.min(layout.timeline.y);
    Rect {
        y: layout.timeline.y - height,
        height,
        ..layout.timeline
    }
}

/// Returns the distance between two stops of a slider, in columns.
fn stop_spacing(inner: Rect, slider: Slider) -> u16 {
    let track_width = inner.width.saturating_sub(NAME_WIDTH + VALUE_WIDTH);
    let gap_count = u16::try_from(slider.stops().len() - 1).unwrap_or(u16::MAX);
    (track_width / gap_count).clamp(1, MAX_STOP_SPACING)
}

/// Draws the sliders, and below them whether a leader can last with these settings.
pub fn draw(settings: &Settings, selected: Slider, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let title = "Network and timers of all servers";
    let inner = pane::draw_box(title, "Esc closes", theme, box_area(layout), buffer);

    for (row, slider) in (0..).zip(Slider::ALL) {
        let name = format!("{:<1$}", slider.name(), usize::from(NAME_WIDTH - 1));
        let name_style = if slider == selected {
            theme.strong.add_modifier(Modifier::REVERSED)
        } else {
            theme.base
        };

        let mut pen = Pen::new(buffer, inner, row);
        pen.write(&name, name_style).skip(1);
        draw_track(slider, settings, stop_spacing(inner, slider), theme, &mut pen);
        pen.skip(2).write(&slider.text(settings), theme.strong);
    }

    let (assessment, style) = match instability(settings) {
        Some(warning) => (warning, theme.warn),
        None => ("A leader can last with these settings.".to_owned(), theme.faint),
    };
    let assessment_rows = inner.height.saturating_sub(2)..inner.height;
    for (row, line) in assessment_rows.zip(wrap(&assessment, inner.width)) {
        Pen::new(buffer, inner, row).write(&line, style);
    }
}

/// Draws a track such as `━━━━●────`, with the knob at the slider's current stop.
fn draw_track(slider: Slider, settings: &Settings, spacing: u16, theme: &Theme, pen: &mut Pen<'_>) {
    let current_stop = slider.stop(settings);
    for stop in 0..slider.stops().len() {
        let (line, style) = if stop <= current_stop {
            ("━", theme.accent)
        } else {
            ("─", theme.faint)
        };

        // Draw the track that leads to the stop, and then the stop itself.
        if stop > 0 {
            pen.write(&line.repeat(usize::from(spacing - 1)), style);
        }
        if stop == current_stop {
            pen.put(glyph::FOLLOWER, theme.strong);
        } else {
            pen.write(line, style);
        }
    }
}

/// Returns the slider at `position`, with the value of the nearest stop. Returns `None` outside the
/// box.
pub fn hit_test(layout: &Layout, position: Position) -> Option<Hit> {
    let area = box_area(layout);
    if !area.contains(position) {
        return None;
    }

    let inner = pane::area_inside_box(area);
    let row = position.y.checked_sub(inner.y).map(usize::from);
    let Some(&slider) = row.and_then(|row| Slider::ALL.get(row)) else {
        return Some(Hit::Nothing);
    };

    let column = position.x.saturating_sub(inner.x);
    let Some(track_column) = column.checked_sub(NAME_WIDTH) else {
        return Some(Hit::Slider(slider, None));
    };
    let spacing = stop_spacing(inner, slider);
    let nearest_stop = (track_column + spacing / 2) / spacing;
    let value = slider.stops().get(usize::from(nearest_stop)).copied();
    Some(Hit::Slider(slider, value))
}
