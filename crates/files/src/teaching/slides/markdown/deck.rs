//! Splits a lecture into slides. Each presentation tool has its own rule:
//!
//! | tool | recognized by | a slide ends at | `---` directly below text |
//! |---|---|---|---|
//! | presenterm | `<!-- end_slide -->` | that comment | makes a heading |
//! | Marp | `marp: true` | a rule, or a heading if `headingDivider` is set | makes a heading |
//! | reveal.js and others | a rule | a rule, `--`, `----` or `---v` | ends the slide |

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

use super::PARSER_OPTIONS;
use super::conditions::{HidingSetting, find_hiding_class};
use super::divs::SpeakerNoteDivs;
use super::hidden::{
    HiddenKind, HiddenText, HidingRules, InheritedHiding, find_slidev_hiding_setting,
    hide_text_across_sections, hide_uncited_footnotes,
};
use super::html::{has_reveal_attributes, is_in_word_list};
use super::lost_text::find_front_matter_remarks;
use super::marks::find_unsupported_marks;
use super::other_tools::{find_remark_js_settings, find_unsplit_headings};
use super::settings::{FrontMatter, SLIDEV_SLIDE_SETTINGS};
use super::source::MarkdownSource;
use super::yaml::parse_settings;
use crate::teaching::slides::AuthorFinding;

/// The beginnings of a line that turn the rest of a slide into speaker notes, in any case.
pub(super) const NOTES_PREFIXES: [&str; 3] = ["Note:", "Notes:", "???"];

/// The meaning of a quotation (`>`).
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum BlockquoteRole {
    SpeakerNotes,
    /// Speaker notes that release 0.1.6 showed, because front matter or a `Note:` line suggested
    /// another tool.
    FormerlyShown,
    /// Slide content, because the file was written for another tool, which shows quotations.
    Shown,
}

/// A lecture, split into sections, with what is known about the tool that it was written for.
#[expect(
    clippy::struct_excessive_bools,
    reason = "a file can have the marks of several tools"
)]
pub(super) struct SlideDeck<'a> {
    pub(super) front_matter: &'a str,
    /// The text below the front matter.
    pub(super) body: MarkdownSource<'a>,
    /// False for lecture notes, which are a single section.
    pub(super) has_slides: bool,
    pub(super) blockquote_role: BlockquoteRole,
    /// True if a comment or a setting is for reveal.js.
    pub(super) is_for_reveal: bool,
    /// True if the front matter or a `layout` setting suggests Slidev.
    pub(super) may_be_slidev: bool,
    /// True if its theme or a `layout` setting leaves no doubt about that.
    pub(super) is_for_slidev: bool,
    /// True if the file is for Slidev, Pandoc or Quarto. These tools show lines with `Note:` or `>`.
    pub(super) tool_shows_note_lines: bool,
    pub(super) note_divs: SpeakerNoteDivs,
    pub(super) title: Option<String>,
    pub(super) sections: Vec<DeckSection<'a>>,
    pub(super) findings: Vec<AuthorFinding>,
}

/// The Markdown of a slide, or of its speaker notes.
pub(super) struct DeckSection<'a> {
    pub(super) text: Cow<'a, str>,
    /// The byte offset of its text in the lecture. `None` for a slide that is made from settings.
    pub(super) start: Option<usize>,
    /// The number of its first line, from 1.
    pub(super) first_line: usize,
    pub(super) is_notes: bool,
    pub(super) hidden_text: HiddenText,
}

