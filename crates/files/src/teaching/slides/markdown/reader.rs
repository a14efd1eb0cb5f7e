//! Reads one piece of a lesson: its headings, its blocks and its commands.

use std::iter::Peekable;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

use super::deck::{BlockquoteRole, DeckSection, SlideDeck};
use super::divs::NoteDivLineRole;
use super::inline::{HTML_BREAK, InlineParser, is_inline};
use super::{HiddenElementKind, MarkdownElement, ParsedMarkdown, lines_of, printable};
use crate::teaching::slides::content::{ColumnAlignment, ListItem, RichText, TextBlock, TextSpan};
use crate::teaching::slides::stamp::CommandBlockChecksum;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Maximum depth of lists and quotations. Deeper ones become lines of text, so that nothing recurses far.
const DEPTH_MAX: usize = 8;
/// Languages that other tools draw.
const DIAGRAMS: [&str; 7] = ["d2", "dot", "graphviz", "math", "mermaid", "plantuml", "sequence"];

type MarkdownEvents<'a> = Vec<(Event<'a>, Range<usize>)>;

pub(super) struct MarkdownReader<'a, 'p> {
    section: &'a DeckSection<'a>,
    deck: &'a SlideDeck<'a>,
    line_ends: Vec<usize>,
    events: Peekable<<MarkdownEvents<'a> as IntoIterator>::IntoIter>,
    inline: InlineParser<'a, 'p>,
    /// The remarks on quotations that are hidden as speaker notes.
    quotation_remarks: Vec<AuthorFinding>,
}

impl<'a, 'p> MarkdownReader<'a, 'p> {
    pub(super) fn new(
        section: &'a DeckSection<'a>,
        deck: &'a SlideDeck<'a>,
        events: MarkdownEvents<'a>,
        inline: InlineParser<'a, 'p>,
    ) -> Self {
        Self {
            section,
            deck,
            line_ends: section.text.match_indices('\n').map(|(place, _)| place).collect(),
            events: events.into_iter().peekable(),
            inline,
            quotation_remarks: Vec::new(),
        }
    }

    pub(super) fn read(mut self, outline: &mut ParsedMarkdown) {
        if self.deck.has_slides && !self.section.is_notes {
            outline.elements.push((self.section.line, MarkdownElement::Rule));
        }

        // They wait for the end of the notes, so that all notes belong to the slide before them.
        let mut placeholders = Vec::new();

        while let Some((event, range)) = self.events.peek().cloned() {
            let line = self.line_at(range.start);
            let element = self.element(&event, &range);

            // The audience misses nothing in the speaker notes.
            let is_notes = matches!(
                element,
                Some(MarkdownElement::SpeakerNotes(_) | MarkdownElement::FormerQuotation(_))
            );
            if is_notes {
                self.inline.findings.retain(|finding| finding.loss.is_none());
            }

            let placeholder = self.take_placeholder(&event, element.as_ref());
            placeholders.extend(placeholder.map(|kind| (line, MarkdownElement::Placeholder(kind))));
            if let Some(element) = element {
                outline.elements.append(&mut placeholders);
                outline.elements.push((line, element));
            }
            self.flush_notes(line, outline);
        }

        self.inline.finish();
        self.flush_notes(self.inline.line, outline);
        outline.elements.append(&mut placeholders);
    }

    fn flush_notes(&mut self, line: usize, outline: &mut ParsedMarkdown) {
        outline.findings.append(&mut self.inline.findings);
        outline.findings.append(&mut self.quotation_remarks);
        if !self.inline.notes.is_empty() {
            let notes = std::mem::take(&mut self.inline.notes);
            outline
                .elements
                .push((line, MarkdownElement::SpeakerNotes(notes)));
        }
    }

