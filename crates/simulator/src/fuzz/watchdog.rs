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
use raft_server::machine::{Inspect, KeyValue, MachineCallMonitor, RunningMachineCall, plain};

/// Time between two checks of the running call.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A call hangs if it lasts this many checks. Unlike a clock, the count does not advance in a paused process.
const POLLS_UNTIL_HANG: u32 = 20;

/// Watches the state machines on this thread until it is dropped.
pub(super) struct ApplyHangWatchdog {
    /// Dropping this sender ends the watchdog's thread.
    _running: Sender<()>,
}

impl ApplyHangWatchdog {
    /// Returns `None` for our own state machine, or on a system without threads.
    pub(super) fn start<M: Inspect>(seed: u64) -> Option<Self> {
        if TypeId::of::<M>() == TypeId::of::<KeyValue>() {
            return None;
        }

        let (running, ended) = crossbeam_channel::bounded(0);
        let monitor = MachineCallMonitor::default();
        let thread_monitor = monitor.clone();
        let watch = move || {
            if let Some(call) = wait_for_hang(&thread_monitor, &ended) {
                let report = describe_hang(&call, &thread_monitor, M::describe);
                // The run's caller can have locked standard output, so use standard error. If that is
                // closed, the message is lost.
                let _ = writeln!(io::stderr(), "\nseed {seed}: {report}");
                std::process::exit(1);
            }
        };
        thread::Builder::new()
            .name("fuzz-watchdog".to_owned())
            .spawn(watch)
            .ok()?;

        monitor.monitor_this_thread();
        Some(Self { _running: running })
    }
}

impl Drop for ApplyHangWatchdog {
    fn drop(&mut self) {
        MachineCallMonitor::stop_monitoring_this_thread();
    }
}

/// Waits until a call hangs, and returns it. Returns `None` if the run ends first.
fn wait_for_hang(monitor: &MachineCallMonitor, ended: &Receiver<()>) -> Option<RunningMachineCall> {
    let mut previous_call = None;
    let mut polls = 0;
    // Nothing is ever sent. The channel is disconnected when the run ends.
    while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        let running = monitor.running();
        let is_same_call = running.is_some() && running == previous_call;
        polls = if is_same_call { polls + 1 } else { 0 };
        if polls == POLLS_UNTIL_HANG {
            return running;
        }
        previous_call = running;
    }
    None
}

fn describe_hang(
    call: &RunningMachineCall,
    monitor: &MachineCallMonitor,
    describe: fn(&[u8]) -> String,
) -> String {
    let index = call.index;
    let subject = match &call.command {
        Some(command) => format!("At entry {index} ({}), `apply`", plain(&describe(command))),
        None => format!("At entry {index}, `advance_time`"),
    };
    let seconds = (POLL_INTERVAL * POLLS_UNTIL_HANG).as_secs();
    let problem = format!(
        "{subject} has not returned after {seconds} s. Look for an endless loop, or a call that blocks"
    );

    let earlier_commands = monitor.commands_before(index);
    if earlier_commands.is_empty() {
        return problem;
    }
    let earlier_commands: Vec<String> = earlier_commands
        .iter()
        .map(|command| plain(&describe(command)))
        .collect();
    format!(
        "{problem}\n  the last commands before it: {}",
        earlier_commands.join(", ")
    )
}
