//! The visible part of the Story. Finding it takes as long for an hour as for a second.

use std::collections::{BTreeSet, VecDeque};

use raft_simulator::playground::Weight;

use crate::describe::why::{self, RowExplanation, subject};
use crate::draw::text::wrap_rows;
use crate::state::view::{Pace, PaneInput};

/// Number of events that a row unfolds while the user steps at the present.
const LATEST_EVENTS: usize = 2;
/// Maximum number of lines for the reason beneath a row.
const REASON_LINES: u16 = 2;

/// A line on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::draw) enum StoryPaneItem {
    /// An outcome, by the index of its row.
    Row(usize),
    /// A line of an unfolded row, by index.
    Event(usize),
    /// A line that matches the filter, by index.
    Match(usize),
    /// The space before this row, which is an action of the user.
    Gap(usize),
    /// A line of the reason beneath this row.
    Reason(usize, String),
}

/// Returns the highlighted line: the explained one, or else the last line up to now.
pub(super) fn cursor(input: &PaneInput<'_>) -> Option<usize> {
    let newest = input.story.len().checked_sub(1)?;
    let explained = input.view.explained().map(|line| line.min(newest));
    explained.or(input.journey.here(input.story.len()))
}

/// Returns the row with the cursor, unless an event has it.
pub(super) fn chosen_row(input: &PaneInput<'_>) -> Option<usize> {
    input
        .story
        .chosen_row()
        .filter(|_| input.view.explained().is_none())
}

/// True if the user has gone to a line, or asks about one.
fn is_browsing(input: &PaneInput<'_>) -> bool {
    input.view.explained().is_some() || input.journey.past.is_some() || input.journey.cursor.is_some()
}

/// True if the cursor is shown, and unfolds its row. A pause alone does not ask for that.
pub(super) fn has_cursor(input: &PaneInput<'_>) -> bool {
    is_browsing(input) || input.view.pace == Pace::ToNextLine || input.snapshot.settings.manual
}

/// Returns the visible items, from top to bottom. The reason beneath a row has up to `columns` columns.
pub(super) fn visible(input: &PaneInput<'_>, height: u16, columns: u16) -> Vec<StoryPaneItem> {
    let (story, room) = (input.story, usize::from(height));
    if story.row_count() == 0 || room == 0 {
        return Vec::new();
    }

    // One reason always has its room: that of the row with the cursor, or else that of the latest outcome.
    let passed = input.journey.passed(story.len());
    let has_reasons = story.filter().is_none() && !input.view.notes.ask() && height > 2 * REASON_LINES;
    let main = chosen_row(input).or_else(|| subject::latest(story, passed).filter(|_| !is_browsing(input)));
    let main = main
        .filter(|_| has_reasons)
        .map(|row| (row, reason(input, row, columns)));
    let mut main = main.filter(|(_, lines)| !lines.is_empty());

    let left = room - main.as_ref().map_or(0, |(_, lines)| lines.len());
    let is_searching = is_browsing(input) || input.view.story_scroll.is_some() || story.filter().is_some();
    let mut items = if is_searching {
        around_cursor(input, left)
    } else {
        present(input, left)
    };
    if main
        .as_ref()
        .is_some_and(|(row, _)| !items.contains(&StoryPaneItem::Row(*row)))
        && !is_searching
    {
        (items, main) = (present(input, room), None);
    }
    if has_reasons {
        add_reasons(input, &mut items, main, (room, columns));
    }
    with_gaps(input, items, room)
}

/// Returns the lines that say why a row is stuck or has gone wrong. The row with the cursor names its cause.
fn reason(input: &PaneInput<'_>, row: usize, columns: u16) -> Vec<StoryPaneItem> {
    let story = input.story;
    let passed = input.journey.passed(story.len());
    let cause = || {
        chosen_row(input).filter(|chosen| *chosen == row)?;
        RowExplanation::of(story, row, passed, &input.outlook()).brief(story)
    };

    let text = why::reason(story, row, passed, &input.outlook()).or_else(cause);
    let lines = text
        .into_iter()
        .flat_map(|text| wrap_rows(&text, columns, REASON_LINES));
    lines.map(|line| StoryPaneItem::Reason(row, line)).collect()
}

/// Puts reasons beneath their rows: the main one, and then those of the newest rows while there is room.
fn add_reasons(
    input: &PaneInput<'_>,
    items: &mut Vec<StoryPaneItem>,
    mut main: Option<(usize, Vec<StoryPaneItem>)>,
    (room, columns): (usize, u16),
) {
    let mut spare = room - items.len() - main.as_ref().map_or(0, |(_, lines)| lines.len());
    for place in (0..items.len()).rev() {
        let StoryPaneItem::Row(row) = items[place] else {
            continue;
        };
        let lines = match main.take_if(|(own, _)| *own == row) {
            Some((_, lines)) => lines,
            None if spare == 0 => continue,
            None => {
                let lines = reason(input, row, columns);
                let Some(left) = spare.checked_sub(lines.len()) else {
                    continue;
                };
                spare = left;
                lines
            }
        };
        let below = place + 1;
        items.splice(below..below, lines);
    }
}

