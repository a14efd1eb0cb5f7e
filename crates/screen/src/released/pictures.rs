//! Deprecated functions for drawing and hit-testing. They take a [`PaneInput`], so they lack what
//! only a [`FrameInput`] has, such as the fault of a single disk.

use std::ops::{Range, RangeInclusive};
use std::path::PathBuf;

use ratatui::layout::{Position, Rect};

use crate::draw::{
    Hit, draw_frame, find_clicked_key, hit_test_screen, visible_disk_records, visible_log_indices,
    visible_story_lines,
};
use crate::export::screenshot;
use crate::input::keymap::{self, KeyHint};
use crate::state::action::Size;
use crate::state::frame::FrameInput;
use crate::state::view::PaneInput;
use crate::store::files::{ExportFiles, Screenshot};
use crate::store::host::Refusal;

/// Draws the screen. `help_rows` fill the help window. `bar_hints` fill the key bar, most important
/// first, but the last hint is always shown.
#[deprecated = "use `App::draw`, which shows everything"]
pub fn draw(
    input: &PaneInput<'_>,
    help_rows: &[KeyHint],
    bar_hints: &[KeyHint],
    frame: &mut ratatui::Frame<'_>,
) {
    draw_frame(&FrameInput::from_pane_input(*input), help_rows, bar_hints, frame);
}

/// Returns the name of the key at a position of the key bar. `bar_hints` must be the hints that
/// were drawn.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn key_at(
    input: &PaneInput<'_>,
    bar_hints: &[KeyHint],
    area: Rect,
    position: Position,
) -> Option<String> {
    find_clicked_key(&FrameInput::from_pane_input(*input), bar_hints, area, position)
}

/// Returns the element that is drawn at `position`, on a screen that covers `area`.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn hit(input: &PaneInput<'_>, area: Rect, position: Position) -> Hit {
    hit_test_screen(&FrameInput::from_pane_input(*input), area, position)
}

/// Returns the newest log indices that are visible without a fold, on a screen of this size.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn indices_in_view(input: &PaneInput<'_>, area: Rect) -> Option<RangeInclusive<u64>> {
    visible_log_indices(&FrameInput::from_pane_input(*input), area)
}

/// Returns the lines of the story that are visible on a screen of this size, by index.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn lines_in_view(input: &PaneInput<'_>, area: Rect) -> Option<Range<usize>> {
    visible_story_lines(&FrameInput::from_pane_input(*input), area)
}

/// Returns the first and the last visible disk record. Records are counted from the start of the disk's log.
#[deprecated = "a scene lacks the slide of a lecture. Give `App::update` the actions of the mouse"]
pub fn writes_in_view(input: &PaneInput<'_>, area: Rect) -> Option<(u64, u64)> {
    visible_disk_records(&FrameInput::from_pane_input(*input), area)
}

/// Renders the screen as an SVG image, and writes it to the file `name`.
pub(super) fn export_screenshot<W>(
    files: &mut impl ExportFiles<W>,
    name: &str,
    input: &PaneInput<'_>,
    size: Size,
) -> Result<PathBuf, Refusal> {
    let help_rows = keymap::help();
    let bar_hints = keymap::bar(input, size.width);
    let svg = screenshot::render_to_svg(size, input.view.theme, |frame| {
        draw(input, &help_rows, &bar_hints, frame);
    });

    let screenshot = Screenshot {
        svg: &svg,
        becomes_png: false,
        pane_input: *input,
        size,
    };
    Ok(files.write_screenshot(name, &screenshot)?)
}
