//! Sorts the lines of the Story into rows, one for each [`RowContent`].
//!
//! A line finds its row by an identity: a candidate, a request ID, or an entry's index and term.
//!
//! **Invariant: a row is true at its position in the Story.** A command, a failure, a harm, and a
//! change of the leaders or the members close all rows above them, and a closed row never changes.
//! So a result never appears above its cause. A result that arrives later gets a new row.
//!
//! A row's *number* counts all earlier rows, including the removed ones, so it stays the same while
//! the row is open. Its *index* is its position in [`StoryRows::all`]. The `record_*` methods apply
//! a line, and return the number of the row that the line belongs to.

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
use self::violations::Damage;
use super::row::StoryRow;
use super::row_content::{RowContent, RowEventKind, command_verb_and_server, is_repair};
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

const fn to_entry_key(position: LogPosition) -> EntryKey {
    (position.index, position.term)
}

/// The line that is being added.
#[derive(Clone, Copy)]
struct IncomingStoryLine<'a> {
    line: &'a StoryLine,
    facts: &'a LineFacts,
}

/// The numbers of the rows into which later events of the same kind merge while the row is open.
/// Any command resets them, even a request, which closes no row.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct MergeableStoryRows {
    election: Option<usize>,
    workload: Option<usize>,
    /// By the leader of the [`EntriesWithoutRequests`](super::row_content::EntriesWithoutRequests).
    entries: BTreeMap<Option<NodeId>, usize>,
    snapshots: Option<usize>,
    /// By follower.
    repairs: BTreeMap<NodeId, usize>,
    /// The row that reports a violation that has done no harm yet. Later harmless violations get
    /// no row, even if this one is closed.
    side_effect: Option<usize>,
}

/// The rows of a run, in the order of their first lines, and the state that is needed to assign
/// the next line to a row. The maps refer to rows by their numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoryRows {
    rows: Vec<StoryRow>,
    /// Number of rows that are missing from `rows`. Invariant: `removed_count <= closed_count`.
    removed_count: usize,
    /// Number of closed rows. They come before all open rows.
    closed_count: usize,
    /// Number of lines added so far, which is also the index of the incoming line.
    line_count: usize,
    /// True if rows keep neither their lines nor their earlier states.
    discards_history: bool,
    /// The state of the servers before the incoming line.
    lifelines: Arc<[LifelineServerState]>,
    mergeable: MergeableStoryRows,
    /// The damage of the latest harm that has a row. Each such harm is worse than the one before.
    worst_harm: Option<Damage>,

    /// The row of each candidate's latest election.
    election_row_by_candidate: BTreeMap<NodeId, usize>,
    /// The latest term of each candidate, and the servers that have voted for it in that term.
    votes_by_candidate: BTreeMap<NodeId, (Term, BTreeSet<NodeId>)>,
    highest_won_term: Term,
    /// The removed server whose term deposed the last leader.
    outsider: Option<NodeId>,
    /// When a vote request last deposed a leader. The election's row reports that, and stays open.
    deposed_at: Option<VirtualTime>,

    requests: TrackedRequests,
    /// Indices of the lines that have changed one of `requests`.
    request_lines: Vec<usize>,
    /// The row of each workload request that has no answer yet.
    row_by_workload_request: BTreeMap<ProposalId, usize>,
    latest_request_row: Option<usize>,

    /// The row of each recent entry.
    row_by_entry: BTreeMap<EntryKey, usize>,
    /// The entries without a request that are neither committed nor lost, each with its row.
    undecided_entries: BTreeMap<EntryKey, (usize, LabelledLogEntry)>,

    /// The row of each server's latest restart or log repair.
    recovery_row_by_server: BTreeMap<NodeId, usize>,
    /// The followers whose log repair has begun but not finished, each with the time of its last step.
    lagging_followers: BTreeMap<NodeId, VirtualTime>,
}

