//! Small runs in which a claim was false. Each checks the right claim, and passes all judges.

use raft_consensus::types::NodeId;
use raft_consensus::{Rule, RuleSet};
use raft_simulator::explain::story::RequestStatus;
use raft_simulator::explain::{
    CampaignObstacle, ClusterOutlook, ElectionFailureKind, ElectionForecast, ElectionTimeoutReasons,
    Feasibility, LeadershipSituation, MissedHeartbeatReason, RequestContent, StoryLineId, VoteProspect,
    WaitReasonKind,
};
use raft_simulator::playground::{Command, DiskSettings, Load, ServerNames, Settings, Span, Switch};

use super::run::Run;
use super::{Court, judge_present, timeouts};

fn start(nodes: u64) -> (Run, NodeId) {
    Run::with_leader(nodes, Settings::default())
}

fn start_without(rule: Rule, nodes: u64) -> (Run, NodeId) {
    let settings = Settings {
        rules: RuleSet::sound().without(rule),
        ..Settings::default()
    };
    Run::with_leader(nodes, settings)
}

fn servers_beside(leader: NodeId, nodes: u64) -> Vec<NodeId> {
    (1..=nodes).map(NodeId::new).filter(|id| *id != leader).collect()
}

fn write(to: NodeId, command: &str) -> Command {
    Command::Propose {
        to: Some(to),
        command: command.to_owned(),
    }
}

const fn fix_timeout(node: NodeId, millis: u64) -> Command {
    Command::ServerTimeout {
        node,
        min_ms: millis,
        max_ms: millis,
    }
}

