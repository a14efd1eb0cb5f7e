//! Large servers on a ring, and the messages between them.
//!
//! The colour is the term. The role is a shape: a leader is a badge, a candidate a diamond, a
//! follower a circle. The edge of a circle is the election timer. It gets shorter clockwise.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::{Color, Modifier, Style};

use super::super::ring::{Ring, corners};
use super::super::text::width;
use super::super::{label, pane, wall, wire};
use super::pixels::{Pixels, Point, large_width, write_large};
use crate::cluster::speed::is_routine;
use crate::describe::message;
use crate::describe::prediction::{self, Count};
use crate::draw::theme::{Theme, glyph};
use crate::playground::{Condition, MessageView, NodeView, RoleView, Snapshot};
use crate::state::view::{Motion, Scene};
use crate::types::{Message, NodeId, Term};

/// Radius of a server, in pixels. The largest that fits is used.
const RADII: [i32; 2] = [10, 7];
/// Rows below a server, for its role and its votes.
const WORDS: u16 = 3;
/// Half of the width and half of the height of a message, in pixels. Without the edge above it.
const PARCEL: (i32, i32) = (3, 4);

/// The positions of the servers.
#[derive(Clone, Debug)]
pub struct Plan {
    inner: Rect,
    radius: i32,
    places: Vec<(NodeId, Point)>,
}

impl Plan {
    /// Returns the positions with the largest radius at which no servers touch. Returns `None` if
    /// there is not enough room.
    pub fn of(snapshot: &Snapshot, inner: Rect) -> Option<Self> {
        let plans = RADII
            .iter()
            .map(|radius| Self::with_radius(snapshot, inner, *radius));
        plans.flatten().find(|plan| !plan.has_overlap())
    }

    fn with_radius(snapshot: &Snapshot, inner: Rect, radius: i32) -> Option<Self> {
        let width = i32::from(inner.width) - 2 * radius - 4;
        let height = 2 * i32::from(inner.height.checked_sub(WORDS)?) - 2 * radius;
        if width < 0 || height < 0 || snapshot.nodes.is_empty() {
            return None;
        }
        let corners = corners(snapshot.nodes.len());
        let places = snapshot.nodes.iter().zip(corners).map(|(node, corner)| {
            let place = Point {
                x: radius + 2 + part(width, corner.across),
                // Letters begin at a whole cell.
                y: radius + part(height, corner.down) / 2 * 2,
            };
            (node.id, place)
        });
        Some(Self {
            inner,
            radius,
            places: places.collect(),
        })
    }

    fn has_overlap(&self) -> bool {
        let apart = 2 * self.radius + 2;
        let touches = |(one, other): (Point, Point)| {
            let (x, y) = ((one.x - other.x).abs(), (one.y - other.y).abs());
            // Words are below the servers.
            x < apart && y < apart + 2 * i32::from(WORDS) && x * x + y * y < apart * apart + 40
        };
        let mut pairs = self
            .places
            .iter()
            .enumerate()
            .flat_map(|(place, one)| self.places[place + 1..].iter().map(|other| (one.1, other.1)));
        pairs.any(touches)
    }

    fn place(&self, node: NodeId) -> Option<Point> {
        self.places
            .iter()
            .find(|(id, _)| *id == node)
            .map(|(_, place)| *place)
    }

    /// Returns the cell at a point.
    fn cell(&self, point: Point) -> (i32, i32) {
        (
            i32::from(self.inner.x) + point.x,
            i32::from(self.inner.y) + point.y.div_euclid(2),
        )
    }

    /// Returns the area of a server.
    fn area(&self, place: Point) -> Rect {
        let (x, y) = self.cell(Point {
            x: place.x - self.radius,
            y: place.y - self.radius,
        });
        let cells = |number: i32| u16::try_from(number.max(0)).unwrap_or(u16::MAX);
        Rect::new(cells(x), cells(y), cells(2 * self.radius), cells(self.radius)).intersection(self.inner)
    }

