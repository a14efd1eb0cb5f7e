//! Pictures of a [`Scene`] alone. They lack what only a frame has, such as the fault of one disk.

use std::path::PathBuf;

use crate::draw::draw_frame;
use crate::export::screenshot;
use crate::input::keymap::{self, KeyHint};
use crate::state::action::Size;
use crate::state::frame::Frame;
use crate::state::view::Scene;
use crate::store::files::{Exports, Screenshot};
use crate::store::host::Refusal;

/// Draws a scene. `keys` are the rows of the help. `bar` are the hints of the key bar, most
/// important first. The last hint of `bar` is always shown.
#[deprecated = "use `App::draw`, which shows everything"]
pub fn draw(scene: &Scene<'_>, keys: &[KeyHint], bar: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
    draw_frame(&Frame::plain(*scene), keys, bar, frame);
}

/// Writes a picture of a scene.
pub(super) fn export<W>(
    files: &mut impl Exports<W>,
    name: &str,
    scene: &Scene<'_>,
    size: Size,
) -> Result<PathBuf, Refusal> {
    let (help, bar) = (keymap::help(), keymap::bar(scene, size.width));
    let svg = screenshot::svg(size, scene.view.theme, |canvas| draw(scene, &help, &bar, canvas));
    let screenshot = Screenshot {
        svg: &svg,
        scene: *scene,
        size,
    };
    Ok(files.screenshot(name, &screenshot)?)
}
