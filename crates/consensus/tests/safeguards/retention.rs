//! The entries that stay in the log behind a snapshot.

use bytes::Bytes;
use raft_consensus::types::{LogIndex, ProposalId};
use raft_consensus::{Compaction, Input, Limits};

use super::{TIMEOUT, acknowledge};
use crate::common::server::{Server, diverged, in_round, matched, of};

/// The weight of an entry whose command is one digit, in bytes.
const WEIGHT: u64 = 17;

/// Returns a leader that has committed entry 9. S3 has not answered.
fn leader_with(compaction: Compaction) -> Server {
    let limits = Limits {
        compaction,
        ..Limits::default()
    };
    let mut leader = of(1, 3)
        .with_limits(limits)
        .start()
        .with_safeguards()
        .elected_by(&[2]);
    for number in 2..=9 {
        leader.propose(number);
    }
    acknowledge(&mut leader, &[2], 9);
    leader
}

/// Returns a leader that keeps up to `weight` bytes for followers. Entries 5 to 9 are in flight to S3.
fn leader_with_lagging_follower(weight: u64) -> Server {
    let mut leader = leader_with(Compaction::default());
    leader.raft.keep_entries_for_followers(weight);
    leader.receive(3, 1, in_round(1, matched(4)));
    leader
}

/// Takes a snapshot, and returns the number of entries that stay in the log.
fn kept_after_snapshot(leader: &mut Server) -> usize {
    leader.snapshot();
    leader.log_terms().len()
}

#[test]
fn retained_entries_are_limited_by_count_and_weight() {
    let cases = [
        (None, 5),
        (Some(5 * WEIGHT), 5),
        (Some(5 * WEIGHT - 1), 4),
        (Some(WEIGHT), 1),
    ];
    for (weight, kept) in cases {
        let mut leader = leader_with(Compaction::of(None, weight, 5));

        assert_eq!(kept_after_snapshot(&mut leader), kept, "{weight:?}");
    }
}

#[test]
fn retained_entries_weigh_at_most_32_mib() {
    let mut leader = leader_with(Compaction::of(None, None, 5));
    let command = Bytes::from(vec![0; 16 << 20]);
    leader.absorb(Input::ProposeMany {
        first: ProposalId::new(10),
        commands: vec![command.clone(), command],
    });

    // The test server would hash the commands, which is slow. So it executes no results here.
    for follower in [2, 3] {
        leader.absorb_message(follower, 1, matched(11));
    }
    let index = LogIndex::new(11);
    leader.absorb(Input::Applied(index));
    let data = Bytes::new().into();
    leader.absorb(Input::SnapshotTaken { index, data });

    assert_eq!(leader.log_terms().len(), 1);
}

/// Entries in flight can be lost. The follower would then need a whole snapshot.
#[test]
fn keeps_unacknowledged_entries_for_follower_up_to_weight_limit() {
    for (weight, kept) in [(5 * WEIGHT, 5), (5 * WEIGHT - 1, 0), (0, 0)] {
        let mut leader = leader_with_lagging_follower(weight);

        assert_eq!(kept_after_snapshot(&mut leader), kept, "{weight} bytes");
    }
}

#[test]
fn keeps_entries_for_slowest_follower_and_at_least_those_of_policy() {
    for (retain, kept) in [(0, 5), (7, 7)] {
        let mut leader = leader_with(Compaction::of(None, None, retain));
        leader.raft.keep_entries_for_followers(1_000);
        leader.receive(2, 1, in_round(1, matched(9)));
        leader.receive(3, 1, in_round(1, matched(4)));

        assert_eq!(kept_after_snapshot(&mut leader), kept);
    }
}

#[test]
fn keeps_entries_for_follower_across_snapshots() {
    let mut leader = leader_with_lagging_follower(1_000);
    leader.snapshot();

    leader.propose(0);
    acknowledge(&mut leader, &[2], 10);
    assert_eq!(kept_after_snapshot(&mut leader), 6);
}

#[test]
fn keeps_entries_for_follower_whose_match_index_is_unknown() {
    let mut leader = of(1, 3)
        .in_term(1)
        .with_log(&[1, 1, 1])
        .start()
        .with_safeguards()
        .elected_by(&[2]);
    leader.raft.keep_entries_for_followers(1_000);
    acknowledge(&mut leader, &[2], 4);

    leader.receive(3, 2, in_round(1, diverged(3, (2, 1))));
    assert_eq!(kept_after_snapshot(&mut leader), 2);
}

#[test]
fn keeps_no_entries_for_follower_that_is_silent_for_an_election_timeout() {
    for (silence, kept) in [(TIMEOUT - 1, 5), (TIMEOUT, 0)] {
        let mut leader = leader_with_lagging_follower(1_000);

        leader.wait(silence);
        assert_eq!(kept_after_snapshot(&mut leader), kept, "{silence} ms");
    }
}

#[test]
fn keeps_no_entries_for_follower_that_never_answered() {
    let mut leader = leader_with(Compaction::default());
    leader.raft.keep_entries_for_followers(1_000);

    assert_eq!(kept_after_snapshot(&mut leader), 0);
}

#[test]
fn keeps_no_entries_for_follower_that_needs_snapshot_anyway() {
    let mut leader = leader_with_lagging_follower(1_000);
    leader.snapshot();
    leader.raft.compact_through_snapshot();
    assert!(leader.log_terms().is_empty());

    leader.propose(0);
    acknowledge(&mut leader, &[2], 10);
    assert_eq!(kept_after_snapshot(&mut leader), 0);
}

#[test]
fn short_disk_keeps_only_entries_that_follower_needs() {
    for (stored, kept) in [(9, 0), (7, 2)] {
        let mut leader = leader_with(Compaction::of(None, None, 5));
        leader.receive(3, 1, in_round(1, matched(stored)));

        leader.raft.keep_entries_for_followers(1_000);
        leader.raft.set_disk_short(true);
        assert_eq!(kept_after_snapshot(&mut leader), kept);
    }
}

#[test]
fn drops_entries_behind_snapshot_once_follower_has_enough_of_them() {
    let mut leader = leader_with_lagging_follower(1_000);
    leader.snapshot();
    leader.receive(3, 1, in_round(1, matched(7)));
    let now = leader.now();

    assert_eq!(leader.raft.drop_unneeded_entries(now, 4 * WEIGHT), 0);
    assert_eq!(leader.raft.drop_unneeded_entries(now, 3 * WEIGHT), 3 * WEIGHT);
    assert_eq!(leader.log_terms().len(), 2);
}
