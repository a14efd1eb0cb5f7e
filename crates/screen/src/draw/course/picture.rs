//! The picture of the course. It has only what the introduced words explain.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use crate::describe::beginner::IntroducedVocabulary;
use crate::draw::cluster::{self, ServerLayout};
use crate::draw::layout::{take_bottom, take_left, take_top};
use crate::draw::text::{Pen, fill};
use crate::draw::theme::{Theme, glyph};
use crate::draw::{logs, status};
use crate::state::view::PaneInput;

/// Minimum width of the servers, and of the panes next to them.
const COLUMNS: u16 = 40;

/// Returns the servers, and the area beside them for the logs, the clients and the legend.
fn parts(
    input: &PaneInput<'_>,
    knows: &IntroducedVocabulary,
    mut area: Rect,
) -> (Option<ServerLayout>, Rect) {
    let columns = match area.width {
        all if all < 2 * COLUMNS - 4 => all,
        all if knows.has("log") => all / 2,
        all => all - COLUMNS + 8,
    };
    let left = take_left(&mut area, columns);
    (ServerLayout::of(input, left), area)
}

pub(super) fn draw(
    input: &PaneInput<'_>,
    knows: &IntroducedVocabulary,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let (layout, mut side) = parts(input, knows, area);
    if let Some(layout) = &layout {
        cluster::draw_seating(input, layout, &[], theme, buffer);
    }

    // The pointer below the logs has the same sign.
    let arrow = ['▾', '▴', '◂'].into_iter().find(|arrow| is_drawn(*arrow, buffer));

    let rows = if input.has_logs() {
        logs::table::rows(input, 1) + 2
    } else {
        1
    };
    let pane = take_top(&mut side, rows);
    if input.has_logs() {
        logs::draw_pane(input, BTreeSet::new(), theme, pane, buffer);
    }
    let mut cells = pane.positions().filter_map(|place| buffer.cell(place));
    let has_fold = cells.any(|cell| cell.symbol().starts_with(glyph::ELLIPSIS));

    let requests = take_top(&mut side, status::ROWS);
    if input.has_client() && input.view.requests.is_empty() {
        Pen::new(buffer, requests, 0).skip(1).write("client", theme.faint);
    }
    status::draw(input, theme, requests, buffer);
    let names_roles = layout.is_none_or(|layout| layout.names_roles());
    let legend = fill(
        &legend(input, knows, names_roles, has_fold, arrow, buffer),
        " · ",
        side.width.saturating_sub(1),
    );
    let below = take_bottom(&mut side, u16::try_from(legend.len()).unwrap_or(0));
    for (row, line) in (0..).zip(&legend) {
        Pen::new(buffer, below, row).skip(1).write(line, theme.faint);
    }
}

fn is_drawn(sign: char, buffer: &Buffer) -> bool {
    buffer.content.iter().any(|cell| cell.symbol().starts_with(sign))
}

/// Explains the signs in the picture.
fn legend(
    input: &PaneInput<'_>,
    knows: &IntroducedVocabulary,
    names_roles: bool,
    has_fold: bool,
    arrow: Option<char>,
    drawn: &Buffer,
) -> Vec<String> {
    let has = |sign: char| is_drawn(sign, drawn);
    let nodes = input.snapshot.nodes.iter();
    let roles: Vec<&str> = nodes.map(|node| knows.role(node, input.snapshot)).collect();
    let role = |sign, word| (!names_roles && roles.contains(&word), sign, word);
    let has_heartbeats = roles.len() > 1 && roles.contains(&"leader");
    let has_timers = input
        .snapshot
        .nodes
        .iter()
        .any(|node| crate::describe::server::time_left(node, input.snapshot).is_some());
    let signs = [
        role(glyph::LEADER, "leader"),
        role(glyph::CANDIDATE, "candidate"),
        role(glyph::FOLLOWER, "follower"),
        role(glyph::LEARNER, "learner"),
        role(glyph::LEARNER, "removed"),
        role(glyph::DOWN, "down"),
        (!input.cut_links().is_empty(), glyph::DOWN, "no link"),
        (knows.has("timer") && has_timers, glyph::LINE, "timer"),
        (!knows.has("follower"), glyph::FOLLOWER, "running"),
        (!knows.has("term"), glyph::HERE, "selected"),
        (has_heartbeats, glyph::HEARTBEAT, "heartbeat"),
        (has_heartbeats, glyph::HEARTBEAT_ANSWER, "its answer"),
        (has(glyph::SNAPSHOT), glyph::SNAPSHOT, "in the snapshot"),
        (has('×'), '×', "counts entries that lack room here"),
        (has_fold && input.is_level(), glyph::ELLIPSIS, "entries not shown"),
        (arrow.is_some(), arrow.unwrap_or_default(), "message"),
    ];
    let shown = signs.into_iter().filter(|(is_shown, ..)| *is_shown);
    shown.map(|(_, sign, word)| format!("{sign} {word}")).collect()
}

/// Returns the server at a position.
pub(super) fn server_at(
    input: &PaneInput<'_>,
    knows: &IntroducedVocabulary,
    area: Rect,
    place: Position,
) -> Option<NodeId> {
    parts(input, knows, area).0?.node_at(place)
}
