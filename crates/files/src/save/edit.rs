//! Changes the log, the term, the vote and the commit index of one server in a save.

use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, NodeId, Payload, Term};
use raft_simulator::playground::{BacklogImage, Condition, MachineVtable};

use super::format::{EntryFile, NodeCountersFile, NodeFile, NodesFile, PayloadFile};
use super::scalar::{List, TraceHash};
use super::{Save, SaveError, to_file, validate_and_build_save};

/// The new state of a server without a snapshot.
#[derive(Clone, Debug)]
pub struct EditedServer {
    /// The server.
    pub id: NodeId,
    /// Its current term.
    pub term: Term,
    /// The terms of its entries.
    pub log: Vec<Term>,
    /// Its commit index.
    pub commit: LogIndex,
}

/// Returns a copy of `save` in which one server has a new state.
///
/// Everything that depends on the server's old state is dropped: the messages that it sent, its
/// pending writes and requests, and a leader's replication progress for it.
pub(crate) fn edited(
    save: &Save,
    server: &EditedServer,
    vtable: &'static MachineVtable,
) -> Result<Save, SaveError> {
    edit_node_file(save, server, vtable, |_| {})
}

/// Like [`edited`], and also replaces the server's vote.
pub(crate) fn edited_with_vote(
    save: &Save,
    server: &EditedServer,
    vote: Option<NodeId>,
    vtable: &'static MachineVtable,
) -> Result<Save, SaveError> {
    edit_node_file(save, server, vtable, |node| node.vote = vote)
}

/// Like [`edited`]. `adjust_node` can change other fields of the server before its disk is derived.
fn edit_node_file(
    save: &Save,
    server: &EditedServer,
    vtable: &'static MachineVtable,
    adjust_node: impl Fn(&mut NodeFile),
) -> Result<Save, SaveError> {
    let mut file = to_file::to_save_file(save, vtable);

    // No run has led to the new state.
    file.counters.records = 0;
    file.counters.delivered = 0;
    file.trace_hash = TraceHash::default();
    file.violations = List::default();
    file.stopped = false;

    // Drop the server's messages. Backlogs refer to messages by ID, so they must drop them too.
    file.messages.0.retain(|message| message.from != server.id);
    let still_exists = |backlog_item: &BacklogImage| match backlog_item {
        BacklogImage::Message(id) => file.messages.iter().any(|message| message.id == Some(id.0)),
        _ => true,
    };

    let NodesFile::Listed(List(nodes)) = &mut file.nodes else {
        unreachable!("a written save lists its nodes");
    };
    let original_nodes = nodes.clone();
    for (node, id) in nodes.iter_mut().zip((1..).map(NodeId::new)) {
        node.backlog.0.retain(still_exists);
        node.peers.0.retain(|peer| peer.node != server.id);
        if id == server.id {
            *node = build_edited_node_file(std::mem::take(node), server, &original_nodes);
            adjust_node(node);
        }
    }
    validate_and_build_save(file, "", "the edited logs", vtable)
}

/// Returns the edited node in the form of a handwritten save, so that loading derives its disk
/// from its log.
fn build_edited_node_file(old: NodeFile, edit: &EditedServer, all_nodes: &[NodeFile]) -> NodeFile {
    let log = edit
        .log
        .iter()
        .enumerate()
        .map(|(offset, &term)| EntryFile {
            term,
            payload: choose_entry_payload(offset, term, &old, all_nodes),
        })
        .collect();

    // The vote, the known leader and the granted votes only hold within their term.
    let has_same_term = old.term.unwrap_or_default() == edit.term;
    let is_message = |backlog_item: &BacklogImage| matches!(backlog_item, BacklogImage::Message(_));
    NodeFile {
        id: old.id,
        state: old.state,
        failure: old.failure,
        term: Some(edit.term),
        vote: if has_same_term { old.vote } else { None },
        role: if edit.term == Term::default() {
            RoleName::Follower
        } else {
            old.role
        },
        leader: if has_same_term { old.leader } else { None },
        granted: if has_same_term { old.granted } else { None },
        log,
        commit: if old.state == Condition::Down {
            LogIndex::GENESIS
        } else {
            edit.commit
        },
        timer: old.timer,
        timer_set_for: old.timer_set_for,
        moves: old.moves,
        route_version: old.route_version,
        routes: old.routes,
        backlog: old.backlog.into_iter().filter(is_message).collect(),
        counters: NodeCountersFile {
            starts: old.counters.starts,
            started: old.counters.started,
            ..NodeCountersFile::default()
        },
        clock: old.clock,
        disk_settings: old.disk_settings,
        disk_replaced_after: old.disk_replaced_after,
        election_timeout_ms: old.election_timeout_ms,
        ..NodeFile::default()
    }
}

/// Chooses the payload for the entry at `offset` of an edited log, where the user only gave a term.
fn choose_entry_payload(
    offset: usize,
    term: Term,
    old_node: &NodeFile,
    all_nodes: &[NodeFile],
) -> PayloadFile {
    // Entries with the same index and term must have the same command (§5.3).
    let matching_entry = std::iter::once(old_node)
        .chain(all_nodes)
        .filter_map(|node| node.log.get(offset))
        .find(|entry| entry.term == term);
    let replaced_entry = old_node.log.get(offset);

    match matching_entry.or(replaced_entry) {
        Some(entry) => entry.payload.clone(),
        None => PayloadFile::Other(Payload::Noop),
    }
}
