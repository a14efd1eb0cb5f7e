//! Converts a node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use raft_consensus::durable::Metadata;
use raft_consensus::types::{LogIndex, LogPosition, NodeId, Payload, ProposalId, Term};
use raft_consensus::{Log, Persistent, RoleName};
use raft_simulator::playground::{BacklogImage, Condition, DiskSettings, MessageId, NodeImage, WorldImage};

use super::disk::disk_of;
use super::entry::entries_of;
use super::process::NodeProcessImageBuilder;
use super::route::{gossip_of, routes_of};
use super::snapshot::snapshot_of;
use super::{EventOrderCounter, MemberCount, SaveProblem, ensure};
use crate::language::typed_logs::{TypedLogEntry, TypedLogRow, TypedLogs};
use crate::save::format::{EntryFile, NodeFile, PayloadFile};
use crate::save::scalar::neutralised;

/// Returns a node's term. By default it is that of the last entry, but at least 1 for candidates
/// and leaders.
pub(super) fn term_of(file: &NodeFile) -> Term {
    let least = match file.role {
        RoleName::Follower | RoleName::PreCandidate => Term::default(),
        RoleName::Candidate | RoleName::Leader => Term::new(1),
    };
    let snapshot = file.snapshot.as_ref();
    let of_snapshot = snapshot.map_or(Term::default(), |snapshot| snapshot.last.term);
    let of_log = file.log.last().map_or(of_snapshot, |entry| entry.term);
    file.term.unwrap_or(of_log.max(least))
}

/// Returns the nodes of typed logs. As in exams, a server without a term is in the last one that had a leader.
pub(super) fn of_board(logs: &TypedLogs) -> Vec<NodeFile> {
    let led = |row: &TypedLogRow| row.last().0.max(row.term.filter(|_| row.leads).unwrap_or(0));
    let last_term = logs.rows.iter().map(led).max().unwrap_or(0);

    let node = |row: &TypedLogRow| {
        let entry = |entry: &TypedLogEntry| EntryFile {
            term: Term::new(entry.term),
            payload: PayloadFile::Other(match &entry.command {
                Some(command) => Payload::Command(command.clone().into()),
                None => Payload::Noop,
            }),
        };
        NodeFile {
            state: if row.is_down {
                Condition::Down
            } else {
                Condition::Up
            },
            term: Some(Term::new(row.term.unwrap_or(last_term))),
            role: if row.leads {
                RoleName::Leader
            } else {
                RoleName::Follower
            },
            log: row.entries.iter().map(entry).collect(),
            commit: LogIndex::new(row.commit.filter(|_| !row.is_down).unwrap_or(0)),
            ..NodeFile::default()
        }
    };
    logs.rows.iter().map(node).collect()
}

/// Returns the messages that wait for frozen nodes.
pub(super) fn waiting_messages(nodes: &BTreeMap<NodeId, NodeFile>) -> BTreeSet<MessageId> {
    let backlogs = nodes.values().flat_map(|node| node.backlog.iter());
    let messages = backlogs.filter_map(|waiting| match waiting {
        BacklogImage::Message(id) => Some(*id),
        _ => None,
    });
    messages.collect()
}

/// Returns the IDs of all client requests that a node knows.
pub(super) fn proposals_of(node: &NodeImage) -> Vec<ProposalId> {
    let Some(process) = &node.process else {
        return Vec::new();
    };
    let open = process.memory.proposals.iter().map(|(_, _, id)| *id);
    let reads = process.memory.reads.iter().map(|(id, _, _)| *id);
    let backlog = process.frozen.iter().flatten();
    let waiting = backlog.filter_map(|waiting| match waiting {
        BacklogImage::Proposal(id, _) => Some(*id),
        _ => None,
    });
    let passed_on = process
        .memory
        .state
        .volatile
        .passed_on
        .iter()
        .map(|passed_on| passed_on.id);
    open.chain(reads).chain(passed_on).chain(waiting).collect()
}

