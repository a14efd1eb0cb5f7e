//! A lecture leaves out the last notes of a scene if they have no text. Release 0.1.8 showed them, so
//! their numbers still open.

use tempfile::TempDir;

use crate::common::program::{folder_with, piped, run};

const SCENE: &str = r#"(nodes: 3, notes: [
    (text: "One", lecture: (show: "S1 runs.")),
    (text: "Two", lecture: (show: "", do: [Crash(1)])),
])"#;

fn folder_with_lectures() -> TempDir {
    let markdown = "## A\n\n```raft\nopen mine.ron\n```\n\n## B\n\nThe end.\n";
    folder_with(&[("mine.ron", SCENE), ("talk.md", markdown)])
}

#[test]
fn the_number_of_an_omitted_note_opens_after_its_commands() {
    let folder = folder_with_lectures();
    for lecture in ["mine.ron", "mine.ron,election", "talk.md"] {
        let start = ["--repl", "--lecture", lecture];
        let from_option = piped(&folder, &[&start[..], &["--from", "1.2"]].concat(), "status json");
        let from_command = piped(&folder, &start, "notes 1.2\nstatus json");

        for ran in [from_option, from_command] {
            assert_eq!(ran.status()["nodes"][0]["up"], false, "{lecture}");
            assert!(ran.out.contains("S1 runs."), "{}", ran.out);
        }
        assert_eq!(piped(&folder, &start, "notes 1.3").code, 2);
    }
}

#[test]
fn paging_skips_an_omitted_note() {
    let start = ["--repl", "--lecture", "mine.ron"];
    let ran = piped(folder_with_lectures(), &start, "notes on\nstatus json");
    assert_eq!(ran.status()["nodes"][0]["up"], true);
    assert!(
        ran.out.contains("Note 1 of 1") && ran.out.contains("ends here"),
        "{}",
        ran.out
    );
}

#[test]
fn check_remarks_on_an_omitted_note_only_in_a_users_scene() {
    let folder = folder_with_lectures();
    let ran = run(&folder, "check mine.ron");
    assert!(
        ran.code == 0 && ran.out.contains("line 3: remark: A lecture leaves out"),
        "{}",
        ran.out
    );
    assert!(!run(&folder, "check stale-read").out.contains("remark"));
}

#[test]
fn check_remarks_on_an_omitted_note_of_a_scene_that_a_lecture_opens() {
    let ran = run(folder_with_lectures(), "check talk.md");
    assert!(
        ran.out.contains("remark: The lecture leaves out the end of"),
        "{}",
        ran.out
    );
}

#[test]
fn a_slide_without_words_shows_the_text_of_its_note() {
    let scene = r#"(nodes: 3, notes: [(text: "S1 fails.", lecture: (show: "", do: [Crash(1)]))])"#;
    let markdown = "## A\n\n```raft\nopen mine.ron\n```\n";
    let folder = folder_with(&[("mine.ron", scene), ("talk.md", markdown)]);

    for lecture in ["mine.ron", "talk.md"] {
        let ran = piped(
            &folder,
            &["--repl", "--lecture", lecture],
            "notes on\nstatus json",
        );
        assert!(ran.out.contains("S1 fails."), "{}", ran.out);
        assert_eq!(ran.status()["nodes"][0]["up"], false, "{lecture}");
    }
}
