//! Draws the client as a card with its latest requests and their outcomes. While a request is
//! pending, a dotted line leads to its server.
//!
//! In the simulator, a request takes no time to arrive, so nothing travels along that line.

use raft_simulator::playground::{BarEnd, ClientBar};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use super::route::{self, LinkRouteCell};
use super::seating::ServerLayout;
use crate::describe::request;
use crate::draw::layout::{take_bottom, take_left, take_top};
use crate::draw::text::{Pen, fit, width, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{pane, status};
use crate::state::frame::FrameInput;

/// Minimum width of the pane for the client to be beside the servers instead of below them.
const MIN_WIDTH_FOR_SIDE_CARD: u16 = 76;
/// Width of the card beside the servers.
const SIDE_CARD_WIDTH: u16 = 20;
/// Gap between that card and the servers.
const SIDE_CARD_GAP: u16 = 3;
/// Width of the card below the servers.
const BOTTOM_CARD_WIDTH: u16 = 28;
/// Height of the card, with two requests in its frame.
const CARD_HEIGHT: u16 = 4;
/// Height of a card with one request. Only the card below the servers can be this low.
const MIN_CARD_HEIGHT: u16 = 3;
/// Height that a card below the servers must leave to them.
const MIN_SERVER_HEIGHT: u16 = 11;
/// In a higher pane than this, the servers can spare a row for the leader's progress.
const MAX_HEIGHT_WITHOUT_PROGRESS_ROW: u16 = 16;

/// The areas of the client's card and of the texts next to it.
pub(super) struct ClientCardAreas {
    card: Rect,
    /// For the verdicts, which say what the client doesn't know about its requests.
    verdicts: Rect,
    /// For the leader's progress, such as the replicas that it waits for. If this equals
    /// `verdicts`, the progress gets the rows that the verdicts leave.
    progress: Rect,
    /// True if the verdicts are beside the card, so that each one can be in the row of its request.
    has_texts_beside: bool,
}

impl ClientCardAreas {
    /// Splits the client's areas off `area`. Returns `None` if the servers need all of it.
    pub(super) fn split_from(area: &mut Rect) -> Option<Self> {
        if area.width >= MIN_WIDTH_FOR_SIDE_CARD && area.height >= CARD_HEIGHT {
            Some(Self::split_from_left(area))
        } else {
            Self::split_from_bottom(area)
        }
    }

    /// Puts the card to the left of the servers, centred vertically, with the texts below it.
    fn split_from_left(area: &mut Rect) -> Self {
        let mut progress_row = None;
        if area.height > MAX_HEIGHT_WITHOUT_PROGRESS_ROW {
            progress_row = Some(take_bottom(area, 1));
        }

        let column = take_left(area, SIDE_CARD_WIDTH + SIDE_CARD_GAP);
        let card_y = column.y + (column.height - CARD_HEIGHT) / 2;
        let card = Rect::new(column.x, card_y, SIDE_CARD_WIDTH, CARD_HEIGHT);
        let height_below_card = column.bottom() - card.bottom();
        let below_card = Rect::new(column.x, card.bottom(), SIDE_CARD_WIDTH, height_below_card);

        Self {
            card,
            verdicts: below_card,
            progress: progress_row.unwrap_or(below_card),
            has_texts_beside: false,
        }
    }

    /// Puts the card below the servers, with the texts to its right. Returns `None` if `area` is
    /// too low.
    fn split_from_bottom(area: &mut Rect) -> Option<Self> {
        let spare_rows = area.height.checked_sub(MIN_SERVER_HEIGHT)?;
        if spare_rows < MIN_CARD_HEIGHT {
            return None;
        }

        let mut strip = take_bottom(area, spare_rows.min(CARD_HEIGHT));
        // If a row is still spare, it separates the card from the servers.
        if spare_rows > strip.height {
            take_bottom(area, 1);
        }

        // The texts start in the row of the first request, below the card's top edge.
        let card = take_left(&mut strip, BOTTOM_CARD_WIDTH);
        let text_area = take_bottom(&mut strip, card.height - 1);
        Some(Self {
            card,
            verdicts: text_area,
            progress: text_area,
            has_texts_beside: true,
        })
    }

    /// Draws the verdicts on the requests, and then the leader's progress if `shows_progress`.
    pub(super) fn draw_verdicts_and_progress(
        &self,
        input: &FrameInput<'_>,
        shows_progress: bool,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let mut progress_area = if self.has_texts_beside {
            self.draw_verdicts_beside_card(input, theme, buffer)
        } else {
            self.draw_verdicts_below_card(input, theme, buffer)
        };

        if shows_progress && let Some(wordings) = status::describe_leader_progress(input) {
            write_first_fitting_and_take_rows(&wordings, theme.base, &mut progress_area, buffer);
        }
    }

    /// Returns the latest requests, as many as the card has rows for.
    fn visible_requests<'a>(&self, input: &FrameInput<'a>) -> &'a [ClientBar] {
        let requests = &input.view.requests;
        let row_count = usize::from(pane::area_inside_frame(self.card).height);
        &requests[requests.len().saturating_sub(row_count)..]
    }

    /// Writes the verdicts one below the other. Returns the area for the leader's progress.
    fn draw_verdicts_below_card(&self, input: &FrameInput<'_>, theme: &Theme, buffer: &mut Buffer) -> Rect {
        let mut free_area = self.verdicts;
        for request in self.visible_requests(input) {
            if let Some(verdict) = input.hidden_fact_about_request(request) {
                write_first_fitting_and_take_rows(
                    verdict.forms(),
                    theme.hidden_fact_style(),
                    &mut free_area,
                    buffer,
                );
            }
        }

        if self.progress == self.verdicts {
            free_area
        } else {
            self.progress
        }
    }

    /// Writes each verdict in the row of its request. Returns the area for the leader's progress.
    /// It starts at the first pending request after the last verdict, or else below all requests.
    fn draw_verdicts_beside_card(&self, input: &FrameInput<'_>, theme: &Theme, buffer: &mut Buffer) -> Rect {
        let mut free_area = self.verdicts;
        let mut progress_area = None;
        for request in self.visible_requests(input) {
            let area_from_this_row = free_area;
            let mut row = take_top(&mut free_area, 1);

            if let Some(verdict) = input.hidden_fact_about_request(request) {
                write_first_fitting_and_take_rows(
                    &[verdict.without_subject().to_owned()],
                    theme.hidden_fact_style(),
                    &mut row,
                    buffer,
                );
                // The progress must not overwrite this verdict.
                progress_area = None;
            } else if request.end == BarEnd::Waiting && progress_area.is_none() {
                progress_area = Some(area_from_this_row);
            }
        }
        progress_area.unwrap_or(free_area)
    }

    /// Draws the client's card and, if its latest request is pending, the link to that server.
    ///
    /// The link uses only blank cells, so draw the servers and the texts first.
    pub(super) fn draw_card_and_link(
        &self,
        input: &FrameInput<'_>,
        servers: &ServerLayout,
        pane_area: Rect,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let requests = self.visible_requests(input);
        let Some(latest_request) = requests.last() else {
            return;
        };

        let frame_style = theme.accent.remove_modifier(Modifier::BOLD);
        pane::draw_border(pane::ROUND, frame_style, self.card, buffer);
        Pen::new(buffer, pane::edge_row(self.card, self.card.y), 0).write(" client ", theme.accent);

        for (row, request) in (0..).zip(requests) {
            let mut pen = Pen::new(buffer, pane::area_inside_frame(self.card), row);
            draw_request_row(request, input, theme, &mut pen);
        }

        if latest_request.end == BarEnd::Waiting
            && input.view.shown().values
            && let Some(receiver) = request::last_receiver(latest_request)
            && let Some(server_card) = servers.find_card(receiver)
        {
            let is_covered = |cell| {
                self.card.contains(cell)
                    || self.progress.contains(cell)
                    || servers.find_server_at(cell).is_some()
            };
            let route = route::find_route([self.card, server_card], pane_area, is_covered);
            draw_dotted_link(&route, pane_area, theme, buffer);
        }
    }
}

