//! Snapshots of programs (§7, Figure 13).
//!
//! The state machine belongs to the simulator. So the program gets the state as a text, keeps it
//! instead of the entries that led to it, and sends it to followers that need it.

use std::sync::Arc;

use bytes::Bytes;
use raft_consensus::types::{
    Envelope, InstallSnapshot, InstallSnapshotResponse, LogIndex, LogPosition, Message, Snapshot,
    SnapshotData,
};
use raft_consensus::{Compaction, Event};
use raft_server::machine::{Inspect, Sessions};
use raft_server::node::{ClientAnswer, snapshot};

use super::server::{ProgramServer, ProgramStep};
use super::state::ProgramServerState;
use super::{ProgramAnswer, ProgramEvent, ProgramFailure};

/// Number of snapshots that the program got and can still report.
const GIVEN_KEPT: usize = 4;

impl ProgramServerState {
    /// Remembers a snapshot that the program gets, so that it can report it.
    pub(super) fn give(&mut self, snapshot: Snapshot) {
        self.given.retain(|given| given.last != snapshot.last);
        if self.given.len() == GIVEN_KEPT {
            self.given.pop_front();
        }
        self.given.push_back(snapshot);
    }

    /// Takes over the reported beginning of the log. Returns the snapshot if it is a new one.
    pub(super) fn take_base(&mut self, base: LogPosition) -> Result<Option<Snapshot>, String> {
        let (id, before) = (self.id, self.log.base());
        if base == before {
            return Ok(None);
        }
        if base.index <= before.index {
            return Err(format!(
                "{id} reported a snapshot up to {base}, but its last answer had one up to {before}. Report \
                 `lastIncludedIndex` and `lastIncludedTerm` in every answer"
            ));
        }
        let snapshot = self.given.iter().find(|given| given.last == base).cloned();
        let snapshot = snapshot.ok_or_else(|| {
            self.wrong_snapshot(format!(
                "{id} reported a snapshot up to {base}, but did not get one. `lastIncludedIndex` and \
                 `lastIncludedTerm` must be those of a `snapshot` event or of `InstallSnapshot`"
            ))
        })?;
        self.log.compact(base, Arc::clone(&self.founders));
        self.snapshot = Some(snapshot.clone());
        Ok(Some(snapshot))
    }

    /// Checks a snapshot that the program sends. Returns what is wrong.
    pub(super) fn mistake_in_snapshot(&self, last: LogPosition, data: &str) -> Option<String> {
        let mut known = self.given.iter().chain(&self.snapshot);
        let known = known.find(|known| known.last == last);
        let is_right = match known {
            Some(known) => known.data == *data.as_bytes(),
            // It can be older than the ones that are remembered.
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
        let since = self.log.base().index.max(self.offered);
        if !self.takes_snapshots || self.applied <= since {
            return false;
        }
        let is_long = |most| self.applied.since(since) >= most;
        let is_heavy = |most| self.log.weight_between(since, self.applied) >= most;
        policy.entries.is_some_and(is_long) || policy.weight.is_some_and(is_heavy)
    }

    /// True if the program has said that it takes snapshots.
    pub(in crate::playground) fn takes_snapshots(&self) -> bool {
        self.takes_snapshots
    }

    /// Adds a chunk of a snapshot from a server that is not a program. Returns the message with the
    /// whole snapshot after the last chunk, because programs get it at once.
    pub(super) fn add_chunk(&mut self, chunk: &InstallSnapshot) -> Option<InstallSnapshot> {
        let bytes = match self.incoming.take() {
            Some((last, bytes)) if last == chunk.last => bytes,
            _ => Vec::new(),
        };
        let (_, bytes) = self.incoming.insert((chunk.last, bytes));
        if chunk.offset == bytes.len() as u64 {
            bytes.extend_from_slice(&chunk.data);
        }
        (bytes.len() as u64 == chunk.total).then(|| InstallSnapshot {
            offset: 0,
            data: Bytes::copy_from_slice(bytes),
            ..chunk.clone()
        })
    }

    /// Returns the response to a chunk after which others must follow.
    pub(super) fn response_to_chunk(&self, from: &Envelope, chunk: &InstallSnapshot) -> Envelope {
        let bytes = self.incoming.as_ref().map_or(0, |(_, bytes)| bytes.len() as u64);
        let (last, round) = (chunk.last, chunk.round);
        let response = if from.term < self.ballot.term {
            InstallSnapshotResponse::StaleTerm
        } else {
            InstallSnapshotResponse::Received { last, bytes, round }
        };
        Envelope {
            from: self.id,
            to: from.from,
            term: self.ballot.term.max(from.term),
            message: Message::InstallSnapshotResponse(response),
        }
    }
}

impl<M: Inspect + Default> ProgramServer<M> {
    /// Gives the program a snapshot of the applied state, unless there is nothing new.
    pub(super) fn take_snapshot(&mut self) -> Result<ProgramStep, ProgramFailure> {
        let index = self.state.applied;
        self.state.offered = index;
        let last = self.state.log.position_at(index);
        let last = last.filter(|last| self.state.takes_snapshots && last.index > self.state.log.base().index);
        let Some((last, data)) = last.and_then(|last| Some((last, self.snapshot_data(index)?))) else {
            return Ok(ProgramStep::default());
        };
        self.state.give(Snapshot {
            last,
            configuration: Arc::clone(&self.state.founders),
            data: Bytes::copy_from_slice(data.as_bytes()).into(),
        });
        self.handle(&ProgramEvent::Snapshot { last: index, data }, None, None)
    }

