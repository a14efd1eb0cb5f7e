//! Converts a world to the serde types of the save format. A field whose default may change in a
//! later release is always written.

use raft_consensus::types::{Configuration, LogPosition, NodeId, SessionCommand, Term};
use raft_consensus::{
    Incoming, Leader, Limits, Persistent, Probe, Progress, ReplicationState, Role, Rule, State,
};
use raft_server::node;
use raft_server::storage::simulated::SimulatedDisk;
use raft_simulator::playground::{
    AskingImage, CLUSTER, Clients, Condition, DiskSettings, LinkImage, LinkSettings, MachineVtable,
    MessageImage, NodeImage, ProcessImage, Settings, Span, TRACE_VERSION, WorldImage,
};

use super::Save;
use super::format::{
    ClientsFile, ConfigurationFile, DiskSettingsFile, EntryFile, FollowerProgressFile, HeldMessageFile,
    IncomingSnapshotFile, LastCommandFile, LimitsFile, LinkFile, LinkSettingsFile, MessageFile,
    NodeCountersFile, NodeFile, NodesFile, ProposalFile, ReplicationStateFile, SaveFile, SessionCommandFile,
    SettingsFile, SnapshotFile, WorldCountersFile,
};
use super::from_file::highest_node_id;
use super::scalar::{Milliseconds, Seconds, TextOrBytes, TraceHash};
use super::script::{ScriptLineFile, needs_latest_version};
use crate::lesson;

/// Converts a save to its serializable form. The caller adds the past and the labels, if any.
pub(super) fn to_save_file(save: &Save, vtable: &MachineVtable) -> SaveFile {
    let image = &save.image;
    let counters = WorldCountersFile {
        records: image.next_ordinal,
        delivered: image.delivered,
        message: image.next_message.0,
        proposal: image.next_proposal,
        order: image.next_order,
    };
    let partition = image
        .partition
        .iter()
        .map(|group| group.iter().copied().collect())
        .collect();
    // `founders` defaults to the number of nodes, so it is only written if nodes have been added.
    let has_added_nodes = image.founders != image.nodes.len() as u64;

    SaveFile {
        version: Some(required_save_version(save, vtable)),
        trace: Some(u64::from(TRACE_VERSION)),
        machine: vtable.name().map(str::to_owned),
        title: save.title.clone(),
        notes: save.notes.iter().cloned().map(Into::into).collect(),
        labels: None,
        seed: image.seed,
        now: Seconds::from_time(image.now),
        settings: SettingsFile::from(&image.settings),
        partition,
        counters,
        trace_hash: TraceHash(image.trace_hash),
        clients: to_clients_file(&image.clients, &image.asking),
        violations: image.violations.iter().cloned().collect(),
        stopped: image.is_halted,
        links: image
            .links
            .iter()
            .map(|(&(from, to), link)| to_link_file(from, to, link))
            .collect(),
        messages: image.messages.iter().map(to_message_file).collect(),
        founders: has_added_nodes.then_some(image.founders),
        joining: image
            .joining
            .iter()
            .map(|(token, contact)| (*token, *contact))
            .collect(),
        then: save.then.iter().cloned().map(ScriptLineFile::from).collect(),
        solution: save.solution.clone(),
        past: None,
        nodes: NodesFile::Listed(image.nodes.iter().map(|node| to_node_file(node, image)).collect()),
    }
}

fn to_clients_file(clients: &Clients, workload: &AskingImage) -> ClientsFile {
    ClientsFile {
        last: clients.last.as_ref().map(|last| LastCommandFile {
            command: TextOrBytes(last.command.clone()),
            place: last.place,
        }),
        sessions: clients.sessions.clone(),
        asked: clients.asked.clone(),
        next: workload.next,
        times: workload.asked,
    }
}

