//! Pictures of a [`PaneInput`] alone. They lack what only a frame has, such as the fault of one disk.

use std::ops::{Range, RangeInclusive};
use std::path::PathBuf;

use ratatui::layout::{Position, Rect};

use crate::draw::{Hit, draw_frame, hit_in, key_in, visible_indices, visible_lines, visible_writes};
use crate::export::screenshot;
use crate::input::keymap::{self, KeyHint};
use crate::state::action::Size;
use crate::state::frame::FrameInput;
use crate::state::view::PaneInput;
use crate::store::files::{ExportFiles, Screenshot};
use crate::store::host::Refusal;

/// Draws a scene. `keys` are the rows of the help. `bar` are the hints of the key bar, most
/// important first. The last hint of `bar` is always shown.
#[deprecated = "use `App::draw`, which shows everything"]
pub fn draw(input: &PaneInput<'_>, keys: &[KeyHint], bar: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
    draw_frame(&FrameInput::plain(*input), keys, bar, frame);
}

/// Returns the name of the key at a position of the key bar. `bar` must be the one that was drawn.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn key_at(input: &PaneInput<'_>, bar: &[KeyHint], area: Rect, place: Position) -> Option<String> {
    key_in(&FrameInput::plain(*input), bar, area, place)
}

/// Returns what a position on a screen of this size shows.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn hit(input: &PaneInput<'_>, area: Rect, place: Position) -> Hit {
    hit_in(&FrameInput::plain(*input), area, place)
}

/// Returns the newest log indices that are visible without a fold, on a screen of this size.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn indices_in_view(input: &PaneInput<'_>, area: Rect) -> Option<RangeInclusive<u64>> {
    visible_indices(&FrameInput::plain(*input), area)
}

/// Returns the lines of the story that are visible on a screen of this size, by index.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn lines_in_view(input: &PaneInput<'_>, area: Rect) -> Option<Range<usize>> {
    visible_lines(&FrameInput::plain(*input), area)
}

/// Returns the first and the last visible disk record. Records are counted from the start of the disk's log.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn writes_in_view(input: &PaneInput<'_>, area: Rect) -> Option<(u64, u64)> {
    visible_writes(&FrameInput::plain(*input), area)
}

/// Writes a picture of a scene.
pub(super) fn export<W>(
    files: &mut impl ExportFiles<W>,
    name: &str,
    input: &PaneInput<'_>,
    size: Size,
) -> Result<PathBuf, Refusal> {
    let (help, bar) = (keymap::help(), keymap::bar(input, size.width));
    let svg = screenshot::svg(size, input.view.theme, |canvas| draw(input, &help, &bar, canvas));
    let screenshot = Screenshot {
        svg: &svg,
        becomes_png: false,
        pane_input: *input,
        size,
    };
    Ok(files.screenshot(name, &screenshot)?)
}
