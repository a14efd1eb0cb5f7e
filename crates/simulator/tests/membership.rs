//! Membership changes under faults. If all rules are kept, no property is violated. If one is
//! broken, at least one is.

use crate::common::{choices, lab};

use std::collections::BTreeSet;
use std::ops::Range;

use choices::Choices;
use lab::{Lab, act, cast, id, ids, lab, lab_with, linked, loaded, lossy, propose, run, settled};
use raft_consensus::Rule;
use raft_consensus::types::NodeId;
use raft_server::machine::{Inspect, KeyValue};
use raft_simulator::check::{Property, Violation};
use raft_simulator::playground::{Command, Narrator, Place, Switch};

/// Returns the voters and learners of the current configuration.
fn members(world: &mut Lab) -> (Vec<u64>, Vec<u64>) {
    let cluster = world.snapshot();
    let configuration = cluster.configuration().expect("a cluster has a configuration");
    let numbers = |ids: &BTreeSet<NodeId>| ids.iter().map(|id| id.number()).collect();
    (numbers(&configuration.voters), numbers(&configuration.learners))
}

/// Runs membership changes and random faults, with this rule broken. Returns the first violation.
fn troubled(seed: u64, broken: Option<Rule>) -> Option<Violation> {
    troubled_world(seed, broken).violations().first().cloned()
}

fn troubled_world(seed: u64, broken: Option<Rule>) -> Lab {
    let mut choices = Choices(seed);
    let link = lossy(1 + choices.below(60), 20_000);
    let mut world = lab_with(1 + choices.below(5), seed, linked(link));
    if let Some(rule) = broken {
        act(&mut world, Command::Break(rule));
    }
    for _ in 0..80 {
        run(&mut world, choices.below(120));
        let nodes = world.snapshot().nodes.len() as u64;
        let (one, other) = (choices.node(nodes), choices.node(nodes));
        let command = match choices.below(16) {
            0 => Command::Crash(one),
            1 => Command::CutPower(one),
            2 | 3 => Command::Restart(one),
            4 | 5 => Command::FireTimer(one),
            6 => Command::Partition(vec![vec![one, other]]),
            7 | 8 => Command::Heal,
            9 => propose(one, format!("x={}", choices.below(100))),
            _ => choices.change(nodes),
        };
        // The simulator refuses commands that are invalid at this moment.
        let _ = world.command(command);
        if !world.violations().is_empty() {
            break;
        }
    }
    world
}

/// Returns the fractions in a text: `2 of 3` and `2/3`.
fn fractions(text: &str) -> Vec<(u64, u64)> {
    let number = |word: &str| word.trim_end_matches([',', ':', ';', ')']).parse::<u64>().ok();
    let words: Vec<&str> = text.split_whitespace().collect();
    let spoken = words.windows(3).filter(|words| words[1] == "of");
    let spoken = spoken.filter_map(|words| number(words[0]).zip(number(words[2])));
    let written = words.iter().filter_map(|word| word.split_once('/'));
    let written = written.filter_map(|(part, whole)| number(part).zip(number(whole)));
    spoken.chain(written).collect()
}

/// The story never reports that a lost election was won, and no fraction is greater than 1. This
/// includes joint configurations.
///
/// Returns the numbers of lost elections, and of elections won in a joint configuration.
fn assert_story_counts_are_right(seeds: Range<u64>) -> (u32, u32) {
    let (mut lost_elections, mut joint_elections) = (0, 0);
    for seed in seeds {
        let mut world = troubled_world(seed, None);
        let mut narrator = Narrator::new(KeyValue::describe);
        let mut lost = BTreeSet::new();
        for record in world.drain_records() {
            let Some(line) = narrator.tell(&record) else {
                continue;
            };
            let texts = [&line.short, &line.long].into_iter().chain(&line.why.values);
            for text in texts {
                let is_right = |(part, whole): &(u64, u64)| part <= whole;
                assert!(fractions(text).iter().all(is_right), "seed {seed}: {text}");
            }
            if let Some((node, term)) = line.long.split_once(" can't win term ") {
                let term = term.split(':').next().expect("a term");
                lost.insert(format!("{node} leads term {term}:"));
                lost_elections += 1;
            }
            joint_elections +=
                u32::from(line.long.contains(" leads term ") && line.long.contains(" old and "));
            let is_lost = |claim: &String| line.long.starts_with(claim.as_str());
            assert!(!lost.iter().any(is_lost), "seed {seed}: {}", line.long);
        }
    }
    (lost_elections, joint_elections)
}

