//! The notes: the current step, and how to continue.

use raft_play_files::language::format_condition_with_names;
use raft_play_files::teaching::slides::CHOICE_GAP;
use raft_simulator::explain::Wordings;
use raft_simulator::explain::story::unstyled_sentence_text;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, choose_longest_fitting, fill, fit, width, wrap, wrap_rows};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::view::Notes;

/// Maximum height of the notes on the usual screen.
pub(crate) const MAX_ROWS: u16 = 4;
/// Size of the usual screen.
pub(crate) const USUAL_COLUMNS: u16 = 80;
pub(crate) const USUAL_ROWS: u16 = 24;
/// Columns beside the text, for the strip on the left and the margins.
const MARGIN_WIDTH: u16 = 4;
/// Columns to reserve for a short hint, such as `PgDn 2/5`.
const SHORT_HINT_WIDTH: u16 = 10;
/// Further columns for a hint that says what a step waits for.
const WAIT_HINT_EXTRA_WIDTH: u16 = 12;
/// Minimum height of a presented screen on which the notes may take a third row for their hint.
const MIN_HEIGHT_FOR_THIRD_ROW: u16 = 30;

/// Wraps a note. A note with several lines is a question: its choices keep their lines and the gaps
/// between them.
fn wrap_note(text: &str, columns: u16) -> Vec<String> {
    let is_multiline = text.contains('\n');

    let mut lines = Vec::new();
    for line in text.lines() {
        if is_multiline && width(line) <= columns {
            lines.push(line.to_owned());
        } else if is_multiline && line.contains(CHOICE_GAP) {
            // Break between choices where possible.
            let choices: Vec<String> = line
                .split(CHOICE_GAP)
                .flat_map(|choice| wrap(choice, columns))
                .collect();
            lines.extend(fill(&choices, CHOICE_GAP, columns));
        } else {
            lines.extend(wrap(line, columns));
        }
    }
    lines
}

/// Returns the number of rows that a note needs on a screen of this width.
pub(crate) fn count_note_rows(note: &str, screen_width: u16) -> u16 {
    let (text, _) = strip_backticks_and_flag_keys(note);
    let lines = wrap_note(&text, screen_width.saturating_sub(MARGIN_WIDTH));
    u16::try_from(lines.len()).unwrap_or(u16::MAX)
}

/// Draws the current note with its keys highlighted, and a navigation hint in the last row.
pub(crate) fn draw_current_note(frame: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let notes = &frame.view.notes;
    let Some(note_text) = notes.format_text(current_step_index(notes), notes.is_answered) else {
        return;
    };

    let text_width = area.width.saturating_sub(MARGIN_WIDTH);
    let (text, mut key_flags) = strip_backticks_and_flag_keys(&theme.spelled(&note_text));
    let mut lines = wrap_note(&text, text_width);
    if lines.len() > usize::from(area.height) {
        lines = wrap_rows(&text, text_width, area.height);
    }

    // Take the longest hint that fits after the text in the last row.
    let last_row = area.height.saturating_sub(1);
    let used_width = lines.get(usize::from(last_row)).map_or(0, |line| width(line));
    let wait_hint = if frame.resumes_lecture {
        Some("PgDn back to the lecture".to_owned())
    } else {
        format_wait_hint(frame)
    };
    let hints = [
        format_long_navigation_hint(notes, wait_hint.as_deref(), frame.view.presents),
        wait_hint.unwrap_or_else(|| format_short_navigation_hint(notes)),
    ];
    let hint = hints
        .into_iter()
        .find(|hint| used_width + 2 + width(hint) <= text_width)
        .unwrap_or_default();

    for row in 0..area.height {
        let mut pen = Pen::new(buffer, area, row);
        pen.skip(1).put(glyph::STRIP, theme.accent).skip(1);
        if let Some(line) = lines.get(usize::from(row)) {
            write_with_highlighted_keys(&fit(line, text_width), &mut key_flags, theme, &mut pen);
        }
        if row == last_row {
            pen.align_right(width(&hint) + 1).write(&hint, theme.faint);
        }
    }
}

