//! Text output on a row of cells. Text is truncated at the edge of the area.

use std::borrow::Cow;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::__private::ServerNames;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr;

use crate::draw::theme::{Theme, glyph};

/// Returns the width of a text in columns.
pub fn width(text: &str) -> u16 {
    u16::try_from(text.width()).unwrap_or(u16::MAX)
}

/// Truncates a text to the given width. Truncated text ends with `…`.
pub fn fit(text: &str, columns: u16) -> Cow<'_, str> {
    if width(text) <= columns {
        return Cow::Borrowed(text);
    }
    if columns == 0 {
        return Cow::Borrowed("");
    }
    let mut kept = text[..head(text, columns - 1)].to_owned();
    kept.push(glyph::ELLIPSIS);
    Cow::Owned(kept)
}

/// Returns the number of bytes of `text` that fit into `columns` columns. The width of a text can
/// differ from the sum of its characters' widths.
fn head(text: &str, columns: u16) -> usize {
    let mut end = 0;
    for (at, character) in text.char_indices() {
        let next = at + character.len_utf8();
        if width(&text[..next]) > columns {
            break;
        }
        end = next;
    }
    end
}

/// True for printable ASCII and the lines of boxes. Each takes one cell, and joins no neighbour of its kind.
const fn is_one_cell(character: char) -> bool {
    matches!(character, ' '..='~' | '─'..='╿')
}

/// Wraps a text into lines of up to `columns` columns. Breaks between words if possible.
pub fn wrap(text: &str, columns: u16) -> Vec<String> {
    let columns = columns.max(1);
    let words = text.split_whitespace();
    let pieces: Vec<&str> = words.flat_map(|word| pieces_of(word, columns)).collect();
    if pieces.is_empty() {
        return vec![String::new()];
    }
    fill(&pieces, " ", columns)
}

/// Cuts a text into pieces of up to `columns` columns, wherever that falls.
pub(crate) fn pieces_of(mut text: &str, columns: u16) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        // Take at least one character, so that the pieces end.
        let first = text.chars().next()?.len_utf8();

        // No character has fewer bytes than columns, so a short text needs no measuring.
        let is_short = text.len() <= usize::from(columns);
        let end = if is_short {
            text.len()
        } else {
            head(text, columns).max(first)
        };
        let piece;
        (piece, text) = text.split_at(end);
        Some(piece)
    })
}

/// Joins items with `gap` into lines of up to `columns` columns. A wider item gets its own line.
pub fn fill(items: &[impl AsRef<str>], gap: &str, columns: u16) -> Vec<String> {
    let items: Vec<_> = items
        .iter()
        .map(|item| WrapFragment {
            text: item.as_ref(),
            gap,
        })
        .collect();
    let lines = wrap_first_fit(&items, &[columns.into()]).into_iter();
    let joined = |line: &[WrapFragment<'_>]| line.iter().map(|item| item.text).collect::<Vec<_>>().join(gap);
    lines.filter(|line| !line.is_empty()).map(joined).collect()
}

/// A part of a line. `textwrap` itself would add the widths of characters, which is wrong for emoji.
#[derive(Debug)]
struct WrapFragment<'a> {
    text: &'a str,
    gap: &'a str,
}

impl Fragment for WrapFragment<'_> {
    fn width(&self) -> f64 {
        width(self.text).into()
    }

    fn whitespace_width(&self) -> f64 {
        width(self.gap).into()
    }

    fn penalty_width(&self) -> f64 {
        0.0
    }
}

/// Wraps a text into up to `rows` lines. If it is too long, the last line contains the rest and is
/// too wide.
pub fn wrap_rows(text: &str, columns: u16, rows: u16) -> Vec<String> {
    let mut lines = wrap(text, columns);
    let rows = usize::from(rows.max(1));
    if lines.len() > rows {
        let rest = lines.split_off(rows - 1).join(" ");
        lines.push(rest);
    }
    lines
}

/// Returns the first of several forms that fits, or else the last one, truncated.
pub(crate) fn longest(forms: &[impl AsRef<str>], columns: u16) -> String {
    let mut forms = forms.iter().map(AsRef::as_ref);
    let last = forms.clone().next_back().unwrap_or_default();
    fit(forms.find(|form| width(form) <= columns).unwrap_or(last), columns).into_owned()
}

/// Returns the number of decimal digits.
pub(crate) fn digits(number: u64) -> u16 {
    u16::try_from(number.checked_ilog10().unwrap_or(0) + 1).unwrap_or(20)
}

/// Returns a bar that is filled to `permille` thousandths.
pub fn gauge(permille: u64, columns: u16) -> String {
    let full = (permille.min(1000) * u64::from(columns) + 500) / 1000;
    (0..u64::from(columns))
        .map(|cell| if cell < full { glyph::FULL } else { glyph::SPENT })
        .collect()
}

/// Writes text to one row of an area, from left to right.
pub struct Pen<'b> {
    buffer: &'b mut Buffer,
    x: u16,
    y: u16,
    end: u16,
}

impl<'b> Pen<'b> {
    /// Starts at the left edge of the row. If the area has no such row, nothing is written.
    pub fn new(buffer: &'b mut Buffer, area: Rect, row: u16) -> Self {
        let area = area.intersection(*buffer.area());
        let end = if row < area.height { area.right() } else { area.x };
        Self {
            buffer,
            x: area.x,
            y: area.y + row.min(area.height.saturating_sub(1)),
            end,
        }
    }

