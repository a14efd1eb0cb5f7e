//! The layout of the logs. Drawing and the mouse both use it.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::NodeView;
use ratatui::layout::Rect;

use super::columns::{self, LogColumn};
use super::heading::LogHeadingLayout;
use crate::describe::decision::DecisionAnnotations;
use crate::describe::groups::PartitionGroup;
use crate::state::view::PaneInput;

/// Minimum width of a block of rows, if many servers need several blocks side by side.
pub(in crate::draw) const BLOCK_MIN: u16 = 38;

/// The most rows from one lane to the next.
pub(in crate::draw) const PITCH_MAX: u16 = 5;

/// The row of a server.
pub(in crate::draw) struct ServerLogLane<'a> {
    pub(in crate::draw) node: &'a NodeView,
    /// Its group, by index.
    pub(in crate::draw) group: usize,
    pub(in crate::draw) area: Rect,
}

pub(in crate::draw) struct LogTableLayout<'a> {
    pub(in crate::draw) lanes: Vec<ServerLogLane<'a>>,
    pub(super) groups: Vec<PartitionGroup>,
    /// The row of titles of each block.
    pub(super) titles: Vec<Rect>,
    /// The row above each group but the first. Without room for them, letters name the groups.
    pub(super) separators: Vec<Rect>,
    /// The rows that count the copies.
    pub(super) copies: Option<Rect>,
    /// The number of rows from one lane to the next. From 2, the cells fill all but one of them.
    pub(super) pitch: u16,
    pub(super) heading: LogHeadingLayout,
    pub(super) columns: Vec<LogColumn>,
    pub(super) decision_annotations: Option<DecisionAnnotations>,
    pub(super) is_course: bool,
    /// The servers whose cards have a remark such as `(stale)`. Their rows don't repeat it.
    pub(super) remarked: BTreeSet<NodeId>,
}

/// Returns the height that the table needs in this number of blocks.
pub(in crate::draw) fn rows(input: &PaneInput<'_>, blocks: u16) -> u16 {
    let servers = count(input.snapshot.nodes.len());
    let others = count(input.groups().len().saturating_sub(1)) + last_rows(input);
    1 + servers.div_ceil(blocks) + if blocks == 1 { others } else { 0 }
}

/// Returns the height that the table needs in one block, with this pitch.
pub(in crate::draw) fn rows_at(input: &PaneInput<'_>, pitch: u16) -> u16 {
    rows_in_groups(input, pitch, count(input.groups().len().saturating_sub(1)))
}

fn rows_in_groups(input: &PaneInput<'_>, pitch: u16, separators: u16) -> u16 {
    // With an even pitch, the gap between two lanes is a whole row, which can hold a separator.
    rows_of_one_group(input, pitch).saturating_add(separators * (pitch % 2))
}

/// Like [`rows_at`], without a partition.
pub(in crate::draw) fn rows_of_one_group(input: &PaneInput<'_>, pitch: u16) -> u16 {
    let gaps = count(input.snapshot.nodes.len().saturating_sub(1));
    let lanes = gaps.saturating_mul(pitch).saturating_add(1 + 2 * reach(pitch));
    lanes.saturating_add(1 + last_rows(input))
}

/// Returns the number of rows that a cell reaches into, above its text and below it.
pub(super) const fn reach(pitch: u16) -> u16 {
    (pitch - 1) / 2
}

/// Chooses the columns. The words of the heading give way if that keeps typed entries from being folded,
/// or changes of the members from losing their names.
fn with_columns(
    input: &PaneInput<'_>,
    heading: LogHeadingLayout,
    lane: u16,
    pitch: u16,
) -> (LogHeadingLayout, Vec<LogColumn>) {
    let has_words = columns::has_words(input) && !input.is_board();
    let hides = |column: &LogColumn| {
        if column.span.is_folded() {
            column.span.first <= input.typed()
        } else {
            has_words && column.widths.value == 0
        }
    };

    let columns = columns::choose(input, &heading, lane, pitch);
    if columns.iter().any(hides) {
        let brief = heading.brief();
        let more = columns::choose(input, &brief, lane, pitch);
        if !more.iter().any(hides) {
            return (brief, more);
        }
    }
    (heading, columns)
}

