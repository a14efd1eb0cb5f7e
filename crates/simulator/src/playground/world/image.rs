//! The complete state of a world as plain data. Saves contain it, and a world can continue from it
//! exactly.

mod pending_effects;
mod restore;
mod validate;

pub(super) use self::pending_effects::ImagePendingEffects;

pub use self::validate::COUNT_MAX;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use raft_consensus::Persistent;
use raft_consensus::types::{
    ClusterId, Configuration, Envelope, Incarnation, JoinToken, LocalTime, LogIndex, LogPosition, NodeId,
    ProposalId, Term, VirtualTime, WriteSequence,
};
use raft_server::node;
use raft_server::node::{NodeSettings, Routes, StartError, first_nodes};
use raft_server::storage::simulated;
use raft_server::storage::simulated::{DiskImage, SimulatedDisk, SimulatedSync};
use raft_server::storage::wal::{WalImage, WalSync};
use serde::{Deserialize, Serialize};

use super::super::clock::Clock;
use super::super::cluster_view::{Condition, MessageId};
use super::super::host::{HostRequest, HostResponse, NodeDump};
use super::super::load::Load;
use super::super::network::{Link, LinkId};
use super::super::random::{RandomPurpose, RandomSource};
use super::super::record::Timer;
use super::super::settings::{DiskSettings, Settings, Span};
use super::load::client_pause;
use super::routes::{build_initial_routes, gossip_pause};
use super::start::{NODES_MAX, WorldError, node_settings};
use super::{Clients, FrozenNodeEvent, SimulatedServerState, Simulation};
use crate::check::Violation;

/// The complete state of a world between two events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorldImage {
    /// Seed of all random values.
    pub seed: u64,
    /// Virtual time.
    pub now: VirtualTime,
    /// Settings of the world.
    pub settings: Settings,
    /// Number of records in the trace.
    pub next_ordinal: u64,
    /// Hash of the trace.
    pub trace_hash: u128,
    /// Number of messages delivered.
    pub delivered: u64,
    /// Violations found so far.
    pub violations: Vec<Violation>,
    /// True if the last violation has stopped time.
    pub is_halted: bool,
    /// Order of the next event to be scheduled.
    pub next_order: u64,
    /// ID of the next client request.
    pub next_proposal: ProposalId,
    /// Memory of the clients between their requests.
    pub clients: Clients,
    /// State of the workload.
    pub asking: AskingImage,
    /// Tokens of new servers that asked to join, with the node that they asked.
    pub joining: BTreeMap<JoinToken, NodeId>,
    /// Number of the next message.
    pub next_message: MessageId,
    /// State of the links. A missing link has the default state.
    pub links: BTreeMap<LinkId, LinkImage>,
    /// Groups of the partition. Empty if the network is not partitioned.
    pub partition: Vec<BTreeSet<NodeId>>,
    /// Messages in flight.
    pub messages: Vec<MessageImage>,
    /// Number of nodes in the founding configuration, which are S1 up to this number.
    pub founders: u64,
    /// The nodes S1, S2, …
    pub nodes: Vec<NodeImage>,
}

/// State of the workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AskingImage {
    /// Time and order of the next request. `None` if there is no workload.
    pub next: Option<(VirtualTime, u64)>,
    /// Number of requests scheduled so far.
    pub asked: u64,
}

/// State of a link.
pub type LinkImage = Link;

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageImage {
    /// Number of the message.
    pub id: MessageId,
    /// Content, sender and receiver.
    pub envelope: Envelope,
    /// Time of sending.
    pub sent: VirtualTime,
    /// Time of arrival. It can be in the past if the receiver is frozen.
    pub due: VirtualTime,
    /// Order among the events of that time. `None` if the message is held or waits for a frozen
    /// node.
    pub order: Option<u64>,
    /// Time since when the message is held. `None` if it is not held.
    pub held: Option<VirtualTime>,
    /// The sender's cluster.
    pub cluster: ClusterId,
}

