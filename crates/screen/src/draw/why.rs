//! The answer to "Why?". It has a pane in the layout instead of covering other panes, because the
//! picture of the cluster is a part of the answer.

pub(super) mod chain;
pub(super) mod sheet;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use self::sheet::{ExplanationLine, ExplanationTextRole, wrap_paragraph};
use super::text::Pen;
use super::{pane, story};
use crate::describe::why::RowExplanation;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;

/// Maximum width of a text. Longer lines are hard to read.
const MAX_TEXT_WIDTH: u16 = 100;
/// The rows of a pane's upper and lower border.
const FRAME_HEIGHT: usize = 2;

/// The pane that shows the open explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExplanationPosition {
    /// A chain of causes is shown beneath its row, in this Story pane.
    Chain(Rect),
    /// This pane explains a single event, or an object in the picture.
    Single(Rect),
}

/// Returns the width to which an explanation is wrapped. `pane_width` includes the frame.
pub(super) fn text_width_in_pane(pane_width: u16) -> u16 {
    pane_width.saturating_sub(3).min(MAX_TEXT_WIDTH)
}

/// Returns the height of a pane that explains a single event or object, including its frame.
pub(super) fn single_explanation_height(frame: &FrameInput<'_>, pane_width: u16) -> u16 {
    let lines = sheet::lay_out_single_explanation(frame, text_width_in_pane(pane_width));
    u16::try_from(lines.len() + FRAME_HEIGHT).unwrap_or(u16::MAX)
}

/// Draws the open explanation in the pane that the layout has chosen for it.
pub(super) fn draw(
    frame: &FrameInput<'_>,
    position: ExplanationPosition,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    match position {
        ExplanationPosition::Chain(area) => {
            if let Some(explanation) = frame.view.chain_of_causes() {
                story::opened::draw(frame, explanation, theme, area, buffer);
            }
        }
        ExplanationPosition::Single(area) => {
            let inner = pane::draw_titled_frame("Why?", "Esc closes", theme, area, buffer);
            let lines = sheet::lay_out_single_explanation(frame, text_width_in_pane(area.width));
            for (row, line) in (0..inner.height).zip(&lines) {
                line.draw(theme, &mut Pen::new(buffer, inner, row));
            }
        }
    }
}

/// Lays out the title of an explained row, in the longest wording that needs the fewest lines.
pub(super) fn lay_out_title(explanation: &RowExplanation, columns: u16) -> Vec<ExplanationLine> {
    // A command has no cause to ask for.
    let suffix = if explanation.is_command { "" } else { ". Why?" };
    let layouts = explanation.titles.iter().map(|title| {
        let text = format!("{}{suffix}", title.trim_end_matches('.'));
        wrap_paragraph(" ", &text, ExplanationTextRole::Main, columns)
    });

    // The titles are ordered from longest to shortest, and `min_by_key` returns the first minimum.
    layouts.min_by_key(Vec::len).unwrap_or_default()
}

/// Returns the index of the Story line whose step is drawn at `point`. Only a chain has steps.
pub(super) fn step_line_at_position(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    position: ExplanationPosition,
    point: Position,
) -> Option<usize> {
    match position {
        ExplanationPosition::Chain(area) => {
            story::opened::step_line_at_position(input, explanation, area, point)
        }
        ExplanationPosition::Single(_) => None,
    }
}
