//! The built-in saves show what their notes say.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId, SessionId, VirtualTime};
use raft_play_files::save::{Origin, Save, SaveFolders, shipped_names};
use raft_simulator::playground::{
    ClusterView, Command, Condition, HostKind, MachineVtable, NodeView, RoleView, Simulation,
};

use crate::{restore_world, run_for_millis};

/// Returns a store that only contains the built-in saves.
fn save_folders_of_shipped_saves() -> SaveFolders {
    SaveFolders::new("/nonexistent", None)
}

fn open_shipped_save(name: &str) -> Simulation {
    let Save { image, .. } = save_folders_of_shipped_saves()
        .load(name)
        .expect("it comes with the program");
    restore_world(image)
}

fn id(number: u64) -> NodeId {
    NodeId::new(number)
}

/// Runs the cluster for `millis`, asserts that it violates no property, and returns its state.
fn run_without_violations(world: &mut Simulation, millis: u64) -> ClusterView {
    run_for_millis(world, millis);
    assert_eq!(world.violations(), []);
    world.snapshot()
}

/// Returns the server number and term of each leader.
fn leaders_with_terms(cluster: &ClusterView) -> Vec<(u64, u64)> {
    let leaders = cluster.leaders().into_iter();
    leaders
        .map(|node| (node.id.number(), node.term.number()))
        .collect()
}

fn log_terms(node: &NodeView) -> Vec<u64> {
    node.log.iter().map(|(_, entry)| entry.term.number()).collect()
}

fn log_commands(node: &NodeView) -> Vec<String> {
    let commands = node.log.iter().filter_map(|(_, entry)| entry.payload.command());
    commands
        .map(|command| String::from_utf8_lossy(command).into_owned())
        .collect()
}

fn find_node(cluster: &ClusterView, number: u64) -> &NodeView {
    cluster.node(id(number)).expect("it is one of the nodes")
}

fn propose(world: &mut Simulation, to: u64, command: &str) {
    let to = Some(id(to));
    let command = command.to_owned();
    world.command(Command::Propose { to, command }).expect("it is up");
}

#[test]
fn each_shipped_save_has_a_title_and_short_notes() {
    let listed = save_folders_of_shipped_saves().list();
    let names: Vec<&str> = listed.iter().map(|save| save.name.as_str()).collect();
    assert_eq!(names, shipped_names().collect::<Vec<_>>());
    for save in listed {
        assert_eq!(save.origin, Origin::Shipped);
        let name = &save.name;
        assert!(save.title.unwrap().is_some(), "{name} needs a `title`");

        let Save { notes, image, .. } = save_folders_of_shipped_saves().load(name).unwrap();
        assert!((2..=7).contains(&notes.len()), "{name} needs 2 to 7 notes");
        let texts = notes
            .iter()
            .flat_map(|note| [Some(&note.text), note.answer.as_ref()]);
        for text in texts.flatten() {
            let length = text.chars().filter(|character| *character != '`').count();
            assert!(length <= 110, "{name}: shorten this to 110 characters: {text}");
        }

        assert_eq!(image.now, VirtualTime::default(), "{name} must begin at time 0");
        Simulation::restore(MachineVtable::key_value(), image, HostKind::Threads, None)
            .expect("on threads too");
    }
}

#[test]
fn five_nodes_elect_a_leader_commit_and_survive_its_crash() {
    let mut world = open_shipped_save("five-nodes");
    assert_eq!(leaders_with_terms(&world.snapshot()), [], "no leader yet");
    let elected = leaders_with_terms(&run_without_violations(&mut world, 1000));
    let [(leader, term)] = elected[..] else {
        panic!("one leader, not {elected:?}")
    };
    propose(&mut world, leader, "x=1");
    let cluster = run_without_violations(&mut world, 200);
    assert!(
        cluster
            .nodes
            .iter()
            .all(|node| node.contents == [("x".to_owned(), "1".to_owned())])
    );
    world.command(Command::Crash(id(leader))).unwrap();
    let elected = leaders_with_terms(&run_without_violations(&mut world, 2000));
    let [(next, later)] = elected[..] else {
        panic!("one leader, not {elected:?}")
    };
    assert!(next != leader && later > term);
    world.command(Command::Restart(id(leader))).unwrap();
    let cluster = run_without_violations(&mut world, 500);
    assert_eq!(
        find_node(&cluster, leader).role,
        RoleView::Follower {
            leader: Some(id(next))
        }
    );
    let minority = [next, next % 5 + 1].map(id);
    world
        .command(Command::Partition(vec![
            minority.to_vec(),
            (1..=5).map(id).filter(|id| !minority.contains(id)).collect(),
        ]))
        .unwrap();
    propose(&mut world, next, "x=2");
    let partitioned = run_without_violations(&mut world, 1000);
    let minority_leader = find_node(&partitioned, next);
    assert!(
        minority_leader.commit < minority_leader.log.last_index(),
        "two of five commit nothing"
    );
    assert!(
        partitioned
            .leaders()
            .iter()
            .any(|leader| !minority.contains(&leader.id)),
        "three of five elect a leader"
    );
}