/// State of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeImage {
    /// ID of the node.
    pub id: NodeId,
    /// Number of starts.
    pub incarnation: Incarnation,
    /// Time of the last start, on the node's clock.
    pub started: LocalTime,
    /// Local clock.
    pub clock: Clock,
    /// Number of election timers that expired in the current term.
    pub attempt: u64,
    /// Number of address changes.
    pub moves: u64,
    /// Its address, and the addresses that it knows.
    pub routes: Routes,
    /// Time and order of the next round of gossip. `None` if gossip is off.
    pub gossip: Option<(VirtualTime, u64)>,
    /// Number of rounds of gossip scheduled so far.
    pub gossips: u64,
    /// Contents of its disk.
    pub disk: DiskImage,
    /// Settings of its disk. `None` means the settings of the world.
    pub disk_settings: Option<DiskSettings>,
    /// The last committed entry at the time when its disk was last replaced. `None` if it has its
    /// first disk.
    pub disk_replaced_after: Option<LogPosition>,
    /// Range of its election timeouts. `None` means that of the world.
    pub election_timeout: Option<Span>,
    /// Number of syncs started so far.
    pub syncs_begun: u64,
    /// Time at which the last sync completes.
    pub last_sync_due: VirtualTime,
    /// State of the process. `None` if the node is stopped.
    pub process: Option<ProcessImage>,
    /// Reason why the node stopped, if it failed by itself.
    pub failure: Option<String>,
}

/// State of a running node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProcessImage {
    /// Memory of the node.
    pub memory: node::NodeImage,
    /// Pending writes.
    pub writes: Vec<WriteImage>,
    /// The running timer. `None` if it has expired and the node is frozen.
    pub timer: Option<TimerImage>,
    /// Time and order at which the current snapshot is complete. `None` if the node takes no
    /// snapshot, or if it is complete and the node is frozen.
    pub snapshot_due: Option<(VirtualTime, u64)>,
    /// Time and order at which the deadline of the first waiting client request passes. `None` if
    /// none waits.
    pub waits_due: Option<(VirtualTime, u64)>,
    /// Events that wait for the node to be thawed. `None` if it is not frozen.
    pub frozen: Option<Vec<BacklogImage>>,
}

/// A pending write.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteImage {
    /// Number of the write.
    pub sequence: WriteSequence,
    /// The work that its sync must do.
    pub sync: WalSync<SimulatedSync>,
    /// Time and order at which it is durable. `None` if it is durable and the node is frozen.
    pub due: Option<(VirtualTime, u64)>,
}

impl WriteImage {
    /// True if the write is durable, but its frozen node has not learned that yet.
    fn is_completed(&self) -> bool {
        self.due.is_none()
    }
}

/// A running timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimerImage {
    /// Kind of timer.
    pub timer: Timer,
    /// Time at which it expires.
    pub deadline: VirtualTime,
    /// Order among the events of that time.
    pub order: u64,
    /// Full duration.
    pub duration: Duration,
}

/// An event that waits for a frozen node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BacklogImage {
    /// A message has arrived.
    Message(MessageId),
    /// A timer has expired.
    Timer(Timer),
    /// A write is durable.
    Write(WriteSequence),
    /// A snapshot is complete.
    Snapshot(LogIndex),
    /// A client proposes a command.
    Proposal(ProposalId, Bytes),
}

/// Reason why a world image is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ImageError {
    /// The nodes are not numbered from 1, or there are too many.
    #[error("the servers must be numbered 1, 2, 3, … up to {NODES_MAX} at most")]
    Nodes,
    /// A problem of the world as a whole.
    #[error("{0}")]
    World(&'static str),
    /// A problem of one node.
    #[error("{node}: {problem}")]
    Node {
        /// The node.
        node: NodeId,
        /// Description of the problem.
        problem: &'static str,
    },
    /// A disk image is invalid.
    #[error("{node}: its disk is invalid: {source}")]
    Disk {
        /// The node.
        node: NodeId,
        /// Reason.
        source: simulated::ImageError,
    },
    /// A node's memory contradicts itself or its disk.
    #[error("{node}: {source}")]
    Memory {
        /// The node.
        node: NodeId,
        /// Reason.
        source: StartError,
    },
    /// The data directory can't be used.
    #[error(transparent)]
    Files(#[from] WorldError),
    /// A node's disk has failed.
    #[error("{0}'s disk has failed")]
    Failed(NodeId),
}

impl ImageError {
    /// Returns the node that has the problem, if it is a single one.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Node { node, .. }
            | Self::Disk { node, .. }
            | Self::Memory { node, .. }
            | Self::Failed(node) => Some(*node),
            Self::Nodes | Self::World(_) | Self::Files(_) => None,
        }
    }
}

