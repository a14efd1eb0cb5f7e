//! Benchmark `sim`: the playground's world without a screen.

use std::time::{Duration, Instant};

use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, Settings, World, WorldOptions};

use super::BenchError;
use super::report::SimulatedReport;

/// Simulated time between two commands.
const COMMAND_INTERVAL: Duration = Duration::from_millis(1);

/// Simulated time between two readings of the real clock.
const STEP: Duration = Duration::from_millis(100);

/// Real time for which one world runs before the next one does. The worlds take turns, so that
/// other work on the machine affects all of them alike.
const TURN: Duration = Duration::from_millis(20);

pub(super) fn measure(nodes: u64, duration: Duration) -> Result<SimulatedReport, BenchError> {
    let mut worlds = [
        MeasuredWorld::new(nodes, ClientLoad::Idle)?,
        MeasuredWorld::new(nodes, ClientLoad::Idle)?.without_checks(),
        MeasuredWorld::new(nodes, ClientLoad::Busy)?,
        MeasuredWorld::new(nodes, ClientLoad::Busy)?.without_checks(),
    ];
    let started = Instant::now();
    while started.elapsed() < duration {
        worlds.iter_mut().for_each(MeasuredWorld::take_turn);
    }
    let [idle, idle_unchecked, busy, busy_unchecked] = worlds.map(|world| world.rate());
    Ok(SimulatedReport {
        peer: "raft-play",
        mode: "sim",
        nodes,
        idle_s_per_s: idle,
        idle_oracles_percent: additional_percent(idle, idle_unchecked),
        busy_s_per_s: busy,
        busy_oracles_percent: additional_percent(busy, busy_unchecked),
    })
}

/// Returns how much longer the same work takes at `rate` than at `higher_rate`, in per cent.
fn additional_percent(rate: f64, higher_rate: f64) -> f64 {
    (higher_rate / rate - 1.0) * 100.0
}

/// Work of the clients.
#[derive(Clone, Copy)]
enum ClientLoad {
    /// No requests.
    Idle,
    /// One command per [`COMMAND_INTERVAL`].
    Busy,
}

struct MeasuredWorld {
    world: World<KeyValue>,
    load: ClientLoad,
    /// Number of commands so far.
    commands: u64,
    /// Real time for which the world has run.
    spent: Duration,
}

impl MeasuredWorld {
    fn new(nodes: u64, load: ClientLoad) -> Result<Self, BenchError> {
        let mut world = World::new(WorldOptions {
            nodes,
            seed: 1,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        })?;
        world.keep_no_records();
        Ok(Self {
            world,
            load,
            commands: 0,
            spent: Duration::ZERO,
        })
    }

    fn without_checks(mut self) -> Self {
        self.world.watch_nothing();
        self
    }

    fn take_turn(&mut self) {
        let started = Instant::now();
        while started.elapsed() < TURN {
            self.step();
        }
        self.spent += started.elapsed();
    }

    fn step(&mut self) {
        let until = self.world.now().after(STEP);
        match self.load {
            ClientLoad::Idle => self.world.run_into(until, u32::MAX),
            ClientLoad::Busy => {
                while self.world.now() < until {
                    self.commands += 1;
                    let command = format!("x={}", self.commands);
                    // Fails if the cluster has no leader at the moment. Then this command is
                    // skipped.
                    drop(self.world.command(Command::Propose { to: None, command }));
                    let next = self.world.now().after(COMMAND_INTERVAL).min(until);
                    self.world.run_into(next, u32::MAX);
                }
            }
        }
    }

    /// Returns the simulated seconds per second.
    fn rate(&self) -> f64 {
        let simulated = Duration::from_nanos(self.world.now().nanos());
        simulated.as_secs_f64() / self.spent.as_secs_f64()
    }
}
