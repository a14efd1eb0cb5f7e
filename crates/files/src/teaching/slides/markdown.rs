//! Parses the Markdown of a lecture into a flat list of elements.
//!
//! | module | job |
//! |---|---|
//! | `deck` | splits the text into slides, as its author's presentation tool does |
//! | `settings` | reads the front matter |
//! | `divs` | finds the speaker notes of Pandoc and Quarto in the `source` |
//! | `hidden` | finds all other text that the author has hidden within a section |
//! | `reader` | parses each section into headings, text blocks and command blocks |
//! | `inline` | collects inline text into styled spans |
//! | `html`, `attributes`, `css` | interpret tags, comments, attributes and styles |
//! | `yaml`, `conditions` | evaluate the settings and the conditions that hide text |
//! | `lost_text`, `marks` | report text that vanishes, and text that another tool would hide |
//! | `other_tools` | reports slides that Quarto or remark.js would show differently |
//! | `redact` | removes all that the audience doesn't see, for a share code |

mod attributes;
mod conditions;
mod css;
mod deck;
mod divs;
mod hidden;
mod html;
mod inline;
mod lost_text;
mod marks;
mod other_tools;
mod reader;
mod redact;
mod settings;
mod source;
mod yaml;

use std::ops::Range;

use pulldown_cmark::{BrokenLink, Event, Options, Parser, RefDefs};
use unicode_normalization::UnicodeNormalization as _;

use self::deck::{DeckSection, SlideDeck};
use self::inline::InlineParser;
use self::reader::MarkdownReader;
pub(crate) use self::redact::redact_private_text;
use super::AuthorFinding;
use super::content::{RichText, TextBlock};
use super::picture::{PictureCache, ReadFileFn};
use super::stamp::CommandBlockChecksum;
use crate::save::scalar::{is_unsafe_to_print, is_variation_selector};

const PARSER_OPTIONS: Options = Options::ENABLE_TASKLISTS
    .union(Options::ENABLE_TABLES)
    .union(Options::ENABLE_GFM)
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_MATH);

/// An event of the Markdown parser, with its byte range.
type MarkdownEvent<'a> = (Event<'a>, Range<usize>);

/// An element at the top level of a lecture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MarkdownElement {
    /// The boundary before a slide in a deck.
    Rule,
    /// Slidev's settings for the next slide, which are between two rules.
    Settings,
    /// A heading with its level, from 1.
    Heading(u8, RichText),
    /// The level of a heading that its author has hidden.
    ConcealedHeading(u8),
    /// A paragraph with words. Outside a deck, it begins a slide.
    Paragraph(RichText),
    /// Anything else that the audience sees.
    Content(TextBlock),
    /// The choices of a question: a list in which every item has a checkbox.
    Choices(Vec<ParsedChoice>),
    SpeakerNotes(Vec<String>),
    /// Speaker notes that release 0.1.6 showed. Its links count the slides that had nothing else.
    FormerQuotation(Vec<String>),
    /// Stands for a hidden element that uses up a slide number.
    Placeholder {
        kind: HiddenElementKind,
        /// False in a div or an `<aside>` with speaker notes.
        is_concealed: bool,
    },
    /// A code block marked `raft`.
    Commands {
        lines: Vec<CommandBlockLine>,
        /// Its `# recorded` stamp, with its line number.
        stamp: Option<(usize, CommandBlockChecksum)>,
        /// True if the block is within hidden text.
        is_concealed: bool,
    },
}

/// A choice of a question, before it gets its letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ParsedChoice {
    pub(super) text: RichText,
    pub(super) is_right: bool,
}

/// The kind of a hidden element. Links count the slides that it would begin if it were shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HiddenElementKind {
    Heading,
    Paragraph,
    Content,
}

/// A command in a block, without `:` and its comment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CommandBlockLine {
    /// The line number, from 1.
    pub(super) number: usize,
    pub(super) text: String,
}

/// The result of parsing a lecture's Markdown.
#[derive(Debug, Default)]
pub(super) struct ParsedMarkdown {
    /// True if rules end the slides.
    pub(super) is_deck: bool,
    /// The title in the front matter.
    pub(super) title: Option<String>,
    /// The elements, each with the number of its first line.
    pub(super) elements: Vec<(usize, MarkdownElement)>,
    pub(super) findings: Vec<AuthorFinding>,
    /// The remark on the first stylesheet that hides something.
    pub(super) hiding_stylesheet: Option<AuthorFinding>,
}