    /// Returns the server at a cell of the screen.
    pub fn node_at(&self, cell: Position) -> Option<NodeId> {
        let mut places = self.places.iter();
        places
            .find(|(_, place)| self.area(*place).contains(cell))
            .map(|(id, _)| *id)
    }
}

/// Returns a fraction of a number of pixels.
fn part(pixels: i32, fraction: f64) -> i32 {
    rounded(f64::from(pixels) * fraction)
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "the numbers are smaller than the screen"
)]
fn rounded(number: f64) -> i32 {
    number.round() as i32
}

pub fn draw(scene: &Scene<'_>, plan: &Plan, theme: &Theme, buffer: &mut Buffer) {
    let snapshot = scene.snapshot;
    let boxes = plan.places.iter().map(|(id, place)| (*id, plan.area(*place)));
    let ring = Ring::of_boxes(plan.inner, boxes);
    wall::draw(scene, &ring, theme, buffer);
    wire::draw_cuts(snapshot, &ring, theme, buffer);
    let mut pixels = Pixels::new(plan.inner);
    for (node, (_, place)) in snapshot.nodes.iter().zip(&plan.places) {
        paint_server(node, snapshot, (*place, plan.radius), theme, &mut pixels);
    }
    // A message never hides a server.
    draw_messages(snapshot, plan, theme, buffer);
    pixels.draw(buffer);
    for (node, (_, place)) in snapshot.nodes.iter().zip(&plan.places) {
        write_server(scene, node, plan, *place, theme, buffer);
    }
}

/// The colours of a server or a message.
#[derive(Clone, Copy, Debug)]
struct Paint {
    /// The colour inside. `None` shows the ground.
    fill: Option<Color>,
    edge: Color,
    text: Style,
}

impl Paint {
    /// Returns the colours for a leader, a candidate or a request: the whole term's colour.
    fn full(style: Style, theme: &Theme) -> Self {
        Self {
            fill: style.bg,
            edge: style.bg.unwrap_or(Color::Reset),
            text: ink(style, theme),
        }
    }

    /// Returns the colours for a follower or an answer: a pale colour, with an edge.
    fn pale(term: Term, theme: &Theme) -> Self {
        let style = theme.term_pale(term);
        // Term 0 has no colour.
        let edge = if term == Term::default() {
            theme.strong
        } else {
            theme.term(term)
        };
        Self {
            fill: style.bg,
            edge: edge.fg.unwrap_or(Color::Reset),
            text: ink(style, theme),
        }
    }
}

/// Returns the style of text on a block with this style, without its background.
fn ink(style: Style, theme: &Theme) -> Style {
    let ink = style.fg.or(theme.base.fg).unwrap_or(Color::Reset);
    Style::new().fg(ink).add_modifier(Modifier::BOLD)
}

fn paint_of(node: &NodeView, theme: &Theme) -> Paint {
    match (node.condition, &node.role) {
        (Condition::Down, _) => Paint {
            fill: None,
            edge: theme.faint.fg.unwrap_or(Color::Reset),
            text: theme.faint,
        },
        (Condition::Up, RoleView::Leader { .. } | RoleView::Candidate { .. }) => {
            Paint::full(theme.term_block(node.term), theme)
        }
        (Condition::Up, RoleView::PreCandidate { .. } | RoleView::Follower { .. })
        | (Condition::Frozen, _) => Paint::pale(node.term, theme),
    }
}

