//! Text output on a row of cells. Text is truncated at the edge of the area.

use std::borrow::Cow;

use raft_consensus::types::{NodeId, Term};
use raft_simulator::playground::ServerNames;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_ellipsis::truncate_str;
use unicode_width::UnicodeWidthStr;

use crate::draw::theme::{Theme, glyph};

/// Returns the width of a text in columns.
pub fn width(text: &str) -> u16 {
    u16::try_from(text.width()).unwrap_or(u16::MAX)
}

/// Truncates a text to the given width. Truncated text ends with `…`.
pub fn fit(text: &str, columns: u16) -> Cow<'_, str> {
    // Most texts fit, and measuring is faster than splitting into graphemes.
    if width(text) <= columns {
        return Cow::Borrowed(text);
    }
    truncate_str(text, columns.into())
}

/// Returns the length in bytes of the longest prefix of `text` that fits into `columns` columns.
fn fitting_prefix_len(text: &str, columns: u16) -> usize {
    let mut prefix_len = 0;
    for (offset, character) in text.char_indices() {
        // Measure the whole prefix, because its width can differ from the sum of its characters'.
        let longer_len = offset + character.len_utf8();
        if width(&text[..longer_len]) > columns {
            break;
        }
        prefix_len = longer_len;
    }
    prefix_len
}

/// Returns true for printable ASCII and box-drawing characters. Each takes one cell, and never
/// combines with another such character.
const fn is_one_cell(character: char) -> bool {
    matches!(character, ' '..='~' | '─'..='╿')
}

/// Wraps a text into lines of up to `columns` columns. Breaks between words if possible. An empty
/// text becomes one empty line.
pub fn wrap(text: &str, columns: u16) -> Vec<String> {
    let columns = columns.max(1);
    let words = text.split_whitespace();
    let pieces: Vec<&str> = words.flat_map(|word| split_at_width(word, columns)).collect();
    if pieces.is_empty() {
        return vec![String::new()];
    }
    fill(&pieces, " ", columns)
}

/// Splits a text into pieces of up to `columns` columns, even within a word.
pub(crate) fn split_at_width(text: &str, columns: u16) -> impl Iterator<Item = &str> {
    let mut remaining = text;
    std::iter::from_fn(move || {
        // Each piece has at least one character, or a very wide one would never be consumed.
        let first_character_len = remaining.chars().next()?.len_utf8();

        // No character has fewer bytes than columns, so a short text needs no measuring.
        let is_short = remaining.len() <= usize::from(columns);
        let piece_len = if is_short {
            remaining.len()
        } else {
            fitting_prefix_len(remaining, columns).max(first_character_len)
        };

        let (piece, after_piece) = remaining.split_at(piece_len);
        remaining = after_piece;
        Some(piece)
    })
}

/// Joins items with `gap` into lines of up to `columns` columns. A wider item gets its own line.
pub fn fill(items: &[impl AsRef<str>], gap: &str, columns: u16) -> Vec<String> {
    let fragments: Vec<_> = items
        .iter()
        .map(|item| WrapFragment {
            text: item.as_ref(),
            gap,
        })
        .collect();

    let mut lines = Vec::new();
    for line_fragments in wrap_first_fit(&fragments, &[columns.into()]) {
        if !line_fragments.is_empty() {
            let texts: Vec<&str> = line_fragments.iter().map(|fragment| fragment.text).collect();
            lines.push(texts.join(gap));
        }
    }
    lines
}

/// An item to wrap. `textwrap`'s fragments add up the widths of characters, which is wrong for
/// emoji.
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
    let max_lines = usize::from(rows.max(1));
    if lines.len() > max_lines {
        let overlong_line = lines.split_off(max_lines - 1).join(" ");
        lines.push(overlong_line);
    }
    lines
}

/// Returns the first of `forms` that fits, or else the last one, truncated. Callers list the forms
/// from longest to shortest.
pub(crate) fn choose_longest_fitting(forms: &[impl AsRef<str>], columns: u16) -> String {
    for form in forms {
        if width(form.as_ref()) <= columns {
            return form.as_ref().to_owned();
        }
    }

    let shortest = forms.last().map_or("", AsRef::as_ref);
    fit(shortest, columns).into_owned()
}

/// Returns the number of decimal digits.
pub(crate) fn count_digits(number: u64) -> u16 {
    u16::try_from(number.checked_ilog10().unwrap_or(0) + 1).unwrap_or(20)
}