/// The elements that decide where a text is split. Each list has byte ranges, in ascending order.
#[derive(Default)]
struct DeckSplitMarkers {
    rules: Vec<Range<usize>>,
    /// The headings with their levels.
    headings: Vec<(usize, Range<usize>)>,
    /// Fenced code and multi-line comments, whose lines never split a slide.
    literal_blocks: Vec<Range<usize>>,
    /// True if a comment has attributes for reveal.js.
    has_reveal_attributes: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum MarkdownSlideDialect {
    Presenterm,
    Marp,
    Reveal,
}

/// The boundary between two sections.
struct SectionBreak {
    /// The bytes of the separator, which belong to neither section.
    range: Range<usize>,
    /// True if speaker notes follow, and false if a new slide does.
    begins_notes: bool,
}

impl SectionBreak {
    const fn before_slide(range: Range<usize>) -> Self {
        Self {
            range,
            begins_notes: false,
        }
    }
}

impl<'a> SlideDeck<'a> {
    /// Detects the tool that a lecture was written for, and splits the lecture by that tool's rule.
    ///
    /// For example, `"One\n\n---\n\nTwo"` becomes two sections.
    pub(super) fn parse(text: &'a str) -> Self {
        let front_matter = FrontMatter::parse(text);
        let body = &text[front_matter.text.len()..];
        let first_line = 1 + front_matter.text.matches('\n').count();

        let markers = DeckSplitMarkers::scan(body);
        let dialect = detect_dialect(body, &front_matter, &markers);
        let breaks = match dialect {
            Some(dialect) => markers.find_section_breaks(body, dialect, &front_matter),
            None => Vec::new(),
        };

        // A quotation can be a note with the answer to a question, so it stays hidden if in doubt.
        let is_surely_for_other_tool = markers.has_reveal_attributes || front_matter.is_for_slides();
        let hints_at_other_tool = !front_matter.text.is_empty()
            || has_reveal_attributes(body)
            || breaks.iter().any(|section_break| section_break.begins_notes);
        let blockquote_role = match dialect {
            Some(MarkdownSlideDialect::Presenterm | MarkdownSlideDialect::Marp) => BlockquoteRole::Shown,
            Some(MarkdownSlideDialect::Reveal) if is_surely_for_other_tool => BlockquoteRole::Shown,
            Some(MarkdownSlideDialect::Reveal) if hints_at_other_tool => BlockquoteRole::FormerlyShown,
            Some(MarkdownSlideDialect::Reveal) | None => BlockquoteRole::SpeakerNotes,
        };

        let mut rules = HidingRules::new(&front_matter, body, markers.has_reveal_attributes);
        rules.is_deck = dialect.is_some();
        rules.has_note_lines |= rules.is_deck;
        rules.is_for_presenterm = dialect == Some(MarkdownSlideDialect::Presenterm);

        let source = MarkdownSource::new(body, first_line);
        let mut findings = front_matter.find_unshown_settings();
        findings.extend(find_front_matter_remarks(&front_matter));
        let note_divs = SpeakerNoteDivs::scan(&source, &rules.conditions, &mut findings);

        // Front matter suggests a deck, so a text without a rule may have a `---` in the wrong place.
        if dialect.is_none()
            && !front_matter.text.is_empty()
            && let Some(remark) = find_accidental_heading(body, &markers, first_line)
        {
            findings.push(remark);
        }

        let mut sections = split_into_sections(body, &breaks, &front_matter);
        if dialect == Some(MarkdownSlideDialect::Presenterm)
            && let Some(title_slide) = front_matter.build_title_slide()
        {
            let section = DeckSection {
                text: title_slide.into(),
                start: None,
                first_line: 1,
                is_notes: false,
                hidden_text: HiddenText::default(),
            };
            sections.insert(0, section);
        }

        let mut deck = Self {
            front_matter: front_matter.text,
            body: source,
            has_slides: dialect.is_some(),
            blockquote_role,
            is_for_reveal: markers.has_reveal_attributes || front_matter.text.contains("revealOptions:"),
            may_be_slidev: false,
            is_for_slidev: false,
            tool_shows_note_lines: false,
            note_divs,
            title: front_matter.shown_value("title").map(str::to_owned),
            sections,
            findings,
        };
        deck.find_hidden_text(text, &front_matter, &rules);
        if matches!(dialect, Some(MarkdownSlideDialect::Reveal) | None) {
            deck.detect_slidev_and_pandoc(&front_matter);
        }
        if dialect == Some(MarkdownSlideDialect::Reveal) {
            let mut remarks = find_unsplit_headings(
                &front_matter,
                &deck.body,
                &markers.headings,
                &deck.sections,
                &deck.note_divs,
            );
            remarks.extend(deck.sections.iter().filter_map(find_remark_js_settings));
            deck.add_remarks_unless_line_hidden(remarks);
        }
        deck.add_remarks_unless_line_hidden(find_unsupported_marks(&deck.body));
        deck
    }

