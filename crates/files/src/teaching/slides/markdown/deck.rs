//! Cuts a text at the ends of its slides. Each tool for decks has its own rule:
//!
//! | tool | known by | a slide ends at | `---` directly below text |
//! |---|---|---|---|
//! | presenterm | `<!-- end_slide -->` | that comment | makes a heading |
//! | Marp | `marp: true` | a rule, or a heading if `headingDivider` is set | makes a heading |
//! | reveal.js and others | a rule | a rule, `--`, `----` or `---v` | ends the slide |

use std::borrow::Cow;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

use super::OPTIONS;
use super::divs::SpeakerNoteDivs;
use super::html::{is_among, lost_setting};
use super::lost_text::check_front_matter;
use super::marks::check_marks;
use super::source::MarkdownSource;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Settings in the front matter that only tools for slides have. Any document can have a `title`.
const SETTINGS_OF_TOOLS: &str = "\
    drawings headingDivider highlighter highlightTheme paginate revealOptions separator slideOptions \
    transition verticalSeparator";
/// Slidev's settings of a single slide.
pub(super) const SETTINGS_OF_SLIDES: &str = "\
    background class clicks clicksStart disabled dragPos hide hideInToc image layout layoutClass level preload \
    routeAlias src title transition zoom";
/// The themes of Marp, reveal.js and Slidev. One such as `dark` could also be meant for raft-play.
const THEMES_OF_TOOLS: &str = "\
    beige black blood dracula gaia league moon night serif seriph simple sky solarized uncover white";

/// The meaning of `>`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BlockquoteRole {
    SpeakerNotes,
    /// Speaker notes that 0.1.6 showed, because front matter or a line with `Note:` suggested another tool.
    FormerlyShown,
    /// The file has a mark of another tool, which shows them.
    Shown,
}

/// A lesson in pieces.
#[expect(
    clippy::struct_excessive_bools,
    reason = "a file can have the marks of several tools"
)]
pub(super) struct SlideDeck<'a> {
    /// False for lecture notes, which are one piece.
    pub(super) has_slides: bool,
    pub(super) quotations: BlockquoteRole,
    /// True if a comment or a setting is for reveal.js.
    pub(super) is_for_reveal: bool,
    /// True if the front matter or a `layout` suggests Slidev.
    pub(super) may_be_slidev: bool,
    /// True if the file has a mark of Slidev, Pandoc or Quarto. These show lines with `Note:` or `>`.
    pub(super) shows_note_lines: bool,
    pub(super) note_divs: SpeakerNoteDivs,
    pub(super) title: Option<String>,
    pub(super) sections: Vec<DeckSection<'a>>,
    pub(super) findings: Vec<AuthorFinding>,
}

/// The text of a slide, or of its speaker notes.
pub(super) struct DeckSection<'a> {
    pub(super) text: Cow<'a, str>,
    /// The number of its first line, from 1.
    pub(super) line: usize,
    pub(super) is_notes: bool,
}

/// The settings between two `---` at the very top.
#[derive(Default)]
pub(super) struct FrontMatter<'a> {
    pub(super) text: &'a str,
}