    /// Returns what 0.1.7 made of the element that began with `event`, if too little of it is left for that.
    fn take_placeholder(
        &mut self,
        event: &Event<'_>,
        element: Option<&MarkdownElement>,
    ) -> Option<HiddenElementKind> {
        let moved = self.inline.moved.take()?;
        if self.section.is_notes {
            return None;
        }

        match (event, element) {
            (_, Some(MarkdownElement::Heading(..) | MarkdownElement::Paragraph(_))) => None,
            (Event::Start(Tag::Heading { .. }), _) => Some(HiddenElementKind::Heading),
            (Event::Start(Tag::Paragraph | Tag::FootnoteDefinition(_)), _) => Some(moved),
            (Event::Start(Tag::BlockQuote(_)), _) if self.deck.quotations == BlockquoteRole::SpeakerNotes => {
                None
            }
            (_, Some(_)) => None,
            (_, None) => Some(HiddenElementKind::Content),
        }
    }

    fn line_at(&self, place: usize) -> usize {
        self.line_ends.partition_point(|end| *end < place) + self.section.line
    }

    /// Reads the element that begins with the next event.
    fn element(&mut self, event: &Event<'_>, range: &Range<usize>) -> Option<MarkdownElement> {
        if let Event::Start(Tag::CodeBlock(kind)) = event
            && language_of(kind) == "raft"
        {
            return Some(self.commands(range));
        }

        let mut block = self.block(0)?;
        if self.section.is_notes {
            return Some(MarkdownElement::SpeakerNotes(block.lines()));
        }

        match (self.deck.quotations, &block) {
            (BlockquoteRole::Shown, _) => {}
            (BlockquoteRole::SpeakerNotes, TextBlock::Quotation(_)) => {
                if self.deck.shows_note_lines {
                    self.remark_on_quotation(range);
                }
                return Some(MarkdownElement::SpeakerNotes(block.lines()));
            }
            (BlockquoteRole::FormerlyShown, TextBlock::Quotation(_)) => {
                self.remark_on_quotation(range);
                return Some(MarkdownElement::FormerQuotation(block.lines()));
            }
            (BlockquoteRole::SpeakerNotes | BlockquoteRole::FormerlyShown, _) => {
                let notes = take_quotations(&mut block);
                if !notes.is_empty() {
                    self.remark_on_quotation(range);
                }
                self.inline.notes.extend(notes);
            }
        }

        Some(match (event, block) {
            (Event::Start(Tag::Heading { level, .. }), TextBlock::Heading(text)) => {
                MarkdownElement::Heading(*level as u8, text)
            }
            (Event::Start(Tag::Paragraph | Tag::FootnoteDefinition(_)), TextBlock::Paragraph(text))
                if has_words(&text) =>
            {
                MarkdownElement::Paragraph(text)
            }
            (_, TextBlock::List { start, items }) => self.list_or_choices(start, items, range),
            (_, block) => MarkdownElement::Content(block),
        })
    }

    fn remark_on_quotation(&mut self, range: &Range<usize>) {
        const SHOWN: &str = "The text after `>` is a speaker note, but raft-play 0.1.6 showed it to the audience. \
            To show it, remove the `>`. To hide it in 0.1.6 too, write it as <!-- a comment -->";
        const LOST: &str = "The text after `>` is a speaker note here, so the audience does not see it. \
            To show it, remove the `>`";

        let line = self.line_at(range.start);
        self.quotation_remarks.push(if self.deck.shows_note_lines {
            AuthorFinding::of_loss(SlideContentProblem::Unshown, line, LOST)
        } else {
            AuthorFinding::remark(line, SHOWN)
        });
    }

    fn list_or_choices(
        &mut self,
        start: Option<u64>,
        items: Vec<ListItem>,
        range: &Range<usize>,
    ) -> MarkdownElement {
        const MIXED: &str = "This list shows its boxes. For choices, give each item a box and one paragraph";

        if let Some(choices) = choices_in(&items) {
            return MarkdownElement::Choices(choices);
        }
        if items.iter().any(|item| item.is_crossed.is_some()) {
            let remark = AuthorFinding::remark(self.line_at(range.start), MIXED);
            self.inline.findings.push(remark);
        }
        MarkdownElement::Content(TextBlock::List { start, items })
    }

