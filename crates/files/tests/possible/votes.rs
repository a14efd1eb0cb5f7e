//! Typed logs that are possible must stay safe, although the notation has no votes.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;
use raft_play_files::save::{self, Save};
use raft_play_files::teaching::possible;
use raft_play_files::teaching::possible::{Question, State, Verdict};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{Command, Simulation, Switch};

use super::runs::{execute_random_action, restore_without_records};
use crate::run_for_millis;

/// Logs without votes in which a server can win a used term, each with commands that let it win.
fn list_unsafe_starts() -> Vec<(&'static str, Vec<Command>)> {
    let id = NodeId::new;
    let elect = |number| Command::FireTimer(id(number));
    let connect = |numbers: &[u64]| Command::Partition(vec![numbers.iter().copied().map(id).collect()]);
    vec![
        // Only a crashed server has an entry of the term.
        ("1 t1 / 1 2:x=2 t2 down / 1 t2", vec![elect(1)]),
        // Only a leader proves the term.
        ("1 t1 / 1 t2 leader / 1 t2", vec![connect(&[1, 3]), elect(1)]),
        // The leader has moved on to a later term.
        ("1 t1 / 1 2:x=2 t3 down / 1 t2", vec![elect(1)]),
        // The candidate is two terms behind.
        (
            "1 t1 / 1 t1 / 1 3:x=3 t3 down / 1 t3 down / 1 t3",
            vec![connect(&[1]), elect(1), Command::Heal, elect(1)],
        ),
        // A stale leader makes its own log the most up-to-date one.
        (
            "1 t2 leader / 1 1 t3 / 1 1 3:x=3 t3 down",
            vec![
                Command::Propose {
                    to: Some(id(1)),
                    command: "x=2".to_owned(),
                },
                Command::Crash(id(1)),
                Command::Restart(id(1)),
                elect(1),
            ],
        ),
        // A stale leader removes a voter, so two votes are enough.
        (
            "1 t1 c1 leader / 1 2 2:x=2 t2 down / 1 2 2:x=2 t2 down / 1 t2",
            vec![
                Command::Demote(id(2)),
                Command::Crash(id(1)),
                Command::Restart(id(1)),
                elect(1),
            ],
        ),
    ]
}

fn parse_logs(logs: &str) -> State {
    logs.parse().unwrap_or_else(|error| panic!("{logs}: {error}"))
}

/// Returns the cluster that `--logs` opens.
fn open_logs(logs: &str) -> Save {
    let state = parse_logs(logs).fill_unknown_logs();
    state.with_implied_votes().save().unwrap()
}

/// Returns the cluster that a quiz starts with.
fn open_logs_without_votes(logs: &str) -> Save {
    parse_logs(logs).fill_unknown_logs().save().unwrap()
}

fn is_called_possible(logs: &str) -> bool {
    let answer = possible::ask_of_logs(&parse_logs(logs), Question::Occurs, &mut || false);
    answer.is_ok_and(|answer| answer.answer == Verdict::Yes)
}

/// Plays the commands, restarts all servers, and returns true if a guarantee is violated.
fn leads_to_violation(start: &Save, commands: &[Command]) -> bool {
    let mut world = restore_without_records(start);
    for command in commands {
        world.command(command.clone()).unwrap();
        if matches!(
            command,
            Command::Demote(_) | Command::Propose { .. } | Command::FireTimer(_)
        ) {
            run_for_millis(&mut world, 10);
        }
    }
    run_for_millis(&mut world, 100);

    for node in &world.snapshot().nodes {
        // The simulator refuses to restart a running server.
        let _ = world.command(Command::Restart(node.id));
    }
    run_for_millis(&mut world, 500);
    world.violation().is_some()
}

#[test]
fn implied_votes_prevent_a_second_leader_of_a_term() {
    for (logs, commands) in list_unsafe_starts() {
        assert!(is_called_possible(logs), "{logs}");
        assert!(
            leads_to_violation(&open_logs_without_votes(logs), &commands),
            "{logs}"
        );
        assert!(!leads_to_violation(&open_logs(logs), &commands), "{logs}");
    }
}

#[test]
fn cluster_with_implied_votes_is_still_possible() {
    for (logs, _) in list_unsafe_starts() {
        let answer = possible::ask(&open_logs(logs), Question::Occurs, &mut || true).unwrap();
        assert_eq!(answer.answer, Verdict::Yes, "{logs}: {}", answer.reason);
    }
}

#[test]
fn logs_get_no_votes_if_no_server_can_win_a_used_term() {
    for logs in [
        // Figures 7 and 8: without terms, all servers are in the last term.
        "1 1 1 4 4 5 5 6 6 6 / 1 1 1 4 4 5 5 6 6 / 1 1 1 4 / 1 1 1 4 4 5 5 6 6 6 6 / \
         1 1 1 4 4 5 5 6 6 6 7 7 / 1 1 1 4 4 4 4 / 1 1 1 2 2 2 3 3 3 3 3",
        super::FIGURE_8,
        "1 leader / 1 / 1",
        // The others have more up-to-date logs than S1.
        "1 t1 / 1 2 t2 / 1 2 t2",
        "1 t1 leader / 1 2 t2 leader / 1 2 t2",
        // The others refuse term 2.
        "1 t1 / 1 2 t3 / 1 t3",
        // Term 2 may have had no leader.
        "1 t1 / 1 t2 / 1 t2",
        // No run leads here, so no votes are implied.
        "1 t1 / 1 2 t2 / 1 t1",
    ] {
        let start = open_logs_without_votes(logs);
        assert_eq!(open_logs(logs).image, start.image, "{logs}");
        assert_eq!(parse_logs(logs).describe_implied_votes(), None, "{logs}");
    }
}

