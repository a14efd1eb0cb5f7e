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
    static IS_MONITORED: Cell<bool> = const { Cell::new(false) };
    static MONITOR: RefCell<MachineCallMonitor> = RefCell::default();
}

/// Records the calls of the state machines on one thread. Clones share the record.
#[derive(Clone, Debug, Default)]
pub struct MachineCallMonitor(Arc<Mutex<MachineCallMonitorState>>);

#[derive(Debug, Default)]
struct MachineCallMonitorState {
    call_count: u64,
    running: Option<RunningMachineCall>,
    latest_commands: BTreeMap<LogIndex, Bytes>,
}

/// A call that has not returned yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunningMachineCall {
    /// Distinguishes it from other calls for the same entry.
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
    pub fn monitor_this_thread(self) {
        MONITOR.set(self);
        IS_MONITORED.set(true);
    }

    /// Stops recording the calls on this thread.
    pub fn stop_monitoring_this_thread() {
        IS_MONITORED.set(false);
    }

    /// Returns the call that the thread is in.
    pub fn running(&self) -> Option<RunningMachineCall> {
        self.lock().running.clone()
    }

    /// Returns the latest commands before an entry, oldest first.
    pub fn commands_before(&self, index: LogIndex) -> Vec<Bytes> {
        let state = self.lock();
        state
            .latest_commands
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
pub(super) fn is_monitored() -> bool {
    IS_MONITORED.get()
}

/// Records a call while it runs.
#[cold]
#[inline(never)]
pub(super) fn run_monitored<T>(index: LogIndex, command: Option<&Bytes>, call: impl FnOnce() -> T) -> T {
    let _guard = begin_call(index, command);
    call()
}

fn begin_call(index: LogIndex, command: Option<&Bytes>) -> MachineCallGuard {
    let monitor = MONITOR.with_borrow(MachineCallMonitor::clone);
    let command = command.cloned();

    let mut state = monitor.lock();
    if let Some(command) = &command {
        state.latest_commands.insert(index, command.clone());
    }
    if state.latest_commands.len() > COMMANDS_KEPT {
        state.latest_commands.pop_first();
    }

    state.call_count += 1;
    state.running = Some(RunningMachineCall {
        number: state.call_count,
        index,
        command,
    });

    drop(state);
    MachineCallGuard(monitor)
}

impl Drop for MachineCallGuard {
    fn drop(&mut self) {
        self.0.lock().running = None;
    }
}
