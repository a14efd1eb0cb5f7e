//! Each counterexample story ends in its harm if its rule is broken, and not if the rule is kept.
//! The tests detect the harm from the logs and from the answers that clients received.

use crate::restore_world;
use raft_consensus::Rule;
use raft_consensus::types::VirtualTime;
use raft_play_files::save::{Save, SavedRun};
use raft_play_files::teaching::without::{Counterexample, Harm};
use raft_server::node::ClientAnswer;
use raft_simulator::playground::{ClusterView, Command, NodeView, TraceEvent};

struct StoryOutcome {
    cluster: ClusterView,
    answers: Vec<ClientAnswer>,
    /// True if no property was violated after the rule was switched back on.
    is_sound: bool,
}

impl std::fmt::Display for StoryOutcome {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        for node in &self.cluster.nodes {
            let log: Vec<_> = node
                .log
                .iter()
                .map(|(_, entry)| (entry.term.number(), entry.payload.command()))
                .collect();
            write!(formatter, "\n{} t{} c{} {log:?}", node.id, node.term, node.commit)?;
        }
        write!(formatter, "\n{:?}\n{:?}", self.answers, self.cluster.broken)
    }
}

/// Plays a scene to its end. If `keep_rule_from` is set, switches `rule` back on at that time.
fn play_scene(
    SavedRun { save, past, .. }: &SavedRun,
    rule: Rule,
    keep_rule_from: Option<VirtualTime>,
) -> StoryOutcome {
    let Save { image, then, .. } = save;
    let mut world = restore_world(image.clone());
    let keep = keep_rule_from.map(|at| (at, Some(Command::Keep(rule))));
    let end = (past.as_ref().expect("it has branches").branches[1].end.at, None);
    let commands = then.iter().map(|timed| (timed.at, Some(timed.command.clone())));
    let mut commands: Vec<_> = keep.into_iter().chain(commands).chain([end]).collect();
    commands.sort_by_key(|(at, _)| *at);

    let mut earlier_violations = 0;
    for (at, command) in commands {
        while world.now() < at {
            world.go_on();
            world.run_into(at, 0);
        }
        world.go_on();
        if matches!(command, Some(Command::Keep(_))) {
            earlier_violations = world.violations().len();
        }
        // Once the rule is kept, the story's commands may become impossible.
        let is_done = command.is_none_or(|command| world.command(command).is_ok());
        assert!(is_done || keep_rule_from.is_some());
    }

    let answers = world
        .drain_records()
        .into_iter()
        .filter_map(|record| match record.what {
            TraceEvent::Answered { answer, .. } => Some(answer),
            _ => None,
        });
    StoryOutcome {
        answers: answers.collect(),
        is_sound: world.violations().len() == earlier_violations,
        cluster: world.snapshot(),
    }
}

fn shows_harm(harm: Harm, StoryOutcome { cluster, answers, .. }: &StoryOutcome) -> bool {
    let leaders = cluster.leaders();
    let value_of_x = |node: &NodeView| {
        node.contents
            .iter()
            .find(|(key, _)| key == "x")
            .map(|(_, value)| value.clone())
    };
    let any_server_has_x = |value: &str| {
        cluster
            .nodes
            .iter()
            .any(|node| value_of_x(node).as_deref() == Some(value))
    };
    let confirmed = answers.iter().filter_map(|answer| match answer {
        ClientAnswer::Done { index, answer } if answer == "ok" => Some(*index),
        _ => None,
    });
    let command = |node: &NodeView, index| {
        node.log
            .iter()
            .find(|(entry_index, _)| *entry_index == index)
            .and_then(|(_, entry)| entry.payload.command().cloned())
    };

    match harm {
        Harm::TwoLeaders => leaders.windows(2).any(|pair| pair[0].term == pair[1].term),
        Harm::LostWrite => leaders.first().is_some_and(|leader| {
            { confirmed }.any(|index| {
                command(leader, index).is_none()
                    || cluster
                        .nodes
                        .iter()
                        .any(|node| node.log.term_at(index) > leader.log.term_at(index))
            })
        }),
        Harm::DifferentCommands => cluster.nodes.windows(2).any(|pair| {
            let applied = pair[0]
                .log
                .iter()
                .filter(|(index, _)| *index <= pair[0].applied.min(pair[1].applied));
            { applied }.any(|(index, _)| {
                command(&pair[0], index)
                    .zip(command(&pair[1], index))
                    .is_some_and(|(a, b)| a != b)
            })
        }),
        Harm::StaleRead => {
            // Only the first read of a story can begin before its write.
            let reads = answers.iter().filter(
                |answer| matches!(answer, ClientAnswer::Read { answer, .. } if answer.ends_with(b"1")),
            );
            confirmed.count() > 0
                && reads.count() > 0
                && cluster.broken.iter().any(|name| name.contains("Reads"))
        }
        Harm::AppliedTwice => any_server_has_x("100"),
        Harm::FalseRefusal => {
            any_server_has_x("2")
                && answers
                    .iter()
                    .any(|answer| matches!(answer, ClientAnswer::SessionRefused { .. }))
        }
        Harm::NoProgress => {
            let voters = &cluster.nodes[0].log.configuration().voters;
            let running = cluster
                .nodes
                .iter()
                .filter(|node| node.is_up() && voters.contains(&node.id));
            cluster.cut.is_empty()
                && 2 * running.count() > voters.len()
                && leaders
                    .iter()
                    .all(|leader| leader.commit < leader.log.last_index())
        }
    }
}

#[test]
fn each_story_ends_in_its_harm_and_the_rule_prevents_it() {
    let mut faults = Vec::new();
    for &rule in Rule::ALL {
        let story = Counterexample::of(rule);
        let scene = match story.scene() {
            Ok(scene) => scene,
            Err(error) => {
                faults.push(format!("{rule}: {error}"));
                continue;
            }
        };
        let saved =
            raft_play_files::save::parse(&raft_play_files::save::render(&scene.save), "story").unwrap();
        assert!(saved.image.settings.rules.broken().eq([rule]), "{rule}");

        let fork = scene.past.as_ref().unwrap().branches[1].commands[0].at;
        let end = play_scene(&scene, story.rule.whole(), None);
        if !shows_harm(story.harm, &end) {
            faults.push(format!("{rule}: no harm: {end}"));
        }
        for at in [scene.save.image.now, fork] {
            let end = play_scene(&scene, story.rule.whole(), Some(at));
            if shows_harm(story.harm, &end) || !end.is_sound {
                faults.push(format!("{rule}: harm with the rule from {at} on: {end}"));
            }
        }
        assert!(
            (1..=12).contains(&story.actions()) && story.rescue().0 > 0,
            "{rule}"
        );
        let notes = scene.save.notes.iter().map(|note| &note.text);
        faults.extend(
            notes
                .filter(|text| text.chars().count() > 146)
                .map(|text| format!("too long: {text}")),
        );
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    assert_eq!(Counterexample::all().len(), Rule::ALL.len());
}
