//! The timeline: the whole run in one row, with marks for important events.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::Mark;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use super::Hit;
use super::text::Pen;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Columns before the line.
const LEFT_MARGIN: u16 = 1;

/// Draws the timeline. A dot shows the current time: on the line in the past, or else after it.
pub fn draw(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let line_width = measure_line_width(area);
    let is_past = input.history_position.past.is_some();
    let current_column = time_to_column(input.cluster.now, run_end_time(input), line_width);

    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(LEFT_MARGIN);
    for (column, mark) in choose_top_priority_mark_per_column(input, line_width)
        .into_iter()
        .enumerate()
    {
        if is_past && column == current_column {
            pen.put(glyph::FOLLOWER, theme.strong);
        } else if let Some(mark) = mark {
            pen.put(mark_symbol(mark), mark_style(mark, theme));
        } else {
            pen.put('─', theme.faint);
        }
    }

    if !is_past {
        pen.put(glyph::FOLLOWER, theme.strong);
    }
}

/// Returns the width of the line. It leaves two columns on the right, for the dot and a margin.
fn measure_line_width(area: Rect) -> u16 {
    area.width.saturating_sub(LEFT_MARGIN + 2)
}

/// Returns the latest time that the run has reached.
fn run_end_time(input: &FrameInput<'_>) -> VirtualTime {
    input
        .history_position
        .past
        .map_or(input.cluster.now, |past| past.end)
}

/// Returns the time at `position`. The dot after the line counts as the end of the run.
pub fn hit_test(input: &FrameInput<'_>, area: Rect, position: Position) -> Hit {
    let line_width = measure_line_width(area);
    let Some(column) = position.x.checked_sub(area.x + LEFT_MARGIN) else {
        return Hit::Nothing;
    };
    if column > line_width {
        return Hit::Nothing;
    }

    let end_nanos = run_end_time(input).nanos();
    let last_column = line_width.saturating_sub(1).max(1);
    let nanos = u128::from(end_nanos) * u128::from(column) / u128::from(last_column);
    let nanos = u64::try_from(nanos).unwrap_or(u64::MAX).min(end_nanos);
    Hit::Time(VirtualTime::from_nanos(nanos))
}

/// Returns the most important mark for each column of the line.
fn choose_top_priority_mark_per_column(input: &FrameInput<'_>, line_width: u16) -> Vec<Option<Mark>> {
    let end_time = run_end_time(input);

    let mut marks = vec![None; usize::from(line_width)];
    for index in input
        .story
        .shown(0..input.story.shown_before(input.count_revealed_lines()))
    {
        let story_line = &input.story[index];
        let Some(mark) = story_line.mark else { continue };
        let column = time_to_column(story_line.at, end_time, line_width);
        let Some(column_mark) = marks.get_mut(column) else {
            continue;
        };

        if column_mark.is_none_or(|earlier| mark_priority(mark) >= mark_priority(earlier)) {
            *column_mark = Some(mark);
        }
    }
    marks
}

/// Scales a time between 0 and `end_time` to a column of the line.
fn time_to_column(time: VirtualTime, end_time: VirtualTime, line_width: u16) -> usize {
    let last_column = u128::from(line_width.saturating_sub(1));
    let column = u128::from(time.nanos()) * last_column / u128::from(end_time.nanos().max(1));
    usize::try_from(column.min(last_column)).unwrap_or(usize::MAX)
}

/// Returns the priority of a mark. The highest one wins if several marks share a column.
const fn mark_priority(mark: Mark) -> u8 {
    match mark {
        Mark::Violation => 5,
        Mark::Crash => 4,
        Mark::Cut => 3,
        Mark::Leader => 2,
        Mark::Election => 1,
        Mark::Commit => 0,
    }
}

pub const fn mark_symbol(mark: Mark) -> char {
    match mark {
        Mark::Election => glyph::CANDIDATE,
        Mark::Leader => glyph::LEADER,
        Mark::Commit => glyph::CHECK,
        Mark::Cut => '╎',
        Mark::Crash => glyph::DOWN,
        Mark::Violation => '!',
    }
}

pub const fn mark_style(mark: Mark, theme: &Theme) -> Style {
    match mark {
        Mark::Election => theme.warn,
        Mark::Leader => theme.strong,
        Mark::Commit => theme.good,
        Mark::Cut => theme.wall,
        Mark::Crash => theme.bad,
        Mark::Violation => theme.alarm,
    }
}
