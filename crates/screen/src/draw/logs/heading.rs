//! The heading at the start of a server's lane: name, role, term, commit index and last index.

use raft_consensus::ReplicationState;
use raft_consensus::types::NodeId;
use raft_simulator::playground::{Condition, NodeView, PeerView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::table::ServerLogLane;
use crate::describe::server::{ServerStatus, membership_role_names};
use crate::draw::label::{self, NameColumnWidths};
use crate::draw::layout::take_left;
use crate::draw::text::{Pen, choose_longest_fitting, width};
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;

/// Minimum width of a lane for the full names of roles.
const MIN_WIDTH_FOR_FULL_ROLES: u16 = 96;
/// Minimum width of a lane for short names of roles, and for the `match` and `next` columns.
const MIN_WIDE_LANE_WIDTH: u16 = 70;

/// Minimum width of the role column with full names.
const FULL_ROLE_WIDTH: u16 = 15;
/// Width of the role column with short names.
const SHORT_ROLE_WIDTH: u16 = 11;
/// Width of the role column with only the symbol.
const ROLE_SYMBOL_WIDTH: u16 = 1;

/// Logs up to this length need no column for their last index.
const MAX_SHORT_LOG_LENGTH: u64 = 6;
/// The same limit for logs that a scenario's author has typed.
const MAX_SHORT_TYPED_LOG_LENGTH: u64 = 16;

/// A numeric column of the heading.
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

    /// Formats this column's value for a server, e.g. `3`, or a symbol if it is unknown or hidden.
    fn format_value(self, input: &FrameInput<'_>, node: &NodeView) -> String {
        match self {
            Self::Term if node.unknown.term => glyph::UNKNOWN.to_string(),
            Self::Term => node.term.to_string(),

            // A server forgets its commit index when it stops.
            Self::Commit if node.condition == Condition::Down => "-".to_owned(),
            Self::Commit => match input.visible_commit_index(node) {
                Some(commit_index) => commit_index.to_string(),
                None => glyph::UNKNOWN.to_string(),
            },

            Self::Last if node.unknown.log => glyph::UNKNOWN.to_string(),
            Self::Last => node.log.last_index().to_string(),

            Self::Match => {
                find_peer_progress(input, node.id).map_or_else(String::new, |peer| peer.matched.to_string())
            }
            Self::Next => find_peer_progress(input, node.id).map_or_else(String::new, format_next_index),
        }
    }

    /// Returns the width for the title and for every server's value, with a space before them.
    fn measure_width(self, input: &FrameInput<'_>) -> u16 {
        let nodes = input.cluster.nodes.iter();
        let widest_value = nodes.map(|node| width(&self.format_value(input, node))).max();
        widest_value.unwrap_or(0).max(width(self.title())) + 1
    }
}

/// Returns a peer's replication progress, as the leader that the user has selected knows it.
fn find_peer_progress<'a>(input: &FrameInput<'a>, peer: NodeId) -> Option<&'a PeerView> {
    match &input.explicitly_selected_server()?.role {
        RoleView::Leader { peers, .. } => peers.get(&peer),
        _ => None,
    }
}

/// Returns e.g. `5`, or `5?` while the leader probes, or a symbol while it sends a snapshot.
fn format_next_index(peer: &PeerView) -> String {
    match peer.flow {
        ReplicationState::Probe(_) => format!("{}?", peer.next),
        ReplicationState::Replicate { .. } => peer.next.to_string(),
        ReplicationState::Snapshot(_) => glyph::SNAPSHOT.to_string(),
    }
}

