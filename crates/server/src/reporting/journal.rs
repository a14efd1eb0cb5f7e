//! The latest steps of a server, for observers such as a screen.
//!
//! A server keeps its journal only while an observer reads it, and only its last part. An observer
//! first gets the state of the server, and then the steps since its last read. If it reads too
//! rarely, it gets the state again.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use raft_consensus::durable::{Store, Write};
use raft_consensus::types::{
    Address, ClientRequest, Configuration, Entry, Incarnation, LogIndex, LogPosition, NodeId, Payload,
    SessionCommand, Term, WriteSequence,
};
use raft_consensus::{Event, Observer, Role, RoleName, State};
use serde::{Deserialize, Serialize};

use crate::node::Node;
use crate::observer::TracingObserver;

/// Maximum number of steps that wait for the next read.
const MAX_STEPS: usize = 2048;

/// Maximum number of log entries in these steps.
const MAX_ENTRIES: usize = 4096;

/// Maximum number of events in a step. A large batch can have more.
const MAX_EVENTS: usize = 1024;

/// Maximum number of log entries in a [`NodeState`].
const MAX_LOG_LEN: u64 = 256;

/// Commands are cut after this many bytes.
const MAX_COMMAND_LEN: usize = 128;

/// A server stops keeping its journal if no observer reads it for this long.
const IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// The part of a server's journal since the last read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournalPage {
    /// ID of the server.
    pub id: NodeId,
    /// Incarnation of the server: a number that increases with each start.
    pub incarnation: Incarnation,
    /// Time of this page by the clock of the server's computer, in nanoseconds since 1970.
    pub now: u64,
    /// Cursor for the next read: pass it to get the steps after this page.
    pub next: u64,
    /// The state of the server. `None` if `steps` contains everything since the last read.
    pub state: Option<Box<NodeState>>,
    /// The steps since the last read, oldest first.
    pub steps: Vec<Step>,
    /// Addresses of all servers that this server knows, including its own.
    pub addresses: Vec<(NodeId, Address)>,
}

/// The state of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeState {
    /// Role, term and progress.
    pub summary: Summary,
    /// The position before the first entry of `log`.
    pub base: LogPosition,
    /// The configuration at `base`.
    pub configuration: Arc<Configuration>,
    /// The last entries of the log. Long commands are cut.
    pub log: Vec<Entry>,
    /// Writes that are not durable yet, each with the last index that it makes durable.
    pub writes: Vec<(WriteSequence, LogIndex)>,
}

/// The role of a server, and its progress.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// Role.
    pub role: RoleName,
    /// The leader of this term, if the server knows it.
    pub leader: Option<NodeId>,
    /// Current term.
    pub term: Term,
    /// Vote in this term.
    pub vote: Option<NodeId>,
    /// Commit index.
    pub commit: LogIndex,
    /// Index of the last applied entry.
    pub applied: LogIndex,
    /// Index of the last durable entry.
    pub durable: LogIndex,
    /// Index of the last entry in the snapshot.
    pub snapshot: LogIndex,
    /// At a leader: match index and next index of each other server.
    pub peers: Vec<(NodeId, LogIndex, LogIndex)>,
}

/// One batch of inputs, and their effects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Time by the clock of the server's computer, in nanoseconds since 1970.
    pub at: u64,
    /// The state after the step.
    pub summary: Summary,
    /// The write that the step started.
    pub write: Option<JournalWrite>,
    /// The events, with their reasons.
    pub events: Vec<Event>,
}

/// A write to the log of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JournalWrite {
    /// Number of the write.
    pub sequence: WriteSequence,
    /// True if the write contains a new term or vote.
    pub has_ballot: bool,
    /// The last entry that a new snapshot covers, and the configuration there.
    pub snapshot: Option<(LogPosition, Arc<Configuration>)>,
    /// The last entry that was removed from the beginning of the log, and the configuration there.
    pub compact: Option<(LogPosition, Arc<Configuration>)>,
    /// The first entry that was removed from the end of the log.
    pub truncate: Option<LogIndex>,
    /// Index of the first new entry.
    pub first: LogIndex,
    /// The new entries. Long commands are cut.
    pub append: Vec<Entry>,
}

