//! Reads one section of a lecture: its headings, its text blocks and its command blocks.

use std::iter::Peekable;
use std::ops::Range;

use pulldown_cmark::{Alignment, CodeBlockKind, Event, Parser, Tag};

use super::deck::{BlockquoteRole, DeckSection, SlideDeck};
use super::divs::NoteDivLineRole;
use super::html::{HTML_BREAK, PARAGRAPH_PREFIX, wrap_html_in_paragraph};
use super::inline::{InlineParser, is_inline_event};
use super::{
    HiddenElementKind, MarkdownElement, MarkdownEvent, ParsedChoice, ParsedMarkdown,
    extract_numbered_commands, sanitize_characters,
};
use crate::teaching::slides::AuthorFinding;
use crate::teaching::slides::content::{ColumnAlignment, ListItem, RichText, TextBlock, has_words};
use crate::teaching::slides::stamp::CommandBlockChecksum;

/// Maximum depth of lists and quotations. Deeper ones become lines of text, so that nothing recurses far.
const DEPTH_MAX: usize = 8;
/// The languages of code blocks that other tools draw as diagrams.
const DIAGRAM_LANGUAGES: [&str; 7] = ["d2", "dot", "graphviz", "math", "mermaid", "plantuml", "sequence"];

/// A recursive-descent parser that turns the events of one section into [`MarkdownElement`]s.
pub(super) struct MarkdownReader<'a, 'p> {
    section: &'a DeckSection<'a>,
    deck: &'a SlideDeck<'a>,
    /// The byte offset of each line break in the section.
    line_ends: Vec<usize>,
    events: Peekable<std::vec::IntoIter<MarkdownEvent<'a>>>,
    inline: InlineParser<'a, 'p>,
    /// The remarks on quotations that are hidden as speaker notes.
    quotation_remarks: Vec<AuthorFinding>,
}

impl<'a, 'p> MarkdownReader<'a, 'p> {
    pub(super) fn new(
        section: &'a DeckSection<'a>,
        deck: &'a SlideDeck<'a>,
        events: Vec<MarkdownEvent<'a>>,
        inline: InlineParser<'a, 'p>,
    ) -> Self {
        Self {
            section,
            deck,
            line_ends: section
                .text
                .match_indices('\n')
                .map(|(offset, _)| offset)
                .collect(),
            events: events.into_iter().peekable(),
            inline,
            quotation_remarks: Vec::new(),
        }
    }

    /// Reads the whole section, and appends its elements and findings to `output`.
    pub(super) fn read_section_into(mut self, output: &mut ParsedMarkdown) {
        if self.deck.has_slides && !self.section.is_notes {
            output
                .elements
                .push((self.section.first_line, MarkdownElement::Rule));
        }

        // Placeholders can begin slides. Hold them back until the speaker notes end, so that all
        // those notes belong to the slide before them.
        let mut pending_placeholders = Vec::new();

        while let Some((first_event, range)) = self.events.peek().cloned() {
            let line = self.line_number_at(range.start);
            let mut element = self.read_element(&first_event, &range);

            let is_concealed =
                self.section.hidden_text.is_concealed_at(range.start) && !self.section.is_notes;
            if let (None, Event::Start(Tag::Heading { level, .. })) = (&element, &first_event)
                && is_concealed
            {
                self.inline.moved_to_notes = None;
                element = Some(MarkdownElement::ConcealedHeading(*level as u8));
            }

            // The audience doesn't see speaker notes, so drop the remarks on what it would miss.
            let is_notes = matches!(
                element,
                Some(MarkdownElement::SpeakerNotes(_) | MarkdownElement::FormerQuotation(_))
            );
            if is_notes {
                self.inline
                    .findings
                    .retain(|finding| finding.content_problem.is_none());
            }

            if let Some(kind) = self.take_placeholder(&first_event, element.as_ref()) {
                pending_placeholders.push((line, MarkdownElement::Placeholder { kind, is_concealed }));
            }
            if let Some(element) = element {
                output.elements.append(&mut pending_placeholders);
                output.elements.push((line, element));
            }
            self.flush_notes_and_findings(line, output);
        }

        output.elements.append(&mut pending_placeholders);

        for (offset, remark) in &self.section.hidden_text.remarks {
            let line = self.line_number_at(*offset);
            if !self.section.is_notes && !self.deck.note_divs.is_line_hidden(line) {
                output.findings.push(AuthorFinding::unshown_content(line, remark));
            }
        }
    }

