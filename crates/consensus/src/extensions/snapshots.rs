//! Snapshots and log compaction (§7, thesis chapter 5).
//!
//! Each server takes snapshots of its own state machine when it has applied many entries since the
//! last one. It then discards old log entries, except for the last few before the snapshot. If a
//! follower needs a discarded entry, the leader sends its snapshot in chunks. Each response tells
//! how much the follower has. The leader sends a chunk again if the response to a later round of
//! heartbeats does not include it. If the follower restarts, the transfer begins again at 0.
//!
//! When a follower has all chunks, the snapshot replaces the entries that it covers, in one write.
//! If the log contains the snapshot's last entry, the entries after it are kept. Otherwise the
//! whole log is replaced. The acknowledgement waits until this write is durable.
//!
//! Small snapshots are in memory. A host with large snapshots stores them in files: it reads the
//! chunks that a leader sends, and stores those that a follower receives. Then the snapshot is
//! installed when the host has restored the state machine from it.
//!
//! A server takes no snapshot while a follower receives the current one, unless that follower has made no
//! progress for four election timeouts.

use std::sync::Arc;

use bytes::Bytes;

use crate::TimerChange;
use crate::batch::{DurabilityRequirement, SnapshotOrigin};
use crate::event::{Event, IgnoreReason, Observer, emit};
use crate::progress::{ChunkOutcome, Piece, Progress, ReplicationState};
use crate::raft::Raft;
use crate::rule::Rule;
use crate::state::{Incoming, Leader, Role};
use crate::types::{
    Configuration, Entry, InstallSnapshot, InstallSnapshotResponse, LocalTime, LogIndex, LogPosition,
    Message, MessageKind, NodeId, Round, Snapshot, SnapshotData, Term,
};

/// Maximum index that a snapshot may cover. It leaves enough room for further entries.
pub(crate) const MAX_SNAPSHOT_INDEX: LogIndex = LogIndex::new(u64::MAX / 2);

/// Maximum index of a log entry. It is far above [`MAX_SNAPSHOT_INDEX`], so no log reaches it.
pub(crate) const MAX_LOG_INDEX: LogIndex = LogIndex::new(u64::MAX / 4 * 3);

/// Number of election timeouts for which a snapshot transfer may make no progress. Until then, the leader
/// takes no newer snapshot.
pub(super) const PROGRESS_LIMIT: u32 = 4;

/// Replaces [`PROGRESS_LIMIT`] while the follower has all chunks and restores its state machine.
const RESTORE_LIMIT: u32 = 60;

/// When a server takes snapshots, and how much of the log it keeps. By default it takes none, like
/// Raft without §7.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Compaction {
    /// Take a snapshot when this number of entries was applied since the last one.
    pub entries: Option<u64>,
    /// Take a snapshot when the entries applied since the last one have this [weight](Entry::weight), in
    /// bytes. If both limits are set, reaching one is enough.
    pub weight: Option<u64>,
    /// Number of entries before the snapshot's last one that stay in the log. Slow followers can
    /// then continue without a snapshot.
    pub retain: u64,
}

impl Compaction {
    /// Creates a policy. See the fields for their meanings.
    pub fn of(entries: Option<u64>, weight: Option<u64>, retain: u64) -> Self {
        Self {
            entries,
            weight,
            retain,
        }
    }
}

/// Taking snapshots.
impl Raft {
    /// Returns the index up to which the host should take a snapshot now, or `None`.
    ///
    /// While a reachable follower makes progress with the current snapshot, no new one is taken,
    /// because the transfer would start again. The leader does not wait for a follower without
    /// progress. Otherwise the log would grow without limit.
    pub fn snapshot_due(&self, now: LocalTime) -> Option<LogIndex> {
        let policy = self.settings.limits.compaction;
        let log = &self.state.persistent.log;
        let snapshot_index = self.snapshot_index();
        let applied = self.state.volatile.applied;

        // A snapshot must contain the configuration. A server that has just joined does not know it yet.
        let lacks_configuration = log.configuration_at(applied).voters.is_empty();
        if lacks_configuration || snapshot_index == applied {
            return None;
        }

        let has_enough_entries = policy
            .entries
            .is_some_and(|limit| applied.since(snapshot_index) >= limit);
        // The weight of the whole log is cheap to get, and is an upper bound for the weight of a part.
        let may_have_enough_weight = policy.weight.is_some_and(|limit| log.weight() >= limit);
        if !(has_enough_entries || may_have_enough_weight) || self.is_snapshot_progressing(now) {
            return None;
        }

        // Only the entries that were applied since the last snapshot count towards the weight limit.
        let reaches_weight = |limit| log.weight_between(snapshot_index, applied) >= limit;
        let is_due = has_enough_entries || policy.weight.is_some_and(reaches_weight);
        is_due.then_some(applied)
    }