/// The places of a text that decide where it is cut, as ranges of bytes in their order.
#[derive(Default)]
struct DeckSplitMarkers {
    rules: Vec<Range<usize>>,
    /// The headings with their levels.
    headings: Vec<(usize, Range<usize>)>,
    /// Code and comments, whose lines mean nothing.
    literal: Vec<Range<usize>>,
    /// True if a comment has attributes for reveal.js.
    has_attributes: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum MarkdownSlideDialect {
    Presenterm,
    Marp,
    Reveal,
}

/// A place at which a new piece begins.
struct SlideOrNotesBreak {
    /// The bytes that belong to neither piece.
    range: Range<usize>,
    begins_notes: bool,
}

impl<'a> SlideDeck<'a> {
    pub(super) fn of(text: &'a str) -> Self {
        let front = FrontMatter::of(text);
        let body = &text[front.text.len()..];
        let first_line = 1 + front.text.matches('\n').count();
        let landmarks = DeckSplitMarkers::of(body);

        let tool = if landmarks.lines(body).any(|(_, line)| is_end_of_slide(line)) {
            Some(MarkdownSlideDialect::Presenterm)
        } else if front.get("marp") == Some("true") {
            Some(MarkdownSlideDialect::Marp)
        } else {
            (!landmarks.rules.is_empty()).then_some(MarkdownSlideDialect::Reveal)
        };
        let cuts = tool.map_or_else(Vec::new, |tool| landmarks.cuts(body, tool, &front));

        // A note can have the answer to a question, so it stays hidden in any doubt.
        let has_hint =
            !front.text.is_empty() || has_attributes(body) || cuts.iter().any(|cut| cut.begins_notes);
        let quotations = match tool {
            Some(MarkdownSlideDialect::Presenterm | MarkdownSlideDialect::Marp) => BlockquoteRole::Shown,
            Some(MarkdownSlideDialect::Reveal) if landmarks.has_attributes || front.is_for_slides() => {
                BlockquoteRole::Shown
            }
            Some(MarkdownSlideDialect::Reveal) if has_hint => BlockquoteRole::FormerlyShown,
            Some(MarkdownSlideDialect::Reveal) | None => BlockquoteRole::SpeakerNotes,
        };

        let source = MarkdownSource::new(body, first_line);
        let mut findings = [front.losses(), check_front_matter(&front)].concat();
        let note_divs = SpeakerNoteDivs::find(&source, &mut findings);

        let mut deck = Self {
            has_slides: tool.is_some(),
            quotations,
            is_for_reveal: landmarks.has_attributes || front.text.contains("revealOptions:"),
            may_be_slidev: false,
            shows_note_lines: false,
            note_divs,
            title: front.get("title").map(str::to_owned),
            sections: Vec::new(),
            findings,
        };

        if tool == Some(MarkdownSlideDialect::Presenterm) {
            deck.sections.extend(front.first_slide());
        }
        if tool.is_none() && !front.text.is_empty() {
            deck.doubt_headings(body, &landmarks, first_line);
        }
        deck.cut(body, &cuts, first_line);
        if tool != Some(MarkdownSlideDialect::Marp) && tool != Some(MarkdownSlideDialect::Presenterm) {
            deck.guess_tool(&front);
        }

        deck.add_marks(check_marks(&source));
        deck
    }

    /// Looks for the marks of the tools that have no rule of their own for the end of a slide.
    fn guess_tool(&mut self, front: &FrontMatter<'_>) {
        let mut settings = self
            .sections
            .iter()
            .filter(|section| self.has_slides && section.is_settings());
        let has_layout = settings.any(|section| section.text.lines().any(|line| line.starts_with("layout:")));
        self.may_be_slidev = has_layout || front.is_for_slides() || front.get("theme").is_some();

        let is_for_slidev = has_layout || front.get("theme") == Some("seriph");
        let has_format = front.text.lines().any(|line| line.starts_with("format:"));
        let is_for_pandoc = self.note_divs.has_div || has_format && front.is_for_slides();
        self.shows_note_lines = is_for_slidev || is_for_pandoc;
    }

    /// Adds the remarks on marks, except for those within speaker notes or settings.
    fn add_marks(&mut self, marks: Vec<AuthorFinding>) {
        let is_hidden =
            |section: &DeckSection<'_>| section.is_notes || self.has_slides && section.is_settings();
        let are_hidden: Vec<bool> = self.sections.iter().map(is_hidden).collect();

        for mark in marks {
            let begun = self.sections.partition_point(|section| section.line <= mark.line);
            let is_in_hidden_piece = are_hidden[..begun].last() == Some(&true);
            if !is_in_hidden_piece && !self.note_divs.hides(mark.line) {
                self.findings.push(mark);
            }
        }
    }

    fn cut(&mut self, body: &'a str, cuts: &[SlideOrNotesBreak], mut line: usize) {
        let end = SlideOrNotesBreak {
            range: body.len()..body.len(),
            begins_notes: false,
        };
        let mut start = 0;
        let mut is_notes = false;
        for cut in cuts.iter().chain([&end]) {
            // A line can be found twice, and notes can have a line that begins with `Note:`.
            if cut.range.start < start || (cut.begins_notes && is_notes) {
                continue;
            }

            self.sections.push(DeckSection {
                text: body[start..cut.range.start].into(),
                line,
                is_notes,
            });
            line += body[start..cut.range.end].matches('\n').count();
            start = cut.range.end;
            is_notes = cut.begins_notes;
        }
    }

