//! The visible state of a world at one moment. Read-only and independent of the world.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use raft_consensus::quorum::Threshold;
use raft_consensus::types::{
    Configuration, Envelope, LogIndex, LogPosition, NodeId, Term, VirtualTime, WriteSequence,
};
use raft_consensus::{Log, ReplicationState, Rule, types};
use raft_server::machine::SessionTable;
use raft_server::node::Routes;
use raft_server::storage::simulated::SimulatedDisk;
use serde::{Deserialize, Serialize};

use super::clock::Clock;
use super::recording::Unknown;
use super::settings::{LinkSettings, Settings, Span};
use crate::check::Outline;

/// The visible state of a world at one moment.
#[derive(Clone, Debug)]
pub struct ClusterView {
    /// Virtual time.
    pub now: VirtualTime,
    /// Seed of all random values.
    pub seed: u64,
    /// Settings of the world.
    pub settings: Settings,
    /// All nodes, ordered by ID.
    pub nodes: Vec<NodeView>,
    /// All messages in flight, ordered by number.
    pub messages: Vec<MessageView>,
    /// Directed links that are cut or cross the partition.
    pub cut: BTreeSet<(NodeId, NodeId)>,
    /// Groups of the partition. Empty if the network is not partitioned.
    pub partition: Vec<BTreeSet<NodeId>>,
    /// Individual settings of links. All other links use [`Settings::link`].
    pub links: BTreeMap<(NodeId, NodeId), LinkSettings>,
    /// Individual ranges of election timeouts. Use [`election_timeout`](Self::election_timeout).
    pub election_timeouts: BTreeMap<NodeId, Span>,
    /// Nodes whose disks were wiped or replaced. If there is one, the checks only report what a client
    /// can notice.
    pub replaced_disks: BTreeSet<NodeId>,
    /// Hash of the trace so far.
    pub trace_hash: u128,
    /// Names of the properties that were violated so far.
    pub broken: Vec<&'static str>,
    /// Time of each node's next round of gossip.
    pub gossip: BTreeMap<NodeId, VirtualTime>,
    /// Number of messages delivered so far.
    pub delivered: u64,
    /// The entries that any node ever committed, even if every node that knew it has crashed since.
    /// Use [`is_committed`](Self::is_committed).
    pub committed: Outline,
    /// True if the cluster is not simulated. Then messages, timers and disks are unknown.
    pub is_observed: bool,
}

impl ClusterView {
    /// Returns the node with this ID.
    pub fn node(&self, id: NodeId) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns the settings of a link.
    pub fn link(&self, from: NodeId, to: NodeId) -> LinkSettings {
        self.links.get(&(from, to)).copied().unwrap_or(self.settings.link)
    }

    /// Returns the range of a node's election timeouts.
    pub fn election_timeout(&self, id: NodeId) -> Span {
        let own_timeout = self.election_timeouts.get(&id).copied();
        own_timeout.unwrap_or(self.settings.election_timeout)
    }

    /// Returns the longest election timeout of any node.
    pub fn longest_election_timeout(&self) -> Duration {
        let own_timeouts = self.election_timeouts.values().map(|range| range.max());
        own_timeouts.fold(self.settings.election_timeout.max(), Duration::max)
    }

    /// Returns the leaders, the highest term first. Includes frozen nodes, but no stopped or
    /// unreachable ones.
    pub fn leaders(&self) -> Vec<&NodeView> {
        let is_leader = |node: &&NodeView| {
            let is_reachable = node.condition != Condition::Down && node.unreachable.is_none();
            matches!(node.role, RoleView::Leader { .. }) && is_reachable
        };
        let mut leaders: Vec<_> = self.nodes.iter().filter(is_leader).collect();
        leaders.sort_by_key(|node| std::cmp::Reverse(node.term));
        leaders
    }

