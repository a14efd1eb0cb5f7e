//! A real cluster on the screen, while it runs or from a recording.
//!
//! The screen shows only what the servers have reported. It knows neither messages in flight nor
//! timers, and a server that does not answer keeps its last known state.

mod calls;
mod view;

pub use self::view::ObservedView;

use std::sync::Arc;

use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, VirtualTime};
use raft_play_files::recording::{Observation, Observed};
use raft_server::{NodeState, Summary};
use raft_simulator::check::Property;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::playground::{
    ClientsView, ClusterView, Command, CommandError, HostKind, NodeView, Rewind, RoleView, StepTime,
};

use super::backend::Banner;
use super::progress::Work;

/// After this many observations of a running cluster, everything before now is forgotten.
const RECORDED_MAX: usize = 400_000;

/// A connection with a running cluster.
pub trait LiveCluster {
    /// Returns the observations since the last call, in the order of time, and the time up to which
    /// they are complete.
    fn receive(&mut self) -> (Vec<Observation>, VirtualTime);

    /// Sends a request of the user to the cluster, without waiting for the answer.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if real servers can't do this.
    fn request(&mut self, command: &Command) -> Result<(), String>;

    /// Returns answers to these requests, as messages for the user.
    fn drain_answers(&mut self) -> Vec<String>;
}

/// A real cluster that was or is observed.
pub struct ObservedWorld {
    /// All known observations, in the order of time.
    recorded: Vec<Observation>,
    /// Everything up to this time is known.
    known_until: VirtualTime,
    live: Option<Box<dyn LiveCluster>>,
    view: ObservedView,
    lines: Vec<NarratedLine>,
    work: Option<Work>,
}

impl ObservedWorld {
    /// Shows a recording.
    pub fn recorded(recorded: Vec<Observation>) -> Self {
        let known_until = recorded.last().map(|last| last.at).unwrap_or_default();
        let mut world = Self {
            recorded,
            known_until,
            live: None,
            view: ObservedView::new(),
            lines: Vec::new(),
            work: None,
        };
        world.advance_until_members_known();
        world
    }

    /// Shows a running cluster. `first_observations` must have the states of the first servers.
    pub fn live(cluster: Box<dyn LiveCluster>, first_observations: Vec<Observation>) -> Self {
        Self {
            live: Some(cluster),
            ..Self::recorded(first_observations)
        }
    }

    /// Goes to the first moment at which all members of the cluster are known.
    fn advance_until_members_known(&mut self) {
        while !self.view.knows_all_members() {
            let has_stepped = self.step();
            if !has_stepped {
                break;
            }
        }
    }

    /// Returns all known observations.
    pub fn observations(&self) -> &[Observation] {
        &self.recorded
    }

    /// Returns the time up to which everything is known.
    pub fn known_until(&self) -> VirtualTime {
        self.known_until
    }

    /// Returns the violated properties up to now.
    pub fn broken(&self) -> impl Iterator<Item = Property> + '_ {
        self.view.violated_properties.iter().copied()
    }

    fn next_observation(&self) -> Option<&Observation> {
        self.recorded.get(self.view.applied_count)
    }

    /// Returns an observation of each server's current state. A recording can begin with them.
    fn observe_current_states(&self) -> Vec<Observation> {
        let mut observations = Vec::new();
        for node in self.view.nodes.values() {
            let incarnation = self.view.incarnations.get(&node.id).copied().unwrap_or_default();
            observations.push(Observation {
                at: self.view.now,
                what: Observed::State(node.id, incarnation, Box::new(to_node_state(node))),
            });
        }
        observations
    }
}

/// Converts the view of a server back into the state that the server would report.
fn to_node_state(node: &NodeView) -> NodeState {
    let (role, leader) = match &node.role {
        RoleView::Follower { leader } => (RoleName::Follower, *leader),
        RoleView::PreCandidate { .. } => (RoleName::PreCandidate, None),
        RoleView::Candidate { .. } => (RoleName::Candidate, None),
        RoleView::Leader { .. } => (RoleName::Leader, Some(node.id)),
    };
    let peers = match &node.role {
        RoleView::Leader { peers, .. } => peers
            .iter()
            .map(|(&id, peer)| (id, peer.matched, peer.next))
            .collect(),
        RoleView::Follower { .. } | RoleView::PreCandidate { .. } | RoleView::Candidate { .. } => Vec::new(),
    };
    let snapshot_index = node
        .snapshot
        .map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index);

    NodeState {
        summary: Summary {
            role,
            leader,
            term: node.term,
            vote: node.vote,
            commit: node.commit,
            applied: node.applied,
            durable: node.durable,
            snapshot: snapshot_index,
            peers,
        },
        base: node.log.base(),
        configuration: Arc::clone(node.log.configuration_at(node.log.base().index)),
        log: node.log.iter().map(|(_, entry)| entry.clone()).collect(),
        writes: Vec::new(),
    }
}

