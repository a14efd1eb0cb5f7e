//! Finds the text in a section that its author has hidden, in the syntax of any tool.
//!
//! The reader keeps this text off the slides, and `redact` keeps it out of share codes. The hidden
//! divs of Pandoc are whole lines, so `divs` finds them.

use std::collections::BTreeMap;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Tag};

use super::MarkdownEvent;
use super::attributes::PandocAttributes;
use super::divs::SpeakerNoteDivs;
use super::html::{
    HtmlTag, HtmlTagEffect, extract_comment_text, find_closed_tags, find_markup, has_reveal_attributes,
    is_slide_hiding_comment,
};
use super::reader::is_command_block;
use super::settings::is_hiding_setting;
use super::source::MarkdownSource;

/// Pairs of marks that hide the text between them: those of LaTeX, and comments that the Markdown
/// parser leaves as text, because they begin in a paragraph and have an empty line.
const HIDING_PAIRS: [(&str, &str); 3] = [
    ("\\iffalse", "\\fi"),
    ("\\begin{comment}", "\\end{comment}"),
    ("<!--", "-->"),
];
/// The commands for speaker notes in Beamer and pdfpc.
const NOTE_COMMANDS: [&str; 3] = ["\\note", "\\pnote", "\\pdfpcnote"];
/// Options, without spaces, that hide a block of code in Quarto or R Markdown.
const HIDING_OPTIONS: [&str; 4] = ["echo:false", "echo=f", "include:false", "include=f"];

/// The reason why a text is not on its slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HiddenKind {
    /// Speaker notes in an `<aside>`. They begin no slide.
    Aside,
    /// A script, a stylesheet or a drawing, which not even the speaker sees.
    Dropped,
    /// Any other hidden text. It uses up the slide numbers that it would have if it were shown.
    Concealed,
    /// The syntax that conceals a text, such as `\note{`. Contains the plainest way to write it.
    Mark(&'static str),
}

impl HiddenKind {
    pub(super) const fn is_concealed(self) -> bool {
        matches!(self, Self::Concealed | Self::Mark(_))
    }
}

/// The hidden text of a section.
#[derive(Default)]
pub(super) struct HiddenText {
    /// Byte ranges in the section. They are sorted, and don't overlap.
    pub(super) pieces: Vec<(Range<usize>, HiddenKind)>,
    /// Remarks for the author, each with its byte offset.
    pub(super) remarks: Vec<(usize, String)>,
}

/// The settings of a lecture that decide how much a mark hides.
#[derive(Clone, Copy)]
pub(super) struct HidingRules {
    /// True if a section is one slide. Otherwise, each heading begins one.
    pub(super) is_deck: bool,
    /// Headings up to this level end a hidden slide, whatever the level of its own heading is.
    pub(super) slide_level: usize,
    /// True if executable code is hidden unless it has `echo: true`.
    pub(super) hides_code: bool,
}

/// A hidden element. Spans can be nested.
struct HiddenSpan {
    range: Range<usize>,
    kind: HiddenKind,
    /// The marks within `range`, in order.
    marks: Vec<(Range<usize>, &'static str)>,
    remark: Option<String>,
}

/// Collects the hidden elements of one section.
struct SpanFinder<'a> {
    text: &'a str,
    rules: HidingRules,
    events: Vec<MarkdownEvent<'a>>,
    /// The tags and comments.
    markup: Vec<Range<usize>>,
    /// For each byte, true if it is in code, a formula, a tag or a comment. A mark has no effect there.
    is_literal: Vec<bool>,
    headings: Vec<(usize, Range<usize>)>,
    spans: Vec<HiddenSpan>,
}

impl HiddenText {
    /// Scans the text of a section. `is_slide_hidden` is true if settings above it hide its first slide.
    pub(super) fn find(text: &str, rules: HidingRules, is_slide_hidden: bool) -> Self {
        let mut finder = SpanFinder::new(text, rules);
        if is_slide_hidden {
            finder.conceal(finder.slide_around(0), Vec::new());
        }
        finder.find_excluded_slide();
        finder.find_hiding_comments();
        finder.find_hidden_elements();
        finder.find_hidden_code();
        finder.find_hiding_attributes();
        for command in NOTE_COMMANDS {
            finder.find_beamer_notes(command);
        }
        for (opening, closing) in HIDING_PAIRS {
            finder.find_text_between(opening, closing);
        }
        Self::from_outermost_spans(finder.spans)
    }

