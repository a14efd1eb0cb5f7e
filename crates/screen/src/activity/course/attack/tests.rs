//! Tries all short sequences of moves in each level, and compares the wins with the text of its goal.

use std::fmt::Write as _;

use super::*;
use crate::cluster::simulated::NarratedWorld;
use crate::course::Course;
use crate::machine::KeyValue;
use crate::playground::{ClientBar, HostKind, NodeView, World, WorldImage};
use crate::story::Outcome;

type Played = Session<NarratedWorld<KeyValue>>;

struct Game<'c> {
    chapter: &'c Chapter,
    /// Without the rule, and with it.
    starts: [WorldImage; 2],
}

impl Game<'_> {
    fn play(&self, moves: &[Move], has_rule: bool) -> (Attack, Played) {
        let start = self.starts[usize::from(has_rule)].clone();
        let world = World::restore(start, HostKind::Inline, None).unwrap();
        let mut session = Session::new(NarratedWorld::from_here(world));
        let mut attack = Attack::begin(&mut session, self.chapter, has_rule).unwrap();
        attack.play(&mut session, moves);
        attack.skip(&mut session);
        (attack, session)
    }

    /// Returns the wins that begin with these moves, and have up to `most`.
    fn wins(&self, moves: &[Move], most: usize) -> Vec<Vec<Move>> {
        let (attack, mut session) = self.play(moves, false);
        let name = self.chapter.name.as_str();
        let place = format!("{name}: {}", keys(moves));
        let seen = session.snapshot().clone();

        // These levels are about entries that count as committed without a majority.
        if !["majority", "log", "membership", "repair"].contains(&name) {
            // The harm of Figure 8 is that S1 is left alone with an entry that it has committed.
            let has_lost_copy = name == "figure-8" && attack.state == State::Won;
            let expected: &[u64] = if has_lost_copy { &[1] } else { &[] };
            assert_eq!(commits_without_majority(&seen), expected, "{place}");
        }
        if attack.state == State::Won {
            assert!(is_harmed(name, &mut session), "{place} wins without harm");
            let (defence, mut session) = self.play(moves, true);
            assert!(session.snapshot().broken.is_empty(), "{place}");
            assert!(
                defence.state != State::Won && !is_harmed(name, &mut session),
                "{place} beats the rule"
            );
            if let Some(ending) = &self.chapter.steps[1].until {
                assert!(holds(ending, session.snapshot()), "{place} misses its ending");
            }
            return vec![moves.to_vec()];
        }
        if attack.state == State::Lost || moves.len() == most {
            return Vec::new();
        }

        let mut wins = Vec::new();
        for tool in attack.tools() {
            let servers = if tool.needs_server() { seen.nodes.len() } else { 1 };
            for node in seen.nodes[..servers]
                .iter()
                .filter(|node| tool.refusal(node.id, &seen).is_none())
            {
                wins.extend(self.wins(&[moves, &[(tool, node.id)]].concat(), most));
            }
        }
        wins
    }
}

fn keys(moves: &[Move]) -> String {
    let key = |&(tool, id): &Move| match tool.button().key {
        key if tool.needs_server() => format!("{key}{}", id.number()),
        key => key.to_owned(),
    };
    moves.iter().map(key).collect::<Vec<_>>().join(" ")
}

/// Returns the numbers of the servers whose last committed entry is on no majority.
fn commits_without_majority(seen: &Snapshot) -> Vec<u64> {
    let servers = seen.nodes.iter().filter(|node| {
        let has_it = |other: &&NodeView| other.log.term_at(node.commit) == node.log.term_at(node.commit);
        2 * seen.nodes.iter().filter(has_it).count() <= seen.nodes.len()
    });
    servers.map(|node| node.id.number()).collect()
}

