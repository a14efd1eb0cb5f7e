//! Collects running text, with its styles and its pictures.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use pulldown_cmark::{Event, Tag, TagEnd};

use super::deck::SlideDeck;
use super::divs::{NoteDivLineRole, SpeakerNoteDivs};
use super::html::{self, HtmlTagEffect};
use super::{HiddenElementKind, plain, printable};
use crate::save::scalar::brief;
use crate::teaching::slides::content::{RichText, TextSpan, TextStyle};
use crate::teaching::slides::picture::{PictureCache, SlidePicture};
use crate::teaching::slides::{AuthorFinding, SlideContentProblem};

/// Takes the place of a line break within HTML. Markdown reads it as a space.
pub(super) const HTML_BREAK: char = '\u{c}';

/// The state of a piece of Markdown between two events.
pub(super) struct InlineParser<'a, 'p> {
    pictures: &'a mut PictureCache<'p>,
    /// True if the end of a line is a line break, as it is in Marp and presenterm.
    keeps_lines: bool,
    /// The names of all tags that are closed somewhere. Any other one is no element, as in "the `<script>`
    /// tag" without its backticks.
    closed: BTreeSet<String>,
    text: RichText,
    /// The number of open tags for each style.
    styles: BTreeMap<InlineStyle, usize>,
    address: Option<Arc<str>>,
    diversion: Option<OffSlideText>,
    note_divs: &'a SpeakerNoteDivs,
    /// The words from a div with speaker notes since the last block.
    div_words: String,
    /// Set if a part of the current element has gone to the speaker notes, although 0.1.7 showed it.
    pub(super) moved: Option<HiddenElementKind>,
    /// The line of the current event.
    pub(super) line: usize,
    /// The box at the beginning of the current item of a list.
    pub(super) is_crossed: Option<bool>,
    pub(super) notes: Vec<String>,
    pub(super) findings: Vec<AuthorFinding>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum InlineStyle {
    Bold,
    Italic,
    Code,
    Struck,
}

/// Text that is not for the slide itself.
enum OffSlideText {
    /// The description of the picture at an address.
    Description { source: String, words: String },
    /// Speaker notes, up to the end of their element.
    Notes(String),
    /// Nothing is kept, up to the end of the element with this name.
    Hidden(String),
}

/// True for the events of running text.
pub(super) fn is_inline(event: &Event<'_>) -> bool {
    let end = match event {
        Event::Start(tag) => tag.to_end(),
        Event::End(end) => *end,
        other => return *other != Event::Rule,
    };
    matches!(
        end,
        TagEnd::Emphasis | TagEnd::Strong | TagEnd::Strikethrough | TagEnd::Link | TagEnd::Image
    )
}

impl<'a, 'p> InlineParser<'a, 'p> {
    pub(super) fn new(source: &str, deck: &'a SlideDeck<'_>, pictures: &'a mut PictureCache<'p>) -> Self {
        Self {
            pictures,
            keeps_lines: deck.has_slides,
            closed: html::find_closed_tags(source),
            text: Vec::new(),
            styles: BTreeMap::new(),
            address: None,
            diversion: None,
            note_divs: &deck.note_divs,
            div_words: String::new(),
            moved: None,
            line: 1,
            is_crossed: None,
            notes: Vec::new(),
            findings: Vec::new(),
        }
    }

    /// Returns the text since the last call, without blanks at its ends.
    pub(super) fn take(&mut self) -> RichText {
        self.styles.clear();
        self.break_line();
        self.text.pop();

        let note = plain(&std::mem::take(&mut self.div_words));
        if !note.is_empty() {
            self.notes.push(note);
        }
        std::mem::take(&mut self.text)
    }

    /// True if the current line is in a div or an `<aside>` with speaker notes.
    pub(super) fn is_in_notes(&self) -> bool {
        self.note_divs.hides(self.line) || matches!(self.diversion, Some(OffSlideText::Notes(_)))
    }

    /// Adds code or the description of a picture to the speaker notes that contain it.
    pub(super) fn move_to_notes(&mut self, words: &str) {
        let notes = match &mut self.diversion {
            Some(OffSlideText::Notes(notes)) => notes,
            _ => &mut self.div_words,
        };
        notes.extend([" ", words, " "]);
        self.moved.get_or_insert(HiddenElementKind::Content);
    }

    /// Ends the piece. An element that is still open has hidden the rest of it.
    pub(super) fn finish(&mut self) {
        let name = match self.diversion.take() {
            Some(OffSlideText::Notes(words)) => {
                self.notes.push(plain(&words));
                "aside".to_owned()
            }
            Some(OffSlideText::Hidden(name)) => name,
            Some(OffSlideText::Description { .. }) | None => return,
        };
        self.lose(format!(
            "A `<{name}>` before this line has no end, so it hides the text. Add `</{name}>`"
        ));
    }

