//! A moment of a run: the state of the voters, and everything else that can still change their logs.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::__private::{AnyRule, is_plain_figure_2};
use raft_consensus::types::{ClientRequest, LogIndex, LogPosition, Message, NodeId};
use raft_simulator::playground::{ClusterView, Condition, MessageView, NodeView, RoleView};

use super::log::{Entry, Log};
use super::state::{Server, State};

/// A moment of a run.
#[derive(Clone, Debug)]
pub(super) struct SearchStartState {
    pub(super) state: State,
    /// The term and the log that each voter has after a power failure.
    pub(super) disks: Vec<(u64, Log)>,
    /// Leaders in office, and entries in flight.
    pub(super) senders: Vec<PendingEntrySource>,
    /// Candidates that can still win with votes that were cast before the logs changed.
    pub(super) late: Vec<usize>,
    /// A voter whose disk can end up in a state that `disks` does not know.
    pub(super) unsettled: Option<NodeId>,
    /// True if a learner can become a voter by itself, or a request that is under way can change the voters.
    pub(super) can_change_voters: bool,
}

/// A source of entries in a term that exists already.
#[derive(Clone, Debug)]
pub(super) struct PendingEntrySource {
    pub(super) term: u64,
    /// The sender's log, up to the last entry that it can send.
    pub(super) log: Log,
    /// The receiver of a message. `None` for a leader, which can send to all.
    pub(super) to: Option<usize>,
}

