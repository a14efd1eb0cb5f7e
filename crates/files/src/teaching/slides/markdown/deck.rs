//! Splits a lecture into slides. Each presentation tool has its own rule:
//!
//! | tool | recognized by | a slide ends at | `---` directly below text |
//! |---|---|---|---|
//! | presenterm | `<!-- end_slide -->` | that comment | makes a heading |
//! | Marp | `marp: true` | a rule, or a heading if `headingDivider` is set | makes a heading |
//! | reveal.js and others | a rule | a rule, `--`, `----` or `---v` | ends the slide |

use std::borrow::Cow;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};

use super::PARSER_OPTIONS;
use super::divs::SpeakerNoteDivs;
use super::html::{describe_unshown_setting, is_in_word_list};
use super::lost_text::find_front_matter_remarks;
use super::marks::find_unsupported_marks;
use super::other_tools::{find_remark_js_settings, find_unsplit_headings};
use super::source::MarkdownSource;
use crate::teaching::slides::AuthorFinding;

/// Front matter settings that only presentation tools have. Any document can have a `title`.
const PRESENTATION_SETTINGS: &str = "\
    drawings headingDivider highlighter highlightTheme paginate revealOptions separator slideOptions \
    transition verticalSeparator";
/// Slidev's settings for a single slide.
pub(super) const SLIDEV_SLIDE_SETTINGS: &str = "\
    background class clicks clicksStart disabled dragPos hide hideInToc image layout layoutClass level preload \
    routeAlias src title transition zoom";
/// The themes of Marp, reveal.js and Slidev, except those such as `dark` that could also be meant
/// for raft-play.
const PRESENTATION_THEMES: &str = "\
    beige black blood dracula gaia league moon night serif seriph simple sky solarized uncover white";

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
    /// False for lecture notes, which are a single section.
    pub(super) has_slides: bool,
    pub(super) blockquote_role: BlockquoteRole,
    /// True if a comment or a setting is for reveal.js.
    pub(super) is_for_reveal: bool,
    /// True if the front matter or a `layout` setting suggests Slidev.
    pub(super) may_be_slidev: bool,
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
    /// The number of its first line, from 1.
    pub(super) first_line: usize,
    pub(super) is_notes: bool,
}