    /// Moves the findings and the speaker notes that were collected so far to `output`.
    fn flush_notes_and_findings(&mut self, line: usize, output: &mut ParsedMarkdown) {
        output.findings.append(&mut self.inline.findings);
        output.findings.append(&mut self.quotation_remarks);

        if !self.inline.speaker_notes.is_empty() {
            let notes = std::mem::take(&mut self.inline.speaker_notes);
            output.elements.push((line, MarkdownElement::SpeakerNotes(notes)));
        }
    }

    /// Returns the kind of placeholder that the element which was just read needs, if any.
    ///
    /// Links count the slides that some hidden text would begin, because earlier releases showed
    /// it. `remainder` is what is left of the element without that text.
    fn take_placeholder(
        &mut self,
        first_event: &Event<'_>,
        remainder: Option<&MarkdownElement>,
    ) -> Option<HiddenElementKind> {
        let moved_kind = self.inline.moved_to_notes.take()?;

        let still_begins_slide = matches!(
            remainder,
            Some(MarkdownElement::Heading(..) | MarkdownElement::Paragraph(_))
        );
        if self.section.is_notes || still_begins_slide {
            return None;
        }

        match first_event {
            Event::Start(Tag::Heading { .. }) => Some(HiddenElementKind::Heading),
            Event::Start(Tag::Paragraph | Tag::FootnoteDefinition(_)) => Some(moved_kind),
            // Such a quotation was never shown.
            Event::Start(Tag::BlockQuote(_)) if self.deck.blockquote_role == BlockquoteRole::SpeakerNotes => {
                None
            }
            // Any other content needs a placeholder only if nothing of it is left.
            _ if remainder.is_none() => Some(HiddenElementKind::Content),
            _ => None,
        }
    }

    /// Returns the lecture's line number for a byte offset in the section.
    fn line_number_at(&self, offset: usize) -> usize {
        let earlier_line_count = self.line_ends.partition_point(|line_end| *line_end < offset);
        self.section.first_line + earlier_line_count
    }

    /// Tells the inline parser that its next events are at a byte offset in the section.
    fn set_inline_position(&mut self, offset: usize) {
        self.inline.line = self.line_number_at(offset);
        self.inline.hidden_kind = self.section.hidden_text.kind_at(offset);
    }

    /// Leaves out the numbered item or the row at a byte offset if it is hidden, and returns true then.
    fn leave_out_if_hidden(&mut self, offset: usize) -> bool {
        self.set_inline_position(offset);
        if self.inline.is_hidden() {
            self.inline.move_to_notes("");
        }
        self.inline.is_hidden()
    }

    /// Reads the next top-level element. `first_event` and its `range` are peeked, not consumed.
    /// Returns `None` if the element shows nothing.
    fn read_element(&mut self, first_event: &Event<'_>, range: &Range<usize>) -> Option<MarkdownElement> {
        if is_command_block(first_event) {
            return Some(self.read_command_block(range));
        }

        let mut block = self.read_block(0)?;
        if self.section.is_notes {
            return Some(MarkdownElement::SpeakerNotes(block.to_plain_lines()));
        }

        // Quotations are speaker notes, unless the deck is for a tool that shows them.
        match (self.deck.blockquote_role, &block) {
            (BlockquoteRole::Shown, _) => {}
            (BlockquoteRole::SpeakerNotes, TextBlock::Quotation(_)) => {
                if self.deck.tool_shows_note_lines {
                    self.report_hidden_quotation(range);
                }
                return Some(MarkdownElement::SpeakerNotes(block.to_plain_lines()));
            }
            (BlockquoteRole::FormerlyShown, TextBlock::Quotation(_)) => {
                self.report_hidden_quotation(range);
                return Some(MarkdownElement::FormerQuotation(block.to_plain_lines()));
            }
            (BlockquoteRole::SpeakerNotes | BlockquoteRole::FormerlyShown, _) => {
                let notes = take_quotations_from_list(&mut block);
                if !notes.is_empty() {
                    self.report_hidden_quotation(range);
                }
                self.inline.speaker_notes.extend(notes);
            }
        }

        Some(self.convert_visible_block_to_element(block, first_event, range))
    }

