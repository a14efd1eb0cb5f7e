//! The visible part of the Story. Finding it takes as long for an hour as for a second.

use std::collections::VecDeque;

use crate::playground::Weight;
use crate::state::view::{Pace, Scene};

/// Number of events that a row unfolds while time is paused at the present.
const LATEST_EVENTS: usize = 2;

/// A line on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::draw) enum Item {
    /// An outcome, by the index of its row.
    Row(usize),
    /// A line of an unfolded row, by index.
    Event(usize),
    /// A line that matches the filter, by index.
    Match(usize),
    /// The space before this row, which is an action of the user.
    Gap(usize),
}

/// Returns the highlighted line: the explained one, or else the last line up to now.
pub(super) fn cursor(scene: &Scene<'_>) -> Option<usize> {
    let newest = scene.story.len().checked_sub(1)?;
    let explained = scene.view.explained().map(|line| line.min(newest));
    explained.or(scene.journey.here(scene.story.len()))
}

/// True if the user has gone to a line, or asks about one.
fn is_browsing(scene: &Scene<'_>) -> bool {
    scene.view.explained().is_some() || scene.journey.past.is_some() || scene.journey.cursor.is_some()
}

/// True if the cursor is shown. While time runs, it would jump from row to row.
pub(super) fn has_cursor(scene: &Scene<'_>) -> bool {
    is_browsing(scene) || scene.view.pace != Pace::Running
}

/// Returns the visible items, from top to bottom.
pub(super) fn visible(scene: &Scene<'_>, height: u16) -> Vec<Item> {
    let (story, room) = (scene.story, usize::from(height));
    let count = story.row_count();
    if count == 0 || room == 0 {
        return Vec::new();
    }

    let is_searching = is_browsing(scene) || scene.view.story_scroll.is_some() || story.filter().is_some();
    if !is_searching {
        return with_gaps(scene, present(scene, room), room);
    }

    // The line that must be visible, and the number of items below it.
    let (line, below) = match (scene.view.explained(), scene.view.story_scroll) {
        (Some(line), _) => (Some(line), room / 2),
        (None, Some(line)) => (Some(line), 0),
        (None, None) if is_browsing(scene) => (cursor(scene).or(Some(0)), room / 3),
        (None, None) => (cursor(scene).filter(|_| has_cursor(scene)), room),
    };
    let anchor = line.map_or(count - 1, |line| story.row_at(line));

    let mut shown = VecDeque::from(items(scene, anchor, room));
    let mut later = (anchor + 1..count).flat_map(|row| items(scene, row, room));
    shown.extend(later.by_ref().take(below.min(room - shown.len())));
    for row in (0..anchor).rev() {
        let own = items(scene, row, room);
        if shown.len() + own.len() > room {
            break;
        }
        for item in own.into_iter().rev() {
            shown.push_front(item);
        }
    }
    shown.extend(later.take(room - shown.len()));

    with_gaps(scene, shown.into(), room)
}

/// Returns the items while the user looks for nothing. If they are too many, the less important give way.
fn present(scene: &Scene<'_>, room: usize) -> Vec<Item> {
    let rows = scene.story.rows();
    let count = rows.all().len();

    // The row of the latest event shows what goes on.
    let latest = scene.story.len() - 1;
    let current = scene.story.row_at(latest);
    let left = room - items(scene, current, room).len();
    let mut chosen = rows.most_important(0..count, left + 1);
    if !chosen.contains(&current) {
        chosen = rows.most_important(0..count, left);
        chosen.push(current);
        chosen.sort_unstable();
    }

    // It and its events take the places of essential rows only if the user has stepped to that event.
    let is_stepping = has_cursor(scene) && scene.story[latest].at == scene.snapshot.now;
    let plain = rows.most_important(0..count, room);
    if !is_stepping
        && plain
            .iter()
            .any(|row| rows.is_essential(*row) && !chosen.contains(row))
    {
        return plain.into_iter().map(Item::Row).collect();
    }
    chosen
        .into_iter()
        .flat_map(|row| items(scene, row, room))
        .collect()
}

/// Returns a row, and some of its events if it has the cursor. They are at most `room` items.
fn items(scene: &Scene<'_>, row: usize, room: usize) -> Vec<Item> {
    let story = scene.story;
    if story.filter().is_some() {
        return story.shown_at(row).map(Item::Match).into_iter().collect();
    }

    let lines = &story.rows().all()[row].lines;
    let here = cursor(scene).filter(|_| has_cursor(scene) && lines.len() > 1);
    let Some(place) = here.and_then(|line| lines.binary_search(&line).ok()) else {
        return vec![Item::Row(row)];
    };

    let most = if is_browsing(scene) {
        room / 2
    } else {
        LATEST_EVENTS
    };
    let count = most.min(room - 1).min(lines.len());
    let first = place.saturating_sub(count * 2 / 3).min(lines.len() - count);
    let events = lines[first..first + count].iter().map(|line| Item::Event(*line));
    [Item::Row(row)].into_iter().chain(events).collect()
}

/// Lets each action of the user begin a paragraph, if that hides nothing.
fn with_gaps(scene: &Scene<'_>, items: Vec<Item>, room: usize) -> Vec<Item> {
    let story = scene.story;
    let is_action = |row: usize| story.rows().all()[row].weight() == Weight::Act;

    let mut spaced = Vec::new();
    for &item in &items {
        if let Item::Row(row @ 1..) = item
            && is_action(row)
        {
            spaced.push(Item::Gap(row));
        }
        spaced.push(item);
    }
    if spaced.len() <= room && items.first() == Some(&Item::Row(0)) {
        spaced
    } else {
        items
    }
}
