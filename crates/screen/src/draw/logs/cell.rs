//! The content and the drawing of a cell in the logs.

use raft_consensus::types::{LogIndex, Payload, Term};
use raft_simulator::playground::{Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Position, Rect};
use ratatui::style::{Modifier, Style};

use super::columns::LogCellWidths;
use super::fold::IndexSpan;
use super::table::reach;
use crate::describe::content;
use crate::draw::pane;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// The entries of one server in one column.
pub(super) struct LogCell {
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

impl LogCell {
    /// Returns `None` if the log ends before the column.
    pub(super) fn of(input: &PaneInput<'_>, node: &NodeView, span: IndexSpan) -> Option<Self> {
        let (first, last) = (
            LogIndex::new(span.first),
            LogIndex::new(span.last).min(node.log.last_index()),
        );
        if last < first || node.unknown.log {
            return None;
        }
        let knows = input.view.vocabulary();
        let is_committed = input.commit(node).is_some_and(|commit| last <= commit);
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
        let model = input
            .snapshot
            .current_leader()
            .and_then(|leader| leader.log.term_at(last));
        let (value, short) = match knows {
            // A beginner reads `×2` as a write.
            _ if span.is_folded() && input.is_level() => (glyph::ELLIPSIS.to_string(), None),
            _ if span.is_folded() => (
                format!("×{}", last.number() - first.number() + 1),
                Some(glyph::ELLIPSIS.to_string()),
            ),
            Some(knows) => (knows.entry(&entry.payload), None),
            None if input.is_board() && entry.payload == Payload::Noop => (String::new(), None),
            None => (content::in_log(&node.log, last, entry, input.story), None),
        };
        let short = short.or_else(|| match &entry.payload {
            Payload::Noop => Some(glyph::DOT.to_string()),
            Payload::Configuration(own) if own.is_joint() => Some("old+new".to_owned()),
            Payload::Configuration(_) => Some("members".to_owned()),
            Payload::OpenSession { .. } => Some("session".to_owned()),
            _ => None,
        });

        Some(Self {
            term,
            number: match (term, knows) {
                (Some(term), None) => term.to_string(),
                (Some(term), Some(knows)) if knows.has("term") => format!("t{term}"),
                _ => String::new(),
            },
            value,
            short,
            sign: match knows {
                Some(_) => is_committed.then_some(glyph::CHECK),
                None if model.is_some_and(|model| model != entry.term) && !input.view.notes.ask() => {
                    Some(glyph::CONFLICT)
                }
                None if last > node.durable => Some(glyph::PENDING),
                None => None,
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

    /// Returns the term, if the cell has entries of one term that are not known to be committed.
    pub(super) fn open_term(&self) -> Option<Term> {
        if self.is_committed { None } else { self.term }
    }

    /// Fills an area with the cell: the term, a divider, the command, and the sign.
    pub(super) fn draw(
        &self,
        widths: LogCellWidths,
        cell_style: LogCellStyle<'_>,
        area: Rect,
        buffer: &mut Buffer,
    ) {
        let LogCellStyle {
            style,
            divider,
            theme,
        } = cell_style;
        buffer.set_style(area, style);
        let inner = Rect {
            x: area.x + widths.margin,
            width: area.width.saturating_sub(widths.margin),
            ..area
        };
        let number = if widths.number > 0 { &self.number[..] } else { "" };
        let bold = style.add_modifier(Modifier::BOLD);
        // Without colours, bold means committed.
        Pen::new(buffer, inner, 0).write(number, if theme.has_colours() { bold } else { style });

        let mut pen = Pen::new(buffer, inner, 0);
        let short = self.short.as_ref().filter(|_| width(&self.value) > widths.value);
        let value = fit(short.unwrap_or(&self.value), widths.value);
        if number.is_empty() {
            pen.write(&value, style);
        } else if !value.is_empty() {
            pen.skip(widths.number).put(divider, style).write(&value, style);
        }

        let Some(sign) = self.sign.filter(|_| widths.width > 1) else {
            return;
        };
        // In a wide column, a check at the edge would seem to belong to the next entry.
        if sign == glyph::CHECK && pen.left() > 0 && widths.value > 0 {
            pen.put(sign, style);
            return;
        }

        // The sign stands after a gap, or else at the edge. Its colour sets it apart, except on a fill.
        let ink = match sign {
            _ if self.is_committed || style == theme.chosen || !theme.has_colours() => style,
            glyph::CONFLICT => style.patch(theme.bad),
            _ => style.patch(theme.strong),
        };
        Pen::new(buffer, inner, 0)
            .skip((widths.content() + 1).min(inner.width.saturating_sub(1)))
            .put(sign, ink);
    }
}

/// How a cell is drawn.
#[derive(Clone, Copy)]
pub(super) struct LogCellStyle<'t> {
    pub(super) style: Style,
    /// The character between the term and the command.
    pub(super) divider: char,
    pub(super) theme: &'t Theme,
}

/// Returns the character between the term and the command.
pub(super) fn divider(input: &PaneInput<'_>, theme: &Theme) -> char {
    if input.view.course.is_some() {
        // The course writes `t2`, which needs no divider.
        ' '
    } else if theme.has_colours() {
        glyph::DIVIDER
    } else {
        // A line would look like the mark of the commit index.
        ':'
    }
}

/// Draws a frame around a cell that is drawn already. The frame is as high as a filled cell.
pub(super) fn outline(style: Style, pitch: u16, widths: LogCellWidths, area: Rect, buffer: &mut Buffer) {
    let reach = reach(pitch);
    let has_free_sides = widths.margin > 0 && area.width == widths.width;
    // Beside a single row with a command, the sides would look like its divider.
    if !has_free_sides || (reach == 0 && widths.value > 0) {
        buffer.set_style(area, style.add_modifier(Modifier::UNDERLINED));
        return;
    }

    // In a narrow cell, the sign stands at the edge. It matters more than the frame.
    let edge = Position::new(area.right() - 1, area.y);
    let sign = buffer[edge].clone();
    buffer[edge].set_char(' ');

    if reach == 0 {
        outline_single_row(style, pitch, area, buffer);
    } else {
        let frame = Rect {
            y: area.y - reach,
            height: 2 * reach + 1,
            ..area
        };
        pane::outline(pane::ROUND, style, frame.intersection(buffer.area), buffer);
    }
    if sign.symbol() != " " {
        buffer[edge] = sign;
    }
}

/// A single row has no room for corners. Its edges are underlines: its own, and that of the gap above it.
fn outline_single_row(style: Style, pitch: u16, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .put('│', style)
        .align_right(1)
        .put('│', style);

    let inner = area.inner(Margin::new(1, 0));
    let underlined = style.add_modifier(Modifier::UNDERLINED);
    buffer.set_style(inner, Style::new().add_modifier(Modifier::UNDERLINED));
    if pitch > 1 {
        buffer.set_style(
            Rect {
                y: inner.y - 1,
                ..inner
            },
            underlined,
        );
    }
}

/// Extends the background of a cell above and below its row, so that one row of the pitch stays free.
pub(super) fn heighten(style: Style, pitch: u16, area: Rect, buffer: &mut Buffer) {
    let Some(ground) = style.bg else { return };
    let reach = reach(pitch);
    for distance in 1..=reach {
        let is_half = distance == reach && !pitch.is_multiple_of(2);
        for (y, half) in [
            (area.y - distance, glyph::LOWER_HALF),
            (area.y + distance, glyph::UPPER_HALF),
        ] {
            for place in (Rect { y, ..area }).intersection(buffer.area).positions() {
                if is_half {
                    buffer[place].set_char(half).set_fg(ground);
                } else {
                    buffer[place].set_bg(ground);
                }
            }
        }
    }
}
