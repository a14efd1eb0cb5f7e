//! Tracks each request to its end: its entry, the copies of that entry, and its answer. This is the
//! only place that decides the fate of a write.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, ProposalId, Term, VirtualTime};

use super::{EntryKey, to_entry_key};
use crate::explain::cause::StoryLineId;
use crate::explain::line_facts::{LabelledEntryRange, LabelledLogEntry, RequestAnswer, RequestContent};
use crate::explain::story::row_content::{EntryFate, RequestStatus, TrackedRequest};
use crate::playground::AnswerVerdict;

/// The current state of all requests, except those of the workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TrackedRequests {
    /// Each request, with the number of the row in which it was sent.
    by_id: BTreeMap<ProposalId, (TrackedRequest, usize)>,
    id_by_entry: BTreeMap<EntryKey, ProposalId>,
    /// The requests that the incoming line has updated, as they were before that line.
    previous_states: BTreeMap<ProposalId, TrackedRequest>,
    /// The last committed entry. A new entry of an earlier term can't be committed.
    last_committed: Option<LogPosition>,
    /// The highest term in which a leader has appended an entry.
    newest_leader_term: Term,
    /// The configuration of the leader of `newest_leader_term`, if it is known.
    newest_configuration: Option<Arc<Configuration>>,
    /// The request that a retry would repeat.
    last_write: Option<ProposalId>,
}

/// Returns what the commit of a range of entries means for the entry at `index` and `term`, or
/// `None` if it decides nothing about that entry.
pub(super) fn fate_after_commit(
    committed: &LabelledEntryRange,
    (index, term): EntryKey,
) -> Option<EntryFate> {
    let last = committed.last_position()?;
    match committed.term_at(index) {
        Some(committed_term) if committed_term == term => Some(EntryFate::Committed),
        // A different entry is committed at this index.
        Some(_) => Some(EntryFate::Doomed),
        // The narrator has forgotten the entry, but the same leader appended it before `last`.
        None if index < last.index && term == last.term => Some(EntryFate::Committed),
        // The terms in a log never decrease, so an entry of an earlier term can't follow `last`.
        None if index > last.index && term < last.term => Some(EntryFate::Doomed),
        None => None,
    }
}

impl TrackedRequest {
    /// True if the request carries a command for the state machine, in a session or not.
    pub const fn is_any_write(&self) -> bool {
        matches!(
            self.content,
            RequestContent::Write(_) | RequestContent::InSession(_) | RequestContent::Retry(_)
        )
    }

    /// True if the request's entry is not committed, but still can be.
    const fn is_undecided(&self) -> bool {
        matches!(self.fate, EntryFate::Open | EntryFate::Withheld)
    }

    /// True if enough voters have the request's entry to elect a leader among themselves.
    fn has_enough_copies(&self) -> bool {
        let Some(members) = &self.members else {
            return false;
        };
        members.electorates().all(|voters| {
            voters.intersection(&self.holders).count() >= self.threshold.count_needed(voters.len())
        })
    }

    /// Stores `line` as the line of each step that the request took since its `previous` state.
    fn assign_line_to_new_steps(&mut self, previous: &Self, line: StoryLineId) {
        if self.entry != previous.entry {
            self.lines.appended = Some(line);
            self.lines.decided = None;
        }
        if self.answer != previous.answer {
            self.lines.answered = Some(line);
        }

        // The first decision counts, unless a later one reverses whether the entry is committed.
        let is_first_decision = self.lines.decided.is_none();
        let is_overruled = self.is_committed() != previous.is_committed();
        if !self.is_undecided() && (is_first_decision || is_overruled) {
            self.lines.decided = Some(line);
        }
    }

    /// Records whether a server has the request's entry on disk.
    fn set_has_copy(&mut self, server: NodeId, has_copy: bool) {
        if self.saving_leader == Some(server) {
            self.saving_leader = None;
        }

        if has_copy {
            self.holders.insert(server);
        } else {
            self.holders.remove(&server);
        }
    }
}

impl TrackedRequests {
    /// Returns a request, with the number of the row in which it was sent.
    pub(super) fn get(&self, id: ProposalId) -> Option<&(TrackedRequest, usize)> {
        self.by_id.get(&id)
    }

    /// Starts to track a request. If it is a retry, marks the write that it repeats.
    pub(super) fn insert(&mut self, request: TrackedRequest, row_number: usize) {
        if matches!(request.content, RequestContent::Retry(_))
            && let Some(repeated_id) = self.last_write
        {
            self.update_request(repeated_id, |repeated| repeated.was_retried = true);
        }
        if request.is_any_write() {
            self.last_write = Some(request.id);
        }

        self.by_id.insert(request.id, (request, row_number));
    }

