//! Finds the text in a section that its author has hidden, in the syntax of any tool.
//!
//! The reader keeps this text off the slides, and `redact` keeps it out of share codes. The hidden
//! divs of Pandoc are whole lines, so `divs` finds them.
//!
//! Hidden text uses up its slide numbers. So a new way to hide text belongs here, and not in `deck`.
//!
//! | module | finds |
//! |---|---|
//! | `slides` | hidden slides, and speaker notes that extend to the end of a slide |
//! | `elements` | elements that a tag, a comment, a class or attributes hide |
//! | `code` | hidden blocks and lines of code |
//! | `latex` | notes, conditions and comments between two marks |
//! | `footnotes` | footnotes that no shown text cites |

mod code;
mod elements;
mod footnotes;
mod latex;
mod slides;

use std::ops::Range;

use pulldown_cmark::{Event, HeadingLevel, Tag};

pub(super) use self::footnotes::hide_uncited_footnotes;
use self::slides::is_slide_end_comment;
pub(super) use self::slides::{
    InheritedHiding, SLIDE_END_COMMAND, evaluate_class_comment, find_slidev_hiding_setting,
};
use super::MarkdownEvent;
use super::conditions::{DOUBT_REMARK, DeckConditions, Visibility};
use super::deck::DeckSection;
use super::divs::SpeakerNoteDivs;
use super::html::{extract_comment_text, find_markup};
use super::settings::FrontMatter;
use super::source::MarkdownSource;

/// The reason why a text is not on its slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HiddenKind {
    /// Speaker notes in an `<aside>`. They begin no slide.
    Aside,
    /// A script, a stylesheet or a drawing, which not even the speaker sees.
    Dropped,
    /// Any other hidden text. It uses up the slide numbers that it would have if it were shown.
    Concealed,
    /// The syntax that conceals a text, such as `\note{`. Contains the plainest way to write it, or
    /// [`AS_WRITTEN`].
    Mark(&'static str),
}

/// The spelling of a mark that has no private words, so that a share code keeps it as it is.
pub(super) const AS_WRITTEN: &str = "";

impl HiddenKind {
    pub(super) const fn is_concealed(self) -> bool {
        matches!(self, Self::Concealed | Self::Mark(_))
    }
}

/// The hidden text of a section.
#[derive(Default)]
pub(super) struct HiddenText {
    spans: Vec<HiddenSpan>,
    /// Byte ranges in the section. They are sorted, and don't overlap.
    pub(super) pieces: Vec<(Range<usize>, HiddenKind)>,
    /// Remarks for the author, each with its byte offset.
    pub(super) remarks: Vec<(usize, String)>,
    /// The comments that end a slide only in the author's tool, and so limit what a mark hides.
    pub(super) slide_ends: Vec<Range<usize>>,
}

/// The settings of a lecture that decide how much a mark hides.
#[expect(
    clippy::struct_excessive_bools,
    reason = "a file can have the marks of several tools"
)]
pub(super) struct HidingRules {
    /// True if a section is one slide. Otherwise, each heading begins one.
    pub(super) is_deck: bool,
    pub(super) is_for_presenterm: bool,
    pub(super) is_for_reveal: bool,
    /// Headings up to this level end a hidden slide, whatever the level of its own heading is.
    pub(super) slide_level: usize,
    /// True if a line such as `Note:` begins speaker notes, because the file is for a slide tool.
    pub(super) has_note_lines: bool,
    /// The other beginnings of such lines, which the author has chosen.
    pub(super) custom_note_prefixes: Vec<String>,
    /// The texts between slides that the author has chosen for reveal.js, such as `<!--s-->`.
    custom_separators: Vec<String>,
    pub(super) conditions: DeckConditions,
}

/// A hidden element. Spans can overlap.
struct HiddenSpan {
    range: Range<usize>,
    kind: HiddenKind,
    /// The marks within `range`, in order.
    marks: Vec<(Range<usize>, &'static str)>,
    /// A remark for the author, with its byte offset.
    remark: Option<(usize, String)>,
    /// False if the span only ends because its slide does.
    is_closed: bool,
}

/// Collects the hidden elements of one text.
struct SpanFinder<'a> {
    text: &'a str,
    rules: &'a HidingRules,
    events: &'a [MarkdownEvent<'a>],
    /// The tags and comments.
    markup: Vec<Range<usize>>,
    /// For each byte, true if it is in code, a formula, a tag or a comment. A mark has no effect there.
    is_literal: Vec<bool>,
    headings: Vec<(usize, Range<usize>)>,
    /// The comments that end a slide in the author's tool, but not here, such as `<!-- cmd:end_slide -->`.
    slide_ends: Vec<Range<usize>>,
    spans: Vec<HiddenSpan>,
}

