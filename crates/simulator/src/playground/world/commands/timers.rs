//! Commands that make election timers expire, or change them.

use raft_consensus::types::NodeId;
use raft_server::machine::Inspect;

use crate::playground::record::Timer;
use crate::playground::world::{EventQueueSlot, World};

impl<M: Inspect + Default> World<M> {
    pub(super) fn fire_now(&mut self, id: NodeId) {
        let timer = Timer::of(self.server(id).role);
        self.cancel_timer(id, timer);
        self.time_out(id, timer);
    }

    /// Changes settings or clocks, which decide how long timers run.
    ///
    /// The change also applies to the timers that begin at this very moment. So what is set at the beginning
    /// of a run counts from its beginning. A duration that a save states is kept.
    pub(super) fn change_timing(&mut self, change: impl FnOnce(&mut Self)) {
        let begun = self.timers_begun_now();
        change(self);
        for (id, timer) in begun {
            let duration = self.timer_duration(id, timer);
            self.set_timer(id, timer, self.now.after(duration), duration);
        }
    }

    /// Returns the timers that begin at this moment, with the duration that the settings give them.
    fn timers_begun_now(&mut self) -> Vec<(NodeId, Timer)> {
        let timers = self.nodes.iter().flat_map(|(id, server)| {
            let running = [server.timer, server.other_timer];
            running.into_iter().flatten().map(|running| (*id, running))
        });
        let timers: Vec<_> = timers.collect();
        let begins_now = timers.into_iter().filter(|(id, running)| {
            let usual = self.timer_duration(*id, running.timer);
            running.duration == usual && running.slot.at == self.now.after(usual)
        });
        begins_now.map(|(id, running)| (id, running.timer)).collect()
    }

    /// Returns the running election timers of these nodes. An empty list means all nodes.
    pub(super) fn election_timers(&self, ids: &[NodeId]) -> Vec<(NodeId, EventQueueSlot)> {
        let timers = self
            .nodes
            .iter()
            .filter(|(id, _)| ids.is_empty() || ids.contains(id));
        let running = timers.filter_map(|(id, server)| {
            let timer = server.timer_of(Timer::Election)?;
            Some((*id, timer.slot))
        });
        running.collect()
    }

    /// Makes election timers expire together, and at once. Until a later moment, a message could
    /// restart one of them.
    pub(super) fn tie_timers(&mut self, ids: &[NodeId]) {
        for (id, slot) in self.election_timers(ids) {
            self.queue.remove(&slot);
            let left = slot.at.since(self.now);
            if let Some(mut running) = self.server(id).take_timer(Timer::Election) {
                running.duration = running.duration.saturating_sub(left);
                self.server(id).add_timer(running);
            }
            self.fire_timer(id, Timer::Election);
        }
    }

    pub(super) fn spread_timers(&mut self) {
        let timers = self.election_timers(&[]);
        let span = self.settings.election_timeout;
        let steps = u32::try_from(timers.len().saturating_sub(1).max(1)).unwrap_or(u32::MAX);
        for (place, (id, _)) in (0..).zip(timers) {
            let duration = span.min() + span.max().saturating_sub(span.min()) / steps * place;
            self.set_timer(id, Timer::Election, self.now.after(duration), duration);
        }
    }
}
