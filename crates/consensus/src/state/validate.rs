//! Validation of a state that was read from a save or a disk.

use std::collections::BTreeSet;

use super::{Durability, Follower, Incoming, Leader, Persistent, Role, State, StateError, Volatile};
use crate::extensions::reads;
use crate::extensions::snapshots::{MAX_LOG_INDEX, MAX_SNAPSHOT_INDEX};
use crate::log::Log;
use crate::progress::{Progress, ReplicationState};
use crate::types::{LocalTime, LogIndex, LogPosition, NodeId, Snapshot, Term};

impl State {
    /// Checks that the parts of the state are consistent with each other. `own_id` is the server's ID.
    ///
    /// It rejects states that no server can reach, even with disabled rules. A state that is only
    /// possible with a [disabled rule](crate::Rule) is accepted, for example a leader
    /// whose term is not on disk yet. The rule may have been enabled again since then.
    ///
    /// # Errors
    ///
    /// Returns the first inconsistency.
    pub fn validate(&self, own_id: NodeId) -> Result<(), StateError> {
        self.persistent.validate()?;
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
                    "a follower's leader is another node of the cluster",
                )?;
                match &follower.incoming {
                    Some(incoming) => self.validate_incoming(follower, incoming),
                    None => Ok(()),
                }
            }
            Role::PreCandidate(candidate) => validate_votes(&candidate.granted, &candidate.refused),
            Role::Candidate(candidate) => {
                ensure(has_voted, "a candidate has voted")?;
                validate_votes(&candidate.granted, &candidate.refused)
            }
            Role::Leader(leader) => {
                ensure(has_voted, "a leader has voted")?;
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
            is_new && has_possible_term && follower.leader.is_some(),
            "it receives a snapshot without a leader, or a snapshot that can't exist",
        )?;
        ensure(
            incoming.received() < incoming.total && !incoming.configuration.voters.is_empty(),
            "it has received a complete snapshot, but has not installed it",
        )
    }

    /// A leader must track all other members. It may also track members that are being removed.
    fn validate_leader(&self, own_id: NodeId, leader: &Leader) -> Result<(), StateError> {
        let mut other_members = self.configuration().peers_of(own_id);
        ensure(
            other_members.all(|peer| leader.peers.contains_key(&peer)) && !leader.peers.contains_key(&own_id),
            "a leader's peers are not the other nodes",
        )?;

        let last = self.persistent.log.last_index();
        ensure(
            leader.peers.values().all(|peer| peer.is_valid_for(last)),
            "a leader's next index or one of its sent requests is out of range",
        )?;

        ensure(
            leader.peers.values().all(|peer| self.has_data_to_send(peer)),
            "a leader must send entries that it no longer has, or a snapshot that it does not have",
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
        ensure(
            reads::is_valid_read_state(&leader.reading, last),
            "a leader's rounds of heartbeats are out of order, or a read waits for one that has not begun",
        )?;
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
        ensure(metadata.term < Term::LAST, "its term is past all that can be")?;
        ensure(log.terms().is_sorted(), "terms in its log go down")?;
        ensure(
            log.last_position().term <= metadata.term,
            "its log has an entry of a term later than its own",
        )?;
        ensure(
            log.terms().all(|term| term.number() > 0),
            "its log has an entry of term 0",
        )
    }
}

impl Volatile {
    fn validate(&self, own_id: NodeId, last: LogIndex) -> Result<(), StateError> {
        let ids: BTreeSet<_> = self.passed_on.iter().map(|request| request.id).collect();
        ensure(
            ids.len() == self.passed_on.len()
                && self.passed_on.iter().all(|request| request.to != own_id)
                && self.passed_on.iter().is_sorted_by_key(|request| request.since),
            "it has forwarded a request twice, to itself, or out of order",
        )?;
        ensure(self.commit <= last, "its commit index is past the end of its log")?;
        ensure(self.applied <= self.commit, "it applied more than is committed")?;
        self.durability.validate(last)
    }
}

impl Durability {
    fn validate(&self, last: LogIndex) -> Result<(), StateError> {
        ensure(
            self.flushed <= self.begun && self.begun.number() < u64::MAX,
            "its disk has more writes than it has started",
        )?;

        let sequences = self.under_way.iter().map(|(sequence, _)| sequence.number());
        ensure(
            sequences.eq(self.flushed.number() + 1..=self.begun.number()),
            "its unfinished writes are not the ones after the last finished one",
        )?;

        // The last index on disk now, and after each write in progress.
        let after_each_write = self.under_way.iter().map(|(_, index)| *index);
        let mut last_indices = std::iter::once(self.through).chain(after_each_write);
        ensure(last_indices.clone().is_sorted(), "its writes under way go back")?;
        ensure(
            last_indices.next_back() == Some(last),
            "its log has entries that were never written, or its disk has more entries than its log",
        )?;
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
