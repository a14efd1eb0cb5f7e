//! The banner that reports a violated safety property.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width, wrap, wrap_rows};
use crate::cluster::session::Banner;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Returns the height of the banner. The mistake of a user's state machine has two states, which must both fit.
pub(super) fn rows(input: &PaneInput<'_>, columns: u16) -> u16 {
    let own = input
        .view
        .violation
        .as_ref()
        .filter(|_| input.story.machine_vtable().is_custom_machine());
    let needed = own.map_or(0, |banner| {
        wrap(&message(input, banner), columns.saturating_sub(2)).len()
    });
    u16::try_from(needed).unwrap_or(u16::MAX).clamp(2, 4)
}

fn message(input: &PaneInput<'_>, banner: &Banner) -> String {
    let harm = match (input.harm(), input.unsafe_step()) {
        (Some(harm), Some(unsafe_step)) => format!("{harm}: {unsafe_step}. "),
        (Some(harm), None) => format!("{harm}. "),
        (None, _) => String::new(),
    };
    format!(
        "{} {harm}Violated: {}. {}",
        glyph::DOWN,
        banner.property,
        input.detail_of(banner)
    )
}

pub fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let Some(banner) = &input.view.violation else {
        return;
    };
    buffer.set_style(area, theme.alarm);
    let message = message(input, banner);
    let hint = format!("Enter why · {} s", banner.at);
    let lines = wrap_rows(&message, area.width.saturating_sub(2), area.height);
    for (row, line) in (0..area.height).zip(&lines) {
        Pen::new(buffer, area, row).skip(1).write(line, theme.alarm);
    }
    let last = lines
        .get(usize::from(area.height.max(1)) - 1)
        .map_or(0, |line| width(line));
    let mut pen = Pen::new(buffer, area, area.height.saturating_sub(1));
    if last + width(&hint) + 4 <= area.width {
        pen.align_right(width(&hint) + 1).write(&hint, theme.alarm);
    }
}