impl StoryRows {
    /// Creates rows for a caller that never looks at earlier moments. If the caller also
    /// [takes](Self::take_closed) the closed rows, memory use does not grow during the run.
    pub fn without_history() -> Self {
        Self {
            discards_history: true,
            ..Self::default()
        }
    }

    /// Returns all rows that have not been removed.
    pub fn all(&self) -> &[StoryRow] {
        &self.rows
    }

    /// Closes all rows.
    pub fn close_all(&mut self) {
        self.close_rows_before(self.total_row_count());
    }

    /// Closes all open rows whose number is less than `end_row`.
    fn close_rows_before(&mut self, end_row: usize) {
        for row_number in self.closed_count..end_row {
            self.rows[row_number - self.removed_count].closed_by = Some(self.line_count);
        }
        self.closed_count = self.closed_count.max(end_row);
    }

    /// Removes the closed rows, and returns them.
    pub fn take_closed(&mut self) -> Vec<StoryRow> {
        let first_open_index = self.closed_count - self.removed_count;
        let closed_rows = self.rows.drain(..first_open_index).collect();
        self.removed_count = self.closed_count;
        closed_rows
    }

    /// Adds the next line, and returns the index of its row in [`all`](Self::all).
    pub fn add_line(&mut self, line: &StoryLine, facts: &LineFacts) -> usize {
        let incoming = IncomingStoryLine { line, facts };
        let old_row_count = self.total_row_count();
        let harm_row_index = self.find_row_of_causing_harm(incoming);

        self.close_rows_ended_by(incoming);
        if line.weight == Weight::Act {
            self.mergeable = MergeableStoryRows::default();
        }

        // A line finds no row if its outcome began earlier, for example before a save. It gets a
        // new row if it is important, or if there is no row to fold it into.
        let mut related_row = self.dispatch_line_to_event_handler(incoming);
        if related_row.is_none() && (line.weight >= Weight::Act || old_row_count == 0) {
            related_row = Some(self.record_standalone_event(incoming));
        }

        // Apply the line's other effects, which can begin further rows.
        self.record_answer(incoming);
        self.apply_stops_and_thaws_to_requests(incoming);
        self.requests.mark_vanished(&facts.vanished_entries);
        self.update_rows_of_changed_requests(incoming);
        let has_open_row = self.total_row_count() != self.closed_count;
        if !has_open_row && self.changes_servers_or_leaders(incoming) {
            self.record_standalone_event(incoming);
        }
        self.update_election_pending_flag(incoming);

        // Fold the line into the first row that it began, or else into its related row. A line is
        // shown where it happened, so the last row stands in for a closed one.
        let last_row = self.total_row_count() - 1;
        let has_begun_row = last_row >= old_row_count;
        let row_number = if has_begun_row {
            old_row_count
        } else {
            self.row_if_open(related_row).unwrap_or(last_row)
        };

        // The consequence of a harm is the exception. It adds nothing to the rows around it.
        let row_index = harm_row_index.unwrap_or(row_number.saturating_sub(self.removed_count));
        if !self.discards_history {
            self.rows[row_index].line_indices.push(self.line_count);
        }
        self.update_last_row_lifelines(incoming);

        self.lifelines = Arc::clone(&facts.lifelines);
        self.line_count += 1;
        row_index
    }

    /// Returns the number of rows, including the removed ones.
    fn total_row_count(&self) -> usize {
        self.removed_count + self.rows.len()
    }

    fn row_if_open(&self, row_number: Option<usize>) -> Option<usize> {
        row_number.filter(|number| *number >= self.closed_count)
    }

    /// Returns the last row with its number, or `None` if no row is open.
    fn last_open_row(&self) -> Option<(usize, &StoryRow)> {
        let last_number = self.total_row_count().checked_sub(1);
        let row_number = self.row_if_open(last_number)?;
        Some((row_number, self.rows.last()?))
    }

