//! Snapshots of a node: taking them from the state machine, and restoring it from them.
//!
//! The data of a snapshot has named sections. Each begins with a line that holds its name and its
//! length in bytes. The section of the state machine comes last. If its length is unknown when the
//! line is written, the line has `*` instead, and the section ends with the data.
//!
//! A host with threads does the slow work on them: a [`SnapshotJob`] writes the snapshot of the
//! state machine, and a [`PieceJob`] writes a piece of the leader's snapshot. The node waits for
//! neither.
//!
//! The state can be larger than the free memory. So a server never has a whole snapshot in memory, and its
//! own thread never waits for one (`Node::set_hosted`):
//!
//! - **Taking.** The apply thread has the state machine begin its snapshot. The snapshot thread reads it in
//!   parts and writes the file. To the core, a snapshot is a length and pieces.
//! - **Sending.** The core says which piece a follower needs next. The node reads it from the file.
//! - **Receiving.** The core counts the pieces, and the snapshot thread writes them. At most 8 MiB wait to
//!   be written. Further pieces are dropped, and the leader sends them again.
//! - **Installing.** When the file is durable, the apply thread restores the state machine from it. Then
//!   the core replaces the log in one write (`Input::SnapshotRestored`). Until then the follower answers
//!   heartbeats and takes entries, but does not campaign.
//!
//! In the playground, which has small states, the core keeps the pieces in its state, and the log store
//! writes the file. The same code writes it, in the same order.

mod format;

use std::io::{self, ErrorKind, Read};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll};

use bytes::{BufMut, Bytes, BytesMut};
use raft_consensus::durable::{SnapshotWriter, Store};
use raft_consensus::types::{
    InstallSnapshot, LocalTime, LogIndex, LogPosition, Message, Snapshot, SnapshotData,
};
use raft_consensus::{Input, Observer};

pub(crate) use self::format::restore_if_behind;
use self::format::{MACHINE_SECTION, TO_THE_END, write_sessions};
pub use self::format::{decode, encode, restore};
use super::snapshot_timing::SnapshotUrgency;
use super::{Backoff, ClientAnswer, Effects, Node, NodeError};
use crate::machine::{MachineSnapshot, SessionTable, Sessions, SnapshotError, SnapshotTask, StateMachine};

/// Snapshots are read and written in parts of this many bytes.
const PART_BYTES: usize = 256 << 10;

/// If this many bytes of pieces wait to be written, further pieces are dropped. The leader sends
/// them again.
const MAX_BACKLOG_BYTES: u64 = 8 << 20;

/// A snapshot that is being taken.
#[derive(Debug)]
pub(super) struct SnapshotInProgress {
    /// The last applied entry that it includes.
    pub(super) index: LogIndex,
    /// The client sessions at that entry.
    sessions: SessionTable,
    stage: SnapshotStage,
    /// The bytes that its job has written so far.
    written_bytes: Arc<AtomicU64>,
}

/// Progress of a snapshot.
#[derive(Debug)]
enum SnapshotStage {
    /// The state machine is working on it.
    Taking(SnapshotTask),
    /// The state machine has finished or failed.
    Taken(Result<(), SnapshotError>),
    /// The host writes the file.
    Writing,
}

impl SnapshotInProgress {
    /// Starts a snapshot of a state machine that has applied everything up to `index`.
    pub(super) fn begin<M: StateMachine>(machine: &mut Sessions<M>, index: LogIndex) -> Self {
        let sessions = machine.table().clone();
        let task = machine.machine_mut().perform_snapshot(index);
        Self {
            index,
            sessions,
            stage: SnapshotStage::Taking(task),
            written_bytes: Arc::default(),
        }
    }
}

/// Writes a snapshot of the state machine to the log store. It can run on another thread.
#[must_use = "the snapshot is written when the job runs"]
pub struct SnapshotJob {
    index: LogIndex,
    sessions: SessionTable,
    machine: MachineSnapshot,
    writer: Box<dyn SnapshotWriter>,
    written_bytes: Arc<AtomicU64>,
}

/// Result of a [`SnapshotJob`].
pub struct SnapshotWritten {
    index: LogIndex,
    result: io::Result<SnapshotData>,
}

impl SnapshotJob {
    /// Writes the snapshot. Blocks on the disk and on the reader of the state machine. Calls
    /// `is_cancelled` after each part, and stops if it returns true.
    pub fn run(self, mut is_cancelled: impl FnMut() -> bool) -> SnapshotWritten {
        self.run_counting(|_| is_cancelled())
    }

