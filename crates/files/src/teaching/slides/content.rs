//! The text of a slide. It has no markup, so every host can show it safely.

use super::markdown::sanitize_line;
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
    /// True for `[x]`, false for `[ ]`, and `None` without a checkbox.
    pub is_checked: Option<bool>,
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

/// Inline text with styles, line breaks and pictures.
pub type RichText = Vec<TextSpan>;

/// A piece of [`RichText`].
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
    /// True for strikethrough.
    pub is_struck: bool,
    /// The URL of a link. It is only ever shown, and never opened.
    pub link_url: Option<std::sync::Arc<str>>,
    /// The mark of an answer.
    pub verdict: Option<ChoiceVerdict>,
}

impl TextSpan {
    /// Creates a span of unstyled text.
    pub fn plain(words: impl Into<String>) -> Self {
        Self::Words(words.into(), TextStyle::default())
    }

    /// True for a picture.
    pub const fn is_picture(&self) -> bool {
        matches!(self, Self::Picture(_))
    }
}

impl TextBlock {
    /// True for paragraphs and choices, which are the blocks that a caption can have.
    pub const fn is_prose(&self) -> bool {
        matches!(self, Self::Paragraph(_) | Self::Choices(_))
    }

    /// Returns the block's text without styles, with one line for each paragraph, item and row.
    pub(super) fn to_plain_lines(&self) -> Vec<String> {
        match self {
            Self::Heading(text) | Self::Paragraph(text) => vec![to_plain_text(text)],
            Self::List { items, .. } => {
                let item_blocks = items.iter().flat_map(|item| &item.blocks);
                item_blocks.flat_map(Self::to_plain_lines).collect()
            }
            Self::Table { rows, .. } => rows.iter().map(|row| join_table_cells(row)).collect(),
            Self::Code(lines) => lines.iter().map(|line| sanitize_line(line)).collect(),
            Self::Quotation(blocks) => blocks.iter().flat_map(Self::to_plain_lines).collect(),
            Self::Choices(choices) => {
                let choice_texts: Vec<String> =
                    choices.iter().map(|choice| to_plain_text(&choice.text)).collect();
                vec![choice_texts.join(CHOICE_GAP)]
            }
        }
    }
}

/// Returns a table row as one line, e.g. `S1 | leader`.
fn join_table_cells(cells: &[RichText]) -> String {
    let cell_texts: Vec<String> = cells.iter().map(|cell| to_plain_text(cell)).collect();
    cell_texts.join(" | ")
}

/// Returns rich text as one line without styles. Pictures are replaced by their labels.
pub(super) fn to_plain_text(text: &[TextSpan]) -> String {
    let mut line = String::new();
    for span in text {
        match span {
            TextSpan::Words(words, _) => line.push_str(words),
            TextSpan::Break => line.push(' '),
            TextSpan::Picture(picture) => line.extend([" ", &picture.label(), " "]),
        }
    }
    sanitize_line(&line)
}

/// True if `text` has anything besides pictures, line breaks and whitespace.
pub(super) fn has_words(text: &[TextSpan]) -> bool {
    text.iter().any(|span| match span {
        TextSpan::Words(words, _) => !words.trim().is_empty(),
        TextSpan::Break | TextSpan::Picture(_) => false,
    })
}

/// Parses the text of a scene's note into one block per line. Backticks mark keys.
///
/// Any line but the first can have the choices for a vote, as in `"Who wins?\nA) S1   B) S2"`.
pub fn parse_scene_note(note: &str) -> Vec<TextBlock> {
    let mut blocks = Vec::new();
    for (index, line) in note.lines().enumerate() {
        if index > 0 && line.contains(CHOICE_GAP) {
            blocks.push(TextBlock::Choices(parse_choices(line)));
        } else {
            blocks.push(TextBlock::Paragraph(parse_backticked_keys(line)));
        }
    }
    blocks
}

/// Parses a line such as `A) S1   B) S2`. A note doesn't say which choice is right.
fn parse_choices(line: &str) -> Vec<QuestionChoice> {
    line.split(CHOICE_GAP)
        .map(str::trim)
        .filter(|choice| !choice.is_empty())
        .map(|choice| QuestionChoice {
            text: vec![TextSpan::plain(choice)],
            is_right: false,
            verdict: None,
        })
        .collect()
}

/// Parses a line such as ``Press `Space` to go on`` into spans, with each key styled as code.
/// An unpaired backtick stays in the text.
fn parse_backticked_keys(line: &str) -> RichText {
    let code_style = TextStyle {
        is_code: true,
        ..TextStyle::default()
    };

    let mut spans = Vec::new();
    let mut rest = line;
    while let Some((before_key, after_backtick)) = rest.split_once('`')
        && let Some((key, after_key)) = after_backtick.split_once('`')
    {
        spans.push(TextSpan::plain(before_key));
        spans.push(TextSpan::Words(key.to_owned(), code_style.clone()));
        rest = after_key;
    }
    spans.push(TextSpan::plain(rest));
    spans
}
