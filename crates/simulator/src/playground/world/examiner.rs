//! Finds the mistakes of a user's state machine, at the first entry that shows them.
//!
//! Raft gives all servers the same commands. So they can differ only if the state machine is not
//! deterministic, or if a snapshot or a restart changes its state. The examiner tests each of these on its
//! own copies of the state machine. The run does not depend on it, so saves and checkpoints need not contain
//! it.
//!
//! The findings count as violations of `StateMachineSafety` or `SnapshotEqualsPrefix`. Saves and
//! `--expect` know them by those names.

mod difference;
mod entry;
mod restarts;

use std::collections::VecDeque;
use std::error::Error;
use std::io;
use std::ops::AddAssign;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, NodeId, Payload};
use raft_server::machine::{MachineSnapshot, RestoreError, SnapshotError, StateMachine as _, plain};
use raft_server::node::snapshot;

pub use self::difference::StateContents;
use self::difference::StateDifference;
pub(super) use self::entry::{StateMachineInputEntry, describe};
use crate::check::{Property, Violation};
use crate::playground::MachineVtable;
use crate::playground::any_machine::AnyMachine;
use crate::playground::panics::{CaughtPanic, catch_panic};

/// A state of this size is compared after every second command, one of twice the size after every third, and
/// so on. So the cost of a command does not grow with the state.
const BYTES_PER_COMMAND: usize = 4096;
/// The number of latest commands with which restarts are tried.
const RECENT_ENTRIES_KEPT: usize = 6;

/// A mistake of a state machine. Its text follows the name of an entry.
#[derive(Debug, thiserror::Error)]
pub(super) enum StateMachineMistake {
    /// Two copies got the same entries, and differ.
    #[error(
        "two servers would differ: {0}. Your code must not use a clock, randomness, globals or the \
         order of a `HashMap`"
    )]
    Random(StateDifference),
    /// An entry breaks the invariant.
    #[error("your invariant breaks: {reason}. Before: {}. After: {}", .change.shortened_texts()[0], .change.shortened_texts()[1])]
    Invariant { reason: String, change: StateDifference },
    /// Like `Invariant`, for a state machine without an examiner, whose earlier state is unknown.
    #[error("your invariant breaks: {0}")]
    BareInvariant(String),
    /// A new copy that restores the snapshot differs.
    #[error(
        "a server would differ from one that restores its snapshot: {0}. The snapshot must have the whole state"
    )]
    Lacking(StateDifference),
    /// A copy with an older state that restores the snapshot differs.
    #[error(
        "a server would differ from one that restores its snapshot: {0}. `restore` must delete the old state"
    )]
    Leftover(StateDifference),
    /// A copy that restores the previous snapshot and then applies the entry differs.
    #[error(
        "a server would differ from one that began with a snapshot: {0}. The snapshot lacks a field, or your \
         code uses a clock, randomness or the order of a `HashMap`"
    )]
    Hidden(StateDifference),
    /// A copy with its own disk differs after a crash and a restart.
    #[error("a server would differ from one that {0}: {1}. {advice}", advice = .0.advice())]
    Restart(restarts::FailedRestartScenario, StateDifference),
    #[error("the state machine panics: {0}")]
    Panic(CaughtPanic),
    #[error("the state machine refuses its own snapshot: {0}")]
    Restore(#[from] RestoreError),
    #[error("the state machine fails: {0}")]
    Io(#[from] io::Error),
}

/// A mistake of a state machine: the violation that reports it, and the two states that show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateMachineFinding {
    /// The violation. Its `detail` quotes the two states in shortened form.
    pub violation: Violation,
    /// `None` if the mistake is not a difference, such as a panic.
    pub sides: Option<[StateComparisonSide; 2]>,
}

/// One of the two states that show a mistake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateComparisonSide {
    /// Says which state this is, for example `before the entry`.
    pub title: &'static str,
    /// The whole state. If the answers differ, it also has the answer.
    pub contents: StateContents,
}

impl StateMachineMistake {
    /// Reports the mistake as a violation by `node` at the entry `index`.
    pub(super) fn into_finding(
        self,
        vtable: &MachineVtable,
        node: NodeId,
        index: LogIndex,
        payload: &Payload,
    ) -> Box<StateMachineFinding> {
        let property = match self {
            Self::Lacking(_) | Self::Leftover(_) | Self::Restore(_) => Property::SnapshotEqualsPrefix,
            _ => Property::StateMachineSafety,
        };
        let violation = Violation {
            property,
            detail: plain(&format!(
                "At entry {index} ({}), {self}",
                describe(vtable, payload)
            )),
            nodes: vec![node],
            terms: Vec::new(),
            indices: vec![index],
        };
        Box::new(StateMachineFinding {
            violation,
            sides: self.into_sides(),
        })
    }

