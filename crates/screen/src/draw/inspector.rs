//! The inspector, which shows details in several tabs.

mod branches;
pub(super) mod clients;
pub(super) mod disk;
pub(crate) mod node;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::pane;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::view::Tab;

/// Draws the inspector's frame and its current tab.
pub fn draw(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let cluster = input.cluster;
    let selected_node = input.view.selected(cluster).and_then(|id| cluster.node(id));
    let names = input.story.names();

    let title = match (input.view.tab, selected_node) {
        (Tab::Node, Some(node)) => names.of(node.id).to_string(),
        (Tab::Node, None) => "Node".to_owned(),
        (Tab::Branches, _) => "Branches".to_owned(),
        (Tab::Disk, Some(node)) => format!("Disk of {}", names.of(node.id)),
        (Tab::Disk, None) => "Disk".to_owned(),
        (Tab::Clients, _) => "Clients".to_owned(),
    };
    let inner = pane::draw_titled_frame(&title, key_hint_for_tab(input.view.tab), theme, area, buffer);

    match (input.view.tab, selected_node) {
        (Tab::Node, Some(node)) => {
            let omitted_answers = node::draw(node, input, theme, inner, buffer);
            if omitted_answers > 0 {
                pane::draw_footer(
                    &format_overflow_footer(omitted_answers, "more", input),
                    theme,
                    area,
                    buffer,
                );
            }
        }
        (Tab::Disk, Some(node)) => disk::draw(input, node, theme, inner, buffer),
        (Tab::Node | Tab::Disk, None) => {}
        (Tab::Branches, _) => branches::draw(input, theme, inner, buffer),
        (Tab::Clients, _) => clients::draw(input, theme, inner, buffer),
    }
}

/// Returns the first and the last write that the disk tab shows, counted from the start of the
/// disk's log. `area` includes the inspector's frame.
pub fn visible_disk_write_range(input: &FrameInput<'_>, area: Rect) -> Option<(u64, u64)> {
    disk::visible_write_range(input, pane::area_inside_frame(area))
}

/// Formats the footer of a pane that is too small, e.g. `3 more rows (type :zoom inspector)`.
pub(super) fn format_overflow_footer(omitted_count: usize, label: &str, input: &FrameInput<'_>) -> String {
    let zoom_hint = if input.view.zoom.is_none() {
        " (type :zoom inspector)"
    } else {
        ""
    };
    format!("{omitted_count} {label}{zoom_hint}")
}

fn key_hint_for_tab(tab: Tab) -> &'static str {
    match tab {
        Tab::Disk => "[ ] scroll · Tab: next view",
        Tab::Node | Tab::Branches | Tab::Clients => "Tab: next view",
    }
}
