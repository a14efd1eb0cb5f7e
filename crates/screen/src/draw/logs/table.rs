//! The layout of the logs table, which both drawing and mouse handling use.
//!
//! A *lane* is the row of one server. The *pitch* is the number of rows from one lane to the next.
//! If the lanes don't fit below each other, they are split into *blocks* side by side.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::playground::NodeView;
use ratatui::layout::Rect;

use super::columns::{self, LogColumn};
use super::heading::LogHeadingLayout;
use crate::describe::decision::DecisionAnnotations;
use crate::describe::groups::PartitionGroup;
use crate::state::frame::FrameInput;
use crate::state::shown::Shown;

/// Minimum width of a block of lanes.
pub(in crate::draw) const MIN_BLOCK_WIDTH: u16 = 38;

/// Maximum number of rows from one lane to the next.
pub(in crate::draw) const MAX_PITCH: u16 = 5;

/// Height of the column titles above the lanes.
const TITLE_HEIGHT: u16 = 1;

/// The row of one server in the logs table.
pub(in crate::draw) struct ServerLogLane<'a> {
    pub(in crate::draw) node: &'a NodeView,
    /// Index of the server's partition group.
    pub(in crate::draw) group: usize,
    pub(in crate::draw) area: Rect,
}

/// The positions of everything in the logs table.
pub(in crate::draw) struct LogTableLayout<'a> {
    pub(in crate::draw) lanes: Vec<ServerLogLane<'a>>,
    pub(super) groups: Vec<PartitionGroup>,
    /// The row of column titles of each block.
    pub(super) title_rows: Vec<Rect>,
    /// The row above each group but the first. If there is no room for them, letters name the
    /// groups.
    pub(super) separators: Vec<Rect>,
    /// The rows below the lanes, for the replica counts or the pointer of a decision.
    pub(super) footer: Option<Rect>,
    /// The number of rows from one lane to the next. If it is 2 or more, cells fill all but one
    /// row.
    pub(super) pitch: u16,
    pub(super) heading: LogHeadingLayout,
    pub(super) columns: Vec<LogColumn>,
    pub(super) decision_annotations: Option<DecisionAnnotations>,
    pub(super) shown: Shown,
    /// The servers whose cards have a remark such as `(stale)`. Their lanes don't repeat it.
    pub(super) servers_with_remark: BTreeSet<NodeId>,
}

/// Returns the height that the table needs with one row per lane, split into `block_count` blocks.
pub(in crate::draw) fn table_height_for_block_count(input: &FrameInput<'_>, block_count: u16) -> u16 {
    let server_count = saturate_to_u16(input.cluster.nodes.len());
    let mut height = TITLE_HEIGHT + server_count.div_ceil(block_count);

    // Only a single block reserves rows for the separators and the footer.
    if block_count == 1 {
        height += count_separators(&input.visible_or_drafted_partition_groups()) + footer_height(input);
    }
    height
}

/// Returns the height that the table needs in one block, with lanes that are `pitch` rows apart.
pub(in crate::draw) fn height_at_pitch(input: &FrameInput<'_>, pitch: u16) -> u16 {
    height_with_separators(
        input,
        pitch,
        count_separators(&input.visible_or_drafted_partition_groups()),
    )
}

fn height_with_separators(input: &FrameInput<'_>, pitch: u16, separator_count: u16) -> u16 {
    // With an even pitch, the gap between two lanes is a whole row, which can hold a separator.
    let extra_rows = if pitch.is_multiple_of(2) {
        0
    } else {
        separator_count
    };
    height_without_separators(input, pitch).saturating_add(extra_rows)
}

/// Returns the height that the table needs in one block at this pitch, if there is no partition.
pub(in crate::draw) fn height_without_separators(input: &FrameInput<'_>, pitch: u16) -> u16 {
    // Each lane but the last takes `pitch` rows. The last one needs no gap below it.
    let upper_lane_count = saturate_to_u16(input.cluster.nodes.len().saturating_sub(1));
    let lanes_height = upper_lane_count
        .saturating_mul(pitch)
        .saturating_add(cell_height(pitch));
    lanes_height.saturating_add(TITLE_HEIGHT + footer_height(input))
}

/// Returns how many rows a cell extends above its text row, and also below it.
pub(super) const fn cell_overhang(pitch: u16) -> u16 {
    (pitch - 1) / 2
}

