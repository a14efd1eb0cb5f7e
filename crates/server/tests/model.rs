//! Exhaustive model checking of the real code: three servers with their disks, and all possible
//! orders of messages, syncs, timeouts and crashes within small bounds.
//!
//! A state contains each server's [`Raft`], the content of its disk, its pending writes, the
//! messages that wait for a write, and the messages in flight. The checker visits all interleavings
//! within the [`Bounds`]. Messages can be lost, late and out of order without limit. The bound
//! `duplicates` limits how many are delivered twice. A crash keeps or loses the unsynced writes.
//! The checked properties are computed outside of the servers. They are those of Figure 3, one vote
//! per term, no acknowledgement before the disk write, and no commitment without a majority of
//! disks.
//!
//! The long version takes a few minutes: `cargo test --release --test suite model:: -- --ignored
//! --nocapture`.

mod cluster;
mod machine;
mod membership;
mod servers;
mod snapshots;
mod world;

use raft_consensus::Rule;
use stateright::{Checker, CheckerBuilder, HasDiscoveries, Model};

use self::cluster::{Bounds, Cluster, Start, start};

/// Checks a model, the shortest histories first. Returns the name of the first violated property,
/// and prints the number of states.
fn walk(cluster: Cluster, name: &str) -> Option<String> {
    judge(&builder(cluster).spawn_bfs().join(), name)
}

/// Like [`walk`], but checks only the first steps of each history.
fn walk_steps(steps: usize, cluster: Cluster, name: &str) -> Option<String> {
    judge(&builder(cluster).target_max_depth(steps).spawn_bfs().join(), name)
}

/// Like [`walk`], but follows each history to its end before the next one. This needs little memory.
fn walk_deep(cluster: Cluster, name: &str) -> Option<String> {
    judge(&builder(cluster).spawn_dfs().join(), name)
}

fn builder(cluster: Cluster) -> CheckerBuilder<Cluster> {
    cluster
        .checker()
        .threads(2)
        .finish_when(HasDiscoveries::AnyFailures)
}

fn judge(checker: &impl Checker<Cluster>, name: &str) -> Option<String> {
    println!(
        "{name}: {} states, {} of them different, depth {}",
        checker.state_count(),
        checker.unique_state_count(),
        checker.max_depth()
    );
    let broken = checker.discovery("kept").map(|path| {
        let broken = path.last_state().history.broken;
        broken.expect("that is what was looked for").to_owned()
    });
    let mismatch = checker
        .discovery("Log Matching")
        .map(|_| "Log Matching".to_owned());
    assert!(
        broken.is_some() || mismatch.is_some() || checker.discovery("committed").is_some(),
        "{name}: nothing happens"
    );
    broken.or(mismatch)
}

fn fresh() -> Vec<Start> {
    vec![start(0, None, &[]); 3]
}

fn bounds(last_term: u64, timeouts: u8, proposals: u8, crashes: u8) -> Bounds {
    Bounds {
        last_term,
        timeouts,
        proposals,
        crashes,
        ..Bounds::default()
    }
}

/// Requires that breaking the rule violates one of the expected properties, and that nothing is
/// violated if the rule is kept.
fn is_found(rule: Rule, cluster: Cluster, expected: &[&str]) {
    assert_eq!(walk(cluster.clone(), &format!("{rule} kept")), None);
    is_missed(rule, cluster, expected);
}

