//! Collects inline text, with its styles and its pictures, from the events of the Markdown parser.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use pulldown_cmark::{Event, Tag, TagEnd};

use super::deck::SlideDeck;
use super::divs::{NoteDivLineRole, SpeakerNoteDivs};
use super::hidden::HiddenKind;
use super::html::{self, HTML_BREAK, HtmlTag, HtmlTagEffect};
use super::{HiddenElementKind, sanitize_characters, sanitize_line};
use crate::save::scalar::brief;
use crate::teaching::slides::content::{RichText, TextSpan, TextStyle};
use crate::teaching::slides::picture::{PictureCache, SlidePicture};
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Builds rich text and speaker notes from the inline events of one section.
pub(super) struct InlineParser<'a, 'p> {
    pictures: &'a mut PictureCache<'p>,
    /// True if the end of a source line is a line break, as it is in Marp and presenterm.
    keeps_line_breaks: bool,
    /// The names of all tags that are closed somewhere in the section. Other tags can be mere text,
    /// as in "the `<script>` tag" without its backticks.
    closed_tags: BTreeSet<String>,
    /// The text of the current block so far.
    spans: RichText,
    /// The number of open tags for each style.
    style_depths: BTreeMap<InlineStyle, usize>,
    link_url: Option<Arc<str>>,
    /// While a picture is open, text goes to its description.
    open_picture: Option<OpenPicture>,
    note_divs: &'a SpeakerNoteDivs,
    /// The text of the current block that is for the speaker.
    note: String,
    /// Set if a part of the current element has gone to the speaker notes, and uses up the
    /// slide number that it would have if it were shown.
    pub(super) moved_to_notes: Option<HiddenElementKind>,
    /// The line of the current event.
    pub(super) line: usize,
    /// Set if the current event is in hidden text.
    pub(super) hidden_kind: Option<HiddenKind>,
    /// The checkbox at the beginning of the current list item: true for `[x]`.
    pub(super) checkbox: Option<bool>,
    pub(super) speaker_notes: Vec<String>,
    pub(super) findings: Vec<AuthorFinding>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum InlineStyle {
    Bold,
    Italic,
    Code,
    Strikethrough,
}

struct OpenPicture {
    url: String,
    description: String,
}

/// True if `event` belongs to inline text, and not to the structure of blocks.
pub(super) fn is_inline_event(event: &Event<'_>) -> bool {
    let tag = match event {
        Event::Start(tag) => tag.to_end(),
        Event::End(tag) => *tag,
        Event::Rule => return false,
        _ => return true,
    };
    matches!(
        tag,
        TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough | TagEnd::Link | TagEnd::Image
    )
}

impl<'a, 'p> InlineParser<'a, 'p> {
    pub(super) fn new(
        section_text: &str,
        deck: &'a SlideDeck<'_>,
        pictures: &'a mut PictureCache<'p>,
    ) -> Self {
        Self {
            pictures,
            keeps_line_breaks: deck.has_slides,
            closed_tags: html::find_closed_tags(section_text),
            spans: Vec::new(),
            style_depths: BTreeMap::new(),
            link_url: None,
            open_picture: None,
            note_divs: &deck.note_divs,
            note: String::new(),
            moved_to_notes: None,
            line: 1,
            hidden_kind: None,
            checkbox: None,
            speaker_notes: Vec::new(),
            findings: Vec::new(),
        }
    }

    /// Ends the current block, and returns its text without leading or trailing whitespace.
    pub(super) fn take_text(&mut self) -> RichText {
        self.style_depths.clear();

        // This trims the last line, and leaves a final break on non-empty text. Remove that break.
        self.break_line();
        self.spans.pop();

        let note = sanitize_line(&self.note);
        self.note.clear();
        if !note.is_empty() {
            self.speaker_notes.push(note);
        }

        std::mem::take(&mut self.spans)
    }

    /// True if the current event is in hidden text, or in a div with speaker notes.
    pub(super) fn is_hidden(&self) -> bool {
        self.hidden_kind.is_some() || self.note_divs.is_line_hidden(self.line)
    }

    /// True in an element such as `<script>` or `<aside>`, in which tags and pictures are only text.
    const fn is_in_plain_text_element(&self) -> bool {
        matches!(self.hidden_kind, Some(HiddenKind::Aside | HiddenKind::Dropped))
    }

