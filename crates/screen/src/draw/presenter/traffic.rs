//! Messages beside the lanes. In each group, a line joins the server that asks with those it asks.

use std::cmp::Reverse;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use crate::cluster::speed::is_routine;
use crate::describe::server::Standing;
use crate::draw::logs::table::Lane;
use crate::draw::text::{Pen, fit, width};
use crate::draw::theme::{Theme, glyph};
use crate::playground::MessageView;
use crate::state::view::Scene;
use crate::types::NodeId;

/// Returns the server that has asked, and the one that it has asked.
fn ends(message: &MessageView) -> (NodeId, NodeId) {
    let envelope = &message.envelope;
    match envelope.message.result() {
        Some(_) => (envelope.to, envelope.from),
        None => (envelope.from, envelope.to),
    }
}

pub(super) fn draw(scene: &Scene<'_>, lanes: &[Lane<'_>], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    if area.width > 3 {
        for group in lanes.chunk_by(|one, other| one.group == other.group) {
            draw_group(scene, group, theme, area, buffer);
        }
    }
}

fn draw_group(scene: &Scene<'_>, lanes: &[Lane<'_>], theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let snapshot = scene.snapshot;
    let messages = scene.messages();
    let active = lanes
        .iter()
        .filter(|lane| Standing::of(lane.node, snapshot).is_active());
    let Some(hub) = active
        .max_by_key(|lane| (lane.node.term, Reverse(lane.node.id)))
        .map(|lane| lane.node)
    else {
        return;
    };
    let row = |lane: &Lane<'_>| lane.area.y - area.y + lane.area.height / 2;
    let joined: Vec<&Lane<'_>> = lanes.iter().filter(|lane| lane.node.is_up()).collect();
    let [first, .., last] = joined[..] else { return };
    let line = theme.term(hub.term);
    for y in (row(first)..row(last)).filter(|y| joined.iter().all(|lane| row(lane) != *y)) {
        Pen::new(buffer, area, y).put('│', line);
    }
    let room = area.width - 1;
    for lane in joined {
        let id = lane.node.id;
        let own = messages.iter().find(|message| ends(message) == (hub.id, id));
        let cuts = [(hub.id, id), (id, hub.id)].map(|link| snapshot.cut.contains(&link));
        let (text, style) = match (own, cuts) {
            (Some(message), _) => sign(scene, message, room, theme),
            (None, [true, true]) => (glyph::DOWN.to_string(), theme.bad),
            (None, [true, false]) => (format!("→{}", glyph::DOWN), theme.bad),
            (None, [false, true]) => (format!("{}←", glyph::DOWN), theme.bad),
            (None, [false, false]) => (String::new(), line),
        };
        let corner = match row(lane) {
            y if y == row(first) => '╭',
            y if y == row(last) => '╰',
            _ => '├',
        };
        Pen::new(buffer, area, row(lane))
            .put(corner, line)
            .write(&"─".repeat(usize::from(room.saturating_sub(width(&text)))), line)
            .write(&text, style);
        // A rival's message has no line, so it names its server.
        let is_rivals = |message: &&&MessageView| {
            let (asking, asked) = ends(message);
            asking != hub.id && asked == id && !is_routine(message, snapshot)
        };
        if let Some(message) = messages.iter().find(is_rivals).filter(|_| lane.area.height > 1) {
            let name = ends(message).0.to_string();
            let (text, style) = sign(scene, message, room.saturating_sub(width(&name)), theme);
            Pen::new(buffer, area, row(lane) - 1)
                .skip(1)
                .write(&name, theme.strong)
                .write(&text, style);
        }
    }
}

/// Returns what a message carries, with an arrow to or from the lane.
fn sign(scene: &Scene<'_>, message: &MessageView, room: u16, theme: &Theme) -> (String, Style) {
    let (term, is_answer) = (message.envelope.term, message.envelope.message.result().is_some());
    if is_routine(message, scene.snapshot) {
        let dot = if is_answer {
            glyph::HEARTBEAT_ANSWER
        } else {
            glyph::HEARTBEAT
        };
        return (dot.to_string(), theme.term(term));
    }
    let text = scene.carried(message);
    let text = fit(&text, room.saturating_sub(1));
    let style = if scene.is_chosen(message) {
        theme.chosen
    } else {
        theme.term_block(term)
    };
    (
        if is_answer {
            format!("◂{text}")
        } else {
            format!("{text}▸")
        },
        style,
    )
}