/// Asks a question about the present, after all judges have accepted it.
#[track_caller]
fn ask<T>(run: &mut Run, question: impl FnOnce(&ClusterOutlook<'_>, &Run) -> T) -> T {
    let mut court = Court::default();
    judge_present(run, &mut court);
    timeouts::judge(run, &mut court);
    court.assert_no_false_claim();

    let (cluster, trace_facts) = (run.world.snapshot(), run.narrator.trace_facts());
    question(&ClusterOutlook::new(&cluster, trace_facts.as_ref()), run)
}

#[track_caller]
fn forecast(run: &mut Run, id: NodeId) -> ElectionForecast {
    ask(run, |outlook, _| {
        outlook.forecast_election(outlook.cluster.node(id).unwrap())
    })
}

/// Returns the reasons and the causes of the timeouts from this line of the Story on.
fn timeouts_from(run: &Run, line: usize) -> impl Iterator<Item = (ElectionTimeoutReasons, &[StoryLineId])> {
    let causes = run.story.line_facts()[line..].iter().map(|facts| &facts.cause);
    causes.filter_map(|cause| Some((*cause.timeout_reasons()?, &cause.after[..])))
}

#[test]
fn two_single_timeouts_of_the_same_length_are_equal() {
    let (mut run, _) = start(3);
    let [first, second, third] = [1, 2, 3].map(NodeId::new);
    run.give(fix_timeout(first, 200));
    run.give(fix_timeout(third, 200));

    ask(&mut run, |outlook, run| {
        let similar = outlook
            .faults()
            .find_similar_timeouts([first, second, third])
            .unwrap();
        let commands: Vec<_> = similar
            .origins
            .iter()
            .filter_map(|line| run.command(*line))
            .collect();
        assert_eq!(similar.servers, [first, third]);
        assert_eq!(similar.range, Span::of_millis(200, 200));
        assert_eq!(commands, [&fix_timeout(first, 200), &fix_timeout(third, 200)]);
        assert_eq!(outlook.faults().find_similar_timeouts([first, second]), None);
    });
}

#[test]
fn a_single_timeout_or_a_drifting_clock_is_an_exception_from_equal_timeouts() {
    let (mut run, _) = start(4);
    let servers = [1, 2, 3, 4].map(NodeId::new);
    run.give(Command::ElectionTimeout {
        min_ms: 200,
        max_ms: 200,
    });
    run.give(fix_timeout(servers[0], 600));
    run.give(Command::Drift {
        node: servers[1],
        ppm: 500_000,
    });

    let similar = ask(&mut run, |outlook, _| {
        outlook.faults().find_similar_timeouts(servers)
    });
    assert_eq!(similar.unwrap().servers, servers[2..]);
}

#[test]
fn spreading_fixed_timeouts_promises_no_first_server() {
    let (mut run, _) = start(3);
    run.give(Command::ElectionTimeout {
        min_ms: 200,
        max_ms: 200,
    });
    run.give(Command::SpreadTimers);

    let line = &run.story.lines().last().unwrap().long;
    assert!(line.ends_with("all are equal"), "{line}");
}

#[test]
fn a_timeout_after_a_wipe_of_the_leader_names_the_wipe() {
    let (mut run, leader) = start(5);
    let line_count = run.story.lines().len();
    run.give(Command::wipe(leader));
    run.wait(400);

    ask(&mut run, |_, run| {
        let (reasons, causes) = timeouts_from(run, line_count).next().unwrap();
        assert_eq!(reasons.silence, Some(MissedHeartbeatReason::LostDisk(leader)));
        assert_eq!(run.command(causes[0]), Some(&Command::wipe(leader)));
    });
}

#[test]
fn a_hasty_pre_vote_fails_because_the_voters_hear_a_leader() {
    let (mut run, leader) = start(5);
    let hasty = servers_beside(leader, 5)[0];
    let line_count = run.story.lines().len();
    run.give(Command::PreVote(Switch::On));
    run.give(fix_timeout(hasty, 20));
    run.wait(2000);

    let failure = ask(&mut run, |_, run| {
        let mut failures = timeouts_from(run, line_count).filter_map(|(reasons, _)| reasons.failure);
        failures.find(|failure| failure.kind == ElectionFailureKind::Ignored)
    });
    assert_eq!(
        failure.unwrap().format_reason(ServerNames::usual()),
        format!("voters that still hear a leader refuse to vote for {hasty}")
    );
}

#[test]
fn a_rival_with_a_new_short_timeout_makes_a_win_uncertain() {
    let (mut run, leader) = start(4);
    let followers = servers_beside(leader, 4);
    let latency = Span::of_millis(60, 60);
    run.give(Command::Disk {
        node: Some(followers[0]),
        settings: DiskSettings { latency },
    });
    assert_eq!(forecast(&mut run, followers[0]).chance, Feasibility::Yes);

    run.give(fix_timeout(followers[1], 20));
    assert!(matches!(
        forecast(&mut run, followers[0]).chance,
        Feasibility::Depends(_)
    ));
}

#[test]
fn a_leader_does_not_recount_copies_when_half_becomes_enough() {
    let (mut run, leader) = start(4);
    for id in &servers_beside(leader, 4)[..2] {
        run.give(Command::Crash(*id));
    }
    run.give(write(leader, "x=1"));
    run.wait(100);
    run.give(Command::Break(Rule::Majority));

    ask(&mut run, |outlook, run| {
        let wait = outlook.explain_waiting_request(run.requests()[0]).unwrap();
        assert_eq!(wait.kind, WaitReasonKind::NotRecounted(leader));
        assert_eq!(run.command(wait.causes[0]), Some(&Command::Break(Rule::Majority)));
    });

    run.give(write(leader, "x=2"));
    run.wait(100);
    assert_eq!(run.requests()[0].status(), RequestStatus::Committed);
}

#[test]
fn a_candidate_does_not_recount_votes_when_half_becomes_enough() {
    let (mut run, leader) = start(2);
    let follower = servers_beside(leader, 2)[0];
    run.give(Command::Crash(leader));
    run.give(Command::FireTimer(follower));
    run.wait(50);
    run.give(Command::Break(Rule::Majority));

    assert_eq!(
        forecast(&mut run, follower).obstacle,
        Some(CampaignObstacle::NotRecounted)
    );
}

#[test]
fn an_old_leader_with_half_of_the_voters_is_not_outdated_without_majorities() {
    let (mut run, leader) = start_without(Rule::Majority, 2);
    let rival = servers_beside(leader, 2)[0];
    run.give(Command::Partition(vec![vec![leader], vec![rival]]));
    run.wait(500);
    run.give(Command::Crash(rival));

    ask(&mut run, |outlook, run| {
        let situation = outlook.assess_leadership(&run.story, run.story.lines().len());
        assert!(matches!(situation, LeadershipSituation::Led(_)), "{situation:?}");
    });
}

#[test]
fn a_server_that_has_joined_via_another_one_does_not_reach_the_rest() {
    let (mut run, leader) = start(3);
    run.give(Command::JoinVia(leader));
    run.wait(200);
    run.give(Command::Promote(NodeId::new(4)));
    run.wait(200);

    let prospects = forecast(&mut run, NodeId::new(4)).prospects;
    for id in servers_beside(leader, 3) {
        assert_eq!(prospects[&id], VoteProspect::Unreached);
    }
}

#[test]
fn a_time_stamp_of_a_session_can_overtake_a_candidate() {
    let (mut run, leader) = start(2);
    run.give(Command::OpenSession {
        to: None,
        timeout_ms: 60_000,
    });
    run.wait(200);

    let chance = forecast(&mut run, servers_beside(leader, 2)[0]).chance;
    assert!(matches!(chance, Feasibility::Depends(_)), "{chance:?}");
}

#[test]
fn a_candidate_that_obeys_old_terms_can_give_up_for_the_old_leader() {
    let (mut run, leader) = start_without(Rule::RefuseOldTerms, 3);

    let chance = forecast(&mut run, servers_beside(leader, 3)[0]).chance;
    assert!(matches!(chance, Feasibility::Depends(_)), "{chance:?}");
}

#[test]
fn breaking_a_rule_of_which_a_part_is_off_is_its_origin() {
    let (mut run, _) = start_without(Rule::RefusalKeepsTimer, 3);
    let command = Command::Break(Rule::StepDownOnHigherTerm);
    run.give(command.clone());

    ask(&mut run, |outlook, run| {
        let fault = outlook.faults().active_faults().next_back().unwrap();
        assert_eq!(run.command(fault.origin.unwrap()), Some(&command));
    });
}

#[test]
fn a_retry_repeats_the_users_write_during_a_workload() {
    let (mut run, leader) = start(3);
    run.give(write(leader, "own=1"));
    run.give(Command::Load(Some(Load {
        per_second: 50,
        reads: 0,
        ..Load::default()
    })));
    run.wait(200);
    run.give(Command::Retry { to: None });

    let retry = run.requests().pop().unwrap();
    assert_eq!(retry.content, RequestContent::Retry("own=1".to_owned()));
}
