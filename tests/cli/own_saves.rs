//! A user's own saves: in the list, in the prompt for a name, and in an editor.

use std::fs::{self, File};
use std::path::Path;
use std::time::{Duration, SystemTime};

use raft_play_files::save::{BYTES_MAX, SavedRun, shipped_text};
use raft_play_screen::state::action::{Action, DialogKind};
use raft_play_screen::state::view::Overlay;
use raft_simulator::playground::MachineVtable;

use crate::common::learner::Learner;
use crate::common::program::{folder_with, piped};

fn text(folder: &Path, name: &str) -> String {
    fs::read_to_string(folder.join(format!("{name}.ron"))).unwrap()
}

/// Returns the beginning of the save after some lines, up to its data.
fn top_after(lines: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(
        Learner::with_seed(folder.path(), 3)
            .does(lines)
            .does("save mine")
            .error(),
        ""
    );

    let text = text(folder.path(), "mine");
    assert_eq!(
        SavedRun::parse(&text, "", MachineVtable::key_value())
            .unwrap()
            .text(BYTES_MAX)
            .unwrap(),
        text
    );
    text[..text.find("\n    version:").unwrap()].to_owned()
}

/// Presses `s`, and returns the name in the prompt.
fn offered(screen: &mut Learner) -> String {
    screen.app.update(Action::Ask(DialogKind::Save));
    match &screen.app.frame_input().view.overlay {
        Some(Overlay::Save(dialog)) => dialog.name.value().to_owned(),
        other => panic!("{other:?}"),
    }
}

/// Presses Enter, and returns true if the screen asks before it replaces a file.
fn asks(screen: &mut Learner) -> bool {
    screen.app.update(Action::Confirm);
    screen.app.frame_input().view.overlay.is_some()
}

#[test]
fn list_starts_with_the_users_saves_newest_first() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 3);
    screen.does("600; save a; crash 4,5; write x=1; save election; open figure-8; fire-timer 5; save z");
    fs::write(
        folder.path().join("split-vote.ron"),
        shipped_text("split-vote").unwrap(),
    )
    .unwrap();
    for (name, days) in [("a", 1), ("election", 3), ("z", 2)] {
        let file = File::options()
            .write(true)
            .open(folder.path().join(format!("{name}.ron")));
        // The middle of a month is in that month in every time zone.
        let time = SystemTime::UNIX_EPOCH + Duration::from_secs((10 + days) * 86_400);
        file.unwrap().set_modified(time).unwrap();
    }

    let rows = screen.app.saves();
    let names: Vec<&str> = rows.iter().map(|row| row.name.as_str()).collect();
    assert_eq!(names[..4], ["election", "z", "a", "last"]);
    assert_eq!(rows[0].title, "5 servers: crash 4,5; write x=1");
    assert!(rows[1].title.starts_with("Figure 8") && rows[1].title.ends_with(": fire-timer 5"));
    assert!(rows[2].title.starts_with("5 servers, S") && rows[2].title.ends_with(" leads"));
    assert!(
        rows[..3].iter().all(|row| row.origin.starts_with("1970-01-1")),
        "{rows:?}"
    );
    assert!(
        rows.iter()
            .any(|row| row.name == "split-vote" && row.origin == "included")
    );
}

#[test]
fn saving_again_replaces_only_the_same_save() {
    let folder = tempfile::tempdir().unwrap();
    let mut screen = Learner::with_seed(folder.path(), 3);
    assert_eq!(offered(screen.does("600; save mine; crash 2")), "mine");
    assert!(!asks(&mut screen));
    assert!(text(folder.path(), "mine").contains("crash 2"));

    let mut other = Learner::load(folder.path(), "mine");
    assert_eq!(offered(other.does("crash 3")), "mine");
    assert!(!asks(&mut other));

    offered(&mut screen);
    assert!(asks(&mut screen), "another window has saved under this name");
    assert!(text(folder.path(), "mine").contains("crash 3"));

    offered(&mut other);
    other.app.update(Action::Paste("second".to_owned()));
    assert!(!asks(&mut other));
    assert_eq!(offered(&mut other), "second", "typing replaces the name");

    other.app.update(Action::Back);
    assert_eq!(offered(other.does("nodes 3")), "", "this is another cluster");
    other.app.update(Action::Back);
    assert_eq!(offered(other.does("undo")), "second");
}

