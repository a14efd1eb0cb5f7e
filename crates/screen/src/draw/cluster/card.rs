//! Draws a server as a card. Its top edge has the name and the term, and its bottom edge is the
//! election timer. A card shows only what its server knows.

use raft_simulator::playground::NodeView;
use ratatui::buffer::Buffer;
use ratatui::layout::{Margin, Rect, Size};
use ratatui::style::{Modifier, Style};

use crate::describe::card_texts::ServerCardTexts;
use crate::describe::election::is_campaigning;
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::describe::server::ServerStatus;
use crate::draw::label::{NameColumnWidths, ORDINARY_NAME_WIDTH};
use crate::draw::text::{Pen, choose_longest_fitting, count_digits, width};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{label, pane};
use crate::state::frame::FrameInput;

/// Maximum width of a name on a card.
const MAX_NAME_WIDTH: u16 = 14;
/// Minimum height of a card that has a margin inside its frame.
pub(super) const MIN_HEIGHT_WITH_MARGIN: u16 = 6;
/// Total width of the selection marker and the two corners of a frame.
const MARKER_AND_CORNERS_WIDTH: u16 = 3;
/// The election timer gets the warning colour below this many thousandths of the longest timeout.
const TIMER_WARNING_PERMILLE: u64 = 200;

/// Returns the width that a card's top row needs for everything but the name. A card without a
/// frame has its role symbol and a space instead of the two corners.
fn top_row_width_without_name(input: &FrameInput<'_>) -> u16 {
    let terms = input.cluster.nodes.iter().map(|node| node.term.number());
    let highest_term = terms.max().unwrap_or(0);
    MARKER_AND_CORNERS_WIDTH + width(" t") + count_digits(highest_term)
}

/// Returns the card sizes to try, widest first. Each is `min_size`, widened to fit the server
/// names.
pub(super) fn list_card_sizes_widest_first(input: &FrameInput<'_>, min_size: Size) -> Vec<Size> {
    let width_without_name = top_row_width_without_name(input);
    let long_names = NameColumnWidths::measure(input, MAX_NAME_WIDTH);
    let ordinary_names = NameColumnWidths::measure(input, ORDINARY_NAME_WIDTH);
    let mut card_widths = vec![
        long_names.width() + width_without_name,
        ordinary_names.width() + width_without_name,
        // Without the server's number.
        ordinary_names.name + width_without_name,
    ];

    // A card with a frame can move the term to its bottom edge, to make room for a custom name.
    let has_frame = min_size.height > 1;
    if has_frame && !input.story.names().is_empty() {
        card_widths.push(ordinary_names.name + MARKER_AND_CORNERS_WIDTH);
    }

    let to_size = |card_width: u16| Size::new(card_width.max(min_size.width), min_size.height);
    let mut sizes: Vec<Size> = card_widths.into_iter().map(to_size).collect();
    sizes.dedup();
    sizes
}

/// How a card divides its top row. This is the same for all cards.
#[derive(Clone, Copy)]
struct TopRowLayout {
    name_column: NameColumnWidths,
    /// False if the term must move to the bottom edge.
    has_room_for_term: bool,
}

impl TopRowLayout {
    fn new(input: &FrameInput<'_>, card: Rect) -> Self {
        let full_name_column = NameColumnWidths::measure(input, MAX_NAME_WIDTH);
        let room_beside_term = card.width.saturating_sub(top_row_width_without_name(input));

        // A single-row card has no bottom edge to move the term to.
        let min_name_width = full_name_column.name.min(ORDINARY_NAME_WIDTH);
        let has_room_for_term = card.height == 1 || min_name_width <= room_beside_term;
        let name_room = if has_room_for_term {
            room_beside_term
        } else {
            card.width - MARKER_AND_CORNERS_WIDTH
        };

        Self {
            name_column: full_name_column.shrink_to(name_room),
            has_room_for_term,
        }
    }
}

/// Draws a server's card: with a frame, or as plain text if `area` has only one row.
pub(super) fn draw_server_card(
    input: &FrameInput<'_>,
    node: &NodeView,
    fault: Option<&FaultLabel>,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let card = ServerCard {
        node,
        texts: input.server_card_texts(node),
        top_row: TopRowLayout::new(input, area),
        theme,
    };

    if area.height == 1 {
        card.draw_as_single_row(input, area, buffer);
    } else {
        card.draw_frame(input, area, buffer);
        card.draw_contents(fault, pane::area_inside_frame(area), buffer);
    }
}

