//! `raft-play bench`: runs benchmarks, and prints their results as JSON.

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueEnum};
use raft_play_bench::bench;
use raft_play_bench::bench::{Client, IS_OPTIMISED, SnapshotWork, Storage, Wire, Workload};

use super::{print_warning, values};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play bench
  raft-play bench --nodes 5 --payload 256 --inflight 1024
  raft-play bench --storage file --dir /var/tmp --inflight 1
  raft-play bench --mode inline --proposals 1000000
  raft-play bench --mode latency
  raft-play bench --mode sim
  raft-play bench --mode snapshots --state 256 --every 300 --dir /var/tmp
  raft-play bench --table

One client keeps --inflight commands open. A command is done when the client has its answer. All state machines must be
equal at the end, or the benchmark fails. A warm-up of up to 0.4 s is not counted.";

/// Options for benchmarks.
#[derive(Clone, Debug, Args)]
pub struct BenchArgs {
    /// Number of servers, 1 to 25
    #[arg(long, short, value_name = "N", default_value = "3", value_parser = values::parse_node_count)]
    pub nodes: u64,
    /// Size of a command
    #[arg(long, value_name = "BYTES", default_value_t = 16, value_parser = clap::value_parser!(u32).range(8..=1 << 20))]
    pub payload: u32,
    /// Number of commands without an answer at any time
    #[arg(long, value_name = "W", default_value_t = 64, value_parser = clap::value_parser!(u32).range(1..=1 << 20))]
    pub inflight: u32,
    /// Storage of the logs
    #[arg(long, value_enum, default_value = "mem")]
    pub storage: StorageKind,
    /// Maximum number of commands
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..))]
    pub proposals: Option<u64>,
    /// Maximum duration
    #[arg(long, value_name = "S", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=3600))]
    pub seconds: u64,
    /// Benchmark
    #[arg(long, value_enum, default_value = "threads")]
    pub mode: Mode,
    /// How the client sends its commands
    #[arg(long, value_enum, default_value = "single")]
    pub client: ClientKind,
    /// Form of the messages between servers on threads
    #[arg(long, value_enum, default_value = "struct")]
    pub wire: WireKind,
    /// Folder for the logs [default: the temporary folder]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// Size of each server's state, for --mode snapshots
    #[arg(long, value_name = "MIB", default_value_t = 256, value_parser = clap::value_parser!(u64).range(1..=1 << 16))]
    pub state: u64,
    /// Number of entries between two snapshots, for --mode snapshots
    #[arg(long, value_name = "ENTRIES", default_value_t = 300, value_parser = clap::value_parser!(u64).range(1..=1 << 32))]
    pub every: u64,
    /// Measure every combination of 1, 3 and 5 servers, 1, 64 and 1024 open commands, and 16 and
    /// 256 bytes
    #[arg(long)]
    pub table: bool,
}

/// Storage of the logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum StorageKind {
    /// Only in memory.
    Mem,
    /// In files that are synced.
    File,
}

/// The benchmark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Mode {
    /// Throughput of servers, each on its own thread.
    Threads,
    /// Latency of single requests, at the leader and at a follower. Each server has its own thread.
    Latency,
    /// Throughput of the algorithm alone, with all servers on one thread.
    Inline,
    /// The algorithm alone, without requests: simulated seconds per second.
    Idle,
    /// The playground: simulated seconds per second.
    Sim,
    /// Throughput of servers with a large state, while one of them installs a snapshot.
    Snapshots,
}

/// How the client sends its commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClientKind {
    /// One message per command.
    Single,
    /// One message for all commands that can be sent at once.
    Batch,
}

/// Form of the messages between servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum WireKind {
    /// Structures in memory.
    Struct,
    /// Encoded bytes.
    Bytes,
}

impl BenchArgs {
    /// Returns the folder for the servers' files.
    fn data_folder(&self) -> PathBuf {
        self.dir.clone().unwrap_or_else(std::env::temp_dir)
    }

    fn to_snapshot_work(&self) -> SnapshotWork {
        SnapshotWork {
            // `--state` is in MiB.
            state_bytes: self.state << 20,
            every: self.every,
            under: self.data_folder(),
        }
    }

    fn to_workload(&self) -> Workload {
        Workload {
            nodes: self.nodes,
            payload: usize::try_from(self.payload).unwrap_or(usize::MAX),
            inflight: self.inflight.into(),
            proposals: self.proposals,
            duration: Duration::from_secs(self.seconds),
            storage: match self.storage {
                StorageKind::Mem => Storage::Memory,
                StorageKind::File => Storage::Files(self.data_folder()),
            },
            client: match self.client {
                ClientKind::Single => Client::Single,
                ClientKind::Batch => Client::Batch,
            },
            wire: match self.wire {
                WireKind::Struct => Wire::Struct,
                WireKind::Bytes => Wire::Bytes,
            },
        }
    }
}

/// Runs one benchmark, or a whole series with `--table`. Prints one line of JSON for each result.
pub(super) fn run_benchmarks(args: &BenchArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if !IS_OPTIMISED {
        print_warning(
            "This program was built without optimisation, so it is much slower than an installed one. \
             For real figures, install it with `cargo install --locked --path .`",
        );
    }

    let workload = args.to_workload();
    if !args.table {
        measure_and_print(args, &workload, out)?;
        return Ok(ExitCode::SUCCESS);
    }

    for nodes in [1, 3, 5] {
        for payload in [16, 256] {
            for inflight in [1, 64, 1024] {
                let combination = Workload {
                    nodes,
                    payload,
                    inflight,
                    ..workload.clone()
                };
                measure_and_print(args, &combination, out)?;
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs the benchmark that `--mode` selects, and prints its result as one line of JSON.
fn measure_and_print(args: &BenchArgs, workload: &Workload, out: &mut impl Write) -> Result<(), CliError> {
    let json = match args.mode {
        Mode::Threads => serde_json::to_string(&bench::threads(workload)?),
        Mode::Latency => serde_json::to_string(&bench::latency(workload)?),
        Mode::Inline => serde_json::to_string(&bench::inline(workload)?),
        Mode::Idle => serde_json::to_string(&bench::idle(workload.nodes, workload.duration)?),
        Mode::Snapshots => serde_json::to_string(&bench::snapshots(&args.to_snapshot_work())?),
        Mode::Sim => serde_json::to_string(&bench::simulated(workload.nodes, workload.duration)?),
    };
    writeln!(out, "{}", json.map_err(io::Error::from)?)?;
    Ok(())
}