/// Writes a line of a note, and consumes one of `key_flags` for each character except spaces.
///
/// Wrapping only changes whitespace, so the flags from [`strip_backticks_and_flag_keys`] still
/// match in order.
fn write_with_highlighted_keys(
    line: &str,
    key_flags: &mut impl Iterator<Item = bool>,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    for character in line.chars() {
        let is_key = if character == ' ' {
            false
        } else {
            key_flags.next().unwrap_or(false)
        };
        pen.put(character, if is_key { theme.accent } else { theme.strong });
    }
}

/// Draws a sentence about the event at which time has stopped, or else about the situation.
pub(super) fn draw_event_or_situation_headline(
    frame: &FrameInput<'_>,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let sentences = frame.headline_forms();
    let wordings: Wordings = frame
        .headline_of_explained_step()
        .into_iter()
        .chain(sentences.iter().map(|sentence| unstyled_sentence_text(sentence)))
        .map(|text| theme.spelled(&text).into_owned())
        .collect();

    let mut pen = Pen::new(buffer, area, 0);
    pen.skip(3);
    let headline = choose_longest_fitting(&wordings, pen.left());
    pen.prose(&headline, theme.strong, theme);
}

/// Returns the height of the notes. It is the same for all steps, so that the picture stays still.
pub(super) fn measure_height(input: &FrameInput<'_>, screen: Rect) -> u16 {
    let notes = &input.view.notes;
    let steps = &notes.steps;
    // Each step has a text before its answer, and one after it.
    let texts_of_step = |index| [false, true].map(|is_answered| notes.format_text(index, is_answered));
    let all_texts: Vec<String> = (0..steps.len()).flat_map(texts_of_step).flatten().collect();
    let texts = || all_texts.iter().map(String::as_str);

    // Estimate the rows for the widest line and a hint after it.
    let widest_line = texts().flat_map(str::lines).map(width).max().unwrap_or(0);
    let has_waiting_step = steps.iter().any(|step| step.asks() || step.until.is_some());
    let hint_width = if has_waiting_step {
        SHORT_HINT_WIDTH + WAIT_HINT_EXTRA_WIDTH
    } else {
        SHORT_HINT_WIDTH
    };
    let has_line_break = texts().any(|text| text.contains('\n'));
    let is_tall_presentation = input.view.presents && screen.height >= MIN_HEIGHT_FOR_THIRD_ROW;
    let min_rows = if has_line_break { 2 } else { 1 };
    let max_rows = if is_tall_presentation { 3 } else { 2 };
    let rows_with_hint = widest_line
        .saturating_add(MARGIN_WIDTH + hint_width)
        .div_ceil(screen.width)
        .clamp(min_rows, max_rows);

    // A hint may be left out, but an author's text is only truncated on a small screen.
    if screen.width < USUAL_COLUMNS || screen.height < USUAL_ROWS {
        return rows_with_hint;
    }

    // On the usual screen, a row that only a later note needs can cost the servers their cards. The
    // picture moves anyway when the run begins, because the Story appears.
    let measured_texts = if input.is_run_untouched() && screen.height == USUAL_ROWS {
        texts_of_step(current_step_index(notes))
            .into_iter()
            .flatten()
            .collect()
    } else {
        all_texts
    };
    let rows_for_text = measured_texts
        .iter()
        .map(|text| count_note_rows(text, screen.width))
        .max()
        .unwrap_or(0);
    rows_with_hint.max(rows_for_text.min(MAX_ROWS))
}

