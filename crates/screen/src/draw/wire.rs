//! Cut links, and messages in flight.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use super::ring::Ring;
use crate::cluster::speed::is_routine;
use crate::describe::message::letters;
use crate::draw::theme::{Theme, glyph};
use crate::playground::{MessageView, Snapshot};
use crate::state::view::Motion;
use crate::types::{Message, NodeId};

/// Length of the trail behind a message, in cells.
const TRAIL: usize = 3;

/// Position of messages if motion is reduced, in thousandths of their way.
pub const STANDS_AT: u64 = 700;

/// Returns the displayed position of a message, in thousandths of its way.
fn travelled(message: &MessageView, snapshot: &Snapshot, theme: &Theme) -> u64 {
    match theme.motion {
        Motion::Smooth => message.travelled_permille(snapshot.now),
        Motion::Reduced => STANDS_AT,
    }
}

/// Draws routine messages, then cut links, then other messages. The selected message is drawn last,
/// on top of everything.
pub fn draw(
    snapshot: &Snapshot,
    chosen: Option<&MessageView>,
    ring: &Ring,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let (routine, telling): (Vec<_>, Vec<_>) = snapshot
        .messages
        .iter()
        .partition(|message| is_routine(message, snapshot));
    for message in routine {
        draw_routine(message, snapshot, ring, theme, buffer);
    }
    draw_cuts(snapshot, ring, theme, buffer);
    for message in telling {
        draw_telling(message, snapshot, ring, theme, buffer);
    }
    if let Some(message) = chosen {
        draw_chosen(message, snapshot, ring, theme, buffer);
    }
}

/// Draws the whole way of the selected message, and the message in reverse.
fn draw_chosen(message: &MessageView, snapshot: &Snapshot, ring: &Ring, theme: &Theme, buffer: &mut Buffer) {
    let way = way(ring, message.envelope.from, message.envelope.to);
    let Some(here) = place(&way, travelled(message, snapshot, theme)) else {
        return;
    };
    for &cell in &way {
        if buffer.cell(cell).is_some_and(|cell| cell.symbol() == " ") {
            put(buffer, cell, glyph::DOT, theme.chosen);
        }
    }
    let (letter, verdict) = letters(&message.envelope.message);
    let style = theme.chosen.add_modifier(Modifier::BOLD | Modifier::REVERSED);
    let (x, y) = way[here];
    put(buffer, (x, y), letter, style);
    if let Some(verdict) = verdict.filter(|_| x + 1 < ring.inner.right()) {
        put(buffer, (x + 1, y), verdict, style);
    }
}

/// Draws links that were cut individually. Partitions are drawn as walls.
pub fn draw_cuts(snapshot: &Snapshot, ring: &Ring, theme: &Theme, buffer: &mut Buffer) {
    for &(from, to) in &snapshot.cut {
        let is_both_ways = snapshot.cut.contains(&(to, from));
        if is_parted(snapshot, from, to) || is_both_ways && from > to {
            continue;
        }
        let mut way = way(ring, from, to);
        // Only use cells that no label covers, so that the marks are visible.
        way.retain(|&cell| !ring.seats.iter().any(|seat| seat.covers(cell.into())));
        for &cell in &way {
            put(buffer, cell, glyph::DOT, theme.wall);
        }
        let cross = theme.wall.add_modifier(Modifier::BOLD);
        if is_both_ways {
            mark(buffer, &way, 500, glyph::CUT, cross);
        } else {
            mark(buffer, &way, 400, arrow(&way), cross);
            mark(buffer, &way, 750, glyph::CUT, cross);
        }
    }
}

/// Returns true if a partition separates two servers.
fn is_parted(snapshot: &Snapshot, from: NodeId, to: NodeId) -> bool {
    let group = |node| snapshot.partition.iter().position(|group| group.contains(&node));
    !snapshot.partition.is_empty() && (group(from) != group(to) || group(from).is_none())
}