    /// Wraps a block that the audience sees in the element that decides whether it begins a slide.
    fn convert_visible_block_to_element(
        &mut self,
        block: TextBlock,
        first_event: &Event<'_>,
        range: &Range<usize>,
    ) -> MarkdownElement {
        match (first_event, block) {
            (Event::Start(Tag::Heading { level, .. }), TextBlock::Heading(text)) => {
                MarkdownElement::Heading(*level as u8, text)
            }
            // HTML and lone pictures also yield paragraphs, but those count as other content.
            (Event::Start(Tag::Paragraph | Tag::FootnoteDefinition(_)), TextBlock::Paragraph(text))
                if has_words(&text) =>
            {
                MarkdownElement::Paragraph(text)
            }
            (_, TextBlock::List { start, items }) => {
                self.convert_list_to_choices_or_content(start, items, range)
            }
            (_, block) => MarkdownElement::Content(block),
        }
    }

    /// Adds a remark that a quotation is a speaker note, although its author may expect to see it.
    fn report_hidden_quotation(&mut self, range: &Range<usize>) {
        const REMARK: &str = "The text after `>` is a speaker note here, so the audience does not see it. \
            To show it, remove the `>`";

        let line = self.line_number_at(range.start);
        let remark = if self.deck.tool_shows_note_lines {
            AuthorFinding::unshown_content(line, REMARK)
        } else {
            AuthorFinding::remark(line, REMARK)
        };
        self.quotation_remarks.push(remark);
    }

    /// Returns a list as the choices of a question if its items have that form, or else as content.
    fn convert_list_to_choices_or_content(
        &mut self,
        first_number: Option<u64>,
        items: Vec<ListItem>,
        range: &Range<usize>,
    ) -> MarkdownElement {
        const NOT_CHOICES_REMARK: &str =
            "This list shows its boxes. For choices, give each item a box and one paragraph";

        if let Some(choices) = convert_items_to_choices(&items) {
            return MarkdownElement::Choices(choices);
        }

        let has_checkbox = items.iter().any(|item| item.is_checked.is_some());
        if has_checkbox {
            let remark = AuthorFinding::remark(self.line_number_at(range.start), NOT_CHOICES_REMARK);
            self.inline.findings.push(remark);
        }
        MarkdownElement::Content(TextBlock::List {
            start: first_number,
            items,
        })
    }

    /// Reads the next block, which is nested in `depth` lists and quotations. Returns `None` if it
    /// shows nothing.
    fn read_block(&mut self, depth: usize) -> Option<TextBlock> {
        // The text of an item in a tight list has no paragraph around it.
        if self
            .events
            .peek()
            .is_some_and(|(event, _)| is_inline_event(event))
        {
            self.read_inline_events();
            return paragraph_unless_empty(self.inline.take_text());
        }

        let (Event::Start(tag), range) = self.events.next()? else {
            return None;
        };
        self.set_inline_position(range.start);

        match tag {
            Tag::Heading { .. } => self.read_heading(),
            Tag::CodeBlock(_) if self.inline.is_hidden() => {
                let code = self.read_raw_source();
                self.inline.move_to_notes(&code);
                paragraph_unless_empty(self.inline.take_text())
            }
            Tag::CodeBlock(kind) => Some(self.read_code_block(&kind)),
            Tag::HtmlBlock => self.read_html_block(range),
            Tag::Table(alignments) => self.read_table(&alignments),
            Tag::List(first_number) if depth < DEPTH_MAX => self.read_list(first_number, depth),
            Tag::BlockQuote(_) if depth < DEPTH_MAX => self.read_quotation(depth),
            Tag::FootnoteDefinition(label) => {
                self.inline.write_to_current_destination(&format!("[{label}] "));
                paragraph_unless_empty(self.read_rich_text())
            }
            _ => paragraph_unless_empty(self.read_rich_text()),
        }
    }

