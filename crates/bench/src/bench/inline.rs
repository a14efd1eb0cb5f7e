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
use super::work::{Digest, LatencyMeter, command};
use super::{BenchError, Workload};

/// Number of entries after which the log is compacted again.
const COMPACTION_INTERVAL: u64 = 1 << 12;

/// Number of entries that a compaction keeps.
const RETAINED: u64 = 1 << 12;

/// The election timers never expire, because every message arrives at once.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);

/// Simulated time between two heartbeats.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// Number of heartbeats between two readings of the real clock.
const ROUNDS: u64 = 1_000;

pub(super) fn measure(work: &Workload) -> Result<Report, BenchError> {
    let mut cluster = SingleThreadCluster::new(work.nodes);
    cluster.run_windows(work, LatencyMeter::warm_up(work))?;
    let (elapsed, latencies) = cluster.run_windows(work, LatencyMeter::of(work))?.finish();
    cluster.check()?;
    Ok(Report::of(work, "inline", elapsed, &latencies))
}

/// Measures a cluster without clients for at least `duration`.
pub(super) fn measure_idle(nodes: u64, duration: Duration) -> Result<IdleReport, BenchError> {
    let mut cluster = SingleThreadCluster::new(nodes);
    let (started, from) = (Instant::now(), cluster.now);
    while started.elapsed() < duration {
        for _ in 0..ROUNDS {
            cluster.pass_time()?;
        }
    }
    let simulated = cluster.now.since(from);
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
    out: Output,
    /// True if the node has absorbed an input and must act on it.
    has_input: bool,
    /// When the election timer expires.
    election: Option<LocalTime>,
    /// When the heartbeat timer expires.
    heartbeat: Option<LocalTime>,
}

struct SingleThreadCluster {
    now: LocalTime,
    members: Vec<SingleThreadNode>,
    /// Number of proposed commands.
    proposed: u64,
    /// Number of proposals that the leader answered.
    appended: u64,
}

impl SingleThreadCluster {
    /// Creates a cluster that is led by the first node.
    fn new(nodes: u64) -> Self {
        let now = LocalTime::default();
        let ids = || (1..=nodes).map(NodeId::new);
        let mut cluster = Self {
            now,
            members: ids()
                .map(|id| SingleThreadNode::new(id, Configuration::of_voters(ids())))
                .collect(),
            proposed: 0,
            appended: 0,
        };
        cluster.members[0].absorb(now, Input::ElectionTimeout);
        cluster.run();
        cluster
    }

    fn run_windows(&mut self, work: &Workload, mut meter: LatencyMeter) -> Result<LatencyMeter, BenchError> {
        let mut now = Instant::now();
        loop {
            let window = meter.allows(work.inflight, now);
            if window == 0 {
                return Ok(meter);
            }
            let sent = now;
            let numbers = self.proposed..self.proposed + window;
            let input = Input::ProposeMany {
                first: ProposalId::new(self.proposed),
                commands: numbers.map(|number| command(number, work.payload)).collect(),
            };
            self.members[0].absorb(self.now, input);
            self.proposed += window;
            self.run();
            let leader = &self.members[0];
            // The first entry of the leader is not a command.
            let applied = leader.raft.state().volatile.applied.number() - 1;
            if applied != self.proposed || self.appended != self.proposed {
                return Err(BenchError::LeaderLost);
            }
            now = Instant::now();
            meter.done(usize::try_from(window).unwrap_or(usize::MAX), sent, now);
        }
    }

    /// Delivers messages and lets the nodes act until no work is left.
    fn run(&mut self) {
        loop {
            let mut is_idle = true;
            for place in 0..self.members.len() {
                let member = &mut self.members[place];
                if !member.inbox.is_empty() {
                    let mut inbox = std::mem::take(&mut member.inbox);
                    for envelope in inbox.drain(..) {
                        member.absorb(self.now, Input::Receive(Inbound::received(envelope)));
                    }
                    member.inbox = inbox;
                }
                while std::mem::take(&mut self.members[place].has_input) {
                    is_idle = false;
                    self.act(place);
                }
            }
            if is_idle {
                return;
            }
        }
    }

