//! Measures how long the snapshot of a large `Machine` delays writes, and how much memory it takes.
//!
//! With `--shared yes`, the clone for the snapshot shares the shards of the state.

use std::collections::HashMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, Instant};

use peers_common::Args;
use raft_server::{Cluster, Machine, Server, Typed};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// An account takes 100 bytes in a snapshot.
const ACCOUNTS_PER_MB: u64 = 10_000;

const SHARDS: u64 = 1024;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Bank<S> {
    shards: HashMap<u64, S>,
    accounts: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Account {
    owner: String,
    balance: u64,
}

type Accounts = HashMap<String, Account>;

trait Shard: Clone + Debug + Default + PartialEq + Serialize + DeserializeOwned + Send + 'static {
    fn accounts_mut(&mut self) -> &mut Accounts;
}

impl Shard for Accounts {
    fn accounts_mut(&mut self) -> &mut Accounts {
        self
    }
}

impl Shard for Arc<Accounts> {
    fn accounts_mut(&mut self) -> &mut Accounts {
        Arc::make_mut(self)
    }
}

impl<S: Shard> Machine for Bank<S> {
    /// The number of new accounts.
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, accounts: u64) {
        for _ in 0..accounts {
            let number = self.accounts;
            self.accounts += 1;
            let owner = format!("{number:060}");
            let shard = self.shards.entry(number % SHARDS).or_default().accounts_mut();
            shard.insert(format!("{number:016}"), Account { owner, balance: 0 });
        }
    }
}

/// Only Linux has this file.
fn peak_memory_mb() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find(|line| line.starts_with("VmHWM:")).unwrap();
    line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap() / 1000
}

fn main() {
    let args = Args::parse();
    if args.opt_bool("shared", false) {
        measure_snapshot::<Bank<Arc<Accounts>>>(&args);
    } else {
        measure_snapshot::<Bank<Accounts>>(&args);
    }
}

fn measure_snapshot<B: Machine<Command = u64, Answer = ()>>(args: &Args) {
    let folder = tempfile::tempdir_in(&args.dir).unwrap();
    let cluster = Cluster::in_directory(args.nodes as u64, folder.path(), Typed::<B>::default).unwrap();
    let bank = cluster.wait_for_leader().handle::<B>().unwrap();
    let bank = bank.with_timeout(Duration::MAX);
    for _ in 0..args.opt_u64("state-mb", 100) {
        bank.execute(ACCOUNTS_PER_MB).wait().unwrap();
    }
    for server in cluster.servers() {
        server.handle::<B>().unwrap().read(|_| ()).wait().unwrap();
    }

    let memory = peak_memory_mb();
    let begun = Instant::now();
    for server in cluster.servers() {
        server.take_snapshot();
    }

    let has_snapshot = |server: &Server| server.status().unwrap().snapshot.number() > 0;
    let mut pause = Duration::ZERO;
    while !cluster.servers().iter().all(has_snapshot) {
        let sent = Instant::now();
        bank.execute(1).wait().unwrap();
        pause = pause.max(sent.elapsed());
        std::thread::sleep(Duration::from_millis(10));
    }
    println!(
        "slowest write: {pause:.2?}, whole snapshot: {:.2?}, memory: {memory} MB before, {} MB at most",
        begun.elapsed(),
        peak_memory_mb()
    );
}
