//! Finds the elements of a lesson in its Markdown.
//!
//! | module | its step |
//! |---|---|
//! | `deck` | cuts the text at the ends of slides, as the tool of its author does |
//! | `divs` | finds the speaker notes of Pandoc and Quarto in the `source` |
//! | `reader` | from each piece to headings, blocks and commands |
//! | `inline` | from running text to spans |
//! | `html` | the meaning of tags and comments |
//! | `lost_text`, `marks` | remarks on text that vanishes, and on text that another tool would hide |

mod deck;
mod divs;
mod html;
mod inline;
mod lost_text;
mod marks;
mod reader;
mod source;

use pulldown_cmark::{BrokenLink, Options, Parser};
use unicode_normalization::UnicodeNormalization as _;

use self::deck::SlideDeck;
use self::inline::InlineParser;
use self::reader::MarkdownReader;
use super::AuthorFinding;
use super::content::{RichText, TextBlock};
use super::picture::{PictureCache, ReadFileFn};
use super::stamp::CommandBlockChecksum;
use crate::save::scalar::{is_unsafe, is_variation};

const OPTIONS: Options = Options::ENABLE_TASKLISTS
    .union(Options::ENABLE_TABLES)
    .union(Options::ENABLE_GFM)
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_MATH);

/// An element at the top level of a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MarkdownElement {
    /// The end of a slide in a deck.
    Rule,
    /// Slidev's settings of the next slide. They stand between two rules.
    Settings,
    /// A heading with its level, from 1.
    Heading(u8, RichText),
    /// A paragraph with words. Outside a deck, it begins a slide.
    Paragraph(RichText),
    /// Anything else that the audience sees.
    Content(TextBlock),
    /// Each choice, and true for a right one.
    Choices(Vec<(RichText, bool)>),
    SpeakerNotes(Vec<String>),
    /// Speaker notes that 0.1.6 showed. Its links count the slides that had nothing else.
    FormerQuotation(Vec<String>),
    /// The place of an element that 0.1.7 showed, and that is among the speaker notes now.
    Placeholder(HiddenElementKind),
    /// The lines of a block marked `raft`, and its stamp with that line.
    Commands(Vec<CommandBlockLine>, Option<(usize, CommandBlockChecksum)>),
}

/// The kind of an element that is no longer shown. Printed links still count the slides that it began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HiddenElementKind {
    Heading,
    Paragraph,
    Content,
}

/// A command in a block, without `:` and its comment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommandBlockLine {
    /// From 1.
    pub(super) number: usize,
    pub(super) text: String,
}

/// The elements with their first lines, and what is not shown.
#[derive(Debug, Default)]
pub(super) struct ParsedMarkdown {
    /// True if rules end the slides.
    pub(super) is_deck: bool,
    /// The title in the front matter.
    pub(super) title: Option<String>,
    pub(super) elements: Vec<(usize, MarkdownElement)>,
    pub(super) findings: Vec<AuthorFinding>,
}

pub(super) fn outline(text: &str, read_file: ReadFileFn<'_>) -> ParsedMarkdown {
    let deck = SlideDeck::of(text);
    let mut pictures = PictureCache::new(read_file);
    let mut outline = ParsedMarkdown {
        is_deck: deck.has_slides,
        title: deck.title.as_deref().map(plain),
        elements: Vec::new(),
        findings: deck.findings.clone(),
    };

    // The address of a link or a picture can be defined on another slide.
    let whole = Parser::new_ext(text, OPTIONS);
    let define = |link: BrokenLink<'_>| {
        let definition = whole.reference_definitions().get(&link.reference)?;
        Some((definition.dest.to_string().into(), "".into()))
    };

    let definitions = lost_text::check_link_definitions(text, whole.reference_definitions());
    outline.findings.extend(definitions);

    for section in &deck.sections {
        if deck.has_slides && section.is_settings() {
            outline.elements.extend([
                (section.line, MarkdownElement::Rule),
                (section.line, MarkdownElement::Settings),
            ]);
            outline.findings.extend(lost_text::check_settings(section, &deck));
            continue;
        }
        if section.is_notes {
            outline.findings.extend(lost_text::check_notes(section, &deck));
        }

        let parser = Parser::new_with_broken_link_callback(&section.text, OPTIONS, Some(define));
        let inline = InlineParser::new(&section.text, &deck, &mut pictures);
        MarkdownReader::new(section, &deck, parser.into_offset_iter().collect(), inline).read(&mut outline);
    }
    outline
}

/// Returns the commands in the content of a block. `first` is the number of its first line.
pub(super) fn lines_of(content: &str, first: usize) -> Vec<CommandBlockLine> {
    let lines = content
        .lines()
        .zip(first..)
        .map(|(text, number)| CommandBlockLine {
            number,
            text: command_of(text),
        });
    lines.filter(|line| !line.text.is_empty()).collect()
}

/// Returns a text as one line that is safe to show.
pub(super) fn plain(text: &str) -> String {
    // In a note, backticks mark keys, and a page makes buttons of them. A lesson must not get any.
    let text = text.replace('`', "'");
    printable(&text.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Drops the characters that only hint at a layout, and marks the other invisible ones. Joiners stay, because
/// emoji and Persian words need them.
fn printable(text: &str) -> String {
    const JOINERS: [char; 2] = ['\u{200c}', '\u{200d}'];

    let is_hint = |letter: char| {
        matches!(letter, '\u{ad}' | '\u{200b}' | '\u{2060}' | '\u{feff}') || is_variation(letter)
    };
    let shown = |letter: char| {
        if is_unsafe(letter) && !JOINERS.contains(&letter) {
            char::REPLACEMENT_CHARACTER
        } else {
            letter
        }
    };
    text.chars()
        .filter(|letter| !is_hint(*letter))
        .nfc()
        .map(shown)
        .collect()
}

/// Returns a line without its comment, and without a colon at its beginning.
pub fn command_of(line: &str) -> String {
    let line = line.replace(|letter: char| letter.is_whitespace(), " ");
    let line = line.trim();
    if line.starts_with('#') || line.starts_with("//") {
        return String::new();
    }

    // A released spelling has quotation marks, between which ` # ` is text.
    let command = match line.split_once(" # ") {
        Some((command, _)) if !command.contains('"') => command,
        Some(_) | None => line,
    };
    command.strip_prefix(':').unwrap_or(command).trim().to_owned()
}
