//! Wraps running text, and keeps the style of each word.

use raft_play_files::__private::lessons::{Look, Span, Verdict};
use ratatui::style::Modifier;
use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthChar;

use crate::draw::text::{pieces_of, width};

/// Signs of Chinese and Japanese that must not begin a line.
const CLOSING: &str = "、。，．：；？！）」』】》";

/// A style that does not depend on the theme.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ink {
    pub(super) role: Role,
    pub(super) modifier: Modifier,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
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
pub(super) struct Row {
    pub(super) pieces: Vec<(String, Ink)>,
    /// True if it begins a block, an item or a row of a table. A screenful should begin with such a row.
    pub(super) is_start: bool,
}

/// A part of a line that is never broken, and the space after it.
#[derive(Debug, Default)]
struct Word {
    row: Row,
    columns: u16,
    space: Option<Ink>,
}

/// Collects the words of one line.
struct Words {
    all: Vec<Word>,
    /// The most columns of a word. A longer one is cut.
    room: u16,
    /// True if the next letter can't be joined to the last word.
    is_closed: bool,
}

impl From<Role> for Ink {
    fn from(role: Role) -> Self {
        Self {
            role,
            modifier: Modifier::empty(),
        }
    }
}

impl Ink {
    /// `plain` is the role of words without a style.
    fn of(look: &Look, plain: Role) -> Self {
        let role = match look.verdict {
            Some(Verdict::Right) => Role::Right,
            Some(Verdict::Wrong) => Role::Wrong,
            None if look.is_code => Role::Code,
            // Within bold text, only a colour can stress a word.
            None if look.is_bold && plain == Role::Strong => Role::Accent,
            None if look.is_bold && plain == Role::Text => Role::Strong,
            None => plain,
        };

        let mut modifier = Modifier::empty();
        modifier.set(Modifier::ITALIC, look.is_italic);
        modifier.set(Modifier::CROSSED_OUT, look.is_struck);
        modifier.set(Modifier::UNDERLINED, look.address.is_some());
        Self { role, modifier }
    }
}

impl Row {
    pub(super) fn of(text: &str, role: Role) -> Self {
        let mut row = Self::default();
        row.push(text, role.into());
        row
    }

    pub(super) fn width(&self) -> u16 {
        let widths = self.pieces.iter().map(|(text, _)| width(text));
        widths.fold(0, u16::saturating_add)
    }

    pub(super) fn push(&mut self, text: &str, ink: Ink) {
        match self.pieces.last_mut() {
            _ if text.is_empty() => {}
            Some((last, own)) if *own == ink => last.push_str(text),
            Some(_) | None => self.pieces.push((text.to_owned(), ink)),
        }
    }

    pub(super) fn pad(&mut self, columns: u16, role: Role) {
        self.push(&" ".repeat(columns.into()), role.into());
    }

    pub(super) fn append(&mut self, other: &Self) {
        for (text, ink) in &other.pieces {
            self.push(text, *ink);
        }
    }
}

impl Fragment for Word {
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

impl Words {
    fn add(&mut self, text: &str, ink: Ink) {
        for word in text.split_inclusive(' ') {
            self.add_unspaced(word.trim_end_matches(' '), ink);
            if let Some(last) = self.all.last_mut().filter(|_| word.ends_with(' ')) {
                last.space = Some(ink);
                self.is_closed = true;
            }
        }
    }

    /// Chinese and Japanese have no spaces, so a line can end after any of their letters.
    fn add_unspaced(&mut self, word: &str, ink: Ink) {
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
                    self.all.push(Word::default());
                }

                let last = self.all.last_mut().expect("there is a word now");
                last.row.push(piece, ink);
                last.columns += columns;
            }
            self.is_closed = part.ends_with(is_wide);
        }
    }

    /// Wraps the words, and forgets them.
    fn take_rows(&mut self) -> Vec<Row> {
        let words = std::mem::take(&mut self.all);
        let row_of = |line: &[Word]| {
            let mut row = Row::default();
            let mut space = None;
            for word in line {
                if let Some(ink) = space {
                    row.push(" ", ink);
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
pub(super) fn wrap(text: &[Span], plain: Role, room: u16) -> Vec<Row> {
    let mut words = Words {
        all: Vec::new(),
        room: room.max(2),
        is_closed: true,
    };

    let mut rows = Vec::new();
    for span in text {
        match span {
            Span::Words(text, look) => words.add(text, Ink::of(look, plain)),
            Span::Break => rows.extend(words.take_rows()),
            Span::Picture(picture) => words.add(&format!(" {} ", picture.label()), Role::Faint.into()),
        }
    }
    rows.extend(words.take_rows());
    rows
}
