//! An output replaces only an earlier output of the same kind.

use std::fs;
use std::path::Path;

use raft_play_files::save::output::OutputKind;
use raft_play_files::save::shipped_text;

use crate::common::learner::Learner;
use crate::common::listing::list_visible;
use crate::common::program::{ROOT, folder_with, piped, run};

const SCENE: &str = "// My scene\n(nodes: 3)\n";
const DRAWING: &str = "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 9 9\" width=\"9\" height=\"9\">\n\
                       <rect width=\"100%\" height=\"100%\" fill=\"#ffffff\"/>\n</svg>\n";
const STALE_READ: &str = r#"(history: 1, operations: [
    (client: 1, at: 1, do: Set("x", "1"), until: 2, answer: Done),
    (client: 1, at: 3, do: Get("x"), until: 4, answer: Value(None)),
])"#;
/// As Python's `json.dump` indents it.
const FOREIGN_HISTORY: &str = "{\n  \"history\": 1,\n  \"operations\": [\n    {\n      \"client\": 1,\n      \"at\": 1,\n      \"do\": {\"Get\": \"x\"}\n    }\n  ]\n}\n";
const FOREIGN_CAST: &str = "{\"version\": 2, \"width\": 120, \"height\": 35, \"timestamp\": 1504467315}\n";

fn read(folder: impl AsRef<Path>, name: &str) -> String {
    fs::read_to_string(folder.as_ref().join(name)).unwrap()
}

/// Asserts that `command` followed by `name` refuses a file with `content`, but accepts an empty
/// file and its own output.
#[track_caller]
fn assert_replaces_only_own_output(command: &str, name: &str, content: &str) {
    let folder = folder_with(&[
        (name, content),
        ("stale.ron", STALE_READ),
        ("write.txt", "write x=1"),
    ]);
    let command = format!("{command} {name}");

    let refused = run(&folder, &command);
    assert_eq!((refused.code, refused.out.as_str()), (2, ""), "{command}");
    assert!(refused.error.contains(name), "{}", refused.error);
    assert_eq!(read(&folder, name), content);

    fs::write(folder.path().join(name), "").unwrap();
    for _ in 0..2 {
        let accepted = run(&folder, &command);
        assert!(accepted.code < 2, "{command}: {}", accepted.error);
        assert_ne!(read(&folder, name), "", "{command}");
    }
}

#[test]
fn save_options_keep_scenes() {
    assert_replaces_only_own_output("run --for 1s --save", "mine.ron", SCENE);
    assert_replaces_only_own_output(
        "run --for 1s --save",
        "election.ron",
        shipped_text("election").unwrap(),
    );
    assert_replaces_only_own_output("without one-vote-per-term --save", "mine.ron", SCENE);
    assert_replaces_only_own_output("possible figure-7 S1 leads next --save", "mine.ron", SCENE);
}

#[test]
fn history_option_keeps_notes_and_other_histories() {
    for command in ["run --for 0s --history", "run --commands write.txt --history"] {
        assert_replaces_only_own_output(command, "week.md", "# Week 1\n");
        assert_replaces_only_own_output(command, "mine.ron", STALE_READ);
        assert_replaces_only_own_output(command, "mine.json", FOREIGN_HISTORY);
    }
}

#[test]
fn picture_options_keep_drawings() {
    assert_replaces_only_own_output("run --for 0.2s --lamport", "mine.svg", DRAWING);
    assert_replaces_only_own_output("check-history stale.ron --picture", "mine.svg", DRAWING);
}

#[test]
fn record_option_keeps_drawings_and_other_recordings() {
    assert_replaces_only_own_output("run --for 0s --record", "mine.svg", DRAWING);
    assert_replaces_only_own_output("run --for 0s --record", "mine.cast", FOREIGN_CAST);
}

#[test]
fn experiment_keeps_drawings_and_tables() {
    let command = "experiment split-votes --trials 1 --threads 1";
    assert_replaces_only_own_output(&format!("{command} --svg"), "mine.svg", DRAWING);
    assert_replaces_only_own_output(&format!("{command} --csv"), "grades.csv", "name,points\nAda,3\n");
}

#[test]
fn log_file_is_not_appended_to_other_files() {
    let folder = folder_with(&[("notes.txt", "mine\n")]);
    assert_eq!(piped(&folder, &["--repl", "--log-file", "notes.txt"], "").code, 2);
    assert_eq!(read(&folder, "notes.txt"), "mine\n");

    for _ in 0..2 {
        assert_eq!(piped(&folder, &["--repl", "--log-file", "log.txt"], "").code, 0);
    }
}

#[test]
fn an_option_keeps_the_output_of_another_option() {
    let folder = tempfile::tempdir().unwrap();
    let ran = run(
        &folder,
        "run --for 0s --lamport a.svg --record b.svg --save c.ron",
    );
    assert_eq!(ran.code, 0);

    for option in ["--record a.svg", "--lamport b.svg", "--history c.ron"] {
        assert_eq!(
            run(&folder, &format!("run --for 0s {option}")).code,
            2,
            "{option}"
        );
    }
}

#[test]
fn a_run_saves_onto_the_loaded_save_but_not_onto_the_loaded_scene() {
    let folder = folder_with(&[("scene.ron", SCENE)]);
    assert_eq!(run(&folder, "run scene.ron --for 1s --save scene.ron").code, 2);
    assert_eq!(run(&folder, "run scene.ron --for 1s --save a.ron").code, 0);

    // As Git checks it out on Windows.
    let save = read(&folder, "a.ron").replace('\n', "\r\n");
    fs::write(folder.path().join("a.ron"), save).unwrap();
    assert_eq!(run(&folder, "run a.ron --for 1s --save a.ron").code, 0);
    assert!(run(&folder, "run a.ron --for 0s").out.contains("2.000  end"));
}

