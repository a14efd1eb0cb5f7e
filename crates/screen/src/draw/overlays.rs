//! Drawing of the overlays, and their mouse targets.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::{
    HelpContent, Hit, compare, help, links, messages, open, palette, prompt, rules, search, sliders, task,
    toast,
};
use crate::draw::layout::Layout;
use crate::draw::theme::Theme;
use crate::input::keymap::{self, KeyHint};
use crate::input::palette::{is_command_list_query, is_listing_rules};
use crate::state::frame::FrameInput;
use crate::state::view::Overlay;

/// Draws the open overlay. Returns the position of the text cursor, if the overlay has one.
pub fn draw(
    frame: &FrameInput<'_>,
    theme: &Theme,
    layout: &Layout,
    help_hints: &[KeyHint],
    buffer: &mut Buffer,
) -> Option<Position> {
    let names = frame.story.names();
    let screen = *buffer.area();
    // A prompt replaces the timeline and the key bar.
    let prompt_area = Rect {
        height: layout.timeline.height + layout.keys.height,
        ..layout.timeline
    };

    match frame.view.overlay.as_ref()? {
        // These overlays have a text cursor.
        Overlay::Help(help) => return draw_help_or_search(frame, help_hints, help.page, theme, buffer),
        Overlay::Palette(palette) if is_listing_rules(palette) => {
            return rules::draw(palette, theme, screen, buffer);
        }
        Overlay::Palette(palette) => {
            return palette::draw(palette, frame.story.machine_vtable(), theme, screen, buffer);
        }
        Overlay::Open(dialog) => {
            return match &dialog.search {
                Some(session) => search::draw("Open", session, theme, screen, buffer),
                None => open::draw(dialog, theme, screen, buffer),
            };
        }
        Overlay::Propose(field) => {
            return prompt::draw_propose_prompt(frame, field, theme, prompt_area, buffer);
        }
        Overlay::Filter(field) => {
            return prompt::draw_filter_prompt(field, names, theme, prompt_area, buffer);
        }
        Overlay::Save(dialog) if dialog.is_name_offered => {
            return prompt::draw_save_prompt_with_previous_name(dialog, theme, prompt_area, buffer);
        }
        Overlay::Save(dialog) => return prompt::draw_save_prompt(dialog, theme, prompt_area, buffer),

        // These have none.
        Overlay::Partition(draft) => prompt::draw_partition_prompt(draft, names, theme, prompt_area, buffer),
        Overlay::Link { from, one_way } => {
            prompt::draw_cut_or_restore_link_prompt(names.of(*from), *one_way, theme, prompt_area, buffer);
        }
        Overlay::Messages(list) => messages::draw(frame, list, theme, layout, buffer),
        Overlay::Links(selected) => links::draw(frame, *selected, theme, screen, buffer),
        Overlay::Sliders(selected) => {
            sliders::draw(&frame.cluster.settings, *selected, theme, layout, buffer);
        }
        Overlay::Task(progress) => task::draw_window(progress, theme, layout, buffer),
        Overlay::Compare(comparison) => compare::draw(frame, comparison, theme, screen, buffer),

        // The panes draw these.
        Overlay::Point(_) | Overlay::Why(_) | Overlay::Because(_) => {}
    }
    None
}

/// Draws a page of the help, or the results if the user is searching. Returns the position of the
/// search's text cursor.
fn draw_help_or_search(
    frame: &FrameInput<'_>,
    help_hints: &[KeyHint],
    page_index: usize,
    theme: &Theme,
    buffer: &mut Buffer,
) -> Option<Position> {
    let screen = *buffer.area();
    if let Some(session) = frame.view.search()
        && !is_command_list_query(session.input.value())
    {
        return search::draw("Help", session, theme, screen, buffer);
    }

    // Any search that gets here asks for the list of all commands.
    let content = HelpContent {
        rows: help_hints,
        lecture_keys: &keymap::list_lecture_keys(frame),
        lists_commands: frame.view.search().is_some(),
    };
    help::draw(theme, content, page_index, screen, buffer);
    None
}

/// Returns the row in which a toast ends. That is the timeline's row, unless the toast would cover
/// a prompt, or typed logs in a presentation.
pub fn find_toast_row(input: &FrameInput<'_>, layout: &Layout) -> Rect {
    let presents_typed_logs =
        layout.is_large && input.story.labels().is_some() && input.view.overlay.is_none();
    if presents_typed_logs && let (Some(cluster), Some(logs)) = (layout.cluster, layout.logs) {
        let fits_above_logs = cluster.height >= toast::MAX_ROWS && cluster.y < logs.y;
        if fits_above_logs {
            return Rect {
                y: logs.y - 1,
                ..layout.timeline
            };
        }
    }

    let is_prompt_open = matches!(
        input.view.overlay,
        Some(
            Overlay::Propose(_)
                | Overlay::Filter(_)
                | Overlay::Save(_)
                | Overlay::Partition(_)
                | Overlay::Link { .. }
        )
    );
    let mut row = layout.timeline;
    if is_prompt_open {
        row.y -= 1;
    }
    row
}

/// Returns the overlay's mouse target at `position`. Returns `None` if no overlay is open, or if it
/// lets the mouse through to the panes.
pub fn hit_test(input: &FrameInput<'_>, layout: &Layout, screen: Rect, position: Position) -> Option<Hit> {
    match input.view.overlay.as_ref()? {
        Overlay::Palette(palette) if is_listing_rules(palette) => {
            Some(rules::hit_test(palette, screen, position))
        }
        Overlay::Palette(palette) => Some(palette::hit_test(palette, screen, position)),
        Overlay::Open(dialog) => Some(open::hit_test(dialog, screen, position)),
        Overlay::Messages(list) if messages::covers_position(layout, screen, position) => {
            Some(messages::hit_test(input.cluster, list, layout, screen, position))
        }
        Overlay::Links(selected) => Some(links::hit_test(input, *selected, screen, position)),
        Overlay::Sliders(_) => sliders::hit_test(layout, position),
        Overlay::Help(_)
        | Overlay::Why(_)
        | Overlay::Because(_)
        | Overlay::Propose(_)
        | Overlay::Filter(_)
        | Overlay::Save(_)
        | Overlay::Task(_)
        | Overlay::Compare(_) => Some(Hit::Nothing),
        Overlay::Partition(_) | Overlay::Link { .. } | Overlay::Messages(_) | Overlay::Point(_) => None,
    }
}
