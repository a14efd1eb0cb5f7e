//! The Story pane. Each row is an outcome, and the newest one is at the bottom. The row with the
//! cursor unfolds into its events.

mod lifelines;
pub(super) mod opened;
mod window;

use std::ops::Range;

use raft_simulator::explain::story::{
    RowContent, SentencePart, SentenceTone, StoryRow, StyledSentence, line_sentence_variants, plain_part,
};
use raft_simulator::explain::{LifelineServerState, Wordings};
use raft_simulator::playground::{Mark, Weight};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

pub(super) use self::lifelines::LifelineColumns;
pub(super) use self::window::StoryPaneItem;
use self::window::{choose_visible_items, cursor_line, is_cursor_shown, selected_row};
use super::layout::take_top;
use super::text::{Pen, fit, width, wrap};
use super::{Hit, pane};
use crate::describe::signs::RowLifelineSigns;
use crate::draw::theme::{Theme, glyph};
use crate::input::keymap;
use crate::state::first_steps::RAFT_PURPOSE;
use crate::state::frame::FrameInput;
use crate::state::view::Pane;

/// Width of the sentences from which they leave room for their times.
const MIN_WIDTH_FOR_TIME: u16 = 46;
/// Height from which the Story shows lifelines. They need a row for the numbers of the servers.
const MIN_HEIGHT_FOR_LIFELINES: u16 = 12;
/// The indentation of the reason beneath a row.
const REASON_INDENT: u16 = 3;
/// The column of the upper border at which the label of a filter begins, after the pane's title.
const FILTER_LABEL_COLUMN: u16 = 8;
/// The width of the upper border that a filter's text leaves to the title, `only` and the corners.
const FILTER_RESERVED_WIDTH: u16 = 17;
/// A part of a sentence is never shortened to less than this width.
const MIN_SHORTENED_PART_WIDTH: u16 = 8;

