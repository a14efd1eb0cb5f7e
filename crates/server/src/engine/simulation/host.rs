//! One simulated server. It does in ticks what the threads of a real one do.

use std::collections::{BTreeSet, VecDeque};
use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Waker};
use std::time::Duration;

use fastrand::Rng;
use raft_consensus::durable::{Inbound, Pending, Store};
use raft_consensus::types::{
    Address, ClientRequest, Configuration, Envelope, Incarnation, LocalTime, LogIndex, NodeId, ProposalId,
};
use raft_consensus::{Compaction, Limits, NoopObserver, Role, State, TimerChange};

use super::machine::{IS_UPGRADED, UpgradableCounter};
use super::{ELECTION_TIMEOUT, SimulationViolation};
use crate::engine::admission::{self, AdmissionVerdict, WriteAdmission};
use crate::engine::deferring::DeferringWal;
use crate::engine::transfer::LeaderSuccessor;
use crate::node::cache::{EntryCache, bytes_in_memory};
use crate::node::shortage::Shortage;
use crate::node::snapshot::{PieceJob, PieceKeeper, SnapshotJob, SnapshotWritten};
use crate::node::{Applying, ClientAnswer, Effects, Node, NodeInput, Worked, first_nodes};
use crate::options::DEFAULT_WAL;
use crate::storage::simulated::SimulatedDisk;
use crate::storage::space::{DiskSpace, DiskSpaceProbe};
use crate::storage::wal::WalOptions;
use crate::{ServerOptions, Typed};

const MEMORY_LIMIT: u64 = 64 << 10;
const KEPT_FOR_FOLLOWERS: u64 = 256 << 10;
const SPARE_BYTES_MAX: u64 = 1 << 10;
const VOLUME_BYTES: u64 = 8 << 20;
const HEARTBEAT: u64 = ELECTION_TIMEOUT / 10;

type SimulatedHostWal = DeferringWal<SimulatedDisk>;
pub(super) type SimulatedNodeInput = NodeInput<SimulatedHostWal>;
type HostAnswers = Vec<(ProposalId, ClientAnswer)>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum InjectedHostFault {
    /// The power has failed.
    Down,
    CutOff,
    SlowDisk,
    HangingDisk,
    /// Other files have taken all but the last quarter of the reserve.
    FullDisk,
    SlowMachine,
    FailingSnapshots,
    HangingSnapshots,
}

/// Properties of a server that are not faults.
#[derive(Clone, Copy, Debug)]
pub(super) struct SimulatedHostProperties {
    pub(super) has_cache: bool,
    pub(super) applies_apart: bool,
    pub(super) restore_time: u64,
}

pub(super) struct SimulatedHost {
    options: ServerOptions,
    founders: Configuration,
    properties: SimulatedHostProperties,
    faults: BTreeSet<InjectedHostFault>,
    random: Rng,
    is_upgraded: bool,
    incarnation: Incarnation,
    /// The disk at the last crash.
    disk: SimulatedDisk,
    volume_bytes: u64,
    free_bytes: Arc<AtomicU64>,
    restores: u64,
    snapshot_failures: Vec<String>,
    process: Option<SimulatedProcess>,
}

enum SimulatedSnapshotJob {
    Snapshot(SnapshotJob),
    Piece(PieceJob),
}

/// The state that a crash loses. A time in a field is the end of that work or timer.
struct SimulatedProcess {
    node: Node<Typed<UpgradableCounter>, SimulatedHostWal>,
    effects: Effects<SimulatedHostWal>,
    admission: WriteAdmission<SimulatedHostWal>,
    inputs: Vec<SimulatedNodeInput>,
    election: Option<u64>,
    heartbeat: Option<u64>,
    queued_syncs: Vec<Pending<SimulatedHostWal>>,
    running_sync: Option<(u64, Vec<Pending<SimulatedHostWal>>)>,
    running_work: Option<(u64, Worked<Typed<UpgradableCounter>>)>,
    snapshot_jobs: VecDeque<SimulatedSnapshotJob>,
    keeper: PieceKeeper,
    reads: VecDeque<LogIndex>,
}

fn local_time(ticks: u64) -> LocalTime {
    LocalTime::default().after(Duration::from_millis(ticks))
}