    pub(super) fn add(&mut self, event: Event<'_>) {
        match event {
            Event::Text(words) => self.write(&words),
            Event::Code(code) => self.write_code(&code),
            Event::InlineMath(formula) => self.write_formula(&formula, "$"),
            Event::DisplayMath(formula) => self.write_formula(&formula, "$$"),
            Event::InlineHtml(html) | Event::Html(html) => self.add_html(&html),
            Event::FootnoteReference(label) => self.write(&format!("[{label}]")),
            Event::TaskListMarker(is_crossed) => self.is_crossed = Some(is_crossed),
            Event::SoftBreak if !self.keeps_lines => self.write(" "),

            Event::Start(Tag::Emphasis) => self.switch(InlineStyle::Italic, true),
            Event::End(TagEnd::Emphasis) => self.switch(InlineStyle::Italic, false),
            Event::Start(Tag::Strong) => self.switch(InlineStyle::Bold, true),
            Event::End(TagEnd::Strong) => self.switch(InlineStyle::Bold, false),
            Event::Start(Tag::Strikethrough) => self.switch(InlineStyle::Struck, true),
            Event::End(TagEnd::Strikethrough) => self.switch(InlineStyle::Struck, false),
            Event::Start(Tag::Link { dest_url, .. }) => self.address = Some(plain(&dest_url).into()),
            Event::End(TagEnd::Link) => self.address = None,

            Event::Start(Tag::Image { dest_url, .. }) => {
                self.diversion.get_or_insert_with(|| OffSlideText::Description {
                    source: dest_url.into_string(),
                    words: String::new(),
                });
            }
            Event::End(TagEnd::Image) => match self.diversion.take() {
                Some(OffSlideText::Description { source, words }) => self.add_picture(&source, &words),
                other => self.diversion = other,
            },
            _ => self.break_line(),
        }
    }

    pub(super) fn lose(&mut self, problem: impl std::fmt::Display) {
        let finding = AuthorFinding::of_loss(SlideContentProblem::Unshown, self.line, problem);
        if self.findings.last() != Some(&finding) && !self.note_divs.hides(self.line) {
            self.findings.push(finding);
        }
    }

    fn switch(&mut self, style: InlineStyle, is_on: bool) {
        let open = self.styles.entry(style).or_default();
        *open = if is_on { *open + 1 } else { open.saturating_sub(1) };
    }

    pub(super) fn write(&mut self, words: &str) {
        match &mut self.diversion {
            Some(OffSlideText::Description { words: all, .. } | OffSlideText::Notes(all)) => {
                all.push_str(words);
            }
            Some(OffSlideText::Hidden(_)) => {}
            None if self.note_divs.hides(self.line) => self.write_div_note(words),
            None => self.show(words),
        }
    }

    fn write_div_note(&mut self, words: &str) {
        if self.note_divs.role_of(self.line) == NoteDivLineRole::Note {
            self.div_words.push_str(words);
        }
        if !words.trim().is_empty() {
            self.moved = Some(HiddenElementKind::Paragraph);
        }
    }

    /// Adds words to the slide. Any run of blanks becomes one space.
    fn show(&mut self, words: &str) {
        let mut follows_blank = match self.text.last() {
            Some(TextSpan::Words(last, _)) => last.ends_with(' '),
            Some(TextSpan::Picture(_)) => false,
            Some(TextSpan::Break) | None => true,
        };
        let mut tidy = String::new();
        for letter in words.chars() {
            let is_blank = letter.is_whitespace();
            if !(is_blank && follows_blank) {
                tidy.push(if is_blank { ' ' } else { letter });
            }
            follows_blank = is_blank;
        }

        let has = |style| self.styles.get(&style).is_some_and(|open| *open > 0);
        let text_style = TextStyle {
            is_bold: has(InlineStyle::Bold),
            is_italic: has(InlineStyle::Italic),
            is_code: has(InlineStyle::Code),
            is_struck: has(InlineStyle::Struck),
            address: self.address.clone(),
            verdict: None,
        };
        match (self.text.last_mut(), printable(&tidy)) {
            (_, words) if words.is_empty() => {}
            (Some(TextSpan::Words(last, own)), words) if *own == text_style => last.push_str(&words),
            (_, words) => self.text.push(TextSpan::Words(words, text_style)),
        }
    }

    fn write_code(&mut self, code: &str) {
        self.switch(InlineStyle::Code, true);
        self.write(code);
        self.switch(InlineStyle::Code, false);
    }

    fn write_formula(&mut self, formula: &str, sign: &str) {
        self.write_code(&format!("{sign}{formula}{sign}"));
        if self.diversion.is_none() {
            self.lose("A formula appears as its source. Write it as text, or use a picture");
        }
    }

    /// Ends the line, unless it is empty.
    fn break_line(&mut self) {
        if let Some(TextSpan::Words(last, _)) = self.text.last_mut() {
            last.truncate(last.trim_end().len());
            if last.is_empty() {
                self.text.pop();
            }
        }
        if self.diversion.is_some() {
            self.write(" ");
        }
        self.div_words.push(' ');
        if self.text.last().is_some_and(|last| *last != TextSpan::Break) {
            self.text.push(TextSpan::Break);
        }
    }

