//! Finds the marks by which other tools hide or insert text, and which have no effect here.
//!
//! Obeying them would change the numbers of the slides, or need CSS and further files. So each gets a remark.

use std::collections::BTreeSet;

use pulldown_cmark::{CodeBlockKind, Event, Tag};

use super::html::{self, is_among};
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
const INSERTIONS: [&str; 6] = [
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
/// Tags that need an end. Without one, they are probably text, as in `Option<U>` or `a<b and c>d`.
const PAIRED_TAGS: &str = "a address b code header i label link main q s source span summary u var";

/// Returns a remark for each line with such a mark.
pub(super) fn check_marks(source: &MarkdownSource<'_>) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    for (number, line) in source.prose_lines() {
        findings.extend(check_line(number, line));
    }

    let closed_tags = html::find_closed_tags(source.text);
    let mut is_in_code = false;
    for (event, range) in &source.events {
        let (line, text) = (source.line_at(range.start), &source.text[range.clone()]);
        match event {
            Event::Start(Tag::CodeBlock(kind)) => {
                is_in_code = true;
                if let CodeBlockKind::Fenced(info) = kind {
                    findings.extend(check_code(line, info, text));
                }
            }
            Event::End(_) => is_in_code = false,
            Event::Start(Tag::HtmlBlock) => findings.extend(check_html(line, text)),
            Event::InlineHtml(_) => {
                findings.extend(check_html(line, text));
                findings.extend(check_unclosed_tag(line, text, &closed_tags));
            }
            // The parser leaves a comment as text if it begins in a paragraph and has an empty line.
            Event::Text(_) if !is_in_code && begins_comment(source.text, range.start) => {
                findings.push(report_open_comment(line));
            }
            _ => {}
        }
    }

    // One remark is enough to make the author look at a line.
    findings.sort_by_key(|finding| finding.line);
    findings.dedup_by_key(|finding| finding.line);
    findings
}

/// True for a line such as `hide: true`.
pub(super) fn is_hiding_setting(line: &str) -> bool {
    let (setting, _comment) = line.split_once(" #").unwrap_or((line, ""));
    is_among(&remove_spaces(setting), HIDING_SETTINGS)
}

/// Returns the remark for a mark that should hide something.
pub(super) fn report_exposed(line: usize, mark: &str) -> AuthorFinding {
    let problem = format!(
        "`{}` hides nothing here, so the audience sees this. Delete it, or put it in <!-- a comment -->",
        brief(mark)
    );
    AuthorFinding::of_loss(SlideContentProblem::Exposed, line, problem)
}

fn report_missing(line: usize, mark: &str) -> AuthorFinding {
    let problem = format!(
        "`{}` inserts nothing here. Put its content on the slide",
        brief(mark)
    );
    AuthorFinding::of_loss(SlideContentProblem::Unshown, line, problem)
}

fn report_open_comment(line: usize) -> AuthorFinding {
    let problem = "The audience sees this comment. Begin it on a line of its own, and end it with `-->`";
    AuthorFinding::of_loss(SlideContentProblem::Exposed, line, problem)
}

fn begins_comment(text: &str, offset: usize) -> bool {
    text[offset..].starts_with("<!--") && !text[..offset].ends_with('\\')
}

fn check_line(number: usize, line: &str) -> Option<AuthorFinding> {
    // Between backticks, a mark is only an example.
    let line: String = line.split('`').step_by(2).collect();
    if INSERTIONS.iter().any(|start| line.starts_with(start)) {
        return Some(report_missing(number, &line));
    }

    // A div that gets here has a form that is not read as speaker notes, such as `::: notes Say this :::`.
    let is_notes_fence = line.starts_with(":::") && line.trim_start_matches([':', ' ']).starts_with("notes");
    let has_latex_mark = HIDING_LATEX.iter().any(|command| line.contains(command));
    if is_notes_fence || is_hiding_setting(&line) || has_latex_mark {
        return Some(report_exposed(number, &line));
    }

    // Pandoc's attributes: `## Answer {visibility="hidden"}`, `[42]{.hidden}`.
    for rest in line.split('{').skip(1) {
        let Some((attributes, _)) = rest.split_once('}') else {
            continue;
        };
        let mut classes = attributes
            .split_whitespace()
            .filter_map(|word| word.strip_prefix('.'));
        // A rule of CSS has braces too, but no `=`.
        let is_hidden_by_value = attributes.contains('=') && has_hiding_style(attributes);
        if is_hidden_by_value || classes.any(|class| is_among(class, HIDING_CLASSES)) {
            return Some(report_exposed(number, &format!("{{{attributes}}}")));
        }
        if has_content_attribute(attributes) {
            return Some(report_missing(number, &format!("{{{attributes}}}")));
        }
    }
    None
}

