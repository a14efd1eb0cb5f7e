//! Navigating within a lecture.

use raft_play_screen::state::opening::Opening;

use super::{current_slide, go_to_next_slide, present_markdown};
use crate::learner::Learner;

const LECTURE: &str =
    "## Run\n```raft\nnodes 3\n```\nFirst.\n```raft\nelect 1\n```\nSecond.\n\n## Text\n- A list";

#[test]
fn jumping_to_a_number_gives_the_same_slide_as_paging() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), LECTURE);
    let first = current_slide(&teacher);
    let second = go_to_next_slide(&mut teacher, true);

    assert_eq!(current_slide(teacher.send_command("notes 1.1")), first);
    assert_eq!(current_slide(teacher.send_command("notes 1.2")), second);
    teacher.send_command("notes 2").assert_shows(&["A list"]);
}

#[test]
fn jumping_to_an_invalid_number_keeps_the_slide() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), LECTURE);

    for (line, error) in [("notes 2.2", "has 1 slide."), ("notes 7.1", "ends with part 2")] {
        let toast = teacher.send_command(line).toast();
        assert!(toast.contains(error), "{toast}");
        teacher.assert_shows(&["First."]);
    }

    let mut player = Learner::from_opening(folder.path(), Opening::New(Some(3), Some(1)), None);
    assert!(
        player
            .send_command("notes 1.1")
            .toast()
            .contains("Only a lecture")
    );
}

#[test]
fn the_help_begins_with_the_keys_of_the_lecture() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), LECTURE);

    teacher
        .press("?")
        .assert_shows(&["PgDn go on", ":notes 3.1", "raft-play notes"]);
    teacher.press("j").assert_shows(&["crash it"]);
}

#[test]
fn a_slide_with_only_text_does_not_run_the_earlier_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let mut teacher = present_markdown(folder.path(), LECTURE);
    let before = current_slide(teacher.send_command("notes 2.1"));

    teacher.press("Space").assert_shows(&["This slide has only text"]);
    teacher.advance_frame();
    assert_eq!(current_slide(&teacher), before);
}