    fn into_sides(self) -> Option<[StateComparisonSide; 2]> {
        let (difference, first_title, second_title) = match self {
            Self::Random(difference) => (difference, "one server", "another server"),
            Self::Invariant { change, .. } => (change, "before the entry", "after the entry"),
            Self::Lacking(difference) | Self::Leftover(difference) | Self::Hidden(difference) => {
                (difference, "after applying the log", "after restoring a snapshot")
            }
            Self::Restart(_, difference) => (difference, "without a restart", "after a restart"),
            Self::BareInvariant(_) | Self::Panic(_) | Self::Restore(_) | Self::Io(_) => return None,
        };

        let side = |title, contents| StateComparisonSide { title, contents };
        let [first_state, second_state] = difference.into_states();
        Some([side(first_title, first_state), side(second_title, second_state)])
    }
}

/// The number of checks that an examiner has made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StateMachineCheckCounts {
    /// Number of commands that the examiner has applied.
    pub commands: u64,
    /// Number of states that it has compared, and whose invariant it has checked.
    pub states: u64,
    /// Number of snapshots that it has restored.
    pub snapshots: u64,
    /// Number of restarts of a state machine on disk.
    pub restarts: u64,
}

impl AddAssign for StateMachineCheckCounts {
    fn add_assign(&mut self, other: Self) {
        self.commands += other.commands;
        self.states += other.states;
        self.snapshots += other.snapshots;
        self.restarts += other.restarts;
    }
}

/// Two copies of a state machine. Both get the committed commands, and the cluster time if they use it.
pub(super) struct StateMachineExaminer {
    vtable: &'static MachineVtable,
    first: AnyMachine,
    second: AnyMachine,
    /// The last entry in their state.
    applied: LogIndex,
    recent_entries: VecDeque<StateMachineInputEntry>,
    /// The number of entries that the copies have applied.
    entry_count: usize,
    /// The `entry_count` from which the states are compared again.
    next_comparison: usize,
    /// The `entry_count` from which restarts are tried again. It doubles, because restarts use real files.
    next_restart: usize,
    /// The checks since the last call of [`take_check_counts`](Self::take_check_counts).
    check_counts: StateMachineCheckCounts,
}

impl StateMachineExaminer {
    /// Returns `None` unless the state machine opts in to these checks, by having a name or its own disk.
    pub(super) fn new_if_opted_in(vtable: &'static MachineVtable) -> Option<Self> {
        (vtable.is_custom_machine() || restarts::has_disk(vtable)).then(|| Self {
            vtable,
            first: vtable.create_machine(),
            second: vtable.create_machine(),
            applied: LogIndex::GENESIS,
            recent_entries: VecDeque::new(),
            entry_count: 0,
            next_comparison: 0,
            next_restart: 1,
            check_counts: StateMachineCheckCounts::default(),
        })
    }

    /// Like [`new_if_opted_in`](Self::new_if_opted_in), but starts from a node's snapshot through
    /// `applied`. Also returns `None` if the snapshot can't be restored.
    pub(super) fn from_snapshot(
        vtable: &'static MachineVtable,
        applied: LogIndex,
        data: &Bytes,
    ) -> Option<Self> {
        let examiner = Self::new_if_opted_in(vtable)?;
        let (_, state) = snapshot::decode(data).ok()?;
        Some(Self {
            first: restore_machine(vtable, Some(&state)).ok()?,
            second: restore_machine(vtable, Some(&state)).ok()?,
            applied,
            ..examiner
        })
    }

    /// Applies an entry from the past, without checks.
    pub(super) fn apply_unchecked(&mut self, entry: &StateMachineInputEntry) {
        drop(entry.apply_to(&mut self.first));
        drop(entry.apply_to(&mut self.second));
        self.remember_entry(entry.clone());
    }

    /// Applies an entry that a server has just applied, and returns the mistake that it reveals, if any.
    pub(super) fn apply_and_check_entry(
        &mut self,
        node: NodeId,
        entry: &StateMachineInputEntry,
    ) -> Result<(), Box<StateMachineFinding>> {
        let result = catch_panic(|| self.apply_and_compare(entry))
            .unwrap_or_else(|panic| Err(StateMachineMistake::Panic(panic)));
        self.remember_entry(entry.clone());
        result.map_err(|mistake| mistake.into_finding(self.vtable, node, entry.index, &entry.payload))
    }

    /// Tests crashes and restarts of a state machine on disk with the recent entries, if that is due.
    pub(super) fn check_restarts_if_due(&mut self, node: NodeId) -> Result<(), Box<StateMachineFinding>> {
        if self.entry_count < self.next_restart {
            return Ok(());
        }
        // Restarts use real files, so they are tried less and less often.
        self.next_restart = 2 * self.entry_count;

        let entries = &*self.recent_entries.make_contiguous();
        let result = catch_panic(|| restarts::check_all_scenarios(self.vtable, entries));
        let result = result.unwrap_or_else(|panic| Err(StateMachineMistake::Panic(panic)));

        let last = &entries[entries.len() - 1];
        let restarts =
            result.map_err(|mistake| mistake.into_finding(self.vtable, node, last.index, &last.payload))?;
        self.check_counts.restarts += restarts;
        Ok(())
    }