    /// True if a follower that answers is still making progress with the current snapshot.
    fn is_snapshot_progressing(&self, now: LocalTime) -> bool {
        self.most_snapshot_bytes_received(now).is_some()
    }

    /// Returns how much of the current snapshot the furthest follower has, of those that answer and make
    /// progress. Returns `None` if there is no such follower.
    #[doc(hidden)]
    pub fn most_snapshot_bytes_received(&self, now: LocalTime) -> Option<u64> {
        let Role::Leader(leader) = &self.state.role else {
            return None;
        };
        let peers = leader.peers.values();
        peers
            .filter_map(|peer| self.snapshot_bytes_received_in_time(peer, now))
            .max()
    }

    /// Returns how much of the snapshot a follower has, if it is receiving or restoring it, answers, and is
    /// within its time limit.
    fn snapshot_bytes_received_in_time(&self, peer: &Progress, now: LocalTime) -> Option<u64> {
        let ReplicationState::Snapshot(sending) = peer.flow else {
            return None;
        };
        let timeout = self.settings.election_timeout;
        let snapshot = self.state.persistent.snapshot.as_ref();
        let has_all_chunks = snapshot.is_some_and(|snapshot| sending.received == snapshot.data.len());

        let time_without_progress = now.since(sending.grew);
        let is_within_limit = if has_all_chunks {
            // If the host keeps entries for followers, their weight limits a restore, not the time.
            time_without_progress < timeout * RESTORE_LIMIT || self.kept_weight() > 0
        } else {
            time_without_progress < timeout * PROGRESS_LIMIT
        };
        let is_answering = now.since(peer.heard) < timeout;
        (is_answering && is_within_limit).then_some(sending.received)
    }

    /// Returns the last index that the current snapshot covers, or 0 if there is no snapshot.
    fn snapshot_index(&self) -> LogIndex {
        let snapshot = self.state.persistent.snapshot.as_ref();
        snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index)
    }

    /// Makes a newer snapshot possible. Call this if the current one can't be read.
    ///
    /// Followers tell snapshots apart by their last entries. So a leader appends a no-op if no entry follows
    /// the snapshot.
    pub fn outdate_snapshot(&mut self) {
        if self.is_leader()
            && !self.is_transferring()
            && self.state.persistent.log.last_index() == self.snapshot_index()
        {
            self.append(Entry::noop(self.term()));
        }
    }

    /// Puts a finished snapshot through `index` in force and compacts the log. Ignores the snapshot if the
    /// current one covers at least as much.
    pub(crate) fn on_snapshot_taken(
        &mut self,
        index: LogIndex,
        data: SnapshotData,
        observer: &mut impl Observer,
    ) {
        assert!(
            index <= self.state.volatile.applied,
            "a snapshot must contain only applied entries"
        );

        let log = &self.state.persistent.log;
        let last = match log.position_at(index) {
            Some(last) if last.index > self.snapshot_index() => last,
            Some(_) | None => return emit(observer, || Event::SnapshotOutdated { index }),
        };

        let configuration = Arc::clone(log.configuration_at(index));
        let bytes = data.len();
        let old_base = log.base();
        let base = log
            .position_at(self.base_after_snapshot(index))
            .expect("the log contains all entries between its base and the last applied one");

        // The new base can be before the snapshot's last entry. It gets the snapshot's configuration anyway,
        // as after a restart. The configuration entries between the two are still in the log.
        let base_configuration = Arc::clone(&configuration);
        let snapshot = Snapshot {
            last,
            configuration,
            data,
        };
        self.replace_snapshot(snapshot, SnapshotOrigin::Own);
        self.compact_log(base, base_configuration);
        emit(observer, || Event::SnapshotTaken {
            last,
            bytes,
            dropped: (base.index > old_base.index).then(|| (old_base.index.next(), base.index)),
        });
    }
}