/// Writes text to one row of an area, from left to right.
pub struct Pen<'b> {
    buffer: &'b mut Buffer,
    x: u16,
    y: u16,
    /// The first column after the area. Invariant: `x <= end`.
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
        let free_columns = self.left();
        if free_columns == 0 {
            return self;
        }

        let text = fit(text, free_columns);
        // A title must not inherit the dimness of its frame.
        let style = Style::new().remove_modifier(Modifier::DIM).patch(style);
        #[cfg(test)]
        super::tests::record_overdrawn_cells(self.buffer, Rect::new(self.x, self.y, width(&text), 1));

        // Fast path: splitting such simple texts into graphemes would take a tenth of a frame.
        if text.chars().all(is_one_cell) {
            for character in text.chars() {
                self.buffer[(self.x, self.y)].set_char(character).set_style(style);
                self.x += 1;
            }
        } else {
            let (next_x, _) = self
                .buffer
                .set_stringn(self.x, self.y, text, free_columns.into(), style);
            self.x = next_x;
        }
        self
    }

    /// Writes one character.
    pub fn put(&mut self, character: char, style: Style) -> &mut Self {
        self.write(character.encode_utf8(&mut [0; 4]), style)
    }

    /// Draws a line that is `permille` thousandths of `columns` long. It is empty only at 0.
    pub(crate) fn draw_progress_bar(&mut self, permille: u64, columns: u16, style: Style) -> &mut Self {
        let length = (permille.min(1000) * u64::from(columns)).div_ceil(1000);
        for _ in 0..length {
            self.put(glyph::LINE, style);
        }
        self
    }

    /// Writes a text. Names of servers are bold, and terms have their colour.
    pub fn prose(&mut self, text: &str, style: Style, theme: &Theme) -> &mut Self {
        let text = fit(text, self.left());

        let mut previous_word = "";
        for word_with_space in text.split_inclusive(' ') {
            let word = word_with_space.trim_end();

            // Only the start of a word is highlighted: not the `'s` of `Bob's`, or the `)` of `3)`.
            let (prefix, prefix_style) = match server_name_prefix(word, theme.names()) {
                Some(name) => (name, style.add_modifier(Modifier::BOLD)),
                None => (
                    up_to_last_digit(word),
                    colour_if_term_number(previous_word, word, style, theme),
                ),
            };
            let suffix = &word_with_space[prefix.len()..];
            self.write(prefix, prefix_style).write(suffix, style);
            previous_word = word;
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

/// Returns a word up to its last digit, e.g. `S3` for `S3).`. Empty if it has no digits.
fn up_to_last_digit(word: &str) -> &str {
    word.trim_end_matches(|character: char| !character.is_ascii_digit())
}

/// Returns the server name that a word starts with, e.g. `Bob` for `Bob's`, or `S3` for `S3,`.
/// A name within a word, as in `owner=Bob`, is the user's text and doesn't count.
fn server_name_prefix<'w>(word: &'w str, names: &ServerNames) -> Option<&'w str> {
    let stem = word.trim_end_matches(['.', ',', ':', ';', '?']);
    let stem = stem.strip_suffix("'s").unwrap_or(stem);

    // A custom name such as `a` or `left` can't be told from the words around it.
    let is_ordinary_word = stem.chars().all(|character| character.is_ascii_lowercase());
    if !is_ordinary_word && names.all().any(|(_, name)| name == stem) {
        return Some(stem);
    }

    // A default name such as `S3` only counts if that server has no custom name.
    let default_name = up_to_last_digit(word);
    let number = default_name.strip_prefix('S')?.parse().ok()?;
    if names.custom_name(NodeId::new(number)).is_some() {
        return None;
    }
    Some(default_name)
}

/// Returns `style` in the term's colour if `word` is the number in `term 3` or `(t 3)`. Otherwise
/// returns `style` unchanged.
fn colour_if_term_number(previous_word: &str, word: &str, style: Style, theme: &Theme) -> Style {
    if !matches!(previous_word.trim_start_matches('('), "term" | "t") {
        return style;
    }
    let Ok(number) = up_to_last_digit(word).trim_start_matches('(').parse() else {
        return style;
    };
    style.patch(theme.term(Term::new(number)).add_modifier(Modifier::BOLD))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fit_truncates_only_text_that_is_too_wide() {
        assert_eq!(fit("S3 leads", 8), "S3 leads");
        assert_eq!(fit("S3 leads", 7), "S3 lea…");
        assert_eq!(fit("S3", 0), "");
        assert_eq!(fit("🇵🇱🇩🇪🇫🇷", 4), "🇵🇱…", "a flag has two characters");
        assert_eq!(fit("السلام عليكم", 8), "السلام …");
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
    fn wrap_rows_puts_overflow_into_last_row() {
        assert_eq!(wrap_rows("who runs out first", 8, 2), ["who runs", "out first"]);
        assert_eq!(
            wrap_rows("who runs out first", 8, 9),
            ["who runs", "out", "first"]
        );
        assert_eq!(wrap_rows("who runs out", 8, 0), ["who runs out"]);
    }
}
