//! Builds and draws one cell of the logs table.

use raft_consensus::types::{LogIndex, Payload, Term};
use raft_simulator::playground::{Condition, NodeView};
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Position, Rect};
use ratatui::style::{Modifier, Style};

use super::columns::LogCellWidths;
use super::fold::IndexSpan;
use super::table::cell_overhang;
use crate::draw::pane;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::shown::EntryNotation;

/// The entries of one server in one column.
pub(super) struct LogCell {
    /// The term of the entries. `None` if they have several terms, or are compacted.
    term: Option<Term>,
    /// The term as text, e.g. `2` or `t2`. Empty if the term isn't shown.
    pub(super) term_text: String,
    /// The command, or a placeholder such as `×3` or `snapshot`.
    pub(super) value: String,
    /// A symbol or a word that replaces the value if the value doesn't fit.
    short_value: Option<String>,
    /// A symbol after the value: committed, in conflict with the leader, or not on disk yet.
    pub(super) marker: Option<char>,
    pub(super) is_committed: bool,
}

impl LogCell {
    /// Builds the cell for the entries of `node` in `span`. Returns `None` if the log ends before
    /// the span, or is unknown.
    pub(super) fn new(input: &FrameInput<'_>, node: &NodeView, span: IndexSpan) -> Option<Self> {
        let first_index = LogIndex::new(span.first);
        let last_index = LogIndex::new(span.last).min(node.log.last_index());
        if last_index < first_index || node.unknown.log {
            return None;
        }

        let Some(last_entry) = node.log.entry(last_index) else {
            return Some(Self::for_missing_entries(node, span, last_index));
        };

        let has_single_term = node.log.term_at(first_index) == Some(last_entry.term);
        let term = if has_single_term {
            Some(last_entry.term)
        } else {
            None
        };
        let is_committed = input
            .visible_commit_index(node)
            .is_some_and(|commit| last_index <= commit);

        let mut short_value = abbreviate_payload(&last_entry.payload);
        let value = if !span.is_folded() {
            input.format_entry(node, last_index, last_entry)
        } else if !input.view.shown().fold_counts {
            glyph::ELLIPSIS.to_string()
        } else {
            short_value = Some(glyph::ELLIPSIS.to_string());
            format!("×{}", last_index.number() - first_index.number() + 1)
        };

        Some(Self {
            term,
            term_text: term.map(|term| format_term(input, term)).unwrap_or_default(),
            value,
            short_value,
            marker: choose_entry_status_symbol(input, node, last_index, last_entry.term, is_committed),
            is_committed,
        })
    }

    /// Builds the cell for entries up to `last_index` that are before the start of the log. They
    /// are compacted, or a real server has reported only the end of its log.
    fn for_missing_entries(node: &NodeView, span: IndexSpan, last_index: LogIndex) -> Self {
        let is_compacted = node
            .snapshot
            .is_some_and(|snapshot| snapshot.last.index >= last_index);
        let symbol = if is_compacted {
            glyph::SNAPSHOT
        } else {
            glyph::ELLIPSIS
        };

        // Only the snapshot's last column and folded columns spell out the word.
        let shows_word = is_compacted && (last_index == node.log.base().index || span.is_folded());
        let value = if shows_word {
            "snapshot".to_owned()
        } else {
            symbol.to_string()
        };

        Self {
            term: None,
            term_text: String::new(),
            value,
            short_value: Some(symbol.to_string()),
            marker: None,
            is_committed: false,
        }
    }

    /// Returns the style in the colour of the cell's term: filled if committed, tinted if not, and
    /// plain if the server is down.
    pub(super) fn fill_style(&self, node: &NodeView, theme: &Theme) -> Style {
        if node.condition == Condition::Down {
            return theme.term(self.term.unwrap_or_default());
        }
        if !self.is_committed {
            return theme.tinted_term_style(self.term.unwrap_or_default());
        }

        match self.term {
            Some(term) => theme.committed(term),
            None => theme.committed_mixed_terms_style(),
        }
    }

    /// Returns the term, if the cell has entries of one term that aren't known to be committed.
    pub(super) fn uncommitted_term(&self) -> Option<Term> {
        if self.is_committed { None } else { self.term }
    }

    /// Fills an area with the cell: the term, a divider, the value, and the marker.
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

        // The term is bold only with colours, because without them bold means committed.
        let term_text = if widths.term > 0 {
            self.term_text.as_str()
        } else {
            ""
        };
        let term_style = if theme.has_colours() {
            style.add_modifier(Modifier::BOLD)
        } else {
            style
        };
        Pen::new(buffer, inner, 0).write(term_text, term_style);

        let value = fit(self.choose_value(widths.value), widths.value);
        let mut pen = Pen::new(buffer, inner, 0);
        if term_text.is_empty() {
            pen.write(&value, style);
        } else if !value.is_empty() {
            pen.skip(widths.term).put(divider, style).write(&value, style);
        }

        let Some(marker) = self.marker else { return };
        if widths.total <= 1 {
            return;
        }

        // A check directly follows the value. At the edge of a wide column, it would seem to belong
        // to the next entry.
        if marker == glyph::CHECK && pen.left() > 0 && widths.value > 0 {
            pen.put(marker, style);
            return;
        }

