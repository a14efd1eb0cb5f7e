//! `--data-dir`: the servers' disks are mirrored to files, and the servers can start from them
//! again.

use crate::common::lab;

use std::path::Path;

use lab::{Lab, act, id, run};
use raft_simulator::playground::{Command, HostKind, Settings, WorldError, WorldOptions};

fn propose(world: &mut Lab, command: &str) {
    act(world, lab::propose(None, command));
}

fn in_folder(folder: &Path, nodes: u64) -> Result<Lab, WorldError> {
    Lab::new(WorldOptions {
        nodes,
        seed: 9,
        settings: Settings::default(),
        host: HostKind::Threads,
        data_dir: Some(folder.to_owned()),
    })
}

#[test]
fn a_data_directory_powers_the_cluster_on_again() {
    let folder = tempfile::tempdir().unwrap();
    let (term, log) = {
        let mut world = in_folder(folder.path(), 3).unwrap();
        run(&mut world, 2_000);
        propose(&mut world, "x=1");
        run(&mut world, 1_000);
        world.sync_mirrors();
        assert!(world.drain_complaints().is_empty());
        let error = in_folder(folder.path(), 3)
            .err()
            .expect("it is in use")
            .to_string();
        assert!(error.contains("in use"), "{error}");
        let cluster = world.snapshot();
        (cluster.nodes[0].term, cluster.nodes[0].log.clone())
    };
    let mut world = in_folder(folder.path(), 3).unwrap();
    let cluster = world.snapshot();
    for node in &cluster.nodes {
        assert_eq!((node.term, &node.log), (term, &log));
        assert_eq!(node.commit.number(), 0, "the commit index is not on the disk");
    }
    run(&mut world, 2_000);
    for node in &world.snapshot().nodes {
        assert_eq!(node.commit, node.log.last_index(), "{}", node.id);
        assert_eq!(node.contents, [("x".to_owned(), "1".to_owned())]);
    }
    assert_eq!(world.violations(), []);
    drop(world);
    assert!(in_folder(folder.path(), 5).is_err(), "another number of nodes");
}

#[test]
fn a_loaded_world_takes_over_the_files() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = in_folder(folder.path(), 3).unwrap();
    run(&mut first, 2_000);
    propose(&mut first, "x=1");
    let image = first.image().unwrap();
    run(&mut first, 1_000);
    propose(&mut first, "x=2");
    run(&mut first, 1_000);
    let mut second = Lab::restore(image, HostKind::Threads, None).unwrap();
    act(&mut second, Command::CutPower(id(3)));
    second.take_files_from(first);
    run(&mut second, 1_000);
    act(&mut second, Command::Restart(id(3)));
    run(&mut second, 1_000);
    second.sync_mirrors();
    assert!(second.drain_complaints().is_empty());
    let logs = |world: &mut Lab| {
        world
            .snapshot()
            .nodes
            .iter()
            .map(|node| node.log.clone())
            .collect::<Vec<_>>()
    };
    let expected = logs(&mut second);
    drop(second);
    assert_eq!(logs(&mut in_folder(folder.path(), 3).unwrap()), expected);
}

#[test]
fn a_damaged_data_directory_is_refused_with_file_and_offset() {
    let folder = tempfile::tempdir().unwrap();
    {
        let mut world = in_folder(folder.path(), 3).unwrap();
        for value in 0..6 {
            run(&mut world, 1_000);
            propose(&mut world, &format!("x={value}"));
        }
        run(&mut world, 1_000);
        world.sync_mirrors();
    }
    let file = folder.path().join("S2").join("wal-0000000001.log");
    let mut bytes = std::fs::read(&file).unwrap();
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    std::fs::write(&file, &bytes).unwrap();
    let error = in_folder(folder.path(), 3)
        .err()
        .expect("damage in the middle")
        .to_string();
    assert!(
        error.contains("S2") && error.contains("wal-0000000001.log") && error.contains("byte"),
        "{error}"
    );
    assert_eq!(std::fs::read(&file).unwrap(), bytes, "nothing is changed");
}

/// S2 must not start without its files, because it would forget what it has acknowledged.
#[test]
fn a_node_whose_files_have_vanished_is_missed() {
    let parent = tempfile::tempdir().unwrap();
    let folder = parent.path().join("data");
    let mut world = in_folder(&folder, 3).unwrap();
    run(&mut world, 2_000);
    drop(world);
    let home = folder.join("S2");
    std::fs::remove_dir_all(&home).unwrap();
    for _ in 0..2 {
        let error = in_folder(&folder, 3).err().expect("S2 has no files").to_string();
        assert!(
            error.contains("S2") && error.contains("Put its files back"),
            "{error}"
        );
    }
}

/// The program ended after it had written the number of servers, and before any server had a log.
#[test]
fn a_cluster_that_was_being_founded_is_founded_again() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(
        folder.path().join("cluster.ron"),
        "(version: 1, nodes: 3, is_founding: true)",
    )
    .unwrap();
    std::fs::create_dir(folder.path().join("S1")).unwrap();
    drop(in_folder(folder.path(), 3).unwrap());
    std::fs::remove_dir_all(folder.path().join("S1")).unwrap();
    assert!(in_folder(folder.path(), 3).is_err(), "founding is complete");
}

/// Windows forbids deleting these files.
#[cfg(unix)]
#[test]
fn deleted_or_changed_files_are_noticed_and_written_again() {
    use std::fs;

    fn each_file(folder: &Path, harm: fn(&Path) -> std::io::Result<()>) {
        for entry in fs::read_dir(folder.join("S2")).unwrap().map(Result::unwrap) {
            harm(&entry.path()).unwrap();
        }
    }
    let harms: [fn(&Path); 4] = [
        |folder| fs::remove_dir_all(folder.join("S2")).unwrap(),
        |folder| fs::remove_dir_all(folder).unwrap(),
        |folder| each_file(folder, |file| fs::remove_file(file)),
        |folder| each_file(folder, |file| fs::write(file, "garbage")),
    ];

    for (harm, is_down) in harms.into_iter().flat_map(|harm| [(harm, true), (harm, false)]) {
        let folder = tempfile::tempdir().unwrap();
        let mut world = in_folder(folder.path(), 3).unwrap();
        run(&mut world, 1_000);
        if is_down {
            act(&mut world, Command::Crash(id(2)));
            harm(folder.path());
            act(&mut world, Command::Restart(id(2)));
        } else {
            harm(folder.path());
            propose(&mut world, "x=1");
            run(&mut world, 100);
            world.sync_mirrors();
        }
        assert!(world.drain_complaints().pop().unwrap().contains("written again"));

        run(&mut world, 1_000);
        propose(&mut world, "x=2");
        run(&mut world, 1_000);
        world.sync_mirrors();
        assert_eq!(world.drain_complaints(), [""; 0]);

        let log = world.snapshot().nodes[1].log.clone();
        drop(world);
        assert_eq!(in_folder(folder.path(), 3).unwrap().snapshot().nodes[1].log, log);
    }
}
