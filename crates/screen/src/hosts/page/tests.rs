//! Tests that compare the stage with the state of the cluster.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use raft_consensus::types::Term;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{
    Command, Condition, HostKind, RoleView, Settings, Simulation, World, WorldOptions,
};

use super::*;
use crate::state::view::View;
use crate::testing::{Keyboard, fixture};

fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap()
}

fn assert_stage_matches_cluster(stage: &Stage, cluster: &ClusterView) {
    assert_eq!(stage.now, cluster.now.into());
    assert_eq!(stage.servers.len(), cluster.nodes.len());
    for (server, node) in stage.servers.iter().zip(&cluster.nodes) {
        assert_eq!(server.id, node.id);
        assert_eq!(server.current_term, node.term.number());
        assert_eq!(server.voted_for, node.vote);
        assert_eq!(server.commit_index, node.commit.number());
        assert_eq!(server.last_index, node.log.last_index().number());
        let is_leader = node.condition == Condition::Up && matches!(node.role, RoleView::Leader { .. });
        assert_eq!(server.role == Role::Leader, is_leader, "{}", node.id);
        assert_eq!(server.role == Role::Crashed, node.condition == Condition::Down);
        for cell in &server.log {
            let term = node.log.term_at(LogIndex::new(cell.index));
            assert_eq!(term.map(Term::number), Some(cell.term));
        }
    }
    let drawn = stage
        .messages
        .iter()
        .map(|parcel| (parcel.id, parcel.from, parcel.to));
    let sent = cluster.messages.iter();
    let sent = sent.map(|message| (message.id, message.envelope.from, message.envelope.to));
    assert!(drawn.eq(sent));
    assert_eq!(stage.partition, cluster.partition);
}

#[test]
fn stage_matches_cluster_at_every_frame_of_a_run() {
    let mut keyboard = Keyboard::new(5, 42);
    keyboard.press("Space").type_text(":speed 1/4").press("Enter");
    let mut lost_count = 0;

    for frame in 0..400 {
        match frame {
            100 => keyboard.press("n"),
            120 => keyboard.press("c"),
            220 => keyboard.press("r n"),
            260 => keyboard.type_text(":partition 1,2|3,4,5").press("Enter"),
            350 => keyboard.press("h"),
            _ => &mut keyboard,
        };
        keyboard.wait(33);

        let stage = keyboard.app.stage(None);
        assert_stage_matches_cluster(&stage, keyboard.app.cluster());
        lost_count += stage.lost.len();

        let current_event = stage.here.map(|index| stage.story[index].id);
        let newest_event = keyboard
            .app
            .frame_input()
            .story
            .history()
            .run_line_count()
            .checked_sub(1);
        assert_eq!(current_event, newest_event);
    }
    assert!(lost_count > 0, "the crash and the partition lose messages");
}

#[test]
fn stage_is_unchanged_after_going_back_and_returning() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.press("n Space").wait(300).press("Space");
    let before = keyboard.app.stage(None);
    keyboard.press("↑ ↑ ↑");
    assert!(keyboard.app.stage(None).now < before.now);
    keyboard.press("End");
    let after = keyboard.app.stage(None);
    let picture = |stage: &Stage| to_json(&(&stage.servers, &stage.messages, &stage.lost, &stage.marks));
    assert_eq!(picture(&after), picture(&before));
}

/// Figure 8 (c): the entry is on three disks, but is not committed (§5.4.2).
#[test]
fn stage_distinguishes_copies_on_disk_from_acknowledged_copies() {
    let keyboard = Keyboard::open_by_name("figure-8");
    let stage = keyboard.app.stage(None);
    let leader = stage.servers.iter().find(|server| server.role == Role::Leader);
    let pending = leader.unwrap().pending.as_ref().unwrap();
    assert_eq!(pending.entry.value, "x=2");
    assert!(pending.is_of_earlier_term);
    assert_eq!(pending.on_disk.format_compact(), "3/5");
    let note = stage.note.unwrap();
    assert!(note.asks && note.text.contains("Predict"));
}

