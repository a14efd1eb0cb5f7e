//! Connects worlds to time travel.

use raft_consensus::types::VirtualTime;

use super::Rewind;
use crate::playground::command::Command;
use crate::playground::host::HostKind;
use crate::playground::step_time::StepTime;
use crate::playground::typed_world::World;
use crate::playground::world::{Checkpoint, Simulation};

impl StepTime for Simulation {
    fn now(&self) -> VirtualTime {
        self.now()
    }

    fn carried_out(&self) -> u32 {
        self.carried_out()
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.next_event_at()
    }

    fn is_halted(&self) -> bool {
        self.is_halted()
    }

    fn go_on(&mut self) {
        self.go_on();
    }

    fn step(&mut self) -> bool {
        self.step()
    }

    fn run_until(&mut self, until: VirtualTime) {
        self.run_until(until);
    }

    fn run_into(&mut self, time: VirtualTime, events: u32) {
        self.run_into(time, events);
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.run_into(time, 0);
    }
}

impl Rewind for Simulation {
    type Checkpoint = Checkpoint;

    fn happened(&self) -> u64 {
        self.happened()
    }

    /// The user can go to every record of the trace.
    fn told(&mut self) -> u64 {
        self.happened()
    }

    fn repeat(&mut self, command: &Command) {
        let result = self.command(command.clone());
        debug_assert_eq!(result, Ok(()), "a replayed command must succeed again");
    }

    fn checkpoint(&mut self) -> Option<Checkpoint> {
        self.checkpoint().ok()
    }

    fn weight(checkpoint: &Checkpoint) -> u64 {
        checkpoint.weight()
    }

    fn return_to(&mut self, checkpoint: &Checkpoint) -> bool {
        self.return_to(checkpoint).is_ok()
    }

    fn host(&self) -> HostKind {
        self.host()
    }

    fn run_on(&mut self, host: HostKind) {
        self.run_on(host);
    }
}

impl<M> StepTime for World<M> {
    fn now(&self) -> VirtualTime {
        Simulation::now(self)
    }

    fn carried_out(&self) -> u32 {
        Simulation::carried_out(self)
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        Simulation::next_event_at(self)
    }

    fn is_halted(&self) -> bool {
        Simulation::is_halted(self)
    }

    fn go_on(&mut self) {
        Simulation::go_on(self);
    }

    fn step(&mut self) -> bool {
        Simulation::step(self)
    }

    fn run_until(&mut self, until: VirtualTime) {
        Simulation::run_until(self, until);
    }

    fn run_into(&mut self, time: VirtualTime, events: u32) {
        Simulation::run_into(self, time, events);
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.run_into(time, 0);
    }
}

impl<M> Rewind for World<M> {
    type Checkpoint = Checkpoint;

    fn happened(&self) -> u64 {
        <Simulation as Rewind>::happened(self)
    }

    fn told(&mut self) -> u64 {
        <Simulation as Rewind>::told(self)
    }

    fn repeat(&mut self, command: &Command) {
        <Simulation as Rewind>::repeat(self, command);
    }

    fn checkpoint(&mut self) -> Option<Checkpoint> {
        <Simulation as Rewind>::checkpoint(self)
    }

    fn weight(checkpoint: &Checkpoint) -> u64 {
        <Simulation as Rewind>::weight(checkpoint)
    }

    fn return_to(&mut self, checkpoint: &Checkpoint) -> bool {
        <Simulation as Rewind>::return_to(self, checkpoint)
    }

    fn host(&self) -> HostKind {
        <Simulation as Rewind>::host(self)
    }

    fn run_on(&mut self, host: HostKind) {
        <Simulation as Rewind>::run_on(self, host);
    }
}
