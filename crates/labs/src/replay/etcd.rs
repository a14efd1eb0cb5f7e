//! The trace format of etcd/raft, which its TLA+ trace validation reads.
//!
//! A trace has several lines for one step: the received message, the state changes, and the sent
//! messages. This module merges them into one event.
//!
//! The trace contains the length of each log, but no entries. The terms of the entries are inferred
//! from the messages, and their commands are unknown.

use std::collections::BTreeMap;

use raft_consensus::types::{Entry, LogIndex, LogPosition, NodeId, Payload, Term};
use raft_consensus::{RoleName, types};
use raft_play_files::digest::digest;
use raft_simulator::playground::Rpc;
use serde::Deserialize;

use super::builder::{LoggedEntrySuffix, LoggedEvent, LoggedEventKind, LoggedMessage, PartialServerState};

/// Lines of one server belong to the same step if they follow each other within this time, in
/// seconds.
const STEP_MAX: f64 = 0.005;
/// Maximum length to which a server's log is padded with placeholder entries.
const PADDED_LOG_LENGTH_MAX: usize = 1 << 24;

#[derive(Deserialize)]
#[serde(rename = "Line")]
struct EtcdTraceLine {
    ts: Option<f64>,
    event: Option<TracingEvent>,
}

/// A line of the trace. The field names come from etcd/raft.
#[derive(Deserialize)]
struct TracingEvent {
    /// Time in seconds.
    #[serde(skip)]
    ts: Option<f64>,
    name: String,
    nid: String,
    state: TracingState,
    role: String,
    /// Last log index.
    log: u64,
    /// The voters, and the outgoing voters of a joint configuration.
    #[serde(default)]
    conf: Vec<Vec<String>>,
    msg: Option<TracingMessage>,
}

#[derive(Clone, Copy)]
struct HardState {
    term: u64,
    vote: u64,
    commit: u64,
}

#[derive(Deserialize)]
struct TracingState {
    term: u64,
    vote: String,
    commit: u64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TracingMessage {
    #[serde(rename = "type")]
    kind: String,
    term: u64,
    from: String,
    to: String,
    entries: u64,
    log_term: u64,
    index: u64,
    commit: u64,
    reject: bool,
    reject_hint: u64,
}

/// Groups the lines of a trace into steps.
#[derive(Default)]
pub(super) struct EtcdTraceReader {
    steps: Vec<EtcdTraceStep>,
    nodes: BTreeMap<u64, EtcdNode>,
}

/// A step of a server.
struct EtcdTraceStep {
    /// The number of the step's first line.
    line: usize,
    /// The time of the step's first line.
    seconds: Option<f64>,
    node_id: u64,
    voters: Vec<u64>,
    outgoing_voters: Vec<u64>,
    kind: LoggedEventKind,
    sent: Vec<LoggedMessage>,
    role: RoleName,
    state: HardState,
    /// Number of entries at the start of the log that the step has not changed.
    unchanged_entry_count: usize,
    /// The rest of the log after the step.
    changed_entries: Vec<Entry>,
}

#[derive(Default)]
struct EtcdNode {
    log: Vec<Entry>,
    /// Index of this server's latest step in `EtcdTraceReader::steps`.
    latest_step: Option<usize>,
    /// The entries in the latest message from a leader, until they are appended.
    received_entries: Option<ReceivedEntries>,
}

struct ReceivedEntries {
    /// The log index before the first entry.
    previous_index: u64,
    entries: Vec<Entry>,
}

impl EtcdTraceReader {
    /// Parses a JSON line of the form `{"ts": 1.5, "event": {"name": "InitState", "nid": "1", …}}`,
    /// and records its event. Returns false if the line has no event.
    pub(super) fn record_event_from_trace_line(
        &mut self,
        line_number: usize,
        line: &str,
    ) -> Result<bool, String> {
        let EtcdTraceLine { ts, event } = serde_json::from_str(line).map_err(|error| error.to_string())?;
        let Some(event) = event else {
            return Ok(false);
        };

        self.add_event(line_number, &TracingEvent { ts, ..event })?;
        Ok(true)
    }

