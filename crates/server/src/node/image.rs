//! Export and import of a running node, for saves.

use std::collections::BTreeSet;

use bytes::Bytes;
use raft_consensus::durable::simulation::{
    peek_held_value, restore_driver, restore_held_value, restore_pending_write,
};
use raft_consensus::durable::{Pending, Store};
use raft_consensus::types::disk::Disk;
use raft_consensus::types::{
    Caller, Envelope, LocalTime, LogIndex, LogPosition, ProposalId, Term, WriteSequence,
};
use raft_consensus::{Output, Persistent, Raft, Role, State};

use super::proposals::OpenProposals;
use super::snapshot::{self, SnapshotInProgress, SnapshotPieceBacklog};
use super::work::{Applying, StateMachineLocation};
use super::{Node, NodeSettings, StartError};
use crate::machine::{SerialCheck, Sessions, StateMachine};
use crate::storage::wal::{Recovered, Wal, WalImage};

/// Memory of a running node. A save also needs its disk. The state machine is rebuilt from the
/// snapshot and the applied part of the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NodeImage {
    /// State of the algorithm.
    pub state: State,
    /// State of the log store that is not on its disk.
    pub wal: WalImage,
    /// Messages that wait for a write, in order.
    pub held: Vec<(WriteSequence, Envelope)>,
    /// Requests that wait for an entry: index and term of the entry, and request ID.
    pub proposals: Vec<(LogIndex, Term, ProposalId)>,
    /// Entries that were executed although their serial numbers had been used before. Empty unless
    /// that rule was switched off.
    pub executed_again: Vec<LogIndex>,
    /// Reads that are not answered yet: request ID, query, and the index that they wait for, if it
    /// is known.
    pub reads: Vec<(ProposalId, Bytes, Option<LogIndex>)>,
    /// The last entry of the snapshot that is being taken, if any.
    pub taking: Option<LogIndex>,
    /// Since when requests have waited for an entry after the commit index without progress.
    pub waiting_since: Option<LocalTime>,
    /// Requests that two leaders may have accepted.
    pub repeated: BTreeSet<ProposalId>,
}

/// Exports the memory of a node, with the messages that it still holds. Returns `None` if its disk has failed.
pub fn export_node<M: StateMachine, D: Disk>(node: &Node<M, Wal<D>>) -> Option<NodeImage> {
    node.export()
}

/// Continues a node from a saved state. `disk` must be from the same save. Nothing is recovered or written.
/// `empty_machine` must not have applied anything: the snapshot and the log are applied to it.
///
/// # Errors
///
/// Returns an error if the parts do not match each other or the disk.
pub fn restore_node<M: StateMachine, D: Disk>(
    settings: NodeSettings,
    disk: D,
    empty_machine: M,
    image: NodeImage,
) -> Result<Node<M, Wal<D>>, StartError> {
    Node::import(settings, disk, empty_machine, image)
}

/// Continues a sync that was running when the state was saved.
pub fn restore_sync<M, S: Store>(node: &Node<M, S>, sequence: WriteSequence, sync: S::Sync) -> Pending<S> {
    restore_pending_write(&node.driver, sequence, sync)
}

impl<M: StateMachine, D: Disk> Node<M, Wal<D>> {
    fn export(&self) -> Option<NodeImage> {
        let held = self
            .held_messages
            .iter()
            .map(|held| (held.waits_for(), peek_held_value(held).clone()))
            .collect();
        let proposals = self
            .proposals
            .iter()
            .map(|(entry, id)| (entry.index, entry.term, *id))
            .collect();
        let wal = self.driver.store().image()?;
        Some(NodeImage {
            state: self.raft.state().clone(),
            wal,
            held,
            proposals,
            executed_again: self.executed_again(),
            reads: self.export_reads(),
            taking: self.taking(),
            waiting_since: self.waiting_since,
            repeated: self.repeated_requests.clone(),
        })
    }

    /// Returns the entries that were executed again since the snapshot, which already includes
    /// earlier ones.
    fn executed_again(&self) -> Vec<LogIndex> {
        let snapshot_index = self.snapshot_index();
        let indices = self.machine.expect_here().executed_again().iter().copied();
        indices.filter(|index| *index > snapshot_index).collect()
    }