/// Sending snapshots: the leader.
impl Raft {
    /// Starts a snapshot transfer to each follower that needs a compacted entry. Restarts the transfers of
    /// a snapshot that was replaced.
    pub(crate) fn begin_snapshot_transfers(&mut self, observer: &mut impl Observer) {
        let base = self.state.persistent.log.base().index;
        let now = self.batch.now;
        let (Some(snapshot), Role::Leader(leader)) = (&self.state.persistent.snapshot, &mut self.state.role)
        else {
            return;
        };
        let last = snapshot.last;
        let bytes = snapshot.data.len();

        for (&follower, progress) in leader.peers.iter_mut() {
            if !needs_new_transfer(progress, base, last) {
                continue;
            }

            let first_missing = match progress.flow {
                ReplicationState::Probe(_) | ReplicationState::Replicate { .. } => progress.next,
                // During a transfer, the next index is already past the snapshot.
                ReplicationState::Snapshot(_) => progress.matched.next(),
            };
            progress.begin_snapshot(last, now);
            emit(observer, || Event::SnapshotNeeded {
                follower,
                next: first_missing,
                base,
                last,
                bytes,
            });
        }
    }

    /// Returns the next chunk for a follower and marks it as in flight. Returns `None` if none may be sent
    /// now.
    pub(crate) fn take_next_snapshot_chunk(&mut self, peer: NodeId) -> Option<InstallSnapshot> {
        if self.is_snapshot_paused(peer) {
            return None;
        }

        let chunk_bytes = self.settings.limits.chunk_bytes;
        let snapshot = self.state.persistent.snapshot.as_ref()?;
        let Role::Leader(leader) = &mut self.state.role else {
            return None;
        };
        let ReplicationState::Snapshot(sending) = &mut leader.peers.get_mut(&peer)?.flow else {
            return None;
        };

        // Only one chunk is in flight at a time.
        let round = leader.reading.round;
        if sending.piece != Piece::Ready {
            return None;
        }
        sending.piece = Piece::Out(round);

        // A follower with all chunks is installing the snapshot. An empty snapshot still needs one chunk.
        let has_all_chunks = sending.received > 0 && sending.received == snapshot.data.len();
        if has_all_chunks {
            return None;
        }

        let start = sending.received.min(snapshot.data.len());
        let end = start.saturating_add(chunk_bytes.max(1)).min(snapshot.data.len());
        let data = match &snapshot.data {
            SnapshotData::Memory(_) => snapshot.data.read(start..end).unwrap_or_default(),
            SnapshotData::Stored(_) => {
                // The host reads the file, and fills in the data.
                self.batch.unread.push((peer, start..end));
                Bytes::new()
            }
        };
        Some(build_chunk(snapshot, start, data, leader))
    }

    /// Returns a chunk without data. It replaces the heartbeat to a follower that receives a
    /// snapshot.
    pub(crate) fn build_heartbeat_chunk(&self, peer: NodeId) -> Option<InstallSnapshot> {
        let snapshot = self.state.persistent.snapshot.as_ref()?;
        let Role::Leader(leader) = &self.state.role else {
            return None;
        };
        let ReplicationState::Snapshot(sending) = &leader.peers.get(&peer)?.flow else {
            return None;
        };
        let start = sending.received.min(snapshot.data.len());
        Some(build_chunk(snapshot, start, Bytes::new(), leader))
    }

