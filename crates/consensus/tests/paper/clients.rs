//! §8 client interaction: which server answers clients, and linearizable reads.

use raft_consensus::types::{
    AppendEntriesResponse, ClientRequest, Envelope, LogIndex, Message, NodeId, Round,
};
use raft_consensus::{
    ProposalOutcome, ProposalRefusal, Raft, ReadWay, Reading, Role, RoleName, Rule, RuleSet,
};

use crate::common::server::{
    Server, append, append_requests, appends, diverged, in_round, matched, of, stale_term, vote_request,
};

/// Returns a leader of term 1 in a cluster of three that has committed nothing.
fn new_leader(rules: RuleSet) -> Server {
    of(1, 3).with_rules(rules).start().elected_by(&[2])
}

fn settled_leader(rules: RuleSet) -> Server {
    let mut leader = new_leader(rules);
    leader.receive(2, 1, matched(1));
    leader
}

/// Returns the latest round of these requests.
fn round(sent: &[Envelope]) -> Round {
    let rounds = append_requests(sent).map(|(_, request)| request.round);
    rounds.max().expect("a round was sent")
}

fn answer(server: &mut Server, from: u64, through: u64, round: Round) {
    let through = LogIndex::new(through);
    let reply = AppendEntriesResponse::Matched { through, round };
    server.receive(from, 1, Message::AppendEntriesResponse(reply));
}

/// Returns the index from which the read can be answered, or `None` if it can't be answered yet.
fn served(server: &Server, read: u64) -> Option<u64> {
    server.answers.iter().find_map(|answer| match answer.outcome {
        ProposalOutcome::ReadAt(index) if answer.id.number() == read => Some(index.number()),
        _ => None,
    })
}

#[test]
fn if_the_clients_first_choice_is_not_the_leader_that_server_rejects_the_request_and_names_the_most_recent_leader()
 {
    let mut server = of(1, 3).in_term(1).start();
    let refused = |leader| ProposalOutcome::Refused(ProposalRefusal::NotLeader { leader });
    server.propose(1);
    assert_eq!(server.outcome(), refused(None));
    server.receive(3, 1, append((0, 0), &[], 0));
    for way in [ReadWay::Log, ReadWay::Index, ReadWay::Lease] {
        server.read(2, way);
        assert_eq!(server.outcome(), refused(Some(NodeId::new(3))));
    }
    server.propose(3);
    assert_eq!(server.outcome(), refused(Some(NodeId::new(3))));
}

#[test]
fn read_only_operations_can_be_handled_without_writing_anything_into_the_log() {
    let mut leader = settled_leader(RuleSet::sound());
    let sent = leader.read(7, ReadWay::Index);
    answer(&mut leader, 2, 1, round(&sent));
    assert_eq!((served(&leader, 7), leader.log_terms().len()), (Some(1), 1));
}

#[test]
fn a_leader_must_have_the_latest_information_on_which_entries_are_committed() {
    let mut leader = new_leader(RuleSet::sound());
    let sent = leader.read(7, ReadWay::Index);
    answer(&mut leader, 3, 0, round(&sent));
    assert_eq!(served(&leader, 7), None, "it has committed no entry of its term");
    answer(&mut leader, 3, 1, round(&sent));
    assert_eq!(served(&leader, 7), Some(1));

    let mut careless = new_leader(RuleSet::sound().without(Rule::NoopBeforeReads));
    let sent = careless.read(7, ReadWay::Index);
    answer(&mut careless, 3, 0, round(&sent));
    assert_eq!(served(&careless, 7), Some(0));
}

