//! The trace format of etcd/raft, which its TLA+ trace validation reads.
//!
//! A trace contains several lines for one step: the received message, the changes, the messages
//! sent. They become one event here. The trace contains the length of each log, but no entries.
//! Their terms follow from the messages, and their commands are unknown.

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

#[derive(Deserialize)]
#[serde(rename = "Line")]
struct EtcdTraceLine {
    ts: Option<f64>,
    event: Option<TracingEvent>,
}

/// A line of the trace. The names are those of etcd/raft.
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

/// Collects the lines of a trace.
#[derive(Default)]
pub(super) struct EtcdTraceReader {
    steps: Vec<EtcdTraceStep>,
    nodes: BTreeMap<u64, EtcdNode>,
}

/// A step of a server.
struct EtcdTraceStep {
    line: usize,
    ts: Option<f64>,
    node: u64,
    voters: Vec<u64>,
    outgoing: Vec<u64>,
    kind: LoggedEventKind,
    sent: Vec<LoggedMessage>,
    role: RoleName,
    state: HardState,
    /// The end of the log that the step has changed, and its place.
    log: (usize, Vec<Entry>),
}

#[derive(Default)]
struct EtcdNode {
    log: Vec<Entry>,
    /// Position of its latest step.
    step: Option<usize>,
    /// The entries in the latest message from a leader, and the index before them.
    received: Option<(u64, Vec<Entry>)>,
}

impl EtcdTraceReader {
    /// Reads a line. Returns false if it has no event.
    pub(super) fn read(&mut self, number: usize, line: &str) -> Result<bool, String> {
        let EtcdTraceLine { ts, event } = serde_json::from_str(line).map_err(|error| error.to_string())?;
        event.map_or(Ok(false), |event| {
            self.add(number, &TracingEvent { ts, ..event }).map(|()| true)
        })
    }

    pub(super) fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Adds an event to the step that it belongs to.
    fn add(&mut self, line: usize, event: &TracingEvent) -> Result<(), String> {
        let node = number(&event.nid)?;
        let role = match &*event.role {
            "StateFollower" => RoleName::Follower,
            "StateCandidate" | "StatePreCandidate" => RoleName::Candidate,
            "StateLeader" => RoleName::Leader,
            other => return Err(format!("there is no role `{other}`")),
        };
        let state = HardState {
            term: event.state.term,
            vote: number(&event.state.vote)?,
            commit: event.state.commit,
        };
        let mut message = match &event.msg {
            Some(message) if message.from != message.to => self.message(message)?,
            _ => None,
        };
        let is_received = event.name.starts_with("Receive");
        let changed = self.fit_log(node, event, role);
        if is_received
            && let Some(LoggedMessage {
                rpc: Rpc::AppendEntries {
                    previous, entries, ..
                },
                ..
            }) = &message
        {
            let received = (previous.index.number(), entries.as_slice().to_vec());
            let is_heartbeat = previous.index == LogIndex::GENESIS && received.1.is_empty();
            self.node(node).received = Some(received).filter(|_| !is_heartbeat);
        }
        let kind = match &*event.name {
            "InitState" => Some(LoggedEventKind::Start),
            "BecomeCandidate" => Some(LoggedEventKind::ElectionTimeout),
            _ if is_received => Some(
                message
                    .take()
                    .map_or(LoggedEventKind::Unknown, LoggedEventKind::Receive),
            ),
            "Replicate" if !self.has_just_won(node) => Some(LoggedEventKind::Propose("?".to_owned())),
            _ => None,
        };
        let numbers = |half: usize| -> Result<Vec<u64>, String> {
            let servers = event.conf.get(half).into_iter().flatten();
            servers.map(|server| number(server)).collect()
        };
        let (voters, outgoing) = (numbers(0)?, numbers(1)?);
        let is_late = |step: &EtcdTraceStep| match (step.ts, event.ts) {
            (Some(begun), Some(now)) => now - begun > STEP_MAX,
            _ => false,
        };
        let open = self.nodes.get(&node).and_then(|node| node.step);
        let has_other_voters = |step: &EtcdTraceStep| (&step.voters, &step.outgoing) != (&voters, &outgoing);
        let open = open.filter(|place| {
            let step = &self.steps[*place];
            kind.is_none() && !is_late(step) && !has_other_voters(step)
        });
        let place = open.unwrap_or(self.steps.len());
        if open.is_none() {
            self.node(node).step = Some(place);
            self.steps.push(EtcdTraceStep {
                line,
                ts: event.ts,
                node,
                voters,
                outgoing,
                kind: kind.unwrap_or(LoggedEventKind::Unknown),
                sent: Vec::new(),
                role,
                state,
                log: (changed, Vec::new()),
            });
        }
        let step = &mut self.steps[place];
        (step.role, step.state) = (role, state);
        let from = step.log.0.min(changed);
        let end = self.nodes.get(&node).and_then(|node| node.log.get(from..));
        step.log = (from, end.unwrap_or_default().to_vec());
        step.sent.extend(message.filter(|_| !is_received));
        Ok(())
    }

