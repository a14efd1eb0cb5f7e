//! Draws the links of an island, and the labels on them: cuts, faults and messages.
//!
//! Nothing here covers a card or an earlier label. If a label's spot is taken, the label moves
//! along its link or gets shorter.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Message, NodeId};
use raft_simulator::explain::Wordings;
use raft_simulator::playground::MessageView;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Modifier, Style};

use super::beside::CardSurroundings;
use super::lines::{
    LinkLines, UndirectedLink, collect_leader_and_vote_lines, faint_line_style, to_undirected_link,
    uses_plain_dots, working_links_if_mostly_cut,
};
use super::route::{self, LinkRouteCell};
use super::seating::PartitionGroupLayout;
use crate::describe::election::{
    ElectionContention, ElectionMessageRole, VoteTally, is_campaigning, is_election_message,
    undirected_link_of,
};
use crate::describe::faults::{FaultLabel, FaultSite};
use crate::draw::text::{Pen, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::view::Motion;

/// Fixed position of all messages if motion is reduced, in thousandths of their route.
const REDUCED_MOTION_PERMILLE: u64 = 700;
/// The middle of a route, in thousandths.
const MIDDLE_PERMILLE: u64 = 500;

/// Length of the trail behind a message whose link isn't drawn, in cells.
const TRAIL_LENGTH: usize = 5;

/// Code point of the empty Braille pattern. Adding the bits of some dots gives their pattern.
const BRAILLE_BASE: u32 = 0x2800;

/// Draws on an island, and tracks which of its cells are taken.
struct NetworkLinkCanvas<'a> {
    island: &'a PartitionGroupLayout,
    /// The route of each link, from its lower ID to its higher one.
    route_cache: BTreeMap<UndirectedLink, Vec<LinkRouteCell>>,
    /// The cells of the labels that are already drawn.
    label_cells: BTreeSet<Position>,
    /// The cells behind the messages whose links aren't drawn.
    trails: Vec<(LinkRouteCell, Style)>,
    /// How many rows a label may move above a link that is too short for it.
    max_label_rise: u16,
    buffer: &'a mut Buffer,
}

/// Draws everything on an island but its frame and its cards. Returns the servers that got a remark
/// on their role, such as `(stale)`.
pub(super) fn draw_links_and_labels(
    input: &FrameInput<'_>,
    island: &PartitionGroupLayout,
    faults: &[FaultLabel],
    theme: &Theme,
    buffer: &mut Buffer,
) -> BTreeSet<NodeId> {
    let mut canvas = NetworkLinkCanvas {
        island,
        route_cache: BTreeMap::new(),
        label_cells: BTreeSet::new(),
        trails: Vec::new(),
        // Labels for all messages need extra room.
        max_label_rise: if input.view.shown().all_message_labels {
            2
        } else {
            0
        },
        buffer,
    };
    let mut messages = input.visible_messages();
    messages.retain(|message| island.contains_link(undirected_link_of(message)));
    let is_contested = input.election_contention(&island.group.servers) != ElectionContention::None;

    // Choose the lines. If most links are cut, a line means that its link works.
    let working_links = working_links_if_mostly_cut(input);
    let shows_working_links = working_links.is_some();
    let mut lines = match working_links {
        Some(links) => links.into_iter().map(|link| (link, theme.good)).collect(),
        None => collect_leader_and_vote_lines(input, island, theme),
    };
    if is_contested && !shows_working_links {
        // A line that passes behind a card would look like a vote of that server.
        lines.retain(|&(from, to), _| route::is_unbroken(&canvas.find_route(from, to)));
    }
    let is_in_focus = island.build_focus_filter(input);
    for message in messages.iter().rev() {
        let has_room = is_in_focus(undirected_link_of(message)) || input.is_message_selected(message);
        if has_room && should_draw_line_for_message(input, message, is_contested, shows_working_links) {
            add_message_line(input, message, &mut lines, theme);
        }
    }

    // Earlier labels get the better spots. The lines come last, and use the cells that are left.
    let servers_with_remark = canvas.draw_card_labels(input, theme);
    canvas.mark_cut_links_and_add_lines(input, shows_working_links, &mut lines, theme);
    canvas.label_faulty_links_and_add_lines(faults, &messages, &mut lines, theme);
    canvas.draw_messages(input, &messages, &lines, is_contested, theme);
    canvas.draw_lines(&lines, uses_plain_dots(input, theme));
    servers_with_remark
}

