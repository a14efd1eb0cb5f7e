//! Crashes and restarts a state machine that has its own disk, as a real server would.
//!
//! A crash runs no destructor. So it is simulated by copying the folder while the state machine is open. A
//! power failure that loses the last writes equals an earlier crash.

use std::path::Path;
use std::{fmt, fs, io};

use bytes::Bytes;
use raft_consensus::types::LogIndex;
use raft_server::machine::StateMachine as _;
use tempfile::TempDir;

use super::difference::{StateContents, StateDifference};
use super::{StateMachineInputEntry, StateMachineMistake, restore_machine, take_machine_snapshot};
use crate::playground::any_machine::AnyMachine;
use crate::playground::machine_vtable::MachineVtable;
use crate::playground::panics::catch_panic;

/// Number of restarts in one call of [`check_recovery`].
const RESTARTS_PER_RECOVERY_CHECK: u64 = 2;

/// The last index that a snapshot covers, and the snapshot's data.
type IndexedSnapshot = (LogIndex, Bytes);

/// A sequence of crashes and restarts after which the state machine had a wrong state.
#[derive(Clone, Copy, Debug)]
pub(in crate::playground::world) struct FailedRestartScenario {
    /// The last entry before the crash.
    stored: LogIndex,
    /// The last entry of the server's snapshot.
    snapshot: Option<LogIndex>,
    next_step: StepAfterRestart,
}

#[derive(Clone, Copy, Debug)]
enum StepAfterRestart {
    None,
    SecondCrash,
    OwnSnapshot,
    RepeatedCommand,
}

impl FailedRestartScenario {
    /// Returns a hint about the step that this scenario adds to the simpler ones, which have passed.
    pub(super) fn advice(&self) -> &'static str {
        match (self.snapshot, self.next_step) {
            (None, StepAfterRestart::None) => {
                "`open_in` must find the state and its index, and `applied` must return that index"
            }
            (None, StepAfterRestart::SecondCrash) => "Check what it writes after `open_in`",
            (Some(_), StepAfterRestart::None) => "Check `applied`, and the index after `restore`",
            (Some(_), StepAfterRestart::SecondCrash) => {
                "`restore` must write the state and its index to the disk"
            }
            (_, StepAfterRestart::OwnSnapshot) => "A snapshot after a restart must have the whole state",
            (_, StepAfterRestart::RepeatedCommand) => {
                "`stored_answer` must return the answer that this index got, or `None`"
            }
        }
    }
}

impl fmt::Display for FailedRestartScenario {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.stored {
            LogIndex::GENESIS => write!(formatter, "restarts with an empty state")?,
            stored => write!(formatter, "restarts with entry {stored} on its disk")?,
        }
        if let Some(last) = self.snapshot {
            write!(formatter, " and a snapshot through {last}")?;
        }
        formatter.write_str(match self.next_step {
            StepAfterRestart::None => "",
            StepAfterRestart::SecondCrash => ", and then restarts again",
            StepAfterRestart::OwnSnapshot => ", and then sends a snapshot",
            StepAfterRestart::RepeatedCommand => ", and then answers a repeated command",
        })
    }
}

/// A state machine in a folder.
struct MachineOnDisk {
    // This comes first, so that its files are closed before they are deleted.
    machine: AnyMachine,
    folder: TempDir,
}

/// True if the state machine implements [`Inspect::open_in`](raft_server::machine::Inspect::open_in).
///
/// This needs no temporary folder, which a state machine in memory must be able to do without.
pub(super) fn has_disk(vtable: &'static MachineVtable) -> bool {
    // No file can have this path. A state machine with a disk fails, or even panics.
    let opened = catch_panic(|| vtable.open_machine_in(Path::new("\0")).is_some());
    opened.unwrap_or(true)
}

/// Crashes after each entry, and restarts with and without a snapshot. The snapshot can be older or newer
/// than the state on disk. Returns the number of restarts, which is 0 if the state machine has no disk.
pub(super) fn check_all_scenarios(
    vtable: &'static MachineVtable,
    entries: &[StateMachineInputEntry],
) -> Result<u64, StateMachineMistake> {
    let folder = match TempDir::new() {
        Ok(folder) => folder,
        // A state machine in memory must work without a temporary folder.
        Err(_) if !has_disk(vtable) => return Ok(0),
        Err(error) => return Err(error.into()),
    };
    let Some(mut running) = MachineOnDisk::open(vtable, folder)? else {
        return Ok(0);
    };

    let (expected, middle_snapshot) = run_without_crash(vtable, entries)?;

    // Keep what a crash would leave on the disk, before the first entry and after each one.
    let mut crash_states = vec![(LogIndex::GENESIS, running.open_copy()?)];
    let mut answers = Vec::new();
    for entry in entries {
        answers.push((entry, entry.apply_to(&mut running.machine)?));
        let crash_state = running.open_copy()?;
        check_stored_answers(&crash_state.machine, entry.index, &answers)?;
        crash_states.push((entry.index, crash_state));
    }

    // Only the first failure is reported, so begin with the simplest scenario: no snapshot, and all entries
    // on the disk.
    let mut restarts = 0;
    for snapshot in [None].into_iter().chain(middle_snapshot.iter().map(Some)) {
        for (stored, crash_state) in crash_states.iter().rev() {
            check_recovery(crash_state, *stored, snapshot, entries, &expected)?;
            restarts += RESTARTS_PER_RECOVERY_CHECK;
        }
    }
    Ok(restarts)
}

