//! A node on its host, with its pending syncs and the files that mirror its disk.

use std::collections::BTreeMap;

use bytes::Bytes;
use raft_consensus::durable::simulation::peek_sync_handle;
use raft_consensus::durable::{Inbound, Pending, Write};
use raft_consensus::types::{
    Address, ClientRequest, ClusterId, Envelope, LocalTime, LogIndex, NodeId, Payload, ProposalId, RouteNews,
    Term, VirtualTime, WriteSequence,
};
use raft_consensus::{Event, ReadWay, Role, RoleName, Settings as RaftSettings, TimerChange};
use raft_server::node::{
    Applied, ClientAnswer, Effects, Node, NodeImage, NodeInput, RouteEvent, Routes, Sent, export_node,
    restore_sync,
};
use raft_server::storage::simulated::{SimulatedDisk, SimulatedSync};
use raft_server::storage::wal::{Wal, WalSync};

use crate::playground::any_machine::AnyMachine;
use crate::playground::clock::Clock;
use crate::playground::cluster_view::{Condition, DiskView, NodeView, PeerView, RoleView, SnapshotView};
use crate::playground::disk_writes::{DiskRecords, LISTED};
use crate::playground::mirror::{DiskFileMirror, LogFiles, ServerFolder, collect_log_files};
use crate::playground::panics::{CaughtPanic, catch_panic};
use crate::playground::recording::Unknown;
use crate::playground::settings::DiskFault;

/// A request to a node's host.
pub(in crate::playground) enum HostRequest {
    /// Executes an input. The node fills the empty effects, whose memory is reused, and returns them.
    Step(LocalTime, HostInput, Box<StepEffects>),
    /// Returns the node's state for the screen.
    Inspect,
    /// Returns the same without the contents of its state machine.
    InspectWithoutContents,
    /// Lists the records on its disk.
    List,
    /// Copies its memory and disk for a save.
    Dump,
    /// Changes the settings of the algorithm.
    Settings(Box<RaftSettings>),
    /// Adds a route to its table of addresses.
    NoteRoute(LocalTime, RouteNews),
    /// Removes a route from its table of addresses.
    ForgetRoute(NodeId),
    /// Changes the node's own address.
    Readdress(Address),
    /// Returns the log's files on its disk.
    CopyLogFiles,
    /// Mirrors the later changes of its disk to these files, or to none.
    SetMirror(Option<Box<DiskFileMirror>>),
    /// Makes the mirror of its disk durable.
    SyncMirror,
    /// Writes the files again if they were deleted or changed.
    MendMirror(ServerFolder),
    /// Makes its disk fail, or repairs it.
    DiskFault(DiskFault),
}

/// An input to a node. The host adds what only the node knows.
pub(in crate::playground) enum HostInput {
    /// A message arrived, from this or another cluster.
    Receive(ClusterId, Inbound<Envelope>),
    /// The time for gossip has come. The random value selects the partner.
    Gossip(u64),
    /// The election timer expired.
    ElectionTimeout,
    /// The heartbeat timer expired.
    HeartbeatTimeout,
    /// A client sends a request.
    Request(ProposalId, ClientRequest),
    /// A client reads with a query.
    Read(ProposalId, ReadWay, Bytes),
    /// A sync is complete.
    SyncDue(WriteSequence),
    /// The deadline of a waiting client request has passed.
    EndWaits,
    /// The node must take a snapshot.
    TakeSnapshot,
    /// The node's current snapshot is complete.
    FinishSnapshot,
}

/// Response to a [`HostRequest`].
pub(in crate::playground) enum HostResponse {
    /// Effects of an input.
    Stepped(Box<StepEffects>),
    /// The node panicked or its disk failed. The world must stop it.
    Failed(String),
    /// A state machine with a name panicked at this entry. The world must stop the node.
    Panicked(Box<(LogIndex, Payload, CaughtPanic)>),
    /// State of the node for the screen. The world adds what only the world knows.
    Inspected(Box<NodeView>),
    /// Records on its disk.
    Listed(Box<DiskRecords>),
    /// Copy of its memory, pending syncs and disk. `None` if its disk has failed.
    Dumped(Option<Box<NodeDump>>),
    /// The log's files on its disk.
    Copied(LogFiles),
    /// The request is done. The text describes a failure of the disk's mirror.
    Done(Option<String>),
}

