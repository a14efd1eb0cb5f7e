//! Plays each level with its solution, with all short attacks, and with random ones.

use std::fmt::Write as _;
use std::time::Duration;

use raft_play_files::__private::{CourseLevel, RaftGuarantee};
use raft_play_files::course::{Chapter, Course};
use raft_server::machine::KeyValue;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{BarEnd, ClientBar, ClientsVerdict, Command, HostKind, NodeView, World};

use super::super::game::LevelSimulation;
use super::super::hint::{MoveHint, win_after};
use super::*;
use crate::cluster::simulated::NarratedWorld;

type Played = Session<NarratedWorld<KeyValue>>;

/// Returns each level with its setup without the rule.
fn levels() -> Vec<(Chapter, LevelSetup)> {
    let chapters = Course::included().chapters.into_iter();
    let levels = chapters.filter(|chapter| CourseLevel::of(chapter).is_some());
    let levels: Vec<_> = levels
        .map(|own| (own.clone(), LevelSetup::of(&own, false).unwrap()))
        .collect();
    assert_eq!(levels.len(), 14);
    levels
}

pub(in super::super) fn keys(moves: &[LevelMove]) -> String {
    let key = |&LevelMove { tool, id }: &LevelMove| match tool.button().key {
        key if tool.needs_server() => format!("{key}{}", id.number()),
        key => key.to_owned(),
    };
    moves.iter().map(key).collect::<Vec<_>>().join(" ")
}

/// Plays moves as the screen does.
fn show(chapter: &Chapter, moves: &[LevelMove], has_rule: bool) -> (LevelAttempt, Played) {
    let start = chapter.start_after(1 + usize::from(has_rule)).unwrap().image;
    let world = World::restore(start, HostKind::Inline, None).unwrap();
    let mut session = Session::new(NarratedWorld::from_here(world));
    let mut attempt = LevelAttempt::begin(
        &mut session,
        LevelSetup::of(chapter, has_rule).unwrap(),
        moves,
        false,
    );
    attempt.skip(&mut session);

    assert_eq!(
        session.snapshot().trace_hash,
        attempt.last().end.hash,
        "{}",
        keys(moves)
    );
    (attempt, session)
}

/// Makes random moves, until there are `most` or the level is won. The flag is true for a win.
fn wander(setup: &LevelSetup, most: u64, random: &mut Random) -> (Vec<LevelMove>, bool) {
    let (mut game, mut last) = LevelSimulation::begin(setup);
    let mut moves = Vec::new();
    while (moves.len() as u64) < most && last.harm.is_none() {
        let next = random.one_of(&setup.moves_after(&last));
        last = game.make(next, &last);
        moves.push(next);
    }
    (moves, last.harm.is_some())
}

fn run_for(session: &mut Played, milliseconds: u64) {
    let time = Duration::from_millis(milliseconds);
    session.aim_at(None, time);
    session.finish_goal(session.snapshot().now.after(time));
}

/// Judges a run without the conditions of its level: by the checks of the simulator, or by what happens next.
fn is_harmed(chapter: &Chapter, session: &mut Played) -> bool {
    let seen = session.snapshot().clone();
    let is_answered = |session: &Played| {
        let last = session.requests(1).pop();
        last.is_some_and(|bar| matches!(bar.end, BarEnd::Answered { .. }))
    };

    match (CourseLevel::of(chapter).unwrap().promise, chapter.name.as_str()) {
        (RaftGuarantee::Elects, _) => {
            run_for(session, 3000);
            let highest = seen.nodes.iter().map(|node| node.term).max();
            session
                .snapshot()
                .leaders()
                .iter()
                .all(|leader| Some(leader.term) < highest)
        }
        (RaftGuarantee::Answers | RaftGuarantee::HasRoom, _) => {
            // Neither time nor another election helps.
            run_for(session, 1000);
            let has_leader = !seen.leaders().is_empty();
            for node in seen.nodes.iter().filter(|_| !has_leader) {
                drop(session.command(Command::FireTimer(node.id)));
                run_for(session, 200);
            }
            !is_answered(session) && session.snapshot().leaders().is_empty() != has_leader
        }
        // For the checks, the only voter is a majority.
        (_, "majority") => {
            !seen.nodes[0].is_up() && seen.nodes[0].log.last_index() > seen.nodes[1].log.last_index()
        }
        (RaftGuarantee::FreshReads, _) => {
            matches!(session.clients().verdict, ClientsVerdict::NotLinearizable { .. })
        }
        (RaftGuarantee::KeepsWrites, _) => {
            // If no server without the write leads yet, one can win.
            let running = seen.nodes.iter().filter(|node| node.is_up());
            let best = running
                .max_by_key(|node| (node.log.last_position(), node.term))
                .unwrap()
                .id;
            for command in [Command::Heal, Command::FireTimer(best), Command::FireTimer(best)] {
                if !session.snapshot().broken.contains(&"LeaderCompleteness") {
                    session.go_on();
                    drop(session.command(command));
                    run_for(session, 300);
                }
            }
            session.snapshot().broken.contains(&"LeaderCompleteness")
        }
        _ => !seen.broken.is_empty(),
    }
}

