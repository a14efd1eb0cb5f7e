//! Simulates what real servers run, and checks their progress.
//!
//! The playground's fuzzer runs the algorithm without limits and without threads. This simulation adds the
//! budget, the safeguards, the cache and the real log store, with tiny limits. Clients never pause. A run has
//! four phases:
//!
//! 1. Faults come and go.
//! 2. All faults end. Each server must catch up. With a cache, it may need at most two restores.
//! 3. The disks have room for the state, but hardly for the log. Writes must resume without an operator, even
//!    if snapshots have failed for long, and then the power.
//! 4. Some faults never end. The healthy majority must serve.
//!
//! No server may exceed its memory limit, stop by itself, or give a wrong answer. The application is a
//! [`Machine`](crate::Machine), which adds these rules:
//!
//! - The cluster's time keeps pace while there is a leader, and never goes back.
//! - At any restart, a server can be upgraded as the manual says, or rolled back.
//! - A command is refused, or arrives as it was sent. Within a session, it takes effect once.
//!
//! [`catching_up`] has further runs, with a large state and a slow link.

mod caller;
mod catching_up;
mod clients;
mod host;
mod machine;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use fastrand::Rng;
use raft_consensus::types::{ClientRequest, Envelope, MembershipChange, NodeId, Term};
use raft_consensus::{ReadWay, Role};

use self::caller::{CommandTimestampSample, SimulatedSessionClient};
use self::catching_up::SlowLink;
use self::clients::SimulatedClients;
use self::host::{InjectedHostFault, SimulatedHost, SimulatedHostProperties};
use crate::AskError;
use crate::node::{ClientAnswer, NodeInput};

/// The election timeout. All times are in ticks of a millisecond.
const ELECTION_TIMEOUT: u64 = 50;

/// The cluster must make each expected progress within this time.
const PROGRESS_DEADLINE: u64 = 200 * ELECTION_TIMEOUT;

/// The time of a command in a session can be this far behind the leader's clock.
const TIME_LAG: u64 = 100 + ELECTION_TIMEOUT / 5;

const TRANSIENT_FAULTS: [InjectedHostFault; 8] = [
    InjectedHostFault::Down,
    InjectedHostFault::CutOff,
    InjectedHostFault::SlowDisk,
    InjectedHostFault::HangingDisk,
    InjectedHostFault::FullDisk,
    InjectedHostFault::SlowMachine,
    InjectedHostFault::FailingSnapshots,
    InjectedHostFault::HangingSnapshots,
];

/// The faults that let a log fill, while the server works otherwise.
const FILLING_FAULTS: [InjectedHostFault; 3] = [
    InjectedHostFault::FullDisk,
    InjectedHostFault::FailingSnapshots,
    InjectedHostFault::HangingSnapshots,
];

#[derive(Debug, thiserror::Error)]
enum SimulationViolation {
    #[error("{0} has stopped: {1}")]
    Stopped(NodeId, String),
    #[error("{0} has raised a false alarm")]
    FalseAlarm(NodeId),
    #[error("the log of {0} takes {1} bytes of memory")]
    Memory(NodeId, u64),
    #[error("request {0} has a wrong result")]
    WrongResult(u64),
    #[error("{0} needs more than two restores")]
    Restores(NodeId),
    #[error("{0} needs {1} restores, although it is faster than the writers")]
    RepeatedRestores(NodeId, u64),
    #[error("the healthy servers {0:?} do not serve")]
    NoProgress(Vec<NodeId>),
    #[error("{0} takes no further snapshot")]
    NoSnapshot(NodeId),
    #[error("the state fits on the disks, but the writes at {0:?} do not resume")]
    DiskStaysShort(Vec<NodeId>),
    #[error("no server answers reads")]
    NoReads,
    #[error("the command of request {0} has changed on its way")]
    ChangedValue(u64),
    #[error("request {0} has an earlier time than the command before it")]
    TimeGoesBack(u64),
    #[error("the cluster's time has advanced by {0:?} in {1} ms with one leader")]
    WrongPace(Duration, u64),
}

struct EngineSimulation {
    random: Rng,
    now: u64,
    hosts: BTreeMap<NodeId, SimulatedHost>,
    /// The messages on their way, by the time of their arrival.
    network: BTreeMap<u64, Vec<Envelope>>,
    clients: SimulatedClients,
    session_clients: BTreeMap<NodeId, SimulatedSessionClient>,
    /// The highest term of any running server.
    newest_term: Option<Term>,
    /// Since when that term has been the newest, with exactly one leader.
    stable_since: u64,
    /// The first command of a session that was sent in this term.
    first_sample_of_term: Option<CommandTimestampSample>,
    has_cache: bool,
    /// Clients do not write while one of these servers reports a short disk, as the manual asks.
    watched_disks: BTreeSet<NodeId>,
    slow_link: Option<SlowLink>,
}

