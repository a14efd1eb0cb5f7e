//! Sorts the lines of the Story into rows, one for each [`RowContent`].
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

use self::requests::TrackedRequests;
use super::row::StoryRow;
use super::row_content::{RowContent, RowEventKind, repaired_by, verb_and_server};
use super::{StoryLine, Weight};
use crate::explain::cause::EventReason;
use crate::explain::line_facts::{
    AppendPurpose, LabelledLogEntry, LifelineRole, LifelineServerState, LineFacts, RequestContent, StoryEvent,
};
use crate::playground::Command;

/// Maximum number of open rows. It bounds the memory of a long run in which nothing closes them.
const OPEN_MAX: usize = 256;

/// The identity of an entry. Unlike a `LogPosition`, it is ordered by index.
type EntryKey = (LogIndex, Term);

const fn key(position: LogPosition) -> EntryKey {
    (position.index, position.term)
}

/// The line that is being added.
#[derive(Clone, Copy)]
struct IncomingStoryLine<'a> {
    line: &'a StoryLine,
    facts: &'a LineFacts,
}

/// The rows that repeats can join while they are open. A request ends that, too.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct MergeableStoryRows {
    election: Option<usize>,
    workload: Option<usize>,
    /// By the leader of the [`EntriesWithoutRequests`](super::row_content::EntriesWithoutRequests).
    entries: BTreeMap<Option<NodeId>, usize>,
    snapshots: Option<usize>,
    repairs: BTreeMap<NodeId, usize>,
    /// The row that has told a step on the way to a harm. Later steps get none, even if it is closed.
    side_effect: Option<usize>,
}

/// The rows of a run, in the order of their first lines. The maps lead to rows by their numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoryRows {
    kept: Vec<StoryRow>,
    /// The number of rows before `kept`. Invariant: `taken <= closed`.
    taken: usize,
    /// The number of closed rows.
    closed: usize,
    /// The number of lines so far.
    passed: usize,
    /// True if rows keep neither their lines nor their earlier states.
    forgets: bool,
    /// The servers after the last line.
    lifelines: Arc<[LifelineServerState]>,
    joinable: MergeableStoryRows,

    /// The latest election of each candidate.
    of_candidate: BTreeMap<NodeId, usize>,
    /// The latest term of each candidate, and the servers that have voted for it in that term.
    votes: BTreeMap<NodeId, (Term, BTreeSet<NodeId>)>,
    won_term: Term,
    /// The removed server that has deposed the last leader.
    outsider: Option<NodeId>,
    /// When a vote request last deposed a leader. The election's row tells that, and stays open.
    deposed_at: Option<VirtualTime>,

    requests: TrackedRequests,
    /// The lines that have changed one of them.
    request_lines: Vec<usize>,
    /// The workload's requests that have no answer yet.
    of_workload: BTreeMap<ProposalId, usize>,
    latest_request: Option<usize>,

    /// The latest entries.
    of_entry: BTreeMap<EntryKey, usize>,
    /// The entries without a request that are neither committed nor lost.
    unasked: BTreeMap<EntryKey, (usize, LabelledLogEntry)>,

    /// The latest restart or repair of each server.
    of_follower: BTreeMap<NodeId, usize>,
    behind: BTreeSet<NodeId>,
}

impl StoryRows {
    /// Creates rows for a reader that never goes back. If it [takes](Self::take_closed) them, their memory
    /// does not grow with the time of the run.
    pub fn without_past() -> Self {
        Self {
            forgets: true,
            ..Self::default()
        }
    }

