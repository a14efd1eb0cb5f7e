//! Creates a simulation for the type of a state machine.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::path::PathBuf;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_server::machine::Inspect;

use super::world::DamagedServerPolicy;
use super::{
    Checkpoint, Command, CommandError, DiskRecords, HostKind, ImageError, MachineVtable, Program, Record,
    Simulation, WorldError, WorldImage, WorldOptions,
};

/// A simulated cluster whose servers run the state machine `M`.
///
/// It dereferences to a [`Simulation`], which has the methods that run and inspect it.
pub struct World<M> {
    simulation: Simulation,
    machine: PhantomData<fn() -> M>,
}

impl<M: Inspect + Default> World<M> {
    /// Creates a world and starts all nodes, with empty disks or from the data directory.
    pub fn new(options: WorldOptions) -> Result<Self, WorldError> {
        Self::with_programs(options, BTreeMap::new())
    }

    /// Like [`new`](Self::new), with programs in the place of some nodes.
    pub fn with_programs(
        options: WorldOptions,
        programs: BTreeMap<NodeId, Box<dyn Program>>,
    ) -> Result<Self, WorldError> {
        let vtable = MachineVtable::of::<M>();
        Simulation::start_with_programs(vtable, options, programs, DamagedServerPolicy::Refuse)
            .map(Self::from_simulation)
    }

    /// Creates a world from an image. It mirrors its disks to `data_dir` if one is given.
    ///
    /// # Errors
    ///
    /// Describes the problem if the image is invalid. The data directory is then unchanged.
    pub fn restore(image: WorldImage, host: HostKind, data_dir: Option<PathBuf>) -> Result<Self, ImageError> {
        Simulation::restore(MachineVtable::of::<M>(), image, host, data_dir).map(Self::from_simulation)
    }

    const fn from_simulation(simulation: Simulation) -> Self {
        Self {
            simulation,
            machine: PhantomData,
        }
    }
}

// `DerefMut` is not enough for these methods. With it, `world.run_until(world.now().after(…))` would borrow
// the world twice, and `Rewind::checkpoint` would hide the method of the simulation.
impl<M> World<M> {
    /// See [`Simulation::run_until`].
    pub fn run_until(&mut self, time: VirtualTime) {
        self.simulation.run_until(time);
    }

    /// See [`Simulation::run_into`].
    pub fn run_into(&mut self, time: VirtualTime, events: u32) {
        self.simulation.run_into(time, events);
    }

    /// See [`Simulation::command`].
    pub fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.simulation.command(command)
    }

    /// See [`Simulation::drain_records_into`].
    pub fn drain_records_into(&mut self, records: &mut Vec<Record>) {
        self.simulation.drain_records_into(records);
    }

    /// See [`Simulation::run_on`].
    pub fn run_on(&mut self, kind: HostKind) {
        self.simulation.run_on(kind);
    }

    /// See [`Simulation::disk_records`].
    pub fn disk_records(&mut self, id: NodeId) -> Option<DiskRecords> {
        self.simulation.disk_records(id)
    }

    /// See [`Simulation::read_changed_files`].
    pub fn read_changed_files(&mut self, id: NodeId) -> Result<Option<Command>, CommandError> {
        self.simulation.read_changed_files(id)
    }

    /// See [`Simulation::mirror_to_temporary`].
    pub fn mirror_to_temporary(&mut self, path: PathBuf) -> Result<(), WorldError> {
        self.simulation.mirror_to_temporary(path)
    }

    /// See [`Simulation::take_files_from`].
    pub fn take_files_from(&mut self, previous: Self) {
        self.simulation.take_files_from(previous.simulation);
    }

    /// See [`Simulation::checkpoint`].
    pub fn checkpoint(&mut self) -> Result<Checkpoint, ImageError> {
        self.simulation.checkpoint()
    }

    /// See [`Simulation::return_to`].
    pub fn return_to(&mut self, checkpoint: &Checkpoint) -> Result<(), ImageError> {
        self.simulation.return_to(checkpoint)
    }
}

impl<M> Deref for World<M> {
    type Target = Simulation;

    fn deref(&self) -> &Simulation {
        &self.simulation
    }
}

impl<M> DerefMut for World<M> {
    fn deref_mut(&mut self) -> &mut Simulation {
        &mut self.simulation
    }
}

impl<M> From<World<M>> for Simulation {
    fn from(world: World<M>) -> Self {
        world.simulation
    }
}