/// The journal of a running server. It also passes the events of the algorithm to the log.
pub(crate) struct ServerJournal {
    log: TracingObserver,
    /// `None` while no observer reads the journal.
    last_read: Option<Instant>,
    /// Events since the last step.
    events: Vec<Event>,
    steps: VecDeque<Step>,
    /// Number of the step after the last one.
    next: u64,
    /// Number of log entries in `steps`.
    entry_count: usize,
    /// Summary after the last step, to notice steps that change nothing.
    last_summary: Option<Summary>,
}

impl Observer for ServerJournal {
    const ENABLED: bool = true;

    fn is_enabled(&self) -> bool {
        self.last_read.is_some() || (TracingObserver::ENABLED && self.log.is_enabled())
    }

    fn observe(&mut self, event: Event) {
        if self.last_read.is_some() && self.events.len() < MAX_EVENTS {
            self.events.push(match event.clone() {
                Event::PassedOn { id, leader, request } => {
                    let request = shorten_request(request);
                    Event::PassedOn { id, leader, request }
                }
                event => event,
            });
        }
        if TracingObserver::ENABLED && self.log.is_enabled() {
            self.log.observe(event);
        }
    }
}

impl ServerJournal {
    pub(crate) fn new(log: TracingObserver) -> Self {
        Self {
            log,
            last_read: None,
            events: Vec::new(),
            steps: VecDeque::new(),
            // Start at a random number, so that a cursor from an earlier incarnation does not seem valid.
            next: fastrand::u64(1..1 << 48),
            entry_count: 0,
            last_summary: None,
        }
    }

    /// Adds a step, unless nothing has changed. Must be called before its messages are sent, so
    /// that the times show what caused what.
    pub(crate) fn add_step(&mut self, state: &State, write: Option<&Write>) {
        let Some(last_read) = self.last_read else {
            return;
        };
        if last_read.elapsed() > IDLE_TIMEOUT {
            // No observer reads the journal any more, so stop recording.
            self.last_read = None;
            self.clear();
            return;
        }

        let summary = Summary::from_state(state);
        let events = std::mem::take(&mut self.events);
        let is_unchanged =
            write.is_none() && events.is_empty() && self.last_summary.as_ref() == Some(&summary);
        if is_unchanged {
            return;
        }
        self.last_summary = Some(summary.clone());

        if events.len() >= MAX_EVENTS {
            // A step without all its events is useless. Skipping its number invalidates all cursors, so
            // observers get the state again.
            self.clear();
            self.next += 1;
            return;
        }

        let write = write.map(|write| JournalWrite::from_write(write, state));
        self.entry_count += count_entries(write.as_ref());
        self.steps.push_back(Step {
            at: unix_time(),
            summary,
            write,
            events,
        });
        self.next += 1;
        self.drop_steps_over_limits();
    }

    /// Drops the oldest steps until the others are within [`MAX_STEPS`] and [`MAX_ENTRIES`].
    fn drop_steps_over_limits(&mut self) {
        while self.steps.len() > MAX_STEPS || self.entry_count > MAX_ENTRIES {
            let Some(dropped) = self.steps.pop_front() else {
                break;
            };
            self.entry_count -= count_entries(dropped.write.as_ref());
        }
    }

    fn clear(&mut self) {
        self.events.clear();
        self.steps.clear();
        self.entry_count = 0;
    }

    /// Returns the steps since the page that ended with `after`, or the current state if they are
    /// not known any more.
    pub(crate) fn read_page_and_keep_recording<M, S: Store>(
        &mut self,
        after: u64,
        node: &Node<M, S>,
    ) -> JournalPage
    where
        M: crate::machine::StateMachine,
    {
        let was_recording = self.last_read.replace(Instant::now()).is_some();
        let oldest = self.next - self.steps.len() as u64;
        let has_all_steps = was_recording && (oldest..=self.next).contains(&after);
        let state = node.state();

        let steps = if has_all_steps {
            // The steps stay here, because several observers can read them.
            let already_read = usize::try_from(after - oldest).unwrap_or(usize::MAX);
            self.steps.iter().skip(already_read).cloned().collect()
        } else {
            // The observer gets the state instead.
            Vec::new()
        };

        let id = node.settings().raft.id;
        let routes = node.routes();
        let own_address = (id, routes.own().address.clone());
        let peer_addresses = routes
            .known()
            .iter()
            .map(|(&peer, known)| (peer, known.route.address.clone()));
        JournalPage {
            id,
            incarnation: node.settings().raft.incarnation,
            now: unix_time(),
            next: self.next,
            state: (!has_all_steps).then(|| Box::new(NodeState::from_state(state))),
            steps,
            addresses: std::iter::once(own_address).chain(peer_addresses).collect(),
        }
    }
}