/// Checks that a state machine invents no answer after a crash that left the entries through `stored` on its
/// disk. `answers` has the answers from before the crash.
fn check_stored_answers(
    machine: &AnyMachine,
    stored: LogIndex,
    answers: &[(&StateMachineInputEntry, Bytes)],
) -> Result<(), StateMachineMistake> {
    let scenario = FailedRestartScenario {
        stored,
        snapshot: None,
        next_step: StepAfterRestart::RepeatedCommand,
    };
    for (entry, answer) in answers {
        if let Some(command) = entry.payload.command()
            && entry.index <= machine.applied()
            && let Some(stored_answer) = machine.stored_answer(entry.index, command)?
        {
            StateDifference::compare_answers([(machine, &answer[..]), (machine, &stored_answer[..])])
                .map_err(|difference| StateMachineMistake::Restart(scenario, difference))?;
        }
    }
    Ok(())
}

/// Applies the entries to a new state machine. Returns its final state, and a snapshot at the middle entry
/// unless the state machine refuses to take one.
fn run_without_crash(
    vtable: &'static MachineVtable,
    entries: &[StateMachineInputEntry],
) -> Result<(StateContents, Option<IndexedSnapshot>), StateMachineMistake> {
    let mut machine = vtable.create_machine();
    let mut snapshot = None;
    for (position, entry) in entries.iter().enumerate() {
        entry.apply_to(&mut machine)?;
        let is_middle_entry = position == (entries.len() - 1) / 2;
        if is_middle_entry {
            snapshot = take_machine_snapshot(&mut machine, entry.index)?.map(|state| (entry.index, state));
        }
    }
    Ok((machine.contents(), snapshot))
}

/// Checks that a state machine recovers the `expected` state from a crash that left the entries through
/// `stored` on its disk. `entries` must not be empty.
fn check_recovery(
    crash_state: &MachineOnDisk,
    stored: LogIndex,
    snapshot: Option<&IndexedSnapshot>,
    entries: &[StateMachineInputEntry],
    expected: &StateContents,
) -> Result<(), StateMachineMistake> {
    let check_state = |machine: &AnyMachine, next_step| {
        let scenario = FailedRestartScenario {
            stored,
            snapshot: snapshot.map(|(last, _)| *last),
            next_step,
        };
        StateDifference::compare_states(expected, &machine.contents())
            .map_err(|difference| StateMachineMistake::Restart(scenario, difference))
    };

    let restarted_once = crash_state.open_copy()?.recover(snapshot, entries)?;
    check_state(&restarted_once.machine, StepAfterRestart::None)?;

    // What the recovery has written must survive another crash.
    let mut restarted_twice = restarted_once.open_copy()?.recover(snapshot, entries)?;
    check_state(&restarted_twice.machine, StepAfterRestart::SecondCrash)?;

    // A snapshot of the recovered state must be complete.
    let last_index = entries[entries.len() - 1].index;
    if let Some(state) = take_machine_snapshot(&mut restarted_twice.machine, last_index)? {
        let restored = restore_machine(crash_state.machine.vtable(), Some(&state))?;
        check_state(&restored, StepAfterRestart::OwnSnapshot)?;
    }
    Ok(())
}

impl MachineOnDisk {
    fn open(vtable: &'static MachineVtable, folder: TempDir) -> io::Result<Option<Self>> {
        let machine = vtable.open_machine_in(folder.path()).transpose()?;
        Ok(machine.map(|machine| Self { machine, folder }))
    }

    /// Copies the folder and opens the copy. The result is what a new process would find after a crash now.
    fn open_copy(&self) -> io::Result<Self> {
        let folder = TempDir::new()?;
        copy_folder(self.folder.path(), folder.path())?;
        Self::open(self.machine.vtable(), folder)?
            .ok_or_else(|| io::Error::other("`open_in` has returned `None` at a restart"))
    }

    /// Recovers as a server does: restores the snapshot if it is newer than the state on disk, and then
    /// applies the entries after the snapshot.
    fn recover(
        mut self,
        snapshot: Option<&IndexedSnapshot>,
        entries: &[StateMachineInputEntry],
    ) -> Result<Self, StateMachineMistake> {
        let mut first_to_apply = LogIndex::GENESIS;
        if let Some((last, state)) = snapshot {
            if self.machine.applied() < *last {
                self.machine.restore(&mut &state[..])?;
            }
            first_to_apply = last.next();
        }

        for entry in entries.iter().filter(|entry| entry.index >= first_to_apply) {
            entry.apply_to(&mut self.machine)?;
        }
        Ok(self)
    }
}

fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    for item in fs::read_dir(from)? {
        let item = item?;
        let target = to.join(item.file_name());
        if item.file_type()?.is_dir() {
            fs::create_dir(&target)?;
            copy_folder(&item.path(), &target)?;
        } else {
            fs::copy(item.path(), target)?;
        }
    }
    Ok(())
}