impl EngineSimulation {
    fn new(seed: u64) -> Self {
        let mut random = Rng::with_seed(seed);
        let count = if random.u8(..4) == 0 { 5 } else { 3 };
        let has_cache = random.u8(..4) > 0;
        machine::EXECUTIONS.take();
        machine::STATE_BYTES.set(machine::USUAL_STATE_BYTES);

        let ids = (1..=count).map(NodeId::new);
        let hosts = ids.map(|id| {
            let properties = SimulatedHostProperties {
                has_cache,
                applies_apart: random.bool(),
                // Without a cache, the writes during a restore must fit into memory.
                restore_time: random.u64(
                    1..=if has_cache {
                        12 * ELECTION_TIMEOUT
                    } else {
                        ELECTION_TIMEOUT / 2
                    },
                ),
            };
            (id, SimulatedHost::new(id, count, properties, random.fork()))
        });
        Self {
            hosts: hosts.collect(),
            random,
            now: 0,
            network: BTreeMap::new(),
            clients: SimulatedClients::default(),
            session_clients: BTreeMap::new(),
            newest_term: None,
            stable_since: 0,
            first_sample_of_term: None,
            has_cache,
            watched_disks: BTreeSet::new(),
            slow_link: None,
        }
    }

    /// Advances the time by one tick: delivers messages, sends one client request, and runs all servers.
    fn tick(&mut self) -> Result<(), SimulationViolation> {
        self.now += 1;
        for envelope in self.network.remove(&self.now).unwrap_or_default() {
            self.hosts.get_mut(&envelope.to).unwrap().receive(envelope);
        }

        let server = self.random_server();
        let is_write =
            self.random.u8(..4) > 0 && self.short_disks().is_empty() && self.has_idle_writer(server);
        self.host(server).activate_version();
        let session_client = self.session_clients.entry(server).or_default();
        let in_session = if is_write {
            session_client.next_request(&mut self.clients, self.now, &mut self.random)
        } else {
            None
        };
        let request = in_session.unwrap_or_else(|| self.clients.new_request(server, self.now, is_write));
        self.host(server).submit(request);

        for host in self.hosts.values_mut() {
            let (sent, answers) = host.tick(self.now)?;
            for envelope in sent {
                let departure = match &mut self.slow_link {
                    Some(link) => link.schedule_departure(&envelope, self.now),
                    None => self.now,
                };
                self.network.entry(departure + 2).or_default().push(envelope);
            }
            self.clients.check_answers(answers, self.now)?;
        }
        self.check_session_clients()
    }

    /// Checks the answers within sessions, and that the cluster's time keeps pace under a single leader.
    fn check_session_clients(&mut self) -> Result<(), SimulationViolation> {
        // While a deposed leader runs, it can still give commands their times.
        let is_leader = |host: &&SimulatedHost| {
            host.state()
                .is_some_and(|state| matches!(state.role, Role::Leader(_)))
        };
        if self.newest_term != self.highest_term() || self.hosts.values().filter(is_leader).count() != 1 {
            self.newest_term = self.highest_term();
            self.stable_since = self.now;
            self.first_sample_of_term = None;
        }

        for session_client in self.session_clients.values_mut() {
            let sample = session_client.check_answer(&self.clients, self.now, &mut self.random)?;
            let Some(last) = sample.filter(|sample| sample.sent > self.stable_since) else {
                continue;
            };

            let first = *self.first_sample_of_term.get_or_insert(last);
            let shortest = Duration::from_millis(last.sent.saturating_sub(first.answered + TIME_LAG));
            let longest = Duration::from_millis(last.answered - first.sent + TIME_LAG);
            let advance = last.time.saturating_sub(first.time);
            if !(shortest..=longest).contains(&advance) {
                return Err(SimulationViolation::WrongPace(
                    advance,
                    last.answered - first.sent,
                ));
            }
        }
        Ok(())
    }

    fn short_disks(&self) -> Vec<NodeId> {
        let is_short = |id: &&NodeId| self.hosts[id].is_disk_short(self.now);
        self.watched_disks.iter().filter(is_short).copied().collect()
    }

