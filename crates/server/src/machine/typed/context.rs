//! The facts that all servers know about an entry, besides its command.

use std::cell::Cell;
use std::marker::PhantomData;
use std::time::Duration;

use raft_consensus::types::LogIndex;

use super::Machine;

/// The index and the time of the entry that a [`Machine`] applies. Both are the same on every server.
#[derive(Debug)]
pub struct Context<T> {
    index: LogIndex,
    time: Duration,
    /// Set by the default of [`Machine::advance_time`], so that a `Typed` can tell it from a real one.
    pub(super) is_ignored: Cell<bool>,
    machine: PhantomData<fn() -> T>,
}

impl<T: Machine> Context<T> {
    /// Creates a context, for your own tests.
    pub fn new(index: LogIndex, time: Duration) -> Self {
        Self {
            index,
            time,
            is_ignored: Cell::new(false),
            machine: PhantomData,
        }
    }

    /// Returns the index of the entry. Each later command has a higher one, so it is a fencing token.
    pub fn index(&self) -> LogIndex {
        self.index
    }

    /// Returns the cluster's time, which begins at zero and never goes back. It needs
    /// [`Machine::USES_TIME`].
    ///
    /// The time is coarse. The leader writes it into the log about once a second. It also does so before a
    /// command of a [`Handle`](crate::Handle), unless the last time is less than 0.1 s old. Other commands,
    /// and those in the playground, get the last time that was written.
    ///
    /// So a lease can end up to 0.1 s early, or about a second late. It also lasts longer by any time without
    /// a leader, because the time then stands still.
    pub fn time(&self) -> Duration {
        const {
            assert!(
                T::USES_TIME,
                "add `const USES_TIME: bool = true;` to your `Machine`, so that leaders keep the time running"
            );
        }
        self.time
    }
}