/// Chooses the numeric columns before the log entries.
fn choose_leading_columns(input: &FrameInput<'_>, lane_width: u16) -> &'static [LogHeadingColumn] {
    use LogHeadingColumn::{Commit, Last, Term};
    if !input.view.shown().log_headings {
        return &[];
    }

    // In short typed logs, the end of each log is visible, and the entries need the room.
    if (1..=MAX_SHORT_TYPED_LOG_LENGTH).contains(&input.last_typed_log_index()) {
        return &[Term, Commit];
    }

    // In a wide lane, each entry of a short log has a column, whose title shows the last index.
    let has_short_log =
        |node: &NodeView| !node.unknown.log && node.log.last_index().number() <= MAX_SHORT_LOG_LENGTH;
    if lane_width >= MIN_WIDE_LANE_WIDTH && input.cluster.nodes.iter().all(has_short_log) {
        return &[Term, Commit];
    }

    &[Term, Commit, Last]
}

/// Chooses the numeric columns after the log entries: `match` and `next` if a leader is selected.
fn choose_trailing_columns(input: &FrameInput<'_>, lane_width: u16) -> &'static [LogHeadingColumn] {
    let is_leader_selected = input
        .explicitly_selected_server()
        .is_some_and(|node| matches!(node.role, RoleView::Leader { .. }));

    if is_leader_selected && input.view.shown().log_headings && lane_width >= MIN_WIDE_LANE_WIDTH {
        &[LogHeadingColumn::Match, LogHeadingColumn::Next]
    } else {
        &[]
    }
}

/// Chooses the width of the role column, which shows a symbol and, in a wide lane, the role's name.
fn choose_role_width(input: &FrameInput<'_>, lane_width: u16) -> u16 {
    if !input.view.shown().log_headings {
        return 0;
    }
    if lane_width < MIN_WIDE_LANE_WIDTH {
        return ROLE_SYMBOL_WIDTH;
    }
    if lane_width < MIN_WIDTH_FOR_FULL_ROLES {
        return SHORT_ROLE_WIDTH;
    }

    // The role of a server that is joining or leaving can have a longer name.
    let mut role_width = FULL_ROLE_WIDTH;
    for node in &input.cluster.nodes {
        if let Some([full_name, _]) = membership_role_names(node, input.cluster) {
            role_width = role_width.max(ROLE_SYMBOL_WIDTH + 1 + width(full_name));
        }
    }
    role_width
}

/// The widths of the parts of a heading. All lanes use the same ones.
pub(super) struct LogHeadingLayout {
    /// 0 if the lanes have no letter for their partition group.
    group_letter_width: u16,
    name_column: NameColumnWidths,
    role_width: u16,
    /// The numeric columns before the entries, each with its width.
    leading_columns: Vec<(LogHeadingColumn, u16)>,
    /// The replication progress that a selected leader tracks. It is at the end of the lane, so
    /// that no cell moves when it appears.
    trailing_columns: Vec<(LogHeadingColumn, u16)>,
}

impl LogHeadingLayout {
    pub(super) fn new(input: &FrameInput<'_>, lane_width: u16, has_group_letters: bool) -> Self {
        let with_widths = |columns: &[LogHeadingColumn]| {
            columns
                .iter()
                .map(|&column| (column, column.measure_width(input)))
                .collect()
        };

        // A long name must not take the room of the entries.
        let max_name_width = (lane_width / 8).max(label::ORDINARY_NAME_WIDTH);
        let max_width_with_number = (lane_width / 5).max(label::ORDINARY_NAME_WIDTH);
        let name_column = NameColumnWidths::measure(input, max_name_width).shrink_to(max_width_with_number);

        Self {
            group_letter_width: u16::from(has_group_letters),
            name_column,
            role_width: choose_role_width(input, lane_width),
            leading_columns: with_widths(choose_leading_columns(input, lane_width)),
            trailing_columns: with_widths(choose_trailing_columns(input, lane_width)),
        }
    }

    /// Returns a narrower heading, with only a symbol for the role, and without the last index.
    pub(super) fn to_compact(&self) -> Self {
        let mut leading_columns = self.leading_columns.clone();
        leading_columns.retain(|(column, _)| *column != LogHeadingColumn::Last);

        Self {
            role_width: self.role_width.min(ROLE_SYMBOL_WIDTH),
            leading_columns,
            trailing_columns: self.trailing_columns.clone(),
            ..*self
        }
    }

    /// Returns the name of a server, truncated as in its heading.
    pub(super) fn format_name(&self, id: NodeId, input: &FrameInput<'_>) -> String {
        self.name_column.format_name(id, input.story.names())
    }

    /// Returns the width of a name with the selection marker before it, and the gap after it.
    const fn padded_name_width(&self) -> u16 {
        1 + self.name_column.width() + 1
    }

    /// Returns the distance of the first numeric column from the left edge of the lane.
    const fn leading_columns_offset(&self) -> u16 {
        self.group_letter_width + self.padded_name_width() + self.role_width
    }

    /// Returns the distance of the first log cell from the left edge of the lane.
    pub(super) fn width(&self) -> u16 {
        let columns_width: u16 = self.leading_columns.iter().map(|(_, width)| width).sum();
        // A narrower heading also has a narrower gap before the cells.
        let gap = self.role_width.min(2);
        self.leading_columns_offset() + columns_width + gap
    }

    /// Returns the width that the `match` and `next` columns take after the last log cell.
    pub(super) fn trailing_width(&self) -> u16 {
        self.trailing_columns.iter().map(|(_, width)| width + 1).sum()
    }

    /// Returns each numeric column with its area in `row`.
    fn column_areas(&self, row: Rect) -> Vec<(LogHeadingColumn, Rect)> {
        let leading = (&self.leading_columns, self.leading_columns_offset());
        let trailing = (
            &self.trailing_columns,
            row.width.saturating_sub(self.trailing_width()),
        );

        let mut areas = Vec::new();
        for (columns, offset) in [leading, trailing] {
            let mut free_area = row;
            take_left(&mut free_area, offset);
            for &(column, column_width) in columns {
                areas.push((column, take_left(&mut free_area, column_width)));
            }
        }
        areas
    }

    /// Draws the titles of the numeric columns, such as `term` and `commit`.
    pub(super) fn draw_titles(&self, theme: &Theme, row: Rect, buffer: &mut Buffer) {
        for (column, area) in self.column_areas(row) {
            Pen::new(buffer, area, 0)
                .align_right(width(column.title()))
                .write(column.title(), theme.faint);
        }
    }

    /// Draws one server's heading. With `shows_remark`, a remark such as `(stale)` may replace the
    /// name of its role.
    pub(super) fn draw_server_heading(
        &self,
        input: &FrameInput<'_>,
        lane: &ServerLogLane<'_>,
        shows_remark: bool,
        theme: &Theme,
        buffer: &mut Buffer,
    ) {
        let node = lane.node;
        let mut free_area = lane.area;
        let letter_area = take_left(&mut free_area, self.group_letter_width);
        let name_area = take_left(&mut free_area, self.padded_name_width());
        let role_area = take_left(&mut free_area, self.role_width);

        // Neighbouring groups alternate in colour.
        let letter_style = if lane.group.is_multiple_of(2) {
            theme.wall
        } else {
            theme.warn
        };
        Pen::new(buffer, letter_area, 0).put(group_letter(lane.group), letter_style);

        self.draw_name(input, node, theme, name_area, buffer);
        draw_role(input, node, shows_remark, theme, role_area, buffer);

        for (column, area) in self.column_areas(lane.area) {
            let text = column.format_value(input, node);
            let style = match column {
                LogHeadingColumn::Term => theme.term(node.term),
                LogHeadingColumn::Last => theme.faint,
                LogHeadingColumn::Commit | LogHeadingColumn::Match | LogHeadingColumn::Next => theme.strong,
            };
            Pen::new(buffer, area, 0)
                .align_right(width(&text))
                .write(&text, style);
        }
    }

    /// Draws the selection marker, the server's number if needed, and its name.
    fn draw_name(
        &self,
        input: &FrameInput<'_>,
        node: &NodeView,
        theme: &Theme,
        area: Rect,
        buffer: &mut Buffer,
    ) {
        let is_selected = input.view.selected(input.cluster) == Some(node.id);
        let marker = if is_selected { glyph::HERE } else { ' ' };

        // A cursor without a log index is on the server itself.
        let has_cursor = is_selected && input.view.log_cursor() == Some(None);
        let name_style = if has_cursor {
            theme.chosen
        } else if ServerStatus::as_believed_by(node, input.cluster) == ServerStatus::Down {
            theme.faint
        } else {
            theme.strong
        };

        Pen::new(buffer, area, 0)
            .put(marker, theme.accent)
            .write(&self.name_column.format_number(node.id), theme.faint)
            .write(&self.format_name(node.id, input), name_style);
    }
}

/// Draws the symbol of a server's role, followed by the role's name or by a remark such as
/// `(stale)`.
fn draw_role(
    input: &FrameInput<'_>,
    node: &NodeView,
    shows_remark: bool,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let status = ServerStatus::as_believed_by(node, input.cluster);
    let style = label::status_style(status, node.term, theme);
    let mut pen = Pen::new(buffer, area, 0);
    pen.put(label::status_symbol(status), style).put(' ', style);

    // The remark can replace the name, because the symbol shows the role that the server believes
    // in.
    if shows_remark
        && let Some(verdict) = input.hidden_fact_about_role(node)
        && width(verdict.without_subject()) <= pen.left()
    {
        pen.write(verdict.without_subject(), theme.hidden_fact_style());
    } else {
        let role_names = membership_role_names(node, input.cluster).unwrap_or(status.long_and_short_name());
        pen.write(&choose_longest_fitting(&role_names, pen.left()), style);
    }
}

/// Returns the letter that names a partition group: `A` for index 0, `B` for index 1, and so on.
pub(super) fn group_letter(group_index: usize) -> char {
    ('A'..='Z').nth(group_index).unwrap_or(glyph::UNKNOWN)
}
