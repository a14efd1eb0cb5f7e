//! Pictures of a [`Scene`] alone. They lack what only a frame has, such as the fault of one disk.

use crate::draw::draw_frame;
use crate::input::keymap::KeyHint;
use crate::state::frame::Frame;
use crate::state::view::Scene;

/// Draws a scene. `keys` are the rows of the help. `bar` are the hints of the key bar, most
/// important first. The last hint of `bar` is always shown.
#[deprecated = "use `App::draw`, which shows everything"]
pub fn draw(scene: &Scene<'_>, keys: &[KeyHint], bar: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
    draw_frame(&Frame::plain(*scene), keys, bar, frame);
}
