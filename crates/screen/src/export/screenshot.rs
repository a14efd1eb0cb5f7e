//! Exports the whole screen as an image.

use ratatui::Terminal;
use ratatui::backend::TestBackend;

use super::animation::default_colours_for_theme;
use super::picture;
use crate::state::action::Size;
use crate::state::view::ThemeName;

/// Runs `draw` on an off-screen terminal of this size, and returns the result as SVG.
pub(crate) fn render_to_svg(
    size: Size,
    theme: ThemeName,
    draw: impl FnOnce(&mut ratatui::Frame<'_>),
) -> String {
    let Ok(mut terminal) = Terminal::new(TestBackend::new(size.width, size.height));
    let Ok(drawn) = terminal.draw(draw);

    let (background, foreground) = default_colours_for_theme(theme);
    picture::svg(drawn.buffer, background, foreground)
}