    /// Attributes all updates since the last call to `line`. Returns the updated requests as they
    /// were before that line.
    pub(super) fn attribute_pending_updates_to_line(&mut self, line: StoryLineId) -> Vec<TrackedRequest> {
        let previous_states: Vec<TrackedRequest> =
            std::mem::take(&mut self.previous_states).into_values().collect();
        for previous in &previous_states {
            if let Some((request, _)) = self.by_id.get_mut(&previous.id) {
                request.assign_line_to_new_steps(previous, line);
            }
        }
        previous_states
    }

    /// Changes a request, and remembers its previous state for `finish_line`. Ignores unknown IDs.
    fn update_request(&mut self, id: ProposalId, update: impl FnOnce(&mut TrackedRequest)) {
        let Some((request, _)) = self.by_id.get_mut(&id) else {
            return;
        };
        self.previous_states.entry(id).or_insert_with(|| request.clone());

        update(request);

        // A doomed entry is lost as soon as no server has it, or is about to save it.
        let has_no_copy = request.holders.is_empty() && request.saving_leader.is_none();
        if request.fate == EntryFate::Doomed && has_no_copy {
            request.fate = EntryFate::Lost;
        }
    }

    /// Changes each request that has an entry at `first_index` or later, if `is_match` accepts it.
    fn update_matching_requests(
        &mut self,
        first_index: LogIndex,
        is_match: impl Fn(EntryKey, &TrackedRequest) -> bool,
        update: impl Fn(EntryKey, &mut TrackedRequest),
    ) {
        let mut matches = Vec::new();
        for (&entry_key, &id) in self.id_by_entry.range((first_index, Term::default())..) {
            let (request, _) = &self.by_id[&id];
            if is_match(entry_key, request) {
                matches.push((entry_key, id));
            }
        }

        for (entry_key, id) in matches {
            self.update_request(id, |request| update(entry_key, request));
        }
    }

    /// Changes each request whose entry is one of `entries`, with the same index and term.
    fn update_requests_in_range(
        &mut self,
        entries: &LabelledEntryRange,
        update: impl Fn(&mut TrackedRequest),
    ) {
        let mut ids = BTreeSet::new();
        for &(first_index, last) in &entries.terms {
            // Keys are sorted by index first, so this range also has entries of other terms.
            let keys = (first_index, last.term)..=to_entry_key(last);
            for (&(_, term), &id) in self.id_by_entry.range(keys) {
                if term == last.term {
                    ids.insert(id);
                }
            }
        }

        for id in ids {
            self.update_request(id, &update);
        }
    }

    /// Stores the answer that a request's client got, and the server's reason if it refused.
    pub(super) fn set_answer(
        &mut self,
        id: ProposalId,
        answer: &RequestAnswer,
        verdict: AnswerVerdict,
        refusal: Option<&str>,
    ) {
        self.update_request(id, |request| {
            request.answer = Some(answer.clone());
            request.verdict = verdict;
            request.refusal = refusal.map(str::to_owned);
        });
    }

    /// Returns the configuration of the newest leader, if it is known.
    pub(super) fn newest_configuration(&self) -> Option<Arc<Configuration>> {
        self.newest_configuration.clone()
    }

    /// Adopts the configuration of the leader of `term`, unless a newer leader is known. The newest
    /// leader's configuration decides which copies of an undecided entry count.
    pub(super) fn update_configuration(&mut self, term: Term, configuration: Option<&Arc<Configuration>>) {
        if term < self.newest_leader_term {
            return;
        }

        let has_changed = self.newest_configuration.as_ref() != configuration;
        self.newest_leader_term = term;
        self.newest_configuration = configuration.cloned();

        if has_changed {
            self.update_matching_requests(
                LogIndex::GENESIS,
                |_, request| request.is_undecided(),
                |_, request| request.members = configuration.cloned(),
            );
        }
    }

    /// Adopts a leader's new configuration for the committed entries that it has. The leader of a
    /// second cluster has none of them.
    pub(super) fn update_voters_of_committed(
        &mut self,
        leader: NodeId,
        configuration: Option<&Arc<Configuration>>,
    ) {
        for (request, _) in self.by_id.values_mut() {
            if request.is_committed() && request.holders.contains(&leader) {
                request.members = configuration.cloned();
            }
        }
    }