    /// Returns the leader whose log the others must take over: the one with the highest term. A
    /// superseded leader does not count, even if its successor is down. A leader is superseded if another
    /// node has an entry of a later term.
    pub fn current_leader(&self) -> Option<&NodeView> {
        let leader = self.leaders().first().copied()?;
        let is_superseded = |node: &NodeView| node.log.last_position().term > leader.term;
        (!self.nodes.iter().any(is_superseded)).then_some(leader)
    }

    /// Returns the node that the others are compared with: the [current
    /// leader](Self::current_leader), or else the node with the most up-to-date log (§5.4.1). Its log
    /// contains all committed entries.
    pub fn reference(&self) -> Option<&NodeView> {
        let most_up_to_date = || self.nodes.iter().max_by_key(|node| node.log.last_position());
        self.current_leader().or_else(most_up_to_date)
    }

    /// Returns true if the entry of `node` at `index` is committed, whether the node knows it or not.
    /// Another entry at the same index can be committed instead.
    pub fn is_committed(&self, node: &NodeView, index: LogIndex) -> bool {
        let term = node.log.term_at(index);
        term.is_some() && (index <= node.commit || self.committed.term_at(index) == term)
    }

    /// Returns the nodes whose disks durably contain the entry of `node` at `index`, including
    /// learners.
    pub fn holders(&self, node: &NodeView, index: LogIndex) -> BTreeSet<NodeId> {
        let term = node.log.term_at(index);
        // A snapshot covers the committed entries. A stale log can have others at their indices.
        let is_other_entry_committed = self
            .committed
            .term_at(index)
            .is_some_and(|committed| Some(committed) != term);
        let has_entry = |holder: &NodeView| match holder.log.term_at(index) {
            None => {
                let is_in_snapshot = holder.log.base().index > index;
                is_in_snapshot && !is_other_entry_committed
            }
            holder_term => holder_term == term,
        };
        let has_durable_entry =
            |holder: &&NodeView| term.is_some() && holder.durable >= index && has_entry(holder);
        self.nodes
            .iter()
            .filter(has_durable_entry)
            .map(|node| node.id)
            .collect()
    }

    /// Returns the number of disks that durably contain the entry of `node` at `index`. Counts only
    /// the voters in the configuration of `node`.
    pub fn disks_holding(&self, node: &NodeView, index: LogIndex) -> usize {
        let holders = self.holders(node, index).into_iter();
        holders
            .filter(|id| self.place_in(*id, node) == Place::Voter)
            .count()
    }

    /// Returns the configuration of the [reference](Self::reference) node. `None` if no configuration
    /// is known.
    pub fn configuration(&self) -> Option<&Configuration> {
        self.stored_configuration(self.reference()?)
    }

    /// Returns the configuration that a node takes from its log, or `None` if that has no voters.
    fn stored_configuration<'a>(&self, node: &'a NodeView) -> Option<&'a Configuration> {
        let configuration = if self.settings.rules.keeps(Rule::ConfigurationAtAppend) {
            node.log.configuration()
        } else {
            node.log.configuration_at(node.commit)
        };
        (!configuration.voters.is_empty()).then_some(&**configuration)
    }

    /// Returns the configuration that a node uses: the latest in its log, committed or not (§6). If
    /// it has none, returns the [cluster's configuration](Self::configuration).
    pub fn configuration_of<'a>(&'a self, node: &'a NodeView) -> Option<&'a Configuration> {
        self.stored_configuration(node).or_else(|| self.configuration())
    }

    /// Returns the number of voters in a majority.
    pub fn majority(&self) -> usize {
        self.configuration()
            .map_or(self.nodes.len() / 2 + 1, Configuration::majority)
    }

    /// Returns how many voters are enough under the cluster's rules.
    pub const fn threshold(&self) -> Threshold {
        Threshold::from_rules(self.settings.rules)
    }

    /// Returns a node's membership in the [cluster's configuration](Self::configuration).
    pub fn place(&self, id: NodeId) -> Place {
        Place::in_configuration(id, self.configuration())
    }

    /// Returns a node's membership in the configuration that the node `by` uses.
    pub fn place_in(&self, id: NodeId, by: &NodeView) -> Place {
        Place::in_configuration(id, self.configuration_of(by))
    }
}