    fn add_picture(&mut self, source: &str, description: &str) {
        let name = match source.rsplit('/').next() {
            Some(name) if !source.starts_with("data:") => plain(name),
            Some(_) | None => String::new(),
        };
        let description = Some(without_layout(description)).filter(|words| !words.is_empty());
        let description = description.unwrap_or(name);

        if self.is_in_notes() {
            return self.move_to_notes(&description);
        }

        let file = self.pictures.load(source);
        self.findings.push(match &file {
            Ok(_) => AuthorFinding::of_loss(
                SlideContentProblem::Picture,
                self.line,
                "A terminal shows only the description of this picture. The web page shows the picture",
            ),
            Err(reason) => AuthorFinding::of_loss(
                SlideContentProblem::Unshown,
                self.line,
                format!("The picture `{}` is not shown, because {reason}", brief(source)),
            ),
        });
        self.text.push(TextSpan::Picture(SlidePicture {
            description,
            file: file.ok(),
        }));
    }

    fn add_html(&mut self, html: &str) {
        if let Some(comment) = html.strip_prefix("<!--") {
            return self.add_comment(comment.trim_end_matches('>').trim_end_matches('-').trim());
        }

        let tag = html::HtmlTag::of(html);
        match self.diversion.take() {
            None => self.add_tag(&tag, html),
            Some(OffSlideText::Hidden(name)) if tag.is_closing && tag.name == name => {}
            Some(OffSlideText::Notes(words)) if tag.is_closing && tag.name == "aside" => {
                self.notes.push(plain(&words));
            }
            going_on => self.diversion = going_on,
        }
    }

    fn add_comment(&mut self, comment: &str) {
        self.write(" ");
        let lines = comment.split(['\n', HTML_BREAK]).map(str::trim);
        if html::is_setting(comment) {
            for problem in lines.filter_map(html::lost_setting) {
                self.lose(problem);
            }
        } else {
            let note = comment.strip_prefix("speaker_note:").unwrap_or(comment);
            self.notes.push(plain(note.trim_start().trim_start_matches('|')));
        }
    }

    fn add_tag(&mut self, tag: &html::HtmlTag<'_>, html: &str) {
        let is_closed = self.closed.contains(&tag.name);
        // A deck can define its own elements for the layout.
        let effect = tag.effect().or(is_closed.then_some(HtmlTagEffect::Line));
        let opens = !tag.is_closing;
        match effect {
            None => self.write(html),
            Some(HtmlTagEffect::Hides(_) | HtmlTagEffect::Notes) if !is_closed => self.write(html),

            Some(HtmlTagEffect::Bold) => self.switch(InlineStyle::Bold, opens),
            Some(HtmlTagEffect::Italic) => self.switch(InlineStyle::Italic, opens),
            Some(HtmlTagEffect::Code) => self.switch(InlineStyle::Code, opens),
            Some(HtmlTagEffect::Struck) => self.switch(InlineStyle::Struck, opens),
            Some(HtmlTagEffect::Heading) => {
                self.break_line();
                self.switch(InlineStyle::Bold, opens);
            }
            Some(HtmlTagEffect::Line) => self.break_line(),

            Some(_) if !opens => {}
            Some(HtmlTagEffect::Item) => {
                self.break_line();
                self.write("• ");
            }
            Some(HtmlTagEffect::Cell) if self.text.last().is_some_and(|last| *last != TextSpan::Break) => {
                self.write(" | ");
            }
            Some(HtmlTagEffect::Sign(sign)) => self.write(sign),
            Some(HtmlTagEffect::Picture) => {
                let source = tag.attribute("src").or_else(|| tag.attribute("data-src"));
                self.add_picture(
                    source.unwrap_or_default(),
                    tag.attribute("alt").unwrap_or_default(),
                );
            }
            Some(HtmlTagEffect::Notes) => self.diversion = Some(OffSlideText::Notes(String::new())),
            Some(effect @ (HtmlTagEffect::Hides(_) | HtmlTagEffect::Embeds)) => {
                if effect != HtmlTagEffect::Hides(false) {
                    self.lose(format!("`<{}>` is not shown. Use text or a picture", tag.name));
                }
                if effect != HtmlTagEffect::Embeds {
                    self.diversion = Some(OffSlideText::Hidden(tag.name.clone()));
                }
            }
            Some(HtmlTagEffect::Cell | HtmlTagEffect::None) => {}
        }
    }
}

/// Drops the words by which Marp and presenterm place a picture, such as `bg right:40%`.
fn without_layout(description: &str) -> String {
    const PLACES: [&str; 9] = [
        "bg", "left", "right", "center", "fit", "contain", "cover", "auto", "vertical",
    ];
    const SIZES: [&str; 9] = [
        "w", "h", "width", "height", "left", "right", "image", "opacity", "blur",
    ];

    let is_size = |word: &str| {
        word.split_once(':')
            .is_some_and(|(name, _)| SIZES.contains(&name))
    };
    let is_place = |word: &str| PLACES.contains(&word) || word.ends_with('%');

    // In a sentence, "left" and "40%" are words.
    let words = description.split_whitespace().filter(|word| !is_size(word));
    let is_sentence = !description.starts_with("bg ") && !words.clone().all(is_place);
    let words: Vec<&str> = words.filter(|word| is_sentence || !is_place(word)).collect();
    plain(&words.join(" "))
}