#[test]
fn single_node_leads_after_syncing_its_vote_and_recovers_its_commit_index() {
    let mut world = open_shipped_save("one-node");
    while leaders_with_terms(&world.snapshot()).is_empty() {
        assert!(world.step());
    }
    assert_eq!(leaders_with_terms(&world.snapshot()), [(1, 1)]);
    let records = world.drain_records();
    let events: Vec<String> = records
        .iter()
        .map(|record| format!("{:?}", record.what))
        .collect();
    let position_of = |word: &str| events.iter().position(|event| event.contains(word)).unwrap();
    assert!(
        position_of("Flushed") < position_of("BecameLeader"),
        "{events:#?}"
    );
    run_without_violations(&mut world, 100);
    propose(&mut world, 1, "x=1");
    let before = world.snapshot();
    assert!(
        find_node(&before, 1).commit < find_node(&before, 1).log.last_index(),
        "not on disk yet"
    );
    assert_eq!(
        find_node(&run_without_violations(&mut world, 10), 1).commit,
        LogIndex::new(2)
    );
    world.command(Command::Crash(id(1))).unwrap();
    world.command(Command::Restart(id(1))).unwrap();
    let back = world.snapshot();
    assert_eq!(
        (find_node(&back, 1).commit, log_terms(find_node(&back, 1))),
        (LogIndex::GENESIS, vec![1, 1])
    );
    let later = run_without_violations(&mut world, 1000);
    assert_eq!(
        (leaders_with_terms(&later), find_node(&later, 1).commit),
        (vec![(1, 2)], LogIndex::new(3))
    );
}

#[test]
fn the_vote_is_split_two_to_two_and_a_later_term_has_a_leader() {
    let mut world = open_shipped_save("split-vote");
    world.run_until(VirtualTime::default().after(Duration::from_millis(195)));
    let cluster = world.snapshot();
    let votes: Vec<u64> = cluster
        .nodes
        .iter()
        .map(|node| node.vote.map_or(0, NodeId::number))
        .collect();
    assert_eq!(votes, [1, 2, 1, 2]);
    for (candidate, others) in [(1, [1, 3]), (2, [2, 4])] {
        let RoleView::Candidate { granted, .. } = &find_node(&cluster, candidate).role else {
            panic!("S{candidate} stands for election")
        };
        assert_eq!(granted, &BTreeSet::from(others.map(id)));
    }
    let elected = leaders_with_terms(&run_without_violations(&mut world, 2000));
    assert!(matches!(elected[..], [(_, term)] if term > 1), "{elected:?}");
    let mut leaders_of_term_1 = world
        .drain_records()
        .into_iter()
        .map(|record| format!("{:?}", record.what));
    assert!(
        !leaders_of_term_1.any(|event| event.contains("BecameLeader") && event.contains("term: Term(1)"))
    );
}

#[test]
fn the_minority_leader_commits_nothing_and_its_values_are_replaced() {
    let mut world = open_shipped_save("minority-leader");
    assert_eq!(
        leaders_with_terms(&world.snapshot()),
        [(3, 4), (1, 3)],
        "two leaders now"
    );
    propose(&mut world, 1, "x=4");
    propose(&mut world, 3, "x=5");
    let partitioned = run_without_violations(&mut world, 1000);
    assert_eq!(
        leaders_with_terms(&partitioned),
        [(3, 4), (1, 3)],
        "and both stay"
    );
    assert_eq!(find_node(&partitioned, 1).commit, LogIndex::new(4));
    assert_eq!(
        partitioned.disks_holding(find_node(&partitioned, 1), LogIndex::new(6)),
        2
    );
    assert_eq!(find_node(&partitioned, 3).commit, LogIndex::new(6));
    assert_eq!(
        partitioned.disks_holding(find_node(&partitioned, 3), LogIndex::new(6)),
        3
    );
    world.command(Command::Heal).unwrap();
    let healed = run_without_violations(&mut world, 1000);
    assert_eq!(leaders_with_terms(&healed), [(3, 4)], "the later term wins");
    for node in &healed.nodes {
        assert_eq!(log_commands(node), ["x=1", "x=2", "x=5"], "{}", node.id);
        assert_eq!(
            (node.commit, node.contents[0].1.as_str()),
            (LogIndex::new(6), "5")
        );
    }
}

