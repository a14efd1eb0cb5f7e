//! Converts a simulated cluster into the start of a search: the state of the voters, and everything
//! else that can still change their logs.

use std::collections::BTreeMap;
use std::sync::Arc;

use raft_consensus::types::{ClientRequest, LogIndex, LogPosition, Message, NodeId};
use raft_simulator::playground::{ClusterView, Condition, MessageView, NodeView, Place, RoleView};

use super::log::{Entry, Log};
use super::state::{Server, State};

/// The term that stands for the entries in a snapshot, whose real terms are unknown.
const COMPACTED_TERM: u64 = 0;

/// The voters at one moment of a run, with the writes, votes and messages that are under way.
#[derive(Clone, Debug)]
pub(super) struct SearchStartState {
    pub(super) state: State,
    /// What each voter has after a power failure.
    pub(super) disks: Vec<DurableState>,
    /// Current leaders, late candidates, and messages in flight that carry entries.
    pub(super) senders: Vec<PendingEntrySource>,
    /// The positions of candidates that can still win with votes from before the logs changed.
    pub(super) late_candidates: Vec<usize>,
    /// A voter whose disk can end up in a state that `disks` does not cover.
    pub(super) voter_with_uncertain_disk: Option<NodeId>,
    /// True if a learner can be promoted automatically, or a request in flight can change the
    /// voters.
    pub(super) can_change_voters: bool,
}

/// The term and the log on a server's disk.
#[derive(Clone, Debug)]
pub(super) struct DurableState {
    pub(super) term: u64,
    pub(super) log: Log,
}

/// A leader or a message that can deliver entries.
#[derive(Clone, Debug)]
pub(super) struct PendingEntrySource {
    pub(super) term: u64,
    /// The sender's log, up to the last entry that it can send.
    pub(super) log: Log,
    /// The position of a message's receiver. `None` for a leader, which can send to all servers.
    pub(super) receiver: Option<usize>,
}

impl PendingEntrySource {
    /// True if the server at `position` can get these entries, and accepts them in `server_term`.
    pub(super) fn can_reach(&self, position: usize, server_term: u64) -> bool {
        self.term >= server_term && self.receiver.is_none_or(|receiver| receiver == position)
    }
}

/// An AppendEntries or InstallSnapshot request on its way to a voter.
///
/// Sorts by `previous` first, so a request comes after the requests whose entries it continues.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct EntriesInFlight {
    /// The entry before the new ones, or the last entry of the snapshot.
    previous: Entry,
    entry_terms: Vec<u64>,
    sender_term: u64,
    receiver: usize,
}

impl EntriesInFlight {
    /// Returns `None` for other kinds of messages, and if the receiver is not a voter in `state`.
    fn from_message(message: &MessageView, state: &State) -> Option<Self> {
        let envelope = &message.envelope;
        let (previous, entry_terms) = match &envelope.message {
            Message::AppendEntries(request) => {
                let terms = request.entries.iter().map(|(_, entry)| entry.term.number());
                (request.previous, terms.collect())
            }
            Message::InstallSnapshot(request) => (request.last, Vec::new()),
            _ => return None,
        };

        Some(Self {
            previous: log_position_to_entry(previous),
            entry_terms,
            sender_term: envelope.term.number(),
            receiver: state.position_of(envelope.to)?,
        })
    }
}

impl SearchStartState {
    /// Returns a start in which nothing is under way: all disks are synced, and nothing is sent.
    fn idle(state: State) -> Self {
        let disks = state
            .servers
            .iter()
            .map(|server| DurableState {
                term: server.term,
                log: server.log.clone(),
            })
            .collect();
        Self {
            state,
            disks,
            senders: Vec::new(),
            late_candidates: Vec::new(),
            voter_with_uncertain_disk: None,
            can_change_voters: false,
        }
    }

    /// Converts `cluster`. `after_power_failure` is the same moment after all servers have lost
    /// their unsynced writes. If `stays_down` is true, crashed servers never restart.
    ///
    /// # Errors
    ///
    /// Says what the search does not cover.
    pub(super) fn from_cluster(
        cluster: &ClusterView,
        after_power_failure: &ClusterView,
        stays_down: bool,
    ) -> Result<Self, String> {
        let mut start = Self::idle(State {
            stays_down,
            ..extract_voter_state(cluster)?
        });
        start.can_change_voters = can_voters_change(cluster);

        for (node, node_on_disk) in cluster.nodes.iter().zip(&after_power_failure.nodes) {
            start.add_possible_leader(node, cluster);
            start.record_durable_state(node, node_on_disk, cluster);
        }
        start.add_entries_in_flight(cluster);
        Ok(start)
    }