/// Checks a fenced block, whose `source` includes its fences.
fn check_code(line: usize, info: &str, source: &str) -> Option<AuthorFinding> {
    let cell_options = source
        .lines()
        .filter(|line| line.starts_with("#|") || line.starts_with("//|"));
    let hides_code = |options: &&str| {
        let options = remove_spaces(options);
        HIDING_OPTIONS.iter().any(|option| options.contains(option))
    };
    let option = [info].into_iter().chain(cell_options).find(hides_code)?;
    Some(report_exposed(line, option))
}

/// Checks each tag and comment in some HTML that begins in `first_line`.
fn check_html(first_line: usize, html: &str) -> Vec<AuthorFinding> {
    let mut findings = Vec::new();
    let mut line = first_line;
    let mut rest = html;

    while let Some(start) = rest.find('<') {
        line += rest[..start].matches('\n').count();
        rest = &rest[start..];

        let is_comment = rest.starts_with("<!--");
        let Some(end) = rest.find(if is_comment { "-->" } else { ">" }) else {
            findings.extend(is_comment.then(|| report_open_comment(line)));
            break;
        };
        let (markup, after) = rest.split_at(end);
        findings.extend(if is_comment {
            check_comment(line, markup.get("<!--".len()..).unwrap_or_default().trim())
        } else {
            check_tag(line, markup, after)
        });

        line += markup.matches('\n').count();
        rest = after;
    }
    findings
}

/// Checks the comments that give attributes to a slide or an element, in reveal.js and Marp.
fn check_comment(line: usize, comment: &str) -> Option<AuthorFinding> {
    let (name, value) = comment.split_once(':')?;
    match name {
        ".slide" | ".element" => check_tag(line, &format!("<div {value}"), ""),
        "class" | "_class" if has_hiding_class(value) => Some(report_exposed(line, comment)),
        _ => None,
    }
}

/// Checks a tag without its `>`. `after` is the HTML that follows it.
fn check_tag(line: usize, markup: &str, after: &str) -> Option<AuthorFinding> {
    let tag = html::HtmlTag::of(markup);
    if tag.is_closing || tag.effect() == Some(html::HtmlTagEffect::Notes) {
        return None;
    }

    if tag.name == "style" {
        let css = after.split("</").next().unwrap_or_default();
        let rule = css.split('}').find(|rule| hides_text_by_css(rule))?;
        return Some(report_exposed(line, rule.trim_start_matches('>').trim()));
    }

    let mut words = markup.split_whitespace().skip(1);
    let is_hidden = words.any(|word| word == "hidden" || word.starts_with("hidden="))
        || tag.attribute("class").is_some_and(has_hiding_class)
        || ["v-if", "v-show"]
            .iter()
            .any(|name| tag.attribute(name) == Some("false"))
        || has_hiding_style(markup);
    // A reader must click on such an element to see its content, which is often an answer.
    let is_folded = tag.name == "details" && !markup.contains(" open");

    if is_hidden || is_folded {
        Some(report_exposed(line, &format!("{markup}>")))
    } else if has_content_attribute(markup) {
        Some(report_missing(line, &format!("{markup}>")))
    } else {
        None
    }
}

fn check_unclosed_tag(line: usize, markup: &str, closed_tags: &BTreeSet<String>) -> Option<AuthorFinding> {
    let tag = html::HtmlTag::of(markup);
    if !is_among(&tag.name, PAIRED_TAGS) || closed_tags.contains(&tag.name) || markup.contains(['=', '/']) {
        return None;
    }

    let problem = format!(
        "`{}` is read as HTML, and is not shown. Put it between backticks, or close it",
        brief(markup)
    );
    Some(AuthorFinding::of_loss(
        SlideContentProblem::Unshown,
        line,
        problem,
    ))
}

/// True for a rule such as `.answer { display: none`. Themes often hide page numbers and footers, too.
fn hides_text_by_css(rule: &str) -> bool {
    let selector = rule.split('{').next().unwrap_or_default();
    let is_decoration = [":after", ":before", "::", "footer", "header"]
        .iter()
        .any(|part| selector.contains(part));
    has_hiding_style(rule) && !is_decoration
}

fn has_hiding_class(classes: &str) -> bool {
    classes
        .split_whitespace()
        .any(|class| is_among(class, HIDING_CLASSES))
}

/// True for CSS that hides an element, and for the attribute `visibility` of reveal.js and Quarto.
fn has_hiding_style(attributes: &str) -> bool {
    let attributes = remove_spaces(attributes).replace(['"', '\''], "");
    let styles = ["display:none", "visibility:hidden", "visibility=hidden"];
    styles.iter().any(|style| attributes.contains(style))
}

fn has_content_attribute(attributes: &str) -> bool {
    CONTENT_ATTRIBUTES.iter().any(|name| attributes.contains(name))
}

/// Returns a text in lower case and without white space.
fn remove_spaces(text: &str) -> String {
    text.to_ascii_lowercase().split_whitespace().collect()
}
