//! The state of a real cluster at one moment, computed from what its servers have reported.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::types::{
    Configuration, Entries, Incarnation, LogIndex, NodeId, SnapshotData, VirtualTime,
};
use raft_consensus::{Event, Log, ReplicationState, RoleName, types};
use raft_play_files::recording::{CONNECTION_REFUSED, CallEnd, ClientCall, Observation, Observed};
use raft_server::machine::{Inspect, KeyValue, SessionTable};
use raft_server::node::Routes;
use raft_server::{JournalWrite, NodeState, Step, Summary};
use raft_simulator::check::{Ballot, Base, Checker, Fact, Found, Kept, Property};
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{
    Clock, ClusterView, Command, Condition, DiskView, Mark, Narrator, NodeView, PeerView, Record, RoleView,
    Settings, SnapshotView, StoryLine, TraceEvent, Unknown, Weight, Why,
};

use crate::cluster::backend::Banner;

/// Maximum number of log entries that are kept for each server.
const LOG_MAX: u64 = 2_000;

/// A line that repeats another one is left out for this long.
const REPETITION_WINDOW: Duration = Duration::from_secs(10);

/// Maximum number of recent lines that are remembered to detect repetitions.
const RECENT_STEPS_MAX: usize = 32;

/// Maximum number of client requests that are kept.
const CALLS_MAX: usize = 256;

/// The properties that can be checked if the order of events on different servers is uncertain.
const ORDER_INDEPENDENT_PROPERTIES: [Property; 8] = [
    Property::ElectionSafety,
    Property::LeaderAppendOnly,
    Property::LogMatching,
    Property::LeaderCompleteness,
    Property::StateMachineSafety,
    Property::VoteUnique,
    Property::TermMonotonic,
    Property::IndexOrder,
];

/// The state at one moment of a recording.
#[derive(Clone)]
pub struct ObservedView {
    pub(super) now: VirtualTime,
    /// Number of stored observations that are applied, and so the index of the next one.
    pub(super) applied_count: usize,
    /// Number of observations before the first stored one.
    pub(super) forgotten_count: u64,
    /// Number of applied observations whose time is exactly `now`.
    pub(super) applied_at_now: u32,
    pub(super) nodes: BTreeMap<NodeId, NodeView>,
    pub(super) incarnations: BTreeMap<NodeId, Incarnation>,
    pub(super) narrator: Narrator,
    /// Created with the first known state.
    pub(super) checker: Option<Checker>,
    /// True if the order of events on different servers is certain.
    pub(super) has_order: bool,
    /// Properties that were violated. Each stops time only once.
    pub(super) violated_properties: BTreeSet<Property>,
    pub(super) violation: Option<Banner>,
    pub(super) is_halted: bool,
    /// Number of story lines so far.
    pub(super) line_count: u64,
    /// The last lines about single steps, with their times.
    pub(super) recent_steps: VecDeque<(VirtualTime, String)>,
    /// The latest client requests, each with the server that received it.
    pub(super) calls: VecDeque<(NodeId, ClientCall)>,
    /// Number of client requests so far, including those that were dropped from `calls`.
    pub(super) call_count: u64,
    /// Keys that the user reads, until a server answers.
    pub(super) pending_reads: Vec<String>,
    /// False if a server was unreachable, so that the screen does not know everything.
    pub(super) is_complete: bool,
}

impl ObservedView {
    pub(super) fn new() -> Self {
        Self {
            now: VirtualTime::default(),
            applied_count: 0,
            forgotten_count: 0,
            applied_at_now: 0,
            nodes: BTreeMap::new(),
            incarnations: BTreeMap::new(),
            narrator: Narrator::new(KeyValue::describe),
            checker: None,
            has_order: true,
            violated_properties: BTreeSet::new(),
            violation: None,
            is_halted: false,
            line_count: 0,
            recent_steps: VecDeque::new(),
            calls: VecDeque::new(),
            call_count: 0,
            pending_reads: Vec::new(),
            is_complete: true,
        }
    }