/// Converts a node. The rest of the world must be complete, except the nodes.
pub(super) fn node_of(
    id: NodeId,
    mut file: NodeFile,
    image: &WorldImage,
    members: MemberCount,
    orders: &mut EventOrderCounter,
) -> Result<NodeImage, SaveProblem> {
    check_role(&file)?;
    let metadata = metadata_of(id, &file, members)?;
    let persistent = persistent_of(metadata, &mut file, image)?;
    check_term(metadata.term, persistent.log.last_position())?;
    let (routes, gossip) = (routes_of(id, &file, image)?, gossip_of(id, &file, image, orders)?);
    let (moves, clock, counters, failure) = (file.moves, file.clock, file.counters, file.failure.take());
    let disk = (file.disk.take(), counters.synced_bytes);
    let (disk, synced) = disk_of(file.state, disk, &persistent, id, image)?;
    let disk_settings = file.disk_settings.map(DiskSettings::try_from).transpose()?;
    let process = match file.state {
        Condition::Down => None,
        Condition::Up | Condition::Frozen => {
            let builder = NodeProcessImageBuilder {
                id,
                image,
                now: clock.at(image.now),
                members,
                persistent,
            };
            Some(builder.process(file, synced, orders)?)
        }
    };
    Ok(NodeImage {
        id,
        incarnation: counters.starts,
        started: counters.started,
        clock,
        attempt: counters.timeouts,
        moves,
        routes,
        gossip,
        gossips: counters.gossips,
        disk,
        disk_settings,
        syncs_begun: counters.syncs,
        last_sync_due: counters.last_sync_due,
        process,
        failure: failure.map(|text| neutralised(&text)),
    })
}

/// Returns the term, vote, snapshot and log. By default the log begins after the snapshot.
fn persistent_of(
    metadata: Metadata,
    file: &mut NodeFile,
    image: &WorldImage,
) -> Result<Persistent, SaveProblem> {
    let snapshot = file.snapshot.take();
    let snapshot = snapshot
        .map(|snapshot| snapshot_of(&snapshot, image))
        .transpose()?;
    let last = snapshot
        .as_ref()
        .map_or(LogPosition::GENESIS, |snapshot| snapshot.last);
    let base = file.base.unwrap_or(last);
    ensure(
        base.index <= last.index,
        "its log does not begin with entry 1, and it has no snapshot of the entries before",
    )?;
    let entries = entries_of(std::mem::take(&mut file.log), base)?;
    let configuration = match &snapshot {
        Some(snapshot) if base.index > LogIndex::GENESIS => Arc::clone(&snapshot.configuration),
        Some(_) | None => Arc::new(image.configuration()),
    };
    Ok(Persistent {
        metadata,
        log: Log::recovered(base, configuration, entries),
        snapshot,
    })
}

/// Checks that fields for one role or state are not used with another one.
fn check_role(file: &NodeFile) -> Result<(), SaveProblem> {
    let is = |role| file.role == role;
    let is_down = file.state == Condition::Down;
    let has_memory = file.commit > LogIndex::GENESIS
        || file.applied.is_some()
        || file.durable.is_some()
        || file.timer.is_some()
        || file.taking.is_some()
        || !file.proposals.is_empty();
    let has_writes = !file.writes.is_empty() || !file.held.is_empty();
    let checks = [
        (
            !(is_down && (has_memory || has_writes || !is(RoleName::Follower))),
            "a node that is down has only what is on its disk: term, vote, snapshot and log",
        ),
        (
            is(RoleName::Follower) || (file.leader.is_none() && file.incoming.is_none()),
            "only a follower has a `leader` and an `incoming` snapshot",
        ),
        (
            is(RoleName::Candidate)
                || is(RoleName::PreCandidate)
                || (file.granted.is_none() && file.refused.is_empty()),
            "only a candidate has `granted` and `refused` votes",
        ),
        (
            is(RoleName::Leader) || (file.peers.is_empty() && file.transfer.is_none()),
            "only a leader has `peers` and a `transfer`",
        ),
        (
            is(RoleName::Leader) || (file.next.is_none() && file.matched.is_none()),
            "only a leader has nextIndex and matchIndex",
        ),
        (
            file.state == Condition::Frozen || file.backlog.is_empty(),
            "only a frozen node has a `backlog`",
        ),
        (
            file.disk.is_some() || !has_writes,
            "its `writes` and `held` go with its `disk:`; delete them too",
        ),
    ];
    checks
        .into_iter()
        .try_for_each(|(holds, what)| ensure(holds, what))
}

fn metadata_of(id: NodeId, file: &NodeFile, members: MemberCount) -> Result<Metadata, SaveProblem> {
    let default = match file.role {
        RoleName::Follower | RoleName::PreCandidate => None,
        RoleName::Candidate | RoleName::Leader => Some(id),
    };
    let vote = file.vote.map(|vote| members.node(vote)).transpose()?;
    // With a rule that was broken on purpose, a candidate can have another vote. In a save without
    // disk, which a person wrote, that is a mistake.
    ensure(
        file.disk.is_some() || default.is_none() || vote.is_none_or(|vote| vote == id),
        "a leader or candidate has voted for itself",
    )?;
    Ok(Metadata {
        term: term_of(file),
        vote: vote.or(default),
    })
}

fn check_term(term: Term, last: LogPosition) -> Result<(), SaveProblem> {
    let sentence = format!(
        "its current term is {term}, but entry {} of its log has the higher term {}",
        last.index, last.term
    );
    ensure(last.term <= term, sentence)
}
