//! The layout of the logs. Drawing and the mouse both use it.

use ratatui::layout::Rect;

use super::columns::{self, Column};
use super::heading::Heading;
use crate::describe::deciding::Deciding;
use crate::describe::groups::Group;
use crate::playground::NodeView;
use crate::state::view::Scene;

/// Minimum width of a block of rows, if many servers need several blocks side by side.
pub(in crate::draw) const BLOCK_MIN: u16 = 38;

/// The row of a server.
pub(in crate::draw) struct Lane<'a> {
    pub(in crate::draw) node: &'a NodeView,
    /// Its group, by index.
    pub(in crate::draw) group: usize,
    pub(in crate::draw) area: Rect,
}

pub(in crate::draw) struct Table<'a> {
    pub(in crate::draw) lanes: Vec<Lane<'a>>,
    pub(super) groups: Vec<Group>,
    /// The row of titles of each block.
    pub(super) titles: Vec<Rect>,
    /// The row above each group but the first. Without room for them, letters name the groups.
    pub(super) separators: Vec<Rect>,
    /// The row that counts the copies.
    pub(super) copies: Option<Rect>,
    pub(super) heading: Heading,
    pub(super) columns: Vec<Column>,
    pub(super) deciding: Option<Deciding>,
}

/// Returns the height that the table needs in this number of blocks.
pub(in crate::draw) fn rows(scene: &Scene<'_>, blocks: u16) -> u16 {
    let servers = count(scene.snapshot.nodes.len());
    let others = count(scene.groups().len().saturating_sub(1)) + u16::from(has_last_row(scene));
    1 + servers.div_ceil(blocks) + if blocks == 1 { others } else { 0 }
}

/// Returns the height that the table needs with a gap after each lane. The gaps contain the separators.
pub(in crate::draw) fn rows_with_gaps(scene: &Scene<'_>) -> u16 {
    1 + 2 * count(scene.snapshot.nodes.len())
}

/// The course counts no copies, so it needs that row only for the pointer of a decision.
fn has_last_row(scene: &Scene<'_>) -> bool {
    scene.view.course.is_none() || scene.deciding().is_some()
}

fn count(length: usize) -> u16 {
    u16::try_from(length).unwrap_or(u16::MAX)
}

impl<'a> Table<'a> {
    /// Lays out the table. If `is_large`, it has gaps between the lanes if they fit.
    pub(in crate::draw) fn of(scene: &Scene<'a>, area: Rect, is_large: bool) -> Self {
        let groups = scene.groups();
        let members = groups.iter().enumerate().flat_map(|(place, group)| {
            let nodes = group.servers.iter().filter_map(|id| scene.snapshot.node(*id));
            nodes.map(move |node| (node, place))
        });
        let members: Vec<(&NodeView, usize)> = members.collect();
        let (servers, rows) = (count(members.len()).max(1), area.height.saturating_sub(1).max(1));
        let between = count(groups.len().saturating_sub(1));
        let has_separators = servers + between <= rows;
        let has_gaps = is_large && rows_with_gaps(scene) <= area.height;

        let blocks = servers.div_ceil(rows).min(area.width / BLOCK_MIN).max(1);
        let per_block = usize::from(servers.div_ceil(blocks).min(rows));
        let shown = per_block * usize::from(blocks);
        let selected = scene.view.selected(scene.snapshot);
        let chosen = members.iter().position(|(node, _)| Some(node.id) == selected);
        let members = &members[chosen.map_or(0, |chosen| (chosen + 1).saturating_sub(shown))..];

        let row =
            |block: u16, y: u16| Rect::new(area.x + block * (area.width / blocks), y, area.width / blocks, 1);
        let (mut lanes, mut separators, mut y) = (Vec::<Lane<'a>>::new(), Vec::new(), area.y + 1);
        for (block, members) in (0..blocks).zip(members.chunks(per_block)) {
            y = area.y + 1;
            for &(node, group) in members {
                if has_separators && lanes.last().is_some_and(|lane| lane.group != group) {
                    separators.push(row(block, y));
                    y += 1;
                } else if has_gaps && !lanes.is_empty() {
                    y += 1;
                }
                let area = row(block, y).intersection(area);
                lanes.push(Lane { node, group, area });
                y += 1;
            }
        }
        let has_copies = blocks == 1 && y < area.bottom() && has_last_row(scene);
        let lane = row(0, area.y);
        let heading = Heading::of(scene, lane.width, between > 0 && !has_separators);
        Self {
            lanes,
            groups,
            titles: (0..blocks).map(|block| row(block, area.y)).collect(),
            separators,
            copies: has_copies.then(|| row(0, y)),
            columns: columns::choose(scene, &heading, lane.width),
            heading,
            deciding: scene.deciding(),
        }
    }
}
