//! Finds text that may be meant for the audience, but that is parsed as settings or speaker notes.
//!
//! Such text is ambiguous. Existing links count the slides as earlier releases parsed them, so the
//! text stays hidden, and the author gets a remark.

use pulldown_cmark::{Event, Parser, RefDefs, Tag};

use super::PARSER_OPTIONS;
use super::conditions::{DOUBT_REMARK, Visibility};
use super::deck::{DeckSection, SlideDeck};
use super::html::is_in_word_list;
use super::settings::{FrontMatter, SLIDEV_SLIDE_SETTINGS};
use crate::save::scalar::brief;
use crate::teaching::slides::AuthorFinding;

/// Settings of a single slide that must be numbers.
const NUMERIC_SETTINGS: &str = "clicks clicksStart level zoom";
/// Settings that only change a slide's look, in addition to [`SLIDEV_SLIDE_SETTINGS`].
const LAYOUT_SETTINGS: &str = "backgroundSize color colorSchema mdc name scale theme";
/// Settings by which Slidev puts content on a slide.
const CONTENT_SETTINGS: &str = "background image src url";
/// Almost every front matter has one of these settings.
const COMMON_SETTINGS: &str = "\
    author authors categories class date description format lang layout marp math options output size slug \
    style subtitle tags theme title type";
/// Settings from which Pandoc and Quarto make a title slide. `title` is left out, because raft-play
/// uses it as the lecture's title.
const TITLE_SLIDE_SETTINGS: &str = "abstract author date institute subtitle";

/// Returns remarks on front matter settings that have no effect here, and on front matter that
/// looks more like a slide.
pub(super) fn find_front_matter_remarks(front_matter: &FrontMatter<'_>) -> Vec<AuthorFinding> {
    const MAYBE_SLIDE_REMARK: &str = "The text between the first two `---` is read as settings, and is not shown. \
        If it is a slide, delete the first `---`";
    const LINE_BELOW_FIRST_RULE: usize = 2;

    let text = front_matter.text;
    let is_for_slides = front_matter.is_for_slides();
    let has_title_slide = is_for_slides && (text.contains("format:") || text.contains("output:"));

    let mut findings = Vec::new();
    let hiding_setting = front_matter.find_hiding_setting();
    if let Some(setting) = hiding_setting
        && setting.visibility == Visibility::InDoubt
    {
        findings.push(AuthorFinding::unshown_content(
            1 + setting.line_index,
            DOUBT_REMARK,
        ));
    }

    let mut has_known_setting = is_for_slides || hiding_setting.is_some();
    let mut first_prose_line = None;
    for (line, line_number) in text.lines().zip(1..) {
        // Skip fences, comments, and the continuation of a setting.
        if line.is_empty() || line.starts_with([' ', '\t', '#', '-', '.', ']', '}']) {
            continue;
        }
        let Some(name) = parse_setting_name(line) else {
            first_prose_line.get_or_insert(line_number);
            continue;
        };
        has_known_setting |= is_in_word_list(&name.to_ascii_lowercase(), COMMON_SETTINGS);

        let is_on_title_slide = has_title_slide && is_in_word_list(name, TITLE_SLIDE_SETTINGS);
        if name == "src" || is_on_title_slide {
            let problem = format!("The setting `{name}` is not shown. Put its content on a slide");
            findings.push(AuthorFinding::unshown_content(line_number, problem));
        }
    }

    let looks_like_slide = first_prose_line.is_some() || !has_known_setting;
    if !text.is_empty() && looks_like_slide {
        let line_number = first_prose_line.unwrap_or(LINE_BELOW_FIRST_RULE);
        findings.push(AuthorFinding::unshown_content(line_number, MAYBE_SLIDE_REMARK));
    }
    findings
}

/// Returns `title` for `title: Raft`, and `None` for prose such as `Step one: vote`.
fn parse_setting_name(line: &str) -> Option<&str> {
    let (name, _) = line.split_once(':')?;
    if name.trim_end().contains(' ') {
        return None;
    }
    Some(name)
}

