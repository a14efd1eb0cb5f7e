//! Finds the speaker notes of Pandoc and Quarto, which stand between `::: notes` and `:::`.
//!
//! The parser of Markdown knows no such fences, so one paragraph can contain both a note and text for the
//! audience. Therefore this module marks lines, and not blocks.

use std::collections::BTreeMap;

use super::source::MarkdownSource;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// The classes of a div that the audience never sees.
const HIDDEN_CLASSES: [&str; 3] = ["notes", "hidden", "content-hidden"];

/// The use of a line.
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
    /// By the number of the line. The lines of the slides are left out.
    roles: BTreeMap<usize, NoteDivLineRole>,
    /// True if the text has a div of any class, so it was written for Pandoc or Quarto.
    pub(super) has_div: bool,
}

/// A line such as `::: {.notes}` or `:::`.
enum DivFence<'a> {
    /// The attributes, without braces.
    Opens(&'a str),
    Closes,
}

impl SpeakerNoteDivs {
    /// Finds the divs, and adds a remark for each one with a mistake.
    pub(super) fn find(source: &MarkdownSource<'_>, findings: &mut Vec<AuthorFinding>) -> Self {
        const UNCLOSED: &str = "These speaker notes have no end, so the rest of the slide is hidden. \
            Write `:::` in a line below them";

        let lines = source.prose_lines();
        let last_line = source.line_at(source.text.len());
        let closers = match_fences(&lines);
        let mut divs = Self::default();

        for (index, &(first, text)) in lines.iter().enumerate() {
            let Some(DivFence::Opens(attributes)) = parse_fence(text) else {
                continue;
            };
            divs.has_div = true;
            if !hides_content(attributes) || divs.role_of(first) != NoteDivLineRole::Slide {
                continue;
            }

            let below = &lines[index + 1..];
            let last = closers.get(&first).copied().unwrap_or_else(|| {
                findings.push(AuthorFinding::of_loss(
                    SlideContentProblem::Unshown,
                    first,
                    UNCLOSED,
                ));
                let next_slide = below.iter().find(|(_, text)| begins_slide(text));
                next_slide.map_or(last_line, |(number, _)| number - 1)
            });

            divs.roles
                .extend((first..=last).map(|number| (number, NoteDivLineRole::Note)));
            for (number, text) in lines[index..].iter().take_while(|(number, _)| *number <= last) {
                if parse_fence(text).is_some() {
                    divs.roles.insert(*number, NoteDivLineRole::Fence);
                }
            }
        }
        divs
    }

    pub(super) fn role_of(&self, line: usize) -> NoteDivLineRole {
        self.roles.get(&line).copied().unwrap_or(NoteDivLineRole::Slide)
    }

    /// True if the audience sees nothing of this line.
    pub(super) fn hides(&self, line: usize) -> bool {
        self.role_of(line) != NoteDivLineRole::Slide
    }
}

/// Returns the closing line of each div that has one, by its opening line.
fn match_fences(lines: &[(usize, &str)]) -> BTreeMap<usize, usize> {
    let mut open = Vec::new();
    let mut closers = BTreeMap::new();
    for &(number, text) in lines {
        match parse_fence(text) {
            Some(DivFence::Opens(_)) => open.push(number),
            Some(DivFence::Closes) => closers.extend(open.pop().map(|opener| (opener, number))),
            None => {}
        }
    }
    closers
}

fn parse_fence(line: &str) -> Option<DivFence<'_>> {
    let rest = line.strip_prefix(":::")?.trim_matches(':').trim();
    if rest.is_empty() {
        return Some(DivFence::Closes);
    }

    // Without braces, Pandoc takes only a single class.
    match rest.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
        Some(attributes) => Some(DivFence::Opens(attributes)),
        None => (!rest.contains(char::is_whitespace)).then_some(DivFence::Opens(rest)),
    }
}

/// True for `notes` and `.notes .small`. A condition such as `when-format="pdf"` may leave a div visible.
fn hides_content(attributes: &str) -> bool {
    let has_condition = attributes.contains("when-") || attributes.contains("unless-");
    let mut classes = attributes
        .split_whitespace()
        .map(|word| word.trim_start_matches('.'));
    !has_condition
        && classes.any(|class| {
            HIDDEN_CLASSES
                .iter()
                .any(|hidden| class.eq_ignore_ascii_case(hidden))
        })
}

fn begins_slide(line: &str) -> bool {
    line.starts_with("---") || line.starts_with('#') && line.trim_start_matches('#').starts_with(' ')
}