    /// Adds code or the description of a picture to the speaker notes that contain it.
    pub(super) fn move_to_notes(&mut self, text: &str) {
        if self.hidden_kind != Some(HiddenKind::Dropped) {
            self.note.extend([" ", text, " "]);
        }
        self.moved_to_notes.get_or_insert(HiddenElementKind::Content);
    }

    /// Adds an event of the Markdown parser to the current block.
    pub(super) fn handle_event(&mut self, event: Event<'_>) {
        match event {
            Event::Text(text) => self.write_to_current_destination(&text),
            Event::Code(code) => self.write_code(&code),
            Event::InlineMath(formula) => self.write_formula(&formula, "$"),
            Event::DisplayMath(formula) => self.write_formula(&formula, "$$"),
            Event::InlineHtml(html) | Event::Html(html) => self.handle_html(&html),
            Event::FootnoteReference(label) => self.write_to_current_destination(&format!("[{label}]")),
            Event::TaskListMarker(is_checked) => self.checkbox = Some(is_checked),
            Event::SoftBreak if !self.keeps_line_breaks => self.write_to_current_destination(" "),

            Event::Start(Tag::Emphasis) => self.open_style(InlineStyle::Italic),
            Event::End(TagEnd::Emphasis) => self.close_style(InlineStyle::Italic),
            Event::Start(Tag::Strong) => self.open_style(InlineStyle::Bold),
            Event::End(TagEnd::Strong) => self.close_style(InlineStyle::Bold),
            Event::Start(Tag::Strikethrough) => self.open_style(InlineStyle::Strikethrough),
            Event::End(TagEnd::Strikethrough) => self.close_style(InlineStyle::Strikethrough),
            Event::Start(Tag::Link { dest_url, .. }) => self.link_url = Some(sanitize_line(&dest_url).into()),
            Event::End(TagEnd::Link) => self.link_url = None,

            // The text between the start and the end of an image is its description.
            Event::Start(Tag::Image { dest_url, .. }) => {
                if self.open_picture.is_none() && !self.is_in_plain_text_element() {
                    self.open_picture = Some(OpenPicture {
                        url: dest_url.into_string(),
                        description: String::new(),
                    });
                }
            }
            Event::End(TagEnd::Image) => {
                if let Some(picture) = self.open_picture.take() {
                    self.add_picture(&picture.url, &picture.description);
                }
            }

            _ => self.break_line(),
        }
    }

    /// Adds a remark that the slide doesn't show something in the current line. Skips it in
    /// hidden text, or if it repeats the previous remark.
    pub(super) fn report_unshown(&mut self, problem: impl std::fmt::Display) {
        let finding = AuthorFinding::unshown_content(self.line, problem);
        let is_repetition = self.findings.last() == Some(&finding);
        if !is_repetition && !self.is_hidden() {
            self.findings.push(finding);
        }
    }

    fn open_style(&mut self, style: InlineStyle) {
        *self.style_depths.entry(style).or_default() += 1;
    }

    fn close_style(&mut self, style: InlineStyle) {
        // HTML can have a closing tag without an opening one.
        let depth = self.style_depths.entry(style).or_default();
        *depth = depth.saturating_sub(1);
    }

    /// Opens or closes `style`, depending on whether `tag` is an opening or a closing tag.
    fn apply_style_tag(&mut self, style: InlineStyle, tag: &HtmlTag) {
        if tag.is_closing {
            self.close_style(style);
        } else {
            self.open_style(style);
        }
    }

    /// Returns the style that the open tags give to new text.
    fn current_style(&self) -> TextStyle {
        let is_open = |style| self.style_depths.get(&style).is_some_and(|depth| *depth > 0);
        TextStyle {
            is_bold: is_open(InlineStyle::Bold),
            is_italic: is_open(InlineStyle::Italic),
            is_code: is_open(InlineStyle::Code),
            is_struck: is_open(InlineStyle::Strikethrough),
            link_url: self.link_url.clone(),
            verdict: None,
        }
    }

