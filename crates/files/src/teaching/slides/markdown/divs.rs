//! Finds the speaker notes of Pandoc and Quarto, which are between `::: notes` and `:::`.
//!
//! The Markdown parser doesn't know these fences, so one paragraph can contain both a note and text
//! for the audience. Therefore this module classifies lines, and not blocks.

use std::collections::BTreeMap;

use super::attributes::{ElementAttributes, has_hiding_class};
use super::conditions::{DOUBT_REMARK, DeckConditions, Visibility};
use super::source::MarkdownSource;
use crate::teaching::slides::AuthorFinding;

/// What a line belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum NoteDivLineRole {
    Slide,
    Note,
    /// A line of colons that opens or closes the notes, or a div in them.
    Fence,
}

/// The lines of all divs with speaker notes.
#[derive(Default)]
pub(super) struct SpeakerNoteDivs {
    /// Lines with the role `Slide` are left out.
    roles_by_line: BTreeMap<usize, NoteDivLineRole>,
    /// True if the text has a div of any class, so it was written for Pandoc or Quarto.
    pub(super) has_any_div: bool,
    /// The first and the last line of each closed div of any class that is in no other div.
    outer_divs: BTreeMap<usize, usize>,
}

/// A line such as `::: {.notes}` or `:::`.
enum DivFence<'a> {
    /// Has the div's attributes, without braces.
    Opening(&'a str),
    Closing,
}

impl SpeakerNoteDivs {
    /// Finds the divs with speaker notes. Adds a remark to `findings` for each that isn't closed, or
    /// is hidden in doubt.
    pub(super) fn scan(
        source: &MarkdownSource<'_>,
        conditions: &DeckConditions,
        findings: &mut Vec<AuthorFinding>,
    ) -> Self {
        const UNCLOSED_REMARK: &str = "These speaker notes have no end, so the rest of the slide is hidden. \
            Write `:::` in a line below them";

        let lines = source.prose_lines();
        let last_line_of_text = source.line_number_at(source.text.len());
        let closing_lines = map_opening_to_closing_fences(&lines);
        let mut divs = Self::default();
        for (&opening_line, &closing_line) in &closing_lines {
            if !divs.is_in_any_div(opening_line) {
                divs.outer_divs.insert(opening_line, closing_line);
            }
        }

        for (index, &(opening_line, text)) in lines.iter().enumerate() {
            let Some(DivFence::Opening(attributes)) = parse_fence(text) else {
                continue;
            };
            divs.has_any_div = true;

            // A div inside speaker notes was already marked with them.
            let visibility = ElementAttributes::parse(attributes).evaluate(conditions);
            if !visibility.hides() || divs.is_line_hidden(opening_line) {
                continue;
            }
            if visibility == Visibility::InDoubt {
                findings.push(AuthorFinding::unshown_content(opening_line, DOUBT_REMARK));
            }

            let last_line = if let Some(&closing_line) = closing_lines.get(&opening_line) {
                closing_line
            } else {
                // An unclosed div extends to the end of its slide.
                findings.push(AuthorFinding::unshown_content(opening_line, UNCLOSED_REMARK));
                let next_slide = lines[index + 1..]
                    .iter()
                    .find(|(_, text)| is_rule_or_heading(text));
                next_slide.map_or(last_line_of_text, |(line_number, _)| line_number - 1)
            };

            // Mark all lines as notes, and then the fences among them.
            for line_number in opening_line..=last_line {
                divs.roles_by_line.insert(line_number, NoteDivLineRole::Note);
            }
            let div_lines = lines[index..]
                .iter()
                .take_while(|(line_number, _)| *line_number <= last_line);
            for &(line_number, text) in div_lines {
                if parse_fence(text).is_some() {
                    divs.roles_by_line.insert(line_number, NoteDivLineRole::Fence);
                }
            }
        }
        divs
    }

    pub(super) fn role_of_line(&self, line: usize) -> NoteDivLineRole {
        self.roles_by_line
            .get(&line)
            .copied()
            .unwrap_or(NoteDivLineRole::Slide)
    }

    /// True if the line is in a closed div of any class.
    pub(super) fn is_in_any_div(&self, line: usize) -> bool {
        let latest_div = self.outer_divs.range(..=line).next_back();
        latest_div.is_some_and(|(_, closing_line)| line <= *closing_line)
    }

    /// True if the line is a speaker note or a fence of one, so that the audience doesn't see it.
    pub(super) fn is_line_hidden(&self, line: usize) -> bool {
        self.role_of_line(line) != NoteDivLineRole::Slide
    }
}

/// Maps the line number of each opening fence to that of its closing fence, if it has one.
fn map_opening_to_closing_fences(numbered_lines: &[(usize, &str)]) -> BTreeMap<usize, usize> {
    let mut unclosed_lines = Vec::new();
    let mut closing_lines = BTreeMap::new();
    for &(line_number, text) in numbered_lines {
        match parse_fence(text) {
            Some(DivFence::Opening(_)) => unclosed_lines.push(line_number),
            Some(DivFence::Closing) => {
                if let Some(opening_line) = unclosed_lines.pop() {
                    closing_lines.insert(opening_line, line_number);
                }
            }
            None => {}
        }
    }
    closing_lines
}

/// True if a trimmed line opens a div of any class, as `:::: {.columns}` does.
pub(super) fn is_opening_fence(line: &str) -> bool {
    matches!(parse_fence(line), Some(DivFence::Opening(_)))
}

/// Parses `::: notes`, `::: {.notes .small}` or `:::`. Returns `None` for any other line.
fn parse_fence(line: &str) -> Option<DivFence<'_>> {
    // A div can begin a list item, or be in a quotation.
    let line = line
        .trim_start_matches(|character: char| character.is_ascii_digit() || " >-*+.)".contains(character));
    let label = line.strip_prefix(":::")?.trim_matches(':').trim();
    if label.is_empty() {
        return Some(DivFence::Closing);
    }

    if let Some(after_brace) = label.strip_prefix('{')
        && let Some(attributes) = after_brace.strip_suffix('}')
    {
        return Some(DivFence::Opening(attributes));
    }

    // Without braces, Pandoc takes only a single class.
    if !label.contains(|character: char| character.is_whitespace() || character == '{') {
        return Some(DivFence::Opening(label));
    }

    // In doubt, a faulty fence hides, such as `::: notes Say this` or one with a line break in its braces.
    let mut words = label.split([' ', '{', '}']).filter(|word| !word.is_empty());
    let first_word = words.next()?.trim_start_matches('.');
    let mut classes = words
        .filter_map(|word| word.strip_prefix('.'))
        .chain([first_word]);
    let may_hide = classes.any(|class| class == "content-visible" || has_hiding_class([class].into_iter()));
    may_hide.then_some(DivFence::Opening("notes"))
}

/// True for a line that begins a slide, such as `---` or `## Elections`.
fn is_rule_or_heading(line: &str) -> bool {
    let is_rule = line.starts_with("---");
    let is_heading = line.starts_with('#') && line.trim_start_matches('#').starts_with(' ');
    is_rule || is_heading
}
