//! Validation of a state that was read from a save or a disk.

use std::collections::BTreeSet;

use super::{Durability, Follower, Incoming, Leader, Persistent, Reading, Role, State, StateError, Volatile};
use crate::extensions::snapshots::{MAX_LOG_INDEX, MAX_SNAPSHOT_INDEX};
use crate::log::Log;
use crate::progress::{Progress, ReplicationState};
use crate::types::{LocalTime, LogIndex, LogPosition, NodeId, Snapshot, Term};

impl State {
    /// Checks that the parts of the state are consistent with each other. `own_id` is the server's ID.
    ///
    /// It rejects a log whose terms are out of order, and states that no server can reach. Other
    /// states that are only possible with a [disabled rule](crate::Rule) are accepted, for example a
    /// leader whose term is not on disk yet. The rule may have been enabled again since then.
    ///
    /// # Errors
    ///
    /// Returns the first inconsistency.
    pub fn validate(&self, own_id: NodeId) -> Result<(), StateError> {
        self.persistent.validate()?;
        self.persistent.validate_order_of_terms()?;
        self.validate_memory(own_id)
    }

    /// Like [`validate`](Self::validate), but accepts every log that a disabled rule can produce.
    #[cfg(feature = "simulation")]
    pub(crate) fn validate_after_broken_rules(&self, own_id: NodeId) -> Result<(), StateError> {
        self.persistent.validate()?;
        self.validate_memory(own_id)
    }

    /// Checks the volatile state and the role against the persistent state.
    fn validate_memory(&self, own_id: NodeId) -> Result<(), StateError> {
        self.volatile.validate(own_id, self.persistent.log.last_index())?;
        let snapshot = self.persistent.snapshot.as_ref();
        ensure(
            snapshot.is_none_or(|snapshot| snapshot.last.index <= self.volatile.applied),
            "its snapshot covers entries that it has not applied",
        )?;
        self.validate_role(own_id)
    }

    fn validate_role(&self, own_id: NodeId) -> Result<(), StateError> {
        let has_voted = self.persistent.metadata.vote.is_some();
        match &self.role {
            Role::Follower(follower) => {
                ensure(
                    follower.leader != Some(own_id),
                    "it is a follower, but names itself as the leader",
                )?;
                match &follower.incoming {
                    Some(incoming) => self.validate_incoming(follower, incoming),
                    None => Ok(()),
                }
            }
            Role::PreCandidate(candidate) => validate_votes(&candidate.granted, &candidate.refused),
            Role::Candidate(candidate) => {
                ensure(has_voted, "it is a candidate, but has not voted")?;
                validate_votes(&candidate.granted, &candidate.refused)
            }
            Role::Leader(leader) => {
                ensure(has_voted, "it is a leader, but has not voted")?;
                self.validate_leader(own_id, leader)
            }
        }
    }

    /// A partly received snapshot must cover uncommitted entries, must be incomplete, and must come
    /// from a known leader.
    fn validate_incoming(&self, follower: &Follower, incoming: &Incoming) -> Result<(), StateError> {
        let is_new = incoming.last.index > self.volatile.commit && incoming.last.index <= MAX_SNAPSHOT_INDEX;
        let has_possible_term =
            incoming.last.term > Term::default() && incoming.last.term <= self.persistent.metadata.term;
        ensure(
            follower.leader.is_some(),
            "it receives a snapshot without a leader",
        )?;
        ensure(is_new, "the last index of its incoming snapshot is out of range")?;
        ensure(
            has_possible_term,
            "the term of its incoming snapshot is out of range",
        )?;
        ensure(
            incoming.received() < incoming.total,
            "it has received a complete snapshot, but has not installed it",
        )?;
        ensure(
            !incoming.configuration.voters.is_empty(),
            "its incoming snapshot has no voters",
        )
    }

