//! Membership changes in all possible orders of events (§6, thesis chapter 4).
//!
//! Disks are instant here, because these tests are about majorities. Other tests cover slow disks.

use std::collections::BTreeSet;

use raft_consensus::Rule;
use raft_consensus::types::{Configuration, Entry, MembershipChange, NodeId, Term};

use super::cluster::{Bounds, Cluster, Start, start};
use super::{is_found, is_missed, walk, walk_deep, walk_steps};

fn ids(numbers: &[u64]) -> BTreeSet<NodeId> {
    numbers.iter().copied().map(NodeId::new).collect()
}

fn replace(voters: &[u64]) -> MembershipChange {
    MembershipChange::Replace {
        voters: ids(voters),
        learners: BTreeSet::new(),
    }
}

/// Returns a configuration. `last_id` is the highest ID that the cluster has assigned.
fn configuration(voters: &[u64], learners: &[u64], last_id: u64) -> Configuration {
    Configuration {
        learners: ids(learners),
        last_id: NodeId::new(last_id),
        ..Configuration::of_voters(ids(voters))
    }
}

fn bounds(last_term: u64, timeouts: u8, changes: u8) -> Bounds {
    Bounds {
        last_term,
        timeouts,
        changes,
        ..Bounds::default()
    }
}

fn fresh(servers: usize) -> Vec<Start> {
    vec![start(0, None, &[]); servers]
}

/// Returns a cluster in which a leader can be asked for these membership changes.
fn changing(
    genesis: Configuration,
    starts: Vec<Start>,
    bounds: Bounds,
    changes: &[MembershipChange],
) -> Cluster {
    Cluster {
        genesis,
        changes: changes.to_vec(),
        is_instant: true,
        ..Cluster::new(starts, bounds)
    }
}

/// Three servers. The configuration shrinks to S1, and S2 can start an election against it.
fn down_to_one() -> Cluster {
    let genesis = configuration(&[1, 2, 3], &[], 3);
    Cluster {
        candidates: vec![1, 2],
        ..changing(genesis, fresh(3), bounds(2, 2, 1), &[replace(&[1])])
    }
}

#[test]
fn joint_needs_both_majorities_is_found() {
    is_missed(
        Rule::JointNeedsBothMajorities,
        down_to_one(),
        &["Commit On Durable Quorum", "Leader Completeness"],
    );
}

/// S3 is removed from {1 2 3}. It must not count from the moment when the entry is appended.
#[test]
fn configuration_at_append_is_found() {
    let genesis = configuration(&[1, 2, 3], &[], 3);
    let removal = MembershipChange::Remove(NodeId::new(3));
    let cluster = Cluster {
        candidates: vec![1, 2],
        ..changing(genesis, fresh(3), bounds(1, 1, 1), &[removal])
    };
    is_found(
        Rule::ConfigurationAtAppend,
        cluster,
        &["Commit On Durable Quorum", "Leader Completeness"],
    );
}

#[test]
fn learners_do_not_count_is_found() {
    let genesis = configuration(&[1, 2], &[3], 3);
    let cluster = Cluster {
        candidates: vec![1],
        ..changing(genesis, fresh(3), bounds(1, 1, 0), &[])
    };
    is_found(Rule::LearnersDoNotCount, cluster, &["Commit On Durable Quorum"]);
}

/// The bug of 2015 in single-server changes. S1 appends {1 2 3 4 5} in term 1, but no other server
/// has it. S2 leads term 2 and removes S1, which needs two of {2 3 4}. S1 returns and wins term 3
/// with S4 and S5.
fn change_before_own_commit() -> Cluster {
    let genesis = configuration(&[1, 2, 3, 4], &[5], 5);
    let grown = Entry::configuration(Term::new(1), configuration(&[1, 2, 3, 4, 5], &[], 5));
    let mut starts = vec![start(1, None, &[]); 5];
    starts[0] = Start {
        term: 2,
        vote: None,
        log: vec![grown],
    };
    Cluster {
        candidates: vec![1, 2],
        ..changing(
            genesis,
            starts,
            bounds(3, 2, 1),
            &[MembershipChange::Remove(NodeId::new(1))],
        )
    }
}

#[test]
fn own_term_commit_before_change_is_found() {
    is_missed(
        Rule::OwnTermCommitBeforeChange,
        change_before_own_commit(),
        &["Configuration Safety"],
    );
}

/// A joint configuration replaces one of two voters by a learner.
fn one_of_two() -> Cluster {
    let genesis = configuration(&[1, 2], &[3], 3);
    Cluster {
        candidates: vec![1],
        ..changing(genesis, fresh(3), bounds(1, 1, 1), &[replace(&[1, 3])])
    }
}

/// The same with four servers.
fn one_for_another() -> Cluster {
    let genesis = configuration(&[1, 2, 3], &[4], 4);
    Cluster {
        candidates: vec![1],
        ..changing(genesis, fresh(4), bounds(1, 1, 1), &[replace(&[1, 2, 4])])
    }
}

#[test]
fn a_voter_for_another_in_every_order() {
    assert_eq!(walk(one_of_two(), "one voter of two for another"), None);
}

/// Number of steps for models that are too large to check to the end. The bug of 2015 needs 8.
const STEPS: usize = 15;

/// Two models are checked for some steps, and one to the end. In the others, each link has one message
/// at a time.
#[test]
#[ignore = "minutes: `cargo test --release --test suite model:: -- --ignored --nocapture`"]
fn larger_bounds_of_membership() {
    let mended = walk_steps(STEPS, change_before_own_commit(), "the bug of 2015 with the rule");
    assert_eq!(mended, None);
    let rival = Cluster {
        candidates: vec![1, 2],
        bounds: bounds(2, 2, 1),
        ..one_for_another()
    };
    assert_eq!(
        walk_steps(STEPS, rival, "one voter for another, and a rival"),
        None
    );
    let one_message = |bounds| Bounds {
        in_flight: Some(1),
        ..bounds
    };
    assert_eq!(walk_deep(one_for_another(), "one voter for another"), None);
    for changes in [1, 2] {
        let twice = Cluster {
            bounds: one_message(bounds(2, 2, changes)),
            ..down_to_one()
        };
        assert_eq!(
            walk_deep(twice, &format!("down to one, {changes} changes, and a rival")),
            None
        );
    }
    let promotion = MembershipChange::Promote(NodeId::new(4));
    let grown = Cluster {
        changes: vec![promotion, MembershipChange::Remove(NodeId::new(1))],
        bounds: one_message(bounds(1, 1, 2)),
        ..one_for_another()
    };
    assert_eq!(walk_deep(grown, "a promotion and a removal"), None);
}
