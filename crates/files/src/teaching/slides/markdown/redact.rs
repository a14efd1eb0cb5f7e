//! Removes the words of a lecture that its audience doesn't see.
//!
//! Deleting speaker notes would renumber the slides, because some notes use up a number. So their
//! words are masked, and their Markdown syntax stays: `> Ask *first*` becomes `> ⋯ *⋯*`.
//!
//! All text starts as private. That covers what the parser skips, such as `[//]: # (a comment)`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use pulldown_cmark::{Event, Parser, RefDefs, Tag, TagEnd};
use raft_play_syntax::scanner::{is_comment, split_into_tokens};
use raft_simulator::playground::Command;

use super::conditions::DeckConditions;
use super::deck::{BlockquoteRole, DeckSection, SlideDeck};
use super::divs::{NoteDivLineRole, is_opening_fence};
use super::hidden::{AS_WRITTEN, HiddenKind, SLIDE_END_COMMAND, evaluate_class_comment};
use super::html::{
    HtmlTag, extract_comment_text, find_closed_tags, find_markup, has_reveal_attributes, is_tool_directive,
};
use super::inline::is_inline_event;
use super::reader::is_command_block;
use super::settings::{FrontMatter, find_public_text_of_settings};
use super::{MarkdownEvent, PARSER_OPTIONS, parse_section, strip_colon_and_comment};
use crate::save::ron_options;
use crate::teaching::slides::stamp::CommandBlockChecksum;

/// Takes the place of private words.
pub(super) const MASK: &str = "⋯";
/// The characters that can give Markdown its structure.
const SYNTAX_CHARACTERS: &str = "\n!\"#$'()*+-:<=>[\\]_`{|}~";

/// The changes to a text, by byte offset.
struct Redaction<'a> {
    text: &'a str,
    is_private: Vec<bool>,
    /// The end and the new text of each replaced range, by its start. They take precedence over masks.
    replacements: BTreeMap<usize, (usize, String)>,
}

/// Returns a lecture without its speaker notes, its comments and the text of its hidden slides.
pub(crate) fn redact_private_text(text: &str) -> String {
    let deck = SlideDeck::parse(text);
    let whole_text_parser = Parser::new_ext(text, PARSER_OPTIONS);
    let definitions = whole_text_parser.reference_definitions();

    // The separators between the sections stay as they are.
    let mut lecture = Redaction::new(text, false);
    lecture.replace(0..deck.front_matter.len(), redact_front_matter(&deck));
    let closed_tags = find_closed_tags(text);

    let mut sections = Vec::new();
    let mut used_definitions = BTreeMap::new();
    for section in &deck.sections {
        let Some(start) = section.start else {
            continue;
        };
        let range = start..start + section.text.len();
        if deck.is_settings_section(section) {
            if section.find_hiding_slidev_setting().is_some() {
                lecture.replace(start..start + section.text.trim_end().len(), "hide: true");
            } else {
                lecture.replace(range, redact_settings(&section.text, false));
            }
            continue;
        }

        let events = parse_section(section, definitions);
        let redaction = Redaction::from_section(section, &deck, &events, &closed_tags);
        for definition in redaction.find_used_definitions(&events, definitions) {
            used_definitions.insert(definition.start, definition.end);
        }
        sections.push((range, redaction));
    }

    // A slide can use the URL that a later section defines, even among its speaker notes.
    for (range, mut redaction) in sections {
        for (start, end) in used_definitions.range(range.clone()) {
            redaction.is_private[start - range.start..range.end.min(*end) - range.start].fill(false);
        }
        lecture.replace(range, redaction.into_text());
    }
    lecture.into_text()
}

/// Masks the front matter, and then adds the settings that decide what is hidden, if they are lost.
fn redact_front_matter(deck: &SlideDeck<'_>) -> String {
    let mut text = redact_settings(deck.front_matter, true);
    let original = FrontMatter {
        text: deck.front_matter,
    };
    let masked = FrontMatter { text: &text };

    let masked_conditions = DeckConditions::parse(masked.text);
    let mut lines =
        DeckConditions::parse(original.text).format_missing_settings(&masked_conditions, deck.body.text);
    if original.find_hiding_setting().is_some() && masked.find_hiding_setting().is_none() {
        lines.push("hide: true".to_owned());
    }
    if original.has_hiding_class() {
        lines.push("class: hidden".to_owned());
    }

    if let Some(last_line_break) = text.trim_end().rfind('\n')
        && !lines.is_empty()
    {
        text.insert_str(last_line_break, &format!("\n{}", lines.join("\n")));
    }
    text
}

/// Masks the comments among settings, and the values that have no effect on the slides.
fn redact_settings(text: &str, is_front_matter: bool) -> String {
    let mut redaction = Redaction::new(text, true);
    for range in find_public_text_of_settings(text, is_front_matter) {
        redaction.is_private[range].fill(false);
    }
    redaction.into_text()
}