    fn from_outermost_spans(mut spans: Vec<HiddenSpan>) -> Self {
        spans.sort_by_key(|span| (span.range.start, std::cmp::Reverse(span.range.end)));

        let mut hidden = Self::default();
        let mut offset = 0;
        for span in spans {
            if span.range.start < offset {
                continue;
            }
            if let Some(remark) = span.remark {
                hidden.remarks.push((span.range.start, remark));
            }

            offset = span.range.start;
            for (mark, spelling) in span.marks {
                hidden.pieces.push((offset..mark.start, span.kind));
                offset = mark.end;
                hidden.pieces.push((mark, HiddenKind::Mark(spelling)));
            }
            hidden.pieces.push((offset..span.range.end, span.kind));
            offset = span.range.end;
        }
        hidden.pieces.retain(|(range, _)| !range.is_empty());
        hidden
    }

    /// Returns why the byte at `offset` is hidden, or `None` if it isn't.
    pub(super) fn kind_at(&self, offset: usize) -> Option<HiddenKind> {
        let (range, kind) = self.pieces_after(offset).first()?;
        range.contains(&offset).then_some(*kind)
    }

    pub(super) fn is_concealed_at(&self, offset: usize) -> bool {
        self.kind_at(offset).is_some_and(HiddenKind::is_concealed)
    }

    /// Splits `range` into pieces that are either visible, or hidden for one reason.
    pub(super) fn split_range(&self, range: Range<usize>) -> Vec<(Range<usize>, Option<HiddenKind>)> {
        let mut pieces = Vec::new();
        let mut offset = range.start;
        for (hidden, kind) in self.pieces_after(offset) {
            if hidden.start >= range.end {
                break;
            }
            let start = hidden.start.max(offset);
            pieces.push((offset..start, None));
            offset = hidden.end.min(range.end);
            pieces.push((start..offset, Some(*kind)));
        }
        pieces.push((offset..range.end, None));
        pieces.retain(|(piece, _)| !piece.is_empty());
        pieces
    }

    /// Returns the pieces that end after `offset`.
    fn pieces_after(&self, offset: usize) -> &[(Range<usize>, HiddenKind)] {
        &self.pieces[self.pieces.partition_point(|(range, _)| range.end <= offset)..]
    }
}

impl<'a> SpanFinder<'a> {
    fn new(text: &'a str, rules: HidingRules) -> Self {
        let source = MarkdownSource::new(text, 1);
        let divs = SpeakerNoteDivs::scan(&source, &mut Vec::new());
        let markup = find_markup(text, &source.events);

        let mut is_literal = vec![false; text.len()];
        let mut headings = Vec::new();
        for (event, range) in &source.events {
            match event {
                Event::Start(Tag::Heading { level, .. }) => {
                    // The title of a callout or a tab is below all other headings.
                    let is_in_div = divs.is_in_any_div(source.line_number_at(range.start));
                    let extra_levels = if is_in_div { HeadingLevel::H6 as usize } else { 0 };
                    headings.push((*level as usize + extra_levels, range.clone()));
                }
                Event::Start(Tag::CodeBlock(_))
                | Event::Code(_)
                | Event::InlineMath(_)
                | Event::DisplayMath(_) => is_literal[range.clone()].fill(true),
                _ => {}
            }
        }
        for range in &markup {
            is_literal[range.clone()].fill(true);
        }

        Self {
            text,
            rules,
            events: source.events,
            markup,
            is_literal,
            headings,
            spans: Vec::new(),
        }
    }

