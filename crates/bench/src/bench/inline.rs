//! Benchmarks `inline` and `idle`: the consensus algorithm without threads, network and files.
//!
//! The client proposes a window of commands. The next window begins when all of them are applied.

use std::time::{Duration, Instant};

use raft_consensus::durable::{Driver, Inbound, Metadata};
use raft_consensus::memory::MemoryStore;
use raft_consensus::types::{
    Configuration, Envelope, Incarnation, LocalTime, LogIndex, LogPosition, NodeId, ProposalId,
};
use raft_consensus::{
    Compaction, Input, Limits, Log, NoopObserver, Output, Protections, Raft, RuleSet, Settings, State,
    TimerChange,
};

use super::report::{IdleReport, Report};
use super::work::{Digest, LatencyMeter, build_command};
use super::{BenchError, Workload};

/// Number of entries after which the log is compacted again.
const COMPACTION_INTERVAL: u64 = 1 << 12;

/// Number of entries that a compaction keeps.
const RETAINED_ENTRIES: u64 = 1 << 12;

/// The election timers never expire, because every message arrives at once.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Simulated time between two heartbeats.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// Number of heartbeats between two readings of the real clock.
const HEARTBEATS_PER_CLOCK_CHECK: u64 = 1_000;

/// Index of the leader in [`SingleThreadCluster::members`].
const LEADER: usize = 0;

/// Warms up a cluster, and then measures its throughput and latency.
pub(super) fn measure_throughput(work: &Workload) -> Result<Report, BenchError> {
    let mut cluster = SingleThreadCluster::new(work.nodes);
    cluster.propose_in_windows(work, LatencyMeter::for_warm_up(work))?;

    let meter = cluster.propose_in_windows(work, LatencyMeter::for_measurement(work))?;
    let (elapsed, latencies) = meter.finish();

    cluster.sync_and_check_machines_agree()?;
    Ok(Report::new(work, "inline", elapsed, &latencies))
}

/// Measures the simulated seconds per second of a cluster without clients, for at least `duration`.
pub(super) fn measure_idle_speed(nodes: u64, duration: Duration) -> Result<IdleReport, BenchError> {
    let mut cluster = SingleThreadCluster::new(nodes);
    let started = Instant::now();
    let simulated_start = cluster.now;
    while started.elapsed() < duration {
        for _ in 0..HEARTBEATS_PER_CLOCK_CHECK {
            cluster.advance_to_next_timer()?;
        }
    }

    let simulated = cluster.now.since(simulated_start);
    Ok(IdleReport {
        peer: "raft-play",
        mode: "idle",
        nodes,
        core_idle_s_per_s: simulated.as_secs_f64() / started.elapsed().as_secs_f64(),
    })
}

/// A node with a log store in memory, whose syncs finish at once.
struct SingleThreadNode {
    raft: Raft,
    driver: Driver<MemoryStore>,
    machine: Digest,
    inbox: Vec<Envelope>,
    output: Output,
    /// True if the node has absorbed an input since its output was last processed.
    needs_flush: bool,
    election_deadline: Option<LocalTime>,
    heartbeat_deadline: Option<LocalTime>,
}

/// Nodes that run in turn on one thread. Messages arrive at once.
struct SingleThreadCluster {
    now: LocalTime,
    /// The node with ID `n` has index `n - 1`.
    members: Vec<SingleThreadNode>,
    proposed_count: u64,
    /// Number of proposals that the leader answered.
    answered_count: u64,
}

impl SingleThreadCluster {
    /// Creates a cluster, and elects the first node.
    fn new(nodes: u64) -> Self {
        let now = LocalTime::default();
        let ids = || (1..=nodes).map(NodeId::new);
        let mut cluster = Self {
            now,
            members: ids()
                .map(|id| SingleThreadNode::new(id, Configuration::of_voters(ids())))
                .collect(),
            proposed_count: 0,
            answered_count: 0,
        };

        cluster.members[LEADER].absorb(now, Input::ElectionTimeout);
        cluster.run_until_idle();
        cluster
    }

