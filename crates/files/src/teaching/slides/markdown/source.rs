//! The whole text of a lecture, for the checks that run before it is split into slides.

use std::ops::Range;

use pulldown_cmark::{Event, Parser, Tag};

use super::{MarkdownEvent, PARSER_OPTIONS};

/// A lecture below its front matter.
pub(super) struct MarkdownSource<'a> {
    pub(super) text: &'a str,
    pub(super) events: Vec<MarkdownEvent<'a>>,
    first_line: usize,
    /// The byte offset of each line break.
    line_ends: Vec<usize>,
}

impl<'a> MarkdownSource<'a> {
    pub(super) fn new(text: &'a str, first_line: usize) -> Self {
        Self {
            text,
            events: Parser::new_ext(text, PARSER_OPTIONS).into_offset_iter().collect(),
            first_line,
            line_ends: text.match_indices('\n').map(|(offset, _)| offset).collect(),
        }
    }

    /// Returns the lecture's line number for a byte offset in `text`.
    pub(super) fn line_number_at(&self, offset: usize) -> usize {
        self.first_line + self.line_index_at(offset)
    }

    /// Returns the number of line breaks before a byte offset in `text`.
    fn line_index_at(&self, offset: usize) -> usize {
        self.line_ends.partition_point(|line_end| *line_end < offset)
    }

    /// Returns the number and the trimmed text of each line outside of code blocks and multi-line
    /// comments.
    pub(super) fn prose_lines(&self) -> Vec<(usize, &'a str)> {
        let mut is_prose = vec![true; self.line_ends.len() + 1];
        for (event, range) in &self.events {
            if self.is_code_or_multiline_comment(event, range) && !range.is_empty() {
                let first_index = self.line_index_at(range.start);
                let last_index = self.line_index_at(range.end - 1);
                is_prose[first_index..=last_index].fill(false);
            }
        }

        let mut lines = Vec::new();
        for (index, line) in self.text.lines().enumerate() {
            if is_prose[index] {
                lines.push((self.first_line + index, line.trim()));
            }
        }
        lines
    }

    fn is_code_or_multiline_comment(&self, event: &Event<'_>, range: &Range<usize>) -> bool {
        match event {
            Event::Start(Tag::CodeBlock(_)) => true,
            Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) => {
                let html = self.text[range.clone()].trim();
                html.starts_with("<!--") && html.contains('\n')
            }
            _ => false,
        }
    }
}
