//! A cluster that was saved and loaded continues exactly like one that was not.

use proptest::prelude::*;
use raft_consensus::types::NodeId;
use raft_play_files::save::{self, Save};
use raft_simulator::playground::{
    Command, DiskSettings, HostKind, LinkSettings, Load, MachineVtable, MessageId, Record, Settings,
    Simulation, Span, Switch,
};

use crate::{capture_save, new_world, new_world_on_host, restore_world, run_until_leader};

/// One step of a random run.
#[derive(Clone, Debug)]
enum Move {
    Steps(u16),
    Execute(Command),
    /// A command on a message in flight. The number, modulo the message count, selects the message.
    OnMessage(fn(MessageId) -> Command, u8),
}

const MESSAGE_COMMANDS: &[fn(MessageId) -> Command] = &[
    Command::Drop,
    Command::Hold,
    Command::Release,
    Command::Deliver,
    Command::Duplicate,
];

#[derive(Clone, Debug)]
struct Run {
    nodes: u64,
    seed: u64,
    settings: Settings,
    before_save: Vec<Move>,
    after_save: Vec<Move>,
}

fn any_node(nodes: u64) -> impl Strategy<Value = NodeId> {
    (1..=nodes).prop_map(NodeId::new)
}

fn any_link_settings() -> impl Strategy<Value = LinkSettings> {
    (
        1_000..30_000_u64,
        0..60_000_u64,
        0..200_000_u32,
        0..200_000_u32,
        0..300_000_u32,
    )
        .prop_map(
            |(min, jitter, loss_ppm, duplication_ppm, reordering_ppm)| LinkSettings {
                latency: Span::try_from((min, min + jitter)).expect("shorter than an hour"),
                loss_ppm,
                duplication_ppm,
                reordering_ppm,
                ..LinkSettings::default()
            },
        )
}

fn any_disk_settings() -> impl Strategy<Value = DiskSettings> {
    (0..20_000_u64, 0..200_000_u64).prop_map(|(min, jitter)| DiskSettings {
        latency: Span::try_from((min, min + jitter)).expect("shorter than an hour"),
    })
}

fn any_switch() -> impl Strategy<Value = Switch> {
    prop::sample::select(vec![Switch::Off, Switch::On])
}

fn any_command(nodes: u64) -> impl Strategy<Value = Command> {
    let pair = (1..=nodes, 1..nodes).prop_map(|(from, to)| {
        let to = if to >= from { to + 1 } else { to };
        (NodeId::new(from), NodeId::new(to))
    });
    let groups = prop::collection::vec(prop::collection::vec(1..=nodes, 0..4), 0..3).prop_map(|groups| {
        // A server may be in only one group.
        let mut used_ids = std::collections::BTreeSet::new();
        let groups = groups.into_iter().map(|group| {
            let new_ids = group.into_iter().filter(|id| used_ids.insert(*id));
            new_ids.map(NodeId::new).collect()
        });
        Command::Partition(groups.collect())
    });
    prop_oneof![
        8 => (prop::option::of(any_node(nodes)), "[a-c]=[0-9]|set d \\PC{0,5}")
            .prop_map(|(to, command)| Command::Propose { to, command }),
        2 => any_node(nodes).prop_map(Command::Crash),
        3 => any_node(nodes).prop_map(Command::CutPower),
        6 => any_node(nodes).prop_map(Command::Restart),
        3 => any_node(nodes).prop_map(Command::Freeze),
        4 => any_node(nodes).prop_map(Command::Thaw),
        2 => any_node(nodes).prop_map(Command::FireTimer),
        1 => Just(Command::TieTimers(Vec::new())),
        1 => Just(Command::SpreadTimers),
        1 => groups,
        2 => Just(Command::Heal),
        2 => pair.prop_map(|(from, to)| Command::CutOneWay { from, to }),
        1 => (prop::option::of(any_node(nodes)), any_link_settings())
            .prop_map(|(from, settings)| Command::Link { from, to: None, settings }),
        1 => (prop::option::of(any_node(nodes)), any_disk_settings())
            .prop_map(|(node, settings)| Command::Disk { node, settings }),
        1 => (1..4_u32).prop_map(|entries| Command::Batch { entries }),
        3 => any_node(nodes).prop_map(Command::Transfer),
        2 => any_node(nodes).prop_map(Command::JoinVia),
        4 => any_switch().prop_map(Command::Gossip),
        3 => any_node(nodes).prop_map(Command::Readdress),
        3 => (any_node(nodes), any_node(nodes)).prop_map(|(at, of)| Command::LoseRoute { at, of }),
        4 => any_node(nodes).prop_map(Command::Snapshot),
        3 => (prop::option::of(1..5_u64), 0..3_u64)
            .prop_map(|(entries, keep)| Command::Compact { entries, bytes: None, keep }),
        1 => (1..40_u64).prop_map(|bytes| Command::Chunk { bytes }),
        2 => any_switch().prop_map(Command::PreVote),
        2 => any_switch().prop_map(Command::CheckQuorum),
        3 => prop::option::of((1..100_u32, 1..4_u32, 0..=100_u32, prop::option::of(any_node(nodes))))
            .prop_map(|load| Command::Load(load.map(|(per_second, keys, skew, at)| Load {
                per_second,
                keys,
                skew,
                at,
                ..Load::default()
            }))),
    ]
}

fn any_moves(nodes: u64, count_limit: usize) -> impl Strategy<Value = Vec<Move>> {
    let any_move = prop_oneof![
        2 => (1..40_u16).prop_map(Move::Steps),
        2 => Just(Move::Steps(1)),
        3 => any_command(nodes).prop_map(Move::Execute),
        1 => (prop::sample::select(MESSAGE_COMMANDS), any::<u8>()).prop_map(|(verb, selector)| Move::OnMessage(verb, selector)),
    ];
    prop::collection::vec(any_move, 0..count_limit)
}

