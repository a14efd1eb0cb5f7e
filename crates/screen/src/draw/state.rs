//! The pane with the state of a user's state machine. It marks what the last entry has changed. After a
//! mistake of the state machine, it shows the two states side by side instead.

mod rows;
mod table;

use raft_simulator::__private::{AppliedStateChange, StateComparisonSide};
use raft_simulator::playground::{Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};

use self::rows::ShownDiffSides;
use self::table::StateDiffTable;
use super::layout::take_top;
use super::text::{Pen, fit, width};
use super::{inspector, pane};
use crate::describe::values::pairs_of;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// The rows of the frame, and of the titles of two states.
const AROUND_SIDES: usize = 3;

fn table_of(sides: &[StateComparisonSide; 2], room: Size) -> StateDiffTable {
    let pairs = pairs_of(&sides[0].contents, &sides[1].contents);
    StateDiffTable::of(&pairs, &[ShownDiffSides::Old, ShownDiffSides::New], room)
}

/// Returns the height that shows both states whole.
pub(super) fn rows_of_sides(sides: &[StateComparisonSide; 2], columns: u16) -> u16 {
    let lines = table_of(sides, Size::new(columns.saturating_sub(2), u16::MAX)).len();
    u16::try_from(lines + AROUND_SIDES).unwrap_or(u16::MAX)
}

pub(super) fn draw(frame: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let input = &frame.pane_input;
    let selected = input
        .view
        .selected(input.snapshot)
        .and_then(|id| input.snapshot.node(id));
    let left_out = match (frame.sides(), selected) {
        (Some(sides), _) => draw_sides(sides, theme, area, buffer),
        (None, Some(node)) => draw_server(frame, node, theme, area, buffer),
        (None, None) => 0,
    };

    if left_out > 0 {
        let rows = if left_out == 1 { "more row" } else { "more rows" };
        pane::foot(&inspector::more(left_out, rows, input), theme, area, buffer);
    }
}

/// Returns the number of rows that are left out.
fn draw_sides(sides: &[StateComparisonSide; 2], theme: &Theme, area: Rect, buffer: &mut Buffer) -> usize {
    let hint = format!("{} they differ here", glyph::CONFLICT);
    let mut inner = pane::draw("The two states", &hint, theme, area, buffer);
    let titles = take_top(&mut inner, 1);

    let table = table_of(sides, inner.as_size());
    table.draw_titles(
        sides.iter().map(|side| side.title),
        theme,
        &mut Pen::new(buffer, titles, 0),
    );
    table.draw(&[inner], theme, buffer)
}

/// Returns the number of rows that are left out.
fn draw_server(
    frame: &FrameInput<'_>,
    node: &NodeView,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> usize {
    let name = format!("State of {}", frame.pane_input.story.names().of(node.id));
    let change = frame.machine.change_of(node);
    let hint = change.map(summary).unwrap_or_default();
    // The frame needs eight columns around both texts.
    let hint = fit(&hint, area.width.saturating_sub(width(&name) + 8));
    let inner = pane::draw(&name, &hint, theme, area, buffer);

    let before = change.map_or(&node.contents, |change| &change.before);
    let pairs = pairs_of(before, &node.contents);
    if pairs.is_empty() {
        let text = match node.condition {
            Condition::Down => "The server is down. After a restart, it builds its state again from its disk",
            Condition::Up | Condition::Frozen => "empty",
        };
        Pen::new(buffer, inner, 0).skip(1).write(text, theme.faint);
        return 0;
    }

    let table = StateDiffTable::of(&pairs, &[ShownDiffSides::Change], inner.as_size());
    table.draw(&table.columns(inner), theme, buffer)
}

fn summary(change: &AppliedStateChange) -> String {
    let AppliedStateChange { index, what, .. } = change;
    if change.before == change.after {
        format!("not changed by entry {index}: {what}")
    } else {
        format!("changed by entry {index}: {what}")
    }
}