    /// A leader must track all other members. It may also track members that are being removed.
    fn validate_leader(&self, own_id: NodeId, leader: &Leader) -> Result<(), StateError> {
        let mut other_members = self.configuration().peers_of(own_id);
        ensure(
            other_members.all(|peer| leader.peers.contains_key(&peer)) && !leader.peers.contains_key(&own_id),
            "a leader's peers are not the other servers",
        )?;

        let last = self.persistent.log.last_index();
        ensure(
            leader.peers.values().all(|peer| peer.is_valid_for(last)),
            "a leader's next index or one of its sent requests is out of range",
        )?;

        ensure(
            leader.peers.values().all(|peer| self.has_data_to_send(peer)),
            "a leader lacks the data that it must send to a follower next",
        )?;

        let current_round = leader.reading.round;
        let has_only_started_rounds = |peer: &Progress| {
            peer.doubted.is_none_or(|round| round <= current_round)
                && peer.lost.is_none_or(|lost| lost.since <= current_round)
        };
        ensure(
            leader.peers.values().all(has_only_started_rounds),
            "a follower lost data in a round of heartbeats that has not begun",
        )?;
        ensure(
            leader.catching_up.values().all(|round| round.goal <= last),
            "a learner must catch up with entries that do not exist",
        )?;
        validate_reads(&leader.reading, last)?;
        ensure(
            leader.uncommitted == self.weight_past(self.volatile.commit),
            "a leader's size of the uncommitted entries is wrong",
        )
    }

    /// True if this leader has what it must send to a follower next: the log entry, or the snapshot.
    fn has_data_to_send(&self, peer: &Progress) -> bool {
        match peer.flow {
            ReplicationState::Probe(_) | ReplicationState::Replicate { .. } => {
                peer.next > self.persistent.log.base().index
            }
            ReplicationState::Snapshot(sending) => {
                self.persistent.snapshot.as_ref().is_some_and(|snapshot| {
                    snapshot.last == sending.last
                        && sending.received <= sending.most
                        && sending.most <= snapshot.data.len()
                })
            }
        }
    }

    /// Checks that no stored time is later than `now` on the server's own clock. A time limit that
    /// starts in the future would never end.
    ///
    /// # Errors
    ///
    /// Fails if a stored time is later.
    pub fn validate_times(&self, now: LocalTime) -> Result<(), StateError> {
        let volatile = &self.volatile;
        let forwarding_times = volatile.passed_on.iter().flat_map(|request| {
            let superseded = request.superseded.unwrap_or_default();
            [request.since, request.sent, superseded]
        });
        let leader_times = match &self.role {
            Role::Leader(leader) => leader.times(),
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Vec::new(),
        };

        let mut times = volatile
            .heard
            .into_iter()
            .chain(volatile.contact)
            .chain(forwarding_times)
            .chain(leader_times);
        ensure(
            times.all(|time| time <= now),
            "one of its times is later than its clock",
        )
    }
}

impl Leader {
    /// Returns all times stored in the leader's state.
    fn times(&self) -> Vec<LocalTime> {
        let last_snapshot_progress = |peer: &Progress| match &peer.flow {
            ReplicationState::Probe(_) | ReplicationState::Replicate { .. } => None,
            ReplicationState::Snapshot(sending) => Some(sending.grew),
        };
        self.peers
            .values()
            .map(|peer| peer.heard)
            .chain(self.peers.values().filter_map(last_snapshot_progress))
            .chain(self.transfer.map(|transfer| transfer.since))
            .chain(self.catching_up.values().map(|round| round.since))
            .chain(self.reading.open.iter().map(|(_, sent)| *sent))
            .chain(self.reading.waiting.iter().map(|read| read.since))
            .chain(self.reading.confirmed.map(|confirmed| confirmed.sent))
            .chain(self.stamped.map(|(_, written_at)| written_at))
            .collect()
    }
}

impl Persistent {
    fn validate(&self) -> Result<(), StateError> {
        let Self {
            metadata,
            log,
            snapshot,
        } = self;
        validate_snapshot(snapshot.as_ref(), log)?;
        ensure(
            log.last_index() <= MAX_LOG_INDEX,
            "the last index of its log is too large",
        )?;
        ensure(metadata.term < Term::LAST, "its term is too large")?;
        ensure(
            log.last_position().term <= metadata.term,
            "its log has an entry of a term later than its own",
        )?;
        ensure(
            log.terms().all(|term| term.number() > 0),
            "its log has an entry of term 0",
        )
    }

