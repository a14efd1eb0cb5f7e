//! Request forwarding: any server accepts client requests, and all answers are correct.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use choices::Choices;
use lab::{Lab, act, cast, lab_with, linked, loaded, propose, read, run, settled_with, told};
use raft_consensus::types::{NodeId, ProposalId};
use raft_consensus::{ProposalRefusal, ReadWay};
use raft_server::node::ClientAnswer;
use raft_simulator::playground::{Command, LinkSettings, Place, Settings, Span, Switch, TraceEvent};

use crate::common::{choices, lab};

/// Returns settings with request forwarding and these links.
fn rerouting(link: LinkSettings) -> Settings {
    Settings {
        reroute: true,
        ..linked(link)
    }
}

/// Returns a cluster of three with request forwarding and a leader.
fn settled(seed: u64) -> Lab {
    settled_with(3, seed, rerouting(LinkSettings::default()))
}

fn follower(world: &Lab) -> NodeId {
    cast(world, 3).1[0]
}

#[test]
fn a_follower_takes_a_proposal_and_answers_when_it_has_applied_it() {
    let mut world = settled(1);
    let asked = follower(&world);
    act(&mut world, propose(asked, "append x 1"));
    run(&mut world, 500);
    let answers = told(&mut world);
    assert!(
        matches!(&answers[..], [(node, ClientAnswer::Done { answer, .. })] if *node == asked && answer == "1"),
        "{answers:?}"
    );
}

#[test]
fn a_follower_serves_a_read_itself_once_it_has_applied_what_the_leader_names() {
    for way in [ReadWay::Log, ReadWay::Index, ReadWay::Lease] {
        let mut world = settled(2);
        let leader = world.leader().expect("somebody leads");
        let asked = follower(&world);
        act(&mut world, propose(leader, "x=7"));
        run(&mut world, 200);
        told(&mut world);
        act(&mut world, read(asked, way));
        run(&mut world, 200);
        let answers = told(&mut world);
        assert!(
            matches!(&answers[..], [(node, ClientAnswer::Read { answer, .. })] if *node == asked && answer == "7"),
            "{way:?}: {answers:?}"
        );
    }
}

/// Heartbeats are ten seconds apart, so an answer within 200 ms can't have waited for one.
#[test]
fn a_follower_learns_of_a_commit_as_soon_as_its_client_waits_for_it() {
    let settings = Settings {
        heartbeat: Duration::from_secs(10),
        election_timeout: Span::of_millis(60_000, 120_000),
        ..rerouting(LinkSettings::default())
    };
    let mut world = lab_with(3, 1, settings);
    act(&mut world, Command::Lease(Switch::On));
    run(&mut world, 150_000);
    let leader = world.leader().expect("somebody leads");
    let asked = follower(&world);
    act(&mut world, propose(asked, "x=1"));
    run(&mut world, 200);
    let answers = told(&mut world);
    assert!(
        matches!(&answers[..], [(node, ClientAnswer::Done { .. })] if *node == asked),
        "{answers:?}"
    );
    for (number, way) in [ReadWay::Log, ReadWay::Index, ReadWay::Lease]
        .into_iter()
        .enumerate()
    {
        act(&mut world, propose(leader, format!("x={number}")));
        run(&mut world, 200);
        told(&mut world);
        act(&mut world, read(asked, way));
        run(&mut world, 200);
        let answers = told(&mut world);
        assert!(
            matches!(&answers[..], [(node, ClientAnswer::Read { answer, .. })]
                if *node == asked && *answer == number.to_string()),
            "{way:?}: {answers:?}"
        );
    }
}

#[test]
fn without_an_answer_of_the_leader_a_write_is_unknown_and_a_read_has_no_effect() {
    let mut world = settled(3);
    let (leader, asked) = (world.leader().expect("somebody leads"), follower(&world));
    world
        .command(Command::CutOneWay {
            from: asked,
            to: leader,
        })
        .unwrap();
    act(&mut world, propose(asked, "x=1"));
    act(&mut world, read(asked, ReadWay::Index));
    run(&mut world, 2_000);
    let answers = told(&mut world);
    assert_eq!(
        answers,
        [
            (asked, ClientAnswer::Unknown),
            (
                asked,
                ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: Some(leader) })
            )
        ]
    );
}

