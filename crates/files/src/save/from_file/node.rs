//! Converts a node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::durable::Metadata;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Payload, ProposalId, Term};
use raft_consensus::{Log, Persistent, RoleName};
use raft_simulator::playground::{BacklogImage, Condition, DiskSettings, MessageId, NodeImage, WorldImage};

use super::disk::take_or_create_disk;
use super::entry::{build_entries, check_order_of_terms};
use super::process::NodeProcessImageBuilder;
use super::route::{build_routes, restore_or_schedule_next_gossip};
use super::snapshot::build_snapshot;
use super::{EventOrderCounter, MemberCount, SaveProblem, build_span, ensure};
use crate::language::typed_logs::{TypedLogEntry, TypedLogRow, TypedLogs};
use crate::save::format::{EntryFile, NodeFile, PayloadFile};
use crate::save::scalar::neutralised;

/// Returns a node's current term. It defaults to the term of the last entry in the log or snapshot,
/// but to at least 1 for candidates and leaders.
pub(super) fn resolve_current_term(file: &NodeFile) -> Term {
    if let Some(term) = file.term {
        return term;
    }

    let last_entry_term = match (file.log.last(), &file.snapshot) {
        (Some(entry), _) => entry.term,
        (None, Some(snapshot)) => snapshot.last.term,
        (None, None) => Term::default(),
    };
    let min_term = match file.role {
        RoleName::Follower | RoleName::PreCandidate => Term::default(),
        RoleName::Candidate | RoleName::Leader => Term::new(1),
    };
    last_entry_term.max(min_term)
}

/// Converts typed logs, e.g. `1 1 2 / 1`, to one node per row. A row lacks its term only in the former
/// reading. It is then in the latest term that had a leader.
pub(super) fn typed_logs_to_node_files(logs: &TypedLogs) -> Vec<NodeFile> {
    let default_term = latest_term_with_leader(logs);
    logs.rows
        .iter()
        .map(|row| typed_row_to_node_file(row, default_term))
        .collect()
}

/// Returns the latest term that is known to have had a leader: either a log ends with an entry of
/// that term, or a row is marked as its leader.
fn latest_term_with_leader(logs: &TypedLogs) -> u64 {
    let mut latest_term = 0;
    for row in &logs.rows {
        let (last_entry_term, _) = row.last_term_and_index();
        latest_term = latest_term.max(last_entry_term);

        if row.is_leader
            && let Some(leader_term) = row.term
        {
            latest_term = latest_term.max(leader_term);
        }
    }
    latest_term
}

fn typed_row_to_node_file(row: &TypedLogRow, default_term: u64) -> NodeFile {
    let state = if row.is_down {
        Condition::Down
    } else {
        Condition::Up
    };
    let role = if row.is_leader {
        RoleName::Leader
    } else {
        RoleName::Follower
    };
    // The commit index is volatile, so a node that is down has lost it.
    let commit = if row.is_down { 0 } else { row.commit.unwrap_or(0) };

    NodeFile {
        state,
        term: Some(Term::new(row.term.unwrap_or(default_term))),
        vote: row.vote,
        role,
        log: row.entries.iter().map(typed_entry_to_entry_file).collect(),
        commit: LogIndex::new(commit),
        ..NodeFile::default()
    }
}

/// Converts an entry of typed logs. An entry without a command is a no-op.
fn typed_entry_to_entry_file(entry: &TypedLogEntry) -> EntryFile {
    let payload = match &entry.command {
        Some(command) => Payload::Command(command.clone().into()),
        None => Payload::Noop,
    };
    EntryFile {
        term: Term::new(entry.term),
        payload: PayloadFile::Other(payload),
    }
}

/// Returns the IDs of the messages that wait in the backlog of a frozen node.
pub(super) fn collect_backlogged_messages(nodes: &BTreeMap<NodeId, NodeFile>) -> BTreeSet<MessageId> {
    let mut message_ids = BTreeSet::new();
    for event in nodes.values().flat_map(|node| node.backlog.iter()) {
        if let BacklogImage::Message(id) = event {
            message_ids.insert(*id);
        }
    }
    message_ids
}

/// Returns the IDs of a node's pending client requests: its proposals, its reads, the requests that
/// it forwarded, and the proposals in its backlog.
pub(super) fn collect_request_ids(node: &NodeImage) -> Vec<ProposalId> {
    let Some(process) = &node.process else {
        return Vec::new();
    };
    let memory = &process.memory;

    let mut request_ids = Vec::new();
    request_ids.extend(memory.proposals.iter().map(|(_, _, id)| *id));
    request_ids.extend(memory.reads.iter().map(|(id, _, _)| *id));
    request_ids.extend(memory.state.volatile.passed_on.iter().map(|request| request.id));

    if let Some(backlog) = &process.frozen {
        for event in backlog {
            if let BacklogImage::Proposal(id, _) = event {
                request_ids.push(*id);
            }
        }
    }
    request_ids
}

