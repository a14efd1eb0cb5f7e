//! Converts a world to the structs of a save. Writes all fields whose defaults can change in a
//! later version.

use raft_consensus::__private::{AnyRule, is_plain_figure_2};
use raft_consensus::types::{Configuration, LogPosition, NodeId, SessionCommand, Term};
use raft_consensus::{Incoming, Leader, Limits, Persistent, Probe, Progress, ReplicationState, Role, State};
use raft_server::node;
use raft_server::storage::simulated::SimulatedDisk;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{
    AskingImage, CLUSTER, Clients, Condition, DiskSettings, LinkImage, LinkSettings, MessageImage, NodeImage,
    ProcessImage, Settings, Span, TRACE_VERSION, WorldImage,
};

use super::Save;
use super::format::{
    ClientsFile, ConfigurationFile, DiskSettingsFile, EntryFile, FollowerProgressFile, HeldMessageFile,
    IncomingSnapshotFile, LastCommandFile, LimitsFile, LinkFile, LinkSettingsFile, MessageFile,
    NodeCountersFile, NodeFile, NodesFile, ProposalFile, ReplicationStateFile, SaveFile, SessionCommandFile,
    SettingsFile, SnapshotFile, WorldCountersFile,
};
use super::from_file::highest_id;
use super::scalar::{Milliseconds, Seconds, TextOrBytes, TraceHash};
use super::script::ScriptLineFile;
use crate::lesson;

/// Converts a save.
pub(super) fn file_of(save: &Save, vtable: &MachineVtable) -> SaveFile {
    let image = &save.image;
    let counters = WorldCountersFile {
        records: image.next_ordinal,
        delivered: image.delivered,
        message: image.next_message.0,
        proposal: image.next_proposal,
        order: image.next_order,
    };
    let groups = image.partition.iter();
    let joining = image.joining.iter();
    SaveFile {
        version: Some(version_of(save, vtable)),
        trace: Some(u64::from(TRACE_VERSION)),
        machine: vtable.name.map(str::to_owned),
        title: save.title.clone(),
        notes: save.notes.iter().cloned().map(Into::into).collect(),
        labels: None,
        seed: image.seed,
        now: Seconds::at(image.now),
        settings: SettingsFile::from(&image.settings),
        partition: groups.map(|group| group.iter().copied().collect()).collect(),
        counters,
        trace_hash: TraceHash(image.trace_hash),
        clients: clients_of(&image.clients, &image.asking),
        violations: image.violations.iter().cloned().collect(),
        stopped: image.is_halted,
        links: image.links.iter().map(link_of).collect(),
        messages: image.messages.iter().map(message_of).collect(),
        founders: (image.founders != image.nodes.len() as u64).then_some(image.founders),
        joining: joining.map(|(token, seed)| (*token, *seed)).collect(),
        then: save.then.iter().cloned().map(ScriptLineFile::from).collect(),
        solution: save.solution.clone(),
        past: None,
        nodes: NodesFile::Each(image.nodes.iter().map(|node| node_of(node, image)).collect()),
    }
}

fn clients_of(clients: &Clients, asking: &AskingImage) -> ClientsFile {
    ClientsFile {
        last: clients.last.as_ref().map(|last| LastCommandFile {
            command: TextOrBytes(last.command.clone()),
            place: last.place,
        }),
        sessions: clients.sessions.clone(),
        asked: clients.asked.clone(),
        next: asking.next,
        times: asking.asked,
    }
}

impl From<&Settings> for SettingsFile {
    fn from(settings: &Settings) -> Self {
        Self {
            election_timeout_ms: range(settings.election_timeout),
            heartbeat_ms: Milliseconds(settings.heartbeat),
            link: settings.link.into(),
            disk: settings.disk.into(),
            limits: settings.limits.into(),
            pre_vote: settings.protections.pre_vote.into(),
            check_quorum: settings.protections.check_quorum.into(),
            auto_promote: settings.auto_promote.into(),
            reroute: settings.reroute.into(),
            gossip: settings.gossip.into(),
            manual: settings.manual.into(),
            load: settings.load,
            lease: settings.protections.lease.into(),
            figure_2: is_plain_figure_2(settings.rules).into(),
            broken: AnyRule::broken_in(settings.rules).map(Into::into).collect(),
        }
    }
}

fn range(span: Span) -> (Milliseconds, Milliseconds) {
    (Milliseconds(span.min()), Milliseconds(span.max()))
}

impl From<LinkSettings> for LinkSettingsFile {
    fn from(settings: LinkSettings) -> Self {
        Self {
            latency_ms: range(settings.latency),
            loss_ppm: settings.loss_ppm,
            duplication_ppm: settings.duplication_ppm,
            reordering_ppm: settings.reordering_ppm,
            straggling_ppm: settings.straggling_ppm,
        }
    }
}

impl From<DiskSettings> for DiskSettingsFile {
    fn from(settings: DiskSettings) -> Self {
        Self {
            latency_ms: range(settings.latency),
        }
    }
}