impl SearchStartState {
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
            can_change_voters: false,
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
    pub(super) fn of(cluster: &ClusterView, disks: &ClusterView, stays_down: bool) -> Result<Self, String> {
        let mut present = Self::calm(State {
            stays_down,
            ..state_of(cluster)?
        });
        let has_learners = |node: &NodeView| !node.log.configuration().learners.is_empty();
        let is_forwarded = |message: &MessageView| matches!(&message.envelope.message, Message::Forward(forward) if matches!(forward.request, ClientRequest::Reconfigure(_)));
        present.can_change_voters = cluster.settings.auto_promote && cluster.nodes.iter().any(has_learners)
            || cluster.messages.iter().any(is_forwarded);
        // A crashed server can have voted before.
        let misses_voters = stays_down && cluster.nodes.iter().any(|node| !node.is_up());
        let ids: Vec<NodeId> = present.state.servers.iter().map(|server| server.id).collect();
        let place = |id| ids.iter().position(|known| *known == id);
        for (node, disk) in cluster.nodes.iter().zip(&disks.nodes) {
            let (term, log) = (node.term.number(), log_of(&node.log, cluster));
            let is_late = has_old_vote(node, cluster)
                || misses_voters && matches!(node.role, RoleView::Candidate { .. });
            if is_late || matches!(node.role, RoleView::Leader { .. }) {
                present.senders.push(PendingEntrySource {
                    term,
                    log: log.with(term, 1),
                    to: None,
                });
            }
            if let Some(place) = place(node.id) {
                present.disks[place] = (disk.term.number(), log_of(&disk.log, cluster));
                present.late.extend(is_late.then_some(place));
                present.unsettled = present.unsettled.or(((node.writes.len() > 1 || !node.is_up())
                    && disk.term != node.term)
                    .then_some(node.id));
            }
        }
        let mut carried: Vec<_> = cluster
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
                (previous.index < floor(cluster).index).then(|| Log::default().with(0, previous.index));
            if let Some(log) = known.map(|log| log.up_to(previous.index)).or(covered) {
                let log = terms.into_iter().fold(log, |log, term| log.with(term, 1));
                present.senders.push(PendingEntrySource {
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
fn has_old_vote(node: &NodeView, cluster: &ClusterView) -> bool {
    let RoleView::Candidate { granted, .. } = &node.role else {
        return false;
    };
    let has_answered = |voter: &NodeView| {
        let mut envelopes = cluster.messages.iter().map(|message| &message.envelope);
        envelopes.any(|sent| (sent.from, sent.to, sent.term) == (voter.id, node.id, node.term))
    };
    let mut later = cluster.nodes.iter().filter(|voter| voter.term > node.term);
    later.any(|voter| granted.contains(&voter.id) || has_answered(voter) || !voter.writes.is_empty())
}

pub(super) fn entry_of(position: LogPosition) -> Entry {
    Entry {
        term: position.term.number(),
        index: position.index.number(),
    }
}

/// Returns the last entry of the latest snapshot. It is committed, with all entries before it.
pub(super) fn floor(cluster: &ClusterView) -> Entry {
    cluster
        .nodes
        .iter()
        .map(|node| entry_of(node.log.base()))
        .max()
        .unwrap_or_default()
}

/// True if a server has this entry in its log, or as the last one of its snapshot.
pub(super) fn has(log: &raft_consensus::Log, entry: Entry) -> bool {
    log.term_at(LogIndex::new(entry.index))
        .is_some_and(|term| term.number() == entry.term)
}

/// Whether an entry is the committed one at its index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommitStatus {
    /// It is not committed, and no snapshot covers its index.
    Open,
    /// It is committed, whether its servers know that or not.
    Committed,
    /// A snapshot covers another entry at its index.
    Replaced,
    /// A snapshot covers its index, and has forgotten the term.
    Forgotten,
}

/// Finds out if an entry is committed. Terms never decrease, so two committed entries bound those between.
pub(super) fn commit_status(seen: &ClusterView, entry: Entry) -> CommitStatus {
    let bases: Vec<Entry> = seen.nodes.iter().map(|node| entry_of(node.log.base())).collect();
    let mut committed = bases.clone();
    for node in &seen.nodes {
        let shared = bases
            .iter()
            .filter(|base| has(&node.log, **base))
            .map(|base| base.index);
        let is_known = seen.is_committed(node, LogIndex::new(entry.index));
        let through = shared
            .chain([node.commit.number()])
            .chain(is_known.then_some(entry.index))
            .max();
        let index = LogIndex::new(through.unwrap_or(0).min(entry.index));
        committed.extend(node.log.position_at(index).map(entry_of));
    }
    let before = committed.iter().filter(|known| known.index <= entry.index);
    let after = committed.iter().filter(|known| known.index >= entry.index);
    let least = before.map(|known| known.term).max().unwrap_or(0).max(1);
    match after.map(|known| known.term).min() {
        Some(most) if [least, most] == [entry.term; 2] => CommitStatus::Committed,
        Some(most) if entry.index <= floor(seen).index => {
            if (least..=most).contains(&entry.term) {
                CommitStatus::Forgotten
            } else {
                CommitStatus::Replaced
            }
        }
        Some(_) | None => CommitStatus::Open,
    }
}

/// Says so if two servers have different contents in an entry with the same index and term.
pub(super) fn differing(seen: &ClusterView) -> Option<String> {
    let mut first = BTreeMap::new();
    for node in &seen.nodes {
        for (index, entry) in node.log.iter() {
            let (other, payload) = *first
                .entry((index, entry.term))
                .or_insert((node.id, &entry.payload));
            if *payload != entry.payload {
                return Some(format!(
                    "{other} and {} have different commands in entry {index} of term {}. That violates Log Matching (§5.3).",
                    node.id, entry.term
                ));
            }
        }
    }
    unproved_match(seen)
}

/// Says which leader counts a copy that does not exist. Only a later leader can have removed one.
fn unproved_match(seen: &ClusterView) -> Option<String> {
    seen.nodes
        .iter()
        .filter(|_| !seen.is_observed)
        .find_map(|leader| {
            let RoleView::Leader { peers, .. } = &leader.role else {
                return None;
            };
            peers.iter().find_map(|(id, peer)| {
                let log = &seen
                    .node(*id)
                    .filter(|follower| follower.term <= leader.term)?
                    .log;
                let terms = log.term_at(peer.matched).zip(leader.log.term_at(peer.matched));
                let lacks =
                    peer.matched > log.last_index() || terms.is_some_and(|(own, leaders)| own != leaders);
                lacks.then(|| {
                    format!(
                        "{} has the match index {} for {id}, which lacks that entry (§5.3).",
                        leader.id, peer.matched
                    )
                })
            })
        })
}

/// Returns the commands in a log, except those that are not text.
fn commands(log: &raft_consensus::Log) -> BTreeMap<Entry, String> {
    log.iter()
        .filter_map(|(index, entry)| {
            let text = String::from_utf8(entry.payload.command()?.to_vec()).ok()?;
            Some((entry_of(LogPosition::new(index, entry.term)), text))
        })
        .collect()
}

/// Returns the terms of a log. Snapshots forget terms, so the entries before the floor get the term 0.
/// That makes a prefix look older than it is, which never helps a proof.
fn log_of(log: &raft_consensus::Log, cluster: &ClusterView) -> Log {
    let floor = floor(cluster);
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
pub(super) fn state_of(cluster: &ClusterView) -> Result<State, String> {
    if let Some(rule) = AnyRule::broken_in(cluster.settings.rules).next() {
        return Err(format!(
            "The search covers only correct Raft, but the rule {rule} is broken."
        ));
    }
    let voters: Vec<&NodeView> = cluster
        .nodes
        .iter()
        .filter(|node| cluster.place(node.id) == raft_simulator::playground::Place::Voter)
        .collect();
    let ids = voters.iter().map(|node| node.id).collect();
    let is_fixed = |node: &&NodeView| {
        let all = node.log.configurations();
        let settled = all
            .iter()
            .rposition(|(index, _)| cluster.is_committed(node, *index))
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
        term: node.term.number(),
        commit: node.commit.number(),
        vote: node.vote,
        leads: matches!(node.role, RoleView::Leader { .. }),
        campaigns: matches!(node.role, RoleView::Candidate { .. }),
        is_down: node.condition == Condition::Down,
        commands: Arc::new(commands(&node.log)),
        ..Server::new(node.id, log_of(&node.log, cluster))
    };
    Ok(State {
        servers: voters.iter().map(server).collect(),
        is_figure_2: is_plain_figure_2(cluster.settings.rules),
        ..State::default()
    })
}

/// True if the past of this moment is covered: no snapshots, and the founders are the only members.
pub(super) fn has_plain_past(cluster: &ClusterView) -> bool {
    let is_plain = |node: &NodeView| {
        let all = node.log.configurations();
        node.log.base().index.number() == 0 && all.len() == 1 && all[0].1.voters.len() == cluster.nodes.len()
    };
    cluster.nodes.iter().all(is_plain)
}