    fn export_reads(&self) -> Vec<(ProposalId, Bytes, Option<LogIndex>)> {
        let awaited_index_of = |id: ProposalId| {
            let waiting_read = self
                .reads_awaiting_apply
                .iter()
                .find(|(_, waiting)| *waiting == id);
            waiting_read.map(|(index, _)| *index)
        };
        let queries = self.read_queries.iter();
        queries
            .map(|(id, query)| (*id, query.clone(), awaited_index_of(*id)))
            .collect()
    }

    fn import(
        settings: NodeSettings,
        disk: D,
        empty_machine: M,
        image: NodeImage,
    ) -> Result<Self, StartError> {
        let NodeImage {
            state,
            wal,
            held,
            proposals,
            executed_again,
            reads,
            taking,
            waiting_since,
            repeated,
        } = image;
        let log = &state.persistent.log;
        if log.base() == LogPosition::GENESIS && **log.configuration_at(LogIndex::GENESIS) != settings.genesis
        {
            return Err(StartError::Image(
                "the initial configurations of the server and of the cluster differ",
            ));
        }

        let recovered = Wal::inspect(&disk, settings.identity())?;
        check_memory_matches_disk(&recovered, &state.persistent)?;
        let wal = Wal::restore(disk, settings.identity(), settings.wal, wal)?;

        let id = settings.raft.id;
        let incarnation = settings.raft.incarnation;
        let begun = state.volatile.durability.begun;
        let flushed = state.volatile.durability.flushed;
        let routes = settings.routes.clone();
        let raft = Raft::resume_simulated(settings.raft.clone(), state)?;

        // A held message must be from this node, and wait for a write that is begun but not durable.
        let held = held.into_iter().map(|(waits_for, envelope)| {
            let is_outgoing = envelope.from == id && envelope.to != id;
            ensure(is_outgoing, "a held message must go from this server to another")?;
            restore_held_value(id, incarnation, waits_for, begun, envelope)
                .filter(|pending| pending.waits_for() > flushed)
                .ok_or(StartError::Image(
                    "a held message waits for a write that is not pending",
                ))
        });
        let held = held.collect::<Result<Vec<_>, _>>()?;
        let (driver, _) = restore_driver(wal, id, incarnation, begun, flushed);

        let (machine, snapshot_in_progress) =
            rebuild_machine(empty_machine, raft.state(), taking, &executed_again)?;
        let proposals = import_proposals(proposals, raft.state())?;
        check_each_read_awaits_one_event(&reads, &proposals, raft.state())?;
        let reads_awaiting_apply = reads
            .iter()
            .filter_map(|(id, _, awaited_index)| awaited_index.map(|index| (index, *id)))
            .collect();
        let read_queries = reads.into_iter().map(|(id, query, _)| (id, query)).collect();

        Ok(Self {
            settings,
            raft,
            routes,
            driver,
            held_messages: held,
            machine: StateMachineLocation::Here(machine),
            applying: Applying::Here,
            snapshot_in_progress,
            snapshot_to_restore: None,
            is_hosted: false,
            due_reads: None,
            is_snapshot_wanted: false,
            snapshot_index_at_start: LogIndex::GENESIS,
            snapshot_retry: super::Backoff::default(),
            piece_backlog: SnapshotPieceBacklog::default(),
            budget: super::MemoryBudget::Unlimited,
            refuses_snapshots: false,
            cache: None,
            volume: super::VolumeState::default(),
            proposals,
            read_queries,
            reads_awaiting_apply,
            waiting_since,
            is_ending_waits: false,
            repeated_requests: repeated,
            output: Output::default(),
        })
    }
}

/// Checks that the memory of the node matches its disk.
fn check_memory_matches_disk(recovered: &Recovered, memory: &Persistent) -> Result<(), StartError> {
    let same_log = recovered.base == memory.log.base() && recovered.entries.iter().eq(memory.log.iter());
    ensure(
        recovered.metadata == memory.metadata && same_log && recovered.snapshot == memory.snapshot,
        "the term, vote, snapshot or log in memory differs from the one on disk",
    )
}

fn import_proposals(
    saved_proposals: Vec<(LogIndex, Term, ProposalId)>,
    state: &State,
) -> Result<OpenProposals, StartError> {
    let mut proposals = OpenProposals::default();
    for (index, term, id) in saved_proposals {
        let is_open = index > state.volatile.applied;
        ensure(is_open, "a proposal waits for an entry that is already applied")?;
        let was_added = proposals.insert(LogPosition::new(index, term), id);
        ensure(was_added, "two proposals wait for the same entry")?;
    }
    Ok(proposals)
}

