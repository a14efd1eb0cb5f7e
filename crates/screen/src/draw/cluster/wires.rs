//! The links of an island, with their cuts and their messages. Nothing here covers a card or a sign:
//! a sign that finds its place taken moves along its link, or gets shorter.

use std::collections::{BTreeMap, BTreeSet};

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use super::route::{self, Stop};
use super::seating::Island;
use crate::describe::faults::{Fault, Site};
use crate::describe::server::Standing;
use crate::draw::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::playground::{MessageView, Place};
use crate::state::view::{Host, Motion, Scene};
use crate::types::NodeId;

/// Position of messages if motion is reduced, in thousandths of their way.
const STANDS_AT: u64 = 700;

/// So many cut links are still easy to tell apart.
const FEW_CUTS: usize = 4;

/// A link, with the lower ID first. Both directions share its cells.
type Link = (NodeId, NodeId);

/// The free cells of an island.
struct Wires<'a> {
    island: &'a Island,
    routes: BTreeMap<Link, Vec<Stop>>,
    /// The cells of the signs that are drawn.
    signs: BTreeSet<Position>,
    /// The rows by which a sign may stand above a link that is too short for it.
    rise: u16,
    buffer: &'a mut Buffer,
}

/// Returns the links that work in at least one direction, if at least half of the links of an undivided
/// cluster are cut.
pub(super) fn few_working_links(scene: &Scene<'_>) -> Option<Vec<Link>> {
    let snapshot = scene.snapshot;
    let ids = || snapshot.nodes.iter().map(|node| node.id);
    let links = ids().flat_map(|one| {
        ids()
            .filter(move |other| one < *other)
            .map(move |other| (one, other))
    });
    let (cut, working): (Vec<Link>, Vec<Link>) = links.partition(|&(one, other)| {
        snapshot.cut.contains(&(one, other)) && snapshot.cut.contains(&(other, one))
    });
    (cut.len() > FEW_CUTS && cut.len() >= working.len() && scene.groups().len() < 2).then_some(working)
}

pub(super) fn draw(scene: &Scene<'_>, island: &Island, faults: &[Fault], theme: &Theme, buffer: &mut Buffer) {
    let snapshot = scene.snapshot;
    let is_here = |from, to| island.group.servers.contains(&from) && island.group.servers.contains(&to);
    let mut wires = Wires {
        island,
        routes: BTreeMap::new(),
        signs: BTreeSet::new(),
        // The texts of the course speak of what messages carry.
        rise: if scene.view.course.is_some() { 2 } else { 0 },
        buffer,
    };
    let mut lines: BTreeMap<Link, Style> = BTreeMap::new();
    // The font of the page has no Braille patterns. Single dots are faint enough.
    let is_plain = theme.is_ascii || scene.view.host == Host::Page;
    let dim = if is_plain {
        Modifier::empty()
    } else {
        Modifier::DIM
    };
    let faint = |term| theme.term(term).add_modifier(dim);

    for node in snapshot
        .nodes
        .iter()
        .filter(|node| Standing::of(node, snapshot).is_active())
    {
        let is_member = |id| snapshot.place_in(id, node) != Place::Outsider;
        let others = snapshot
            .nodes
            .iter()
            .filter(|other| other.id != node.id && other.is_up() && is_member(other.id));
        for other in others.filter(|other| is_here(node.id, other.id)) {
            lines.insert((node.id.min(other.id), node.id.max(other.id)), faint(node.term));
        }
    }
    let mut cuts = scene.cut_links();
    let working = few_working_links(scene);
    let shows_working = working.is_some();
    if let Some(working) = working {
        // Each line then means that a link works.
        cuts.retain(|cut| !cut.is_both_ways);
        lines = working.into_iter().map(|link| (link, theme.good)).collect();
    }
    let mut line = |from: NodeId, to: NodeId, style| lines.insert((from.min(to), from.max(to)), style);
    let mut messages = scene.messages();
    messages.retain(|message| is_here(message.envelope.from, message.envelope.to));
    let has_line = |from, to| {
        let is_open = |ends| !snapshot.cut.contains(&ends);
        !shows_working || is_open((from, to)) || is_open((to, from))
    };
    for message in messages
        .iter()
        .rev()
        .filter(|message| has_line(message.envelope.from, message.envelope.to))
    {
        let is_chosen = scene.is_chosen(message);
        let style = if is_chosen {
            theme.accent
        } else {
            faint(message.envelope.term)
        };
        line(message.envelope.from, message.envelope.to, style);
    }
    for cut in cuts.into_iter().filter(|cut| is_here(cut.from, cut.to)) {
        line(cut.from, cut.to, theme.wall);
        let way = wires.way(cut.from, cut.to);
        let sign = match wires.arrow(cut.from, cut.to, ['→', '←', '↓', '↑']) {
            _ if cut.is_both_ways => glyph::DOWN.to_string(),
            '←' => format!("{}←", glyph::DOWN),
            arrow => format!("{arrow}{}", glyph::DOWN),
        };
        wires.put(&way, 500, &[sign], theme.wall.add_modifier(Modifier::BOLD));
    }
    wires.put_faults(faults, &mut lines, theme);

    // A broadcast has one label, and the other copies are only arrows. A beginner can't know that.
    let mut labelled = BTreeSet::new();
    for message in messages {
        let is_first = labelled.insert((message.envelope.from, scene.carried(message)));
        let has_label = is_first || scene.is_chosen(message) || scene.view.course.is_some();
        wires.put_message(scene, message, has_label, theme);
    }
    wires.draw_lines(&lines, is_plain);
}

