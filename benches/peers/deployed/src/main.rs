//! Three servers with TCP and synced files, as an engineer would deploy raft-play or openraft.
//!
//! Without further options, it measures raft-play. With `--openraft-batches N`, it measures openraft, whose
//! user packs the waiting commands into one entry, and has up to N such entries open.

mod with_openraft;
mod with_raft_play;

use std::collections::HashMap;
use std::time::{Duration, Instant};

use peers_common::{Args, Hist, Outcome, die, report_extra};
use serde::{Deserialize, Serialize};

const SERVERS: [u64; 3] = [1, 2, 3];
const KEYS: u64 = 10_000;
const WARM_UP: Duration = Duration::from_millis(500);
/// The longest wait for a leader, and for the followers at the end.
const PATIENCE: Duration = Duration::from_secs(20);

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Command {
    Put { key: String, value: String },
}

impl Command {
    /// Returns a command with a key of 16 bytes and a value of 100.
    fn numbered(number: u64) -> Self {
        let key = format!("key-{:012}", number % KEYS);
        let value = format!("{number:020}").repeat(5);
        Self::Put { key, value }
    }
}

/// The state machine of both sides.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Store {
    values: HashMap<String, String>,
    revision: u64,
}

impl Store {
    /// Returns the number of commands so far.
    fn execute(&mut self, Command::Put { key, value }: Command) -> u64 {
        self.values.insert(key, value);
        self.revision += 1;
        self.revision
    }
}

trait Writer: Clone + Send + 'static {
    /// Returns the command's answer, and panics on any error.
    fn write(&self, command: Command) -> impl Future<Output = u64> + Send;
}

trait Cluster {
    fn writer(&self) -> impl Writer;
    /// Returns the revision of each server, with the leader's first. Waits for followers to reach the leader's.
    /// Panics if the leader has changed, or if a snapshot was taken.
    async fn revisions(&self) -> Vec<u64>;
}

/// Starts commands for `time`, and waits for the last of them. Also returns the sum of their answers.
async fn write_for(writer: &impl Writer, tasks: u64, time: Duration) -> (Outcome, u64) {
    let begun = Instant::now();
    let start = |task| {
        let writer = writer.clone();
        tokio::spawn(async move {
            let mut latencies = Vec::new();
            let mut answer_sum = 0;
            let mut now = Instant::now();
            while now - begun < time {
                let number = task + tasks * latencies.len() as u64;
                answer_sum += writer.write(Command::numbered(number)).await;
                let sent = std::mem::replace(&mut now, Instant::now());
                latencies.push(now - sent);
            }
            (latencies, answer_sum)
        })
    };

    let mut results = Vec::new();
    for task in (0..tasks).map(start).collect::<Vec<_>>() {
        results.push(task.await.unwrap());
    }

    let mut outcome = Outcome {
        proposals: 0,
        elapsed: begun.elapsed(),
        hist: Hist::default(),
    };
    for latency in results.iter().flat_map(|(latencies, _)| latencies) {
        outcome.proposals += 1;
        outcome.hist.record(*latency);
    }
    (outcome, results.iter().map(|(_, answer_sum)| answer_sum).sum())
}

/// Warms up, measures, checks that each server has executed each command once, and prints the result.
async fn measure(name: &str, cluster: impl Cluster, args: &Args) {
    let Some(time) = args.deadline() else {
        die("this driver needs --seconds");
    };
    let writer = cluster.writer();
    let tasks = args.inflight as u64;
    let (warm_up, earlier_sum) = write_for(&writer, tasks, WARM_UP).await;
    let (outcome, answer_sum) = write_for(&writer, tasks, time).await;

    // The answers must be 1, 2, 3 and so on.
    let acknowledged = warm_up.proposals + outcome.proposals;
    assert_eq!(cluster.revisions().await, [acknowledged; 3]);
    assert_eq!(earlier_sum + answer_sum, acknowledged * (acknowledged + 1) / 2);

    report_extra(name, "deployed", args, &outcome, "");
}

#[tokio::main]
async fn main() {
    let args = Args::parse();
    let folder = tempfile::tempdir_in(&args.dir).unwrap();
    match args.opt_u64("openraft-batches", 0) as usize {
        0 => {
            let servers = with_raft_play::Servers::start(folder.path()).await;
            measure("raft-play-handle", servers, &args).await;
        }
        open_batches => {
            let servers = with_openraft::Servers::start(folder.path(), open_batches).await;
            measure("openraft", servers, &args).await;
        }
    }

    // The tasks of openraft still run, and would fail while the runtime shuts down.
    drop(folder);
    std::process::exit(0)
}
