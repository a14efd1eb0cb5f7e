//! The narrator's memory of a server.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Configuration, Entry, Envelope, LogIndex, LogPosition, Message,
    MessageKind, NodeId, Payload, Term, VirtualTime,
};
use raft_consensus::{Event, IgnoreReason, IgnoredInput, RoleName};

use crate::explain::decision::ConsistencyCheck;
use crate::explain::faults::{FaultHistory, SLOW_SYNC};
use crate::playground::{Condition, NodeView, RoleView, Timer};

/// Maximum number of remembered entries per server.
const ENTRIES_KEPT: usize = 1024;

/// The known state of a server.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub(crate) struct NarratorNodeMemory {
    pub(crate) term: Term,
    pub(crate) role: RoleDetails,
    pub(crate) is_down: bool,
    pub(super) is_frozen: bool,
    /// Its vote in this term. `None` also if that is unknown.
    pub(crate) vote: Option<NodeId>,
    /// The time at which that vote is on disk, once its write has begun.
    pub(crate) vote_saved_at: Option<VirtualTime>,
    /// The end of its last slow write.
    pub(crate) slow_write_end: VirtualTime,
    /// The time at which it last heard a leader.
    pub(super) leader_heard_at: Option<VirtualTime>,
    /// The time of the last answer of each follower.
    pub(crate) answer_times: BTreeMap<NodeId, VirtualTime>,
    /// The time of its last restart.
    pub(crate) restarted_at: Option<VirtualTime>,
    /// Its configuration. `None` if that is unknown.
    pub(crate) members: Option<Arc<Configuration>>,
    pub(crate) commit: LogIndex,
    pub(crate) durable: LogIndex,
    /// The last index of a snapshot that the server is writing to its disk.
    pub(crate) installing_snapshot: Option<LogIndex>,
    /// The last received message. It caused the server's next events.
    pub(crate) last_received: Option<Envelope>,
    /// The duration of the election timer that has just expired.
    pub(crate) expired_timer_length: Option<Duration>,
    /// True if the user fired the timer.
    pub(crate) is_timer_forced: bool,
    /// The moment at which the user last made its election timer expire together with others.
    pub(super) timer_tied_at: Option<VirtualTime>,
    /// True if the server is not a voter in the last known configuration.
    pub(crate) is_non_voter: bool,
    /// True if the election timer expired without an election, and no message has arrived since.
    pub(crate) has_skipped_election: bool,
    /// The consistency check that the first unsaved entries passed, unless a line has reported it.
    pub(crate) unreported_check: Option<ConsistencyCheck>,
    pub(super) last_repair_step: LastLogRepairStep,
    /// The old term of the last heartbeat that it has refused.
    pub(super) last_stale_term: Option<Term>,
    pub(super) entries: BTreeMap<LogIndex, Entry>,
}

/// The latest step in the repair of a follower's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum LastLogRepairStep {
    /// Nothing has happened since it last appended entries.
    #[default]
    None,
    /// In this term, it has refused a request with this previous entry.
    Refused(Term, LogPosition),
    /// It has deleted entries.
    Deleted,
}

/// The role of a server, with details.
#[derive(Clone, Debug, Default)]
pub(crate) enum RoleDetails {
    /// A follower.
    #[default]
    Follower,
    /// A pre-candidate.
    PreCandidate,
    /// A candidate.
    Candidate {
        /// The voters that the candidate asks. `None` after this was reported.
        asking: Option<BTreeSet<NodeId>>,
    },
    /// A leader.
    Leader {
        /// The last entry that each follower has acknowledged.
        match_indices: BTreeMap<NodeId, LogIndex>,
        /// The last entry for which the story says that it can't be committed yet.
        withheld: Option<LogPosition>,
    },
}

