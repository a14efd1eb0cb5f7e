//! Chooses the visible part of the Story. The time for that doesn't grow with the length of the
//! run.

use std::collections::{BTreeSet, VecDeque};

use raft_simulator::explain::story::unstyled_sentence_text;
use raft_simulator::playground::Weight;

use super::REASON_INDENT;
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::why::{self, RowExplanation, subject};
use crate::draw::text::{width, wrap_rows};
use crate::state::frame::FrameInput;
use crate::state::view::Pace;

/// Number of events that a row unfolds while the user steps at the present.
const UNFOLDED_EVENTS_AT_PRESENT: usize = 2;
/// Maximum number of lines for the reason beneath a row.
const MAX_REASON_LINES: u16 = 2;

/// One screen line of the Story pane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::draw) enum StoryPaneItem {
    /// An outcome, by the index of its row.
    Row(usize),
    /// A line of an unfolded row, by index.
    Event(usize),
    /// A line that matches the filter, by index.
    Match(usize),
    /// The empty line before this row, which is an action of the user.
    Gap(usize),
    /// A line of the reason beneath this row.
    Reason(usize, String),
}

/// The reason that gets its space before any row does.
struct MainReason {
    row: usize,
    lines: Vec<StoryPaneItem>,
}

/// Returns the index of the highlighted line: the explained one, or else the current one.
pub(super) fn cursor_line(input: &FrameInput<'_>) -> Option<usize> {
    let newest_line = input.story.len().checked_sub(1)?;
    match input.view.explained() {
        Some(line) => Some(line.min(newest_line)),
        None => input.history_position.here(input.story.len()),
    }
}

/// Returns the index of the row with the cursor, or `None` if an event has the cursor.
pub(super) fn selected_row(input: &FrameInput<'_>) -> Option<usize> {
    if input.view.explained().is_some() {
        return None;
    }
    input.story.chosen_row()
}

/// True if the user has gone to a line, or asks about one.
fn is_browsing(input: &FrameInput<'_>) -> bool {
    input.view.explained().is_some()
        || input.history_position.past.is_some()
        || input.history_position.cursor.is_some()
}

/// True if the cursor is shown, and unfolds its row. Pausing alone doesn't show it.
pub(super) fn is_cursor_shown(input: &FrameInput<'_>) -> bool {
    let is_stepping = input.view.pace == Pace::ToNextLine || input.cluster.settings.manual;
    is_browsing(input) || is_stepping
}

/// Returns up to `height` items, from top to bottom. Reasons are wrapped to `reason_width`.
pub(super) fn choose_visible_items(
    input: &FrameInput<'_>,
    height: u16,
    reason_width: u16,
) -> Vec<StoryPaneItem> {
    let story = input.story;
    let max_items = usize::from(height);
    if story.row_count() == 0 || max_items == 0 {
        return Vec::new();
    }

    // Reserve space for the main reason.
    let shows_reasons =
        story.filter().is_none() && input.view.shown().conclusions && height > 2 * MAX_REASON_LINES;
    let mut main_reason = if shows_reasons {
        find_selected_or_latest_row_reason(input, reason_width)
    } else {
        None
    };
    let unreserved_items = max_items - main_reason.as_ref().map_or(0, |reason| reason.lines.len());

    let is_searching = is_browsing(input) || input.view.story_scroll.is_some() || story.filter().is_some();
    let mut items = if is_searching {
        choose_items_around_cursor(input, unreserved_items)
    } else {
        choose_important_recent_items(input, unreserved_items)
    };

    // If the main reason's row was not chosen, other rows can use the reserved space.
    if !is_searching
        && let Some(reason) = &main_reason
        && !items.contains(&StoryPaneItem::Row(reason.row))
    {
        items = choose_important_recent_items(input, max_items);
        main_reason = None;
    }

    if shows_reasons {
        insert_reasons(input, &mut items, main_reason, max_items, reason_width);
    }
    add_gaps_before_user_actions(input, items, max_items)
}

/// Returns the reason of the selected row. Without a selection, returns that of the latest outcome,
/// unless the user is browsing.
fn find_selected_or_latest_row_reason(input: &FrameInput<'_>, reason_width: u16) -> Option<MainReason> {
    let row = match selected_row(input) {
        Some(row) => row,
        None if is_browsing(input) => return None,
        None => subject::choose_default_row_to_explain(
            input.story,
            input.history_position.passed(input.story.len()),
        )?,
    };

    let lines = lay_out_row_problem_or_cause(input, row, reason_width);
    if lines.is_empty() {
        return None;
    }
    Some(MainReason { row, lines })
}

