//! The two kinds of cluster that a screen can show: simulated servers, and real ones.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::DiskOverrides;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save::Past;
use raft_simulator::explain::TraceFacts;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{
    ClientBar, ClientsView, ClusterView, Command, CommandError, DiskRecords, HostKind, MachineVtable,
    Requests, Rewind, StepTime,
};

use super::machine::StateMachineFacts;
#[cfg(feature = "terminal")]
use super::observed::{ObservedView, ObservedWorld};
use super::progress::Work;
use super::simulated::{LostMessage, NarratedCheckpoint, NarratedWorld};

/// Only the terminal shows real servers. Elsewhere, no such value exists.
#[cfg(not(feature = "terminal"))]
type ObservedWorld = std::convert::Infallible;

/// A cluster that the user interface can run, inspect and rewind.
pub enum ClusterBackend {
    /// Servers in the simulator.
    Simulated(Box<NarratedWorld>),
    /// Real servers, or a recording of them.
    Observed(Box<ObservedWorld>),
}

/// A checkpoint of a [`ClusterBackend`].
pub enum BackendCheckpoint {
    /// That of a simulated cluster.
    Simulated(Box<NarratedCheckpoint>),
    /// That of a real cluster.
    #[cfg(feature = "terminal")]
    Observed(Box<ObservedView>),
}

/// A violated safety property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Banner {
    /// The name of the property: `Leader Completeness`.
    pub property: String,
    /// The violation: `S5 leads term 5 without entry 2`.
    pub detail: String,
    /// The time of the violation.
    pub at: VirtualTime,
}

/// Evaluates the same expression for either kind of cluster.
macro_rules! with_either {
    ($backend:expr, $world:ident => $body:expr) => {
        match $backend {
            ClusterBackend::Simulated($world) => $body,
            #[cfg(feature = "terminal")]
            ClusterBackend::Observed($world) => $body,
            #[cfg(not(feature = "terminal"))]
            ClusterBackend::Observed(never) => match **never {},
        }
    };
}

impl From<NarratedWorld> for ClusterBackend {
    fn from(world: NarratedWorld) -> Self {
        Self::Simulated(Box::new(world))
    }
}

#[cfg(feature = "terminal")]
impl From<ObservedWorld> for ClusterBackend {
    fn from(world: ObservedWorld) -> Self {
        Self::Observed(Box::new(world))
    }
}

impl ClusterBackend {
    /// Returns the simulated cluster, or `None` for real servers.
    pub(crate) fn as_simulated(&mut self) -> Option<&mut NarratedWorld> {
        match self {
            Self::Simulated(world) => Some(world),
            Self::Observed(_) => None,
        }
    }

    /// Executes a command now.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. The cluster has not changed then.
    pub(crate) fn command(&mut self, command: Command) -> Result<(), CommandError> {
        with_either!(self, world => world.command(command))
    }

    /// Returns the story lines since the last call, each with its facts. They leave out heartbeats.
    pub(crate) fn drain_narrated_lines(&mut self) -> Vec<NarratedLine> {
        with_either!(self, world => world.drain_narrated_lines())
    }

    /// Like [`snapshot`](Self::snapshot), but may leave out the contents of the state machines to save time.
    pub(crate) fn view_without_contents(&mut self) -> ClusterView {
        match self {
            Self::Simulated(world) => world.view_without_contents(),
            Self::Observed(_) => self.snapshot(),
        }
    }

    /// Stops collecting events for the story, until the cluster returns to a checkpoint.
    pub(crate) fn discard_new_events(&mut self) {
        match self {
            Self::Simulated(world) => world.discard_new_events(),
            Self::Observed(_) => {}
        }
    }

    /// Returns the facts from the trace that the current [`ClusterView`] lacks.
    pub(crate) fn trace_facts(&mut self) -> Option<TraceFacts> {
        match self {
            Self::Simulated(world) => world.trace_facts(),
            Self::Observed(_) => None,
        }
    }

    /// Returns the per-server overrides of the disk settings.
    pub(crate) fn disk_overrides(&self) -> DiskOverrides {
        match self {
            Self::Simulated(world) => world.disk_overrides(),
            Self::Observed(_) => DiskOverrides::new(),
        }
    }

    /// Counts the requests of clients.
    pub(crate) fn request_counts(&self) -> Requests {
        match self {
            Self::Simulated(world) => world.request_counts(),
            Self::Observed(_) => Requests::default(),
        }
    }