impl StepTime for ObservedWorld {
    fn now(&self) -> VirtualTime {
        self.view.now
    }

    fn carried_out(&self) -> u32 {
        self.view.applied_at_now
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.next_observation().map(|observation| observation.at)
    }

    fn is_halted(&self) -> bool {
        self.view.is_halted
    }

    fn go_on(&mut self) {
        self.view.is_halted = false;
        self.view.violation = None;
    }

    fn step(&mut self) -> bool {
        if self.view.is_halted {
            return false;
        }
        let Some(observation) = self.recorded.get(self.view.applied_count) else {
            return false;
        };

        let new_lines = self.view.apply_observation(observation);
        self.lines.extend(new_lines);
        true
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        // Time must not pass `known_until`, because observations after it can still arrive.
        self.view.advance_time_to(time.min(self.known_until));
    }
}

impl Rewind for ObservedWorld {
    type Checkpoint = ObservedView;

    /// Returns the number of observations so far, including the forgotten ones.
    fn happened(&self) -> u64 {
        self.view.forgotten_count + self.view.applied_count as u64
    }

    /// Returns the number of story lines so far.
    fn told(&mut self) -> u64 {
        self.view.line_count
    }

    fn goes_on(&mut self) -> bool {
        let now = self.view.now;
        self.work.as_mut().is_none_or(|work| work.goes_on(now))
    }

    /// Does nothing, because the recording contains the commands and their effects.
    fn repeat(&mut self, _: &Command) {}

    fn checkpoint(&mut self) -> Option<ObservedView> {
        Some(self.view.clone())
    }

    fn weight(checkpoint: &ObservedView) -> u64 {
        // The logs are shared. The last entries, and the memory of the narrator, are copied.
        const BYTES_PER_NODE: u64 = 64 << 10;
        BYTES_PER_NODE * (1 + checkpoint.nodes.len() as u64)
    }

    fn return_to(&mut self, checkpoint: &ObservedView) -> bool {
        self.view = checkpoint.clone();
        self.lines.clear();
        true
    }

    fn host(&self) -> HostKind {
        HostKind::Inline
    }

    fn run_on(&mut self, _: HostKind) {}
}

impl ObservedWorld {
    /// Asks the real servers to execute a command.
    #[expect(
        clippy::needless_pass_by_value,
        reason = "a simulated world has the same signature"
    )]
    pub(crate) fn command(&mut self, command: Command) -> Result<(), CommandError> {
        let Some(live) = &mut self.live else {
            return Err(CommandError::Observed(
                "This is a recording. It can't be changed".to_owned(),
            ));
        };

        // Leadership can't be transferred to the leader itself.
        if let Command::Transfer(target) = command
            && let Some(target_node) = self.view.nodes.get(&target)
            && matches!(target_node.role, RoleView::Leader { .. })
        {
            return Err(CommandError::Leads(target));
        }
        live.request(&command).map_err(CommandError::Observed)
    }

    /// Returns the story lines since the last call.
    pub fn drain_narrated_lines(&mut self) -> Vec<NarratedLine> {
        std::mem::take(&mut self.lines)
    }

    /// Returns the current state of the cluster.
    pub fn snapshot(&mut self) -> ClusterView {
        self.view.to_cluster_view()
    }

    pub(crate) fn clients(&self) -> ClientsView {
        calls::build_clients_view(&self.view.calls, self.view.is_complete)
    }

    pub(crate) fn clients_heard(&self) -> u64 {
        self.view.call_count
    }

    /// Returns the violated property that has stopped time, or `None`.
    pub fn violation(&self) -> Option<Banner> {
        self.view.violation.clone()
    }

    pub(crate) fn work_on(&mut self, work: Option<Work>) -> Option<Work> {
        std::mem::replace(&mut self.work, work)
    }

    /// Returns the running cluster's answers to the user's requests.
    pub(crate) fn drain_complaints(&mut self) -> Vec<String> {
        match &mut self.live {
            Some(live) => live.drain_answers(),
            None => Vec::new(),
        }
    }

    pub(crate) fn receive(&mut self) -> Option<VirtualTime> {
        let (new_observations, known_until) = self.live.as_mut()?.receive();
        self.recorded.extend(new_observations);
        self.known_until = self.known_until.max(known_until);
        Some(self.known_until)
    }

    pub(crate) fn forget_past(&mut self) -> bool {
        let applied_count = self.view.applied_count;
        if applied_count < RECORDED_MAX {
            return false;
        }

        // Replace the applied observations by the states that they have led to.
        let pending_observations = self.recorded.split_off(applied_count);
        self.recorded = self.observe_current_states();

        // The sum of both counts must stay the same, because it is the length of the trace.
        let state_count = self.recorded.len();
        self.view.forgotten_count += (applied_count - state_count) as u64;
        self.view.applied_count = state_count;

        self.recorded.extend(pending_observations);
        true
    }
}

#[cfg(test)]
mod tests;
