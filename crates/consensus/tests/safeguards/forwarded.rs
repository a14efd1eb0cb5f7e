//! Limits for forwarded requests, and reads that a leader forwards to its successor.

use bytes::Bytes;
use raft_consensus::types::{
    ClientRequest, Forward, Incarnation, MembershipChange, Message, NodeId, ProposalId,
};
use raft_consensus::{Input, ProposalOutcome, ProposalRefusal, ReadWay};

use super::{TIMEOUT, acknowledge, settled_leader};
use crate::common::server::{Server, append, of, position};

fn forward(id: u64, request: ClientRequest) -> Message {
    Message::Forward(Forward {
        incarnation: Incarnation::new(1),
        id: ProposalId::new(id),
        request,
    })
}

/// Delivers a command that S3 forwards, and returns the leader's answer.
fn answer_to_command(leader: &mut Server, id: u64) -> Option<ProposalOutcome> {
    let command = ClientRequest::Propose(Bytes::from_static(b"x=1"));
    let sent = leader.receive(3, 1, forward(id, command));
    sent.iter().find_map(|envelope| match &envelope.message {
        Message::ForwardResponse(response) => Some(response.outcome),
        _ => None,
    })
}

/// A refusal tells the client that its command had no effect.
#[test]
fn leader_without_room_refuses_only_new_forwarded_requests() {
    let mut leader = settled_leader(of(1, 3));
    let appended = |index| Some(ProposalOutcome::Appended(position(index, 1)));
    assert_eq!(answer_to_command(&mut leader, 7), appended(2));

    let refusal = ProposalRefusal::TooMuchUncommitted { weight: 2, limit: 1 };
    leader.raft.refuse_forwarded_requests(Some(refusal));
    assert_eq!(answer_to_command(&mut leader, 7), appended(2));
    assert_eq!(
        answer_to_command(&mut leader, 8),
        Some(ProposalOutcome::Refused(refusal))
    );

    leader.raft.refuse_forwarded_requests(None);
    assert_eq!(answer_to_command(&mut leader, 9), appended(3));
}

/// A removed server gets no more entries, so it could never tell its client the result.
#[test]
fn leader_refuses_request_from_removed_server() {
    let mut leader = settled_leader(of(1, 3));
    leader.change(MembershipChange::Remove(NodeId::new(3)));
    acknowledge(&mut leader, &[2], 2);

    let refusal = ProposalOutcome::Refused(ProposalRefusal::NotAMember);
    assert_eq!(answer_to_command(&mut leader, 7), Some(refusal));
}

#[test]
fn forwarded_request_gets_another_second_for_each_mib() {
    let mut follower = of(2, 3).start().with_safeguards();
    follower.raft.change_settings(|settings| settings.reroute = true);
    follower.receive(1, 1, append((0, 0), &[], 0));
    follower.input(Input::Request {
        id: ProposalId::new(7),
        request: ClientRequest::Propose(vec![0; 2 << 20].into()),
    });
    let mut answers_after = |millis| {
        follower.wait(millis);
        follower.receive(1, 1, append((0, 0), &[], 0));
        follower.end_waits();
        follower.answers.len()
    };

    assert_eq!(answers_after(4 * TIMEOUT + 1_999), 0);
    assert_eq!(answers_after(1), 1);
}

#[test]
fn waiting_read_goes_to_successor_only_if_forwarding_is_on() {
    for reroute in [true, false] {
        let mut leader = settled_leader(of(1, 3));
        leader.raft.change_settings(|settings| settings.reroute = reroute);
        leader.read(7, ReadWay::Index);
        leader.transfer(2);
        leader.answers.clear();

        let sent = leader.receive(2, 2, append((1, 1), &[2], 1));
        let read = forward(7, ClientRequest::Read(ReadWay::Index));
        let is_forwarded = sent.iter().any(|envelope| envelope.message == read);
        assert_eq!(is_forwarded, reroute);
        assert_eq!(
            leader.answers.is_empty(),
            reroute,
            "otherwise the read is refused"
        );
    }
}
