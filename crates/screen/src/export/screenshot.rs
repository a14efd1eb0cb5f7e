//! The whole screen as an image.

use ratatui::Terminal;
use ratatui::backend::TestBackend;

use super::animation::grounds;
use super::picture;
use crate::state::action::Size;
use crate::state::view::ThemeName;

/// Returns what `draw` puts on a screen of this size, as SVG.
pub(crate) fn svg(size: Size, theme: ThemeName, draw: impl FnOnce(&mut ratatui::Frame<'_>)) -> String {
    let Ok(mut terminal) = Terminal::new(TestBackend::new(size.width, size.height));
    let Ok(drawn) = terminal.draw(draw);

    let (ground, ink) = grounds(theme);
    picture::svg(drawn.buffer, ground, ink)
}