    /// Adds `node` to the senders if it leads, or if it can still win with earlier votes.
    fn add_possible_leader(&mut self, node: &NodeView, cluster: &ClusterView) {
        // A server that stays down may have voted before it crashed.
        let has_lost_voters = self.state.stays_down && cluster.nodes.iter().any(|node| !node.is_up());
        let is_candidate = matches!(node.role, RoleView::Candidate { .. });
        let is_late_candidate = is_candidate && (has_lost_voters || may_have_outdated_vote(node, cluster));
        if is_late_candidate && let Some(position) = self.state.position_of(node.id) {
            self.late_candidates.push(position);
        }

        let is_leader = matches!(node.role, RoleView::Leader { .. });
        if is_leader || is_late_candidate {
            let term = node.term.number();
            self.senders.push(PendingEntrySource {
                term,
                log: to_search_log(&node.log, cluster).with_appended_entries(term, 1),
                receiver: None,
            });
        }
    }

    /// Records what `node` keeps after a power failure. Ignores nodes that are not voters.
    fn record_durable_state(&mut self, node: &NodeView, node_on_disk: &NodeView, cluster: &ClusterView) {
        let Some(position) = self.state.position_of(node.id) else {
            return;
        };
        self.disks[position] = DurableState {
            term: node_on_disk.term.number(),
            log: to_search_log(&node_on_disk.log, cluster),
        };

        let has_unsynced_term = node_on_disk.term != node.term;
        let is_disk_uncertain = has_unsynced_term && (node.writes.len() > 1 || !node.is_up());
        if is_disk_uncertain && self.voter_with_uncertain_disk.is_none() {
            self.voter_with_uncertain_disk = Some(node.id);
        }
    }

    /// Adds a sender for each message in flight whose entries some server can accept.
    fn add_entries_in_flight(&mut self, cluster: &ClusterView) {
        let mut requests: Vec<EntriesInFlight> = cluster
            .messages
            .iter()
            .filter_map(|message| EntriesInFlight::from_message(message, &self.state))
            .collect();
        requests.sort();

        for request in requests {
            // All servers refuse a request if no log has its previous entry and no message brings
            // it.
            let Some(mut log) = self.find_log_ending_with(request.previous, cluster) else {
                continue;
            };

            for term in request.entry_terms {
                log = log.with_appended_entries(term, 1);
            }
            self.senders.push(PendingEntrySource {
                term: request.sender_term,
                log,
                receiver: Some(request.receiver),
            });
        }
    }

    /// Returns the log up to `entry`, if some known log has the entry or a snapshot covers it.
    fn find_log_ending_with(&self, entry: Entry, cluster: &ClusterView) -> Option<Log> {
        if let Some(log) = self.all_logs().find(|log| log.has(entry)) {
            return Some(log.prefix_up_to(entry.index));
        }
        if entry.index < last_compacted_entry(cluster).index {
            return Some(Log::default().with_appended_entries(COMPACTED_TERM, entry.index));
        }
        None
    }

    /// Returns the logs in memory, on the disks, and of the senders.
    pub(super) fn all_logs(&self) -> impl Iterator<Item = &Log> {
        let memory_logs = self.state.servers.iter().map(|server| &server.log);
        let disk_logs = self.disks.iter().map(|disk| &disk.log);
        let sender_logs = self.senders.iter().map(|sender| &sender.log);
        memory_logs.chain(disk_logs).chain(sender_logs)
    }

    /// Returns the positions of the voters whose log is not synced, and the state after their power
    /// fails.
    pub(super) fn after_power_failure(&self) -> (Vec<usize>, State) {
        let mut unsynced_servers = Vec::new();
        let mut state = self.state.clone();
        for (position, (server, disk)) in state.servers.iter_mut().zip(&self.disks).enumerate() {
            if server.log != disk.log {
                server.log = disk.log.clone();
                server.leads = false;
                unsynced_servers.push(position);
            }
        }
        (unsynced_servers, state)
    }
}

/// True if a learner can be promoted automatically, or a membership change is being forwarded.
fn can_voters_change(cluster: &ClusterView) -> bool {
    let has_learners = |node: &NodeView| !node.log.configuration().learners.is_empty();
    let can_promote_learner = cluster.settings.auto_promote && cluster.nodes.iter().any(has_learners);

    let is_membership_change = |message: &MessageView| match &message.envelope.message {
        Message::Forward(forward) => matches!(forward.request, ClientRequest::Reconfigure(_)),
        _ => false,
    };
    can_promote_learner || cluster.messages.iter().any(is_membership_change)
}

