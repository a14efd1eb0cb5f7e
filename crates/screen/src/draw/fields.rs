//! The state of a server and a message, with the names of the paper's Figure 2.

use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, Message, NodeId, Term};
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, Condition, MessageView, NodeView, PeerView, RoleView};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::text::{Pen, width as text_width};
use super::{label, pane};
use crate::cluster::speed::is_routine;
use crate::draw::theme::Theme;
use crate::state::view::PaneInput;

/// A heading, and fields with their values.
pub(super) struct Figure2FieldGroup {
    pub(super) heading: String,
    term: Term,
    pub(super) fields: Vec<(&'static str, String)>,
}

/// Draws the fields of the selected server, and of a message from or to it.
pub fn draw(input: &PaneInput<'_>, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let inner = pane::draw("Fields", "names as in Figure 2 of the paper", theme, area, buffer);
    let Some(node) = input
        .view
        .selected(input.snapshot)
        .and_then(|id| input.snapshot.node(id))
    else {
        return;
    };
    let names = input.story.names();
    let message = message_of(node.id, input.snapshot);
    let groups: Vec<Figure2FieldGroup> = [
        Some(fields_of(node, names, input.view.notes.hide_answer())),
        message.map(|message| fields_of_message(message, names)),
    ]
    .into_iter()
    .flatten()
    .collect();
    // The groups stand side by side, because the pane can be low.
    let width = inner.width / u16::try_from(groups.len()).unwrap_or(1);
    for (place, group) in (0..).zip(&groups) {
        let area = Rect {
            x: inner.x + width * place,
            width,
            ..inner
        };
        draw_group(group, theme, area, buffer);
    }
}

/// Draws a heading and its fields.
fn draw_group(group: &Figure2FieldGroup, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let heading = format!(" {} ", group.heading);
    Pen::new(buffer, area, 0).write(&heading, theme.term_block(group.term));
    for (row, (name, value)) in (1..).zip(&group.fields) {
        Pen::new(buffer, area, row)
            .skip(1)
            .write(name, theme.base)
            .skip(15_u16.saturating_sub(text_width(name)).max(1))
            .write(value, theme.accent);
    }
}

/// Returns the state of a server. While a note hides its answer (`hides_commits`), it leaves out what is
/// committed.
pub(super) fn fields_of(node: &NodeView, names: &ServerNames, hides_commits: bool) -> Figure2FieldGroup {
    let vote = node
        .vote
        .map_or_else(|| "none".to_owned(), |vote| names.of(vote).to_string());
    let mut fields = vec![("currentTerm", node.term.to_string()), ("votedFor", vote)];
    // A server loses the rest of its state when it stops.
    if node.condition != Condition::Down {
        if !hides_commits {
            fields.push(("commitIndex", node.commit.to_string()));
        }
        if let RoleView::Leader { peers, .. } = &node.role {
            let listed = |index: fn(&PeerView) -> LogIndex| listed(peers, index);
            fields.push(("nextIndex[]", listed(|peer| peer.next)));
            fields.push(("matchIndex[]", listed(|peer| peer.matched)));
        } else if !hides_commits {
            fields.push(("lastApplied", node.applied.to_string()));
        }
    }
    let brief = label::cut(names, label::ORDINARY_NAME);
    let others = match &node.role {
        RoleView::Leader { peers, .. } => {
            let peers: Vec<String> = peers.keys().map(|id| brief.of(*id).to_string()).collect();
            format!(" · the lists are for {}", peers.join(" "))
        }
        RoleView::PreCandidate { .. } | RoleView::Candidate { .. } | RoleView::Follower { .. } => {
            String::new()
        }
    };
    Figure2FieldGroup {
        heading: format!("{}{others}", brief.of(node.id)),
        term: node.term,
        fields,
    }
}

fn listed(peers: &BTreeMap<NodeId, PeerView>, index: fn(&PeerView) -> LogIndex) -> String {
    let indices: Vec<String> = peers.values().map(|peer| index(peer).to_string()).collect();
    indices.join(" ")
}

/// Returns a message with fields that the audience knows from the paper: if possible one of this
/// server, and one that is more than a heartbeat.
fn message_of(node: NodeId, cluster: &ClusterView) -> Option<&MessageView> {
    let has_fields = |message: &&MessageView| {
        matches!(
            message.envelope.message,
            Message::AppendEntries(_) | Message::RequestVote(_)
        )
    };
    let messages = cluster.messages.iter().filter(has_fields);
    messages.max_by_key(|message| {
        let is_own = message.envelope.from == node || message.envelope.to == node;
        (is_own, !is_routine(message, cluster), message.id)
    })
}

fn fields_of_message(message: &MessageView, names: &ServerNames) -> Figure2FieldGroup {
    let envelope = &message.envelope;
    let brief = label::cut(names, label::ORDINARY_NAME);
    let (name, fields) = match &envelope.message {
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
    Figure2FieldGroup {
        heading: format!(
            "{name} {} → {}, term {}",
            brief.of(envelope.from),
            brief.of(envelope.to),
            envelope.term
        ),
        term: envelope.term,
        fields,
    }
}
