//! The beginning of a server's row: name, role, term, commit index and last index.

use ratatui::buffer::Buffer;
use ratatui::layout::{Rect, Size};
use ratatui::style::Style;

use super::table::Lane;
use crate::consensus::ReplicationState;
use crate::describe::server::{self, Standing};
use crate::draw::layout::take_left;
use crate::draw::text::{Pen, longest, width};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{digits, label};
use crate::playground::{Condition, NodeView, RoleView};
use crate::state::view::Scene;

/// Width of a lane from which roles have their longest words.
const WORDS_FROM: u16 = 96;
/// Width of a lane from which it has room for short words, and for `match` and `next`.
const WIDE_FROM: u16 = 70;

/// A column of numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Number {
    Term,
    Commit,
    Last,
    Match,
    Next,
}

impl Number {
    const fn title(self) -> &'static str {
        match self {
            Self::Term => "term",
            Self::Commit => "commit",
            Self::Last => "last",
            Self::Match => "match",
            Self::Next => "next",
        }
    }

    fn of(self, scene: &Scene<'_>, node: &NodeView) -> String {
        let peer = || match &scene.inspected()?.role {
            RoleView::Leader { peers, .. } => peers.get(&node.id),
            _ => None,
        };
        let known = match self {
            Self::Term => (!node.unknown.term).then(|| node.term.to_string()),
            // A server forgets its commit index when it stops.
            Self::Commit if node.condition == Condition::Down => Some("-".to_owned()),
            Self::Commit => scene.commit(node).map(|commit| commit.to_string()),
            Self::Last => (!node.unknown.log).then(|| node.log.last_index().to_string()),
            Self::Match => Some(peer().map(|peer| peer.matched.to_string()).unwrap_or_default()),
            Self::Next => Some(peer().map_or_else(String::new, |peer| match peer.flow {
                ReplicationState::Probe(_) => format!("{}?", peer.next),
                ReplicationState::Replicate { .. } => peer.next.to_string(),
                ReplicationState::Snapshot(_) => glyph::SNAPSHOT.to_string(),
            })),
        };
        known.unwrap_or_else(|| glyph::UNKNOWN.to_string())
    }

    const fn scale(self, scale: u16) -> u16 {
        if matches!(self, Self::Term | Self::Commit) {
            scale
        } else {
            0
        }
    }
}

/// The widths of the parts.
pub(super) struct Heading {
    /// The size of large digits. 0 for plain text.
    pub(super) scale: u16,
    /// The letter of the group. 0 without letters.
    letter: u16,
    name: u16,
    role: u16,
    numbers: Vec<(Number, u16)>,
    /// The numbers of a selected leader. They stand at the end of a lane, so that no cell moves for them.
    progress: Vec<(Number, u16)>,
}

impl Heading {
    pub(super) fn of(scene: &Scene<'_>, lane: Size, is_large: bool, has_letters: bool) -> Self {
        let nodes = &scene.snapshot.nodes;
        let widest = |text: &dyn Fn(&NodeView) -> String, scale| {
            nodes
                .iter()
                .map(|node| digits::width(&text(node), scale))
                .max()
                .unwrap_or(0)
        };
        let is_course = scene.view.course.is_some();
        let leads = scene
            .inspected()
            .is_some_and(|node| matches!(node.role, RoleView::Leader { .. }));
        let has_progress = leads && !is_large && !is_course && lane.width >= WIDE_FROM;
        let with_scale = |scale: u16| {
            let number = |number: Number| {
                let own = widest(&|node| number.of(scene, node), number.scale(scale));
                // Two large numbers must not look like one.
                let gap = 1 + 2 * number.scale(scale);
                (number, (own + gap).max(width(number.title()) + 1))
            };
            Self {
                scale,
                letter: u16::from(has_letters),
                name: 1 + widest(&|node| node.id.to_string(), scale) + 1,
                role: match lane.width {
                    _ if is_course => 0,
                    WORDS_FROM.. => 15,
                    WIDE_FROM.. => 11,
                    _ => 1,
                },
                numbers: [Number::Term, Number::Commit, Number::Last]
                    .into_iter()
                    .filter(|_| !is_course)
                    .map(number)
                    .collect(),
                progress: [Number::Match, Number::Next]
                    .into_iter()
                    .filter(|_| has_progress)
                    .map(number)
                    .collect(),
            }
        };
        // Large digits must leave room for some entries.
        let fits = |heading: &Self| {
            digits::height(heading.scale) <= lane.height
                && heading.width() + 24 * heading.scale.pow(2) <= lane.width
        };
        let mut large = [2, 1].into_iter().filter(|_| !scene.view.ascii).map(with_scale);
        large.find(fits).unwrap_or_else(|| with_scale(0))
    }

