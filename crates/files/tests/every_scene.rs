//! Tests that every included scene must pass. They discover a new scene automatically.
//!
//! The screen's tests also press the keys that a scene's notes name. If a scene needs no user
//! input, they present it with a clicker too.

use std::collections::BTreeSet;

use raft_play_files::save::{self, Save, topic};
use raft_play_files::teaching::slides::rehearse_scene_for_findings;
use raft_simulator::playground::Simulation;

use crate::{restore_world, run_for_millis};

const SCENE_TABLE_PATH: &str = "crates/files/src/save/scenes.rs";

fn load_all_scenes() -> impl Iterator<Item = (&'static str, Save)> {
    save::shipped_names().map(|name| {
        let scene = save::shipped(name).expect("the name is in the table");
        (name, scene.unwrap_or_else(|error| panic!("{error}")))
    })
}

/// Runs a scene for five seconds, without any command.
fn run_without_commands(scene: &Save) -> Simulation {
    let mut world = restore_world(scene.image.clone());
    run_for_millis(&mut world, 5_000);
    world
}

/// The main thread has 1 MB of stack on Windows, and the callers need a part of it.
#[test]
fn listing_the_scenes_fits_into_the_stack_of_windows() {
    let folder = tempfile::tempdir().unwrap();
    let save_folders = save::SaveFolders::new(folder.path(), None);

    let thread = std::thread::Builder::new().stack_size(768 << 10);
    let listed = thread.spawn(move || save_folders.list()).unwrap().join().unwrap();

    assert_eq!(listed.len(), save::shipped_names().count());
    assert!(listed.iter().all(|scene| scene.title.is_ok()), "{listed:?}");
}

#[test]
fn the_table_has_each_scene_once_and_keeps_topics_together() {
    let mut names = BTreeSet::new();
    let mut topics = Vec::new();
    for name in save::shipped_names() {
        assert!(names.insert(name), "{SCENE_TABLE_PATH} has {name} twice");

        let topic = topic::about(name).unwrap().topic;
        if topics.last() != Some(&topic) {
            assert!(
                !topics.contains(&topic),
                "in {SCENE_TABLE_PATH}, move {name} to the others of {topic}"
            );
            topics.push(topic);
        }
    }
}

#[test]
fn each_scene_is_the_same_after_saving() {
    for (name, scene) in load_all_scenes() {
        let reparsed = save::parse(&save::render(&scene), name).unwrap();
        assert_eq!(reparsed.notes, scene.notes, "{name}");
        assert_eq!(
            run_without_commands(&reparsed).trace_hash(),
            run_without_commands(&scene).trace_hash(),
            "{name}"
        );
    }
}

#[test]
fn each_scene_is_safe_unless_it_breaks_a_rule() {
    for (name, scene) in load_all_scenes() {
        if scene.image.settings.rules.broken().next().is_none() {
            assert_eq!(run_without_commands(&scene).violations(), [], "{name}");
        }
    }
}

/// A note that waits for the user counts as a mistake only if the scene has lecture slides.
#[test]
fn the_commands_of_each_scene_play_and_its_slides_meet_their_conditions() {
    for (name, scene) in load_all_scenes() {
        let mut findings =
            rehearse_scene_for_findings(&scene, save::shipped_text(name).unwrap(), false).unwrap();
        findings.retain(|finding| finding.is_mistake);
        assert_eq!(findings, [], "{name}");
    }
}