    /// Reads the next block. Returns `None` if it shows nothing.
    fn block(&mut self, depth: usize) -> Option<TextBlock> {
        // The text of an item in a tight list has no paragraph around it.
        if self.events.peek().is_some_and(|(event, _)| is_inline(event)) {
            self.read_inline();
            return filled(self.inline.take()).map(TextBlock::Paragraph);
        }

        let (Event::Start(tag), range) = self.events.next()? else {
            return None;
        };
        self.inline.line = self.line_at(range.start);
        match tag {
            Tag::Heading { .. } => {
                let text = self.text();
                let is_only_notes = text.is_empty() && self.inline.moved.is_some();
                (!is_only_notes).then_some(TextBlock::Heading(text))
            }
            Tag::CodeBlock(_) if self.inline.is_in_notes() => {
                let code = self.source();
                self.inline.move_to_notes(&code);
                filled(self.inline.take()).map(TextBlock::Paragraph)
            }
            Tag::CodeBlock(kind) => Some(self.code(&kind)),
            Tag::HtmlBlock => self.html(),
            Tag::Table(columns) => self.table(&columns),
            Tag::List(start) if depth < DEPTH_MAX => self.list(start, depth),
            Tag::BlockQuote(_) if depth < DEPTH_MAX => filled(self.blocks(depth)).map(TextBlock::Quotation),
            Tag::FootnoteDefinition(label) => {
                self.inline.write(&format!("[{label}] "));
                filled(self.text()).map(TextBlock::Paragraph)
            }
            _ => filled(self.text()).map(TextBlock::Paragraph),
        }
    }

    /// Takes the next event if it ends the open element.
    fn has_ended(&mut self) -> bool {
        let end = self.events.next_if(|(event, _)| matches!(event, Event::End(_)));
        end.is_some() || self.events.peek().is_none()
    }

    /// Reads the blocks up to the end of the open element.
    fn blocks(&mut self, depth: usize) -> Vec<TextBlock> {
        let mut blocks = Vec::new();
        while !self.has_ended() {
            blocks.extend(self.block(depth + 1));
        }
        blocks
    }

    fn read_inline(&mut self) {
        while let Some((event, range)) = self.events.next_if(|(event, _)| is_inline(event)) {
            self.inline.line = self.line_at(range.start);
            self.inline.add(event);
        }
    }

    /// Reads everything up to the end of the open element as running text.
    fn text(&mut self) -> RichText {
        let mut open = 1_usize;
        while open > 0 {
            self.read_inline();
            match self.events.next() {
                Some((Event::Start(_), _)) => open += 1,
                Some((Event::End(_), _)) | None => {
                    open -= 1;
                    self.inline.add(Event::HardBreak);
                }
                Some(_) => {}
            }
        }
        self.inline.take()
    }

    /// Reads the source up to the end of the open block of code or HTML.
    fn source(&mut self) -> String {
        let mut source = String::new();
        while let Some((Event::Text(text) | Event::Html(text), _)) = self.events.next() {
            source += &text;
        }
        source
    }

    fn list(&mut self, start: Option<u64>, depth: usize) -> Option<TextBlock> {
        let mut items = Vec::new();
        while !self.has_ended() {
            let line = self.events.next().map(|(_, range)| self.line_at(range.start));
            let is_in_notes = line.is_some_and(|line| self.deck.note_divs.hides(line));

            // The box is in the first block, and a nested list has its own.
            let mut blocks = Vec::new();
            let mut is_crossed = None;
            while !self.has_ended() {
                blocks.extend(self.block(depth + 1));
                is_crossed = is_crossed.or(self.inline.is_crossed.take());
            }
            // An empty item keeps its number.
            if start.is_some() && !is_in_notes || !blocks.is_empty() {
                items.push(ListItem { is_crossed, blocks });
            }
        }
        filled(items).map(|items| TextBlock::List { start, items })
    }

