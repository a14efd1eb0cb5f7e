//! The meaning of HTML in a lesson. No tag ever reaches a screen or a page: it gives a style, or nothing.

use std::collections::BTreeSet;

/// Tags that put their content on its own lines.
const BLOCKS: &str = "\
    address article aside blockquote br caption center dd details div dl dt figcaption figure footer \
    header hr main nav ol p pre section summary table tr ul";
/// Tags that change nothing that a slide can show.
const NEUTRAL: &str = "\
    a abbr big col colgroup font label link mark meta picture q small source span tbody tfoot thead \
    track u wbr";

/// Settings of Marp and presenterm, which they take from comments.
const SETTINGS: &str = "\
    alignment backgroundColor backgroundImage backgroundPosition backgroundRepeat backgroundSize class \
    color column column_layout font_size footer header headingDivider include incremental_lists lang \
    list_item_newlines math new_lines newlines paginate size snippet_output style theme transition \
    .element .slide";

/// An opening or a closing tag.
pub(super) struct HtmlTag<'a> {
    /// In lower case.
    pub(super) name: String,
    pub(super) is_closing: bool,
    attributes: &'a str,
}

/// The effect of a tag on a slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HtmlTagEffect {
    Bold,
    Italic,
    Code,
    Struck,
    Heading,
    Line,
    Item,
    Cell,
    /// This sign comes before raised or lowered text.
    Sign(&'static str),
    Picture,
    /// Its content is for the speaker.
    Notes,
    /// Its content is no text. True if the audience misses something.
    Hides(bool),
    /// It embeds something that a slide can't show.
    Embeds,
    None,
}

impl<'a> HtmlTag<'a> {
    /// Reads a tag that the parser of Markdown has found.
    pub(super) fn of(html: &'a str) -> Self {
        let inner = html.trim_start_matches('<').trim_end_matches('>');
        let rest = inner.trim_start_matches('/');
        let end = rest.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-');
        let (name, attributes) = rest.split_at(end.unwrap_or(rest.len()));
        Self {
            name: name.to_ascii_lowercase(),
            is_closing: inner.starts_with('/'),
            attributes,
        }
    }

    /// Returns `None` if it only looks like a tag, as in `Vec<T>`.
    pub(super) fn effect(&self) -> Option<HtmlTagEffect> {
        let is_notes = || {
            self.attribute("class")
                .is_some_and(|class| class.contains("notes"))
        };
        Some(match self.name.as_str() {
            "b" | "strong" => HtmlTagEffect::Bold,
            "i" | "em" | "cite" | "var" => HtmlTagEffect::Italic,
            "code" | "kbd" | "samp" | "tt" => HtmlTagEffect::Code,
            "s" | "del" | "strike" => HtmlTagEffect::Struck,
            "h1" | "h2" | "h3" | "h4" | "h5" | "h6" => HtmlTagEffect::Heading,
            "li" => HtmlTagEffect::Item,
            "td" | "th" => HtmlTagEffect::Cell,
            "sup" => HtmlTagEffect::Sign("^"),
            "sub" => HtmlTagEffect::Sign("_"),
            "img" => HtmlTagEffect::Picture,
            "aside" if is_notes() => HtmlTagEffect::Notes,
            "style" => HtmlTagEffect::Hides(false),
            "script" | "svg" => HtmlTagEffect::Hides(true),
            "audio" | "canvas" | "embed" | "iframe" | "object" | "video" => HtmlTagEffect::Embeds,
            name if is_among(name, BLOCKS) => HtmlTagEffect::Line,
            name if is_among(name, NEUTRAL) => HtmlTagEffect::None,
            _ => return None,
        })
    }

    /// Returns the value of an attribute.
    pub(super) fn attribute(&self, wanted: &str) -> Option<&'a str> {
        let mut rest = self.attributes;
        while let Some((names, after)) = rest.split_once('=') {
            let after = after.trim_start();
            let value;
            (value, rest) = match after.chars().next()? {
                quote @ ('"' | '\'') => after[1..].split_once(quote)?,
                _ => after.split_once(char::is_whitespace).unwrap_or((after, "")),
            };

            // Attributes without a value can come before it.
            if names.split_whitespace().last()?.eq_ignore_ascii_case(wanted) {
                return Some(value);
            }
        }
        None
    }
}

/// Returns the names of all tags that a text closes somewhere, in lower case.
pub(super) fn find_closed_tags(source: &str) -> BTreeSet<String> {
    let name = |rest: &str| Some(rest.split_once('>')?.0.trim().to_ascii_lowercase());
    source.split("</").skip(1).filter_map(name).collect()
}

pub(super) fn is_among(word: &str, words: &str) -> bool {
    words.split_whitespace().any(|own| own == word)
}

/// True if a comment is for a tool, and not for the speaker: a setting, or one word such as `pause`.
pub(super) fn is_setting(comment: &str) -> bool {
    match comment.split_once(':') {
        Some((name, _)) => is_among(name.trim().trim_start_matches('_'), SETTINGS),
        None => comment
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte == b'_'),
    }
}

/// Returns a remark if a line of settings gives the slides something that they don't show.
pub(super) fn lost_setting(line: &str) -> Option<String> {
    let (name, value) = line.split_once(':')?;
    let name = name.trim_start().trim_start_matches('_');
    let has_value = !value.trim().trim_matches(['"', '\'']).is_empty();
    let is_content = ["header", "footer", "include", "backgroundImage"].contains(&name);
    (is_content && has_value)
        .then(|| format!("The setting `{name}` is not shown. Put its content on a slide"))
}