/// The settings between two `---` at the very top of a lecture.
#[derive(Default)]
pub(super) struct FrontMatter<'a> {
    /// Includes both `---`. Empty if the lecture has no front matter.
    pub(super) text: &'a str,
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

        let source = MarkdownSource::new(body, first_line);
        let mut findings = front_matter.find_unshown_settings();
        findings.extend(find_front_matter_remarks(&front_matter));
        let note_divs = SpeakerNoteDivs::scan(&source, &mut findings);

        // Front matter suggests a deck, so a text without a rule may have a `---` in the wrong place.
        if dialect.is_none()
            && !front_matter.text.is_empty()
            && let Some(remark) = find_accidental_heading(body, &markers, first_line)
        {
            findings.push(remark);
        }

        let mut sections = split_into_sections(body, &breaks, first_line);
        if dialect == Some(MarkdownSlideDialect::Presenterm)
            && let Some(title_slide) = front_matter.build_title_slide()
        {
            sections.insert(0, title_slide);
        }

        let mut deck = Self {
            has_slides: dialect.is_some(),
            blockquote_role,
            is_for_reveal: markers.has_reveal_attributes || front_matter.text.contains("revealOptions:"),
            may_be_slidev: false,
            tool_shows_note_lines: false,
            note_divs,
            title: front_matter.setting_value("title").map(str::to_owned),
            sections,
            findings,
        };
        if matches!(dialect, Some(MarkdownSlideDialect::Reveal) | None) {
            deck.detect_slidev_and_pandoc(&front_matter);
        }
        if dialect == Some(MarkdownSlideDialect::Reveal) {
            let mut remarks = find_unsplit_headings(
                &front_matter,
                &source,
                &markers.headings,
                &deck.sections,
                &deck.note_divs,
            );
            remarks.extend(deck.sections.iter().filter_map(find_remark_js_settings));
            deck.add_remarks_unless_line_hidden(remarks);
        }
        deck.add_remarks_unless_line_hidden(find_unsupported_marks(&source));
        deck
    }

    /// True if `section` is no slide, but Slidev's settings for the next slide.
    pub(super) fn is_settings_section(&self, section: &DeckSection<'_>) -> bool {
        self.has_slides && section.looks_like_slidev_settings()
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

        let is_for_slidev = has_layout_setting || theme == Some("seriph");
        let has_format_setting = front_matter.text.lines().any(|line| line.starts_with("format:"));
        let is_for_pandoc =
            self.note_divs.has_any_div || (has_format_setting && front_matter.is_for_slides());
        self.tool_shows_note_lines = is_for_slidev || is_for_pandoc;
    }

    /// Adds the remarks to the findings, except those on lines within speaker notes or settings.
    fn add_remarks_unless_line_hidden(&mut self, remarks: Vec<AuthorFinding>) {
        let is_section_hidden: Vec<bool> = self
            .sections
            .iter()
            .map(|section| section.is_notes || self.is_settings_section(section))
            .collect();

        for remark in remarks {
            // The remark is in the last section that starts at or before its line.
            let started_count = self
                .sections
                .partition_point(|section| section.first_line <= remark.line);
            let is_in_hidden_section = started_count > 0 && is_section_hidden[started_count - 1];
            if !is_in_hidden_section && !self.note_divs.is_line_hidden(remark.line) {
                self.findings.push(remark);
            }
        }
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

/// Splits `body`, which starts in `first_line`, at `breaks`. They must be sorted by their start.
fn split_into_sections<'a>(
    body: &'a str,
    breaks: &[SectionBreak],
    first_line: usize,
) -> Vec<DeckSection<'a>> {
    let end_of_text = SectionBreak::before_slide(body.len()..body.len());
    let mut sections = Vec::new();
    let mut section_start = 0;
    let mut section_line = first_line;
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
            first_line: section_line,
            is_notes,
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
    /// True if the section has only lines such as `layout: center`, and Slidev knows at least one.
    fn looks_like_slidev_settings(&self) -> bool {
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

impl<'a> FrontMatter<'a> {
    /// Extracts the front matter from a text such as `"---\ntitle: Raft\n---\nHello"`. The result is
    /// empty if there is none.
    fn parse(text: &'a str) -> Self {
        let parser = Parser::new_ext(text, Options::ENABLE_YAML_STYLE_METADATA_BLOCKS);
        let Some((Event::Start(Tag::MetadataBlock(_)), range)) = parser.into_offset_iter().next() else {
            return Self::default();
        };

        // The parser takes any slide between two `---` for front matter. So require a colon in the
        // first line that is neither empty nor a comment.
        let mut inner_lines = text[range.clone()].lines().skip(1).map(str::trim);
        let first_setting = inner_lines.find(|line| !line.is_empty() && !line.starts_with('#'));
        if first_setting.is_some_and(|line| line.contains(':')) {
            Self {
                text: &text[..range.end],
            }
        } else {
            Self::default()
        }
    }

    /// Returns the unquoted value of a top-level setting, e.g. `Raft` for `title: "Raft"`.
    /// Returns `None` unless the value is on the same line as the name.
    fn setting_value(&self, name: &str) -> Option<&'a str> {
        let raw_value = self
            .text
            .lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;

        match raw_value.trim().trim_matches(['"', '\'']) {
            // In YAML, `|` and `>` announce a value on the following lines.
            "" | "|" | ">" => None,
            value => Some(value),
        }
    }

    /// True if a setting belongs to a presentation tool, or asks Quarto, R Markdown or `HackMD` for
    /// slides.
    pub(super) fn is_for_slides(&self) -> bool {
        const SLIDE_FORMATS: [&str; 6] = ["beamer", "ioslides", "revealjs", "slide", "slidy", "xaringan"];

        let mut setting_name = "";
        for line in self.text.lines() {
            // An indented line belongs to the setting above it.
            if !line.starts_with(char::is_whitespace) {
                setting_name = line.split(':').next().unwrap_or_default();
            }

            let mut words = line.split(|character: char| !character.is_alphabetic());
            let suggests_slides = match setting_name {
                "format" | "output" | "type" => words.any(|word| SLIDE_FORMATS.contains(&word)),
                "theme" => words.any(|word| is_in_word_list(word, PRESENTATION_THEMES)),
                name => is_in_word_list(name, PRESENTATION_SETTINGS),
            };
            if suggests_slides {
                return true;
            }
        }
        false
    }

    /// Returns a remark for each setting, such as `footer`, whose content the slides don't show.
    fn find_unshown_settings(&self) -> Vec<AuthorFinding> {
        let mut findings = Vec::new();
        for (line, line_number) in self.text.lines().zip(1..) {
            if let Some(problem) = describe_unshown_setting(line) {
                findings.push(AuthorFinding::unshown_content(line_number, problem));
            }
        }
        findings
    }

    /// Builds the title slide that presenterm makes of these settings, if they have a `title`.
    fn build_title_slide(&self) -> Option<DeckSection<'a>> {
        const DETAIL_SETTINGS: [&str; 6] = ["sub_title", "event", "location", "date", "author", "authors"];

        let title = self.setting_value("title")?;
        let mut details: Vec<&str> = DETAIL_SETTINGS
            .into_iter()
            .filter_map(|name| self.setting_value(name))
            .collect();

        // `authors` can also be a list, with one `- name` per line.
        let lines_below_authors = self
            .text
            .lines()
            .skip_while(|line| line.trim_end() != "authors:")
            .skip(1);
        details.extend(lines_below_authors.map_while(|line| line.trim().strip_prefix("- ")));

        Some(DeckSection {
            text: format!("# {title}\n{}", details.join("\n")).into(),
            first_line: 1,
            is_notes: false,
        })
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

/// True if `html` has a comment that gives attributes to a slide or an element in reveal.js.
fn has_reveal_attributes(html: &str) -> bool {
    html.contains("<!-- .slide:") || html.contains("<!-- .element:")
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
    const NOTES_PREFIXES: [&str; 3] = ["Note:", "Notes:", "???"];

    NOTES_PREFIXES.into_iter().find(|prefix| {
        let line_start = line.get(..prefix.len());
        line_start.is_some_and(|text| text.eq_ignore_ascii_case(prefix))
    })
}
