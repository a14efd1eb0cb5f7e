//! The Story pane. The newest row is at the bottom, and each action of the user begins a paragraph.

use std::collections::VecDeque;
use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::text::{Pen, fit, longest, width, wrap};
use super::{Hit, pane, timeline};
use crate::describe::paragraphs::Rows;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::playground::Weight;
use crate::state::first_steps::PURPOSE;
use crate::state::view::{Pane, Scene};

/// Width from which a row has its time.
const TIME_FROM: u16 = 44;
/// Height from which empty rows separate the paragraphs.
const PARAGRAPHS_FROM: u16 = 12;

/// The places of a row's lines among the shown lines. It is empty between two paragraphs.
type Row = Range<usize>;

/// Returns the text for an empty story.
fn empty(scene: &Scene<'_>) -> &'static str {
    if !scene.story.is_empty() {
        "No event matches. Esc shows all"
    } else if scene.view.welcomes {
        PURPOSE
    } else if scene.snapshot.delivered == 0 {
        "Nothing has happened yet"
    } else {
        "Nothing has happened since the save"
    }
}

pub(super) fn draw(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let has_hint = !scene.story.is_empty() && scene.story.filter().is_none();
    let inner = pane::draw(
        "Story",
        if has_hint { "Enter: why?" } else { "" },
        theme,
        area,
        buffer,
    );
    if let Some(filter) = scene.story.filter() {
        let count = format!(
            " {} {} of {} ",
            glyph::DOT,
            scene.story.shown_len(),
            scene.story.len()
        );
        let text = fit(filter.text(), area.width.saturating_sub(17 + width(&count)));
        Pen::new(buffer, area, 0)
            .skip(8)
            .write(&format!("only {text}{count}"), theme.warn);
    }
    if scene.view.welcomes {
        let key = keymap::key_for("learn").unwrap_or_else(|| ":learn".to_owned());
        pane::foot(&format!("New to Raft? {key} teaches you"), theme, area, buffer);
    }
    if scene.story.shown_len() == 0 {
        for (row, line) in (0..).zip(wrap(empty(scene), inner.width.saturating_sub(2))) {
            Pen::new(buffer, inner, row).skip(1).write(&line, theme.faint);
        }
    }
    for (y, row) in (0..).zip(visible(scene, inner.height)) {
        draw_row(scene, row, theme, &mut Pen::new(buffer, inner, y));
    }
}

fn rows<'a>(scene: &Scene<'a>) -> Rows<'a> {
    Rows {
        story: scene.story,
        cursor: cursor(scene),
        passed: scene.journey.passed(scene.story.len()),
    }
}

/// Returns the highlighted line: the explained one, or else the last line up to now.
fn cursor(scene: &Scene<'_>) -> Option<usize> {
    let newest = scene.story.len().checked_sub(1)?;
    let explained = scene.view.explained().map(|line| line.min(newest));
    explained.or(scene.journey.here(scene.story.len()))
}

/// Returns the place of the last shown line up to this one.
fn place(scene: &Scene<'_>, line: usize) -> Option<usize> {
    scene.story.shown_before(line.saturating_add(1)).checked_sub(1)
}

/// Returns the longest text of the latest row that fits.
pub(super) fn latest(scene: &Scene<'_>, columns: u16) -> String {
    let (rows, here) = (rows(scene), cursor(scene).and_then(|line| place(scene, line)));
    longest(
        &here.map(|here| rows.texts(rows.around(here))).unwrap_or_default(),
        columns,
    )
}

/// Returns the row of the highlighted line on the screen, if it is visible.
pub(super) fn cursor_row(scene: &Scene<'_>, area: Rect) -> Option<u16> {
    let (inner, here) = (pane::inner(area), place(scene, cursor(scene)?)?);
    let row = visible(scene, inner.height)
        .iter()
        .position(|row| row.contains(&here))?;
    Some(inner.y + u16::try_from(row).ok()?)
}

