//! Sorts the lines of the Story into rows, one for each [`Outcome`].
//!
//! A line finds its row by identities: a candidate, the ID of a request, the index and term of an entry.
//!
//! **Invariant: a row is true at its place.** A command, a failure, and a change of the leaders or the
//! members close all rows above them, and a closed row never changes. So a result never stands above
//! its cause. If it comes later, it gets a row of its own.

mod elections;
mod entries;
mod repairs;
mod requests;
mod selection;
mod summary;
mod violations;

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;
use std::sync::Arc;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, ProposalId, Term, VirtualTime};

use self::requests::Requests;
use super::outcome::{EventKind, Outcome, repaired_by, verb_and_server};
use super::row::Row;
use super::{StoryLine, Weight};
use crate::explain::cause::Reason;
use crate::explain::meaning::{Ask, Fact, Lifeline, Meaning, NamedEntry, Purpose, Standing};
use crate::playground::Command;

/// Maximum number of open rows. It bounds the memory of a long run in which nothing closes them.
const OPEN_MAX: usize = 256;

/// The identity of an entry. Unlike a `LogPosition`, it is ordered by index.
type Key = (LogIndex, Term);

const fn key(position: LogPosition) -> Key {
    (position.index, position.term)
}

/// The line that is being added.
#[derive(Clone, Copy)]
struct Now<'a> {
    line: &'a StoryLine,
    meaning: &'a Meaning,
}

/// The rows that repeats can join while they are open. A request ends that, too.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Joinable {
    election: Option<usize>,
    workload: Option<usize>,
    /// By the leader of the [`Entries`](super::outcome::Entries).
    entries: BTreeMap<Option<NodeId>, usize>,
    snapshots: Option<usize>,
    repairs: BTreeMap<NodeId, usize>,
    /// The row that has told a step on the way to a harm. Later steps get none, even if it is closed.
    side_effect: Option<usize>,
}

/// The rows of a run, in the order of their first lines. The maps lead to rows by their numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rows {
    kept: Vec<Row>,
    /// The number of rows before `kept`. Invariant: `taken <= closed`.
    taken: usize,
    /// The number of closed rows.
    closed: usize,
    /// The number of lines so far.
    passed: usize,
    /// True if rows keep neither their lines nor their earlier states.
    forgets: bool,
    /// The servers after the last line.
    lifelines: Arc<[Lifeline]>,
    joinable: Joinable,

    /// The latest election of each candidate.
    of_candidate: BTreeMap<NodeId, usize>,
    /// The latest term of each candidate, and the servers that have voted for it in that term.
    votes: BTreeMap<NodeId, (Term, BTreeSet<NodeId>)>,
    won_term: Term,
    /// The removed server that has deposed the last leader.
    outsider: Option<NodeId>,
    /// When a vote request last deposed a leader. The election's row tells that, and stays open.
    deposed_at: Option<VirtualTime>,

    requests: Requests,
    /// The lines that have changed one of them.
    request_lines: Vec<usize>,
    /// The workload's requests that have no answer yet.
    of_workload: BTreeMap<ProposalId, usize>,
    latest_request: Option<usize>,

    /// The latest entries.
    of_entry: BTreeMap<Key, usize>,
    /// The entries without a request that are neither committed nor lost.
    unasked: BTreeMap<Key, (usize, NamedEntry)>,

    /// The latest restart or repair of each server.
    of_follower: BTreeMap<NodeId, usize>,
    behind: BTreeSet<NodeId>,
}

impl Rows {
    /// Creates rows for a reader that never goes back. If it [takes](Self::take_closed) them, their memory
    /// does not grow with the time of the run.
    pub fn without_past() -> Self {
        Self {
            forgets: true,
            ..Self::default()
        }
    }

    /// Returns the rows that were not taken.
    pub fn all(&self) -> &[Row] {
        &self.kept
    }

    /// Closes all rows.
    pub fn close(&mut self) {
        self.close_up_to(self.count());
    }

    fn close_up_to(&mut self, count: usize) {
        for row in self.closed..count {
            self.kept[row - self.taken].closed_by = Some(self.passed);
        }
        self.closed = self.closed.max(count);
    }

    /// Removes the closed rows, and returns them.
    pub fn take_closed(&mut self) -> Vec<Row> {
        let rows = self.kept.drain(..self.closed - self.taken).collect();
        self.taken = self.closed;
        rows
    }