/// Returns remarks on a section that is parsed as Slidev's settings: on settings that have no
/// effect here, and on the first line that may be text for the audience instead.
pub(super) fn find_slidev_settings_remarks(
    section: &DeckSection<'_>,
    deck: &SlideDeck<'_>,
) -> Vec<AuthorFinding> {
    // All settings of a hidden slide are meant to be unseen.
    if let Some(setting) = section.find_hiding_slidev_setting() {
        let remark = AuthorFinding::unshown_content(section.first_line + setting.line_index, DOUBT_REMARK);
        return match setting.visibility {
            Visibility::InDoubt => vec![remark],
            Visibility::Shown | Visibility::Hidden => Vec::new(),
        };
    }

    // Slidev's settings end directly at a second rule, without an empty line.
    let has_closing_rule = deck
        .sections
        .last()
        .is_some_and(|last| last.first_line != section.first_line);
    let is_plausible_slidev = deck.may_be_slidev && has_closing_rule && !section.text.ends_with("\n\n");

    let mut findings = Vec::new();
    let mut first_doubtful_line = None;
    for (line, line_number) in section.text.lines().zip(section.first_line..) {
        // An indented line belongs to the setting above it.
        if line.trim().is_empty() || line.starts_with([' ', '#']) {
            continue;
        }
        let (name, value) = line.split_once(':').unwrap_or((line, ""));

        if is_in_word_list(name, CONTENT_SETTINGS) {
            let problem = format!("The setting `{name}` has no effect here. Change the slide itself");
            findings.push(AuthorFinding::unshown_content(line_number, problem));
        } else if !is_plausible_slidev || !is_layout_setting(name, value) {
            first_doubtful_line.get_or_insert((line_number, line));
        }
    }

    if let Some((line_number, line)) = first_doubtful_line {
        let problem = format!(
            "`{}` is read as a setting for Slidev, and is not shown. If it is text, put an empty line below the `---`",
            brief(line)
        );
        findings.push(AuthorFinding::unshown_content(line_number, problem));
    }
    findings
}

/// True for a valid Slidev setting such as `level: 2`, but not for `level: leader` or `term: 3`.
fn is_layout_setting(name: &str, value: &str) -> bool {
    if is_in_word_list(name, NUMERIC_SETTINGS) {
        return value.trim().parse::<f64>().is_ok();
    }
    is_in_word_list(name, SLIDEV_SLIDE_SETTINGS) || is_in_word_list(name, LAYOUT_SETTINGS)
}

/// Returns a remark if the section after a `Note:` line is probably not all for the speaker.
pub(super) fn find_slide_content_in_notes(
    section: &DeckSection<'_>,
    deck: &SlideDeck<'_>,
) -> Option<AuthorFinding> {
    // Find the last line that the `Note:` hides. Lines in a `::: notes` div are hidden anyway.
    let numbered_lines = section.text.lines().zip(section.first_line..);
    let (_, last_line) = numbered_lines
        .filter(|(line, line_number)| !line.trim().is_empty() && !deck.note_divs.is_line_hidden(*line_number))
        .last()?;

    let is_suspicious = deck.tool_shows_note_lines || has_audience_content(&section.text, deck.is_for_reveal);
    if !is_suspicious {
        return None;
    }

    let problem = format!(
        "This line begins speaker notes, so the audience sees nothing from here to line {last_line}. \
         To show the line, begin it with another word. To end the notes, write `---`"
    );
    Some(AuthorFinding::unshown_content(section.first_line, problem))
}

/// True if speaker notes contain an element that is typical of slides.
fn has_audience_content(notes: &str, is_for_reveal: bool) -> bool {
    Parser::new_ext(notes, PARSER_OPTIONS).any(|event| match event {
        Event::Start(Tag::Heading { .. }) => true,
        // Outside of reveal.js, notes rarely have choices, tables, pictures or code.
        Event::TaskListMarker(_) | Event::Start(Tag::Table(_) | Tag::Image { .. } | Tag::CodeBlock(_)) => {
            !is_for_reveal
        }
        _ => false,
    })
}

/// Returns a remark for each line such as `[S1]: leader`, which Markdown hides as a link definition.
pub(super) fn find_accidental_link_definitions(text: &str, definitions: &RefDefs<'_>) -> Vec<AuthorFinding> {
    let line_ends: Vec<usize> = text.match_indices('\n').map(|(offset, _)| offset).collect();
    let mut findings = Vec::new();

    for (label, definition) in definitions.iter() {
        // Skip real URLs, and the common comment forms `[comment]: <> (text)` and `[//]: # (text)`.
        let is_intended = definition.dest.is_empty() || definition.dest.contains(['/', '.', '#', ':']);
        if is_intended {
            continue;
        }

        let line = 1 + line_ends.partition_point(|line_end| *line_end < definition.span.start);
        let problem = format!(
            "`[{}]:` defines a link, so this line is not shown. Write \\ before it",
            brief(label)
        );
        findings.push(AuthorFinding::unshown_content(line, problem));
    }
    findings
}
