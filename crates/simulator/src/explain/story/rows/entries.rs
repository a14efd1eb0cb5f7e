//! The rows of requests and entries.

use std::collections::BTreeSet;
use std::sync::Arc;

use raft_consensus::types::{Configuration, NodeId, ProposalId};

use super::requests::fate_after;
use super::{IncomingStoryLine, StoryRows, key};
use crate::explain::cause::{EventReason, StoryLineId};
use crate::explain::line_facts::{
    AppendPurpose, LabelledEntryRange, LabelledLogEntry, LifelineRole, LifelineServerState, RequestAnswer,
    RequestContent, StoryEvent,
};
use crate::explain::story::row_content::{
    EntriesWithoutRequests, EntryFate, RequestStoryLineIds, RowContent, TrackedRequest, WorkloadSummary,
};
use crate::playground::{Command, Mark};

/// Maximum number of entries whose later lines find their row. It is more than the narrator remembers.
const ENTRIES_MAX: usize = 4096;

impl StoryRows {
    pub(super) fn request(
        &mut self,
        current: IncomingStoryLine<'_>,
        id: ProposalId,
        content: &RequestContent,
    ) -> usize {
        let is_frozen = |own: &LifelineServerState| Some(own.id) == current.line.node && own.is_frozen;
        let leaders = current
            .facts
            .lifelines
            .iter()
            .filter(|own| own.role == LifelineRole::Leader);
        let leader = leaders.max_by_key(|own| own.term).map(|own| own.id);

        // The line of a change of the members names the server that it is about.
        let receiver = match content {
            RequestContent::Members(_) | RequestContent::Transfer(_) | RequestContent::Other(_) => None,
            _ => current.line.node.or(leader),
        };
        let request = TrackedRequest {
            server: receiver,
            id,
            at: current.line.at,
            node: current.line.node,
            content: content.clone(),
            answer: None,
            entry: None,
            holders: BTreeSet::new(),
            members: self.requests.newest_members(),
            refusal: None,
            lines: RequestStoryLineIds {
                sent: StoryLineId(current.line.ordinal),
                ..RequestStoryLineIds::default()
            },
            committer: None,
            fate: EntryFate::Open,
            is_repeated: false,
            saving: None,
            taken_at: (!current.facts.lifelines.iter().any(is_frozen)).then_some(current.line.at),
        };
        let row = self.begin(current, RowContent::Request(request.clone()));
        self.requests.insert(request, row);
        *self.latest_request.insert(row)
    }

    pub(super) fn request_of_workload(&mut self, current: IncomingStoryLine<'_>, id: ProposalId) -> usize {
        let row = self.change_workload(current, |workload| workload.waiting += 1);
        self.of_workload.insert(id, row);
        *self.latest_request.insert(row)
    }

    fn change_workload(
        &mut self,
        current: IncomingStoryLine<'_>,
        change: impl FnOnce(&mut WorkloadSummary),
    ) -> usize {
        let row = self.if_open(self.joinable.workload);
        let row =
            row.unwrap_or_else(|| self.begin(current, RowContent::Workload(WorkloadSummary::default())));

        let waiting = self.of_workload.len();
        self.change(row, |content| {
            if let RowContent::Workload(workload) = content {
                workload.waiting = waiting;
                change(workload);
            }
        });
        *self.joinable.workload.insert(row)
    }

    pub(super) fn row_of_request(&self, id: ProposalId) -> Option<usize> {
        let own = self.requests.get(id).map(|(_, row)| row);
        own.or(self.of_workload.get(&id)).copied()
    }

    pub(super) fn note_answer(&mut self, current: IncomingStoryLine<'_>) {
        let Some((id, answer)) = &current.facts.answer else {
            return;
        };
        if self.of_workload.remove(id).is_none() {
            let refusal = match current.facts.cause.reason.as_deref() {
                Some(EventReason::Refusal(words)) => Some(words.as_str()),
                _ => None,
            };
            return self.requests.answer(*id, answer, refusal);
        }

        self.change_workload(current, |workload| match answer {
            RequestAnswer::Done(_) => workload.done += 1,
            RequestAnswer::Refused => workload.refused += 1,
            RequestAnswer::Unknown => workload.unknown += 1,
        });
    }