    /// Returns the view of the cluster, without servers that were removed and are unreachable.
    pub(super) fn to_cluster_view(&self) -> ClusterView {
        let mut cluster = self.to_view_with_all_servers();
        if let Some(configuration) = cluster.configuration().cloned() {
            let is_shown = |node: &NodeView| node.unreachable.is_none() || configuration.is_member(node.id);
            cluster.nodes.retain(is_shown);
        }
        cluster
    }

    /// Returns the view of all known servers. Fields that only a simulation knows stay empty.
    fn to_view_with_all_servers(&self) -> ClusterView {
        ClusterView {
            now: self.now,
            seed: 0,
            settings: Settings::default(),
            nodes: self.nodes.values().cloned().collect(),
            messages: Vec::new(),
            cut: BTreeSet::new(),
            partition: Vec::new(),
            links: BTreeMap::new(),
            election_timeouts: BTreeMap::new(),
            replaced_disks: BTreeSet::new(),
            trace_hash: 0,
            broken: self
                .violated_properties
                .iter()
                .map(|property| property.title())
                .collect(),
            gossip: BTreeMap::new(),
            delivered: 0,
            committed: self
                .checker
                .as_ref()
                .map(|checker| checker.committed().clone())
                .unwrap_or_default(),
            is_observed: true,
        }
    }

    /// True if every member of the cluster has reported its state, or can't be reached.
    pub(super) fn knows_all_members(&self) -> bool {
        let cluster = self.to_view_with_all_servers();
        cluster.configuration().is_some_and(|configuration| {
            let members = configuration.members();
            members.iter().all(|id| self.nodes.contains_key(id))
        })
    }

    /// Moves time forward to `time`. Does nothing if it is not in the future.
    pub(super) fn advance_time_to(&mut self, time: VirtualTime) {
        if time > self.now {
            self.now = time;
            self.applied_at_now = 0;
        }
    }

    /// Applies the next observation, and returns the new lines of the story.
    pub(super) fn apply_observation(&mut self, observation: &Observation) -> Vec<NarratedLine> {
        self.advance_time_to(observation.at);
        self.applied_count += 1;
        self.applied_at_now += 1;

        // The narrator describes Raft events and commands. A status line is about the observation
        // itself, of which the narrator knows nothing.
        let mut lines = Vec::new();
        let mut status_line = None;
        match &observation.what {
            Observed::State(id, incarnation, state) => {
                status_line = self.replace_server_state(*id, *incarnation, state);
            }
            Observed::Gap(id) => self.remove_from_checker(*id),
            Observed::Step(id, step) => lines = self.apply_step(*id, step),
            Observed::Unreachable(id, reason) => status_line = self.mark_unreachable(*id, reason),
            Observed::Called(id, call) => {
                self.record_call(*id, call);
                status_line = self.complete_pending_read(*id, call);
            }
            Observed::Commanded(command) => {
                if let Some(line) = self.record_user_command(command) {
                    lines.push(line);
                }
            }
            Observed::Failed {
                command,
                outcome,
                reason,
            } => status_line = Some(self.narrate_failed_command(command, outcome, reason)),
            Observed::ClocksDiffer => {
                self.has_order = false;
                self.checker = self
                    .checker
                    .take()
                    .map(|checker| checker.watching(ORDER_INDEPENDENT_PROPERTIES));
            }
        }
        if let Some(line) = status_line {
            lines.push((line, self.narrator.standalone_line_facts()));
        }

        // The steps of all reads have the same words, but each is for another request.
        let is_step_of_read =
            |event: &Event| matches!(event, Event::ReadWaits { .. } | Event::RoundConfirmed { .. });
        if !matches!(&observation.what, Observed::Step(_, step) if step.events.iter().any(is_step_of_read)) {
            self.drop_repeated_steps(&mut lines);
        }
        self.line_count += lines.len() as u64;
        lines
    }

    /// Stores a client's request to a server. Only the last [`CALLS_MAX`] requests are kept.
    fn record_call(&mut self, server: NodeId, call: &ClientCall) {
        if self.calls.len() == CALLS_MAX {
            self.calls.pop_front();
        }
        self.calls.push_back((server, call.clone()));
        self.call_count += 1;
    }