/// True if a line is drawn for the link that `message` travels on.
fn should_draw_line_for_message(
    input: &FrameInput<'_>,
    message: &MessageView,
    is_contested: bool,
    shows_working_links: bool,
) -> bool {
    // The requests of several candidates would connect all servers, and hide the votes' lines.
    if is_contested && is_election_message(message) && !input.is_message_selected(message) {
        return false;
    }
    if !shows_working_links {
        return true;
    }

    let (from, to) = undirected_link_of(message);
    let cuts = &input.cluster.cut;
    let is_cut_both_ways = cuts.contains(&(from, to)) && cuts.contains(&(to, from));
    !is_cut_both_ways
}

/// Adds the line that a message travels on. An election message doesn't restyle an existing line,
/// unless it is selected.
fn add_message_line(input: &FrameInput<'_>, message: &MessageView, lines: &mut LinkLines, theme: &Theme) {
    let link = undirected_link_of(message);
    let style = faint_line_style(message.envelope.term, input, theme);

    if input.is_message_selected(message) {
        lines.insert(link, theme.accent);
    } else if is_election_message(message) {
        lines.entry(link).or_insert(style);
    } else {
        lines.insert(link, style);
    }
}

/// The main direction from one card to another.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Right,
    Left,
    Down,
    Up,
}

impl Direction {
    /// Returns the arrow for a link that is cut in this direction.
    const fn cut_arrow(self) -> char {
        match self {
            Self::Right => '→',
            Self::Left => '←',
            Self::Down => '↓',
            Self::Up => '↑',
        }
    }

    /// Returns the arrow for a message that travels in this direction.
    const fn message_arrow(self) -> char {
        match self {
            Self::Right => '▸',
            Self::Left => '◂',
            Self::Down => '▾',
            Self::Up => '▴',
        }
    }
}

/// How much the label of a message shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum MessageDetailLevel {
    /// Its content and its direction.
    Content,
    /// The same after the name of its sender, for a request from one of several candidates.
    SenderAndContent,
    /// One character: its content if that is short enough, or else its direction.
    OneCharacter,
    /// Only its direction, because another message has the label on its link.
    ArrowOnly,
}

/// Chooses the detail for a message that may have a label. `is_first_copy` is false if an earlier
/// message has the same sender and content.
fn choose_detail_level(
    input: &FrameInput<'_>,
    message: &MessageView,
    is_first_copy: bool,
    is_contested: bool,
) -> MessageDetailLevel {
    // Usually, only one copy of a broadcast gets a full label.
    let has_full_label =
        is_first_copy || input.is_message_selected(message) || input.view.shown().all_message_labels;

    if !has_full_label {
        MessageDetailLevel::OneCharacter
    } else if is_contested && ElectionMessageRole::from_message(message) == ElectionMessageRole::Request {
        MessageDetailLevel::SenderAndContent
    } else {
        MessageDetailLevel::Content
    }
}

