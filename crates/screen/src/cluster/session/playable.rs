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

use crate::cluster::backend::Banner;
use crate::cluster::machine::StateMachineFacts;
use crate::cluster::progress::Work;
use crate::cluster::simulated::{LostMessage, NarratedWorld};

/// The methods of [`ClusterBackend`](crate::cluster::backend::ClusterBackend).
pub trait Playable: Rewind + From<NarratedWorld> {
    /// See the implementation.
    fn as_simulated(&mut self) -> Option<&mut NarratedWorld>;
    /// See the implementation.
    fn command(&mut self, command: Command) -> Result<(), CommandError>;
    /// See the implementation.
    fn drain_narrated_lines(&mut self) -> Vec<NarratedLine>;
    /// See the implementation.
    fn view_without_contents(&mut self) -> ClusterView;
    /// See the implementation.
    fn discard_new_events(&mut self);
    /// See the implementation.
    fn trace_facts(&mut self) -> Option<TraceFacts>;
    /// See the implementation.
    fn disk_overrides(&self) -> DiskOverrides;
    /// See the implementation.
    fn request_counts(&self) -> Requests;
    /// See the implementation.
    fn is_secondary_violation(&self) -> bool;
    /// See the implementation.
    fn take_refusal(&mut self) -> Option<String>;
    /// See the implementation.
    fn machine_vtable(&self) -> &'static MachineVtable;
    /// See the implementation.
    fn machine_facts(&mut self, cluster: &ClusterView) -> StateMachineFacts;
    /// See the implementation.
    fn labels(&self) -> Option<&LogTableLabels>;
    /// See the implementation.
    fn set_labels(&mut self, labels: Option<LogTableLabels>);
    /// See the implementation.
    fn create_spare(&self) -> Option<Self>;
    /// See the implementation.
    fn snapshot(&mut self) -> ClusterView;
    /// See the implementation.
    fn lost(&self) -> &[LostMessage];
    /// See the implementation.
    fn clients(&self) -> ClientsView;
    /// See the implementation.
    fn requests(&self, count: usize) -> Vec<ClientBar>;
    /// See the implementation.
    fn clients_heard(&self) -> u64;
    /// See the implementation.
    fn disk_records(&mut self, node: NodeId) -> Option<DiskRecords>;
    /// See the implementation.
    fn violation(&self) -> Option<Banner>;
    /// See the implementation.
    fn work_on(&mut self, work: Option<Work>) -> Option<Work>;
    /// See the implementation.
    fn take_files_from(&mut self, previous: Self);
    /// See the implementation.
    fn sync_files(&mut self);
    /// See the implementation.
    fn resume_files(&mut self);
    /// See the implementation.
    fn has_temporary_files(&self) -> bool;
    /// See the implementation.
    fn read_changed_files(&mut self, node: NodeId) -> Result<Option<Command>, CommandError>;
    /// See the implementation.
    fn drain_complaints(&mut self) -> Vec<String>;
    /// See the implementation.
    fn receive(&mut self) -> Option<VirtualTime>;
    /// See the implementation.
    fn replace_past(&mut self, past: Option<Past>) -> Option<Past>;
    /// See the implementation.
    fn is_edit_of(&mut self, other: &mut Self) -> bool;
    /// See the implementation.
    fn forget_past(&mut self) -> bool;
}
