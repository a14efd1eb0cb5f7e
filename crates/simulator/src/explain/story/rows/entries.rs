//! The rows of requests and entries.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{Configuration, NodeId, ProposalId};

use super::requests::fate_after_commit;
use super::violations::Damage;
use super::{IncomingStoryLine, StoryRows, to_entry_key};
use crate::explain::cause::{EventReason, StoryLineId};
use crate::explain::line_facts::{
    AppendPurpose, LabelledEntryRange, LabelledLogEntry, LifelineRole, LifelineServerState, RequestAnswer,
    RequestContent, StoryEvent,
};
use crate::explain::story::row_content::{
    EntriesWithoutRequests, EntryFate, RequestStoryLineIds, RowContent, TrackedRequest, WorkloadSummary,
};
use crate::playground::{AnswerVerdict, Command, Mark};

/// Maximum number of entries whose later lines find their row. It is more than the narrator remembers.
const ENTRIES_MAX: usize = 4096;

impl StoryRows {
    /// Begins a row for a new request, and starts to track the request.
    pub(super) fn record_request(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        id: ProposalId,
        content: &RequestContent,
        full_command: Option<String>,
    ) -> usize {
        let IncomingStoryLine { line, facts } = incoming;

        // The line of a membership change names the server that it is about, not its receiver.
        let receiver = match content {
            RequestContent::Members(_) | RequestContent::Transfer(_) | RequestContent::Other(_) => None,
            _ => line.node.or(find_newest_leader(&facts.lifelines)),
        };

        // A frozen server only takes the request when it thaws.
        let mut servers = facts.lifelines.iter();
        let is_server_frozen = servers.any(|server| Some(server.id) == line.node && server.is_frozen);
        let taken_at = if is_server_frozen { None } else { Some(line.at) };

        let request = TrackedRequest {
            server: receiver,
            id,
            at: line.at,
            node: line.node,
            content: content.clone(),
            full_command,
            answer: None,
            verdict: AnswerVerdict::Right,
            entry: None,
            holders: BTreeSet::new(),
            members: self.requests.newest_configuration(),
            threshold: facts.faults.threshold(),
            refusal: None,
            lines: RequestStoryLineIds {
                sent: StoryLineId(line.ordinal),
                ..RequestStoryLineIds::default()
            },
            committer: None,
            newer_leader: receiver.and_then(|server| find_successor(&facts.lifelines, server)),
            fate: EntryFate::Open,
            was_retried: false,
            saving_leader: None,
            taken_at,
        };

        let row_number = self.begin_row(incoming, RowContent::Request(request.clone()));
        self.requests.insert(request, row_number);
        self.latest_request_row = Some(row_number);
        row_number
    }

    /// Counts a new request of the workload's clients as waiting.
    pub(super) fn record_workload_request(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        id: ProposalId,
    ) -> usize {
        let row_number = self.update_or_begin_workload_row(incoming, |workload| workload.waiting += 1);
        self.row_by_workload_request.insert(id, row_number);
        self.latest_request_row = Some(row_number);
        row_number
    }

    /// Changes the counts in the open workload row, or in a new one. Returns the row's number.
    fn update_or_begin_workload_row(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        update: impl FnOnce(&mut WorkloadSummary),
    ) -> usize {
        let row_number = self
            .row_if_open(self.mergeable.workload)
            .unwrap_or_else(|| self.begin_row(incoming, RowContent::Workload(WorkloadSummary::default())));
        self.mergeable.workload = Some(row_number);

        let waiting = self.row_by_workload_request.len();
        self.update_row(row_number, |content| {
            if let RowContent::Workload(workload) = content {
                workload.waiting = waiting;
                update(workload);
            }
        });
        row_number
    }

    /// Returns the number of the row in which a request was sent, by a command or by the workload.
    pub(super) fn find_request_row(&self, id: ProposalId) -> Option<usize> {
        match self.requests.get(id) {
            Some((_, row_number)) => Some(*row_number),
            None => self.row_by_workload_request.get(&id).copied(),
        }
    }