    /// Without the consistency check, a follower can append an entry after one of a later term.
    fn validate_order_of_terms(&self) -> Result<(), StateError> {
        ensure(self.log.terms().is_sorted(), "terms in its log go down")
    }
}

impl Volatile {
    fn validate(&self, own_id: NodeId, last: LogIndex) -> Result<(), StateError> {
        let mut ids = BTreeSet::new();
        for request in &self.passed_on {
            let is_new = ids.insert(request.id);
            ensure(is_new, "it has forwarded a request twice")?;
            ensure(request.to != own_id, "it has forwarded a request to itself")?;
        }
        let is_in_order = self.passed_on.iter().is_sorted_by_key(|request| request.since);
        ensure(is_in_order, "its forwarded requests are out of order")?;

        ensure(self.commit <= last, "its commit index is past the end of its log")?;
        ensure(self.applied <= self.commit, "it applied more than is committed")?;
        self.durability.validate(last)
    }
}

impl Durability {
    fn validate(&self, last: LogIndex) -> Result<(), StateError> {
        ensure(
            self.flushed <= self.begun,
            "it has finished more writes than it has started",
        )?;
        ensure(self.begun.number() < u64::MAX, "it has started too many writes")?;

        let sequences = self.under_way.iter().map(|(sequence, _)| sequence.number());
        ensure(
            sequences.eq(self.flushed.number() + 1..=self.begun.number()),
            "its unfinished writes are not the ones after the last finished one",
        )?;

        // The last index on disk now, and after each write in progress.
        let after_each_write = self.under_way.iter().map(|(_, index)| *index);
        let mut last_indices = std::iter::once(self.through).chain(after_each_write);
        ensure(
            last_indices.clone().is_sorted(),
            "the last index decreases from one of its writes to the next",
        )?;
        let written = last_indices.next_back().unwrap_or(self.through);
        ensure(written >= last, "its log has entries that were never written")?;
        ensure(written <= last, "its disk has more entries than its log")?;
        ensure(
            self.metadata <= self.begun && self.installed <= self.begun,
            "its term or snapshot belongs to a write that has not started",
        )
    }
}

/// A snapshot must cover all entries that the log has discarded. Its last entry must match the log.
fn validate_snapshot(snapshot: Option<&Snapshot>, log: &Log) -> Result<(), StateError> {
    let Some(snapshot) = snapshot else {
        return ensure(
            log.base() == LogPosition::GENESIS,
            "its log does not begin with entry 1, and no snapshot covers the entries before",
        );
    };
    ensure(
        log.term_at(snapshot.last.index) == Some(snapshot.last.term),
        "its snapshot ends at an entry that is neither in its log nor directly before it",
    )?;
    ensure(
        *log.configuration_at(snapshot.last.index) == snapshot.configuration,
        "its snapshot and its log have different configurations for the same entry",
    )
}

/// A leader's rounds of heartbeats must be in order and must have begun. `last` ends its log.
fn validate_reads(reading: &Reading, last: LogIndex) -> Result<(), StateError> {
    let confirmed_round = reading.confirmed.map(|confirmed| confirmed.round);
    let open_rounds = reading.open.iter().map(|(round, _)| *round);
    let mut rounds = confirmed_round.into_iter().chain(open_rounds);
    let is_in_order = rounds.clone().is_sorted_by(|earlier, later| earlier < later);
    ensure(is_in_order, "its rounds of heartbeats are out of order")?;
    let have_begun = rounds.all(|round| round <= reading.round);
    ensure(have_begun, "it lists a round of heartbeats that has not begun")?;

    for read in &reading.waiting {
        let is_within_log = read.index.is_none_or(|index| index <= last);
        ensure(read.round <= reading.round, "a read waits for a future round")?;
        ensure(is_within_log, "a read's index is past the end of its log")?;
    }
    Ok(())
}

fn validate_votes(granted: &BTreeSet<NodeId>, refused: &BTreeSet<NodeId>) -> Result<(), StateError> {
    ensure(granted.is_disjoint(refused), "a vote is both granted and refused")
}

fn ensure(condition: bool, error_message: &'static str) -> Result<(), StateError> {
    if condition {
        Ok(())
    } else {
        Err(StateError(error_message))
    }
}
