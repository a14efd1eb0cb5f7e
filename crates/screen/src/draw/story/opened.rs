//! The Story while a row is open. The row's chain of causes is shown beneath it, and the
//! neighbouring rows get the space that is left.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::{
    LifelineColumns, MIN_HEIGHT_FOR_LIFELINES, StoryPaneItem, draw_item_with_cursor_state,
    lay_out_lifelines_and_list,
};
use crate::describe::signs::RowLifelineSigns;
use crate::describe::why::RowExplanation;
use crate::draw::text::Pen;
use crate::draw::theme::Theme;
use crate::draw::why::chain::ChainLayout;
use crate::draw::why::sheet::ExplanationLine;
use crate::draw::{pane, why};
use crate::state::frame::FrameInput;

/// Height that the earlier rows leave to the open row and a short chain. It is the same for each
/// selected step, so that nothing jumps.
const RESERVED_HEIGHT: usize = 16;
/// Number of steps that fit into [`RESERVED_HEIGHT`]. Each further step gets two more rows.
const SHORT_CHAIN_STEPS: usize = 4;
/// The width or the height of two opposite borders of a pane.
const FRAME_SIZE: u16 = 2;

/// One screen line of the pane.
enum ExpandedStoryLine {
    /// A row other than the open one, by index.
    ClosedRow(usize),
    /// A line of the open row's title. Only the first one has signs on the lifelines.
    Title {
        line: ExplanationLine,
        is_first: bool,
    },
    Chain(ExplanationLine),
}

/// Returns the pane's lines from top to bottom: earlier rows, the open row's title, its chain of
/// causes, and later rows.
fn lay_out_pane_lines(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
) -> Vec<ExpandedStoryLine> {
    let (lifelines, list_area) = lay_out_lifelines_and_list(input, area);
    let height = usize::from(list_area.height);
    let open_row = explanation.row;

    let further_steps = explanation.steps.len().saturating_sub(SHORT_CHAIN_STEPS);
    let max_earlier_rows = height.saturating_sub(RESERVED_HEIGHT + 2 * further_steps);
    let earlier_rows = open_row.saturating_sub(max_earlier_rows)..open_row;
    let mut lines: Vec<ExpandedStoryLine> = earlier_rows.map(ExpandedStoryLine::ClosedRow).collect();

    let title_width = list_area.width - lifelines.as_ref().map_or(0, LifelineColumns::width);
    for (index, line) in why::lay_out_title(explanation, title_width)
        .into_iter()
        .enumerate()
    {
        let is_first = index == 0;
        lines.push(ExpandedStoryLine::Title { line, is_first });
    }

    let chain = ChainLayout::new(input, explanation, why::text_width_in_pane(area.width));
    let chain_lines = chain.fit_into_rows(height.saturating_sub(lines.len()));
    lines.extend(chain_lines.into_iter().map(ExpandedStoryLine::Chain));

    let later_rows = open_row + 1..input.story.rows().all().len();
    lines.extend(
        later_rows
            .take(height.saturating_sub(lines.len()))
            .map(ExpandedStoryLine::ClosedRow),
    );
    lines.truncate(height);
    lines
}

/// Returns the height that a pane needs for the user's commands and the selected step, whichever
/// step that is. The height includes the frame.
pub(in crate::draw) fn min_pane_height_for_explanation(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    pane_width: u16,
) -> u16 {
    let title_rows = why::lay_out_title(explanation, pane_width.saturating_sub(FRAME_SIZE)).len();
    let chain_rows = ChainLayout::new(input, explanation, why::text_width_in_pane(pane_width)).min_height();
    let text_rows = u16::try_from(title_rows + chain_rows).unwrap_or(u16::MAX);
    let height = text_rows + FRAME_SIZE;

    // A tall pane has lifelines. Their numbers take a row, and their columns can wrap the title.
    let rows_for_lifelines = if height > MIN_HEIGHT_FOR_LIFELINES { 2 } else { 0 };
    height + rows_for_lifelines
}

/// Draws the Story pane with the explained row open.
pub(in crate::draw) fn draw(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let selected_step = ChainLayout::new(input, explanation, area.width).selected_step();
    let step_counter = format!("step {} of {}", selected_step + 1, explanation.steps.len());
    let inner = pane::draw_titled_frame("Story", &step_counter, theme, area, buffer);
    pane::draw_footer("↑↓ step · Esc back", theme, area, buffer);

    let (lifelines, list_area) = lay_out_lifelines_and_list(input, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_server_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }

    let history = input.story.history();
    let server_states = history.lifelines_beside_row(explanation.row, explanation.passed_lines);
    for (y, pane_line) in (0..).zip(lay_out_pane_lines(input, explanation, area)) {
        let pen = &mut Pen::new(buffer, list_area, y);
        match pane_line {
            ExpandedStoryLine::ClosedRow(row) => {
                let item = StoryPaneItem::Row(row);
                let has_cursor = false;
                draw_item_with_cursor_state(input, &item, has_cursor, lifelines.as_ref(), theme, pen);
            }
            ExpandedStoryLine::Title { line, is_first } => {
                if let Some(lifelines) = &lifelines {
                    let signs = if is_first {
                        RowLifelineSigns::for_row(history, explanation.row, explanation.passed_lines)
                    } else {
                        RowLifelineSigns::default()
                    };
                    lifelines.draw_row(server_states, &signs, None, theme, pen);
                }
                line.draw(theme, pen);
            }
            ExpandedStoryLine::Chain(line) => line.draw(theme, pen),
        }
    }
}

/// Returns the pane's line that is drawn at a position on the screen.
fn pane_line_at_position(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    position: Position,
) -> Option<ExpandedStoryLine> {
    let (_, list_area) = lay_out_lifelines_and_list(input, area);
    if !list_area.contains(position) {
        return None;
    }

    let index = usize::from(position.y - list_area.y);
    lay_out_pane_lines(input, explanation, area)
        .into_iter()
        .nth(index)
}

/// Returns the index of the Story line whose step is drawn at a position on the screen.
pub(in crate::draw) fn step_line_at_position(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    position: Position,
) -> Option<usize> {
    match pane_line_at_position(input, explanation, area, position)? {
        ExpandedStoryLine::Chain(line) => line.click_target,
        ExpandedStoryLine::ClosedRow(_) | ExpandedStoryLine::Title { .. } => None,
    }
}

/// Returns the index of the closed row that is drawn at a position on the screen.
pub(in crate::draw) fn closed_row_at_position(
    input: &FrameInput<'_>,
    explanation: &RowExplanation,
    area: Rect,
    position: Position,
) -> Option<usize> {
    match pane_line_at_position(input, explanation, area, position)? {
        ExpandedStoryLine::ClosedRow(row) => Some(row),
        ExpandedStoryLine::Chain(_) | ExpandedStoryLine::Title { .. } => None,
    }
}
