//! Plays each level with its solution, with all short attacks, and with random ones.

use std::fmt::Write as _;
use std::time::Duration;

use raft_play_files::teaching::course::level::{CourseLevel, RaftGuarantee};
use raft_play_files::teaching::course::{Chapter, Course};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    BarEnd, ClientBar, ClientsVerdict, ClusterView, Command, HostKind, MachineVtable, NodeView, Simulation,
};

use super::super::game::LevelSimulation;
use super::super::hint::{MoveHint, find_nearest_win};
use super::*;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::simulated::NarratedWorld;

type LevelSession = RewindableCluster;

/// Returns the chapter of each level, and its setup with the rule off.
fn load_all_levels() -> Vec<(Chapter, LevelSetup)> {
    let mut levels = Vec::new();
    for chapter in Course::included().chapters {
        if CourseLevel::from_chapter(&chapter).is_some() {
            let setup = LevelSetup::from_chapter(&chapter, false).unwrap();
            levels.push((chapter, setup));
        }
    }
    assert_eq!(levels.len(), 14);
    levels
}

/// Returns the keys of the moves, e.g. `p3 n1 h`.
pub(in super::super) fn format_moves(moves: &[LevelMove]) -> String {
    let format_move = |&LevelMove { tool, server }: &LevelMove| {
        let key = tool.button().key;
        if tool.needs_server() {
            format!("{key}{}", server.number())
        } else {
            key.to_owned()
        }
    };
    moves.iter().map(format_move).collect::<Vec<_>>().join(" ")
}

/// Parses e.g. `p3 n1 h`.
fn parse_moves(keys: &str) -> Vec<LevelMove> {
    keys.split(' ').filter_map(LevelMove::parse).collect()
}

/// Plays moves as the screen does, and asserts that the run is the same as the simulated one.
fn play_in_session(chapter: &Chapter, moves: &[LevelMove], has_rule: bool) -> (LevelAttempt, LevelSession) {
    let played_steps = if has_rule { 2 } else { 1 };
    let image = chapter.start_after(played_steps).unwrap().image;
    let world = Simulation::restore(MachineVtable::key_value(), image, HostKind::Inline, None).unwrap();
    let mut session = RewindableCluster::new(ClusterBackend::from(NarratedWorld::from_here(world)));

    let setup = LevelSetup::from_chapter(chapter, has_rule).unwrap();
    let mut attempt = LevelAttempt::start(&mut session, setup, moves, false);
    attempt.skip_remaining_turns(&mut session);

    assert_eq!(
        session.cluster().trace_hash,
        attempt.current_turn().end.hash,
        "{}",
        format_moves(moves)
    );
    (attempt, session)
}

/// Makes up to `move_limit` random moves, and stops at a win. Returns the moves, and whether they
/// win.
fn play_random_moves(setup: &LevelSetup, move_limit: u64, random: &mut Random) -> (Vec<LevelMove>, bool) {
    let (mut simulation, mut turn) = LevelSimulation::start(setup);
    let mut moves = Vec::new();
    while (moves.len() as u64) < move_limit && turn.harm.is_none() {
        let next_move = random.one_of(&setup.legal_moves_after(&turn));
        turn = simulation.play_move(next_move, &turn);
        moves.push(next_move);
    }
    (moves, turn.harm.is_some())
}

fn last_turn_after(setup: &LevelSetup, moves: &[LevelMove]) -> LevelTurn {
    setup.simulate_moves(moves).pop().unwrap()
}

fn run_for(session: &mut LevelSession, milliseconds: u64) {
    let duration = Duration::from_millis(milliseconds);
    session.aim_at(None, duration);
    session.finish_goal(session.cluster().now.after(duration));
}

/// Returns true if a run has done real harm. It does not use the level's win conditions, but the
/// simulator's checks, or what happens when the run continues.
fn verify_harm_independently(chapter: &Chapter, session: &mut LevelSession) -> bool {
    let cluster = session.cluster().clone();
    match (
        CourseLevel::from_chapter(chapter).unwrap().promise,
        chapter.name.as_str(),
    ) {
        (RaftGuarantee::Elects, _) => {
            // No server wins the current term or a later one.
            run_for(session, 3000);
            let highest_term = cluster.nodes.iter().map(|node| node.term).max();
            let leaders = session.cluster().leaders();
            leaders.iter().all(|leader| Some(leader.term) < highest_term)
        }
        (RaftGuarantee::Answers | RaftGuarantee::HasRoom, _) => verify_write_stays_blocked(&cluster, session),
        // The checks find nothing in this level, because its only voter is a majority.
        (_, "majority") => {
            let only_voter = &cluster.nodes[0];
            !only_voter.is_up() && only_voter.log.last_index() > cluster.nodes[1].log.last_index()
        }
        (RaftGuarantee::FreshReads, _) => {
            matches!(session.clients().verdict, ClientsVerdict::NotLinearizable { .. })
        }
        (RaftGuarantee::KeepsWrites, _) => verify_incomplete_leader_can_win(&cluster, session),
        _ => !cluster.broken.is_empty(),
    }
}

