//! The world: owns the virtual time, the event queue, and all nodes.
//!
//! Events are ordered by time, then by the order in which they were scheduled. The world takes the
//! first event, passes it to one node, waits for the node's effects, and schedules their
//! consequences. So the same seed and the same commands produce the same trace, on any host.

mod audit;
mod calls;
mod changed_files;
mod checkpoint;
mod checks;
mod clients;
mod commands;
mod effects;
mod event_queue;
mod examiner;
mod execute;
mod folder;
mod folder_move;
mod image;
mod load;
mod programs;
mod recorded;
mod reference_machine;
mod replica;
mod routes;
mod server_files;
mod start;
mod timers;
mod verdict;
mod view;

pub use self::calls::{Asked, Call, Calls, RequestOutcome};
pub use self::checkpoint::Checkpoint;
pub use self::clients::{ClientSession, Clients, LastProposal, Requests};
pub use self::image::{
    AskingImage, BacklogImage, COUNT_MAX, ImageError, LinkImage, MessageImage, NodeImage, ProcessImage,
    TimerImage, WorldImage, WriteImage,
};
pub(super) use self::start::DamagedServerPolicy;
pub use self::start::{NODES_MAX, WorldError, WorldOptions};
pub use self::verdict::AnswerVerdict;
pub(crate) use self::view::strip_operator_advice;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::RoleName;
use raft_consensus::types::{
    Address, Configuration, JoinToken, LogIndex, NodeId, NodeMap, ProposalId, Term, VirtualTime,
    WriteSequence,
};
use raft_server::node::NodeSettings;

use self::checks::SafetyChecks;
use self::event_queue::EventQueue;
pub use self::examiner::{StateComparisonSide, StateContents, StateMachineCheckCounts, StateMachineFinding};
use self::load::WorkloadState;
use self::recorded::RecordingReplay;
pub use self::reference_machine::AppliedStateChange;
use self::reference_machine::ReferenceMachine;
use super::clock::Clock;
use super::cluster_view::{Condition, MessageId, NodeView};
use super::host::{HostKind, HostRequest, HostResponse, ServerHosts, StepEffects, StoppedNode};
use super::machine_vtable::MachineVtable;
use super::network::SimulatedNetwork;
use super::program::WrongStep;
use super::random::RandomSource;
use super::record::{Record, Timer, TraceEvent};
use super::settings::{DiskSettings, Settings, Span};
use super::step_time::StepTime as _;
use super::trace::TraceBuffer;
use crate::check::Violation;
use crate::explain::faults::FaultKind;

/// A simulated cluster with its own time, network and disks. A [`World`](super::World) creates it.
pub struct Simulation {
    now: VirtualTime,
    /// Number of events executed at the time `now`.
    carried_out: u32,
    random: RandomSource,
    settings: Settings,
    /// The founding configuration.
    configuration: Configuration,
    queue: EventQueue,
    /// Order of the next event to be scheduled. It breaks ties between events of the same time.
    next_order: u64,
    next_proposal: ProposalId,
    clients: Clients,
    requests: Requests,
    /// State of the workload.
    workload: WorkloadState,
    /// Tokens of new servers that asked to join, with the node that they asked.
    joining: BTreeMap<JoinToken, NodeId>,
    nodes: NodeMap<SimulatedServerState>,
    network: SimulatedNetwork,
    host: ServerHosts,
    /// Kind of the current host.
    host_kind: HostKind,
    checks: SafetyChecks,
    reference_machine: ReferenceMachine,
    /// History of client requests, if it is recorded.
    calls: Option<Calls>,
    /// Checks each answer to a client. Only the fuzzer turns it on.
    audit: Option<audit::ClientAnswerAudit>,
    trace: TraceBuffer,
    /// Number of messages delivered so far.
    delivered: u64,
    /// True if a violation has stopped time.
    is_halted: bool,
    /// Memory of the last step, reused for the next one.
    reused_step: Option<Box<StepEffects>>,
    /// Problems with the mirror files that the caller has not drained yet.
    mirror_errors: Vec<String>,
    /// Folder with the files that mirror the nodes' disks.
    data_dir: Option<super::data_dir::DataDir>,
    /// Holds that folder instead of `data_dir`, while its files can't be written.
    unfinished_move: Option<folder_move::FolderMove>,
    /// The state machine that the servers run.
    machine_vtable: &'static MachineVtable,
    /// The log of another implementation, if the world plays one.
    replay: Option<RecordingReplay>,
}