/// Effects of an input.
#[derive(Default)]
pub(in crate::playground) struct StepEffects {
    pub(in crate::playground) events: Vec<Event>,
    pub(in crate::playground) write: Option<Write>,
    pub(in crate::playground) sent: Vec<Sent>,
    pub(in crate::playground) routes: Vec<RouteEvent>,
    pub(in crate::playground) election: Option<TimerChange>,
    pub(in crate::playground) heartbeat: Option<TimerChange>,
    pub(in crate::playground) commit: Option<LogIndex>,
    pub(in crate::playground) applied: Vec<Applied>,
    /// Last entry of the snapshot that the node is taking.
    pub(in crate::playground) taking: Option<LogIndex>,
    pub(in crate::playground) snapshot_failure: Option<String>,
    pub(in crate::playground) answers: Vec<(ProposalId, ClientAnswer)>,
    /// Deadline of the first waiting client request.
    pub(in crate::playground) waits_due: Option<LocalTime>,
    pub(in crate::playground) term: Term,
    pub(in crate::playground) role: RoleName,
    pub(in crate::playground) mirror_error: Option<String>,
}

/// Copy of a running node for a save.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::playground) struct NodeDump {
    pub(in crate::playground) memory: NodeImage,
    /// The node's table of addresses.
    pub(in crate::playground) routes: Routes,
    pub(in crate::playground) syncs: Vec<(WriteSequence, WalSync<SimulatedSync>)>,
    pub(in crate::playground) disk: SimulatedDisk,
}

/// A stopped node: its disk, and what the world needs to restart it.
pub(in crate::playground) struct StoppedNode {
    pub(in crate::playground) disk: SimulatedDisk,
    pub(in crate::playground) mirror: Option<DiskFileMirror>,
    pub(in crate::playground) open_proposals: Vec<ProposalId>,
    /// Kept next to the disk. These are only hints.
    pub(in crate::playground) routes: Routes,
}

impl StoppedNode {
    /// Mirrors the later changes of the disk to these files, or to none.
    pub(in crate::playground) fn set_mirror(&mut self, mirror: Option<DiskFileMirror>) {
        restart_journal(&mut self.disk);
        self.mirror = mirror;
    }
}

/// Records the changes of a disk for a new mirror. Discards the earlier ones, which its files include.
fn restart_journal(disk: &mut SimulatedDisk) {
    disk.enable_journal();
    disk.drain_journal();
}

/// A running node, with its pending syncs and the files that mirror its disk.
pub(in crate::playground) struct HostedNode {
    id: NodeId,
    node: Node<AnyMachine, Wal<SimulatedDisk>>,
    syncs: BTreeMap<WriteSequence, Pending<Wal<SimulatedDisk>>>,
    mirror: Option<DiskFileMirror>,
    /// Empty between two steps. Only its memory is reused.
    effects: Effects<Wal<SimulatedDisk>>,
}

impl HostedNode {
    pub(in crate::playground) fn new(
        id: NodeId,
        node: Node<AnyMachine, Wal<SimulatedDisk>>,
        mirror: Option<DiskFileMirror>,
    ) -> Self {
        Self {
            id,
            node,
            syncs: BTreeMap::new(),
            mirror,
            effects: Effects::default(),
        }
    }

    /// Resumes the syncs that were pending when a save was made.
    pub(in crate::playground) fn resume_syncs(
        &mut self,
        syncs: impl IntoIterator<Item = (WriteSequence, WalSync<SimulatedSync>)>,
    ) {
        let resumed = syncs
            .into_iter()
            .map(|(sequence, sync)| (sequence, restore_sync(&self.node, sequence, sync)));
        self.syncs.extend(resumed.collect::<Vec<_>>());
    }

    /// Returns the effects of the node's start.
    pub(in crate::playground) fn start_effects(
        &mut self,
        effects: Effects<Wal<SimulatedDisk>>,
    ) -> StepEffects {
        let mut step_effects = StepEffects::default();
        self.effects = effects;
        self.move_step_effects_into(&mut step_effects);
        step_effects
    }

