//! Replays the committed entries outside the cluster, to compare the result with the cluster's
//! snapshots.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, LogIndexMap, Payload, Snapshot};
use raft_server::machine::{SerialCheck, Sessions, StateMachine};
use raft_server::node::snapshot;

use crate::playground::any_machine::AnyMachine;
use crate::playground::machine_vtable::MachineVtable;

/// Maximum number of states that are kept. Snapshots before the first one can't be checked.
const STATES_KEPT: usize = 256;

/// Number of times that a snapshot is taken again, to see if its bytes depend only on the state. If
/// they have the order of a `HashMap` with two keys, about half of the attempts show it.
const SNAPSHOT_ATTEMPTS: u32 = 32;

/// Committed entries, and some of the states to which they led.
#[derive(Clone)]
pub(super) struct SnapshotReplayChecker {
    vtable: &'static MachineVtable,
    /// Payloads of committed entries by index, as far as they were seen.
    payloads: LogIndexMap<Payload>,
    /// Data of correct snapshots by their last index. A replay starts from the latest one before
    /// its goal.
    states: BTreeMap<LogIndex, Bytes>,
}

impl SnapshotReplayChecker {
    /// Returns the approximate number of entries that a clone does not share.
    pub(super) fn entries_copied(&self) -> usize {
        self.payloads.copied()
    }

    pub(super) fn new(vtable: &'static MachineVtable) -> Self {
        Self {
            vtable,
            payloads: LogIndexMap::new(),
            states: BTreeMap::new(),
        }
    }

    /// Records an applied entry. The first node to apply an index counts. Other checks compare the
    /// nodes.
    pub(super) fn record_applied(&mut self, index: LogIndex, payload: &Payload) {
        self.payloads.insert_if_absent(index, || payload.clone());
    }

    /// Records a snapshot that existed before the checks began.
    pub(super) fn trust_snapshot(&mut self, snapshot: &Snapshot) {
        let state = || snapshot.data.read_all().unwrap_or_default();
        self.states.entry(snapshot.last.index).or_insert_with(state);
    }

    /// Records the data of a snapshot whose entries were not seen.
    pub(super) fn trust_data(&mut self, last: LogIndex, data: Bytes) {
        self.states.entry(last).or_insert(data);
    }

    /// Returns the data that a snapshot through `index` must contain, or `None` if earlier entries
    /// were not seen.
    pub(super) fn replay_snapshot_data_through(&mut self, index: LogIndex) -> Option<Bytes> {
        // Begin at the latest known state up to `index`, or else at the empty state.
        let mut machine = Sessions::around(self.vtable.create_machine());
        let mut next = LogIndex::GENESIS.next();
        if let Some((&base_index, data)) = self.states.range(..=index).next_back() {
            if base_index == index {
                return Some(data.clone());
            }
            snapshot::restore(&mut machine, &data.clone().into()).ok()?;
            next = base_index.next();
        }

        while next <= index {
            machine.apply(next, self.payloads.get(next)?, SerialCheck::Kept);
            next = next.next();
        }

        let data = take_snapshot(&mut machine, index)?;
        self.states.insert(index, data.clone());
        self.forget_old_states();
        Some(data)
    }

    pub(super) fn take_snapshot_of_empty_state(&self) -> Option<Bytes> {
        take_snapshot(
            &mut Sessions::around(self.vtable.create_machine()),
            LogIndex::GENESIS,
        )
    }

    /// Returns a snapshot with the bytes of the replay if both contain the same state. The checks
    /// compare bytes, but some state machines have several representations of a state.
    pub(super) fn normalize_snapshot_bytes(&self, snapshot: &Snapshot) -> Snapshot {
        let mut snapshot = snapshot.clone();
        let index = snapshot.last.index;
        if let Some(expected) = self.states.get(&index)
            && snapshot.data != expected[..]
            && let Ok(actual) = snapshot.data.read_all()
            && is_same_state(self.vtable, index, &actual, expected)
        {
            snapshot.data = expected.clone().into();
        }
        snapshot
    }

    /// Returns the index of the first known state. Earlier snapshots can't be checked.
    pub(super) fn first_state_index(&self) -> Option<LogIndex> {
        self.states.keys().next().copied()
    }

    fn forget_old_states(&mut self) {
        if self.states.len() > STATES_KEPT {
            self.states.pop_first();
            if let Some((&oldest, _)) = self.states.first_key_value() {
                self.payloads.forget_before(oldest);
            }
        }
    }
}

fn take_snapshot(machine: &mut Sessions<AnyMachine>, index: LogIndex) -> Option<Bytes> {
    machine.machine_mut().perform_snapshot(index).wait().ok()?;
    let state = machine.machine().snapshot()?.into_bytes().ok()?;
    Some(snapshot::encode(machine.table(), &state))
}

/// True if two snapshots with different bytes contain the same state, as far as it is visible. If
/// the bytes depend only on the state, different bytes mean different states.
fn is_same_state(vtable: &'static MachineVtable, index: LogIndex, one: &Bytes, other: &Bytes) -> bool {
    let restore_machine = |data: &Bytes| vtable.restore_sessions(&data.clone().into());
    let (Some(first), Some(second)) = (restore_machine(one), restore_machine(other)) else {
        return false;
    };

    let contents = |machine: &Sessions<AnyMachine>| {
        let mut contents = machine.machine().contents();
        contents.sort_unstable();
        contents
    };
    let encodes_differently = |data: &Bytes| {
        let again = restore_machine(data).and_then(|mut machine| take_snapshot(&mut machine, index));
        again.is_some_and(|again| again != *data)
    };

    // Equal contents can hide a difference. So also require proof that one state has several encodings.
    first.table() == second.table()
        && contents(&first) == contents(&second)
        && (0..SNAPSHOT_ATTEMPTS).any(|_| encodes_differently(one) || encodes_differently(other))
}