impl HidingRules {
    /// Collects the rules for a lecture that is no deck. `body` is the text below `front_matter`.
    pub(super) fn new(front_matter: &FrontMatter<'_>, body: &str, has_reveal_attributes: bool) -> Self {
        let mut conditions = DeckConditions::parse(front_matter.text);
        code::apply_knitr_defaults(body, &mut conditions);

        let pattern = conditions.find_text("notesSeparator").unwrap_or_default();
        let custom_note_prefixes = slides::extract_literal_texts(pattern);
        let custom_separators = ["separator", "verticalSeparator"]
            .into_iter()
            .filter_map(|key| conditions.find_text(key))
            .flat_map(slides::extract_literal_texts)
            .collect();
        let is_for_reveal = has_reveal_attributes || conditions.has_reveal_setting();
        Self {
            is_deck: false,
            is_for_presenterm: false,
            is_for_reveal,
            slide_level: super::other_tools::find_quarto_slide_level(front_matter).unwrap_or(0),
            has_note_lines: is_for_reveal
                || !pattern.is_empty()
                || front_matter.is_for_slides()
                || conditions.has_slide_format(),
            custom_note_prefixes,
            custom_separators,
            conditions,
        }
    }
}

/// Finds the hidden text that begins in one section and ends in a later one. `source` has all the
/// sections, and starts at byte `source_start` of the lecture.
pub(super) fn hide_text_across_sections(
    source: &MarkdownSource<'_>,
    source_start: usize,
    rules: &HidingRules,
    divs: &SpeakerNoteDivs,
    sections: &mut [DeckSection<'_>],
) {
    let mut finder = SpanFinder::new(source, rules, divs);
    finder.find_hidden_tags();
    finder.find_latex();
    finder.find_long_comments();
    finder.spans.retain(|span| span.is_closed);
    finder.spans.sort_by_key(|span| span.range.start);

    let mut previous_end = 0;
    for span in finder.spans {
        let start = source_start + span.range.start;
        let end = source_start + span.range.end;
        let count_sections_up_to = |offset| sections.partition_point(|section| section.start <= Some(offset));
        let first_index = count_sections_up_to(start).saturating_sub(1);
        let end_index = count_sections_up_to(end - 1);
        if end_index - first_index < 2 || end <= previous_end {
            continue;
        }

        // An earlier span can cover some of the sections already.
        let first_index = first_index.max(count_sections_up_to(previous_end).saturating_sub(1));
        previous_end = end;
        for section in &mut sections[first_index..end_index] {
            if let Some(section_start) = section.start {
                let section_start = section_start - source_start;
                let part = span.clip_to(section_start..section_start + section.text.len());
                section.hidden_text.spans.push(part);
            }
        }
    }
}

impl HiddenSpan {
    const fn concealed(range: Range<usize>, marks: Vec<(Range<usize>, &'static str)>) -> Self {
        Self {
            range,
            kind: HiddenKind::Concealed,
            marks,
            remark: None,
            is_closed: true,
        }
    }

    /// Adds a remark on the text at `offset` if the span is only hidden in doubt.
    fn with_doubt_at(mut self, offset: usize, visibility: Visibility) -> Self {
        if visibility == Visibility::InDoubt {
            self.remark = Some((offset, DOUBT_REMARK.to_owned()));
        }
        self
    }

    /// Returns the part of the span that is in `section`, with offsets from the start of `section`.
    fn clip_to(&self, section: Range<usize>) -> Self {
        let clip = |offset: usize| offset.clamp(section.start, section.end) - section.start;
        let clip_range = |range: &Range<usize>| clip(range.start)..clip(range.end);

        let marks = self
            .marks
            .iter()
            .map(|(mark, spelling)| (clip_range(mark), *spelling));
        let mut part = Self::concealed(clip_range(&self.range), marks.collect());
        if let Some((offset, remark)) = &self.remark
            && section.contains(offset)
        {
            part.remark = Some((clip(*offset), remark.clone()));
        }
        part
    }
}

impl HiddenText {
    /// Scans the text of a section. Updates `inherited` for the section after it.
    pub(super) fn scan(&mut self, text: &str, rules: &HidingRules, inherited: &mut InheritedHiding) {
        let source = MarkdownSource::new(text, 1);
        let divs = SpeakerNoteDivs::scan(&source, &rules.conditions, &mut Vec::new());

        let mut finder = SpanFinder::new(&source, rules, &divs);
        finder.find_hidden_slides(inherited);
        finder.find_hidden_elements();
        finder.find_hidden_code();
        finder.find_latex();
        finder.find_long_comments();
        self.add_spans(std::mem::take(&mut finder.spans));

        // A `Note:` within other speaker notes ends with them.
        finder.find_note_lines(|offset| {
            self.kind_at(offset).is_some() || divs.is_line_hidden(source.line_number_at(offset))
        });
        self.add_spans(finder.spans);
        self.slide_ends = finder.slide_ends;
    }

    /// Adds hidden elements. Of two that overlap, the earlier or else the longer one decides.
    fn add_spans(&mut self, spans: Vec<HiddenSpan>) {
        self.spans.extend(spans);
        self.spans
            .sort_by_key(|span| (span.range.start, std::cmp::Reverse(span.range.end)));
        self.pieces.clear();
        self.remarks.clear();

        let mut offset = 0;
        for span in &self.spans {
            // Text without an end of its own ends with the hidden text around it.
            let is_nested = span.range.start < offset && !span.is_closed;
            if span.range.end <= offset || is_nested {
                continue;
            }
            self.remarks.extend(span.remark.clone());

            offset = offset.max(span.range.start);
            for (mark, spelling) in &span.marks {
                if mark.start >= offset {
                    self.pieces.push((offset..mark.start, span.kind));
                    self.pieces.push((mark.clone(), HiddenKind::Mark(spelling)));
                    offset = mark.end;
                }
            }
            self.pieces.push((offset..span.range.end, span.kind));
            offset = offset.max(span.range.end);
        }
        self.pieces.retain(|(range, _)| !range.is_empty());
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
    fn new(source: &'a MarkdownSource<'a>, rules: &'a HidingRules, divs: &SpeakerNoteDivs) -> Self {
        let text = source.text;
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

        let mut slide_ends = markup.clone();
        slide_ends.retain(|range| {
            let html = &text[range.clone()];
            let is_custom = rules.custom_separators.iter().any(|separator| separator == html);
            extract_comment_text(html).is_some_and(|comment| is_custom || is_slide_end_comment(comment))
        });

        Self {
            text,
            rules,
            events: &source.events,
            markup,
            is_literal,
            headings,
            slide_ends,
            spans: Vec::new(),
        }
    }

    fn conceal(&mut self, range: Range<usize>, marks: Vec<(Range<usize>, &'static str)>) {
        self.spans.push(HiddenSpan::concealed(range, marks));
    }

    /// Extends `span` to the end of its slide, because the mark `closing` is missing.
    /// Returns that end.
    fn hide_unclosed(&mut self, mut span: HiddenSpan, closing: &str) -> usize {
        let end = self.slide_around(span.range.start).end.max(span.range.end);
        let remark =
            format!("This hidden text has no end, so the rest of the slide is hidden too. Add `{closing}`");
        span.range.end = end;
        span.remark = Some((span.range.start, remark));
        span.is_closed = false;
        self.spans.push(span);
        end
    }

    /// Returns the range of the slide that contains `offset`.
    fn slide_around(&self, offset: usize) -> Range<usize> {
        let (previous, next) = if !self.slide_ends.is_empty() {
            let count = self.slide_ends.partition_point(|end| end.end <= offset);
            let (earlier, later) = self.slide_ends.split_at(count);
            (earlier.last().map(|end| end.end), later.first())
        } else if self.rules.is_deck {
            (None, None)
        } else {
            let (earlier, later) = self.headings.split_at(self.count_headings_up_to(offset));
            let previous = earlier.last().map(|(_, heading)| heading.start);
            (previous, later.first().map(|(_, heading)| heading))
        };
        previous.unwrap_or(0)..next.map_or(self.text.len(), |boundary| boundary.start)
    }

    /// Returns the number of headings that start at or before `offset`.
    fn count_headings_up_to(&self, offset: usize) -> usize {
        self.headings.partition_point(|(_, range)| range.start <= offset)
    }

    /// Returns the start of the first heading after `offset` with a level up to `deepest_level`, or
    /// the end of the text.
    fn find_next_heading(&self, offset: usize, deepest_level: usize) -> usize {
        let mut later = self.headings[self.count_headings_up_to(offset)..].iter();
        let next = later.find(|(level, _)| *level <= deepest_level);
        next.map_or(self.text.len(), |(_, heading)| heading.start)
    }

    /// True if a mark at `offset` is neither literal nor escaped.
    fn is_mark_at(&self, offset: usize) -> bool {
        !self.is_literal[offset] && !self.text[..offset].ends_with('\\')
    }

    /// Returns the range and the text of each line, without its line break.
    fn lines_in(&self, range: Range<usize>) -> impl Iterator<Item = (Range<usize>, &'a str)> + use<'a> {
        let mut offset = range.start;
        self.text[range].split('\n').map(move |line| {
            let start = offset;
            offset += line.len() + 1;
            (start..start + line.len(), line)
        })
    }
}
