//! Checks that our tables list each scene, page, lecture, task and experiment that Git tracks.
//!
//! Other tests take these files from the tables, so that they ignore a user's own files.

use std::collections::BTreeSet;
use std::process::Command;

use raft_play::experiment;
use raft_play_files::save;
use raft_play_files::teaching::slides::INCLUDED_MARKDOWN_LECTURES;
use raft_play_files::teaching::{homework, lecture};

use super::manual::page_names;
use crate::common::program::ROOT;

/// Checks that the tracked files that match the patterns are exactly the listed ones.
#[track_caller]
fn assert_table_lists(table: &str, patterns: &[&str], listed_paths: impl Iterator<Item = String>) {
    let output = Command::new("git")
        .args(["--glob-pathspecs", "ls-files", "-z", "--"])
        .args(patterns)
        .current_dir(ROOT)
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );

    let text = String::from_utf8(output.stdout).unwrap();
    let tracked: BTreeSet<String> = text.split_terminator('\0').map(str::to_owned).collect();
    let listed: BTreeSet<String> = listed_paths.collect();

    let unlisted = &tracked - &listed;
    assert!(unlisted.is_empty(), "add {unlisted:?} to {table}");
    let untracked = &listed - &tracked;
    assert!(untracked.is_empty(), "add {untracked:?} to Git");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_tracked_page_is_in_the_contents_of_the_book() {
    let patterns = ["*.md", "docs/**/*.md", "crates/*.md", "tests/*.md"];
    assert_table_lists("docs/SUMMARY.md", &patterns, page_names());
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_tracked_scene_is_in_the_table() {
    let scenes = save::shipped_names().map(|name| format!("saves/{name}.ron"));
    assert_table_lists("crates/files/src/save/scenes.rs", &["saves/**"], scenes);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_tracked_lecture_task_and_experiment_is_included() {
    let scene_lists = lecture::shipped_names().map(|name| format!("assets/lectures/{name}.ron"));
    let lectures = INCLUDED_MARKDOWN_LECTURES.map(|(name, _)| format!("assets/lectures/{name}.md"));
    assert_table_lists(
        "the included lectures",
        &["assets/lectures/*"],
        scene_lists.chain(lectures),
    );

    let tasks = homework::shipped_names().map(|name| format!("assets/tasks/{name}.ron"));
    assert_table_lists("the included tasks", &["assets/tasks/*"], tasks);

    let experiments = experiment::shipped().map(|name| format!("assets/experiments/{name}.ron"));
    assert_table_lists("the included experiments", &["assets/experiments/*"], experiments);
}