    /// Front matter suggests a deck, but this text has no rule.
    fn doubt_headings(&mut self, body: &str, landmarks: &DeckSplitMarkers, first_line: usize) {
        const DOUBT: &str =
            "This is a heading, because `---` follows it. For a slide, put an empty line between them";

        let mut headings = landmarks.headings.iter().map(|(_, range)| range);
        if let Some(range) = headings.find(|range| body[(*range).clone()].trim_end().ends_with("\n---")) {
            let line = first_line + body[..range.start].matches('\n').count();
            self.findings.push(AuthorFinding::remark(line, DOUBT));
        }
    }
}

impl DeckSection<'_> {
    /// True if this is no slide, but Slidev's settings of the next one. They begin directly below their rule.
    pub(super) fn is_settings(&self) -> bool {
        if self.is_notes || self.text.starts_with(char::is_whitespace) {
            return false;
        }

        let mut is_known = false;
        // An indented line belongs to the setting above it.
        for line in self.text.trim_end().lines().filter(|line| !line.starts_with(' ')) {
            let Some((name, _)) = line.split_once(':') else {
                return false;
            };
            if !name.starts_with(char::is_lowercase) || name.contains(' ') {
                return false;
            }
            is_known |= is_among(name, SETTINGS_OF_SLIDES);
        }
        is_known
    }
}

impl<'a> FrontMatter<'a> {
    /// The parser would take any slide between two `---` for front matter, so its first line needs a colon.
    fn of(text: &'a str) -> Self {
        let parser = Parser::new_ext(text, Options::ENABLE_YAML_STYLE_METADATA_BLOCKS);
        let Some((Event::Start(Tag::MetadataBlock(_)), range)) = parser.into_offset_iter().next() else {
            return Self::default();
        };

        let mut lines = text[range.clone()].lines().skip(1).map(str::trim);
        match lines.find(|line| !line.is_empty() && !line.starts_with('#')) {
            Some(first) if first.contains(':') => Self {
                text: &text[..range.end],
            },
            Some(_) | None => Self::default(),
        }
    }

    /// Returns the value of a setting at the top level, if it has one in its own line.
    fn get(&self, name: &str) -> Option<&'a str> {
        let mut lines = self.text.lines();
        let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
        Some(value.trim().trim_matches(['"', '\''])).filter(|value| !matches!(*value, "" | "|" | ">"))
    }

    /// True if a setting belongs to a tool for slides, or asks Quarto, R Markdown or `HackMD` for slides.
    pub(super) fn is_for_slides(&self) -> bool {
        const FORMATS: [&str; 6] = ["beamer", "ioslides", "revealjs", "slide", "slidy", "xaringan"];

        // An indented line belongs to the setting above it.
        let mut setting = "";
        self.text.lines().any(|line| {
            if !line.starts_with(char::is_whitespace) {
                setting = line.split(':').next().unwrap_or_default();
            }
            let mut words = line.split(|sign: char| !sign.is_alphabetic());
            match setting {
                "format" | "output" | "type" => words.any(|word| FORMATS.contains(&word)),
                "theme" => words.any(|word| is_among(word, THEMES_OF_TOOLS)),
                name => is_among(name, SETTINGS_OF_TOOLS),
            }
        })
    }

    fn losses(&self) -> Vec<AuthorFinding> {
        let loss = |(line, number)| {
            Some(AuthorFinding::of_loss(
                SlideContentProblem::Unshown,
                number,
                lost_setting(line)?,
            ))
        };
        self.text.lines().zip(1..).filter_map(loss).collect()
    }

    /// Returns the slide that presenterm makes of these settings.
    fn first_slide(&self) -> Option<DeckSection<'a>> {
        let title = self.get("title")?;
        let mut below: Vec<&str> = ["sub_title", "event", "location", "date", "author", "authors"]
            .into_iter()
            .filter_map(|name| self.get(name))
            .collect();

        let list = self.text.lines().skip_while(|line| line.trim_end() != "authors:");
        below.extend(list.skip(1).map_while(|line| line.trim().strip_prefix("- ")));
        Some(DeckSection {
            text: format!("# {title}\n{}", below.join("\n")).into(),
            line: 1,
            is_notes: false,
        })
    }
}

