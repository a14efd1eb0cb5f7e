//! Finds text that the author may have meant for the audience, but that is read as settings or as notes.
//!
//! Such text has two readings. Links count the slides of the released one, so it stays, and gets a remark.

use pulldown_cmark::{Event, Parser, RefDefs, Tag};

use super::OPTIONS;
use super::deck::{DeckSection, FrontMatter, SETTINGS_OF_SLIDES, SlideDeck};
use super::html::is_among;
use super::marks::{is_hiding_setting, report_exposed};
use crate::save::scalar::brief;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Settings of a single slide that must be numbers.
const NUMERIC_SETTINGS: &str = "clicks clicksStart level zoom";
/// Settings of a slide that only change its look, besides those by which a piece is recognised.
const LAYOUT_SETTINGS: &str = "backgroundSize color colorSchema mdc name scale theme";
/// Almost every front matter has one of these settings.
const COMMON_SETTINGS: &str = "\
    author authors categories class date description format lang layout marp math options output size slug \
    style subtitle tags theme title type";
/// Settings from which Pandoc and Quarto make a title slide. The title itself names the lecture here.
const TITLE_SLIDE_SETTINGS: &str = "abstract author date institute subtitle";

/// Returns the remarks on the text between the two `---` at the top.
pub(super) fn check_front_matter(front: &FrontMatter<'_>) -> Vec<AuthorFinding> {
    const SWALLOWED: &str = "The text between the first two `---` is read as settings, and is not shown. \
        If it is a slide, delete the first `---`";

    let mut findings = Vec::new();
    let mut has_known_setting = front.is_for_slides();
    let mut first_prose_line = None;
    let asks_for_slides = front.is_for_slides()
        && ["format:", "output:"]
            .iter()
            .any(|name| front.text.contains(name));

    for (line, number) in front.text.lines().zip(1..) {
        // These are fences, comments, and the continuation of a setting.
        if line.is_empty() || line.starts_with([' ', '\t', '#', '-', '.', ']', '}']) {
            continue;
        }
        let Some((name, _)) = line
            .split_once(':')
            .filter(|(name, _)| !name.trim_end().contains(' '))
        else {
            first_prose_line.get_or_insert(number);
            continue;
        };

        has_known_setting |= is_among(&name.to_ascii_lowercase(), COMMON_SETTINGS);
        if is_hiding_setting(line) || name == "notesSeparator" {
            findings.push(report_exposed(number, line));
        } else if name == "src" || asks_for_slides && is_among(name, TITLE_SLIDE_SETTINGS) {
            let problem = format!("The setting `{name}` is not shown. Put its content on a slide");
            findings.push(AuthorFinding::of_loss(
                SlideContentProblem::Unshown,
                number,
                problem,
            ));
        }
    }

    if !front.text.is_empty() && (first_prose_line.is_some() || !has_known_setting) {
        findings.push(AuthorFinding::of_loss(
            SlideContentProblem::Unshown,
            first_prose_line.unwrap_or(2),
            SWALLOWED,
        ));
    }
    findings
}

/// Returns the remarks on a piece that is read as Slidev's settings of the next slide.
pub(super) fn check_settings(section: &DeckSection<'_>, deck: &SlideDeck<'_>) -> Vec<AuthorFinding> {
    // Slidev's settings end directly at a second rule.
    let has_closing_rule = deck.sections.last().is_some_and(|last| last.line != section.line);
    let has_form_of_settings = has_closing_rule && !section.text.ends_with("\n\n");

    let mut findings = Vec::new();
    let mut first_doubt = None;
    for (line, number) in section.text.lines().zip(section.line..) {
        // An indented line belongs to the setting above it.
        if line.trim().is_empty() || line.starts_with(' ') {
            continue;
        }
        let (name, value) = line.split_once(':').unwrap_or((line, ""));

        if is_hiding_setting(line) {
            findings.push(report_exposed(number, line));
        } else if is_among(name, "background image src url") {
            let problem = format!("The setting `{name}` has no effect here. Change the slide itself");
            findings.push(AuthorFinding::of_loss(
                SlideContentProblem::Unshown,
                number,
                problem,
            ));
        } else if !deck.may_be_slidev || !has_form_of_settings || !is_layout_setting(name, value) {
            first_doubt.get_or_insert((number, line));
        }
    }

    if let Some((number, line)) = first_doubt {
        let problem = format!(
            "`{}` is read as a setting for Slidev, and is not shown. If it is text, put an empty line below the `---`",
            brief(line)
        );
        findings.push(AuthorFinding::of_loss(
            SlideContentProblem::Unshown,
            number,
            problem,
        ));
    }
    findings
}

/// True for `level: 2`, but not for `level: leader` or `term: 3`.
fn is_layout_setting(name: &str, value: &str) -> bool {
    if is_among(name, NUMERIC_SETTINGS) {
        return value.trim().parse::<f64>().is_ok();
    }
    is_among(name, SETTINGS_OF_SLIDES) || is_among(name, LAYOUT_SETTINGS)
}

/// Returns a remark if the text after a line with `Note:` is probably not all for the speaker.
pub(super) fn check_notes(section: &DeckSection<'_>, deck: &SlideDeck<'_>) -> Option<AuthorFinding> {
    let lines = section.text.lines().zip(section.line..);
    let mut lines = lines.filter(|(line, number)| !line.trim().is_empty() && !deck.note_divs.hides(*number));
    let first_line = lines.next()?.1;
    let last_line = lines.last().map_or(first_line, |(_, number)| number);

    // A speaker's text has no headings. Outside of reveal.js, it hardly has questions, tables or code either.
    let is_for_audience = |event: Event<'_>| match event {
        Event::Start(Tag::Heading { .. }) => true,
        Event::TaskListMarker(_) | Event::Start(Tag::Table(_) | Tag::Image { .. } | Tag::CodeBlock(_)) => {
            !deck.is_for_reveal
        }
        _ => false,
    };
    if !deck.shows_note_lines && !Parser::new_ext(&section.text, OPTIONS).any(is_for_audience) {
        return None;
    }

    let problem = format!(
        "This line begins speaker notes, so the audience sees nothing from here to line {last_line}. \
         To show the line, begin it with another word. To end the notes, write `---`"
    );
    Some(AuthorFinding::of_loss(
        SlideContentProblem::Unshown,
        section.line,
        problem,
    ))
}

/// Returns a remark for each line such as `[S1]: leader`, which Markdown takes for the address of a link.
pub(super) fn check_link_definitions(text: &str, definitions: &RefDefs<'_>) -> Vec<AuthorFinding> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
    let mut findings = Vec::new();

    for (label, definition) in definitions.iter() {
        // `[comment]: <> (text)` and `[//]: # (text)` are common ways to write a comment.
        let is_address = definition.dest.is_empty() || definition.dest.contains(['/', '.', '#', ':']);
        if !is_address {
            let line = 1 + line_ends.partition_point(|end| *end < definition.span.start);
            let problem = format!(
                "`[{}]:` defines a link, so this line is not shown. Write \\ before it",
                brief(label)
            );
            findings.push(AuthorFinding::of_loss(
                SlideContentProblem::Unshown,
                line,
                problem,
            ));
        }
    }
    findings
}
