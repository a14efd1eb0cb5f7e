//! The grid of the logs pane. Drawing code and mouse handling both use it.

use ratatui::layout::Rect;

use super::label;
use super::logs::leading;
use super::text::width;
use crate::playground::NodeView;
use crate::state::view::Scene;
use crate::types::{Entry, LogIndex, Payload};

/// Minimum width of a value: `x=3`.
const VALUE_MIN: u16 = 3;
/// Maximum width of a value: `{1-3}>{3-5}+4`.
const VALUE_MOST: u16 = 16;
/// Width of the `match` and `next` columns.
const PROGRESS: u16 = 15;
/// Width from which rows contain whole words and longer values.
pub const WIDE_FROM: u16 = 60;

/// The positions of rows and columns.
#[derive(Clone, Debug)]
pub struct Grid {
    pub inner: Rect,
    /// Width of everything before the first cell.
    pub before: u16,
    pub name: u16,
    pub node_term: u16,
    pub word: u16,
    /// The first visible index.
    pub first: u64,
    /// The number of visible indices.
    pub columns: u16,
    pub entry_term: u16,
    /// Width of a value. 0 if the cells contain only terms.
    pub value: u16,
    /// The first visible server, by position.
    pub top: usize,
    /// The number of visible servers.
    pub rows: usize,
    /// The first and the last index of all logs.
    pub ends: (u64, u64),
    /// Distance of the `match` column from the right edge.
    pub progress: u16,
}

impl Grid {
    pub fn of(scene: &Scene<'_>, inner: Rect) -> Self {
        let nodes = &scene.snapshot.nodes;
        let most = |of: &dyn Fn(&NodeView) -> u16| nodes.iter().map(of).max().unwrap_or(1);
        let name = most(&|node| width(&node.id.to_string()));
        let node_term = most(&|node| digits(node.term.number()));
        let word = if inner.width >= WIDE_FROM { 7 } else { 5 };
        let before = name + node_term + word + 7;
        let ends = (
            nodes
                .iter()
                .map(|node| node.log.base().index.number().max(1))
                .min()
                .unwrap_or(1),
            nodes
                .iter()
                .map(|node| node.log.last_index().number())
                .max()
                .unwrap_or(0),
        );
        let rows = usize::from(inner.height.saturating_sub(2)).min(nodes.len());
        let selected = scene.view.selected(scene.snapshot);
        let chosen = nodes
            .iter()
            .position(|node| Some(node.id) == selected)
            .unwrap_or(0);
        let mut grid = Self {
            inner,
            before,
            name,
            node_term,
            word,
            first: ends.0,
            columns: 0,
            entry_term: 1,
            value: VALUE_MIN,
            top: (chosen + 1).saturating_sub(rows),
            rows,
            ends,
            progress: 0,
        };
        grid.choose_columns(scene);
        grid
    }

    /// Chooses the visible indices and the width of the cells. The width depends on the entries
    /// that would be visible with the narrowest cells.
    fn choose_columns(&mut self, scene: &Scene<'_>) {
        let progress = if leading(scene).is_some() && self.inner.width >= WIDE_FROM {
            PROGRESS
        } else {
            0
        };
        let room = self.inner.width.saturating_sub(self.before + progress);
        let scroll = scene.view.log_scroll;
        let ends = self.ends;
        let first = |columns: u16| {
            let latest = (ends.1 + 1).saturating_sub(u64::from(columns)).max(ends.0);
            scroll.map_or(latest, |first| first.clamp(ends.0, ends.1.max(ends.0)))
        };
        self.columns = (room / self.cell()).max(1);
        self.first = first(self.columns);
        // If there is room for all entries, values can be longer.
        let entries = u16::try_from(ends.1 + 1 - ends.0).unwrap_or(u16::MAX);
        let longest = room / entries.max(1);
        let limit = match self.inner.width {
            ..WIDE_FROM => 6,
            WIDE_FROM..110 => 8,
            110.. => 12,
        };
        let limit = limit.max(longest.saturating_sub(self.cell() - self.value).min(VALUE_MOST));
        let (mut value, mut term) = (VALUE_MIN, 1);
        for node in &scene.snapshot.nodes {
            for index in self.first..=ends.1.min(self.first + u64::from(self.columns)) {
                if let Some(entry) = node.log.entry(LogIndex::new(index)) {
                    value = value.max(width(&label::payload(entry)));
                    term = term.max(digits(entry.term.number()));
                }
            }
        }
        // The index above a cell must fit too.
        self.value = value
            .min(limit)
            .max((digits(ends.1) + 1).saturating_sub(term + 2));
        self.entry_term = term;
        if self.has_only_terms(scene, room) {
            self.value = 0;
        }
        self.columns = (room / self.cell()).max(1);
        self.first = first(self.columns);
        if self.value > 0 && self.value < value {
            // Truncated values use the room that is left.
            let spare = (room / self.columns).saturating_sub(self.cell());
            self.value = (self.value + spare).min(value);
        }
        self.progress = self.place_progress(room);
    }

    /// Returns true if the cells should contain only terms, as in Figure 7 of the paper: no entry
    /// has a value, and all entries fit only this way.
    fn has_only_terms(&self, scene: &Scene<'_>, room: u16) -> bool {
        let (first, last) = self.ends;
        let entries = last + 1 - first;
        let narrow = 1 + self.entry_term + 1;
        let fits = |cell: u16| entries <= u64::from(room / cell);
        let is_noop = |entry: &Entry| matches!(entry.payload, Payload::Noop);
        !fits(self.cell())
            && fits(narrow)
            && digits(last) < narrow
            && scene.snapshot.nodes.iter().all(|node| {
                let mut indices = (first..=last).map(LogIndex::new);
                indices.all(|index| node.log.entry(index).is_none_or(is_noop))
            })
    }

    /// Returns the position of the `match` column. It is close to the last entry, but moves in
    /// steps, so that it doesn't jump with each new entry.
    fn place_progress(&self, room: u16) -> u16 {
        let used = (self.ends.1 + 1).saturating_sub(self.first);
        let used = u16::try_from(used.next_multiple_of(4) + 2).unwrap_or(u16::MAX);
        let spare = room.saturating_sub(used.saturating_mul(self.cell()));
        PROGRESS + spare
    }

    /// Returns the width of a cell: symbol, term, space, value and commit mark. Without values,
    /// there is no space either.
    pub const fn cell(&self) -> u16 {
        let value = if self.value > 0 { 1 + self.value } else { 0 };
        1 + self.entry_term + value + 1
    }

    pub fn indices(&self) -> impl Iterator<Item = LogIndex> + use<> {
        (self.first..self.first + u64::from(self.columns)).map(LogIndex::new)
    }

    pub fn nodes<'a>(&self, scene: &Scene<'a>) -> impl Iterator<Item = &'a NodeView> + use<'a> {
        scene.snapshot.nodes.iter().skip(self.top).take(self.rows)
    }
}

/// Returns the number of decimal digits.
fn digits(number: u64) -> u16 {
    u16::try_from(number.checked_ilog10().unwrap_or(0) + 1).unwrap_or(20)
}