impl SimulatedHost {
    pub(super) fn new(id: NodeId, count: u64, properties: SimulatedHostProperties, random: Rng) -> Self {
        let mut options = ServerOptions::new(id, Address::new("unused").unwrap());
        options.election_timeout = Duration::from_millis(ELECTION_TIMEOUT);
        options.heartbeat_interval = Duration::from_millis(HEARTBEAT);
        options.memory_limit = Some(MEMORY_LIMIT);
        options.limits.compaction = Compaction::of(None, Some(MEMORY_LIMIT / 4), 16);
        options.limits.chunk_bytes = 400;
        options.limits.command_bytes = 400;
        options.wal = WalOptions {
            segment_bytes: 4 << 10,
            room_bytes: 0,
        };
        if properties.applies_apart {
            options.applying = Applying::Apart;
        }

        Self {
            options,
            founders: Configuration::of_voters(first_nodes(count)),
            properties,
            faults: BTreeSet::new(),
            random,
            is_upgraded: false,
            incarnation: Incarnation::default(),
            disk: SimulatedDisk::new(),
            volume_bytes: VOLUME_BYTES,
            free_bytes: Arc::new(AtomicU64::new(VOLUME_BYTES)),
            restores: 0,
            snapshot_failures: Vec::new(),
            process: None,
        }
    }

    /// Gives a server that has not started yet the default limits and the disk that the manual recommends for
    /// `state_bytes`. The sizes of a real server are divided by `scale`.
    pub(super) fn scale_real_server(&mut self, state_bytes: u64, scale: u64, restore_time: u64) {
        self.properties.has_cache = true;
        self.properties.restore_time = restore_time;
        self.volume_bytes = 3 * state_bytes + (256 << 20) / scale;
        self.disk.set_capacity(Some(self.volume_bytes));
        self.options.wal.segment_bytes = DEFAULT_WAL.segment_bytes / scale;

        let limits = &mut self.options.limits;
        limits.command_bytes = Limits::default().command_bytes / scale;
        // A real server with a large state waits for as many bytes of entries as its snapshot has.
        limits.compaction.weight = Some(state_bytes.max((64 << 20) / scale));
        // Only one chunk is in flight, so small ones would leave the link idle.
        limits.chunk_bytes = 2 << 10;
    }

    pub(super) fn state(&self) -> Option<&State> {
        Some(self.process.as_ref()?.node.state())
    }

    pub(super) fn snapshot(&self) -> Option<LogIndex> {
        Some(self.state()?.persistent.snapshot.as_ref()?.last.index)
    }

    /// Returns how often the state machine has begun to restore a snapshot of a leader.
    pub(super) fn restores(&self) -> u64 {
        self.restores
    }

    /// Returns what a real server would have logged about its snapshots.
    pub(super) fn snapshot_failures(&self) -> &[String] {
        &self.snapshot_failures
    }

    pub(super) fn is_disk_short(&self, now: u64) -> bool {
        let shortage = self
            .process
            .as_ref()
            .and_then(|process| process.node.shortage(local_time(now)));
        shortage == Some(Shortage::Disk)
    }

    /// Runs the application's code in this server's version from now on.
    pub(super) fn activate_version(&self) {
        IS_UPGRADED.set(self.is_upgraded);
    }

    fn has_fault(&self, fault: InjectedHostFault) -> bool {
        self.faults.contains(&fault)
    }

    fn with_disk<T>(&mut self, work: impl FnOnce(&mut SimulatedDisk) -> T) -> T {
        match &self.process {
            Some(process) => process.node.store().with_disk(work),
            None => work(&mut self.disk),
        }
    }

    pub(super) fn inject(&mut self, fault: InjectedHostFault) {
        self.faults.insert(fault);
        if fault == InjectedHostFault::Down {
            self.disk = self.with_disk(|disk| disk.clone());
            self.disk.power_cut_losing_everything();
            self.process = None;
            // The operator upgrades the application, or rolls it back.
            self.is_upgraded = self.random.bool();
        } else if fault == InjectedHostFault::FullDisk {
            let left = VOLUME_BYTES / 32 + self.random.u64(..4 << 10);
            self.fill_disk(left);
        }
    }

    /// Leaves the server its reserve, room for the state, and less room for the log than it would take.
    pub(super) fn tighten_disk(&mut self) {
        let room = 1 << self.random.u8(13..18);
        self.with_disk(|disk| disk.set_capacity(Some(VOLUME_BYTES / 8 + room)));
    }

