//! Reads the settings of a deck or a slide: lines such as `theme: gaia` between two `---`.
//!
//! They look like YAML, but a YAML parser would change the slides of stored links. It rejects
//! `title: Raft: an introduction`, and accepts `marp: true # on`, which has never selected Marp.
//! So `yaml` only decides what the settings hide.

use std::ops::Range;

use pulldown_cmark::{Event, Options, Parser, Tag};

use super::conditions::{
    HIDING_KEYS, HidingSetting, SLIDEV_HIDING_KEYS, Visibility, find_hiding_class, find_hiding_setting,
};
use super::html::{describe_unshown_setting, is_in_word_list};
use super::yaml::{continues_setting, parse_settings};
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
/// The settings that presenterm shows below the title.
const DETAIL_SETTINGS: &str = "sub_title event location date author authors";
/// The other settings in front matter whose values change the slides.
const EFFECTIVE_SETTINGS: &str =
    "end_slide_shorthand execute format headingDivider marp notesSeparator options output theme title type";

/// The settings between two `---` at the very top of a lecture.
#[derive(Default)]
pub(super) struct FrontMatter<'a> {
    /// Includes both `---`. Empty if the lecture has no front matter.
    pub(super) text: &'a str,
}

impl<'a> FrontMatter<'a> {
    /// Extracts the front matter from a text such as `"---\ntitle: Raft\n---\nHello"`. The result is
    /// empty if there is none.
    pub(super) fn parse(text: &'a str) -> Self {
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
    pub(super) fn setting_value(&self, name: &str) -> Option<&'a str> {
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

    /// Finds the setting that hides the first slide.
    pub(super) fn find_hiding_setting(&self) -> Option<HidingSetting> {
        find_hiding_setting(&parse_settings(self.text), SLIDEV_HIDING_KEYS)
    }

    /// True if a class hides the slides.
    pub(super) fn has_hiding_class(&self) -> bool {
        find_hiding_class(&parse_settings(self.text), "class").is_some()
    }

    /// Returns a remark for each setting, such as `footer`, whose content the slides don't show.
    pub(super) fn find_unshown_settings(&self) -> Vec<AuthorFinding> {
        let mut findings = Vec::new();
        for (line, line_number) in self.text.lines().zip(1..) {
            if let Some(problem) = describe_unshown_setting(line) {
                findings.push(AuthorFinding::unshown_content(line_number, problem));
            }
        }
        findings
    }

    /// Returns the value of a setting for the audience: like [`Self::setting_value`], without a comment.
    pub(super) fn shown_value(&self, name: &str) -> Option<&'a str> {
        let mut lines = self.text.lines();
        let line = lines.find(|line| line.split_once(':').is_some_and(|(found, _)| found == name))?;
        FrontMatter {
            text: strip_comment(line),
        }
        .setting_value(name)
    }

    /// Returns the Markdown of the title slide that presenterm makes, if the settings have a `title`.
    pub(super) fn build_title_slide(&self) -> Option<String> {
        let title = self.shown_value("title")?;
        let mut details: Vec<&str> = DETAIL_SETTINGS
            .split(' ')
            .filter_map(|name| self.shown_value(name))
            .collect();

        // `authors` can also be a list, with one `- name` per line.
        let lines_below_authors = self
            .text
            .lines()
            .skip_while(|line| line.trim_end() != "authors:")
            .skip(1);
        details.extend(lines_below_authors.map_while(|line| strip_comment(line).trim().strip_prefix("- ")));

        Some(format!("# {title}\n{}", details.join("\n")))
    }
}

/// True for a line such as `hide: true`, which hides a slide beyond doubt if it is in its settings.
pub(super) fn is_hiding_setting(line: &str) -> bool {
    let setting = find_hiding_setting(&parse_settings(line), HIDING_KEYS);
    setting.is_some_and(|setting| setting.visibility == Visibility::Hidden)
}

/// Returns a line of settings without its comment. `"a # b"` in quotes and `Lecture #3` have none.
pub(super) fn strip_comment(line: &str) -> &str {
    let value = line.split_once(':').map_or(line, |(_, value)| value).trim_start();
    let quoted_len = match value.chars().next() {
        Some(quote @ ('"' | '\'')) => value[1..].find(quote).unwrap_or(0),
        _ => 0,
    };
    let value_start = line.len() - value.len();

    let mut offsets = line.match_indices('#').map(|(offset, _)| offset);
    let comment_start = offsets.find(|&offset| {
        let begins_word = offset == 0 || line[..offset].ends_with(char::is_whitespace);
        let is_number = line[offset + 1..].starts_with(|character: char| character.is_ascii_digit());
        let is_quoted = (value_start + 1..=value_start + quoted_len).contains(&offset);
        begins_word && !is_number && !is_quoted
    });
    &line[..comment_start.unwrap_or(line.len())]
}

/// Returns the byte ranges that the slides depend on: the names of all settings, and some values.
pub(super) fn find_public_text_of_settings(settings: &str, is_front_matter: bool) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut offset = 0;
    let mut has_effect = false;
    for line in settings.split_inclusive('\n') {
        let mut name = "";
        if line.starts_with(char::is_alphabetic) {
            name = line.split_once(':').map_or("", |(name, _)| name);
            let is_read = is_in_word_list(name, EFFECTIVE_SETTINGS) || is_in_word_list(name, DETAIL_SETTINGS);
            has_effect = is_front_matter && (is_read || is_hiding_setting(line));
        } else if !continues_setting(line) {
            has_effect = false;
        }

        // `...` can end the front matter.
        if has_effect || line.trim_end() == "..." {
            ranges.push(offset..offset + strip_comment(line).len());
        } else if !name.contains(' ') {
            ranges.push(offset..offset + name.len());
        }
        offset += line.len();
    }
    ranges
}
