//! Progress of long work. The screen shows how far the work is, and `Esc` or a signal stops it.
//!
//! Some work can't be divided into frames, such as a jump or a comparison. It asks a `Watcher` after each
//! portion of events whether to go on. The playground itself has no clock, so it only counts events.

use std::cell::RefCell;
use std::fmt;
use std::rc::Rc;
use std::time::Duration;

use raft_consensus::types::VirtualTime;

use super::clock::Clock;

/// The progress of long work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The name of the work: `comparing`.
    pub what: &'static str,
    /// The virtual time that the work has reached.
    pub now: VirtualTime,
    /// The virtual time at which the work ends. Zero if the work doesn't run the cluster.
    pub goal: VirtualTime,
    /// The wall time since the start of the work.
    pub elapsed: Duration,
}

impl fmt::Display for Progress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            what: name,
            now,
            goal,
            ..
        } = self;
        let runs_cluster = *goal != VirtualTime::default();
        if runs_cluster {
            write!(formatter, "{name}: {now} of {goal} s; Esc stops")
        } else {
            write!(formatter, "{name}; Esc stops")
        }
    }
}

/// A callback that reports the progress of long work and can stop it. The default one does neither.
#[derive(Clone)]
pub struct Watcher {
    clock: Clock,
    on_progress: Rc<RefCell<dyn FnMut(Progress) -> bool>>,
}

impl Watcher {
    /// Creates a watcher. `on_progress` is called regularly during long work, and returns false to
    /// stop it. `clock` measures how long the work takes.
    pub fn new(clock: Clock, on_progress: impl FnMut(Progress) -> bool + 'static) -> Self {
        Self {
            clock,
            on_progress: Rc::new(RefCell::new(on_progress)),
        }
    }
}

impl fmt::Debug for Watcher {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Watcher")
    }
}

impl Default for Watcher {
    fn default() -> Self {
        Self::new(Clock::STOPPED, |_| true)
    }
}

/// Work that takes less time is not reported. Tests report all work.
const REPORT_DELAY: Duration = if cfg!(test) {
    Duration::ZERO
} else {
    Duration::from_millis(250)
};

/// Maximum duration of any work in a terminal. Longer work is stopped, as if the user had pressed `Esc`.
pub(crate) const WORK_TIMEOUT: Duration = Duration::from_secs(60);

/// A piece of long work.
pub struct Work {
    watcher: Watcher,
    name: &'static str,
    goal: VirtualTime,
    /// The start, as a reading of the watcher's clock.
    started_at: Duration,
    is_stopped: bool,
}

impl Work {
    /// Starts work that ends at the virtual time `goal`. The user sees its `name`, e.g.
    /// `comparing`.
    pub fn new(watcher: &Watcher, name: &'static str, goal: VirtualTime) -> Self {
        Self {
            started_at: watcher.clock.now(),
            watcher: watcher.clone(),
            name,
            goal,
            is_stopped: false,
        }
    }

    /// Reports the progress to the watcher. Returns false once the watcher has stopped the work.
    pub fn goes_on(&mut self, now: VirtualTime) -> bool {
        let elapsed = self.watcher.clock.since(self.started_at);
        if elapsed >= REPORT_DELAY && !self.is_stopped {
            let progress = Progress {
                what: self.name,
                now,
                goal: self.goal.max(now),
                elapsed,
            };
            let should_continue = (self.watcher.on_progress.borrow_mut())(progress);
            self.is_stopped = !should_continue;
        }
        !self.is_stopped
    }

    /// True if the work has lasted for [`WORK_TIMEOUT`].
    pub(crate) fn has_timed_out(&self) -> bool {
        self.watcher.clock.since(self.started_at) >= WORK_TIMEOUT
    }

    /// Returns true if the work was stopped before its end.
    pub fn is_stopped(&self) -> bool {
        self.is_stopped
    }
}
