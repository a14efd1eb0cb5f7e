//! An output replaces only an earlier output of the same kind, and never loses an edit.

use std::fs;
use std::path::Path;

use raft_play_files::save::output::OutputKind;
use raft_play_files::save::{Overwrite, SaveFolders, shipped_text};
use raft_play_screen::state::action::Action;

use crate::common::learner::Learner;
use crate::common::listing::list_visible;
use crate::common::program::{ROOT, folder_with, piped, program, run};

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
fn fuzz_chooses_a_free_name_for_its_failure() {
    let command = "fuzz --break up-to-date-check --seed 11 --out .";
    for name in ["seed-11.ron", "seed-11.commands.ron", "seed-11.ron/inside"] {
        let folder = folder_with(&[(name, SCENE)]);
        let ran = run(&folder, command);
        assert!(
            ran.code == 1 && ran.out.contains("seed-11_2.commands.ron"),
            "{}{}",
            ran.out,
            ran.error
        );
        assert!(read(&folder, "seed-11_2.commands.ron").contains("commands: ["));
        assert_eq!(read(&folder, name), SCENE);
    }

    let folder = tempfile::tempdir().unwrap();
    for _ in 0..2 {
        let ran = run(&folder, command);
        assert!(
            ran.out.contains("seed-11.commands.ron") && !ran.error.contains(KEPT),
            "{}",
            ran.error
        );
    }
}

/// Returns the arguments of `lab` with these options, for a program that fails at once.
fn failing_lab<'a>(options: &[&'a str]) -> Vec<&'a str> {
    [&["lab", "1"], options, &["--", program(), "--version"]].concat()
}

#[test]
fn lab_chooses_a_free_name_and_prints_its_points() {
    for (name, script) in [
        ("lab-failures/stage-1.ron", "lab-failures/stage-1_2.ron"),
        ("lab-failures", "lab-failures_2/stage-1.ron"),
    ] {
        let folder = folder_with(&[(name, SCENE)]);
        for _ in 0..2 {
            let report = piped(&folder, &failing_lab(&["--format", "json"]), "").status();
            assert_eq!(report["points"], 0);
            assert_eq!(Path::new(report["commands"].as_str().unwrap()), Path::new(script));
        }
        assert!(read(&folder, script).contains("commands: ["));
        assert_eq!(read(&folder, name), SCENE);
    }
}

/// The words before the path of a copy.
const KEPT: &str = "it is kept as ";

/// Returns the content of the copy that a message names. It must be beside the automatic saves.
#[track_caller]
fn read_kept_copy(message: &str) -> Vec<u8> {
    let (_, rest) = message.split_once(KEPT).expect(message);
    let path = Path::new(rest.lines().next().unwrap().split(". ").next().unwrap());
    assert!(path.parent().unwrap().ends_with("raft-play"), "{message}");
    fs::read(path).unwrap()
}

/// Appends bytes to a file, and returns its new content.
fn append(folder: &tempfile::TempDir, name: &str, bytes: &[u8]) -> Vec<u8> {
    let path = folder.path().join(name);
    let edited = [&fs::read(&path).unwrap(), bytes].concat();
    fs::write(path, &edited).unwrap();
    edited
}

/// Asserts that `command` keeps a copy of the file `name` exactly if that was edited.
#[track_caller]
fn assert_keeps_edits(command: &str, name: &str) {
    let folder = folder_with(&[
        ("stale.ron", STALE_READ),
        ("one.md", "A"),
        ("ada.ron", "(task: \"two-down\", commands: [])"),
    ]);
    let arguments: Vec<&str> = command.split(' ').collect();
    let run_command = || piped(&folder, &arguments, "").error;
    assert!(!run_command().contains(KEPT), "{command}");

    let edited = append(&folder, name, b"\n// Gr\xfc\xdfe\n");
    assert_eq!(read_kept_copy(&run_command()), edited, "{command}");
    assert_ne!(fs::read(folder.path().join(name)).unwrap(), edited, "{command}");
    assert!(!run_command().contains(KEPT), "{command}");
}

