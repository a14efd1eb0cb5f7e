//! The list of messages in flight. In manual mode it contains all events that can happen next. It
//! covers the lower part of the screen. The ring stays visible and highlights the selected message.

use raft_simulator::playground::{
    Choice, ClusterView, MessageView, NodeView, RoleView, ServerNames, Whereabouts,
};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, fit, width, wrap};
use super::{Hit, label, palette, pane};
use crate::describe::message;
use crate::draw::layout::Layout;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;
use crate::state::message_list::{MessageList, message_of};

/// Minimum height, including the frame.
const MIN_HEIGHT: u16 = 7;
/// Height from which the description of the selected event has two rows.
const MIN_HEIGHT_FOR_LONG_DESCRIPTION: u16 = 7;
/// Free width in a row from which it shows the content of its message.
const MIN_CONTENT_WIDTH: u16 = 24;
/// Width of the column with the status.
const STATUS_WIDTH: u16 = 19;
/// Width of the list from which the time of sending is shown.
const MIN_WIDTH_FOR_SEND_TIME: u16 = 150;
/// Width of the gap between two columns.
const GAP_WIDTH: u16 = 2;

/// The texts of a row.
struct MessageListRow {
    /// The sender and the receiver, or the part of a server that acts: `S1 → S2`, `S1's timer`.
    subject: String,
    /// The name and the number of a message, or the effect of another event.
    action: String,
    /// The term and the content of a message. Empty for other events.
    content: String,
    /// When the event happens, or where a message waits: `arrives in 3.2 ms`.
    status: String,
    /// When a message was sent. Empty for other events.
    send_time: String,
}

/// The layout of the columns, which is the same for all visible rows.
#[derive(Clone, Copy)]
struct MessageColumns {
    subject_width: u16,
    action_width: u16,
    shows_send_time: bool,
}

impl MessageColumns {
    fn fit_to_rows(rows: &[MessageListRow], list_width: u16) -> Self {
        Self {
            subject_width: rows.iter().map(|row| width(&row.subject)).max().unwrap_or(0),
            action_width: rows.iter().map(|row| width(&row.action)).max().unwrap_or(0),
            shows_send_time: list_width >= MIN_WIDTH_FOR_SEND_TIME,
        }
    }
}

/// Returns the area of the list's box. It covers the logs and everything below them if the ring or
/// the Story is above the logs. Otherwise it covers the lower two thirds of the screen.
fn overlay_area(layout: &Layout, screen: Rect) -> Rect {
    let bottom = layout.timeline.y;
    let main_pane = layout.cluster.or(layout.story);
    let preferred_top = match (main_pane, layout.logs) {
        (Some(main_pane), Some(logs)) if main_pane.y < logs.y => logs.y,
        _ => screen.y + bottom.saturating_sub(screen.y) / 3,
    };

    // Grow upwards to the minimum height, but stay on the screen.
    let top = preferred_top.min(bottom.saturating_sub(MIN_HEIGHT)).max(screen.y);
    Rect {
        y: top,
        height: bottom.saturating_sub(top),
        ..screen
    }
}

/// Returns the part of the box for the rows. The rest describes the selected event.
fn rows_area(inner: Rect) -> Rect {
    let description_height = if inner.height < MIN_HEIGHT_FOR_LONG_DESCRIPTION {
        1
    } else {
        2
    };
    Rect {
        height: inner.height.saturating_sub(description_height).max(1),
        ..inner
    }
}

