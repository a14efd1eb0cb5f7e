//! The links of an island, with their cuts and their messages. Nothing here covers a card or a sign:
//! a sign that finds its place taken moves along its link, or gets shorter.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Message, NodeId};
use raft_simulator::playground::MessageView;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use super::beside;
use super::lines::{UndirectedLink, faint, few_working_links, is_plain, lines_of_roles};
use super::route::{self, LinkRouteCell};
use super::seating::PartitionGroupLayout;
use crate::describe::election::{
    ElectionContention, ElectionMessageRole, VoteTally, campaigns, is_about_votes, link_of,
};
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::draw::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Motion, PaneInput};

/// Position of messages if motion is reduced, in thousandths of their way.
const STANDS_AT: u64 = 700;

/// Length of the line behind a message that has no link drawn, in cells.
const TRAIL: usize = 5;

/// The free cells of an island.
struct NetworkLinkCanvas<'a> {
    island: &'a PartitionGroupLayout,
    routes: BTreeMap<UndirectedLink, Vec<LinkRouteCell>>,
    /// The cells of the signs that are drawn.
    signs: BTreeSet<Position>,
    /// The cells behind the messages whose links are not drawn.
    trails: Vec<(LinkRouteCell, Style)>,
    /// The rows by which a sign may stand above a link that is too short for it.
    rise: u16,
    buffer: &'a mut Buffer,
}

/// Returns the servers that have got a remark on their role.
pub(super) fn draw(
    input: &PaneInput<'_>,
    island: &PartitionGroupLayout,
    faults: &[FaultLabel],
    theme: &Theme,
    buffer: &mut Buffer,
) -> BTreeSet<NodeId> {
    let cluster = input.snapshot;
    let is_here = |from, to| island.has_link((from, to));
    let is_course = input.view.course.is_some();
    let mut wires = NetworkLinkCanvas {
        island,
        routes: BTreeMap::new(),
        signs: BTreeSet::new(),
        trails: Vec::new(),
        // The texts of the course speak of what messages carry.
        rise: if is_course { 2 } else { 0 },
        buffer,
    };
    let remarked = wires.put_beside_cards(input, theme);

    let mut lines = lines_of_roles(input, island, theme);
    let mut cuts = input.cut_links();
    let working = few_working_links(input);
    let shows_working = working.is_some();
    if let Some(working) = working {
        // Each line then means that a link works.
        cuts.retain(|cut| !cut.is_both_ways);
        lines = working.into_iter().map(|link| (link, theme.good)).collect();
    }

    let mut messages = input.messages();
    messages.retain(|message| island.has_link(link_of(message)));
    // The requests of several candidates would join all servers, and hide the lines of the votes.
    let is_contested = input.contest(&island.group.servers) != ElectionContention::None;
    if is_contested && !shows_working {
        // A line that passes behind a card would look like a vote of that server.
        lines.retain(|link, _| route::is_unbroken(&wires.way(link.0, link.1)));
    }
    let has_line = |message: &MessageView| {
        let (from, to) = link_of(message);
        let is_open = |ends| !cluster.cut.contains(&ends);
        let is_left_out = is_contested && is_about_votes(message) && !input.is_chosen(message);
        !is_left_out && (!shows_working || is_open((from, to)) || is_open((to, from)))
    };
    for message in messages.iter().rev().filter(|message| has_line(message)) {
        let style = faint(message.envelope.term, input, theme);
        if input.is_chosen(message) {
            lines.insert(link_of(message), theme.accent);
        } else if is_about_votes(message) {
            lines.entry(link_of(message)).or_insert(style);
        } else {
            lines.insert(link_of(message), style);
        }
    }

    for cut in cuts.into_iter().filter(|cut| is_here(cut.from, cut.to)) {
        lines.insert((cut.from.min(cut.to), cut.from.max(cut.to)), theme.wall);
        let way = wires.way(cut.from, cut.to);
        let sign = match wires.arrow(cut.from, cut.to, ['→', '←', '↓', '↑']) {
            _ if cut.is_both_ways => glyph::DOWN.to_string(),
            '←' => format!("{}←", glyph::DOWN),
            arrow => format!("{arrow}{}", glyph::DOWN),
        };
        wires.put(&way, 500, &[sign], theme.wall.add_modifier(Modifier::BOLD));
    }
    // In an election, the one label of a link is that of its message. The header still names the fault.
    let of_election = messages.iter().filter(|message| is_about_votes(message));
    let busy: BTreeSet<UndirectedLink> = of_election.map(|message| link_of(message)).collect();
    wires.put_faults(faults, &mut lines, &busy, theme);

    wires.put_messages(input, &messages, &lines, is_contested, theme);
    wires.draw_lines(&lines, is_plain(input, theme));
    remarked
}