/// True if `candidate` has, or can still get, the vote of a server that has since moved to a later
/// term. Returns false for a node that is not a candidate.
fn may_have_outdated_vote(candidate: &NodeView, cluster: &ClusterView) -> bool {
    let RoleView::Candidate { granted, .. } = &candidate.role else {
        return false;
    };

    let has_response_in_flight = |voter: &NodeView| {
        let mut envelopes = cluster.messages.iter().map(|message| &message.envelope);
        envelopes.any(|envelope| {
            envelope.from == voter.id && envelope.to == candidate.id && envelope.term == candidate.term
        })
    };

    // A response can also be waiting for a pending write.
    let mut later_voters = cluster.nodes.iter().filter(|voter| voter.term > candidate.term);
    later_voters
        .any(|voter| granted.contains(&voter.id) || has_response_in_flight(voter) || !voter.writes.is_empty())
}

pub(super) fn log_position_to_entry(position: LogPosition) -> Entry {
    Entry {
        term: position.term.number(),
        index: position.index.number(),
    }
}

/// Returns the last entry of the latest snapshot on any server. It is committed, with all entries
/// before it. Its index is 0 if there is no snapshot.
pub(super) fn last_compacted_entry(cluster: &ClusterView) -> Entry {
    cluster
        .nodes
        .iter()
        .map(|node| log_position_to_entry(node.log.base()))
        .max()
        .unwrap_or_default()
}

/// True if `entry` is in `log`, or is the last entry of its snapshot.
pub(super) fn log_contains(log: &raft_consensus::Log, entry: Entry) -> bool {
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
    /// A snapshot covers its index, and the term at that index is no longer known.
    Forgotten,
}

/// Finds out whether `entry` is committed, even if a snapshot covers its index.
pub(super) fn commit_status(cluster: &ClusterView, entry: Entry) -> CommitStatus {
    // Terms never decrease in a log, so the committed entries on both sides bound the term of the
    // committed entry at this index.
    let committed_entries = find_committed_entries_around(cluster, entry.index);
    let terms_before = committed_entries
        .iter()
        .filter(|committed| committed.index <= entry.index)
        .map(|committed| committed.term);
    let terms_after = committed_entries
        .iter()
        .filter(|committed| committed.index >= entry.index)
        .map(|committed| committed.term);

    // No entry has a term below 1.
    let lowest_term = terms_before.max().unwrap_or(0).max(1);
    let Some(highest_term) = terms_after.min() else {
        return CommitStatus::Open;
    };

    if lowest_term == entry.term && highest_term == entry.term {
        CommitStatus::Committed
    } else if entry.index > last_compacted_entry(cluster).index {
        CommitStatus::Open
    } else if (lowest_term..=highest_term).contains(&entry.term) {
        CommitStatus::Forgotten
    } else {
        CommitStatus::Replaced
    }
}

/// Returns the last entry of each snapshot, and each server's last committed entry up to `index`.
fn find_committed_entries_around(cluster: &ClusterView, index: u64) -> Vec<Entry> {
    let snapshot_ends: Vec<Entry> = cluster
        .nodes
        .iter()
        .map(|node| log_position_to_entry(node.log.base()))
        .collect();

    let mut committed_entries = snapshot_ends.clone();
    for node in &cluster.nodes {
        // A log can be committed beyond its server's commit index.
        let mut committed_up_to = node.commit.number();
        for &snapshot_end in &snapshot_ends {
            if log_contains(&node.log, snapshot_end) {
                committed_up_to = committed_up_to.max(snapshot_end.index);
            }
        }
        if cluster.is_committed(node, LogIndex::new(index)) {
            committed_up_to = committed_up_to.max(index);
        }

        if let Some(position) = node.log.position_at(LogIndex::new(committed_up_to.min(index))) {
            committed_entries.push(log_position_to_entry(position));
        }
    }
    committed_entries
}

/// Returns a reason why the cluster is impossible that the terms in its logs don't reveal:
/// conflicting commands, or a wrong match index.
pub(super) fn find_log_contradiction(cluster: &ClusterView) -> Option<String> {
    find_conflicting_commands(cluster).or_else(|| find_wrong_match_index(cluster))
}

/// Says which two servers have different payloads in an entry with the same index and term.
fn find_conflicting_commands(cluster: &ClusterView) -> Option<String> {
    let mut first_copies = BTreeMap::new();
    for node in &cluster.nodes {
        for (index, entry) in node.log.iter() {
            let (first_holder, first_payload) = *first_copies
                .entry((index, entry.term))
                .or_insert((node.id, &entry.payload));
            if *first_payload != entry.payload {
                return Some(format!(
                    "{first_holder} and {} have different commands in entry {index} of term {}. That violates Log Matching (§5.3).",
                    node.id, entry.term
                ));
            }
        }
    }
    None
}

