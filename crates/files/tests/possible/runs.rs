//! Checks the search against random runs of the simulator. Every state that a run reaches must be
//! reported as possible, and an event that is reported as "never" must not happen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_play_files::save::{self, Save};
use raft_play_files::teaching::course::Course;
use raft_play_files::teaching::possible::{Answer, Entry, Outlook, Question, State, Verdict};
use raft_play_files::teaching::{homework, possible};
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{ClusterView, Command, DiskSettings, NodeView, Simulation, Span, Switch};

use super::FIGURE_8;
use crate::{replay_commands, restore_world};

pub(super) fn restore_without_records(save: &Save) -> Simulation {
    let mut world = restore_world(save.image.clone());
    world.keep_no_records();
    world
}

/// Executes a random command and then up to 13 events. Calls `on_state` after each of them.
pub(super) fn execute_random_action(
    world: &mut Simulation,
    random: &mut Random,
    mut on_state: impl FnMut(&mut Simulation),
) {
    let cluster = world.snapshot();
    let ids: Vec<NodeId> = cluster.nodes.iter().map(|node| node.id).collect();
    let id = random.one_of(&ids);
    let message = random.any_of(
        &cluster
            .messages
            .iter()
            .map(|message| message.id)
            .collect::<Vec<_>>(),
    );
    let latency = Duration::from_millis(random.one_of(&[1, 1, 40]));
    let command = match (random.below(20), message) {
        (0, _) => Command::Crash(id),
        (1, _) => Command::Tear(id),
        (2, _) => Command::CutPower(id),
        (3..=5, _) => Command::Restart(
            cluster
                .nodes
                .iter()
                .find(|node| !node.is_up())
                .map_or(id, |node| node.id),
        ),
        (6..=8, _) => Command::Partition(vec![random.shuffled(ids.clone())[..=ids.len() / 2].to_vec()]),
        (9, _) => Command::Heal,
        (10, Some(message)) => Command::Hold(message),
        (11, Some(message)) => Command::Deliver(message),
        (12, _) => Command::Disk {
            node: Some(id),
            settings: DiskSettings {
                latency: Span::new(latency, latency).expect("it is short"),
            },
        },
        (13, _) => Command::Batch {
            entries: random.one_of(&[1, 1, 8]),
        },
        (14..=16, _) => Command::FireTimer(id),
        _ => Command::Propose {
            to: None,
            command: format!("x={}", random.below(9)),
        },
    };

    // The simulator refuses commands that are invalid at this moment.
    let _ = world.command(command);
    on_state(world);
    for _ in 0..random.below(14) {
        world.step();
        on_state(world);
    }
}

fn has_entry(node: &NodeView, entry: Entry) -> bool {
    node.log.term_at(LogIndex::new(entry.index)) == Some(Term::new(entry.term))
}

/// Returns true if the event that `question` asks about has happened. `committed` maps the index of
/// each entry that any server has ever committed to its term.
fn has_happened(
    question: Question,
    cluster: &ClusterView,
    new_leader: Option<NodeId>,
    committed: &BTreeMap<u64, u64>,
) -> bool {
    let is_committed = |entry: Entry| committed.get(&entry.index) == Some(&entry.term);
    match question {
        Question::LeadsNext(id) | Question::WhileDown(Outlook::LeadsNext(id)) => new_leader == Some(id),
        Question::Lost(entry) => {
            !is_committed(entry) && !cluster.nodes.iter().any(|node| has_entry(node, entry))
        }
        Question::Committed(entry) | Question::WhileDown(Outlook::Committed(entry)) => is_committed(entry),
        _ => false,
    }
}

fn record_commits(cluster: &ClusterView, committed: &mut BTreeMap<u64, u64>) {
    for node in &cluster.nodes {
        let committed_entries = node.log.iter().take_while(|(index, _)| *index <= node.commit);
        committed.extend(committed_entries.map(|(index, entry)| (index.number(), entry.term.number())));
    }
}

