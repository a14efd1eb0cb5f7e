//! Follows each request to its end: its entry, the copies of that, and its answer. This is the one place
//! that decides the fate of a write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::types::{Configuration, LogIndex, LogPosition, NodeId, ProposalId, Term, VirtualTime};

use super::{EntryKey, key};
use crate::explain::cause::StoryLineId;
use crate::explain::line_facts::{
    LabelledEntryRange, LabelledLogEntry, LifelineRole, LifelineServerState, RequestAnswer, RequestContent,
};
use crate::explain::story::row_content::{EntryFate, RequestStatus, TrackedRequest};

/// All requests, except those of the workload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TrackedRequests {
    /// Each with the row in which it was sent.
    all: BTreeMap<ProposalId, (TrackedRequest, usize)>,
    by_entry: BTreeMap<EntryKey, ProposalId>,
    /// The requests that the current line has touched, as they were before.
    before: BTreeMap<ProposalId, TrackedRequest>,
    /// The last committed entry. A new entry of an earlier term can't be committed.
    committed: Option<LogPosition>,
    /// The term and the configuration of the newest leader.
    members: (Term, Option<Arc<Configuration>>),
    /// The request that a retry would repeat.
    last_write: Option<ProposalId>,
}

/// Returns what the commit of some entries decides about this one.
pub(super) fn fate_after(committed: &LabelledEntryRange, (index, term): EntryKey) -> Option<EntryFate> {
    let last = committed.last()?;
    match committed.term_at(index) {
        Some(own) if own == term => Some(EntryFate::Committed),
        Some(_) => Some(EntryFate::Doomed),
        // The narrator has forgotten the entry, but one leader has appended both.
        None if index < last.index && term == last.term => Some(EntryFate::Committed),
        // The terms in a log never fall, so an entry of an earlier term can't follow.
        None => (index > last.index && term < last.term).then_some(EntryFate::Doomed),
    }
}

impl TrackedRequest {
    fn note_line(&mut self, before: &Self, line: StoryLineId) {
        if self.entry != before.entry {
            (self.lines.appended, self.lines.decided) = (Some(line), None);
        }
        if self.answer != before.answer {
            self.lines.answered = Some(line);
        }

        let is_decided = !matches!(self.fate, EntryFate::Open | EntryFate::Withheld);
        let is_overruled = self.is_committed() != before.is_committed();
        if is_decided && (self.lines.decided.is_none() || is_overruled) {
            self.lines.decided = Some(line);
        }
    }

    fn set_copy(&mut self, node: NodeId, has_copy: bool) {
        self.saving.take_if(|leader| *leader == node);
        if has_copy {
            self.holders.insert(node);
            return;
        }

        // If a rule is broken, even a committed entry can lose its last copy.
        let was_holder = self.holders.remove(&node);
        if was_holder && self.holders.is_empty() && self.fate == EntryFate::Committed {
            self.fate = EntryFate::Lost;
        }
    }
}

impl TrackedRequests {
    pub(super) fn get(&self, id: ProposalId) -> Option<&(TrackedRequest, usize)> {
        self.all.get(&id)
    }

    pub(super) fn insert(&mut self, request: TrackedRequest, row: usize) {
        if let (RequestContent::Retry(_), Some(earlier)) = (&request.content, self.last_write) {
            self.change(earlier, |earlier| earlier.is_repeated = true);
        }
        if matches!(
            request.content,
            RequestContent::Write(_) | RequestContent::InSession(_) | RequestContent::Retry(_)
        ) {
            self.last_write = Some(request.id);
        }

        self.all.insert(request.id, (request, row));
    }

    /// Returns the requests that were touched since the last call, as they were before. `line` has
    /// changed them.
    pub(super) fn take_touched(&mut self, line: StoryLineId) -> Vec<TrackedRequest> {
        let touched: Vec<TrackedRequest> = std::mem::take(&mut self.before).into_values().collect();
        for before in &touched {
            if let Some((request, _)) = self.all.get_mut(&before.id) {
                request.note_line(before, line);
            }
        }
        touched
    }

    fn change(&mut self, id: ProposalId, change: impl FnOnce(&mut TrackedRequest)) {
        let Some((request, _)) = self.all.get_mut(&id) else {
            return;
        };
        self.before.entry(id).or_insert_with(|| request.clone());

        change(request);
        if request.fate == EntryFate::Doomed && request.holders.is_empty() && request.saving.is_none() {
            request.fate = EntryFate::Lost;
        }
    }