    /// Returns the writes that were sent to a server, which has neither appended nor decided them.
    fn unappended_writes_at(&self, server: NodeId) -> impl Iterator<Item = &TrackedRequest> {
        let requests = self.by_id.values().map(|(request, _)| request);
        requests.filter(move |request| {
            let is_open = matches!(
                request.status(),
                RequestStatus::Pending | RequestStatus::Unanswered
            );
            request.is_any_write() && is_open && request.node == Some(server) && request.entry.is_none()
        })
    }

    /// Records that a thawed server takes the writes that were queued while it was frozen.
    pub(super) fn mark_queued_writes_taken(&mut self, server: NodeId, now: VirtualTime) {
        let queued_ids: Vec<ProposalId> = self
            .unappended_writes_at(server)
            .filter(|write| write.taken_at.is_none())
            .map(|write| write.id)
            .collect();

        for id in queued_ids {
            self.update_request(id, |request| request.taken_at = Some(now));
        }
    }

    /// Marks the writes that a stopped server had not taken yet as lost. If the server failed by
    /// itself, a write that it took at `failed_at` is lost, too.
    pub(super) fn mark_queued_writes_lost(&mut self, server: NodeId, failed_at: Option<VirtualTime>) {
        let lost_ids: Vec<ProposalId> = self
            .unappended_writes_at(server)
            .filter(|write| write.taken_at.is_none() || write.taken_at == failed_at)
            .map(|write| write.id)
            .collect();

        for id in lost_ids {
            self.update_request(id, |request| request.fate = EntryFate::Lost);
        }
    }

    /// Links a request to the entry that `leader` has appended for it. Ignores reads, and requests
    /// that are already committed. `has_one_log` is false if two leaders may both be able to commit.
    pub(super) fn attach_entry(
        &mut self,
        id: ProposalId,
        leader: NodeId,
        entry: &LabelledLogEntry,
        members: Option<&Arc<Configuration>>,
        has_one_log: bool,
    ) {
        let Some((request, _)) = self.by_id.get(&id) else {
            return;
        };
        if matches!(request.content, RequestContent::Read(..)) || request.is_committed() {
            return;
        }

        // A forwarded request can reach a second leader. Only its latest entry is tracked.
        if let Some(earlier_entry) = &request.entry {
            self.id_by_entry.remove(&to_entry_key(earlier_entry.position));
        }
        self.id_by_entry.insert(to_entry_key(entry.position), id);

        // A stale leader's entry can't be committed once an entry of a later term is.
        let is_stale = self
            .last_committed
            .is_some_and(|last| entry.position.term < last.term);
        let fate = if is_stale && has_one_log {
            EntryFate::Doomed
        } else {
            EntryFate::Open
        };

        self.update_request(id, |request| {
            // The narrator infers an entry's command from the order of the requests, so prefer the
            // name in the request itself.
            let mut labelled_entry = entry.clone();
            if let RequestContent::Write(name) = &request.content {
                labelled_entry.name.clone_from(name);
            }

            request.entry = Some(labelled_entry);
            request.fate = fate;
            request.holders.clear();
            request.members = members.cloned();
            request.server = Some(leader);
            request.saving_leader = Some(leader);
        });
    }

    /// Records that a server has these entries on disk.
    pub(super) fn add_copies(&mut self, server: NodeId, entries: &LabelledEntryRange) {
        self.update_requests_in_range(entries, |request| request.set_has_copy(server, true));
    }

    /// Records that a server has deleted these entries.
    pub(super) fn remove_copies(&mut self, server: NodeId, entries: &LabelledEntryRange) {
        self.update_requests_in_range(entries, |request| request.set_has_copy(server, false));
    }

    /// Asks `has_copy` for each tracked entry whether a server has it on disk, and stores the
    /// answers. If `has_copy` returns `None`, the entry's request stays as it is.
    fn reassess_copies(
        &mut self,
        server: NodeId,
        has_copy: impl Fn(EntryKey, &TrackedRequest) -> Option<bool>,
    ) {
        let needs_update = |entry_key, request: &TrackedRequest| {
            let Some(is_holder) = has_copy(entry_key, request) else {
                return false;
            };
            let was_holder = request.holders.contains(&server);
            is_holder != was_holder || request.saving_leader == Some(server)
        };

        self.update_matching_requests(LogIndex::GENESIS, needs_update, |entry_key, request| {
            let is_holder = has_copy(entry_key, request) == Some(true);
            request.set_has_copy(server, is_holder);
        });
    }

