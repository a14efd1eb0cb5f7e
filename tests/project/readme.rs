//! Checks that the README and the guides match the program: keys, file formats and output.
//!
//! The Rust examples in `docs/LIBRARY.md` are doctests of the library.

use raft_play::experiment::Experiment;
use raft_play::homework::Task;
use raft_play::lecture::Lecture;
use raft_play::playground::Settings;
use raft_play::save;
use raft_play::save::script::Script;
use raft_play::ui::draw::KeyHint;
use raft_play::ui::keymap;

const README: &str = include_str!("../../README.md");
const GUIDE: &str = include_str!("../../docs/GUIDE.md");
const FILES: &str = include_str!("../../docs/FILES.md");
const TEACHING: &str = concat!(
    include_str!("../../docs/TEACHING.md"),
    include_str!("../../docs/SCENES.md"),
    include_str!("../../docs/HOMEWORK.md"),
    include_str!("../../docs/EXPERIMENTS.md"),
);

fn blocks(page: &'static str, language: &str) -> Vec<&'static str> {
    let fence = format!("```{language}\n");
    let after = page.split(fence.as_str()).skip(1);
    after.filter_map(|rest| rest.split("```").next()).collect()
}

#[test]
fn the_keys_are_those_of_the_program() {
    let help = keymap::help();
    let table = README.split_once("\n## Keys\n").expect("a section").1.lines();
    let rows = table
        .skip_while(|row| !row.starts_with("| `"))
        .take_while(|row| !row.is_empty());
    let rows: Vec<&str> = rows.collect();
    assert!(rows.len() > 9);
    for row in rows {
        let is_it = |hint: &&KeyHint| {
            let key = hint.keys.split(' ').next().unwrap_or_default();
            row == format!("| `{key}` | {} |", hint.what)
        };
        assert_eq!(help.iter().filter(is_it).count(), 1, "{row}");
    }
}

#[test]
fn the_files_shown_can_be_read() {
    let [scene, settings, script] = blocks(FILES, "ron")[..] else {
        panic!("a save, the default settings and a script")
    };
    let settings = save::parse(settings, "FILES").expect("a save").image.settings;
    assert_eq!(settings, Settings::default());
    assert_eq!(Script::parse(script).map(|script| script.commands.len()), Ok(4));
    assert_eq!(save::parse(scene, "FILES").expect("a save").image.nodes.len(), 3);
    let [notes, lecture, scene, task, experiment] = blocks(TEACHING, "ron")[..] else {
        panic!("a save with notes, a lecture, a scene of it, a task and an experiment")
    };
    assert_eq!(Task::parse(task, "TEACHING").expect("a task").goals.len(), 3);
    let experiment = Experiment::parse(experiment, "TEACHING").expect("an experiment");
    assert_eq!(experiment.cases.len(), 2);
    assert_eq!(save::parse(notes, "TEACHING").expect("a save").notes.len(), 3);
    assert_eq!(
        Lecture::parse(lecture, "TEACHING")
            .expect("a lecture")
            .scenes
            .len(),
        3
    );
    let scene = save::parse(scene, "TEACHING").expect("a scene");
    assert!(scene.notes[0].lecture.as_ref().is_some_and(|note| note.plays()));
}

#[test]
fn every_scene_and_task_is_in_the_table() {
    let root = env!("CARGO_MANIFEST_DIR");
    for folder in ["saves", "assets/tasks", "assets/experiments"] {
        for file in std::fs::read_dir(format!("{root}/{folder}")).expect("the folder exists") {
            let path = file.expect("the folder can be read").path();
            let name = path
                .file_stem()
                .expect("a file has a name")
                .to_string_lossy()
                .into_owned();
            assert!(TEACHING.contains(&format!("`{name}`")), "the manual lacks {name}");
        }
    }
}

#[test]
fn the_run_shown_is_the_run() {
    let run = blocks(GUIDE, "console")
        .into_iter()
        .find(|block| block.contains("raft-play run"))
        .expect("a run");
    let mut lines = run.lines();
    let command = lines
        .next()
        .and_then(|line| line.strip_prefix("$ raft-play "))
        .expect("a command");
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_raft-play"))
        .args(command.split(' '))
        .output()
        .expect("the program can be started");
    let printed = String::from_utf8(output.stdout).expect("text");
    let shown: Vec<&str> = lines.take_while(|line| *line != "…").collect();
    let expected: Vec<&str> = printed.lines().take(shown.len()).collect();
    assert!(shown.len() > 1);
    assert_eq!(shown, expected);
}