    /// Moves the effects of a step to `effects`, and takes its empty lists in exchange.
    fn move_step_effects_into(&mut self, effects: &mut StepEffects) {
        let Effects {
            write,
            sent,
            routes,
            election,
            heartbeat,
            commit,
            applied,
            taking,
            snapshot_failure,
            // Only hosts that store snapshot chunks separately get any.
            pieces: _,
            answers,
            waits_due,
        } = &mut self.effects;

        // The world gets the write. Its sync waits here until the world completes it.
        effects.write = None;
        if let Some((write, pending)) = write.take() {
            self.syncs.insert(pending.sequence(), pending);
            effects.write = Some(write);
        }

        std::mem::swap(&mut effects.sent, sent);
        std::mem::swap(&mut effects.routes, routes);
        std::mem::swap(&mut effects.applied, applied);
        std::mem::swap(&mut effects.answers, answers);
        effects.election = election.take();
        effects.heartbeat = heartbeat.take();
        effects.commit = commit.take();
        effects.taking = taking.take();
        effects.snapshot_failure = snapshot_failure.take();
        effects.waits_due = waits_due.take();

        effects.mirror_error = self.update_mirror();
        let state = self.node.state();
        effects.term = state.persistent.metadata.term;
        effects.role = state.role.name();
    }

    /// Executes a request. A panic stops the node, not the world.
    pub(super) fn execute_request_catching_panic(&mut self, request: HostRequest) -> HostResponse {
        catch_panic(|| self.execute(request)).unwrap_or_else(|panic| {
            // A panic in a user's state machine, which has a name, is reported with its entry.
            if self.node.machine().vtable().is_custom_machine()
                && let Some((index, payload)) = self.entry_that_panicked()
            {
                return HostResponse::Panicked(Box::new((index, payload, panic)));
            }

            let text = panic
                .message
                .as_deref()
                .unwrap_or("the server panicked without a message");
            HostResponse::Failed(format!("internal error: {text}"))
        })
    }

    /// Returns the entry at which the state machine has panicked.
    fn entry_that_panicked(&mut self) -> Option<(LogIndex, Payload)> {
        let index = self.node.panicked_at()?;
        let entry = self.node.state().persistent.log.entry(index)?;
        Some((index, entry.payload.clone()))
    }

    /// Stops the node as a crash does.
    pub(in crate::playground) fn stop(self) -> StoppedNode {
        let open_proposals = self.node.open_proposals().collect();
        let routes = self.node.routes().clone();
        StoppedNode {
            routes,
            disk: self.node.into_disk(),
            mirror: self.mirror,
            open_proposals,
        }
    }

    fn execute(&mut self, request: HostRequest) -> HostResponse {
        match request {
            HostRequest::Step(now, input, effects) => self.step(now, input, effects),
            HostRequest::Inspect => HostResponse::Inspected(Box::new(NodeView {
                contents: self.node.machine().contents(),
                ..self.inspect_without_contents()
            })),
            HostRequest::InspectWithoutContents => {
                HostResponse::Inspected(Box::new(self.inspect_without_contents()))
            }
            HostRequest::List => HostResponse::Listed(Box::new(self.list_disk_records())),
            HostRequest::Dump => HostResponse::Dumped(self.export_node_state()),
            HostRequest::Settings(new_settings) => {
                self.node.change_settings(|settings| *settings = *new_settings);
                HostResponse::Done(None)
            }
            HostRequest::NoteRoute(now, news) => {
                self.node.routes_mut().note(now, news);
                HostResponse::Done(None)
            }
            HostRequest::ForgetRoute(node) => {
                self.node.routes_mut().forget(node);
                HostResponse::Done(None)
            }
            HostRequest::Readdress(address) => {
                self.node.routes_mut().readdress(address);
                HostResponse::Done(None)
            }
            HostRequest::CopyLogFiles => HostResponse::Copied(collect_log_files(self.node.disk_mut())),
            HostRequest::SetMirror(mirror) => {
                restart_journal(self.node.disk_mut());
                self.mirror = mirror.map(|mirror| *mirror);
                HostResponse::Done(None)
            }
            HostRequest::MendMirror(folder) => HostResponse::Done(
                self.mirror
                    .as_mut()
                    .and_then(|mirror| mirror.repair_files(&folder, self.node.disk_mut())),
            ),
            HostRequest::SyncMirror => {
                HostResponse::Done(self.mirror.as_mut().and_then(DiskFileMirror::sync))
            }
            HostRequest::DiskFault(fault) => {
                fault.apply_to(self.node.disk_mut());
                HostResponse::Done(None)
            }
        }
    }

