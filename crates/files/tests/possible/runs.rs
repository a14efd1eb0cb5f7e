//! Random runs of the simulator: what it reaches is possible, and what is "never" does not happen.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, Term};
use raft_play_files::course::Course;
use raft_play_files::homework;
use raft_play_files::possible::{self, Answer, Entry, Outlook, Question, State, Verdict};
use raft_play_files::save::{self, Save};
use raft_server::machine::KeyValue;
use raft_simulator::fuzz::Random;
use raft_simulator::playground::{
    ClusterView, Command, DiskSettings, HostKind, NodeView, Span, Switch, World,
};

type Cluster = World<KeyValue>;

fn cluster(save: &Save) -> Cluster {
    let mut world = World::restore(save.image.clone(), HostKind::Inline, None).expect("the save is valid");
    world.keep_no_records();
    world
}

/// Gives a random command, and lets some events happen. `look` sees each state.
fn act(world: &mut Cluster, random: &mut Random, mut look: impl FnMut(&mut Cluster)) {
    let seen = world.snapshot();
    let ids: Vec<NodeId> = seen.nodes.iter().map(|node| node.id).collect();
    let id = random.one_of(&ids);
    let message = random.any_of(&seen.messages.iter().map(|message| message.id).collect::<Vec<_>>());
    let slow = Duration::from_millis(random.one_of(&[1, 1, 40]));
    let command = match (random.below(20), message) {
        (0, _) => Command::Crash(id),
        (1, _) => Command::Tear(id),
        (2, _) => Command::CutPower(id),
        (3..=5, _) => Command::Restart(
            seen.nodes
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
                latency: Span::new(slow, slow).expect("it is short"),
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
    // Many commands do not fit the moment.
    let _ = world.command(command);
    look(world);
    for _ in 0..random.below(14) {
        world.step();
        look(world);
    }
}

fn has(node: &NodeView, entry: Entry) -> bool {
    node.log.term_at(LogIndex::new(entry.index)) == Some(Term::new(entry.term))
}

/// `committed` has the terms of all entries that a server has ever called committed, by index.
fn has_happened(
    question: Question,
    seen: &ClusterView,
    new_leader: Option<NodeId>,
    committed: &BTreeMap<u64, u64>,
) -> bool {
    let is_committed = |entry: Entry| committed.get(&entry.index) == Some(&entry.term);
    match question {
        Question::LeadsNext(id) | Question::WhileDown(Outlook::LeadsNext(id)) => new_leader == Some(id),
        Question::Lost(entry) => !is_committed(entry) && !seen.nodes.iter().any(|node| has(node, entry)),
        Question::Committed(entry) | Question::WhileDown(Outlook::Committed(entry)) => is_committed(entry),
        _ => false,
    }
}

fn note_commits(seen: &ClusterView, committed: &mut BTreeMap<u64, u64>) {
    for node in &seen.nodes {
        let known = node.log.iter().take_while(|(index, _)| *index <= node.commit);
        committed.extend(known.map(|(index, entry)| (index.number(), entry.term.number())));
    }
}

/// Plays the run of a yes, and looks at its end without the search's help.
fn check_yes(save: &Save, question: Question, answer: &Answer, committed: &BTreeMap<u64, u64>) -> bool {
    let (_, run) = answer.run.as_ref().expect("a yes has a run");
    let (mut world, mut committed) = (cluster(save), committed.clone());
    let (start, text) = (world.snapshot(), run.steps.first().map_or("", |(text, _)| text));
    for timed in &run.commands {
        world.run_into(timed.at, timed.after);
        note_commits(&world.snapshot(), &mut committed);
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
    let seen = world.snapshot();
    note_commits(&seen, &mut committed);
    let is_stored =
        |entry: Entry| seen.committed.term_at(LogIndex::new(entry.index)) == Some(Term::new(entry.term));
    match question {
        Question::WhileDown(Outlook::Lost(entry)) => {
            !seen.nodes.iter().any(|node| node.is_up() && has(node, entry))
        }
        Question::Committed(entry) | Question::WhileDown(Outlook::Committed(entry)) if is_stored(entry) => {
            true
        }
        _ => has_happened(question, &seen, world.leader(), &committed),
    }
}

/// Returns how often each verdict was given.
#[expect(
    clippy::too_many_lines,
    reason = "each question is compared with the same run"
)]
fn check_runs(seeds: std::ops::Range<u64>) -> BTreeMap<String, usize> {
    let mut counts = BTreeMap::new();
    for seed in seeds {
        let (mut random, nodes) = (
            Random::new(seed, 0),
            [3, 5, 4][usize::try_from(seed % 3).expect("it is small")],
        );
        let start = save::parse(&format!("(nodes: {nodes}, seed: {seed})"), "start").expect("it is valid");
        let mut world = cluster(&start);
        let (mut nevers, mut leaders, mut committed) = (Vec::new(), BTreeSet::new(), BTreeMap::new());
        let (has_snapshots, mut asked) = (seed % 2 == 0, Vec::new());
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
                nevers.clear();
            }
            let before = world.snapshot();
            act(&mut world, &mut random, |world| {
                let seen = world.snapshot();
                note_commits(&seen, &mut committed);
                let new_leader = seen
                    .leaders()
                    .iter()
                    .find(|leader| leaders.insert(leader.term))
                    .map(|leader| leader.id);
                assert_eq!(possible::obstacle(&seen), None, "seed {seed} at {}", seen.now);
                if seen
                    .nodes
                    .iter()
                    .zip(&before.nodes)
                    .any(|(now, before)| now.is_up() && !before.is_up())
                {
                    nevers.retain(|(question, _)| !matches!(question, Question::WhileDown(_)));
                }
                for (question, asked) in &nevers {
                    assert!(
                        !has_happened(*question, &seen, new_leader, &committed),
                        "seed {seed}: {question} at {asked}, and at {}",
                        seen.now
                    );
                }
                nevers.retain(|(question, _)| {
                    new_leader.is_none()
                        || !matches!(
                            question,
                            Question::LeadsNext(_) | Question::WhileDown(Outlook::LeadsNext(_))
                        )
                });
            });
            let seen = world.snapshot();
            let node = &seen.nodes[usize::try_from(random.below(nodes)).expect("it is small")];
            let last = node.log.last_position();
            let entry = Entry {
                term: last.term.number(),
                index: last.index.number(),
            };
            asked.push(entry);
            // An earlier entry can be in a snapshot by now, or gone.
            let entry = if random.one_in(3) {
                random.one_of(&asked)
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
            let mut patience = 3;
            let mut goes_on = || {
                patience -= 1;
                patience > 0
            };
            let Ok(answer) = possible::ask(&save, question, &mut goes_on) else {
                continue;
            };
            let context = format!("seed {seed} at {}: {question}: {}", seen.now, answer.reason);
            assert!(!answer.reason.contains("can't reach"), "{context}");
            if answer.answer == Verdict::Yes && question != Question::Occurs {
                assert!(check_yes(&save, question, &answer, &committed), "{context}");
            }
            if answer.answer == Verdict::Never {
                assert_ne!(question, Question::Occurs);
                nevers.push((question, seen.now));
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
fn what_happens_is_possible_and_what_is_never_does_not_happen() {
    let counts = check_runs(385..397);
    assert!(
        counts["Never"] > 200 && counts["Yes"] > 200 && counts.get("Unknown") < Some(&200),
        "{counts:?}"
    );
}

#[test]
#[ignore = "takes minutes"]
fn the_same_holds_for_many_seeds() {
    println!("{:?}", check_runs(0..1_000));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn no_included_cluster_violates_anything_while_it_keeps_the_rules() {
    let scenes = save::shipped_names().map(|name| (name.to_owned(), save::shipped(name).unwrap().unwrap()));
    let tasks = homework::shipped_names().map(|name| (name.to_owned(), homework::named(name).unwrap().start));
    let course = Course::included().chapters;
    let chapters = course.iter().flat_map(|chapter| {
        [0, usize::MAX].map(|played| (chapter.name.clone(), chapter.start_after(played).unwrap()))
    });
    let mut failures = BTreeSet::new();
    for (name, save) in scenes.chain(tasks).chain(chapters) {
        for seed in 0..12 {
            let (mut world, mut random) = (cluster(&save), Random::new(seed, 1));
            for rule in save.image.settings.rules.broken() {
                world.command(Command::Keep(rule)).unwrap();
            }
            failures.extend(possible::warning(&world.snapshot()).map(|warning| format!("{name}: {warning}")));
            (0..60).for_each(|_| act(&mut world, &mut random, |_| {}));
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
fn a_saved_run_leads_to_its_state() {
    let state: State = "1 2 4 / 1 2 / 1 2 / 1 / 1 3".parse().unwrap();
    let answer = possible::ask_of_logs(&state, Question::Occurs, &mut || true).unwrap();
    let save = save::parse(&save::render(&answer.save(Question::Occurs).unwrap()), "run").unwrap();
    let mut world = cluster(&save);
    for timed in &save.then {
        world.run_into(timed.at, timed.after);
        world.command(timed.command.clone()).unwrap();
    }
    let reached = possible::plain_state(&world.snapshot()).unwrap();
    assert!(
        reached
            .servers
            .iter()
            .map(|server| &server.log)
            .eq(state.servers.iter().map(|server| &server.log))
    );
}
