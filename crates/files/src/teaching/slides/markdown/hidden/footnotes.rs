//! Hides each footnote that no shown text cites.

use std::collections::BTreeMap;
use std::ops::Range;

use pulldown_cmark::{Event, Tag, TagEnd};

use super::HiddenSpan;
use crate::teaching::slides::markdown::deck::{BlockquoteRole, DeckSection, SlideDeck};
use crate::teaching::slides::markdown::source::MarkdownSource;

/// The definition of a footnote.
struct Footnote {
    section_index: usize,
    range: Range<usize>,
    is_shown: bool,
    /// The citations in its own text, which count only if it is shown.
    citations: Vec<Citation>,
}

/// A mark such as `[^1]`.
struct Citation {
    /// In lower case.
    label: String,
    section_index: usize,
    offset: usize,
}

/// The footnotes of a lecture, and the citations that are neither hidden nor in a footnote.
#[derive(Default)]
struct FootnoteIndex {
    /// The footnotes with each label, in the order of the text.
    footnotes_by_label: BTreeMap<String, Vec<Footnote>>,
    shown_citations: Vec<Citation>,
}

/// Hides the footnotes. All other hidden text of `deck` must be known.
pub(in crate::teaching::slides::markdown) fn hide_uncited_footnotes(deck: &mut SlideDeck<'_>) {
    let mut index = FootnoteIndex::default();
    for (section_index, section) in deck.sections.iter().enumerate() {
        if section.text.contains("[^") && !deck.is_settings_section(section) {
            index.scan_section(section, section_index, deck);
        }
    }

    while let Some(citation) = index.shown_citations.pop() {
        if let Some(footnotes) = index.footnotes_by_label.get_mut(&citation.label) {
            let footnote = select_footnote(footnotes, &citation);
            footnote.is_shown = true;
            index.shown_citations.append(&mut footnote.citations);
        }
    }

    let mut spans_by_section: BTreeMap<usize, Vec<HiddenSpan>> = BTreeMap::new();
    for footnote in index.footnotes_by_label.into_values().flatten() {
        if !footnote.is_shown {
            let spans = spans_by_section.entry(footnote.section_index).or_default();
            spans.push(HiddenSpan::concealed(footnote.range, Vec::new()));
        }
    }
    for (section_index, spans) in spans_by_section {
        deck.sections[section_index].hidden_text.add_spans(spans);
    }
}

/// Returns the footnote that `citation` means. Each slide can have its own `[^1]`, so one on the same
/// slide comes first, and then the next one.
fn select_footnote<'a>(footnotes: &'a mut [Footnote], citation: &Citation) -> &'a mut Footnote {
    let place = (citation.section_index, citation.offset);
    let earlier_count =
        footnotes.partition_point(|footnote| (footnote.section_index, footnote.range.start) < place);
    let previous = earlier_count.saturating_sub(1);
    let next = earlier_count.min(footnotes.len() - 1);

    let is_on_slide = |index: usize| footnotes[index].section_index == citation.section_index;
    let index = if is_on_slide(previous) && !is_on_slide(next) {
        previous
    } else {
        next
    };
    &mut footnotes[index]
}

impl FootnoteIndex {
    fn scan_section(&mut self, section: &DeckSection<'_>, section_index: usize, deck: &SlideDeck<'_>) {
        let source = MarkdownSource::new(&section.text, section.first_line);
        let hides_quotations = deck.blockquote_role != BlockquoteRole::Shown;
        let is_hidden_at = |offset| {
            section.is_notes
                || section.hidden_text.kind_at(offset).is_some()
                || deck.note_divs.is_line_hidden(source.line_number_at(offset))
        };

        let mut open_footnotes = Vec::new();
        // No citation counts before this offset, because code or a speaker note extends to it.
        let mut skipped_end = 0;
        for (event, range) in &source.events {
            match event {
                Event::Start(Tag::CodeBlock(_)) => skipped_end = skipped_end.max(range.end),
                Event::Start(Tag::BlockQuote(_)) if hides_quotations => {
                    skipped_end = skipped_end.max(range.end);
                }
                Event::Start(Tag::FootnoteDefinition(label)) => {
                    let footnote = Footnote {
                        section_index,
                        range: range.clone(),
                        is_shown: false,
                        citations: Vec::new(),
                    };
                    open_footnotes.push((label.to_lowercase(), footnote));
                }
                Event::End(TagEnd::FootnoteDefinition) => {
                    if let Some((label, footnote)) = open_footnotes.pop() {
                        self.footnotes_by_label.entry(label).or_default().push(footnote);
                    }
                }
                // The parser leaves a citation as text if its footnote is in another section.
                Event::FootnoteReference(_) | Event::Text(_) if range.start >= skipped_end => {
                    let citations = match open_footnotes.last_mut() {
                        Some((_, footnote)) => &mut footnote.citations,
                        None => &mut self.shown_citations,
                    };
                    for (index, _) in source.text[range.clone()].match_indices('[') {
                        let offset = range.start + index;
                        if let Some(label) = parse_label_at(source.text, offset)
                            && !is_hidden_at(offset)
                        {
                            citations.push(Citation {
                                label: label.to_lowercase(),
                                section_index,
                                offset,
                            });
                        }
                    }
                }
                _ => {}
            }
        }
    }
}

/// Returns `1` if `[^1]` begins at `offset`, and is not escaped.
fn parse_label_at(text: &str, offset: usize) -> Option<&str> {
    let rest = text[offset..].strip_prefix("[^")?;
    let (label, after_label) = rest.split_at(rest.find(['[', ']', '\n'])?);
    (after_label.starts_with(']') && !text[..offset].ends_with('\\')).then_some(label)
}
