//! The content and the drawing of a cell in the logs.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::columns::Measures;
use super::fold::Span;
use crate::describe::content;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::playground::{Condition, NodeView};
use crate::state::view::Scene;
use crate::types::{LogIndex, Payload, Term};

/// The entries of one server in one column.
pub(super) struct Cell {
    /// The term of its entries. `None` if they have several, or are compacted.
    term: Option<Term>,
    /// The term as it is written. Empty if it is not shown.
    pub(super) number: String,
    pub(super) value: String,
    /// A sign or a word that replaces the value if it does not fit.
    short: Option<String>,
    pub(super) sign: Option<char>,
    pub(super) is_committed: bool,
}

impl Cell {
    /// Returns `None` if the log ends before the column.
    pub(super) fn of(scene: &Scene<'_>, node: &NodeView, span: Span) -> Option<Self> {
        let (first, last) = (
            LogIndex::new(span.first),
            LogIndex::new(span.last).min(node.log.last_index()),
        );
        if last < first || node.unknown.log {
            return None;
        }
        let knows = scene.view.vocabulary();
        let is_committed = scene.commit(node).is_some_and(|commit| last <= commit);
        let Some(entry) = node.log.entry(last) else {
            // A real server can have reported only the end of its log.
            let is_compacted = node.snapshot.is_some_and(|snapshot| snapshot.last.index >= last);
            let short = if is_compacted {
                glyph::SNAPSHOT
            } else {
                glyph::ELLIPSIS
            };
            let is_named = is_compacted && (last == node.log.base().index || span.is_folded());
            return Some(Self {
                term: None,
                number: String::new(),
                value: if is_named {
                    "snapshot".to_owned()
                } else {
                    short.to_string()
                },
                short: Some(short.to_string()),
                sign: None,
                is_committed: false,
            });
        };
        let term = Some(entry.term).filter(|term| node.log.term_at(first) == Some(*term));
        let model = scene
            .snapshot
            .current_leader()
            .and_then(|leader| leader.log.term_at(last));
        let (value, short) = match knows {
            // A beginner reads `×2` as a write.
            _ if span.is_folded() && scene.is_level() => (glyph::ELLIPSIS.to_string(), None),
            _ if span.is_folded() => (
                format!("×{}", last.number() - first.number() + 1),
                Some(glyph::ELLIPSIS.to_string()),
            ),
            Some(knows) => (knows.entry(&entry.payload), None),
            None if scene.is_board() && entry.payload == Payload::Noop => (String::new(), None),
            None => (
                content::entry(entry, scene.story.played(), scene.story.names()),
                None,
            ),
        };
        Some(Self {
            term,
            number: match (term, knows) {
                (Some(term), None) => term.to_string(),
                (Some(term), Some(knows)) if knows.has("term") => format!("t{term}"),
                _ => String::new(),
            },
            value,
            short: short.or_else(|| match &entry.payload {
                Payload::Noop => Some(glyph::DOT.to_string()),
                // Its beginning would look like the old configuration.
                Payload::Configuration(own) if own.outgoing.is_some() => Some("joint".to_owned()),
                _ => None,
            }),
            sign: match knows {
                Some(_) => is_committed.then_some(glyph::CHECK),
                None if model.is_some_and(|model| model != entry.term) => Some(glyph::CONFLICT),
                None => (last > node.durable).then_some(glyph::PENDING),
            },
            is_committed,
        })
    }

    pub(super) fn style(&self, node: &NodeView, theme: &Theme) -> Style {
        let term = self.term.unwrap_or_default();
        match self.term {
            _ if node.condition == Condition::Down => theme.term(term),
            Some(term) if self.is_committed => theme.committed(term),
            None if self.is_committed => theme.committed_terms(),
            Some(_) | None => theme.term_tinted(term),
        }
    }

    /// Fills an area with the cell.
    pub(super) fn draw(&self, measures: Measures, style: Style, area: Rect, buffer: &mut Buffer) {
        buffer.set_style(area, style);
        let inner = Rect {
            x: area.x + measures.margin,
            width: area.width.saturating_sub(measures.margin),
            ..area
        };
        let number = if measures.number > 0 { &self.number[..] } else { "" };
        Pen::new(buffer, inner, 0).write(number, style);
        let mut pen = Pen::new(buffer, inner, 0);
        let short = self
            .short
            .as_ref()
            .filter(|_| width(&self.value) > measures.value);
        let value = fit(short.unwrap_or(&self.value), measures.value);
        if number.is_empty() {
            pen.write(&value, style);
        } else if measures.value > 0 {
            pen.skip(measures.number + 1).write(&value, style);
        }
        if let Some(sign) = self.sign.filter(|_| measures.width > 1) {
            // In a wide column, a check at the edge would seem to belong to the next entry.
            if sign != glyph::CHECK || pen.left() == 0 || measures.value == 0 {
                pen = Pen::new(buffer, inner, 0);
                pen.align_right(1);
            }
            pen.put(sign, style);
        }
    }
}