/// Returns the number of rows below the logs. The course counts no copies, so it needs one only for the
/// pointer of a decision.
fn last_rows(input: &PaneInput<'_>) -> u16 {
    if super::counts::both_voters(input).is_some() {
        return 2;
    }
    u16::from(
        input.view.course.is_none()
            || input
                .decision_annotations()
                .is_some_and(|own| own.pointer.is_some()),
    )
}

fn count(length: usize) -> u16 {
    u16::try_from(length).unwrap_or(u16::MAX)
}

impl<'a> LogTableLayout<'a> {
    /// Can leave the row of the counts empty. The pointer of a decision keeps it.
    pub(in crate::draw) fn with_counts(mut self, has_counts: bool) -> Self {
        self.copies = self
            .copies
            .filter(|_| has_counts || self.decision_annotations.is_some());
        self
    }

    pub(in crate::draw) fn without_remarks_on(self, remarked: BTreeSet<NodeId>) -> Self {
        Self { remarked, ..self }
    }

    /// Lays out the table. If it `spreads`, its lanes are as far apart and as high as the area allows.
    pub(in crate::draw) fn of(input: &PaneInput<'a>, area: Rect, spreads: bool) -> Self {
        let groups = input.groups();
        let members = groups.iter().enumerate().flat_map(|(place, group)| {
            let nodes = group.servers.iter().filter_map(|id| input.snapshot.node(*id));
            nodes.map(move |node| (node, place))
        });
        let members: Vec<(&NodeView, usize)> = members.collect();
        let (servers, rows) = (count(members.len()).max(1), area.height.saturating_sub(1).max(1));
        let between = count(groups.len().saturating_sub(1));
        let has_separators = servers + between <= rows;
        let fits = |pitch: &u16| spreads && rows_in_groups(input, *pitch, between) <= area.height;
        let pitch = (2..=PITCH_MAX).rfind(fits).unwrap_or(1);
        let reach = reach(pitch);

        let blocks = servers.div_ceil(rows).min(area.width / BLOCK_MIN).max(1);
        let per_block = usize::from(servers.div_ceil(blocks).min(rows));
        let shown = per_block * usize::from(blocks);
        let selected = input.view.selected(input.snapshot);
        let chosen = members.iter().position(|(node, _)| Some(node.id) == selected);
        let members = &members[chosen.map_or(0, |chosen| (chosen + 1).saturating_sub(shown))..];

        let row =
            |block: u16, y: u16| Rect::new(area.x + block * (area.width / blocks), y, area.width / blocks, 1);
        let (mut lanes, mut separators, mut y) = (Vec::<ServerLogLane<'a>>::new(), Vec::new(), area.y + 1);
        for (block, members) in (0..blocks).zip(members.chunks(per_block)) {
            y = area.y + 1;
            for &(node, group) in members {
                if has_separators && lanes.last().is_some_and(|lane| lane.group != group) {
                    separators.push(row(block, y));
                    y += 1;
                } else if pitch.is_multiple_of(2) && !lanes.is_empty() {
                    y += 1;
                }
                let area = row(block, y + reach).intersection(area);
                lanes.push(ServerLogLane { node, group, area });
                y += 1 + 2 * reach;
            }
        }
        let height = last_rows(input).min(area.bottom().saturating_sub(y));
        let lane = row(0, area.y);
        let heading = LogHeadingLayout::of(input, lane.width, between > 0 && !has_separators);
        let (heading, columns) = with_columns(input, heading, lane.width, pitch);
        Self {
            lanes,
            groups,
            titles: (0..blocks).map(|block| row(block, area.y)).collect(),
            separators,
            copies: (blocks == 1 && height > 0).then(|| Rect { height, ..row(0, y) }),
            pitch,
            columns,
            heading,
            decision_annotations: input.decision_annotations(),
            is_course: input.view.course.is_some(),
            remarked: BTreeSet::new(),
        }
    }
}