/// Membership of a node in a configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// Its vote and its copies of entries count.
    Voter,
    /// It receives the log, but does not vote.
    Learner,
    /// It is not a member.
    Outsider,
}

impl Place {
    /// Returns a node's membership. Without a configuration every node is a voter.
    fn in_configuration(id: NodeId, configuration: Option<&Configuration>) -> Self {
        match configuration {
            Some(configuration) if configuration.is_voter(id) => Self::Voter,
            Some(configuration) if configuration.is_member(id) => Self::Learner,
            Some(_) => Self::Outsider,
            None => Self::Voter,
        }
    }
}

/// The visible state of a node.
#[derive(Clone, Debug)]
pub struct NodeView {
    /// ID of the node.
    pub id: NodeId,
    /// Whether the node is running.
    pub condition: Condition,
    /// Its role. A stopped node is shown as a follower without a leader.
    pub role: RoleView,
    /// Its current term. For a stopped node, the term on its disk.
    pub term: Term,
    /// Its vote in this term.
    pub vote: Option<NodeId>,
    /// Its log. For a stopped node, the log that a restart would recover.
    pub log: Log,
    /// Commit index. 0 for a stopped node.
    pub commit: LogIndex,
    /// Index of the last applied entry. 0 for a stopped node.
    pub applied: LogIndex,
    /// Last index that would survive a power failure now.
    pub durable: LogIndex,
    /// Its current snapshot, if it has one.
    pub snapshot: Option<SnapshotView>,
    /// Last entry of the snapshot that the node is taking, and the time of its completion. The time
    /// is `None` if the snapshot is complete but the node is frozen.
    pub taking: Option<(LogIndex, Option<VirtualTime>)>,
    /// The snapshot that the leader is sending to the node, and the number of bytes received.
    pub incoming: Option<(SnapshotView, u64)>,
    /// Pending writes with the time at which each is durable.
    pub writes: Vec<(WriteSequence, VirtualTime)>,
    /// The running timer: a leader's heartbeat timer, or any other node's election timer.
    pub timer: Option<TimerView>,
    /// Contents of the state machine.
    pub contents: Vec<(String, String)>,
    /// Client sessions.
    pub sessions: SessionTable,
    /// Its local clock.
    pub clock: Clock,
    /// Its address, and the addresses that it knows.
    pub routes: Routes,
    /// Number of events that wait until the node is thawed.
    pub backlog: usize,
    /// Reason why the node stopped, if it failed by itself.
    pub failure: Option<String>,
    /// State of its disk.
    pub disk: DiskView,
    /// The parts of the state that are unknown, because its disk is unreadable, or because they come
    /// from an incomplete log.
    pub unknown: Unknown,
    /// Reason why an observer can't reach a real server. The other values are then the last known
    /// ones. `None` for simulated nodes.
    pub unreachable: Option<String>,
}

/// The visible state of a disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskView {
    /// Total size of all files, in bytes.
    pub used: u64,
    /// Number of bytes that a power failure could lose.
    pub unsynced: u64,
    /// Free space in bytes, or `None` if it is unlimited.
    pub room: Option<u64>,
    /// True if syncs that start now fail.
    pub syncs_fail: bool,
}

impl DiskView {
    /// Returns the state of a disk, without its contents.
    pub(super) fn from_disk(disk: &SimulatedDisk) -> Self {
        Self {
            used: disk.used(),
            unsynced: disk.unsynced_bytes(),
            room: disk
                .capacity()
                .map(|capacity| capacity.saturating_sub(disk.used())),
            syncs_fail: disk.syncs_fail(),
        }
    }
}

/// A snapshot without its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotView {
    /// Last entry that the snapshot covers.
    pub last: LogPosition,
    /// Size in bytes.
    pub bytes: u64,
}