impl WorldImage {
    /// Returns the settings with which a node of this world starts.
    pub fn node_settings(&self, id: NodeId, incarnation: Incarnation) -> NodeSettings {
        let started = LocalTime::default();
        node_settings(&self.settings, self.configuration(), id, (incarnation, started))
    }

    /// Creates a disk with this term, vote, log and snapshot, all durable. Used for hand-written saves.
    pub fn prepared_disk(
        &self,
        id: NodeId,
        persistent: Persistent,
    ) -> Result<(DiskImage, WalImage), node::PrepareError> {
        let settings = self.node_settings(id, Incarnation::default());
        node::prepare(&settings, SimulatedDisk::new(), persistent).map(|(disk, wal)| (disk.image(), wal))
    }

    /// Returns the duration of a timer that a node starts in this term. Used for saves without
    /// timers.
    pub fn timer_duration(&self, timer: Timer, id: NodeId, term: Term) -> Duration {
        let node = self.nodes.iter().find(|node| node.id == id);
        let own_timeout = node.and_then(|node| node.election_timeout);
        timer_duration(
            RandomSource::new(self.seed),
            &self.settings,
            own_timeout,
            timer,
            (id, term, 0),
        )
    }

    /// Returns routes to all nodes of this world. Used for saves without routes.
    pub fn usual_routes(&self, id: NodeId, incarnation: Incarnation) -> Routes {
        let nodes = self.nodes.iter().map(|node| (node.id, node.moves));
        build_initial_routes(id, incarnation, nodes)
    }

    /// Returns the pause before a node's first round of gossip. Used for saves without it.
    pub fn gossip_pause(&self, id: NodeId, gossips: u64) -> Duration {
        gossip_pause(RandomSource::new(self.seed), id, gossips)
    }

    /// Returns the pause before the next request of the workload. Used for saves without it.
    pub fn client_pause(&self, load: Load) -> Duration {
        client_pause(RandomSource::new(self.seed), load, self.asking.asked)
    }

    /// Returns the founding configuration.
    pub fn configuration(&self) -> Configuration {
        Configuration::of_voters(first_nodes(self.founders))
    }
}

/// Returns the duration of a timer on a clock without drift. Election timeouts are random.
pub(super) fn timer_duration(
    random: RandomSource,
    settings: &Settings,
    own_timeout: Option<Span>,
    timer: Timer,
    (id, term, attempt): (NodeId, Term, u64),
) -> Duration {
    match timer {
        Timer::Election => {
            let key = [id.number(), term.number(), attempt];
            let range = own_timeout.unwrap_or(settings.election_timeout);
            random.duration(RandomPurpose::ElectionTimeout, &key, range)
        }
        Timer::Heartbeat => settings.heartbeat,
    }
}

impl Simulation {
    /// Returns the complete state of the world. This does not change the run.
    ///
    /// # Errors
    ///
    /// If a node's disk has failed, and the node was not stopped yet.
    pub fn image(&mut self) -> Result<WorldImage, ImageError> {
        if !self.host.programs.is_empty() {
            return Err(ImageError::World(
                "a save can't contain the memory of your programs. Save the commands instead, with `:script`",
            ));
        }
        self.image_without_programs()
    }

    /// Returns the state of the world. Programs appear in it as stopped nodes.
    pub(super) fn image_without_programs(&mut self) -> Result<WorldImage, ImageError> {
        let messages = self.network.in_flight.iter().map(|(id, message)| MessageImage {
            id,
            envelope: message.envelope.clone(),
            sent: message.sent,
            due: message.due,
            order: message.order,
            held: message.held,
            cluster: message.cluster,
        });
        let messages = messages.collect();

        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        let nodes = ids
            .into_iter()
            .map(|id| self.node_image(id))
            .collect::<Result<_, _>>()?;
        Ok(WorldImage {
            seed: self.random.seed(),
            now: self.now,
            settings: self.settings.clone(),
            next_ordinal: self.trace.next_ordinal(),
            trace_hash: self.trace.hash(),
            delivered: self.delivered,
            violations: self.checks.violations().to_vec(),
            is_halted: self.is_halted,
            next_order: self.next_order,
            next_proposal: self.next_proposal,
            clients: self.clients.clone(),
            asking: AskingImage {
                next: self.workload.next.map(|slot| (slot.at, slot.order)),
                asked: self.workload.requests_scheduled,
            },
            joining: self.joining.clone(),
            next_message: MessageId(self.network.next_message),
            links: self.network.links.clone(),
            partition: self.network.partition.clone(),
            messages,
            founders: self.configuration.voters.len() as u64,
            nodes,
        })
    }

