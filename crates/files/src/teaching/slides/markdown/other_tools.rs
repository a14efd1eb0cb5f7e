//! Finds the slides of Quarto and remark.js that look different here, and says how to repair them.
//!
//! Existing links count the slides as earlier releases split them, so the author only gets remarks.

use std::ops::Range;

use super::deck::DeckSection;
use super::divs::SpeakerNoteDivs;
use super::html::is_in_word_list;
use super::settings::FrontMatter;
use super::source::MarkdownSource;
use crate::save::scalar::brief;
use crate::teaching::slides::AuthorFinding;

/// By default, headings up to this level begin a slide in Quarto.
pub(super) const DEFAULT_SLIDE_LEVEL: usize = 2;
/// The settings that remark.js reads from the first lines of a slide, except `exclude`.
const REMARK_JS_SETTINGS: &str = "\
    background-color background-image background-position background-repeat background-size class count \
    layout name template";

/// Returns a remark for each slide with a second heading at which Quarto would begin a slide.
/// `headings` has the level and the byte range of each heading in `source`.
pub(super) fn find_unsplit_headings(
    front_matter: &FrontMatter<'_>,
    source: &MarkdownSource<'_>,
    headings: &[(usize, Range<usize>)],
    sections: &[DeckSection<'_>],
    divs: &SpeakerNoteDivs,
) -> Vec<AuthorFinding> {
    const REMARK: &str = "Quarto and Pandoc begin a slide at this heading. Here only `---` does, because the \
        file has such a rule. Put `---` before each slide, or delete all of them";

    let Some(slide_level) = find_quarto_slide_level(front_matter) else {
        return Vec::new();
    };

    // A heading in a div, such as the title of a callout, begins no slide in Quarto either.
    let slide_headings = headings.iter().filter(|(level, _)| *level <= slide_level);
    let mut lines: Vec<usize> = slide_headings
        .map(|(_, range)| source.line_number_at(range.start))
        .collect();
    lines.retain(|line| !divs.is_in_any_div(*line));

    let section_of = |line: usize| sections.partition_point(|section| section.first_line <= line);
    lines
        .chunk_by(|first, second| section_of(*first) == section_of(*second))
        .filter_map(|lines_of_slide| lines_of_slide.get(1))
        .map(|line| AuthorFinding::remark(*line, REMARK))
        .collect()
}

/// Returns the deepest level of a heading that begins a slide, if the front matter asks Quarto or R
/// Markdown for slides.
pub(super) fn find_quarto_slide_level(front_matter: &FrontMatter<'_>) -> Option<usize> {
    // xaringan is remark.js for R Markdown, and splits only at rules.
    let mut lines = front_matter.text.lines();
    let has_format = lines.any(|line| line.starts_with("format:") || line.starts_with("output:"));
    if !has_format || !front_matter.is_for_slides() || front_matter.text.contains("xaringan") {
        return None;
    }

    let mut settings = front_matter
        .text
        .lines()
        .filter_map(|line| line.trim().split_once(':'));
    match settings.find(|(name, _)| ["slide-level", "slide_level"].contains(name)) {
        Some((_, level)) => level.trim().parse().ok(),
        None => Some(DEFAULT_SLIDE_LEVEL),
    }
}

/// Returns a remark if a slide begins with settings of remark.js, such as `class: middle`.
pub(super) fn find_remark_js_settings(section: &DeckSection<'_>) -> Option<AuthorFinding> {
    let mut numbered_lines = section.text.lines().zip(section.first_line..);
    let (line, line_number) = numbered_lines.find(|(line, _)| !line.trim().is_empty())?;

    let (name, value) = line.split_once(':')?;
    if !is_in_word_list(name, REMARK_JS_SETTINGS) || value.trim().is_empty() {
        return None;
    }

    let problem = format!(
        "`{}` is a setting of remark.js. It has no effect here, and is shown as text. Delete this slide's settings",
        brief(line.trim())
    );
    Some(AuthorFinding::unshown_content(line_number, problem))
}
