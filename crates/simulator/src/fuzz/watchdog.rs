//! Reports an `apply` that never returns.
//!
//! Rust can't stop a thread, and a run must stay on its caller's thread, whose local variables a state
//! machine can use. So a second thread prints the command and ends the process, as libFuzzer does after a
//! timeout.

use std::any::TypeId;
use std::io::{self, Write as _};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use raft_server::__private::{MachineCallMonitor, RunningMachineCall};
use raft_server::machine::{Inspect, KeyValue, plain};

/// The time between two looks at a run.
const INTERVAL: Duration = Duration::from_millis(250);
/// A call hangs if this many looks find it. Unlike a clock, the count does not advance in a paused process.
const LOOKS: u32 = 20;

/// Watches the state machines on this thread until it is dropped.
pub(super) struct ApplyHangWatchdog {
    /// The other thread ends with this channel.
    _running: Sender<()>,
}

impl ApplyHangWatchdog {
    /// Returns `None` for our own state machine, or on a system without threads.
    pub(super) fn start<M: Inspect>(seed: u64) -> Option<Self> {
        if TypeId::of::<M>() == TypeId::of::<KeyValue>() {
            return None;
        }

        let (running, ended) = crossbeam_channel::bounded(0);
        let progress = MachineCallMonitor::default();
        let watched = progress.clone();
        let watch = move || {
            if let Some(call) = wait_for_hang(&watched, &ended) {
                let report = report(&call, &watched, M::describe);
                // The run's caller can have locked standard output. The message is lost if this is closed.
                let _ = writeln!(io::stderr(), "\nseed {seed}: {report}");
                std::process::exit(1);
            }
        };
        thread::Builder::new()
            .name("fuzz-watchdog".to_owned())
            .spawn(watch)
            .ok()?;

        progress.follow_this_thread();
        Some(Self { _running: running })
    }
}

impl Drop for ApplyHangWatchdog {
    fn drop(&mut self) {
        MachineCallMonitor::leave_this_thread();
    }
}

/// Returns `None` when the run has ended.
fn wait_for_hang(progress: &MachineCallMonitor, ended: &Receiver<()>) -> Option<RunningMachineCall> {
    let mut last = None;
    let mut looks = 0;
    while ended.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
        let running = progress.running();
        let is_same_call = running.is_some() && running == last;
        looks = if is_same_call { looks + 1 } else { 0 };
        if looks == LOOKS {
            return running;
        }
        last = running;
    }
    None
}

fn report(call: &RunningMachineCall, progress: &MachineCallMonitor, describe: fn(&[u8]) -> String) -> String {
    let index = call.index;
    let what = match &call.command {
        Some(command) => format!("At entry {index} ({}), `apply`", plain(&describe(command))),
        None => format!("At entry {index}, `advance_time`"),
    };
    let seconds = (INTERVAL * LOOKS).as_secs();
    let problem =
        format!("{what} has not returned after {seconds} s. Look for an endless loop, or a call that blocks");

    let earlier = progress.commands_before(index);
    if earlier.is_empty() {
        return problem;
    }
    let earlier: Vec<String> = earlier.iter().map(|command| plain(&describe(command))).collect();
    format!("{problem}\n  the last commands before it: {}", earlier.join(", "))
}
