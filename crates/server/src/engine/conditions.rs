//! The closures of [`Handle::until`](crate::Handle::until) that wait for another state.
//!
//! They stay with the server, so that a caller is woken only for its result.

use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex};

use crate::node::{ClientAnswer, QueryClosure};

/// The pause after a round grows with its closures, so that many waiting callers hardly slow the writers.
const PAUSE_PER_CLOSURE: Duration = Duration::from_micros(5);

/// A closure, and the channel to its caller.
pub(super) type ConditionalRead = (Arc<QueryClosure>, oneshot::Sender<ClientAnswer>);

/// The parked closures. In a *round*, all of them run again on a newer state.
#[derive(Default)]
pub(crate) struct ConditionalReads {
    parked: Vec<ConditionalRead>,
    /// The lowest applied index at which a parked closure has run. `None` if no closure was parked since
    /// the last round.
    oldest_checked: Option<LogIndex>,
    /// The earliest time of the next round.
    next_round: LocalTime,
}

impl ConditionalReads {
    /// Keeps a closure that had no result at the applied index `checked_at`.
    pub(crate) fn park(
        &mut self,
        closure: Arc<QueryClosure>,
        checked_at: LogIndex,
        caller: oneshot::Sender<ClientAnswer>,
    ) {
        self.parked.push((closure, caller));
        self.oldest_checked = Some(
            self.oldest_checked
                .map_or(checked_at, |oldest| oldest.min(checked_at)),
        );
    }

    /// Drops the closures whose callers have given up.
    pub(crate) fn forget_abandoned(&mut self) {
        self.parked.retain(|(_, caller)| !caller.is_closed());
    }

    /// Returns the time until the next round, or `None` if all closures have run on the state at `applied`.
    pub(super) fn time_to_next_round(&self, applied: LogIndex, now: LocalTime) -> Option<Duration> {
        (self.oldest_checked? < applied).then(|| self.next_round.since(now))
    }

    /// Takes all closures that still have a caller, and schedules the next round.
    pub(super) fn begin_round(&mut self, now: LocalTime) -> Vec<ConditionalRead> {
        self.forget_abandoned();
        let count = u32::try_from(self.parked.len()).unwrap_or(u32::MAX);
        self.next_round = now.after(PAUSE_PER_CLOSURE * count);
        self.oldest_checked = None;
        std::mem::take(&mut self.parked)
    }
}
