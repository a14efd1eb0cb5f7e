//! The commands that a save has scheduled. They belong to the cluster, so each counts as one of its events.

use std::collections::VecDeque;

use raft_consensus::types::VirtualTime;
use raft_server::machine::Inspect;
use raft_simulator::playground::{TimedCommand, World};

use super::PlayableCluster;

/// The scheduled commands of a world.
#[derive(Clone, Debug, Default)]
pub struct CommandSchedule {
    /// In order of time.
    commands: VecDeque<TimedCommand>,
    /// The time at which the last one was taken.
    taken_at: VirtualTime,
    /// The number of those that were taken at that time.
    taken: u32,
}

impl CommandSchedule {
    /// Schedules these commands. They must be in order of time.
    pub fn new(commands: impl IntoIterator<Item = TimedCommand>) -> Self {
        Self {
            commands: commands.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Schedules further commands. At the same moment, they come after the others.
    pub fn add(&mut self, commands: &[TimedCommand]) {
        self.commands.extend(commands.iter().cloned());
        let all = self.commands.make_contiguous();
        all.sort_by_key(|timed| (timed.at, timed.after));
    }

    /// Returns the commands that are still to come.
    pub fn commands(&self) -> impl Iterator<Item = &TimedCommand> {
        self.commands.iter()
    }

    /// Returns the next command. In manual mode time stands still, so only one for the current time counts.
    fn next<M: Inspect + Default>(&self, world: &World<M>) -> Option<&TimedCommand> {
        let is_to_come = |next: &&TimedCommand| next.at <= world.now() || !world.is_manual();
        self.commands.front().filter(is_to_come)
    }

    /// Returns the time of the next event or command.
    pub fn next_event_at<M: Inspect + Default>(&self, world: &World<M>) -> Option<VirtualTime> {
        let command = self.next(world).map(|next| next.at);
        world.next_event_at().into_iter().chain(command).min()
    }

    /// Returns the number of events and commands that were executed at the current time.
    pub fn carried_out<M: Inspect + Default>(&self, world: &World<M>) -> u32 {
        let taken = if self.taken_at == world.now() {
            self.taken
        } else {
            0
        };
        world.carried_out() + taken
    }

    /// If a command comes before the next event, moves time there and returns it. The caller must give it.
    pub fn take_due<M: Inspect + Default>(&mut self, world: &mut World<M>) -> Option<TimedCommand> {
        let next = self.next(world)?;
        if world.is_halted() || PlayableCluster::is_due_before(world, next.at, next.after) {
            return None;
        }

        world.run_into(next.at, next.after);
        if self.taken_at != world.now() {
            (self.taken_at, self.taken) = (world.now(), 0);
        }
        self.taken += 1;
        self.commands.pop_front()
    }
}