/// Returns the items while the user looks for something.
fn around_cursor(input: &PaneInput<'_>, room: usize) -> Vec<StoryPaneItem> {
    let story = input.story;
    let count = story.row_count();

    // The line that must be visible, and the number of items below it.
    let (line, below) = match (input.view.explained(), input.view.story_scroll) {
        (Some(line), _) => (Some(line), room / 2),
        (None, Some(line)) => (Some(line), 0),
        (None, None) if is_browsing(input) => (cursor(input).or(Some(0)), room / 3),
        (None, None) => (cursor(input).filter(|_| has_cursor(input)), room),
    };
    let chosen = chosen_row(input).filter(|_| input.view.story_scroll.is_none());
    let anchor = chosen.unwrap_or_else(|| line.map_or(count - 1, |line| story.row_at(line)));

    let mut shown = VecDeque::from(items(input, anchor, room));
    let mut later = (anchor + 1..count).flat_map(|row| items(input, row, room));
    shown.extend(later.by_ref().take(below.min(room - shown.len())));
    for row in (0..anchor).rev() {
        let own = items(input, row, room);
        if shown.len() + own.len() > room {
            break;
        }
        for item in own.into_iter().rev() {
            shown.push_front(item);
        }
    }
    shown.extend(later.take(room - shown.len()));
    shown.into()
}

/// Returns the items while the user looks for nothing. If they are too many, the less important give way.
fn present(input: &PaneInput<'_>, room: usize) -> Vec<StoryPaneItem> {
    let rows = input.story.rows();
    let count = rows.all().len();

    // The newest row never gives way, and neither does the one that the user steps through.
    let mut chosen = BTreeSet::from([count - 1]);
    if has_cursor(input) {
        chosen.insert(input.story.row_at(input.story.len() - 1));
    }

    let used: usize = chosen.iter().map(|row| items(input, *row, room).len()).sum();
    let wanted = chosen.len() + room.saturating_sub(used);
    let with_others = |most| &chosen | &rows.most_important(0..count, most).into_iter().collect();
    let chosen = (0..=wanted)
        .rev()
        .map(with_others)
        .find(|all| all.len() <= wanted);

    let mut shown: Vec<StoryPaneItem> = chosen
        .into_iter()
        .flatten()
        .flat_map(|row| items(input, row, room))
        .collect();
    shown.split_off(shown.len().saturating_sub(room))
}

/// Returns a row, and some of its events if it has the cursor. They are at most `room` items.
fn items(input: &PaneInput<'_>, row: usize, room: usize) -> Vec<StoryPaneItem> {
    let story = input.story;
    if story.filter().is_some() {
        return story
            .shown_at(row)
            .map(StoryPaneItem::Match)
            .into_iter()
            .collect();
    }

    let lines = &story.rows().all()[row].lines;
    let here = cursor(input).filter(|_| has_cursor(input) && chosen_row(input).is_none() && lines.len() > 1);
    let Some(place) = here.and_then(|line| lines.binary_search(&line).ok()) else {
        return vec![StoryPaneItem::Row(row)];
    };

    let most = if is_browsing(input) {
        room / 2
    } else {
        LATEST_EVENTS
    };
    let count = most.min(room - 1).min(lines.len());
    let first = place.saturating_sub(count * 2 / 3).min(lines.len() - count);
    let events = lines[first..first + count]
        .iter()
        .map(|line| StoryPaneItem::Event(*line));
    [StoryPaneItem::Row(row)].into_iter().chain(events).collect()
}

/// Lets each action of the user begin a paragraph, if that hides nothing.
fn with_gaps(input: &PaneInput<'_>, items: Vec<StoryPaneItem>, room: usize) -> Vec<StoryPaneItem> {
    let story = input.story;
    let is_action = |row: usize| story.rows().all()[row].weight() == Weight::Act;

    let mut spaced = Vec::new();
    for item in &items {
        if let StoryPaneItem::Row(row @ 1..) = *item
            && is_action(row)
        {
            spaced.push(StoryPaneItem::Gap(row));
        }
        spaced.push(item.clone());
    }
    if spaced.len() <= room && items.first() == Some(&StoryPaneItem::Row(0)) {
        spaced
    } else {
        items
    }
}
