//! Changes the log, the term and the commit index of one server in a save.

use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, NodeId, Payload, Term};
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{BacklogImage, Condition};

use super::format::{EntryFile, NodeCountersFile, NodeFile, NodesFile, PayloadFile};
use super::scalar::{List, TraceHash};
use super::{Save, SaveError, save_of, to_file};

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

/// Returns a save in which one server has a new state. Everything else stays, except what tells of its old
/// state: its messages, its pending writes and requests, and what a leader knows of it.
pub fn edited(save: &Save, server: &EditedServer, vtable: &MachineVtable) -> Result<Save, SaveError> {
    let mut file = to_file::file_of(save, vtable);

    // No run has led to the new state.
    file.counters.records = 0;
    file.counters.delivered = 0;
    file.trace_hash = TraceHash::default();
    file.violations = List::default();
    file.stopped = false;

    file.messages.0.retain(|message| message.from != server.id);
    let is_kept = |waiting: &BacklogImage| match waiting {
        BacklogImage::Message(id) => file.messages.iter().any(|message| message.id == Some(id.0)),
        _ => true,
    };

    let NodesFile::Each(List(nodes)) = &mut file.nodes else {
        unreachable!("a written save lists its nodes");
    };
    let before = nodes.clone();
    for (node, id) in nodes.iter_mut().zip((1..).map(NodeId::new)) {
        node.backlog.0.retain(is_kept);
        node.peers.0.retain(|peer| peer.node != server.id);
        if id == server.id {
            *node = rebuilt(std::mem::take(node), server, &before);
        }
    }
    save_of(file, "", "the edited logs", vtable)
}

/// Returns a node as a person would write it, so that its disk follows from its log.
fn rebuilt(old: NodeFile, new: &EditedServer, all: &[NodeFile]) -> NodeFile {
    // Entries with the same index and term have the same command (§5.3).
    let entry = |(place, &term): (usize, &Term)| {
        let mut others = [&old]
            .into_iter()
            .chain(all)
            .filter_map(|node| node.log.get(place));
        let known = others.find(|entry| entry.term == term).or(old.log.get(place));
        let payload = known.map_or(PayloadFile::Other(Payload::Noop), |entry| entry.payload.clone());
        EntryFile { term, payload }
    };
    let log = new.log.iter().enumerate().map(entry).collect();

    // A vote belongs to its term.
    let has_same_term = old.term.unwrap_or_default() == new.term;
    let is_message = |waiting: &BacklogImage| matches!(waiting, BacklogImage::Message(_));
    NodeFile {
        id: old.id,
        state: old.state,
        failure: old.failure,
        term: Some(new.term),
        vote: old.vote.filter(|_| has_same_term),
        role: if new.term == Term::default() {
            RoleName::Follower
        } else {
            old.role
        },
        leader: old.leader.filter(|_| has_same_term),
        granted: old.granted.filter(|_| has_same_term),
        log,
        commit: if old.state == Condition::Down {
            LogIndex::GENESIS
        } else {
            new.commit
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
        ..NodeFile::default()
    }
}
