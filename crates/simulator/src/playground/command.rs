//! The commands that a person or a script can give to a world.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use raft_consensus::types::{NodeId, SerialNumber, SessionId, VirtualTime};
use raft_consensus::{ReadWay, Rule};
use raft_server::storage::simulated::FileContent;
use serde::{Deserialize, Serialize};

use super::cluster_view::MessageId;
use super::load::Load;
use super::settings::{DiskFault, DiskSettings, LinkSettings};
use crate::playground::Switch;

/// A command to the world. Keys, the command line of the screen, scripts and tests all use it. Any
/// node in it can be [`NodeId::LEADER`].
///
/// The numbers of the variants are part of the trace hash, so they never change. New variants must be added
/// at the end.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[repr(isize)]
#[serde(deny_unknown_fields)]
pub enum Command {
    /// A client proposes a command.
    Propose {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        to: Option<NodeId>,
        /// Text of the command.
        command: String,
    } = 0,
    /// A client opens a session.
    OpenSession {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        to: Option<NodeId>,
        /// Milliseconds of cluster time after which an unused session expires.
        #[serde(default = "default_session_timeout")]
        timeout_ms: u64,
    } = 1,
    /// A client closes its session.
    CloseSession {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        to: Option<NodeId>,
        /// The session.
        session: SessionId,
    } = 2,
    /// A client proposes a command in a session, so that it is executed at most once.
    ProposeIn {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        to: Option<NodeId>,
        /// The session.
        session: SessionId,
        /// Serial number of the command. By default the session's next one.
        #[serde(default)]
        serial: Option<SerialNumber>,
        /// Text of the command.
        command: String,
    } = 3,
    /// The last client to propose repeats its command, as after a missing answer. In a session it
    /// uses the same serial number.
    Retry {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        to: Option<NodeId>,
    } = 4,
    /// A client reads part of the state.
    Read {
        /// The receiver. By default the leader of the highest term.
        #[serde(default)]
        at: Option<NodeId>,
        /// Text of the query.
        query: String,
        /// How the server ensures that the read sees all earlier acknowledged writes.
        #[serde(default)]
        way: ReadWay,
    } = 5,
    /// Crashes the process. It loses its memory, and keeps everything that it wrote to the disk.
    Crash(NodeId) = 6,
    /// Cuts the machine's power. All writes that were not synced are lost.
    CutPower(NodeId) = 7,
    /// Cuts the machine's power during a write. A random part of the writes that were not synced is
    /// lost, and one can be torn.
    Tear(NodeId) = 8,
    /// Restarts a stopped node from its disk.
    Restart(NodeId) = 9,
    /// Freezes the process. It keeps its memory, but does nothing.
    Freeze(NodeId) = 10,
    /// Continues a frozen process.
    Thaw(NodeId) = 11,
    /// Makes a node's timer expire now: a leader's heartbeat timer, any other node's election
    /// timer.
    FireTimer(NodeId) = 12,
    /// Makes the election timers of these nodes expire now, all at once. An empty list means all
    /// nodes.
    TieTimers(#[serde(default)] Vec<NodeId>) = 13,
    /// Spreads the election timers evenly over the range of election timeouts.
    SpreadTimers = 14,
    /// Partitions the network into groups. A node that is in no group is alone. Replaces the
    /// previous partition.
    Partition(Vec<Vec<NodeId>>) = 15,
    /// Cuts exactly these links, each from the first node to the second. Restores all others and
    /// ends the partition.
    CutOnly(Vec<(NodeId, NodeId)>) = 16,
    /// Cuts a link in both directions.
    Cut {
        /// One end of the link.
        from: NodeId,
        /// The other end.
        to: NodeId,
    } = 17,
    /// Restores a link in both directions.
    #[serde(rename = "Restore", alias = "Mend")]
    Mend {
        /// One end of the link.
        from: NodeId,
        /// The other end.
        to: NodeId,
    } = 18,
    /// Cuts a link in one direction.
    CutOneWay {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
    } = 19,
    /// Restores a link in one direction.
    #[serde(rename = "RestoreOneWay", alias = "MendOneWay")]
    MendOneWay {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
    } = 20,
    /// Ends the partition and restores every link.
    Heal = 21,
    /// Changes the settings of one link, of all links from or to a node, or of all links.
    Link {
        /// The sender. By default all nodes.
        #[serde(default)]
        from: Option<NodeId>,
        /// The receiver. By default all nodes.
        #[serde(default)]
        to: Option<NodeId>,
        /// The new settings.
        settings: LinkSettings,
    } = 22,
    /// Changes the speed of one disk, or of all disks.
    Disk {
        /// The node. By default all nodes.
        #[serde(default)]
        node: Option<NodeId>,
        /// The new settings.
        settings: DiskSettings,
    } = 23,
    /// Makes a node's disk fail from now on, or repairs it.
    DiskFault {
        /// The node.
        node: NodeId,
        /// The fault.
        fault: DiskFault,
    } = 24,
    /// Changes the rate of a node's clock, which measures its timers and leases. Running timers
    /// keep their deadline.
    Drift {
        /// The node.
        node: NodeId,
        /// Drift in parts per million. Positive if the clock runs fast, negative if it runs slow.
        ppm: i32,
    } = 25,
    /// Changes the range of election timeouts. Running timers keep their deadline.
    ElectionTimeout {
        /// Lower bound, in milliseconds.
        min_ms: u64,
        /// Upper bound, in milliseconds.
        max_ms: u64,
    } = 26,
    /// Changes the heartbeat interval.
    Heartbeat {
        /// The interval, in milliseconds.
        every_ms: u64,
    } = 27,
    /// Limits the number of entries in one `AppendEntries` request.
    Batch {
        /// The limit, at least 1.
        entries: u32,
    } = 28,
    /// Limits the total size of uncommitted entries.
    UncommittedLimit {
        /// The limit, in bytes. A single command is accepted at any size.
        bytes: u64,
    } = 29,
    /// Makes a node take a snapshot of its applied state.
    Snapshot(NodeId) = 30,
    /// Sets when nodes take snapshots automatically.
    Compact {
        /// Number of entries after which a node takes one. `None` disables this limit.
        #[serde(default)]
        entries: Option<u64>,
        /// Total size of entries, in bytes, after which a node takes one. `None` disables this
        /// limit.
        #[serde(default)]
        bytes: Option<u64>,
        /// Number of entries that stay in the log behind a snapshot, for slow followers.
        #[serde(default)]
        keep: u64,
    } = 31,
    /// Limits the size of a snapshot chunk in one message.
    Chunk {
        /// The limit, in bytes. At least 1.
        bytes: u64,
    } = 32,
    /// Makes the leader of the highest term transfer its leadership to this node.
    Transfer(NodeId) = 33,
    /// A new server asks the leader of the highest term to join. It starts as a learner once the
    /// entry with its ID is committed.
    Join = 34,
    /// A new server asks this node to join, then the leader that this node names. At first it knows
    /// only the address of this node.
    JoinVia(NodeId) = 35,
    /// Makes a learner a voter. It must be running and have caught up.
    Promote(NodeId) = 36,
    /// Makes a voter a learner.
    Demote(NodeId) = 37,
    /// Removes a voter or learner from the cluster. Its process continues.
    Remove(NodeId) = 38,
    /// Changes the configuration. It uses joint consensus if more than one voter is added or
    /// removed. New voters must be running and have caught up.
    Reconfigure {
        /// New voters.
        voters: Vec<NodeId>,
        /// New learners. By default none.
        #[serde(default)]
        learners: Vec<NodeId>,
    } = 39,
    /// Sets whether leaders promote learners that have caught up.
    AutoPromote(Switch) = 40,
    /// Sets whether nodes forward client requests to the leader, and return the responses.
    Reroute(Switch) = 41,
    /// Sets whether nodes exchange addresses by gossip.
    Gossip(Switch) = 42,
    /// Makes a node forget the address of another node.
    LoseRoute {
        /// The node that forgets.
        at: NodeId,
        /// The node whose address is forgotten.
        of: NodeId,
    } = 43,
    /// Gives a node a new address, as after a move to another machine.
    Readdress(NodeId) = 44,
    /// Sets whether nodes use PreVote.
    PreVote(Switch) = 45,
    /// Sets whether nodes use CheckQuorum and leader stickiness.
    CheckQuorum(Switch) = 46,
    /// Sets whether leaders serve reads with a lease. This needs CheckQuorum and turns it on as
    /// well.
    Lease(Switch) = 47,
    /// Breaks a rule of Raft on every node.
    Break(Rule) = 48,
    /// Restores a broken rule.
    Keep(Rule) = 49,
    /// Sends a membership change or a transfer to this node instead of the leader. The node
    /// forwards it if forwarding is on.
    Via {
        /// The receiver.
        node: NodeId,
        /// The command.
        command: Box<Command>,
    } = 50,
    /// Drops a message in flight.
    Drop(MessageId) = 51,
    /// Holds a message in flight until it is released. Meanwhile no cut link loses it, and later
    /// messages overtake it.
    Hold(MessageId) = 52,
    /// Releases a held message. It arrives after its remaining travel time, or is lost if its link
    /// is cut.
    Release(MessageId) = 53,
    /// Delivers a message now, held or not. A frozen node receives it after thawing, and a stopped
    /// node never.
    Deliver(MessageId) = 54,
    /// Duplicates a message in flight. The copy arrives right after the original, and is held if
    /// the original is held.
    Duplicate(MessageId) = 55,
    /// Turns manual mode on or off. In manual mode time stands still, and only commands execute
    /// events.
    Manual(Switch) = 56,
    /// Completes the first pending write of a node's disk now.
    FinishWrite(NodeId) = 57,
    /// Completes a node's current snapshot now.
    FinishSnapshot(NodeId) = 58,
    /// Starts a node's next round of gossip now.
    GossipNow(NodeId) = 59,
    /// Sets the workload of simulated clients. `None` stops it.
    #[serde(rename = "Workload", alias = "Load")]
    Load(#[serde(deserialize_with = "super::load::deserialize_optional_load")] Option<Load>) = 60,
    /// Makes a learner a voter, even if it is stopped or far behind.
    ForcePromote(NodeId) = 61,
    /// Changes the configuration, even if a new voter is stopped or far behind.
    ForceReconfigure {
        /// New voters.
        voters: Vec<NodeId>,
        /// New learners. By default none.
        #[serde(default)]
        learners: Vec<NodeId>,
    } = 62,
    /// Gives a node a new disk. A running node stops, and starts again from that disk at once. A
    /// stopped one stays stopped.
    ReplaceDisk {
        /// The node.
        node: NodeId,
        /// The files of a log by name, with up to [`Command::FILE_BYTES_MAX`] in all. By default the
        /// disk is empty.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        files: BTreeMap<String, FileContent>,
    } = 63,
    /// Changes the range of one node's election timeouts, until the range is set for all nodes. A
    /// running timer keeps its deadline.
    ServerTimeout {
        /// The node.
        node: NodeId,
        /// Lower bound, in milliseconds.
        min_ms: u64,
        /// Upper bound, in milliseconds.
        max_ms: u64,
    } = 64,
}

/// A command with the moment at which it was given.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TimedCommand {
    /// The virtual time.
    pub at: VirtualTime,
    /// Number of events that were executed at this time before the command.
    pub after: u32,
    /// The command.
    pub command: Command,
}

/// Reason why a command was rejected. A rejected command does not change the world.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// The node does not exist.
    #[error("There is no {0}. The servers are S1 to S{1}")]
    NoSuchNode(NodeId, usize),
    /// The node is stopped, but the command needs a running one.
    #[error("{0} is down. Restart it first")]
    Down(NodeId),
    /// The node is already running.
    #[error("{0} is already running")]
    Up(NodeId),
    /// The node is already the leader.
    #[error("{0} is already the leader")]
    Leads(NodeId),
    /// The cluster already has the maximum number of nodes.
    #[error("A cluster has up to {0} servers here")]
    TooMany(u64),
    /// The node is frozen, but the command needs it to react.
    #[error("{0} is frozen. Thaw it first")]
    Frozen(NodeId),
    /// The node is not frozen, so it can't be thawed.
    #[error("{0} is not frozen")]
    NotFrozen(NodeId),
    /// There is no leader.
    #[error("There is no leader now. Wait for an election, or name a server")]
    NoLeader,
    /// All of the nodes are leaders or stopped, so no election timer is running.
    #[error("No election timer is running there. Leaders and stopped servers have none")]
    NoTimer,
    /// The link connects a node to itself.
    #[error("{0} has no link to itself")]
    SelfLink(NodeId),
    /// No client has proposed a command yet.
    #[error("No client has sent a command yet")]
    NothingToRetry,
    /// The route is from a node to itself.
    #[error("{0} needs no route to itself")]
    OwnRoute(NodeId),
    /// The node is in two groups of a partition.
    #[error("{0} is in two groups")]
    TwoGroups(NodeId),
    /// No message with this number is in flight.
    #[error("Message {0} has already arrived")]
    NoSuchMessage(MessageId),
    /// The message is already held.
    #[error("Message {0} is already held")]
    Held(MessageId),
    /// The message is not held, so it can't be released.
    #[error("Message {0} is not held")]
    NotHeld(MessageId),
    /// The message has arrived, and its receiver is frozen.
    #[error("Message {0} has arrived and waits until {1} is thawed")]
    Arrived(MessageId, NodeId),
    /// The node has no pending write.
    #[error("{0} is not writing")]
    NoWrite(NodeId),
    /// The node is not taking a snapshot.
    #[error("{0} is not taking a snapshot")]
    NoSnapshot(NodeId),
    /// Gossip is off.
    #[error("{0} does not gossip. Switch gossip on first")]
    NoGossip(NodeId),
    /// The cluster is not simulated, and can't do this.
    #[error("{0}")]
    Observed(String),
    /// A setting is invalid.
    #[error("{0}")]
    Setting(&'static str),
    /// The files in a node's folder can't become its disk.
    #[error("The files in {folder} {problem}. Put the old ones back, or wipe the server", folder = folder.display())]
    Files {
        /// The node's folder.
        folder: PathBuf,
        /// The rest of the sentence, e.g. `belong to another cluster`.
        problem: String,
    },
}

fn default_session_timeout() -> u64 {
    Command::SESSION_TIMEOUT_MS
}

impl Command {
    /// Returns the command with the leader's ID in place of [`NodeId::LEADER`].
    ///
    /// # Errors
    ///
    /// [`CommandError::NoLeader`] if the command names the leader, but no server leads.
    pub(super) fn resolve_leader(mut self, leader: Option<NodeId>) -> Result<Self, CommandError> {
        let mut is_resolved = true;
        self.for_each_node_id(&mut |id| {
            if *id == NodeId::LEADER {
                match leader {
                    Some(leader) => *id = leader,
                    None => is_resolved = false,
                }
            }
        });
        if is_resolved {
            Ok(self)
        } else {
            Err(CommandError::NoLeader)
        }
    }