    /// Consumes the next event if it ends the open element. Returns true if that element, or the
    /// whole section, has ended.
    fn try_consume_end(&mut self) -> bool {
        let end_event = self.events.next_if(|(event, _)| matches!(event, Event::End(_)));
        end_event.is_some() || self.events.peek().is_none()
    }

    /// Consumes the start of the next item, row or cell, and returns its byte range. If there is
    /// none, consumes the end of the open element and returns `None`.
    fn enter_next_child(&mut self) -> Option<Range<usize>> {
        match self.events.next()? {
            (Event::End(_), _) => None,
            (_, range) => Some(range),
        }
    }

    /// Reads the open heading. Returns `None` if all its text has gone to the speaker notes.
    fn read_heading(&mut self) -> Option<TextBlock> {
        let text = self.read_rich_text();
        if text.is_empty() && self.inline.moved_to_notes.is_some() {
            return None;
        }
        Some(TextBlock::Heading(text))
    }

    /// Reads the open quotation. Returns `None` if it shows nothing.
    fn read_quotation(&mut self, depth: usize) -> Option<TextBlock> {
        let mut blocks = Vec::new();
        while !self.try_consume_end() {
            if let Some(block) = self.read_block(depth + 1) {
                blocks.push(block);
            }
        }

        if blocks.is_empty() {
            return None;
        }
        Some(TextBlock::Quotation(blocks))
    }

    /// Passes events to the inline parser, up to the next start or end of a block.
    fn read_inline_events(&mut self) {
        while let Some((event, range)) = self.events.next_if(|(event, _)| is_inline_event(event)) {
            self.set_inline_position(range.start);

            // A mark such as `\note{` can be in the middle of a text. An entity differs from its source.
            let section = self.section;
            match event {
                Event::Text(text) if *text == section.text[range.clone()] => {
                    for (piece, hidden_kind) in section.hidden_text.split_range(range) {
                        self.inline.hidden_kind = hidden_kind;
                        self.inline.write_to_current_destination(&section.text[piece]);
                    }
                }
                event => self.inline.handle_event(event),
            }
        }
    }

    /// Reads the rest of the open element as rich text. Nested blocks are flattened into lines.
    fn read_rich_text(&mut self) -> RichText {
        let mut open_element_count = 1_usize;
        while open_element_count > 0 {
            self.read_inline_events();
            match self.events.next() {
                Some((Event::Start(_), _)) => open_element_count += 1,
                Some((Event::End(_), _)) | None => {
                    open_element_count -= 1;
                    self.inline.handle_event(Event::HardBreak);
                }
                Some(_) => {}
            }
        }
        self.inline.take_text()
    }

    /// Reads the source of the open code or HTML block, and consumes the block's end.
    fn read_raw_source(&mut self) -> String {
        let mut source = String::new();
        while let Some((Event::Text(text) | Event::Html(text), _)) = self.events.next() {
            source += &text;
        }
        source
    }

    /// Reads the open list. `first_number` is `None` for bullets. Returns `None` if no item is shown.
    fn read_list(&mut self, first_number: Option<u64>, depth: usize) -> Option<TextBlock> {
        let mut items = Vec::new();
        while let Some(range) = self.enter_next_child() {
            let item = self.read_list_item(depth);

            // An empty item stays in a numbered list, so that the later items keep their numbers.
            let has_visible_number = first_number.is_some() && !self.leave_out_if_hidden(range.start);
            if has_visible_number || !item.blocks.is_empty() {
                items.push(item);
            }
        }

        if items.is_empty() {
            return None;
        }
        Some(TextBlock::List {
            start: first_number,
            items,
        })
    }

