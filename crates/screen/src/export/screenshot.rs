//! Exports the whole screen as an image.

use ratatui::Terminal;
use ratatui::backend::TestBackend;

use super::animation::grounds;
use super::picture;
use crate::state::action::Size;
use crate::state::view::ThemeName;

/// Runs `draw` on an off-screen terminal of this size, and returns the result as SVG.
pub(crate) fn svg(size: Size, theme: ThemeName, draw: impl FnOnce(&mut ratatui::Frame<'_>)) -> String {
    let Ok(mut terminal) = Terminal::new(TestBackend::new(size.width, size.height));
    let Ok(drawn) = terminal.draw(draw);

    let (background, foreground) = grounds(theme);
    picture::svg(drawn.buffer, background, foreground)
}
