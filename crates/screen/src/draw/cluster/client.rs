//! The client as a card, with what it was told. While a request waits, a dotted line leads to its server.
//!
//! In the simulator, a request takes no time to arrive, so nothing travels on that line.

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
use crate::state::view::PaneInput;

/// Width of an area from which the client is beside the servers.
const BESIDE_FROM: u16 = 76;
/// Width of the card beside the servers, and of the gap after it.
const COLUMNS: u16 = 20;
const GAP: u16 = 3;
/// Width of the card below the servers.
const COLUMNS_BELOW: u16 = 28;
/// Height that a card below the servers leaves to them.
const SERVER_ROWS: u16 = 11;
/// Height above which the servers can spare a row for the remark.
const SPACIOUS: u16 = 16;

/// The place of the client.
pub(super) struct ClientCardAreas {
    card: Rect,
    /// For what the client does not know.
    verdicts: Rect,
    /// For the copies that the leader waits for. If this is the area of the verdicts, it gets their rest.
    remark: Rect,
    /// True if the verdicts are beside the card, so that each one can have the row of its request.
    has_texts_beside: bool,
}

impl ClientCardAreas {
    /// Takes the place from an area. Returns `None` if the servers need all of it.
    pub(super) fn take(area: &mut Rect) -> Option<Self> {
        if area.width >= BESIDE_FROM && area.height >= 4 {
            let own_row = (area.height > SPACIOUS).then(|| take_bottom(area, 1));
            let mut side = take_left(area, COLUMNS + GAP);
            side.width = COLUMNS;
            let card = Rect::new(side.x, side.y + (side.height - 4) / 2, COLUMNS, 4);
            let below = Rect::new(side.x, card.bottom(), COLUMNS, side.bottom() - card.bottom());
            let remark = own_row.unwrap_or(below);
            return Some(Self {
                card,
                verdicts: below,
                remark,
                has_texts_beside: false,
            });
        }

        let spare = area.height.checked_sub(SERVER_ROWS).filter(|rows| *rows >= 3)?;
        let mut remark = take_bottom(area, spare.min(4));
        take_bottom(area, (spare - remark.height).min(1));
        let card = take_left(&mut remark, COLUMNS_BELOW);
        let remark = take_bottom(&mut remark, card.height - 1);
        Some(Self {
            card,
            verdicts: remark,
            remark,
            has_texts_beside: true,
        })
    }

    /// Draws the verdicts on the requests, and then the remark.
    pub(super) fn draw_texts(
        &self,
        input: &PaneInput<'_>,
        has_remark: bool,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let mut rest = if self.has_texts_beside {
            self.draw_verdicts_beside(input, theme, buffer)
        } else {
            self.draw_verdicts_below(input, theme, buffer)
        };
        let remark = status::progress(input).filter(|_| has_remark).unwrap_or_default();
        write_whole(&remark, theme.base, &mut rest, buffer);
    }

    /// Returns the requests that have a row in the card.
    fn shown_requests<'a>(&self, input: &PaneInput<'a>) -> &'a [ClientBar] {
        let requests = input.view.shown_requests();
        let rows = usize::from(pane::inner(self.card).height);
        &requests[requests.len().saturating_sub(rows)..]
    }

    /// Returns the area for the remark.
    fn draw_verdicts_below(&self, input: &PaneInput<'_>, theme: &Theme, buffer: &mut Buffer) -> Rect {
        let mut rest = self.verdicts;
        for bar in self.shown_requests(input) {
            if let Some(verdict) = input.verdict_on_request(bar) {
                write_whole(verdict.forms(), theme.verdict(), &mut rest, buffer);
            }
        }
        if self.remark == self.verdicts {
            rest
        } else {
            self.remark
        }
    }

    /// Writes each verdict in the row of its request. Returns the area for the remark, which begins in the
    /// row of the request that waits, or else below all requests.
    fn draw_verdicts_beside(&self, input: &PaneInput<'_>, theme: &Theme, buffer: &mut Buffer) -> Rect {
        let mut rest = self.verdicts;
        let mut from_waiting_request = None;
        for bar in self.shown_requests(input) {
            let from_this_row = rest;
            let mut row = take_top(&mut rest, 1);
            if let Some(verdict) = input.verdict_on_request(bar) {
                write_whole(&[verdict.brief().to_owned()], theme.verdict(), &mut row, buffer);
                from_waiting_request = None;
            } else if bar.end == BarEnd::Waiting {
                from_waiting_request.get_or_insert(from_this_row);
            }
        }
        from_waiting_request.unwrap_or(rest)
    }

    /// Draws the client. Its link uses the cells that the servers and the texts leave, so they come first.
    pub(super) fn draw(
        &self,
        input: &PaneInput<'_>,
        layout: &ServerLayout,
        area: Rect,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let requests = self.shown_requests(input);
        if requests.is_empty() {
            return;
        }

        pane::outline(
            pane::ROUND,
            theme.accent.remove_modifier(Modifier::BOLD),
            self.card,
            buffer,
        );
        Pen::new(buffer, pane::edge(self.card, self.card.y), 0).write(" client ", theme.accent);

        let inner = pane::inner(self.card);
        for (row, bar) in (0..).zip(requests) {
            let left = inner.width.saturating_sub(width(&request::sent(bar)) + 3);
            let (outcome, style) = status::outcome(bar, theme, left.max(inner.width / 2 + 4));
            let room = inner.width.saturating_sub(width(&outcome) + 3);
            Pen::new(buffer, inner, row)
                .skip(1)
                .write(&fit(&request::sent(bar), room), theme.strong)
                .align_right(width(&outcome) + 1)
                .write(&outcome, style);
        }

        if let Some(latest) = requests.last()
            && latest.end == BarEnd::Waiting
            && let Some(seat) = request::receiver(latest).and_then(|id| layout.seat(id))
        {
            let is_card = |cell| {
                self.card.contains(cell) || self.remark.contains(cell) || layout.node_at(cell).is_some()
            };
            let way = route::between([self.card, seat], area, is_card);
            draw_link(&way, area, theme, buffer);
        }
    }
}

/// Writes the first form that fits into the area, and takes its rows. Half a sentence could be false.
fn write_whole(forms: &[String], style: Style, area: &mut Rect, buffer: &mut Buffer) {
    let mut wrapped = forms.iter().map(|form| wrap(form, area.width.saturating_sub(2)));
    let lines = wrapped.find(|lines| lines.len() <= usize::from(area.height));
    for line in lines.unwrap_or_default() {
        Pen::new(buffer, take_top(area, 1), 0).skip(1).write(&line, style);
    }
}

fn draw_link(way: &[LinkRouteCell], area: Rect, theme: &Theme, buffer: &mut Buffer) {
    // The spaces in a title, a label or a verdict are not free.
    let is_free = |buffer: &Buffer, cell: Position| {
        let is_in_text = |modifier: Modifier| modifier.intersects(Modifier::BOLD | Modifier::ITALIC);
        area.contains(cell) && buffer[cell].symbol() == " " && !is_in_text(buffer[cell].modifier)
    };

    let style = theme.accent.remove_modifier(Modifier::BOLD);
    for LinkRouteCell { cell, .. } in way {
        if is_free(buffer, *cell) {
            Pen::new(buffer, Rect::new(cell.x, cell.y, 1, 1), 0).put(glyph::DOT, style);
        }
    }
}
