//! Limits for the writes of a node to [its volume](crate::storage::space).

use raft_consensus::durable::Store;
use raft_consensus::types::{LocalTime, LogIndex, Message, ProposalRefusal};

use super::{Backoff, Node};
use crate::machine::StateMachine;
use crate::storage::space::DiskSpace;

/// The number of election timeouts within which released files are usually deleted.
const RELEASE_TIMEOUTS: u32 = 2;

/// The last known state of the log's volume.
#[derive(Debug)]
pub(super) struct VolumeState {
    /// The host's last measurement.
    pub(super) space: DiskSpace,
    /// The last entry that `space` certainly includes. Later writes may still wait for the sync thread.
    measured_through: LogIndex,
    /// The free bytes at the last measurement, plus those that the log and the snapshots took.
    usable_bytes: u64,
    /// The bytes of a replaced snapshot and of dropped entries, as far as `space` still counts them as taken.
    /// Other threads delete their files.
    releasing_bytes: u64,
    /// When to stop counting on those bytes. A file stays if it also has entries that are needed.
    releasing_until: LocalTime,
    /// The bytes per election timeout that writers may add while a follower [catches up](super::catching_up).
    /// `None` if there is no limit.
    pub(super) write_pace: Option<u64>,
    /// True if the last snapshot did not fit.
    pub(super) lacks_room_for_snapshot: bool,
    dropped_entries: Option<DroppedEntries>,
    /// When to free the log again, if the volume stays short.
    retry: Backoff,
}

/// The last entries from a leader that did not fit.
#[derive(Clone, Copy, Debug)]
struct DroppedEntries {
    /// The last index of the log at that time.
    last_index: LogIndex,
    weight: u64,
}