    /// If the incoming line answers a client, stores the answer in the tracked request, or counts
    /// it in the workload's row.
    pub(super) fn record_answer(&mut self, incoming: IncomingStoryLine<'_>) {
        let Some((id, answer)) = &incoming.facts.answer else {
            return;
        };

        let workload_row = self.row_by_workload_request.remove(id);
        if workload_row.is_some() {
            self.update_or_begin_workload_row(incoming, |workload| match answer {
                RequestAnswer::Done(_) => workload.done += 1,
                RequestAnswer::Refused => workload.refused += 1,
                RequestAnswer::Unknown => workload.unknown += 1,
            });
            return;
        }

        let refusal = match incoming.facts.cause.reason.as_deref() {
            Some(EventReason::Refusal(reason)) => Some(reason.as_str()),
            _ => None,
        };
        self.requests
            .set_answer(*id, answer, incoming.facts.verdict, refusal);
    }

    /// Updates the unfinished writes of a server that stops or thaws with the incoming line.
    pub(super) fn apply_stops_and_thaws_to_requests(&mut self, incoming: IncomingStoryLine<'_>) {
        let now = incoming.line.at;
        match (&incoming.facts.event, incoming.line.node) {
            (StoryEvent::Action(Command::Thaw(server)), _) => {
                self.requests.mark_queued_writes_taken(*server, now);
            }
            (StoryEvent::Failed, Some(server)) => self.requests.mark_queued_writes_lost(server, Some(now)),
            // A crashed server keeps what it has written, and so may one whose write is torn.
            (StoryEvent::Action(Command::Crash(server) | Command::Tear(server)), _) => {
                self.requests.mark_queued_writes_lost(*server, None);
            }
            (
                StoryEvent::Action(Command::CutPower(server) | Command::ReplaceDisk { node: server, .. }),
                _,
            ) => {
                self.requests.mark_queued_writes_lost(*server, None);
                self.requests.cancel_saves_of_leader(*server);
            }
            _ => {}
        }
    }

    /// Shows how the incoming line changed the tracked requests. A request updates its row while
    /// that is open. After that, only a new status is reported, in a new row of results.
    pub(super) fn update_rows_of_changed_requests(&mut self, incoming: IncomingStoryLine<'_>) {
        let previous_states = self
            .requests
            .attribute_pending_updates_to_line(StoryLineId(incoming.line.ordinal));
        if !previous_states.is_empty() && !self.discards_history {
            self.request_lines.push(self.line_count);
        }

        let mut late_results = Vec::new();
        for previous in previous_states {
            let (request, row_number) = self
                .requests
                .get(previous.id)
                .cloned()
                .expect("no request is removed");
            let is_newly_withheld = request.is_withheld() && !previous.is_withheld();
            if row_number >= self.closed_count {
                self.update_row(row_number, |content| *content = RowContent::Request(request));
            } else if request.status() != previous.status() || is_newly_withheld {
                late_results.push(request);
            }
        }

        for requests in late_results.chunk_by(can_share_results_row) {
            self.begin_row(incoming, RowContent::Results(requests.to_vec()));
        }
    }

    /// Assigns a leader's new entry to the row of the election or the request that caused it. An
    /// entry without a known cause goes to a row of entries.
    pub(super) fn record_appended_entry(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        leader: NodeId,
        entry: &LabelledLogEntry,
        purpose: AppendPurpose,
        members: Option<&Arc<Configuration>>,
    ) -> usize {
        let entry_key = to_entry_key(entry.position);
        self.requests.update_configuration(entry.position.term, members);
        if matches!(purpose, AppendPurpose::Members(_)) {
            self.requests.update_voters_of_committed(leader, members);
        }

        let cause_row = match purpose {
            AppendPurpose::Election => self.election_row_by_candidate.get(&leader).copied(),
            AppendPurpose::Request(id) | AppendPurpose::Members(Some(id)) => {
                let has_one_log = incoming.facts.faults.threshold() == Threshold::Majority
                    && self.worst_harm != Some(Damage::TheLog);
                self.requests
                    .attach_entry(id, leader, entry, members, has_one_log);
                self.find_request_row(id)
            }
            AppendPurpose::Read => self.latest_request_row,
            AppendPurpose::Members(None) => None,
        };

        // A forwarded membership change can have closed all rows, including that of its request.
        let needs_new_row = matches!(purpose, AppendPurpose::Members(_)) && self.last_open_row().is_none();
        let row_number = match cause_row {
            Some(_) if needs_new_row => self.record_standalone_event(incoming),
            Some(row_number) => row_number,
            None => {
                let row_number = self.add_to_entries_row(incoming, Some(leader), entry);
                self.undecided_entries
                    .insert(entry_key, (row_number, entry.clone()));
                row_number
            }
        };

        // Remember the row for later lines about this entry.
        self.row_by_entry.insert(entry_key, row_number);
        if self.row_by_entry.len() > ENTRIES_MAX {
            self.row_by_entry.pop_first();
        }
        row_number
    }

