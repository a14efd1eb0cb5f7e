//! Checks that the guides match the program: keys, settings and lists.
//!
//! The Rust examples in `docs/LIBRARY.md` are doctests of the library.

use raft_play::experiment;
use raft_play::playground::Settings;
use raft_play_files::save;
use raft_play_files::teaching::homework;
use raft_play_screen::input::keymap;
use raft_play_screen::input::keymap::KeyHint;

const GUIDE: &str = include_str!("../../docs/GUIDE.md");
const FILES: &str = include_str!("../../docs/reference/files.md");
const TEACHING: &str = concat!(
    include_str!("../../docs/GUIDE.md"),
    include_str!("../../docs/HOMEWORK.md"),
    include_str!("../../docs/EXPERIMENTS.md"),
);

#[test]
fn the_key_table_in_the_guide_matches_the_keymap() {
    let help = keymap::help();
    let table = GUIDE.split_once("\n| key |").expect("a table").1.lines();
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
fn the_settings_shown_are_the_defaults() {
    let mut blocks = FILES
        .split("```ron\n")
        .filter_map(|rest| rest.split("```").next());
    let shown = blocks
        .find(|block| block.starts_with("(\n    settings:"))
        .unwrap();
    let settings = save::parse(shown, "FILES").unwrap().image.settings;
    assert_eq!(settings, Settings::default());
}

#[test]
fn the_manual_lists_every_task_and_experiment() {
    for name in homework::shipped_names().chain(experiment::shipped()) {
        let forms = [format!("`{name}`"), format!("\n{name}  ")];
        assert!(
            forms.iter().any(|form| TEACHING.contains(form)),
            "the manual lacks {name}"
        );
    }
}