/// Paints the shape of a server. Distances are in half pixels.
fn paint_server(
    node: &NodeView,
    snapshot: &Snapshot,
    (place, radius): (Point, i32),
    theme: &Theme,
    pixels: &mut Pixels,
) {
    let Paint { fill, edge, .. } = paint_of(node, theme);
    let faint = theme.faint.fg.unwrap_or(Color::Reset);
    let is_down = node.condition == Condition::Down;
    let left = node.timer.map_or(0, |timer| timer.left_permille(snapshot.now));
    let shape = Shape::of(node);
    let reach = radius + 4;
    pixels.paint(place, reach, |x, y| {
        let depth = 2.0 * f64::from(radius) - shape.distance(x, y);
        if depth < 0.0 {
            return None;
        }
        let turn = turn(x, y);
        match shape {
            Shape::Circle if is_down => (depth < 3.0 && turn % 100 < 60).then_some(edge),
            // The timer: a thick line for the time that is left.
            Shape::Circle if depth < 4.0 && turn < left => Some(edge),
            Shape::Circle if depth < 2.0 => Some(faint),
            Shape::Hexagon | Shape::Diamond | Shape::Badge if depth < 3.0 => Some(edge),
            Shape::Circle | Shape::Hexagon | Shape::Diamond | Shape::Badge => fill,
        }
    });
    if is_down {
        let bad = theme.bad.fg.unwrap_or(Color::Reset);
        let corner = Point {
            x: place.x - radius + 1,
            y: place.y - radius + 3,
        };
        // A cross.
        pixels.paint(corner, 3, |x, y| (x.abs() == y.abs()).then_some(bad));
    }
}

/// The shape of a server, which shows its role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Circle,
    Hexagon,
    Diamond,
    Badge,
}

impl Shape {
    fn of(node: &NodeView) -> Self {
        match (node.condition, &node.role) {
            (Condition::Frozen, _) => Self::Hexagon,
            (Condition::Up, RoleView::Leader { .. }) => Self::Badge,
            (Condition::Up, RoleView::Candidate { .. } | RoleView::PreCandidate { .. }) => Self::Diamond,
            (Condition::Up, RoleView::Follower { .. }) | (Condition::Down, _) => Self::Circle,
        }
    }

    /// Returns the distance of a pixel from the centre. It equals the diameter at the edge of the
    /// shape.
    fn distance(self, x: i32, y: i32) -> f64 {
        let (x, y) = (f64::from(x), f64::from(y));
        match self {
            Self::Circle => x.hypot(y),
            Self::Hexagon => (x.abs() * 0.5 + y.abs() * 0.87).max(x.abs()),
            // Wide enough for the text, but not higher than a circle.
            Self::Diamond => ((x.abs() + y.abs()) * 0.78).max(y.abs()),
            Self::Badge => (x.hypot(y) / (1.05 + 0.13 * (8.0 * x.atan2(-y)).cos())).max(y.abs()),
        }
    }
}

/// Returns the direction of a pixel in thousandths of a turn: 0 is up, and the others follow
/// clockwise.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the result is between 0 and 1000"
)]
fn turn(x: i32, y: i32) -> u64 {
    let angle = f64::from(x).atan2(f64::from(-y)) / std::f64::consts::TAU;
    (angle.rem_euclid(1.0) * 1000.0) as u64
}

/// Writes the name and the term into a server, and its role and votes below it.
fn write_server(
    scene: &Scene<'_>,
    node: &NodeView,
    plan: &Plan,
    place: Point,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let Paint { text, fill, .. } = paint_of(node, theme);
    let (x, y) = plan.cell(place);
    let name = node.id.to_string();
    let half = i32::from(large_width(&name)) / 2;
    let term = node.term.to_string();
    let is_large = plan.radius >= RADII[0];
    let top = if is_large { y - 4 } else { y - 2 };
    write_large(buffer, plan.inner, (x - half, top), &name, text);
    if is_large {
        // The word and the number share a line: term 2.
        let all = 5 + i32::from(large_width(&term));
        write_small(buffer, plan.inner, (x - all / 2, y + 2), "term", text);
        write_large(buffer, plan.inner, (x - all / 2 + 5, y), &term, text);
    } else {
        let term = format!("term {term}");
        // Letters are not readable on the edge.
        let text = Style { bg: fill, ..text };
        write_small(
            buffer,
            plan.inner,
            (x - i32::from(width(&term)) / 2, y + 2),
            &term,
            text,
        );
    }
    let below = i32::from(plan.area(place).bottom());
    let is_selected = scene.view.selected(scene.snapshot) == Some(node.id);
    let marker = if is_selected { glyph::HERE } else { ' ' };
    let role = format!(
        "{marker}{} {}",
        label::symbol(node, scene.snapshot),
        role(node, scene.snapshot)
    );
    write_small(
        buffer,
        plan.inner,
        (x - i32::from(width(&role)) / 2, below),
        &role,
        theme.strong,
    );
    if let Some(count) = counted(node, scene.snapshot) {
        let needs = (!scene.view.notes.ask()).then(|| count.needs());
        draw_count(&count, needs, (x, below + 1), plan.inner, theme, buffer);
    }
}