impl Wires<'_> {
    fn is_card(&self, cell: Position) -> bool {
        self.island.seats.iter().any(|(_, card)| card.contains(cell))
    }

    fn card(&self, id: NodeId) -> Rect {
        let seat = self.island.seats.iter().find(|(own, _)| *own == id);
        seat.map_or(Rect::ZERO, |(_, card)| *card)
    }

    /// Returns the arrow that points from one server to another.
    fn arrow(&self, from: NodeId, to: NodeId, [right, left, down, up]: [char; 4]) -> char {
        let (from, to) = (self.card(from), self.card(to));
        // A cell is twice as high as it is wide.
        match (
            from.x.abs_diff(to.x) >= 2 * from.y.abs_diff(to.y),
            from.x < to.x,
            from.y < to.y,
        ) {
            (true, true, _) => right,
            (true, false, _) => left,
            (false, _, true) => down,
            (false, _, false) => up,
        }
    }

    /// Returns the cells from one server to another.
    fn way(&mut self, from: NodeId, to: NodeId) -> Vec<Stop> {
        let link = (from.min(to), from.max(to));
        if !self.routes.contains_key(&link) {
            let ends = [self.card(link.0), self.card(link.1)];
            let route = route::between(ends, self.island.inner, |cell| self.is_card(cell));
            self.routes.insert(link, route);
        }
        let mut way = self.routes[&link].clone();
        if from > to {
            way.reverse();
        }
        way
    }

    /// Names the faults of links. A fault of all links is written on the longest one.
    fn put_faults(&mut self, faults: &[Fault], lines: &mut BTreeMap<Link, Style>, theme: &Theme) {
        let servers = &self.island.group.servers;
        for fault in faults {
            let link = match fault.site {
                Site::Link(from, to) if servers.contains(&from) && servers.contains(&to) => {
                    Some((from.min(to), from.max(to)))
                }
                Site::AllLinks => lines
                    .keys()
                    .copied()
                    .max_by_key(|link| self.way(link.0, link.1).len()),
                Site::Link(..) | Site::AllDisks | Site::Server(_) => None,
            };

            if let Some(link) = link {
                lines.entry(link).or_insert(theme.faint);
                let way = self.way(link.0, link.1);
                self.put(&way, 500, &fault.words, theme.bad);
            }
        }
    }

    fn put_message(&mut self, scene: &Scene<'_>, message: &MessageView, has_label: bool, theme: &Theme) {
        let envelope = &message.envelope;
        let way = self.way(envelope.from, envelope.to);
        let share = match theme.motion {
            Motion::Smooth => {
                let mut drawn = message.clone();
                drawn.sent = scene.departure(message);
                drawn.travelled_permille(scene.snapshot.now)
            }
            Motion::Reduced => STANDS_AT,
        };
        let is_chosen = scene.is_chosen(message);
        if scene.is_dot(message) {
            let is_answer = envelope.message.result().is_some();
            let dot = if is_answer {
                glyph::HEARTBEAT_ANSWER
            } else {
                glyph::HEARTBEAT
            };
            let style = if is_chosen {
                theme.chosen
            } else {
                theme.term(envelope.term)
            };
            // A heartbeat is not worth a wrong place.
            let at = place(&way, share);
            let only = if is_chosen {
                &way[..]
            } else {
                way.get(at..=at).unwrap_or_default()
            };
            return self.put(only, share, &[dot.to_string()], style);
        }
        let text = scene.carried(message);
        let arrow = self.arrow(envelope.from, envelope.to, ['▸', '◂', '▾', '▴']);
        let forms = match arrow {
            '◂' => [format!("{arrow} {text} "), format!("{arrow}{text}")],
            _ => [format!(" {text} {arrow}"), format!("{text}{arrow}")],
        };
        let shortest = if width(&text) == 1 {
            text
        } else {
            arrow.to_string()
        };
        let forms: Vec<String> = forms
            .into_iter()
            .skip(usize::from(envelope.message.result().is_some()))
            .filter(|_| has_label)
            .chain([shortest])
            .collect();
        let style = if is_chosen {
            theme.chosen
        } else {
            theme.term_block(envelope.term)
        };
        self.put(&way, share, &forms, style.add_modifier(Modifier::BOLD));
    }

    /// Draws the first form of a sign that fits, as near as possible to its share of the way.
    fn put(&mut self, way: &[Stop], share: u64, forms: &[String], style: Style) {
        let at = place(way, share);
        let mut stops: Vec<(usize, &Stop)> = way.iter().enumerate().collect();
        stops.sort_by_key(|(place, _)| place.abs_diff(at));
        for form in forms {
            let columns = width(form);
            let rise = if columns > 1 { self.rise } else { 0 };
            let cells = (0..=rise).flat_map(|rows| {
                stops
                    .iter()
                    .map(move |(_, stop)| (stop.cell.x, stop.cell.y.saturating_sub(rows)))
            });
            let areas = cells.flat_map(|(x, y)| {
                [columns / 2, 0, columns.saturating_sub(1)]
                    .map(|left| Rect::new(x.saturating_sub(left), y, columns, 1))
            });
            let is_free =
                |cell| self.island.inner.contains(cell) && !self.signs.contains(&cell) && !self.is_card(cell);
            if let Some(area) = areas.into_iter().find(|area| area.positions().all(is_free)) {
                self.signs.extend(area.positions());
                Pen::new(self.buffer, area, 0).write(form, style);
                return;
            }
        }
    }

    fn draw_lines(&mut self, lines: &BTreeMap<Link, Style>, is_plain: bool) {
        let mut cells: BTreeMap<Position, (u8, Style)> = BTreeMap::new();
        for (&(from, to), &style) in lines {
            for Stop { cell, dots } in self.way(from, to) {
                cells.entry(cell).or_insert((0, style)).0 |= dots;
            }
        }
        for (cell, (dots, style)) in cells.into_iter().filter(|(cell, _)| !self.signs.contains(cell)) {
            let pattern = char::from_u32(0x2800 + u32::from(dots)).filter(|_| !is_plain);
            Pen::new(self.buffer, Rect::new(cell.x, cell.y, 1, 1), 0)
                .put(pattern.unwrap_or(glyph::DOT), style);
        }
    }
}

/// Returns the stop at a share of a way, in thousandths.
fn place(way: &[Stop], share: u64) -> usize {
    let share = usize::try_from(share.min(1000)).unwrap_or(1000);
    (way.len().saturating_sub(1) * share + 500) / 1000
}