/// Returns true if neither time nor further elections get the last request an answer. `cluster` is
/// the state at the win.
fn verify_write_stays_blocked(cluster: &ClusterView, session: &mut LevelSession) -> bool {
    run_for(session, 1000);

    let had_leader = !cluster.leaders().is_empty();
    if !had_leader {
        for node in &cluster.nodes {
            drop(session.command(Command::FireTimer(node.id)));
            run_for(session, 200);
        }
    }

    let last_request = session.latest_client_requests(1).pop();
    let is_answered = last_request.is_some_and(|request| matches!(request.end, BarEnd::Answered { .. }));
    let ends_with_leader = !session.cluster().leaders().is_empty();
    !is_answered && ends_with_leader == had_leader
}

/// Returns true if a server without the write leads, or can win once the network is healed.
/// `cluster` is the state at the win.
fn verify_incomplete_leader_can_win(cluster: &ClusterView, session: &mut LevelSession) -> bool {
    let has_incomplete_leader =
        |session: &LevelSession| session.cluster().broken.contains(&"LeaderCompleteness");
    let running = cluster.nodes.iter().filter(|node| node.is_up());
    let best_candidate = running
        .max_by_key(|node| (node.log.last_position(), node.term))
        .unwrap()
        .id;

    for command in [
        Command::Heal,
        Command::FireTimer(best_candidate),
        Command::FireTimer(best_candidate),
    ] {
        if !has_incomplete_leader(session) {
            session.go_on();
            drop(session.command(command));
            run_for(session, 300);
        }
    }
    has_incomplete_leader(session)
}

/// Asserts that the moves win and do harm, and that they do no harm with the rule on.
fn assert_wins_only_without_rule(chapter: &Chapter, moves: &[LevelMove]) {
    let context = format!("{}: {}", chapter.name, format_moves(moves));
    let (attempt, mut session) = play_in_session(chapter, moves, false);
    assert!(
        attempt.state == AttemptState::Won && verify_harm_independently(chapter, &mut session),
        "{context} does no harm"
    );

    let (replay, session) = play_in_session(chapter, moves, true);
    assert!(session.cluster().broken.is_empty(), "{context}");
    assert!(
        replay.started_turns.iter().all(|turn| turn.harm.is_none()),
        "{context} beats the rule"
    );
}

/// Returns all wins that start with `prefix`, and have up to `move_limit` moves.
fn find_all_wins(setup: &LevelSetup, prefix: &[LevelMove], move_limit: usize) -> Vec<Vec<LevelMove>> {
    let turn = last_turn_after(setup, prefix);
    if turn.harm.is_some() {
        return vec![prefix.to_vec()];
    }
    if prefix.len() >= move_limit {
        return Vec::new();
    }

    let mut wins = Vec::new();
    for next_move in setup.legal_moves_after(&turn) {
        let longer_prefix = [prefix, &[next_move]].concat();
        wins.extend(find_all_wins(setup, &longer_prefix, move_limit));
    }
    wins
}

/// Follows the hints from random positions of each level, and checks each resulting win.
fn assert_hints_lead_to_wins(positions_per_level: u64) {
    for (chapter, setup) in load_all_levels() {
        for seed in 0..positions_per_level {
            let (mut moves, mut is_won) = play_random_moves(&setup, 1 + seed % 8, &mut Random::new(seed, 1));
            let mut win = setup.solution.clone();

            let mut hint_count = 0;
            while !is_won {
                assert!(hint_count < 25, "{}: {}", chapter.name, format_moves(&moves));
                hint_count += 1;

                win = find_nearest_win(&setup, &moves, &win);
                match MoveHint::next_step_towards(&win, &moves) {
                    MoveHint::Undo(count) => moves.truncate(moves.len() - count),
                    MoveHint::Make(next_move) => {
                        assert_eq!(
                            setup.refusal_reason(next_move, &last_turn_after(&setup, &moves)),
                            None
                        );
                        moves.push(next_move);
                    }
                }
                is_won = last_turn_after(&setup, &moves).harm.is_some();
            }

            assert_wins_only_without_rule(&chapter, &moves);
        }
    }
}

