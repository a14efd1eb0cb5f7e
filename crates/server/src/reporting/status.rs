//! Status of a server, for operators.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raft_consensus::durable::Store;
use raft_consensus::types::{ClusterId, Configuration, LocalTime, LogIndex, NodeId, ProposalRefusal, Term};
use raft_consensus::{Progress, ReplicationState, Role, RoleName};

use crate::machine::StateMachine;
use crate::network::links::{IncomingLinks, LinkError};
use crate::node::Node;
use crate::node::shortage::Shortage;

/// Status of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// ID of the server.
    pub id: NodeId,
    /// Role of the server.
    pub role: RoleName,
    /// Current term.
    pub term: Term,
    /// The leader, if the server knows it.
    pub leader: Option<NodeId>,
    /// Current configuration, committed or not.
    pub configuration: Arc<Configuration>,
    /// Index of the last entry in the log.
    pub last: LogIndex,
    /// Index of the last entry that is durable.
    pub durable: LogIndex,
    /// Commit index, as far as the server knows it.
    pub commit: LogIndex,
    /// Index of the last applied entry.
    pub applied: LogIndex,
    /// Index of the last entry in the snapshot.
    pub snapshot: LogIndex,
    /// Weight of the log's entries in memory, in bytes.
    pub log_weight: u64,
    /// Number of requests to this server that wait for an answer.
    pub open: usize,
    /// Status of each other server. Empty unless this server is the leader.
    pub peers: Vec<PeerStatus>,
    /// Number of links that this server has closed since its start, because of invalid bytes or because it
    /// had too many.
    pub link_errors: u64,
    /// The last link with invalid bytes. It shows servers of another cluster or version, and damaged
    /// connections.
    pub last_link_error: Option<LinkError>,
    /// The servers that this server can't send to, with the reasons. Not every transport reports this.
    pub unreachable: BTreeMap<NodeId, String>,
}

/// Facts about a server that change rarely.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// ID by which the servers of this cluster recognise each other. It can change until the first
    /// entry is committed.
    pub cluster: ClusterId,
    /// Number of open client sessions.
    pub sessions: usize,
    /// Number of snapshots that could not be taken, read or written since the start.
    pub snapshot_failures: u64,
    /// The reason for the last snapshot failure.
    pub last_snapshot_failure: Option<Arc<str>>,
    /// The reason why the server can't take writes, now or soon.
    pub shortage: Option<Shortage>,
    /// A leader whose log has contradicted an entry that this server knows to be committed. Acknowledged
    /// writes are then lost, or the servers differ. The server then answers only
    /// [local reads](crate::Client::read_local). Other requests fail with
    /// [`AskError::NotLeader`](crate::AskError::NotLeader). It refuses to start again until it is
    /// [recovered](crate::Recovery).
    pub contradicting_leader: Option<NodeId>,
}

impl Health {
    /// Returns the answer to every request but a local read, if the server has an alarm.
    pub(crate) fn refusal_for_alarm(&self) -> Option<ProposalRefusal> {
        let leader = self.contradicting_leader;
        leader.is_some().then_some(ProposalRefusal::NotLeader { leader })
    }
}

/// Status of another server, as the leader sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerStatus {
    /// ID of the server.
    pub id: NodeId,
    /// Match index: last entry that is known to be durable on the server.
    pub matched: LogIndex,
    /// Number of entries that the server lacks.
    pub lag: u64,
    /// Weight of the sent entries that were not acknowledged yet, in bytes.
    pub in_flight: u64,
    /// How the leader sends entries to it.
    pub flow: ReplicationStatus,
    /// Time since the last message from the server.
    pub heard: Duration,
    /// Set if the server lost data: the last index that it had acknowledged before. Votes may be lost
    /// as well, so remove the server from the cluster, and add a new one.
    pub lost_data: Option<LogIndex>,
}

/// How the leader sends entries to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicationStatus {
    /// The leader is looking for the last matching entry.
    Probe,
    /// Entries are sent without waiting for each response.
    Replicate,
    /// A snapshot is being sent.
    Snapshot {
        /// Number of bytes that the follower has received.
        received: u64,
    },
}

impl Status {
    pub(crate) fn from_node<M: StateMachine, S: Store>(
        node: &Node<M, S>,
        open: usize,
        links: &IncomingLinks,
        now: LocalTime,
    ) -> Self {
        let id = node.settings().raft.id;
        let state = node.state();
        let log = &state.persistent.log;
        let last = log.last_index();
        let (leader, peers) = match &state.role {
            Role::Leader(leader) => {
                let peers = leader.peers.iter();
                let peers =
                    peers.map(|(&peer, progress)| PeerStatus::from_progress(peer, progress, last, now));
                (Some(id), peers.collect())
            }
            Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => {
                (state.role.leader(), Vec::new())
            }
        };
        let snapshot = state.persistent.snapshot.as_ref();
        Self {
            id,
            role: state.role.name(),
            term: state.persistent.metadata.term,
            leader,
            configuration: Arc::clone(&log.latest_configuration().1),
            last,
            durable: state.volatile.durability.through,
            commit: state.volatile.commit,
            applied: state.volatile.applied,
            snapshot: snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index),
            log_weight: log.weight_in_memory(),
            open,
            peers,
            link_errors: links.error_count,
            last_link_error: links.last_error.clone(),
            unreachable: links.unreachable.clone(),
        }
    }
}

impl PeerStatus {
    fn from_progress(id: NodeId, progress: &Progress, last_index: LogIndex, now: LocalTime) -> Self {
        let (flow, in_flight) = match &progress.flow {
            ReplicationState::Probe(_) => (ReplicationStatus::Probe, 0),
            ReplicationState::Replicate { in_flight } => {
                let weights = in_flight.iter().map(|request| request.weight);
                (ReplicationStatus::Replicate, weights.fold(0, u64::saturating_add))
            }
            ReplicationState::Snapshot(sending) => {
                let received = sending.received;
                (ReplicationStatus::Snapshot { received }, 0)
            }
        };
        Self {
            id,
            matched: progress.matched,
            lag: last_index.since(progress.matched),
            in_flight,
            flow,
            heard: now.since(progress.heard),
            lost_data: progress.lost.map(|lost| lost.acknowledged),
        }
    }
}
