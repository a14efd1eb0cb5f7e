//! The layout of the logs. Drawing and the mouse both use it.

use ratatui::layout::Rect;

use super::columns::{self, Column};
use super::heading::Heading;
use crate::describe::groups::Group;
use crate::playground::NodeView;
use crate::state::view::Scene;

/// Minimum width of a block of rows, if many servers need several blocks side by side.
pub(in crate::draw) const BLOCK_MIN: u16 = 38;
/// Maximum height of a lane, with the gap below it.
const PITCH_MAX: u16 = 8;

/// The row of a server. For a presentation, it is several lines high.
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
}

/// Returns the height that the table needs in this number of blocks.
pub(in crate::draw) fn rows(scene: &Scene<'_>, blocks: u16) -> u16 {
    let servers = count(scene.snapshot.nodes.len());
    let others = count(scene.groups().len().saturating_sub(1)) + u16::from(scene.view.course.is_none());
    1 + servers.div_ceil(blocks) + if blocks == 1 { others } else { 0 }
}

fn count(length: usize) -> u16 {
    u16::try_from(length).unwrap_or(u16::MAX)
}

impl<'a> Table<'a> {
    /// Lays out the table. If `is_large`, lanes share the whole height.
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
        let free = rows - if has_separators { between } else { 0 };
        // Large digits are worth more than the row of copies.
        let pitch = ((free - 1) / servers).max((free / servers).min(3));
        let pitch = if is_large { pitch.clamp(1, PITCH_MAX) } else { 1 };
        let height = if pitch > 3 { (pitch - 1).min(6) } else { pitch };

        let blocks = servers.div_ceil(rows).min(area.width / BLOCK_MIN).max(1);
        let per_block = usize::from(servers.div_ceil(blocks).min(rows));
        let shown = per_block * usize::from(blocks);
        let selected = scene.view.selected(scene.snapshot);
        let chosen = members.iter().position(|(node, _)| Some(node.id) == selected);
        let members = &members[chosen.map_or(0, |chosen| (chosen + 1).saturating_sub(shown))..];

        let row = |block: u16, y: u16, height| {
            Rect::new(
                area.x + block * (area.width / blocks),
                y,
                area.width / blocks,
                height,
            )
        };
        let (mut lanes, mut separators, mut y) = (Vec::<Lane<'a>>::new(), Vec::new(), area.y + 1);
        for (block, members) in (0..blocks).zip(members.chunks(per_block)) {
            y = area.y + 1;
            for &(node, group) in members {
                if has_separators && lanes.last().is_some_and(|lane| lane.group != group) {
                    separators.push(row(block, y, 1));
                    y += 1;
                }
                let area = row(block, y, height).intersection(area);
                lanes.push(Lane { node, group, area });
                y += pitch;
            }
        }
        let has_copies = blocks == 1 && y < area.bottom() && scene.view.course.is_none();
        let lane = row(0, area.y, height);
        let heading = Heading::of(scene, lane.as_size(), is_large, between > 0 && !has_separators);
        Self {
            lanes,
            groups,
            titles: (0..blocks).map(|block| row(block, area.y, 1)).collect(),
            separators,
            copies: has_copies.then(|| row(0, y, 1)),
            columns: columns::choose(scene, &heading, lane.width),
            heading,
        }
    }
}
