//! Every save that the program writes opens, a damaged server doesn't lock its data folder, and long
//! work ends.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::json;
use tempfile::{TempDir, tempdir};

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

/// Runs the prompt with the lines between `;`, and expects that none of them fails.
#[track_caller]
fn type_lines(folder: &TempDir, arguments: &[&str], lines: &str) -> Ran {
    let arguments = [&["--repl"], arguments].concat();
    let ran = piped(folder, &arguments, lines.replace("; ", "\n"));
    assert!(ran.code < 2, "{lines}: {}{}", ran.out, ran.error);
    ran
}

#[test]
fn a_run_whose_terms_go_down_opens_in_each_form() {
    let start = [
        "--paused",
        "--seed",
        "1",
        "--logs",
        "2 / 1 1 3 / 1 1 3",
        "--break",
        "check-previous-entry",
    ];
    let folder = tempdir().unwrap();
    let lines = "elect 2; wait 300ms; save z; save z.md; share code.txt; keep check-previous-entry; save kept; status json";
    let logs = type_lines(&folder, &start, lines).status()["nodes"][0]["log"].clone();
    assert_eq!((&logs[0][0], &logs[1][0]), (&json!(2), &json!(1)));

    // The past is the last field of a save.
    let text = fs::read_to_string(folder.path().join("kept.ron")).unwrap();
    let (state, _past) = text.split_once("\n    past: ").unwrap();
    fs::write(folder.path().join("state.ron"), format!("{state})")).unwrap();

    for name in ["last", "z", "kept", "state", "code.txt"] {
        let reopened = type_lines(&folder, &["--paused", name], "status json; wait 100ms; previous");
        assert_eq!(reopened.status()["nodes"][0]["log"], logs, "{name}");
        assert!(!reopened.error.contains("past"), "{name}: {}", reopened.error);
    }
    assert_eq!(run(&folder, "check z.md").code, 0);
}

/// Returns a folder whose data folder `d` has three servers with the value `x=3`.
fn folder_with_cluster() -> TempDir {
    let folder = tempdir().unwrap();
    let start = ["--nodes", "3", "--seed", "1", "--data-dir", "d"];
    type_lines(&folder, &start, "x=1; x=2; snapshot 1; x=3");
    folder
}

#[test]
fn other_files_in_a_servers_folder_are_neither_deleted_nor_saved() {
    let folder = folder_with_cluster();
    let files = ["notes.txt", "wal-0000000001.log.bak"].map(|name| folder.path().join("d/S1").join(name));
    for file in &files {
        fs::write(file, "mine").unwrap();
    }

    type_lines(&folder, &["--data-dir", "d"], "x=4; save before; undo; write x=5");
    let save = fs::read_to_string(folder.path().join("before.ron")).unwrap();
    assert!(!save.contains("notes.txt") && !save.contains(".bak"));
    for file in &files {
        assert_eq!(fs::read_to_string(file).unwrap(), "mine");
    }
}

/// Returns the content of each file in a folder, or `None` if there is no such folder.
fn read_files(folder: &Path) -> Option<BTreeMap<PathBuf, Vec<u8>>> {
    let paths = fs::read_dir(folder).ok()?.map(|entry| entry.unwrap().path());
    Some(
        paths
            .map(|path| (path.clone(), fs::read(path).unwrap()))
            .collect(),
    )
}

fn flip_a_byte_of_the_log(server_folder: &Path) {
    let path = server_folder.join("wal-0000000001.log");
    let mut bytes = fs::read(&path).unwrap();
    bytes[200] ^= 1;
    fs::write(path, bytes).unwrap();
}

/// Damages the folder of S2. The server must stay down, also in a save, until its files are back.
#[track_caller]
fn assert_damaged_server_is_down(damage: fn(&Path), reason: &str) {
    let folder = folder_with_cluster();
    let server_folder = folder.path().join("d").join("S2");
    let intact_files = read_files(&server_folder).unwrap();
    damage(&server_folder);
    let damaged_files = read_files(&server_folder);

    let resume = ["--seed", "1", "--data-dir", "d"];
    for line in ["status", "node 2", "restart 2"] {
        let paused = [&resume[..], &["--paused"]].concat();
        let [without_line, with_line] = ["", line].map(|lines| type_lines(&folder, &paused, lines).out);
        assert!(
            with_line[without_line.len()..].contains(reason),
            "{line}: {with_line}"
        );
    }

    let details = type_lines(&folder, &resume, "node 2; tab disk").out;
    let health = details.lines().find(|line| line.contains("healthy?")).unwrap();
    assert!(health.contains(reason), "{health}");

    // After `undo`, all other folders are written again.
    let ran = type_lines(
        &folder,
        &resume,
        "x=9; undo; cut-power 2; restart 2; x=4; save later; read x",
    );
    assert!(ran.out.contains("x is 4") && ran.code == 0, "{}", ran.out);
    assert_eq!(read_files(&server_folder), damaged_files);

    let saved = type_lines(&folder, &["later"], "restart 2; status json");
    assert_eq!(saved.status()["nodes"][1]["up"], false);

    fs::create_dir_all(&server_folder).unwrap();
    for (path, bytes) in intact_files {
        fs::write(path, bytes).unwrap();
    }
    let repaired = type_lines(&folder, &resume, "x=5; status json").status();
    assert_eq!(repaired["nodes"][1]["applied"], repaired["commit"]);
}

