//! Schedules the automatic saves of the current run, and records their results.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::time::Duration;

use raft_simulator::playground::{BranchId, Moment};

use super::history::{RunToSave, SaveHash, SaveReceipt, Slots};
use super::host::StoreError;
use crate::cluster::clock::Clock;

/// Time between a change by the user and its automatic save.
const DELAY_AFTER_WORK: Duration = Duration::from_secs(1);
/// Time between other changes, such as passing time, and their automatic save.
const DELAY_AFTER_WATCHING: Duration = Duration::from_secs(5);
/// A delay is at least this many times as long as the last save took.
const DELAY_PER_COST: u32 = 10;
/// Time between two checks on a save that is being written.
pub(crate) const SAVE_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The part of the screen's state that a save contains. While it stays the same, no save is needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AutosaveFingerprint {
    /// Grows with each change by the user.
    pub(crate) work_done: u64,
    /// The current branch, the moment on the screen, and the end of the branch.
    pub(crate) extent: (BranchId, Moment, Moment),
    /// Index of the current note.
    pub(crate) note: usize,
    /// True if the answer of that note is shown.
    pub(crate) is_answered: bool,
    pub(crate) is_running: bool,
}

/// Decides when to save automatically, and tracks the save that is being written.
#[derive(Default)]
pub(crate) struct Autosaver {
    /// `None` if the host wants no saves while the user works.
    pub(crate) clock: Option<Clock>,
    /// The host's history of saves. `None` if the files write `last` and `previous` directly.
    pub(crate) slots: Option<Arc<dyn Slots>>,
    /// The saved version of the current work. The next save replaces it.
    pub(crate) continued_version: Option<SaveHash>,
    /// The state at the last save, or when the cluster was opened. `None` after a failure.
    pub(crate) saved_fingerprint: Option<AutosaveFingerprint>,
    /// The value of `work_done` that the user has saved manually, or has agreed to drop.
    pub(crate) settled_work: Option<u64>,
    /// Why the last save failed.
    pub(crate) failure: Option<String>,
    /// The name of the last save. `None` if the run was not worth saving.
    pub(crate) last_save_name: Option<&'static str>,
    /// The time left until the scheduled save.
    countdown: Option<Duration>,
    pending_save: Option<PendingSave>,
    /// Wall time for which the last save blocked the screen.
    blocking_cost: Duration,
    /// Wall time from the start of the last save to its end.
    total_cost: Duration,
    last_save_ended_at: Duration,
}

/// A save that is being written in the background.
struct PendingSave {
    receiver: Receiver<Result<SaveReceipt, StoreError>>,
    started_at: Duration,
}

impl Autosaver {
    /// Returns the time on the host's clock. Without a clock, time stands still.
    pub(crate) fn now(&self) -> Duration {
        self.clock.unwrap_or(Clock::STOPPED).now()
    }

    /// Returns the time until a pending save must be checked, or else until the next save is due.
    pub(crate) fn time_until_next_check(&self) -> Option<Duration> {
        if self.pending_save.is_some() {
            Some(SAVE_POLL_INTERVAL)
        } else {
            self.countdown
        }
    }

    /// Schedules a save if `current` differs from the saved state. Never delays a scheduled save.
    pub(crate) fn schedule_if_changed(&mut self, current: AutosaveFingerprint) {
        if self.clock.is_none() || self.saved_fingerprint == Some(current) {
            return;
        }

        // Slow saves happen less often, so that they take only a small share of the time.
        let has_new_work = self
            .saved_fingerprint
            .is_some_and(|saved| saved.work_done != current.work_done);
        let delay = if has_new_work {
            DELAY_AFTER_WORK.max(self.blocking_cost * DELAY_PER_COST)
        } else {
            DELAY_AFTER_WATCHING.max(self.total_cost * DELAY_PER_COST)
        };

        let time_left = self.countdown.unwrap_or(delay);
        self.countdown = Some(time_left.min(delay));
    }