/// Writes a text in normal letters on whatever is below it.
fn write_small(buffer: &mut Buffer, clip: Rect, (x, y): (i32, i32), text: &str, style: Style) {
    let (Ok(x), Ok(y)) = (u16::try_from(x), u16::try_from(y)) else {
        return;
    };
    if clip.contains((x, y).into()) {
        let room = usize::from(clip.right() - x);
        buffer.set_stringn(x, y, text, room, style);
    }
}

fn role(node: &NodeView, snapshot: &Snapshot) -> &'static str {
    match (node.condition, &node.role) {
        (Condition::Down, _) => "down",
        (Condition::Frozen, _) => "frozen",
        (Condition::Up, RoleView::Leader { .. }) if label::is_stale(node, snapshot) => "STALE LEADER",
        (Condition::Up, RoleView::Leader { .. }) => "LEADER",
        (Condition::Up, RoleView::Candidate { .. }) => "CANDIDATE",
        (Condition::Up, RoleView::PreCandidate { .. }) => "pre-candidate",
        (Condition::Up, RoleView::Follower { .. }) => "follower",
    }
}

/// Returns what a server counts: a candidate its votes, a leader the copies of an entry. Until there is
/// a copy, a new leader still shows its votes.
fn counted(node: &NodeView, snapshot: &Snapshot) -> Option<Count> {
    if node.condition != Condition::Up {
        return None;
    }
    match &node.role {
        RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. } => {
            Some(Count::of(granted, node, snapshot))
        }
        RoleView::Leader { .. } => {
            let copies = prediction::counted(node, snapshot)?.known;
            if copies.has() > 0 {
                return Some(copies);
            }
            let votes = snapshot.nodes.iter();
            let votes = votes.filter(|other| other.term == node.term && other.vote == Some(node.id));
            Some(Count::of(&votes.map(|other| other.id).collect(), node, snapshot))
        }
        RoleView::Follower { .. } => None,
    }
}

/// Draws a box for each voter, filled if it counts. `needs` is the number of boxes before the line for
/// the majority.
fn draw_count(
    count: &Count,
    needs: Option<usize>,
    (x, y): (i32, i32),
    clip: Rect,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let (Ok(has), Ok(of)) = (i32::try_from(count.has()), i32::try_from(count.voters())) else {
        return;
    };
    let size = if of > 5 { 2 } else { 3 };
    let width = (size + 1) * of;
    let ink = theme.strong.fg.unwrap_or(Color::Reset);
    let faint = theme.faint.fg.unwrap_or(Color::Reset);
    let mut pixels = Pixels::new(clip);
    let left = x - i32::from(clip.x) - width / 2;
    let top = 2 * (y - i32::from(clip.y));
    for place in 0..of {
        for (column, row) in (0..size).flat_map(|column| (0..3).map(move |row| (column, row))) {
            let is_edge = column == 0 || column == size - 1 || row == 0 || row == 2;
            if place < has {
                pixels.put(left + place * (size + 1) + column, top + row, ink);
            } else if is_edge {
                pixels.put(left + place * (size + 1) + column, top + row, faint);
            }
        }
    }
    let accent = theme.accent.fg.unwrap_or(Color::Reset);
    if let Some(needs) = needs.and_then(|needs| i32::try_from(needs).ok()) {
        for row in 0..4 {
            pixels.put(left + needs * (size + 1) - 1, top + row, accent);
        }
    }
    pixels.draw(buffer);
}