    /// Returns the story line for a command of the user. A read is remembered until its answer.
    fn record_user_command(&mut self, command: &Command) -> Option<NarratedLine> {
        if let Some(key) = key_read_by(command) {
            self.pending_reads.push(key);
        }

        let record = self.to_trace_record(TraceEvent::Commanded(command.clone()));
        self.narrator.narrate_command(&record)
    }

    /// Stamps an event with the time and the number of the current observation.
    fn to_trace_record(&self, event: TraceEvent) -> Record {
        Record {
            at: self.now,
            ordinal: self.applied_count as u64,
            what: event,
        }
    }

    /// Returns the story lines for an event of the current observation.
    fn narrate_event(&mut self, event: TraceEvent) -> Vec<NarratedLine> {
        let record = self.to_trace_record(event);
        self.narrator.narrate_records(&[record], &[])
    }

    /// Removes lines about steps that the story has told recently, and remembers the other steps. A
    /// server that was cut off retries again and again, and these lines would push out important
    /// ones.
    fn drop_repeated_steps(&mut self, lines: &mut Vec<NarratedLine>) {
        let now = self.now;
        lines.retain(|(line, _)| {
            if line.weight != Weight::Step {
                return true;
            }

            let key = repetition_key(line);
            self.recent_steps
                .retain(|(time, _)| now.since(*time) < REPETITION_WINDOW);
            let is_repeated = self.recent_steps.iter().any(|(_, recent_key)| *recent_key == key);
            if is_repeated {
                return false;
            }

            if self.recent_steps.len() == RECENT_STEPS_MAX {
                self.recent_steps.pop_front();
            }
            self.recent_steps.push_back((now, key));
            true
        });
    }

    /// Returns the story line for a failed command of the user, e.g. `result: x=1 was refused`. If
    /// the command was a read, it is no longer pending.
    fn narrate_failed_command(&mut self, command: &Command, outcome: &str, reason: &str) -> StoryLine {
        if let Some(key) = key_read_by(command)
            && let Some(index) = self
                .pending_reads
                .iter()
                .position(|pending_key| *pending_key == key)
        {
            self.pending_reads.remove(index);
        }

        let rule = "A request that was refused has no effect. If there was no answer, it can still take \
                    effect";

        // The outcome can begin with the user's text, which must not get a capital letter in the Story.
        let short = format!("result: {outcome}");
        StoryLine {
            long: format!("{short}: {reason}"),
            ..self.build_line(None, short, Weight::Turn, None, rule)
        }
    }

    /// Replaces a server's state by a complete report. Returns a story line about the reason for
    /// the report, or `None` if the server was not known before.
    fn replace_server_state(
        &mut self,
        id: NodeId,
        incarnation: Incarnation,
        state: &NodeState,
    ) -> Option<StoryLine> {
        let entries = Entries::new(state.base.index.next(), state.log.clone());
        let log = Log::recovered(state.base, Arc::clone(&state.configuration), entries.clone());
        let last_index = log.last_index();

        let previous_view = self.nodes.insert(id, build_node_view(id, &state.summary, log));
        let previous_incarnation = self.incarnations.insert(id, incarnation);
        self.narrator = Narrator::from_here::<KeyValue>(&self.to_cluster_view());
        self.check_reported_state(id, state, &entries);

        let was_unreachable = previous_view?.unreachable.is_some();
        let term = state.summary.term;
        let line = if previous_incarnation.is_none() {
            let text = format!("{id} can be reached: term {term}, last entry {last_index}");
            let rule = "The screen asks each server for its last steps";
            self.build_line(id, text, Weight::Turn, None, rule)
        } else if previous_incarnation != Some(incarnation) {
            let text = format!("{id} has restarted: term {term}, last entry {last_index}");
            let rule = "A server starts with the term, vote and log on its disk";
            self.build_line(id, text, Weight::Turn, None, rule)
        } else if was_unreachable {
            let text = format!("{id} can be reached again");
            let rule = "It was running all the time";
            self.build_line(id, text, Weight::Turn, None, rule)
        } else {
            let text = format!("{id} did more than the screen can show");
            let rule = "A server keeps only its last steps for the screen";
            self.build_line(id, text, Weight::Step, None, rule)
        };
        Some(line)
    }

