//! The fields pane: the state of a server and of a message, named as in Figure 2 of the paper.

use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, Message, NodeId, Term};
use raft_simulator::playground::{
    ClusterView, Condition, MessageView, NodeView, PeerView, RoleView, ServerNames,
};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width as text_width};
use super::{label, pane};
use crate::cluster::speed::is_routine;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;

/// Distance from the start of a field's name to the start of its value.
const NAME_COLUMN_WIDTH: u16 = 15;

/// The fields of one server or one message, under a heading.
pub(super) struct Figure2FieldGroup {
    pub(super) heading: String,
    /// Determines the colour of the heading.
    term: Term,
    /// The name and the value of each field.
    pub(super) fields: Vec<(&'static str, String)>,
}

/// Draws the fields of the selected server, and of a message in flight if there is a suitable one.
pub fn draw_fields_pane(input: &FrameInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let inner = pane::draw_titled_frame("Fields", "names as in Figure 2 of the paper", theme, area, buffer);
    let selected_id = input.view.selected(input.cluster);
    let Some(node) = selected_id.and_then(|id| input.cluster.node(id)) else {
        return;
    };

    let names = input.story.names();
    let mut groups = vec![collect_server_fields(node, names, !input.view.shown().commits)];
    if let Some(message) = choose_message_to_show(node.id, input.cluster) {
        groups.push(collect_message_fields(message, names));
    }

    // The groups are side by side, because the pane can be low.
    let group_width = inner.width / u16::try_from(groups.len()).unwrap_or(1);
    for (index, group) in (0..).zip(&groups) {
        let group_area = Rect {
            x: inner.x + group_width * index,
            width: group_width,
            ..inner
        };
        draw_field_group(group, theme, group_area, buffer);
    }
}

/// Draws the heading in the first row, and one field in each following row.
fn draw_field_group(group: &Figure2FieldGroup, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let heading = format!(" {} ", group.heading);
    Pen::new(buffer, area, 0).write(&heading, theme.term_block(group.term));

    for (row, (name, value)) in (1..).zip(&group.fields) {
        let gap = NAME_COLUMN_WIDTH.saturating_sub(text_width(name)).max(1);
        Pen::new(buffer, area, row)
            .skip(1)
            .write(name, theme.base)
            .skip(gap)
            .write(value, theme.accent);
    }
}

/// Returns the state of a server, e.g. `currentTerm` and `votedFor`.
///
/// `hides_commits` leaves out the fields that show what is committed, while a note hides its
/// answer.
pub(super) fn collect_server_fields(
    node: &NodeView,
    names: &ServerNames,
    hides_commits: bool,
) -> Figure2FieldGroup {
    let voted_for = match node.vote {
        Some(candidate) => names.of(candidate).to_string(),
        None if node.unknown.vote => "unknown".to_owned(),
        None => "none".to_owned(),
    };
    let term = if node.unknown.term {
        "unknown".to_owned()
    } else {
        node.term.to_string()
    };
    let mut fields = vec![("currentTerm", term), ("votedFor", voted_for)];

    // The other fields are volatile, so a server loses them when it stops.
    if node.condition != Condition::Down {
        if !hides_commits {
            fields.push(("commitIndex", node.commit.to_string()));
        }
        if let RoleView::Leader { peers, .. } = &node.role {
            fields.push(("nextIndex[]", format_peer_indices(peers, |peer| peer.next)));
            fields.push(("matchIndex[]", format_peer_indices(peers, |peer| peer.matched)));
        } else if !hides_commits {
            fields.push(("lastApplied", node.applied.to_string()));
        }
    }

    Figure2FieldGroup {
        heading: format_server_heading(node, names),
        term: node.term,
        fields,
    }
}

/// Returns e.g. `S2`, or for a leader `S1 · the lists are for S2 S3`.
fn format_server_heading(node: &NodeView, names: &ServerNames) -> String {
    let short_names = label::truncate_names(names, label::ORDINARY_NAME_WIDTH);
    let name = short_names.of(node.id);

    match &node.role {
        RoleView::Leader { peers, .. } => {
            let peer_names: Vec<String> = peers.keys().map(|id| short_names.of(*id).to_string()).collect();
            format!("{name} · the lists are for {}", peer_names.join(" "))
        }
        RoleView::PreCandidate { .. } | RoleView::Candidate { .. } | RoleView::Follower { .. } => {
            name.to_string()
        }
    }
}

/// Lists one index of each peer in the order of their IDs, e.g. `4 4 2`.
fn format_peer_indices(
    peers: &BTreeMap<NodeId, PeerView>,
    select_index: fn(&PeerView) -> LogIndex,
) -> String {
    let indices: Vec<String> = peers
        .values()
        .map(|peer| select_index(peer).to_string())
        .collect();
    indices.join(" ")
}

/// Chooses a message in flight whose fields the audience knows from the paper.
///
/// Prefers a message from or to `server`, then one that is more than a heartbeat, then the newest.
fn choose_message_to_show(server: NodeId, cluster: &ClusterView) -> Option<&MessageView> {
    let is_figure_2_request = |message: &&MessageView| {
        matches!(
            message.envelope.message,
            Message::AppendEntries(_) | Message::RequestVote(_)
        )
    };

    let requests = cluster.messages.iter().filter(is_figure_2_request);
    requests.max_by_key(|message| {
        let involves_server = message.envelope.from == server || message.envelope.to == server;
        (involves_server, !is_routine(message, cluster), message.id)
    })
}

/// Returns the arguments of a request, under a heading such as `RequestVote S1 → S2, term 3`.
fn collect_message_fields(message: &MessageView, names: &ServerNames) -> Figure2FieldGroup {
    let envelope = &message.envelope;
    let (rpc_name, fields) = match &envelope.message {
        Message::AppendEntries(request) => (
            "AppendEntries",
            vec![
                ("prevLogIndex", request.previous.index.to_string()),
                ("prevLogTerm", request.previous.term.to_string()),
                ("leaderCommit", request.commit.to_string()),
            ],
        ),
        Message::RequestVote(request) => (
            "RequestVote",
            vec![
                ("lastLogIndex", request.last.index.to_string()),
                ("lastLogTerm", request.last.term.to_string()),
            ],
        ),
        _ => ("", Vec::new()),
    };

    let short_names = label::truncate_names(names, label::ORDINARY_NAME_WIDTH);
    let sender = short_names.of(envelope.from);
    let receiver = short_names.of(envelope.to);
    Figure2FieldGroup {
        heading: format!("{rpc_name} {sender} → {receiver}, term {}", envelope.term),
        term: envelope.term,
        fields,
    }
}
