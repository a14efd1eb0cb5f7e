//! The inspector, which shows details in several tabs.

mod branches;
pub(super) mod clients;
pub(super) mod disk;
pub(crate) mod node;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use crate::draw::theme::Theme;
use crate::state::view::{PaneInput, Tab};

pub fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let cluster = input.snapshot;
    let selected = input.view.selected(cluster).and_then(|id| cluster.node(id));
    let names = input.story.names();
    let name = match (input.view.tab, selected) {
        (Tab::Node, Some(node)) => names.of(node.id).to_string(),
        (Tab::Node, None) => "Node".to_owned(),
        (Tab::Branches, _) => "Branches".to_owned(),
        (Tab::Disk, Some(node)) => format!("Disk of {}", names.of(node.id)),
        (Tab::Disk, None) => "Disk".to_owned(),
        (Tab::Clients, _) => "Clients".to_owned(),
    };
    let inner = pane::draw(&name, hint(input.view.tab), theme, area, buffer);
    match (input.view.tab, selected) {
        (Tab::Node, Some(node)) => {
            let left_out = node::draw(node, input, theme, inner, buffer);
            if left_out > 0 {
                pane::foot(&more(left_out, "more", input), theme, area, buffer);
            }
        }
        (Tab::Disk, Some(node)) => disk::draw(input, node, theme, inner, buffer),
        (Tab::Node | Tab::Disk, None) => {}
        (Tab::Branches, _) => branches::draw(input, theme, inner, buffer),
        (Tab::Clients, _) => clients::draw(input, theme, inner, buffer),
    }
}

/// Returns the first and the last visible disk record, counted from the start of the disk's log.
pub fn writes_in_view(input: &PaneInput<'_>, area: Rect) -> Option<(u64, u64)> {
    disk::writes_in_view(input, pane::inner(area))
}

/// Counts what a pane leaves out, and names the way to a larger one.
pub(super) fn more(count: usize, what: &str, input: &PaneInput<'_>) -> String {
    let way = if input.view.zoom.is_none() {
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
