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
use raft_simulator::__private::explain::{
    keep_notation, plain_meaning, tell_command_with_meaning, tell_with_meanings,
};
use raft_simulator::__private::story::NarratedLine;
use raft_simulator::check::{Ballot, Base, Checker, Fact, Found, Kept, Property};
use raft_simulator::playground::{
    Clock, ClusterView, Command, Condition, DiskView, Mark, Narrator, NodeView, PeerView, Record, RoleView,
    Settings, SnapshotView, StoryLine, TraceEvent, Unknown, Weight, Why,
};

use crate::cluster::session::Banner;

/// Maximum number of log entries that are kept for each server.
const LOG_MAX: u64 = 2_000;

/// A line that repeats another one is left out for this long.
const REPETITION: Duration = Duration::from_secs(10);

/// Maximum number of lines that are compared for this.
const LINES_COMPARED: usize = 32;

/// Maximum number of client requests that are kept.
const CALLS_MAX: usize = 256;

/// The properties that can be checked if the order of events on different servers is uncertain.
const WITHOUT_ORDER: [Property; 8] = [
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
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct ObservedView {
    pub(super) now: VirtualTime,
    /// Number of observations up to now.
    pub(super) place: usize,
    /// Number of observations before the first known one.
    pub(super) forgotten: u64,
    /// Number of observations at exactly this time.
    pub(super) carried_out: u32,
    pub(super) nodes: BTreeMap<NodeId, NodeView>,
    pub(super) incarnations: BTreeMap<NodeId, Incarnation>,
    pub(super) narrator: Narrator,
    /// True if its lines are printed, and so must keep their released notation.
    pub(super) is_printed: bool,
    /// Created with the first known state.
    pub(super) checker: Option<Checker>,
    /// True if the order of events on different servers is certain.
    pub(super) has_order: bool,
    /// Properties that were violated. Each stops time only once.
    pub(super) broken: BTreeSet<Property>,
    pub(super) violation: Option<Banner>,
    pub(super) is_halted: bool,
    pub(super) told: u64,
    /// The last lines about single steps, with their times.
    pub(super) last_steps: VecDeque<(VirtualTime, String)>,
    pub(super) calls: VecDeque<(NodeId, ClientCall)>,
    pub(super) heard: u64,
    /// Keys that the user reads, until a server answers.
    pub(super) reads: Vec<String>,
    /// False if a server was unreachable, so that the screen does not know everything.
    pub(super) is_complete: bool,
}

impl ObservedView {
    pub(super) fn new() -> Self {
        Self {
            now: VirtualTime::default(),
            place: 0,
            forgotten: 0,
            carried_out: 0,
            nodes: BTreeMap::new(),
            incarnations: BTreeMap::new(),
            narrator: Narrator::new(KeyValue::describe),
            is_printed: false,
            checker: None,
            has_order: true,
            broken: BTreeSet::new(),
            violation: None,
            is_halted: false,
            told: 0,
            last_steps: VecDeque::new(),
            calls: VecDeque::new(),
            heard: 0,
            reads: Vec::new(),
            is_complete: true,
        }
    }

    pub(super) fn snapshot(&self) -> ClusterView {
        let mut cluster = self.snapshot_of_all();
        // A server that was removed and does not run is not interesting any more.
        if let Some(configuration) = cluster.configuration().cloned() {
            let is_shown = |node: &NodeView| node.unreachable.is_none() || configuration.is_member(node.id);
            cluster.nodes.retain(is_shown);
        }
        cluster
    }

    fn snapshot_of_all(&self) -> ClusterView {
        ClusterView {
            now: self.now,
            seed: 0,
            settings: Settings::default(),
            nodes: self.nodes.values().cloned().collect(),
            messages: Vec::new(),
            cut: BTreeSet::new(),
            partition: Vec::new(),
            links: BTreeMap::new(),
            trace_hash: 0,
            broken: self.broken.iter().map(|property| property.title()).collect(),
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
    pub(super) fn is_cluster_known(&self) -> bool {
        let cluster = self.snapshot_of_all();
        cluster.configuration().is_some_and(|configuration| {
            let members = configuration.members();
            members.iter().all(|id| self.nodes.contains_key(id))
        })
    }

    /// Moves time to the next observation, and returns the new lines of the story.
    pub(super) fn apply(&mut self, observation: &Observation) -> Vec<NarratedLine> {
        let Observation { at, what } = observation;
        if *at > self.now {
            (self.now, self.carried_out) = (*at, 0);
        }
        self.place += 1;
        self.carried_out += 1;
        let mut lines = Vec::new();
        // A line about the observation itself, of which the narrator knows nothing.
        let mut own = None;
        match what {
            Observed::State(id, incarnation, state) => own = self.find(*id, *incarnation, state),
            Observed::Gap(id) => self.forget(*id),
            Observed::Step(id, step) => self.step(*id, step, &mut lines),
            Observed::Unreachable(id, reason) => own = self.lose(*id, reason),
            Observed::Called(id, call) => {
                if self.calls.len() == CALLS_MAX {
                    self.calls.pop_front();
                }
                self.calls.push_back((*id, call.clone()));
                self.heard += 1;
                own = self.answer(*id, call);
            }
            Observed::Commanded(command) => {
                self.reads.extend(key_read(command));
                let (at, ordinal) = (self.now, self.place as u64);
                let what = TraceEvent::Commanded(command.clone());
                lines.extend(tell_command_with_meaning(
                    &mut self.narrator,
                    &Record { at, ordinal, what },
                ));
            }
            Observed::Failed {
                command,
                outcome,
                reason,
            } => own = Some(self.fail(command, outcome, reason)),
            Observed::ClocksDiffer => {
                self.has_order = false;
                self.checker = self.checker.take().map(|checker| checker.watching(WITHOUT_ORDER));
            }
        }
        lines.extend(own.map(|line| (line, plain_meaning(&mut self.narrator))));
        lines.retain(|(line, _)| !self.is_repeated(line));
        self.told += lines.len() as u64;
        lines
    }

    fn tell(&mut self, what: TraceEvent) -> Vec<NarratedLine> {
        let (at, ordinal) = (self.now, self.place as u64);
        if self.is_printed {
            keep_notation(&mut self.narrator);
        }
        tell_with_meanings(&mut self.narrator, &[Record { at, ordinal, what }], &[])
    }

    /// Returns true if the story has just told the same step. A server that was cut off tries the same
    /// again and again, and these lines would push out the important ones.
    fn is_repeated(&mut self, line: &StoryLine) -> bool {
        if line.weight != Weight::Step {
            return false;
        }
        // How long ago a server has heard from its leader is different each time.
        let words: Vec<&str> = line.long.split(' ').collect();
        let is_kept = |place: &usize| words.get(place + 1) != Some(&"ms");
        let text: String = (0..words.len())
            .filter(is_kept)
            .map(|place| words[place])
            .collect();
        self.last_steps.retain(|(at, _)| self.now.since(*at) < REPETITION);
        if self.last_steps.iter().any(|(_, last)| *last == text) {
            return true;
        }
        if self.last_steps.len() == LINES_COMPARED {
            self.last_steps.pop_front();
        }
        self.last_steps.push_back((self.now, text));
        false
    }

    /// Describes the failure of a command of the user.
    fn fail(&mut self, command: &Command, outcome: &str, reason: &str) -> StoryLine {
        if let Some(key) = key_read(command)
            && let Some(read) = self.reads.iter().position(|read| *read == key)
        {
            self.reads.remove(read);
        }
        let rule = "A request that was refused has no effect. If there was no answer, it can still take \
                    effect";

        // The outcome can begin with the user's text, which must not get a capital letter in the Story.
        let short = format!("result: {outcome}");
        StoryLine {
            long: format!("{short}: {reason}"),
            ..self.line(None, short, Weight::Turn, None, rule)
        }
    }

    /// Takes over the complete state of a server.
    fn find(&mut self, id: NodeId, incarnation: Incarnation, state: &NodeState) -> Option<StoryLine> {
        let NodeState { summary, base, .. } = state;
        let entries = Entries::new(base.index.next(), state.log.clone());
        let log = Log::recovered(*base, Arc::clone(&state.configuration), entries.clone());
        let last = log.last_index();
        let known = self.nodes.insert(id, view_of(id, summary, log));
        let before = self.incarnations.insert(id, incarnation);
        self.narrator = Narrator::from_here::<KeyValue>(&self.snapshot());
        let Summary { term, vote, .. } = *summary;
        self.check(&Fact::Found(Found {
            node: id,
            ballot: Ballot { term, vote },
            ballot_write: None,
            base: Base {
                position: *base,
                configuration: Some(&state.configuration),
                snapshot: None,
            },
            log: &entries,
            on_disk: summary.durable,
            under_way: &state.writes,
            commit: summary.commit,
            applied: summary.applied,
        }));
        if summary.role == RoleName::Leader {
            self.check(&Fact::Led { node: id, term });
        }
        let known = known?;
        let (text, weight, rule) = if before.is_none() {
            let text = format!("{id} can be reached: term {term}, last entry {last}");
            (
                text,
                Weight::Turn,
                "The screen asks each server for its last steps",
            )
        } else if before != Some(incarnation) {
            let text = format!("{id} has restarted: term {term}, last entry {last}");
            (
                text,
                Weight::Turn,
                "A server starts with the term, vote and log on its disk",
            )
        } else if known.unreachable.is_some() {
            let text = format!("{id} can be reached again");
            (text, Weight::Turn, "It was running all the time")
        } else {
            let text = format!("{id} did more than the screen can show");
            (
                text,
                Weight::Step,
                "A server keeps only its last steps for the screen",
            )
        };
        Some(self.line(id, text, weight, None, rule))
    }

    /// Describes the answer to a read of the user.
    fn answer(&mut self, id: NodeId, call: &ClientCall) -> Option<StoryLine> {
        let CallEnd::Value(value) = &call.end else {
            return None;
        };
        let read = self.reads.iter().position(|key| *key == call.key)?;
        self.reads.remove(read);
        let key = &call.key;
        let text = match value {
            Some(value) => format!("{id} answers the read: {key}={value}"),
            None => format!("{id} answers the read: {key} has no value"),
        };
        let rule = "A linearizable read sees everything that was acknowledged before it began";
        Some(self.line(id, text, Weight::Turn, None, rule))
    }

    /// The checks must not compare other servers with an outdated state.
    fn forget(&mut self, id: NodeId) {
        if let Some(checker) = &mut self.checker {
            checker.forget(id);
        }
    }

    /// Marks a server as unreachable. It keeps its last known state.
    fn lose(&mut self, id: NodeId, reason: &str) -> Option<StoryLine> {
        self.forget(id);
        self.is_complete = false;
        // If nothing is known about a server, it looks new.
        let node = self.nodes.entry(id).or_insert_with(|| {
            let state = Summary::default();
            view_of(id, &state, Log::default())
        });
        let is_known = node.unreachable.replace(reason.to_owned()).is_some();
        let text = format!("{id} can't be reached: {reason}");
        let rule = "The server may have crashed, or only the way from this screen to it is broken. The \
                    screen shows its last known state";
        // If its computer refuses the connection, the server does not run.
        let mark = if reason == CONNECTION_REFUSED {
            Mark::Crash
        } else {
            Mark::Cut
        };
        let line = self.line(id, text, Weight::Turn, Some(mark), rule);
        (!is_known).then_some(line)
    }

    fn line(
        &self,
        node: impl Into<Option<NodeId>>,
        text: String,
        weight: Weight,
        mark: Option<Mark>,
        rule: &str,
    ) -> StoryLine {
        StoryLine {
            at: self.now,
            ordinal: self.place as u64,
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

    /// Applies one step of a server. The facts have the order that the checker needs.
    fn step(&mut self, id: NodeId, step: &Step, lines: &mut Vec<NarratedLine>) {
        let Some(node) = self.nodes.get_mut(&id) else {
            return;
        };
        let mut log = std::mem::take(&mut node.log);
        let (before, term_before) = (node.commit, node.term);
        let Summary {
            role, term, commit, ..
        } = step.summary;
        for event in &step.events {
            if let Event::Flushed { sequence, .. } = event {
                let through = *sequence;
                self.check(&Fact::Durable { node: id, through });
            }
        }
        let mut append = Entries::empty(log.last_index().next());
        if let Some(write) = &step.write {
            append = Entries::new(write.first, write.append.clone());
            write_to(&mut log, write, &append);
            self.check_write(id, step, write, &append);
        }
        if role == RoleName::Leader {
            self.check(&Fact::Led { node: id, term });
        }
        if commit != before {
            self.check(&Fact::Committed {
                node: id,
                through: commit,
            });
        }
        // The event of a new term does not contain it.
        let is_adopted = |event: &Event| matches!(event, Event::AdoptedTerm { .. });
        let known_term = if step.events.iter().any(is_adopted) {
            term
        } else {
            term_before
        };
        self.narrator.learn(id, known_term, &append);
        for event in &step.events {
            if let Event::MatchAdvanced { follower, matched } = event {
                let (follower, through) = (*follower, *matched);
                self.check(&Fact::Matched {
                    node: id,
                    follower,
                    through,
                });
            }
            let event = event.clone();
            lines.extend(self.tell(TraceEvent::Node { node: id, event }));
        }
        self.narrator
            .learn(id, term, &Entries::empty(append.first_index()));
        let mut view = view_of(id, &step.summary, log);
        if let Some(node) = self.nodes.get(&id) {
            count_votes(&mut view, node, &step.events);
        }
        self.nodes.insert(id, view);
    }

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
        self.check(&Fact::Wrote {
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

    /// Passes a fact to the checks. A violated property stops time once.
    fn check(&mut self, fact: &Fact<'_>) {
        if let (None, Fact::Found(found)) = (&self.checker, fact) {
            let configuration = found.base.configuration.map(|known| Configuration::clone(known));
            let checker = Checker::new(configuration.unwrap_or_default());
            self.checker = Some(if self.has_order {
                checker
            } else {
                checker.watching(WITHOUT_ORDER)
            });
        }
        let Some(checker) = &mut self.checker else {
            return;
        };
        if let Err(violation) = checker.observe(fact)
            && self.broken.insert(violation.property)
        {
            self.is_halted = true;
            self.violation = Some(Banner {
                property: violation.property.title().to_owned(),
                detail: violation.detail,
                at: self.now,
            });
        }
    }
}

/// Returns the view of a server that can be reached.
fn view_of(id: NodeId, summary: &Summary, log: Log) -> NodeView {
    let Summary {
        leader, term, vote, ..
    } = *summary;
    let peers = summary.peers.iter().map(|&(peer, matched, next)| {
        let flow = ReplicationState::Replicate {
            in_flight: VecDeque::new(),
        };
        (peer, PeerView { matched, next, flow })
    });
    let (granted, refused) = (BTreeSet::from([id]), BTreeSet::new());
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
    NodeView {
        id,
        condition: Condition::Up,
        role,
        term,
        vote,
        commit: summary.commit,
        applied: summary.applied,
        durable: summary.durable,
        snapshot: (summary.snapshot > LogIndex::GENESIS).then(|| SnapshotView {
            last: log.position_at(summary.snapshot).unwrap_or(log.base()),
            bytes: 0,
        }),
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

/// Returns the key that a command reads.
fn key_read(command: &Command) -> Option<String> {
    let query = match command {
        Command::Read { query, .. } => query.strip_prefix("get ").unwrap_or(query),
        Command::Propose { command, .. } => command.strip_prefix("get ")?,
        _ => return None,
    };
    Some(query.trim().to_owned())
}

/// Adds the votes of a candidate. They are in its events, or did not change.
fn count_votes(node: &mut NodeView, before: &NodeView, events: &[Event]) {
    let is_same_election = node.term == before.term;
    let tally = events.iter().rev().find_map(|event| match event {
        Event::OwnVoteCounted { tally }
        | Event::VoteCounted { tally, .. }
        | Event::PreVoteCounted { tally, .. } => Some(tally),
        _ => None,
    });
    match (&mut node.role, &before.role) {
        (RoleView::Candidate { granted, refused } | RoleView::PreCandidate { granted, refused }, _)
            if tally.is_some() =>
        {
            if let Some(tally) = tally {
                (*granted, *refused) = (tally.granted.clone(), tally.refused.clone());
            }
        }
        (role @ RoleView::Candidate { .. }, same @ RoleView::Candidate { .. })
        | (role @ RoleView::PreCandidate { .. }, same @ RoleView::PreCandidate { .. })
            if is_same_election =>
        {
            role.clone_from(same);
        }
        _ => {}
    }
}

/// Updates the log of a server. Only its last part is kept.
fn write_to(log: &mut Log, write: &JournalWrite, append: &Entries) {
    if let Some((base, configuration)) = &write.compact {
        log.compact(*base, Arc::clone(configuration));
    }
    if let Some(from) = write.truncate.filter(|from| *from > log.base().index) {
        log.truncate_from(from);
    }
    if append.first_index() == log.last_index().next() {
        log.extend(append.clone());
    }
    if log.len() > 2 * LOG_MAX {
        let base = log.last_index().number() - LOG_MAX;
        if let Some(base) = log.position_at(LogIndex::new(base)) {
            let configuration = Arc::clone(log.configuration_at(base.index));
            log.compact(base, configuration);
        }
    }
}