/// Returns the lines that say why a row is stuck or has gone wrong. If neither is the case, the
/// selected row names its cause, and a win continues with the words that its row has no room for.
fn lay_out_row_problem_or_cause(input: &FrameInput<'_>, row: usize, reason_width: u16) -> Vec<StoryPaneItem> {
    let story = input.story;
    let passed_lines = input.history_position.passed(story.len());

    let mut reason =
        why::describe_row_problem(story, row, passed_lines, &input.outlook(), CommandPrefix::Colon);
    if reason.is_none() && selected_row(input) == Some(row) {
        reason =
            RowExplanation::for_row(story, row, passed_lines, &input.outlook()).format_blamed_command(story);
    }
    let Some(reason) = reason.or_else(|| find_rest_of_win(input, row, reason_width)) else {
        return Vec::new();
    };

    let lines = wrap_rows(&reason, reason_width, MAX_REASON_LINES);
    lines
        .into_iter()
        .map(|line| StoryPaneItem::Reason(row, line))
        .collect()
}

/// Returns e.g. `after failed elections`, if the row of a win is too narrow for these words.
fn find_rest_of_win(input: &FrameInput<'_>, row: usize, reason_width: u16) -> Option<String> {
    let row = &input.story.rows().all()[row];
    let passed_lines = input.history_position.passed(input.story.len());
    row.content_after(passed_lines).winner()?;

    let sentence = unstyled_sentence_text(row.sentence_variants(passed_lines).longest());
    let (_, rest) = sentence.rsplit_once(", ")?;
    (width(&sentence) > reason_width + REASON_INDENT).then(|| rest.to_owned())
}

/// Inserts reasons beneath their rows: the main reason, and as many others as fit into `max_items`,
/// starting with the newest row.
fn insert_reasons(
    input: &FrameInput<'_>,
    items: &mut Vec<StoryPaneItem>,
    mut main_reason: Option<MainReason>,
    max_items: usize,
    reason_width: u16,
) {
    let reserved_lines = main_reason.as_ref().map_or(0, |reason| reason.lines.len());
    let mut spare_lines = max_items - items.len() - reserved_lines;

    // Going upwards, an insertion doesn't move the items that are still to be visited.
    for index in (0..items.len()).rev() {
        let StoryPaneItem::Row(row) = items[index] else {
            continue;
        };
        let below_row = index + 1;

        let main_reason_of_row = main_reason.take_if(|reason| reason.row == row);
        if let Some(reason) = main_reason_of_row {
            items.splice(below_row..below_row, reason.lines);
        } else if spare_lines > 0 {
            let lines = lay_out_row_problem_or_cause(input, row, reason_width);
            if lines.len() <= spare_lines {
                spare_lines -= lines.len();
                items.splice(below_row..below_row, lines);
            }
        }
    }
}

/// Returns up to `max_items` items of consecutive rows, for a user who browses, scrolls or filters.
fn choose_items_around_cursor(input: &FrameInput<'_>, max_items: usize) -> Vec<StoryPaneItem> {
    let (anchor_row, wanted_items_below) = choose_anchor_row_and_count_below(input, max_items);
    let mut items = VecDeque::from(build_items_for_row(input, anchor_row, max_items));

    // Add the wanted items below the anchor.
    let later_rows = anchor_row + 1..input.story.row_count();
    let mut later_items = later_rows.flat_map(|row| build_items_for_row(input, row, max_items));
    let count_below = wanted_items_below.min(max_items - items.len());
    items.extend(later_items.by_ref().take(count_below));

    // Add earlier rows as long as they fit completely.
    for row in (0..anchor_row).rev() {
        let row_items = build_items_for_row(input, row, max_items);
        if items.len() + row_items.len() > max_items {
            break;
        }
        for item in row_items.into_iter().rev() {
            items.push_front(item);
        }
    }

    // Fill the remaining space with more later items.
    items.extend(later_items.take(max_items - items.len()));
    items.into()
}