    /// Sends text to its current destination: the slide, speaker notes or a picture's description.
    pub(super) fn write_to_current_destination(&mut self, text: &str) {
        if let Some(picture) = &mut self.open_picture {
            return picture.description.push_str(text);
        }

        // Fences and marks are no part of the notes.
        match (self.hidden_kind, self.note_divs.role_of_line(self.line)) {
            (None, NoteDivLineRole::Slide) => return self.write_to_slide(text),
            (Some(HiddenKind::Dropped | HiddenKind::Mark(_)), _) | (_, NoteDivLineRole::Fence) => {}
            (Some(HiddenKind::Aside | HiddenKind::Concealed), _) | (None, NoteDivLineRole::Note) => {
                self.note.push_str(text);
            }
        }
        if !text.trim().is_empty() && !self.is_in_plain_text_element() {
            self.moved_to_notes = Some(HiddenElementKind::Paragraph);
        }
    }

    /// Adds text to the slide, in the current style. Any run of whitespace becomes one space.
    fn write_to_slide(&mut self, text: &str) {
        // The start of a line counts as whitespace, so that no line begins with a space.
        let follows_whitespace = match self.spans.last() {
            Some(TextSpan::Words(last_words, _)) => last_words.ends_with(' '),
            Some(TextSpan::Picture(_)) => false,
            Some(TextSpan::Break) | None => true,
        };
        let words = sanitize_characters(&collapse_whitespace(text, follows_whitespace));
        if words.is_empty() {
            return;
        }

        // Extend the last span if it has the same style.
        let style = self.current_style();
        match self.spans.last_mut() {
            Some(TextSpan::Words(last_words, last_style)) if *last_style == style => {
                last_words.push_str(&words);
            }
            _ => self.spans.push(TextSpan::Words(words, style)),
        }
    }

    fn write_code(&mut self, code: &str) {
        self.open_style(InlineStyle::Code);
        self.write_to_current_destination(code);
        self.close_style(InlineStyle::Code);
    }

    /// Writes the source of a formula as code, e.g. `$n/2$`, because a slide can't typeset it.
    fn write_formula(&mut self, formula: &str, delimiter: &str) {
        self.write_code(&format!("{delimiter}{formula}{delimiter}"));
        if self.open_picture.is_none() {
            self.report_unshown("A formula appears as its source. Write it as text, or use a picture");
        }
    }

    /// Trims the end of the current line, and starts a new line unless the current one is empty.
    fn break_line(&mut self) {
        if let Some(TextSpan::Words(last_words, _)) = self.spans.last_mut() {
            last_words.truncate(last_words.trim_end().len());
            if last_words.is_empty() {
                self.spans.pop();
            }
        }

        // Notes and descriptions have a single line, so they get a space instead.
        if self.open_picture.is_some() {
            self.write_to_current_destination(" ");
        }
        self.note.push(' ');

        if !self.is_at_line_start() {
            self.spans.push(TextSpan::Break);
        }
    }

    fn is_at_line_start(&self) -> bool {
        matches!(self.spans.last(), Some(TextSpan::Break) | None)
    }

    /// Loads a picture and adds it to the slide. In speaker notes, only its description is kept.
    fn add_picture(&mut self, url: &str, alt_text: &str) {
        let mut description = remove_layout_keywords(alt_text);
        if description.is_empty() && !url.starts_with("data:") {
            let file_name = url.rsplit('/').next().unwrap_or_default();
            description = sanitize_line(file_name);
        }

        if self.is_hidden() {
            self.move_to_notes(&description);
            return;
        }

        // Even a picture that loads gets a remark, because a terminal can't show it.
        let load_result = self.pictures.load_picture(url);
        let finding = match &load_result {
            Ok(_) => AuthorFinding::from_content_problem(
                SlideContentProblem::Picture,
                self.line,
                "A terminal shows only the description of this picture. The web page shows the picture",
            ),
            Err(reason) => AuthorFinding::unshown_content(
                self.line,
                format!("The picture `{}` is not shown, because {reason}", brief(url)),
            ),
        };
        self.findings.push(finding);

        self.spans.push(TextSpan::Picture(SlidePicture {
            description,
            file: load_result.ok(),
        }));
    }

    /// Handles a single HTML tag or comment.
    fn handle_html(&mut self, html: &str) {
        if let Some(comment) = html::extract_comment_text(html) {
            self.convert_comment_to_speaker_note(comment);
        } else if self.open_picture.is_none() && !self.is_in_plain_text_element() {
            self.handle_tag(&HtmlTag::parse(html), html);
        }
    }

