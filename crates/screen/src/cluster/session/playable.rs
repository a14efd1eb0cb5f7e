//! The interface between a session and its cluster.

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::DiskOverrides;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save::Past;
use raft_simulator::explain::TraceFacts;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{
    ClientBar, ClientsView, ClusterView, Command, CommandError, DiskRecords, MachineVtable, Requests, Rewind,
};

use crate::cluster::machine::StateMachineFacts;
use crate::cluster::progress::Work;
use crate::cluster::simulated::LostMessage;

/// A cluster that the user interface can run, inspect and rewind.
///
/// The default methods suit real servers, or a recording of them.
pub trait Playable: Rewind + Sized {
    /// Executes a command now.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. The cluster has not changed then.
    fn command(&mut self, command: Command) -> Result<(), CommandError>;

    /// Returns the story lines since the last call, each with its facts. They leave out heartbeats.
    fn drain_narrated_lines(&mut self) -> Vec<NarratedLine>;

    /// Like [`snapshot`](Self::snapshot), but may leave out the contents of the state machines to save time.
    fn view_without_contents(&mut self) -> ClusterView {
        self.snapshot()
    }

    /// Stops collecting events for the story, until the cluster returns to a checkpoint.
    fn discard_new_events(&mut self) {}

    /// Returns the facts from the trace that the current [`ClusterView`] lacks.
    fn trace_facts(&mut self) -> Option<TraceFacts> {
        None
    }

    /// Returns the per-server overrides of the disk settings.
    fn disk_overrides(&self) -> DiskOverrides {
        DiskOverrides::new()
    }

    /// Counts the requests of clients.
    fn request_counts(&self) -> Requests {
        Requests::default()
    }

    /// True if the latest violation is not the first one that a client can notice.
    fn is_secondary_violation(&self) -> bool {
        false
    }

    /// Returns a sentence about a scheduled command that was refused since the last call.
    fn take_refusal(&mut self) -> Option<String> {
        None
    }

    /// Returns the vtable of the state machine that the servers run.
    fn machine_vtable(&self) -> &'static MachineVtable {
        MachineVtable::key_value()
    }

    /// Returns the facts about a user's state machine. `cluster` must be the current one.
    fn machine_facts(&mut self, _cluster: &ClusterView) -> StateMachineFacts {
        StateMachineFacts::empty()
    }

    /// Returns the labels of the typed logs with which the run began.
    fn labels(&self) -> Option<&LogTableLabels> {
        None
    }

    /// Sets the labels of the typed logs. Later story lines use the server names in them.
    fn set_labels(&mut self, _labels: Option<LogTableLabels>) {}

    /// Returns a cluster without files, which can return to the checkpoints of this one.
    fn create_spare(&self) -> Option<Self> {
        None
    }

    /// Returns the current state of the cluster.
    fn snapshot(&mut self) -> ClusterView;

    /// Returns the most recently lost messages, oldest first.
    fn lost(&self) -> &[LostMessage] {
        &[]
    }

    /// Returns the history of the clients, and whether it is linearizable.
    fn clients(&self) -> ClientsView;

    /// Returns up to `count` of the latest requests of clients, oldest first.
    fn requests(&self, _count: usize) -> Vec<ClientBar> {
        Vec::new()
    }

    /// Returns the number of client requests and responses so far. On one branch, the same number
    /// implies the same client history.
    fn clients_heard(&self) -> u64;

    /// Reads a server's disk. Returns `None` if the server doesn't exist.
    fn disk_records(&mut self, node: NodeId) -> Option<DiskRecords>;

    /// Returns the violated property that has stopped time, or `None`.
    fn violation(&self) -> Option<Banner>;

    /// Reports the progress of the following calls to `work`, or stops doing so. Returns the
    /// previous work.
    fn work_on(&mut self, work: Option<Work>) -> Option<Work>;

    /// Takes over the open files of the previous cluster, which mirror the servers' disks.
    fn take_files_from(&mut self, previous: Self);

    /// Syncs the files that mirror the servers' disks.
    fn sync_files(&mut self);

    /// Writes the current state to the user's data folder, if the folder still has another state.
    fn resume_files(&mut self) {}

    /// True if the files are in a temporary folder, which follows whatever is shown.
    fn has_temporary_files(&self) -> bool {
        false
    }

    /// If the files of a stopped server have changed, returns the command that makes them its disk.
    ///
    /// # Errors
    ///
    /// Returns the reason if the files can't become its disk.
    fn read_changed_files(&mut self, _node: NodeId) -> Result<Option<Command>, CommandError> {
        Ok(None)
    }

    /// Returns the errors of the mirror files since the last call, as messages for the user.
    fn drain_complaints(&mut self) -> Vec<String>;

    /// Fetches a real cluster's observations since the last call. Returns the time up to which
    /// everything is known, or `None` if no real cluster is running.
    fn receive(&mut self) -> Option<VirtualTime> {
        None
    }

    /// Attaches the run that led to the current state, and returns the previously attached one.
    /// Opening a save attaches the run to the cluster, and writing a save takes it out.
    fn replace_past(&mut self, _past: Option<Past>) -> Option<Past> {
        None
    }

    /// True if both clusters have the same trace but different states, as after editing a save.
    fn is_edit_of(&mut self, _other: &mut Self) -> bool {
        false
    }

    /// Forgets everything before now if it needs too much memory. Returns true if it did.
    fn forget_past(&mut self) -> bool {
        false
    }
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
