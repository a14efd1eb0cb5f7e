//! Extracts the plain text of an included lecture, slide by slide, for the search.
//!
//! A rehearsal takes too long between two key presses, so this module counts headings and
//! paragraphs instead. That is right for the included lectures: a test opens each passage's slide.

use super::PictureError;
use super::compile::DEEPEST_SECTION_LEVEL;
use super::content::{RichText, TextBlock, to_plain_text};
use super::markdown::{MarkdownElement, parse_markdown};

/// The plain text of a slide and of its speaker notes.
#[derive(Default)]
pub(crate) struct SlideTranscript {
    pub(crate) paragraphs: Vec<String>,
    /// The right choice, if the slide asks a question.
    pub(crate) solution: Option<String>,
    /// The rows of its tables.
    pub(crate) rows: Vec<String>,
    /// True if a command block comes before the slide in the same section.
    pub(crate) has_run: bool,
}

/// Returns the title and the slides of each part of a lecture in Markdown.
pub(crate) fn extract_slide_transcripts(markdown: &str) -> Vec<(String, Vec<SlideTranscript>)> {
    let mut parts: Vec<(String, Vec<SlideTranscript>)> = Vec::new();
    let mut section_has_run = false;

    for (_, element) in parse_markdown(markdown, &|_| Err(PictureError::Missing)).elements {
        match (element, parts.last_mut()) {
            (MarkdownElement::Heading(level, title), _) => {
                if level <= DEEPEST_SECTION_LEVEL {
                    section_has_run = false;
                }
                parts.push((to_plain_text(&title), Vec::new()));
            }
            (MarkdownElement::Commands { .. }, _) => section_has_run = true,
            (MarkdownElement::Paragraph(text), Some((_, slides))) => {
                slides.push(SlideTranscript {
                    paragraphs: vec![to_plain_text(&text)],
                    has_run: section_has_run,
                    ..SlideTranscript::default()
                });
            }
            (MarkdownElement::Content(block), Some((_, slides))) => {
                last_or_new_slide(slides).add_block(&block);
            }
            (MarkdownElement::SpeakerNotes(notes), Some((_, slides))) => {
                last_or_new_slide(slides).paragraphs.extend(notes);
            }
            (MarkdownElement::Choices(choices), Some((_, slides))) => {
                let right_choice = choices.iter().find(|choice| choice.is_right);
                last_or_new_slide(slides).solution = right_choice.map(|choice| to_plain_text(&choice.text));
            }
            _ => {}
        }
    }

    // The lecture's title has no slide unless text follows it.
    if parts.first().is_some_and(|(_, slides)| slides.is_empty()) {
        parts.remove(0);
    }
    parts
}

/// Returns the last slide, after adding an empty one if there is none.
fn last_or_new_slide(slides: &mut Vec<SlideTranscript>) -> &mut SlideTranscript {
    if slides.is_empty() {
        slides.push(SlideTranscript::default());
    }
    slides.last_mut().expect("there is a slide now")
}

impl SlideTranscript {
    /// Adds the text of a paragraph, a list or a table. Ignores other blocks.
    fn add_block(&mut self, block: &TextBlock) {
        match block {
            TextBlock::Paragraph(text) => self.paragraphs.push(to_plain_text(text)),
            TextBlock::List { items, .. } => {
                // The items continue the paragraph before the list, so merge them all into one.
                let intro_index = self.paragraphs.len().saturating_sub(1);
                for item_block in items.iter().flat_map(|item| &item.blocks) {
                    self.add_block(item_block);
                }
                let merged_paragraph = self.paragraphs.split_off(intro_index).join(" ");
                self.paragraphs.push(merged_paragraph);
            }
            TextBlock::Table { rows, .. } => {
                if let Some((header, body)) = rows.split_first() {
                    self.rows
                        .extend(body.iter().map(|row| format_table_row(header, row)));
                }
            }
            TextBlock::Heading(_) | TextBlock::Code(_) | TextBlock::Quotation(_) | TextBlock::Choices(_) => {}
        }
    }
}

/// Returns the non-empty cells of a row with their column headings, e.g. `server: S1 · term: 3`.
fn format_table_row(header: &[RichText], row: &[RichText]) -> String {
    let mut labelled_cells = Vec::new();
    for (heading, cell) in header.iter().zip(row) {
        if cell.is_empty() {
            continue;
        }

        let heading = to_plain_text(heading);
        let cell = to_plain_text(cell);
        if heading.is_empty() {
            labelled_cells.push(cell);
        } else {
            labelled_cells.push(format!("{heading}: {cell}"));
        }
    }
    labelled_cells.join(" · ")
}
