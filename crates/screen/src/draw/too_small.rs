//! The message for screens that are too small.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, wrap};
use crate::draw::layout::SMALLEST;
use crate::draw::theme::Theme;
use crate::state::view::Host;

pub fn draw(host: Host, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (host_name, key_hint) = match host {
        Host::Terminal => ("terminal", "q quits."),
        Host::Page => ("page", "v shows the graphical view."),
    };
    let message = format!(
        "raft-play needs {}×{} characters, and this {host_name} has {}×{}. Enlarge the window or use a smaller font. {key_hint}",
        SMALLEST.width, SMALLEST.height, area.width, area.height,
    );

    for (row, line) in (0..area.height).zip(wrap(&message, area.width)) {
        Pen::new(buffer, area, row).write(&line, theme.base);
    }
}