#[test]
fn leader_of_figure_7_repairs_every_log() {
    let mut world = open_shipped_save("figure-7");
    let before = world.snapshot();
    let mut voters = None;
    while world.snapshot().leaders().is_empty() {
        assert!(world.step());
        assert!(
            world.now() < VirtualTime::default().after(Duration::from_millis(400)),
            "no leader"
        );
        let cluster = world.snapshot();
        if let RoleView::Candidate { granted, refused } = &find_node(&cluster, 1).role {
            voters = Some((granted.clone(), refused.clone()));
        }
    }
    let (_, refused) = voters.expect("it stood for election");
    assert!(
        refused.is_subset(&BTreeSet::from([4, 5].map(id))),
        "only c and d refuse: {refused:?}"
    );
    let after = run_without_violations(&mut world, 1000);
    assert_eq!(leaders_with_terms(&after), [(1, 8)]);
    let granted: Vec<u64> = (1..=7)
        .filter(|voter| find_node(&after, *voter).vote == Some(id(1)))
        .collect();
    assert_eq!(granted, [1, 2, 3, 6, 7], "a, b, e and f can vote for it");
    for node in &after.nodes {
        assert_eq!(node.condition, Condition::Up);
        assert_eq!(log_terms(node), [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8], "{}", node.id);
        assert_eq!(node.commit, LogIndex::new(11));
    }
    for (follower, gone) in [
        (2, vec![]),
        (3, vec![]),
        (4, vec![11]),
        (5, vec![11, 12]),
        (6, vec![6, 7]),
        (7, (4..=11).collect()),
    ] {
        let old = &find_node(&before, follower).log;
        let new = &find_node(&after, 1).log;
        let differs = |index: &u64| old.term_at(LogIndex::new(*index)) != new.term_at(LogIndex::new(*index));
        let removed: Vec<u64> = (1..=old.len()).filter(differs).collect();
        assert_eq!(removed, gone, "S{follower}");
    }
}

#[test]
fn a_command_that_is_sent_twice_takes_effect_twice_and_in_a_session_once() {
    let mut world = open_shipped_save("duplicate-command");
    world.command(Command::Crash(id(2))).unwrap();
    let cluster = run_without_violations(&mut world, 2_000);
    let contents_of_s1 = |cluster: &ClusterView| find_node(cluster, 1).contents.clone();
    let x_equals = |value: &str| vec![("x".to_owned(), value.to_owned())];
    assert_eq!(contents_of_s1(&cluster), x_equals("a"), "the next leader has it");
    world.command(Command::Retry { to: None }).unwrap();
    assert_eq!(
        contents_of_s1(&run_without_violations(&mut world, 500)),
        x_equals("aa"),
        "applied twice"
    );
    let timeout_ms = Command::SESSION_TIMEOUT_MS;
    world
        .command(Command::OpenSession { to: None, timeout_ms })
        .unwrap();
    run_without_violations(&mut world, 500);
    let session = SessionId::new(5);
    let open: Vec<_> = find_node(&world.snapshot(), 1)
        .sessions
        .iter()
        .map(|(id, _)| id)
        .collect();
    assert_eq!(open, [session], "it has the name that the notes say");
    let in_session = Command::ProposeIn {
        to: None,
        session,
        serial: None,
        command: "append x b".to_owned(),
    };
    world.command(in_session).unwrap();
    assert_eq!(
        contents_of_s1(&run_without_violations(&mut world, 500)),
        x_equals("aab")
    );
    world.command(Command::Retry { to: None }).unwrap();
    assert_eq!(
        contents_of_s1(&run_without_violations(&mut world, 500)),
        x_equals("aab"),
        "executed once"
    );
}
