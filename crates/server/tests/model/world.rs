//! The state of the model: all servers, the network, and the history that the properties are
//! checked against.

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::durable::Inbound;
use raft_consensus::types::{
    AppendEntriesResponse, Configuration, ElectionOrigin, Entry, Envelope, LocalTime, LogIndex, Message,
    NodeId, Payload, RequestVoteResponse, Snapshot, Term, majority_of,
};
use raft_consensus::{Input, Log, NoopObserver, Output, Role, RoleName};

use super::machine::{self, Sessions};
use super::servers::{Server, id, place, proof};

/// The history that the properties are checked against.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct History {
    pub leaders: BTreeMap<Term, NodeId>,
    pub votes: BTreeMap<(Term, NodeId), NodeId>,
    /// The committed entries, with the term of the first server that committed each.
    pub committed: Vec<(Entry, Term)>,
    pub broken: Option<&'static str>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct World {
    pub servers: Vec<Server>,
    /// The messages in flight, with their number of copies. The key only makes states comparable.
    pub network: BTreeMap<String, (Envelope, u8)>,
    pub spent: [u8; 7],
    /// The history of the checked properties.
    pub history: History,
    /// True if writes are durable immediately.
    pub is_instant: bool,
}

impl World {
    /// Passes an input to a server, and executes the results.
    pub fn step(&mut self, server: usize, input: Input) {
        let before = self.servers[server].raft.state().persistent.log.clone();
        let was_leader = self.servers[server].raft.is_leader();
        let mut out = Output::default();
        let one = &mut self.servers[server];
        one.raft
            .step(LocalTime::default(), input, &mut NoopObserver, &mut out);
        if let Some(write) = out.write.take() {
            one.unsynced.push(write);
        }
        one.held.append(&mut out.messages);
        self.judge_log(server, was_leader, &before);
        self.release(server);
        if let Some(snapshot) = out.restore.take() {
            self.restore(server, &snapshot);
        }
        if let Some(commit) = out.commit {
            self.judge_commit(server, commit, &before);
            self.apply(server, commit);
            let one = &mut self.servers[server];
            one.raft
                .absorb(LocalTime::default(), Input::Applied(commit), &mut NoopObserver);
        }
        if was_leader {
            self.judge_change(server, &before);
        }
        while self.is_instant && !self.servers[server].unsynced.is_empty() {
            self.sync(server);
        }
    }

    /// Restores the state machine from a snapshot, and checks the snapshot.
    fn restore(&mut self, server: usize, snapshot: &Snapshot) {
        let committed = &self.history.committed;
        let known = committed.get(count(snapshot.last.index) - 1);
        if known.is_none_or(|(entry, _)| entry.term != snapshot.last.term) {
            self.breaks("State Machine Safety");
        }
        self.servers[server].machine = Some(snapshot.data.read_all().expect("it is in memory"));
    }

    /// Applies committed entries to the state machine, and compares its state with the expected
    /// one.
    fn apply(&mut self, server: usize, commit: LogIndex) {
        let Some(data) = self.servers[server].machine.take() else {
            return;
        };
        let state = self.servers[server].raft.state();
        let log = &state.persistent.log;
        let machine = machine::after(&data, state.volatile.applied, log, commit);
        let entries = self.history.committed.iter().map(|(entry, _)| entry);
        let replayed = machine::replayed(entries.take(count(commit)));
        let is_equal = machine::contents(&machine) == machine::contents(&replayed);
        self.servers[server].machine = Some(machine);
        if !is_equal {
            self.breaks("Exactly Once");
        }
    }

    /// Takes a snapshot of the applied state.
    pub fn take_snapshot(&mut self, server: usize, sessions: Sessions) {
        let index = self.servers[server].raft.state().volatile.applied;
        let data = self.servers[server].machine.as_ref();
        let data = machine::snapshot(data.expect("a cluster of machines"), sessions);
        self.step(
            server,
            Input::SnapshotTaken {
                index,
                data: data.into(),
            },
        );
    }

    fn release(&mut self, server: usize) {
        let one = &mut self.servers[server];
        let flushed = one.raft.state().volatile.durability.flushed;
        let proof = proof(id(server), one.incarnation, flushed);
        for held in std::mem::take(&mut one.held) {
            match held.release(&proof) {
                Ok(outbound) => self.send(outbound.into_inner()),
                Err(held) => self.servers[server].held.push(held),
            }
        }
    }

    fn send(&mut self, envelope: Envelope) {
        self.judge_words(&envelope);
        let there = self
            .network
            .entry(format!("{envelope:?}"))
            .or_insert((envelope, 0));
        there.1 = (there.1 + 1).min(2);
    }

    pub fn take(&mut self, key: &str) -> Option<Envelope> {
        let (envelope, count) = self.network.get_mut(key)?;
        let taken = envelope.clone();
        *count -= 1;
        if *count == 0 {
            self.network.remove(key);
        }
        Some(taken)
    }

    /// Delivers a message. Messages to unknown servers are lost.
    pub fn deliver(&mut self, envelope: Envelope) {
        let to = place(envelope.to);
        if to >= self.servers.len() {
            return;
        }
        self.step(to, Input::Receive(Inbound::received(envelope)));
    }

    pub fn sync(&mut self, server: usize) {
        let one = &mut self.servers[server];
        let write = one.unsynced.remove(0);
        one.disk.write(&write);
        let proof = proof(id(server), one.incarnation, write.sequence);
        self.step(server, Input::Durable(proof));
    }

    fn breaks(&mut self, property: &'static str) {
        self.history.broken.get_or_insert(property);
    }

