//! Finds the elements of a lesson in its Markdown.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, OffsetIter, Options, Parser, Tag, TagEnd};

use super::Finding;
use crate::save::scalar::{is_variation, neutralised};

/// An element at the top level of a lesson.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Element {
    Title(String),
    Part(String),
    Paragraph(String),
    /// Each choice, and true for a right one.
    Choices(Vec<(String, bool)>),
    SpeakerNotes(Vec<String>),
    Block(Vec<Line>),
}

/// A command in a block, without `:` and its comment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Line {
    /// From 1.
    pub(super) number: usize,
    pub(super) text: String,
}

/// The elements with their first lines, and what is not shown.
#[derive(Debug, Default)]
pub(super) struct Outline {
    pub(super) elements: Vec<(usize, Element)>,
    pub(super) findings: Vec<Finding>,
}

struct Reader<'a> {
    text: &'a str,
    line_ends: Vec<usize>,
    events: OffsetIter<'a>,
    /// True if rules separate the slides. One directly below a paragraph then makes no heading of it.
    has_rules: bool,
    has_header: bool,
    outline: Outline,
}

/// The text of a paragraph, a heading or an item of a list.
#[derive(Default)]
struct Piece {
    text: String,
    /// Whether its box has a cross, if it has a box.
    is_crossed: Option<bool>,
}

pub(super) fn outline(text: &str) -> Outline {
    // Blanks replace the header, so that all lines keep their numbers.
    let (header, rest) = text.split_at(header_end(text).unwrap_or(0));
    let text = &(header.replace(|letter| letter != '\n', " ") + rest);

    // Tables are recognised only so that they are not shown as paragraphs.
    let options = Options::ENABLE_TASKLISTS | Options::ENABLE_TABLES | Options::ENABLE_GFM;
    let mut reader = Reader {
        text,
        line_ends: text.match_indices('\n').map(|(place, _)| place).collect(),
        events: Parser::new_ext(text, options).into_offset_iter(),
        has_rules: Parser::new_ext(text, options).any(|event| event == Event::Rule),
        has_header: !header.is_empty(),
        outline: Outline::default(),
    };
    if reader.has_header {
        reader.hide(1, "The header between the `---` is not shown");
    }
    while let Some((event, range)) = reader.events.next() {
        reader.read(event, &range);
    }
    reader.outline
}

/// Finds the YAML at the beginning of a text. The parser would take any slide between two `---` for that.
fn header_end(text: &str) -> Option<usize> {
    let parser = Parser::new_ext(text, Options::ENABLE_YAML_STYLE_METADATA_BLOCKS);
    let (Event::Start(Tag::MetadataBlock(_)), range) = parser.into_offset_iter().next()? else {
        return None;
    };

    let mut lines = text[range.clone()].lines().skip(1).map(str::trim);
    let first = lines.find(|line| !line.is_empty() && !line.starts_with('#'))?;
    first.contains(':').then_some(range.end)
}

