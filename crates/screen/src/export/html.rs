//! Renders the text of a slide as HTML, for the web page and for printing.
//!
//! A lecture is untrusted input. All tags and attributes come from this module, all text of the
//! lecture is escaped, and the only URLs are `data:` URLs of pictures.

use std::fmt::Write as _;

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_play_files::teaching::slides::{
    ChoiceVerdict, ColumnAlignment, ListItem, QuestionChoice, RichText, SlidePicture, TextBlock, TextSpan,
    TextStyle,
};

use crate::state::slide::ShownSlide;

/// What the `src` attribute of a picture contains.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PictureExportMode {
    /// The picture's data, if it can be shown.
    Included,
    /// Only the picture's size in bytes. That is enough to detect a change.
    SizeOnly,
}

struct SlideHtmlWriter {
    html: String,
    picture_mode: PictureExportMode,
    /// How many choices of the current block are rendered as buttons.
    button_count: usize,
}

/// Renders the text blocks of a slide as an HTML fragment, without the slide's title.
pub(crate) fn render_slide_text(slide: &ShownSlide, picture_mode: PictureExportMode) -> String {
    let mut writer = SlideHtmlWriter {
        html: String::new(),
        picture_mode,
        button_count: 0,
    };

    // Only the last question of a slide can be answered, so only its choices become buttons.
    let last_question = slide
        .blocks
        .iter()
        .rposition(|block| matches!(block, TextBlock::Choices(_)));

    for (index, block) in slide.blocks.iter().enumerate() {
        writer.button_count = if Some(index) == last_question {
            slide.open_choice_count
        } else {
            0
        };
        writer.write_block(block);
    }
    writer.html
}

impl SlideHtmlWriter {
    /// Writes an opening tag, the content, and the closing tag. `tag` can include attributes, e.g.
    /// `p class="centre"`.
    fn write_element(&mut self, tag: &str, write_content: impl FnOnce(&mut Self)) {
        let tag_name = tag.split(' ').next().unwrap_or(tag);

        self.html.extend(["<", tag, ">"]);
        write_content(self);
        self.html.extend(["</", tag_name, ">"]);
    }

    fn write_blocks(&mut self, blocks: &[TextBlock]) {
        for block in blocks {
            self.write_block(block);
        }
    }

    fn write_block(&mut self, block: &TextBlock) {
        match block {
            TextBlock::Heading(text) => self.write_element("h3", |writer| writer.write_spans(text)),
            TextBlock::Paragraph(text) => {
                let is_lone_picture = matches!(text[..], [TextSpan::Picture(_)]);
                let tag = if is_lone_picture {
                    "p class=\"centre\""
                } else {
                    "p"
                };
                self.write_element(tag, |writer| writer.write_spans(text));
            }
            TextBlock::List { start, items } => {
                let tag = match start {
                    Some(first_number) => format!("ol start=\"{first_number}\""),
                    None => "ul".to_owned(),
                };
                self.write_element(&tag, |writer| writer.write_list_items(items));
            }
            TextBlock::Table { columns, rows } => {
                self.write_element("table", |writer| writer.write_table_rows(columns, rows));
            }
            TextBlock::Code(lines) => {
                self.write_element("pre", |writer| writer.html += &encode_text(&lines.join("\n")));
            }
            TextBlock::Quotation(blocks) => {
                self.write_element("blockquote", |writer| writer.write_blocks(blocks));
            }
            TextBlock::Choices(choices) => {
                self.write_element("ul class=\"choices\"", |writer| writer.write_choices(choices));
            }
        }
    }

    fn write_list_items(&mut self, items: &[ListItem]) {
        for item in items {
            let tag = match item.is_checked {
                Some(true) => "li class=\"crossed\"",
                Some(false) => "li class=\"uncrossed\"",
                None => "li",
            };
            self.write_element(tag, |writer| writer.write_blocks(&item.blocks));
        }
    }

