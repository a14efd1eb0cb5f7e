//! The operations that let a cluster's time pass.

use raft_consensus::types::VirtualTime;

/// A cluster whose time passes one event after another.
pub trait StepTime {
    /// Returns the virtual time.
    fn now(&self) -> VirtualTime;

    /// Returns the number of events executed at the current time.
    fn carried_out(&self) -> u32;

    /// Returns the time of the next event, or `None` if no event is scheduled.
    fn next_event_at(&self) -> Option<VirtualTime>;

    /// True if a violation has stopped time.
    fn is_halted(&self) -> bool;

    /// Lets time continue after a violation.
    fn go_on(&mut self);

    /// Executes the next event. Returns false if no event is scheduled, or if a violation has
    /// stopped time.
    fn step(&mut self) -> bool;

    /// Moves time to `time`. No event may be scheduled before it.
    fn advance_clock_to(&mut self, time: VirtualTime);

    /// Executes all events up to and including `until`, and moves time there. Stops early at a
    /// violation.
    fn run_until(&mut self, until: VirtualTime) {
        self.run_into(until, u32::MAX);
    }

    /// Executes all events before `time` and the first `events` at `time`, and moves time there.
    /// Stops early at a violation.
    fn run_into(&mut self, time: VirtualTime, events: u32) {
        while self.is_due_before(time, events) {
            let has_stepped = self.step();
            if !has_stepped {
                return;
            }
        }
        self.advance_clock_to(time);
    }

    /// True if the next event is before `time`, or is one of the first `events` at `time`.
    fn is_due_before(&self, time: VirtualTime, events: u32) -> bool {
        match self.next_event_at() {
            Some(at) if at == time && self.now() == time => self.carried_out() < events,
            Some(at) if at == time => events > 0,
            Some(at) => at < time,
            None => false,
        }
    }
}
