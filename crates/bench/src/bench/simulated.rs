//! Benchmark `sim`: the playground's world without a screen.

use std::time::{Duration, Instant};

use raft_server::machine::KeyValue;
use raft_simulator::playground::{Command, HostKind, Settings, World, WorldOptions};

use super::BenchError;
use super::report::SimulatedReport;

/// Simulated time between two commands.
const COMMAND_INTERVAL: Duration = Duration::from_millis(1);

/// Simulated time between two readings of the real clock.
const STEP_DURATION: Duration = Duration::from_millis(100);

/// Real time for which one world runs before the next one does. The worlds take turns, so that
/// other work on the machine affects all of them alike.
const TURN_DURATION: Duration = Duration::from_millis(20);

/// Measures four worlds: idle and busy, each with and without the safety checks.
pub(super) fn measure_simulation_speed(
    nodes: u64,
    duration: Duration,
) -> Result<SimulatedReport, BenchError> {
    let mut worlds = [
        MeasuredWorld::new(nodes, ClientLoad::Idle)?,
        MeasuredWorld::new(nodes, ClientLoad::Idle)?.without_checks(),
        MeasuredWorld::new(nodes, ClientLoad::Busy)?,
        MeasuredWorld::new(nodes, ClientLoad::Busy)?.without_checks(),
    ];

    let started = Instant::now();
    while started.elapsed() < duration {
        for world in &mut worlds {
            world.run_for_one_turn();
        }
    }

    let [idle, idle_unchecked, busy, busy_unchecked] =
        worlds.map(|world| world.simulated_seconds_per_second());
    Ok(SimulatedReport {
        peer: "raft-play",
        mode: "sim",
        nodes,
        idle_s_per_s: idle,
        idle_oracles_percent: overhead_percent(idle, idle_unchecked),
        busy_s_per_s: busy,
        busy_oracles_percent: overhead_percent(busy, busy_unchecked),
    })
}

/// Returns how much longer the same work takes at `speed` than at `baseline_speed`, in per cent.
fn overhead_percent(speed: f64, baseline_speed: f64) -> f64 {
    (baseline_speed / speed - 1.0) * 100.0
}

/// Work of the clients.
#[derive(Clone, Copy)]
enum ClientLoad {
    /// No requests.
    Idle,
    /// One command per [`COMMAND_INTERVAL`].
    Busy,
}

/// A simulated cluster with its client, and the real time that it has used.
struct MeasuredWorld {
    world: World<KeyValue>,
    load: ClientLoad,
    command_count: u64,
    /// Real time for which the world has run.
    real_time: Duration,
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
            command_count: 0,
            real_time: Duration::ZERO,
        })
    }

    fn without_checks(mut self) -> Self {
        self.world.watch_nothing();
        self
    }

    fn run_for_one_turn(&mut self) {
        let started = Instant::now();
        while started.elapsed() < TURN_DURATION {
            self.simulate_step();
        }
        self.real_time += started.elapsed();
    }

    /// Advances the world by [`STEP_DURATION`] of simulated time.
    fn simulate_step(&mut self) {
        let step_end = self.world.now().after(STEP_DURATION);
        match self.load {
            ClientLoad::Idle => self.world.run_into(step_end, u32::MAX),
            ClientLoad::Busy => {
                while self.world.now() < step_end {
                    self.propose_next_command();
                    let next_command_time = self.world.now().after(COMMAND_INTERVAL);
                    self.world.run_into(next_command_time.min(step_end), u32::MAX);
                }
            }
        }
    }

    fn propose_next_command(&mut self) {
        self.command_count += 1;
        let command = format!("x={}", self.command_count);
        // This fails if the cluster has no leader at the moment. The command is then skipped.
        drop(self.world.command(Command::Propose { to: None, command }));
    }

    fn simulated_seconds_per_second(&self) -> f64 {
        let simulated = Duration::from_nanos(self.world.now().nanos());
        simulated.as_secs_f64() / self.real_time.as_secs_f64()
    }
}
