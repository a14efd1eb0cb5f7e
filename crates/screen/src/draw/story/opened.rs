//! The Story while a row is open: its chain stands beneath it, and its neighbours get the room that is left.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::{LIFELINES_FROM, LifelineColumns, StoryPaneItem, draw_line, parts};
use crate::describe::signs::RowLifelineSigns;
use crate::describe::why::RowExplanation;
use crate::draw::text::Pen;
use crate::draw::theme::Theme;
use crate::draw::why::chain::ChainText;
use crate::draw::why::sheet::ExplanationLine;
use crate::draw::{pane, why};
use crate::state::view::PaneInput;

/// Height that the rows above leave to the open one. They are the same for each step, so nothing jumps.
const OPEN_ROWS: usize = 16;

/// A line of the pane.
enum ExpandedStoryLine {
    Row(usize),
    /// A line of the open row. The first one has its signs.
    Title(ExplanationLine, bool),
    Chain(ExplanationLine),
}

fn parts_of(input: &PaneInput<'_>, explanation: &RowExplanation, area: Rect) -> Vec<ExpandedStoryLine> {
    let (lifelines, list) = parts(input, area);
    let room = usize::from(list.height);
    let open = explanation.row;

    let mut shown: Vec<ExpandedStoryLine> = (open.saturating_sub(room.saturating_sub(OPEN_ROWS))..open)
        .map(ExpandedStoryLine::Row)
        .collect();
    let title = why::title(
        explanation,
        list.width - lifelines.as_ref().map_or(0, LifelineColumns::width),
    );
    shown.extend(
        title
            .into_iter()
            .enumerate()
            .map(|(place, line)| ExpandedStoryLine::Title(line, place == 0)),
    );

    let chain =
        ChainText::new(input, explanation, why::columns(area.width)).lines(room.saturating_sub(shown.len()));
    shown.extend(chain.into_iter().map(ExpandedStoryLine::Chain));

    let later = (open + 1..input.story.rows().all().len()).map(ExpandedStoryLine::Row);
    shown.into_iter().chain(later).take(room).collect()
}

/// Returns the height of a pane that shows the user's commands and the chosen step, whichever that is.
pub(in crate::draw) fn least_height(input: &PaneInput<'_>, explanation: &RowExplanation, width: u16) -> u16 {
    let title = why::title(explanation, width.saturating_sub(2)).len();
    let chain = ChainText::new(input, explanation, why::columns(width)).least_rows();
    let rows = u16::try_from(title + chain).unwrap_or(u16::MAX);

    // A high pane has a row for the numbers of the lifelines, and their columns can wrap the title.
    let for_lifelines = if rows + 2 > LIFELINES_FROM { 2 } else { 0 };
    rows + for_lifelines + 2
}

pub(in crate::draw) fn draw(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let chosen = ChainText::new(input, explanation, area.width).chosen();
    let position = format!("step {} of {}", chosen + 1, explanation.steps.len());
    let inner = pane::draw("Story", &position, theme, area, buffer);
    pane::foot("↑↓ step · Esc back", theme, area, buffer);

    let (lifelines, list) = parts(input, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }

    let history = input.story.history();
    let servers = history.lifelines(explanation.row, explanation.passed);
    for (y, expanded_story_line) in (0..).zip(parts_of(input, explanation, area)) {
        let pen = &mut Pen::new(buffer, list, y);
        match expanded_story_line {
            ExpandedStoryLine::Row(row) => {
                draw_line(
                    input,
                    &StoryPaneItem::Row(row),
                    false,
                    lifelines.as_ref(),
                    theme,
                    pen,
                );
            }
            ExpandedStoryLine::Title(line, is_first) => {
                if let Some(lifelines) = &lifelines {
                    let signs =
                        is_first.then(|| RowLifelineSigns::of(history, explanation.row, explanation.passed));
                    lifelines.draw(servers, &signs.unwrap_or_default(), None, theme, pen);
                }
                line.draw(theme, pen);
            }
            ExpandedStoryLine::Chain(line) => line.draw(theme, pen),
        }
    }
}

fn part_at(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    at: Position,
) -> Option<ExpandedStoryLine> {
    let (_, list) = parts(input, area);
    let y = list.contains(at).then(|| at.y - list.y)?;
    parts_of(input, explanation, area).into_iter().nth(y.into())
}

/// Returns the line of the step at a position.
pub(in crate::draw) fn step_at(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    at: Position,
) -> Option<usize> {
    match part_at(input, explanation, area, at)? {
        ExpandedStoryLine::Chain(line) => line.step,
        ExpandedStoryLine::Row(_) | ExpandedStoryLine::Title(..) => None,
    }
}

/// Returns the closed row at a position.
pub(in crate::draw) fn row_at(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    at: Position,
) -> Option<usize> {
    match part_at(input, explanation, area, at)? {
        ExpandedStoryLine::Row(row) => Some(row),
        ExpandedStoryLine::Chain(_) | ExpandedStoryLine::Title(..) => None,
    }
}