impl Summary {
    fn from_state(state: &State) -> Self {
        let snapshot = state.persistent.snapshot.as_ref();
        let peers = match &state.role {
            Role::Leader(leader) => leader
                .peers
                .iter()
                .map(|(&id, progress)| (id, progress.matched, progress.next))
                .collect(),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Vec::new(),
        };
        Self {
            role: state.role.name(),
            leader: state.role.leader(),
            term: state.persistent.metadata.term,
            vote: state.persistent.metadata.vote,
            commit: state.volatile.commit,
            applied: state.volatile.applied,
            durable: state.volatile.durability.through,
            snapshot: snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index),
            peers,
        }
    }
}

impl NodeState {
    fn from_state(state: &State) -> Self {
        let log = &state.persistent.log;

        // Take only the last entries, and only those that are in memory.
        let base_index = log.last_index().number().saturating_sub(MAX_LOG_LEN);
        let base_index = LogIndex::new(base_index).max(log.last_evicted());
        let base = log.position_at(base_index).unwrap_or(log.base());
        let indices = (base.index.number() + 1..=log.last_index().number()).map(LogIndex::new);
        Self {
            summary: Summary::from_state(state),
            base,
            configuration: Arc::clone(log.configuration_at(base.index)),
            log: indices
                .filter_map(|index| log.entry(index))
                .map(shorten_entry)
                .collect(),
            writes: state.volatile.durability.under_way.iter().copied().collect(),
        }
    }
}

impl JournalWrite {
    fn from_write(write: &Write, state: &State) -> Self {
        let log = &state.persistent.log;
        let configuration = |position: LogPosition| Arc::clone(log.configuration_at(position.index));
        Self {
            sequence: write.sequence,
            has_ballot: write.metadata.is_some(),
            snapshot: write.snapshot.as_ref().map(|snapshot| {
                let configuration = Arc::clone(&snapshot.configuration);
                (snapshot.last, configuration)
            }),
            compact: write.compact.map(|position| (position, configuration(position))),
            truncate: write.truncate,
            first: write.append.first_index(),
            append: write
                .append
                .iter()
                .map(|(_, entry)| shorten_entry(entry))
                .collect(),
        }
    }
}

fn count_entries(write: Option<&JournalWrite>) -> usize {
    write.map_or(0, |write| write.append.len())
}

/// Returns the beginning of a command. It is a copy, because a slice would keep a whole message in memory.
fn shorten_command(command: &Bytes) -> Bytes {
    Bytes::copy_from_slice(&command[..command.len().min(MAX_COMMAND_LEN)])
}

fn shorten_session_command(command: &SessionCommand) -> SessionCommand {
    SessionCommand {
        command: shorten_command(&command.command),
        ..command.clone()
    }
}

fn shorten_request(request: ClientRequest) -> ClientRequest {
    match request {
        ClientRequest::Propose(command) => ClientRequest::Propose(shorten_command(&command)),
        ClientRequest::ProposeIn(command) => ClientRequest::ProposeIn(shorten_session_command(&command)),
        request => request,
    }
}

/// Returns the entry with at most [`MAX_COMMAND_LEN`] bytes of its command.
fn shorten_entry(entry: &Entry) -> Entry {
    let payload = match &entry.payload {
        Payload::Command(command) => Payload::Command(shorten_command(command)),
        Payload::SessionCommand(command) => Payload::SessionCommand(shorten_session_command(command)),
        other => other.clone(),
    };
    let term = entry.term;
    Entry { term, payload }
}

/// Returns the nanoseconds since 1970, by the clock of this computer. Servers on one computer can
/// compare them.
#[expect(
    clippy::disallowed_methods,
    reason = "observers compare the times of several processes"
)]
pub fn unix_time() -> u64 {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH);
    since_epoch.map_or(0, |since_epoch| {
        u64::try_from(since_epoch.as_nanos()).unwrap_or(u64::MAX)
    })
}
