//! Timers of the nodes, measured by their local clocks.

use std::time::Duration;

use raft_consensus::TimerChange;
use raft_consensus::types::{LocalTime, NodeId, VirtualTime};

use super::super::clock::Clock;
use super::super::cluster_view::Condition;
use super::super::host::HostInput;
use super::super::record::Timer;
use super::{RunningTimer, ScheduledEvent, Simulation, image};

impl Simulation {
    pub(super) fn apply_timer_changes(
        &mut self,
        id: NodeId,
        election: Option<TimerChange>,
        heartbeat: Option<TimerChange>,
    ) {
        // A node has at most one running timer, so one must be stopped before the other starts.
        for (timer, change) in [(Timer::Election, election), (Timer::Heartbeat, heartbeat)] {
            if change == Some(TimerChange::Stop) {
                self.cancel_timer(id, timer);
            }
        }
        for (timer, change) in [(Timer::Election, election), (Timer::Heartbeat, heartbeat)] {
            if change == Some(TimerChange::Restart) {
                self.restart_timer(id, timer);
            }
        }
    }

    /// Starts a timer anew, with its full duration.
    pub(super) fn restart_timer(&mut self, id: NodeId, timer: Timer) {
        let duration = self.timer_duration(id, timer);
        self.set_timer(id, timer, self.now.after(duration), duration);
    }

    /// Returns a node's clock. A node that does not exist yet has a clock without drift.
    pub(super) fn clock(&self, id: NodeId) -> Clock {
        self.nodes.get(&id).map(|server| server.clock).unwrap_or_default()
    }

    /// Returns how long a timer that a node starts now runs in virtual time, given its clock's drift.
    pub(super) fn timer_duration(&mut self, id: NodeId, timer: Timer) -> Duration {
        let server = self.server(id);
        let clock = server.clock;
        let key = (id, server.term, server.election_attempts);
        let own_timeout = server.election_timeout;
        let local_duration = image::timer_duration(self.random, &self.settings, own_timeout, timer, key);
        clock.lasting(local_duration)
    }

    /// Schedules the deadline of waiting client requests. An earlier deadline stays, because the
    /// node then reports the next one.
    pub(super) fn schedule_wait_deadline(&mut self, id: NodeId, due: Option<LocalTime>) {
        let Some(due) = due else { return };

        // Converting to a clock with drift rounds. One nanosecond later, the clock has certainly
        // reached the deadline.
        let at = self.clock(id).when(due).max(self.now);
        let at = at.after(Duration::from_nanos(1));
        if self.server(id).wait_deadline.is_some_and(|slot| slot.at <= at) {
            return;
        }

        if let Some(slot) = self.server(id).wait_deadline.take() {
            self.queue.remove(&slot);
        }
        let slot = self.schedule(at, ScheduledEvent::EndWaits(id));
        self.server(id).wait_deadline = Some(slot);
    }

    /// Tells a node that the deadline of a waiting client request has passed. A frozen node is told
    /// later.
    pub(super) fn fire_wait_deadline(&mut self, id: NodeId) {
        self.server(id).wait_deadline = None;
        if self.server(id).condition == Condition::Frozen {
            let later = self
                .clock(id)
                .at(self.now)
                .after(self.settings.election_timeout.min());
            return self.schedule_wait_deadline(id, Some(later));
        }
        self.deliver_input(id, HostInput::EndWaits);
    }

    pub(super) fn cancel_timer(&mut self, id: NodeId, timer: Timer) {
        let server = self.server(id);
        if let Some(running) = server.take_timer(timer) {
            self.queue.remove(&running.slot);
        }
    }

    /// Starts a timer. It replaces a node's only timer, or a program's timer of the same kind.
    pub(super) fn set_timer(&mut self, id: NodeId, timer: Timer, deadline: VirtualTime, duration: Duration) {
        let is_program = self.host.is_program(id);
        let server = self.server(id);
        let replaced = if is_program {
            server.take_timer(timer)
        } else {
            server.timer.take()
        };
        if let Some(running) = replaced {
            self.queue.remove(&running.slot);
        }

        let slot = self.schedule(deadline, ScheduledEvent::Timer(id, timer));
        self.server(id).add_timer(RunningTimer {
            timer,
            slot,
            duration,
        });
    }
}
