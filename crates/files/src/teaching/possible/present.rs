//! A moment of a run: the state of the voters, and everything else that can still change their logs.

use super::log::{Entry, Log};
use super::state::{Server, State};
use crate::consensus;
use crate::playground::{NodeView, RoleView, Snapshot};
use crate::types::{LogIndex, LogPosition, Message, NodeId};

/// A moment of a run.
#[derive(Clone, Debug)]
pub(super) struct Present {
    pub(super) state: State,
    /// The term and the log that each voter has after a power failure.
    pub(super) disks: Vec<(u64, Log)>,
    /// Leaders in office, and entries in flight.
    pub(super) senders: Vec<Sender>,
    /// Candidates that can still win with votes that were cast before the logs changed.
    pub(super) late: Vec<usize>,
    /// A voter whose disk can end up in a state that `disks` does not know.
    pub(super) unsettled: Option<NodeId>,
}

/// A source of entries in a term that exists already.
#[derive(Clone, Debug)]
pub(super) struct Sender {
    pub(super) term: u64,
    /// The sender's log, up to the last entry that it can send.
    pub(super) log: Log,
    /// The receiver of a message. `None` for a leader, which can send to all.
    pub(super) to: Option<usize>,
}

impl Present {
    /// Returns a moment in which nothing is under way.
    pub(super) fn calm(state: State) -> Self {
        let disks = state
            .servers
            .iter()
            .map(|server| (server.term, server.log.clone()))
            .collect();
        Self {
            state,
            disks,
            senders: Vec::new(),
            late: Vec::new(),
            unsettled: None,
        }
    }

    /// Returns the voters that have entries which are not on disk yet, and the state after their power fails.
    pub(super) fn after_power_failure(&self) -> (Vec<usize>, State) {
        let (mut failing, mut state) = (Vec::new(), self.state.clone());
        for (place, (server, (_, disk))) in state.servers.iter_mut().zip(&self.disks).enumerate() {
            if server.log != *disk {
                (server.log, server.leads) = (disk.clone(), false);
                failing.push(place);
            }
        }
        (failing, state)
    }

    /// Reads a moment. `disks` is the same moment after a power failure of all servers.
    pub(super) fn of(snapshot: &Snapshot, disks: &Snapshot) -> Result<Self, String> {
        let mut present = Self::calm(state_of(snapshot)?);
        let ids: Vec<NodeId> = present.state.servers.iter().map(|server| server.id).collect();
        let place = |id| ids.iter().position(|known| *known == id);
        for (node, disk) in snapshot.nodes.iter().zip(&disks.nodes) {
            let (term, log) = (node.term.number(), log_of(&node.log, snapshot));
            let is_late = has_old_vote(node, snapshot);
            if is_late || matches!(node.role, RoleView::Leader { .. }) {
                present.senders.push(Sender {
                    term,
                    log: log.with(term, 1),
                    to: None,
                });
            }
            if let Some(place) = place(node.id) {
                present.disks[place] = (disk.term.number(), log_of(&disk.log, snapshot));
                present.late.extend(is_late.then_some(place));
                present.unsettled = present.unsettled.or(((node.writes.len() > 1 || !node.is_up())
                    && disk.term != node.term)
                    .then_some(node.id));
            }
        }
        let mut carried: Vec<_> = snapshot
            .messages
            .iter()
            .filter_map(|message| {
                let (previous, terms) = match &message.envelope.message {
                    Message::AppendEntries(request) => (
                        request.previous,
                        request
                            .entries
                            .iter()
                            .map(|(_, entry)| entry.term.number())
                            .collect(),
                    ),
                    Message::InstallSnapshot(request) => (request.last, Vec::new()),
                    _ => return None,
                };
                Some((
                    entry_of(previous),
                    terms,
                    message.envelope.term.number(),
                    place(message.envelope.to)?,
                ))
            })
            .collect();
        carried.sort();
        for (previous, terms, term, to) in carried {
            // If no log has the previous entry, and no message brings it, all servers refuse this one.
            let logs = present
                .state
                .servers
                .iter()
                .map(|server| &server.log)
                .chain(present.disks.iter().map(|(_, log)| log));
            let known = logs
                .chain(present.senders.iter().map(|sender| &sender.log))
                .find(|log| log.has(previous));
            let covered =
                (previous.index < floor(snapshot).index).then(|| Log::default().with(0, previous.index));
            if let Some(log) = known.map(|log| log.up_to(previous.index)).or(covered) {
                let log = terms.into_iter().fold(log, |log, term| log.with(term, 1));
                present.senders.push(Sender {
                    term,
                    log,
                    to: Some(to),
                });
            }
        }
        Ok(present)
    }
}