#[test]
fn run_of_an_answer_starts_with_implied_votes() {
    let logs = "1 t1 / 1 2:x=2 t2 down / 1 t2";
    let question = Question::LeadsNext(NodeId::new(1));
    let answer = possible::ask_of_logs(&parse_logs(logs), question, &mut || true).unwrap();
    assert!(!leads_to_violation(
        &answer.save(question).unwrap(),
        &[Command::FireTimer(NodeId::new(1))]
    ));
}

#[test]
fn scene_starts_with_implied_votes() {
    for (logs, commands) in list_unsafe_starts() {
        let scene = save::parse(&format!("(nodes: {logs:?})"), "scene").unwrap();
        assert!(!leads_to_violation(&scene, &commands), "{logs}");
    }
}

/// Returns the states of a random run as typed logs, with their terms, roles and commands.
fn collect_reached_logs(seed: u64) -> BTreeSet<String> {
    let mut random = Random::new(seed, 0);
    let nodes = random.one_of(&[3, 3, 4, 5]);
    let figure_2 = random.one_of(&["On", "Off"]);
    let text = format!("(nodes: {nodes}, seed: {seed}, settings: (figure_2: {figure_2}))");
    let mut world = restore_without_records(&save::parse(&text, "start").unwrap());

    let mut reached_logs = BTreeSet::new();
    for _ in 0..80 {
        execute_random_action(&mut world, &mut random, |world| {
            reached_logs.insert(format!("{:#}", possible::plain_state(&world.snapshot()).unwrap()));
        });
    }
    reached_logs
}

/// Returns `logs` as an exam has them: without current terms.
fn remove_terms(logs: &str) -> String {
    let words: Vec<&str> = logs.split(' ').filter(|word| !word.starts_with('t')).collect();
    words.join(" ")
}

/// Lets a random majority elect a server from the lowest term, before it hears of a later one.
fn elect_stale_server(world: &mut Simulation, random: &mut Random) {
    let nodes = random.shuffled(world.snapshot().nodes);
    let candidate = nodes.iter().min_by_key(|node| node.term).unwrap();
    let target_term = random.one_of(&nodes.iter().map(|node| node.term).collect::<Vec<_>>());

    let mut group = vec![candidate.id];
    let others = nodes.iter().map(|node| node.id).filter(|id| *id != candidate.id);
    group.extend(others.take(nodes.len() / 2));

    // Only a follower campaigns. The simulator refuses the commands that change nothing.
    let mut commands = vec![
        Command::Partition(vec![group.clone()]),
        Command::Crash(candidate.id),
    ];
    commands.extend(group.into_iter().map(Command::Restart));
    commands
        .extend((candidate.term.number()..target_term.number()).map(|_| Command::FireTimer(candidate.id)));
    for command in commands {
        let _ = world.command(command);
    }
    run_for_millis(world, 60);
}

/// Plays random faults, requests and changes of the voters. Returns the first violation.
fn play_random_faults(start: &Save, seed: u64) -> Option<String> {
    let mut world = restore_without_records(start);
    let mut random = Random::new(seed, 1);
    let ids: Vec<NodeId> = world.snapshot().nodes.iter().map(|node| node.id).collect();

    let election_step = random.one_of(&[0, 0, 1, 3]);
    for step in 0..20 {
        if step == election_step {
            elect_stale_server(&mut world, &mut random);
        }

        let id = random.one_of(&ids);
        let extra_command = match random.below(16) {
            0 => Some(Command::Demote(id)),
            1 => Some(Command::Transfer(id)),
            2 => Some(Command::Snapshot(id)),
            3 => Some(Command::Lease(Switch::On)),
            4..=6 => Some(Command::Read {
                at: Some(id),
                query: "x".to_owned(),
                way: ReadWay::default(),
            }),
            _ => None,
        };
        if let Some(command) = extra_command {
            let _ = world.command(command);
        }
        execute_random_action(&mut world, &mut random, |_| {});
    }

    // Some violations only show when the logs meet.
    let _ = world.command(Command::Heal);
    for id in ids {
        let _ = world.command(Command::Restart(id));
    }
    world.run_until(world.now().after(Duration::from_millis(400)));
    world.violation().map(|violation| violation.detail.clone())
}

/// The cases that a property test has covered.
#[derive(Debug, Default)]
struct Coverage {
    starts: usize,
    starts_with_votes: usize,
    /// Runs that end in a violation without the votes. They show that the faults can find one.
    violations_prevented: usize,
}

