//! A leader knows which servers store nothing.

use std::time::Duration;

use raft_consensus::types::{JoinToken, MembershipChange};

use super::{TIMEOUT, acknowledge, settled_leader};
use crate::common::server::{Device, Server, of, vote_request};

/// Advances the clock, with a heartbeat before and after. The leader looks for stalls at heartbeats.
fn wait_between_heartbeats(leader: &mut Server, millis: u64) {
    leader.heartbeat_timeout();
    leader.wait(millis);
    leader.heartbeat_timeout();
}

fn lacks_majority(leader: &Server) -> bool {
    leader.raft.lacks_storing_majority(leader.now())
}

fn is_disk_stalled(leader: &Server) -> bool {
    leader.raft.is_disk_stalled(leader.now(), Duration::from_secs(1))
}

#[test]
fn leader_lacks_majority_after_followers_store_nothing_for_an_election_timeout() {
    let mut leader = settled_leader(of(1, 3));
    leader.propose(2);

    wait_between_heartbeats(&mut leader, TIMEOUT - 1);
    assert!(!lacks_majority(&leader));

    wait_between_heartbeats(&mut leader, 1);
    assert!(lacks_majority(&leader));
}

#[test]
fn idle_servers_are_not_stalled() {
    let mut leader = settled_leader(of(1, 3));

    wait_between_heartbeats(&mut leader, 10 * TIMEOUT);
    assert!(!lacks_majority(&leader));
}

#[test]
fn lagging_follower_that_makes_progress_is_not_stalled() {
    let mut leader = settled_leader(of(1, 3));
    leader.propose(2);
    leader.propose(3);
    wait_between_heartbeats(&mut leader, TIMEOUT);

    acknowledge(&mut leader, &[2], 2);
    wait_between_heartbeats(&mut leader, TIMEOUT - 1);
    assert!(!lacks_majority(&leader));
}

#[test]
fn stalled_learner_and_stalled_minority_leave_majority() {
    let mut leader = settled_leader(of(1, 3));
    leader.change(MembershipChange::Join(JoinToken::new(4)));
    acknowledge(&mut leader, &[2], 2);

    wait_between_heartbeats(&mut leader, TIMEOUT);
    assert!(!lacks_majority(&leader));
}

#[test]
fn stalls_end_with_leadership() {
    let mut server = settled_leader(of(1, 3));
    server.propose(2);
    wait_between_heartbeats(&mut server, TIMEOUT);

    server.receive(2, 2, vote_request(1, 1));
    assert!(!lacks_majority(&server), "S1 is a follower");

    let server = server.elected_by(&[2]);
    assert!(!lacks_majority(&server), "S1 leads a later term");
}

#[test]
fn leader_notices_that_its_disk_stores_nothing() {
    let mut leader = settled_leader(of(1, 3));
    leader.boot.device = Device::Slow;
    leader.propose(2);
    acknowledge(&mut leader, &[2], 2);

    wait_between_heartbeats(&mut leader, 999);
    assert!(!is_disk_stalled(&leader));

    wait_between_heartbeats(&mut leader, 1);
    assert!(is_disk_stalled(&leader));

    leader.sync_all();
    leader.heartbeat_timeout();
    assert!(!is_disk_stalled(&leader));
}

/// No other leader would do better.
#[test]
fn disk_does_not_count_as_stalled_unless_voter_is_ahead() {
    let mut leader = settled_leader(of(1, 3));
    leader.boot.device = Device::Slow;
    leader.change(MembershipChange::Join(JoinToken::new(4)));
    acknowledge(&mut leader, &[4], 2);

    wait_between_heartbeats(&mut leader, 1_000);
    assert!(!is_disk_stalled(&leader));
}