/// Position in the event queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct EventQueueSlot {
    at: VirtualTime,
    order: u64,
}

/// A scheduled event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ScheduledEvent {
    Delivery(MessageId),
    Timer(NodeId, Timer),
    Sync(NodeId, WriteSequence),
    Gossip(NodeId),
    Snapshot(NodeId, LogIndex),
    /// The deadline of a client request that waits at this node.
    EndWaits(NodeId),
    /// The next request of the workload.
    Client,
    /// The next step of a replayed log.
    Recorded,
}

/// An event that a frozen node processes when it is thawed.
#[derive(Clone, Debug, PartialEq, Eq)]
enum FrozenNodeEvent {
    Delivery(MessageId),
    Timer(Timer),
    Sync(WriteSequence),
    Snapshot(LogIndex),
    Proposal(ProposalId, Bytes),
}

/// Everything that the world tracks about a server outside the server's own memory.
struct SimulatedServerState {
    settings: NodeSettings,
    condition: Condition,
    clock: Clock,
    /// The node's disk while the node is stopped. A program always has an empty one here.
    stopped: Option<StoppedNode>,
    term: Term,
    role: RoleName,
    timer: Option<RunningTimer>,
    /// A second timer. Only programs let both kinds run at the same time.
    other_timer: Option<RunningTimer>,
    /// Pending syncs, with the queue slots of their completions.
    syncs: BTreeMap<WriteSequence, EventQueueSlot>,
    pending_snapshot: Option<PendingSnapshot>,
    /// Number of election timers that expired in this term. It is part of the key of the next
    /// random timeout.
    election_attempts: u64,
    /// Number of address changes.
    moves: u64,
    /// Current address.
    address: Address,
    /// The next round of gossip, if gossip is on.
    next_gossip: Option<EventQueueSlot>,
    /// Number of rounds of gossip: the ordinal in the keys of random values.
    gossip_rounds: u64,
    /// Deadline of the first waiting client request, or `None` if none waits.
    wait_deadline: Option<EventQueueSlot>,
    /// Number of syncs: the ordinal in the keys of random values.
    syncs_begun: u64,
    /// Time at which the latest sync completes. The next one must not complete earlier.
    last_sync_due: VirtualTime,
    /// `None` means the disk settings of the world.
    disk_settings: Option<DiskSettings>,
    /// Range of its election timeouts. `None` means that of the world. It only sets timers, so leases
    /// stay safe.
    election_timeout: Option<Span>,
    /// Events that wait for the frozen node to be thawed.
    backlog: VecDeque<FrozenNodeEvent>,
    /// Reason why the node stopped, if it failed by itself.
    failure: Option<String>,
    /// Cached view of the stopped node, because reading its disk is slow.
    stopped_view: Option<NodeView>,
}

/// A snapshot that a node is taking.
#[derive(Clone, Copy)]
struct PendingSnapshot {
    /// Last entry that the snapshot covers.
    index: LogIndex,
    /// Queue slot of its completion. `None` if the snapshot is complete, but the node is frozen.
    slot: Option<EventQueueSlot>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct RunningTimer {
    timer: Timer,
    slot: EventQueueSlot,
    duration: Duration,
}

impl Simulation {
    /// Returns the virtual time.
    pub fn now(&self) -> VirtualTime {
        self.now
    }

    /// Returns the seed of all random values.
    pub fn seed(&self) -> u64 {
        self.random.seed()
    }

    /// Returns the time of the next event. `None` if no event is scheduled, or in
    /// [manual mode](Self::is_manual).
    pub fn next_event_at(&self) -> Option<VirtualTime> {
        if self.is_manual() {
            return None;
        }
        self.queue.first().map(|slot| slot.at)
    }

    /// True in manual mode: time stands still, and only commands execute events.
    pub fn is_manual(&self) -> bool {
        self.settings.manual
    }

    /// Executes the next event and moves time to it. Returns false if no event is scheduled, in
    /// manual mode, or if a violation has stopped time.
    pub fn step(&mut self) -> bool {
        if self.is_halted || self.is_manual() {
            return false;
        }
        let Some((slot, event)) = self.queue.pop_first() else {
            return false;
        };

        self.advance_time_to(slot.at);
        self.carried_out += 1;
        self.execute_event(event);
        true
    }

