//! The operations of a cluster that the player needs.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{ClusterView, Command, CommandError, Simulation, TimedCommand};

use crate::language::ChangeLevel;

/// A cluster that can be played: a bare world, a rehearsal, or the session of the screen.
pub trait PlayableCluster {
    /// Returns the virtual time.
    fn now(&self) -> VirtualTime;

    /// Returns the number of events that were executed at the current time.
    fn executed_event_count_at_current_time(&self) -> u32;

    /// Returns the time of the next event, or `None` if nothing is scheduled.
    fn next_event_at(&self) -> Option<VirtualTime>;

    /// Executes the next event. Returns false if that is impossible.
    fn execute_next_event(&mut self) -> bool;

    /// Advances the clock to `time`. No event may be scheduled before `time`.
    fn advance_clock_to(&mut self, time: VirtualTime);

    /// Executes a command now.
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError>;

    /// True if a violation has stopped time.
    fn is_halted(&self) -> bool;

    /// Lets time continue after a violation.
    fn resume_after_violation(&mut self);

    /// Returns the current state.
    fn snapshot(&mut self) -> ClusterView;

    /// Like [`snapshot`](Self::snapshot), but may leave out the contents of the state machines, to save time.
    fn view_without_contents(&mut self) -> ClusterView {
        self.snapshot()
    }

    /// Returns the commands executed so far. The default is for clusters that don't record them.
    fn executed_commands(&self) -> &[TimedCommand] {
        &[]
    }

    /// Returns how much the last event can have changed. Most conditions need no check after a
    /// minor event, such as a delivered message.
    fn last_event_change_level(&self) -> ChangeLevel {
        ChangeLevel::Anything
    }

    /// True if the next event is before `time`, or among the first `event_count` events at `time`.
    fn has_event_before_moment(&self, time: VirtualTime, event_count: u32) -> bool {
        let executed_at_time = if self.now() == time {
            self.executed_event_count_at_current_time()
        } else {
            0
        };
        let Some(next_event_time) = self.next_event_at() else {
            return false;
        };

        next_event_time < time || (next_event_time == time && executed_at_time < event_count)
    }
}

impl PlayableCluster for Simulation {
    fn now(&self) -> VirtualTime {
        Simulation::now(self)
    }

    fn executed_event_count_at_current_time(&self) -> u32 {
        self.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        Simulation::next_event_at(self)
    }

    fn execute_next_event(&mut self) -> bool {
        self.step()
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.run_into(time, 0);
    }

    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.command(command)
    }

    fn is_halted(&self) -> bool {
        Simulation::is_halted(self)
    }

    fn resume_after_violation(&mut self) {
        self.go_on();
    }

    fn snapshot(&mut self) -> ClusterView {
        Simulation::snapshot(self)
    }
}