/// How much a message says.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MessageDetailLevel {
    /// Its content and its direction.
    Label,
    /// The same after the name of its sender, for a request of one of several candidates.
    Signed,
    /// One sign.
    Brief,
    /// Only its direction, because another message has the label of its link.
    Arrow,
}

/// Returns the share of its way at which a message is drawn, in thousandths.
fn share_of(message: &MessageView, input: &PaneInput<'_>, theme: &Theme) -> u64 {
    match theme.motion {
        Motion::Smooth => {
            let mut drawn = message.clone();
            drawn.sent = input.departure(message);
            drawn.travelled_permille(input.snapshot.now)
        }
        Motion::Reduced => STANDS_AT,
    }
}

impl NetworkLinkCanvas<'_> {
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
    fn way(&mut self, from: NodeId, to: NodeId) -> Vec<LinkRouteCell> {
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

    /// Writes the verdicts, and the votes of each candidate whose card is too small for them. Returns the
    /// servers whose verdict on their role has found a place.
    fn put_beside_cards(&mut self, input: &PaneInput<'_>, theme: &Theme) -> BTreeSet<NodeId> {
        let mut remarked = BTreeSet::new();
        for &(id, card) in &self.island.seats {
            let Some(node) = input.snapshot.node(id) else {
                continue;
            };
            for verdict in input.verdicts(node) {
                let is_placed = self.put_beside(id, verdict.forms(), true, theme.verdict());
                if is_placed && input.verdict_on_role(node) == Some(verdict) {
                    remarked.insert(id);
                }
            }

            if card.height == 1
                && campaigns(node)
                && let Some(tally) = VoteTally::of(node, input.snapshot)
            {
                let forms = tally.lists(input.story.names());
                let style = theme.term(node.term).add_modifier(Modifier::BOLD);
                self.put_beside(id, &forms, false, style);
            }
        }
        remarked
    }

    /// `has_name` is true if all forms but the last one name their server. Returns false if no form fits.
    fn put_beside(&mut self, id: NodeId, forms: &[String], has_name: bool, style: Style) -> bool {
        let others = self.island.seats.iter().filter(|(other, _)| *other != id);
        let ways = others.flat_map(|(other, _)| self.way(id, *other));
        let links: BTreeSet<Position> = ways.map(|stop| stop.cell).collect();

        let surroundings = beside::CardSurroundings {
            island: self.island,
            card: self.card(id),
            links: &links,
            signs: &self.signs,
        };
        let Some((area, form)) = surroundings.place(forms, has_name) else {
            return false;
        };
        self.signs.extend(area.positions());
        Pen::new(self.buffer, area, 0).write(form, style);
        true
    }

    fn put_messages(
        &mut self,
        input: &PaneInput<'_>,
        messages: &[&MessageView],
        lines: &BTreeMap<UndirectedLink, Style>,
        is_contested: bool,
        theme: &Theme,
    ) {
        let yielding = input.yielding(&self.island.group.servers);
        let mut labelled = BTreeSet::new();
        for message in messages {
            let yields = yielding.contains(&message.id);
            if yields && is_contested && is_about_votes(message) {
                continue;
            }

            // A broadcast has one label, and the other copies are only arrows. A beginner can't know that.
            let is_first = !yields && labelled.insert((message.envelope.from, input.carried(message)));
            let detail = match ElectionMessageRole::of(message) {
                _ if yields => MessageDetailLevel::Arrow,
                _ if !(is_first || input.is_chosen(message) || input.view.course.is_some()) => {
                    MessageDetailLevel::Brief
                }
                ElectionMessageRole::Request if is_contested => MessageDetailLevel::Signed,
                ElectionMessageRole::Request
                | ElectionMessageRole::Vote
                | ElectionMessageRole::Refusal
                | ElectionMessageRole::Other => MessageDetailLevel::Label,
            };
            self.put_message(input, message, detail, theme);

            if is_contested && !lines.contains_key(&link_of(message)) {
                self.add_trail(input, message, theme);
            }
        }
    }

    fn add_trail(&mut self, input: &PaneInput<'_>, message: &MessageView, theme: &Theme) {
        let way = self.way(message.envelope.from, message.envelope.to);
        let at = place(&way, share_of(message, input, theme));
        let style = faint(message.envelope.term, input, theme);
        let behind = way.into_iter().take(at).skip(at.saturating_sub(TRAIL));
        self.trails.extend(behind.map(|stop| (stop, style)));
    }

    /// Names the faults of links that are not `busy`. A fault of all links is written on the longest one.
    fn put_faults(
        &mut self,
        faults: &[FaultLabel],
        lines: &mut BTreeMap<UndirectedLink, Style>,
        busy: &BTreeSet<UndirectedLink>,
        theme: &Theme,
    ) {
        let servers = &self.island.group.servers;
        for fault in faults {
            let link = match fault.site {
                FaultSite::Link(from, to) if servers.contains(&from) && servers.contains(&to) => {
                    Some((from.min(to), from.max(to)))
                }
                FaultSite::AllLinks => lines
                    .keys()
                    .copied()
                    .max_by_key(|link| self.way(link.0, link.1).len()),
                FaultSite::Link(..) | FaultSite::AllDisks | FaultSite::Server(_) => None,
            };

            if let Some(link) = link.filter(|link| !busy.contains(link)) {
                lines.entry(link).or_insert(theme.faint);
                let way = self.way(link.0, link.1);
                self.put(&way, 500, &fault.words, theme.bad);
            }
        }
    }

    fn put_message(
        &mut self,
        input: &PaneInput<'_>,
        message: &MessageView,
        detail: MessageDetailLevel,
        theme: &Theme,
    ) {
        let envelope = &message.envelope;
        let way = self.way(envelope.from, envelope.to);
        let share = share_of(message, input, theme);
        let is_chosen = input.is_chosen(message);
        if input.is_dot(message) {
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
        let text = input.carried(message);
        let arrow = self.arrow(envelope.from, envelope.to, ['▸', '◂', '▾', '▴']);
        if detail == MessageDetailLevel::Arrow {
            return self.put(&way, share, &[arrow.to_string()], theme.term(envelope.term));
        }

        let pointed = |text: &str| match arrow {
            '◂' => [format!("{arrow} {text} "), format!("{arrow}{text}")],
            _ => [format!(" {text} {arrow}"), format!("{text}{arrow}")],
        };
        let mut forms = Vec::new();
        if detail == MessageDetailLevel::Signed {
            forms.extend(pointed(&format!(
                "{}: {text}",
                input.story.names().of(envelope.from)
            )));
        }
        if detail != MessageDetailLevel::Brief {
            let is_response = envelope.message.result().is_some();
            forms.extend(pointed(&text).into_iter().skip(usize::from(is_response)));
        }
        forms.push(if width(&text) == 1 {
            text
        } else {
            arrow.to_string()
        });

        let style = if is_chosen {
            theme.chosen
        } else if ElectionMessageRole::of(message) == ElectionMessageRole::Refusal {
            // Only the votes decide, so a refusal must not stand out like one.
            theme.term(envelope.term)
        } else if matches!(envelope.message, Message::AppendEntries(_)) {
            // A filled `x=1` would look committed.
            theme.term_tinted(envelope.term)
        } else {
            theme.term_block(envelope.term)
        };
        self.put(&way, share, &forms, style.add_modifier(Modifier::BOLD));
    }

    /// Draws the first form of a sign that fits, as near as possible to its share of the way.
    fn put(&mut self, way: &[LinkRouteCell], share: u64, forms: &[String], style: Style) {
        let at = place(way, share);
        let mut stops: Vec<(usize, &LinkRouteCell)> = way.iter().enumerate().collect();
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

    fn draw_lines(&mut self, lines: &BTreeMap<UndirectedLink, Style>, is_plain: bool) {
        let mut cells: BTreeMap<Position, (u8, Style)> = BTreeMap::new();
        for (&(from, to), &style) in lines {
            for LinkRouteCell { cell, dots } in self.way(from, to) {
                cells.entry(cell).or_insert((0, style)).0 |= dots;
            }
        }
        for &(LinkRouteCell { cell, dots }, style) in &self.trails {
            cells.entry(cell).or_insert((dots, style));
        }
        for (cell, (dots, style)) in cells.into_iter().filter(|(cell, _)| !self.signs.contains(cell)) {
            let pattern = char::from_u32(0x2800 + u32::from(dots)).filter(|_| !is_plain);
            Pen::new(self.buffer, Rect::new(cell.x, cell.y, 1, 1), 0)
                .put(pattern.unwrap_or(glyph::DOT), style);
        }
    }
}

/// Returns the stop at a share of a way, in thousandths.
fn place(way: &[LinkRouteCell], share: u64) -> usize {
    let share = usize::try_from(share.min(1000)).unwrap_or(1000);
    (way.len().saturating_sub(1) * share + 500) / 1000
}
