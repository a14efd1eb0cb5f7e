//! The list of messages in flight. In manual mode it contains all events that can happen next. It
//! covers the lower part of the screen. The ring stays visible and highlights the selected message.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{Choice, ClusterView, MessageView, NodeView, RoleView, Whereabouts};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::text::{Pen, fit, width};
use super::{Hit, label, palette, pane};
use crate::describe::message;
use crate::draw::layout::Layout;
use crate::draw::theme::Theme;
use crate::state::message_list::{MessageList, message_of};
use crate::state::view::PaneInput;

/// Minimum height, including the frame.
const LEAST: u16 = 7;
/// Height from which the description of the selected row has two rows.
const WORDS_FROM: u16 = 7;
/// Width from which a row has room for the content of its message.
const SAYS_FROM: u16 = 24;
/// Width of the state.
const STATE: u16 = 19;
/// Width from which the time of sending is shown.
const SENT_FROM: u16 = 150;

/// Returns the area of the list. It covers the logs and everything below them if the ring or the
/// story is above. Otherwise it covers the lower two thirds of the screen.
fn area(layout: &Layout, screen: Rect) -> Rect {
    let end = layout.timeline.y;
    let above = layout.cluster.or(layout.story);
    let logs = layout
        .logs
        .filter(|logs| above.is_some_and(|above| above.y < logs.y));
    let top = logs.map_or(screen.y + end.saturating_sub(screen.y) / 3, |logs| logs.y);
    let top = top.min(end.saturating_sub(LEAST)).max(screen.y);
    Rect {
        y: top,
        height: end.saturating_sub(top),
        ..screen
    }
}

/// Returns the area of the rows, without the description of the selected one.
fn list(inner: Rect) -> Rect {
    let words = if inner.height < WORDS_FROM { 1 } else { 2 };
    Rect {
        height: inner.height.saturating_sub(words).max(1),
        ..inner
    }
}

pub fn draw(input: &PaneInput<'_>, hand: &MessageList, theme: &Theme, layout: &Layout, buffer: &mut Buffer) {
    let cluster = input.snapshot;
    let names = input.story.names();
    let area = area(layout, *buffer.area());
    let rows = hand.rows(cluster);
    let filter = hand.filter_in_words(names);
    let hint = if filter.is_empty() { "Esc closes" } else { &filter };
    let list = list(pane::box_inner(area));
    let chosen = hand.chosen(&rows);
    let shown = pane::window(rows.len(), chosen.map_or(0, |(place, _)| place), list.height);
    let name = pane::list_name(&title(cluster, rows.len()), &shown, rows.len());
    let inner = pane::draw_box(&name, hint, theme, area, buffer);
    let Some((chosen, choice)) = chosen else {
        let nothing = "There are no messages now. Esc closes this list, and Space continues.";
        Pen::new(buffer, inner, 0).write(nothing, theme.faint);
        return;
    };
    let brief = label::cut(names, label::ORDINARY_NAME);
    let parts: Vec<MessageListRow> = shown
        .clone()
        .map(|place| row_of(cluster, &brief, rows[place]))
        .collect();
    let widest =
        |part: fn(&MessageListRow) -> &str| parts.iter().map(|row| width(part(row))).max().unwrap_or(0);
    let columns = [widest(|row| &row.who), widest(|row| &row.what)];
    for ((row, place), parts) in (0..list.height).zip(shown).zip(&parts) {
        draw_row(cluster, (rows[place], parts), columns, theme, (list, row), buffer);
        if place == chosen {
            palette::highlight(list, row, theme, buffer);
        }
    }
    let words = super::text::wrap(&in_words(cluster, names, choice), inner.width);
    for (row, line) in (list.height..inner.height).zip(&words) {
        Pen::new(buffer, inner, row).prose(line, theme.strong, theme);
    }
}

/// What the list contains, and its length.
pub fn title(cluster: &ClusterView, count: usize) -> String {
    if cluster.settings.manual {
        format!("What can happen next · {count} · g executes it")
    } else {
        format!("Messages on their way · {count}")
    }
}

fn draw_row(
    cluster: &ClusterView,
    (choice, parts): (Choice, &MessageListRow),
    [who_columns, what_columns]: [u16; 2],
    theme: &Theme,
    (list, row): (Rect, u16),
    buffer: &mut Buffer,
) {
    let MessageListRow {
        who,
        what,
        says,
        state,
        sent,
    } = parts;
    let mut pen = Pen::new(buffer, list, row);
    let style = match message_of(cluster, choice) {
        Some(message) => theme.term(message.envelope.term),
        None => theme.base,
    };
    pen.write(who, theme.strong)
        .skip(who_columns - width(who) + 2)
        .write(what, style)
        .skip(what_columns - width(what) + 2);
    let sent = if list.width >= SENT_FROM {
        sent.as_str()
    } else {
        ""
    };
    let room = pen.left().saturating_sub(STATE + width(sent) + 2);
    // A few letters would say nothing. The selected row is described in full below the list.
    if room >= SAYS_FROM {
        pen.prose(&fit(says, room), theme.base, theme);
    }
    let state_style = match message_of(cluster, choice).map(|message| message.whereabouts) {
        Some(Whereabouts::Held { .. }) => theme.warn,
        Some(Whereabouts::Arrived) => theme.faint,
        Some(Whereabouts::OnTheWire) | None => theme.base,
    };
    pen.align_right(STATE + width(sent) + 1)
        .write(sent, theme.faint)
        .skip(1)
        .write(state, state_style);
}