    /// Lets a node act, and delivers its messages to the inboxes of the others.
    fn act(&mut self, place: usize) {
        let member = &mut self.members[place];
        let mut out = std::mem::take(&mut member.out);
        member.raft.flush(&mut out);
        self.appended += out.answers.len() as u64;
        out.answers.clear();
        let mut proof = None;
        if let Some(write) = out.write.take() {
            let pending = member.driver.begin(&write).expect("memory does not fail");
            proof = member
                .driver
                .complete(pending.sync())
                .expect("memory does not fail");
        }
        let released = member.driver.proof();
        for held in out.messages.drain(..) {
            let envelope = held
                .release(&released)
                .expect("the write is durable")
                .into_inner();
            let to = usize::try_from(envelope.to.number()).expect("a cluster has few nodes") - 1;
            self.members[to].inbox.push(envelope);
        }
        let is_single = self.members.len() == 1;
        let member = &mut self.members[place];
        if let Some(commit) = out.commit.take() {
            member.apply(commit);
            member
                .raft
                .absorb(self.now, Input::Applied(commit), &mut NoopObserver);
            member.compact(self.now);
        }
        if let Some(proof) = proof {
            // The leader counts its own copy when a response arrives. A single node gets no
            // responses, so it must act again now.
            member
                .raft
                .absorb(self.now, Input::Durable(proof), &mut NoopObserver);
            member.has_input |= is_single;
        }
        member.out = out;
        member.set_timers(self.now);
    }

    /// Advances the time to the next timer that expires, and processes the consequences.
    fn pass_time(&mut self) -> Result<(), BenchError> {
        let next = self.members.iter().filter_map(SingleThreadNode::next_timer).min();
        self.now = next.ok_or(BenchError::LeaderLost)?;
        for member in &mut self.members {
            member.handle_expired_timers(self.now);
        }
        self.run();
        let is_led = self.members[0].raft.is_leader();
        is_led.then_some(()).ok_or(BenchError::LeaderLost)
    }

    /// Checks that all state machines have the same state.
    fn check(&mut self) -> Result<(), BenchError> {
        // The heartbeat tells the followers the last commit index.
        self.members[0].absorb(self.now, Input::HeartbeatTimeout);
        self.run();
        let states = || self.members.iter().map(|member| member.machine.bytes());
        let is_same = states().zip(states().skip(1)).all(|(one, next)| one == next);
        is_same.then_some(()).ok_or(BenchError::Differing)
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
                compaction: Compaction::of(None, None, RETAINED),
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
            out: Output::default(),
            has_input: false,
            election: None,
            heartbeat: None,
        }
    }

    /// Changes the timers as the algorithm asked for it.
    fn set_timers(&mut self, now: LocalTime) {
        let set = |timer: &mut Option<LocalTime>, change: Option<TimerChange>, timeout: Duration| match change
        {
            Some(TimerChange::Restart) => *timer = Some(now.after(timeout)),
            Some(TimerChange::Stop) => *timer = None,
            None => {}
        };
        set(&mut self.election, self.out.election.take(), ELECTION_TIMEOUT);
        set(&mut self.heartbeat, self.out.heartbeat.take(), HEARTBEAT_INTERVAL);
    }

    /// Returns when the next timer expires.
    fn next_timer(&self) -> Option<LocalTime> {
        self.election.into_iter().chain(self.heartbeat).min()
    }

    fn handle_expired_timers(&mut self, now: LocalTime) {
        let has_expired = |timer: &mut LocalTime| *timer <= now;
        if self.heartbeat.take_if(has_expired).is_some() {
            self.absorb(now, Input::HeartbeatTimeout);
        }
        if self.election.take_if(has_expired).is_some() {
            self.absorb(now, Input::ElectionTimeout);
        }
    }

    fn absorb(&mut self, now: LocalTime, input: Input) {
        self.raft.absorb(now, input, &mut NoopObserver);
        self.has_input = true;
    }

    fn apply(&mut self, commit: LogIndex) {
        let state = self.raft.state();
        let mut next = state.volatile.applied.next();
        while next <= commit {
            let run = state.persistent.log.run_from(next);
            for (_, entry) in run.iter().take_while(|(index, _)| *index <= commit) {
                if let Some(command) = entry.payload.command() {
                    self.machine.take(command);
                }
            }
            next = run.last_index().next();
        }
    }

    /// Takes a snapshot if the log is long enough. The algorithm then compacts the log.
    fn compact(&mut self, now: LocalTime) {
        let state = self.raft.state();
        if state.persistent.log.len() >= COMPACTION_INTERVAL + RETAINED {
            let index = state.volatile.applied;
            let data = bytes::Bytes::copy_from_slice(&self.machine.bytes());
            self.absorb(
                now,
                Input::SnapshotTaken {
                    index,
                    data: data.into(),
                },
            );
        }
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
            let from = cluster.now;
            // 50 heartbeats, ten per second.
            for _ in 0..50 {
                cluster.pass_time().expect("the leader stays");
            }
            assert_eq!(cluster.now.since(from), Duration::from_secs(5), "{nodes} nodes");
            for member in &cluster.members {
                assert_eq!(member.raft.state().persistent.metadata.term, Term::new(1));
            }
            // Every follower has just received a heartbeat, so its election timer was restarted.
            let restarted = Some(cluster.now.after(ELECTION_TIMEOUT));
            let mut followers = cluster.members.iter().skip(1);
            assert!(followers.all(|member| member.election == restarted));
        }
    }
}