    /// Copies the server states of the incoming line to the last row, if that row is open.
    fn update_last_row_lifelines(&mut self, incoming: IncomingStoryLine<'_>) {
        if let Some((row_number, _)) = self.last_open_row() {
            self.rows[row_number - self.removed_count].lifelines = Arc::clone(&incoming.facts.lifelines);
        }
    }

    /// Closes the rows above a turning point, which is a line that changes what can happen next.
    /// Also closes the oldest rows if more than `OPEN_MAX` are open.
    fn close_rows_ended_by(&mut self, incoming: IncomingStoryLine<'_>) {
        let is_turning_point = match &incoming.facts.event {
            StoryEvent::Action(_) | StoryEvent::Failed | StoryEvent::Won { .. } => true,
            StoryEvent::Appended { purpose, .. } => matches!(purpose, AppendPurpose::Members(_)),
            _ => false,
        };
        if is_turning_point || self.changes_servers_or_leaders(incoming) {
            if self.continues_last_row(incoming) {
                self.close_rows_before(self.total_row_count() - 1);
            } else {
                self.close_all();
            }
            self.update_last_row_lifelines(incoming);

            // An election step changes the leaders if a vote request deposes one.
            let is_election_step = matches!(incoming.facts.event, StoryEvent::ElectionStep(_));
            self.deposed_at = is_election_step.then_some(incoming.line.at);
        }

        self.close_rows_before(self.total_row_count().saturating_sub(OPEN_MAX));
    }

    /// True if the incoming line changes which servers exist, which are down, or which lead.
    fn changes_servers_or_leaders(&self, incoming: IncomingStoryLine<'_>) -> bool {
        // The first line has nothing to be compared with.
        if self.lifelines.is_empty() {
            return false;
        }

        let coarse_state = |server: &LifelineServerState| {
            let is_down = server.role == LifelineRole::Down;
            let is_leader = server.role == LifelineRole::Leader;
            (server.id, is_down, is_leader)
        };
        let before = self.lifelines.iter().map(coarse_state);
        let after = incoming.facts.lifelines.iter().map(coarse_state);
        !before.eq(after)
    }

    /// Returns the server that first appears with the incoming line. A new server has the highest
    /// ID, and lifelines are sorted by ID.
    fn find_new_server(&self, incoming: IncomingStoryLine<'_>) -> Option<NodeId> {
        let highest_before = self.lifelines.last()?.id;
        let highest_after = incoming.facts.lifelines.last()?.id;
        (highest_after > highest_before).then_some(highest_after)
    }

    /// True if the incoming turning point is part of the last row, so that the row stays open.
    fn continues_last_row(&self, incoming: IncomingStoryLine<'_>) -> bool {
        let Some((_, row)) = self.last_open_row() else {
            return false;
        };
        let is_same_moment = row.head_line.at == incoming.line.at;

        match (row.latest_content(), &incoming.facts.event) {
            // A server starts because of the row's command.
            (RowContent::Actions(_), StoryEvent::Started { .. }) => is_same_moment,
            (RowContent::Actions(earlier_commands), StoryEvent::Action(command)) => {
                let has_same_author = row.is_scripted == incoming.facts.is_scripted;
                is_same_moment && has_same_author && can_share_row(&earlier_commands[0], command)
            }
            // One of the row's candidates wins.
            (RowContent::Election(election), StoryEvent::Won { .. }) => {
                let winner = incoming.line.node;
                let is_candidate = winner.is_some_and(|id| election.candidates.contains_key(&id));
                election.winner.is_none() && is_candidate
            }
            // The old leader steps down when it is asked for its vote.
            (RowContent::Election(election), StoryEvent::ElectionStep(_)) => election.winner.is_none(),
            // The leader appends the membership change that the row requested.
            (RowContent::Request(request), StoryEvent::Appended { purpose, .. }) => {
                *purpose == AppendPurpose::Members(Some(request.id))
            }
            // The row's membership change brings in a new server.
            (content, _) => {
                let mut requests = content.requests().iter();
                let is_membership_change =
                    requests.any(|request| matches!(request.content, RequestContent::Members(_)));
                is_membership_change && self.find_new_server(incoming).is_some()
            }
        }
    }

