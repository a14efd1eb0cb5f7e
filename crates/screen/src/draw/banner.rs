//! The banner that reports a violated safety property.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width, wrap, wrap_rows};
use crate::cluster::backend::Banner;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

const MIN_ROWS: u16 = 2;
const MAX_ROWS: u16 = 4;

/// Returns the height of the banner. It only grows for a custom state machine, whose violation
/// shows two states that must both fit.
pub(super) fn measure_height(input: &FrameInput<'_>, columns: u16) -> u16 {
    let Some(banner) = &input.view.violation else {
        return MIN_ROWS;
    };
    if !input.story.machine_vtable().is_custom_machine() {
        return MIN_ROWS;
    }

    let lines = wrap(&format_violation(input, banner), columns.saturating_sub(2));
    u16::try_from(lines.len())
        .unwrap_or(u16::MAX)
        .clamp(MIN_ROWS, MAX_ROWS)
}

/// Returns `✗ <loss>. Violated: <property>. <unsafe step>`, without the unknown parts.
fn format_violation(input: &FrameInput<'_>, banner: &Banner) -> String {
    let mut sentences = Vec::from_iter(input.describe_client_loss(banner).map(str::to_owned));
    sentences.push(format!("Violated: {}", banner.property));
    sentences.extend(input.describe_violation_further(banner));
    format!("{} {}", glyph::DOWN, sentences.join(". "))
}

pub fn draw(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let Some(banner) = &input.view.violation else {
        return;
    };
    buffer.set_style(area, theme.alarm);

    let message = format_violation(input, banner);
    let lines = wrap_rows(&message, area.width.saturating_sub(2), area.height);
    for (row, line) in (0..area.height).zip(&lines) {
        Pen::new(buffer, area, row).skip(1).write(line, theme.alarm);
    }

    // The hint shares the last row with the message, if both fit.
    let hint = format!("Enter why · {} s", banner.at);
    let last_row = area.height.saturating_sub(1);
    let used_width = lines.get(usize::from(last_row)).map_or(0, |line| width(line));
    if used_width + width(&hint) + 4 <= area.width {
        Pen::new(buffer, area, last_row)
            .align_right(width(&hint) + 1)
            .write(&hint, theme.alarm);
    }
}
