//! Requests and writes that wait for a frozen server.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_server::machine::KeyValue;
use raft_server::node::ClientAnswer;
use raft_simulator::playground::{
    Command, Condition, DiskSettings, HostKind, Settings, Span, TraceEvent, World, WorldOptions,
};

type Lab = World<KeyValue>;

fn lone_leader() -> Lab {
    let options = WorldOptions {
        nodes: 1,
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: None,
    };
    let mut world: Lab = World::new(options).unwrap();
    world.run_until(world.now().after(Duration::from_secs(1)));
    assert!(world.leader().is_some());
    world
}

fn propose(world: &mut Lab) {
    world
        .command(Command::Propose {
            to: None,
            command: "x=1".into(),
        })
        .unwrap();
}

const S1: NodeId = NodeId::new(1);

/// The first proposal fills the disk, and the server fails. Later requests must get an answer too.
#[test]
fn a_node_whose_disk_fails_when_it_thaws_is_down_and_its_clients_know() {
    let mut world = lone_leader();
    world.command(Command::Freeze(S1)).unwrap();
    propose(&mut world);
    world.run_until(world.now().after(Duration::from_secs(1)));
    propose(&mut world);
    let mut image = world.image().unwrap();
    image.nodes[0].disk.capacity = Some(0);
    let mut world = Lab::restore(image, HostKind::Inline, None).unwrap();
    world.command(Command::Thaw(S1)).unwrap();
    world.run_until(world.now().after(Duration::from_secs(1)));
    let cluster = world.snapshot();
    let node = cluster.node(S1).unwrap();
    assert_eq!(node.condition, Condition::Down);
    let failure = node.failure.as_deref().unwrap();
    assert!(failure.contains("disk failed"), "{failure}");
    let answers = world.drain_records().into_iter().filter(|record| {
        matches!(
            record.what,
            TraceEvent::Answered {
                answer: ClientAnswer::Unknown,
                ..
            }
        )
    });
    assert_eq!(
        answers.count(),
        2,
        "one was lost with the node, one waited behind it"
    );
}

/// A disk completes its writes in order, even if the server was frozen when they completed.
#[test]
fn writes_end_in_their_order_when_a_node_thaws() {
    let mut world = lone_leader();
    propose(&mut world);
    world.command(Command::Freeze(S1)).unwrap();
    propose(&mut world);
    world.run_until(world.now().after(Duration::from_secs(1)));
    world
        .command(Command::Disk {
            node: None,
            settings: DiskSettings {
                latency: Span::of_millis(0, 0),
            },
        })
        .unwrap();
    world.command(Command::Thaw(S1)).unwrap();
    for _ in 0..4 {
        let image = world.image().unwrap();
        if let Err(error) = Lab::restore(image, HostKind::Inline, None) {
            panic!("{error}");
        }
        world.step();
    }
}