#[test]
fn outputs_of_earlier_releases_are_replaceable() {
    let kinds = [
        ("saves", ".ron", OutputKind::Save),
        ("histories", ".history.ron", OutputKind::History),
        ("histories", ".history.json", OutputKind::History),
        ("lab", "stage-1.ron", OutputKind::FailureScript),
        ("recordings", ".ron", OutputKind::Recording),
    ];
    for (folder, suffix, kind) in kinds {
        let releases = list_visible(format!("{ROOT}/tests/released")).into_iter();
        let folders = releases
            .map(|release| release.join(folder))
            .filter(|folder| folder.is_dir());
        let mut samples: Vec<_> = folders.flat_map(list_visible).collect();
        samples.retain(|path| path.to_string_lossy().ends_with(suffix));

        assert!(!samples.is_empty(), "{kind:?}");
        for sample in samples {
            kind.check_replaceable(&sample).unwrap();
        }
    }
}

#[test]
#[cfg(unix)]
fn a_pipe_is_written_to_and_stays_a_pipe() {
    use std::os::unix::fs::FileTypeExt as _;

    let folder = tempfile::tempdir().unwrap();
    let pipe = folder.path().join("pipe");
    let status = std::process::Command::new("mkfifo").arg(&pipe).status();
    assert!(status.unwrap().success());

    let reader = std::thread::Builder::new().name("reader".to_owned()).spawn({
        let pipe = pipe.clone();
        || fs::read_to_string(pipe).unwrap()
    });
    assert_eq!(run(&folder, "run --for 0s --save pipe").code, 0);
    assert!(pipe.metadata().unwrap().file_type().is_fifo());
    assert!(reader.unwrap().join().unwrap().contains("nodes:"));
}

#[test]
fn fuzz_keeps_files_with_the_names_of_a_failure() {
    let command = "fuzz --break up-to-date-check --seed 11 --out .";
    for name in ["seed-11.ron", "seed-11.commands.ron"] {
        let folder = folder_with(&[(name, SCENE)]);
        assert!(run(&folder, command).error.contains(name));
        assert_eq!(read(&folder, name), SCENE);
    }

    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        assert!(run(&folder, command).out.contains("seed-11.commands.ron"));
    }
}

#[test]
fn typed_commands_keep_files_even_if_repeated() {
    for (line, name) in [
        ("save", "mine.ron"),
        ("script", "mine.ron"),
        ("share", "mine.txt"),
        ("export", "mine.svg"),
        ("lamport", "mine.svg"),
        ("record", "mine.svg"),
    ] {
        let folder = folder_with(&[(name, SCENE)]);
        let path = folder.path().join(name);
        let line = format!("{line} {}", path.display());

        let mut screen = Learner::with_seed(folder.path(), 3);
        screen.does(&line);
        assert_ne!(screen.error(), "", "{line}");
        screen.does(&line);
        assert_eq!(read(&folder, name), SCENE, "{line}");
    }
}

#[test]
fn script_keeps_a_handwritten_solution() {
    let solution = "// My plan\n(task: \"two-down\", commands: [])\n";
    let folder = folder_with(&[("mine.ron", solution)]);
    let arguments = ["--repl", "--task", "two-down"];

    assert_eq!(piped(&folder, &arguments, "crash 1\nscript mine.ron\n").code, 2);
    assert_eq!(read(&folder, "mine.ron"), solution);
    assert_eq!(
        piped(&folder, &arguments, "crash 1\nscript a\nscript a\n").code,
        0
    );
}

#[test]
fn saving_a_lecture_keeps_a_scene_with_the_name_of_its_start() {
    let start = "(nodes: [(timer: 3600), (), (state: Down)], settings: (heartbeat_ms: 20))";
    let folder = folder_with(&[("start.ron", start), ("talk-start.ron", SCENE)]);

    let ran = piped(&folder, &["--repl", "start.ron"], "save talk.md\n");
    assert!(ran.error.contains("talk-start.ron"), "{}", ran.error);
    assert_eq!(read(&folder, "talk-start.ron"), SCENE);
    assert!(!folder.path().join("talk.md").exists());
}

#[test]
fn answers_option_keeps_other_tables_and_accepts_an_empty_file() {
    let grades = "name,points\nAda,3\n";
    let folder = folder_with(&[
        ("ada.ron", "(task: \"two-down\", commands: [])"),
        ("grades.csv", grades),
        ("empty.csv", ""),
    ]);

    assert_eq!(
        run(&folder, "grade two-down ada.ron --answers grades.csv").code,
        2
    );
    assert_eq!(read(&folder, "grades.csv"), grades);
    assert_ne!(run(&folder, "grade two-down ada.ron --answers empty.csv").code, 2);
}

#[test]
fn slides_replace_and_delete_only_earlier_slides() {
    let folder = folder_with(&[("one.md", "A"), ("two.md", "A\n\nB"), ("slide-002.svg", DRAWING)]);
    for _ in 0..2 {
        assert_eq!(run(&folder, "check one.md --slides .").code, 0);
    }

    let refused = run(&folder, "check two.md --slides .");
    assert!(
        refused.code == 2 && refused.error.contains("slide-002.svg"),
        "{}",
        refused.error
    );
    assert_eq!(read(&folder, "slide-002.svg"), DRAWING);
}