    /// Calls `visit` with each node ID that the command names.
    fn for_each_node_id(&mut self, visit: &mut impl FnMut(&mut NodeId)) {
        match self {
            Self::Crash(id)
            | Self::CutPower(id)
            | Self::Tear(id)
            | Self::Restart(id)
            | Self::Freeze(id)
            | Self::Thaw(id)
            | Self::FireTimer(id)
            | Self::DiskFault { node: id, .. }
            | Self::Drift { node: id, .. }
            | Self::ReplaceDisk { node: id, .. }
            | Self::ServerTimeout { node: id, .. }
            | Self::Snapshot(id)
            | Self::Transfer(id)
            | Self::JoinVia(id)
            | Self::Promote(id)
            | Self::ForcePromote(id)
            | Self::Demote(id)
            | Self::Remove(id)
            | Self::Readdress(id)
            | Self::FinishWrite(id)
            | Self::FinishSnapshot(id)
            | Self::GossipNow(id) => visit(id),
            Self::Propose { to, .. }
            | Self::OpenSession { to, .. }
            | Self::CloseSession { to, .. }
            | Self::ProposeIn { to, .. }
            | Self::Retry { to }
            | Self::Read { at: to, .. }
            | Self::Disk { node: to, .. }
            | Self::Load(Some(Load { at: to, .. })) => to.iter_mut().for_each(visit),
            Self::Cut { from, to }
            | Self::Mend { from, to }
            | Self::CutOneWay { from, to }
            | Self::MendOneWay { from, to }
            | Self::LoseRoute { at: from, of: to } => [from, to].into_iter().for_each(visit),
            Self::Link { from, to, .. } => from.iter_mut().chain(to).for_each(visit),
            Self::TieTimers(ids) => ids.iter_mut().for_each(visit),
            Self::Partition(groups) => groups.iter_mut().flatten().for_each(visit),
            Self::CutOnly(links) => links.iter_mut().for_each(|(from, to)| {
                visit(from);
                visit(to);
            }),
            Self::Reconfigure { voters, learners } | Self::ForceReconfigure { voters, learners } => {
                voters.iter_mut().chain(learners).for_each(visit);
            }
            Self::Via { node, command } => {
                visit(node);
                command.for_each_node_id(visit);
            }
            Self::SpreadTimers
            | Self::Heal
            | Self::ElectionTimeout { .. }
            | Self::Heartbeat { .. }
            | Self::Batch { .. }
            | Self::UncommittedLimit { .. }
            | Self::Compact { .. }
            | Self::Chunk { .. }
            | Self::Join
            | Self::AutoPromote(_)
            | Self::Reroute(_)
            | Self::Gossip(_)
            | Self::PreVote(_)
            | Self::CheckQuorum(_)
            | Self::Lease(_)
            | Self::Break(_)
            | Self::Keep(_)
            | Self::Drop(_)
            | Self::Hold(_)
            | Self::Release(_)
            | Self::Deliver(_)
            | Self::Duplicate(_)
            | Self::Manual(_)
            | Self::Load(None) => {}
        }
    }

    /// Default time after which an unused session expires, in milliseconds.
    pub const SESSION_TIMEOUT_MS: u64 = 60_000;

    /// Maximum size of the files in [`Command::ReplaceDisk`], in bytes. Saves and scripts contain them.
    pub const FILE_BYTES_MAX: u64 = 8 << 20;

    /// Returns the command that gives a node an empty disk.
    pub const fn wipe(node: NodeId) -> Self {
        Self::ReplaceDisk {
            node,
            files: BTreeMap::new(),
        }
    }
}

pub(super) fn milliseconds(number: u64) -> Duration {
    Duration::from_millis(number)
}
