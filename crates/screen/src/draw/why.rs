//! Explanations of events: the rule, the values that decided, and the section of the paper.

pub(super) mod chain;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::pane;
use super::text::{Pen, wrap};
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
    let lines = lines(line, theme, columns(layout, *buffer.area()));
    draw_lines(&lines, theme, layout, buffer);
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
        let wrapped = wrap(text, columns(layout, screen));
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
            rows.extend(line.map_or_else(Vec::new, |line| lines(line, theme, columns(layout, screen))));
        }
        Cause::Untold(sentence) => rows.extend(sentence.lines().flat_map(|line| styled(line, theme.base))),
    }
    for (line, decides) in arrival
        .iter()
        .flat_map(|arrival| arrival.lines(scene.story.names()))
    {
        rows.extend(styled(&line, if decides { theme.strong } else { theme.base }));
    }
    draw_lines(&rows, theme, layout, buffer);
}

/// Returns the pane of the cluster, if a window fits in its place. Then the Story and the logs, which mark
/// what is explained, stay whole.
fn beside_story(layout: &Layout) -> Option<Rect> {
    const NARROWEST: u16 = 60;

    let is_beside = |cluster: &Rect| layout.story.is_some_and(|story| story.x >= cluster.right());
    layout
        .cluster
        .filter(|cluster| cluster.width >= NARROWEST && is_beside(cluster))
}

/// Returns the width of the text.
fn columns(layout: &Layout, screen: Rect) -> u16 {
    let room = beside_story(layout).map_or(screen.width.saturating_sub(2), |cluster| cluster.width);
    WIDTH.min(room).saturating_sub(4)
}

/// Returns the area of a window with this number of rows, including its frame.
fn area_of(rows: u16, layout: &Layout, screen: Rect) -> Rect {
    let height = rows.min(screen.height.saturating_sub(2));
    if let Some(cluster) = beside_story(layout).filter(|cluster| height <= cluster.height) {
        return cluster;
    }

    // The logs mark what is explained, so they stay free if possible.
    let top = match layout.logs.filter(|logs| logs.y > height) {
        Some(logs) => logs.y - height,
        None => layout.header.bottom(),
    };
    pane::centered(screen, columns(layout, screen) + 4, height, top)
}

/// Draws an empty window, and returns the area inside.
fn draw_window(title: &str, theme: &Theme, area: Rect, layout: &Layout, buffer: &mut Buffer) -> Rect {
    if beside_story(layout) != Some(area) {
        pane::blank(theme, pane::whole_rows(area, buffer), buffer);
    }
    pane::draw_box(title, "Esc closes", theme, area, buffer)
}

fn draw_lines(lines: &[(String, Style)], theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let rows = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2);
    let area = area_of(rows, layout, *buffer.area());
    let inner = draw_window("Why?", theme, area, layout, buffer);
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