#[test]
fn each_solution_does_its_harm_and_fails_with_the_rule() {
    for (chapter, setup) in load_all_levels() {
        let image = chapter.start_after(1).unwrap().image;
        assert!(image.settings.rules.broken().count() <= 1, "{}", chapter.name);
        assert!(setup.level.promise != RaftGuarantee::KeepsWrites || image.nodes.len() == 3);
        assert!(
            Tool::CORE_TOOLS
                .iter()
                .all(|tool| setup.available_tools().contains(tool))
        );
        assert_wins_only_without_rule(&chapter, &setup.solution);
    }
}

#[test]
fn attacks_that_are_unlike_the_solution_win_too() {
    let levels = load_all_levels();
    for (name, attack) in [
        ("majority", "c2 c3 n1 c1 r2 r3"),
        ("who-may-win", "p3 n1 c1 h g3"),
        ("who-may-win", "c2 n1 c1 r2 g2"),
        // The winner is the second leader of its term, and a later term has begun.
        ("membership", "g4 g5 c3 r1 r2 g1"),
        ("membership", "r1 g1 r2 g1"),
        ("membership", "g4 r1 r2 g1"),
        ("log", "n1 d r3 g2"),
        ("one-server", "n1 C2 p1 r2 g3"),
        ("retries", "p1 n1 n1 h"),
        ("reads", "g2 p2 g3 n3 n3 e2"),
        ("elections", "r2 r3 p1"),
        ("partition", "p1 g2 n1"),
        ("partition", "c1 g2 n2"),
        ("snapshots", "p2 n1 r3"),
    ] {
        let (chapter, _) = levels.iter().find(|(chapter, _)| chapter.name == name).unwrap();
        assert_wins_only_without_rule(chapter, &parse_moves(attack));
    }
}

/// Returns whether the goal holds as the level words it, or `None` if that depends on the future.
/// It reads only what the picture shows, and the simulator's checks.
fn is_stated_goal_met(guarantee: RaftGuarantee, turn: &LevelTurn) -> Option<bool> {
    let cluster = &turn.cluster;
    match guarantee {
        RaftGuarantee::KeepsWrites => {
            let is_confirmed_write = |request: &&ClientBar| {
                request.way.is_none() && matches!(request.end, BarEnd::Answered { .. })
            };
            let mut confirmed_writes = turn.requests.iter().filter(is_confirmed_write);
            Some(confirmed_writes.any(|write| is_write_lost(write, cluster)))
        }
        RaftGuarantee::OneLeader => Some(cluster.broken.contains(&"ElectionSafety")),
        // The check can miss this harm, so only a violation is conclusive.
        RaftGuarantee::CompleteLeader => cluster.broken.contains(&"LeaderCompleteness").then_some(true),
        RaftGuarantee::SameEntries => Some(has_conflicting_commits(cluster)),
        RaftGuarantee::FreshReads => Some(cluster.broken.contains(&"ReadsSeeAcknowledged")),
        RaftGuarantee::Once => Some(cluster.broken.contains(&"ExactlyOnce")),
        // These are about the future, which `assert_wins_only_without_rule` plays.
        RaftGuarantee::Elects | RaftGuarantee::Answers | RaftGuarantee::HasRoom => None,
    }
}

/// True if a leader of a later term lacks the write, or if at least two servers run and all lack
/// it.
fn is_write_lost(write: &ClientBar, cluster: &ClusterView) -> bool {
    let term_of_write_in = |node: &NodeView| {
        let mut entries = node.log.iter().map(|(_, entry)| entry);
        let entry = entries.find(|entry| {
            entry
                .payload
                .command()
                .is_some_and(|command| *command == write.words)
        });
        entry.map(|entry| entry.term)
    };
    let lacks_write = |node: &NodeView| term_of_write_in(node).is_none();

    let write_term = cluster.nodes.iter().find_map(term_of_write_in);
    let new_leader_lacks_write = cluster
        .leaders()
        .into_iter()
        .any(|leader| Some(leader.term) > write_term && lacks_write(leader));

    let running: Vec<&NodeView> = cluster.nodes.iter().filter(|node| node.is_up()).collect();
    let all_running_lack_write = running.len() >= 2 && running.into_iter().all(lacks_write);
    new_leader_lacks_write || all_running_lack_write
}

/// True if two running servers have committed entries of different terms at the same index.
fn has_conflicting_commits(cluster: &ClusterView) -> bool {
    let running = || cluster.nodes.iter().filter(|node| node.is_up());
    running().any(|node| {
        let mut committed = node.log.iter().filter(|(index, _)| *index <= node.commit);
        committed.any(|(index, entry)| {
            running().any(|other| index <= other.commit && other.log.term_at(index) != Some(entry.term))
        })
    })
}