    /// Executes all events up to and including `time`, and moves time there. Stops early at a
    /// violation.
    pub fn run_until(&mut self, time: VirtualTime) {
        while self.next_event_at().is_some_and(|at| at <= time) {
            if !self.step() {
                return;
            }
        }
        if !self.is_halted {
            self.advance_time_to(time);
        }
    }

    /// Executes all events before `time` and the first `events` at `time`, and moves time there.
    /// Stops early at a violation. A replay then repeats the command that was given after
    /// [that number of events](Self::carried_out).
    pub fn run_into(&mut self, time: VirtualTime, events: u32) {
        while self.is_due_before(time, events) {
            if !self.step() {
                return;
            }
        }
        if !self.is_halted {
            self.advance_time_to(time);
        }
    }

    /// Returns the number of events executed at the current time. Together with the time, it
    /// identifies the moment of a command.
    pub fn carried_out(&self) -> u32 {
        self.carried_out
    }

    /// Returns all violations so far. If time is stopped, the last one stopped it.
    pub fn violations(&self) -> &[Violation] {
        self.checks.violations()
    }

    /// Returns the violation that stopped time, if time is stopped.
    pub fn violation(&self) -> Option<&Violation> {
        if self.is_halted {
            self.violations().last()
        } else {
            None
        }
    }

    /// Returns the first steps of programs that break a rule of Figure 2.
    pub fn wrong_steps(&self) -> &[WrongStep] {
        self.checks.wrong_steps()
    }

    /// Returns the number of checks of a user's state machine.
    pub(crate) fn state_machine_check_counts(&self) -> StateMachineCheckCounts {
        self.reference_machine.examined
    }

    /// Turns all checks off, for benchmarks. The events and their hash stay the same.
    pub fn watch_nothing(&mut self) {
        self.checks.turn_off();
        self.reference_machine.turn_off();
    }

    /// Lets time continue after a violation.
    pub fn go_on(&mut self) {
        self.is_halted = false;
    }

    /// Returns the records since the last call.
    pub fn drain_records(&mut self) -> Vec<Record> {
        self.trace.collect()
    }

    /// Moves the records since the last call to `records`, and reuses the memory of that list.
    pub fn drain_records_into(&mut self, records: &mut Vec<Record>) {
        self.trace.collect_into(records);
    }

    /// Stops storing records, for callers that never read them. The events and their hash stay the
    /// same.
    pub fn keep_no_records(&mut self) {
        self.trace.discard_records();
    }

    /// Returns the new problems with the files that mirror the nodes' disks. They are not part of
    /// the trace.
    pub fn drain_complaints(&mut self) -> Vec<String> {
        if !self.mirror_errors.is_empty() {
            self.repair_mirrors();
        }
        std::mem::take(&mut self.mirror_errors)
    }

    /// Returns the hash of the whole trace.
    pub fn trace_hash(&self) -> u128 {
        self.trace.hash()
    }

    /// Returns the number of messages delivered so far.
    pub fn delivered(&self) -> u64 {
        self.delivered
    }

    /// Returns the settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Makes the files that mirror the nodes' disks durable. Those of stopped nodes are already.
    pub fn sync_mirrors(&mut self) {
        self.repair_mirrors();

        let running: Vec<NodeId> = self.running().collect();
        for id in running {
            if let HostResponse::Done(Some(mirror_error)) = self.host.call(id, HostRequest::SyncMirror) {
                self.mirror_errors.push(mirror_error);
            }
        }
    }

    /// Returns the kind of host that runs the nodes.
    pub fn host(&self) -> HostKind {
        self.host_kind
    }

    /// Moves all nodes to another host. The events and their hash stay the same.
    pub fn run_on(&mut self, kind: HostKind) {
        if kind == self.host_kind {
            return;
        }
        let running: Vec<NodeId> = self.running().collect();
        self.host.move_to(kind, &running);
        self.host_kind = kind;
    }

    /// Advances the virtual time. Time never goes back, and it stands still in manual mode.
    fn advance_time_to(&mut self, time: VirtualTime) {
        if time > self.now && !self.is_manual() {
            self.now = time;
            self.carried_out = 0;
        }
    }

    /// Returns the nodes that are up or frozen.
    fn running(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.nodes
            .iter()
            .filter(|(_, server)| server.condition != Condition::Down)
            .map(|(id, _)| *id)
    }