    /// Checks Election Safety, Leader Append-Only, Leader Completeness and Log Matching.
    fn judge_log(&mut self, server: usize, was_leader: bool, before: &Log) {
        let state = self.servers[server].raft.state().clone();
        let (log, term) = (&state.persistent.log, state.persistent.metadata.term);
        let Role::Leader(_) = state.role else {
            return;
        };
        if *self.history.leaders.entry(term).or_insert(id(server)) != id(server) {
            self.breaks("Election Safety");
        }
        let is_lost =
            |(index, entry): (LogIndex, &Entry)| index > log.base().index && log.entry(index) != Some(entry);
        if was_leader && before.iter().any(is_lost) {
            self.breaks("Leader Append-Only");
        }
        // The entries in a snapshot are checked when the snapshot is restored.
        let has = |place: usize, entry: &Entry| {
            let index = LogIndex::new(place as u64 + 1);
            index <= log.base().index || log.entry(index) == Some(entry)
        };
        let committed = self.history.committed.iter().enumerate();
        let mut earlier = committed.filter(|(_, (_, committed_in))| *committed_in < term);
        if earlier.any(|(place, (entry, _))| !has(place, entry)) {
            self.breaks("Leader Completeness");
        }
    }

    /// Checks State Machine Safety, and that committed entries are on a majority of the disks.
    fn judge_commit(&mut self, server: usize, commit: LogIndex, before: &Log) {
        let log = self.servers[server].raft.state().persistent.log.clone();
        let term = self.servers[server].raft.state().persistent.metadata.term;
        let first_new = self.history.committed.len() as u64 + 1;
        let first = log.first_index().number();
        for index in (first..=commit.number()).map(LogIndex::new) {
            let entry = log.entry(index).expect("what is committed is there").clone();
            let place = count(index) - 1;
            match self.history.committed.get(place) {
                Some((known, _)) if *known == entry => {}
                Some(_) => self.breaks("State Machine Safety"),
                None => self.history.committed.push((entry, term)),
            }
        }
        if commit.number() < first_new {
            return;
        }
        // Committing a joint configuration also leaves it, in the same step. The commitment needs
        // both majorities.
        let (joint_at, joint) = before.latest_configuration();
        let latest = log.configuration();
        let is_left = joint.is_joint() && !latest.is_joint();
        let is_backed = !is_left || self.is_on_disks(&log, *joint_at, joint);
        if !is_backed || !self.is_on_disks(&log, commit, latest) {
            self.breaks("Commit On Durable Quorum");
        }
    }

    /// Returns true if a majority of each voter set has this entry on disk.
    fn is_on_disks(&self, log: &Log, index: LogIndex, configuration: &Configuration) -> bool {
        let entry = log.entry(index);
        let has_copy = |id: &NodeId| {
            let server = self.servers.get(place(*id));
            server.is_some_and(|Server { disk, .. }| {
                index <= disk.log.base().index || disk.log.entry(index) == entry
            })
        };
        let holders = |electorate: &BTreeSet<NodeId>| electorate.iter().filter(|id| has_copy(id)).count();
        configuration
            .electorates()
            .all(|electorate| holders(electorate) >= majority_of(electorate))
    }

    /// Thesis §4.1: before a change, the leader must commit the previous change and an entry of its
    /// own term.
    fn judge_change(&mut self, server: usize, before: &Log) {
        let state = self.servers[server].raft.state();
        let (log, term) = (&state.persistent.log, state.persistent.metadata.term);
        let (last, (open, _)) = (before.last_index(), before.latest_configuration());
        let is_change = |entry: &Entry| matches!(entry.payload, Payload::Configuration(_));
        let is_changed = log.iter().any(|(index, entry)| index > last && is_change(entry));
        if !is_changed || !state.role.name().eq(&RoleName::Leader) {
            return;
        }
        let committed = &self.history.committed;
        let is_own = committed.last().is_some_and(|(entry, _)| entry.term >= term);
        if !is_own || open.number() > committed.len() as u64 {
            self.breaks("Configuration Safety");
        }
    }

    /// Checks that each server votes once per term, and only acknowledges entries that are on its
    /// disk.
    fn judge_words(&mut self, envelope: &Envelope) {
        let (from, term) = (envelope.from, envelope.term);
        let vote = match &envelope.message {
            Message::RequestVoteResponse(RequestVoteResponse::Granted) => Some(envelope.to),
            Message::RequestVote(request) if request.origin == ElectionOrigin::Timeout => Some(from),
            _ => None,
        };
        if let Some(vote) = vote
            && *self.history.votes.entry((term, from)).or_insert(vote) != vote
        {
            self.breaks("Vote Unique");
        }
        let disk = &self.servers[place(from)].disk;
        if let Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) =
            &envelope.message
            && disk.metadata.term == term
            && disk.log.last_index() < *through
        {
            self.breaks("Acknowledged Durable");
        }
    }

    /// Checks Log Matching for all pairs of servers.
    pub fn logs_match(&self) -> bool {
        let logs: Vec<&Log> = self
            .servers
            .iter()
            .map(|server| &server.raft.state().persistent.log)
            .collect();
        let agree = |one: &Log, other: &Log| {
            let last = one.last_index().min(other.last_index()).number();
            let same = (1..=last)
                .rev()
                .map(LogIndex::new)
                .find(|&index| one.term_at(index) == other.term_at(index));
            let first = one.first_index().max(other.first_index()).number();
            same.is_none_or(|same| {
                (first..=same.number())
                    .map(LogIndex::new)
                    .all(|index| one.entry(index) == other.entry(index))
            })
        };
        logs.iter().all(|one| logs.iter().all(|other| agree(one, other)))
    }
}

/// Returns the number of entries up to an index.
fn count(index: LogIndex) -> usize {
    usize::try_from(index.number()).expect("a small number")
}
