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
use crate::explain::faults::SLOW_SYNC;
use crate::explain::faults::reach::is_majority;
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
    pub(crate) slow_until: VirtualTime,
    /// The time at which it last heard a leader.
    pub(super) heard: Option<VirtualTime>,
    /// The time of the last answer of each follower.
    pub(crate) answered: BTreeMap<NodeId, VirtualTime>,
    /// The time of its last restart.
    pub(crate) restarted: Option<VirtualTime>,
    /// Its configuration. `None` if that is unknown.
    pub(crate) members: Option<Arc<Configuration>>,
    pub(crate) commit: LogIndex,
    pub(crate) durable: LogIndex,
    /// The last index of a snapshot that the server is writing to its disk.
    pub(crate) installing: Option<LogIndex>,
    /// The last received message. It caused the server's next events.
    pub(crate) received: Option<Envelope>,
    /// The duration of the election timer that has just expired.
    pub(crate) waited: Option<Duration>,
    /// True if the user fired the timer.
    pub(crate) is_forced: bool,
    /// The moment at which the user last made its election timer expire together with others.
    pub(super) tied_at: Option<VirtualTime>,
    /// True if the server is not a voter in the last known configuration.
    pub(crate) has_no_vote: bool,
    /// True if the election timer expired without an election, and no message has arrived since.
    pub(crate) has_stayed: bool,
    /// The check that let the first unsaved entries in, unless a line has told it.
    pub(crate) untold_check: Option<ConsistencyCheck>,
    pub(super) repair: LastLogRepairStep,
    /// The old term of the last heartbeat that it has refused.
    pub(super) stale_term: Option<Term>,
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
        matched: BTreeMap<NodeId, LogIndex>,
        /// The last entry for which the story says that it can't be committed yet.
        withheld: Option<LogPosition>,
    },
}

/// Returns `None` for the empty configuration of a foreign log.
fn if_known(configuration: Arc<Configuration>) -> Option<Arc<Configuration>> {
    (!configuration.voters.is_empty()).then_some(configuration)
}

impl NarratorNodeMemory {
    pub(super) fn of(view: &NodeView) -> Self {
        let role = match &view.role {
            RoleView::Follower { .. } => RoleDetails::Follower,
            RoleView::PreCandidate { .. } => RoleDetails::PreCandidate,
            RoleView::Candidate { .. } => RoleDetails::Candidate { asking: None },
            RoleView::Leader { peers, .. } => RoleDetails::Leader {
                matched: peers.iter().map(|(&id, peer)| (id, peer.matched)).collect(),
                withheld: None,
            },
        };
        let mut node = Self {
            term: view.term,
            vote: view.vote,
            vote_saved_at: Some(VirtualTime::default()),
            slow_until: view
                .writes
                .iter()
                .map(|(_, done)| *done)
                .max()
                .unwrap_or_default(),
            role,
            is_down: view.condition == Condition::Down,
            is_frozen: view.condition == Condition::Frozen,
            members: if_known(Arc::clone(view.log.configuration())),
            commit: view.commit,
            durable: view.durable,
            has_no_vote: !view.log.configuration().is_voter(view.id),
            installing: view
                .snapshot
                .map(|snapshot| snapshot.last.index)
                .filter(|last| *last > view.durable),
            ..Self::default()
        };
        let skipped = view.log.len().saturating_sub(ENTRIES_KEPT as u64);
        for (index, entry) in view.log.iter() {
            if index.number() > skipped {
                node.keep(index, entry.clone());
            }
        }
        node
    }

    /// Returns the name of the role.
    pub(crate) fn role(&self) -> RoleName {
        match self.role {
            RoleDetails::Follower => RoleName::Follower,
            RoleDetails::PreCandidate => RoleName::PreCandidate,
            RoleDetails::Candidate { .. } => RoleName::Candidate,
            RoleDetails::Leader { .. } => RoleName::Leader,
        }
    }

    /// Returns the servers that have acknowledged the entry at `index`. Includes the leader itself
    /// if the entry is on its disk.
    pub(crate) fn holders_of(&self, own: NodeId, index: LogIndex) -> BTreeSet<NodeId> {
        let RoleDetails::Leader { matched, .. } = &self.role else {
            return BTreeSet::new();
        };
        let others = matched.iter().filter(|(_, through)| **through >= index);
        let own = (self.durable >= index).then_some(own);
        others.map(|(&id, _)| id).chain(own).collect()
    }

