//! Snapshots of programs (§7, Figure 13).
//!
//! The state machine belongs to the simulator. So the program gets the state as a text, keeps it
//! instead of the entries that led to it, and sends it to followers that need it.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::{
    Envelope, InstallSnapshot, InstallSnapshotResponse, LogIndex, LogPosition, Message, NodeId, Snapshot,
};
use raft_consensus::{Compaction, Event, Log};
use raft_server::machine::StateMachine as _;
use raft_server::node::{ClientAnswer, snapshot};

use super::events::StateBeforeEvent;
use super::server::{ProgramServer, ProgramStep};
use super::state::{PartialSnapshot, ProgramServerState};
use super::{ProgramAnswer, ProgramEvent, ProgramFailure};

/// Number of snapshots that the program got and can still report.
const SNAPSHOTS_KEPT: usize = 4;

impl ProgramServerState {
    /// Remembers a snapshot that the program gets, so that it can report it.
    pub(super) fn remember_snapshot(&mut self, snapshot: Snapshot) {
        self.known_snapshots.retain(|known| known.last != snapshot.last);
        if self.known_snapshots.len() == SNAPSHOTS_KEPT {
            self.known_snapshots.pop_front();
        }
        self.known_snapshots.push_back(snapshot);
    }

    /// Adopts the reported last entry of the snapshot, and compacts the log up to it. Returns the snapshot
    /// if it is new.
    pub(super) fn adopt_reported_snapshot(&mut self, base: LogPosition) -> Result<Option<Snapshot>, String> {
        let id = self.id;
        let old_base = self.log.base();
        if base == old_base {
            return Ok(None);
        }
        if base.index <= old_base.index {
            return Err(format!(
                "{id} reported a snapshot up to {base}, but its last answer had one up to {old_base}. Report \
                 `lastIncludedIndex` and `lastIncludedTerm` in every answer"
            ));
        }

        let snapshot = self
            .known_snapshots
            .iter()
            .find(|snapshot| snapshot.last == base)
            .cloned();
        let snapshot = snapshot.ok_or_else(|| {
            self.blame_snapshot(format!(
                "{id} reported a snapshot up to {base}, but did not get one. `lastIncludedIndex` and \
                 `lastIncludedTerm` must be those of a `snapshot` event or of `InstallSnapshot`"
            ))
        })?;
        self.log.compact(base, Arc::clone(&self.founders));
        self.snapshot = Some(snapshot.clone());
        Ok(Some(snapshot))
    }

    /// Describes what is wrong with a snapshot that the program sends, or returns `None` if nothing is.
    pub(super) fn mistake_in_snapshot(&self, last: LogPosition, data: &str) -> Option<String> {
        let mut snapshots = self.known_snapshots.iter().chain(&self.snapshot);
        let is_right = match snapshots.find(|snapshot| snapshot.last == last) {
            Some(snapshot) => snapshot.data == *data.as_bytes(),
            // The snapshot can be older than the remembered ones. Then its data can't be checked.
            None => last.index < self.log.base().index,
        };
        (!is_right).then(|| {
            format!(
                "{} sent a snapshot up to {last} that it did not get. Send `data` unchanged, with the \
                 `lastIncludedIndex` and `lastIncludedTerm` that belong to it",
                self.id
            )
        })
    }

    /// True if the program should take a snapshot now.
    pub(in crate::playground) fn is_snapshot_due(&self, policy: Compaction) -> bool {
        let last_covered = self.log.base().index.max(self.offered_through);
        if !self.takes_snapshots || self.applied <= last_covered {
            return false;
        }

        let reaches_entry_limit = |limit| self.applied.since(last_covered) >= limit;
        let reaches_size_limit = |limit| self.log.weight_between(last_covered, self.applied) >= limit;
        policy.entries.is_some_and(reaches_entry_limit) || policy.weight.is_some_and(reaches_size_limit)
    }

    /// True if the program has said that it takes snapshots.
    pub(in crate::playground) fn takes_snapshots(&self) -> bool {
        self.takes_snapshots
    }

    /// Adds a chunk of a snapshot from a server that is not a program. Returns the message with the
    /// whole snapshot after the last chunk, because programs get it at once.
    pub(super) fn add_chunk(&mut self, chunk: &InstallSnapshot) -> Option<InstallSnapshot> {
        // A chunk of another snapshot discards the chunks so far.
        let bytes = match self.partial_snapshot.take() {
            Some(partial) if partial.last == chunk.last => partial.bytes,
            _ => Vec::new(),
        };
        let partial = self.partial_snapshot.insert(PartialSnapshot {
            last: chunk.last,
            bytes,
        });
        let bytes = &mut partial.bytes;

        // A duplicate, or a chunk after a gap, is ignored.
        let is_next_chunk = chunk.offset == bytes.len() as u64;
        if is_next_chunk {
            bytes.extend_from_slice(&chunk.data);
        }
        let is_complete = bytes.len() as u64 == chunk.total;
        is_complete.then(|| InstallSnapshot {
            offset: 0,
            data: Bytes::copy_from_slice(bytes),
            ..chunk.clone()
        })
    }

