//! Makes each change to the real files fail, together with all later ones, as if the process had ended.

use std::time::Duration;

use raft_server::machine::KeyValue;
use tempfile::TempDir;

use super::*;
use crate::playground::mirror::CHANGES_UNTIL_FAILURE;
use crate::playground::{Command, HostKind, Settings, World, WorldImage, WorldOptions, stored_nodes};

type Cluster = World<KeyValue>;

fn open(data_dir: Option<&Path>) -> Result<Cluster, WorldError> {
    let stored_count = data_dir.and_then(|folder| stored_nodes(folder).unwrap());
    World::new(WorldOptions {
        nodes: stored_count.unwrap_or(2),
        seed: 1,
        settings: Settings::default(),
        host: HostKind::Inline,
        data_dir: data_dir.map(Path::to_owned),
    })
}

/// Returns the end of a branch that writes `command`, and then executes `last_command`.
fn play_branch(command: &str, last_command: Command) -> WorldImage {
    let write = Command::Propose {
        to: None,
        command: command.to_owned(),
    };
    let mut world = open(None).unwrap();
    for command in [write, last_command] {
        world.run_until(world.now().after(Duration::from_secs(1)));
        world.command(command).unwrap();
    }
    world.run_until(world.now().after(Duration::from_secs(1)));
    world.image().unwrap()
}

fn play_branches() -> [WorldImage; 2] {
    [
        play_branch("x=1", Command::Snapshot(NodeId::new(1))),
        play_branch("x=2", Command::Join),
    ]
}

fn restore(image: &WorldImage, folder: Option<&TempDir>) -> Cluster {
    let path = folder.map(|folder| folder.path().to_owned());
    World::restore(image.clone(), HostKind::Inline, path).unwrap()
}

/// Returns the term, the vote and the log of each server.
fn describe_disks(mut world: Cluster) -> String {
    let nodes = world.snapshot().nodes.into_iter();
    let disks: Vec<_> = nodes.map(|node| (node.term, node.vote, node.log)).collect();
    format!("{disks:?}")
}

fn describe_folder(folder: &TempDir) -> String {
    let mut world = open(Some(folder.path())).unwrap();
    assert_eq!(world.drain_complaints(), [""; 0]);
    assert!(!has_pending_files(folder));
    describe_disks(world)
}

fn describe_branch(image: &WorldImage) -> String {
    let folder = tempfile::tempdir().unwrap();
    drop(restore(image, Some(&folder)));
    describe_folder(&folder)
}

fn has_pending_files(folder: &TempDir) -> bool {
    let text = fs::read_to_string(folder.path().join("cluster.ron"));
    text.unwrap().contains("pending")
}

/// Runs `action`, in which only the first `count` changes succeed. Returns true if it needed no more.
fn fail_after(count: u64, action: impl FnOnce()) -> bool {
    CHANGES_UNTIL_FAILURE.set(count);
    action();
    CHANGES_UNTIL_FAILURE.replace(u64::MAX) > 0
}

/// Returns a folder whose move has ended after `count` changes, and true if it was complete by then.
fn interrupt_move(from: &WorldImage, to: &WorldImage, count: u64) -> (TempDir, bool) {
    let folder = tempfile::tempdir().unwrap();
    let previous = restore(from, Some(&folder));
    let is_complete = fail_after(count, || restore(to, None).take_files_from(previous));
    (folder, is_complete)
}

fn assert_move_is_atomic(from: &WorldImage, to: &WorldImage) {
    let mut states = Vec::new();
    for count in 0.. {
        let (folder, is_complete) = interrupt_move(from, to, count);
        states.push(describe_folder(&folder));
        if is_complete {
            break;
        }
    }

    assert!(states.len() > 10);
    states.dedup();
    assert_eq!(states, [describe_branch(from), describe_branch(to)]);
}

#[test]
fn a_move_that_ends_at_any_step_leaves_one_of_the_two_branches() {
    let [with_snapshot, with_new_server] = play_branches();
    assert_move_is_atomic(&with_snapshot, &with_new_server);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_move_to_fewer_servers_is_atomic() {
    let [with_snapshot, with_new_server] = play_branches();
    assert_move_is_atomic(&with_new_server, &with_snapshot);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_recovery_that_ends_at_any_step_keeps_the_new_branch() {
    let [from, to] = play_branches();
    let expected = describe_branch(&to);

    // After 6 changes, the files are pending, and those of S1 are half written.
    for count in 0.. {
        let (folder, _) = interrupt_move(&from, &to, 6);
        assert!(has_pending_files(&folder));
        let is_complete = fail_after(count, || drop(open(Some(folder.path()))));
        assert_eq!(describe_folder(&folder), expected, "{count}");
        if is_complete {
            break;
        }
    }
}

#[test]
fn a_failed_move_is_reported_once_and_a_later_sync_finishes_it() {
    let [from, to] = play_branches();
    for count in [1, 6] {
        let folder = tempfile::tempdir().unwrap();
        let previous = restore(&from, Some(&folder));
        let mut world = restore(&to, None);
        fail_after(count, || {
            world.take_files_from(previous);
            world.sync_mirrors();
            assert_eq!(world.drain_complaints().len(), 1);
        });

        world.sync_mirrors();
        assert!(!has_pending_files(&folder));
        drop(world);
        assert_eq!(describe_folder(&folder), describe_branch(&to));
    }
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_folder_opens_if_its_creation_ends_at_any_step() {
    let [saved, _] = play_branches();
    let new_cluster = describe_disks(open(None).unwrap());
    let allowed_states = [new_cluster.clone(), describe_branch(&saved)];

    for count in 0..20 {
        let folder = tempfile::tempdir().unwrap();
        fail_after(count, || drop(open(Some(folder.path()))));
        assert_eq!(describe_folder(&folder), new_cluster, "{count}");

        let folder = tempfile::tempdir().unwrap();
        let path = Some(folder.path().to_owned());
        fail_after(count, || {
            drop(Cluster::restore(saved.clone(), HostKind::Inline, path));
        });
        assert!(allowed_states.contains(&describe_folder(&folder)), "{count}");
    }
}