/// Says which leader has a match index for an entry that its follower lacks.
fn find_wrong_match_index(cluster: &ClusterView) -> Option<String> {
    if cluster.is_observed {
        return None;
    }

    for leader in &cluster.nodes {
        let RoleView::Leader { peers, .. } = &leader.role else {
            continue;
        };
        for (follower_id, progress) in peers {
            // A follower in a later term may have lost the entry to a later leader.
            if let Some(follower) = cluster.node(*follower_id)
                && follower.term <= leader.term
                && lacks_leader_entry(follower, leader, progress.matched)
            {
                return Some(format!(
                    "{} has the match index {} for {follower_id}, which lacks that entry (§5.3).",
                    leader.id, progress.matched
                ));
            }
        }
    }
    None
}

/// True if the follower's log ends before `index`, or has another term there than the leader's.
fn lacks_leader_entry(follower: &NodeView, leader: &NodeView, index: LogIndex) -> bool {
    if index > follower.log.last_index() {
        return true;
    }

    match (follower.log.term_at(index), leader.log.term_at(index)) {
        (Some(follower_term), Some(leader_term)) => follower_term != leader_term,
        _ => false,
    }
}

/// Returns the commands in a log, except those that are not valid UTF-8.
fn collect_text_commands(log: &raft_consensus::Log) -> BTreeMap<Entry, String> {
    log.iter()
        .filter_map(|(index, entry)| {
            let bytes = entry.payload.command()?;
            let text = String::from_utf8(bytes.to_vec()).ok()?;
            Some((log_position_to_entry(LogPosition::new(index, entry.term)), text))
        })
        .collect()
}

/// Reduces a server's log to the terms of its entries.
///
/// Snapshots don't keep terms, so compacted entries get [`COMPACTED_TERM`], except for the last
/// one. That makes a prefix look older than it is, which never helps a proof.
fn to_search_log(log: &raft_consensus::Log, cluster: &ClusterView) -> Log {
    // Start after the latest snapshot if possible, so that equal logs get equal placeholders.
    let last_compacted = last_compacted_entry(cluster);
    let base = if log_contains(log, last_compacted) {
        last_compacted
    } else {
        log_position_to_entry(log.base())
    };

    let mut search_log = Log::default();
    if base.index > 0 {
        search_log = search_log
            .with_appended_entries(COMPACTED_TERM, base.index - 1)
            .with_appended_entries(base.term, 1);
    }
    for (_, entry) in log.iter().filter(|(index, _)| index.number() > base.index) {
        search_log = search_log.with_appended_entries(entry.term.number(), 1);
    }
    search_log
}

/// Returns the state of the cluster's voters.
///
/// # Errors
///
/// If a rule of Raft is switched off, or the voters are changing. The search covers neither.
pub(super) fn extract_voter_state(cluster: &ClusterView) -> Result<State, String> {
    if let Some(rule) = cluster.settings.rules.broken().next() {
        return Err(format!(
            "The search covers only correct Raft, but the rule {rule} is broken."
        ));
    }

    let voters: Vec<&NodeView> = cluster
        .nodes
        .iter()
        .filter(|node| cluster.place(node.id) == Place::Voter)
        .collect();
    let voter_ids = voters.iter().map(|node| node.id).collect();

    // From the last committed configuration on, all must have exactly these voters.
    let has_stable_voters = |node: &&NodeView| {
        let configurations = node.log.configurations();
        let last_committed = configurations
            .iter()
            .rposition(|(index, _)| cluster.is_committed(node, *index))
            .unwrap_or(0);
        configurations[last_committed..]
            .iter()
            .all(|(_, configuration)| configuration.voters == voter_ids && configuration.outgoing.is_none())
    };
    if voters.is_empty() || !voters.iter().all(has_stable_voters) {
        return Err(
            "The search does not cover changes of the voters. Ask again when the change is complete."
                .to_owned(),
        );
    }

    Ok(State {
        servers: voters.iter().map(|node| node_to_server(node, cluster)).collect(),
        is_figure_2: cluster.settings.rules.is_plain_figure_2(),
        ..State::default()
    })
}

fn node_to_server(node: &NodeView, cluster: &ClusterView) -> Server {
    Server {
        term: node.term.number(),
        commit: node.commit.number(),
        vote: node.vote,
        leads: matches!(node.role, RoleView::Leader { .. }),
        campaigns: matches!(node.role, RoleView::Candidate { .. }),
        is_down: node.condition == Condition::Down,
        commands: Arc::new(collect_text_commands(&node.log)),
        ..Server::new(node.id, to_search_log(&node.log, cluster))
    }
}

/// True if no server has a snapshot, and all servers have been voters from the start.
pub(super) fn has_no_snapshot_or_membership_change(cluster: &ClusterView) -> bool {
    cluster.nodes.iter().all(|node| {
        let has_snapshot = node.log.base().index.number() > 0;
        match node.log.configurations() {
            [(_, initial)] => !has_snapshot && initial.voters.len() == cluster.nodes.len(),
            _ => false,
        }
    })
}