    /// True if the latest violation is not the first one that a client can notice.
    pub(crate) fn is_secondary_violation(&self) -> bool {
        match self {
            Self::Simulated(world) => world.is_secondary_violation(),
            Self::Observed(_) => false,
        }
    }

    /// Returns a sentence about a scheduled command that was refused since the last call.
    pub(crate) fn take_refusal(&mut self) -> Option<String> {
        match self {
            Self::Simulated(world) => world.take_refusal(),
            Self::Observed(_) => None,
        }
    }

    /// Returns the vtable of the state machine that the servers run.
    pub(crate) fn machine_vtable(&self) -> &'static MachineVtable {
        match self {
            Self::Simulated(world) => world.machine_vtable(),
            Self::Observed(_) => MachineVtable::key_value(),
        }
    }

    /// Returns the facts about a user's state machine. `cluster` must be the current one.
    pub(crate) fn machine_facts(&mut self, cluster: &ClusterView) -> StateMachineFacts {
        match self {
            Self::Simulated(world) => world.machine_facts(cluster),
            Self::Observed(_) => StateMachineFacts::empty(),
        }
    }

    /// Returns the labels of the typed logs with which the run began.
    pub(crate) fn labels(&self) -> Option<&LogTableLabels> {
        match self {
            Self::Simulated(world) => world.labels(),
            Self::Observed(_) => None,
        }
    }

    /// Returns a cluster without files, which can return to the checkpoints of this one.
    pub(crate) fn create_spare(&self) -> Option<Self> {
        match self {
            Self::Simulated(world) => world.create_spare().map(Self::from),
            Self::Observed(_) => None,
        }
    }

    /// Returns the current state of the cluster.
    pub(crate) fn snapshot(&mut self) -> ClusterView {
        with_either!(self, world => world.snapshot())
    }

    /// Returns the most recently lost messages, oldest first.
    pub(crate) fn lost(&self) -> &[LostMessage] {
        match self {
            Self::Simulated(world) => world.lost(),
            Self::Observed(_) => &[],
        }
    }

    /// Returns the history of the clients, and whether it is linearizable.
    pub(crate) fn clients(&self) -> ClientsView {
        with_either!(self, world => world.clients())
    }

    /// Returns up to `count` of the latest requests of clients, oldest first.
    pub(crate) fn requests(&self, count: usize) -> Vec<ClientBar> {
        match self {
            Self::Simulated(world) => world.requests(count),
            Self::Observed(_) => Vec::new(),
        }
    }

    /// Returns the number of client requests and responses so far. On one branch, the same number
    /// implies the same client history.
    pub(crate) fn clients_heard(&self) -> u64 {
        with_either!(self, world => world.clients_heard())
    }

    /// Reads a server's disk. Returns `None` if the server doesn't exist.
    pub(crate) fn disk_records(&mut self, node: NodeId) -> Option<DiskRecords> {
        match self {
            Self::Simulated(world) => world.disk_records(node),
            Self::Observed(_) => None,
        }
    }

    /// Returns the violated property that has stopped time, or `None`.
    pub(crate) fn violation(&self) -> Option<Banner> {
        with_either!(self, world => world.violation())
    }

    /// Reports the progress of the following calls to `work`, or stops doing so. Returns the
    /// previous work.
    pub(crate) fn work_on(&mut self, work: Option<Work>) -> Option<Work> {
        with_either!(self, world => world.work_on(work))
    }

    /// Takes over the open files of the previous cluster, which mirror the servers' disks.
    pub(crate) fn take_files_from(&mut self, previous: Self) {
        if let (Self::Simulated(world), Self::Simulated(previous)) = (self, previous) {
            world.take_files_from(*previous);
        }
    }

    /// Syncs the files that mirror the servers' disks.
    pub(crate) fn sync_files(&mut self) {
        match self {
            Self::Simulated(world) => world.sync_files(),
            Self::Observed(_) => {}
        }
    }

    /// Writes the current state to the user's data folder, if the folder still has another state.
    pub(crate) fn resume_files(&mut self) {
        match self {
            Self::Simulated(world) => world.resume_files(),
            Self::Observed(_) => {}
        }
    }

    /// True if the files are in a temporary folder, which follows whatever is shown.
    pub(crate) fn has_temporary_files(&self) -> bool {
        match self {
            Self::Simulated(world) => world.has_temporary_files(),
            Self::Observed(_) => false,
        }
    }

    /// If the files of a stopped server have changed, returns the command that makes them its disk.
    ///
    /// # Errors
    ///
    /// Returns the reason if the files can't become its disk.
    pub(crate) fn read_changed_files(&mut self, node: NodeId) -> Result<Option<Command>, CommandError> {
        match self {
            Self::Simulated(world) => world.read_changed_files(node),
            Self::Observed(_) => Ok(None),
        }
    }

    /// Returns the errors of the mirror files since the last call, as messages for the user.
    pub(crate) fn drain_complaints(&mut self) -> Vec<String> {
        with_either!(self, world => world.drain_complaints())
    }

    /// Fetches a real cluster's observations since the last call. Returns the time up to which
    /// everything is known, or `None` if no real cluster is running.
    pub(crate) fn receive(&mut self) -> Option<VirtualTime> {
        match self {
            #[cfg(feature = "terminal")]
            Self::Observed(world) => world.receive(),
            Self::Simulated(_) => None,
            #[cfg(not(feature = "terminal"))]
            Self::Observed(never) => match **never {},
        }
    }

    /// Attaches the run that led to the current state, and returns the previously attached one.
    /// Opening a save attaches the run to the cluster, and writing a save takes it out.
    pub(crate) fn replace_past(&mut self, past: Option<Past>) -> Option<Past> {
        match self {
            Self::Simulated(world) => world.replace_past(past),
            Self::Observed(_) => None,
        }
    }

    /// True if both clusters have the same trace but different states, as after editing a save.
    pub(crate) fn is_edit_of(&mut self, other: &mut Self) -> bool {
        match (self, other) {
            (Self::Simulated(world), Self::Simulated(other)) => world.is_edit_of(other),
            _ => false,
        }
    }

    /// Forgets everything before now if it needs too much memory. Returns true if it did.
    pub(crate) fn forget_past(&mut self) -> bool {
        match self {
            #[cfg(feature = "terminal")]
            Self::Observed(world) => world.forget_past(),
            Self::Simulated(_) => false,
            #[cfg(not(feature = "terminal"))]
            Self::Observed(never) => match **never {},
        }
    }
}