    /// Changes the requests whose entries have this index or a later one, and are chosen.
    fn change_from(
        &mut self,
        first: LogIndex,
        is_chosen: impl Fn(EntryKey, &TrackedRequest) -> bool,
        change: impl Fn(EntryKey, &mut TrackedRequest),
    ) {
        let later = self.by_entry.range((first, Term::default())..);
        let later = later.map(|(entry, id)| (*entry, *id));
        let chosen: Vec<_> = later
            .filter(|(entry, id)| is_chosen(*entry, &self.all[id].0))
            .collect();
        for (entry, id) in chosen {
            self.change(id, |request| change(entry, request));
        }
    }

    fn change_among(&mut self, entries: &LabelledEntryRange, change: impl Fn(&mut TrackedRequest)) {
        let of_term = |&(first, last): &(LogIndex, LogPosition)| {
            let range = self.by_entry.range((first, last.term)..=key(last));
            range.filter(move |((_, term), _)| *term == last.term)
        };
        let ids: BTreeSet<ProposalId> = entries
            .terms
            .iter()
            .flat_map(of_term)
            .map(|(_, id)| *id)
            .collect();
        for id in ids {
            self.change(id, &change);
        }
    }

    pub(super) fn answer(&mut self, id: ProposalId, answer: &RequestAnswer, refusal: Option<&str>) {
        self.change(id, |request| {
            request.answer = Some(answer.clone());
            request.refusal = refusal.map(str::to_owned);
        });
    }

    pub(super) fn newest_members(&self) -> Option<Arc<Configuration>> {
        self.members.1.clone()
    }

    /// The configuration of the newest leader decides which copies of an open entry count.
    pub(super) fn set_members(&mut self, term: Term, members: Option<&Arc<Configuration>>) {
        if term < self.members.0 {
            return;
        }
        let (_, before) = std::mem::replace(&mut self.members, (term, members.cloned()));
        if before.as_ref() != members {
            let is_open =
                |_, request: &TrackedRequest| matches!(request.fate, EntryFate::Open | EntryFate::Withheld);
            self.change_from(LogIndex::GENESIS, is_open, |_, request| {
                request.members = members.cloned();
            });
        }
    }

    /// Returns the writes that a server has got, but has neither appended nor answered.
    fn without_entry_at(&self, node: NodeId) -> impl Iterator<Item = &TrackedRequest> {
        let requests = self.all.values().map(|(request, _)| request);
        requests.filter(move |request| {
            let is_write = matches!(
                request.content,
                RequestContent::Write(_) | RequestContent::InSession(_) | RequestContent::Retry(_)
            );
            let is_open = matches!(request.status(), RequestStatus::Waits | RequestStatus::Unanswered);
            is_write && is_open && request.node == Some(node) && request.entry.is_none()
        })
    }

    pub(super) fn thaw(&mut self, node: NodeId, now: VirtualTime) {
        let queued = self.without_entry_at(node).filter(|own| own.taken_at.is_none());
        for id in queued.map(|own| own.id).collect::<Vec<_>>() {
            self.change(id, |request| request.taken_at = Some(now));
        }
    }

    /// A server stops. The writes that it has not taken yet are lost, and so is one on which it has failed.
    pub(super) fn drop_untaken(&mut self, node: NodeId, failed_at: Option<VirtualTime>) {
        let is_lost = |own: &&TrackedRequest| own.taken_at.is_none() || own.taken_at == failed_at;
        let lost = self.without_entry_at(node).filter(is_lost);
        for id in lost.map(|own| own.id).collect::<Vec<_>>() {
            self.change(id, |request| request.fate = EntryFate::Lost);
        }
    }

