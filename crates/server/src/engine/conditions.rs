//! The closures of [`Handle::until`](crate::Handle::until) that wait for another state.
//!
//! They stay with the server, so that a caller is woken only for its result.

use std::sync::Arc;
use std::time::Duration;

use raft_consensus::types::{LocalTime, LogIndex};

use crate::node::{ClientAnswer, QueryClosure};

/// The pause after a round, for each closure in it. So many waiting callers hardly slow the writers.
const PAUSE_FOR_EACH: Duration = Duration::from_micros(5);

pub(super) type ConditionalRead = (Arc<QueryClosure>, oneshot::Sender<ClientAnswer>);

#[derive(Default)]
pub(crate) struct ConditionalReads {
    parked: Vec<ConditionalRead>,
    /// The oldest state that one of them has seen. `None` if none is parked.
    seen: Option<LogIndex>,
    next_round: LocalTime,
}

impl ConditionalReads {
    pub(crate) fn park(
        &mut self,
        closure: Arc<QueryClosure>,
        seen: LogIndex,
        caller: oneshot::Sender<ClientAnswer>,
    ) {
        self.parked.push((closure, caller));
        self.seen = Some(self.seen.map_or(seen, |oldest| oldest.min(seen)));
    }

    /// Drops the closures whose callers have given up.
    pub(crate) fn forget_abandoned(&mut self) {
        self.parked.retain(|(_, caller)| !caller.is_closed());
    }

    /// Returns the time until the next round, or `None` if all have seen this state.
    pub(super) fn pause_left(&self, applied: LogIndex, now: LocalTime) -> Option<Duration> {
        (self.seen? < applied).then(|| self.next_round.since(now))
    }

    pub(super) fn begin_round(&mut self, now: LocalTime) -> Vec<ConditionalRead> {
        self.forget_abandoned();
        let count = u32::try_from(self.parked.len()).unwrap_or(u32::MAX);
        self.next_round = now.after(PAUSE_FOR_EACH * count);
        self.seen = None;
        std::mem::take(&mut self.parked)
    }
}