#[test]
fn the_story_of_a_few_runs_counts_votes_and_copies_right() {
    let (lost_elections, _) = assert_story_counts_are_right(0..20);
    assert!(lost_elections > 0, "no election was lost");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_story_counts_votes_and_copies_right() {
    let (lost_elections, joint_elections) = assert_story_counts_are_right(0..300);
    assert!(
        lost_elections > 100 && joint_elections > 20,
        "{lost_elections} lost, {joint_elections} joint"
    );
}

fn assert_changes_violate_no_property(seeds: Range<u64>) {
    for seed in seeds {
        assert_eq!(troubled(seed, None), None, "seed {seed}");
    }
}

#[test]
fn changes_violate_no_property_in_a_few_runs() {
    assert_changes_violate_no_property(0..40);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn changes_under_faults_break_no_promise() {
    assert_changes_violate_no_property(0..400);
}

/// The effects of a wrong majority: a server commits or is elected too early, or waits for servers
/// that don't count.
const WRONG_MAJORITY: &[Property] = &[
    Property::CommitOnDurableQuorum,
    Property::ElectedByMajority,
    Property::CommitsWhatItCan,
    Property::LeaderCompleteness,
];

/// Runs seeds until the broken rule violates one of the expected properties.
#[track_caller]
fn is_noticed(rule: Rule, expected: &[Property]) {
    let seeds = 300;
    let found = (0..seeds).find_map(|seed| troubled(seed, Some(rule)));
    let found = found.unwrap_or_else(|| panic!("{rule} is never missed in {seeds} seeds"));
    assert!(expected.contains(&found.property), "{found}");
}

#[test]
fn configuration_at_append_is_noticed() {
    is_noticed(Rule::ConfigurationAtAppend, WRONG_MAJORITY);
}

#[test]
fn own_term_commit_before_change_is_noticed() {
    is_noticed(Rule::OwnTermCommitBeforeChange, &[Property::ConfigurationSafety]);
}

#[test]
fn joint_needs_both_majorities_is_noticed() {
    is_noticed(Rule::JointNeedsBothMajorities, WRONG_MAJORITY);
}

#[test]
fn learners_do_not_count_is_noticed() {
    is_noticed(Rule::LearnersDoNotCount, WRONG_MAJORITY);
}

#[test]
fn one_node_grows_to_a_cluster_by_joins() {
    let mut world = lab(1, 7);
    act(&mut world, Command::AutoPromote(Switch::On));
    run(&mut world, 1_000);
    for expected in 2..=5 {
        act(&mut world, Command::Join);
        run(&mut world, 2_000);
        assert_eq!(members(&mut world), ((1..=expected).collect(), vec![]));
    }
    act(&mut world, propose(None, "x=1"));
    run(&mut world, 500);
    let cluster = world.snapshot();
    let logs = cluster.nodes.iter().map(|node| &node.contents);
    assert!(
        logs.clone()
            .all(|contents| *contents == [("x".to_owned(), "1".to_owned())])
    );
    assert_eq!(world.violations(), []);
}

#[test]
fn an_id_is_never_given_twice() {
    let mut world = settled(3, 5);
    act(&mut world, Command::Join);
    run(&mut world, 500);
    assert_eq!(members(&mut world), (vec![1, 2, 3], vec![4]));
    act(&mut world, Command::Remove(id(4)));
    run(&mut world, 500);
    assert_eq!(members(&mut world), (vec![1, 2, 3], vec![]));
    assert_eq!(world.snapshot().place(id(4)), Place::Outsider);
    act(&mut world, Command::Join);
    run(&mut world, 500);
    assert_eq!(members(&mut world), (vec![1, 2, 3], vec![5]));
}

/// The leader and the new voters are cut off from the other two old voters. The change needs a
/// majority of both the old and the new voters, so it must wait.
#[test]
fn a_joint_change_waits_for_both_majorities_and_is_then_left_by_itself() {
    let mut world = settled(3, 9);
    for _ in 0..2 {
        act(&mut world, Command::Join);
        run(&mut world, 500);
    }
    let (leader, others) = cast(&world, 3);
    let keeps = ids(&[leader.number(), 4, 5]);
    act(&mut world, Command::Partition(vec![keeps.clone(), others]));
    let (voters, learners) = (keeps.clone(), Vec::new());
    act(&mut world, Command::Reconfigure { voters, learners });
    run(&mut world, 400);
    let is_joint = |world: &mut Lab| {
        let cluster = world.snapshot();
        let node = cluster.node(leader).expect("it is there");
        node.log.configuration().is_joint()
    };
    assert!(is_joint(&mut world), "the new majority alone does not commit it");
    act(&mut world, Command::Heal);
    run(&mut world, 3_000);
    assert!(!is_joint(&mut world));
    assert_eq!(world.violations(), []);
    let (mut expected, found) = (keeps, members(&mut world).0);
    expected.sort_unstable();
    // If the leader was deposed meanwhile, the change can have been truncated.
    assert!(found == expected.iter().map(|id| id.number()).collect::<Vec<_>>() || found == [1, 2, 3]);
}

#[test]
fn a_leader_that_is_removed_commits_that_and_steps_down() {
    let mut world = settled(3, 3);
    let (leader, _) = cast(&world, 3);
    act(&mut world, Command::Remove(leader));
    run(&mut world, 1_500);
    assert_ne!(world.leader(), Some(leader));
    assert!(world.leader().is_some(), "the others elect another");
    assert_eq!(members(&mut world).0.len(), 2);
    assert_eq!(world.violations(), []);
}

/// Thesis §4.2.3: the server doesn't know that it was removed. CheckQuorum prevents it from
/// disrupting the cluster.
#[test]
fn a_removed_server_does_not_disrupt_a_cluster_that_checks_its_quorum() {
    let mut world = lab(3, 3);
    act(&mut world, Command::CheckQuorum(Switch::On));
    run(&mut world, 1_000);
    let (leader, others) = cast(&world, 3);
    let removed = others[0];
    // The leader can't tell the server that it was removed.
    let (from, to) = (leader, removed);
    act(&mut world, Command::Cut { from, to });
    act(&mut world, Command::Remove(removed));
    run(&mut world, 300);
    act(&mut world, Command::Heal);
    let term = world.snapshot().node(leader).unwrap().term;
    run(&mut world, 3_000);
    assert_eq!(world.leader(), Some(leader));
    assert_eq!(world.snapshot().node(leader).unwrap().term, term);
}

fn assert_saves_during_changes_continue_exactly(seeds: Range<u64>) {
    for seed in seeds {
        let mut choices = Choices(seed);
        let mut world = lab(2 + choices.below(3), seed);
        for _ in 0..12 {
            run(&mut world, choices.below(250));
            let nodes = world.snapshot().nodes.len() as u64;
            let _ = world.command(choices.change(nodes));
        }
        let mut again = loaded(&mut world);
        for world in [&mut world, &mut again] {
            run(world, 2_000);
        }
        assert_eq!(world.trace_hash(), again.trace_hash(), "seed {seed}");
    }
}

#[test]
fn a_few_saves_during_changes_continue_exactly() {
    assert_saves_during_changes_continue_exactly(0..6);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_save_in_the_middle_of_changes_goes_on_as_if_nothing_had_been() {
    assert_saves_during_changes_continue_exactly(0..60);
}
