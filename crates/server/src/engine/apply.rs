//! The apply thread. It runs a slow state machine, and restores every state machine from snapshots,
//! so that replication does not wait.

use std::io;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvError, Sender, unbounded};

use crate::engine::yielding;
use crate::machine::StateMachine;
use crate::node::{Work, Worked};

/// After this time, the thread returns its results, so that answers do not wait for a whole batch.
pub(super) const TURN: Duration = Duration::from_millis(2);

/// Handle of the apply thread.
pub(crate) struct ApplyThread<M> {
    work: Sender<Work<M>>,
    /// Brings the state machine back, with its results.
    pub(crate) worked: Receiver<Worked<M>>,
    /// True while the thread has the state machine.
    is_busy: bool,
}

impl<M: StateMachine> ApplyThread<M> {
    /// Starts the thread.
    pub(crate) fn start(name: String) -> io::Result<(Self, JoinHandle<()>)> {
        let (work, work_receiver) = unbounded::<Work<M>>();
        let (result_sender, worked) = unbounded();
        let apply_all = move || {
            for work in yielding::receive_until_closed(&work_receiver) {
                let begun = Instant::now();
                drop(result_sender.send(work.run_while(|| begun.elapsed() < TURN)));
            }
        };
        let thread = thread::Builder::new().name(name).spawn(apply_all)?;
        let applier = Self {
            work,
            worked,
            is_busy: false,
        };
        Ok((applier, thread))
    }

    /// True while the thread has the state machine.
    pub(crate) fn is_busy(&self) -> bool {
        self.is_busy
    }

    /// Sends the state machine with a task to the thread.
    pub(crate) fn start_task(&mut self, work: Work<M>) {
        self.is_busy = true;
        // If the thread has panicked, its result channel is closed. So the server notices it there.
        drop(self.work.send(work));
    }

    /// Call this when the state machine is back.
    pub(crate) fn mark_idle(&mut self) {
        self.is_busy = false;
    }

    /// Waits until the state machine is back.
    ///
    /// # Errors
    ///
    /// Returns an error if the thread has panicked.
    pub(crate) fn wait(&self) -> Result<Worked<M>, RecvError> {
        self.worked.recv()
    }
}