/// Checks that a win does harm, and that the same moves do none with the rule.
fn check_win(chapter: &Chapter, moves: &[LevelMove]) {
    let place = format!("{}: {}", chapter.name, keys(moves));
    let (attempt, mut session) = show(chapter, moves, false);
    assert!(
        attempt.state == AttemptState::Won && is_harmed(chapter, &mut session),
        "{place} does no harm"
    );

    let (defence, session) = show(chapter, moves, true);
    assert!(session.snapshot().broken.is_empty(), "{place}");
    assert!(
        defence.turns.iter().all(|turn| turn.harm.is_none()),
        "{place} beats the rule"
    );
}

/// Returns the wins that begin with these moves, and have up to `most`.
fn wins(setup: &LevelSetup, moves: &[LevelMove], most: usize) -> Vec<Vec<LevelMove>> {
    let last = setup.play(moves).pop().unwrap();
    if last.harm.is_some() {
        return vec![moves.to_vec()];
    }

    let next = setup
        .moves_after(&last)
        .into_iter()
        .filter(|_| moves.len() < most);
    next.flat_map(|next| wins(setup, &[moves, &[next]].concat(), most))
        .collect()
}

/// Follows the hints from random positions, and checks each win.
fn follow_hints(positions: u64) {
    for (chapter, setup) in levels() {
        for seed in 0..positions {
            let (mut moves, mut is_won) = wander(&setup, 1 + seed % 8, &mut Random::new(seed, 1));
            let mut win = setup.solution.clone();
            for asked in 0.. {
                if is_won {
                    break;
                }
                assert!(asked < 25, "{}: {}", chapter.name, keys(&moves));

                win = win_after(&setup, &moves, &win);
                match MoveHint::towards(&win, &moves) {
                    MoveHint::Undo(count) => moves.truncate(moves.len() - count),
                    MoveHint::Make(next) => {
                        assert_eq!(setup.refusal(next, &setup.play(&moves).pop().unwrap()), None);
                        moves.push(next);
                    }
                }
                is_won = setup.play(&moves).pop().unwrap().harm.is_some();
            }
            check_win(&chapter, &moves);
        }
    }
}

#[test]
fn each_solution_does_its_harm_and_fails_with_the_rule() {
    for (chapter, setup) in levels() {
        let start = chapter.start_after(1).unwrap().image;
        assert!(start.settings.rules.broken().count() <= 1, "{}", chapter.name);
        assert!(setup.level.promise != RaftGuarantee::KeepsWrites || start.nodes.len() == 3);
        assert!(Tool::OF_CORE.iter().all(|tool| setup.tools().contains(tool)));
        check_win(&chapter, &setup.solution);
    }
}

#[test]
fn attacks_that_are_unlike_the_solution_win_too() {
    let levels = levels();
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
        let moves: Vec<LevelMove> = attack.split(' ').filter_map(LevelMove::parse).collect();
        check_win(
            &levels.iter().find(|(own, _)| own.name == name).unwrap().0,
            &moves,
        );
    }
}

/// True if the words of a goal hold. It reads only the picture and the checks. `None` if it can't tell.
fn meets_words(guarantee: RaftGuarantee, turn: &LevelTurn) -> Option<bool> {
    let seen = &turn.seen;
    let running = || seen.nodes.iter().filter(|node| node.is_up());
    let is_confirmed = |bar: &&ClientBar| bar.way.is_none() && matches!(bar.end, BarEnd::Answered { .. });
    let term_of = |node: &NodeView, write: &ClientBar| {
        let mut entries = node.log.iter().map(|(_, entry)| entry);
        let entry = entries.find(|entry| entry.payload.command().is_some_and(|own| *own == write.words));
        entry.map(|entry| entry.term)
    };

    match guarantee {
        RaftGuarantee::KeepsWrites => Some(turn.requests.iter().filter(is_confirmed).any(|write| {
            let written = seen.nodes.iter().find_map(|node| term_of(node, write));
            let lacks = |node: &NodeView| term_of(node, write).is_none();
            let is_new = |leader: &NodeView| Some(leader.term) > written;
            seen.leaders()
                .into_iter()
                .any(|leader| is_new(leader) && lacks(leader))
                || running().count() >= 2 && running().all(lacks)
        })),
        RaftGuarantee::OneLeader => Some(seen.broken.contains(&"ElectionSafety")),
        RaftGuarantee::CompleteLeader => seen.broken.contains(&"LeaderCompleteness").then_some(true),
        RaftGuarantee::SameEntries => Some(running().any(|one| {
            let mut marked = one.log.iter().filter(|(index, _)| *index <= one.commit);
            marked.any(|(index, entry)| {
                running().any(|other| index <= other.commit && other.log.term_at(index) != Some(entry.term))
            })
        })),
        RaftGuarantee::FreshReads => Some(seen.broken.contains(&"ReadsSeeAcknowledged")),
        RaftGuarantee::Once => Some(seen.broken.contains(&"ExactlyOnce")),
        // These are about the future, which `check_win` plays.
        RaftGuarantee::Elects | RaftGuarantee::Answers | RaftGuarantee::HasRoom => None,
    }
}

