//! The comparison of two branches: the picture of each one, and the outcomes in which they differ.

use raft_simulator::playground::{ClusterView, NodeView, ServerNames};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Modifier;

use super::cluster::{self, ServerLayout};
use super::layout::{take_left, take_top};
use super::logs::table::{self, LogTableLayout};
use super::story::{LifelineColumns, StoryPaneItem, draw_item};
use super::text::Pen;
use super::{label, logs, pane, status};
use crate::cluster::compare::Comparison;
use crate::describe::server::ServerStatus;
use crate::describe::verdict::HiddenFactRemark;
use crate::draw::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::view::{Pace, View};

/// Width of the gap between the branches.
const GUTTER_WIDTH: u16 = 3;
const MIN_STORY_ROWS: u16 = 4;
/// Minimum width of a branch whose story has lifelines.
const MIN_WIDTH_FOR_LIFELINES: u16 = 46;
const MAX_CARD_ROWS: u16 = 13;

/// Draws two branches side by side: their titles, cards, logs, client requests and stories.
pub fn draw(
    input: &FrameInput<'_>,
    comparison: &Comparison,
    theme: &Theme,
    screen: Rect,
    buffer: &mut Buffer,
) {
    let box_area = Rect {
        height: screen.height.saturating_sub(1),
        ..screen
    };
    let box_title = match comparison.parted_at() {
        Some(time) => format!("Comparison · equal until {time} s · {} differs", glyph::CONFLICT),
        None => "Comparison · no difference so far".to_owned(),
    };
    let mut rest = pane::draw_box(&box_title, "Esc closes", theme, box_area, buffer);

    // Give each branch a `FrameInput`, so that the usual panes can draw it.
    let views = comparison.sides.each_ref().map(|branch| View {
        // Neither story has a cursor.
        pace: Pace::Running,
        host: input.view.host,
        requests: branch.requests.clone(),
        ..View::default()
    });
    let inputs = [0, 1].map(|side| {
        FrameInput::new(
            &comparison.sides[side].cluster,
            &comparison.sides[side].story,
            &views[side],
        )
    });

    // The logs get their rows before the cards. Their last row, which counts copies, is left out.
    let has_requests = views.iter().any(|view| !view.requests.is_empty());
    let request_rows = if has_requests { status::MAX_ROWS } else { 0 };
    let free_rows = rest.height.saturating_sub(1 + request_rows + MIN_STORY_ROWS);
    let [left_log_rows, right_log_rows] = inputs
        .each_ref()
        .map(|input| table::table_height_for_block_count(input, 1) - 1);
    let log_rows = left_log_rows.max(right_log_rows).min(free_rows);
    let card_rows = (free_rows - log_rows).min(MAX_CARD_ROWS);

    let names = label::truncate_names(input.story.names(), label::ORDINARY_NAME_WIDTH);
    let title_columns = BranchColumns::split(take_top(&mut rest, 1));
    draw_titles(comparison, &names, theme, &title_columns, buffer);

    draw_cards(&inputs, card_rows, &mut rest, theme, buffer);

    let log_columns = BranchColumns::split(take_top(&mut rest, log_rows));
    draw_logs(&inputs, &log_columns, theme, buffer);

    let request_columns = BranchColumns::split(take_top(&mut rest, request_rows));
    for (input, area) in inputs.iter().zip(request_columns.sides) {
        status::draw_requests(input, theme, area, buffer);
    }
    request_columns.draw_divider(theme, buffer);

    let story_columns = BranchColumns::split(rest);
    draw_stories(&inputs, comparison, theme, &story_columns, buffer);
}