/// Judges the aim of a level by logs and answers, without its conditions.
fn is_harmed(level: &str, session: &mut Played) -> bool {
    if ["elections", "partition"].contains(&level) {
        session.aim_at(None, Duration::from_secs(2));
        finish_turn(session);
    }

    let seen = session.snapshot();
    let leaders = seen.leaders();
    let running: Vec<&NodeView> = seen.nodes.iter().filter(|node| node.is_up()).collect();
    let requests = session.requests(20);
    let answer = |bar: &ClientBar| match &bar.end {
        BarEnd::Answered { answer, .. } => Some(answer.clone()),
        _ => None,
    };
    let confirmed: Vec<&ClientBar> = requests
        .iter()
        .filter(|bar| bar.way.is_none() && answer(bar).is_some())
        .collect();
    let has = |node: &NodeView, write: &str| {
        node.log
            .iter()
            .any(|(_, entry)| entry.payload.command().is_some_and(|own| own == write))
    };
    let is_x = |node: &NodeView, value: &str| node.contents.iter().any(|(_, own)| own == value);

    match level {
        "majority" | "one-server" | "log" => confirmed.iter().any(|bar| {
            let mut others = seen
                .nodes
                .iter()
                .filter(|node| node.is_up() || node.id.number() != 1);
            !others.any(|node| has(node, &bar.words))
        }),
        "who-may-win" | "figure-8" => leaders
            .first()
            .is_some_and(|leader| confirmed.iter().any(|bar| !has(leader, &bar.words))),
        "elections" => running.len() >= 2 && leaders.is_empty(),
        "partition" => running.len() == 2 && confirmed.is_empty(),
        "one-vote" | "disk" => {
            let wins = session
                .story()
                .rows()
                .all()
                .iter()
                .filter_map(|row| match row.after(usize::MAX) {
                    Outcome::Election(election) => election.winner.as_ref().map(|winner| winner.term),
                    _ => None,
                });
            let is_repeated = wins.collect::<Vec<_>>().windows(2).any(|pair| pair[0] == pair[1]);
            is_repeated || leaders.windows(2).any(|pair| pair[0].term == pair[1].term)
        }
        "repair" => is_x(&seen.nodes[0], "8") && is_x(leaders[0], "9"),
        "reads" => !confirmed.is_empty() && requests.last().and_then(answer).as_deref() == Some("1"),
        "retries" => leaders
            .iter()
            .any(|leader| leader.id.number() != 1 && is_x(leader, "abb")),
        "snapshots" => ["x=1", "x=2", "x=3"]
            .iter()
            .all(|write| has(&seen.nodes[2], write)),
        "membership" => leaders
            .iter()
            .any(|leader| leader.log.configuration().voters.contains(&NodeId::new(1))),
        other => panic!("{other} needs an oracle"),
    }
}

/// Lists the wins of each level. `most` gives the number of moves to try, from that of the solution.
fn search(most: impl Fn(usize) -> usize) -> String {
    let mut list = String::new();
    for chapter in Course::included()
        .chapters
        .iter()
        .filter(|own| Level::of(own).is_some())
    {
        let starts = [1, 2].map(|played| chapter.start_after(played).unwrap().image);
        assert!(starts[0].settings.rules.broken().count() <= 1, "{}", chapter.name);
        let game = Game { chapter, starts };

        let solution = game.play(&[], false).0.solution();
        assert_eq!(game.wins(&solution, solution.len()).len(), 1, "{}", chapter.name);

        let wins = game.wins(&[], most(solution.len()));
        let named: Vec<String> = wins.iter().map(|moves| keys(moves)).collect();
        assert!(
            wins.iter().all(|moves| moves.len() >= solution.len()),
            "{}: {named:?}",
            chapter.name
        );
        writeln!(list, "{}: {}", chapter.name, named.join(", ")).unwrap();
    }
    list
}

#[test]
fn each_solution_does_its_harm_and_fails_with_the_rule() {
    assert_eq!(search(|_| 2).lines().count(), 14);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_level_has_a_shorter_or_a_harmless_win() {
    insta::assert_snapshot!(search(|best| best));
}

#[test]
#[ignore = "takes minutes"]
fn no_level_has_a_harmless_win_with_a_detour() {
    println!("{}", search(|_| 5));
}