const fn cell_height(pitch: u16) -> u16 {
    1 + 2 * cell_overhang(pitch)
}

/// Returns the number of separator lines between the groups.
fn count_separators(groups: &[PartitionGroup]) -> u16 {
    saturate_to_u16(groups.len().saturating_sub(1))
}

/// Chooses the columns, and the heading to go with them. Switches to the compact heading if that
/// keeps typed entries from being folded, or membership changes and sessions from losing their
/// names.
fn choose_heading_and_columns(
    input: &FrameInput<'_>,
    full_heading: LogHeadingLayout,
    lane_width: u16,
    pitch: u16,
) -> (LogHeadingLayout, Vec<LogColumn>) {
    let needs_values =
        columns::has_membership_changes_or_sessions(input) && !input.uses_blackboard_notation();
    let hides_important_content = |column: &LogColumn| {
        if column.span.is_folded() {
            column.span.first <= input.last_typed_log_index()
        } else {
            needs_values && column.widths.value == 0
        }
    };

    let columns = columns::choose_columns(input, &full_heading, lane_width, pitch);
    if columns.iter().any(hides_important_content) {
        let compact_heading = full_heading.to_compact();
        let roomier_columns = columns::choose_columns(input, &compact_heading, lane_width, pitch);
        if !roomier_columns.iter().any(hides_important_content) {
            return (compact_heading, roomier_columns);
        }
    }
    (full_heading, columns)
}

/// Returns the number of rows below the lanes.
fn footer_height(input: &FrameInput<'_>) -> u16 {
    // Joint consensus has a row of replica counts for the old voters, and one for the new voters.
    if super::counts::find_joint_voters(input).is_some() {
        return 2;
    }
    if input.view.shown().tallies {
        return 1;
    }

    // Without replica counts, only the pointer of a decision needs a row.
    match input.decision_annotations() {
        Some(annotations) if annotations.pointer.is_some() => 1,
        Some(_) | None => 0,
    }
}

fn saturate_to_u16(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

/// A server, and the index of its partition group.
type GroupedServer<'a> = (&'a NodeView, usize);

fn list_servers_by_group<'a>(input: &FrameInput<'a>, groups: &[PartitionGroup]) -> Vec<GroupedServer<'a>> {
    let mut servers = Vec::new();
    for (group_index, group) in groups.iter().enumerate() {
        for node in group.servers.iter().filter_map(|id| input.cluster.node(*id)) {
            servers.push((node, group_index));
        }
    }
    servers
}

/// Returns the largest pitch at which the table fits into `max_height` rows, or 1 if none does.
fn find_largest_pitch(input: &FrameInput<'_>, separator_count: u16, max_height: u16) -> u16 {
    let fits = |pitch: &u16| height_with_separators(input, *pitch, separator_count) <= max_height;
    (2..=MAX_PITCH).rfind(fits).unwrap_or(1)
}

/// How the table's area is divided into blocks and lanes.
struct LaneGrid {
    area: Rect,
    block_count: u16,
    lanes_per_block: usize,
    pitch: u16,
    has_room_for_separators: bool,
}

/// The lanes and separators that were placed on a [`LaneGrid`].
struct PlacedLanes<'a> {
    lanes: Vec<ServerLogLane<'a>>,
    separators: Vec<Rect>,
    /// The first row below the lanes of the last block.
    bottom: u16,
}

impl LaneGrid {
    fn new(area: Rect, server_count: usize, separator_count: u16, pitch: u16) -> Self {
        let server_count = saturate_to_u16(server_count).max(1);
        let rows_below_titles = area.height.saturating_sub(TITLE_HEIGHT).max(1);

        // Use as few blocks as possible. If the area is too narrow for them, some servers get no
        // lane.
        let needed_block_count = server_count.div_ceil(rows_below_titles);
        let block_count = needed_block_count.min(area.width / MIN_BLOCK_WIDTH).max(1);

        Self {
            area,
            block_count,
            lanes_per_block: usize::from(server_count.div_ceil(block_count).min(rows_below_titles)),
            pitch,
            has_room_for_separators: server_count + separator_count <= rows_below_titles,
        }
    }

    /// Returns the part of screen row `y` that belongs to a block.
    fn row_area(&self, block: u16, y: u16) -> Rect {
        let block_width = self.area.width / self.block_count;
        Rect::new(self.area.x + block * block_width, y, block_width, 1)
    }