impl Default for VolumeState {
    fn default() -> Self {
        Self {
            space: DiskSpace::UNKNOWN,
            measured_through: LogIndex::GENESIS,
            usable_bytes: u64::MAX,
            releasing_bytes: 0,
            releasing_until: LocalTime::default(),
            write_pace: None,
            lacks_room_for_snapshot: false,
            dropped_entries: None,
            retry: Backoff::default(),
        }
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Records the host's latest measurement of the volume.
    pub(crate) fn set_space(&mut self, space: DiskSpace, now: LocalTime) {
        let durable = self.state().volatile.durability.through;
        let log = &self.state().persistent.log;
        let log_bytes = log.weight_between(log.base().index, durable);
        let stored_bytes = log_bytes + self.snapshot_bytes() + self.written_snapshot_bytes();
        let visible_bytes = space.free.saturating_add(stored_bytes);

        // Released files that still exist are missing from that sum. It recovers as they are deleted.
        let volume = &mut self.volume;
        let missing_bytes = volume.usable_bytes.saturating_sub(visible_bytes);
        volume.releasing_bytes = if now < volume.releasing_until {
            volume.releasing_bytes.min(missing_bytes)
        } else {
            0
        };
        volume.usable_bytes = visible_bytes + volume.releasing_bytes;
        volume.space = space;
        volume.measured_through = durable;

        self.volume.write_pace = self.choose_write_pace(now);
    }

    /// Records that files with about `bytes` of snapshots and entries will soon be deleted.
    pub(super) fn record_release(&mut self, bytes: u64, now: LocalTime) {
        self.volume.releasing_bytes = bytes;
        self.volume.releasing_until = now.after(self.settings.raft.election_timeout * RELEASE_TIMEOUTS);
    }

    /// Returns the space without the released files, and without the snapshot that is being written.
    ///
    /// A snapshot takes its space only for a while: afterwards, either it or what it replaces is deleted.
    fn lasting_space(&self) -> DiskSpace {
        let DiskSpace { size, free } = self.volume.space;
        let passing_bytes = self.volume.releasing_bytes + self.written_snapshot_bytes();
        DiskSpace {
            size,
            free: free.saturating_add(passing_bytes),
        }
    }

    /// True if the volume is nearly full, or the last snapshot did not fit.
    pub(super) fn is_volume_short(&self) -> bool {
        self.volume.lacks_room_for_snapshot || !self.lasting_space().has_room_for(0)
    }

    /// Returns the weight of the largest log that fits beside the reserve and two snapshots of this size.
    pub(super) fn log_capacity(&self, snapshot_bytes: u64) -> u64 {
        let other_bytes = self.volume.space.reserve() + 2 * snapshot_bytes;
        self.volume.usable_bytes.saturating_sub(other_bytes)
    }

    /// Returns the weight of the entries that still fit before the
    /// [room for a snapshot runs out](Self::is_snapshot_room_running_out).
    pub(super) fn room_until_snapshot_is_overdue(&self) -> u64 {
        let space = self.lasting_space();
        let entry_bytes = self.weight_of_applied_entries();
        let next_snapshot_bytes = self.snapshot_bytes().max(entry_bytes);
        let longest_command = self.settings.raft.limits.command_bytes;
        let needed_bytes = space.reserve() + next_snapshot_bytes + longest_command;
        let spare_bytes = space.free.saturating_sub(needed_bytes);

        // Entries beyond the size of the last snapshot count twice, because the next one may grow by as much.
        let single_bytes = spare_bytes.min(next_snapshot_bytes - entry_bytes);
        single_bytes + (spare_bytes - single_bytes) / 2
    }

    /// True if the next snapshot must come soon, because the room for it is running out.
    ///
    /// The old snapshot stays until the new one is complete. A growing state can become as large as the
    /// entries since the old snapshot.
    pub(super) fn is_snapshot_room_running_out(&self) -> bool {
        let longest_command = self.settings.raft.limits.command_bytes;
        let space = self.lasting_space();
        let fits = |snapshot_bytes: u64| space.has_room_for(snapshot_bytes + longest_command);

        // Try the weight of the whole log first. It is an upper bound that needs no search.
        let log_weight = self.state().persistent.log.weight();
        let has_room =
            fits(self.snapshot_bytes()) && (fits(log_weight) || fits(self.weight_of_applied_entries()));
        !has_room
    }

    /// Replaces all applied entries by a snapshot while the volume is short of space.
    ///
    /// Writers stop when the volume is short, and an operator's deletions weigh almost nothing. So a rule
    /// that waits for further entries would never free it.
    pub(super) fn compact_if_disk_is_short(&mut self, now: LocalTime) {
        if !self.is_volume_short() {
            self.volume.retry = Backoff::default();
            return;
        }
        let may_retry = self.volume.retry.poll_elapsed(now);
        if !may_retry || self.snapshot_in_progress.is_some() || !self.can_compact() {
            return;
        }

        // Nothing is freed until the disk has finished its earlier writes.
        let state = self.state();
        let is_disk_behind = state.volatile.durability.through < self.snapshot_index();
        let is_fully_compacted = state.persistent.log.base().index == state.volatile.applied;
        if is_disk_behind || is_fully_compacted {
            return;
        }

        // First drop the entries that the old snapshot covers. A new snapshot may not fit beside them.
        self.raft.compact_through_snapshot();
        if !self.snapshot_retry.has_failed() {
            self.begin_snapshot();
        }

        // Assume that this does not help, and pause. The backoff is reset once the volume has space again.
        self.volume.retry.record_failure();
    }

    /// True if commands of this length fit on the disk. If a snapshot is coming, it must fit beside them.
    pub(crate) fn has_disk_room(&self, bytes: u64) -> bool {
        let free_bytes = self.volume.space.room_for_commands();
        let fits_beside_snapshot_of = |entry_bytes| {
            let needed_bytes = self.room_for_snapshot_of(entry_bytes).saturating_add(bytes);
            self.fits_after_new_entries(needed_bytes, free_bytes)
        };

        // Try the weight of the whole log first. It is an upper bound that needs no search.
        let log_weight = self.state().persistent.log.weight();
        if fits_beside_snapshot_of(log_weight) || fits_beside_snapshot_of(self.weight_after_snapshot()) {
            return true;
        }

        // The commands may take the snapshot's space only if no snapshot will use it.
        self.fits_after_new_entries(bytes, free_bytes) && !self.is_snapshot_coming()
    }

    /// True if the disk has no room for the entries or the snapshot that this server needs from a leader.
    pub(super) fn lacks_disk_room_to_follow(&self) -> bool {
        self.is_disk_full() || self.volume.lacks_room_for_snapshot || self.has_dropped_next_entries()
    }

    /// True if entries from a leader did not fit, the log has not changed since, and they still would not fit.
    pub(super) fn has_dropped_next_entries(&self) -> bool {
        self.volume.dropped_entries.is_some_and(|dropped| {
            dropped.last_index == self.state().persistent.log.last_index()
                && !self.fits_after_new_entries(dropped.weight, self.volume.space.room_for_entries())
        })
    }

    /// True if snapshots fail, and the log will soon have taken all but the room for the next one.
    pub(super) fn is_log_stuck(&self) -> bool {
        self.snapshot_retry.has_failed() && self.can_compact() && self.is_snapshot_room_running_out()
    }

    /// Returns what the next snapshot still needs beyond the room that commands leave anyway.
    ///
    /// Its size is unknown. But if it is larger than both the last one and the entries since, and does not
    /// fit, then the state takes more than a third of the disk.
    fn room_for_snapshot_of(&self, entry_bytes: u64) -> u64 {
        let whole_bytes = self.snapshot_bytes().max(entry_bytes);
        whole_bytes.saturating_sub(self.written_snapshot_bytes()) + self.volume.space.reserve() / 2
    }

    /// Returns the weight of the entries that follow the current snapshot, in bytes.
    fn weight_after_snapshot(&self) -> u64 {
        let log = &self.state().persistent.log;
        log.weight() - log.weight_between(log.base().index, self.snapshot_index())
    }

    /// True if a snapshot will free the log of a tight disk. Writers must then leave it its room, however
    /// long it takes and however often it fails. If the last one did not fit, only deletions can help.
    fn is_snapshot_coming(&self) -> bool {
        let is_wanted = self.snapshot_in_progress.is_some()
            || self.snapshot_retry.has_failed()
            || self.weight_after_snapshot() >= self.volume.space.reserve() / 2;
        is_wanted && self.can_compact() && !self.volume.lacks_room_for_snapshot
    }

    /// Returns the refusal for commands that do not fit on the disk.
    pub(crate) fn disk_full_refusal(&self) -> ProposalRefusal {
        let DiskSpace { size, free } = self.volume.space;
        ProposalRefusal::TooMuchUncommitted {
            weight: size.saturating_sub(free),
            limit: DiskSpace { size, free: size }.room_for_commands(),
        }
    }

    /// True if the entries of `message` do not fit on the disk. Their write would fail and stop the server.
    ///
    /// The leader sent them before it could learn that the disk is full. The message counts as lost.
    pub(super) fn is_too_large_to_store(&self, message: &Message) -> bool {
        let Message::AppendEntries(request) = message else {
            return false;
        };
        !request.entries.is_empty()
            && !self.fits_after_new_entries(request.entries.weight(), self.volume.space.room_for_entries())
    }

    /// Records a message that was [too large to store](Self::is_too_large_to_store).
    pub(super) fn record_dropped_entries(&mut self, message: &Message) {
        if let Message::AppendEntries(request) = message {
            self.volume.dropped_entries = Some(DroppedEntries {
                last_index: self.state().persistent.log.last_index(),
                weight: request.entries.weight(),
            });
        }
    }

    /// True if `bytes` fit into `free_bytes`, together with the entries appended since those were measured.
    fn fits_after_new_entries(&self, bytes: u64, free_bytes: u64) -> bool {
        let Some(spare_bytes) = free_bytes.checked_sub(bytes) else {
            return false;
        };
        // Try the weight of the whole log first. It is an upper bound that needs no search.
        let log = &self.state().persistent.log;
        if log.weight() <= spare_bytes {
            return true;
        }

        let measured_weight = log.weight_between(log.base().index, self.volume.measured_through);
        log.weight() - measured_weight <= spare_bytes
    }
}
