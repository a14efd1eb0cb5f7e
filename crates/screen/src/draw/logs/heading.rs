//! The beginning of a server's row: name, role, term, commit index and last index.

use raft_consensus::ReplicationState;
use raft_consensus::types::NodeId;
use raft_simulator::playground::{Condition, NodeView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::table::ServerLogLane;
use crate::describe::server::{ServerStatus, membership};
use crate::draw::label::{self, NameColumnWidths};
use crate::draw::layout::take_left;
use crate::draw::text::{Pen, longest, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::view::PaneInput;

/// Width of a lane from which roles have their longest words.
const WORDS_FROM: u16 = 96;
/// Width of a lane from which it has room for short words, and for `match` and `next`.
const WIDE_FROM: u16 = 70;

/// Length up to which a log needs no number for its last index.
const SHORT_LOG: u64 = 6;
/// The same for logs that an author has typed.
const SHORT_TYPED_LOG: u64 = 16;

/// A column of numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LogHeadingColumn {
    Term,
    Commit,
    Last,
    Match,
    Next,
}

impl LogHeadingColumn {
    const fn title(self) -> &'static str {
        match self {
            Self::Term => "term",
            Self::Commit => "commit",
            Self::Last => "last",
            Self::Match => "match",
            Self::Next => "next",
        }
    }

    fn of(self, input: &PaneInput<'_>, node: &NodeView) -> String {
        let peer = || match &input.inspected()?.role {
            RoleView::Leader { peers, .. } => peers.get(&node.id),
            _ => None,
        };
        let known = match self {
            Self::Term => (!node.unknown.term).then(|| node.term.to_string()),
            // A server forgets its commit index when it stops.
            Self::Commit if node.condition == Condition::Down => Some("-".to_owned()),
            Self::Commit => input.commit(node).map(|commit| commit.to_string()),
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
}

/// The widths of the parts.
pub(super) struct LogHeadingLayout {
    /// The letter of the group. 0 without letters.
    letter: u16,
    names: NameColumnWidths,
    role: u16,
    numbers: Vec<(LogHeadingColumn, u16)>,
    /// The numbers of a selected leader. They stand at the end of a lane, so that no cell moves for them.
    progress: Vec<(LogHeadingColumn, u16)>,
}

impl LogHeadingLayout {
    /// `lane` is the width of a lane.
    pub(super) fn of(input: &PaneInput<'_>, lane: u16, has_letters: bool) -> Self {
        let nodes = &input.snapshot.nodes;
        let widest = |text: &dyn Fn(&NodeView) -> String| {
            nodes.iter().map(|node| width(&text(node))).max().unwrap_or(0)
        };
        let columns = |numbers: &[LogHeadingColumn]| {
            let column = |number: &LogHeadingColumn| {
                widest(&|node| number.of(input, node)).max(width(number.title())) + 1
            };
            numbers.iter().map(|number| (*number, column(number))).collect()
        };

        let is_course = input.view.course.is_some();
        let is_long = |node: &NodeView| node.unknown.log || node.log.last_index().number() > SHORT_LOG;
        let numbers: &[LogHeadingColumn] = match lane {
            _ if is_course => &[],
            // The end of each log has a column, and the typed entries need the room.
            _ if (1..=SHORT_TYPED_LOG).contains(&input.typed()) => {
                &[LogHeadingColumn::Term, LogHeadingColumn::Commit]
            }
            // Each entry of a short log has a column, so its last index can be read there.
            WIDE_FROM.. if !nodes.iter().any(is_long) => &[LogHeadingColumn::Term, LogHeadingColumn::Commit],
            _ => &[
                LogHeadingColumn::Term,
                LogHeadingColumn::Commit,
                LogHeadingColumn::Last,
            ],
        };
        let leads = input
            .inspected()
            .is_some_and(|node| matches!(node.role, RoleView::Leader { .. }));
        let has_progress = leads && !is_course && lane >= WIDE_FROM;

        Self {
            letter: u16::from(has_letters),
            // A long name must not take the room of the entries.
            names: NameColumnWidths::of(input, (lane / 8).max(label::ORDINARY_NAME))
                .within((lane / 5).max(label::ORDINARY_NAME)),
            role: match lane {
                // The picture of the course shows the roles.
                _ if is_course => 0,
                WORDS_FROM.. => 15.max(
                    2 + widest(&|node| membership(node, input.snapshot).unwrap_or_default()[0].to_owned()),
                ),
                WIDE_FROM.. => 11,
                _ => 1,
            },
            numbers: columns(numbers),
            progress: columns(if has_progress {
                &[LogHeadingColumn::Match, LogHeadingColumn::Next]
            } else {
                &[]
            }),
        }
    }

    /// Returns the same heading with only a symbol for the role, and without the last index.
    pub(super) fn brief(&self) -> Self {
        let mut numbers = self.numbers.clone();
        numbers.retain(|(number, _)| *number != LogHeadingColumn::Last);
        Self {
            role: self.role.min(1),
            numbers,
            progress: self.progress.clone(),
            ..*self
        }
    }

    /// Returns the name of a server, as its row shows it.
    pub(super) fn name_of(&self, id: NodeId, input: &PaneInput<'_>) -> String {
        self.names.name_of(id, input.story.names())
    }

    /// Returns the width of a name with the marker before it, and the gap after it.
    const fn name_width(&self) -> u16 {
        1 + self.names.width() + 1
    }

    /// Returns the distance of the first cell from the left edge.
    pub(super) fn width(&self) -> u16 {
        let numbers: u16 = self.numbers.iter().map(|(_, columns)| columns).sum();
        let gap = if self.role > 1 { 2 } else { self.role };
        self.letter + self.name_width() + self.role + numbers + gap
    }

    /// Returns the width of what stands after the last cell.
    pub(super) fn trailing(&self) -> u16 {
        self.progress.iter().map(|(_, columns)| columns + 1).sum()
    }

    /// Returns each number with its part of a row.
    fn places(&self, row: Rect) -> Vec<(LogHeadingColumn, Rect)> {
        let starts = [
            self.letter + self.name_width() + self.role,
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

    pub(super) fn draw(
        &self,
        input: &PaneInput<'_>,
        lane: &ServerLogLane<'_>,
        has_remark: bool,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let node = lane.node;
        let status = ServerStatus::own(node, input.snapshot);
        let is_selected = input.view.selected(input.snapshot) == Some(node.id);
        let group = if lane.group.is_multiple_of(2) {
            theme.wall
        } else {
            theme.warn
        };
        let name = match status {
            _ if is_selected && input.view.finger() == Some(None) => theme.chosen,
            ServerStatus::Down => theme.faint,
            _ => theme.strong,
        };

        let mut rest = lane.area;
        Pen::new(buffer, take_left(&mut rest, self.letter), 0).put(letter(lane.group), group);
        Pen::new(buffer, take_left(&mut rest, self.name_width()), 0)
            .put(if is_selected { glyph::HERE } else { ' ' }, theme.accent)
            .write(&self.names.number_of(node.id), theme.faint)
            .write(&self.name_of(node.id, input), name);

        let role = label::style(status, node.term, theme);
        let mut pen = Pen::new(buffer, take_left(&mut rest, self.role), 0);
        pen.put(label::symbol(status), role).put(' ', role);
        let word = longest(
            &membership(node, input.snapshot).unwrap_or(status.words()),
            pen.left(),
        );
        // The symbol is enough for what the server takes itself to be.
        match input
            .verdict_on_role(node)
            .filter(|verdict| has_remark && width(verdict.brief()) <= pen.left())
        {
            Some(verdict) => pen.write(verdict.brief(), theme.verdict()),
            None => pen.write(&word, role),
        };

        for (number, area) in self.places(lane.area) {
            let text = number.of(input, node);
            let style = match number {
                LogHeadingColumn::Term => theme.term(node.term),
                LogHeadingColumn::Last => theme.faint,
                LogHeadingColumn::Commit | LogHeadingColumn::Match | LogHeadingColumn::Next => theme.strong,
            };
            Pen::new(buffer, area, 0)
                .align_right(width(&text))
                .write(&text, style);
        }
    }
}

/// Returns the name of a group.
pub(super) fn letter(group: usize) -> char {
    ('A'..='Z').nth(group).unwrap_or(glyph::UNKNOWN)
}
