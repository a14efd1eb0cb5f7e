//! Commands that make election timers expire, or change them.

use raft_consensus::types::NodeId;

use crate::playground::record::Timer;
use crate::playground::world::{EventQueueSlot, Simulation};

impl Simulation {
    /// Makes the timer of a node's current role expire.
    pub(super) fn fire_timer_now(&mut self, id: NodeId) {
        let timer = Timer::of(self.server(id).role);
        self.cancel_timer(id, timer);
        self.deliver_timeout(id, timer);
    }

    /// Changes settings or clocks, which decide how long timers run.
    ///
    /// The change also applies to the timers that begin at this very moment. So what is set at the beginning
    /// of a run counts from its beginning. A duration that a save states is kept.
    pub(super) fn change_timing_and_restart_new_timers(&mut self, change: impl FnOnce(&mut Self)) {
        let just_started = self.timers_started_now();
        change(self);
        for (id, timer) in just_started {
            self.restart_timer(id, timer);
        }
    }

    /// Returns the timers that start at this moment, and whose duration comes from the settings.
    fn timers_started_now(&mut self) -> Vec<(NodeId, Timer)> {
        let timers = self.nodes.iter().flat_map(|(id, server)| {
            let running = [server.timer, server.other_timer];
            running.into_iter().flatten().map(|running| (*id, running))
        });
        let timers: Vec<_> = timers.collect();
        let just_started = timers.into_iter().filter(|(id, running)| {
            let default_duration = self.timer_duration(*id, running.timer);
            running.duration == default_duration && running.slot.at == self.now.after(default_duration)
        });
        just_started.map(|(id, running)| (id, running.timer)).collect()
    }

    /// Returns the running election timers of these nodes. An empty list means all nodes.
    pub(super) fn election_timers(&self, ids: &[NodeId]) -> Vec<(NodeId, EventQueueSlot)> {
        let timers = self
            .nodes
            .iter()
            .filter(|(id, _)| ids.is_empty() || ids.contains(id));
        let running = timers.filter_map(|(id, server)| {
            let timer = server.running_timer(Timer::Election)?;
            Some((*id, timer.slot))
        });
        running.collect()
    }

    /// Makes election timers expire together, right now. If they expired later, a message could restart one
    /// of them in between.
    pub(super) fn fire_election_timers_together(&mut self, ids: &[NodeId]) {
        for (id, slot) in self.election_timers(ids) {
            self.queue.remove(&slot);

            // Shorten the timer to the time that it has run, which the trace reports.
            let remaining = slot.at.since(self.now);
            if let Some(mut running) = self.server(id).take_timer(Timer::Election) {
                running.duration = running.duration.saturating_sub(remaining);
                self.server(id).add_timer(running);
            }
            self.fire_timer(id, Timer::Election);
        }
    }

    /// Restarts all election timers, with durations evenly spaced from the shortest timeout to the longest.
    pub(super) fn spread_election_timeouts(&mut self) {
        let timers = self.election_timers(&[]);
        let span = self.settings.election_timeout;
        // There is one gap fewer than timers, but at least one, to avoid a division by zero.
        let gap_count = u32::try_from(timers.len().saturating_sub(1).max(1)).unwrap_or(u32::MAX);
        let gap = span.max().saturating_sub(span.min()) / gap_count;
        for (rank, (id, _)) in (0..).zip(timers) {
            let duration = span.min() + gap * rank;
            self.set_timer(id, Timer::Election, self.now.after(duration), duration);
        }
    }
}
