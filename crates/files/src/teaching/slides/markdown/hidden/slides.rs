//! Finds the settings and the comments that hide a slide, and the lines that begin speaker notes.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Tag};

use super::{AS_WRITTEN, HiddenSpan, SpanFinder};
use crate::teaching::slides::markdown::conditions::{
    HIDING_KEYS, HidingSetting, SLIDEV_HIDING_KEYS, Visibility, find_hiding_class, find_hiding_setting,
};
use crate::teaching::slides::markdown::deck::NOTES_PREFIXES;
use crate::teaching::slides::markdown::html::{HtmlTag, extract_comment_text, has_reveal_attributes};
use crate::teaching::slides::markdown::other_tools::DEFAULT_SLIDE_LEVEL;
use crate::teaching::slides::markdown::yaml::{continues_setting, parse_mapping, parse_settings};

/// The comment that ends a slide in presenterm.
pub(in crate::teaching::slides::markdown) const SLIDE_END_COMMAND: &str = "end_slide";
/// The most prefixes that a custom pattern for speaker notes can have. Each line is compared with all.
const CUSTOM_PREFIXES_MAX: usize = 32;

/// The marks in earlier sections that also hide this one.
#[derive(Default)]
pub(in crate::teaching::slides::markdown) struct InheritedHiding {
    /// True from a hiding setting up to the end of its slide, which can have several sections.
    pub(in crate::teaching::slides::markdown) by_setting: bool,
    /// True from Marp's `class: hidden` up to the next `class`.
    pub(in crate::teaching::slides::markdown) by_class: bool,
}

