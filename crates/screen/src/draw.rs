//! Rendering. Each pane and overlay has its own module.
//!
//! The output depends only on the `FrameInput`, so the screen always matches the state. Mouse hit
//! testing uses the same layout functions as drawing.
//!
//! - Positions depend only on the partition groups and the screen size, so cards stay still. Each
//!   group gets a frame, because no line can separate servers that alternate on a ring.
//! - The logs get their rows first, because only they show every server. The cards shrink or
//!   disappear.
//! - Only a window that the user has opened, or a message to the user, may cover other content.
//! - Marks come from the events of the algorithm. The steps of the drill would need the state
//!   before a message, and assume that all rules are kept.
//! - Server names come from `input.story.names()`, because a lecturer may have renamed the servers.
//!   `label` shortens names for narrow places.

mod banner;
mod cluster;
mod compare;
mod course;
mod fields;
mod header;
mod help;
pub(crate) mod inspector;
mod key_bar;
mod label;
pub mod layout;
pub(crate) mod links;
mod logs;
pub(crate) mod messages;
pub(crate) mod notes;
mod open;
mod overlays;
mod palette;
mod pane;
pub mod plain;
mod prompt;
mod rules;
pub(crate) mod search;
pub(crate) mod slide;
pub(crate) mod sliders;
mod state;
mod status;
mod story;
mod task;
pub mod text;
pub mod theme;
mod timeline;
mod toast;
mod too_small;
mod why;

#[cfg(test)]
mod tests;

use std::ops::{Range, RangeInclusive};

use raft_consensus::types::{LogIndex, NodeId, VirtualTime};
use ratatui::Frame as Canvas;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

pub(crate) use self::help::{HelpContent, find_legend_items};
use self::layout::Layout;
use self::logs::table::LogTableLayout;
use self::theme::{Theme, to_ascii};
use crate::input::keymap::KeyHint;
use crate::state::frame::FrameInput;
use crate::state::shown::StoryRows;
use crate::state::sliders::Slider;
use crate::state::view::{LinkChoice, Pane};

/// Returns the hints with their arrow keys spelled out, e.g. `Up` for `↑`, if the theme is ASCII.
fn spell_out_arrows(hints: &[KeyHint], theme: &Theme) -> Vec<KeyHint> {
    hints
        .iter()
        .map(|hint| KeyHint {
            keys: theme.spelled(&hint.keys).into_owned(),
            ..hint.clone()
        })
        .collect()
}

/// What a position on the screen shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hit {
    /// A server, as a card or in the logs.
    Node(NodeId),
    /// A cell of a log.
    Entry {
        /// The server that the log belongs to.
        node: NodeId,
        /// The index of the entry.
        index: LogIndex,
    },
    /// A line of the story, by index.
    Line(usize),
    /// A row of an overlay's list, by index.
    Row(usize),
    /// A time on the timeline.
    Time(VirtualTime),
    /// A link in the table of links.
    Link(LinkChoice),
    /// A slider, and the value at the position. `None` beside the scale.
    Slider(Slider, Option<u64>),
    /// Another part of a pane.
    Pane(Pane),
    /// Nothing that reacts to the mouse.
    Nothing,
}

/// Returns the name of the key that a click on the key bar or on the course presses. `bar_hints`
/// must be the hints that were drawn.
pub(crate) fn find_clicked_key(
    frame: &FrameInput<'_>,
    bar_hints: &[KeyHint],
    screen: Rect,
    position: Position,
) -> Option<String> {
    let layout = Layout::from_frame(screen, frame)?;
    if let Some(panel) = &frame.view.course
        && frame.view.overlay.is_none()
    {
        return course::find_clicked_key_name(frame, panel, screen, position);
    }

    let bar_area = layout.keys;
    if layout.is_bare || !bar_area.contains(position) {
        return None;
    }

    // Spelled-out arrows are wider, which moves the hints after them.
    let spelled_hints = spell_out_arrows(bar_hints, &Theme::of(frame.view));
    let drawn_hints = if frame.view.ascii {
        &spelled_hints
    } else {
        bar_hints
    };
    key_bar::key_at(drawn_hints, bar_area.width, position.x - bar_area.x)
}

/// Draws the whole screen. `help_hints` are the rows of the help. `bar_hints` are the hints of the
/// key bar, most important first. The last of them is always shown.
pub(crate) fn draw_frame(
    frame: &FrameInput<'_>,
    help_hints: &[KeyHint],
    bar_hints: &[KeyHint],
    canvas: &mut Canvas<'_>,
) {
    let theme = Theme::of(frame.view)
        .with_distinct_term_colours(frame.cluster)
        .with_server_names(frame.story.names());

    if frame.view.ascii {
        let help_hints = spell_out_arrows(help_hints, &theme);
        let bar_hints = spell_out_arrows(bar_hints, &theme);
        draw_layers(frame, &help_hints, &bar_hints, &theme, canvas);
        to_ascii(canvas.buffer_mut());
    } else {
        draw_layers(frame, help_hints, bar_hints, &theme, canvas);
    }
}

