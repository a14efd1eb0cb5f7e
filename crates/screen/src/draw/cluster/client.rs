//! The client as a card, with what it was told. Its latest request travels to a server, and the answer
//! returns.
//!
//! In the simulator, a request takes no time. So its way is only drawn, in the moments after it.

use std::time::Duration;

use raft_consensus::types::VirtualTime;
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

/// The virtual time for the way between the client and a server.
const TRAVEL: Duration = Duration::from_millis(12);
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
        let mut rest = self.verdicts;
        for bar in input.view.shown_requests() {
            if let Some(verdict) = input.verdict_on_request(bar) {
                write_whole(verdict.forms(), theme.verdict(), &mut rest, buffer);
            }
        }

        if self.remark != self.verdicts {
            rest = self.remark;
        }
        let remark = status::progress(input).filter(|_| has_remark).unwrap_or_default();
        write_whole(&remark, theme.base, &mut rest, buffer);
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
        let requests = input.view.shown_requests();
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
        let shown = &requests[requests.len().saturating_sub(inner.height.into())..];
        for (row, bar) in (0..).zip(shown) {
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
            && let Some(seat) = request::receiver(latest).and_then(|id| layout.seat(id))
        {
            let is_card = |cell| {
                self.card.contains(cell) || self.remark.contains(cell) || layout.node_at(cell).is_some()
            };
            let way = route::between([self.card, seat], area, is_card);
            draw_link(latest, input.snapshot.now, &way, area, theme, buffer);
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

fn draw_link(
    bar: &ClientBar,
    now: VirtualTime,
    way: &[LinkRouteCell],
    area: Rect,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let travelled = |since: VirtualTime| {
        let share = now.since(since).as_nanos() * way.len() as u128 / TRAVEL.as_nanos();
        usize::try_from(share).ok().filter(|stops| *stops < way.len())
    };
    let sent = bar.tries.last().map_or(bar.called, |(at, _)| *at);
    let message = match bar.end.at() {
        Some(answered) => travelled(answered).map(|stops| (way.len() - 1 - stops, request::outcome(bar))),
        None => travelled(sent).map(|stops| (stops, request::sent(bar))),
    };
    if message.is_none() && bar.end != BarEnd::Waiting {
        return;
    }

    // The spaces in a title, a label or a verdict are not free.
    let is_free = |buffer: &Buffer, cell: Position| {
        let is_in_text = |modifier: Modifier| modifier.intersects(Modifier::BOLD | Modifier::ITALIC);
        area.contains(cell) && buffer[cell].symbol() == " " && !is_in_text(buffer[cell].modifier)
    };

    let mut label = Rect::ZERO;
    if let Some((at, text)) = message {
        let text = fit(&text, 8);
        let mut stops: Vec<(usize, &LinkRouteCell)> = way.iter().enumerate().collect();
        stops.sort_by_key(|(place, _)| place.abs_diff(at));

        let mut places = stops
            .iter()
            .map(|(_, stop)| Rect::new(stop.cell.x, stop.cell.y, width(&text), 1));
        if let Some(place) = places.find(|place| place.positions().all(|cell| is_free(buffer, cell))) {
            Pen::new(buffer, place, 0).write(&text, theme.chosen);
            label = place;
        }
    }

    let style = theme.accent.remove_modifier(Modifier::BOLD);
    for LinkRouteCell { cell, .. } in way {
        if is_free(buffer, *cell) && !label.contains(*cell) {
            Pen::new(buffer, Rect::new(cell.x, cell.y, 1, 1), 0).put(glyph::DOT, style);
        }
    }
}