/// Membership changes and leadership transfers are forwarded too.
#[test]
fn any_node_can_be_asked_for_what_is_the_leaders_to_do() {
    let mut world = settled(6);
    let (leader, others) = cast(&world, 3);
    let [asked, other] = others[..] else {
        panic!("two others");
    };
    let via = |node: NodeId, command: Command| Command::Via {
        node,
        command: Box::new(command),
    };
    act(&mut world, via(asked, Command::Demote(other)));
    run(&mut world, 300);
    assert_eq!(world.snapshot().place(other), Place::Learner);
    act(&mut world, via(other, Command::Promote(other)));
    run(&mut world, 300);
    assert_eq!(world.snapshot().place(other), Place::Voter);
    act(&mut world, via(asked, Command::Transfer(asked)));
    run(&mut world, 300);
    assert_eq!(world.leader(), Some(asked));

    act(&mut world, Command::Reroute(Switch::Off));
    told(&mut world);
    act(&mut world, via(leader, Command::Remove(other)));
    run(&mut world, 300);
    assert!(matches!(told(&mut world)[..], [(node, ClientAnswer::ChangeRefused(_))] if node == leader));
    assert_eq!(world.snapshot().place(other), Place::Voter);

    let nonsense = [
        via(asked, Command::Heal),
        via(asked, via(leader, Command::Remove(other))),
        via(asked, Command::Remove(NodeId::new(9))),
        via(NodeId::new(9), Command::Remove(other)),
    ];
    for command in nonsense {
        assert!(world.command(command.clone()).is_err(), "{command:?}");
    }
}

#[test]
fn without_a_leader_nothing_is_passed_on() {
    let mut world = lab_with(3, 4, rerouting(LinkSettings::default()));
    act(&mut world, propose(NodeId::new(1), "x=1"));
    assert_eq!(
        told(&mut world),
        [(
            NodeId::new(1),
            ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: None })
        )]
    );
}

/// Runs a cluster with faulty links, in which clients ask any server. Returns the final state after
/// all faults were repaired, and the answer to each proposal.
fn troubled(seed: u64) -> (Lab, BTreeMap<ProposalId, (String, ClientAnswer)>) {
    let mut choices = Choices(seed);
    let link = LinkSettings {
        latency: Span::of_millis(1, 1 + choices.below(60)),
        loss_ppm: 30_000,
        duplication_ppm: 400_000,
        reordering_ppm: 300_000,
        ..LinkSettings::default()
    };
    let nodes = 3 + 2 * choices.below(2);
    let mut world = lab_with(nodes, seed, rerouting(link));
    if choices.below(2) == 0 {
        act(&mut world, Command::Lease(Switch::On));
    }
    let mut proposed = BTreeMap::new();
    let mut next = 1;
    for step in 0..150 {
        run(&mut world, choices.below(80));
        let one = choices.node(nodes);
        let text = format!("append y {step}.");
        let command = match choices.below(20) {
            0 => Command::Crash(one),
            1..=3 => Command::Restart(one),
            4 => Command::FireTimer(one),
            5 => Command::Partition(vec![vec![one]]),
            6 | 7 => Command::Heal,
            8 => Command::Transfer(one),
            9 => Command::Freeze(one),
            10 | 11 => Command::Thaw(one),
            12..=14 => {
                let way = [ReadWay::Log, ReadWay::Index, ReadWay::Lease];
                read(
                    one,
                    way[usize::try_from(choices.below(3)).expect("a small number")],
                )
            }
            _ => propose(one, text.clone()),
        };
        let takes_a_name = matches!(
            command,
            Command::Propose { .. } | Command::Read { .. } | Command::Transfer(_)
        );
        let is_proposal = matches!(command, Command::Propose { .. });
        // The simulator refuses commands that are invalid at this moment.
        if world.command(command).is_ok() && takes_a_name {
            if is_proposal {
                proposed.insert(ProposalId::new(next), text);
            }
            next += 1;
        }
        assert_eq!(world.violations(), [], "seed {seed}, step {step}");
    }
    act(&mut world, Command::Heal);
    let quiet = LinkSettings::default();
    let (from, to) = (None, None);
    world
        .command(Command::Link {
            from,
            to,
            settings: quiet,
        })
        .unwrap();
    for id in (1..=nodes).map(NodeId::new) {
        let _ = world.command(Command::Restart(id));
        let _ = world.command(Command::Thaw(id));
    }
    run(&mut world, 10_000);
    let mut answers = BTreeMap::new();
    for record in world.drain_records() {
        if let TraceEvent::Answered { proposal, answer, .. } = record.what
            && let Some(text) = proposed.remove(&proposal)
        {
            answers.insert(proposal, (text, answer));
        }
    }
    assert!(proposed.is_empty(), "seed {seed}: never answered: {proposed:?}");
    (world, answers)
}