impl From<&Settings> for SettingsFile {
    fn from(settings: &Settings) -> Self {
        Self {
            election_timeout_ms: span_to_milliseconds(settings.election_timeout),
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
            figure_2: settings.rules.is_plain_figure_2().into(),
            broken: settings.rules.broken().collect(),
        }
    }
}

fn span_to_milliseconds(span: Span) -> (Milliseconds, Milliseconds) {
    (Milliseconds(span.min()), Milliseconds(span.max()))
}

impl From<LinkSettings> for LinkSettingsFile {
    fn from(settings: LinkSettings) -> Self {
        Self {
            latency_ms: span_to_milliseconds(settings.latency),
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
            latency_ms: span_to_milliseconds(settings.latency),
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

fn to_link_file(from: NodeId, to: NodeId, link: &LinkImage) -> LinkFile {
    LinkFile {
        from,
        to,
        cut: link.is_cut,
        settings: link.settings.map(LinkSettingsFile::from),
        last_due: link.last_due,
        sent: link.sent.clone(),
    }
}

fn to_message_file(message: &MessageImage) -> MessageFile {
    let envelope = &message.envelope;
    let is_from_other_cluster = message.cluster != CLUSTER;
    MessageFile {
        id: Some(message.id.0),
        from: envelope.from,
        to: envelope.to,
        term: Some(envelope.term),
        sent: Some(Seconds::from_time(message.sent)),
        due: Some(Seconds::from_time(message.due)),
        order: message.order,
        held: message.held.map(Seconds::from_time),
        cluster: is_from_other_cluster.then_some(message.cluster),
        says: (&envelope.message).into(),
    }
}

impl From<&SessionCommand> for SessionCommandFile {
    fn from(command: &SessionCommand) -> Self {
        Self {
            session: command.session,
            serial: command.serial,
            acknowledged: Some(command.acknowledged),
            command: TextOrBytes(command.command.clone()),
        }
    }
}

impl From<&Configuration> for ConfigurationFile {
    fn from(configuration: &Configuration) -> Self {
        let outgoing = configuration.outgoing.as_ref();
        // `last_id` defaults to the highest ID in use, so it is only written if it differs.
        let needs_last_id = configuration.last_id != highest_node_id(configuration);

        Self {
            voters: configuration.voters.iter().copied().collect(),
            outgoing: outgoing.map(|voters| voters.iter().copied().collect()),
            learners: configuration.learners.iter().copied().collect(),
            last_id: needs_last_id.then_some(configuration.last_id),
            joined: configuration
                .joined
                .iter()
                .map(|(token, id)| (*token, *id))
                .collect(),
        }
    }
}

/// Converts a node with its disk and, unless it is down, its in-memory state.
fn to_node_file(node: &NodeImage, image: &WorldImage) -> NodeFile {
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
        gossip: node.gossip,
        clock: node.clock,
        disk_settings: node.disk_settings.map(DiskSettingsFile::from),
        disk_replaced_after: node.disk_replaced_after,
        election_timeout_ms: node.election_timeout.map(span_to_milliseconds),
        disk: Some(node.disk.clone()),
        ..NodeFile::default()
    };

    fill_route_fields(&mut file, node, image);
    match &node.process {
        None => fill_stopped_node_fields(&mut file, node, image),
        Some(process) => fill_process_fields(&mut file, process),
    }
    file
}

/// Sets a node's route version and its routes to other nodes, if they differ from the defaults.
fn fill_route_fields(file: &mut NodeFile, node: &NodeImage, image: &WorldImage) {
    let default_routes = image.usual_routes(node.id, node.incarnation);

    let version = node.routes.own().version;
    if version != default_routes.own().version {
        file.route_version = Some(version);
    }

    let peer_routes = node.routes.known();
    if peer_routes != default_routes.known() {
        file.routes = Some(
            peer_routes
                .iter()
                .map(|(id, route)| (*id, route.clone()))
                .collect(),
        );
    }
}

/// Marks the node as down, and recovers its term, vote, snapshot and log from its disk. If the disk
/// is unreadable, these fields stay empty, and only the disk itself is saved.
fn fill_stopped_node_fields(file: &mut NodeFile, node: &NodeImage, image: &WorldImage) {
    file.state = Condition::Down;

    let settings = image.node_settings(node.id, node.incarnation);
    if let Ok(disk) = SimulatedDisk::restore(node.disk.clone())
        && let Ok(recovered) = node::inspect(&settings, &disk)
    {
        fill_persistent_fields(file, &node::recovered_state(&settings, recovered));
    }
}

/// Sets a node's term, vote, snapshot and log.
fn fill_persistent_fields(file: &mut NodeFile, persistent: &Persistent) {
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

    // `base` defaults to the end of the snapshot, so it is only written if it differs.
    let snapshot_end = snapshot
        .as_ref()
        .map_or(LogPosition::GENESIS, |snapshot| snapshot.last);
    if log.base() != snapshot_end {
        file.base = Some(log.base());
    }
    file.log = log.iter().map(|(_, entry)| EntryFile::from(entry)).collect();
}

/// Sets the fields of a running or frozen node: its Raft state, its timer and its pending work.
fn fill_process_fields(file: &mut NodeFile, process: &ProcessImage) {
    let ProcessImage {
        memory,
        writes,
        timer,
        snapshot_due,
        waits_due,
        frozen,
    } = process;
    fill_raft_state_fields(file, &memory.state);

    if let Some(timer) = timer {
        file.timer = Some(Seconds::from_time(timer.deadline));
        file.timer_set_for = Some(Seconds::from_duration(timer.duration));
        file.timer_order = Some(timer.order);
    }
    if let Some(backlog) = frozen {
        file.state = Condition::Frozen;
        file.backlog = backlog.iter().cloned().collect();
    }

    // Disk activity. Each pending write is saved with the last log index that it makes durable.
    file.counters.synced_bytes = memory.wal.synced;
    file.taking = memory.taking;
    file.taking_due = *snapshot_due;
    let pending_indices = memory
        .state
        .volatile
        .durability
        .under_way
        .iter()
        .map(|(_, index)| *index);
    file.writes = pending_indices.zip(writes.iter().cloned()).collect();
    let held_messages = memory.held.iter().map(|(write, envelope)| HeldMessageFile {
        write: *write,
        to: envelope.to,
        term: envelope.term,
        says: (&envelope.message).into(),
    });
    file.held = held_messages.collect();

    // Client requests.
    file.proposals = memory
        .proposals
        .iter()
        .map(|&(index, term, id)| ProposalFile { id, index, term })
        .collect();
    file.reads = memory.reads.iter().cloned().collect();
    file.executed_again = memory.executed_again.iter().copied().collect();
    file.repeated.clone_from(&memory.repeated);
    file.waiting_since = memory.waiting_since;
    file.waits_due = *waits_due;
}

/// Sets the fields for a node's persistent state, its volatile state and its role.
fn fill_raft_state_fields(file: &mut NodeFile, state: &State) {
    let State {
        persistent,
        volatile,
        role,
    } = state;
    fill_persistent_fields(file, persistent);

    // `applied` and `durable` are only written if they differ from their defaults.
    let durability = &volatile.durability;
    file.commit = volatile.commit;
    if volatile.applied != volatile.commit {
        file.applied = Some(volatile.applied);
    }
    if durability.through != persistent.log.last_index() {
        file.durable = Some(durability.through);
    }

    file.counters.writes = durability.flushed;
    file.counters.term_write = durability.metadata;
    file.counters.snapshot_write = durability.installed;

    file.heard = volatile.heard;
    file.contact = volatile.contact;
    file.passed_on = volatile.passed_on.iter().cloned().collect();
    file.served = volatile.served.iter().collect();
    if volatile.led > Term::default() {
        file.led = Some(volatile.led);
    }

    // This comes last, because a leader overwrites `served` and `led`.
    fill_role_fields(file, role);
}

/// Sets a node's role and the fields that belong to it, such as a candidate's votes.
fn fill_role_fields(file: &mut NodeFile, role: &Role) {
    file.role = role.name();
    match role {
        Role::Follower(follower) => {
            file.leader = follower.leader;
            file.incoming = follower.incoming.as_ref().map(to_incoming_snapshot_file);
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
            file.peers = leader
                .peers
                .iter()
                .map(|(id, progress)| to_follower_progress_file(*id, progress, leader))
                .collect();
            file.transfer = leader.transfer;
            file.reading = Some(leader.reading.clone());
            file.served = leader.served.iter().collect();
            file.stamped = leader.stamped;
            // Only former leaders need `led`. For a leader, it is the current term.
            file.led = None;
        }
    }
}

fn to_incoming_snapshot_file(incoming: &Incoming) -> IncomingSnapshotFile {
    IncomingSnapshotFile {
        last: incoming.last,
        members: (&*incoming.configuration).into(),
        total: incoming.total,
        data: TextOrBytes(incoming.data.clone().into()),
    }
}

/// Converts a follower's replication progress. `leader` supplies its catch-up round, if any.
fn to_follower_progress_file(id: NodeId, progress: &Progress, leader: &Leader) -> FollowerProgressFile {
    FollowerProgressFile {
        node: id,
        matched: progress.matched,
        next: Some(progress.next),
        flow: to_replication_state_file(&progress.flow),
        heard: Some(progress.heard),
        answered: progress.round,
        doubted: progress.doubted,
        lost: progress.lost.map(|lost| (lost.acknowledged, lost.since)),
        round: leader.catching_up.get(&id).copied(),
    }
}

fn to_replication_state_file(state: &ReplicationState) -> ReplicationStateFile {
    match state {
        ReplicationState::Probe(Probe::Ready) => ReplicationStateFile::Probe,
        ReplicationState::Probe(Probe::Awaiting) => ReplicationStateFile::Awaiting,
        ReplicationState::Snapshot(sending) => ReplicationStateFile::Snapshot(*sending),
        ReplicationState::Replicate { in_flight } => {
            let requests = in_flight.iter().map(|request| (request.last, request.weight));
            ReplicationStateFile::Replicate(requests.collect())
        }
    }
}

/// Returns the lowest format version that can express a save without its past, so that as many
/// earlier releases as possible can read it.
pub(super) fn required_save_version(save: &Save, vtable: &MachineVtable) -> u64 {
    let mut conditions = save.notes.iter().flat_map(lesson::SceneNote::conditions);
    let has_extended_condition = conditions.any(lesson::Condition::has_predicates);

    if has_latest_feature(save) {
        super::SAVE_VERSION
    } else if has_extended_condition {
        super::JOINED_VERSION
    } else if save.image.settings.rules.is_plain_figure_2() || vtable.is_custom_machine() {
        // The version that added labels also added these two features.
        super::LABELS_VERSION
    } else {
        super::STATE_VERSION
    }
}

/// True if the state, a note or a command of a save needs the latest version.
fn has_latest_feature(save: &Save) -> bool {
    let mut nodes = save.image.nodes.iter();
    let has_latest_state = !save.image.settings.rules.keeps(Rule::Majority)
        || nodes.any(|node| node.disk_replaced_after.is_some() || node.election_timeout.is_some());

    let solution_commands = save.solution.iter().flat_map(|solution| &solution.commands);
    let timed_commands = save
        .then
        .iter()
        .chain(solution_commands)
        .map(|timed| &timed.command);
    let lecture_notes = save.notes.iter().filter_map(|note| note.lecture.as_deref());
    let mut commands = lecture_notes
        .flat_map(|note| &note.commands)
        .chain(timed_commands);
    has_latest_state || commands.any(needs_latest_version)
}