/// The texts of a row.
struct MessageListRow {
    /// The sender and the receiver, or the part of a server that acts.
    who: String,
    /// The name and the number of a message, or the effect of another event.
    what: String,
    /// The content of a message.
    says: String,
    state: String,
    sent: String,
}

/// Returns all that the list says about an event, in columns.
pub(super) fn cells(cluster: &ClusterView, names: &ServerNames, choice: Choice) -> Vec<String> {
    let row = row_of(cluster, names, choice);
    vec![row.who, row.what, row.state, row.says]
}

/// A row in words: its name, and what it does or says.
pub fn summary(cluster: &ClusterView, names: &ServerNames, choice: Choice) -> (String, String) {
    let MessageListRow { who, what, state, .. } = row_of(cluster, names, choice);
    (who, format!("{what} · {state}"))
}

fn row_of(cluster: &ClusterView, names: &ServerNames, choice: Choice) -> MessageListRow {
    if let Some(message) = message_of(cluster, choice) {
        return row_of_message(cluster, names, message);
    }
    let due = cluster.choices().into_iter().find(|(_, other)| *other == choice);
    let state = due.map_or_else(String::new, |(due, _)| {
        format!("in {}", message::millis(due.since(cluster.now)))
    });
    let (who, what) = event(cluster, names, choice);
    MessageListRow {
        who,
        what,
        says: String::new(),
        state,
        sent: String::new(),
    }
}

fn row_of_message(cluster: &ClusterView, names: &ServerNames, message: &MessageView) -> MessageListRow {
    let envelope = &message.envelope;
    let state = message::whereabouts(message, cluster.now, names);
    MessageListRow {
        who: format!("{} → {}", names.of(envelope.from), names.of(envelope.to)),
        what: format!("{} (message {})", message::name(&envelope.message), message.id),
        says: format!("term {}: {}", envelope.term, message::says(&envelope.message)),
        state: match message.whereabouts {
            Whereabouts::OnTheWire => format!("arrives {state}"),
            Whereabouts::Held { .. } | Whereabouts::Arrived => state,
        },
        sent: format!("sent at {} s", message.sent),
    }
}

/// Returns the name and the effect of an event that is not a message.
fn event(cluster: &ClusterView, names: &ServerNames, choice: Choice) -> (String, String) {
    let node = |id: NodeId| cluster.node(id);
    match choice {
        Choice::Message(id) => (format!("message {id}"), "has arrived".to_owned()),
        Choice::Timer(id) => match node(id).map(|node| (&node.role, node.term)) {
            Some((RoleView::Leader { .. }, term)) => (
                format!("{}'s timer", names.of(id)),
                format!("sends the heartbeats of term {term}"),
            ),
            Some((_, term)) => (
                format!("{}'s timer", names.of(id)),
                format!("expires in term {term}, and starts an election"),
            ),
            None => (format!("{}'s timer", names.of(id)), String::new()),
        },
        Choice::Write(id) => (
            format!("{}'s disk", names.of(id)),
            node(id).map_or_else(String::new, writes),
        ),
        Choice::Snapshot(id) => {
            let through = node(id).and_then(|node| node.taking);
            let says = through.map_or_else(String::new, |(index, _)| {
                format!("completes its snapshot up to {index}")
            });
            (format!("{}'s snapshot", names.of(id)), says)
        }
        Choice::Gossip(id) => (
            format!("{}'s gossip", names.of(id)),
            "sends addresses to another server".to_owned(),
        ),
    }
}

fn writes(node: &NodeView) -> String {
    match node.writes.len() {
        0 | 1 => "completes its write".to_owned(),
        count => format!("completes the first of its {count} writes"),
    }
}

/// Describes the selected event.
pub fn in_words(cluster: &ClusterView, names: &ServerNames, choice: Choice) -> String {
    let Some(message) = message_of(cluster, choice) else {
        let (label, says) = event(cluster, names, choice);
        return format!("{label} {says}.");
    };
    let MessageListRow { says, sent, .. } = row_of_message(cluster, names, message);
    let name = message::name(&message.envelope.message);
    format!("{name}, {says}. It was {sent}, and is due at {} s.", message.due)
}

/// Returns true if the list covers this position.
pub fn covers(layout: &Layout, screen: Rect, place: Position) -> bool {
    area(layout, screen).contains(place)
}

/// Returns the row at a position on the screen.
pub fn hit(cluster: &ClusterView, hand: &MessageList, layout: &Layout, screen: Rect, place: Position) -> Hit {
    let rows = hand.rows(cluster);
    let chosen = hand.chosen(&rows).map_or(0, |(place, _)| place);
    let inner = pane::box_inner(area(layout, screen));
    palette::row_in(list(inner), rows.len(), chosen, place)
}