    pub(super) fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Adds an event to its server's latest step, or starts a new step with it.
    fn add_event(&mut self, line_number: usize, event: &TracingEvent) -> Result<(), String> {
        let node_id = parse_server_id(&event.nid)?;
        let role = parse_role(&event.role)?;
        let state = HardState {
            term: event.state.term,
            vote: parse_server_id(&event.state.vote)?,
            commit: event.state.commit,
        };
        let mut message = match &event.msg {
            Some(message) if message.from != message.to => self.convert_message(message)?,
            _ => None,
        };

        let unchanged_entry_count = self.reconstruct_log(node_id, event, role);
        if event.is_receipt()
            && let Some(message) = &message
        {
            self.node_mut(node_id).remember_received_entries(&message.rpc);
        }

        // These events always start a step. A receipt consumes the message, so any message that is
        // left afterwards was sent.
        let trigger = match &*event.name {
            "InitState" => Some(LoggedEventKind::Start),
            "BecomeCandidate" => Some(LoggedEventKind::ElectionTimeout),
            "Replicate" if !self.has_just_won_election(node_id) => {
                Some(LoggedEventKind::Propose("?".to_owned()))
            }
            _ if event.is_receipt() => Some(
                message
                    .take()
                    .map_or(LoggedEventKind::Unknown, LoggedEventKind::Receive),
            ),
            _ => None,
        };
        let voters = parse_server_ids(event.conf.first())?;
        let outgoing_voters = parse_server_ids(event.conf.get(1))?;

        // Continue the latest step if possible, and otherwise start a new one.
        let latest_step = self.nodes.get(&node_id).and_then(|node| node.latest_step);
        let step_index = if let Some(index) = latest_step
            && trigger.is_none()
            && self.steps[index].can_include_event(event.ts, &voters, &outgoing_voters)
        {
            index
        } else {
            self.start_step(EtcdTraceStep {
                line: line_number,
                seconds: event.ts,
                node_id,
                voters,
                outgoing_voters,
                kind: trigger.unwrap_or(LoggedEventKind::Unknown),
                sent: Vec::new(),
                role,
                state,
                unchanged_entry_count,
                changed_entries: Vec::new(),
            })
        };

        // A step reports the state after its last event.
        let step = &mut self.steps[step_index];
        step.role = role;
        step.state = state;
        step.unchanged_entry_count = step.unchanged_entry_count.min(unchanged_entry_count);
        let log = &self.nodes[&node_id].log;
        step.changed_entries = log.get(step.unchanged_entry_count..).unwrap_or_default().to_vec();
        if let Some(message) = message {
            step.sent.push(message);
        }
        Ok(())
    }

    /// Appends a step as the latest one of its server, and returns its index.
    fn start_step(&mut self, step: EtcdTraceStep) -> usize {
        let index = self.steps.len();
        self.node_mut(step.node_id).latest_step = Some(index);
        self.steps.push(step);
        index
    }

    /// Returns one event for each step, with the number of the step's first line.
    pub(super) fn into_events(self) -> impl Iterator<Item = (usize, LoggedEvent)> {
        self.steps.into_iter().map(|step| (step.line, step.into_event()))
    }

    /// Returns the state of a server, and creates it if the server is new.
    fn node_mut(&mut self, node_id: u64) -> &mut EtcdNode {
        self.nodes.entry(node_id).or_default()
    }

    /// True if the latest step of a server made it the leader. It then appends a no-op entry.
    fn has_just_won_election(&self, node_id: u64) -> bool {
        let Some(step_index) = self.nodes.get(&node_id).and_then(|node| node.latest_step) else {
            return false;
        };
        let step = &self.steps[step_index];
        let LoggedEventKind::Receive(message) = &step.kind else {
            return false;
        };
        matches!(message.rpc, Rpc::RequestVoteResponse { .. }) && step.role == RoleName::Leader
    }