    pub(super) fn append(
        &mut self,
        id: ProposalId,
        leader: NodeId,
        entry: &LabelledLogEntry,
        members: Option<&Arc<Configuration>>,
    ) {
        let Some((request, _)) = self.all.get(&id) else {
            return;
        };
        if matches!(request.content, RequestContent::Read(..)) || request.fate == EntryFate::Committed {
            return;
        }

        // A forwarded request can reach a second leader.
        if let Some(earlier) = &request.entry {
            self.by_entry.remove(&key(earlier.position));
        }
        self.by_entry.insert(key(entry.position), id);

        let is_doomed = self.committed.is_some_and(|last| entry.position.term < last.term);
        self.change(id, |request| {
            let own = request.entry.insert(entry.clone());
            // The narrator knows a command only by the order of the requests.
            if let RequestContent::Write(name) = &request.content {
                own.name.clone_from(name);
            }
            request.fate = if is_doomed {
                EntryFate::Doomed
            } else {
                EntryFate::Open
            };
            request.holders.clear();
            request.members = members.cloned();
            (request.server, request.saving) = (Some(leader), Some(leader));
        });
    }

    pub(super) fn add_copies(&mut self, node: NodeId, entries: &LabelledEntryRange) {
        self.change_among(entries, |request| request.set_copy(node, true));
    }

    pub(super) fn delete_copies(&mut self, node: NodeId, entries: &LabelledEntryRange) {
        self.change_among(entries, |request| request.set_copy(node, false));
    }

    /// Sets the copies of one server. `has_copy` returns `None` if it can't tell.
    fn set_copies(&mut self, node: NodeId, has_copy: impl Fn(EntryKey, &TrackedRequest) -> Option<bool>) {
        let is_news = |entry, request: &TrackedRequest| {
            let differs = |has| has != request.holders.contains(&node) || request.saving == Some(node);
            has_copy(entry, request).is_some_and(differs)
        };
        self.change_from(LogIndex::GENESIS, is_news, |entry, request| {
            request.set_copy(node, has_copy(entry, request) == Some(true));
        });
    }

    /// A snapshot contains the committed entries up to `last`, and replaces all others.
    pub(super) fn install(&mut self, node: NodeId, last: LogIndex, keeps_rest: bool) {
        self.set_copies(node, |(index, _), request| {
            if index <= last {
                (request.fate != EntryFate::Committed).then_some(false)
            } else {
                (!keeps_rest).then_some(false)
            }
        });
    }

    /// The entries in a snapshot count as copies once that is on disk.
    pub(super) fn save_snapshot(&mut self, node: NodeId, last: LogIndex) {
        self.set_copies(node, |(index, _), request| {
            (index <= last && request.is_committed()).then_some(true)
        });
    }

    /// A power failure can undo a deletion or a snapshot. The last entry of the restarted server shows that.
    pub(super) fn recover(&mut self, node: NodeId, last: LogPosition) {
        self.set_copies(node, |(index, term), _| {
            if index > last.index || term > last.term {
                Some(false)
            } else {
                (term == last.term).then_some(true)
            }
        });
    }

    /// A server that has stopped no longer saves anything.
    pub(super) fn note_stops(&mut self, lifelines: &[LifelineServerState]) {
        let is_stopped = |_, request: &TrackedRequest| {
            let is_its =
                |own: &LifelineServerState| Some(own.id) == request.saving && own.role == LifelineRole::Down;
            lifelines.iter().any(is_its)
        };
        self.change_from(LogIndex::GENESIS, is_stopped, |_, request| request.saving = None);
    }

    pub(super) fn withhold(&mut self, entries: &LabelledEntryRange) {
        self.change_among(entries, |request| {
            if request.fate == EntryFate::Open {
                request.fate = EntryFate::Withheld;
            }
        });
    }

    /// `leader` is `None` if a follower has only learned of the commit.
    pub(super) fn commit(&mut self, entries: &LabelledEntryRange, leader: Option<NodeId>) {
        let (Some((first, _)), Some(last)) = (entries.terms.first(), entries.last()) else {
            return;
        };
        let first = self
            .committed
            .map_or(LogIndex::GENESIS, |known| known.index.min(*first));
        self.committed = self.committed.max(Some(last));

        let is_decided = |entry, request: &TrackedRequest| match (request.fate, fate_after(entries, entry)) {
            (EntryFate::Open | EntryFate::Withheld, Some(_)) => true,
            // If a rule is broken, a leader can overrule another one.
            (EntryFate::Committed, Some(EntryFate::Doomed))
            | (EntryFate::Doomed, Some(EntryFate::Committed)) => leader.is_some(),
            _ => false,
        };
        self.change_from(first, is_decided, |entry, request| {
            request.fate = fate_after(entries, entry).unwrap_or(request.fate);
            request.committer = leader.filter(|_| request.fate == EntryFate::Committed);
        });
    }
}
