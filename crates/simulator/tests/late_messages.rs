//! Late, repeated and invalid messages.
//!
//! The first test delivers messages from the whole past of a cluster again. The cluster has
//! membership changes, leadership transfers, reads, leases and power failures. No property may be
//! violated. The other tests send messages that no correct server would send, with extreme
//! numbers. The receiver must not panic, and its term and commit index must not decrease.

mod hostile;

use crate::common::cluster;

use std::collections::BTreeMap;
use std::ops::Range;

use cluster::Cluster;
use raft_consensus::{RoleName, RuleSet};

/// Returns the number of seeds. For a long run, set `RAFT_PLAY_SEEDS=100000` and pass
/// `--include-ignored`.
fn seeds() -> u64 {
    let wanted = std::env::var("RAFT_PLAY_SEEDS").ok();
    wanted.map_or(250, |text| text.parse().expect("RAFT_PLAY_SEEDS is a number"))
}

/// Plays one cluster per seed, and asserts that no property is violated. Returns how often each
/// kind of event has occurred.
fn assert_late_messages_do_no_harm(seed_count: u64) -> BTreeMap<&'static str, u64> {
    let mut tally = BTreeMap::new();
    for seed in 0..seed_count {
        let mut cluster = Cluster::of(seed, RuleSet::sound());
        for step in 0..3_000 {
            let found = cluster.step();
            found.unwrap_or_else(|violation| panic!("seed {seed}, step {step}: {violation}"));
        }
        for (what, count) in cluster.tally {
            *tally.entry(what).or_default() += count;
        }
    }
    tally
}

#[test]
fn a_few_clusters_survive_late_messages() {
    let tally = assert_late_messages_do_no_harm(15);
    assert!(tally["late to a leader"] > 0, "{tally:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn messages_from_any_moment_of_the_past_do_no_harm() {
    let tally = assert_late_messages_do_no_harm(seeds());
    println!("{tally:?}");
    // Make sure that the runs contain enough events to find errors.
    for (what, least) in [
        ("applied", 10_000),
        ("configurations", 500),
        ("joint configurations", 50),
        ("transfers", 100),
        ("reads", 1_000),
        ("reads by lease", 50),
        ("passed on", 100),
        ("power cuts", 300),
        ("late to a leader", 2_000),
        ("late to a leader in transfer", 100),
        ("late to a leader in a joint configuration", 100),
        ("late to a candidate", 2_000),
        ("late to a pre-candidate", 200),
        ("late to a follower", 2_000),
        ("late to a learner", 500),
        ("late to an outsider", 500),
        ("late with writes under way", 2_000),
    ] {
        let count = tally.get(what).copied().unwrap_or_default();
        assert!(count >= least, "{what}: {count}");
    }
}

/// Raft doesn't tolerate servers that lie, so the cluster can lose its guarantees. Only the
/// receiver itself is checked.
///
/// Returns how often a server in each role was checked.
fn assert_servers_survive_invalid_messages(seeds: Range<u64>) -> BTreeMap<&'static str, u64> {
    let mut seen = BTreeMap::<_, u64>::new();
    for seed in seeds {
        let mut cluster = Cluster::of(seed, RuleSet::sound());
        for _ in 0..12 {
            for _ in 0..60 {
                cluster.step().expect("nothing hostile has come yet");
            }
            for server in &cluster.servers {
                *seen.entry(name(server.role())).or_default() += 1;
                hostile::assail(&server.raft, server.now(), &mut cluster.random);
            }
        }
    }
    seen
}

#[test]
fn servers_of_a_few_clusters_survive_invalid_messages() {
    let seen = assert_servers_survive_invalid_messages(0..15);
    assert!(
        seen.contains_key("leader") && seen.contains_key("follower"),
        "{seen:?}"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn whatever_a_peer_says_a_server_neither_panics_nor_goes_back() {
    let seen = assert_servers_survive_invalid_messages(0..seeds());
    assert!(
        seen.values().all(|&count| count > 100) && seen.len() == 4,
        "{seen:?}"
    );
}

fn name(role: RoleName) -> &'static str {
    match role {
        RoleName::Follower => "follower",
        RoleName::PreCandidate => "pre-candidate",
        RoleName::Candidate => "candidate",
        RoleName::Leader => "leader",
    }
}