/// Draws one row of the client's card: the request on the left, and its outcome on the right.
fn draw_request_row(request: &ClientBar, input: &FrameInput<'_>, theme: &Theme, pen: &mut Pen<'_>) {
    // One space before, between and after the two texts.
    let spacing = 3;
    let request_text = request::describe_request(request);

    // A long request is truncated, so that the outcome keeps more than half of the row.
    let room_after_request = pen.left().saturating_sub(width(&request_text) + spacing);
    let (outcome, outcome_style) = status::describe_outcome(request, input, theme);
    let outcome = fit(&outcome, room_after_request.max(pen.left() / 2 + 4));
    let request_room = pen.left().saturating_sub(width(&outcome) + spacing);

    pen.skip(1)
        .write(&fit(&request_text, request_room), theme.strong)
        .align_right(width(&outcome) + 1)
        .write(&outcome, outcome_style);
}

/// Writes the first wording that fits into `area` when wrapped, and removes its rows from `area`.
/// Writes nothing if none fits, because a truncated sentence could be false.
fn write_first_fitting_and_take_rows(
    wordings: &[String],
    style: Style,
    area: &mut Rect,
    buffer: &mut Buffer,
) {
    for wording in wordings {
        let lines = wrap(wording, area.width.saturating_sub(2));
        if lines.len() > usize::from(area.height) {
            continue;
        }

        for line in lines {
            let row = take_top(area, 1);
            Pen::new(buffer, row, 0).skip(1).write(&line, style);
        }
        return;
    }
}

/// Draws a dot in each blank cell of `route` that is within `area`.
fn draw_dotted_link(route: &[LinkRouteCell], area: Rect, theme: &Theme, buffer: &mut Buffer) {
    // A bold or italic space belongs to a title, a label or a verdict, so it isn't blank.
    let is_blank = |buffer: &Buffer, position: Position| {
        let cell = &buffer[position];
        cell.symbol() == " " && !cell.modifier.intersects(Modifier::BOLD | Modifier::ITALIC)
    };

    let style = theme.accent.remove_modifier(Modifier::BOLD);
    for &LinkRouteCell { position, .. } in route {
        if area.contains(position) && is_blank(buffer, position) {
            Pen::new(buffer, Rect::new(position.x, position.y, 1, 1), 0).put(glyph::DOT, style);
        }
    }
}