    /// Updates a server's log, so that it has the length that `event` reports. Returns the number
    /// of entries at the start of the log that are unchanged.
    fn reconstruct_log(&mut self, node_id: u64, event: &TracingEvent, role: RoleName) -> usize {
        let has_just_won = self.has_just_won_election(node_id);
        let node = self.node_mut(node_id);
        let reported_length = usize::try_from(event.log).unwrap_or(usize::MAX);

        // The trace has no event for appending. A follower has appended the received entries if it
        // later acknowledges them, or if the length of its log changes.
        let is_acknowledgement =
            event.name == "SendAppendEntriesResponse" && event.msg.as_ref().is_some_and(|msg| !msg.reject);
        let has_length_changed = reported_length != node.log.len();
        let has_appended =
            role != RoleName::Leader && !event.is_receipt() && (is_acknowledgement || has_length_changed);
        let unchanged_count = if has_appended {
            node.append_received_entries()
        } else {
            node.log.len()
        };

        node.log.truncate(reported_length);
        let unchanged_count = unchanged_count.min(node.log.len());

        // Any entries that are still missing are assumed to be from the current term.
        let term = Term::new(event.state.term);
        while node.log.len() < reported_length.min(PADDED_LOG_LENGTH_MAX) {
            let payload = if has_just_won {
                Payload::Noop
            } else {
                Payload::Command("?".into())
            };
            node.log.push(Entry { term, payload });
        }
        unchanged_count
    }

    /// Converts an etcd message. Returns `None` if raft-play's protocol has no equivalent.
    fn convert_message(&self, message: &TracingMessage) -> Result<Option<LoggedMessage>, String> {
        let from = parse_server_id(&message.from)?;
        let to = parse_server_id(&message.to)?;
        let term = Term::new(message.term);
        let position = LogPosition::new(LogIndex::new(message.index), Term::new(message.log_term));

        let rpc = match &*message.kind {
            // The trace describes a snapshot as all entries that it covers.
            "MsgApp" | "MsgHeartbeat" | "MsgSnap" => Rpc::AppendEntries {
                term,
                leader: NodeId::new(from),
                previous: position,
                entries: types::Entries::new(position.index.next(), self.copy_sent_entries(from, message)),
                commit: LogIndex::new(message.commit),
            },
            "MsgAppResp" | "MsgHeartbeatResp" => Rpc::AppendEntriesResponse {
                term,
                success: !message.reject,
                conflict: message.reject.then(|| LogIndex::new(message.reject_hint).next()),
            },
            "MsgVote" => Rpc::RequestVote {
                term,
                candidate: NodeId::new(from),
                last: position,
            },
            "MsgVoteResp" => Rpc::RequestVoteResponse {
                term,
                vote_granted: !message.reject,
            },
            _ => return Ok(None),
        };

        let content = format!(
            "{} {term} {position} {} {} {}",
            message.kind, message.entries, message.commit, message.reject
        );
        Ok(Some(LoggedMessage {
            from,
            to,
            content_hash: digest(&content),
            rpc,
        }))
    }

    /// Copies the entries of a message from the sender's log. The trace has only their number.
    fn copy_sent_entries(&self, sender_id: u64, message: &TracingMessage) -> Vec<Entry> {
        let Some(sender) = self.nodes.get(&sender_id) else {
            return Vec::new();
        };
        let start = usize::try_from(message.index).unwrap_or(usize::MAX);
        let count = usize::try_from(message.entries).unwrap_or(usize::MAX);
        sender.log.iter().skip(start).take(count).cloned().collect()
    }
}

impl TracingEvent {
    /// True if the server has received a message in this event.
    fn is_receipt(&self) -> bool {
        self.name.starts_with("Receive")
    }
}

impl EtcdTraceStep {
    /// True if an event follows soon enough after the start of this step, and has the same voters.
    fn can_include_event(&self, event_seconds: Option<f64>, voters: &[u64], outgoing_voters: &[u64]) -> bool {
        let is_too_late = match (self.seconds, event_seconds) {
            (Some(start), Some(now)) => now - start > STEP_MAX,
            _ => false,
        };
        !is_too_late && self.voters == voters && self.outgoing_voters == outgoing_voters
    }

