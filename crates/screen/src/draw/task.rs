//! The goals and questions of a task, and which of them are done.

use raft_simulator::explain::phrases::format_count;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::pane;
use super::text::{Pen, wrap};
use crate::describe::command_prefix::CommandPrefix;
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::state::assignment::Assignment;
use crate::state::overlay::{ProgressRow, TaskProgress};
use crate::state::view::ThemeName;

/// Longer lines are hard to read.
const MAX_WIDTH: u16 = 92;
/// Rows that the story keeps below the pane.
const MIN_STORY_ROWS: u16 = 4;
/// Width of the `✓` or `✗` before a goal, with its space.
const MARK_WIDTH: u16 = 2;

/// A wrapped line of a goal or a question.
struct TaskLine {
    /// `✓` or `✗` in the first line of a goal, and a space in the others.
    mark: char,
    mark_style: Style,
    text: String,
    text_style: Style,
}

/// Draws the window with all goals and questions.
pub fn draw_window(progress: &TaskProgress, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let screen = *buffer.area();
    let width = MAX_WIDTH.min(screen.width.saturating_sub(2));
    let lines = wrap_goals_and_questions(&progress.rows, width, theme);

    // Centre the window, but keep it above the timeline: the toast there says what to do next.
    let rows_above_timeline = layout.timeline.y;
    let needed_height = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2);
    let height = needed_height.min(rows_above_timeline.saturating_sub(1));
    let centred_margin = screen.height.saturating_sub(height) / 2;
    let top_margin = centred_margin.min(rows_above_timeline.saturating_sub(height));
    let area = pane::center_horizontally(screen, width, height, top_margin);

    let inner = pane::draw_window(&progress.title, "Esc closes", theme, area, buffer);
    draw_lines(&lines, theme, inner, buffer);
}

/// Wraps goals and questions, each followed by its detail, for a box of this width.
fn wrap_goals_and_questions(rows: &[ProgressRow], box_width: u16, theme: &Theme) -> Vec<TaskLine> {
    let text_width = box_width.saturating_sub(4 + MARK_WIDTH);
    let unmarked_line = |text, text_style| TaskLine {
        mark: ' ',
        mark_style: theme.base,
        text,
        text_style,
    };

    let mut lines = Vec::new();
    for row in rows {
        for (index, text) in wrap(&row.text, text_width).into_iter().enumerate() {
            let mut line = unmarked_line(text, theme.base);
            if index == 0 {
                line.mark = if row.is_done { glyph::CHECK } else { glyph::DOWN };
                line.mark_style = if row.is_done { theme.good } else { theme.warn };
            }
            lines.push(line);
        }

        for detail in wrap(&row.detail, text_width) {
            if !detail.is_empty() {
                lines.push(unmarked_line(detail, theme.faint));
            }
        }
    }
    lines
}

fn draw_lines(lines: &[TaskLine], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    for (row, line) in (0..area.height).zip(lines) {
        Pen::new(buffer, area, row)
            .put(line.mark, line.mark_style)
            .skip(1)
            .prose(&line.text, line.text_style, theme);
    }
}

/// Returns the height of the pane above the story, or `None` if the story has no rows to spare.
pub(super) fn measure_pane_height(assignment: &Assignment, story_area: Rect) -> Option<u16> {
    // The frame alone takes two rows.
    let max_height = story_area.height.saturating_sub(MIN_STORY_ROWS);
    if max_height <= 2 {
        return None;
    }

    // Only the number of lines matters, so any theme will do.
    let largest_pane = Rect {
        height: max_height,
        ..story_area
    };
    let lines = choose_task_lines_that_fit_pane(assignment, largest_pane, &Theme::named(ThemeName::Mono));
    Some(u16::try_from(lines.len() + 2).unwrap_or(u16::MAX).min(max_height))
}

/// Returns as much as fits: the goals and the questions, only the goals, or the goals unwrapped.
fn choose_task_lines_that_fit_pane(assignment: &Assignment, area: Rect, theme: &Theme) -> Vec<TaskLine> {
    // The questions come after the goals.
    let all_rows = assignment.to_task_progress(CommandPrefix::Colon).rows;
    let goals = &all_rows[..all_rows.len() - assignment.questions.len()];

    for rows in [&all_rows[..], goals] {
        let lines = wrap_goals_and_questions(rows, area.width, theme);
        if lines.len() + 2 <= usize::from(area.height) {
            return lines;
        }
    }
    wrap_goals_and_questions(goals, u16::MAX, theme)
}

/// Draws the pane that is always visible during a task.
pub(super) fn draw_pane(assignment: &Assignment, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let student = assignment.student.as_deref().unwrap_or("no name yet");
    pane::draw_titled_frame(&format!("Task · {student}"), "", theme, area, buffer);

    let lines = choose_task_lines_that_fit_pane(assignment, area, theme);
    draw_lines(&lines, theme, pane::area_inside_box(area), buffer);

    pane::draw_footer(&format_hand_in_hint(assignment), theme, area, buffer);
}

/// Returns the key that grades the task, followed by e.g. `: 2 open questions, hand in`.
fn format_hand_in_hint(assignment: &Assignment) -> String {
    let key = keymap::key_for("grade").unwrap_or_else(|| ":grade".to_owned());
    let unanswered = assignment
        .questions
        .iter()
        .filter(|question| question.answer.is_empty());
    match unanswered.count() {
        0 => format!("{key}: hand in"),
        count => {
            let questions = format_count(count, "open question", "open questions");
            format!("{key}: {questions}, hand in")
        }
    }
}