    /// Lets other files take all but `free_bytes` of the disk.
    pub(super) fn fill_disk(&mut self, free_bytes: u64) {
        self.with_disk(|disk| disk.set_capacity(Some(disk.used() + free_bytes)));
    }

    /// Ends the faults, but leaves the disk as small as it is.
    pub(super) fn end_faults(&mut self) {
        self.faults.clear();
    }

    /// Ends the faults, and removes the limit of the disk.
    pub(super) fn repair(&mut self) {
        self.end_faults();
        self.with_disk(|disk| disk.set_capacity(None));
    }

    pub(super) fn receive(&mut self, envelope: Envelope) {
        if !self.has_fault(InjectedHostFault::CutOff) {
            let cluster = self.options.cluster;
            let message = Inbound::received(envelope);
            self.submit(NodeInput::Receive { cluster, message });
        }
    }

    pub(super) fn submit(&mut self, input: SimulatedNodeInput) {
        if let Some(process) = &mut self.process {
            process.inputs.push(input);
        }
    }

    /// Returns the messages that leave the server, and its answers to clients.
    pub(super) fn tick(&mut self, now: u64) -> Result<(Vec<Envelope>, HostAnswers), SimulationViolation> {
        if self.has_fault(InjectedHostFault::Down) {
            return Ok((Vec::new(), Vec::new()));
        }

        let size = self.volume_bytes;
        let free = self.with_disk(|disk| disk.capacity().unwrap_or(size).saturating_sub(disk.used()));
        self.free_bytes.store(free, Ordering::Relaxed);

        self.activate_version();
        let id = self.options.id;
        let stopped = |error: Box<dyn Error>| SimulationViolation::Stopped(id, error.to_string());
        let mut process = self
            .process
            .take()
            .map_or_else(|| self.start(now), Ok)
            .map_err(stopped)?;
        process.node.set_space(DiskSpace { size, free }, local_time(now));
        self.step(&mut process, now).map_err(stopped)?;
        if process.node.take_contradicting_leader().is_some() {
            return Err(SimulationViolation::FalseAlarm(id));
        }

        if self.has_fault(InjectedHostFault::CutOff) {
            process.effects.sent.clear();
        }
        let sent = process.effects.sent.drain(..);
        let sent = sent.map(|sent| sent.message.into_inner()).collect();
        let answers = std::mem::take(&mut process.effects.answers);
        let bytes = bytes_in_memory(&process.node.state().persistent.log);
        self.process = Some(process);

        // The rest of the limit belongs to the reads.
        if bytes > MEMORY_LIMIT / 8 * 7 {
            return Err(SimulationViolation::Memory(id, bytes));
        }
        Ok((sent, answers))
    }

    fn start(&mut self, now: u64) -> Result<SimulatedProcess, Box<dyn Error>> {
        self.incarnation = self.incarnation.next();
        let settings = self
            .options
            .node_settings(self.founders.clone(), self.incarnation);
        let free_bytes = Arc::clone(&self.free_bytes);
        let size = self.volume_bytes;
        let volume = DiskSpaceProbe::new(move || DiskSpace {
            size,
            free: free_bytes.load(Ordering::Relaxed),
        });

        let cache = self
            .properties
            .has_cache
            .then(|| EntryCache::with_limits(KEPT_FOR_FOLLOWERS, SPARE_BYTES_MAX));
        let cached = if cache.is_some() {
            self.options.budget().cache_bytes(&self.options.limits)
        } else {
            u64::MAX
        };
        let (store, content, _) = DeferringWal::open(self.disk.clone(), volume, &settings, cached)?;
        let (mut node, effects) = Node::with_store(settings, store, content, Typed::default())?;
        node.configure_as_real_server(&self.options, cache);

        let mut process = SimulatedProcess {
            node,
            effects,
            admission: WriteAdmission::new(self.options.election_timeout),
            inputs: Vec::new(),
            election: None,
            heartbeat: None,
            queued_syncs: Vec::new(),
            running_sync: None,
            running_work: None,
            snapshot_jobs: VecDeque::new(),
            keeper: PieceKeeper::default(),
            reads: VecDeque::new(),
        };
        process.set_timers(now, self.draw_election_timeout());
        Ok(process)
    }

