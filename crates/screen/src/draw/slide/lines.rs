//! Wraps running text, and keeps the style of each word.

use raft_play_files::teaching::slides::{ChoiceVerdict, TextSpan, TextStyle};
use ratatui::style::Modifier;
use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthChar;

use crate::draw::text::{split_at_width, width};

/// Chinese and Japanese punctuation that must not begin a line.
const CLOSING_PUNCTUATION: &str = "、。，．：；？！）」』】》";

/// A style that does not depend on the theme.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SlideSpanStyle {
    pub(super) role: ColourRole,
    pub(super) modifier: Modifier,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ColourRole {
    Text,
    Strong,
    Accent,
    Faint,
    Code,
    Right,
    Wrong,
}

/// A row of a slide's text.
#[derive(Clone, Debug, Default)]
pub(super) struct SlideTextRow {
    pub(super) spans: Vec<(String, SlideSpanStyle)>,
    /// True if it begins a block, a list item or a table row. A screenful should begin with such a
    /// row.
    pub(super) starts_block: bool,
}

/// A part of a line that is never broken, and the space after it.
#[derive(Debug, Default)]
struct UnbreakableWord {
    text: SlideTextRow,
    columns: u16,
    /// The style of the space after the word, if there is one.
    trailing_space: Option<SlideSpanStyle>,
}

/// Collects the words up to the next forced line break.
struct WordCollector {
    words: Vec<UnbreakableWord>,
    /// The width of a row. A longer word is split.
    max_width: u16,
    /// True if the next character begins a new word.
    is_word_finished: bool,
}

impl From<ColourRole> for SlideSpanStyle {
    fn from(role: ColourRole) -> Self {
        Self {
            role,
            modifier: Modifier::empty(),
        }
    }
}

impl SlideSpanStyle {
    /// Converts a Markdown style. `base_role` is the role of the surrounding words.
    fn from_text_style(style: &TextStyle, base_role: ColourRole) -> Self {
        let role = match style.verdict {
            Some(ChoiceVerdict::Right) => ColourRole::Right,
            Some(ChoiceVerdict::Wrong) => ColourRole::Wrong,
            None if style.is_code => ColourRole::Code,
            // Within bold text, only a colour can stress a word.
            None if style.is_bold && base_role == ColourRole::Strong => ColourRole::Accent,
            None if style.is_bold && base_role == ColourRole::Text => ColourRole::Strong,
            None => base_role,
        };

        let mut modifier = Modifier::empty();
        modifier.set(Modifier::ITALIC, style.is_italic);
        modifier.set(Modifier::CROSSED_OUT, style.is_struck);
        modifier.set(Modifier::UNDERLINED, style.link_url.is_some());
        Self { role, modifier }
    }
}

impl SlideTextRow {
    pub(super) fn from_text(text: &str, role: ColourRole) -> Self {
        let mut row = Self::default();
        row.push_text(text, role.into());
        row
    }

    pub(super) fn width(&self) -> u16 {
        let widths = self.spans.iter().map(|(text, _)| width(text));
        widths.fold(0, u16::saturating_add)
    }

    /// Appends text. It extends the last span if that has the same style.
    pub(super) fn push_text(&mut self, text: &str, style: SlideSpanStyle) {
        if text.is_empty() {
            return;
        }
        match self.spans.last_mut() {
            Some((last_text, last_style)) if *last_style == style => last_text.push_str(text),
            Some(_) | None => self.spans.push((text.to_owned(), style)),
        }
    }

    pub(super) fn push_spaces(&mut self, count: u16, role: ColourRole) {
        self.push_text(&" ".repeat(count.into()), role.into());
    }

    pub(super) fn append_row(&mut self, other: &Self) {
        for (text, style) in &other.spans {
            self.push_text(text, *style);
        }
    }

    /// Joins words into a row, without the space after the last one.
    fn from_words(words: &[UnbreakableWord]) -> Self {
        let mut row = Self::default();
        let mut pending_space = None;
        for word in words {
            if let Some(style) = pending_space {
                row.push_text(" ", style);
            }
            row.append_row(&word.text);
            pending_space = word.trailing_space;
        }
        row
    }
}

impl Fragment for UnbreakableWord {
    fn width(&self) -> f64 {
        self.columns.into()
    }

    fn whitespace_width(&self) -> f64 {
        if self.trailing_space.is_some() { 1.0 } else { 0.0 }
    }

    fn penalty_width(&self) -> f64 {
        0.0
    }
}

impl WordCollector {
    /// Splits text into words. A word can continue in the next text, which may have another style.
    fn add_text(&mut self, text: &str, style: SlideSpanStyle) {
        for word in text.split_inclusive(' ') {
            self.add_text_without_spaces(word.trim_end_matches(' '), style);
            if word.ends_with(' ')
                && let Some(last_word) = self.words.last_mut()
            {
                last_word.trailing_space = Some(style);
                self.is_word_finished = true;
            }
        }
    }

    /// Adds text that has no spaces. Chinese and Japanese use none, so each wide character ends a
    /// word.
    fn add_text_without_spaces(&mut self, text: &str, style: SlideSpanStyle) {
        let is_wide = |character: char| character.width() == Some(2);
        for segment in text.split_inclusive(is_wide) {
            // Closing punctuation joins the word directly before it, so that it never begins a line.
            let is_closing = segment.starts_with(|character| CLOSING_PUNCTUATION.contains(character));
            let touches_last_word = self
                .words
                .last()
                .is_some_and(|word| word.trailing_space.is_none());
            if is_closing && touches_last_word {
                self.is_word_finished = false;
            }

            for piece in split_at_width(segment, self.max_width) {
                self.extend_or_start_word(piece, style);
            }
            self.is_word_finished = segment.ends_with(is_wide);
        }
    }

    /// Appends `piece` to the last word. Starts a new word if that one is finished, or would become
    /// wider than a row.
    fn extend_or_start_word(&mut self, piece: &str, style: SlideSpanStyle) {
        let piece_width = width(piece);
        let fits_in_last_word = self
            .words
            .last()
            .is_some_and(|word| word.columns.saturating_add(piece_width) <= self.max_width);
        if self.is_word_finished || !fits_in_last_word {
            self.words.push(UnbreakableWord::default());
            self.is_word_finished = false;
        }

        let word = self.words.last_mut().expect("there is a word now");
        word.text.push_text(piece, style);
        word.columns += piece_width;
    }

    /// Removes the collected words, and returns them wrapped into rows.
    fn take_wrapped_rows(&mut self) -> Vec<SlideTextRow> {
        let words = std::mem::take(&mut self.words);
        wrap_first_fit(&words, &[self.max_width.into()])
            .into_iter()
            .filter(|line| !line.is_empty())
            .map(SlideTextRow::from_words)
            .collect()
    }
}

/// Wraps styled text into rows of up to `max_width` columns. `base_role` is the role of words
/// without a style.
pub(super) fn wrap_spans(spans: &[TextSpan], base_role: ColourRole, max_width: u16) -> Vec<SlideTextRow> {
    let mut collector = WordCollector {
        words: Vec::new(),
        max_width: max_width.max(2),
        is_word_finished: true,
    };

    let mut rows = Vec::new();
    for span in spans {
        match span {
            TextSpan::Words(text, style) => {
                collector.add_text(text, SlideSpanStyle::from_text_style(style, base_role));
            }
            TextSpan::Break => rows.extend(collector.take_wrapped_rows()),
            TextSpan::Picture(picture) => {
                collector.add_text(&format!(" {} ", picture.label()), ColourRole::Faint.into());
            }
        }
    }
    rows.extend(collector.take_wrapped_rows());
    rows
}
