//! The Story pane. Each row is an outcome, and the newest one is at the bottom. The row with the cursor
//! unfolds into its events.

mod lifelines;
pub(super) mod opened;
mod window;

use std::ops::Range;

use raft_simulator::__private::explain::Lifeline;
use raft_simulator::__private::story::{Outcome, Piece, Row, Sentence, Tone, of_event};
use raft_simulator::playground::{Mark, Weight};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

pub(super) use self::lifelines::Lifelines;
pub(super) use self::window::Item;
use self::window::{chosen_row, cursor, has_cursor, visible};
use super::layout::take_top;
use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::describe::signs::Signs;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::state::first_steps::PURPOSE;
use crate::state::view::{Pane, Scene};

/// Width of the sentences from which they leave room for their times.
const TIME_FROM: u16 = 46;
/// Height from which the Story can spare a row for the numbers of the servers.
const LIFELINES_FROM: u16 = 12;
/// The columns before the reason beneath a row.
const REASON_INDENT: u16 = 3;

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
        &theme.spelled(if has_hint { "Enter: why?" } else { "" }),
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
    if scene.view.welcomes && !scene.story.played().is_own() {
        let key = keymap::key_for("learn").unwrap_or_else(|| ":learn".to_owned());
        pane::foot(&format!("New to Raft? Press {key} to learn"), theme, area, buffer);
    }
    let summary = scene.story.chronicle().summary();
    if summary.is_some_and(|old| scene.journey.passed(scene.story.len()) <= old.lines().len()) {
        pane::foot("routine events are left out", theme, area, buffer);
    }
    if scene.story.shown_len() == 0 {
        for (row, line) in (0..).zip(wrap(empty(scene), inner.width.saturating_sub(2))) {
            Pen::new(buffer, inner, row).skip(1).write(&line, theme.faint);
        }
    }

    let (lifelines, list) = parts(scene, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }
    for (y, item) in (0..).zip(shown(scene, area)) {
        draw_item(
            scene,
            &item,
            lifelines.as_ref(),
            theme,
            &mut Pen::new(buffer, list, y),
        );
    }
}

/// Returns the lifelines if they are shown, and the area of the rows.
fn parts(scene: &Scene<'_>, area: Rect) -> (Option<Lifelines>, Rect) {
    let mut inner = pane::inner(area);
    let newest = scene
        .story
        .len()
        .checked_sub(1)
        .filter(|_| scene.story.filter().is_none());
    let are_known = newest.is_some_and(|line| !scene.story.meaning(line).lifelines.is_empty());

    let lifelines =
        Lifelines::of(scene.snapshot, inner).filter(|_| are_known && inner.height >= LIFELINES_FROM);
    take_top(&mut inner, lifelines.is_some().into());
    (lifelines, inner)
}

/// Returns the visible items of the pane.
fn shown(scene: &Scene<'_>, area: Rect) -> Vec<Item> {
    let (lifelines, list) = parts(scene, area);
    let indent = lifelines.as_ref().map_or(0, Lifelines::width) + REASON_INDENT;
    visible(scene, list.height, list.width.saturating_sub(indent + 1))
}

/// Returns the line of an item. For a row, that is its first line.
fn line_of(scene: &Scene<'_>, item: &Item) -> usize {
    match *item {
        Item::Row(row) | Item::Gap(row) | Item::Reason(row, _) => scene.story.rows().all()[row].first,
        Item::Event(line) | Item::Match(line) => line,
    }
}

/// Returns the servers as an item shows them.
fn servers_at<'a>(scene: &Scene<'a>, item: &Item, passed: usize) -> &'a [Lifeline] {
    let story = scene.story;
    match *item {
        Item::Row(row) | Item::Reason(row, _) => story.chronicle().lifelines(row, passed),
        Item::Gap(_) => &story.meaning(line_of(scene, item) - 1).lifelines,
        Item::Event(line) | Item::Match(line) => &story.meaning(line).lifelines,
    }
}

/// Draws a line of the pane.
pub(super) fn draw_item(
    scene: &Scene<'_>,
    item: &Item,
    lifelines: Option<&Lifelines>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    // The first line of a row is the first of its events, unless it is the only one.
    let index = line_of(scene, item);
    let is_alone = match *item {
        Item::Row(row) => scene.story.rows().all()[row].lines == [index],
        _ => true,
    };
    let is_here = match chosen_row(scene) {
        Some(chosen) => *item == Item::Row(chosen),
        None => is_alone && has_cursor(scene) && cursor(scene) == Some(index),
    };
    draw_line(scene, item, is_here, lifelines, theme, pen);
}