#[test]
fn hand_edited_save_is_not_replaced_without_asking() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("scene.ron"), "// My notes\n(nodes: 3)").unwrap();
    assert_eq!(offered(&mut Learner::load(folder.path(), "scene")), "");

    Learner::with_seed(folder.path(), 3).does("600; crash 2; save mine");
    let edited = text(folder.path(), "mine").replace("Crash(2)", "Crash(1)");
    fs::write(folder.path().join("mine.ron"), edited).unwrap();
    let mut screen = Learner::load(folder.path(), "mine");
    assert_eq!(offered(&mut screen), "mine");
    assert!(asks(&mut screen), "its past was not recovered");
}

#[test]
fn a_save_begins_with_the_lines_that_were_typed() {
    let lines = [
        "write x=1",
        "crash 1,2",
        "restart 1",
        "loss 10%",
        "latency 1>2 20..30",
        "loss 1>2 0%",
        "shape star 3",
        "heal all",
        "isolate 4",
        "partition 1,2|3,4,5",
        "disk 2 fails",
        "break one-vote-per-term",
    ];
    let top = top_after(&format!("600; {}", lines.join("; ")));
    let told = top.lines().filter_map(|line| line.split_once("0.600 s  "));
    let told: Vec<&str> = told.map(|(_, line)| line.split("  #").next().unwrap()).collect();
    assert_eq!(told, lines, "{top}");
    assert!(
        top.contains("5 servers at 0.600 s, partitioned into S1 S2 | S3 S4 S5"),
        "{top}"
    );
}

#[test]
fn a_save_begins_with_its_title_and_the_shown_branch() {
    let top = top_after("open figure-8; crash 2; undo; crash 3; freeze 4; undo");
    assert!(
        top.lines().nth(2).unwrap().starts_with("    title: \"Figure 8"),
        "{top}"
    );

    let (done, undone) = top.split_once("Undone:").unwrap();
    assert!(
        done.contains("from the scene figure-8") && done.contains("crash 3"),
        "{top}"
    );
    assert!(
        undone.contains("freeze 4") && undone.contains("1 other branch"),
        "{top}"
    );
    assert!(!top.contains("crash 2"), "{top}");
}

#[test]
fn save_header_uses_custom_names_and_keeps_values_verbatim() {
    let top =
        top_after("logs Ada: 1 leader / Bob: 1 / Cy: 1; write 'owner=S2 */ \"), nodes: 1'; crash Bob,Cy");
    assert!(
        top.contains("write owner=S2 */ \"), nodes: 1  # at server Ada"),
        "{top}"
    );
    assert!(top.contains("crash Bob,Cy") && top.contains("Bob  down"), "{top}");
}

#[test]
fn save_header_lists_only_the_last_commands_of_a_long_run() {
    let top = top_after(&format!("600{}; crash 2", "; heal".repeat(250)));
    assert!(top.contains("51 earlier") && top.contains("crash 2"), "{top}");
    assert_eq!(top.matches("heal").count(), 199);
}

#[test]
fn saving_over_an_included_scene_is_refused() {
    let scene = shipped_text("election").unwrap();
    let folder = folder_with(&[("saves/election.ron", scene)]);

    for name in ["election", "saves/election.ron"] {
        let ran = piped(&folder, &["--repl"], format!("save {name}\n"));
        assert_ne!(ran.code, 0);
        assert!(ran.error.contains("Choose another name"), "{}", ran.error);
    }
    assert_eq!(text(folder.path(), "saves/election"), scene);
}

#[test]
fn question_about_overwriting_is_visible_in_a_deep_folder() {
    let home = tempfile::tempdir().unwrap();
    let folder = home.path().join("distributed systems".repeat(6));
    fs::create_dir(&folder).unwrap();
    Learner::with_seed(&folder, 1).does("save mine");

    let drawn = Learner::with_seed(&folder, 3)
        .does("save mine")
        .screen_at_size(120, 40);
    assert!(
        drawn.contains("mine.ron exists. Enter overwrites it · Esc keeps it"),
        "{drawn}"
    );
}