    pub(super) fn take_check_counts(&mut self) -> StateMachineCheckCounts {
        std::mem::take(&mut self.check_counts)
    }

    fn remember_entry(&mut self, entry: StateMachineInputEntry) {
        self.applied = entry.index;
        self.entry_count += 1;

        if self.recent_entries.len() == RECENT_ENTRIES_KEPT {
            self.recent_entries.pop_front();
        }
        self.recent_entries.push_back(entry);
    }

    /// Applies an entry to both copies, and compares their answers. If a comparison of states is due, this
    /// also checks the states, the invariant and the snapshots.
    fn apply_and_compare(&mut self, entry: &StateMachineInputEntry) -> Result<(), StateMachineMistake> {
        self.check_counts.commands += u64::from(entry.payload.command().is_some());
        let is_state_comparison_due = self.entry_count >= self.next_comparison;
        if !is_state_comparison_due {
            let answer = entry.apply_to(&mut self.first)?;
            let other_answer = entry.apply_to(&mut self.second)?;
            return StateDifference::compare_answers([(&self.first, &answer), (&self.second, &other_answer)])
                .map_err(StateMachineMistake::Random);
        }

        let contents_before = self.first.contents();
        let has_applied_entries = self.applied > LogIndex::GENESIS;
        let snapshot_before = if has_applied_entries {
            take_machine_snapshot(&mut self.first, self.applied)?
        } else {
            None
        };

        let answer = entry.apply_to(&mut self.first)?;
        let contents = self.first.contents();
        let compare = |machine: &AnyMachine| StateDifference::compare_states(&contents, &machine.contents());

        // The same entries must lead to the same state and the same answer.
        let other_answer = entry.apply_to(&mut self.second)?;
        compare(&self.second).map_err(StateMachineMistake::Random)?;
        StateDifference::compare_answers([(&self.first, &answer), (&self.second, &other_answer)])
            .map_err(StateMachineMistake::Random)?;

        let to_mistake = |reason: Box<dyn Error>| StateMachineMistake::Invariant {
            reason: reason.to_string(),
            change: StateDifference::quoting_all_pairs(&contents_before, &contents),
        };
        self.first.check_invariant().map_err(to_mistake)?;
        self.check_counts.states += 1;

        let Some(snapshot_after) = take_machine_snapshot(&mut self.first, entry.index)? else {
            return Ok(());
        };
        // The larger the state, the less often it is compared.
        let entries_to_skip = snapshot_after.len() / BYTES_PER_COMMAND;
        self.next_comparison = self.entry_count + 1 + entries_to_skip;

        // The snapshot must contain the whole state.
        compare(&restore_machine(self.vtable, Some(&snapshot_after))?)
            .map_err(StateMachineMistake::Lacking)?;
        self.check_counts.snapshots += 1;

        // Restoring it must also replace an older state, as on a follower that lags behind.
        let mut lagging = restore_machine(self.vtable, snapshot_before.as_ref())?;
        lagging.restore(&mut &snapshot_after[..])?;
        compare(&lagging).map_err(StateMachineMistake::Leftover)?;

        // A field that `contents` does not show can still change what a command does.
        if snapshot_before.is_some() {
            let mut from_snapshot = restore_machine(self.vtable, snapshot_before.as_ref())?;
            let other_answer = entry.apply_to(&mut from_snapshot)?;
            compare(&from_snapshot).map_err(StateMachineMistake::Hidden)?;
            StateDifference::compare_answers([(&self.first, &answer), (&from_snapshot, &other_answer)])
                .map_err(StateMachineMistake::Hidden)?;
        }
        Ok(())
    }
}

/// Returns `None` if the state machine refuses to take a snapshot, which it may.
fn take_machine_snapshot(machine: &mut AnyMachine, index: LogIndex) -> io::Result<Option<Bytes>> {
    match machine.perform_snapshot(index).wait() {
        Ok(()) => machine.snapshot().map(MachineSnapshot::into_bytes).transpose(),
        Err(SnapshotError::Refused(_)) => Ok(None),
        Err(SnapshotError::Io(error)) => Err(error),
    }
}

/// Returns a new state machine, with the state of a snapshot if there is one.
fn restore_machine(
    vtable: &'static MachineVtable,
    state: Option<&Bytes>,
) -> Result<AnyMachine, RestoreError> {
    let mut machine = vtable.create_machine();
    if let Some(state) = state {
        machine.restore(&mut &state[..])?;
    }
    Ok(machine)
}