    fn table(&mut self, alignments: &[pulldown_cmark::Alignment]) -> Option<TextBlock> {
        let mut rows = Vec::new();
        while !self.has_ended() {
            let line = self
                .events
                .next()
                .map(|(_, range)| (self.line_at(range.start), range));
            let mut cells = Vec::new();
            while !self.has_ended() {
                self.events.next();
                cells.push(self.text());
            }

            if line
                .as_ref()
                .is_some_and(|(line, _)| self.deck.note_divs.hides(*line))
            {
                continue;
            }
            if let Some((line, range)) = line
                && cells_in(&self.section.text[range]) > alignments.len()
            {
                let problem =
                    "This row has more cells than its header, so its end is not shown. Write | as \\|";
                self.inline.findings.push(AuthorFinding::of_loss(
                    SlideContentProblem::Unshown,
                    line,
                    problem,
                ));
            }
            cells.resize(alignments.len(), Vec::new());
            rows.push(cells);
        }

        let columns = alignments.iter().map(|alignment| match alignment {
            pulldown_cmark::Alignment::Center => ColumnAlignment::Centre,
            pulldown_cmark::Alignment::Right => ColumnAlignment::Right,
            pulldown_cmark::Alignment::Left | pulldown_cmark::Alignment::None => ColumnAlignment::Left,
        });
        Some(TextBlock::Table {
            columns: columns.collect(),
            rows: filled(rows)?,
        })
    }

    fn code(&mut self, kind: &CodeBlockKind<'_>) -> TextBlock {
        let language = language_of(kind);
        let is_rendered = matches!(kind, CodeBlockKind::Fenced(info) if info.contains("+render"));
        if language == "raft" {
            let problem = "This block is not played, because it is inside a list or a quotation. Unindent it";
            self.inline
                .findings
                .push(AuthorFinding::remark(self.inline.line, problem));
        } else if is_rendered || DIAGRAMS.contains(&language.as_str()) {
            self.inline
                .lose("This diagram appears as its source. Use a picture of it");
        }
        code_of(&self.source())
    }

    /// The parser of Markdown finds the tags and the entities of HTML, if that looks like one paragraph.
    fn html(&mut self) -> Option<TextBlock> {
        const LEAD: &str = "x ";

        let source = self.source();
        if source.lines().any(|line| line.starts_with("```raft")) && !source.trim_start().starts_with("<!--")
        {
            let problem = "A block marked `raft` is not played inside this HTML. Put an empty line before it";
            self.inline
                .findings
                .push(AuthorFinding::mistake(self.inline.line, problem));
        }

        let source = self.remove_div_notes(&source);
        let is_code = source.trim_start().starts_with("<pre");
        let mut paragraph = LEAD.to_owned();
        for letter in source.trim_end().chars().filter(|letter| *letter != '\r') {
            paragraph.extend((is_code && "*_`[]\\".contains(letter)).then_some('\\'));
            paragraph.push(if letter == '\n' { HTML_BREAK } else { letter });
        }

        let mut code = String::new();
        for (place, event) in Parser::new(&paragraph).filter(is_inline).enumerate() {
            let event = match event {
                Event::Text(text) if place == 0 => {
                    Event::Text(text.get(LEAD.len()..).unwrap_or_default().to_owned().into())
                }
                event => event,
            };
            match event {
                Event::Text(text) if is_code => code += &text.replace(HTML_BREAK, "\n"),
                _ if is_code => {}
                event => self.inline.add(event),
            }
        }

        if is_code && self.inline.is_in_notes() {
            self.inline.move_to_notes(&code);
        } else if is_code {
            return Some(code_of(code.trim_matches('\n')));
        }
        filled(self.inline.take()).map(TextBlock::Paragraph)
    }