    /// Passes the complete state of a server to the safety checks. `entries` is its log.
    fn check_reported_state(&mut self, id: NodeId, state: &NodeState, entries: &Entries) {
        let NodeState { summary, base, .. } = state;
        let Summary { term, vote, .. } = *summary;
        self.check_fact(&Fact::Found(Found {
            node: id,
            ballot: Ballot { term, vote },
            ballot_write: None,
            base: Base {
                position: *base,
                configuration: Some(&state.configuration),
                snapshot: None,
            },
            log: entries,
            on_disk: summary.durable,
            under_way: &state.writes,
            commit: summary.commit,
            applied: summary.applied,
        }));
        if summary.role == RoleName::Leader {
            self.check_fact(&Fact::Led { node: id, term });
        }
    }

    /// If `call` answers a pending read of the user, returns a story line such as
    /// `S1 answers the read: x=1`. The read is then no longer pending.
    fn complete_pending_read(&mut self, id: NodeId, call: &ClientCall) -> Option<StoryLine> {
        let CallEnd::Value(value) = &call.end else {
            return None;
        };
        let index = self.pending_reads.iter().position(|key| *key == call.key)?;
        self.pending_reads.remove(index);

        let key = &call.key;
        let text = match value {
            Some(value) => format!("{id} answers the read: {key}={value}"),
            None => format!("{id} answers the read: {key} has no value"),
        };
        let rule = "A linearizable read sees everything that was acknowledged before it began";
        Some(self.build_line(id, text, Weight::Turn, None, rule))
    }

    /// Makes the safety checks forget a server, so that they don't compare the other servers with
    /// its outdated state.
    fn remove_from_checker(&mut self, id: NodeId) {
        if let Some(checker) = &mut self.checker {
            checker.forget(id);
        }
    }

    /// Marks a server as unreachable. It keeps its last known state. Returns a story line, unless
    /// the server was unreachable already.
    fn mark_unreachable(&mut self, id: NodeId, reason: &str) -> Option<StoryLine> {
        self.remove_from_checker(id);
        self.is_complete = false;

        // If nothing is known about a server, it looks new.
        let node = self
            .nodes
            .entry(id)
            .or_insert_with(|| build_node_view(id, &Summary::default(), Log::default()));
        let was_unreachable = node.unreachable.is_some();
        node.unreachable = Some(reason.to_owned());
        if was_unreachable {
            return None;
        }

        let text = format!("{id} can't be reached: {reason}");
        let rule = "The server may have crashed, or only the way from this screen to it is broken. The \
                    screen shows its last known state";
        // If its computer refuses the connection, the server does not run.
        let mark = if reason == CONNECTION_REFUSED {
            Mark::Crash
        } else {
            Mark::Cut
        };
        Some(self.build_line(id, text, Weight::Turn, Some(mark), rule))
    }

    /// Builds a story line about the current observation. `rule` is the line's explanation.
    fn build_line(
        &self,
        node: impl Into<Option<NodeId>>,
        text: String,
        weight: Weight,
        mark: Option<Mark>,
        rule: &str,
    ) -> StoryLine {
        StoryLine {
            at: self.now,
            ordinal: self.applied_count as u64,
            node: node.into(),
            short: text.clone(),
            long: text,
            mark,
            weight,
            why: Why {
                rule: rule.to_owned(),
                ..Why::default()
            },
            made: None,
        }
    }

