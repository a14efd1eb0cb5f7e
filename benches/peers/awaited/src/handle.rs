//! The path that our manual recommends: a `Machine` behind a `Handle`, in memory.

use peers_awaited::{block_on, measure};
use peers_common::Args;
use raft_server::{Cluster, Machine, Typed};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Digest {
    count: u64,
    hash: u64,
}

/// Has the 16 bytes of the other drivers' commands.
#[derive(PartialEq, Serialize, Deserialize)]
enum Command {
    Add { key: u64, value: u64 },
}

impl Machine for Digest {
    type Command = Command;
    type Answer = u64;

    fn apply(&mut self, Command::Add { key, value }: Command) -> u64 {
        self.hash = (self.hash ^ key).wrapping_add(value).rotate_left(23);
        self.count += 1;
        self.count
    }
}

fn main() {
    let args = Args::parse();
    let cluster = Cluster::local(args.nodes as u64, Typed::<Digest>::default).unwrap();
    let leader = cluster.wait_for_leader().handle::<Digest>().unwrap();

    let writer = leader.clone();
    let write = async move |key| {
        writer.execute(Command::Add { key, value: 1 }).await.unwrap();
    };
    let writes = block_on(measure("raft-play-handle", &args, write));

    let digest = leader.read(Digest::clone).wait().unwrap();
    assert_eq!(digest.count, writes);
    for server in cluster.servers() {
        let own = server.handle().unwrap().read(Digest::clone);
        assert_eq!(own.wait().unwrap(), digest);
    }
}
