//! Explanations of events: the rule, the values that decided, and the section of the paper.

pub(super) mod chain;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::text::{Pen, wrap};
use super::{pane, story};
use crate::draw::layout::Layout;
use crate::draw::theme::{Theme, glyph};
use crate::playground::StoryLine;
use crate::state::explanation::{Arrival, Because, Cause};
use crate::state::view::Scene;

/// Maximum width. Longer lines are hard to read.
const WIDTH: u16 = 92;

pub fn draw(scene: &Scene<'_>, theme: &Theme, line: usize, layout: &Layout, buffer: &mut Buffer) {
    let Some(line) = scene.story.get(line) else {
        return;
    };
    let lines = lines(line, theme, columns(*buffer.area()));
    draw_lines(scene, &lines, theme, layout, buffer);
}

/// Draws the explanation of a thing: the line of the story that caused its state, or why there is
/// none.
pub(super) fn draw_of(
    scene: &Scene<'_>,
    theme: &Theme,
    (because, arrival): (&Because, Option<&Arrival>),
    layout: &Layout,
    buffer: &mut Buffer,
) {
    let screen = *buffer.area();
    let styled = |text: &str, style: Style| {
        let wrapped = wrap(text, columns(screen));
        wrapped.into_iter().map(move |line| (line, style))
    };
    let mut rows: Vec<_> = styled(&because.thing, theme.accent).collect();
    match &because.cause {
        // The steps take the place of the values.
        Cause::Line(line) if arrival.is_some() => rows.extend(
            scene
                .story
                .get(*line)
                .iter()
                .flat_map(|line| styled(&line.long, theme.strong)),
        ),
        Cause::Line(line) => {
            let line = scene.story.get(*line);
            rows.extend(line.map_or_else(Vec::new, |line| lines(line, theme, columns(screen))));
        }
        Cause::Untold(sentence) => rows.extend(sentence.lines().flat_map(|line| styled(line, theme.base))),
    }
    for (line, decides) in arrival
        .iter()
        .flat_map(|arrival| arrival.lines(scene.story.names()))
    {
        rows.extend(styled(&line, if decides { theme.strong } else { theme.base }));
    }
    draw_lines(scene, &rows, theme, layout, buffer);
}

/// Returns the width of the text.
fn columns(screen: Rect) -> u16 {
    WIDTH.min(screen.width.saturating_sub(2)).saturating_sub(4)
}

/// Returns the top row of the box. The logs highlight what is explained, so the box is placed above
/// them if possible. It should also not cover the explained line of the story.
fn top(scene: &Scene<'_>, layout: &Layout, rows: u16, screen: Rect) -> u16 {
    let below_all = screen.height.saturating_sub(rows.saturating_add(1));
    let logs = layout.logs.filter(|logs| logs.y > rows);
    let Some(above_logs) = logs.map(|logs| logs.y - rows) else {
        return below_all;
    };
    let is_free = |y: &u16| match layout.story.and_then(|area| story::cursor_row(scene, area)) {
        Some(row) => row < *y || row >= y + rows,
        None => true,
    };
    let below_header = layout.header.bottom();
    [above_logs, below_header]
        .into_iter()
        .find(is_free)
        .unwrap_or(above_logs)
}

fn draw_lines(
    scene: &Scene<'_>,
    lines: &[(String, Style)],
    theme: &Theme,
    layout: &Layout,
    buffer: &mut Buffer,
) {
    let screen = *buffer.area();
    let columns = columns(screen) + 4;
    let rows = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2);
    let below = top(scene, layout, rows, screen);
    let area = pane::centered(screen, columns, rows.min(screen.height.saturating_sub(1)), below);
    let inner = pane::draw_box("Why?", "Esc closes", theme, area, buffer);
    for (row, (text, style)) in (0..inner.height).zip(lines) {
        Pen::new(buffer, inner, row).prose(text, *style, theme);
    }
}

fn lines(line: &StoryLine, theme: &Theme, columns: u16) -> Vec<(String, Style)> {
    let event = wrap(&format!("{} s  {}", line.at, line.long), columns);
    let event = event.into_iter().map(|text| (text, theme.strong));
    event.chain(details(line, theme, columns)).collect()
}

/// Returns the rule of an event, its values, and what would have changed it.
fn details(line: &StoryLine, theme: &Theme, columns: u16) -> Vec<(String, Style)> {
    let why = &line.why;
    let mut lines = Vec::new();
    let mut add = |text: &str, style: Style| {
        lines.extend(wrap(text, columns).into_iter().map(|line| (line, style)));
    };
    if !why.rule.is_empty() || !why.section.is_empty() {
        let gap = if why.section.is_empty() { "" } else { "  " };
        add(&format!("{}{gap}{}", why.rule, why.section), theme.accent);
    }
    for value in &why.values {
        add(&format!("{} {value}", glyph::DOT), theme.base);
    }
    if !why.otherwise.is_empty() {
        add(&why.otherwise, theme.faint);
    }
    lines
}
