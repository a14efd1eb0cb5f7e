//! Finds the marks by which other tools hide, insert or lay out text, and which have no effect here.
//!
//! A mark is any such syntax, e.g. `hide: true`, `{.hidden}` or `!include`. Obeying the marks would
//! change the numbers of the slides, or need CSS and further files. So each gets a remark instead.

use std::collections::BTreeSet;

use pulldown_cmark::{CodeBlockKind, Event, Tag};

use super::attributes::PandocAttributes;
use super::divs::is_opening_fence;
use super::html::{HtmlTag, HtmlTagEffect, find_closed_tags, is_in_word_list};
use super::source::MarkdownSource;
use crate::save::scalar::brief;
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Classes that hide an element in at least one tool.
const HIDING_CLASSES: &str =
    "content-hidden content-visible d-none hidden hide invisible notes speaker-notes";
/// Settings, without spaces, that hide a slide in Slidev or remark.js.
const HIDING_SETTINGS: &str = "disabled:true exclude:true hidden:true hide:true";
/// Options, without spaces, that hide a block of code in Quarto or R Markdown.
const HIDING_OPTIONS: [&str; 4] = ["echo:false", "echo=f", "include:false", "include=f"];
/// Commands that hide text in Pandoc's slides for Beamer.
const HIDING_LATEX: [&str; 3] = ["\\note{", "\\iffalse", "\\begin{comment}"];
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
    findings.extend(find_marks_in_code_and_html(source));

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

/// Returns the remarks on the marks in code blocks, HTML tags and comments.
fn find_marks_in_code_and_html(source: &MarkdownSource<'_>) -> Vec<AuthorFinding> {
    let closed_tags = find_closed_tags(source.text);
    let mut findings = Vec::new();
    let mut is_in_code = false;

    for (event, range) in &source.events {
        let line = source.line_number_at(range.start);
        let event_source = &source.text[range.clone()];
        match event {
            Event::Start(Tag::CodeBlock(kind)) => {
                is_in_code = true;
                if let CodeBlockKind::Fenced(info) = kind
                    && let Some(option) = find_hiding_code_option(info, event_source)
                {
                    findings.push(exposed_content_remark(line, option));
                }
            }
            Event::End(_) => is_in_code = false,
            Event::Start(Tag::HtmlBlock) => findings.extend(find_marks_in_html(line, event_source)),
            Event::InlineHtml(_) => {
                findings.extend(find_marks_in_html(line, event_source));
                if let Some(remark) = find_text_misread_as_tag(line, event_source, &closed_tags) {
                    findings.push(remark);
                }
            }
            // The parser leaves a comment as text if it begins in a paragraph and has an empty line.
            Event::Text(_) if !is_in_code && is_comment_start(source.text, range.start) => {
                findings.push(visible_comment_remark(line));
            }
            _ => {}
        }
    }
    findings
}

/// True for a setting that hides a slide in another tool, such as `hide: true`.
pub(super) fn is_hiding_setting(line: &str) -> bool {
    let (setting, _comment) = line.split_once(" #").unwrap_or((line, ""));
    is_in_word_list(&to_lowercase_without_spaces(setting), HIDING_SETTINGS)
}