/// Returns the wordings of a message's label, e.g. ` x=1 ▸`, `x=1▸` and `▸`.
fn format_message_label_variants(
    input: &FrameInput<'_>,
    message: &MessageView,
    detail: MessageDetailLevel,
    direction: Direction,
) -> Wordings {
    let content = input.message_label(message);
    let arrow = direction.message_arrow();
    // Returns a padded and a compact wording.
    let with_arrow = |text: &str| {
        if direction == Direction::Left {
            [format!("{arrow} {text} "), format!("{arrow}{text}")]
        } else {
            [format!(" {text} {arrow}"), format!("{text}{arrow}")]
        }
    };

    let mut wordings = Wordings::default();
    if detail == MessageDetailLevel::SenderAndContent {
        let sender = input.story.names().of(message.envelope.from);
        wordings = with_arrow(&format!("{sender}: {content}")).into();
    }

    if detail != MessageDetailLevel::OneCharacter {
        let [padded, compact] = with_arrow(&content);
        let is_response = message.envelope.message.result().is_some();
        if !is_response {
            wordings.push(padded);
        }
        wordings.push(compact);
    }

    let one_character = if width(&content) == 1 {
        content
    } else {
        arrow.to_string()
    };
    wordings.push(one_character);
    wordings
}

fn message_label_style(input: &FrameInput<'_>, message: &MessageView, theme: &Theme) -> Style {
    let envelope = &message.envelope;
    let style = if input.is_message_selected(message) {
        theme.chosen
    } else if ElectionMessageRole::from_message(message) == ElectionMessageRole::Refusal {
        // Only granted votes decide an election, so a refusal must not stand out like one.
        theme.term(envelope.term)
    } else if matches!(envelope.message, Message::AppendEntries(_)) {
        // A filled `x=1` would look committed.
        theme.tinted_term_style(envelope.term)
    } else {
        theme.term_block(envelope.term)
    };
    style.add_modifier(Modifier::BOLD)
}

/// Returns how far along its route a message is drawn, in thousandths.
fn message_progress_permille(message: &MessageView, input: &FrameInput<'_>, theme: &Theme) -> u64 {
    match theme.motion {
        Motion::Smooth => {
            // The animation can start later than the message was sent, if the message was stuck.
            let mut animated_message = message.clone();
            animated_message.sent = input.drawn_departure_time(message);
            animated_message.travelled_permille(input.cluster.now)
        }
        Motion::Reduced => REDUCED_MOTION_PERMILLE,
    }
}