    /// Like [`run`](Self::run), but `is_cancelled` gets the length of each part.
    pub(crate) fn run_counting(self, is_cancelled: impl FnMut(usize) -> bool) -> SnapshotWritten {
        let index = self.index;
        // The reader is code of the application, and has its own copy of the state.
        let result = catch_unwind(AssertUnwindSafe(|| self.write(is_cancelled)));
        let result =
            result.unwrap_or_else(|_| Err(io::Error::other("the reader of the state machine panicked")));
        SnapshotWritten { index, result }
    }

    /// Writes the sessions, and then copies the state machine's bytes part by part.
    fn write(mut self, mut is_cancelled: impl FnMut(usize) -> bool) -> io::Result<SnapshotData> {
        let mut prefix = BytesMut::new();
        write_sessions(&mut prefix, &self.sessions);
        prefix.put_slice(format!("{MACHINE_SECTION} {TO_THE_END}\n").as_bytes());
        self.writer.write(&prefix)?;

        let mut part = vec![0; PART_BYTES];
        loop {
            match self.machine.reader.read(&mut part) {
                Ok(0) => return self.writer.finish(),
                Ok(count) if is_cancelled(count) => return Err(io::Error::other("the server is stopping")),
                Ok(count) => {
                    self.writer.write(&part[..count])?;
                    self.written_bytes.fetch_add(count as u64, Ordering::Relaxed);
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}

/// Writes a piece of a snapshot from the leader. It can run on another thread, but the jobs must
/// run in order.
pub struct PieceJob {
    piece: InstallSnapshot,
    /// `Some` for the first piece.
    writer: Option<io::Result<Box<dyn SnapshotWriter>>>,
    backlog: SnapshotPieceBacklog,
}

/// Counts the bytes of pieces that are not written yet.
#[derive(Clone, Debug, Default)]
pub(super) struct SnapshotPieceBacklog(Arc<AtomicU64>);

impl SnapshotPieceBacklog {
    /// True if the piece may be queued. A first piece needs an empty backlog. Otherwise snapshots would
    /// queue up while the disk hangs, and the server would then restore them all.
    fn has_room_for(&self, piece: &InstallSnapshot) -> bool {
        let waiting_bytes = self.0.load(Ordering::Relaxed);
        let is_first_piece = piece.offset == 0;
        waiting_bytes == 0 || (!is_first_piece && waiting_bytes < MAX_BACKLOG_BYTES)
    }
}

impl Drop for PieceJob {
    fn drop(&mut self) {
        let bytes = self.piece.data.len() as u64;
        self.backlog.0.fetch_sub(bytes, Ordering::Relaxed);
    }
}

/// Writes the pieces of one snapshot after another.
#[derive(Default)]
pub struct PieceKeeper {
    current: Option<IncomingSnapshot>,
}

/// A snapshot from the leader whose pieces are being written.
struct IncomingSnapshot {
    last: LogPosition,
    writer: Box<dyn SnapshotWriter>,
}

/// Result of receiving a snapshot from the leader: the complete snapshot, or an error.
pub struct SnapshotReceived {
    last: LogPosition,
    result: io::Result<Snapshot>,
}

impl PieceKeeper {
    /// Writes a piece. Returns the snapshot after its last piece, or an error. Returns `None` if
    /// more pieces must follow.
    pub fn keep(&mut self, mut job: PieceJob) -> Option<SnapshotReceived> {
        let last = job.piece.last;

        // Only a first piece brings a writer. It replaces any unfinished snapshot.
        match job.writer.take() {
            Some(Ok(writer)) => self.current = Some(IncomingSnapshot { last, writer }),
            Some(Err(error)) => {
                return Some(SnapshotReceived {
                    last,
                    result: Err(error),
                });
            }
            None => {}
        }

        // After an error, the remaining pieces of the snapshot are ignored.
        let incoming = self.current.as_mut().filter(|incoming| incoming.last == last)?;
        if let Err(error) = incoming.writer.write(&job.piece.data) {
            self.current = None;
            return Some(SnapshotReceived {
                last,
                result: Err(error),
            });
        }

        let is_last_piece = job.piece.end() == Some(job.piece.total);
        if !is_last_piece {
            return None;
        }

        let writer = self.current.take()?.writer;
        let configuration = Arc::clone(&job.piece.configuration);
        let result = writer.finish().map(|data| Snapshot {
            last,
            configuration,
            data,
        });
        Some(SnapshotReceived { last, result })
    }
}

impl<M: StateMachine, S: Store> Node<M, S> {
    /// Starts a snapshot of the current state, unless one is being taken or nothing new was applied. A
    /// hosted node only records the request, which `take_work` passes to another thread.
    pub(super) fn begin_snapshot(&mut self) {
        if self.is_hosted {
            self.is_snapshot_wanted = true;
            return;
        }

        // After a restart, a state on disk can be ahead of `index`. It then gets no snapshot yet.
        let index = self.raft.state().volatile.applied;
        if self.snapshot_in_progress.is_none()
            && index > self.snapshot_index()
            && let Some(machine) = self.machine.if_here_mut()
            && index >= machine.machine().applied()
        {
            self.snapshot_in_progress = Some(SnapshotInProgress::begin(machine, index));
        }
    }

    /// Starts a snapshot if the log has become too long or too large, or to replace one that has failed.
    pub(super) fn begin_due_snapshot(&mut self, now: LocalTime) {
        if self.snapshot_in_progress.is_some() {
            return;
        }
        if self.snapshot_retry.has_failed() {
            if self.snapshot_retry.poll_elapsed(now) {
                self.raft.outdate_snapshot();
                self.begin_snapshot();
            }
        } else if self.is_snapshot_due(now) {
            self.begin_snapshot();
        }
    }

    fn is_snapshot_due(&self, now: LocalTime) -> bool {
        match self.snapshot_urgency() {
            SnapshotUrgency::Early => false,
            SnapshotUrgency::Usual => self.raft.snapshot_due(now).is_some(),
            SnapshotUrgency::Overdue => true,
        }
    }

    /// True if the state machine has made its snapshot, so that the node can
    /// [finish](super::NodeInput::FinishSnapshot) it. If it is still busy, it wakes the task of
    /// `context` when it is done. Always false while another thread has the state machine.
    pub fn is_snapshot_made(&mut self, context: &mut Context<'_>) -> bool {
        if self.is_machine_away() {
            return false;
        }
        let Some(SnapshotInProgress { stage, .. }) = &mut self.snapshot_in_progress else {
            return false;
        };

        if let SnapshotStage::Taking(task) = stage
            && let Poll::Ready(result) = Pin::new(task).poll(context)
        {
            *stage = SnapshotStage::Taken(result);
        }
        matches!(stage, SnapshotStage::Taken(_))
    }

    /// Returns the job that writes a [finished](Self::is_snapshot_made) snapshot. The host runs it
    /// on another thread, and delivers the result with
    /// [`NodeInput::SnapshotWritten`](super::NodeInput::SnapshotWritten).
    pub fn write_snapshot(&mut self, effects: &mut Effects<S>) -> Option<SnapshotJob> {
        let in_progress = self.snapshot_in_progress.as_mut()?;
        // Replacing the stage now would drop the state machine's task.
        if matches!(in_progress.stage, SnapshotStage::Taking(_)) {
            return None;
        }
        let SnapshotStage::Taken(result) = std::mem::replace(&mut in_progress.stage, SnapshotStage::Writing)
        else {
            return None;
        };

        let index = in_progress.index;
        let sessions = std::mem::take(&mut in_progress.sessions);
        let written_bytes = Arc::clone(&in_progress.written_bytes);
        let job = result.and_then(|()| self.create_snapshot_write_job(index, sessions, written_bytes));
        match job {
            Ok(job) => Some(job),
            Err(error) => {
                if matches!(error, SnapshotError::Refused(_)) {
                    self.on_snapshot_refused();
                }
                self.abort_snapshot(&error, effects);
                None
            }
        }
    }

    /// Takes the state machine's finished snapshot at `index`, and opens a writer for it in the log store.
    fn create_snapshot_write_job(
        &mut self,
        index: LogIndex,
        sessions: SessionTable,
        written_bytes: Arc<AtomicU64>,
    ) -> Result<SnapshotJob, SnapshotError> {
        let machine = self.finished_machine_snapshot(index)?;
        // The reader has its own copy of the data.
        self.machine.expect_here_mut().machine_mut().release_snapshot();

        let log = &self.raft.state().persistent.log;
        let outdated = SnapshotError::Refused("a newer snapshot exists");
        let last = log.position_at(index).ok_or(outdated)?;
        let configuration = Arc::clone(log.configuration_at(index));
        let writer = self.driver.store_mut().begin_snapshot(last, &configuration)?;
        Ok(SnapshotJob {
            index,
            sessions,
            machine,
            writer,
            written_bytes,
        })
    }

    /// Returns the bytes that the snapshot in progress has on the disk.
    pub(super) fn written_snapshot_bytes(&self) -> u64 {
        let in_progress = self.snapshot_in_progress.as_ref();
        in_progress.map_or(0, |snapshot| snapshot.written_bytes.load(Ordering::Relaxed))
    }

    /// Gives up the current snapshot, reports the error, and schedules a retry.
    fn abort_snapshot(&mut self, error: &dyn std::error::Error, effects: &mut Effects<S>) {
        self.snapshot_in_progress = None;
        self.is_snapshot_wanted = false;
        self.snapshot_retry.record_failure();
        effects.snapshot_failure = Some(error.to_string());
    }

    /// Handles the result of a [`SnapshotJob`].
    pub(super) fn on_snapshot_written(
        &mut self,
        now: LocalTime,
        written: SnapshotWritten,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let SnapshotWritten { index, result } = written;
        if self.taking() != Some(index) {
            // A snapshot from the leader has replaced it.
            return;
        }

        let is_storage_full = |error: &io::Error| error.kind() == ErrorKind::StorageFull;
        self.volume.lacks_room_for_snapshot = result.as_ref().is_err_and(is_storage_full);

        match result {
            Ok(data) => {
                self.snapshot_in_progress = None;
                self.snapshot_retry = Backoff::default();
                self.limit_retention_to_disk(data.len());

                let old_snapshot_bytes = self.snapshot_bytes();
                let old_log_weight = self.state().persistent.log.weight();
                let input = Input::SnapshotTaken { index, data };
                self.raft.absorb(now, input, observer);

                let dropped_weight = old_log_weight.saturating_sub(self.state().persistent.log.weight());
                self.record_release(old_snapshot_bytes + dropped_weight, now);
            }
            Err(error) => self.abort_snapshot(&error, effects),
        }
    }

    /// Makes the host do all slow work of snapshots on other threads. The state machine takes and
    /// restores snapshots with [`Work`](super::Work). [`SnapshotJob`] and [`PieceJob`] write the
    /// files.
    pub fn set_hosted(&mut self) {
        self.is_hosted = true;
        self.snapshot_index_at_start = self.snapshot_index();
        self.raft.set_host_keeps_pieces();
    }

    /// Returns the index at which another thread must take a snapshot now, or `None`.
    pub(super) fn take_wanted_snapshot(&mut self) -> Option<LogIndex> {
        let index = self.raft.state().volatile.applied;
        // After a restart, a state on disk can be ahead. The snapshot waits until the node has caught up.
        if !self.is_snapshot_wanted || index < self.machine().applied() {
            return None;
        }
        self.is_snapshot_wanted = false;
        (self.snapshot_in_progress.is_none() && index > self.snapshot_index()).then_some(index)
    }

    /// Drops the data of a snapshot piece if too many pieces wait to be written. The rest of the
    /// message still counts as a heartbeat.
    pub(super) fn drop_excess_piece(&self, message: &mut Message) {
        if let Message::InstallSnapshot(piece) = message
            && !self.piece_backlog.has_room_for(piece)
        {
            piece.data = Bytes::new();
        }
    }

    /// Creates a job for each received piece of the leader's snapshot. The host writes the pieces.
    pub(super) fn queue_received_pieces(&mut self, effects: &mut Effects<S>) {
        for piece in self.output.received.drain(..) {
            let store = self.driver.store_mut();
            let is_first_piece = piece.offset == 0;
            let writer = is_first_piece.then(|| store.begin_snapshot(piece.last, &piece.configuration));

            // The job subtracts these bytes again when it is dropped.
            let backlog = self.piece_backlog.clone();
            backlog.0.fetch_add(piece.data.len() as u64, Ordering::Relaxed);
            effects.pieces.push(PieceJob {
                piece,
                writer,
                backlog,
            });
        }
    }

    /// Reads the pieces of the snapshot that go to followers. If a piece can't be read, the message
    /// is sent without data, as a heartbeat, and the leader takes a new snapshot.
    pub(super) fn read_outgoing_pieces(&mut self, effects: &mut Effects<S>) {
        let Some(snapshot) = &self.raft.state().persistent.snapshot else {
            return;
        };
        for (follower, range) in self.output.unread.drain(..) {
            match snapshot.data.read(range) {
                Ok(data) => {
                    for message in &mut self.output.messages {
                        message.fill_chunk(follower, &data);
                    }
                }
                // A new snapshot is already scheduled. A further failure would only delay it.
                Err(_) if self.snapshot_retry.has_failed() => {}
                Err(error) => {
                    self.snapshot_retry.record_failure();
                    effects.snapshot_failure = Some(error.to_string());
                }
            }
        }
    }

    /// Reports a follower that fails to store this leader's snapshot.
    pub(super) fn report_failing_follower(&mut self, effects: &mut Effects<S>) {
        if effects.snapshot_failure.is_none()
            && let Some(follower) = self.raft.take_failing_follower()
        {
            effects.snapshot_failure = Some(format!(
                "{follower} does not store the snapshot that it needs. Check if its disk is full or hangs"
            ));
        }
    }

    /// Handles a received snapshot. The state machine is restored from it next, unless it has
    /// applied those entries in the meantime.
    pub(super) fn on_snapshot_received(
        &mut self,
        now: LocalTime,
        received: SnapshotReceived,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let SnapshotReceived { last, result } = received;
        match result {
            Ok(snapshot) if last.index > self.raft.state().volatile.applied => {
                self.raft.begin_restoring();
                self.snapshot_to_restore = Some(snapshot);
            }
            Ok(_) => {}
            Err(error) => {
                self.volume.lacks_room_for_snapshot |= error.kind() == ErrorKind::StorageFull;
                effects.snapshot_failure = Some(error.to_string());
                self.raft.absorb(now, Input::SnapshotLost(last), observer);
            }
        }
    }

    /// Installs the leader's snapshot after another thread has restored the state machine from it.
    pub(super) fn on_restored(
        &mut self,
        now: LocalTime,
        snapshot: Snapshot,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        self.snapshot_in_progress = None;
        self.volume.lacks_room_for_snapshot = false;
        // The leader can have sent the same snapshot again during this restore.
        self.snapshot_to_restore
            .take_if(|queued| queued.last.index <= snapshot.last.index);
        self.complete_proposals_in_snapshot(snapshot.last, effects);
        self.raft.absorb(now, Input::SnapshotRestored(snapshot), observer);
    }

    /// Waits for the snapshot that is being taken, and passes it to the algorithm. If it failed,
    /// the node continues without it.
    pub(super) fn finish_snapshot(
        &mut self,
        now: LocalTime,
        effects: &mut Effects<S>,
        observer: &mut impl Observer,
    ) {
        let Some(SnapshotInProgress {
            index,
            sessions,
            stage,
            ..
        }) = self.snapshot_in_progress.take()
        else {
            return;
        };

        let task_result = match stage {
            SnapshotStage::Taking(task) => task.wait(),
            SnapshotStage::Taken(result) => result,
            // The host has the snapshot's job, so there is nothing to finish here.
            SnapshotStage::Writing => return,
        };
        let serialized =
            task_result.and_then(|()| Ok(self.finished_machine_snapshot(index)?.into_bytes()?));

        match serialized {
            Ok(machine_bytes) => {
                // A lesson can switch this rule off.
                let sessions = if self.raft.puts_sessions_into_snapshots() {
                    sessions
                } else {
                    SessionTable::default()
                };
                let data = encode(&sessions, &machine_bytes).into();
                self.snapshot_retry = Backoff::default();
                self.raft
                    .absorb(now, Input::SnapshotTaken { index, data }, observer);
            }
            Err(error) => effects.snapshot_failure = Some(error.to_string()),
        }
    }

    /// Returns the state machine's latest snapshot, which must be the one at `index`.
    fn finished_machine_snapshot(&self, index: LogIndex) -> Result<MachineSnapshot, SnapshotError> {
        match self.machine().snapshot() {
            Some(snapshot) if snapshot.last_applied == index => Ok(snapshot),
            Some(_) | None => Err(SnapshotError::Refused(
                "the state machine returned another snapshot than the one it has just made",
            )),
        }
    }

    /// Restores the state machine from a snapshot of the leader. Requests that waited for an entry
    /// in it get an unknown result.
    pub(super) fn restore_from_leader(
        &mut self,
        snapshot: &Snapshot,
        effects: &mut Effects<S>,
    ) -> Result<(), NodeError<S::Error>> {
        self.snapshot_in_progress = None;
        restore_if_behind(self.machine.expect_here_mut(), snapshot)?;
        self.complete_proposals_in_snapshot(snapshot.last, effects);
        Ok(())
    }

    /// Completes the requests whose entries a snapshot includes. Their results are unknown here.
    fn complete_proposals_in_snapshot(&mut self, last: LogPosition, effects: &mut Effects<S>) {
        while let Some((_, id)) = self.proposals.pop_first_through(last.index) {
            self.read_queries.remove(&id);
            effects.answers.push((id, ClientAnswer::Unknown));
        }
        self.fail_proposals_before_term(last.term, effects);
    }
}