impl StepTime for ClusterBackend {
    fn now(&self) -> VirtualTime {
        with_either!(self, world => world.now())
    }

    fn carried_out(&self) -> u32 {
        with_either!(self, world => world.carried_out())
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        with_either!(self, world => world.next_event_at())
    }

    fn is_halted(&self) -> bool {
        with_either!(self, world => world.is_halted())
    }

    fn go_on(&mut self) {
        with_either!(self, world => world.go_on());
    }

    fn step(&mut self) -> bool {
        with_either!(self, world => world.step())
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        with_either!(self, world => world.advance_clock_to(time));
    }
}

impl Rewind for ClusterBackend {
    type Checkpoint = BackendCheckpoint;

    fn happened(&self) -> u64 {
        with_either!(self, world => world.happened())
    }

    fn told(&mut self) -> u64 {
        with_either!(self, world => world.told())
    }

    fn goes_on(&mut self) -> bool {
        with_either!(self, world => world.goes_on())
    }

    fn repeat(&mut self, command: &Command) {
        with_either!(self, world => world.repeat(command));
    }

    fn host(&self) -> HostKind {
        with_either!(self, world => world.host())
    }

    fn run_on(&mut self, host: HostKind) {
        with_either!(self, world => world.run_on(host));
    }

    fn checkpoint(&mut self) -> Option<BackendCheckpoint> {
        with_either!(self, world => world.checkpoint().map(BackendCheckpoint::from))
    }

    fn weight(checkpoint: &BackendCheckpoint) -> u64 {
        match checkpoint {
            BackendCheckpoint::Simulated(checkpoint) => NarratedWorld::weight(checkpoint),
            #[cfg(feature = "terminal")]
            BackendCheckpoint::Observed(view) => ObservedWorld::weight(view),
        }
    }

    fn return_to(&mut self, checkpoint: &BackendCheckpoint) -> bool {
        match (self, checkpoint) {
            (Self::Simulated(world), BackendCheckpoint::Simulated(checkpoint)) => world.return_to(checkpoint),
            #[cfg(feature = "terminal")]
            (Self::Observed(world), BackendCheckpoint::Observed(view)) => world.return_to(view),
            _ => false,
        }
    }
}

impl From<NarratedCheckpoint> for BackendCheckpoint {
    fn from(checkpoint: NarratedCheckpoint) -> Self {
        Self::Simulated(Box::new(checkpoint))
    }
}

#[cfg(feature = "terminal")]
impl From<ObservedView> for BackendCheckpoint {
    fn from(view: ObservedView) -> Self {
        Self::Observed(Box::new(view))
    }
}
