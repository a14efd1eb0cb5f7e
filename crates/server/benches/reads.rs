//! Measures a linearizable read of one key, in a small and a large state: `cargo bench --bench reads`.

use std::collections::BTreeMap;

use divan::Bencher;
use raft_server::{Cluster, Machine, Typed};

#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
struct Squares(BTreeMap<u64, u64>);

impl Machine for Squares {
    /// The number of keys.
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, keys: u64) {
        self.0 = (0..keys).map(|key| (key, key * key)).collect();
    }
}

fn main() {
    divan::main();
}

#[divan::bench(args = [10, 1_000_000], sample_count = 20_000)]
fn read_one_key_at_the_leader_of_three(bencher: Bencher, keys: u64) {
    let cluster = Cluster::local(3, Typed::<Squares>::default).unwrap();
    let squares = cluster.wait_for_leader().handle::<Squares>().unwrap();
    squares.execute(keys).wait().unwrap();

    let mut random = fastrand::Rng::with_seed(1);
    bencher.bench_local(|| {
        let key = random.u64(..keys);
        assert_eq!(
            squares.read(move |state| state.0[&key]).wait().unwrap(),
            key * key
        );
    });
}

/// The time for each read must not grow with the number of reads that wait.
#[divan::bench(args = [1_000, 40_000], sample_count = 10)]
fn burst_of_reads(bencher: Bencher, reads: usize) {
    let cluster = Cluster::local(3, Typed::<Squares>::default).unwrap();
    let leader = cluster.wait_for_leader();
    bencher.counter(reads).bench_local(|| {
        let tickets: Vec<_> = (0..reads).map(|_| leader.read("")).collect();
        for ticket in tickets {
            ticket.wait().unwrap();
        }
    });
}