    fn step(&mut self, now: LocalTime, input: HostInput, mut step_effects: Box<StepEffects>) -> HostResponse {
        let input = match input {
            HostInput::Receive(cluster, message) => NodeInput::Receive { cluster, message },
            HostInput::Gossip(draw) => NodeInput::Gossip { draw },
            HostInput::ElectionTimeout => NodeInput::ElectionTimeout,
            HostInput::HeartbeatTimeout => NodeInput::HeartbeatTimeout,
            HostInput::Request(id, request) => NodeInput::Request { id, request },
            HostInput::Read(id, way, query) => NodeInput::Read { id, way, query },
            HostInput::EndWaits => NodeInput::EndWaits,
            HostInput::TakeSnapshot => NodeInput::TakeSnapshot,
            HostInput::FinishSnapshot => NodeInput::FinishSnapshot,
            HostInput::SyncDue(sequence) => {
                let pending = self
                    .syncs
                    .remove(&sequence)
                    .expect("the world only completes pending syncs");
                NodeInput::Synced(pending.sync())
            }
        };

        let effects = &mut self.effects;
        let events = &mut step_effects.events;
        let absorbed = self.node.absorb(now, input, effects, events);
        match absorbed.and_then(|()| self.node.act(now, effects, events)) {
            Ok(()) => {
                self.move_step_effects_into(&mut step_effects);
                HostResponse::Stepped(step_effects)
            }
            Err(error) => HostResponse::Failed(error.to_string()),
        }
    }

    /// Applies the latest changes of the disk to its mirror.
    fn update_mirror(&mut self) -> Option<String> {
        // The journal must not grow after the mirror is gone.
        let changes = self.node.disk_mut().drain_journal();
        self.mirror.as_mut()?.apply_changes(changes)
    }

    fn export_node_state(&self) -> Option<Box<NodeDump>> {
        let memory = export_node(&self.node)?;
        let syncs = self
            .syncs
            .iter()
            .map(|(sequence, pending)| (*sequence, *peek_sync_handle(pending)))
            .collect();
        Some(Box::new(NodeDump {
            memory,
            routes: self.node.routes().clone(),
            syncs,
            disk: self.node.wal().disk().clone(),
        }))
    }

    fn list_disk_records(&self) -> DiskRecords {
        match self.node.list(LISTED) {
            Ok((listing, begun)) => {
                DiskRecords::from_listing(self.id, self.node.wal().disk(), listing, Some(begun))
            }
            Err(error) => DiskRecords::unreadable(self.id, error.to_string()),
        }
    }

    fn inspect_without_contents(&self) -> NodeView {
        let state = self.node.state();
        NodeView {
            id: self.id,
            condition: Condition::Up,
            role: role_view(&state.role, self.node.lease_end()),
            term: state.persistent.metadata.term,
            vote: state.persistent.metadata.vote,
            log: state.persistent.log.clone(),
            commit: state.volatile.commit,
            applied: state.volatile.applied,
            durable: state.volatile.durability.through,
            snapshot: state.persistent.snapshot.as_ref().map(SnapshotView::of),
            taking: None,
            incoming: incoming_snapshot(&state.role),
            writes: Vec::new(),
            timer: None,
            contents: Vec::new(),
            sessions: self.node.sessions().clone(),
            clock: Clock::default(),
            routes: self.node.routes().clone(),
            backlog: 0,
            failure: None,
            disk: DiskView::from_disk(self.node.wal().disk()),
            unknown: Unknown::default(),
            unreachable: None,
        }
    }
}

/// Returns the snapshot that a follower is receiving, and the number of bytes that it has so far.
fn incoming_snapshot(role: &Role) -> Option<(SnapshotView, u64)> {
    let Role::Follower(follower) = role else {
        return None;
    };
    let incoming = follower.incoming.as_ref()?;
    let snapshot = SnapshotView {
        last: incoming.last,
        bytes: incoming.total,
    };
    Some((snapshot, incoming.received()))
}

fn role_view(role: &Role, lease_end: Option<LocalTime>) -> RoleView {
    match role {
        Role::Follower(follower) => RoleView::Follower {
            leader: follower.leader,
        },
        Role::PreCandidate(candidate) => RoleView::PreCandidate {
            granted: candidate.granted.clone(),
            refused: candidate.refused.clone(),
        },
        Role::Candidate(candidate) => RoleView::Candidate {
            granted: candidate.granted.clone(),
            refused: candidate.refused.clone(),
        },
        Role::Leader(leader) => {
            let peers = leader.peers.iter().map(|(id, progress)| {
                let peer = PeerView {
                    matched: progress.matched,
                    next: progress.next,
                    flow: progress.flow.clone(),
                };
                (*id, peer)
            });
            RoleView::Leader {
                peers: peers.collect(),
                transfer: leader.transfer.map(|transfer| transfer.target),
                lease_end: lease_end.map(|end| VirtualTime::from_nanos(end.nanos())),
            }
        }
    }
}
