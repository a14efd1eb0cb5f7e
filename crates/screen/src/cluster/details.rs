//! Extra information that raft-play's clusters provide. [`Playable`] is released, so it can't get
//! new required methods.

use raft_play_files::language::DiskOverrides;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::explain::{LineFacts, TraceFacts};
use raft_simulator::playground::{ClusterView, MachineVtable, Requests};

use super::machine::StateMachineFacts;
use super::session::Playable;

/// The unreleased extension of [`Playable`]. The default methods suit a cluster of real servers.
pub trait ClusterDetails {
    /// Returns the story lines since the last call, each with its [`LineFacts`].
    fn drain_narrated_lines(&mut self) -> Vec<NarratedLine>;

    /// Returns the view without the contents of the state machines, or `None` if that would save no time.
    fn view_without_contents(&mut self) -> Option<ClusterView> {
        None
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
}

/// Returns the cluster as [`ClusterDetails`], or `None` if another program implements the cluster.
pub(crate) fn as_cluster_details<W: Playable>(world: &mut W) -> Option<&mut dyn ClusterDetails> {
    world.details()
}

/// Returns the view of any cluster, for a caller that does not read the contents of the state machines.
pub(crate) fn view_without_contents<W: Playable>(world: &mut W) -> ClusterView {
    let view = as_cluster_details(world).and_then(ClusterDetails::view_without_contents);
    view.unwrap_or_else(|| world.snapshot())
}

/// Returns the story lines since the last call. If the cluster has no `ClusterDetails`, each line
/// gets default [`LineFacts`].
pub fn drain_narrated_lines<W: Playable>(world: &mut W) -> Vec<NarratedLine> {
    if let Some(details) = as_cluster_details(world) {
        return details.drain_narrated_lines();
    }

    let lines = world.drain_story().into_iter();
    lines.map(|line| (line, LineFacts::default())).collect()
}

/// Returns the labels of the typed logs with which the cluster's run began, if there are any.
pub(crate) fn log_table_labels_of<W: Playable>(world: &mut W) -> Option<LogTableLabels> {
    as_cluster_details(world)?.labels().cloned()
}

/// Sets the labels of a cluster's typed logs. Does nothing if the cluster doesn't support labels.
pub fn label<W: Playable>(world: &mut W, labels: Option<LogTableLabels>) {
    if let Some(details) = as_cluster_details(world) {
        details.set_labels(labels);
    }
}
