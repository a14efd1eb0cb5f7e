//! Interprets the HTML in a lecture. No tag ever reaches a screen or a page as markup.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use html5gum::{Token, Tokenizer};
use pulldown_cmark::{Event, Parser, Tag};

use super::MarkdownEvent;
use super::attributes::{has_hiding_class, has_hiding_style};

/// Takes the place of a line break within HTML. Markdown reads it as a space.
pub(super) const HTML_BREAK: char = '\u{c}';
/// Put before a block of HTML, so that the Markdown parser takes that block for a paragraph.
pub(super) const PARAGRAPH_PREFIX: &str = "x ";

/// Tags that put their content on separate lines.
const BLOCK_TAGS: &str = "\
    address article aside blockquote br caption center dd details div dl dt figcaption figure footer \
    header hr main nav ol p pre section summary table tr ul";
/// Tags that change nothing that a slide can show.
const IGNORED_TAGS: &str = "\
    a abbr big col colgroup font label link mark meta picture q small source span tbody tfoot thead \
    track u wbr";
/// Tags that have no closing tag.
const VOID_TAGS: &str = "br col embed hr img input link meta source track wbr";

/// The settings that Marp, presenterm and reveal.js take from comments.
const COMMENT_SETTINGS: &str = "\
    alignment backgroundColor backgroundImage backgroundPosition backgroundRepeat backgroundSize class \
    color column column_layout font_size footer header headingDivider include incremental_lists lang \
    list_item_newlines math new_lines newlines paginate size snippet_output style theme transition \
    .element .slide";

/// An opening or a closing tag.
#[derive(Default)]
pub(super) struct HtmlTag {
    /// In lower case.
    pub(super) name: String,
    pub(super) is_closing: bool,
    /// True for a tag that is a whole element, such as `<img>` or `<div/>`.
    pub(super) is_empty_element: bool,
    attributes: BTreeMap<String, String>,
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

impl HtmlTag {
    /// Parses a tag that the Markdown parser has found, such as `<img src="a.png">` or `</b>`.
    /// Other markup, such as `<!DOCTYPE html>`, gets an empty name.
    pub(super) fn parse(html: &str) -> Self {
        let to_string = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();

        let mut tag = Self::default();
        for Ok(token) in Tokenizer::new(html) {
            match token {
                Token::StartTag(start) => {
                    tag.name = to_string(&start.name);
                    tag.is_empty_element = start.self_closing || is_in_word_list(&tag.name, VOID_TAGS);
                    for (name, value) in &start.attributes {
                        tag.attributes.insert(to_string(name), to_string(value));
                    }
                }
                Token::EndTag(end) => {
                    tag.name = to_string(&end.name);
                    tag.is_closing = true;
                }
                _ => {}
            }
        }
        tag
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

    /// Returns the value of an attribute, e.g. `a.png` for `src` in `<img src="a.png">`.
    pub(super) fn find_attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str)
    }

    /// True if the tag is mere text, as in `Vec<T>` or "the `<script>` tag" without its backticks.
    /// `closed_tags` has the names of all closing tags in the section.
    pub(super) fn is_text(&self, closed_tags: &BTreeSet<String>) -> bool {
        let needs_closing_tag = matches!(
            self.effect_on_slide(),
            None | Some(HtmlTagEffect::Stylesheet | HtmlTagEffect::UnsupportedContent)
        );
        needs_closing_tag && !closed_tags.contains(&self.name)
    }

    /// True if an attribute, a class or a style hides the element in a browser, reveal.js or Slidev.
    pub(super) fn is_hidden(&self) -> bool {
        self.attributes.iter().any(|(name, value)| match name.as_str() {
            "hidden" => true,
            "class" => has_hiding_class(value.split_whitespace()),
            "style" => has_hiding_style(value),
            "visibility" | "data-visibility" => value.eq_ignore_ascii_case("hidden"),
            "v-if" | "v-show" => value == "false" || value == "$nav.isPresenter",
            "context" => self.name == "renderwhen" && value == "presenter",
            _ => false,
        })
    }

    /// Returns the tag with no attribute except one that hides its element, e.g. `<div hidden>`.
    pub(super) fn to_plainest_html(&self) -> String {
        let opening = if self.is_closing { "</" } else { "<" };
        let attribute = match self.effect_on_slide() {
            Some(HtmlTagEffect::SpeakerNotes) => " class=\"notes\"",
            _ if self.is_hidden() => " hidden",
            _ => "",
        };
        let closing = if self.is_empty_element { "/>" } else { ">" };
        [opening, &self.name, attribute, closing].concat()
    }

    /// Returns the text of the remark that a slide can't show this element.
    pub(super) fn describe_as_unshown(&self) -> String {
        format!("`<{}>` is not shown. Use text or a picture", self.name)
    }
}

/// Returns the byte range of each tag and comment in `text`, whose events are `events`.
pub(super) fn find_markup(text: &str, events: &[MarkdownEvent<'_>]) -> Vec<Range<usize>> {
    let mut markup = Vec::new();
    for (event, range) in events {
        match event {
            Event::InlineHtml(_) => markup.push(range.clone()),
            Event::Start(Tag::HtmlBlock) => {
                let paragraph = wrap_html_in_paragraph(&text[range.clone()], false);
                let to_offset = |index: usize| range.start + index - PARAGRAPH_PREFIX.len();
                for (event, inner) in Parser::new(&paragraph).into_offset_iter() {
                    if matches!(event, Event::InlineHtml(_)) {
                        markup.push(to_offset(inner.start)..to_offset(inner.end));
                    }
                }
            }
            _ => {}
        }
    }
    markup
}

/// Rewrites an HTML block as a Markdown paragraph of one line, because the Markdown parser finds tags
/// and entities only there. In code, it escapes Markdown syntax. Otherwise, all bytes keep their distances.
pub(super) fn wrap_html_in_paragraph(html: &str, is_code: bool) -> String {
    const MARKDOWN_SYNTAX: &str = "*_`[]\\";

    let mut paragraph = PARAGRAPH_PREFIX.to_owned();
    for character in html.trim_end().chars() {
        match character {
            '\r' => paragraph.push(' '),
            '\n' => paragraph.push(HTML_BREAK),
            _ if is_code && MARKDOWN_SYNTAX.contains(character) => paragraph.extend(['\\', character]),
            _ => paragraph.push(character),
        }
    }
    paragraph
}

/// Returns the trimmed text of an HTML comment, or `None` for other markup.
pub(super) fn extract_comment_text(html: &str) -> Option<&str> {
    let after_opener = html.strip_prefix("<!--")?;
    Some(after_opener.trim_end_matches('>').trim_end_matches('-').trim())
}

/// True for the text of a comment by which reveal.js, Marp or presenterm hide the whole slide.
pub(super) fn is_slide_hiding_comment(comment: &str) -> bool {
    if let Some(attributes) = comment.strip_prefix(".slide:") {
        return HtmlTag::parse(&format!("<div {attributes}>")).is_hidden();
    }
    let mut classes = comment
        .lines()
        .filter_map(|line| line.trim().strip_prefix("_class:"));
    comment == "skip_slide"
        || classes.any(|classes| has_hiding_class(classes.split([' ', ',', '[', ']', '"', '\''])))
}

/// True if `html` has a comment that gives attributes to a slide or an element in reveal.js.
pub(super) fn has_reveal_attributes(html: &str) -> bool {
    html.contains("<!-- .slide:") || html.contains("<!-- .element:")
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
