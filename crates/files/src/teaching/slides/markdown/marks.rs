//! Finds the marks by which other tools fold, insert or lay out text, and which have no effect here.
//!
//! A mark is any such syntax, e.g. `!include` or `<details>`. Obeying these marks would need a
//! browser or further files, so each gets a remark. `hidden` has the marks that we obey.

use std::collections::BTreeSet;

use super::divs::is_opening_fence;
use super::html::{HtmlTag, extract_comment_text, find_closed_tags, find_markup, is_in_word_list};
use super::settings::is_hiding_setting;
use super::source::MarkdownSource;
use crate::save::scalar::brief;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Beginnings of lines that insert another file or a video.
const INSERTION_PREFIXES: [&str; 6] = [
    "{{< include",
    "{{< embed",
    "{{< video",
    "<<< ",
    "FILE: ",
    "!include ",
];
/// Attributes by which reveal.js and Quarto put content on a slide.
const CONTENT_ATTRIBUTES: [&str; 4] = [
    "background-iframe=",
    "background-image=",
    "background-video=",
    "data-markdown=",
];
/// Tags that need a closing tag. Without one, they are probably text, as in `Option<U>` or
/// `a<b and c>d`.
const PAIRED_TAGS: &str = "a address b code header i label link main q s source span summary u var";

/// Returns a remark for each line with a mark that has no effect here, sorted by line.
pub(super) fn find_unsupported_marks(source: &MarkdownSource<'_>) -> Vec<AuthorFinding> {
    let mut findings: Vec<AuthorFinding> = source
        .prose_lines()
        .into_iter()
        .filter_map(|(line_number, line)| find_mark_in_prose_line(line_number, line))
        .collect();
    findings.extend(find_marks_in_html(source));

    // These come last, because any other remark on the same line matters more.
    for (line_number, line) in source.prose_lines() {
        if let Some(problem) = describe_pandoc_layout_mark(line) {
            findings.push(AuthorFinding::unshown_content(line_number, problem));
        }
    }

    // One remark is enough to make the author look at a line.
    findings.sort_by_key(|finding| finding.line);
    findings.dedup_by_key(|finding| finding.line);
    findings
}

/// Creates the remark for a mark that should hide something, but has no effect here.
fn exposed_content_remark(line: usize, mark: &str) -> AuthorFinding {
    let problem = format!(
        "`{}` hides nothing here, so the audience sees this. Delete it, or put it in <!-- a comment -->",
        brief(mark)
    );
    AuthorFinding::from_content_problem(SlideContentProblem::Exposed, line, problem)
}

/// Creates the remark for a mark that should insert something, but has no effect here.
fn missing_content_remark(line: usize, mark: &str) -> AuthorFinding {
    let problem = format!(
        "`{}` inserts nothing here. Put its content on the slide",
        brief(mark)
    );
    AuthorFinding::unshown_content(line, problem)
}

/// Returns a remark on the first mark in a line of Markdown that would insert or hide something.
fn find_mark_in_prose_line(line_number: usize, line: &str) -> Option<AuthorFinding> {
    // Between backticks, a mark is only an example, so remove inline code.
    let line: String = line.split('`').step_by(2).collect();

    if INSERTION_PREFIXES.iter().any(|prefix| line.starts_with(prefix)) {
        return Some(missing_content_remark(line_number, &line));
    }

    // The deck drops the remarks on hidden slides, which leaves settings in the wrong place.
    if is_hiding_setting(&line) {
        return Some(exposed_content_remark(line_number, &line));
    }

    find_mark_in_pandoc_attributes(line_number, &line)
}

/// Returns a remark on the first attributes in braces that would insert something.
fn find_mark_in_pandoc_attributes(line_number: usize, line: &str) -> Option<AuthorFinding> {
    for after_brace in line.split('{').skip(1) {
        let Some((attributes, _)) = after_brace.split_once('}') else {
            continue;
        };

        if has_content_attribute(attributes) {
            return Some(missing_content_remark(line_number, &format!("{{{attributes}}}")));
        }
    }
    None
}

/// Describes the div, the pause or the attributes in a line, which the slide shows as text.
fn describe_pandoc_layout_mark(line: &str) -> Option<String> {
    if line == ". . ." {
        return Some("`. . .` makes no pause here, and is shown as text. Delete it".to_owned());
    }
    if is_opening_fence(line) {
        return Some(format!(
            "`{}` has no effect here, and is shown as text. Delete it and its closing `:::`",
            brief(line)
        ));
    }

    let attributes = find_pandoc_attributes(line)?;
    Some(format!(
        "`{{{}}}` has no effect here, and is shown as text. Delete it",
        brief(&attributes)
    ))
}