/// A card that is being drawn.
struct ServerCard<'a> {
    node: &'a NodeView,
    texts: ServerCardTexts,
    top_row: TopRowLayout,
    theme: &'a Theme,
}

impl ServerCard<'_> {
    fn is_leader(&self) -> bool {
        self.texts.status == ServerStatus::Leader
    }

    fn is_down(&self) -> bool {
        self.texts.status == ServerStatus::Down
    }

    fn role_style(&self) -> Style {
        if self.is_leader() {
            self.theme
                .tinted_term_style(self.node.term)
                .add_modifier(Modifier::BOLD)
        } else {
            label::status_style(self.texts.status, self.node.term, self.theme)
        }
    }

    fn term_style(&self) -> Style {
        if self.is_down() {
            self.theme.faint
        } else {
            self.theme.term(self.node.term)
        }
    }

    /// Writes the selection marker, the server's number if needed, and its name, e.g. `▸2 Bob`.
    fn write_name(&self, input: &FrameInput<'_>, pen: &mut Pen<'_>) {
        let theme = self.theme;
        let id = self.node.id;
        let name_column = self.top_row.name_column;

        let is_selected = input.view.selected(input.cluster) == Some(id);
        let marker = if is_selected { glyph::HERE } else { ' ' };
        let name_style = if self.is_down() { theme.faint } else { theme.strong };

        pen.put(marker, theme.accent)
            .write(&name_column.format_number(id), theme.faint)
            .write(&name_column.format_name(id, input.story.names()), name_style);
    }

    /// Draws a card without a frame: the name, the role symbol, and the vote or the term.
    fn draw_as_single_row(&self, input: &FrameInput<'_>, area: Rect, buffer: &mut Buffer) {
        let mut pen = Pen::new(buffer, area, 0);
        self.write_name(input, &mut pen);
        pen.put(' ', Style::new())
            .put(label::status_symbol(self.texts.status), self.role_style());

        if let Some(vote) = format_campaign_vote(input, self.node, pen.left()) {
            pen.write(&vote, self.term_style());
        } else if let Some(term) = &self.texts.term {
            pen.write(&format!(" t{term}"), self.term_style());
        }
    }

    /// Draws the frame, with the name, the term and the election timer on its edges.
    fn draw_frame(&self, input: &FrameInput<'_>, area: Rect, buffer: &mut Buffer) {
        let term_style = self.term_style();
        let frame_style = if self.texts.status.is_leader_or_candidate() {
            term_style
        } else {
            self.theme.faint
        };
        let border = if self.is_leader() {
            pane::HEAVY
        } else {
            pane::ROUND
        };
        pane::draw_border(border, frame_style, area, buffer);

        let between_corners = Rect {
            x: area.x + 1,
            width: area.width - 2,
            ..area
        };
        let mut top_pen = Pen::new(buffer, between_corners, 0);
        self.write_name(input, &mut top_pen);
        top_pen.put(' ', frame_style);

        // The term goes after the name. If there is no room, it takes the end of the timer's edge.
        let bottom_row = area.height - 1;
        let mut timer_area = between_corners;
        if let Some(term) = &self.texts.term {
            if self.top_row.has_room_for_term {
                self.write_term_after_name(input, term, between_corners.width, &mut top_pen);
            } else {
                let term_text = format!(" t{term}");
                timer_area.width = between_corners.width.saturating_sub(width(&term_text));
                Pen::new(buffer, between_corners, bottom_row)
                    .skip(timer_area.width)
                    .write(&term_text, term_style);
            }
        }

        if let Some(permille_left) = self.texts.timer_permille {
            let timer_style = if permille_left < TIMER_WARNING_PERMILLE {
                self.theme.warn
            } else {
                term_style
            };
            Pen::new(buffer, timer_area, bottom_row).draw_progress_bar(
                permille_left,
                timer_area.width,
                timer_style,
            );
        }
    }

    /// Writes the term at the right end of the top edge, as `term 3` or `t3`.
    fn write_term_after_name(&self, input: &FrameInput<'_>, term: &str, edge_width: u16, pen: &mut Pen<'_>) {
        // Custom names differ in length. Measure from the end of the name column, which has the
        // marker before it and a space after it, so that all cards use the same wording.
        let has_custom_names = !input.story.names().is_empty();
        let room = if has_custom_names {
            edge_width.saturating_sub(self.top_row.name_column.width() + 2)
        } else {
            pen.left()
        };

        let wordings = [
            format!(" term {term} "),
            format!(" t{term} "),
            format!("t{term} "),
            format!("t{term}"),
        ];
        let term_text = choose_longest_fitting(&wordings, room);
        pen.align_right(width(&term_text))
            .write(&term_text, self.term_style());
    }

    /// Draws the inside of the frame: the role, followed by the server's details or its fault.
    fn draw_contents(&self, fault: Option<&FaultLabel>, inner: Rect, buffer: &mut Buffer) {
        let texts = &self.texts;
        let role_style = self.role_style();
        let details_style = match texts.status {
            ServerStatus::Leader => self.theme.tinted_term_style(self.node.term),
            ServerStatus::Down => self.theme.faint,
            _ => Style::new(),
        };
        if self.is_leader() {
            buffer.set_style(inner, details_style);
        }

        let card_height = inner.height + 2;
        let text_area = if card_height >= MIN_HEIGHT_WITH_MARGIN {
            inner.inner(Margin::new(1, 1))
        } else {
            inner
        };

        // The role symbol has a space on each side. On the smallest card, a word such as `leaving`
        // needs the first of those spaces.
        let mut pen = Pen::new(buffer, text_area, 0);
        let padded_symbol_width = 3;
        let is_too_wide = |word: &&str| width(word) + padded_symbol_width > text_area.width;
        let is_tight = texts.has_special_membership && texts.role_names.iter().all(is_too_wide);
        if !is_tight {
            pen.skip(1);
        }
        pen.put(label::status_symbol(texts.status), role_style).skip(1);

        // With two rows, the role's word completes the first one, and the rest goes in the second.
        if text_area.height > 1 {
            pen.write(&choose_longest_fitting(&texts.role_names, pen.left()), role_style);
            pen = Pen::new(buffer, text_area, 1);
            pen.skip(1);
        }

        let details = choose_longest_fitting(&texts.details, pen.left());
        if let Some(fault) = fault
            && !self.is_down()
        {
            write_details_and_fault(&details, details_style, fault, self.theme, &mut pen);
            return;
        }

        // A single row shows either the role's word or the details.
        let prefers_role_word =
            details.is_empty() || texts.has_special_membership || texts.status == ServerStatus::Frozen;
        if text_area.height == 1
            && prefers_role_word
            && let Some(role_word) = texts.role_names.iter().find(|word| width(word) <= pen.left())
        {
            pen.write(role_word, role_style);
        } else {
            pen.write(&details, details_style);
        }
    }
}