    /// Adds an entry without a request to the open row of `leader`'s entries, or to a new one.
    /// Returns the row's number.
    fn add_to_entries_row(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        leader: Option<NodeId>,
        entry: &LabelledLogEntry,
    ) -> usize {
        let open_row = self.row_if_open(self.mergeable.entries.get(&leader).copied());
        let row_number = open_row.unwrap_or_else(|| {
            let entries = EntriesWithoutRequests {
                leader,
                first: entry.clone(),
                last: entry.clone(),
                count: 0,
                committed: 0,
                lost: 0,
            };
            self.begin_row(incoming, RowContent::Entries(entries))
        });
        self.mergeable.entries.insert(leader, row_number);

        self.update_row(row_number, |content| {
            if let RowContent::Entries(entries) = content {
                entries.count += 1;
                entries.last = entry.clone();
            }
        });
        row_number
    }

    /// Marks the requests and entries that a commit decides as committed or lost.
    pub(super) fn record_commit(
        &mut self,
        incoming: IncomingStoryLine<'_>,
        committed: &LabelledEntryRange,
    ) -> Option<usize> {
        // Only the line of a leader's commit has the mark. A follower merely learns of a commit.
        let server = incoming.line.node;
        let is_by_leader = incoming.line.mark == Some(Mark::Commit);
        let leader = if is_by_leader { server } else { None };
        self.requests.apply_commit(committed, leader);

        let mut decided_entries = Vec::new();
        for &entry_key in self.undecided_entries.keys() {
            if let Some(fate) = fate_after_commit(committed, entry_key) {
                decided_entries.push((entry_key, fate));
            }
        }

        // Count each result in the entry's row, or in a later row if that one is closed.
        for (entry_key, fate) in decided_entries {
            let (original_row, entry) = self.undecided_entries.remove(&entry_key)?;
            let row_number = self
                .row_if_open(Some(original_row))
                .unwrap_or_else(|| self.add_to_entries_row(incoming, None, &entry));
            self.update_row(row_number, |content| match (content, fate) {
                (RowContent::Entries(entries), EntryFate::Committed) => entries.committed += 1,
                (RowContent::Entries(entries), _) => entries.lost += 1,
                _ => {}
            });
        }

        // A follower that learns about old entries does so as a part of catching up.
        let follower = if is_by_leader { None } else { server };
        self.find_replication_row(follower, committed)
    }

    /// Returns the row for a step in the replication of `entries`. That is the row of the last
    /// entry, or the row of the follower's restart or repair if that comes later.
    pub(super) fn find_replication_row(
        &self,
        follower: Option<NodeId>,
        entries: &LabelledEntryRange,
    ) -> Option<usize> {
        let entry_row = entries
            .last_position()
            .and_then(|last| self.row_by_entry.get(&to_entry_key(last)));
        let recovery_row = follower.and_then(|id| self.recovery_row_by_server.get(&id));
        entry_row.max(recovery_row).copied()
    }
}

/// Returns the leader with the highest term.
fn find_newest_leader(servers: &[LifelineServerState]) -> Option<NodeId> {
    let leaders = servers
        .iter()
        .filter(|server| server.role == LifelineRole::Leader);
    let newest_leader = leaders.max_by_key(|leader| leader.term)?;
    Some(newest_leader.id)
}

/// Returns the newest leader, if `id` still believes that it leads an earlier term.
fn find_successor(servers: &[LifelineServerState], id: NodeId) -> Option<NodeId> {
    let find_server = |id: NodeId| servers.iter().find(|server| server.id == id);
    let server = find_server(id)?;
    let newest_leader = find_server(find_newest_leader(servers)?)?;

    let is_replaced = server.role == LifelineRole::Leader && server.term < newest_leader.term;
    is_replaced.then_some(newest_leader.id)
}

/// True if both requests are writes that were never retried, and have the same status.
fn can_share_results_row(first: &TrackedRequest, second: &TrackedRequest) -> bool {
    let is_plain_write = |request: &TrackedRequest| {
        matches!(request.content, RequestContent::Write(_)) && !request.was_retried
    };
    is_plain_write(first) && is_plain_write(second) && first.status() == second.status()
}