/// Returns the first attributes in a line, without their braces: `.smaller` for `## Logs {.smaller}`,
/// or `width=50%` for `![](a.png){width=50%}`. A set such as `{S1, S2}` is ordinary text.
fn find_pandoc_attributes(line: &str) -> Option<String> {
    if line.starts_with("<!--") {
        return None;
    }
    // Between backticks, a mark is only an example, so remove inline code.
    let line: String = line.split('`').step_by(2).collect();

    let link_start = line.find("](");

    for (offset, _) in line.match_indices('{') {
        // Stop at the next brace of either kind, so that no character is read twice.
        let text_before = &line[..offset];
        let after_brace = &line[offset + 1..];
        let (attributes, rest) = after_brace.split_at(after_brace.find(['{', '}'])?);
        let Some(text_after) = rest.strip_prefix('}') else {
            continue;
        };

        let first_word = attributes.split_whitespace().next().unwrap_or_default();
        let is_class_or_id = first_word
            .strip_prefix(['.', '#'])
            .is_some_and(|name| name.starts_with(char::is_alphabetic));

        // `{x=1}` can also be the state of a server, so its place decides.
        let ends_heading = line.starts_with('#') && text_before.ends_with(' ') && text_after.is_empty();
        let has_link_before = link_start.is_some_and(|start| start < offset);
        let follows_link = text_before.ends_with(']') || (text_before.ends_with(')') && has_link_before);
        let is_setting = (first_word.contains('=') || first_word == "-") && (ends_heading || follows_link);

        if is_class_or_id || is_setting {
            return Some(attributes.to_owned());
        }
    }
    None
}

/// Returns the remarks on the tags and comments.
fn find_marks_in_html(source: &MarkdownSource<'_>) -> Vec<AuthorFinding> {
    let closed_tags = find_closed_tags(source.text);
    let mut findings = Vec::new();
    for range in find_markup(source.text, &source.events) {
        let line = source.line_number_at(range.start);
        let markup = &source.text[range.clone()];
        if let Some(comment) = extract_comment_text(markup) {
            findings.extend(find_mark_in_comment(line, comment));
        } else {
            findings.extend(find_mark_in_tag(line, markup));
            findings.extend(find_text_misread_as_tag(line, markup, &closed_tags));
        }
    }
    findings
}

/// Returns a remark if a comment would insert something in reveal.js.
fn find_mark_in_comment(line: usize, comment: &str) -> Option<AuthorFinding> {
    let is_for_reveal = comment.starts_with(".slide") || comment.starts_with(".element");
    (is_for_reveal && has_content_attribute(comment)).then(|| missing_content_remark(line, comment))
}

/// Returns a remark if the tag in `markup` would fold or insert something in a browser.
fn find_mark_in_tag(line: usize, markup: &str) -> Option<AuthorFinding> {
    let tag = HtmlTag::parse(markup);
    if tag.is_closing {
        return None;
    }

    // A reader must click on a folded element to see its content, which is often an answer.
    if tag.name == "details" && tag.find_attribute("open").is_none() {
        Some(exposed_content_remark(line, markup))
    } else if has_content_attribute(markup) {
        Some(missing_content_remark(line, markup))
    } else {
        None
    }
}

/// Returns a remark if `markup` is parsed as a tag, but is probably text, as `<U>` in `Option<U>`.
fn find_text_misread_as_tag(
    line: usize,
    markup: &str,
    closed_tags: &BTreeSet<String>,
) -> Option<AuthorFinding> {
    let tag = HtmlTag::parse(markup);
    let lacks_closing_tag = is_in_word_list(&tag.name, PAIRED_TAGS) && !closed_tags.contains(&tag.name);
    // An attribute value or a slash shows that the author means HTML.
    let is_clearly_html = markup.contains(['=', '/']);
    if !lacks_closing_tag || is_clearly_html {
        return None;
    }

    let problem = format!(
        "`{}` is read as HTML, and is not shown. Put it between backticks, or close it",
        brief(markup)
    );
    Some(AuthorFinding::unshown_content(line, problem))
}

/// True if an attribute such as `background-image=` would put content on the slide.
fn has_content_attribute(attributes: &str) -> bool {
    CONTENT_ATTRIBUTES.iter().any(|name| attributes.contains(name))
}
