//! Export and import of a running node, for saves.

use std::collections::BTreeSet;

use bytes::Bytes;
use raft_consensus::__private::{peek_held_value, restore_driver, restore_held_value, restore_pending_write};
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
pub fn export_node<M: StateMachine + Default, D: Disk>(node: &Node<M, Wal<D>>) -> Option<NodeImage> {
    node.export()
}

/// Continues a node from a saved state. `disk` must be from the same save. Nothing is recovered or written.
///
/// # Errors
///
/// Returns an error if the parts do not match each other or the disk.
pub fn restore_node<M: StateMachine + Default, D: Disk>(
    settings: NodeSettings,
    disk: D,
    image: NodeImage,
) -> Result<Node<M, Wal<D>>, StartError> {
    Node::import(settings, disk, image)
}

/// Continues a sync that was running when the state was saved.
pub fn restore_sync<M, S: Store>(node: &Node<M, S>, sequence: WriteSequence, sync: S::Sync) -> Pending<S> {
    restore_pending_write(&node.driver, sequence, sync)
}

impl<M: StateMachine + Default, D: Disk> Node<M, Wal<D>> {
    fn export(&self) -> Option<NodeImage> {
        let held = self
            .held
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
            reads: self.reads(),
            taking: self.taking(),
            waiting_since: self.waiting_since,
            repeated: self.repeated.clone(),
        })
    }

    /// Returns the entries that were executed again since the snapshot, which already includes
    /// earlier ones.
    fn executed_again(&self) -> Vec<LogIndex> {
        let snapshot = self.raft.state().persistent.snapshot.as_ref();
        let last = snapshot.map_or(LogIndex::GENESIS, |snapshot| snapshot.last.index);
        let again = self.machine.here().executed_again().iter().copied();
        again.filter(|index| *index > last).collect()
    }

    fn reads(&self) -> Vec<(ProposalId, Bytes, Option<LogIndex>)> {
        let index_of = |id: ProposalId| {
            let ready = self.ready.iter().find(|(_, waiting)| *waiting == id);
            ready.map(|(index, _)| *index)
        };
        let queries = self.queries.iter();
        queries
            .map(|(id, query)| (*id, query.clone(), index_of(*id)))
            .collect()
    }

    fn import(settings: NodeSettings, disk: D, image: NodeImage) -> Result<Self, StartError> {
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
                "the initial configurations of the node and of the cluster differ",
            ));
        }
        let recovered = Wal::inspect(&disk, settings.identity())?;
        check_recovered(&recovered, &state.persistent)?;
        let wal = Wal::restore(disk, settings.identity(), settings.wal, wal)?;
        let (id, incarnation) = (settings.raft.id, settings.raft.incarnation);
        let (begun, flushed) = (state.volatile.durability.begun, state.volatile.durability.flushed);
        let routes = settings.routes.clone();
        let raft = Raft::resume(settings.raft.clone(), state)?;
        let held = held.into_iter().map(|(waits_for, envelope)| {
            let is_own = envelope.from == id && envelope.to != id;
            let held = restore_held_value(id, incarnation, waits_for, begun, envelope);
            held.filter(|_| is_own && waits_for > flushed)
        });
        let held = held.collect::<Option<Vec<_>>>();
        let held = held.ok_or(StartError::Image(
            "a held message has a wrong sender or receiver, or waits for a write that is not running",
        ))?;
        let (driver, _) = restore_driver(wal, id, incarnation, begun, flushed);
        let (machine, taking) = replayed(raft.state(), taking, &executed_again)?;
        let proposals = open_proposals(proposals, raft.state())?;
        check_reads(&reads, &proposals, raft.state())?;
        let ready = reads
            .iter()
            .filter_map(|(id, _, index)| Some(((*index)?, *id)))
            .collect();
        let queries = reads.into_iter().map(|(id, query, _)| (id, query)).collect();
        Ok(Self {
            settings,
            raft,
            routes,
            driver,
            held,
            machine: StateMachineLocation::Here(machine),
            applying: Applying::Here,
            taking,
            to_restore: None,
            is_hosted: false,
            due_reads: None,
            is_snapshot_wanted: false,
            snapshot_retry: super::Backoff::default(),
            backlog: SnapshotPieceBacklog::default(),
            budget: super::MemoryBudget::Unlimited,
            refuses_snapshots: false,
            cache: None,
            volume: super::VolumeState::default(),
            proposals,
            queries,
            ready,
            waiting_since,
            is_ending_waits: false,
            repeated,
            out: Output::default(),
        })
    }
}

