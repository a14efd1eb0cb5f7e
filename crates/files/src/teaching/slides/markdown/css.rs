//! Finds the CSS that hides something.
//!
//! An element's own `style` hides that element. Only a browser could tell which text a stylesheet
//! hides, so a lecture with such a stylesheet can't be shared or exported.

use std::collections::BTreeSet;
use std::path::{Component, Path};

use pulldown_cmark::{CodeBlockKind, Event, Tag};

use super::attributes::has_hiding_class;
use super::deck::SlideDeck;
use super::html::{HtmlTag, extract_comment_text, find_markup, is_in_word_list};
use super::yaml::parse_settings;
use crate::save::scalar::brief;
use crate::teaching::slides::picture::{ReadFileFn, parse_path_within_folder};
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// An element is off the slide if it is moved by this many pixels, or by as much of another unit.
const OFFSCREEN_DISTANCE: f64 = 999.0;
/// Text with a lower opacity can't be read.
const READABLE_OPACITY: f64 = 0.1;
/// The files that Slidev loads without a link.
const SLIDEV_STYLESHEETS: [&str; 3] = ["style.css", "styles.css", "styles/index.css"];
/// The files that can have CSS. Quarto and Pandoc also include HTML in a deck's header.
const STYLE_EXTENSIONS: &str = "css htm html less scss";

/// A declaration that hides something.
struct HidingRule {
    /// Empty in a `style` attribute.
    selector: String,
    /// The number of line breaks before the declaration.
    line_index: usize,
}

/// True for the CSS of an element that hides it, such as `display: none`.
pub(super) fn has_hiding_style(css: &str) -> bool {
    find_hiding_rule(css, false).is_some()
}

/// Returns a remark on each stylesheet that hides something, in the order of their lines. `read_file` loads the
/// stylesheets that the lecture links to.
pub(super) fn find_hiding_stylesheets(deck: &SlideDeck<'_>, read_file: ReadFileFn<'_>) -> Vec<AuthorFinding> {
    let front_matter = deck.front_matter;
    let source = &deck.body;

    // Each stylesheet and each link has the number of its first line.
    let mut stylesheets = Vec::new();
    let mut links = Vec::new();
    if deck.is_for_slidev {
        links.extend(SLIDEV_STYLESHEETS.map(|url| (1, url.to_owned())));
    }
    for setting in parse_settings(front_matter) {
        links.extend(
            setting
                .value
                .as_text()
                .map(|url| (1 + setting.line_index, url.to_owned())),
        );
    }

    for (event, range) in &source.events {
        if let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event
            && ["{css", "{scss", "{=html"]
                .iter()
                .any(|start| info.starts_with(start))
        {
            stylesheets.push((source.line_number_at(range.start), &source.text[range.clone()]));
        }
    }

    let lower_case_text = source.text.to_ascii_lowercase();
    let mut style_end = 0;
    for range in find_markup(source.text, &source.events) {
        let line = source.line_number_at(range.start);
        let markup = &source.text[range.clone()];
        let tag = HtmlTag::parse(markup);
        if extract_comment_text(markup).is_some_and(|comment| comment.contains("style:")) {
            stylesheets.push((line, markup));
        } else if tag.name == "link" {
            links.extend(tag.find_attribute("href").map(|url| (line, url.to_owned())));
        } else if tag.name == "style" && !tag.is_closing && range.start >= style_end {
            let rest = &lower_case_text[range.end..];
            style_end = range.end + rest.find("</style").unwrap_or(rest.len());
            stylesheets.push((
                source.line_number_at(range.end),
                &source.text[range.end..style_end],
            ));
        }
    }

    // Marp and Pandoc also take CSS from settings.
    let mut findings = Vec::new();
    if let Some(rule) = find_hiding_rule(front_matter, true) {
        findings.push(rule.to_remark(1 + rule.line_index, ""));
    }
    for (first_line, css) in stylesheets {
        links.extend(list_imports(css, Path::new("")).map(|url| (first_line, url)));
        if let Some(rule) = find_hiding_rule(css, true) {
            let place = format!(" in line {}", first_line + rule.line_index);
            findings.push(rule.to_remark(first_line, &place));
        }
    }

    let mut read_paths = BTreeSet::new();
    while let Some((line, url)) = links.pop() {
        if let Some(path) = parse_path_within_folder(&url)
            && let Some(extension) = path.extension().and_then(|extension| extension.to_str())
            && is_in_word_list(extension, STYLE_EXTENSIONS)
            && read_paths.insert(path.clone())
            && let Ok(bytes) = read_file(&path)
        {
            let css = String::from_utf8_lossy(&bytes);
            if let Some(rule) = find_hiding_rule(&css, true) {
                let place = format!(" in line {} of {}", 1 + rule.line_index, brief(&url));
                findings.push(rule.to_remark(line, &place));
            }
            let folder = path.parent().unwrap_or(Path::new(""));
            links.extend(list_imports(&css, folder).map(|url| (line, url)));
        }
    }
    findings.sort_by_key(|finding| finding.line);
    findings
}

/// Returns the files that a stylesheet in `folder` imports, such as `styles/a.css` for `@import url("a.css");`.
fn list_imports<'a>(css: &'a str, folder: &'a Path) -> impl Iterator<Item = String> + 'a {
    css.split("@import").skip(1).filter_map(move |rest| {
        let rest = rest.trim_start().trim_start_matches("url(");
        let url = rest
            .trim_start_matches(['"', '\''])
            .split(['"', '\'', ')', ';'])
            .next()?;

        // Only a path without `..` may be read.
        let mut path = folder.to_owned();
        for component in Path::new(url).components() {
            match component {
                Component::CurDir => {}
                Component::ParentDir if path.file_name().is_some() => _ = path.pop(),
                _ => path.push(component),
            }
        }
        path.into_os_string().into_string().ok()
    })
}

