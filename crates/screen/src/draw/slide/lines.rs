//! Wraps running text, and keeps the style of each word.

use raft_play_files::__private::slides::{ChoiceVerdict, TextSpan, TextStyle};
use ratatui::style::Modifier;
use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthChar;

use crate::draw::text::{pieces_of, width};

/// Signs of Chinese and Japanese that must not begin a line.
const CLOSING: &str = "、。，．：；？！）」』】》";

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
    pub(super) pieces: Vec<(String, SlideSpanStyle)>,
    /// True if it begins a block, an item or a row of a table. A screenful should begin with such a row.
    pub(super) is_start: bool,
}

/// A part of a line that is never broken, and the space after it.
#[derive(Debug, Default)]
struct UnbreakableWord {
    row: SlideTextRow,
    columns: u16,
    space: Option<SlideSpanStyle>,
}

/// Collects the words of one line.
struct WordCollector {
    all: Vec<UnbreakableWord>,
    /// The most columns of a word. A longer one is cut.
    room: u16,
    /// True if the next letter can't be joined to the last word.
    is_closed: bool,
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
    /// `plain` is the role of words without a style.
    fn of(style: &TextStyle, plain: ColourRole) -> Self {
        let role = match style.verdict {
            Some(ChoiceVerdict::Right) => ColourRole::Right,
            Some(ChoiceVerdict::Wrong) => ColourRole::Wrong,
            None if style.is_code => ColourRole::Code,
            // Within bold text, only a colour can stress a word.
            None if style.is_bold && plain == ColourRole::Strong => ColourRole::Accent,
            None if style.is_bold && plain == ColourRole::Text => ColourRole::Strong,
            None => plain,
        };

        let mut modifier = Modifier::empty();
        modifier.set(Modifier::ITALIC, style.is_italic);
        modifier.set(Modifier::CROSSED_OUT, style.is_struck);
        modifier.set(Modifier::UNDERLINED, style.address.is_some());
        Self { role, modifier }
    }
}

impl SlideTextRow {
    pub(super) fn of(text: &str, role: ColourRole) -> Self {
        let mut row = Self::default();
        row.push(text, role.into());
        row
    }

    pub(super) fn width(&self) -> u16 {
        let widths = self.pieces.iter().map(|(text, _)| width(text));
        widths.fold(0, u16::saturating_add)
    }

    pub(super) fn push(&mut self, text: &str, style: SlideSpanStyle) {
        match self.pieces.last_mut() {
            _ if text.is_empty() => {}
            Some((last, own)) if *own == style => last.push_str(text),
            Some(_) | None => self.pieces.push((text.to_owned(), style)),
        }
    }

    pub(super) fn pad(&mut self, columns: u16, role: ColourRole) {
        self.push(&" ".repeat(columns.into()), role.into());
    }

    pub(super) fn append(&mut self, other: &Self) {
        for (text, style) in &other.pieces {
            self.push(text, *style);
        }
    }
}

impl Fragment for UnbreakableWord {
    fn width(&self) -> f64 {
        self.columns.into()
    }

    fn whitespace_width(&self) -> f64 {
        u8::from(self.space.is_some()).into()
    }

    fn penalty_width(&self) -> f64 {
        0.0
    }
}

impl WordCollector {
    fn add(&mut self, text: &str, style: SlideSpanStyle) {
        for word in text.split_inclusive(' ') {
            self.add_unspaced(word.trim_end_matches(' '), style);
            if let Some(last) = self.all.last_mut().filter(|_| word.ends_with(' ')) {
                last.space = Some(style);
                self.is_closed = true;
            }
        }
    }

    /// Chinese and Japanese have no spaces, so a line can end after any of their letters.
    fn add_unspaced(&mut self, word: &str, style: SlideSpanStyle) {
        let is_wide = |letter: char| letter.width() == Some(2);
        for part in word.split_inclusive(is_wide) {
            let has_space = self.all.last().is_none_or(|last| last.space.is_some());
            self.is_closed &= has_space || !part.starts_with(|letter| CLOSING.contains(letter));

            for piece in pieces_of(part, self.room) {
                let columns = width(piece);
                let is_full = self
                    .all
                    .last()
                    .is_none_or(|last| last.columns.saturating_add(columns) > self.room);
                if std::mem::take(&mut self.is_closed) || is_full {
                    self.all.push(UnbreakableWord::default());
                }

                let last = self.all.last_mut().expect("there is a word now");
                last.row.push(piece, style);
                last.columns += columns;
            }
            self.is_closed = part.ends_with(is_wide);
        }
    }

    /// Wraps the words, and forgets them.
    fn take_rows(&mut self) -> Vec<SlideTextRow> {
        let words = std::mem::take(&mut self.all);
        let row_of = |line: &[UnbreakableWord]| {
            let mut row = SlideTextRow::default();
            let mut space = None;
            for word in line {
                if let Some(style) = space {
                    row.push(" ", style);
                }
                row.append(&word.row);
                space = word.space;
            }
            row
        };

        let lines = wrap_first_fit(&words, &[self.room.into()]).into_iter();
        lines.filter(|line| !line.is_empty()).map(row_of).collect()
    }
}

/// Wraps a text into rows of up to `room` columns. `plain` is the role of words without a style.
pub(super) fn wrap(text: &[TextSpan], plain: ColourRole, room: u16) -> Vec<SlideTextRow> {
    let mut words = WordCollector {
        all: Vec::new(),
        room: room.max(2),
        is_closed: true,
    };

    let mut rows = Vec::new();
    for span in text {
        match span {
            TextSpan::Words(text, style) => words.add(text, SlideSpanStyle::of(style, plain)),
            TextSpan::Break => rows.extend(words.take_rows()),
            TextSpan::Picture(picture) => {
                words.add(&format!(" {} ", picture.label()), ColourRole::Faint.into());
            }
        }
    }
    rows.extend(words.take_rows());
    rows
}