    /// Returns the event of each step, with its line.
    pub(super) fn finish(self) -> impl Iterator<Item = (usize, LoggedEvent)> {
        self.steps.into_iter().map(|step| {
            let HardState { term, vote, commit } = step.state;
            let event = LoggedEvent {
                details: None,
                group: None,
                source: None,
                seconds: step.ts,
                has_own_unit: true,
                server: step.node,
                voters: step.voters,
                outgoing: step.outgoing,
                kind: step.kind,
                sent: step.sent,
                state: PartialServerState {
                    role: Some(step.role),
                    term: Some(term),
                    vote: Some(Some(vote).filter(|vote| *vote > 0)),
                    log: Some(LoggedEntrySuffix {
                        from: Some(LogIndex::new(step.log.0 as u64 + 1)),
                        entries: step.log.1,
                    }),
                    commit: Some(commit),
                    ..PartialServerState::default()
                },
            };
            (step.line, event)
        })
    }

    fn node(&mut self, id: u64) -> &mut EtcdNode {
        self.nodes.entry(id).or_default()
    }

    /// True if the latest step of a server made it the leader. It then adds a no-op entry.
    fn has_just_won(&self, id: u64) -> bool {
        let node = self.nodes.get(&id);
        let step = node.and_then(|node| Some(&self.steps[node.step?]));
        step.is_some_and(|step| {
            let is_vote = |message: &LoggedMessage| matches!(message.rpc, Rpc::RequestVoteResponse { .. });
            let has_counted = matches!(&step.kind, LoggedEventKind::Receive(message) if is_vote(message));
            has_counted && step.role == RoleName::Leader
        })
    }

    /// Changes a server's log to the length in the trace. Returns the number of entries that have not
    /// changed.
    fn fit_log(&mut self, id: u64, event: &TracingEvent, role: RoleName) -> usize {
        let is_winner = self.has_just_won(id);
        let node = self.node(id);
        let last = usize::try_from(event.log).unwrap_or(usize::MAX);
        let mut same = node.log.len();
        let is_answer =
            event.name == "SendAppendEntriesResponse" && event.msg.as_ref().is_some_and(|msg| !msg.reject);
        if role != RoleName::Leader
            && (is_answer || last != node.log.len())
            && !event.name.starts_with("Receive")
            && let Some((previous, entries)) = node.received.take()
        {
            let previous = usize::try_from(previous).unwrap_or(usize::MAX);
            let is_new = |(place, entry): (usize, &Entry)| node.log.get(place) != Some(entry);
            let changed = (previous..).zip(&entries).position(is_new);
            if let Some(changed) = changed.filter(|_| previous <= node.log.len()) {
                same = previous + changed;
                node.log.truncate(same);
                node.log.extend_from_slice(&entries[changed..]);
            }
        }
        node.log.truncate(last);
        same = same.min(node.log.len());
        let term = Term::new(event.state.term);
        while node.log.len() < last.min(1 << 24) {
            let payload = if is_winner {
                Payload::Noop
            } else {
                Payload::Command("?".into())
            };
            node.log.push(Entry { term, payload });
        }
        same
    }

    /// Converts a message. Returns `None` if the protocol does not have it.
    fn message(&self, message: &TracingMessage) -> Result<Option<LoggedMessage>, String> {
        let (from, to) = (number(&message.from)?, number(&message.to)?);
        let term = Term::new(message.term);
        let previous = LogPosition::new(LogIndex::new(message.index), Term::new(message.log_term));
        let rpc = match &*message.kind {
            // The trace describes a snapshot as all entries that it covers.
            "MsgApp" | "MsgHeartbeat" | "MsgSnap" => {
                let log = self.nodes.get(&from).map(|node| &*node.log).unwrap_or_default();
                let entries = log
                    .iter()
                    .skip(usize::try_from(message.index).unwrap_or(usize::MAX));
                let count = usize::try_from(message.entries).unwrap_or(usize::MAX);
                let entries: Vec<Entry> = entries.take(count).cloned().collect();
                Rpc::AppendEntries {
                    term,
                    leader: NodeId::new(from),
                    previous,
                    entries: types::Entries::new(previous.index.next(), entries),
                    commit: LogIndex::new(message.commit),
                }
            }
            "MsgAppResp" | "MsgHeartbeatResp" => Rpc::AppendEntriesResponse {
                term,
                success: !message.reject,
                conflict: message.reject.then(|| LogIndex::new(message.reject_hint).next()),
            },
            "MsgVote" => Rpc::RequestVote {
                term,
                candidate: NodeId::new(from),
                last: previous,
            },
            "MsgVoteResp" => Rpc::RequestVoteResponse {
                term,
                vote_granted: !message.reject,
            },
            _ => return Ok(None),
        };
        let key = format!(
            "{} {term} {previous} {} {} {}",
            message.kind, message.entries, message.commit, message.reject
        );
        Ok(Some(LoggedMessage {
            from,
            to,
            key: digest(&key),
            rpc,
        }))
    }
}

fn number(id: &str) -> Result<u64, String> {
    id.parse()
        .map_err(|_| format!("`{id}` is not the number of a server"))
}