    /// Adds the next line, and returns the place of its row in [`all`](Self::all).
    pub fn add(&mut self, line: &StoryLine, meaning: &Meaning) -> usize {
        let now = Now { line, meaning };
        let count = self.count();
        self.close_above(now);
        if line.weight == Weight::Act {
            self.joinable = Joinable::default();
        }

        let found = match self.row_for(now) {
            // The beginning of its outcome is unknown, for example because it is before a save.
            None if line.weight >= Weight::Act || count == 0 => Some(self.event(now)),
            found => found,
        };
        self.note_answer(now);
        self.tell_requests(now);
        if self.count() == self.closed && self.has_changed_servers(now) {
            self.event(now);
        }
        self.follow_candidates(now);

        // A line is folded where it has happened, so not into a closed row.
        let last = self.count() - 1;
        let begun = (last >= count).then_some(count);
        let row = begun.or(self.if_open(found)).unwrap_or(last);
        if !self.forgets {
            self.kept[row - self.taken].lines.push(self.passed);
        }
        self.show_servers_in_last_row(now);

        self.lifelines = Arc::clone(&meaning.lifelines);
        self.passed += 1;
        row.saturating_sub(self.taken)
    }

    fn count(&self) -> usize {
        self.taken + self.kept.len()
    }

    fn if_open(&self, row: Option<usize>) -> Option<usize> {
        row.filter(|row| *row >= self.closed)
    }

    /// Returns the last row with its number, if it is open.
    fn last_open(&self) -> Option<(usize, &Row)> {
        self.if_open(self.count().checked_sub(1)).zip(self.kept.last())
    }

    fn show_servers_in_last_row(&mut self, now: Now<'_>) {
        if let Some((row, _)) = self.last_open() {
            self.kept[row - self.taken].lifelines = Arc::clone(&now.meaning.lifelines);
        }
    }

    /// Closes the rows above a line that changes what can happen.
    fn close_above(&mut self, now: Now<'_>) {
        let is_turning_point = match &now.meaning.fact {
            Fact::Action(_) | Fact::Failed | Fact::Won { .. } => true,
            Fact::Appended { purpose, .. } => matches!(purpose, Purpose::Members(_)),
            _ => false,
        };
        if is_turning_point || self.has_changed_servers(now) {
            self.close_up_to(self.count() - usize::from(self.continues_last_row(now)));
            self.show_servers_in_last_row(now);
            self.deposed_at = matches!(now.meaning.fact, Fact::OfElection(_)).then_some(now.line.at);
        }
        self.close_up_to(self.count().saturating_sub(OPEN_MAX));
    }

    /// True if other servers run or lead than at the line before.
    fn has_changed_servers(&self, now: Now<'_>) -> bool {
        let shape = |own: &Lifeline| {
            (
                own.id,
                own.standing == Standing::Down,
                own.standing == Standing::Leader,
            )
        };
        let after = now.meaning.lifelines.iter().map(shape);
        !self.lifelines.is_empty() && !self.lifelines.iter().map(shape).eq(after)
    }

    fn new_server(&self, now: Now<'_>) -> Option<NodeId> {
        let highest = self.lifelines.last()?.id;
        Some(now.meaning.lifelines.last()?.id).filter(|id| *id > highest)
    }

    /// True if the last row itself tells this turning point.
    fn continues_last_row(&self, now: Now<'_>) -> bool {
        let Some((_, row)) = self.last_open() else {
            return false;
        };
        let is_same_moment = row.head.at == now.line.at;

        match (row.latest(), &now.meaning.fact) {
            (Outcome::Actions(_), Fact::Started { .. }) => is_same_moment,
            (Outcome::Actions(earlier), Fact::Action(command)) => {
                let is_alike =
                    discriminant(&earlier[0]) == discriminant(command) && verb_and_server(command).is_some();
                let are_repairs = repaired_by(&earlier[0]).and(repaired_by(command)).is_some();
                is_same_moment && row.is_scripted == now.meaning.is_scripted && (is_alike || are_repairs)
            }
            (Outcome::Election(election), Fact::Won { .. }) => {
                let is_candidate = now
                    .line
                    .node
                    .is_some_and(|id| election.candidates.contains_key(&id));
                election.winner.is_none() && is_candidate
            }
            // The old leader steps down when it is asked for its vote.
            (Outcome::Election(election), Fact::OfElection(_)) => election.winner.is_none(),
            (Outcome::Request(request), Fact::Appended { purpose, .. }) => {
                *purpose == Purpose::Members(Some(request.id))
            }
            (outcome, _) => {
                let is_change = outcome
                    .requests()
                    .iter()
                    .any(|own| matches!(own.ask, Ask::Members(_)));
                is_change && self.new_server(now).is_some()
            }
        }
    }