/// Draws the cards of both branches in `height` rows, which it takes from the top of `rest`. Does
/// nothing unless the cards of both branches fit with their frames.
fn draw_cards(
    inputs: &[FrameInput<'_>; 2],
    height: u16,
    rest: &mut Rect,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let columns = BranchColumns::split(Rect { height, ..*rest });
    let layouts = [0, 1].map(|side| {
        ServerLayout::new(&inputs[side], columns.sides[side]).filter(ServerLayout::has_framed_cards)
    });
    let [Some(left_layout), Some(right_layout)] = layouts else {
        return;
    };

    take_top(rest, height);
    for (input, layout) in inputs.iter().zip([left_layout, right_layout]) {
        cluster::draw_partition_groups(input, &layout, &[], theme, buffer);
    }
    columns.draw_divider(theme, buffer);
}

/// Draws the logs of both branches, and marks the servers whose state differs.
fn draw_logs(inputs: &[FrameInput<'_>; 2], columns: &BranchColumns, theme: &Theme, buffer: &mut Buffer) {
    let tables = [0, 1].map(|side| LogTableLayout::new(&inputs[side], columns.sides[side], false));
    for (input, table) in inputs.iter().zip(&tables) {
        logs::draw_table(input, table, theme, buffer);
    }

    // A server's mark goes in the row that the server has in the left table.
    for row in 0..columns.gutter.height {
        let differs = tables[0]
            .lanes
            .iter()
            .filter(|lane| lane.area.y == columns.gutter.y + row)
            .any(|lane| server_differs(lane.node, inputs[0].cluster, inputs[1].cluster));
        columns.draw_gutter_mark(differs, theme, row, buffer);
    }
}

/// Returns true if `node`, a server of `cluster`, has another state in `other_cluster`, or is
/// missing there.
fn server_differs(node: &NodeView, cluster: &ClusterView, other_cluster: &ClusterView) -> bool {
    let Some(other_node) = other_cluster.node(node.id) else {
        return true;
    };
    ServerStatus::from_node(node, cluster) != ServerStatus::from_node(other_node, other_cluster)
        || node.term != other_node.term
        || node.commit != other_node.commit
        || node.log.last_position() != other_node.log.last_position()
}

/// The columns of the two branches, and the gap between them.
struct BranchColumns {
    sides: [Rect; 2],
    gutter: Rect,
}

impl BranchColumns {
    /// Splits `area` into two halves with a gutter between them.
    fn split(area: Rect) -> Self {
        let left = Rect {
            width: area.width.saturating_sub(GUTTER_WIDTH) / 2,
            ..area
        };
        let gutter = Rect {
            x: area.x + left.width,
            width: GUTTER_WIDTH.min(area.width.saturating_sub(left.width)),
            ..area
        };
        let right = Rect {
            x: gutter.x + GUTTER_WIDTH,
            width: area.width.saturating_sub(left.width + GUTTER_WIDTH),
            ..area
        };
        Self {
            sides: [left, right],
            gutter,
        }
    }

    fn draw_divider(&self, theme: &Theme, buffer: &mut Buffer) {
        for row in 0..self.gutter.height {
            self.draw_gutter_mark(false, theme, row, buffer);
        }
    }

    /// Draws `≠` in a row of the gutter if the branches differ there, and `│` otherwise.
    fn draw_gutter_mark(&self, differs: bool, theme: &Theme, row: u16, buffer: &mut Buffer) {
        let (symbol, style) = if differs {
            (glyph::CONFLICT, theme.warn)
        } else {
            ('│', theme.faint)
        };
        Pen::new(buffer, self.gutter, row).skip(1).put(symbol, style);
    }
}

/// Draws the name, the time and the leaders of each branch.
fn draw_titles(
    comparison: &Comparison,
    names: &ServerNames,
    theme: &Theme,
    columns: &BranchColumns,
    buffer: &mut Buffer,
) {
    let branch_style = theme.accent.add_modifier(Modifier::BOLD);
    for (side, area) in comparison.sides.iter().zip(columns.sides) {
        let leaders = format_leaders(&side.cluster, names);
        Pen::new(buffer, area, 0)
            .write(&side.branch.to_string(), branch_style)
            .write(&format!("  {} s  {leaders}", side.cluster.now), theme.strong);
    }
    columns.draw_gutter_mark(false, theme, 0, buffer);
}

/// Returns e.g. `★ S1 t3` or `no leader`. A leader can have a remark, e.g. that it is stale.
fn format_leaders(cluster: &ClusterView, names: &ServerNames) -> String {
    let mut labels = Vec::new();
    for leader in cluster.leaders() {
        let name = names.of(leader.id);
        let label = format!("{} {name} t{}", glyph::LEADER, leader.term);
        match HiddenFactRemark::for_stale_leader(leader, cluster, name) {
            Some(remark) => labels.push(format!("{label} {}", remark.without_subject())),
            None => labels.push(label),
        }
    }

    if labels.is_empty() {
        "no leader".to_owned()
    } else {
        labels.join(" ")
    }
}

/// Draws the story of each branch, and marks the rows that the other branch lacks.
fn draw_stories(
    inputs: &[FrameInput<'_>; 2],
    comparison: &Comparison,
    theme: &Theme,
    columns: &BranchColumns,
    buffer: &mut Buffer,
) {
    let has_lifelines = columns.sides[0].width >= MIN_WIDTH_FOR_LIFELINES;
    for (side, input) in inputs.iter().enumerate() {
        let branch = &comparison.sides[side];
        let other_branch = &comparison.sides[1 - side];
        let mut area = columns.sides[side];
        let mark_column = take_left(&mut area, 1);
        let lifelines = if has_lifelines {
            LifelineColumns::fit_into_area(input.cluster, area)
        } else {
            None
        };

        let mut title_pen = Pen::new(buffer, area, 0);
        if let Some(lifelines) = &lifelines {
            lifelines.draw_server_numbers(theme, &mut title_pen);
        }
        title_pen.skip(1).write("Story", theme.faint);

        let max_rows = usize::from(area.height.saturating_sub(1));
        for (y, story_row) in (1..).zip(branch.select_rows_to_show(comparison.parted_at(), max_rows)) {
            if !branch.is_row_shared_with(story_row, other_branch) {
                Pen::new(buffer, mark_column, y).put(glyph::CONFLICT, theme.warn);
            }
            let item = StoryPaneItem::Row(story_row);
            draw_item(
                input,
                &item,
                lifelines.as_ref(),
                theme,
                &mut Pen::new(buffer, area, y),
            );
        }
    }
    columns.draw_divider(theme, buffer);
}
