//! A real cluster on the screen, while it runs or from a recording.
//!
//! The screen shows only what the servers have reported. It knows neither messages in flight nor
//! timers, and a server that does not answer keeps its last known state.

mod calls;
mod view;

pub use self::view::ObservedView;

use std::sync::Arc;

use raft_consensus::RoleName;
use raft_consensus::types::{LogIndex, NodeId, VirtualTime};
use raft_play_files::recording::{Observation, Observed};
use raft_server::{NodeState, Summary};
use raft_simulator::__private::story::NarratedLine;
use raft_simulator::check::Property;
use raft_simulator::playground::{
    ClientsView, ClusterView, Command, CommandError, DiskRecords, HostKind, NodeView, Rewind, RoleView,
    StoryLine,
};

use super::details::ClusterDetails;
use super::progress::Work;
use super::session::{Banner, Playable};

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
        Self::of(recorded, false)
    }

    /// `is_printed` keeps the notation that `run` has released.
    pub(crate) fn of(recorded: Vec<Observation>, is_printed: bool) -> Self {
        let known_until = recorded.last().map(|last| last.at).unwrap_or_default();
        let mut world = Self {
            recorded,
            known_until,
            live: None,
            view: ObservedView::new(),
            lines: Vec::new(),
            work: None,
        };
        world.view.is_printed = is_printed;
        world.begin();
        world
    }

    /// Shows a running cluster. The first servers must have reported their state.
    pub fn live(cluster: Box<dyn LiveCluster>, first: Vec<Observation>) -> Self {
        Self {
            live: Some(cluster),
            ..Self::recorded(first)
        }
    }

    /// Goes to the first moment at which all members of the cluster are known.
    fn begin(&mut self) {
        while !self.view.is_cluster_known() && self.step() {}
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
        self.view.broken.iter().copied()
    }

    fn next(&self) -> Option<&Observation> {
        self.recorded.get(self.view.place)
    }
}

/// Returns the reported state of a server, for a recording that begins now.
fn state_of(node: &NodeView) -> NodeState {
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
    NodeState {
        summary: Summary {
            role,
            leader,
            term: node.term,
            vote: node.vote,
            commit: node.commit,
            applied: node.applied,
            durable: node.durable,
            snapshot: node
                .snapshot
                .map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index),
            peers,
        },
        base: node.log.base(),
        configuration: Arc::clone(node.log.configuration_at(node.log.base().index)),
        log: node.log.iter().map(|(_, entry)| entry.clone()).collect(),
        writes: Vec::new(),
    }
}

impl Rewind for ObservedWorld {
    type Checkpoint = ObservedView;

    fn now(&self) -> VirtualTime {
        self.view.now
    }

    fn carried_out(&self) -> u32 {
        self.view.carried_out
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.next().map(|next| next.at)
    }

    fn is_halted(&self) -> bool {
        self.view.is_halted
    }

    fn go_on(&mut self) {
        (self.view.is_halted, self.view.violation) = (false, None);
    }

    fn happened(&self) -> u64 {
        self.view.forgotten + self.view.place as u64
    }

    fn told(&mut self) -> u64 {
        self.view.told
    }

    fn step(&mut self) -> bool {
        if self.view.is_halted {
            return false;
        }
        let Some(next) = self.recorded.get(self.view.place) else {
            return false;
        };
        self.lines.extend(self.view.apply(next));
        true
    }

    fn run_until(&mut self, until: VirtualTime) {
        self.run_into(until, u32::MAX);
    }

    fn run_into(&mut self, time: VirtualTime, events: u32) {
        while self.is_due_before(time, events) {
            if !self.step() {
                return;
            }
        }
        let reached = time.min(self.known_until);
        if reached > self.view.now {
            (self.view.now, self.view.carried_out) = (reached, 0);
        }
    }

    fn goes_on(&mut self) -> bool {
        let now = self.view.now;
        self.work.as_mut().is_none_or(|work| work.goes_on(now))
    }

    /// The recording contains the commands.
    fn repeat(&mut self, _: &Command) {}

    fn checkpoint(&mut self) -> Option<ObservedView> {
        Some(self.view.clone())
    }

    fn weight(checkpoint: &ObservedView) -> u64 {
        // The logs are shared. The last entries, and the memory of the narrator, are copied.
        const NODE: u64 = 64 << 10;
        NODE * (1 + checkpoint.nodes.len() as u64)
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

impl ClusterDetails for ObservedWorld {
    fn drain_told(&mut self) -> Vec<NarratedLine> {
        std::mem::take(&mut self.lines)
    }
}

impl Playable for ObservedWorld {
    fn command(&mut self, command: Command) -> Result<(), CommandError> {
        let Some(live) = &mut self.live else {
            return Err(CommandError::Observed(
                "This is a recording. It can't be changed".to_owned(),
            ));
        };
        if let Command::Transfer(target) = command
            && let Some(RoleView::Leader { .. }) = self.view.nodes.get(&target).map(|node| &node.role)
        {
            return Err(CommandError::Leads(target));
        }
        live.request(&command).map_err(CommandError::Observed)
    }

    fn drain_story(&mut self) -> Vec<StoryLine> {
        self.drain_told().into_iter().map(|(line, _)| line).collect()
    }

    fn __private_details(&mut self) -> Option<&mut dyn ClusterDetails> {
        Some(self)
    }

    fn snapshot(&mut self) -> ClusterView {
        self.view.snapshot()
    }

    fn clients(&self) -> ClientsView {
        calls::view(&self.view.calls, self.view.is_complete)
    }

    fn clients_heard(&self) -> u64 {
        self.view.heard
    }

    /// The screen can't read the disk of a real server.
    fn disk_records(&mut self, _: NodeId) -> Option<DiskRecords> {
        None
    }

    fn violation(&self) -> Option<Banner> {
        self.view.violation.clone()
    }

    fn work_on(&mut self, work: Option<Work>) -> Option<Work> {
        std::mem::replace(&mut self.work, work)
    }

    fn take_files_from(&mut self, _: Self) {}

    fn sync_files(&mut self) {}

    fn drain_complaints(&mut self) -> Vec<String> {
        let answers = self.live.as_mut().map(|live| live.drain_answers());
        answers.unwrap_or_default()
    }

    fn receive(&mut self) -> Option<VirtualTime> {
        let (news, known_until) = self.live.as_mut()?.receive();
        self.recorded.extend(news);
        self.known_until = self.known_until.max(known_until);
        Some(self.known_until)
    }

    fn forget_past(&mut self) -> bool {
        if self.view.place < RECORDED_MAX {
            return false;
        }
        let later = self.recorded.split_off(self.view.place);
        let at = self.view.now;
        let state = |node: &NodeView| {
            let incarnation = self.view.incarnations.get(&node.id).copied().unwrap_or_default();
            let what = Observed::State(node.id, incarnation, Box::new(state_of(node)));
            Observation { at, what }
        };
        self.recorded = self.view.nodes.values().map(state).collect();
        self.view.forgotten += (self.view.place - self.recorded.len()) as u64;
        self.view.place = self.recorded.len();
        self.recorded.extend(later);
        true
    }
}

#[cfg(test)]
mod tests;