/// Removes the backticks that mark keys and commands, e.g. in ``Press `5` `g` now``. An unpaired
/// backtick is kept.
///
/// Also returns a flag for each character except whitespace: true if it was between backticks.
fn strip_backticks_and_flag_keys(note: &str) -> (String, std::vec::IntoIter<bool>) {
    // An even number of segments means that the last backtick has no partner.
    let mut segments: Vec<&str> = note.split('`').collect();
    let after_unpaired = if segments.len().is_multiple_of(2) {
        segments.pop()
    } else {
        None
    };

    let mut text = String::new();
    let mut key_flags = Vec::new();
    let mut append = |segment: &str, is_key: bool| {
        text.push_str(segment);
        for character in segment.chars() {
            if !character.is_whitespace() {
                key_flags.push(is_key);
            }
        }
    };

    for (index, segment) in segments.into_iter().enumerate() {
        let is_between_backticks = index % 2 == 1;
        append(segment, is_between_backticks);
    }
    if let Some(segment) = after_unpaired {
        append("`", false);
        append(segment, false);
    }
    (text, key_flags.into_iter())
}

/// Returns the index of the step to show. Past the end, that is the last step.
fn current_step_index(notes: &Notes) -> usize {
    notes.current.min(notes.steps.len().saturating_sub(1))
}

/// Returns e.g. `PgDn next · PgUp back · Esc hide   2/5`.
fn format_long_navigation_hint(notes: &Notes, wait_hint: Option<&str>, is_presenting: bool) -> String {
    let step_count = notes.steps.len();
    let step_number = current_step_index(notes) + 1;

    let mut hints = Vec::new();
    if let Some(wait_hint) = wait_hint {
        hints.push(wait_hint);
    } else if step_number < step_count {
        hints.push("PgDn next");
    }
    if step_number > 1 {
        hints.push("PgUp back");
    }
    // A clicker sends `Esc`, so that key does not hide the notes of a presented lecture.
    if !is_presenting {
        hints.push("Esc hide");
    }

    let keys = hints.join(" · ");
    if step_count > 1 {
        format!("{keys}   {step_number}/{step_count}")
    } else {
        keys
    }
}

/// Says how the current step ends, e.g. `PgDn answer`. Returns `None` if it doesn't wait.
fn format_wait_hint(input: &FrameInput<'_>) -> Option<String> {
    let notes = &input.view.notes;
    if notes.is_answered {
        return None;
    }
    let step = notes.steps.get(notes.current)?;
    if step.asks() {
        return Some("PgDn answer".to_owned());
    }

    let condition = step.until.as_ref()?;
    let hint = match (input.view.can_play_note(), step.is_question()) {
        (true, true) => "PgDn answer".to_owned(),
        (true, false) => "PgDn plays this".to_owned(),
        // The condition would give the answer away.
        (false, true) => "waits for the answer".to_owned(),
        (false, false) => {
            let description = format_condition_with_names(condition, input.story.names());
            format!("waits for: {description}")
        }
    };
    Some(hint)
}

/// Returns e.g. `PgDn 2/5`.
fn format_short_navigation_hint(notes: &Notes) -> String {
    let step_count = notes.steps.len();
    let step_number = current_step_index(notes) + 1;
    if step_number < step_count {
        format!("PgDn {step_number}/{step_count}")
    } else {
        format!("{step_number}/{step_count}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts the text that is drawn for `note`, and the characters that are highlighted as keys.
    #[track_caller]
    fn assert_text_and_keys(note: &str, expected_text: &str, expected_keys: &str) {
        let (text, key_flags) = strip_backticks_and_flag_keys(note);
        let keys: String = text
            .chars()
            .filter(|character| !character.is_whitespace())
            .zip(key_flags)
            .filter(|(_, is_key)| *is_key)
            .map(|(character, _)| character)
            .collect();

        assert_eq!(text, expected_text);
        assert_eq!(keys, expected_keys);
    }

    #[test]
    fn backticks_mark_keys_and_are_not_drawn() {
        assert_text_and_keys(
            "Press `5` `g`, `:read 1 x`.",
            "Press 5 g, :read 1 x.",
            "5g:read1x",
        );
        assert_text_and_keys("no keys", "no keys", "");
        assert_text_and_keys("`n` and ` alone", "n and ` alone", "n");
        assert_text_and_keys("`", "`", "");
        assert_text_and_keys("", "", "");
    }
}