    /// Dispatches the incoming line to the handler for its event. Returns the number of the row
    /// that the line belongs to, which can be a closed row.
    fn dispatch_line_to_event_handler(&mut self, incoming: IncomingStoryLine<'_>) -> Option<usize> {
        match incoming.facts.cause.reason.as_deref() {
            Some(EventReason::Violation(violation)) => {
                return Some(self.record_violation(incoming, violation));
            }
            Some(EventReason::Outsider(id)) => self.outsider = Some(*id),
            _ => {}
        }

        let server = incoming.line.node;
        match &incoming.facts.event {
            StoryEvent::Detail => None,
            StoryEvent::Other | StoryEvent::Failed => Some(self.record_standalone_event(incoming)),
            StoryEvent::Action(command) => Some(self.record_command(incoming, command)),
            StoryEvent::Request {
                id,
                content,
                full_command,
            } => Some(self.record_request(incoming, *id, content, full_command.clone())),
            StoryEvent::WorkloadRequest(id) => Some(self.record_workload_request(incoming, *id)),
            StoryEvent::RequestStep(Some(id)) => self.find_request_row(*id),
            StoryEvent::RequestStep(None) => self.latest_request_row,

            StoryEvent::Campaign { term, is_pre_vote } => {
                Some(self.record_campaign(incoming, server?, *term, *is_pre_vote))
            }
            StoryEvent::ElectionStep(candidate) => self.election_row_by_candidate.get(candidate).copied(),
            StoryEvent::Vote { candidate, term } => self.record_vote(server?, *candidate, *term),
            StoryEvent::Won { term, votes } => {
                Some(self.record_election_win(incoming, server?, *term, votes))
            }

            StoryEvent::Appended {
                entry,
                purpose,
                members,
            } => Some(self.record_appended_entry(incoming, server?, entry, *purpose, members.as_ref())),
            StoryEvent::ReplicationStep(entries) => self.find_replication_row(None, entries),
            StoryEvent::Withheld(entries) => {
                self.requests.mark_withheld(entries);
                self.find_replication_row(None, entries)
            }
            StoryEvent::Saved {
                entries,
                snapshot,
                is_caught_up,
            } => {
                if let Some(snapshot_last) = snapshot {
                    self.requests.add_copies_in_snapshot(server?, *snapshot_last);
                }
                self.record_saved_entries(incoming, server?, entries, *is_caught_up)
            }
            StoryEvent::Committed(entries) => self.record_commit(incoming, entries),

            StoryEvent::Started { unsynced, last } => {
                Some(self.record_server_start(incoming, server?, unsynced, *last))
            }
            StoryEvent::Behind(follower) => self.record_lagging_follower(incoming, *follower),
            StoryEvent::RepairStep(follower) => {
                if let Some(last_step_time) = server.and_then(|id| self.lagging_followers.get_mut(&id)) {
                    *last_step_time = incoming.line.at;
                }
                self.recovery_row_by_server.get(follower).copied()
            }
            StoryEvent::Deleted(entries) => Some(self.record_deleted_entries(incoming, server?, entries)),
            StoryEvent::Installed { last, keeps_rest } => {
                Some(self.record_snapshot_installed(incoming, server?, *last, *keeps_rest))
            }
            StoryEvent::Snapshot => Some(self.record_snapshot_taken(incoming, server?)),
        }
    }

