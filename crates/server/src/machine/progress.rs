//! Lets one thread see which entry the state machines on another thread are applying. So the fuzzer can name
//! a command that never returns.

#![expect(
    clippy::disallowed_types,
    reason = "a thread that hangs can't answer a message"
)]

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use raft_consensus::types::LogIndex;

/// The number of latest commands that are kept.
const COMMANDS_KEPT: usize = 6;

thread_local! {
    /// Real servers read only this flag, which needs no initialisation.
    static IS_FOLLOWED: Cell<bool> = const { Cell::new(false) };
    static PROGRESS: RefCell<MachineCallMonitor> = RefCell::default();
}

/// The calls of the state machines on one thread. Clones belong to the same thread.
#[derive(Clone, Debug, Default)]
pub struct MachineCallMonitor(Arc<Mutex<MachineCallMonitorState>>);

#[derive(Debug, Default)]
struct MachineCallMonitorState {
    count: u64,
    running: Option<RunningMachineCall>,
    latest: BTreeMap<LogIndex, Bytes>,
}

/// A call that has not returned yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningMachineCall {
    /// Tells it from other calls for the same entry.
    number: u64,
    /// The index of its entry.
    pub index: LogIndex,
    /// `None` if the entry advances the time.
    pub command: Option<Bytes>,
}

/// Ends a call when it is dropped, also after a panic.
struct MachineCallGuard(MachineCallMonitor);

impl MachineCallMonitor {
    /// Records the calls on this thread from now on.
    pub fn follow_this_thread(self) {
        PROGRESS.set(self);
        IS_FOLLOWED.set(true);
    }

    /// Stops recording the calls on this thread.
    pub fn leave_this_thread() {
        IS_FOLLOWED.set(false);
    }

    /// Returns the call that the thread is in.
    pub fn running(&self) -> Option<RunningMachineCall> {
        self.lock().running.clone()
    }

    /// Returns the latest commands before an entry, oldest first.
    pub fn commands_before(&self, index: LogIndex) -> Vec<Bytes> {
        let calls = self.lock();
        calls
            .latest
            .range(..index)
            .map(|(_, command)| command.clone())
            .collect()
    }

    fn lock(&self) -> MutexGuard<'_, MachineCallMonitorState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// True if the calls on this thread are recorded.
#[inline]
pub(super) fn is_followed() -> bool {
    IS_FOLLOWED.get()
}

/// Records a call while it runs.
#[cold]
#[inline(never)]
pub(super) fn followed<T>(index: LogIndex, command: Option<&Bytes>, call: impl FnOnce() -> T) -> T {
    let _guard = begin_call(index, command);
    call()
}

fn begin_call(index: LogIndex, command: Option<&Bytes>) -> MachineCallGuard {
    let progress = PROGRESS.with_borrow(MachineCallMonitor::clone);
    let command = command.cloned();

    let mut calls = progress.lock();
    calls
        .latest
        .extend(command.clone().map(|command| (index, command)));
    if calls.latest.len() > COMMANDS_KEPT {
        calls.latest.pop_first();
    }
    calls.count += 1;
    calls.running = Some(RunningMachineCall {
        number: calls.count,
        index,
        command,
    });

    drop(calls);
    MachineCallGuard(progress)
}

impl Drop for MachineCallGuard {
    fn drop(&mut self) {
        self.0.lock().running = None;
    }
}