    /// Returns the state of the state machine, or `None` if it can't be a text.
    fn snapshot_data(&mut self, index: LogIndex) -> Option<Arc<str>> {
        let machine = self.machine.machine_mut();
        machine.perform_snapshot(index).wait().ok()?;
        let state = machine.snapshot()?.into_bytes().ok()?;
        let data = snapshot::encode(self.machine.table(), &state);
        std::str::from_utf8(&data).ok().map(Arc::from)
    }

    /// Resets the state machine if the program has installed a snapshot with entries that were not
    /// applied. Clients that wait for these entries get no answer.
    pub(super) fn install_snapshot(&mut self, step: &mut ProgramStep) -> Result<(), String> {
        let state = &mut self.state;
        let snapshot = state.snapshot.as_ref();
        let Some(snapshot) = snapshot.filter(|snapshot| snapshot.last.index > state.applied) else {
            return Ok(());
        };
        self.machine = restored(&snapshot.data).ok_or_else(|| {
            format!(
                "{}'s snapshot up to {} is damaged. Keep `data` unchanged",
                state.id, snapshot.last
            )
        })?;
        state.applied = snapshot.last.index;
        let later = state.proposals.split_off(&state.applied.next());
        let waiting = std::mem::replace(&mut state.proposals, later);
        let waiting = waiting.into_values().flatten();
        step.answers
            .extend(waiting.map(|(_, id)| (id, ClientAnswer::Unknown)));
        Ok(())
    }
}

/// Returns a state machine with the state of a snapshot, or `None` if the data is invalid.
pub(super) fn restored<M: Inspect + Default>(data: &SnapshotData) -> Option<Sessions<M>> {
    let mut machine = Sessions::around(M::default());
    snapshot::restore(&mut machine, data).ok()?;
    Some(machine)
}

/// Returns what happened to the snapshot in an answer: the program took the one that it was
/// offered, or installed one of the leader.
pub(super) fn event(
    (before, after): (&super::events::StateBeforeEvent, &ProgramServerState),
    received: Option<&Envelope>,
    answer: &ProgramAnswer,
) -> Option<Event> {
    let (old, new) = (&before.log, &after.log);
    let is_new = new.base() != old.base();
    let Some((leader, chunk)) = received.and_then(|envelope| match &envelope.message {
        Message::InstallSnapshot(chunk) => Some((envelope.from, chunk)),
        _ => None,
    }) else {
        let snapshot = after.snapshot.as_ref().filter(|_| is_new)?;
        return Some(Event::SnapshotTaken {
            last: snapshot.last,
            bytes: snapshot.data.len(),
            dropped: Some((old.first_index(), new.base().index)),
        });
    };
    let last = chunk.last;
    if is_new {
        let (first, end) = (last.index.next(), old.last_index());
        let has_more = end >= first;
        let is_kept = old.position_at(last.index) == Some(last) && new.last_index() >= end;
        let rest = has_more.then_some((first, end));
        return Some(Event::SnapshotInstalled {
            leader,
            last,
            bytes: chunk.total,
            kept: rest.filter(|_| is_kept),
            discarded: rest.filter(|_| !is_kept),
        });
    }
    let commit = before.commit;
    let is_refused = answer.state.term > received?.term;
    (commit >= last.index && !is_refused).then_some(Event::SnapshotNotNeeded { leader, last, commit })
}