    /// Writes the rows of a table. The first row is the header.
    fn write_table_rows(&mut self, alignments: &[ColumnAlignment], rows: &[Vec<RichText>]) {
        for (row_index, cells) in rows.iter().enumerate() {
            let cell_tag = if row_index == 0 { "th" } else { "td" };
            self.write_element("tr", |writer| {
                for (cell, alignment) in cells.iter().zip(alignments) {
                    let class = match alignment {
                        ColumnAlignment::Left => "",
                        ColumnAlignment::Centre => " class=\"centre\"",
                        ColumnAlignment::Right => " class=\"end\"",
                    };
                    writer.write_element(&format!("{cell_tag}{class}"), |writer| writer.write_spans(cell));
                }
            });
        }
    }

    /// Writes the choices of a question as list items. The first `button_count` choices are buttons
    /// that press the keys `a`, `b` and so on.
    fn write_choices(&mut self, choices: &[QuestionChoice]) {
        let mut button_keys = ('a'..='z').take(self.button_count);
        for choice in choices {
            let (item_tag, mark) = match choice.verdict {
                Some(ChoiceVerdict::Right) => ("li class=\"is-right\"", "✓ "),
                Some(ChoiceVerdict::Wrong) => ("li class=\"is-wrong\"", "✗ "),
                None => ("li", ""),
            };
            let button_key = button_keys.next();

            self.write_element(item_tag, |writer| {
                writer.html += mark;
                if let Some(key) = button_key {
                    let button_tag = format!("button data-do=\"{key}\"");
                    writer.write_element(&button_tag, |writer| writer.write_spans(&choice.text));
                } else {
                    writer.write_spans(&choice.text);
                }
            });
        }
    }

    fn write_spans(&mut self, spans: &[TextSpan]) {
        for span in spans {
            match span {
                TextSpan::Words(text, style) => self.write_text_in_tags(text, &tags_for_style(style)),
                TextSpan::Break => self.html += "<br>",
                TextSpan::Picture(picture) => self.write_picture(picture),
            }
        }
    }

    /// Writes escaped text inside nested elements, e.g. `<b><i>text</i></b>` for `["b", "i"]`.
    fn write_text_in_tags(&mut self, text: &str, tags: &[String]) {
        match tags.split_first() {
            Some((outer_tag, inner_tags)) => {
                self.write_element(outer_tag, |writer| writer.write_text_in_tags(text, inner_tags));
            }
            None => self.html += &encode_text(text),
        }
    }

    /// Writes an `<img>` element, or a placeholder text if the picture has no file.
    fn write_picture(&mut self, picture: &SlidePicture) {
        let Some(file) = &picture.file else {
            self.write_text_in_tags(&picture.label(), &["span class=\"missing\"".to_owned()]);
            return;
        };

        let source = match self.picture_mode {
            PictureExportMode::Included => file.to_data_url(),
            PictureExportMode::SizeOnly => file.size_in_bytes().to_string(),
        };
        let description = encode_double_quoted_attribute(&picture.description);
        // Writing to a string can't fail.
        let _ = write!(self.html, "<img src=\"{source}\" alt=\"{description}\">");
    }
}

/// Returns the HTML tags of a text style, outermost first, e.g. `["b", "code"]` for bold code.
fn tags_for_style(style: &TextStyle) -> Vec<String> {
    let mut tags = Vec::new();

    // A lecture is untrusted, so a link only shows its URL as a tooltip.
    if let Some(address) = &style.link_url {
        let address = encode_double_quoted_attribute(address);
        tags.push(format!("u title=\"{address}\""));
    }

    let is_right = style.verdict == Some(ChoiceVerdict::Right);
    let is_wrong = style.verdict == Some(ChoiceVerdict::Wrong);
    let optional_tags = [
        (style.is_bold, "b"),
        (style.is_italic, "i"),
        (style.is_struck, "s"),
        (style.is_code, "code"),
        (is_right, "b class=\"is-right\""),
        (is_wrong, "b class=\"is-wrong\""),
    ];
    for (applies, tag) in optional_tags {
        if applies {
            tags.push(tag.to_owned());
        }
    }
    tags
}
