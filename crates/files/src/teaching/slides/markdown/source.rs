//! The whole text of a lesson, for the steps that look at it before it is cut into slides.

use std::ops::Range;

use pulldown_cmark::{Event, Parser, Tag};

use super::OPTIONS;

/// A lesson below its front matter.
pub(super) struct MarkdownSource<'a> {
    pub(super) text: &'a str,
    pub(super) events: Vec<(Event<'a>, Range<usize>)>,
    first_line: usize,
    line_ends: Vec<usize>,
}

impl<'a> MarkdownSource<'a> {
    pub(super) fn new(text: &'a str, first_line: usize) -> Self {
        Self {
            text,
            events: Parser::new_ext(text, OPTIONS).into_offset_iter().collect(),
            first_line,
            line_ends: text.match_indices('\n').map(|(offset, _)| offset).collect(),
        }
    }

    /// Returns the number of the line with this byte.
    pub(super) fn line_at(&self, offset: usize) -> usize {
        self.first_line + self.line_ends.partition_point(|end| *end < offset)
    }

    /// Returns the trimmed lines outside of code blocks and comments, each with its number.
    pub(super) fn prose_lines(&self) -> Vec<(usize, &'a str)> {
        let mut is_prose = vec![true; self.line_ends.len() + 1];
        for (event, range) in &self.events {
            let is_literal = match event {
                Event::Start(Tag::CodeBlock(_)) => true,
                Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) => {
                    let html = self.text[range.clone()].trim();
                    html.starts_with("<!--") && html.contains('\n')
                }
                _ => false,
            };
            if is_literal && !range.is_empty() {
                let first = self.line_at(range.start) - self.first_line;
                let last = self.line_at(range.end - 1) - self.first_line;
                is_prose[first..=last].fill(false);
            }
        }

        let lines = (self.first_line..).zip(self.text.lines().map(str::trim));
        lines
            .filter(|(number, _)| is_prose[number - self.first_line])
            .collect()
    }
}