    /// Tells what this line has done to requests: in their own rows, or else in new ones.
    pub(super) fn tell_requests(&mut self, current: IncomingStoryLine<'_>) {
        if self.has_changed_servers(current) {
            self.requests.note_stops(&current.facts.lifelines);
        }
        match (&current.facts.event, current.line.node) {
            (StoryEvent::Action(Command::Thaw(node)), _) => self.requests.thaw(*node, current.line.at),
            (StoryEvent::Failed, Some(node)) => self.requests.drop_untaken(node, Some(current.line.at)),
            (StoryEvent::Action(Command::Crash(node) | Command::CutPower(node) | Command::Tear(node)), _) => {
                self.requests.drop_untaken(*node, None);
            }
            _ => {}
        }

        let touched = self.requests.take_touched(StoryLineId(current.line.ordinal));
        if !touched.is_empty() && !self.forgets {
            self.request_lines.push(self.passed);
        }

        let mut results = Vec::new();
        for before in touched {
            let (request, row) = self
                .requests
                .get(before.id)
                .cloned()
                .expect("no request is removed");
            let is_withheld = request.fate == EntryFate::Withheld && before.fate != EntryFate::Withheld;
            if row >= self.closed {
                self.change(row, |content| *content = RowContent::Request(request));
            } else if request.status() != before.status() || is_withheld {
                results.push(request);
            }
        }

        let is_plain = |request: &TrackedRequest| {
            matches!(request.content, RequestContent::Write(_)) && !request.is_repeated
        };
        let are_alike = |one: &TrackedRequest, other: &TrackedRequest| {
            is_plain(one) && is_plain(other) && one.status() == other.status()
        };
        for alike in results.chunk_by(are_alike) {
            self.begin(current, RowContent::Results(alike.to_vec()));
        }
    }

    pub(super) fn append(
        &mut self,
        current: IncomingStoryLine<'_>,
        leader: NodeId,
        entry: &LabelledLogEntry,
        purpose: AppendPurpose,
        members: Option<&Arc<Configuration>>,
    ) -> usize {
        self.requests.set_members(entry.position.term, members);
        let row = match purpose {
            AppendPurpose::Election => self.of_candidate.get(&leader).copied(),
            AppendPurpose::Request(id) | AppendPurpose::Members(Some(id)) => {
                self.requests.append(id, leader, entry, members);
                self.row_of_request(id)
            }
            AppendPurpose::Read => self.latest_request,
            AppendPurpose::Members(None) => None,
        };

        // A forwarded change of the members can have closed its own row, and all others.
        let is_untold = matches!(purpose, AppendPurpose::Members(_)) && self.last_open().is_none();
        let row = match row {
            Some(_) if is_untold => self.event(current),
            Some(row) => row,
            None => {
                let row = self.list_entry(current, Some(leader), entry);
                self.unasked.insert(key(entry.position), (row, entry.clone()));
                row
            }
        };

        self.of_entry.insert(key(entry.position), row);
        if self.of_entry.len() > ENTRIES_MAX {
            self.of_entry.pop_first();
        }
        row
    }

    /// Adds an entry without a request to a row.
    fn list_entry(
        &mut self,
        current: IncomingStoryLine<'_>,
        leader: Option<NodeId>,
        entry: &LabelledLogEntry,
    ) -> usize {
        let row = self.if_open(self.joinable.entries.get(&leader).copied());
        let row = row.unwrap_or_else(|| {
            let entries = EntriesWithoutRequests {
                leader,
                first: entry.clone(),
                last: entry.clone(),
                count: 0,
                committed: 0,
                lost: 0,
            };
            self.begin(current, RowContent::Entries(entries))
        });

        self.joinable.entries.insert(leader, row);
        self.change(row, |content| {
            if let RowContent::Entries(entries) = content {
                entries.count += 1;
                entries.last = entry.clone();
            }
        });
        row
    }

    pub(super) fn commit(
        &mut self,
        current: IncomingStoryLine<'_>,
        committed: &LabelledEntryRange,
    ) -> Option<usize> {
        let leader = current
            .line
            .node
            .filter(|_| current.line.mark == Some(Mark::Commit));
        self.requests.commit(committed, leader);

        let decided = self
            .unasked
            .keys()
            .filter_map(|own| Some((*own, fate_after(committed, *own)?)));
        for (own, fate) in decided.collect::<Vec<_>>() {
            let (row, entry) = self.unasked.remove(&own)?;
            let row = self.if_open(Some(row));
            let row = row.unwrap_or_else(|| self.list_entry(current, None, &entry));
            self.change(row, |content| match (content, fate) {
                (RowContent::Entries(entries), EntryFate::Committed) => entries.committed += 1,
                (RowContent::Entries(entries), _) => entries.lost += 1,
                _ => {}
            });
        }

        // A follower that catches up learns about old entries.
        self.row_of_copy(current.line.node.filter(|_| leader.is_none()), committed)
    }

    /// Returns the row of the last entry, or the follower's restart or repair if that is later.
    pub(super) fn row_of_copy(
        &self,
        follower: Option<NodeId>,
        entries: &LabelledEntryRange,
    ) -> Option<usize> {
        let of_entry = entries.last().and_then(|last| self.of_entry.get(&key(last)));
        let of_follower = follower.and_then(|id| self.of_follower.get(&id));
        of_entry.max(of_follower).copied()
    }
}
