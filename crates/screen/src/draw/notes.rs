//! The notes: the current step, and how to continue.

use raft_play_files::__private::language::{condition_with_names, time_of};
use raft_play_files::__private::slides::CHOICE_GAP as GAP;
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::story::text_of;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, fill, fit, longest, width, wrap, wrap_rows};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Notes, PaneInput};

/// Maximum height of the notes on the usual screen.
pub(crate) const ROWS_MAX: u16 = 4;
/// Size of the usual screen.
pub(crate) const USUAL_COLUMNS: u16 = 80;
pub(crate) const USUAL_ROWS: u16 = 24;
/// Columns beside the text.
const EDGES: u16 = 4;

/// Wraps a text. The choices of a question keep their own lines and their gaps.
fn lines_of(text: &str, room: u16) -> Vec<String> {
    let of_line = |line: &str| {
        let choices = line.split(GAP).flat_map(|choice| wrap(choice, room));
        match text.contains('\n') {
            true if width(line) <= room => vec![line.to_owned()],
            true if line.contains(GAP) => fill(&choices.collect::<Vec<_>>(), GAP, room),
            _ => wrap(line, room),
        }
    };
    text.lines().flat_map(of_line).collect()
}

/// Returns the number of rows that a note needs on a screen of this width.
pub(crate) fn rows_of(text: &str, columns: u16) -> u16 {
    let (text, _) = without_backticks(text);
    let rows = lines_of(&text, columns.saturating_sub(EDGES)).len();
    u16::try_from(rows).unwrap_or(u16::MAX)
}

/// Draws the current note.
pub fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let notes = &input.view.notes;
    let Some(step) = notes
        .steps
        .get(notes.current.min(notes.steps.len().saturating_sub(1)))
    else {
        return;
    };
    let room = area.width.saturating_sub(EDGES);
    let (text, mut is_key) = without_backticks(&theme.spelled(step.shown(notes.is_answered)));
    let mut lines = lines_of(&text, room);
    if lines.len() > usize::from(area.height) {
        lines = wrap_rows(&text, room, area.height);
    }
    let last = lines
        .get(usize::from(area.height.max(1)) - 1)
        .map_or(0, |line| width(line));
    let names = input.story.names();
    let hint = [
        long_hint(notes, names, input.view.presents),
        short_hint(notes, names),
    ]
    .into_iter()
    .find(|hint| last + 2 + width(hint) <= room)
    .unwrap_or_default();
    for row in 0..area.height {
        let mut pen = Pen::new(buffer, area, row);
        pen.skip(1).put(glyph::STRIP, theme.accent).skip(1);
        if let Some(line) = lines.get(usize::from(row)) {
            for character in fit(line, room).chars() {
                // Line breaks only replace spaces, so all other characters keep their order.
                let is_key = if character == ' ' {
                    false
                } else {
                    is_key.next().unwrap_or(false)
                };
                pen.put(character, if is_key { theme.accent } else { theme.strong });
            }
        }
        if row + 1 == area.height {
            pen.align_right(width(&hint) + 1).write(&hint, theme.faint);
        }
    }
}

/// Tells the event at which time stands, or else the situation.
pub(super) fn draw_headline(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let forms = input.headlines();
    let forms: Vec<_> = forms
        .iter()
        .map(|form| theme.spelled(&text_of(form)).into_owned())
        .collect();

    let mut pen = Pen::new(buffer, area, 0);
    let text = longest(&forms, pen.skip(3).left());
    pen.prose(&text, theme.strong, theme);
}

/// Returns the height of the notes. It is the same for all steps, so that the picture stays still.
pub(super) fn rows(input: &PaneInput<'_>, screen: Rect) -> u16 {
    /// Room beside the text, for the edge and a short hint.
    const BESIDE: u16 = 4 + 10;
    let texts = input
        .view
        .notes
        .steps
        .iter()
        .flat_map(|step| [step.shown(false), step.shown(true)]);
    let least = 1 + u16::from(texts.clone().any(|text| text.contains('\n')));
    let needed = texts
        .clone()
        .map(|text| rows_of(text, screen.width))
        .max()
        .unwrap_or(0);
    let widest = texts.flat_map(str::lines).map(width).max().unwrap_or(0);
    let most = if input.view.presents && screen.height >= 30 {
        3
    } else {
        2
    };
    let asks = input
        .view
        .notes
        .steps
        .iter()
        .any(|step| step.asks() || step.until.is_some());
    let with_hint = widest
        .saturating_add(BESIDE + if asks { 12 } else { 0 })
        .div_ceil(screen.width)
        .clamp(least, most);

    // A hint may be left out, but an author's text is cut only on a small screen.
    if screen.width < USUAL_COLUMNS || screen.height < USUAL_ROWS {
        return with_hint;
    }
    with_hint.max(needed.min(ROWS_MAX))
}