impl From<Limits> for LimitsFile {
    fn from(limits: Limits) -> Self {
        Self {
            entries: limits.entries_per_request as u64,
            bytes: limits.weight_per_request,
            in_flight: limits.in_flight.requests as u64,
            in_flight_bytes: limits.in_flight.weight,
            uncommitted_bytes: limits.uncommitted_weight,
            snapshot_piece_bytes: limits.chunk_bytes,
            snapshot_entries: limits.compaction.entries,
            snapshot_bytes: limits.compaction.weight,
            snapshot_keeps: limits.compaction.retain,
        }
    }
}

fn link_of(((from, to), link): (&(NodeId, NodeId), &LinkImage)) -> LinkFile {
    LinkFile {
        from: *from,
        to: *to,
        cut: link.is_cut,
        settings: link.settings.map(LinkSettingsFile::from),
        last_due: link.last_due,
        sent: link.sent.clone(),
    }
}

fn message_of(message: &MessageImage) -> MessageFile {
    let envelope = &message.envelope;
    MessageFile {
        id: Some(message.id.0),
        from: envelope.from,
        to: envelope.to,
        term: Some(envelope.term),
        sent: Some(Seconds::at(message.sent)),
        due: Some(Seconds::at(message.due)),
        order: message.order,
        held: message.held.map(Seconds::at),
        cluster: (message.cluster != CLUSTER).then_some(message.cluster),
        says: (&envelope.message).into(),
    }
}

impl From<&SessionCommand> for SessionCommandFile {
    fn from(guarded: &SessionCommand) -> Self {
        Self {
            session: guarded.session,
            serial: guarded.serial,
            acknowledged: Some(guarded.acknowledged),
            command: TextOrBytes(guarded.command.clone()),
        }
    }
}

impl From<&Configuration> for ConfigurationFile {
    fn from(configuration: &Configuration) -> Self {
        let outgoing = configuration.outgoing.as_ref();
        let joined = configuration.joined.iter();
        Self {
            voters: configuration.voters.iter().copied().collect(),
            outgoing: outgoing.map(|outgoing| outgoing.iter().copied().collect()),
            learners: configuration.learners.iter().copied().collect(),
            last_id: (highest_id(configuration) != configuration.last_id).then_some(configuration.last_id),
            joined: joined.map(|(token, id)| (*token, *id)).collect(),
        }
    }
}

fn node_of(node: &NodeImage, image: &WorldImage) -> NodeFile {
    let usual = image.usual_routes(node.id, node.incarnation);
    let (version, known) = (node.routes.own().version, node.routes.known());
    let is_known = known == usual.known();
    let mut file = NodeFile {
        id: Some(node.id),
        failure: node.failure.clone(),
        counters: NodeCountersFile {
            starts: node.incarnation,
            started: node.started,
            timeouts: node.attempt,
            gossips: node.gossips,
            syncs: node.syncs_begun,
            last_sync_due: node.last_sync_due,
            ..NodeCountersFile::default()
        },
        moves: node.moves,
        route_version: (version != usual.own().version).then_some(version),
        routes: (!is_known).then(|| known.iter().map(|(id, route)| (*id, route.clone())).collect()),
        gossip: node.gossip,
        clock: node.clock,
        disk_settings: node.disk_settings.map(DiskSettingsFile::from),
        disk: Some(node.disk.clone()),
        ..NodeFile::default()
    };
    match &node.process {
        None => describe_stopped(&mut file, node, image),
        Some(process) => describe_process(&mut file, process),
    }
    file
}

/// Describes a stopped node by the contents of its disk. If the disk is unreadable, only the disk
/// itself is saved.
fn describe_stopped(file: &mut NodeFile, node: &NodeImage, image: &WorldImage) {
    file.state = Condition::Down;
    let settings = image.node_settings(node.id, node.incarnation);
    let disk = SimulatedDisk::restore(node.disk.clone()).ok();
    if let Some(found) = disk.and_then(|disk| node::inspect(&settings, &disk).ok()) {
        describe_persistent(file, &node::recovered_state(&settings, found));
    }
}

fn describe_persistent(file: &mut NodeFile, persistent: &Persistent) {
    let Persistent {
        metadata,
        log,
        snapshot,
    } = persistent;
    file.term = Some(metadata.term);
    file.vote = metadata.vote;
    file.snapshot = snapshot.as_ref().map(|snapshot| SnapshotFile {
        last: snapshot.last,
        members: Some((&*snapshot.configuration).into()),
        data: snapshot.data.read_all().ok().map(TextOrBytes),
        state: None,
    });
    let last = snapshot
        .as_ref()
        .map_or(LogPosition::GENESIS, |snapshot| snapshot.last);
    file.base = (log.base() != last).then(|| log.base());
    file.log = log.iter().map(|(_, entry)| EntryFile::from(entry)).collect();
}