    /// Reads the blocks and the checkbox of the open list item.
    fn read_list_item(&mut self, depth: usize) -> ListItem {
        let mut blocks = Vec::new();
        let mut is_checked = None;
        while !self.try_consume_end() {
            if let Some(block) = self.read_block(depth + 1) {
                blocks.push(block);
            }

            // The checkbox is in the first block. Take it at once, or a nested list would get it.
            let checkbox = self.inline.checkbox.take();
            is_checked = is_checked.or(checkbox);
        }
        ListItem { is_checked, blocks }
    }

    /// Reads the open table. Returns `None` if all its rows are speaker notes.
    fn read_table(&mut self, alignments: &[Alignment]) -> Option<TextBlock> {
        const LONG_ROW_REMARK: &str =
            "This row has more cells than its header, so its end is not shown. Write | as \\|";

        let column_count = alignments.len();
        let mut rows = Vec::new();
        while let Some(row_range) = self.enter_next_child() {
            let mut cells = Vec::new();
            while self.enter_next_child().is_some() {
                cells.push(self.read_rich_text());
            }

            if self.leave_out_if_hidden(row_range.start) {
                continue;
            }
            let line = self.line_number_at(row_range.start);

            // The parser drops excess cells, so count them in the source.
            if count_cells(&self.section.text[row_range]) > column_count {
                self.inline
                    .findings
                    .push(AuthorFinding::unshown_content(line, LONG_ROW_REMARK));
            }
            cells.resize(column_count, Vec::new());
            rows.push(cells);
        }

        if rows.is_empty() {
            return None;
        }
        let columns = alignments.iter().copied().map(to_column_alignment).collect();
        Some(TextBlock::Table { columns, rows })
    }

    /// Reads the open code block. Adds a remark if it is a diagram, or a nested command block.
    fn read_code_block(&mut self, kind: &CodeBlockKind<'_>) -> TextBlock {
        let language = parse_code_language(kind);
        let asks_for_rendering = matches!(kind, CodeBlockKind::Fenced(info) if info.contains("+render"));

        // `read_element` handles command blocks at the top level, so this one is nested.
        if language == "raft" {
            let problem = "This block is not played, because it is inside a list or a quotation. Unindent it";
            self.inline
                .findings
                .push(AuthorFinding::remark(self.inline.line, problem));
        } else if asks_for_rendering || DIAGRAM_LANGUAGES.contains(&language.as_str()) {
            self.inline
                .report_unshown("This diagram appears as its source. Use a picture of it");
        }

        // presenterm can hide single lines.
        let mut code = String::new();
        while let Some((Event::Text(text), range)) = self.events.next() {
            let pieces = self.section.hidden_text.split_range(range);
            if pieces.iter().all(|(_, hidden_kind)| hidden_kind.is_none()) {
                code += &text;
                continue;
            }
            for (piece, _) in pieces
                .into_iter()
                .filter(|(_, hidden_kind)| hidden_kind.is_none())
            {
                code += &self.section.text[piece];
            }
        }
        build_code_block(&code)
    }

    /// Reads the open HTML block as a paragraph, or as code if it is a `<pre>`.
    fn read_html_block(&mut self, range: Range<usize>) -> Option<TextBlock> {
        let html = &self.section.text[range];
        let is_comment = html.trim_start().starts_with("<!--");
        let has_command_block = html.lines().any(|line| line.starts_with("```raft"));
        if has_command_block && !is_comment {
            let problem = "A block marked `raft` is not played inside this HTML. Put an empty line before it";
            self.inline
                .findings
                .push(AuthorFinding::mistake(self.inline.line, problem));
        }

        let is_code = html.trim_start().starts_with("<pre");
        if is_code && self.inline.is_hidden() {
            self.inline.move_to_notes("");
        }

        let visible_html = self.read_visible_html();
        if visible_html.trim_start().starts_with("<pre") {
            let code = collect_code_text(parse_wrapped_html(&wrap_html_in_paragraph(&visible_html, true)));
            return Some(build_code_block(code.trim_matches('\n')));
        }
        self.handle_html_source(&visible_html);
        paragraph_unless_empty(self.inline.take_text())
    }