impl SpanFinder<'_> {
    /// Finds the hidden slides, and updates `inherited` for the next section.
    pub(super) fn find_hidden_slides(&mut self, inherited: &mut InheritedHiding) {
        let first_slide = self.slide_around(self.text.len() - self.text.trim_start().len());
        let mut is_hidden_by_setting = self.find_hiding_yaml_block();
        is_hidden_by_setting |= self.find_hiding_settings();
        is_hidden_by_setting |= self.find_hiding_comments();
        self.find_hiding_classes(&mut inherited.by_class);

        if inherited.by_setting {
            self.conceal(0..first_slide.end, Vec::new());
        }
        inherited.by_setting |= is_hidden_by_setting;
    }

    /// Conceals `slide` and the `mark` that hides it.
    fn conceal_slide(
        &mut self,
        slide: Range<usize>,
        mark: (Range<usize>, &'static str),
        visibility: Visibility,
    ) {
        let mark_start = mark.0.start;
        let range = slide.start.min(mark_start)..slide.end.max(mark.0.end);
        let span = HiddenSpan::concealed(range, vec![mark]);
        self.spans.push(span.with_doubt_at(mark_start, visibility));
    }

    /// Finds Slidev's settings in a block of YAML at the top of a slide. Returns true if they hide it.
    fn find_hiding_yaml_block(&mut self) -> bool {
        let [
            (Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))), block),
            (Event::Text(_), first),
            ..,
        ] = self.events
        else {
            return false;
        };
        if !info.starts_with("yaml") && !info.starts_with("yml") {
            return false;
        }

        let yaml = self.text[first.start..block.end]
            .trim_end()
            .trim_end_matches(['`', '~']);
        let Some(setting) = find_own_hiding_setting(yaml) else {
            return false;
        };
        let mark = (block.clone(), "```yaml\nexclude: true\n```");
        self.conceal_slide(self.slide_around(block.start), mark, setting.visibility);
        true
    }

    /// Finds the settings at the top of the text, and below each `---` that has not ended a section.
    /// Returns true if those at the top hide the slide.
    fn find_hiding_settings(&mut self) -> bool {
        let mut chunks = Vec::new();
        let mut start = 0;
        for (range, line) in self.lines_in(0..self.text.len()) {
            if line.trim_end() == "---" && !self.is_literal[range.start] {
                chunks.push(start..range.start);
                start = self.text.len().min(range.end + 1);
            }
        }
        chunks.push(start..self.text.len());

        let mut is_top_hidden = false;
        for (index, chunk) in chunks.iter().enumerate() {
            let found = if let Some(next_chunk) = chunks.get(index + 1)
                && let Some(setting) = find_slidev_hiding_setting(&self.text[chunk.clone()])
                && let Some((line, _)) = self.lines_in(chunk.clone()).nth(setting.line_index)
            {
                Some((next_chunk.end, (line, "hide: true"), setting.visibility))
            } else if let Some((line, visibility)) = self.find_hiding_first_line(chunk.clone()) {
                let end = if chunks.len() > 1 { chunk.end } else { line.end };
                Some((end, (line, "exclude: true"), visibility))
            } else {
                None
            };
            let Some((mut end, mark, visibility)) = found else {
                continue;
            };

            if index == 0 {
                end = end.max(self.slide_around(mark.0.start).end);
                is_top_hidden = true;
            }
            self.conceal_slide(chunk.start..end, mark, visibility);
        }
        is_top_hidden
    }

    /// Finds a hiding setting among the first lines of `slide`, where remark.js has its settings.
    fn find_hiding_first_line(&self, slide: Range<usize>) -> Option<(Range<usize>, Visibility)> {
        for (range, line) in self.lines_in(slide) {
            let trimmed = line.trim();
            if trimmed.is_empty() || trimmed.starts_with("<!--") {
                continue;
            }

            let (name, _) = trimmed.split_once(':')?;
            if name.trim_end().contains(' ') {
                return None;
            }
            if let Some(setting) = find_own_hiding_setting(trimmed) {
                return Some((range, setting.visibility));
            }
        }
        None
    }

    /// Finds the comments that hide their slide, such as `<!-- .slide: data-visibility="hidden" -->`.
    /// Returns true if one of them is a setting of remark.js.
    fn find_hiding_comments(&mut self) -> bool {
        let mut has_setting = false;
        for range in self.markup.clone() {
            let html = &self.text[range.clone()];
            let Some(comment) = extract_comment_text(html) else {
                continue;
            };

            // A comment for reveal.js also decides what `>` means.
            let mut spelling = "<!-- skip_slide -->";
            if has_reveal_attributes(html) {
                spelling = "<!-- .slide: hidden -->";
            }

            let settings = parse_settings(comment);
            let visibility = if let Some(tag) = HtmlTag::from_reveal_comment(comment, ".slide") {
                tag.evaluate(&self.rules.conditions)
            } else if !comment.contains('\n')
                && let Some(setting) = find_hiding_setting(&settings, "exclude")
            {
                has_setting = true;
                spelling = "<!-- exclude: true -->";
                setting.visibility
            } else {
                // presenterm's `command_prefix` can be in its configuration, so any prefix counts.
                let is_skipped = comment.trim_end_matches(['"', '\'']).ends_with("skip_slide");
                Visibility::hidden_if(Some(
                    is_skipped || find_hiding_class(&settings, "_class").is_some(),
                ))
            };

            if visibility.hides() {
                self.conceal_slide_of_comment(range, spelling, visibility);
            }
        }
        has_setting
    }

    /// Conceals the slide that the hiding `comment` is on. If only headings separate the slides, a comment directly
    /// above one can also mean the slide below it.
    fn conceal_slide_of_comment(
        &mut self,
        comment: Range<usize>,
        spelling: &'static str,
        visibility: Visibility,
    ) {
        const REMARK: &str = "This comment can mean the slide above it or the one below it, so both are hidden. \
            Put it directly below the heading of its slide";

        let slide = self.slide_around(comment.start);
        let is_blank = |range| {
            self.text
                .get(range)
                .is_some_and(|text: &str| text.trim().is_empty())
        };
        let is_above_heading = !self.rules.is_deck
            && self.slide_ends.is_empty()
            && slide.end < self.text.len()
            && is_blank(comment.end..slide.end);

        if is_above_heading {
            let mut span = HiddenSpan::concealed(self.slide_around(slide.end), Vec::new());
            if !is_blank(slide.start..comment.start) {
                span.remark = Some((comment.start, REMARK.to_owned()));
            }
            self.spans.push(span);
        }
        self.conceal_slide(slide, (comment, spelling), visibility);
    }

    /// Finds the slides that Marp's `class` hides. `is_hiding` has the effect of the latest class.
    fn find_hiding_classes(&mut self, is_hiding: &mut bool) {
        const REMARK: &str = "This class also hides the later slides, up to the next `class`. \
            To hide only this slide, write `_class`";

        let mut open_span = is_hiding.then(|| HiddenSpan::concealed(0..self.text.len(), Vec::new()));
        for range in self.markup.clone() {
            let comment = extract_comment_text(&self.text[range.clone()]);
            let Some(hides_from_here) = comment.and_then(evaluate_class_comment) else {
                continue;
            };

            let slide_start = self.slide_around(range.start).start;
            if let Some(mut span) = open_span.take() {
                span.range.end = slide_start;
                self.spans.push(span);
            }
            if hides_from_here {
                let mut span = HiddenSpan::concealed(slide_start..self.text.len(), Vec::new());
                span.remark = Some((range.start, REMARK.to_owned()));
                open_span = Some(span);
            }
        }
        *is_hiding = open_span.is_some();
        self.spans.extend(open_span);
    }

    /// Finds the speaker notes after a line such as `Note:` that has not begun a section of its own.
    pub(super) fn find_note_lines(&mut self, is_hidden_at: impl Fn(usize) -> bool) {
        const REMARK: &str = "This line begins speaker notes, so the rest of the slide is hidden. \
            To show the line, begin it with another word";

        let rules = self.rules;
        if !rules.has_note_lines && self.slide_ends.is_empty() {
            return;
        }

        let mut end = 0;
        for (range, line) in self.lines_in(0..self.text.len()) {
            let text = line.trim_start();
            let start = range.end - text.len();
            let custom_prefixes = rules.custom_note_prefixes.iter().map(String::as_str);
            let Some(prefix) = custom_prefixes.chain(NOTES_PREFIXES).find(|prefix| {
                text.get(..prefix.len())
                    .is_some_and(|start| start.eq_ignore_ascii_case(prefix))
            }) else {
                continue;
            };
            if start < end || self.is_literal[start] || is_hidden_at(start) {
                continue;
            }

            end = if rules.is_deck || !self.slide_ends.is_empty() {
                self.slide_around(start).end
            } else if rules.is_for_reveal && rules.slide_level == 0 {
                // Without a rule, the whole file is one slide for reveal.js.
                self.text.len()
            } else {
                self.find_next_heading(start, rules.slide_level.max(DEFAULT_SLIDE_LEVEL))
            };

            let mut span = HiddenSpan::concealed(start..end, vec![(start..start + prefix.len(), AS_WRITTEN)]);
            if !rules.is_for_reveal || self.slide_around(start).end < end {
                span.remark = Some((start, REMARK.to_owned()));
            }
            self.spans.push(span);
        }
    }
}

