//! Interprets the HTML in a lecture. No tag ever reaches a screen or a page as markup.

use std::collections::BTreeSet;

/// Tags that put their content on separate lines.
const BLOCK_TAGS: &str = "\
    address article aside blockquote br caption center dd details div dl dt figcaption figure footer \
    header hr main nav ol p pre section summary table tr ul";
/// Tags that change nothing that a slide can show.
const IGNORED_TAGS: &str = "\
    a abbr big col colgroup font label link mark meta picture q small source span tbody tfoot thead \
    track u wbr";

/// The settings that Marp, presenterm and reveal.js take from comments.
const COMMENT_SETTINGS: &str = "\
    alignment backgroundColor backgroundImage backgroundPosition backgroundRepeat backgroundSize class \
    color column column_layout font_size footer header headingDivider include incremental_lists lang \
    list_item_newlines math new_lines newlines paginate size snippet_output style theme transition \
    .element .slide";

/// An opening or a closing tag.
pub(super) struct HtmlTag<'a> {
    /// In lower case.
    pub(super) name: String,
    pub(super) is_closing: bool,
    /// The unparsed text after the name.
    attributes: &'a str,
}

/// The effect of a tag on a slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HtmlTagEffect {
    Bold,
    Italic,
    Code,
    Strikethrough,
    Heading,
    LineBreak,
    ListItem,
    TableCell,
    /// Superscript or subscript text, which is shown after this prefix.
    Prefix(&'static str),
    Picture,
    /// The content is for the speaker.
    SpeakerNotes,
    /// The content is CSS. It is dropped, and the audience misses nothing.
    Stylesheet,
    /// The content is a script or a drawing. It is dropped, with a remark.
    UnsupportedContent,
    /// The tag embeds something that a slide can't show. It gets a remark, but its content stays.
    Embed,
    None,
}

impl<'a> HtmlTag<'a> {
    /// Parses a tag that the Markdown parser has found, such as `<img src="a.png">` or `</b>`.
    pub(super) fn parse(html: &'a str) -> Self {
        let inner = html.trim_start_matches('<').trim_end_matches('>');
        let name_and_attributes = inner.trim_start_matches('/');

        let name_len = name_and_attributes
            .find(|character: char| !character.is_ascii_alphanumeric() && character != '-')
            .unwrap_or(name_and_attributes.len());
        let (name, attributes) = name_and_attributes.split_at(name_len);

        Self {
            name: name.to_ascii_lowercase(),
            is_closing: inner.starts_with('/'),
            attributes,
        }
    }

    /// Returns the tag's effect on a slide, or `None` for an unknown name, such as `T` in `Vec<T>`.
    pub(super) fn effect_on_slide(&self) -> Option<HtmlTagEffect> {
        let has_notes_class = || {
            self.find_attribute("class")
                .is_some_and(|class| class.contains("notes"))
        };

        Some(match self.name.as_str() {
            "b" | "strong" => HtmlTagEffect::Bold,
            "i" | "em" | "cite" | "var" => HtmlTagEffect::Italic,
            "code" | "kbd" | "samp" | "tt" => HtmlTagEffect::Code,
            "s" | "del" | "strike" => HtmlTagEffect::Strikethrough,
            "h1" | "h2" | "h3" | "h4" | "h5" | "h6" => HtmlTagEffect::Heading,
            "li" => HtmlTagEffect::ListItem,
            "td" | "th" => HtmlTagEffect::TableCell,
            "sup" => HtmlTagEffect::Prefix("^"),
            "sub" => HtmlTagEffect::Prefix("_"),
            "img" => HtmlTagEffect::Picture,
            "aside" if has_notes_class() => HtmlTagEffect::SpeakerNotes,
            "style" => HtmlTagEffect::Stylesheet,
            "script" | "svg" => HtmlTagEffect::UnsupportedContent,
            "audio" | "canvas" | "embed" | "iframe" | "object" | "video" => HtmlTagEffect::Embed,
            name if is_in_word_list(name, BLOCK_TAGS) => HtmlTagEffect::LineBreak,
            name if is_in_word_list(name, IGNORED_TAGS) => HtmlTagEffect::None,
            _ => return None,
        })
    }

    /// Returns the unquoted value of an attribute, e.g. `a.png` for `src` in `<img src="a.png">`.
    pub(super) fn find_attribute(&self, wanted_name: &str) -> Option<&'a str> {
        let mut rest = self.attributes;
        while let Some((before_equals, after_equals)) = rest.split_once('=') {
            let (value, after_value) = split_attribute_value(after_equals.trim_start())?;

            // Attributes without a value can come before the name.
            let name = before_equals.split_whitespace().last()?;
            if name.eq_ignore_ascii_case(wanted_name) {
                return Some(value);
            }
            rest = after_value;
        }
        None
    }
}

/// Splits text such as `"a b" alt=c` into the unquoted value at its start, and the rest.
/// Returns `None` if the text is empty, or the quote is not closed.
fn split_attribute_value(text: &str) -> Option<(&str, &str)> {
    match text.chars().next()? {
        quote @ ('"' | '\'') => text[1..].split_once(quote),
        _ => Some(text.split_once(char::is_whitespace).unwrap_or((text, ""))),
    }
}

/// Returns the lower-case names of all closing tags in `source`, e.g. `div` for `</DIV>`.
pub(super) fn find_closed_tags(source: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for after_slash in source.split("</").skip(1) {
        if let Some((name, _)) = after_slash.split_once('>') {
            names.insert(name.trim().to_ascii_lowercase());
        }
    }
    names
}

/// True if `word` is one of the space-separated words of `word_list`.
pub(super) fn is_in_word_list(word: &str, word_list: &str) -> bool {
    word_list
        .split_whitespace()
        .any(|listed_word| listed_word == word)
}

/// True if a comment is for a presentation tool, and not for the speaker. It is then a setting such
/// as `_class: lead`, or a single word such as `pause`.
pub(super) fn is_tool_directive(comment: &str) -> bool {
    match comment.split_once(':') {
        Some((name, _)) => is_in_word_list(name.trim().trim_start_matches('_'), COMMENT_SETTINGS),
        None => comment
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte == b'_'),
    }
}

/// Returns the text of a remark if `line` is a setting such as `footer: Raft`, whose content the
/// slides don't show.
pub(super) fn describe_unshown_setting(line: &str) -> Option<String> {
    const CONTENT_SETTINGS: [&str; 4] = ["header", "footer", "include", "backgroundImage"];

    let (name, value) = line.split_once(':')?;
    let name = name.trim_start().trim_start_matches('_');
    let value = value.trim().trim_matches(['"', '\'']);
    if value.is_empty() || !CONTENT_SETTINGS.contains(&name) {
        return None;
    }
    Some(format!(
        "The setting `{name}` is not shown. Put its content on a slide"
    ))
}