#[test]
fn a_leader_exchanges_heartbeats_with_a_majority_before_it_responds_to_a_read() {
    let mut leader = settled_leader(RuleSet::sound());
    let sent = leader.read(7, ReadWay::Index);
    assert_eq!(appends(&sent).len(), 2);
    answer(&mut leader, 2, 1, Round::new(1));
    assert_eq!(
        served(&leader, 7),
        None,
        "an answer to what was sent before the read"
    );
    answer(&mut leader, 2, 1, round(&sent));
    assert_eq!(served(&leader, 7), Some(1));

    let mut careless = settled_leader(RuleSet::sound().without(Rule::ReadIndexQuorum));
    careless.read(7, ReadWay::Index);
    assert_eq!(served(&careless, 7), Some(1));
}

#[test]
fn the_same_answer_twice_is_no_majority() {
    let mut leader = of(1, 5).start().elected_by(&[2, 3]);
    for follower in [2, 3] {
        leader.receive(follower, 1, matched(1));
    }
    let sent = leader.read(7, ReadWay::Index);
    for _ in 0..3 {
        answer(&mut leader, 2, 1, round(&sent));
    }
    assert_eq!(served(&leader, 7), None);
    answer(&mut leader, 3, 1, round(&sent));
    assert_eq!(served(&leader, 7), Some(1));
}

/// A follower with a conflicting log still confirms the leader.
#[test]
fn a_refusal_of_entries_is_an_answer_to_the_heartbeat_all_the_same() {
    let mut leader = settled_leader(RuleSet::sound());
    let sent = leader.read(7, ReadWay::Index);
    let Message::AppendEntriesResponse(AppendEntriesResponse::Diverged { rejected, hint, .. }) =
        diverged(0, (0, 0))
    else {
        unreachable!("it is one")
    };
    let round = round(&sent);
    let reply = AppendEntriesResponse::Diverged {
        rejected,
        hint,
        round,
    };
    leader.receive(3, 1, Message::AppendEntriesResponse(reply));
    assert_eq!(served(&leader, 7), Some(1));
}

#[test]
fn a_round_that_was_never_sent_confirms_nothing() {
    let mut leader = settled_leader(RuleSet::sound());
    leader.read(7, ReadWay::Index);
    answer(&mut leader, 2, 1, Round::new(u64::MAX));
    assert_eq!(served(&leader, 7), None);
}

#[test]
fn reads_that_come_together_share_one_round() {
    let mut leader = settled_leader(RuleSet::sound());
    let id = raft_consensus::types::ProposalId::new;
    for number in [7, 8, 9] {
        leader.absorb(raft_consensus::Input::Request {
            id: id(number),
            request: ClientRequest::Read(ReadWay::Index),
        });
    }
    let before = leader.deeds.len();
    leader.act();
    let sent = leader.deeds[before..].iter();
    let sent = sent.filter(|deed| matches!(deed, crate::common::server::Deed::Sent(_)));
    assert_eq!(sent.count(), 2);
    answer(&mut leader, 2, 1, Round::new(2));
    assert_eq!([7, 8, 9].map(|read| served(&leader, read)), [Some(1); 3]);
}

#[test]
fn a_leader_that_was_deposed_meanwhile_answers_no_read() {
    let mut leader = settled_leader(RuleSet::sound());
    let sent = leader.read(7, ReadWay::Index);
    leader.receive(3, 2, vote_request(1, 1));
    assert_eq!(leader.role(), RoleName::Follower);
    let refused = ProposalOutcome::Refused(ProposalRefusal::NotLeader { leader: None });
    assert_eq!(leader.outcome(), refused, "it waits no longer");
    answer(&mut leader, 2, 1, round(&sent));
    assert_eq!(served(&leader, 7), None);
}

/// A read through the log is an ordinary entry, so it needs no heartbeats.
#[test]
fn a_read_through_the_log_is_as_good_as_a_write() {
    let mut leader = settled_leader(RuleSet::sound());
    leader.read(7, ReadWay::Log);
    assert!(matches!(leader.outcome(), ProposalOutcome::Appended(at) if at.index == LogIndex::new(2)));
    assert_eq!(leader.log_terms(), [1, 1]);
}

