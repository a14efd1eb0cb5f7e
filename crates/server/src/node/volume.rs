//! Limits for the writes of a node to [its volume](crate::storage::space).

use raft_consensus::__private::compact_through_snapshot;
use raft_consensus::durable::Store;
use raft_consensus::types::{LocalTime, LogIndex, Message, ProposalRefusal};

use super::{Backoff, Node};
use crate::machine::StateMachine;
use crate::storage::space::DiskSpace;

/// The last known state of the log's volume.
#[derive(Debug)]
pub(super) struct VolumeState {
    /// The host's last measurement.
    pub(super) space: DiskSpace,
    /// The last entry that it includes for sure. Later writes may still wait for the sync thread.
    measured: LogIndex,
    /// True if the last snapshot did not fit.
    pub(super) lacks_room_for_snapshot: bool,
    /// When to free the log again, if the volume stays short.
    retry: Backoff,
}

impl Default for VolumeState {
    fn default() -> Self {
        Self {
            space: DiskSpace::UNKNOWN,
            measured: LogIndex::GENESIS,
            lacks_room_for_snapshot: false,
            retry: Backoff::default(),
        }
    }
}

impl VolumeState {
    pub(super) fn is_short(&self) -> bool {
        self.lacks_room_for_snapshot || !self.space.has_room_for(0)
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    pub(crate) fn set_space(&mut self, space: DiskSpace) {
        self.volume.space = space;
        self.volume.measured = self.state().volatile.durability.through;
    }

    /// True if the next snapshot must come soon. The old one stays until it is complete, so it must still
    /// fit. A state that grows can become as large as the entries since.
    pub(super) fn is_disk_tight(&self) -> bool {
        let longest_command = self.settings.raft.limits.command_bytes;
        let fits = |snapshot: u64| self.volume.space.has_room_for(snapshot + longest_command);

        // The weight of the whole log is known without a search.
        let whole_log = self.state().persistent.log.weight();
        !(fits(self.snapshot_bytes()) && (fits(whole_log) || fits(self.weight_of_applied())))
    }

    /// Replaces all applied entries by a snapshot while the volume is short.
    ///
    /// Writers stop at such a volume. So no rule that waits for further entries would ever free it, and the
    /// deletions of an operator weigh almost nothing.
    pub(super) fn free_short_disk(&mut self, now: LocalTime) {
        if !self.volume.is_short() {
            self.volume.retry = Backoff::default();
            return;
        }
        if !self.volume.retry.is_over(now) || self.taking.is_some() || !self.can_compact() {
            return;
        }

        // Nothing is freed until the disk has finished its earlier writes.
        let state = self.state();
        let is_disk_behind = state.volatile.durability.through < self.snapshot_index();
        if is_disk_behind || state.persistent.log.base().index == state.volatile.applied {
            return;
        }

        // The entries behind the old snapshot need no new one, which may not fit while they are there.
        compact_through_snapshot(&mut self.raft);
        if !self.snapshot_retry.has_failed() {
            self.begin_snapshot();
        }
        self.volume.retry.fail();
    }

    /// True if commands of this length fit on the disk.
    pub(crate) fn has_disk_room(&self, bytes: u64) -> bool {
        let room = self.volume.space.room_for_commands();
        // The weight of the whole log is known without a search.
        let whole_log = self.state().persistent.log.weight();
        let leaves_room = |entries| self.fits(self.room_for_snapshot_of(entries).saturating_add(bytes), room);
        leaves_room(whole_log)
            || leaves_room(self.weight_after_snapshot())
            || (self.fits(bytes, room) && !self.is_snapshot_coming())
    }

    /// True if snapshots fail, and the log will soon have taken all but the room for the next one.
    pub(super) fn is_log_stuck(&self) -> bool {
        self.snapshot_retry.has_failed() && self.can_compact() && self.is_disk_tight()
    }

    /// Returns what the next snapshot needs beyond the room that commands leave anyway.
    ///
    /// Its size is unknown. But if it is larger than both the last one and the entries since, and does not
    /// fit, then the state takes more than a third of the disk.
    fn room_for_snapshot_of(&self, entries: u64) -> u64 {
        self.snapshot_bytes().max(entries) + self.volume.space.reserve() / 2
    }

    fn weight_after_snapshot(&self) -> u64 {
        let log = &self.state().persistent.log;
        log.weight() - log.weight_between(log.base().index, self.snapshot_index())
    }

    /// True if a snapshot will free the log of a tight disk. Writers must then leave it its room, however
    /// long it takes and however often it fails. If the last one did not fit, only deletions can help.
    fn is_snapshot_coming(&self) -> bool {
        let is_wanted = self.taking.is_some()
            || self.snapshot_retry.has_failed()
            || self.weight_after_snapshot() >= self.volume.space.reserve() / 2;
        is_wanted && self.can_compact() && !self.volume.lacks_room_for_snapshot
    }

    /// Returns the answer to a writer whose commands do not fit on the disk.
    pub(crate) fn refusal_of_disk(&self) -> ProposalRefusal {
        let DiskSpace { size, free } = self.volume.space;
        ProposalRefusal::TooMuchUncommitted {
            weight: size.saturating_sub(free),
            limit: DiskSpace { size, free: size }.room_for_commands(),
        }
    }

    /// True for entries whose write would fail, and so stop the server. The leader has sent them before it
    /// could learn that. They count as lost.
    pub(super) fn is_too_large_to_store(&self, message: &Message) -> bool {
        let Message::AppendEntries(request) = message else {
            return false;
        };
        !request.entries.is_empty()
            && !self.fits(request.entries.weight(), self.volume.space.room_for_entries())
    }

    /// True if these bytes fit into `room`, after the entries since its measurement.
    fn fits(&self, bytes: u64, room: u64) -> bool {
        let Some(rest) = room.checked_sub(bytes) else {
            return false;
        };
        // The weight of the whole log is known without a search.
        let log = &self.state().persistent.log;
        log.weight() <= rest
            || log.weight() - log.weight_between(log.base().index, self.volume.measured) <= rest
    }
}
