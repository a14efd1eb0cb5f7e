//! The screen on a computer whose folders can't be used, and with what terminals send.

use super::person::Person;

/// Nobody can create this folder, not even root.
const IMPOSSIBLE: &str = "/dev/null/folder";

#[test]
fn starts_without_a_temporary_folder() {
    let mut person = Person::starts_with(&[("TMPDIR", IMPOSSIBLE)], &["--seed", "42", "--paused"]);
    person
        .sees("run without files")
        .types(":until a leader\r")
        .sees("★ S5");
    person.types("q").leaves(0);
}

#[test]
fn lecture_runs_without_speaker_notes() {
    let mut person = Person::starts_with(&[("XDG_STATE_HOME", IMPOSSIBLE)], &["--lecture", "figure-7"]);
    person
        .sees("can't follow")
        .types("\x1b[6~")
        .sees_not("can't follow");
    person.types("q").leaves(0);
}

#[test]
fn opens_dropped_paths_and_moves_by_words() {
    let mut person = Person::starts(&["--paused"]);
    let path = person.folder().join("my scene.ron");
    std::fs::write(&path, "(nodes: 2, notes: [\"It was dropped\"])").unwrap();
    person.sees("PAUSED").types(":open ");
    person
        .types(&format!("\x1b[200~'{}' \x1b[201~\r", path.display()))
        .sees("It was dropped");
    // Alt-b, then Alt-d.
    person
        .types(":save wrong")
        .types("\x1bb")
        .types("\x1bd")
        .types("right\r")
        .sees("Saved as");
    assert!(person.folder().join("right.ron").exists());
}