/// The state machine can lag behind the commit index. A follower may have applied the write
/// already, and answered its client.
#[test]
fn read_index_is_commit_index() {
    let mut leader = settled_leader(RuleSet::sound());
    leader.propose(2);
    leader.absorb_message(2, 1, matched(2));
    assert_eq!(leader.raft.state().volatile.applied, LogIndex::new(1));

    let sent = leader.read(7, ReadWay::Index);
    answer(&mut leader, 2, 2, round(&sent));
    assert_eq!(served(&leader, 7), Some(2));
}

#[test]
fn refusal_from_another_round_confirms_no_read() {
    let mut leader = settled_leader(RuleSet::sound());
    let current = round(&leader.read(7, ReadWay::Index)).number();

    for other in [current - 1, current + 1] {
        leader.receive(3, 1, in_round(other, diverged(0, (0, 0))));
        assert_eq!(served(&leader, 7), None, "round {other}");
    }
}

/// Such a response has no round, so it can be older than the read.
#[test]
fn stale_term_response_confirms_no_read() {
    let mut leader = settled_leader(RuleSet::sound());
    leader.read(7, ReadWay::Index);

    leader.receive(2, 1, stale_term());
    assert_eq!(served(&leader, 7), None);
}

#[test]
fn confirmed_round_serves_only_reads_that_came_before_it() {
    for has_safeguards in [false, true] {
        let mut leader = new_leader(RuleSet::sound());
        if has_safeguards {
            leader.raft.enable_safeguards();
        }
        let first = round(&leader.read(7, ReadWay::Index));
        let second = round(&leader.read(8, ReadWay::Index));

        answer(&mut leader, 2, 1, first);
        assert_eq!((served(&leader, 7), served(&leader, 8)), (Some(1), None));

        answer(&mut leader, 2, 1, second);
        assert_eq!(served(&leader, 8), Some(1));
    }
}

#[test]
fn leader_without_majority_refuses_read_after_four_election_timeouts() {
    let mut leader = settled_leader(RuleSet::sound());
    leader.read(7, ReadWay::Index);

    leader.wait(599);
    leader.end_waits();
    assert_eq!(leader.answers, []);

    leader.wait(1);
    leader.end_waits();
    let refusal = ProposalRefusal::NotLeader { leader: None };
    assert_eq!(leader.outcome(), ProposalOutcome::Refused(refusal));
}

/// Without the no-op, the read would wait until a client writes.
#[test]
fn read_appends_noop_that_plain_figure_2_leaves_out() {
    let mut leader = new_leader(RuleSet::sound().with_plain_figure_2(true));
    assert_eq!(leader.last_index(), 0);

    let sent = leader.read(7, ReadWay::Index);
    assert_eq!(leader.last_index(), 1);

    answer(&mut leader, 2, 1, round(&sent));
    assert_eq!(served(&leader, 7), Some(1));
}

/// Saves contain this state, and users can edit them.
#[test]
fn leader_resumes_only_with_valid_read_state() {
    let mut leader = settled_leader(RuleSet::sound());
    answer(&mut leader, 2, 1, Round::new(1));
    leader.read(7, ReadWay::Index);
    let resumes_after = |edit: fn(&mut Reading)| {
        let mut state = leader.raft.state().clone();
        let Role::Leader(role) = &mut state.role else {
            panic!("S1 leads")
        };
        edit(&mut role.reading);
        Raft::resume(leader.raft.settings().clone(), state).is_ok()
    };

    // Round 1 is confirmed. Round 2 is open, and the read waits for it.
    assert!(resumes_after(|_| {}));
    assert!(!resumes_after(|reading| reading.open[0].0 = Round::new(1)));
    assert!(!resumes_after(|reading| reading.open[0].0 = Round::new(3)));
    assert!(!resumes_after(|reading| reading.waiting[0].round = Round::new(3)));
    assert!(!resumes_after(
        |reading| reading.waiting[0].index = Some(LogIndex::new(2))
    ));
}