impl<'a> Redaction<'a> {
    fn new(text: &'a str, is_private: bool) -> Self {
        Self {
            text,
            is_private: vec![is_private; text.len()],
            replacements: BTreeMap::new(),
        }
    }

    fn from_section(
        section: &'a DeckSection<'_>,
        deck: &SlideDeck<'_>,
        events: &[MarkdownEvent<'_>],
        closed_tags: &BTreeSet<String>,
    ) -> Self {
        let mut redaction = Self::new(&section.text, true);
        if !section.is_notes {
            redaction.reveal_blocks(events, deck.blockquote_role);
        }
        redaction.mask_hidden_text(section, deck);
        redaction.simplify_markup(events, closed_tags);
        redaction.keep_footnotes(events);
        redaction.keep_lists_and_commands(events);
        redaction
    }

    /// Replaces a range, unless a replacement already starts there.
    fn replace(&mut self, range: Range<usize>, text: impl Into<String>) {
        if !range.is_empty() {
            self.replacements
                .entry(range.start)
                .or_insert((range.end, text.into()));
        }
    }

    /// Makes the content of all blocks public, except that of quotations which are speaker notes.
    fn reveal_blocks(&mut self, events: &[MarkdownEvent<'_>], blockquote_role: BlockquoteRole) {
        let mut open_note_count = 0_usize;
        for (event, range) in events {
            let source = &self.text[range.clone()];
            let public_len = match event {
                Event::Start(Tag::BlockQuote(_)) if blockquote_role != BlockquoteRole::Shown => {
                    open_note_count += 1;
                    0
                }
                Event::End(TagEnd::BlockQuote(_)) => {
                    open_note_count = open_note_count.saturating_sub(1);
                    0
                }
                _ if open_note_count > 0 => 0,
                // The labels of `> [!TIP]` and `[^1]: …`, and the marker of an item.
                Event::Start(Tag::BlockQuote(Some(_)) | Tag::FootnoteDefinition(_)) => {
                    source.find(']').unwrap_or(0)
                }
                Event::Start(Tag::Item) => find_item_number(source).end + 1,
                Event::Start(
                    Tag::Paragraph
                    | Tag::Heading { .. }
                    | Tag::CodeBlock(_)
                    | Tag::HtmlBlock
                    | Tag::TableCell,
                ) => source.len(),
                event if is_inline_event(event) => source.len(),
                _ => 0,
            };
            self.is_private[range.start..range.start + public_len].fill(false);
        }
    }

    /// Makes hidden elements and divs private. Their marks lose all but what hides the text.
    fn mask_hidden_text(&mut self, section: &DeckSection<'_>, deck: &SlideDeck<'_>) {
        for (range, kind) in &section.hidden_text.pieces {
            self.is_private[range.clone()].fill(true);
            match *kind {
                HiddenKind::Mark(AS_WRITTEN) => self.replace(range.clone(), &section.text[range.clone()]),
                HiddenKind::Mark(spelling) => self.replace(range.clone(), spelling),
                HiddenKind::Aside | HiddenKind::Dropped | HiddenKind::Concealed => {}
            }
        }

        for range in &section.hidden_text.slide_ends {
            self.replace(range.clone(), format!("<!-- {MASK}{SLIDE_END_COMMAND} -->"));
        }

        let mut offset = 0;
        for (line, line_number) in self.text.split_inclusive('\n').zip(section.first_line..) {
            let role = deck.note_divs.role_of_line(line_number);
            if role != NoteDivLineRole::Slide {
                self.is_private[offset..offset + line.len()].fill(true);
            }
            if role == NoteDivLineRole::Fence && is_opening_fence(line.trim()) {
                let fence_start = line.find(':').unwrap_or(0);
                self.replace(offset + fence_start..offset + line.trim_end().len(), "::: notes");
            }
            offset += line.len();
        }
    }

    /// Empties all comments, and removes the attributes of private tags. `closed_tags` are those of the
    /// whole lecture, because a hidden element can end on a later slide.
    fn simplify_markup(&mut self, events: &[MarkdownEvent<'_>], closed_tags: &BTreeSet<String>) {
        for range in find_markup(self.text, events) {
            let html = &self.text[range.clone()];
            if let Some(comment) = extract_comment_text(html) {
                self.replace(range, mask_comment(html, comment));
                continue;
            }

            // reveal.js also takes speaker notes from an attribute.
            let tag = HtmlTag::parse(html);
            let is_private = self.is_private[range.start] || tag.find_attribute("data-notes").is_some();
            if is_private && !tag.is_text(closed_tags) {
                self.replace(range, tag.to_plainest_html());
            }
        }
    }

    /// Keeps the `^` of each footnote, and its label if public text cites it.
    fn keep_footnotes(&mut self, events: &[MarkdownEvent<'_>]) {
        let mut public_labels = BTreeSet::new();
        for (event, range) in events {
            if let Event::FootnoteReference(label) = event
                && !self.is_private[range.start]
            {
                public_labels.insert(label.to_lowercase());
            }
        }

        for (event, range) in events {
            if let Event::Start(Tag::FootnoteDefinition(label)) = event {
                let is_cited = public_labels.contains(&label.to_lowercase());
                let last_public = if is_cited { ']' } else { '^' };
                let len = self.text[range.clone()].find(last_public).unwrap_or(0);
                self.is_private[range.start..=range.start + len].fill(false);
            }
        }
    }

    /// Keeps what must work even in private text: a list stays a list, and commands still run.
    fn keep_lists_and_commands(&mut self, events: &[MarkdownEvent<'_>]) {
        let mut depth = 0_usize;
        let mut is_in_commands = false;
        for (event, range) in events {
            let source = &self.text[range.clone()];
            match event {
                Event::Start(Tag::Item) if self.is_private[range.start] => {
                    // A number can be an answer. The dot or the bullet after it stays.
                    let number = find_item_number(source);
                    self.is_private[range.start + number.end] = false;
                    self.replace(range.start + number.start..range.start + number.end, "1");
                }
                Event::TaskListMarker(_) if self.is_private[range.start] => {
                    self.replace(range.clone(), "[ ]");
                }
                Event::Start(_) if depth == 0 && is_command_block(event) => {
                    self.is_private[range.clone()].fill(false);
                    is_in_commands = true;
                }
                Event::Text(_) if is_in_commands => {
                    let lines: Vec<String> = source.split('\n').map(strip_comment_from_command).collect();
                    self.replace(range.clone(), lines.join("\n"));
                }
                Event::End(_) => is_in_commands = false,
                _ => {}
            }

            match event {
                Event::Start(_) => depth += 1,
                Event::End(_) => depth -= 1,
                _ => {}
            }
        }
    }

    /// Returns the ranges, in the whole lecture, of the definitions that public links and pictures use.
    fn find_used_definitions(
        &self,
        events: &[MarkdownEvent<'_>],
        definitions: &RefDefs<'_>,
    ) -> Vec<Range<usize>> {
        let mut ranges = Vec::new();
        for (event, range) in events {
            if let Event::Start(Tag::Link { id, .. } | Tag::Image { id, .. }) = event
                && !self.is_private[range.start]
                && let Some(definition) = definitions.get(id)
            {
                ranges.push(definition.span.clone());
            }
        }
        ranges
    }

    fn into_text(self) -> String {
        let mut output = String::new();
        let mut offset = 0;
        for (&start, (end, replacement)) in &self.replacements {
            if start >= offset {
                self.write_masked(offset..start, &mut output);
                output += replacement;
                offset = *end;
            }
        }
        self.write_masked(offset..self.text.len(), &mut output);
        output
    }

    /// Appends a range of the text to `output`, with masks instead of its private words.
    fn write_masked(&self, range: Range<usize>, output: &mut String) {
        let mut offset = range.start;
        for run in self.is_private[range].chunk_by(|first, second| first == second) {
            let text = &self.text[offset..offset + run.len()];
            offset += run.len();
            if !run[0] {
                output.push_str(text);
                continue;
            }

            let is_syntax = |character| SYNTAX_CHARACTERS.contains(character);
            for piece in text.split_inclusive(is_syntax) {
                match piece.trim_end_matches(is_syntax).trim() {
                    "" => output.push_str(piece),
                    words => output.push_str(&piece.replacen(words, MASK, 1)),
                }
            }
        }
    }
}

/// Returns the range of the digits in a list item such as ` 12. text`. It is empty for a bullet.
fn find_item_number(item: &str) -> Range<usize> {
    let unindented = item.trim_start();
    let after_number = unindented.trim_start_matches(|character: char| character.is_ascii_digit());
    item.len() - unindented.len()..item.len() - after_number.len()
}

/// Returns a comment without words that has the same effect as `html`, whose text is `comment`.
fn mask_comment(html: &str, comment: &str) -> String {
    if has_reveal_attributes(html) && is_tool_directive(comment) {
        "<!-- .element: -->".to_owned()
    } else if let Some(is_hiding) = evaluate_class_comment(comment) {
        format!("<!-- class: {} -->", if is_hiding { "hidden" } else { MASK })
    } else if is_tool_directive(comment) {
        "<!-- -->".to_owned()
    } else {
        format!("<!-- {MASK} -->")
    }
}

/// Returns a line of a command block without its comment. A `# recorded` stamp stays.
fn strip_comment_from_command(line: &str) -> String {
    if CommandBlockChecksum::parse(line).is_some() {
        return line.to_owned();
    }

    let command = strip_colon_and_comment(line);
    if ron_options().from_str::<Command>(&command).is_err() {
        return command;
    }
    split_into_tokens(&command)
        .filter(|token| !is_comment(token))
        .collect()
}