#[test]
fn a_level_is_won_exactly_when_the_words_of_its_goal_hold() {
    for (chapter, setup) in levels() {
        for seed in 0..60 {
            // Each try begins like the solution, so that many come near the goal.
            let mut random = Random::new(seed, 3);
            let mut planned = setup.solution.iter().take((seed % 4) as usize).copied();
            let (mut game, mut last) = LevelSimulation::begin(&setup);
            let mut moves = Vec::new();

            while moves.len() < 10 && last.harm.is_none() {
                let next = planned
                    .next()
                    .unwrap_or_else(|| random.one_of(&setup.moves_after(&last)));
                last = game.make(next, &last);
                moves.push(next);
                if let Some(holds) = meets_words(setup.level.promise, &last) {
                    assert_eq!(last.harm.is_some(), holds, "{}: {}", chapter.name, keys(&moves));
                }
            }
        }
    }
}

#[test]
fn a_hint_keeps_moves_that_do_not_spoil_the_attack() {
    let levels = levels();
    for (name, made, expected) in [
        ("who-may-win", "c2 n1", None),
        ("reads", "c2 g3 n3", None),
        ("disk", "c1", None),
        ("repair", "h", None),
        ("figure-8", "r2 p1 g2", None),
        ("log", "d", Some(1)),
        ("figure-8", "r2 g2", None),
        ("figure-8", "r2 r3", Some(1)),
    ] {
        let (_, setup) = levels.iter().find(|(own, _)| own.name == name).unwrap();
        let made: Vec<LevelMove> = made.split(' ').filter_map(LevelMove::parse).collect();
        let undone = match MoveHint::towards(&win_after(setup, &made, &setup.solution), &made) {
            MoveHint::Make(_) => None,
            MoveHint::Undo(count) => Some(count),
        };
        assert_eq!(undone, expected, "{name}");
    }
}

#[test]
fn a_hint_cuts_off_a_crashed_server_only_before_its_restart() {
    let (_, setup) = levels()
        .into_iter()
        .find(|(own, _)| own.name == "who-may-win")
        .unwrap();
    for made in ["p3 n1 c1", "p2 n1 c1", "p3 n1 c2", "p3 c1"] {
        let made: Vec<LevelMove> = made.split(' ').filter_map(LevelMove::parse).collect();
        let win = win_after(&setup, &made, &setup.solution);
        for (place, (next, before)) in win.iter().zip(setup.play(&win)).enumerate() {
            let is_down = !before.seen.node(next.id).unwrap().is_up();
            let restarts = win[place..].contains(&LevelMove::new(Tool::Restart, next.id));
            assert!(
                next.tool != Tool::CutOff || !is_down || restarts,
                "{}",
                keys(&win)
            );
        }
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn following_the_hints_wins_from_random_positions() {
    follow_hints(5);
}

#[test]
#[ignore = "takes minutes"]
fn following_the_hints_wins_from_fifty_positions() {
    follow_hints(50);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_level_has_a_shorter_win_or_one_by_chance() {
    let mut chances = String::new();
    for (chapter, setup) in levels() {
        let shorter = wins(&setup, &[], setup.solution.len() - 1);
        assert_eq!(shorter.first().map(|moves| keys(moves)), None, "{}", chapter.name);

        let tries = (0..200).map(|seed| wander(&setup, 8, &mut Random::new(seed, 0)));
        let won: Vec<Vec<LevelMove>> = tries
            .filter_map(|(moves, is_won)| is_won.then_some(moves))
            .collect();
        for moves in &won {
            check_win(&chapter, moves);
        }
        assert!(won.len() <= 200 / 5, "{}: {}", chapter.name, won.len());
        writeln!(chances, "{}: {} of 200", chapter.name, won.len()).unwrap();
    }
    insta::assert_snapshot!(chances);
}