/// Returns the numbers of proposals that are done, unknown and refused.
fn assert_answers_match_the_log(seeds: Range<u64>) -> (u32, u32, u32) {
    let mut passed = (0, 0, 0);
    for seed in seeds {
        let (mut world, answers) = troubled(seed);
        let cluster = world.snapshot();
        let log = &cluster.nodes[0].log;
        let commands: Vec<String> = log
            .iter()
            .filter_map(|(_, entry)| entry.payload.command())
            .map(|command| String::from_utf8_lossy(command).into_owned())
            .collect();
        let distinct: BTreeSet<&String> = commands.iter().collect();
        assert_eq!(
            distinct.len(),
            commands.len(),
            "seed {seed}: a command stands in the log twice"
        );
        for (text, answer) in answers.values() {
            let is_there = distinct.contains(text);
            match answer {
                ClientAnswer::Done { .. } => {
                    passed.0 += 1;
                    assert!(is_there, "seed {seed}: {text} is done, and nowhere");
                }
                ClientAnswer::Unknown => passed.1 += 1,
                ClientAnswer::Refused(_) | ClientAnswer::Overwritten { .. } => {
                    passed.2 += 1;
                    assert!(!is_there, "seed {seed}: {text} was refused, and is in the log");
                }
                ClientAnswer::Read { .. }
                | ClientAnswer::SessionOpened(_)
                | ClientAnswer::SessionClosed(_)
                | ClientAnswer::SessionRefused { .. }
                | ClientAnswer::ChangeRefused(_)
                | ClientAnswer::Joined(_)
                | ClientAnswer::TransferStarted
                | ClientAnswer::TransferRefused(_)
                | ClientAnswer::AnswerLost => {
                    panic!("seed {seed}: no answer to a proposal: {answer:?}")
                }
            }
        }
    }
    passed
}