    /// True if `section` is no slide, but Slidev's settings for the next slide.
    pub(super) fn is_settings_section(&self, section: &DeckSection<'_>) -> bool {
        self.has_slides && section.looks_like_slidev_settings()
    }

    /// Finds the hidden text of each section. Slidev's settings can hide the slide below them.
    fn find_hidden_text(&mut self, text: &str, front_matter: &FrontMatter<'_>, rules: &HidingRules) {
        if self.sections.len() > 1 {
            let body_start = front_matter.text.len();
            hide_text_across_sections(&self.body, body_start, rules, &self.note_divs, &mut self.sections);
        }

        let mut inherited = InheritedHiding {
            by_setting: front_matter.find_hiding_setting().is_some(),
            by_class: front_matter.has_hiding_class(),
        };
        for index in 0..self.sections.len() {
            if self.is_settings_section(&self.sections[index]) {
                inherited.by_setting = self.sections[index].find_hiding_slidev_setting().is_some();
                continue;
            }
            let section = &mut self.sections[index];
            section.hidden_text.scan(&section.text, rules, &mut inherited);

            // For Slidev and remark.js, the slide goes on after `--`, `***` or `Note:`.
            let rest = section
                .start
                .map_or("", |start| &text[start + section.text.len()..]);
            let separator = rest.lines().next().unwrap_or_default().trim();
            inherited.by_setting &= separator == "--"
                || separator.starts_with(['*', '_'])
                || find_notes_prefix(separator).is_some();
        }
        hide_uncited_footnotes(self);
    }

    /// Sets the flags for Slidev, Pandoc and Quarto, which split slides as reveal.js does.
    fn detect_slidev_and_pandoc(&mut self, front_matter: &FrontMatter<'_>) {
        let theme = front_matter.setting_value("theme");
        let has_layout_setting = self
            .sections
            .iter()
            .filter(|section| self.is_settings_section(section))
            .any(|section| section.text.lines().any(|line| line.starts_with("layout:")));
        self.may_be_slidev = has_layout_setting || front_matter.is_for_slides() || theme.is_some();

        self.is_for_slidev = has_layout_setting || theme == Some("seriph");
        let has_format_setting = front_matter.text.lines().any(|line| line.starts_with("format:"));
        let is_for_pandoc =
            self.note_divs.has_any_div || (has_format_setting && front_matter.is_for_slides());
        self.tool_shows_note_lines = self.is_for_slidev || is_for_pandoc;
    }

    /// Adds the remarks to the findings, except those on lines with speaker notes, settings or hidden
    /// text.
    fn add_remarks_unless_line_hidden(&mut self, mut remarks: Vec<AuthorFinding>) {
        let mut hidden_lines = BTreeSet::new();
        for section in &self.sections {
            let is_all_hidden = section.is_notes || self.is_settings_section(section);
            let mut offset = 0;
            for (line, line_number) in section.text.split_inclusive('\n').zip(section.first_line..) {
                // A script or a drawing can be beside text that needs a remark.
                let mut pieces = section
                    .hidden_text
                    .split_range(offset..offset + line.len())
                    .into_iter();
                if is_all_hidden
                    || pieces.any(|(_, kind)| kind.is_some_and(|kind| kind != HiddenKind::Dropped))
                {
                    hidden_lines.insert(line_number);
                }
                offset += line.len();
            }
        }

        remarks.retain(|remark| {
            !hidden_lines.contains(&remark.line) && !self.note_divs.is_line_hidden(remark.line)
        });
        self.findings.append(&mut remarks);
    }
}

/// Returns the dialect of a deck, or `None` if the text is lecture notes.
fn detect_dialect(
    body: &str,
    front_matter: &FrontMatter<'_>,
    markers: &DeckSplitMarkers,
) -> Option<MarkdownSlideDialect> {
    if markers
        .prose_lines(body)
        .any(|(_, line)| is_end_slide_comment(line))
    {
        Some(MarkdownSlideDialect::Presenterm)
    } else if front_matter.setting_value("marp") == Some("true") {
        Some(MarkdownSlideDialect::Marp)
    } else if markers.rules.is_empty() {
        None
    } else {
        Some(MarkdownSlideDialect::Reveal)
    }
}

/// Splits `body`, which follows `front_matter`, at `breaks`. They must be sorted by their start.
fn split_into_sections<'a>(
    body: &'a str,
    breaks: &[SectionBreak],
    front_matter: &FrontMatter<'_>,
) -> Vec<DeckSection<'a>> {
    let end_of_text = SectionBreak::before_slide(body.len()..body.len());
    let mut sections = Vec::new();
    let mut section_start = 0;
    let mut section_line = 1 + front_matter.text.matches('\n').count();
    let mut is_notes = false;

    for section_break in breaks.iter().chain([&end_of_text]) {
        // A `---` can be found twice, as a rule and as a line. Notes can contain another `Note:`.
        let is_duplicate = section_break.range.start < section_start;
        let continues_notes = section_break.begins_notes && is_notes;
        if is_duplicate || continues_notes {
            continue;
        }

        sections.push(DeckSection {
            text: body[section_start..section_break.range.start].into(),
            start: Some(front_matter.text.len() + section_start),
            first_line: section_line,
            is_notes,
            hidden_text: HiddenText::default(),
        });
        section_line += body[section_start..section_break.range.end].matches('\n').count();
        section_start = section_break.range.end;
        is_notes = section_break.begins_notes;
    }
    sections
}