    fn into_event(self) -> LoggedEvent {
        // etcd writes 0 for no vote.
        let vote = match self.state.vote {
            0 => None,
            candidate => Some(candidate),
        };
        let state = PartialServerState {
            role: Some(self.role),
            term: Some(self.state.term),
            vote: Some(vote),
            log: Some(LoggedEntrySuffix {
                first_index: Some(LogIndex::new(self.unchanged_entry_count as u64 + 1)),
                entries: self.changed_entries,
            }),
            commit: Some(self.state.commit),
            ..PartialServerState::default()
        };

        LoggedEvent {
            description: None,
            group: None,
            provenance: None,
            time: self.seconds,
            is_time_in_seconds: true,
            server: self.node_id,
            voters: self.voters,
            outgoing_voters: self.outgoing_voters,
            kind: self.kind,
            sent: self.sent,
            state,
        }
    }
}

impl EtcdNode {
    /// Stores the entries of an AppendEntries request, until the trace shows that they were
    /// appended. A heartbeat discards the stored entries.
    fn remember_received_entries(&mut self, rpc: &Rpc) {
        let Rpc::AppendEntries {
            previous, entries, ..
        } = rpc
        else {
            return;
        };

        let is_heartbeat = previous.index == LogIndex::GENESIS && entries.as_slice().is_empty();
        self.received_entries = if is_heartbeat {
            None
        } else {
            Some(ReceivedEntries {
                previous_index: previous.index.number(),
                entries: entries.as_slice().to_vec(),
            })
        };
    }

    /// Moves the received entries into the log, replacing any that conflict. Returns the number of
    /// entries at the start of the log that are unchanged.
    fn append_received_entries(&mut self) -> usize {
        let Some(received) = self.received_entries.take() else {
            return self.log.len();
        };

        let start = usize::try_from(received.previous_index).unwrap_or(usize::MAX);
        let first_new_entry = (start..)
            .zip(&received.entries)
            .position(|(offset, entry)| self.log.get(offset) != Some(entry));
        let leaves_gap = start > self.log.len();

        match first_new_entry {
            Some(first_new) if !leaves_gap => {
                let unchanged_count = start + first_new;
                self.log.truncate(unchanged_count);
                self.log.extend_from_slice(&received.entries[first_new..]);
                unchanged_count
            }
            Some(_) | None => self.log.len(),
        }
    }
}

/// Parses etcd's name for a role, e.g. `StateLeader`.
fn parse_role(name: &str) -> Result<RoleName, String> {
    match name {
        "StateFollower" => Ok(RoleName::Follower),
        "StateCandidate" | "StatePreCandidate" => Ok(RoleName::Candidate),
        "StateLeader" => Ok(RoleName::Leader),
        _ => Err(format!("there is no role `{name}`")),
    }
}

/// Parses a list of servers, e.g. `["1", "2", "3"]`. A missing list counts as empty.
fn parse_server_ids(ids: Option<&Vec<String>>) -> Result<Vec<u64>, String> {
    match ids {
        Some(ids) => ids.iter().map(|id| parse_server_id(id)).collect(),
        None => Ok(Vec::new()),
    }
}

/// Parses a decimal server ID, e.g. `3`.
fn parse_server_id(id: &str) -> Result<u64, String> {
    id.parse()
        .map_err(|_| format!("`{id}` is not the number of a server"))
}
