//! Interprets the HTML in a lecture. No tag ever reaches a screen or a page as markup.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use html5gum::{Token, Tokenizer};
use pulldown_cmark::{Event, Parser, Tag, TagEnd};

use super::MarkdownEvent;
use super::attributes::ElementAttributes;
use super::conditions::{DeckConditions, Visibility};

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
/// Tags whose content a browser never shows.
const UNRENDERED_TAGS: &str = "datalist head noembed noframes noscript rp title";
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
    /// True for a tag that is a whole element, such as `<img>` or `<Toc/>`.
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
                    tag.is_empty_element = is_in_word_list(&tag.name, VOID_TAGS)
                        || (start.self_closing && !tag.is_html_container());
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

    /// Parses the attributes in a comment for reveal.js, such as `.element: hidden`, if the comment
    /// begins with `target`. The colon is optional.
    pub(super) fn from_reveal_comment(comment: &str, target: &str) -> Option<Self> {
        let attributes = comment.strip_prefix(target)?.trim_start().trim_start_matches(':');
        Some(Self::parse(&format!("<div {attributes}>")))
    }

    /// True for a tag of HTML around text. A browser ignores the `/` of `<div/>`, so its content follows.
    fn is_html_container(&self) -> bool {
        match self.effect_on_slide() {
            Some(HtmlTagEffect::Stylesheet | HtmlTagEffect::UnsupportedContent) => false,
            Some(_) => true,
            None => self.name == "template",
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
        let is_meant_to_hide =
            self.name == "template" || self.evaluate_attributes(&DeckConditions::default()).hides();
        needs_closing_tag && !closed_tags.contains(&self.name) && !is_meant_to_hide
    }

    /// Tells whether the element is hidden in a browser, or in one of the tools.
    pub(super) fn evaluate(&self, conditions: &DeckConditions) -> Visibility {
        let is_hidden_by_name = match self.name.as_str() {
            // Vue shows a template that fills a slot, or has a condition.
            "template" => {
                let mut names = self.attributes.keys();
                Some(!names.any(|name| name.starts_with('#') || name.starts_with("v-")))
            }
            "dialog" => Some(self.find_attribute("open").is_none()),
            "renderwhen" => match self.find_attribute("context") {
                Some("main" | "slide" | "visible") => Some(false),
                Some("presenter") => Some(true),
                _ => None,
            },
            name => Some(is_in_word_list(name, UNRENDERED_TAGS)),
        };
        Visibility::hidden_if(is_hidden_by_name).max(self.evaluate_attributes(conditions))
    }

    fn evaluate_attributes(&self, conditions: &DeckConditions) -> Visibility {
        let mut attributes = ElementAttributes::default();
        for (name, value) in &self.attributes {
            // Slidev shows `<v-click hide>` until the next click.
            if name != "hide" || !self.name.starts_with("v-") {
                attributes.add_setting(name, value);
            }
        }
        attributes.evaluate(conditions)
    }

    /// True if the tag has Vue's `v-else`, and no other condition.
    pub(super) fn is_plain_else(&self) -> bool {
        let mut conditions = self
            .attributes
            .keys()
            .filter(|name| name.starts_with(':') || is_in_word_list(name, "v-else v-show"));
        conditions.next().is_some_and(|name| name == "v-else") && conditions.next().is_none()
    }

    /// Returns the tag with no attribute except one that hides its element, e.g. `<div hidden>`.
    pub(super) fn to_plainest_html(&self) -> String {
        let opening = if self.is_closing { "</" } else { "<" };
        let attribute = match self.effect_on_slide() {
            Some(HtmlTagEffect::SpeakerNotes) => " class=\"notes\"",
            _ if !self.is_closing && self.evaluate(&DeckConditions::default()).hides() => " hidden",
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
    let closed_tags = find_closed_tags(text);
    let mut markup = Vec::new();
    let mut add_inline_event = |event: &Event<'_>, range: Range<usize>| match event {
        Event::InlineHtml(_) => markup.push(range),
        Event::Text(_) => {
            for (index, _) in text[range.clone()].match_indices('<') {
                markup.extend(find_vue_tag(text, range.start + index, &closed_tags));
            }
        }
        _ => {}
    };

    let mut is_in_code = false;
    for (event, range) in events {
        match event {
            Event::Start(Tag::CodeBlock(_)) => is_in_code = true,
            Event::End(TagEnd::CodeBlock) => is_in_code = false,
            Event::Start(Tag::HtmlBlock) => {
                let paragraph = wrap_html_in_paragraph(&text[range.clone()], false);
                let to_offset = |index: usize| range.start + index.saturating_sub(PARAGRAPH_PREFIX.len());
                for (event, inner) in Parser::new(&paragraph).into_offset_iter() {
                    add_inline_event(&event, to_offset(inner.start)..to_offset(inner.end));
                }
            }
            _ if !is_in_code => add_inline_event(event, range.clone()),
            _ => {}
        }
    }
    markup
}

/// Returns the range of a tag at `start` with an attribute such as `@click` or `#right`. Slidev accepts
/// these, but the Markdown parser takes the tag for text.
fn find_vue_tag(text: &str, start: usize, closed_tags: &BTreeSet<String>) -> Option<Range<usize>> {
    let content = text[start + 1..].split('<').next()?;
    let mut is_quoted = false;
    let len = content.find(|character| {
        is_quoted ^= character == '"';
        character == '>' && !is_quoted
    })?;

    let mut words = content[..len].split_whitespace();
    let is_tag = content.starts_with(char::is_alphabetic)
        && closed_tags.contains(&words.next()?.to_ascii_lowercase())
        && words.any(|word| word.starts_with(['@', '#']));
    is_tag.then_some(start..start + len + 2)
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