    fn run_for(&mut self, ticks: u64) -> Result<(), SimulationViolation> {
        (0..ticks).try_for_each(|_| self.tick())
    }

    fn random_server(&mut self) -> NodeId {
        *self.random.choice(self.hosts.keys()).unwrap()
    }

    fn leader(&self) -> Option<NodeId> {
        let states = self
            .hosts
            .iter()
            .filter_map(|(id, host)| Some((*id, host.state()?)));
        let leaders = states.filter(|(_, state)| matches!(state.role, Role::Leader(_)));
        let newest = leaders.max_by_key(|(_, state)| state.persistent.metadata.term);
        newest.map(|(id, _)| id)
    }

    fn highest_term(&self) -> Option<Term> {
        let states = self.hosts.values().filter_map(SimulatedHost::state);
        states.map(|state| state.persistent.metadata.term).max()
    }

    fn host(&mut self, id: NodeId) -> &mut SimulatedHost {
        self.hosts.get_mut(&id).unwrap()
    }

    /// Phase 1: injects and repairs random faults, often at the leader.
    fn run_with_transient_faults(&mut self) -> Result<(), SimulationViolation> {
        for _ in 0..self.random.u8(2..8) {
            let pause = self.random.u64(..6 * ELECTION_TIMEOUT);
            self.run_for(pause)?;

            let server = match self.leader() {
                Some(leader) if self.random.bool() => leader,
                Some(_) | None => self.random_server(),
            };
            let fault = self.random.choice(TRANSIENT_FAULTS).unwrap();
            if self.random.u8(..4) > 0 {
                self.host(server).inject(fault);
            } else {
                self.host(server).repair();
            }
        }
        self.run_for(6 * ELECTION_TIMEOUT)
    }

    /// Phase 2: repairs all servers, and runs until each of them serves.
    fn catch_up(&mut self) -> Result<(), SimulationViolation> {
        self.hosts.values_mut().for_each(SimulatedHost::repair);
        let restores_before: Vec<u64> = self.hosts.values().map(SimulatedHost::restores).collect();
        let term = self.highest_term();
        let served = self.await_service(&self.hosts.keys().copied().collect());

        // Only the leader keeps its log for followers, so each new one can cost a further restore.
        let is_bounded = self.has_cache && self.highest_term() == term;
        if !is_bounded {
            return served;
        }

        let mut hosts = self.hosts.iter().zip(restores_before);
        match hosts.find(|((_, host), before)| host.restores() > before + 2) {
            Some(((id, _), _)) => Err(SimulationViolation::Restores(*id)),
            None => served,
        }
    }

    /// Runs until each of these servers has answered a new read and a new write in good time.
    fn await_service(&mut self, servers: &BTreeSet<NodeId>) -> Result<(), SimulationViolation> {
        let since = self.now;
        loop {
            let is_waiting = |id: &&NodeId| !self.clients.has_served(**id, since);
            let waiting: Vec<NodeId> = servers.iter().filter(is_waiting).copied().collect();
            if waiting.is_empty() {
                return Ok(());
            }
            if self.now > since + PROGRESS_DEADLINE {
                return Err(SimulationViolation::NoProgress(waiting));
            }
            self.run_for(ELECTION_TIMEOUT)?;
        }
    }

    /// Runs until each server has replaced its snapshot, even if earlier attempts have failed.
    fn await_snapshots(&mut self) -> Result<(), SimulationViolation> {
        let since = self.now;
        let before: Vec<_> = self
            .hosts
            .iter()
            .map(|(id, host)| (*id, host.snapshot()))
            .collect();
        for (id, snapshot) in before {
            while self.hosts[&id].snapshot() == snapshot {
                if self.now > since + PROGRESS_DEADLINE {
                    return Err(SimulationViolation::NoSnapshot(id));
                }
                self.run_for(ELECTION_TIMEOUT)?;
            }
        }
        Ok(())
    }

    /// Phase 3: the servers' own logs fill their disks. A follower with a fault can make the leader keep
    /// its entries.
    fn fill_disks(&mut self) -> Result<(), SimulationViolation> {
        self.hosts.values_mut().for_each(SimulatedHost::tighten_disk);
        let mut healthy: BTreeSet<NodeId> = self.hosts.keys().copied().collect();
        let server = self.random_server();
        if self.leader() != Some(server) {
            let fault = self.random.choice([
                InjectedHostFault::HangingDisk,
                InjectedHostFault::HangingSnapshots,
                InjectedHostFault::FullDisk,
            ]);
            self.host(server).inject(fault.unwrap());
            healthy.remove(&server);
        }

        self.await_room(&healthy)
    }