/// Creates the remark for a mark that should hide something, but has no effect here.
pub(super) fn exposed_content_remark(line: usize, mark: &str) -> AuthorFinding {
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

/// Creates the remark for a malformed HTML comment, which appears on the slide as text.
fn visible_comment_remark(line: usize) -> AuthorFinding {
    let problem = "The audience sees this comment. Begin it on a line of its own, and end it with `-->`";
    AuthorFinding::from_content_problem(SlideContentProblem::Exposed, line, problem)
}

/// True if `text` has an unescaped `<!--` at `offset`.
fn is_comment_start(text: &str, offset: usize) -> bool {
    text[offset..].starts_with("<!--") && !text[..offset].ends_with('\\')
}

/// Returns a remark on the first mark in a line of Markdown that would insert or hide something.
fn find_mark_in_prose_line(line_number: usize, line: &str) -> Option<AuthorFinding> {
    // Between backticks, a mark is only an example, so remove inline code.
    let line: String = line.split('`').step_by(2).collect();

    if INSERTION_PREFIXES.iter().any(|prefix| line.starts_with(prefix)) {
        return Some(missing_content_remark(line_number, &line));
    }

    // The deck drops the remarks on valid note divs. That leaves forms that aren't parsed as speaker
    // notes, such as `::: notes Say this :::`.
    let is_notes_fence = line.starts_with(":::") && line.trim_start_matches([':', ' ']).starts_with("notes");
    let has_latex_mark = HIDING_LATEX.iter().any(|command| line.contains(command));
    if is_notes_fence || is_hiding_setting(&line) || has_latex_mark {
        return Some(exposed_content_remark(line_number, &line));
    }

    find_mark_in_pandoc_attributes(line_number, &line)
}

/// Returns a remark on the first attributes in braces that would hide or insert something, as in
/// `## Answer {visibility="hidden"}` or `[42]{.hidden}`.
fn find_mark_in_pandoc_attributes(line_number: usize, line: &str) -> Option<AuthorFinding> {
    for after_brace in line.split('{').skip(1) {
        let Some((attributes, _)) = after_brace.split_once('}') else {
            continue;
        };

        let PandocAttributes {
            classes, settings, ..
        } = PandocAttributes::parse(attributes);
        let is_hidden_by_class = classes.iter().any(|class| is_in_word_list(class, HIDING_CLASSES));
        let is_hidden_by_value = settings.iter().any(|(name, value)| match *name {
            "style" => has_hiding_style(value),
            name => name.ends_with("visibility") && value.eq_ignore_ascii_case("hidden"),
        });

        if is_hidden_by_class || is_hidden_by_value {
            return Some(exposed_content_remark(line_number, &format!("{{{attributes}}}")));
        }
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

/// Returns the text that hides a fenced code block in Quarto or R Markdown. That is either its info
/// string, such as `{r echo=FALSE}`, or a line such as `#| echo: false`.
fn find_hiding_code_option<'a>(info: &'a str, block_source: &'a str) -> Option<&'a str> {
    let has_hiding_option = |text: &str| {
        let options = to_lowercase_without_spaces(text);
        HIDING_OPTIONS.iter().any(|option| options.contains(option))
    };

    if has_hiding_option(info) {
        return Some(info);
    }
    block_source
        .lines()
        .filter(|line| line.starts_with("#|") || line.starts_with("//|"))
        .find(|line| has_hiding_option(line))
}

/// Returns the remarks on each tag and comment in `html`, which begins in `first_line`.
fn find_marks_in_html(first_line: usize, html: &str) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    let mut line = first_line;
    let mut rest = html;

    while let Some(start) = rest.find('<') {
        // Skip the text before the tag or the comment.
        line += rest[..start].matches('\n').count();
        rest = &rest[start..];

        let is_comment = rest.starts_with("<!--");
        let terminator = if is_comment { "-->" } else { ">" };
        let Some(end) = rest.find(terminator) else {
            if is_comment {
                findings.push(visible_comment_remark(line));
            }
            break;
        };
        let (markup, following_html) = rest.split_at(end);

        let remark = if is_comment {
            // In `<!-->`, the terminator overlaps the opener, so `markup` is shorter than that.
            let comment = markup.strip_prefix("<!--").unwrap_or_default();
            find_mark_in_comment(line, comment.trim())
        } else {
            find_mark_in_tag(line, markup, following_html)
        };
        if let Some(remark) = remark {
            findings.push(remark);
        }

        line += markup.matches('\n').count();
        rest = following_html;
    }
    findings
}

/// Returns a remark if a comment would hide or insert something in reveal.js or Marp, as
/// `.slide: hidden` and `_class: hidden` do.
fn find_mark_in_comment(line: usize, comment: &str) -> Option<AuthorFinding> {
    let (name, value) = comment.split_once(':')?;
    match name {
        // The value has HTML attributes, so check them as those of a tag.
        ".slide" | ".element" => find_mark_in_tag(line, &format!("<div {value}"), ""),
        "class" | "_class" if has_hiding_class(value) => Some(exposed_content_remark(line, comment)),
        _ => None,
    }
}

/// Returns a remark if a tag would hide or insert something in a browser.
///
/// `markup` is the tag without its `>`, e.g. `<div hidden`. `following_html` starts at that `>`.
fn find_mark_in_tag(line: usize, markup: &str, following_html: &str) -> Option<AuthorFinding> {
    let tag = HtmlTag::parse(markup);
    if tag.is_closing || tag.effect_on_slide() == Some(HtmlTagEffect::SpeakerNotes) {
        return None;
    }

    if tag.name == "style" {
        let css = following_html.split("</").next().unwrap_or_default();
        let rule = css.split('}').find(|rule| is_hiding_css_rule(rule))?;
        return Some(exposed_content_remark(line, rule.trim_start_matches('>').trim()));
    }

    // A reader must click on a folded element to see its content, which is often an answer.
    let is_folded = tag.name == "details" && !markup.contains(" open");
    if is_folded || is_hidden_element(&tag, markup) {
        Some(exposed_content_remark(line, &format!("{markup}>")))
    } else if has_content_attribute(markup) {
        Some(missing_content_remark(line, &format!("{markup}>")))
    } else {
        None
    }
}

/// True if an attribute, a class or a style hides the element. `markup` is the source of `tag`.
fn is_hidden_element(tag: &HtmlTag<'_>, markup: &str) -> bool {
    let mut attribute_words = markup.split_whitespace().skip(1);
    let has_hidden_attribute = attribute_words.any(|word| word == "hidden" || word.starts_with("hidden="));
    let is_hidden_by_class = tag.find_attribute("class").is_some_and(has_hiding_class);
    let is_hidden_by_vue =
        tag.find_attribute("v-if") == Some("false") || tag.find_attribute("v-show") == Some("false");

    has_hidden_attribute || is_hidden_by_class || is_hidden_by_vue || has_hiding_style(markup)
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

/// True for a CSS rule that hides content, such as `.answer { display: none`.
fn is_hiding_css_rule(rule: &str) -> bool {
    // Themes often hide page numbers and footers, which needs no remark.
    const DECORATION_SELECTORS: [&str; 5] = [":after", ":before", "::", "footer", "header"];

    let selector = rule.split('{').next().unwrap_or_default();
    let is_decoration = DECORATION_SELECTORS
        .iter()
        .any(|decoration| selector.contains(decoration));
    has_hiding_style(rule) && !is_decoration
}

/// True if any of the space-separated `classes` hides an element in another tool.
fn has_hiding_class(classes: &str) -> bool {
    classes
        .split_whitespace()
        .any(|class| is_in_word_list(class, HIDING_CLASSES))
}

/// True for CSS that hides an element, and for `visibility="hidden"` of reveal.js and Quarto.
fn has_hiding_style(attributes: &str) -> bool {
    const HIDING_STYLES: [&str; 3] = ["display:none", "visibility:hidden", "visibility=hidden"];

    let normalized = to_lowercase_without_spaces(attributes).replace(['"', '\''], "");
    HIDING_STYLES.iter().any(|style| normalized.contains(style))
}

/// True if an attribute such as `background-image=` would put content on the slide.
fn has_content_attribute(attributes: &str) -> bool {
    CONTENT_ATTRIBUTES.iter().any(|name| attributes.contains(name))
}

fn to_lowercase_without_spaces(text: &str) -> String {
    text.to_ascii_lowercase().split_whitespace().collect()
}
