//! The Story pane. Each row is an outcome, and the newest one is at the bottom. The row with the cursor
//! unfolds into its events.

mod lifelines;
pub(super) mod opened;
mod window;

use std::ops::Range;

use raft_simulator::__private::explain::LifelineServerState;
use raft_simulator::__private::story::{
    RowContent, SentencePart, SentenceTone, StoryRow, StyledSentence, of_event,
};
use raft_simulator::playground::{Mark, Weight};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

pub(super) use self::lifelines::LifelineColumns;
pub(super) use self::window::StoryPaneItem;
use self::window::{chosen_row, cursor, has_cursor, visible};
use super::layout::take_top;
use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::describe::signs::RowLifelineSigns;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::state::first_steps::PURPOSE;
use crate::state::view::{Pane, PaneInput};

/// Width of the sentences from which they leave room for their times.
const TIME_FROM: u16 = 46;
/// Height from which the Story can spare a row for the numbers of the servers.
const LIFELINES_FROM: u16 = 12;
/// The columns before the reason beneath a row.
const REASON_INDENT: u16 = 3;

/// Returns the text for an empty story.
fn empty(input: &PaneInput<'_>) -> &'static str {
    if !input.story.is_empty() {
        "No event matches. Esc shows all"
    } else if input.view.welcomes {
        PURPOSE
    } else if input.snapshot.delivered == 0 {
        "Nothing has happened yet"
    } else {
        "Nothing has happened since the save"
    }
}

pub(super) fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let has_hint = !input.story.is_empty() && input.story.filter().is_none();
    let inner = pane::draw(
        "Story",
        &theme.spelled(if has_hint { "Enter: why?" } else { "" }),
        theme,
        area,
        buffer,
    );
    if let Some(filter) = input.story.filter() {
        let count = format!(
            " {} {} of {} ",
            glyph::DOT,
            input.story.shown_len(),
            input.story.len()
        );
        let text = fit(filter.text(), area.width.saturating_sub(17 + width(&count)));
        Pen::new(buffer, area, 0)
            .skip(8)
            .write(&format!("only {text}{count}"), theme.warn);
    }
    if input.view.welcomes && !input.story.machine_vtable().is_custom_machine() {
        let key = keymap::key_for("learn").unwrap_or_else(|| ":learn".to_owned());
        pane::foot(&format!("New to Raft? Press {key} to learn"), theme, area, buffer);
    }
    let summary = input.story.history().summary();
    if summary.is_some_and(|old| input.journey.passed(input.story.len()) <= old.lines().len()) {
        pane::foot("routine events are left out", theme, area, buffer);
    }
    if input.story.shown_len() == 0 {
        for (row, line) in (0..).zip(wrap(empty(input), inner.width.saturating_sub(2))) {
            Pen::new(buffer, inner, row).skip(1).write(&line, theme.faint);
        }
    }

    let (lifelines, list) = parts(input, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }
    for (y, item) in (0..).zip(shown(input, area)) {
        draw_item(
            input,
            &item,
            lifelines.as_ref(),
            theme,
            &mut Pen::new(buffer, list, y),
        );
    }
}

/// Returns the lifelines if they are shown, and the area of the rows.
fn parts(input: &PaneInput<'_>, area: Rect) -> (Option<LifelineColumns>, Rect) {
    let mut inner = pane::inner(area);
    let newest = input
        .story
        .len()
        .checked_sub(1)
        .filter(|_| input.story.filter().is_none());
    let are_known = newest.is_some_and(|line| !input.story.meaning(line).lifelines.is_empty());

    let lifelines =
        LifelineColumns::of(input.snapshot, inner).filter(|_| are_known && inner.height >= LIFELINES_FROM);
    take_top(&mut inner, lifelines.is_some().into());
    (lifelines, inner)
}

/// Returns the visible items of the pane.
fn shown(input: &PaneInput<'_>, area: Rect) -> Vec<StoryPaneItem> {
    let (lifelines, list) = parts(input, area);
    let indent = lifelines.as_ref().map_or(0, LifelineColumns::width) + REASON_INDENT;
    visible(input, list.height, list.width.saturating_sub(indent + 1))
}

/// Returns the line of an item. For a row, that is its first line.
fn line_of(input: &PaneInput<'_>, item: &StoryPaneItem) -> usize {
    match *item {
        StoryPaneItem::Row(row) | StoryPaneItem::Gap(row) | StoryPaneItem::Reason(row, _) => {
            input.story.rows().all()[row].first
        }
        StoryPaneItem::Event(line) | StoryPaneItem::Match(line) => line,
    }
}

/// Returns the servers as an item shows them.
fn servers_at<'a>(input: &PaneInput<'a>, item: &StoryPaneItem, passed: usize) -> &'a [LifelineServerState] {
    let story = input.story;
    match *item {
        StoryPaneItem::Row(row) | StoryPaneItem::Reason(row, _) => story.history().lifelines(row, passed),
        StoryPaneItem::Gap(_) => &story.meaning(line_of(input, item) - 1).lifelines,
        StoryPaneItem::Event(line) | StoryPaneItem::Match(line) => &story.meaning(line).lifelines,
    }
}

/// Draws a line of the pane.
pub(super) fn draw_item(
    input: &PaneInput<'_>,
    item: &StoryPaneItem,
    lifelines: Option<&LifelineColumns>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    // The first line of a row is the first of its events, unless it is the only one.
    let index = line_of(input, item);
    let is_alone = match *item {
        StoryPaneItem::Row(row) => input.story.rows().all()[row].lines == [index],
        _ => true,
    };
    let is_here = match chosen_row(input) {
        Some(chosen) => *item == StoryPaneItem::Row(chosen),
        None => is_alone && has_cursor(input) && cursor(input) == Some(index),
    };
    draw_line(input, item, is_here, lifelines, theme, pen);
}