#[test]
fn palette_dialog_shows_typed_text_and_matching_commands() {
    let mut keyboard = Keyboard::new(3, 1);
    assert!(keyboard.app.stage(None).open.is_none());
    keyboard.type_text(":crash");
    match keyboard.app.stage(None).open {
        Some(Open::Dialog(dialog)) => {
            assert_eq!(dialog.input, "crash");
            assert!(dialog.choices.iter().any(|(words, _)| words.starts_with("crash")));
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_overlay_lists_its_keys() {
    let mut keyboard = Keyboard::with_leader(3, 42);
    let mut open = |keys: &str| {
        let stage = keyboard.press(keys).app.stage(None);
        keyboard.press("Esc");
        assert!(
            stage.keys.iter().any(|(keys, _)| keys == "Esc"),
            "{:?}",
            stage.keys
        );
        to_json(&stage.open)
    };
    assert!(open("l").starts_with("{\"link\":{\"from\":"));
    assert!(open("x").starts_with("{\"linkFrom\":"));
    assert_eq!(open("e"), "{\"entry\":1}");
    assert!(open("m").contains("on their way"));
    assert!(open("?").contains("run or pause"));
}

/// A leader crashes in one branch, and not in the other.
#[test]
fn two_branches_are_shown_at_the_same_time() {
    let mut keyboard = Keyboard::with_leader(3, 42);
    keyboard.press("c").wait(500).press("u n").wait(500);
    keyboard.type_text(":compare main").press("Enter");
    let Some(Open::Compare(branches)) = keyboard.app.stage(None).open else {
        panic!("{:?}", keyboard.app.stage(None).open);
    };
    let crashed = branches.sides.each_ref().map(|side| {
        let mut roles = side.servers.iter().map(|server| server.role);
        roles.any(|role| role == Role::Crashed)
    });
    assert_eq!(crashed, [false, true]);
}

/// The leader crashes after it has committed a value, and before the others learn of it.
#[test]
fn a_committed_entry_stays_committed_if_no_running_server_knows_it() {
    let mut keyboard = Keyboard::with_leader(5, 42);
    keyboard.press("n");
    let entry_index = find_leader(&keyboard).last_index;
    for _ in 0..100 {
        if find_leader(&keyboard).commit_index < entry_index {
            keyboard.press("↓").wait(99);
        }
    }

    keyboard.press("c");
    let stage = keyboard.app.stage(None);
    assert!(
        stage
            .servers
            .iter()
            .all(|server| server.commit_index < entry_index)
    );

    let is_committed = |stage: &Stage| {
        let mut cells = stage.servers.iter().flat_map(|server| &server.log);
        cells.any(|cell| cell.index == entry_index && cell.is_committed)
    };
    assert!(is_committed(&stage));
    keyboard.press("u ↑ ↑");
    assert!(!is_committed(&keyboard.app.stage(None)), "not yet in the past");
}

/// The successor of a superseded leader crashes. Only its entry is committed.
#[test]
fn an_entry_of_a_superseded_leader_is_not_drawn_as_committed() {
    let mut keyboard = Keyboard::open_by_name("minority-leader");
    let committed_terms = |stage: &Stage| -> Vec<Vec<u64>> {
        let terms_in_log = |server: &Server| {
            let cells = server.log.iter().filter(|cell| cell.is_committed);
            cells.map(|cell| cell.term).collect()
        };
        stage.servers.iter().map(terms_in_log).collect()
    };

    let minority = vec![1, 1, 3, 3];
    let majority = vec![1, 1, 3, 3, 4];
    let expected = [&minority, &minority, &majority, &majority, &majority].map(Clone::clone);
    assert_eq!(committed_terms(&keyboard.app.stage(None)), expected);

    let stage = keyboard.press("3 c").app.stage(None);
    assert_eq!(committed_terms(&stage), expected);
    let reference = keyboard.app.cluster().reference().unwrap();
    assert_eq!(
        reference.log.term_at(reference.log.last_index()),
        Some(Term::new(4))
    );
}

/// Returns a fault that keeps Raft's guarantees, or a command for any of five servers.
fn any_command() -> impl Strategy<Value = Command> {
    let node = || (1..=5_u64).prop_map(NodeId::new);
    // Each bit of the mask puts one server into one of two groups. Neither group is empty.
    let groups = (1..31_u8).prop_map(|mask| {
        let (left, right) = (1..=5_u64).partition::<Vec<_>, _>(|id| mask >> (id - 1) & 1 == 0);
        [left, right].map(|group| group.into_iter().map(NodeId::new).collect())
    });
    prop_oneof![
        6 => node().prop_map(|to| Command::Propose { to: Some(to), command: "x=1".to_owned() }),
        2 => node().prop_map(Command::Crash),
        1 => node().prop_map(Command::CutPower),
        4 => node().prop_map(Command::Restart),
        1 => node().prop_map(Command::Freeze),
        2 => node().prop_map(Command::Thaw),
        2 => node().prop_map(Command::FireTimer),
        2 => groups.prop_map(|groups| Command::Partition(groups.to_vec())),
        2 => Just(Command::Heal),
    ]
}

/// The index and term of each entry that any server has ever known to be committed.
type CommittedEntries = BTreeSet<(LogIndex, Term)>;

/// Counts the hard cases that the random runs have reached.
#[derive(Default)]
struct HardCaseCounts {
    /// Moments at which no server knew any more that some entry is committed.
    forgotten_commits: usize,
    /// Uncommitted entries at an index where another entry is committed.
    doomed_entries: usize,
    /// Leaders that had an entry from an earlier term on a majority.
    old_entries_on_majority: usize,
}

/// Compares what is drawn with the entries that any server ever knew to be committed. Every event of
/// one random run per seed is compared.
fn assert_random_runs_draw_commits_correctly(seeds: std::ops::Range<u64>) -> HardCaseCounts {
    let mut runner = TestRunner::deterministic();
    let timed_commands = proptest::collection::vec((1..300_u64, any_command()), 30);
    let mut hard_cases = HardCaseCounts::default();

    for seed in seeds {
        let options = WorldOptions {
            nodes: 5,
            seed,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let mut world: Simulation = World::<KeyValue>::new(options).map(Simulation::from).unwrap();
        // Entries of earlier terms then reach a majority before the leader's first entry does.
        world.command(Command::Batch { entries: 1 }).unwrap();

        let mut committed = CommittedEntries::new();
        for (millis, command) in timed_commands.new_tree(&mut runner).unwrap().current() {
            // A command can be impossible now, for example the restart of a running server.
            let _ = world.command(command);

            // Check the cluster after every event until the next command.
            let until = VirtualTime::from_nanos(world.now().nanos() + millis * 1_000_000);
            loop {
                let cluster = world.snapshot();
                record_committed_entries(&cluster, &mut committed, &mut hard_cases);
                assert_commits_are_drawn_correctly(&cluster, &committed, seed, &mut hard_cases);

                if world.next_event_at().is_none_or(|next| next > until) {
                    break;
                }
                let has_stepped = world.step();
                if !has_stepped {
                    break;
                }
            }
            world.run_until(until);
        }
        assert!(world.violations().is_empty(), "seed {seed}");
    }

    hard_cases
}

#[test]
fn a_few_runs_draw_exactly_the_committed_entries_as_committed() {
    assert_random_runs_draw_commits_correctly(0..4);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn exactly_the_committed_entries_are_drawn_as_committed() {
    let hard_cases = assert_random_runs_draw_commits_correctly(0..24);
    assert!(
        hard_cases.forgotten_commits > 0,
        "some committed entries are known to no running server"
    );
    assert!(
        hard_cases.doomed_entries > 0,
        "some entries will be replaced by committed ones"
    );
    assert!(
        hard_cases.old_entries_on_majority > 0,
        "some leaders have old entries on a majority"
    );
}

/// Adds all entries that any server currently knows to be committed.
fn record_committed_entries(
    cluster: &ClusterView,
    committed: &mut CommittedEntries,
    hard_cases: &mut HardCaseCounts,
) {
    let mut highest_commit_index = 0;
    for node in &cluster.nodes {
        highest_commit_index = highest_commit_index.max(node.commit.number());
        for index in (1..=node.commit.number()).map(LogIndex::new) {
            committed.insert((index, node.log.term_at(index).unwrap()));
        }
    }

    if highest_commit_index < committed.len() as u64 {
        hard_cases.forgotten_commits += 1;
    }
}

/// Asserts that the reference log has all committed entries, that exactly those are drawn as
/// committed, and that each leader's pending entry is described correctly.
fn assert_commits_are_drawn_correctly(
    cluster: &ClusterView,
    committed: &CommittedEntries,
    seed: u64,
    hard_cases: &mut HardCaseCounts,
) {
    let reference = cluster.reference().unwrap();
    for (index, term) in committed {
        assert_eq!(reference.log.term_at(*index), Some(*term), "seed {seed}");
    }

    for node in &cluster.nodes {
        let server = Server::from_node(
            node,
            &FrameInput::new(cluster, &fixture::EMPTY_STORY, &View::default()),
            1,
        );
        for cell in &server.log {
            let position = (LogIndex::new(cell.index), Term::new(cell.term));
            let is_committed = committed.contains(&position);
            assert_eq!(
                cell.is_committed, is_committed,
                "seed {seed}, {}: {cell:?}",
                node.id
            );

            if !is_committed && cell.index <= committed.len() as u64 {
                hard_cases.doomed_entries += 1;
            }
        }

        if let Some(pending) = server.pending {
            // Copies of an entry commit it only in the term of its leader (§5.4.2).
            let is_earlier = pending.entry.term < server.current_term;
            assert_eq!(pending.is_of_earlier_term, is_earlier, "seed {seed}, {}", node.id);
            assert_eq!(
                pending.acknowledged.is_enough(),
                is_earlier,
                "seed {seed}, {}",
                node.id
            );

            if is_earlier {
                hard_cases.old_entries_on_majority += 1;
            }
        }
    }
}

fn find_leader(keyboard: &Keyboard) -> Server {
    let servers = keyboard.app.stage(None).servers;
    let mut leaders = servers.into_iter().filter(|server| server.role == Role::Leader);
    leaders.next().unwrap()
}

#[test]
fn stage_scrolls_to_any_part_of_a_long_log() {
    let mut keyboard = Keyboard::with_leader(3, 42);
    for _ in 0..40 {
        keyboard.press("n");
    }
    let last = find_leader(&keyboard).last_index;
    assert!(last > 40);
    let columns = |first| {
        let stage = keyboard.app.stage(first);
        let log = stage.servers.into_iter().map(|server| server.log);
        let longest = log.max_by_key(Vec::len).unwrap();
        (
            stage.first,
            longest.first().unwrap().index,
            longest.last().unwrap().index,
        )
    };
    let newest = last + 1 - MAX_LOG_COLUMNS;
    assert_eq!(columns(None), (newest, newest, last));
    assert_eq!(columns(Some(0)), (1, 1, MAX_LOG_COLUMNS));
    assert_eq!(columns(Some(5)), (5, 5, MAX_LOG_COLUMNS + 4));
    assert_eq!(columns(Some(last)), (newest, newest, last));
}

#[test]
fn explanation_refers_to_its_event_by_id() {
    let mut keyboard = Keyboard::with_leader(3, 42);
    for keys in ["Enter", "↑", "↑", "↓"] {
        let stage = keyboard.press(keys).app.stage(None);
        let why = stage.why.unwrap();
        let event = stage.story.iter().find(|event| Some(event.id) == why.id).unwrap();
        let line = &keyboard.app.frame_input().story[usize::try_from(event.id).unwrap()];
        assert_eq!(why.sentence, line.long);
    }
}