    /// Writes a text, truncated to the remaining width.
    pub fn write(&mut self, text: &str, style: Style) -> &mut Self {
        let room = self.left();
        if room > 0 {
            let text = fit(text, room);
            // A title must not inherit the dimness of its frame.
            let style = Style::new().remove_modifier(Modifier::DIM).patch(style);
            #[cfg(test)]
            super::tests::claim(self.buffer, Rect::new(self.x, self.y, width(&text), 1));

            // Finding the graphemes of these texts would take a tenth of a frame.
            if text.chars().all(is_one_cell) {
                for character in text.chars() {
                    self.buffer[(self.x, self.y)].set_char(character).set_style(style);
                    self.x += 1;
                }
            } else {
                (self.x, _) = self.buffer.set_stringn(self.x, self.y, text, room.into(), style);
            }
        }
        self
    }

    /// Writes one character.
    pub fn put(&mut self, character: char, style: Style) -> &mut Self {
        self.write(character.encode_utf8(&mut [0; 4]), style)
    }

    /// Draws a line that is `permille` thousandths of `columns` long. It is empty only at 0.
    pub(crate) fn bar(&mut self, permille: u64, columns: u16, style: Style) -> &mut Self {
        for _ in 0..(permille.min(1000) * u64::from(columns)).div_ceil(1000) {
            self.put(glyph::LINE, style);
        }
        self
    }

    /// Writes a text. Names of servers are bold, and terms have their colour.
    pub fn prose(&mut self, text: &str, style: Style, theme: &Theme) -> &mut Self {
        let room = self.left();
        let text = fit(text, room);
        let mut previous = "";
        for piece in text.split_inclusive(' ') {
            let word = piece.trim_end();
            let (marked, own) = match server_in(word, theme.names()) {
                Some(name) => (name, style.add_modifier(Modifier::BOLD)),
                // Exclude punctuation after a number: `term 3)`.
                None => (bare(word), term_style(previous, word, style, theme)),
            };
            self.write(marked, own).write(&piece[marked.len()..], style);
            previous = word;
        }
        self
    }

    /// Skips columns.
    pub fn skip(&mut self, columns: u16) -> &mut Self {
        self.x = self.x.saturating_add(columns).min(self.end);
        self
    }

    /// Moves to `columns` columns before the right edge, unless the current position is further
    /// right.
    pub fn align_right(&mut self, columns: u16) -> &mut Self {
        self.x = self.x.max(self.end.saturating_sub(columns));
        self
    }

    /// Returns the remaining width.
    pub fn left(&self) -> u16 {
        self.end.saturating_sub(self.x)
    }
}

/// Returns a word up to its last digit. Empty if it has no digits.
fn bare(word: &str) -> &str {
    word.trim_end_matches(|character: char| !character.is_ascii_digit())
}

/// Returns the beginning of a word that names a server: `Bob` in `Bob's`. A name within a word, as in
/// `owner=Bob`, is a part of a user's text.
fn server_in<'w>(word: &'w str, names: &ServerNames) -> Option<&'w str> {
    let stem = word.trim_end_matches(['.', ',', ':', ';', '?']);
    let stem = stem.strip_suffix("'s").unwrap_or(stem);
    // A name such as `a` or `left` can't be told from the words around it.
    let is_plain_word = stem.chars().all(|letter| letter.is_ascii_lowercase());
    if !is_plain_word && names.all().any(|(_, name)| name == stem) {
        return Some(stem);
    }

    let usual = bare(word);
    let id = NodeId::new(usual.strip_prefix('S')?.parse().ok()?);
    names.custom_name(id).is_none().then_some(usual)
}

fn term_style(previous: &str, word: &str, style: Style, theme: &Theme) -> Style {
    let number = bare(word).trim_start_matches('(').parse().ok();
    match number.filter(|_| matches!(previous.trim_start_matches('('), "term" | "t")) {
        Some(term) => style.patch(theme.term(Term::new(term)).add_modifier(Modifier::BOLD)),
        None => style,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_that_fits_is_left_alone() {
        assert_eq!(fit("S3 leads", 8), "S3 leads");
        assert_eq!(fit("S3 leads", 7), "S3 lea…");
        assert_eq!(fit("S3", 0), "");
        assert_eq!(width(&fit("漢字漢字", 5)), 5);
        assert_eq!(width(&fit("漢字漢字", 4)), 3, "half a character is none");
        for columns in 0..9 {
            for text in [
                "❤\u{fe0f}❤\u{fe0f}❤\u{fe0f}❤\u{fe0f}❤\u{fe0f}",
                "👩\u{200d}👩\u{200d}👧e\u{301}e\u{301}👧👧👧",
            ] {
                assert!(width(&fit(text, columns)) <= columns, "{text} in {columns}");
            }
        }
    }

    #[test]
    fn lines_break_between_words_and_inside_long_ones() {
        assert_eq!(wrap("who runs out first", 8), ["who runs", "out", "first"]);
        assert_eq!(wrap("abcdefgh ij", 3), ["abc", "def", "gh", "ij"]);
        assert_eq!(wrap("", 3), [""]);
        assert_eq!(wrap("漢字", 1), ["漢", "字"]);
        assert_eq!(wrap("abc", 0), ["a", "b", "c"]);
    }

    #[test]
    fn what_has_no_row_of_its_own_stands_in_the_last() {
        assert_eq!(wrap_rows("who runs out first", 8, 2), ["who runs", "out first"]);
        assert_eq!(
            wrap_rows("who runs out first", 8, 9),
            ["who runs", "out", "first"]
        );
        assert_eq!(wrap_rows("who runs out", 8, 0), ["who runs out"]);
    }

    #[test]
    fn a_gauge_is_empty_only_when_nothing_is_left() {
        assert_eq!(gauge(1000, 4), "████");
        assert_eq!(gauge(500, 4), "██░░");
        assert_eq!(gauge(0, 4), "░░░░");
        assert_eq!(gauge(9999, 2), "██");
    }
}