fn describe_process(file: &mut NodeFile, process: &ProcessImage) {
    let ProcessImage {
        memory,
        writes,
        timer,
        snapshot_due,
        waits_due,
        frozen,
    } = process;
    describe_state(file, &memory.state);
    file.counters.synced_bytes = memory.wal.synced;
    (file.taking, file.taking_due) = (memory.taking, *snapshot_due);
    (file.waiting_since, file.waits_due) = (memory.waiting_since, *waits_due);
    file.repeated.clone_from(&memory.repeated);
    if let Some(timer) = timer {
        file.timer = Some(Seconds::at(timer.deadline));
        file.timer_set_for = Some(Seconds::of(timer.duration));
        file.timer_order = Some(timer.order);
    }
    let through = memory.state.volatile.durability.under_way.iter();
    let writes = writes.iter().zip(through);
    file.writes = writes
        .map(|(write, (_, through))| (*through, write.clone()))
        .collect();
    let held = memory.held.iter().map(|(write, envelope)| HeldMessageFile {
        write: *write,
        to: envelope.to,
        term: envelope.term,
        says: (&envelope.message).into(),
    });
    file.held = held.collect();
    if let Some(backlog) = frozen {
        file.state = Condition::Frozen;
        file.backlog = backlog.iter().cloned().collect();
    }
    let proposals = memory.proposals.iter();
    file.proposals = proposals
        .map(|&(index, term, id)| ProposalFile { id, index, term })
        .collect();
    file.executed_again = memory.executed_again.iter().copied().collect();
    file.reads = memory.reads.iter().cloned().collect();
}

fn describe_state(file: &mut NodeFile, state: &State) {
    let State {
        persistent,
        volatile,
        role,
    } = state;
    describe_persistent(file, persistent);
    file.role = role.name();
    file.commit = volatile.commit;
    file.applied = (volatile.applied != volatile.commit).then_some(volatile.applied);
    let durability = &volatile.durability;
    let is_all_durable = durability.through == persistent.log.last_index();
    file.durable = (!is_all_durable).then_some(durability.through);
    file.counters.writes = durability.flushed;
    file.counters.term_write = durability.metadata;
    file.counters.snapshot_write = durability.installed;
    file.heard = volatile.heard;
    file.contact = volatile.contact;
    file.passed_on = volatile.passed_on.iter().cloned().collect();
    file.led = (volatile.led > Term::default()).then_some(volatile.led);
    file.served = volatile.served.iter().collect();
    match role {
        Role::Follower(follower) => {
            file.leader = follower.leader;
            file.incoming = follower.incoming.as_ref().map(incoming_of);
        }
        Role::PreCandidate(candidate) => {
            file.granted = Some(candidate.granted.clone());
            file.refused.clone_from(&candidate.refused);
        }
        Role::Candidate(candidate) => {
            file.granted = Some(candidate.granted.clone());
            file.refused.clone_from(&candidate.refused);
        }
        Role::Leader(leader) => {
            file.peers = leader.peers.iter().map(|peer| peer_of(peer, leader)).collect();
            file.transfer = leader.transfer;
            file.reading = Some(leader.reading.clone());
            file.served = leader.served.iter().collect();
            file.stamped = leader.stamped;
            file.led = None;
        }
    }
}

fn incoming_of(incoming: &Incoming) -> IncomingSnapshotFile {
    IncomingSnapshotFile {
        last: incoming.last,
        members: (&*incoming.configuration).into(),
        total: incoming.total,
        data: TextOrBytes(incoming.data.clone().into()),
    }
}

fn peer_of((id, progress): (&NodeId, &Progress), leader: &Leader) -> FollowerProgressFile {
    FollowerProgressFile {
        node: *id,
        matched: progress.matched,
        next: Some(progress.next),
        flow: match &progress.flow {
            ReplicationState::Probe(Probe::Ready) => ReplicationStateFile::Probe,
            ReplicationState::Probe(Probe::Awaiting) => ReplicationStateFile::Awaiting,
            ReplicationState::Snapshot(sending) => ReplicationStateFile::Snapshot(*sending),
            ReplicationState::Replicate { in_flight } => {
                let in_flight = in_flight.iter();
                ReplicationStateFile::Replicate(
                    in_flight.map(|request| (request.last, request.weight)).collect(),
                )
            }
        },
        heard: Some(progress.heard),
        answered: progress.round,
        doubted: progress.doubted,
        lost: progress.lost.map(|lost| (lost.acknowledged, lost.since)),
        round: leader.catching_up.get(id).copied(),
    }
}

/// Returns the lowest version of the format that can express a save without its past.
pub(super) fn version_of(save: &Save, vtable: &MachineVtable) -> u64 {
    if save
        .notes
        .iter()
        .flat_map(lesson::Step::conditions)
        .any(lesson::Condition::has_signs)
    {
        super::SAVE_VERSION
    } else if is_plain_figure_2(save.image.settings.rules) || vtable.is_custom_machine() {
        super::LABELS_VERSION
    } else {
        super::STATE_VERSION
    }
}