/// Validates and converts a node. `image` supplies the defaults, and may have placeholder nodes.
pub(super) fn build_node(
    id: NodeId,
    mut file: NodeFile,
    image: &WorldImage,
    members: MemberCount,
    order_counter: &mut EventOrderCounter,
) -> Result<NodeImage, SaveProblem> {
    check_fields_fit_role_and_state(&file)?;

    let metadata = resolve_term_and_vote(id, &file, members)?;
    let persistent = take_persistent_state(metadata, &mut file, image)?;
    check_term_not_behind_log(metadata.term, persistent.log.last_position())?;

    let routes = build_routes(id, &file, image)?;
    let gossip = restore_or_schedule_next_gossip(id, &file, image, order_counter)?;
    let disk = take_or_create_disk(id, &mut file, &persistent, image)?;
    let disk_settings = file.disk_settings.map(DiskSettings::try_from).transpose()?;
    let election_timeout = file
        .election_timeout_ms
        .map(|range| build_span("election_timeout_ms", range));
    let election_timeout = election_timeout.transpose()?;

    let mut node = NodeImage {
        id,
        incarnation: file.counters.starts,
        started: file.counters.started,
        clock: file.clock,
        attempt: file.counters.timeouts,
        moves: file.moves,
        routes,
        gossip,
        gossips: file.counters.gossips,
        disk: disk.image,
        disk_settings,
        disk_replaced_after: file.disk_replaced_after,
        election_timeout,
        syncs_begun: file.counters.syncs,
        last_sync_due: file.counters.last_sync_due,
        process: None,
        failure: file.failure.as_deref().map(neutralised),
    };

    // Only a running or frozen node has a process with in-memory state.
    if file.state != Condition::Down {
        let builder = NodeProcessImageBuilder {
            id,
            image,
            now: file.clock.at(image.now),
            members,
            persistent,
        };
        node.process = Some(builder.build_process(file, disk.synced_bytes, order_counter)?);
    }
    Ok(node)
}

/// Moves the snapshot and the log out of `file`, and combines them with the term and vote in
/// `metadata`. By default the log starts right after the snapshot.
fn take_persistent_state(
    metadata: Metadata,
    file: &mut NodeFile,
    image: &WorldImage,
) -> Result<Persistent, SaveProblem> {
    let snapshot = match file.snapshot.take() {
        Some(snapshot_file) => Some(build_snapshot(&snapshot_file, image)?),
        None => None,
    };

    // The log may overlap the snapshot, but there must be no gap between them.
    let snapshot_end = snapshot
        .as_ref()
        .map_or(LogPosition::GENESIS, |snapshot| snapshot.last);
    let base = file.base.unwrap_or(snapshot_end);
    ensure(
        base.index <= snapshot_end.index,
        "its log does not begin with entry 1, and it has no snapshot of the entries before",
    )?;
    if is_hand_written(file) {
        check_order_of_terms(&file.log, base)?;
    }
    let entries = build_entries(std::mem::take(&mut file.log), base)?;

    // A compacted log starts with the snapshot's configuration, a full log with the founding one.
    let base_configuration = match &snapshot {
        Some(snapshot) if base.index > LogIndex::GENESIS => Arc::clone(&snapshot.configuration),
        Some(_) | None => Arc::new(image.configuration()),
    };
    Ok(Persistent {
        metadata,
        log: Log::recovered(base, base_configuration, entries),
        snapshot,
    })
}

/// Rejects fields that make no sense for the node's role or state, e.g. `peers` on a follower.
fn check_fields_fit_role_and_state(file: &NodeFile) -> Result<(), SaveProblem> {
    let has_pending_writes = !file.writes.is_empty() || !file.held.is_empty();
    let has_volatile_state = file.role != RoleName::Follower
        || file.commit > LogIndex::GENESIS
        || file.applied.is_some()
        || file.durable.is_some()
        || file.timer.is_some()
        || file.taking.is_some()
        || !file.proposals.is_empty();
    if file.state == Condition::Down {
        ensure(
            !has_volatile_state && !has_pending_writes,
            "a server that is down has only what is on its disk: term, vote, snapshot and log",
        )?;
    }

    if file.role != RoleName::Follower {
        ensure(
            file.leader.is_none() && file.incoming.is_none(),
            "only a follower has a `leader` and an `incoming` snapshot",
        )?;
    }
    if !matches!(file.role, RoleName::Candidate | RoleName::PreCandidate) {
        ensure(
            file.granted.is_none() && file.refused.is_empty(),
            "only a candidate has `granted` and `refused` votes",
        )?;
    }
    if file.role != RoleName::Leader {
        ensure(
            file.peers.is_empty() && file.transfer.is_none(),
            "only a leader has `peers` and a `transfer`",
        )?;
        ensure(
            file.next.is_none() && file.matched.is_none(),
            "only a leader has nextIndex and matchIndex",
        )?;
    }

    if file.state != Condition::Frozen {
        ensure(file.backlog.is_empty(), "only a frozen server has a `backlog`")?;
    }
    if has_pending_writes {
        ensure(
            file.disk.is_some(),
            "its `writes` and `held` go with its `disk:`; delete them too",
        )?;
    }
    Ok(())
}

/// True if a person has written this node, because the program always adds the disk. A state that
/// only a broken rule can produce is then a mistake.
fn is_hand_written(file: &NodeFile) -> bool {
    file.disk.is_none()
}

/// Returns a node's current term and vote. By default, a candidate or leader has voted for itself.
fn resolve_term_and_vote(id: NodeId, file: &NodeFile, members: MemberCount) -> Result<Metadata, SaveProblem> {
    let is_candidate_or_leader = matches!(file.role, RoleName::Candidate | RoleName::Leader);
    let vote = match file.vote {
        Some(candidate) => Some(members.check_id(candidate)?),
        None if is_candidate_or_leader => Some(id),
        None => None,
    };

    // If a rule is broken on purpose, a candidate can have voted for another node.
    if is_hand_written(file) && is_candidate_or_leader {
        ensure(vote == Some(id), "a leader or candidate has voted for itself")?;
    }

    Ok(Metadata {
        term: resolve_current_term(file),
        vote,
    })
}

fn check_term_not_behind_log(current_term: Term, last_entry: LogPosition) -> Result<(), SaveProblem> {
    ensure(
        last_entry.term <= current_term,
        format!(
            "its current term is {current_term}, but entry {} of its log has the higher term {}",
            last_entry.index, last_entry.term
        ),
    )
}