/// Returns `None` for an empty configuration, which stands for an unknown one in a foreign log.
fn configuration_if_known(configuration: Arc<Configuration>) -> Option<Arc<Configuration>> {
    if configuration.voters.is_empty() {
        return None;
    }
    Some(configuration)
}

impl NarratorNodeMemory {
    /// Creates the memory of a server from its current state.
    pub(super) fn from_view(view: &NodeView) -> Self {
        let role = match &view.role {
            RoleView::Follower { .. } => RoleDetails::Follower,
            RoleView::PreCandidate { .. } => RoleDetails::PreCandidate,
            RoleView::Candidate { .. } => RoleDetails::Candidate { asking: None },
            RoleView::Leader { peers, .. } => RoleDetails::Leader {
                match_indices: peers.iter().map(|(&id, peer)| (id, peer.matched)).collect(),
                withheld: None,
            },
        };
        let last_write_end = view.writes.iter().map(|(_, done_at)| *done_at).max();
        let snapshot_index = view.snapshot.map(|snapshot| snapshot.last.index);

        let mut node = Self {
            term: view.term,
            vote: view.vote,
            vote_saved_at: Some(VirtualTime::default()),
            slow_write_end: last_write_end.unwrap_or_default(),
            role,
            is_down: view.condition == Condition::Down,
            is_frozen: view.condition == Condition::Frozen,
            members: configuration_if_known(Arc::clone(view.log.configuration())),
            commit: view.commit,
            durable: view.durable,
            is_non_voter: !view.log.configuration().is_voter(view.id),
            installing_snapshot: snapshot_index.filter(|index| *index > view.durable),
            ..Self::default()
        };

        // Copy only the newest entries, because older ones would be dropped again.
        let skipped_count = view.log.len().saturating_sub(ENTRIES_KEPT as u64);
        for (index, entry) in view.log.iter() {
            if index.number() > skipped_count {
                node.remember_entry(index, entry.clone());
            }
        }
        node
    }

    pub(crate) fn role_name(&self) -> RoleName {
        match self.role {
            RoleDetails::Follower => RoleName::Follower,
            RoleDetails::PreCandidate => RoleName::PreCandidate,
            RoleDetails::Candidate { .. } => RoleName::Candidate,
            RoleDetails::Leader { .. } => RoleName::Leader,
        }
    }

    /// Returns the servers that have acknowledged the entry at `index` to this server, whose ID is
    /// `leader`.
    ///
    /// Includes the leader itself if the entry is on its disk. Empty if this server does not lead.
    pub(crate) fn find_acknowledged_holders(&self, leader: NodeId, index: LogIndex) -> BTreeSet<NodeId> {
        let RoleDetails::Leader { match_indices, .. } = &self.role else {
            return BTreeSet::new();
        };

        let mut holders = BTreeSet::new();
        for (&follower, &match_index) in match_indices {
            if match_index >= index {
                holders.insert(follower);
            }
        }
        if self.durable >= index {
            holders.insert(leader);
        }
        holders
    }

    /// Returns true if the story already says that this entry can't be committed yet.
    pub(crate) fn is_withheld_commit_reported(&self, position: LogPosition) -> bool {
        match self.role {
            RoleDetails::Leader { withheld, .. } => withheld == Some(position),
            RoleDetails::Follower | RoleDetails::PreCandidate | RoleDetails::Candidate { .. } => false,
        }
    }

    /// Returns the sender and the content of the last received message, if it is an AppendEntries.
    pub(crate) fn received_append_entries(&self) -> Option<(NodeId, &AppendEntries)> {
        let envelope = self.last_received.as_ref()?;
        match &envelope.message {
            Message::AppendEntries(request) => Some((envelope.from, request)),
            _ => None,
        }
    }