    /// Returns how many of the first servers must be skipped, so that the selected one gets a lane.
    fn scroll_offset(&self, servers: &[GroupedServer<'_>], selected: Option<NodeId>) -> usize {
        let capacity = self.lanes_per_block * usize::from(self.block_count);
        match servers.iter().position(|(node, _)| Some(node.id) == selected) {
            Some(selected_position) => (selected_position + 1).saturating_sub(capacity),
            None => 0,
        }
    }

    /// Gives each server a lane, from top to bottom and block by block, until the grid is full.
    fn place_lanes<'a>(&self, servers: &[GroupedServer<'a>]) -> PlacedLanes<'a> {
        let top = self.area.y + TITLE_HEIGHT;
        let mut lanes: Vec<ServerLogLane<'a>> = Vec::new();
        let mut separators = Vec::new();
        let mut y = top;

        for (block, block_servers) in (0..self.block_count).zip(servers.chunks(self.lanes_per_block)) {
            y = top;
            for &(node, group) in block_servers {
                let starts_new_group = lanes.last().is_some_and(|previous| previous.group != group);
                if self.has_room_for_separators && starts_new_group {
                    separators.push(self.row_area(block, y));
                    y += 1;
                } else if self.pitch.is_multiple_of(2) && !lanes.is_empty() {
                    // A cell's height is always odd, so an even pitch leaves an empty row.
                    y += 1;
                }

                let text_row = self.row_area(block, y + cell_overhang(self.pitch));
                let area = text_row.intersection(self.area);
                lanes.push(ServerLogLane { node, group, area });
                y += cell_height(self.pitch);
            }
        }

        PlacedLanes {
            lanes,
            separators,
            bottom: y,
        }
    }

    /// Returns up to `max_height` rows from row `y` on. Returns `None` if there are several blocks,
    /// or if no row is left.
    fn place_footer(&self, y: u16, max_height: u16) -> Option<Rect> {
        let height = max_height.min(self.area.bottom().saturating_sub(y));
        if self.block_count > 1 || height == 0 {
            return None;
        }

        Some(Rect {
            height,
            ..self.row_area(0, y)
        })
    }
}

impl<'a> LogTableLayout<'a> {
    /// Removes the footer if `shows_counts` is false, unless a decision may need it for its
    /// pointer.
    pub(in crate::draw) fn with_replica_counts(mut self, shows_counts: bool) -> Self {
        if !shows_counts && self.decision_annotations.is_none() {
            self.footer = None;
        }
        self
    }

    /// Hides the remark, such as `(stale)`, in the lanes of servers whose cards already show it.
    pub(in crate::draw) fn without_remarks_on(self, servers_with_remark: BTreeSet<NodeId>) -> Self {
        Self {
            servers_with_remark,
            ..self
        }
    }

    /// Lays out the table. With `spreads_lanes`, the lanes are as high and as far apart as `area`
    /// allows.
    pub(in crate::draw) fn new(input: &FrameInput<'a>, area: Rect, spreads_lanes: bool) -> Self {
        let groups = input.visible_or_drafted_partition_groups();
        let servers = list_servers_by_group(input, &groups);
        let separator_count = count_separators(&groups);
        let pitch = if spreads_lanes {
            find_largest_pitch(input, separator_count, area.height)
        } else {
            1
        };

        // Lay out the rows.
        let grid = LaneGrid::new(area, servers.len(), separator_count, pitch);
        let first_visible = grid.scroll_offset(&servers, input.view.selected(input.cluster));
        let placed = grid.place_lanes(&servers[first_visible..]);
        let title_rows = (0..grid.block_count)
            .map(|block| grid.row_area(block, area.y))
            .collect();
        let footer = grid.place_footer(placed.bottom, footer_height(input));

        // Lay out the columns, which all lanes share.
        let lane_width = grid.row_area(0, area.y).width;
        let has_group_letters = separator_count > 0 && !grid.has_room_for_separators;
        let full_heading = LogHeadingLayout::new(input, lane_width, has_group_letters);
        let (heading, columns) = choose_heading_and_columns(input, full_heading, lane_width, pitch);

        Self {
            lanes: placed.lanes,
            groups,
            title_rows,
            separators: placed.separators,
            footer,
            pitch,
            heading,
            columns,
            decision_annotations: input.decision_annotations(),
            shown: input.view.shown(),
            servers_with_remark: BTreeSet::new(),
        }
    }
}