    /// Records how much of the snapshot a follower has. The response also answers a round of heartbeats.
    pub(crate) fn on_install_snapshot_response(
        &mut self,
        from: NodeId,
        response: InstallSnapshotResponse,
        observer: &mut impl Observer,
    ) {
        let role = self.state.role.name();
        let now = self.batch.now;
        let mut ignore = |reason| {
            Self::report_ignored_message(from, MessageKind::InstallSnapshotResponse, reason, observer);
        };
        let Role::Leader(leader) = &mut self.state.role else {
            return ignore(IgnoreReason::WrongRole { role });
        };
        let Some(progress) = leader.peers.get_mut(&from) else {
            return ignore(IgnoreReason::NotAMember);
        };
        let InstallSnapshotResponse::Received { last, bytes, round } = response else {
            // It answers a request of an earlier term, in which this server also led.
            return ignore(IgnoreReason::OutOfDate);
        };

        progress.heard = now;
        if round > leader.reading.round {
            // This leader has not begun that round.
            return ignore(IgnoreReason::Malformed);
        }
        progress.round = progress.round.max(round);

        let snapshot = self.state.persistent.snapshot.as_ref();
        let total = snapshot.map_or(0, |snapshot| snapshot.data.len());
        match &mut progress.flow {
            ReplicationState::Snapshot(sending) if sending.last == last => {
                // A follower with all chunks repeats that number while it installs the snapshot. That does
                // not mean that a chunk was lost.
                let is_installing = total > 0 && bytes == total && sending.received == total;
                if bytes > total {
                    ignore(IgnoreReason::Malformed);
                } else if !is_installing {
                    let sending_before = *sending;
                    let matched = progress.matched;
                    match sending.note(bytes, round, now) {
                        ChunkOutcome::Nothing => {}
                        ChunkOutcome::More => emit(observer, || Event::SnapshotProgressed {
                            follower: from,
                            last,
                            bytes,
                            total,
                        }),
                        ChunkOutcome::Lost => {
                            self.back_off_after_lost_chunk(from, matched, sending_before, bytes);
                            emit(observer, || Event::SnapshotResumed {
                                follower: from,
                                last,
                                bytes,
                                total,
                            });
                        }
                    }
                }
            }
            // The transfer that the response belongs to has ended.
            ReplicationState::Probe(_)
            | ReplicationState::Replicate { .. }
            | ReplicationState::Snapshot(_) => ignore(IgnoreReason::OutOfDate),
        }

        self.confirm_heartbeat_rounds(observer);
        self.serve_confirmed_reads(observer);
    }
}

/// True if a follower must start to receive the snapshot that ends at `snapshot_last`: its next entry is
/// compacted, or it is receiving another snapshot. `log_base` is the last compacted entry.
fn needs_new_transfer(progress: &Progress, log_base: LogIndex, snapshot_last: LogPosition) -> bool {
    match progress.flow {
        ReplicationState::Probe(_) | ReplicationState::Replicate { .. } => progress.next <= log_base,
        ReplicationState::Snapshot(sending) => sending.last != snapshot_last,
    }
}

fn build_chunk(snapshot: &Snapshot, offset: u64, data: Bytes, leader: &Leader) -> InstallSnapshot {
    InstallSnapshot {
        last: snapshot.last,
        configuration: Arc::clone(&snapshot.configuration),
        offset,
        total: snapshot.data.len(),
        data,
        round: leader.reading.round,
    }
}

/// Receiving snapshots: the follower.
impl Raft {
    /// Figure 13, 1: "Reply immediately if term < currentTerm".
    pub(crate) fn refuse_stale_snapshot(&mut self, from: NodeId, theirs: Term, observer: &mut impl Observer) {
        let reason = IgnoreReason::StaleTerm {
            theirs,
            own: self.term(),
        };
        Self::report_ignored_message(from, MessageKind::InstallSnapshot, reason, observer);
        self.queue_message(
            from,
            Message::InstallSnapshotResponse(InstallSnapshotResponse::StaleTerm),
            DurabilityRequirement::Metadata,
        );
    }

    /// Handles a snapshot chunk from the leader of the current term (Figure 13).
    pub(crate) fn on_install_snapshot(
        &mut self,
        from: NodeId,
        request: &InstallSnapshot,
        observer: &mut impl Observer,
    ) {
        let mut ignore =
            |reason| Self::report_ignored_message(from, MessageKind::InstallSnapshot, reason, observer);
        if !is_well_formed(request, self.term()) {
            return ignore(IgnoreReason::Malformed);
        }
        if self.is_leader() {
            let role = self.state.role.name();
            return ignore(IgnoreReason::WrongRole { role });
        }

        self.hear_from_leader(from, observer);
        if self.snapshot_contradicts_commit(request.last) {
            self.record_contradicting_leader();
            let reason = IgnoreReason::ContradictsCommit;
            return Self::report_ignored_message(from, MessageKind::InstallSnapshot, reason, observer);
        }

        let commit = self.state.volatile.commit;
        if request.last.index > commit {
            return self.receive_chunk(from, request, observer);
        }

        // The snapshot covers only entries that are committed here, so it is not needed. The leader has all
        // committed entries of this server, so they can be acknowledged.
        emit(observer, || Event::SnapshotNotNeeded {
            leader: from,
            last: request.last,
            commit,
        });
        self.take_incoming_snapshot();
        let shared = self.last_shared_committed_index(request.last.index);
        self.acknowledge(from, shared, request.round);
    }