/// Returns the text that the pane shows if it has no rows.
fn empty_story_notice(input: &FrameInput<'_>) -> &'static str {
    if !input.story.is_empty() {
        "No event matches. Esc shows all"
    } else if input.view.welcomes {
        RAFT_PURPOSE
    } else if input.cluster.delivered == 0 {
        "Nothing has happened yet"
    } else {
        "Nothing has happened since the save"
    }
}

/// Draws the Story pane: its frame, the lifelines and the visible rows.
pub(super) fn draw(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let inner = draw_frame(input, theme, area, buffer);
    if input.story.shown_len() == 0 {
        let notice_lines = wrap(empty_story_notice(input), inner.width.saturating_sub(2));
        for (y, line) in (0..).zip(notice_lines) {
            Pen::new(buffer, inner, y).skip(1).write(&line, theme.faint);
        }
    }

    let (lifelines, list_area) = lay_out_lifelines_and_list(input, area);
    if let Some(lifelines) = &lifelines {
        lifelines.draw_server_numbers(theme, &mut Pen::new(buffer, inner, 0));
    }
    for (y, item) in (0..).zip(visible_items(input, area)) {
        let mut pen = Pen::new(buffer, list_area, y);
        draw_item(input, &item, lifelines.as_ref(), theme, &mut pen);
    }
}

/// Draws the pane's frame with its hints and the label of the filter. Returns the area inside.
fn draw_frame(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    let story = input.story;
    let has_hint = !story.is_empty() && story.filter().is_none();
    let hint = if has_hint { "Enter: why?" } else { "" };
    let inner = pane::draw_titled_frame("Story", &theme.spelled(hint), theme, area, buffer);

    if let Some(filter) = story.filter() {
        let match_count = format!(" {} {} of {} ", glyph::DOT, story.shown_len(), story.len());
        let max_filter_width = area
            .width
            .saturating_sub(FILTER_RESERVED_WIDTH + width(&match_count));
        let filter_text = fit(filter.text(), max_filter_width);
        Pen::new(buffer, area, 0)
            .skip(FILTER_LABEL_COLUMN)
            .write(&format!("only {filter_text}{match_count}"), theme.warn);
    }

    if input.view.welcomes && !story.machine_vtable().is_custom_machine() {
        let key = keymap::key_for("learn").unwrap_or_else(|| ":learn".to_owned());
        pane::draw_footer(&format!("New to Raft? Press {key} to learn"), theme, area, buffer);
    }

    // The beginning of a long Story is replaced by a summary.
    let passed_lines = input.history_position.passed(story.len());
    let summary = story.history().summary();
    let is_within_summary = summary.is_some_and(|summary| passed_lines <= summary.lines().len());
    if is_within_summary {
        pane::draw_footer("routine events are left out", theme, area, buffer);
    }
    inner
}

/// Returns the columns of the lifelines if they are shown, and the area of the list of rows.
/// `area` includes the pane's frame.
fn lay_out_lifelines_and_list(input: &FrameInput<'_>, area: Rect) -> (Option<LifelineColumns>, Rect) {
    let story = input.story;
    let mut list_area = pane::area_inside_frame(area);

    let newest_line = story.len().checked_sub(1);
    let has_lifelines = story.filter().is_none()
        && newest_line.is_some_and(|line| !story.line_facts(line).lifelines.is_empty());
    if !has_lifelines || list_area.height < MIN_HEIGHT_FOR_LIFELINES {
        return (None, list_area);
    }

    let lifelines = LifelineColumns::fit_into_area(input.cluster, list_area);
    if lifelines.is_some() {
        // The first row shows the numbers of the servers.
        take_top(&mut list_area, 1);
    }
    (lifelines, list_area)
}

/// Returns the items that a pane with this area shows, from top to bottom.
fn visible_items(input: &FrameInput<'_>, area: Rect) -> Vec<StoryPaneItem> {
    let (lifelines, list_area) = lay_out_lifelines_and_list(input, area);
    let lifelines_width = lifelines.as_ref().map_or(0, LifelineColumns::width);
    let reason_width = list_area
        .width
        .saturating_sub(lifelines_width + REASON_INDENT + 1);
    choose_visible_items(input, list_area.height, reason_width)
}

/// Returns the index of the Story line that an item stands for. For a row, that is its first line.
fn line_index_of_item(input: &FrameInput<'_>, item: &StoryPaneItem) -> usize {
    match *item {
        StoryPaneItem::Row(row) | StoryPaneItem::Gap(row) | StoryPaneItem::Reason(row, _) => {
            input.story.rows().all()[row].first_line_index
        }
        StoryPaneItem::Event(line) | StoryPaneItem::Match(line) => line,
    }
}

/// Returns the states of the servers that the lifelines show beside an item.
fn lifeline_states_for_item<'a>(
    input: &FrameInput<'a>,
    item: &StoryPaneItem,
    passed_lines: usize,
) -> &'a [LifelineServerState] {
    let story = input.story;
    match *item {
        StoryPaneItem::Row(row) | StoryPaneItem::Reason(row, _) => {
            story.history().lifelines_beside_row(row, passed_lines)
        }
        // A gap is above its row, so it shows the states before that row's first line.
        StoryPaneItem::Gap(_) => &story.line_facts(line_index_of_item(input, item) - 1).lifelines,
        StoryPaneItem::Event(line) | StoryPaneItem::Match(line) => &story.line_facts(line).lifelines,
    }
}

/// Draws one item of the pane, with the cursor if the item has it.
pub(super) fn draw_item(
    input: &FrameInput<'_>,
    item: &StoryPaneItem,
    lifelines: Option<&LifelineColumns>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let has_cursor = is_cursor_on_item(input, item);
    draw_item_with_cursor_state(input, item, has_cursor, lifelines, theme, pen);
}

/// True if the cursor is drawn on this item.
fn is_cursor_on_item(input: &FrameInput<'_>, item: &StoryPaneItem) -> bool {
    if let Some(row) = selected_row(input) {
        return *item == StoryPaneItem::Row(row);
    }

    // A row with several lines unfolds, and then one of its events has the cursor.
    let line_index = line_index_of_item(input, item);
    let is_single_line = match *item {
        StoryPaneItem::Row(row) => input.story.rows().all()[row].line_indices == [line_index],
        _ => true,
    };
    is_single_line && is_cursor_shown(input) && cursor_line(input) == Some(line_index)
}

/// Draws an item's lifelines and its text. The caller decides whether the item has the cursor.
fn draw_item_with_cursor_state(
    input: &FrameInput<'_>,
    item: &StoryPaneItem,
    has_cursor: bool,
    lifelines: Option<&LifelineColumns>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    if let Some(lifelines) = lifelines {
        draw_item_lifelines(input, item, lifelines, theme, pen);
    }

    match item {
        StoryPaneItem::Gap(_) => {}
        StoryPaneItem::Reason(_, text) => {
            pen.skip(REASON_INDENT)
                .write(text, theme.base.add_modifier(Modifier::ITALIC));
        }
        StoryPaneItem::Row(_) | StoryPaneItem::Event(_) | StoryPaneItem::Match(_) => {
            draw_item_sentence(input, item, has_cursor, theme, pen);
        }
    }
}