/// Returns the index of the row that must be visible, and the number of items to show below it.
fn choose_anchor_row_and_count_below(input: &FrameInput<'_>, max_items: usize) -> (usize, usize) {
    let (anchor_line, items_below) = if let Some(explained_line) = input.view.explained() {
        (Some(explained_line), max_items / 2)
    } else if let Some(scroll_line) = input.view.story_scroll {
        (Some(scroll_line), 0)
    } else if is_browsing(input) {
        (Some(cursor_line(input).unwrap_or(0)), max_items / 3)
    } else if is_cursor_shown(input) {
        (cursor_line(input), max_items)
    } else {
        (None, max_items)
    };

    // A selected row takes precedence, unless the user has scrolled. The default is the newest row.
    let has_scrolled = input.view.story_scroll.is_some();
    let anchor_row = match (selected_row(input), anchor_line) {
        (Some(row), _) if !has_scrolled => row,
        (_, Some(line)) => input.story.row_of_line(line),
        (_, None) => input.story.row_count() - 1,
    };
    (anchor_row, items_below)
}

/// Returns up to `max_items` items for a user who follows the present. If there are more rows, the
/// less important ones are left out.
fn choose_important_recent_items(input: &FrameInput<'_>, max_items: usize) -> Vec<StoryPaneItem> {
    let rows = input.story.rows();
    let row_count = rows.all().len();

    // The newest row is always shown, and so is the row that the user steps through.
    let mut required_rows = BTreeSet::from([row_count - 1]);
    if is_cursor_shown(input) {
        required_rows.insert(input.story.row_of_line(input.story.len() - 1));
    }

    // A required row can be unfolded. Each other row takes one item.
    let required_items: usize = required_rows
        .iter()
        .map(|row| build_items_for_row(input, *row, max_items).len())
        .sum();
    let max_rows = required_rows.len() + max_items.saturating_sub(required_items);

    // The most important rows may or may not include the required ones, so ask for fewer and fewer
    // until all of them fit together.
    let mut chosen_rows = BTreeSet::new();
    for important_count in (0..=max_rows).rev() {
        let important_rows = rows.select_most_important(0..row_count, important_count);
        chosen_rows = required_rows.iter().copied().chain(important_rows).collect();
        if chosen_rows.len() <= max_rows {
            break;
        }
    }

    let mut items: Vec<StoryPaneItem> = chosen_rows
        .into_iter()
        .flat_map(|row| build_items_for_row(input, row, max_items))
        .collect();
    let first_visible = items.len().saturating_sub(max_items);
    items.split_off(first_visible)
}

/// Returns up to `max_items` items for a row: the row itself, and some of its events if one of them
/// has the cursor. With a filter, each row is one matching line.
fn build_items_for_row(input: &FrameInput<'_>, row: usize, max_items: usize) -> Vec<StoryPaneItem> {
    let story = input.story;
    if story.filter().is_some() {
        return match story.shown_at(row) {
            Some(line) => vec![StoryPaneItem::Match(line)],
            None => Vec::new(),
        };
    }

    if input.omits_row(row) {
        return Vec::new();
    }

    let mut items = vec![StoryPaneItem::Row(row)];
    let row_lines = &story.rows().all()[row].line_indices;
    let can_unfold = is_cursor_shown(input) && selected_row(input).is_none() && row_lines.len() > 1;
    if !can_unfold {
        return items;
    }
    let Some(cursor_offset) = cursor_line(input).and_then(|line| row_lines.binary_search(&line).ok()) else {
        return items;
    };

    // Show a window of the row's events, with two thirds of it before the cursor.
    let max_events = if is_browsing(input) {
        max_items / 2
    } else {
        UNFOLDED_EVENTS_AT_PRESENT
    };
    let event_count = max_events.min(max_items - 1).min(row_lines.len());
    let last_possible_start = row_lines.len() - event_count;
    let start = cursor_offset
        .saturating_sub(event_count * 2 / 3)
        .min(last_possible_start);
    for &line in &row_lines[start..start + event_count] {
        items.push(StoryPaneItem::Event(line));
    }
    items
}

/// Adds an empty line before each action of the user, if that hides nothing: the items must begin
/// with the Story's first row, and still fit into `max_items`.
fn add_gaps_before_user_actions(
    input: &FrameInput<'_>,
    items: Vec<StoryPaneItem>,
    max_items: usize,
) -> Vec<StoryPaneItem> {
    let starts_at_first_row = items.first() == Some(&StoryPaneItem::Row(0));
    if !starts_at_first_row {
        return items;
    }

    let is_user_action = |row: usize| input.story.rows().all()[row].weight() == Weight::Act;
    let mut items_with_gaps = Vec::new();
    for item in &items {
        if let StoryPaneItem::Row(row) = *item
            && row > 0
            && is_user_action(row)
        {
            items_with_gaps.push(StoryPaneItem::Gap(row));
        }
        items_with_gaps.push(item.clone());
    }

    if items_with_gaps.len() <= max_items {
        items_with_gaps
    } else {
        items
    }
}