    /// Returns a block of HTML without the lines that are in a div with speaker notes. Such a block ends only
    /// at an empty line, so it can reach into that div, or out of it.
    fn remove_div_notes(&mut self, html: &str) -> String {
        let mut shown = String::new();
        let mut first_shown_line = None;
        let first_line = self.inline.line;

        for (text, line) in html.split_inclusive('\n').zip(first_line..) {
            match self.deck.note_divs.role_of(line) {
                NoteDivLineRole::Slide => {
                    shown.push_str(text);
                    first_shown_line.get_or_insert(line);
                }
                NoteDivLineRole::Note => self.inline.move_to_notes(text),
                NoteDivLineRole::Fence => self.inline.move_to_notes(""),
            }
        }
        self.inline.line = first_shown_line.unwrap_or(first_line);
        shown
    }

    /// Reads the block of commands that begins with the next event.
    fn commands(&mut self, range: &Range<usize>) -> MarkdownElement {
        let first = self.line_at(range.start);
        self.events.next();
        let content = self.source();

        // Without its last line, a block swallows the text up to the end of the next one.
        let is_fence = |line: &str| line.trim().starts_with("```") || line.trim().starts_with("~~~");
        let last = self.section.text[range.clone()].lines().skip(1).last();
        if !last.is_some_and(is_fence) || content.lines().any(is_fence) {
            let problem = "This block has no end. Write ``` in a line of its own after its last command";
            self.inline.findings.push(AuthorFinding::mistake(first, problem));
            return MarkdownElement::Commands(Vec::new(), None);
        }

        let mut lines = (first + 1..).zip(content.lines());
        let stamp = lines.find_map(|(number, line)| Some((number, CommandBlockChecksum::in_line(line)?)));
        MarkdownElement::Commands(lines_of(&content, first + 1), stamp)
    }
}

/// Removes the quotations from the items of a list, and returns their lines.
fn take_quotations(block: &mut TextBlock) -> Vec<String> {
    let TextBlock::List { items, .. } = block else {
        return Vec::new();
    };

    let mut lines = Vec::new();
    for item in items {
        for mut block in std::mem::take(&mut item.blocks) {
            if matches!(block, TextBlock::Quotation(_)) {
                lines.extend(block.lines());
            } else {
                lines.extend(take_quotations(&mut block));
                item.blocks.push(block);
            }
        }
    }
    lines
}

fn filled<T>(parts: Vec<T>) -> Option<Vec<T>> {
    Some(parts).filter(|parts| !parts.is_empty())
}

fn has_words(text: &[TextSpan]) -> bool {
    let is_word = |span: &TextSpan| matches!(span, TextSpan::Words(words, _) if !words.trim().is_empty());
    text.iter().any(is_word)
}

fn language_of(kind: &CodeBlockKind<'_>) -> String {
    let CodeBlockKind::Fenced(info) = kind else {
        return String::new();
    };
    let language = info.split_whitespace().next().unwrap_or_default();
    language.trim_matches(['{', '.', '}']).to_ascii_lowercase()
}

fn code_of(source: &str) -> TextBlock {
    let line = |line: &str| printable(line.replace('\t', "    ").trim_end());
    TextBlock::Code(source.trim_end().lines().map(line).collect())
}

/// Returns the number of cells in the source of a row, without empty ones at its end.
fn cells_in(row: &str) -> usize {
    let row = row.replace("\\|", "");
    let row = row.trim().trim_end_matches(['|', ' ']);
    row.strip_prefix('|').unwrap_or(row).split('|').count()
}

/// Returns the items as choices, or `None` unless each is a box with a paragraph.
fn choices_in(items: &[ListItem]) -> Option<Vec<(RichText, bool)>> {
    let mut choices = Vec::new();
    for ListItem { is_crossed, blocks } in items {
        let [TextBlock::Paragraph(text), nested @ ..] = &blocks[..] else {
            return None;
        };
        choices.push((text.clone(), (*is_crossed)?));

        for block in nested {
            let TextBlock::List { items, .. } = block else {
                return None;
            };
            choices.extend(choices_in(items)?);
        }
    }
    Some(choices)
}
