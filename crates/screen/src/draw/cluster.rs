//! The picture of the cluster: cards for the servers, islands for the groups, and the messages between.

mod card;
mod route;
mod seating;
mod wires;

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

pub(super) use self::seating::Seating;
use super::layout::take_bottom;
use super::text::{Pen, longest};
use super::{Hit, pane, status};
use crate::describe::groups::Group;
use crate::draw::theme::{Theme, glyph};
use crate::state::view::{Pane, Scene};

/// Height from which the pane has rows for the clients, and keeps its frame around islands.
const ROOMY_FROM: u16 = 16;

/// The parts of the pane.
struct Parts {
    has_frame: bool,
    status: Rect,
    seating: Seating,
}

impl Parts {
    fn of(scene: &Scene<'_>, area: Rect) -> Option<Self> {
        let groups = scene.groups();
        let has_frame = has_status(area) || groups.len() < 2;
        let mut inner = if has_frame { pane::inner(area) } else { area };
        let status = take_bottom(&mut inner, if has_status(area) { status::ROWS } else { 0 });
        Some(Self {
            has_frame,
            status,
            seating: Seating::of(scene.snapshot, groups, inner)?,
        })
    }
}

/// True if a pane of this size has room for all servers.
pub(super) fn fits(scene: &Scene<'_>, area: Rect) -> bool {
    Parts::of(scene, area).is_some()
}

/// True if a pane of this size shows the requests of clients.
pub(super) const fn has_status(area: Rect) -> bool {
    area.height >= ROOMY_FROM
}

pub(super) fn draw(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let Some(parts) = Parts::of(scene, area) else {
        return;
    };
    if parts.has_frame {
        pane::draw("Cluster", &legend(scene), theme, area, buffer);
    }
    draw_seating(scene, &parts.seating, theme, buffer);
    status::draw(scene, theme, parts.status, buffer);
}

/// Explains the signs that stay on the screen for a while. A message explains itself.
fn legend(scene: &Scene<'_>) -> String {
    let snapshot = scene.snapshot;
    if wires::few_working_links(scene).is_some() {
        "only these links work".to_owned()
    } else if !scene.cut_links().is_empty() {
        format!("{} cut link", glyph::DOWN)
    } else if snapshot.is_observed {
        String::new()
    } else if snapshot.leaders().is_empty() {
        format!("{} election timer", glyph::LINE)
    } else {
        format!("{} heartbeat", glyph::HEARTBEAT)
    }
}

/// Draws the islands with their servers and messages.
pub(super) fn draw_seating(scene: &Scene<'_>, seating: &Seating, theme: &Theme, buffer: &mut Buffer) {
    for island in &seating.islands {
        if let Some(frame) = island.frame {
            draw_island(&island.group, theme, frame, buffer);
        }
        for (id, area) in &island.seats {
            if let Some(node) = scene.snapshot.node(*id) {
                card::draw(scene, node, theme, *area, buffer);
            }
        }
        wires::draw(scene, island, theme, buffer);
    }
}

fn draw_island(group: &Group, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let style = match group.is_majority {
        Some(true) => theme.good,
        Some(false) => theme.wall,
        None => theme.warn,
    };
    pane::outline(pane::DASHED, style.remove_modifier(Modifier::BOLD), area, buffer);
    let title = longest(&group.titles(), area.width.saturating_sub(4));
    if !title.is_empty() {
        Pen::new(buffer, area, 0)
            .skip(1)
            .write(&format!(" {title} "), style.add_modifier(Modifier::BOLD));
    }
}

pub(super) fn hit(scene: &Scene<'_>, area: Rect, place: Position) -> Hit {
    let node = Parts::of(scene, area).and_then(|parts| parts.seating.node_at(place));
    node.map_or(Hit::Pane(Pane::Cluster), Hit::Node)
}