/// True if the item lies after the shown moment, because the user has gone back in time.
fn is_future_item(input: &FrameInput<'_>, item: &StoryPaneItem) -> bool {
    line_index_of_item(input, item) >= input.history_position.passed(input.story.len())
}

/// Returns the Story row if `item` is the row itself, and not a line that belongs to it.
fn item_as_row<'a>(input: &FrameInput<'a>, item: &StoryPaneItem) -> Option<&'a StoryRow> {
    match *item {
        StoryPaneItem::Row(row) => Some(&input.story.rows().all()[row]),
        StoryPaneItem::Event(_)
        | StoryPaneItem::Match(_)
        | StoryPaneItem::Gap(_)
        | StoryPaneItem::Reason(..) => None,
    }
}

/// Draws the lifelines beside an item, with signs on the servers that took part in it.
fn draw_item_lifelines(
    input: &FrameInput<'_>,
    item: &StoryPaneItem,
    lifelines: &LifelineColumns,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let story = input.story;
    let passed_lines = input.history_position.passed(story.len());
    let signs = match *item {
        StoryPaneItem::Row(row) if !input.hides_result_of_row(row) => {
            RowLifelineSigns::for_row(story.history(), row, passed_lines)
        }
        StoryPaneItem::Event(line) | StoryPaneItem::Match(line) => {
            RowLifelineSigns::for_event(story[line].node)
        }
        _ => RowLifelineSigns::default(),
    };

    let server_states = lifeline_states_for_item(input, item, passed_lines);
    let style_override = is_future_item(input, item).then_some(theme.faint);
    lifelines.draw_row(server_states, &signs, style_override, theme, pen);
}

/// Draws the cursor, the sentence and the time of a row or an event.
fn draw_item_sentence(
    input: &FrameInput<'_>,
    item: &StoryPaneItem,
    has_cursor: bool,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let story = input.story;
    let passed_lines = input.history_position.passed(story.len());
    let line_index = line_index_of_item(input, item);
    let line = &story[line_index];
    let row = item_as_row(input, item);

    let hides_result = matches!(*item, StoryPaneItem::Row(index) if input.hides_result_of_row(index));
    let wordings = match row {
        Some(row) if hides_result => Wordings::from([vec![plain_part(row.describe_command())]]),
        Some(row) => row.sentence_variants_for_list(passed_lines),
        None => line_sentence_variants(line, story.line_facts(line_index)),
    };
    if wordings.is_empty() {
        return;
    }

    // The events of an unfolded row are indented.
    if matches!(item, StoryPaneItem::Event(_)) {
        pen.skip(1);
    }
    pen.put(if has_cursor { glyph::HERE } else { ' ' }, theme.accent);

    let time_label = if pen.left() >= MIN_WIDTH_FOR_TIME {
        let time = row.map_or(line.at, |row| row.time_and_server(passed_lines).0);
        format!(" {time} ")
    } else {
        String::new()
    };
    let sentence_width = pen.left().saturating_sub(width(&time_label));
    let style = choose_sentence_style(input, item, has_cursor, theme);
    let is_future = is_future_item(input, item);
    draw_longest_fitting_wording(&wordings, sentence_width, style, is_future, theme, pen);
    pen.align_right(width(&time_label))
        .write(&time_label, theme.faint);
}

/// Returns the style for the plain parts of an item's sentence. It shows the item's importance.
fn choose_sentence_style(
    input: &FrameInput<'_>,
    item: &StoryPaneItem,
    has_cursor: bool,
    theme: &Theme,
) -> Style {
    if is_future_item(input, item) {
        return theme.faint;
    }
    if matches!(item, StoryPaneItem::Event(_)) {
        return if has_cursor { theme.strong } else { theme.faint };
    }

    let line = &input.story[line_index_of_item(input, item)];
    let row = item_as_row(input, item);
    let weight = row.map_or(line.weight, StoryRow::weight);
    let passed_lines = input.history_position.passed(input.story.len());
    let is_side_effect_violation = row.is_some_and(
        |row| matches!(row.content_after(passed_lines), RowContent::Violation(violation) if violation.is_side_effect),
    );

    match weight {
        Weight::Act => theme.accent.remove_modifier(Modifier::BOLD),
        _ if is_side_effect_violation => theme.warn,
        _ if line.mark == Some(Mark::Violation) => theme.bad,
        Weight::Turn => theme.strong,
        Weight::Step | Weight::Routine => theme.base,
    }
}

