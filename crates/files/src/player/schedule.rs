//! The commands that a save has scheduled. Each counts as one of the cluster's events.

use std::collections::VecDeque;

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Simulation, StepTime as _, TimedCommand};

/// The scheduled commands of a world.
#[derive(Clone, Debug, Default)]
pub struct CommandSchedule {
    /// The pending commands, ordered by time.
    commands: VecDeque<TimedCommand>,
    /// The time at which the latest command was taken from the queue.
    last_taken_at: VirtualTime,
    /// The number of commands that were taken at `last_taken_at`.
    taken_count: u32,
}

impl CommandSchedule {
    /// Creates a schedule. The commands must be ordered by time.
    pub fn new(commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        Self {
            commands: commands.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Schedules more commands. They run after existing commands that have the same moment.
    pub fn add_commands(&mut self, commands: &[TimedCommand]) {
        self.commands.extend(commands.iter().cloned());
        self.commands
            .make_contiguous()
            .sort_by_key(|command| (command.at, command.after));
    }

    /// Returns the pending commands.
    pub fn pending_commands(&self) -> impl Iterator<Item = &TimedCommand> {
        self.commands.iter()
    }

    /// Returns the first pending command, unless the world can't reach its time.
    fn peek_reachable_command(&self, world: &Simulation) -> Option<&TimedCommand> {
        let command = self.commands.front()?;

        // Time stands still in manual mode, so a future command never becomes due.
        if command.at > world.now() && world.is_manual() {
            return None;
        }
        Some(command)
    }

    /// Returns the time of the world's next event or of the next command, whichever is earlier.
    pub fn next_event_at(&self, world: &Simulation) -> Option<VirtualTime> {
        let command_time = self.peek_reachable_command(world).map(|command| command.at);
        let event_time = world.next_event_at();
        [event_time, command_time].into_iter().flatten().min()
    }

    /// Returns the number of events and scheduled commands that were executed at the current time.
    pub fn carried_out(&self, world: &Simulation) -> u32 {
        let commands_at_current_time = if self.last_taken_at == world.now() {
            self.taken_count
        } else {
            0
        };
        world.carried_out() + commands_at_current_time
    }

    /// If the next command is due before the world's next event, advances time to the command and
    /// removes it from the queue. The caller must execute the returned command.
    pub fn advance_to_and_take_due_command(&mut self, world: &mut Simulation) -> Option<TimedCommand> {
        let command = self.peek_reachable_command(world)?;
        if world.is_halted() {
            return None;
        }
        let has_earlier_event = world.is_due_before(command.at, command.after);
        if has_earlier_event {
            return None;
        }

        world.run_into(command.at, command.after);

        // The count of taken commands restarts whenever time has advanced.
        if self.last_taken_at != world.now() {
            self.last_taken_at = world.now();
            self.taken_count = 0;
        }
        self.taken_count += 1;

        self.commands.pop_front()
    }
}