    /// Proposes `work.inflight` commands at a time, and runs the cluster until they are applied.
    /// Repeats that until `meter` ends the measurement, and returns the meter with the latencies.
    fn propose_in_windows(
        &mut self,
        work: &Workload,
        mut meter: LatencyMeter,
    ) -> Result<LatencyMeter, BenchError> {
        let mut window_start = Instant::now();
        loop {
            let window_size = meter.reserve_commands(work.inflight, window_start);
            if window_size == 0 {
                return Ok(meter);
            }

            let numbers = self.proposed_count..self.proposed_count + window_size;
            let input = Input::ProposeMany {
                first: ProposalId::new(self.proposed_count),
                commands: numbers
                    .map(|number| build_command(number, work.payload))
                    .collect(),
            };
            self.members[LEADER].absorb(self.now, input);
            self.proposed_count += window_size;
            self.run_until_idle();

            // The leader's first entry is not a command.
            let applied_count = self.members[LEADER].raft.state().volatile.applied.number() - 1;
            if applied_count != self.proposed_count || self.answered_count != self.proposed_count {
                return Err(BenchError::LeaderLost);
            }

            let window_end = Instant::now();
            let command_count = usize::try_from(window_size).unwrap_or(usize::MAX);
            meter.record_latency(command_count, window_start, window_end);
            window_start = window_end;
        }
    }

    /// Delivers messages and processes the nodes' output until no work is left.
    fn run_until_idle(&mut self) {
        loop {
            let mut is_idle = true;
            for index in 0..self.members.len() {
                self.members[index].absorb_inbox(self.now);
                while self.members[index].needs_flush {
                    self.members[index].needs_flush = false;
                    self.process_output(index);
                    is_idle = false;
                }
            }
            if is_idle {
                return;
            }
        }
    }

    /// Flushes a node, and carries out its output: writes, messages, commits and timer changes.
    fn process_output(&mut self, index: usize) {
        let member = &mut self.members[index];
        let mut output = std::mem::take(&mut member.output);
        member.raft.flush(&mut output);
        self.answered_count += output.answers.len() as u64;
        output.answers.clear();

        // Write to the log store.
        let mut new_proof = None;
        if let Some(write) = output.write.take() {
            let pending = member.driver.begin(&write).expect("memory does not fail");
            new_proof = member
                .driver
                .complete(pending.sync())
                .expect("memory does not fail");
        }

        // Send the messages. Each is held back until the writes that it depends on are durable.
        let latest_proof = member.driver.proof();
        for message in output.messages.drain(..) {
            let envelope = message
                .release(&latest_proof)
                .expect("the write is durable")
                .into_inner();
            let receiver = usize::try_from(envelope.to.number()).expect("a cluster has few nodes") - 1;
            self.members[receiver].inbox.push(envelope);
        }

        // Apply the committed entries.
        let is_only_node = self.members.len() == 1;
        let member = &mut self.members[index];
        if let Some(commit) = output.commit.take() {
            member.apply_entries_up_to(commit);
            member
                .raft
                .absorb(self.now, Input::Applied(commit), &mut NoopObserver);
            member.snapshot_if_log_is_long(self.now);
        }

        // Report the finished write. The leader counts its own copy when a response arrives. A
        // single node gets no responses, so it must be flushed again.
        if let Some(proof) = new_proof {
            member
                .raft
                .absorb(self.now, Input::Durable(proof), &mut NoopObserver);
            member.needs_flush |= is_only_node;
        }

        // Put the output back, so that its buffers are reused.
        member.output = output;
        member.apply_timer_changes(self.now);
    }

    /// Advances the time to the next timer, and runs the cluster. Fails if the leader is deposed.
    fn advance_to_next_timer(&mut self) -> Result<(), BenchError> {
        let deadlines = self.members.iter().filter_map(SingleThreadNode::next_deadline);
        self.now = deadlines.min().ok_or(BenchError::LeaderLost)?;

        for member in &mut self.members {
            member.handle_expired_timers(self.now);
        }
        self.run_until_idle();

        if !self.members[LEADER].raft.is_leader() {
            return Err(BenchError::LeaderLost);
        }
        Ok(())
    }

    /// Lets the followers catch up, and checks that all state machines have the same state.
    fn sync_and_check_machines_agree(&mut self) -> Result<(), BenchError> {
        // The heartbeat tells the followers the last commit index.
        self.members[LEADER].absorb(self.now, Input::HeartbeatTimeout);
        self.run_until_idle();

        let leader_state = self.members[LEADER].machine.to_bytes();
        if self
            .members
            .iter()
            .any(|member| member.machine.to_bytes() != leader_state)
        {
            return Err(BenchError::Differing);
        }
        Ok(())
    }
}