#[test]
fn edited_outputs_of_a_run_survive() {
    assert_keeps_edits("run --for 1s --save a.ron", "a.ron");
    assert_keeps_edits("run --for 0s --history a.json", "a.json");
    assert_keeps_edits("run --for 0s --lamport a.svg", "a.svg");
    assert_keeps_edits("grade two-down ada.ron --format excel --output a.csv", "a.csv");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn edited_outputs_of_all_other_commands_survive() {
    let experiment = "experiment split-votes --trials 1 --threads 1";
    let fuzz = "fuzz --break up-to-date-check --seed 11";
    for (command, name) in [
        ("run --for 0s --record a.cast", "a.cast"),
        ("without one-vote-per-term --save a.ron", "a.ron"),
        ("possible figure-7 S1 leads next --save a.ron", "a.ron"),
        ("check-history stale.ron --picture a.svg", "a.svg"),
        (&format!("{experiment} --svg a.svg"), "a.svg"),
        (&format!("{experiment} --csv a.csv"), "a.csv"),
        ("check one.md --slides .", "index.html"),
        ("check one.md --slides .", "slide-001.svg"),
        (fuzz, "fuzz-failures/seed-11.ron"),
        (fuzz, "fuzz-failures/seed-11.commands.ron"),
    ] {
        assert_keeps_edits(command, name);
    }
}

#[test]
fn unedited_output_is_replaced_silently_by_another_result() {
    let folder = tempfile::tempdir().unwrap();
    for (seed, name) in [("1", "a.ron"), ("2", "a.ron"), ("3", "./a.ron")] {
        let ran = piped(
            &folder,
            &["run", "--for", "0s", "--seed", seed, "--save", name],
            "",
        );
        assert_eq!((ran.code, ran.error.as_str()), (0, ""));
    }

    // Nothing is known about a file from another computer.
    fs::rename(folder.path().join("a.ron"), folder.path().join("b.ron")).unwrap();
    let unknown = append(&folder, "b.ron", b"");
    let ran = piped(&folder, &["run", "--for", "0s", "--save", "b.ron"], "");
    assert_eq!(read_kept_copy(&ran.error), unknown);
}

#[test]
fn copy_lies_next_to_the_file_if_there_is_no_state_folder() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.ron");
    let folders = SaveFolders::new(folder.path(), None);
    let write = |text| {
        folders
            .write_output(OutputKind::Lecture, &path, text, Overwrite::Replace)
            .unwrap()
    };

    assert_eq!([write("A").kept_copies, write("A").kept_copies], [[], []]);
    assert_eq!(write("B").kept_copies.len(), 1);
    let texts: Vec<_> = list_visible(folder.path())
        .iter()
        .map(|path| fs::read_to_string(path).unwrap())
        .collect();
    assert!(texts.len() == 2 && texts.contains(&"A".to_owned()), "{texts:?}");
}

#[test]
fn edited_slide_survives_when_the_lecture_gets_shorter() {
    let folder = folder_with(&[("one.md", "A"), ("two.md", "A\n\nB")]);
    piped(&folder, &["check", "two.md", "--slides", "."], "");
    let edited = append(&folder, "slide-002.svg", b"<!-- mine -->");

    let ran = piped(&folder, &["check", "one.md", "--slides", "."], "");
    assert_eq!(read_kept_copy(&ran.error), edited);
    assert!(!folder.path().join("slide-002.svg").exists());
}

#[test]
fn edited_saves_solutions_and_lectures_survive_typed_commands() {
    for (start, line, name) in [
        ("election", "save a.ron", "a.ron"),
        ("two-down", "script a.ron", "a.ron"),
    ] {
        let folder = tempfile::tempdir().unwrap();
        piped(&folder, &["--repl", start], format!("{line}\n"));
        let edited = append(&folder, name, b"// mine\n");

        let lines = format!("pause\ncrash 1\n{line}\ncrash 2\n{line}\n");
        let ran = piped(&folder, &["--repl", name], lines);
        assert_eq!(read_kept_copy(&ran.out), edited, "{}", ran.error);
        assert_eq!(ran.out.matches(KEPT).count(), 1, "{}", ran.out);
    }

    // On the screen, the user can agree to replace a lecture.
    let folder = folder_with(&[("talk.md", "# Mine")]);
    let mut screen = Learner::with_seed(folder.path(), 3);
    screen.does(&format!("save {}", folder.path().join("talk.md").display()));
    screen.app.update(Action::Confirm);
    assert_ne!(read(&folder, "talk.md"), "# Mine");
    let state_files = list_visible(folder.path().join("raft-play"));
    assert!(
        state_files
            .iter()
            .any(|path| fs::read(path).is_ok_and(|bytes| bytes == b"# Mine"))
    );
}

#[test]
fn output_option_writes_the_bytes_that_would_be_printed() {
    let solution = "(task: \"two-down\", student: \"Jürgen\", commands: [])";
    let folder = folder_with(&[("a.ron", solution), ("mine.csv", "name,points\n")]);
    let grade = ["grade", "two-down", "a.ron", "--format", "excel"];

    let printed = piped(&folder, &grade, "");
    let written = piped(&folder, &[&grade[..], &["--output", "grades.csv"]].concat(), "");
    assert_eq!((written.code, written.out.as_str()), (printed.code, ""));
    assert_eq!(read(&folder, "grades.csv"), printed.out);
    assert!(printed.out.starts_with('\u{feff}') && printed.out.contains("Jürgen"));

    // A command that fails keeps the earlier grades.
    piped(
        &folder,
        &["grade", "missing", "a.ron", "--output", "grades.csv"],
        "",
    );
    assert_eq!(read(&folder, "grades.csv"), printed.out);
    for name in ["mine.csv", "a.ron", "grades.xlsx"] {
        assert_eq!(
            piped(&folder, &[&grade[..], &["--output", name]].concat(), "").code,
            2,
            "{name}"
        );
    }
    assert_eq!(read(&folder, "mine.csv"), "name,points\n");

    let lab = piped(
        &folder,
        &failing_lab(&["--format", "excel", "--output", "lab.csv"]),
        "",
    );
    assert_eq!((lab.code, lab.out.as_str()), (1, ""));
    assert!(read(&folder, "lab.csv").starts_with("\u{feff}stage,test,"));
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