/// Checks that the memory of the node matches its disk.
fn check_recovered(recovered: &Recovered, memory: &Persistent) -> Result<(), StartError> {
    let same_log = recovered.base == memory.log.base() && recovered.entries.iter().eq(memory.log.iter());
    if recovered.metadata == memory.metadata && same_log && recovered.snapshot == memory.snapshot {
        Ok(())
    } else {
        Err(StartError::Image(
            "the term, vote, snapshot or log in memory differs from the one on disk",
        ))
    }
}

fn open_proposals(
    listed: Vec<(LogIndex, Term, ProposalId)>,
    state: &State,
) -> Result<OpenProposals, StartError> {
    let mut proposals = OpenProposals::default();
    for (index, term, id) in listed {
        let is_open = index > state.volatile.applied;
        if !is_open || !proposals.insert(LogPosition::new(index, term), id) {
            return Err(StartError::Image(
                "a proposal waits for an applied entry, or two proposals wait for the same entry",
            ));
        }
    }
    Ok(proposals)
}

/// Checks that each read waits for exactly one thing: an index, its own entry, a round of
/// heartbeats, or the response of a leader. Also checks that only reads wait for rounds.
fn check_reads(
    reads: &[(ProposalId, Bytes, Option<LogIndex>)],
    proposals: &OpenProposals,
    state: &State,
) -> Result<(), StartError> {
    let in_rounds: Vec<ProposalId> = match &state.role {
        Role::Leader(leader) => {
            let callers = leader.reading.waiting.iter().map(|read| read.caller);
            let here = callers.filter_map(|caller| match caller {
                Caller::Here(id) => Some(id),
                Caller::At(_) => None,
            });
            here.collect()
        }
        Role::Follower(_) | Role::PreCandidate(_) | Role::Candidate(_) => Vec::new(),
    };
    let waits = |(id, _, index): &(ProposalId, Bytes, Option<LogIndex>)| {
        let rounds = in_rounds.iter().filter(|waiting| *waiting == id).count();
        let entries = proposals.iter().filter(|(_, waiting)| waiting == id).count();
        let forwarded = state.volatile.passed_on.iter();
        let forwarded = forwarded.filter(|forwarded| forwarded.id == *id).count();
        // The leader may have named an index that the log does not have yet.
        let is_open = index.is_none_or(|index| index > state.volatile.applied);
        is_open && rounds + entries + forwarded + usize::from(index.is_some()) == 1
    };
    let is_read = |id: &ProposalId| reads.iter().any(|(read, _, _)| read == id);
    if reads.iter().all(waits)
        && in_rounds.iter().all(is_read)
        && reads.is_sorted_by(|(earlier, ..), (later, ..)| earlier < later)
    {
        Ok(())
    } else {
        Err(StartError::Image(
            "each read must wait for exactly one event that can still happen",
        ))
    }
}

/// Rebuilds the state machine from the snapshot and the applied part of the log. Also restarts the
/// snapshot that was being taken at its index.
fn replayed<M: StateMachine + Default>(
    state: &State,
    taking: Option<LogIndex>,
    executed_again: &[LogIndex],
) -> Result<(Sessions<M>, Option<SnapshotInProgress>), StartError> {
    let (mut machine, mut begun) = (Sessions::around(M::default()), None);
    let snapshot = state.persistent.snapshot.as_ref();
    let first = snapshot.map(|snapshot| snapshot.last.index.next());
    let first = first.unwrap_or(LogIndex::GENESIS.next());
    let is_possible = |index: LogIndex| index >= first && index <= state.volatile.applied;
    if !taking.is_none_or(is_possible) {
        return Err(StartError::Image(
            "the snapshot that is being taken must end at an applied entry",
        ));
    }
    if let Some(snapshot) = snapshot {
        snapshot::restore(&mut machine, &snapshot.data)?;
    }
    let applied = state.persistent.log.iter();
    let applied = applied.skip_while(|(index, _)| *index < first);
    for (index, entry) in applied.take_while(|(index, _)| *index <= state.volatile.applied) {
        let check = if executed_again.contains(&index) {
            SerialCheck::Broken
        } else {
            SerialCheck::Kept
        };
        machine.apply(index, &entry.payload, check);
        if taking == Some(index) {
            begun = Some(SnapshotInProgress::begin(&mut machine, index));
        }
    }
    Ok((machine, begun))
}
