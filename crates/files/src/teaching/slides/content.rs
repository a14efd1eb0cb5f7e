//! The text of a slide. It has no markup, so every host can show it safely.

use super::picture::SlidePicture;

/// The gap between two choices in the text of a note.
pub const CHOICE_GAP: &str = "   ";

/// A paragraph, or something else that begins on a new line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TextBlock {
    /// A heading below the title of the slide.
    Heading(RichText),
    /// A paragraph.
    Paragraph(RichText),
    /// A list.
    List {
        /// The number of its first item. `None` for bullets.
        start: Option<u64>,
        /// The items.
        items: Vec<ListItem>,
    },
    /// A table.
    Table {
        /// The alignment of each column.
        columns: Vec<ColumnAlignment>,
        /// The rows, the header first. Each has a cell for each column.
        rows: Vec<Vec<RichText>>,
    },
    /// Lines of code.
    Code(Vec<String>),
    /// A quotation.
    Quotation(Vec<TextBlock>),
    /// The choices of a question.
    Choices(Vec<QuestionChoice>),
}

/// An item of a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListItem {
    /// Whether its box has a cross. `None` without a box.
    pub is_crossed: Option<bool>,
    /// Its content.
    pub blocks: Vec<TextBlock>,
}

/// The alignment of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnAlignment {
    /// At the left edge.
    Left,
    /// In the middle.
    Centre,
    /// At the right edge.
    Right,
}

/// A choice of a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuestionChoice {
    /// Its text, which begins with its letter.
    pub text: RichText,
    /// True if the author has marked it as right.
    pub is_right: bool,
    /// The mark that the audience sees. `None` while the question is open.
    pub verdict: Option<ChoiceVerdict>,
}

/// The mark of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChoiceVerdict {
    /// It is right.
    Right,
    /// A student has chosen it, but it is wrong.
    Wrong,
}

/// Running text.
pub type RichText = Vec<TextSpan>;

/// A part of running text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TextSpan {
    /// Words without control characters.
    Words(String, TextStyle),
    /// A line break.
    Break,
    /// A picture.
    Picture(SlidePicture),
}

/// The style of words.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct TextStyle {
    /// True for bold.
    pub is_bold: bool,
    /// True for italics.
    pub is_italic: bool,
    /// True for code, and for the source of a formula.
    pub is_code: bool,
    /// True if they are struck out.
    pub is_struck: bool,
    /// The address of a link. It is only ever shown, and never opened.
    pub address: Option<std::sync::Arc<str>>,
    /// The mark of an answer.
    pub verdict: Option<ChoiceVerdict>,
}

impl TextSpan {
    /// Returns words without a style.
    pub fn plain(words: impl Into<String>) -> Self {
        Self::Words(words.into(), TextStyle::default())
    }

    /// True for a picture.
    pub const fn is_picture(&self) -> bool {
        matches!(self, Self::Picture(_))
    }
}

impl TextBlock {
    /// True for the blocks that a caption can have.
    pub const fn is_prose(&self) -> bool {
        matches!(self, Self::Paragraph(_) | Self::Choices(_))
    }

    /// Returns its words without their styles, with a line for each paragraph, item and row.
    pub(super) fn lines(&self) -> Vec<String> {
        let of_all = |blocks: &[Self]| blocks.iter().flat_map(Self::lines).collect::<Vec<_>>();
        match self {
            Self::Heading(text) | Self::Paragraph(text) => vec![words_of(text)],
            Self::List { items, .. } => items.iter().flat_map(|item| of_all(&item.blocks)).collect(),
            Self::Table { rows, .. } => {
                let of_row = |row: &Vec<RichText>| row.iter().map(|cell| words_of(cell)).collect::<Vec<_>>();
                rows.iter().map(|row| of_row(row).join(" | ")).collect()
            }
            Self::Code(lines) => lines.iter().map(|line| super::markdown::plain(line)).collect(),
            Self::Quotation(blocks) => of_all(blocks),
            Self::Choices(choices) => {
                let all: Vec<String> = choices.iter().map(|choice| words_of(&choice.text)).collect();
                vec![all.join(CHOICE_GAP)]
            }
        }
    }
}

/// Returns a text as one line without styles.
pub(super) fn words_of(text: &[TextSpan]) -> String {
    let mut line = String::new();
    for span in text {
        match span {
            TextSpan::Words(words, _) => line.push_str(words),
            TextSpan::Break => line.push(' '),
            TextSpan::Picture(picture) => line.extend([" ", &picture.label(), " "]),
        }
    }
    super::markdown::plain(&line)
}

/// Returns the blocks for the text of a scene's note. Its second line can have the choices for a vote, and
/// backticks mark keys.
pub fn blocks_of_note(note: &str) -> Vec<TextBlock> {
    let choice = |words: &str| QuestionChoice {
        text: vec![TextSpan::plain(words.trim())],
        is_right: false,
        verdict: None,
    };
    let block = |(place, line): (usize, &str)| {
        if place > 0 && line.contains(CHOICE_GAP) {
            let choices = line.split(CHOICE_GAP).filter(|words| !words.trim().is_empty());
            TextBlock::Choices(choices.map(choice).collect())
        } else {
            TextBlock::Paragraph(with_keys(line))
        }
    };
    note.lines().enumerate().map(block).collect()
}

/// Shows the words between backticks as code. A backtick without a partner stays.
fn with_keys(mut line: &str) -> RichText {
    let style = TextStyle {
        is_code: true,
        ..TextStyle::default()
    };

    let mut text = Vec::new();
    while let Some((before, rest)) = line.split_once('`')
        && let Some((key, after)) = rest.split_once('`')
    {
        text.extend([
            TextSpan::plain(before),
            TextSpan::Words(key.to_owned(), style.clone()),
        ]);
        line = after;
    }
    text.push(TextSpan::plain(line));
    text
}