/// Formats a server's vote for a single-row card, e.g. `→S2` or `→2`. Returns `None` if the
/// candidate isn't campaigning, or if the vote doesn't fit.
fn format_campaign_vote(input: &FrameInput<'_>, voter: &NodeView, max_width: u16) -> Option<String> {
    let candidate_id = input.vote_shown_on_card(voter)?;
    let candidate = input.cluster.node(candidate_id)?;
    if !is_campaigning(candidate) {
        return None;
    }

    let wordings = [
        format!("→{}", input.story.names().of(candidate_id)),
        format!("→{}", candidate_id.number()),
    ];
    wordings.into_iter().find(|wording| width(wording) <= max_width)
}

/// Writes a server's details and then its fault, or only one of them if they don't both fit.
fn write_details_and_fault(
    details: &str,
    details_style: Style,
    fault: &FaultLabel,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let min_fault_width = fault.words.last().map_or(0, |wording| width(wording));
    let both_fit = width(details) + 1 + min_fault_width <= pen.left();

    // The fault has priority, unless all servers have it: the header already reports such a fault.
    if !details.is_empty() && (both_fit || fault.site == FaultSite::AllDisks) {
        pen.write(details, details_style).skip(1);
    }

    if min_fault_width <= pen.left() {
        let fault_text = choose_longest_fitting(&fault.words, pen.left());
        pen.write(&fault_text, theme.bad);
    }
}