    fn server(&mut self, id: NodeId) -> &mut SimulatedServerState {
        self.nodes
            .get_mut(&id)
            .expect("callers check that the node exists")
    }

    fn record(&mut self, event: TraceEvent) {
        self.trace.record(self.now, event);
    }

    fn schedule(&mut self, at: VirtualTime, event: ScheduledEvent) -> EventQueueSlot {
        let slot = EventQueueSlot {
            at,
            order: self.next_order,
        };
        self.next_order += 1;
        self.queue.insert(slot, event);
        slot
    }

    fn schedule_delivery(&mut self, id: MessageId, due: VirtualTime) {
        let slot = self.schedule(due, ScheduledEvent::Delivery(id));
        let message = self
            .network
            .in_flight
            .get_mut(id)
            .expect("only messages in flight are scheduled");
        message.due = due;
        message.order = Some(slot.order);
    }

    /// Stops time if the checks have found new violations, and records them in the trace.
    fn halt_on_violation(&mut self) {
        for violation in self.checks.take_new_violations() {
            self.is_halted = true;
            self.trace
                .record_observation(self.now, TraceEvent::Violated(violation));
        }
    }

    /// Configures a narrator with the world's state machine, settings and current faults.
    ///
    /// If the world replays a log, the narrator does not describe disk writes, because a log does not say when
    /// its servers save.
    #[doc(hidden)]
    pub fn configure_narrator(&self, narrator: super::Narrator) -> super::Narrator {
        let disk_faults = self
            .disk_overrides()
            .into_iter()
            .map(|(id, disk)| FaultKind::DiskLatency(Some(id), disk.latency));
        let cut_links = self.network.links.iter().filter(|(_, link)| link.is_cut);
        let link_faults = cut_links.map(|(&(from, to), _)| FaultKind::Cut(from, to));

        narrator
            .with_machine_vtable(self.machine_vtable)
            .with_initial_settings(&self.settings, disk_faults.chain(link_faults))
            .with_disks_known(self.replay.is_none())
    }

    /// Returns the earlier violations, and those that last stopped time. One event can cause several.
    #[doc(hidden)]
    pub fn earlier_and_latest_violations(&self) -> (&[Violation], &[Violation]) {
        self.checks.earlier_and_latest()
    }

    /// Returns the state machine's mistake, if such a mistake has caused the violation that stopped time.
    #[doc(hidden)]
    pub fn find_state_machine_mistake(&mut self) -> Option<Arc<StateMachineFinding>> {
        let violation = self.violation()?.clone();

        // A rule that is off, or a lost disk, is the likelier cause.
        let has_all_rules = self.settings.rules.broken().next().is_none();
        let has_no_other_cause = has_all_rules && self.checks.replaced_disks().is_empty();
        let find_again = || {
            if has_no_other_cause {
                self.reference_machine.search_for_mistake_behind(&violation)
            } else {
                None
            }
        };
        self.checks.cached_finding_or_search(&violation, find_again)
    }

    /// Returns how the last entry that `node` applied has changed its state machine.
    #[doc(hidden)]
    pub fn last_change_of(&mut self, node: &NodeView) -> Option<Arc<AppliedStateChange>> {
        self.reference_machine.last_change(node.id, node.applied)
    }

    /// Returns the servers whose disks have their own settings.
    #[doc(hidden)]
    pub fn disk_overrides(&self) -> BTreeMap<NodeId, DiskSettings> {
        let disk_override = |id| Some((id, self.nodes[&id].disk_settings?));
        self.nodes.keys().copied().filter_map(disk_override).collect()
    }

    /// Returns the state machine that the world was created with.
    #[doc(hidden)]
    pub fn machine_vtable(&self) -> &'static MachineVtable {
        self.machine_vtable
    }

    /// Returns the ordinal and the request ID of each client request among the records that are not drained yet.
    #[doc(hidden)]
    pub fn request_ids(&self) -> Vec<(u64, ProposalId)> {
        self.trace.request_ids().to_vec()
    }

    /// Like [`Self::snapshot`], but may leave out the `contents` of the servers. Listing those takes time
    /// for each key.
    #[doc(hidden)]
    pub fn view_without_contents(&mut self) -> super::ClusterView {
        self.collect_view(|| super::host::HostRequest::InspectWithoutContents)
    }
}
