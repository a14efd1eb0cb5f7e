//! A change of the voters must leave a working majority.

use raft_consensus::types::{JoinToken, MembershipChange, NodeId};
use raft_consensus::{ChangeRefusal, Input, LogRoom, ProposalOutcome};

use super::{TIMEOUT, acknowledge, settled_leader};
use crate::common::server::{Server, of};

/// Requests a change, and returns why the leader refuses it.
fn request(leader: &mut Server, change: MembershipChange) -> Result<(), ChangeRefusal> {
    leader.change(change);
    match leader.outcome() {
        ProposalOutcome::Appended(_) => Ok(()),
        ProposalOutcome::ChangeRefused(reason) => Err(reason),
        other => panic!("{other:?}"),
    }
}

fn remove(leader: &mut Server, voter: u64) -> Result<(), ChangeRefusal> {
    request(leader, MembershipChange::Remove(NodeId::new(voter)))
}

fn not_answering(server: u64, silent_ms: u64) -> ChangeRefusal {
    let server = NodeId::new(server);
    ChangeRefusal::NotAnswering { server, silent_ms }
}

fn lags_behind(server: u64, entries: u64) -> ChangeRefusal {
    let server = NodeId::new(server);
    ChangeRefusal::LagsBehind { server, entries }
}

/// Operators change the voters when servers fail, so a failure alone must not prevent a change.
#[test]
fn accepts_removal_while_only_minority_fails() {
    let mut leader = settled_leader(of(1, 4));
    leader.wait(TIMEOUT);
    acknowledge(&mut leader, &[2, 4], 1);

    assert_eq!(remove(&mut leader, 4), Ok(()));
    assert_eq!(leader.configuration(), "{1 2 3}");
}

#[test]
fn refuses_removal_if_needed_voter_is_silent_for_half_an_election_timeout() {
    let half = TIMEOUT / 2;
    for (silence, expected) in [(half - 1, Ok(())), (half, Err(not_answering(3, half)))] {
        let mut leader = settled_leader(of(1, 3));
        leader.wait(silence);
        acknowledge(&mut leader, &[2], 1);

        assert_eq!(remove(&mut leader, 2), expected);
    }
}

#[test]
fn working_learner_does_not_count_for_majority() {
    let mut leader = settled_leader(of(1, 3));
    leader.wait(TIMEOUT);
    acknowledge(&mut leader, &[2], 1);

    let demotion = MembershipChange::Demote(NodeId::new(2));
    assert_eq!(request(&mut leader, demotion), Err(not_answering(3, TIMEOUT)));
}

#[test]
fn accepts_removal_of_silent_voter() {
    let mut leader = settled_leader(of(1, 2));
    leader.wait(TIMEOUT);

    assert_eq!(remove(&mut leader, 2), Ok(()));
}

#[test]
fn forced_change_needs_no_working_majority() {
    let mut leader = settled_leader(of(1, 3));
    leader.wait(TIMEOUT);

    let change = MembershipChange::ForceReplace {
        voters: [1, 3].map(NodeId::new).into(),
        learners: [].into(),
    };
    assert_eq!(request(&mut leader, change), Ok(()));
}

#[test]
fn disconnected_voter_counts_as_failed_until_its_next_message() {
    let mut leader = settled_leader(of(1, 3));
    leader.input(Input::Disconnected(NodeId::new(3)));
    assert_eq!(remove(&mut leader, 2), Err(not_answering(3, 0)));

    acknowledge(&mut leader, &[3], 1);
    assert_eq!(remove(&mut leader, 2), Ok(()));
}

/// A server whose disk hangs still answers heartbeats.
#[test]
fn refuses_removal_if_needed_voter_stores_nothing_for_an_election_timeout() {
    for (stall, expected) in [(TIMEOUT - 1, Ok(())), (TIMEOUT, Err(lags_behind(3, 1)))] {
        let mut leader = settled_leader(of(1, 3));
        leader.propose(2);
        acknowledge(&mut leader, &[2], 2);
        leader.heartbeat_timeout();

        leader.wait(stall);
        acknowledge(&mut leader, &[3], 1);
        assert_eq!(remove(&mut leader, 2), expected);
    }
}

#[test]
fn leader_with_full_log_counts_as_failed() {
    let mut leader = settled_leader(of(1, 3));
    leader.raft.set_log_room(LogRoom::Reserve);

    assert_eq!(remove(&mut leader, 2), Err(lags_behind(1, 0)));
    assert_eq!(remove(&mut leader, 1), Ok(()), "S2 and S3 have room");
}

#[test]
fn refuses_promotion_of_learner_that_stopped_storing() {
    let mut leader = settled_leader(of(1, 3));
    leader.change(MembershipChange::Join(JoinToken::new(4)));
    acknowledge(&mut leader, &[2, 4], 2);
    leader.propose(3);
    leader.heartbeat_timeout();

    leader.wait(TIMEOUT);
    acknowledge(&mut leader, &[4], 2);
    let promotion = MembershipChange::Promote(NodeId::new(4));
    assert_eq!(request(&mut leader, promotion), Err(lags_behind(4, 1)));
}
