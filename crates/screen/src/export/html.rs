//! The text of a slide as HTML, for the web page and for printing.
//!
//! A lesson is untrusted. All tags and attributes are written here, every word of the lesson is escaped, and
//! the only addresses are pictures that contain their own data.

use std::fmt::Write as _;

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_play_files::__private::slides::{
    ChoiceVerdict, ColumnAlignment, ListItem, QuestionChoice, RichText, SlidePicture, TextBlock, TextSpan,
    TextStyle,
};

use crate::state::slide::ShownSlide;

/// The form in which pictures are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PictureExportMode {
    /// The picture itself, if it can be shown.
    Included,
    /// Only its size. That is enough to notice a change.
    Counted,
}

struct SlideHtmlWriter {
    html: String,
    pictures: PictureExportMode,
    /// The number of choices that are buttons.
    buttons: usize,
}

pub(crate) fn of_slide(slide: &ShownSlide, pictures: PictureExportMode) -> String {
    let mut writer = SlideHtmlWriter {
        html: String::new(),
        pictures,
        buttons: 0,
    };

    // Only the last question of a slide is open.
    let question = slide
        .blocks
        .iter()
        .rposition(|block| matches!(block, TextBlock::Choices(_)));
    for (place, block) in slide.blocks.iter().enumerate() {
        writer.buttons = if Some(place) == question { slide.choices } else { 0 };
        writer.block(block);
    }
    writer.html
}

impl SlideHtmlWriter {
    /// `tag` can have attributes after its name.
    fn within(&mut self, tag: &str, content: impl FnOnce(&mut Self)) {
        self.html.extend(["<", tag, ">"]);
        content(self);
        self.html
            .extend(["</", tag.split(' ').next().unwrap_or(tag), ">"]);
    }

    fn blocks(&mut self, blocks: &[TextBlock]) {
        for block in blocks {
            self.block(block);
        }
    }

    fn block(&mut self, block: &TextBlock) {
        match block {
            TextBlock::Heading(text) => self.within("h3", |this| this.text(text)),
            TextBlock::Paragraph(text) if matches!(text[..], [TextSpan::Picture(_)]) => {
                self.within("p class=\"centre\"", |this| this.text(text));
            }
            TextBlock::Paragraph(text) => self.within("p", |this| this.text(text)),
            TextBlock::List { start, items } => {
                let tag = start.map_or_else(|| "ul".to_owned(), |start| format!("ol start=\"{start}\""));
                self.within(&tag, |this| items.iter().for_each(|item| this.item(item)));
            }
            TextBlock::Table { columns, rows } => self.within("table", |this| this.rows(columns, rows)),
            TextBlock::Code(lines) => self.within("pre", |this| this.html += &encode_text(&lines.join("\n"))),
            TextBlock::Quotation(blocks) => self.within("blockquote", |this| this.blocks(blocks)),
            TextBlock::Choices(choices) => self.within("ul class=\"choices\"", |this| this.choices(choices)),
        }
    }

    fn item(&mut self, item: &ListItem) {
        let tag = match item.is_crossed {
            Some(true) => "li class=\"crossed\"",
            Some(false) => "li class=\"uncrossed\"",
            None => "li",
        };
        self.within(tag, |this| this.blocks(&item.blocks));
    }

    fn rows(&mut self, columns: &[ColumnAlignment], rows: &[Vec<RichText>]) {
        for (place, cells) in rows.iter().enumerate() {
            let name = if place == 0 { "th" } else { "td" };
            self.within("tr", |this| {
                for (cell, alignment) in cells.iter().zip(columns) {
                    let class = match alignment {
                        ColumnAlignment::Left => "",
                        ColumnAlignment::Centre => " class=\"centre\"",
                        ColumnAlignment::Right => " class=\"end\"",
                    };
                    this.within(&format!("{name}{class}"), |this| this.text(cell));
                }
            });
        }
    }

    fn choices(&mut self, choices: &[QuestionChoice]) {
        let mut letters = ('a'..='z').take(self.buttons);
        for QuestionChoice { text, verdict, .. } in choices {
            let (tag, mark) = match verdict {
                Some(ChoiceVerdict::Right) => ("li class=\"is-right\"", "✓ "),
                Some(ChoiceVerdict::Wrong) => ("li class=\"is-wrong\"", "✗ "),
                None => ("li", ""),
            };
            self.within(tag, |this| {
                this.html += mark;
                match letters.next() {
                    Some(letter) => {
                        this.within(&format!("button data-do=\"{letter}\""), |this| this.text(text));
                    }
                    None => this.text(text),
                }
            });
        }
    }

    fn text(&mut self, text: &[TextSpan]) {
        for span in text {
            match span {
                TextSpan::Words(words, style) => self.words(words, &tags_of(style)),
                TextSpan::Break => self.html += "<br>",
                TextSpan::Picture(picture) => self.picture(picture),
            }
        }
    }

    fn words(&mut self, words: &str, tags: &[String]) {
        match tags.split_first() {
            Some((tag, inner)) => self.within(tag, |this| this.words(words, inner)),
            None => self.html += &encode_text(words),
        }
    }

    fn picture(&mut self, picture: &SlidePicture) {
        let Some(file) = &picture.file else {
            return self.words(&picture.label(), &["span class=\"missing\"".to_owned()]);
        };

        let source = match self.pictures {
            PictureExportMode::Included => file.address(),
            PictureExportMode::Counted => file.bytes().to_string(),
        };
        let description = encode_double_quoted_attribute(&picture.description);
        // Writing to a string can't fail.
        let _ = write!(self.html, "<img src=\"{source}\" alt=\"{description}\">");
    }
}

fn tags_of(style: &TextStyle) -> Vec<String> {
    let styles = [
        (style.is_bold, "b"),
        (style.is_italic, "i"),
        (style.is_struck, "s"),
        (style.is_code, "code"),
        (
            style.verdict == Some(ChoiceVerdict::Right),
            "b class=\"is-right\"",
        ),
        (
            style.verdict == Some(ChoiceVerdict::Wrong),
            "b class=\"is-wrong\"",
        ),
    ];
    let link = style.address.as_deref().map(encode_double_quoted_attribute);
    let link = link.map(|address| format!("u title=\"{address}\""));

    let styles = styles.into_iter().filter(|(is_on, _)| *is_on);
    link.into_iter()
        .chain(styles.map(|(_, tag)| tag.to_owned()))
        .collect()
}