/// Draws the screen from back to front: the panes, the slide, the overlay and the toast.
fn draw_layers(
    frame: &FrameInput<'_>,
    help_hints: &[KeyHint],
    bar_hints: &[KeyHint],
    theme: &Theme,
    canvas: &mut Canvas<'_>,
) {
    let screen = canvas.area();
    let buffer = canvas.buffer_mut();
    buffer.set_style(screen, theme.base);

    let slide_layout = layout::lay_out_slide(frame, screen);
    let Some(mut layout) = Layout::from_slide_layout(screen, frame, slide_layout.as_ref()) else {
        too_small::draw(frame.view.host, theme, screen, buffer);
        return;
    };

    // Reserve the right end of the header for the "not saved" warning.
    let full_header = layout.header;
    if frame.is_unsaved {
        layout.header.width -= text::width(header::UNSAVED_WARNING);
    }

    match &frame.view.course {
        Some(panel) => course::draw(frame, panel, theme, screen, buffer),
        None => draw_main_screen(frame, theme, &layout, bar_hints, buffer),
    }
    if let (Some(slide), Some(slide_layout)) = (frame.slide, &slide_layout) {
        slide::draw(slide, slide_layout, theme, buffer);
        if layout.is_bare {
            let legend = format_footer_log_legend(frame, &layout, theme, screen);
            slide::draw_title_underline(slide_layout, theme, buffer);
            slide::draw_footer(frame, slide, slide_layout, legend.as_deref(), theme, buffer);
        }
    }
    if frame.is_unsaved {
        header::draw_unsaved_warning(theme, full_header, buffer);
    }

    let cursor = overlays::draw(frame, theme, &layout, help_hints, buffer);
    // The toast is drawn last, so that nothing covers it.
    toast::draw(frame, theme, overlays::find_toast_row(frame, &layout), buffer);
    if let Some(cursor) = cursor {
        canvas.set_cursor_position(cursor);
    }
}

/// Returns the legend of the logs for a slide's footer, in up to three fifths of the width. Only a
/// presentation needs it there, because its logs have no frame that could show the legend.
fn format_footer_log_legend(
    input: &FrameInput<'_>,
    layout: &Layout,
    theme: &Theme,
    screen: Rect,
) -> Option<String> {
    if !layout.is_large {
        return None;
    }
    let table = lay_out_log_table(input, layout)?;
    Some(logs::format_legend_or_cursor_keys(
        input,
        &table,
        theme,
        screen.width / 5 * 3,
    ))
}

/// Draws the header, the timeline, the key bar, and each pane that has an area in `layout`.
fn draw_main_screen(
    frame: &FrameInput<'_>,
    theme: &Theme,
    layout: &Layout,
    bar_hints: &[KeyHint],
    buffer: &mut Buffer,
) {
    let faults = frame.active_fault_labels();
    let slide_hides_counts = layout.is_bare && frame.slide.is_some_and(|slide| slide.hides_counts);
    let shows_counts = !slide_hides_counts;

    if !layout.is_bare {
        let has_cards = layout.cluster.is_some();
        header::draw(frame, &faults, has_cards, theme, layout.header, buffer);
        timeline::draw(frame, theme, layout.timeline, buffer);
        key_bar::draw(frame, theme, bar_hints, layout.keys, buffer);
    }

    if let Some(area) = layout.banner {
        banner::draw(frame, theme, area, buffer);
    }
    if let (Some(area), Some(assignment)) = (layout.task, &frame.view.assignment) {
        task::draw_pane(assignment, theme, area, buffer);
    }
    if let Some(area) = layout.notes {
        notes::draw_current_note(frame, theme, area, buffer);
    }
    if let Some(area) = layout.caption {
        notes::draw_event_or_situation_headline(frame, theme, area, buffer);
    }

    // The logs leave out what the cluster pane already shows.
    let cluster_parts = match layout.cluster {
        Some(area) => cluster::draw_cluster_pane(frame, &faults, shows_counts, theme, area, buffer),
        None => cluster::DrawnClusterParts::default(),
    };
    if let Some(area) = layout.story {
        story::draw(frame, theme, area, buffer);
    }
    if let Some(position) = layout.why {
        why::draw(frame, position, theme, buffer);
    }
    if let Some(area) = layout.logs {
        if frame.view.shows_fields {
            fields::draw_fields_pane(frame, theme, area, buffer);
        } else if layout.is_large {
            let table = LogTableLayout::new(frame, area, true)
                .with_replica_counts(shows_counts)
                .without_remarks_on(cluster_parts.servers_with_remark);
            logs::draw_table(frame, &table, theme, buffer);
        } else {
            logs::draw_pane(frame, cluster_parts.servers_with_remark, theme, area, buffer);
            if !cluster_parts.has_client {
                status::draw_status_on_pane_edge(
                    frame,
                    theme,
                    pane::edge_row(area, area.bottom() - 1),
                    buffer,
                );
            }
        }
    }

    if let Some(area) = layout.state {
        state::draw_state_pane(frame, theme, area, buffer);
    }
    if let Some(area) = layout.inspector {
        inspector::draw(frame, theme, area, buffer);
    }
}

