//! Finds the mistakes of a user's state machine, at the first entry that shows them.
//!
//! Raft gives all servers the same commands. So they can differ only if the state machine is not
//! deterministic, or if a snapshot or a restart changes its state. The examiner tries each of these with
//! copies of its own. The run does not depend on it, so saves and checkpoints need not contain it.
//!
//! `Property` is released and can't grow, so its findings count as `StateMachineSafety` or
//! `SnapshotEqualsPrefix`.

mod difference;
mod entry;
mod restarts;

use std::collections::VecDeque;
use std::error::Error;
use std::io;
use std::ops::AddAssign;

use bytes::Bytes;
use raft_consensus::types::{LogIndex, NodeId, Payload};
use raft_server::machine::{Inspect, MachineSnapshot, RestoreError, SnapshotError, plain};
use raft_server::node::snapshot;

pub use self::difference::StateContents;
use self::difference::StateDifference;
pub(super) use self::entry::{StateMachineInputEntry, describe};
use crate::check::{Property, Violation};
use crate::playground::panics::{CaughtPanic, caught};

/// A state of this size is compared after every second command, one of twice the size after every third, and
/// so on. So the cost of a command does not grow with the state.
const BYTES_PER_COMMAND: usize = 4096;
/// The number of latest commands with which restarts are tried.
const RECENT: usize = 6;

/// A mistake of a state machine. Its text follows the name of an entry.
#[derive(Debug, thiserror::Error)]
pub(super) enum StateMachineMistake {
    #[error(
        "two servers would differ: {0}. Your code must not use a clock, randomness, globals or the \
         order of a `HashMap`"
    )]
    Random(StateDifference),
    #[error("your invariant breaks: {reason}. Before: {}. After: {}", .change.sides()[0], .change.sides()[1])]
    Invariant { reason: String, change: StateDifference },
    #[error("your invariant breaks: {0}")]
    BareInvariant(String),
    #[error(
        "a server would differ from one that restores its snapshot: {0}. The snapshot must have the whole state"
    )]
    Lacking(StateDifference),
    #[error(
        "a server would differ from one that restores its snapshot: {0}. `restore` must delete the old state"
    )]
    Leftover(StateDifference),
    #[error(
        "a server would differ from one that began with a snapshot: {0}. The snapshot lacks a field, or your \
         code uses a clock, randomness or the order of a `HashMap`"
    )]
    Hidden(StateDifference),
    #[error("a server would differ from one that {0}: {1}. {advice}", advice = .0.advice())]
    Restart(restarts::FailedRestartScenario, StateDifference),
    #[error("the state machine panics: {0}")]
    Panic(CaughtPanic),
    #[error("the state machine refuses its own snapshot: {0}")]
    Restore(#[from] RestoreError),
    #[error("the state machine fails: {0}")]
    Io(#[from] io::Error),
}

/// A mistake of a state machine, as a violation and as two states.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateMachineFinding {
    /// Its detail quotes the states in short.
    pub violation: Violation,
    /// `None` if the mistake is not a difference, such as a panic.
    pub sides: Option<[StateComparisonSide; 2]>,
}

/// One of the two states that show a mistake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateComparisonSide {
    /// Says which state it is: `before the entry`.
    pub title: &'static str,
    /// The whole state. If the answers differ, it also has the answer.
    pub contents: StateContents,
}

impl StateMachineMistake {
    /// Describes the mistake as one of a server at an entry.
    pub(super) fn at<M: Inspect>(
        self,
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
            detail: plain(&format!("At entry {index} ({}), {self}", describe::<M>(payload))),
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
        let (difference, first, second) = match self {
            Self::Random(difference) => (difference, "one server", "another server"),
            Self::Invariant { change, .. } => (change, "before the entry", "after the entry"),
            Self::Lacking(difference) | Self::Leftover(difference) | Self::Hidden(difference) => {
                (difference, "after applying the log", "after restoring a snapshot")
            }
            Self::Restart(_, difference) => (difference, "without a restart", "after a restart"),
            Self::BareInvariant(_) | Self::Panic(_) | Self::Restore(_) | Self::Io(_) => return None,
        };

        let side = |title, contents| StateComparisonSide { title, contents };
        let [one, other] = difference.into_states();
        Some([side(first, one), side(second, other)])
    }
}

/// The number of checks that an examiner has made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StateMachineCheckCounts {
    /// The commands that it has applied.
    pub commands: u64,
    /// The states that it has compared, and whose invariant it has checked.
    pub states: u64,
    /// The snapshots that it has restored.
    pub snapshots: u64,
    /// The restarts of a state machine on disk.
    pub restarts: u64,
}

impl AddAssign for StateMachineCheckCounts {
    fn add_assign(&mut self, more: Self) {
        self.commands += more.commands;
        self.states += more.states;
        self.snapshots += more.snapshots;
        self.restarts += more.restarts;
    }
}

/// Two copies of a state machine that get the committed commands, and the time if it uses that.
pub(super) struct StateMachineExaminer<M> {
    first: M,
    second: M,
    /// The last entry in their state.
    applied: LogIndex,
    recent: VecDeque<StateMachineInputEntry>,
    /// The number of commands so far.
    count: usize,
    /// The count from which the states are compared again.
    next_comparison: usize,
    /// The count from which restarts are tried again. It doubles, because they use real files.
    next_restart: usize,
    /// The checks since the last call of [`take_examined`](Self::take_examined).
    examined: StateMachineCheckCounts,
}

