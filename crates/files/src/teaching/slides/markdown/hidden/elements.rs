//! Finds the elements that their tag, a comment, a class or attributes in braces hide.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use pulldown_cmark::Event;

use super::{HiddenKind, HiddenSpan, SpanFinder};
use crate::teaching::slides::markdown::attributes::{ElementAttributes, has_hiding_class};
use crate::teaching::slides::markdown::conditions::Visibility;
use crate::teaching::slides::markdown::html::{
    HtmlTag, HtmlTagEffect, extract_comment_text, find_closed_tags, has_reveal_attributes,
};
use crate::teaching::slides::markdown::inline::is_inline_event;

/// Finds the element that a mark after it, or within it, belongs to.
struct ElementIndex {
    /// The start of the outermost element that ends at an offset, without its trailing white space.
    starts_by_end: BTreeMap<usize, usize>,
    /// The innermost block from an offset up to the next one.
    blocks_by_offset: BTreeMap<usize, Option<Range<usize>>>,
}

impl SpanFinder<'_> {
    pub(super) fn find_hidden_elements(&mut self) {
        let element_ends = self.find_hidden_tags();
        let elements = self.index_elements(&element_ends);
        self.find_element_comments(&elements);

        let bracket_starts = self.find_bracketed_classes();
        self.find_hiding_attributes(&elements, &bracket_starts);
    }

    /// Finds HTML elements such as `<div hidden>`, `<aside class="notes">` and `<script>`. Returns the
    /// end of each closed element, hidden or not, by its start.
    pub(super) fn find_hidden_tags(&mut self) -> BTreeMap<usize, usize> {
        let closed_tags = find_closed_tags(self.text);
        let parse_tag = |range: &Range<usize>| (range.clone(), HtmlTag::parse(&self.text[range.clone()]));
        let tags: Vec<_> = self.markup.iter().map(parse_tag).collect();
        let element_ends = map_tags_to_element_ends(&tags);

        let mut ends_of_hidden_elements = BTreeSet::new();
        for (range, tag) in tags.iter().filter(|(_, tag)| !tag.is_closing) {
            // After `v-if="false"`, Vue shows the `v-else`.
            let previous_end = self.text[..range.start].trim_end().len();
            let visibility = match tag.evaluate(&self.rules.conditions) {
                Visibility::InDoubt
                    if tag.is_plain_else() && ends_of_hidden_elements.contains(&previous_end) =>
                {
                    Visibility::Shown
                }
                visibility => visibility,
            };

            let effect = tag.effect_on_slide();
            let is_closed = closed_tags.contains(&tag.name);
            let kind = match effect {
                Some(HtmlTagEffect::SpeakerNotes) if is_closed => HiddenKind::Aside,
                Some(HtmlTagEffect::Stylesheet | HtmlTagEffect::UnsupportedContent) if is_closed => {
                    HiddenKind::Dropped
                }
                Some(HtmlTagEffect::SpeakerNotes) => HiddenKind::Concealed,
                _ if visibility.hides() && !tag.is_text(&closed_tags) => HiddenKind::Concealed,
                _ => continue,
            };

            let mut span =
                HiddenSpan::concealed(range.clone(), Vec::new()).with_doubt_at(range.start, visibility);
            span.kind = kind;
            if effect == Some(HtmlTagEffect::UnsupportedContent) && !visibility.hides() {
                span.remark = Some((range.start, tag.describe_as_unshown()));
            }

            let Some(&end) = element_ends.get(&range.start) else {
                self.hide_unclosed(span, &format!("</{}>", tag.name));
                continue;
            };
            if visibility == Visibility::Hidden {
                ends_of_hidden_elements.insert(end);
            }
            span.range.end = end;
            self.spans.push(span);
        }
        element_ends
    }

    fn index_elements(&self, html_element_ends: &BTreeMap<usize, usize>) -> ElementIndex {
        let mut starts_by_end = BTreeMap::new();
        let mut add_element = |range: Range<usize>| {
            let end = self.text[..range.end].trim_end().len();
            let start = starts_by_end.entry(end).or_insert(range.start);
            *start = range.start.min(*start);
        };
        for (start, end) in html_element_ends {
            add_element(*start..*end);
        }

        let mut blocks_by_offset = BTreeMap::new();
        let mut open_blocks = Vec::new();
        for (event, range) in self.events {
            if matches!(event, Event::Start(_) | Event::Code(_)) {
                add_element(range.clone());
            }
            match event {
                _ if is_inline_event(event) => {}
                Event::Start(_) => {
                    open_blocks.push(range.clone());
                    blocks_by_offset.insert(range.start, Some(range.clone()));
                }
                Event::End(_) => {
                    open_blocks.pop();
                    blocks_by_offset.insert(range.end, open_blocks.last().cloned());
                }
                _ => {}
            }
        }
        ElementIndex {
            starts_by_end,
            blocks_by_offset,
        }
    }

    /// Returns the innermost block that has begun before `offset`, or else the slide.
    fn find_block_around(&self, elements: &ElementIndex, offset: usize) -> Range<usize> {
        let latest = elements.blocks_by_offset.range(..offset).next_back();
        let block = latest.and_then(|(_, block)| block.clone());
        block.unwrap_or_else(|| self.slide_around(offset))
    }

    /// Finds what a comment such as `<!-- .element: style="display: none" -->` hides in reveal.js: the
    /// element before it, or else the one around it.
    fn find_element_comments(&mut self, elements: &ElementIndex) {
        // For the last comment: its end, and the end of the text before it and before adjacent comments.
        let mut last_comment = (0, 0);
        for range in self.markup.clone() {
            let html = &self.text[range.clone()];
            let Some(comment) = extract_comment_text(html) else {
                continue;
            };
            let mut previous_end = self.text[..range.start].trim_end().len();
            if previous_end == last_comment.0 {
                previous_end = last_comment.1;
            }
            last_comment = (range.end, previous_end);

            let Some(tag) = HtmlTag::from_reveal_comment(comment, ".element") else {
                continue;
            };
            let visibility = tag.evaluate(&self.rules.conditions);
            if !visibility.hides() {
                continue;
            }

            let element = match elements.starts_by_end.get(&previous_end) {
                Some(start) => *start..range.end,
                None => self.find_block_around(elements, range.start),
            };
            // Only the comment with a colon decides what `>` means.
            let spelling = if has_reveal_attributes(html) {
                "<!-- .element: hidden -->"
            } else {
                "<!-- .element hidden -->"
            };
            let span = HiddenSpan::concealed(
                element.start..element.end.max(range.end),
                vec![(range.clone(), spelling)],
            );
            self.spans.push(span.with_doubt_at(range.start, visibility));
        }
    }

    /// Finds the text that a class hides in remark.js, as in `.red.hidden[42]`. Returns the start of
    /// each text in brackets, hidden or not, by its end.
    fn find_bracketed_classes(&mut self) -> BTreeMap<usize, usize> {
        let text = self.text;
        let mut starts_by_end = BTreeMap::new();
        let mut open_brackets = Vec::new();
        for (offset, bracket) in text.match_indices(['[', ']']) {
            if !self.is_mark_at(offset) {
                continue;
            }
            if bracket == "[" {
                open_brackets.push((offset, find_hiding_classes_before(text, offset)));
            } else if let Some((start, mark)) = open_brackets.pop() {
                starts_by_end.insert(offset + 1, start);
                if let Some(mark) = mark {
                    self.conceal(
                        mark.start..offset + 1,
                        vec![(mark, ".hidden["), (offset..offset + 1, "]")],
                    );
                }
            }
        }

        for mark in open_brackets.into_iter().filter_map(|(_, mark)| mark) {
            self.hide_unclosed(HiddenSpan::concealed(mark.clone(), vec![(mark, ".hidden[")]), "]");
        }
        starts_by_end
    }

    /// Finds what attributes in braces hide: `## Answer {visibility="hidden"}`, `[42]{.hidden}` or
    /// `![](a.png){.hidden}`.
    fn find_hiding_attributes(&mut self, elements: &ElementIndex, bracket_starts: &BTreeMap<usize, usize>) {
        const LOOSE_REMARK: &str = "These attributes follow no element, so all text around them is hidden. \
            Write [the text]{.hidden}";

        let text = self.text;
        let mut hidden_slide_end = 0;
        for (start, _) in text.match_indices('{') {
            // Stop at the next brace of either kind, so that no character is read twice.
            let after_brace = &text[start + 1..];
            let (source, rest) = after_brace.split_at(after_brace.find(['{', '}']).unwrap_or(0));
            let line_start = text[..start].trim_end_matches(' ');
            let belongs_to_div = line_start.ends_with(":::");
            if self.is_literal[start] || !rest.starts_with('}') || source.contains("\n\n") || belongs_to_div {
                continue;
            }

            let mark = start..text.len() - rest.len() + 1;
            let attributes = ElementAttributes::parse(source);
            let visibility = attributes.evaluate(&self.rules.conditions);
            if !visibility.hides() {
                if attributes.has_speaker_notes() {
                    self.conceal(mark.clone(), vec![(mark, "{data-notes=}")]);
                }
                continue;
            }

            let mut span = HiddenSpan::concealed(mark.clone(), vec![(mark.clone(), "{.hidden}")]);
            // In `## **Answer**{.hidden}`, the attributes belong to the heading.
            let heading = self.find_heading_ending_at(mark.end);
            if let Some(element_start) = elements.starts_by_end.get(&start).or(bracket_starts.get(&start))
                && (heading.is_none() || text[..start].ends_with([']', ')', '`']))
            {
                span.range.start = *element_start;
            } else if let Some((level, heading_start)) = heading {
                if start >= hidden_slide_end {
                    hidden_slide_end = self.find_next_heading(start, self.rules.slide_level.max(level));
                }
                span.range = heading_start..hidden_slide_end;
            } else if source.contains(['.', '=']) && !source.starts_with('=') {
                let block = self.find_block_around(elements, start + 1);
                span.range = block.start.min(start)..block.end.max(mark.end);
                span.remark = Some((start, LOOSE_REMARK.to_owned()));
            } else {
                // `{log, notes}` is a set.
                continue;
            }
            self.spans.push(span.with_doubt_at(start, visibility));
        }
    }

    /// If the text of a heading ends at `offset`, returns its level and its start.
    fn find_heading_ending_at(&self, offset: usize) -> Option<(usize, usize)> {
        let (level, heading) = self.headings[..self.count_headings_up_to(offset)].last()?;
        let rest = self
            .text
            .get(offset..heading.end)?
            .trim_start_matches([' ', '\t', '#']);
        (rest.is_empty() || rest.starts_with('\n')).then_some((*level, heading.start))
    }
}

/// Returns the range of a text such as `.red.hidden[`, whose bracket is at `bracket`, if a class hides.
fn find_hiding_classes_before(text: &str, bracket: usize) -> Option<Range<usize>> {
    let is_in_classes = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    let word = &text[text[..bracket].trim_end_matches(is_in_classes).len()..bracket];
    let classes = &word[word.find('.')?..];
    has_hiding_class(classes.split('.')).then(|| bracket - classes.len()..bracket + 1)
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