/// Returns a remark on the first heading that is underlined with `---`. Its author may have meant
/// the `---` to end a slide.
fn find_accidental_heading(
    body: &str,
    markers: &DeckSplitMarkers,
    first_line: usize,
) -> Option<AuthorFinding> {
    const REMARK: &str =
        "This is a heading, because `---` follows it. For a slide, put an empty line between them";

    for (_, range) in &markers.headings {
        let heading = &body[range.clone()];
        if heading.trim_end().ends_with("\n---") {
            let line = first_line + body[..range.start].matches('\n').count();
            return Some(AuthorFinding::remark(line, REMARK));
        }
    }
    None
}

impl DeckSection<'_> {
    /// In a section with Slidev's settings, finds the one that hides the slide below them.
    pub(super) fn find_hiding_slidev_setting(&self) -> Option<HidingSetting> {
        find_slidev_hiding_setting(&self.text)
            .or_else(|| find_hiding_class(&parse_settings(&self.text), "class"))
    }

    /// True if the section has only lines such as `layout: center`, and Slidev knows at least one.
    fn looks_like_slidev_settings(&self) -> bool {
        // Settings use up one number, as the slide that earlier releases made of them did.
        if !self.is_notes && find_slidev_hiding_setting(&self.text).is_some() {
            return true;
        }

        // Settings begin directly below their rule.
        if self.is_notes || self.text.starts_with(char::is_whitespace) {
            return false;
        }

        let mut has_slidev_setting = false;
        // An indented line belongs to the setting above it.
        for line in self.text.trim_end().lines().filter(|line| !line.starts_with(' ')) {
            let Some((name, _)) = line.split_once(':') else {
                return false;
            };
            let is_setting_name = name.starts_with(char::is_lowercase) && !name.contains(' ');
            if !is_setting_name {
                return false;
            }
            has_slidev_setting |= is_in_word_list(name, SLIDEV_SLIDE_SETTINGS);
        }
        has_slidev_setting
    }
}

impl DeckSplitMarkers {
    /// Collects the markers in the Markdown below the front matter.
    fn scan(body: &str) -> Self {
        let mut markers = Self::default();
        let mut depth = 0_usize;

        for (event, range) in Parser::new_ext(body, PARSER_OPTIONS).into_offset_iter() {
            // A rule or a heading inside a list or a quotation splits nothing.
            let is_top_level = depth == 0;
            match &event {
                Event::Rule if is_top_level => markers.rules.push(range),
                Event::Start(Tag::Heading { level, .. }) if is_top_level => {
                    markers.headings.push((*level as usize, range));
                }
                Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => markers.literal_blocks.push(range),
                Event::Html(html) | Event::InlineHtml(html) => {
                    markers.has_reveal_attributes |= has_reveal_attributes(html);
                }
                Event::Start(Tag::HtmlBlock) if is_multiline_comment(&body[range.clone()]) => {
                    markers.literal_blocks.push(range);
                }
                _ => {}
            }

            match event {
                Event::Start(_) => depth += 1,
                Event::End(_) => depth -= 1,
                _ => {}
            }
        }
        markers
    }