    /// Applies a fact to all that it concerns. Returns the row that it belongs to, which can be closed.
    fn row_for(&mut self, now: Now<'_>) -> Option<usize> {
        match now.meaning.cause.reason.as_deref() {
            Some(Reason::Violation(violation)) => return Some(self.violation(now, violation)),
            Some(Reason::Outsider(id)) => self.outsider = Some(*id),
            _ => {}
        }

        let node = now.line.node;
        match &now.meaning.fact {
            Fact::Detail => None,
            Fact::Other | Fact::Failed => Some(self.event(now)),
            Fact::Action(command) => Some(self.action(now, command)),
            Fact::Request { id, ask } => Some(self.request(now, *id, ask)),
            Fact::OfWorkload(id) => Some(self.request_of_workload(now, *id)),
            Fact::OfRequest(id) => id.map_or(self.latest_request, |id| self.row_of_request(id)),

            Fact::Campaign { term, is_pre_vote } => Some(self.campaign(now, node?, *term, *is_pre_vote)),
            Fact::OfElection(candidate) => self.of_candidate.get(candidate).copied(),
            Fact::Vote { candidate, term } => self.vote(node?, *candidate, *term),
            Fact::Won { term, votes } => Some(self.win(now, node?, *term, votes)),

            Fact::Appended {
                entry,
                purpose,
                members,
            } => Some(self.append(now, node?, entry, *purpose, members.as_ref())),
            Fact::OfEntries(entries) => self.row_of_copy(None, entries),
            Fact::Withheld(entries) => {
                self.requests.withhold(entries);
                self.row_of_copy(None, entries)
            }
            Fact::Saved {
                entries,
                snapshot,
                is_caught_up,
            } => {
                if let Some(last) = snapshot {
                    self.requests.save_snapshot(node?, *last);
                }
                self.save(now, node?, entries, *is_caught_up)
            }
            Fact::Committed(entries) => self.commit(now, entries),

            Fact::Started { unsynced, last } => Some(self.start(now, node?, unsynced, *last)),
            Fact::Behind(follower) => Some(self.repair(now, *follower, |_| {})),
            Fact::OfRepair(follower) => self.of_follower.get(follower).copied(),
            Fact::Deleted(entries) => Some(self.delete(now, node?, entries)),
            Fact::Installed { last, keeps_rest } => Some(self.install(now, node?, *last, *keeps_rest)),
            Fact::Snapshot => Some(self.snapshot(now, node?)),
        }
    }

    fn begin(&mut self, now: Now<'_>, outcome: Outcome) -> usize {
        // This row tells an effect of the step down, such as a refused read. So the election is above it.
        if self.deposed_at.take() == Some(now.line.at) {
            self.close();
        }

        self.kept.push(Row {
            first: self.passed,
            head: now.line.clone(),
            lines: Vec::new(),
            lifelines: Arc::clone(&now.meaning.lifelines),
            names: Arc::clone(&now.meaning.names),
            is_scripted: now.meaning.is_scripted,
            faults: Arc::clone(&now.meaning.faults),
            closed_by: None,
            states: vec![(self.passed, outcome)],
        });
        self.count() - 1
    }

    /// Returns the state of a row, if it is open.
    fn open_outcome(&self, row: usize) -> Option<&Outcome> {
        (row >= self.closed).then(|| self.kept[row - self.taken].latest())
    }

    /// Gives a row a new state from the current line on, if it is open.
    fn change(&mut self, row: usize, change: impl FnOnce(&mut Outcome)) {
        let Some(mut outcome) = self.open_outcome(row).cloned() else {
            return;
        };
        change(&mut outcome);

        let row = &mut self.kept[row - self.taken];
        if outcome != *row.latest() {
            row.states
                .pop_if(|(line, _)| self.forgets || *line == self.passed);
            row.states.push((self.passed, outcome));
        }
    }

    fn action(&mut self, now: Now<'_>, command: &Command) -> usize {
        // The command has closed each row that it does not continue.
        let Some((row, _)) = self.last_open() else {
            return self.begin(now, Outcome::Actions(vec![command.clone()]));
        };
        self.change(row, |outcome| {
            if let Outcome::Actions(commands) = outcome {
                commands.push(command.clone());
            }
        });
        row
    }

    fn event(&mut self, now: Now<'_>) -> usize {
        if let Some((number, row)) = self.last_open()
            && let &Outcome::Event(kind, count) = row.latest()
            && row.head.long == now.line.long
        {
            self.change(number, |outcome| *outcome = Outcome::Event(kind, count + 1));
            return number;
        }

        let leads = |own: &Lifeline| Some(own.id) == now.line.node && own.standing == Standing::Leader;
        let is_deposed = self.lifelines.iter().any(leads) && !now.meaning.lifelines.iter().any(leads);
        let kind = match now.meaning.fact {
            Fact::Failed => EventKind::Failure,
            _ if is_deposed => EventKind::Deposed,
            Fact::Other | Fact::Started { .. } => EventKind::Other,
            _ => self
                .new_server(now)
                .map_or(EventKind::Other, EventKind::NewServer),
        };
        self.begin(now, Outcome::Event(kind, 1))
    }
}