/// Draws the first of `wordings` that fits into `max_width`, or else the last one, shortened.
fn draw_longest_fitting_wording(
    wordings: &Wordings<StyledSentence>,
    max_width: u16,
    plain_style: Style,
    is_future: bool,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let total_width = |parts: &[SentencePart]| parts.iter().map(|part| width(&part.text)).sum::<u16>();
    let Some(sentence) = wordings.choose(|wording| total_width(wording) <= max_width) else {
        return;
    };

    // If even the shortest wording is too long, cut its plain parts, so that the result stays
    // visible.
    let ends_with_result = sentence
        .last()
        .is_some_and(|part| part.tone != SentenceTone::Plain);
    let mut excess_width = if ends_with_result {
        total_width(sentence).saturating_sub(max_width)
    } else {
        0
    };

    for part in sentence {
        let mut part_width = width(&part.text);
        if part.tone == SentenceTone::Plain {
            let removed_width = excess_width.min(part_width.saturating_sub(MIN_SHORTENED_PART_WIDTH));
            part_width -= removed_width;
            excess_width -= removed_width;
        }
        let text = fit(&part.text, part_width);

        if is_future {
            pen.write(&text, plain_style);
        } else {
            draw_text_in_tone(&text, part.tone, plain_style, theme, pen);
        }
    }
}

/// Draws a part of a sentence in the colour of its tone.
fn draw_text_in_tone(text: &str, tone: SentenceTone, plain_style: Style, theme: &Theme, pen: &mut Pen<'_>) {
    match tone {
        // `prose` highlights the names of servers and the terms, but faint text stays faint.
        SentenceTone::Plain if plain_style == theme.faint => pen.write(text, plain_style),
        SentenceTone::Plain => pen.prose(text, plain_style, theme),
        SentenceTone::Good => pen.write(text, theme.good),
        SentenceTone::Waiting => pen.write(text, theme.warn),
        SentenceTone::Bad => pen.write(text, theme.bad),
        SentenceTone::Entry {
            term,
            is_committed: true,
        } => pen.write(text, theme.committed(term)),
        SentenceTone::Entry {
            term,
            is_committed: false,
        } => pen.write(text, theme.tinted_term_style(term)),
    };
}

/// Returns the indices of the Story lines from the first line of the top row to the first line of
/// the bottom row. Returns `0..1` if no row is visible.
pub(super) fn visible_line_range(input: &FrameInput<'_>, area: Rect) -> Range<usize> {
    let mut rows = visible_items(input, area);
    rows.retain(|item| matches!(item, StoryPaneItem::Row(_) | StoryPaneItem::Match(_)));

    let first_line = rows.first().map_or(0, |item| line_index_of_item(input, item));
    let last_line = rows.last().map_or(0, |item| line_index_of_item(input, item));
    first_line..last_line + 1
}

/// Returns the item that is drawn at a position on the screen.
fn item_at_position(input: &FrameInput<'_>, area: Rect, position: Position) -> Option<StoryPaneItem> {
    let (_, list_area) = lay_out_lifelines_and_list(input, area);
    if !list_area.contains(position) {
        return None;
    }

    let item_index = usize::from(position.y - list_area.y);
    visible_items(input, area).into_iter().nth(item_index)
}

/// Returns the index of the row whose sentence or reason is drawn at a position on the screen.
pub(super) fn row_at_position(input: &FrameInput<'_>, area: Rect, position: Position) -> Option<usize> {
    match item_at_position(input, area, position)? {
        StoryPaneItem::Row(row) | StoryPaneItem::Reason(row, _) => Some(row),
        StoryPaneItem::Event(_) | StoryPaneItem::Match(_) | StoryPaneItem::Gap(_) => None,
    }
}

/// Returns what a click at `position` hits: a Story line, or else the pane itself.
pub(super) fn hit_test(input: &FrameInput<'_>, area: Rect, position: Position) -> Hit {
    match item_at_position(input, area, position) {
        Some(StoryPaneItem::Gap(_)) | None => Hit::Pane(Pane::Story),
        Some(item) => Hit::Line(line_index_of_item(input, &item)),
    }
}