    fn node_image(&mut self, id: NodeId) -> Result<NodeImage, ImageError> {
        let dump = match self.nodes[&id].condition {
            Condition::Down => None,
            Condition::Up | Condition::Frozen if self.host.is_program(id) => None,
            Condition::Up | Condition::Frozen => match self.host.call(id, HostRequest::Dump) {
                HostResponse::Dumped(Some(dump)) => Some(*dump),
                HostResponse::Dumped(None) | HostResponse::Failed(_) | HostResponse::Panicked(_) => {
                    return Err(ImageError::Failed(id));
                }
                HostResponse::Stepped(_)
                | HostResponse::Inspected(_)
                | HostResponse::Listed(_)
                | HostResponse::Copied(_)
                | HostResponse::Done(_) => {
                    unreachable!("`Dump` is answered with `Dumped`")
                }
            },
        };

        let server = &self.nodes[&id];
        let (disk, routes) = match (&dump, &server.stopped) {
            (Some(dump), _) => (dump.disk.image(), dump.routes.clone()),
            (None, Some(stopped)) => (stopped.disk.image(), stopped.routes.clone()),
            (None, None) => unreachable!("the world keeps the disk of a stopped server"),
        };
        Ok(NodeImage {
            id,
            incarnation: server.settings.raft.incarnation,
            started: server.settings.raft.started,
            clock: server.clock,
            attempt: server.election_attempts,
            moves: server.moves,
            routes,
            gossip: server.next_gossip.map(|slot| (slot.at, slot.order)),
            gossips: server.gossip_rounds,
            disk,
            disk_settings: server.disk_settings,
            disk_replaced_after: self.checks.replaced_disks().get(&id).copied(),
            election_timeout: server.election_timeout,
            syncs_begun: server.syncs_begun,
            last_sync_due: server.last_sync_due,
            process: dump.map(|dump| process_image(server, dump)),
            failure: server.failure.clone(),
        })
    }
}

fn process_image(server: &SimulatedServerState, dump: NodeDump) -> ProcessImage {
    let writes = dump.syncs.into_iter().map(|(sequence, sync)| {
        let due = server.syncs.get(&sequence).map(|slot| (slot.at, slot.order));
        WriteImage { sequence, sync, due }
    });
    let timer = server.timer.map(|running| TimerImage {
        timer: running.timer,
        deadline: running.slot.at,
        order: running.slot.order,
        duration: running.duration,
    });
    let backlog = || server.backlog.iter().cloned().map(BacklogImage::from).collect();
    ProcessImage {
        memory: dump.memory,
        writes: writes.collect(),
        timer,
        snapshot_due: server
            .pending_snapshot
            .and_then(|snapshot| snapshot.slot)
            .map(|slot| (slot.at, slot.order)),
        waits_due: server.wait_deadline.map(|slot| (slot.at, slot.order)),
        frozen: (server.condition == Condition::Frozen).then(backlog),
    }
}

impl From<FrozenNodeEvent> for BacklogImage {
    fn from(event: FrozenNodeEvent) -> Self {
        match event {
            FrozenNodeEvent::Delivery(id) => Self::Message(id),
            FrozenNodeEvent::Timer(timer) => Self::Timer(timer),
            FrozenNodeEvent::Sync(sequence) => Self::Write(sequence),
            FrozenNodeEvent::Snapshot(index) => Self::Snapshot(index),
            FrozenNodeEvent::Proposal(id, command) => Self::Proposal(id, command),
        }
    }
}

impl From<BacklogImage> for FrozenNodeEvent {
    fn from(image: BacklogImage) -> Self {
        match image {
            BacklogImage::Message(id) => Self::Delivery(id),
            BacklogImage::Timer(timer) => Self::Timer(timer),
            BacklogImage::Write(sequence) => Self::Sync(sequence),
            BacklogImage::Snapshot(index) => Self::Snapshot(index),
            BacklogImage::Proposal(id, command) => Self::Proposal(id, command),
        }
    }
}
