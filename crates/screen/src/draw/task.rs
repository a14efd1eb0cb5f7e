//! The goals and questions of a task, and which of them are done.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::pane;
use super::text::{Pen, wrap};
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::state::assignment::Assignment;
use crate::state::overlay::{ProgressRow, TaskProgress};
use crate::state::view::ThemeName;

/// Maximum width. Longer lines are hard to read.
const WIDTH: u16 = 92;
/// Rows that the story keeps below the pane.
const STORY_ROWS: u16 = 4;
/// Width of the sign before a row.
const SIGN: u16 = 2;

pub fn draw(progress: &TaskProgress, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let screen = *buffer.area();
    let columns = WIDTH.min(screen.width.saturating_sub(2));
    let lines = lines(&progress.rows, columns, theme);
    let rows = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2);
    // The message in the last rows says what to do next.
    let height = rows.min(layout.timeline.y.saturating_sub(1));
    let below = screen.height.saturating_sub(height) / 2;
    let area: Rect = pane::centered(
        screen,
        columns,
        height,
        below.min(layout.timeline.y - height.min(layout.timeline.y)),
    );
    let inner = pane::draw_window(&progress.title, "Esc closes", theme, area, buffer);
    draw_lines(&lines, theme, inner, buffer);
}

/// A line with its sign.
type TaskProgressLine = ((String, Style), (char, Style));

/// Wraps the rows for a box of this width.
fn lines(rows: &[ProgressRow], columns: u16, theme: &Theme) -> Vec<TaskProgressLine> {
    let room = columns.saturating_sub(4 + SIGN);
    let mut lines = Vec::new();
    for row in rows {
        let sign = if row.is_done {
            (glyph::CHECK, theme.good)
        } else {
            (glyph::DOWN, theme.warn)
        };
        let text = wrap(&row.text, room).into_iter().map(|line| (line, theme.base));
        let detail = wrap(&row.detail, room)
            .into_iter()
            .map(|line| (line, theme.faint));
        let detail = detail.filter(|(line, _)| !line.is_empty());
        let signs = std::iter::once(sign).chain(std::iter::repeat((' ', theme.base)));
        lines.extend(text.chain(detail).zip(signs));
    }
    lines
}

fn draw_lines(lines: &[TaskProgressLine], theme: &Theme, inner: Rect, buffer: &mut Buffer) {
    for (row, ((text, style), (sign, sign_style))) in (0..inner.height).zip(lines) {
        Pen::new(buffer, inner, row)
            .put(*sign, *sign_style)
            .skip(1)
            .prose(text, *style, theme);
    }
}

/// Returns the height of the pane above the story. `None` if the story has no rows to spare.
pub(super) fn pane_rows(assignment: &Assignment, story: Rect) -> Option<u16> {
    let room = story.height.saturating_sub(STORY_ROWS);
    let lines = pane_lines(
        assignment,
        Rect {
            height: room,
            ..story
        },
        &Theme::named(ThemeName::Mono),
    );
    (room > 2).then(|| u16::try_from(lines.len() + 2).unwrap_or(u16::MAX).min(room))
}

/// Returns as much as fits: all rows, the goals, or one line for each goal.
fn pane_lines(assignment: &Assignment, area: Rect, theme: &Theme) -> Vec<TaskProgressLine> {
    let rows = assignment.progress().rows;
    let goals = &rows[..rows.len() - assignment.questions.len()];
    let fits = |lines: &Vec<TaskProgressLine>| lines.len() + 2 <= usize::from(area.height);
    let wrapped = [&rows[..], goals].map(|rows| lines(rows, area.width, theme));
    wrapped
        .into_iter()
        .find(fits)
        .unwrap_or_else(|| lines(goals, u16::MAX, theme))
}

/// Draws the pane that is always visible during a task.
pub(super) fn draw_pane(assignment: &Assignment, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let name = assignment.student.as_deref().unwrap_or("no name yet");
    pane::draw(&format!("Task · {name}"), "", theme, area, buffer);
    draw_lines(
        &pane_lines(assignment, area, theme),
        theme,
        pane::box_inner(area),
        buffer,
    );
    let key = keymap::key_for("grade").unwrap_or_else(|| ":grade".to_owned());
    let foot = match assignment
        .questions
        .iter()
        .filter(|asked| asked.answer.is_empty())
        .count()
    {
        0 => format!("{key}: hand in"),
        1 => format!("{key}: 1 open question, hand in"),
        open => format!("{key}: {open} open questions, hand in"),
    };
    pane::foot(&foot, theme, area, buffer);
}
