//! The answer to "Why?". It has its own place in the layout, because the picture is a part of the answer.

pub(super) mod sheet;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use self::sheet::{ExplanationLine, ExplanationTextRole, paragraph};
use super::text::{Pen, width};
use super::{pane, story};
use crate::describe::why::{CauseStep, RowExplanation};
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::view::PaneInput;

/// Maximum width of a text. Longer lines are hard to read.
const WIDTH: u16 = 100;
/// The word before the numbers of the steps.
const STEP: &str = " step ";
/// The width of each number. A chain has fewer than ten steps.
const NUMBER: u16 = 3;

/// The place of the open explanation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ExplanationPosition {
    /// The whole chain stands beneath its row, in this pane of the Story.
    Chain(Rect),
    /// One step of a chain takes the place of the headline. Its rule is in the Story's pane, or else below it.
    Step { headline: Rect, pane: Option<Rect> },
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

/// Returns the height that the longest step needs as a headline, so that the picture stays still.
pub(super) fn rows_of_step(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    has_pane: bool,
    columns: u16,
) -> u16 {
    let heights = (0..explanation.steps.len())
        .map(|place| headline(input, explanation, place, has_pane, columns).len());
    u16::try_from(heights.max().unwrap_or(1)).unwrap_or(u16::MAX)
}

fn headline(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    place: usize,
    has_pane: bool,
    columns: u16,
) -> Vec<ExplanationLine> {
    let step = &explanation.steps[place];
    let margin = format!(" {} of {}  ", place + 1, explanation.steps.len());
    let mut lines = paragraph(
        &margin,
        &sheet::sentence(step),
        ExplanationTextRole::Main,
        columns - 1,
    );

    if !has_pane {
        let indent = " ".repeat(margin.len());
        lines.extend(sheet::fitting(
            remarks(input, explanation, step, &indent, columns - 1),
            0,
        ));
    }
    lines
}

/// Returns the paragraphs that go with a step, the most important first.
fn remarks(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    step: &CauseStep,
    indent: &str,
    columns: u16,
) -> Vec<Vec<ExplanationLine>> {
    let mut paragraphs = sheet::details(&input.story[step.line], indent, columns);
    if step.line == explanation.last_line() {
        paragraphs.insert(0, sheet::verdict(explanation, indent, columns));
    }
    paragraphs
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
        (ExplanationPosition::Step { headline: area, pane }, Some(explanation)) => {
            let chosen = input
                .view
                .explained()
                .and_then(|line| explanation.place_of(line))
                .unwrap_or(0);
            draw_lines(
                &headline(input, explanation, chosen, pane.is_some(), area.width),
                theme,
                area,
                buffer,
            );
            if let Some(pane) = pane {
                draw_remarks(input, explanation, chosen, theme, pane, buffer);
            }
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

/// Draws the open row with the rule of one step. The numbers of all steps are on the lower edge.
fn draw_remarks(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    chosen: usize,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let inner = pane::draw("Story", "Esc: back", theme, area, buffer);
    let mut lines = title(explanation, inner.width);
    let remarks = remarks(input, explanation, &explanation.steps[chosen], " ", inner.width);
    lines.extend(sheet::fitting(
        remarks,
        usize::from(inner.height).saturating_sub(lines.len()),
    ));
    draw_lines(&lines, theme, inner, buffer);

    let mut pen = Pen::new(buffer, numbers(area), 0);
    pen.write(STEP, theme.faint);
    for place in 0..explanation.steps.len() {
        pen.write(
            &format!(" {} ", place + 1),
            if place == chosen { theme.chosen } else { theme.base },
        );
    }
}

fn numbers(pane: Rect) -> Rect {
    pane::edge(pane, pane.bottom().saturating_sub(1))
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
        ExplanationPosition::Step { pane, .. } => {
            let row = pane.map(numbers).filter(|row| row.contains(at))?;
            let number = (at.x - row.x).checked_sub(width(STEP))? / NUMBER;
            Some(explanation.steps.get(usize::from(number))?.line)
        }
        ExplanationPosition::Single(_) => None,
    }
}