    /// Applies one step of a server, and returns its story lines. The facts must reach the checker
    /// in this order: flushes, the write, leadership, the commit index, match indices.
    fn apply_step(&mut self, id: NodeId, step: &Step) -> Vec<NarratedLine> {
        let Some(node) = self.nodes.get_mut(&id) else {
            return Vec::new();
        };
        let mut log = std::mem::take(&mut node.log);
        let previous_commit = node.commit;
        let previous_term = node.term;
        let Summary {
            role, term, commit, ..
        } = step.summary;

        for event in &step.events {
            if let Event::Flushed { sequence, .. } = event {
                self.check_fact(&Fact::Durable {
                    node: id,
                    through: *sequence,
                });
            }
        }

        let mut appended = Entries::empty(log.last_index().next());
        if let Some(write) = &step.write {
            appended = Entries::new(write.first, write.append.clone());
            apply_write_to_log(&mut log, write, &appended);
            self.check_write(id, step, write, &appended);
        }

        if role == RoleName::Leader {
            self.check_fact(&Fact::Led { node: id, term });
        }
        if commit != previous_commit {
            self.check_fact(&Fact::Committed {
                node: id,
                through: commit,
            });
        }

        // `AdoptedTerm` does not contain the new term, so the narrator must learn it in advance.
        let adopts_term = step
            .events
            .iter()
            .any(|event| matches!(event, Event::AdoptedTerm { .. }));
        let narrated_term = if adopts_term { term } else { previous_term };
        self.narrator.learn(id, narrated_term, &appended);
        let lines = self.check_and_narrate_events(id, &step.events);
        self.narrator
            .learn(id, term, &Entries::empty(appended.first_index()));

        let mut new_view = build_node_view(id, &step.summary, log);
        if let Some(previous_view) = self.nodes.get(&id) {
            fill_in_votes(&mut new_view, previous_view, &step.events);
        }
        self.nodes.insert(id, new_view);
        lines
    }

    /// Passes a server's new match indices to the safety checks, and returns the story lines for
    /// its events.
    fn check_and_narrate_events(&mut self, id: NodeId, events: &[Event]) -> Vec<NarratedLine> {
        let mut lines = Vec::new();
        for event in events {
            if let Event::MatchAdvanced { follower, matched } = event {
                self.check_fact(&Fact::Matched {
                    node: id,
                    follower: *follower,
                    through: *matched,
                });
            }
            lines.extend(self.narrate_event(TraceEvent::Node {
                node: id,
                event: event.clone(),
            }));
        }
        lines
    }

    /// Passes a server's disk write to the safety checks.
    fn check_write(&mut self, id: NodeId, step: &Step, write: &JournalWrite, append: &Entries) {
        let Summary { term, vote, .. } = step.summary;
        // The contents of the snapshot are unknown, so they count as equal.
        let snapshot = write
            .snapshot
            .as_ref()
            .map(|(last, configuration)| types::Snapshot {
                last: *last,
                configuration: Arc::clone(configuration),
                data: SnapshotData::Memory(Bytes::new()),
            });
        self.check_fact(&Fact::Wrote {
            node: id,
            sequence: write.sequence,
            ballot: write.has_ballot.then_some(Ballot { term, vote }),
            snapshot: snapshot.as_ref().map(|snapshot| Kept {
                snapshot,
                replayed: None,
            }),
            compact: write.compact.as_ref().map(|(position, _)| *position),
            truncate: write.truncate,
            append,
        });
    }

    /// Passes a fact to the safety checks. The first violation of each property stops time.
    fn check_fact(&mut self, fact: &Fact<'_>) {
        // The checker needs a configuration, so it is created from the first complete state.
        if self.checker.is_none()
            && let Fact::Found(state) = fact
        {
            let configuration = state
                .base
                .configuration
                .map(|shared| Configuration::clone(shared));
            let mut checker = Checker::new(configuration.unwrap_or_default());
            if !self.has_order {
                checker = checker.watching(ORDER_INDEPENDENT_PROPERTIES);
            }
            self.checker = Some(checker);
        }

        let Some(checker) = &mut self.checker else {
            return;
        };
        let Err(violation) = checker.observe(fact) else {
            return;
        };

        let is_first_violation = self.violated_properties.insert(violation.property);
        if is_first_violation {
            self.is_halted = true;
            self.violation = Some(Banner {
                property: violation.property.title().to_owned(),
                detail: violation.detail,
                at: self.now,
            });
        }
    }
}

/// Returns the text by which repeated lines are recognized: the line's words, without any number
/// before `ms`. The time since a server last heard from its leader differs in each repetition.
fn repetition_key(line: &StoryLine) -> String {
    let words: Vec<&str> = line.long.split(' ').collect();
    let mut key = String::new();
    for (index, word) in words.iter().enumerate() {
        let is_duration = words.get(index + 1) == Some(&"ms");
        if !is_duration {
            key.push_str(word);
        }
    }
    key
}