/// Removes the backticks that mark keys and commands. For each character except spaces, also
/// returns whether it is part of a key or a command. A backtick without a partner is kept.
fn without_backticks(text: &str) -> (String, std::vec::IntoIter<bool>) {
    let mut parts: Vec<&str> = text.split('`').collect();
    let unpaired = if parts.len().is_multiple_of(2) {
        parts.pop()
    } else {
        None
    };
    let mut shown = String::new();
    let mut is_key = Vec::new();
    let mut add = |part: &str, is_marked: bool| {
        shown.push_str(part);
        is_key.extend(
            part.chars()
                .filter(|character| !character.is_whitespace())
                .map(|_| is_marked),
        );
    };
    for (number, part) in parts.into_iter().enumerate() {
        add(part, number % 2 == 1);
    }
    if let Some(rest) = unpaired {
        add("`", false);
        add(rest, false);
    }
    (shown, is_key.into_iter())
}

fn long_hint(notes: &Notes, names: &ServerNames, presents: bool) -> String {
    let count = notes.steps.len();
    let place = notes.current.min(count.saturating_sub(1)) + 1;
    let next = match awaited(notes, names) {
        Some(awaited) => format!("{awaited} · "),
        None if place < count => "PgDn next · ".to_owned(),
        None => String::new(),
    };
    let back = if place > 1 { "PgUp back · " } else { "" };
    let of = if count > 1 {
        format!("   {place}/{count}")
    } else {
        String::new()
    };
    // A clicker sends `Esc`, so it does not hide the notes of a presented lecture.
    let keys = format!("{next}{back}{}", if presents { "" } else { "Esc hide" });
    format!("{}{of}", keys.trim_end_matches(" · "))
}

/// Describes what the current step waits for. The condition of a question would be its answer.
fn awaited(notes: &Notes, names: &ServerNames) -> Option<String> {
    let step = notes.steps.get(notes.current).filter(|_| !notes.is_answered)?;
    match &step.until {
        _ if step.asks() => Some("PgDn answer".to_owned()),
        Some(_) if step.is_question() => Some("waits for the answer".to_owned()),
        Some(until) if time_of(until).is_some() => Some("PgDn plays this".to_owned()),
        Some(until) => Some(format!("waits for: {}", condition_with_names(until, names))),
        None => None,
    }
}

fn short_hint(notes: &Notes, names: &ServerNames) -> String {
    let count = notes.steps.len();
    let place = notes.current.min(count.saturating_sub(1)) + 1;
    if let Some(awaited) = awaited(notes, names) {
        awaited
    } else if place < count {
        format!("PgDn {place}/{count}")
    } else {
        format!("{place}/{count}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backticks_mark_keys_and_are_not_drawn() {
        let marked = |text: &str| {
            let (shown, is_key) = without_backticks(text);
            let solid = shown.chars().filter(|character| !character.is_whitespace());
            let keys: String = solid
                .zip(is_key)
                .filter(|(_, is_key)| *is_key)
                .map(|(key, _)| key)
                .collect();
            (shown, keys)
        };
        let is = |shown: &str, keys: &str| (shown.to_owned(), keys.to_owned());
        assert_eq!(
            marked("Press `5` `g`, `:read 1 x`."),
            is("Press 5 g, :read 1 x.", "5g:read1x")
        );
        assert_eq!(marked("no keys"), is("no keys", ""));
        assert_eq!(marked("`n` and ` alone"), is("n and ` alone", "n"));
        assert_eq!(marked("`"), is("`", ""));
        assert_eq!(marked(""), is("", ""));
    }
}