    /// Phase 3, alternative: no server finishes a snapshot, while clients ignore all warnings and fill the
    /// logs.
    fn outlast_snapshots(&mut self) -> Result<(), SimulationViolation> {
        let fault = self
            .random
            .choice([
                InjectedHostFault::FailingSnapshots,
                InjectedHostFault::HangingSnapshots,
            ])
            .unwrap();
        for host in self.hosts.values_mut() {
            host.tighten_disk();
            host.inject(fault);
        }
        self.run_for(120 * ELECTION_TIMEOUT)?;

        // After a power failure, the next leader has a long log to replay.
        let is_power_cut = self.random.bool();
        for host in self.hosts.values_mut() {
            if is_power_cut {
                host.inject(InjectedHostFault::Down);
            }
            host.end_faults();
        }
        self.await_room(&self.hosts.keys().copied().collect())
    }

    /// Runs until the healthy servers serve, with clients that stop writing while a disk is short.
    fn await_room(&mut self, healthy: &BTreeSet<NodeId>) -> Result<(), SimulationViolation> {
        self.watched_disks.clone_from(healthy);
        self.run_for(40 * ELECTION_TIMEOUT)?;
        self.await_service(healthy)
            .map_err(|violation| match self.short_disks() {
                short if short.is_empty() => violation,
                short => SimulationViolation::DiskStaysShort(short),
            })?;

        self.watched_disks.clear();
        self.catch_up()
    }

    /// Phase 4: a minority has faults forever, and an operator tries to remove any server.
    fn lose_minority(&mut self) -> Result<(), SimulationViolation> {
        let mut healthy: BTreeSet<NodeId> = self.hosts.keys().copied().collect();
        for _ in 0..self.hosts.len() / 2 {
            let server = self.random_server();
            let fault = self.random.choice(TRANSIENT_FAULTS).unwrap();
            self.host(server).inject(fault);
            healthy.remove(&server);
        }
        self.run_for(12 * ELECTION_TIMEOUT)?;

        // No safeguard can know that a server which still stores entries will stop. So the operator acts only
        // if the faulty servers store none.
        let durable_indices = |simulation: &Self| -> Vec<_> {
            let faulty = simulation.hosts.iter().filter(|(id, _)| !healthy.contains(id));
            faulty
                .map(|(_, host)| host.state().map(|state| state.volatile.durability.through))
                .collect()
        };
        let before = durable_indices(self);
        self.run_for(4 * ELECTION_TIMEOUT)?;
        let is_trouble_visible = durable_indices(self) == before;

        let removed = self.random_server();
        if is_trouble_visible && let Some(leader) = self.leader() {
            let id = self.clients.next_id();
            let request = ClientRequest::Reconfigure(MembershipChange::Remove(removed));
            self.host(leader).submit(NodeInput::Request { id, request });
            self.run_for(4 * ELECTION_TIMEOUT)?;
            if !matches!(
                self.clients.untracked_answer(id),
                Some(ClientAnswer::ChangeRefused(_))
            ) {
                healthy.remove(&removed);
            }
        }
        self.await_service(&healthy)
    }

    /// Phase 4, alternative: the logs of all followers fill, and then the leader dies.
    fn fill_followers(&mut self) -> Result<(), SimulationViolation> {
        let Some(leader) = self.leader() else {
            return Ok(());
        };
        let followers: BTreeSet<NodeId> = self.hosts.keys().copied().filter(|id| *id != leader).collect();
        let fault = self.random.choice(FILLING_FAULTS).unwrap();
        for &id in &followers {
            self.host(id).inject(fault);
        }
        self.run_for(10 * ELECTION_TIMEOUT)?;
        self.host(leader).inject(InjectedHostFault::Down);

        if self.has_cache && fault != InjectedHostFault::FullDisk {
            return self.await_service(&followers);
        }

        let since = self.now;
        while !followers.iter().any(|id| self.clients.has_read(*id, since)) {
            if self.now > since + PROGRESS_DEADLINE {
                return Err(SimulationViolation::NoReads);
            }
            self.run_for(ELECTION_TIMEOUT)?;
        }
        Ok(())
    }

    fn run(&mut self) -> Result<(), SimulationViolation> {
        self.run_with_transient_faults()?;
        self.catch_up()?;
        self.await_snapshots()?;
        if self.random.u8(..3) == 0 {
            self.outlast_snapshots()?;
        } else {
            self.fill_disks()?;
        }
        self.await_snapshots()?;
        if self.random.u8(..3) == 0 {
            self.fill_followers()
        } else {
            self.lose_minority()
        }
    }
}