/// Returns the visible rows.
fn visible(scene: &Scene<'_>, height: u16) -> VecDeque<Row> {
    let (rows, count, room) = (rows(scene), scene.story.shown_len(), usize::from(height));
    let Some(newest) = count.checked_sub(1).filter(|_| room > 0) else {
        return VecDeque::new();
    };
    let is_past = scene.journey.past.is_some() || scene.journey.cursor.is_some();
    // The line that must be visible, and the number of rows below it.
    let (line, below) = match (scene.view.explained(), scene.view.story_scroll) {
        (Some(line), _) => (Some(line), room / 2),
        (None, Some(line)) => (Some(line), 0),
        (None, None) if is_past => (cursor(scene).or(Some(0)), room / 3),
        (None, None) => (None, 0),
    };
    let anchor = line.map_or(newest, |line| place(scene, line).unwrap_or(0));
    let is_act = |place: usize| {
        scene
            .story
            .shown_at(place)
            .is_some_and(|line| scene.story[line].weight == Weight::Act)
    };
    let gap = |place: usize| {
        (height >= PARAGRAPHS_FROM && is_act(place) && !is_act(place - 1)).then_some(place..place)
    };
    let grow = |shown: &mut VecDeque<Row>, length: usize| {
        while let Some(end) = shown
            .back()
            .map(|row| row.end)
            .filter(|end| *end < count && shown.len() < length)
        {
            shown.extend(gap(end).into_iter().chain([rows.around(end)]));
        }
        shown.truncate(length);
    };
    let mut shown = VecDeque::from([rows.around(anchor)]);
    grow(&mut shown, 1 + below.min(room - 1));
    while let Some(start) = shown
        .front()
        .map(|row| row.start)
        .filter(|start| *start > 0 && shown.len() < room)
    {
        for row in gap(start)
            .into_iter()
            .chain([rows.around(start - 1)])
            .take(room - shown.len())
        {
            shown.push_front(row);
        }
    }
    if shown.back().is_some_and(Range::is_empty) {
        shown.pop_back();
    }
    grow(&mut shown, room);
    shown
}

fn draw_row(scene: &Scene<'_>, row: Row, theme: &Theme, pen: &mut Pen<'_>) {
    let Some(first) = scene.story.shown(row.clone()).next() else {
        return;
    };
    let (rows, line) = (rows(scene), &scene.story[first]);
    let is_here = rows
        .cursor
        .and_then(|line| place(scene, line))
        .is_some_and(|here| row.contains(&here));
    let style = match line.weight {
        Weight::Act if first < rows.passed => theme.accent.remove_modifier(Modifier::BOLD),
        _ if is_here => theme.strong,
        Weight::Turn if first < rows.passed => theme.strong,
        Weight::Act | Weight::Turn | Weight::Step | Weight::Routine => theme.faint,
    };
    if pen.left() >= TIME_FROM {
        let columns = scene.story.last().map_or(0, |newest| newest.at.to_string().len());
        pen.skip(1)
            .write(&format!("{:>columns$}", line.at), theme.faint)
            .skip(1);
    }
    match line.mark {
        _ if is_here => pen.put(glyph::HERE, theme.accent),
        Some(mark) if first >= rows.passed => pen.put(timeline::symbol(mark), theme.faint),
        Some(mark) => pen.put(timeline::symbol(mark), timeline::style(mark, theme)),
        None => pen.skip(1),
    };
    pen.skip(1);
    let text = longest(&rows.texts(row), pen.left());
    if style == theme.faint {
        pen.write(&text, style);
    } else {
        pen.prose(&text, style, theme);
    }
}

/// Returns the range of the visible lines, by index.
pub(super) fn in_view(scene: &Scene<'_>, area: Rect) -> Range<usize> {
    let rows = visible(scene, pane::inner(area).height);
    let first = rows.front().and_then(|row| scene.story.shown_at(row.start));
    let last = rows
        .back()
        .and_then(|row| scene.story.shown_at(row.end.checked_sub(1)?));
    first.unwrap_or(0)..last.unwrap_or(0) + 1
}

pub(super) fn hit(scene: &Scene<'_>, area: Rect, place: Position) -> Hit {
    let inner = pane::inner(area);
    let row = inner
        .contains(place)
        .then(|| visible(scene, inner.height).remove(usize::from(place.y - inner.y)));
    let line = row.flatten().and_then(|row| scene.story.shown(row).next());
    line.map_or(Hit::Pane(Pane::Story), Hit::Line)
}
