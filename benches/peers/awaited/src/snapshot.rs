//! Measures how long the snapshot of a large `Machine` delays writes, and how much memory it takes.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use peers_common::Args;
use raft_server::{Cluster, Machine, Server, Typed};
use serde::{Deserialize, Serialize};

/// An account takes 100 bytes in a snapshot.
const ACCOUNTS_PER_MB: u64 = 10_000;

#[derive(Debug, Default, Serialize, Deserialize)]
struct Bank(HashMap<String, Account>);

#[derive(Debug, Serialize, Deserialize)]
struct Account {
    owner: String,
    balance: u64,
}

impl Machine for Bank {
    /// The number of new accounts.
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, accounts: u64) {
        for _ in 0..accounts {
            let number = self.0.len();
            let owner = format!("{number:060}");
            self.0
                .insert(format!("{number:016}"), Account { owner, balance: 0 });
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
    let folder = tempfile::tempdir_in(&args.dir).unwrap();
    let cluster = Cluster::in_directory(args.nodes as u64, folder.path(), Typed::<Bank>::default).unwrap();
    let bank = cluster.wait_for_leader().handle::<Bank>().unwrap();
    let bank = bank.with_timeout(Duration::MAX);
    for _ in 0..args.opt_u64("state-mb", 100) {
        bank.execute(ACCOUNTS_PER_MB).wait().unwrap();
    }
    for server in cluster.servers() {
        server.handle::<Bank>().unwrap().read(|_| ()).wait().unwrap();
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
        bank.execute(0).wait().unwrap();
        pause = pause.max(sent.elapsed());
        std::thread::sleep(Duration::from_millis(10));
    }
    println!(
        "slowest write: {pause:.2?}, whole snapshot: {:.2?}, memory: {memory} MB before, {} MB at most",
        begun.elapsed(),
        peak_memory_mb()
    );
}
