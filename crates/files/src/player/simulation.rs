//! The operations of a cluster that the player needs, besides those that let time pass.

use raft_simulator::playground::{ClusterView, Command, CommandError, Simulation, StepTime, TimedCommand};

use crate::language::ChangeLevel;

/// A cluster that can be played: a bare world, a rehearsal, or the session of the screen.
pub trait PlayableCluster: StepTime {
    /// Executes a command now.
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError>;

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
}

impl PlayableCluster for Simulation {
    fn execute_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.command(command)
    }

    fn snapshot(&mut self) -> ClusterView {
        Simulation::snapshot(self)
    }
}