    /// Returns true if the story already says that this entry can't be committed yet.
    pub(crate) fn is_withholding(&self, position: LogPosition) -> bool {
        match self.role {
            RoleDetails::Leader { withheld, .. } => withheld == Some(position),
            RoleDetails::Follower | RoleDetails::PreCandidate | RoleDetails::Candidate { .. } => false,
        }
    }

    /// Returns the last received message with its sender, if it is an AppendEntries.
    pub(crate) fn request(&self) -> Option<(NodeId, &AppendEntries)> {
        let envelope = self.received.as_ref()?;
        match &envelope.message {
            Message::AppendEntries(request) => Some((envelope.from, request)),
            _ => None,
        }
    }

    /// Returns the hint in the last received message, if that is a refusal.
    pub(crate) fn hint(&self) -> Option<LogPosition> {
        match self.received.as_ref()?.message {
            Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { hint, .. }) => Some(hint),
            _ => None,
        }
    }

    /// Returns the last entry that this leader knows a follower to have.
    pub(super) fn matched(&self, follower: NodeId) -> LogIndex {
        match &self.role {
            RoleDetails::Leader { matched, .. } => matched.get(&follower).copied().unwrap_or_default(),
            _ => LogIndex::GENESIS,
        }
    }

    /// Returns when it last heard a leader, or as the leader a majority.
    pub(crate) fn contact(&self, own: NodeId) -> Option<VirtualTime> {
        if self.role() != RoleName::Leader {
            return self.heard;
        }

        let members = self.members.as_ref()?;
        let has_majority = |since: &&VirtualTime| {
            is_majority(members, |id| id == own || self.answered.get(&id) >= Some(since))
        };
        self.answered.values().filter(has_majority).max().copied()
    }

    pub(crate) fn last_position(&self) -> LogPosition {
        let last = self.entries.last_key_value();
        last.map_or(LogPosition::GENESIS, |(index, entry)| {
            LogPosition::new(*index, entry.term)
        })
    }

    pub(crate) fn last_index(&self) -> LogIndex {
        self.entries.keys().next_back().copied().unwrap_or_default()
    }

    /// Returns the check of the request that the server is accepting.
    pub(crate) fn passed_check(&self) -> Option<ConsistencyCheck> {
        let (leader, request) = self.request()?;
        let previous = request.previous;

        // An entry that the narrator has forgotten is committed, so it matches.
        let own = self.entries.get(&previous.index);
        Some(ConsistencyCheck {
            leader,
            previous,
            own: Some(own.map_or(previous.term, |entry| entry.term)),
        })
    }

    /// True if the server refuses a heartbeat for the same entry as the request before.
    pub(crate) fn repeats_refusal(&self, previous: LogPosition) -> bool {
        let is_heartbeat = self
            .request()
            .is_some_and(|(_, request)| request.entries.is_empty());
        is_heartbeat && self.repair == LastLogRepairStep::Refused(self.term, previous)
    }

    /// True if the server has refused requests, and has neither deleted nor appended entries since.
    pub(crate) fn ends_repair(&self) -> bool {
        matches!(self.repair, LastLogRepairStep::Refused(..))
    }

    /// True for the first refusal of a heartbeat of some earlier term.
    pub(crate) fn refuses_new_stale_leader(&self, event: &Event) -> bool {
        stale_heartbeat(event).is_some_and(|term| Some(term) != self.stale_term)
    }

    pub(super) fn keep(&mut self, index: LogIndex, entry: Entry) {
        self.entries.insert(index, entry);
        if self.entries.len() > ENTRIES_KEPT {
            self.entries.pop_first();
        }
    }

    pub(super) fn note_write(&mut self, due: VirtualTime, now: VirtualTime) {
        if due.since(now) > SLOW_SYNC {
            self.slow_until = due;
        }
        self.vote_saved_at.get_or_insert(due);
    }

    pub(super) fn note_members(&mut self, own: NodeId, members: &Arc<Configuration>) {
        self.has_no_vote = !members.is_voter(own);
        self.members = if_known(Arc::clone(members));
    }

    pub(super) fn note_contact(&mut self, envelope: &Envelope, now: VirtualTime) {
        if super::is_of_leader(envelope) {
            self.heard = Some(now);
        } else {
            self.answered.insert(envelope.from, now);
        }
    }

    pub(super) fn note_timer(&mut self, timer: Timer, after: Duration, now: VirtualTime) {
        // A tie also names servers without an election timer. Their next timeout is a natural one.
        self.is_forced = timer == Timer::Election && self.tied_at == Some(now);
        self.waited = match timer {
            Timer::Election => Some(after),
            Timer::Heartbeat => None,
        };
    }

    pub(super) fn note(&mut self, own: NodeId, event: &Event) {
        match event {
            Event::VoteGranted { candidate, .. } => {
                (self.vote, self.vote_saved_at) = (Some(*candidate), None);
            }
            Event::ElectionStarted { term, asked, .. } => {
                (self.term, self.vote, self.vote_saved_at) = (*term, Some(own), None);
                self.role = RoleDetails::Candidate {
                    asking: Some(asked.clone()),
                };
                (self.waited, self.is_forced) = (None, false);
            }
            Event::BecameLeader { tally, .. } => {
                self.answered.clear();
                self.members = if_known(Arc::new(tally.configuration.clone()));
                self.role = RoleDetails::Leader {
                    matched: BTreeMap::new(),
                    withheld: None,
                };
            }
            Event::AdoptedTerm { .. } => {
                self.vote = None;
                self.term = self.received.as_ref().map_or(self.term, |envelope| envelope.term);
                self.role = RoleDetails::Follower;
            }
            Event::Stayed { .. } => (self.has_stayed, self.is_forced) = (true, false),
            Event::PreVoteStarted { .. } => {
                self.role = RoleDetails::PreCandidate;
                (self.waited, self.is_forced) = (None, false);
            }
            Event::ReadAppended { index } => self.keep(*index, Entry::noop(self.term)),
            Event::Stamped { index, time } => {
                let (term, payload) = (self.term, Payload::ClusterTime(*time));
                self.keep(*index, Entry { term, payload });
            }
            Event::ConfigurationAppended { index, after, .. } => {
                let entry = Entry::configuration(self.term, after.clone());
                self.keep(*index, entry);
            }
            Event::RecognisedLeader { .. } | Event::LostQuorum { .. } | Event::RemovedItself { .. } => {
                self.role = RoleDetails::Follower;
            }
            Event::Stored { first, last, .. } => self.note_stored(*first, *last),
            Event::Ignored { .. } => self.stale_term = stale_heartbeat(event).or(self.stale_term),
            Event::CheckFailed { previous, .. } => {
                self.repair = LastLogRepairStep::Refused(self.term, *previous);
            }
            Event::Truncated { from, .. } => {
                (self.repair, self.untold_check) = (LastLogRepairStep::Deleted, None);
                self.entries.split_off(from);
                self.durable = self.durable.min(from.previous());
            }
            Event::SnapshotInstalled { last, kept, .. } => self.note_installed(last.index, *kept),
            Event::MatchAdvanced { follower, matched } => {
                if let RoleDetails::Leader { matched: known, .. } = &mut self.role {
                    known.insert(*follower, *matched);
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
                self.untold_check.take_if(|_| *through > self.durable);
                self.durable = *through;
                self.installing = self.installing.filter(|last| last > through);
            }
            _ => {}
        }
    }

    fn note_installed(&mut self, last: LogIndex, kept: Option<(LogIndex, LogIndex)>) {
        (self.repair, self.untold_check) = (LastLogRepairStep::None, None);
        self.entries = match kept {
            Some((first, _)) => self.entries.split_off(&first),
            None => BTreeMap::new(),
        };
        if kept.is_none() {
            self.durable = self.durable.min(self.commit);
        }
        self.installing = (last > self.durable).then_some(last);
        self.commit = last;
    }

    fn note_stored(&mut self, first: LogIndex, last: LogIndex) {
        let is_told = std::mem::take(&mut self.repair) != LastLogRepairStep::None;
        if !is_told && first == self.durable.next() {
            self.untold_check = self.passed_check();
        }

        let Some((_, request)) = self.request() else {
            return;
        };
        let entries = request.entries.starting_at(first);
        for (index, entry) in entries.iter().filter(|(index, _)| *index <= last) {
            self.keep(index, entry.clone());
        }
    }
}

/// Returns the term of a heartbeat, if the event refuses it for its term.
const fn stale_heartbeat(event: &Event) -> Option<Term> {
    match *event {
        Event::Ignored {
            what: IgnoredInput::Message(MessageKind::Heartbeat),
            reason: IgnoreReason::StaleTerm { theirs, .. },
            ..
        } => Some(theirs),
        _ => None,
    }
}
