//! The precautions of real servers. They are off until `Raft::enable_safeguards` is called.

use raft_consensus::LogRoom;
use raft_consensus::types::{Message, NodeId};

use crate::common::server::{
    Boot, Server, append, heartbeat_round, in_round, matched, messages, of, piece, received,
};

mod forwarded;
mod retention;
mod signs_of_life;
mod stalls;
mod voters;

/// The election timeout of all test servers, in milliseconds.
const TIMEOUT: u64 = 150;

/// Returns a leader of term 1 with safeguards. All voters have its no-op.
fn settled_leader(boot: Boot) -> Server {
    let followers: Vec<u64> = (2..=boot.voters).collect();
    let mut leader = boot.start().with_safeguards().elected_by(&followers);
    acknowledge(&mut leader, &followers, 1);
    leader
}

/// Delivers the responses of followers that have stored the entries up to `through`.
fn acknowledge(leader: &mut Server, followers: &[u64], through: u64) {
    for &follower in followers {
        leader.receive(follower, leader.term().number(), matched(through));
    }
}

#[test]
fn leader_that_contradicts_committed_entry_is_reported_once() {
    for contradiction in [append((0, 0), &[2], 0), piece((1, 2), 7, 0..24)] {
        let mut follower = of(2, 3).start().with_safeguards();
        follower.receive(1, 1, append((0, 0), &[1], 1));
        assert_eq!(follower.raft.take_contradicting_leader(), None);

        follower.receive(3, 2, contradiction);
        assert_eq!(follower.raft.take_contradicting_leader(), Some(NodeId::new(3)));
        assert_eq!(follower.raft.take_contradicting_leader(), None);
    }
}

/// The leader may lack the later entries. It must send its own ones, so that the follower can compare them.
#[test]
fn follower_acknowledges_no_committed_entries_that_a_new_leader_has_not_shown() {
    for request in [append((1, 1), &[], 0), piece((1, 1), 7, 0..24)] {
        let mut follower = of(2, 3).start().with_safeguards();
        follower.receive(1, 1, append((0, 0), &[1, 1, 1], 3));

        let sent = follower.receive(3, 2, request);

        assert_eq!(messages(&sent), [matched(1)]);
    }
}

/// Returns the leader that a follower reports after `message`. It has compacted entries of the terms 1, 2, 2.
fn report_after_compaction(message: Message) -> Option<NodeId> {
    let mut follower = of(2, 3).start().with_safeguards();
    follower.receive(1, 2, append((0, 0), &[1, 2, 2], 3));
    follower.snapshot();
    assert_eq!(follower.raft.state().persistent.log.base().index.number(), 3);

    follower.receive(3, 3, message);
    follower.raft.take_contradicting_leader()
}

#[test]
fn leader_with_later_term_at_compacted_index_is_reported() {
    for contradiction in [
        append((1, 1), &[3], 0),
        append((2, 3), &[], 0),
        piece((2, 3), 7, 0..24),
    ] {
        assert_eq!(report_after_compaction(contradiction), Some(NodeId::new(3)));
    }
}

#[test]
fn leader_that_repeats_compacted_entries_is_not_reported() {
    for repetition in [
        append((0, 0), &[1], 0),
        append((1, 1), &[2], 0),
        append((1, 1), &[2, 2, 3], 0),
        piece((2, 2), 7, 0..24),
    ] {
        assert_eq!(report_after_compaction(repetition), None);
    }
}

/// Otherwise the leader would send the snapshot to a full disk as fast as it can.
#[test]
fn leader_pauses_snapshot_that_follower_loses_twice() {
    let mut leader = of(1, 3).start().with_safeguards().elected_by(&[2]);
    acknowledge(&mut leader, &[2], 1);
    leader.snapshot();
    let resends_after_loss = |leader: &mut Server| {
        leader.receive(3, 1, received((1, 1), 8));
        let round = heartbeat_round(&leader.heartbeat_timeout(), 3).number();
        let sent = leader.receive(3, 1, in_round(round, received((1, 1), 0)));
        !sent.is_empty()
    };

    assert!(resends_after_loss(&mut leader), "S3 may have restarted");
    assert!(!resends_after_loss(&mut leader));
    assert_eq!(leader.raft.take_failing_follower(), Some(NodeId::new(3)));

    leader.wait(TIMEOUT);
    let sent = leader.receive(3, 1, received((1, 1), 0));
    assert_eq!(sent.len(), 1, "the pause is over");
}

/// The leader then stops at its limit for requests in flight, so the log stops growing.
#[test]
fn follower_with_full_log_acknowledges_no_further_command() {
    let mut follower = of(2, 3).in_term(1).with_log(&[1]).start().with_safeguards();
    follower.raft.set_log_room(LogRoom::Reserve);
    assert_eq!(
        messages(&follower.receive(1, 1, append((1, 1), &[1], 0))),
        [matched(1)]
    );

    follower.raft.set_log_room(LogRoom::Enough);
    assert_eq!(
        messages(&follower.receive(1, 1, append((2, 1), &[], 0))),
        [matched(2)]
    );
}