/// Replays the example run of a "yes" answer. Returns true if the run ends in the event that
/// `question` asks about. This check does not use the search.
fn example_run_proves_answer(
    save: &Save,
    question: Question,
    answer: &Answer,
    committed: &BTreeMap<u64, u64>,
) -> bool {
    let (_, run) = answer.run.as_ref().expect("a yes has a run");
    let mut world = restore_without_records(save);
    let mut committed = committed.clone();
    let start = world.snapshot();
    let text = run.steps.first().map_or("", |(text, _)| text);
    for timed in &run.commands {
        world.run_into(timed.at, timed.after);
        record_commits(&world.snapshot(), &mut committed);
        if let Command::Restart(id) = timed.command
            && !start.node(id).expect("it exists").is_up()
        {
            assert!(
                !matches!(question, Question::WhileDown(_))
                    && text.starts_with("Restart")
                    && text.contains(&id.to_string()),
                "{text}"
            );
        }
        world
            .command(timed.command.clone())
            .expect("it was played before");
    }
    let cluster = world.snapshot();
    record_commits(&cluster, &mut committed);
    let is_stored =
        |entry: Entry| cluster.committed.term_at(LogIndex::new(entry.index)) == Some(Term::new(entry.term));
    match question {
        Question::WhileDown(Outlook::Lost(entry)) => !cluster
            .nodes
            .iter()
            .any(|node| node.is_up() && has_entry(node, entry)),
        Question::Committed(entry) | Question::WhileDown(Outlook::Committed(entry)) if is_stored(entry) => {
            true
        }
        _ => has_happened(question, &cluster, world.leader(), &committed),
    }
}

/// Asks random questions during a random run for each seed, and checks each answer against the
/// simulator. Returns how often each verdict was given.
#[expect(
    clippy::too_many_lines,
    reason = "each question is compared with the same run"
)]
fn check_answers_against_random_runs(seeds: std::ops::Range<u64>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for seed in seeds {
        let mut random = Random::new(seed, 0);
        let nodes = [3, 5, 4][usize::try_from(seed % 3).expect("it is small")];
        let start = save::parse(&format!("(nodes: {nodes}, seed: {seed})"), "start").expect("it is valid");
        let mut world = restore_without_records(&start);
        let mut ruled_out = Vec::new();
        let mut terms_with_leader = BTreeSet::new();
        let mut committed = BTreeMap::new();
        let mut asked_entries = Vec::new();
        let has_snapshots = seed % 2 == 0;

        let extensions = [
            Command::PreVote,
            Command::CheckQuorum,
            Command::Lease,
            Command::AutoPromote,
        ];
        for switch in extensions.into_iter().filter(|_| random.one_in(4)) {
            world.command(switch(Switch::On)).expect("it can be switched on");
        }
        for step in 0..120 {
            if has_snapshots && step % 8 == 7 {
                let _ = world.command(Command::Snapshot(NodeId::new(1 + random.below(nodes))));
            }
            if seed % 4 == 3 && step < 40 && world.command(Command::Demote(NodeId::new(nodes))).is_ok() {
                // The questions assume that the user changes no voters.
                ruled_out.clear();
            }
            let before = world.snapshot();
            execute_random_action(&mut world, &mut random, |world| {
                let cluster = world.snapshot();
                record_commits(&cluster, &mut committed);
                let new_leader = cluster
                    .leaders()
                    .iter()
                    .find(|leader| terms_with_leader.insert(leader.term))
                    .map(|leader| leader.id);
                assert_eq!(
                    possible::obstacle(&cluster),
                    None,
                    "seed {seed} at {}",
                    cluster.now
                );
                if cluster
                    .nodes
                    .iter()
                    .zip(&before.nodes)
                    .any(|(now, before)| now.is_up() && !before.is_up())
                {
                    ruled_out.retain(|(question, _)| !matches!(question, Question::WhileDown(_)));
                }
                for (question, asked_at) in &ruled_out {
                    assert!(
                        !has_happened(*question, &cluster, new_leader, &committed),
                        "seed {seed}: {question} at {asked_at}, and at {}",
                        cluster.now
                    );
                }
                ruled_out.retain(|(question, _)| {
                    new_leader.is_none()
                        || !matches!(
                            question,
                            Question::LeadsNext(_) | Question::WhileDown(Outlook::LeadsNext(_))
                        )
                });
            });
            let cluster = world.snapshot();
            let node = &cluster.nodes[usize::try_from(random.below(nodes)).expect("it is small")];
            let last = node.log.last_position();
            let entry = Entry {
                term: last.term.number(),
                index: last.index.number(),
            };
            asked_entries.push(entry);
            // An earlier entry may since have been compacted or overwritten.
            let entry = if random.one_in(3) {
                random.one_of(&asked_entries)
            } else {
                entry
            };
            let question = match random.below(13) {
                0 => Question::Occurs,
                1..=4 => Question::LeadsNext(node.id),
                5..=8 if entry.index > 0 => Question::Lost(entry),
                _ if entry.index > 0 => Question::Committed(entry),
                _ => continue,
            };
            let question = question
                .while_down()
                .ok()
                .filter(|_| random.one_in(3))
                .unwrap_or(question);
            let save = Save {
                image: world.image().expect("it has no programs"),
                ..start.clone()
            };
            let mut polls_left = 3;
            let mut should_continue = || {
                polls_left -= 1;
                polls_left > 0
            };
            let Ok(answer) = possible::ask(&save, question, &mut should_continue) else {
                continue;
            };
            let context = format!("seed {seed} at {}: {question}: {}", cluster.now, answer.reason);
            assert!(!answer.reason.contains("can't reach"), "{context}");
            if answer.answer == Verdict::Yes && question != Question::Occurs {
                assert!(
                    example_run_proves_answer(&save, question, &answer, &committed),
                    "{context}"
                );
            }
            if answer.answer == Verdict::Never {
                assert_ne!(question, Question::Occurs);
                ruled_out.push((question, cluster.now));
            }
            if answer.answer == Verdict::Unknown {
                println!("{seed} {question}: {}", answer.reason);
            }
            *counts.entry(format!("{:?}", answer.answer)).or_default() += 1;
        }
    }
    counts
}