    /// Delays the scheduled save, because more work will probably follow.
    pub(crate) fn postpone_save(&mut self) {
        // Wait for the cooldown after the last save, but for at most `DELAY_AFTER_WORK`. So the save
        // still starts soon after the last call.
        let cooldown_end = self.last_save_ended_at + self.total_cost * DELAY_PER_COST;
        let cooldown_left = cooldown_end.saturating_sub(self.now());
        let min_delay = cooldown_left.min(DELAY_AFTER_WORK);

        self.countdown = self.countdown.map(|time_left| time_left.max(min_delay));
    }

    /// Counts `wall_time` towards the scheduled save, and collects the result of a finished save.
    /// Returns true if the caller must start a save now.
    pub(crate) fn advance_and_check_if_save_is_due(&mut self, wall_time: Duration) -> bool {
        self.countdown = self
            .countdown
            .map(|time_left| time_left.saturating_sub(wall_time));

        if let Some(pending) = &self.pending_save {
            match pending.receiver.try_recv() {
                // The next save waits until this one has finished.
                Err(TryRecvError::Empty) => return false,
                received => self.finish_background_save(received.ok()),
            }
        }

        let is_due = self.countdown == Some(Duration::ZERO);
        if is_due {
            self.countdown = None;
        }
        is_due
    }

    /// Starts a job that writes `to_save`. `started_at` is when the caller began to copy the run.
    pub(crate) fn start_background_save(
        &mut self,
        slots: Arc<dyn Slots>,
        to_save: RunToSave,
        started_at: Duration,
    ) {
        let (sender, receiver) = channel();
        Arc::clone(&slots).spawn(Box::new(move || {
            let result = slots.save_as_last(&to_save);
            let _ = sender.send(result);
        }));

        self.pending_save = Some(PendingSave { receiver, started_at });
        self.blocking_cost = self.now().saturating_sub(started_at);
    }

    /// Records a save that ran without a background job, and so blocked the screen throughout.
    pub(crate) fn record_direct_save(&mut self, failure: Option<String>, started_at: Duration) {
        let cost = self.now().saturating_sub(started_at);
        self.blocking_cost = cost;
        self.total_cost = cost;
        self.record_end_of_save(failure);
    }

    /// Blocks until the pending save, if there is one, has been written.
    pub(crate) fn wait_for_pending_save(&mut self) {
        if let Some(pending) = &self.pending_save {
            let result = pending.receiver.recv().ok();
            self.finish_background_save(result);
        }
    }

    /// Records the result of the pending save. `result` is `None` if the job ended without one.
    fn finish_background_save(&mut self, result: Option<Result<SaveReceipt, StoreError>>) {
        let started_at = self.pending_save.take().map(|pending| pending.started_at);
        self.total_cost = self.now().saturating_sub(started_at.unwrap_or_default());

        let failure = match result {
            Some(Ok(receipt)) => {
                self.last_save_name = receipt.name;
                self.continued_version = receipt.version;
                None
            }
            Some(Err(error)) => Some(error.to_string()),
            None => Some("the thread that saves has failed".to_owned()),
        };
        self.record_end_of_save(failure);
    }

    fn record_end_of_save(&mut self, failure: Option<String>) {
        self.last_save_ended_at = self.now();

        // Forget the saved state after a failure, so that the save is tried again.
        if failure.is_some() {
            self.saved_fingerprint = None;
        }
        self.failure = failure;
    }

    /// Cancels the scheduled save, and treats `current` as saved. Must be called when another cluster
    /// is shown.
    pub(crate) fn reset(&mut self, continued_version: Option<SaveHash>, current: AutosaveFingerprint) {
        self.continued_version = continued_version;
        self.saved_fingerprint = Some(current);
        self.settled_work = None;
        self.countdown = None;
    }
}

impl Drop for Autosaver {
    fn drop(&mut self) {
        self.wait_for_pending_save();
    }
}