/// Checks that `logs` stay safe in `run_count` random runs.
fn check_typed_logs(logs: &str, seed: u64, run_count: u64, coverage: &mut Coverage) {
    let start = open_logs(logs);
    let start_without_votes = open_logs_without_votes(logs);
    let has_votes = start.image != start_without_votes.image;
    coverage.starts += 1;
    coverage.starts_with_votes += usize::from(has_votes);

    for run_seed in seed * run_count..(seed + 1) * run_count {
        assert_eq!(
            play_random_faults(&start, run_seed),
            None,
            "{logs}, seed {run_seed}"
        );
        if has_votes && play_random_faults(&start_without_votes, run_seed).is_some() {
            coverage.violations_prevented += 1;
        }
    }

    if has_votes && is_called_possible(logs) {
        let answer = possible::ask(&start, Question::Occurs, &mut || true).unwrap();
        assert_eq!(answer.answer, Verdict::Yes, "{logs}: {}", answer.reason);
    }
}

/// True if some server is in a term before the last one with an entry or a leader.
fn has_stale_server(logs: &str) -> bool {
    let servers = parse_logs(logs).servers;
    let has_leader = logs.contains("leader");
    servers.iter().any(|server| {
        let is_before_entry = servers.iter().any(|other| server.term < other.log.last().term);
        let is_before_other = servers.iter().any(|other| server.term < other.term);
        is_before_entry || (has_leader && is_before_other)
    })
}

/// Types up to `states_per_run` states of each random run back in, and checks that they stay safe.
fn check_reached_states(seeds: Range<u64>, states_per_run: usize) -> Coverage {
    let mut coverage = Coverage::default();
    for seed in seeds {
        let mut reached_logs = Random::new(seed, 2).shuffled(Vec::from_iter(collect_reached_logs(seed)));

        // Any state can be unsafe, but those with a stale server are the most likely ones.
        let any_logs = reached_logs[0].clone();
        reached_logs.retain(|logs| has_stale_server(logs));
        for logs in reached_logs.iter().take(states_per_run).chain([&any_logs]) {
            check_typed_logs(logs, seed, 3, &mut coverage);
        }

        let exam_logs = remove_terms(&any_logs);
        // Without terms, the parser refuses a lone entry such as `12`, which could mean `1 2`.
        if exam_logs.parse::<State>().is_ok() && is_called_possible(&exam_logs) {
            check_typed_logs(&exam_logs, seed, 3, &mut coverage);
        }
    }
    coverage
}

#[test]
fn reached_states_stay_safe_when_typed_back_in() {
    let coverage = check_reached_states(0..2, 3);
    assert!(coverage.violations_prevented > 0, "{coverage:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn many_reached_states_stay_safe_when_typed_back_in() {
    let coverage = check_reached_states(2..60, 6);
    assert!(coverage.violations_prevented >= 5, "{coverage:?}");
}

/// Returns logs as a user might invent them. Most of them are impossible.
fn invent_logs(random: &mut Random) -> String {
    const LOGS: [&str; 9] = [
        "-",
        "1",
        "1",
        "1 1:x=1",
        "1 2:x=2",
        "1 2:x=2 2",
        "1 3:x=3",
        "1 2:x=2 3",
        "?",
    ];

    let mut rows = Vec::new();
    for _ in 0..random.one_of(&[3, 3, 4, 5]) {
        let log = random.one_of(&LOGS);
        if log == "?" {
            rows.push(log.to_owned());
            continue;
        }

        let term = random.one_of(&["", "", "t1", "t2", "t2", "t3", "t3", "t4"]);
        let commit = random.one_of(&["", "", "", "c1", "c2"]);
        let role = random.one_of(&["", "", "", "down", "leader"]);
        rows.push(format!("{log} {term} {commit} {role}"));
    }
    rows.join(" / ")
}

/// Checks that the invented logs stay safe if they are called possible.
fn check_invented_logs(seeds: Range<u64>) -> Coverage {
    let mut coverage = Coverage::default();
    for seed in seeds {
        let logs = invent_logs(&mut Random::new(seed, 3));
        let Ok(state) = logs.parse::<State>() else {
            continue;
        };

        let is_valid = state
            .servers
            .iter()
            .all(|server| possible::wrong_alone(server).is_none());
        if is_valid && is_called_possible(&logs) {
            check_typed_logs(&logs, seed, 3, &mut coverage);
        }
    }
    coverage
}

#[test]
fn invented_logs_stay_safe_if_they_are_called_possible() {
    let coverage = check_invented_logs(0..60);
    assert!(coverage.starts > 0, "{coverage:?}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn many_invented_logs_stay_safe_if_they_are_called_possible() {
    let coverage = check_invented_logs(60..4_000);
    println!("{coverage:?}");
    assert!(coverage.violations_prevented > 0, "{coverage:?}");
}

#[test]
#[ignore = "takes minutes"]
fn very_many_typed_logs_stay_safe() {
    println!("{:?}", check_reached_states(60..1_000, 8));
    println!("{:?}", check_invented_logs(4_000..80_000));
}
