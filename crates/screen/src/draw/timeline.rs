//! The timeline: the whole run in one row, with marks for important events.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::Mark;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;

use super::Hit;
use super::text::Pen;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Width of the area before the line.
const START: u16 = 1;

pub fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let line = columns(area);
    let here = input
        .journey
        .past
        .map(|_| column(input.snapshot.now, end(input), line));
    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(START);
    for (place, mark) in marks(input, line).into_iter().enumerate() {
        match mark {
            _ if here == Some(place) => pen.put(glyph::FOLLOWER, theme.strong),
            Some(mark) => pen.put(symbol(mark), style(mark, theme)),
            None => pen.put('─', theme.faint),
        };
    }
    if here.is_none() {
        pen.put(glyph::FOLLOWER, theme.strong);
    }
}

/// Returns the width of the line.
fn columns(area: Rect) -> u16 {
    area.width.saturating_sub(START + 2)
}

/// Returns the end of the known run.
fn end(input: &PaneInput<'_>) -> VirtualTime {
    input.journey.past.map_or(input.snapshot.now, |past| past.end)
}

/// Returns the time at this position.
pub fn hit(input: &PaneInput<'_>, area: Rect, place: Position) -> Hit {
    let line = columns(area);
    let column = place.x.saturating_sub(area.x + START);
    if place.x < area.x + START || column > line {
        return Hit::Nothing;
    }
    let last = u128::from(line.saturating_sub(1).max(1));
    let nanos = u128::from(end(input).nanos()) * u128::from(column) / last;
    let nanos = u64::try_from(nanos).unwrap_or(u64::MAX).min(end(input).nanos());
    Hit::Time(VirtualTime::from_nanos(nanos))
}

/// Returns the most important mark for each column.
fn marks(input: &PaneInput<'_>, columns: u16) -> Vec<Option<Mark>> {
    let mut marks = vec![None; usize::from(columns)];
    let shown = input.story.shown(0..input.story.shown_len());
    for line in shown.map(|line| &input.story[line]) {
        let Some(mark) = line.mark else { continue };
        let Some(place) = marks.get_mut(column(line.at, end(input), columns)) else {
            continue;
        };
        if place.is_none_or(|other| rank(mark) >= rank(other)) {
            *place = Some(mark);
        }
    }
    marks
}

fn column(at: VirtualTime, now: VirtualTime, columns: u16) -> usize {
    let last = u128::from(columns.saturating_sub(1));
    let column = u128::from(at.nanos()) * last / u128::from(now.nanos().max(1));
    usize::try_from(column.min(last)).unwrap_or(usize::MAX)
}

const fn rank(mark: Mark) -> u8 {
    match mark {
        Mark::Violation => 5,
        Mark::Crash => 4,
        Mark::Cut => 3,
        Mark::Leader => 2,
        Mark::Election => 1,
        Mark::Commit => 0,
    }
}

/// Returns the symbol of a mark.
pub const fn symbol(mark: Mark) -> char {
    match mark {
        Mark::Election => glyph::CANDIDATE,
        Mark::Leader => glyph::LEADER,
        Mark::Commit => glyph::CHECK,
        Mark::Cut => '╎',
        Mark::Crash => glyph::DOWN,
        Mark::Violation => '!',
    }
}

/// Returns the style of a mark.
pub const fn style(mark: Mark, theme: &Theme) -> Style {
    match mark {
        Mark::Election => theme.warn,
        Mark::Leader => theme.strong,
        Mark::Commit => theme.good,
        Mark::Cut => theme.wall,
        Mark::Crash => theme.bad,
        Mark::Violation => theme.alarm,
    }
}