#[test]
#[ignore = "slow; ./check runs it"]
fn answers_agree_with_random_runs() {
    let counts = check_answers_against_random_runs(385..397);
    assert!(
        counts["Never"] > 200 && counts["Yes"] > 200 && counts.get("Unknown") < Some(&200),
        "{counts:?}"
    );
}

#[test]
#[ignore = "takes minutes"]
fn answers_agree_with_many_random_runs() {
    println!("{:?}", check_answers_against_random_runs(0..1_000));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn included_clusters_are_safe_when_all_rules_are_kept() {
    let scenes = save::shipped_names().map(|name| (name.to_owned(), save::shipped(name).unwrap().unwrap()));
    let tasks = homework::shipped_names().map(|name| (name.to_owned(), homework::named(name).unwrap().start));
    let course = Course::included().chapters;
    let chapters = course.iter().flat_map(|chapter| {
        [0, usize::MAX].map(|played| (chapter.name.clone(), chapter.start_after(played).unwrap()))
    });
    let mut failures = BTreeSet::new();
    for (name, save) in scenes.chain(tasks).chain(chapters) {
        for seed in 0..12 {
            let mut world = restore_without_records(&save);
            let mut random = Random::new(seed, 1);
            for rule in save.image.settings.rules.incomplete() {
                world.command(Command::Keep(rule)).unwrap();
            }
            failures.extend(possible::warning(&world.snapshot()).map(|warning| format!("{name}: {warning}")));
            (0..60).for_each(|_| execute_random_action(&mut world, &mut random, |_| {}));
            failures.extend(
                world
                    .violation()
                    .map(|violation| format!("{name}: {:?}", violation.property)),
            );
        }
    }
    assert_eq!(failures, BTreeSet::new());
}

#[test]
fn saved_example_run_reaches_the_requested_logs() {
    let state: State = FIGURE_8.parse().unwrap();
    let answer = possible::ask_of_logs(&state, Question::Occurs, &mut || true).unwrap();
    let save = save::parse(&save::render(&answer.save(Question::Occurs).unwrap()), "run").unwrap();
    let mut world = restore_without_records(&save);
    replay_commands(&mut world, &save.then);
    let reached = possible::plain_state(&world.snapshot()).unwrap();
    assert!(
        reached
            .servers
            .iter()
            .map(|server| &server.log)
            .eq(state.servers.iter().map(|server| &server.log))
    );
}