/// Returns an arrow in the direction that is cut, for links that are cut in one direction only.
fn arrow(way: &[(u16, u16)]) -> char {
    let (Some(&first), Some(&last)) = (way.first(), way.last()) else {
        return glyph::DOT;
    };
    let across = last.0.abs_diff(first.0);
    let down = last.1.abs_diff(first.1) * 2;
    match (across >= down, last.0 >= first.0, last.1 >= first.1) {
        (true, true, _) => '→',
        (true, false, _) => '←',
        (false, _, true) => '↓',
        (false, _, false) => '↑',
    }
}

fn draw_routine(message: &MessageView, snapshot: &Snapshot, ring: &Ring, theme: &Theme, buffer: &mut Buffer) {
    let way = way(ring, message.envelope.from, message.envelope.to);
    let symbol = match &message.envelope.message {
        gossip @ Message::Gossip(_) => gossip.kind().letter(),
        message if message.result().is_some() => glyph::HEARTBEAT_ANSWER,
        _ => glyph::HEARTBEAT,
    };
    let style = theme.term(message.envelope.term);
    mark(buffer, &way, travelled(message, snapshot, theme), symbol, style);
}

fn draw_telling(message: &MessageView, snapshot: &Snapshot, ring: &Ring, theme: &Theme, buffer: &mut Buffer) {
    let way = way(ring, message.envelope.from, message.envelope.to);
    let Some(here) = place(&way, travelled(message, snapshot, theme)) else {
        return;
    };
    let style = theme.term(message.envelope.term);
    let trail = match theme.motion {
        Motion::Smooth => TRAIL,
        Motion::Reduced => 0,
    };
    for &cell in &way[here.saturating_sub(trail)..here] {
        if buffer.cell(cell).is_some_and(|cell| cell.symbol() == " ") {
            put(buffer, cell, glyph::DOT, style);
        }
    }
    let (letter, verdict) = letters(&message.envelope.message);
    let style = style.add_modifier(Modifier::BOLD);
    let (x, y) = way[here];
    put(buffer, (x, y), letter, style);
    if let Some(verdict) = verdict.filter(|_| x + 1 < ring.inner.right()) {
        put(buffer, (x + 1, y), verdict, style);
    }
}

/// Returns true if a message with this letter, or a response to one, is in flight.
pub fn shows(snapshot: &Snapshot, letter: char) -> bool {
    let mut messages = snapshot.messages.iter();
    messages.any(|message| letters(&message.envelope.message).0.eq_ignore_ascii_case(&letter))
}

/// Returns the cells between the labels of two servers.
fn way(ring: &Ring, from: NodeId, to: NodeId) -> Vec<(u16, u16)> {
    let (Some(from), Some(to)) = (ring.seat(from), ring.seat(to)) else {
        return Vec::new();
    };
    let (start, end) = (centre(from.head()), centre(to.head()));
    let steps = (end.0 - start.0).abs().max((end.1 - start.1).abs()).max(1);
    let mut cells = Vec::new();
    for step in 0..=steps {
        let along = |start: i32, end: i32| {
            let twice = 2 * (end - start) * step + steps * (end - start).signum();
            u16::try_from(start + twice / (2 * steps)).unwrap_or(0)
        };
        let cell = (along(start.0, end.0), along(start.1, end.1));
        let is_covered = from.covers(cell.into()) || to.covers(cell.into());
        if !is_covered {
            cells.push(cell);
        }
    }
    cells
}

fn centre(area: Rect) -> (i32, i32) {
    (
        i32::from(area.x) + i32::from(area.width) / 2,
        i32::from(area.y) + i32::from(area.height.saturating_sub(1)) / 2,
    )
}

/// Returns the cell at this position of a way, in thousandths.
fn place(way: &[(u16, u16)], permille: u64) -> Option<usize> {
    let last = way.len().checked_sub(1)?;
    let permille = usize::try_from(permille.min(1000)).unwrap_or(1000);
    Some((last * permille + 500) / 1000)
}

fn mark(buffer: &mut Buffer, way: &[(u16, u16)], permille: u64, symbol: char, style: Style) {
    if let Some(here) = place(way, permille) {
        put(buffer, way[here], symbol, style);
    }
}

fn put(buffer: &mut Buffer, cell: (u16, u16), symbol: char, style: Style) {
    if let Some(cell) = buffer.cell_mut(cell) {
        cell.set_char(symbol).set_style(style);
    }
}