/// Draws the list of events, and a description of the selected event below it.
pub fn draw(input: &FrameInput<'_>, list: &MessageList, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let cluster = input.cluster;
    let names = input.story.names();
    let area = overlay_area(layout, *buffer.area());
    let list_area = rows_area(pane::area_inside_box(area));

    let events = list.rows(cluster);
    let selection = list.chosen(&events);
    let selected_index = selection.map_or(0, |(index, _)| index);
    let visible_range = pane::visible_row_range(events.len(), selected_index, list_area.height);

    // Draw the box.
    let filter = list.describe_filters(names);
    let hint = if filter.is_empty() { "Esc closes" } else { &filter };
    let box_title = pane::format_list_title(
        &format_list_title(cluster, events.len()),
        &visible_range,
        events.len(),
    );
    let inner = pane::draw_box(&box_title, hint, theme, area, buffer);
    let Some((_, selected_event)) = selection else {
        let notice = "There are no messages now. Esc closes this list, and Space continues.";
        Pen::new(buffer, inner, 0).write(notice, theme.faint);
        return;
    };

    // Format all visible rows first, because their texts decide the widths of the columns.
    let short_names = label::truncate_names(names, label::ORDINARY_NAME_WIDTH);
    let rows: Vec<MessageListRow> = events[visible_range.clone()]
        .iter()
        .map(|event| format_event_row(cluster, &short_names, *event))
        .collect();
    let columns = MessageColumns::fit_to_rows(&rows, list_area.width);
    for ((y, index), row) in (0..list_area.height).zip(visible_range).zip(&rows) {
        let message = message_of(cluster, events[index]);
        draw_row(row, message, columns, theme, &mut Pen::new(buffer, list_area, y));
        if index == selected_index {
            palette::highlight_row(list_area, y, theme, buffer);
        }
    }

    let description = wrap(&describe_event(cluster, names, selected_event), inner.width);
    for (y, line) in (list_area.height..inner.height).zip(&description) {
        Pen::new(buffer, inner, y).prose(line, theme.strong, theme);
    }
}

/// Returns the title of the list, e.g. `Messages on their way · 4`.
pub fn format_list_title(cluster: &ClusterView, event_count: usize) -> String {
    if cluster.settings.manual {
        format!("What can happen next · {event_count} · g executes it")
    } else {
        format!("Messages on their way · {event_count}")
    }
}

/// Draws one row of the list. `message` decides the colours, and is `None` for other events.
fn draw_row(
    row: &MessageListRow,
    message: Option<&MessageView>,
    columns: MessageColumns,
    theme: &Theme,
    pen: &mut Pen<'_>,
) {
    let action_style = match message {
        Some(message) => theme.term(message.envelope.term),
        None => theme.base,
    };
    pen.write(&row.subject, theme.strong)
        .skip(columns.subject_width - width(&row.subject) + GAP_WIDTH)
        .write(&row.action, action_style)
        .skip(columns.action_width - width(&row.action) + GAP_WIDTH);

    // A few letters of the content would say nothing. The selected event is described in full below
    // the list.
    let send_time = if columns.shows_send_time {
        row.send_time.as_str()
    } else {
        ""
    };
    let content_width = pen
        .left()
        .saturating_sub(STATUS_WIDTH + width(send_time) + GAP_WIDTH);
    if content_width >= MIN_CONTENT_WIDTH {
        pen.prose(&fit(&row.content, content_width), theme.base, theme);
    }

    let status_style = match message.map(|message| message.whereabouts) {
        Some(Whereabouts::Held { .. }) => theme.warn,
        Some(Whereabouts::Arrived) => theme.faint,
        Some(Whereabouts::OnTheWire) | None => theme.base,
    };
    pen.align_right(STATUS_WIDTH + width(send_time) + 1)
        .write(send_time, theme.faint)
        .skip(1)
        .write(&row.status, status_style);
}

/// Returns the subject, the action, the status and the content of an event, for plain text.
pub(super) fn format_event_cells(cluster: &ClusterView, names: &ServerNames, event: Choice) -> Vec<String> {
    let row = format_event_row(cluster, names, event);
    vec![row.subject, row.action, row.status, row.content]
}

/// Returns an event's subject and a summary, e.g. `S1's disk` and `completes its write · in 1.2
/// ms`.
pub fn summarize_event(cluster: &ClusterView, names: &ServerNames, event: Choice) -> (String, String) {
    let row = format_event_row(cluster, names, event);
    (row.subject, format!("{} · {}", row.action, row.status))
}

/// Returns the texts of the row for any event: a message, a timer, a write, a snapshot or gossip.
fn format_event_row(cluster: &ClusterView, names: &ServerNames, event: Choice) -> MessageListRow {
    if let Some(message) = message_of(cluster, event) {
        return format_message_row(cluster, names, message);
    }

    let scheduled = cluster.choices().into_iter().find(|(_, choice)| *choice == event);
    let status = match scheduled {
        Some((due_time, _)) => format!("in {}", message::millis(due_time.since(cluster.now))),
        None => String::new(),
    };
    let (subject, action) = describe_server_event(cluster, names, event);
    MessageListRow {
        subject,
        action,
        content: String::new(),
        status,
        send_time: String::new(),
    }
}