/// Returns the newest log indices that are visible without a fold, on a screen of this size.
pub(crate) fn visible_log_indices(frame: &FrameInput<'_>, screen: Rect) -> Option<RangeInclusive<u64>> {
    let layout = Layout::from_frame(screen, frame)?;
    let table = lay_out_log_table(frame, &layout)?;
    Some(logs::newest_unfolded_range(&table))
}

/// Returns the layout of the log table, or `None` if the table is not on the screen.
fn lay_out_log_table<'a>(input: &FrameInput<'a>, layout: &Layout) -> Option<LogTableLayout<'a>> {
    if input.view.shows_fields {
        return None;
    }

    // In the large layout of a presentation, the pane has no frame.
    let pane_area = layout.logs?;
    let table_area = if layout.is_large {
        pane_area
    } else {
        pane::area_inside_frame(pane_area)
    };
    Some(LogTableLayout::new(input, table_area, true))
}

/// Returns the indices of the story lines that are visible on a screen of this size.
pub(crate) fn visible_story_lines(frame: &FrameInput<'_>, screen: Rect) -> Option<Range<usize>> {
    let story_area = Layout::from_frame(screen, frame)?.story?;
    Some(story::visible_line_range(frame, story_area))
}

/// Returns the first and the last visible disk record. Records are counted from the start of the
/// disk's log.
pub(crate) fn visible_disk_records(frame: &FrameInput<'_>, screen: Rect) -> Option<(u64, u64)> {
    let inspector_area = Layout::from_frame(screen, frame)?.inspector?;
    inspector::visible_disk_write_range(frame, inspector_area)
}

/// Returns the line of the step at `position` in the open chain of causes.
pub(crate) fn cause_step_at(frame: &FrameInput<'_>, screen: Rect, position: Position) -> Option<usize> {
    let layout = Layout::from_frame(screen, frame)?;
    why::step_line_at_position(frame, frame.view.chain_of_causes()?, layout.why?, position)
}

/// Returns the index of the story row at `position`, or `None` while the Story is covered.
pub(crate) fn story_row_at(frame: &FrameInput<'_>, screen: Rect, position: Position) -> Option<usize> {
    let layout = Layout::from_frame(screen, frame)?;

    // An open chain of causes is drawn between the rows of the story.
    if let Some(why::ExplanationPosition::Chain(chain_area)) = layout.why
        && let Some(explanation) = frame.view.chain_of_causes()
    {
        return story::opened::closed_row_at_position(frame, explanation, chain_area, position);
    }

    if frame.view.overlay.is_some() || frame.view.shown().story != StoryRows::All {
        return None;
    }
    story::row_at_position(frame, layout.story?, position)
}

/// Returns the mouse target at `position` on a screen of this size.
pub(crate) fn hit_test_screen(frame: &FrameInput<'_>, screen: Rect, position: Position) -> Hit {
    let Some(layout) = Layout::from_frame(screen, frame) else {
        return Hit::Nothing;
    };

    // An overlay and the course hide the panes.
    if let Some(hit) = overlays::hit_test(frame, &layout, screen, position) {
        return hit;
    }
    if let Some(panel) = &frame.view.course {
        return course::hit_test(frame, panel, screen, position);
    }

    let is_timeline_active = frame.view.overlay.is_none() && !layout.is_bare;
    if is_timeline_active && layout.timeline.contains(position) {
        return timeline::hit_test(frame, layout.timeline, position);
    }

    let is_under_mouse = |area: Rect| area.contains(position);
    if let Some(area) = layout.cluster
        && is_under_mouse(area)
    {
        cluster::hit_test(frame, area, position)
    } else if let Some(area) = layout.story
        && is_under_mouse(area)
    {
        story::hit_test(frame, area, position)
    } else if layout.logs.is_some_and(is_under_mouse) {
        match lay_out_log_table(frame, &layout) {
            Some(table) => logs::hit_test(&table, position),
            None => Hit::Pane(Pane::Logs),
        }
    } else if layout.inspector.is_some_and(is_under_mouse) {
        Hit::Pane(Pane::Inspector)
    } else {
        Hit::Nothing
    }
}
