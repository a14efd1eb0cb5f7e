//! The answer to "Why?". It has its own place in the layout, because the picture is a part of the answer.

pub(super) mod chain;
pub(super) mod sheet;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use self::sheet::{ExplanationLine, ExplanationTextRole, paragraph};
use super::text::Pen;
use super::{pane, story};
use crate::describe::why::RowExplanation;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::view::PaneInput;

/// Maximum width of a text. Longer lines are hard to read.
const WIDTH: u16 = 100;

/// The place of the open explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExplanationPosition {
    /// A chain stands beneath its row, in this pane of the Story.
    Chain(Rect),
    /// A single event or a thing has this pane.
    Single(Rect),
}

/// Returns the width of the text in a pane of this width.
pub(super) fn columns(pane: u16) -> u16 {
    pane.saturating_sub(3).min(WIDTH)
}

/// Returns the height of a pane for a single event or a thing.
pub(super) fn rows_of_single(frame: &FrameInput<'_>, pane: u16) -> u16 {
    u16::try_from(sheet::of_single(frame, columns(pane)).len() + 2).unwrap_or(u16::MAX)
}

pub(super) fn draw(
    frame: &FrameInput<'_>,
    position: ExplanationPosition,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let input = &frame.pane_input;
    match (position, frame.explanation) {
        (ExplanationPosition::Chain(area), Some(explanation)) => {
            story::opened::draw(input, explanation, theme, area, buffer);
        }
        (ExplanationPosition::Single(area), _) => {
            let inner = pane::draw("Why?", "Esc closes", theme, area, buffer);
            draw_lines(
                &sheet::of_single(frame, columns(area.width)),
                theme,
                inner,
                buffer,
            );
        }
        (_, None) => {}
    }
}

fn draw_lines(lines: &[ExplanationLine], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    for (row, line) in (0..area.height).zip(lines) {
        line.draw(theme, &mut Pen::new(buffer, area, row));
    }
}

/// Returns the words of an open row, on one line if a form of them fits.
pub(super) fn title(explanation: &RowExplanation, columns: u16) -> Vec<ExplanationLine> {
    let question = if explanation.is_command { "" } else { ". Why?" };
    let forms = explanation
        .titles
        .iter()
        .map(|title| format!("{}{question}", title.trim_end_matches('.')));
    forms
        .map(|form| paragraph(" ", &form, ExplanationTextRole::Main, columns))
        .min_by_key(Vec::len)
        .unwrap_or_default()
}

/// Returns the line of the step at a position.
pub(super) fn step_at(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    position: ExplanationPosition,
    at: Position,
) -> Option<usize> {
    match position {
        ExplanationPosition::Chain(area) => story::opened::step_at(input, explanation, area, at),
        ExplanationPosition::Single(_) => None,
    }
}