    /// Returns the rows that were not taken.
    pub fn all(&self) -> &[StoryRow] {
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
    pub fn take_closed(&mut self) -> Vec<StoryRow> {
        let rows = self.kept.drain(..self.closed - self.taken).collect();
        self.taken = self.closed;
        rows
    }

    /// Adds the next line, and returns the place of its row in [`all`](Self::all).
    pub fn add(&mut self, line: &StoryLine, facts: &LineFacts) -> usize {
        let current = IncomingStoryLine { line, facts };
        let count = self.count();
        self.close_above(current);
        if line.weight == Weight::Act {
            self.joinable = MergeableStoryRows::default();
        }

        let found = match self.row_for(current) {
            // The beginning of its outcome is unknown, for example because it is before a save.
            None if line.weight >= Weight::Act || count == 0 => Some(self.event(current)),
            found => found,
        };
        self.note_answer(current);
        self.tell_requests(current);
        if self.count() == self.closed && self.has_changed_servers(current) {
            self.event(current);
        }
        self.follow_candidates(current);

        // A line is folded where it has happened, so not into a closed row.
        let last = self.count() - 1;
        let begun = (last >= count).then_some(count);
        let row = begun.or(self.if_open(found)).unwrap_or(last);
        if !self.forgets {
            self.kept[row - self.taken].lines.push(self.passed);
        }
        self.show_servers_in_last_row(current);

        self.lifelines = Arc::clone(&facts.lifelines);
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
    fn last_open(&self) -> Option<(usize, &StoryRow)> {
        self.if_open(self.count().checked_sub(1)).zip(self.kept.last())
    }

    fn show_servers_in_last_row(&mut self, current: IncomingStoryLine<'_>) {
        if let Some((row, _)) = self.last_open() {
            self.kept[row - self.taken].lifelines = Arc::clone(&current.facts.lifelines);
        }
    }

    /// Closes the rows above a line that changes what can happen.
    fn close_above(&mut self, current: IncomingStoryLine<'_>) {
        let is_turning_point = match &current.facts.event {
            StoryEvent::Action(_) | StoryEvent::Failed | StoryEvent::Won { .. } => true,
            StoryEvent::Appended { purpose, .. } => matches!(purpose, AppendPurpose::Members(_)),
            _ => false,
        };
        if is_turning_point || self.has_changed_servers(current) {
            self.close_up_to(self.count() - usize::from(self.continues_last_row(current)));
            self.show_servers_in_last_row(current);
            self.deposed_at =
                matches!(current.facts.event, StoryEvent::OfElection(_)).then_some(current.line.at);
        }
        self.close_up_to(self.count().saturating_sub(OPEN_MAX));
    }

    /// True if other servers run or lead than at the line before.
    fn has_changed_servers(&self, current: IncomingStoryLine<'_>) -> bool {
        let shape = |own: &LifelineServerState| {
            (
                own.id,
                own.role == LifelineRole::Down,
                own.role == LifelineRole::Leader,
            )
        };
        let after = current.facts.lifelines.iter().map(shape);
        !self.lifelines.is_empty() && !self.lifelines.iter().map(shape).eq(after)
    }

    fn new_server(&self, current: IncomingStoryLine<'_>) -> Option<NodeId> {
        let highest = self.lifelines.last()?.id;
        Some(current.facts.lifelines.last()?.id).filter(|id| *id > highest)
    }

    /// True if the last row itself tells this turning point.
    fn continues_last_row(&self, current: IncomingStoryLine<'_>) -> bool {
        let Some((_, row)) = self.last_open() else {
            return false;
        };
        let is_same_moment = row.head.at == current.line.at;

        match (row.latest(), &current.facts.event) {
            (RowContent::Actions(_), StoryEvent::Started { .. }) => is_same_moment,
            (RowContent::Actions(earlier), StoryEvent::Action(command)) => {
                let is_alike =
                    discriminant(&earlier[0]) == discriminant(command) && verb_and_server(command).is_some();
                let are_repairs = repaired_by(&earlier[0]).and(repaired_by(command)).is_some();
                is_same_moment && row.is_scripted == current.facts.is_scripted && (is_alike || are_repairs)
            }
            (RowContent::Election(election), StoryEvent::Won { .. }) => {
                let is_candidate = current
                    .line
                    .node
                    .is_some_and(|id| election.candidates.contains_key(&id));
                election.winner.is_none() && is_candidate
            }
            // The old leader steps down when it is asked for its vote.
            (RowContent::Election(election), StoryEvent::OfElection(_)) => election.winner.is_none(),
            (RowContent::Request(request), StoryEvent::Appended { purpose, .. }) => {
                *purpose == AppendPurpose::Members(Some(request.id))
            }
            (content, _) => {
                let is_change = content
                    .requests()
                    .iter()
                    .any(|own| matches!(own.content, RequestContent::Members(_)));
                is_change && self.new_server(current).is_some()
            }
        }
    }

    /// Applies a fact to all that it concerns. Returns the row that it belongs to, which can be closed.
    fn row_for(&mut self, current: IncomingStoryLine<'_>) -> Option<usize> {
        match current.facts.cause.reason.as_deref() {
            Some(EventReason::Violation(violation)) => return Some(self.violation(current, violation)),
            Some(EventReason::Outsider(id)) => self.outsider = Some(*id),
            _ => {}
        }

        let node = current.line.node;
        match &current.facts.event {
            StoryEvent::Detail => None,
            StoryEvent::Other | StoryEvent::Failed => Some(self.event(current)),
            StoryEvent::Action(command) => Some(self.action(current, command)),
            StoryEvent::Request { id, content } => Some(self.request(current, *id, content)),
            StoryEvent::OfWorkload(id) => Some(self.request_of_workload(current, *id)),
            StoryEvent::OfRequest(id) => id.map_or(self.latest_request, |id| self.row_of_request(id)),

            StoryEvent::Campaign { term, is_pre_vote } => {
                Some(self.campaign(current, node?, *term, *is_pre_vote))
            }
            StoryEvent::OfElection(candidate) => self.of_candidate.get(candidate).copied(),
            StoryEvent::Vote { candidate, term } => self.vote(node?, *candidate, *term),
            StoryEvent::Won { term, votes } => Some(self.win(current, node?, *term, votes)),

            StoryEvent::Appended {
                entry,
                purpose,
                members,
            } => Some(self.append(current, node?, entry, *purpose, members.as_ref())),
            StoryEvent::OfEntries(entries) => self.row_of_copy(None, entries),
            StoryEvent::Withheld(entries) => {
                self.requests.withhold(entries);
                self.row_of_copy(None, entries)
            }
            StoryEvent::Saved {
                entries,
                snapshot,
                is_caught_up,
            } => {
                if let Some(last) = snapshot {
                    self.requests.save_snapshot(node?, *last);
                }
                self.save(current, node?, entries, *is_caught_up)
            }
            StoryEvent::Committed(entries) => self.commit(current, entries),

            StoryEvent::Started { unsynced, last } => Some(self.start(current, node?, unsynced, *last)),
            StoryEvent::Behind(follower) => Some(self.repair(current, *follower, |_| {})),
            StoryEvent::OfRepair(follower) => self.of_follower.get(follower).copied(),
            StoryEvent::Deleted(entries) => Some(self.delete(current, node?, entries)),
            StoryEvent::Installed { last, keeps_rest } => {
                Some(self.install(current, node?, *last, *keeps_rest))
            }
            StoryEvent::Snapshot => Some(self.snapshot(current, node?)),
        }
    }

    fn begin(&mut self, current: IncomingStoryLine<'_>, content: RowContent) -> usize {
        // This row tells an effect of the step down, such as a refused read. So the election is above it.
        if self.deposed_at.take() == Some(current.line.at) {
            self.close();
        }

        self.kept.push(StoryRow {
            first: self.passed,
            head: current.line.clone(),
            lines: Vec::new(),
            lifelines: Arc::clone(&current.facts.lifelines),
            names: Arc::clone(&current.facts.names),
            is_scripted: current.facts.is_scripted,
            faults: Arc::clone(&current.facts.faults),
            closed_by: None,
            states: vec![(self.passed, content)],
        });
        self.count() - 1
    }

    /// Returns the state of a row, if it is open.
    fn open_outcome(&self, row: usize) -> Option<&RowContent> {
        (row >= self.closed).then(|| self.kept[row - self.taken].latest())
    }

    /// Gives a row a new state from the current line on, if it is open.
    fn change(&mut self, row: usize, change: impl FnOnce(&mut RowContent)) {
        let Some(mut content) = self.open_outcome(row).cloned() else {
            return;
        };
        change(&mut content);

        let row = &mut self.kept[row - self.taken];
        if content != *row.latest() {
            row.states
                .pop_if(|(line, _)| self.forgets || *line == self.passed);
            row.states.push((self.passed, content));
        }
    }

    fn action(&mut self, current: IncomingStoryLine<'_>, command: &Command) -> usize {
        // The command has closed each row that it does not continue.
        let Some((row, _)) = self.last_open() else {
            return self.begin(current, RowContent::Actions(vec![command.clone()]));
        };
        self.change(row, |content| {
            if let RowContent::Actions(commands) = content {
                commands.push(command.clone());
            }
        });
        row
    }

    fn event(&mut self, current: IncomingStoryLine<'_>) -> usize {
        if let Some((number, row)) = self.last_open()
            && let &RowContent::Event(kind, count) = row.latest()
            && row.head.long == current.line.long
        {
            self.change(number, |content| *content = RowContent::Event(kind, count + 1));
            return number;
        }

        let leads =
            |own: &LifelineServerState| Some(own.id) == current.line.node && own.role == LifelineRole::Leader;
        let is_deposed = self.lifelines.iter().any(leads) && !current.facts.lifelines.iter().any(leads);
        let kind = match current.facts.event {
            StoryEvent::Failed => RowEventKind::Failure,
            _ if is_deposed => RowEventKind::Deposed,
            StoryEvent::Other | StoryEvent::Started { .. } => RowEventKind::Other,
            _ => self
                .new_server(current)
                .map_or(RowEventKind::Other, RowEventKind::NewServer),
        };
        self.begin(current, RowContent::Event(kind, 1))
    }
}