/// Plays one attack per level and seed, and asserts that it wins exactly when the goal holds.
fn assert_wins_match_stated_goals(seed_count: u64) {
    for (chapter, setup) in load_all_levels() {
        for seed in 0..seed_count {
            // Each attempt starts like the solution, so that many come near the goal.
            let mut random = Random::new(seed, 3);
            let mut solution_prefix = setup.solution.iter().take((seed % 4) as usize).copied();
            let (mut simulation, mut turn) = LevelSimulation::start(&setup);
            let mut moves = Vec::new();

            while moves.len() < 10 && turn.harm.is_none() {
                let next_move = solution_prefix
                    .next()
                    .unwrap_or_else(|| random.one_of(&setup.legal_moves_after(&turn)));
                turn = simulation.play_move(next_move, &turn);
                moves.push(next_move);

                if let Some(is_goal_met) = is_stated_goal_met(setup.level.promise, &turn) {
                    assert_eq!(
                        turn.harm.is_some(),
                        is_goal_met,
                        "{}: {}",
                        chapter.name,
                        format_moves(&moves)
                    );
                }
            }
        }
    }
}

#[test]
fn a_few_attacks_win_exactly_when_the_stated_goal_holds() {
    assert_wins_match_stated_goals(4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_level_is_won_exactly_when_the_words_of_its_goal_hold() {
    assert_wins_match_stated_goals(60);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_hint_keeps_moves_that_do_not_spoil_the_attack() {
    let levels = load_all_levels();
    for (name, keys, expected_undo_count) in [
        ("who-may-win", "c2 n1", None),
        ("reads", "c2 g3 n3", None),
        ("disk", "c1", None),
        ("repair", "h", None),
        ("figure-8", "r2 p1 g2", None),
        ("log", "d", Some(1)),
        ("figure-8", "r2 g2", None),
        ("figure-8", "r2 r3", Some(1)),
    ] {
        let (_, setup) = levels.iter().find(|(chapter, _)| chapter.name == name).unwrap();
        let moves = parse_moves(keys);
        let win = find_nearest_win(setup, &moves, &setup.solution);

        let undo_count = match MoveHint::next_step_towards(&win, &moves) {
            MoveHint::Make(_) => None,
            MoveHint::Undo(count) => Some(count),
        };
        assert_eq!(undo_count, expected_undo_count, "{name}");
    }
}

#[test]
fn a_hint_cuts_off_a_crashed_server_only_before_its_restart() {
    let (_, setup) = load_all_levels()
        .into_iter()
        .find(|(chapter, _)| chapter.name == "who-may-win")
        .unwrap();

    for keys in ["p3 n1 c1", "p2 n1 c1", "p3 n1 c2", "p3 c1"] {
        let win = find_nearest_win(&setup, &parse_moves(keys), &setup.solution);
        for (index, (level_move, previous_turn)) in win.iter().zip(setup.simulate_moves(&win)).enumerate() {
            let is_down = !previous_turn.cluster.node(level_move.server).unwrap().is_up();
            let restarts_later = win[index..].contains(&LevelMove::new(Tool::Restart, level_move.server));
            assert!(
                level_move.tool != Tool::CutOff || !is_down || restarts_later,
                "{}",
                format_moves(&win)
            );
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn following_the_hints_wins_from_random_positions() {
    assert_hints_lead_to_wins(5);
}

#[test]
#[ignore = "takes minutes"]
fn following_the_hints_wins_from_fifty_positions() {
    assert_hints_lead_to_wins(50);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_level_has_a_shorter_win_or_one_by_chance() {
    let mut chances = String::new();
    for (chapter, setup) in load_all_levels() {
        let shorter_wins = find_all_wins(&setup, &[], setup.solution.len() - 1);
        assert_eq!(
            shorter_wins.first().map(|moves| format_moves(moves)),
            None,
            "{}",
            chapter.name
        );

        let mut random_wins = 0;
        for seed in 0..200 {
            let (moves, is_won) = play_random_moves(&setup, 8, &mut Random::new(seed, 0));
            if is_won {
                assert_wins_only_without_rule(&chapter, &moves);
                random_wins += 1;
            }
        }
        assert!(random_wins <= 200 / 5, "{}: {random_wins}", chapter.name);
        writeln!(chances, "{}: {random_wins} of 200", chapter.name).unwrap();
    }
    insta::assert_snapshot!(chances);
}
