//! The inspector, which shows details in several tabs.

mod branches;
pub(super) mod clients;
pub(super) mod disk;
pub(crate) mod node;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use crate::draw::theme::Theme;
use crate::state::view::{Scene, Tab};

pub fn draw(scene: &Scene<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let snapshot = scene.snapshot;
    let selected = scene.view.selected(snapshot).and_then(|id| snapshot.node(id));
    let names = scene.story.names();
    let name = match (scene.view.tab, selected) {
        (Tab::Node, Some(node)) => names.of(node.id).to_string(),
        (Tab::Node, None) => "Node".to_owned(),
        (Tab::Branches, _) => "Branches".to_owned(),
        (Tab::Disk, Some(node)) => format!("Disk of {}", names.of(node.id)),
        (Tab::Disk, None) => "Disk".to_owned(),
        (Tab::Clients, _) => "Clients".to_owned(),
    };
    let inner = pane::draw(&name, hint(scene.view.tab), theme, area, buffer);
    match (scene.view.tab, selected) {
        (Tab::Node, Some(node)) => {
            let left_out = node::draw(node, scene, theme, inner, buffer);
            if left_out > 0 {
                pane::foot(&more(left_out, "more", scene), theme, area, buffer);
            }
        }
        (Tab::Disk, Some(node)) => disk::draw(scene, node, theme, inner, buffer),
        (Tab::Node | Tab::Disk, None) => {}
        (Tab::Branches, _) => branches::draw(scene, theme, inner, buffer),
        (Tab::Clients, _) => clients::draw(scene, theme, inner, buffer),
    }
}

/// Returns the first and the last visible disk record, counted from the start of the disk's log.
pub fn writes_in_view(scene: &Scene<'_>, area: Rect) -> Option<(u64, u64)> {
    disk::writes_in_view(scene, pane::inner(area))
}

/// Counts what a pane leaves out, and names the way to a larger one.
pub(super) fn more(count: usize, what: &str, scene: &Scene<'_>) -> String {
    let way = if scene.view.zoom.is_none() {
        " (type :zoom inspector)"
    } else {
        ""
    };
    format!("{count} {what}{way}")
}

/// Names the keys of a tab.
fn hint(shown: Tab) -> &'static str {
    match shown {
        Tab::Disk => "[ ] scroll · Tab: next view",
        Tab::Node | Tab::Branches | Tab::Clients => "Tab: next view",
    }
}