impl<M: Inspect + Default> StateMachineExaminer<M> {
    /// Returns `None` for a state machine that has not asked for these checks, by a name or by a disk.
    pub(super) fn new() -> Option<Self> {
        (M::machine_name().is_some() || restarts::has_disk::<M>()).then(|| Self {
            first: M::default(),
            second: M::default(),
            applied: LogIndex::GENESIS,
            recent: VecDeque::new(),
            count: 0,
            next_comparison: 0,
            next_restart: 1,
            examined: StateMachineCheckCounts::default(),
        })
    }

    /// Begins with the data of a node's snapshot.
    pub(super) fn after(applied: LogIndex, data: &Bytes) -> Option<Self> {
        let examiner = Self::new()?;
        let (_, state) = snapshot::decode(data).ok()?;
        Some(Self {
            first: restored(Some(&state)).ok()?,
            second: restored(Some(&state)).ok()?,
            applied,
            ..examiner
        })
    }

    /// Applies an entry from the past, without checks.
    pub(super) fn follow(&mut self, entry: &StateMachineInputEntry) {
        drop(entry.apply_to(&mut self.first));
        drop(entry.apply_to(&mut self.second));
        self.note(entry.clone());
    }

    /// Applies an entry that a server has just applied.
    pub(super) fn examine(
        &mut self,
        node: NodeId,
        entry: &StateMachineInputEntry,
    ) -> Result<(), Box<StateMachineFinding>> {
        let result =
            caught(|| self.apply(entry)).unwrap_or_else(|panic| Err(StateMachineMistake::Panic(panic)));
        self.note(entry.clone());
        result.map_err(|mistake| mistake.at::<M>(node, entry.index, &entry.payload))
    }

    /// Tries what a real server does to a state machine on disk after a crash.
    pub(super) fn restart(&mut self, node: NodeId) -> Result<(), Box<StateMachineFinding>> {
        if self.count < self.next_restart {
            return Ok(());
        }
        self.next_restart = 2 * self.count;

        let entries = &*self.recent.make_contiguous();
        let result = caught(|| restarts::try_all::<M>(entries));
        let result = result.unwrap_or_else(|panic| Err(StateMachineMistake::Panic(panic)));
        let last = &entries[entries.len() - 1];
        self.examined.restarts +=
            result.map_err(|mistake| mistake.at::<M>(node, last.index, &last.payload))?;
        Ok(())
    }

    pub(super) fn take_examined(&mut self) -> StateMachineCheckCounts {
        std::mem::take(&mut self.examined)
    }

    fn note(&mut self, entry: StateMachineInputEntry) {
        (self.applied, self.count) = (entry.index, self.count + 1);
        if self.recent.len() == RECENT {
            self.recent.pop_front();
        }
        self.recent.push_back(entry);
    }

    fn apply(&mut self, entry: &StateMachineInputEntry) -> Result<(), StateMachineMistake> {
        self.examined.commands += u64::from(entry.payload.command().is_some());
        if self.count < self.next_comparison {
            let answer = entry.apply_to(&mut self.first)?;
            let other = entry.apply_to(&mut self.second)?;
            return StateDifference::of_answers([(&self.first, &answer), (&self.second, &other)])
                .map_err(StateMachineMistake::Random);
        }

        let earlier = self.first.contents();
        let has_past = self.applied > LogIndex::GENESIS;
        let before = has_past.then(|| snapshot_of(&mut self.first, self.applied));
        let before = before.transpose()?.flatten();

        let answer = entry.apply_to(&mut self.first)?;
        let contents = self.first.contents();
        let compare = |machine: &M| StateDifference::of_states(&contents, &machine.contents());

        let other = entry.apply_to(&mut self.second)?;
        compare(&self.second).map_err(StateMachineMistake::Random)?;
        StateDifference::of_answers([(&self.first, &answer), (&self.second, &other)])
            .map_err(StateMachineMistake::Random)?;

        let broken = |reason: Box<dyn Error>| StateMachineMistake::Invariant {
            reason: reason.to_string(),
            change: StateDifference::whole(&earlier, &contents),
        };
        self.first.check_invariant().map_err(broken)?;
        self.examined.states += 1;

        let Some(after) = snapshot_of(&mut self.first, entry.index)? else {
            return Ok(());
        };
        self.next_comparison = self.count + 1 + after.len() / BYTES_PER_COMMAND;
        compare(&restored(Some(&after))?).map_err(StateMachineMistake::Lacking)?;
        self.examined.snapshots += 1;

        let mut lagging: M = restored(before.as_ref())?;
        lagging.restore(&mut &after[..])?;
        compare(&lagging).map_err(StateMachineMistake::Leftover)?;

        // A field that `contents` does not show can still change what a command does.
        if before.is_some() {
            let mut late: M = restored(before.as_ref())?;
            let other = entry.apply_to(&mut late)?;
            compare(&late).map_err(StateMachineMistake::Hidden)?;
            StateDifference::of_answers([(&self.first, &answer), (&late, &other)])
                .map_err(StateMachineMistake::Hidden)?;
        }
        Ok(())
    }
}

/// Returns `None` if the state machine refuses to take a snapshot, which it may.
fn snapshot_of<M: Inspect>(machine: &mut M, index: LogIndex) -> io::Result<Option<Bytes>> {
    match machine.perform_snapshot(index).wait() {
        Ok(()) => machine.snapshot().map(MachineSnapshot::into_bytes).transpose(),
        Err(SnapshotError::Refused(_)) => Ok(None),
        Err(SnapshotError::Io(error)) => Err(error),
    }
}

/// Returns a new state machine, with the state of a snapshot if there is one.
fn restored<M: Inspect + Default>(state: Option<&Bytes>) -> Result<M, RestoreError> {
    let mut machine = M::default();
    if let Some(state) = state {
        machine.restore(&mut &state[..])?;
    }
    Ok(machine)
}