        // Otherwise the marker follows after a gap, or is at the edge if there is no room for one.
        let marker_offset = (widths.content_width() + 1).min(inner.width.saturating_sub(1));
        Pen::new(buffer, inner, 0)
            .skip(marker_offset)
            .put(marker, self.marker_style(marker, style, theme));
    }

    /// Returns the short value if there is one and the full value is too wide.
    fn choose_value(&self, max_width: u16) -> &str {
        match &self.short_value {
            Some(short_value) if width(&self.value) > max_width => short_value,
            Some(_) | None => &self.value,
        }
    }

    /// Returns a style that sets the marker apart by its colour, except on a filled cell.
    fn marker_style(&self, marker: char, cell_style: Style, theme: &Theme) -> Style {
        let is_filled = self.is_committed || cell_style == theme.chosen;
        if is_filled || !theme.has_colours() {
            cell_style
        } else if marker == glyph::CONFLICT {
            cell_style.patch(theme.bad)
        } else {
            cell_style.patch(theme.strong)
        }
    }
}

/// Returns a short replacement for a payload that isn't a command, e.g. `members`.
fn abbreviate_payload(payload: &Payload) -> Option<String> {
    match payload {
        Payload::Noop => Some(glyph::DOT.to_string()),
        Payload::Configuration(configuration) if configuration.is_joint() => Some("old+new".to_owned()),
        Payload::Configuration(_) => Some("members".to_owned()),
        Payload::OpenSession { .. } => Some("session".to_owned()),
        _ => None,
    }
}

/// Returns e.g. `2` or `t2`, or nothing while terms are not shown.
fn format_term(input: &FrameInput<'_>, term: Term) -> String {
    let shown = input.view.shown();
    match shown.notation {
        _ if !shown.terms => String::new(),
        EntryNotation::Simple => format!("t{term}"),
        EntryNotation::Full => term.to_string(),
    }
}

/// Chooses the symbol after the entry that `node` has at `index`.
fn choose_entry_status_symbol(
    input: &FrameInput<'_>,
    node: &NodeView,
    index: LogIndex,
    entry_term: Term,
    is_committed: bool,
) -> Option<char> {
    if input.view.shown().notation == EntryNotation::Simple {
        return is_committed.then_some(glyph::CHECK);
    }

    let leader = input.cluster.current_leader();
    let term_in_leader_log = leader.and_then(|leader| leader.log.term_at(index));
    let conflicts_with_leader = term_in_leader_log.is_some_and(|term| term != entry_term);

    if conflicts_with_leader && input.view.shown().conclusions {
        Some(glyph::CONFLICT)
    } else if index > node.durable {
        Some(glyph::PENDING)
    } else {
        None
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
pub(super) fn choose_divider(input: &FrameInput<'_>, theme: &Theme) -> char {
    if input.view.shown().notation == EntryNotation::Simple {
        // `t2` needs no divider.
        ' '
    } else if theme.has_colours() {
        glyph::DIVIDER
    } else {
        // A line would look like the mark of the commit index.
        ':'
    }
}

/// Draws a frame around a cell that is already drawn, or underlines the cell if a frame doesn't
/// fit. The frame is as high as a filled cell.
pub(super) fn draw_outline(style: Style, pitch: u16, widths: LogCellWidths, area: Rect, buffer: &mut Buffer) {
    let overhang = cell_overhang(pitch);
    let has_room_for_sides = widths.margin > 0 && area.width == widths.total;
    // In a single row with a command, the frame's sides would look like the divider.
    let sides_look_like_divider = overhang == 0 && widths.value > 0;
    if !has_room_for_sides || sides_look_like_divider {
        buffer.set_style(area, style.add_modifier(Modifier::UNDERLINED));
        return;
    }

    // In a narrow cell, the marker is at the right edge. It matters more than the frame, so save it
    // here and restore it afterwards.
    let right_edge = Position::new(area.right() - 1, area.y);
    let saved_marker = buffer[right_edge].clone();
    buffer[right_edge].set_char(' ');

    if overhang == 0 {
        draw_single_row_outline(style, pitch, area, buffer);
    } else {
        let frame = Rect {
            y: area.y - overhang,
            height: 2 * overhang + 1,
            ..area
        };
        pane::draw_border(pane::ROUND, style, frame.intersection(buffer.area), buffer);
    }

    if saved_marker.symbol() != " " {
        buffer[right_edge] = saved_marker;
    }
}

/// Outlines a cell that is one row high, and so has no room for corners.
fn draw_single_row_outline(style: Style, pitch: u16, area: Rect, buffer: &mut Buffer) {
    Pen::new(buffer, area, 0)
        .put('│', style)
        .align_right(1)
        .put('│', style);

    // Underlining the cell makes the bottom edge.
    let between_sides = area.inner(Margin::new(1, 0));
    buffer.set_style(between_sides, Style::new().add_modifier(Modifier::UNDERLINED));

    // Underlining the gap above the cell, if there is one, makes the top edge.
    if pitch > 1 {
        let gap_above = Rect {
            y: between_sides.y - 1,
            ..between_sides
        };
        buffer.set_style(gap_above, style.add_modifier(Modifier::UNDERLINED));
    }
}

/// Extends a cell's background above and below its row, leaving a gap of one row between two lanes.
pub(super) fn extend_background_vertically(style: Style, pitch: u16, area: Rect, buffer: &mut Buffer) {
    let Some(background) = style.bg else { return };

    let overhang = cell_overhang(pitch);
    for distance in 1..=overhang {
        // With an odd pitch, the gap is two half rows, so the outermost rows use half blocks.
        let is_half_row = distance == overhang && !pitch.is_multiple_of(2);
        let above = (area.y - distance, glyph::LOWER_HALF);
        let below = (area.y + distance, glyph::UPPER_HALF);

        for (y, half_block) in [above, below] {
            let row = Rect { y, ..area }.intersection(buffer.area);
            for position in row.positions() {
                if is_half_row {
                    buffer[position].set_char(half_block).set_fg(background);
                } else {
                    buffer[position].set_bg(background);
                }
            }
        }
    }
}