/// True for a candidate that has, or can still get, the vote of a server that is in a later term by now.
fn has_old_vote(node: &NodeView, snapshot: &Snapshot) -> bool {
    let RoleView::Candidate { granted, .. } = &node.role else {
        return false;
    };
    let has_answered = |voter: &NodeView| {
        let mut envelopes = snapshot.messages.iter().map(|message| &message.envelope);
        envelopes.any(|sent| (sent.from, sent.to, sent.term) == (voter.id, node.id, node.term))
    };
    let mut later = snapshot.nodes.iter().filter(|voter| voter.term > node.term);
    later.any(|voter| granted.contains(&voter.id) || has_answered(voter) || !voter.writes.is_empty())
}

pub(super) fn entry_of(position: LogPosition) -> Entry {
    Entry {
        term: position.term.number(),
        index: position.index.number(),
    }
}

/// Returns the last entry of the latest snapshot. It is committed, with all entries before it.
pub(super) fn floor(snapshot: &Snapshot) -> Entry {
    snapshot
        .nodes
        .iter()
        .map(|node| entry_of(node.log.base()))
        .max()
        .unwrap_or_default()
}

/// True if a server has this entry in its log, or as the last one of its snapshot.
pub(super) fn has(log: &consensus::Log, entry: Entry) -> bool {
    log.term_at(LogIndex::new(entry.index))
        .is_some_and(|term| term.number() == entry.term)
}

/// Returns the terms of a log. Snapshots forget terms, so the entries before the floor get the term 0.
/// That makes a prefix look older than it is, which never helps a proof.
fn log_of(log: &consensus::Log, snapshot: &Snapshot) -> Log {
    let floor = floor(snapshot);
    let base = if has(log, floor) {
        floor
    } else {
        entry_of(log.base())
    };
    let covered = Log::default()
        .with(0, base.index.saturating_sub(1))
        .with(base.term, base.index.min(1));
    let entries = log.iter().filter(|(index, _)| index.number() > base.index);
    entries.fold(covered, |log, (_, entry)| log.with(entry.term.number(), 1))
}

/// Returns the state of the voters, or what the search does not cover.
pub(super) fn state_of(snapshot: &Snapshot) -> Result<State, String> {
    if let Some(rule) = snapshot.settings.rules.broken().next() {
        return Err(format!(
            "The search covers only correct Raft, but the rule {rule} is broken."
        ));
    }
    let voters: Vec<&NodeView> = snapshot
        .nodes
        .iter()
        .filter(|node| snapshot.place(node.id) == crate::playground::Place::Voter)
        .collect();
    let ids = voters.iter().map(|node| node.id).collect();
    let is_fixed = |node: &&NodeView| {
        let all = node.log.configurations();
        let settled = all
            .iter()
            .rposition(|(index, _)| snapshot.is_committed(node, *index))
            .unwrap_or(0);
        all[settled..]
            .iter()
            .all(|(_, known)| known.voters == ids && known.outgoing.is_none())
    };
    if voters.is_empty() || !voters.iter().all(is_fixed) {
        return Err(
            "The search does not cover changes of the voters. Ask again when the change is complete."
                .to_owned(),
        );
    }
    let server = |node: &&NodeView| Server {
        id: node.id,
        log: log_of(&node.log, snapshot),
        term: node.term.number(),
        commit: node.commit.number(),
        vote: node.vote,
        leads: matches!(node.role, RoleView::Leader { .. }),
    };
    Ok(State {
        servers: voters.iter().map(server).collect(),
    })
}

/// True if the past of this moment is covered: no snapshots, and the founders are the only members.
pub(super) fn has_plain_past(snapshot: &Snapshot) -> bool {
    let is_plain = |node: &NodeView| {
        let all = node.log.configurations();
        node.log.base().index.number() == 0 && all.len() == 1 && all[0].1.voters.len() == snapshot.nodes.len()
    };
    snapshot.nodes.iter().all(is_plain)
}