impl Reader<'_> {
    fn line_at(&self, place: usize) -> usize {
        self.line_ends.partition_point(|end| *end < place) + 1
    }

    fn hide(&mut self, line: usize, reason: &str) {
        self.outline.findings.push(Finding::remark(line, reason));
    }

    /// Reads an element up to its end.
    fn read(&mut self, event: Event<'_>, range: &Range<usize>) {
        let line = self.line_at(range.start);
        let Event::Start(tag) = event else {
            return self.hide(line, "A rule is not shown. `##` begins a part");
        };

        let is_above_rule =
            matches!(tag, Tag::Heading { .. }) && self.text[range.clone()].trim_end().ends_with("\n---");
        if is_above_rule && self.has_header && !self.has_rules {
            self.hide(
                line,
                "This is a heading, because `---` follows it. For a slide, put an empty line between them",
            );
        }

        let element = match tag {
            Tag::Heading { .. } if is_above_rule && self.has_rules => Ok(Element::Paragraph(
                self.pieces().into_iter().map(|piece| piece.text).collect(),
            )),
            Tag::CodeBlock(kind) if is_raft(&kind) => Ok(self.block(range)),
            Tag::Paragraph | Tag::Heading { .. } | Tag::List(_) | Tag::BlockQuote(_) => {
                let pieces = self.pieces();
                self.element_of(&tag, pieces)
            }
            _ => {
                self.skip();
                Err(match tag {
                    Tag::CodeBlock(_) => {
                        "This block is neither shown nor played. ```raft begins one that plays"
                    }
                    Tag::Table(_) => "A table is not shown",
                    _ => "HTML is not shown",
                })
            }
        };

        match element {
            Ok(Element::Paragraph(text)) if text.is_empty() => {}
            Ok(element) => self.outline.elements.push((line, element)),
            Err(reason) => self.hide(line, reason),
        }
    }

    fn element_of(&self, tag: &Tag<'_>, pieces: Vec<Piece>) -> Result<Element, &'static str> {
        let texts = || pieces.iter().map(|piece| piece.text.clone());
        let has_title = || {
            self.outline
                .elements
                .iter()
                .any(|(_, it)| matches!(it, Element::Title(_)))
        };

        match tag {
            Tag::Heading { level, .. } => match level {
                HeadingLevel::H1 if !has_title() => Ok(Element::Title(texts().collect())),
                HeadingLevel::H2 => Ok(Element::Part(texts().collect())),
                _ => Err("This heading is not shown. `##` begins a part"),
            },
            Tag::BlockQuote(_) => Ok(Element::SpeakerNotes(texts().collect())),
            Tag::List(_) => {
                let choices = pieces
                    .into_iter()
                    .map(|piece| Some((piece.text, piece.is_crossed?)));
                let choices: Option<Vec<_>> = choices.collect();
                let choices = choices.filter(|choices| !choices.is_empty());
                choices.map(Element::Choices).ok_or(
                    "This list is not shown. Write paragraphs, or begin each item with [ ] or [x] to make it a choice",
                )
            }
            _ => Ok(Element::Paragraph(texts().collect())),
        }
    }

    /// Skips the rest of the element that has just begun.
    fn skip(&mut self) {
        let mut depth = 1_usize;
        while depth > 0 {
            match self.events.next() {
                Some((Event::Start(_), _)) => depth += 1,
                Some((Event::End(_), _)) | None => depth -= 1,
                Some(_) => {}
            }
        }
    }

    /// Returns the texts in the rest of the element that has just begun, without their markup.
    fn pieces(&mut self) -> Vec<Piece> {
        let mut pieces = Vec::new();
        let mut piece = Piece::default();
        let mut depth = 1_usize;

        while depth > 0
            && let Some((event, range)) = self.events.next()
        {
            match event {
                Event::Start(
                    tag @ (Tag::Image { .. } | Tag::CodeBlock(_) | Tag::HtmlBlock | Tag::Table(_)),
                ) => {
                    let reason = match tag {
                        Tag::Image { .. } => "A picture is not shown",
                        _ => "This is neither shown nor played, because it is inside a list or a quotation",
                    };
                    self.hide(self.line_at(range.start), reason);
                    self.skip();
                }
                Event::Start(tag) => {
                    depth += 1;
                    if matches!(tag, Tag::List(_)) {
                        pieces.push(std::mem::take(&mut piece));
                    }
                }
                Event::End(tag) => {
                    depth -= 1;
                    if matches!(tag, TagEnd::Paragraph | TagEnd::Item | TagEnd::Heading(_)) {
                        pieces.push(std::mem::take(&mut piece));
                    }
                }
                Event::TaskListMarker(is_crossed) => piece.is_crossed = Some(is_crossed),
                Event::InlineHtml(html) if is_blank_html(&html) => piece.text.push(' '),
                Event::Text(text) | Event::Code(text) | Event::InlineHtml(text) => piece.text += &text,
                // An editor can leave two spaces at the end of any line, so a hard break means nothing.
                _ => piece.text.push(' '),
            }
        }

        for piece in &mut pieces {
            piece.text = plain(&piece.text);
        }
        pieces.retain(|piece| !piece.text.is_empty());
        pieces
    }

    /// Reads the rest of a block of commands.
    fn block(&mut self, range: &Range<usize>) -> Element {
        let first = self.line_at(range.start);
        let mut content = String::new();
        while let Some((Event::Text(text), _)) = self.events.next() {
            content += &text;
        }

        // Without its last line, a block swallows the text up to the end of the next one.
        let is_fence = |line: &str| line.trim().starts_with("```") || line.trim().starts_with("~~~");
        let is_closed = self.text[range.clone()]
            .lines()
            .skip(1)
            .last()
            .is_some_and(is_fence);
        if !is_closed || content.lines().any(is_fence) {
            let problem = "This block has no end. Write ``` in a line of its own after its last command";
            self.outline.findings.push(Finding::mistake(first, problem));
            return Element::Block(Vec::new());
        }

        Element::Block(lines_of(&content, first + 1))
    }
}

/// Returns the commands in the content of a block. `first` is the number of its first line.
pub(super) fn lines_of(content: &str, first: usize) -> Vec<Line> {
    let lines = content.lines().zip(first..).map(|(text, number)| Line {
        number,
        text: command_of(text),
    });
    lines.filter(|line| !line.text.is_empty()).collect()
}

fn is_raft(kind: &CodeBlockKind<'_>) -> bool {
    let CodeBlockKind::Fenced(info) = kind else {
        return false;
    };
    let language = info.split_whitespace().next().unwrap_or_default();
    language
        .trim_matches(['{', '.', '}'])
        .eq_ignore_ascii_case("raft")
}

/// True for a comment, and for the line breaks that some editors write.
fn is_blank_html(html: &str) -> bool {
    html.starts_with("<!--") || ["<br>", "<br/>", "<br />"].contains(&html)
}

/// Returns a text as one line that is safe to show.
pub(super) fn plain(text: &str) -> String {
    // In a note, backticks mark keys, and a page makes buttons of them. A lesson must not get any.
    let text = text.replace('`', "'").replace(is_variation, "");
    neutralised(&text.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn command_of(line: &str) -> String {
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