impl DeckSplitMarkers {
    fn of(body: &str) -> Self {
        let mut landmarks = Self::default();
        let mut depth = 0_usize;
        for (event, range) in Parser::new_ext(body, OPTIONS).into_offset_iter() {
            match &event {
                Event::Rule if depth == 0 => landmarks.rules.push(range),
                Event::Start(Tag::Heading { level, .. }) if depth == 0 => {
                    landmarks.headings.push((*level as usize, range));
                }
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => landmarks.literal.push(range),
                Event::Html(html) | Event::InlineHtml(html) => {
                    landmarks.has_attributes |= has_attributes(html);
                }
                Event::Start(Tag::HtmlBlock) if is_long_comment(&body[range.clone()]) => {
                    landmarks.literal.push(range);
                }
                _ => {}
            }
            match event {
                Event::Start(_) => depth += 1,
                Event::End(_) => depth -= 1,
                _ => {}
            }
        }
        landmarks
    }

    /// Returns the lines outside of code and comments, each with its bytes.
    fn lines<'t>(&self, body: &'t str) -> impl Iterator<Item = (Range<usize>, &'t str)> {
        let mut end = 0;
        body.split_inclusive('\n').filter_map(move |line| {
            let range = end..end + line.len();
            end = range.end;

            let next = self.literal.partition_point(|literal| literal.end <= range.start);
            let is_literal = self.literal.get(next).is_some_and(|own| own.start < range.end);
            (!is_literal).then(|| (range, line.trim_end()))
        })
    }

    fn cuts(
        &self,
        body: &str,
        tool: MarkdownSlideDialect,
        front: &FrontMatter<'_>,
    ) -> Vec<SlideOrNotesBreak> {
        let slide = |range: Range<usize>| SlideOrNotesBreak {
            range,
            begins_notes: false,
        };

        let mut cuts = Vec::new();
        if tool != MarkdownSlideDialect::Presenterm || front.text.contains("end_slide_shorthand: true") {
            cuts.extend(self.rules.iter().cloned().map(slide));
        }
        if let Some(lowest) = front.get("headingDivider").and_then(|level| level.parse().ok()) {
            let dividing = self.headings.iter().filter(|(level, _)| *level <= lowest);
            cuts.extend(dividing.map(|(_, range)| slide(range.start..range.start)));
        }

        for (range, line) in self.lines(body) {
            match tool {
                MarkdownSlideDialect::Presenterm if is_end_of_slide(line) => cuts.push(slide(range)),
                MarkdownSlideDialect::Reveal if ["--", "---", "----", "---v"].contains(&line) => {
                    cuts.push(slide(range));
                }
                MarkdownSlideDialect::Reveal => {
                    cuts.extend(mark_of_notes(line).map(|mark| SlideOrNotesBreak {
                        range: range.start..range.start + mark.len(),
                        begins_notes: true,
                    }));
                }
                MarkdownSlideDialect::Presenterm | MarkdownSlideDialect::Marp => {}
            }
        }
        cuts.sort_by_key(|cut| cut.range.start);
        cuts
    }
}

fn has_attributes(html: &str) -> bool {
    html.contains("<!-- .slide:") || html.contains("<!-- .element:")
}

fn is_end_of_slide(line: &str) -> bool {
    let comment = line.trim().strip_prefix("<!--");
    comment.and_then(|rest| rest.strip_suffix("-->")).map(str::trim) == Some("end_slide")
}

fn is_long_comment(html: &str) -> bool {
    html.trim_start().starts_with("<!--") && html.trim_end().contains('\n') && html.contains("-->")
}

/// Returns the beginning of a line if it turns the rest of a slide into speaker notes.
fn mark_of_notes(line: &str) -> Option<&str> {
    let mut marks = ["Note:", "Notes:", "???"].into_iter();
    marks.find(|mark| {
        line.get(..mark.len())
            .is_some_and(|own| own.eq_ignore_ascii_case(mark))
    })
}
