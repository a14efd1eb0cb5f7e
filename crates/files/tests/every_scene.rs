//! Tests that every included scene must pass. They discover a new scene automatically.
//!
//! The tests of the screen also press the keys that its notes name, and present it with a clicker
//! if it needs no user.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use raft_play_files::__private::slides::check_scene;
use raft_play_files::save::{self, Save, topic};
use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, World};

const TABLE: &str = "crates/files/src/save/scenes.rs";

fn scenes() -> impl Iterator<Item = (&'static str, Save)> {
    save::shipped_names().map(|name| {
        let scene = save::shipped(name).expect("the name is in the table");
        (name, scene.unwrap_or_else(|error| panic!("{error}")))
    })
}

/// Runs a scene for some seconds, without a command.
fn left_alone(scene: &Save) -> World<KeyValue> {
    let mut world = World::restore(scene.image.clone(), HostKind::Inline, None).unwrap();
    world.run_until(world.now().after(Duration::from_secs(5)));
    world
}

#[test]
fn each_file_in_saves_has_its_line_in_the_table() {
    for file in fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../saves")).unwrap() {
        let file = file.unwrap().file_name();
        let Some(name) = file.to_str().and_then(|file| file.strip_suffix(".ron")) else {
            continue;
        };
        assert!(
            save::shipped_names().any(|scene| scene == name),
            "saves/{name}.ron is not included. If it is a scene, add this line to {TABLE}, beside the \
             others of its topic:\n    \"{name}\", \"TOPIC\", \"What it shows.\";\n\
             If it is your own save, move it out of saves/"
        );
    }
}

#[test]
fn the_table_has_each_scene_once_and_keeps_topics_together() {
    let mut names = BTreeSet::new();
    let mut topics = Vec::new();
    for name in save::shipped_names() {
        assert!(names.insert(name), "{TABLE} has {name} twice");

        let topic = topic::about(name).unwrap().topic;
        if topics.last() != Some(&topic) {
            assert!(
                !topics.contains(&topic),
                "in {TABLE}, move {name} to the others of {topic}"
            );
            topics.push(topic);
        }
    }
}

#[test]
fn each_scene_is_the_same_after_saving() {
    for (name, scene) in scenes() {
        let again = save::parse(&save::render(&scene), name).unwrap();
        assert_eq!(again.notes, scene.notes, "{name}");
        assert_eq!(
            left_alone(&again).trace_hash(),
            left_alone(&scene).trace_hash(),
            "{name}"
        );
    }
}

#[test]
fn each_scene_is_safe_unless_it_breaks_a_rule() {
    for (name, scene) in scenes() {
        if scene.image.settings.rules.broken().next().is_none() {
            assert_eq!(left_alone(&scene).violations(), [], "{name}");
        }
    }
}

/// A note that waits for the user is only a remark, unless the scene has slides for a lecture.
#[test]
fn the_commands_of_each_scene_play_and_its_slides_meet_their_conditions() {
    for (name, scene) in scenes() {
        let mut findings = check_scene(&scene, save::shipped_text(name).unwrap(), false).unwrap();
        findings.retain(|finding| finding.is_mistake);
        assert_eq!(findings, [], "{name}");
    }
}