/// Finds the setting by which a slide hides itself.
fn find_own_hiding_setting(yaml: &str) -> Option<HidingSetting> {
    let settings = parse_settings(yaml);
    find_hiding_class(&settings, "class").or_else(|| find_hiding_setting(&settings, HIDING_KEYS))
}

/// If a text between two `---` has Slidev's settings, finds the one that hides the slide below them.
pub(in crate::teaching::slides::markdown) fn find_slidev_hiding_setting(text: &str) -> Option<HidingSetting> {
    // Settings begin directly below their rule.
    if text.lines().next()?.trim().is_empty() {
        return None;
    }
    // In Marp, a section can also have the closing `---`, and the slide below it.
    if text.lines().any(|line| line.trim_end() == "---") {
        return None;
    }
    if let Some(settings) = parse_mapping(text) {
        return find_hiding_setting(&settings, SLIDEV_HIDING_KEYS);
    }

    // The text is invalid YAML, so it may be a slide that only mentions a key.
    let setting = find_hiding_setting(&parse_settings(text), SLIDEV_HIDING_KEYS)?;
    let has_name = |line: &str| line.split_once(':').is_some_and(|(name, _)| !name.contains(' '));
    let has_only_settings = text.lines().all(|line| continues_setting(line) || has_name(line));
    let is_compact = setting.visibility == Visibility::Hidden && !text.contains("\n\n");
    (is_compact || (has_only_settings && !text.ends_with("\n\n"))).then_some(setting)
}

/// Tells whether a comment with Marp's `class` hides slides. Returns `None` for any other comment.
pub(in crate::teaching::slides::markdown) fn evaluate_class_comment(comment: &str) -> Option<bool> {
    let settings = parse_settings(comment);
    let has_class = settings.iter().any(|setting| setting.path == "class");
    has_class.then(|| find_hiding_class(&settings, "class").is_some())
}

/// True for the text of a comment such as `cmd:end_slide`, which has a `command_prefix` of presenterm.
pub(super) fn is_slide_end_comment(comment: &str) -> bool {
    let prefix = comment
        .strip_suffix(SLIDE_END_COMMAND)
        .unwrap_or_default()
        .trim_end();
    !prefix.is_empty() && !prefix.contains(char::is_whitespace)
}

/// Returns the literal texts in a regular expression, e.g. `Say` and `??` for
/// `^\s*(Say|\?\?):`. A line that begins with one of them may match.
pub(super) fn extract_literal_texts(pattern: &str) -> Vec<String> {
    let mut texts = vec![String::new()];
    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        let literal = match character {
            '\\' => characters.next().filter(char::is_ascii_punctuation),
            _ if "^$.|?*+()[]{}\n".contains(character) => None,
            _ => Some(character),
        };
        match (literal, texts.last_mut()) {
            (Some(literal), Some(text)) => text.push(literal),
            _ => texts.push(String::new()),
        }
    }

    // `[Ss]ay:` leaves `Ss` and `ay:`, so each character of a class begins the text after it.
    for (class, rest) in pattern.split('[').skip(1).filter_map(|text| text.split_once(']')) {
        let word = rest.split(|character: char| !character.is_alphanumeric()).next();
        let first_characters = class.chars().filter(|first| first.is_alphanumeric());
        for first in first_characters.take(CUSTOM_PREFIXES_MAX) {
            texts.push(format!("{first}{}", word.unwrap_or_default()));
        }
    }

    let trimmed = texts.iter().map(|text| text.trim().to_owned());
    trimmed
        .filter(|text| text.len() > 1)
        .take(CUSTOM_PREFIXES_MAX)
        .collect()
}