    fn step(&mut self, process: &mut SimulatedProcess, now: u64) -> Result<(), Box<dyn Error>> {
        if !self.has_fault(InjectedHostFault::HangingDisk) {
            self.run_disk_threads(process, now)?;
        }
        if let Some((_, worked)) = process.running_work.take_if(|(due, _)| *due <= now) {
            let effects = &mut process.effects;
            process
                .node
                .take_back(local_time(now), worked, effects, &mut NoopObserver)?;
        }
        process.expire_timers(now);
        process.admit_inputs(local_time(now))?;

        // As in `Engine::step_node_until_no_work_is_left`, other threads start before postponed entries are
        // applied.
        let timeout = self.draw_election_timeout();
        let mut sent = Vec::new();
        let mut must_still_apply = true;
        while must_still_apply {
            let SimulatedProcess { node, effects, .. } = process;
            must_still_apply = node.act_and_postpone_applying(local_time(now), effects, &mut NoopObserver)?;
            sent.append(&mut effects.sent);
            self.execute_effects(process, now);
            process.set_timers(now, timeout);
        }
        process.effects.sent = sent;
        Ok(())
    }

    fn execute_effects(&mut self, process: &mut SimulatedProcess, now: u64) {
        self.run_apply_thread(process, now);
        let effects = &mut process.effects;
        process
            .queued_syncs
            .extend(effects.write.take().map(|(_, pending)| pending));
        process
            .snapshot_jobs
            .extend(effects.pieces.drain(..).map(SimulatedSnapshotJob::Piece));
        process.reads.extend(process.node.take_entry_reads());
        self.snapshot_failures.extend(effects.snapshot_failure.take());
        effects.commit = None;
        effects.routes.clear();
    }

    /// A tick draws once, however many steps it has. So a seed keeps its later faults.
    fn draw_election_timeout(&mut self) -> u64 {
        ELECTION_TIMEOUT + self.random.u64(..ELECTION_TIMEOUT * 4 / 10)
    }

    /// Does the work of the threads for syncs, snapshots and reads.
    fn run_disk_threads(&mut self, process: &mut SimulatedProcess, now: u64) -> Result<(), Box<dyn Error>> {
        if let Some((_, group)) = process.running_sync.take_if(|(due, _)| *due <= now) {
            process
                .inputs
                .extend(Pending::sync_all(group).map(NodeInput::Synced));
        }
        let disk_delay = if self.has_fault(InjectedHostFault::SlowDisk) {
            ELECTION_TIMEOUT / 4
        } else {
            1
        };
        if process.running_sync.is_none() && !process.queued_syncs.is_empty() {
            process.running_sync = Some((now + disk_delay, std::mem::take(&mut process.queued_syncs)));
        }

        if !now.is_multiple_of(disk_delay) {
            return Ok(());
        }
        if let Some(first) = process.reads.pop_front() {
            let read = process.node.store().log_reader().unwrap().read(first);
            process.node.on_entries_read(first, read)?;
        }

        let runs_snapshot_job = !self.has_fault(InjectedHostFault::HangingSnapshots) && self.random.bool();
        if runs_snapshot_job && let Some(job) = process.snapshot_jobs.pop_front() {
            let result = match job {
                SimulatedSnapshotJob::Snapshot(job) => {
                    Some(NodeInput::SnapshotWritten(self.write_snapshot(job, process, now)))
                }
                SimulatedSnapshotJob::Piece(job) => process.keeper.keep(job).map(NodeInput::SnapshotReceived),
            };
            process.inputs.extend(result);
        }
        Ok(())
    }

    /// Runs a job, and lets the node measure its volume with both snapshots on it.
    ///
    /// A real server has the new file by now. The simulated disk gets it only with the next write to the log.
    fn write_snapshot(&self, job: SnapshotJob, process: &mut SimulatedProcess, now: u64) -> SnapshotWritten {
        let mut snapshot_bytes = 0;
        let written = job.run_counting(|part_bytes| {
            let has_failed = self.has_fault(InjectedHostFault::FailingSnapshots);
            if !has_failed {
                snapshot_bytes += part_bytes as u64;
            }
            has_failed
        });

        let size = self.volume_bytes;
        let free = self
            .free_bytes
            .load(Ordering::Relaxed)
            .saturating_sub(snapshot_bytes);
        process.node.set_space(DiskSpace { size, free }, local_time(now));
        written
    }