fn draw_line(
    scene: &Scene<'_>,
    item: &Item,
    is_here: bool,
    lifelines: Option<&Lifelines>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let story = scene.story;
    let passed = scene.journey.passed(story.len());
    let index = line_of(scene, item);
    let line = &story[index];
    let is_future = index >= passed;
    let row = match *item {
        Item::Row(row) => Some(&story.rows().all()[row]),
        Item::Event(_) | Item::Match(_) | Item::Gap(_) | Item::Reason(..) => None,
    };

    let (signs, forms) = match *item {
        Item::Row(row) => (
            Signs::of(story.chronicle(), row, passed),
            story.rows().all()[row].sentences(passed),
        ),
        Item::Event(_) | Item::Match(_) => {
            let forms = of_event(line, story.meaning(index));
            (Signs::of_event(line.node), forms)
        }
        Item::Gap(_) | Item::Reason(..) => (Signs::default(), Vec::new()),
    };
    if let Some(lifelines) = lifelines {
        let only = is_future.then_some(theme.faint);
        lifelines.draw(servers_at(scene, item, passed), &signs, only, theme, pen);
    }
    if let Item::Reason(_, text) = item {
        pen.skip(REASON_INDENT)
            .write(text, theme.base.add_modifier(Modifier::ITALIC));
    }
    if forms.is_empty() {
        return;
    }

    pen.skip(matches!(item, Item::Event(_)).into());
    pen.put(if is_here { glyph::HERE } else { ' ' }, theme.accent);

    let style = match (item, row.map_or(line.weight, Row::weight)) {
        _ if is_future => theme.faint,
        (Item::Event(_), _) if is_here => theme.strong,
        (Item::Event(_), _) => theme.faint,
        (_, Weight::Act) => theme.accent.remove_modifier(Modifier::BOLD),
        _ if row.is_some_and(
            |row| matches!(row.after(passed), Outcome::Violation(own) if own.is_side_effect),
        ) =>
        {
            theme.warn
        }
        _ if line.mark == Some(Mark::Violation) => theme.bad,
        (_, Weight::Turn) => theme.strong,
        (_, Weight::Step | Weight::Routine) => theme.base,
    };
    let time = if pen.left() >= TIME_FROM {
        format!(" {} ", row.map_or(line.at, |row| row.place(passed).0))
    } else {
        String::new()
    };
    let room = pen.left().saturating_sub(width(&time));
    write(&forms, room, style, is_future, theme, pen);
    pen.align_right(width(&time)).write(&time, theme.faint);
}

/// Writes the longest form that fits.
fn write(forms: &[Sentence], room: u16, style: Style, is_future: bool, theme: &Theme, pen: &mut Pen<'_>) {
    let columns = |pieces: &[Piece]| pieces.iter().map(|piece| width(&piece.text)).sum::<u16>();
    let Some(sentence) = forms.iter().find(|form| columns(form) <= room).or(forms.last()) else {
        return;
    };

    // If even the shortest form is too long, its beginning gives way to the result.
    let has_result = sentence.last().is_some_and(|last| last.tone != Tone::Plain);
    let mut surplus = if has_result {
        columns(sentence).saturating_sub(room)
    } else {
        0
    };
    for piece in sentence {
        let own = width(&piece.text);
        let cut = if piece.tone == Tone::Plain {
            surplus.min(own.saturating_sub(8))
        } else {
            0
        };
        surplus -= cut;
        let text = fit(&piece.text, own - cut);

        match piece.tone {
            _ if is_future => pen.write(&text, style),
            Tone::Plain if style == theme.faint => pen.write(&text, style),
            Tone::Plain => pen.prose(&text, style, theme),
            Tone::Good => pen.write(&text, theme.good),
            Tone::Waiting => pen.write(&text, theme.warn),
            Tone::Bad => pen.write(&text, theme.bad),
            Tone::Entry {
                term,
                is_committed: true,
            } => pen.write(&text, theme.committed(term)),
            Tone::Entry {
                term,
                is_committed: false,
            } => pen.write(&text, theme.term_tinted(term)),
        };
    }
}

/// Returns the range from the first line of the top row to that of the bottom row, by index.
pub(super) fn in_view(scene: &Scene<'_>, area: Rect) -> Range<usize> {
    let mut items = shown(scene, area);
    items.retain(|item| matches!(item, Item::Row(_) | Item::Match(_)));

    let line = |item: Option<&Item>| item.map_or(0, |item| line_of(scene, item));
    line(items.first())..line(items.last()) + 1
}

fn item_at(scene: &Scene<'_>, area: Rect, place: Position) -> Option<Item> {
    let (_, list) = parts(scene, area);
    let y = list.contains(place).then(|| place.y - list.y)?;
    shown(scene, area).into_iter().nth(y.into())
}

pub(super) fn row_at(scene: &Scene<'_>, area: Rect, place: Position) -> Option<usize> {
    match item_at(scene, area, place)? {
        Item::Row(row) | Item::Reason(row, _) => Some(row),
        Item::Event(_) | Item::Match(_) | Item::Gap(_) => None,
    }
}

pub(super) fn hit(scene: &Scene<'_>, area: Rect, place: Position) -> Hit {
    match item_at(scene, area, place) {
        Some(Item::Gap(_)) | None => Hit::Pane(Pane::Story),
        Some(item) => Hit::Line(line_of(scene, &item)),
    }
}