/// Checks that each read waits for exactly one thing: an index, its own entry, a round of
/// heartbeats, or the response of a leader. Also checks that only reads wait for rounds.
fn check_each_read_awaits_one_event(
    reads: &[(ProposalId, Bytes, Option<LogIndex>)],
    proposals: &OpenProposals,
    state: &State,
) -> Result<(), StartError> {
    let reads_in_rounds = local_reads_awaiting_heartbeats(state);

    let waits_for_one_event = |(id, _, index): &(ProposalId, Bytes, Option<LogIndex>)| {
        let rounds = reads_in_rounds.iter().filter(|waiting| *waiting == id).count();
        let entries = proposals.iter().filter(|(_, waiting)| waiting == id).count();
        let forwarded = state.volatile.passed_on.iter();
        let forwarded = forwarded.filter(|forwarded| forwarded.id == *id).count();
        // The leader may have named an index that the log does not have yet.
        let is_open = index.is_none_or(|index| index > state.volatile.applied);
        let awaited_events = rounds + entries + forwarded + usize::from(index.is_some());
        is_open && awaited_events == 1
    };
    let is_read = |id: &ProposalId| reads.iter().any(|(read, _, _)| read == id);
    let has_ascending_ids = reads.is_sorted_by(|(earlier, ..), (later, ..)| earlier < later);

    ensure(
        reads.iter().all(waits_for_one_event),
        "each read must wait for exactly one event that can still happen",
    )?;
    ensure(
        reads_in_rounds.iter().all(is_read),
        "an unknown read waits for a round of heartbeats",
    )?;
    ensure(has_ascending_ids, "the IDs of its reads must be ascending")
}

fn ensure(condition: bool, problem: &'static str) -> Result<(), StartError> {
    condition.then_some(()).ok_or(StartError::Image(problem))
}

/// Returns the reads of this server's own clients that wait for a round of heartbeats. Only a leader has any.
fn local_reads_awaiting_heartbeats(state: &State) -> Vec<ProposalId> {
    let Role::Leader(leader) = &state.role else {
        return Vec::new();
    };
    let callers = leader.reading.waiting.iter().map(|read| read.caller);
    let local_ids = callers.filter_map(|caller| match caller {
        Caller::Here(id) => Some(id),
        Caller::At(_) => None,
    });
    local_ids.collect()
}

/// Rebuilds the state machine from the snapshot and the applied part of the log. Also restarts the
/// snapshot that was being taken at `in_progress_at`, if any.
fn rebuild_machine<M: StateMachine>(
    empty_machine: M,
    state: &State,
    in_progress_at: Option<LogIndex>,
    executed_again: &[LogIndex],
) -> Result<(Sessions<M>, Option<SnapshotInProgress>), StartError> {
    let mut machine = Sessions::around(empty_machine);
    let snapshot = state.persistent.snapshot.as_ref();
    let first_index = snapshot
        .map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index)
        .next();
    let is_replayed = |index: LogIndex| index >= first_index && index <= state.volatile.applied;
    if in_progress_at.is_some_and(|index| !is_replayed(index)) {
        return Err(StartError::Image(
            "the snapshot that is being taken must end at an applied entry",
        ));
    }

    if let Some(snapshot) = snapshot {
        snapshot::restore(&mut machine, &snapshot.data)?;
    }

    let mut snapshot_in_progress = None;
    let applied_entries = state
        .persistent
        .log
        .iter()
        .skip_while(|(index, _)| *index < first_index)
        .take_while(|(index, _)| *index <= state.volatile.applied);
    for (index, entry) in applied_entries {
        // Repeat what the saved node did: it executed these entries without checking their serial numbers.
        let check = if executed_again.contains(&index) {
            SerialCheck::Broken
        } else {
            SerialCheck::Kept
        };
        machine.apply(index, &entry.payload, check);
        if in_progress_at == Some(index) {
            snapshot_in_progress = Some(SnapshotInProgress::begin(&mut machine, index));
        }
    }
    Ok((machine, snapshot_in_progress))
}