    fn handle_html_source(&mut self, html: &str) {
        for event in parse_wrapped_html(&wrap_html_in_paragraph(html, false)) {
            self.inline.handle_event(event);
        }
    }

    /// Reads the open HTML block, moves its hidden text to the speaker notes, and returns the rest.
    ///
    /// An HTML block ends only at an empty line, so it can reach into a `::: notes` div, or out of it.
    fn read_visible_html(&mut self) -> String {
        let section = self.section;
        let mut pieces = Vec::new();
        let mut first_visible_line = None;
        while let Some((Event::Text(_) | Event::Html(_), range)) = self.events.next() {
            let line = self.line_number_at(range.start);
            match self.deck.note_divs.role_of_line(line) {
                NoteDivLineRole::Slide => {
                    pieces.extend(section.hidden_text.split_range(range));
                    first_visible_line.get_or_insert(line);
                }
                NoteDivLineRole::Note => self.inline.move_to_notes(&section.text[range]),
                NoteDivLineRole::Fence => self.inline.move_to_notes(""),
            }
        }

        // The inline parser decides by the current line whether text is in a div.
        self.inline.line = first_visible_line.unwrap_or(self.inline.line);

        let mut visible_html = String::new();
        for run in pieces.chunk_by(|(_, first), (_, second)| first == second) {
            let html: String = run
                .iter()
                .map(|(range, _)| &section.text[range.clone()])
                .collect();
            let (_, hidden_kind) = run[0];
            self.inline.hidden_kind = hidden_kind;
            match hidden_kind {
                Some(_) => self.handle_html_source(&html),
                None => visible_html += &html,
            }
        }
        self.inline.hidden_kind = None;
        visible_html
    }

    /// Reads the `raft` code block that begins with the next event, and spans `range`.
    fn read_command_block(&mut self, range: &Range<usize>) -> MarkdownElement {
        let fence_line = self.line_number_at(range.start);
        let is_concealed = self.section.hidden_text.is_concealed_at(range.start);
        let _start_event = self.events.next();
        let mut content = self.read_raw_source();

        // Without its closing fence, a block swallows the text up to the end of the next block.
        let last_line = self.section.text[range.clone()].lines().skip(1).last();
        let has_closing_fence = last_line.is_some_and(is_code_fence);
        let has_swallowed_fence = content.lines().any(is_code_fence);
        if !has_closing_fence || has_swallowed_fence {
            let problem = "This block has no end. Write ``` in a line of its own after its last command";
            self.inline
                .findings
                .push(AuthorFinding::mistake(fence_line, problem));
            content.clear();
        }

        let first_line = fence_line + 1;
        MarkdownElement::Commands {
            lines: extract_numbered_commands(&content, first_line),
            stamp: find_stamp(&content, first_line),
            is_concealed,
        }
    }
}

/// True if `event` starts a code block that is marked `raft`.
pub(super) fn is_command_block(event: &Event<'_>) -> bool {
    matches!(event, Event::Start(Tag::CodeBlock(kind)) if parse_code_language(kind) == "raft")
}

fn is_code_fence(line: &str) -> bool {
    let line = line.trim();
    line.starts_with("```") || line.starts_with("~~~")
}

/// Returns the line number and the content of the first `# recorded` comment in a command block.
fn find_stamp(block_content: &str, first_line: usize) -> Option<(usize, CommandBlockChecksum)> {
    for (line, line_number) in block_content.lines().zip(first_line..) {
        if let Some(stamp) = CommandBlockChecksum::parse(line) {
            return Some((line_number, stamp));
        }
    }
    None
}