    /// Appends a row that begins with the incoming line, and returns its number.
    fn begin_row(&mut self, incoming: IncomingStoryLine<'_>, content: RowContent) -> usize {
        // A row that begins as a leader is deposed reports an effect of that, such as a refused
        // read. The election's row is above it, so the election must not change any more.
        let deposed_at = self.deposed_at.take();
        if deposed_at == Some(incoming.line.at) {
            self.close_all();
        }

        self.rows.push(StoryRow {
            first_line_index: self.line_count,
            head_line: incoming.line.clone(),
            line_indices: Vec::new(),
            lifelines: Arc::clone(&incoming.facts.lifelines),
            names: Arc::clone(&incoming.facts.names),
            is_scripted: incoming.facts.is_scripted,
            faults: Arc::clone(&incoming.facts.faults),
            closed_by: None,
            states: vec![(self.line_count, content)],
        });
        self.total_row_count() - 1
    }

    /// Returns the latest content of a row, or `None` if the row is closed.
    fn open_row_content(&self, row_number: usize) -> Option<&RowContent> {
        if row_number < self.closed_count {
            return None;
        }
        Some(self.rows[row_number - self.removed_count].latest_content())
    }

    /// Changes a row's content from the incoming line on. Does nothing if the row is closed.
    fn update_row(&mut self, row_number: usize, update: impl FnOnce(&mut RowContent)) {
        let Some(mut content) = self.open_row_content(row_number).cloned() else {
            return;
        };
        update(&mut content);

        let row = &mut self.rows[row_number - self.removed_count];
        if content == *row.latest_content() {
            return;
        }

        // A row keeps one state per line, or only its latest state if it has no history.
        row.states
            .pop_if(|(line, _)| self.discards_history || *line == self.line_count);
        row.states.push((self.line_count, content));
    }

    /// Adds a command that gets no answer to the last row, or to a new row.
    fn record_command(&mut self, incoming: IncomingStoryLine<'_>, command: &Command) -> usize {
        // The command has already closed each row that it does not continue.
        let Some((row_number, _)) = self.last_open_row() else {
            return self.begin_row(incoming, RowContent::Actions(vec![command.clone()]));
        };

        self.update_row(row_number, |content| {
            if let RowContent::Actions(commands) = content {
                commands.push(command.clone());
            }
        });
        row_number
    }

    /// Gives a row to an event that is not part of a larger outcome. If the event repeats the last
    /// row, it only increases that row's count.
    fn record_standalone_event(&mut self, incoming: IncomingStoryLine<'_>) -> usize {
        if let Some((row_number, row)) = self.last_open_row()
            && let &RowContent::Event(kind, count) = row.latest_content()
            && row.head_line.long == incoming.line.long
        {
            self.update_row(row_number, |content| {
                *content = RowContent::Event(kind, count + 1);
            });
            return row_number;
        }

        let kind = self.classify_standalone_event(incoming);
        self.begin_row(incoming, RowContent::Event(kind, 1))
    }

    fn classify_standalone_event(&self, incoming: IncomingStoryLine<'_>) -> RowEventKind {
        let is_subject_and_leader = |server: &LifelineServerState| {
            Some(server.id) == incoming.line.node && server.role == LifelineRole::Leader
        };
        let led_before = self.lifelines.iter().any(is_subject_and_leader);
        let leads_after = incoming.facts.lifelines.iter().any(is_subject_and_leader);

        match incoming.facts.event {
            StoryEvent::Failed => RowEventKind::Failure,
            _ if led_before && !leads_after => RowEventKind::Deposed,
            StoryEvent::Other | StoryEvent::Started { .. } => RowEventKind::Other,
            _ => match self.find_new_server(incoming) {
                Some(id) => RowEventKind::NewServer(id),
                None => RowEventKind::Other,
            },
        }
    }
}

/// True if one sentence can describe both commands: they do the same thing to a server, such as
/// crashing it, or they both end a fault.
fn can_share_row(first: &Command, second: &Command) -> bool {
    let have_same_verb =
        discriminant(first) == discriminant(second) && command_verb_and_server(second).is_some();
    let are_both_repairs = is_repair(first) && is_repair(second);
    have_same_verb || are_both_repairs
}