    /// Turns the text of an HTML comment into a speaker note, unless it is for a presentation tool.
    fn convert_comment_to_speaker_note(&mut self, comment: &str) {
        // The comment separates the words around it.
        self.write_to_current_destination(" ");

        if html::is_tool_directive(comment) {
            for line in comment.split(['\n', HTML_BREAK]) {
                if let Some(problem) = html::describe_unshown_setting(line.trim()) {
                    self.report_unshown(problem);
                }
            }
        } else {
            // presenterm writes `speaker_note: text`, with a `|` before a text of several lines.
            let note = comment.strip_prefix("speaker_note:").unwrap_or(comment);
            let note = note.trim_start().trim_start_matches('|');
            self.speaker_notes.push(sanitize_line(note));
        }
    }

    /// Applies the effect of a tag. If it turns out to be mere text, writes its source, `html`.
    fn handle_tag(&mut self, tag: &HtmlTag, html: &str) {
        if tag.is_text(&self.closed_tags) {
            return self.write_to_current_destination(html);
        }

        // A deck can define custom elements for its layout.
        match tag.effect_on_slide().unwrap_or(HtmlTagEffect::LineBreak) {
            HtmlTagEffect::Bold => self.apply_style_tag(InlineStyle::Bold, tag),
            HtmlTagEffect::Italic => self.apply_style_tag(InlineStyle::Italic, tag),
            HtmlTagEffect::Code => self.apply_style_tag(InlineStyle::Code, tag),
            HtmlTagEffect::Strikethrough => self.apply_style_tag(InlineStyle::Strikethrough, tag),
            HtmlTagEffect::Heading => {
                self.break_line();
                self.apply_style_tag(InlineStyle::Bold, tag);
            }
            HtmlTagEffect::LineBreak => self.break_line(),

            // The remaining effects apply only to opening tags.
            _ if tag.is_closing => {}
            HtmlTagEffect::ListItem => {
                self.break_line();
                self.write_to_current_destination("• ");
            }
            HtmlTagEffect::TableCell if !self.is_at_line_start() => self.write_to_current_destination(" | "),
            HtmlTagEffect::Prefix(prefix) => self.write_to_current_destination(prefix),
            HtmlTagEffect::Picture => {
                let url = tag
                    .find_attribute("src")
                    .or_else(|| tag.find_attribute("data-src"));
                let alt_text = tag.find_attribute("alt");
                self.add_picture(url.unwrap_or_default(), alt_text.unwrap_or_default());
            }
            HtmlTagEffect::Embed => self.report_unshown(tag.describe_as_unshown()),
            HtmlTagEffect::SpeakerNotes
            | HtmlTagEffect::Stylesheet
            | HtmlTagEffect::UnsupportedContent
            | HtmlTagEffect::TableCell
            | HtmlTagEffect::None => {}
        }
    }
}

/// Replaces each run of whitespace with one space. If `text` itself follows whitespace, a run at
/// its start is dropped.
fn collapse_whitespace(text: &str, mut follows_whitespace: bool) -> String {
    let mut collapsed = String::new();
    for character in text.chars() {
        if !character.is_whitespace() {
            collapsed.push(character);
        } else if !follows_whitespace {
            collapsed.push(' ');
        }
        follows_whitespace = character.is_whitespace();
    }
    collapsed
}

/// Removes the keywords by which Marp and presenterm place a picture. For example,
/// `bg right:40% A log` becomes `A log`.
fn remove_layout_keywords(alt_text: &str) -> String {
    const POSITION_KEYWORDS: [&str; 9] = [
        "bg", "left", "right", "center", "fit", "contain", "cover", "auto", "vertical",
    ];
    const OPTION_NAMES: [&str; 9] = [
        "w", "h", "width", "height", "left", "right", "image", "opacity", "blur",
    ];

    let is_option = |word: &str| {
        word.split_once(':')
            .is_some_and(|(name, _)| OPTION_NAMES.contains(&name))
    };
    let is_position = |word: &str| POSITION_KEYWORDS.contains(&word) || word.ends_with('%');

    let mut words: Vec<&str> = alt_text
        .split_whitespace()
        .filter(|word| !is_option(word))
        .collect();

    // In a sentence, "left" and "40%" are ordinary words, so they stay.
    let is_background = alt_text.starts_with("bg ");
    let has_only_positions = words.iter().all(|word| is_position(word));
    if is_background || has_only_positions {
        words.retain(|word| !is_position(word));
    }
    sanitize_line(&words.join(" "))
}