    /// Does the work of the apply thread. The node gets the result later.
    fn run_apply_thread(&mut self, process: &mut SimulatedProcess, now: u64) {
        if process
            .node
            .is_snapshot_made(&mut Context::from_waker(Waker::noop()))
        {
            let job = process.node.write_snapshot(&mut process.effects);
            process
                .snapshot_jobs
                .extend(job.map(SimulatedSnapshotJob::Snapshot));
        }

        let Some(work) = process.node.take_work() else {
            return;
        };
        let is_slow = self.has_fault(InjectedHostFault::SlowMachine);
        let worked = work.run_while(|| !is_slow);
        let mut time = if is_slow { ELECTION_TIMEOUT / 10 } else { 1 };
        if worked.is_restore() {
            self.restores += 1;
            time = self.properties.restore_time;
        }
        process.running_work = Some((now + time, worked));
    }
}

impl SimulatedProcess {
    fn set_timers(&mut self, now: u64, election_timeout: u64) {
        let timers = [
            (self.effects.election.take(), &mut self.election, election_timeout),
            (self.effects.heartbeat.take(), &mut self.heartbeat, HEARTBEAT),
        ];
        for (change, timer, time) in timers {
            if let Some(change) = change {
                *timer = (change == TimerChange::Restart).then_some(now + time);
            }
        }
    }

    fn expire_timers(&mut self, now: u64) {
        if self.election.take_if(|due| *due <= now).is_some() {
            self.inputs.push(NodeInput::ElectionTimeout);
        }
        if self.heartbeat.take_if(|due| *due <= now).is_some() {
            self.inputs.push(NodeInput::HeartbeatTimeout);
        }
        if self
            .effects
            .waits_due
            .take_if(|due| *due <= local_time(now))
            .is_some()
        {
            self.inputs.push(NodeInput::EndWaits);
        }
    }

    fn absorb(&mut self, now: LocalTime, input: SimulatedNodeInput) -> Result<(), Box<dyn Error>> {
        Ok(self
            .node
            .absorb(now, input, &mut self.effects, &mut NoopObserver)?)
    }

    /// Follows `Engine::submit`, `Engine::on_peer_message` and `Engine::release_waiting_requests`.
    fn admit_inputs(&mut self, now: LocalTime) -> Result<(), Box<dyn Error>> {
        for input in std::mem::take(&mut self.inputs) {
            let accepts_writes =
                matches!(&self.node.state().role, Role::Leader(leader) if leader.transfer.is_none());
            let is_message = matches!(input, NodeInput::Receive { .. });
            match admission::log_bytes_if_subject_to_admission(&input) {
                Some(bytes) if accepts_writes || !is_message => self.admission.add(input, bytes, now),
                Some(_) | None => self.absorb(now, input)?,
            }
        }

        self.admission.end_batch();
        while let Some((request, verdict)) = self
            .admission
            .take_next_admitted_or_refused(&self.node, now, false)
        {
            match verdict {
                AdmissionVerdict::Admitted => self.absorb(now, request)?,
                AdmissionVerdict::Refused(reason) => {
                    self.node
                        .refuse(now, request, reason, &mut self.effects, &mut NoopObserver);
                }
            }
        }

        if self.admission.decide_step_down_for_overload(&self.node, now)
            && let Some(successor) = LeaderSuccessor::next_in_rotation(
                self.node.settings().raft.id,
                self.node.state(),
                now,
                Duration::from_millis(HEARTBEAT),
            )
        {
            let id = ProposalId::new(0);
            let request = ClientRequest::Transfer(successor.id);
            self.absorb(now, NodeInput::Request { id, request })?;
        }
        Ok(())
    }
}

impl fmt::Display for SimulatedHost {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "  {}: {:?}, {:?}, {} restores",
            self.options.id, self.properties, self.faults, self.restores
        )?;
        let Some(State {
            persistent,
            volatile,
            role,
            ..
        }) = self.state()
        else {
            return Ok(());
        };
        write!(
            formatter,
            "\n    {:?} of term {}, entries {} to {}, committed {}, applied {}",
            role.name(),
            persistent.metadata.term,
            persistent.log.first_index(),
            persistent.log.last_index(),
            volatile.commit,
            volatile.applied
        )
    }
}