fn any_run() -> impl Strategy<Value = Run> {
    (2..=6_u64).prop_flat_map(|nodes| {
        let settings = (any_link_settings(), any_disk_settings(), any::<bool>());
        (any::<u64>(), settings, any_moves(nodes, 60), any_moves(nodes, 40)).prop_map(
            move |(seed, (link, disk, uses_defaults), before_save, after_save)| Run {
                nodes,
                seed,
                settings: if uses_defaults {
                    Settings::default()
                } else {
                    Settings {
                        link,
                        disk,
                        ..Settings::default()
                    }
                },
                before_save,
                after_save,
            },
        )
    })
}

fn new_world_for_run(run: &Run, host: HostKind) -> Simulation {
    new_world_on_host(host, run.nodes, run.seed, run.settings.clone())
}

fn play_moves(world: &mut Simulation, moves: &[Move]) {
    for next_move in moves {
        match next_move {
            Move::Steps(steps) => {
                for _ in 0..*steps {
                    world.step();
                }
            }
            // Both clusters refuse commands that are invalid at this moment.
            Move::Execute(command) => drop(world.command(command.clone())),
            Move::OnMessage(verb, selector) => {
                let messages = world.snapshot().messages;
                if let Some(message) = messages.get(usize::from(*selector) % messages.len().max(1)) {
                    drop(world.command(verb(message.id)));
                }
            }
        }
    }
}

fn capture_save_with_notes(world: &mut Simulation) -> Save {
    Save {
        title: Some("A moment".to_owned()),
        notes: vec!["Predict: \"who\" wins?".into()],
        ..capture_save(world)
    }
}

/// Plays `run` twice, with and without saving and loading in the middle, and compares the results.
fn check_save_and_load_change_nothing(run: &Run, host: HostKind) -> Result<(), TestCaseError> {
    let mut never_saved = new_world_for_run(run, HostKind::Inline);
    play_moves(&mut never_saved, &run.before_save);
    let mut loaded_from = new_world_for_run(run, host);
    play_moves(&mut loaded_from, &run.before_save);
    prop_assert_eq!(loaded_from.trace_hash(), never_saved.trace_hash());

    let save = capture_save_with_notes(&mut loaded_from);
    prop_assert_eq!(
        loaded_from.trace_hash(),
        never_saved.trace_hash(),
        "saving leaves no trace"
    );

    let text = save::render(&save);
    let parsed =
        save::parse(&text, "the save").map_err(|error| TestCaseError::fail(format!("{error}\n{text}")))?;
    prop_assert_eq!(&parsed, &save);
    prop_assert_eq!(save::render(&parsed), text);
    let mut loaded: Simulation = Simulation::restore(MachineVtable::key_value(), parsed.image, host, None)
        .expect("parsing has tried it");
    prop_assert_eq!(
        capture_save_with_notes(&mut loaded),
        save,
        "loading and saving again changes nothing"
    );

    never_saved.drain_records();
    loaded.drain_records();
    play_moves(&mut never_saved, &run.after_save);
    play_moves(&mut loaded, &run.after_save);
    let expected = never_saved.drain_records();
    let actual = loaded.drain_records();
    prop_assert_eq!(first_differing_record(&expected, &actual), None);
    prop_assert_eq!(loaded.trace_hash(), never_saved.trace_hash());
    prop_assert_eq!(loaded.now(), never_saved.now());
    prop_assert_eq!(
        capture_save_with_notes(&mut loaded),
        capture_save_with_notes(&mut never_saved)
    );
    Ok(())
}

/// Returns the first position at which two traces differ, and each trace's record there.
fn first_differing_record(
    expected: &[Record],
    actual: &[Record],
) -> Option<(usize, Option<Record>, Option<Record>)> {
    let length = expected.len().max(actual.len());
    let position = (0..length).find(|&position| expected.get(position) != actual.get(position))?;
    Some((
        position,
        expected.get(position).cloned(),
        actual.get(position).cloned(),
    ))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 8, max_shrink_iters: 3000, ..ProptestConfig::default() })]

    #[test]
    fn a_few_loaded_clusters_continue_as_if_never_saved(run in any_run()) {
        check_save_and_load_change_nothing(&run, HostKind::Inline)?;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, max_shrink_iters: 3000, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn loaded_cluster_continues_as_if_never_saved(run in any_run()) {
        check_save_and_load_change_nothing(&run, HostKind::Inline)?;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, max_shrink_iters: 300, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn loaded_cluster_on_threads_continues_as_if_never_saved(run in any_run()) {
        check_save_and_load_change_nothing(&run, HostKind::Threads)?;
    }
}

/// After a power failure, unsynced data is lost. This must not count as a violation, whether the
/// cluster was saved meanwhile or not.
#[test]
fn a_node_that_was_saved_while_down_may_lose_what_was_not_synced() {
    let mut world = new_world(3, 1, Settings::default());
    let leader = run_until_leader(&mut world);
    let command = "x=1".to_owned();
    world
        .command(Command::Propose { to: None, command })
        .expect("somebody leads");
    world.command(Command::Crash(leader)).expect("it is up");
    let parsed = save::parse(&save::render(&capture_save_with_notes(&mut world)), "the save")
        .expect("it was just written");
    let mut loaded = restore_world(parsed.image);
    for command in [Command::CutPower(leader), Command::Restart(leader)] {
        loaded.command(command).expect("it is down");
    }
    assert_eq!(loaded.violations(), []);
    let node = loaded.snapshot().node(leader).expect("it exists").clone();
    assert!(
        node.log.is_empty(),
        "the no-op and the value were on their way to the disk"
    );
}