#[test]
fn answers_match_the_log_in_a_few_runs() {
    let (done, _, refused) = assert_answers_match_the_log(0..15);
    assert!(done > 0 && refused > 0, "{done} done, {refused} refused");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn what_clients_are_told_is_true_under_faults() {
    let (done, unknown, refused) = assert_answers_match_the_log(0..150);
    assert!(
        done > 500 && unknown > 500 && refused > 500,
        "{done} done, {unknown} unknown, {refused} refused: the test reaches too little"
    );
}

/// Saves once for each of `event_counts`, that many events after the requests.
fn assert_saves_keep_forwarded_requests(event_counts: impl Iterator<Item = u32>) {
    let link = LinkSettings {
        duplication_ppm: 300_000,
        ..LinkSettings::default()
    };
    for cut in event_counts {
        let mut world = settled_with(3, 5, rerouting(link));
        let asked = follower(&world);
        act(&mut world, propose(asked, "x=1"));
        act(&mut world, read(asked, ReadWay::Index));
        for _ in 0..cut {
            world.step();
        }
        let mut again = loaded(&mut world);
        run(&mut world, 1_000);
        again.run_until(world.now());
        assert_eq!(again.trace_hash(), world.trace_hash(), "after {cut} events");
    }
}

#[test]
fn a_few_saves_keep_forwarded_requests() {
    assert_saves_keep_forwarded_requests((0..40).step_by(5));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_run_goes_on_from_a_save_while_requests_are_on_their_way() {
    assert_saves_keep_forwarded_requests(0..40);
}

/// How long callers wait. The shortest election timeout of the cluster is 150 ms.
mod waits {
    use std::ops::Range;
    use std::time::Duration;

    use raft_consensus::types::{NodeId, ProposalId, SessionId, VirtualTime};
    use raft_consensus::{Event, ProposalRefusal, ReadWay};
    use raft_server::node::ClientAnswer;
    use raft_simulator::playground::{Command, LinkSettings, Record, Requests, Switch, TraceEvent};

    use super::choices::Choices;
    use super::lab::{Lab, act, cast, id, isolate, lab_with, propose, read, run, told};
    use super::{follower, rerouting, settled};

    const ELECTION_TIMEOUT: Duration = Duration::from_millis(150);

    /// Tolerance for rounding, because clocks return whole nanoseconds.
    const ROUNDING: Duration = Duration::from_nanos(10);

    fn protect(world: &mut Lab) {
        act(world, Command::PreVote(Switch::On));
        act(world, Command::CheckQuorum(Switch::On));
    }

    fn answers(records: &[Record]) -> impl Iterator<Item = (VirtualTime, ProposalId, &ClientAnswer)> {
        records.iter().filter_map(|record| match &record.what {
            TraceEvent::Answered { proposal, answer, .. } => Some((record.at, *proposal, answer)),
            _ => None,
        })
    }

    /// Returns a random request to this server. Some kinds create a log entry.
    fn request(choices: &mut Choices, at: NodeId) -> Command {
        match choices.below(4) {
            0 => read(at, ReadWay::Index),
            1 => read(at, ReadWay::Log),
            2 => Command::OpenSession {
                to: Some(at),
                timeout_ms: 1_000,
            },
            _ => propose(at, "append x a"),
        }
    }

    /// The removed server may or may not learn of its removal. It can be a leader or a follower,
    /// and can be reachable again afterwards.
    #[test]
    fn callers_of_a_removed_server_hear_within_two_election_timeouts() {
        let mut ends = (0, 0);
        for seed in 0..200 {
            let mut choices = Choices(seed);
            let nodes = 3 + 2 * choices.below(2);
            let mut world = lab_with(nodes, seed, rerouting(LinkSettings::default()));
            protect(&mut world);
            run(&mut world, 1_000 + choices.below(100));
            let removed = choices.node(nodes);
            let is_cut_off = choices.below(2) == 0 && world.leader() != Some(removed);
            if is_cut_off {
                act(&mut world, isolate(removed, nodes));
            }
            for _ in 0..choices.below(4) {
                let command = request(&mut choices, removed);
                act(&mut world, command);
                run(&mut world, choices.below(10));
            }
            if world.leader().is_none() {
                continue;
            }
            act(&mut world, Command::Remove(removed));
            for _ in 0..6 {
                let command = request(&mut choices, removed);
                act(&mut world, command);
                run(&mut world, choices.below(15));
            }
            if is_cut_off && choices.below(2) == 0 {
                act(&mut world, Command::Heal);
            }
            // The leader can reach the server for another 50 ms, until the change is committed.
            run(&mut world, 350);
            let Requests { asked, unknown, .. } = world.requests();
            assert_eq!(world.requests().waiting(), 0, "seed {seed}: of {asked}");
            ends.0 += unknown;

            told(&mut world);
            let command = request(&mut choices, removed);
            act(&mut world, command);
            let refused = told(&mut world);
            assert!(
                matches!(
                    refused[..],
                    [(
                        _,
                        ClientAnswer::Refused(
                            ProposalRefusal::NotAMember | ProposalRefusal::NotLeader { .. }
                        )
                    )]
                ),
                "seed {seed}: {refused:?}"
            );
            ends.1 += u64::from(refused[0].1 == ClientAnswer::Refused(ProposalRefusal::NotAMember));
        }
        assert!(
            ends.0 > 100 && ends.1 > 50,
            "the test reaches too little: {ends:?}"
        );
    }

    /// A follower that doesn't know of its removal forwards a request. The leader's refusal tells
    /// it.
    #[test]
    fn a_leader_refuses_what_a_removed_server_forwards() {
        let mut world = settled(1);
        protect(&mut world);
        let (leader, asked) = (world.leader().expect("it was elected"), follower(&world));
        let cut = Command::CutOneWay {
            from: leader,
            to: asked,
        };
        act(&mut world, cut);
        act(&mut world, Command::Remove(asked));
        run(&mut world, 60);
        act(&mut world, Command::Heal);
        told(&mut world);
        act(&mut world, propose(asked, "x=1"));
        run(&mut world, 30);
        assert_eq!(
            told(&mut world),
            [(asked, ClientAnswer::Refused(ProposalRefusal::NotAMember))]
        );
    }

    /// Without CheckQuorum, a leader keeps its role even if no follower responds.
    #[test]
    fn a_leader_without_a_majority_answers_after_four_election_timeouts() {
        let mut world = settled(2);
        let leader = world.leader().expect("it was elected");
        act(&mut world, isolate(leader, 3));
        told(&mut world);
        act(&mut world, propose(leader, "x=1"));
        act(&mut world, read(leader, ReadWay::Index));
        run(&mut world, 599);
        assert_eq!(told(&mut world), []);
        run(&mut world, 2);
        let answers = told(&mut world);
        let no_leader = ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: None });
        assert!(
            answers.contains(&(leader, ClientAnswer::Unknown)) && answers.contains(&(leader, no_leader)),
            "{answers:?}"
        );
        assert_eq!(answers.len(), 2);
    }

    #[test]
    fn a_follower_that_is_cut_off_answers_after_two_election_timeouts() {
        let mut world = settled(3);
        let asked = follower(&world);
        protect(&mut world);
        run(&mut world, 500);
        act(&mut world, isolate(asked, 3));
        told(&mut world);
        act(&mut world, propose(asked, "x=1"));
        run(&mut world, 299);
        assert_eq!(told(&mut world), []);
        run(&mut world, 2);
        assert_eq!(told(&mut world), [(asked, ClientAnswer::Unknown)]);
    }

    /// The leader crashes after different numbers of events: before the request arrives, after it,
    /// or after the response. Reads and commands in sessions are then forwarded to the next leader.
    #[test]
    fn a_request_outlives_the_leader_that_it_was_forwarded_to() {
        let mut unknown = 0;
        for events in 0..60 {
            let mut world = settled(4);
            protect(&mut world);
            let (leader, others) = cast(&world, 3);
            let asked = others[events % 2];
            let session = Command::OpenSession {
                to: Some(leader),
                timeout_ms: 60_000,
            };
            act(&mut world, session);
            run(&mut world, 300);
            let opened = told(&mut world);
            let [(_, ClientAnswer::SessionOpened(session))] = opened[..] else {
                panic!("{opened:?}")
            };
            act(&mut world, propose(asked, "append x a"));
            act(&mut world, in_session(asked, session));
            act(&mut world, read(asked, ReadWay::Index));
            for _ in 0..events {
                world.step();
            }
            act(&mut world, Command::Crash(leader));
            run(&mut world, 2_000);
            let records = world.drain_records();
            let known = records.iter().find_map(|record| match &record.what {
                TraceEvent::Node { node, event } if *node == asked => {
                    matches!(event, Event::RecognisedLeader { .. } | Event::BecameLeader { .. })
                        .then_some(record.at)
                }
                _ => None,
            });
            let latest = known.expect("another server leads").after(ELECTION_TIMEOUT);
            let answers: Vec<_> = answers(&records).collect();
            assert_eq!(answers.len(), 3, "after {events} events: {answers:?}");
            for (at, _, answer) in &answers {
                assert!(
                    *at <= latest,
                    "after {events} events: {answer:?} at {at}, not by {latest}"
                );
            }
            let lost = answers
                .iter()
                .filter(|(_, _, answer)| **answer == ClientAnswer::Unknown);
            let lost = lost.count();
            assert!(
                lost <= 1,
                "after {events} events: only the plain command may be lost: {answers:?}"
            );
            unknown += lost;
            let view = world.snapshot();
            let node = view.nodes.iter().find(|node| node.id == asked);
            let contents = &node.expect("it runs").contents;
            assert!(
                contents.contains(&("y".to_owned(), "b".to_owned())),
                "after {events} events the command in the session took effect {contents:?}"
            );
        }
        assert!(unknown > 0, "no request was lost");
    }

    fn in_session(to: NodeId, session: SessionId) -> Command {
        Command::ProposeIn {
            to: Some(to),
            session,
            serial: None,
            command: "append y b".to_owned(),
        }
    }

    /// During a leadership transfer, the leader refuses forwarded requests. The follower keeps the
    /// request for the next leader.
    #[test]
    fn a_follower_keeps_what_is_refused_during_a_transfer() {
        let mut done = 0;
        for delay in 0..40 {
            let mut world = settled(5);
            protect(&mut world);
            let (_, others) = cast(&world, 3);
            run(&mut world, 300);
            act(&mut world, Command::Transfer(others[0]));
            run(&mut world, delay);
            told(&mut world);
            act(&mut world, propose(others[1], "x=1"));
            run(&mut world, 1_000);
            let answers = told(&mut world);
            let answer = answers.iter().find(|(node, _)| *node == others[1]);
            match answer {
                Some((_, ClientAnswer::Done { .. })) => done += 1,
                // The follower knew no leader, or the leader could not respond in time.
                Some((
                    _,
                    ClientAnswer::Refused(ProposalRefusal::NotLeader { leader: None })
                    | ClientAnswer::Unknown,
                )) => {}
                _ => panic!("after {delay} ms: {answers:?}"),
            }
        }
        assert!(done > 10, "{done} of 40 are done");
    }

    /// Runs random faults and membership changes under load. After the faults end, every caller
    /// must get an answer soon. Returns the longest wait.
    fn assert_callers_get_answers_soon(seeds: Range<u64>) -> Duration {
        let mut longest = Duration::ZERO;
        for seed in seeds {
            let mut choices = Choices(seed);
            let nodes = 3 + choices.below(3);
            let mut world = lab_with(nodes, seed, rerouting(LinkSettings::default()));
            if choices.below(4) > 0 {
                protect(&mut world);
            }
            for _ in 0..150 {
                run(&mut world, choices.below(60));
                let asked = choices.node(nodes);
                let command = match choices.below(3) {
                    0 => request(&mut choices, asked),
                    1 => choices.command(nodes),
                    _ => propose(asked, "append x a"),
                };
                if !matches!(command, Command::Break(_)) {
                    // The simulator refuses commands that are invalid at this moment.
                    let _ = world.command(command);
                }
            }
            act(&mut world, Command::Heal);
            for node in (1..=world.snapshot().nodes.len() as u64).map(id) {
                let _ = world.command(Command::Restart(node));
                let _ = world.command(Command::Thaw(node));
                let _ = world.command(Command::Drift { node, ppm: 0 });
            }
            world.drain_records();
            let end = world.now();
            run(&mut world, 5_000);
            assert_eq!(world.requests().waiting(), 0, "seed {seed}");
            let records = world.drain_records();
            let last = answers(&records).map(|(at, _, _)| at.since(end)).max();
            longest = longest.max(last.unwrap_or_default());
            assert_eq!(world.violations(), [], "seed {seed}");
        }
        assert!(
            longest <= ELECTION_TIMEOUT * 4 + ROUNDING,
            "a caller waited {longest:?} after the faults had ended"
        );
        longest
    }

    #[test]
    fn no_caller_waits_long_in_a_few_runs() {
        assert_callers_get_answers_soon(0..15);
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn no_caller_waits_long_after_the_faults_end() {
        let longest = assert_callers_get_answers_soon(0..150);
        assert!(longest > ELECTION_TIMEOUT, "no caller waited");
    }
}