    /// Returns the hint in the last received message, if that rejects an AppendEntries.
    pub(crate) fn received_conflict_hint(&self) -> Option<LogPosition> {
        match self.last_received.as_ref()?.message {
            Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { hint, .. }) => Some(hint),
            _ => None,
        }
    }

    /// Returns the last entry that this leader knows a follower to have.
    pub(super) fn match_index(&self, follower: NodeId) -> LogIndex {
        match &self.role {
            RoleDetails::Leader { match_indices, .. } => {
                match_indices.get(&follower).copied().unwrap_or_default()
            }
            _ => LogIndex::GENESIS,
        }
    }

    /// Returns when this server last heard a leader or, if it leads, a majority.
    pub(crate) fn last_contact_time(&self, own_id: NodeId, faults: &FaultHistory) -> Option<VirtualTime> {
        if self.role_name() != RoleName::Leader {
            return self.leader_heard_at;
        }

        // Find the latest time since which a majority has answered. The leader always counts
        // itself.
        let members = self.members.as_ref()?;
        let has_majority_since = |time: &VirtualTime| {
            faults.has_majority(members, |voter| {
                let answer_time = self.answer_times.get(&voter);
                voter == own_id || answer_time.is_some_and(|answered_at| answered_at >= time)
            })
        };
        self.answer_times
            .values()
            .copied()
            .filter(has_majority_since)
            .max()
    }

    pub(crate) fn last_position(&self) -> LogPosition {
        match self.entries.last_key_value() {
            Some((index, entry)) => LogPosition::new(*index, entry.term),
            None => LogPosition::GENESIS,
        }
    }

    pub(crate) fn last_index(&self) -> LogIndex {
        self.entries.keys().next_back().copied().unwrap_or_default()
    }

    /// Returns the consistency check of the AppendEntries that the server is accepting.
    pub(crate) fn reconstruct_passed_check(&self) -> Option<ConsistencyCheck> {
        let (leader, request) = self.received_append_entries()?;
        let previous = request.previous;

        // An entry that the narrator has forgotten is committed, so it matches.
        let stored_entry = self.entries.get(&previous.index);
        let stored_term = stored_entry.map_or(previous.term, |entry| entry.term);
        Some(ConsistencyCheck {
            leader,
            previous,
            own: Some(stored_term),
        })
    }

    /// True if the server refuses a heartbeat for the same previous entry as in its last refusal.
    pub(crate) fn is_repeated_heartbeat_refusal(&self, previous: LogPosition) -> bool {
        let is_heartbeat = self
            .received_append_entries()
            .is_some_and(|(_, request)| request.entries.is_empty());
        is_heartbeat && self.last_repair_step == LastLogRepairStep::Refused(self.term, previous)
    }

    /// True if the server has refused requests, and has neither deleted nor appended entries since.
    pub(crate) fn is_last_repair_step_refusal(&self) -> bool {
        matches!(self.last_repair_step, LastLogRepairStep::Refused(..))
    }

    /// True if `event` refuses a heartbeat for its old term, unless that was also the term of the
    /// last refused heartbeat.
    pub(crate) fn is_first_stale_heartbeat_of_term(&self, event: &Event) -> bool {
        stale_heartbeat_term(event).is_some_and(|term| Some(term) != self.last_stale_term)
    }

    /// Remembers a log entry, and forgets the oldest one if there are too many.
    pub(super) fn remember_entry(&mut self, index: LogIndex, entry: Entry) {
        self.entries.insert(index, entry);
        if self.entries.len() > ENTRIES_KEPT {
            self.entries.pop_first();
        }
    }

    /// Records a write that begins `now`, and is on disk at `done_at`.
    pub(super) fn on_write_begun(&mut self, done_at: VirtualTime, now: VirtualTime) {
        if done_at.since(now) > SLOW_SYNC {
            self.slow_write_end = done_at;
        }

        // The first write after a vote is the one that saves it.
        if self.vote_saved_at.is_none() {
            self.vote_saved_at = Some(done_at);
        }
    }

    /// Forgets what the server knew. The entries of a disk with files are corrected at its start.
    pub(super) fn on_disk_replaced(&mut self, is_empty: bool) {
        self.is_down = true;
        self.role = RoleDetails::Follower;
        self.members = None;
        if is_empty {
            *self = Self {
                is_down: true,
                ..Self::default()
            };
        }
    }

    fn set_members(&mut self, own_id: NodeId, members: &Arc<Configuration>) {
        self.is_non_voter = !members.is_voter(own_id);
        self.members = configuration_if_known(Arc::clone(members));
    }

    /// Records the time of a leader's request, or of a follower's answer.
    pub(super) fn record_contact(&mut self, envelope: &Envelope, now: VirtualTime) {
        if super::is_sent_by_leader(envelope) {
            self.leader_heard_at = Some(now);
        } else {
            self.answer_times.insert(envelope.from, now);
        }
    }

    /// Remembers the length of an expired election timer, and whether a command has ended it.
    pub(super) fn on_timer_fired(&mut self, timer: Timer, length: Duration, now: VirtualTime) {
        // A tie also names servers without an election timer. Their next timeout is a natural one.
        self.is_timer_forced = timer == Timer::Election && self.timer_tied_at == Some(now);
        self.expired_timer_length = match timer {
            Timer::Election => Some(length),
            Timer::Heartbeat => None,
        };
    }

    /// Updates the memory with an event of this server, whose ID is `own_id`.
    pub(super) fn apply_event(&mut self, own_id: NodeId, event: &Event) {
        self.update_role_and_vote(own_id, event);
        self.update_log(own_id, event);
    }

    /// Applies an event that changes the term, role, vote or election timer. Ignores other events.
    fn update_role_and_vote(&mut self, own_id: NodeId, event: &Event) {
        match event {
            Event::VoteGranted { candidate, .. } => {
                self.vote = Some(*candidate);
                self.vote_saved_at = None;
            }
            Event::PreVoteStarted { .. } => {
                self.role = RoleDetails::PreCandidate;
                self.expired_timer_length = None;
                self.is_timer_forced = false;
            }
            Event::ElectionStarted { term, asked, .. } => {
                self.term = *term;
                self.vote = Some(own_id);
                self.vote_saved_at = None;
                self.role = RoleDetails::Candidate {
                    asking: Some(asked.clone()),
                };
                self.expired_timer_length = None;
                self.is_timer_forced = false;
            }
            Event::Stayed { .. } => {
                self.has_skipped_election = true;
                self.is_timer_forced = false;
            }
            Event::BecameLeader { tally, .. } => {
                self.answer_times.clear();
                self.members = configuration_if_known(Arc::new(tally.configuration.clone()));
                self.role = RoleDetails::Leader {
                    match_indices: BTreeMap::new(),
                    withheld: None,
                };
            }
            Event::AdoptedTerm { .. } => {
                if let Some(envelope) = &self.last_received {
                    self.term = envelope.term;
                }
                self.vote = None;
                self.role = RoleDetails::Follower;
            }
            Event::RecognisedLeader { .. } | Event::LostQuorum { .. } | Event::RemovedItself { .. } => {
                self.role = RoleDetails::Follower;
            }
            Event::Ignored { .. } => {
                if let Some(term) = stale_heartbeat_term(event) {
                    self.last_stale_term = Some(term);
                }
            }
            _ => {}
        }
    }

    /// Applies an event that changes the log, its configuration or its replication. Ignores other
    /// events.
    fn update_log(&mut self, own_id: NodeId, event: &Event) {
        match event {
            // Entries that a leader appends by itself.
            Event::ReadAppended { index } => self.remember_entry(*index, Entry::noop(self.term)),
            Event::Stamped { index, time } => {
                let entry = Entry {
                    term: self.term,
                    payload: Payload::ClusterTime(*time),
                };
                self.remember_entry(*index, entry);
            }
            Event::ConfigurationAppended { index, after, .. } => {
                self.set_members(own_id, after);
                self.remember_entry(*index, Entry::configuration(self.term, after.clone()));
            }

            // A follower's side of replication.
            Event::ConfigurationChanged { after, .. } => self.set_members(own_id, after),
            Event::Stored { first, last, .. } => self.on_entries_stored(*first, *last),
            Event::CheckFailed { previous, .. } => {
                self.last_repair_step = LastLogRepairStep::Refused(self.term, *previous);
            }
            Event::Truncated { from, .. } => {
                self.last_repair_step = LastLogRepairStep::Deleted;
                self.unreported_check = None;
                self.entries.split_off(from);
                self.durable = self.durable.min(from.previous());
            }
            Event::SnapshotInstalled { last, kept, .. } => self.on_snapshot_installed(last.index, *kept),

            // Acknowledgements, commits and syncs.
            Event::MatchAdvanced { follower, matched } => {
                if let RoleDetails::Leader { match_indices, .. } = &mut self.role {
                    match_indices.insert(*follower, *matched);
                }
            }
            Event::DataLost { follower, .. } => {
                if let RoleDetails::Leader { match_indices, .. } = &mut self.role {
                    match_indices.remove(follower);
                }
            }
            Event::CommittedByCounting { through, .. } | Event::CommitLearned { through, .. } => {
                self.commit = *through;
            }
            Event::CommitWithheld { position } => {
                if let RoleDetails::Leader { withheld, .. } = &mut self.role {
                    *withheld = Some(*position);
                }
            }
            Event::Flushed { through, .. } => {
                // The line for a sync of new entries reports their consistency check.
                if *through > self.durable {
                    self.unreported_check = None;
                }
                self.durable = *through;
                self.installing_snapshot = self
                    .installing_snapshot
                    .filter(|snapshot_index| snapshot_index > through);
            }
            _ => {}
        }
    }

    /// Replaces the log with a snapshot, apart from the range of later entries that the server
    /// keeps.
    fn on_snapshot_installed(&mut self, snapshot_index: LogIndex, kept_range: Option<(LogIndex, LogIndex)>) {
        self.last_repair_step = LastLogRepairStep::None;
        self.unreported_check = None;

        if let Some((first_kept, _)) = kept_range {
            self.entries = self.entries.split_off(&first_kept);
        } else {
            // The whole log is discarded, so its uncommitted entries don't count as durable.
            self.entries.clear();
            self.durable = self.durable.min(self.commit);
        }

        let is_not_on_disk_yet = snapshot_index > self.durable;
        self.installing_snapshot = is_not_on_disk_yet.then_some(snapshot_index);
        self.commit = snapshot_index;
    }

    /// Copies the entries from `first` through `last` out of the last received AppendEntries.
    fn on_entries_stored(&mut self, first: LogIndex, last: LogIndex) {
        // During a repair, the story has reported the check already. Otherwise, keep the check of
        // the first unsaved entries until they are on disk.
        let is_repairing = self.last_repair_step != LastLogRepairStep::None;
        if !is_repairing && first == self.durable.next() {
            self.unreported_check = self.reconstruct_passed_check();
        }
        self.last_repair_step = LastLogRepairStep::None;

        let Some((_, request)) = self.received_append_entries() else {
            return;
        };
        let entries = request.entries.starting_at(first);
        for (index, entry) in entries.iter().filter(|(index, _)| *index <= last) {
            self.remember_entry(index, entry.clone());
        }
    }
}

/// Returns the term of a heartbeat, if the event refuses that heartbeat for its old term.
const fn stale_heartbeat_term(event: &Event) -> Option<Term> {
    match *event {
        Event::Ignored {
            what: IgnoredInput::Message(MessageKind::Heartbeat),
            reason:
                IgnoreReason::StaleTerm {
                    theirs: heartbeat_term,
                    ..
                },
            ..
        } => Some(heartbeat_term),
        _ => None,
    }
}