/// Draws heartbeats as dots, and then all other messages with their letters.
fn draw_messages(snapshot: &Snapshot, plan: &Plan, theme: &Theme, buffer: &mut Buffer) {
    let (routine, telling): (Vec<_>, Vec<_>) = snapshot
        .messages
        .iter()
        .partition(|message| is_routine(message, snapshot));
    let mut pixels = Pixels::new(plan.inner);
    for message in routine {
        if let Some(here) = place_of(message, snapshot, plan, theme) {
            let colour = theme.term(message.envelope.term).fg.unwrap_or(Color::Reset);
            pixels.paint(here, 1, |_, _| Some(colour));
        }
    }
    pixels.draw(buffer);
    for message in telling {
        if let Some(here) = place_of(message, snapshot, plan, theme) {
            draw_parcel(message, here, plan, theme, buffer);
        }
    }
}

/// Returns the position of a message. Messages keep to the right, so that the two directions do not
/// meet.
fn place_of(message: &MessageView, snapshot: &Snapshot, plan: &Plan, theme: &Theme) -> Option<Point> {
    let (from, to) = (
        plan.place(message.envelope.from)?,
        plan.place(message.envelope.to)?,
    );
    let travelled = match theme.motion {
        Motion::Smooth => message.travelled_permille(snapshot.now),
        Motion::Reduced => wire::STANDS_AT,
    };
    let (x, y) = (f64::from(to.x - from.x), f64::from(to.y - from.y));
    let length = x.hypot(y).max(1.0);
    // The way begins and ends at the edges of the servers.
    let edge = f64::from(plan.radius + 2 * PARCEL.0) / length;
    let along =
        edge + (1.0 - 2.0 * edge).max(0.0) * f64::from(u16::try_from(travelled).unwrap_or(1000)) / 1000.0;
    let aside = f64::from(PARCEL.0) / length;
    let down = from.y + rounded(y * along + x * aside);
    Some(Point {
        x: from.x + rounded(x * along - y * aside),
        y: down - down % 2,
    })
}

/// Draws a message: round for votes, angular for entries; full for requests, pale for answers.
fn draw_parcel(message: &MessageView, here: Point, plan: &Plan, theme: &Theme, buffer: &mut Buffer) {
    let term = message.envelope.term;
    let (letter, verdict) = message::letters(&message.envelope.message);
    let is_vote = matches!(
        message.envelope.message,
        Message::RequestVote(_)
            | Message::RequestVoteResponse(_)
            | Message::RequestPreVote(_)
            | Message::RequestPreVoteResponse(_)
    );
    let paint = match verdict {
        None => Paint::full(theme.term_block(term), theme),
        Some(_) => Paint::pale(term, theme),
    };
    let mut pixels = Pixels::new(plan.inner);
    // Letters are at the top of their cells, so the edge is above them.
    for (x, y) in (-PARCEL.0..PARCEL.0).flat_map(|x| (-PARCEL.1 - 1..PARCEL.1).map(move |y| (x, y))) {
        let is_side = x == -PARCEL.0 || x == PARCEL.0 - 1;
        let is_end = y == -PARCEL.1 - 1 || y == PARCEL.1 - 1;
        let is_corner = is_side && is_end;
        let colour = if is_side || is_end {
            Some(paint.edge)
        } else {
            paint.fill
        };
        if let Some(colour) = colour.filter(|_| !(is_vote && is_corner)) {
            pixels.put(here.x + x, here.y + y, colour);
        }
    }
    let (x, y) = plan.cell(here);
    // The gap separates messages that overlap.
    let cells = Rect::new(
        u16::try_from(x - PARCEL.0 - 1).unwrap_or(0),
        u16::try_from(y - PARCEL.1 / 2).unwrap_or(0),
        8,
        4,
    );
    pane::blank(theme, cells.intersection(plan.inner), buffer);
    pixels.draw(buffer);
    let sign = verdict.unwrap_or(letter);
    write_large(buffer, plan.inner, (x - 2, y - 2), &sign.to_string(), paint.text);
}