    /// Returns the byte range and the right-trimmed text of each line outside of code and comments.
    fn prose_lines<'t>(&self, body: &'t str) -> impl Iterator<Item = (Range<usize>, &'t str)> {
        let mut line_start = 0;
        body.split_inclusive('\n').filter_map(move |line| {
            let range = line_start..line_start + line.len();
            line_start = range.end;

            if self.overlaps_literal_block(&range) {
                return None;
            }
            Some((range, line.trim_end()))
        })
    }

    /// True if any byte of `range` is in fenced code or in a multi-line comment.
    fn overlaps_literal_block(&self, range: &Range<usize>) -> bool {
        // The blocks are sorted, so it is enough to check the first that ends after the range's start.
        let index = self
            .literal_blocks
            .partition_point(|block| block.end <= range.start);
        self.literal_blocks
            .get(index)
            .is_some_and(|block| block.start < range.end)
    }

    /// Returns the places at which slides and speaker notes begin in this dialect, in order.
    fn find_section_breaks(
        &self,
        body: &str,
        dialect: MarkdownSlideDialect,
        front_matter: &FrontMatter<'_>,
    ) -> Vec<SectionBreak> {
        const REVEAL_SEPARATORS: [&str; 4] = ["--", "---", "----", "---v"];

        let mut breaks = Vec::new();
        let rules_end_slides = dialect != MarkdownSlideDialect::Presenterm
            || front_matter.text.contains("end_slide_shorthand: true");
        if rules_end_slides {
            breaks.extend(self.rules.iter().cloned().map(SectionBreak::before_slide));
        }

        // With `headingDivider: 2`, each `#` and `##` begins a slide. The heading stays on it.
        if let Some(divider) = front_matter.setting_value("headingDivider")
            && let Ok(deepest_level) = divider.parse::<usize>()
        {
            for (level, range) in &self.headings {
                if *level <= deepest_level {
                    breaks.push(SectionBreak::before_slide(range.start..range.start));
                }
            }
        }

        for (range, line) in self.prose_lines(body) {
            match dialect {
                MarkdownSlideDialect::Presenterm if is_end_slide_comment(line) => {
                    breaks.push(SectionBreak::before_slide(range));
                }
                MarkdownSlideDialect::Reveal if REVEAL_SEPARATORS.contains(&line) => {
                    breaks.push(SectionBreak::before_slide(range));
                }
                MarkdownSlideDialect::Reveal => {
                    if let Some(prefix) = find_notes_prefix(line) {
                        breaks.push(SectionBreak {
                            range: range.start..range.start + prefix.len(),
                            begins_notes: true,
                        });
                    }
                }
                MarkdownSlideDialect::Presenterm | MarkdownSlideDialect::Marp => {}
            }
        }

        breaks.sort_by_key(|section_break| section_break.range.start);
        breaks
    }
}

/// True for presenterm's `<!-- end_slide -->`, with any spacing.
fn is_end_slide_comment(line: &str) -> bool {
    let comment = line
        .trim()
        .strip_prefix("<!--")
        .and_then(|rest| rest.strip_suffix("-->"));
    comment.is_some_and(|text| text.trim() == "end_slide")
}

/// True if an HTML block starts with a comment, closes it, and has several lines.
fn is_multiline_comment(html: &str) -> bool {
    html.trim_start().starts_with("<!--") && html.trim_end().contains('\n') && html.contains("-->")
}

/// Returns the prefix, such as `Note:`, by which `line` turns the rest of a slide into speaker
/// notes. Ignores case.
fn find_notes_prefix(line: &str) -> Option<&'static str> {
    NOTES_PREFIXES.into_iter().find(|prefix| {
        let line_start = line.get(..prefix.len());
        line_start.is_some_and(|text| text.eq_ignore_ascii_case(prefix))
    })
}