/// Returns the texts of the row for a message in flight.
fn format_message_row(cluster: &ClusterView, names: &ServerNames, message: &MessageView) -> MessageListRow {
    let envelope = &message.envelope;
    let whereabouts = message::describe_delivery_status(message, cluster.now, names);
    MessageListRow {
        subject: format!("{} → {}", names.of(envelope.from), names.of(envelope.to)),
        action: format!(
            "{} (message {})",
            message::display_name(&envelope.message),
            message.id
        ),
        content: format!("term {}: {}", envelope.term, message::says(&envelope.message)),
        status: match message.whereabouts {
            Whereabouts::OnTheWire => format!("arrives {whereabouts}"),
            Whereabouts::Held { .. } | Whereabouts::Arrived => whereabouts,
        },
        send_time: format!("sent at {} s", message.sent),
    }
}

/// Returns the subject and the action of an event that is not a message in flight, e.g.
/// `S1's timer` and `sends the heartbeats of term 3`.
fn describe_server_event(cluster: &ClusterView, names: &ServerNames, event: Choice) -> (String, String) {
    match event {
        Choice::Message(id) => (format!("message {id}"), "has arrived".to_owned()),
        Choice::Timer(id) => {
            let action = cluster.node(id).map_or_else(String::new, describe_timer_expiry);
            (format!("{}'s timer", names.of(id)), action)
        }
        Choice::Write(id) => {
            let action = cluster
                .node(id)
                .map_or_else(String::new, describe_write_completion);
            (format!("{}'s disk", names.of(id)), action)
        }
        Choice::Snapshot(id) => {
            let action = match cluster.node(id).and_then(|node| node.taking) {
                Some((last_index, _)) => format!("completes its snapshot up to {last_index}"),
                None => String::new(),
            };
            (format!("{}'s snapshot", names.of(id)), action)
        }
        Choice::Gossip(id) => (
            format!("{}'s gossip", names.of(id)),
            "sends addresses to another server".to_owned(),
        ),
    }
}

/// Returns e.g. `expires in term 2, and starts an election`.
fn describe_timer_expiry(node: &NodeView) -> String {
    if matches!(node.role, RoleView::Leader { .. }) {
        format!("sends the heartbeats of term {}", node.term)
    } else {
        format!("expires in term {}, and starts an election", node.term)
    }
}

/// Returns e.g. `completes the first of its 3 writes`.
fn describe_write_completion(node: &NodeView) -> String {
    match node.writes.len() {
        0 | 1 => "completes its write".to_owned(),
        count => format!("completes the first of its {count} writes"),
    }
}

/// Describes an event in full, e.g. `S1's disk completes its write.` The description of a message
/// has its content, the time of sending and the time of arrival.
pub fn describe_event(cluster: &ClusterView, names: &ServerNames, event: Choice) -> String {
    let Some(message) = message_of(cluster, event) else {
        let (subject, action) = describe_server_event(cluster, names, event);
        return format!("{subject} {action}.");
    };

    let MessageListRow {
        content, send_time, ..
    } = format_message_row(cluster, names, message);
    let name = message::display_name(&message.envelope.message);
    format!(
        "{name}, {content}. It was {send_time}, and is due at {} s.",
        message.due
    )
}

/// Returns true if the list covers this position.
pub fn covers_position(layout: &Layout, screen: Rect, position: Position) -> bool {
    overlay_area(layout, screen).contains(position)
}

/// Returns the row of the list at a position on the screen.
pub fn hit_test(
    cluster: &ClusterView,
    list: &MessageList,
    layout: &Layout,
    screen: Rect,
    position: Position,
) -> Hit {
    let events = list.rows(cluster);
    let selected_index = list.chosen(&events).map_or(0, |(index, _)| index);
    let inner = pane::area_inside_box(overlay_area(layout, screen));
    palette::hit_test_list(rows_area(inner), events.len(), selected_index, position)
}