    /// Removes the copies that a server loses by installing a snapshot. The snapshot contains only
    /// the committed entries up to `snapshot_last`. Later entries survive if `keeps_rest` is true.
    pub(super) fn remove_copies_replaced_by_snapshot(
        &mut self,
        server: NodeId,
        snapshot_last: LogIndex,
        keeps_rest: bool,
    ) {
        self.reassess_copies(server, |(index, _), request| {
            let survives = if index <= snapshot_last {
                request.is_committed()
            } else {
                keeps_rest
            };
            if survives { None } else { Some(false) }
        });
    }

    /// Counts the committed entries up to `snapshot_last` as copies, once a server has that
    /// snapshot on disk.
    pub(super) fn add_copies_in_snapshot(&mut self, server: NodeId, snapshot_last: LogIndex) {
        self.reassess_copies(server, |(index, _), request| {
            let is_in_snapshot = index <= snapshot_last && request.is_committed();
            if is_in_snapshot { Some(true) } else { None }
        });
    }

    /// Infers a restarted server's copies from the last entry on its disk. A power failure can have
    /// undone a deletion or a snapshot.
    pub(super) fn correct_copies_after_restart(&mut self, server: NodeId, last_on_disk: LogPosition) {
        self.reassess_copies(server, |(index, term), _| {
            if index > last_on_disk.index {
                return Some(false);
            }
            match term.cmp(&last_on_disk.term) {
                // The terms in a log never decrease.
                Ordering::Greater => Some(false),
                // The same leader appended this entry no later than the last one.
                Ordering::Equal => Some(true),
                Ordering::Less => None,
            }
        });
    }

    /// Stops waiting for the copies that a leader was still saving when it lost its unsynced writes.
    pub(super) fn cancel_saves_of_leader(&mut self, leader: NodeId) {
        self.update_matching_requests(
            LogIndex::GENESIS,
            |_, request| request.saving_leader == Some(leader),
            |_, request| request.saving_leader = None,
        );
    }

    /// Marks the requests as lost whose entries no log and no message has any more.
    pub(super) fn mark_vanished(&mut self, positions: &[LogPosition]) {
        for position in positions {
            let Some(&id) = self.id_by_entry.get(&to_entry_key(*position)) else {
                continue;
            };

            self.update_request(id, |request| {
                // A server that has forwarded the request can send it to the next leader.
                let is_forwarded = request.node.is_some() && request.node != request.server;
                if !is_forwarded || request.answer.is_some() {
                    request.fate = EntryFate::Lost;
                    request.holders.clear();
                    request.saving_leader = None;
                }
            });
        }
    }

    /// Marks open entries that a majority has, but that the leader must not commit yet (§5.4.2).
    pub(super) fn mark_withheld(&mut self, entries: &LabelledEntryRange) {
        self.update_requests_in_range(entries, |request| {
            if request.fate == EntryFate::Open {
                request.fate = EntryFate::Withheld;
            }
        });
    }

    /// Marks the requests that the commit of `entries` decides as committed or doomed. `leader` is
    /// `None` if a follower has only learned of the commit.
    pub(super) fn apply_commit(&mut self, entries: &LabelledEntryRange, leader: Option<NodeId>) {
        let Some(&(first_index, _)) = entries.terms.first() else {
            return;
        };

        // `entries` lacks those that the narrator has forgotten, so go back to the previous commit.
        let search_from = match self.last_committed {
            Some(previous) => previous.index.min(first_index),
            None => LogIndex::GENESIS,
        };
        self.last_committed = self.last_committed.max(entries.last_position());

        let is_decided_by_commit = |entry_key, request: &TrackedRequest| {
            let new_fate = fate_after_commit(entries, entry_key);
            match (request.fate, new_fate) {
                (EntryFate::Open | EntryFate::Withheld, Some(_)) => true,
                // After a violation, a leader can overrule another one. But if the entry's own
                // cluster can go on with it, there are two clusters, and the entry is not lost.
                (EntryFate::Committed, Some(EntryFate::Doomed)) => {
                    leader.is_some() && !request.has_enough_copies()
                }
                (EntryFate::Doomed, Some(EntryFate::Committed)) => leader.is_some(),
                _ => false,
            }
        };
        self.update_matching_requests(search_from, is_decided_by_commit, |entry_key, request| {
            request.fate = fate_after_commit(entries, entry_key).unwrap_or(request.fate);
            request.committer = if request.is_committed() { leader } else { None };
        });
    }
}