/// Builds the view of a reachable server. Fields that a real server doesn't report stay empty.
fn build_node_view(id: NodeId, summary: &Summary, log: Log) -> NodeView {
    let Summary {
        leader, term, vote, ..
    } = *summary;
    let peers = summary.peers.iter().map(|&(peer, matched, next)| {
        let flow = ReplicationState::Replicate {
            in_flight: VecDeque::new(),
        };
        (peer, PeerView { matched, next, flow })
    });

    // The summary has no tally, so a candidate starts with only its own vote.
    let granted = BTreeSet::from([id]);
    let refused = BTreeSet::new();
    let role = match summary.role {
        RoleName::Follower => RoleView::Follower { leader },
        RoleName::PreCandidate => RoleView::PreCandidate { granted, refused },
        RoleName::Candidate => RoleView::Candidate { granted, refused },
        RoleName::Leader => RoleView::Leader {
            peers: peers.collect(),
            transfer: None,
            lease_end: None,
        },
    };

    let has_snapshot = summary.snapshot > LogIndex::GENESIS;
    let snapshot = has_snapshot.then(|| SnapshotView {
        last: log.position_at(summary.snapshot).unwrap_or(log.base()),
        bytes: 0,
    });

    NodeView {
        id,
        condition: Condition::Up,
        role,
        term,
        vote,
        commit: summary.commit,
        applied: summary.applied,
        durable: summary.durable,
        snapshot,
        log,
        taking: None,
        incoming: None,
        writes: Vec::new(),
        timer: None,
        contents: Vec::new(),
        sessions: SessionTable::default(),
        clock: Clock::default(),
        routes: Routes::default(),
        backlog: 0,
        failure: None,
        disk: DiskView::default(),
        unreachable: None,
        unknown: Unknown::default(),
    }
}

/// Returns the key that a command reads, e.g. `x` for `get x`. Returns `None` if it is not a read.
fn key_read_by(command: &Command) -> Option<String> {
    let query = match command {
        Command::Read { query, .. } => query.strip_prefix("get ").unwrap_or(query),
        Command::Propose { command, .. } => command.strip_prefix("get ")?,
        _ => return None,
    };
    Some(query.trim().to_owned())
}

/// Sets the votes of a candidate or pre-candidate, which its summary lacks. They come from the
/// latest tally in `events`, or else from its previous view.
fn fill_in_votes(node: &mut NodeView, previous: &NodeView, events: &[Event]) {
    let latest_tally = events.iter().rev().find_map(|event| match event {
        Event::OwnVoteCounted { tally }
        | Event::VoteCounted { tally, .. }
        | Event::PreVoteCounted { tally, .. } => Some(tally),
        _ => None,
    });
    if let Some(tally) = latest_tally
        && let RoleView::Candidate { granted, refused } | RoleView::PreCandidate { granted, refused } =
            &mut node.role
    {
        granted.clone_from(&tally.granted);
        refused.clone_from(&tally.refused);
        return;
    }

    // No vote was counted. The earlier votes still hold if the election is the same.
    let is_same_phase = matches!(
        (&node.role, &previous.role),
        (RoleView::Candidate { .. }, RoleView::Candidate { .. })
            | (RoleView::PreCandidate { .. }, RoleView::PreCandidate { .. })
    );
    if is_same_phase && node.term == previous.term {
        node.role.clone_from(&previous.role);
    }
}

/// Applies a server's disk write to the screen's copy of its log. Only the last entries are kept.
fn apply_write_to_log(log: &mut Log, write: &JournalWrite, appended: &Entries) {
    if let Some((base, configuration)) = &write.compact {
        log.compact(*base, Arc::clone(configuration));
    }
    if let Some(first_removed) = write.truncate
        && first_removed > log.base().index
    {
        log.truncate_from(first_removed);
    }
    if appended.first_index() == log.last_index().next() {
        log.extend(appended.clone());
    }

    // When the copy is twice as long as the limit, cut it back to the limit.
    if log.len() > 2 * LOG_MAX {
        let new_base_index = LogIndex::new(log.last_index().number() - LOG_MAX);
        if let Some(base) = log.position_at(new_base_index) {
            let configuration = Arc::clone(log.configuration_at(base.index));
            log.compact(base, configuration);
        }
    }
}