impl NetworkLinkCanvas<'_> {
    fn is_on_card(&self, position: Position) -> bool {
        self.island.cards.iter().any(|(_, card)| card.contains(position))
    }

    /// Returns the area of a server's card, which is empty if the server isn't on this island.
    fn card_area(&self, server: NodeId) -> Rect {
        let card = self.island.cards.iter().find(|(id, _)| *id == server);
        card.map_or(Rect::ZERO, |(_, area)| *area)
    }

    fn direction_between(&self, from: NodeId, to: NodeId) -> Direction {
        let from = self.card_area(from);
        let to = self.card_area(to);

        // A cell is twice as high as it is wide.
        let is_horizontal = from.x.abs_diff(to.x) >= 2 * from.y.abs_diff(to.y);
        if is_horizontal {
            if from.x < to.x {
                Direction::Right
            } else {
                Direction::Left
            }
        } else if from.y < to.y {
            Direction::Down
        } else {
            Direction::Up
        }
    }

    /// Returns the cells from one server to another. Both directions share one cached route.
    fn find_route(&mut self, from: NodeId, to: NodeId) -> Vec<LinkRouteCell> {
        let link = to_undirected_link(from, to);
        if !self.route_cache.contains_key(&link) {
            let end_cards = [self.card_area(link.0), self.card_area(link.1)];
            let route = route::find_route(end_cards, self.island.inner, |position| self.is_on_card(position));
            self.route_cache.insert(link, route);
        }

        let mut route = self.route_cache[&link].clone();
        if from > to {
            route.reverse();
        }
        route
    }

    /// Draws the labels next to the cards: verdicts such as `(stale)`, and the voters of each
    /// candidate whose card is too small for them. Returns the servers whose verdict on their role
    /// was drawn.
    fn draw_card_labels(&mut self, input: &FrameInput<'_>, theme: &Theme) -> BTreeSet<NodeId> {
        let mut servers_with_remark = BTreeSet::new();
        for &(id, card) in &self.island.cards {
            let Some(node) = input.cluster.node(id) else {
                continue;
            };

            for verdict in input.hidden_facts_about_server(node) {
                let is_drawn = self.try_draw_card_label(id, verdict.forms(), true, theme.hidden_fact_style());
                if is_drawn && input.hidden_fact_about_role(node) == Some(verdict) {
                    servers_with_remark.insert(id);
                }
            }

            if card.height == 1
                && is_campaigning(node)
                && let Some(tally) = VoteTally::for_candidate(node, input.cluster)
            {
                let voter_lists = tally.format_voter_list_variants(input.story.names());
                let style = theme.term(node.term).add_modifier(Modifier::BOLD);
                self.try_draw_card_label(id, &voter_lists, false, style);
            }
        }
        servers_with_remark
    }

    /// Draws one of `wordings` next to a server's card. Returns false if none of them fits.
    ///
    /// `has_server_name` is true if all wordings but the last one name their server.
    fn try_draw_card_label(
        &mut self,
        server: NodeId,
        wordings: &[String],
        has_server_name: bool,
        style: Style,
    ) -> bool {
        let mut link_cells = BTreeSet::new();
        for &(peer, _) in &self.island.cards {
            if peer != server {
                let route = self.find_route(server, peer);
                link_cells.extend(route.iter().map(|cell| cell.position));
            }
        }

        let surroundings = CardSurroundings {
            island: self.island,
            card: self.card_area(server),
            link_cells: &link_cells,
            label_cells: &self.label_cells,
        };
        let Some((area, wording)) = surroundings.place_label(wordings, has_server_name) else {
            return false;
        };

        self.write_label(wording, style, area);
        true
    }

    /// Marks each cut link with a cross, and adds its line to `lines`. A one-way cut also gets an
    /// arrow.
    fn mark_cut_links_and_add_lines(
        &mut self,
        input: &FrameInput<'_>,
        shows_working_links: bool,
        lines: &mut LinkLines,
        theme: &Theme,
    ) {
        for cut in input.cut_links() {
            // If only working links are shown, a missing line already means a cut in both
            // directions.
            let is_implied = shows_working_links && cut.is_both_ways;
            if is_implied || !self.island.contains_link((cut.from, cut.to)) {
                continue;
            }
            lines.insert(to_undirected_link(cut.from, cut.to), theme.wall);

            let direction = self.direction_between(cut.from, cut.to);
            let arrow = direction.cut_arrow();
            let label = if cut.is_both_ways {
                glyph::DOWN.to_string()
            } else if direction == Direction::Left {
                format!("{}{arrow}", glyph::DOWN)
            } else {
                format!("{arrow}{}", glyph::DOWN)
            };

            let route = self.find_route(cut.from, cut.to);
            let style = theme.wall.add_modifier(Modifier::BOLD);
            self.draw_label_on_route(&route, MIDDLE_PERMILLE, &[label], style);
        }
    }

    /// Labels each faulty link with its fault, and adds its line to `lines`. A fault of all links
    /// is written on the longest line.
    fn label_faulty_links_and_add_lines(
        &mut self,
        faults: &[FaultLabel],
        messages: &[&MessageView],
        lines: &mut LinkLines,
        theme: &Theme,
    ) {
        // In an election, a link has only one label: its message. The header still names the fault.
        let election_links: BTreeSet<UndirectedLink> = messages
            .iter()
            .filter(|message| is_election_message(message))
            .map(|message| undirected_link_of(message))
            .collect();

        for fault in faults {
            let faulty_link = match fault.site {
                FaultSite::Link(from, to) if self.island.contains_link((from, to)) => {
                    Some(to_undirected_link(from, to))
                }
                FaultSite::AllLinks => lines
                    .keys()
                    .copied()
                    .max_by_key(|&(from, to)| self.find_route(from, to).len()),
                FaultSite::Link(..) | FaultSite::AllDisks | FaultSite::Server(_) => None,
            };

            if let Some(link) = faulty_link
                && !election_links.contains(&link)
            {
                lines.entry(link).or_insert(theme.faint);
                let route = self.find_route(link.0, link.1);
                self.draw_label_on_route(&route, MIDDLE_PERMILLE, &fault.words, theme.bad);
            }
        }
    }

    /// Draws the messages in flight. `is_contested` is true during an election with rival
    /// candidates.
    fn draw_messages(
        &mut self,
        input: &FrameInput<'_>,
        messages: &[&MessageView],
        lines: &LinkLines,
        is_contested: bool,
        theme: &Theme,
    ) {
        let unlabelled_ids = input.unlabelled_messages_in_election(&self.island.group.servers);
        let mut labelled_broadcasts = BTreeSet::new();
        for message in messages {
            // In a contested election, an election message without a label isn't drawn at all.
            let is_unlabelled = unlabelled_ids.contains(&message.id);
            if is_unlabelled && is_contested && is_election_message(message) {
                continue;
            }

            let detail = if is_unlabelled {
                MessageDetailLevel::ArrowOnly
            } else {
                let broadcast = (message.envelope.from, input.message_label(message));
                let is_first_copy = labelled_broadcasts.insert(broadcast);
                choose_detail_level(input, message, is_first_copy, is_contested)
            };
            if input.is_drawn_as_dot(message) {
                self.draw_heartbeat_dot(input, message, theme);
            } else {
                self.draw_message_label(input, message, detail, theme);
            }

            if is_contested && !lines.contains_key(&undirected_link_of(message)) {
                self.queue_message_trail(input, message, theme);
            }
        }
    }

    /// Records a short line behind a message, which `draw_lines` draws later.
    fn queue_message_trail(&mut self, input: &FrameInput<'_>, message: &MessageView, theme: &Theme) {
        let route = self.find_route(message.envelope.from, message.envelope.to);
        let message_index = route_index_at(&route, message_progress_permille(message, input, theme));
        let trail_start = message_index.saturating_sub(TRAIL_LENGTH);

        let style = faint_line_style(message.envelope.term, input, theme);
        for &cell in &route[trail_start..message_index] {
            self.trails.push((cell, style));
        }
    }

    /// Draws a heartbeat, or the response to one, as a dot on its link.
    fn draw_heartbeat_dot(&mut self, input: &FrameInput<'_>, message: &MessageView, theme: &Theme) {
        let envelope = &message.envelope;
        let route = self.find_route(envelope.from, envelope.to);
        let permille = message_progress_permille(message, input, theme);

        let is_response = envelope.message.result().is_some();
        let dot = if is_response {
            glyph::HEARTBEAT_ANSWER
        } else {
            glyph::HEARTBEAT
        };

        if input.is_message_selected(message) {
            self.draw_label_on_route(&route, permille, &[dot.to_string()], theme.chosen);
            return;
        }

        // If its exact cell is taken, leave the heartbeat out rather than draw it in a wrong place.
        let index = route_index_at(&route, permille);
        if let Some(&exact_cell) = route.get(index) {
            self.draw_label_on_route(
                &[exact_cell],
                permille,
                &[dot.to_string()],
                theme.term(envelope.term),
            );
        }
    }

    /// Draws a message at its current position on its link, with up to the given detail.
    fn draw_message_label(
        &mut self,
        input: &FrameInput<'_>,
        message: &MessageView,
        detail: MessageDetailLevel,
        theme: &Theme,
    ) {
        let envelope = &message.envelope;
        let route = self.find_route(envelope.from, envelope.to);
        let permille = message_progress_permille(message, input, theme);
        let direction = self.direction_between(envelope.from, envelope.to);

        if detail == MessageDetailLevel::ArrowOnly {
            let arrow = direction.message_arrow().to_string();
            self.draw_label_on_route(&route, permille, &[arrow], theme.term(envelope.term));
        } else {
            let wordings = format_message_label_variants(input, message, detail, direction);
            let style = message_label_style(input, message, theme);
            self.draw_label_on_route(&route, permille, &wordings, style);
        }
    }

    /// Draws the first of `wordings` that fits on the route, as near as possible to the point that
    /// is `permille` thousandths along it. Draws nothing if none fits.
    fn draw_label_on_route(
        &mut self,
        route: &[LinkRouteCell],
        permille: u64,
        wordings: &[String],
        style: Style,
    ) {
        let ideal_index = route_index_at(route, permille);
        let mut indices_nearest_first: Vec<usize> = (0..route.len()).collect();
        indices_nearest_first.sort_by_key(|index| index.abs_diff(ideal_index));

        for wording in wordings {
            let label_width = width(wording);
            let max_rise = if label_width > 1 { self.max_label_rise } else { 0 };

            // Try the whole route before moving the label a row above it.
            for rise in 0..=max_rise {
                for &index in &indices_nearest_first {
                    let mut anchor = route[index].position;
                    anchor.y = anchor.y.saturating_sub(rise);

                    if let Some(area) = self.find_free_area_at(anchor, label_width) {
                        self.write_label(wording, style, area);
                        return;
                    }
                }
            }
        }
    }

    /// Returns a free area for a label that has its centre, its start or its end at `anchor`.
    fn find_free_area_at(&self, anchor: Position, label_width: u16) -> Option<Rect> {
        let is_free = |position| {
            self.island.inner.contains(position)
                && !self.label_cells.contains(&position)
                && !self.is_on_card(position)
        };

        let shifts_to_left = [label_width / 2, 0, label_width.saturating_sub(1)];
        shifts_to_left
            .into_iter()
            .map(|shift| Rect::new(anchor.x.saturating_sub(shift), anchor.y, label_width, 1))
            .find(|area| area.positions().all(is_free))
    }

    /// Writes a label, and reserves its cells so that later labels and lines avoid them.
    fn write_label(&mut self, text: &str, style: Style, area: Rect) {
        self.label_cells.extend(area.positions());
        Pen::new(self.buffer, area, 0).write(text, style);
    }

    /// Draws the lines and the trails in all cells that have no label.
    fn draw_lines(&mut self, lines: &LinkLines, uses_plain_dots: bool) {
        // Lines that share a cell merge their dots, in the style of the first line.
        let mut cells: BTreeMap<Position, (u8, Style)> = BTreeMap::new();
        for (&(from, to), &style) in lines {
            for LinkRouteCell { position, dots } in self.find_route(from, to) {
                let (merged_dots, _) = cells.entry(position).or_insert((0, style));
                *merged_dots |= dots;
            }
        }

        // A trail only uses cells that are still empty.
        for &(LinkRouteCell { position, dots }, style) in &self.trails {
            cells.entry(position).or_insert((dots, style));
        }

        for (position, (dots, style)) in cells {
            if self.label_cells.contains(&position) {
                continue;
            }
            let symbol = if uses_plain_dots {
                glyph::DOT
            } else {
                char::from_u32(BRAILLE_BASE + u32::from(dots)).unwrap_or(glyph::DOT)
            };
            Pen::new(self.buffer, Rect::new(position.x, position.y, 1, 1), 0).put(symbol, style);
        }
    }
}

/// Returns the index of the cell that is nearest to `permille` thousandths along the route.
fn route_index_at(route: &[LinkRouteCell], permille: u64) -> usize {
    let permille = usize::try_from(permille.min(1000)).unwrap_or(1000);
    let last_index = route.len().saturating_sub(1);
    (last_index * permille + 500) / 1000
}