fn draw_line(
    input: &PaneInput<'_>,
    item: &StoryPaneItem,
    is_here: bool,
    lifelines: Option<&LifelineColumns>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let story = input.story;
    let passed = input.journey.passed(story.len());
    let index = line_of(input, item);
    let line = &story[index];
    let is_future = index >= passed;
    let row = match *item {
        StoryPaneItem::Row(row) => Some(&story.rows().all()[row]),
        StoryPaneItem::Event(_)
        | StoryPaneItem::Match(_)
        | StoryPaneItem::Gap(_)
        | StoryPaneItem::Reason(..) => None,
    };

    let (signs, forms) = match *item {
        StoryPaneItem::Row(row) => (
            RowLifelineSigns::of(story.history(), row, passed),
            story.rows().all()[row].sentences_in_list(passed),
        ),
        StoryPaneItem::Event(_) | StoryPaneItem::Match(_) => {
            let forms = of_event(line, story.meaning(index));
            (RowLifelineSigns::of_event(line.node), forms)
        }
        StoryPaneItem::Gap(_) | StoryPaneItem::Reason(..) => (RowLifelineSigns::default(), Vec::new()),
    };
    if let Some(lifelines) = lifelines {
        let only = is_future.then_some(theme.faint);
        lifelines.draw(servers_at(input, item, passed), &signs, only, theme, pen);
    }
    if let StoryPaneItem::Reason(_, text) = item {
        pen.skip(REASON_INDENT)
            .write(text, theme.base.add_modifier(Modifier::ITALIC));
    }
    if forms.is_empty() {
        return;
    }

    pen.skip(matches!(item, StoryPaneItem::Event(_)).into());
    pen.put(if is_here { glyph::HERE } else { ' ' }, theme.accent);

    let style = match (item, row.map_or(line.weight, StoryRow::weight)) {
        _ if is_future => theme.faint,
        (StoryPaneItem::Event(_), _) if is_here => theme.strong,
        (StoryPaneItem::Event(_), _) => theme.faint,
        (_, Weight::Act) => theme.accent.remove_modifier(Modifier::BOLD),
        _ if row.is_some_and(
            |row| matches!(row.after(passed), RowContent::Violation(own) if own.is_side_effect),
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
fn write(
    forms: &[StyledSentence],
    room: u16,
    style: Style,
    is_future: bool,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let columns = |parts: &[SentencePart]| parts.iter().map(|part| width(&part.text)).sum::<u16>();
    let Some(sentence) = forms.iter().find(|form| columns(form) <= room).or(forms.last()) else {
        return;
    };

    // If even the shortest form is too long, its beginning gives way to the result.
    let has_result = sentence
        .last()
        .is_some_and(|last| last.tone != SentenceTone::Plain);
    let mut surplus = if has_result {
        columns(sentence).saturating_sub(room)
    } else {
        0
    };
    for part in sentence {
        let own = width(&part.text);
        let cut = if part.tone == SentenceTone::Plain {
            surplus.min(own.saturating_sub(8))
        } else {
            0
        };
        surplus -= cut;
        let text = fit(&part.text, own - cut);

        match part.tone {
            _ if is_future => pen.write(&text, style),
            SentenceTone::Plain if style == theme.faint => pen.write(&text, style),
            SentenceTone::Plain => pen.prose(&text, style, theme),
            SentenceTone::Good => pen.write(&text, theme.good),
            SentenceTone::Waiting => pen.write(&text, theme.warn),
            SentenceTone::Bad => pen.write(&text, theme.bad),
            SentenceTone::Entry {
                term,
                is_committed: true,
            } => pen.write(&text, theme.committed(term)),
            SentenceTone::Entry {
                term,
                is_committed: false,
            } => pen.write(&text, theme.term_tinted(term)),
        };
    }
}

/// Returns the range from the first line of the top row to that of the bottom row, by index.
pub(super) fn in_view(input: &PaneInput<'_>, area: Rect) -> Range<usize> {
    let mut items = shown(input, area);
    items.retain(|item| matches!(item, StoryPaneItem::Row(_) | StoryPaneItem::Match(_)));

    let line = |item: Option<&StoryPaneItem>| item.map_or(0, |item| line_of(input, item));
    line(items.first())..line(items.last()) + 1
}

fn item_at(input: &PaneInput<'_>, area: Rect, place: Position) -> Option<StoryPaneItem> {
    let (_, list) = parts(input, area);
    let y = list.contains(place).then(|| place.y - list.y)?;
    shown(input, area).into_iter().nth(y.into())
}

pub(super) fn row_at(input: &PaneInput<'_>, area: Rect, place: Position) -> Option<usize> {
    match item_at(input, area, place)? {
        StoryPaneItem::Row(row) | StoryPaneItem::Reason(row, _) => Some(row),
        StoryPaneItem::Event(_) | StoryPaneItem::Match(_) | StoryPaneItem::Gap(_) => None,
    }
}

pub(super) fn hit(input: &PaneInput<'_>, area: Rect, place: Position) -> Hit {
    match item_at(input, area, place) {
        Some(StoryPaneItem::Gap(_)) | None => Hit::Pane(Pane::Story),
        Some(item) => Hit::Line(line_of(input, &item)),
    }
}