/// Requires that breaking the rule violates one of the expected properties.
fn is_missed(rule: Rule, cluster: Cluster, expected: &[&str]) {
    let found = walk(cluster.without(rule), &format!("{rule} broken"));
    let found = found.unwrap_or_else(|| panic!("{rule} is not missed"));
    assert!(expected.contains(&found.as_str()), "{rule}: {found}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn one_election_and_one_crash_in_every_order() {
    assert_eq!(
        walk(
            Cluster::new(fresh(), bounds(1, 2, 0, 1)),
            "an election with a rival and a crash"
        ),
        None
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn one_vote_per_term_is_found() {
    is_found(
        Rule::OneVotePerTerm,
        Cluster::new(fresh(), bounds(1, 2, 0, 0)),
        &["Vote Unique", "Election Safety"],
    );
}

#[test]
#[ignore = "a model check; tools/long-tests runs it"]
fn persist_vote_before_answering_is_found() {
    let rival = Cluster::new(fresh(), bounds(1, 2, 0, 1));
    is_found(
        Rule::PersistVoteBeforeAnswering,
        rival,
        &["Vote Unique", "Election Safety"],
    );
}

#[test]
fn leader_counts_flushed_only_is_found() {
    is_found(
        Rule::LeaderCountsFlushedOnly,
        Cluster::new(fresh(), bounds(1, 1, 0, 0)),
        &["Commit On Durable Quorum"],
    );
}

#[test]
fn persist_entries_before_acknowledging_is_found() {
    is_found(
        Rule::PersistEntriesBeforeAcknowledging,
        Cluster::new(fresh(), bounds(1, 1, 0, 0)),
        &["Acknowledged Durable", "Commit On Durable Quorum"],
    );
}

/// §5.4.1: S3 lacks a committed entry, so it must not be elected.
#[test]
fn up_to_date_check_is_found() {
    let starts = [
        start(1, Some(1), &[1]),
        start(1, Some(1), &[1]),
        start(1, None, &[]),
    ];
    let behind = Cluster::new(starts, bounds(2, 1, 0, 0)).with_committed(1);
    is_found(Rule::UpToDateCheck, behind, &["Leader Completeness"]);
}

/// The situation of Figure 8, with three servers.
fn figure_8() -> Cluster {
    let starts = [
        start(3, None, &[1, 2]),
        start(3, None, &[1]),
        start(3, Some(3), &[1, 3]),
    ];
    Cluster::new(starts, bounds(5, 2, 0, 0)).with_committed(1)
}

#[test]
#[ignore = "a model check; tools/long-tests runs it"]
fn commit_own_term_only_is_found() {
    is_missed(
        Rule::CommitOwnTermOnly,
        figure_8(),
        &["Leader Completeness", "State Machine Safety"],
    );
}

#[test]
fn check_previous_entry_is_found() {
    let starts = [
        start(2, None, &[1, 2]),
        start(2, None, &[1, 1]),
        start(2, None, &[1, 2]),
    ];
    let differing = Cluster::new(starts, bounds(3, 1, 0, 0)).with_committed(1);
    is_found(Rule::CheckPreviousEntry, differing, &["Log Matching"]);
}

/// A repeated request must not remove later entries that were acknowledged.
#[test]
#[ignore = "a model check; tools/long-tests runs it"]
fn truncate_only_on_conflict_is_found() {
    let again = Bounds {
        duplicates: 1,
        ..bounds(1, 1, 1, 0)
    };
    is_found(
        Rule::TruncateOnlyOnConflict,
        Cluster::new(fresh(), again),
        &["Commit On Durable Quorum"],
    );
}

/// The follower has an entry that the leader lacks. A heartbeat with the leader's commit index must
/// not commit it.
fn extra_entry() -> Cluster {
    let starts = [
        start(2, None, &[1]),
        start(2, None, &[1, 2]),
        start(2, None, &[1]),
    ];
    let heartbeat = Bounds {
        heartbeats: 1,
        ..bounds(3, 1, 0, 0)
    };
    Cluster::new(starts, heartbeat).with_committed(1)
}

#[test]
#[ignore = "slow; ./check runs it"]
fn commit_within_request_is_found() {
    is_missed(
        Rule::CommitWithinRequest,
        extra_entry(),
        &["State Machine Safety"],
    );
}

#[test]
#[ignore = "minutes: `cargo test --release --test suite model:: -- --ignored --nocapture`"]
fn larger_bounds() {
    let duplicate = Bounds {
        duplicates: 1,
        ..bounds(1, 1, 1, 0)
    };
    assert_eq!(walk(figure_8(), "Figure 8"), None);
    assert_eq!(walk(extra_entry(), "an entry too many"), None);
    assert_eq!(
        walk(Cluster::new(fresh(), duplicate), "a proposal and a duplicate"),
        None
    );
    assert_eq!(
        walk(
            Cluster::new(fresh(), bounds(1, 2, 1, 1)),
            "a rival, a proposal and a crash"
        ),
        None
    );
}