impl SnapshotView {
    /// Returns the description of a snapshot.
    pub fn of(snapshot: &types::Snapshot) -> Self {
        Self {
            last: snapshot.last,
            bytes: snapshot.data.len(),
        }
    }
}

impl NodeView {
    /// True if the node is down, and its files are damaged or missing. Its term, vote and log are unknown.
    pub const fn has_unreadable_disk(&self) -> bool {
        self.failure.is_some() && self.unknown.log
    }

    /// True if the node is running and not frozen.
    pub fn is_up(&self) -> bool {
        self.condition == Condition::Up
    }
}

/// Whether a node is running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Condition {
    /// The node is running.
    #[default]
    Up,
    /// The node is frozen. It keeps its memory, but does nothing.
    Frozen,
    /// The node is stopped.
    Down,
}

/// A node's role, with the state of that role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoleView {
    /// A follower.
    Follower {
        /// The leader of this term, if the node knows it.
        leader: Option<NodeId>,
    },
    /// A pre-candidate.
    PreCandidate {
        /// Nodes that granted a pre-vote.
        granted: BTreeSet<NodeId>,
        /// Nodes that refused a pre-vote.
        refused: BTreeSet<NodeId>,
    },
    /// A candidate.
    Candidate {
        /// Nodes that granted their vote.
        granted: BTreeSet<NodeId>,
        /// Nodes that refused their vote.
        refused: BTreeSet<NodeId>,
    },
    /// A leader.
    Leader {
        /// Replication progress of each follower.
        peers: BTreeMap<NodeId, PeerView>,
        /// Target of the current leadership transfer.
        transfer: Option<NodeId>,
        /// Time at which the lease ends or ended. `None` if the leader never had one.
        lease_end: Option<VirtualTime>,
    },
}

/// Replication progress of a follower, as known to the leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerView {
    /// Match index.
    pub matched: LogIndex,
    /// Next index. Only an estimate while the leader probes.
    pub next: LogIndex,
    /// Replication state.
    pub flow: ReplicationState,
}

/// A running timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimerView {
    /// Time at which the timer expires.
    pub deadline: VirtualTime,
    /// Full duration of the timer.
    pub duration: Duration,
}

impl TimerView {
    /// Returns the remaining share of the duration, in parts per thousand.
    pub fn left_permille(&self, now: VirtualTime) -> u64 {
        let left = self.deadline.since(now).as_nanos();
        let whole = self.duration.as_nanos().max(1);
        u64::try_from((left * 1000 / whole).min(1000)).unwrap_or(1000)
    }
}

/// Number of a message, in the order of sending.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct MessageId(pub u64);

impl fmt::Display for MessageId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A message in flight.
#[derive(Clone, Debug)]
pub struct MessageView {
    /// Number of the message.
    pub id: MessageId,
    /// Content, sender and receiver.
    pub envelope: Envelope,
    /// Time of sending.
    pub sent: VirtualTime,
    /// Scheduled time of arrival.
    pub due: VirtualTime,
    /// Current place of the message.
    pub whereabouts: Whereabouts,
}

/// Place of a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Whereabouts {
    /// The message is travelling.
    OnTheWire,
    /// A command holds the message.
    Held {
        /// Time at which the message was held.
        since: VirtualTime,
    },
    /// The message has arrived, but the receiver is frozen.
    Arrived,
}

impl MessageView {
    /// Returns the share of the way that the message has travelled, in parts per thousand. It does
    /// not change while the message is held.
    pub fn travelled_permille(&self, now: VirtualTime) -> u64 {
        let now = match self.whereabouts {
            Whereabouts::OnTheWire | Whereabouts::Arrived => now,
            Whereabouts::Held { since } => since,
        };
        let whole = self.due.since(self.sent).as_nanos().max(1);
        u64::try_from((now.since(self.sent).as_nanos() * 1000 / whole).min(1000)).unwrap_or(1000)
    }
}