    /// Returns the distance of the first cell from the left edge.
    pub(super) fn width(&self) -> u16 {
        let numbers: u16 = self.numbers.iter().map(|(_, columns)| columns).sum();
        let gap = if self.role > 1 { 2 } else { self.role };
        self.letter + self.name + self.role + numbers + gap
    }

    /// Returns the width of what stands after the last cell.
    pub(super) fn trailing(&self) -> u16 {
        self.progress.iter().map(|(_, columns)| columns + 1).sum()
    }

    /// Returns each number with its part of a row.
    fn places(&self, row: Rect) -> Vec<(Number, Rect)> {
        let starts = [
            self.letter + self.name + self.role,
            row.width.saturating_sub(self.trailing()),
        ];
        let mut places = Vec::new();
        for (numbers, start) in [&self.numbers, &self.progress].into_iter().zip(starts) {
            let mut rest = row;
            take_left(&mut rest, start);
            places.extend(
                numbers
                    .iter()
                    .map(|&(number, columns)| (number, take_left(&mut rest, columns))),
            );
        }
        places
    }

    pub(super) fn draw_titles(&self, theme: &Theme, row: Rect, buffer: &mut Buffer) {
        for (number, area) in self.places(row) {
            Pen::new(buffer, area, 0)
                .align_right(width(number.title()))
                .write(number.title(), theme.faint);
        }
    }

    pub(super) fn draw(&self, scene: &Scene<'_>, lane: &Lane<'_>, theme: &Theme, buffer: &mut Buffer) {
        let (node, mut rest, middle) = (lane.node, lane.area, lane.area.height / 2);
        let standing = Standing::of(node, scene.snapshot);
        let is_selected = scene.view.selected(scene.snapshot) == Some(node.id);
        let group = if lane.group.is_multiple_of(2) {
            theme.wall
        } else {
            theme.warn
        };
        Pen::new(buffer, take_left(&mut rest, self.letter), middle).put(letter(lane.group), group);
        Pen::new(buffer, take_left(&mut rest, 1), middle)
            .put(if is_selected { glyph::HERE } else { ' ' }, theme.accent);
        let name = match standing {
            _ if is_selected && scene.view.finger() == Some(None) => theme.chosen,
            Standing::Down => theme.faint,
            Standing::Leader if self.scale > 0 => theme.term(node.term),
            _ => theme.strong,
        };
        digits::write(
            &node.id.to_string(),
            self.scale,
            name,
            take_left(&mut rest, self.name - 1),
            buffer,
        );
        draw_role(
            scene,
            node,
            self.scale > 0,
            theme,
            take_left(&mut rest, self.role),
            buffer,
        );
        for (number, mut area) in self.places(lane.area) {
            let (text, scale) = (number.of(scene, node), number.scale(self.scale));
            let style = match number {
                Number::Term => theme.term(node.term),
                Number::Last => theme.faint,
                Number::Commit | Number::Match | Number::Next => theme.strong,
            };
            let margin = area.width.saturating_sub(digits::width(&text, scale));
            take_left(&mut area, margin);
            digits::write(&text, scale, style, area, buffer);
        }
    }
}

/// Returns the name of a group.
pub(super) fn letter(group: usize) -> char {
    ('A'..='Z').nth(group).unwrap_or(glyph::UNKNOWN)
}

/// Draws the role. A high lane replaces the server's card, so it also has its details and its timer.
fn draw_role(
    scene: &Scene<'_>,
    node: &NodeView,
    is_large: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let standing = Standing::of(node, scene.snapshot);
    let style = match standing {
        Standing::Leader if area.height > 1 => theme.term_block(node.term),
        _ => label::style(standing, node.term, theme),
    };
    // The role is in the row of the name, or in its top row if the name is large.
    let middle = area.height / 2;
    let above = middle.saturating_sub(1);
    let [role, details, timer] = if is_large {
        [above, middle, middle + 1]
    } else {
        [middle, middle + 1, above]
    };
    let mut pen = Pen::new(buffer, area, role);
    pen.put(label::symbol(standing), style).put(' ', style);
    let word = longest(&standing.words(), pen.left());
    pen.write(&word, style);
    if area.height > 2 && area.width > 1 {
        Pen::new(buffer, area, details).write(&longest(&scene.details(node), area.width), Style::new());
        if let Some(left) = server::time_left(node, scene.snapshot) {
            Pen::new(buffer, area, timer).bar(left, area.width - 1, theme.faint);
        }
    }
}
