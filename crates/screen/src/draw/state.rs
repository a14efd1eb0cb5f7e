//! The pane with the state of a user's state machine. It marks what the last entry has changed.
//! After a mistake of the state machine, it shows the two differing states side by side instead.

mod rows;
mod table;

use raft_simulator::explain::phrases::choose_form;
use raft_simulator::playground::{AppliedStateChange, Condition, NodeView, StateComparisonSide};
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};

use self::rows::ShownDiffSides;
use self::table::StateDiffTable;
use super::layout::take_top;
use super::text::{Pen, fit, width};
use super::{inspector, pane};
use crate::describe::values::diff_states;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// The rows that a comparison needs for the pane's frame and for the titles of the two states.
const FRAME_AND_TITLE_HEIGHT: usize = 3;
/// The columns that the frame's top edge needs around the pane's title and hint.
const TITLE_AND_HINT_PADDING: u16 = 8;

/// Builds the table that shows two states side by side.
fn build_comparison_table(sides: &[StateComparisonSide; 2], max_size: Size) -> StateDiffTable {
    let diffs = diff_states(&sides[0].contents, &sides[1].contents);
    StateDiffTable::new(&diffs, &[ShownDiffSides::Old, ShownDiffSides::New], max_size)
}

/// Returns the height that the pane needs to show both states completely.
pub(super) fn comparison_pane_height(sides: &[StateComparisonSide; 2], pane_width: u16) -> u16 {
    let inner_width = pane_width.saturating_sub(2);
    let table = build_comparison_table(sides, Size::new(inner_width, u16::MAX));
    u16::try_from(table.line_count() + FRAME_AND_TITLE_HEIGHT).unwrap_or(u16::MAX)
}

/// Draws the two states that show a mistake, or else the state of the selected server.
pub(super) fn draw_state_pane(frame: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let selected_id = frame.view.selected(frame.cluster);

    let hidden_row_count = if let Some(sides) = frame.diverging_machine_states() {
        draw_state_comparison(sides, theme, area, buffer)
    } else if let Some(node) = selected_id.and_then(|id| frame.cluster.node(id)) {
        draw_server_state(frame, node, theme, area, buffer)
    } else {
        return;
    };

    if hidden_row_count > 0 {
        let noun = choose_form(hidden_row_count, "more row", "more rows");
        pane::draw_footer(
            &inspector::format_overflow_footer(hidden_row_count, noun, frame),
            theme,
            area,
            buffer,
        );
    }
}

/// Draws the pane with two states side by side. Returns the number of rows that didn't fit.
fn draw_state_comparison(
    sides: &[StateComparisonSide; 2],
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> usize {
    let hint = format!("{} they differ here", glyph::CONFLICT);
    let mut inner = pane::draw_titled_frame("The two states", &hint, theme, area, buffer);
    let title_row = take_top(&mut inner, 1);

    let table = build_comparison_table(sides, inner.as_size());
    let titles = sides.iter().map(|side| side.title);
    table.draw_titles(titles, theme, &mut Pen::new(buffer, title_row, 0));
    table.draw_lines(&[inner], theme, buffer)
}

/// Draws the pane with one server's state, and marks what the last applied entry has changed.
/// Returns the number of rows that didn't fit.
fn draw_server_state(
    frame: &FrameInput<'_>,
    node: &NodeView,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> usize {
    let title = format!("State of {}", frame.story.names().of(node.id));
    let change = frame.machine_facts.last_change_of(node);
    let hint = change.map(format_change_summary).unwrap_or_default();
    let hint_room = area.width.saturating_sub(width(&title) + TITLE_AND_HINT_PADDING);
    let inner = pane::draw_titled_frame(&title, &fit(&hint, hint_room), theme, area, buffer);

    // Without a change, compare the state with itself, so that nothing is marked.
    let previous_contents = change.map_or(&node.contents, |change| &change.before);
    let diffs = diff_states(previous_contents, &node.contents);
    if diffs.is_empty() {
        let text = match node.condition {
            Condition::Down => "The server is down. After a restart, it builds its state again from its disk",
            Condition::Up | Condition::Frozen => "empty",
        };
        Pen::new(buffer, inner, 0).skip(1).write(text, theme.faint);
        return 0;
    }

    let table = StateDiffTable::new(&diffs, &[ShownDiffSides::Change], inner.as_size());
    table.draw_lines(&table.split_area_into_columns(inner), theme, buffer)
}

/// Returns `changed by entry 7: ` or `not changed by entry 7: `, followed by that entry's
/// description.
fn format_change_summary(change: &AppliedStateChange) -> String {
    let AppliedStateChange {
        index,
        what: description,
        ..
    } = change;
    if change.before == change.after {
        format!("not changed by entry {index}: {description}")
    } else {
        format!("changed by entry {index}: {description}")
    }
}