    /// True if a snapshot that ends at `last` contradicts a committed entry: the entry at the same
    /// index has another term, or an earlier entry has a later term. Only a cluster that violated a
    /// rule can send such a snapshot.
    fn snapshot_contradicts_commit(&self, last: LogPosition) -> bool {
        let commit = self.state.volatile.commit;
        let log = &self.state.persistent.log;
        if last.index > commit {
            log.term_at(commit).is_some_and(|term| term > last.term)
        } else {
            self.contradicts_committed_entry(last)
        }
    }

    /// Appends a chunk to the received data, and installs the snapshot if it is complete. Chunks of
    /// an earlier snapshot are delayed messages, because a leader never returns to an earlier
    /// snapshot.
    fn receive_chunk(&mut self, from: NodeId, request: &InstallSnapshot, observer: &mut impl Observer) {
        let Role::Follower(follower) = &mut self.state.role else {
            return;
        };

        // Continue the snapshot in progress, or replace it with a later one.
        let is_later = |incoming: &Incoming| incoming.last.index > request.last.index;
        if follower.incoming.as_ref().is_some_and(is_later) {
            let reason = IgnoreReason::OutOfDate;
            return Self::report_ignored_message(from, MessageKind::InstallSnapshot, reason, observer);
        }
        let is_other_snapshot = |incoming: &Incoming| incoming.last != request.last;
        if follower.incoming.as_ref().is_none_or(is_other_snapshot) {
            follower.incoming = Some(Incoming::empty_for(request));
        }
        let incoming = follower
            .incoming
            .as_mut()
            .expect("the incoming snapshot was created above");
        let mut ignore =
            |reason| Self::report_ignored_message(from, MessageKind::InstallSnapshot, reason, observer);
        if incoming.total != request.total || incoming.configuration != request.configuration {
            return ignore(IgnoreReason::Malformed);
        }

        // Store the chunk only if it is the next one. An empty chunk is a heartbeat.
        let is_next_chunk = incoming.received() == request.offset;
        let has_data = !request.data.is_empty();
        if has_data {
            if !is_next_chunk {
                ignore(IgnoreReason::OutOfPlace);
            } else if self.host_stores_chunks {
                incoming.kept += request.data.len() as u64;
                self.batch.received.push(request.clone());
            } else {
                incoming.data.extend_from_slice(&request.data);
            }
        }

        let last = incoming.last;
        let bytes = incoming.received();
        let total = incoming.total;
        if has_data && request.end() == Some(bytes) {
            emit(observer, || Event::PieceReceived {
                leader: from,
                last,
                bytes,
                total,
            });
        }

        // If the host stores the chunks, the installation waits for `on_snapshot_restored`.
        if bytes == total && !self.host_stores_chunks {
            return self.install_received_snapshot(from, request.round, observer);
        }

        let response = InstallSnapshotResponse::Received {
            last,
            bytes,
            round: request.round,
        };
        self.queue_message(
            from,
            Message::InstallSnapshotResponse(response),
            DurabilityRequirement::Metadata,
        );
    }

    /// Installs a snapshot that was received completely. The host must restore the state machine
    /// from it.
    fn install_received_snapshot(&mut self, leader: NodeId, round: Round, observer: &mut impl Observer) {
        let Some(Incoming {
            last,
            configuration,
            data,
            ..
        }) = self.take_incoming_snapshot()
        else {
            return;
        };
        let snapshot = Snapshot {
            last,
            configuration: self.installed_configuration(configuration),
            data: Bytes::from(data).into(),
        };
        self.batch.restore = Some(snapshot.clone());
        self.install_snapshot(snapshot, leader, observer);
        self.acknowledge(leader, last.index, round);
    }

    /// Installs a snapshot from which the host has restored the state machine.
    ///
    /// The role, the term and the log can have changed since the last chunk arrived. That is safe,
    /// because a snapshot contains only committed entries.
    pub(crate) fn on_snapshot_restored(&mut self, snapshot: Snapshot, observer: &mut impl Observer) {
        self.is_restoring = false;
        let last = snapshot.last;
        let has_last_entry = self.state.persistent.log.term_at(last.index) == Some(last.term);
        if !has_last_entry && !matches!(self.state.role, Role::Follower(_)) {
            // Only a server with all committed entries can win an election, and this server lacks
            // some. So it must not stay a candidate.
            self.become_follower(None, observer);
            self.batch.election = Some(TimerChange::Restart);
        }

        let leader = self.state.role.leader();
        self.install_snapshot(snapshot, leader.unwrap_or(self.id()), observer);
        // A later snapshot may have arrived meanwhile. If it were dropped, the leader would send it again.
        self.drop_superseded_incoming_snapshot();

        if let Some(leader) = leader {
            // Round 0: this does not answer a heartbeat.
            self.acknowledge(leader, last.index, Round::default());
        }
    }