impl SingleThreadNode {
    fn new(id: NodeId, configuration: Configuration) -> Self {
        let settings = Settings {
            id,
            incarnation: Incarnation::new(1),
            started: LocalTime::default(),
            election_timeout: ELECTION_TIMEOUT,
            protections: Protections::default(),
            auto_promote: false,
            reroute: false,
            drift_ppm: 0,
            limits: Limits {
                entries_per_request: 8192,
                compaction: Compaction::of(None, None, RETAINED_ENTRIES),
                ..Limits::default()
            },
            rules: RuleSet::default(),
        };

        let (driver, _) = Driver::new(MemoryStore, id, settings.incarnation);
        let log = Log::after(LogPosition::GENESIS, configuration.into());
        let state = State::recovered(Metadata::default(), log, None);
        Self {
            raft: Raft::start(settings, state).expect("the initial state is valid"),
            driver,
            machine: Digest::default(),
            inbox: Vec::new(),
            output: Output::default(),
            needs_flush: false,
            election_deadline: None,
            heartbeat_deadline: None,
        }
    }

    /// Restarts or stops the timers, as the node's output requests.
    fn apply_timer_changes(&mut self, now: LocalTime) {
        let deadline_after = |change: TimerChange, timeout: Duration| match change {
            TimerChange::Restart => Some(now.after(timeout)),
            TimerChange::Stop => None,
        };
        if let Some(change) = self.output.election.take() {
            self.election_deadline = deadline_after(change, ELECTION_TIMEOUT);
        }
        if let Some(change) = self.output.heartbeat.take() {
            self.heartbeat_deadline = deadline_after(change, HEARTBEAT_INTERVAL);
        }
    }

    /// Returns when the next timer expires.
    fn next_deadline(&self) -> Option<LocalTime> {
        self.election_deadline
            .into_iter()
            .chain(self.heartbeat_deadline)
            .min()
    }

    fn handle_expired_timers(&mut self, now: LocalTime) {
        let has_expired = |deadline: LocalTime| deadline <= now;
        if self.heartbeat_deadline.is_some_and(has_expired) {
            self.heartbeat_deadline = None;
            self.absorb(now, Input::HeartbeatTimeout);
        }
        if self.election_deadline.is_some_and(has_expired) {
            self.election_deadline = None;
            self.absorb(now, Input::ElectionTimeout);
        }
    }

    /// Passes an input to Raft, and marks the node for a flush.
    fn absorb(&mut self, now: LocalTime, input: Input) {
        self.raft.absorb(now, input, &mut NoopObserver);
        self.needs_flush = true;
    }

    /// Passes all messages in the inbox to Raft.
    fn absorb_inbox(&mut self, now: LocalTime) {
        if self.inbox.is_empty() {
            return;
        }

        let mut inbox = std::mem::take(&mut self.inbox);
        for envelope in inbox.drain(..) {
            self.absorb(now, Input::Receive(Inbound::received(envelope)));
        }
        // Put the empty vector back, so that its allocation is reused.
        self.inbox = inbox;
    }

    /// Applies the commands up to `commit` that the state machine does not have yet.
    fn apply_entries_up_to(&mut self, commit: LogIndex) {
        let state = self.raft.state();
        let mut next_index = state.volatile.applied.next();
        while next_index <= commit {
            // The log hands out its entries in contiguous chunks.
            let chunk = state.persistent.log.run_from(next_index);
            for (_, entry) in chunk.iter().take_while(|(index, _)| *index <= commit) {
                if let Some(command) = entry.payload.command() {
                    self.machine.add_command(command);
                }
            }
            next_index = chunk.last_index().next();
        }
    }

    /// Takes a snapshot if the log is long enough. Raft then compacts the log.
    fn snapshot_if_log_is_long(&mut self, now: LocalTime) {
        let state = self.raft.state();
        if state.persistent.log.len() < COMPACTION_INTERVAL + RETAINED_ENTRIES {
            return;
        }

        let index = state.volatile.applied;
        let data = bytes::Bytes::copy_from_slice(&self.machine.to_bytes()).into();
        self.absorb(now, Input::SnapshotTaken { index, data });
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::Term;

    use super::*;

    #[test]
    fn an_idle_cluster_sends_only_heartbeats() {
        for nodes in [1, 3, 5] {
            let mut cluster = SingleThreadCluster::new(nodes);
            let start = cluster.now;
            // 50 heartbeats, ten per second.
            for _ in 0..50 {
                cluster.advance_to_next_timer().expect("the leader stays");
            }
            assert_eq!(cluster.now.since(start), Duration::from_secs(5), "{nodes} nodes");
            for member in &cluster.members {
                assert_eq!(member.raft.state().persistent.metadata.term, Term::new(1));
            }
            // Every follower has just received a heartbeat, so its election timer was restarted.
            let restarted = Some(cluster.now.after(ELECTION_TIMEOUT));
            let mut followers = cluster.members.iter().skip(1);
            assert!(followers.all(|member| member.election_deadline == restarted));
        }
    }
}
