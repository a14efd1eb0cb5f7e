//! The picture of the course. It shows only the concepts that the course has introduced so far.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::server::election_timer_permille;
use crate::describe::word::CourseWord;
use crate::draw::cluster::{self, ServerLayout};
use crate::draw::layout::{take_bottom, take_left, take_top};
use crate::draw::text::{Pen, fill};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{logs, status};
use crate::state::frame::FrameInput;

/// Minimum width of a picture with panes beside the servers.
const MIN_WIDTH_FOR_SIDE_PANES: u16 = 76;
/// Width of the side panes before the course has introduced logs.
const SIDE_WIDTH_WITHOUT_LOGS: u16 = 32;

/// The symbol of each role, in the order of the legend.
const ROLE_SYMBOLS: [(char, &str); 6] = [
    (glyph::LEADER, "leader"),
    (glyph::CANDIDATE, "candidate"),
    (glyph::FOLLOWER, "follower"),
    (glyph::LEARNER, "learner"),
    (glyph::LEARNER, "removed"),
    (glyph::DOWN, "down"),
];

/// Returns the layout of the servers, and the area beside them for the logs, the client's requests
/// and the legend.
fn lay_out_picture(input: &FrameInput<'_>, mut area: Rect) -> (Option<ServerLayout>, Rect) {
    let servers_width = if area.width < MIN_WIDTH_FOR_SIDE_PANES {
        area.width
    } else if input.view.shown().logs {
        area.width / 2
    } else {
        area.width - SIDE_WIDTH_WITHOUT_LOGS
    };
    let servers_area = take_left(&mut area, servers_width);
    (ServerLayout::new(input, servers_area), area)
}

/// Draws the servers on the left, and the logs, the client's requests and the legend on the right.
pub(super) fn draw(
    input: &FrameInput<'_>,
    vocabulary: &IntroducedVocabulary,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let (server_layout, mut side) = lay_out_picture(input, area);
    if let Some(server_layout) = &server_layout {
        cluster::draw_partition_groups(input, server_layout, &[], theme, buffer);
    }

    // Look for a message before drawing the logs, because their pointer is also an arrow.
    let message_arrow = ['▾', '▴', '◂']
        .into_iter()
        .find(|arrow| is_symbol_drawn(*arrow, buffer));

    let log_rows = if input.view.shown().logs {
        logs::table::table_height_for_block_count(input, 1) + 2
    } else {
        1
    };
    let logs_area = take_top(&mut side, log_rows);
    if input.view.shown().logs {
        logs::draw_pane(input, BTreeSet::new(), theme, logs_area, buffer);
    }
    let has_fold = logs_area
        .positions()
        .filter_map(|position| buffer.cell(position))
        .any(|cell| cell.symbol().starts_with(glyph::ELLIPSIS));

    let requests_area = take_top(&mut side, status::MAX_ROWS);
    if input.view.shown().client && input.view.requests.is_empty() {
        Pen::new(buffer, requests_area, 0)
            .skip(1)
            .write("client", theme.faint);
    }
    status::draw(input, theme, requests_area, buffer);

    let cards_name_roles = server_layout.is_none_or(|layout| layout.has_room_for_role_names());
    let legend_items = build_legend(
        input,
        vocabulary,
        cards_name_roles,
        has_fold,
        message_arrow,
        buffer,
    );
    let legend_lines = fill(&legend_items, " · ", side.width.saturating_sub(1));
    let legend_area = take_bottom(&mut side, u16::try_from(legend_lines.len()).unwrap_or(0));
    for (row, line) in (0..).zip(&legend_lines) {
        Pen::new(buffer, legend_area, row)
            .skip(1)
            .write(line, theme.faint);
    }
}

fn is_symbol_drawn(symbol: char, buffer: &Buffer) -> bool {
    buffer
        .content
        .iter()
        .any(|cell| cell.symbol().starts_with(symbol))
}

/// Returns an item such as `★ leader` for each symbol in the picture that needs an explanation.
fn build_legend(
    input: &FrameInput<'_>,
    vocabulary: &IntroducedVocabulary,
    cards_name_roles: bool,
    has_fold: bool,
    message_arrow: Option<char>,
    buffer: &Buffer,
) -> Vec<String> {
    let cluster = input.cluster;
    let roles: Vec<&str> = cluster
        .nodes
        .iter()
        .map(|node| vocabulary.role_name(node, cluster))
        .collect();
    let has_heartbeats = roles.len() > 1 && roles.contains(&"leader");
    let has_timers = cluster
        .nodes
        .iter()
        .any(|node| election_timer_permille(node, cluster).is_some());

    let mut items = Vec::new();
    let mut explain = |symbol: char, meaning: &str| items.push(format!("{symbol} {meaning}"));

    for (symbol, role) in ROLE_SYMBOLS {
        if !cards_name_roles && roles.contains(&role) {
            explain(symbol, role);
        }
    }
    if !input.cut_links().is_empty() {
        explain(glyph::DOWN, "no link");
    }
    if vocabulary.has(CourseWord::Timer) && has_timers {
        explain(glyph::LINE, "timer");
    }
    if !vocabulary.has(CourseWord::Follower) {
        explain(glyph::FOLLOWER, "running");
    }
    if !vocabulary.has(CourseWord::Term) {
        explain(glyph::HERE, "selected");
    }
    if has_heartbeats {
        explain(glyph::HEARTBEAT, "heartbeat");
        explain(glyph::HEARTBEAT_ANSWER, "its answer");
    }
    if is_symbol_drawn(glyph::SNAPSHOT, buffer) {
        explain(glyph::SNAPSHOT, "in the snapshot");
    }
    if is_symbol_drawn('×', buffer) {
        explain('×', "counts entries that lack room here");
    }
    if has_fold && !input.view.shown().fold_counts {
        explain(glyph::ELLIPSIS, "entries not shown");
    }
    if let Some(arrow) = message_arrow {
        explain(arrow, "message");
    }
    items
}

/// Returns the server whose card is at `position`.
pub(super) fn server_at(input: &FrameInput<'_>, area: Rect, position: Position) -> Option<NodeId> {
    let (server_layout, _) = lay_out_picture(input, area);
    server_layout?.find_server_at(position)
}