fn run_seeds(
    seeds: RangeInclusive<u64>,
    run: impl Fn(&mut EngineSimulation) -> Result<(), SimulationViolation>,
) {
    let failure_of = |seed| {
        let mut simulation = EngineSimulation::new(seed);
        let violation = run(&mut simulation).err()?;
        let hosts: Vec<String> = simulation.hosts.values().map(SimulatedHost::to_string).collect();
        Some(format!(
            "seed {seed}, at {} ms: {violation}\n{}",
            simulation.now,
            hosts.join("\n")
        ))
    };
    let failures: Vec<String> = seeds.filter_map(failure_of).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_healthy_majority_serves_in_twenty_runs() {
    run_seeds(1..=20, EngineSimulation::run);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn two_full_servers_do_not_keep_the_leadership_between_them() {
    run_seeds(918..=918, EngineSimulation::run);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_time_keeps_pace_under_a_leader_that_replays_a_long_log() {
    run_seeds(688..=688, EngineSimulation::run);
}

#[test]
fn a_leader_pauses_a_snapshot_that_a_follower_cannot_store_and_warns_once() {
    let mut simulation = EngineSimulation::new(1);
    simulation.catch_up().unwrap();
    let leader = simulation.leader().unwrap();
    let follower = *simulation.hosts.keys().find(|id| **id != leader).unwrap();
    simulation.host(follower).inject(InjectedHostFault::Down);
    simulation.run_for(20 * ELECTION_TIMEOUT).unwrap();

    simulation.host(follower).repair();
    simulation.host(follower).inject(InjectedHostFault::FullDisk);
    simulation.run_for(60 * ELECTION_TIMEOUT).unwrap();

    let attempts = simulation.host(follower).snapshot_failures().len();
    assert!((3..=8).contains(&attempts), "{attempts} attempts");
    let warnings = simulation.host(leader).snapshot_failures();
    assert!(
        matches!(warnings, [one] if one.contains(&follower.to_string())),
        "{warnings:?}"
    );
    simulation.catch_up().unwrap();
}

/// Returns the error of a read at a follower that has a fault, while the others commit.
fn refusal_of_read_at_follower(cause_fault: impl FnOnce(&mut EngineSimulation, NodeId)) -> String {
    let mut simulation = EngineSimulation::new(1);
    simulation.catch_up().unwrap();
    let leader = simulation.leader().unwrap();
    let follower = *simulation.hosts.keys().find(|id| **id != leader).unwrap();
    cause_fault(&mut simulation, follower);
    simulation.run_for(6 * ELECTION_TIMEOUT).unwrap();

    let id = simulation.clients.next_id();
    let way = ReadWay::Index;
    let query = "count".into();
    simulation
        .host(follower)
        .submit(NodeInput::Read { id, way, query });
    simulation.run_for(6 * ELECTION_TIMEOUT).unwrap();

    let answer = simulation.clients.untracked_answer(id).unwrap();
    let error = AskError::answer_to_result(answer.clone()).unwrap_err();
    assert!(error.is_temporary() && error.had_no_effect(), "{error}");
    error.to_string()
}

#[test]
fn a_follower_with_a_full_disk_names_it_when_it_refuses_a_read() {
    let refusal = refusal_of_read_at_follower(|simulation, follower| {
        simulation.host(follower).inject(InjectedHostFault::FullDisk);
    });
    assert!(refusal.contains("disk is full"), "{refusal}");
}

#[test]
fn a_follower_with_a_full_disk_names_it_when_the_leader_is_gone_too() {
    let refusal = refusal_of_read_at_follower(|simulation, follower| {
        simulation.host(follower).inject(InjectedHostFault::FullDisk);
        simulation.run_for(6 * ELECTION_TIMEOUT).unwrap();
        let leader = simulation.leader().unwrap();
        simulation.host(leader).inject(InjectedHostFault::Down);
    });
    assert!(refusal.contains("disk is full"), "{refusal}");
}

#[test]
fn a_follower_that_lags_says_so_when_it_refuses_a_read() {
    let refusal = refusal_of_read_at_follower(|simulation, follower| {
        simulation.host(follower).inject(InjectedHostFault::HangingDisk);
    });
    assert!(refusal.contains("is behind"), "{refusal}");
}

#[test]
#[ignore = "takes minutes"]
fn a_healthy_majority_serves_in_many_runs() {
    run_seeds(1..=2_000, EngineSimulation::run);
}