    /// Returns the response to a chunk that does not complete its snapshot.
    pub(super) fn response_to_chunk(&self, request: &Envelope, chunk: &InstallSnapshot) -> Envelope {
        let bytes = self
            .partial_snapshot
            .as_ref()
            .map_or(0, |partial| partial.bytes.len() as u64);
        let response = if request.term < self.ballot.term {
            InstallSnapshotResponse::StaleTerm
        } else {
            InstallSnapshotResponse::Received {
                last: chunk.last,
                bytes,
                round: chunk.round,
            }
        };
        Envelope {
            from: self.id,
            to: request.from,
            term: self.ballot.term.max(request.term),
            message: Message::InstallSnapshotResponse(response),
        }
    }
}

impl ProgramServer {
    /// Gives the program a snapshot of the applied state, unless there is nothing new.
    pub(super) fn offer_snapshot_to_program(&mut self) -> Result<ProgramStep, ProgramFailure> {
        let index = self.state.applied;
        self.state.offered_through = index;
        let Some(last) = self.state.log.position_at(index) else {
            return Ok(ProgramStep::default());
        };
        if !self.state.takes_snapshots || last.index <= self.state.log.base().index {
            return Ok(ProgramStep::default());
        }
        let Some(data) = self.snapshot_data(index) else {
            return Ok(ProgramStep::default());
        };

        self.state.remember_snapshot(Snapshot {
            last,
            configuration: Arc::clone(&self.state.founders),
            data: Bytes::copy_from_slice(data.as_bytes()).into(),
        });
        self.run_event(&ProgramEvent::Snapshot { last: index, data }, None, None)
    }

    /// Serializes the state machine. Returns `None` if that fails, or if the result is not UTF-8.
    fn snapshot_data(&mut self, index: LogIndex) -> Option<Arc<str>> {
        let machine = self.machine.machine_mut();
        machine.perform_snapshot(index).wait().ok()?;
        let state = machine.snapshot()?.into_bytes().ok()?;
        let data = snapshot::encode(self.machine.table(), &state);
        std::str::from_utf8(&data).ok().map(Arc::from)
    }

    /// Resets the state machine if the program has installed a snapshot with entries that were not
    /// applied. Clients that wait for these entries learn that the outcome is unknown.
    pub(super) fn restore_machine_if_snapshot_ahead(&mut self, step: &mut ProgramStep) -> Result<(), String> {
        let state = &mut self.state;
        let snapshot = state.snapshot.as_ref();
        let Some(snapshot) = snapshot.filter(|snapshot| snapshot.last.index > state.applied) else {
            return Ok(());
        };
        let vtable = self.machine.machine().vtable();
        self.machine = vtable.restore_sessions(&snapshot.data).ok_or_else(|| {
            format!(
                "{}'s snapshot up to {} is damaged. Keep `data` unchanged",
                state.id, snapshot.last
            )
        })?;
        state.applied = snapshot.last.index;

        let later_proposals = state.proposals.split_off(&state.applied.next());
        let covered_proposals = std::mem::replace(&mut state.proposals, later_proposals);
        let covered_proposals = covered_proposals.into_values().flatten();
        step.answers
            .extend(covered_proposals.map(|(_, id)| (id, ClientAnswer::Unknown)));
        Ok(())
    }
}

/// Returns what happened to the snapshot in an answer: the program took the one that it was
/// offered, or installed one of the leader.
pub(super) fn derive_snapshot_event(
    before: &StateBeforeEvent,
    after: &ProgramServerState,
    received: Option<&Envelope>,
    answer: &ProgramAnswer,
) -> Option<Event> {
    let old_log = &before.log;
    let new_log = &after.log;
    let has_new_snapshot = new_log.base() != old_log.base();
    let install_request = received.and_then(|envelope| match &envelope.message {
        Message::InstallSnapshot(chunk) => Some((envelope.from, chunk)),
        _ => None,
    });

    let Some((leader, chunk)) = install_request else {
        // Without a request of the leader, a new snapshot is one that the program took itself.
        if !has_new_snapshot {
            return None;
        }
        let snapshot = after.snapshot.as_ref()?;
        return Some(Event::SnapshotTaken {
            last: snapshot.last,
            bytes: snapshot.data.len(),
            dropped: Some((old_log.first_index(), new_log.base().index)),
        });
    };

    let last = chunk.last;
    if has_new_snapshot {
        return Some(snapshot_installed_event(old_log, new_log, leader, chunk));
    }

    // The program did not install the leader's snapshot. Report that only if it had committed as much already.
    let commit = before.commit;
    let is_refused = answer.state.term > received?.term;
    (commit >= last.index && !is_refused).then_some(Event::SnapshotNotNeeded { leader, last, commit })
}

/// Returns the event for an installed snapshot, with what became of the entries after it.
fn snapshot_installed_event(old_log: &Log, new_log: &Log, leader: NodeId, chunk: &InstallSnapshot) -> Event {
    let last = chunk.last;
    let first_later = last.index.next();
    let old_last = old_log.last_index();
    let later_entries = (old_last >= first_later).then_some((first_later, old_last));

    // Entries after the snapshot stay only if the log had the snapshot's last entry (Figure 13).
    let is_kept = old_log.position_at(last.index) == Some(last) && new_log.last_index() >= old_last;
    Event::SnapshotInstalled {
        leader,
        last,
        bytes: chunk.total,
        kept: if is_kept { later_entries } else { None },
        discarded: if is_kept { None } else { later_entries },
    }
}