/// Parses a lecture into its elements. `read_file` loads its pictures and stylesheets.
///
/// For example, `"## Votes\n\nWho wins?"` becomes a heading in line 1 and a paragraph in line 3.
pub(super) fn parse_markdown(text: &str, read_file: ReadFileFn<'_>) -> ParsedMarkdown {
    let deck = SlideDeck::parse(text);
    let mut pictures = PictureCache::new(read_file);
    let stylesheet_remarks = css::find_hiding_stylesheets(&deck, read_file);
    let mut output = ParsedMarkdown {
        is_deck: deck.has_slides,
        title: deck.title.as_deref().map(sanitize_line),
        elements: Vec::new(),
        hiding_stylesheet: stylesheet_remarks.first().cloned(),
        findings: [deck.findings.clone(), stylesheet_remarks].concat(),
    };

    // Sections are parsed separately, but the URL of a link or a picture can be defined in another.
    let whole_text_parser = Parser::new_ext(text, PARSER_OPTIONS);
    let link_definitions = whole_text_parser.reference_definitions();
    output
        .findings
        .extend(lost_text::find_accidental_link_definitions(
            text,
            link_definitions,
        ));

    for section in &deck.sections {
        if deck.is_settings_section(section) {
            output.elements.push((section.first_line, MarkdownElement::Rule));
            output
                .elements
                .push((section.first_line, MarkdownElement::Settings));
            output
                .findings
                .extend(lost_text::find_slidev_settings_remarks(section, &deck));
            continue;
        }
        if section.is_notes
            && let Some(remark) = lost_text::find_slide_content_in_notes(section, &deck)
        {
            output.findings.push(remark);
        }

        let events = parse_section(section, link_definitions);
        let inline = InlineParser::new(&section.text, &deck, &mut pictures);
        MarkdownReader::new(section, &deck, events, inline).read_section_into(&mut output);
    }
    output
}

/// Parses the Markdown of a section. `link_definitions` are those of the whole lecture.
fn parse_section<'a>(section: &'a DeckSection<'_>, link_definitions: &RefDefs<'_>) -> Vec<MarkdownEvent<'a>> {
    let resolve_link = |link: BrokenLink<'_>| {
        let definition = link_definitions.get(&link.reference)?;
        Some((definition.dest.to_string().into(), "".into()))
    };
    let parser = Parser::new_with_broken_link_callback(&section.text, PARSER_OPTIONS, Some(resolve_link));
    parser.into_offset_iter().collect()
}

/// Returns the numbered commands of a block or a script, without comments and empty lines.
///
/// For example, `"# setup\nnodes 3"` has one command, `nodes 3`, in line `first_line + 1`.
pub(super) fn extract_numbered_commands(content: &str, first_line: usize) -> Vec<CommandBlockLine> {
    let mut commands = Vec::new();
    for (line, number) in content.lines().zip(first_line..) {
        let text = strip_colon_and_comment(line);
        if !text.is_empty() {
            commands.push(CommandBlockLine { number, text });
        }
    }
    commands
}

/// Returns `text` as one trimmed line that is safe to show, with single spaces between its words.
pub(super) fn sanitize_line(text: &str) -> String {
    // In a note, backticks mark keys, and the web page turns those into buttons. A lecture must not
    // get any buttons.
    let text = text.replace('`', "'");
    let words: Vec<&str> = text.split_whitespace().collect();
    sanitize_characters(&words.join(" "))
}

/// Normalizes `text` to NFC, drops layout hints such as soft hyphens, and replaces other invisible
/// characters with U+FFFD.
fn sanitize_characters(text: &str) -> String {
    // Soft hyphen, zero-width space, word joiner and byte order mark.
    const LAYOUT_HINTS: [char; 4] = ['\u{ad}', '\u{200b}', '\u{2060}', '\u{feff}'];
    // The zero-width non-joiner and joiner stay, because emoji and Persian words need them.
    const JOINERS: [char; 2] = ['\u{200c}', '\u{200d}'];

    let is_layout_hint =
        |character: char| LAYOUT_HINTS.contains(&character) || is_variation_selector(character);
    let replace_if_unsafe = |character: char| {
        if is_unsafe_to_print(character) && !JOINERS.contains(&character) {
            char::REPLACEMENT_CHARACTER
        } else {
            character
        }
    };

    text.chars()
        .filter(|character| !is_layout_hint(*character))
        .nfc()
        .map(replace_if_unsafe)
        .collect()
}

/// Returns the command in a line, without a leading colon and without a comment.
///
/// For example, `:crash S1 # the leader` becomes `crash S1`. A comment line becomes empty.
pub fn strip_colon_and_comment(line: &str) -> String {
    let line = line.replace(char::is_whitespace, " ");
    let line = line.trim();
    if line.starts_with('#') || line.starts_with("//") {
        return String::new();
    }

    // A command in RON syntax can have quoted strings, in which ` # ` starts no comment.
    let command = match line.split_once(" # ") {
        Some((command, _comment)) if !command.contains('"') => command,
        Some(_) | None => line,
    };
    command.strip_prefix(':').unwrap_or(command).trim().to_owned()
}