#[test]
fn a_server_with_a_damaged_log_opens_as_down() {
    assert_damaged_server_is_down(flip_a_byte_of_the_log, "damaged at byte");
}

#[test]
fn a_damaged_log_is_not_shown_as_torn_or_empty() {
    let folder = folder_with_cluster();
    flip_a_byte_of_the_log(&folder.path().join("d").join("S2"));
    type_lines(&folder, &["--data-dir", "d"], "save ./damaged.ron");

    let path = folder.path().join("damaged.ron");
    let mut screen = Learner::load(folder.path(), path.to_str().unwrap());
    let drawn = screen.does("node 2; tab disk").screen_at_size(120, 40);
    assert!(drawn.contains("damaged at byte"), "{drawn}");
    assert!(!drawn.contains("torn:") && !drawn.contains("is empty"), "{drawn}");

    let drawn = screen.does("tab node").screen_at_size(120, 40);
    assert!(drawn.contains("no term, vote or entry can be read"), "{drawn}");
    assert!(!drawn.contains("is empty"), "{drawn}");
}

#[test]
fn a_server_without_its_folder_opens_as_down() {
    assert_damaged_server_is_down(|folder| fs::remove_dir_all(folder).unwrap(), "its log is missing");
}

#[test]
fn a_server_without_its_log_opens_as_down() {
    let delete_log = |folder: &Path| fs::remove_file(folder.join("wal-0000000001.log")).unwrap();
    assert_damaged_server_is_down(delete_log, "its log is missing");
}

#[test]
fn a_server_whose_files_were_overwritten_opens_as_down() {
    let overwrite_files = |folder: &Path| {
        for path in read_files(folder).unwrap().keys() {
            fs::write(path, "junk").unwrap();
        }
    };
    assert_damaged_server_is_down(overwrite_files, "lost its content");
}

#[test]
fn a_damaged_server_can_be_replaced() {
    let folder = folder_with_cluster();
    fs::remove_dir_all(folder.path().join("d").join("S2")).unwrap();

    let resume = ["--seed", "1", "--data-dir", "d"];
    type_lines(&folder, &resume, "remove 2; join; wait 1s; promote 4; wait 1s");

    // S1 and S4 are a majority only if S4 has replaced S2.
    let ran = type_lines(&folder, &resume, "crash 3; wait 2s; read x");
    assert!(ran.out.contains("x is 3"), "{}", ran.out);
    assert!(!ran.out.contains("S2 is down:"), "{}", ran.out);
}

#[test]
fn a_run_with_json_output_warns_about_a_damaged_server() {
    let folder = folder_with_cluster();
    fs::remove_dir_all(folder.path().join("d").join("S2")).unwrap();

    let ran = run(&folder, "run --data-dir d --for 1s --format json");
    assert_eq!(ran.status()["nodes"][1]["up"], false);
    assert!(
        ran.error.contains("S2 is down: its log is missing"),
        "{}",
        ran.error
    );
}

#[test]
fn a_question_about_a_single_voter_gets_an_answer() {
    let start = ["--nodes", "1", "--seed", "1", "--paused"];
    let ran = type_lines(
        &tempdir().unwrap(),
        &start,
        "wait 600ms; x=1; possible entry 2 committed",
    );
    assert!(ran.out.contains("Yes"), "{}", ran.out);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_note_that_takes_too_long_stops_with_a_message() {
    let scene = r#"(nodes: 5, notes: [(text: "A", lecture: (show: "A", for_ms: 4000000000)), "B"])"#;
    let ran = type_lines(&folder_with(&[("long.ron", scene)]), &["long.ron"], "notes 2");
    assert!(
        ran.error.contains("longer than the limit of 10 s"),
        "{}",
        ran.error
    );
}

#[test]
#[ignore = "it needs an idle machine; tools/long-tests runs it"]
fn a_note_of_an_hour_plays() {
    let scene = r#"(nodes: 3, notes: [(text: "A", lecture: (show: "A", for_ms: 3600000)), "B"])"#;
    let ran = type_lines(
        &folder_with(&[("long.ron", scene)]),
        &["long.ron"],
        "notes 2; status json",
    );
    assert_eq!(ran.status()["time_s"], 3600.0, "{}", ran.error);
}