impl HidingRule {
    /// Returns the remark on a stylesheet that begins in `line`. `place` is e.g. ` in line 5`.
    fn to_remark(&self, line: usize, place: &str) -> AuthorFinding {
        let problem = format!(
            "This stylesheet hides `{}`{place}, but the audience sees that text here. \
             To share or export the lecture, delete the rule, and give its text the class `hidden`",
            brief(&self.selector)
        );
        AuthorFinding::from_content_problem(SlideContentProblem::Exposed, line, problem)
    }
}

/// Returns the first declaration that hides something. In a stylesheet, only those in a rule count.
fn find_hiding_rule(css: &str, is_stylesheet: bool) -> Option<HidingRule> {
    let css = blank_comments(css);

    // Each open rule has its selector, and whether that can select text.
    let mut open_rules: Vec<(&str, bool)> = Vec::new();
    let mut offset = 0;
    for piece in css.split_inclusive(['{', '}', ';']) {
        let text = piece.trim_end_matches(['{', '}', ';']).trim();
        if piece.ends_with('{') {
            open_rules.push((text, can_select_text(text)));
        } else {
            let (selector, has_text) = open_rules.last().copied().unwrap_or(("", !is_stylesheet));
            if has_text && is_hiding_declaration(&text.to_ascii_lowercase()) {
                let start = offset + piece.len() - piece.trim_start().len();
                return Some(HidingRule {
                    selector: selector.lines().last().unwrap_or_default().trim().to_owned(),
                    line_index: css[..start].matches('\n').count(),
                });
            }
            if piece.ends_with('}') {
                open_rules.pop();
            }
        }
        offset += piece.len();
    }
    None
}

/// Removes the comments from CSS, except for their line breaks.
fn blank_comments(mut css: &str) -> String {
    let mut output = String::new();
    while let Some((before, after_opener)) = css.split_once("/*")
        && let Some((comment, rest)) = after_opener.split_once("*/")
    {
        output += before;
        output.extend(comment.matches('\n'));
        css = rest;
    }
    output + css
}

/// False for the steps of an animation, and for decorations such as Marp's page number, `section::after`.
fn can_select_text(selectors: &str) -> bool {
    selectors.split(',').map(str::trim).any(|selector| {
        let endings = [":after", ":before", "::marker", "%"];
        !is_in_word_list(selector, "from to") && !endings.iter().any(|ending| selector.ends_with(ending))
    })
}

/// True if a declaration in lower case, such as `opacity: 0`, can hide text. For a property that
/// exists to hide, that includes each value that can't be evaluated, such as `var(--answers)`.
fn is_hiding_declaration(declaration: &str) -> bool {
    if let Some(classes) = declaration.strip_prefix("@apply") {
        return has_hiding_class(classes.split_whitespace());
    }
    let Some((property, value)) = declaration.split_once(':') else {
        return false;
    };
    let value = value.split('!').next().unwrap_or_default().trim();
    let number = parse_number(value);
    let is_keywords = value
        .chars()
        .all(|character| character.is_ascii_lowercase() || " -".contains(character));
    let is_default = is_in_word_list(value, "auto inherit initial revert unset visible");

    let compact_value: String = value.split_whitespace().collect();
    let has_any = |needles: &str| needles.split(' ').any(|needle| compact_value.contains(needle));
    match property.trim() {
        "display" => value.contains("none") || !is_keywords,
        "visibility" | "content-visibility" => !is_default,
        "opacity" => !is_default && number.is_none_or(|opacity| opacity < READABLE_OPACITY),
        "clip" | "clip-path" => !is_default && value != "none",
        "font" | "font-size" | "height" | "max-height" | "max-width" | "scale" | "width" | "zoom" => {
            number.is_some_and(|size| size <= 0.0)
        }
        "bottom" | "left" | "margin-left" | "margin-top" | "right" | "text-indent" | "top" => {
            number.is_some_and(|distance| distance.abs() >= OFFSCREEN_DISTANCE)
        }
        "color" => is_transparent(&compact_value),
        "filter" => has_any("blur( opacity(0)"),
        "transform" => has_any("scale(0) scale(0, scalex(0) scaley(0)"),
        _ => false,
    }
}

/// Returns the number at the start of a value, e.g. -2.5 for `-2.5em`.
fn parse_number(value: &str) -> Option<f64> {
    let mut pieces = value.split(|character: char| !character.is_ascii_digit() && !"+-.".contains(character));
    pieces.next()?.parse().ok()
}

/// True for a colour without spaces such as `transparent`, `#fff0` or `rgba(9,9,9,0)`.
fn is_transparent(colour: &str) -> bool {
    let alpha = match colour.strip_prefix('#') {
        Some(digits) if digits.len() == 4 || digits.len() == 8 => digits.get(digits.len() * 3 / 4..),
        Some(_) => None,
        None => colour
            .split_once('/')
            .map(|(_, alpha)| alpha)
            .or(colour.split(',').nth(3)),
    };
    let is_zero = |alpha: &str| alpha.chars().all(|character| "0.%)".contains(character));
    colour == "transparent" || alpha.is_some_and(is_zero)
}