    /// Discards the received part of a snapshot that the host failed to store. The leader starts
    /// again with the first chunk.
    pub(crate) fn on_snapshot_lost(&mut self, last: LogPosition) {
        if let Role::Follower(follower) = &mut self.state.role {
            follower.incoming.take_if(|incoming| incoming.last == last);
        }
    }

    /// Replaces the entries that a snapshot covers (Figure 13, 5 to 8).
    fn install_snapshot(&mut self, snapshot: Snapshot, leader: NodeId, observer: &mut impl Observer) {
        let old_configuration = Arc::clone(self.configuration());
        let last = snapshot.last;
        let configuration = Arc::clone(&snapshot.configuration);

        // If the log has the snapshot's last entry, the later entries stay. Otherwise the uncommitted
        // entries are discarded. These ranges are only for the event: `compact_log` does the work.
        let log = &self.state.persistent.log;
        let old_last = log.last_index();
        let has_last_entry = log.term_at(last.index) == Some(last.term);
        let first_uncommitted = self.state.volatile.commit.next().max(log.first_index());
        let kept_range = (has_last_entry && old_last > last.index).then(|| (last.index.next(), old_last));
        let discarded_range =
            (!has_last_entry && old_last >= first_uncommitted).then_some((first_uncommitted, old_last));
        emit(observer, || Event::SnapshotInstalled {
            leader,
            last,
            bytes: snapshot.data.len(),
            kept: kept_range,
            discarded: discarded_range,
        });

        self.replace_snapshot(snapshot, SnapshotOrigin::Leader);
        self.compact_log(last, configuration);

        // A snapshot contains only committed entries, and the state machine continues after it.
        let commit = self.state.volatile.commit.max(last.index);
        self.state.volatile.commit = commit;
        self.state.volatile.applied = last.index;
        self.batch.commit = Some(commit);
        self.report_configuration_change(&old_configuration, observer);
    }

    /// Returns the configuration to install with a snapshot: the one that the snapshot contains (§7).
    fn installed_configuration(&self, in_snapshot: Arc<Configuration>) -> Arc<Configuration> {
        if self.rules().keeps(Rule::SnapshotCarriesConfiguration) {
            in_snapshot
        } else {
            let log = &self.state.persistent.log;
            Arc::clone(log.configuration_at(self.state.volatile.commit))
        }
    }

    /// Discards a partly received snapshot if all its entries are committed here.
    pub(crate) fn drop_superseded_incoming_snapshot(&mut self) {
        let commit = self.state.volatile.commit;
        if let Role::Follower(follower) = &mut self.state.role {
            follower
                .incoming
                .take_if(|incoming| incoming.last.index <= commit);
        }
    }

    fn take_incoming_snapshot(&mut self) -> Option<Incoming> {
        match &mut self.state.role {
            Role::Follower(follower) => follower.incoming.take(),
            Role::PreCandidate(_) | Role::Candidate(_) | Role::Leader(_) => None,
        }
    }

    /// True while a snapshot from a leader is being restored or written to disk. The server must
    /// not start an election in this time.
    pub(crate) fn is_installing(&self) -> bool {
        let durability = &self.state.volatile.durability;
        self.is_restoring
            || self.batch.new_snapshot == Some(SnapshotOrigin::Leader)
            || durability.installed > durability.flushed
    }
}

/// True if the request is valid: the chunk is within the snapshot, the last entry has a possible
/// position, and the configuration has voters.
fn is_well_formed(request: &InstallSnapshot, term: Term) -> bool {
    let LogPosition {
        index,
        term: last_term,
    } = request.last;
    let is_out_of_range = index == LogIndex::GENESIS || index > MAX_SNAPSHOT_INDEX;
    let has_possible_term = last_term > Term::default() && last_term <= term;
    let is_within_snapshot = request.end().is_some();
    !is_out_of_range && has_possible_term && is_within_snapshot && !request.configuration.voters.is_empty()
}