    fn conceal(&mut self, range: Range<usize>, marks: Vec<(Range<usize>, &'static str)>) {
        self.spans.push(HiddenSpan {
            range,
            kind: HiddenKind::Concealed,
            marks,
            remark: None,
        });
    }

    /// Extends `span` to the end of its slide, because the mark `closing` is missing.
    /// Returns that end.
    fn hide_unclosed(&mut self, mut span: HiddenSpan, closing: &str) -> usize {
        let end = self.slide_around(span.range.start).end.max(span.range.end);
        span.range.end = end;
        span.remark = Some(format!(
            "This hidden text has no end, so the rest of the slide is hidden too. Add `{closing}`"
        ));
        self.spans.push(span);
        end
    }

    /// Returns the range of the slide that contains `offset`.
    fn slide_around(&self, offset: usize) -> Range<usize> {
        if self.rules.is_deck {
            return 0..self.text.len();
        }
        let (earlier, later) = self.headings.split_at(self.count_headings_up_to(offset));
        let start = earlier.last().map_or(0, |(_, heading)| heading.start);
        let end = later
            .first()
            .map_or(self.text.len(), |(_, heading)| heading.start);
        start..end
    }

    /// Returns the number of headings that start at or before `offset`.
    fn count_headings_up_to(&self, offset: usize) -> usize {
        self.headings.partition_point(|(_, range)| range.start <= offset)
    }

    /// Returns the offset of the first `mark` at or after `start` that is neither literal nor escaped.
    fn find_mark(&self, mark: &str, start: usize) -> Option<usize> {
        let mut offsets = self.text[start..]
            .match_indices(mark)
            .map(|(index, _)| start + index);
        offsets.find(|&offset| {
            // The name of a LaTeX command includes all following letters: `\fill` is not `\fi`.
            let is_part_of_name = mark.ends_with(char::is_alphabetic)
                && self.text[offset + mark.len()..].starts_with(char::is_alphabetic);
            !self.is_literal[offset] && !self.text[..offset].ends_with('\\') && !is_part_of_name
        })
    }

    /// Finds a hiding setting in the first lines of a slide. remark.js has its settings there, and
    /// Slidev can have them there in a block of YAML.
    fn find_excluded_slide(&mut self) {
        const YAML_FENCE: &str = "```yaml\n";

        let start = self.text.len() - self.text.trim_start().len();
        let mut offset = start;
        let mut marks = Vec::new();
        if self.text[start..].starts_with(YAML_FENCE) {
            offset += YAML_FENCE.len();
            marks.push((start..offset, YAML_FENCE));
        }

        for line in self.text[offset..].split_inclusive('\n') {
            if is_hiding_setting(line) {
                marks.push((offset..offset + line.trim_end().len(), "exclude: true"));
                let slide = self.slide_around(start);
                return self.conceal(slide.start..slide.end.max(offset + line.len()), marks);
            }

            let is_setting = line.split_once(':').is_some_and(|(name, _)| !name.contains(' '));
            if !is_setting {
                return;
            }
            offset += line.len();
        }
    }

    /// Finds the comments that hide their slide, such as `<!-- .slide: data-visibility="hidden" -->`.
    fn find_hiding_comments(&mut self) {
        for range in self.markup.clone() {
            let html = &self.text[range.clone()];
            if !extract_comment_text(html).is_some_and(is_slide_hiding_comment) {
                continue;
            }

            // A comment for reveal.js also decides what `>` means.
            let spelling = if has_reveal_attributes(html) {
                "<!-- .slide: hidden -->"
            } else {
                "<!-- skip_slide -->"
            };
            let slide = self.slide_around(range.start);
            self.conceal(slide.start..slide.end.max(range.end), vec![(range, spelling)]);
        }
    }

    /// Finds HTML elements such as `<div hidden>`, `<aside class="notes">` and `<script>`.
    fn find_hidden_elements(&mut self) {
        let closed_tags = find_closed_tags(self.text);
        let parse_tag = |range: &Range<usize>| (range.clone(), HtmlTag::parse(&self.text[range.clone()]));
        let tags: Vec<_> = self.markup.iter().map(parse_tag).collect();
        let element_ends = map_tags_to_element_ends(&tags);

        for (range, tag) in tags.iter().filter(|(_, tag)| !tag.is_closing) {
            let effect = tag.effect_on_slide();
            let is_closed = closed_tags.contains(&tag.name);
            let kind = match effect {
                Some(HtmlTagEffect::SpeakerNotes) if is_closed => HiddenKind::Aside,
                Some(HtmlTagEffect::Stylesheet | HtmlTagEffect::UnsupportedContent) if is_closed => {
                    HiddenKind::Dropped
                }
                Some(HtmlTagEffect::SpeakerNotes) => HiddenKind::Concealed,
                _ if tag.is_hidden() && !tag.is_text(&closed_tags) => HiddenKind::Concealed,
                _ => continue,
            };

            let is_missed = effect == Some(HtmlTagEffect::UnsupportedContent) && !tag.is_hidden();
            let mut span = HiddenSpan {
                range: range.clone(),
                kind,
                marks: Vec::new(),
                remark: is_missed.then(|| tag.describe_as_unshown()),
            };
            if let Some(end) = element_ends.get(&range.start) {
                span.range.end = *end;
                self.spans.push(span);
            } else {
                self.hide_unclosed(span, &format!("</{}>", tag.name));
            }
        }
    }

    /// Finds fenced code that Quarto or R Markdown leave out, and raw blocks with speaker notes.
    fn find_hidden_code(&mut self) {
        let mut blocks = Vec::new();
        for (event, range) in &self.events {
            if let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event
                && !is_command_block(event)
                && is_code_hidden(info, &self.text[range.clone()], self.rules.hides_code)
            {
                // The mark is the rest of the line after the opening fence.
                let after_fence = self.text[range.clone()].trim_start_matches([' ', '`', '~']);
                let mark_start = range.end - after_fence.len();
                let mark_len = after_fence.split_inclusive('\n').next().map_or(0, str::len);
                blocks.push((
                    range.clone(),
                    vec![(mark_start..mark_start + mark_len, "{.hidden}\n")],
                ));
            }
        }
        for (range, marks) in blocks {
            self.conceal(range, marks);
        }
    }

    /// Finds what attributes in braces hide: `## Answer {visibility="hidden"}`, `[42]{.hidden}` or
    /// `![](a.png){.hidden}`.
    fn find_hiding_attributes(&mut self) {
        let starts_by_end = self.map_inline_ends_to_starts();

        let text = self.text;
        for (start, _) in text.match_indices('{') {
            // Stop at the next brace of either kind, so that no character is read twice.
            let after_brace = &text[start + 1..];
            let (attributes, rest) = after_brace.split_at(after_brace.find(['{', '}', '\n']).unwrap_or(0));
            if self.is_literal[start] || !rest.starts_with('}') {
                continue;
            }

            let mark = start..text.len() - rest.len() + 1;
            let attributes = PandocAttributes::parse(attributes);
            if !attributes.is_hiding() {
                if attributes.has_speaker_notes() {
                    self.conceal(mark.clone(), vec![(mark, "{data-notes=}")]);
                }
                continue;
            }

            let hidden_range = match starts_by_end.get(&start) {
                Some(element_start) => Some(*element_start..mark.end),
                None => self.find_slide_of_heading(mark.end),
            };
            if let Some(range) = hidden_range {
                self.conceal(range, vec![(mark, "{.hidden}")]);
            }
        }
    }

    /// Maps the end of each text in brackets, link, picture and inline code to its start.
    fn map_inline_ends_to_starts(&self) -> BTreeMap<usize, usize> {
        let mut starts_by_end = BTreeMap::new();
        let mut open_brackets = Vec::new();
        for (offset, bracket) in self.text.match_indices(['[', ']']) {
            if self.is_literal[offset] || self.text[..offset].ends_with('\\') {
                continue;
            }
            if bracket == "[" {
                open_brackets.push(offset);
            } else if let Some(start) = open_brackets.pop() {
                starts_by_end.insert(offset + 1, start);
            }
        }

        for (event, range) in &self.events {
            if matches!(
                event,
                Event::Start(Tag::Link { .. } | Tag::Image { .. }) | Event::Code(_)
            ) {
                starts_by_end.insert(range.end, range.start);
            }
        }
        starts_by_end
    }

    /// If the text of a heading ends at `offset`, returns the range of that heading and of all that belongs to it.
    fn find_slide_of_heading(&self, offset: usize) -> Option<Range<usize>> {
        let (earlier, later) = self.headings.split_at(self.count_headings_up_to(offset));
        let (level, heading) = earlier.last()?;
        let rest_of_heading = self
            .text
            .get(offset..heading.end)?
            .trim_start_matches([' ', '\t', '#']);
        if !rest_of_heading.is_empty() && !rest_of_heading.starts_with('\n') {
            return None;
        }

        let deepest_ending_level = self.rules.slide_level.max(*level);
        let next_slide = later.iter().find(|(level, _)| *level <= deepest_ending_level);
        Some(heading.start..next_slide.map_or(self.text.len(), |(_, heading)| heading.start))
    }

    /// Finds Beamer's `\note{…}`, also with options: `\note<2>[item]{…}`.
    fn find_beamer_notes(&mut self, command: &str) {
        let mut offset = 0;
        while let Some(start) = self.find_mark(command, offset) {
            offset = start + command.len();
            let mut rest = &self.text[offset..];
            while let Some(after_option) = skip_latex_option(rest) {
                rest = after_option;
            }
            let Some(content) = rest.trim_start_matches(' ').strip_prefix('{') else {
                continue;
            };

            let content_start = self.text.len() - content.len();
            let closing = find_closing_brace(content).map(|index| content_start + index);
            offset = self.conceal_between((start..content_start, "\\note{"), (closing, "}"));
        }
    }

    /// Finds the text between each `opening` and the next `closing`.
    fn find_text_between(&mut self, opening: &'static str, closing: &'static str) {
        let mut offset = 0;
        let mut has_closing = true;
        while let Some(start) = self.find_mark(opening, offset) {
            let content_start = start + opening.len();

            // After a search has failed, all later ones would fail too.
            let mut closing_start = None;
            if has_closing {
                closing_start = self.find_mark(closing, content_start);
                has_closing = closing_start.is_some();
            }
            offset = self.conceal_between((start..content_start, opening), (closing_start, closing));
        }
    }

    /// Conceals two marks and the text between them, and returns its end. The closing mark can be missing.
    fn conceal_between(
        &mut self,
        opening: (Range<usize>, &'static str),
        (closing_start, closing): (Option<usize>, &'static str),
    ) -> usize {
        let Some(closing_start) = closing_start else {
            let span = HiddenSpan {
                range: opening.0.clone(),
                kind: HiddenKind::Concealed,
                marks: vec![opening],
                remark: None,
            };
            return self.hide_unclosed(span, closing);
        };

        let end = closing_start + closing.len();
        self.conceal(opening.0.start..end, vec![opening, (closing_start..end, closing)]);
        end
    }
}

/// Maps the start of each opening tag to the end of its element. Unclosed elements are left out.
fn map_tags_to_element_ends(tags: &[(Range<usize>, HtmlTag)]) -> BTreeMap<usize, usize> {
    let mut element_ends = BTreeMap::new();
    let mut open_tags: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (range, tag) in tags {
        let starts = open_tags.entry(&tag.name).or_default();
        if tag.is_closing {
            element_ends.extend(starts.pop().map(|start| (start, range.end)));
        } else if tag.is_empty_element {
            element_ends.insert(range.start, range.end);
        } else {
            starts.push(range.start);
        }
    }
    element_ends
}

/// True if a code block has an option such as `{r echo=FALSE}`, `{.hidden}` or `#| echo: false`, or
/// if it passes speaker notes to LaTeX or HTML, as `{=latex}` can.
fn is_code_hidden(info: &str, source: &str, is_hidden_by_default: bool) -> bool {
    const DIAGRAM_ENGINES: [&str; 2] = ["{mermaid", "{dot"];

    let option_lines = source
        .lines()
        .filter(|line| line.starts_with("#|") || line.starts_with("//|"));
    let options = option_lines.chain([info]).flat_map(str::split_whitespace);
    let options = options.collect::<String>().to_ascii_lowercase();

    let is_executable = info
        .strip_prefix('{')
        .is_some_and(|engine| engine.starts_with(char::is_alphabetic))
        && !DIAGRAM_ENGINES.iter().any(|engine| info.starts_with(engine));
    let has_hiding_option = HIDING_OPTIONS.iter().any(|option| options.contains(option))
        || (is_executable && is_hidden_by_default && !options.contains("echo"));

    let attributes = info.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    let has_hiding_attribute = attributes.is_some_and(|text| PandocAttributes::parse(text).is_hiding());
    let has_raw_notes = info.starts_with("{=") && (source.contains("\\note") || source.contains("\"notes\""));
    has_hiding_option || has_hiding_attribute || has_raw_notes
}

/// Returns the text after a leading `<2->` or `[item]`, or `None` if it has no such option.
fn skip_latex_option(text: &str) -> Option<&str> {
    let content = text.strip_prefix(['<', '['])?;
    let is_option_character = |character: char| character.is_alphanumeric() || " +-,.|:".contains(character);
    content
        .trim_start_matches(is_option_character)
        .strip_prefix(['>', ']'])
}

/// Returns the index of the `}` that ends the group in which `text` starts.
fn find_closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    for (index, brace) in text.match_indices(['{', '}']) {
        match brace {
            _ if text[..index].ends_with('\\') => {}
            "{" => depth += 1,
            _ if depth == 0 => return Some(index),
            _ => depth -= 1,
        }
    }
    None
}