/// Returns the inline events of a paragraph from [`wrap_html_in_paragraph`], without its prefix.
fn parse_wrapped_html(paragraph: &str) -> Vec<Event<'_>> {
    let mut events: Vec<Event<'_>> = Parser::new(paragraph).filter(is_inline_event).collect();
    if let Some(Event::Text(first_text)) = events.first_mut() {
        let without_prefix = first_text.get(PARAGRAPH_PREFIX.len()..).unwrap_or_default();
        *first_text = without_prefix.to_owned().into();
    }
    events
}

/// Joins the text events of a `<pre>` block, and restores its line breaks. Tags are dropped.
fn collect_code_text(events: Vec<Event<'_>>) -> String {
    let mut code = String::new();
    for event in events {
        if let Event::Text(text) = event {
            code += &text.replace(HTML_BREAK, "\n");
        }
    }
    code
}

/// Removes the quotations from the items of a list, at any depth, and returns their lines.
/// Does nothing if `block` is not a list.
fn take_quotations_from_list(block: &mut TextBlock) -> Vec<String> {
    let TextBlock::List { items, .. } = block else {
        return Vec::new();
    };

    let mut quoted_lines = Vec::new();
    for item in items {
        for mut child in std::mem::take(&mut item.blocks) {
            if matches!(child, TextBlock::Quotation(_)) {
                quoted_lines.extend(child.to_plain_lines());
            } else {
                quoted_lines.extend(take_quotations_from_list(&mut child));
                item.blocks.push(child);
            }
        }
    }
    quoted_lines
}

fn paragraph_unless_empty(text: RichText) -> Option<TextBlock> {
    if text.is_empty() {
        return None;
    }
    Some(TextBlock::Paragraph(text))
}

const fn to_column_alignment(alignment: Alignment) -> ColumnAlignment {
    match alignment {
        Alignment::Center => ColumnAlignment::Centre,
        Alignment::Right => ColumnAlignment::Right,
        Alignment::Left | Alignment::None => ColumnAlignment::Left,
    }
}

/// Returns the language of a code block in lower case, e.g. `rust` for `Rust` or `{.rust}`.
/// Returns an empty string if the block has none.
fn parse_code_language(kind: &CodeBlockKind<'_>) -> String {
    let CodeBlockKind::Fenced(info) = kind else {
        return String::new();
    };
    let first_word = info.split_whitespace().next().unwrap_or_default();
    first_word.trim_matches(['{', '.', '}']).to_ascii_lowercase()
}

/// Splits source code into lines that are safe to show, with tabs expanded and ends trimmed.
fn build_code_block(source: &str) -> TextBlock {
    let mut lines = Vec::new();
    for line in source.trim_end().lines() {
        let expanded_line = line.replace('\t', "    ");
        lines.push(sanitize_characters(expanded_line.trim_end()));
    }
    TextBlock::Code(lines)
}

/// Counts the cells in the source of a table row, except empty ones at its end: 2 for `| a | b | |`.
fn count_cells(row_source: &str) -> usize {
    let without_escaped_bars = row_source.replace("\\|", "");
    let row = without_escaped_bars.trim().trim_end_matches(['|', ' ']);
    let cells = row.strip_prefix('|').unwrap_or(row);
    cells.split('|').count()
}

/// Converts list items such as `- [x] S1` to choices, and flattens nested lists of such items.
/// Returns `None` if any item lacks a checkbox, or has other content than one paragraph and lists.
fn convert_items_to_choices(items: &[ListItem]) -> Option<Vec<ParsedChoice>> {
    let mut choices = Vec::new();
    for item in items {
        let is_right = item.is_checked?;
        let [TextBlock::Paragraph(text), nested_blocks @ ..] = &item.blocks[..] else {
            return None;
        };
        choices.push(ParsedChoice {
            text: text.clone(),
            is_right,
        });

        for block in nested_blocks {
            let TextBlock::List {
                items: nested_items, ..
            } = block
            else {
                return None;
            };
            choices.extend(convert_items_to_choices(nested_items)?);
        }
    }
    Some(choices)
}
